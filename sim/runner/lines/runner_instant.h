/* runner_instant.h - finds `within` lines that hold before the fault above them can have any
 * effect. */
#ifndef SIM_RUNNER_LINES_RUNNER_INSTANT_H
#define SIM_RUNNER_LINES_RUNNER_INSTANT_H

#include "sim/runner/run.h"

/* The fault of this line follows: note which `within` lines below it hold already. */
void run_ask_before_fault(struct run *run, const struct scn_line *line);
/* That fault is injected now. */
void run_instant_note_fault(struct run *run, const struct scn_line *line);
/* The line has just held. */
void run_warn_instant(struct run *run, const struct run_verdict *verdict);

#endif
