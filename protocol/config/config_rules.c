#include "protocol/config/config_rules.h"

#include "base/codec/sums.h"
#include "base/text.h"
#include "protocol/config/budget.h"

/* A quarter of the memory that this process may use, as the driver has put it into the
 * configuration. */
static int64_t config_buffer_bytes(const struct config *config)
{
    uint64_t memory;

    if (text_parse_u64(config_other(config, "terrarium.fact.memory"), &memory) != ERR_OK) {
        return BUDGET_UNTOLD;
    }
    memory /= 4;
    return memory < BUDGET_LEAST  ? BUDGET_LEAST
           : memory > BUDGET_MOST ? BUDGET_MOST
                                  : (int64_t)memory;
}

/* The driver reports a limit only if it is below the machine's memory. */
static int64_t config_tree_bytes(const struct config *config)
{
    int64_t memory;

    if (text_parse_i64(config_other(config, "terrarium.fact.memory.limit"), &memory) != ERR_OK ||
        memory <= 0) {
        return 0;
    }
    return budget_tree(config, memory);
}

/* Has the operator asked for an admin port that other hosts can reach? admin.enableServer=true is
 * how Apache 3.10 opens it, and the other settings have no purpose on loopback. */
static bool config_opens_admin(const struct config *config)
{
    bool enabled = config->has_admin_enabled && config->admin_enabled;
    bool certified = config->admin_force_tls && config->admin_client_auth;

    return enabled || certified || config->admin_remote.len > 0;
}

void config_resolve(struct config *config)
{
    if (config->buffer_bytes == 0) {
        config->buffer_bytes = config_buffer_bytes(config);
    }
    if (config->buffer_bytes < BUDGET_SET_LEAST) {
        config->buffer_bytes = BUDGET_SET_LEAST;
    }
    if (config->tree_bytes_max == 0) {
        config->tree_bytes_max = config_tree_bytes(config);
    }
    if (config->min_session_ms == -1) {
        config->min_session_ms = 2 * config->tick_ms;
    }
    if (config->max_session_ms == -1) {
        config->max_session_ms = 20 * config->tick_ms;
    }
    if (config->connect_ticks == 0) {
        config->connect_ticks = config->init_ticks;
    }
    if (config->frame_extra == -1) {
        config->frame_extra = config->frame_max;
    }
    if (config->frame_extra < 1024) {
        config->frame_extra = 1024;
    }
    if (!config->has_multi_read_bytes &&
        config->multi_read_bytes < BUDGET_MULTI_READ_FRAMES * config->frame_max) {
        config->multi_read_bytes = BUDGET_MULTI_READ_FRAMES * config->frame_max;
    }
    if (config->write_queue_poll_ms == -1) {
        config->write_queue_poll_ms = config->flush_delay_ms / 3;
    }
    if (config->purge_retain < 3) {
        config->purge_retain = 3;
    }
    if (config->purge_hours > 0) {
        config->purge_ms = config->purge_hours * 3600000;
    }
    if (config->snap_count < 2) {
        config->snap_count = 2;
    }
    if (config->client_conns_per_host_max < 0) {
        config->client_conns_per_host_max = 0;
    }
    if (config->notification_max_ms < config->notification_min_ms) {
        config->notification_max_ms = config->notification_min_ms;
    }
    if (config->log_dir.len == 0) {
        config->log_dir = config->data_dir;
    }
    if (!config->has_admin_address && config_opens_admin(config)) {
        config->admin_address = span_text("0.0.0.0");
    }
    if (config->require_client_sasl) { /* it overrides enforce.auth.*: AuthenticationHelper */
        config->enforced_auth_schemes = span_text("sasl");
    }
    config->standalone = !config->has_membership ||
                         (config->standalone_enabled && config->membership.voter_count <= 1);
}

enum err config_complain(struct config_error *error, enum err err, const char *key, const char *why)
{
    config_error_set(error, 0, span_text(key), why, span_make(NULL, 0));
    return err;
}

/* Templates leave the address of an unused port empty. */
static bool config_names_address(struct span address)
{
    return address.len > 0 && !config_address_was_empty(address);
}

enum err config_check_pairs(const struct config *config, struct config_error *error)
{
    enum sums_digest digest;

    if (config->data_dir.len == 0 && config->own_id < 0) {
        return config_complain(error, ERR_MISSING, "dataDir", "is not set");
    }
    if (config->client_port == 0 && config_names_address(config->client_address)) {
        return config_complain(error, ERR_MISSING, "clientPort",
                               "is not set, but clientPortAddress is");
    }
    if (config->secure_client_port == 0 && config_names_address(config->secure_client_address)) {
        return config_complain(error, ERR_MISSING, "secureClientPort",
                               "is not set, but secureClientPortAddress is");
    }
    if (config->min_session_ms > config->max_session_ms) {
        return config_complain(error, ERR_RANGE, "minSessionTimeout",
                               "is larger than maxSessionTimeout");
    }
    if (config->enforce_auth && config->enforced_auth_schemes.len == 0) {
        return config_complain(error, ERR_MISSING, "enforce.auth.schemes",
                               "is not set, but enforce.auth.enabled is");
    }
    if (!sums_digest_find(config->digest_algorithm, &digest)) {
        return config_complain(
            error, ERR_FORMAT, "DigestAuthenticationProvider.digestAlg",
            "is not a supported digest algorithm (SHA-1, SHA-256, SHA-512, ...)");
    }
    if (config->sasl_server_required && !config->sasl_learner_required) {
        return config_complain(error, ERR_FORMAT, "quorum.auth.learnerRequireSasl",
                               "must be true when quorum.auth.serverRequireSasl is true");
    }
    if (config->sasl_learner_required && !config->sasl_enabled) {
        return config_complain(error, ERR_FORMAT, "quorum.auth.enableSasl",
                               "must be true when quorum.auth.learnerRequireSasl is true");
    }
    return ERR_OK;
}

enum err config_check_membership(const struct config *config, struct config_error *error)
{
    const struct membership *membership = &config->membership;
    bool has_observers = membership->count > membership->voter_count;

    if (!config->has_membership) {
        return config->standalone_enabled || config->dynamic_file.len > 0
                   ? ERR_OK
                   : config_complain(error, ERR_MISSING, "standaloneEnabled",
                                     "is false, but there is no server line");
    }
    if (membership->voter_count == 0) {
        return config_complain(error, ERR_FORMAT, "server", "there are no participants");
    }
    if (config->standalone && has_observers) {
        return config_complain(error, ERR_FORMAT, "server",
                               "an ensemble with observers needs more than one participant");
    }
    for (uint32_t i = 0; i < membership->count; i++) {
        if (membership->members[i].address_count > 1 && !config->multi_address) {
            config_error_set(error, 0, span_text("server"),
                             "a line with several addresses needs multiAddress.enabled=true",
                             membership->members[i].line);
            return ERR_FORMAT;
        }
    }
    return ERR_OK;
}

/* The server may have been removed and be about to rejoin: NAME.dynamic.next may list it
 * (members.h). */
static bool config_may_be_unlisted(const struct config *config)
{
    return config->reconfig_enabled && config->dynamic_file.len > 0;
}

enum err config_check(const struct config *config, struct config_error *error)
{
    if (config->snapshot_compression.len > 0 && !config_packs_snapshots(config)) {
        return config_complain(error, ERR_FORMAT, "snapshot.compression.method",
                               "must be gz, snappy, or empty");
    }
    if (config->standalone) {
        return ERR_OK;
    }
    if (config->sasl_learner_required && config->sasl.jaas == NULL) {
        return config_complain(error, ERR_MISSING, "quorum.auth.learnerRequireSasl",
                               "needs a JAAS file: set " CONFIG_JAAS_FILE_KEY);
    }
    if (config->init_ticks == 0) {
        return config_complain(error, ERR_MISSING, "initLimit", "is not set");
    }
    if (config->sync_ticks == 0) {
        return config_complain(error, ERR_MISSING, "syncLimit", "is not set");
    }
    if (config->own_id < 0) {
        return config_complain(error, ERR_MISSING, "myid", "is not set");
    }
    if (config->extended_types && config->own_id > 254) { /* EphemeralType.validateServerId */
        return config_complain(error, ERR_RANGE, "extendedTypesEnabled",
                               "needs a server id up to 254, because the owner of a TTL node looks "
                               "like a session of server 255");
    }
    return config_may_be_unlisted(config) ||
                   membership_find(&config->membership, config->own_id) != NULL
               ? ERR_OK
               : config_complain(error, ERR_MISSING, "myid", "does not match any server line");
}
