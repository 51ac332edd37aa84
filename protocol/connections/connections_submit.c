/* connections_submit.c - holds writes, syncs and session requests until the owner takes them. */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

/* A request that waits to be taken by connections_next_request. */
struct conn_submitted {
    struct request request;
    struct connection *connection;
};

/* A sync that the owner works on. Its connection may be closed and freed meanwhile. */
struct conn_sync {
    uint32_t conn;
    uint64_t serial;
};

void connections_submitted_init(struct connections *connections)
{
    ring_init(&connections->submitted.requests, connections->mem,
              (uint32_t)sizeof(struct conn_submitted));
    ring_init(&connections->submitted.syncs, connections->mem, (uint32_t)sizeof(struct conn_sync));
}

void connections_submitted_clear(struct connections *connections)
{
    ring_clear(&connections->submitted.requests);
    ring_clear(&connections->submitted.syncs);
}

void connections_submitted_drop(struct connections *connections)
{
    ring_drop(&connections->submitted.requests);
    ring_drop(&connections->submitted.syncs);
}

void conn_submit(struct connections *connections, struct connection *connection,
                 const struct request *request, struct fx *fx)
{
    struct conn_submitted *entry;

    ENSURE(connections->serving);
    ENSURE(connection->phase != CONN_DEAD);
    entry = ring_push(&connections->submitted.requests);
    if (entry == NULL) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return;
    }
    entry->request = *request;
    entry->connection = connection;
}

void conn_submit_write(struct connections *connections, struct connection *connection,
                       const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct request request = {.kind = REQUEST_WRITE,
                              .op = header->type,
                              .cxid = header->xid,
                              .session = connection->session.id,
                              .owner = SESSION_OWNER_LOCAL,
                              .body = record};

    ENSURE(connection->queue.sent_writes > 0);
    conn_submit(connections, connection, &request, fx);
}

void conn_submit_sync(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx)
{
    struct request request = {.kind = REQUEST_SYNC,
                              .op = OP_SYNC,
                              .cxid = header->xid,
                              .session = connection->session.id,
                              .owner = SESSION_OWNER_LOCAL,
                              .body = record,
                              .token = connections->submitted.sync_token + 1u};
    struct conn_sync *sync = ring_push(&connections->submitted.syncs);

    ENSURE(connection->queue.open_syncs > 0);
    if (sync == NULL) {
        conn_refuse(connections, connection, REASON_OUT_OF_MEMORY, fx);
        return;
    }
    *sync = (struct conn_sync){.conn = connection->conn, .serial = connection->serial};
    connections->submitted.sync_token++;
    conn_submit(connections, connection, &request, fx);
}

bool connections_take_sync(struct connections *connections, struct connection **connection)
{
    const struct conn_sync *sync = ring_at(&connections->submitted.syncs, 0);
    struct connection *found;

    if (sync == NULL) {
        return false;
    }
    found = map_find(&connections->table.by_conn, sync->conn);
    *connection = found != NULL && found->serial == sync->serial ? found : NULL;
    ring_pop(&connections->submitted.syncs);
    return true;
}

bool connections_next_request(struct connections *connections, struct request *request)
{
    const struct conn_submitted *entry = ring_at(&connections->submitted.requests, 0);

    if (entry == NULL) {
        connections_reap(connections);
        return false;
    }
    *request = entry->request;
    if (request->op == OP_CREATE_SESSION) {
        uint32_t timeout_ms = request->timeout_ms;

        for (uint32_t i = 0; i < 4u; i++) {
            connections->submitted.timeout_body[i] = (uint8_t)(timeout_ms >> (24u - 8u * i));
        }
        request->body = span_make(connections->submitted.timeout_body,
                                  sizeof(connections->submitted.timeout_body));
    } else if (request->kind != REQUEST_REVALIDATE) {
        request->auth_ids = conn_auth_ids(entry->connection);
    }
    ring_pop(&connections->submitted.requests);
    return true;
}

bool connections_has_request(const struct connections *connections)
{
    return ring_count(&connections->submitted.requests) > 0;
}
