/* net_tls.h - state that the files live/net/net_tls*.c share. */
#ifndef LIVE_NET_NET_TLS_H
#define LIVE_NET_NET_TLS_H

#include "live/live_state.h"

#define NET_TLS_PEERS     64u /* maximum log lines per minute about refused peers */
#define NET_TLS_WHY_BYTES 1000u

/* Watches the files of one set of settings. While `busy`, a worker thread owns the fields after
 * that flag. */
struct net_tls_watch {
    struct live *live;
    enum live_keys keys;
    uv_work_t work;
    uint64_t reported; /* fingerprint of the files whose error was logged last */
    bool wanted;       /* SIGHUP has arrived since the last read began */
    bool forced;       /* the present read is for a SIGHUP */
    bool busy;
    const struct tls_settings *settings;
    uint64_t loaded;          /* fingerprint of the files in use */
    uint64_t seen;            /* fingerprint at the last poll */
    struct tls_context *made; /* from the changed files; NULL: no change, or see `why` */
    char why[NET_TLS_WHY_BYTES];
};

struct net_tls {
    uv_timer_t dates; /* the next check for expiring certificates */
    uint64_t failed[LIVE_KEYS_COUNT];
    struct {
        uint64_t what;
        uint64_t at_ms;
    } told[NET_TLS_PEERS];
    uv_timer_t poll; /* the next check for changed files */
    struct net_tls_watch watches[LIVE_KEYS_COUNT];
};

/* Prepare reloads, and watch the files of the settings that have `reload`. Call it before the files
 * are first read, so that no change is missed. */
void net_tls_reload_start(struct live *live);
void net_tls_reload_stop(struct live *live);

#endif
