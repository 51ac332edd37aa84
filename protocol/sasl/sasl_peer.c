#include "protocol/sasl/sasl_peer.h"

#include "base/ascii.h"
#include "base/ensure.h"
#include "protocol/wire/wire_quorum.h"

bool sasl_peer_begin(struct sasl_peer *peer, struct mem *mem, uint32_t conn,
                     const struct sasl_options *options)
{
    bool kerberos = options->credentials->mechanism == SASL_GSSAPI;

    *peer = (struct sasl_peer){.login = sasl_make(mem, options),
                               .conn = conn,
                               .role = options->role,
                               .token_max = kerberos ? SASL_TOKEN_MAX : SASL_PEER_DIGEST_MAX};
    return peer->login != NULL;
}

void sasl_peer_drop(struct sasl_peer *peer)
{
    sasl_drop(peer->login);
    peer->login = NULL;
}

/* ---- packets ---- */

static void peer_send(const struct sasl_peer *peer, struct fx *fx, enum wire_auth_status status,
                      struct span token)
{
    struct bytes *out = fx_out(fx);

    bytes_raw(out, peer->greeting.at, peer->greeting.len);
    wire_auth_put(out, &(struct wire_auth){.status = status, .token = token});
    if (out->failed) {
        fx->failed = true;
        return;
    }
    fx_send(fx, peer->conn, bytes_span(out));
}

static struct sasl_peer_result peer_failure(enum reason why)
{
    return (struct sasl_peer_result){.status = SASL_PEER_FAILED, .why = why};
}

/* Act on a step of the mechanism. */
static struct sasl_peer_result peer_continue(struct sasl_peer *peer, struct fx *fx,
                                             struct sasl_result step)
{
    peer->pending = step.status == SASL_PENDING;
    if (step.status == SASL_FAILED) {
        return (struct sasl_peer_result){SASL_PEER_FAILED, REASON_LOGIN_FAILED, step};
    }
    if (step.status == SASL_DONE && peer->role == SASL_ACCEPTOR) {
        return (struct sasl_peer_result){SASL_PEER_PROVED, REASON_NONE, step};
    }
    if (!peer->pending) {
        /* Apache's initiator refuses a null token, so an empty one is sent as such. */
        peer_send(peer, fx, WIRE_AUTH_IN_PROGRESS,
                  step.has_token && step.token.len > 0 ? step.token : span_text(""));
        peer->greeting = span_make(NULL, 0);
        peer->proved = step.status == SASL_DONE;
    }
    return (struct sasl_peer_result){.status = SASL_PEER_WAITING};
}

struct sasl_peer_result sasl_peer_start(struct sasl_peer *peer, struct fx *fx, struct span greeting)
{
    ENSURE(peer->role == SASL_INITIATOR);
    peer->greeting = greeting;
    return peer_continue(peer, fx, sasl_step(peer->login, span_text(""), fx));
}

/* Anyone can send SUCCESS, so it counts only with the mechanism's proof. */
static struct sasl_peer_result peer_on_success(struct sasl_peer *peer, struct fx *fx,
                                               struct span token)
{
    if (!peer->proved && sasl_step(peer->login, token, fx).status != SASL_DONE) {
        return (struct sasl_peer_result){
            SASL_PEER_FAILED,
            REASON_LOGIN_FAILED,
            {.status = SASL_FAILED, .failure = SASL_FAILURE_WRONG_PROOF}};
    }
    return (struct sasl_peer_result){.status = SASL_PEER_PROVED};
}

struct sasl_peer_result sasl_peer_on_bytes(struct sasl_peer *peer, struct fx *fx,
                                           struct span *input)
{
    struct wire_auth packet;
    size_t used;
    enum err err = wire_auth_next(*input, peer->token_max, &packet, &used);

    /* The two sides take turns. Bytes out of turn would pile up in the driver. */
    if ((peer->pending && input->len > 0) || (err != ERR_OK && err != ERR_SHORT)) {
        return peer_failure(REASON_LOGIN_MALFORMED);
    }
    if (err == ERR_SHORT) {
        return (struct sasl_peer_result){.status = SASL_PEER_WAITING};
    }
    *input = span_make(input->at + used, input->len - used);
    if (peer->role == SASL_INITIATOR && packet.status == WIRE_AUTH_ERROR) {
        return peer_failure(REASON_LOGIN_REJECTED);
    }
    if (peer->role == SASL_INITIATOR && packet.status == WIRE_AUTH_SUCCESS) {
        return peer_on_success(peer, fx, packet.token);
    }
    if (peer->proved || packet.status != WIRE_AUTH_IN_PROGRESS) {
        return peer_failure(REASON_LOGIN_MALFORMED);
    }
    return peer_continue(peer, fx, sasl_step(peer->login, packet.token, fx));
}

struct sasl_peer_result sasl_peer_resume(struct sasl_peer *peer, struct fx *fx,
                                         const struct input *in)
{
    ENSURE(peer->pending);
    return peer_continue(peer, fx, sasl_resume(peer->login, in));
}

void sasl_peer_accept(const struct sasl_peer *peer, struct fx *fx, const struct sasl_result *step)
{
    ENSURE(peer->role == SASL_ACCEPTOR);
    ENSURE(step->status == SASL_DONE);
    peer_send(peer, fx, WIRE_AUTH_SUCCESS, step->has_token ? step->token : wire_null());
}

void sasl_peer_reject(const struct sasl_peer *peer, struct fx *fx)
{
    ENSURE(peer->role == SASL_ACCEPTOR);
    peer_send(peer, fx, WIRE_AUTH_ERROR, span_text(""));
}

/* ---- principals ---- */

/* The index of the first slash or at sign from `from` on, or the length. */
static size_t peer_separator(struct span principal, size_t from)
{
    while (from < principal.len && principal.at[from] != '/' && principal.at[from] != '@') {
        from++;
    }
    return from;
}

/* The host of service/host or service/host@REALM; empty for every other form. */
static struct span peer_host(struct span principal)
{
    size_t slash = peer_separator(principal, 0);
    size_t end;

    if (slash == 0 || slash == principal.len || principal.at[slash] != '/') {
        return span_text("");
    }
    end = peer_separator(principal, slash + 1);
    if (end < principal.len &&
        (principal.at[end] != '@' || peer_separator(principal, end + 1) < principal.len)) {
        return span_text("");
    }
    return span_make(principal.at + slash + 1, end - slash - 1);
}

void sasl_peer_target(struct span pattern, struct span host, struct text *principal)
{
    struct span mark = peer_host(pattern);
    size_t before;

    if (!span_is(mark, "_HOST")) {
        text_span(principal, pattern);
        return;
    }
    before = (size_t)(mark.at - pattern.at);
    text_span(principal, span_make(pattern.at, before));
    for (size_t i = 0; i < host.len; i++) {
        text_char(principal, (char)ascii_lower(host.at[i]));
    }
    text_span(principal, span_make(mark.at + mark.len, pattern.len - before - mark.len));
}

bool sasl_peer_is_of_host(struct span principal, struct span host)
{
    struct span own = peer_host(principal);
    size_t same = 0;

    /* A backslash would turn a separator into a part of a name. */
    for (size_t i = 0; i < principal.len; i++) {
        if (principal.at[i] == '\\') {
            return false;
        }
    }
    if (own.len == 0 || own.len != host.len || own.at + own.len == principal.at + principal.len) {
        return false;
    }
    while (same < own.len && own.at[same] == ascii_lower(host.at[same])) {
        same++;
    }
    return same == own.len || span_equal(own, host);
}
