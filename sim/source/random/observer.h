/* observer.h - follows the outages and leaders of a random world with programs. It counts how hard
 * the world was, and in a calibration run it also measures the failover and lists the events. */
#ifndef SIM_SOURCE_RANDOM_OBSERVER_H
#define SIM_SOURCE_RANDOM_OBSERVER_H

#include "sim/generate/random/pairs.h"
#include "sim/generate/random/random.h"
#include "sim/runner/runner.h"

#define OBSERVED_MAX    64u /* servers */
#define FILE_KINDS_MAX  (EVENT_KINDS_MAX / 6)
#define LINE_HASH_WORDS 1024u

struct search_effort {
    uint64_t outages, long_outages; /* the second have outlasted a failover */
    uint64_t leader_changes;
    uint64_t late_timers, unconfirmed; /* worlds: see exact_timers.c */
    uint32_t faults[EVENT_KINDS_MAX];  /* the triggers that fired, by calibration->kinds */
    uint16_t tried[EVENT_KINDS_MAX];   /* which of event_kind.faults have had an effect there */
};

struct observer {
    struct run_viewer viewer;        /* for run_options */
    const struct calibration *known; /* may be NULL */
    struct calibration *learned;     /* NULL unless this is a calibration run */
    struct search_effort search_effort;

    struct run *whole;
    struct guest_run *run;
    uint32_t servers, leader;
    uint64_t stopped, down;        /* servers, as bits: down or paused; down */
    uint64_t cut_to[OBSERVED_MAX]; /* the servers that each one cannot reach */
    uint64_t out_us[OBSERVED_MAX]; /* since when it has been out; 0: it is not */
    /* ZooKeeper is the system under test. Applications do not report their writes, so a failover
     * lasts until another server leads. */
    bool of_zookeeper;
    /* Only for a calibration run: */
    bool with_clients; /* it also lists the events of applications */
    enum event_phase phase;
    uint64_t phase_us, events;
    uint32_t victim;
    uint64_t calls_at_outage; /* its sim_program.loading_calls */
    bool victim_was_down, failed_over;
    bool by_decisions; /* a failover ends with a decision instead of a write */
    uint64_t decided_keys, decided_us;
    uint64_t sent_bytes[OBSERVED_MAX]; /* in PHASE_STEADY */
    struct first_file {                /* of a kind */
        struct event_kind *kind;
        char name[EVENT_WORDS_BYTES];
    } files[FILE_KINDS_MAX];
    uint32_t file_count;
    struct passage { /* the lines that a process has printed together, since its last other event */
        uint64_t last_us;
        bool has_new_kind;
    } passages[OBSERVED_MAX];
    uint64_t accompanying[LINE_HASH_WORDS]; /* the lines that have got no kind, as bits by hash */
    struct event_sighting seen[EVENT_KINDS_MAX][ACTORS]; /* in this phase */
};

/* `learned` must be empty. */
void observer_init(struct observer *observer, const struct world_options *ask,
                   struct calibration *learned);
/* Call this after the run, which has lasted until `end_us`. */
void observer_finish(struct observer *observer, const struct run *run, uint64_t end_us);

/* The kind with these words, which is added if it is new. NULL if its class is full. */
struct event_kind *calibration_kind(struct calibration *calibration, enum event_class class,
                                    const char *words);

#endif
