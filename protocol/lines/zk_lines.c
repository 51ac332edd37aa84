#include "protocol/lines/zk_lines.h"

#include "base/codec/sums.h"
#include "base/json.h"
#include "protocol/lines/zk_acl_text.h"

/* ---- values ---- */

static void put_data(struct json *json, struct span data, bool is_null)
{
    struct bytes *out = json->out;

    if (is_null) {
        json_put_null(json, "data");
        return;
    }
    json_put_string(json, "data");
    if (bytes_reserve(out, 4 * ((data.len + 2) / 3) + 1)) {
        out->len += sums_base64(data, (char *)out->at + out->len);
    }
    json_string_end(json);
}

static void put_acl(struct json *json, struct acl_list acl)
{
    struct bytes text;

    bytes_init(&text, json->out->mem);
    zk_acl_text(&text, acl);
    json_put_text(json, "acl", bytes_span(&text));
    bytes_drop(&text);
}

static void put_names(struct json *json, struct wire_vector names)
{
    struct span name;

    json_put_list(json, "names");
    while (wire_next_string(&names, &name)) {
        json_put_text(json, NULL, name);
    }
    json_list_end(json);
}

/* In the order of the wire format. */
static void put_stat(struct json *json, const struct zk_stat *stat)
{
    json_put_list(json, "stat");
    json_put_id(json, NULL, stat->czxid);
    json_put_id(json, NULL, stat->mzxid);
    json_put_i64(json, NULL, stat->ctime);
    json_put_i64(json, NULL, stat->mtime);
    json_put_i64(json, NULL, stat->version);
    json_put_i64(json, NULL, stat->cversion);
    json_put_i64(json, NULL, stat->aversion);
    json_put_id(json, NULL, stat->ephemeral_owner);
    json_put_i64(json, NULL, stat->data_length);
    json_put_i64(json, NULL, stat->num_children);
    json_put_id(json, NULL, stat->pzxid);
    json_list_end(json);
}

/* ---- operations ---- */

/* The members of the object, beginning with "op". */
static void put_request(struct json *json, const struct wire_request *request, int32_t type)
{
    json_put_str(json, "op", zk_op_name(type));
    if (request->path.len > 0) {
        json_put_text(json, "path", request->path);
    }
    if (zk_is_create(type) || type == OP_SET_DATA) {
        put_data(json, request->data, wire_is_null(request->data));
    }
    if ((zk_is_create(type) || type == OP_SET_ACL) &&
        !span_equal(request->acl.raw, acl_open().raw)) {
        put_acl(json, request->acl);
    }
    if (request->flags != 0) {
        json_put_i64(json, "flags", request->flags);
    }
    if ((type == OP_SET_DATA || type == OP_DELETE || type == OP_SET_ACL || type == OP_CHECK) &&
        request->version != -1) {
        json_put_i64(json, "version", request->version);
    }
    json_put_flag(json, "watch", request->watch);
}

static void put_reply(struct json *json, const struct wire_reply *reply)
{
    switch (reply->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        json_put_text(json, "created", reply->path);
        if (reply->type == OP_CREATE) {
            return;
        }
        break;
    case OP_GET_DATA:
        put_data(json, reply->data, wire_is_null(reply->data));
        break;
    case OP_GET_ACL:
        put_acl(json, reply->acl);
        break;
    case OP_GET_CHILDREN:
    case OP_GET_EPHEMERALS:
        put_names(json, reply->strings);
        return;
    case OP_GET_CHILDREN2:
        put_names(json, reply->strings);
        break;
    case OP_EXISTS:
    case OP_SET_DATA:
    case OP_SET_ACL:
        break;
    default:
        return;
    }
    put_stat(json, &reply->stat);
}

/* The parts of a multi, each with its result. */
static void put_parts(struct json *json, const struct zk_line_operation *operation)
{
    const struct client_answer *answer = operation->answer;
    struct wire_multi ops = operation->request->multi;
    struct wire_multi results = {0};
    struct wire_request op;
    struct wire_result result;

    if (answer != NULL && answer->has_reply) {
        results = answer->reply.multi;
    }
    json_put_list(json, "ops");
    while (wire_multi_next(&ops, &op)) {
        json_put_map(json, NULL);
        put_request(json, &op,
                    operation->request->type == OP_MULTI ? wire_multi_type(&op) : op.type);
        if (wire_result_next(&results, &result)) {
            if (result.type == OP_ERROR) {
                json_put_str(json, "code", zk_code_name(result.err));
            } else {
                put_reply(json, &result.reply);
            }
        }
        json_map_end(json);
    }
    json_list_end(json);
}

void zk_line_operation(struct bytes *out, const struct zk_line_operation *operation)
{
    const struct client_answer *answer = operation->answer;
    int32_t type = operation->request->type;
    struct json json = json_begin(out);

    put_request(&json, operation->request, type);
    json_put_text(&json, "client", operation->client);
    json_put_id(&json, "session", operation->session);
    json_put_i64(&json, "xid", operation->xid);
    json_put_i64(&json, "invoke", (int64_t)operation->invoke_us);
    if (answer != NULL) {
        json_put_i64(&json, "return", (int64_t)operation->return_us);
        json_put_str(&json, "code", zk_code_name(answer->code));
        if (answer->zxid > 0) {
            json_put_id(&json, "zxid", answer->zxid);
        }
        if (answer->has_reply && answer->code == ZK_OK) {
            put_reply(&json, &answer->reply);
        }
    }
    if (type == OP_MULTI || type == OP_MULTI_READ) {
        put_parts(&json, operation);
    }
    json_put_flag(&json, "readonly", operation->read_only);
    json_end_line(&json);
}

/* ---- the rest ---- */

void zk_line_heading(struct bytes *out, bool exact, struct span under)
{
    struct json json = json_begin(out);

    json_put_u64(&json, "history", 1);
    json_put_str(&json, "zxid", exact ? "exact" : "bound");
    if (under.len > 0) {
        json_put_text(&json, "under", under);
    }
    json_end_line(&json);
}

static void put_news(struct json *json, const struct zk_line_news *news)
{
    json_put_text(json, "client", news->client);
    json_put_id(json, "session", news->session);
    json_put_i64(json, "at", (int64_t)news->at_us);
}

void zk_line_event(struct bytes *out, const struct zk_line_news *news, int32_t type, int64_t zxid)
{
    struct json json = json_begin(out);

    json_put_str(&json, "event", zk_event_name(type));
    put_news(&json, news);
    json_put_text(&json, "path", news->text);
    if (zxid > 0) {
        json_put_id(&json, "zxid", zxid);
    }
    json_end_line(&json);
}

void zk_line_state(struct bytes *out, const struct zk_line_news *news, enum client_state state)
{
    static const char *const names[] = {[CLIENT_CONNECTING] = "connecting",
                                        [CLIENT_CONNECTED] = "connected",
                                        [CLIENT_EXPIRED] = "expired",
                                        [CLIENT_CLOSED] = "closed"};
    struct json json = json_begin(out);

    json_put_str(&json, "state", names[state]);
    put_news(&json, news);
    json_put_text(&json, "server", news->text);
    json_end_line(&json);
}

/* ---- transactions ---- */

static void put_create(struct json *json, const struct txn *txn)
{
    const struct txn_create *create = &txn->create;

    put_data(json, create->data.span, create->data.is_null);
    put_acl(json, create->acl);
    json_put_flag(json, "ephemeral", create->ephemeral);
    if (!create->old_form) {
        json_put_i64(json, "parent_cversion", create->parent_cversion);
    }
    if (txn->header.type == OP_CREATE_TTL) {
        json_put_i64(json, "ttl", create->ttl);
    }
}

static void put_close(struct json *json, const struct txn *txn)
{
    struct txn_paths rest = txn->close.paths;
    struct span path;

    if (txn->close.absent) {
        return;
    }
    json_put_list(json, "paths");
    while (txn_paths_next(&rest, &path)) {
        json_put_text(json, NULL, path);
    }
    json_list_end(json);
}

/* The members of the object, beginning with "type". */
static void put_txn(struct json *json, const struct txn *txn)
{
    json_put_str(json, "type", zk_op_name(txn->header.type));
    if (txn_path(txn).len > 0) {
        json_put_text(json, "path", txn_path(txn));
    }
    switch (txn->header.type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        put_create(json, txn);
        return;
    case OP_SET_DATA:
    case OP_RECONFIG:
        put_data(json, txn->set.data.span, txn->set.data.is_null);
        json_put_i64(json, "version", txn->set.version);
        return;
    case OP_SET_ACL:
        put_acl(json, txn->set_acl.acl);
        json_put_i64(json, "version", txn->set_acl.version);
        return;
    case OP_CHECK:
        json_put_i64(json, "version", txn->check.version);
        return;
    case OP_CREATE_SESSION:
        json_put_i64(json, "timeout", txn->timeout_ms);
        return;
    case OP_CLOSE_SESSION:
        put_close(json, txn);
        return;
    case OP_ERROR:
        json_put_i64(json, "error", txn->error);
        return;
    default:
        return;
    }
}

void zk_line_txn(struct bytes *out, const struct txn *txn, uint64_t offset)
{
    const struct txn_header *header = &txn->header;
    struct json json = json_begin(out);

    json_put_id(&json, "zxid", header->zxid);
    json_put_id(&json, "session", header->client_id);
    json_put_i64(&json, "cxid", header->cxid);
    json_put_i64(&json, "time_ms", header->time);
    if (offset != UINT64_MAX) {
        json_put_i64(&json, "offset", (int64_t)offset);
    }
    put_txn(&json, txn);
    if (header->type == OP_MULTI) {
        struct txn_multi rest = txn->multi;
        struct txn sub;

        json_put_list(&json, "ops");
        while (txn_multi_next(&rest, txn, &sub)) {
            json_put_map(&json, NULL);
            put_txn(&json, &sub);
            json_map_end(&json);
        }
        json_list_end(&json);
    }
    if (txn->has_digest) {
        json_put_hex(&json, "digest", txn->digest, 1);
    }
    json_end_line(&json);
}
