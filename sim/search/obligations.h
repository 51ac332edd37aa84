/* obligations.h - the obligations that no run of a search has met
 * (sim/runner/evidence/runner_obligations.h).
 *
 * Random faults may leave a line without effect in some runs, so a search keeps only what is open
 * in all of them. */
#ifndef SIM_SEARCH_OBLIGATIONS_H
#define SIM_SEARCH_OBLIGATIONS_H

#include "sim/runner/runner.h"

struct obligation {
    uint32_t line; /* of the user's file, or RUN_ASKED_ELSEWHERE */
    uint32_t part;
    char code[24];
    char why[RUN_NOOP_WHY_MAX];
};
struct obligations {
    uint64_t seed; /* of the first run, which gave the reasons; 0 before it */
    uint32_t count;
    struct obligation open[RUN_NOOPS_MAX];
};

/* Set `one` to the open obligations of a run. */
void obligations_take(struct obligations *one, uint64_t seed, const struct run_report *report);
void obligations_add(struct obligations *one, const struct obligation *open);
void obligations_join(struct obligations *sum, const struct obligations *more);

#endif
