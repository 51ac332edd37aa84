/* connections_table.c - the life of a connection: opening, phases, and the ways of closing it.
 *
 * Closing takes a connection out of every table and list at once. Its memory is freed later
 * (connections_reap), so a caller may still look at the phase of a connection that was closed. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

#define IDLE_ROUND_MIN_MS 100u /* each round visits every connection */
#define IDLE_ROUND_MAX_MS 10000u

void connections_table_init(struct connections *connections)
{
    map_init(&connections->table.by_conn, connections->mem, connections->seed);
    map_init(&connections->table.by_session, connections->mem, connections->seed);
    list_init(&connections->table.all);
    list_init(&connections->table.dead);
    list_init(&connections->table.cursors);
}

static void conn_free(struct connections *connections, struct connection *connection)
{
    list_take(&connection->link);
    conn_queue_drop(connections, connection);
    conn_host_end(connections, connection);
    conn_held_clear(connections, connection);
    list_take(&connection->turn_link);
    report_drop(connections->mem, connection->report);
    sasl_drop(connection->login.steps);
    conn_auth_drop(connections, connection);
    mem_put(connections->mem, connection, sizeof(*connection));
}

static void connections_free_list(struct connections *connections, struct list *list)
{
    while (!list_empty(list)) {
        conn_free(connections, LIST_ITEM(list->next, struct connection, link));
    }
}

void connections_table_drop(struct connections *connections)
{
    ENSURE(ring_count(&connections->submitted.requests) == 0);
    connections_free_list(connections, &connections->table.dead);
    connections_free_list(connections, &connections->table.all);
    map_drop(&connections->table.by_conn);
    map_drop(&connections->table.by_session);
}

void connections_reap(struct connections *connections)
{
    if (list_empty(&connections->table.dead) || ring_count(&connections->submitted.requests) > 0) {
        return;
    }
    connections_free_list(connections, &connections->table.dead);
    if (connections->table.count == 0) { /* a leak here would throttle all future clients */
        ENSURE(connections->queues.outstanding == 0);
        ENSURE(connections->queues.large_bytes == 0);
        ENSURE(connections->queues.copied_bytes == 0);
        ENSURE(connections->queues.load.requests == 0);
        ENSURE(connections->flow.upload_bytes == 0);
        ENSURE(connections->unread.bytes == 0 || connections->values.listed != NULL);
    }
}

static bool conn_may_enter(enum conn_phase from, enum conn_phase to)
{
    switch (to) {
    case CONN_FRESH:
        return from == CONN_LEAVING; /* its first bytes were not a whole four-letter word */
    case CONN_JOINING:
        return from == CONN_FRESH;
    case CONN_OPEN:
        return from == CONN_JOINING;
    case CONN_LEAVING:
        return from != CONN_DEAD;
    case CONN_DEAD:
        return false;
    }
    UNREACHABLE();
}

void conn_set_phase(struct connection *connection, enum conn_phase phase)
{
    ENSURE(conn_may_enter(connection->phase, phase));
    connection->phase = phase;
}

enum err conn_index_session(struct connections *connections, struct connection *connection)
{
    ENSURE(connection->phase == CONN_JOINING);
    return map_put(&connections->table.by_session, (uint64_t)connection->session.id, connection);
}

void conn_mark_active(const struct connections *connections, struct connection *connection)
{
    connection->active_us = connections->now_us;
}

/* ---- opening ---- */

/* Errors: ERR_BUSY: its host is at the connection limit; ERR_MEMORY; ERR_LONG: its certificate's
 * subject is too long. */
static enum err conn_make(struct connections *connections, const struct input *in)
{
    struct connection *connection = mem_get_zero(connections->mem, sizeof(*connection));
    enum err err;

    if (connection == NULL) {
        return ERR_MEMORY;
    }
    list_init(&connection->link);
    list_init(&connection->turn_link);
    conn_queue_init(connections, connection);
    conn_flow_init(connection);
    conn_held_init(connections, connection);
    conn_unread_init(connection);
    conn_lease_init(connection);
    connection->conn = in->opened.conn;
    connection->phase = CONN_FRESH;
    connection->active_us = in->mono_us;
    connection->port = conn_port(in->opened.peer);
    connection->secure = connections->options.secure_listener != 0 &&
                         in->opened.listener == connections->options.secure_listener;
    connection->opened_ms = in->wall_ms;
    conn_stats_reset(connections, connection);
    connections->table.serial++;
    connection->serial = connections->table.serial;
    if ((err = conn_host_begin(connections, connection, in->opened.peer)) != ERR_OK ||
        (err = conn_auth_begin(connections, connection, in)) != ERR_OK ||
        (err = map_put(&connections->table.by_conn, connection->conn, connection)) != ERR_OK) {
        conn_free(connections, connection);
        return err;
    }
    list_push(&connections->table.all, &connection->link);
    connections->table.count++;
    return ERR_OK;
}

void connections_on_opened(struct connections *connections, const struct input *in, struct fx *fx)
{
    uint32_t most = connections->options.connections_max;
    bool full = most != 0 && connections->table.count >= most;
    enum err err;

    connections_reap(connections);
    connections->now_us = in->mono_us;
    err = full ? ERR_BUSY : conn_make(connections, in);
    if (err == ERR_OK) {
        return;
    }
    if (err == ERR_BUSY) {
        conn_turn_away_peer(connections, in->opened.peer, full ? AWAY_FULL : AWAY_HOST_FULL,
                            full ? most : connections->options.per_host_max, fx);
    }
    connections->table.refused++;
    metrics_count(connections->options.metrics, METRIC_CONNS_REJECTED, 1);
    conn_trace_close(in->opened.conn, 0, REASON_SESSION_REFUSED, fx);
    fx_close(fx, in->opened.conn, true);
}

/* ---- closing ---- */

/* Remove it from every table. The struct and its queue stay until connections_reap, since requests
 * point into them. */
static void conn_unlink(struct connections *connections, struct connection *connection)
{
    ENSURE(connection->phase != CONN_DEAD);
    ENSURE(connections->table.count > 0);
    (void)map_take(&connections->table.by_conn, connection->conn);
    if (connections_find_session(connections, connection->session.id) == connection) {
        (void)map_take(&connections->table.by_session, (uint64_t)connection->session.id);
    }
    conn_note_departure(connections, connection);
    conn_work_forget(connections, connection);
    conn_queue_abandon(connections, connection);
    conn_held_clear(connections, connection);
    conn_unread_forget(connections, connection);
    conn_lease_forget(connection);
    conn_flow_forget(connections, connection);
    conn_host_end(connections, connection);
    list_take_past(&connection->link, &connections->table.cursors);
    list_push(&connections->table.dead, &connection->link);
    connection->phase = CONN_DEAD;
    connections->table.count--;
}

void conn_trace_close(uint32_t conn, int64_t session, enum reason why, struct fx *fx)
{
    if (!fx->unchecked) { /* a server may close thousands of connections in one step */
        fx_trace(fx, TRACE_DISCONNECTS, (uint64_t)session, conn, 0, reason_text(why));
    }
}

void conn_close_now(struct connections *connections, struct connection *connection, enum reason why,
                    bool flush, struct fx *fx)
{
    /* A client that works through a backlog would learn too late that it is disconnected. */
    flush = flush && !(connection->phase == CONN_OPEN && connection->unread.blocked);
    if (flush && connection->held.bytes <= connections->options.client_bytes_max / 8u &&
        !conn_held_awaits_listing(connections, connection) &&
        conn_lease_allows(connections, connection)) {
        while (connection->held.bytes > 0 && !fx->failed) {
            conn_lease_send(connections, connection,
                            conn_held_take(connections, connection, UINT64_MAX, fx), fx);
        }
    }
    conn_trace_close(connection->conn, connection->session.id, why, fx);
    fx_close(fx, connection->conn, !flush);
    conn_unlink(connections, connection);
}

void conn_close(struct connections *connections, struct connection *connection, enum reason why,
                bool flush, struct fx *fx)
{
    ENSURE(connection->phase != CONN_DEAD);
    if (flush && connections->failover.active) {
        conn_failover_defer_close(connections, connection, why);
        conn_set_phase(connection, CONN_LEAVING);
        return;
    }
    conn_close_now(connections, connection, why, flush, fx);
}

void conn_refuse(struct connections *connections, struct connection *connection, enum reason why,
                 struct fx *fx)
{
    connections->table.refused++;
    conn_close(connections, connection, why, false, fx);
}

void conn_close_moved(struct connections *connections, struct connection *connection, struct fx *fx)
{
    conn_turn_away(connections, connection, AWAY_MOVED, (uint64_t)connection->session.id,
                   wire_empty(), fx);
    conn_close(connections, connection, REASON_SESSION_MOVED, false, fx);
}

void connections_on_closed(struct connections *connections, uint32_t conn)
{
    struct connection *connection = map_find(&connections->table.by_conn, conn);

    if (connection != NULL) {
        metrics_count(connections->options.metrics, METRIC_CONNS_DROPPED, 1);
        conn_unlink(connections, connection);
    }
    connections_reap(connections);
}

/* ---- idle connections ---- */

/* Idle connections are closed in rounds, which are nio.sessionlessCnxnTimeout apart.
 * Source: ZooKeeper NIOServerCnxnFactory.configure, ExpiryQueue. */
static uint64_t idle_round_after(const struct connections *connections, uint64_t time_us)
{
    uint64_t round_ms = connections->options.idle_ms;

    round_ms = MAX(round_ms, IDLE_ROUND_MIN_MS);
    round_ms = MIN(round_ms, IDLE_ROUND_MAX_MS);
    return (time_us / 1000u / round_ms + 1u) * round_ms * 1000u;
}

uint64_t connections_idle_due(const struct connections *connections,
                              const struct connection *connection)
{
    uint64_t timeout_ms = connection->session.timeout_ms != 0 ? connection->session.timeout_ms
                                                              : connections->options.idle_ms;

    return idle_round_after(connections, connection->active_us + timeout_ms * 1000u);
}

static void connections_close_idle(struct connections *connections, struct fx *fx)
{
    struct list *link = connections->table.all.next;

    while (link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (connections_idle_due(connections, connection) <= connections->now_us) {
            /* A reset discards unread output. Without any, the client sees an orderly end. */
            bool orderly = connection->phase == CONN_FRESH && connection->report == NULL;

            metrics_count(connections->options.metrics, METRIC_CONNS_EXPIRED, 1);
            conn_close_now(connections, connection, REASON_CLIENT_IDLE, orderly, fx);
        }
    }
}

void connections_check_idle(struct connections *connections, struct fx *fx)
{
    struct connections_table *table = &connections->table;

    if (table->count == 0) {
        table->idle_check_us = 0;
        return;
    }
    if (table->idle_check_us == 0) {
        table->idle_check_us = idle_round_after(connections, connections->now_us);
    }
    if (connections->now_us >= table->idle_check_us) {
        connections_close_idle(connections, fx);
        table->idle_check_us = idle_round_after(connections, connections->now_us);
        connections_resume_load(connections, fx);
    }
    fx_wake(fx, table->idle_check_us);
}

/* ---- shedding ---- */

/* A client that was just active may send its next request at any moment. So its connection is
 * closed right after the response to that request, and the client reads both together. */
#define SHED_QUIET_US 50000u

static bool conn_is_answered(const struct connection *connection)
{
    return conn_queue_count(connection) == 0 && !connection->lease.waits &&
           connection->held.bytes == 0 && !connection->unread.blocked;
}

void conn_shed_answered(struct connections *connections, struct connection *connection,
                        struct fx *fx)
{
    if (connection->shed && connection->phase == CONN_OPEN && connection->flow.stall == 0 &&
        conn_is_answered(connection)) {
        conn_close(connections, connection, REASON_CLIENT_SHED, true, fx);
    }
}

uint64_t connections_shed(struct connections *connections, uint32_t percentage, struct fx *fx)
{
    struct list *link = connections->table.all.next;
    uint64_t share = 0;
    uint64_t count = 0;

    while (link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        share += connection->phase == CONN_OPEN ? percentage : 0;
        if (share < 100) {
            continue;
        }
        share -= 100;
        count++;
        if (conn_is_answered(connection) &&
            connection->active_us + SHED_QUIET_US <= connections->now_us) {
            conn_close(connections, connection, REASON_CLIENT_SHED, true, fx);
        } else {
            connection->shed = true;
        }
    }
    return count;
}

void connections_drain(struct connections *connections, struct fx *fx)
{
    connections->draining = true;
    (void)connections_shed(connections, 100, fx);
}

void connections_set_stale(struct connections *connections, bool stale, struct fx *fx)
{
    struct list *link = connections->table.all.next;

    connections->stale = stale;
    while (stale && link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        conn_close_now(connections, connection, REASON_DATA_STALE, !connections->failover.active,
                       fx);
    }
}
