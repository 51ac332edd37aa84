#include "protocol/request/prep_limit.h"

#include "base/ensure.h"
#include "base/minmax.h"

constexpr int64_t SESSION_BYTES = 256; /* in the tree and in the tracker */
constexpr int64_t SESSIONS_LEAST = 10000;

/* A tree can be above its limit when it is loaded. It then has the whole reserve, too. */
static bool limit_fits_reserve(int64_t limit, struct tree_size after)
{
    return after.total - MAX(limit, after.persistent) <= limit / PREP_RESERVE_PARTS;
}

bool prep_limit_admits(int64_t limit, struct tree_size before, struct tree_size after)
{
    const struct tree_size growth = tree_size_minus(after, before);

    ENSURE(limit > 0);
    if (after.total <= limit) {
        return true;
    }
    /* It is not enough that the total does not grow. A multi could replace an ephemeral from the
     * reserve by a persistent znode, which frees the reserve for the next round, without an end. */
    if (growth.total <= 0) {
        return growth.persistent <= 0 || after.persistent <= limit;
    }
    return growth.persistent <= 0 && growth.total <= PREP_SMALL_BYTES &&
           limit_fits_reserve(limit, after);
}

uint64_t prep_limit_sessions(int64_t limit)
{
    ENSURE(limit > 0);
    return (uint64_t)MAX(limit / PREP_RESERVE_PARTS / SESSION_BYTES, SESSIONS_LEAST);
}
