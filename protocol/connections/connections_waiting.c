/* connections_waiting.c - resumes or closes the connections that wait: for their output to drain,
 * for a lease, for lower load, for memory, or for their turn. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

static void conn_continue(struct connections *connections, struct connection *connection,
                          struct fx *fx)
{
    conn_send_held(connections, connection, fx);
    conn_flush(connections, connection, fx);
    conn_shed_answered(connections, connection, fx);
}

/* Output that the socket accepts at once proves nothing, because the socket of a frozen client
 * accepts megabytes. Taking blocked output does. It is a heartbeat while the client waits for a
 * response, since its pings may then be unreadable or missing. A client that is only sent events
 * must ping: on a slow link, its socket would take them for a long time after it has frozen. */
void connections_on_drained(struct connections *connections, const struct input *in, struct fx *fx)
{
    struct connection *connection = map_find(&connections->table.by_conn, in->drained.conn);
    bool sent;

    connections->now_us = in->mono_us;
    if (connection == NULL) {
        return;
    }
    /* A tool such as nc ends its side after a four-letter word, and still reads the response. */
    if (in->drained.ended && connection->report == NULL) {
        metrics_count(connections->options.metrics, METRIC_CONNS_DROPPED, 1);
        conn_close(connections, connection, REASON_CLIENT_CLOSED, false, fx);
        return;
    }
    sent = conn_flow_received(connection, in->drained.received, 0) && connection->flow.stall != 0;
    if (sent || in->drained.progressed) {
        conn_mark_active(connections, connection);
    }
    if (sent || (in->drained.progressed &&
                 (connection->unread.awaited || conn_queue_count(connection) > 0 ||
                  connection->flow.stall != 0))) {
        conn_heartbeat(connections, connection);
    }
    conn_unread_drained(connections, connection, in, fx);
    if (connection->report != NULL) {
        if (in->drained.queued == 0) {
            conn_word_continue(connections, connection, fx);
        }
    } else if (!connections->failover.active) { /* else the held output may be rolled back */
        conn_continue(connections, connection, fx);
        if (connection->phase != CONN_DEAD) {
            conn_evict_if_frozen(connections, connection, fx);
        }
        connections_resume_load(connections, fx);
    }
}

/* ---- leases ---- */

void connections_on_confirmed(struct connections *connections, uint64_t now_us, struct fx *fx)
{
    struct connection *connection;

    ENSURE(connections->serving);
    connections->now_us = now_us;
    while ((connection = connections_leases_confirm_next(connections)) != NULL) {
        conn_continue(connections, connection, fx);
    }
    connections_resume_load(connections, fx);
}

void connections_on_unconfirmed(struct connections *connections, int64_t session, struct fx *fx)
{
    struct connection *connection = connections_find_session(connections, session);

    ENSURE(connections->serving);
    if (connection != NULL && conn_lease_refused(connections, connection)) {
        conn_close(connections, connection, REASON_SESSION_ENDED, true, fx);
    }
}

/* Some clients, such as kazoo, do not time out while they keep sending requests. */
void connections_check_leases(struct connections *connections, struct fx *fx)
{
    struct list overdue;

    list_init(&overdue);
    connections_leases_find_overdue(connections, &overdue);
    while (!list_empty(&overdue)) {
        struct connection *connection = LIST_ITEM(overdue.next, struct connection, lease.link);

        if (connections->failover.active) {
            conn_keep_lose(connections, connection, REASON_HEARTBEATS_UNCONFIRMED, fx);
        } else {
            conn_lease_report_overdue(connections, connection, fx);
            conn_close(connections, connection, REASON_HEARTBEATS_UNCONFIRMED, false, fx);
        }
        ENSURE(list_empty(&connection->lease.link));
    }
    fx_wake(fx, connections->leases.check_us);
}

/* ---- load and memory ---- */

/* In a round, the server keeps the sessions of waiting clients alive, and asks the sockets about
 * the clients that it cannot hear. Returns true if the connection needs another round. */
static bool conn_visit(struct connections *connections, struct connection *connection,
                       struct fx *fx)
{
    const struct conn_unread *unread = &connection->unread;
    bool stalled = (connection->flow.stall & (STALL_QUEUE | STALL_LOAD | STALL_UPLOAD)) != 0;
    bool waits = stalled || !list_empty(&unread->wait_link);
    bool holds = unread->blocked || unread->drain_requested || connection->held.bytes > 0 ||
                 connection->flow.upload_bytes > 0;

    /* The server is the reason for the wait. With blocked output, the client must show life. */
    if (waits && !unread->blocked) {
        conn_mark_active(connections, connection);
        conn_heartbeat(connections, connection);
    }
    conn_unread_rank(connections, connection);
    if (stalled || holds) {
        fx_tell_queued(fx, connection->conn); /* connections_on_drained continues */
    }
    if (!list_empty(&unread->wait_link) && connections->now_us >= unread->due_us) {
        conn_flush(connections, connection, fx);
    }
    return waits || holds;
}

static void connections_do_round(struct connections *connections, struct fx *fx)
{
    struct list *link = connections->table.all.next;

    while (link != &connections->table.all && !fx->failed) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (conn_visit(connections, connection, fx)) {
            connections_flow_plan_round(connections);
        }
    }
    connections_unread_free_reserve(connections); /* its client may never read */
}

void connections_check_waiting(struct connections *connections, struct fx *fx)
{
    struct connection *connection;

    if (connections_flow_begin_round(connections)) {
        connections_do_round(connections, fx);
    }
    while (!fx->failed && (connection = connections_unread_take_waiting(connections)) != NULL) {
        conn_flush(connections, connection, fx);
    }
    connections_enforce_memory_limit(connections, fx);
    connections_unread_ask_oldest(connections, fx);
    connections_resume_load(connections, fx);
    connections_resume_uploads(connections, fx);
    if (connections->flow.round_us != 0) {
        fx_wake(fx, connections->flow.round_us);
    }
}

/* ---- turns ---- */

void connections_take_turns(struct connections *connections, const struct input *in, struct fx *fx)
{
    struct connection *connection;

    if (!connections_work_is_due(connections, in)) {
        return;
    }
    while (connections->serving && !fx->failed &&
           (connection = conn_work_take_turn(connections)) != NULL) {
        conn_continue(connections, connection, fx);
    }
    if (connections->serving) {
        connections_listing_continue(connections);
    }
    connections_work_reap(connections);
}
