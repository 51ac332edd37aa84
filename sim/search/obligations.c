#include "sim/search/obligations.h"

#include <stdio.h>

void obligations_add(struct obligations *one, const struct obligation *open)
{
    if (one->count < RUN_NOOPS_MAX) {
        one->open[one->count++] = *open;
    }
}

void obligations_take(struct obligations *one, uint64_t seed, const struct run_report *report)
{
    one->seed = seed;
    one->count = 0;
    for (uint32_t i = 0; i < report->noop_count; i++) {
        const struct run_noop *noop = &report->noops[i];
        struct obligation open = {.line = noop->origin, .part = noop->key};

        if (!noop->warning && !noop->partial && !noop->optional) {
            snprintf(open.code, sizeof(open.code), "%s", noop->code);
            snprintf(open.why, sizeof(open.why), "%s", noop->why);
            obligations_add(one, &open);
        }
    }
}

/* A line that is open as a whole is open in all its parts. NULL if `it` is met in these runs. */
static const struct obligation *find_open(const struct obligations *runs,
                                          const struct obligation *it)
{
    for (uint32_t i = 0; i < runs->count; i++) {
        const struct obligation *open = &runs->open[i];
        bool has_parts = it->line != RUN_ASKED_ELSEWHERE;

        if (open->line == it->line && (open->part == it->part || (has_parts && open->part == 0))) {
            return it;
        }
        if (open->line == it->line && has_parts && it->part == 0) {
            return open;
        }
    }
    return runs->count == RUN_NOOPS_MAX ? it : NULL; /* a full list may lack it */
}

/* The lowest seed gives the reasons, so the order of the runs does not matter. */
void obligations_join(struct obligations *sum, const struct obligations *more)
{
    struct obligations later;
    uint32_t kept = 0;

    if (more->seed == 0) {
        return;
    }
    if (sum->seed == 0) {
        *sum = *more;
        return;
    }
    if (more->seed < sum->seed) {
        later = *sum;
        *sum = *more;
        more = &later;
    }
    for (uint32_t i = 0; i < sum->count; i++) {
        const struct obligation *open = find_open(more, &sum->open[i]);

        if (open != NULL) {
            sum->open[kept++] = *open;
        }
    }
    sum->count = kept;
}
