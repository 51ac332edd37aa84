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

void connections_on_drained(struct connections *connections, const struct input *in, struct fx *fx)
{
    struct connection *connection = map_find(&connections->table.by_conn, in->drained.conn);
    bool was_paused;

    connections->now_us = in->mono_us;
    if (connection == NULL) {
        return;
    }
    was_paused = connection->unread.paused;
    conn_unread_drained(connections, connection, in->drained.queued);
    if (connection->report != NULL) {
        conn_word_continue(connections, connection, fx);
        return;
    }
    if (connections->failover.active) {
        conn_resume(connection, STALL_OUTPUT, fx);
        return; /* the held output may still be rolled back */
    }
    /* Its pings are unread. Otherwise this is no heartbeat: the sockets take megabytes for a client
     * that is frozen. */
    if (was_paused) {
        conn_lease_heard(connections, connection);
    }
    conn_continue(connections, connection, fx);
    if (connection->phase != CONN_DEAD && !connection->unread.paused) {
        conn_resume(connection, STALL_OUTPUT, fx);
    }
    connections_resume_load(connections, fx);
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
        conn_close(connections, connection, true, fx);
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
            conn_keep_lose(connections, connection, fx);
        } else {
            conn_lease_report_overdue(connections, connection, fx);
            conn_close(connections, connection, false, fx);
        }
        ENSURE(list_empty(&connection->lease.link));
    }
    fx_wake(fx, connections->leases.check_us);
}

/* ---- load ---- */

static void conns_keep_alive(struct connections *connections, const struct list *conns)
{
    for (struct list *link = conns->next; link != conns; link = link->next) {
        struct connection *connection = LIST_ITEM(link, struct connection, flow.link);

        /* A client that does not read may be gone, and its requests may cause the load. */
        if (connection->phase == CONN_OPEN && !conn_unread_is_stuck(connections, connection)) {
            conn_mark_active(connections, connection);
            (void)conn_touch(connections, connection);
        }
    }
}

void connections_keep_alive(struct connections *connections, struct fx *fx)
{
    if (connections_flow_keep_alive_due(connections)) {
        conns_keep_alive(connections, &connections->flow.stalled);
        conns_keep_alive(connections, &connections->flow.full);
    }
    fx_wake(fx, connections->flow.keep_alive_us);
}

/* ---- memory ---- */

/* Send the large responses that wait, in order, as long as there is memory for them. Returns false
 * if one must still wait. */
static bool conns_send_waiting(struct connections *connections, struct list *waiting, struct fx *fx)
{
    struct connection *connection;

    while (!fx->failed && (connection = conn_unread_take_waiting(waiting)) != NULL) {
        conn_flush(connections, connection, fx);
        if (conn_unread_still_waits(connection, waiting)) {
            return false;
        }
    }
    return true;
}

void connections_free_memory(struct connections *connections, struct fx *fx)
{
    while (!conns_send_waiting(connections, &connections->unread.waiting_readers, fx) ||
           !conns_send_waiting(connections, &connections->unread.waiting_others, fx) ||
           connections->unread.bytes > 2u * connections->options.unread_bytes_max) {
        struct connection *connection = connections_unread_choose(connections, fx);

        if (connection == NULL) {
            return;
        }
        conn_close_unread(connections, connection, fx);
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
