/* runner_fuzz.h - chooses the faults of the `fuzz` line and their times.
 *
 * It applies none itself: see sim/runner/faults/runner_fault.h. Each random value is keyed by
 * feature, fault number and purpose, so changing one feature does not affect the others. */
#ifndef SIM_RUNNER_LINES_RUNNER_FUZZ_H
#define SIM_RUNNER_LINES_RUNNER_FUZZ_H

#include "sim/runner/run.h"

/* Before the start: set the rates of links and disks, and the clocks. */
void run_fuzz_set_up(struct run *run);
/* When the timed lines begin: schedule the faults. */
void run_fuzz_start(struct run *run);
/* A line heals all links next. With until=heal, the first such line ends the rates, the drift and
 * the faults of this one. Otherwise the rates are part of the links, and `heal` restores them. */
void run_fuzz_heal(struct run *run);
/* May one of its faults begin after such a line? */
bool run_fuzz_outlasts_heal(const struct run *run);
/* At the end of a run, report the options that have had no effect. */
void run_fuzz_idle(struct run *run, const struct scn_line *line);

#endif
