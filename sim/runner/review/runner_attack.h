/* runner_attack.h - tells what the faulty processes and the partitions by round have done before a
 * failure. Each sentence states what was sent or dropped. Whether that was needed for the failure
 * is known only in a shrunk world. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_ATTACK_H
#define SIM_RUNNER_REVIEW_RUNNER_ATTACK_H

#include "sim/runner/run.h"

/* Set story->attack. The story must have its time, and the world must be open. */
void run_tell_attack(struct run *run, const struct run_report *report, struct run_story *story);
/* Its lists: runner_attack_messages.c and runner_attack_rounds.c. */
void run_tell_contradictions(struct run *run, uint64_t until_us, struct run_story_attack *attack);
void run_tell_messages(struct run *run, uint64_t until_us, struct run_story_attack *attack);
void run_tell_partitions(struct run *run, uint64_t until_us, struct run_story_attack *attack);

#endif
