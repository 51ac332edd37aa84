/* runner_review.h - reports the obligations that are still open at the end of a run that has
 * passed. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_REVIEW_H
#define SIM_RUNNER_REVIEW_RUNNER_REVIEW_H

#include "sim/runner/run.h"

void run_review(struct run *run);

#endif
