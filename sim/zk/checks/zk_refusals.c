/* zk_refusals.c - the check `refusals`: a request fails only for a documented reason, and a write
 * that has failed has no effect. The other writes of a session take effect in order.
 *
 * The model of the tree explains codes such as NONODE. Each other code needs a setting or a request
 * that can cause it. Exempt: runs without the model (zk_is_modelled). Source:
 * protocol/request/README.md, "Order of checks". */
#include "sim/zk/checks/zk_checks.h"
#include "tree/node.h"

static void report(struct zk_run *zk, enum zk_check check, const struct zk_ask *op,
                   const char *what, const char *code)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s: %s ", sim_name(zk->run->sim, zk->clients[op->client].process),
                zk_op_name(op->op));
    text_quoted(&text, op->path);
    text_format(&text, "%s%s%s", op->path.len > 0 ? " " : "", what, code);
    zk_fail(zk, check, &text);
}

/* ---- reasons ---- */

/* Is the path certainly valid, and not one that servers reserve? */
static bool is_plain_path(struct span path)
{
    for (size_t i = 0; i < path.len; i++) {
        if (path.at[i] <= ' ' || path.at[i] > '~' ||
            (path.at[i] == '/' &&
             (i + 1 == path.len || path.at[i + 1] == '/' || path.at[i + 1] == '.'))) {
            return false;
        }
    }
    return path.len > 1 && !zk_is_below(path, span_text("/zookeeper"));
}

static bool has_ttl(const struct zk_call *call)
{
    for (uint32_t i = 0; i < call->part_count; i++) {
        if (call->parts[i].op == OP_CREATE_TTL) {
            return true;
        }
    }
    return false;
}

static bool is_ephemeral(const struct zk_part *part)
{
    return (part->op == OP_CREATE || part->op == OP_CREATE2) &&
           (part->flags == MODE_EPHEMERAL || part->flags == MODE_EPHEMERAL_SEQUENTIAL);
}

static bool has_ephemeral(const struct zk_call *call)
{
    for (uint32_t i = 0; i < call->part_count; i++) {
        if (is_ephemeral(&call->parts[i])) {
            return true;
        }
    }
    return false;
}

/* The size of a transaction is known only roughly. The scheme `auth` can make it much larger. */
static bool may_be_malformed(const struct zk_run *zk, const struct zk_ask *op)
{
    size_t part_bytes = 128;

    for (uint32_t i = 0; i < zk->access.user_count; i++) {
        part_bytes += (op->digests >> i & 1) != 0 ? 2 * zk->access.names[i].len : 0;
    }
    for (uint32_t i = 0; i < op->call->part_count; i++) {
        const struct zk_part *part = &op->call->parts[i];

        if (!is_plain_path(part->path) ||
            (part->op == OP_CREATE_TTL && (part->ttl_ms <= 0 || part->ttl_ms > NODE_TTL_MAX)) ||
            (zk_is_create(part->op) && part->flags >= MODE_CONTAINER && part->op <= OP_CREATE2) ||
            (part->op == OP_CREATE_CONTAINER && part->flags != MODE_CONTAINER)) {
            return true;
        }
    }
    return 2 * op->asked_len + part_bytes * (op->call->part_count + 1) >
               (size_t)zk->config.frame_max ||
           zk->access.incomplete || zk->access.user_count > 8;
}

static bool has_many_watches(const struct zk_run *zk)
{
    return zk->config.watches_max <= 2 * (int64_t)zk->op_room || zk->config.watch_path_bytes != 0;
}

/* What a part of a multiRead counts for multiRead.maxResponseBytes, if the ACL permits it. */
static uint64_t read_bytes(struct zk_model *model, const struct zk_part *part, int64_t zxid)
{
    const struct zk_model_node *node = zk_model_node_at(model, part->place, zxid);
    uint64_t bytes = 0;

    if (part->op == OP_GET_DATA) {
        return node == NULL ? 0 : node->length;
    }
    for (uint32_t i = 1; i < model->places.count; i++) {
        if (zk_model_node_at(model, i, zxid) != NULL &&
            zk_places_above(&model->places, i) == part->place) {
            bytes += sizeof(int32_t) + zk_places_name(zk_places_path(&model->places, i)).len;
        }
    }
    return bytes;
}

/* The model does not have the state that a read-only server shows. */
static bool may_exceed_read_limit(struct zk_run *zk, const struct zk_ask *op, int64_t zxid)
{
    const struct zk_session *session = zk_session_find(zk, op->session);
    struct zk_model *model = &zk->judge.oracle.model;
    uint64_t bytes = 0;

    if (zk->config.multi_read_ops > 0 && op->call->part_count > zk->config.multi_read_ops) {
        return true;
    }
    for (uint32_t i = 0; i < op->call->part_count; i++) {
        if (zk_model_place(model, &op->call->parts[i]) != 0) {
            bytes += read_bytes(model, &op->call->parts[i], zxid);
        }
    }
    return zk->config.multi_read_bytes > 0 &&
           (bytes > (uint64_t)zk->config.multi_read_bytes || session == NULL || session->read_only);
}

static bool has_reason(struct zk_run *zk, const struct zk_ask *op, int64_t zxid)
{
    const struct zk_session *session = zk_session_find(zk, op->session);

    switch (op->code) {
    case ZK_BADARGUMENTS:
        return may_be_malformed(zk, op) ||
               (op->op == OP_MULTI_READ && may_exceed_read_limit(zk, op, zxid));
    case ZK_UNIMPLEMENTED:
        return has_ttl(op->call) && !zk->config.extended_types;
    case ZK_MARSHALLINGERROR: /* a kind of watch that ZooKeeper 3.8 does not have */
        return zk->config.compat == CONFIG_COMPAT_38;
    case ZK_EPHEMERALONLOCALSESSION:
        return has_ephemeral(op->call) && zk->config.local_sessions &&
               (session == NULL || session->opened_zxid == 0);
    case ZK_NOTREADONLY:
        return session == NULL || session->read_only;
    case ZK_THROTTLEDOP:
        return zk->config.throttled_op_wait_ms > 0 && op->op != OP_CLOSE_SESSION;
    case ZK_QUOTAEXCEEDED: /* zk_quota.c checks the writes */
        return op->is_write || ((op->watch || op->op == OP_ADD_WATCH) && has_many_watches(zk));
    case ZK_SESSIONCLOSEDREQUIRESASLAUTH:
        return zk->config.enforce_auth || zk->config.require_client_sasl;
    case ZK_SYSTEMERROR:
    case ZK_RUNTIMEINCONSISTENCY:
    case ZK_DATAINCONSISTENCY:
    case ZK_APIERROR:
    case ZK_SESSIONMOVED:
        return false;
    default:
        return true;
    }
}

/* `quota` and `expiry` judge the reasons of these codes, but only with built-in servers. */
static bool is_left_to_others(const struct zk_run *zk, const struct zk_ask *op)
{
    return zk->programs.has_server &&
           (op->code == ZK_QUOTAEXCEEDED || op->code == ZK_SESSIONEXPIRED);
}

/* ---- effects ---- */

static bool has_failed(const struct zk_ask *op)
{
    return op->answered && op->code != ZK_OK && op->code != ZK_CONNECTIONLOSS;
}

static bool has_effect(const struct zk_call *call)
{
    return call->zxid != 0 && call->expected == ZK_OK;
}

struct refusals_session {
    uint64_t last_tag; /* of its last committed write, apart from those of recipes */
};

static struct refusals_session *refusals_session_of(const struct zk_run *zk,
                                                    const struct zk_session *session)
{
    return zk_session_state(zk, ZK_FAMILY_REFUSALS, session);
}

/* The writes of a session take effect in the order in which they were issued, each at most once. */
static void check_turn(struct zk_run *zk, const struct zk_commit *commit, uint64_t tag)
{
    const struct zk_session *session = zk_session_find(zk, commit->moment.session);
    const struct zk_ask *op = zk_op_at(zk, tag);

    zk_meets(zk, ZK_CHECK_SESSION_ORDER, true);
    if (has_effect(op->call)) {
        report(zk, ZK_CHECK_SESSION_ORDER, op, "is committed twice", "");
    } else if (session != NULL && !op->inner) {
        if (tag < refusals_session_of(zk, session)->last_tag) {
            report(zk, ZK_CHECK_SESSION_ORDER, op,
                   "is committed after a later write of the same session", "");
        }
        refusals_session_of(zk, session)->last_tag = tag;
    }
}

/* An empty name, "." or "..". */
static bool has_invalid_name(struct span path)
{
    struct span name = zk_places_name(path);

    return name.len == 0 || span_is(name, ".") || span_is(name, "..");
}

static void on_change(struct zk_run *zk, const struct zk_change *change)
{
    const struct zk_commit *commit = change->commit;
    const struct zk_ask *op = change->op;

    if (op == NULL || op->call == NULL || op->call->part_count == 0 || !zk_is_modelled(zk)) {
        return;
    }
    for (uint32_t i = 0; i < commit->part_count; i++) {
        const struct zk_part *part = &commit->parts[i];

        if (part->op == OP_ERROR) {
            return;
        }
        if ((zk_is_create(part->op) || part->op == OP_DELETE) &&
            (has_invalid_name(part->path) || span_is(part->path, "/zookeeper"))) {
            report(zk, ZK_CHECK_REFUSALS, op, "is accepted with an invalid or reserved path", "");
        }
    }
    if (has_failed(op)) {
        report(zk, ZK_CHECK_REFUSALS, op, "is committed, although it has returned ",
               zk_code_name(op->code));
    }
    check_turn(zk, commit, change->tag);
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;
    const struct zk_session *session;

    if (op->call == NULL || op->xid == 0 || op->op == OP_RECONFIG) {
        return;
    }
    if (has_failed(op)) {
        zk_meets(zk, ZK_CHECK_REFUSALS, zk_is_modelled(zk) && !is_left_to_others(zk, op));
    }
    if (!zk_is_modelled(zk)) {
        return;
    }
    if (has_failed(op) && op->call->part_count > 0 && has_effect(op->call)) {
        report(zk, ZK_CHECK_REFUSALS, op, "is committed, but returns ", zk_code_name(op->code));
    } else if (has_failed(op) && response->answer->zxid >= 0 &&
               !has_reason(zk, op, response->answer->zxid)) {
        report(zk, ZK_CHECK_REFUSALS, op,
               "fails with a code that neither the request nor the settings explain: ",
               zk_code_name(op->code));
    } else if (op->code == ZK_OK && zk->config.local_sessions && has_ephemeral(op->call)) {
        session = zk_session_find(zk, op->session);
        zk_meets(zk, ZK_CHECK_EPHEMERALS, !zk->standalone && session != NULL);
        if (!zk->standalone && session != NULL && session->opened_zxid == 0) {
            report(zk, ZK_CHECK_EPHEMERALS, op, "creates an ephemeral node for a local session",
                   "");
        }
    }
}

const struct zk_family zk_refusals_family = {
    .checks = ZK_CHECK_BIT(SESSION_ORDER) | ZK_CHECK_BIT(REFUSALS) | ZK_CHECK_BIT(EPHEMERALS),
    .session_bytes = sizeof(struct refusals_session),
    .on_change = on_change,
    .on_response = {[ZK_RESPONSE_KEPT] = on_response},
};
