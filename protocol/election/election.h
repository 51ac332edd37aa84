/* election.h - fast leader election as a state machine without connections (those are in peers.h).
 *
 * The inputs are a new round, a peer's notification, and time. The outputs are one notification
 * with a list of receivers, and a result. Nothing is allocated after election_init, and nothing
 * survives a crash: rounds are in memory only. After every input the caller sends `out`, calls
 * election_out_clear, and checks election_result.
 *
 *   election_start
 *      |
 *      v
 *   LOOKING     votes are exchanged, and sent again after 200 ms, 400 ms ... 2 s
 *      |    ^
 *      |    |   a better vote comes
 *      v    |
 *   settling    a quorum votes as this server does; wait 200 ms for a better vote. The wait is
 *      |        skipped when none can come (election_try_early)
 *      v
 *   decided     LEADING, FOLLOWING or OBSERVING: only answers servers that are LOOKING
 *
 * A server that finds an ensemble with a leader goes from LOOKING to decided at once, when a quorum
 * reports that leader and the leader itself reports LEADING.
 *
 * While a reconfiguration is in flight, both memberships vote, and the winner should have a quorum
 * of each. Two exceptions:
 * - A server that is a voter only in the new membership votes for itself in every second round, and
 *   begins a new round whenever it would send its vote again. It may have the newest history, but
 *   the others may not know yet that it is a voter. When one such server withdraws, all of them do.
 *   (In Apache it never votes for itself.)
 * - Some new voters may not know yet that they are voters, and then do not send their votes. So
 *   after ten waits a quorum of the committed membership is enough. (Apache waits forever.)
 * Safety does not depend on either: a leader needs the promises of both quorums before it acts.
 *
 * Source: Apache FastLeaderElection, Vote, SyncedLearnerTracker; protocol/election/README.md. */
#ifndef PROTOCOL_ELECTION_ELECTION_H
#define PROTOCOL_ELECTION_ELECTION_H

#include "base/step.h"
#include "protocol/config/quorum.h"
#include "protocol/wire/wire_vote.h"

/* A vote, without the state of its sender. Numbers are compared signed, as Java does. */
struct vote {
    int64_t leader;
    int64_t zxid;  /* last one logged by the proposed leader, when it voted for itself */
    int64_t round; /* electionEpoch, the sender's logical clock */
    int64_t epoch; /* peerEpoch: currentEpoch of the proposed leader */
};

/* The vote of a server that does not vote: worse than every other. */
#define VOTE_OF_OBSERVER INT64_MIN
/* A last zxid that means "no trusted database": such votes are not counted. */
#define VOTE_ZXID_NONE INT64_C(-1)

struct election_timing {
    uint64_t settle_us;     /* finalizeWait: 200 ms */
    uint64_t resend_min_us; /* first wait before notifications are sent again: 200 ms */
    uint64_t resend_max_us; /* 2 s */
    uint64_t patience_us;   /* the first wait for a silent leader: 10 s */
};
extern const struct election_timing election_timing_default;

/* Pending output: one notification for each of `to`. Overwritten by the next input. */
struct election_out {
    struct wire_vote notice; /* config: the committed configuration's text, borrowed */
    uint32_t count;
    uint32_t room;
    int64_t *to;
};

struct election_slot; /* the votes received from one voter */

/* What decides when a round ends without a leader (election_pass.c). */
struct election_turn {
    uint64_t ends_us; /* WAKE_NEVER until a quorum has been heard in this round */
    bool has_ignored;
    struct vote ignored; /* the best vote for a candidate that is passed over */
};

struct election {
    struct mem *mem;
    struct ensemble ensemble;
    int64_t sid;
    bool votes;    /* this server is a voter of the committed membership */
    bool joins;    /* it is a voter only of the membership in flight */
    bool observes; /* it is an observer of the committed membership */
    struct election_timing timing;
    struct bytes config; /* text of the committed membership */

    enum vote_state state;
    bool has_current;
    struct vote current; /* result of the last election, for answers while not LOOKING */
    int64_t round;       /* logical clock */
    struct vote self;    /* as passed to election_start */
    bool pledged;        /* see election_pledge; `pledge` is its `least` */
    struct vote pledge;
    bool empty;           /* see election_set_empty */
    bool heard_history;   /* since this process started */
    struct vote own;      /* initial vote of the round */
    struct vote proposal; /* its round is not used */
    bool has_rival;
    struct vote rival; /* best vote of the round that lost to the proposal: for traces */
    uint64_t wait_us;  /* notTimeout */
    uint64_t resend_at_us;
    uint64_t settle_at_us;    /* WAKE_NEVER unless a quorum agrees */
    uint64_t settle_until_us; /* latest end, however many messages come */
    struct vote settled;      /* the last proposal of this election that has had a quorum */
    uint64_t settled_us;      /* the first `settle_at_us` for it; WAKE_NEVER if there is none */
    uint64_t grace_until_us;  /* WAKE_NEVER unless only the new membership lacks a quorum */
    int64_t avoided;          /* see election_avoid */
    uint64_t avoided_until_us;
    struct election_turn turn;
    uint64_t answered; /* the number of replies to non-voters in the present resend interval */
    uint64_t answered_until_us;
    bool decided;
    bool found_established; /* a quorum already followed the leader of `current` */
    bool resting;           /* between a role and the next election: sends no replies */

    uint32_t slot_count;
    struct election_slot *slots; /* union of the voters, by sid */
    struct election_out out;

    uint64_t started_us;    /* of the election under way */
    uint64_t duration_us;   /* of the last finished one */
    uint64_t attempts;      /* failed elections since this server last served */
    uint64_t rounds;        /* entered since then, except to rejoin an established leader */
    uint64_t rounds_joined; /* how often a higher round of others was adopted */
};

/* The memberships of `ensemble` are kept by pointer and must outlive *election. It sends no replies
 * before election_start. Errors: ERR_MEMORY. */
enum err election_init(struct election *election, struct mem *mem, const struct ensemble *ensemble,
                       int64_t sid);
void election_drop(struct election *election);
/* The memberships changed: take new pointers; votes of the round are forgotten, an election under
 * way must be started again. Errors: ERR_MEMORY (nothing changed). */
enum err election_set_ensemble(struct election *election, const struct ensemble *ensemble);
void election_set_timing(struct election *election, const struct election_timing *timing);

/* Enter LOOKING with a new round and vote for `own` (leader, zxid, epoch; its round is not used). A
 * server that is not a voter ignores `own` and casts no vote. Emits TRACE_LOOKING. */
void election_start(struct election *election, struct fx *fx, uint64_t now_us,
                    const struct vote *own);
/* This voter has lost transactions that it had acknowledged, up to `least`. From the next
 * election_start on it does not vote for itself, regardless of `own`. It votes only for servers
 * with a later epoch than `least`, or at least its zxid, so its vote cannot elect a server that
 * lacks those transactions. NULL restores normal voting. Source: Alagappan et al., "Protocol-Aware
 * Recovery for Consensus-Based Storage". */
void election_pledge(struct election *election, const struct vote *least);
/* True if this server is bound by election_pledge and has not yet received a vote that it may
 * adopt. */
bool election_is_undecided(const struct election *election);
/* Before election_start: is this an empty member, which has not synchronised since it started
 * without data? `saw_history` is true if its files show that it has met a leader with a history.
 * election_empty.h has the rules. */
void election_set_empty(struct election *election, bool empty, bool saw_history);
/* Is this an empty member that has heard of a history? */
bool election_is_wary(const struct election *election);
/* May this server count towards the quorum of `candidate`, with its vote or its promise? False only
 * for a wary member. The result can change with each notification, also after the election. */
bool election_may_support(const struct election *election, const struct vote *candidate);
/* Until `until_us`, ignore the votes for `leader`, as if they were lost. The server still takes
 * part in the election of any other leader. */
void election_avoid(struct election *election, int64_t leader, uint64_t until_us);
/* `candidate` has failed this server, so the votes for it count only in the rounds that are its
 * turn (election_pass.c). The server still joins it if a quorum reports it as their leader. */
void election_pass_over(struct election *election, int64_t candidate);
/* Has a quorum without `candidate` taken part in the present or last election? */
bool election_has_quorum_without(const struct election *election, int64_t candidate);
/* With more than three voters, each member of a connected quorum can fail with other outsiders, and
 * so pass over other candidates. After several rounds, a server therefore passes over them all. */
bool election_is_contested(const struct election *election);
/* The voters that were last heard looking in a later round than this server's. */
struct acks election_find_later_voters(const struct election *election);
/* In this server's present round. */
bool election_is_passed_over(const struct election *election, int64_t candidate);
/* Count the attempts with this leader that took too long, until this server serves. */
void election_count_timeout(struct election *election, int64_t candidate);
uint32_t election_get_timeouts(const struct election *election, int64_t candidate);
/* `first_us`, doubled for each failed attempt since this server last served, up to 16 times. */
uint64_t election_back_off_us(const struct election *election, uint64_t first_us);
/* The role has ended, but the server must wait for its disk before it can look for a leader. It
 * sends no replies until election_start, because a server that still appears to lead or follow
 * would keep the others from electing. */
void election_rest(struct election *election);
/* After election_start: handle one of the votes that came before it, as election_on_notification
 * does; false when there is none left. Servers notice the end of a leader at different times, and
 * the first one should not have to repeat its vote. (In Apache such votes stay in the receive
 * queue.) */
bool election_replay_early(struct election *election, struct fx *fx, uint64_t now_us);
/* A notification came from server `from`; this server may be in any state. */
void election_on_notification(struct election *election, struct fx *fx, uint64_t now_us,
                              int64_t from, const struct wire_vote *notice);
/* While settling: end the election at once when no better vote can come. That is so when every
 * voter has sent the vote that a quorum agrees on, or cannot be reached (`absent`). */
void election_try_early(struct election *election, struct fx *fx, uint64_t now_us,
                        bool (*absent)(void *context, int64_t sid), void *context);
/* Is a quorum of voters, this server included, looking for a leader in this round? */
bool election_hears_quorum(const struct election *election);
static inline bool election_is_settling(const struct election *election)
{
    return election->state == VOTE_LOOKING && election->settle_at_us != WAKE_NEVER;
}
/* Check the deadlines. */
void election_on_time(struct election *election, struct fx *fx, uint64_t now_us);
/* WAKE_NEVER unless LOOKING. */
uint64_t election_wake_us(const struct election *election);

/* Returns true once after an election has ended. *vote is the result, and election->state is the
 * new role (LEADING, FOLLOWING or OBSERVING), which later replies report. */
bool election_result(struct election *election, struct vote *vote);

/* Set role and current vote from outside: a leader designated by a reconfiguration, a test. Any
 * election under way ends without result. */
void election_set_state(struct election *election, enum vote_state state,
                        const struct vote *current);
/* The epoch of the current vote becomes `epoch`: called when a learner has synchronised or a leader
 * serves. The next election is a first attempt. Source: QuorumPeer.updateElectionVote. */
void election_set_epoch(struct election *election, int64_t epoch);

/* This server serves now: make its report the output. Its receivers are the voters whose later
 * round this election has ignored, and the caller adds the servers without a vote. All of those
 * would otherwise wait for their next resend. */
void election_report(struct election *election);

/* This server has a role: make its report to every other voter the output. */
void election_announce(struct election *election);

static inline void election_out_clear(struct election *election)
{
    election->out.count = 0;
}

/* Whether `a` beats `b`: epoch, then zxid, then id; never for a leader without weight. */
bool election_is_better(const struct membership *membership, const struct vote *a,
                        const struct vote *b);

/* Why `a` beats `b`: "larger epoch", "larger zxid" or "larger id". */
const char *election_why_better(const struct vote *a, const struct vote *b);

#endif
