/* net_tls_log.c - logs and metrics for failed TLS connections and expiring certificates. */
#include "base/hash.h"
#include "base/minmax.h"
#include "live/net/net.h"
#include "live/net/net_tls.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#define TELL_AGAIN_MS 60000u /* minimum interval between identical messages about a peer */
#define TELL_DAY_MS   86400000u

static const char *const tell_labels[LIVE_KEYS_COUNT] = {"ssl", "ssl.quorum", "admin",
                                                         "metricsProvider.ssl"};

/* ---- connections ---- */

/* False if the same message was logged recently, or the rate limit is reached. */
static bool tell_is_new(struct net_tls *keys, uint64_t what, uint64_t now_ms)
{
    size_t oldest = 0;

    for (size_t i = 0; i < NET_TLS_PEERS; i++) {
        if (keys->told[i].what == what && now_ms - keys->told[i].at_ms < TELL_AGAIN_MS) {
            return false;
        }
        oldest = keys->told[i].at_ms < keys->told[oldest].at_ms ? i : oldest;
    }
    if (keys->told[oldest].what != 0 && now_ms - keys->told[oldest].at_ms < TELL_AGAIN_MS) {
        return false;
    }
    keys->told[oldest].what = what;
    keys->told[oldest].at_ms = now_ms;
    return true;
}

void net_tls_tell(struct live *live, enum live_keys keys, const char *direction, const char *host,
                  const char *why)
{
    uint64_t what = hash_bytes(span_text(why), hash_bytes(span_text(host), 0));

    live->keys->failed[keys]++;
    if (tell_is_new(live->keys, what, uv_now(&live->loop))) {
        live_log(live, "WARN", "no TLS connection %s %s: %s", direction, host, why);
    }
}

/* ---- certificates ---- */

static void tell_date(struct live *live, enum live_keys keys, int64_t end_s, int64_t now_s,
                      const struct tls_expiring *first)
{
    const char *then = live->options->tls[keys]->reload ? "" : ", then send this process SIGHUP";
    const char *prefix = live->options->tls[keys]->prefix;
    time_t end = (time_t)end_s;
    struct tm parts;
    char date[32] = "";

    if (gmtime_r(&end, &parts) != NULL) {
        strftime(date, sizeof date, "%Y-%m-%d %H:%M", &parts);
    }
    if (end_s <= now_s) {
        live_log(live, "ERROR",
                 "the certificate %s in %s%s.location expired on %s UTC, and peers reject "
                 "it: renew it%s",
                 first->name, prefix, first->store, date, then);
    } else if (end_s - now_s < TLS_SOON_S) {
        live_log(live, "WARN",
                 "the certificate %s in %s%s.location expires on %s UTC, in %" PRId64
                 " days: renew it%s",
                 first->name, prefix, first->store, date, (end_s - now_s) / 86400, then);
    }
}

/* Check for expiry. Runs once a day, and at the moment when a certificate expires. */
static void tell_dates(uv_timer_t *timer)
{
    struct live *live = timer->data;
    int64_t now_s = (int64_t)time(NULL);
    uint64_t next_ms = TELL_DAY_MS;
    struct tls_expiring first;

    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        int64_t end_s = live->tls[i] == NULL ? INT64_MAX : tls_context_end(live->tls[i], &first);

        if (end_s == INT64_MAX) {
            continue;
        }
        tell_date(live, (enum live_keys)i, end_s, now_s, &first);
        if (end_s > now_s && end_s - now_s < TELL_DAY_MS / 1000) {
            uint64_t left_ms = (uint64_t)(end_s - now_s) * 1000;

            next_ms = MIN(left_ms, next_ms);
        }
    }
    uv_timer_start(timer, tell_dates, next_ms, 0);
}

void net_tls_tell_dates(struct live *live)
{
    tell_dates(&live->keys->dates);
}

/* ---- metrics ---- */

static void put_line(struct bytes *out, const char *name, enum live_keys keys, uint64_t value)
{
    char text[160];
    int len = snprintf(text, sizeof text, "%s{keys=\"%s\"} %" PRIu64 ".0\n", name,
                       tell_labels[keys], value);

    bytes_raw(out, text, len > 0 ? (size_t)len : 0);
}

static void put_head(struct bytes *out, const char *name, const char *type, const char *help)
{
    char text[256];
    int len = snprintf(text, sizeof text, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);

    bytes_raw(out, text, len > 0 ? (size_t)len : 0);
}

void net_tls_put_metrics(const struct live *live, struct bytes *out)
{
    static const char end[] = "tls_certificate_end_time_seconds";
    static const char failed[] = "tls_connections_failed_total";
    struct tls_expiring first;
    bool any = false;

    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        any = any || live->tls[i] != NULL;
    }
    if (!any) {
        return;
    }
    put_head(out, end, "gauge",
             "Earliest expiry time of this server's certificates since unix epoch in seconds.");
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        int64_t end_s = live->tls[i] == NULL ? INT64_MAX : tls_context_end(live->tls[i], &first);

        if (end_s != INT64_MAX) {
            put_line(out, end, (enum live_keys)i, end_s < 0 ? 0 : (uint64_t)end_s);
        }
    }
    put_head(out, failed, "counter",
             "Number of incoming and outgoing connections that failed with a TLS error.");
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        if (live->tls[i] != NULL) {
            put_line(out, failed, (enum live_keys)i, live->keys->failed[i]);
        }
    }
}
