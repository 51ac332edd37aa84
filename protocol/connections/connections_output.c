/* connections_output.c - sends responses and watch events. They are held while the connection is
 * paused, has no lease, is kept through a failover, or is being sent a shared value. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

void conn_close_unread(struct connections *connections, struct connection *connection,
                       struct fx *fx)
{
    conn_unread_report(connections, connection, fx);
    conn_refuse(connections, connection, fx);
}

/* True when the frame was held instead of sent (or the connection given up). */
static bool conn_hold(struct connections *connections, struct connection *connection,
                      struct span frame, struct fx *fx)
{
    if (!connection->unread.paused && !connections->failover.active &&
        connection->unread.value == NULL && !conn_lease_forbids(connections, connection)) {
        return false;
    }
    conn_failover_mark_uncommitted(connections, connection);
    if (connection->unread.held.len + frame.len > connections->options.held_bytes_max) {
        conn_refuse(connections, connection, fx);
        return true;
    }
    if (connection->unread.held.len >= UNREAD_LARGE_BYTES &&
        connections->unread.bytes + frame.len > 2u * connections->options.unread_bytes_max) {
        conn_close_unread(connections, connection, fx); /* no other client can be closed now */
        return true;
    }
    if (conn_unread_hold(connections, connection, frame) != ERR_OK) {
        conn_refuse(connections, connection, fx);
    }
    return true;
}

static void conn_send_now(struct connections *connections, struct connection *connection,
                          struct span lent, struct fx *fx)
{
    ENSURE(connection->unread.held.len == 0); /* a frame never overtakes held output */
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
        conn_send_now(connections, connection, fx_copy(fx, frame), fx);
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
    conn_stats_replied(connections, connection, item, frame.len);
}

void conn_send_held(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;
    struct span parts[3];

    ENSURE(!connections->failover.active);
    ENSURE(connection->phase != CONN_DEAD);
    if (unread->value != NULL && unread->value == connections->values.listed) {
        conn_work_wait(connections, connection, true);
        return;
    }
    conn_unread_next(connections, connection, parts);
    if (parts[0].len + parts[1].len == 0 || conn_lease_forbids(connections, connection)) {
        return;
    }
    if (unread->value != NULL && connections_work_is_spent(connections)) {
        conn_work_wait(connections, connection, false);
        return;
    }
    for (uint32_t i = 0; i < 3; i++) {
        if (parts[i].len > 0) {
            conn_lease_send(connections, connection, fx_copy(fx, parts[i]), fx);
        }
    }
    connections_work_add_whole(connections, parts[1].len / WORK_BYTES);
    conn_unread_held_sent(connections, connection, parts, fx);
    conn_mark_active(connections, connection);
}

void conn_send_shared(struct connections *connections, struct connection *connection,
                      const struct conn_item *item, struct span frame, struct shared_value *value,
                      size_t at, struct fx *fx)
{
    ENSURE(connection->unread.held.len == 0);
    conn_stats_sent(connections, connection);
    conn_stats_replied(connections, connection, item, frame.len + value->len);
    conn_unread_hold_value(connection, value, at);
    if (conn_unread_hold(connections, connection, frame) != ERR_OK) {
        conn_refuse(connections, connection, fx);
        return;
    }
    conn_send_held(connections, connection, fx);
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
        fx_emit(fx, (struct effect){.kind = FX_TRACE,
                                    .id = TRACE_WATCH_FIRED,
                                    .a = (uint64_t)connection->session.id,
                                    .b = (uint64_t)trigger->event,
                                    .c = (uint64_t)zxid,
                                    .bytes = path});
        conn_send_lent(connections, connection, frame, fx);
    }
}

void connections_fire(struct connections *connections, const struct connections_applied *applied,
                      struct fx *fx)
{
    const struct tree_result *result = applied->result;

    for (uint32_t i = 0; i < result->trigger_count; i++) {
        connections_fire_one(connections, &result->triggers[i], applied->txn->header.zxid, fx);
    }
}
