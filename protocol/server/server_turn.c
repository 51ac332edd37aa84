/* server_turn.c - flow control at the leader and at learners.
 *
 * Clients may send requests faster than disks and followers accept proposals. A leader proposes
 * only while fewer than budget_flight bytes, and fewer changes of nodes than one step should apply,
 * are in flight. Other requests wait here in order of
 * arrival, regardless of their sender: that is fair, and a request uses much less memory than a
 * proposal. The queue is bounded, since servers stop reading from clients that have many bytes
 * outstanding (connections_flow.c). A leader never stops reading from a learner, because its
 * acknowledgements use the same connection. */
#include "base/ensure.h"
#include "protocol/config/budget.h"
#include "protocol/server/server_state.h"

struct server_waiting {
    struct request *request;
    uint32_t conn; /* of the learner that sent it; 0 for a client of this server */
};

void server_turns_init(struct server *server)
{
    ring_init(&server->waiting, server->mem, (uint32_t)sizeof(struct server_waiting));
    zab_backlog_init(&server->unlogged, server->mem);
}

/* The memory that a queued request uses; never 0. */
static uint64_t turn_size(const struct request *request)
{
    return sizeof(*request) + request->body.len +
           request_counted_id_bytes(request->auth_ids.items.len);
}

static void turn_pop(struct server *server)
{
    const struct server_waiting *waiting = ring_at(&server->waiting, 0);

    server->waiting_bytes -= turn_size(waiting->request);
    request_drop(server->mem, waiting->request);
    ring_pop(&server->waiting);
}

#define TURN_CHANGES_LEAST 1024u /* fewer would leave the disks idle */

static bool turn_must_wait(const struct server *server)
{
    uint64_t changes = prep_pending(server->prep);

    return server->successor_sid != -1 || ring_count(&server->renewals) >= SERVER_RENEWALS_MAX ||
           zab_leader_flight(&server->leader) > budget_flight(&server->config) ||
           (changes > TURN_CHANGES_LEAST && changes > server_changes_max(server));
}

/* Execute a request whose turn has come. */
static void turn_take(struct server *server, struct fx *fx, const struct input *in,
                      const struct request *request, uint32_t conn)
{
    enum err err;

    if (request->kind == REQUEST_WRITE) {
        server_execute(server, fx, in, request);
        return;
    }
    if (request->kind == REQUEST_REVALIDATE) {
        server_renew(server, fx, in, request, conn);
        return;
    }
    err = zab_leader_sync(&server->leader, fx, conn, conn == 0 ? 0 : request->owner);
    if (err != ERR_OK && conn == 0) {
        server_halt_out_of_memory(fx);
    } else if (err != ERR_OK) {
        zab_leader_refuse(&server->leader, fx, conn, REASON_TOO_MANY_SYNCS);
    }
}

static void turn_wait(struct server *server, struct fx *fx, const struct request *request,
                      uint32_t conn)
{
    uint32_t members = server->members.ensemble.committed->count;
    struct server_waiting *waiting;
    struct request *copy;

    if (conn != 0 &&
        server->waiting_bytes + turn_size(request) > budget_waiting(&server->config, members)) {
        zab_leader_refuse(&server->leader, fx, conn, REASON_TOO_MANY_REQUESTS);
        return;
    }
    copy = request_copy(server->mem, request);
    waiting = copy != NULL ? ring_push(&server->waiting) : NULL;
    if (waiting == NULL) {
        request_drop(server->mem, copy);
        server_halt_out_of_memory(fx);
        return;
    }
    *waiting = (struct server_waiting){.request = copy, .conn = conn};
    server->waiting_bytes += turn_size(request);
    server->waiting_epoch = server->leader.epoch;
}

void server_lead_request(struct server *server, struct fx *fx, const struct input *in,
                         const struct request *request, uint32_t conn)
{
    if (server->waiting_bytes == 0 && !turn_must_wait(server)) {
        turn_take(server, fx, in, request, conn);
    } else {
        turn_wait(server, fx, request, conn);
    }
}

bool server_has_turn(const struct server *server)
{
    return server->waiting_bytes > 0 && server_is_in_charge(server) && !turn_must_wait(server);
}

void server_take_turns(struct server *server, struct fx *fx, const struct input *in)
{
    while (server->waiting_bytes > 0) {
        const struct server_waiting *waiting = ring_at(&server->waiting, 0);

        if (!server_is_in_charge(server) || server->waiting_epoch != server->leader.epoch ||
            !zab_leader_is_connected(&server->leader, waiting->conn, waiting->request->owner)) {
            turn_pop(server); /* its connection is gone; the request may be resent */
            continue;
        }
        if (turn_must_wait(server)) {
            return; /* an acknowledgement is on its way */
        }
        turn_take(server, fx, in, waiting->request, waiting->conn);
        turn_pop(server);
    }
}

/* ---- at a learner: proposals that wait for its disk ---- */

static uint64_t turn_unlogged(const struct server *server)
{
    return zab_backlog_behind(&server->unlogged, &server->logged);
}

bool server_holds_leader(const struct server *server)
{
    return server->held_conn != 0 && zab_learner_owns(&server->learner, server->held_conn);
}

void server_count_unlogged(struct server *server, struct fx *fx, size_t bytes)
{
    uint64_t limit;
    int64_t zxid;

    if (bytes < TXN_HEADER_BYTES) {
        return; /* most are commits, which carry nothing */
    }
    limit = budget_behind(&server->config);
    zxid = history_last_zxid(&server->history);
    if (zxid == server->unlogged.zxid || server->learner.memory_only) {
        return; /* not a proposal, or not logged */
    }
    if (zxid < server->unlogged.zxid) { /* another leader, another history */
        zab_backlog_clear(&server->unlogged);
        server->logged = zab_backlog_end(&server->unlogged);
    }
    if (zab_backlog_add(&server->unlogged, zxid, bytes) != ERR_OK) {
        server_halt_out_of_memory(fx);
        return;
    }
    if (turn_unlogged(server) <= limit) {
        return;
    }
    (void)zab_backlog_reach(&server->unlogged, &server->logged, store_durable_zxid(server->store));
    if (turn_unlogged(server) > limit && server->learner.connected) {
        server->held_conn = server->learner.conn;
        fx_throttle(fx, server->held_conn, true);
    }
}

void server_catch_up(struct server *server, struct fx *fx, const struct input *in)
{
    const struct config *config = &server->config;

    if (!server_holds_leader(server)) {
        return;
    }
    (void)zab_backlog_reach(&server->unlogged, &server->logged, store_durable_zxid(server->store));
    /* The silence was not the leader's: this server had paused reading. */
    server->learner.deadline_us = in->mono_us + config_us(config->tick_ms * config->sync_ticks);
    server_silence_restart(server, in->mono_us);
    /* Resume at once: pings and confirmations wait in the same connection. */
    if (turn_unlogged(server) <= budget_behind(config)) {
        if (!server->learner.throttled) {
            fx_throttle(fx, server->held_conn, false);
        }
        server->held_conn = 0;
    }
}
