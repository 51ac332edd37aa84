/* zk_order.c - the checks `agreement` and `prefix`, and the part of `one-leader` that concerns
 * proposals.
 *
 * Only the established leader of an epoch proposes in it, and each zxid once. Servers commit and
 * apply exactly those transactions, in order and without gaps, and serve only committed ones.
 *
 * Exempt: a standalone server, for the rules about epochs. With Byzantine servers, a transaction is
 * compared with the first one that an honest server has served instead of the proposal. */
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"

static void on_propose(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, zxid_epoch(zxid));
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

    zk_meets(zk, ZK_CHECK_ONE_LEADER, true);
    if (zxid_counter(zxid) > 1 && !zk->standalone) {
        zk_meets(zk, ZK_CHECK_PREFIX, true);
    }
    if (!zk->standalone && (epoch == NULL || !epoch->established || epoch->leader != process)) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_ONE_LEADER), process, " proposes zxid ", zxid,
                     ", but is not the established leader of that epoch");
    }
    if (zxid_counter(zxid) > zk->config.counter_max) {
        zk_fail_zxid(zk, ZK_CHECK_ONE_LEADER, process, " proposes zxid ", zxid,
                     ", which exceeds the maximum zxid counter of an epoch");
    }
    if (txn != NULL && !zk->standalone) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_AGREEMENT), process, " proposes zxid ", zxid,
                     ", which already belongs to another transaction");
    }
    if (zxid_counter(zxid) > 1 && !zk->standalone &&
        zk_ledger_find(&zk->ledger, zxid - 1) == NULL) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " proposes zxid ", zxid,
                     ", but has skipped the previous zxid");
    }
}

static void on_commit(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->a;
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);
    int64_t before;

    if (txn == NULL) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " commits zxid ", zxid,
                     ", which no server has proposed");
        return;
    }
    if (zk_has_faulty_server(zk)) {
        zk_meets(zk, ZK_CHECK_ONE_HISTORY, true);
    }
    if (txn->hash != effect->b) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_AGREEMENT), process,
                     " commits a transaction at zxid ", zxid, " that differs from the proposal");
    }
    if (txn->committed) {
        return; /* by a leader that got it from this server */
    }
    before = zk_ledger_before(&zk->ledger, zxid);
    if (before != zk->ledger.committed && before >= 0 && !zk->standalone) {
        zk_fail_zxid(zk, zk_fork_check(zk, ZK_CHECK_PREFIX), process, " commits zxid ", zxid,
                     " out of order");
    }
}

static void on_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *server = &zk->servers[process];
    int64_t zxid = (int64_t)effect->a;
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);
    int64_t before = zk_ledger_before(&zk->ledger, zxid);

    if (txn != NULL &&
        !sim_is_program(zk->run->sim, process)) { /* otherwise the ledger is its only source */
        zk_meets(zk, ZK_CHECK_PREFIX, true);
        zk_meets(zk, ZK_CHECK_AGREEMENT, !zk_has_faulty_server(zk));
    }
    if (server->applied >= 0 && before >= 0 && before != server->applied) {
        char buffer[80];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, " out of order, directly after ");
        zk_text_zxid(&text, server->applied);
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " applies zxid ", zxid, buffer);
    }
}

/* With Byzantine servers, the proposal says nothing about what the others have received. */
static void check_served(struct zk_run *zk, uint32_t process, const struct zk_txn *txn,
                         uint64_t hash)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (!txn->served || !zk_has_faulty_server(zk)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_AGREEMENT, true);
    if (txn->served_hash != hash) {
        zk_text_begin(zk, &text, buffer, process);
        text_str(&text, " serves a different transaction at zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, " than %s did", sim_name(zk->run->sim, txn->served_by));
        zk_fail(zk, ZK_CHECK_AGREEMENT, &text);
    }
}

static void after_apply(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *server = &zk->servers[process];
    int64_t zxid = (int64_t)effect->a;
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

    if (txn == NULL) {
        return; /* memory ran out when the ledger adopted it */
    }
    if (server->serving && !zk->liar_speaks) {
        check_served(zk, process, txn, effect->b);
    }
    if (txn->hash != effect->b && !zk_has_faulty_server(zk) && !zk_txns_may_vary(zk, txn)) {
        zk_fail_zxid(zk, ZK_CHECK_AGREEMENT, process, " applies a transaction at zxid ", zxid,
                     " that differs from the proposal");
    }
    if (server->serving && !txn->committed) {
        zk_fail_zxid(zk, ZK_CHECK_PREFIX, process, " applies zxid ", zxid,
                     ", which is not committed, while it serves clients");
    }
}

static void after_serving(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t zxid = (int64_t)effect->c;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (zxid_counter(zxid) != 0 && !zk->standalone) {
        zk_meets(zk, ZK_CHECK_PREFIX, true);
    }
    if (!zk_ledger_contains(&zk->ledger, zk->ledger.committed, zxid) && !zk->standalone) {
        zk_text_begin(zk, &text, buffer, process);
        text_str(&text, " serves clients at zxid ");
        zk_text_zxid(&text, zxid);
        text_str(&text, ", which is not committed");
        zk_fail(zk, ZK_CHECK_PREFIX, &text);
    }
}

const struct zk_family zk_order_family = {
    .checks = ZK_CHECK_BIT(ONE_LEADER) | ZK_CHECK_BIT(PREFIX) | ZK_CHECK_BIT(AGREEMENT) |
              ZK_CHECK_BIT(ONE_HISTORY),
    .on_trace = {[TRACE_PROPOSE] = on_propose,
                 [TRACE_COMMIT] = on_commit,
                 [TRACE_APPLY] = on_apply},
    .after_trace = {[TRACE_APPLY] = after_apply, [TRACE_SERVING] = after_serving},
};
