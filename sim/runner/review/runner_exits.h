/* runner_exits.h - warns about servers that exit by themselves, unless a fault or the file explains
 * that. */
#ifndef SIM_RUNNER_REVIEW_RUNNER_EXITS_H
#define SIM_RUNNER_REVIEW_RUNNER_EXITS_H

#include "sim/runner/run.h"

/* A server has exited by itself. Warns if nothing explains that. */
void run_count_exit(struct run *run, uint32_t process, const struct effect *halt);
/* The process has exited, and must be started again; run_warn_died warns otherwise. */
void run_note_death(struct run *run, uint32_t process, struct span how);
void run_warn_died(struct run *run);
/* True if the file waits for the process to exit, or expects it to be down. */
bool run_expects_exit(struct run *run, uint32_t process);

#endif
