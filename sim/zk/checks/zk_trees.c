/* zk_trees.c - the part of the check `history` that concerns more than one znode: the final trees
 * of the servers, and counts of descendants, must equal the model.
 *
 * Exempt: znodes that the model does not cover, and trees that are ahead of it. */
#include "base/hash.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/tree.h"

/* Describe how the node differs from the model; NULL if it does not. */
static const char *node_differs(const struct zk_model_node *wanted, const struct node *node,
                                const struct zk_stat *stat)
{
    struct zk_stat found;

    if (node == NULL) {
        return wanted == NULL ? NULL : "its tree is missing the znode ";
    }
    if (wanted == NULL) {
        return "its tree still has the deleted znode ";
    }
    node_stat(node, &found);
    if (found.czxid != stat->czxid || found.mzxid != stat->mzxid || found.pzxid != stat->pzxid ||
        found.version != stat->version || found.cversion != stat->cversion ||
        found.aversion != stat->aversion || found.ephemeral_owner != stat->ephemeral_owner ||
        found.num_children != stat->num_children) {
        return "its tree has the wrong stat for ";
    }
    if (zk_parts_acl(node_acl(node)) != wanted->acl) {
        return "its tree has the wrong ACL for ";
    }
    return hash_bytes(node_data(node), 0) == wanted->data ? NULL
                                                          : "its tree has the wrong data for ";
}

/* Compare every path that was ever mentioned. */
static void compare_tree(struct zk_run *zk, uint32_t process, const struct tree *tree)
{
    const struct zk_model *model = &zk->judge.oracle.model;
    int64_t zxid = tree_zxid(tree);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (uint32_t i = 1; i < model->places.count; i++) {
        struct span path = zk_places_path(&model->places, i);
        const struct zk_model_node *node = zk_model_node_at(model, i, zxid);
        struct zk_stat stat = {0};
        const char *what;

        if (!zk_places_covers(&model->places, i)) {
            continue;
        }
        (void)zk_model_stat(model, i, zxid, &stat);
        what = node_differs(node, tree_find(tree, path), &stat);
        if (what != NULL) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "%s serves zxid ", sim_name(zk->run->sim, process));
            zk_text_zxid(&text, zxid);
            text_format(&text, ", but %s", what);
            text_quoted(&text, path);
            zk_fail(zk, ZK_CHECK_HISTORY, &text);
            return;
        }
    }
}

static void finish(struct zk_run *zk)
{
    struct server_view view;

    for (uint32_t p = 0; p < zk->server_count && !zk->judge.blind; p++) {
        if (!guest_lies(zk->run, p) && zk_view(zk, p, &view) && view.serving && view.tree != NULL &&
            tree_zxid(view.tree) <= zk->judge.oracle.zxid) {
            compare_tree(zk, p, view.tree);
        }
    }
}

/* The model does not have the znodes below /zookeeper, which also count for the root. */
static void check_descendants(struct zk_run *zk, const struct zk_ask *op,
                              const struct client_answer *answer)
{
    const struct zk_model *model = &zk->judge.oracle.model;
    int64_t count = -1; /* the znode itself does not count */
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (op->path.len == 1 || zk_is_below(op->path, span_text("/zookeeper")) ||
        model->places.doubts > 0 || !zk_is_modelled(zk)) {
        return;
    }
    for (uint32_t i = 1; i < model->places.count; i++) {
        count += zk_is_below(zk_places_path(&model->places, i), op->path) &&
                 zk_model_node_at(model, i, answer->zxid) != NULL;
    }
    if (count != answer->reply.number) {
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, "reads: getAllChildrenNumber ");
        text_quoted(&text, op->path);
        text_str(&text, " at ");
        zk_text_zxid(&text, answer->zxid);
        text_format(&text, ": it returned %lld, expected %lld", (long long)answer->reply.number,
                    (long long)count);
        zk_fail(zk, ZK_CHECK_HISTORY, &text);
    }
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    if (response->op->op == OP_GET_ALL_CHILDREN_NUMBER && response->answer->code == ZK_OK) {
        check_descendants(zk, response->op, response->answer);
    }
}

const struct zk_family zk_trees_family = {
    .checks = ZK_CHECK_BIT(HISTORY),
    .on_response = {[ZK_RESPONSE_COMPARED] = on_response},
    .finish = finish,
};
