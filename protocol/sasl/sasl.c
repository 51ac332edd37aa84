#include "protocol/sasl/sasl.h"

#include "base/ensure.h"
#include "protocol/sasl/sasl_login.h"

struct sasl_login *sasl_make(struct mem *mem, const struct sasl_options *options)
{
    struct sasl_login *login = mem_get_zero(mem, sizeof(*login));

    ENSURE(options->credentials->mechanism != SASL_NONE);
    if (login == NULL) {
        return NULL;
    }
    login->mem = mem;
    login->options = *options;
    login->status = SASL_SEND;
    bytes_init(&login->target, mem);
    bytes_init(&login->token, mem);
    bytes_init(&login->name, mem);
    bytes_init(&login->authorization, mem);
    bytes_init(&login->detail, mem);
    bytes_init(&login->gssapi.state, mem);
    bytes_init(&login->gssapi.realm, mem);
    bytes_raw(&login->target, options->target.at, options->target.len);
    if (login->target.failed) {
        bytes_drop(&login->target);
        mem_put(mem, login, sizeof(*login));
        return NULL;
    }
    login->options.target = bytes_span(&login->target);
    return login;
}

void sasl_drop(struct sasl_login *login)
{
    if (login == NULL) {
        return;
    }
    bytes_drop(&login->gssapi.state);
    bytes_drop(&login->gssapi.realm);
    bytes_drop(&login->target);
    bytes_drop(&login->token);
    bytes_drop(&login->name);
    bytes_drop(&login->authorization);
    bytes_drop(&login->detail);
    mem_put(login->mem, login, sizeof(*login));
}

/* The rules for a proven name that hold for every mechanism. */
static enum sasl_status sasl_check_name(struct sasl_login *login)
{
    struct span name = bytes_span(&login->name);
    struct span wanted = bytes_span(&login->authorization);

    if (name.len == 0) {
        return sasl_fail(login, SASL_FAILURE_MALFORMED, "the name is empty");
    }
    if (name.len > SASL_NAME_MAX) {
        return sasl_fail(login, SASL_FAILURE_TOO_LONG, "the name has more than 1024 bytes");
    }
    if (login->options.port == SASL_QUORUM_PORT && wanted.len > 0 && !span_equal(wanted, name)) {
        return sasl_fail(login, SASL_FAILURE_AUTHORIZATION, "");
    }
    return SASL_DONE;
}

struct sasl_result sasl_last_result(const struct sasl_login *login)
{
    const enum sasl_status status = login->status;
    struct sasl_result result = {.status = status, .failure = SASL_FAILURE_OK};

    if (status == SASL_SEND || (status == SASL_DONE && login->has_token)) {
        result.has_token = true;
        result.token = bytes_span(&login->token);
    }
    if (status == SASL_DONE || status == SASL_FAILED) {
        result.name = bytes_span(&login->name);
        result.realm = bytes_span(&login->gssapi.realm);
    }
    if (status == SASL_FAILED) {
        ENSURE(login->failure != SASL_FAILURE_OK);
        result.failure = login->failure;
        result.detail = bytes_span(&login->detail);
    }
    return result;
}

static struct sasl_result sasl_conclude(struct sasl_login *login, enum sasl_status status)
{
    if (login->token.failed || login->name.failed || login->authorization.failed ||
        login->gssapi.state.failed || login->gssapi.realm.failed) {
        status = sasl_fail(login, SASL_FAILURE_BUSY, "");
    } else if (status == SASL_DONE && login->options.role == SASL_ACCEPTOR) {
        status = sasl_check_name(login);
    }
    login->status = status;
    return sasl_last_result(login);
}

static void sasl_clear(struct sasl_login *login)
{
    bytes_clear(&login->token);
    bytes_clear(&login->detail);
    login->has_token = false;
}

struct sasl_result sasl_step(struct sasl_login *login, struct span token, struct fx *fx)
{
    enum sasl_status status;

    ENSURE(login->status != SASL_PENDING);
    sasl_clear(login);
    if (login->status != SASL_SEND) {
        status = sasl_fail(login, SASL_FAILURE_MALFORMED, "a token follows the end of the login");
    } else if (token.len > SASL_TOKEN_MAX) {
        status = sasl_fail(login, SASL_FAILURE_TOO_LONG, "a token has more than 65536 bytes");
    } else if (++login->steps > SASL_STEPS_MAX) {
        status = sasl_fail(login, SASL_FAILURE_TOO_LONG, "the login has more than 6 steps");
    } else if (login->options.credentials->mechanism == SASL_GSSAPI) {
        status = sasl_gssapi_step(login, token, fx);
    } else {
        status = sasl_digest_step(login, token);
    }
    return sasl_conclude(login, status);
}

struct sasl_result sasl_resume(struct sasl_login *login, const struct input *in)
{
    ENSURE(login->status == SASL_PENDING);
    sasl_clear(login);
    return sasl_conclude(login, sasl_gssapi_resume(login, in));
}

bool sasl_failure_is_temporary(enum sasl_failure failure)
{
    return failure == SASL_FAILURE_UNAVAILABLE || failure == SASL_FAILURE_BUSY;
}

void sasl_failure_print(const struct sasl_result *result, struct text *out)
{
    bool explained = result->failure == SASL_FAILURE_KERBEROS ||
                     result->failure == SASL_FAILURE_UNUSABLE ||
                     result->failure == SASL_FAILURE_UNAVAILABLE;

    if (!explained || result->detail.len == 0) {
        text_str(out, sasl_failure_text(result->failure));
    }
    if (result->detail.len > 0) {
        text_str(out, explained ? "" : " (");
        text_span(out, result->detail);
        text_str(out, explained ? "" : ")");
    }
}

const char *sasl_mechanism_name(enum sasl_mechanism mechanism)
{
    switch (mechanism) {
    case SASL_NONE:
        return "none";
    case SASL_DIGEST_MD5:
        return "DIGEST-MD5";
    case SASL_GSSAPI:
        return "GSSAPI";
    }
    UNREACHABLE();
}

const char *sasl_failure_text(enum sasl_failure failure)
{
    static const char *const texts[] = {
#define X(name, text) text,
        SASL_FAILURE_MAP(X)
#undef X
    };

    ENSURE(failure < SASL_FAILURE_COUNT);
    return texts[failure];
}
