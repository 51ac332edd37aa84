/* connections_read.c - evaluates one read, within the limits of memory and of work in a step. */
#include "protocol/connections/connections_internal.h"

#define READ_RESULT_BYTES UINT64_C(81) /* a result of a multiRead without its value */

static struct reply_context read_context(const struct connections *connections,
                                         const struct connection *connection)
{
    return (struct reply_context){.tree = connections->role.tree,
                                  .watches = connections->watches,
                                  .watch_limits = connections->options.watch_limits,
                                  .zxid = connections->zxid,
                                  .conn = connection->conn,
                                  .session = connection->session.id,
                                  .who = &connection->auth.who,
                                  .metrics = connections->options.metrics,
                                  .compat_38 = connections->options.compat_38,
                                  .large_bytes = connections_large_bytes(connections),
                                  .names_max = connections->options.step_work / WORK_NAME};
}

/* Decide about a large value. Returns false if the read must wait. Otherwise *value is the value to
 * share, or NULL if the reply gets a copy. */
static bool read_admit(struct connections *connections, struct connection *connection,
                       const struct reply_value *wanted, struct shared_value **value, struct fx *fx)
{
    bool may_wait = connection->queue.sent_writes == 0;
    uint64_t work = wanted->names ? (uint64_t)node_child_count(wanted->node) * WORK_NAME : 0;
    bool sliced = work > connections->options.step_work;

    /* In a failover, the tree may have uncommitted data, or be replaced. */
    if (connections->failover.active || (sliced && !may_wait)) {
        return !may_wait;
    }
    *value = connections_value_find(connections, wanted, fx);
    if (*value != NULL) {
        return true;
    }
    if (sliced && (tree_is_listing(connections->role.tree) || connections->values.listed != NULL)) {
        conn_work_wait(connections, connection, true);
        return false;
    }
    if (may_wait && conn_must_wait(connections, connection, fx)) {
        return false;
    }
    if (sliced || connection->held.bytes + wanted->len > connections_allowance(connections)) {
        *value = connections_value_make(connections, wanted, sliced);
        fx->failed = fx->failed || *value == NULL;
        connections_work_add_whole(connections,
                                   sliced || !may_wait ? 0 : work + wanted->len / WORK_BYTES);
    }
    return !fx->failed;
}

/* Does the read wait before it is even looked at? */
static bool read_waits(struct connections *connections, struct connection *connection, int32_t type,
                       struct fx *fx)
{
    if (connections_work_is_spent(connections)) {
        conn_work_wait(connections, connection, false);
        return true;
    }
    return (type == OP_MULTI_READ || type == OP_GET_EPHEMERALS) &&
           conn_must_wait(connections, connection, fx);
}

/* A multiRead shows one state of the tree, so it cannot be split, and it can name a large node
 * thousands of times. Returns the code with which it is refused, or makes room for its reply.
 * Source: Apache 3.10 FinalRequestProcessor, for the two keys. */
static int32_t read_admit_multi(struct connections *connections, struct connection *connection,
                                struct span record, struct fx *fx)
{
    const struct connections_options *options = &connections->options;
    struct reply_context context = read_context(connections, connection);
    struct wire_request request;
    uint64_t bytes;

    if (wire_request_decode(OP_MULTI_READ, record, &request) != ERR_OK) {
        return ZK_OK; /* reply_read answers it */
    }
    if (options->multi_read_ops != 0 && request.multi.count > options->multi_read_ops) {
        conn_turn_away(connections, connection, AWAY_READ_OPS, request.multi.count, wire_empty(),
                       fx);
        return ZK_BADARGUMENTS;
    }
    bytes = reply_multi_read_bytes(&context, request.multi);
    if (options->multi_read_bytes != 0 && bytes > options->multi_read_bytes) {
        conn_turn_away(connections, connection, AWAY_READ_BYTES, bytes, wire_empty(), fx);
        return ZK_BADARGUMENTS;
    }
    if (bytes > options->multi_read_memory) {
        conn_turn_away(connections, connection, AWAY_READ_MEMORY, bytes, wire_empty(), fx);
        return ZK_MARSHALLINGERROR;
    }
    /* A buffer that grows in steps would copy a large reply once more. */
    (void)bytes_reserve(fx_out(fx),
                        (size_t)(bytes + (request.multi.count + 1u) * READ_RESULT_BYTES));
    return ZK_OK;
}

bool conn_try_read(struct connections *connections, struct connection *connection,
                   struct conn_item *item, struct span record, struct fx *fx)
{
    struct reply_context context = read_context(connections, connection);
    int32_t type = item->header.type;
    /* In a later step it would see the writes that were sent behind it. */
    bool may_wait = connection->queue.sent_writes == 0;
    struct shared_value *value = NULL;
    struct bytes *out;
    int32_t code;

    if (may_wait && read_waits(connections, connection, type, fx)) {
        return false;
    }
    context.paths_done = item->paths_done;
    context.large = REPLY_ASK;
    if (may_wait) {
        context.paths_max = (uint32_t)connections_work_slice(connections, WORK_WATCH);
    }
    code = type == OP_MULTI_READ ? read_admit_multi(connections, connection, record, fx) : ZK_OK;
    out = fx_out(fx);
    if (code == ZK_OK) {
        code = reply_read(&context, &item->header, record, out);
    } else {
        reply_header(out, item->header.xid, context.zxid, code);
    }
    if (code == REPLY_NO_ROOM) {
        conn_evict(connections, connection, CUT_WATCHES, fx);
        return false;
    }
    if (code == REPLY_IS_LARGE) {
        if (!read_admit(connections, connection, &context.value, &value, fx)) {
            return false;
        }
        context.large = value != NULL ? REPLY_OMIT : REPLY_COPY;
        out = fx_out(fx);
        code = reply_read(&context, &item->header, record, out);
    }
    if (value != NULL && (code != ZK_OK || out->failed)) {
        connections_value_release(connections, value);
        value = NULL;
    }
    if (out->failed) {
        fx->failed = true;
        return false;
    }
    if (may_wait && (type == OP_MULTI_READ || type == OP_GET_EPHEMERALS)) {
        connections_work_add_whole(connections, WORK_FRAME + context.work + out->len / WORK_BYTES);
    } else if (may_wait) {
        connections_work_add(connections, context.work);
        connections_work_add_whole(connections, WORK_FRAME + out->len / WORK_BYTES);
    }
    if (type == OP_SET_WATCHES || type == OP_SET_WATCHES2) { /* the events that the client missed */
        conn_stats_sent_further(connections, connection, bytes_span(out));
    }
    if (code == REPLY_UNFINISHED) {
        item->paths_done = context.paths_done;
        conn_work_wait(connections, connection, false);
        if (out->len > 0) {
            conn_send(connections, connection, bytes_span(out), fx);
        }
        return false;
    }
    conn_unread_stop_waiting(connection);
    if (value != NULL) {
        conn_send_shared(connections, connection, item, bytes_span(out), value, context.omitted_at,
                         fx);
        connections_value_release(connections, value);
    } else {
        conn_send_reply(connections, connection, item, bytes_span(out), fx);
    }
    return true;
}
