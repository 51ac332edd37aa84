/* connections.c - options and roles, and the dispatch of time and of applied transactions. */
#include "protocol/connections/connections.h"

#include "base/ensure.h"
#include "protocol/config/budget.h"
#include "protocol/connections/connections_internal.h"

struct connections_options connections_options_default(uint32_t tick_ms)
{
    return (struct connections_options){
        .tick_ms = tick_ms,
        .session_min_ms = 2u * tick_ms,
        .session_max_ms = 20u * tick_ms,
        .frame_max = WIRE_MAX_BUFFER,
        .outstanding_max = 1000,
        .request_bytes_max = 64u << 20,
        .connections_max = 10000,
        .idle_ms = 10000,
        .queue_max = 1000,
        .pause_bytes = 1u << 20,
        .held_bytes_max = 16u << 20,
        .unread_bytes_max = UINT64_C(1) << 30,
        .client_bytes_max = UINT64_C(2) << 30,
        .large_total_bytes = 100u << 20,
        .locals_max = 1000000,
        .step_work = 16384,
        .multi_read_memory = BUDGET_MULTI_READ_LEAST,
    };
}

struct connections_options connections_options_of(const struct config *config)
{
    struct connections_options options = connections_options_default((uint32_t)config->tick_ms);

    if (config->min_session_ms > 0) {
        options.session_min_ms = (uint32_t)config->min_session_ms;
    }
    if (config->max_session_ms > 0) {
        options.session_max_ms = (uint32_t)config->max_session_ms;
    }
    options.frame_max = (uint32_t)config->frame_max;
    options.outstanding_max = (uint32_t)config->outstanding_max;
    options.request_bytes_max = budget_requests(config);
    options.connections_max = (uint32_t)config->accepted_max;
    if (config->conns_max > 0 && config->conns_max < config->accepted_max) {
        options.connections_max = (uint32_t)config->conns_max;
    }
    options.idle_ms = (uint32_t)config->sessionless_conn_ms;
    options.queue_max = (uint32_t)config->session_requests_max;
    options.pause_bytes = (uint32_t)config->send_queue_bytes;
    options.held_bytes_max = (uint64_t)config->send_limit_bytes;
    options.unread_bytes_max = budget_unread(config);
    options.client_bytes_max = budget_clients(config);
    options.acl = (struct acl_policy){.skip = config->skip_acl,
                                      .digest_disabled = !config->digest_auth_enabled,
                                      .any_sasl = config->let_any_sasl_user,
                                      .sasl = config_has_sasl(config),
                                      .x509 = config_has_x509(config),
                                      .x509_super = config->x509_super_user};
    options.super_digest = config->super_digest;
    /* validated earlier */
    (void)sums_digest_find(config->digest_algorithm, &options.digest_algorithm);
    options.ensemble_names = config->ensemble_auth_name;
    options.ensemble_scheme = config->ensemble_auth_name.len > 0 ||
                              config_has_provider(config, "EnsembleAuthenticationProvider");
    options.compat_38 = config->compat == CONFIG_COMPAT_38;
    options.per_host_max = (uint32_t)config->client_conns_per_host_max;
    options.throttle_max = (uint32_t)config->throttle_requests;
    options.throttled_wait_ms = (uint32_t)config->throttled_op_wait_ms;
    options.large_bytes =
        config->large_request_bytes > 0 ? (uint32_t)config->large_request_bytes : 0;
    options.large_total_bytes = (uint32_t)config->large_requests_bytes;
    options.watch_limits = (struct watch_limits){.count = (uint64_t)config->watches_max,
                                                 .path_bytes = budget_watch_paths(config)};
    options.locals_max = (uint64_t)config->sessions_max;
    options.enforce_leases = config->confirm_heartbeats;
    options.strict_leases = config->strict_leases;
    options.step_work = (uint64_t)config->step_work;
    options.multi_read_ops = config->multi_read_ops > 0 ? (uint64_t)config->multi_read_ops : 0;
    options.multi_read_bytes =
        config->multi_read_bytes > 0 ? (uint64_t)config->multi_read_bytes : 0;
    options.multi_read_memory = budget_multi_read(config);
    options.local_upgrade = config->local_sessions_upgrade;
    options.eager_acl = config->eager_acl && !config->standalone; /* standalone: no gain */
    options.enforce_auth = config->enforce_auth || config->require_client_sasl;
    options.enforced_schemes =
        config->enforce_auth ? config->enforced_auth_schemes : span_text("sasl");
    options.audit = config->audit_enabled;
    options.audit_user = config_audit_user(config);
    options.config = config;
    return options;
}

struct connections *connections_make(struct mem *mem, const struct connections_options *options,
                                     uint64_t seed)
{
    struct connections *connections = mem_get_zero(mem, sizeof(*connections));

    if (connections == NULL) {
        return NULL;
    }
    connections->mem = mem;
    connections->options = *options;
    connections->seed = seed;
    connections_table_init(connections);
    connections_hosts_init(connections);
    connections_submitted_init(connections);
    connections_flow_init(connections);
    connections_unread_init(connections);
    connections_work_init(connections);
    connections_values_init(connections);
    connections_leases_init(connections);
    watch_hits_init(&connections->hits, mem);
    return connections;
}

void connections_drop(struct connections *connections)
{
    if (connections == NULL) {
        return;
    }
    connections_submitted_clear(connections);
    connections_table_drop(connections);
    connections_values_drop(connections);
    connections_submitted_drop(connections);
    connections_hosts_drop(connections);
    watch_hits_drop(&connections->hits);
    watch_drop(connections->watches);
    conn_away_drop(connections);
    mem_put(connections->mem, connections, sizeof(*connections));
}

void connections_set_words(struct connections *connections, connections_answer_word *answer,
                           void *context)
{
    connections->answer_word = answer;
    connections->answer_context = context;
}

enum err connections_serve(struct connections *connections, const struct connections_role *role,
                           struct fx *fx)
{
    ENSURE(!connections->serving);
    ENSURE(role->tree != NULL && role->ids != NULL);
    ENSURE(role->read_only ? role->tracker == NULL && role->touches == NULL && role->locals != NULL
                           : (role->tracker == NULL) != (role->touches == NULL));
    if (connections->watches == NULL) {
        connections->watches = watch_make(connections->mem, connections->seed);
    }
    if (connections->watches == NULL) {
        return ERR_MEMORY;
    }
    if (connections->options.compat_38) {
        watch_keep_one_mode(connections->watches);
    }
    connections->role = *role;
    connections->now_us = role->now_us;
    connections->zxid = role->zxid;
    connections->serving = true;
    connections_report_locked_nodes(connections, fx);
    if (connections->failover.active) {
        conn_keep_end(connections, fx);
    }
    return ERR_OK;
}

void connections_set_outstanding(struct connections *connections, uint32_t outstanding_max,
                                 uint64_t request_bytes_max)
{
    connections->options.outstanding_max = outstanding_max;
    connections->options.request_bytes_max = request_bytes_max;
}

void connections_drop_all(struct connections *connections, enum reason why, struct fx *fx)
{
    connections_failover_end(connections);
    while (!list_empty(&connections->table.all)) {
        struct connection *connection =
            LIST_ITEM(connections->table.all.next, struct connection, link);

        conn_close(connections, connection, why, !connection->failover.held_uncommitted, fx);
    }
    ENSURE(connections->table.count == 0);
    connections_submitted_clear(connections);
    connections_listing_abandon(connections);
    connections_reap(connections);
    connections->serving = false;
}

void connections_begin_step(struct connections *connections, uint64_t now_us)
{
    connections->now_us = now_us;
    connections->work.spent = 0;
}

void connections_on_time(struct connections *connections, const struct input *in, struct fx *fx)
{
    bool wanted = connections_want_confirmation(connections);

    connections->now_us = in->mono_us;
    if (connections->leases.check_us != WAKE_NEVER) {
        connections_check_leases(connections, fx);
    }
    connections_take_turns(connections, in, fx);
    if (connections->failover.active) {
        connections_work_set_wake(connections, fx);
        return;
    }
    connections_check_waiting(connections, fx);
    if (connections_has_request(connections) ||
        (connections_want_confirmation(connections) && !wanted)) {
        fx_wake(fx, in->mono_us); /* the owner has finished its work for this step */
    }
    connections_check_idle(connections, fx);
    connections_work_set_wake(connections, fx);
}

static uint64_t connections_count_deleted(const struct tree_result *result)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < result->trigger_count; i++) {
        count += result->triggers[i].event == EVENT_DELETED ? 1u : 0u;
    }
    return count;
}

static void connections_close_session(struct connections *connections,
                                      const struct connections_applied *applied, struct fx *fx)
{
    const struct txn_header *header = &applied->txn->header;
    const bool has_expired_elsewhere = header->cxid == 0 && connections->role.tracker == NULL;
    struct connection *connection;

    fx_trace(fx, TRACE_SESSION_CLOSED, (uint64_t)header->client_id,
             connections_count_deleted(applied->result), (uint64_t)header->zxid,
             has_expired_elsewhere ? connections_find_host(connections, header->client_id)
                                   : wire_empty());
    if (connections->role.tracker != NULL) {
        session_tracker_remove(connections->role.tracker, header->client_id);
    }
    if (connections->role.locals != NULL) {
        session_tracker_remove(connections->role.locals, header->client_id);
    }
    connections_answer_applied(connections, applied, fx);
    connection = connections_find_session(connections, header->client_id);
    /* Expired, or closed through another server. Its own close may still wait for a sync ahead. */
    if (connection != NULL && connection->phase != CONN_LEAVING) {
        conn_close(connections, connection, REASON_SESSION_ENDED, true, fx);
    }
}

void connections_on_applied(struct connections *connections,
                            const struct connections_applied *applied, struct fx *fx)
{
    const struct txn_header *header = &applied->txn->header;
    struct connection *own;

    ENSURE(connections->serving || connections->failover.active);
    if (connections->failover.active) {
        if (header->zxid <= connections->zxid) {
            return; /* replayed from disk: clients have already seen it */
        }
        connections->role.tree = applied->tree;
    }
    connections_reap(connections);
    connections->now_us = applied->now_us;
    connections->zxid = header->zxid;
    own = connections_find_session(connections, header->client_id);
    if (own != NULL) {
        conn_lease_applied(connections, own, header->type);
    }
    connections_fire(connections, applied, fx);
    if (fx->failed) {
        return;
    }
    switch (header->type) {
    case OP_CREATE_SESSION:
        session_ids_seen(connections->role.ids, header->client_id);
        connections_answer_session(connections, applied, fx);
        break;
    case OP_CLOSE_SESSION:
        connections_audit_closed(connections, applied, fx);
        connections_close_session(connections, applied, fx);
        break;
    case OP_ERROR:
        if (applied->txn->error == SESSION_MOVE_CODE) {
            connections_moved(connections, header, fx);
            break;
        }
        connections_answer_session(connections, applied, fx);
        connections_answer_applied(connections, applied, fx);
        break;
    default:
        connections_answer_applied(connections, applied, fx);
        break;
    }
    connections_resume_load(connections, fx);
}
