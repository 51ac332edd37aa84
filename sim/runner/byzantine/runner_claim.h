/* runner_claim.h - the guest's claim to tolerate Byzantine nodes: which nodes are faulty, which of
 * their events the guest may see, and which violations they excuse. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_CLAIM_H
#define SIM_RUNNER_BYZANTINE_RUNNER_CLAIM_H

#include "sim/runner/run.h"

/* Read the voting power, once the servers exist. False, with the reason, if it is invalid. */
bool run_claim_read_power(struct run *run, struct text *why);
void run_claim_begin(struct run *run);
/* At the end of a run, show the checks the trace events that still wait for a disk. */
void run_claim_flush(struct run *run);
/* True if the Byzantine servers exceed what the guest tolerates. Clients do not count. */
bool run_is_beyond_claim(struct run *run);
/* True if there are enough Byzantine servers to break this check. */
bool run_excused(struct run *run, const char *check);
/* Call this once for each event. False if the guest must not see it. */
bool run_shows(struct run *run, const struct sim_event *event);
void run_claim_report(struct run *run, struct run_claim *claim);
/* A process sends a message of this round. */
void run_claim_note_round(struct run *run, uint32_t process, int64_t round);

#endif
