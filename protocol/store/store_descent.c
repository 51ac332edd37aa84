#include "protocol/store/store_descent.h"

#include "base/ensure.h"
#include "tree/txn.h"

#define DESCENT_SIBLINGS 4u /* a queue's znodes disappear together, so spread the candidates */

void descent_init(struct descent *descent, struct mem *mem)
{
    bytes_init(&descent->paths, mem);
    descent_clear(descent);
}

void descent_drop(struct descent *descent)
{
    descent_clear(descent);
    bytes_drop(&descent->paths);
}

void descent_clear(struct descent *descent)
{
    descent->count = 0;
    descent->needed_zxid = -1;
    bytes_clear(&descent->paths);
}

/* Returns the number of candidates added, 0 or 1. */
static uint32_t descent_add(struct descent *descent, const struct node *node, bool created)
{
    size_t from = descent->paths.len;

    if (node_path_len(node) > DESCENT_PATH_MAX) {
        return 0;
    }
    node_path(node, true, &descent->paths);
    if (descent->paths.failed) {
        return 0;
    }
    descent->nodes[descent->count++] =
        (struct descent_node){.path = (uint32_t)from,
                              .path_len = (uint32_t)(descent->paths.len - from),
                              .zxid = created ? node->czxid : node->mzxid,
                              .time_ms = created ? node->ctime : node->mtime,
                              .created = created};
    return 1;
}

static bool descent_is_in_epoch(int64_t zxid, int64_t epoch)
{
    return zxid > 0 && zxid_epoch(zxid) == epoch;
}

void descent_take(struct descent *descent, const struct tree *tree, int64_t needed_zxid)
{
    const struct node *root = tree_find(tree, span_text("/"));
    const struct node *parent = NULL;
    int64_t epoch = zxid_epoch(needed_zxid);
    uint32_t recent = 0;
    uint32_t earlier = 0;
    uint32_t siblings = 0;

    descent_clear(descent);
    descent->needed_zxid = needed_zxid;
    descent->tree_zxid = tree_zxid(tree);
    descent->digest = tree_digest(tree);
    for (const struct node *node = root; node != NULL; node = tree_next(root, node)) {
        bool created = descent_is_in_epoch(node->czxid, epoch);

        if ((node->flags & NODE_UNDIGESTED) != 0 || node->mzxid <= 0) {
            continue; /* servers write below /zookeeper without a transaction */
        }
        if (node->mzxid >= needed_zxid && recent < DESCENT_RECENT) {
            recent += descent_add(descent, node, node->czxid >= needed_zxid);
        }
        if ((created || descent_is_in_epoch(node->mzxid, epoch)) && earlier < DESCENT_EARLIER) {
            siblings = node->parent == parent ? siblings + 1 : 0;
            parent = node->parent;
            earlier += siblings < DESCENT_SIBLINGS ? descent_add(descent, node, created) : 0;
        }
    }
}

/* Add a candidate if `txn` leaves its zxid and time in a znode, and there are fewer than `max`. */
static void descent_add_txn(struct descent *descent, const struct txn *txn, uint32_t max)
{
    int32_t type = txn->header.type;
    bool created = type == OP_CREATE || type == OP_CREATE2 || type == OP_CREATE_CONTAINER ||
                   type == OP_CREATE_TTL;
    struct span path = txn_path(txn);
    size_t from = descent->paths.len;

    if (!(created || type == OP_SET_DATA) || path.len > DESCENT_PATH_MAX || descent->count >= max) {
        return;
    }
    bytes_raw(&descent->paths, path.at, path.len);
    if (!descent->paths.failed) {
        descent->nodes[descent->count++] = (struct descent_node){.path = (uint32_t)from,
                                                                 .path_len = (uint32_t)path.len,
                                                                 .zxid = txn->header.zxid,
                                                                 .time_ms = txn->header.time,
                                                                 .created = created};
    }
}

void descent_take_history(struct descent *descent, const struct history *history)
{
    uint32_t max = descent->count + DESCENT_LOGGED;
    uint64_t next = history_after(history, descent->needed_zxid - 1);
    const struct history_txn *held;
    struct txn txn;
    struct txn sub;

    ENSURE(descent->count <= DESCENT_RECENT + DESCENT_EARLIER);
    while (descent->count < max && (held = history_at(history, next++)) != NULL &&
           txn_decode(held->bytes, &txn) == ERR_OK) {
        descent_add_txn(descent, &txn, max);
        while (txn.header.type == OP_MULTI && txn_multi_next(&txn.multi, &txn, &sub)) {
            descent_add_txn(descent, &sub, max);
        }
    }
}

static bool descent_matches(const struct descent *descent, const struct descent_node *old,
                            const struct tree *tree)
{
    const struct node *node =
        tree_find(tree, span_make(descent->paths.at + old->path, old->path_len));

    if (node == NULL) {
        return false;
    }
    return old->created ? node->czxid == old->zxid && node->ctime == old->time_ms
                        : node->mzxid == old->zxid && node->mtime == old->time_ms;
}

bool descent_is_proven(const struct descent *descent, const struct tree *tree, bool same_epoch)
{
    if (descent->needed_zxid < 0 || tree_zxid(tree) < descent->needed_zxid) {
        return false;
    }
    if (descent->tree_zxid >= descent->needed_zxid && descent->tree_zxid == tree_zxid(tree) &&
        descent->digest != 0 && descent->digest == tree_digest(tree)) {
        return true; /* the same tree */
    }
    for (uint32_t i = 0; i < descent->count; i++) {
        const struct descent_node *old = &descent->nodes[i];

        if ((same_epoch || old->zxid >= descent->needed_zxid) &&
            descent_matches(descent, old, tree)) {
            return true;
        }
    }
    return false;
}
