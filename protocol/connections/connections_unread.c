/* connections_unread.c - limits the memory used by output that clients have not read.
 *
 * Every byte sent to a connection counts as unread until the driver reports that it has drained.
 * The more is unread, the less the server admits:
 *
 * - Each connection may have an *allowance* of undrained bytes, which shrinks as the total grows.
 *   Above it, the connection is paused. A larger value is shared, and sent in pieces.
 * - Above unread_bytes_max, large reads take turns in a *reserve* for one response. The next one
 *   gets it when that response has drained, or in the next round. None waits until its client times
 *   out.
 *
 * Both rules leave out the largest backlog, so that no single client affects the others. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

#define UNREAD_PATH_BYTES    4u     /* the least that a path takes in a setWatches */
#define UNREAD_UNKNOWN_BYTES 65536u /* assumed for multiRead and getEphemerals */
#define UNREAD_NAME_BYTES    16u    /* of a typical name in a response */

void connections_unread_init(struct connections *connections)
{
    list_init(&connections->unread.unasked);
    list_init(&connections->unread.waiting);
}

void conn_unread_init(struct connection *connection)
{
    list_init(&connection->unread.unasked_link);
    list_init(&connection->unread.wait_link);
}

/* ---- how much is unread ---- */

/* A piece takes its memory until all of it is sent. */
static uint64_t unread_backlog(const struct connection *connection)
{
    return connection == NULL ? 0
                              : connection->unread.sent_bytes + connection->held.bytes +
                                    connection->held.front_sent;
}

void conn_unread_rank(struct connections *connections, struct connection *connection)
{
    if (unread_backlog(connection) > unread_backlog(connections->unread.largest)) {
        connections->unread.largest = connection;
    }
}

/* The unread bytes without the largest backlog. */
static uint64_t unread_pressure(const struct connections *connections)
{
    uint64_t largest = unread_backlog(connections->unread.largest);

    return connections->unread.bytes > largest ? connections->unread.bytes - largest : 0;
}

/* An eighth of what is left of a quarter of the limit, so any number of them stays near that. */
uint64_t connections_allowance(const struct connections *connections)
{
    uint64_t share = connections->options.unread_bytes_max / 4u;
    uint64_t pressure = unread_pressure(connections);
    uint64_t bytes = pressure < share ? (share - pressure) / 8u : 0;
    uint64_t least = connections_large_bytes(connections);

    bytes = MIN(bytes, connections->options.pause_bytes);
    return MAX(bytes, least);
}

/* ---- output that was sent ---- */

static void unread_forget_sent(struct connections *connections, struct conn_unread *unread)
{
    ENSURE(connections->unread.bytes >= unread->sent_bytes);
    connections->unread.bytes -= unread->sent_bytes;
    connections->unread.unasked_bytes -= unread->drain_requested ? 0 : unread->sent_bytes;
    list_take(&unread->unasked_link);
    unread->drain_requested = false;
    unread->paused = false;
    unread->sent_bytes = 0;
}

void connections_unread_free_reserve(struct connections *connections)
{
    connections->unread.reserved = NULL;
}

void conn_unread_forget(struct connections *connections, struct connection *connection)
{
    unread_forget_sent(connections, &connection->unread);
    list_take(&connection->unread.wait_link);
    if (connections->unread.reserved == connection) {
        connections_unread_free_reserve(connections);
    }
    if (connections->unread.largest == connection) {
        connections->unread.largest = NULL;
        connections_flow_plan_round(connections); /* which finds the next one */
    }
}

void conn_unread_ask(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;

    if (!unread->drain_requested) {
        fx_tell_drained(fx, connection->conn);
        unread->drain_requested = true;
        connections->unread.unasked_bytes -= unread->sent_bytes;
        list_take(&unread->unasked_link);
        connections_flow_plan_round(connections);
    }
}

void connections_unread_ask_oldest(struct connections *connections, struct fx *fx)
{
    struct connections_unread *unread = &connections->unread;

    while (unread->unasked_bytes > connections->options.unread_bytes_max / 32u) {
        conn_unread_ask(connections,
                        LIST_ITEM(unread->unasked.next, struct connection, unread.unasked_link),
                        fx);
    }
}

void conn_unread_sent(struct connections *connections, struct connection *connection, uint64_t len,
                      struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;
    uint64_t allowance;

    ENSURE(!unread->paused);
    unread->sent_bytes += len;
    connections->unread.bytes += len;
    if (!unread->drain_requested) {
        connections->unread.unasked_bytes += len;
        if (list_empty(&unread->unasked_link)) {
            list_push(&connections->unread.unasked, &unread->unasked_link);
        }
    }
    conn_unread_rank(connections, connection);
    allowance = connections_allowance(connections);
    unread->paused = unread->sent_bytes >= allowance; /* until IN_DRAINED */
    if (unread->sent_bytes > allowance / 4u) {
        conn_unread_ask(connections, connection, fx);
    }
}

void conn_unread_pause(struct connections *connections, struct connection *connection,
                       struct fx *fx)
{
    connection->unread.paused = true;
    conn_unread_ask(connections, connection, fx);
}

void conn_unread_responded(struct connection *connection)
{
    connection->unread.awaited = connection->unread.awaited || connection->unread.drain_requested;
}

void conn_unread_drained(struct connections *connections, struct connection *connection,
                         const struct input *in, struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;

    unread_forget_sent(connections, unread);
    unread->blocked = in->drained.blocked;
    unread->awaited = unread->awaited && (unread->blocked || connection->held.bytes > 0);
    if (in->drained.queued > 0) {
        conn_unread_ask(connections, connection, fx);
        conn_unread_sent(connections, connection, in->drained.queued, fx);
    } else if (connections->unread.reserved == connection && connection->held.bytes == 0) {
        connections_unread_free_reserve(connections);
    }
}

/* ---- large responses ---- */

/* Each of its operations may return the data of a write that is ahead of it. */
static uint64_t unread_multi_size(const struct connections *connections,
                                  const struct connection *connection, struct wire_multi ops)
{
    const struct reply_context context = {.tree = connections->role.tree,
                                          .who = &connection->auth.who};
    uint64_t bytes = reply_multi_read_bytes(&context, ops);

    if (connection->queue.sent_writes + connection->queue.held_writes > 0) {
        bytes += (uint64_t)ops.count * connection->queue.largest_write_bytes;
    }
    return bytes;
}

/* Estimate the size of a read's response, and the work for it. */
static uint64_t unread_size(const struct connections *connections,
                            const struct connection *connection, int32_t type, struct span record,
                            uint64_t *work)
{
    const struct node *node;
    struct wire_request op;

    switch (type) {
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        if (wire_request_decode(type, record, &op) != ERR_OK ||
            (node = tree_find(connections->role.tree, op.path)) == NULL) {
            return 0;
        }
        *work = type == OP_GET_DATA ? 0 : (uint64_t)node_child_count(node) * WORK_NAME;
        return reply_value_of(node, &op).len;
    case OP_SET_WATCHES:
    case OP_SET_WATCHES2:
        *work = record.len / UNREAD_PATH_BYTES * WORK_WATCH;
        return 0;
    case OP_MULTI_READ:
        if (wire_request_decode(type, record, &op) == ERR_OK &&
            unread_multi_size(connections, connection, op.multi) > UNREAD_UNKNOWN_BYTES) {
            *work = UINT64_MAX; /* later writes wait, so that it can wait for memory and its turn */
        }
        return UNREAD_UNKNOWN_BYTES;
    case OP_GET_EPHEMERALS:
        return UNREAD_UNKNOWN_BYTES;
    default:
        return 0;
    }
}

void conn_estimate_response(const struct connections *connections,
                            const struct connection *connection, struct conn_item *item,
                            struct span record)
{
    uint64_t work = 0;
    uint64_t len = unread_size(connections, connection, item->header.type, record, &work);

    /* Later writes also wait if the reads before them add up to more than a step. */
    item->is_long =
        work > connections->options.step_work ||
        (len >= connections_large_bytes(connections) &&
         connection->queue.response_bytes / UNREAD_NAME_BYTES > connections->options.step_work);
    if (connection->queue.sent_writes + connection->queue.held_writes > 0 &&
        len < connection->queue.largest_write_bytes) {
        len = connection->queue.largest_write_bytes; /* the read may return that data */
    }
    item->response_bytes = len > UINT32_MAX ? UINT32_MAX : (uint32_t)len;
}

bool conn_is_too_much(const struct connections *connections, const struct connection *connection,
                      uint64_t response_bytes)
{
    uint64_t most = connections->options.unread_bytes_max;

    return connection->held.bytes + response_bytes >= connections_large_bytes(connections) &&
           (unread_backlog(connection) + response_bytes > most / 16u ||
            unread_pressure(connections) + connections->queues.load.response_bytes > most / 2u);
}

static bool unread_is_full(const struct connections *connections)
{
    return unread_pressure(connections) >= connections->options.unread_bytes_max;
}

static void unread_rank_all(struct connections *connections)
{
    const struct list *all = &connections->table.all;

    for (struct list *link = all->next; link != all; link = link->next) {
        conn_unread_rank(connections, LIST_ITEM(link, struct connection, link));
    }
}

bool conn_must_wait(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;

    if (list_empty(&connections->unread.waiting)) {
        if (unread_is_full(connections) && connections->unread.reserved != NULL) {
            unread_rank_all(connections); /* the largest may have drained */
        }
        if (!unread_is_full(connections)) {
            return false;
        }
        if (connections->unread.reserved == NULL) {
            connections->unread.reserved = connection;
        }
    }
    if (connections->unread.reserved == connection) {
        conn_unread_ask(connections, connection, fx); /* its response may be short */
        return false;
    }
    /* The client times out after 2/3 T without a byte, and its pings wait behind the read. */
    if (unread->due_us == 0) {
        unread->due_us = connection->lease.sent_us + connection->session.timeout_ms * UINT64_C(333);
    }
    if (connections->now_us >= unread->due_us) {
        return false;
    }
    if (list_empty(&unread->wait_link)) {
        connections->unread.waits++;
        list_push(&connections->unread.waiting, &unread->wait_link);
        conn_flow_waits(connections, connection, WAIT_MEMORY, fx);
    }
    return true;
}

void conn_unread_stop_waiting(struct connection *connection)
{
    connection->unread.due_us = 0;
    list_take(&connection->unread.wait_link);
}

struct connection *connections_unread_take_waiting(struct connections *connections)
{
    struct list *first = connections->unread.waiting.next;

    if (list_empty(&connections->unread.waiting) ||
        (connections->unread.reserved != NULL && unread_is_full(connections))) {
        return NULL;
    }
    list_take(first);
    connections->unread.reserved = LIST_ITEM(first, struct connection, unread.wait_link);
    return connections->unread.reserved;
}
