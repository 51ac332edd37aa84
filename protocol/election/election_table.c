#include "protocol/election/election_table.h"

#include "base/ensure.h"

const struct election_timing election_timing_default = {
    .settle_us = 200000,
    .resend_min_us = 200000,
    .resend_max_us = 2000000,
    .patience_us = 10000000,
};

/* -- comparing -- */

/* The epoch counts before the zxid. A server has joined an epoch only with the history that the
 * epoch began with, so a longer log of an older epoch adds nothing that was committed. */
bool election_is_better(const struct membership *membership, const struct vote *a,
                        const struct vote *b)
{
    if (membership_weight(membership, a->leader) == 0) {
        return false;
    }
    if (a->epoch != b->epoch) {
        return a->epoch > b->epoch;
    }
    if (a->zxid != b->zxid) {
        return a->zxid > b->zxid;
    }
    return a->leader > b->leader;
}

/* Is it a voter only of the membership in flight? */
static bool election_is_joining_voter(const struct election *election, int64_t leader)
{
    const struct ensemble *ensemble = &election->ensemble;

    return ensemble->seen != NULL && !membership_is_voter(ensemble->committed, leader);
}

/* Do the two votes differ only by the leader's id, and is one of these a voter only of the
 * membership in flight? */
static bool election_is_by_rank(const struct election *election, const struct vote *a,
                                const struct vote *b)
{
    return a->epoch == b->epoch && a->zxid == b->zxid &&
           election_is_joining_voter(election, a->leader) !=
               election_is_joining_voter(election, b->leader);
}

bool election_beats(const struct election *election, const struct vote *a, const struct vote *b)
{
    const struct ensemble *ensemble = &election->ensemble;
    bool flies = election_is_joining_voter(election, a->leader);

    if (election_is_by_rank(election, a, b)) {
        return !flies && membership_weight(ensemble->committed, a->leader) > 0;
    }
    return election_is_better(flies ? ensemble->seen : ensemble->committed, a, b);
}

const char *election_why_better(const struct vote *a, const struct vote *b)
{
    if (a->epoch != b->epoch) {
        return "larger epoch";
    }
    return a->zxid != b->zxid ? "larger zxid" : "larger id";
}

const char *election_why(const struct election *election, const struct vote *a,
                         const struct vote *b)
{
    return election_is_by_rank(election, a, b) ? "older membership" : election_why_better(a, b);
}

/* -- tables -- */

struct election_slot *election_find(const struct election *election, int64_t sid)
{
    for (uint32_t i = 0; i < election->slot_count; i++) {
        if (election->slots[i].sid == sid) {
            return &election->slots[i];
        }
    }
    return NULL;
}

/* Add the voters of a membership that are missing, in the order of ids. */
static void election_add_voters(struct election *election, const struct membership *membership)
{
    for (uint32_t i = 0; i < membership->count; i++) {
        int64_t sid = membership->members[i].sid;
        uint32_t to = election->slot_count;

        if (membership->members[i].role != MEMBER_PARTICIPANT ||
            election_find(election, sid) != NULL) {
            continue;
        }
        while (to > 0 && election->slots[to - 1].sid > sid) {
            election->slots[to] = election->slots[to - 1];
            to--;
        }
        election->slots[to] = (struct election_slot){.sid = sid};
        election->slot_count++;
    }
}

static void election_drop_tables(struct election *election)
{
    uint32_t capacity = election->out.room;

    bytes_drop(&election->config);
    mem_put(election->mem, election->out.to, capacity * sizeof(*election->out.to));
    mem_put(election->mem, election->slots, capacity * sizeof(*election->slots));
    election->slots = NULL;
    election->out = (struct election_out){0};
}

/* A server that is not a member does not vote, but follows. */
static bool election_observes(const struct membership *membership, int64_t sid)
{
    const struct member *own = membership_find(membership, sid);

    return own != NULL && own->role == MEMBER_OBSERVER;
}

/* Tables for an ensemble, in a fresh machine. */
static enum err election_make_tables(struct election *election, const struct ensemble *ensemble)
{
    /* One extra entry, because a reply may go to a server that is not a voter. */
    uint32_t capacity = ensemble->committed->voter_count + 1;

    capacity += ensemble->seen == NULL ? 0 : ensemble->seen->voter_count;
    bytes_init(&election->config, election->mem);
    membership_print(ensemble->committed, &election->config);
    election->out = (struct election_out){.room = capacity};
    election->out.to = mem_get(election->mem, capacity * sizeof(*election->out.to));
    election->slots = mem_get_zero(election->mem, capacity * sizeof(*election->slots));
    if (election->out.to == NULL || election->slots == NULL || election->config.failed) {
        election_drop_tables(election);
        return ERR_MEMORY;
    }
    election->ensemble = *ensemble;
    election->votes = membership_is_voter(ensemble->committed, election->sid);
    election->joins = !election->votes && ensemble_is_voter(ensemble, election->sid);
    election->observes = election_observes(ensemble->committed, election->sid);
    election->slot_count = 0;
    election_add_voters(election, ensemble->committed);
    if (ensemble->seen != NULL) {
        election_add_voters(election, ensemble->seen);
    }
    for (uint32_t i = 0; i < election->slot_count; i++) {
        election->slots[i].bits = ensemble_bits(ensemble, election->slots[i].sid);
    }
    ENSURE(election->slot_count < capacity);
    return ERR_OK;
}

enum err election_init(struct election *election, struct mem *mem, const struct ensemble *ensemble,
                       int64_t sid)
{
    struct election made = {
        .mem = mem,
        .sid = sid,
        .timing = election_timing_default,
        .state = VOTE_LOOKING,
        .resend_at_us = WAKE_NEVER,
        .settle_at_us = WAKE_NEVER,
        .settled_us = WAKE_NEVER,
        .grace_until_us = WAKE_NEVER,
    };
    enum err err = election_make_tables(&made, ensemble);

    if (err == ERR_OK) {
        *election = made;
    }
    return err;
}

void election_drop(struct election *election)
{
    if (election != NULL && election->mem != NULL) {
        election_drop_tables(election);
        *election = (struct election){0};
    }
}

enum err election_set_ensemble(struct election *election, const struct ensemble *ensemble)
{
    struct election made = *election;
    enum err err;

    made.slots = NULL;
    err = election_make_tables(&made, ensemble);
    if (err != ERR_OK) {
        return err;
    }
    election_drop_tables(election);
    *election = made;
    election->settle_at_us = WAKE_NEVER;
    election->grace_until_us = WAKE_NEVER;
    return ERR_OK;
}
