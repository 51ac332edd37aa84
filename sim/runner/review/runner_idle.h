/* runner_idle.h - finds the lines that tested nothing, at the end of a run that would otherwise
 * pass. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_IDLE_H
#define SIM_RUNNER_REVIEW_RUNNER_IDLE_H

#include "sim/runner/run.h"

void run_find_idle(struct run *run);

#endif
