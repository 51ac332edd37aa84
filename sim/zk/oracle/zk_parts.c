#include "sim/zk/oracle/zk_parts.h"

#include "base/hash.h"

void zk_parts_init(struct zk_parts *buffer, struct mem *mem)
{
    *buffer = (struct zk_parts){.mem = mem};
}

uint64_t zk_parts_acl(struct acl_list list)
{
    if (span_equal(list.raw, acl_open().raw)) {
        return ZK_MODEL_ACL_OPEN;
    }
    return hash_bytes(list.raw, 0);
}

/* ---- requests ---- */

static bool part_of_request(struct mem *mem, const struct wire_request *request, int32_t type,
                            struct zk_part *part)
{
    uint8_t *path = request->path.len == 0 ? NULL : mem_get(mem, request->path.len);

    if (request->path.len > 0 && path == NULL) {
        return false;
    }
    if (path != NULL) {
        memcpy(path, request->path.at, request->path.len);
    }
    *part = (struct zk_part){
        .op = type,
        .flags = request->flags,
        .version = request->version,
        .length = (uint32_t)request->data.len,
        .data = hash_bytes(request->data, 0),
        .acl = zk_parts_acl(request->acl),
        .ttl_ms = type == OP_CREATE_TTL ? request->ttl_ms : 0,
        .path = span_make(path, request->path.len),
    };
    return true;
}

bool zk_parts_of_request(struct mem *mem, const struct wire_request *request, struct zk_call *call)
{
    bool many = request->type == OP_MULTI || request->type == OP_MULTI_READ;
    struct wire_multi cursor = request->multi;
    struct wire_request op;
    uint32_t count = many ? cursor.count : 1;

    *call = (struct zk_call){.op = request->type};
    if (request->type == OP_CLOSE_SESSION || request->type == OP_RECONFIG || count == 0) {
        return true;
    }
    call->parts = mem_get(mem, count * sizeof(*call->parts));
    if (call->parts == NULL) {
        return false;
    }
    if (!many) {
        call->part_count = 1;
        return part_of_request(mem, request, request->type, &call->parts[0]);
    }
    while (wire_multi_next(&cursor, &op)) {
        int32_t type = request->type == OP_MULTI ? wire_multi_type(&op) : op.type;

        if (!part_of_request(mem, &op, type, &call->parts[call->part_count++])) {
            return false;
        }
    }
    return true;
}

/* ---- transactions ---- */

static void part_of_txn(const struct txn *txn, struct zk_part *part)
{
    *part = (struct zk_part){.op = txn->header.type, .version = -1, .path = txn_path(txn)};
    switch (txn->header.type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        part->flags = txn->create.ephemeral ? MODE_EPHEMERAL : MODE_PERSISTENT;
        part->length = (uint32_t)txn->create.data.span.len;
        part->data = hash_bytes(txn->create.data.span, 0);
        part->acl = zk_parts_acl(txn->create.acl);
        part->ttl_ms = txn->header.type == OP_CREATE_TTL ? txn->create.ttl : 0;
        return;
    case OP_SET_DATA:
        part->version = txn->set.version;
        part->length = (uint32_t)txn->set.data.span.len;
        part->data = hash_bytes(txn->set.data.span, 0);
        return;
    case OP_SET_ACL:
        part->version = txn->set_acl.version;
        part->acl = zk_parts_acl(txn->set_acl.acl);
        return;
    case OP_ERROR:
        part->version = txn->error;
        return;
    default:
        return;
    }
}

static bool parts_of_close(struct zk_parts *buffer, const struct txn *txn, struct zk_commit *commit)
{
    struct txn_paths rest = txn->close.paths;
    struct span path;

    if (txn->close.absent) {
        return true;
    }
    if (!mem_reserve(buffer->mem, &buffer->parts, &buffer->part_room, rest.count,
                     sizeof(*buffer->parts))) {
        return false;
    }
    while (txn_paths_next(&rest, &path)) {
        buffer->parts[commit->part_count++] =
            (struct zk_part){.op = OP_DELETE, .version = -1, .path = path};
    }
    return true;
}

bool zk_parts_of_txn(struct zk_parts *buffer, const struct txn *txn, struct zk_commit *commit)
{
    const struct txn_header *header = &txn->header;
    struct txn_multi rest = txn->multi;
    uint32_t count = header->type == OP_MULTI ? rest.count : 1;
    struct txn sub;

    *commit = (struct zk_commit){
        .moment = {.zxid = header->zxid, .time_ms = header->time, .session = header->client_id},
        .cxid = header->cxid,
        .op = header->type,
    };
    if (header->type == OP_CREATE_SESSION || header->type == OP_RECONFIG) {
        return true;
    }
    if (header->type == OP_CLOSE_SESSION) {
        if (!parts_of_close(buffer, txn, commit)) {
            return false;
        }
    } else if (!mem_reserve(buffer->mem, &buffer->parts, &buffer->part_room, count,
                            sizeof(*buffer->parts))) {
        return false;
    } else if (header->type != OP_MULTI) {
        part_of_txn(txn, &buffer->parts[commit->part_count++]);
    } else {
        while (txn_multi_next(&rest, txn, &sub)) {
            part_of_txn(&sub, &buffer->parts[commit->part_count++]);
        }
    }
    commit->parts = buffer->parts;
    return true;
}

/* ---- responses ---- */

static void found_names(struct zk_found *found, struct wire_vector names)
{
    struct span name;

    while (wire_next_string(&names, &name)) {
        found->names += zk_model_name_hash(name);
        found->count++;
    }
}

/* `stat` is memory for the stat. */
static void found_of_reply(const struct wire_reply *reply, struct zk_found *found,
                           struct zk_stat *stat)
{
    switch (reply->type) {
    case OP_CREATE:
        found->path = reply->path;
        return;
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        found->path = reply->path;
        break;
    case OP_GET_DATA:
        found->data = hash_bytes(reply->data, 0);
        found->length = (uint32_t)reply->data.len;
        break;
    case OP_GET_ACL:
        found->acl = zk_parts_acl(reply->acl);
        break;
    case OP_GET_CHILDREN2:
        found_names(found, reply->strings);
        break;
    case OP_GET_CHILDREN:
    case OP_GET_EPHEMERALS:
        found_names(found, reply->strings);
        return;
    case OP_EXISTS:
    case OP_SET_DATA:
    case OP_SET_ACL:
        break;
    default:
        return;
    }
    *stat = reply->stat;
    found->stat = stat;
}

const struct zk_found *zk_parts_of_answer(struct zk_parts *buffer,
                                          const struct client_answer *answer,
                                          const struct zk_call *call)
{
    bool many = answer->op == OP_MULTI || answer->op == OP_MULTI_READ;
    uint32_t count = call->part_count == 0 ? 1 : call->part_count;
    struct wire_multi rest = answer->reply.multi;
    struct wire_result result;

    if (!mem_reserve(buffer->mem, &buffer->found, &buffer->found_room, count,
                     sizeof(*buffer->found)) ||
        !mem_reserve(buffer->mem, &buffer->stats, &buffer->stat_room, count,
                     sizeof(*buffer->stats)) ||
        (many && (!answer->has_reply || rest.count != count))) {
        return NULL;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct zk_found *found = &buffer->found[i];

        *found = (struct zk_found){.code = answer->code};
        if (!many) {
            if (answer->has_reply) {
                found_of_reply(&answer->reply, found, &buffer->stats[i]);
            }
        } else if (wire_result_next(&rest, &result)) {
            found->code = result.type == OP_ERROR ? result.err : ZK_OK;
            if (result.type != OP_ERROR) {
                found_of_reply(&result.reply, found, &buffer->stats[i]);
            }
        }
    }
    return buffer->found;
}
