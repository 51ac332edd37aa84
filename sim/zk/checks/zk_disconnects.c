/* zk_disconnects.c - the part of `in-turn` that verifies why a server disconnects a client.
 *
 * A server names a reason whenever it closes a connection to its client port. Each reason has a
 * rule here, which compares it with the records, clocks and roles that the checks have observed. A
 * reason without a rule is false for a connection that has a session.
 *
 * Exempt: the reasons that a forged record can cause, for a Byzantine client, and after a fault in
 * a run with a Byzantine process. */
#include "base/array.h"
#include "protocol/wire/wire_client.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"
#include "sim/zk/facts/zk_planned.h"

#include <string.h>

#define LENGTH_BYTES 4u      /* before each frame */
#define CONFIRM_US   150000u /* allowed in addition to link and disk delays */

/* What has happened since a server left the role in which it served. */
struct failover {
    bool active;
    uint64_t mono_us; /* when it began */
    uint64_t began_us;
    int64_t leader, epoch; /* that it has lost */
    bool must_keep;        /* nothing prevented it from keeping its clients */
    bool snap, trunc;      /* that a leader has sent to it */
};

struct disconnects_server {
    struct failover failover;
    int64_t evicts;      /* the session that it is about to disconnect at a hard limit; 0: none */
    uint64_t corrupt_us; /* when it last reported a file that a fault may have corrupted */
};

static struct disconnects_server *disconnects_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_DISCONNECTS, process);
}

/* What has happened on client->conn. Clock values are those of its server. */
struct disconnects_client {
    size_t frame_most;  /* length of the longest request */
    uint32_t auths;     /* that have not succeeded yet */
    bool logs_in;       /* a SASL token has not been accepted yet */
    int64_t login_xid;  /* of that token */
    bool authenticated; /* an auth request has succeeded */
    bool rejected;      /* a response had an error that ends the connection */
    bool confirmed;     /* its handshake has a transaction, so a quorum confirms it */
    bool kept;          /* through a failover, and perhaps not confirmed since */
    bool unasked; /* kept in its handshake or as a local one: its server requests no confirmation */
    bool named;   /* the server has named its reason for closing it */
    uint64_t greeted_mono_us, output_mono_us;
};

static struct disconnects_client *disconnects_client_of(const struct zk_run *zk,
                                                        const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_DISCONNECTS, client);
}

/* ---- the rules ---- */

/* A connection that its server closes, or might close now. */
struct subject {
    const struct zk_run *zk;
    const struct zk_client *client;
    const struct disconnects_client *seen;
    const struct zk_server *server;
    const struct failover *failover;
    uint64_t mono_us; /* the server's clock */
    uint64_t timeout_us;
};

static bool may_be_rejected(const struct subject *it)
{
    return it->seen->rejected || it->seen->auths > 0 || it->seen->logs_in ||
           zk_identity_is_refused(it->zk, it->client) ||
           (it->zk->config.enforce_auth && !it->seen->authenticated && !it->zk->has_users);
}

static bool is_too_long(const struct subject *it)
{
    return it->seen->frame_most > (size_t)it->zk->config.frame_max;
}

static bool is_large(const struct subject *it)
{
    return it->zk->config.large_request_bytes > 0 &&
           it->seen->frame_most > (size_t)it->zk->config.large_request_bytes;
}

/* For how long the server has been given no input on the connection. */
static uint64_t silence_us(const struct subject *it)
{
    struct sim_inflow inflow;

    return zk_conns_get_inflow(it->zk, &it->client->conn, &inflow)
               ? it->mono_us - inflow.offered_mono_us
               : UINT64_MAX;
}

static bool is_idle(const struct subject *it)
{
    return silence_us(it) >= it->timeout_us;
}

static bool is_frozen(const struct subject *it)
{
    return silence_us(it) >= it->timeout_us * 2u / 3u;
}

/* `flow-control` verifies the limit that the server has just reported. */
static bool is_evicted(const struct subject *it)
{
    return disconnects_server_of(it->zk, it->client->conn.server)->evicts ==
           it->client->conn.session;
}

static bool is_shed(const struct subject *it)
{
    return zk_planned_disconnects(it->zk, it->client);
}

/* `clients-released` verifies the age of the data. */
static bool is_stale(const struct subject *it)
{
    return it->server->stale_us != 0;
}

static bool has_reconnected(const struct subject *it)
{
    return !it->client->conn.simulated || zk_takeovers_here(it->zk, it->client);
}

static bool has_moved(const struct subject *it)
{
    return !it->client->conn.simulated || zk_takeovers_elsewhere(it->zk, it->client);
}

/* If a client restarts its xids, the server cannot tell the leader's SESSIONMOVED for a request of
 * an older connection from one for this connection. */
static bool seems_moved(const struct subject *it)
{
    const struct zk_txn *txn = it->client->renumbers && it->client->waits > 0
                                   ? zk_ledger_find(&it->zk->ledger, it->server->applied)
                                   : NULL;

    return has_moved(it) || (txn != NULL && txn->session == it->client->conn.session &&
                             zk_txns_code(txn) == ZK_SESSIONMOVED);
}

static bool has_had_disk_error(const struct zk_run *zk, uint32_t process, uint64_t since_us)
{
    uint64_t failed_us = sim_disk_error_us(zk->run->sim, process);
    uint64_t corrupt_us = disconnects_server_of(zk, process)->corrupt_us;

    return (failed_us != 0 && failed_us >= since_us) || (corrupt_us != 0 && corrupt_us >= since_us);
}

/* `expiry` verifies each expiry. A disk error can drop the trace event of one. */
static bool has_ended(const struct subject *it)
{
    const struct zk_session *session = zk_session_find(it->zk, it->client->conn.session);
    const struct zk_txn *close =
        session == NULL ? NULL : zk_ledger_find(&it->zk->ledger, session->closed_zxid);

    return session != NULL && (session->expired || session->closing ||
                               (close != NULL && zk_is_server(it->zk, close->proposer) &&
                                has_had_disk_error(it->zk, close->proposer, 0)));
}

/* A kept connection lives for 2/3 T after its last confirmed heartbeat, which is usually no older
 * than its handshake. Any other one needs a lease only as an owner. It then gets no output while it
 * waits for one, which it does for at least T/4. */
static bool is_unconfirmed(const struct subject *it)
{
    const struct config *config = &it->zk->config;
    const struct zk_session *session = zk_session_find(it->zk, it->client->conn.session);

    if (session == NULL || (session->opened_zxid == 0 && !it->failover->active)) {
        return false; /* a local session needs no confirmation */
    }
    if (session->expired) {
        return true; /* the leader confirms none of its heartbeats */
    }
    if (it->seen->kept) {
        return it->mono_us - it->seen->greeted_mono_us >= it->timeout_us * 2u / 3u ||
               !config->confirm_heartbeats || !it->seen->confirmed || has_moved(it);
    }
    return it->mono_us - it->seen->output_mono_us + 1u >= it->timeout_us / 4u &&
           config->confirm_heartbeats &&
           (session->client == SIM_NONE || zk_leases_extension_us(it->zk, session) != 0) &&
           (it->client->state != CLIENT_CONNECTED ||
            !zk_in_turn_is_undisturbed(it->zk, it->client) ||
            zk_slowness_us(it->zk, it->client->process, it->client->conn.server) >
                it->timeout_us / 4u);
}

static bool has_lost_storage(const struct subject *it)
{
    return has_had_disk_error(it->zk, it->client->conn.server, it->client->conn.greeted_us);
}

static bool has_left_role(const struct subject *it)
{
    return it->failover->active;
}

static bool cannot_keep(const struct subject *it)
{
    return has_left_role(it) && (!it->failover->must_keep || has_lost_storage(it));
}

static bool interrupts_listing(const struct subject *it)
{
    return has_left_role(it) && it->failover->mono_us == it->mono_us && it->client->waits > 0;
}

static bool has_no_leader(const struct subject *it)
{
    return has_left_role(it) &&
           it->mono_us - it->failover->mono_us >= config_us(it->zk->config.tick_ms);
}

static bool is_cut_off(const struct subject *it)
{
    return has_left_role(it) && it->server->follows == it->failover->leader &&
           (it->server->role == ROLE_FOLLOWING || it->server->role == ROLE_OBSERVING);
}

static bool has_got_snap(const struct subject *it)
{
    return has_left_role(it) && it->failover->snap;
}

static bool has_got_trunc(const struct subject *it)
{
    return has_left_role(it) && it->failover->trunc;
}

/* Only the leader knows them, and only if no epoch in between can lack move markers. */
static bool knows_no_writes(const struct subject *it)
{
    return has_left_role(it) &&
           (it->zk->epoch > it->failover->epoch + 1 ||
            (it->server->role == ROLE_OBSERVING && it->zk->config.observer_master_port != 0));
}

static bool leads_without_serving(const struct subject *it)
{
    return it->server->role == ROLE_LEADING && !it->zk->config.leader_serves;
}

static bool begins_read_only(const struct subject *it)
{
    return has_no_leader(it) && it->zk->config.read_only_enabled &&
           it->server->role == ROLE_LOOKING;
}

/* The server has a leader, or gives up its role. */
static bool ends_read_only(const struct subject *it)
{
    return it->server->read_only && (it->server->follows != 0 || has_left_role(it));
}

static bool never(const struct subject *it)
{
    (void)it;
    return false;
}

static const struct rule {
    enum reason reason;
    bool forgeable;
    bool (*holds)(const struct subject *it);
    const char *otherwise;
} rules[] = {
    {REASON_CLIENT_MALFORMED, true, never, "the client is not Byzantine"},
    {REASON_CLIENT_REJECTED, true, may_be_rejected, "no authentication is pending or has failed"},
    {REASON_REQUEST_TOO_LONG, true, is_too_long, "the client has sent no such request"},
    {REASON_REQUEST_TOO_LARGE, true, is_large, "the client has sent no large request"},
    {REASON_CLIENT_IDLE, true, is_idle, "it has received input within the session timeout"},
    {REASON_CLIENT_FROZEN, true, is_frozen,
     "it has received input within 2/3 of the session timeout"},
    {REASON_CLIENT_MEMORY, false, is_evicted, "it has reported no limit"},
    {REASON_CLIENT_SHED, false, is_shed, "it was not told to"},
    {REASON_DATA_STALE, false, is_stale, "it has not reported old data"},
    {REASON_CLIENT_RECONNECTED, true, has_reconnected, "no other connection to it has the session"},
    {REASON_SESSION_MOVED, true, seems_moved, "no later attempt to connect has reached a server"},
    {REASON_SESSION_ENDED, true, has_ended, "the session has neither expired nor been closed"},
    {REASON_HEARTBEATS_UNCONFIRMED, true, is_unconfirmed,
     "the client cannot have waited that long for a lease"},
    {REASON_STORAGE_FAILED, true, has_lost_storage, "none of its file operations has failed"},
    {REASON_RESTORE, false, has_left_role, "it has not left its role"},
    {REASON_CLIENTS_NOT_KEPT, true, cannot_keep, "it has its role, or can keep its clients"},
    {REASON_LISTING_INTERRUPTED, true, interrupts_listing,
     "it has its role, or the client awaits no response"},
    {REASON_NO_LEADER, false, has_no_leader, "it has had a role within the last tick"},
    {REASON_CUT_OFF, true, is_cut_off, "it is not trying to rejoin its last leader"},
    {REASON_SYNCED_BY_SNAP, true, has_got_snap, "no leader has sent it SNAP"},
    {REASON_SYNCED_BY_TRUNC, true, has_got_trunc, "no leader has sent it TRUNC"},
    {REASON_WRITES_UNKNOWN, true, knows_no_writes,
     "it has skipped no epoch, and uses no observer master"},
    {REASON_LEADER_DOES_NOT_SERVE, false, leads_without_serving, "it may serve clients"},
    {REASON_READ_ONLY_BEGINS, false, begins_read_only, "it may not enter that mode"},
    {REASON_READ_ONLY_ENDS, false, ends_read_only, "that mode has not ended"},
};

static struct subject subject_of(const struct zk_run *zk, const struct zk_client *client,
                                 uint64_t mono_us)
{
    return (struct subject){.zk = zk,
                            .client = client,
                            .seen = disconnects_client_of(zk, client),
                            .server = &zk->servers[client->conn.server],
                            .failover = &disconnects_server_of(zk, client->conn.server)->failover,
                            .mono_us = mono_us,
                            .timeout_us = config_us(zk_client_timeout_ms(zk, client))};
}

/* The rules see a record as its sender has meant it. If a forged one disconnects an honest client
 * on a healthy path, that is still reported, as a harm that the Byzantine process has done. */
static bool may_be_forged(const struct subject *it)
{
    return guest_set_count(&it->zk->run->liars) > 0 &&
           (guest_lies(it->zk->run, it->client->process) || it->client->state != CLIENT_CONNECTED ||
            !zk_in_turn_is_undisturbed(it->zk, it->client));
}

static bool is_accepted(const struct rule *rule, const struct subject *it)
{
    return rule->holds(it) || (rule->forgeable && may_be_forged(it));
}

/* NULL if the reason is true; otherwise what contradicts it. */
static const char *refute(enum reason reason, const struct subject *it)
{
    for (size_t i = 0; i < ARRAY_COUNT(rules); i++) {
        if (rules[i].reason == reason) {
            return is_accepted(&rules[i], it) ? NULL : rules[i].otherwise;
        }
    }
    return "that is no reason to close the connection of a session";
}

bool zk_disconnects_are_excused(const struct zk_run *zk, const struct zk_client *client)
{
    struct subject it;

    if (!client->conn.accepted || !client->conn.simulated ||
        disconnects_client_of(zk, client)->named) {
        return true;
    }
    it = subject_of(zk, client, sim_mono_us(zk->run->sim, client->conn.server));
    for (size_t i = 0; i < ARRAY_COUNT(rules); i++) {
        if (is_accepted(&rules[i], &it)) {
            return true;
        }
    }
    return false;
}

bool zk_disconnects_was_named(const struct zk_run *zk, const struct zk_client *client)
{
    return disconnects_client_of(zk, client)->named;
}

static void check_reason(struct zk_run *zk, const struct zk_client *client, enum reason reason)
{
    const uint32_t process = client->conn.server;
    char buffer[ZK_WORDS_MAX];
    struct subject it;
    const char *doubt;
    struct text text;

    disconnects_client_of(zk, client)->named = true;
    it = subject_of(zk, client, sim_step_mono_us(zk->run->sim, process));
    doubt = refute(reason, &it);
    if (doubt == NULL) {
        return;
    }
    zk_text_begin(zk, &text, buffer, process);
    text_format(&text, " disconnects %s with the reason `%s`, although %s",
                sim_name(zk->run->sim, client->process), reason_code(reason), doubt);
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

static void on_disconnects(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_client *client =
        zk_conns_find_user(zk, process, (uint32_t)effect->b, (int64_t)effect->a);

    if (client != NULL) {
        check_reason(zk, client, reason_of(effect->bytes));
    }
    disconnects_server_of(zk, process)->evicts = 0;
}

/* ---- what happens on a connection ---- */

static void record_request(struct zk_run *zk, const struct zk_client *client,
                           const struct sim_event *event)
{
    struct disconnects_client *seen = disconnects_client_of(zk, client);
    const struct sim_record *record = event->record;

    if (zk_conns_is_connect(event)) {
        *seen = (struct disconnects_client){.confirmed = client->conn.session == 0,
                                            .greeted_mono_us =
                                                sim_step_mono_us(zk->run->sim, event->peer)};
    } else if (strcmp(record->name, "AUTH") == 0) {
        seen->auths++;
    } else if (strcmp(record->name, "SASL") == 0) {
        seen->logs_in = true;
        seen->login_xid = record->fields[0].value;
    }
    if (event->bytes.len > seen->frame_most + LENGTH_BYTES) {
        seen->frame_most = event->bytes.len - LENGTH_BYTES;
    }
}

static void record_reply(struct disconnects_client *seen, int64_t xid, int64_t code)
{
    if (code == ZK_AUTHFAILED || code == ZK_SESSIONCLOSEDREQUIRESASLAUTH ||
        code == ZK_UNIMPLEMENTED) {
        seen->rejected = true;
    } else if (xid == XID_AUTH && seen->auths > 0) {
        seen->auths--;
        seen->authenticated = true;
    } else if (xid == seen->login_xid) {
        seen->logs_in = false;
    }
}

/* Has the server had the time, since it serves again, to get the heartbeats confirmed? */
static bool has_confirmed(const struct zk_run *zk, const struct zk_client *client)
{
    const uint32_t process = client->conn.server;
    uint64_t calm_us = zk_commits_calm_us(zk, process);

    return calm_us > CONFIRM_US &&
           calm_us > CONFIRM_US + zk_slowness_us(zk, client->process, process) &&
           zk->servers[zk_leader_of(zk, process)].hand_over_us <
               disconnects_server_of(zk, process)->failover.began_us;
}

static void record_output(struct zk_run *zk, const struct zk_client *client,
                          const struct sim_record *record)
{
    struct disconnects_client *seen = disconnects_client_of(zk, client);
    const uint32_t process = client->conn.server;

    seen->output_mono_us = sim_step_mono_us(zk->run->sim, process);
    if (strcmp(record->name, "REPLY") == 0) {
        record_reply(seen, record->fields[0].value, record->fields[2].value);
    }
    if (seen->kept && !seen->unasked && !disconnects_server_of(zk, process)->failover.active &&
        has_confirmed(zk, client)) {
        seen->kept = false;
    }
}

static void after_client_port(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = zk_client_of(zk, event->dialer ? event->process : event->peer);

    if (client == NULL || !client->conn.greeted) {
        return;
    }
    if (event->dialer && event->peer == client->conn.server) {
        record_request(zk, client, event);
    } else if (!event->dialer && zk_conns_is(&client->conn, event->process, event->conn)) {
        record_output(zk, client, event->record);
    }
}

/* A local session gets no marker, and neither does any session in an epoch that is full. */
static void after_propose(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, (int64_t)effect->a);

    (void)process;
    if (txn == NULL || !zk_txns_is_marker(txn)) {
        return;
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        if (zk->clients[i].conn.session == txn->session && !zk->clients[i].conn.accepted) {
            disconnects_client_of(zk, &zk->clients[i])->confirmed = true;
        }
    }
}

/* ---- what happens to a server ---- */

/* A follower can keep its clients, unless its membership or its disk prevents that. */
static bool must_keep(const struct zk_run *zk, uint32_t process)
{
    return zk->config.keep_clients && zk->servers[process].role == ROLE_FOLLOWING &&
           zk->members_us == 0 && zk_is_member(zk, process);
}

static void record_kept(const struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_session *session = zk_session_find(zk, client->conn.session);
    struct disconnects_client *seen = disconnects_client_of(zk, client);

    seen->kept = zk->config.keep_clients;
    seen->unasked = !client->conn.accepted || session == NULL || session->opened_zxid == 0 ||
                    zk->servers[client->conn.server].applied < session->opened_zxid;
    /* A handshake that is sent again needs a marker of the next leader. */
    seen->confirmed = seen->confirmed && client->conn.accepted;
}

static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct zk_server *server = &zk->servers[process];
    struct failover *failover = &disconnects_server_of(zk, process)->failover;

    if (!server->serving && !server->read_only) {
        failover->must_keep = false; /* a synchronisation may have left its tree incomplete */
        return;
    }
    *failover = (struct failover){.active = true,
                                  .mono_us = sim_step_mono_us(zk->run->sim, process),
                                  .began_us = sim_now(zk->run->sim),
                                  .leader = server->follows,
                                  .epoch = (int64_t)effect->b,
                                  .must_keep = must_keep(zk, process)};
    for (uint32_t i = 0; i < zk->client_count; i++) {
        if (zk->clients[i].conn.server == process) {
            record_kept(zk, &zk->clients[i]);
        }
    }
}

/* The server reloads its tree, because that may contain proposals which it discards. */
static void on_discards(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    disconnects_server_of(zk, process)->failover.must_keep = false;
}

static void on_serving(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    disconnects_server_of(zk, process)->failover.active = false;
}

static void on_cut(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    if (zk_is_server(zk, process) && !span_is(effect->bytes, CUT_FROZEN)) {
        disconnects_server_of(zk, process)->evicts = (int64_t)effect->a;
    }
}

static void on_disk_error(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    if (zk->servers[process].may_lose) {
        disconnects_server_of(zk, process)->corrupt_us = sim_now(zk->run->sim);
    }
}

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    struct failover *failover = !event->dialer && zk_is_server(zk, event->peer)
                                    ? &disconnects_server_of(zk, event->peer)->failover
                                    : NULL;

    if (failover != NULL && failover->active) {
        failover->snap = failover->snap || strcmp(event->record->name, "SNAP") == 0;
        failover->trunc = failover->trunc || strcmp(event->record->name, "TRUNC") == 0;
    }
}

const struct zk_family zk_disconnects_family = {
    .checks = ZK_CHECK_BIT(IN_TURN),
    .server_bytes = sizeof(struct disconnects_server),
    .client_bytes = sizeof(struct disconnects_client),
    .on_trace = {[TRACE_RETIRED] = on_retired,
                 [TRACE_SERVING] = on_serving,
                 [TRACE_DISCARDS] = on_discards,
                 [TRACE_READ_ONLY] = on_serving,
                 [TRACE_DISK_ERROR] = on_disk_error,
                 [TRACE_CLIENT_CUT] = on_cut,
                 [TRACE_DISCONNECTS] = on_disconnects},
    .after_trace = {[TRACE_PROPOSE] = after_propose},
    .on_peer_send = on_peer_send,
    .after_client_port = after_client_port,
};
