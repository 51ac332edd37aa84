/* connections_audit.c - the audit log: one line for each change requested by a client of this
 * server, and for each ephemeral node deleted with its session.
 *
 * Source: Apache AuditHelper, AuditEvent, DataTree.deleteNodes. */
#include "protocol/connections/connections_internal.h"

#include "base/strings.h"
#include "base/text.h"
#include "protocol/trace.h"
#include "protocol/wire/wire_client.h"

#define AUDIT_PATH_CONFIG "/zookeeper/config"

/* ---- printing ---- */

static void audit_put(struct bytes *out, const char *text)
{
    bytes_str(out, text);
}

/* Escape control bytes: a client chooses the path, and could otherwise forge lines and fields. */
static void audit_put_value(struct bytes *out, struct span value)
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.at[i];
        char text[4] = {'\\', 'x', digits[c >> 4], digits[c & 15]};

        if (c < ' ' || c == 0x7f) {
            bytes_raw(out, text, sizeof(text));
        } else {
            bytes_u8(out, c);
        }
    }
}

static void audit_put_field(struct bytes *out, const char *name, struct span value)
{
    if (out->len > 0) {
        audit_put(out, "\t");
    }
    audit_put(out, name);
    audit_put(out, "=");
    audit_put_value(out, value);
}

static void audit_put_session(struct bytes *out, int64_t session)
{
    char buffer[24];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "0x");
    text_hex(&text, (uint64_t)session);
    audit_put_field(out, "session", span_make(buffer, text.len));
}

/* Print the identities, newest first and the address last. For digest ids, only the user name.
 * The scheme super has no user. */
static void audit_put_users(struct bytes *out, const struct connection *connection)
{
    const char *separator = "";

    audit_put(out, "\tuser=");
    for (uint32_t i = connection->auth.who.id_count; i > 0; i--) {
        const struct acl_id *id = &connection->auth.ids[i - 1u];
        struct span user = id->id;
        const uint8_t *colon = user.len > 0 ? memchr(user.at, ':', user.len) : NULL;

        if (span_is(id->scheme, "digest") && colon != NULL) {
            user.len = (size_t)(colon - user.at);
        }
        if (!span_is(id->scheme, "super")) {
            audit_put(out, separator);
            audit_put_value(out, user);
            separator = ",";
        }
    }
}

static void audit_put_acl(struct bytes *out, struct acl_list list)
{
    static const struct {
        int32_t perm;
        char letter;
    } letters[] = {{PERM_CREATE, 'c'},
                   {PERM_DELETE, 'd'},
                   {PERM_READ, 'r'},
                   {PERM_WRITE, 'w'},
                   {PERM_ADMIN, 'a'}};
    struct acl acl;

    audit_put(out, "\tacl=");
    while (acl_next(&list, &acl)) {
        audit_put_value(out, acl.scheme);
        audit_put(out, ":");
        audit_put_value(out, acl.id);
        audit_put(out, ":");
        for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++) {
            if ((acl.perms & letters[i].perm) != 0) {
                bytes_u8(out, (uint8_t)letters[i].letter);
            }
        }
    }
}

/* ---- one event ---- */

struct audit_event {
    const char *operation;
    struct span znode;
    const char *znode_type;     /* NULL: none */
    const struct acl_list *acl; /* NULL: none */
    bool failed;
};

static void audit_emit(const struct connection *connection, const struct audit_event *event,
                       struct fx *fx)
{
    struct bytes *out = fx_out(fx);

    audit_put_session(out, connection->session.id);
    audit_put_users(out, connection);
    if (connection->auth.who.id_count > 0) {
        audit_put_field(out, "ip", connection->auth.ids[0].id); /* conn_auth_begin */
    }
    audit_put_field(out, "operation", span_text(event->operation));
    if (event->znode.len > 0) {
        audit_put_field(out, "znode", event->znode);
    }
    if (event->znode_type != NULL) {
        audit_put_field(out, "znode_type", span_text(event->znode_type));
    }
    if (event->acl != NULL) {
        audit_put_acl(out, *event->acl);
    }
    audit_put_field(out, "result", span_text(event->failed ? "failure" : "success"));
    fx_trace(fx, TRACE_AUDIT, event->failed, 0, 0, bytes_span(out));
}

static const char *audit_mode(int32_t flags)
{
    static const char *const modes[] = {"persistent",
                                        "ephemeral",
                                        "persistent_sequential",
                                        "ephemeral_sequential",
                                        "container",
                                        "persistent_with_ttl",
                                        "persistent_sequential_with_ttl"};

    return flags >= 0 && flags < (int32_t)(sizeof(modes) / sizeof(modes[0])) ? modes[flags] : NULL;
}

/* Describe one operation, alone or in a multi. Returns false if it is not audited. `txn` is NULL if
 * the operation failed. */
static bool audit_describe(const struct wire_request *request, const struct txn *txn,
                           struct audit_event *event)
{
    *event = (struct audit_event){.znode = txn != NULL ? txn_path(txn) : request->path,
                                  .failed = txn == NULL};
    switch (request->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        event->operation = "create";
        event->znode_type = audit_mode(request->flags);
        return true;
    case OP_DELETE:
        event->operation = "delete";
        return true;
    case OP_SET_DATA:
        event->operation = "setData";
        return true;
    case OP_SET_ACL:
        event->operation = "setAcl";
        event->acl = &request->acl;
        return true;
    case OP_RECONFIG:
        event->operation = "reconfig";
        event->znode = txn != NULL ? span_text(AUDIT_PATH_CONFIG) : span_make(NULL, 0);
        return true;
    default:
        return false;
    }
}

static void audit_multi(const struct connection *connection, const struct wire_request *request,
                        const struct txn *txn, struct fx *fx)
{
    struct audit_event event = {.operation = "multiOperation", .failed = true};
    struct wire_multi ops = request->multi;
    struct wire_request op;
    struct txn_multi rest;
    struct txn sub;

    if (txn == NULL) {
        audit_emit(connection, &event, fx);
        return;
    }
    rest = txn->multi;
    while (wire_multi_next(&ops, &op) && txn_multi_next(&rest, txn, &sub)) {
        if (audit_describe(&op, &sub, &event)) {
            audit_emit(connection, &event, fx);
        }
    }
}

void connections_audit(struct connections *connections, const struct connection *connection,
                       const struct conn_item *item, const struct connections_applied *applied,
                       struct fx *fx)
{
    const bool failed = applied->txn->header.type == OP_ERROR || applied->result->code != ZK_OK;
    const struct txn *txn = failed ? NULL : applied->txn;
    struct wire_request request;
    struct audit_event event;

    if (!connections->options.audit ||
        wire_request_decode(item->header.type, span_make(item->bytes, item->len), &request) !=
            ERR_OK) {
        return;
    }
    if (request.type == OP_MULTI) {
        audit_multi(connection, &request, txn, fx);
    } else if (audit_describe(&request, txn, &event)) {
        audit_emit(connection, &event, fx);
    }
}

void connections_audit_closed(struct connections *connections,
                              const struct connections_applied *applied, struct fx *fx)
{
    const struct tree_result *result = applied->result;

    for (uint32_t i = 0; connections->options.audit && i < result->trigger_count; i++) {
        const struct tree_trigger *trigger = &result->triggers[i];
        struct bytes *out;

        if (trigger->event != EVENT_DELETED) {
            continue;
        }
        out = fx_out(fx);
        audit_put_session(out, applied->txn->header.client_id);
        audit_put_field(out, "user", connections->options.audit_user);
        audit_put_field(out, "operation",
                        span_text("ephemeralZNodeDeletionOnSessionCloseOrExpire"));
        audit_put_field(out, "znode", trigger->path);
        audit_put_field(out, "result", span_text("success"));
        fx_trace(fx, TRACE_AUDIT, 0, 0, 0, bytes_span(out));
    }
}
