/* zab_reconfig.c - the leader's side of a reconfiguration, which may end its leadership.
 *
 * While a reconfiguration is in flight, everything needs quorums of both memberships. Its commit is
 * sent as COMMITANDACTIVATE (INFORMANDACTIVATE to observers) with the id of the next leader. That
 * is this server if it is a voter of the new membership at the same quorum address, and otherwise
 * the voter that has acknowledged most. In the second case this leader commits nothing more, and
 * retires once its successor has received the commit.
 *
 * Differences from Apache (protocol/config/README.md): NEWLEADER of an established leader carries
 * the committed membership, never the one in flight. While a change is in flight, only learners
 * that know the committed membership are synchronised. Discovery also needs quorums of both. */
#include "base/ensure.h"
#include "protocol/trace.h"
#include "protocol/zab/zab_peer.h"
#include "tree/txn.h"

struct acks zab_reconfig_bits(const struct zab_leader *leader, const struct zab_peer *peer)
{
    struct acks bits = ensemble_bits(leader->deps.ensemble, peer->sid);

    if (peer->observer) {
        bits.committed = 0;
    }
    return bits;
}

/* Recompute each server's quorum bits after the memberships have changed. */
static void reconfig_update_bits(struct zab_leader *leader)
{
    leader->own_bits = ensemble_bits(leader->deps.ensemble, leader->deps.sid);
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        peer->bits = zab_reconfig_bits(leader, peer);
    }
}

bool zab_leader_is_synced(const struct zab_leader *leader, const struct membership *next)
{
    uint64_t bits = membership_voter_bit(next, leader->deps.sid);

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase >= ZAB_PEER_READY && !peer->observer) {
            bits |= membership_voter_bit(next, peer->sid);
        }
    }
    return membership_has_quorum(next, bits);
}

/* ---- in flight ---- */

static struct txn reconfig_decode(const struct history_txn *entry)
{
    struct txn txn;
    enum err err = txn_decode(entry->bytes, &txn);

    ENSURE(err == ERR_OK && txn.header.type == OP_RECONFIG); /* checked earlier */
    return txn;
}

enum err zab_reconfig_proposed(struct zab_leader *leader, struct fx *fx,
                               const struct history_txn *entry)
{
    struct txn txn = reconfig_decode(entry);
    enum err err = members_log(leader->deps.members, fx, txn.set.data.span, entry->zxid);

    ENSURE(err == ERR_OK || err == ERR_MEMORY); /* prep has validated it */
    reconfig_update_bits(leader);
    return err;
}

enum err zab_reconfig_begin(struct zab_leader *leader, struct fx *fx)
{
    enum err err = members_see_first(leader->deps.members, fx, (uint64_t)leader->proposed);

    ENSURE(leader->phase == LEADER_DISCOVERY);
    reconfig_update_bits(leader);
    return err;
}

static bool reconfig_is_before(const struct membership *next, int64_t epoch, int64_t zxid)
{
    return epoch <= zxid_epoch((int64_t)next->version) && zxid < (int64_t)next->version;
}

/* A change becomes active only when a quorum of the committed membership has logged it, or has
 * joined a later epoch. Has every such quorum a server that has done neither, and has promised not
 * to? If the leader is one, so is the quorum that is not ahead of it. A learner without a positive
 * zxid may have lost its data, and proves nothing. */
static bool reconfig_was_never_active(const struct zab_leader *leader)
{
    const struct ensemble *ensemble = leader->deps.ensemble;
    uint64_t others = ensemble->committed->voters;

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (zab_peer_has_promised(peer) && peer->state_zxid > 0 &&
            reconfig_is_before(ensemble->seen, peer->state_epoch, peer->state_zxid)) {
            others &= ~peer->bits.committed;
        }
    }
    return reconfig_is_before(ensemble->seen, leader->state_epoch, leader->state_zxid) ||
           !membership_has_quorum(ensemble->committed, others);
}

/* Voters that are only in the new membership may have a later history than the leader. Their extra
 * transactions can have been committed only if they form a quorum of it, and it has been active. */
bool zab_reconfig_is_latest(const struct zab_leader *leader)
{
    const struct membership *seen = leader->deps.ensemble->seen;
    uint64_t bits = leader->own_bits.seen;

    if (!ensemble_is_changing(leader->deps.ensemble) || reconfig_was_never_active(leader)) {
        return true;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (zab_peer_has_promised(peer) && !peer->ahead) {
            bits |= peer->bits.seen;
        }
    }
    return !membership_has_quorum(seen, seen->voters & ~bits);
}

bool zab_reconfig_admits(const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct ensemble *ensemble = leader->deps.ensemble;

    return !ensemble_is_changing(ensemble) ||
           peer->config_version >= (int64_t)ensemble->committed->version;
}

void zab_reconfig_print(const struct zab_leader *leader, struct bytes *out)
{
    const struct ensemble *ensemble = leader->deps.ensemble;
    bool completes = leader->phase < LEADER_BROADCAST && ensemble_is_changing(ensemble);

    membership_print(completes ? ensemble->seen : ensemble->committed, out);
}

/* ---- committed ---- */

const struct member *zab_reconfig_own(const struct zab_leader *leader)
{
    const struct ensemble *ensemble = leader->deps.ensemble;
    const struct member *own = membership_find(ensemble->committed, leader->deps.sid);

    return own != NULL || ensemble->seen == NULL
               ? own
               : membership_find(ensemble->seen, leader->deps.sid);
}

static bool reconfig_stays(const struct zab_leader *leader, const struct membership *next)
{
    const struct member *now = zab_reconfig_own(leader);
    const struct member *then = membership_find(next, leader->deps.sid);

    return now != NULL && then != NULL && then->role == MEMBER_PARTICIPANT &&
           span_equal(now->addresses[0].quorum, then->addresses[0].quorum);
}

/* Of the voters of `next` that have `zxid` on disk, the one that has acknowledged most; among
 * equals the lowest id. -1: there is none. */
static int64_t reconfig_designate(const struct zab_leader *leader, const struct membership *next,
                                  int64_t zxid)
{
    const struct zab_peer *best = NULL;

    if (reconfig_stays(leader, next)) {
        return leader->deps.sid;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase == ZAB_PEER_ACTIVE && !peer->observer && peer->acked >= zxid &&
            membership_is_voter(next, peer->sid) &&
            (best == NULL || peer->acked > best->acked ||
             (peer->acked == best->acked && peer->sid < best->sid))) {
            best = peer;
        }
    }
    return best == NULL ? -1 : best->sid;
}

static void reconfig_hand_over(struct zab_leader *leader, struct fx *fx, int64_t designated,
                               uint64_t now_us)
{
    struct list *next;

    ENSURE(!leader->handing_over);
    ENSURE(designated != leader->deps.sid);
    leader->handing_over = true;
    leader->designated = designated;
    leader->handover_until_us = now_us + config_us(leader->deps.config->tick_ms);
    for (struct list *link = leader->peers.next; link != &leader->peers; link = next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        next = link->next; /* the peer may be dropped */
        if (peer->phase < ZAB_PEER_ACTIVE) {
            zab_peer_drop(leader, fx, peer, REASON_LEADER_CHANGING);
        }
    }
}

int64_t zab_reconfig_commit(struct zab_leader *leader, struct fx *fx,
                            const struct history_txn *entry, uint64_t now_us)
{
    const struct membership *next = leader->deps.ensemble->seen;
    int64_t designated;

    ENSURE(next != NULL && next->version == (uint64_t)entry->zxid);
    ENSURE(entry->zxid == leader->committed); /* later proposals need the new quorum */
    designated = reconfig_designate(leader, next, entry->zxid);
    members_commit_seen(leader->deps.members, fx, designated);
    reconfig_update_bits(leader);
    if (designated != leader->deps.sid) {
        reconfig_hand_over(leader, fx, designated, now_us);
    }
    return designated;
}

void zab_reconfig_establish(struct zab_leader *leader, struct fx *fx, uint64_t now_us)
{
    const struct membership *next = leader->deps.ensemble->seen;
    bool stays = next == NULL || reconfig_stays(leader, next);

    ENSURE(leader->phase == LEADER_BROADCAST);
    if (next == NULL) {
        return;
    }
    members_commit_seen(leader->deps.members, fx, stays ? leader->deps.sid : -1);
    reconfig_update_bits(leader);
    if (!stays) {
        leader->handing_over = true; /* UPTODATE informs the others, which then elect */
        leader->designated = -1;
        leader->handover_until_us = now_us + config_us(leader->deps.config->tick_ms);
    }
}

/* Have the servers that must know of the new leader got the commit, and left? */
static bool reconfig_is_handed_over(const struct zab_leader *leader, uint64_t now_us)
{
    uint64_t bits = 0;

    if (now_us >= leader->handover_until_us) {
        return true;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->sid == leader->designated && !peer->observer) {
            return false;
        }
        bits |= peer->bits.committed;
    }
    return leader->designated != -1 ||
           !membership_has_quorum(leader->deps.ensemble->committed, bits);
}

void zab_reconfig_check(struct zab_leader *leader, uint64_t now_us)
{
    if (leader->handing_over && leader->phase == LEADER_BROADCAST &&
        reconfig_is_handed_over(leader, now_us)) {
        zab_leader_retire(leader, leader->designated == -1 ? REASON_RECONFIG_DEMOTED
                                                           : REASON_RECONFIG_HANDED_OVER);
    }
}
