/* server_local.c - features that need no other server: local sessions and read-only mode.
 *
 * Source: Apache QuorumPeer.run (the timer of read-only mode), ReadOnlyZooKeeperServer,
 * LocalSessionTracker; protocol/connections/README.md. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/server/server_state.h"

#define READ_ONLY_MIN_MS 2000

/* ---- local sessions ---- */

void server_begin_locals(struct server *server)
{
    if (!server->kept_locals) {
        session_tracker_init(&server->locals, server->mem, (uint32_t)server->config.tick_ms,
                             server->seed);
    }
    server->kept_locals = false;
    if (server->prep != NULL) {
        prep_know_locals(server->prep, &server->locals, server->config.own_id);
    }
}

void server_drop_clients(struct server *server, struct fx *fx, enum reason why)
{
    connections_drop_all(server->connections, why, fx);
    if (server->kept_locals) {
        session_tracker_drop(&server->locals);
        server->kept_locals = false;
    }
}

void server_expire_locals(struct server *server, struct fx *fx, const struct input *in)
{
    int64_t session;

    if (in->mono_us < server->expire_at_us) {
        return;
    }
    for (uint32_t i = 0;
         i < SERVER_EXPIRE_MAX && session_tracker_expire(&server->locals, in->mono_us, &session);
         i++) {
        server_explain_expiry(server, fx, session, REASON_LOCAL_SESSION_TIMEOUT);
        metrics_count(&server->metrics, METRIC_SESSIONS_EXPIRED, 1);
        connections_end_local(server->connections, session, fx);
    }
}

/* ---- read-only mode ---- */

void server_plan_read_only(struct server *server, const struct input *in)
{
    int64_t wait_ms = MAX(server->config.tick_ms, READ_ONLY_MIN_MS);

    if (server->config.read_only_enabled) {
        server->read_only_at_us = in->mono_us + config_us(wait_ms);
    }
}

/* Every session of this mode is local, whatever localSessionsEnabled says: there is no leader to
 * ask. */
void server_try_read_only(struct server *server, struct fx *fx, const struct input *in)
{
    struct connections_role role = {.role = ROLE_LOOKING,
                                    .read_only = true,
                                    .tree = server->tree,
                                    .locals = &server->locals,
                                    .ids = &server->ids};
    struct tree_sessions walk = {0};
    int64_t session;
    int32_t timeout_ms;

    ENSURE(server->role == ROLE_LOOKING);
    if (in->mono_us < server->read_only_at_us) {
        return;
    }
    server->read_only_at_us = WAKE_NEVER;
    if (server->tree == NULL || !store_is_trusted(server->store) ||
        election_is_wary(&server->election)) {
        return; /* this server may lack acknowledged writes */
    }
    while (tree_next_session(server->tree, &walk, &session, &timeout_ms)) {
        session_ids_seen(&server->ids, session); /* the wall clock may have gone back */
    }
    if (connections_are_kept(server->connections)) {
        server_drop_clients(server, fx, REASON_READ_ONLY_BEGINS);
    }
    role.zxid = tree_zxid(server->tree);
    server_begin_locals(server);
    if (connections_serve(server->connections, &role, fx) != ERR_OK) {
        fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
        return;
    }
    server_go(server, SERVER_READ_ONLY);
    fx_trace(fx, TRACE_READ_ONLY, (uint64_t)role.zxid, 0, 0, span_make(NULL, 0));
}

void server_end_read_only(struct server *server, struct fx *fx)
{
    server->read_only_at_us = WAKE_NEVER;
    if (server->phase == SERVER_READ_ONLY) {
        connections_drop_all(server->connections, REASON_READ_ONLY_ENDS, fx);
        session_tracker_drop(&server->locals);
        server_go(server, SERVER_SEARCHING);
    }
}
