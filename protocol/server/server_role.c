/* server_role.c - transitions between a server's roles. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/server/server_state.h"

#define RELOAD_MIN_US 100000u
#define RELOAD_MAX_US 10000000u

void server_go(struct server *server, enum server_phase next)
{
#define TO(phase) (1u << SERVER_##phase)
    static const uint8_t after[] = {
        [SERVER_READING] = TO(READING) | TO(SETTLING) | TO(SERVING),
        [SERVER_SETTLING] = TO(READING) | TO(SEARCHING) | TO(JOINING),
        [SERVER_SEARCHING] = TO(READING) | TO(SETTLING) | TO(READ_ONLY) | TO(JOINING),
        [SERVER_READ_ONLY] = TO(SEARCHING),
        [SERVER_JOINING] = TO(READING) | TO(SETTLING) | TO(SERVING),
        [SERVER_SERVING] = TO(READING) | TO(SETTLING),
    };
#undef TO

    ENSURE((after[server->phase] & (1u << next)) != 0);
    server->phase = next;
}

static void server_set_role(struct server *server, struct fx *fx, enum server_role role)
{
    server->role = role;
    server->role_us = server->metrics.now_us;
    fx_trace(fx, TRACE_ROLE, role,
             server->booted ? (uint64_t)store_current_epoch(server->store) : 0, 0,
             span_make(NULL, 0));
}

/* ---- looking ---- */

void server_look_again(struct server *server, struct fx *fx, const struct input *in)
{
    struct vote own = {.leader = server->config.own_id,
                       .zxid = store_is_trusted(server->store) ? history_last_zxid(&server->history)
                                                               : VOTE_ZXID_NONE,
                       .epoch = store_current_epoch(server->store)};
    struct vote least = {.zxid = store_promised_zxid(server->store), .epoch = own.epoch};
    bool empty = store_is_empty(server->store);

    ENSURE(server->role == ROLE_LOOKING);
    election_set_empty(&server->election, empty, store_accepted_epoch(server->store) > 0);
    if (empty) { /* it has acknowledged nothing that an interrupted synchronisation has left */
        own.zxid = MIN(own.zxid, 0);
        own.epoch = 0;
        least.zxid = -1;
    } else if (server->abstains && least.zxid < 0) {
        least.zxid = own.zxid; /* after a hand-over it votes for a server with an equal history */
    }
    election_pledge(&server->election, least.zxid < 0 ? NULL : &least);
    election_start(&server->election, fx, in->mono_us, &own);
    server_after_election(server, fx, in);
}

static void server_look(struct server *server, struct fx *fx, const struct input *in)
{
    ENSURE(store_is_settled(server->store));
    ENSURE(history_pending_count(&server->history) == 0);
    ENSURE(server->leader.phase == LEADER_IDLE);
    ENSURE(server->learner.phase == LEARNER_IDLE);
    server_go(server, SERVER_SEARCHING);
    server->look_at_us = WAKE_NEVER;
    server->follows = -1;
    server_set_role(server, fx, ROLE_LOOKING);
    server->look_us = in->mono_us;
    metrics_count(&server->metrics, METRIC_LOOKINGS, 1);
    server_plan_read_only(server, in);
    server_attempt_on_look(server, in->mono_us);
    server_look_again(server, fx, in);
    while (server->role == ROLE_LOOKING &&
           election_replay_early(&server->election, fx, in->mono_us)) {
        server_after_election(server, fx, in);
    }
}

/* The first epoch from which every leader up to this new one logs move markers; 0 if it does not.
 * No leader has served after the epoch of its history: the quorum that promises it the new epoch
 * would include a server with a later one. */
static int64_t server_marks_to_offer(const struct server *server)
{
    int64_t epoch = store_current_epoch(server->store);
    const struct zab_marks *known =
        server->leader.marks.epoch == epoch ? &server->leader.marks : &server->learner.marks;

    if (!server->config.keep_clients) {
        return 0;
    }
    return known->epoch == epoch && known->from > 0 ? known->from : epoch + 1;
}

static void server_enter(struct server *server, struct fx *fx, const struct input *in,
                         const struct vote *vote)
{
    ENSURE(server->role == ROLE_LOOKING || server->role == ROLE_LOADING);
    ENSURE((vote->leader == server->config.own_id) == (server->election.state == VOTE_LEADING));
    server->follows = vote->leader;
    if (vote->leader != server->kept_leader) {
        server->kept_leader = vote->leader;
        server->kept_until_us = in->mono_us + config_us(server->config.tick_ms);
    }
    server_end_read_only(server, fx);
    server_go(server, SERVER_JOINING);
    server_attempt_begin(server, in->mono_us);
    if (server->election.state != VOTE_OBSERVING) {
        metrics_add(&server->metrics, METRIC_ELECTION_MS,
                    metrics_ms_since(&server->metrics, server->look_us));
    }
    switch (server->election.state) {
    case VOTE_LEADING:
        server_set_role(server, fx, ROLE_LEADING);
        server->leader.marks_offered = server_marks_to_offer(server);
        zab_leader_start(&server->leader, fx, in->mono_us, LISTENER_QUORUM);
        return;
    case VOTE_FOLLOWING:
        server_set_role(server, fx, ROLE_FOLLOWING);
        zab_learner_start(&server->learner, fx, in->mono_us, vote->leader, false);
        return;
    case VOTE_OBSERVING:
        server_set_role(server, fx, ROLE_OBSERVING);
        zab_learner_start(&server->learner, fx, in->mono_us, vote->leader, true);
        return;
    case VOTE_LOOKING:
        UNREACHABLE();
    }
}

static void server_put_notice(const struct server *server, struct bytes *out)
{
    struct wire_vote notice = server->election.out.notice;

    notice.tree_limit = server->config.tree_bytes_max;
    wire_vote_put(out, &notice);
}

void server_after_election(struct server *server, struct fx *fx, const struct input *in)
{
    struct election_out *out = &server->election.out;
    struct vote vote;

    if (out->count > 0) {
        struct bytes *bytes = fx_out(fx);
        struct span frame;
        server_put_notice(server, bytes);
        frame = fx_copy(fx, bytes_span(bytes));
        for (uint32_t i = 0; i < out->count; i++) {
            peers_send(&server->peers, fx, in->mono_us, out->to[i], frame);
        }
        election_out_clear(&server->election);
    }
    if (server->role == ROLE_LOOKING && election_result(&server->election, &vote)) {
        server_enter(server, fx, in, &vote);
    }
}

/* A reconfiguration has named the leader, so no election is needed. If that server does not lead,
 * the role ends by a timeout. Source: QuorumPeer.updateServerState, updateVote. */
static void server_enter_assigned(struct server *server, struct fx *fx, const struct input *in)
{
    struct vote vote = {.leader = server->next_leader,
                        .zxid = history_last_zxid(&server->history),
                        .round = -1,
                        .epoch = -1};
    enum vote_state state = vote.leader == server->config.own_id    ? VOTE_LEADING
                            : members_is_observer(&server->members) ? VOTE_OBSERVING
                                                                    : VOTE_FOLLOWING;

    ENSURE(server->next_leader != -1);
    server->next_leader = -1;
    server->look_at_us = WAKE_NEVER;
    server->look_us = in->mono_us; /* the last election may have been days ago */
    fx_trace(fx, TRACE_ELECTED, (uint64_t)vote.leader, (uint64_t)server->election.round,
             (uint64_t)vote.zxid, reason_text(REASON_ELECTED_BY_RECONFIG));
    peers_forget_absence(&server->peers, vote.leader); /* no election has dialled it again */
    election_set_state(&server->election, state, &vote);
    server_enter(server, fx, in, &vote);
}

/* ---- serving ---- */

static bool server_is_synced(void *context, const struct membership *next)
{
    return zab_leader_is_synced(context, next);
}

bool server_begin_timers(struct server *server, uint64_t now_us)
{
    struct tree_sessions walk = {0};
    int64_t session;
    int32_t timeout_ms;

    server->timers_us = now_us;
    while (tree_next_session(server->tree, &walk, &session, &timeout_ms)) {
        if (session_tracker_add(&server->tracker, session, (uint32_t)timeout_ms, now_us) !=
            ERR_OK) {
            return false;
        }
    }
    return true;
}

static bool server_make_authority(struct server *server, const struct input *in)
{
    struct prep_options options = prep_options_of(&server->config, !server->config.standalone);

    ENSURE(server->prep == NULL);
    ENSURE(server->role == ROLE_STANDALONE || server->leader.phase == LEADER_BROADCAST);
    session_tracker_init(&server->tracker, server->mem, (uint32_t)server->config.tick_ms,
                         server->seed);
    if (!server_begin_timers(server, in->mono_us)) {
        return false;
    }
    reaper_start(&server->reaper, in->mono_us);
    server->prep = prep_make(server->mem, &options, server->tree, &server->tracker);
    if (server->prep != NULL && !server->config.standalone) {
        prep_know_ensemble(server->prep,
                           &(struct prep_ensemble){.config = &server->config,
                                                   .ensemble = &server->members.ensemble,
                                                   .is_synced = server_is_synced,
                                                   .context = &server->leader});
    }
    return server->prep != NULL;
}

/* Clean up ephemeral nodes whose session is unknown. An old Apache snapshot may contain them. */
static void server_close_orphans(struct server *server, struct fx *fx, const struct input *in)
{
    struct tree_sessions walk = {0};
    int64_t owner;
    int32_t timeout_ms;

    while (tree_next_owner(server->tree, &walk, &owner)) {
        if (!tree_session_find(server->tree, owner, &timeout_ms)) {
            struct request request = request_close_session(owner);
            server_execute(server, fx, in, &request);
        }
    }
}

/* Measure how long it took from the start, and from the end, of the election until clients are
 * served. */
static void server_measure_service(struct server *server)
{
    struct metrics *metrics = &server->metrics;
    uint64_t sync_ms = metrics_ms_since(metrics, server->role_us);
    uint64_t away_ms = metrics_ms_since(metrics, server->look_us);

    if (server->role == ROLE_STANDALONE) {
        return;
    }
    metrics_add(metrics, METRIC_UNAVAILABLE_MS, away_ms);
    if (server->role == ROLE_LEADING) {
        server->lead_us = metrics->now_us;
        metrics_add(metrics, METRIC_LEADER_UNAVAILABLE_MS, away_ms);
    } else {
        metrics_add(metrics,
                    server->role == ROLE_FOLLOWING ? METRIC_FOLLOWER_SYNC_MS
                                                   : METRIC_OBSERVER_SYNC_MS,
                    sync_ms);
    }
}

/* Can this server tell which writes of its kept clients it must send again? */
static bool server_may_resume(const struct server *server, bool authority)
{
    if (!authority && !server->learner.keeps_clients) {
        return false; /* an observer master does not know which of them the leader still has */
    }
    /* A client may have moved without a marker in an epoch in between. */
    return (authority ? server->leader.marks : server->learner.marks).from <=
           server->kept_epoch + 1;
}

/* Observers would otherwise learn of the leader only when they repeat their votes. */
static void server_report_leader(struct server *server, struct fx *fx, const struct input *in)
{
    struct bytes *out = fx_out(fx);

    election_report(&server->election);
    server_put_notice(server, out);
    peers_send_to_non_voters(&server->peers, fx, in->mono_us, &server->members.ensemble,
                             fx_copy(fx, bytes_span(out)));
    server_after_election(server, fx, in);
}

static void server_serve(struct server *server, struct fx *fx, const struct input *in)
{
    bool authority = server->role == ROLE_LEADING || server->role == ROLE_STANDALONE;
    struct connections_role role = {.role = server->role,
                                    .tree = server->tree,
                                    .tracker = authority ? &server->tracker : NULL,
                                    .touches = authority ? NULL : &server->touches,
                                    .ids = &server->ids,
                                    .turns_away = server->role == ROLE_LEADING &&
                                                  !server->config.leader_serves,
                                    .now_us = in->mono_us,
                                    .zxid = tree_zxid(server->tree)};
    int64_t epoch = store_current_epoch(server->store);
    struct tree_sessions walk = {0};
    int64_t session;
    int32_t timeout_ms;

    if (!server->config.standalone) {
        role.epoch_zxid = zxid_make(epoch, 0);
    }
    ENSURE(server->tree != NULL);
    ENSURE(tree_zxid(server->tree) == history_commit_zxid(&server->history));
    ENSURE(authority || server->learner.phase == LEARNER_ACTIVE);
    if (!authority && !server->learner.keeps_clients && server->kept_locals &&
        epoch == server->kept_epoch) {
        /* The leader may still receive old writes of local sessions, and cannot reject them. */
        server_drop_clients(server, fx, REASON_WRITES_UNKNOWN);
    }
    session_ids_begin(&server->ids, tree_zxid(server->tree));
    while (tree_next_session(server->tree, &walk, &session, &timeout_ms)) {
        session_ids_seen(&server->ids, session);
        if (server->kept_locals) {
            session_tracker_remove(&server->locals, session); /* the new tree shows it upgraded */
        }
    }
    if ((!server->config.standalone && !server_show_members(server, in)) ||
        (authority && !server_make_authority(server, in))) {
        fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
        return;
    }
    server_go(server, SERVER_SERVING);
    if (server_has_locals(server)) {
        server_begin_locals(server);
        role.locals = &server->locals;
    }
    store_set_serving(server->store, true);
    server_measure_service(server);
    server->reload_wait_us = 0; /* not reset by a load, which succeeds on a full disk too */
    server_share_outstanding(server);
    role.keeps = server->config.keep_clients && !server->config.standalone;
    role.confirms = (authority || server->learner.confirms) &&
                    (role.keeps || server->config.confirm_heartbeats);
    /* Without confirmations, kept clients cannot get a new lease. */
    if (!role.confirms || !server_may_resume(server, authority)) {
        connections_refute(server->connections, REASON_WRITES_UNKNOWN, fx);
    }
    if (connections_serve(server->connections, &role, fx) != ERR_OK) {
        fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
        return;
    }
    fx_trace(fx, TRACE_SERVING, server->role, (uint64_t)epoch, (uint64_t)tree_zxid(server->tree),
             span_make(NULL, 0));
    if (!server->config.standalone) {
        election_set_epoch(&server->election, epoch);
        peers_forget_messages(&server->peers);
        server->leader.missed_deadlines = 0;
    }
    if (!server->config.standalone && server->election.votes) {
        server_report_leader(server, fx, in);
    }
    if (authority) {
        server_close_orphans(server, fx, in);
    }
}

/* May the clients stay connected until there is a new leader? Not if this server is no longer a
 * member, must reload its data, or the log does not record session moves. Nor if it is a leader
 * that has lost its quorum: the others have probably elected another leader already. */
static bool server_may_keep(const struct server *server)
{
    const struct zab_learner *learner = &server->learner;
    bool told = learner->keeps_clients;

    if (!server_is_serving(server)) {
        told = connections_are_kept(server->connections);
    } else if (server->role == ROLE_LEADING) {
        told = zab_leader_is_synced(&server->leader, server->members.ensemble.committed);
    }
    return told && !server->config.standalone && server->config.keep_clients &&
           store_state(server->store) == STORE_READY && !learner->tree_broken &&
           !learner->unlogged &&
           membership_find(server->members.ensemble.committed, server->config.own_id) != NULL;
}

static void server_unserve(struct server *server, struct fx *fx, const struct input *in)
{
    store_set_serving(server->store, false);
    if (!server_may_keep(server)) {
        server_drop_clients(server, fx, REASON_CLIENTS_NOT_KEPT);
    } else if (server_is_serving(server)) {
        server->kept_locals = server_has_locals(server);
        server->kept_epoch = store_current_epoch(server->store);
        server->kept_leader = -1;
        server->lost_leader = server->follows;
        server->kept_until_us = in->mono_us + config_us(server->config.tick_ms);
        connections_keep(server->connections, in->mono_us, fx);
    }
    server->confirm.requested = false;
    bytes_clear(&server->confirm.relayed);
    server->expire_after_zxid = 0;
    ring_clear(&server->renewals);
    ring_clear(&server->syncs);
    if (server->prep != NULL) {
        reaper_stop(&server->reaper);
        prep_drop(server->prep);
        session_tracker_drop(&server->tracker);
        server->prep = NULL;
    }
    if (server_has_locals(server) && !server->kept_locals) {
        session_tracker_drop(&server->locals);
    }
}

/* ---- losing a role ---- */

/* When a leader or observer master has died, its observers must not all reconnect at once.
 * Source: Apache Observer.waitForObserverElectionDelay, waitForReconnectDelay. */
static uint64_t server_observer_wait_us(const struct server *server, const struct input *in)
{
    uint64_t reconnect_us = config_us(server->config.observer_reconnect_ms);
    struct rand rand;
    uint64_t wait_us;

    rand_init(&rand, server->seed ^ in->mono_us);
    wait_us = rand_below(&rand, config_us(server->config.observer_election_ms) + 1);
    return reconnect_us == 0 ? wait_us : wait_us + rand_below(&rand, reconnect_us + 1);
}

/* A leader steps down for a voter that has accepted a later epoch, but not for any other server.
 * Such a server finds the same leader again at once, and must reject it until another election.
 * So it waits 200 ms, and up to 3.2 s after further failed attempts. */
static uint64_t server_rejoin_wait_us(const struct server *server)
{
    return election_back_off_us(&server->election, server->election.timing.resend_min_us);
}

static void server_trace_retired(const struct server *server, struct fx *fx, enum reason why)
{
    struct span text = reason_text(why);

    ENSURE(why != REASON_NONE);
    if (why == REASON_STORAGE_FAILED) {
        struct span detail = span_text(store_why(server->store));
        struct bytes *out = fx_out(fx);

        bytes_raw(out, text.at, text.len);
        bytes_raw(out, ": ", 2);
        bytes_raw(out, detail.at, detail.len);
        text = bytes_span(out);
    }
    fx_trace(fx, TRACE_RETIRED, server->role, (uint64_t)store_current_epoch(server->store),
             (uint64_t)history_last_zxid(&server->history), text);
}

void server_leave(struct server *server, struct fx *fx, const struct input *in, enum reason why)
{
    bool broken;

    ENSURE(server->role != ROLE_LOADING);
    server_trace_retired(server, fx, why);
    server_attempt_end(server, why);
    zab_learner_weigh_backlog(&server->learner, fx);
    broken = server->learner.tree_broken || server->learner.unlogged;
    if (server->role == ROLE_LEADING && server->leader.handing_over) {
        server->next_leader = server->leader.designated;
    } else if (server->learner.phase == LEARNER_LEFT && server->learner.reassigned) {
        server->next_leader = server->learner.next_leader;
    }
    if (server->learner.phase == LEARNER_LEFT) {
        election_avoid(&server->election, server->learner.leader,
                       zab_learner_back_off(&server->learner, fx, in->mono_us));
    }
    server_end_read_only(server, fx);
    server_unserve(server, fx, in);
    observer_master_stop(&server->observer_master, fx);
    zab_leader_stop(&server->leader, fx);
    zab_learner_stop(&server->learner, fx);
    server_stale_reset(server, fx);
    if (!server->config.standalone) {
        election_rest(&server->election);
    }
    if (server->role == ROLE_OBSERVING && server->next_leader == -1) {
        server->look_at_us = in->mono_us + server_observer_wait_us(server, in);
    } else if (why == REASON_LEADER_EPOCH_LOWER) {
        server->look_at_us = in->mono_us + server_rejoin_wait_us(server);
    }
    server->follows = -1;
    server->held_conn = 0; /* connection numbers are reused */
    server_set_role(server, fx, ROLE_LOADING);
    if (broken && store_state(server->store) != STORE_FAILED) {
        server->learner.tree_broken = false;
        server->learner.unlogged = false;
        server_go(server, SERVER_READING);
        store_reload(server->store, fx);
    } else {
        server_go(server, SERVER_SETTLING);
    }
}

void server_note_unsure_closes(struct server *server, struct fx *fx)
{
    bool after_barrier = false;

    ring_clear(&server->unsure_closes);
    for (uint32_t i = 0; i < fx->count; i++) {
        const struct effect *effect = &fx->list[i];

        if (effect->kind == FX_REPLACE && effect->no_barrier == 0) {
            after_barrier = true;
        } else if (after_barrier && effect->kind == FX_CLOSE && effect->conn >= CONN_ACCEPTED) {
            uint32_t *conn = ring_push(&server->unsure_closes);

            if (conn == NULL) {
                fx->failed = true;
                return;
            }
            *conn = effect->conn;
        }
    }
}

void server_on_broken(struct server *server, struct fx *fx, const struct input *in, enum reason why)
{
    server->learner.tree_broken = false; /* everything is reloaded below anyway */
    server->learner.unlogged = false;
    connections_discard_held(server->connections, fx);
    zab_leader_discard_held(&server->leader);
    zab_leader_discard_held(&server->observer_master.leader);
    for (uint64_t i = 0; i < ring_count(&server->unsure_closes); i++) {
        uint32_t conn = *(const uint32_t *)ring_at(&server->unsure_closes, i);

        conn_trace_close(conn, 0, REASON_STORAGE_FAILED, fx);
        fx_close(fx, conn, true);
    }
    if (server->role != ROLE_LOADING) {
        server_leave(server, fx, in, why);
    } else {
        server_set_role(server, fx, ROLE_LOADING);
    }
    /* A role may have ended or changed in the step that the disk error cut short. */
    fx_unlisten(fx, LISTENER_QUORUM);
    fx_unlisten(fx, LISTENER_OBSERVERS);
    if (connections_are_kept(server->connections)) {
        server_drop_clients(server, fx, REASON_STORAGE_FAILED);
    }
    server->next_leader = -1;
    server_go(server, SERVER_READING);
    server->reload_wait_us =
        server->reload_wait_us == 0 ? RELOAD_MIN_US : 2 * server->reload_wait_us;
    if (server->reload_wait_us > RELOAD_MAX_US) {
        server->reload_wait_us = RELOAD_MAX_US;
    }
    server->reload_at_us = in->mono_us + server->reload_wait_us;
}

void server_on_truncated(struct server *server, struct fx *fx)
{
    if (members_take_history(&server->members, fx, server_config_text(server), MEMBERS_TRUNCATED) !=
        ERR_OK) {
        fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
    }
}

void server_on_loaded(struct server *server, struct fx *fx, const struct input *in)
{
    ENSURE(server->role == ROLE_LOADING);
    if (members_take_history(&server->members, fx, server_config_text(server), MEMBERS_LOADED) !=
        ERR_OK) {
        fx_halt(fx, 1, reason_text(REASON_OUT_OF_MEMORY));
        return;
    }
    if (server->config.standalone) {
        server_set_role(server, fx, ROLE_STANDALONE);
        server_serve(server, fx, in);
        return;
    }
    server_go(server, SERVER_SETTLING);
}

/* The role has ended and the log has nothing in flight: apply the logged but uncommitted
 * transactions, as recovery does, and then look for a leader. */
static void server_try_settled(struct server *server, struct fx *fx, const struct input *in)
{
    ENSURE(server->prep == NULL);
    if (!store_is_settled(server->store) ||
        (server->look_at_us != WAKE_NEVER && in->mono_us < server->look_at_us)) {
        return;
    }
    server_apply_tail(server, fx, in);
    store_follow_history(server->store, fx);
    members_rewrite(&server->members, fx);
    if (server_backup_install(server, fx, in)) {
        return;
    }
    if (server->next_leader != -1 &&
        membership_is_voter(server->members.ensemble.committed, server->next_leader)) {
        server_enter_assigned(server, fx, in);
    } else {
        server->next_leader = -1;
        server_look(server, fx, in);
    }
}

/* What may this server promise to the leader that it has elected? News of a history can arrive
 * after the election, because that may have ended with votes from before the loss of the disk. */
static enum zab_promise server_get_promise(const struct server *server)
{
    const struct election *election = &server->election;

    if (!store_is_empty(server->store) || !election_is_wary(election)) {
        return ZAB_PROMISE_FULL;
    }
    return election_may_support(election, &election->current) ? ZAB_PROMISE_EMPTY
                                                              : ZAB_PROMISE_NONE;
}

static void server_check_leader(struct server *server, struct fx *fx, const struct input *in)
{
    if (server->leader.phase == LEADER_RETIRED) {
        server_leave(server, fx, in, server->leader.retired_why);
    } else if (server_get_promise(server) == ZAB_PROMISE_NONE) {
        server_leave(server, fx, in, REASON_LEADER_EMPTY);
    } else if (server->leader.phase == LEADER_BROADCAST && !server->leader.handing_over) {
        server_serve(server, fx, in);
    }
}

static void server_check_learner(struct server *server, struct fx *fx, const struct input *in)
{
    server->learner.promise = server_get_promise(server);
    if (server->learner.phase == LEARNER_LEFT && server->learner.reassigned &&
        server_is_serving(server)) {
        server_apply(server, fx, in); /* the client that asked for it gets its answer */
    }
    if (server->learner.tree_broken) {
        server->digest_check.fuzzy_zxid = INT64_MAX; /* Apache streams while it applies */
    }
    if (server->learner.phase == LEARNER_LEFT) {
        server_leave(server, fx, in, server->learner.left_why);
    } else if (server->learner.phase == LEARNER_ACTIVE && !server_is_serving(server)) {
        if (server->digest_check.fuzzy_zxid == INT64_MAX) {
            server->digest_check.fuzzy_zxid = history_last_zxid(&server->history);
        }
        server_apply(server, fx, in);
        if (tree_zxid(server->tree) < history_commit_zxid(&server->history)) {
            return; /* out of memory: it has halted */
        }
        if (connections_wait(server->connections) &&
            tree_zxid(server->tree) < server->learner.asked_zxid) {
            return; /* that leader may still be alive and hold this server's requests */
        }
        server_serve(server, fx, in);
        server_admit_observers(server, fx);
    }
}

/* Has an attempt failed to rejoin the lost leader, which the other servers still follow? */
static bool server_is_cut_off(const struct server *server)
{
    const struct zab_learner *learner = &server->learner;

    return server->follows == server->lost_leader && server->election.found_established &&
           (learner->phase == LEARNER_LEFT ||
            (learner->phase == LEARNER_CONNECT && learner->tries > 0));
}

/* Clients stay connected while a quorum is electing a leader. In any other state, other servers may
 * be serving without this one, so clients are kept for at most one tick: while waiting for the
 * disk, looking without contact to a quorum, and joining the elected leader (including retries). */
static void server_release_clients(struct server *server, struct fx *fx, const struct input *in)
{
    if (server_is_cut_off(server)) {
        server_drop_clients(server, fx, REASON_CUT_OFF);
    } else if (in->mono_us >= server->kept_until_us &&
               (server->role != ROLE_LOOKING || server->kept_leader != -1 ||
                !election_hears_quorum(&server->election))) {
        server_drop_clients(server, fx, REASON_NO_LEADER);
    }
}

/* Called several times a step, while roles seldom change: so it is only a quick test, and the rest
 * is in functions of its own. */
void server_check_role(struct server *server, struct fx *fx, const struct input *in)
{
    if (!server_is_serving(server) && connections_are_kept(server->connections)) {
        server_release_clients(server, fx, in);
    }
    if (server->reload_at_us <= in->mono_us) {
        server->reload_at_us = WAKE_NEVER;
        store_reload(server->store, fx);
    }
    switch (server->role) {
    case ROLE_LOADING:
        if (server->phase == SERVER_SETTLING) {
            server_try_settled(server, fx, in);
        }
        return;
    case ROLE_LEADING:
        if (!server_is_serving(server) || server->leader.phase == LEADER_RETIRED) {
            server_check_leader(server, fx, in);
        }
        return;
    case ROLE_FOLLOWING:
    case ROLE_OBSERVING:
        if (!server_is_serving(server) || server->learner.phase != LEARNER_ACTIVE ||
            server->learner.tree_broken) {
            server_check_learner(server, fx, in);
        }
        return;
    case ROLE_LOOKING:
        server_try_read_only(server, fx, in);
        return;
    case ROLE_STANDALONE:
        return;
    }
}
