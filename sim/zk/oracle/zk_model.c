#include "sim/zk/oracle/zk_model.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/text.h"

struct zk_model_owned {
    uint32_t path, next;
    int64_t czxid; /* if it differs, the path was deleted and created again */
};

#define SEQUENCE_DIGITS 10u
#define NEAR_STEPS      8u

uint64_t zk_model_name_hash(struct span name)
{
    return hash_bytes(name, 1);
}

/* ---- versions ---- */

static const struct zk_model_node *node_newest(const struct zk_model *model, uint32_t path)
{
    const struct zk_model_node *node = (const struct zk_model_node *)(const void *)zk_version_at(
        &model->nodes, model->places.at[path].node);

    return node->there ? node : NULL;
}

static const struct zk_model_children *children_newest(const struct zk_model *model, uint32_t path)
{
    return (const struct zk_model_children *)(const void *)zk_version_at(
        &model->children, model->places.at[path].children);
}

/* Add a version of the node, a copy of the last one; NULL when out of memory. */
static struct zk_model_node *node_change(struct zk_model *model, uint32_t path, int64_t zxid)
{
    uint32_t place = zk_versions_add(&model->nodes, model->places.at[path].node,
                                     &(struct zk_version){.zxid = zxid, .node = path});

    if (place == 0) {
        model->failed = true;
        return NULL;
    }
    if (model->places.at[path].node == 0) {
        model->places.at[path].first_node = place;
    }
    model->places.at[path].node = place;
    return (struct zk_model_node *)(void *)zk_version_at(&model->nodes, place);
}

static struct zk_model_children *children_change(struct zk_model *model, uint32_t path,
                                                 int64_t zxid)
{
    uint32_t place = zk_versions_add(&model->children, model->places.at[path].children,
                                     &(struct zk_version){.zxid = zxid, .node = path});

    if (place == 0) {
        model->failed = true;
        return NULL;
    }
    if (model->places.at[path].children == 0) {
        model->places.at[path].first_children = place;
    }
    model->places.at[path].children = place;
    return (struct zk_model_children *)(void *)zk_version_at(&model->children, place);
}

/* The version at `zxid`. Successive reads of a node mostly go forward in time by one version or
 * none, so start where the last search ended. */
static uint32_t version_near(const struct zk_versions *versions, uint32_t newest, uint32_t *seen,
                             int64_t zxid)
{
    uint32_t place = *seen;

    if (place != 0 && zk_version_at(versions, place)->zxid <= zxid) {
        for (uint32_t steps = 0; steps < NEAR_STEPS; steps++) {
            uint32_t after = zk_version_at(versions, place)->after;

            if (after == 0 || zk_version_at(versions, after)->zxid > zxid) {
                *seen = place;
                return place;
            }
            place = after;
        }
    }
    *seen = zk_versions_seek(versions, newest, zxid);
    return *seen;
}

const struct zk_model_node *zk_model_node_at(const struct zk_model *model, uint32_t path,
                                             int64_t zxid)
{
    struct zk_place *entry = &model->places.at[path];
    uint32_t place = version_near(&model->nodes, entry->node, &entry->seen_node, zxid);
    const struct zk_model_node *node =
        (const struct zk_model_node *)(const void *)zk_version_at(&model->nodes, place);

    return node->there ? node : NULL;
}

const struct zk_model_children *zk_model_children_at(const struct zk_model *model, uint32_t path,
                                                     int64_t zxid)
{
    struct zk_place *entry = &model->places.at[path];
    uint32_t place = version_near(&model->children, entry->children, &entry->seen_children, zxid);

    return (const struct zk_model_children *)(const void *)zk_version_at(&model->children, place);
}

/* The version after `at`; 0 if there is none. `first` is the oldest version. */
static uint32_t version_after(const struct zk_versions *versions, uint32_t first, uint32_t newest,
                              uint32_t at)
{
    if (newest == 0) {
        return 0;
    }
    return at == 0 ? first : zk_version_at(versions, at)->after;
}

static bool is_change(const struct zk_model_node *node, enum zk_model_change change, int64_t mzxid)
{
    switch (change) {
    case ZK_MODEL_ANY:
        return true;
    case ZK_MODEL_DATA:
        return !node->there || node->mzxid != mzxid;
    case ZK_MODEL_CREATION:
        return node->there;
    case ZK_MODEL_CHILDREN:
        return !node->there;
    }
    UNREACHABLE();
}

int64_t zk_model_next(const struct zk_model *model, uint32_t path, enum zk_model_change change,
                      int64_t zxid)
{
    const struct zk_place *entry = &model->places.at[path];
    const struct zk_model_node *now = zk_model_node_at(model, path, zxid);
    uint32_t place = version_after(&model->nodes, entry->first_node, entry->node, entry->seen_node);
    int64_t next = INT64_MAX;

    while (place != 0) {
        const struct zk_model_node *node =
            (const struct zk_model_node *)(const void *)zk_version_at(&model->nodes, place);

        if (is_change(node, change, now == NULL ? 0 : now->mzxid)) {
            next = node->version.zxid;
            break;
        }
        place = node->version.after;
    }
    if (change == ZK_MODEL_ANY || change == ZK_MODEL_CHILDREN) {
        (void)zk_model_children_at(model, path, zxid);
        place = version_after(&model->children, entry->first_children, entry->children,
                              entry->seen_children);
        if (place != 0 && zk_version_at(&model->children, place)->zxid < next) {
            next = zk_version_at(&model->children, place)->zxid;
        }
    }
    return next;
}

bool zk_model_stat(const struct zk_model *model, uint32_t place, int64_t zxid, struct zk_stat *stat)
{
    const struct zk_model_node *node = zk_model_node_at(model, place, zxid);
    const struct zk_model_children *children;

    if (node == NULL) {
        return false;
    }
    children = zk_model_children_at(model, place, zxid);
    *stat = (struct zk_stat){
        .czxid = node->czxid,
        .mzxid = node->mzxid,
        .ctime = node->ctime,
        .mtime = node->mtime,
        .version = node->data_version,
        .cversion = (int32_t)(2u * (uint32_t)children->creates - children->count),
        .aversion = node->acl_version,
        .ephemeral_owner = node->owner,
        .data_length = (int32_t)node->length,
        .num_children = (int32_t)children->count,
        .pzxid = children->pzxid,
    };
    return true;
}

/* ---- creation and deletion ---- */

static void plant(struct zk_model *model, const char *text, uint32_t child_count)
{
    uint32_t path = zk_places_number(&model->places, span_text(text));
    struct zk_model_node *node = path == 0 ? NULL : node_change(model, path, 0);
    struct zk_model_children *children = node == NULL ? NULL : children_change(model, path, 0);

    if (children != NULL) {
        node->there = true;
        node->data = hash_bytes(span_make("", 0), 0);
        node->acl = ZK_MODEL_ACL_OPEN;
        children->count = child_count;
        children->names = child_count == 1 ? zk_model_name_hash(span_text("zookeeper")) : 0;
    }
}

void zk_model_init(struct zk_model *model, struct mem *mem)
{
    *model = (struct zk_model){.mem = mem, .owned_count = 1};
    map_init(&model->sessions, mem, 0);
    model->failed = !zk_places_init(&model->places, mem) ||
                    !zk_versions_init(&model->nodes, mem, sizeof(struct zk_model_node)) ||
                    !zk_versions_init(&model->children, mem, sizeof(struct zk_model_children));
    if (!model->failed) {
        plant(model, "/", 1);
        plant(model, "/zookeeper", 2);
        plant(model, "/zookeeper/quota", 0);
        plant(model, "/zookeeper/config", 0);
    }
}

void zk_model_drop(struct zk_model *model)
{
    zk_places_drop(&model->places);
    zk_versions_drop(&model->nodes);
    zk_versions_drop(&model->children);
    mem_put(model->mem, model->owned, model->owned_room * sizeof(*model->owned));
    map_drop(&model->sessions);
}

struct zk_model_mark zk_model_mark(const struct zk_model *model)
{
    return (struct zk_model_mark){.nodes = model->nodes.count, .children = model->children.count};
}

void zk_model_undo(struct zk_model *model, struct zk_model_mark mark)
{
    for (uint32_t i = model->nodes.count; i-- > mark.nodes;) {
        const struct zk_version *version = zk_version_at(&model->nodes, i);

        model->places.at[version->node].node = version->before;
        model->places.at[version->node].seen_node = 0;
    }
    for (uint32_t i = model->children.count; i-- > mark.children;) {
        const struct zk_version *version = zk_version_at(&model->children, i);

        model->places.at[version->node].children = version->before;
        model->places.at[version->node].seen_children = 0;
    }
    zk_versions_cut(&model->nodes, mark.nodes);
    zk_versions_cut(&model->children, mark.children);
}

/* ---- operations ---- */

/* `path` followed by the number of children that were created in its parent so far. */
static struct span path_numbered(struct zk_model *model, struct span path, int32_t number)
{
    char digits[24];
    struct text text;
    uint8_t *at;

    text_init(&text, digits, sizeof(digits));
    text_padded(&text, number, SEQUENCE_DIGITS);
    at = mem_get(model->mem, path.len + text.len);
    if (at == NULL) {
        model->failed = true;
        return path;
    }
    memcpy(at, path.at, path.len);
    memcpy(at + path.len, text.at, text.len);
    return span_make(at, path.len + text.len);
}

static void own(struct zk_model *model, int64_t session, uint32_t path, int64_t czxid)
{
    void *first = map_find(&model->sessions, (uint64_t)session);

    /* A multi can create an ephemeral node, delete it, and create it again. */
    for (uint32_t i = (uint32_t)(uintptr_t)first; i != 0 && model->owned[i].czxid == czxid;
         i = model->owned[i].next) {
        if (model->owned[i].path == path) {
            return;
        }
    }
    if (!mem_reserve(model->mem, &model->owned, &model->owned_room, model->owned_count,
                     sizeof(*model->owned))) {
        model->failed = true;
        return;
    }
    model->owned[model->owned_count] =
        (struct zk_model_owned){.path = path, .next = (uint32_t)(uintptr_t)first, .czxid = czxid};
    if (map_put(&model->sessions, (uint64_t)session, (void *)(uintptr_t)model->owned_count) !=
        ERR_OK) {
        model->failed = true;
    }
    model->owned_count++;
}

/* A child was created (+1) or deleted (-1). */
static void parent_change(struct zk_model *model, uint32_t parent, uint32_t child, int64_t zxid)
{
    struct zk_model_children *children = children_change(model, parent, zxid);
    uint64_t hash = zk_model_name_hash(zk_places_name(model->places.at[child].path));
    bool came = node_newest(model, child) != NULL;

    if (children == NULL) {
        return;
    }
    children->pzxid = zxid;
    children->creates = (int32_t)((uint32_t)children->creates + (came ? 1u : 0u));
    children->count += came ? 1u : UINT32_MAX;
    children->names += came ? hash : 0 - hash;
}

static void create(struct zk_model *model, const struct zk_moment *moment,
                   const struct zk_part *part, uint32_t path)
{
    bool ephemeral = part->op == OP_CREATE || part->op == OP_CREATE2
                         ? part->flags == MODE_EPHEMERAL || part->flags == MODE_EPHEMERAL_SEQUENTIAL
                         : false;
    struct zk_model_node *node = node_change(model, path, moment->zxid);
    struct zk_model_children *children = children_change(model, path, moment->zxid);

    if (node == NULL || children == NULL) {
        return;
    }
    *node = (struct zk_model_node){
        .version = node->version,
        .there = true,
        .length = part->length,
        .czxid = moment->zxid,
        .mzxid = moment->zxid,
        .ctime = moment->time_ms,
        .mtime = moment->time_ms,
        .owner = ephemeral ? moment->session : 0,
        .ttl_ms = part->op == OP_CREATE_CONTAINER ? -1 : part->ttl_ms,
        .data = part->data,
        .acl = part->acl,
    };
    *children = (struct zk_model_children){.version = children->version, .pzxid = moment->zxid};
    if (ephemeral) {
        own(model, moment->session, path, moment->zxid);
    }
    parent_change(model, zk_places_above(&model->places, path), path, moment->zxid);
}

static bool is_sequential(int32_t flags)
{
    return flags == MODE_PERSISTENT_SEQUENTIAL || flags == MODE_EPHEMERAL_SEQUENTIAL ||
           flags == MODE_PERSISTENT_SEQUENTIAL_TTL;
}

static int32_t do_create(struct zk_model *model, const struct zk_moment *moment,
                         struct zk_part *part)
{
    uint32_t above = zk_places_above(&model->places, zk_model_place(model, part));
    const struct zk_model_node *parent = above == 0 ? NULL : node_newest(model, above);

    if (parent == NULL) {
        return ZK_NONODE;
    }
    if (is_sequential(part->flags)) {
        part->path = path_numbered(model, part->path, children_newest(model, above)->creates);
        part->place = zk_places_number(&model->places, part->path);
    }
    if (part->place != 0 && node_newest(model, part->place) != NULL) {
        return ZK_NODEEXISTS;
    }
    if (parent->owner != 0) {
        return ZK_NOCHILDRENFOREPHEMERALS;
    }
    if (part->place != 0) {
        create(model, moment, part, part->place);
    }
    return ZK_OK;
}

/* Servers delete containers and TTL nodes, but only unused ones. A TTL node is unused if it has not
 * been written for longer than its TTL. A container is unused if it has lost its last child, or is
 * old and never had one. Times are the leaders' timestamps in the transactions. */
static bool is_unused(const struct zk_model *model, const struct zk_moment *moment, uint32_t path)
{
    const struct zk_model_node *node = node_newest(model, path);
    int64_t age_ms = moment->time_ms - node->mtime;

    if (moment->time_ms == -1 || node->mtime == -1) {
        return node->ttl_ms != 0;
    }
    if (node->ttl_ms < 0) {
        return children_newest(model, path)->creates > 0 ||
               (model->unused_ms > 0 && age_ms > model->unused_ms);
    }
    return node->ttl_ms > 0 && age_ms > node->ttl_ms;
}

static int32_t do_delete(struct zk_model *model, const struct zk_moment *moment, uint32_t path)
{
    struct zk_model_node *gone;

    if (children_newest(model, path)->count > 0) {
        return ZK_NOTEMPTY;
    }
    gone = node_change(model, path, moment->zxid);
    if (gone != NULL) {
        gone->there = false;
        parent_change(model, zk_places_above(&model->places, path), path, moment->zxid);
    }
    return ZK_OK;
}

/* The next version number: -1 is skipped, since it means any. */
static int32_t version_next(int32_t version)
{
    return version == -2 ? 0 : (int32_t)((uint32_t)version + 1u);
}

static int32_t do_set_data(struct zk_model *model, const struct zk_moment *moment,
                           const struct zk_part *part, uint32_t path)
{
    struct zk_model_node *node = node_change(model, path, moment->zxid);

    if (node != NULL) {
        node->data = part->data;
        node->length = part->length;
        node->data_version = version_next(node->data_version);
        node->mzxid = moment->zxid;
        node->mtime = moment->time_ms;
    }
    return ZK_OK;
}

static int32_t do_set_acl(struct zk_model *model, const struct zk_moment *moment,
                          const struct zk_part *part, uint32_t path)
{
    struct zk_model_node *node = node_change(model, path, moment->zxid);

    if (node != NULL) {
        node->acl = part->acl;
        node->acl_version = version_next(node->acl_version);
    }
    return ZK_OK;
}

uint32_t zk_model_place(struct zk_model *model, struct zk_part *part)
{
    if (part->place == 0 && part->path.len > 0) {
        part->place = zk_places_number(&model->places, part->path);
    }
    return part->place;
}

int32_t zk_model_do(struct zk_model *model, const struct zk_moment *moment, struct zk_part *part)
{
    const struct zk_model_node *node;
    uint32_t path;

    if (zk_model_has_failed(model)) {
        return ZK_SYSTEMERROR;
    }
    if (part->op == OP_CREATE || part->op == OP_CREATE2 || part->op == OP_CREATE_CONTAINER ||
        part->op == OP_CREATE_TTL) {
        return do_create(model, moment, part);
    }
    path = zk_model_place(model, part);
    node = path == 0 ? NULL : node_newest(model, path);
    if (node == NULL) {
        return ZK_NONODE;
    }
    if (part->version != -1 &&
        part->version != (part->op == OP_SET_ACL ? node->acl_version : node->data_version)) {
        return ZK_BADVERSION;
    }
    switch (part->op) {
    case OP_DELETE_CONTAINER:
        if (!is_unused(model, moment, path)) {
            return ZK_BADVERSION;
        }
        return do_delete(model, moment, path);
    case OP_DELETE:
        return do_delete(model, moment, path);
    case OP_SET_DATA:
        return do_set_data(model, moment, part, path);
    case OP_SET_ACL:
        return do_set_acl(model, moment, part, path);
    case OP_CHECK:
        return ZK_OK;
    default:
        return ZK_UNIMPLEMENTED;
    }
}

/* ---- sessions ---- */

uint32_t zk_model_close(struct zk_model *model, const struct zk_moment *moment)
{
    uint32_t place = (uint32_t)(uintptr_t)map_find(&model->sessions, (uint64_t)moment->session);
    uint32_t count = 0;

    while (place != 0 && !zk_model_has_failed(model)) {
        const struct zk_model_owned owned = model->owned[place];
        const struct zk_model_node *node = node_newest(model, owned.path);

        if (node != NULL && node->czxid == owned.czxid && node->owner == moment->session) {
            (void)do_delete(model, moment, owned.path);
            count++;
        }
        place = owned.next;
    }
    return count;
}

uint32_t zk_model_ephemerals(const struct zk_model *model, const struct zk_moment *moment,
                             struct span prefix, uint64_t *names)
{
    uint32_t place = (uint32_t)(uintptr_t)map_find(&model->sessions, (uint64_t)moment->session);
    uint32_t count = 0;

    *names = 0;
    for (; place != 0; place = model->owned[place].next) {
        struct span path = model->places.at[model->owned[place].path].path;
        const struct zk_model_node *node =
            zk_model_node_at(model, model->owned[place].path, moment->zxid);

        if (node != NULL && node->czxid == model->owned[place].czxid &&
            node->owner == moment->session && path.len >= prefix.len &&
            span_equal(span_make(path.at, prefix.len), prefix)) {
            *names += zk_model_name_hash(path);
            count++;
        }
    }
    return count;
}
