/* server_limit.h - the limit of the tree in an ensemble: the smallest limit of a voter.
 *
 * Each server puts its own limit into its election notifications. A server that starts exchanges
 * those with all voters that run, so a later leader also knows the limit of a voter that is down by
 * then. The limits are kept only in memory. prep_limit.h has the rule for writes. */
#ifndef PROTOCOL_SERVER_SERVER_LIMIT_H
#define PROTOCOL_SERVER_SERVER_LIMIT_H

#include "base/step.h"
#include "protocol/config/quorum.h"

struct server;

struct server_limit {
    int64_t sid;
    int64_t bytes; /* 0: no limit */
};

struct server_limits {
    struct server_limit peers[MEMBERS_MAX]; /* only servers that have a limit */
    uint32_t count;
    bool warned; /* TRACE_TREE_FILLS was reported, and no TRACE_TREE_HAS_ROOM since */
};

/* A notification of the server `heard.sid` has arrived. */
void server_limit_learn(struct server *server, struct server_limit heard);
/* The limit that this server enforces when it leads, and the voter that has it. */
struct server_limit server_limit_get(const struct server *server);
/* After a request was prepared with this limit: report a refusal, or a tree that is nearly full. */
void server_limit_report(struct server *server, struct fx *fx, struct server_limit limit);

#endif
