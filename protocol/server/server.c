#include "protocol/server/server.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/config/budget.h"
#include "protocol/server/server_state.h"

/* ---- construction ---- */

static void *server_make(struct mem *mem, struct span config)
{
    struct server *server = mem_get_zero(mem, sizeof *server);

    if (server == NULL) {
        return NULL;
    }
    server->mem = mem;
    server->role = ROLE_LOADING;
    server->follows = -1;
    server->next_leader = -1;
    server->successor_sid = -1;
    server->wake_us = WAKE_NEVER;
    server->reload_at_us = WAKE_NEVER;
    server->look_at_us = WAKE_NEVER;
    server->read_only_at_us = WAKE_NEVER;
    server->trace_mask = ADMIN_TRACE_MASK;
    metrics_reset(&server->metrics);
    ring_init(&server->digests, mem, (uint32_t)sizeof(struct admin_digest));
    ring_init(&server->unsure_closes, mem, (uint32_t)sizeof(uint32_t));
    ring_init(&server->syncs, mem, (uint32_t)sizeof(int64_t));
    ring_init(&server->stale.probes, mem, (uint32_t)sizeof(uint64_t));
    server_turns_init(server);
    map_init(&server->reports, server->mem, 0);
    server_renewals_init(server);
    zab_spills_init(&server->spills, mem, SERVER_TAG_SPILLS);
    server->config_bad =
        config_parse(&server->config, mem, config, &server->config_error) != ERR_OK;
    bytes_init(&server->confirm.relayed, mem);
    bytes_init(&server->config_text, mem);
    bytes_init(&server->config_path, mem);
    bytes_init(&server->client_address, mem);
    bytes_init(&server->secure_address, mem);
    bytes_raw(&server->config_text, config.at, config.len);
    return server;
}

/* Halt: the server cannot run with this configuration, or these files. */
static void server_halt(struct fx *fx, uint64_t code, const char *what, const char *why)
{
    char buffer[512];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    text_str(&text, what);
    text_str(&text, why);
    fx_halt(fx, code, span_make(buffer, text.len));
}

static bool server_read_id(struct server *server, const struct input *in)
{
    if (server->config.own_id >= 0 || server->config.standalone) {
        return true;
    }
    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];
        if (file->dir == DIR_DATA && file->whole && span_is(file->name, "myid")) {
            return config_set_id(&server->config, file->bytes, &server->config_error) == ERR_OK;
        }
    }
    return true; /* config_check reports it */
}

static struct tree_options server_tree_options(const struct server *server)
{
    const struct config *config = &server->config;

    return (struct tree_options){.hash_seed = server->seed,
                                 .digest_off = !config->digest_enabled,
                                 .extended_types = config->extended_types,
                                 .emulate_353 = config->emulate_353_ttl};
}

static bool server_make_store(struct server *server)
{
    const struct config *config = &server->config;
    struct store_config options;

    store_config_default(&options);
    options.tag_base = SERVER_TAG_STORE;
    options.ensemble = !config->standalone;
    options.autocreate = config->create_database;
    options.trust_empty = config->trust_empty_snapshot;
    options.force_sync = config->force_sync;
    options.snap_count =
        config->snap_count > UINT32_MAX ? UINT32_MAX : (uint32_t)config->snap_count;
    options.snap_rarely = config->snap_count == CONFIG_SNAP_COUNT;
    options.snap_size_bytes =
        config->snap_size_kib > 0 ? (uint64_t)config->snap_size_kib * 1024u : 0;
    options.log_size_bytes = config->log_size_kib > 0 ? (uint64_t)config->log_size_kib * 1024u : 0;
    options.scan_enabled = config->snapshot_size_ppm >= 0;
    options.snapshot_factor_ppm =
        config->snapshot_size_ppm > 0 ? (uint32_t)config->snapshot_size_ppm : 0;
    options.purge_keep = config->purge_ms > 0 ? (uint32_t)config->purge_retain : 0;
    options.sync_warning_ms = (uint64_t)config->sync_warning_ms;
    options.metrics = &server->metrics;
    options.ids = &server->ids;
    options.tree = server_tree_options(server);
    options.pack_snapshots = config_packs_snapshots(config);
    options.image.no_digest = !config->digest_enabled;
    options.image.no_zxid = !config->serialize_last_zxid || config->compat == CONFIG_COMPAT_38;
    history_init(&server->history, server->mem, (uint32_t)config->commit_log_count,
                 budget_history(config));
    server->history.undigested = !config->digest_enabled;
    server->store = store_make(server->mem, &options, &server->tree, &server->history);
    return server->store != NULL;
}

static bool server_make_clients(struct server *server)
{
    const struct config *config = &server->config;
    struct connections_options options = connections_options_of(config);

    options.metrics = &server->metrics;
    options.secure_listener = LISTENER_SECURE;
    server->connections = connections_make(server->mem, &options, server->seed);
    if (server->connections == NULL) {
        return false;
    }
    connections_set_words(server->connections, server_answer_word, server);
    return true;
}

static bool server_make_ensemble(struct server *server)
{
    const struct config *config = &server->config;
    struct peers_settings settings;
    struct tree_options tree_options = server_tree_options(server);
    struct zab_deps deps = {.mem = server->mem,
                            .config = config,
                            .ensemble = &server->members.ensemble,
                            .members = &server->members,
                            .history = &server->history,
                            .store = server->store,
                            .spills = &server->spills,
                            .tree = &server->tree,
                            .sid = config->own_id,
                            .seed = server->seed,
                            .metrics = &server->metrics};

    zab_leader_init(&server->leader, &deps);
    observer_master_init(&server->observer_master, &deps);
    zab_learner_init(&server->learner, &deps, &tree_options, SERVER_CONN_LEADER,
                     SERVER_CONN_LEADER_COUNT);
    if (config->standalone) {
        return true;
    }
    peers_settings_default(&settings);
    settings.sid = config->own_id;
    settings.listener = LISTENER_ELECTION;
    settings.conn_first = SERVER_CONN_ELECTION;
    settings.conn_count = SERVER_CONN_ELECTION_COUNT;
    settings.connect_us = config_dial_us(config);
    settings.opening_us =
        config_us(config->election_opening_ms > 0 ? config->election_opening_ms
                                                  : config->tick_ms * config->sync_ticks);
    settings.silence_us = config_us(config->silence_ms);
    settings.bind_tries = (uint32_t)config->election_bind_tries;
    settings.listen_on_all = config->listen_on_all;
    settings.multi_address = config->multi_address;
    settings.accepts_logins = config->sasl.quorum_server.mechanism != SASL_NONE;
    settings.logs_in = config->sasl_learner_required;
    if (peers_init(&server->peers, server->mem, &server->members.ensemble, &settings) != ERR_OK ||
        election_init(&server->election, server->mem, &server->members.ensemble, config->own_id) !=
            ERR_OK) {
        return false;
    }
    election_set_timing(&server->election,
                        &(struct election_timing){
                            .settle_us = config_us(config->settle_ms),
                            .resend_min_us = config_us(config->notification_min_ms),
                            .resend_max_us = config_us(config->notification_max_ms),
                            .patience_us = config_patience_us(config, config->init_ticks, 0)});
    return true;
}

static void server_listen(struct server *server, struct fx *fx)
{
    server_listen_clients(server, fx);
    if (!server->config.standalone) {
        peers_listen(&server->peers, fx);
    }
}

static void server_boot(struct server *server, struct fx *fx, const struct input *in)
{
    char buffer[512];
    struct text text;

    server->seed = in->boot.seed;
    if (server->config_bad || !server_boot_config(server, in) || !server_read_id(server, in) ||
        config_check(&server->config, &server->config_error) != ERR_OK ||
        !server_boot_members(server, in)) {
        text_init(&text, buffer, sizeof buffer);
        config_error_print(&server->config_error, &text);
        server_halt(fx, 2, "configuration: ", buffer);
        return;
    }
    session_touches_init(&server->touches, server->mem);
    bytes_init(&server->txn, server->mem);
    bytes_init(&server->maintenance_body, server->mem);
    reaper_init(&server->reaper, server->mem, &server->config);
    server->digest_check.off = !server->config.digest_enabled;
    tree_result_init(&server->result, server->mem);
    session_ids_init(&server->ids, server->config.standalone ? 1 : (uint64_t)server->config.own_id,
                     in->wall_ms);
    if (server->config.local_sessions && !server->config.standalone) {
        /* Local sessions are not transactions, so the zxid does not tell two starts apart. */
        session_ids_randomize(&server->ids, server->seed);
    }
    if (!server_make_store(server) || !server_make_clients(server) ||
        !server_make_ensemble(server)) {
        server_halt(fx, 1, "out of memory", "");
        return;
    }
    server->history.untraced =
        fx->unchecked && config_find_log_level(server->config.log_level) != CONFIG_LOG_DEBUG;
    server_gate_init(server);
    server->booted = true;
    server_listen(server, fx);
    zab_spills_boot(&server->spills, fx, in);
    store_boot(server->store, in, fx);
    if (store_state(server->store) == STORE_FAILED) { /* no completion will report it */
        server_halt(fx, 1, "out of memory", "");
    }
}

/* ---- routing ---- */

static void server_on_opened(struct server *server, struct fx *fx, const struct input *in)
{
    switch (in->opened.listener) {
    case LISTENER_CLIENT:
    case LISTENER_SECURE:
        connections_on_opened(server->connections, in, fx);
        return;
    case LISTENER_QUORUM:
        zab_leader_on_opened(&server->leader, fx, in);
        return;
    case LISTENER_OBSERVERS:
        zab_leader_on_opened(&server->observer_master.leader, fx, in);
        return;
    case LISTENER_ELECTION:
        peers_on_opened(&server->peers, fx, in);
        return;
    default:
        if (zab_learner_owns(&server->learner, in->opened.conn)) {
            zab_learner_on_opened(&server->learner, fx, in->mono_us);
        } else if (!server->config.standalone && peers_owns_conn(&server->peers, in->opened.conn)) {
            peers_on_opened(&server->peers, fx, in);
        }
        return;
    }
}

static void server_on_votes(struct server *server, struct fx *fx, const struct input *in)
{
    struct wire_vote notice;
    int64_t from;

    peers_on_bytes(&server->peers, fx, in);
    while (peers_next(&server->peers, fx, &from, &notice)) {
        if (server_adopt_members(server, fx, &notice)) {
            server_look_again(server, fx, in);
        }
        server_limit_learn(server, (struct server_limit){.sid = from, .bytes = notice.tree_limit});
        server_attempt_on_notification(server, in->mono_us, from, &notice);
        election_on_notification(&server->election, fx, in->mono_us, from, &notice);
        server_after_election(server, fx, in);
    }
}

static void server_on_bytes(struct server *server, struct fx *fx, const struct input *in)
{
    uint32_t conn = in->bytes.conn;

    if (zab_learner_owns(&server->learner, conn)) {
        server_on_learner_bytes(server, fx, in);
    } else if (zab_leader_owns(&server->leader, conn)) {
        server_on_leader_bytes(server, fx, in);
    } else if (zab_leader_owns(&server->observer_master.leader, conn)) {
        server_on_observer_bytes(server, fx, in);
    } else if (!server->config.standalone && peers_owns_conn(&server->peers, conn)) {
        server_on_votes(server, fx, in);
    } else {
        connections_on_bytes(server->connections, in, fx);
    }
}

static void server_on_closed(struct server *server, struct fx *fx, const struct input *in)
{
    uint32_t conn = in->closed.conn;

    if (zab_learner_owns(&server->learner, conn)) {
        zab_learner_on_closed(&server->learner, fx, in->mono_us);
    } else if (zab_leader_owns(&server->leader, conn)) {
        zab_leader_on_closed(&server->leader, conn, in->mono_us);
    } else if (zab_leader_owns(&server->observer_master.leader, conn)) {
        zab_leader_on_closed(&server->observer_master.leader, conn, in->mono_us);
    } else if (!server->config.standalone && peers_owns_conn(&server->peers, conn)) {
        peers_on_closed(&server->peers, fx, in);
    } else {
        connections_on_closed(server->connections, conn);
    }
}

static void server_on_drained(struct server *server, struct fx *fx, const struct input *in)
{
    uint32_t conn = in->drained.conn;

    if (zab_leader_owns(&server->leader, conn)) {
        zab_leader_on_drained(&server->leader, fx, in);
    } else if (zab_leader_owns(&server->observer_master.leader, conn)) {
        zab_leader_on_drained(&server->observer_master.leader, fx, in);
    } else if (!server->config.standalone && peers_owns_conn(&server->peers, conn)) {
        peers_on_drained(&server->peers, in);
    } else if (zab_learner_owns(&server->learner, conn)) {
        zab_link_on_drained(&server->learner.wire, fx, in);
    } else {
        connections_on_drained(server->connections, in, fx);
    }
}

static void server_on_listening(struct server *server, struct fx *fx, const struct input *in)
{
    switch (in->listening.listener) {
    case LISTENER_QUORUM:
        if (in->listening.handshake) {
            zab_leader_on_handshake(&server->leader, in->mono_us);
        }
        zab_leader_on_listening(&server->leader, in->listening.err);
        return;
    case LISTENER_OBSERVERS:
        zab_leader_on_listening(&server->observer_master.leader, in->listening.err);
        return;
    case LISTENER_ELECTION:
        peers_on_listening(&server->peers, fx, in->mono_us, in);
        return;
    default:
        if (in->listening.err != ERR_OK && server->client_moved) {
            fx_trace(fx, TRACE_PEER_REFUSED, (uint64_t)server->config.own_id,
                     in->listening.listener, 0, reason_text(REASON_NEW_CLIENT_PORT_BIND));
        } else if (in->listening.err != ERR_OK) {
            server_halt(fx, 1,
                        in->listening.listener == LISTENER_SECURE
                            ? "the secure client port cannot be bound: "
                            : "the client port cannot be bound: ",
                        in->listening.err == ERR_EXISTS ? "it is in use"
                                                        : err_text(in->listening.err));
        }
        return;
    }
}

static void server_on_store(struct server *server, struct fx *fx, const struct input *in)
{
    uint32_t events;

    if (members_on_done(&server->members, in)) {
        if (in->done.err != ERR_OK) {
            store_rewrite_mark(server->store); /* the rest of that step did not happen */
            server_on_broken(server, fx, in, REASON_CONFIG_WRITE_FAILED);
        }
        return;
    }
    events = store_on_input(server->store, in, fx);
    if ((events & STORE_GAVE_UP) != 0) {
        server_halt(fx, 3, "", store_why(server->store));
        return;
    }
    if ((events & STORE_BROKE) != 0) {
        server_on_broken(server, fx, in, REASON_STORAGE_FAILED);
        return;
    }
    if ((events & STORE_LOADED) != 0) {
        ring_clear(&server->digests); /* the tree was replaced */
        server->digest_check.fuzzy_zxid = store_fuzzy_zxid(server->store);
        server->digest_check.differs = false;
    }
    if ((events & STORE_LOADED) != 0 && (events & STORE_TRUNCATED) == 0) {
        server_on_loaded(server, fx, in);
    }
    if ((events & STORE_TRUNCATED) != 0 && server->role == ROLE_LOADING) {
        /* The learner that requested the truncation has stopped, so it cannot report the removed
         * transactions. */
        server_on_truncated(server, fx);
    }
    if ((events & STORE_INSTALLED) != 0) {
        server_backup_installed(server, fx, in);
    }
    if ((events & STORE_SCANNED) != 0) {
        zab_leader_on_scanned(&server->leader, fx, in->mono_us);
        zab_leader_on_scanned(&server->observer_master.leader, fx, in->mono_us);
    }
    if ((events & STORE_SYNCED) != 0) {
        zab_leader_on_logged(&server->leader, fx, store_durable_zxid(server->store), in->mono_us);
        server_catch_up(server, fx, in);
    }
    zab_learner_on_store(&server->learner, fx, events, in->mono_us);
}

static void server_on_file(struct server *server, struct fx *fx, const struct input *in)
{
    if (zab_spills_on_input(&server->spills, fx, in)) {
        return;
    }
    if (in->kind == IN_DONE && in->done.err != ERR_OK && !server->config.standalone) {
        peers_dial_again(&server->peers, fx, in->mono_us);
    }
    server_on_store(server, fx, in);
}

void server_route(struct server *server, struct fx *fx, const struct input *in)
{
    switch (in->kind) {
    case IN_BOOT:
        server_boot(server, fx, in);
        return;
    case IN_LISTENING:
        server_on_listening(server, fx, in);
        return;
    case IN_OPENED:
        server_on_opened(server, fx, in);
        return;
    case IN_DRAINED:
        server_on_drained(server, fx, in);
        return;
    case IN_BYTES:
        server_on_bytes(server, fx, in);
        return;
    case IN_CLOSED:
        server_on_closed(server, fx, in);
        return;
    case IN_DONE:
    case IN_DATA:
        server_on_file(server, fx, in);
        return;
    case IN_ASK:
        server_on_ask(server, fx, in);
        return;
    case IN_POST:
        connections_on_login_step(server->connections, in, fx);
        return;
    case IN_WAKE:
        return;
    }
}

/* ---- the step ---- */

/* Context for peers_is_absent. */
struct server_seek {
    struct server *server;
    struct fx *fx;
    uint64_t now_us;
};

static bool server_is_absent(void *context, int64_t sid)
{
    struct server_seek *seek = context;

    return peers_is_absent(&seek->server->peers, seek->fx, seek->now_us, sid);
}

static void server_on_time(struct server *server, struct fx *fx, const struct input *in)
{
    uint64_t now_us = in->mono_us;

    if (!server->config.standalone) {
        if (now_us >= peers_wake_us(&server->peers)) {
            peers_on_time(&server->peers, fx, now_us);
        }
        if (now_us >= election_wake_us(&server->election)) {
            election_on_time(&server->election, fx, now_us);
            server_after_election(server, fx, in);
        }
        if (server->role == ROLE_LOOKING) {
            struct server_seek seek = {.server = server, .fx = fx, .now_us = now_us};

            election_try_early(&server->election, fx, now_us, server_is_absent, &seek);
            server_after_election(server, fx, in);
        }
    }
    if (now_us >= zab_leader_wake_us(&server->leader)) {
        server->leader.login_pending = gate_table_has_login(&server->gate, LISTENER_QUORUM);
        zab_leader_on_time(&server->leader, fx, now_us);
    }
    if (now_us >= zab_leader_wake_us(&server->observer_master.leader)) {
        zab_leader_on_time(&server->observer_master.leader, fx, now_us);
    }
    if (now_us >= zab_learner_wake_us(&server->learner)) {
        zab_learner_on_time(&server->learner, fx, now_us);
    }
    server_silence_on_time(server, fx, now_us);
    server_attempt_on_time(server, fx, in);
    if (server->learner.phase == LEARNER_CONNECT && server->learner.tries > 0 &&
        peers_is_absent(&server->peers, fx, now_us, server->learner.leader)) {
        zab_learner_give_up(&server->learner, REASON_LEADER_DOWN);
    }
}

static void server_set_wake(struct server *server, struct fx *fx, const struct input *in)
{
    if (!server->config.standalone) {
        fx_wake(fx, peers_wake_us(&server->peers));
        fx_wake(fx, election_wake_us(&server->election));
        if (election_is_settling(&server->election)) {
            fx_wake(fx, in->mono_us + PEERS_SEEK_US);
        }
        fx_wake(fx, zab_leader_wake_us(&server->leader));
        fx_wake(fx, zab_leader_wake_us(&server->observer_master.leader));
        fx_wake(fx, zab_learner_wake_us(&server->learner));
        fx_wake(fx, server_attempt_wake_us(server));
        server_silence_set_wake(server, fx);
    }
    if (server_is_in_charge(server) && tree_zxid(server->tree) >= server->expire_after_zxid) {
        uint64_t due_us = session_tracker_due_us(&server->tracker);
        fx_wake(fx, MAX(due_us, server->expire_at_us));
    }
    if (server_has_locals(server)) {
        uint64_t due_us = session_tracker_due_us(&server->locals);
        fx_wake(fx, MAX(due_us, server->expire_at_us));
    }
    if (server->timers_us != 0 && server->tracker.count > 0) {
        /* Otherwise server_check_freeze would take idle time for a slow step. */
        fx_wake(fx, server->timers_us + config_us(server->config.tick_ms) / 16);
    }
    if (connections_are_kept(server->connections) && in->mono_us < server->kept_until_us) {
        fx_wake(fx, server->kept_until_us);
    }
    server_maintenance_set_wake(server, fx);
    fx_wake(fx, server->reload_at_us);
    fx_wake(fx, server->read_only_at_us);
    if (server->look_at_us != WAKE_NEVER && server->look_at_us > in->mono_us) {
        fx_wake(fx, server->look_at_us);
    } else if (server->phase == SERVER_SETTLING && store_is_settled(server->store)) {
        fx_wake(fx, in->mono_us); /* it has left its role at the end of this step */
    } /* else the disk has not settled; its completion is the next input */
}

/* A wake-up that is late by an eighth of a tick or more means that the process was suspended or is
 * overloaded. The pings that clients sent meanwhile are still in their connections, or at the
 * followers until the next PING. So delay session expiry until there has been time to read them. */
static void server_check_freeze(struct server *server, const struct input *in)
{
    uint64_t tick_us = config_us(server->config.tick_ms);

    if (server->wake_us < in->mono_us && in->mono_us - server->wake_us >= tick_us / 8) {
        server->expire_at_us = in->mono_us + tick_us;
    }
    /* The step that began to serve may have waited long for the disk, and could not read any
     * pings. */
    if (server->timers_us != 0 && server->prep != NULL &&
        in->mono_us - server->timers_us >= tick_us / 8) {
        (void)server_begin_timers(server, in->mono_us); /* on failure the old timers stay */
    }
    server->timers_us = 0;
}

/* Between steps, exactly the modules of the present role are running. */
static void server_ensure_role(const struct server *server)
{
    bool learns = server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING;

    ENSURE((server->role == ROLE_LEADING) == (server->leader.phase != LEADER_IDLE));
    ENSURE(learns == (server->learner.phase != LEARNER_IDLE));
    ENSURE(server->prep == NULL || !learns);
}

static void server_step(void *self, const struct input *in, struct fx *fx)
{
    struct server *server = self;

    server->metrics.now_us = in->mono_us;
    server->metrics.wall_ms = in->wall_ms;
    if (server->booted) {
        history_begin_step(&server->history);
        connections_begin_step(server->connections, in->mono_us);
        members_forget(&server->members);
        server_check_freeze(server, in);
        server->history.unhashed = fx->unchecked;
    }
    server_explain_pause(server, fx, in->mono_us);
    if (server->gate.enabled) {
        server_gate_route(server, fx, in);
    } else {
        server_route(server, fx, in);
    }
    if (!server->booted) {
        return;
    }
    server_propagate_members(server, fx);
    server_on_time(server, fx, in);
    server_check_role(server, fx, in);
    server_work(server, fx, in);
    server_check_role(server, fx,
                      in); /* the work may have ended the role, or changed the members */
    server_propagate_members(server, fx);
    server_stale_on_time(server, fx, in->mono_us);
    server_maintenance_purge(server, fx, in);
    server_backup_continue(server, fx);
    if (server->hand_over_pending) {
        server_hand_over_continue(server, fx, in);
    }
    store_flush(server->store, fx);
    zab_leader_end_step(&server->leader, fx, in->mono_us);
    zab_leader_end_step(&server->observer_master.leader, fx, in->mono_us);
    zab_spills_sweep(&server->spills, fx, in->mono_us);
    history_trim(&server->history);
    connections_on_time(server->connections, in, fx);
    server_set_wake(server, fx, in);
    server->wake_us = fx->wake_us;
    server_note_unsure_closes(server, fx);
    server_ensure_role(server);
}

const struct process_ops server_ops = {.name = "server", .make = server_make, .step = server_step};

void server_get_view(const void *self, struct server_view *view)
{
    const struct server *server = self;

    *view = (struct server_view){
        .sid = server->config.own_id, .role = server->role, .leader = server->follows};
    if (server->booted) {
        view->serving = server_is_serving(server);
        view->epoch = store_current_epoch(server->store);
        view->accepted = store_accepted_epoch(server->store);
        view->trusted = store_is_trusted(server->store);
        view->empty = store_is_empty(server->store);
        view->promised = store_promised_zxid(server->store);
        view->last_zxid = history_last_zxid(&server->history);
        view->commit_zxid = history_commit_zxid(&server->history);
        view->durable_zxid = store_durable_zxid(server->store);
        view->tree = server->tree;
        view->history = &server->history;
        view->ensemble = &server->members.ensemble;
        view->locals = server_has_locals(server) ? &server->locals : NULL;
        view->read_only = server->phase == SERVER_READ_ONLY;
        view->digest_mismatches =
            server->digest_check.count + store_digest_mismatches(server->store);
    }
}

void server_get_look(const void *self, struct server_look *look)
{
    const struct server *server = self;
    const struct election *election = &server->election;
    bool looking = election->state == VOTE_LOOKING;
    const struct vote *vote = looking ? &election->proposal : &election->current;

    *look = (struct server_look){.connections = server->connections};
    if (election->mem != NULL && (looking || election->has_current) && vote->leader > 0) {
        look->votes_for = vote->leader;
        look->vote_zxid = vote->zxid;
        look->vote_epoch = vote->epoch;
        look->round = election->round;
    }
}
