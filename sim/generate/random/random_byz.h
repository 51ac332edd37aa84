/* random_byz.h - the pieces of which random `byz` lines are made.
 *
 * A tactic is one thing that the Byzantine nodes do together, in one or several lines. Its lines
 * share a scope: a few rounds, a period, or the whole run.
 *
 * Source: Winter et al., "Randomized Testing of Byzantine Fault Tolerant Algorithms" (2023). */
#ifndef SIM_GENERATE_RANDOM_RANDOM_BYZ_H
#define SIM_GENERATE_RANDOM_RANDOM_BYZ_H

#include "sim/generate/random/random_world.h"
#include "sim/support/parts.h"

/* The choices that all tactics of a world share, so that they can add up to an attack. */
struct attack {
    struct world *world;
    uint64_t faulty, victims; /* sets of servers */
    uint64_t round;
    bool lasts;          /* the Byzantine nodes go on after the other faults have ended */
    bool after_decision; /* most tactics wait for the round after a lone decision */
    struct parts outline;
};

struct tactic {
    struct attack *attack;
    struct world *world;
    uint64_t senders, victims; /* sets of servers */
    bool with_twins;           /* the twins of the senders take part */
    const char *counter;       /* the field that limits the tactic to some rounds; may be NULL */
    const char *sign;
    uint64_t round;
    uint64_t from_ms, until_ms; /* 0: no limit */
};

/* A part of one type of message. */
struct target {
    const struct guest_record *record;
    struct part part;
    char path[160]; /* with one choice for the elements of lists */
};

/* What a target must be. */
enum want {
    WANT_SCALAR,
    WANT_VALUE,       /* one that is not in a list */
    WANT_OWN_VALUE,   /* one of the message itself */
    WANT_CONTENT,     /* a value or a counter */
    WANT_INNER_VALUE, /* in a group or a list */
    WANT_INNER_COUNTER,
    WANT_COUNTER,  /* of the message itself */
    WANT_EVIDENCE, /* a certificate or an embedded message that is not in a list */
    WANT_ANY,
    WANT_ELEMENT,
    WANT_SENDER,
    WANT_SIGNER, /* a sender or a node in a list */
};

/* ---- random_byz_put.c ---- */
void attack_begin(struct attack *attack, struct world *world);
void attack_end(struct attack *attack);
struct tactic tactic_begin(struct attack *attack);
/* One of the guest's records; NULL, which stands for `any`, in one of `one_in` cases. */
const struct guest_record *tactic_choose_record(const struct tactic *tactic, uint64_t one_in);
bool tactic_record_has(const struct tactic *tactic, const struct guest_record *record,
                       enum want want);
/* Choose a part of this record, or of any if it is NULL. False if there is none. */
bool tactic_choose_target(const struct tactic *tactic, const struct guest_record *record,
                          enum want want, struct target *target);
/* The victims in half of the cases, and otherwise 0. */
uint64_t tactic_choose_receivers(const struct tactic *tactic);
/* A random member of a set of servers, which must not be empty. */
uint32_t tactic_choose_server(const struct tactic *tactic, uint64_t servers);
/* Begin a line for a record or for `any`, followed by `words` as in random_put. */
void tactic_put(const struct tactic *tactic, const struct guest_record *record, const char *words);
/* End the line. It applies to these servers, or to all receivers if there are none. */
void tactic_put_end(const struct tactic *tactic, uint64_t receivers);

/* Print one server, or several in braces. */
void attack_put_servers(struct world *world, uint64_t servers);

/* ---- random_byz_lock.c ---- */
/* The first record with a round and a value, usually the proposal; NULL if there is none. */
const struct guest_record *tactic_first_phase(const struct tactic *tactic);
/* All types: the phases of a calm run in their order, and then the others as they are declared.
 * `calm`, unless it is NULL, gets the former as bits. */
struct message_order attack_order_types(struct attack *attack, uint64_t *calm);
/* Print " on" and these types, as far as a line has room for them. */
void attack_put_types(struct attack *attack, uint64_t types);
/* The honest servers that a bare quorum of the Byzantine nodes and `insiders` can do without. */
uint64_t attack_choose_late(struct attack *attack, uint64_t insiders);
/* Write the partitions of a plot, and aim the attack at what the plot leaves. */
void attack_write_plot(struct attack *attack);

/* ---- random_byz_evidence.c ---- */
/* Write all lines of PLOT_EVIDENCE. */
void attack_write_evidence(struct attack *attack);

static inline uint64_t attack_honest(const struct attack *attack)
{
    return (UINT64_MAX >> (64 - attack->world->servers)) & ~attack->faulty;
}

#endif
