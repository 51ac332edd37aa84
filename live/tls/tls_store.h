/* tls_store.h - reads private keys and certificates from PEM, PKCS12 and JKS files.
 *
 * The content of a file decides its format. The name is no guide: keytool writes PKCS12 into a file
 * called server.jks, and Java reads either format under either type.
 *
 * Source: Apache KeyStoreFileType, FileKeyStoreLoader; the JDK's KeyStoreDelegator (DualFormat). */
#ifndef LIVE_TLS_TLS_STORE_H
#define LIVE_TLS_TLS_STORE_H

#include "base/span.h"
#include "live/tls.h"

#include <openssl/x509.h>

#define STORE_KEYS_MAX 32u

enum tls_store_use {
    STORE_KEY,
    STORE_TRUST
};

struct tls_store {
    enum tls_store_use use;
    EVP_PKEY *keys[STORE_KEYS_MAX]; /* in file order; none for STORE_TRUST */
    uint32_t key_count;
    STACK_OF(X509) * own;     /* certificates of the keys and their chains, in any order */
    STACK_OF(X509) * trusted; /* trusted entries */
    OSSL_LIB_CTX *algorithms; /* for decryption while the file is read; has RC2 and DES, too */
};

/* Read the file and its password. False: `why` names the key and the problem. The store must be
 * dropped in both cases. */
bool tls_store_read(struct tls_store *store, enum tls_store_use use, const char *prefix,
                    const struct tls_file *from, char *why, size_t capacity);
void tls_store_drop(struct tls_store *store);

/* ---- for the readers of the formats ---- */

/* These take ownership. False: the argument is NULL, or there is no room for it. */
bool tls_store_add_key(struct tls_store *store, EVP_PKEY *key);
bool tls_store_add(STACK_OF(X509) * to, X509 *certificate);

/* Reasons to which tls_store_read adds the command that converts the file. */
extern const char tls_store_unknown[];
extern const char tls_store_undecryptable[];

/* Each returns NULL, or the reason why the file cannot be used. */
const char *tls_jks_read(struct tls_store *store, struct span file, const char *password);
const char *tls_pkcs12_read(struct tls_store *store, struct span file, const char *password);
const char *tls_pem_read(struct tls_store *store, struct span file, const char *password);

#endif
