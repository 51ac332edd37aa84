/* zk_judge.c - the check `history`: compares the responses to clients with a model of the committed
 * transactions.
 *
 * A transaction is stored when it is proposed, and passed to the oracle (zk_oracle.h) when it is
 * committed. Every response is compared with the model when it reaches its client. */
#include "sim/zk/zk_judge.h"

#include "base/hash.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"
#include "sim/zk/report/zk_report.h"
#include "tree/tree.h"

static void judge_fail(void *context, const struct zk_finding *finding)
{
    struct zk_run *zk = context;
    char room[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, zk_promise_name(finding->promise));
    text_str(&text, ": ");
    text_span(&text, finding->why);
    zk_fail(zk, ZK_CHECK_HISTORY, &text);
}

void zk_judge_init(struct zk_run *zk)
{
    zk_oracle_init(&zk->judge.oracle, zk->run->mem, judge_fail, zk);
    zk->judge.oracle.model.unused_ms = zk->config.container_unused_ms;
    zk_parts_init(&zk->judge.parts, zk->run->mem);
    zk_permissions_init(zk);
}

void zk_judge_ask(struct zk_run *zk, struct zk_ask *op, struct span ask)
{
    struct wire_request request;

    op->call = NULL;
    if (client_ask_decode(ask, &request) != ERR_OK || !zk_op_known(request.type)) {
        return; /* not sent to servers */
    }
    zk_permissions_ask(zk, op, &request);
    if (request.type == OP_RECONFIG) {
        op->reconfig = zk_copy(zk, ask);
    }
    op->call = mem_get(zk->run->mem, sizeof(*op->call));
    if (op->call == NULL || !zk_parts_of_request(zk->run->mem, &request, op->call)) {
        zk->judge.blind = true;
        return;
    }
    zk_oracle_ask(&zk->judge.oracle, op->call);
}

/* ---- commits ---- */

static void judge_commit(struct zk_run *zk, const struct zk_txn *known)
{
    const struct zk_ask *op = zk_op_of(zk, known->tag);
    struct zk_commit commit;
    struct txn txn;

    if (txn_decode(known->bytes, &txn) != ERR_OK ||
        !zk_parts_of_txn(&zk->judge.parts, &txn, &commit)) {
        zk->judge.blind = true;
        return;
    }
    zk_record_txn(zk, &txn);
    if (zk->identity != NULL) {
        zk_identity_commit(zk, &txn, &commit, op);
    }
    zk_permissions_commit(zk, &txn, &commit, op);
    zk_refusals_commit(zk, &commit, known->tag);
    zk_oracle_commit(&zk->judge.oracle, &commit, op == NULL ? NULL : op->call);
}

/* The zxid before this one in the model: 0 for the tree that a server begins with. */
static int64_t judge_before(const struct zk_run *zk, int64_t zxid)
{
    int64_t before = zk_ledger_before(&zk->ledger, zxid);

    return before == zk->judge.base || (before < 0 && zk->standalone) ? 0 : before;
}

void zk_judge_advance(struct zk_run *zk, int64_t to)
{
    struct zk_judge *judge = &zk->judge;
    uint32_t count = 0;

    for (int64_t zxid = to; zxid > judge->oracle.zxid && !judge->blind;
         zxid = judge_before(zk, zxid)) {
        if (!zk_reserve(zk, &judge->ahead, &judge->ahead_room, count, sizeof(*judge->ahead))) {
            return;
        }
        if (zk_ledger_find(&zk->ledger, zxid) == NULL) {
            judge->blind = true; /* stop now: millions of zxids may precede a forged one */
        }
        judge->ahead[count++] = zxid;
    }
    while (count-- > 0 && !judge->blind) {
        const struct zk_txn *txn = zk_ledger_find(&zk->ledger, judge->ahead[count]);

        judge->blind = txn == NULL || txn->bytes.len == 0;
        if (!judge->blind) {
            judge_commit(zk, txn);
        }
    }
}

/* ---- whole trees ---- */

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
    char room[ZK_WORDS_MAX];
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
            text_init(&text, room, sizeof(room));
            text_format(&text, "%s serves zxid ", sim_name(zk->run->sim, process));
            zk_text_zxid(&text, zxid);
            text_format(&text, ", but %s", what);
            text_quoted(&text, path);
            zk_fail(zk, ZK_CHECK_HISTORY, &text);
            return;
        }
    }
}

void zk_judge_check_trees(struct zk_run *zk)
{
    struct server_view view;

    for (uint32_t p = 0; p < zk->server_count && !zk->judge.blind; p++) {
        if (!guest_lies(zk->run, p) && zk_view(zk, p, &view) && view.serving && view.tree != NULL &&
            tree_zxid(view.tree) <= zk->judge.oracle.zxid) {
            compare_tree(zk, p, view.tree);
        }
    }
}

const struct guest_param zk_history_params[1] = {
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "ok"}};

/* A violation ends the run immediately, so this condition only tests whether everything was
 * checked. */
enum guest_truth zk_ask_history(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;

    (void)values;
    if (zk->judge.blind || zk_model_has_failed(&zk->judge.oracle.model)) {
        text_str(answer->why, "the content of a committed transaction is unknown, so the history "
                              "after it was not checked");
        return GUEST_VIOLATED;
    }
    if (zk->has_door) {
        text_str(answer->why, "the history of external clients is not checked");
        return GUEST_VIOLATED;
    }
    if (zk->forked) {
        text_str(answer->why, "allow-fork or configure has turned off the check of the history");
        return GUEST_VIOLATED;
    }
    return zk->failed ? GUEST_VIOLATED : GUEST_HOLDS;
}

/* ---- responses ---- */

/* The model does not have the znodes below /zookeeper, which also count for the root. */
static void check_descendants(struct zk_run *zk, const struct zk_ask *op,
                              const struct client_answer *answer)
{
    const struct zk_model *model = &zk->judge.oracle.model;
    int64_t count = -1; /* the znode itself does not count */
    char room[ZK_WORDS_MAX];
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
        text_init(&text, room, sizeof(room));
        text_str(&text, "reads: getAllChildrenNumber ");
        text_quoted(&text, op->path);
        text_str(&text, " at ");
        zk_text_zxid(&text, answer->zxid);
        text_format(&text, ": it returned %lld, expected %lld", (long long)answer->reply.number,
                    (long long)count);
        zk_fail(zk, ZK_CHECK_HISTORY, &text);
    }
}

void zk_judge_answer(struct zk_run *zk, const struct zk_ask *op, const struct client_answer *answer)
{
    const struct zk_session *session = zk_session_find(zk, op->session);
    const struct zk_found *found;

    if (op->call != NULL && answer->zxid == 0 && answer->code == ZK_NOAUTH && op->is_write &&
        op->call->part_count == 1) {
        zk_permissions_refused(zk, op);
    }
    if (op->call == NULL || answer->zxid <= 0 || (session != NULL && session->read_only)) {
        return;
    }
    if (zk->standalone) { /* it may have loaded transactions that were never reported */
        zk_judge_advance(zk, answer->zxid);
    }
    op->call->session = op->session;
    found = zk_parts_of_answer(&zk->judge.parts, answer, op->call);
    /* A client whose requests have all failed has seen nothing of the tree. */
    if (answer->code == ZK_OK || zk->clients[op->client].seen_zxid > 0) {
        zk_meets(zk, ZK_CHECK_HISTORY,
                 found != NULL && !zk->judge.blind &&
                     !zk_model_has_failed(&zk->judge.oracle.model));
    }
    if (found != NULL && !zk->judge.blind) {
        if (zk->identity != NULL) {
            zk_identity_answer(zk, op, answer->zxid, found);
        }
        zk_oracle_answer(&zk->judge.oracle, op->call, answer->zxid, found);
        zk_permissions_answer(zk, op, answer, found);
        if (op->op == OP_GET_ALL_CHILDREN_NUMBER && answer->code == ZK_OK) {
            check_descendants(zk, op, answer);
        }
    }
}
