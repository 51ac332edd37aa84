/* program.h - what a world offers to unmodified programs (sim/programs/) beyond the step contract.
 *
 * A program keeps its state outside the world, so a world with programs cannot be saved. Its
 * connections follow Linux's TCP. Its disk follows the rules of Linux instead of the contract:
 *
 * - FX_APPEND writes at any offset, and sets the file's `length`. Zeros between the stored bytes
 *   and that length take no memory.
 * - FX_TRUNCATE has a struct sim_file_status as its bytes, and an enum sim_set as `c`.
 * - FX_APPEND, FX_TRUNCATE, FX_RENAME and FX_REMOVE only change the page cache. They never fail and
 *   have no IN_DONE, so the program's kernel calls sim_disk_state first.
 * - A name that ends with a slash is a folder, and its rename takes its content along.
 * - disk/README.md lists what an FX_SYNC covers. With a = SIM_SYNC_DATA it is an fdatasync. */
#ifndef SIM_WORLD_PROGRAM_H
#define SIM_WORLD_PROGRAM_H

#include "sim/sim.h"

/* FX_TRACE: its bytes are a line of output, and two of its numbers have these names. */
#define SIM_TRACE_OUTPUT  0x6f757470u
#define OUTPUT_DESCRIPTOR a
#define OUTPUT_IS_MESSAGE b
#define SIM_CLOSE_HALF    2u /* FX_CLOSE: only stop sending */

/* Something that a program has used, and that its kernel lacks. */
#define SIM_UNSUPPORTED_MAX 48u
struct sim_unsupported {
    char what[160];
    const char *advice;
    const char *harmless; /* why many real machines lack it too; NULL if they do not */
    int error;            /* with which the call has failed */
    bool superseded;      /* a later call has had that error for an ordinary reason */
    uint64_t at_us, lines_before;
};
/* In `what`, a path or a name follows these words. */
#define SIM_REFUSED_FILE   "the file "
#define SIM_REFUSED_WRITE  "write access to "
#define SIM_REFUSED_CALL   "the system call "
#define SIM_REFUSED_OPTION "the socket option "
/* Of all incarnations of a program. */
struct sim_refusals {
    struct sim_unsupported all[SIM_UNSUPPORTED_MAX];    /* in the order of their first use */
    struct sim_unsupported recent[SIM_UNSUPPORTED_MAX]; /* in the order of their last use */
    uint32_t count, recent_count;
    uint64_t lines; /* that the program has printed */
};

struct sim_program {
    void (*step)(struct sim_program *program, const struct input *in, struct fx *fx);
    /* The process has ended, or the world is being closed. May be called twice. */
    void (*end)(struct sim_program *program);
    void (*close)(struct sim_program *program); /* after the last `end`; may be NULL */
    uint64_t resumed_us;                        /* the world sets it; 0: never */
    const struct sim_refusals *refusals;        /* may be NULL */
    uint64_t loading_calls; /* of the kinds that load code, in all incarnations */
    uint64_t idle_ticks;    /* the same for the waits that `timer-slack=` would prolong */
    /* How many more connections from that port of another host fit into the listener's backlog. */
    int64_t (*backlog_room)(struct sim_program *program, uint16_t port, uint16_t peer_port);
};
/* Like sim_add. `program` must stay valid until sim_close. Its sim_self is always NULL. */
uint32_t sim_add_program(struct sim *sim, const char *name, struct sim_program *program,
                         struct span config);
bool sim_is_program(const struct sim *sim, uint32_t process);
/* NULL if the process is not a program. */
const struct sim_program *sim_get_program(const struct sim *sim, uint32_t process);
static inline bool sim_is_output(const struct sim *sim, const struct sim_event *event)
{
    return event->at == SIM_AT_TRACE && event->effect->id == SIM_TRACE_OUTPUT &&
           sim_is_program(sim, event->process);
}

/* ---- observing a program ---- */
/* Show a trace event to the taps as if the process had emitted it. Taps may call this. */
void sim_note_for(struct sim *sim, uint32_t process, const struct effect *trace);
/* Has a pause of the program ended in this microsecond? */
bool sim_has_just_resumed(const struct sim *sim, uint32_t process);
bool sim_is_connected(struct sim *sim, uint32_t process, uint32_t conn);
bool sim_is_listening(const struct sim *sim, uint32_t process, uint32_t port);
/* The n-th port on which it listens; 0 after the last, and for a process that is no program. */
uint32_t sim_program_port(const struct sim *sim, uint32_t process, uint32_t nth);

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
/* Treat the earlier writes of a program as old enough for write-back. */
void sim_disk_write_back(struct sim *sim, uint32_t process);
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

/* ---- its connections ----
 *
 * Linux's rules for TCP are in the world, not in the program's kernel, because they go on while
 * the program is paused and after it has died. Beyond the step contract:
 *
 * - FX_DIAL has the local port in `b`, and its limit_us may be as long as Linux's.
 * - FX_CLOSE with SIM_CLOSE_HALF only stops sending.
 * - IN_CLOSED with SIM_TCP_END_OF_FILE leaves the connection open. It may come twice. */
#define SIM_TCP_END_OF_FILE ERR_SHORT
#define SIM_TCP_TIMED_OUT   ERR_BUSY
/* What a host acknowledges of the input that its process does not read. */
#define SIM_TCP_WINDOW_BYTES    262144u
#define SIM_TCP_BACK_OFF_MAX_US 120000000u

struct sim_tcp_options {
    uint32_t keep_idle_s; /* 0: no keepalive */
    uint32_t keep_interval_s, keep_count;
    uint32_t user_timeout_ms; /* 0: none */
    uint32_t drained_bytes;   /* IN_DRAINED waits until no more than this is unacknowledged */
};
/* These three ignore a connection that has ended. */
void sim_tcp_configure(struct sim *sim, uint32_t process, uint32_t number,
                       const struct sim_tcp_options *options);
uint64_t sim_tcp_unacknowledged(struct sim *sim, uint32_t process, uint32_t number);
/* The program is being killed, and closing this socket resets its connection. */
void sim_tcp_will_reset(struct sim *sim, uint32_t process, uint32_t number);

/* Both count from the first SYN: when the one after `elapsed_us` is sent, and when connect gives up
 * if TCP_SYNCNT is `retries`. */
uint64_t sim_tcp_next_syn_us(uint64_t elapsed_us);
uint64_t sim_tcp_connect_limit_us(uint32_t retries);

/* A fault has effects until the segments that it has lost are sent again. Returns the last such
 * time, which may be in the future, or 0. Segments for a host without power do not count. */
uint64_t sim_tcp_recovered_us(const struct sim *sim);

/* The next ephemeral port. The sequence continues after a restart. */
uint16_t sim_tcp_next_port(struct sim *sim, uint32_t process);
/* A port that a closed connection still occupies, in FIN_WAIT2 or TIME_WAIT. It outlasts the
 * program, but not a power loss. */
struct sim_tcp_remnant {
    uint32_t address, peer_address;
    uint16_t port, peer_port;
    bool reuse_address, reuse_port;
    uint64_t until_us; /* the world sets it */
};
void sim_tcp_add_remnant(struct sim *sim, uint32_t process, const struct sim_tcp_remnant *remnant);
/* The next one on that port, or NULL. `*cursor` begins at 0. Setting until_us to 0 removes it. */
struct sim_tcp_remnant *sim_tcp_next_remnant(struct sim *sim, uint32_t process, uint16_t port,
                                             uint64_t *cursor);

#endif
