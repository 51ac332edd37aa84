/* tls_context.c - makes a context from the settings and their files. */
#include "live/tls/tls_state.h"
#include "live/tls/tls_store.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

void tls_warn(struct tls_context *context, const char *key, struct span subject, const char *text)
{
    if (context->warning_count < TLS_WARNINGS_MAX) {
        snprintf(context->warnings[context->warning_count++], sizeof context->warnings[0],
                 "%s%s: %.*s %s", context->settings.prefix, key, (int)subject.len,
                 (const char *)subject.at, text);
    }
}

const char *tls_context_warning(const struct tls_context *context, uint32_t index)
{
    return index < context->warning_count ? context->warnings[index] : NULL;
}

/* ---- weak certificates ---- */

/* OpenSSL's own policy is in `usual`. Only the limits on certificates are lowered to Java's. */
static int tls_allow_weak(const SSL *ssl, const SSL_CTX *context, int operation, int bits, int nid,
                          void *other, void *usual)
{
    int (*policy)(const SSL *, const SSL_CTX *, int, int, int, void *, void *) =
        (int (*)(const SSL *, const SSL_CTX *, int, int, int, void *, void *))(uintptr_t)usual;
    int own = operation & ~SSL_SECOP_PEER;

    if (((own == SSL_SECOP_EE_KEY || own == SSL_SECOP_CA_KEY) && bits >= 80) ||
        (own == SSL_SECOP_CA_MD && nid == NID_sha1)) {
        return 1;
    }
    return policy(ssl, context, operation, bits, nid, other, NULL);
}

/* Java accepts RSA keys of 1024 bits and SHA-1 signatures; OpenSSL does not. A context accepts them
 * only if the operator's own stores show that the deployment still depends on them. */
static void tls_note_weak(struct tls_context *context, const struct tls_file *file,
                          X509 *certificate)
{
    char key[64];
    char name[256];

    if (context->weak || (!tls_has_short_key(certificate) && !tls_has_sha1(certificate))) {
        return;
    }
    context->weak = true;
    SSL_CTX_set0_security_ex_data(context->ssl,
                                  (void *)(uintptr_t)SSL_CTX_get_security_callback(context->ssl));
    SSL_CTX_set_security_callback(context->ssl, tls_allow_weak);
    (void)tls_print_name(X509_get_subject_name(certificate), name, sizeof name);
    snprintf(key, sizeof key, "%s.location", file->name);
    tls_warn(context, key, span_text(name),
             "has an RSA key below 2048 bits or a SHA-1 signature. Such weak certificates are "
             "accepted, as by Apache, until this one is replaced");
}

/* ---- stores ---- */

/* Sessions get their certificates when their role is known, so try both roles now. */
static bool tls_use_keys(struct tls_context *context, char *why, size_t capacity)
{
    bool good = tls_identity_read(context, why, capacity);
    X509 *certificate;

    for (uint32_t i = 0; good && i < TLS_ROLE_COUNT; i++) {
        const struct tls_file *file = &context->settings.key_stores[i];
        SSL *trial;

        for (int k = 0; (certificate = tls_identity_certificate(&context->roles[i], k)) != NULL;
             k++) {
            tls_note_weak(context, file, certificate);
        }
        trial = SSL_new(context->ssl);
        good = trial != NULL && tls_identity_use(trial, &context->roles[i]);
        if (!good) {
            const char *reason = ERR_reason_error_string(ERR_peek_last_error());

            snprintf(why, capacity, "%s%s.location: %s: cannot be used for TLS: %s",
                     context->settings.prefix, file->name, file->path,
                     reason != NULL ? reason : "out of memory");
        }
        SSL_free(trial);
    }
    return good;
}

/* Fill `known` from the trust store of a role. */
static bool tls_trust(struct tls_context *context, enum tls_role_index role, X509_STORE *known,
                      char *why, size_t capacity)
{
    const struct tls_settings *settings = &context->settings;
    const struct tls_file *file = &settings->trust_stores[role];
    struct tls_store store;
    bool good;

    if (file->path[0] == '\0') {
        return !settings->trust_system || X509_STORE_set_default_paths(known) == 1;
    }
    good = tls_store_read(&store, STORE_TRUST, settings->prefix, file, why, capacity);
    for (int i = 0; good && i < sk_X509_num(store.trusted); i++) {
        X509 *certificate = sk_X509_value(store.trusted, i);

        tls_note_weak(context, file, certificate);
        good = X509_STORE_add_cert(known, certificate) == 1 &&
               (role != TLS_ROLE_SERVER || SSL_CTX_add_client_CA(context->ssl, certificate) == 1);
    }
    tls_store_drop(&store);
    /* A trusted certificate need not be a self-signed root. */
    return good && X509_STORE_set_flags(known, X509_V_FLAG_PARTIAL_CHAIN) == 1;
}

static bool tls_use_trust(struct tls_context *context, char *why, size_t capacity)
{
    X509_STORE *common = SSL_CTX_get_cert_store(context->ssl);

    if (tls_store_is_shared(context->settings.trust_stores)) {
        return tls_trust(context, TLS_ROLE_SERVER, common, why, capacity);
    }
    context->accepted = X509_STORE_new();
    return context->accepted != NULL &&
           tls_trust(context, TLS_ROLE_SERVER, context->accepted, why, capacity) &&
           tls_trust(context, TLS_ROLE_CLIENT, common, why, capacity);
}

/* ---- contexts ---- */

static bool tls_set_rules(SSL_CTX *context, const struct tls_settings *settings)
{
    int mode = SSL_VERIFY_NONE;

    if (settings->client_auth != TLS_AUTH_NONE) {
        mode = SSL_VERIFY_PEER;
        mode |= settings->client_auth == TLS_AUTH_NEED ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    }
    SSL_CTX_set_verify(context, mode, NULL);
    SSL_CTX_set_cert_verify_callback(context, tls_judge, NULL);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_AUTO_RETRY);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                     SSL_OP_CIPHER_SERVER_PREFERENCE);
    /* A resumed session would skip the check of the certificate. */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_session_id_context(context, (const unsigned char *)"terrarium", 9);
    return SSL_CTX_set_num_tickets(context, 0) == 1;
}

struct tls_context *tls_context_make(const struct tls_settings *settings, char *why,
                                     size_t capacity)
{
    struct tls_context *context = calloc(1, sizeof *context);

    snprintf(why, capacity, "out of memory");
    if (context == NULL || (context->ssl = SSL_CTX_new(TLS_method())) == NULL) {
        tls_context_drop(context);
        return NULL;
    }
    context->settings = *settings;
    if (!tls_use_keys(context, why, capacity) || !tls_use_trust(context, why, capacity) ||
        !tls_rules_apply(context, why, capacity) || !tls_set_rules(context->ssl, settings)) {
        tls_context_drop(context);
        context = NULL;
    }
    ERR_clear_error();
    return context;
}

void tls_context_drop(struct tls_context *context)
{
    if (context == NULL) {
        return;
    }
    for (uint32_t role = 0; role < TLS_ROLE_COUNT; role++) {
        for (uint32_t i = 0; i < context->roles[role].count; i++) {
            tls_identity_drop(&context->roles[role].identities[i]);
        }
    }
    X509_STORE_free(context->accepted);
    SSL_CTX_free(context->ssl);
    free(context);
}
