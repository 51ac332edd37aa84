/* zk_snapshots.c - a part of the check `upkeep`: a server takes snapshots as snapCount requires.
 *
 * Exempt: two seconds after a change of its role, or after a fault between the server and a
 * quorum. */
#include "base/minmax.h"
#include "sim/zk/checks/zk_checks.h"
#include "tree/tree.h"

#include <inttypes.h>

#define SNAPSHOT_US 2000000u /* deadline for a snapshot that is due */

struct snapshots_server {
    int64_t snap_from;    /* last zxid of its history when it wrote its last snapshot */
    uint32_t unsnapped;   /* transactions logged since its last snapshot */
    uint64_t snap_due_us; /* since when the next snapshot is due; 0: it is not */
    uint64_t logged_us;   /* when `unsnapped` last grew */
    bool snap_late;       /* the snapshot has already missed one deadline */
};

static struct snapshots_server *snapshots_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_SNAPSHOTS, process);
}

/* Has the server been able to commit for long enough to do its maintenance? */
static bool must_maintain(const struct zk_run *zk, uint32_t process)
{
    return zk_commits_calm_us(zk, process) > SNAPSHOT_US;
}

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
           snapshots_server_of(zk, process)->unsnapped > 2 * count_max(zk, process);
}

static void fail_overdue(struct zk_run *zk, uint32_t process)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text,
                "%s has logged %u transactions since its last snapshot; snapCount is %" PRId64,
                sim_name(zk->run->sim, process), snapshots_server_of(zk, process)->unsnapped,
                zk->config.snap_count);
    zk_fail(zk, ZK_CHECK_UPKEEP, &text);
}

static void on_logged(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    const struct zk_server *server = &zk->servers[process];
    struct snapshots_server *log = snapshots_server_of(zk, process);
    uint64_t now_us = sim_now(zk->run->sim);
    int64_t before = MAX(log->snap_from, server->durable);

    if (zxid <= before) {
        return;
    }
    log->logged_us = now_us;
    log->unsnapped +=
        zxid_epoch(zxid) == zxid_epoch(before) ? (uint32_t)(zxid - before) : zxid_counter(zxid);
    if (zk->config.snap_count == 0 || log->unsnapped <= (uint64_t)zk->config.snap_count) {
        return;
    }
    if (log->snap_due_us == 0 || now_us - log->snap_due_us <= SNAPSHOT_US) {
        log->snap_due_us += log->snap_due_us == 0 ? now_us : 0;
        return;
    }
    if (!log->snap_late || !is_overdue(zk, process)) {
        /* After a burst of writes, the tree may already have a snapshot while the rest of the log
         * is not committed yet. */
        log->snap_late = true;
        log->snap_due_us = now_us;
        return;
    }
    fail_overdue(zk, process);
}

/* A snapshot that is due must not wait for another write. */
static void check_final(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    const struct snapshots_server *log = snapshots_server_of(zk, process);

    (void)view;
    /* A server that never took a snapshot would be overdue by now. */
    if (zk->config.snap_count != 0 && zk->ledger.count > 2 * count_max(zk, process)) {
        zk_meets(zk, ZK_CHECK_UPKEEP, must_maintain(zk, process));
    }
    if (log->snap_due_us != 0 && sim_now(zk->run->sim) - log->logged_us > SNAPSHOT_US &&
        is_overdue(zk, process)) {
        fail_overdue(zk, process);
    }
}

/* Transactions that were on their way to the log when the snapshot began do not count for the next
 * one. */
static void restart_count(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct snapshots_server *log = snapshots_server_of(zk, process);
    struct server_view view;

    (void)effect;
    log->snap_from = zk_view(zk, process, &view) ? view.last_zxid : 0;
    log->unsnapped = 0;
    log->snap_due_us = 0;
    log->snap_late = false;
}

const struct zk_family zk_snapshots_family = {
    .checks = ZK_CHECK_BIT(UPKEEP),
    .server_bytes = sizeof(struct snapshots_server),
    .on_tree = {[ZK_TREE_FINAL] = check_final},
    .on_trace = {[TRACE_LOGGED] = on_logged,
                 [TRACE_RECOVERED] = restart_count,
                 [TRACE_TRUNCATED] = restart_count,
                 [TRACE_SNAPSHOT] = restart_count},
};
