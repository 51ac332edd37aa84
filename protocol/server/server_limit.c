#include "protocol/server/server_limit.h"

#include "base/ensure.h"
#include "protocol/server/server_state.h"
#include "tree/size.h"

/* The gap keeps a tree near the threshold from filling the log. */
constexpr int64_t WARN_TENTHS = 8;
constexpr int64_t CLEAR_TENTHS = 7;

static void limit_forget(struct server_limits *limits, uint32_t index)
{
    ENSURE(index < limits->count);
    limits->count -= 1;
    limits->peers[index] = limits->peers[limits->count];
}

/* A server without a vote is kept while there is room, because a reconfiguration may give it one
 * without an election. Any host can claim such an id, so these must not displace a voter. */
static void limit_forget_non_voter(struct server *server)
{
    struct server_limits *limits = &server->limits;

    for (uint32_t i = 0; i < limits->count; i++) {
        if (!ensemble_is_voter(&server->members.ensemble, limits->peers[i].sid)) {
            limit_forget(limits, i);
            return;
        }
    }
}

void server_limit_learn(struct server *server, struct server_limit heard)
{
    struct server_limits *limits = &server->limits;

    for (uint32_t i = 0; i < limits->count; i++) {
        if (limits->peers[i].sid == heard.sid) {
            limit_forget(limits, i);
            break;
        }
    }
    if (heard.bytes <= 0) {
        return;
    }
    if (limits->count == MEMBERS_MAX) {
        limit_forget_non_voter(server);
    }
    if (limits->count < MEMBERS_MAX) {
        limits->peers[limits->count++] = heard;
    }
}

struct server_limit server_limit_get(const struct server *server)
{
    const struct server_limits *limits = &server->limits;
    struct server_limit least = {server->config.own_id, server->config.tree_bytes_max};

    if (least.bytes == CONFIG_TREE_UNLIMITED) {
        return (struct server_limit){.sid = least.sid};
    }
    for (uint32_t i = 0; i < limits->count; i++) {
        const struct server_limit *peer = &limits->peers[i];
        const bool is_smaller = least.bytes == 0 || peer->bytes < least.bytes;

        if (is_smaller && ensemble_is_voter(&server->members.ensemble, peer->sid)) {
            least = *peer;
        }
    }
    return least;
}

static void limit_trace(struct fx *fx, enum trace_kind kind, int64_t bytes,
                        struct server_limit limit)
{
    /* A standalone server may have no id. */
    const uint64_t sid = limit.sid < 0 ? 0 : (uint64_t)limit.sid;

    fx_trace(fx, kind, (uint64_t)bytes, (uint64_t)limit.bytes, sid, span_make(NULL, 0));
}

void server_limit_report(struct server *server, struct fx *fx, struct server_limit limit)
{
    const int64_t bytes = tree_get_size(server->tree).total;
    const int64_t refused = prep_last_refused_bytes(server->prep);

    ENSURE(limit.bytes > 0);
    if (!server->limits.warned && bytes >= limit.bytes / 10 * WARN_TENTHS) {
        server->limits.warned = true;
        limit_trace(fx, TRACE_TREE_FILLS, bytes, limit);
    } else if (server->limits.warned && bytes < limit.bytes / 10 * CLEAR_TENTHS) {
        server->limits.warned = false;
        limit_trace(fx, TRACE_TREE_HAS_ROOM, bytes, limit);
    }
    if (refused > 0) {
        limit_trace(fx, TRACE_TREE_FULL, refused, limit);
    }
}
