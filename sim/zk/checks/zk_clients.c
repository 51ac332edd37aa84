/* zk_clients.c - sessions and operations, and the checks of the state that clients observe. */
#include "base/array.h"
#include "protocol/admin/admin.h"
#include "protocol/client/client.h"
#include "protocol/connections/connections.h"
#include "protocol/connections/reply.h"
#include "sim/runner/builtin.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/checks/zk_identity.h"
#include "sim/zk/checks/zk_planned.h"
#include "sim/zk/report/zk_probes.h"
#include "sim/zk/report/zk_report.h"

#define XID_BYTES 4u /* a request on the wire is this much longer than in client_ask.h */

/* ---- sessions and operations ---- */

static struct zk_session *session_put(struct zk_run *zk, int64_t id)
{
    struct zk_session *session = zk_session_find(zk, id);

    if (session != NULL) {
        return session;
    }
    if (!zk_reserve(zk, &zk->sessions, &zk->session_room, zk->session_count,
                    sizeof(*zk->sessions))) {
        return NULL;
    }
    session = &zk->sessions[zk->session_count++];
    *session = (struct zk_session){.id = id, .client = SIM_NONE, .sent_us = sim_now(zk->run->sim)};
    return session;
}

/* Does the operation delete the node, alone or in a multi? */
static bool deletes(const struct zk_ask *op, struct span path)
{
    struct wire_multi cursor = op->multi;
    struct wire_request part;

    if (op->op == OP_DELETE) {
        return span_equal(op->path, path);
    }
    while (op->op == OP_MULTI && wire_multi_next(&cursor, &part)) {
        if (part.type == OP_DELETE && span_equal(part.path, path)) {
            return true;
        }
    }
    return false;
}

/* Mark the ephemerals that this write may delete. */
static void contest(struct zk_run *zk, const struct zk_ask *op)
{
    for (uint32_t i = 0; i < zk->ephemeral_count; i++) {
        struct zk_ephemeral *ephemeral = &zk->ephemerals[i];

        ephemeral->contested = ephemeral->contested || deletes(op, ephemeral->path);
    }
}

/* Make room for an operation with this tag. */
static bool ops_reach(struct zk_run *zk, uint64_t tag)
{
    while (zk->op_room <= tag) {
        uint32_t block = zk->op_room / ZK_OPS_BLOCK;

        if (tag >= UINT32_MAX / 2 ||
            !zk_reserve(zk, &zk->ops, &zk->ops_room, block, sizeof(struct zk_ask *))) {
            return false;
        }
        zk->ops[block] = mem_get_zero(zk->run->mem, ZK_OPS_BLOCK * sizeof(struct zk_ask));
        if (zk->ops[block] == NULL) {
            zk->ledger.failed = true;
            return false;
        }
        zk->op_room += ZK_OPS_BLOCK;
    }
    return true;
}

bool zk_op_put(struct zk_run *zk, uint64_t tag, const struct zk_ask *op)
{
    if (!ops_reach(zk, tag)) {
        return false;
    }
    *zk_op_at(zk, tag) = *op;
    if (op->op == CLIENT_OP_MOVE || op->op == CLIENT_OP_HOSTS || op->op == OP_CLOSE_SESSION) {
        zk->clients[op->client].leaves = true;
        zk->clients[op->client].moved_us = sim_now(zk->run->sim);
    }
    contest(zk, op);
    return true;
}

/* ---- the state that clients observe ---- */

/* A client has learned that the ensemble is at `zxid`. */
static void client_sees(struct zk_run *zk, struct zk_client *client, int64_t zxid)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (zxid <= 0) {
        return;
    }
    if (client->seen_zxid > 0) {
        zk_meets(zk, ZK_CHECK_SESSION_ORDER, true);
    }
    if (zxid < client->seen_zxid) {
        zk_text_begin(zk, &text, room, client->process);
        text_str(&text, " receives a reply at zxid ");
        zk_text_zxid(&text, zxid);
        text_str(&text, ", although it has already seen ");
        zk_text_zxid(&text, client->seen_zxid);
        zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
    }
    client->seen_zxid = zxid;
}

/* ---- sessions ---- */

static uint32_t server_named(const struct zk_run *zk, struct span host)
{
    for (size_t i = 0; i < host.len; i++) {
        if (host.at[i] == ':') {
            host.len = i;
            break;
        }
    }
    return sim_find(zk->run->sim, host);
}

static void set_lane(struct zk_run *zk, const struct zk_client *client)
{
    static const enum zk_lane lanes[] = {[CLIENT_CONNECTING] = ZK_LANE_CONNECTING,
                                         [CLIENT_CONNECTED] = ZK_LANE_CONNECTED,
                                         [CLIENT_EXPIRED] = ZK_LANE_EXPIRED,
                                         [CLIENT_CLOSED] = ZK_LANE_CLOSED};

    guest_set_state(zk->run, client->process, lanes[client->state]);
}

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

static int64_t watch_bytes(const struct zk_client *client)
{
    int64_t bytes = 0;

    for (uint32_t i = 0; i < client->armed_count; i++) {
        bytes += (int64_t)(client->armed[i].path.len + sizeof(int32_t)) *
                 __builtin_popcount(client->armed[i].kinds);
    }
    return bytes;
}

static int64_t watch_count_of(const struct zk_client *client)
{
    int64_t count = 0;

    for (uint32_t i = 0; i < client->armed_count; i++) {
        count += __builtin_popcount(client->armed[i].kinds);
    }
    return count;
}

/* On each new connection a client sends all its watches before it reports that it is connected. Did
 * the server reject that request? */
static bool watches_refused(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t refused = large_refused(zk, client->server);
    int64_t bytes = watch_bytes(client);

    return (refused > 0 && bytes > zk->config.large_request_bytes) ||
           (bytes > zk->config.frame_max && zk->config.frame_max < CLIENT_SET_WATCHES_BYTES);
}

/* Was a request larger than the server accepts? Then the server closes the connection. */
static bool asked_too_much(const struct zk_run *zk, const struct zk_client *client)
{
    return client->asked_most + XID_BYTES > (size_t)zk->config.frame_max ||
           client->large_refused != large_refused(zk, client->server) ||
           watches_refused(zk, client);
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
    return client->state_us < settled_us && client->wrote_us < settled_us &&
           (!zk->config.keep_clients ||
            sim_now(zk->run->sim) < settled_us + config_us(client->timeout_ms) / 2u);
}

/* A server disconnects the client of an expired session. The fault that caused the expiry may be on
 * the link to the leader, far from the client. */
static bool expired_by_fault(struct zk_run *zk, const struct zk_client *client)
{
    const struct zk_session *session = zk_session_find(zk, client->session);

    return session != NULL && session->unheard;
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

/* When the last fault ended that may have held up an attempt of the client at any server. */
static uint64_t attempts_well_us(const struct zk_run *zk, const struct zk_client *client)
{
    uint64_t latest_us = attempts_delivered_us(zk, client);

    for (uint32_t p = 0; p < zk->server_count; p++) {
        uint32_t leader = zk_leader_of(zk, p);
        uint64_t since_us[] = {attempt_link_well_us(zk, client, p),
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

/* Check whether a client has lost its connection to a serving server without a fault that explains
 * it. */
static void check_lost(struct zk_run *zk, const struct zk_client *client)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (!zk_must_keep_client(zk, client) || asked_too_much(zk, client) || client->evicted ||
        zk_planned_disconnects(zk, client) || expired_by_fault(zk, client) ||
        zk_identity_is_refused(zk, client) ||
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

/* A server has accepted the session of a client: does it have everything that the client has
 * seen? */
static void check_taken(struct zk_run *zk, const struct zk_client *client, uint32_t process)
{
    struct server_view view;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (process == SIM_NONE || guest_lies(zk->run, process) || !zk_view(zk, process, &view) ||
        view.tree == NULL || !view.serving || client->seen_zxid == 0) {
        return;
    }
    zk_meets(zk, ZK_CHECK_SESSION_ORDER, true);
    if (tree_zxid(view.tree) >= client->seen_zxid) {
        return;
    }
    zk_text_begin(zk, &text, room, client->process);
    text_str(&text, " has seen zxid ");
    zk_text_zxid(&text, client->seen_zxid);
    text_format(&text, ", but its connection is accepted by %s, which is only at ",
                sim_name(zk->run->sim, process));
    zk_text_zxid(&text, tree_zxid(view.tree));
    zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
}

static void on_client_state(struct zk_run *zk, struct zk_client *client,
                            const struct effect *effect)
{
    if (client->state == CLIENT_CONNECTED && effect->a == CLIENT_CONNECTING &&
        zk_is_server(zk, client->server)) {
        check_lost(zk, client);
        zk_service_lost(zk, client);
        client->heard_late = zk_leases_heard_late(zk, client);
    }
    client->leaves = false;
    client->evicted = false;
    client->owed_us = 0;
    client->shed_by = effect->a == CLIENT_CONNECTED ? client->shed_by : 0;
    client->waits = 0;
    int64_t session = (int64_t)effect->b;
    struct zk_session *known;

    if (effect->a == CLIENT_CONNECTED && client->session != 0) {
        if (session != client->session) {
            zk_probe_milestone(zk, ZK_MILESTONE_SESSION_REOPENED);
        } else if (client->served_by != server_named(zk, effect->bytes)) {
            zk_probe_milestone(zk, ZK_MILESTONE_SESSION_MOVED);
        }
    }
    if (effect->a == CLIENT_CONNECTED && session == client->session) {
        check_taken(zk, client, server_named(zk, effect->bytes));
    }
    if (effect->a == CLIENT_CONNECTED) {
        client->timeout_ms = (uint32_t)effect->c;
        client->watched_zxid = session == client->session ? client->watched_zxid : 0;
        client->wrote_zxid = session == client->session ? client->wrote_zxid : 0;
        zk_sessions_check_timeout(zk, client);
    }
    client->watches_split = watch_bytes(client) >= CLIENT_SET_WATCHES_BYTES ||
                            watch_count_of(client) * (int64_t)WORK_WATCH > zk->config.step_work;
    zk_events_restart(zk, client);
    client->state = (enum client_state)effect->a;
    client->state_us = sim_now(zk->run->sim);
    client->server = server_named(zk, effect->bytes);
    client->served_by = effect->a == CLIENT_CONNECTED ? client->server : client->served_by;
    client->large_refused = large_refused(zk, client->server);
    client->asked_most = 0;
    client->fire_count = 0; /* events on their way to an older connection are lost */
    set_lane(zk, client);
    if (client->state == CLIENT_EXPIRED || client->state == CLIENT_CLOSED) {
        client->armed_count = 0; /* a new session inherits watches unless the old one has ended */
    }
    if (session == 0 || session == client->session) {
        return;
    }
    client->session = session;
    client->seen_zxid = 0;
    known = session_put(zk, session);
    if (known != NULL) {
        zk_sessions_check_new(zk, client, known);
        known->client = client->process - zk->server_count;
    }
}

static void on_session_closed(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    int64_t session = (int64_t)effect->a;
    struct server_view view;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (!zk_view(zk, process, &view) || view.tree == NULL ||
        tree_ephemeral_first(view.tree, session) == NULL) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s has closed session ", sim_name(zk->run->sim, process));
    zk_text_session(zk, &text, session);
    text_str(&text, ", but still has one of its ephemeral nodes");
    zk_fail(zk, ZK_CHECK_EPHEMERALS, &text);
}

void zk_clients_committed(struct zk_run *zk, const struct zk_txn *txn)
{
    struct zk_session *session;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (txn->type == OP_CREATE_SESSION) {
        session = session_put(zk, txn->session);
        if (session != NULL && session->opened_zxid == 0) {
            session->opened_zxid = txn->zxid;
        }
        return;
    }
    session = zk_session_find(zk, txn->session);
    if (session == NULL) {
        return;
    }
    zk_meets(zk, ZK_CHECK_SESSION_END, true);
    if (session->closed_zxid != 0 && txn->type != OP_ERROR && !txn->refused &&
        txn->type != OP_CLOSE_SESSION) {
        text_init(&text, room, sizeof(room));
        text_str(&text, "zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, ", a %s, belongs to session ", zk_op_name(txn->type));
        zk_text_session(zk, &text, txn->session);
        text_str(&text, ", which was closed by zxid ");
        zk_text_zxid(&text, session->closed_zxid);
        zk_fail(zk, ZK_CHECK_SESSION_END, &text);
    }
    if (txn->late && !txn->refused && session->opened_zxid != 0) {
        text_init(&text, room, sizeof(room));
        text_str(&text, "zxid ");
        zk_text_zxid(&text, txn->zxid);
        text_format(&text, ", a %s of session ", zk_op_name(txn->type));
        zk_text_session(zk, &text, txn->session);
        text_str(&text, ", was requested on a connection that the client had already replaced");
        zk_fail(zk, ZK_CHECK_SESSION_ORDER, &text);
    }
    if (txn->type == OP_CLOSE_SESSION && session->closed_zxid == 0) {
        session->closed_zxid = txn->zxid;
        if (session->expired && txn->cxid == 0) { /* a client's own close has a non-zero cxid */
            zk_leases_expired(zk, session);
        }
    }
}

/* Compare the owner, too: another session may have created the path again. */
static void check_ephemeral(struct zk_run *zk, uint32_t process, const struct server_view *view,
                            const struct zk_ephemeral *ephemeral)
{
    const struct zk_ask *op = zk_op_at(zk, ephemeral->tag);
    const struct zk_session *session = zk_session_find(zk, op->session);
    const struct node *node = tree_find(view->tree, ephemeral->path);
    int64_t now = tree_zxid(view->tree);
    bool wanted;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (session == NULL || op->zxid > now || !zk_ledger_contains(&zk->ledger, now, op->zxid)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
    wanted = session->closed_zxid == 0 || session->closed_zxid > now;
    if ((node != NULL && node_owner(node) == op->session) == wanted) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s at zxid ", sim_name(zk->run->sim, process));
    zk_text_zxid(&text, now);
    text_str(&text,
             wanted ? " does not have the ephemeral node " : " still has the ephemeral node ");
    text_quoted(&text, ephemeral->path);
    text_str(&text, " of session ");
    zk_text_session(zk, &text, op->session);
    text_str(&text, wanted ? ", which is open" : ", which is closed");
    zk_fail(zk, ZK_CHECK_EPHEMERALS, &text);
}

void zk_clients_check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    zk_sessions_check_table(zk, process, view);
    for (uint32_t i = 0; i < zk->ephemeral_count; i++) {
        if (!zk->ephemerals[i].contested) {
            check_ephemeral(zk, process, view, &zk->ephemerals[i]);
        }
    }
}

/* ---- operations ---- */

static bool creates_ephemeral(const struct zk_ask *op)
{
    return (op->op == OP_CREATE || op->op == OP_CREATE2) &&
           (op->flags == MODE_EPHEMERAL || op->flags == MODE_EPHEMERAL_SEQUENTIAL);
}

static void on_sent(struct zk_run *zk, struct zk_client *client, const struct effect *effect)
{
    uint64_t tag = zk_recipes_tag(client, effect->a);
    struct zk_ask *op = zk_op_of(zk, tag);
    struct guest_op *shown = guest_op_find(zk->run, tag);
    uint32_t xid = (uint32_t)effect->b;
    uint32_t index = zk_xid_index(client, (int32_t)xid);

    if (op == NULL || index > INT32_MAX / 2) {
        return;
    }
    op->xid = (int32_t)xid;
    op->session = (int64_t)effect->c;
    op->sent_us = sim_now(zk->run->sim);
    op->digests &= client->digests;
    if (creates_ephemeral(op) && zk_session_find(zk, op->session) != NULL) {
        zk_session_find(zk, op->session)->may_own = true;
    }
    client->leaves = client->leaves || op->op == OP_CLOSE_SESSION; /* asked before it connected */
    if (shown != NULL) {
        shown->a = effect->c;
        shown->b = xid;
    }
    if (zk_reserve(zk, &client->tags, &client->tag_room, index, sizeof(*client->tags))) {
        client->tags[index] = tag;
    }
    client->asked_most = op->asked_len > client->asked_most ? op->asked_len : client->asked_most;
    zk_service_sent(zk, client, op);
}

/* A write has succeeded: the zxid in the reply must be that of its transaction. */
static void check_acknowledged(struct zk_run *zk, struct zk_client *client, const struct zk_ask *op,
                               int64_t zxid)
{
    const struct zk_txn *txn = zk_ledger_find(&zk->ledger, zxid);
    const char *what = NULL;
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_meets(zk, ZK_CHECK_ACKNOWLEDGED, true);
    if (txn == NULL) {
        what = ", but no transaction has that zxid";
    } else if (!txn->committed) {
        what = ", which is not committed";
    } else if (txn->session != op->session || txn->cxid != op->xid) {
        what = ", but that zxid belongs to a different request";
    }
    if (what == NULL) {
        zk_faulty_acknowledged(zk, client, zxid);
        return;
    }
    zk_text_begin(zk, &text, room, client->process);
    text_format(&text, ": a %s is acknowledged as zxid ", zk_op_name(op->op));
    zk_text_zxid(&text, zxid);
    text_str(&text, what);
    zk_fail(zk, ZK_CHECK_ACKNOWLEDGED, &text);
}

static void on_ok(struct zk_run *zk, struct zk_client *client, const struct effect *effect)
{
    uint64_t tag = zk_recipes_tag(client, effect->a);
    struct zk_ask *op = zk_op_of(zk, tag);
    int64_t zxid = (int64_t)effect->b;
    char room[160];
    struct text text;

    zk_service_answered(zk, client, op, true);
    zk_watches_check_reply(zk, client, zxid);
    client_sees(zk, client, zxid);
    text_init(&text, room, sizeof(room));
    if (op != NULL && op->is_write && zxid > 0) {
        struct guest_op *shown = guest_op_find(zk->run, tag);

        check_acknowledged(zk, client, op, zxid);
        op->zxid = zxid;
        if (shown != NULL) {
            shown->c = effect->b;
        }
        text_str(&text, "zxid ");
        zk_text_zxid(&text, zxid);
    } else {
        text_span(&text, effect->bytes);
    }
    guest_op_end(zk->run, tag, GUEST_OP_OK, span_make(room, text.len));
}

/* Called on the response to a create. Could a delete have been executed after the create? */
static bool may_be_deleted(const struct zk_run *zk, struct span path, int64_t created_zxid)
{
    for (uint32_t i = 1; i < zk->op_room; i++) {
        const struct zk_ask *op = zk_op_at(zk, i);

        if ((!op->answered || op->code == ZK_CONNECTIONLOSS || op->zxid > created_zxid) &&
            deletes(op, path)) {
            return true;
        }
    }
    return false;
}

static void keep_ephemeral(struct zk_run *zk, uint64_t tag, const struct zk_ask *op)
{
    if (zk_reserve(zk, &zk->ephemerals, &zk->ephemeral_room, zk->ephemeral_count,
                   sizeof(*zk->ephemerals))) {
        zk->ephemerals[zk->ephemeral_count++] = (struct zk_ephemeral){
            .tag = tag, .path = op->result, .contested = may_be_deleted(zk, op->result, op->zxid)};
    }
}

void zk_clients_answer(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_ask *op = zk_op_of(zk, event->effect->b);
    struct client_answer answer;

    if (op == NULL || zk_recipes_answer(zk, event) ||
        client_answer_decode(event->effect->bytes, &answer) != ERR_OK) {
        return;
    }
    op->answered = true;
    op->code = answer.code;
    if (op->is_write && answer.code != ZK_CONNECTIONLOSS) {
        zk->clients[op->client].wrote_us = sim_now(zk->run->sim);
    }
    if (answer.code != ZK_OK && answer.zxid > 0) {
        zk_sessions_refused(zk, op);
    }
    zk_probe_answer(zk, op);
    zk_judge_answer(zk, op, &answer);
    zk_refusals_answer(zk, op, &answer);
    if (op->op == OP_AUTH && answer.code != ZK_OK) { /* the client may forget all of them */
        zk->clients[op->client].digests = 0;
    }
    zk_record_answer(zk, event->effect->b, &answer);
    if (answer.has_reply) {
        zk_result_keep(zk, op, &answer);
    }
    if (answer.code == ZK_OK && answer.has_reply && !zk->liar_speaks && creates_ephemeral(op)) {
        keep_ephemeral(zk, event->effect->b, op);
    }
    zk_watches_answer(zk, op, answer.zxid);
}

/* A client disconnects from its server because it rejects a response. */
static void on_refused(struct zk_run *zk, const struct zk_client *client,
                       const struct effect *effect)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (guest_set_count(&zk->run->liars) > 0 || zk->record_dropped) {
        return;
    }
    zk_text_begin(zk, &text, room, client->process);
    text_str(&text, " rejects a message from its server: ");
    text_span(&text, effect->bytes);
    zk_fail(zk, ZK_CHECK_IN_TURN, &text);
}

void zk_clients_down(struct zk_run *zk, uint32_t process)
{
    struct zk_client *client = zk_client_of(zk, process);

    if (client->state == CLIENT_CONNECTED) { /* its next process begins without a connection */
        client->state = CLIENT_CONNECTING;
    }
    client->digests = 0;
    for (uint32_t tag = 1; tag < zk->op_room; tag++) {
        const struct zk_ask *op = zk_op_at(zk, tag);

        if (op->op != 0 && !op->answered && zk->clients[op->client].process == process) {
            guest_op_end(zk->run, tag, GUEST_OP_UNKNOWN, span_text("the client crashed"));
        }
    }
}

void zk_clients_trace(struct zk_run *zk, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    struct zk_client *client = zk_client_of(zk, event->process);
    struct zk_session *session;

    if (effect->id == TRACE_WATCH_FIRED) {
        zk_watches_fired(zk, event->process, effect);
    } else if (effect->id == TRACE_SESSION_OPENED && zk_is_server(zk, event->process) &&
               zk->servers[event->process].read_only) {
        session = session_put(zk, (int64_t)effect->a);
        if (session != NULL) {
            session->read_only = true;
        }
    } else if (effect->id == TRACE_SESSION_CLOSED) {
        if (effect->b > 0) {
            zk_probe_milestone(zk, ZK_MILESTONE_SESSION_LEFT_NODES);
            zk_meets(zk, ZK_CHECK_EPHEMERALS, true);
        }
        on_session_closed(zk, event->process, effect);
    } else if (effect->id == TRACE_SESSION_EXPIRED) {
        zk_sessions_expired(zk, event->process, (int64_t)effect->a);
    } else if (effect->id == TRACE_CLIENT_CUT || effect->id == TRACE_WAITS) {
        zk_flow_trace(zk, event->process, effect);
    }
    if (client == NULL) {
        return;
    }
    zk_record_news(zk, client, effect);
    switch (effect->id) {
    case TRACE_CLIENT_STATE:
        on_client_state(zk, client, effect);
        return;
    case TRACE_SENT:
        on_sent(zk, client, effect);
        return;
    case TRACE_OK:
        on_ok(zk, client, effect);
        return;
    case TRACE_FAIL:
        zk_service_answered(zk, client, zk_op_of(zk, zk_recipes_tag(client, effect->a)), false);
        guest_op_end(zk->run, zk_recipes_tag(client, effect->a), GUEST_OP_FAILED, effect->bytes);
        return;
    case TRACE_UNKNOWN:
        guest_op_end(zk->run, zk_recipes_tag(client, effect->a), GUEST_OP_UNKNOWN, effect->bytes);
        return;
    case TRACE_EVENT:
        zk_watches_heard(zk, client, effect);
        return;
    case TRACE_PEER_REFUSED:
        on_refused(zk, client, effect);
        return;
    case TRACE_RECIPE_ASKS:
    case TRACE_RECIPE_HEARS:
    case TRACE_CLAIM:
        zk_recipes_trace(zk, event);
        return;
    default:
        return;
    }
}
