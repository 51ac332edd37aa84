/* runner_warmup.h - `warmup TIME`: the timed lines and the random faults wait until the service is
 * up, so that a slow start cannot outlast them. */
#ifndef SIM_RUNNER_LINES_RUNNER_WARMUP_H
#define SIM_RUNNER_LINES_RUNNER_WARMUP_H

#include "sim/runner/run.h"

/* Begin the timed lines and the random faults, now or after the warm-up. */
void run_warmup_begin(struct run *run);
/* Write back the disks of programs if the service comes up during the warm-up. */
void run_warmup_sync_disks(struct run *run);
/* An operation was acknowledged, or a program has done its job. */
void run_warmup_progress(struct run *run);
/* Evaluate the condition of the `warmup` line, while run_warmup_asks. */
bool run_warmup_asks(const struct run *run);
void run_warmup_poll(struct run *run);
/* When the service came up; it must have. */
uint64_t run_warmup_up_us(const struct run *run);

#endif
