/* seeds.h - runs one scenario with a range of seeds. */
#ifndef SIM_SOURCE_SEEDS_SEEDS_H
#define SIM_SOURCE_SEEDS_SEEDS_H

#include "sim/finding/groups.h"
#include "sim/report/run.h"
#include "sim/search/loop.h"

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
/* Run the seeds first..last. Without --findings, the first failure ends them. */
void cli_seeds_play(struct run *run, const struct cli_seeds *seeds,
                    struct cli_seeds_result *result);

#endif
