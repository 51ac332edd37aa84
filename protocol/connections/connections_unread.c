/* connections_unread.c - limits the memory used by responses that clients do not read.
 *
 * Bytes sent to a connection count as unread once they exceed a socket buffer, until the driver
 * reports that they have drained. While the total exceeds unread_bytes_max, large responses wait in
 * their queues and are sent as others drain: a thousand clients that request a large node at once
 * get it in turn. Clients that have drained before are served first.
 *
 * Clients that do not drain meanwhile are disconnected, longest-stalled first. This happens soon if
 * no client drains, later if others do (the network may be slow), and at once at twice the
 * limit. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

#define UNREAD_LARGE_BYTES 65536u    /* smaller answers never wait */
#define UNREAD_NAME_BYTES  24u       /* estimated size of a child's name */
#define UNREAD_SLOW_US     2000000u  /* time to drain while other clients do */
#define UNREAD_STUCK_US    500000u   /* time to drain while no client does */
#define UNREAD_TRACE_US    10000000u /* between two trace events */

void connections_unread_init(struct connections *connections)
{
    list_init(&connections->unread.undrained);
    list_init(&connections->unread.waiting_readers);
    list_init(&connections->unread.waiting_others);
}

void conn_unread_init(struct connections *connections, struct connection *connection)
{
    list_init(&connection->unread.undrained_link);
    list_init(&connection->unread.wait_link);
    bytes_init(&connection->unread.held, connections->mem);
}

static void unread_release(struct connections *connections, uint64_t len)
{
    ENSURE(connections->unread.bytes >= len);
    connections->unread.bytes -= len;
}

static void unread_forget_sent(struct connections *connections, struct conn_unread *unread)
{
    ENSURE(unread->drain_requested == !list_empty(&unread->undrained_link));
    if (unread->drain_requested) {
        unread_release(connections, unread->sent_bytes);
        unread->drain_requested = false;
        list_take(&unread->undrained_link);
    }
    unread->sent_bytes = 0;
}

void conn_unread_forget(struct connections *connections, struct connection *connection)
{
    unread_forget_sent(connections, &connection->unread);
    unread_release(connections, connection->unread.held.len);
    list_take(&connection->unread.wait_link);
}

void conn_unread_drop(struct connection *connection)
{
    bytes_drop(&connection->unread.held);
}

void conn_unread_sent(struct connections *connections, struct connection *connection, size_t len,
                      struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;
    uint64_t most = connections->options.pause_bytes;

    ENSURE(!unread->paused);
    unread->sent_bytes += len;
    if (unread->drain_requested) {
        connections->unread.bytes += len;
    } else if (unread->sent_bytes > most / 4u) {
        fx_tell_drained(fx, connection->conn);
        unread->drain_requested = true;
        unread->requested_us = connections->now_us;
        connections->unread.bytes += unread->sent_bytes;
        list_push(&connections->unread.undrained, &unread->undrained_link);
    }
    if (unread->sent_bytes > (connections_unread_over_budget(connections) ? most / 4u : most)) {
        ENSURE(unread->drain_requested); /* only IN_DRAINED ends the pause */
        unread->paused = true;
        conn_throttle(connections, connection, STALL_OUTPUT, fx);
    }
}

enum err conn_unread_hold(struct connections *connections, struct connection *connection,
                          struct span frame)
{
    struct bytes *held = &connection->unread.held;

    bytes_raw(held, frame.at, frame.len);
    if (held->failed) {
        return ERR_MEMORY;
    }
    ENSURE(held->len <= connections->options.held_bytes_max);
    connections->unread.bytes += frame.len;
    return ERR_OK;
}

void conn_unread_held_sent(struct connections *connections, struct connection *connection,
                           struct fx *fx)
{
    struct bytes *held = &connection->unread.held;

    unread_release(connections, held->len);
    conn_unread_sent(connections, connection, held->len, fx);
    bytes_drop(held); /* a rare burst: its memory is not kept */
    bytes_init(held, connections->mem);
}

void conn_unread_drained(struct connections *connections, struct connection *connection)
{
    connection->unread.has_drained = true;
    connection->unread.paused = false;
    connections->unread.drained_us = connections->now_us;
    unread_forget_sent(connections, &connection->unread);
}

bool connections_unread_over_budget(const struct connections *connections)
{
    return connections->unread.bytes > connections->options.unread_bytes_max;
}

bool conn_unread_is_stuck(const struct connections *connections,
                          const struct connection *connection)
{
    return connection->unread.paused ||
           (connection->unread.drain_requested &&
            connections->now_us - connection->unread.requested_us > UNREAD_STUCK_US);
}

/* ---- large responses ---- */

/* Estimate the size of a read's response. */
static uint64_t unread_size(const struct connections *connections,
                            const struct wire_request_header *header, struct span record)
{
    const struct node *node;
    struct wire_request op;

    switch (header->type) {
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        if (wire_request_decode(header->type, record, &op) != ERR_OK ||
            (node = tree_find(connections->role.tree, op.path)) == NULL) {
            return 0;
        }
        return header->type == OP_GET_DATA ? node_data(node).len
                                           : (uint64_t)node_child_count(node) * UNREAD_NAME_BYTES;
    case OP_MULTI_READ:
    case OP_GET_EPHEMERALS:
        return UNREAD_LARGE_BYTES; /* assume that it is large */
    default:
        return 0;
    }
}

uint32_t conn_estimate_response(const struct connections *connections,
                                const struct connection *connection,
                                const struct wire_request_header *header, struct span record)
{
    uint64_t len = unread_size(connections, header, record);

    if (connection->queue.sent_writes + connection->queue.held_writes > 0 &&
        len < connection->queue.largest_write_bytes) {
        len = connection->queue.largest_write_bytes; /* the read may return that data */
    }
    return len > UINT32_MAX ? UINT32_MAX : (uint32_t)len;
}

bool conn_is_too_much(const struct connections *connections, const struct connection *connection,
                      uint64_t response_bytes)
{
    uint64_t most = connections->options.unread_bytes_max;

    return response_bytes > most / 4u ||
           (connection->unread.drain_requested && connection->unread.sent_bytes > most / 2u);
}

bool conn_must_wait(struct connections *connections, struct connection *connection,
                    const struct wire_request_header *header, struct span record)
{
    /* A client that has unread answers already may use less of the limit. */
    uint64_t most =
        connections->options.unread_bytes_max / (connection->unread.drain_requested ? 2u : 1u);
    uint64_t len;

    if (connections->unread.bytes + UNREAD_LARGE_BYTES <= most || connections->unread.bytes == 0 ||
        connection->queue.sent_writes > 0) { /* later it would see those writes */
        return false;
    }
    len = unread_size(connections, header, record);
    if (len < UNREAD_LARGE_BYTES || connections->unread.bytes + len <= most) {
        return false;
    }
    list_take(&connection->unread.wait_link);
    if (!connection->unread.drain_requested) { /* else it resumes when its output has drained */
        list_push(connection->unread.has_drained ? &connections->unread.waiting_readers
                                                 : &connections->unread.waiting_others,
                  &connection->unread.wait_link);
    }
    return true;
}

struct connection *conn_unread_take_waiting(struct list *waiting)
{
    struct connection *connection;

    if (list_empty(waiting)) {
        return NULL;
    }
    connection = LIST_ITEM(waiting->next, struct connection, unread.wait_link);
    list_take(&connection->unread.wait_link);
    return connection;
}

bool conn_unread_still_waits(struct connection *connection, struct list *waiting)
{
    if (list_empty(&connection->unread.wait_link)) {
        return false;
    }
    list_take(&connection->unread.wait_link);
    list_push(waiting->next, &connection->unread.wait_link);
    return true;
}

/* ---- clients that do not read ---- */

/* The time at which it is disconnected if it has not drained and others are waiting. */
static uint64_t unread_due_us(const struct connections *connections,
                              const struct connection *connection)
{
    return connection->unread.requested_us +
           (connections->unread.drained_us > connection->unread.requested_us ? UNREAD_SLOW_US
                                                                             : UNREAD_STUCK_US);
}

struct connection *connections_unread_choose(struct connections *connections, struct fx *fx)
{
    struct connections_unread *unread = &connections->unread;
    struct connection *oldest;

    if (list_empty(&unread->undrained)) {
        return NULL;
    }
    oldest = LIST_ITEM(unread->undrained.next, struct connection, unread.undrained_link);
    if (oldest->unread.undrained_link.next == &unread->undrained &&
        list_empty(&unread->waiting_readers) && list_empty(&unread->waiting_others) &&
        oldest->unread.held.len == 0) {
        return NULL; /* a single large response delays no other client */
    }
    if (unread->bytes <= 2u * connections->options.unread_bytes_max &&
        connections->now_us < unread_due_us(connections, oldest)) {
        fx_wake(fx, unread_due_us(connections, oldest));
        return NULL;
    }
    return oldest;
}

void conn_unread_report(struct connections *connections, const struct connection *connection,
                        struct fx *fx)
{
    connections->unread.closed++;
    if (connections->now_us >= connections->unread.trace_us) {
        uint64_t count = connections->unread.closed;

        fx_trace(fx, TRACE_CLIENT_CUT, (uint64_t)connection->session.id,
                 connection->unread.sent_bytes + connection->unread.held.len,
                 count - connections->unread.closed_traced,
                 span_text("does not read, and others need the memory"));
        connections->unread.closed_traced = count;
        connections->unread.trace_us = connections->now_us + UNREAD_TRACE_US;
    }
}
