/* connections_values.c - large values that replies share.
 *
 * When many clients read one large node, the server keeps one copy of it, and sends each client a
 * piece whenever the last one has drained. A long list of children is such a value too: it is
 * filled in slices, and the replies that contain it are held until it is complete. */
#include "base/ensure.h"
#include "base/hash.h"
#include "protocol/connections/connections_internal.h"

void connections_values_init(struct connections *connections)
{
    map_init(&connections->values.by_key, connections->mem, connections->seed);
}

/* Write what identifies this version of the value, and return its key. Below /zookeeper, data can
 * change without a zxid, so the key is 0. */
static uint64_t value_name(const struct connections *connections, const struct reply_value *wanted,
                           struct bytes *name)
{
    bytes_bool(name, wanted->names);
    bytes_i64(name, wanted->names ? node_pzxid(wanted->node) : wanted->node->mzxid);
    bytes_u64(name, wanted->len);
    bytes_raw(name, wanted->path.at, wanted->path.len);
    return name->failed || (wanted->node->flags & NODE_UNDIGESTED) != 0
               ? 0
               : hash_bytes(bytes_span(name), connections->seed) | 1u;
}

struct shared_value *connections_value_find(struct connections *connections,
                                            const struct reply_value *wanted, struct fx *fx)
{
    struct bytes *name = fx_out(fx);
    struct shared_value *value =
        map_find(&connections->values.by_key, value_name(connections, wanted, name));

    if (value == NULL || !span_equal(bytes_span(&value->name), bytes_span(name))) {
        return NULL;
    }
    value->refs++;
    return value;
}

void connections_value_release(struct connections *connections, struct shared_value *value)
{
    ENSURE(value->refs > 0);
    if (--value->refs > 0) {
        return;
    }
    if (value->key != 0) {
        (void)map_take(&connections->values.by_key, value->key);
    }
    ENSURE(connections->unread.bytes >= value->len);
    connections->unread.bytes -= value->len;
    mem_put(connections->mem, value->bytes.at, value->bytes.room);
    bytes_drop(&value->name);
    mem_put(connections->mem, value, sizeof(*value));
}

struct shared_value *connections_value_make(struct connections *connections,
                                            const struct reply_value *wanted, bool sliced)
{
    struct map *by_key = &connections->values.by_key;
    struct shared_value *value = mem_get_zero(connections->mem, sizeof(*value));
    uint8_t *buffer = value == NULL ? NULL : mem_get(connections->mem, wanted->len);
    uint64_t key;

    if (buffer == NULL) {
        mem_put(connections->mem, value, sizeof(*value));
        return NULL;
    }
    *value = (struct shared_value){
        .refs = 1,
        .len = wanted->len,
        .bytes = {.mem = connections->mem, .at = buffer, .room = wanted->len}};
    connections->unread.bytes += value->len;
    bytes_init(&value->name, connections->mem);
    key = value_name(connections, wanted, &value->name);
    if (key != 0 && map_find(by_key, key) == NULL && map_put(by_key, key, value) == ERR_OK) {
        value->key = key;
    }
    if (sliced) {
        value->refs++;
        connections->values.listed = value;
        tree_listing_begin(connections->role.tree, wanted->node, &value->bytes);
    } else {
        reply_put_value(wanted, &value->bytes);
    }
    return value;
}

static void values_end_listing(struct connections *connections)
{
    if (connections->values.listed != NULL) {
        connections_value_release(connections, connections->values.listed);
        connections->values.listed = NULL;
    }
    list_move(&connections->work.turns, &connections->work.listers);
}

void connections_listing_continue(struct connections *connections)
{
    const struct tree *tree = connections->role.tree;
    const struct shared_value *value = connections->values.listed;
    uint64_t most = connections_work_slice(connections, 2u * WORK_NAME);

    connections_work_add(connections, tree_listing_continue(tree, most) * WORK_NAME);
    if (!tree_is_listing(tree)) {
        ENSURE(value == NULL || value->bytes.len == value->len);
        values_end_listing(connections);
    }
}

void connections_listing_abandon(struct connections *connections)
{
    if (connections->values.listed != NULL) {
        ENSURE(connections->values.listed->refs == 1);
        tree_listing_abandon(connections->role.tree);
    }
    values_end_listing(connections);
}

void connections_values_drop(struct connections *connections)
{
    values_end_listing(connections);
    map_drop(&connections->values.by_key);
}
