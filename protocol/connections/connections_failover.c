/* connections_failover.c - records what happens to connections while the server has no leader.
 * connections_keep.c acts on these records when the failover ends. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

#define FAILOVER_INPUT_BYTES 4096u /* up to this, the driver keeps reading and notices a close */

void connections_failover_begin(struct connections *connections, uint64_t kept, uint64_t lost)
{
    ENSURE(!connections->serving);
    ENSURE(!connections->failover.active);
    connections->failover = (struct connections_failover){
        .active = true, .since_us = connections->now_us, .kept = kept, .lost = lost};
}

void connections_failover_end(struct connections *connections)
{
    connections->failover.active = false;
}

void connections_failover_count_lost(struct connections *connections)
{
    ENSURE(connections->failover.active);
    connections->failover.kept--;
    connections->failover.lost++;
}

void connections_failover_report(const struct connections *connections, struct fx *fx)
{
    const struct connections_failover *failover = &connections->failover;

    metrics_count(connections->options.metrics, METRIC_CLIENTS_KEPT, failover->kept);
    metrics_count(connections->options.metrics, METRIC_CLIENTS_LOST, failover->lost);
    if (failover->kept + failover->lost > 0) {
        fx_trace(fx, TRACE_CLIENTS_KEPT, failover->kept, failover->lost,
                 (connections->now_us - failover->since_us) / 1000u, wire_empty());
    }
}

void conn_failover_defer_input(struct connection *connection, struct span input, struct fx *fx)
{
    connection->failover.input_pending = true;
    if (input.len > FAILOVER_INPUT_BYTES) {
        fx_throttle(fx, connection->conn, true);
    }
}

void conn_failover_defer_close(struct connections *connections, struct connection *connection,
                               enum reason why)
{
    ENSURE(connections->failover.active);
    connection->failover.close_why = why;
    connection->failover.held_uncommitted = true;
}

void conn_failover_mark_uncommitted(const struct connections *connections,
                                    struct connection *connection)
{
    if (connections->failover.active) {
        connection->failover.held_uncommitted = true;
    }
}

struct conn_failover conn_failover_take(struct connection *connection)
{
    struct conn_failover failover = connection->failover;

    connection->failover = (struct conn_failover){0};
    return failover;
}
