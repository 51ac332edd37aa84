/* watch_modes.h - private to the watch table: the mode bits of one connection on one path.
 *
 * ZooKeeper 3.9 keeps a set of modes, enum watch_mode. 3.8 keeps two tables, data and child, with
 * one mode in each, so a later call replaces an earlier one. The bits below record which of the two
 * tables still contain a persistent or recursive watch of 3.8. */
#ifndef TREE_WATCH_MODES_H
#define TREE_WATCH_MODES_H

#include "tree/watch.h"

constexpr uint32_t WATCH_PERSISTENT_DATA = 16;
constexpr uint32_t WATCH_PERSISTENT_CHILD = 32;
constexpr uint32_t WATCH_RECURSIVE_CHILD = 64; /* WATCH_RECURSIVE is the one in the data table */

/* The modes on a path that its data events and its child events fire. */
#define WATCH_AT_DATA     (WATCH_DATA | WATCH_PERSISTENT | WATCH_PERSISTENT_DATA | WATCH_RECURSIVE)
#define WATCH_AT_CHILDREN (WATCH_CHILD | WATCH_PERSISTENT | WATCH_PERSISTENT_CHILD)

/* Modes after adding `more` (of enum watch_mode) to `modes`; one_mode: as 3.8. */
uint32_t watch_modes_add(uint32_t modes, uint32_t more, bool one_mode);
/* The modes that match this type of removeWatches or checkWatches. */
uint32_t watch_modes_of_type(enum watch_type type, bool one_mode);
/* The number of entries that a watch would have in Apache's two tables. */
uint64_t watch_modes_count(uint32_t modes);

#endif
