/* net_tls_reload.c - reloads key stores and trust stores on SIGHUP, or when their files change.
 *
 * Polling with stat follows symbolic links, so it also notices how Kubernetes replaces a mounted
 * Secret, and it works on network file systems. A worker thread does all file access, because the
 * event loop must not wait for a disk.
 * Source: Apache X509Util.enableCertFileReloading. */
#include "base/hash.h"
#include "live/net/net.h"
#include "live/net/net_tls.h"

#include <sys/stat.h>

#define RELOAD_POLL_MS 1000u

static uint64_t reload_hash_store(const struct tls_file *file, uint64_t fingerprint)
{
    const char *paths[] = {file->path, file->password_path};

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct stat status;

        if (stat(paths[i], &status) == 0) {
            const uint64_t facts[] = {i, status.st_ino, (uint64_t)status.st_size,
                                      (uint64_t)status.st_ctim.tv_sec,
                                      (uint64_t)status.st_ctim.tv_nsec};

            fingerprint = hash_bytes(span_make(facts, sizeof facts), fingerprint);
        }
    }
    return fingerprint;
}

static uint64_t reload_fingerprint(const struct tls_settings *settings)
{
    uint64_t fingerprint = 0;

    for (uint32_t i = 0; i < TLS_ROLE_COUNT; i++) {
        fingerprint = reload_hash_store(&settings->key_stores[i], fingerprint);
        fingerprint = reload_hash_store(&settings->trust_stores[i], fingerprint);
    }
    return fingerprint;
}

/* Runs in a worker thread. A change during the read is detected by the next poll. */
static void reload_read(uv_work_t *work)
{
    struct net_tls_watch *watch = work->data;

    watch->seen = reload_fingerprint(watch->settings);
    if (watch->forced || watch->seen != watch->loaded) {
        watch->made = tls_context_make(watch->settings, watch->why, sizeof watch->why);
    }
}

/* Files that cannot be used are tried again at each poll, but reported once or on SIGHUP. */
static void reload_apply(struct net_tls_watch *watch, struct tls_context *made)
{
    struct live *live = watch->live;
    const struct tls_settings *settings = watch->settings;
    bool separate =
        !tls_store_is_shared(settings->key_stores) || !tls_store_is_shared(settings->trust_stores);
    const char *warning;

    if (made == NULL) {
        if (watch->forced || (watch->seen != watch->loaded && watch->seen != watch->reported)) {
            watch->reported = watch->seen;
            live_log(live, "ERROR", "TLS: the previous certificates stay in use: %s", watch->why);
        }
        return;
    }
    watch->loaded = watch->seen;
    tls_context_drop(live->tls[watch->keys]); /* open sessions keep what they need of it */
    live->tls[watch->keys] = made;
    live_log(live, "INFO", "TLS: reloaded %s%s.location and %s%s.location%s", settings->prefix,
             settings->key_stores[TLS_ROLE_CLIENT].name, settings->prefix,
             settings->trust_stores[TLS_ROLE_SERVER].name,
             separate ? ", and the other stores with that prefix" : "");
    for (uint32_t i = 0; (warning = tls_context_warning(made, i)) != NULL; i++) {
        live_log(live, "WARN", "TLS: %s", warning);
    }
    net_tls_tell_dates(live);
}

static void reload_finish(uv_work_t *work, int status);

static void reload_begin(struct net_tls_watch *watch)
{
    if (!watch->busy) {
        watch->busy = true;
        watch->forced = watch->wanted;
        watch->wanted = false;
        (void)uv_queue_work(&watch->live->loop, &watch->work, reload_read, reload_finish);
    }
}

/* Report the end of a SIGHUP, unless stores are still to be read for it. */
static void reload_report(const struct live *live)
{
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        if (live->keys->watches[i].wanted || live->keys->watches[i].forced) {
            return;
        }
    }
    if (live->options->reopened != NULL) {
        live->options->reopened(live->options->context);
    }
}

static void reload_finish(uv_work_t *work, int status)
{
    struct net_tls_watch *watch = work->data;
    struct tls_context *made = watch->made;
    bool forced = watch->forced;

    watch->busy = false;
    watch->made = NULL;
    if (status != 0 || uv_is_closing((uv_handle_t *)&watch->live->keys->poll)) {
        tls_context_drop(made);
        return;
    }
    reload_apply(watch, made);
    watch->forced = false;
    if (watch->wanted) { /* this read may have begun before the files were replaced */
        reload_begin(watch);
    } else if (forced) {
        reload_report(watch->live);
    }
}

void net_tls_reload(struct live *live)
{
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        if (live->tls[i] != NULL) {
            live->keys->watches[i].wanted = true;
            reload_begin(&live->keys->watches[i]);
        }
    }
    reload_report(live);
}

static void reload_poll(uv_timer_t *timer)
{
    struct live *live = timer->data;

    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        if (live->tls[i] != NULL && live->options->tls[i]->reload) {
            reload_begin(&live->keys->watches[i]);
        }
    }
}

void net_tls_reload_start(struct live *live)
{
    uv_timer_init(&live->loop, &live->keys->poll);
    live->keys->poll.data = live;
    for (int i = 0; i < LIVE_KEYS_COUNT; i++) {
        const struct tls_settings *settings = live->options->tls[i];
        struct net_tls_watch *watch = &live->keys->watches[i];

        *watch = (struct net_tls_watch){
            .live = live, .keys = (enum live_keys)i, .work.data = watch, .settings = settings};
        if (settings != NULL && settings->reload) {
            watch->loaded = watch->reported = reload_fingerprint(settings);
            uv_timer_start(&live->keys->poll, reload_poll, RELOAD_POLL_MS, RELOAD_POLL_MS);
        }
    }
}

void net_tls_reload_stop(struct live *live)
{
    uv_close((uv_handle_t *)&live->keys->poll, NULL);
}
