/* runner_equivocation.h - finds the servers that have signed two values for one place: twins that
 * have contradicted each other, and honest servers that have contradicted themselves. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_EQUIVOCATION_H
#define SIM_RUNNER_BYZANTINE_RUNNER_EQUIVOCATION_H

#include "sim/runner/run.h"
#include "sim/support/parts.h"

/* Have the two copies of a server sent different values to honest processes, in messages of one
 * type and with the same counters? Always false for programs, whose messages are opaque. The world
 * must be open. */
bool run_twins_have_equivocated(struct run *run);

/* False if the sender only passes the message on: it names another author, or it names none and
 * is a certificate. `text` is the message, in the form that `parts` describe. */
bool run_is_author(struct run *run, uint32_t sender, const struct parts *parts, struct span text,
                   bool json);

/* A message of an honest server. */
struct run_utterance {
    uint64_t at_us;
    uint32_t from;
    const char *type;
    struct span bytes;
};
/* Keep the message that is being sent, if it is one of those. It has a round. */
void run_note_utterance(struct run *run, const struct sim_event *event);
/* Find the first two messages in which the server has contradicted itself until a time. */
bool run_find_contradiction(struct run *run, uint32_t server, uint64_t until_us,
                            const struct run_utterance *pair[2]);

#endif
