#include "live/tls/tls_store.h"

#include "base/encoding.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/provider.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STORE_BYTES_MAX    16777216u
#define STORE_PASSWORD_MAX 8192u
#define STORE_JKS          0xfeedfeedu
#define STORE_JCEKS        0xcecececeu
#define STORE_DER          0x3080u /* a long SEQUENCE: PKCS12 or other ASN.1 data */

const char tls_store_unknown[] = "has an unsupported key store format";
const char tls_store_undecryptable[] = "cannot be decrypted: the password is wrong, or this "
                                       "machine's OpenSSL does not support its algorithms";

bool tls_store_add_key(struct tls_store *store, EVP_PKEY *key)
{
    if (key == NULL || store->key_count == STORE_KEYS_MAX) {
        EVP_PKEY_free(key);
        return false;
    }
    store->keys[store->key_count++] = key;
    return true;
}

bool tls_store_add(STACK_OF(X509) * to, X509 *certificate)
{
    if (certificate == NULL || sk_X509_push(to, certificate) <= 0) {
        X509_free(certificate);
        return false;
    }
    return true;
}

/* On failure, sets errno. */
static bool store_load(const char *path, struct span *file)
{
    FILE *stream = fopen(path, "rb");
    uint8_t *buffer = stream == NULL ? NULL : malloc(STORE_BYTES_MAX);

    if (buffer != NULL) {
        *file = span_make(buffer, fread(buffer, 1, STORE_BYTES_MAX, stream));
    }
    if (stream != NULL) {
        fclose(stream);
    }
    return buffer != NULL;
}

static void store_unload(struct span file)
{
    OPENSSL_cleanse((void *)(uintptr_t)file.at, file.len);
    free((void *)(uintptr_t)file.at);
}

/* Copy the password, or the first line of its file, to `out`. On failure, sets errno. */
static bool store_find_password(const struct tls_file *from, char *out, size_t capacity)
{
    struct mem_heap heap;
    struct bytes plain;
    struct span file;
    struct span text;
    bool good;

    if (from->password_path[0] == '\0') {
        snprintf(out, capacity, "%s", from->password);
        return true;
    }
    if (!store_load(from->password_path, &file)) {
        return false;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&plain, &heap.mem);
    text = file;
    good = encoding_plain(&text, &plain) == ERR_OK;
    snprintf(out, capacity, "%.*s", good ? (int)text.len : 0,
             good && text.len > 0 ? (const char *)text.at : "");
    out[strcspn(out, "\r\n")] = '\0';
    bytes_drop(&plain);
    store_unload(file);
    errno = EILSEQ;
    return good;
}

static const char *store_decode(struct tls_store *store, struct span file, const char *password)
{
    uint32_t magic = file.len < 4 ? 0 : peek_u32(file.at);

    if (magic == STORE_JKS) {
        return tls_jks_read(store, file, password);
    }
    if (magic == STORE_JCEKS) {
        return tls_store_unknown;
    }
    if ((magic >> 16 & 0xff80u) == STORE_DER) {
        return tls_pkcs12_read(store, file, password);
    }
    return tls_pem_read(store, file, password);
}

/* Java 8 and 11 and OpenSSL 1 encrypt with RC2 or DES, which OpenSSL 3 keeps in its legacy
 * provider. A separate library context keeps those algorithms away from connections. */
static const char *store_open(struct tls_store *store, struct span file, const char *password)
{
    OSSL_LIB_CTX *algorithms = OSSL_LIB_CTX_new();
    OSSL_PROVIDER *usual = algorithms == NULL ? NULL : OSSL_PROVIDER_load(algorithms, "default");
    OSSL_PROVIDER *old = algorithms == NULL ? NULL : OSSL_PROVIDER_load(algorithms, "legacy");
    const char *reason;

    ERR_clear_error();
    store->algorithms = algorithms;
    reason = store_decode(store, file, password);
    store->algorithms = NULL;
    if (old != NULL) {
        OSSL_PROVIDER_unload(old);
    }
    if (usual != NULL) {
        OSSL_PROVIDER_unload(usual);
    }
    OSSL_LIB_CTX_free(algorithms);
    if (reason != NULL) {
        return reason;
    }
    if (store->use == STORE_KEY && (store->key_count == 0 || sk_X509_num(store->own) <= 0)) {
        return "contains no private key with a certificate";
    }
    if (store->use == STORE_TRUST && sk_X509_num(store->trusted) <= 0) {
        return "contains no trusted certificate (the chain of a private key does not count): add "
               "one with keytool -importcert, or use a PEM file";
    }
    return NULL;
}

bool tls_store_read(struct tls_store *store, enum tls_store_use use, const char *prefix,
                    const struct tls_file *from, char *why, size_t capacity)
{
    const char *name = from->name;
    char password[STORE_PASSWORD_MAX + 1];
    struct span file;
    const char *reason;

    *store =
        (struct tls_store){.use = use, .own = sk_X509_new_null(), .trusted = sk_X509_new_null()};
    if (!store_find_password(from, password, sizeof password)) {
        snprintf(why, capacity, "%s%s.passwordPath: %s: cannot be read: %s", prefix, name,
                 from->password_path, strerror(errno));
        return false;
    }
    if (!store_load(from->path, &file)) {
        snprintf(why, capacity, "%s%s.location: %s: cannot be opened: %s", prefix, name, from->path,
                 strerror(errno));
        OPENSSL_cleanse(password, sizeof password);
        return false;
    }
    reason = store_open(store, file, password);
    if (reason == tls_store_unknown || reason == tls_store_undecryptable) {
        snprintf(why, capacity,
                 "%s%s.location: %s: %s; convert it with: keytool -importkeystore -srckeystore %s "
                 "-destkeystore %s.p12 -deststoretype PKCS12",
                 prefix, name, from->path, reason, from->path, from->path);
    } else if (reason != NULL) {
        snprintf(why, capacity, "%s%s.location: %s: %s", prefix, name, from->path, reason);
    }
    OPENSSL_cleanse(password, sizeof password);
    store_unload(file);
    ERR_clear_error();
    return reason == NULL;
}

void tls_store_drop(struct tls_store *store)
{
    for (uint32_t i = 0; i < store->key_count; i++) {
        EVP_PKEY_free(store->keys[i]);
    }
    sk_X509_pop_free(store->own, X509_free);
    sk_X509_pop_free(store->trusted, X509_free);
    *store = (struct tls_store){.key_count = 0};
}

bool tls_store_is_shared(const struct tls_file files[TLS_ROLE_COUNT])
{
    return strcmp(files[TLS_ROLE_SERVER].name, files[TLS_ROLE_CLIENT].name) == 0;
}
