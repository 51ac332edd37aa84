/* zk_permissions.c - the check `permissions`: ACLs of the schemes world, digest, ip and auth. The
 * check `identity` covers the scheme sasl.
 *
 * A request certainly has the digest identities that its client was given before it. It may also
 * have later ones, because a server executes an auth packet before the requests that wait. So a
 * success is compared with all identities of the client, and NOAUTH with the certain ones.
 *
 * Exempt: runs without the model (zk_is_modelled), and znodes below /zookeeper. If the servers have
 * SASL users, every success. */
#include "base/minmax.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/zk_multi.h"

#define EAGER_STEPS_MAX 64u /* changes of a znode that are searched for a denial */

struct permissions_client {
    int64_t wrote_zxid; /* of the last reply to a write in this session that has a transaction */
};

static struct permissions_client *permissions_client_of(const struct zk_run *zk,
                                                        const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_PERMISSIONS, client);
}

/* ---- results ---- */

/* May a client have an identity that this check does not know? */
static bool has_other_identities(const struct zk_run *zk)
{
    return zk->access.incomplete || zk->config.sasl.server.mechanism != SASL_NONE;
}

static bool is_denied(const struct zk_run *zk, const struct zk_client *client, uint64_t acl,
                      uint32_t perms)
{
    return acl != ZK_MODEL_ACL_OPEN && !has_other_identities(zk) &&
           zk_access_grant(&zk->access, acl, perms, client->digests_ever) == ZK_DENIED;
}

bool zk_permissions_hide(const struct zk_run *zk, const struct zk_client *client, uint64_t acl)
{
    return is_denied(zk, client, acl, PERM_READ);
}

static void report(struct zk_run *zk, const struct zk_ask *op, const struct zk_part *part,
                   const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s: %s ", sim_name(zk->run->sim, zk->clients[op->client].process),
                zk_op_name(part->op));
    text_quoted(&text, part->path);
    text_str(&text, what);
    zk_fail(zk, ZK_CHECK_PERMISSIONS, &text);
}

static struct zk_need need_of(struct zk_run *zk, struct zk_part *part)
{
    (void)zk_model_place(&zk->judge.oracle.model, part);
    return zk_access_need(&zk->judge.oracle.model, *part, zk->config.compat == CONFIG_COMPAT_38);
}

/* ZK_MODEL_ACL_UNKNOWN if the znode does not exist or no permission is needed. */
static uint64_t acl_at(const struct zk_run *zk, struct zk_need need, int64_t zxid)
{
    const struct zk_model *model = &zk->judge.oracle.model;
    const struct zk_model_node *node =
        need.perms == 0 || zk_places_is_unknown(&model->places, need.place, zxid)
            ? NULL
            : zk_model_node_at(model, need.place, zxid);

    return node == NULL ? ZK_MODEL_ACL_UNKNOWN : node->acl;
}

/* A server checks the permission before the version, the children and an existing name, so these
 * errors also reveal something. */
static void check_result(struct zk_run *zk, const struct zk_ask *op, const struct zk_part *part,
                         int32_t code, struct zk_need need, uint64_t acl)
{
    if (acl == ZK_MODEL_ACL_UNKNOWN) {
        return;
    }
    if (acl != ZK_MODEL_ACL_OPEN || code == ZK_NOAUTH) {
        zk_meets(zk, ZK_CHECK_PERMISSIONS, code == ZK_NOAUTH || !has_other_identities(zk));
    }
    if (code == ZK_NOAUTH &&
        zk_access_grant(&zk->access, acl, need.perms, op->digests) == ZK_GRANTED) {
        report(zk, op, part, " fails with NOAUTH, although the ACL permits it");
    } else if (zk_oracle_is_judged(code) &&
               is_denied(zk, &zk->clients[op->client], acl, need.perms)) {
        report(zk, op, part, " does not fail with NOAUTH, although the ACL does not permit it");
    }
}

/* ---- the ACL in a request ---- */

static bool list_has(struct acl_list list, const struct acl *wanted)
{
    struct acl entry;

    while (acl_next(&list, &entry)) {
        if (entry.perms == wanted->perms && span_equal(entry.scheme, wanted->scheme) &&
            (span_is(entry.scheme, "auth") || span_equal(entry.id, wanted->id))) {
            return true;
        }
    }
    return false;
}

/* Is each entry of the request stored, and `auth` as each identity that the request has? */
static bool keeps_entries(const struct zk_run *zk, const struct zk_ask *op, struct acl_list asked,
                          struct acl_list stored)
{
    struct acl entry;
    bool kept = true;

    while (kept && acl_next(&asked, &entry)) {
        bool expands = span_is(entry.scheme, "auth");

        kept = expands || list_has(stored, &entry);
        entry.scheme = span_text("digest");
        for (uint32_t i = 0; expands && i < zk->access.user_count; i++) {
            entry.id = zk->access.names[i];
            kept = kept && ((op->digests >> i & 1) == 0 || list_has(stored, &entry));
        }
    }
    return kept;
}

/* Is a stored entry neither in the request nor an identity that its `auth` may stand for? */
static bool adds_entries(const struct zk_run *zk, const struct zk_ask *op, struct acl_list asked,
                         struct acl_list stored)
{
    struct acl entry;

    while (acl_next(&stored, &entry)) {
        const struct acl auth = {.perms = entry.perms, .scheme = span_text("auth")};
        bool own = span_is(entry.scheme, "digest") && (zk_access_user(&zk->access, entry.id) &
                                                       zk->clients[op->client].digests_ever) != 0;

        if (span_is(entry.scheme, "auth") ||
            (!list_has(asked, &entry) &&
             !(list_has(asked, &auth) && (own || has_other_identities(zk))))) {
            return true;
        }
    }
    return false;
}

/* Has the list an entry twice? Only the expansion of `auth` may repeat one. */
static bool repeats_entries(struct acl_list list)
{
    struct acl entry;

    while (acl_next(&list, &entry)) {
        if (list_has(list, &entry)) {
            return true;
        }
    }
    return false;
}

bool zk_acl_has_scheme(struct acl_list list, const char *scheme)
{
    struct acl entry;

    while (acl_next(&list, &entry)) {
        if (span_is(entry.scheme, scheme)) {
            return true;
        }
    }
    return false;
}

static uint32_t count_byte(struct span text, uint8_t byte)
{
    uint32_t count = 0;

    for (size_t i = 0; i < text.len; i++) {
        count += text.at[i] == byte ? 1 : 0;
    }
    return count;
}

/* Is the entry certainly valid, or certainly invalid? The syntax of addresses is not modelled. */
static enum zk_grant entry_validity(const struct zk_run *zk, const struct zk_ask *op,
                                    const struct acl *entry)
{
    if (span_is(entry->scheme, "world")) {
        return span_is(entry->id, "anyone") ? ZK_GRANTED : ZK_DENIED;
    }
    if (span_is(entry->scheme, "auth")) {
        return op->digests != 0 ? ZK_GRANTED
               : zk->clients[op->client].digests_ever != 0 || has_other_identities(zk)
                   ? ZK_UNDECIDED
                   : ZK_DENIED;
    }
    if (span_is(entry->scheme, "digest")) {
        return !zk->config.digest_auth_enabled || count_byte(entry->id, ':') == 0 ? ZK_DENIED
               : count_byte(entry->id, ':') == 1 && entry->id.at[entry->id.len - 1] != ':'
                   ? ZK_GRANTED
                   : ZK_UNDECIDED;
    }
    return span_is(entry->scheme, "ip") || span_is(entry->scheme, "sasl") ||
                   span_is(entry->scheme, "x509")
               ? ZK_UNDECIDED
               : ZK_DENIED;
}

static enum zk_grant list_validity(const struct zk_run *zk, const struct zk_ask *op,
                                   struct acl_list list)
{
    enum zk_grant worst = ZK_GRANTED;
    struct acl entry;

    while (acl_next(&list, &entry)) {
        enum zk_grant validity = entry_validity(zk, op, &entry);

        worst = MIN(validity, worst);
    }
    return worst;
}

#define LIST_MAX 256u /* longer lists are not compared, because that takes quadratic time */

static bool get_list(const struct zk_run *zk, uint64_t acl, struct acl_list *list)
{
    const struct acl_list *kept = zk_access_list(&zk->access, acl);

    *list = kept != NULL ? *kept : acl_open();
    return (kept != NULL || acl == ZK_MODEL_ACL_OPEN) && list->count <= LIST_MAX;
}

static void check_list(struct zk_run *zk, const struct zk_ask *op, const struct zk_part *part,
                       int32_t code, uint64_t stored_hash)
{
    struct acl_list asked;
    struct acl_list stored;

    if ((code != ZK_OK && code != ZK_INVALIDACL) || !get_list(zk, part->acl, &asked) ||
        (code == ZK_OK && part->acl == ZK_MODEL_ACL_OPEN && stored_hash == ZK_MODEL_ACL_OPEN)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_PERMISSIONS, true);
    if (list_validity(zk, op, asked) == (code == ZK_OK ? ZK_DENIED : ZK_GRANTED)) {
        report(zk, op, part,
               code == ZK_OK ? " succeeds with an invalid ACL"
                             : " fails with INVALIDACL, although its ACL is valid");
    } else if (code == ZK_OK && get_list(zk, stored_hash, &stored) &&
               (!keeps_entries(zk, op, asked, stored) || adds_entries(zk, op, asked, stored) ||
                (!zk_acl_has_scheme(asked, "auth") && repeats_entries(stored)))) {
        report(zk, op, part, " stores an ACL that differs from the one in the request");
    }
}

/* ---- writes ---- */

/* The ACL that applies to part `i`, after the earlier parts of its multi. */
static uint64_t acl_of_part(struct zk_run *zk, const struct zk_commit *commit, uint32_t i,
                            struct zk_need need)
{
    for (uint32_t j = i; j-- > 0 && need.perms != 0;) {
        struct zk_part *part = &commit->parts[j];

        if ((zk_is_create(part->op) || part->op == OP_DELETE) &&
            zk_model_place(&zk->judge.oracle.model, part) == need.place) {
            return part->op == OP_DELETE ? ZK_MODEL_ACL_UNKNOWN : part->acl;
        }
    }
    return acl_at(zk, need, commit->moment.zxid);
}

static void on_change(struct zk_run *zk, const struct zk_change *change)
{
    const struct zk_commit *commit = change->commit;
    const struct zk_ask *op = change->op;
    int32_t code = ZK_OK;

    if (op == NULL || op->call == NULL || commit->part_count != op->call->part_count ||
        !zk_is_modelled(zk)) {
        return;
    }
    for (uint32_t i = 0; i < commit->part_count && code == ZK_OK; i++) {
        struct zk_part *part = &op->call->parts[i];
        struct zk_need need = need_of(zk, part);

        code = commit->parts[i].op == OP_ERROR ? commit->parts[i].version : ZK_OK;
        check_result(zk, op, part, code, need, acl_of_part(zk, commit, i, need));
        if (zk_is_create(part->op) || part->op == OP_SET_ACL) {
            check_list(zk, op, part, code, commit->parts[i].acl);
        }
    }
}

/* ---- responses ---- */

/* With enableEagerACLCheck, a server refuses a write itself, at some zxid between the session's
 * previous write and now. */
static void check_refused(struct zk_run *zk, const struct zk_ask *op)
{
    int64_t until = zk->judge.oracle.zxid;
    struct zk_need need = need_of(zk, op->call->parts);
    int64_t zxid = permissions_client_of(zk, &zk->clients[op->client])->wrote_zxid;

    if (!zk_is_modelled(zk)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_PERMISSIONS, need.perms != 0);
    for (uint32_t steps = 0; zxid <= until; steps++) {
        uint64_t acl = acl_at(zk, need, zxid);

        if (need.perms == 0 || steps == EAGER_STEPS_MAX ||
            (acl != ZK_MODEL_ACL_UNKNOWN &&
             zk_access_grant(&zk->access, acl, need.perms, op->digests) != ZK_GRANTED)) {
            return;
        }
        zxid = zk_model_next(&zk->judge.oracle.model, need.place, ZK_MODEL_ANY, zxid);
    }
    report(zk, op, op->call->parts,
           " fails with NOAUTH, although the ACL has permitted it since the previous write");
}

static void on_arrived(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;

    if (op->call != NULL && response->answer->zxid == 0 && op->code == ZK_NOAUTH && op->is_write &&
        op->call->part_count == 1) {
        check_refused(zk, op);
    }
}

/* A client without the ADMIN permission gets the list without the hashes of passwords. */
static void check_returned(struct zk_run *zk, const struct zk_ask *op, uint64_t acl,
                           struct acl_list returned)
{
    struct acl_list stored;
    struct acl entry;

    zk_meets(zk, ZK_CHECK_PERMISSIONS, true);
    if (zk_parts_acl(returned) != acl &&
        (zk_access_grant(&zk->access, acl, PERM_ADMIN, op->digests) == ZK_GRANTED ||
         (get_list(zk, acl, &stored) &&
          (stored.count != returned.count || !zk_acl_has_scheme(stored, "digest"))))) {
        report(zk, op, op->call->parts, " returns an ACL that differs from the stored one");
    }
    while (is_denied(zk, &zk->clients[op->client], acl, PERM_ADMIN) &&
           acl_next(&returned, &entry)) {
        if (span_is(entry.scheme, "digest") &&
            (entry.id.len < 2 || memcmp(entry.id.at + entry.id.len - 2, ":x", 2) != 0)) {
            report(zk, op, op->call->parts,
                   " shows the hash of a password without ADMIN permission");
        }
    }
}

static void on_compared(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;
    const struct client_answer *answer = response->answer;
    struct zk_call *call = op->call;

    if (!zk_is_modelled(zk)) {
        return;
    }
    if (zk_oracle_is_write(op->op)) {
        if (call->zxid != 0) {
            permissions_client_of(zk, &zk->clients[op->client])->wrote_zxid = call->zxid;
        }
        return;
    }
    for (uint32_t i = 0; i < call->part_count; i++) {
        struct zk_need need = need_of(zk, &call->parts[i]);
        uint64_t acl = acl_at(zk, need, answer->zxid);

        check_result(zk, op, &call->parts[i], response->found[i].code, need, acl);
        if (op->op == OP_GET_ACL && answer->code == ZK_OK && acl != ZK_MODEL_ACL_UNKNOWN) {
            check_returned(zk, op, acl, answer->reply.acl);
        }
    }
}

static void on_client_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);

    if (effect->a == CLIENT_CONNECTED && (int64_t)effect->b != client->session) {
        permissions_client_of(zk, client)->wrote_zxid = 0;
    }
}

const struct zk_family zk_permissions_family = {
    .checks = ZK_CHECK_BIT(PERMISSIONS),
    .client_bytes = sizeof(struct permissions_client),
    .on_change = on_change,
    .on_response = {[ZK_RESPONSE_ARRIVED] = on_arrived, [ZK_RESPONSE_COMPARED] = on_compared},
    .on_trace = {[TRACE_CLIENT_STATE] = on_client_state},
};
