/* node.h - one znode in memory.
 *
 * One block holds a node, its name, and its data when that is short: about 115 bytes besides name
 * and data, its place in the index included. A node knows its name and its parent, not its path;
 * children are listed oldest first; the tree finds nodes by the hash of their whole path. Fields
 * that most leaves do not need (children, their counters, the ACL version) are in a second block,
 * `struct node_more`, which is allocated on first use:
 *
 *     [struct node_lead]  struct node  name  data            all one block; lead: see below
 *                              |
 *                              +------> [struct node_more]   parents; nodes whose ACL was set
 *
 * Ephemerals, containers and TTL nodes have a `struct node_lead` in front of them, which links them
 * to their session or to the tree's list of their kind, and holds their owner.
 *
 * Only tree/ may change these fields. */
#ifndef TREE_NODE_H
#define TREE_NODE_H

#include "base/list.h"
#include "base/span.h"
#include "tree/acl.h"
#include "tree/shared.h"
#include "tree/stat.h"

#include <string.h>

enum node_kind {
    NODE_PERSISTENT,
    NODE_EPHEMERAL,
    NODE_CONTAINER,
    NODE_TTL
};

#define NODE_OWNER_CONTAINER ((int64_t)INT64_MIN)
#define NODE_TTL_MAX         0xffffffffffll /* ms, 40 bits */

enum node_flag {
    NODE_KIND_MASK = 3,  /* enum node_kind */
    NODE_LINKED = 3,     /* any kind but NODE_PERSISTENT: a struct node_lead precedes the node */
    NODE_DATA_NULL = 4,  /* data is null, not empty */
    NODE_UNDIGESTED = 8, /* below /zookeeper/ */
    NODE_SHARED = 16, /* data is in a struct shared_txn, and a pointer to that follows the name */
    NODE_DATA_APART = 32, /* data is in a separate block, and a pointer to it follows the name */
    NODE_LISTED = 64,     /* equals its parent's NODE_LISTS unless a listing still needs its name */
    NODE_LISTS = 128      /* flipped by each listing of its children (listing.c) */
};

struct node_lead {
    struct list link;
    int64_t owner; /* as stored: never 0 */
};

struct node_more {
    struct node *first_child; /* oldest */
    int64_t pzxid;
    uint64_t name_bytes;  /* of its children */
    uint64_t below_bytes; /* data of all its descendants */
    uint32_t below_count; /* of its descendants */
    uint32_t child_count;
    int32_t cversion; /* as stored */
    int32_t aversion;
};

struct node {
    struct node *parent;
    struct node *next;      /* younger sibling, NULL at the end */
    struct node *prev;      /* older sibling; of the oldest: the youngest */
    struct node_more *more; /* NULL: no child yet, pzxid = czxid, cversion = aversion = 0 */
    struct acl_entry *acl;  /* NULL: world:anyone:cdrwa */
    int64_t czxid;
    int64_t mzxid;
    int64_t ctime;
    int64_t mtime;
    uint32_t hash; /* of the whole path */
    int32_t version;
    uint32_t data_len;
    uint32_t crc;     /* the node's digest */
    uint8_t walks;    /* one bit per snapshot walk, see walk.h */
    uint8_t flags;    /* enum node_flag */
    uint8_t room;     /* capacity for inline data after the name */
    uint8_t name_len; /* NODE_NAME_LONG: the length is in four bytes before the name */
    uint8_t tail[];   /* name, data */
};

#define NODE_NAME_LONG 255u

/* As clients see it. */
void node_stat(const struct node *node, struct zk_stat *stat);
void node_stat_stored(const struct node *node, struct stat_stored *stat);
static inline struct span node_name(const struct node *node)
{
    uint32_t len = node->name_len;

    if (__builtin_expect(len == NODE_NAME_LONG, 0)) {
        memcpy(&len, node->tail, sizeof(len));
        return span_make(node->tail + sizeof(len), len);
    }
    return span_make(node->tail, len);
}
/* Only for a node with NODE_SHARED. */
static inline struct shared_txn *node_shared(const struct node *node)
{
    struct span name = node_name(node);
    void *shared;

    memcpy(&shared, name.at + name.len, sizeof(shared));
    return shared;
}
/* Valid until the next change of the node. */
static inline struct span node_data(const struct node *node)
{
    struct span name = node_name(node);
    const uint8_t *area = name.at + name.len;
    const uint8_t *data = area;

    if ((node->flags & NODE_DATA_APART) != 0) {
        memcpy(&data, area, sizeof(data));
    } else if ((node->flags & NODE_SHARED) != 0) {
        data = node_shared(node)->value.at;
    }
    return span_make(data, node->data_len);
}
static inline bool node_data_null(const struct node *node)
{
    return (node->flags & NODE_DATA_NULL) != 0;
}
static inline enum node_kind node_kind(const struct node *node)
{
    return (enum node_kind)(node->flags & NODE_KIND_MASK);
}
static inline const struct node *node_first_child(const struct node *node)
{
    return node->more == NULL ? NULL : node->more->first_child;
}
static inline uint32_t node_child_count(const struct node *node)
{
    return node->more == NULL ? 0 : node->more->child_count;
}
/* The total length of its children's names. */
static inline uint64_t node_name_bytes(const struct node *node)
{
    return node->more == NULL ? 0 : node->more->name_bytes;
}

static inline uint32_t node_below_count(const struct node *node)
{
    return node->more == NULL ? 0 : node->more->below_count;
}

static inline int64_t node_pzxid(const struct node *node)
{
    return node->more == NULL ? node->czxid : node->more->pzxid;
}
/* As stored: child creates, modulo 2^32. */
static inline int32_t node_cversion(const struct node *node)
{
    return node->more == NULL ? 0 : node->more->cversion;
}
static inline int32_t node_aversion(const struct node *node)
{
    return node->more == NULL ? 0 : node->more->aversion;
}
/* The owner field as stored: a session id, a container or TTL marker, or 0. */
static inline int64_t node_owner(const struct node *node)
{
    return (node->flags & NODE_LINKED) == 0
               ? 0
               : ((const struct node_lead *)(const void *)node - 1)->owner;
}
static inline struct acl_list node_acl(const struct node *node)
{
    return acl_entry_list(node->acl);
}
/* Append the whole path; the root gives "/" if `root_slash`, else nothing. */
void node_path(const struct node *node, bool root_slash, struct bytes *out);
/* Length of that path in bytes; 0 for the root. */
size_t node_path_len(const struct node *node);

/* The kind of a node with this owner field; `extended` is zookeeper.extendedTypesEnabled, `emulate`
 * is zookeeper.emulate353TTLNodes. Source: Apache EphemeralType.get. */
enum node_kind node_kind_of_owner(int64_t owner, bool extended, bool emulate);
/* Convert between a time to live in ms and the owner field of a TTL node. */
int64_t node_owner_of_ttl(int64_t ttl_ms);
int64_t node_ttl_of_owner(int64_t owner);

#endif
