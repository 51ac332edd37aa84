/* shrink.h - reduces a scenario to the smallest file that still shows the same violation.
 *
 * First the random faults of a seed are written out as lines (struct run_unroll), so that the file
 * needs no seed. Then lines are removed (delta debugging: Zeller and Hildebrandt, "Simplifying and
 * Isolating Failure-Inducing Input", 2002), then words of lines; numbers are rounded, servers
 * removed, and waiting times shortened, until nothing more can be removed. A candidate is kept only
 * if it fails in the same way: by the same check, expectation, assertion or waiting line. Nearly
 * empty files violate expectations trivially, so control runs must pass (shrink_control.c).
 * The result has no more lines, simulated time or events than the original, unless `may_grow` is
 * set or the world has programs.
 * (sim/finding/shrink/README.md) */
#ifndef SIM_FINDING_SHRINK_SHRINK_H
#define SIM_FINDING_SHRINK_SHRINK_H

#include "base/bytes.h"
#include "base/text.h"
#include "sim/finding/finding.h"
#include "sim/generate/nearby/nearby.h"

struct shrink_state {
    uint64_t runs;  /* so far */
    uint32_t lines; /* of the smallest file so far */
    bool measures;  /* the file is shrunk, and the runs count how often it fails */
};

struct shrink_tasks {
    uint32_t count;
    size_t slot_bytes;
    void *context;
    bool (*work)(void *context, uint32_t task, void *slot);
    bool *results; /* if not NULL, all tasks run, and this gets what each has returned */
};

struct shrink_report;
struct shrink_options {
    uint64_t seed; /* 0: the file fails without one */
    const struct guest *const *guests;
    uint32_t guest_count;
    const char *const *guards; /* see struct random_generator; may be NULL */
    bool may_grow;             /* prefer explicit faults, even if the result is longer */
    bool generated;    /* the scenario is a random world, so it should pass without its faults */
    bool own_workload; /* see struct nearby_rules */
    /* The search has also found the title without its guessed cause, perhaps due to another bug. A
     * candidate may then lose that cause only if its message stays the same. */
    bool keeps_guess;
    /* True for a failure that no candidate may have. May be NULL. */
    bool (*is_known)(void *context, const struct scenario *scenario,
                     const struct run_report *report);
    /* The CPU time of all runs so far. May be NULL. */
    uint64_t (*spent_us)(void *context);
    /* Called before each run; false: stop with the result so far. May be NULL. */
    bool (*may_continue)(void *context, const struct shrink_state *state);
    /* Call `work` for the tasks 0 to count - 1, possibly in other
     * processes. Return the lowest task for which it is true, with its slot in `slot`, or `count`.
     * If this is NULL, the tasks run one after another. */
    uint32_t (*first)(void *context, const struct shrink_tasks *tasks, void *slot);
    /* Called with each smaller file that fails, which is lent. May be NULL. */
    void (*improved)(void *context, const struct shrink_report *report, struct span text);
    void *context;
};

struct shrink_report {
    bool fails;      /* the given file does fail */
    bool needs_seed; /* the faults as lines do not reproduce it: the result keeps its fuzz line */
    bool stopped;    /* may_continue returned false */
    bool frozen;     /* only lines without effect could be removed safely */
    uint64_t runs;
    uint32_t lines_before, lines; /* without blank lines and comments, with the line for the seed */
    uint64_t seed;                /* seed to run the result with; 0: none */
    /* Only with programs: */
    struct nearby_rate rate;
    uint32_t nearby_count; /* the worlds that a fix must pass */
    uint32_t unusual;      /* bit i: it has not failed in any run without run_unusual_faults[i] */
    enum run_result result;
    char what[256]; /* in words: the check and what it found */
    char title[FINDING_TITLE_BYTES];
    struct run_premises premises;
    char places[200]; /* "n1 is now n2, n2 is now n1", or empty */
    uint64_t fingerprint;
    struct run_claim claim; /* as in struct run_report */
    bool lost;
};

/* Make `scenario` smaller; the text is written to `out` (canonical, without comments), which stays
 * empty when the scenario does not fail. Errors: ERR_MEMORY. */
enum err shrink_scenario(const struct scenario *scenario, const struct shrink_options *options,
                         struct bytes *out, struct shrink_report *report);

#endif
