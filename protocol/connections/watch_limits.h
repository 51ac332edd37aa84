/* watch_limits.h - decides whether a server has room for one more watch.
 *
 * A read that sets a watch can be refused, and its client then knows that it has none. setWatches
 * has no such reply: clients ignore its result. So the connection must be closed instead. To make
 * that rare, restored watches have more room: a server may have to take over those of a failed
 * one. */
#ifndef PROTOCOL_CONNECTIONS_WATCH_LIMITS_H
#define PROTOCOL_CONNECTIONS_WATCH_LIMITS_H

#include "tree/watch.h"

/* 0 is no limit. */
struct watch_limits {
    uint64_t count;      /* terrarium.maxWatches */
    uint64_t path_bytes; /* terrarium.watchPathBytes */
};

/* Restored watches may take this many times the limits. */
constexpr uint64_t WATCH_RESTORED_TIMES = 2;
/* So few take little memory, however low terrarium.maxWatches is. Below this total, only a client's
 * own watches can keep it from reconnecting. */
constexpr uint64_t WATCH_RESTORED_LEAST = 100000;

struct watch_wish {
    uint32_t conn;
    struct span path;
    uint32_t modes;
    bool is_restored; /* by setWatches */
};

/* May the watch be added? This frees watches of closed connections if they take its room. */
[[nodiscard]] bool watch_limits_admit(struct watch_limits limits, struct watch_table *table,
                                      const struct watch_wish *wish);

#endif
