/* runner_trap.h - fires the lines that wait for an event.
 *
 * A trap is the pattern of such a line, with the number of matches that it still skips. The actions
 * of `before` run inside the tap. Those of `on` wait until the world has carried out the effect. A
 * dropped message, or a crash of its sender, is the result of the tap. */
#ifndef SIM_RUNNER_LINES_RUNNER_TRAP_H
#define SIM_RUNNER_LINES_RUNNER_TRAP_H

#include "sim/runner/run.h"

void run_traps_make(struct run *run);
/* `chain` continues after the event; SCN_NONE for `whenever`. */
void run_trap_arm(struct run *run, uint32_t line_index, uint32_t chain);
/* The time of `on EVENT within TIME` is over. */
void run_trap_expire(struct run *run, uint32_t line_index);
uint32_t run_traps_expired(const struct run *run);
/* Disarm the lines up to this one. */
void run_traps_stop_above(struct run *run, uint32_t line_index);
/* Fire those that match the event. */
enum sim_verdict run_traps_ask(struct run *run, const struct sim_event *event);
/* The same for SIM_TRACE_FILE_CALL. */
enum sim_verdict run_traps_ask_call(struct run *run, const struct sim_event *trace);
/* Do the actions that waited for the end of an effect; `scheduled`: no process is inside a step. */
void run_later_do(struct run *run, bool scheduled);
bool run_later_waits(const struct run *run);
/* At the end of a run, report the `whenever` lines that have done nothing. */
void run_traps_idle(struct run *run);

#endif
