/* client_login.c - the SASL login of a connection. Each token travels in a request of op 102 with
 * an ordinary xid. The server responds at once, so its reply may overtake those of earlier ops. */
#include "protocol/client/client_login.h"

#include "base/ensure.h"
#include "protocol/client/client_state.h"

const char *client_get_login_failure(const void *self)
{
    return ((const struct client *)self)->login.failure;
}

bool client_login_is_wanted(const struct client *client)
{
    return client->config.credentials.login.credentials.mechanism != SASL_NONE;
}

void client_login_stop(struct client *client)
{
    sasl_drop(client->login.exchange);
    client_credentials_drop(&client->login.replaced, client->mem);
    client->login.exchange = NULL;
    client->login.xid = 0;
    client->login.accepts = false;
}

void client_login_answer(struct client *client, struct fx *fx, int32_t code)
{
    const struct client_answer refusal = {.code = code, .zxid = -1, .op = CLIENT_OP_LOGIN};

    if (!client->login.waiting) {
        return;
    }
    client->login.waiting = false;
    if (code == ZK_OK) {
        client_answer_ok(fx, client->login.tag, &(struct wire_reply){.type = CLIENT_OP_LOGIN}, -1,
                         wire_empty());
    } else {
        client_answer_fail(fx, client->login.tag, &refusal, wire_empty());
    }
}

/* ---- failures ---- */

static void login_explain(struct client *client, const char *cause, const char *detail)
{
    struct text text;

    text_init(&text, client->login.failure, sizeof client->login.failure);
    text_str(&text, cause);
    text_str(&text, detail);
}

/* Send what has waited for the login. */
static void login_release(struct client *client, struct fx *fx)
{
    if (client->phase == CLIENT_PHASE_LOGGING_IN) {
        client_ready(client, fx);
    } else {
        client_send_auths(client, fx);
        client_send_waiting(client, fx);
    }
}

static void login_refused(struct client *client, struct fx *fx)
{
    if (!client->config.persists) {
        client_end_session(client, fx, CLIENT_CLOSED, ZK_AUTHFAILED);
        return;
    }
    client_login_stop(client);
    client_credentials_drop(&client->config.credentials, client->mem);
    client_login_answer(client, fx, ZK_AUTHFAILED);
    login_release(client, fx);
}

static void login_failed(struct client *client, struct fx *fx, const struct sasl_result *result)
{
    struct text text;

    text_init(&text, client->login.failure, sizeof client->login.failure);
    sasl_failure_print(result, &text);
    if (sasl_failure_is_temporary(result->failure)) {
        client_lost(client, fx, true);
    } else {
        login_refused(client, fx);
    }
}

void client_login_time_out(struct client *client, struct fx *fx)
{
    login_explain(client, "the login took too long: ",
                  client->login.xid != 0 ? "the server did not respond"
                                         : "check the KDC, and its address in krb5.conf");
    client_lost(client, fx, true);
}

/* A throttled server reads the token only after the earlier requests. No new request is sent during
 * a login, so their replies cannot extend it forever. */
void client_login_extend(struct client *client)
{
    if (client->login.exchange != NULL) {
        client->deadline_us = client->now_us + client->read_us;
    }
}

/* ---- the exchange ---- */

static void login_send(struct client *client, struct fx *fx, struct span token)
{
    bytes_clear(&client->scratch);
    wire_put_buffer(&client->scratch, token.len == 0 ? wire_empty() : token);
    if (client->scratch.failed) {
        fx_halt(fx, 1, span_text("out of memory"));
        return;
    }
    client->login.xid = client_take_xid(client);
    client_send(client, fx, (struct wire_request_header){.xid = client->login.xid, .type = OP_SASL},
                bytes_span(&client->scratch));
}

/* Act on the result of a step. Returns true if the login has succeeded. */
static bool login_continue(struct client *client, struct fx *fx, struct sasl_result result)
{
    switch (result.status) {
    case SASL_SEND:
        login_send(client, fx, result.token);
        return false;
    case SASL_PENDING:
        return false;
    case SASL_DONE:
        if (result.has_token) { /* the server can still refuse this token */
            client->login.accepts = true;
            login_send(client, fx, result.token);
        }
        return !result.has_token;
    case SASL_FAILED:
        login_failed(client, fx, &result);
        return false;
    }
    UNREACHABLE();
}

/* The principal of the present server, for GSSAPI. */
static void login_print_target(const struct client *client, struct text *text)
{
    const struct client_host *address = &client->config.hosts[client->host];
    struct span server = client->config.credentials.login.server;
    struct span host;
    struct span port;
    size_t len = 0;

    server = server.len == 0 ? span_text("zookeeper") : server;
    while (len < server.len && server.at[len] != '/' && server.at[len] != '@') {
        len++;
    }
    text_span(text, span_make(server.at, len));
    if (len == server.len || server.at[len] == '@') {
        (void)text_split_address(span_make(address->text, address->len), &host, &port);
        text_char(text, '/');
        for (size_t i = 0; i < host.len; i++) {
            text_char(text, (char)(host.at[i] >= 'A' && host.at[i] <= 'Z' ? host.at[i] + 'a' - 'A'
                                                                          : host.at[i]));
        }
    }
    text_span(text, span_make(server.at + len, server.len - len));
}

void client_login_begin(struct client *client, struct fx *fx)
{
    struct client_sasl *login = &client->login;
    char buffer[SASL_NAME_MAX + 1];
    struct text target;

    ENSURE(login->exchange == NULL);
    text_init(&target, buffer, sizeof buffer);
    login_print_target(client, &target);
    login->credentials = client->config.credentials.login.credentials;
    login->failure[0] = '\0';
    login->serial++;
    login->exchange =
        sasl_make(client->mem, &(struct sasl_options){
                                   .role = SASL_INITIATOR,
                                   .port = SASL_CLIENT_PORT,
                                   .credentials = &login->credentials,
                                   .target = span_make(buffer, target.len),
                                   .canonicalize = client->config.credentials.login.canonicalize,
                                   .tag = login->serial,
                                   .seed = login->seed,
                                   .now_us = client->now_us,
                               });
    client->deadline_us = client->now_us + client->read_us;
    if (login->exchange == NULL || target.cut) {
        login_failed(client, fx,
                     &(struct sasl_result){.failure = target.cut ? SASL_FAILURE_TOO_LONG
                                                                 : SASL_FAILURE_BUSY});
        return;
    }
    /* No mechanism succeeds without a token from the server. */
    (void)login_continue(client, fx, sasl_step(login->exchange, wire_empty(), fx));
}

static void login_succeeded(struct client *client, struct fx *fx)
{
    bool again = client->login.replaced.record != NULL && client_login_is_wanted(client);

    client_login_stop(client);
    if (again) { /* a server accepts one login on a connection */
        client_lost(client, fx, true);
        return;
    }
    client_login_answer(client, fx, ZK_OK);
    login_release(client, fx);
}

bool client_login_replied(struct client *client, struct fx *fx, int32_t code, struct span record)
{
    struct wire_reply reply;

    client->login.xid = 0;
    if (code != ZK_OK) {
        login_explain(
            client,
            "the server refused the login: check the credentials and the mechanism, and see the "
            "server's log for the cause; the error code is ",
            zk_code_name(code));
        login_refused(client, fx);
        return true;
    }
    if (wire_reply_decode(OP_SASL, record, &reply) != ERR_OK) {
        return false;
    }
    if (client->login.accepts ||
        login_continue(client, fx, sasl_step(client->login.exchange, reply.data, fx))) {
        login_succeeded(client, fx);
    }
    return true;
}

void client_login_resume(struct client *client, const struct input *in, struct fx *fx)
{
    struct client_sasl *login = &client->login;
    uint64_t tag;

    /* The response to an abandoned login has an older tag. */
    if (login->exchange != NULL && login->xid == 0 && sasl_response_tag(in, &tag) &&
        tag == login->serial && login_continue(client, fx, sasl_resume(login->exchange, in))) {
        login_succeeded(client, fx);
    }
}

/* ---- the ask ---- */

int32_t client_login_asked(struct client *client, struct fx *fx, uint64_t tag, struct span record)
{
    struct client_sasl *login = &client->login;
    struct client_credentials fresh = {0};
    enum err err;

    if (client->closing || login->waiting) {
        return client->closing ? ZK_SESSIONEXPIRED : ZK_BADARGUMENTS;
    }
    err = client_credentials_keep(&fresh, client->mem, record);
    if (err != ERR_OK) {
        return err == ERR_MEMORY ? ZK_SYSTEMERROR : ZK_BADARGUMENTS;
    }
    if (login->exchange != NULL && login->replaced.record == NULL) {
        login->replaced = client->config.credentials;
    } else {
        client_credentials_drop(&client->config.credentials, client->mem);
    }
    client->config.credentials = fresh;
    login->waiting = true;
    login->tag = tag;
    if (!client_login_is_wanted(client)) {
        client_login_answer(client, fx, ZK_OK);
    } else if (client->phase == CLIENT_PHASE_CONNECTED && login->exchange == NULL) {
        client_login_begin(client, fx);
    }
    return ZK_OK;
}
