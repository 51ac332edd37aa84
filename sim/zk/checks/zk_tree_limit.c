/* zk_tree_limit.c - the part of the check `quota` for terrarium.maxTreeBytes: a leader's writes
 * take neither the persistent znodes beyond the limit, nor the others beyond the reserve.
 *
 * It compares the leader's tree with that of its previous step, so it also holds for many writes in
 * flight. `structures` verifies the sizes that it reads. zk_quota.c judges the refusals.
 *
 * Exempt: servers with different limits, and the few bytes that a server writes itself. */
#include "base/minmax.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/size.h"

#include <inttypes.h>

/* Of the membership and of the usage of quotas. */
constexpr int64_t OWN_BYTES_MOST = 1024;

struct limit_server {
    bool leads; /* `size` is that of the tree that it serves as the leader */
    struct tree_size size;
};

static struct limit_server *limit_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_TREE_LIMIT, process);
}

static bool applies(const struct zk_run *zk)
{
    return zk->config.tree_bytes_max > 0 && !zk->programs.has_server;
}

static void judge(struct zk_run *zk, uint32_t process, const char *what, int64_t bytes,
                  int64_t most)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_QUOTA, true);
    if (bytes <= most) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text,
                "%s lets %s grow to %" PRId64 " bytes, but terrarium.maxTreeBytes allows %" PRId64,
                sim_name(zk->run->sim, process), what, bytes, most);
    zk_fail(zk, ZK_CHECK_QUOTA, &text);
}

static int64_t count_own_bytes(const struct zk_run *zk, const struct tree *tree)
{
    const struct node *quotas = tree_find(tree, span_text("/zookeeper/quota"));
    const bool has_quotas = quotas != nullptr && node_child_count(quotas) > 0;

    return has_quotas || zk->config.reconfig_enabled ? OWN_BYTES_MOST : 0;
}

static void on_apply(struct zk_run *zk, uint32_t process, const struct effect *)
{
    struct limit_server *server = limit_server_of(zk, process);
    const struct limit_server before = *server;
    const int64_t limit = zk->config.tree_bytes_max;
    struct server_view view;
    int64_t own;

    server->leads = !zk->has_own_tree_limits && zk_view(zk, process, &view) &&
                    view.tree != nullptr && view.serving &&
                    (view.role == ROLE_LEADING || view.role == ROLE_STANDALONE);
    if (!server->leads) {
        return;
    }
    server->size = tree_get_size(view.tree);
    if (!before.leads) {
        return;
    }
    own = count_own_bytes(zk, view.tree);
    if (server->size.persistent > before.size.persistent) {
        judge(zk, process, "its persistent znodes", server->size.persistent,
              MAX(limit, before.size.persistent) + own);
    }
    if (server->size.total > before.size.total) {
        const int64_t most = MAX(limit, before.size.persistent) + limit / 8;

        judge(zk, process, "its tree", server->size.total, MAX(most, before.size.total) + own);
    }
}

/* Its tree may since have been loaded, restored or written by another leader. */
static void on_serving(struct zk_run *zk, uint32_t process, const struct effect *)
{
    limit_server_of(zk, process)->leads = false;
}

const struct zk_family zk_tree_limit_family = {
    .checks = ZK_CHECK_BIT(QUOTA),
    .applies = applies,
    .server_bytes = sizeof(struct limit_server),
    .on_trace = {[TRACE_APPLY] = on_apply, [TRACE_SERVING] = on_serving},
};
