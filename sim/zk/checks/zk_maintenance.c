/* zk_maintenance.c - checks of background maintenance: snapshots, and the removal of empty
 * containers. (The check `history` finds removals that are wrong.) */
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/node.h"
#include "tree/tree.h"

#include <inttypes.h>

#define SNAPSHOT_US 2000000u /* deadline for a snapshot that is due */
#define MINUTE_US   60000000u
#define REMOVAL_US  2000000u /* allowed in addition to two passes over the tree */

/* For how long this server's leader has been able to commit, and this server to receive commits. */
static uint64_t commits_calm_us(const struct zk_run *zk, uint32_t process)
{
    uint64_t since_us = zk_server_well_us(zk, process);

    if (since_us < zk->servers[process].serving_us) {
        since_us = zk->servers[process].serving_us;
    }
    return since_us == GUEST_UNWELL ? 0 : sim_now(zk->run->sim) - since_us;
}

/* Has the server been able to commit for long enough to do its maintenance? */
static bool must_maintain(const struct zk_run *zk, uint32_t process)
{
    return commits_calm_us(zk, process) > SNAPSHOT_US;
}

/* ---- snapshots ---- */

/* The greatest number of transactions between two snapshots; a server chooses a random one up to
 * that. */
static uint64_t count_max(const struct zk_run *zk, uint32_t process)
{
    uint64_t count = (uint64_t)zk->config.snap_count;
    struct server_view view;

    if (zk_view(zk, process, &view) && view.tree != NULL &&
        tree_node_count(view.tree) / 4 > count) {
        count = tree_node_count(view.tree) / 4;
    }
    return count;
}

/* Has the server had the time and the conditions for a snapshot that is long overdue? */
static bool is_overdue(const struct zk_run *zk, uint32_t process)
{
    return must_maintain(zk, process) &&
           zk->servers[process].unsnapped > 2 * count_max(zk, process);
}

static void fail_overdue(struct zk_run *zk, uint32_t process)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_format(
        &text, "%s has logged %u transactions since its last snapshot; snapCount is %" PRId64,
        sim_name(zk->run->sim, process), zk->servers[process].unsnapped, zk->config.snap_count);
    zk_fail(zk, ZK_CHECK_UPKEEP, &text);
}

void zk_maintenance_logged(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    struct zk_server *server = &zk->servers[process];
    uint64_t now_us = sim_now(zk->run->sim);
    int64_t before = server->snap_from > server->durable ? server->snap_from : server->durable;

    if (zxid <= before) {
        return;
    }
    server->logged_us = now_us;
    server->unsnapped +=
        zxid_epoch(zxid) == zxid_epoch(before) ? (uint32_t)(zxid - before) : zxid_counter(zxid);
    if (zk->config.snap_count == 0 || server->unsnapped <= (uint64_t)zk->config.snap_count) {
        return;
    }
    if (server->snap_due_us == 0 || now_us - server->snap_due_us <= SNAPSHOT_US) {
        server->snap_due_us += server->snap_due_us == 0 ? now_us : 0;
        return;
    }
    if (!server->snap_late || !is_overdue(zk, process)) {
        /* After a burst of writes, the tree may already have a snapshot while the rest of the log
         * is not committed yet. */
        server->snap_late = true;
        server->snap_due_us = now_us;
        return;
    }
    fail_overdue(zk, process);
}

/* A snapshot that is due must not wait for another write. */
void zk_maintenance_check_end(struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];

    /* A server that never took a snapshot would be overdue by now. */
    if (zk->config.snap_count != 0 && zk->ledger.count > 2 * count_max(zk, process)) {
        zk_meets(zk, ZK_CHECK_UPKEEP, must_maintain(zk, process));
    }
    if (server->snap_due_us != 0 && sim_now(zk->run->sim) - server->logged_us > SNAPSHOT_US &&
        is_overdue(zk, process)) {
        fail_overdue(zk, process);
    }
}

/* Transactions that were on their way to the log when the snapshot began do not count for the next
 * one. */
void zk_maintenance_snapshot(struct zk_run *zk, uint32_t process)
{
    struct zk_server *server = &zk->servers[process];
    struct server_view view;

    server->snap_from = zk_view(zk, process, &view) ? view.last_zxid : 0;
    server->unsnapped = 0;
    server->snap_due_us = 0;
    server->snap_late = false;
}

/* ---- containers ---- */

/* For how long may znode.container.maxPerMinute delay the removal of a node that became due at
 * `zxid`? The leader pauses after each earlier removal, also if it was refused. */
static uint64_t removal_pauses_us(const struct zk_run *zk, int64_t zxid)
{
    uint64_t pauses = 1;

    for (uint32_t i = 0; i < zk->ledger.count; i++) {
        const struct zk_txn *txn = &zk->ledger.txns[i];

        pauses += txn->zxid > zxid && txn->session == 0;
    }
    return pauses * MINUTE_US / (uint64_t)zk->config.container_per_minute;
}

/* Should the container be gone, if the leader needs `least_us` and has been healthy for
 * `healthy_us`? The ledger shows when it lost its last child. */
static bool is_left_over(const struct zk_run *zk, const struct node *node, uint64_t least_us,
                         uint64_t healthy_us)
{
    struct zk_stat stat;
    const struct zk_txn *txn;

    node_stat(node, &stat);
    txn = zk_ledger_find(&zk->ledger, stat.pzxid);
    if (node_child_count(node) > 0 || node_cversion(node) == 0 || txn == NULL || !txn->committed) {
        return false;
    }
    least_us += removal_pauses_us(zk, txn->zxid);
    return healthy_us > least_us && sim_now(zk->run->sim) - txn->committed_us > least_us;
}

/* A container that was removed is judged if it would be overdue by now. */
static void count_removals(struct zk_run *zk, uint64_t least_us, uint64_t healthy_us)
{
    for (uint32_t i = 0; i < zk->ledger.count; i++) {
        const struct zk_txn *txn = &zk->ledger.txns[i];

        if (txn->type == OP_DELETE_CONTAINER && txn->committed) {
            zk_meets(zk, ZK_CHECK_UPKEEP,
                     healthy_us > least_us && sim_now(zk->run->sim) - txn->committed_us > least_us);
        }
    }
}

void zk_maintenance_check_tree(struct zk_run *zk, uint32_t process, const struct tree *tree)
{
    uint64_t least_us = REMOVAL_US + 2 * config_us(zk->config.container_check_ms);
    uint64_t healthy_us = commits_calm_us(zk, process);
    struct bytes path;
    char room[ZK_WORDS_MAX];
    struct text text;

    count_removals(zk, least_us, healthy_us);
    for (const struct node *node = tree_kind_first(tree, NODE_CONTAINER); node != NULL;
         node = tree_linked_next(tree, node)) {
        if (is_left_over(zk, node, least_us, healthy_us)) {
            bytes_init(&path, zk->run->mem);
            node_path(node, true, &path);
            text_init(&text, room, sizeof(room));
            text_format(&text, "%s is the leader, but has not removed the container ",
                        sim_name(zk->run->sim, process));
            text_quoted(&text, bytes_span(&path));
            text_str(&text, ", whose last child was deleted long ago");
            zk_fail(zk, ZK_CHECK_UPKEEP, &text);
            return;
        }
    }
}
