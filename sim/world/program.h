/* program.h - what a world offers to unmodified programs (sim/programs/) beyond the step contract.
 *
 * A program keeps its state outside the world, so a world with programs cannot be saved. Its
 * connections can be half closed. Its disk follows the rules of Linux instead of the contract:
 *
 * - FX_APPEND writes at any offset, and sets the file's `length`. Zeros between the stored bytes
 *   and that length take no memory.
 * - FX_TRUNCATE has a struct sim_file_status as its bytes, and an enum sim_set as `c`.
 * - FX_APPEND, FX_TRUNCATE, FX_RENAME and FX_REMOVE only change the page cache. They never fail and
 *   have no IN_DONE, so the program's kernel calls sim_disk_state first.
 * - A name that ends with a slash is a folder, and its rename takes its content along.
 * - entries.c lists what an FX_SYNC covers. With a = SIM_SYNC_DATA it is an fdatasync. */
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
#define SIM_ROOT      "./" /* the name of the folder of an enum file_dir itself */
#define SIM_SYNC_DATA 1u
#define SIM_OWN_ID    UINT32_MAX /* the user or group of the simulator */
enum sim_set {
    SIM_SET_NEW,    /* the file or folder is created */
    SIM_SET_LENGTH, /* its length, space or times have changed with its content */
    SIM_SET_STATUS  /* its mode, owner or times are set */
};
/* It has no padding, because the fingerprint includes its bytes. */
struct sim_file_status {
    uint64_t number;   /* unique on the disk, and independent of the name */
    uint64_t length;   /* with trailing zeros */
    uint64_t reserved; /* so many leading bytes have their space, even if they are not stored */
    int64_t accessed_ns, modified_ns, changed_ns;
    uint32_t mode, user, group;
    uint32_t stale; /* 1: an fsync has failed, so the disk may lack bytes of the page cache */
};
/* Call this at each start. Returns the highest number that a file has had. */
uint64_t sim_disk_mount(struct sim *sim, uint32_t process);
/* A power loss may leave all that POSIX permits. Other processes than programs ignore this. */
void sim_disk_allow_posix(struct sim *sim, uint32_t process, bool allowed);
/* The time that a file gets now. As on Linux, it is coarser than the wall clock. */
int64_t sim_disk_time_ns(const struct sim *sim, uint32_t process);
/* The file must exist. The second function changes it durably, like sim_file_put. */
struct sim_file_status sim_file_get_status(struct sim *sim, uint32_t process, enum file_dir dir,
                                           struct span name);
void sim_file_put_status(struct sim *sim, uint32_t process, const struct file_view *view,
                         const struct sim_file_status *status);
enum sim_disk_state {
    SIM_DISK_WORKS,
    SIM_DISK_FULL,
    SIM_DISK_FAILS,
    SIM_DISK_STALLS
};
enum sim_disk_state sim_disk_state(const struct sim *sim, uint32_t process, enum file_dir dir);
/* The number of leading bytes of the i-th file that an fsync has reported as durable, or that the
 * process has found at its start. */
uint64_t sim_file_synced_bytes(const struct sim *sim, uint32_t process, uint32_t index);

#endif
