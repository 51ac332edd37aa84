/* bench_history.h - load that can be checked: `bench WORKLOAD --history OUT`.
 *
 * Sessions share a few nodes, send one request at a time, and write down requests and answers
 * (docs/reference/formats/history.md). They continue when servers crash, which is the purpose of
 * this test. Each session is a process of its own, since a client that reconnects blocks until it
 * has an answer. */
#ifndef CLI_BENCH_LOAD_BENCH_HISTORY_H
#define CLI_BENCH_LOAD_BENCH_HISTORY_H

#include "cli/bench/load/bench_load.h"

#define BENCH_HISTORY_SESSIONS_MAX 256u

/* Like bench_load, with plan->history. In the result, `errors` counts operations with unknown
 * outcome, and `broken` sessions that expired. */
bool bench_history(const struct bench_plan *plan, struct bench_result *result,
                   char why[BENCH_WHY_BYTES]);

#endif
