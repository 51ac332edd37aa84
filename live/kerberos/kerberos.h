/* kerberos.h - the drivers' service for GSSAPI logins (base/codec/kerberos_message.h).
 *
 * The server, the shell and the client library share it, so it needs only POSIX threads. MIT's
 * libraries are loaded when they are first needed: a program that does not use Kerberos neither
 * depends on them nor pays for them. live/README.md, "Kerberos". */
#ifndef LIVE_KERBEROS_KERBEROS_H
#define LIVE_KERBEROS_KERBEROS_H

#include "base/codec/kerberos_message.h"

#define KERBEROS_REASON_MAX 900u /* bytes of a reason, with its NUL */

/* ---- settings; none of these contacts the KDC ---- */

/* Whether this program was built with Kerberos. */
bool kerberos_is_built(void);

/* Java's properties java.security.krb5.*. Each may be empty. */
struct kerberos_config {
    struct span file;       /* instead of KRB5_CONFIG or /etc/krb5.conf */
    struct span realm, kdc; /* the default realm and its KDCs; they count only together */
};
/* Make the library read its configuration as Java would. This changes the environment, so call it
 * before other threads exist. False: the configuration cannot be used. */
bool kerberos_use_config(const struct kerberos_config *config, char why[KERBEROS_REASON_MAX]);
/* Whether the library loads, and the keytab or ticket cache has credentials for the identity. */
bool kerberos_check(const struct kerberos_identity *identity, bool initiate,
                    char why[KERBEROS_REASON_MAX]);

struct kerberos_diagnosis {
    char obstacle[KERBEROS_REASON_MAX]; /* why every login would fail, with the remedy; or "" */
    bool lacks_default_realm;
};
/* Examine an identity that has passed kerberos_check. */
void kerberos_diagnose(const struct kerberos_identity *identity, bool initiate,
                       struct kerberos_diagnosis *diagnosis);

/* ---- logins; one thread at a time may call these, and only kerberos_close waits ---- */

struct kerberos;

/* Start the service. Returns NULL and sets errno if memory, threads or descriptors run out. */
struct kerberos *kerberos_open(void);
/* Stop it. This waits at most 100 ms: a thread that is blocked exits later. NULL is allowed. */
void kerberos_close(struct kerberos *kerberos);

/* Copy the bytes of an FX_POST. Unless memory runs out, each request gets one response. */
void kerberos_submit(struct kerberos *kerberos, struct span datagram);
/* A file descriptor that is readable when kerberos_collect has something to deliver. */
int kerberos_get_fd(const struct kerberos *kerberos);

struct kerberos_receiver {
    void (*respond)(void *context, struct input *in); /* an IN_POST; may call kerberos_submit */
    void (*warn)(void *context, const char *text);    /* a renewal has failed; may be NULL */
    void *context;
};
void kerberos_collect(struct kerberos *kerberos, const struct kerberos_receiver *receiver);

#endif
