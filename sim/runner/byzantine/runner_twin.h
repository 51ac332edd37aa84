/* runner_twin.h - adds the twins of a scenario to its world, and hides them from the guest.
 *
 * A guest's tables have no row for a twin, so no function of the guest gets a twin's number. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_TWIN_H
#define SIM_RUNNER_BYZANTINE_RUNNER_TWIN_H

#include "sim/runner/run.h"

/* Add the twins, after the clients. Both copies count as Byzantine from the start. */
bool run_twins_build(struct run *run);
/* Start the twins of the servers that have started. */
void run_twins_start(struct run *run);
/* Schedule those with `from`, when the timed lines begin. */
void run_twins_schedule(struct run *run);
/* A program has its keys among its files, so `forget` and a twin need those of its first start. */
void run_twins_keep_first(struct run *run, uint32_t process);
bool run_twins_are_programs(const struct run *run);
/* Have honest servers received data from both copies? */
bool run_twins_are_heard(const struct run *run, uint32_t twin);
uint32_t run_twin_of_line(const struct run *run, const struct scn_line *line);
/* Take the twins out of a set for the guest. `roles` has selected the set. */
void run_twins_hide(struct run *run, const struct scn_roles *roles, struct guest_set *set);
/* True for a twin whose state is unknown, because the guest does not see its trace events. */
bool run_twins_lack_states(const struct run *run, uint32_t process);
/* The event as the guest may see it, which may be `buffer`; NULL if the guest must not see it. */
const struct sim_event *run_twins_mask(struct run *run, const struct sim_event *event,
                                       struct sim_event *buffer);
/* Call verb->run. If the subject is a twin, the guest sees the number of its original. */
enum err run_twins_call(struct run *run, const struct guest_verb *verb, struct guest_call call);

#endif
