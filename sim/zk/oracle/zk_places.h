/* zk_places.h - numbers ("places") for paths, so that each path is hashed only once.
 *
 * Place 0 means none. Each place records the newest versions of the node in the model, and whether
 * the node is checked at all or only up to some zxid. The caller's paths must outlive the table. */
#ifndef SIM_ZK_ORACLE_ZK_PLACES_H
#define SIM_ZK_ORACLE_ZK_PLACES_H

#include "base/mem.h"
#include "base/span.h"

struct zk_place {
    uint64_t hash;
    struct span path;
    uint32_t above;
    bool covered;
    uint32_t node, children; /* newest versions */
    uint32_t first_node, first_children;
    uint32_t seen_node, seen_children; /* the versions found last: the next search starts there */
    int64_t doubt;                     /* zxid from which on its state is unknown, or INT64_MAX */
};

struct zk_places {
    struct mem *mem;
    struct zk_place *at; /* every path that has been mentioned */
    uint32_t count, room;
    uint32_t *slots; /* by hash */
    uint32_t slot_count;
    uint32_t doubts;   /* number of places with an unknown state */
    const char *under; /* only this node and those below it are checked; NULL: all */
    bool failed;       /* memory ran out */
};

/* False: no memory. */
bool zk_places_init(struct zk_places *places, struct mem *mem);
void zk_places_drop(struct zk_places *places);
/* Check only nodes at or below `under`, which must outlive the table. */
void zk_places_limit(struct zk_places *places, const char *under);

/* The place of a path, a new one if necessary. 0: no memory. */
uint32_t zk_places_number(struct zk_places *places, struct span path);
/* The place of the parent; "/" is its own parent. */
uint32_t zk_places_above(struct zk_places *places, uint32_t place);
/* The last part of a path. */
struct span zk_places_name(struct span path);
static inline struct span zk_places_path(const struct zk_places *places, uint32_t place)
{
    return places->at[place].path;
}
/* Is the node checked? Nodes that the servers write themselves are not. */
static inline bool zk_places_covers(const struct zk_places *places, uint32_t place)
{
    return places->at[place].covered;
}

/* From `zxid` on the state of this node is unknown, and so are the children of its parent. */
void zk_places_mark_unknown(struct zk_places *places, uint32_t place, int64_t zxid);
static inline bool zk_places_is_unknown(const struct zk_places *places, uint32_t place,
                                        int64_t zxid)
{
    return places->doubts > 0 && places->at[place].doubt <= zxid;
}

#endif
