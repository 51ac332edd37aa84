/* terrarium_reply.c - converts a response to a struct terrarium_reply that owns its memory. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "client/terrarium_state.h"

#include <stdlib.h>

/* The memory of a reply: allocated in chunks that are freed together. */
struct reply_chunk {
    struct reply_chunk *next;
    size_t len, room;
    max_align_t bytes[];
};

struct reply_block {
    struct terrarium_reply reply; /* first */
    struct reply_chunk *chunks;   /* the newest first */
    size_t bytes;
    bool failed;
};

#define CHUNK_BYTES 512u

static void *reply_get(struct reply_block *block, size_t size)
{
    struct reply_chunk *chunk = block->chunks;
    size_t at;

    size = (size + sizeof(max_align_t) - 1) / sizeof(max_align_t) * sizeof(max_align_t);
    if (chunk == NULL || chunk->room - chunk->len < size) {
        size_t capacity = MAX(size, CHUNK_BYTES);

        chunk = malloc(sizeof *chunk + capacity);
        if (chunk == NULL) {
            block->failed = true;
            return NULL;
        }
        *chunk = (struct reply_chunk){.next = block->chunks, .room = capacity};
        block->chunks = chunk;
        block->bytes += capacity;
    }
    at = chunk->len;
    chunk->len += size;
    return (char *)chunk->bytes + at;
}

/* A NUL-terminated copy of the text; NULL for a null string, or when out of memory. */
static char *reply_text(struct reply_block *block, struct span text)
{
    char *copy;

    if (wire_is_null(text)) {
        return NULL;
    }
    copy = reply_get(block, text.len + 1);
    if (copy != NULL) {
        memcpy(copy, text.at, text.len);
        copy[text.len] = '\0';
    }
    return copy;
}

static const struct terrarium_stat *reply_stat(struct reply_block *block,
                                               const struct zk_stat *stat)
{
    struct terrarium_stat *copy = reply_get(block, sizeof *copy);

    if (copy != NULL) {
        *copy = (struct terrarium_stat){
            .czxid = stat->czxid,
            .mzxid = stat->mzxid,
            .ctime = stat->ctime,
            .mtime = stat->mtime,
            .version = stat->version,
            .cversion = stat->cversion,
            .aversion = stat->aversion,
            .ephemeral_owner = stat->ephemeral_owner,
            .data_length = stat->data_length,
            .num_children = stat->num_children,
            .pzxid = stat->pzxid,
        };
    }
    return copy;
}

static void reply_names(struct reply_block *block, struct terrarium_reply *to,
                        const struct wire_reply *from)
{
    struct wire_vector cursor = from->strings;
    const char **names = reply_get(block, (cursor.count + 1) * sizeof *names);
    struct span name;
    size_t count = 0;

    while (names != NULL && wire_next_string(&cursor, &name)) {
        names[count] = reply_text(block, wire_is_null(name) ? wire_empty() : name);
        count++;
    }
    to->names = names;
    to->name_count = count;
}

static void reply_acl(struct reply_block *block, struct terrarium_reply *to, struct acl_list rest)
{
    struct terrarium_acl *list = reply_get(block, (rest.count + 1) * sizeof *list);
    struct acl acl;
    size_t count = 0;

    while (list != NULL && acl_next(&rest, &acl)) {
        list[count] = (struct terrarium_acl){.permissions = acl.perms,
                                             .scheme = reply_text(block, acl.scheme),
                                             .id = reply_text(block, acl.id)};
        count++;
    }
    to->acl = list;
    to->acl_count = count;
}

static void reply_ids(struct reply_block *block, struct terrarium_reply *to,
                      const struct wire_reply *from)
{
    struct wire_vector cursor = from->strings;
    struct terrarium_acl *list = reply_get(block, (cursor.count + 1) * sizeof *list);
    struct wire_id id;
    size_t count = 0;

    while (list != NULL && wire_next_id(&cursor, &id)) {
        list[count] = (struct terrarium_acl){.scheme = reply_text(block, id.scheme),
                                             .id = reply_text(block, id.id)};
        count++;
    }
    to->acl = list;
    to->acl_count = count;
}

/* Fill in everything except the results of a multi. */
static void reply_fill(struct reply_block *block, struct terrarium_reply *to,
                       const struct wire_reply *from)
{
    switch (from->type) {
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        to->stat = reply_stat(block, &from->stat);
        to->path = reply_text(block, from->path);
        return;
    case OP_CREATE:
    case OP_SYNC:
        to->path = reply_text(block, from->path);
        return;
    case OP_GET_DATA:
    case OP_RECONFIG:
        to->data = reply_text(block, from->data);
        to->data_len = from->data.len;
        to->stat = reply_stat(block, &from->stat);
        return;
    case OP_EXISTS:
    case OP_SET_DATA:
    case OP_SET_ACL:
        to->stat = reply_stat(block, &from->stat);
        return;
    case OP_GET_ACL:
        reply_acl(block, to, from->acl);
        to->stat = reply_stat(block, &from->stat);
        return;
    case OP_GET_CHILDREN2:
        to->stat = reply_stat(block, &from->stat);
        reply_names(block, to, from);
        return;
    case OP_GET_CHILDREN:
    case OP_GET_EPHEMERALS:
        reply_names(block, to, from);
        return;
    case OP_WHO_AM_I:
        reply_ids(block, to, from);
        return;
    case OP_GET_ALL_CHILDREN_NUMBER:
        to->number = from->number;
        return;
    default: /* responses without a body */
        return;
    }
}

static void reply_results(struct reply_block *block, struct terrarium_reply *to,
                          const struct wire_reply *from)
{
    struct wire_multi cursor = from->multi;
    struct terrarium_reply *results = reply_get(block, (cursor.count + 1) * sizeof *results);
    struct wire_result result;
    size_t count = 0;

    while (results != NULL && wire_result_next(&cursor, &result)) {
        results[count] = (struct terrarium_reply){.code = result.err, .zxid = to->zxid};
        if (result.type != OP_ERROR) {
            reply_fill(block, &results[count], &result.reply);
        }
        count++;
    }
    to->results = results;
    to->result_count = count;
}

struct terrarium_reply *terrarium_reply_make(const struct client_answer *answer)
{
    struct reply_block *block = calloc(1, sizeof *block);

    if (block == NULL) {
        return NULL;
    }
    block->reply.code = answer->code;
    block->reply.zxid = answer->zxid;
    if (answer->has_reply && (answer->op == OP_MULTI || answer->op == OP_MULTI_READ)) {
        reply_results(block, &block->reply, &answer->reply);
    } else if (answer->has_reply && answer->code == ZK_OK) {
        reply_fill(block, &block->reply, &answer->reply);
    }
    if (block->failed) {
        terrarium_reply_free(&block->reply);
        return NULL;
    }
    return &block->reply;
}

/* The names, and the data of each as a result. */
static void reply_members(struct reply_block *block, const struct recipe_answer *answer)
{
    struct terrarium_reply *to = &block->reply;
    struct terrarium_reply *results =
        reply_get(block, (answer->member_count + 1) * sizeof *results);
    const char **names = reply_get(block, (answer->member_count + 1) * sizeof *names);
    struct recipe_answer cursor = *answer;
    struct span name;
    struct span data;
    size_t count = 0;

    while (results != NULL && names != NULL && recipe_member_next(&cursor, &name, &data)) {
        names[count] = reply_text(block, name);
        results[count] = (struct terrarium_reply){.zxid = -1, .data_len = data.len};
        results[count].data = reply_text(block, data);
        count++;
    }
    to->names = names;
    to->results = results;
    to->name_count = count;
    to->result_count = count;
}

struct terrarium_reply *terrarium_reply_make_recipe(const struct recipe_answer *answer)
{
    struct reply_block *block = calloc(1, sizeof *block);

    if (block == NULL) {
        return NULL;
    }
    block->reply.code = answer->code;
    block->reply.zxid = -1;
    if (answer->code == ZK_OK) {
        block->reply.number = answer->number;
        block->reply.data_len = answer->data.len;
        block->reply.data = reply_text(block, answer->data);
        if (answer->op == RECIPE_OP_MEMBERS) {
            reply_members(block, answer);
        }
    }
    if (block->failed) {
        terrarium_reply_free(&block->reply);
        return NULL;
    }
    return &block->reply;
}

size_t terrarium_reply_bytes(const struct terrarium_reply *reply)
{
    return sizeof(struct reply_block) + ((const struct reply_block *)(const void *)reply)->bytes;
}

void terrarium_reply_free(struct terrarium_reply *reply)
{
    struct reply_block *block = (struct reply_block *)(void *)reply;

    if (block == NULL) {
        return;
    }
    while (block->chunks != NULL) {
        struct reply_chunk *chunk = block->chunks;

        block->chunks = chunk->next;
        free(chunk);
    }
    free(block);
}

/* ---- names ---- */

const char *terrarium_code_name(int code)
{
    return zk_code_name(code);
}

const char *terrarium_event_name(enum terrarium_event_type type)
{
    if (type == TERRARIUM_EVENT_HELD) {
        return "ClaimHeld";
    }
    if (type == TERRARIUM_EVENT_IN_DOUBT) {
        return "ClaimInDoubt";
    }
    if (type == TERRARIUM_EVENT_LOST) {
        return "ClaimLost";
    }
    return zk_event_name((int32_t)type);
}

const char *terrarium_state_name(enum terrarium_state state)
{
    switch (state) {
    case TERRARIUM_CONNECTING:
        return "CONNECTING";
    case TERRARIUM_CONNECTED:
        return "CONNECTED";
    case TERRARIUM_CONNECTED_READ_ONLY:
        return "CONNECTEDREADONLY";
    case TERRARIUM_EXPIRED:
        return "EXPIRED";
    case TERRARIUM_AUTH_FAILED:
        return "AUTH_FAILED";
    case TERRARIUM_CLOSED:
        return "CLOSED";
    }
    return "UNKNOWN";
}

const char *terrarium_op_name(enum terrarium_op op)
{
    switch (op) {
    case TERRARIUM_CREATE:
        return "create";
    case TERRARIUM_DELETE:
        return "delete";
    case TERRARIUM_EXISTS:
        return "exists";
    case TERRARIUM_GET:
        return "getData";
    case TERRARIUM_SET:
        return "setData";
    case TERRARIUM_GET_ACL:
        return "getACL";
    case TERRARIUM_SET_ACL:
        return "setACL";
    case TERRARIUM_CHILDREN:
        return "getChildren";
    case TERRARIUM_COUNT_CHILDREN:
        return "getAllChildrenNumber";
    case TERRARIUM_EPHEMERALS:
        return "getEphemerals";
    case TERRARIUM_SYNC:
        return "sync";
    case TERRARIUM_CHECK:
        return "check";
    case TERRARIUM_MULTI:
        return "multi";
    case TERRARIUM_MULTI_READ:
        return "multiRead";
    case TERRARIUM_ADD_WATCH:
        return "addWatch";
    case TERRARIUM_REMOVE_WATCHES:
        return "removeWatches";
    case TERRARIUM_CHECK_WATCHES:
        return "checkWatches";
    case TERRARIUM_AUTH:
        return "auth";
    case TERRARIUM_WHO_AM_I:
        return "whoAmI";
    case TERRARIUM_RECONFIG:
        return "reconfig";
    case TERRARIUM_PING:
        return "ping";
    }
    return "unknown";
}
