/* sasl_digest.c - the mechanism DIGEST-MD5 (RFC 2831), without a security layer and without
 * subsequent authentication. Where the RFC leaves a choice, it follows Java's DigestMD5Server. */
#include "protocol/sasl/sasl_digest.h"

#include "base/codec/md5.h"
#include "base/strings.h"
#include "base/text.h"
#include "base/utf8.h"

#define DIGEST_CHALLENGE_MAX 2048u
#define DIGEST_RESPONSE_MAX  4096u
#define DIGEST_GSSAPI_START  0x60 /* the first byte of an initial GSSAPI token (RFC 2743, 3.1) */

static const char *digest_realm(const struct sasl_login *login)
{
    return login->options.port == SASL_CLIENT_PORT ? "zk-sasl-md5" : "zk-quorum-sasl-md5";
}

static const char *digest_uri(const struct sasl_login *login)
{
    return login->options.port == SASL_CLIENT_PORT ? "zookeeper/zk-sasl-md5"
                                                   : "zookeeper-quorum/zk-quorum-sasl-md5";
}

/* -- hashes -- */

static void digest_hex(struct md5 *md5, char out[SASL_HEX_LEN])
{
    uint8_t sum[MD5_LEN];

    md5_end(md5, sum);
    for (size_t i = 0; i < MD5_LEN; i++) {
        out[2 * i] = "0123456789abcdef"[sum[i] >> 4];
        out[2 * i + 1] = "0123456789abcdef"[sum[i] & 15];
    }
}

static bool digest_fits_latin1(struct span text)
{
    uint32_t code;

    for (size_t size; text.len > 0; text = span_after(text, size)) {
        size = utf8_decode(text, &code);
        if (size == 0 || code > UINT8_MAX) {
            return false;
        }
    }
    return true;
}

/* A UTF-8 text is hashed as ISO-8859-1 if that can represent it. */
static void digest_add_text(struct md5 *md5, struct span text)
{
    const bool convert = digest_fits_latin1(text);

    while (text.len > 0) {
        uint32_t code = text.at[0];

        text = span_after(text, convert ? utf8_decode(text, &code) : 1);
        md5_byte(md5, (uint8_t)code);
    }
}

static void digest_add_part(struct md5 *md5, struct span part)
{
    md5_byte(md5, ':');
    md5_add(md5, part);
}

void sasl_digest_hash(const struct directives *parts, struct span password, enum sasl_role prover,
                      char out[SASL_HEX_LEN])
{
    struct md5 md5;
    uint8_t secret[MD5_LEN];
    char a1[SASL_HEX_LEN];
    char a2[SASL_HEX_LEN];

    md5_begin(&md5);
    digest_add_text(&md5, parts->username);
    md5_byte(&md5, ':');
    digest_add_text(&md5, parts->realm);
    md5_byte(&md5, ':');
    digest_add_text(&md5, password);
    md5_end(&md5, secret);

    md5_begin(&md5);
    md5_add(&md5, span_make(secret, sizeof(secret)));
    digest_add_part(&md5, parts->nonce);
    digest_add_part(&md5, parts->cnonce);
    if (parts->authzid.at != NULL) {
        digest_add_part(&md5, parts->authzid);
    }
    digest_hex(&md5, a1);

    md5_begin(&md5);
    md5_add(&md5, span_text(prover == SASL_INITIATOR ? "AUTHENTICATE" : ""));
    digest_add_part(&md5, parts->uri);
    digest_hex(&md5, a2);

    md5_begin(&md5);
    md5_add(&md5, span_make(a1, sizeof(a1)));
    digest_add_part(&md5, parts->nonce);
    digest_add_part(&md5, span_text("00000001"));
    digest_add_part(&md5, parts->cnonce);
    digest_add_part(&md5, span_text("auth"));
    digest_add_part(&md5, span_make(a2, sizeof(a2)));
    digest_hex(&md5, out);
}

/* The time does not depend on where the two differ. */
static bool digest_matches(struct span received, const char expected[SASL_HEX_LEN])
{
    volatile uint8_t difference = 0;

    if (received.len != SASL_HEX_LEN) {
        return false;
    }
    for (size_t i = 0; i < SASL_HEX_LEN; i++) {
        difference |= received.at[i] ^ (uint8_t)expected[i];
    }
    return difference == 0;
}

/* A one-way function of the seed: the nonces of earlier logins do not reveal the next one. */
static struct span digest_make_nonce(struct sasl_login *login)
{
    const struct sasl_options *options = &login->options;

    for (size_t at = 0; at < SASL_NONCE_LEN; at += SASL_NONCE_LEN / 2) {
        const uint64_t words[] = {options->seed, options->tag,  options->now_us,
                                  options->role, options->port, at};
        struct md5 md5;
        char hex[SASL_HEX_LEN];

        md5_begin(&md5);
        md5_add(&md5, span_make(words, sizeof(words)));
        digest_hex(&md5, hex);
        memcpy(login->digest.nonce + at, hex, SASL_NONCE_LEN / 2);
    }
    return span_make(login->digest.nonce, SASL_NONCE_LEN);
}

/* -- the acceptor -- */

static enum sasl_status digest_challenge(struct sasl_login *login, struct span token)
{
    if (token.len > 0 && token.at[0] == DIGEST_GSSAPI_START) {
        return sasl_fail(login, SASL_FAILURE_MECHANISM, "the peer sent a GSSAPI token");
    }
    if (token.len > 0) {
        return sasl_fail(login, SASL_FAILURE_MALFORMED,
                         "the first token of DIGEST-MD5 must be empty");
    }
    directives_put_quoted(&login->token, "realm", span_text(digest_realm(login)));
    directives_put_quoted(&login->token, "nonce", digest_make_nonce(login));
    directives_put_word(&login->token, "charset", span_text("utf-8"));
    directives_put_word(&login->token, "algorithm", span_text("md5-sess"));
    return SASL_SEND;
}

/* Check everything but the user and the hash. Returns SASL_SEND if the response may go on. */
static enum sasl_status digest_check_form(struct sasl_login *login, const struct directives *got)
{
    uint64_t count = 1;

    if (got->username.at == NULL || got->nonce.at == NULL || got->cnonce.at == NULL ||
        got->response.at == NULL) {
        return sasl_fail(login, SASL_FAILURE_MALFORMED,
                         "the response lacks username, nonce, cnonce or response");
    }
    if (got->charset.at != NULL && !directives_is(got->charset, "utf-8")) {
        return sasl_fail(login, SASL_FAILURE_MALFORMED, "the charset is not utf-8");
    }
    if (got->more_realms || !span_is(got->realm, digest_realm(login))) {
        return sasl_fail(login, SASL_FAILURE_WRONG_SERVICE, "the realm is not the offered one");
    }
    if (!directives_is(got->uri, digest_uri(login))) {
        return sasl_fail(login, SASL_FAILURE_WRONG_SERVICE, "the digest-uri is wrong");
    }
    if (!span_equal(got->nonce, span_make(login->digest.nonce, SASL_NONCE_LEN))) {
        return sasl_fail(login, SASL_FAILURE_REPLAY, "the nonce is not that of the challenge");
    }
    if (got->nc.at != NULL && (text_parse_hex(got->nc, &count) != ERR_OK || count != 1)) {
        return sasl_fail(login, SASL_FAILURE_REPLAY, "the nonce count is not 1");
    }
    if (got->qop.at != NULL && !span_is(got->qop, "auth")) {
        return sasl_fail(login, SASL_FAILURE_LAYER, "");
    }
    return SASL_SEND;
}

static const struct sasl_user *digest_find_user(const struct sasl_credentials *credentials,
                                                struct span name)
{
    const struct sasl_user *found = NULL;

    for (uint32_t i = 0; i < credentials->user_count; i++) {
        if (span_equal(credentials->users[i].name, name)) {
            found = &credentials->users[i];
        }
    }
    return found;
}

static enum sasl_status digest_verify(struct sasl_login *login, const struct directives *got)
{
    const struct sasl_user *user = digest_find_user(login->options.credentials, got->username);
    char hash[SASL_HEX_LEN];

    bytes_raw(&login->name, got->username.at, got->username.len);
    bytes_raw(&login->authorization, got->authzid.at, got->authzid.len);
    if (digest_check_form(login, got) == SASL_FAILED) {
        return SASL_FAILED;
    }
    /* An unknown user costs the same time, so that a peer cannot find out which users exist. */
    sasl_digest_hash(got, user != NULL ? user->password : span_text(""), SASL_INITIATOR, hash);
    if (user == NULL) {
        return sasl_fail(login, SASL_FAILURE_UNKNOWN_USER, "");
    }
    if (!digest_matches(got->response, hash)) {
        return sasl_fail(login, SASL_FAILURE_WRONG_PASSWORD, "");
    }
    sasl_digest_hash(got, user->password, SASL_ACCEPTOR, hash);
    directives_put_word(&login->token, "rspauth", span_make(hash, sizeof(hash)));
    login->has_token = true;
    return SASL_DONE;
}

/* -- the initiator -- */

static enum sasl_status digest_respond(struct sasl_login *login, const struct directives *got)
{
    const struct sasl_credentials *credentials = login->options.credentials;
    struct directives parts = {.username = credentials->username,
                               .realm = got->realm,
                               .nonce = got->nonce,
                               .uri = span_text(digest_uri(login))};
    struct bytes *out = &login->token;
    char hash[SASL_HEX_LEN];

    if (got->nonce.len == 0 || !directives_is(got->algorithm, "md5-sess")) {
        return sasl_fail(login, SASL_FAILURE_MALFORMED,
                         "the challenge lacks a nonce or algorithm=md5-sess");
    }
    if (got->qop.at != NULL && !directives_lists(got->qop, "auth")) {
        return sasl_fail(login, SASL_FAILURE_LAYER, "");
    }
    parts.cnonce = digest_make_nonce(login);
    sasl_digest_hash(&parts, credentials->password, SASL_INITIATOR, hash);
    sasl_digest_hash(&parts, credentials->password, SASL_ACCEPTOR, login->digest.proof);
    if (got->charset.at != NULL) {
        directives_put_word(out, "charset", span_text("utf-8"));
    }
    directives_put_quoted(out, "username", parts.username);
    if (parts.realm.len > 0) {
        directives_put_quoted(out, "realm", parts.realm);
    }
    directives_put_quoted(out, "nonce", parts.nonce);
    directives_put_word(out, "nc", span_text("00000001"));
    directives_put_quoted(out, "cnonce", parts.cnonce);
    directives_put_quoted(out, "digest-uri", parts.uri);
    directives_put_word(out, "response", span_make(hash, sizeof(hash)));
    directives_put_word(out, "qop", span_text("auth"));
    return SASL_SEND;
}

static enum sasl_status digest_take(struct sasl_login *login, const struct directives *got)
{
    if (login->options.role == SASL_ACCEPTOR) {
        return digest_verify(login, got);
    }
    if (login->steps == 2) {
        return digest_respond(login, got);
    }
    return digest_matches(got->rspauth, login->digest.proof)
               ? SASL_DONE
               : sasl_fail(login, SASL_FAILURE_WRONG_PROOF, "");
}

enum sasl_status sasl_digest_step(struct sasl_login *login, struct span token)
{
    bool accepts = login->options.role == SASL_ACCEPTOR;
    struct directives got;
    struct bytes buffer;
    const char *why;
    enum sasl_status status;

    if (login->steps == 1) {
        return accepts ? digest_challenge(login, token) : SASL_SEND;
    }
    if (!accepts && token.len == 0) {
        return sasl_fail(login, SASL_FAILURE_WRONG_PROOF, "the server sent no token");
    }
    if (token.len > (accepts ? DIGEST_RESPONSE_MAX : DIGEST_CHALLENGE_MAX)) {
        return sasl_fail(login, SASL_FAILURE_TOO_LONG, "the token exceeds the limit of RFC 2831");
    }
    bytes_init(&buffer, login->mem);
    why = directives_parse(token, &buffer, &got);
    status =
        why == NULL
            ? digest_take(login, &got)
            : sasl_fail(login, buffer.failed ? SASL_FAILURE_BUSY : SASL_FAILURE_MALFORMED, why);
    bytes_drop(&buffer);
    return status;
}
