/* shrink_watch.h - the budget, the progress line, the drafts and the workers of the shrinker. */
#ifndef SIM_FINDING_FILE_SHRINK_WATCH_H
#define SIM_FINDING_FILE_SHRINK_WATCH_H

#include "command/progress.h"
#include "sim/finding/file/shrunk.h"
#include "sim/finding/known.h"
#include "sim/finding/shrink/shrink.h"

struct shrink_watch {
    uint64_t start_us;
    uint64_t start_cpu_us;
    uint64_t budget_us;  /* of CPU time; 0 until the first run has shown what the default is */
    uint64_t workers_us; /* without the trials that ran ahead in vain, which depend on `jobs` */
    uint64_t reserve_us; /* beyond a default budget, for measuring how often the result fails */
    const struct known_findings *known; /* may be NULL */
    uint32_t jobs;
    struct progress progress;
    const struct cli_shrunk *file; /* gets the smallest text so far; set it before shrinking */
};

/* Sets the callbacks of `options`. `budget_us` and `jobs` are 0 for their defaults. */
void shrink_watch_begin(struct shrink_watch *watch, uint64_t budget_us, uint32_t jobs,
                        struct shrink_options *options);
/* Call this after the first run at the earliest. */
bool shrink_watch_has_time(struct shrink_watch *watch);
void shrink_watch_end(const struct shrink_watch *watch);

#endif
