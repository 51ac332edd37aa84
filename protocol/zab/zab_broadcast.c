/* zab_broadcast.c - a leader's broadcast: proposals, acknowledgements, commits, pings, syncs. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/trace.h"
#include "protocol/zab/zab_peer.h"

#define BARRIERS_MAX 65536u

/* ---- proposing ---- */

int64_t zab_leader_next_zxid(struct zab_leader *leader)
{
    ENSURE(leader->phase == LEADER_BROADCAST);
    ENSURE(zxid_epoch(leader->proposed) == leader->epoch);
    if (zxid_counter(leader->proposed) >= leader->deps.config->counter_max) {
        zab_leader_retire(leader, REASON_ZXID_ROLLOVER);
        return 0;
    }
    return leader->proposed + 1;
}

static void broadcast_proposal(struct zab_leader *leader, struct fx *fx,
                               const struct history_txn *entry)
{
    bool large = entry->bytes.len >= SPLICE_LEAST_BYTES;
    struct splice txn = {.lent = entry->bytes};
    struct bytes *out = fx_out(fx);
    struct span packet;

    if (large) {
        txn.at = wire_packet_put_around(out, PACKET_PROPOSAL, entry->zxid, entry->bytes.len);
    } else {
        wire_packet_put(out, PACKET_PROPOSAL, entry->zxid, entry->bytes);
    }
    fx->failed = fx->failed || out->failed;
    packet = fx_copy(fx, bytes_span(out));
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase >= ZAB_PEER_NEWLEADER && !peer->observer) {
            if (large) {
                zab_link_send_txn(&peer->wire, fx, &(struct spliced){packet, &txn, 1},
                                  leader->deps.history);
            } else {
                zab_link_send(&peer->wire, fx, packet);
            }
        }
    }
}

enum err zab_leader_propose(struct zab_leader *leader, struct fx *fx, struct span txn)
{
    struct history_txn *entry;
    enum err err;

    ENSURE(leader->phase == LEADER_BROADCAST && !leader->handing_over);
    ENSURE(!leader->observer_master);
    ENSURE(leader->committed <= leader->proposed);
    err = history_push(leader->deps.history, txn, &entry);
    if (err != ERR_OK) {
        return err;
    }
    ENSURE(entry->zxid == leader->proposed + 1);
    ENSURE(zxid_epoch(entry->zxid) == leader->epoch); /* the counter never overflows */
    if (entry->type == OP_RECONFIG) {
        err = zab_reconfig_proposed(leader, fx, entry);
        if (err != ERR_OK) {
            return err;
        }
    }
    err = store_append(leader->deps.store, entry->zxid, entry->bytes);
    if (err == ERR_OK) {
        err = zab_backlog_add(&leader->backlog, entry->zxid, entry->bytes.len);
    }
    if (err != ERR_OK) {
        return err;
    }
    leader->proposed = entry->zxid;
    metrics_count(leader->deps.metrics, METRIC_PROPOSALS, 1);
    zab_figures_on_proposal(leader);
    if (leader->deps.metrics != NULL) {
        metric_sizes_add(&leader->deps.metrics->proposals, (int64_t)entry->bytes.len);
    }
    history_trace(leader->deps.history, fx, TRACE_PROPOSE, entry, (uint64_t)entry->session);
    broadcast_proposal(leader, fx, entry);
    return ERR_OK;
}

uint64_t zab_leader_flight(const struct zab_leader *leader)
{
    uint64_t uncommitted = zab_backlog_behind(&leader->backlog, &leader->commit_place);
    uint64_t unlogged = zab_backlog_behind(&leader->backlog, &leader->log_place);

    return MAX(uncommitted, unlogged);
}

/* ---- acknowledgements and commits ---- */

/* Voters whose last acknowledgement is at least `zxid`. */
static struct acks broadcast_bits(const struct zab_leader *leader, int64_t zxid)
{
    struct acks bits = {0};

    /* The leader counts only with its durable log. A quorum of followers may commit without it:
     * every later leader needs the promise of one of them. */
    if (leader->logged >= zxid) {
        bits = leader->own_bits;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->acked >= zxid && !peer->observer) {
            acks_join(&bits, peer->bits);
        }
    }
    return bits;
}

/* `candidate` if it is in (best, zxid] and a quorum has it, else `best`. */
static int64_t broadcast_better(const struct zab_leader *leader, int64_t best, int64_t candidate,
                                int64_t zxid)
{
    if (candidate > best && candidate <= zxid &&
        ensemble_has_quorum(leader->deps.ensemble, broadcast_bits(leader, candidate))) {
        return candidate;
    }
    return best;
}

/* The greatest zxid that a quorum has acknowledged, after a new acknowledgement of `zxid`: it is
 * `zxid`, or the last one of some voter that has acknowledged less. */
static int64_t broadcast_quorum_zxid(const struct zab_leader *leader, int64_t zxid)
{
    int64_t best = broadcast_better(leader, leader->committed, zxid, zxid);

    if (best == zxid) {
        return best;
    }
    best = broadcast_better(leader, best, leader->logged, zxid);
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        best = broadcast_better(leader, best, LIST_ITEM(link, struct zab_peer, link)->acked, zxid);
    }
    return best;
}

static bool broadcast_has(const struct zab_leader *leader, bool observers)
{
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase >= ZAB_PEER_NEWLEADER && peer->observer == observers) {
            return true;
        }
    }
    return false;
}

/* Send `out` to every follower that gets proposals. */
static void broadcast_send(struct zab_leader *leader, struct fx *fx, const struct bytes *out)
{
    struct span packets = fx_copy(fx, bytes_span(out));

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase >= ZAB_PEER_NEWLEADER && !peer->observer) {
            zab_link_send(&peer->wire, fx, packets);
        }
    }
}

/* An observer acknowledges nothing, so only the driver knows whether it keeps up. */
static void broadcast_send_observer(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                                    struct span packets)
{
    struct wire_packet packet;
    size_t used;

    ENSURE(peer->observer);
    /* Nothing can overtake a part of one send, so a long batch is divided. */
    while (packets.len > (uint64_t)leader->deps.config->peer_queue_bytes &&
           wire_packet_next(packets, TXN_BYTES_MAX, &packet, &used) == ERR_OK &&
           used < packets.len) {
        zab_link_send(&peer->wire, fx, span_make(packets.at, used));
        packets = span_make(packets.at + used, packets.len - used);
    }
    zab_link_send(&peer->wire, fx, packets);
    if (zab_lag_exceeds_size_limit(leader, peer)) {
        fx_tell_queued(fx, peer->conn); /* zab_leader_on_drained gets the exact number */
    }
}

/* Encode COMMIT (INFORM for observers) for the committed transactions from history sequence number
 * `first` on, and return their count. The last one may be a reconfiguration that makes `leads` the
 * leader.
 */
static uint64_t broadcast_put_commits(const struct zab_leader *leader, struct bytes *out,
                                      uint64_t first, bool observers, const int64_t *leads)
{
    const struct history *history = leader->deps.history;
    const struct history_txn *txn;
    uint64_t count = 0;

    for (uint64_t i = first;
         (txn = history_at(history, i)) != NULL && txn->zxid <= leader->committed; i++) {
        struct span bytes = observers ? txn->bytes : span_make(NULL, 0);

        if (leads != NULL && txn->zxid == leader->committed) {
            wire_activate_put(out, observers ? PACKET_INFORMANDACTIVATE : PACKET_COMMITANDACTIVATE,
                              txn->zxid, *leads, observers ? bytes : span_make("", 0));
        } else {
            wire_packet_put(out, observers ? PACKET_INFORM : PACKET_COMMIT, txn->zxid, bytes);
        }
        count++;
    }
    return count;
}

static void broadcast_commit_followers(struct zab_leader *leader, struct fx *fx, uint64_t first,
                                       const int64_t *leads)
{
    struct bytes *out;

    if (broadcast_has(leader, false)) {
        out = fx_out(fx);
        (void)broadcast_put_commits(leader, out, first, false, leads);
        broadcast_send(leader, fx, out);
    }
}

void zab_broadcast_inform(struct zab_leader *leader, struct fx *fx, uint64_t first,
                          const int64_t *leads)
{
    struct bytes *out;
    struct span packets;
    uint64_t count;

    if (!broadcast_has(leader, true)) {
        return;
    }
    out = fx_out(fx);
    count = broadcast_put_commits(leader, out, first, true, leads);
    packets = fx_copy(fx, bytes_span(out));
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase >= ZAB_PEER_NEWLEADER && peer->observer) {
            peer->figures.sent += count;
            peer->figures.last_zxid = leader->committed;
            broadcast_send_observer(leader, fx, peer, packets);
        }
    }
}

/* Commit up to `target`. Stops early and returns true at a reconfiguration. */
static bool broadcast_commit_to(struct zab_leader *leader, struct fx *fx, int64_t target,
                                uint64_t now_us)
{
    struct history *history = leader->deps.history;
    uint64_t first = history_after(history, leader->committed);
    bool changes = members_may_change(leader->deps.members);
    const struct history_txn *reconfig = NULL;
    int64_t leads = -1;

    ENSURE(target > leader->committed);
    ENSURE(target <= leader->proposed);
    ENSURE(!leader->handing_over);
    ENSURE(leader->phase == LEADER_BROADCAST);
    while (leader->committed < target && reconfig == NULL) {
        struct history_txn *txn;
        enum err err = history_commit(history, leader->committed + 1, &txn);

        ENSURE(err == ERR_OK);
        leader->committed = txn->zxid;
        metrics_count(leader->deps.metrics, METRIC_COMMITS, 1);
        metrics_spread_since(leader->deps.metrics, METRIC_QUORUM_ACK_MS, txn->time_ms);
        history_trace(history, fx, TRACE_COMMIT, txn, 0);
        if (txn->type == OP_RECONFIG && changes) {
            reconfig = txn;
        }
    }
    ENSURE(leader->committed == history_commit_zxid(history));
    if (reconfig != NULL) {
        leads = zab_reconfig_commit(leader, fx, reconfig, now_us);
    }
    broadcast_commit_followers(leader, fx, first, reconfig == NULL ? NULL : &leads);
    zab_broadcast_inform(leader, fx, first, reconfig == NULL ? NULL : &leads);
    return reconfig != NULL;
}

/* Answer the oldest sync. A client of the leader gets its reply after the owner has applied the
 * commits (zab_leader_release_syncs). */
static void barrier_release(struct zab_leader *leader, struct fx *fx)
{
    const struct zab_barrier *barrier = ring_at(&leader->barriers, 0);
    struct zab_peer *peer = barrier->owner == 0 ? NULL : zab_peer_find(leader, barrier->conn);

    ENSURE(barrier->zxid <= leader->committed);
    if (barrier->owner == 0) {
        leader->own_syncs += 1;
    } else if (peer != NULL && peer->owner == barrier->owner) {
        struct bytes *out = fx_out(fx);
        wire_packet_put(out, PACKET_SYNC, 0, span_make(NULL, 0));
        zab_peer_send(peer, fx, out);
    }
    ring_pop(&leader->barriers);
}

/* A quorum has acknowledged `target`, which is not committed yet. Answer the syncs that precede the
 * next commit, and return how far the leader may commit before it must answer another one.
 *
 * A commit must not overtake a sync: Apache's learner expects results in the order in which it
 * forwarded the requests, and otherwise stops answering writes for good (CommitProcessor.run).
 * These syncs need not wait for their round of pings. `target` was proposed after they arrived, so
 * its acknowledgements prove the same: a quorum still followed this leader. */
static int64_t barrier_release_before(struct zab_leader *leader, struct fx *fx, int64_t target)
{
    const struct zab_barrier *barrier;

    ENSURE(target > leader->committed);
    while ((barrier = ring_at(&leader->barriers, 0)) != NULL &&
           barrier->zxid <= leader->committed) {
        barrier_release(leader, fx);
    }
    return barrier != NULL && barrier->zxid < target ? barrier->zxid : target;
}

void zab_broadcast_commit(struct zab_leader *leader, struct fx *fx, int64_t zxid, uint64_t now_us)
{
    while (leader->phase == LEADER_BROADCAST && !leader->handing_over && zxid > leader->committed) {
        int64_t target = broadcast_quorum_zxid(leader, zxid);

        if (target <= leader->committed) {
            return;
        }
        target = barrier_release_before(leader, fx, target);
        if (broadcast_commit_to(leader, fx, target, now_us)) {
            zxid = leader->proposed; /* later proposals now need different quorums */
        }
        if (zab_backlog_reach(&leader->backlog, &leader->commit_place, leader->committed)) {
            zab_lag_drop_distant(leader, fx);
        }
    }
}

void zab_broadcast_on_ack(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                          int64_t zxid, uint64_t now_us)
{
    bool moved;

    ENSURE(peer->phase >= ZAB_PEER_READY);
    if (zxid_counter(zxid) == 0) {
        return; /* the second ACK of NEWLEADER, or a keepalive */
    }
    if (zxid > leader->proposed) {
        zab_peer_blame(leader, fx, peer, REASON_ACK_NOT_PROPOSED);
        return;
    }
    if (peer->observer || zxid <= peer->acked) {
        return;
    }
    /* A follower logs in order, so this ACK covers all earlier proposals. */
    peer->acked = zxid;
    moved = zab_backlog_reach(&leader->backlog, &peer->place, zxid);
    zab_figures_on_ack(leader, peer);
    if (zxid < leader->committed) {
        zab_resync_on_lagging_ack(leader, fx, peer, moved, now_us);
    } else {
        peer->meter = (struct zab_meter){.runs = false};
        zab_broadcast_commit(leader, fx, zxid, now_us);
    }
}

void zab_leader_on_logged(struct zab_leader *leader, struct fx *fx, int64_t zxid, uint64_t now_us)
{
    const struct history *history = leader->deps.history;
    const struct history_txn *entry;

    if (leader->phase != LEADER_BROADCAST || zxid <= leader->logged) {
        return;
    }
    for (uint64_t i = history_after(history, leader->logged);
         (entry = history_at(history, i)) != NULL && entry->zxid <= zxid; i++) {
        metrics_spread_since(leader->deps.metrics, METRIC_ACK_CREATION_MS, entry->time_ms);
    }
    leader->logged = zxid;
    (void)zab_backlog_reach(&leader->backlog, &leader->log_place, zxid);
    zab_broadcast_commit(leader, fx, zxid, now_us);
}

/* ---- pings ---- */

/* True if a server has unacknowledged proposals and has sent no ACK for syncLimit: it is gone, or
 * its disk is stalled. `acked` is its last acknowledgement. A server that keeps acknowledging
 * counts as alive, however long its queue is (Apache's LearnerHandler.SyncLimitCheck limits the
 * time for one proposal instead). */
static bool broadcast_lags(const struct zab_leader *leader, struct zab_lag *lag, int64_t acked,
                           uint64_t now_us)
{
    uint64_t limit_us =
        config_us(leader->deps.config->tick_ms) * (uint64_t)leader->deps.config->sync_ticks;

    if (acked >= leader->proposed || zxid_counter(leader->proposed) == 0) {
        lag->zxid = 0;
        return false;
    }
    if (lag->zxid == 0 || acked > lag->zxid) {
        *lag = (struct zab_lag){.zxid = acked, .since_us = now_us};
        return false;
    }
    return now_us - lag->since_us > limit_us;
}

/* Only pings after UPTODATE are counted: a learner answers none before. A follower that became
 * active after the last round began takes part in it from now on. */
static void broadcast_send_ping(struct zab_peer *peer, struct fx *fx, struct span ping)
{
    ENSURE(peer->phase >= ZAB_PEER_NEWLEADER);
    ENSURE(peer->pongs <= peer->pings);
    zab_link_send_ahead(&peer->wire, fx, ping);
    if (peer->phase == ZAB_PEER_ACTIVE) {
        peer->pings += 1;
        if (peer->round_ping == 0 || peer->round_ping == UINT64_MAX) {
            peer->round_ping = peer->pings;
        }
    }
}

static struct span broadcast_ping_packet(struct zab_leader *leader, struct fx *fx)
{
    struct bytes *out = fx_out(fx);

    wire_packet_put(out, PACKET_PING, leader->proposed, span_make(NULL, 0));
    return fx_copy(fx, bytes_span(out));
}

void zab_broadcast_ping(struct zab_leader *leader, struct fx *fx, uint64_t now_us)
{
    struct span ping;
    struct list *next;

    if (leader->phase < LEADER_SYNC) {
        return;
    }
    /* Followers do not need the leader's disk, but a learner that is synchronised from it does. */
    if (!leader->observer_master && broadcast_lags(leader, &leader->lag, leader->logged, now_us)) {
        zab_leader_retire(leader, REASON_LEADER_DISK_STALLED);
        return;
    }
    ping = broadcast_ping_packet(leader, fx);
    for (struct list *link = leader->peers.next; link != &leader->peers; link = next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        next = link->next;
        if (peer->phase >= ZAB_PEER_SNAP) {
            zab_lag_report(leader, fx, peer, now_us);
        }
        if (peer->phase == ZAB_PEER_ACTIVE && !peer->observer &&
            broadcast_lags(leader, &peer->lag, peer->acked, now_us)) {
            zab_peer_drop(leader, fx, peer, REASON_ACK_TIMEOUT);
        } else if (peer->phase >= ZAB_PEER_NEWLEADER) {
            if (peer->phase == ZAB_PEER_ACTIVE) {
                zab_figures_on_ping(leader, peer, now_us);
            }
            broadcast_send_ping(peer, fx, ping);
        }
    }
}

/* ---- barriers ---- */

/* Begin a quorum round: ping every follower. Its answer proves that it had not joined a later
 * leader when it answered. */
static void barrier_begin_round(struct zab_leader *leader, struct fx *fx)
{
    struct span ping = broadcast_ping_packet(leader, fx);

    ENSURE(leader->round_done == leader->round); /* one round at a time */
    leader->round += 1;
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        peer->round_ping = UINT64_MAX; /* until it is pinged */
        if (peer->phase == ZAB_PEER_ACTIVE && !peer->observer) {
            broadcast_send_ping(peer, fx, ping);
        }
    }
}

void zab_broadcast_join_round(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer)
{
    if (leader->round_done != leader->round && !peer->observer) {
        broadcast_send_ping(peer, fx, broadcast_ping_packet(leader, fx));
    }
}

static void barrier_try_round(struct zab_leader *leader, struct fx *fx)
{
    struct acks bits = leader->own_bits;

    if (leader->round_done == leader->round) {
        return;
    }
    ENSURE(leader->round_done < leader->round);
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        if (peer->phase == ZAB_PEER_ACTIVE && peer->pongs >= peer->round_ping) {
            acks_join(&bits, peer->bits);
        }
    }
    if (!ensemble_has_quorum(leader->deps.ensemble, bits)) {
        return;
    }
    leader->round_done = leader->round;
    if (leader->round_wanted > leader->round) {
        barrier_begin_round(leader, fx);
    }
}

void zab_broadcast_on_pong(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer)
{
    if (peer->pongs < peer->pings) {
        peer->pongs += 1;
        zab_figures_on_pong(leader, peer);
    }
    barrier_try_round(leader, fx);
}

uint64_t zab_leader_request_round(struct zab_leader *leader, struct fx *fx)
{
    ENSURE(!leader->observer_master);
    ENSURE(leader->round_done <= leader->round);
    /* A round in flight began before this call: its answers prove nothing about the present. */
    uint64_t round = leader->round + 1;

    leader->round_wanted = round;
    if (leader->round_done == leader->round) {
        barrier_begin_round(leader, fx);
        barrier_try_round(leader, fx); /* alone, a leader is its own quorum */
    }
    return round;
}

enum err zab_leader_sync(struct zab_leader *leader, struct fx *fx, uint32_t conn, uint64_t owner)
{
    struct zab_barrier *barrier;

    /* The limits of the client port bound the leader's own syncs, which it cannot refuse. */
    if (leader->phase != LEADER_BROADCAST ||
        (owner != 0 && ring_count(&leader->barriers) >= BARRIERS_MAX)) {
        return ERR_BUSY;
    }
    barrier = ring_push(&leader->barriers);
    if (barrier == NULL) {
        return ERR_MEMORY;
    }
    *barrier = (struct zab_barrier){.owner = owner, .conn = conn, .zxid = leader->proposed};
    barrier->round = zab_leader_request_round(leader, fx);
    return ERR_OK;
}

uint32_t zab_leader_release_syncs(struct zab_leader *leader, struct fx *fx)
{
    const struct zab_barrier *barrier;
    uint32_t own;

    if (leader->phase != LEADER_BROADCAST) {
        return 0;
    }
    while ((barrier = ring_at(&leader->barriers, 0)) != NULL &&
           barrier->round <= leader->round_done && barrier->zxid <= leader->committed) {
        barrier_release(leader, fx);
    }
    own = leader->own_syncs;
    leader->own_syncs = 0;
    return own;
}
