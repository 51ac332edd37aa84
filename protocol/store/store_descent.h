/* store_descent.h - proves from its znodes that a new tree contains the history of the old one.
 *
 * This is for trees that come without a common lineage (store_lineage.h): from an Apache leader, an
 * older release or a backup. A znode that has the same path, zxid and millisecond in both trees
 * shows that both histories contain that transaction, and therefore all transactions before it. One
 * such znode is a proof. Only a few candidates are remembered while the new tree arrives, so a
 * proof can be missed, but never invented. */
#ifndef PROTOCOL_STORE_STORE_DESCENT_H
#define PROTOCOL_STORE_STORE_DESCENT_H

#include "base/bytes.h"
#include "protocol/store/history.h"
#include "tree/tree.h"

#define DESCENT_RECENT   16u   /* candidates that were written at or after the zxid to prove */
#define DESCENT_LOGGED   16u   /* the same, but taken from transactions instead of the tree */
#define DESCENT_EARLIER  48u   /* candidates written earlier in that epoch */
#define DESCENT_PATH_MAX 1024u /* longer paths are skipped */

struct descent_node {
    uint32_t path, path_len; /* in descent.paths */
    int64_t zxid, time_ms;
    bool created; /* czxid and ctime; otherwise mzxid and mtime */
};

struct descent {
    struct bytes paths;
    int64_t needed_zxid; /* the transaction that the new tree must contain; -1: nothing was taken */
    int64_t tree_zxid;   /* of the old tree */
    uint64_t digest;     /* of the old tree; 0 if digests are disabled */
    uint32_t count;
    struct descent_node nodes[DESCENT_RECENT + DESCENT_LOGGED + DESCENT_EARLIER];
};

void descent_init(struct descent *descent, struct mem *mem);
void descent_drop(struct descent *descent);
void descent_clear(struct descent *descent);
/* Remember znodes of the old tree that can prove its history up to `needed_zxid`. O(znodes). */
void descent_take(struct descent *descent, const struct tree *tree, int64_t needed_zxid);
/* After descent_take: also remember the first writes of `history` from the needed zxid on. In the
 * old tree, uncommitted transactions may have overwritten or deleted them. */
void descent_take_history(struct descent *descent, const struct history *history);
/* Does the history of `tree` provably contain the needed transaction? False means "not proven".
 *
 * `same_epoch`: the sender of the tree still leads the epoch of that transaction. Any common
 * transaction of the epoch then shows that it is the same leader, and a leader loses nothing. */
bool descent_is_proven(const struct descent *descent, const struct tree *tree, bool same_epoch);

#endif
