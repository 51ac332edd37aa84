/* zk_in_turn.c - the check `in-turn`: a healthy server does not disconnect its clients, and sends
 * them nothing that they must reject, such as a response out of order.
 *
 * Exempt: syncLimit and two ticks after a fault on the client's path. A client that is told to
 * leave, exceeds a limit or lacks a required login. A connection that an earlier attempt of the
 * client may take over, or that its server had when it was synchronised by SNAP. */
#include "base/array.h"
#include "protocol/admin/admin.h"
#include "protocol/client/client.h"
#include "protocol/connections/connections.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"
#include "sim/zk/checks/zk_watches.h"
#include "sim/zk/facts/zk_planned.h"

#define XID_BYTES 4u /* a request on the wire is this much longer than in client_ask.h */

struct in_turn_client {
    uint64_t wrote_us;      /* when its last write was answered */
    uint64_t large_refused; /* number of large requests that its server had refused at `state_us` */
    size_t asked_most;      /* length of the largest request since then */
};

static struct in_turn_client *in_turn_client_of(const struct zk_run *zk,
                                                const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_IN_TURN, client);
}

/* ---- exemptions ---- */

/* How many connections a server has closed because of largeRequestMaxBytes. */
static uint64_t large_refused(const struct zk_run *zk, uint32_t process)
{
    const void *self = zk_is_server(zk, process) ? sim_self(zk->run->sim, process) : NULL;
    struct admin admin;
    struct connections_counts counts;

    if (self == NULL || zk->config.large_request_bytes <= 0) {
        return 0;
    }
    server_get_admin((void *)(uintptr_t)self, &admin); /* it is only read */
    if (admin.connections == NULL) {
        return 0; /* it has not booted */
    }
    connections_get_counts(admin.connections, &counts);
    return counts.large_refused;
}

/* On each new connection a client sends all its watches before it reports that it is connected. Did
 * the server reject that request? */
static bool watches_refused(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t refused = large_refused(zk, client->server);
    int64_t bytes = zk_watcher_bytes(zk_watcher_of(zk, client));

    return (refused > 0 && bytes > zk->config.large_request_bytes) ||
           (bytes > zk->config.frame_max && zk->config.frame_max < CLIENT_SET_WATCHES_BYTES);
}

/* Was a request larger than the server accepts? Then the server closes the connection. */
static bool asked_too_much(const struct zk_run *zk, const struct zk_client *client)
{
    const struct in_turn_client *turn = in_turn_client_of(zk, client);

    return turn->asked_most + XID_BYTES > (size_t)zk->config.frame_max ||
           turn->large_refused != large_refused(zk, client->server) || watches_refused(zk, client);
}

/* Until when a fault delays data of the client, also on connections that it has closed; or 0. */
static uint64_t attempts_delivered_us(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t latest_us = 0;

    for (uint32_t server = 0; server < zk->server_count; server++) {
        uint64_t delivered_us = sim_delivered_us(zk->run->sim, client->process, server);

        latest_us = delivered_us > latest_us ? delivered_us : latest_us;
    }
    return latest_us;
}

/* An earlier attempt of the client to connect elsewhere may have been held up by a fault that ended
 * before `settled_us`. That server then takes over the session. The client's own server notices at
 * the next ping; without move markers, only at the next write. */
static bool may_be_taken_over(const struct zk_run *zk, const struct zk_client *client,
                              uint64_t settled_us)
{
    const struct in_turn_client *turn = in_turn_client_of(zk, client);

    return client->state_us < settled_us && turn->wrote_us < settled_us &&
           (!zk->config.keep_clients ||
            sim_now(zk->run->sim) < settled_us + config_us(client->timeout_ms) / 2u);
}

/* A server disconnects the client of an expired session. The fault that caused the expiry may be on
 * the link to the leader, far from the client. */
static bool expired_by_fault(struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_session *session = zk_session_find(zk, client->session);

    return session != NULL && zk_sessions_was_unheard(zk, session);
}

/* A learner that receives a snapshot disconnects the clients that it has kept. */
static bool lost_to_snapshot(const struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_server *server = &zk->servers[client->server];

    return server->role != ROLE_LEADING && server->synced && server->mode == SYNC_SNAP &&
           client->state_us <= server->role_us;
}

/* Like guest_link_well_us. Over a link that is still slow, an attempt that the client abandoned
 * before it connected arrives within the link's delay, unless it queues for bandwidth. */
static uint64_t attempt_link_well_us(const struct zk_run *zk, const struct zk_client *client,
                                     uint32_t server)
{
    const struct zk_session *session = zk_session_find(zk, client->session);
    uint64_t well_us = guest_link_well_us(zk->run, client->process, server);
    uint64_t now_us = sim_now(zk->run->sim);
    struct sim_link link;

    sim_get_link(zk->run->sim, client->process, server, &link);
    if (well_us != GUEST_UNWELL || link.cut || link.stall || session == NULL ||
        (session->sent_to >> server & 1) == 0) {
        return well_us;
    }
    return link.kib_s == 0 && client->state_us + link.delay_max_us < now_us
               ? client->state_us + link.delay_max_us
               : now_us;
}

/* The time that a fault adds to a round trip between two servers; 0 if their link is not slow. */
static uint64_t slow_round_trip_us(const struct zk_run *zk, uint32_t one, uint32_t other)
{
    struct sim_link there;
    struct sim_link back;

    if (one == other || guest_link_well_us(zk->run, one, other) != GUEST_UNWELL) {
        return 0;
    }
    sim_get_link(zk->run->sim, one, other, &there);
    sim_get_link(zk->run->sim, other, one, &back);
    return there.cut || there.stall ? 0 : (uint64_t)there.delay_max_us + back.delay_max_us;
}

/* Until when links that are still slow may hold up an abandoned attempt on its way from `server` to
 * the leader; or 0. */
static uint64_t attempt_forwarded_us(const struct zk_run *zk, const struct zk_client *client,
                                     uint32_t server, uint32_t leader)
{
    const struct zk_session *session = zk_session_find(zk, client->session);
    uint32_t upstream = zk->servers[server].synced_by;
    uint64_t now_us = sim_now(zk->run->sim);
    uint64_t slow_us;

    if (session == NULL || (session->sent_to >> server & 1) == 0 || server == client->server ||
        server == leader || leader == SIM_NONE || !zk_is_server(zk, upstream)) {
        return 0;
    }
    slow_us = slow_round_trip_us(zk, server, upstream) + slow_round_trip_us(zk, upstream, leader);
    if (slow_us == 0) {
        return 0;
    }
    return client->state_us + slow_us < now_us ? client->state_us + slow_us : now_us;
}

/* When the last fault ended that may have held up an attempt of the client at any server. */
static uint64_t attempts_well_us(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t latest_us = attempts_delivered_us(zk, client);

    for (uint32_t p = 0; p < zk->server_count; p++) {
        uint32_t leader = zk_leader_of(zk, p);
        uint64_t since_us[] = {attempt_link_well_us(zk, client, p),
                               attempt_forwarded_us(zk, client, p, leader),
                               guest_process_well_us(zk->run, p),
                               leader == SIM_NONE ? 0 : guest_link_well_us(zk->run, p, leader)};

        for (uint32_t i = 0; i < ARRAY_COUNT(since_us); i++) {
            latest_us =
                since_us[i] != GUEST_UNWELL && since_us[i] > latest_us ? since_us[i] : latest_us;
        }
    }
    return latest_us;
}

bool zk_must_keep_client(struct zk_run *zk, const struct zk_client *client)
{
    uint64_t least_us = zk_recovery_us(zk);
    uint64_t delayed_us;

    if (client->leaves || !zk_is_well_for(zk, client->moved_us, least_us) ||
        !zk_is_well_for(zk, zk_client_well_us(zk, client, true), config_us(zk->config.tick_ms))) {
        return false;
    }
    /* A new leader or quorum has had a tick. The connections of the client may still time out. */
    if (!zk_is_well_for(zk, zk_pair_well_us(zk, client->process, client->server), least_us) ||
        !zk_is_well_for(zk,
                        zk_learner_well_us(zk, client->server, zk_leader_of(zk, client->server)),
                        least_us)) {
        return false;
    }
    delayed_us = attempts_well_us(zk, client);
    return delayed_us == 0 || !may_be_taken_over(zk, client, delayed_us + least_us);
}

/* ---- hooks ---- */

/* Check whether a client has lost its connection to a serving server without a fault that explains
 * it. */
static void on_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (!zk_clients_is_loss(zk, client, effect) || !zk_must_keep_client(zk, client) ||
        asked_too_much(zk, client) || zk_flow_has_evicted(zk, client) ||
        zk_planned_disconnects(zk, client) || expired_by_fault(zk, client) ||
        lost_to_snapshot(zk, client) || zk_identity_is_refused(zk, client) ||
        (!zk->config.leader_serves && zk->servers[client->server].role == ROLE_LEADING)) {
        return;
    }
    zk_text_begin(zk, &text, room, client->process);
    text_format(&text,
                " has lost its connection to %s, although that server still serves clients and "
                "there was no recent fault",
                sim_name(zk->run->sim, client->server));
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

static void after_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    struct in_turn_client *turn = in_turn_client_of(zk, client);

    (void)effect;
    turn->large_refused = large_refused(zk, client->server);
    turn->asked_most = 0;
}

static void on_request(struct zk_run *zk, const struct zk_client *client, const struct zk_ask *op)
{
    struct in_turn_client *turn = in_turn_client_of(zk, client);

    turn->asked_most = op->asked_len > turn->asked_most ? op->asked_len : turn->asked_most;
}

static void on_response(struct zk_run *zk, const struct zk_response *response)
{
    const struct zk_ask *op = response->op;

    if (op->is_write && op->code != ZK_CONNECTIONLOSS) {
        in_turn_client_of(zk, &zk->clients[op->client])->wrote_us = sim_now(zk->run->sim);
    }
}

/* A client disconnects from its server because it rejects a response. */
static void on_refused(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (zk_client_of(zk, process) == NULL || guest_set_count(&zk->run->liars) > 0 ||
        zk->record_dropped) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_str(&text, " rejects a message from its server: ");
    text_span(&text, effect->bytes);
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

const struct zk_family zk_in_turn_family = {
    .checks = ZK_CHECK_BIT(IN_TURN),
    .client_bytes = sizeof(struct in_turn_client),
    .on_request = on_request,
    .on_response = {[ZK_RESPONSE_ARRIVED] = on_response},
    .on_trace = {[TRACE_CLIENT_STATE] = on_state, [TRACE_PEER_REFUSED] = on_refused},
    .after_trace = {[TRACE_CLIENT_STATE] = after_state},
};
