/* zk_wakeups.c - the check `wakeups`: a server ends each step with all possible work done, and with
 * a wake-up for each of its deadlines.
 *
 * In a busy run the next ping hides a forgotten wake-up, and a timeout that never ends is rarely
 * needed. On a quiet server, either one would stop a client or an election. */
#include "base/array.h"
#include "protocol/connections/connection.h"
#include "protocol/election/election_table.h"
#include "protocol/election/peers_table.h"
#include "protocol/store/store_state.h"
#include "protocol/zab/zab_peer.h"
#include "sim/zk/checks/zk_inspections.h"

#define UNLIMITED    (UINT64_MAX / 2)
#define MARK_SYNC_US 1000000u  /* protocol/store/README.md */
#define IDLE_MAX_US  10000000u /* between two searches for idle connections */

struct deadline {
    bool runs;
    uint64_t due_us;
    uint64_t longest_us; /* by the settings */
    const char *what;
};

static void judge(const struct zk_inspection *inspection, const struct deadline *rows, size_t count)
{
    const uint64_t now_us = inspection->server->metrics.now_us;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    for (const struct deadline *row = rows; row < rows + count; row++) {
        const uint64_t due_us = MAX(row->due_us, now_us);
        const bool is_late = row->longest_us != UNLIMITED && due_us - now_us > row->longest_us;

        if (row->runs && (is_late || inspection->server->wake_us > due_us)) {
            zk_text_begin(inspection->zk, &text, buffer, inspection->process);
            text_str(&text, is_late ? " will wait too long for " : " will not wake up for ");
            text_str(&text, row->what);
            zk_fail(inspection->zk, inspection->check, &text);
        }
    }
}

static uint64_t ticks_us(const struct server *server, int64_t ticks)
{
    return config_us(server->config.tick_ms * ticks);
}

static uint64_t patience_us(const struct server *server)
{
    return ticks_us(server, MAX(server->config.init_ticks, server->config.sync_ticks));
}

/* ---- other servers ---- */

static void inspect_election(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;
    const struct election *election = &server->election;
    const struct peers *peers = &server->peers;
    const bool looks = server->role == ROLE_LOOKING;
    const bool settles = election_is_settling(election);
    const struct deadline rows[] = {
        {looks && !settles, election->resend_at_us, election->timing.resend_max_us,
         "the repetition of its vote"},
        {looks && settles, election->settle_at_us, election->timing.settle_us,
         "the end of its election"},
        {looks && !settles, election_turn_ends_us(election), UNLIMITED,
         "the candidates that it passes over"},
        {server_attempt_wake_us(server) != WAKE_NEVER, server->attempt.due_us,
         ticks_us(server, server->config.init_ticks),
         "the announcement that its attempt is overdue"},
        {looks, election->grace_until_us, UNLIMITED, "the end of its wait for new voters"},
        {peers->waiting_count > 0, peers->waiting[0].until_us, peers->settings.opening_us,
         "the timeout of an opening message"},
        {true, peers->bind_at_us, UNLIMITED, "another attempt to bind its election port"},
        {server->phase == SERVER_SEARCHING, server->read_only_at_us, UNLIMITED, "read-only mode"},
    };

    judge(inspection, rows, ARRAY_COUNT(rows));
    zk_inspect_require(inspection, election->out.count == 0, "has not sent a notification");
}

static void inspect_leader(const struct zk_inspection *inspection, const struct zab_leader *leader)
{
    const struct server *server = inspection->server;
    const struct zab_barrier *sync = ring_at(&leader->barriers, 0);
    const bool prepares = leader->phase < LEADER_BROADCAST;
    const struct deadline rows[] = {
        {true, leader->ping_at_us, ticks_us(server, 1) / 2, "its next ping"},
        {prepares, leader->phase_deadline_us, ticks_us(server, server->config.init_ticks),
         "initLimit"},
        {prepares, leader->quorum_due_us, UNLIMITED, "the deadline for a connected quorum"},
        {leader->handing_over, leader->handover_until_us, patience_us(server),
         "the end of its leadership"},
    };

    if (leader->phase == LEADER_IDLE || leader->phase == LEADER_RETIRED) {
        return;
    }
    judge(inspection, rows, ARRAY_COUNT(rows));
    zk_inspect_require(inspection, leader->ping_at_us > server->metrics.now_us,
                       "pings without a pause");
    zk_inspect_require(inspection,
                       sync == NULL || sync->round > leader->round_done ||
                           sync->zxid > leader->committed || !server_is_in_charge(server),
                       "has not answered a sync that is done");
    zk_inspect_require(inspection,
                       leader->round_wanted <= leader->round || leader->round_done < leader->round,
                       "has not begun a round of pings that is needed");
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        zk_inspect_require(inspection,
                           peer->deadline_us <= server->metrics.now_us + patience_us(server),
                           "will wait too long for a learner");
        zk_inspect_require(inspection,
                           (prepares && peer->phase == ZAB_PEER_READY) ||
                               peer->deadline_us + ticks_us(server, 1) > server->metrics.now_us,
                           "keeps a learner after its timeout");
    }
}

static void inspect_learner(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;
    const struct zab_learner *learner = &server->learner;
    const bool is_connected = learner->phase > LEARNER_CONNECT && learner->phase < LEARNER_LEFT;
    const struct deadline rows[] = {
        {learner->phase == LEARNER_CONNECT, zab_learner_wake_us(learner), UNLIMITED,
         "its next attempt to connect to the leader"},
        {is_connected && !learner->throttled, learner->deadline_us, patience_us(server),
         "the timeout of its leader"},
        {server->stale.active, server->stale.probe_at_us, ticks_us(server, 1),
         "its next probe of the leader"},
    };

    judge(inspection, rows, ARRAY_COUNT(rows));
}

static void inspect_logins(const struct zk_inspection *inspection, const struct list *entries)
{
    for (struct list *link = entries->next; link != entries; link = link->next) {
        judge(inspection,
              &(struct deadline){true, LIST_ITEM(link, struct gate_entry, link)->until_us,
                                 UNLIMITED, "the timeout of a login"},
              1);
    }
}

/* ---- clients ---- */

static void inspect_connection(const struct zk_inspection *inspection,
                               const struct connection *connection)
{
    const struct connections *connections = inspection->server->connections;
    const struct conn_lease *lease = &connection->lease;
    const bool waits = (connection->flow.stall & (STALL_QUEUE | STALL_LOAD | STALL_UPLOAD)) != 0 ||
                       !list_empty(&connection->unread.wait_link) ||
                       connection->unread.drain_requested;
    const struct deadline rows[] = {
        {waits && !connections->failover.active,
         connections->flow.round_us != 0 ? connections->flow.round_us : WAKE_NEVER,
         ticks_us(inspection->server, 1) + 10000u, "the heartbeats of a client that waits"},
        {!list_empty(&lease->link) &&
             (lease->kept || (lease->needed && connections->options.enforce_leases)),
         MAX(lease->close_us, inspection->server->metrics.now_us + ticks_us(inspection->server, 1)),
         UNLIMITED, "the timeout of a lease"},
    };

    judge(inspection, rows, ARRAY_COUNT(rows));
    /* The client's pings wait behind that read, and it gives up after two thirds of its timeout. */
    zk_inspect_require(inspection,
                       connection->unread.due_us <=
                           inspection->server->metrics.now_us +
                               config_us(connection->session.timeout_ms) / 2,
                       "would let a read wait for memory until its client gives up");
}

static void inspect_connections(const struct zk_inspection *inspection,
                                const struct connections *connections)
{
    const struct server *server = inspection->server;
    const bool has_turns = !list_empty(&connections->work.turns) ||
                           !list_empty(&connections->work.listers) ||
                           connections->values.listed != NULL;
    const struct deadline rows[] = {
        {connections->table.count > 0 && !connections->failover.active,
         connections->table.idle_check_us, IDLE_MAX_US, "the timeouts of idle connections"},
        {connections->serving && has_turns, connections->work.next_us, ticks_us(server, 1),
         "the reads that wait for their turn"},
        {connections->watches != NULL && watch_has_retired(connections->watches),
         connections->work.next_us, ticks_us(server, 1), "the watches of closed connections"},
        {connections->failover.active && server->kept_until_us > server->metrics.now_us,
         server->kept_until_us, ticks_us(server, 1), "the release of its clients"},
        {server_is_serving(server) && connections_has_request(connections), 0, UNLIMITED,
         "a request"},
        {server->shutdown_tag != 0 && server->successor_sid == -1 && !connections->draining, 0,
         UNLIMITED, "its shutdown"},
        {server_is_serving(server) && connections_want_confirmation(connections) &&
             !server->confirm.requested && (server->prep == NULL || server_is_in_charge(server)),
         0, UNLIMITED, "the confirmation of a heartbeat"},
    };

    judge(inspection, rows, ARRAY_COUNT(rows));
    for (const struct connection *connection = connections_next(connections, NULL);
         connection != NULL; connection = connections_next(connections, connection)) {
        inspect_connection(inspection, connection);
    }
}

static void inspect_sessions(const struct zk_inspection *inspection,
                             const struct session_tracker *tracker)
{
    const uint64_t due_us = MAX(session_tracker_due_us(tracker), inspection->server->expire_at_us);

    judge(inspection, &(struct deadline){true, due_us, UNLIMITED, "the expiry of a session"}, 1);
}

/* ---- transactions and files ---- */

static void inspect_store(const struct zk_inspection *inspection, const struct store *store)
{
    const struct server *server = inspection->server;
    const struct history *history = &server->history;
    const uint64_t committed = history_count(history) - history_pending_count(history);
    const bool is_ready = store->state == STORE_READY;
    const struct deadline rows[] = {
        {store->state == STORE_FAILED, server->reload_at_us, IDLE_MAX_US,
         "the reload after a disk error"},
        {server->phase == SERVER_SETTLING && store_is_settled(store),
         server->look_at_us != WAKE_NEVER ? server->look_at_us : 0, UNLIMITED, "its next role"},
        {is_ready && store->mark_sync_us != 0, store->mark_sync_us, MARK_SYNC_US,
         "the fsync of " MARK_FILE},
        {is_ready && server->config.purge_ms > 0, server->purge_at_us,
         config_us(server->config.purge_ms), "its next purge"},
        {server_is_in_charge(server) && history_pending_count(history) == 0,
         reaper_wake_us(&server->reaper), UNLIMITED, "the removal of containers and TTL nodes"},
        {!list_empty(&server->spills.unused) && server->spills.remove_tag == 0,
         server->spills.retry_at_us, UNLIMITED, "the removal of a lag file"},
        {server->successor_sid != -1, server->transfer_until_us, patience_us(server),
         "the end of a hand-over"},
    };

    judge(inspection, rows, ARRAY_COUNT(rows));
    zk_inspect_require(inspection,
                       !is_ready || ring_count(&store->queue) == 0 || store->write_tag != 0 ||
                           store->sync_tag != 0,
                       "has not begun to write transactions that wait for its log");
    zk_inspect_require(inspection,
                       (store->purge.phase == PURGE_NONE || store->purge.tag != 0) &&
                           (store->snap.phase == SNAP_NONE || store->snap.phase == SNAP_WAIT ||
                            store->snap.tag != 0),
                       "has a purge or a snapshot that waits for nothing");
    zk_inspect_require(inspection, store->state != STORE_FAILED || server->reload_wait_us > 0,
                       "would reload without a pause after a disk error");
    zk_inspect_require(inspection,
                       store->config.snap_size_bytes < 2 ||
                           store->roll_bytes_at < store->config.snap_size_bytes,
                       "plans no snapshot within snapSizeLimitInKb");
    zk_inspect_require(inspection,
                       committed <= history->keep_count &&
                           (committed == 0 || history->bytes <= history->keep_bytes),
                       "has not trimmed its history");
}

void zk_wakeups_inspect(const struct zk_inspection *inspection)
{
    const struct server *server = inspection->server;

    if (!server->config.standalone) {
        inspect_election(inspection);
        inspect_leader(inspection, &server->leader);
        inspect_leader(inspection, &server->observer_master.leader);
        inspect_learner(inspection);
    }
    if (server->gate.enabled) {
        inspect_logins(inspection, &server->gate.accepted);
        inspect_logins(inspection, &server->gate.dialed);
    }
    inspect_connections(inspection, server->connections);
    if (server_is_in_charge(server) && tree_zxid(server->tree) >= server->expire_after_zxid) {
        inspect_sessions(inspection, &server->tracker);
    }
    if (server_has_locals(server)) {
        inspect_sessions(inspection, &server->locals);
    }
    inspect_store(inspection, server->store);
}
