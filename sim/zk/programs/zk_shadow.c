/* zk_shadow.c - the tree that an unmodified server should have. Conditions read this tree, and
 * zk_read_back.c compares it with the real one. */
#include "sim/zk/programs/zk_programs_in.h"

static void shadow_reset(struct zk_run *zk, struct zk_observed *server)
{
    const struct tree_options options = {.digest_off = !zk->config.digest_enabled,
                                         .extended_types = zk->config.extended_types,
                                         .emulate_353 = zk->config.emulate_353_ttl};

    tree_drop(server->tree);
    server->tree = tree_make(zk->run->mem, &options);
    server->applied = 0;
}

/* List the zxids after `from` up to `to` in programs.path, newest first. */
static uint32_t list_missing(struct zk_run *zk, int64_t from, int64_t to)
{
    struct zk_programs *all = &zk->programs;
    uint32_t count = 0;

    for (; to > from && to != zk->judge.base; to = zk_ledger_before(&zk->ledger, to)) {
        if (!zk_reserve(zk, &all->path, &all->path_room, count, sizeof(*all->path))) {
            break;
        }
        all->path[count++] = to;
        if (zk_ledger_find(&zk->ledger, to) == NULL) {
            break;
        }
    }
    return count;
}

static void shadow_apply(struct zk_run *zk, struct zk_observed *server, int64_t zxid)
{
    const struct zk_txn *known = zk_ledger_find(&zk->ledger, zxid);
    struct txn txn;

    server->applied = zxid;
    if (server->tree != NULL && (known == NULL || txn_decode(known->bytes, &txn) != ERR_OK ||
                                 tree_apply(server->tree, &txn, &zk->programs.result) != ERR_OK)) {
        tree_drop(server->tree);
        server->tree = NULL;
    }
}

void zk_shadow_move(struct zk_run *zk, uint32_t process, int64_t zxid, bool serving)
{
    struct zk_observed *server = zk_observed(zk, process);
    enum server_role role = zk->servers[process].role;
    bool commits = serving && (role == ROLE_LEADING || role == ROLE_STANDALONE);

    if (!serving &&
        (server->tree == NULL || !zk_ledger_contains(&zk->ledger, zxid, server->applied))) {
        shadow_reset(zk, server);
    }
    for (uint32_t i = list_missing(zk, server->applied, zxid);
         i-- > 0 && sim_is_up(zk->run->sim, process);) {
        int64_t next = zk->programs.path[i];
        const struct zk_txn *txn = zk_ledger_find(&zk->ledger, next);
        int64_t hash = txn == NULL ? 0 : (int64_t)txn->hash;

        if (commits && zk_ledger_contains(&zk->ledger, server->durable, next)) {
            zk->servers[process].promised = next; /* its own copy counts towards the quorum */
        }
        if (commits) {
            zk_note(zk, process, TRACE_COMMIT, next, hash, 0);
        }
        shadow_apply(zk, server, next);
        if (serving && server->tree != NULL) {
            zk_note(zk, process, TRACE_APPLY, next, hash, (int64_t)tree_digest(server->tree));
        }
    }
    if (server->tree != NULL && !serving) {
        server->applied = zxid;
        tree_set_zxid(server->tree, zxid);
    }
}
