#include "protocol/zab/zab_learner.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/store/store_aside.h"
#include "protocol/store/store_keep.h"
#include "protocol/trace.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/zab/zab_adopt.h"
#include "protocol/zab/zab_dial.h"
#include "protocol/zab/zab_resync.h"
#include "tree/txn.h"

static uint64_t learner_tick_us(const struct zab_learner *learner)
{
    return config_us(learner->deps.config->tick_ms);
}

static uint64_t learner_patience_us(const struct zab_learner *learner)
{
    const struct config *config = learner->deps.config;

    return config_patience_us(config, config->init_ticks, learner->timeouts);
}

static uint64_t learner_limit_us(const struct zab_learner *learner)
{
    return learner->phase >= LEARNER_UPTODATE
               ? learner_tick_us(learner) * (uint64_t)learner->deps.config->sync_ticks
               : learner_patience_us(learner);
}

/* ---- lifecycle ---- */

void zab_learner_init(struct zab_learner *learner, const struct zab_deps *deps,
                      const struct tree_options *options, uint32_t conn_first, uint32_t conn_count)
{
    ENSURE(conn_count >= 16 && conn_first < CONN_ACCEPTED - conn_count);
    *learner = (struct zab_learner){.deps = *deps,
                                    .tree_options = *options,
                                    .phase = LEARNER_IDLE,
                                    .conn = conn_first,
                                    .conn_first = conn_first,
                                    .conn_count = conn_count,
                                    .master = -1,
                                    .next_leader = -1};
    bytes_init(&learner->config, deps->mem);
}

static void learner_leave(struct zab_learner *learner, enum reason why)
{
    ENSURE(learner->phase != LEARNER_IDLE);
    ENSURE(why != REASON_NONE);
    if (learner->phase != LEARNER_LEFT) {
        learner->phase = LEARNER_LEFT;
        learner->left_why = why;
    }
}

void zab_learner_give_up(struct zab_learner *learner, enum reason why)
{
    learner_leave(learner, why);
}

/* Leave because of the packet that has just arrived; `violates`: see zab_faulty.h. */
static void learner_reject(struct zab_learner *learner, enum reason why, bool violates)
{
    learner->violated = violates;
    learner_leave(learner, why);
}

uint64_t zab_learner_back_off(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    struct zab_suspect sender = {.sid = learner->master == -1 ? learner->leader : learner->master};
    uint64_t rejoin_us = zab_rejoins_count(&learner->rejoins, learner->leader, now_us);
    uint64_t until_us;

    if (learner->violated) {
        zab_faulty_count(&learner->faulty, fx, sender, learner->left_why, now_us);
    }
    until_us = zab_faulty_until_us(&learner->faulty, sender);
    return MAX(until_us, rejoin_us);
}

/* Leave if zab_dial has returned a reason to give up. */
static void learner_leave_if(struct zab_learner *learner, enum reason why)
{
    if (why != REASON_NONE) {
        learner_leave(learner, why);
    }
}

/* With syncEnabled=false an observer keeps transactions only in memory, unless the next membership
 * makes it a voter: then its acknowledgements already count. */
static bool learner_may_forget(const struct zab_learner *learner)
{
    const struct membership *seen = learner->deps.members->ensemble.seen;

    return learner->observer && !learner->deps.config->sync_enabled &&
           (seen == NULL || !membership_is_voter(seen, learner->deps.sid));
}

void zab_learner_start(struct zab_learner *learner, struct fx *fx, uint64_t now_us, int64_t leader,
                       bool observer)
{
    ENSURE(learner->phase == LEARNER_IDLE);
    ENSURE(history_pending_count(learner->deps.history) == 0);
    ENSURE(leader != learner->deps.sid);
    ENSURE(learner->stream == NULL);
    learner->phase = LEARNER_CONNECT;
    learner->left_why = REASON_NONE;
    learner->violated = false;
    learner->snap_zxid = -1;
    learner->observer = observer;
    learner->leader = leader;
    learner->tree_broken = false;
    learner->memory_only = learner_may_forget(learner);
    learner->unlogged = false;
    learner->stream_ended = false;
    learner->throttled = false;
    learner->connected = false;
    learner->dialing = false;
    learner->displaced = false;
    learner->reassigned = false;
    learner->next_leader = -1;
    bytes_clear(&learner->config);
    learner_leave_if(learner, zab_dial_begin(learner, fx, now_us));
}

void zab_learner_stop(struct zab_learner *learner, struct fx *fx)
{
    if (learner->phase == LEARNER_IDLE) {
        return;
    }
    zab_link_drop(&learner->wire);
    if (learner->connected || learner->dialing) {
        fx_close(fx, learner->conn, false);
    }
    image_reader_drop(learner->stream);
    learner->stream = NULL;
    learner->connected = false;
    learner->dialing = false;
    learner->phase = LEARNER_IDLE;
}

bool zab_learner_owns(const struct zab_learner *learner, uint32_t conn)
{
    return conn == learner->conn && (learner->connected || learner->dialing);
}

/* Stop reading from the leader until learner_resume, so that the disk can catch up. No deadline
 * runs meanwhile: the next attempt would need the same disk. */
static void learner_wait(struct zab_learner *learner, struct fx *fx, enum zab_learner_phase phase)
{
    ENSURE(phase > learner->phase); /* phases only advance */
    learner->phase = phase;
    learner->deadline_us = WAKE_NEVER;
    if (!learner->throttled) {
        learner->throttled = true;
        fx_throttle(fx, learner->conn, true);
    }
}

static void learner_resume(struct zab_learner *learner, struct fx *fx, enum zab_learner_phase phase,
                           uint64_t now_us)
{
    ENSURE(phase > learner->phase);
    ENSURE(learner->throttled);
    learner->phase = phase;
    learner->deadline_us = now_us + learner_limit_us(learner);
    if (learner->throttled) {
        learner->throttled = false;
        fx_throttle(fx, learner->conn, false);
    }
}

void zab_learner_send(struct zab_learner *learner, struct fx *fx, const struct bytes *packet)
{
    if (packet->failed) {
        fx->failed = true;
        return;
    }
    if (learner->connected) {
        zab_link_send_ahead(&learner->wire, fx, fx_copy(fx, bytes_span(packet)));
    }
}

void zab_learner_forward(struct zab_learner *learner, struct fx *fx, const struct bytes *packet)
{
    if (learner->connected) {
        zab_link_send_out(&learner->wire, fx, packet);
    }
}

/* ---- a backlog in memory ---- */

/* Reloading reads the log since the last snapshot. This many bytes in a microsecond suit a disk
 * that is slow, because the server has no measurement of its reads. */
#define REPLAY_BYTES_PER_US 32u

void zab_learner_weigh_backlog(struct zab_learner *learner, struct fx *fx)
{
    const struct store_backlog backlog = store_get_backlog(learner->deps.store);
    const struct zab_pace pace = {
        .bytes = backlog.batch_bytes, .us = backlog.batch_us, .gap_us = backlog.batch_us};
    const uint64_t replay_us = backlog.replay_bytes / REPLAY_BYTES_PER_US;
    const uint64_t backlog_us = backlog.batches * backlog.batch_us;

    if (learner->phase != LEARNER_LEFT || learner->tree_broken || backlog_us <= replay_us ||
        !learner->deps.config->resync_needed_followers ||
        backlog_us - replay_us <=
            zab_discard_us(learner->deps.config, *learner->deps.tree, &pace)) {
        return;
    }
    fx_trace(fx, TRACE_DISCARDS, (uint64_t)store_durable_zxid(learner->deps.store),
             backlog_us / 1000u, 0, span_make(NULL, 0));
    learner->unlogged = true;
    learner->wants_all = true; /* a DIFF would bring the same backlog again */
}

/* ---- registration ---- */

void zab_learner_on_opened(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    struct wire_learner info = {
        .form = LEARNER_FULL,
        .sid = learner->deps.sid,
        .protocol_version = WIRE_LEARNER_VERSION,
        .config_version = (int64_t)learner->deps.ensemble->committed->version,
        .extended = true,
        .silence_ms = (int32_t)(config_leader_silence_us(learner->deps.config) / 1000u)};
    struct bytes *out;

    if (learner->phase != LEARNER_CONNECT) {
        return;
    }
    zab_link_init(&learner->wire, learner->deps.mem, learner->deps.config, learner->conn);
    learner->connected = true;
    learner->dialing = false;
    out = fx_out(fx);
    wire_learner_put(out, learner->observer ? PACKET_OBSERVERINFO : PACKET_FOLLOWERINFO,
                     zxid_make(store_accepted_epoch(learner->deps.store), 0), &info);
    zab_learner_send(learner, fx, out);
    learner->phase = LEARNER_REGISTER;
    learner->deadline_us = now_us + learner_patience_us(learner);
}

static void learner_leave_closed(struct zab_learner *learner)
{
    learner_leave(learner,
                  learner->master == -1 ? REASON_LEADER_CLOSED : REASON_OBSERVER_MASTER_CLOSED);
}

/* Leaving discards a snapshot that is not installed yet. If the leader has lost patience with this
 * server's disk, every later attempt would end in the same way. A snapshot that has only just begun
 * is cheap to get again, and an election should not wait for it. */
static bool learner_keeps_snapshot(const struct zab_learner *learner, uint64_t now_us)
{
    return learner->phase == LEARNER_INSTALL &&
           now_us - learner->snap_us >= learner_tick_us(learner) / 2;
}

void zab_learner_on_closed(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    learner->connected = false;
    learner->dialing = false;
    if (learner->phase == LEARNER_REGISTER) {
        /* A proxy accepts a connection that its target refuses, and then closes it. */
        zab_link_drop(&learner->wire);
        learner->phase = LEARNER_CONNECT;
    }
    if (learner->phase == LEARNER_CONNECT) {
        learner_leave_if(learner, zab_dial_failed(learner, fx, now_us));
    } else if (!learner_keeps_snapshot(learner, now_us)) {
        learner_leave_closed(learner);
    }
}

/* The end of this server's history, by which the leader chooses DIFF, TRUNC or SNAP. A zxid below
 * all others makes it send the whole tree (Apache's, too: LearnerHandler.syncFollower). It must not
 * be -1: then the server would not count for the quorum. */
static int64_t learner_last_zxid(const struct zab_learner *learner)
{
    if (!store_is_trusted(learner->deps.store)) {
        return store_promised_zxid(learner->deps.store) < 0 ? -1 : -2;
    }
    return learner->wants_all ? -2 : history_last_zxid(learner->deps.history);
}

/* The epoch of this server's history, which the leader compares with its own. After data loss it is
 * not currentEpoch, which may be later than the epoch of every server that could supply a tree. */
static int32_t learner_state_epoch(const struct store *store)
{
    int64_t promised = store_promised_zxid(store);

    if (store_is_empty(store)) {
        return 0; /* as in its vote */
    }
    return (int32_t)(promised < 0 ? store_current_epoch(store) : zxid_epoch(promised));
}

/* A promise forbids acknowledgements in earlier epochs, and an observer without a pending vote
 * gives none that count. So only its history limits the leaders that it may follow. */
static int64_t learner_least_epoch(const struct zab_learner *learner)
{
    const struct store *store = learner->deps.store;
    const int64_t last = history_last_zxid(learner->deps.history);

    if (!learner->observer || ensemble_is_voter(learner->deps.ensemble, learner->deps.sid) ||
        !store_is_trusted(store)) {
        return store_accepted_epoch(store);
    }
    return MAX(zxid_epoch(last), store_current_epoch(store));
}

static void learner_on_leaderinfo(struct zab_learner *learner, struct fx *fx,
                                  const struct wire_packet *packet)
{
    struct store *store = learner->deps.store;
    int64_t epoch = zxid_epoch(packet->zxid);
    int32_t current = -1;
    struct bytes *out;

    if (packet->type != PACKET_LEADERINFO || packet->zxid < 0) {
        learner_leave(learner, REASON_EXPECTED_LEADERINFO);
        return;
    }
    if (epoch < learner_least_epoch(learner)) {
        learner_leave(learner, REASON_LEADER_EPOCH_LOWER);
        return;
    }
    if (!epoch_is_credible(epoch, store_accepted_epoch(store))) {
        learner_leave(learner, REASON_LEADER_EPOCH_IMPLAUSIBLE);
        return;
    }
    /* An epoch is promised only once, since two leaders may choose the same number. A repeated
     * LEADERINFO is answered with -1, which lets this server join but does not count as a
     * promise. So is the first one, if an empty member must not count. */
    if (epoch > store_accepted_epoch(store)) {
        current = learner->promise == ZAB_PROMISE_NONE ? -1 : learner_state_epoch(store);
        if (learner->promise != ZAB_PROMISE_FULL) {
            store_stay_empty(store, fx);
        }
        store_set_accepted_epoch(store, fx, epoch); /* durable before the ACKEPOCH below leaves */
    }
    learner->epoch = epoch;
    learner->marks_offered = wire_leaderinfo_marks(packet->data);
    out = fx_out(fx);
    wire_int_put(out, PACKET_ACKEPOCH, learner_last_zxid(learner), current);
    zab_learner_send(learner, fx, out);
    learner->phase = LEARNER_SYNC_START;
}

/* ---- synchronisation ---- */

static void learner_begin_stream(struct zab_learner *learner, int64_t zxid)
{
    struct tree **tree = learner->deps.tree;

    ENSURE(learner->stream == NULL);
    ENSURE(zxid >= 0);
    ENSURE(zxid_epoch(zxid) <= learner->epoch);
    store_await_tree(learner->deps.store);
    tree_drop(*tree);
    learner->tree_broken = true;
    *tree = tree_make_bare(learner->deps.mem, &learner->tree_options);
    if (*tree != NULL) {
        learner->stream = image_reader_make(learner->deps.mem, *tree, IMAGE_STREAM, TXN_BYTES_MAX);
    }
    if (*tree == NULL || learner->stream == NULL) {
        learner_leave(learner, REASON_SNAP_NO_MEMORY);
        return;
    }
    learner->snap_zxid = zxid;
    learner->stream_ended = false;
    learner->phase = LEARNER_STREAM;
}

static void learner_on_sync_start(struct zab_learner *learner, struct fx *fx,
                                  const struct wire_packet *packet)
{
    if (learner->wants_all && packet->type != PACKET_SNAP) {
        learner_leave(learner, REASON_EXPECTED_SNAP);
        return;
    }
    if (!store_offer_lineage(learner->deps.store, packet->data) &&
        (packet->type == PACKET_DIFF || packet->type == PACKET_TRUNC)) {
        learner->wants_all = true;
        learner_leave(learner, REASON_LINEAGE_DIFFERS);
        return;
    }
    switch (packet->type) {
    case PACKET_DIFF:
        store_adopt_lineage(learner->deps.store, fx);
        learner->phase = LEARNER_SYNC;
        return;
    case PACKET_TRUNC:
        if (packet->zxid < 0 || packet->zxid > history_last_zxid(learner->deps.history)) {
            learner_reject(learner, REASON_TRUNC_OUT_OF_RANGE, true);
            return;
        }
        learner_wait(learner, fx, LEARNER_TRUNCATE);
        store_truncate(learner->deps.store, fx, packet->zxid);
        return;
    case PACKET_SNAP:
        if (packet->zxid < 0 || zxid_epoch(packet->zxid) > learner->epoch) {
            learner_leave(learner, REASON_SNAP_BAD_ZXID);
            return;
        }
        learner_begin_stream(learner, packet->zxid);
        return;
    default:
        learner_leave(learner, REASON_EXPECTED_SYNC);
        return;
    }
}

/* Install the received tree, and warn if the store keeps the old files. */
static void learner_install(struct zab_learner *learner, struct fx *fx)
{
    int64_t presumed = store_get_presumed_zxid(learner->deps.store, learner->snap_zxid);
    int64_t replaced;
    char buffer[24];
    struct text committed;

    store_install(learner->deps.store, fx);
    if (!store_sets_aside(learner->deps.store, &replaced)) {
        return;
    }
    text_init(&committed, buffer, sizeof(buffer));
    if (presumed > 0) {
        text_str(&committed, "0x");
        text_hex(&committed, (uint64_t)presumed);
    }
    fx_trace(fx, TRACE_OVERWRITES, (uint64_t)learner->deps.sid, (uint64_t)replaced,
             (uint64_t)learner->snap_zxid, span_make(buffer, committed.len));
}

/* Parse the signature after the tree, ustring "BenWasHere". Returns the bytes consumed, or 0 if it
 * is incomplete. */
static size_t learner_on_mark(struct zab_learner *learner, struct fx *fx, struct span input)
{
    struct reader reader;
    struct span mark;

    ENSURE(learner->tree_broken);
    ENSURE(learner->stream == NULL);
    reader_init(&reader, input, 64);
    mark = reader_ustring(&reader, NULL);
    if (reader.err == ERR_SHORT && reader_left(&reader) < 64) {
        return 0;
    }
    if (reader.err != ERR_OK || !span_is(mark, WIRE_SNAP_SIGNATURE)) {
        learner_leave(learner, REASON_SNAP_BAD_SIGNATURE);
        return 0;
    }
    history_reset(learner->deps.history, learner->snap_zxid);
    zab_adopt_history(learner, fx, MEMBERS_STREAMED);
    learner_wait(learner, fx, LEARNER_INSTALL);
    learner_install(learner, fx);
    return reader.pos;
}

static size_t learner_on_stream(struct zab_learner *learner, struct fx *fx, struct span input,
                                uint64_t now_us)
{
    size_t taken = 0;
    bool done = false;
    enum err err;

    learner->deadline_us = now_us + learner_patience_us(learner);
    if (learner->stream_ended) {
        return learner_on_mark(learner, fx, input);
    }
    ENSURE(learner->stream != NULL);
    err = image_reader_feed(learner->stream, input, &taken, &done);
    if (err == ERR_OK && done) {
        err = image_reader_end(learner->stream, learner->snap_zxid);
        image_reader_drop(learner->stream);
        learner->stream = NULL;
        learner->stream_ended = true;
    }
    if (err != ERR_OK) {
        learner_leave(learner, err == ERR_MEMORY ? REASON_SNAP_NO_MEMORY : REASON_SNAP_MALFORMED);
        return 0;
    }
    return taken;
}

/* ---- broadcast ---- */

/* A proposal does not follow the history. Apache's followers tolerate gaps, and its observers
 * repetitions. */
static void learner_on_disorder(struct zab_learner *learner, int64_t zxid)
{
    int64_t last = history_last_zxid(learner->deps.history);
    bool synced = learner->phase > LEARNER_SYNC;

    if (last == learner->snap_zxid) {
        /* The snapshot may have a wrong zxid. Once the ensemble has reached that zxid, a leader
         * would send DIFF, and this server would keep a different tree forever. */
        learner->wants_all = true;
    }
    learner_reject(learner, REASON_PROPOSAL_OUT_OF_ORDER,
                   synced && zxid <= last && !learner->observer);
}

/* Append a transaction to the history and the log, but only if recovery can decode it. */
static bool learner_log(struct zab_learner *learner, struct fx *fx, int64_t zxid, struct span bytes)
{
    struct history_txn *entry;
    struct txn txn;
    enum err err = txn_decode(bytes, &txn);

    ENSURE(!learner->tree_broken); /* a received tree is installed before anything is logged */
    if (err == ERR_OK && (txn.header.zxid != zxid || zxid_epoch(zxid) > learner->epoch)) {
        err = ERR_FORMAT;
    }
    if (err == ERR_OK) {
        enum reason why = zab_adopt_logged(learner, fx, &txn);
        if (why != REASON_NONE) {
            learner_leave(learner, why);
            return false;
        }
        err = history_push(learner->deps.history, bytes, &entry);
    }
    if (err == ERR_OK) {
        if (!learner->observer) { /* an observer receives only commits */
            metrics_count(learner->deps.metrics, METRIC_PROPOSALS_RECEIVED, 1);
            metrics_spread_since(learner->deps.metrics, METRIC_PROPOSAL_MS, entry->time_ms);
        }
        if (learner->memory_only) {
            learner->unlogged = true;
        } else {
            err = store_append(learner->deps.store, entry->zxid, entry->bytes);
        }
    }
    if (err == ERR_ORDER) {
        learner_on_disorder(learner, zxid);
    } else if (err != ERR_OK) {
        learner_leave(learner,
                      err == ERR_MEMORY ? REASON_PROPOSAL_NO_MEMORY : REASON_PROPOSAL_MALFORMED);
    }
    return err == ERR_OK;
}

/* A commit that comes too early proves nothing: a packet before it may have been lost. */
static void learner_on_wrong_commit(struct zab_learner *learner, int64_t zxid)
{
    learner_reject(learner, REASON_COMMIT_OUT_OF_ORDER,
                   learner->phase == LEARNER_ACTIVE &&
                       zxid <= history_commit_zxid(learner->deps.history));
}

static void learner_commit(struct zab_learner *learner, int64_t zxid)
{
    struct history_txn *entry;

    if (history_pending_count(learner->deps.history) == 0) {
        return; /* Apache ignores these too */
    }
    if (history_commit(learner->deps.history, zxid, &entry) != ERR_OK) {
        learner_on_wrong_commit(learner, zxid);
        return;
    }
    metrics_count(learner->deps.metrics, METRIC_COMMITS_RECEIVED, 1);
    metrics_spread_since(learner->deps.metrics, METRIC_COMMIT_PROPAGATION_MS, entry->time_ms);
}

/* COMMITANDACTIVATE, and the second half of INFORMANDACTIVATE. */
static void learner_activate(struct zab_learner *learner, struct fx *fx, int64_t zxid,
                             int64_t leads)
{
    struct history_txn *entry;
    enum reason why;

    if (history_commit(learner->deps.history, zxid, &entry) != ERR_OK) {
        learner_on_wrong_commit(learner, zxid);
        return;
    }
    why = zab_adopt_activated(learner, fx, entry, leads);
    if (why != REASON_NONE) {
        learner_leave(learner, why);
    }
}

static void learner_on_activate(struct zab_learner *learner, struct fx *fx,
                                const struct wire_packet *packet, struct zab_event *event)
{
    struct span txn;
    int64_t leads;

    if (wire_activate_decode(packet->data, &leads, &txn) != ERR_OK) {
        learner_leave(learner, REASON_ACTIVATE_MALFORMED);
    } else if (packet->type == PACKET_COMMITANDACTIVATE ||
               learner_log(learner, fx, packet->zxid, txn)) {
        learner_activate(learner, fx, packet->zxid, leads);
        event->kind = ZAB_ACTIVATED;
        event->zxid = packet->zxid;
        event->leads = leads;
    }
}

/* The history keeps only so many committed transactions, and a slow disk can be further behind.
 * Their zxids are consecutive within the leader's epoch. */
static void learner_ack_trimmed(struct zab_learner *learner, struct bytes *out, int64_t durable)
{
    int64_t trimmed = learner->deps.history->base_zxid;
    int64_t last = MIN(trimmed, durable);
    int64_t start = zxid_make(learner->epoch, 0);

    for (int64_t zxid = MAX(learner->acked, start); zxid < last;) {
        learner->acked = ++zxid;
        wire_packet_put(out, PACKET_ACK, zxid, span_make(NULL, 0));
    }
}

/* ACK every proposal that has become durable, one packet each, as Apache's leader counts them. */
static void learner_ack(struct zab_learner *learner, struct fx *fx)
{
    const struct history *history = learner->deps.history;
    int64_t durable = store_durable_zxid(learner->deps.store);
    struct bytes *out;
    const struct history_txn *entry;

    ENSURE(learner->phase == LEARNER_ACTIVE);
    ENSURE(learner->observer || !learner->memory_only); /* only logged proposals are acknowledged */
    if (durable <= learner->acked) {
        return;
    }
    if (learner->observer) {
        learner->acked = durable;
        return;
    }
    out = fx_out(fx);
    learner_ack_trimmed(learner, out, durable);
    for (uint64_t i = history_after(history, learner->acked);
         (entry = history_at(history, i)) != NULL && entry->zxid <= durable; i++) {
        ENSURE(entry->zxid > learner->acked);
        wire_packet_put(out, PACKET_ACK, entry->zxid, span_make(NULL, 0));
        metrics_spread_since(learner->deps.metrics, METRIC_ACK_CREATION_MS, entry->time_ms);
        learner->acked = entry->zxid;
    }
    if (out->len > 0) {
        fx_trace(fx, TRACE_ACK, (uint64_t)learner->acked, 0, 0, span_make(NULL, 0));
        zab_learner_send(learner, fx, out);
    }
}

/* NEWLEADER: once everything received is durable, persist the epoch and then acknowledge. */
static void learner_try_flushed(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    struct store *store = learner->deps.store;
    struct bytes *out;

    ENSURE(learner->phase == LEARNER_FLUSH);
    ENSURE(!learner->tree_broken);
    ENSURE(learner->flush_zxid == history_last_zxid(learner->deps.history));
    if (store_state(store) != STORE_READY ||
        (!learner->memory_only && store_durable_zxid(store) < learner->flush_zxid)) {
        return;
    }
    /* currentEpoch means that the history with which this epoch began is on disk. */
    if (!learner->memory_only) {
        store_set_current_epoch(store, fx, learner->epoch);
    }
    learner->marks = zab_marks_of(learner->epoch, learner->marks_offered);
    fx_trace(fx, TRACE_SYNC_DONE, (uint64_t)learner->leader, (uint64_t)learner->flush_zxid,
             (uint64_t)learner->epoch, span_make(NULL, 0));
    out = fx_out(fx);
    wire_packet_put(out, PACKET_ACK, zxid_make(learner->epoch, 0), span_make(NULL, 0));
    zab_learner_send(learner, fx, out);
    learner->acked = history_commit_zxid(learner->deps.history);
    learner_resume(learner, fx, LEARNER_UPTODATE, now_us);
}

static void learner_on_newleader(struct zab_learner *learner, struct fx *fx,
                                 const struct wire_packet *packet, uint64_t now_us)
{
    enum reason why;

    if (learner->phase != LEARNER_SYNC || packet->zxid != zxid_make(learner->epoch, 0)) {
        learner_reject(learner, REASON_NEWLEADER_UNEXPECTED, true);
        return;
    }
    why = zab_adopt_newleader(learner, fx, packet->data);
    if (why == REASON_NONE && learner->memory_only && !learner_may_forget(learner)) {
        why = REASON_OBSERVER_PROMOTED;
    }
    if (why != REASON_NONE) {
        learner_leave(learner, why);
        return;
    }
    learner->flush_zxid = history_last_zxid(learner->deps.history);
    learner_wait(learner, fx, LEARNER_FLUSH);
    learner_try_flushed(learner, fx, now_us);
}

static void learner_on_uptodate(struct zab_learner *learner, struct fx *fx,
                                const struct wire_packet *packet)
{
    struct bytes *out;
    enum reason why;
    uint32_t flags;

    if (learner->phase != LEARNER_UPTODATE) {
        learner_reject(learner, REASON_UPTODATE_UNEXPECTED, learner->phase == LEARNER_ACTIVE);
        return;
    }
    why = zab_adopt_uptodate(learner, fx);
    if (why != REASON_NONE) {
        learner_leave(learner, why);
        return;
    }
    flags = packet->data.len >= WIRE_UPTODATE_BYTES ? packet->data.at[sizeof(uint64_t)] : 0u;
    learner->confirms = (flags & WIRE_UPTODATE_CONFIRMS) != 0;
    learner->keeps_clients = learner->confirms && (flags & WIRE_UPTODATE_MARKS) != 0;
    learner->asked_zxid = learner->keeps_clients ? (int64_t)peek_u64(packet->data.at) : 0;
    if (learner->keeps_clients && learner->marks.from > learner->epoch) {
        learner->marks.from = learner->epoch; /* an observer master says it only here */
    }
    if (zxid_counter(learner->asked_zxid) == 0) {
        learner->asked_zxid = 0; /* nothing was proposed in this epoch yet */
    }
    learner->phase = LEARNER_ACTIVE;
    out = fx_out(fx);
    wire_packet_put(out, PACKET_ACK, zxid_make(learner->epoch, 0), span_make(NULL, 0));
    zab_learner_send(learner, fx, out);
    learner_ack(learner, fx);
}

/* Packets that only a serving server can handle; true when it was one. */
static bool learner_on_service(struct zab_learner *learner, const struct wire_packet *packet,
                               struct zab_event *event)
{
    switch (packet->type) {
    case PACKET_PING:
        if (learner->phase == LEARNER_ACTIVE) {
            event->kind = ZAB_PING;
            event->zxid = packet->zxid;
        }
        return true;
    case PACKET_REVALIDATE:
        if (wire_revalidated_decode(packet->data, &event->revalidate) != ERR_OK) {
            learner_leave(learner, REASON_LEADER_REVALIDATE_MALFORMED);
        } else if (learner->phase == LEARNER_ACTIVE) {
            event->kind = ZAB_VALIDITY;
        }
        return true;
    case PACKET_SYNC:
        if (learner->phase == LEARNER_ACTIVE) {
            event->kind = ZAB_SYNCED;
        }
        return true;
    case PACKET_CONFIRM:
        if (learner->phase == LEARNER_ACTIVE) {
            event->kind = packet->zxid == WIRE_CONFIRM_REFUSALS ? ZAB_REFUSED : ZAB_CONFIRMED;
            event->bytes = packet->data;
        }
        return true;
    default:
        return false;
    }
}

/* Apache's leader begins to queue transactions before it reads the zxid for SNAP, so it may repeat
 * some that the snapshot contains. Source: LearnerHandler.run. */
static bool learner_has_in_snapshot(const struct zab_learner *learner,
                                    const struct wire_packet *packet)
{
    return learner->phase == LEARNER_SYNC && packet->zxid <= learner->snap_zxid &&
           (packet->type == PACKET_PROPOSAL || packet->type == PACKET_COMMIT ||
            packet->type == PACKET_INFORM || packet->type == PACKET_COMMITANDACTIVATE ||
            packet->type == PACKET_INFORMANDACTIVATE);
}

static void learner_on_traffic(struct zab_learner *learner, struct fx *fx,
                               const struct wire_packet *packet, struct zab_event *event,
                               uint64_t now_us)
{
    ENSURE(learner->phase == LEARNER_SYNC || learner->phase == LEARNER_UPTODATE ||
           learner->phase == LEARNER_ACTIVE);
    if (learner_on_service(learner, packet, event) || learner_has_in_snapshot(learner, packet)) {
        return;
    }
    switch (packet->type) {
    case PACKET_PROPOSAL:
        learner_log(learner, fx, packet->zxid, packet->data);
        return;
    case PACKET_COMMIT:
        learner_commit(learner, packet->zxid);
        return;
    case PACKET_INFORM:
        if (learner_log(learner, fx, packet->zxid, packet->data)) {
            learner_commit(learner, packet->zxid);
        }
        return;
    case PACKET_COMMITANDACTIVATE:
    case PACKET_INFORMANDACTIVATE:
        learner_on_activate(learner, fx, packet, event);
        return;
    case PACKET_NEWLEADER:
        learner_on_newleader(learner, fx, packet, now_us);
        return;
    case PACKET_UPTODATE:
        learner_on_uptodate(learner, fx, packet);
        return;
    default:
        learner_leave(learner, REASON_LEADER_PACKET_UNEXPECTED);
        return;
    }
}

size_t zab_learner_on_packet(struct zab_learner *learner, struct fx *fx, uint64_t now_us,
                             struct span input, struct zab_event *event)
{
    struct wire_packet packet;
    size_t used = 0;
    enum err err;

    *event = (struct zab_event){.kind = ZAB_NOTHING, .conn = learner->conn};
    if (learner->throttled || learner->phase == LEARNER_LEFT || learner->phase == LEARNER_IDLE ||
        input.len == 0) {
        return 0;
    }
    if (learner->phase == LEARNER_STREAM) {
        return learner_on_stream(learner, fx, input, now_us);
    }
    err = wire_packet_next(input, TXN_BYTES_MAX, &packet, &used);
    if (err == ERR_SHORT) {
        if (zab_link_on_partial(&learner->wire, input.len)) {
            learner->deadline_us = now_us + learner_limit_us(learner);
        }
        return 0;
    }
    if (err != ERR_OK) {
        learner_leave(learner, REASON_LEADER_PACKET_MALFORMED);
        return 0;
    }
    ENSURE(used <= input.len);
    zab_link_on_packet(&learner->wire, now_us);
    if (learner->phase == LEARNER_REGISTER) {
        learner_on_leaderinfo(learner, fx, &packet);
    } else if (learner->phase == LEARNER_SYNC_START) {
        learner->snap_us = now_us;
        learner_on_sync_start(learner, fx, &packet);
    } else {
        learner_on_traffic(learner, fx, &packet, event, now_us);
    }
    /* A leader whose timers have stopped still replies to CONFIRM, but has to be replaced. */
    if (!learner->throttled && packet.type != PACKET_CONFIRM) {
        learner->deadline_us = now_us + learner_limit_us(learner);
    }
    return used;
}

void zab_learner_on_store(struct zab_learner *learner, struct fx *fx, uint32_t events,
                          uint64_t now_us)
{
    switch (learner->phase) {
    case LEARNER_TRUNCATE:
        if ((events & STORE_TRUNCATED) != 0) {
            store_adopt_lineage(learner->deps.store, fx);
            zab_adopt_history(learner, fx, MEMBERS_TRUNCATED);
            learner_resume(learner, fx, LEARNER_SYNC, now_us);
        } else if ((events & STORE_NO_TRUNC) != 0) {
            learner->wants_all = true;
            learner_leave(learner, REASON_TRUNC_FAILED);
        }
        return;
    case LEARNER_INSTALL:
        if ((events & STORE_INSTALLED) != 0) {
            learner->tree_broken = false;
            learner->wants_all = false;
            zab_adopt_history(learner, fx, MEMBERS_INSTALLED);
            if (learner->connected) {
                learner_resume(learner, fx, LEARNER_SYNC, now_us);
            } else {
                learner_leave_closed(learner); /* the next attempt needs only a DIFF */
            }
        }
        return;
    case LEARNER_FLUSH:
        learner_try_flushed(learner, fx, now_us);
        return;
    case LEARNER_ACTIVE:
        learner_ack(learner, fx);
        return;
    case LEARNER_IDLE:
    case LEARNER_CONNECT:
    case LEARNER_REGISTER:
    case LEARNER_SYNC_START:
    case LEARNER_STREAM:
    case LEARNER_SYNC:
    case LEARNER_UPTODATE:
    case LEARNER_LEFT:
        return;
    }
}

/* ---- time ---- */

void zab_learner_on_time(struct zab_learner *learner, struct fx *fx, uint64_t now_us)
{
    if (learner->phase == LEARNER_CONNECT) {
        learner_leave_if(learner, zab_dial_on_time(learner, fx, now_us));
    } else if (learner->phase != LEARNER_IDLE && learner->phase != LEARNER_LEFT &&
               now_us >= learner->deadline_us) {
        learner_leave(learner, REASON_LEADER_TIMEOUT);
    }
}

uint64_t zab_learner_wake_us(const struct zab_learner *learner)
{
    switch (learner->phase) {
    case LEARNER_IDLE:
    case LEARNER_LEFT:
        return WAKE_NEVER;
    case LEARNER_CONNECT:
        return zab_dial_wake_us(learner);
    default:
        return learner->deadline_us;
    }
}
