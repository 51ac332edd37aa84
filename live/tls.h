/* tls.h - TLS with OpenSSL on memory buffers; the caller does the socket I/O.
 *
 * A context is built from the files of one configuration (ssl.* or ssl.quorum.*); each connection
 * has a session of a context. The driver gives a session the bytes that it has read (tls_read), and
 * sends the output of tls_take and tls_seal. Source: Apache X509Util,
 * ClientX509Util, QuorumX509Util, ZKTrustManager. */
#ifndef LIVE_TLS_H
#define LIVE_TLS_H

#include "base/bytes.h"
#include "base/splice.h"

#include <stdint.h>

/* What a port accepts. */
enum live_security {
    LIVE_PLAIN,
    LIVE_TLS,
    LIVE_EITHER /* the first byte of the peer decides */
};
/* The sets of TLS settings: for clients, between servers, and for the two HTTP ports. */
enum live_keys {
    LIVE_KEYS_CLIENT,
    LIVE_KEYS_QUORUM,
    LIVE_KEYS_ADMIN,
    LIVE_KEYS_METRICS,
    LIVE_KEYS_COUNT
};

enum tls_client_auth {
    TLS_AUTH_NEED,
    TLS_AUTH_WANT,
    TLS_AUTH_NONE
};

/* The end of a connection: the one that accepts it, or the one that dials. */
enum tls_role_index {
    TLS_ROLE_SERVER,
    TLS_ROLE_CLIENT,
    TLS_ROLE_COUNT
};

/* A key store or a trust store: PEM, PKCS12 or JKS, regardless of the file name. */
struct tls_file {
    const char *name; /* in its keys, such as "client.keyStore"; a literal */
    const char *path;
    const char *password;
    const char *password_path; /* the first line of this file replaces `password` */
};

/* Values from the configuration; "" if a key is not set. All strings are borrowed. */
struct tls_settings {
    const char *prefix; /* of these keys in the configuration, for messages: "ssl.quorum." */
    /* The roles share a store if it has the same name in both. */
    struct tls_file key_stores[TLS_ROLE_COUNT];   /* this side's keys and certificates */
    struct tls_file trust_stores[TLS_ROLE_COUNT]; /* trusted certificates */
    bool trust_system; /* without a trust store, trust the system's authorities instead of none */
    bool http;         /* for an HTTP port: the server runs even if the stores cannot be used */
    bool reload;       /* the driver reloads the stores when their files change */
    const char *protocol;
    const char *enabled_protocols; /* "TLSv1.2,TLSv1.3"; replaces `protocol` */
    const char *cipher_suites;     /* Java's names, comma-separated */
    enum tls_client_auth client_auth;
    bool verify_host;         /* a server's certificate must match the name that was dialed */
    bool verify_client;       /* a connecting peer's must match its address or one of `hosts` */
    bool admit_pinned;        /* a certificate that is itself in the trust store needs no match */
    bool admit_resolved;      /* nor does one with a name that resolves to the peer's address */
    const char *const *hosts; /* names of all servers, NULL-terminated; borrowed */
};

/* A shared store is read once, so that both roles see the same version of it. */
bool tls_store_is_shared(const struct tls_file files[TLS_ROLE_COUNT]);

struct tls_context;
/* Read the files and build a context; may be called from any thread. On failure, returns NULL and
 * writes "KEY: PROBLEM" to `why`, which has `capacity` bytes. */
struct tls_context *tls_context_make(const struct tls_settings *settings, char *why,
                                     size_t capacity);
void tls_context_drop(struct tls_context *context);
/* Warnings about the settings, in the form of `why`; NULL after the last. */
const char *tls_context_warning(const struct tls_context *context, uint32_t index);
struct tls_expiring {
    char name[512];
    const char *store; /* the name of its tls_file */
};
/* The earliest expiry of this server's certificates, in seconds since 1970, and that certificate.
 * INT64_MAX if there is no certificate. */
int64_t tls_context_end(const struct tls_context *context, struct tls_expiring *first);
#define TLS_SOON_S ((int64_t)30 * 86400) /* warn this long before a certificate expires */

/* Would a peer that offers only suites without forward secrecy succeed if they were listed? */
bool tls_context_refuses_rsa_exchange(const struct tls_context *context);

/* The host names of a certificate that can be looked up. */
#define TLS_NAMES_MAX  32u
#define TLS_NAME_BYTES 254u
struct tls_names {
    uint32_t count;
    char at[TLS_NAMES_MAX][TLS_NAME_BYTES];
};

/* How peers with the same settings would judge the host of one of this side's certificates. */
struct tls_standing {
    bool fits;              /* it needs no lookup */
    struct tls_names names; /* otherwise one of these must resolve to this side's address */
    char subject[256];
    char hosts[256]; /* all its names and addresses, for messages */
};
/* Judge the certificate number `index` of a role, for a side that peers know under `hosts`, which
 * is NULL-terminated. Returns false after the last certificate. */
bool tls_context_standing(const struct tls_context *context, enum tls_role_index role,
                          uint32_t index, const char *const *hosts, struct tls_standing *standing);

struct tls;
/* Create the session of a connection that was accepted from the address `peer`, or dialed to the
 * host `peer`, which resolved to `address` ("": unknown). The session may outlive its context.
 * Returns NULL if out of memory. */
struct tls *tls_accept(struct tls_context *context, const char *peer);
struct tls *tls_dial(struct tls_context *context, const char *peer, const char *address);
void tls_drop(struct tls *tls);

enum tls_state {
    TLS_SHAKING, /* the handshake needs more bytes */
    TLS_OPEN,
    TLS_ENDED,  /* the peer has closed it (close_notify) */
    TLS_FAILED, /* see tls_why */
};
/* Copy bytes received from the peer, for a later tls_handshake or tls_read. Returns false if out of
 * memory. */
bool tls_feed(struct tls *tls, struct span bytes);
/* Continue a handshake that has neither completed nor failed. Any thread may call this. */
enum tls_state tls_handshake(struct tls *tls);
/* After the handshake, a session with `admit_resolved` may still depend on a name in the peer's
 * certificate. Then this returns true, and the caller must look the names up. It calls tls_admit
 * if one of them has the peer's address. Without that call, the next tls_read fails. */
bool tls_needs_lookup(const struct tls *tls, struct tls_names *names);
void tls_admit(struct tls *tls);
/* Continue the handshake; once it is done, append the decrypted bytes to `plain`. The input is what
 * was fed, and then `received`, which is needed only during the call. */
enum tls_state tls_read(struct tls *tls, struct span received, struct bytes *plain);
/* Has the handshake completed, with an admitted peer? Remains true after the session ends or
 * fails, which the same input that completed the handshake may cause. */
bool tls_was_open(const struct tls *tls);
/* Append the output of tls_take to `out`, and then the encrypted `bytes`. False: the session is
 * broken, also if `out` has failed. */
bool tls_seal(struct tls *tls, struct span bytes, struct bytes *out);
/* The same for a message in parts, which are encrypted where they are. */
bool tls_seal_spliced(struct tls *tls, const struct spliced *message, struct bytes *out);
/* Append the pending TLS protocol output: handshake messages and alerts. */
void tls_take(struct tls *tls, struct bytes *out);
/* Append a close_notify. */
void tls_end(struct tls *tls, struct bytes *out);
/* The subject of the peer's certificate, exactly as Java's X500Principal.getName formats it; "" if
 * the peer sent no certificate or the subject does not fit. */
void tls_subject(const struct tls *tls, char *out, size_t capacity);
const char *tls_why(const struct tls *tls);

#endif
