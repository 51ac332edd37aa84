/* state.h - the internals of a tree, private to tree/.
 *
 * Call tree_before_change before any change to a node that a snapshot would show, and
 * walk_save_session before such a change to a session (see walk.h). */
#ifndef TREE_STATE_H
#define TREE_STATE_H

#include "base/list.h"
#include "base/sorted.h"
#include "tree/image.h"
#include "tree/index.h"
#include "tree/quota.h"
#include "tree/size.h"
#include "tree/tree.h"

struct walk;

/* An entry of the session table, an owner of ephemerals, or (usually) both. */
struct tree_session {
    int64_t id;
    int32_t timeout_ms;
    bool known;    /* in the session table */
    uint8_t walks; /* one bit per walk */
    uint64_t ephemeral_count;
    struct list ephemerals; /* by age */
};

struct tree_listing {
    struct node *parent; /* NULL: there is none */
    struct node *next;
    uint32_t left;     /* names that it still needs */
    struct bytes *out; /* NULL: abandoned */
};

struct tree {
    struct mem *mem;
    struct tree_options options;
    struct index index;
    struct node *root; /* NULL only in a bare tree */
    struct acl_table acls;
    struct sorted sessions; /* id -> struct tree_session */
    uint64_t session_count; /* sessions with `known` set */
    struct list containers, ttls;
    uint64_t digest;
    int64_t zxid;
    uint64_t ephemeral_count;
    uint64_t data_bytes;
    struct tree_size size;
    uint64_t quota_count; /* nodes named zookeeper_limits below /zookeeper/quota */
    struct bytes scratch; /* paths of quota nodes */
    /* Walks by slot. Bit s of an object's `walks` field equals bit s of walk_polarity when walk s
     * is done with that object. Between walks this holds for every object; a new walk flips its
     * polarity bit. */
    struct walk *walk[IMAGE_WALKS];
    uint8_t walk_active;
    uint8_t walk_early;    /* walks that have not yet written the ACLs */
    uint8_t walk_given_up; /* walks that were abandoned before their end */
    uint8_t walk_polarity;
    struct tree_listing listing;
    struct node *dropping; /* cursor of tree_drop_some */
};

/* Save the current state for every walk that has not yet written the object. walk.c */
void walk_save_node(struct tree *tree, struct node *node);
void walk_save_session(struct tree *tree, struct tree_session *session);
/* `node` is about to be removed: walks that would visit it next skip it. walk.c */
void walk_skip_node(struct tree *tree, const struct node *node);

/* Call it before any change of `node` that an image would show. */
static inline void tree_before_change(struct tree *tree, struct node *node)
{
    if (((node->walks ^ tree->walk_polarity) & tree->walk_active) != 0) {
        walk_save_node(tree, node);
    }
}

/* The parameters of a new node. */
struct tree_new_node {
    struct node *parent; /* NULL for the root */
    struct span path;    /* canonical */
    struct span name;    /* its last part */
    uint32_t hash;
    struct txn_data data;
    struct acl_list acl;
    struct stat_stored stat;
};

/* Add a node that does not exist yet; its parent changes only its list of children.
 * Errors: ERR_MEMORY (nothing changed). */
enum err tree_add_node(struct tree *tree, const struct tree_new_node *new_node,
                       struct node **added);
/* Remove a node and everything below it; the caller updates the parent's stat. */
void tree_remove_node(struct tree *tree, struct node *node);
/* Replace the data; tree_update_text must follow. Errors: ERR_MEMORY (nothing changed). */
enum err tree_replace_data(struct tree *tree, struct node *node, struct txn_data data);
/* Give the node the reference `entry`, and release its old one. */
void tree_replace_acl(struct tree *tree, struct node *node, struct acl_entry *entry);
/* The node's data has changed, and maybe its stat: bring the digests up to date. `path` is the
 * node's (unused below /zookeeper/, where nothing is digested). */
void tree_update_text(struct tree *tree, struct node *node, struct span path);
/* The same in two halves, of which the first can precede the change. */
uint32_t tree_text_crc(const struct tree *tree, const struct node *node, struct span path,
                       struct txn_data data);
void tree_set_text_crc(struct tree *tree, struct node *node, uint32_t text_crc);
/* Call these two around a change of the node's stat alone; `was` is needed for the digest. */
void tree_stat_begin(struct tree *tree, struct node *node, struct stat_stored *was);
void tree_stat_end(struct tree *tree, struct node *node, const struct stat_stored *was);
/* Is `path` (canonical) that of `node`? */
bool tree_is_at(const struct node *node, struct span path);
struct node *tree_find_mutable(const struct tree *tree, struct span path);
/* The same for a canonical path whose hash is known. */
struct node *tree_look_up(const struct tree *tree, struct span path, uint32_t hash);

/* Find a session, or create it with `known` false. Errors: ERR_MEMORY. */
enum err tree_session_make(struct tree *tree, int64_t id, struct tree_session **session);
struct tree_session *tree_session_get(const struct tree *tree, int64_t id);
/* Free the session if it is not in the session table and owns no ephemerals. */
void tree_session_forget(struct tree *tree, struct tree_session *session);
/* Add it to the session table, or change its timeout. Errors: ERR_MEMORY. */
enum err tree_session_set(struct tree *tree, int64_t id, int32_t timeout_ms);
void tree_session_unset(struct tree *tree, struct tree_session *session);

/* Convert between a node with NODE_LINKED and its list link. */
static inline struct list *node_link(const struct node *node)
{
    return &((struct node_lead *)(uintptr_t)node - 1)->link;
}
static inline struct node *node_of_link(const struct list *link)
{
    return (struct node *)((struct node_lead *)(uintptr_t)link + 1);
}

/* -- node.c: the memory of nodes -- */

/* Allocate an unlinked node with name and data but no ACL. Returns NULL if out of memory. */
struct node *node_make(const struct tree *tree, const struct tree_new_node *new_node);
/* The caller must have unlinked it. */
void node_free(struct mem *mem, struct node *node);
/* Allocate node->more if it is missing. Errors: ERR_MEMORY. */
enum err node_need_more(struct mem *mem, struct node *node);
/* Allocate the block that node_set_data needs for `data`; *fresh is NULL if the existing space
 * fits, or if the data is shared. Errors: ERR_MEMORY. */
enum err node_room_for(struct mem *mem, const struct node *node, struct txn_data data,
                       uint8_t **fresh);
void node_set_data(struct mem *mem, struct node *node, struct txn_data data, uint8_t *fresh);

/* -- quota.c: keeps the usage nodes up to date -- */

/* Is `node` a limits node? */
bool quota_is_limits(const struct tree *tree, const struct node *node);
/* Update the usage after a change at `path`. Errors: ERR_MEMORY. */
enum err quota_account(struct tree *tree, struct span path, struct quota_change change);
/* After a usage or limits node is created, compute the usage of its path. Errors: ERR_MEMORY. */
enum err quota_created(struct tree *tree, struct node *node, struct span path);
/* After a client has set the data of a node: if that is a usage node, restore the true usage.
 * Errors: ERR_MEMORY. */
enum err quota_written(struct tree *tree, struct node *node, struct span path);
/* After loading: recompute every usage node. Errors: ERR_MEMORY. */
enum err quota_recompute(struct tree *tree);

/* -- listing.c -- */

/* `node` has become a child: a listing in progress must not show it. */
void listing_add_node(struct node *node);
/* `node`, a child of listing.parent, is about to be removed. */
void listing_remove_node(struct tree *tree, struct node *node);

/* -- walk.c -- */

/* Call between transactions: advances abandoned walks by `steps`, and frees unused ACLs. */
void walk_turn(struct tree *tree, uint32_t steps);
/* The tree is being dropped: end its walks. */
void walk_cut_off(struct tree *tree);

#endif
