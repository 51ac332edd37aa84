#include "protocol/election/election_empty.h"

#include "base/ensure.h"
#include "protocol/trace.h"

bool election_shows_history(const struct election *election, int64_t from, const struct vote *vote)
{
    if (vote->leader == VOTE_OF_OBSERVER) { /* it has lost its history, or is handing over */
        return membership_is_voter(election->ensemble.committed, from);
    }
    return vote->zxid > 0 || vote->epoch > 0;
}

bool election_is_wary(const struct election *election)
{
    return election->empty && election->heard_history;
}

/* A voter without weight is part of no quorum, so no write depends on its disk. */
static bool election_must_hear(const struct election *election, const struct election_slot *slot)
{
    const struct ensemble *ensemble = &election->ensemble;

    return slot->sid != election->sid &&
           (membership_weight(ensemble->committed, slot->sid) > 0 ||
            (ensemble->seen != NULL && membership_weight(ensemble->seen, slot->sid) > 0));
}

/* Has this voter shown, in this round, that `candidate` has no worse history than its own? */
static bool election_yields_to(const struct election *election, const struct election_slot *slot,
                               const struct vote *candidate)
{
    const struct ballot *ballot = &slot->current;

    if (!ballot->present || ballot->vote.round == slot->first_round) {
        return false;
    }
    return ballot->vote.leader == candidate->leader ||
           (ballot->state == VOTE_LOOKING && !election_beats(election, &ballot->vote, candidate));
}

static bool election_hears_all(const struct election *election, const struct vote *candidate)
{
    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        if (election_must_hear(election, slot) && !election_yields_to(election, slot, candidate)) {
            return false;
        }
    }
    return true;
}

bool election_may_support(const struct election *election, const struct vote *candidate)
{
    bool hears_votes = election->votes || election->joins; /* others get only old results */

    return !election_is_wary(election) || (hears_votes && election_hears_all(election, candidate));
}

/* The best vote that another voter has cast in this round; NULL if there is none. */
static const struct vote *election_find_best(const struct election *election)
{
    const struct vote *best = NULL;

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];
        const struct ballot *ballot = &slot->current;

        if (slot->sid != election->sid && ballot->present && ballot->state == VOTE_LOOKING &&
            election_beats(election, &ballot->vote, best == NULL ? &election->proposal : best)) {
            best = &ballot->vote;
        }
    }
    return best;
}

/* Do the other voters elect `candidate` without this one? */
static bool election_is_carried(const struct election *election, const struct vote *candidate)
{
    struct acks acks = {0};

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        if (slot->sid != election->sid && slot->current.present &&
            slot->current.vote.leader == candidate->leader) {
            acks_join(&acks, slot->bits);
        }
    }
    return membership_has_quorum(election->ensemble.committed, acks.committed);
}

const struct vote *election_find_support(const struct election *election)
{
    const struct vote *best = election_find_best(election);

    ENSURE(election_is_wary(election));
    if (best != NULL &&
        (election_may_support(election, best) || election_is_carried(election, best))) {
        return best;
    }
    return NULL;
}

bool election_needs_round(const struct election *election)
{
    bool needs = false;

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        if (!election_must_hear(election, slot)) {
            continue;
        }
        if (!slot->current.present) {
            return false;
        }
        needs = needs || slot->first_round == election->round;
    }
    return needs;
}

/* A wait that lasts is logged once a minute, and not with each resend. */
static bool election_is_due_to_log(const struct election *election, uint64_t now_us)
{
    constexpr uint64_t MINUTE_US = 60'000'000;

    return election->wait_us < election->timing.resend_max_us ||
           (now_us - election->started_us) % MINUTE_US < election->wait_us + election->wait_us / 2;
}

void election_trace_unheard(const struct election *election, struct fx *fx, uint64_t now_us)
{
    char buffer[256];
    struct text ids;
    uint64_t count = 0;

    if (!election_is_wary(election) || !election->votes || election->own.zxid == VOTE_ZXID_NONE) {
        return;
    }
    text_init(&ids, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        if (election_must_hear(election, slot) && !slot->current.present) {
            text_str(&ids, count++ == 0 ? "" : ", ");
            text_i64(&ids, slot->sid);
        }
    }
    if (count > 0 && election_is_due_to_log(election, now_us)) {
        fx_trace(fx, TRACE_AWAITS_VOTERS, count, 0, 0, span_make(buffer, ids.len));
    }
}
