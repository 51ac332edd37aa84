/* prep_limit.h - which writes may grow a tree that has a limit of bytes (tree/size.h).
 *
 *     0                                      limit     limit + 1/8
 *     |------------- any write --------------|-- reserve --|
 *
 * The reserve is for small ephemerals and containers, so that clients of a full tree can still take
 * locks and register themselves. A request is judged as a whole, with the writes in flight. */
#ifndef PROTOCOL_REQUEST_PREP_LIMIT_H
#define PROTOCOL_REQUEST_PREP_LIMIT_H

#include "tree/size.h"

constexpr int64_t PREP_RESERVE_PARTS = 8;
constexpr int64_t PREP_SMALL_BYTES = 4096; /* the most that one request takes from the reserve */

/* May a request change the tree from `before` to `after`? `limit` is above 0. */
bool prep_limit_admits(int64_t limit, struct tree_size before, struct tree_size after);

/* The number of sessions that a server with this limit has memory for, whatever its tree holds. */
uint64_t prep_limit_sessions(int64_t limit);

#endif
