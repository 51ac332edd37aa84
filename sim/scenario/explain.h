/* explain.h - the parts of `sim explain` that the report of a finding uses too. */
#ifndef SIM_SCENARIO_EXPLAIN_H
#define SIM_SCENARIO_EXPLAIN_H

#include "sim/scenario/scenario.h"

/* Fill in a text that has the form of the fault's help. `names` replace {1} and {2}. */
void scenario_explain_fault(const struct scenario *scenario, const struct scn_action *action,
                            const char *help, const char *const names[2], struct bytes *out);
void scenario_explain_roles(const struct scenario *scenario, const struct scn_roles *roles,
                            struct bytes *out);
/* " sends VOTE to n2": the event without its subject, its deadline and its count. */
void scenario_explain_event(const struct scenario *scenario, const struct scn_pattern *pattern,
                            struct bytes *out);

#endif
