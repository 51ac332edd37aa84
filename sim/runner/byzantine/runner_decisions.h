/* runner_decisions.h - follows which server has decided which key, and counts the lone decisions
 * (docs/byzantine/faults.md). A key is a height, or the key of an `agree` pattern. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_DECISIONS_H
#define SIM_RUNNER_BYZANTINE_RUNNER_DECISIONS_H

#include "sim/runner/runner.h"

/* Call one of these before the first process starts. The second takes the decisions from the trace
 * event that the guest declares, and does nothing without one. */
void run_decisions_set_up(struct run *run);
void run_decisions_follow_traces(struct run *run);

/* `hash` identifies the key. */
void run_decisions_add(struct run *run, uint32_t process, uint64_t hash);
/* Has the server decided so many keys that no server had decided by `since_us`? */
bool run_has_decided(const struct run *run, uint32_t server, uint64_t since_us, int64_t keys);

/* Zero if the run does not follow decisions. */
struct run_decided run_decisions_count(const struct run *run);

#endif
