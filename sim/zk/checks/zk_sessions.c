/* zk_sessions.c - checks when sessions end, and which servers know of them. */
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/report/zk_probes.h"
#include <string.h>

static void fail_session(struct zk_run *zk, enum zk_check check, uint32_t process, const char *does,
                         const struct zk_session *session, const char *what)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, sim_name(zk->run->sim, process));
    text_str(&text, does);
    zk_text_session(zk, &text, session->id);
    text_str(&text, what);
    zk_fail(zk, check, &text);
}

/* The time at which a leader starts its session timers: the step in which it is established. The
 * trace event that it serves comes at the end of that step, after its disk effects. */
static uint64_t timers_began_us(const struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];
    const struct zk_epoch *epoch = zk_ledger_epoch(&zk->ledger, server->current);

    return !zk->standalone && epoch != NULL && epoch->established && epoch->leader == process
               ? epoch->established_us
               : server->serving_us;
}

/* Is the client so late with its next packet that the session may expire? A follower forwards it
 * only with its next ping. Java's timer is never late, but those of other clients can be. */
static bool is_lapsing(const struct zk_run *zk, const struct zk_session *session)
{
    uint64_t timeout_us = config_us(zk->clients[session->client].timeout_ms);
    uint64_t silent_us = sim_now(zk->run->sim) - session->sent_us;

    return zk->clients[session->client].pings_late && silent_us > timeout_us / 2u &&
           silent_us + config_us(zk->config.tick_ms) > timeout_us;
}

void zk_sessions_on_send(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = zk_client_of(zk, event->process);
    struct zk_session *session = client == NULL ? NULL : zk_session_find(zk, client->session);

    if (session == NULL) {
        return;
    }
    if (is_lapsing(zk, session)) {
        session->lapsed_us = sim_now(zk->run->sim);
    }
    if (session->client != SIM_NONE && zk_service_awaits_ping(zk, client, session)) {
        session->renewed_us = sim_now(zk->run->sim);
    }
    session->sent_us = sim_now(zk->run->sim);
    session->sent_to |= zk_is_server(zk, event->peer) ? 1ull << event->peer : 0;
    session->closing = session->closing || strcmp(event->record->name, "CLOSESESSION") == 0;
}

/* When a slow client last took what its server must assume to be a response; 0 for other clients.
 * The server learns that a response has left the socket only when the client has caught up. */
static uint64_t response_read_us(const struct zk_run *zk, const struct zk_client *client)
{
    const struct sim *sim = zk->run->sim;
    uint64_t read_us = sim_read_us(sim, client->process);
    uint64_t idle_then_us = client->waits_us - client->reading_us;
    bool caught_up = sim_idle_us(sim, client->process) > idle_then_us + zk_flow_round_us(zk);

    return client->waits == 0 && caught_up && client->waits_us < read_us ? client->waits_us
                                                                         : read_us;
}

/* A session must not outlive its client's last packet by more than its timeout, the extension of a
 * lease, and the ticks to which the leader and a follower round it. A slow client also shows life
 * when it takes a response, which its server sees a round later. */
static void check_late(struct zk_run *zk, uint32_t leader, const struct zk_session *session)
{
    const struct zk_client *client = &zk->clients[session->client];
    uint64_t now_us = sim_now(zk->run->sim);
    uint64_t since_us = session->sent_us;
    uint64_t read_us = response_read_us(zk, client);
    uint64_t most_us = config_us(client->timeout_ms) + zk_leases_extension_us(zk, session) +
                       2u * config_us(zk->config.tick_ms) +
                       zk_service_slowness_us(zk, client->process, leader);

    if (client->session == session->id && read_us > since_us) {
        since_us = read_us + zk_flow_round_us(zk);
    }
    most_us += most_us / 8u; /* clocks may be 10 % off */
    for (uint32_t p = 0; p < zk->server_count; p++) {
        since_us = zk->servers[p].serving_us > since_us ? zk->servers[p].serving_us : since_us;
    }
    if (client->timeout_ms != 0 && now_us > since_us + most_us &&
        zk_is_well_for(zk, zk_heartbeats_well_us(zk, session, leader), most_us) &&
        now_us > sim_all_settled_us(zk->run->sim) + most_us) {
        fail_session(zk, ZK_CHECK_EXPIRY, leader, " expires session ", session,
                     " too long after the last packet of its client");
    }
}

/* May a fault between the client's server and the leader, or the client's own timer, have kept
 * heartbeats from the leader? */
static bool is_unheard(const struct zk_run *zk, const struct zk_session *session, uint32_t leader,
                       uint64_t timeout_us)
{
    const struct zk_client *client = &zk->clients[session->client];

    return is_lapsing(zk, session) || !zk_is_well_for(zk, session->lapsed_us, timeout_us) ||
           (zk_is_server(zk, client->server) &&
            !zk_is_well_for(zk, zk_learner_well_us(zk, client->server, leader),
                            timeout_us + zk_recovery_us(zk)));
}

/* A client that reads little or nothing, or has a narrow link from its server, still sends them. */
static bool sends_heartbeats(const struct zk_run *zk, const struct zk_client *client,
                             uint64_t timeout_us)
{
    return client->state == CLIENT_CONNECTED && zk_is_server(zk, client->server) &&
           sim_now(zk->run->sim) - client->state_us >= timeout_us &&
           zk_is_well_for(zk, guest_sending_well_us(zk->run, client->process, client->server),
                          timeout_us + zk_recovery_us(zk));
}

bool zk_must_keep_session(const struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_session *session = zk_session_find(zk, client->session);
    uint32_t leader = zk_leader_of(zk, client->server);
    uint64_t timeout_us = config_us(client->timeout_ms);

    return session != NULL && session->client != SIM_NONE && leader != SIM_NONE &&
           sends_heartbeats(zk, client, timeout_us) && !is_unheard(zk, session, leader, timeout_us);
}

/* A leader expires a session. The client sends something three times per timeout, and its server
 * forwards that with each ping. So if the client was connected for a whole timeout without a fault,
 * the expiry is a server bug. A fault's effect lasts as long as a server may still follow a leader
 * that has dropped it. */
void zk_sessions_expired(struct zk_run *zk, uint32_t process, int64_t id)
{
    struct zk_session *session = zk_session_find(zk, id);
    const struct zk_client *client;
    struct server_view view;
    int32_t timeout_ms;

    if (session == NULL) {
        return;
    }
    session->expired = true;
    if (session->client == SIM_NONE || !zk_view(zk, process, &view) || view.tree == NULL) {
        return;
    }
    if (!tree_session_find(view.tree, id, &timeout_ms)) { /* a local session */
        session->unheard =
            is_unheard(zk, session, process, config_us(zk->clients[session->client].timeout_ms));
        return;
    }
    zk_meets(zk, ZK_CHECK_EXPIRY, !guest_lies(zk->run, zk->clients[session->client].process));
    /* Clocks may be 10 % off. A Byzantine client may have reconnected with a shorter timeout. */
    if (!guest_lies(zk->run, zk->clients[session->client].process) &&
        sim_now(zk->run->sim) - timers_began_us(zk, process) < 875u * (uint64_t)timeout_ms) {
        fail_session(zk, ZK_CHECK_EXPIRY, process, " expires session ", session,
                     ", although it has been the leader for less than the session timeout");
        return;
    }
    zk->servers[process].expires = id;
    check_late(zk, process, session);
    client = &zk->clients[session->client];
    if (client->state == CLIENT_CONNECTED && client->session == id) {
        zk_probe_milestone(zk, ZK_MILESTONE_EXPIRED_CONNECTED);
    }
    session->unheard = is_unheard(zk, session, process, config_us(timeout_ms));
    if (client->session != id || session->unheard ||
        !sends_heartbeats(zk, client, config_us(timeout_ms))) {
        return;
    }
    fail_session(zk, ZK_CHECK_EXPIRY, process, " expires session ", session,
                 ", although the client is connected and there was no recent fault");
}

/* A server may report a session as ended only if the client closed it or a leader expired it. It
 * must not reject an ephemeral of a local session that can become global. */
void zk_sessions_refused(struct zk_run *zk, const struct zk_ask *op)
{
    const struct zk_client *client = &zk->clients[op->client];
    const struct zk_session *session = zk_session_find(zk, op->session);

    if (session == NULL || !zk_is_server(zk, client->server)) {
        return;
    }
    if (op->code == ZK_EPHEMERALONLOCALSESSION) {
        zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
    }
    if (op->code == ZK_SESSIONEXPIRED && !session->expired && !session->read_only &&
        session->closed_zxid == 0 && !client->leaves) {
        fail_session(zk, ZK_CHECK_EXPIRY, client->server, " returns SESSIONEXPIRED for session ",
                     session, ", which has neither expired nor been closed");
    } else if (op->code == ZK_EPHEMERALONLOCALSESSION && zk->config.local_sessions_upgrade) {
        fail_session(zk, ZK_CHECK_EPHEMERALS, client->server,
                     " rejects an ephemeral node for local session ", session,
                     " instead of upgrading the session to a global one");
    }
}

/* The password depends only on the id, so two clients with one id take the session from each other.
 * The client of a read-only session does not present its id again. */
void zk_sessions_check_new(struct zk_run *zk, const struct zk_client *client,
                           const struct zk_session *session)
{
    const struct zk_client *owner;

    if (session->client == SIM_NONE || session->read_only || !zk_is_server(zk, client->server)) {
        return;
    }
    owner = &zk->clients[session->client];
    if (owner != client && owner->session == session->id && owner->state != CLIENT_EXPIRED &&
        owner->state != CLIENT_CLOSED) {
        fail_session(zk, ZK_CHECK_SESSION_END, client->server, " gives the id of session ", session,
                     " to a second client");
    }
}

static int64_t timeout_of(const struct zk_run *zk, const struct zk_client *client)
{
    int64_t wanted_ms = client->asked_ms;

    wanted_ms = wanted_ms < zk->config.min_session_ms ? zk->config.min_session_ms : wanted_ms;
    return wanted_ms > zk->config.max_session_ms ? zk->config.max_session_ms : wanted_ms;
}

void zk_sessions_check_timeout(struct zk_run *zk, const struct zk_client *client)
{
    int64_t wanted_ms = timeout_of(zk, client);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (client->timeout_ms == wanted_ms || client->timeout_ms == 0 ||
        guest_set_count(&zk->run->liars) > 0) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s gets a session timeout of %u ms, but its request and the limits imply ",
                sim_name(zk->run->sim, client->process), client->timeout_ms);
    text_i64(&text, wanted_ms);
    zk_fail(zk, ZK_CHECK_EXPIRY, &text);
}

/* Its epoch has no zxid left: it proposes nothing more, and will step down. */
static bool epoch_is_full(const struct zk_run *zk, uint32_t process)
{
    struct server_view view;

    return zk_view(zk, process, &view) &&
           (int64_t)zxid_counter(view.last_zxid) >= zk->config.counter_max;
}

void zk_sessions_follow(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_server *server;
    const struct zk_session *session;
    int64_t expires;

    if (!zk_is_server(zk, event->process) || zk->servers[event->process].expires == 0) {
        return;
    }
    server = &zk->servers[event->process];
    expires = server->expires;
    server->expires = 0;
    session = zk_session_find(zk, expires);
    if (session == NULL || event->effect->id == TRACE_RETIRED ||
        epoch_is_full(zk, event->process) ||
        (event->effect->id == TRACE_PROPOSE && (int64_t)event->effect->c == expires)) {
        return;
    }
    fail_session(zk, ZK_CHECK_EXPIRY, event->process, " has expired session ", session,
                 ", but does not propose to close it");
}

/* Was it created, and not closed, in the history that ends with `zxid`? */
static bool session_is_open(const struct zk_run *zk, const struct zk_session *session, int64_t zxid)
{
    return session->opened_zxid != 0 &&
           zk_ledger_contains(&zk->ledger, zxid, session->opened_zxid) &&
           (session->closed_zxid == 0 || session->closed_zxid > zxid);
}

void zk_sessions_check_table(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    int64_t zxid = tree_zxid(view->tree);
    int32_t timeout_ms;

    for (uint32_t i = 0; i < zk->session_count; i++) {
        const struct zk_session *session = &zk->sessions[i];
        bool known = tree_session_find(view->tree, session->id, &timeout_ms);

        if (session->may_own) {
            zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
        }
        if (session->closed_zxid != 0 && session->closed_zxid <= zxid &&
            (known || tree_ephemeral_first(view->tree, session->id) != NULL)) {
            fail_session(zk, ZK_CHECK_EPHEMERALS, process, " still has session ", session,
                         ", which is closed");
        } else if (!known && session_is_open(zk, session, zxid)) {
            fail_session(zk, ZK_CHECK_EPHEMERALS, process, " does not have session ", session,
                         ", which is open");
        } else if (known && session->client != SIM_NONE && zk_is_modelled(zk) &&
                   zk->clients[session->client].timeout_ms != 0 &&
                   timeout_ms != timeout_of(zk, &zk->clients[session->client])) {
            fail_session(zk, ZK_CHECK_EXPIRY, process, " stores session ", session,
                         " with another timeout than its client was granted");
        }
    }
}

/* As long as old messages of a client still arrive at a server, its session counts as alive. */
void zk_sessions_check_end(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    uint64_t now = sim_now(zk->run->sim);
    uint64_t settled_us = sim_all_settled_us(zk->run->sim);
    int32_t timeout_ms;

    for (uint32_t i = 0; i < zk->session_count; i++) {
        const struct zk_session *session = &zk->sessions[i];
        const struct zk_client *client;
        uint64_t least_us;

        if (session->client == SIM_NONE ||
            !tree_session_find(view->tree, session->id, &timeout_ms)) {
            continue;
        }
        client = &zk->clients[session->client];
        least_us = 2000u * (uint64_t)timeout_ms +
                   config_us(zk->config.tick_ms) * (uint64_t)(zk->config.sync_ticks + 3);
        if (client->session != session->id && now > settled_us + least_us &&
            now - client->state_us > least_us && now - zk->servers[process].serving_us > least_us &&
            zk_is_well_for(zk, zk_heartbeats_well_us(zk, session, process), least_us)) {
            fail_session(zk, ZK_CHECK_EXPIRY, process, " has not expired session ", session,
                         ", which its client abandoned long ago");
        }
    }
}
