/* abandon.h - turns a crash or an endless step into a finding of the world that is running. */
#ifndef SIM_WORLD_ABANDON_H
#define SIM_WORLD_ABANDON_H

#include "sim/sim.h"

#define SIM_CHECK_CRASH "crash" /* sim_finding.check of an abandoned world */

/* True inside sim_run or sim_guard. */
bool sim_is_running(void);
/* For a signal handler: end the world that is running, with `why` as its finding.
 * Returns only if there is no such world. */
void sim_abandon(const char *why);
/* For a signal handler: a number that identifies the step in progress; 0 outside of steps. */
uint64_t sim_step_serial(void);
/* Call `function` so that sim_abandon can end it, as it can end sim_run. Do not nest the two. */
void sim_guard(struct sim *sim, void (*function)(void *context), void *context);

#endif
