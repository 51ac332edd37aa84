/* connections_login.c - SASL logins on the client port (op 102).
 *
 * A connection gets one login, as in Apache, and so one guess at a password. While the driver works
 * on a Kerberos step, the server does not read from the connection. Requests that follow the token
 * therefore see its outcome, and the replies keep their order.
 *
 * Source: Apache ZooKeeperServer.processSasl. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/connections/connections_internal.h"
#include "protocol/sasl/sasl_rules.h"

#define LOGIN_REPORT_MAX 1600u
#define LOGIN_NAME_SHOWN 128u

/* Connection numbers are reused, serials are not. Tags with the top bit belong to other ports. */
static uint64_t login_tag(const struct connection *connection)
{
    return (connection->serial & INT32_MAX) << 32 | connection->conn;
}

static void login_reply(struct connections *connections, struct connection *connection,
                        int32_t code, const struct sasl_result *result, struct fx *fx)
{
    struct bytes *out = fx_out(fx);
    struct wire_reply_header header = {.xid = connection->login.xid, .err = code};
    size_t frame = wire_frame_begin(out);

    wire_reply_header_encode(out, &header);
    if (result->has_token) {
        bytes_buffer(out, result->token);
    } else {
        bytes_buffer_null(out);
    }
    wire_frame_end(out, frame);
    if (code != ZK_OK) {
        conn_set_phase(connection, CONN_LEAVING);
    }
    conn_reply(connections, connection, bytes_span(out), code != ZK_OK, fx);
}

static void login_report(struct connections *connections, const struct connection *connection,
                         const struct sasl_result *result, bool stays, struct fx *fx)
{
    char buffer[LOGIN_REPORT_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (result->name.len > 0) {
        text_str(&text, "as \"");
        text_quoted(&text, span_make(result->name.at, MIN(result->name.len, LOGIN_NAME_SHOWN)));
        text_str(&text, "\": ");
    }
    sasl_failure_print(result, &text);
    text_str(&text, stays ? "; its connection stays open without this login" : "");
    conn_turn_away(connections, connection, AWAY_LOGIN, result->failure,
                   span_make(buffer, text.len), fx);
}

static void login_fail(struct connections *connections, struct connection *connection,
                       const struct sasl_result *result, struct fx *fx)
{
    bool required = conn_auth_is_enforced(connections, "sasl");
    bool temporary = sasl_failure_is_temporary(result->failure);
    bool stays = connections->options.config->allow_failed_sasl && !required && !temporary;

    ENSURE(!result->has_token);
    login_report(connections, connection, result, stays, fx);
    if (temporary) { /* clients give up after AUTHFAILED, but reconnect after this */
        conn_refuse(connections, connection, REASON_CLIENT_REJECTED, fx);
        return;
    }
    if (connections->options.metrics != NULL) {
        connections->options.metrics->auth_failed++;
    }
    login_reply(connections, connection,
                stays      ? ZK_OK
                : required ? ZK_SESSIONCLOSEDREQUIRESASLAUTH
                           : ZK_AUTHFAILED,
                result, fx);
}

/* Give the connection its identity, or turn `result` into a failure. */
static void login_admit(struct connections *connections, struct connection *connection,
                        struct sasl_result *result, struct fx *fx)
{
    const struct config *config = connections->options.config;
    const struct sasl_mapping mapping = {.principal = result->name,
                                         .default_realm = result->realm,
                                         .drop_host = config->kerberos_drop_host,
                                         .drop_realm = config->kerberos_drop_realm};
    struct sasl_result refusal = {.status = SASL_FAILED, .name = result->name};
    const char *why = "";
    struct bytes name;
    bool is_super;
    enum err err;

    bytes_init(&name, connections->mem);
    err = sasl_rules_map(config->sasl.rules, &mapping, &name, &why);
    is_super = err == ERR_OK && config_is_super_user(config, bytes_span(&name));
    if (err != ERR_OK) {
        refusal.failure = err == ERR_MEMORY ? SASL_FAILURE_BUSY : SASL_FAILURE_UNMAPPED;
        refusal.detail = span_text(why);
        *result = refusal;
    } else if (conn_auth_add_sasl(connections, connection, bytes_span(&name), is_super) != ERR_OK) {
        refusal.failure = SASL_FAILURE_BUSY; /* closes it, so a half-added identity is not used */
        *result = refusal;
    } else {
        metrics_count(connections->options.metrics, METRIC_SASL_LOGINS, 1);
        fx_trace(fx, TRACE_LOGGED_IN, (uint64_t)connection->session.id,
                 config->sasl.server.mechanism, is_super, bytes_span(&name));
    }
    bytes_drop(&name);
}

static void login_answer(struct connections *connections, struct connection *connection,
                         struct sasl_result result, struct fx *fx)
{
    ENSURE(connection->phase == CONN_OPEN);
    ENSURE(!connections->failover.active);
    if (result.status == SASL_PENDING) {
        connection->login.phase = LOGIN_PENDING;
        conn_stall(connection, STALL_LOGIN, fx);
        return;
    }
    if (result.status == SASL_DONE) {
        login_admit(connections, connection, &result, fx);
    }
    if (result.status == SASL_FAILED) {
        login_fail(connections, connection, &result, fx);
    } else {
        login_reply(connections, connection, ZK_OK, &result, fx);
    }
    connection->login.phase = result.status == SASL_SEND ? LOGIN_OPEN : LOGIN_OVER;
    if (connection->login.phase == LOGIN_OVER) {
        sasl_drop(connection->login.steps);
        connection->login.steps = NULL;
    }
}

bool conn_login_is_open(const struct connections *connections, const struct connection *connection)
{
    return connections_accept_logins(connections) && connection->login.phase == LOGIN_OPEN;
}

static struct sasl_result login_step(struct connections *connections, struct connection *connection,
                                     struct span token, struct fx *fx)
{
    const struct sasl_options options = {.role = SASL_ACCEPTOR,
                                         .port = SASL_CLIENT_PORT,
                                         .credentials = &connections->options.config->sasl.server,
                                         .tag = login_tag(connection),
                                         .seed = connections->seed,
                                         .now_us = connections->now_us};

    if (connection->login.phase == LOGIN_OVER) {
        return (struct sasl_result){.status = SASL_FAILED, .failure = SASL_FAILURE_REPEATED};
    }
    if (connection->login.steps == NULL) {
        connection->login.steps = sasl_make(connections->mem, &options);
    }
    if (connection->login.steps == NULL) {
        return (struct sasl_result){.status = SASL_FAILED, .failure = SASL_FAILURE_BUSY};
    }
    return sasl_step(connection->login.steps, token, fx);
}

void conn_login(struct connections *connections, struct connection *connection,
                const struct wire_request_header *header, struct span record, struct fx *fx)
{
    const struct sasl_result unconfigured = {.status = SASL_FAILED,
                                             .failure = SASL_FAILURE_NO_SECTION};
    struct wire_request op;

    ENSURE(connection->login.phase == LOGIN_OPEN || connection->login.phase == LOGIN_OVER);
    connection->login.xid = header->xid;
    if (!connections_accept_logins(connections)) { /* Apache answers a null token */
        login_report(connections, connection, &unconfigured, true, fx);
        login_reply(connections, connection, ZK_OK, &unconfigured, fx);
    } else if (wire_request_decode(OP_SASL, record, &op) != ERR_OK) {
        conn_turn_away(connections, connection, AWAY_MALFORMED, 0, wire_empty(), fx);
        conn_refuse(connections, connection, REASON_CLIENT_MALFORMED, fx);
    } else {
        login_answer(connections, connection, login_step(connections, connection, op.data, fx), fx);
    }
}

void conn_login_resume(struct connections *connections, struct connection *connection,
                       struct fx *fx)
{
    if (connection->login.phase == LOGIN_RESPONDED && connection->phase == CONN_OPEN) {
        login_answer(connections, connection, sasl_last_result(connection->login.steps), fx);
        conn_resume(connection, STALL_LOGIN, fx);
    }
}

void connections_on_login_step(struct connections *connections, const struct input *in,
                               struct fx *fx)
{
    struct connection *connection;
    uint64_t tag;

    if (!sasl_response_tag(in, &tag)) {
        return;
    }
    connection = map_find(&connections->table.by_conn, tag & UINT32_MAX);
    if (connection == NULL || tag != login_tag(connection) ||
        connection->login.phase != LOGIN_PENDING) {
        return;
    }
    connections->now_us = in->mono_us;
    (void)sasl_resume(connection->login.steps, in);
    connection->login.phase = LOGIN_RESPONDED;
    if (!connections->failover.active) { /* otherwise queued reads would have no tree */
        conn_login_resume(connections, connection, fx);
    }
}

void connections_report_locked_nodes(struct connections *connections, struct fx *fx)
{
    uint64_t count;

    if (connections->sasl_acls_counted || connections_accept_logins(connections)) {
        return;
    }
    connections->sasl_acls_counted = true;
    count = tree_count_acl_scheme(connections->role.tree, "sasl");
    if (count > 0) {
        fx_trace(fx, TRACE_SASL_ACLS, count, 0, 0, wire_empty());
    }
}
