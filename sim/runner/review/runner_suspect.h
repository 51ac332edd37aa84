/* runner_suspect.h - guesses the one fault that has caused a failure.
 *
 * A search uses the guess to tell apart bugs with one title, and to avoid the fault in later
 * worlds. It is no part of the identity of a finding. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_SUSPECT_H
#define SIM_RUNNER_REVIEW_RUNNER_SUSPECT_H

#include "sim/runner/run.h"

/* Sets `decisive` and `suspect_line` of a story that has its times and its conflicts. */
void run_tell_suspect_fault(const struct run *run, struct run_story *story);

#endif
