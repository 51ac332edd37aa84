/* run.h - prints the timeline and the result of a run, as text and as JSON. */
#ifndef SIM_REPORT_RUN_H
#define SIM_REPORT_RUN_H

#include "sim/runner/runner.h"
#include "sim/search/obligations.h"

#include <stdio.h>

/* The runs of one scenario with a range of seeds. */
struct cli_seeds_result {
    const char *name; /* of the file */
    uint64_t first;
    bool must_fail;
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

void cli_tell(void *context, const struct run_line *line); /* context: struct cli_timeline */
struct cli_timeline {
    FILE *out;
    uint32_t name_width;
    bool details; /* include GUEST_SAY_DETAIL lines */
};
void cli_report_verdicts(FILE *out, const struct scenario *scenario,
                         const struct run_report *report);
/* The lines with a verdict. `refused`: the command denies a pass, which then reads INVALID. */
void cli_report_closing(FILE *out, const char *name, const struct run_report *report,
                        uint64_t wall_us, bool refused);
void cli_report_seeds(FILE *out, const struct cli_seeds_result *result, bool refused);
void cli_json_run(FILE *out, const struct scenario *scenario, const struct run_report *report,
                  uint64_t wall_us, bool refused);
struct cli_json_sum {
    uint64_t seeds, events, messages, sim_us, wall_us;
    uint32_t files, files_passed, files_failed, files_not_run;
    struct bytes findings, fixes, groups; /* the items of these lists, for json_entries */
};
void cli_json_add_counts(struct cli_json_sum *sum, const struct run_report *report,
                         uint64_t wall_us);
/* The same, and list its failure. */
void cli_json_add(struct cli_json_sum *sum, const char *name, const struct run_report *report,
                  uint64_t wall_us);
/* `interrupted`: by a signal. */
void cli_json_summary(FILE *out, const struct cli_json_sum *sum, bool interrupted);

#endif
