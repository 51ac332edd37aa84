/* runner_misuse.h - mistakes of a guest in its use of sim/guest.h that end the world without a
 * verdict. */
#ifndef SIM_RUNNER_RUNNER_MISUSE_H
#define SIM_RUNNER_RUNNER_MISUSE_H

#include "sim/runner/run.h"

/* Returns false and ends the world unless value < count. */
bool run_check_range(struct run *run, const char *what, uint64_t value, uint64_t count);
/* End the world, because the guest cannot receive a trace event. */
void run_lacks_trace(struct run *run);

#endif
