/* findings.h - saves and reports the groups of findings of a range of seeds. */
#ifndef SIM_SOURCE_SEEDS_FINDINGS_H
#define SIM_SOURCE_SEEDS_FINDINGS_H

#include "base/json.h"
#include "sim/source/seeds/seeds.h"

/* Returns nullptr when out of memory. */
struct seeds_findings *seeds_findings_make(const struct search_limits *limits);
void seeds_findings_drop(struct seeds_findings *findings); /* nullptr is allowed */
/* With --save, shrink and save the first seed of each group. Print the groups, or with --json add
 * them to `list`. Returns an exit code for the files. */
int seeds_findings_report(struct seeds_findings *findings, const struct scenario *scenario,
                          const struct search_limits *limits, struct json *list);

#endif
