/* search_effort.h - says how hard a campaign has searched in unmodified programs. */
#ifndef SIM_SOURCE_RANDOM_SUMMARY_SEARCH_EFFORT_H
#define SIM_SOURCE_RANDOM_SUMMARY_SEARCH_EFFORT_H

#include "base/json.h"
#include "sim/source/random/calibrate.h"

struct search_effort_report {
    uint64_t calibration_runs; /* 0: the campaign has no dense worlds, and no such report */
    uint64_t calibration_us, failover_ms;
    bool has_leader;     /* the cluster line has leader= */
    bool has_survives;   /* it has survives=, above 0 */
    bool lacks_survives; /* it could have that option, but has not */
    struct search_effort sum;
    uint32_t event_count;
    char events[EVENT_KINDS_MAX][EVENT_WORDS_BYTES];
    uint16_t pairs[EVENT_KINDS_MAX]; /* event_kind.faults */
};

void search_effort_begin(struct search_effort_report *report,
                         const struct campaign_settings *settings);
void search_effort_add(struct search_effort_report *report, const struct search_effort *more);
/* Add the report of another shard. False if its calibration differs. */
bool search_effort_join(struct search_effort_report *sum, const struct search_effort_report *more);
struct pair_coverage {
    uint32_t tried, all;
};
struct pair_coverage search_effort_pairs(const struct search_effort_report *report);
/* Without `all`, print only what was not checked. `survived` is the number of worlds that tested
 * survives=. */
void search_effort_print(const struct search_effort_report *report, uint64_t survived, bool all);
/* The member "search" of a summary, and the reading of its value. */
void search_effort_json(struct json *json, const struct search_effort_report *report);
void search_effort_read(const struct json_value *object, struct search_effort_report *report);

#endif
