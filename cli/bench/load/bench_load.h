/* bench_load.h - many sessions that keep a service busy (docs/benchmark/tutorial.md).
 *
 * The shell's client opens each session, logs in and reconnects. In between, the load borrows its
 * socket and writes frames itself, since it must use little CPU beside the servers that it
 * measures. All znodes are below one folder of the run, and all but the folders are ephemeral. */
#ifndef CLI_BENCH_LOAD_BENCH_LOAD_H
#define CLI_BENCH_LOAD_BENCH_LOAD_H

#include "base/span.h"
#include "cli/bench/load/bench_histogram.h"
#include "cli/bench/load/bench_servers.h"

#define BENCH_THREADS_MAX   64u
#define BENCH_WHY_BYTES     1400u
#define BENCH_VERSION_BYTES 80u

#define BENCH_KIND_MAP(X) \
    X(WRITE, "write")     \
    X(READ, "read")       \
    X(CREATE, "create")   \
    X(MULTI, "multi")     \
    X(LIST, "list")       \
    X(LOCK, "lock")       \
    X(WATCH, "watch")     \
    X(IDLE, "idle")
enum bench_kind {
#define X(name, text) BENCH_##name,
    BENCH_KIND_MAP(X) BENCH_KINDS
#undef X
};

/* The results of one second, or of a whole measurement. */
struct bench_figures {
    uint64_t operations; /* that have succeeded */
    uint64_t errors;
    uint64_t events;        /* watch events */
    uint64_t latency_us[7]; /* min mean p50 p90 p99 p99.9 max */
    uint64_t gap_us;        /* the longest gap that has ended in this second */
    bool killed;            /* a leader was killed at its start */
};
enum bench_latency {
    BENCH_P50 = 2,
    BENCH_P99 = 4,
    BENCH_MAX = 6
};
void bench_latencies(const struct bench_histogram *histogram, uint64_t latency_us[7]);

struct tls_context;
struct bench_plan {
    const char *hosts; /* "host[:port],...[/chroot]" */
    uint32_t sessions, outstanding, size, children, threads;
    uint32_t weights[BENCH_KINDS];
    uint32_t read_percent;
    uint64_t warm_us, run_us;
    uint64_t rate;                 /* operations per second in all; 0: closed loop */
    struct bench_servers *servers; /* to be measured, too; may be NULL */
    uint32_t kill_every;           /* seconds between two kills of their leader; 0: none */
    bool freezes;                  /* such a kill is a SIGSTOP, so no connection is closed */
    bool abandon;                  /* do not close sessions: the servers will be stopped */
    bool exact_zxids;              /* the servers are this program */
    bool asks_version;             /* see bench_result */
    const char *history;           /* a file for bench_history.h; NULL: none */
    struct tls_context *keys;      /* NULL: no TLS */
    struct span login;             /* from client_login_word; empty: no SASL */
    struct span digest;            /* "user:password" for the scheme `digest`; may be empty */
    /* Called after each second of the measurement, counted from 1. May be NULL. */
    void (*on_second)(void *context, uint32_t second, const struct bench_figures *figures);
    void *context;
};

static inline bool bench_is_mix(const struct bench_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < BENCH_KINDS; i++) {
        count += plan->weights[i] > 0 ? 1 : 0;
    }
    return count > 1;
}

struct bench_result {
    /* In ns, of every operation: in an open loop from the time when it was due, and for one without
     * a reply until the load gave up. */
    struct bench_histogram latency;
    uint64_t operations, errors, events; /* during the measurement; errors also after it */
    uint64_t interrupted;                /* errors that are a lost connection */
    uint64_t unanswered;
    uint64_t queued;     /* open loop: operations that found plan->outstanding others in flight */
    uint64_t gap_us;     /* the longest time in which one was due, and none succeeded */
    int32_t first_error; /* its code */
    uint32_t broken;     /* sessions that have lost a connection */
    uint32_t reconnections, expired;
    uint32_t kills;
    uint32_t elections;   /* new epochs of the servers that bench has started */
    uint32_t others_lost; /* lost connections to servers that were neither killed nor frozen */
    struct bench_figures kinds[BENCH_KINDS]; /* only of a mix: counts and latencies */
    uint32_t busiest_percent; /* of one core, for the thread that has used the most */
    uint64_t wall_us, cpu_us; /* of the measured time; cpu: of this process */
    uint64_t servers_cpu_us;  /* of plan->servers */
    uint64_t servers_kib;     /* their memory at the end */
    /* The wait of the generator and plan->servers for processors that other programs had. It is 0
     * if a server on this machine is not among them, since it would count as another program. */
    uint64_t contended_us;
    char version[BENCH_VERSION_BYTES]; /* of the first server, from `srvr`; empty: not known */
};

/* The caller must have blocked INT and TERM. One of them ends the load early; everything is then
 * cleaned up as usual. On failure, returns false and sets `why`. After a success, `why` is empty or
 * a warning. */
bool bench_load(const struct bench_plan *plan, struct bench_result *result,
                char why[BENCH_WHY_BYTES]);

#endif
