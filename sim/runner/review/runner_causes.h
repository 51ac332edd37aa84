/* runner_causes.h - chooses the faults that the story of a failure lists. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_CAUSES_H
#define SIM_RUNNER_REVIEW_RUNNER_CAUSES_H

#include "sim/runner/run.h"

/* The story must have its times and its conflicts. `blamed` may be SIM_NONE. */
void run_tell_causes(const struct run *run, uint32_t blamed, struct run_story *story);
/* Is the fault with this index of the log known to have destroyed data until then? */
bool run_has_destroyed(const struct run *run, uint32_t index, uint64_t until_us);

#endif
