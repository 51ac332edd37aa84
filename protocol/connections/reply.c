#include "protocol/connections/reply.h"

#include "base/ensure.h"
#include "base/prefetch.h"
#include "protocol/namespaces.h"
#include "protocol/request/session.h"
#include "tree/path.h"

bool reply_is_read(int32_t op)
{
    switch (op) {
    case OP_EXISTS:
    case OP_GET_DATA:
    case OP_GET_ACL:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
    case OP_PING:
    case OP_SET_WATCHES:
    case OP_SET_WATCHES2:
    case OP_ADD_WATCH:
    case OP_CHECK_WATCHES:
    case OP_REMOVE_WATCHES:
    case OP_GET_EPHEMERALS:
    case OP_GET_ALL_CHILDREN_NUMBER:
    case OP_WHO_AM_I:
    case OP_MULTI_READ:
        return true;
    default:
        return false;
    }
}

static bool reply_may(const struct reply_context *context, const struct node *node, uint32_t wanted)
{
    return acl_check(node_acl(node), wanted, context->who);
}

static void reply_stat(struct bytes *out, const struct node *node)
{
    struct zk_stat stat;

    node_stat(node, &stat);
    stat_write(out, &stat);
}

/* Find the node for a read that requires the READ permission. */
static int32_t reply_find(const struct reply_context *context, struct span path,
                          const struct node **node)
{
    *node = tree_find(context->tree, path);
    if (*node == NULL) {
        return ZK_NONODE;
    }
    return reply_may(context, *node, PERM_READ) ? ZK_OK : ZK_NOAUTH;
}

/* False: this server has no room for the watch. */
static bool reply_watch(const struct reply_context *context, struct span path, uint32_t modes,
                        struct bytes *out)
{
    const struct watch_wish wish = {.conn = context->conn, .path = path, .modes = modes};

    if (!watch_limits_admit(context->watch_limits, context->watches, &wish)) {
        return false;
    }
    if (watch_add(context->watches, context->conn, path, modes) != ERR_OK) {
        out->failed = true;
    }
    return true;
}

static int32_t reply_exists(const struct reply_context *context, const struct wire_request *op,
                            struct bytes *out)
{
    const struct node *node;

    if (op->path.len > 0 && memchr(op->path.at, 0, op->path.len) != NULL) {
        return ZK_BADARGUMENTS;
    }
    node = tree_find(context->tree, op->path);
    if (node != NULL && !context->compat_38 && !reply_may(context, node, PERM_READ)) {
        return ZK_NOAUTH;
    }
    if (op->watch &&
        !reply_watch(context, op->path, WATCH_DATA, out)) { /* even if it does not exist */
        return ZK_QUOTAEXCEEDED;
    }
    if (node == NULL) {
        return ZK_NONODE;
    }
    reply_stat(out, node);
    namespace_read(context->metrics, op->path, 0);
    return ZK_OK;
}

void reply_put_value(const struct reply_value *value, struct bytes *out)
{
    if (!value->names) {
        if (value->len > 0 && bytes_reserve(out, value->len)) {
            prefetch_copy(out->at + out->len, node_data(value->node).at, value->len);
            out->len += value->len;
        }
        return;
    }
    for (const struct node *child = node_first_child(value->node); child != NULL;
         child = child->next) {
        bytes_ustring(out, node_name(child));
    }
}

struct reply_value reply_value_of(const struct node *node, const struct wire_request *op)
{
    struct reply_value value = {.node = node, .path = op->path, .names = op->type != OP_GET_DATA};

    value.len =
        value.names ? node_name_bytes(node) + UINT64_C(4) * node_child_count(node) : node->data_len;
    return value;
}

/* getData and getChildren. */
static int32_t reply_get(struct reply_context *context, const struct wire_request *op,
                         struct bytes *out)
{
    const struct node *node;
    int32_t code = reply_find(context, op->path, &node);
    struct reply_value value;
    uint32_t count;
    bool large;

    if (code != ZK_OK) {
        return code;
    }
    value = reply_value_of(node, op);
    count = value.names ? node_child_count(node) : 0;
    large = context->large != REPLY_COPY &&
            (value.len >= context->large_bytes || count > context->names_max);
    if (large && context->large == REPLY_ASK) {
        context->value = value;
        return REPLY_IS_LARGE;
    }
    if (op->watch && !reply_watch(context, op->path, value.names ? WATCH_CHILD : WATCH_DATA, out)) {
        return ZK_QUOTAEXCEEDED;
    }
    bytes_u32(out, value.names ? count : node_data_null(node) ? UINT32_MAX : node->data_len);
    if (large) {
        context->omitted_at = out->len;
    } else {
        (void)bytes_reserve(out, value.len + STAT_BYTES); /* growing later would copy the value */
        reply_put_value(&value, out);
        context->work += count * WORK_NAME;
    }
    if (op->type != OP_GET_CHILDREN) {
        reply_stat(out, node);
    }
    namespace_read(context->metrics, op->path, value.names ? node_name_bytes(node) : value.len);
    return ZK_OK;
}

static int32_t reply_get_acl(const struct reply_context *context, const struct wire_request *op,
                             struct bytes *out)
{
    const struct node *node = tree_find(context->tree, op->path);

    if (node == NULL) {
        return ZK_NONODE;
    }
    if (!reply_may(context, node, PERM_READ | PERM_ADMIN)) {
        return ZK_NOAUTH;
    }
    if (reply_may(context, node, PERM_ADMIN)) {
        acl_list_write(out, node_acl(node));
    } else {
        acl_write_masked(out, node_acl(node));
    }
    reply_stat(out, node);
    return ZK_OK;
}

static int32_t reply_count_below(const struct reply_context *context, const struct wire_request *op,
                                 struct bytes *out)
{
    const struct node *node;
    int32_t code = reply_find(context, op->path, &node);

    if (code == ZK_OK) {
        bytes_u32(out, node_below_count(node));
    }
    return code;
}

/* Like Java's String.trim; null becomes empty. */
static struct span reply_trim(struct span text)
{
    while (text.len > 0 && text.at[0] <= ' ') {
        text = span_make(text.at + 1, text.len - 1);
    }
    while (text.len > 0 && text.at[text.len - 1] <= ' ') {
        text.len--;
    }
    return text;
}

/* The ephemerals of the session whose path starts with the prefix, as text (not by component). */
static int32_t reply_ephemerals(struct reply_context *context, const struct wire_request *op,
                                struct bytes *out)
{
    bool all = path_canonical(reply_trim(op->path)).len == 0;
    struct span prefix = all ? wire_empty() : op->path;
    size_t mark = wire_vector_begin(out);
    uint32_t count = 0;

    for (const struct node *node = tree_ephemeral_first(context->tree, context->session);
         node != NULL; node = tree_linked_next(context->tree, node)) {
        size_t start = out->len;
        struct span path;

        context->work += WORK_NAME;
        bytes_u32(out, (uint32_t)node_path_len(node));
        node_path(node, true, out);
        if (out->failed) {
            break;
        }
        path = bytes_tail(out, start + 4u);
        if (path.len >= prefix.len && span_equal(span_make(path.at, prefix.len), prefix)) {
            count++;
        } else {
            out->len = start;
        }
    }
    wire_vector_end(out, mark, count);
    return ZK_OK;
}

static int32_t reply_who_am_i(const struct reply_context *context, struct bytes *out)
{
    size_t mark = wire_vector_begin(out);

    for (uint32_t i = 0; i < context->who->id_count; i++) {
        struct span user = context->who->ids[i].id;

        if (span_is(context->who->ids[i].scheme, "digest")) {
            const uint8_t *colon = user.len > 0 ? memchr(user.at, ':', user.len) : NULL;

            user.len = colon != NULL ? (size_t)(colon - user.at) : user.len;
        } else if (span_is(context->who->ids[i].scheme, "super")) {
            user = wire_empty(); /* no provider of that name */
        }
        bytes_ustring(out, context->who->ids[i].scheme);
        bytes_ustring(out, user);
    }
    wire_vector_end(out, mark, context->who->id_count);
    return ZK_OK;
}

static int32_t reply_add_watch(const struct reply_context *context, const struct wire_request *op,
                               struct bytes *out)
{
    if (op->flags != 0 && op->flags != 1) {
        return ZK_MARSHALLINGERROR;
    }
    if (!reply_watch(context, op->path, op->flags == 0 ? WATCH_PERSISTENT : WATCH_RECURSIVE, out)) {
        return ZK_QUOTAEXCEEDED;
    }
    bytes_u32(out, ZK_OK); /* ErrorResponse */
    return ZK_OK;
}

static int32_t reply_find_watch(const struct reply_context *context, const struct wire_request *op)
{
    int32_t last = context->compat_38 ? WATCH_TYPE_ANY : WATCH_TYPE_RECURSIVE;
    enum watch_type type;
    bool found;

    if (op->flags < WATCH_TYPE_CHILDREN || op->flags > last) {
        return ZK_MARSHALLINGERROR;
    }
    type = (enum watch_type)op->flags;
    found = op->type == OP_REMOVE_WATCHES
                ? watch_remove(context->watches, context->conn, op->path, type)
                : watch_check(context->watches, context->conn, op->path, type);
    return found ? ZK_OK : ZK_NOWATCHER;
}

/* One op of a multiRead: its watch flag counts as false. */
static void reply_result(struct reply_context *context, struct wire_request *op, struct bytes *out)
{
    struct wire_multi_header header = {.type = op->type, .done = false, .err = ZK_OK};
    size_t start = out->len;
    int32_t code;

    op->watch = false;
    wire_put_multi_header(out, &header);
    code = reply_get(context, op, out);
    if (code != ZK_OK) {
        out->len = start;
        header.type = OP_ERROR;
        header.err = code;
        wire_put_multi_header(out, &header);
        bytes_i32(out, code);
    }
}

uint64_t reply_multi_read_bytes(const struct reply_context *context, struct wire_multi ops)
{
    struct wire_request op;
    uint64_t bytes = 0;

    while (wire_multi_next(&ops, &op)) {
        const struct node *node;

        if (reply_find(context, op.path, &node) == ZK_OK) {
            bytes += reply_value_of(node, &op).len;
        }
    }
    return bytes;
}

static int32_t reply_multi_read(struct reply_context *context, const struct wire_request *request,
                                struct bytes *out)
{
    struct wire_multi cursor = request->multi;
    struct wire_request op;

    context->large = REPLY_COPY;
    while (wire_multi_next(&cursor, &op)) {
        context->work += WORK_WATCH;
        reply_result(context, &op, out);
    }
    wire_multi_end(out);
    return ZK_OK;
}

static bool reply_needs_path(int32_t op)
{
    switch (op) {
    case OP_EXISTS:
    case OP_GET_DATA:
    case OP_GET_ACL:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
    case OP_GET_ALL_CHILDREN_NUMBER:
    case OP_ADD_WATCH:
    case OP_CHECK_WATCHES:
    case OP_REMOVE_WATCHES:
        return true;
    default:
        return false;
    }
}

/* Append the reply's record after its header. The appended bytes are used only if the code is
 * OK. */
static int32_t reply_record(struct reply_context *context, const struct wire_request *op,
                            struct bytes *out)
{
    if (reply_needs_path(op->type) && wire_is_null(op->path)) {
        return ZK_MARSHALLINGERROR;
    }
    switch (op->type) {
    case OP_EXISTS:
        return reply_exists(context, op, out);
    case OP_GET_ACL:
        return reply_get_acl(context, op, out);
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        return reply_get(context, op, out);
    case OP_GET_EPHEMERALS:
        return reply_ephemerals(context, op, out);
    case OP_GET_ALL_CHILDREN_NUMBER:
        return reply_count_below(context, op, out);
    case OP_WHO_AM_I:
        return reply_who_am_i(context, out);
    case OP_ADD_WATCH:
        return reply_add_watch(context, op, out);
    case OP_CHECK_WATCHES:
    case OP_REMOVE_WATCHES:
        return reply_find_watch(context, op);
    case OP_MULTI_READ:
        return reply_multi_read(context, op, out);
    default:
        return ZK_OK; /* ping, setWatches: no record */
    }
}

static bool reply_may_restore(const struct reply_context *context, struct span path, uint32_t modes)
{
    const struct watch_wish wish = {
        .conn = context->conn, .path = path, .modes = modes, .is_restored = true};

    return modes == 0 || watch_limits_admit(context->watch_limits, context->watches, &wish);
}

/* DataTree.setWatches: send missed events at once and set the other watches. A null list stops
 * processing with an error; the earlier lists keep their effect. */
static int32_t reply_set_watches(struct reply_context *context, const struct wire_request *op,
                                 struct bytes *out)
{
    uint32_t first = context->paths_done;
    uint32_t index = 0;

    for (uint32_t i = 0; i < WIRE_WATCH_LISTS; i++) {
        struct wire_vector cursor = op->watches.list[i];
        struct watch_again again = {.list = (enum watch_list)i,
                                    .conn = context->conn,
                                    .relative_zxid = op->watches.relative_zxid};
        struct span path;

        if (cursor.is_null) {
            return ZK_MARSHALLINGERROR;
        }
        while (wire_next_string(&cursor, &path)) {
            const struct node *node;
            enum zk_event event;

            if (index++ < first) {
                continue;
            }
            if (context->paths_max != 0 && context->paths_done - first == context->paths_max) {
                return REPLY_UNFINISHED;
            }
            context->paths_done++;
            context->work += WORK_WATCH;
            node = tree_find(context->tree, path);
            if (wire_is_null(path)) {
                return ZK_MARSHALLINGERROR;
            }
            if (!reply_may_restore(context, path, watch_again_modes(&again, node))) {
                return REPLY_NO_ROOM;
            }
            if (watch_set_again(context->watches, &again, path, node, &event) != ERR_OK) {
                out->failed = true;
                return ZK_OK;
            }
            if (event != EVENT_NONE) {
                reply_event(out, -1, event, path);
            }
        }
    }
    return ZK_OK;
}

int32_t reply_read(struct reply_context *context, const struct wire_request_header *header,
                   struct span record, struct bytes *out)
{
    struct wire_request op;
    int32_t code = ZK_OK;
    size_t frame;
    size_t body;

    ENSURE(reply_is_read(header->type));
    if (wire_request_decode(header->type, record, &op) != ERR_OK) {
        code = ZK_MARSHALLINGERROR;
    } else if (op.type == OP_SET_WATCHES || op.type == OP_SET_WATCHES2) {
        code = reply_set_watches(context, &op, out);
    }
    if (code == REPLY_UNFINISHED || code == REPLY_NO_ROOM) {
        return code;
    }
    frame = wire_frame_begin(out);
    wire_reply_header_encode(
        out, &(struct wire_reply_header){.xid = header->xid, .zxid = context->zxid, .err = ZK_OK});
    body = out->len;
    if (code == ZK_OK) {
        code = reply_record(context, &op, out);
    }
    if (code != ZK_OK && !out->failed) {
        out->len = body;
        bytes_patch_u32(out, body - 4u, (uint32_t)code);
    }
    wire_frame_end(out, frame);
    if (code == ZK_OK && context->large == REPLY_OMIT && !out->failed) {
        bytes_patch_u32(out, frame, peek_u32(out->at + frame) + (uint32_t)context->value.len);
    }
    return code;
}

static void reply_multi(const struct tree_result *result, struct bytes *out)
{
    for (uint32_t i = 0; i < result->op_count; i++) {
        const struct tree_op *op = &result->ops[i];
        struct wire_multi_header header = {.type = op->type, .done = false, .err = op->code};

        switch (op->type) {
        case OP_CREATE:
            wire_put_multi_header(out, &header);
            bytes_ustring(out, op->path);
            break;
        case OP_CREATE2:
        case OP_CREATE_CONTAINER:
        case OP_CREATE_TTL:
            header.type = OP_CREATE2;
            wire_put_multi_header(out, &header);
            bytes_ustring(out, op->path);
            stat_write(out, &op->stat);
            break;
        case OP_SET_DATA:
            wire_put_multi_header(out, &header);
            stat_write(out, &op->stat);
            break;
        case OP_ERROR:
            wire_put_multi_header(out, &header);
            bytes_i32(out, op->code);
            break;
        default: /* delete, check */
            wire_put_multi_header(out, &header);
            break;
        }
    }
    wire_multi_end(out);
}

static void reply_write_record(int32_t op, const struct txn *txn, const struct tree_result *result,
                               struct bytes *out)
{
    switch (op) {
    case OP_CREATE:
        bytes_ustring(out, result->op.path);
        break;
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        bytes_ustring(out, result->op.path);
        stat_write(out, &result->op.stat);
        break;
    case OP_SET_DATA:
    case OP_SET_ACL:
        stat_write(out, &result->op.stat);
        break;
    case OP_RECONFIG:
        bytes_buffer(out, txn->set.data.span);
        stat_write(out, &result->op.stat);
        break;
    case OP_MULTI:
        reply_multi(result, out);
        break;
    default: /* delete, closeSession */
        break;
    }
}

int32_t reply_write(const struct wire_request_header *header, const struct txn *txn,
                    const struct tree_result *result, struct bytes *out)
{
    bool is_multi = txn->header.type == OP_MULTI;
    /* A failed multi reports the error in its results, not in the header (observed in Apache). */
    int32_t code = is_multi ? ZK_OK : result->code;
    size_t frame = wire_frame_begin(out);

    wire_reply_header_encode(out, &(struct wire_reply_header){
                                      .xid = header->xid, .zxid = txn->header.zxid, .err = code});
    if (code == ZK_OK) {
        reply_write_record(header->type, txn, result, out);
    }
    wire_frame_end(out, frame);
    return code;
}

void reply_header(struct bytes *out, int32_t xid, int64_t zxid, int32_t code)
{
    size_t frame = wire_frame_begin(out);

    wire_reply_header_encode(out,
                             &(struct wire_reply_header){.xid = xid, .zxid = zxid, .err = code});
    wire_frame_end(out, frame);
}

void reply_sync(struct bytes *out, int32_t xid, int64_t zxid, struct span path)
{
    size_t frame = wire_frame_begin(out);

    wire_reply_header_encode(out,
                             &(struct wire_reply_header){.xid = xid, .zxid = zxid, .err = ZK_OK});
    wire_put_buffer(out, path);
    wire_frame_end(out, frame);
}

#define REPLY_STATE_CONNECTED 3 /* SyncConnected: the only state a server sends */

void reply_event(struct bytes *out, int64_t zxid, int32_t type, struct span path)
{
    struct wire_event event = {.type = type, .state = REPLY_STATE_CONNECTED, .path = path};
    size_t frame = wire_frame_begin(out);

    wire_reply_header_encode(
        out, &(struct wire_reply_header){.xid = XID_EVENT, .zxid = zxid, .err = ZK_OK});
    wire_event_encode(out, &event);
    wire_frame_end(out, frame);
}

void reply_connected(struct bytes *out, int64_t session, uint32_t timeout_ms,
                     enum reply_read_only read_only)
{
    uint8_t password[SESSION_PASSWORD_SIZE] = {0};
    struct wire_connected connected = {
        .timeout_ms = session != 0 ? (int32_t)timeout_ms : 0,
        .session = session,
        .password = span_make(password, sizeof(password)),
        .has_read_only = read_only != REPLY_READ_ONLY_ABSENT,
        .read_only = read_only == REPLY_READ_ONLY_YES,
    };
    size_t frame = wire_frame_begin(out);

    if (session != 0) {
        session_password(session, password);
    }
    wire_connected_encode(out, &connected);
    wire_frame_end(out, frame);
}
