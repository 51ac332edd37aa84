#include "tree/tree.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "tree/digest.h"
#include "tree/path.h"
#include "tree/quota.h"
#include "tree/state.h"

#define TREE_PREFETCH 32u /* batch size: the CPU cannot overlap more prefetches */

/* -- nodes -- */

/* Keep the totals of all ancestors, so that quotas and getAllChildrenNumber need no traversal. */
static void tree_count_above(const struct node *node, int32_t count, int64_t bytes)
{
    for (struct node *above = node->parent; above != NULL; above = above->parent) {
        above->more->below_count += (uint32_t)count;
        above->more->below_bytes += (uint64_t)bytes;
    }
}

static struct tree_size tree_node_size(const struct node *node, size_t path_len)
{
    return tree_size_of(node_kind(node), path_len + node->data_len + node_acl(node).raw.len);
}

/* The node's data or ACL has got another length. */
static void tree_resize(struct tree *tree, const struct node *node, size_t before, size_t after)
{
    const enum node_kind kind = node_kind(node);

    tree->size = tree_size_plus(tree->size, tree_size_of(kind, after));
    tree->size = tree_size_minus(tree->size, tree_size_of(kind, before));
}

static void tree_link_child(struct node *parent, struct node *node)
{
    struct node_more *more = parent->more;

    if (more->first_child == NULL) {
        more->first_child = node;
    } else {
        node->prev = more->first_child->prev;
        node->prev->next = node;
    }
    more->first_child->prev = node; /* the oldest child links to the youngest */
    more->child_count++;
    more->name_bytes += node_name(node).len;
    node->parent = parent;
    tree_count_above(node, 1, node->data_len);
    listing_add_node(node);
}

static void tree_unlink_child(struct node *parent, struct node *node)
{
    struct node_more *more = parent->more;

    if (more->first_child == node) {
        more->first_child = node->next;
    } else {
        node->prev->next = node->next;
    }
    if (node->next != NULL) {
        node->next->prev = node->prev;
    } else if (more->first_child != NULL) {
        more->first_child->prev = node->prev;
    }
    more->child_count--;
    more->name_bytes -= node_name(node).len;
    tree_count_above(node, -1, -(int64_t)node->data_len);
}

static bool tree_is_digested(const struct tree *tree, const struct node *node)
{
    return !tree->options.digest_off && (node->flags & NODE_UNDIGESTED) == 0;
}

static void tree_set_crc(struct tree *tree, struct node *node, uint32_t crc)
{
    tree->digest -= node->crc;
    tree->digest += crc;
    node->crc = crc;
}

void tree_stat_begin(struct tree *tree, struct node *node, struct stat_stored *was)
{
    tree_before_change(tree, node);
    node_stat_stored(node, was);
}

void tree_stat_end(struct tree *tree, struct node *node, const struct stat_stored *was)
{
    if (tree_is_digested(tree, node)) {
        struct stat_stored is;

        node_stat_stored(node, &is);
        tree_set_crc(tree, node, digest_restat(node->crc, was, &is));
    }
}

uint32_t tree_text_crc(const struct tree *tree, const struct node *node, struct span path,
                       struct txn_data data)
{
    if (data.shared != NULL && data.shared->has_crc) {
        return data.shared->text_crc;
    }
    return tree_is_digested(tree, node) ? digest_text(path, data.span) : 0;
}

void tree_set_text_crc(struct tree *tree, struct node *node, uint32_t text_crc)
{
    if (tree_is_digested(tree, node)) {
        struct stat_stored stat;

        node_stat_stored(node, &stat);
        tree_set_crc(tree, node, digest_finish(text_crc, &stat));
    }
}

void tree_update_text(struct tree *tree, struct node *node, struct span path)
{
    struct txn_data data = {.span = node_data(node)};

    tree_set_text_crc(tree, node, tree_text_crc(tree, node, path, data));
}

/* Link the node into the list of its owner or its kind. */
static void tree_link_lead(struct tree *tree, struct node *node, struct tree_session *session)
{
    if (session != NULL) {
        list_push(&session->ephemerals, node_link(node));
        session->ephemeral_count++;
        tree->ephemeral_count++;
    } else if (node_kind(node) == NODE_CONTAINER) {
        list_push(&tree->containers, node_link(node));
    } else if (node_kind(node) == NODE_TTL) {
        list_push(&tree->ttls, node_link(node));
    }
}

/* The fallible steps before a node is linked. *session is set to its owner, or NULL. */
static enum err tree_prepare_node(struct tree *tree, const struct tree_new_node *new_node,
                                  struct node *node, struct tree_session **session)
{
    *session = NULL;
    if (new_node->parent != NULL && node_need_more(tree->mem, new_node->parent) != ERR_OK) {
        return ERR_MEMORY;
    }
    if (node_kind(node) == NODE_EPHEMERAL &&
        tree_session_make(tree, node_owner(node), session) != ERR_OK) {
        return ERR_MEMORY;
    }
    if (acl_table_use(&tree->acls, new_node->acl, &node->acl) == ERR_OK) {
        if (index_put(&tree->index, node->hash, node) == ERR_OK) {
            return ERR_OK;
        }
        acl_table_release(&tree->acls, node->acl);
    }
    if (*session != NULL) {
        tree_session_forget(tree, *session);
    }
    return ERR_MEMORY;
}

enum err tree_add_node(struct tree *tree, const struct tree_new_node *new_node, struct node **added)
{
    struct tree_session *session;
    struct node *node = node_make(tree, new_node);

    if (node == NULL) {
        return ERR_MEMORY;
    }
    if (tree_prepare_node(tree, new_node, node, &session) != ERR_OK) {
        node_free(tree->mem, node);
        return ERR_MEMORY;
    }
    if ((node->flags & NODE_LINKED) != 0) {
        tree_link_lead(tree, node, session);
    }
    if (new_node->parent == NULL) {
        ENSURE(tree->root == NULL && new_node->path.len == 0);
        tree->root = node;
    } else {
        tree_link_child(new_node->parent, node);
    }
    tree->data_bytes += new_node->path.len + node->data_len;
    tree->size = tree_size_plus(tree->size, tree_node_size(node, new_node->path.len));
    tree_set_text_crc(tree, node, tree_text_crc(tree, node, new_node->path, new_node->data));
    if (quota_is_limits(tree, node)) {
        tree->quota_count++;
    }
    *added = node;
    return ERR_OK;
}

/* A node without children. */
static void tree_remove_leaf(struct tree *tree, struct node *node)
{
    const size_t path_len = node_path_len(node);

    ENSURE(node_child_count(node) == 0 && node_first_child(node) == NULL);
    tree_before_change(tree, node);
    walk_skip_node(tree, node);
    if (quota_is_limits(tree, node)) {
        tree->quota_count--;
    }
    tree->digest -= node->crc;
    tree->data_bytes -= path_len + node->data_len;
    tree->size = tree_size_minus(tree->size, tree_node_size(node, path_len));
    index_take(&tree->index, node->hash, node);
    if (node->parent != NULL) {
        if (node->parent == tree->listing.parent) {
            listing_remove_node(tree, node);
        }
        tree_unlink_child(node->parent, node);
    } else {
        tree->root = NULL;
    }
    if ((node->flags & NODE_LINKED) != 0) {
        list_take(node_link(node));
    }
    if (node_kind(node) == NODE_EPHEMERAL) {
        struct tree_session *session = tree_session_get(tree, node_owner(node));

        ENSURE(session != NULL && session->ephemeral_count > 0);
        session->ephemeral_count--;
        tree->ephemeral_count--;
        tree_session_forget(tree, session);
    }
    acl_table_release(&tree->acls, node->acl);
    node_free(tree->mem, node);
}

static struct node *tree_first_leaf(struct node *node)
{
    while (node_first_child(node) != NULL) {
        node = node->more->first_child;
    }
    return node;
}

void tree_remove_node(struct tree *tree, struct node *node)
{
    struct node *leaf;

    do {
        leaf = tree_first_leaf(node);
        while (leaf != node && node_first_child(leaf) == NULL) {
            struct node *parent = leaf->parent;

            ENSURE(parent != NULL); /* below `node`, which is not the leaf */
            tree_remove_leaf(tree, leaf);
            leaf = parent;
        }
    } while (leaf != node || node_first_child(node) != NULL);
    tree_remove_leaf(tree, node);
}

enum err tree_replace_data(struct tree *tree, struct node *node, struct txn_data data)
{
    size_t len_before = node->data_len;
    uint8_t *fresh;

    if (node_room_for(tree->mem, node, data, &fresh) != ERR_OK) {
        return ERR_MEMORY;
    }
    tree_before_change(tree, node);
    node_set_data(tree->mem, node, data, fresh);
    tree->data_bytes += data.span.len;
    tree->data_bytes -= len_before;
    if (data.span.len != len_before) {
        tree_count_above(node, 0, (int64_t)data.span.len - (int64_t)len_before);
        tree_resize(tree, node, len_before, data.span.len);
    }
    return ERR_OK;
}

void tree_replace_acl(struct tree *tree, struct node *node, struct acl_entry *entry)
{
    tree_resize(tree, node, node_acl(node).raw.len, acl_entry_list(entry).raw.len);
    acl_table_release(&tree->acls, node->acl);
    node->acl = entry;
}

/* -- making and dropping -- */

struct tree *tree_make_bare(struct mem *mem, const struct tree_options *options)
{
    struct tree *tree = mem_get_zero(mem, sizeof(*tree));

    if (tree == NULL) {
        return NULL;
    }
    tree->mem = mem;
    tree->options = *options;
    if (index_init(&tree->index, mem, options->hash_seed) != ERR_OK) {
        mem_put(mem, tree, sizeof(*tree));
        return NULL;
    }
    acl_table_init(&tree->acls, mem, options->hash_seed);
    sorted_init(&tree->sessions, mem);
    list_init(&tree->containers);
    list_init(&tree->ttls);
    bytes_init(&tree->scratch, mem);
    return tree;
}

/* One of the nodes that exist from the start: every field of its stat is 0. */
static enum err tree_add_special(struct tree *tree, const char *path, struct acl_list acl)
{
    struct tree_new_node new_node = {.path = span_text(path), .acl = acl};
    struct span parent;
    struct node *node;

    if (path_split(new_node.path, &parent, &new_node.name)) {
        new_node.parent = tree_find_mutable(tree, parent);
    }
    new_node.hash = index_hash(&tree->index, new_node.path);
    if (span_is(new_node.path, PATH_CONFIG)) {
        new_node.stat.aversion = -1;
    }
    return tree_add_node(tree, &new_node, &node);
}

struct tree *tree_make(struct mem *mem, const struct tree_options *options)
{
    struct acl_list open = {.is_null = true};
    struct tree *tree = tree_make_bare(mem, options);

    if (tree == NULL) {
        return NULL;
    }
    /* The order is Apache's, so that a first snapshot is byte for byte the same. */
    if (tree_add_special(tree, "", open) != ERR_OK ||
        tree_add_special(tree, PATH_ZOOKEEPER, open) != ERR_OK ||
        tree_add_special(tree, PATH_CONFIG, acl_world_read()) != ERR_OK ||
        tree_add_special(tree, PATH_QUOTA, open) != ERR_OK) {
        tree_drop(tree);
        return NULL;
    }
    return tree;
}

/* Free the first leaf at or below `node`, and return the next node. There is no bookkeeping,
 * because the whole tree is being freed. */
static struct node *tree_drop_node(struct tree *tree, struct node *node)
{
    struct node *leaf = tree_first_leaf(node);
    struct node *next = leaf->next != NULL ? leaf->next : leaf->parent;

    if (leaf->parent != NULL) {
        leaf->parent->more->first_child = leaf->next;
    }
    node_free(tree->mem, leaf);
    return next;
}

static void tree_drop_rest(struct tree *tree)
{
    struct mem *mem = tree->mem;
    uint64_t key = 0;
    void *value;

    while (sorted_seek(&tree->sessions, 0, &key, &value)) {
        (void)sorted_take(&tree->sessions, key);
        mem_put(mem, value, sizeof(struct tree_session));
    }
    sorted_drop(&tree->sessions);
    acl_table_drop(&tree->acls);
    index_drop(&tree->index);
    bytes_drop(&tree->scratch);
    mem_put(mem, tree, sizeof(*tree));
}

bool tree_drop_some(struct tree *tree, uint64_t nodes)
{
    walk_cut_off(tree);
    if (tree->root != NULL) {
        tree->dropping = tree->root;
        tree->root = NULL;
    }
    for (; nodes > 0 && tree->dropping != NULL; nodes--) {
        tree->dropping = tree_drop_node(tree, tree->dropping);
    }
    if (tree->dropping != NULL) {
        return false;
    }
    tree_drop_rest(tree);
    return true;
}

void tree_drop(struct tree *tree)
{
    if (tree != NULL) {
        ENSURE(tree_drop_some(tree, UINT64_MAX));
    }
}

/* -- queries -- */

/* Compare from the end upwards: names differ sooner than the ancestors do. */
bool tree_is_at(const struct node *node, struct span path)
{
    size_t end = path.len;

    for (; node->parent != NULL; node = node->parent) {
        struct span name = node_name(node);

        if (end < name.len + 1 || memcmp(path.at + end - name.len, name.at, name.len) != 0) {
            return false;
        }
        end -= name.len + 1;
        if (path.at[end] != '/') {
            return false;
        }
    }
    return end == 0;
}

struct node *tree_look_up(const struct tree *tree, struct span path, uint32_t hash)
{
    struct index_search search;
    struct node *node = index_first(&tree->index, hash, &search);

    while (node != NULL && !tree_is_at(node, path)) {
        node = index_next(&tree->index, &search);
    }
    return node;
}

struct node *tree_find_mutable(const struct tree *tree, struct span path)
{
    path = path_canonical(path);
    return tree_look_up(tree, path, index_hash(&tree->index, path));
}

const struct node *tree_find(const struct tree *tree, struct span path)
{
    return tree_find_mutable(tree, path);
}

/* Touch enough addresses to cover the node regardless of its cache-line alignment. */
static void tree_prefetch_node(const struct node *node)
{
    __builtin_prefetch(node);
    __builtin_prefetch(&node->mtime);
    __builtin_prefetch(node->tail + sizeof(uint64_t));
}

/* In rounds, since addresses depend on each other: first the buckets, then the nodes, then their
 * parents, whose names are compared as well. */
void tree_prefetch(const struct tree *tree, const struct span *paths, uint32_t count)
{
    uint32_t hashes[TREE_PREFETCH];
    const struct node *nodes[TREE_PREFETCH];

    while (count > 0) {
        uint32_t some = MIN(count, TREE_PREFETCH);

        for (uint32_t i = 0; i < some; i++) {
            hashes[i] = index_hash(&tree->index, path_canonical(paths[i]));
            index_prefetch(&tree->index, hashes[i]);
        }
        for (uint32_t i = 0; i < some; i++) {
            struct index_search search;

            nodes[i] = index_first(&tree->index, hashes[i], &search);
            if (nodes[i] != NULL) {
                tree_prefetch_node(nodes[i]);
            }
        }
        for (uint32_t i = 0; i < some; i++) {
            if (nodes[i] != NULL && nodes[i]->parent != NULL) {
                tree_prefetch_node(nodes[i]->parent);
            }
        }
        paths += some;
        count -= some;
    }
}

uint64_t tree_node_count(const struct tree *tree)
{
    return tree->index.count;
}

uint64_t tree_ephemeral_count(const struct tree *tree)
{
    return tree->ephemeral_count;
}

uint64_t tree_data_bytes(const struct tree *tree)
{
    return tree->data_bytes;
}

struct tree_size tree_get_size(const struct tree *tree)
{
    return tree->size;
}

enum node_kind tree_kind_of_owner(const struct tree *tree, int64_t owner)
{
    return node_kind_of_owner(owner, tree->options.extended_types, tree->options.emulate_353);
}

int64_t tree_zxid(const struct tree *tree)
{
    return tree->zxid;
}

void tree_set_zxid(struct tree *tree, int64_t zxid)
{
    tree->zxid = zxid;
}

uint64_t tree_digest(const struct tree *tree)
{
    return tree->digest;
}

const struct node *tree_next(const struct node *top, const struct node *node)
{
    if (node_first_child(node) != NULL) {
        return node_first_child(node);
    }
    while (node != top && node->next == NULL) {
        node = node->parent;
    }
    return node == top ? NULL : node->next;
}

/* -- the configuration node -- */

enum err tree_set_config(struct tree *tree, struct span text, int64_t version, int64_t now_ms)
{
    struct span path = span_text(PATH_CONFIG);
    struct node *node = tree_find_mutable(tree, path);
    enum err err = ERR_OK;

    if (tree_find_mutable(tree, span_text(PATH_ZOOKEEPER)) == NULL) {
        err = tree_add_special(tree, PATH_ZOOKEEPER, (struct acl_list){.is_null = true});
    }
    if (err == ERR_OK && node == NULL) {
        err = tree_add_special(tree, PATH_CONFIG, acl_world_read());
    }
    if (err != ERR_OK) {
        return err;
    }
    node = tree_find_mutable(tree, path);
    ENSURE(node != NULL);
    err = tree_replace_data(tree, node, (struct txn_data){.span = text});
    if (err == ERR_OK) {
        node->mzxid = version;
        node->mtime = now_ms;
        node->version = -1;
        tree_update_text(tree, node, path);
    }
    return err;
}

const struct acl_entry *tree_next_acl(const struct tree *tree, const struct acl_entry *entry)
{
    struct list *link = entry == NULL ? tree->acls.entries.next : entry->link.next;

    return link == &tree->acls.entries ? NULL : LIST_ITEM(link, struct acl_entry, link);
}

uint64_t tree_count_acl_scheme(const struct tree *tree, const char *scheme)
{
    uint64_t count = 0;

    for (const struct acl_entry *entry = tree_next_acl(tree, NULL); entry != NULL;
         entry = tree_next_acl(tree, entry)) {
        struct acl_list list = acl_entry_list(entry);
        struct acl acl;
        bool found = false;

        while (!found && acl_next(&list, &acl)) {
            found = span_is(acl.scheme, scheme);
        }
        count += found ? entry->refs : 0;
    }
    return count;
}
