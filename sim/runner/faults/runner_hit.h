/* runner_hit.h - tells the timeline, the evidence and the guest about a fault. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_HIT_H
#define SIM_RUNNER_FAULTS_RUNNER_HIT_H

#include "sim/runner/run.h"

/* Add a line about a fault to the timeline and the plot. `code` is one of RUN_CODE_*. */
void run_tell_fault(struct run *run, uint32_t process, const char *code, const char *values,
                    struct span words);
/* Append ` name="value"` to the values of a line. */
void run_put_value(struct text *values, const char *name, struct span value);
/* Notify the guest of a fault before it takes effect. */
void run_hit(struct run *run, uint32_t process, const char *fault);

#endif
