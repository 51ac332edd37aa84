/* paxos.h - Paxos as a guest (a protocol under test): single-decree Paxos and a replicated log.
 *
 * paxos_single_ops decides one value (the synod of Lamport, "Paxos made simple", section 2).
 * paxos_log_ops runs a sequence of instances, with a leader whose first phase covers all of them
 * (section 3). Each process is proposer, acceptor and learner. paxos_guest defines the vocabulary
 * for scenario files. docs/your-system/protocols.md explains this folder. */
#ifndef EXAMPLES_PAXOS_H
#define EXAMPLES_PAXOS_H

#include "base/step.h"
#include "sim/guest.h"

#define PAXOS_NODES_MAX 32u
#define PAXOS_VALUE_MAX 200u /* bytes */

extern const struct guest paxos_guest;
extern const struct process_ops paxos_single_ops; /* config: paxos_config_write */
extern const struct process_ops paxos_log_ops;
/* Show the state of a process in readable form. These implement `look` of struct guest. */
void paxos_single_look(struct guest_run *run, const void *self, struct guest_look *look);
void paxos_log_look(struct guest_run *run, const void *self, struct guest_look *look);
/* Format a ballot as round and process: "1.p2". */
void paxos_ballot_text(const struct guest_run *run, uint64_t ballot, struct text *text);

/* Planted bugs, which test the checks. */
enum paxos_forget {
    PAXOS_FORGET_NONE,
    PAXOS_FORGET_PROMISE,  /* acceptors do not store their promises */
    PAXOS_FORGET_ACCEPTED, /* acceptors do not store accepted values */
    PAXOS_FORGET_VALUE,    /* proposers ignore the values reported in promises */
};

/* Configuration of a process. */
struct paxos_config {
    uint32_t id;    /* process number */
    uint32_t nodes; /* acceptors 0..nodes-1 */
    enum paxos_forget forget;
    uint64_t retry_us;     /* minimum time until a new ballot, after a failure or without a
                            * leader */
    uint64_t heartbeat_us; /* interval between a leader's heartbeats */
};
void paxos_config_write(const struct paxos_config *config, struct bytes *out);
enum err paxos_config_read(struct span span, struct paxos_config *config);

/* A ballot is round * 256 + process, so only one process can use it. 0 precedes all ballots. */
static inline uint64_t paxos_ballot(uint64_t round, uint32_t process)
{
    return round << 8 | process;
}
static inline uint64_t paxos_ballot_round(uint64_t ballot)
{
    return ballot >> 8;
}
static inline uint32_t paxos_ballot_owner(uint64_t ballot)
{
    return (uint32_t)(ballot & 0xff);
}

enum paxos_state {
    PAXOS_ACCEPTING, /* acts only as acceptor and learner */
    PAXOS_PROPOSING, /* runs a ballot */
    PAXOS_LEADING,   /* is the leader of a log */
    PAXOS_DECIDED,   /* knows the value (single decree) */
};

/* Trace events. Slots count from 1; the single decree has slot 1. A history is a hash over all
 * values up to a slot. */
enum paxos_trace {
    PAXOS_TRACE_STATE = 1, /* a = enum paxos_state, b = ballot */
    PAXOS_TRACE_PROMISED,  /* a = ballot */
    PAXOS_TRACE_ACCEPTED,  /* a = slot, b = ballot, c = hash of the value */
    PAXOS_TRACE_DECIDED,   /* a = slot, b = hash of the value, c = history, bytes = value */
};

/* An IN_ASK contains the value to propose. An FX_ANSWER begins with one of these codes. PAXOS_OK is
 * followed by the slot (u64) and the value that was chosen for it. */
enum paxos_answer {
    PAXOS_OK,
    PAXOS_REFUSED, /* nothing was proposed */
    PAXOS_LOST,    /* leadership was lost; the value may still be chosen */
};

#endif
