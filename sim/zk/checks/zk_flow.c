/* zk_flow.c - the check `flow-control`: the contract of protocol/request/README.md, "Flow control".
 *
 * Its rules concern one server and its clients, so only a fault in these or between them is an
 * exemption. `expiry`, `in-turn` and `answered` judge the outcome for the client; a slow reader is
 * no fault for them. */
#include "protocol/connections/connection.h"
#include "protocol/server/server_state.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"

#include <string.h>

struct flow_client {
    uint64_t owed_us; /* when it sent a heartbeat that is yet to be checked; or 0 */
};

static struct flow_client *flow_client_of(const struct zk_run *zk, const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_FLOW, client);
}

static const struct connections *connections_of(const struct zk_run *zk, uint32_t process)
{
    const struct server *server =
        zk_is_server(zk, process) && !sim_is_program(zk->run->sim, process)
            ? sim_self(zk->run->sim, process)
            : NULL;

    return server == NULL || !server->booted ? NULL : server->connections;
}

static void fail(struct zk_run *zk, uint32_t process, const char *does, int64_t session,
                 const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s %s session ", sim_name(zk->run->sim, process), does);
    zk_text_session(zk, &text, session);
    text_str(&text, what);
    zk_fail(zk, ZK_CHECK_FLOW_CONTROL, &text);
}

uint64_t zk_flow_round_us(const struct zk_run *zk)
{
    return config_us(zk->config.tick_ms) / 2u;
}

/* Has the client been connected to a serving server since `since_us`, with no fault in either
 * process or between them? */
static bool is_undisturbed(const struct zk_run *zk, const struct zk_client *client,
                           uint64_t since_us)
{
    const struct zk_server *server =
        zk_is_server(zk, client->server) ? &zk->servers[client->server] : NULL;

    return server != NULL && client->state == CLIENT_CONNECTED && client->state_us <= since_us &&
           server->serving && server->serving_us <= since_us &&
           zk_pair_well_us(zk, client->process, client->server) < since_us &&
           sim_broken_us(zk->run->sim, client->process, client->server) < client->state_us &&
           guest_set_count(&zk->run->liars) == 0 && !zk->record_dropped;
}

/* ---- heartbeats ---- */

/* A server that cannot read a packet learns of it in its next round. If the packet does not even
 * fit into the socket, two rounds show that the client reads. Without a required login, waiting is
 * no heartbeat. */
static void check_heard(struct zk_run *zk, const struct zk_client *client, uint64_t age_us)
{
    const struct connections *connections = connections_of(zk, client->server);
    const struct zk_session *session = zk_session_find(zk, client->session);
    const struct connection *connection =
        connections == NULL ? NULL : connections_find_session(connections, client->session);
    bool judged = connection != NULL && connection->phase == CONN_OPEN && session != NULL &&
                  !session->expired && !session->closing && session->closed_zxid == 0 &&
                  !connection->session.superseded && !zk_identity_is_refused(zk, client) &&
                  is_undisturbed(zk, client, flow_client_of(zk, client)->owed_us);

    zk_meets(zk, ZK_CHECK_FLOW_CONTROL, judged);
    if (judged && sim_mono_us(zk->run->sim, client->server) >
                      connection->lease.heard_us + age_us + age_us / 8u) {
        fail(zk, client->server, "has not noticed the heartbeats of", client->session,
             ", whose client keeps sending and reading");
    }
}

static void after_send(struct zk_run *zk, const struct sim_event *event)
{
    const struct zk_client *client = event->dialer ? zk_client_of(zk, event->process) : NULL;
    struct flow_client *flow;
    uint64_t age_us;

    if (client == NULL || client->state != CLIENT_CONNECTED || event->peer != client->server) {
        return;
    }
    flow = flow_client_of(zk, client);
    age_us = event->now_us - flow->owed_us;
    if (flow->owed_us != 0 && age_us > 3u * zk_flow_round_us(zk) &&
        age_us > 3u * zk_flow_round_us(zk) + zk_slowness_us(zk, client->process, client->server)) {
        check_heard(zk, client, age_us);
        flow->owed_us = 0;
    }
    if (flow->owed_us == 0 && strcmp(event->record->name, "AUTH") != 0 &&
        strcmp(event->record->name, "SASL") != 0) {
        flow->owed_us = event->now_us;
    }
}

/* ---- memory ---- */

static bool may_exceed_watches(const struct zk_run *zk)
{
    return zk->config.watches_max < (int64_t)zk->op_room || zk->config.watch_path_bytes != 0;
}

static bool has_backlog(const struct zk_run *zk, uint32_t process)
{
    const struct server *server = sim_self(zk->run->sim, process);

    return server->waiting_bytes + zab_link_unsent(&server->learner.wire) >
           2u * (uint64_t)zk->config.buffer_bytes;
}

static void check_cut(struct zk_run *zk, uint32_t process, const struct connections *connections,
                      const struct effect *effect)
{
    const struct zk_session *session = zk_session_find(zk, (int64_t)effect->a);
    const struct zk_client *client =
        session == NULL || session->client == SIM_NONE ? NULL : &zk->clients[session->client];
    uint64_t frame_bytes = (uint64_t)zk->config.frame_max;
    const char *wrong = NULL;

    if (span_is(effect->bytes, CUT_LAST_RESORT)) {
        wrong = connections->unread.peak_bytes > 2u * (uint64_t)zk->config.buffer_bytes
                    ? NULL
                    : " for memory, although its clients hold less than twice its budget";
    } else if (span_is(effect->bytes, CUT_SEND_LIMIT)) {
        wrong = effect->b + 8u * frame_bytes > (uint64_t)zk->config.send_limit_bytes
                    ? NULL
                    : " for memory, although it is below terrarium.sendLimitBytes";
    } else if (span_is(effect->bytes, CUT_WATCHES)) {
        wrong = may_exceed_watches(zk) ? nullptr : " for its watches, although they have room";
    } else if (span_is(effect->bytes, CUT_BACKLOG)) {
        wrong =
            has_backlog(zk, process) ? nullptr : " for a backlog of writes that it does not have";
    } else if (client != NULL && client->server == process && client->times_out &&
               is_undisturbed(zk, client, client->state_us)) {
        wrong = " for memory, although its client is not frozen";
    }
    zk_meets(zk, ZK_CHECK_FLOW_CONTROL, true);
    if (wrong != NULL) {
        fail(zk, process, "closes the connection of", (int64_t)effect->a, wrong);
    }
}

/* Only the first read that waits shows what the server has decided on. */
static void check_wait(struct zk_run *zk, uint32_t process, const struct connections *connections,
                       int64_t session)
{
    const struct list *all = &connections->table.all;
    const struct list *waiting = &connections->unread.waiting;
    uint32_t holders = 0;

    if (list_empty(waiting) || waiting->next->next != waiting) {
        return;
    }
    for (struct list *link = all->next; link != all; link = link->next) {
        const struct connection *connection = LIST_ITEM(link, struct connection, link);

        holders += connection->unread.sent_bytes + connection->held.bytes > 0 ? 1u : 0u;
    }
    zk_meets(zk, ZK_CHECK_FLOW_CONTROL, true);
    if (holders < 2 && connections->values.listed == NULL) {
        fail(zk, process, "delays a read of", session,
             " for memory that a single other client holds");
    }
}

static void on_trace(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct connections *connections = connections_of(zk, process);

    if (connections != NULL && effect->id == TRACE_CLIENT_CUT) {
        check_cut(zk, process, connections, effect);
    } else if (connections != NULL && effect->b == WAIT_MEMORY) {
        check_wait(zk, process, connections, (int64_t)effect->a);
    }
}

bool zk_flow_is_pressed(const struct zk_run *zk, uint32_t process)
{
    const struct connections *connections = connections_of(zk, process);

    for (const struct connection *connection =
             connections == NULL ? NULL : connections_next(connections, NULL);
         connection != NULL; connection = connections_next(connections, connection)) {
        if (connection->unread.paused || !list_empty(&connection->unread.wait_link) ||
            (connection->flow.stall & (STALL_QUEUE | STALL_LOAD | STALL_UPLOAD)) != 0) {
            return true;
        }
    }
    return false;
}

static void after_client_state(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    *flow_client_of(zk, zk_client_of(zk, process)) = (struct flow_client){0};
}

const struct zk_family zk_flow_family = {
    .checks = ZK_CHECK_BIT(FLOW_CONTROL),
    .client_bytes = sizeof(struct flow_client),
    .on_trace = {[TRACE_CLIENT_CUT] = on_trace, [TRACE_WAITS] = on_trace},
    .after_trace = {[TRACE_CLIENT_STATE] = after_client_state},
    .after_client_port = after_send,
};
