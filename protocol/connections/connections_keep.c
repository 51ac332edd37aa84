/* connections_keep.c - keeps clients connected while the server has no leader.
 *
 * The connections stay open, but nothing is sent on them, and requests stay unread or queued.
 * Meanwhile the server applies its own log and the transactions from the new leader. This produces
 * replies to pending requests and fires watches, but the results may still be rolled back, so the
 * output is held until the server serves again. Writes that are not in the log are then resent.
 *
 * A write is matched in the log by session, cxid and order. That is enough, since a client that
 * reconnects causes a session move transaction (connections_moved): all earlier transactions belong
 * to another connection.
 *
 * If the new leader lacks transactions that were applied here, the connections that would have seen
 * them are closed. So are those whose session may soon expire (connections_lease.c). */
#include "base/ensure.h"
#include "protocol/connections/connections_internal.h"

void conn_keep_lose(struct connections *connections, struct connection *connection, enum reason why,
                    struct fx *fx)
{
    connections_failover_count_lost(connections);
    conn_close(connections, connection, why, false, fx);
}

/* Returns why the connection cannot be kept, or REASON_NONE. */
static enum reason keep_try(struct connections *connections, struct connection *connection)
{
    if (connection->session.superseded) {
        return REASON_SESSION_MOVED;
    }
    /* The rest of a listing would have to come from a tree that may be replaced. */
    if (conn_held_awaits_listing(connections, connection)) {
        return REASON_LISTING_INTERRUPTED;
    }
    return conn_lease_keep(connections, connection) ? REASON_NONE : REASON_HEARTBEATS_UNCONFIRMED;
}

void connections_keep(struct connections *connections, uint64_t now_us, struct fx *fx)
{
    struct list *link = connections->table.all.next;
    uint64_t kept = 0;
    uint64_t lost = 0;

    ENSURE(connections->serving);
    connections->now_us = now_us;
    while (link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);
        enum reason why;

        link = link->next;
        if (connection->phase == CONN_FRESH) {
            continue;
        }
        why = keep_try(connections, connection);
        if (why != REASON_NONE) {
            conn_close(connections, connection, why, !connection->lease.waits, fx);
            lost++;
        } else {
            kept++;
        }
    }
    connections_listing_abandon(connections);
    connections_submitted_clear(connections);
    connections->serving = false;
    connections_failover_begin(connections, kept, lost);
    connections->role.tracker = NULL;
    connections->role.touches = NULL;
    if (connections->role.locals != NULL) {
        session_tracker_forget_upgrades(connections->role.locals);
    }
    connections->role.tree = NULL;
}

/* ---- without a leader ---- */

void connections_refute(struct connections *connections, enum reason why, struct fx *fx)
{
    const bool all = why != REASON_SYNCED_BY_TRUNC;
    struct list *link = connections->table.all.next;

    while (connections->failover.active && link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (connection->phase != CONN_FRESH && (all || connection->failover.held_uncommitted)) {
            conn_keep_lose(connections, connection, why, fx);
        }
    }
    /* A snapshot does not show a session that has become global and then ended. */
    if (why == REASON_SYNCED_BY_SNAP && connections->failover.active &&
        connections->role.locals != NULL) {
        session_tracker_remove_upgrades(connections->role.locals);
    }
}

void connections_discard_held(struct connections *connections, struct fx *fx)
{
    struct list *link = connections->table.all.next;

    while (link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (connection->held.bytes > 0) {
            conn_close(connections, connection, REASON_STORAGE_FAILED, false, fx);
        }
    }
}

bool connections_are_kept(const struct connections *connections)
{
    return connections->failover.active;
}

bool connections_wait(const struct connections *connections)
{
    return connections->failover.active && !list_empty(&connections->table.all);
}

/* ---- serving again ---- */

/* Send the new leader the requests that the old one did not complete. */
static void keep_resubmit(struct connections *connections, struct connection *connection,
                          struct fx *fx)
{
    const struct conn_item *item;

    if (connection->phase == CONN_JOINING) {
        conn_join(connections, connection, fx);
        return;
    }
    if (connection->session.upgrading) {
        conn_local_upgrade(connections, connection, fx);
    }
    for (uint64_t i = 0;
         connection->phase != CONN_DEAD && (item = conn_item_at(connection, i)) != NULL; i++) {
        struct span record = span_make(item->bytes, item->len);

        if (item->kind == ITEM_WRITE && item->ready) {
            conn_submit_write(connections, connection, &item->header, record, fx);
        } else if (item->kind == ITEM_SYNC && !item->ready) {
            conn_submit_sync(connections, connection, &item->header, record, fx);
        }
    }
}

static void keep_release(struct connections *connections, struct connection *connection,
                         struct fx *fx)
{
    struct conn_failover failover = conn_failover_take(connection);

    conn_mark_active(connections, connection); /* it may have sent data that is still unread */
    if (failover.close_why == REASON_NONE && connections->role.turns_away) {
        failover.close_why = REASON_LEADER_DOES_NOT_SERVE;
    }
    if (failover.close_why != REASON_NONE) {
        conn_close(connections, connection, failover.close_why, true, fx);
        return;
    }
    conn_lease_resume(connections, connection);
    conn_send_held(connections, connection, fx);
    keep_resubmit(connections, connection, fx);
    if (connection->phase == CONN_DEAD) {
        return;
    }
    if (connection->phase != CONN_JOINING) {
        (void)conn_touch(connections, connection);
        conn_flush(connections, connection, fx);
    }
    if (connection->phase != CONN_DEAD && failover.input_pending && connection->flow.stall == 0) {
        conn_offer_again(connection, fx);
    }
    conn_login_resume(connections, connection, fx);
}

void conn_keep_end(struct connections *connections, struct fx *fx)
{
    struct list *link = connections->table.all.next;

    ENSURE(connections->serving);
    connections_failover_end(connections);
    while (link != &connections->table.all) {
        struct connection *connection = LIST_ITEM(link, struct connection, link);

        link = link->next;
        if (connection->phase != CONN_FRESH) {
            keep_release(connections, connection, fx);
        }
    }
    connections_failover_report(connections, fx);
}
