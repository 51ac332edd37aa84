/* connections_lease.c - makes sure that a client notices a lost connection before its session can
 * expire, so that two clients never believe that they hold the same lock.
 *
 * A client considers itself connected for 2/3 of its session timeout T after the last byte that it
 * received. A heartbeat at time h is *confirmed* when the leader has received it, and a quorum has
 * acknowledged that leader after h. Then no leader, present or future, expires the session before
 * h + T. So a server may send to the client until h + T/3, minus a margin (the *lease*):
 *
 *     h                                                     h + T
 *     |--lease---|---the client's timeout------|---margin---|
 *
 * After the lease, output is held until a newer heartbeat is confirmed. The owner confirms
 * heartbeats in batches, one batch at a time (server_confirm.c). A busy client never waits, because
 * its lease is renewed when half of it is over.
 *
 * Only a client with an ephemeral node can hold a lock, so only it *needs* a lease. The heartbeats
 * of the others are confirmed too, so that they have one when they create such a node. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"

#define LEASE_BATCH_MAX    32768u /* sessions in one request for confirmation */
#define LEASE_CHECKS_TICK  32u    /* limits how often the waiting connections are scanned */
#define LEASE_DELAY_MAX_US 1000000u
#define LEASE_TRACE_GAP_US 10000000u

void connections_leases_init(struct connections *connections)
{
    list_init(&connections->leases.wanted);
    list_init(&connections->leases.requested);
    connections->leases.check_us = WAKE_NEVER;
}

void conn_lease_init(struct connection *connection)
{
    list_init(&connection->lease.link);
}

void conn_lease_forget(struct connection *connection)
{
    list_take(&connection->lease.link);
}

static uint64_t lease_timeout_us(const struct connection *connection)
{
    return (uint64_t)connection->session.timeout_ms * 1000u;
}

/* T/4 for a timeout of up to 16 s. The margin covers clocks that drift by 1 %, and a delivery delay
 * of T/16, or of one second if that is less. */
static uint64_t lease_length_us(const struct connection *connection)
{
    uint64_t timeout_us = lease_timeout_us(connection);
    uint64_t delay_us = MIN(timeout_us / 16u, LEASE_DELAY_MAX_US);

    return timeout_us * 5u / 16u - delay_us;
}

static uint64_t lease_end_us(const struct connection *connection)
{
    return connection->lease.confirmed_us + lease_length_us(connection);
}

/* When the client times out by itself if it has received nothing since `since_us`. */
static uint64_t lease_give_up_us(const struct connection *connection, uint64_t since_us)
{
    return since_us + lease_timeout_us(connection) * 2u / 3u;
}

/* Only the leader expires a global session. A local one has no ephemeral nodes. */
static bool lease_applies(const struct connections *connections,
                          const struct connection *connection)
{
    return connections->role.confirms && connection->session.timeout_ms != 0 &&
           !connection->session.local;
}

static bool lease_is_enforced(const struct connections *connections,
                              const struct connection *connection)
{
    return connection->lease.needed &&
           (connections->options.enforce_leases || connection->lease.kept);
}

static bool lease_is_needed(const struct connections *connections,
                            const struct connection *connection)
{
    return connections->options.strict_leases ||
           tree_ephemeral_first(connections->role.tree, connection->session.id) != NULL;
}

static void lease_plan_close(struct connections *connections, struct connection *connection,
                             uint64_t close_us)
{
    connection->lease.close_us = close_us;
    if (close_us < connections->leases.check_us) {
        connections->leases.check_us = close_us;
    }
}

/* The time for which the next confirmation is requested. Output can be due long after the client's
 * last packet: an idle client pings only every T/3 to 2/3 T, and Apache's C client not at all while
 * it waits for a reply. The server then extends the session by up to T/2 on the client's behalf.
 * Sending without that would be unsafe, because every byte restarts the client's timer. */
static uint64_t lease_next_us(const struct connections *connections,
                              const struct connection *connection)
{
    const struct conn_lease *lease = &connection->lease;
    uint64_t most_us =
        lease_timeout_us(connection) / (connections->options.strict_leases ? 8u : 2u);
    uint64_t latest_us = lease->heard_us + (lease->waits ? most_us : 0);

    return MIN(latest_us, connections->now_us);
}

/* Put the connection into the next batch, if that can give it a lease. */
static void lease_request(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;
    uint64_t close_us = lease_give_up_us(connection, lease->confirmed_us);
    uint64_t least_us = connections->now_us + lease_length_us(connection);

    if (!list_empty(&lease->link) || connection->session.superseded ||
        lease_next_us(connections, connection) + lease_length_us(connection) <=
            connections->now_us) {
        return;
    }
    ENSURE(connection->phase != CONN_DEAD);
    list_push(&connections->leases.wanted, &lease->link);
    if (lease->close_us == 0) {
        lease->close_us = MAX(close_us, least_us);
    }
    lease_plan_close(connections, connection, lease->close_us);
}

void conn_lease_begin(struct connections *connections, struct connection *connection)
{
    connection->lease.heard_us = connections->now_us;
}

void conn_lease_open(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;

    /* A quorum has committed a transaction that the ConnectRequest caused. */
    if (!connection->session.renewing || connection->session.moved) {
        lease->confirmed_us = lease->heard_us;
    }
    lease->heard_us = connections->now_us;
    lease->needed = lease_is_needed(connections, connection);
}

void conn_lease_heard(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;

    lease->heard_us = connections->now_us;
    if (connections->now_us > lease->confirmed_us + lease_length_us(connection) / 2u &&
        lease_applies(connections, connection)) {
        lease_request(connections, connection);
    }
}

/* A closeSession changes nothing here: when an expiry deletes the nodes, their owner does not know
 * it yet. */
void conn_lease_applied(struct connections *connections, struct connection *connection,
                        int32_t type)
{
    struct conn_lease *lease = &connection->lease;
    uint64_t least_us = connections->now_us + lease_length_us(connection);

    if (lease->needed) {
        /* Held output may still show a node, and a deletion in a failover may be rolled back. */
        if ((type == OP_DELETE || type == OP_MULTI) && !lease->waits &&
            connection->held.bytes == 0 && !connections->failover.active) {
            lease->needed = lease_is_needed(connections, connection);
        }
        return;
    }
    if ((type == OP_CREATE || type == OP_CREATE2 || type == OP_MULTI) && !lease->given_up &&
        connection->phase != CONN_JOINING && lease_is_needed(connections, connection)) {
        lease->needed = true;
        if (!lease->kept && !list_empty(&lease->link)) { /* its close_us did not count so far */
            lease_plan_close(connections, connection, MAX(lease->close_us, least_us));
        }
    }
}

bool conn_lease_give_up(struct connection *connection)
{
    bool waited = connection->lease.waits;

    connection->lease.given_up = true;
    connection->lease.needed = false;
    connection->lease.waits = false;
    return waited;
}

bool conn_lease_refused(const struct connections *connections, struct connection *connection)
{
    list_take(&connection->lease.link);
    return lease_is_enforced(connections, connection);
}

bool conn_lease_allows(const struct connections *connections, const struct connection *connection)
{
    return !lease_is_enforced(connections, connection) || !lease_applies(connections, connection) ||
           (!connection->lease.waits && connections->now_us <= lease_end_us(connection));
}

bool conn_lease_forbids(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;

    if (!lease->waits && !conn_lease_allows(connections, connection)) {
        lease->waits = true;
        lease_request(connections, connection);
    }
    return lease->waits;
}

void conn_lease_send(struct connections *connections, struct connection *connection,
                     struct span lent, struct fx *fx)
{
    ENSURE(conn_lease_allows(connections, connection));
    fx_send_lent(fx, connection->conn, lent);
    connection->lease.sent_us = connections->now_us;
}

/* ---- without a leader ---- */

bool conn_lease_keep(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;
    uint64_t since_us = lease->confirmed_us;

    if (connection->session.local || connection->phase == CONN_JOINING) {
        since_us = connections->now_us; /* its client cannot believe that it holds a lock */
    } else if (lease->needed && !connections->options.enforce_leases &&
               lease->sent_us > lease_end_us(connection)) {
        return false; /* sent while leases were not enforced */
    }
    lease->kept = true;
    list_take(&lease->link);
    list_push(&connections->leases.wanted, &lease->link);
    lease_plan_close(connections, connection, lease_give_up_us(connection, since_us));
    return lease->close_us > connections->now_us;
}

void conn_lease_resume(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;

    list_take(&lease->link);
    if (connection->session.local || connection->phase == CONN_JOINING) {
        lease->close_us = 0;
        return;
    }
    lease->heard_us = connections->now_us; /* its latest pings are still unread */
    lease_request(connections, connection);
}

/* ---- batches ---- */

bool connections_want_confirmation(const struct connections *connections)
{
    return connections->serving && !list_empty(&connections->leases.wanted);
}

void connections_request_confirmation(struct connections *connections, uint64_t now_us,
                                      struct bytes *out)
{
    struct connections_leases *leases = &connections->leases;
    struct session_tracker *tracker = connections->role.tracker;

    ENSURE(connections->serving);
    ENSURE(list_empty(&leases->requested));
    connections->now_us = now_us;
    for (uint32_t i = 0; i < LEASE_BATCH_MAX && !list_empty(&leases->wanted); i++) {
        struct connection *connection =
            LIST_ITEM(leases->wanted.next, struct connection, lease.link);
        struct conn_lease *lease = &connection->lease;
        uint64_t until_us;

        list_take(&lease->link);
        lease->requested_us = lease_next_us(connections, connection);
        until_us = lease->requested_us + lease_timeout_us(connection);
        if (tracker == NULL) {
            uint64_t left_ms = until_us > now_us ? (until_us - now_us + 999u) / 1000u : 0;

            wire_touch_encode(out, &(struct wire_touch){.session = connection->session.id,
                                                        .timeout_ms = (int32_t)left_ms});
        } else if (!session_tracker_extend(tracker, connection->session.id, until_us)) {
            continue; /* its closeSession will close the connection */
        }
        list_push(&leases->requested, &lease->link);
    }
}

/* Returns true if the connection has waited for this lease. */
static bool lease_confirm(struct connections *connections, struct connection *connection)
{
    struct conn_lease *lease = &connection->lease;
    bool waited = lease->waits;

    lease->confirmed_us = lease->requested_us;
    if (lease->waits && connections->now_us > lease_end_us(connection)) {
        lease_request(connections, connection); /* the confirmation took too long */
        lease->close_us = list_empty(&lease->link) ? 0 : lease->close_us;
        return false;
    }
    lease->close_us = 0;
    lease->kept = false;
    lease->waits = false;
    return waited;
}

struct connection *connections_leases_confirm_next(struct connections *connections)
{
    struct list *requested = &connections->leases.requested;

    while (!list_empty(requested)) {
        struct connection *connection = LIST_ITEM(requested->next, struct connection, lease.link);

        list_take(&connection->lease.link);
        if (lease_confirm(connections, connection)) {
            return connection;
        }
    }
    if (list_empty(&connections->leases.wanted)) {
        connections->leases.check_us = WAKE_NEVER;
    }
    return NULL;
}

/* ---- connections that get no confirmation ---- */

static void leases_check(struct connections *connections, struct list *list, struct list *overdue)
{
    struct list *link = list->next;

    while (link != list) {
        struct connection *connection = LIST_ITEM(link, struct connection, lease.link);

        link = link->next;
        if (!connection->lease.kept && !lease_is_enforced(connections, connection)) {
            continue;
        }
        if (connection->lease.close_us <= connections->now_us) {
            list_take(&connection->lease.link);
            list_push(overdue, &connection->lease.link);
        } else {
            lease_plan_close(connections, connection, connection->lease.close_us);
        }
    }
}

void connections_leases_find_overdue(struct connections *connections, struct list *overdue)
{
    struct connections_leases *leases = &connections->leases;

    if (connections->now_us >= leases->check_us) {
        uint64_t least_us =
            connections->now_us + connections->options.tick_ms * UINT64_C(1000) / LEASE_CHECKS_TICK;

        leases->check_us = WAKE_NEVER;
        leases_check(connections, &leases->requested, overdue);
        leases_check(connections, &leases->wanted, overdue);
        leases->check_us = MAX(leases->check_us, least_us);
    }
}

void conn_lease_report_overdue(struct connections *connections, const struct connection *connection,
                               struct fx *fx)
{
    struct connections_leases *leases = &connections->leases;

    leases->closed++;
    if (connections->now_us >= leases->trace_us) {
        fx_trace(fx, TRACE_UNCONFIRMED, (uint64_t)connection->session.id,
                 connection->session.timeout_ms, leases->closed, wire_empty());
        leases->closed = 0;
        leases->trace_us = connections->now_us + LEASE_TRACE_GAP_US;
    }
}
