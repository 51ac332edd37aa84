/* connections_local.c - sessions that only this server knows: local ones, and those of read-only
 * mode.
 *
 * Source: Apache LocalSessionTracker, UpgradeableSessionTracker, QuorumZooKeeperServer,
 * ReadOnlyRequestProcessor; protocol/connections/README.md. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

bool conn_local_begin(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct session_tracker *locals = connections->role.locals;

    connection->session.id = session_ids_next(connections->role.ids);
    if (locals->count >= connections->options.locals_max ||
        conn_index_session(connections, connection) != ERR_OK ||
        session_tracker_add(locals, connection->session.id, connection->session.timeout_ms,
                            connections->now_us) != ERR_OK) {
        return false;
    }
    connection->session.local = true;
    fx_trace(fx, TRACE_SESSION_OPENED, (uint64_t)connection->session.id,
             connection->session.timeout_ms, 0, wire_empty());
    return true;
}

bool conn_local_renew(struct connections *connections, struct connection *connection)
{
    struct session_tracker *locals = connections->role.locals;
    struct session_view view;

    if (locals == NULL || !session_tracker_view(locals, connection->session.id, &view) ||
        (view.upgrading && !conn_touch_upgrading(connections, connection)) ||
        session_tracker_revalidate(locals, connection->session.id, connection->session.timeout_ms,
                                   SESSION_OWNER_LOCAL, connections->now_us) != SESSION_OK) {
        return false;
    }
    connection->session.local = true;
    connection->session.upgrading = view.upgrading;
    return true;
}

static bool is_ephemeral(const struct wire_request *op)
{
    return (op->type == OP_CREATE || op->type == OP_CREATE2) &&
           (op->flags == MODE_EPHEMERAL || op->flags == MODE_EPHEMERAL_SEQUENTIAL);
}

/* QuorumZooKeeperServer.checkUpgradeSession: does it make an ephemeral, by itself or in a multi? */
static bool needs_global(int32_t type, struct span record)
{
    struct wire_request request;
    struct wire_request op;
    struct wire_multi cursor;

    if ((type != OP_CREATE && type != OP_CREATE2 && type != OP_MULTI) ||
        wire_request_decode(type, record, &request) != ERR_OK) {
        return false;
    }
    if (type != OP_MULTI) {
        return is_ephemeral(&request);
    }
    cursor = request.multi;
    while (wire_multi_next(&cursor, &op)) {
        if (is_ephemeral(&op)) {
            return true;
        }
    }
    return false;
}

/* The session becomes global, with the same id: send a createSession before the request. */
void conn_local_upgrade(struct connections *connections, struct connection *connection,
                        struct fx *fx)
{
    struct request request = {.kind = REQUEST_WRITE,
                              .op = OP_CREATE_SESSION,
                              .session = connection->session.id,
                              .owner = SESSION_OWNER_LOCAL,
                              .timeout_ms = connection->session.timeout_ms,
                              .auth_ids = wire_vector_null()};

    ENSURE(connection->session.local);
    connection->session.upgrading = true;
    session_tracker_set_upgrading(connections->role.locals, connection->session.id, true);
    conn_submit(connections, connection, &request, fx);
}

void conn_local_write(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct conn_item item = {.kind = ITEM_CODE, .header = *header};

    if (connection->session.local && !connection->session.upgrading &&
        header->type == OP_CLOSE_SESSION) {
        item.last = true; /* no other server needs to know */
        conn_code(connections, connection, &item, fx);
        return;
    }
    if (connections->role.read_only) {
        item.code = ZK_NOTREADONLY;
        conn_code(connections, connection, &item, fx);
        return;
    }
    if (!connection->session.upgrading && needs_global(header->type, record)) {
        if (connections->options.local_upgrade) {
            conn_local_upgrade(connections, connection, fx);
        } else {
            /* Send it, although the leader will refuse it, so that the error comes in order with
             * other writes. An Apache leader refuses with SESSIONEXPIRED, so set the right code
             * here. A multi has it in its results. */
            item.code = header->type == OP_MULTI ? ZK_OK : ZK_EPHEMERALONLOCALSESSION;
        }
        if (connection->phase == CONN_DEAD) {
            return;
        }
    }
    if (header->type == OP_SYNC) {
        conn_take_write(connections, connection, header, record, fx);
        return;
    }
    item.kind = ITEM_WRITE;
    conn_write(connections, connection, &item, record, fx);
}

void connections_end_local(struct connections *connections, int64_t session, struct fx *fx)
{
    struct connection *connection = connections_find_session(connections, session);

    connections_forget_local(connections, session, fx);
    if (connection != NULL && connection->session.local) {
        conn_close(connections, connection, REASON_SESSION_ENDED, true, fx);
    }
}

bool connections_local_upgraded(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx)
{
    const struct txn_header *header = &applied->txn->header;
    struct session_tracker *locals = connections->role.locals;
    struct connection *connection = connections_find_session(connections, header->client_id);
    struct session_view view;

    if (locals == NULL || !session_tracker_view(locals, header->client_id, &view)) {
        return false;
    }
    if (header->type == OP_ERROR) {
        /* The upgrade was refused (too many sessions), or a refused write happens to have the cxid
         * of a createSession. In that case the next ephemeral create requests the upgrade again,
         * which is harmless. */
        if (header->cxid == 0) {
            session_tracker_set_upgrading(locals, header->client_id, false);
        }
        if (connection != NULL && header->cxid == 0) {
            connection->session.upgrading = false;
        }
        return true;
    }
    session_tracker_remove(locals, header->client_id);
    fx_trace(fx, TRACE_SESSION_UPGRADED, (uint64_t)header->client_id, view.timeout_ms,
             (uint64_t)header->zxid, wire_empty());
    if (connection != NULL) {
        connection->session.local = false;
        connection->session.upgrading = false;
        conn_failover_mark_uncommitted(connections, connection);
    }
    return true;
}
