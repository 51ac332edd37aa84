/* runner_clues.h - keeps what a violated check knows beyond its message (guest_explain). */
#ifndef SIM_RUNNER_EVIDENCE_RUNNER_CLUES_H
#define SIM_RUNNER_EVIDENCE_RUNNER_CLUES_H

#include "sim/runner/run.h"

/* If this check has explained itself, copy that into the story, and set the blamed server. */
void run_tell_clues(const struct run *run, const char *check, struct run_story *story,
                    uint32_t *server);
/* An outage has begun after this time, so the faults around it are likely causes. */
void run_note_last_service(struct run *run, uint64_t at_us);
uint64_t run_last_service_us(const struct run *run); /* 0 if it was not noted */

#endif
