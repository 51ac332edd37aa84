/* file_events.h - the events that only the files of unmodified programs have.
 *
 * They are not members of enum sim_at, over which a guest may switch. A tap sees them after the
 * change, with the name of the file in `effect`. */
#ifndef SIM_WORLD_FILE_EVENTS_H
#define SIM_WORLD_FILE_EVENTS_H

#include "sim/sim.h"

#define SIM_AT_RESIZE ((enum sim_at)(SIM_AT_STEPPED + 1)) /* also the creation of a file */
#define SIM_AT_REMOVE ((enum sim_at)(SIM_AT_STEPPED + 2))
#define SIM_AT_STORE  ((enum sim_at)(SIM_AT_STEPPED + 3)) /* a write through a mapping */
/* Before a read, or the opening of an existing file. It has no effect, so a tap sees it in the
 * middle of a step, and may only look. */
#define SIM_AT_READ ((enum sim_at)(SIM_AT_STEPPED + 4))
void sim_tell_read(struct sim *sim, uint32_t process, struct span name);

/* FX_TRACE: a program has stopped before a call on the file whose name is in the bytes, so that a
 * fault can still fail that call. `a` is the event of the call. */
#define SIM_TRACE_FILE_CALL 0x63616c6cu

static inline bool sim_is_program_file_event(enum sim_at at)
{
    return at > SIM_AT_STEPPED;
}

#endif
