/* walk.h - iterates over a point-in-time view of a tree in many short steps, while the tree
 * changes.
 *
 * A walk writes the stream form of an image: the session table, the access lists, the nodes. When a
 * transaction is about to change or remove something that the walk has not reached yet, that
 * object is first copied into an extra buffer, together with its unwritten ancestors (a reader
 * needs parents first):
 *
 *       /            written
 *       |-- a        written
 *       |-- b   <--  next
 *       `-- c
 *           |-- x
 *           `-- y
 *
 * - A transaction changes /c/y: /c and the old /c/y go to the extra buffer, marked as written. The
 *   walk will skip both, and write only /c/x.
 * - A transaction creates /d: it is marked as written, since it was not there when the walk began.
 *
 * Marks are one bit per walk in each node, session and list. The value that means "written" changes
 * with every walk of a slot (walk_polarity), so that starting one touches nothing. A walk that is
 * abandoned must therefore still mark the rest, without output; walk_turn does that in steps. */
#ifndef TREE_WALK_H
#define TREE_WALK_H

#include "tree/state.h"

enum walk_phase {
    WALK_SESSIONS,
    WALK_LISTS,
    WALK_NODES,
    WALK_END
};

struct walk {
    struct mem *mem;
    struct tree *tree; /* NULL at the end, or when the tree has been dropped */
    uint8_t bit;
    enum walk_phase phase;
    bool mute;                                      /* only marks: abandoned, or out of memory */
    bool begun;                                     /* the session count has been written */
    enum err err;                                   /* ERR_MEMORY, or ERR_LONG for copies_max */
    uint64_t copies_max;                            /* see image_options */
    uint64_t session_count;                         /* at the start */
    uint64_t sessions_left, lists_left, nodes_left; /* not yet written */
    uint64_t next_session;
    struct list *next_list;
    struct node *next_node;
    struct bytes early_sessions; /* the extra buffers */
    struct bytes early_nodes;
    size_t early_taken; /* bytes of the current extra buffer that are already output */
    struct bytes path;
    struct node **chain; /* from a node up to its highest unwritten ancestor */
    uint32_t chain_room;
};

/* Errors: ERR_MEMORY; ERR_REFUSED when all slots are taken. */
enum err walk_make(struct tree *tree, struct walk **made);
/* Append until out->len >= until, the step limit is reached, or the walk ends (phase == WALK_END).
 * Errors: ERR_MEMORY; ERR_REFUSED if the tree has been dropped; ERR_LONG for copies_max. */
enum err walk_step(struct walk *walk, struct bytes *out, size_t until);
/* Free a finished walk, or abandon an unfinished one. */
void walk_drop(struct walk *walk);

#endif
