/* connections_unread.c - limits the memory used by responses that clients do not read.
 *
 * Every byte sent to a connection counts as unread until the driver reports that it has drained.
 * When the total grows, large values are shared and sent in pieces (connections_values.c). While it
 * exceeds unread_bytes_max, other large responses wait in their queues and are sent as output
 * drains. Clients that have drained before are served first.
 *
 * Clients that do not drain meanwhile are disconnected, longest-stalled first. This happens soon if
 * no client drains, later if others do (the network may be slow), and sooner still at twice the
 * limit. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

#define UNREAD_PATH_BYTES 4u        /* the least that a path takes in a setWatches */
#define UNREAD_NAME_BYTES 16u       /* of a typical name in a response */
#define UNREAD_SLOW_US    2000000u  /* time to drain while other clients do */
#define UNREAD_STUCK_US   500000u   /* time to drain while no client does */
#define UNREAD_LEAST_US   100000u   /* time to drain at twice the limit */
#define UNREAD_TRACE_US   10000000u /* between two trace events */

void connections_unread_init(struct connections *connections)
{
    list_init(&connections->unread.undrained);
    list_init(&connections->unread.unasked);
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
    unread_release(connections, unread->sent_bytes);
    connections->unread.unasked_bytes -= unread->drain_requested ? 0 : unread->sent_bytes;
    list_take(&unread->undrained_link);
    unread->drain_requested = false;
    unread->sent_bytes = 0;
}

static void unread_count_sent(struct connections *connections, struct conn_unread *unread,
                              uint64_t len)
{
    unread->sent_bytes += len;
    connections->unread.bytes += len;
    if (!unread->drain_requested) {
        connections->unread.unasked_bytes += len;
    }
    if (list_empty(&unread->undrained_link) && len > 0) {
        list_push(&connections->unread.unasked, &unread->undrained_link);
    }
}

static void unread_forget_value(struct connections *connections, struct conn_unread *unread)
{
    if (unread->value != NULL) {
        connections_value_release(connections, unread->value);
        unread->value = NULL;
    }
}

void conn_unread_forget(struct connections *connections, struct connection *connection)
{
    unread_forget_sent(connections, &connection->unread);
    unread_release(connections, connection->unread.held.len);
    unread_forget_value(connections, &connection->unread);
    list_take(&connection->unread.wait_link);
}

void conn_unread_drop(struct connections *connections, struct connection *connection)
{
    unread_forget_value(connections, &connection->unread);
    bytes_drop(&connection->unread.held);
}

void conn_unread_ask(struct connections *connections, struct connection *connection, struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;

    if (!unread->drain_requested) {
        fx_tell_drained(fx, connection->conn);
        unread->drain_requested = true;
        unread->requested_us = connections->now_us;
        connections->unread.unasked_bytes -= unread->sent_bytes;
        list_take(&unread->undrained_link);
        list_push(&connections->unread.undrained, &unread->undrained_link);
    }
}

void connections_unread_ask_oldest(struct connections *connections, struct fx *fx)
{
    struct connections_unread *unread = &connections->unread;

    while (unread->unasked_bytes > connections->options.unread_bytes_max / 8u) {
        conn_unread_ask(connections,
                        LIST_ITEM(unread->unasked.next, struct connection, unread.undrained_link),
                        fx);
    }
}

void conn_unread_sent(struct connections *connections, struct connection *connection, size_t len,
                      struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;
    uint64_t most = connections->options.pause_bytes;

    ENSURE(!unread->paused);
    unread_count_sent(connections, unread, len);
    if (connections_unread_over_budget(connections) && most > UNREAD_LARGE_BYTES) {
        most = UNREAD_LARGE_BYTES;
    }
    if (unread->sent_bytes > most / 4u) {
        conn_unread_ask(connections, connection, fx);
    }
    if (unread->sent_bytes > most) {
        unread->paused = true; /* until IN_DRAINED */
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

void conn_unread_hold_value(struct connection *connection, struct shared_value *value, size_t at)
{
    ENSURE(connection->unread.value == NULL);
    connection->unread.value = value;
    connection->unread.value_at = at;
    connection->unread.value_sent = 0;
}

/* Each piece takes an eighth of the remaining budget, so any number of them stays near it. */
static uint64_t unread_piece_bytes(const struct connections *connections)
{
    uint64_t most = connections->options.unread_bytes_max;
    uint64_t piece = connections->unread.bytes < most ? (most - connections->unread.bytes) / 8u : 0;

    if (connections->unread.undrained.next->next == &connections->unread.undrained) {
        piece = most / 8u; /* hardly any other client waits: the value itself fills the budget */
    }
    piece = piece < SEND_LOW_MARK ? piece : SEND_LOW_MARK;
    return piece > UNREAD_LARGE_BYTES ? piece : UNREAD_LARGE_BYTES;
}

void conn_unread_next(const struct connections *connections, const struct connection *connection,
                      struct span parts[3])
{
    const struct conn_unread *unread = &connection->unread;
    const struct shared_value *value = unread->value;
    uint64_t piece;

    parts[0] = parts[1] = parts[2] = wire_empty();
    if (unread->paused || (value != NULL && unread->drain_requested)) {
        return;
    }
    parts[0] = bytes_span(&unread->held);
    if (value != NULL) {
        piece = unread_piece_bytes(connections);
        parts[0].len = unread->value_at;
        parts[1] = bytes_tail(&value->bytes, unread->value_sent);
        if (parts[1].len > piece) {
            parts[1].len = piece;
        } else {
            parts[2] = bytes_tail(&unread->held, unread->value_at);
        }
    }
}

void conn_unread_held_sent(struct connections *connections, struct connection *connection,
                           const struct span parts[3], struct fx *fx)
{
    struct conn_unread *unread = &connection->unread;
    size_t held_len = parts[0].len + parts[2].len;

    unread_release(connections, held_len);
    unread->value_at = 0;
    unread->value_sent += parts[1].len;
    if (unread->value != NULL && unread->value_sent < unread->value->len) {
        bytes_consume(&unread->held, held_len);
        conn_unread_ask(connections, connection, fx); /* for the next piece */
    } else {
        unread_forget_value(connections, unread);
        bytes_drop(&unread->held); /* a rare burst: its memory is not kept */
        bytes_init(&unread->held, connections->mem);
    }
    conn_unread_sent(connections, connection, held_len + parts[1].len, fx);
}

void conn_unread_drained(struct connections *connections, struct connection *connection,
                         uint64_t queued)
{
    connection->unread.has_drained = true;
    connection->unread.paused = false;
    connections->unread.drained_us = connections->now_us;
    unread_forget_sent(connections, &connection->unread);
    unread_count_sent(connections, &connection->unread, queued);
}

bool connections_unread_is_tight(const struct connections *connections, uint64_t len)
{
    return connections->unread.bytes + len > connections->options.unread_bytes_max / 4u;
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

/* Estimate the size of a read's response, and the work for it. */
static uint64_t unread_size(const struct connections *connections, int32_t type, struct span record,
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
    uint64_t len = unread_size(connections, item->header.type, record, &work);

    /* Later writes also wait if the reads before them add up to more than a step. */
    item->is_long =
        work > connections->options.step_work ||
        (len >= UNREAD_LARGE_BYTES &&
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

    return response_bytes > most / 4u ||
           (connection->unread.drain_requested && connection->unread.sent_bytes > most / 2u);
}

bool conn_must_wait(struct connections *connections, struct connection *connection, uint64_t len)
{
    /* A client that has unread answers already may use less of the limit. */
    uint64_t most =
        connections->options.unread_bytes_max / (connection->unread.drain_requested ? 2u : 1u);

    if (len < UNREAD_LARGE_BYTES || connections->unread.bytes + len <= most ||
        !connections_unread_is_tight(connections,
                                     0)) { /* a response above the limit gets in, too */
        return false;
    }
    connections->unread.waits++;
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
    uint64_t since_us = connection->unread.requested_us;

    if (connections->unread.bytes > 2u * connections->options.unread_bytes_max) {
        return since_us + UNREAD_LEAST_US;
    }
    return since_us +
           (connections->unread.drained_us > since_us ? UNREAD_SLOW_US : UNREAD_STUCK_US);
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
        oldest->unread.held.len < UNREAD_LARGE_BYTES) {
        return NULL; /* a single large response delays no other client */
    }
    if (connections->now_us < unread_due_us(connections, oldest)) {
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
