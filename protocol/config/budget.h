/* budget.h - how terrarium.bufferBytes is divided among the queues of a server.
 *
 * External factors fill these queues: clients that send a lot or do not read, slow disks and slow
 * followers. A proposal in flight is in memory several times (in the history, for the log, for each
 * follower), so its share is small. The key defaults to a quarter of the memory of the machine or
 * control group, which the driver adds to the configuration (`terrarium.fact.memory`).
 * protocol/bounds.md lists every queue and table with its bound. */
#ifndef PROTOCOL_CONFIG_BUDGET_H
#define PROTOCOL_CONFIG_BUDGET_H

#include "base/minmax.h"
#include "protocol/config/config.h"

#define BUDGET_LEAST     (INT64_C(4) << 20)
#define BUDGET_MOST      (INT64_C(1) << 30)
#define BUDGET_SET_LEAST INT64_C(1000000)    /* less would disconnect ordinary clients */
#define BUDGET_UNTOLD    (INT64_C(64) << 20) /* default when the memory size is unknown */

#define BUDGET_MULTI_READ_FRAMES 8 /* any budget has room for this many times jute.maxbuffer */
#define BUDGET_MULTI_READ_LEAST  (INT64_C(8) << 20)

constexpr uint64_t BUDGET_PACKET_LEAST = UINT64_C(32) << 20;
constexpr uint64_t BUDGET_PATHS_LEAST = UINT64_C(32) << 20;

/* 1/`part` of the budget, but always enough for `frames` requests of the maximum size. */
static inline uint64_t budget_part(const struct config *config, uint32_t part, uint32_t frames)
{
    uint64_t share = (uint64_t)config->buffer_bytes / part;
    uint64_t least = (uint64_t)(config->frame_max + config->frame_extra) * frames;

    return MAX(share, least);
}

/* Requests of clients that are not answered yet. One is always accepted. */
static inline uint64_t budget_requests(const struct config *config)
{
    return (uint64_t)config->buffer_bytes / 16u;
}

/* A leader's proposals that are not committed, or not on its own disk. At the limit it stops
 * proposing. */
static inline uint64_t budget_flight(const struct config *config)
{
    return config->flight_bytes != 0 ? (uint64_t)config->flight_bytes
                                     : (uint64_t)config->buffer_bytes / 16u;
}

/* Committed transactions that are kept in memory, for learners that reconnect. */
static inline uint64_t budget_history(const struct config *config)
{
    uint64_t most = (uint64_t)config->buffer_bytes / 4u;

    return MIN((uint64_t)config->history_bytes, most);
}

/* Requests that wait at a leader for capacity in flight. Allows at least one for each of `members`
 * servers, since each sends one regardless of its load. */
static inline uint64_t budget_waiting(const struct config *config, uint32_t members)
{
    return budget_part(config, 4, MAX(members, 4));
}

/* Output that clients have not read. Above the limit, large reads wait (connections_unread.c). */
static inline uint64_t budget_unread(const struct config *config)
{
    return config->unread_bytes != 0 ? (uint64_t)config->unread_bytes : budget_part(config, 1, 2);
}

/* The values in the reply to one multiRead. The reply is copied on its way to the socket, must not
 * get its connection closed by terrarium.sendLimitBytes, and must fit into a frame. */
static inline uint64_t budget_multi_read(const struct config *config)
{
    int64_t frames = BUDGET_MULTI_READ_FRAMES * config->frame_max;
    int64_t bytes = config->buffer_bytes / 4;

    bytes = MIN(bytes, config->send_limit_bytes / 2);
    bytes = MAX(bytes, frames);
    bytes = MAX(bytes, BUDGET_MULTI_READ_LEAST);
    return (uint64_t)MIN(bytes, BUDGET_MOST);
}

/* The last resort: everything that the server holds for clients. Above it, the connections with the
 * largest backlogs are closed. */
static inline uint64_t budget_clients(const struct config *config)
{
    uint64_t whole = budget_part(config, 1, 2);

    return 2u * MAX(budget_unread(config), whole);
}

/* Packets in memory for one lagging follower, or for all observers together. More go to files. */
static inline uint64_t budget_lag(const struct config *config)
{
    return config->lag_memory_bytes != 0 ? (uint64_t)config->lag_memory_bytes
                                         : budget_part(config, 8, 1);
}

/* Copies of changed znodes that all snapshots on their way to learners need. */
static inline uint64_t budget_copies(const struct config *config)
{
    return 2u * budget_lag(config);
}

/* Proposals that wait for a learner's log, or at a leader for the lag file of one learner. */
static inline uint64_t budget_behind(const struct config *config)
{
    return budget_part(config, 4, 4);
}

/* Small packets that overtake a link's queue, while the peer reads nothing. */
static inline uint64_t budget_ahead(const struct config *config)
{
    return budget_part(config, 4, 4);
}

/* One packet of a learner. The least has room for the heartbeats of over two million sessions. */
static inline uint64_t budget_packet(const struct config *config)
{
    return MAX(budget_part(config, 1, 4), BUDGET_PACKET_LEAST);
}

/* Requests that wait at an observer master for its link to the leader. */
static inline uint64_t budget_relayed(const struct config *config, uint32_t members)
{
    return 4u * budget_waiting(config, members);
}

/* The default limit of the tree, for a process that may use `memory` bytes. A third of what the
 * queues leave has room for the reserve, the allocator's waste, and the copy of every znode that a
 * snapshot keeps if clients rewrite them all meanwhile. */
static inline int64_t budget_tree(const struct config *config, int64_t memory)
{
    return (memory - MIN(config->buffer_bytes, memory / 2)) / 3;
}

/* The distinct paths that clients watch. */
static inline uint64_t budget_watch_paths(const struct config *config)
{
    return config->watch_path_bytes != 0 ? (uint64_t)config->watch_path_bytes
                                         : MAX((uint64_t)config->buffer_bytes, BUDGET_PATHS_LEAST);
}

#endif
