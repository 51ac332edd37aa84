/* zk_containers.c - a part of the check `upkeep`: the leader removes a container after its last
 * child is deleted. The check `history` finds removals that are wrong.
 *
 * Exempt: the time of two passes over the tree and two seconds in which the leader could commit,
 * and the pauses that znode.container.maxPerMinute requires. */
#include "sim/zk/checks/zk_checks.h"
#include "tree/node.h"
#include "tree/tree.h"

#define MINUTE_US  60000000u
#define REMOVAL_US 2000000u /* allowed in addition to two passes over the tree */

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

static void check_final(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    const struct tree *tree = view->tree;
    uint64_t least_us = REMOVAL_US + 2 * config_us(zk->config.container_check_ms);
    uint64_t healthy_us = zk_commits_calm_us(zk, process);
    struct bytes path;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (view->role != ROLE_LEADING && view->role != ROLE_STANDALONE) {
        return;
    }
    count_removals(zk, least_us, healthy_us);
    for (const struct node *node = tree_kind_first(tree, NODE_CONTAINER); node != NULL;
         node = tree_linked_next(tree, node)) {
        if (is_left_over(zk, node, least_us, healthy_us)) {
            bytes_init(&path, zk->run->mem);
            node_path(node, true, &path);
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s is the leader, but has not removed the container ",
                        sim_name(zk->run->sim, process));
            text_quoted(&text, bytes_span(&path));
            text_str(&text, ", whose last child was deleted long ago");
            zk_fail(zk, ZK_CHECK_UPKEEP, &text);
            return;
        }
    }
}

const struct zk_family zk_containers_family = {
    .checks = ZK_CHECK_BIT(UPKEEP),
    .on_tree = {[ZK_TREE_FINAL] = check_final},
};
