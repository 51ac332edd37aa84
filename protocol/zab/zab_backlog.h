/* zab_backlog.h - counts the bytes proposed after a given zxid.
 *
 * The leader's own disk, each follower and the commit point have each reached some zxid, called a
 * `place`. The proposals after it are that place's backlog. Positions are stored only every 64 KiB,
 * so a backlog may be overestimated by that much, and advancing a place is very cheap. */
#ifndef PROTOCOL_ZAB_ZAB_BACKLOG_H
#define PROTOCOL_ZAB_ZAB_BACKLOG_H

#include "base/ring.h"

#include <stdint.h>

struct zab_backlog {
    struct ring marks; /* struct zab_backlog_mark, by zxid */
    int64_t zxid;      /* the last proposal */
    uint64_t bytes;    /* of all proposals */
    uint64_t marked;   /* bytes of all proposals up to the last mark */
};

struct zab_backlog_place {
    uint64_t mark;  /* number of the next one to reach */
    uint64_t bytes; /* of all proposals up to here */
};

void zab_backlog_init(struct zab_backlog *backlog, struct mem *mem);
/* Reset to the state before the first proposal. */
void zab_backlog_clear(struct zab_backlog *backlog);
/* A proposal of `bytes`. Errors: ERR_MEMORY. */
enum err zab_backlog_add(struct zab_backlog *backlog, int64_t zxid, uint64_t bytes);
/* The place after the last proposal, where the backlog is empty. */
struct zab_backlog_place zab_backlog_end(const struct zab_backlog *backlog);
/* Advance `place` to `zxid`. Returns true if it moved. */
bool zab_backlog_reach(const struct zab_backlog *backlog, struct zab_backlog_place *place,
                       int64_t zxid);
static inline uint64_t zab_backlog_behind(const struct zab_backlog *backlog,
                                          const struct zab_backlog_place *place)
{
    return backlog->bytes - place->bytes;
}

#endif
