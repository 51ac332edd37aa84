/* connections_evict.c - closes connections for memory. The CUT_ texts in protocol/trace.h are the
 * only cases. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

#include <string.h>

#define EVICT_TRACE_US 10000000u /* between two log lines */

/* The memory that closing the connection would free. */
static uint64_t evict_backlog(const struct connection *connection)
{
    const struct conn_held *held = &connection->held;
    uint64_t bytes = connection->unread.sent_bytes + held->copied_bytes +
                     connection->queue.copied_bytes + connection->flow.upload_bytes;
    const struct held_piece *piece;

    for (uint64_t i = 0;
         held->bytes > held->copied_bytes && (piece = ring_at(&held->pieces, i)) != NULL; i++) {
        bytes += piece->value == NULL ? 0 : piece->value->len / piece->value->refs;
    }
    return bytes;
}

static uint64_t evict_total(const struct connections *connections)
{
    return connections->unread.bytes + connections->queues.copied_bytes +
           connections->flow.upload_bytes;
}

void conn_evict(struct connections *connections, struct connection *connection, const char *why,
                struct fx *fx)
{
    struct connections_unread *unread = &connections->unread;

    unread->closed++;
    if (connections->now_us >= unread->trace_us || !fx->unchecked) {
        fx_trace(fx, TRACE_CLIENT_CUT, (uint64_t)connection->session.id, evict_backlog(connection),
                 unread->closed - unread->closed_traced, span_text(why));
        unread->closed_traced = unread->closed;
        unread->trace_us = connections->now_us + EVICT_TRACE_US;
    }
    conn_refuse(connections, connection,
                strcmp(why, CUT_FROZEN) == 0 ? REASON_CLIENT_FROZEN : REASON_CLIENT_MEMORY, fx);
}

void connections_evict_session(struct connections *connections, int64_t session, const char *why,
                               struct fx *fx)
{
    struct connection *connection = connections_find_session(connections, session);

    if (connection != nullptr) {
        conn_evict(connections, connection, why, fx);
    }
}

/* Neither side has moved a byte for 2/3 T. A client that runs would time out now anyway. */
static bool evict_is_frozen(const struct connections *connections,
                            const struct connection *connection)
{
    uint64_t timeout_ms = connection->session.timeout_ms != 0 ? connection->session.timeout_ms
                                                              : connections->options.idle_ms;

    return connections->now_us - connection->active_us > timeout_ms * 2000u / 3u;
}

void conn_evict_if_frozen(struct connections *connections, struct connection *connection,
                          struct fx *fx)
{
    bool needed = evict_total(connections) >= connections->options.unread_bytes_max ||
                  !list_empty(&connections->flow.uploads);

    if (needed && evict_is_frozen(connections, connection) &&
        (connection->held.bytes > 0 || connection->unread.blocked ||
         connection->flow.upload_bytes > 0)) {
        conn_evict(connections, connection, CUT_FROZEN, fx);
    }
}

/* Backlogs within an eighth of the largest count as equal, so that one pass closes many. */
static void evict_largest(struct connections *connections, struct fx *fx)
{
    struct list *all = &connections->table.all;
    uint64_t most = 0;

    for (struct list *link = all->next; link != all; link = link->next) {
        uint64_t bytes = evict_backlog(LIST_ITEM(link, struct connection, link));

        most = MAX(bytes, most);
    }
    for (struct list *link = all->next;
         link != all && evict_total(connections) > connections->options.client_bytes_max;) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (most > 0 && evict_backlog(connection) >= most - most / 8u) {
            conn_evict(connections, connection, CUT_LAST_RESORT, fx);
        }
    }
}

void connections_enforce_memory_limit(struct connections *connections, struct fx *fx)
{
    uint64_t count = UINT64_MAX;

    if (evict_total(connections) > connections->unread.peak_bytes) {
        connections->unread.peak_bytes = evict_total(connections);
    }
    while (evict_total(connections) > connections->options.client_bytes_max &&
           connections->table.count < count) {
        count = connections->table.count;
        evict_largest(connections, fx);
    }
}
