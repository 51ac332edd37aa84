/* zk_ephemerals.c - the check `ephemerals`: an ephemeral node exists exactly as long as its
 * session, and a server knows exactly the sessions that are open.
 *
 * Exempt: a znode that some client has tried to delete. */
#include "sim/zk/checks/zk_checks.h"

/* An ephemeral that a client knows to exist. */
struct ephemeral {
    uint64_t tag; /* tag of its create */
    struct span path;
    bool contested; /* a client has tried to delete it, so it may not exist */
};

struct ephemerals_run {
    struct ephemeral *known;
    uint32_t known_count, known_room;
};

static struct ephemerals_run *ephemerals_run_of(const struct zk_run *zk)
{
    return zk_run_state(zk, ZK_FAMILY_EPHEMERALS);
}

struct ephemerals_session {
    bool may_own; /* its client has asked for an ephemeral node */
};

static struct ephemerals_session *ephemerals_session_of(const struct zk_run *zk,
                                                        const struct zk_session *session)
{
    return zk_session_state(zk, ZK_FAMILY_EPHEMERALS, session);
}

/* ---- the nodes that clients know of ---- */

/* Does the operation delete the node, alone or in a multi? */
static bool deletes(const struct zk_ask *op, struct span path)
{
    struct wire_multi cursor = op->multi;
    struct wire_request part;

    if (op->op == OP_DELETE) {
        return span_equal(op->path, path);
    }
    while (op->op == OP_MULTI && wire_multi_next(&cursor, &part)) {
        if (part.type == OP_DELETE && span_equal(part.path, path)) {
            return true;
        }
    }
    return false;
}

/* Mark the ephemerals that this write may delete. */
static void on_operation(struct zk_run *zk, const struct zk_ask *op)
{
    struct ephemerals_run *ephemerals = ephemerals_run_of(zk);

    for (uint32_t i = 0; i < ephemerals->known_count; i++) {
        struct ephemeral *ephemeral = &ephemerals->known[i];

        ephemeral->contested = ephemeral->contested || deletes(op, ephemeral->path);
    }
}

static bool creates_ephemeral(const struct zk_ask *op)
{
    return (op->op == OP_CREATE || op->op == OP_CREATE2) &&
           (op->flags == MODE_EPHEMERAL || op->flags == MODE_EPHEMERAL_SEQUENTIAL);
}

static void on_request(struct zk_run *zk, const struct zk_client *client, const struct zk_ask *op)
{
    const struct zk_session *session =
        creates_ephemeral(op) ? zk_session_find(zk, op->session) : NULL;

    (void)client;
    if (session != NULL) {
        ephemerals_session_of(zk, session)->may_own = true;
    }
}

/* Called on the response to a create. Could a delete have been executed after the create? */
static bool may_be_deleted(const struct zk_run *zk, struct span path, int64_t created_zxid)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        const struct zk_ask *op = zk_op_at(zk, i);

        if ((!op->answered || op->code == ZK_CONNECTIONLOSS || op->zxid > created_zxid) &&
            deletes(op, path)) {
            return true;
        }
    }
    return false;
}

static void keep_ephemeral(struct zk_run *zk, uint64_t tag, const struct zk_ask *op)
{
    struct ephemerals_run *ephemerals = ephemerals_run_of(zk);

    if (zk_reserve(zk, &ephemerals->known, &ephemerals->known_room, ephemerals->known_count,
                   sizeof(*ephemerals->known))) {
        ephemerals->known[ephemerals->known_count++] = (struct ephemeral){
            .tag = tag, .path = op->result, .contested = may_be_deleted(zk, op->result, op->zxid)};
    }
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct client_answer *answer = response->answer;

    if (answer->code == ZK_OK && answer->has_reply && !zk->liar_speaks &&
        creates_ephemeral(response->op)) {
        keep_ephemeral(zk, response->tag, response->op);
    }
}

/* ---- the trees of servers ---- */

static void on_session_closed(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t session = (int64_t)effect->a;
    struct server_view view;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (effect->b > 0) {
        zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
    }
    if (!zk_view(zk, process, &view) || view.tree == NULL ||
        tree_ephemeral_first(view.tree, session) == NULL) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s has closed session ", sim_name(zk->run->sim, process));
    zk_text_session(zk, &text, session);
    text_str(&text, ", but still has one of its ephemeral nodes");
    zk_fail(zk, ZK_CHECK_EPHEMERALS, &text);
}

/* Was it created, and not closed, in the history that ends with `zxid`? */
static bool session_is_open(const struct zk_run *zk, const struct zk_session *session, int64_t zxid)
{
    return session->opened_zxid != 0 &&
           zk_ledger_contains(&zk->ledger, zxid, session->opened_zxid) &&
           (session->closed_zxid == 0 || session->closed_zxid > zxid);
}

static void check_sessions(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    int64_t zxid = tree_zxid(view->tree);
    int32_t timeout_ms;

    for (uint32_t i = 0; i < zk->session_count; i++) {
        const struct zk_session *session = &zk->sessions[i];
        bool known = tree_session_find(view->tree, session->id, &timeout_ms);

        if (ephemerals_session_of(zk, session)->may_own) {
            zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
        }
        if (session->closed_zxid != 0 && session->closed_zxid <= zxid &&
            (known || tree_ephemeral_first(view->tree, session->id) != NULL)) {
            zk_fail_session(zk, ZK_CHECK_EPHEMERALS, process, " still has session ", session,
                            ", which is closed");
        } else if (!known && session_is_open(zk, session, zxid)) {
            zk_fail_session(zk, ZK_CHECK_EPHEMERALS, process, " does not have session ", session,
                            ", which is open");
        } else if (known && session->client != SIM_NONE && zk_is_modelled(zk) &&
                   zk->clients[session->client].timeout_ms != 0 &&
                   timeout_ms != zk_client_timeout_ms(zk, &zk->clients[session->client])) {
            zk_fail_session(zk, ZK_CHECK_EXPIRY, process, " stores session ", session,
                            " with another timeout than its client was granted");
        }
    }
}

/* Compare the owner, too: another session may have created the path again. */
static void check_ephemeral(struct zk_run *zk, uint32_t process, const struct server_view *view,
                            const struct ephemeral *ephemeral)
{
    const struct zk_ask *op = zk_op_at(zk, ephemeral->tag);
    const struct zk_session *session = zk_session_find(zk, op->session);
    const struct node *node = tree_find(view->tree, ephemeral->path);
    int64_t now = tree_zxid(view->tree);
    bool wanted;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (session == NULL || op->zxid > now || !zk_ledger_contains(&zk->ledger, now, op->zxid)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
    wanted = session->closed_zxid == 0 || session->closed_zxid > now;
    if ((node != NULL && node_owner(node) == op->session) == wanted) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s at zxid ", sim_name(zk->run->sim, process));
    zk_text_zxid(&text, now);
    text_str(&text,
             wanted ? " does not have the ephemeral node " : " still has the ephemeral node ");
    text_quoted(&text, ephemeral->path);
    text_str(&text, " of session ");
    zk_text_session(zk, &text, op->session);
    text_str(&text, wanted ? ", which is open" : ", which is closed");
    zk_fail(zk, ZK_CHECK_EPHEMERALS, &text);
}

static void check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct ephemerals_run *ephemerals = ephemerals_run_of(zk);

    check_sessions(zk, process, view);
    for (uint32_t i = 0; i < ephemerals->known_count; i++) {
        if (!ephemerals->known[i].contested) {
            check_ephemeral(zk, process, view, &ephemerals->known[i]);
        }
    }
}

const struct zk_family zk_ephemerals_family = {
    .checks = ZK_CHECK_BIT(EPHEMERALS) | ZK_CHECK_BIT(EXPIRY),
    .run_bytes = sizeof(struct ephemerals_run),
    .session_bytes = sizeof(struct ephemerals_session),
    .on_operation = on_operation,
    .on_request = on_request,
    .on_response = {[ZK_RESPONSE_KEPT] = on_response},
    .on_tree = {[ZK_TREE_SERVING] = check_tree,
                [ZK_TREE_FINAL] = check_tree,
                [ZK_TREE_DERIVED] = check_tree},
    .on_trace = {[TRACE_SESSION_CLOSED] = on_session_closed},
};
