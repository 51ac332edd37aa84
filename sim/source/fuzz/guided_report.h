/* guided_report.h - the progress, the findings and the summary of a guided search. */
#ifndef SIM_SOURCE_FUZZ_GUIDED_REPORT_H
#define SIM_SOURCE_FUZZ_GUIDED_REPORT_H

#include "sim/search/loop.h"
#include "sim/source/fuzz/guided.h"
#include "sim/source/random/settings.h"
#include "sim/source/random/summary/summary.h"

struct guided_report {
    const struct campaign_settings *settings;
    struct campaign_report sum; /* `first_seed` of a kind is the number of its first world */
    struct guided_finding {
        struct genome genome;
        bool shrinks;               /* it failed, and did not end its worker */
        char shrunk[512];           /* its file, or "" */
    } findings[FINDING_GROUPS_MAX]; /* the first world of each kind */
    struct search_places places, reached;
    uint32_t corpus_count;
    uint64_t replayed, losses, cost, cpu_us;
    uint32_t minimal; /* the number of worlds that have all features */
    struct search_state search;
    int error; /* the exit code for a file that was not written */
};
/* `report` is all zero. */
void guided_report_begin(struct guided_report *report, const struct campaign_settings *settings);
void guided_report_put_progress(const struct guided_report *report, struct text *line);
/* Count and print the result of a world, and write the file of a new kind of finding. `fresh` is
 * the number of its new features. */
void guided_report_take(struct guided_report *report, const struct guided_slot *slot, uint64_t hash,
                        uint32_t fresh);
/* Shrink the findings if --save was given, print the summary, and return the exit code. */
int guided_report_end(struct guided_report *report);

#endif
