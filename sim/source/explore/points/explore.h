/* explore.h - injects every single fault, and every pair, at every event of a scenario.
 *
 * Each run is a scenario of its own: the lines of the file without deadlines and outcomes, a
 * sequence for each extra fault, and an ending that heals everything and expects a recovery. A
 * finding therefore needs nothing but its text to be replayed. (docs/reference/searches.md)
 *
 * The work consists of independent units, which the caller may distribute among processes:
 *
 *     for (uint64_t unit = 0; unit < explore_unit_count(explore, depth); unit++)
 *         explore_play(explore, depth, unit, &tally);
 *
 * Source: the crash-point enumeration of SQLite's I/O error tests, and FATE (Gunawi et al., NSDI
 * 2011) for combinations of faults. */
#ifndef SIM_SOURCE_EXPLORE_POINTS_EXPLORE_H
#define SIM_SOURCE_EXPLORE_POINTS_EXPLORE_H

#include "sim/finding/groups.h"
#include "sim/finding/known.h"

#define EXPLORE_DEPTH_MAX     2u
#define EXPLORE_DURATIONS_MAX 4u
#define EXPLORE_DEATH_BYTES   64u
#define EXPLORE_FINDINGS_MAX  16u /* kinds of findings that a tally keeps */

/* X(NAME, "name in --faults") */
#define EXPLORE_KIND_MAP(X) \
    X(CRASH, "crash")       \
    X(POWER, "power")       \
    X(TEAR, "tear")         \
    X(CUT, "cut")           \
    X(FULL, "full")         \
    X(EIO, "eio")           \
    X(PAUSE, "pause")       \
    X(BREAK, "break")       \
    X(ISOLATE, "isolate")   \
    X(KILL, "kill")         \
    X(RESET, "reset")
enum explore_kind {
#define X(name, text) EXPLORE_##name,
    EXPLORE_KIND_MAP(X)
#undef X
    EXPLORE_KINDS
};
/* These hit a client, at one of its requests or replies. The others hit a server. */
#define EXPLORE_OF_CLIENTS (1u << EXPLORE_BREAK | 1u << EXPLORE_ISOLATE | 1u << EXPLORE_KILL)
extern const char *const explore_kind_names[]; /* ended by NULL */

struct explore_options {
    uint32_t kinds; /* bits 1 << enum explore_kind */
    uint64_t durations_us[EXPLORE_DURATIONS_MAX];
    uint32_t duration_count;
    uint64_t from_us, until_us; /* the window of the first fault, with both ends */
    uint64_t gap_us;            /* the second fault begins at most this long after the first */
    uint64_t seed;              /* 0: none */
    bool pairs;                 /* runs with two extra faults will follow */
    bool every_point;           /* also run the points that are equivalent to another one */
    bool copies;                /* the memory of the guest can be copied */
    const struct known_findings *known; /* may be NULL */
};

/* An event of a run, as a line of a scenario can name it. */
struct explore_event {
    uint64_t at_us;
    uint64_t index; /* among the events of the run */
    enum sim_at at;
    uint32_t process, peer; /* peer: SIM_NONE unless it is a message */
    uint32_t name; /* index in guest->records or guest->trace_events; SIM_NONE if there is none */
    uint32_t nth;  /* among the events with this description at this instant, from 1 */
};

struct explore_fault {
    struct explore_event event;
    bool after; /* it begins after the event, not before it */
    enum explore_kind kind;
    uint32_t server, other; /* server: or the client; other: the far end of a link, or SIM_NONE */
    uint32_t group;         /* equivalent points have the same number */
    uint64_t for_us;
};

/* In ascending order of severity. */
enum explore_outcome {
    EXPLORE_PASSED,
    EXPLORE_KNOWN,     /* it failed, with a title that --known lists */
    EXPLORE_UNDECIDED, /* the run has no verdict */
    EXPLORE_BEYOND,    /* it failed, but the file's own faults may exceed what is promised */
    EXPLORE_VIOLATED,
    EXPLORE_OUTCOMES
};

/* The first of all runs that failed with the same title. */
struct explore_finding {
    enum explore_outcome outcome;
    uint64_t key; /* a hash of the outcome and the title */
    uint64_t runs;
    uint32_t depth; /* the number of extra faults */
    struct explore_fault faults[EXPLORE_DEPTH_MAX];
    char death[EXPLORE_DEATH_BYTES]; /* how the run ended its process; "" if it did not */
};

struct explore_tally {
    uint64_t points;       /* = runs + equivalent + inapplicable, once all units have been run */
    uint64_t equivalent;   /* skipped, because another point stands for them */
    uint64_t inapplicable; /* skipped, because the server was already down or paused */
    uint64_t runs;
    uint64_t no_effect;    /* runs in which no process noticed the last fault */
    uint64_t unfinished;   /* runs in which the ending had to stop lines that still waited */
    uint64_t copied;       /* runs that continued from a copy */
    uint64_t failed_first; /* first faults that got no second one, because they did not pass */
    uint64_t checks_on;    /* bit i: guest->checks[i] was on in at least one run */
    uint64_t outcomes[EXPLORE_OUTCOMES];
    uint64_t known[KNOWN_MAX]; /* the runs of each entry */
    uint64_t fingerprint;      /* the sum over all runs */
    bool out_of_memory;
    uint32_t finding_count;
    struct explore_finding findings[EXPLORE_FINDINGS_MAX];
    struct explore_finding running; /* the faults of the run in progress */
    struct evidence evidence;
};
/* Add `more`, which comes later in the order of units. */
void explore_tally_join(struct explore_tally *sum, const struct explore_tally *more);
/* The run in progress has ended its process: make that a finding. */
void explore_tally_died(struct explore_tally *tally, const struct known_findings *known,
                        const char *death);

enum explore_state {
    EXPLORE_READY,
    EXPLORE_UNSUITABLE,  /* the file cannot be explored */
    EXPLORE_FAILS_ALONE, /* its own run does not pass */
};
#define EXPLORE_WHY_MAX 640u
struct explore_plan {
    enum explore_state state;
    char why[EXPLORE_WHY_MAX];      /* unless it is ready */
    char unjudged[EXPLORE_WHY_MAX]; /* why a recovery cannot be judged; empty if it can */
    bool has_checks;                /* the guest has checks, or the file's ending has invariants */
    uint32_t loss_line;             /* the first line that destroys synced data; 0: none */
    uint32_t relaxed; /* expectations of the file that the runs with extra faults do not test */
    char warning[RUN_NOOP_WHY_MAX + 20]; /* the first one of the file's own run; "" for none */
    uint64_t length_us;                  /* of the file's own run */
    uint64_t events;                     /* in the window */
    struct explore_tally control; /* of the run with the ending, but without an extra fault */
    struct explore_tally listed;  /* the counts of single faults that need no run */
};

struct explore;
/* Run `scenario`, which must outlive the result, and list its single faults. Returns NULL when out
 * of memory. */
struct explore *explore_make(const struct scenario *scenario,
                             const struct explore_options *options);
void explore_drop(struct explore *explore); /* NULL is allowed */
const struct explore_plan *explore_get_plan(const struct explore *explore);

/* `depth` is 1 for single faults, and 2 for pairs. The plan must be ready. */
uint64_t explore_unit_count(const struct explore *explore, uint32_t depth);
/* Add the runs of a unit to `tally`. Consecutive units are spread over the whole window. */
void explore_play(struct explore *explore, uint32_t depth, uint64_t unit,
                  struct explore_tally *tally);

/* Write the scenario with these extra faults into `out`, which is cleared first. */
void explore_write(const struct explore *explore, const struct explore_fault *faults,
                   uint32_t count, struct bytes *out);
/* "crash s2 for 100ms at 171ms, before s2 sends ACK to s1" */
void explore_describe(const struct explore *explore, const struct explore_fault *fault,
                      struct text *text);
/* Run a finding again from its text, and describe its failure. Returns false if it now ends in
 * another way; it then has no verdict. */
bool explore_replay(struct explore *explore, const struct explore_finding *finding,
                    struct run_found *found, struct finding_group *group);

#endif
