/* quota.h - limits on the nodes and bytes below a path, and their usage.
 *
 * The limits of path Q are the data of the node /zookeeper/quota + Q + /zookeeper_limits, its usage
 * that of .../zookeeper_stats. Q has a quota if the first node exists. Source: Apache Quotas,
 * StatsTrack, DataTree.updateQuotaStat, ZooKeeperServer.checkQuota. */
#ifndef TREE_QUOTA_H
#define TREE_QUOTA_H

#include "base/bytes.h"
#include "tree/code.h"
#include "tree/tree.h"

/* The parsed data of a limits or usage node; -1 = no limit. */
struct quota {
    int64_t count;
    int64_t bytes;
    int64_t byte_hard_limit;
    int64_t count_hard_limit;
};

/* "count=1,bytes=2", "count=1,bytes=-1=;byteHardLimit=5". Unknown keys are skipped. So are
 * malformed entries, which older servers have accepted; the result is false if there are any.
 * Source: Apache 3.9.7 StatsTrack. */
bool quota_parse(struct span text, struct quota *quota);
void quota_write(struct bytes *out, const struct quota *quota);

/* May a client write `data` to `path`? A limits or usage node must belong to a path other than the
 * root, and each of its entries needs a key, '=' and a value. Any other node takes any data.
 * Source: Apache 3.9.7 PrepRequestProcessor.validateQuotaData, StatsTrack.isValidStatsData. */
bool quota_accepts(struct span path, struct txn_data data);

/* The deepest path at or above `path` that has a quota, never the root; false when there is
 * none. */
bool quota_path(const struct tree *tree, struct span path, struct span *found);

/* The usage that an operation adds. `count` is 1 only for a create. */
struct quota_change {
    int64_t count;
    int64_t bytes;
};
/* A limit that a change exceeds. */
struct quota_excess {
    struct span path; /* the path with the quota; points into the caller's path */
    bool hard;        /* rejected with zookeeper.enforceQuota; soft limits never are */
    bool in_bytes;    /* false: the limit is on nodes */
    int64_t used;     /* including the change */
    int64_t limit;
};
/* Does `change` exceed a limit? For both nodes and bytes, the hard limit applies if it is set, else
 * the soft one. If both nodes and bytes are exceeded, *excess prefers a hard limit. */
bool quota_exceeds(const struct tree *tree, struct span path, struct quota_change change,
                   struct quota_excess *excess);

#endif
