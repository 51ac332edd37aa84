/* connections_order.c - makes the requests of a connection take effect, and answers them, in the
 * order of their arrival. connection.h shows what a queue looks like. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

/* Append to the queue with a copy of `bytes`. False: the connection was closed for lack of
 * memory. */
static bool conn_enqueue(struct connections *connections, struct connection *connection,
                         const struct conn_item *item, struct span bytes, struct fx *fx)
{
    if (conn_queue_push(connections, connection, item, bytes) != ERR_OK) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return false;
    }
    conn_flow_queue_grew(connections, connection, fx);
    return true;
}

/* Answers would be held, so reads wait in the queue, where they take less memory. */
static bool conn_is_blocked(const struct connection *connection)
{
    return connection->unread.paused || connection->lease.waits || connection->held.bytes > 0;
}

void conn_read(struct connections *connections, struct connection *connection,
               const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct conn_item item = {
        .kind = ITEM_READ, .header = *header, .received_us = connections->now_us};

    /* A ping in the queue would make later writes wait for a backlog of events. */
    if ((conn_queue_count(connection) > 0 ||
         (conn_is_blocked(connection) && header->type != OP_PING) ||
         !conn_try_read(connections, connection, &item, record, fx)) &&
        connection->phase != CONN_DEAD) {
        conn_estimate_response(connections, connection, &item, record);
        (void)conn_enqueue(connections, connection, &item, record, fx);
    }
}

void conn_code(struct connections *connections, struct connection *connection,
               const struct conn_item *item, struct fx *fx)
{
    if (item->last) {
        conn_set_phase(connection, CONN_LEAVING);
    }
    if (conn_enqueue(connections, connection, item, wire_empty(), fx)) {
        conn_flush(connections, connection, fx);
    }
}

void conn_reply(struct connections *connections, struct connection *connection, struct span frame,
                bool last, struct fx *fx)
{
    struct conn_item item = {.kind = ITEM_REPLY, .last = last};

    if (conn_enqueue(connections, connection, &item, frame, fx)) {
        conn_flush(connections, connection, fx);
    }
}

static void conn_answer_sync(struct connections *connections, struct connection *connection,
                             const struct conn_item *item, struct fx *fx)
{
    struct bytes *out = fx_out(fx);
    struct wire_request op;
    struct span record = span_make(item->bytes, item->len);

    if (wire_request_decode(OP_SYNC, record, &op) != ERR_OK) {
        reply_header(out, item->header.xid, connections->zxid, ZK_MARSHALLINGERROR);
    } else {
        reply_sync(out, item->header.xid, connections->zxid, op.path);
    }
    conn_send_reply(connections, connection, item, bytes_span(out), fx);
}

static void conn_answer_code(struct connections *connections, struct connection *connection,
                             const struct conn_item *item, struct fx *fx)
{
    struct bytes *out = fx_out(fx);

    reply_header(out, item->header.xid, item->no_zxid ? 0 : connections->zxid, item->code);
    if (item->code == ZK_OK && item->header.type == OP_CLOSE_SESSION) {
        connections_forget_local(connections, connection->session.id, fx);
    }
    conn_send_reply(connections, connection, item, bytes_span(out), fx);
}

static bool conn_answer_read(struct connections *connections, struct connection *connection,
                             struct conn_item item, struct fx *fx)
{
    if (conn_try_read(connections, connection, &item, span_make(item.bytes, item.len), fx)) {
        return true;
    }
    if (connection->phase != CONN_DEAD) {
        conn_queue_set_progress(connection, item.paths_done);
    }
    return false;
}

/* Answer the item at the front; false when it is not ready. */
static bool conn_answer(struct connections *connections, struct connection *connection,
                        const struct conn_item *item, struct fx *fx)
{
    struct span bytes = span_make(item->bytes, item->len);

    switch (item->kind) {
    case ITEM_READ:
        return conn_answer_read(connections, connection, *item, fx);
    case ITEM_SYNC:
        if (item->ready) {
            conn_answer_sync(connections, connection, item, fx);
        }
        return item->ready;
    case ITEM_WRITE:
        return false; /* its transaction answers it */
    case ITEM_REPLY:
        conn_send(connections, connection, bytes, fx);
        return true;
    case ITEM_CODE:
        conn_answer_code(connections, connection, item, fx);
        return true;
    }
    UNREACHABLE();
}

/* Send the writes that had to wait. Stop at the first one that is preceded by anything other than
 * sent writes and the reads that wait for them. */
static void conn_release(struct connections *connections, struct connection *connection,
                         struct fx *fx)
{
    const struct conn_item *item = conn_item_at(connection, 0);
    uint64_t response_bytes = 0;

    if (connection->queue.held_writes == 0 || item == NULL || item->kind != ITEM_WRITE ||
        connections->failover.active || connection->phase == CONN_DEAD) {
        return;
    }
    for (uint64_t i = 0; (item = conn_item_at(connection, i)) != NULL; i++) {
        response_bytes += item->response_bytes;
        if ((item->kind == ITEM_SYNC && !item->ready) || item->is_long ||
            conn_is_too_much(connections, connection, response_bytes)) {
            return;
        }
        if (item->kind == ITEM_WRITE && !item->ready) {
            conn_queue_release_write(connections, connection, i);
            conn_submit_write(connections, connection, &item->header,
                              span_make(item->bytes, item->len), fx);
            if (connection->phase == CONN_DEAD) {
                return;
            }
        }
    }
}

/* While a connection is blocked, reads between sent writes are still evaluated and their output is
 * held. If they were evaluated later, they would see data that is too new. */
void conn_flush(struct connections *connections, struct connection *connection, struct fx *fx)
{
    const struct conn_item *item;

    ENSURE(connection->phase != CONN_DEAD);
    while (connection->phase != CONN_DEAD && !fx->failed &&
           (!conn_is_blocked(connection) || connection->queue.sent_writes > 0) &&
           (item = conn_item_at(connection, 0)) != NULL) {
        bool last = item->last;
        enum reason why = item->header.type == OP_CLOSE_SESSION && item->code == ZK_OK
                              ? REASON_SESSION_ENDED
                              : REASON_CLIENT_REJECTED;

        /* The close after a last reply, such as AUTHFAILED, would discard it if it were held. */
        if (last && !connections->failover.active && conn_lease_forbids(connections, connection)) {
            conn_flow_waits(connections, connection, WAIT_LEASE, fx);
            break;
        }
        if (!conn_answer(connections, connection, item, fx)) {
            break;
        }
        if (connection->phase == CONN_DEAD) {
            return;
        }
        conn_queue_pop(connections, connection);
        if (last) {
            conn_close(connections, connection, why, true, fx);
            return;
        }
    }
    conn_release(connections, connection, fx);
    conn_flow_queue_shrank(connections, connection, fx);
}

void conn_write(struct connections *connections, struct connection *connection,
                const struct conn_item *wanted, struct span record, struct fx *fx)
{
    const struct conn_item *front = conn_item_at(connection, 0);
    bool now = connection->queue.open_syncs == 0 && connection->queue.held_writes == 0 &&
               connection->queue.long_reads == 0 && (front == NULL || front->kind == ITEM_WRITE) &&
               !conn_is_too_much(connections, connection, connection->queue.response_bytes);
    struct conn_item item = *wanted;
    struct span copy;

    ENSURE(connection->phase == CONN_OPEN);
    item.ready = now;
    item.for_resend = now && connections->role.keeps;
    item.last = item.header.type == OP_CLOSE_SESSION;
    if (item.last) {
        conn_set_phase(connection, CONN_LEAVING);
    }
    copy = now && !item.for_resend && !connections->options.audit ? wire_empty() : record;
    if (conn_enqueue(connections, connection, &item, copy, fx) && now) {
        conn_submit_write(connections, connection, &item.header, record, fx);
    }
    if (item.last && connection->phase != CONN_DEAD && conn_lease_give_up(connection)) {
        conn_send_held(connections, connection, fx);
        conn_flush(connections, connection, fx);
    }
}

static void conn_sync(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct conn_item item = {.kind = ITEM_SYNC, .header = *header};

    if (conn_enqueue(connections, connection, &item, record, fx)) {
        conn_submit_sync(connections, connection, header, record, fx);
    }
}

void conn_take_write(struct connections *connections, struct connection *connection,
                     const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct conn_item item = {.kind = ITEM_WRITE, .header = *header};

    if (header->type == OP_SYNC) {
        conn_sync(connections, connection, header, record, fx);
    } else {
        conn_write(connections, connection, &item, record, fx);
    }
}

/* The transaction answers the write at the front. */
static void conn_answer_write(struct connections *connections, struct connection *connection,
                              const struct connections_applied *applied, struct fx *fx)
{
    const struct conn_item *item = conn_item_at(connection, 0);
    bool last = item->last;
    struct bytes *out;

    connections_audit(connections, connection, item, applied, fx);
    out = fx_out(fx);
    if (item->code != ZK_OK && applied->txn->header.type == OP_ERROR) {
        reply_header(out, item->header.xid, applied->txn->header.zxid, item->code);
    } else {
        (void)reply_write(&item->header, applied->txn, applied->result, out);
    }
    if (out->failed) {
        fx->failed = true;
        return;
    }
    if (applied->txn->header.type != OP_ERROR) {
        connections_count_operation(connections, item->header.type);
    }
    conn_send_reply(connections, connection, item, bytes_span(out), fx);
    if (applied->txn->header.type == OP_ERROR) {
        conn_stats_write_refused(connection);
    }
    if (connection->phase == CONN_DEAD) {
        return;
    }
    conn_queue_pop(connections, connection);
    if (last) {
        conn_close(connections, connection, REASON_SESSION_ENDED, true, fx);
        return;
    }
    conn_flush(connections, connection, fx);
}

/* A write came through another server than the session's owner: this connection is out of date. */
static bool connections_is_moved(const struct tree_result *result)
{
    if (result->code == ZK_SESSIONMOVED) {
        return true;
    }
    for (uint32_t i = 0; i < result->op_count; i++) {
        if (result->ops[i].code == ZK_SESSIONMOVED) {
            return true;
        }
    }
    return false;
}

void connections_answer_applied(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx)
{
    const struct txn_header *header = &applied->txn->header;
    struct connection *connection = connections_find_session(connections, header->client_id);
    const struct conn_item *item;

    if (connection == NULL) {
        return;
    }
    item = conn_item_at(connection, 0); /* all items before a sent write are answered by now */
    if (item == NULL || item->kind != ITEM_WRITE || !item->ready ||
        item->header.xid != header->cxid ||
        (header->type != OP_ERROR && header->type != item->header.type)) {
        return; /* sent by an earlier connection of the session */
    }
    if (connections_is_moved(applied->result)) {
        conn_close_moved(connections, connection, fx);
        return;
    }
    conn_answer_write(connections, connection, applied, fx);
    conn_shed_answered(connections, connection, fx);
}

void connections_on_synced(struct connections *connections, uint64_t now_us, struct fx *fx)
{
    struct connection *connection;

    connections->now_us = now_us;
    if (!connections_take_sync(connections, &connection)) {
        return;
    }
    if (connection != NULL) {
        conn_queue_finish_sync(connections, connection);
        conn_flush(connections, connection, fx);
        conn_shed_answered(connections, connection, fx);
    }
    connections_resume_load(connections, fx);
}
