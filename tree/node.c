#include "tree/node.h"

#include "base/ensure.h"
#include "base/prefetch.h"
#include "tree/path.h"
#include "tree/state.h"

#define NODE_TTL_MARK 0xff00000000000000u

void node_stat(const struct node *node, struct zk_stat *stat)
{
    *stat = (struct zk_stat){
        .czxid = node->czxid,
        .mzxid = node->mzxid,
        .ctime = node->ctime,
        .mtime = node->mtime,
        .version = node->version,
        .cversion = (int32_t)(2u * (uint32_t)node_cversion(node) - node_child_count(node)),
        .aversion = node_aversion(node),
        .ephemeral_owner = node_kind(node) == NODE_EPHEMERAL ? node_owner(node) : 0,
        .data_length = (int32_t)node->data_len,
        .num_children = (int32_t)node_child_count(node),
        .pzxid = node_pzxid(node),
    };
}

void node_stat_stored(const struct node *node, struct stat_stored *stat)
{
    *stat = (struct stat_stored){
        .czxid = node->czxid,
        .mzxid = node->mzxid,
        .ctime = node->ctime,
        .mtime = node->mtime,
        .version = node->version,
        .cversion = node_cversion(node),
        .aversion = node_aversion(node),
        .ephemeral_owner = node_owner(node),
        .pzxid = node_pzxid(node),
    };
}

size_t node_path_len(const struct node *node)
{
    size_t len = 0;

    for (; node->parent != NULL; node = node->parent) {
        len += 1 + node_name(node).len;
    }
    return len;
}

void node_path(const struct node *node, bool root_slash, struct bytes *out)
{
    size_t len = node_path_len(node);
    uint8_t *end;

    if (len == 0) {
        if (root_slash) {
            bytes_u8(out, '/');
        }
        return;
    }
    if (!bytes_reserve(out, len)) {
        return;
    }
    /* Write backwards, because the path is found by following parent links. */
    out->len += len;
    end = out->at + out->len;
    for (; node->parent != NULL; node = node->parent) {
        struct span name = node_name(node);

        end -= name.len;
        memcpy(end, name.at, name.len);
        *--end = '/';
    }
    ENSURE(end == out->at + out->len - len);
}

enum node_kind node_kind_of_owner(int64_t owner, bool extended, bool emulate)
{
    if (owner == 0) {
        return NODE_PERSISTENT;
    }
    if (owner == NODE_OWNER_CONTAINER) {
        return NODE_CONTAINER;
    }
    if (extended) {
        if (emulate && owner < 0) {
            return NODE_TTL;
        }
        /* Bits 40 to 55 select an extended type; 0 is TTL, the only one so far. */
        if (((uint64_t)owner & ~(uint64_t)NODE_TTL_MAX) == NODE_TTL_MARK) {
            return NODE_TTL;
        }
    }
    return NODE_EPHEMERAL;
}

int64_t node_owner_of_ttl(int64_t ttl_ms)
{
    return (int64_t)(NODE_TTL_MARK | ((uint64_t)ttl_ms & (uint64_t)NODE_TTL_MAX));
}

int64_t node_ttl_of_owner(int64_t owner)
{
    return owner & NODE_TTL_MAX;
}

/* -- memory -- */

/* Data up to this length is stored inline, after the name. */
#define NODE_ROOM_MAX UINT8_MAX
/* Block sizes are rounded up to this, so that inline data can use the allocator's padding. */
#define NODE_GRAIN 8u

#define NODE_DATA_FLAGS ((uint32_t)(NODE_DATA_NULL | NODE_DATA_APART | NODE_SHARED))

static size_t node_lead_size(uint8_t flags)
{
    return (flags & NODE_LINKED) != 0 ? sizeof(struct node_lead) : 0;
}

/* Size of the node and its name, without the node_lead and the inline data. */
static size_t node_name_end(size_t name_len)
{
    return offsetof(struct node, tail) + name_len +
           (name_len >= NODE_NAME_LONG ? sizeof(uint32_t) : 0);
}

/* Capacity for inline data: at least a pointer, which is stored there if the data is separate. */
static uint8_t node_room(size_t name_end, size_t data_len)
{
    size_t capacity =
        data_len < sizeof(uint8_t *) || data_len > NODE_ROOM_MAX ? sizeof(uint8_t *) : data_len;
    size_t spare = -(name_end + capacity) & (NODE_GRAIN - 1);

    return (uint8_t)(capacity + spare > NODE_ROOM_MAX ? capacity : capacity + spare);
}

static void node_put_name(struct node *node, struct span name)
{
    uint8_t *at = node->tail;

    if (name.len >= NODE_NAME_LONG) {
        uint32_t len = (uint32_t)name.len;

        memcpy(at, &len, sizeof(len));
        at += sizeof(len);
        node->name_len = NODE_NAME_LONG;
    } else {
        node->name_len = (uint8_t)name.len;
    }
    if (name.len > 0) {
        memcpy(at, name.at, name.len);
    }
}

static uint8_t *node_area(struct node *node)
{
    struct span name = node_name(node);

    return node->tail + (name.at - node->tail) + name.len;
}

static void node_release_data(struct mem *mem, const struct node *node)
{
    if ((node->flags & NODE_DATA_APART) != 0) {
        mem_put(mem, (void *)(uintptr_t)node_data(node).at, node->data_len);
    } else if ((node->flags & NODE_SHARED) != 0) {
        shared_txn_release(node_shared(node));
    }
}

void node_free(struct mem *mem, struct node *node)
{
    size_t lead = node_lead_size(node->flags);
    size_t size = lead + node_name_end(node_name(node).len) + node->room;

    node_release_data(mem, node);
    mem_put(mem, node->more, sizeof(*node->more));
    mem_put(mem, (uint8_t *)(void *)node - lead, size);
}

enum err node_need_more(struct mem *mem, struct node *node)
{
    if (node->more == NULL) {
        struct node_more *more = mem_get(mem, sizeof(*more));

        if (more == NULL) {
            return ERR_MEMORY;
        }
        *more = (struct node_more){.pzxid = node->czxid};
        node->more = more;
    }
    return ERR_OK;
}

/* Set the stat fields that are kept in node_more, allocating it only if needed. */
static enum err node_set_rest(struct mem *mem, struct node *node, const struct stat_stored *stat)
{
    if (stat->pzxid == stat->czxid && stat->cversion == 0 && stat->aversion == 0) {
        return ERR_OK;
    }
    if (node_need_more(mem, node) != ERR_OK) {
        return ERR_MEMORY;
    }
    node->more->pzxid = stat->pzxid;
    node->more->cversion = stat->cversion;
    node->more->aversion = stat->aversion;
    return ERR_OK;
}

enum err node_room_for(struct mem *mem, const struct node *node, struct txn_data data,
                       uint8_t **fresh)
{
    size_t len = data.shared != NULL ? 0 : data.span.len;

    *fresh = NULL;
    if (len <= node->room || ((node->flags & NODE_DATA_APART) != 0 && len == node->data_len)) {
        return ERR_OK;
    }
    *fresh = len > UINT32_MAX ? NULL : mem_get(mem, len);
    return *fresh == NULL ? ERR_MEMORY : ERR_OK;
}

static void node_share_data(struct mem *mem, struct node *node, struct shared_txn *shared)
{
    void *pointer = shared;

    shared_txn_hold(shared);
    node_release_data(mem, node);
    memcpy(node_area(node), &pointer, sizeof(pointer));
    node->data_len = (uint32_t)shared->value.len;
    node->flags = (uint8_t)((node->flags & ~NODE_DATA_FLAGS) | NODE_SHARED);
}

static void node_copy_data(struct mem *mem, struct node *node, struct txn_data data, uint8_t *fresh)
{
    uint8_t *area = node_area(node);
    uint32_t flags = node->flags & ~NODE_DATA_FLAGS;
    struct shared_txn *shared = (node->flags & NODE_SHARED) != 0 ? node_shared(node) : NULL;
    uint8_t *apart = NULL;
    uint8_t *into = area;

    if ((node->flags & NODE_DATA_APART) != 0) {
        memcpy(&apart, area, sizeof(apart));
    }
    if (data.span.len > node->room) {
        flags |= NODE_DATA_APART;
        into = fresh != NULL ? fresh : apart;
    }
    ENSURE(into != NULL);
    if (data.span.len > 0) {
        prefetch_copy(into, data.span.at, data.span.len);
    }
    if (into != area) {
        memcpy(area, &into, sizeof(into));
    }
    if (apart != into) {
        mem_put(mem, apart, node->data_len);
    }
    if (shared != NULL) {
        shared_txn_release(shared);
    }
    node->data_len = (uint32_t)data.span.len;
    node->flags = (uint8_t)(flags | (data.is_null ? NODE_DATA_NULL : 0u));
}

void node_set_data(struct mem *mem, struct node *node, struct txn_data data, uint8_t *fresh)
{
    if (data.shared != NULL) {
        ENSURE(fresh == NULL);
        node_share_data(mem, node, data.shared);
    } else {
        node_copy_data(mem, node, data, fresh);
    }
}

struct node *node_make(const struct tree *tree, const struct tree_new_node *new_node)
{
    const struct stat_stored *stat = &new_node->stat;
    enum node_kind kind = node_kind_of_owner(stat->ephemeral_owner, tree->options.extended_types,
                                             tree->options.emulate_353);
    uint8_t flags =
        (uint8_t)((uint32_t)kind | (path_undigested(new_node->path) ? NODE_UNDIGESTED : 0));
    size_t lead = node_lead_size(flags);
    size_t name_end = node_name_end(new_node->name.len);
    uint8_t buffer = node_room(name_end, new_node->data.span.len);
    uint8_t *block = mem_get(tree->mem, lead + name_end + buffer);
    struct node *node;
    uint8_t *fresh;

    if (block == NULL) {
        return NULL;
    }
    node = (struct node *)(void *)(block + lead);
    /* This also writes the struct's tail padding, which the inline data area covers. */
    *node = (struct node){.flags = flags,
                          .room = buffer,
                          .walks = tree->walk_polarity,
                          .hash = new_node->hash,
                          .czxid = stat->czxid,
                          .mzxid = stat->mzxid,
                          .ctime = stat->ctime,
                          .mtime = stat->mtime,
                          .version = stat->version};
    node_put_name(node, new_node->name);
    if (lead > 0) {
        struct node_lead *head = (struct node_lead *)(void *)block;

        list_init(&head->link);
        head->owner = stat->ephemeral_owner;
    }
    if (node_set_rest(tree->mem, node, stat) != ERR_OK ||
        node_room_for(tree->mem, node, new_node->data, &fresh) != ERR_OK) {
        node_free(tree->mem, node);
        return NULL;
    }
    node_set_data(tree->mem, node, new_node->data, fresh);
    return node;
}
