/* election_table.h - private to election: the table of received votes, and their ordering. */
#ifndef PROTOCOL_ELECTION_ELECTION_TABLE_H
#define PROTOCOL_ELECTION_ELECTION_TABLE_H

#include "protocol/election/election.h"

/* A vote as it was received. */
struct ballot {
    bool present;
    enum vote_state state;
    int32_t version; /* 0 for votes of the own round, whatever was sent: see ballot_equal */
    struct vote vote;
};

struct election_slot {
    int64_t sid;
    struct acks bits;
    struct ballot current;      /* of this round: recvset */
    struct ballot established;  /* of servers that have a leader, any round: outofelection */
    struct vote reminded_of;    /* its vote that last caused a resend of the proposal */
    uint64_t reminded_until_us; /* the same vote causes no further resend until then */
    struct wire_vote early;     /* its vote that arrived before election_start */
    /* `early` expires then, when the voter will have resent it; 0 if none */
    uint64_t early_until_us;
    int64_t looks_in;      /* the round of its last vote, if that was LOOKING; otherwise 0 */
    bool met;              /* a notification has come since this process started */
    int64_t first_round;   /* of the first one, which may be much older (election_empty.h) */
    bool failed;           /* see election_pass_over */
    uint64_t barred_until; /* it has no turn until `rounds` reaches this */
    uint32_t timeouts;     /* see election_count_timeout */
};

/* Does `a` beat `b`? Weights are those of the committed membership. A server that is only in the
 * one in flight has its weight there, and wins only by a later history, not by its id: some voters
 * do not know yet that it may be elected. (In Apache it never wins.) */
bool election_beats(const struct election *election, const struct vote *a, const struct vote *b);
/* The reason why `a` beats `b`. */
const char *election_why(const struct election *election, const struct vote *a,
                         const struct vote *b);

/* The slot of a voter, or NULL. */
struct election_slot *election_find(const struct election *election, int64_t sid);

/* ---- election_pass.c ---- */
/* Is this a LOOKING server's vote that must be ignored? */
bool election_ignores(const struct election *election, const struct ballot *ballot);
void election_keep_ignored(struct election *election, const struct vote *vote);
/* Call this after each notification that a LOOKING server has handled. */
void election_time_turn(struct election *election, uint64_t now_us);
/* When the next round must begin; WAKE_NEVER unless a better vote was ignored in this one. */
uint64_t election_turn_ends_us(const struct election *election);
/* Call this at that time, before the next round begins. */
void election_review_turn(struct election *election);
/* This server serves, so its next election is a first attempt. */
void election_forget_failures(struct election *election);

#endif
