/* runner_inspect.h - calls the checker and the keeper of a run (sim/runner/inspect.h). */
#ifndef SIM_RUNNER_EVIDENCE_RUNNER_INSPECT_H
#define SIM_RUNNER_EVIDENCE_RUNNER_INSPECT_H

#include "sim/runner/run.h"

bool run_is_inspected(const struct run *run);
/* Call this before the guest is built. */
void run_inspect_make(struct run *run);
void run_inspect_begin(struct run *run);
void run_inspect_failure(struct run *run);
/* After the last event: call the checker if the run has passed so far, and then the keeper. */
void run_inspect_end(struct run *run, bool passed);

#endif
