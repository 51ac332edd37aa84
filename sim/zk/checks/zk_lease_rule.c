/* zk_lease_rule.c - a part of the check `client-notified`: a server sends to an owner only within
 * the lease of a heartbeat that was really confirmed.
 *
 * zk_leases.c compares each send with the session's real expiry. That has slack: deadlines are
 * rounded up, and later heartbeats renew the session without a confirmation. So a send without a
 * lease is usually harmless there. Here it is judged by the rule itself, in two halves:
 *
 *   1. The send is at most a lease after the time that the connection holds as confirmed.
 *   2. That time is no later than the packets prove. A learner's proof is a CONFIRM that was
 *      answered, and a leader's is a PING that a quorum has answered. The handshake is one, too.
 *
 * All times are those of the sender's own clock, so neither a pause nor a wrong clock is an
 * exemption. Where the time of a proof is not known exactly, a later one is used.
 *
 * Exempt: runs with a Byzantine process. From the second half, also runs with reconfigurations. */
#include "base/minmax.h"
#include "protocol/connections/connection.h"
#include "sim/zk/checks/zk_inspections.h"

#include <inttypes.h>
#include <string.h>

constexpr uint64_t LEASE_DELAY_MAX_US = 1000000;

struct rule_server {
    uint64_t proved_us;  /* no heartbeat after this time is confirmed */
    uint64_t confirm_us; /* when it sent its last CONFIRM */
    /* As a leader: when it last pinged each server, and that time at the server's last reply. */
    uint64_t pinged_us[ZK_SERVERS_MAX], answered_us[ZK_SERVERS_MAX];
};

static struct rule_server *rule_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_LEASE_RULE, process);
}

struct rule_session {
    uint64_t handshake_us[ZK_SERVERS_MAX]; /* when each server has last accepted it */
};

static uint64_t *handshake_us_of(const struct zk_run *zk, const struct zk_session *session,
                                 uint32_t process)
{
    struct rule_session *state = zk_session_state(zk, ZK_FAMILY_LEASE_RULE, session);

    return &state->handshake_us[process];
}

/* ---- proofs ---- */

/* Has a quorum answered pings that the leader sent at `since_us` or later? */
static bool has_quorum_since(const struct zk_run *zk, uint32_t leader, const struct server *server,
                             uint64_t since_us)
{
    const struct ensemble *ensemble = &server->members.ensemble;
    struct acks bits = ensemble_bits(ensemble, server->config.own_id);

    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (rule_server_of(zk, leader)->answered_us[p] >= since_us) {
            acks_join(&bits, ensemble_bits(ensemble, zk_sid(zk, p)));
        }
    }
    return ensemble_has_quorum(ensemble, bits);
}

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    const char *name = event->record->name;
    const bool is_confirm = strcmp(name, "CONFIRM") == 0;
    const bool is_ping = strcmp(name, "PING") == 0;
    /* Some snapshots hide all later packets of their connection from the codec. */
    const bool may_be_any = strcmp(name, "SNAPSHOT") == 0;
    struct rule_server *sender;
    struct rule_server *receiver;

    if (!zk_is_server(zk, event->process) || !zk_is_server(zk, event->peer)) {
        return;
    }
    sender = rule_server_of(zk, event->process);
    receiver = rule_server_of(zk, event->peer);
    if (event->dialer && is_confirm) {
        sender->confirm_us = sim_step_mono_us(zk->run->sim, event->process);
    }
    if (!event->dialer && (is_confirm || may_be_any)) {
        receiver->proved_us = MAX(receiver->proved_us, receiver->confirm_us);
    }
    if (!event->dialer && (is_ping || may_be_any)) {
        sender->pinged_us[event->peer] = sim_step_mono_us(zk->run->sim, event->process);
    }
    if (event->dialer && is_ping) {
        receiver->answered_us[event->process] = receiver->pinged_us[event->process];
    }
}

static void record_handshake(const struct zk_run *zk, uint32_t process,
                             const struct connection *connection)
{
    const struct zk_session *session = zk_session_find(zk, connection->session.id);

    if (session != nullptr) {
        *handshake_us_of(zk, session, process) = sim_step_mono_us(zk->run->sim, process);
    }
}

static bool is_proved(const struct zk_inspection *inspection, const struct connection *connection)
{
    const struct zk_run *zk = inspection->zk;
    const struct zk_session *session = zk_session_find(zk, connection->session.id);
    const uint64_t confirmed_us = connection->lease.confirmed_us;

    return zk->standalone || inspection->server->config.reconfig_enabled ||
           (session != nullptr &&
            confirmed_us <= *handshake_us_of(zk, session, inspection->process)) ||
           confirmed_us <= rule_server_of(zk, inspection->process)->proved_us ||
           has_quorum_since(zk, inspection->process, inspection->server, confirmed_us);
}

/* ---- sends ---- */

/* Source: protocol/connections/README.md, "One lock holder". */
static uint64_t lease_us(const struct connection *connection)
{
    const uint64_t timeout_us = config_us(connection->session.timeout_ms);

    return timeout_us * 5u / 16u - MIN(timeout_us / 16u, LEASE_DELAY_MAX_US);
}

/* The step that has sent a record may also have closed its connection. */
static const struct connection *find_connection(const struct connections *connections,
                                                uint32_t conn)
{
    const struct list *dead = &connections->table.dead;

    for (struct list *link = dead->next; link != dead; link = link->next) {
        if (LIST_ITEM(link, struct connection, link)->conn == conn) {
            return LIST_ITEM(link, struct connection, link);
        }
    }
    return map_find(&connections->table.by_conn, conn);
}

static bool needs_lease(const struct zk_inspection *inspection, const struct zk_session *session)
{
    const struct zk_run *zk = inspection->zk;

    return session != nullptr && !session->closing &&
           inspection->server->config.confirm_heartbeats &&
           inspection->server->connections->role.confirms && zk_is_modelled(zk) &&
           zk_leases_is_owner(zk, session, zk->servers[inspection->process].applied);
}

static void fail(const struct zk_inspection *inspection, const struct sim_event *event,
                 const struct connection *connection, uint64_t age_us, const char *why)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(inspection->zk, &text, buffer, inspection->process);
    text_format(&text, " sends %s to session ", event->record->name);
    zk_text_session(inspection->zk, &text, connection->session.id);
    text_format(&text, " without a lease: it relies on a heartbeat of %" PRIu64 " ms ago, %s",
                age_us / 1000u, why);
    zk_fail(inspection->zk, ZK_CHECK_CLIENT_NOTIFIED, &text);
}

static void on_client_port(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_inspection inspection;
    const struct connection *connection;
    uint64_t age_us;

    if (event->dialer ||
        !zk_inspect_begin(zk, event->process, ZK_CHECK_CLIENT_NOTIFIED, &inspection)) {
        return;
    }
    connection = find_connection(inspection.server->connections, event->conn);
    if (connection == nullptr || connection->session.timeout_ms == 0) {
        return;
    }
    if (strcmp(event->record->name, "CONNECTED") == 0) {
        if (event->record->field_count == 0 || event->record->fields[0].value == 0) {
            return; /* it tells the client that its session has ended */
        }
        record_handshake(zk, event->process, connection);
    }
    age_us = sim_step_mono_us(zk->run->sim, event->process) - connection->lease.confirmed_us;
    if (age_us <= lease_us(connection) && is_proved(&inspection, connection)) {
        return; /* the usual case, which needs no look at the model */
    }
    if (needs_lease(&inspection, zk_session_find(zk, connection->session.id))) {
        fail(&inspection, event, connection, age_us,
             age_us > lease_us(connection) ? "whose lease has ended"
                                           : "which no leader with a quorum has confirmed");
    }
}

const struct zk_family zk_lease_rule_family = {
    .checks = ZK_CHECK_BIT(CLIENT_NOTIFIED),
    .server_bytes = sizeof(struct rule_server),
    .session_bytes = sizeof(struct rule_session),
    .on_peer_send = on_peer_send,
    .on_client_port = on_client_port,
};
