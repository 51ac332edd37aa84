/* calibration.h - what a few fixed worlds have shown about a system of unmodified programs. Its
 * dense worlds are generated from this. See sim/generate/random/README.md. */
#ifndef SIM_GENERATE_RANDOM_CALIBRATION_H
#define SIM_GENERATE_RANDOM_CALIBRATION_H

#include <stdint.h>

/* The calibration runs are the worlds of these seeds, so that a user can print and replay them. */
#define CALIBRATION_SEED 1000000000000001ull
#define CALIBRATION_RUNS 2u
/* In the time of their lines, they have settled by the first, and have no fault until the
 * second. */
#define CALIBRATION_STEADY_MS 2000u
#define CALIBRATION_OUTAGE_MS 7000u
#define CALIBRATION_MISSED    25u /* the writes that a failed server misses, at least */
/* So long after its return, a single server gets so many writes without a pause. */
#define CALIBRATION_RUSH_MS 2000u
#define CALIBRATION_RUSH    200u
/* The size of their values exceeds the usual buffer of 8 KiB. */
#define CALIBRATION_VALUE_BYTES 9000u
/* A run ends after so many events. A limit of CPU time would make worlds depend on the machine. */
#define CALIBRATION_EVENTS_MAX 100000u

#define EVENT_KINDS_MAX   768u
#define EVENT_WORDS_BYTES 160u

enum event_class {
    EVENT_MESSAGE,
    EVENT_FILE,
    EVENT_LINE,
    EVENT_CLASSES
};

enum event_phase {
    PHASE_STEADY,
    PHASE_FAILOVER, /* a server is down or cut off */
    PHASE_RESTART,  /* it has been started again */
    PHASE_REJOIN,   /* it can be reached again */
    PHASES
};

/* The subject of a phase is the server that has failed, or in PHASE_STEADY the leader. */
enum event_actor {
    ACTOR_SUBJECT,
    ACTOR_OTHER,
    ACTOR_CLIENT, /* an application of a dense_system, in PHASE_STEADY */
    ACTORS
};

struct event_sighting {
    uint32_t count;    /* in one phase; 0: it was not seen */
    uint32_t bursts;   /* of events in quick succession, such as the writes of one snapshot */
    uint32_t first_ms; /* after the beginning of that phase */
    uint32_t last_ms;
    bool after_crash; /* the failed server of that phase was down, and not only unreachable */
};

/* What the events of a kind have been, which decides the faults that can hit them. */
enum {
    EVENT_CHANGES = 1 << 0, /* anything but the read of a file */
    EVENT_IS_MESSAGE = 1 << 1,
    EVENT_IS_LARGE = 1 << 2, /* a message whose size may come from CALIBRATION_VALUE_BYTES */
    EVENT_IS_CALL = 1 << 3,  /* on a file */
    EVENT_SYNCS = 1 << 4,
    EVENT_TAKES_SPACE = 1 << 5,
    EVENT_SPANS_BLOCKS = 1 << 6, /* a write that can be short */
};

struct event_kind {
    char words[EVENT_WORDS_BYTES]; /* as in an `on` line: syncs "log.*" */
    enum event_class class;
    uint32_t traits;
    bool of_service;  /* not only servers of a ZooKeeper ensemble have it */
    uint32_t faults;  /* those that are aimed at it, as bits: see pairs.h */
    uint64_t servers; /* those that have it in PHASE_STEADY, as bits */
    struct event_sighting seen[PHASES][ACTORS];
};

struct calibration {
    uint64_t failover_ms;   /* 0: it could not be measured */
    uint64_t cut_short_ms;  /* when a run has reached CALIBRATION_EVENTS_MAX; or 0 */
    uint64_t traffic_kib_s; /* that the busiest server has sent in PHASE_STEADY */
    uint64_t restart_calls; /* the most sim_program.loading_calls of one restart */
    bool ticks;             /* idle threads have caused most events */
    uint32_t servers, kind_count;
    struct event_kind kinds[EVENT_KINDS_MAX];
};

#endif
