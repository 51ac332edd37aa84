/* check_security.c - decides whether the security settings can be honoured.
 *
 * `server --check` and a starting server both run these rules, so they reach the same verdict. A
 * setting whose protection this server cannot give is an error. A permissive setting or default is
 * a warning that names its key. docs/operate/tls.md lists the rules. */
#include "base/strings.h"
#include "cli/server/check.h"
#include "cli/server/server_http.h"
#include "cli/server/server_tls.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#define SECURITY_PACKAGE   "org.apache.zookeeper.server.auth."
#define SECURITY_WHY_BYTES 1200u

/* The line of the key PREFIX`rest`; `rest` ends at a colon, if it has one. */
static uint32_t security_line(const struct check *check, const char *prefix, const char *rest)
{
    char key[128];

    snprintf(key, sizeof key, "%s%.*s", prefix, (int)strcspn(rest, ":"), rest);
    return check_line_of(check, key);
}

/* ---- TLS ---- */

static void security_check_expiry(struct check *check, const char *prefix,
                                  const struct tls_context *context)
{
    struct tls_expiring first;
    int64_t end_s = tls_context_end(context, &first);
    int64_t left_s = end_s == INT64_MAX ? INT64_MAX : end_s - (int64_t)time(NULL);
    char key[128];

    if (left_s >= TLS_SOON_S) {
        return;
    }
    snprintf(key, sizeof key, "%s%s.location", prefix, first.store);
    if (left_s <= 0) {
        check_warning(check, check_line_of(check, key),
                      "%s: the certificate %s has expired, and peers reject it: renew it", key,
                      first.name);
    } else {
        check_warning(check, check_line_of(check, key),
                      "%s: the certificate %s expires in %" PRId64 " days: renew it", key,
                      first.name, left_s / 86400);
    }
}

/* Load the stores, protocols and cipher suites with the code that serves connections. `flaw` is the
 * result of reading the settings. On failure, `why` gets "KEY: PROBLEM". */
static bool security_load(struct check *check, const struct tls_settings *settings,
                          const char *flaw, char why[SECURITY_WHY_BYTES])
{
    struct tls_context *context;
    const char *text;

    if (flaw != NULL) {
        snprintf(why, SECURITY_WHY_BYTES, "%s%s", settings->prefix, flaw);
        return false;
    }
    context = tls_context_make(settings, why, SECURITY_WHY_BYTES);
    if (context == NULL) {
        return false;
    }
    for (uint32_t i = 0; (text = tls_context_warning(context, i)) != NULL; i++) {
        check_warning(check, security_line(check, "", text), "%s", text);
    }
    if (check->report == NULL) { /* a running server reports expiry itself, every day */
        security_check_expiry(check, settings->prefix, context);
    }
    tls_context_drop(context);
    return true;
}

/* A type is wrong even while no port uses its store: the operator must learn that before the
 * restart that enables TLS. */
static void security_check_types(struct check *check)
{
    const struct config *config = &check->config;
    const struct config_tls metrics = {.key_type = config->metrics_key_type,
                                       .trust_type = config->metrics_trust_type};
    const struct {
        const char *prefix, *flaw;
    } sets[] = {{"ssl.", server_tls_check_types(&config->client_tls, SERVER_TLS_ACCEPTS)},
                {"ssl.quorum.", server_tls_check_types(&config->quorum_tls, SERVER_TLS_BOTH)},
                {"metricsProvider.ssl.", server_tls_check_types(&metrics, SERVER_TLS_ACCEPTS)}};

    for (size_t i = 0; i < sizeof sets / sizeof sets[0]; i++) {
        if (sets[i].flaw != NULL) {
            check_error(check, security_line(check, sets[i].prefix, sets[i].flaw),
                        "%s%s: convert the store with keytool -importkeystore, or remove the key "
                        "if the store is not used",
                        sets[i].prefix, sets[i].flaw);
        }
    }
}

/* The stores are configured, but no port uses them. */
static void security_check_unused(struct check *check, const char *prefix,
                                  const struct config_tls *tls, const char *advice)
{
    const struct {
        const char *key;
        struct span path;
    } stores[] = {{"keyStore.location", tls->key_store},
                  {"trustStore.location", tls->trust_store},
                  {"server.trustStore.location", tls->server_trust_store},
                  {"client.keyStore.location", tls->client_key_store}};
    const char *key = NULL;
    char path[4096] = "";
    uint32_t line;

    for (size_t i = 0; path[0] == '\0' && i < sizeof stores / sizeof stores[0]; i++) {
        key = stores[i].key;
        check_copy(path, sizeof path, stores[i].path);
    }
    if (path[0] == '\0') {
        return;
    }
    line = security_line(check, prefix, key);
    check_warning(check, line, "%s%s is not used, and connections are not encrypted: %s", prefix,
                  key, advice);
    if (access(path, R_OK) != 0) {
        check_warning(check, line, "%s%s: %s cannot be read: %s", prefix, key, path,
                      strerror(errno));
    }
}

/* Without its location, the store of one role is silently replaced by the common one. */
static void security_check_location(struct check *check, const char *prefix, const char *store,
                                    struct span location)
{
    static const char *const others[] = {"password", "passwordPath", "type"};
    char key[128];

    for (size_t i = 0; location.len == 0 && i < sizeof others / sizeof others[0]; i++) {
        snprintf(key, sizeof key, "%s%s.%s", prefix, store, others[i]);
        if (check_line_of(check, key) > 0) {
            check_warning(check, check_line_of(check, key),
                          "%s has no effect without %s%s.location, so the common store applies",
                          key, prefix, store);
        }
    }
}

/* Apache 3.10 takes the default of the key crl from this property of Java. Source: X509Util. */
static void security_check_revocation(struct check *check, const char *prefix)
{
    static const char key[] = "com.sun.net.ssl.checkRevocation";
    char value[8];

    check_copy(value, sizeof value, config_other(&check->config, key));
    if (strcasecmp(value, "true") == 0 && security_line(check, prefix, "crl") == 0) {
        check_error(check, check_line_of(check, key),
                    "%s: is not supported, so revoked certificates would be accepted: remove it, "
                    "or set %scrl=false",
                    key, prefix);
    }
}

static void security_check_tls(struct check *check, enum live_keys keys, const char *enabled_by)
{
    bool quorum = keys == LIVE_KEYS_QUORUM;
    const struct config_tls *tls = quorum ? &check->config.quorum_tls : &check->config.client_tls;
    const char *prefix = quorum ? "ssl.quorum." : "ssl.";
    uint32_t line = check_line_of(check, enabled_by);
    uint32_t client_host_line = security_line(check, prefix, "clientHostnameVerification");
    static struct server_tls_texts texts;
    struct tls_settings settings;
    const char *flaw = server_tls_read(&settings, &texts, tls, prefix,
                                       quorum ? SERVER_TLS_BOTH : SERVER_TLS_ACCEPTS);
    char why[SECURITY_WHY_BYTES];

    if (tls->key_store.len == 0) {
        check_error(check, line,
                    "%s needs a certificate: set %skeyStore.location to the file with this "
                    "server's private key and certificate",
                    enabled_by, prefix);
    }
    /* A server always verifies the servers that it connects to, regardless of clientAuth. */
    if (tls->trust_store.len == 0 &&
        (quorum || (tls->server_trust_store.len == 0 && !span_is(tls->client_auth, "none")))) {
        check_error(check, line,
                    "%s needs trusted certificates: set %strustStore.location; the system's "
                    "certificate authorities are not trusted by default",
                    enabled_by, prefix);
    }
    if (client_host_line > 0 && tls->client_host_verification &&
        (!tls->host_verification || span_is(tls->client_auth, "none"))) {
        check_error(check, client_host_line,
                    "%sclientHostnameVerification=true cannot be honoured with %s%s: remove one "
                    "of the two",
                    prefix, prefix,
                    tls->host_verification ? "clientAuth=none" : "hostnameVerification=false");
    }
    security_check_location(check, prefix, "client.keyStore", tls->client_key_store);
    security_check_location(check, prefix, "server.trustStore", tls->server_trust_store);
    security_check_revocation(check, prefix);
    if (!security_load(check, &settings, flaw, why)) {
        check_error(check, security_line(check, "", why), "%s%s", flaw == NULL ? "TLS: " : "", why);
    }
}

static void security_check_clients(struct check *check)
{
    const struct config *config = &check->config;
    const char *enabled_by = server_tls_enabled_by(config, LIVE_KEYS_CLIENT);

    if (enabled_by == NULL) {
        security_check_unused(check, "ssl.", &config->client_tls, "set secureClientPort");
        return;
    }
    security_check_tls(check, LIVE_KEYS_CLIENT, enabled_by);
    if (config->tls_auth_provider.len > 0 && !span_is(config->tls_auth_provider, "x509")) {
        check_error(check, check_line_of(check, "ssl.authProvider"),
                    "ssl.authProvider: only x509 is built in, and Java classes cannot be loaded");
    }
}

static void security_check_quorum(struct check *check)
{
    const struct config *config = &check->config;
    const char *enabled_by = server_tls_enabled_by(config, LIVE_KEYS_QUORUM);
    const char *login = config->sasl_server_required ? " after a SASL login" : "";

    if (enabled_by == NULL) {
        if (!config->standalone && server_tls_enabled_by(config, LIVE_KEYS_ADMIN) == NULL) {
            security_check_unused(check, "ssl.quorum.", &config->quorum_tls, "set sslQuorum=true");
        }
        return;
    }
    security_check_tls(check, LIVE_KEYS_QUORUM, enabled_by);
    if (!span_is(config->quorum_tls.client_auth, "need")) {
        check_warning(check, check_line_of(check, "ssl.quorum.clientAuth"),
                      "ssl.quorum.clientAuth is not set to need, so a peer without a certificate "
                      "can join the ensemble%s",
                      login);
    }
    if (config->port_unification) {
        check_warning(check, check_line_of(check, "portUnification"),
                      "portUnification=true lets a peer without TLS join the ensemble%s: remove it "
                      "once all servers have sslQuorum=true",
                      login);
    }
}

/* ---- authentication ---- */

static void security_check_provider(struct check *check, const struct config_pair *pair)
{
    static const char *const built_in[] = {SECURITY_PACKAGE "DigestAuthenticationProvider",
                                           SECURITY_PACKAGE "EnsembleAuthenticationProvider",
                                           SECURITY_PACKAGE "IPAuthenticationProvider",
                                           SECURITY_PACKAGE "X509AuthenticationProvider", ""};
    const char *flaw = config_value_flaw(pair->value);

    for (size_t i = 0; i < sizeof built_in / sizeof built_in[0]; i++) {
        if (span_is(pair->value, built_in[i])) {
            return;
        }
    }
    if (span_is(pair->value, SECURITY_PACKAGE "SASLAuthenticationProvider")) {
        struct span section = check->config.sasl_client_port_context;

        if (check->config.sasl.server.mechanism == SASL_NONE) {
            check_warning(check, pair->line,
                          "%.*s: clients cannot log in with SASL without the JAAS section %.*s: "
                          "set " CONFIG_JAAS_FILE_KEY " to a file with that section",
                          (int)pair->key.len, (const char *)pair->key.at, (int)section.len,
                          (const char *)section.at);
        }
        return;
    }
    check_error(
        check, pair->line, "%.*s: the Java class %.*s cannot be loaded: %s", (int)pair->key.len,
        (const char *)pair->key.at, (int)pair->value.len, (const char *)pair->value.at,
        flaw != NULL ? flaw : "only the schemes digest, ip, x509, sasl and ensemble are built in");
}

static void security_check_authentication(struct check *check)
{
    const struct config *config = &check->config;
    const char *key = "enforce.auth.schemes";

    for (uint32_t i = 0; i < config->other_count; i++) {
        if (span_has_prefix(config->others[i].key, "authProvider.") ||
            span_has_prefix(config->others[i].key, "zookeeper.authProvider.")) {
            security_check_provider(check, &config->others[i]);
        }
    }
    if (!config->require_client_sasl && !config->enforce_auth &&
        config->enforced_auth_schemes.len > 0) {
        check_warning(check, check_line_of(check, key),
                      "%s has no effect, and clients need not authenticate: set "
                      "enforce.auth.enabled=true",
                      key);
    }
}

/* ---- the HTTP ports ---- */

/* Unusable stores leave HTTPS off, with `effect`. NULL: that would be less safe than configured, or
 * leave nothing to serve, so it is an error. Returns whether the port accepts TLS. */
static bool security_check_https(struct check *check, enum live_keys keys, const char *effect)
{
    const char *enabled_by = server_tls_enabled_by(&check->config, keys);
    static struct server_tls_texts texts;
    struct tls_settings settings = {};
    char why[SECURITY_WHY_BYTES];

    if (enabled_by == NULL) {
        return false;
    }
    if (security_load(check, &settings,
                      server_tls_read_http(&settings, &texts, &check->config, keys), why)) {
        return true;
    }
    if (effect == NULL) {
        check_error(check, check_line_of(check, enabled_by), "%s cannot be honoured: %s",
                    enabled_by, why);
    } else {
        check_warning(check, check_line_of(check, enabled_by), "%s cannot be honoured, so %s: %s",
                      enabled_by, effect, why);
    }
    return false;
}

static void security_check_admin(struct check *check)
{
    const struct config *config = &check->config;
    uint32_t line = check_line_of(check, "admin.needClientAuth");
    bool secure = security_check_https(check, LIVE_KEYS_ADMIN,
                                       config->admin_force_tls     ? "the admin port stays closed"
                                       : config->admin_client_auth ? NULL
                                                                   : "the admin port has no TLS");

    if (secure && config->admin_client_auth && config->quorum_tls.server_trust_store.len > 0) {
        check_warning(
            check, line,
            "admin.needClientAuth admits the certificates that ssl.quorum.trustStore.location "
            "trusts: ssl.quorum.server.trustStore.location does not apply to the admin port");
    }
    if (!config->admin_enabled || !config->admin_client_auth || config->admin_force_tls) {
        return;
    }
    if (!config->admin_unification) {
        check_error(check, line,
                    "admin.needClientAuth: without TLS, the admin port cannot ask for a "
                    "certificate: set admin.forceHttps=true");
    } else if (secure) {
        check_warning(check, line,
                      "admin.needClientAuth does not apply to plaintext requests, which "
                      "admin.portUnification allows: set admin.forceHttps=true");
    }
}

static void security_check_metrics(struct check *check)
{
    const struct config *config = &check->config;
    bool plain = server_has_plain_metrics(config);

    if (security_check_https(check, LIVE_KEYS_METRICS, plain ? "the metrics have no TLS" : NULL) &&
        plain && config->metrics_need_auth) {
        check_warning(check, check_line_of(check, "metricsProvider.httpPort"),
                      "metricsProvider.httpPort serves the metrics without the client certificate "
                      "that HTTPS needs: remove the key");
    }
    if (!server_has_https_metrics(config) && config->metrics_key_store.len > 0) {
        check_warning(check, check_line_of(check, "metricsProvider.ssl.keyStore.location"),
                      "metricsProvider.ssl.keyStore.location is not used: set "
                      "metricsProvider.className and metricsProvider.httpsPort");
    }
}

void check_security(struct check *check)
{
    check_protections(check);
    security_check_types(check);
    security_check_clients(check);
    security_check_quorum(check);
    check_hosts(check);
    security_check_authentication(check);
    check_sasl(check);
    security_check_admin(check);
    security_check_metrics(check);
}
