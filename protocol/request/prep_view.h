/* prep_view.h - the tree as it will be: applied state plus the changes still in flight.
 *
 * Part of prep. For each path that a prepared, not yet applied transaction changes there is one
 * record, with its newest state. Each change is also in a queue by zxid, and the record is removed
 * when the last change of its path is applied. For a multi (prep_view_begin to _commit or
 * _rollback) each change remembers the state before. Paths are canonical: "" is the root.
 *
 * Source: Apache ZooKeeperServer.outstandingChanges. */
#ifndef PROTOCOL_REQUEST_PREP_VIEW_H
#define PROTOCOL_REQUEST_PREP_VIEW_H

#include "base/bytes.h"
#include "base/map.h"
#include "base/ring.h"
#include "tree/size.h"
#include "tree/tree.h"

/* The state of one path. */
struct prep_state {
    bool exists;
    struct stat_stored stat;
    uint32_t child_count;
    uint32_t data_len;
    bool new_text;     /* in a change: the data has changed, so text_crc is valid */
    uint32_t text_crc; /* of path and data (digest.h) */
    uint32_t crc;      /* the node's digest; 0 outside the digest */
    struct acl_list acl;
    size_t acl_size; /* of the record's own copy of acl.raw; 0 if borrowed from the tree */
    uint64_t born;   /* 1 + index in the queue of the change that created it; 0: not in flight */
};

struct prep_record;

struct prep_view {
    struct mem *mem;
    const struct tree *tree;
    struct map records; /* hash of the path -> struct prep_record */
    struct ring touches;
    struct ring undo;
    uint64_t seed;
    uint64_t digest;     /* of the tree with everything in flight; valid while there are touches */
    uint64_t node_count; /* likewise */
    struct tree_size growth; /* the sum over the touches */
    bool digest_on;
    bool saving; /* a multi is being prepared */
};

void prep_view_init(struct prep_view *view, struct mem *mem, const struct tree *tree,
                    bool digest_on);
void prep_view_drop(struct prep_view *view);

/* The state of `path` with everything in flight; state->exists is false when there is no node. */
void prep_view_look(const struct prep_view *view, struct span path, struct prep_state *state);

/* `path` has `state` from `zxid` on; its digest is computed here. new_acl: state->acl is copied;
 * else it must be the one of prep_view_look. Errors: ERR_MEMORY. */
struct prep_change {
    struct span path;
    int64_t zxid;
    const struct prep_state *state;
    bool new_acl;
};
enum err prep_view_put(struct prep_view *view, const struct prep_change *change);

/* The tree holds everything up to `zxid` now. */
void prep_view_applied(struct prep_view *view, int64_t zxid);

void prep_view_begin(struct prep_view *view);
void prep_view_commit(struct prep_view *view);
void prep_view_rollback(struct prep_view *view);

/* Digest of the tree with everything in flight. */
uint64_t prep_view_digest(const struct prep_view *view);

/* The number of its znodes. */
uint64_t prep_view_node_count(const struct prep_view *view);

/* Its size. */
struct tree_size prep_view_size(const struct prep_view *view);

/* Encode the paths of the ephemerals that `session` will have, oldest first, as in txn_paths.
 * Returns their count. */
uint32_t prep_view_ephemerals(const struct prep_view *view, int64_t session, struct bytes *raw);

#endif
