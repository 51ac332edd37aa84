/* runner_story.h - collects the faults that led to a failure, and blames a party
 * (sim/runner/story.h). */
#ifndef SIM_RUNNER_REVIEW_RUNNER_STORY_H
#define SIM_RUNNER_REVIEW_RUNNER_STORY_H

#include "sim/runner/run.h"

/* NULL unless the run has failed. The world must be open. */
const struct run_story *run_tell_story(struct run *run, const struct run_report *report);

#endif
