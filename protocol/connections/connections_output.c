/* connections_output.c - sends responses and watch events. They are held while the connection is
 * paused, has no lease, or is kept through a failover. */
#include "base/ensure.h"
#include "base/splice.h"
#include "protocol/connections/connections_internal.h"

static void conn_append_held(struct connections *connections, struct connection *connection,
                             struct span bytes, struct fx *fx)
{
    conn_failover_mark_uncommitted(connections, connection);
    if (connection->held.copied_bytes + bytes.len > connections->options.held_bytes_max) {
        conn_evict(connections, connection, CUT_SEND_LIMIT, fx);
    } else if (conn_held_append(connections, connection, bytes) != ERR_OK) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
    } else {
        conn_unread_rank(connections, connection);
    }
}

/* True when the frame was held instead of sent (or the connection given up). */
static bool conn_hold(struct connections *connections, struct connection *connection,
                      struct span frame, struct fx *fx)
{
    if (connection->held.bytes == 0 && !connections->failover.active) {
        if (!connection->unread.paused && !conn_lease_forbids(connections, connection)) {
            return false;
        }
        conn_flow_waits(connections, connection,
                        connection->unread.paused ? WAIT_OUTPUT : WAIT_LEASE, fx);
    }
    conn_append_held(connections, connection, frame, fx);
    return true;
}

static void conn_send_now(struct connections *connections, struct connection *connection,
                          struct span lent, struct fx *fx)
{
    ENSURE(connection->held.bytes == 0); /* a frame never overtakes held output */
    conn_lease_send(connections, connection, lent, fx);
    conn_unread_sent(connections, connection, lent.len, fx);
    conn_mark_active(connections, connection);
}

void conn_send(struct connections *connections, struct connection *connection, struct span frame,
               struct fx *fx)
{
    ENSURE(connection->phase != CONN_DEAD);
    conn_stats_sent(connections, connection);
    if (!conn_hold(connections, connection, frame, fx)) {
        conn_send_now(connections, connection, fx_take_out(fx, frame), fx);
    }
}

/* Like conn_send, for bytes that stay valid until the next step. */
static void conn_send_lent(struct connections *connections, struct connection *connection,
                           struct span frame, struct fx *fx)
{
    ENSURE(connection->phase != CONN_DEAD);
    conn_stats_sent(connections, connection);
    if (!conn_hold(connections, connection, frame, fx)) {
        conn_send_now(connections, connection, frame, fx);
    }
}

void conn_send_reply(struct connections *connections, struct connection *connection,
                     const struct conn_item *item, struct span frame, struct fx *fx)
{
    conn_send(connections, connection, frame, fx);
    if (item->header.type != OP_PING) {
        conn_unread_responded(connection);
    }
    conn_stats_replied(connections, connection, item, frame.len);
}

void conn_send_held(struct connections *connections, struct connection *connection, struct fx *fx)
{
    const struct conn_held *held = &connection->held;
    bool has_value = held->bytes > held->copied_bytes;
    uint64_t most = connections_allowance(connections);
    uint64_t sent = 0;

    ENSURE(!connections->failover.active);
    ENSURE(connection->phase != CONN_DEAD);
    if (conn_held_awaits_listing(connections, connection)) {
        conn_work_wait(connections, connection, true);
        return;
    }
    if (held->bytes == 0 || connection->unread.paused) {
        return;
    }
    if (conn_lease_forbids(connections, connection)) {
        conn_flow_waits(connections, connection, WAIT_LEASE, fx);
        return;
    }
    if (has_value && connections_work_is_spent(connections)) {
        conn_work_wait(connections, connection, false);
        return;
    }
    while (held->bytes > 0 && sent < most && !fx->failed) {
        struct span piece = conn_held_take(connections, connection, most - sent, fx);

        conn_lease_send(connections, connection, piece, fx);
        sent += piece.len;
    }
    connections_work_add_whole(connections, has_value ? sent / WORK_BYTES : 0);
    conn_unread_sent(connections, connection, sent, fx);
    if (held->bytes > 0) {
        conn_unread_pause(connections, connection, fx);
    }
    conn_mark_active(connections, connection);
}

void conn_send_shared(struct connections *connections, struct connection *connection,
                      const struct conn_item *item, struct span frame, struct shared_value *value,
                      size_t at, struct fx *fx)
{
    conn_stats_sent(connections, connection);
    conn_stats_replied(connections, connection, item, frame.len + value->len);
    conn_append_held(connections, connection, span_make(frame.at, at), fx);
    if (connection->phase != CONN_DEAD &&
        conn_held_append_value(connections, connection, value) != ERR_OK) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
    }
    if (connection->phase != CONN_DEAD) {
        conn_append_held(connections, connection, span_make(frame.at + at, frame.len - at), fx);
    }
    if (connection->phase != CONN_DEAD) {
        conn_send_held(connections, connection, fx);
        conn_unread_responded(connection);
    }
}

/* ---- watch events ---- */

/* WatchManager.triggerWatch with its ACL filter: a client that may not read the node gets no event,
 * but its watch is used up (CVE-2024-23944). */
static bool conn_may_see_event(const struct connection *connection, const struct acl_entry *acl)
{
    return acl_check(acl_entry_list(acl), PERM_READ, &connection->auth.who);
}

static void connections_fire_one(struct connections *connections,
                                 const struct tree_trigger *trigger, int64_t zxid, struct fx *fx)
{
    struct span frame = {0};
    struct span path = {0};

    if (watch_fire(connections->watches, trigger->event, trigger->path, &connections->hits) !=
        ERR_OK) {
        fx->failed = true; /* a lost event would break a guarantee, so halt */
        return;
    }
    for (uint32_t i = 0; i < connections->hits.count; i++) {
        struct connection *connection =
            map_find(&connections->table.by_conn, connections->hits.conns[i]);

        if (connection == NULL) {
            continue;
        }
        if (!conn_may_see_event(connection, trigger->acl)) {
            conn_failover_mark_uncommitted(connections, connection); /* its watch is used up */
            continue;
        }
        if (frame.len == 0) { /* encoded once for all watchers */
            struct bytes *out = fx_out(fx);

            reply_event(out, connections->options.compat_38 ? -1 : zxid, trigger->event,
                        trigger->path);
            frame = fx_copy(fx, bytes_span(out));
            path = span_make(frame.at + frame.len - trigger->path.len, trigger->path.len);
            connections_count_event(connections, trigger->event, frame);
        }
        if (!fx->unchecked) { /* with many watchers, these take much memory */
            fx_emit(fx, (struct effect){.kind = FX_TRACE,
                                        .id = TRACE_WATCH_FIRED,
                                        .a = (uint64_t)connection->session.id,
                                        .b = (uint64_t)trigger->event,
                                        .c = (uint64_t)zxid,
                                        .bytes = path});
        }
        connections_count_event_bytes(connections, frame);
        conn_send_lent(connections, connection, frame, fx);
    }
}

void connections_fire(struct connections *connections, const struct connections_applied *applied,
                      struct fx *fx)
{
    const struct tree_result *result = applied->result;

    for (uint32_t i = 0; i < result->trigger_count; i++) {
        connections_fire_one(connections, &result->triggers[i], applied->txn->header.zxid, fx);
        connections_enforce_memory_limit(connections, fx);
    }
}
