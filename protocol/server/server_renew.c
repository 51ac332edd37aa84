/* server_renew.c - session revalidation for clients that reconnect.
 *
 * The client gets its response once all requests from the session's earlier connections are applied
 * here. Otherwise an old transaction could be mistaken for the result of a new request with the
 * same cxid.
 *
 * A leader that keeps its clients first commits a no-op transaction for the session
 * (request_move_session). It tells every server which connection of the session is the latest, even
 * after this leader is gone. Older connections are then invalid, and their pending requests are not
 * executed.
 *
 * Responses are sent in request order, which observer masters require. */
#include "base/ensure.h"
#include "protocol/server/server_state.h"

struct server_renewal {
    int64_t zxid;  /* must be applied first; 0: none */
    uint32_t conn; /* of the requesting learner; 0 for a client of this server */
    struct wire_revalidate reply;
};

void server_renewals_init(struct server *server)
{
    ring_init(&server->renewals, server->mem, (uint32_t)sizeof(struct server_renewal));
}

void server_renew(struct server *server, struct fx *fx, const struct input *in,
                  const struct request *request, uint32_t conn)
{
    struct server_renewal *renewal = ring_push(&server->renewals);
    struct request move = request_move_session(request->session, request->cxid);
    bool keeps = server->config.keep_clients && server->role == ROLE_LEADING;

    ENSURE(server->prep != NULL);
    if (renewal == NULL) {
        server_halt_out_of_memory(fx);
        return;
    }
    metrics_count(&server->metrics, METRIC_REVALIDATIONS, conn != 0);
    *renewal = (struct server_renewal){.conn = conn, .reply = {.session = request->session}};
    renewal->reply.cxid = keeps ? request->cxid : 0;
    if (request->session == WIRE_PROBE_SESSION) {
        return;
    }
    renewal->reply.valid =
        session_tracker_revalidate(&server->tracker, request->session, request->timeout_ms,
                                   request->owner, in->mono_us) == SESSION_OK;
    if (renewal->reply.valid && keeps) {
        if (move.cxid == 0) { /* from Apache */
            move.cxid = session_move_cxid(server->seed, ++server->renewed);
        }
        server_execute(server, fx, in, &move);
    }
    renewal->zxid = history_last_zxid(&server->history);
}

void server_release_renewals(struct server *server, struct fx *fx, const struct input *in)
{
    const struct server_renewal *renewal;

    while ((renewal = ring_at(&server->renewals, 0)) != NULL &&
           renewal->zxid <= tree_zxid(server->tree)) {
        if (renewal->conn != 0) {
            zab_leader_revalidated(&server->leader, fx, renewal->conn, &renewal->reply);
        } else {
            connections_on_verdict(server->connections, &renewal->reply, in->mono_us, fx);
        }
        ring_pop(&server->renewals);
    }
}

/* ---- at a learner ---- */

void server_on_verdict(struct server *server, struct fx *fx, const struct input *in,
                       const struct wire_revalidate *reply)
{
    const uint64_t most = SERVER_RENEWALS_MAX + (uint64_t)server->config.accepted_max;
    struct server_renewal *renewal;

    if (ring_count(&server->renewals) >= most) {
        zab_learner_give_up(&server->learner, REASON_TOO_MANY_REVALIDATIONS);
        return;
    }
    renewal = ring_push(&server->renewals);
    if (renewal == NULL) {
        server_halt_out_of_memory(fx);
        return;
    }
    /* All proposals made before this reply have arrived, but may not be committed yet. */
    *renewal =
        (struct server_renewal){.zxid = history_last_zxid(&server->history), .reply = *reply};
    server_release_renewals(server, fx, in);
}
