#include "protocol/request/request.h"

#include "base/ensure.h"
#include "protocol/request/session.h"
#include "protocol/wire/wire_client.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/code.h"

struct request request_close_session(int64_t session)
{
    return (struct request){.kind = REQUEST_WRITE,
                            .op = OP_CLOSE_SESSION,
                            .cxid = 0,
                            .session = session,
                            .owner = SESSION_OWNER_NONE,
                            .body = wire_empty(),
                            .auth_ids = wire_vector_null()};
}

struct request request_move_session(int64_t session, int32_t cxid)
{
    return (struct request){.kind = REQUEST_WRITE,
                            .op = OP_ERROR,
                            .cxid = cxid,
                            .session = session,
                            .owner = SESSION_OWNER_NONE,
                            .body = wire_empty(),
                            .auth_ids = wire_vector_null()};
}

/* A null path, and ZK_SESSIONMOVED as the version. */
static const uint8_t outdated_body[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x8a};

struct request request_outdated(const struct request *write)
{
    struct request request = *write;

    request.op = OP_DELETE;
    request.body = span_make(outdated_body, sizeof outdated_body);
    return request;
}

bool request_is_outdated(const struct request *request)
{
    return request->op == OP_DELETE && request->owner >= SESSION_OWNER_LEARNERS &&
           span_equal(request->body, span_make(outdated_body, sizeof outdated_body));
}

struct request request_delete_container(struct span body)
{
    return (struct request){.kind = REQUEST_WRITE,
                            .op = OP_DELETE_CONTAINER,
                            .owner = SESSION_OWNER_NONE,
                            .body = body,
                            .auth_ids = wire_vector_null()};
}

bool request_is_write(int32_t op)
{
    switch (op) {
    case OP_CREATE:
    case OP_DELETE:
    case OP_SET_DATA:
    case OP_SET_ACL:
    case OP_MULTI:
    case OP_CREATE2:
    case OP_RECONFIG:
    case OP_CREATE_CONTAINER:
    case OP_DELETE_CONTAINER:
    case OP_CREATE_TTL:
    case OP_CREATE_SESSION:
    case OP_CLOSE_SESSION:
        return true;
    default:
        return false;
    }
}

enum err request_from_learner(struct span packet, const struct wire_vector *auth_ids,
                              uint64_t owner, struct request *request)
{
    struct wire_forward forward;
    enum err err = wire_forward_decode(packet, &forward);

    ENSURE(owner >= SESSION_OWNER_LEARNERS);
    if (err != ERR_OK) {
        return err;
    }
    if (forward.type != OP_SYNC && !request_is_write(forward.type)) {
        return ERR_UNKNOWN;
    }
    *request = (struct request){
        .kind = forward.type == OP_SYNC ? REQUEST_SYNC : REQUEST_WRITE,
        .op = forward.type,
        .cxid = forward.cxid,
        .session = forward.session,
        .owner = owner,
        .body = forward.record,
        .auth_ids = *auth_ids,
    };
    return ERR_OK;
}

/* Skip `count` buffers or ustrings. Returns false if the input is too short. */
static bool skip_buffers(struct span *rest, uint32_t count)
{
    for (; count > 0; count--) {
        uint32_t len = rest->len < 4 ? 0 : peek_u32(rest->at);
        size_t size = len == UINT32_MAX ? 4u : (size_t)len + 4u; /* null has no bytes */

        if (rest->len < size) {
            return false;
        }
        *rest = span_make(rest->at + size, rest->len - size);
    }
    return true;
}

/* Fast path: most writes are well-formed sets, deletes, and creates with the open ACL. These are
 * recognised without decoding them. */
static bool request_is_usual(int32_t op, struct span body)
{
    struct acl_list open;

    switch (op) {
    case OP_SET_DATA:
        return skip_buffers(&body, 2) && body.len >= 4;
    case OP_DELETE:
        return skip_buffers(&body, 1) && body.len >= 4;
    case OP_CREATE:
    case OP_CREATE2:
        open = acl_open();
        return skip_buffers(&body, 2) && body.len >= open.raw.len + 8 &&
               peek_u32(body.at) == open.count &&
               memcmp(body.at + 4, open.raw.at, open.raw.len) == 0;
    default:
        return false;
    }
}

/* Can every leader decode it? An Apache 3.9 leader gives an undecodable request the zxid of its
 * last proposal, and commits nothing after that. A 3.8 leader never answers a multi with a null
 * path. Source: PrepRequestProcessor.pRequest, getPendingChanges. */
static bool request_is_sound(const struct request *request)
{
    struct wire_request op;
    struct wire_request part;

    if (request->kind == REQUEST_SYNC || /* leaders do not look at its record */
        request_is_usual(request->op, request->body)) {
        return true;
    }
    if (wire_request_decode(request->op, request->body, &op) != ERR_OK) {
        return false;
    }
    while (request->op == OP_MULTI && wire_multi_next(&op.multi, &part)) {
        if (wire_is_null(part.path)) {
            return false;
        }
    }
    return true;
}

void request_forward_encode(struct bytes *out, const struct request *request)
{
    static const uint8_t no_path[] = {0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0};
    struct wire_forward forward = {.session = request->session,
                                   .cxid = request->cxid,
                                   .type = request->op,
                                   .record = request->body};

    ENSURE(request->kind != REQUEST_REVALIDATE);
    if (!request_is_sound(request)) {
        /* Every leader refuses this with the same MARSHALLINGERROR, in the same order. */
        forward.type = OP_DELETE;
        forward.record = span_make(no_path, sizeof no_path);
    }
    wire_forward_put(out, &forward, &request->auth_ids);
}

/* One block: the struct, then the body, then the ids. */
struct request_block {
    struct request request; /* first */
    size_t size;
};

struct request *request_copy(struct mem *mem, const struct request *request)
{
    size_t body = request->body.len;
    size_t ids = request->auth_ids.items.len;
    size_t size = sizeof(struct request_block) + body + ids;
    struct request_block *block = mem_get(mem, size);
    uint8_t *tail;

    if (block == NULL) {
        return NULL;
    }
    tail = (uint8_t *)(block + 1);
    block->request = *request;
    block->request.body = wire_empty();
    block->size = size;
    if (body > 0) {
        memcpy(tail, request->body.at, body);
        block->request.body = span_make(tail, body);
    }
    if (ids > 0) {
        memcpy(tail + body, request->auth_ids.items.at, ids);
        block->request.auth_ids.items = span_make(tail + body, ids);
    }
    return &block->request;
}

void request_drop(struct mem *mem, struct request *request)
{
    struct request_block *block = (struct request_block *)(void *)request;

    if (block != NULL) {
        mem_put(mem, block, block->size);
    }
}
