/* runner_guest.h - warns about the parts of a guest that had no effect in a run.
 *
 * These mistakes only make the simulator ignore something. They are warnings, because released
 * guests may contain them. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_GUEST_H
#define SIM_RUNNER_REVIEW_RUNNER_GUEST_H

#include "sim/runner/run.h"

void run_check_guest(struct run *run);

#endif
