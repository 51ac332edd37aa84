/* file_calls.h - the triggers that stop a program before its call on a file.
 *
 * A program runs on until it waits, and only then does the world see its writes. A crash can still
 * discard them, but an error would come too late for the call. */
#ifndef SIM_RUNNER_FILE_CALLS_H
#define SIM_RUNNER_FILE_CALLS_H

#include "sim/guest.h"

struct run;

/* Must the program emit SIM_TRACE_FILE_CALL, and wait for the effect? */
bool guest_awaits_call(const struct guest_run *run, enum sim_at at, struct span file);
/* The call that was announced last has failed, stalled or been short. */
void guest_call_is_hit(struct guest_run *run);
/* Has the first action of this trigger had an effect? A disk fault must hit the awaited call. */
bool run_has_hit(const struct run *run, uint32_t line_index);

#endif
