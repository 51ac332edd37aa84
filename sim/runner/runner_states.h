/* runner_states.h - the abstract states of a run, which guide the fuzzer
 * (sim/search/guided/README.md).
 *
 * An abstract state combines the state of a process, its most recent fault and the number of
 * waiting client operations. It leaves out times and the identity of the process, so that two runs
 * reach different abstract states only if something different happens in them.
 *
 * The functions do nothing without options.states. */
#ifndef SIM_RUNNER_RUNNER_STATES_H
#define SIM_RUNNER_RUNNER_STATES_H

#include "sim/runner/run.h"

void run_states_begin(struct run *run);
/* `state` is one of the guest's, SCN_STATE_DOWN or SCN_STATE_PAUSED. */
void run_states_change(struct run *run, uint32_t process, uint32_t state);
void run_states_fault(struct run *run, uint32_t process, const char *fault);

#endif
