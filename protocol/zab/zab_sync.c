/* zab_sync.c - how a leader brings a learner to its own history: DIFF, TRUNC, SNAP.
 *
 * The choice is Apache's (LearnerHandler.syncFollower), P = the learner's last zxid, [min, max] =
 * the committed transactions in memory:
 *
 *   P == max                      DIFF, nothing to send
 *   P > max, P not (epoch, 0)     TRUNC to max
 *   min <= P <= max               P is in the history:  DIFF, what follows P
 *                                 P is not, same epoch: TRUNC to the last before P, what follows it
 *                                 P is not, else:       SNAP
 *   P < min                       the log files have it: the same, read from there; else SNAP
 *
 * Unlike Apache, a leader also sends SNAP whenever that is cheaper than the transactions in memory.
 *
 * Then, in every case: the committed transactions that the learner lacks, as PROPOSAL and COMMIT;
 * to followers the proposals in flight; NEWLEADER. A tree, or the log, is streamed in pieces
 * between other work. What is committed meanwhile waits behind it in the learner's queue. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/config/budget.h"
#include "protocol/store/store_keep.h"
#include "protocol/trace.h"
#include "protocol/zab/zab_peer.h"

#define SYNC_PIECE_BYTES 65536u

static void sync_trace(struct fx *fx, const struct zab_peer *peer, enum sync_mode mode)
{
    fx_trace(fx, TRACE_SYNC_CHOICE, (uint64_t)peer->sid, mode, (uint64_t)peer->state_zxid,
             span_make(NULL, 0));
}

static void sync_head(const struct zab_leader *leader, struct zab_peer *peer, struct fx *fx,
                      enum packet_type type, int64_t zxid)
{
    char buffer[LINEAGE_TEXT_MAX];
    struct text lineage;
    struct bytes *out;

    ENSURE(peer->phase == ZAB_PEER_ACKED || peer->phase == ZAB_PEER_SCAN);
    ENSURE(!peer->scan_decided); /* a learner is sent one DIFF, TRUNC or SNAP */
    text_init(&lineage, buffer, sizeof(buffer));
    store_print_lineage(leader->deps.store, fx, !leader->observer_master, &lineage);
    peer->mode = type == PACKET_DIFF ? SYNC_DIFF : type == PACKET_TRUNC ? SYNC_TRUNC : SYNC_SNAP;
    sync_trace(fx, peer, peer->mode);
    out = fx_out(fx);
    wire_packet_put(out, type, zxid, span_make(buffer, lineage.len));
    if (peer->wire.paused) {
        zab_peer_send_ahead(peer, fx, out);
    } else {
        zab_peer_send(peer, fx, out);
    }
}

/* Learners at `phase`, this one included. */
static uint64_t sync_count(const struct zab_leader *leader, enum zab_peer_phase phase)
{
    uint64_t count = 1;

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        count += LIST_ITEM(link, struct zab_peer, link)->phase == phase;
    }
    return count;
}

/* Is it being synchronised: from the choice of the mode until it has acknowledged NEWLEADER? */
static bool sync_is_under_way(const struct zab_peer *peer, bool snap)
{
    switch (peer->phase) {
    case ZAB_PEER_SNAP:
        return snap;
    case ZAB_PEER_SCAN:
        return !snap;
    case ZAB_PEER_NEWLEADER:
        return snap == (peer->mode == SYNC_SNAP);
    case ZAB_PEER_NEW:
    case ZAB_PEER_INFO:
    case ZAB_PEER_EPOCH:
    case ZAB_PEER_ACKED:
    case ZAB_PEER_READY:
    case ZAB_PEER_ACTIVE:
        return false;
    }
    UNREACHABLE();
}

/* Followers are needed for a quorum and are always admitted. Observers are admitted only while few
 * enough learners, followers included, are being synchronised. Returns false if the learner was
 * dropped; it will retry. Source: Apache LearnerSyncThrottler. */
static bool sync_admit(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer, bool snap)
{
    const struct config *config = leader->deps.config;
    int64_t max = snap ? config->snap_syncs_max : config->diff_syncs_max;
    int64_t count = 0;

    if (!peer->observer) {
        return true;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *other = LIST_ITEM(link, struct zab_peer, link);
        count += other != peer && sync_is_under_way(other, snap);
    }
    /* Slow observers must leave one walk of the tree for a follower, and one for the store. */
    if (count >= max || (snap && sync_count(leader, ZAB_PEER_SNAP) > IMAGE_WALKS - 2)) {
        zab_peer_drop(leader, fx, peer, snap ? REASON_TOO_MANY_SNAPS : REASON_TOO_MANY_DIFFS);
        return false;
    }
    return true;
}

static const struct bytes *sync_committed(struct fx *fx, int64_t zxid, struct span txn)
{
    struct bytes *out = fx_out(fx);

    wire_packet_put(out, PACKET_PROPOSAL, zxid, txn);
    wire_packet_put(out, PACKET_COMMIT, zxid, span_make(NULL, 0));
    return out;
}

void zab_sync_queue_commits(const struct zab_leader *leader, struct fx *fx, struct zab_peer *peer)
{
    const struct history *history = leader->deps.history;
    const struct history_txn *txn;

    for (; (txn = history_at(history, peer->next)) != NULL &&
           history_is_committed(history, peer->next);
         peer->next++) {
        zab_peer_send(peer, fx, sync_committed(fx, txn->zxid, txn->bytes));
    }
}

/* Send everything from history sequence number peer->next on, then NEWLEADER. From here on the
 * learner gets all proposals. */
static void sync_finish(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer)
{
    const struct history *history = leader->deps.history;
    struct history_txn *txn;
    struct bytes *out;
    size_t mark;

    ENSURE(peer->phase >= ZAB_PEER_ACKED);
    ENSURE(peer->phase < ZAB_PEER_NEWLEADER);
    ENSURE(peer->image == NULL);
    ENSURE(peer->scan == NULL);
    if (!zab_reconfig_admits(leader, peer)) {
        zab_peer_drop(leader, fx, peer, REASON_LEARNER_CONFIG_STALE);
        return;
    }
    if (peer->phase != ZAB_PEER_SNAP) {
        metrics_count(leader->deps.metrics, METRIC_DIFFS, 1);
        metrics_add(leader->deps.metrics, METRIC_DIFFS_INFLIGHT, sync_count(leader, ZAB_PEER_SCAN));
    }
    zab_link_resume(&peer->wire, fx);
    zab_sync_queue_commits(leader, fx, peer);
    for (; !peer->observer && (txn = history_at(history, peer->next)) != NULL; peer->next++) {
        out = fx_out(fx);
        wire_packet_put(out, PACKET_PROPOSAL, txn->zxid, txn->bytes);
        zab_peer_send(peer, fx, out);
    }
    peer->synced = history_commit_zxid(history);
    out = fx_out(fx);
    mark = wire_packet_begin(out, PACKET_NEWLEADER, zxid_make(leader->epoch, 0));
    zab_reconfig_print(leader, out);
    wire_packet_end(out, mark);
    zab_peer_send(peer, fx, out);
    zab_link_fence(&peer->wire);
    peer->catch_up_bytes = zab_queue_bytes(&peer->wire.held);
    peer->phase = ZAB_PEER_NEWLEADER;
    peer->place = zab_backlog_end(&leader->backlog);
}

#define SYNC_OWN_NODES 4u /* "/" and the system nodes in /zookeeper */

/* Warn when a quorum without data has elected a leader that is about to replace the history of a
 * server with data. This is probably an operator's mistake. */
static void sync_warn(const struct zab_leader *leader, struct fx *fx, const struct zab_peer *peer)
{
    const struct tree *tree = *leader->deps.tree;

    if (peer->state_zxid > 0 && zxid_counter(peer->state_zxid) != 0 &&
        tree_node_count(tree) <= SYNC_OWN_NODES) {
        fx_trace(fx, TRACE_OVERWRITES, (uint64_t)peer->sid, (uint64_t)peer->state_zxid,
                 (uint64_t)tree_zxid(tree), span_make(NULL, 0));
    }
}

static void sync_snap(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                      uint64_t now_us)
{
    struct image_options options = {.form = IMAGE_STREAM,
                                    .copies_max = budget_copies(leader->deps.config)};
    struct tree *tree = *leader->deps.tree;

    ENSURE(tree_zxid(tree) == history_commit_zxid(leader->deps.history));
    ENSURE(peer->image == NULL);
    ENSURE(peer->scan == NULL);
    if (!sync_admit(leader, fx, peer, true)) {
        return;
    }
    if (image_writer_make(tree, &options, &peer->image) != ERR_OK) {
        zab_peer_drop(leader, fx, peer, REASON_TOO_MANY_SNAPS);
        return;
    }
    sync_warn(leader, fx, peer);
    metrics_count(leader->deps.metrics, METRIC_SNAPS, 1);
    metrics_add(leader->deps.metrics, METRIC_SNAPS_INFLIGHT, sync_count(leader, ZAB_PEER_SNAP));
    zab_link_pause(&peer->wire);
    sync_head(leader, peer, fx, PACKET_SNAP, image_writer_zxid(peer->image));
    peer->next = history_after(leader->deps.history, image_writer_zxid(peer->image));
    peer->phase = ZAB_PEER_SNAP;
    peer->place = zab_backlog_end(&leader->backlog);
    zab_sync_continue(leader, fx, peer, now_us);
}

/* The learner's last zxid is in [min, max] of the history. */
static void sync_from_history(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                              uint64_t now_us)
{
    const struct history *history = leader->deps.history;
    uint64_t after = history_after(history, peer->state_zxid);
    const struct history_txn *next = history_at(history, after);
    const struct history_txn *before = after > 0 ? history_at(history, after - 1) : NULL;
    int64_t floor = before != NULL ? before->zxid : history->base_zxid;

    ENSURE(floor <= peer->state_zxid); /* TRUNC never names a zxid beyond the learner's last one */
    peer->next = after;
    if (floor == peer->state_zxid || zxid_counter(peer->state_zxid) == 0) {
        sync_head(leader, peer, fx, PACKET_DIFF, history_commit_zxid(history));
    } else if (next != NULL && zxid_epoch(next->zxid) == zxid_epoch(peer->state_zxid)) {
        sync_head(leader, peer, fx, PACKET_TRUNC, floor);
    } else {
        sync_snap(leader, fx, peer, now_us);
        return;
    }
    sync_finish(leader, fx, peer);
}

/* Are the committed transactions in memory after `last` larger than the tree? */
static bool sync_snap_is_cheaper(const struct zab_leader *leader, int64_t last)
{
    const struct history *history = leader->deps.history;
    const uint64_t snap_bytes = image_estimate_bytes(*leader->deps.tree) + ZAB_SNAP_EXTRA_BYTES;
    const struct history_txn *txn;
    uint64_t diff_bytes = 0;

    for (uint64_t i = history_after(history, last);
         diff_bytes <= snap_bytes && (txn = history_at(history, i)) != nullptr &&
         history_is_committed(history, i);
         i++) {
        diff_bytes += txn->bytes.len;
    }
    return diff_bytes > snap_bytes;
}

void zab_sync_begin(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us)
{
    const struct history *history = leader->deps.history;
    const struct history_txn *first = history_first_committed(history);
    int64_t max = history_commit_zxid(history);
    int64_t min = first != NULL ? first->zxid : max;
    int64_t last = peer->state_zxid;

    ENSURE(leader->phase >= LEADER_SYNC); /* a quorum has acknowledged the epoch */
    ENSURE(peer->phase == ZAB_PEER_ACKED);
    zab_lag_begin(leader, peer, now_us);
    if (leader->observer_master && last > max && zxid_epoch(last) == leader->epoch) {
        /* The observer's last transaction is committed, but has not arrived here yet. Apache would
         * truncate it. */
        zab_peer_drop(leader, fx, peer, REASON_OBSERVER_AHEAD);
        return;
    }
    if (leader->deps.config->force_snapshot_sync || sync_snap_is_cheaper(leader, last) ||
        members_is_foreign_after(leader->deps.members, last)) {
        sync_snap(leader, fx, peer, now_us);
    } else if (!sync_admit(leader, fx, peer, false)) {
        return;
    } else if (last == max) {
        sync_head(leader, peer, fx, PACKET_DIFF, max);
        peer->next = history_after(history, max);
        sync_finish(leader, fx, peer);
    } else if (last > max && zxid_counter(last) != 0) {
        /* The leader has every committed transaction, so nothing after `max` is committed. A
         * proposal that is still in flight is sent again. */
        sync_warn(leader, fx, peer);
        sync_head(leader, peer, fx, PACKET_TRUNC, max);
        peer->next = history_after(history, max);
        sync_finish(leader, fx, peer);
    } else if ((last >= min || last == history->base_zxid) && last <= max) {
        sync_from_history(leader, fx, peer, now_us);
    } else if (last >= 0 && last < min &&
               store_scan_open(leader->deps.store, last, &peer->scan) == ERR_OK) {
        peer->phase = ZAB_PEER_SCAN;
        peer->place = zab_backlog_end(&leader->backlog);
        zab_link_pause(&peer->wire);
        peer->scan_until = history->base_zxid;
        peer->scan_us = now_us;
        peer->next = history_after(history, history->base_zxid);
        zab_sync_continue(leader, fx, peer, now_us);
    } else {
        sync_snap(leader, fx, peer, now_us);
    }
}

/* ---- streams that take many steps ---- */

static void sync_stream(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                        uint64_t now_us)
{
    size_t queue_bytes = (size_t)leader->deps.config->peer_queue_bytes;
    size_t piece_bytes = MIN(queue_bytes, SYNC_PIECE_BYTES);
    bool done = false;

    ENSURE(peer->image != NULL);
    while (!done && !fx->failed && !zab_link_is_full(&peer->wire)) {
        struct bytes *out = fx_out(fx);
        enum err err = image_write(peer->image, out, piece_bytes, &done);

        if (err != ERR_OK) {
            zab_peer_drop(leader, fx, peer,
                          err == ERR_LONG ? REASON_SNAP_OUTDATED : REASON_SNAP_SEND_FAILED);
            return;
        }
        if (done) {
            bytes_ustring(out, span_text(WIRE_SNAP_SIGNATURE));
        }
        zab_peer_on_progress(leader, peer, now_us);
        if (out->len > 0) {
            zab_peer_send_ahead(peer, fx, out);
        }
    }
    if (done) {
        image_writer_drop(peer->image);
        peer->image = NULL;
        sync_finish(leader, fx, peer);
    }
}

/* The first transaction of a scan tells whether the learner's last one is in the history. */
static bool sync_scan_decide(const struct zab_leader *leader, struct zab_peer *peer, struct fx *fx,
                             int64_t zxid, int64_t max)
{
    int64_t floor = store_scan_floor(peer->scan);

    ENSURE(floor <= peer->state_zxid);
    ENSURE(zxid > peer->state_zxid);
    if (floor == peer->state_zxid || zxid_counter(peer->state_zxid) == 0) {
        sync_head(leader, peer, fx, PACKET_DIFF, max);
    } else if (floor > 0 && zxid_epoch(zxid) == zxid_epoch(peer->state_zxid)) {
        sync_head(leader, peer, fx, PACKET_TRUNC, floor);
    } else {
        return false;
    }
    peer->scan_decided = true;
    return true;
}

static void sync_scan_end(struct zab_leader *leader, struct zab_peer *peer)
{
    ENSURE(peer->scan != NULL);
    store_scan_close(leader->deps.store, peer->scan);
    peer->scan = NULL;
}

static void sync_scan(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                      uint64_t now_us)
{
    const struct history *history = leader->deps.history;
    struct scan_txn txn;
    enum scan_result result;

    ENSURE(peer->scan != NULL);
    while (!zab_link_is_full(&peer->wire)) {
        result = store_scan_next(leader->deps.store, peer->scan, fx, &txn);
        if (result == SCAN_WAIT) {
            return;
        }
        peer->scan_us = now_us;
        if (result != SCAN_TXN) {
            bool decided = peer->scan_decided;
            sync_scan_end(leader, peer);
            if (decided) {
                zab_peer_drop(leader, fx, peer, REASON_LOG_SCAN_GAP);
            } else {
                sync_snap(leader, fx, peer, now_us);
            }
            return;
        }
        if (!peer->scan_decided &&
            !sync_scan_decide(leader, peer, fx, txn.zxid, history_commit_zxid(history))) {
            sync_scan_end(leader, peer);
            sync_snap(leader, fx, peer, now_us);
            return;
        }
        if (txn.zxid <= peer->scan_until) {
            zab_peer_send_ahead(peer, fx, sync_committed(fx, txn.zxid, txn.bytes));
            zab_peer_on_progress(leader, peer, now_us);
        }
        if (txn.zxid >= peer->scan_until) {
            sync_scan_end(leader, peer);
            sync_finish(leader, fx, peer);
            return;
        }
    }
}

void zab_sync_on_time(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                      uint64_t now_us)
{
    uint64_t patience_us =
        config_us(leader->deps.config->tick_ms) * (uint64_t)leader->deps.config->init_ticks / 2;

    if (peer->phase != ZAB_PEER_SCAN || zab_link_is_full(&peer->wire) ||
        now_us - peer->scan_us < patience_us) {
        return;
    }
    if (tree_zxid(*leader->deps.tree) != history_commit_zxid(leader->deps.history)) {
        return; /* this step's commits are not applied yet: retry later */
    }
    sync_scan_end(leader, peer);
    if (peer->scan_decided) {
        zab_peer_drop(leader, fx, peer, REASON_LOG_SCAN_TIMEOUT);
    } else {
        sync_snap(leader, fx, peer, now_us);
    }
}

void zab_sync_continue(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                       uint64_t now_us)
{
    if (peer->phase == ZAB_PEER_SNAP) {
        sync_stream(leader, fx, peer, now_us);
    } else if (peer->phase == ZAB_PEER_SCAN) {
        sync_scan(leader, fx, peer, now_us);
    }
}
