/* twins.h - the meaning of `twin` and `round` lines (docs/byzantine/faults.md). */
#ifndef SIM_SCENARIO_TWINS_H
#define SIM_SCENARIO_TWINS_H

#include "sim/scenario/scenario.h"

#define SCN_TWIN_SUFFIX       'b' /* the twin of n2 is n2b */
#define SCN_ROUND_RECORDS_MAX 16u /* after `on` */

/* A `round` line drops the messages that match it and that would cross its partition. */
struct scn_round {
    bool any;                          /* `round any`: also messages that have no round */
    int64_t low, high;                 /* the rounds, both included */
    int64_t every;                     /* they recur after so many rounds; 0: they do not */
    struct scn_action split;           /* a `partition`, a `cut` or an `isolate` */
    const struct scn_pattern *records; /* after `on`; without any, all messages match */
    uint32_t record_count;
    uint64_t from_us;
    uint64_t until_us; /* 0: to the end */
};

/* The field of a record that numbers rounds; NULL if the record or the guest has none. */
const struct guest_field *scn_round_field(const struct guest *guest,
                                          const struct guest_record *record);
/* True if some record of the guest has that field. */
bool scn_has_rounds(const struct guest *guest);
/* NULL if the guest has no trace event with this name, which may be NULL. */
const struct guest_trace_event *scn_trace_event(const struct guest *guest, const char *name);
/* The trace event that the guest declares as its `decision`; NULL if there is none. */
const struct guest_trace_event *scn_decision_event(const struct guest *guest);
/* True if the guest implements twins itself, with the cluster option `twin`. */
bool scn_has_own_twins(const struct guest *guest);

#endif
