#include "live/tls.h"

#include "live/tls/tls_state.h"

#include <arpa/inet.h>
#include <openssl/buffer.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TLS_PIECE 16384u /* the maximum payload of one TLS record */

static struct tls *tls_make(struct tls_context *context, enum tls_role_index role, const char *peer)
{
    struct tls *tls = calloc(1, sizeof *tls);

    if (tls == NULL) {
        return NULL;
    }
    tls->ssl = SSL_new(context->ssl);
    tls->in = BIO_new(BIO_s_mem());
    tls->out = BIO_new(BIO_s_mem());
    if (tls->ssl == NULL || tls->in == NULL || tls->out == NULL ||
        !tls_identity_use(tls->ssl, &context->roles[role]) ||
        (role == TLS_ROLE_SERVER && context->accepted != NULL &&
         SSL_set1_verify_cert_store(tls->ssl, context->accepted) != 1)) {
        BIO_free(tls->in);
        BIO_free(tls->out);
        SSL_free(tls->ssl);
        free(tls);
        return NULL;
    }
    BIO_set_mem_eof_return(tls->in, -1); /* an empty buffer is not EOF */
    BIO_set_mem_eof_return(tls->out, -1);
    SSL_set_bio(tls->ssl, tls->in, tls->out);
    SSL_set_app_data(tls->ssl, tls);
    snprintf(tls->peer, sizeof tls->peer, "%s", peer);
    snprintf(tls->prefix, sizeof tls->prefix, "%s", context->settings.prefix);
    tls->key_store = context->settings.key_stores[role].name;
    tls->trust_store = context->settings.trust_stores[role].name;
    tls->weak = context->weak;
    tls->http = context->settings.http;
    return tls;
}

struct tls *tls_accept(struct tls_context *context, const char *peer)
{
    struct tls *tls = tls_make(context, TLS_ROLE_SERVER, peer);

    if (tls != NULL) {
        tls->check_name = context->settings.verify_client;
        tls->hosts = context->settings.hosts;
        SSL_set_accept_state(tls->ssl);
    }
    return tls;
}

struct tls *tls_dial(struct tls_context *context, const char *peer, const char *address)
{
    struct tls *tls = tls_make(context, TLS_ROLE_CLIENT, peer);
    struct in6_addr number;

    if (tls == NULL) {
        return NULL;
    }
    tls->check_name = context->settings.verify_host;
    snprintf(tls->address, sizeof tls->address, "%s", address);
    SSL_set_connect_state(tls->ssl);
    SSL_set_verify(tls->ssl, SSL_VERIFY_PEER, NULL);
    if (inet_pton(AF_INET, peer, &number) != 1 && inet_pton(AF_INET6, peer, &number) != 1) {
        /* What the macro SSL_set_tlsext_host_name does, without its cast. */
        SSL_ctrl(tls->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                 (void *)(uintptr_t)peer);
        ERR_clear_error();
    }
    return tls;
}

void tls_drop(struct tls *tls)
{
    if (tls != NULL) {
        SSL_free(tls->ssl);
        free(tls);
    }
}

bool tls_feed(struct tls *tls, struct span bytes)
{
    return bytes.len == 0 || BIO_write(tls->in, bytes.at, (int)bytes.len) == (int)bytes.len;
}

void tls_take(struct tls *tls, struct bytes *out)
{
    char *at;
    long len = BIO_get_mem_data(tls->out, &at);

    if (len > 0) {
        bytes_raw(out, at, (size_t)len);
        BIO_reset(tls->out);
    }
}

static enum tls_state tls_fail(struct tls *tls)
{
    /* OpenSSL sends no response to plain text. Send a fatal "protocol version" alert, which a
     * server without TLS recognises and reports to its operator. */
    static const uint8_t alert[] = {21, 3, 3, 0, 2, 2, 70};

    if (!tls->failed && tls->why[0] == '\0') {
        tls_explain_error(tls, ERR_peek_last_error());
        if (tls->plain && !tls->open && strcmp(tls->prefix, "ssl.quorum.") == 0) {
            BIO_reset(tls->out);
            BIO_write(tls->out, alert, sizeof alert);
        }
    }
    tls->failed = true;
    ERR_clear_error();
    return TLS_FAILED;
}

enum tls_state tls_handshake(struct tls *tls)
{
    int result;

    ERR_clear_error();
    result = SSL_do_handshake(tls->ssl);
    if (result != 1) {
        int error = SSL_get_error(tls->ssl, result);

        return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? TLS_SHAKING
                                                                             : tls_fail(tls);
    }
    tls->open = true;
    return TLS_OPEN;
}

/* A memory BIO keeps its largest size, which thousands of clients cannot afford. It is empty when
 * OpenSSL wants more. */
static void tls_shrink_input(struct tls *tls)
{
    BUF_MEM *memory = NULL;
    BIO *fresh;

    (void)BIO_get_mem_ptr(tls->in, &memory);
    if (memory->max > 2 * (size_t)TLS_PIECE && BIO_eof(tls->in) &&
        (fresh = BIO_new(BIO_s_mem())) != NULL) {
        BIO_set_mem_eof_return(fresh, -1);
        SSL_set0_rbio(tls->ssl, fresh);
        tls->in = fresh;
    }
}

enum tls_state tls_read(struct tls *tls, struct bytes *plain)
{
    if (tls->failed) {
        return TLS_FAILED;
    }
    if (!tls->open && tls_handshake(tls) != TLS_OPEN) {
        return tls->failed ? TLS_FAILED : TLS_SHAKING;
    }
    for (;;) {
        int got;
        int error;

        if (!bytes_reserve(plain, TLS_PIECE)) {
            snprintf(tls->why, sizeof tls->why, "out of memory");
            return tls_fail(tls);
        }
        ERR_clear_error();
        got = SSL_read(tls->ssl, plain->at + plain->len, (int)TLS_PIECE);
        if (got > 0) {
            plain->len += (size_t)got;
            continue;
        }
        error = SSL_get_error(tls->ssl, got);
        if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
            tls_shrink_input(tls);
            return TLS_OPEN;
        }
        return error == SSL_ERROR_ZERO_RETURN ? TLS_ENDED : tls_fail(tls);
    }
}

bool tls_was_open(const struct tls *tls)
{
    return tls->open;
}

bool tls_seal(struct tls *tls, struct span bytes, struct bytes *out)
{
    while (bytes.len > 0) {
        int part = bytes.len > TLS_PIECE ? (int)TLS_PIECE : (int)bytes.len;
        int done;

        ERR_clear_error();
        done = tls->failed ? -1 : SSL_write(tls->ssl, bytes.at, part);
        if (done <= 0) {
            tls_fail(tls);
            return false;
        }
        bytes = span_make(bytes.at + done, bytes.len - (size_t)done);
        tls_take(tls, out);
    }
    return true;
}

void tls_end(struct tls *tls, struct bytes *out)
{
    if (tls->open && !tls->failed) {
        SSL_shutdown(tls->ssl);
        ERR_clear_error();
    }
    tls_take(tls, out);
}

void tls_subject(const struct tls *tls, char *out, size_t room)
{
    X509 *certificate = SSL_get0_peer_certificate(tls->ssl);

    if (certificate == NULL || !tls_print_name(X509_get_subject_name(certificate), out, room)) {
        out[0] = '\0'; /* a truncated name could match another identity */
    }
}

const char *tls_why(const struct tls *tls)
{
    return tls->why;
}
