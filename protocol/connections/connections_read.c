/* connections_read.c - evaluates one read, within the limits of memory and of work in a step. */
#include "protocol/connections/connections_internal.h"

#define MULTI_READ_FRAMES 8u /* a multiRead may return this many times jute.maxbuffer */

static struct reply_context read_context(const struct connections *connections,
                                         const struct connection *connection)
{
    uint64_t frame_max = connections->options.frame_max;

    return (struct reply_context){.tree = connections->role.tree,
                                  .watches = connections->watches,
                                  .watches_max = connections->options.watches_max,
                                  .zxid = connections->zxid,
                                  .conn = connection->conn,
                                  .session = connection->session.id,
                                  .who = &connection->auth.who,
                                  .metrics = connections->options.metrics,
                                  .compat_38 = connections->options.compat_38,
                                  .large_bytes = connections_large_bytes(connections),
                                  .names_max = connections->options.step_work / WORK_NAME,
                                  .multi_read_max =
                                      MULTI_READ_FRAMES *
                                      (frame_max > WIRE_MAX_BUFFER ? frame_max : WIRE_MAX_BUFFER)};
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
    out = fx_out(fx);
    code = reply_read(&context, &item->header, record, out);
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
