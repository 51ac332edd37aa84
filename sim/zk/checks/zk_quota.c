/* zk_quota.c - the check `quota`: each server counts quotas correctly, although no digest and no
 * transaction covers them, and a leader enforces exactly the hard limits.
 *
 * Exempt from the second rule: the later parts of a multi, and writes for which the leader's tree
 * is unknown. */
#include "base/strings.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/node.h"
#include "tree/quota.h"
#include "tree/size.h"

#include <inttypes.h>

struct quota_run {
    struct bytes path; /* scratch space */
};

static struct quota_run *quota_run_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_QUOTA);
}

static const char quota_top[] = "/zookeeper/quota";
static const char limits_name[] = "/zookeeper_limits";
static const char stats_name[] = "/zookeeper_stats";

/* The path of the quota whose limits are in the node `limits`. */
static struct span path_of(struct span limits)
{
    size_t before = sizeof(quota_top) - 1;
    size_t after = sizeof(limits_name) - 1;

    return limits.len > before + after ? span_make(limits.at + before, limits.len - before - after)
                                       : span_make("", 0);
}

/* The usage at and below `path`. */
static struct quota usage_of(const struct tree *tree, struct span path)
{
    const struct node *top = tree_find(tree, path);
    struct quota usage = {0};

    for (const struct node *at = top; at != NULL; at = tree_next(top, at)) {
        usage.count++;
        usage.bytes += at->data_len;
    }
    return usage;
}

static void judge(struct zk_run *zk, uint32_t process, struct span path, struct quota told,
                  struct quota is)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_QUOTA, true);
    if (told.count == is.count && told.bytes == is.bytes) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s counts %" PRId64 " nodes and %" PRId64 " bytes for the quota of ",
                sim_name(zk->run->sim, process), told.count, told.bytes);
    text_quoted(&text, path);
    text_format(&text, ", but its tree has %" PRId64 " and %" PRId64, is.count, is.bytes);
    zk_fail(zk, ZK_CHECK_QUOTA, &text);
}

/* Check the quota whose limits are in `node`. */
static void check_quota(struct zk_run *zk, uint32_t process, const struct tree *tree,
                        const struct node *node)
{
    struct bytes limits;
    struct bytes stats;
    struct span path;
    const struct node *used;
    struct quota told;

    bytes_init(&limits, zk->run->mem);
    bytes_init(&stats, zk->run->mem);
    node_path(node, true, &limits);
    path = path_of(bytes_span(&limits));
    bytes_raw(&stats, quota_top, sizeof(quota_top) - 1);
    bytes_raw(&stats, path.at, path.len);
    bytes_raw(&stats, stats_name, sizeof(stats_name) - 1);
    used =
        limits.failed || stats.failed || path.len == 0 ? NULL : tree_find(tree, bytes_span(&stats));
    if (used != NULL && quota_parse(node_data(used), &told)) {
        judge(zk, process, path, told, usage_of(tree, path));
    }
    bytes_drop(&limits);
    bytes_drop(&stats);
}

static void check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    const struct tree *tree = view->tree;
    const struct node *top = tree_find(tree, span_text(quota_top));

    for (const struct node *at = top; at != NULL; at = tree_next(top, at)) {
        if (span_is(node_name(at), &limits_name[1])) {
            check_quota(zk, process, tree, at);
        }
    }
}

/* ---- enforcement ---- */

/* The number after `key` in the text of a quota; -1 if there is none. */
static int64_t limit_of(struct span text, const char *key)
{
    size_t len = strlen(key);
    int64_t limit = -1;

    for (size_t at = 0; at + len <= text.len; at++) {
        size_t end = at + len;

        if (memcmp(text.at + at, key, len) == 0) {
            size_t start = end < text.len && text.at[end] == '+' ? ++end : end;

            while (end < text.len && text.at[end] >= '0' && text.at[end] <= '9') {
                end++;
            }
            (void)text_parse_i64(span_make(text.at + start, end - start), &limit);
        }
    }
    return limit;
}

static const struct node *quota_node(struct zk_run *zk, const struct tree *tree, struct span path,
                                     const char *name)
{
    struct bytes *whole = &quota_run_of(zk)->path;

    bytes_clear(whole);
    bytes_raw(whole, quota_top, sizeof(quota_top) - 1);
    bytes_raw(whole, path.at, path.len);
    bytes_str(whole, name);
    return whole->failed ? NULL : tree_find(tree, bytes_span(whole));
}

enum excess {
    EXCESS_NONE,
    EXCESS_UNKNOWN,
    EXCESS_HARD
};

/* Would the write exceed a hard limit of the deepest quota above it? */
static enum excess quota_excess(struct zk_run *zk, const struct tree *tree,
                                const struct zk_part *part)
{
    const struct node *node = part->op == OP_SET_DATA ? tree_find(tree, part->path) : NULL;
    int64_t bytes = (int64_t)part->length - (node == NULL ? 0 : (int64_t)node->data_len);
    struct span path = part->path;
    const struct node *limits = NULL;
    struct quota used;
    int64_t count_max;
    int64_t bytes_max;

    while (path.len > 1 && (limits = quota_node(zk, tree, path, limits_name)) == NULL) {
        path.len -= zk_places_name(path).len + 1;
    }
    if (limits == NULL || quota_node(zk, tree, path, stats_name) == NULL) {
        return EXCESS_NONE;
    }
    /* The name of a sequential node is longer than its request shows. */
    if ((path.len == part->path.len && part->op != OP_SET_DATA && part->flags != MODE_PERSISTENT) ||
        !quota_parse(node_data(limits), &used)) {
        return EXCESS_UNKNOWN;
    }
    count_max = limit_of(node_data(limits), "countHardLimit=");
    bytes_max = limit_of(node_data(limits), "byteHardLimit=");
    if (count_max < 0 && bytes_max < 0) {
        return EXCESS_NONE;
    }
    zk_meets(zk, ZK_CHECK_QUOTA, true);
    used = usage_of(tree, path);
    return (part->op != OP_SET_DATA && count_max >= 0 && used.count + 1 > count_max) ||
                   (bytes != 0 && bytes_max >= 0 && used.bytes + bytes > bytes_max)
               ? EXCESS_HARD
               : EXCESS_NONE;
}

struct tree_bound {
    uint64_t nodes;
    int64_t bytes;
};

/* At least as much as the tree has with the proposals before `zxid`. */
static struct tree_bound bound_tree(const struct server_view *view, int64_t zxid)
{
    constexpr uint64_t CREATE_LEAST_BYTES = 24;
    const struct history_txn *txn;
    struct tree_bound most = {tree_node_count(view->tree), tree_get_size(view->tree).total};

    if (view->history == nullptr) {
        return most; /* an unmodified server shows only its tree */
    }
    for (uint64_t i = history_after(view->history, tree_zxid(view->tree));
         (txn = history_at(view->history, i)) != nullptr && txn->zxid < zxid; i++) {
        const uint64_t creates =
            txn->type == OP_MULTI ? txn->bytes.len / CREATE_LEAST_BYTES : zk_is_create(txn->type);

        most.nodes += creates;
        most.bytes += (int64_t)creates * TREE_NODE_BYTES + (int64_t)txn->bytes.len;
    }
    return most;
}

/* Could the request take a tree of `bytes` beyond terrarium.maxTreeBytes? A Byzantine server can
 * announce any limit, and the length of an ACL is known only for the open one. */
static bool may_overfill(const struct zk_run *zk, const struct zk_call *call, int64_t bytes)
{
    constexpr size_t SEQUENCE_DIGITS = 11;

    if (zk->config.tree_bytes_max <= 0) {
        return zk->has_own_tree_limits;
    }
    if (zk->has_own_tree_limits || zk_has_faulty_server(zk) || zk->programs.has_server) {
        return true;
    }
    for (uint32_t i = 0; i < call->part_count; i++) {
        const struct zk_part *part = &call->parts[i];

        bytes += part->length;
        if (zk_is_create(part->op)) {
            if (part->acl != ZK_MODEL_ACL_OPEN) {
                return true;
            }
            bytes +=
                TREE_NODE_BYTES + (int64_t)(part->path.len + SEQUENCE_DIGITS + acl_open().raw.len);
        }
    }
    return bytes > zk->config.tree_bytes_max;
}

/* A leader compares a write with the usage in its tree, without the writes in flight. That tree is
 * known only if it has not changed in this step. Of a multi, only the first part is checked. */
static void on_proposal(struct zk_run *zk, uint32_t process, const struct zk_txn *txn, int32_t code)
{
    const struct zk_call *call = zk_op_at(zk, txn->tag)->call;
    const struct zk_txn *applied;
    struct server_view view;
    struct tree_bound most;
    enum excess excess;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if ((code != ZK_QUOTAEXCEEDED && (code != ZK_OK || !zk->config.enforce_quota)) ||
        call == NULL || call->part_count == 0 ||
        (!zk_is_create(call->parts->op) && call->parts->op != OP_SET_DATA) || !zk_is_modelled(zk) ||
        !zk_view(zk, process, &view) || view.tree == NULL) {
        return;
    }
    applied = zk_ledger_find(&zk->ledger, tree_zxid(view.tree));
    if (applied == NULL || !applied->committed || applied->committed_us >= sim_now(zk->run->sim)) {
        return;
    }
    most = bound_tree(&view, txn->zxid);
    if ((call->parts->op != OP_SET_DATA && most.nodes >= (uint64_t)zk->config.nodes_max) ||
        (code == ZK_QUOTAEXCEEDED && may_overfill(zk, call, most.bytes))) {
        return;
    }
    /* The size that a setData replaces may be that of a write in flight. */
    if (call->parts->op == OP_SET_DATA && applied->zxid != txn->zxid - 1) {
        return;
    }
    excess = zk->config.enforce_quota ? quota_excess(zk, view.tree, call->parts) : EXCESS_NONE;
    if (excess != (code == ZK_OK ? EXCESS_HARD : EXCESS_NONE)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s %s %s ", sim_name(zk->run->sim, process),
                code == ZK_OK ? "accepts" : "refuses", zk_op_name(call->parts->op));
    text_quoted(&text, call->parts->path);
    text_str(&text, code == ZK_OK ? ", which exceeds a hard quota"
                                  : " with QUOTAEXCEEDED, but it exceeds no enforced limit");
    zk_fail(zk, ZK_CHECK_QUOTA, &text);
}

static bool begin(struct zk_run *zk)
{
    bytes_init(&quota_run_of(zk)->path, zk->run->mem);
    return true;
}

const struct zk_family zk_quota_family = {
    .checks = ZK_CHECK_BIT(QUOTA),
    .run_bytes = sizeof(struct quota_run),
    .begin = begin,
    .on_proposal = on_proposal,
    .on_tree = {[ZK_TREE_SERVING] = check_tree, [ZK_TREE_FINAL] = check_tree},
};
