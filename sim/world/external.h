/* external.h - input from outside a world, in an order that a scenario file can repeat.
 *
 * An interactive driver stops the world between any two events, but a scenario line has only a
 * time. These functions give each input a position within its microsecond that follows from the
 * time alone. */
#ifndef SIM_WORLD_EXTERNAL_H
#define SIM_WORLD_EXTERNAL_H

#include "sim/sim.h"

/* Like sim_schedule for the present time, but after all other events of this instant, including
 * those that are not scheduled yet. Such calls keep their order, and the events that one of them
 * causes come before the next one. */
void sim_schedule_last(struct sim *sim, sim_call *fn, void *context, uint64_t argument);
/* Like sim_ask, at the position of sim_schedule_last. */
void sim_ask_last(struct sim *sim, uint32_t process, uint64_t tag, struct span span);
/* Handle the remaining events of this instant. Not for taps. */
void sim_finish_instant(struct sim *sim);
/* Advance to the next microsecond in which no event is due. An action at that time has the same
 * effect as an `at` line. Not for taps. */
void sim_run_to_gap(struct sim *sim);

#endif
