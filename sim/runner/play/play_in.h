/* play_in.h - what the files of this folder share. Their interface is sim/runner/runner.h. */
#ifndef SIM_RUNNER_PLAY_PLAY_IN_H
#define SIM_RUNNER_PLAY_PLAY_IN_H

#include "sim/runner/run.h"

/* The size of the core of a run together with its parts. */
size_t run_bytes(void);
/* Discard the state of the last run. */
void run_reset(struct run *run, const struct run_options *options);
/* Build the world. On failure, returns false and sets run->defect. */
bool run_set_up(struct run *run);

#endif
