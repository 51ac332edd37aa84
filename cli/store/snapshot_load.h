/* snapshot_load.h - loads a snapshot file for another command, as `terrarium snapshot` does. */
#ifndef CLI_STORE_SNAPSHOT_LOAD_H
#define CLI_STORE_SNAPSHOT_LOAD_H

#include "tree/tree.h"

/* Returns null, after printing an error, if the file is no intact snapshot. The caller drops the
 * tree. */
struct tree *snapshot_load_tree(const char *path, struct mem *mem);

#endif
