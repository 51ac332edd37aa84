/* dumps.h - makes the runtime of Go, Java or Python print the stacks of its threads. */
#ifndef SIM_PROGRAMS_KERNEL_DUMPS_H
#define SIM_PROGRAMS_KERNEL_DUMPS_H

#include "sim/programs/kernel/kernel_in.h"

enum runtime {
    RUNTIME_NONE,
    RUNTIME_GO,
    RUNTIME_JAVA,
    RUNTIME_PYTHON
};
/* Append what the runtime prints, which may be nothing. The process cannot continue afterwards. */
enum runtime dumps_take(struct process *process, struct bytes *out);

#endif
