/* zk_digests.c - the check `digest`: all trees at the same zxid have the same digest.
 *
 * The first digest that counts is noted in the ledger, where set-up lines also put theirs. Exempt:
 * the tree of a Byzantine server. If there is one, also the trees that no client sees, and
 * snapshots with a forged zxid. */
#include "sim/zk/checks/zk_checks.h"

static bool is_program(const struct zk_run *zk, uint32_t process)
{
    return zk->programs.has_server && process != SIM_NONE && sim_is_program(zk->run->sim, process);
}

static void digest_fail(struct zk_run *zk, uint32_t process, int64_t zxid, uint32_t other)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, ", but its tree differs from that of %s at the same zxid",
                other == SIM_NONE ? "the set-up lines" : sim_name(zk->run->sim, other));
    zk_fail_zxid(zk, ZK_CHECK_DIGEST, process, " is at zxid ", zxid, buffer);
}

static void digest_check(struct zk_run *zk, struct zk_txn *txn, uint32_t process, uint64_t digest)
{
    if (guest_lies(zk->run, process)) {
        return; /* its tree depends on the history that it claimed during synchronisation */
    }
    if (!zk->servers[process].serving && zk_has_faulty_server(zk)) {
        return; /* no client sees this tree, and the next leader may replace it */
    }
    if (zk_is_mislabelled(zk, process, txn->zxid)) {
        return;
    }
    if (!txn->has_digest) {
        txn->has_digest = true;
        txn->digest = digest;
        txn->digest_from = process;
        return;
    }
    /* The trees of unmodified servers are all computed by zk_shadow.c. */
    zk_meets(zk, ZK_CHECK_DIGEST, !is_program(zk, process) || !is_program(zk, txn->digest_from));
    if (txn->digest != digest) {
        digest_fail(zk, process, txn->zxid, txn->digest_from);
    }
}

static void check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, tree_zxid(view->tree));

    if (txn != NULL) {
        digest_check(zk, txn, process, tree_digest(view->tree));
    }
}

static void after_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_txn *txn = zk_ledger_find(&zk->ledger, (int64_t)effect->a);

    if (txn != NULL) {
        digest_check(zk, txn, process, effect->c);
    }
}

/* A server has reported that its tree differs from its leader's. Later the trees may become equal
 * again, for example when a log is replayed over a snapshot that already had some of it. But
 * Terrarium servers must never differ. */
static void on_mismatch(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (zk->wrong_digest || guest_set_count(&zk->run->liars) > 0) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s has a digest mismatch at zxid ", sim_name(zk->run->sim, process));
    zk_text_zxid(&text, zxid);
    text_str(&text, ": its tree does not match the digest in the transaction");
    zk_fail(zk, ZK_CHECK_DIGEST, &text);
}

const struct zk_family zk_digests_family = {
    .checks = ZK_CHECK_BIT(DIGEST),
    .on_tree = {[ZK_TREE_LOADED] = check_tree,
                [ZK_TREE_SERVING] = check_tree,
                [ZK_TREE_FINAL] = check_tree},
    .on_trace = {[TRACE_DIGEST_MISMATCH] = on_mismatch},
    .after_trace = {[TRACE_APPLY] = after_apply},
};
