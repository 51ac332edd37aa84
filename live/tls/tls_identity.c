/* tls_identity.c - chooses this side's certificates from the key store.
 *
 * A key store may have several entries: RSA and EC, an expired and a renewed one, or one for the
 * server role and one for the client role. Java prefers entries whose key usage fits the role, and
 * among those the ones that are valid now.
 * Source: the JDK's sun.security.ssl.X509KeyManagerImpl.chooseAlias. */
#include "live/tls/tls_state.h"
#include "live/tls/tls_store.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

static int identity_rank(X509 *certificate, uint32_t usage)
{
    bool fits = (X509_get_extended_key_usage(certificate) & (usage | XKU_ANYEKU)) != 0;
    bool valid = X509_cmp_timeframe(NULL, X509_get0_notBefore(certificate),
                                    X509_get0_notAfter(certificate)) == 0;

    return (fits ? 2 : 0) + (valid ? 1 : 0);
}

/* NULL: the store has no certificate for this key. */
static X509 *identity_find(const struct tls_store *store, const EVP_PKEY *key, uint32_t usage)
{
    X509 *best = NULL;

    for (int i = 0; i < sk_X509_num(store->own); i++) {
        X509 *next = sk_X509_value(store->own, i);

        if (X509_check_private_key(next, key) == 1 &&
            (best == NULL || identity_rank(next, usage) > identity_rank(best, usage))) {
            best = next;
        }
    }
    return best;
}

static bool identity_contains(const STACK_OF(X509) * list, const X509 *certificate)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (X509_cmp(sk_X509_value(list, i), certificate) == 0) {
            return true;
        }
    }
    return false;
}

/* Append the certificates of `pool` that have signed `subject`. */
static bool identity_add_issuers(STACK_OF(X509) * chain, X509 *subject, const STACK_OF(X509) * pool)
{
    for (int i = 0; i < sk_X509_num(pool); i++) {
        X509 *issuer = sk_X509_value(pool, i);

        if (X509_NAME_cmp(X509_get_issuer_name(subject), X509_get_subject_name(issuer)) == 0 &&
            !identity_contains(chain, issuer) &&
            X509_verify(subject, X509_get0_pubkey(issuer)) == 1 &&
            X509_add_cert(chain, issuer, X509_ADD_FLAG_UP_REF) != 1) {
            return false;
        }
    }
    return true;
}

/* False: no memory. The identity must be dropped in both cases. */
static bool identity_make(struct tls_identity *identity, const struct tls_store *store,
                          EVP_PKEY *key, X509 *certificate)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    bool good = chain != NULL && X509_add_cert(chain, certificate, X509_ADD_FLAG_UP_REF) == 1;

    for (int i = 0; good && i < sk_X509_num(chain); i++) {
        good = identity_add_issuers(chain, sk_X509_value(chain, i), store->own) &&
               identity_add_issuers(chain, sk_X509_value(chain, i), store->trusted);
    }
    *identity = (struct tls_identity){.chain = chain};
    if (!good || EVP_PKEY_up_ref(key) != 1) {
        return false;
    }
    identity->key = key;
    identity->certificate = sk_X509_shift(chain);
    return true;
}

void tls_identity_drop(struct tls_identity *identity)
{
    EVP_PKEY_free(identity->key);
    X509_free(identity->certificate);
    sk_X509_pop_free(identity->chain, X509_free);
    *identity = (struct tls_identity){.key = NULL};
}

/* The highest rank of any entry; -1: no key has a certificate. */
static int identity_best_rank(const struct tls_store *store, uint32_t usage)
{
    int best = -1;

    for (uint32_t i = 0; i < store->key_count; i++) {
        X509 *certificate = identity_find(store, store->keys[i], usage);

        if (certificate != NULL && identity_rank(certificate, usage) > best) {
            best = identity_rank(certificate, usage);
        }
    }
    return best;
}

/* Choose the first entry of the highest rank for each type of key. False: no memory. */
static bool identity_choose(struct tls_role *role, const struct tls_store *store, uint32_t usage)
{
    int best = identity_best_rank(store, usage);

    for (uint32_t i = 0; i < store->key_count && role->count < TLS_IDENTITIES_MAX; i++) {
        X509 *certificate = identity_find(store, store->keys[i], usage);
        bool wanted = certificate != NULL && identity_rank(certificate, usage) == best;

        for (uint32_t k = 0; wanted && k < role->count; k++) {
            wanted = EVP_PKEY_get_base_id(role->identities[k].key) !=
                     EVP_PKEY_get_base_id(store->keys[i]);
        }
        if (wanted &&
            !identity_make(&role->identities[role->count++], store, store->keys[i], certificate)) {
            return false;
        }
    }
    return true;
}

bool tls_identity_read(struct tls_context *context, char *why, size_t capacity)
{
    const struct tls_settings *settings = &context->settings;
    struct tls_store store = {.key_count = 0};
    bool good = true;

    for (uint32_t i = 0; good && i < TLS_ROLE_COUNT; i++) {
        const struct tls_file *file = &settings->key_stores[i];

        if (file->path[0] == '\0') {
            continue;
        }
        if (i == 0 || !tls_store_is_shared(settings->key_stores)) {
            tls_store_drop(&store);
            good = tls_store_read(&store, STORE_KEY, settings->prefix, file, why, capacity);
        }
        good = good && identity_choose(&context->roles[i], &store,
                                       i == TLS_ROLE_SERVER ? XKU_SSL_SERVER : XKU_SSL_CLIENT);
        if (good && context->roles[i].count == 0) {
            snprintf(why, capacity,
                     "%s%s.location: %s: the private key does not match the certificate",
                     settings->prefix, file->name, file->path);
            good = false;
        }
    }
    tls_store_drop(&store);
    ERR_clear_error();
    return good;
}

bool tls_identity_use(SSL *ssl, const struct tls_role *role)
{
    for (uint32_t i = 0; i < role->count; i++) {
        const struct tls_identity *identity = &role->identities[i];

        if (SSL_use_cert_and_key(ssl, identity->certificate, identity->key, identity->chain, 1) !=
            1) {
            return false;
        }
    }
    return true;
}

X509 *tls_identity_certificate(const struct tls_role *role, int index)
{
    for (uint32_t i = 0; i < role->count; i++) {
        const struct tls_identity *identity = &role->identities[i];

        if (index <= sk_X509_num(identity->chain)) {
            return index == 0 ? identity->certificate : sk_X509_value(identity->chain, index - 1);
        }
        index -= sk_X509_num(identity->chain) + 1;
    }
    return NULL;
}

static bool identity_is_leaf(const struct tls_role *role, const X509 *certificate)
{
    for (uint32_t i = 0; i < role->count; i++) {
        if (role->identities[i].certificate == certificate) {
            return true;
        }
    }
    return false;
}

int64_t tls_context_end(const struct tls_context *context, struct tls_expiring *first)
{
    int64_t end_s = INT64_MAX;
    X509 *next;

    for (uint32_t k = 0; k < TLS_ROLE_COUNT; k++) {
        const struct tls_role *role = &context->roles[k];

        for (int i = 0; (next = tls_identity_certificate(role, i)) != NULL; i++) {
            struct tm parts;

            /* Peers ignore the dates of a root certificate. */
            if ((identity_is_leaf(role, next) ||
                 (X509_get_extension_flags(next) & EXFLAG_SS) == 0) &&
                ASN1_TIME_to_tm(X509_get0_notAfter(next), &parts) == 1 &&
                (int64_t)timegm(&parts) < end_s) {
                end_s = (int64_t)timegm(&parts);
                first->store = context->settings.key_stores[k].name;
                (void)tls_print_name(X509_get_subject_name(next), first->name, sizeof first->name);
            }
        }
    }
    return end_s;
}
