/* runner_fix.h - what a run of a saved finding owes before its pass is evidence for a fix.
 *
 * The rule is the same for all kinds of systems (docs/understand/regressions.md):
 *  - its faults were injected;
 *  - the very check, assertion or expectation that was violated has judged something;
 *  - after a crash or an `unreachable`, which judge nothing, the workload ran after the faults;
 *  - it has the premises of the failure (struct run_premises). */
#ifndef SIM_RUNNER_REVIEW_RUNNER_FIX_H
#define SIM_RUNNER_REVIEW_RUNNER_FIX_H

#include "sim/runner/run.h"

void run_find_premises(struct run *run, struct run_premises *premises);
/* Report each part that the run has not met as an open obligation. */
void run_review_fix(struct run *run);
/* Does a nearby world end while it is still open whether the service recovers? */
bool run_fix_needs_overtime(struct run *run);

#endif
