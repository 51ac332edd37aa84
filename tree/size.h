/* size.h - how much of a server's memory the znodes take, as the limit of the tree counts it.
 *
 * The size depends only on the znodes, so it is the same on every server and after a restart. It is
 * an upper estimate: a path counts whole, and a shared ACL counts for each of its znodes. */
#ifndef TREE_SIZE_H
#define TREE_SIZE_H

#include "tree/node.h"

/* A znode with its second block, its place in the index and the allocator's padding. */
constexpr int64_t TREE_NODE_BYTES = 192;

/* A size, or the difference between two. */
struct tree_size {
    int64_t total;
    int64_t persistent; /* without ephemerals and containers, which locks consist of */
};

/* One znode whose path, data and encoded ACL have `bytes` together. */
static inline struct tree_size tree_size_of(enum node_kind kind, size_t bytes)
{
    const int64_t total = TREE_NODE_BYTES + (int64_t)bytes;
    const bool is_persistent = kind == NODE_PERSISTENT || kind == NODE_TTL;

    return (struct tree_size){.total = total, .persistent = is_persistent ? total : 0};
}

static inline struct tree_size tree_size_plus(struct tree_size a, struct tree_size b)
{
    return (struct tree_size){a.total + b.total, a.persistent + b.persistent};
}

static inline struct tree_size tree_size_minus(struct tree_size a, struct tree_size b)
{
    return (struct tree_size){a.total - b.total, a.persistent - b.persistent};
}

struct tree;

struct tree_size tree_get_size(const struct tree *tree);
/* The kind that a znode with this owner field has in `tree`. */
enum node_kind tree_kind_of_owner(const struct tree *tree, int64_t owner);

#endif
