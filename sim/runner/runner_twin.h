/* runner_twin.h - internal declarations for `twin` and `round` lines. */
#ifndef SIM_RUNNER_RUNNER_TWIN_H
#define SIM_RUNNER_RUNNER_TWIN_H

#include "sim/runner/runner.h"
#include "sim/world/twin.h"

struct run_twins {
    uint32_t (*add_program)(struct guest_run *run, const char *name, uint32_t original);
    struct guest_run *adding_face;
    struct guest_set initialising;
    struct guest_set born;  /* the twins that have got their files */
    struct guest_set heard; /* the faulty processes from which an honest server has received data */
};

/* ---- runner_twin.c ---- */
/* Add the twins, after the clients. Both copies count as Byzantine from the start. */
bool run_twins_build(struct run *run);
/* Start the twins of the servers that have started. */
void run_twins_start(struct run *run);
/* Schedule those with `from`, when the timed lines begin. */
void run_twins_schedule(struct run *run);
/* Before a start: a twin gets the files of its original at its first one. */
void run_twins_prepare(struct run *run, uint32_t process);
/* Have honest servers received data from both copies? */
bool run_twins_are_heard(const struct run *run, uint32_t twin);
uint32_t run_twin_of_line(const struct run *run, const struct scn_line *line);
void run_twins_add_to(const struct run *run, struct guest_set *set);
/* Take the twins out of a set for the guest. `roles` has selected the set. */
void run_twins_hide(struct run *run, const struct scn_roles *roles, struct guest_set *set);
/* True for a twin whose state is unknown, because the guest does not see its trace events. */
bool run_twins_lack_states(const struct run *run, uint32_t process);
/* Copy the event to `room`, with each twin replaced by its original. Returns `room`. */
const struct sim_event *run_twins_as_original(const struct run *run, const struct sim_event *event,
                                              struct sim_event *room);
/* The event as the guest may see it, which may be `room`; NULL if the guest must not see it. */
const struct sim_event *run_twins_mask(struct run *run, const struct sim_event *event,
                                       struct sim_event *room);
/* Call verb->run. If the subject is a twin, the guest sees the number of its original. */
enum err run_twins_call(struct run *run, const struct guest_verb *verb, struct guest_call call);

/* ---- runner_round.c ---- */
/* Add the tap that applies the `round` lines and notices the messages of twins, if it is needed. */
void run_rounds_set_up(struct run *run);
/* True if a `round` line can drop messages now. */
bool run_rounds_active(const struct run *run);
/* At the end of a run, report the `round` lines that have dropped nothing. */
void run_rounds_idle(struct run *run);

/* ---- runner_link.c ---- */
/* True if the `partition`, `cut` or `isolate` applies from one process to another now. */
bool run_link_splits(struct run *run, const struct scn_action *action, uint32_t from, uint32_t to);

#endif
