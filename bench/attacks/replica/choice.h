/* choice.h - which value a new leader must propose, given the reports in its proposal. */
#ifndef BENCH_ATTACKS_REPLICA_CHOICE_H
#define BENCH_ATTACKS_REPLICA_CHOICE_H

#include "bench/attacks/replica/replica.h"

/* The certificate of the highest view. It is empty if no report has one. */
struct certificate choice_highest(const struct message *proposal);
/* The value that f + 1 reports have voted for, with the highest view that f + 1 of these votes have
 * reached. All zeros if there is none. Only for four replicas. */
struct statement choice_popular(const struct message *proposal);

/* A rule returns the value that the reports require, or 0 if the leader is free. */
typedef uint32_t choice_rule(const struct message *proposal);
/* The rule of PBFT: the value of the highest certificate. */
uint32_t choice_by_certificate(const struct message *proposal);
/* The safe rule for a protocol that also decides on the votes of all replicas: the more recent of
 * the highest certificate and the popular vote, and the certificate if their views are equal. */
uint32_t choice_by_view(const struct message *proposal);

/* As the leader, propose by this rule once a quorum has reported. */
void choice_propose(struct replica *replica, choice_rule *rule);
/* Vote for the leader's proposal if it obeys this rule. */
void choice_vote(struct replica *replica, choice_rule *rule, uint32_t to);
/* All rules of PBFT, whose second vote has this type. */
void choice_three_phases(struct replica *replica, uint32_t commit);

#endif
