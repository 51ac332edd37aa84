/* server_observer_master.c - a follower that serves observers: it forwards their requests to the
 * leader. */
#include "protocol/config/budget.h"
#include "protocol/server/server_state.h"
#include "protocol/wire/wire_quorum.h"

/* Heartbeats that wait for the leader's next PING. The reply must fit into one packet. */
constexpr uint64_t MASTER_TOUCHES_MAX = 2u << 20;

/* Where this server accepts observers; empty if it does not. The bytes belong to `fx`. */
static struct span master_address(const struct server *server, struct fx *fx)
{
    const struct member *own =
        membership_find(server->members.ensemble.committed, server->config.own_id);
    int64_t port = server->config.observer_master_port;
    bool listen_on_all = server->config.listen_on_all;
    struct member_address everywhere = {.quorum = span_text("0.0.0.0:0")};
    char buffer[MEMBER_ADDRESSES_MAX * ZAB_ADDRESS_MAX];
    struct text text;

    if (server->role != ROLE_FOLLOWING || port == 0 || own == NULL) {
        return span_make(NULL, 0);
    }
    text_init(&text, buffer, sizeof buffer);
    for (uint32_t i = 0; i < (listen_on_all ? 1 : own->address_count); i++) {
        text_str(&text, i == 0 ? "" : "|");
        if (!zab_master_address(listen_on_all ? &everywhere : &own->addresses[i], port, &text)) {
            return span_make(NULL, 0);
        }
    }
    return fx_copy(fx, span_make(buffer, text.len));
}

void server_admit_observers(struct server *server, struct fx *fx)
{
    struct observer_master *master = &server->observer_master;
    struct span address = master_address(server, fx);

    if (address.len == 0) {
        return;
    }
    if (server->stale.active) {
        /* The master keeps running, because replies to its observers are still on their way. */
        zab_leader_refuse_all(&master->leader, fx, REASON_DATA_STALE);
        fx_unlisten(fx, LISTENER_OBSERVERS);
    } else if (observer_master_runs(master)) {
        fx_listen(fx, LISTENER_OBSERVERS, address);
    } else if (master->leader.phase == LEADER_IDLE && server_is_serving(server)) {
        master->leader.confirms = server->learner.confirms;
        observer_master_start(master, fx, server->metrics.now_us, LISTENER_OBSERVERS, address);
    }
}

void server_forward(struct server *server, struct fx *fx, const struct request *request,
                    uint64_t owner)
{
    struct bytes *out = fx_out(fx);

    /* As at the leader, any connection of a session may open or close it. */
    if (request->kind == REQUEST_WRITE && request->op != OP_CREATE_SESSION &&
        request->op != OP_CLOSE_SESSION &&
        observer_master_has_moved(&server->observer_master, request->session, owner)) {
        struct request outdated = request_outdated(request);

        request_forward_encode(out, &outdated);
    } else {
        request_forward_encode(out, request);
    }
    zab_learner_forward(&server->learner, fx, out);
}

/* Drop the observer, and return true, if the link to the leader has no room for its request. */
static bool master_refuses(struct server *server, struct fx *fx, const struct zab_event *event)
{
    if (!server->learner.connected ||
        zab_link_unsent(&server->learner.wire) <=
            budget_relayed(&server->config, server->members.ensemble.committed->count)) {
        return false;
    }
    zab_leader_refuse(&server->observer_master.leader, fx, event->conn, REASON_TOO_MANY_REQUESTS);
    return true;
}

static void master_on_request(struct server *server, struct fx *fx, const struct zab_event *event)
{
    struct zab_leader *master = &server->observer_master.leader;
    struct request request;

    if (master_refuses(server, fx, event)) {
        return;
    }
    if (request_from_learner(event->bytes, &event->auth, event->owner, &request) != ERR_OK) {
        zab_leader_refuse(master, fx, event->conn, REASON_REQUEST_MALFORMED);
        return;
    }
    if (request.kind == REQUEST_SYNC &&
        observer_master_push_sync(
            &server->observer_master,
            (struct zab_waiter){.owner = event->owner, .conn = event->conn}) != ERR_OK) {
        zab_leader_refuse(master, fx, event->conn, REASON_TOO_MANY_SYNCS);
        return;
    }
    server_forward(server, fx, &request, event->owner);
}

static void master_on_revalidate(struct server *server, struct fx *fx,
                                 const struct zab_event *event)
{
    struct zab_waiter waiter = {
        .session = event->revalidate.session, .owner = event->owner, .conn = event->conn};
    struct bytes *out;

    if (waiter.session == WIRE_PROBE_SESSION) {
        zab_leader_revalidated(&server->observer_master.leader, fx, event->conn,
                               &event->revalidate);
        return;
    }
    if (master_refuses(server, fx, event)) {
        return;
    }
    if (observer_master_push_ask(&server->observer_master, waiter) != ERR_OK) {
        zab_leader_refuse(&server->observer_master.leader, fx, event->conn,
                          REASON_TOO_MANY_REVALIDATIONS);
        return;
    }
    out = fx_out(fx);
    wire_revalidate_put(out, &event->revalidate);
    zab_learner_forward(&server->learner, fx, out);
}

/* These sessions are reported to the leader in the reply to its next PING. */
static void master_on_touches(struct server *server, struct fx *fx, const struct zab_event *event)
{
    struct span rest = event->bytes;
    struct wire_touch touch;

    while (wire_touch_next(&rest, &touch)) {
        uint64_t seen = UINT64_MAX; /* each observer lists a session once between two pings */

        if (ring_count(&server->touches.items) >= MASTER_TOUCHES_MAX) {
            zab_leader_refuse(&server->observer_master.leader, fx, event->conn,
                              REASON_TOO_MANY_HEARTBEATS);
            return;
        }
        session_touches_put(&server->touches,
                            (struct session_touch){.session = touch.session,
                                                   .timeout_ms = touch.timeout_ms > 0
                                                                     ? (uint32_t)touch.timeout_ms
                                                                     : 0},
                            &seen);
    }
}

void server_on_observer_bytes(struct server *server, struct fx *fx, const struct input *in)
{
    struct span rest = in->bytes.span;
    struct zab_event event;
    size_t used;

    while (rest.len > 0 && (used = zab_leader_on_packet(&server->observer_master.leader, fx, in,
                                                        rest, &event)) > 0) {
        rest = span_make(rest.at + used, rest.len - used);
        if (event.kind == ZAB_REQUEST) {
            master_on_request(server, fx, &event);
        } else if (event.kind == ZAB_REVALIDATE) {
            master_on_revalidate(server, fx, &event);
        } else if (event.kind == ZAB_TOUCHES) {
            master_on_touches(server, fx, &event);
        } else if (event.kind == ZAB_CONFIRM) {
            server_confirm_for_observer(server, fx, &event);
        }
    }
    fx->taken = in->bytes.span.len - rest.len;
}
