/* zk_audit_log.c - the check `audit-log`: a server logs each write of its clients before
 * it responds, as docs/operate/admin.md describes the lines.
 *
 * Exempt: runs without the model (zk_is_modelled), and a write without a transaction. After such a
 * write, or a lost one, the session may have further lines. */
#include "base/strings.h"
#include "protocol/lines/zk_acl_text.h"
#include "sim/zk/checks/zk_checks.h"

struct audit_session {
    struct bytes lines;               /* each ends with a line feed */
    size_t matched;                   /* bytes of them that responses have accounted for */
    uint32_t deleted, deletion_lines; /* of its ephemeral nodes, by its closeSession */
    bool has_others;                  /* it may have lines that no response accounts for */
};

struct audit_run {
    struct bytes wanted; /* scratch space */
};

static struct audit_session *audit_session_of(struct zk_run *zk, const struct zk_session *session)
{
    struct audit_session *own = zk_session_state(zk, ZK_FAMILY_AUDIT_LOG, session);

    if (own->lines.mem == NULL) {
        bytes_init(&own->lines, zk->run->mem);
    }
    return own;
}

/* Take the text up to `mark`, and that byte. */
static struct span take_until(struct span *rest, uint8_t mark)
{
    const uint8_t *end = rest->len == 0 ? NULL : memchr(rest->at, mark, rest->len);
    const struct span taken =
        span_make(rest->at, end == NULL ? rest->len : (size_t)(end - rest->at));

    *rest = end == NULL ? span_make("", 0) : span_make(end + 1, rest->len - taken.len - 1);
    return taken;
}

/* Take the next field if it has this name, and return its value. Otherwise that is NULL. */
static struct span take_field(struct span *line, const char *name)
{
    struct span rest = *line;
    struct span field = take_until(&rest, '\t');

    if (!span_is(take_until(&field, '='), name)) {
        return span_make(NULL, 0);
    }
    *line = rest;
    return field;
}

static void report(struct zk_run *zk, uint32_t process, const char *what, struct span line)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, what);
    text_quoted(&text, line);
    zk_fail(zk, ZK_CHECK_AUDIT_LOG, &text);
}

/* ---- lines ---- */

static bool is_command_line(struct span line, bool failed)
{
    const struct span user = take_field(&line, "user");
    const struct span ip = take_field(&line, "ip");

    return user.at != NULL && ip.at != NULL && span_equal(user, ip) &&
           take_field(&line, "operation").len > 0 &&
           span_is(line, failed ? "result=failure" : "result=invoked");
}

/* `line` is what follows the session. */
static bool is_deletion_line(struct span line)
{
    return take_field(&line, "user").at != NULL &&
           span_is(take_field(&line, "operation"),
                   "ephemeralZNodeDeletionOnSessionCloseOrExpire") &&
           take_field(&line, "znode").len > 1 && span_is(line, "result=success");
}

static void on_audit(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct span line = effect->bytes;
    struct span id = take_field(&line, "session");
    const bool failed = effect->a != 0;
    const struct zk_session *session = NULL;
    uint64_t number;

    if (!zk->config.audit_enabled) {
        report(zk, process, " writes an audit line, although audit.enable is not set: ", line);
    } else if (id.at == NULL
                   ? !is_command_line(line, failed)
                   : !span_is(take_until(&id, 'x'), "0") || text_parse_hex(id, &number) != ERR_OK ||
                         failed != span_ends_with(line, span_text("\tresult=failure"))) {
        report(zk, process, " writes a malformed audit line: ", effect->bytes);
    } else if (id.at != NULL) {
        session = zk_session_find(zk, (int64_t)number);
    }
    if (session != NULL && is_deletion_line(line)) {
        audit_session_of(zk, session)->deletion_lines++;
    } else if (session != NULL) {
        struct bytes *lines = &audit_session_of(zk, session)->lines;

        bytes_raw(lines, line.at, line.len);
        bytes_u8(lines, '\n');
        zk->ledger.failed = zk->ledger.failed || lines->failed;
    }
}

/* ---- responses ---- */

/* A server escapes control characters. */
static bool is_plain(struct span text)
{
    for (size_t at = 0; at < text.len; at++) {
        if (text.at[at] < ' ' || text.at[at] == 0x7f) {
            return false;
        }
    }
    return true;
}

static bool lists(struct span users, struct span name)
{
    while (users.len > 0) {
        if (span_equal(take_until(&users, ','), name)) {
            return true;
        }
    }
    return false;
}

/* The users are those of the request, without their passwords' hashes, and then its address. */
static bool names_client(const struct zk_run *zk, const struct zk_ask *op, struct span *line)
{
    const struct span users = take_field(line, "user");
    const struct span ip = take_field(line, "ip");
    const char *host = sim_name(zk->run->sim, zk->clients[op->client].process);
    bool named =
        ip.len > 0 && span_ends_with(users, ip) && (zk->access.addresses || span_is(ip, host));

    for (uint32_t i = 0; i < zk->access.user_count; i++) {
        struct span id = zk->access.names[i];
        const struct span name = take_until(&id, ':');

        if ((op->digests >> i & 1) != 0 && is_plain(name) && name.len > 0 &&
            memchr(name.at, ',', name.len) == NULL) {
            named = named && lists(users, name);
        }
    }
    return named;
}

static void put_acl(const struct zk_run *zk, uint64_t hash, struct bytes *out)
{
    const struct acl_list *kept = zk_access_list(&zk->access, hash);
    struct acl_list list = kept != NULL ? *kept : acl_open();
    struct acl_list one = list;
    struct acl entry;

    bytes_str(out, "\tacl=");
    for (one.count = 1; acl_next(&list, &entry); one.raw = list.raw) {
        zk_acl_text(out, one);
    }
}

static void put_fields(const struct zk_run *zk, const struct zk_part *part, struct bytes *out)
{
    static const char *const types[] = {[MODE_PERSISTENT] = "persistent",
                                        [MODE_EPHEMERAL] = "ephemeral",
                                        [MODE_PERSISTENT_SEQUENTIAL] = "persistent_sequential",
                                        [MODE_EPHEMERAL_SEQUENTIAL] = "ephemeral_sequential",
                                        [MODE_CONTAINER] = "container",
                                        [MODE_PERSISTENT_TTL] = "persistent_with_ttl",
                                        [MODE_PERSISTENT_SEQUENTIAL_TTL] =
                                            "persistent_sequential_with_ttl"};

    bytes_str(out, zk_is_create(part->op)    ? "operation=create"
                   : part->op == OP_DELETE   ? "operation=delete"
                   : part->op == OP_SET_DATA ? "operation=setData"
                                             : "operation=setAcl");
    bytes_str(out, "\tznode=");
    bytes_raw(out, part->path.at, part->path.len);
    if (zk_is_create(part->op) && (uint32_t)part->flags <= MODE_PERSISTENT_SEQUENTIAL_TTL) {
        bytes_str(out, "\tznode_type=");
        bytes_str(out, types[part->flags]);
    } else if (part->op == OP_SET_ACL) {
        put_acl(zk, part->acl, out);
    }
}

/* Expect the line of one part, or with NULL that of a failed multi. */
static void expect_line(struct zk_run *zk, const struct zk_ask *op, struct audit_session *own,
                        const struct zk_part *part)
{
    struct bytes *wanted = &((struct audit_run *)zk_run_state(zk, ZK_FAMILY_AUDIT_LOG))->wanted;
    struct span rest = bytes_tail(&own->lines, own->matched);
    bool found;

    bytes_clear(wanted);
    if (part != NULL) {
        put_fields(zk, part, wanted);
    }
    bytes_str(wanted, part == NULL ? "operation=multiOperation" : "");
    bytes_str(wanted, op->code == ZK_OK ? "\tresult=success" : "\tresult=failure");
    do {
        struct span line = take_until(&rest, '\n');

        found = names_client(zk, op, &line) && span_equal(line, bytes_span(wanted));
    } while (!found && own->has_others && rest.len > 0);
    zk_meets(zk, ZK_CHECK_AUDIT_LOG, true);
    if (found) {
        own->matched = own->lines.len - rest.len;
    } else if (!wanted->failed) {
        report(zk, zk->clients[op->client].process,
               " has a response, but the audit log lacks its line ", bytes_span(wanted));
    }
}

static bool has_plain_paths(const struct zk_call *call)
{
    for (uint32_t i = 0; i < call->part_count; i++) {
        if (!is_plain(call->parts[i].path)) {
            return false;
        }
    }
    return true;
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;
    const struct zk_call *call = op->call;
    const struct zk_session *session;
    struct audit_session *own;

    if (!zk->config.audit_enabled || !op->is_write || !zk_is_modelled(zk) ||
        (session = zk_session_find(zk, op->session)) == NULL) {
        return;
    }
    own = audit_session_of(zk, session);
    if (op->op == OP_CLOSE_SESSION && op->code == ZK_OK &&
        response->answer->zxid == session->closed_zxid && own->deletion_lines < own->deleted) {
        report(zk, zk->clients[op->client].process,
               " has closed its session, but the audit log lacks an ephemeral node", op->path);
    } else if (call == NULL || call->zxid == 0 || call->part_count == 0 ||
               op->code == ZK_CONNECTIONLOSS || response->answer->zxid != call->zxid ||
               !has_plain_paths(call)) {
        own->has_others = true;
    } else if (op->op == OP_MULTI && op->code != ZK_OK) {
        expect_line(zk, op, own, NULL);
    } else {
        for (uint32_t i = 0; i < call->part_count; i++) {
            if (call->parts[i].op != OP_CHECK) {
                expect_line(zk, op, own, &call->parts[i]);
            }
        }
    }
}

static void on_change(struct zk_run *zk, const struct zk_change *change)
{
    const struct zk_commit *commit = change->commit;
    const struct zk_session *session = zk->config.audit_enabled && commit->op == OP_CLOSE_SESSION
                                           ? zk_session_find(zk, commit->moment.session)
                                           : NULL;

    if (session != NULL) {
        audit_session_of(zk, session)->deleted = commit->part_count;
    }
}

static bool begin(struct zk_run *zk)
{
    bytes_init(&((struct audit_run *)zk_run_state(zk, ZK_FAMILY_AUDIT_LOG))->wanted, zk->run->mem);
    return true;
}

const struct zk_family zk_audit_log_family = {
    .checks = ZK_CHECK_BIT(AUDIT_LOG),
    .run_bytes = sizeof(struct audit_run),
    .session_bytes = sizeof(struct audit_session),
    .begin = begin,
    .on_change = on_change,
    .on_response = {[ZK_RESPONSE_KEPT] = on_response},
    .on_trace = {[TRACE_AUDIT] = on_audit},
};
