/* connections_view.c - reports on connections, for four-letter words and exporters. */
#include "protocol/connections/connections_internal.h"

void connections_get_counts(const struct connections *connections,
                            struct connections_counts *counts)
{
    struct watch_counts watches = {0};

    if (connections->watches != NULL) {
        watch_count(connections->watches, &watches);
    }
    *counts = (struct connections_counts){.connections = connections->table.count,
                                          .outstanding = connections->queues.outstanding,
                                          .request_bytes = connections->queues.load.request_bytes,
                                          .watches = watches.watches,
                                          .received = connections->stats.received,
                                          .sent = connections->stats.sent,
                                          .refused = connections->table.refused,
                                          .unread_closed = connections->unread.closed,
                                          .throttled = connections->flow.throttled,
                                          .throttled_ops = connections->flow.throttled_ops,
                                          .large_refused = connections->flow.large_refused};
}

const struct connection *connections_next(const struct connections *connections,
                                          const struct connection *previous)
{
    struct list *link = previous == NULL ? connections->table.all.next : previous->link.next;

    return link == &connections->table.all ? NULL : LIST_ITEM(link, struct connection, link);
}

void connections_cursor_begin(struct connections *connections, struct list_cursor *cursor)
{
    list_cursor_begin(cursor, &connections->table.cursors, &connections->table.all);
}

const struct connection *connections_cursor_next(struct list_cursor *cursor)
{
    struct list *link = list_cursor_next(cursor);

    return link == NULL ? NULL : LIST_ITEM(link, struct connection, link);
}

void connections_get_view(const struct connections *connections,
                          const struct connection *connection, struct connections_view *view)
{
    const struct conn_stats *stats = &connection->stats;

    *view = (struct connections_view){.conn = connection->conn,
                                      .port = connection->port,
                                      .session = connection->session.id,
                                      .timeout_ms = connection->session.timeout_ms,
                                      .opened_ms = connection->opened_ms,
                                      .due_us = connections_idle_due(connections, connection),
                                      .reads = connection->flow.stall == 0 &&
                                               connection->phase != CONN_LEAVING,
                                      .paused = connection->unread.paused,
                                      .secure = connection->secure,
                                      .outstanding = conn_queue_count(connection),
                                      .received = stats->received,
                                      .sent = stats->sent,
                                      .last_op = stats->last_op,
                                      .last_cxid = stats->last_cxid,
                                      .last_zxid = stats->last_zxid,
                                      .last_us = stats->last_us,
                                      .last_ms = stats->last_ms,
                                      .latency = stats->latency};
    if (connection->auth.who.id_count > 0) {
        view->host = connection->auth.ids[0].id; /* conn_auth_begin */
    }
}

int64_t connections_session_of(const struct connections *connections, uint32_t conn)
{
    const struct connection *connection = map_find(&connections->table.by_conn, conn);

    return connection != NULL ? connection->session.id : 0;
}

struct watch_table *connections_watches(const struct connections *connections)
{
    return connections->serving || connections->failover.active ? connections->watches : NULL;
}

void connections_reset_views(struct connections *connections)
{
    for (struct list *link = connections->table.all.next; link != &connections->table.all;
         link = link->next) {
        conn_stats_reset(connections, LIST_ITEM(link, struct connection, link));
    }
}
