/* runner_harm.h - the violations of checks that a guest reports, and the harm that they show.
 *
 * A violation stops the world, unless Byzantine nodes excuse it. The run then keeps the first one
 * of each check, and its report ranks them. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_HARM_H
#define SIM_RUNNER_BYZANTINE_RUNNER_HARM_H

#include "sim/runner/run.h"

/* Has the run kept an excused violation? */
bool run_has_violations(const struct run *run);
/* True if the line only tests progress. */
bool run_asks_progress(const struct run *run, const struct run_verdict *verdict);
/* Set the finding, the violations and the harm of a report that has its stuck line. */
void run_harm_judge(struct run *run, struct run_report *report);

#endif
