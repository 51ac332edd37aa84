/* zk_changes.c - keeps the model of the tree, by feeding the oracle (zk_oracle.h).
 *
 * A transaction is stored when it is proposed, and passed to the oracle when it is committed. Every
 * response is passed to it when it reaches its client. If the content of a committed transaction is
 * unknown, the model ends there, and zk->judge.blind is set. */
#include "sim/zk/facts/zk_facts.h"
#include "sim/zk/report/zk_report.h"

static void pass_finding(void *context, const struct zk_finding *finding)
{
    struct zk_run *zk = context;

    ZK_FAMILIES_CALL(zk, on_finding, (zk, finding));
}

void zk_changes_begin(struct zk_run *zk)
{
    zk_oracle_init(&zk->judge.oracle, zk->run->mem, pass_finding, zk);
    zk->judge.oracle.model.unused_ms = zk->config.container_unused_ms;
    zk_parts_init(&zk->judge.parts, zk->run->mem);
}

void zk_changes_ask(struct zk_run *zk, struct zk_ask *op, struct span ask)
{
    struct wire_request request;

    op->call = NULL;
    if (client_ask_decode(ask, &request) != ERR_OK || !zk_op_known(request.type)) {
        return; /* not sent to servers */
    }
    zk_credentials_ask(zk, op, &request);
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
    const struct zk_change change = {.txn = &txn, .commit = &commit, .tag = known->tag, .op = op};

    if (txn_decode(known->bytes, &txn) != ERR_OK ||
        !zk_parts_of_txn(&zk->judge.parts, &txn, &commit)) {
        zk->judge.blind = true;
        return;
    }
    zk_record_txn(zk, &txn);
    zk_credentials_commit(zk, &txn);
    ZK_FAMILIES_CALL(zk, on_change, (zk, &change));
    zk_oracle_commit(&zk->judge.oracle, &commit, op == NULL ? NULL : op->call);
}

/* The zxid before this one in the model: 0 for the tree that a server begins with. */
static int64_t judge_before(const struct zk_run *zk, int64_t zxid)
{
    int64_t before = zk_ledger_before(&zk->ledger, zxid);

    return before == zk->judge.base || (before < 0 && zk->standalone) ? 0 : before;
}

void zk_changes_advance(struct zk_run *zk, int64_t to)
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

/* ---- responses ---- */

void zk_changes_answer(struct zk_run *zk, struct zk_response *response)
{
    const struct zk_ask *op = response->op;
    const struct client_answer *answer = response->answer;
    const struct zk_session *session = zk_session_find(zk, op->session);
    const struct zk_found *found;

    if (op->call == NULL || answer->zxid <= 0 || (session != NULL && session->read_only)) {
        return;
    }
    if (zk->standalone) { /* it may have loaded transactions that were never reported */
        zk_changes_advance(zk, answer->zxid);
    }
    op->call->session = op->session;
    found = zk_parts_of_answer(&zk->judge.parts, answer, op->call);
    response->found = zk->judge.blind ? NULL : found;
    ZK_FAMILIES_CALL(zk, on_response[ZK_RESPONSE_DECODED], (zk, response));
    if (response->found != NULL) {
        zk_oracle_answer(&zk->judge.oracle, op->call, answer->zxid, found);
        ZK_FAMILIES_CALL(zk, on_response[ZK_RESPONSE_COMPARED], (zk, response));
    }
}
