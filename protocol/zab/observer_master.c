#include "protocol/zab/observer_master.h"

#include "base/ensure.h"
#include "protocol/zab/zab_peer.h"

#define ASKERS_MAX 65536u

struct session_owner {
    struct list link;
    int64_t session;
    uint64_t owner; /* as in struct zab_waiter */
};

static enum err master_set_owner(struct observer_master *observer_master, int64_t session,
                                 uint64_t owner)
{
    struct mem *mem = observer_master->leader.deps.mem;
    struct session_owner *entry = map_find(&observer_master->owners, (uint64_t)session);

    if (entry == NULL) {
        entry = mem_get(mem, sizeof(*entry));
        if (entry == NULL) {
            return ERR_MEMORY;
        }
        if (map_put(&observer_master->owners, (uint64_t)session, entry) != ERR_OK) {
            mem_put(mem, entry, sizeof(*entry));
            return ERR_MEMORY;
        }
        entry->session = session;
        list_push(&observer_master->owned, &entry->link);
    }
    entry->owner = owner;
    return ERR_OK;
}

bool observer_master_has_moved(const struct observer_master *observer_master, int64_t session,
                               uint64_t owner)
{
    const struct session_owner *entry = map_find(&observer_master->owners, (uint64_t)session);

    return entry != NULL && entry->owner != owner;
}

void observer_master_forget(struct observer_master *observer_master, int64_t session)
{
    struct session_owner *entry = map_take(&observer_master->owners, (uint64_t)session);

    if (entry != NULL) {
        list_take(&entry->link);
        mem_put(observer_master->leader.deps.mem, entry, sizeof(*entry));
    }
}

static void master_forget_all(struct observer_master *observer_master)
{
    while (observer_master->owners.count > 0) {
        observer_master_forget(
            observer_master,
            LIST_ITEM(observer_master->owned.next, struct session_owner, link)->session);
    }
}

void observer_master_init(struct observer_master *observer_master, const struct zab_deps *deps)
{
    zab_leader_init(&observer_master->leader, deps);
    ring_init(&observer_master->syncs, deps->mem, sizeof(struct zab_waiter));
    ring_init(&observer_master->asks, deps->mem, sizeof(struct zab_waiter));
    map_init(&observer_master->owners, deps->mem, deps->seed);
    list_init(&observer_master->owned);
}

void observer_master_drop(struct observer_master *observer_master)
{
    master_forget_all(observer_master);
    map_drop(&observer_master->owners);
    ring_drop(&observer_master->syncs);
    ring_drop(&observer_master->asks);
    ring_drop(&observer_master->leader.barriers);
    ring_drop(&observer_master->leader.backlog.marks);
    map_drop(&observer_master->leader.by_conn);
}

void observer_master_start(struct observer_master *observer_master, struct fx *fx, uint64_t now_us,
                           uint32_t listener, struct span address)
{
    struct zab_leader *leader = &observer_master->leader;
    struct zab_deps *deps = &leader->deps;

    ENSURE(leader->phase == LEADER_IDLE);
    ENSURE(leader->peer_count == 0);
    leader->observer_master = true;
    leader->phase = LEADER_BROADCAST;
    leader->retired_why = REASON_NONE;
    leader->listener = listener;
    leader->own_bits = (struct acks){0};
    leader->epoch = store_current_epoch(deps->store);
    leader->committed = history_commit_zxid(deps->history);
    leader->proposed = leader->committed;
    zab_backlog_clear(&leader->backlog);
    leader->ping_at_us = now_us + config_us(deps->config->tick_ms) / 2;
    ring_clear(&observer_master->syncs);
    ring_clear(&observer_master->asks);
    fx_listen(fx, listener, address);
}

void observer_master_stop(struct observer_master *observer_master, struct fx *fx)
{
    zab_leader_stop(&observer_master->leader, fx);
    observer_master->leader.round_wanted = 0;
    master_forget_all(observer_master);
    ring_clear(&observer_master->syncs);
    ring_clear(&observer_master->asks);
}

bool observer_master_runs(const struct observer_master *observer_master)
{
    return observer_master->leader.phase == LEADER_BROADCAST;
}

/* Count the commits from `first` on, which an observer that is being synchronised still needs. */
static void master_limit_backlog(struct zab_leader *leader, struct fx *fx, uint64_t first)
{
    const struct history_txn *txn;

    for (uint64_t i = first;
         (txn = history_at(leader->deps.history, i)) != NULL && txn->zxid <= leader->committed;
         i++) {
        if (zab_backlog_add(&leader->backlog, txn->zxid, txn->bytes.len) != ERR_OK) {
            fx->failed = true;
        }
    }
    leader->commit_place = zab_backlog_end(&leader->backlog);
    zab_lag_drop_distant(leader, fx);
}

static void master_commit_to(struct observer_master *observer_master, struct fx *fx, int64_t zxid,
                             const int64_t *leads)
{
    struct zab_leader *leader = &observer_master->leader;
    uint64_t first;

    if (!observer_master_runs(observer_master) || zxid <= leader->committed) {
        return;
    }
    ENSURE(zxid <= history_commit_zxid(leader->deps.history)); /* observers get only commits */
    first = history_after(leader->deps.history, leader->committed);
    leader->committed = zxid;
    leader->proposed = zxid;
    zab_broadcast_inform(leader, fx, first, leads);
    master_limit_backlog(leader, fx, first);
}

void observer_master_commit(struct observer_master *observer_master, struct fx *fx)
{
    master_commit_to(observer_master, fx, history_commit_zxid(observer_master->leader.deps.history),
                     NULL);
}

void observer_master_activate(struct observer_master *observer_master, struct fx *fx, int64_t zxid,
                              int64_t leads)
{
    if (zxid == history_commit_zxid(observer_master->leader.deps.history)) {
        master_commit_to(observer_master, fx, zxid, &leads);
    }
}

static enum err master_push(struct ring *ring, struct zab_waiter waiter)
{
    struct zab_waiter *item;

    /* The limits of the client port bound this server's own requests, which it cannot refuse. */
    if (waiter.owner != 0 && ring_count(ring) >= ASKERS_MAX) {
        return ERR_BUSY;
    }
    item = ring_push(ring);
    if (item == NULL) {
        return ERR_MEMORY;
    }
    *item = waiter;
    return ERR_OK;
}

enum err observer_master_push_sync(struct observer_master *observer_master,
                                   struct zab_waiter waiter)
{
    return observer_master_runs(observer_master) ? master_push(&observer_master->syncs, waiter)
                                                 : ERR_OK;
}

enum err observer_master_push_ask(struct observer_master *observer_master, struct zab_waiter waiter)
{
    enum err err;

    if (!observer_master_runs(observer_master)) {
        return ERR_OK;
    }
    err = master_push(&observer_master->asks, waiter);
    return err != ERR_OK ? err : master_set_owner(observer_master, waiter.session, waiter.owner);
}

/* Pop the oldest requester. Returns NULL with *own false for an observer that has disconnected. */
static struct zab_peer *master_pop(struct observer_master *observer_master, struct ring *ring,
                                   bool *own)
{
    const struct zab_waiter *waiter = ring_at(ring, 0);
    struct zab_peer *peer = NULL;

    *own = waiter == NULL || waiter->owner == 0;
    if (!*own) {
        peer = zab_peer_find(&observer_master->leader, waiter->conn);
        if (peer != NULL && peer->owner != waiter->owner) {
            peer = NULL;
        }
    }
    if (waiter != NULL) {
        ring_pop(ring);
    }
    return peer;
}

bool observer_master_on_synced(struct observer_master *observer_master, struct fx *fx)
{
    bool own;
    struct zab_peer *peer = master_pop(observer_master, &observer_master->syncs, &own);

    if (peer != NULL) {
        struct bytes *out = fx_out(fx);
        wire_packet_put(out, PACKET_SYNC, 0, span_make(NULL, 0));
        zab_peer_send(peer, fx, out);
    }
    return !own;
}

bool observer_master_on_validity(struct observer_master *observer_master, struct fx *fx,
                                 const struct wire_revalidate *reply)
{
    const struct zab_waiter *waiter = ring_at(&observer_master->asks, 0);
    struct zab_peer *peer;
    bool own;

    if (waiter == NULL || waiter->session != reply->session) {
        return false;
    }
    if (!reply->valid &&
        !observer_master_has_moved(observer_master, reply->session, waiter->owner)) {
        observer_master_forget(observer_master, reply->session); /* it has ended, or is local */
    }
    peer = master_pop(observer_master, &observer_master->asks, &own);
    if (peer != NULL) {
        struct bytes *out = fx_out(fx);
        wire_revalidated_put(out, reply);
        zab_peer_send(peer, fx, out);
    }
    return !own;
}

void observer_master_on_confirm_sent(struct observer_master *observer_master)
{
    observer_master->leader.round += 1;
}

void observer_master_on_confirmed(struct observer_master *observer_master, struct fx *fx)
{
    observer_master->leader.round_done = observer_master->leader.round;
    zab_leader_release_confirms(&observer_master->leader, fx);
}
