/* zk_model.h - an independent model of the tree, which can be read as of any zxid.
 *
 * It shares no code with tree/ and prep, so that a bug there shows up as a difference. The effect
 * of a request follows from the documented rules alone. Old states are kept: each change of a node
 * adds a version (zk_versions.h), and reading at an old zxid costs O(log changes).
 *
 * Data, ACLs and names of children are kept as hashes, since they are only compared. The caller's
 * paths must outlive the model. */
#ifndef SIM_ZK_ORACLE_ZK_MODEL_H
#define SIM_ZK_ORACLE_ZK_MODEL_H

#include "base/map.h"
#include "base/span.h"
#include "sim/zk/oracle/zk_places.h"
#include "sim/zk/oracle/zk_versions.h"
#include "tree/code.h"
#include "tree/stat.h"

#define ZK_MODEL_ACL_UNKNOWN 0u
#define ZK_MODEL_ACL_OPEN    1u /* world:anyone:cdrwa; any other list is a hash */

/* A requested operation, alone or in a multi. */
struct zk_part {
    int32_t op;      /* enum zk_op */
    int32_t flags;   /* of a create: enum zk_mode; else as on the wire */
    int32_t version; /* expected; -1 any */
    uint32_t length; /* of the data */
    uint64_t data;   /* hash */
    uint64_t acl;
    int64_t ttl_ms; /* of createTTL */
    struct span path;
    uint32_t place; /* place of the path, see zk_model_place; 0: not looked up yet */
    uint32_t shown; /* in a multi: a hash of the stat just after this part; 0: not known */
};

/* The transaction that applies an operation. */
struct zk_moment {
    int64_t zxid;
    int64_t time_ms; /* -1: not known; then ctime and mtime are not checked */
    int64_t session;
};

struct zk_model_node {
    struct zk_version version;
    bool there;
    int32_t data_version, acl_version;
    uint32_t length;
    int64_t czxid, mzxid, ctime, mtime;
    int64_t owner;  /* session of an ephemeral, else 0 */
    int64_t ttl_ms; /* > 0: deleted when unused for so long; < 0: a container; else 0 */
    uint64_t data, acl;
};
struct zk_model_children {
    struct zk_version version;
    int64_t pzxid;
    int32_t creates; /* children created in the life of the node: the next sequence number */
    uint32_t count;
    uint64_t names; /* sum of zk_model_name_hash */
};

struct zk_model_owned;
struct zk_model {
    struct mem *mem;
    struct zk_places places;
    struct zk_versions nodes, children;
    struct map sessions;          /* by session: place of its newest ephemeral in `owned` */
    struct zk_model_owned *owned; /* ephemerals by session; deleted ones stay in the list */
    uint32_t owned_count, owned_room;
    int64_t unused_ms; /* lifetime of a container that never had a child; 0: unlimited */
    bool failed;       /* out of memory: the model's results are invalid */
};

static inline bool zk_model_has_failed(const struct zk_model *model)
{
    return model->failed || model->places.failed;
}

/* The tree of a new server. */
void zk_model_init(struct zk_model *model, struct mem *mem);
void zk_model_drop(struct zk_model *model);

/* The place of a part's path (zk_places.h), looked up only once. 0: it has no path, or no
 * memory. */
uint32_t zk_model_place(struct zk_model *model, struct zk_part *part);

/* Apply one part after all that were applied before, and return the code that a server must return
 * to the client. A part that creates a node then has its final path and place. Codes that depend on
 * more than the tree (NOAUTH, QUOTAEXCEEDED) are never returned. */
int32_t zk_model_do(struct zk_model *model, const struct zk_moment *moment, struct zk_part *part);
/* The session ends: delete its ephemerals. Returns how many. */
uint32_t zk_model_close(struct zk_model *model, const struct zk_moment *moment);
/* A state of the model to return to: for a multi that fails. */
struct zk_model_mark {
    uint32_t nodes, children;
};
struct zk_model_mark zk_model_mark(const struct zk_model *model);
void zk_model_undo(struct zk_model *model, struct zk_model_mark mark);

/* The node as it is at `zxid`; NULL when there is none. */
const struct zk_model_node *zk_model_node_at(const struct zk_model *model, uint32_t path,
                                             int64_t zxid);
/* The same for the children of an existing node. */
const struct zk_model_children *zk_model_children_at(const struct zk_model *model, uint32_t path,
                                                     int64_t zxid);
enum zk_model_change {
    ZK_MODEL_ANY,
    ZK_MODEL_DATA,     /* new data, or deleted */
    ZK_MODEL_CREATION, /* created again */
    ZK_MODEL_CHILDREN  /* a child was created or deleted, or the node was deleted */
};
/* The zxid of the first such change after `zxid`; INT64_MAX for none so far. */
int64_t zk_model_next(const struct zk_model *model, uint32_t path, enum zk_model_change change,
                      int64_t zxid);
/* False when there is no such node. */
bool zk_model_stat(const struct zk_model *model, uint32_t place, int64_t zxid,
                   struct zk_stat *stat);
/* Paths of the ephemerals of a session that begin with `prefix`: returns their number, and in the
 * last argument the sum of their hashes. */
uint32_t zk_model_ephemerals(const struct zk_model *model, const struct zk_moment *moment,
                             struct span prefix, uint64_t *names);

/* A hash for adding up: equal sets of names have the same sum in any order. */
uint64_t zk_model_name_hash(struct span name);

#endif
