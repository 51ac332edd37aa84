#define _GNU_SOURCE /* sched_getaffinity */
#include "command/cores.h"

#include <sched.h>

uint32_t cli_cores(void)
{
    cpu_set_t allowed[8]; /* Linux supports 8,192 cores, and one set has 1,024 */

    if (sched_getaffinity(0, sizeof(allowed), allowed) != 0) {
        return 1;
    }
    return (uint32_t)CPU_COUNT_S(sizeof(allowed), allowed);
}
