/* connections_input.c - splits a client's bytes into frames, and dispatches each request. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

/* ---- requests ---- */

enum conn_class {
    CLASS_READ,
    CLASS_WRITE,
    CLASS_SYNC,
    CLASS_AUTH,
    CLASS_SASL,
    CLASS_UNKNOWN
};

static enum conn_class conn_classify(int32_t op)
{
    if (reply_is_read(op)) {
        return CLASS_READ;
    }
    switch (op) {
    case OP_SYNC:
        return CLASS_SYNC;
    case OP_AUTH:
        return CLASS_AUTH;
    case OP_SASL:
        return CLASS_SASL;
    case OP_CREATE_SESSION:   /* internal ops. Apache accepts them from any client, which */
    case OP_DELETE_CONTAINER: /* could then open other sessions or delete without permission */
        return CLASS_UNKNOWN;
    default:
        return request_is_write(op) ? CLASS_WRITE : CLASS_UNKNOWN;
    }
}

/* Authentication counts for all later requests; its answer is sent in order. */
static void conn_auth(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct wire_request op;
    struct bytes *out = fx_out(fx);
    int32_t code;

    if (wire_request_decode(OP_AUTH, record, &op) != ERR_OK) {
        conn_turn_away(connections, connection, AWAY_MALFORMED, 0, wire_empty(), fx);
        conn_refuse(connections, connection, REASON_CLIENT_MALFORMED, fx);
        return;
    }
    code = conn_auth_add(connections, connection, &op);
    if (code == ZK_BADARGUMENTS) { /* no reply: AUTHFAILED would stop it trying other servers */
        fx_trace(fx, TRACE_WRONG_ENSEMBLE, (uint64_t)connection->session.id, 0, 0, op.data);
        conn_close(connections, connection, REASON_CLIENT_REJECTED, true, fx);
        return;
    }
    reply_header(out, header->xid, 0, code);
    if (code != ZK_OK) {
        conn_turn_away(connections, connection, AWAY_SCHEME, 0, op.scheme, fx);
        conn_set_phase(connection, CONN_LEAVING);
        if (connections->options.metrics != NULL) {
            connections->options.metrics->auth_failed++;
        }
    }
    conn_reply(connections, connection, bytes_span(out), code != ZK_OK, fx);
}

/* Apache closes the connection after the reply. Here it stays open, since the frame was complete: a
 * client that probes for supported ops need not reconnect each time. */
static void conn_unknown(struct connections *connections, struct connection *connection,
                         const struct wire_request_header *header, struct fx *fx)
{
    struct bytes *out = fx_out(fx);
    bool last = connections->options.compat_38;

    if (last) {
        conn_set_phase(connection, CONN_LEAVING);
    }
    reply_header(out, header->xid, -1, ZK_UNIMPLEMENTED);
    conn_reply(connections, connection, bytes_span(out), last, fx);
}

/* Is the session alive, and its client connected to this server? */
static bool conn_session_holds(struct connections *connections, struct connection *connection,
                               struct fx *fx)
{
    struct session_tracker *tracker = connections->role.tracker;

    if (!conn_touch(connections, connection)) {
        return false; /* the request is dropped; closeSession will close the connection */
    }
    if (!connection->session.local && tracker != NULL &&
        session_tracker_check(tracker, connection->session.id, SESSION_OWNER_LOCAL) ==
            SESSION_MOVED) {
        conn_close_moved(connections, connection, fx);
        return false;
    }
    return true;
}

/* Ops that are not refused by throttled_op_wait_time, however long they have waited. Clients ignore
 * the reply to setWatches, so they would silently lose their watches. (Apache refuses it.) */
static bool conn_is_never_throttled(int32_t type)
{
    return type == OP_PING || type == OP_CLOSE_SESSION || type == OP_SET_WATCHES ||
           type == OP_SET_WATCHES2;
}

/* Refuse a request at once: the client is not authenticated, the request has waited for too long,
 * or an ACL in this server's tree forbids it. */
static bool conn_is_refused(struct connections *connections, struct connection *connection,
                            const struct wire_request_header *header, struct span record,
                            struct fx *fx)
{
    struct conn_item item = {.kind = ITEM_CODE, .header = *header};

    if (!conn_auth_suffices(connections, connection)) {
        conn_turn_away(connections, connection, AWAY_NO_AUTH, (uint64_t)connection->session.id,
                       wire_empty(), fx);
        item.code = ZK_SESSIONCLOSEDREQUIRESASLAUTH;
        item.no_zxid = true;
        item.last = true;
    } else if (connection->flow.waited_too_long && !conn_is_never_throttled(header->type)) {
        item.code = ZK_THROTTLEDOP;
        connections_flow_count_throttled_op(connections);
    } else if ((item.code = conn_auth_check_eagerly(connections, connection, header->type,
                                                    record)) != ZK_OK) {
        item.no_zxid = true;
    } else {
        return false;
    }
    conn_code(connections, connection, &item, fx);
    return true;
}

#define MULTI_WORK_BYTES 8u /* a multi costs much more per byte than data */

static void conn_request(struct connections *connections, struct connection *connection,
                         struct span frame, struct fx *fx)
{
    struct wire_request_header header;
    enum conn_class class;

    ENSURE(connection->phase == CONN_OPEN);
    if (wire_request_header_take(&frame, &header) != ERR_OK) {
        conn_turn_away(connections, connection, AWAY_MALFORMED, 0, wire_empty(), fx);
        conn_refuse(connections, connection, REASON_CLIENT_MALFORMED, fx);
        return;
    }
    class = conn_classify(header.type);
    if (class != CLASS_AUTH && class != CLASS_SASL &&
        (!conn_session_holds(connections, connection, fx) ||
         conn_is_refused(connections, connection, &header, frame, fx))) {
        return;
    }
    switch (class) {
    case CLASS_READ:
        if (header.type == OP_PING) {
            header.xid = XID_PING;
        }
        conn_read(connections, connection, &header, frame, fx);
        return;
    case CLASS_WRITE:
    case CLASS_SYNC:
        connections_work_add_whole(
            connections,
            WORK_FRAME + frame.len / (header.type == OP_MULTI ? MULTI_WORK_BYTES : WORK_BYTES));
        if (connection->session.local || connections->role.read_only) {
            conn_local_write(connections, connection, &header, frame, fx);
        } else {
            conn_take_write(connections, connection, &header, frame, fx);
        }
        return;
    case CLASS_AUTH:
        conn_auth(connections, connection, &header, frame, fx);
        return;
    case CLASS_SASL:
        /* Clients send no pings during a login, so its few tokens count as heartbeats. */
        if (!conn_login_is_open(connections, connection) ||
            conn_session_holds(connections, connection, fx)) {
            conn_login(connections, connection, &header, frame, fx);
        }
        return;
    case CLASS_UNKNOWN:
        conn_unknown(connections, connection, &header, fx);
        return;
    }
    UNREACHABLE();
}

/* ---- frames ---- */

#define CONN_WORD_SIZE       4u
#define REQUEST_HEADER_BYTES 8u
#define CONN_AHEAD           16u  /* requests whose znodes are fetched together */
#define CONN_AHEAD_PATH_MAX  255u /* longer paths are not worth it */

/* Requests about a znode begin with its path. For others the look-up finds nothing, which is
 * harmless. */
static struct span conn_peek_path(struct span frame)
{
    const size_t head = REQUEST_HEADER_BYTES + 4;
    uint32_t len;

    if (frame.len < head) {
        return wire_empty();
    }
    len = peek_u32(frame.at + head - 4);
    return len <= CONN_AHEAD_PATH_MAX && len <= frame.len - head ? span_make(frame.at + head, len)
                                                                 : wire_empty();
}

/* Load the nodes of the next few requests into the processor's caches, all at the same time.
 * Returns the length of these requests. */
static size_t conn_fetch_ahead(const struct connections *connections, struct span input)
{
    struct span paths[CONN_AHEAD];
    struct span frame;
    uint32_t count = 0;
    size_t seen = 0;
    size_t used;

    while (count < CONN_AHEAD &&
           wire_frame_next(span_make(input.at + seen, input.len - seen),
                           connections->options.frame_max, &frame, &used) == ERR_OK) {
        paths[count++] = conn_peek_path(frame);
        seen += used;
    }
    if (count > 1) {
        tree_prefetch(connections->role.tree, paths, count);
    }
    return seen;
}

/* Take frames off `input` until it ends, the connection is stalled or gone; bytes used. */
static size_t conn_take(struct connections *connections, struct connection *connection,
                        struct span input, struct fx *fx)
{
    size_t taken = 0;
    size_t fetched = 0;

    while (connection->phase != CONN_DEAD && connection->phase != CONN_LEAVING &&
           connection->flow.stall == 0 && !fx->failed) {
        struct span rest = span_make(input.at + taken, input.len - taken);
        struct span frame;
        size_t used;
        enum err err;

        if (rest.len < CONN_WORD_SIZE || conn_overloads(connections, connection, rest, fx)) {
            break;
        }
        if (taken > 0 && connections_work_is_spent(connections)) {
            conn_offer_again(connection, fx);
            break;
        }
        if (connection->phase == CONN_FRESH &&
            conn_word(connections, connection, rest, fx) != WORD_NONE) {
            break;
        }
        if (!connections->serving || connections->role.turns_away || connections->stale ||
            (connections->draining && connection->phase == CONN_FRESH)) {
            metrics_count(connections->options.metrics, METRIC_CONNS_NOT_SERVING, 1);
            conn_turn_away(connections, connection,
                           connections->serving && !connections->draining && !connections->stale
                               ? AWAY_LEADER
                               : AWAY_NOT_SERVING,
                           0, wire_empty(), fx);
            conn_close(connections, connection, REASON_SESSION_REFUSED, false, fx);
            break;
        }
        err = wire_frame_next(rest, connections->options.frame_max, &frame, &used);
        if ((err == ERR_OK || err == ERR_SHORT) &&
            !conn_flow_admit_large(connections, connection, rest, fx)) {
            conn_refuse(connections, connection, REASON_REQUEST_TOO_LARGE, fx);
            break;
        }
        if (err == ERR_SHORT) {
            conn_flow_admit_upload(connections, connection, rest, fx);
            break;
        }
        if (err != ERR_OK) {
            conn_turn_away_frame(connections, connection, rest, fx);
            conn_refuse(connections, connection, REASON_REQUEST_TOO_LONG, fx);
            break;
        }
        if (taken >= fetched && used < rest.len) {
            fetched = taken + conn_fetch_ahead(connections, rest);
        }
        taken += used;
        conn_flow_begin_frame(connections, connection, used);
        conn_stats_received(connections, connection, used);
        if (connection->phase == CONN_FRESH) {
            conn_connect(connections, connection, frame, fx);
        } else {
            conn_request(connections, connection, frame, fx);
        }
    }
    connections_flow_end_frames(connections);
    return taken;
}

void connections_on_bytes(struct connections *connections, const struct input *in, struct fx *fx)
{
    struct connection *connection = map_find(&connections->table.by_conn, in->bytes.conn);

    connections->now_us = in->mono_us;
    if (connection == NULL) { /* closed in a step that a disk error cut short */
        conn_trace_close(in->bytes.conn, 0, REASON_STORAGE_FAILED, fx);
        fx_close(fx, in->bytes.conn, false);
        return;
    }
    conn_mark_active(connections, connection);
    if (connections->failover.active && connection->phase != CONN_FRESH) {
        conn_failover_defer_input(connection, in->bytes.span, fx);
        return;
    }
    if (connection->session.superseded) {
        conn_close_moved(connections, connection, fx);
    }
    fx->taken = conn_take(connections, connection, in->bytes.span, fx);
    if (fx->taken == in->bytes.span.len) {
        conn_shed_answered(connections, connection, fx);
    }
    /* Bytes that cannot be taken yet, or that follow the last request, are heartbeats too. */
    if (conn_flow_received(connection, in->bytes.span.len, fx->taken) &&
        fx->taken < in->bytes.span.len) {
        conn_heartbeat(connections, connection);
    }
    if (connection->phase == CONN_DEAD || connection->phase == CONN_LEAVING) {
        fx->taken = in->bytes.span.len; /* discard the rest */
        (void)conn_flow_received(connection, fx->taken, fx->taken);
    }
}
