/* zk_given_trees.h - the trees that `history tree=FILE` can name.
 *
 * The simulator reads no files, so the command line loads each snapshot before any run begins. */
#ifndef SIM_ZK_LANGUAGE_ZK_GIVEN_TREES_H
#define SIM_ZK_LANGUAGE_ZK_GIVEN_TREES_H

#include "tree/tree.h"

/* Each server and the model of the checks hold a copy, within the memory of a run. */
constexpr uint64_t ZK_GIVEN_NODES_MAX = 100'000;
constexpr uint64_t ZK_GIVEN_BYTES_MAX = UINT64_C(32) << 20u;

/* The tree must stay valid and unchanged. False: there is no room for another one. */
bool zk_give_tree(const char *path, const struct tree *tree);
/* Null if no tree was given for this path. */
const struct tree *zk_given_tree(struct span path);
/* The znode that a run creates after `node`, or first if that is null; null after the last one. It
 * skips ephemeral znodes, whose sessions the run lacks, and the server's own below /zookeeper. */
const struct node *zk_given_next(const struct tree *tree, const struct node *node);

#endif
