/* zk_identity_access.c - compares the results of requests, and watch events, with the ACLs in the
 * model of the tree and the users of their connection. */
#include "sim/zk/checks/zk_identity.h"

static struct zk_need need_of(struct zk_run *zk, struct zk_part part)
{
    return zk_access_need(&zk->judge.oracle.model, part, zk->config.compat == CONFIG_COMPAT_38);
}

static enum zk_grant grant_at(struct zk_run *zk, struct zk_need need, int64_t zxid, uint32_t users)
{
    return zk_access_grant_at(&zk_identity_of(zk)->access, &zk->judge.oracle.model, need, zxid,
                              users);
}

static bool may_be_super(const struct zk_run *zk, uint32_t client)
{
    return zk_identity_of(zk)->super_digest && zk_identity_of(zk)->clients[client].sent_auth;
}

/* Check the result of one part against the ACLs at `zxid`. */
static void check_part(struct zk_run *zk, const struct zk_ask *op, const struct zk_part *part,
                       int32_t code, int64_t zxid)
{
    uint32_t users =
        code == ZK_OK ? zk_identity_of(zk)->proved[op->login.connection] : op->login.confirmed;
    struct zk_need need = need_of(zk, *part);
    enum zk_grant grant = grant_at(zk, need, zxid, users);
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (code == ZK_NOAUTH && grant != ZK_UNDECIDED) {
        zk_identity_meets(zk);
    }
    if (code == ZK_OK ? grant != ZK_DENIED || may_be_super(zk, op->client)
                      : code != ZK_NOAUTH || grant != ZK_GRANTED) {
        return;
    }
    zk_identity_text_begin(zk, &text, buffer, op->client);
    text_format(&text, "%s ", zk_op_name(part->op));
    text_quoted(&text, part->path);
    text_format(&text, "%s, although the ACL of ",
                code == ZK_OK ? " succeeds" : " fails with NOAUTH");
    text_quoted(&text, zk_places_path(&zk->judge.oracle.model.places, need.place));
    text_str(&text, code == ZK_OK ? " does not permit it" : " permits it");
    zk_identity_fail(zk, &text, users);
}

/* ---- writes ---- */

/* Has an earlier part of the multi created or deleted the znode whose ACL applies to part `i`? The
 * model does not have that state yet. */
static bool is_replaced(struct zk_run *zk, const struct zk_commit *commit,
                        const struct zk_call *call, uint32_t i)
{
    uint32_t place = i == 0 ? 0 : need_of(zk, call->parts[i]).place;

    for (uint32_t j = 0; j < i; j++) {
        if ((zk_is_create(commit->parts[j].op) || commit->parts[j].op == OP_DELETE) &&
            zk_model_place(&zk->judge.oracle.model, &commit->parts[j]) == place) {
            return true;
        }
    }
    return false;
}

static void check_write(struct zk_run *zk, const struct zk_commit *commit, const struct zk_ask *op)
{
    const struct zk_call *call = op->call;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (call->part_count == 0 || commit->part_count != call->part_count) {
        return;
    }
    if (zk_identity_of(zk)->enforced && zk_identity_of(zk)->proved[op->login.connection] == 0) {
        zk_identity_text_begin(zk, &text, buffer, op->client);
        text_format(&text, "a login is required, but its %s is committed", zk_op_name(op->op));
        zk_identity_fail(zk, &text, 0);
    }
    for (uint32_t i = 0; i < call->part_count; i++) {
        bool refused = commit->parts[i].op == OP_ERROR;

        if (!is_replaced(zk, commit, call, i)) {
            check_part(zk, op, &call->parts[i], refused ? commit->parts[i].version : ZK_OK,
                       commit->moment.zxid);
        }
        if (refused) {
            return;
        }
    }
}

/* If a request names no SASL user, those in the stored ACL are the expansion of `auth`. */
static void check_expansion(struct zk_run *zk, const struct zk_ask *op, struct acl_list stored)
{
    uint32_t proved = zk_identity_of(zk)->proved[op->login.connection];
    char buffer[ZK_WORDS_MAX];
    struct text text;
    struct acl entry;

    while (!op->login.names_user && acl_next(&stored, &entry)) {
        if (span_is(entry.scheme, "sasl") &&
            (zk_access_user(&zk_identity_of(zk)->access, entry.id) & proved) == 0) {
            zk_identity_text_begin(zk, &text, buffer, op->client);
            text_str(&text, "the scheme auth in its ACL is stored as the SASL user ");
            text_quoted(&text, entry.id);
            zk_identity_fail(zk, &text, proved);
        }
    }
}

static void keep_restricted(struct zk_run *zk, struct span path, uint64_t acl)
{
    struct zk_identity *identity = zk_identity_of(zk);

    if (zk_access_grant(&identity->access, acl, PERM_READ, 0) != ZK_GRANTED &&
        zk_reserve(zk, &identity->restricted, &identity->restricted_room,
                   identity->restricted_count, sizeof(*identity->restricted))) {
        identity->restricted[identity->restricted_count++] = (struct zk_restricted){
            .place = zk_places_number(&zk->judge.oracle.model.places, path), .acl = acl};
    }
}

static void keep_acl(struct zk_run *zk, const struct txn *txn, const struct zk_ask *op)
{
    struct acl_list list;

    if (!zk_is_create(txn->header.type) && txn->header.type != OP_SET_ACL) {
        return;
    }
    list = txn->header.type == OP_SET_ACL ? txn->set_acl.acl : txn->create.acl;
    zk->ledger.failed = !zk_access_keep(&zk_identity_of(zk)->access, list) || zk->ledger.failed;
    keep_restricted(zk, txn_path(txn), zk_parts_acl(list));
    if (op != NULL) {
        check_expansion(zk, op, list);
    }
}

void zk_identity_commit(struct zk_run *zk, const struct zk_change *change)
{
    const struct txn *txn = change->txn;
    const struct zk_ask *op = change->op;
    struct txn_multi rest = txn->multi;
    struct txn part;

    op = op != NULL && op->call != NULL && op->login.connection != 0 ? op : NULL;
    if (op != NULL) {
        check_write(zk, change->commit, op);
    }
    keep_acl(zk, txn, op);
    while (txn->header.type == OP_MULTI && txn_multi_next(&rest, txn, &part)) {
        keep_acl(zk, &part, op);
    }
}

/* ---- reads ---- */

void zk_identity_answer(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;

    if (response->found == NULL || op->login.connection == 0 || zk_oracle_is_write(op->op)) {
        return;
    }
    for (uint32_t i = 0; i < op->call->part_count; i++) {
        check_part(zk, op, &op->call->parts[i], response->found[i].code, response->answer->zxid);
    }
}

/* ---- watch events ---- */

void zk_identity_event(struct zk_run *zk, uint32_t client, const struct wire_event *event,
                       int64_t zxid)
{
    const struct zk_txn *txn = zxid > 0 ? zk_ledger_find(&zk->ledger, zxid) : NULL;
    uint32_t proved = zk_identity_of(zk)->proved[zk_identity_of(zk)->clients[client].place];
    struct zk_need need;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    /* Within a multi, a znode can have an ACL that it has at no zxid. */
    if (txn == NULL || !txn->committed || txn->type == OP_MULTI || zk->judge.blind ||
        zxid > zk->judge.oracle.zxid || may_be_super(zk, client)) {
        return;
    }
    need = need_of(zk, (struct zk_part){.op = OP_GET_DATA, .path = zk_copy(zk, event->path)});
    if (grant_at(zk, need, event->type == EVENT_DELETED ? zxid - 1 : zxid, proved) == ZK_DENIED) {
        zk_identity_text_begin(zk, &text, buffer, client);
        text_str(&text, "it receives a watch event for ");
        text_quoted(&text, event->path);
        text_str(&text, ", whose ACL does not let it read");
        zk_identity_fail(zk, &text, proved);
    }
}

bool zk_identity_may_hide(struct zk_run *zk, uint32_t client, struct span path)
{
    const struct zk_identity *identity = zk_identity_of(zk);
    uint32_t place = zk_places_number(&zk->judge.oracle.model.places, path);
    uint32_t always = ~identity->clients[client].ever_lacked;

    for (uint32_t i = 0; i < identity->restricted_count; i++) {
        if (identity->restricted[i].place == place &&
            zk_access_grant(&identity->access, identity->restricted[i].acl, PERM_READ, always) !=
                ZK_GRANTED) {
            return true;
        }
    }
    return false;
}
