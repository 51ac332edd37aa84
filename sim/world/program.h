/* program.h - what a world offers to unmodified programs (sim/programs/) beyond the step contract.
 *
 * A program keeps its state outside the world, so a world with programs cannot be saved. Its
 * connections can be half closed. Its disk follows the rules of Linux instead of the contract:
 *
 * - FX_APPEND writes at any offset, and FX_TRUNCATE also extends. Both set the file's `length`.
 *   Zeros between the stored bytes and that length take no memory.
 * - FX_APPEND, FX_TRUNCATE, FX_RENAME and FX_REMOVE only change the page cache. They never fail and
 *   have no IN_DONE, so the program's kernel calls sim_disk_state first.
 * - A name that ends with a slash is a folder. Its FX_SYNC makes directory changes durable.
 * - An FX_RENAME with a = 1 survives a power loss together with the previous one. */
#ifndef SIM_WORLD_PROGRAM_H
#define SIM_WORLD_PROGRAM_H

#include "sim/sim.h"

/* FX_TRACE: bytes = a line of output, a = its descriptor, b = 1 if the line is a message. */
#define SIM_TRACE_OUTPUT 0x6f757470u
#define SIM_CLOSE_HALF   2u /* FX_CLOSE: only stop sending. The peer's IN_CLOSED has ERR_SHORT */

/* Something that a program has used, and that its kernel lacks. */
#define SIM_UNSUPPORTED_MAX 48u
struct sim_unsupported {
    char what[120];
    const char *note; /* advice, or why it is harmless */
    bool harmless;    /* a probe for a feature that many real machines lack */
};

struct sim_program {
    void (*step)(struct sim_program *program, const struct input *in, struct fx *fx);
    /* The process has ended, or the world is being closed. May be called twice. */
    void (*end)(struct sim_program *program);
    /* Of all its incarnations, in the order of their first use. */
    struct sim_unsupported unsupported[SIM_UNSUPPORTED_MAX];
    uint32_t unsupported_count;
};
/* Like sim_add. `program` must stay valid until sim_close. Its sim_self is always NULL. */
uint32_t sim_add_program(struct sim *sim, const char *name, struct sim_program *program,
                         struct span config);
bool sim_is_program(const struct sim *sim, uint32_t process);
static inline bool sim_is_output(const struct sim *sim, const struct sim_event *event)
{
    return event->at == SIM_AT_TRACE && event->effect->id == SIM_TRACE_OUTPUT &&
           sim_is_program(sim, event->process);
}

/* ---- observing a program ---- */
/* Show a trace event to the taps as if the process had emitted it. Taps may call this. */
void sim_note_for(struct sim *sim, uint32_t process, const struct effect *trace);
bool sim_is_connected(struct sim *sim, uint32_t process, uint32_t conn);
bool sim_is_listening(const struct sim *sim, uint32_t process, uint32_t port);

/* ---- its disk ---- */
enum sim_disk_state {
    SIM_DISK_WORKS,
    SIM_DISK_FULL,
    SIM_DISK_FAILS,
    SIM_DISK_STALLS
};
enum sim_disk_state sim_disk_state(const struct sim *sim, uint32_t process, enum file_dir dir);
/* The size of the i-th file for the program, which includes trailing zeros. */
uint64_t sim_file_length(const struct sim *sim, uint32_t process, uint32_t index);
/* The number of bytes at its start that an fsync has reported as durable, or that the process has
 * found at its start. */
uint64_t sim_file_synced_bytes(const struct sim *sim, uint32_t process, uint32_t index);

#endif
