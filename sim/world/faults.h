/* faults.h - faults that only the runner and built-in guests inject, beyond those of sim/sim.h. */
#ifndef SIM_WORLD_FAULTS_H
#define SIM_WORLD_FAULTS_H

#include "sim/sim.h"

/* Set the guest's sites, and the rate of each; a rate of 0 disables the site.
 *
 * Owns: nothing; both arrays must stay valid for the life of the world. */
void sim_set_buggify(struct sim *sim, const char *const *sites, const uint32_t *rates_ppm,
                     uint32_t count);

/* Send a datagram as if the process had posted it: links and taps apply. Call this from a scheduled
 * call. Does nothing if the process is down. */
void sim_inject(struct sim *sim, uint32_t from, uint32_t to, struct span bytes);

/* The memory that the process has allocated; 0 while it is down. */
uint64_t sim_used_bytes(const struct sim *sim, uint32_t process);

/* If set, a failed assertion in a step of `process` only makes it halt, and is no finding. */
void sim_set_expendable(struct sim *sim, uint32_t process, bool expendable);
/* The nth effect from 0 that waits until a replace of `process` is durable; NULL after the last. */
const struct effect *sim_waiting_effect(const struct sim *sim, uint32_t process, uint32_t nth);
/* Does a crash of `process` wait for such a replace? Then sim_start takes effect after it. */
bool sim_is_crash_deferred(const struct sim *sim, uint32_t process);

/* True between sim_reroute and its end. */
bool sim_is_rerouted(const struct sim *sim, uint32_t from, uint32_t to);

/* ---- what lies between a dial and the first byte ---- */
enum sim_proxy {
    SIM_PROXY_NONE,
    SIM_PROXY_CLOSES, /* it accepts every connection, and closes it if the target does not answer */
    SIM_PROXY_SILENT, /* it then keeps the connection open */
};
struct sim_dial_path {
    enum sim_proxy proxy;
    uint32_t round_trips; /* after that of TCP, as for TLS */
};
/* The path of the connections that `from` dials to `to`. */
struct sim_dial_path sim_get_dial_path(const struct sim *sim, uint32_t from, uint32_t to);
void sim_set_dial_path(struct sim *sim, uint32_t from, uint32_t to, struct sim_dial_path path);

/* ---- the connections that one process dials to one port of another ---- */
enum sim_filter_kind {
    SIM_FILTER_NONE,
    SIM_FILTER_DROPS,    /* no packet passes in either direction, as on a cut link */
    SIM_FILTER_REFUSES,  /* existing connections are reset, and new ones are refused */
    SIM_FILTER_TRICKLES, /* each connection carries `kib_s` in each direction */
};
struct sim_filter {
    enum sim_filter_kind kind;
    uint32_t kib_s;
};
struct sim_port_rule {
    uint32_t from, to, port;
    struct sim_filter filter;
};
/* Replaces the earlier rule for the same processes and port. */
void sim_set_port_rule(struct sim *sim, struct sim_port_rule rule);
void sim_clear_port_rules(struct sim *sim, uint32_t from, uint32_t to);
bool sim_has_port_rule(const struct sim *sim, uint32_t from, uint32_t to);

/* A link that is stalled already also stalls the connections that were opened since it began. */
void sim_stall_connections(struct sim *sim, uint32_t from, uint32_t to);

/* The arrival of the last segment that a link has lost, delayed or reset at random. */
uint64_t sim_mishap_us(const struct sim *sim, uint32_t from, uint32_t to);
/* What a link has taken while it was narrow, and when it will have carried all of that. */
struct sim_narrowed {
    uint64_t bytes, busy_us;
};
struct sim_narrowed sim_get_narrowed(const struct sim *sim, uint32_t from, uint32_t to);

/* The number of times that `from` has dialed `to`, or that a segment of a stream was due at `to`,
 * whether it was then delivered, held back or discarded. The count wraps around. */
uint32_t sim_link_uses(struct sim *sim, uint32_t from, uint32_t to);

/* ---- what a process has been given, for checks that verify its decisions ---- */

/* Its monotonic clock in its last step. The effects of that step may have waited for the disk. */
uint64_t sim_step_mono_us(const struct sim *sim, uint32_t process);
/* When it was last told that a file operation has failed; 0: never. */
uint64_t sim_disk_error_us(const struct sim *sim, uint32_t process);

/* Before the first event: all wall clocks begin at this time instead of SIM_WALL_START_MS. */
void sim_set_date(struct sim *sim, int64_t wall_ms);

/* The worst that its clocks have done so far. */
struct sim_drift {
    int32_t slowest_ppm, fastest_ppm; /* the extremes of rate_ppm, including 0 */
    uint64_t frozen_us;               /* the last time at which they were frozen; 0: never */
};
struct sim_drift sim_get_drift(const struct sim *sim, uint32_t process);

/* The direction of a connection that leads to a process. */
struct sim_inflow {
    uint32_t peer, peer_conn; /* the sender, and its number for the connection */
    bool peer_open;           /* the sender still uses the connection */
    bool peer_closed;         /* it has closed the connection itself */
    bool throttled;           /* the process has stopped reading */
    uint64_t dialed_us;       /* tells apart connections with the same number */
    uint64_t sent, taken;     /* bytes in total; the process has consumed `taken` */
    /* The monotonic clock of the process when it was last offered bytes, and when it last consumed
     * some; 0: never. */
    uint64_t offered_mono_us, taken_mono_us;
};
/* False if the process has no connection with this number, or if it is a real process. */
bool sim_get_inflow(struct sim *sim, uint32_t process, uint32_t number, struct sim_inflow *inflow);

/* ---- one failing disk operation ----
 *
 * A lasting fault soon fails the log too, and the restart hides how the first error was handled. */
enum sim_disk_glitch {
    SIM_GLITCH_EIO,  /* counts every file effect */
    SIM_GLITCH_FULL, /* counts appends and replaces */
    SIM_GLITCH_SYNC, /* counts syncs and replaces */
    SIM_GLITCH_SHORT /* counts the writes of a program that can be short */
};
/* Only the nth operation from now fails, as with that flag of struct sim_disk. 0 cancels it.
 * A program gets the error `late_us` after that operation. */
void sim_set_glitch(struct sim *sim, uint32_t process, enum sim_disk_glitch kind, uint64_t nth,
                    uint64_t late_us);
/* Count a call of a program that this kind affects. True if it is the one to fail. */
bool sim_take_glitch(struct sim *sim, uint32_t process, enum sim_disk_glitch kind);
/* True while that operation is still to come. */
bool sim_has_glitch(const struct sim *sim, uint32_t process);
/* For how long the kernel of a program must still hold back the error of the last such failure. */
uint64_t sim_glitch_wait_us(const struct sim *sim, uint32_t process);
/* When the last such failure is reported to the process; 0 if there was none. */
uint64_t sim_glitch_us(const struct sim *sim, uint32_t process);

/* ---- what the processes that accept a connection see of its dialer ---- */
struct sim_origin {
    struct span host;    /* an IPv6 address is in brackets; empty: the name of the process */
    struct span subject; /* of its TLS certificate; empty: it has none */
};
#define SIM_ORIGIN_HOST_MAX 48u
/* It applies to later connections. The texts must last as long as the world. */
void sim_set_origin(struct sim *sim, uint32_t process, struct sim_origin origin);

/* ---- processes that read slowly, or have small sockets ---- */
struct sim_reader {
    uint32_t bytes_per_s; /* from each connection; 0: no limit */
    uint32_t
        socket_bytes; /* what the sockets of the connections that it dials hold; 0: SEND_LOW_MARK */
};
/* It applies to later connections. */
void sim_set_reader(struct sim *sim, uint32_t process, struct sim_reader reader);
/* For how long in total such a process has had input that it had not read yet; 0 for others. */
uint64_t sim_reading_us(const struct sim *sim, uint32_t process);
/* When such a process last read; 0 for others. */
uint64_t sim_read_us(const struct sim *sim, uint32_t process);
/* For how long in total it had nothing to read before then. */
uint64_t sim_idle_us(const struct sim *sim, uint32_t process);

/* ---- stragglers: datagrams that arrive long after they were sent, alone or as a second copy ----
 *
 * A straggler does not hold up later datagrams. It is already on its way when it has been sent, so
 * a cut that begins later does not stop it. These settings are not part of struct sim_link, because
 * compiled guests rely on the size of that struct. */
enum sim_straggler_kind {
    SIM_STRAGGLER_LATE, /* the datagram itself is late */
    SIM_STRAGGLER_COPY, /* the datagram is on time, and a copy of it is late */
    SIM_STRAGGLER_KINDS
};
struct sim_stragglers {
    uint32_t rate_ppm;       /* share of the datagrams; 0: none */
    uint32_t min_us, max_us; /* added to the latency; without a seed the minimum */
};

/* The settings of one direction of a link, which the caller may change. The pointer is valid until
 * a process is added. */
struct sim_stragglers *sim_stragglers_at(struct sim *sim, uint32_t from, uint32_t to,
                                         enum sim_straggler_kind kind);

/* The datagrams among the first `count` processes get independent delays, whose mean is the delay
 * of their link. So they can overtake each other. */
enum sim_spread {
    SIM_SPREAD_NONE,
    SIM_SPREAD_UNIFORM,
    SIM_SPREAD_EXPONENTIAL
};
void sim_spread_delays(struct sim *sim, uint32_t count, enum sim_spread spread);

#endif
