#include "protocol/config/config_keys.h"

#include "base/array.h"
#include "base/ensure.h"
#include "protocol/config/config.h"

static const char *const config_used[] = {
#define X(field, key, initial, least, most) key,
    CONFIG_NUMBER_MAP(X)
#undef X
#define X(field, key, initial) key,
        CONFIG_FLAG_MAP(X) CONFIG_TEXT_MAP(X) CONFIG_RATIO_MAP(X)
#undef X
            "peerType",
    "observer.syncEnabled", "terrarium.compat", "myid", "version"};

/* Why a key that Apache knows changes nothing here; X(NAME, "text").
 * docs/reference/configuration.md lists the keys by these reasons. */
#define CONFIG_IDLE_MAP(X)                                                                     \
    X(JAVA, "it tunes the threads, queues, caches or classes of Apache's Java server")         \
    X(RATE, "only maxCnxns and maxClientCnxns limit new connections")                          \
    X(COMMIT, "transactions that arrive during an fsync are always written with the next one") \
    X(TICKET, "tickets are renewed at half of their lifetime")                                 \
    X(REQUIRE,                                                                                 \
      "it enforces nothing, as in Apache ZooKeeper; only sessionRequireClientSASLAuth and "    \
      "enforce.auth.enabled require a login")                                                  \
    X(LOOKUP, "the server makes no reverse DNS lookups to verify a certificate")               \
    X(DELAY, "TCP_NODELAY is always set")                                                      \
    X(STALE, "the server never executes queued requests of a closed connection")               \
    X(FORWARDED, "the server always takes a client's address from its connection")             \
    X(CLIENT, "it is a client setting, which servers do not read")                             \
    X(ORACLE, "quorum oracles are not supported, so one server out of two is never a quorum")  \
    X(BYTES, "terrarium.bufferBytes limits the proposals in flight")

enum config_idle_why {
#define X(name, text) IDLE_##name,
    CONFIG_IDLE_MAP(X)
#undef X
};

struct config_idle {
    const char *key;
    enum config_idle_why why;
};

/* Some of them are in the tables of config.h as well, so that `conf` shows them. */
static const struct config_idle config_idle[] = {
    {"admin.httpVersion", IDLE_JAVA},
    {"audit.impl.class", IDLE_JAVA},
    {"bitHashCacheSize", IDLE_JAVA},
    {"client.secure", IDLE_CLIENT},
    {"clientCnxnSocket", IDLE_CLIENT},
    {"commitProcessor.maxCommitBatchSize", IDLE_JAVA},
    {"commitProcessor.maxReadBatchSize", IDLE_JAVA},
    {"commitProcessor.numWorkerThreads", IDLE_JAVA},
    {"commitProcessor.shutdownTimeout", IDLE_JAVA},
    {"connection_throttle_decrease_ratio", IDLE_RATE},
    {"connection_throttle_drop_decrease", IDLE_RATE},
    {"connection_throttle_drop_increase", IDLE_RATE},
    {"connection_throttle_fill_count", IDLE_RATE},
    {"connection_throttle_fill_time", IDLE_RATE},
    {"connection_throttle_freeze_time", IDLE_RATE},
    {"connection_throttle_global_session_weight", IDLE_RATE},
    {"connection_throttle_local_session_weight", IDLE_RATE},
    {"connection_throttle_renew_session_weight", IDLE_RATE},
    {"connection_throttle_tokens", IDLE_RATE},
    {"connection_throttle_weight_enabled", IDLE_RATE},
    {"disableAutoWatchReset", IDLE_CLIENT},
    {"flushDelay", IDLE_COMMIT},
    {"follower.nodelay", IDLE_DELAY},
    {"follower.skipLearnerRequestToNextProcessor", IDLE_JAVA},
    {"forward_learner_requests_to_commit_processor_disabled", IDLE_JAVA},
    {"hostProvider.dnsSrvRefreshIntervalSeconds", IDLE_CLIENT},
    {"intBufferStartingSizeBytes", IDLE_JAVA},
    {"IPAuthenticationProvider.usexforwardedfor", IDLE_FORWARDED},
    {"jaasLoginRenew", IDLE_TICKET},
    {"jmx.log4j.disable", IDLE_JAVA},
    {"jmx.log4j.mbean", IDLE_JAVA},
    {"jvm.pause.monitor", IDLE_JAVA},
    {"jvm.pause.sleep.time.ms", IDLE_JAVA},
    {"jvm.pause.warn-threshold.ms", IDLE_JAVA},
    {"kerberos.minReLoginTimeMs", IDLE_TICKET},
    {"kerberos.shutdownTimeoutMs", IDLE_JAVA},
    {"kinit", IDLE_CLIENT},
    {"leader.ackLoggingFrequency", IDLE_JAVA},
    {"leader.closeSocketAsync", IDLE_JAVA},
    {"leader.nodelay", IDLE_DELAY},
    {"learner.asyncSending", IDLE_JAVA},
    {"learner.closeSocketAsync", IDLE_JAVA},
    {"maxBatchSize", IDLE_COMMIT},
    {"maxGetChildrenResponseCacheSize", IDLE_JAVA},
    {"maxInProcessingDeadWatchers", IDLE_JAVA},
    {"maxResponseCacheSize", IDLE_JAVA},
    {"maxWriteQueuePollTime", IDLE_COMMIT},
    {"messageTracker.BufferSize", IDLE_JAVA},
    {"messageTracker.Enabled", IDLE_JAVA},
    {"metricsProvider.maxQueueSize", IDLE_JAVA},
    {"metricsProvider.numWorkerThreads", IDLE_JAVA},
    {"metricsProvider.workerShutdownTimeoutMs", IDLE_JAVA},
    {"netty.advancedFlowControl.enabled", IDLE_JAVA},
    {"netty.server.earlyDropSecureConnectionHandshakes", IDLE_JAVA},
    {"nio.directBufferBytes", IDLE_JAVA},
    {"nio.numSelectorThreads", IDLE_JAVA},
    {"nio.numWorkerThreads", IDLE_JAVA},
    {"nio.shutdownTimeout", IDLE_JAVA},

    {"oraclePath", IDLE_ORACLE},
    {"pathStats.delay", IDLE_JAVA},
    {"pathStats.enabled", IDLE_JAVA},
    {"pathStats.initialDelay", IDLE_JAVA},
    {"pathStats.maxDepth", IDLE_JAVA},
    {"pathStats.sampleRate", IDLE_JAVA},
    {"pathStats.slotCapacity", IDLE_JAVA},
    {"pathStats.slotDuration", IDLE_JAVA},
    {"pathStats.topPathMax", IDLE_JAVA},
    {"quorum.cnxn.threads.size", IDLE_JAVA},
    {"request.timeout", IDLE_CLIENT},
    {"request_stale_connection_check", IDLE_STALE},
    {"request_stale_latency_check", IDLE_STALE},
    {"request_throttle_drop_stale", IDLE_STALE},
    {"request_throttle_stall_time", IDLE_JAVA},
    {"request_throttler.shutdownTimeout", IDLE_JAVA},
    {"requireClientAuthScheme", IDLE_REQUIRE},
    {"requireKerberosConfig", IDLE_JAVA},
    {"sasl.client", IDLE_CLIENT},
    {"sasl.client.allowReverseDnsLookup", IDLE_CLIENT},
    {"sasl.client.canonicalize.hostname", IDLE_CLIENT},
    {"sasl.client.username", IDLE_CLIENT},
    {"sasl.clientconfig", IDLE_CLIENT},
    {"server.principal", IDLE_CLIENT},
    {"server.realm", IDLE_CLIENT},
    {"serverCnxnFactory", IDLE_JAVA},
    {"shuffleDnsResponse", IDLE_CLIENT},
    {"terrarium.maxProposals", IDLE_BYTES},
    {"test.allowDiscontinuousProposals", IDLE_JAVA},
    {"testingonly.initialZxid", IDLE_JAVA},
    {"watcherCleanIntervalInSeconds", IDLE_JAVA},
    {"watcherCleanThreadsNum", IDLE_JAVA},
    {"watcherCleanThreshold", IDLE_JAVA},
    {"watchManagerName", IDLE_JAVA},
};

/* After "ssl." and "ssl.quorum.". */
static const struct config_idle config_idle_tls[] = {{"sslProvider", IDLE_JAVA},
                                                     {"allowReverseDnsLookup", IDLE_LOOKUP}};

static const char *const config_tls_keys[] = {
#define X(field, key, initial) key,
    CONFIG_TLS_TEXT_MAP(X) CONFIG_TLS_FLAG_MAP(X)
#undef X
        "handshakeDetectionTimeoutMillis"};

/* Keys with a number after them. */
static const char *const config_numbered[] = {"server.", "group.", "weight."};

static bool config_keys_contain(const char *const *keys, size_t count, struct span key)
{
    for (size_t i = 0; i < count; i++) {
        if (span_is(key, keys[i])) {
            return true;
        }
    }
    return false;
}

/* `key` without `prefix`; unchanged when it does not begin so. */
static struct span config_keys_strip(struct span key, const char *prefix)
{
    size_t len = strlen(prefix);

    if (key.len > len && memcmp(key.at, prefix, len) == 0) {
        return span_make(key.at + len, key.len - len);
    }
    return key;
}

static const struct config_idle *config_idle_in(const struct config_idle *rows, size_t count,
                                                struct span key)
{
    for (size_t i = 0; i < count; i++) {
        if (span_is(key, rows[i].key)) {
            return &rows[i];
        }
    }
    return NULL;
}

/* Returns NULL if the key has an effect or is unknown. */
static const struct config_idle *config_idle_find(struct span key)
{
    struct span rest;

    key = config_keys_strip(key, "zookeeper.");
    rest = config_keys_strip(key, "ssl.");
    if (rest.len < key.len) {
        const struct config_idle *idle = config_idle_in(
            config_idle_tls, ARRAY_COUNT(config_idle_tls), config_keys_strip(rest, "quorum."));

        if (idle != NULL) {
            return idle;
        }
    }
    return config_idle_in(config_idle, ARRAY_COUNT(config_idle), key);
}

const char *config_key_why(struct span key)
{
    const struct config_idle *idle = config_idle_find(key);

    ENSURE(idle != NULL);
    switch (idle->why) {
#define X(name, text) \
    case IDLE_##name: \
        return text;
        CONFIG_IDLE_MAP(X)
#undef X
    }
    UNREACHABLE();
}

enum config_key_kind config_key_kind(struct span key)
{
    struct span rest;

    if (config_idle_find(key) != NULL) {
        return CONFIG_KEY_IDLE;
    }
    key = config_keys_strip(key, "zookeeper.");
    if (config_keys_contain(config_used, ARRAY_COUNT(config_used), key)) {
        return CONFIG_KEY_USED;
    }
    if (config_keys_strip(key, "authProvider.").len < key.len) {
        return CONFIG_KEY_USED; /* any suffix is valid: authProvider.1, authProvider.x509 */
    }
    if (config_keys_strip(key, "superUser.").len < key.len ||
        config_keys_strip(key, CONFIG_JAAS_KEY ".").len < key.len) {
        return CONFIG_KEY_USED;
    }
    for (size_t i = 0; i < ARRAY_COUNT(config_numbered); i++) {
        rest = config_keys_strip(key, config_numbered[i]);
        if (rest.len < key.len && rest.at[0] >= '0' && rest.at[0] <= '9') {
            return CONFIG_KEY_USED;
        }
    }
    rest = config_keys_strip(config_keys_strip(key, "ssl."), "quorum.");
    if (rest.len < key.len && memcmp(key.at, "ssl.", 4) == 0 &&
        config_keys_contain(config_tls_keys, ARRAY_COUNT(config_tls_keys), rest)) {
        return CONFIG_KEY_USED;
    }
    return CONFIG_KEY_UNKNOWN;
}

const char *config_key_name(uint32_t index)
{
    if (index < ARRAY_COUNT(config_used)) {
        return config_used[index];
    }
    index -= (uint32_t)ARRAY_COUNT(config_used);
    return index < ARRAY_COUNT(config_idle) ? config_idle[index].key : NULL;
}

const char *config_tls_key_name(uint32_t index)
{
    return index < ARRAY_COUNT(config_tls_keys) ? config_tls_keys[index] : NULL;
}
