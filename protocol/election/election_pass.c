/* election_pass.c - a voter passes over the candidates that have failed it.
 *
 * Votes are ordered by history and id, so a server that can send its vote but cannot lead would win
 * every election. Ignoring it is safe: any quorum has every committed transaction, and a leader
 * refuses the promise of a follower that is ahead of it. A server never passes over itself.
 *
 * A good candidate fails too, if its other voters were busy elsewhere. So an election that finds no
 * leader readmits the candidates in turns, from the worst to the best. In a connected quorum, only
 * the best member can get all votes, and this order reaches it before any better outsider. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/election/election_table.h"

constexpr uint64_t BACK_OFF_SHIFT_MAX = 4;
constexpr uint64_t PASS_VOTE_US = 500'000;

uint64_t election_back_off_us(const struct election *election, uint64_t first_us)
{
    const uint64_t failed = election->attempts == 0 ? 0 : election->attempts - 1;

    return first_us << MIN(failed, BACK_OFF_SHIFT_MAX);
}

void election_pass_over(struct election *election, int64_t candidate)
{
    struct election_slot *slot = election_find(election, candidate);

    ENSURE(candidate != election->sid);
    if (slot != nullptr) { /* a reconfiguration may have removed it */
        slot->passed_over = true;
    }
}

bool election_had_quorum_without_leader(const struct election *election)
{
    const int64_t leader = election->current.leader;
    struct acks acks = {0};

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];
        const bool took_part = slot->sid == election->sid || slot->current.present ||
                               slot->established.present || slot->looks_in >= election->round;

        if (took_part && slot->sid != leader) {
            acks_join(&acks, slot->bits);
        }
    }
    return ensemble_has_quorum(&election->ensemble, acks);
}

bool election_is_passed_over(const struct election *election, int64_t candidate)
{
    const struct election_slot *slot = election_find(election, candidate);

    return slot != nullptr && slot->passed_over;
}

/* The candidates take turns, so that one which fails again cannot keep another one out. */
static bool election_is_next_in_turn(const struct election *election, const struct vote *vote)
{
    const struct election_slot *candidate = election_find(election, vote->leader);
    const struct election_slot *rival = election_find(election, election->ignored.leader);

    if (!election->has_ignored || rival == nullptr) {
        return true;
    }
    if (candidate->readmissions != rival->readmissions) {
        return candidate->readmissions < rival->readmissions;
    }
    return election_beats(election, &election->ignored, vote);
}

bool election_ignores(struct election *election, const struct ballot *ballot, uint64_t now_us)
{
    const struct vote *vote = &ballot->vote;

    if (!election_is_passed_over(election, vote->leader)) {
        return false;
    }
    if (ballot->state != VOTE_LOOKING) {
        election->pass_busy_us = now_us; /* the sender has yet to give up on that candidate */
        return false;
    }
    if (election_is_next_in_turn(election, vote)) {
        election->ignored = *vote;
        election->has_ignored = true;
    }
    return true;
}

/* A voter that is busy says so in reply to each resend, and its vote needs some time after that. */
uint64_t election_pass_ends_us(const struct election *election)
{
    const uint64_t free_us = election->pass_busy_us + election->timing.resend_max_us + PASS_VOTE_US;

    if (!election->has_ignored) {
        return WAKE_NEVER;
    }
    return MIN(free_us, election->pass_from_us + election->timing.patience_us);
}

void election_begin_pass(struct election *election, uint64_t now_us)
{
    election->has_ignored = false;
    election->pass_from_us = now_us;
    election->pass_busy_us = now_us;
}

void election_end_pass(struct election *election, uint64_t now_us)
{
    struct election_slot *slot = election_find(election, election->ignored.leader);

    ENSURE(election->has_ignored);
    if (slot != nullptr) {
        slot->passed_over = false;
        slot->readmissions++;
    }
    election_begin_pass(election, now_us);
}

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
        election->slots[i].passed_over = false;
        election->slots[i].readmissions = 0;
        election->slots[i].timeouts = 0;
    }
    election->attempts = 0;
}
