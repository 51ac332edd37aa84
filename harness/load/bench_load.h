/* bench_load.h - many sessions that keep a service busy, from one thread.
 *
 * It uses the codec of the client protocol (protocol/wire/wire_client.h) and not the client
 * library, since a load generator must use little CPU beside the servers that it measures. Each
 * session has an ephemeral node, which it writes or reads. Replies come in order, so the send times
 * are a queue. A session whose connection breaks is counted, and not opened again. */
#ifndef HARNESS_LOAD_BENCH_LOAD_H
#define HARNESS_LOAD_BENCH_LOAD_H

#include "harness/load/bench_histogram.h"
#include "harness/load/bench_login.h"
#include "harness/load/bench_servers.h"

#include <stdbool.h>

struct bench_plan {
    const char *hosts; /* "host[:port],..." */
    uint32_t sessions, outstanding, size;
    uint32_t read_percent;
    bool idle; /* sessions have no nodes, and only send pings */
    uint64_t warm_us, run_us;
    uint64_t rate;                       /* operations per second in all; 0: closed loop */
    const struct bench_servers *servers; /* to be measured, too; may be NULL */
    bool abandon;                        /* do not close sessions: the servers will be stopped */
    const char *history;                 /* a file for bench_history.h; NULL: none */
    struct bench_login *login; /* sessions log in, and own their nodes; NULL: they do not */
};

struct bench_result {
    struct bench_histogram latency; /* ns; in an open loop from the time when the request was due */
    uint64_t operations;            /* successful ones during the measurement */
    uint64_t errors;                /* failed ones */
    int32_t first_error;            /* code of the first of them */
    uint32_t broken;                /* sessions that were lost */
    uint64_t wall_us, cpu_us;       /* of the measured time; cpu: of this process */
    uint64_t servers_cpu_us;        /* of plan->servers */
    uint64_t servers_kib;           /* their memory at the end */
};

/* An interrupt (INT, TERM), which the caller must have blocked, ends the load early; everything is
 * then cleaned up as usual.
 *
 * On failure, returns false and sets `why`. */
bool bench_load(const struct bench_plan *plan, struct bench_result *result, char *why,
                uint32_t room);

#endif
