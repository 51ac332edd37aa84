#include "sim/zk/language/zk_given_trees.h"

#include "base/hash.h"

constexpr uint32_t GIVEN_TREES_MAX = 16;

static struct {
    uint64_t path_hash;
    const struct tree *tree;
} given[GIVEN_TREES_MAX];

bool zk_give_tree(const char *path, const struct tree *tree)
{
    for (uint32_t i = 0; i < GIVEN_TREES_MAX; i++) {
        if (given[i].tree == nullptr) {
            given[i].path_hash = hash_bytes(span_text(path), 0);
            given[i].tree = tree;
            return true;
        }
    }
    return false;
}

const struct tree *zk_given_tree(struct span path)
{
    for (uint32_t i = 0; i < GIVEN_TREES_MAX; i++) {
        if (given[i].path_hash == hash_bytes(path, 0)) {
            return given[i].tree;
        }
    }
    return nullptr;
}

const struct node *zk_given_next(const struct tree *tree, const struct node *node)
{
    const struct node *root = tree_find(tree, span_text("/"));
    const struct node *own = tree_find(tree, span_text("/zookeeper"));

    do {
        node = tree_next(root, node == nullptr ? root : node);
        if (node != nullptr && node == own) {
            while (tree_next(own, node) != nullptr) {
                node = tree_next(own, node);
            }
            node = tree_next(root, node);
        }
    } while (node != nullptr && node_kind(node) == NODE_EPHEMERAL);
    return node;
}
