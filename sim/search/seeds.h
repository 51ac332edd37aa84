/* seeds.h - runs one scenario with a range of seeds. */
#ifndef SIM_SEARCH_SEEDS_H
#define SIM_SEARCH_SEEDS_H

#include "sim/finding/groups.h"
#include "sim/runner/runner.h"
#include "sim/search/loop.h"
#include "sim/search/obligations.h"

struct seeds_findings {
    struct finding_groups groups;
    struct known_findings known; /* the entries of --known, with their counts */
};

struct cli_seeds {
    uint64_t first, last;
    const char *name;     /* of the file */
    const char *sabotage; /* see struct run_options */
    bool whole;           /* a run continues after a failed expectation */
    bool must_fail;       /* the scenario has a `must fail` line */
    enum progress_place progress;
    const struct search_limits *limits;
    /* nullptr if the range is no search, as with a saved finding. All its seeds must then pass,
     * and of the limits only --jobs applies. */
    struct seeds_findings *findings;
    /* Receives every report, in this process, unless it is nullptr. */
    void (*each)(void *context, const struct run_report *report, bool is_known);
    /* Called at once for the first finding of each group, unless it is nullptr. */
    void (*found)(struct finding_group *group);
    void *context;
};
struct cli_seeds_result {
    uint64_t completed;
    uint64_t failed, known; /* the former are not among the latter */
    uint64_t first_failed;  /* seed */
    enum run_result worst;
    struct sim_counts counts; /* totals */
    uint64_t sim_us, wall_us;
    uint64_t fingerprint; /* combines the fingerprints of all runs */
    uint64_t last_fingerprint;
    bool interrupted;     /* by a signal, after `completed` seeds */
    bool timed_out;       /* the same, by --budget */
    bool again;           /* a saved finding of programs has violated the same as before */
    uint32_t unseen;      /* `sometimes` lines that no seed made true */
    uint32_t unseen_line; /* the first of them */
    struct obligations obligations;
    uint64_t warned_seed; /* the first seed with a warning; 0 if none had one */
    struct evidence evidence;
    struct workload_range workload;
    char death[64];     /* how the first failed seed ended its worker process; "" if it did not */
    const char *broken; /* why the seeds could not be run, which was printed; else NULL */
};
/* Run the seeds first..last. Without --findings, the first failure ends them. */
void cli_seeds_play(struct run *run, const struct cli_seeds *seeds,
                    struct cli_seeds_result *result);
/* Whoever writes --seeds 200 may expect 200 seeds, and would take one pass for all of them. */
void cli_seeds_warn_if_single(const char *value);
/* The seeds for a file: from the option if given, else from its fuzz line. False if neither. */
bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last);

#endif
