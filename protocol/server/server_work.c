/* server_work.c - the path of requests and transactions through a server that has a role. */
#include "base/ensure.h"
#include "protocol/config/budget.h"
#include "protocol/namespaces.h"
#include "protocol/server/server_state.h"
#include "protocol/wire/wire_quorum.h"

/* Number of transactions to prefetch at once, in trees that do not fit into the CPU caches. */
#define SERVER_AHEAD       16u
#define SERVER_AHEAD_NODES 10000u

/* ---- from requests to transactions ---- */

void server_halt_out_of_memory(struct fx *fx)
{
    fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
}

bool server_is_in_charge(const struct server *server)
{
    return server_is_serving(server) && server->prep != NULL &&
           (server->role == ROLE_STANDALONE ||
            (server->leader.phase == LEADER_BROADCAST && !server->leader.handing_over));
}

static int64_t server_next_zxid(struct server *server)
{
    if (server->role == ROLE_STANDALONE) {
        int64_t last = history_last_zxid(&server->history);
        /* Standalone, a new epoch needs no election. (epoch, 0) is never a transaction. */
        return zxid_counter(last) >= server->config.counter_max ? zxid_make(zxid_epoch(last) + 1, 1)
                                                                : last + 1;
    }
    /* The leader may have retired earlier in this step, since one step can expire several
     * sessions. */
    return server->leader.phase == LEADER_BROADCAST ? zab_leader_next_zxid(&server->leader) : 0;
}

static enum err server_log_alone(struct server *server, struct fx *fx)
{
    struct history_txn *entry;
    enum err err = history_push(&server->history, bytes_span(&server->txn), &entry);

    ENSURE(server->role == ROLE_STANDALONE);
    if (err == ERR_OK) {
        err = store_append(server->store, entry->zxid, entry->bytes);
    }
    if (err == ERR_OK) {
        history_trace(&server->history, fx, TRACE_PROPOSE, entry, (uint64_t)entry->session);
    }
    return err;
}

static void server_trace_excess(struct fx *fx, const struct quota_excess *excess)
{
    uint64_t how =
        (excess->in_bytes ? QUOTA_TRACE_BYTES : 0u) | (excess->hard ? QUOTA_TRACE_REFUSED : 0u);

    fx_trace(fx, TRACE_QUOTA_EXCEEDED, (uint64_t)excess->used, (uint64_t)excess->limit, how,
             fx_copy(fx, excess->path));
}

void server_execute(struct server *server, struct fx *fx, const struct input *in,
                    const struct request *request)
{
    int64_t zxid = server_next_zxid(server);
    struct prep_stamp stamp = {.zxid = zxid, .wall_ms = in->wall_ms, .now_us = in->mono_us};
    const struct server_limit limit = server_limit_get(server);
    uint64_t pending;
    enum err err;

    if (zxid == 0) {
        return; /* the leader retires: the request is lost with the connection it came on */
    }
    ENSURE(server->prep !=
           NULL); /* only a serving leader or standalone server makes transactions */
    bytes_clear(&server->txn);
    pending = prep_pending(server->prep);
    prep_set_tree_limit(server->prep, limit.bytes);
    err = prep_request(server->prep, request, &stamp, &server->txn);
    if (err == ERR_OK && prep_last_excess(server->prep) != NULL) {
        server_trace_excess(fx, prep_last_excess(server->prep));
        if (prep_last_excess(server->prep)->hard) {
            namespace_exceeded(&server->metrics, prep_last_excess(server->prep)->path);
        }
    }
    metrics_count(&server->metrics, METRIC_REQUESTS_PREPARED, 1);
    metrics_count(&server->metrics, METRIC_CHANGES_QUEUED, prep_pending(server->prep) - pending);
    if (err == ERR_OK && !server->txn.failed) {
        err = server->role == ROLE_STANDALONE
                  ? server_log_alone(server, fx)
                  : zab_leader_propose(&server->leader, fx, bytes_span(&server->txn));
    }
    if (err != ERR_OK || server->txn.failed) {
        server_halt_out_of_memory(fx);
    } else if (limit.bytes > 0) {
        server_limit_report(server, fx, limit);
    }
}

/* Standalone, a sync waits for all requests before it, as in Apache's SyncRequestProcessor. */
static enum err server_sync_alone(struct server *server)
{
    int64_t *zxid = ring_push(&server->syncs);

    if (zxid == NULL) {
        return ERR_MEMORY;
    }
    *zxid = history_last_zxid(&server->history);
    return ERR_OK;
}

static void server_release_syncs(struct server *server, struct fx *fx, const struct input *in)
{
    const int64_t *zxid;

    while ((zxid = ring_at(&server->syncs, 0)) != NULL &&
           *zxid <= history_commit_zxid(&server->history)) {
        ring_pop(&server->syncs);
        connections_on_synced(server->connections, in->mono_us, fx);
    }
}

/* A request of a client of this server. */
static void server_submit(struct server *server, struct fx *fx, const struct input *in,
                          const struct request *request)
{
    struct bytes *out;
    enum err err;

    struct wire_revalidate ask = {.session = request->session,
                                  .timeout_ms = (int32_t)request->timeout_ms,
                                  .cxid = request->cxid};

    if (server->role == ROLE_LEADING) {
        server_lead_request(server, fx, in, request, 0);
        return;
    }
    if (server->prep != NULL) {
        if (request->kind == REQUEST_WRITE) {
            server_execute(server, fx, in, request);
        } else if (request->kind == REQUEST_REVALIDATE) {
            server_renew(server, fx, in, request, 0);
        } else if (server_sync_alone(server) != ERR_OK) {
            server_halt_out_of_memory(fx);
        }
        return;
    }
    ENSURE(server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING);
    if (request->kind == REQUEST_REVALIDATE) {
        err = observer_master_push_ask(&server->observer_master,
                                       (struct zab_waiter){.session = request->session});
    } else {
        err = request->kind == REQUEST_SYNC
                  ? observer_master_push_sync(&server->observer_master, (struct zab_waiter){0})
                  : ERR_OK;
    }
    if (err != ERR_OK) {
        server_halt_out_of_memory(fx);
    } else if (request->kind == REQUEST_REVALIDATE) {
        out = fx_out(fx);
        wire_revalidate_put(out, &ask);
        zab_learner_forward(&server->learner, fx, out);
    } else {
        server_forward(server, fx, request, 0);
    }
}

/* ---- events of learners and the leader ---- */

static void server_on_forwarded(struct server *server, struct fx *fx, const struct input *in,
                                const struct zab_event *event)
{
    struct request request;

    if (request_from_learner(event->bytes, &event->auth, event->owner, &request) != ERR_OK) {
        zab_leader_refuse(&server->leader, fx, event->conn, REASON_REQUEST_MALFORMED);
        return;
    }
    server_lead_request(server, fx, in, &request, event->conn);
}

/* A client of a learner has reconnected. */
static void server_on_revalidate(struct server *server, struct fx *fx, const struct input *in,
                                 const struct zab_event *event)
{
    const struct wire_revalidate *ask = &event->revalidate;
    struct request request = {.kind = REQUEST_REVALIDATE,
                              .session = ask->session,
                              .timeout_ms = ask->timeout_ms > 0 ? (uint32_t)ask->timeout_ms : 0,
                              .cxid = ask->cxid,
                              .owner = event->owner,
                              .body = wire_empty(),
                              .auth_ids = wire_vector_null()};

    /* A probe must not wait for its turn: the learner would take that time for its own lag. */
    if (ask->session == WIRE_PROBE_SESSION && ask->timeout_ms == WIRE_PROBE_DIRECT) {
        zab_leader_revalidated(&server->leader, fx, event->conn, ask);
        return;
    }
    server_lead_request(server, fx, in, &request, event->conn);
}

static void server_on_leader_event(struct server *server, struct fx *fx, const struct input *in,
                                   const struct zab_event *event)
{
    struct wire_touch touch;
    struct span rest;

    if (!server_is_serving(server)) {
        return;
    }
    switch (event->kind) {
    case ZAB_REQUEST:
        if (server_is_in_charge(server)) {
            server_on_forwarded(server, fx, in, event);
        }
        return;
    case ZAB_REVALIDATE:
        if (server_is_in_charge(server)) {
            server_on_revalidate(server, fx, in, event);
        }
        return;
    case ZAB_TOUCHES:
        rest = event->bytes;
        while (wire_touch_next(&rest, &touch)) {
            session_tracker_touch(&server->tracker, touch.session,
                                  touch.timeout_ms > 0 ? (uint32_t)touch.timeout_ms : 0,
                                  in->mono_us);
        }
        return;
    case ZAB_CONFIRM:
        if (server_is_in_charge(server)) {
            server_confirm_for_learner(server, fx, in, event);
        }
        return;
    case ZAB_NOTHING:
    case ZAB_CONFIRMED:
    case ZAB_REFUSED:
    case ZAB_PING:
    case ZAB_VALIDITY:
    case ZAB_SYNCED:
    case ZAB_ACTIVATED:
        return;
    }
}

void server_on_leader_bytes(struct server *server, struct fx *fx, const struct input *in)
{
    struct span rest = in->bytes.span;
    struct zab_event event;
    size_t used;

    while (rest.len > 0 &&
           (used = zab_leader_on_packet(&server->leader, fx, in, rest, &event)) > 0) {
        rest = span_make(rest.at + used, rest.len - used);
        if (server->leader.phase == LEADER_BROADCAST && !server_is_serving(server)) {
            server_propagate_members(server, fx);
            server_check_role(server, fx, in); /* this packet completed the quorum */
        }
        if (event.kind != ZAB_NOTHING) {
            server_on_leader_event(server, fx, in, &event);
        }
    }
    fx->taken = in->bytes.span.len - rest.len;
}

static void server_on_learner_event(struct server *server, struct fx *fx, const struct input *in,
                                    const struct zab_event *event)
{
    struct bytes *out;
    size_t mark;

    if (!server_is_serving(server)) {
        server_check_role(server, fx, in);
    }
    switch (event->kind) {
    case ZAB_PING:
        out = fx_out(fx);
        mark = wire_packet_begin(out, PACKET_PING, event->zxid);
        session_touches_take(&server->touches, out);
        wire_packet_end(out, mark);
        zab_learner_send(&server->learner, fx, out);
        server->silence.spoke_us = in->mono_us;
        return;
    case ZAB_CONFIRMED:
        server_on_confirmed(server, fx, in);
        return;
    case ZAB_REFUSED:
        server_on_refused(server, fx, in, event->bytes);
        return;
    case ZAB_VALIDITY:
        server_apply(server, fx, in); /* earlier commits include this session's move */
        if (event->revalidate.session == WIRE_PROBE_SESSION) {
            server_stale_on_reply(server, fx, in->mono_us);
        } else if (!observer_master_on_validity(&server->observer_master, fx, &event->revalidate)) {
            server_on_verdict(server, fx, in, &event->revalidate);
        }
        return;
    case ZAB_SYNCED:
        server_apply(server, fx, in); /* the commits before the SYNC packet */
        if (!observer_master_on_synced(&server->observer_master, fx)) {
            connections_on_synced(server->connections, in->mono_us, fx);
        }
        return;
    case ZAB_ACTIVATED:
        observer_master_activate(&server->observer_master, fx, event->zxid, event->leads);
        return;
    case ZAB_NOTHING:
    case ZAB_CONFIRM:
    case ZAB_REQUEST:
    case ZAB_REVALIDATE:
    case ZAB_TOUCHES:
        return;
    }
}

void server_on_learner_bytes(struct server *server, struct fx *fx, const struct input *in)
{
    struct span rest = in->bytes.span;
    struct zab_event event;
    size_t used;

    server_silence_restart(server, in->mono_us);
    while (rest.len > 0 && !server_holds_leader(server) &&
           (used = zab_learner_on_packet(&server->learner, fx, in->mono_us, rest, &event)) > 0) {
        rest = span_make(rest.at + used, rest.len - used);
        server_count_unlogged(server, fx, used);
        if (server->learner.phase == LEARNER_STREAM) {
            ring_clear(&server->digests); /* the tree was replaced */
            connections_refute(server->connections, REASON_SYNCED_BY_SNAP, fx);
        } else if (server->learner.phase == LEARNER_TRUNCATE) {
            connections_refute(server->connections, REASON_SYNCED_BY_TRUNC, fx);
        }
        if (event.kind != ZAB_NOTHING) {
            server_on_learner_event(server, fx, in, &event);
        }
        if (server->learner.connected && zab_link_is_flooded(&server->learner.wire)) {
            zab_learner_give_up(&server->learner, REASON_REPLIES_UNREAD);
        }
    }
    fx->taken = in->bytes.span.len - rest.len;
}

/* ---- applying transactions ---- */

/* Can transactions of the history be applied to the tree? Not while it is being loaded, received or
 * truncated. */
static bool server_tree_is_whole(const struct server *server)
{
    return server->tree != NULL && server->phase != SERVER_READING &&
           server->learner.phase != LEARNER_STREAM && server->learner.phase != LEARNER_TRUNCATE;
}

static void server_keep_digest(struct server *server, int64_t zxid)
{
    struct admin_digest *kept;

    if (ring_count(&server->digests) >= ADMIN_DIGESTS_MAX) {
        ring_pop(&server->digests);
    }
    kept = ring_push(&server->digests);
    if (kept != NULL) { /* else the `hash` command omits this digest */
        *kept = (struct admin_digest){.zxid = zxid, .digest = tree_digest(server->tree)};
    }
}

static bool server_apply_txn(struct server *server, struct fx *fx, const struct history_txn *entry,
                             struct txn *txn)
{
    enum err err = txn_decode(entry->bytes, txn);

    ENSURE(err == ERR_OK);                         /* validated before it entered the history */
    ENSURE(entry->zxid > tree_zxid(server->tree)); /* each transaction is applied once, in order */
    history_share(entry, txn);
    if (tree_apply(server->tree, txn, &server->result) != ERR_OK) {
        server_halt_out_of_memory(fx);
        return false;
    }
    history_trace(&server->history, fx, TRACE_APPLY, entry, tree_digest(server->tree));
    if (entry->zxid % ADMIN_DIGEST_EVERY == 0) {
        server_keep_digest(server, entry->zxid);
    }
    if (!digest_check_applied(&server->digest_check, fx, txn, server->tree)) {
        metrics_count(&server->metrics, METRIC_DIGEST_MISMATCHES, 1);
    }
    return true;
}

/* A learner can close an id before it opens it. The closeSession has then removed the timer of the
 * new session, which would neither expire nor count for terrarium.maxSessions. Returns false if
 * memory ran out. */
static bool server_track(struct server *server, const struct txn *opening, uint64_t now_us)
{
    const int64_t session = opening->header.client_id;
    struct session_view view;

    return session_tracker_view(&server->tracker, session, &view) ||
           session_tracker_add(&server->tracker, session, (uint32_t)MAX(opening->timeout_ms, 0),
                               now_us) == ERR_OK;
}

static void server_after_apply(struct server *server, struct fx *fx, const struct input *in,
                               const struct txn *txn)
{
    struct connections_applied applied = {
        .now_us = in->mono_us, .txn = txn, .result = &server->result, .tree = server->tree};

    if (txn->header.type == OP_CREATE_SESSION) {
        session_ids_seen(&server->ids, txn->header.client_id);
    } else if (txn->header.type == OP_CLOSE_SESSION) {
        observer_master_forget(&server->observer_master, txn->header.client_id);
    }
    if (server->role != ROLE_STANDALONE) { /* Apache has no commit queue in standalone mode */
        metrics_count(&server->metrics, METRIC_TXNS_APPLIED, 1);
    }
    metrics_spread_since(&server->metrics, METRIC_PROPAGATION_MS, txn->header.time);
    namespace_applied(&server->metrics, txn, &server->result);
    if (server->prep != NULL) {
        uint64_t pending = prep_pending(server->prep);

        prep_applied(server->prep, txn->header.zxid);
        metrics_count(&server->metrics, METRIC_CHANGES_REMOVED,
                      pending - prep_pending(server->prep));
        if (txn->header.type == OP_CREATE_SESSION && !server_track(server, txn, in->mono_us)) {
            server_halt_out_of_memory(fx);
            return;
        }
        if (txn->header.type == OP_CLOSE_SESSION) {
            session_tracker_remove(&server->tracker, txn->header.client_id);
            if (!prep_session_ended(server->prep, txn->header.client_id, in->mono_us)) {
                server_halt_out_of_memory(fx);
                return;
            }
        }
    }
    if (server_has_clients(server)) {
        connections_on_applied(server->connections, &applied, fx);
    }
}

/* Load the nodes of the next few transactions into the processor's caches, all at the same time. */
static void server_fetch_ahead(const struct server *server, uint64_t next)
{
    struct span paths[SERVER_AHEAD];
    const struct history_txn *entry;
    uint32_t count = 0;

    while (count < SERVER_AHEAD && next + count < server->history.pending &&
           (entry = history_at(&server->history, next + count)) != NULL) {
        paths[count++] = txn_peek_path(entry->bytes);
    }
    if (count > 1) {
        tree_prefetch(server->tree, paths, count);
    }
}

static void server_apply_committed(struct server *server, struct fx *fx, const struct input *in)
{
    const struct history *history = &server->history;
    uint64_t next = history_after(history, tree_zxid(server->tree));
    bool ahead = tree_node_count(server->tree) >= SERVER_AHEAD_NODES;
    uint32_t turn = 0;
    const struct history_txn *entry;
    struct txn txn;

    server->result.quiet = !server_has_clients(server);
    for (; next < history->pending && (entry = history_at(history, next)) != NULL; next++) {
        if (ahead && turn++ % SERVER_AHEAD == 0) {
            server_fetch_ahead(server, next);
        }
        if (!server_apply_txn(server, fx, entry, &txn)) {
            return;
        }
        server_after_apply(server, fx, in, &txn);
    }
}

/* Called several times per step, usually with nothing to do. */
void server_apply(struct server *server, struct fx *fx, const struct input *in)
{
    observer_master_commit(&server->observer_master, fx);
    if (server_tree_is_whole(server) &&
        tree_zxid(server->tree) < history_commit_zxid(&server->history)) {
        server_apply_committed(server, fx, in);
    }
}

void server_apply_tail(struct server *server, struct fx *fx, const struct input *in)
{
    struct history *history = &server->history;
    struct history_txn *entry;

    ENSURE(server->tree != NULL);
    ENSURE(server->role == ROLE_LOADING);
    while ((entry = history_first_pending(history)) != NULL) {
        enum err err = history_commit(history, entry->zxid, &entry);
        ENSURE(err == ERR_OK);
    }
    server_apply_committed(server, fx, in);
}

/* ---- the work of a step ---- */

#define SESSION_CHANGES 4u /* closing a session costs as much as this many changes of nodes */

/* Every server applies the transactions of one commit in one step. So when the sessions that are
 * due have more ephemerals than a step should delete, the others wait until these are applied. */
static void server_expire(struct server *server, struct fx *fx, const struct input *in)
{
    uint64_t most = prep_pending(server->prep) + server_changes_max(server) / 2u;
    int64_t session;

    if (tree_zxid(server->tree) >= server->expire_after_zxid) {
        server->expire_after_zxid = 0;
    }
    if (in->mono_us < server->expire_at_us) {
        return;
    }
    for (uint64_t count = 1; server->expire_after_zxid == 0 &&
                             session_tracker_expire(&server->tracker, in->mono_us, &session);
         count++) {
        struct request request = request_close_session(session);

        server_explain_expiry(server, fx, session, REASON_SESSION_TIMEOUT);
        metrics_count(&server->metrics, METRIC_SESSIONS_EXPIRED, 1);
        server_execute(server, fx, in, &request);
        if (prep_pending(server->prep) + count * SESSION_CHANGES > most) {
            server->expire_after_zxid = history_last_zxid(&server->history);
        }
    }
}

static void server_commit_alone(struct server *server, struct fx *fx)
{
    struct history_txn *entry;

    while ((entry = history_first_pending(&server->history)) != NULL &&
           entry->zxid <= store_durable_zxid(server->store)) {
        enum err err = history_commit(&server->history, entry->zxid, &entry);
        ENSURE(err == ERR_OK);
        history_trace(&server->history, fx, TRACE_COMMIT, entry, 0);
    }
}

/* Flow control forgets the writes of a connection that has closed, although they still wait here.
 * So clients that write and disconnect could queue any number. The requests that open and close
 * sessions are small, and the client port expects their results. */
static bool server_is_overrun(const struct server *server, const struct request *request)
{
    const uint64_t forwarded_bytes =
        server->learner.connected ? zab_link_unsent(&server->learner.wire) : 0;
    const uint32_t members = server->members.ensemble.committed->count;

    return request->kind == REQUEST_WRITE && request->op != OP_CREATE_SESSION &&
           request->op != OP_CLOSE_SESSION &&
           server->waiting_bytes + forwarded_bytes >
               budget_clients(&server->config) + budget_relayed(&server->config, members);
}

/* Execute or forward the requests of clients, and answer syncs that are done. */
static void server_take_requests(struct server *server, struct fx *fx, const struct input *in)
{
    struct request request;

    while (server_is_serving(server) && connections_next_request(server->connections, &request)) {
        if (server->prep != NULL && !server_is_in_charge(server)) {
            continue; /* the leader has just retired: its clients are cut off in this step */
        }
        if (server_is_overrun(server, &request)) {
            connections_evict_session(server->connections, request.session, CUT_BACKLOG, fx);
            continue;
        }
        server_submit(server, fx, in, &request);
    }
    server_apply(server, fx, in); /* a sole voter commits as soon as it has logged */
    server_release_syncs(server, fx, in);
    if (server->role == ROLE_LEADING) {
        for (uint32_t own = zab_leader_release_syncs(&server->leader, fx); own > 0; own--) {
            connections_on_synced(server->connections, in->mono_us, fx);
        }
    }
    if (ring_count(&server->renewals) > 0) {
        server_release_renewals(server, fx, in);
    }
    server_confirm_heartbeats(server, fx, in);
}

void server_work(struct server *server, struct fx *fx, const struct input *in)
{
    if (server->role == ROLE_STANDALONE) {
        server_commit_alone(server, fx);
    }
    server_apply(server, fx, in);
    if (server->waiting_bytes > 0) {
        server_take_turns(server, fx, in);
    }
    if (server_is_in_charge(server)) {
        server_expire(server, fx, in);
        server_maintenance_reap(server, fx, in);
    }
    if (server_has_locals(server)) {
        server_expire_locals(server, fx, in);
    }
    /* Repeat, since replies may release writes that waited: no later input would start these. */
    do {
        if (server_has_turn(server)) {
            server_take_turns(server, fx, in);
        }
        server_take_requests(server, fx, in);
    } while (server_is_serving(server) &&
             (connections_has_request(server->connections) || server_has_turn(server)));
}
