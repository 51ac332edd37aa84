/* zk_replies.c - the checks `session-order`, `acknowledged` and `session-end`.
 *
 * A session never sees an older state than before, at any server. A successful write has the zxid
 * of its own committed transaction. No write of a session is committed after the session's end, or
 * from a connection that its client has replaced.
 *
 * Exempt: writes that were refused, and the late proposal of a stalled leader that had the request
 * before the client reconnected. */
#include "sim/zk/checks/zk_checks.h"

/* ---- the state that clients observe ---- */

/* A client has learned that the ensemble is at `zxid`. */
static void client_sees(struct zk_run *zk, const struct zk_client *client, int64_t zxid)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (zxid <= 0) {
        return;
    }
    if (client->seen_zxid > 0) {
        zk_meets(zk, ZK_CHECK_SESSION_ORDER, true);
    }
    if (zxid < client->seen_zxid) {
        zk_text_begin(zk, &text, buffer, client->process);
        text_str(&text, " receives a reply at zxid ");
        zk_text_zxid(&text, zxid);
        text_str(&text, ", although it has already seen ");
        zk_text_zxid(&text, client->seen_zxid);
        zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
    }
}

/* A server has accepted the session of a client: does it have everything that the client has
 * seen? */
static void check_taken(struct zk_run *zk, const struct zk_client *client, uint32_t process)
{
    struct server_view view;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (process == SIM_NONE || guest_lies(zk->run, process) || !zk_view(zk, process, &view) ||
        view.tree == NULL || !view.serving || client->seen_zxid == 0) {
        return;
    }
    zk_meets(zk, ZK_CHECK_SESSION_ORDER, true);
    if (tree_zxid(view.tree) >= client->seen_zxid) {
        return;
    }
    /* Until its first transaction, an Apache leader reports the start of its epoch. */
    if (zxid_counter(client->seen_zxid) == 0 &&
        zk->servers[process].serves_epoch >= zxid_epoch(client->seen_zxid)) {
        return;
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_str(&text, " has seen zxid ");
    zk_text_zxid(&text, client->seen_zxid);
    text_format(&text, ", but its connection is accepted by %s, which is only at ",
                sim_name(zk->run->sim, process));
    zk_text_zxid(&text, tree_zxid(view.tree));
    zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
}

static void on_client_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);

    if (effect->a == CLIENT_CONNECTED && (int64_t)effect->b == client->session) {
        check_taken(zk, client, zk_clients_named_server(zk, effect));
    }
}

/* ---- writes ---- */

const char *zk_replies_doubt(const struct zk_run *zk, const struct zk_ask *op, int64_t zxid)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);

    if (txn == NULL) {
        return ", but no transaction has that zxid";
    }
    if (!txn->committed) {
        return ", which is not committed";
    }
    if (txn->session != op->session || txn->cxid != op->xid) {
        return ", but that zxid belongs to a different request";
    }
    return NULL;
}

/* A write has succeeded: the zxid in the reply must be that of its transaction. */
static void check_acknowledged(struct zk_run *zk, const struct zk_client *client,
                               const struct zk_ask *op, int64_t zxid)
{
    const char *what = zk_replies_doubt(zk, op, zxid);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_ACKNOWLEDGED, true);
    if (what == NULL) {
        return;
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_format(&text, ": a %s is acknowledged as zxid ", zk_op_name(op->op));
    zk_text_zxid(&text, zxid);
    text_str(&text, what);
    zk_fail(zk, ZK_CHECK_ACKNOWLEDGED, &text);
}

static void on_ok(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    const struct zk_ask *op = zk_clients_op(zk, client, effect);
    int64_t zxid = (int64_t)effect->b;

    client_sees(zk, client, zxid);
    if (op != NULL && op->is_write && zxid > 0) {
        check_acknowledged(zk, client, op, zxid);
    }
}

static void on_commit(struct zk_run *zk, const struct zk_session *session, const struct zk_txn *txn)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_SESSION_END, true);
    if (session->closed_zxid != 0 && txn->type != OP_ERROR && !txn->refused &&
        txn->type != OP_CLOSE_SESSION) {
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, "zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, ", a %s, belongs to session ", zk_op_name(txn->type));
        zk_text_session(zk, &text, txn->session);
        text_str(&text, ", which was closed by zxid ");
        zk_text_zxid(&text, session->closed_zxid);
        zk_fail(zk, ZK_CHECK_SESSION_END, &text);
    }
    if (!txn->late || txn->refused || session->opened_zxid == 0) {
        return;
    }
    zk_meets(zk, ZK_CHECK_SESSION_ORDER, !txn->held_up);
    if (!txn->held_up) {
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, "zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, ", a %s of session ", zk_op_name(txn->type));
        zk_text_session(zk, &text, txn->session);
        text_str(&text, ", was requested on a connection that the client had already replaced");
        zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
    }
}

const struct zk_family zk_replies_family = {
    .checks = ZK_CHECK_BIT(SESSION_ORDER) | ZK_CHECK_BIT(ACKNOWLEDGED) | ZK_CHECK_BIT(SESSION_END),
    .on_commit = on_commit,
    .on_trace = {[TRACE_CLIENT_STATE] = on_client_state, [TRACE_OK] = on_ok},
};
