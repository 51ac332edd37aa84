/* zk_in_turn.c - the check `in-turn` as a client sees it. Its server closes its connection only
 * with a reason, which zk_disconnects.c verifies. A healthy server does not let it time out, and
 * sends it nothing that it must reject, such as a response out of order.
 *
 * Exempt from the rule about timeouts: syncLimit and two ticks after a fault on the client's path,
 * a client that is told to leave or lacks a required login, a connection whose session may have
 * moved, an owner that has never sent the ping for which its output waits, and a client whose
 * write waits behind earlier ones that are being committed. */
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"

struct in_turn_client {
    bool closed;      /* it is being told that its server has closed the connection */
    uint64_t held_us; /* when its output last began to wait for its next packet; 0: never */
};

static struct in_turn_client *in_turn_client_of(const struct zk_run *zk,
                                                const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_IN_TURN, client);
}

bool zk_in_turn_is_undisturbed(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t least_us = zk_recovery_us(zk);

    /* A new leader or quorum has had a tick. The connections of the client may still time out. */
    return zk_is_well_for(zk, zk_client_well_us(zk, client, true), config_us(zk->config.tick_ms)) &&
           zk_is_well_for(zk, zk_pair_well_us(zk, client->process, client->server), least_us) &&
           zk_is_well_for(zk,
                          zk_learner_well_us(zk, client->server, zk_leader_of(zk, client->server)),
                          least_us);
}

bool zk_must_keep_client(const struct zk_run *zk, const struct zk_client *client)
{
    struct sim_inflow inflow;

    return !client->leaves && zk_conns_get_inflow(zk, &client->conn, &inflow) &&
           !zk_disconnects_are_excused(zk, client);
}

static void on_closed(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = event->dialer ? zk_client_of(zk, event->process) : NULL;
    struct sim_inflow inflow;

    if (client != NULL && sim_get_inflow(zk->run->sim, event->process, event->conn, &inflow) &&
        zk_conns_is(&client->conn, inflow.peer, inflow.peer_conn)) {
        in_turn_client_of(zk, client)->closed = inflow.peer_closed && client->conn.accepted;
    }
}

static void on_waits(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_session *session = zk_session_find(zk, (int64_t)effect->a);
    const struct zk_client *client;

    if (effect->b != WAIT_LEASE || session == NULL || session->client == SIM_NONE) {
        return;
    }
    client = &zk->clients[session->client];
    if (client->server == process && zk_leases_await_ping(zk, client, session)) {
        in_turn_client_of(zk, client)->held_us = sim_now(zk->run->sim);
    }
}

static bool owes_ping(const struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_session *session = zk_session_find(zk, client->session);

    return session != NULL && session->beat_us < in_turn_client_of(zk, client)->held_us;
}

static bool may_time_out(const struct zk_run *zk, const struct zk_client *client)
{
    return client->leaves || !zk_is_well_for(zk, client->moved_us, zk_recovery_us(zk)) ||
           !zk_in_turn_is_undisturbed(zk, client) ||
           zk_commits_calm_us(zk, client->server) < config_us(zk->config.tick_ms) ||
           zk_takeovers_elsewhere(zk, client) || zk_identity_is_refused(zk, client) ||
           owes_ping(zk, client) || zk_service_waits_in_line(zk, client);
}

static void on_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client = zk_client_of(zk, process);
    const bool closed = in_turn_client_of(zk, client)->closed;
    const char *although;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    in_turn_client_of(zk, client)->closed = false;
    if (!zk_clients_is_loss(zk, client, effect) || zk_disconnects_was_named(zk, client)) {
        return;
    }
    if (closed && !guest_lies(zk->run, client->conn.server)) {
        although = "has named no reason for closing it";
    } else if (!may_time_out(zk, client)) {
        although = "still serves clients and there was no recent fault";
    } else {
        return;
    }
    zk_text_begin(zk, &text, buffer, client->process);
    text_format(&text, " has lost its connection to %s, although that server %s",
                sim_name(zk->run->sim, client->server), although);
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

/* A client disconnects from its server because it rejects a response. */
static void on_refused(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (zk_client_of(zk, process) == NULL || guest_set_count(&zk->run->liars) > 0 ||
        zk->record_dropped) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, " rejects a message from its server: ");
    text_span(&text, effect->bytes);
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

const struct zk_family zk_in_turn_family = {
    .checks = ZK_CHECK_BIT(IN_TURN),
    .client_bytes = sizeof(struct in_turn_client),
    .on_trace = {[TRACE_CLIENT_STATE] = on_state,
                 [TRACE_WAITS] = on_waits,
                 [TRACE_PEER_REFUSED] = on_refused},
    .on_closed = on_closed,
};
