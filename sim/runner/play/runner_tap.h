/* runner_tap.h - passes each event of the world to the parts of the run.
 *
 * The order matters: waiting actions, the hooks of a layer, the runner's own record of the process,
 * the `byz` lines, the guest, and last the traps. So a line sees what the guest has concluded. */
#ifndef SIM_RUNNER_PLAY_RUNNER_TAP_H
#define SIM_RUNNER_PLAY_RUNNER_TAP_H

#include "sim/runner/run.h"

void run_tap_add(struct run *run);

#endif
