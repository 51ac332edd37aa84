/* election_pass.c - a voter passes over the candidates that have failed it, except in their turn.
 *
 * Votes are ordered by history and id, so a server that can send its vote but cannot lead would win
 * every election. Ignoring it is safe: any quorum has every committed transaction, and a leader
 * refuses the promise of a follower that is ahead of it. A server never passes over itself.
 *
 * A good candidate fails too, if its other voters were busy elsewhere, so it needs another chance.
 * A notification cannot say whom its sender passes over, but it carries the round. So each round is
 * the turn of one voter, and all servers agree on which. In the turn of the best member of a
 * connected quorum, all members vote for it. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/election/election_table.h"

constexpr uint64_t BACK_OFF_SHIFT_MAX = 4;
/* Long enough for the votes of one election, and for a voter that must first leave an attempt. */
constexpr uint64_t TURN_US = 2'000'000;
/* An ordinary failover or hand-over may take this many rounds. */
constexpr uint64_t ORDINARY_ROUNDS = 5;
/* In an ensemble of this size, the members of a quorum meet the same faulty candidate. */
constexpr uint32_t FAIL_TOGETHER_VOTERS_MAX = 3;

uint64_t election_back_off_us(const struct election *election, uint64_t first_us)
{
    const uint64_t failed = election->attempts == 0 ? 0 : election->attempts - 1;

    return first_us << MIN(failed, BACK_OFF_SHIFT_MAX);
}

/* ---- who is passed over ---- */

/* Joining voters take part in every second round, so the number of turns is odd. */
static uint32_t election_count_turns(const struct election *election)
{
    return election->ensemble.committed->voter_count | 1;
}

/* Not all servers know of a joining voter, so it must not shift the others' turns. It has none of
 * its own, and counts in every round. */
static bool election_is_turn_of(const struct election *election, int64_t candidate, int64_t round)
{
    const struct membership *committed = election->ensemble.committed;
    uint32_t rank = 0;

    if (!membership_is_voter(committed, candidate)) {
        return true;
    }
    for (uint32_t i = 0; election->slots[i].sid != candidate; i++) {
        rank += membership_is_voter(committed, election->slots[i].sid) ? 1 : 0;
    }
    ENSURE(rank < election_count_turns(election));
    return (uint64_t)round % election_count_turns(election) == rank;
}

bool election_is_contested(const struct election *election)
{
    return election->ensemble.committed->voter_count > FAIL_TOGETHER_VOTERS_MAX &&
           election->rounds > ORDINARY_ROUNDS;
}

/* A server without a vote of its own cannot begin the next turn, so it passes over nobody. */
static bool election_passes_over(const struct election *election, int64_t candidate, int64_t round)
{
    const struct election_slot *slot = election_find(election, candidate);

    if (slot == nullptr || candidate == election->sid || !election->votes || election->pledged) {
        return false;
    }
    if (election->rounds < slot->barred_until) {
        return true;
    }
    return (slot->failed || election_is_contested(election)) &&
           !election_is_turn_of(election, candidate, round);
}

bool election_is_passed_over(const struct election *election, int64_t candidate)
{
    return election_passes_over(election, candidate, election->round);
}

bool election_ignores(const struct election *election, const struct ballot *ballot)
{
    return ballot->state == VOTE_LOOKING &&
           election_passes_over(election, ballot->vote.leader, ballot->vote.round);
}

void election_pass_over(struct election *election, int64_t candidate)
{
    struct election_slot *slot = election_find(election, candidate);
    uint64_t barred;

    ENSURE(candidate != election->sid);
    if (slot == nullptr) {
        return; /* a reconfiguration has removed it */
    }
    slot->failed = true;
    /* It sits out the next round. After a timeout, the next attempt with it may take twice as long,
     * so every other candidate comes first. */
    barred = slot->timeouts > 0 ? election_count_turns(election) : 1;
    slot->barred_until = election->rounds + 1 + barred;
}

bool election_has_quorum_without(const struct election *election, int64_t candidate)
{
    struct acks acks = {0};

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];
        const bool took_part = slot->sid == election->sid || slot->current.present ||
                               slot->established.present || slot->looks_in >= election->round;

        if (took_part && slot->sid != candidate) {
            acks_join(&acks, slot->bits);
        }
    }
    return ensemble_has_quorum(&election->ensemble, acks);
}

/* ---- the end of a turn ---- */

struct acks election_find_later_voters(const struct election *election)
{
    struct acks acks = {0};

    for (uint32_t i = 0; i < election->slot_count; i++) {
        if (election->slots[i].looks_in > election->round) {
            acks_join(&acks, election->slots[i].bits);
        }
    }
    return acks;
}

static bool election_has_quorum_in_round(const struct election *election)
{
    struct acks acks = {0};

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        if (slot->sid == election->sid || slot->looks_in >= election->round) {
            acks_join(&acks, slot->bits);
        }
    }
    return membership_has_quorum(election->ensemble.committed, acks.committed);
}

void election_keep_ignored(struct election *election, const struct vote *vote)
{
    struct election_turn *turn = &election->turn;

    if (vote->round >= election->round &&
        (!turn->has_ignored || election_beats(election, vote, &turn->ignored))) {
        turn->ignored = *vote;
        turn->has_ignored = true;
    }
}

/* A turn counts only while a quorum is looking, so a minority does not begin round after round. */
void election_time_turn(struct election *election, uint64_t now_us)
{
    if (election->turn.ends_us == WAKE_NEVER && election_has_quorum_in_round(election)) {
        election->turn.ends_us = now_us + TURN_US;
    }
}

/* Servers that ignore no better vote come to agree, however slow their links are. */
uint64_t election_turn_ends_us(const struct election *election)
{
    const struct election_turn *turn = &election->turn;

    if (!turn->has_ignored || !election_beats(election, &turn->ignored, &election->proposal)) {
        return WAKE_NEVER;
    }
    return turn->ends_us;
}

static void election_readmit_all(struct election *election)
{
    for (uint32_t i = 0; i < election->slot_count; i++) {
        election->slots[i].failed = false;
        election->slots[i].barred_until = 0;
    }
    election->rounds = 0;
}

/* Taking turns is of no use if every quorum that is heard needs the ignored candidate. */
void election_review_turn(struct election *election)
{
    ENSURE(election->turn.has_ignored);
    election->turn.has_ignored = false;
    if (!election_has_quorum_without(election, election->turn.ignored.leader)) {
        election_readmit_all(election);
    }
}

/* ---- what is remembered until the server serves ---- */

void election_count_timeout(struct election *election, int64_t candidate)
{
    struct election_slot *slot = election_find(election, candidate);

    if (slot != nullptr && slot->timeouts < UINT32_MAX) {
        slot->timeouts++;
    }
}

uint32_t election_get_timeouts(const struct election *election, int64_t candidate)
{
    const struct election_slot *slot = election_find(election, candidate);

    return slot == nullptr ? 0 : slot->timeouts;
}

void election_forget_failures(struct election *election)
{
    for (uint32_t i = 0; i < election->slot_count; i++) {
        election->slots[i].timeouts = 0;
    }
    election->attempts = 0;
    election_readmit_all(election);
}
