#include "sim/zk/oracle/zk_access.h"

#include "base/minmax.h"
#include "sim/zk/oracle/zk_parts.h"

void zk_access_init(struct zk_access *access, struct mem *mem)
{
    *access = (struct zk_access){.mem = mem};
    map_init(&access->lists, mem, 0);
}

uint32_t zk_access_user(const struct zk_access *access, struct span name)
{
    for (uint32_t i = 0; i < access->user_count; i++) {
        if (span_equal(access->names[i], name)) {
            return 1u << i;
        }
    }
    return 0;
}

bool zk_access_keep(struct zk_access *access, struct acl_list list)
{
    uint64_t hash = zk_parts_acl(list);
    struct acl_list *kept;

    if (hash == ZK_MODEL_ACL_OPEN || list.count == 0 || map_find(&access->lists, hash) != NULL) {
        return true;
    }
    kept = mem_get(access->mem, sizeof(*kept) + list.raw.len);
    if (kept == NULL) {
        return false;
    }
    memcpy(kept + 1, list.raw.at, list.raw.len);
    *kept = (struct acl_list){.raw = span_make(kept + 1, list.raw.len), .count = list.count};
    return map_put(&access->lists, hash, kept) == ERR_OK;
}

static enum zk_grant entry_grant(const struct zk_access *access, const struct acl *entry,
                                 uint32_t users)
{
    uint32_t matching;

    if (span_is(entry->scheme, "world")) {
        return ZK_GRANTED;
    }
    if (access->by_digest && span_is(entry->scheme, "digest")) {
        matching = zk_access_user(access, entry->id);
        return (matching & users) != 0 ? ZK_GRANTED : access->incomplete ? ZK_UNDECIDED : ZK_DENIED;
    }
    if (access->by_digest && !access->addresses && span_is(entry->scheme, "ip")) {
        return ZK_DENIED; /* a simulated host has a name, and no address */
    }
    if (access->by_digest || !span_is(entry->scheme, "sasl")) {
        return ZK_UNDECIDED;
    }
    /* A user whose name is "super" matches every entry of this scheme. */
    matching = zk_access_user(access, entry->id) | zk_access_user(access, span_text("super"));
    if (access->any_user.len > 0 && span_equal(entry->id, access->any_user)) {
        matching = UINT32_MAX;
    }
    return (matching & users) != 0 ? ZK_GRANTED : ZK_DENIED;
}

enum zk_grant zk_access_grant(const struct zk_access *access, uint64_t acl, uint32_t perms,
                              uint32_t users)
{
    enum zk_grant best = ZK_DENIED;
    const struct acl_list *list;
    struct acl_list rest;
    struct acl entry;

    if (acl == ZK_MODEL_ACL_OPEN || access->skip || (users & access->supers) != 0) {
        return ZK_GRANTED;
    }
    list = zk_access_list(access, acl);
    if (list == NULL) {
        return ZK_UNDECIDED;
    }
    for (rest = *list; acl_next(&rest, &entry);) {
        enum zk_grant grant =
            ((uint32_t)entry.perms & perms) == 0 ? ZK_DENIED : entry_grant(access, &entry, users);

        best = MAX(grant, best);
    }
    return best;
}

const struct acl_list *zk_access_list(const struct zk_access *access, uint64_t acl)
{
    return map_find(&access->lists, acl);
}

/* Source: "ACL Permissions" in the ZooKeeper Programmer's Guide. */
struct zk_need zk_access_need(struct zk_model *model, struct zk_part part, bool open_exists)
{
    uint32_t place = zk_model_place(model, &part);

    if (place == 0 || !zk_places_covers(&model->places, place)) {
        return (struct zk_need){0};
    }
    if (zk_is_create(part.op) || part.op == OP_DELETE) {
        return (struct zk_need){part.op == OP_DELETE ? PERM_DELETE : PERM_CREATE,
                                zk_places_above(&model->places, place)};
    }
    switch (part.op) {
    case OP_SET_DATA:
        return (struct zk_need){PERM_WRITE, place};
    case OP_SET_ACL:
        return (struct zk_need){PERM_ADMIN, place};
    case OP_GET_ACL:
        return (struct zk_need){PERM_READ | PERM_ADMIN, place};
    case OP_EXISTS:
        return (struct zk_need){open_exists ? 0 : PERM_READ, place};
    case OP_CHECK:
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
    case OP_GET_ALL_CHILDREN_NUMBER:
        return (struct zk_need){PERM_READ, place};
    default:
        return (struct zk_need){0};
    }
}

enum zk_grant zk_access_grant_at(const struct zk_access *access, const struct zk_model *model,
                                 struct zk_need need, int64_t zxid, uint32_t users)
{
    const struct zk_model_node *node;

    if (need.perms == 0 || zk_model_has_failed(model) ||
        zk_places_is_unknown(&model->places, need.place, zxid)) {
        return ZK_UNDECIDED;
    }
    node = zk_model_node_at(model, need.place, zxid);
    return node == NULL ? ZK_UNDECIDED : zk_access_grant(access, node->acl, need.perms, users);
}

bool zk_is_below(struct span path, struct span top)
{
    return top.len == 1 || span_equal(path, top) ||
           (path.len > top.len && path.at[top.len] == '/' && memcmp(path.at, top.at, top.len) == 0);
}
