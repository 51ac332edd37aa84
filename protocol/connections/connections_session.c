/* connections_session.c - the handshake, which gives a connection a new or an existing session.
 *
 * Source: Apache ZooKeeperServer.processConnectRequest; protocol/connections/README.md. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "base/text.h"
#include "protocol/connections/connections_internal.h"

/* The response has a readOnly byte only if the request had one. */
static enum reply_read_only conn_read_only(const struct connections *connections,
                                           const struct connection *connection)
{
    if (!connection->session.has_read_only) {
        return REPLY_READ_ONLY_ABSENT;
    }
    return connections->role.read_only ? REPLY_READ_ONLY_YES : REPLY_READ_ONLY_NO;
}

/* The session exists: answer the ConnectRequest. */
static void conn_open(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct bytes *out = fx_out(fx);
    uint64_t received_us = connection->active_us; /* of the ConnectRequest */

    conn_set_phase(connection, CONN_OPEN);
    conn_lease_open(connections, connection);
    reply_connected(out, connection->session.id, connection->session.timeout_ms,
                    conn_read_only(connections, connection));
    conn_send(connections, connection, bytes_span(out), fx);
    if (!connection->session.renewing) {
        conn_stats_answered(connections, connection,
                            &(struct wire_request_header){.type = OP_CREATE_SESSION}, received_us);
        connections_count_operation(connections, OP_CREATE_SESSION);
    }
    if (connection->phase != CONN_DEAD) {
        conn_resume(connection, STALL_JOINING, fx);
    }
}

/* The session is unknown, or the password is wrong. */
static void conn_reject(struct connections *connections, struct connection *connection,
                        int64_t session, struct fx *fx)
{
    struct bytes *out = fx_out(fx);

    conn_turn_away(connections, connection, AWAY_SESSION, (uint64_t)session, wire_empty(), fx);
    reply_connected(out, 0, 0, conn_read_only(connections, connection));
    conn_send(connections, connection, bytes_span(out), fx);
    if (connection->phase != CONN_DEAD) {
        conn_close(connections, connection, REASON_SESSION_REFUSED, true, fx);
    }
}

static uint32_t connections_clamp(const struct connections *connections, int32_t timeout_ms)
{
    uint32_t wanted_ms = timeout_ms > 0 ? (uint32_t)timeout_ms : 0;

    if (wanted_ms < connections->options.session_min_ms) {
        return connections->options.session_min_ms;
    }
    return MIN(wanted_ms, connections->options.session_max_ms);
}

void conn_join(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct request request = {.kind = REQUEST_WRITE,
                              .op = OP_CREATE_SESSION,
                              .session = connection->session.id,
                              .owner = SESSION_OWNER_LOCAL,
                              .timeout_ms = connection->session.timeout_ms,
                              .auth_ids = wire_vector_null()};

    ENSURE(connection->phase == CONN_JOINING);
    if (connection->session.renewing) {
        connection->session.move_cxid =
            connections->role.keeps ? session_move_cxid(connections->seed, connection->serial) : 0;
        connection->session.moved = false;
        request.kind = REQUEST_REVALIDATE;
        request.op = 0;
        request.cxid = connection->session.move_cxid;
    }
    conn_submit(connections, connection, &request, fx);
}

static void conn_begin_local(struct connections *connections, struct connection *connection,
                             struct fx *fx)
{
    if (conn_local_begin(connections, connection, fx)) {
        conn_open(connections, connection, fx);
    } else {
        conn_refuse(connections, connection, REASON_SESSION_REFUSED, fx);
    }
}

static void conn_begin(struct connections *connections, struct connection *connection,
                       struct fx *fx)
{
    connection->session.id = session_ids_next(connections->role.ids);
    if (conn_index_session(connections, connection) != ERR_OK) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return;
    }
    conn_join(connections, connection, fx);
}

static void conn_renew(struct connections *connections, struct connection *connection,
                       const struct wire_connect *connect, struct fx *fx)
{
    struct connection *other = connections_find_session(connections, connect->session);

    metrics_count(connections->options.metrics, METRIC_CONNS_RENEWED, 1);
    if (other != NULL) {
        /* before the password check, as observed in Apache */
        conn_close(connections, other, REASON_CLIENT_RECONNECTED, true, fx);
    }
    if (!session_password_is(connect->session, connect->password)) {
        conn_reject(connections, connection, connect->session, fx);
        return;
    }
    connection->session.renewing = true;
    connection->session.id = connect->session;
    if (conn_index_session(connections, connection) != ERR_OK) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return;
    }
    if (!connections->role.read_only) {
        conn_join(connections, connection, fx);
    } else if (conn_local_renew(connections, connection)) {
        conn_open(connections, connection, fx);
    } else {
        conn_reject(connections, connection, connection->session.id, fx);
    }
}

/* Must this client use another server? Yes if it wants to write, or if its session is known to the
 * ensemble: it may have seen newer data than there is here. */
static bool conn_not_for_read_only(const struct connections *connections,
                                   const struct wire_connect *connect)
{
    int32_t timeout_ms;

    return !connect->read_only ||
           (connect->session != 0 &&
            tree_session_find(connections->role.tree, connect->session, &timeout_ms));
}

static void conn_turn_away_future(struct connections *connections,
                                  const struct connection *connection, int64_t zxid, struct fx *fx)
{
    char buffer[20];
    struct text own;

    text_init(&own, buffer, sizeof(buffer));
    text_str(&own, "0x");
    text_hex(&own, (uint64_t)connections->zxid);
    conn_turn_away(connections, connection, AWAY_FUTURE, (uint64_t)zxid, span_make(buffer, own.len),
                   fx);
}

/* ZooKeeperServer.processConnectRequest; reading stops until the session exists. */
void conn_connect(struct connections *connections, struct connection *connection, struct span frame,
                  struct fx *fx)
{
    struct wire_connect connect;

    metrics_count(connections->options.metrics, METRIC_CONNECT_REQUESTS, 1);
    if (wire_connect_decode(frame, &connect) != ERR_OK) {
        conn_turn_away(connections, connection, AWAY_MALFORMED, 0, wire_empty(), fx);
        conn_refuse(connections, connection, REASON_CLIENT_MALFORMED, fx);
        return;
    }
    if (connections->role.read_only && conn_not_for_read_only(connections, &connect)) {
        conn_turn_away(connections, connection, AWAY_READ_ONLY, (uint64_t)connect.session,
                       wire_empty(), fx);
        conn_close(connections, connection, REASON_SESSION_REFUSED, true, fx);
        return;
    }
    if (connect.last_zxid > connections->zxid && connect.last_zxid > connections->role.epoch_zxid) {
        /* The client has seen a later zxid than this server. (A zxid of an earlier epoch that is
         * missing here was never committed; a read-only server may show such data.) Source: Apache
         * Leader.startZkServer. */
        conn_turn_away_future(connections, connection, connect.last_zxid, fx);
        conn_close(connections, connection, REASON_SESSION_REFUSED, true, fx);
        return;
    }
    conn_set_phase(connection, CONN_JOINING);
    connection->session.has_read_only = connect.has_read_only;
    connection->session.timeout_ms = connections_clamp(connections, connect.timeout_ms);
    conn_lease_begin(connections, connection);
    conn_stall(connection, STALL_JOINING, fx);
    if (connect.session == 0 && connections->role.locals != NULL) {
        conn_begin_local(connections, connection, fx);
    } else if (connect.session == 0) {
        conn_begin(connections, connection, fx);
    } else {
        conn_renew(connections, connection, &connect, fx);
    }
}

void connections_on_verdict(struct connections *connections, const struct wire_revalidate *reply,
                            uint64_t now_us, struct fx *fx)
{
    struct connection *connection = connections_find_session(connections, reply->session);

    connections->now_us = now_us;
    if (connection == NULL || connection->phase != CONN_JOINING || !connection->session.renewing ||
        (reply->cxid != 0 &&
         reply->cxid != connection->session.move_cxid)) { /* of an earlier connection */
        return;
    }
    /* The leader does not know a local session, but has seen all of its requests. */
    if (conn_local_renew(connections, connection) || reply->valid) {
        conn_open(connections, connection, fx);
    } else {
        conn_reject(connections, connection, connection->session.id, fx);
    }
}

/* The log records that the client of a session has reconnected, here or elsewhere. An older
 * connection that is idle stays open, as in Apache. Otherwise its client would reconnect at once,
 * and take the session back from a client that has deliberately taken it over. */
void connections_moved(struct connections *connections, const struct txn_header *header,
                       struct fx *fx)
{
    struct connection *connection = connections_find_session(connections, header->client_id);

    if (connection == NULL) {
        return;
    }
    if (header->cxid == connection->session.move_cxid) {
        connection->session.moved = true;
    } else if (connection->phase == CONN_OPEN && !connections->failover.active &&
               connection->flow.stall == 0 && conn_queue_count(connection) == 0) {
        connection->session.superseded = true;
    } else if (connection->phase != CONN_JOINING || connection->session.moved) {
        conn_close_moved(connections, connection, fx);
    }
}

/* createSession of a local client is applied, or was refused. */
void connections_answer_session(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx)
{
    const struct txn_header *header = &applied->txn->header;
    struct connection *connection = connections_find_session(connections, header->client_id);

    if (connections_local_upgraded(connections, applied, fx) || connection == NULL ||
        connection->phase != CONN_JOINING || connection->session.renewing) {
        return;
    }
    if (header->type == OP_ERROR) {
        conn_close(connections, connection, REASON_SESSION_REFUSED, false, fx);
        return;
    }
    fx_trace(fx, TRACE_SESSION_OPENED, (uint64_t)connection->session.id,
             connection->session.timeout_ms, (uint64_t)header->zxid, wire_empty());
    conn_open(connections, connection, fx);
}
