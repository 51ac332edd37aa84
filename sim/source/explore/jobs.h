/* jobs.h - runs the units of `sim explore` in worker processes. */
#ifndef SIM_SOURCE_EXPLORE_JOBS_H
#define SIM_SOURCE_EXPLORE_JOBS_H

#include "sim/search/loop.h"
#include "sim/source/explore/points/explore.h"

struct explore_settings {
    const char *file;
    struct search_limits limits;
    struct explore_options options;
    char scope[1000];  /* --window, --gap, --faults and --for as they were given */
    uint32_t excepted; /* kinds that are left out because of the guest's template */
    uint32_t depth;
    bool print;
    bool warned; /* the parser has printed a warning */
};

/* The single faults, or the pairs. */
struct explore_stage {
    struct explore_tally tally;
    uint64_t units, done;
    uint64_t wall_us;
};

struct explore_search {
    const struct explore_settings *settings;
    const struct guest *guest;
    struct explore *explore;
    struct search_state state;
    struct explore_stage stages[EXPLORE_DEPTH_MAX];
    enum search_end end; /* SEARCH_STOPPED: memory ran out */
};

/* Play the units of a stage in worker processes, and set search->end. The
 * result depends on neither their number nor their speed, unless time runs out. */
void explore_jobs_play(struct explore_search *search, uint32_t depth);
/* "about 5 min": the time that the remaining units need. The stage must have finished one. */
void explore_put_remaining(const struct explore_stage *stage, struct text *text);

#endif
