/* connections_departed.c - remembers the hosts of clients that have lost their connections.
 *
 * A session usually expires long after its connection has ended, and the log should still name its
 * client. The table has a fixed size: a later session replaces the one that has its slot. */
#include "base/hash.h"
#include "protocol/connections/connections_internal.h"

static uint32_t departed_slot(int64_t session)
{
    return (uint32_t)(hash_u64((uint64_t)session, 0) % CONN_DEPARTED_SLOTS);
}

void conn_note_departure(struct connections *connections, const struct connection *connection)
{
    struct conn_departed *slot;
    struct span host;

    if (connection->session.id == 0 || connection->auth.ids == NULL) {
        return;
    }
    slot = &connections->departed[departed_slot(connection->session.id)];
    host = connection->auth.ids[0].id;
    if (host.len > 0 && host.len <= sizeof slot->host) {
        slot->session = connection->session.id;
        slot->host_len = (uint8_t)host.len;
        memcpy(slot->host, host.at, host.len);
    }
}

struct span connections_find_host(const struct connections *connections, int64_t session)
{
    const struct connection *connection = connections_find_session(connections, session);
    const struct conn_departed *slot = &connections->departed[departed_slot(session)];

    if (connection != NULL && connection->auth.ids != NULL) {
        return connection->auth.ids[0].id;
    }
    return span_make(slot->host, slot->session == session ? slot->host_len : 0);
}
