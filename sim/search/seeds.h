/* seeds.h - runs one scenario with a range of seeds. */
#ifndef SIM_SEARCH_SEEDS_H
#define SIM_SEARCH_SEEDS_H

#include "sim/runner/runner.h"
#include "sim/search/obligations.h"

struct cli_seeds {
    uint64_t first, last;
    bool elsewhere; /* see struct run_options, like the next two */
    uint8_t fill;
    const char *sabotage;
    bool progress;    /* show a progress line on a terminal */
    bool keep_going;  /* do not stop at the first failure */
    bool whole;       /* a run continues after a failed expectation */
    bool must_fail;   /* the scenario has a `must fail` line */
    uint32_t jobs;    /* processes that share the seeds; 0: one */
    const char *name; /* shown in the progress line */
};
struct cli_seeds_result {
    uint64_t completed, failed;
    uint64_t first_failed; /* seed */
    enum run_result worst;
    struct sim_counts counts; /* totals */
    uint64_t sim_us, wall_us;
    uint64_t fingerprint; /* combines the fingerprints of all runs */
    uint64_t last_fingerprint;
    bool interrupted;     /* by a signal, after `completed` seeds */
    bool again;           /* a saved finding of programs has violated the same as before */
    uint32_t unseen;      /* `sometimes` lines that no seed made true */
    uint32_t unseen_line; /* the first of them */
    struct obligations obligations;
    uint64_t warned_seed; /* the first seed with a warning; 0 if none had one */
    struct evidence evidence;
    struct workload_range workload;
    char death[64];     /* how the first failed seed ended its worker process; "" if it did not */
    const char *broken; /* why the seeds could not be run; else NULL */
};
/* Run the seeds first..last; `each` (may be NULL) receives every report. */
void cli_seeds_play(struct run *run, const struct cli_seeds *seeds,
                    void (*each)(void *context, const struct run_report *report), void *context,
                    struct cli_seeds_result *result);
/* Whoever writes --seeds 200 may expect 200 seeds, and would take one pass for all of them. */
void cli_seeds_warn_if_single(const char *value);
/* The seeds for a file: from the option if given, else from its fuzz line. False if neither. */
bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last);

#endif
