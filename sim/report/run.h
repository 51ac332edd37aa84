/* run.h - prints the timeline and the result of a run, as text and as JSON. */
#ifndef SIM_REPORT_RUN_H
#define SIM_REPORT_RUN_H

#include "sim/search/seeds.h"

#include <stdio.h>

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
void cli_report_seeds(FILE *out, const struct cli_seeds *seeds,
                      const struct cli_seeds_result *result, bool refused);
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
