/* zk_znodes.c - writes the final tree of a run as JSON, for --keep and --check. */
#include "sim/zk/report/zk_report.h"

#include "base/json.h"
#include "tree/tree.h"

/* A follower may lag behind, so the server with the newest transaction counts. */
static const struct tree *newest_tree(const struct zk_run *zk)
{
    const struct tree *newest = NULL;
    struct server_view view;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk_view(zk, p, &view) && view.tree != NULL &&
            (newest == NULL || tree_zxid(view.tree) > tree_zxid(newest))) {
            newest = view.tree;
        }
    }
    return newest;
}

bool zk_put_znodes(struct guest_run *run, struct bytes *out)
{
    const struct tree *tree = newest_tree(run->state);
    const struct node *root = tree == NULL ? NULL : tree_find(tree, span_text("/"));
    struct bytes path;
    struct json json;

    if (root == NULL) {
        return false;
    }
    bytes_init(&path, out->mem);
    json = json_begin(out);
    for (const struct node *node = root; node != NULL; node = tree_next(root, node)) {
        bytes_clear(&path);
        node_path(node, true, &path);
        json_key_span(&json, bytes_span(&path));
        json_map_begin(&json);
        json_put_text(&json, "data", node_data(node));
        json_put_i64(&json, "version", node->version);
        json_put_id(&json, "czxid", node->czxid);
        json_put_id(&json, "mzxid", node->mzxid);
        json_put_bool(&json, "ephemeral", node_kind(node) == NODE_EPHEMERAL);
        json_map_end(&json);
    }
    json_end_line(&json);
    out->failed = out->failed || path.failed;
    bytes_drop(&path);
    return true;
}
