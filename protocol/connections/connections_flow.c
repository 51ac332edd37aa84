/* connections_flow.c - flow control: decides when the server stops reading from a connection and
 * when it resumes, and limits large requests.
 *
 * Source: Apache RequestThrottler, ZooKeeperServer (large requests). */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

void connections_flow_init(struct connections *connections)
{
    list_init(&connections->flow.stalled);
    list_init(&connections->flow.full);
}

void conn_flow_init(struct connection *connection)
{
    list_init(&connection->flow.link);
}

void conn_flow_forget(struct connection *connection)
{
    list_take(&connection->flow.link);
}

void conn_stall(struct connection *connection, enum conn_stall why, struct fx *fx)
{
    ENSURE(connection->phase != CONN_DEAD);
    if (connection->flow.stall == 0) {
        fx_throttle(fx, connection->conn, true);
    }
    connection->flow.stall |= (uint32_t)why;
}

void conn_resume(struct connection *connection, enum conn_stall why, struct fx *fx)
{
    uint32_t before = connection->flow.stall;

    connection->flow.stall &= ~(uint32_t)why;
    if (before != 0 && connection->flow.stall == 0 && connection->phase != CONN_DEAD) {
        fx_throttle(fx, connection->conn, false);
    }
}

void conn_offer_again(const struct connection *connection, struct fx *fx)
{
    ENSURE(connection->flow.stall == 0);
    fx_throttle(fx, connection->conn, true);
    fx_throttle(fx, connection->conn, false);
}

void conn_throttle(struct connections *connections, struct connection *connection,
                   enum conn_stall why, struct fx *fx)
{
    conn_stall(connection, why, fx);
    connections->flow.throttled++;
}

/* ---- the queue of one connection ---- */

static bool conn_queue_is_full(const struct connections *connections,
                               const struct connection *connection)
{
    return conn_queue_count(connection) >= connections->options.queue_max ||
           connection->queue.copied_bytes >= connections->options.wait_bytes_max;
}

void conn_flow_queue_grew(struct connections *connections, struct connection *connection,
                          struct fx *fx)
{
    /* Requests are queued only while the server reads from the connection. */
    ENSURE((connection->flow.stall & (STALL_QUEUE | STALL_LOAD)) == 0);
    if (conn_queue_is_full(connections, connection)) {
        ENSURE(list_empty(&connection->flow.link));
        list_push(&connections->flow.full, &connection->flow.link);
        conn_throttle(connections, connection, STALL_QUEUE, fx);
    }
}

/* With the throttler enabled, the connection queues behind those that are already waiting. */
static void conn_leave_full(struct connections *connections, struct connection *connection,
                            struct fx *fx)
{
    ENSURE((connection->flow.stall & STALL_LOAD) == 0);
    list_take(&connection->flow.link);
    if (connections->options.throttle_max != 0 && !list_empty(&connections->flow.stalled)) {
        connection->flow.next_frame_bytes = 0;
        list_push(&connections->flow.stalled, &connection->flow.link);
        conn_stall(connection, STALL_LOAD, fx);
    }
    conn_resume(connection, STALL_QUEUE, fx);
}

void conn_flow_queue_shrank(struct connections *connections, struct connection *connection,
                            struct fx *fx)
{
    if ((connection->flow.stall & STALL_QUEUE) != 0 && connection->phase != CONN_DEAD &&
        conn_queue_count(connection) <= connections->options.queue_max / 2u &&
        connection->queue.copied_bytes <= connections->options.wait_bytes_max / 2u) {
        conn_leave_full(connections, connection, fx);
    }
}

/* ---- the load of the whole server ---- */

/* The outstanding requests without those that wait for their own client to read. Such a client must
 * not stop the server from reading from the others. */
static uint64_t connections_load(const struct connections *connections)
{
    const struct list *undrained = &connections->unread.undrained;
    uint64_t load = connections->queues.outstanding;

    for (struct list *link = undrained->next; link != undrained; link = link->next) {
        const struct connection *connection =
            LIST_ITEM(link, struct connection, unread.undrained_link);

        load -= conn_queue_count(connection) - connection->queue.sent_writes;
    }
    return load;
}

static bool connections_load_exceeds(const struct connections *connections, uint64_t limit)
{
    return connections->queues.outstanding > limit && connections_load(connections) > limit;
}

static bool connections_are_throttled(const struct connections *connections)
{
    return connections->options.throttle_max != 0 &&
           connections_load_exceeds(connections, connections->options.throttle_max - 1u);
}

/* At the throttler's limit, connections take turns: one that was just answered must not take
 * capacity from those that are waiting. Marked cold because few servers set that limit and the
 * caller runs for every request. */
__attribute__((cold)) static bool conn_must_queue(const struct connections *connections,
                                                  const struct connection *connection)
{
    const struct connection *first;

    if (connections_are_throttled(connections)) {
        return true;
    }
    if (list_empty(&connections->flow.stalled)) {
        return false;
    }
    first = LIST_ITEM(connections->flow.stalled.next, struct connection, flow.link);
    return connection->flow.stalled_us == 0 || connection->flow.stalled_us > first->flow.stalled_us;
}

/* How many bytes the next frame counts for: its length, but at most half of the limit, so that a
 * very large one gets in, too. */
static uint64_t conn_next_frame_bytes(const struct connections *connections,
                                      const struct connection *connection, struct span input)
{
    /* FRESH: may be a word */
    uint64_t len = connection->phase == CONN_FRESH ? 0 : peek_u32(input.at);
    uint64_t most = connections->options.request_bytes_max / 2u;

    return len < most ? len : most;
}

/* Put it into the list of waiting connections, which is ordered by how long they have waited. One
 * that was resumed and found no capacity thus keeps its place. */
static void connections_wait_in_turn(struct connections *connections, struct connection *connection)
{
    struct list *before = connections->flow.stalled.prev;

    ENSURE(list_empty(&connection->flow.link));
    while (before != &connections->flow.stalled &&
           LIST_ITEM(before, struct connection, flow.link)->flow.stalled_us >
               connection->flow.stalled_us) {
        before = before->prev;
    }
    list_push(before->next, &connection->flow.link);
}

/* Above globalOutstandingLimit or the byte limit, connections with outstanding requests must wait.
 * Above the throttler's limit or twice the byte limit, all connections must wait. */
bool conn_overloads(struct connections *connections, struct connection *connection,
                    struct span input, struct fx *fx)
{
    bool idle = conn_queue_count(connection) == 0;
    uint64_t frame_bytes = conn_next_frame_bytes(connections, connection, input);
    uint64_t bytes_max = connections->options.request_bytes_max * (idle ? 2u : 1u);

    if ((connections->options.throttle_max == 0 || !conn_must_queue(connections, connection)) &&
        (idle || !connections_load_exceeds(connections, connections->options.outstanding_max)) &&
        connections->queues.request_bytes + frame_bytes <= bytes_max) {
        return false;
    }
    connection->flow.next_frame_bytes = frame_bytes;
    if (connection->flow.stalled_us == 0) {
        connection->flow.stalled_us =
            connections->now_us; /* the frame at the front waits from now on */
    }
    connections_wait_in_turn(connections, connection);
    conn_throttle(connections, connection, STALL_LOAD, fx);
    metrics_count(connections->options.metrics, METRIC_THROTTLE_WAITS, 1);
    return true;
}

/* Resume waiting connections in order while there is capacity. Each may submit its pending input,
 * and then queues behind the others. */
void connections_resume_load(struct connections *connections, struct fx *fx)
{
    uint64_t bytes = connections->queues.request_bytes;
    uint64_t turns = UINT64_MAX;

    if (list_empty(&connections->flow.stalled) ||
        connections_load_exceeds(connections, connections->options.outstanding_max) ||
        connections_are_throttled(connections)) {
        return;
    }
    if (connections->options.throttle_max != 0) {
        turns = connections->options.throttle_max - connections_load(connections);
    }
    for (; turns > 0 && !list_empty(&connections->flow.stalled); turns--) {
        struct connection *connection =
            LIST_ITEM(connections->flow.stalled.next, struct connection, flow.link);

        ENSURE((connection->flow.stall & STALL_LOAD) != 0);
        bytes += connection->flow.next_frame_bytes;
        if (bytes > connections->options.request_bytes_max) {
            return;
        }
        list_take(&connection->flow.link);
        conn_resume(connection, STALL_LOAD, fx);
    }
}

bool connections_flow_keep_alive_due(struct connections *connections)
{
    if (connections->now_us < connections->flow.keep_alive_us) {
        return false;
    }
    connections->flow.keep_alive_us =
        connections->now_us + connections->options.tick_ms * UINT64_C(500);
    return true;
}

/* ---- the current frame ---- */

bool conn_flow_admit_large(struct connections *connections, const struct connection *connection,
                           struct span input, struct fx *fx)
{
    uint32_t len = peek_u32(input.at);

    connections->flow.large_frame_bytes = 0;
    if (connections->options.large_bytes == 0 || len <= connections->options.large_bytes) {
        return true;
    }
    if (connections->queues.large_bytes + len > connections->options.large_total_bytes) {
        connections->flow.large_refused++;
        metrics_count(connections->options.metrics, METRIC_LARGE_REFUSED, 1);
        conn_turn_away(connections, connection, AWAY_LARGE, len, wire_empty(), fx);
        return false;
    }
    connections->flow.large_frame_bytes = len;
    return true;
}

void conn_flow_begin_frame(struct connections *connections, struct connection *connection,
                           size_t len)
{
    uint64_t limit_us = (uint64_t)connections->options.throttled_wait_ms * 1000u;

    connections->flow.frame_bytes = (uint32_t)len;
    connection->flow.waited_too_long = limit_us != 0 && connection->flow.stalled_us != 0 &&
                                       connections->now_us - connection->flow.stalled_us > limit_us;
    metrics_spread(connections->options.metrics, METRIC_THROTTLE_MS,
                   connection->flow.stalled_us == 0
                       ? 0
                       : (connections->now_us - connection->flow.stalled_us) / 1000u);
    connection->flow.stalled_us = 0;
}

void connections_flow_end_frames(struct connections *connections)
{
    connections->flow.large_frame_bytes = 0;
    connections->flow.frame_bytes = 0;
}

void connections_flow_count_throttled_op(struct connections *connections)
{
    connections->flow.throttled_ops++;
    metrics_count(connections->options.metrics, METRIC_THROTTLED_OPS, 1);
}
