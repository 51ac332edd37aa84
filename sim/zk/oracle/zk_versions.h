/* zk_versions.h - all versions of a thing, to be read as of any zxid.
 *
 * All versions of a kind are in one array. Each has a link to the previous one and one to a much
 * older one, so that a search costs O(log versions) and adding one costs O(1):
 *
 *     v1 <- v2 <- v3 <- v4 <- v5 <- v6 <- v7
 *      ^-----------v3    ^-----------v6           jumps; v7 jumps to v3
 *
 * Source: Myers, "An applicative random-access stack", 1983. */
#ifndef SIM_ZK_ORACLE_ZK_VERSIONS_H
#define SIM_ZK_ORACLE_ZK_VERSIONS_H

#include "base/mem.h"

#include <stdint.h>

/* The header of every version. Links are indexes into the array; 0 means none. */
struct zk_version {
    int64_t zxid;
    uint32_t node;
    uint32_t before, jump, depth;
    uint32_t after;
};
struct zk_versions {
    struct mem *mem;
    uint8_t *at;
    uint32_t count, room;
    size_t size; /* size of one version */
};

/* Place 0 is a version of zeros before all others. False: no memory. */
bool zk_versions_init(struct zk_versions *versions, struct mem *mem, size_t size);
/* Make room for `more` versions, so that adding them moves nothing. False: no memory. */
bool zk_versions_reserve(struct zk_versions *versions, uint32_t more);
void zk_versions_drop(struct zk_versions *versions);
static inline struct zk_version *zk_version_at(const struct zk_versions *versions, uint32_t place)
{
    return (struct zk_version *)(void *)(versions->at + place * versions->size);
}
/* The newest version at or before `zxid`, searched backwards from `place`; 0 when there is none. */
uint32_t zk_versions_seek(const struct zk_versions *versions, uint32_t place, int64_t zxid);
/* Add a copy of version `before` (0: zeros), with the zxid and node of `head`, for the caller to
 * change. Returns its place; 0: no memory. Older versions may be moved in memory. */
uint32_t zk_versions_add(struct zk_versions *versions, uint32_t before,
                         const struct zk_version *head);
/* Remove all places from `count` on. */
void zk_versions_cut(struct zk_versions *versions, uint32_t count);

#endif
