/* connections_tracker.c - tells the session trackers that a client is alive or has left.
 *
 * The leader and a standalone server have a tracker. A learner collects the touched sessions for
 * the leader. Local sessions have a tracker of their own. */
#include "protocol/connections/connections_internal.h"

bool conn_touch_upgrading(struct connections *connections, struct connection *connection)
{
    if (connections->role.tracker != NULL) {
        return session_tracker_touch(connections->role.tracker, connection->session.id,
                                     connection->session.timeout_ms,
                                     connections->now_us) != SESSION_CLOSING;
    }
    if (connections->role.touches != NULL) {
        session_touches_put(connections->role.touches,
                            (struct session_touch){.session = connection->session.id,
                                                   .timeout_ms = connection->session.timeout_ms},
                            &connection->touch_mark);
    }
    return true;
}

static bool conn_touch_local(struct connections *connections, struct connection *connection)
{
    return session_tracker_touch(connections->role.locals, connection->session.id,
                                 connection->session.timeout_ms,
                                 connections->now_us) == SESSION_OK &&
           (!connection->session.upgrading || conn_touch_upgrading(connections, connection));
}

bool conn_touch(struct connections *connections, struct connection *connection)
{
    struct session_tracker *tracker = connections->role.tracker;

    if (connection->session.local) {
        conn_lease_heard(connections, connection); /* it may become global */
        return conn_touch_local(connections, connection);
    }
    if (tracker == NULL) {
        struct session_touch touch = {.session = connection->session.id,
                                      .timeout_ms = connection->session.timeout_ms};

        session_touches_put(connections->role.touches, touch, &connection->touch_mark);
    } else if (session_tracker_touch(tracker, connection->session.id,
                                     connection->session.timeout_ms,
                                     connections->now_us) != SESSION_OK) {
        return false;
    }
    conn_lease_heard(connections, connection);
    return true;
}

void conn_heartbeat(struct connections *connections, struct connection *connection)
{
    if (connections->serving &&
        (connection->phase == CONN_LEAVING ||
         (connection->phase == CONN_OPEN && conn_auth_suffices(connections, connection))) &&
        connections_find_session(connections, connection->session.id) == connection) {
        (void)conn_touch(connections, connection);
    }
}

void connections_forget_local(struct connections *connections, int64_t session, struct fx *fx)
{
    session_tracker_remove(connections->role.locals, session);
    fx_trace(fx, TRACE_SESSION_CLOSED, (uint64_t)session, 0, 0, wire_empty());
}
