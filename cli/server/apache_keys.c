#include "cli/server/apache_keys.h"

#include "base/array.h"
#include "base/text.h"
#include "cli/server/check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define PROPERTY  .places = APACHE_LINE | APACHE_FLAG
#define PARSED    .places = APACHE_LINE, .parsed = true
#define BOTH      .places = APACHE_LINE | APACHE_FLAG, .parsed = true
#define BARE      .places = APACHE_BARE_FLAG
#define ANY_PORT  .odd = "0", .odd_effect = "listens on a random port"
#define NOT_EMPTY .odd = "", .odd_effect = "fails"

/* The keys that are not ordinary system properties, or whose meaning must not change unnoticed. The
 * first match counts. A key after "ssl.quorum." has the row of the same key after "ssl.". */
static const struct apache_key apache_keys[] = {
    {"admin.enableServer", PROPERTY, .word = "false", .guard = APACHE_IF_TRUE},
    {"admin.forceHttps", PROPERTY, .guard = APACHE_IF_FALSE},
    {"admin.needClientAuth", PROPERTY, .guard = APACHE_IF_FALSE},
    {"admin.rateLimiterIntervalInMS", PROPERTY, .syntax = APACHE_DECIMAL},
    {"admin.restore.enabled", PROPERTY, .guard = APACHE_IF_TRUE},
    {"admin.serverAddress", PROPERTY, .guard = APACHE_IF_REPLACED},
    {"admin.serverPort", PROPERTY, .syntax = APACHE_PORT},
    {"admin.snapshot.enabled", PROPERTY, .guard = APACHE_IF_TRUE},
    {"allowSaslFailedClients", PROPERTY, .guard = APACHE_IF_TRUE},
    {"audit.enable", PROPERTY, .guard = APACHE_IF_FALSE},
    {"authProvider.", PROPERTY, .guard = APACHE_IF_REPLACED},
    {"autopurge.purgeInterval", PARSED, .guard = APACHE_IF_SOONER, .deletes = true},
    {"autopurge.snapRetainCount", PARSED, .guard = APACHE_IF_LOWER, .deletes = true},
    {"clientPort", PARSED, ANY_PORT, .syntax = APACHE_PORT, .guard = APACHE_IF_OTHER},
    {"clientPortAddress", PARSED, .guard = APACHE_IF_REPLACED},
    {"clientPortListenBacklog", PARSED},
    {"cnxTimeout", PROPERTY, .syntax = APACHE_DECIMAL},
    {"commitLogCount", PROPERTY, .syntax = APACHE_TRIED, .least = 500},
    {"connectToLearnerMasterLimit", PARSED},
    {"dataDir", PARSED, .guard = APACHE_IF_OTHER, .deletes = true},
    {"dataLogDir", PARSED, .odd = "", .odd_effect = "keeps its logs in /version-2",
     .guard = APACHE_IF_OTHER, .deletes = true},
    {"DigestAuthenticationProvider.digestAlg", PROPERTY, .guard = APACHE_IF_OTHER},
    {"DigestAuthenticationProvider.enabled", PROPERTY, .guard = APACHE_IF_TRUE},
    {"DigestAuthenticationProvider.superDigest", PROPERTY, .guard = APACHE_IF_OTHER},
    {"dynamicConfigFile", PARSED, NOT_EMPTY},
    {"electionAlg", PARSED, .syntax = APACHE_PORT},
    {"electionPortBindRetry", PROPERTY, .below = 3},
    {"emulate353TTLNodes", PROPERTY, .guard = APACHE_IF_TRUE, .deletes = true},
    {"enforce.auth.enabled", PROPERTY, .guard = APACHE_IF_FALSE},
    {"enforce.auth.schemes", PROPERTY, .guard = APACHE_IF_REPLACED},
    {"fips-mode", PROPERTY, .guard = APACHE_IF_TRUE},
    {"forceSync", PROPERTY, .word = "no", .guard = APACHE_IF_FALSE, .deletes = true},
    {"fsync.warningthresholdms", PROPERTY | APACHE_BARE_FLAG, .syntax = APACHE_LONG},
    {"globalOutstandingLimit", PROPERTY, .below = 1},
    {"group.", PARSED},
    {"initLimit", PARSED},
    {"java.net.preferIPv4Stack", BARE, .guard = APACHE_IF_FALSE},
    {"java.net.preferIPv6Addresses", BARE},
    {"java.security.auth.login.config", BARE, .guard = APACHE_IF_REPLACED},
    {"java.security.krb5.", BARE, .guard = APACHE_IF_REPLACED},
    {"jute.maxbuffer", BARE},
    {"jute.maxbuffer.extrasize", PROPERTY, .below = 1024, .odd = "-1", .odd_effect = "uses 1024"},
    {"jvm.pause.info-threshold.ms", PARSED},
    {"kerberos.removeHostFromPrincipal", PROPERTY, .word = "true", .guard = APACHE_IF_OTHER},
    {"kerberos.removeRealmFromPrincipal", PROPERTY, .word = "true", .guard = APACHE_IF_OTHER},
    {"leaderServes", PROPERTY, .word = "no"},
    {"letAnySaslUserDoX", PROPERTY, .guard = APACHE_IF_OTHER},
    {"localSessionsEnabled", PARSED},
    {"localSessionsUpgradingEnabled", PARSED},
    {"maxClientCnxns", PARSED},
    {"maxSessionTimeout", PARSED},
    {"metricsProvider.className", PARSED, NOT_EMPTY},
    {"metricsProvider.exportJvmInfo", PARSED, .syntax = APACHE_TRIED},
    {"metricsProvider.httpHost", PARSED},
    {"metricsProvider.ssl.need.client.auth", PARSED, .syntax = APACHE_TRIED,
     .guard = APACHE_IF_FALSE},
    {"metricsProvider.ssl.", PARSED, .syntax = APACHE_TRIED},
    {"metricsProvider.", PARSED, .syntax = APACHE_PORT},
    {"minSessionTimeout", PARSED},
    {"multiAddress.reachabilityCheckTimeoutMs", BOTH, .syntax = APACHE_DECIMAL},
    {"multiAddress.", BOTH},
    {"multiRead.maxResponseBytes", PROPERTY, .syntax = APACHE_LONG},
    {"myid", .places = 0},
    {"observer.election.DelayMs", PROPERTY, .syntax = APACHE_LONG},
    {"observer.reconnectDelayMs", PROPERTY, .syntax = APACHE_LONG},
    {"observerMasterPort", PARSED, .syntax = APACHE_PORT, .below = -1},
    {"peerType", PARSED},
    {"portUnification", PARSED, .guard = APACHE_IF_TRUE},
    {"preAllocSize", PROPERTY, .syntax = APACHE_TRIED},
    {"quorum.auth.enableSasl", PARSED, .guard = APACHE_IF_FALSE},
    {"quorum.auth.learnerRequireSasl", PARSED, .guard = APACHE_IF_FALSE},
    {"quorum.auth.serverRequireSasl", PARSED, .guard = APACHE_IF_FALSE},
    {"quorum.auth.", PARSED, .guard = APACHE_IF_OTHER},
    {"quorumListenOnAllIPs", PARSED},
    {"readonlymode.enabled", BARE},
    {"reconfigEnabled", PARSED},
    {"sasl.serverconfig", PROPERTY, .guard = APACHE_IF_OTHER},
    {"SASLAuthenticationProvider.superPassword", PROPERTY, .guard = APACHE_IF_OTHER},
    {"secureClientPort", PARSED, ANY_PORT, .syntax = APACHE_PORT},
    {"secureClientPortAddress", PARSED, .guard = APACHE_IF_REPLACED},
    {"security.auth_to_local", PROPERTY, .guard = APACHE_IF_OTHER},
    {"server.", PARSED},
    {"sessionRequireClientSASLAuth", PROPERTY, .guard = APACHE_IF_FALSE},
    {"skipACL", PROPERTY, .word = "yes", .guard = APACHE_IF_TRUE},
    {"snapshot.trust.empty", PROPERTY, .guard = APACHE_IF_TRUE, .deletes = true},
    {"snapSizeLimitInKb", PROPERTY, .syntax = APACHE_LONG},
    {"ssl.ciphersuites", PROPERTY, NOT_EMPTY},
    {"ssl.clientAuth", PROPERTY, .guard = APACHE_IF_OTHER},
    {"ssl.clientHostnameVerification", PROPERTY, .guard = APACHE_IF_FALSE},
    {"ssl.crl", PROPERTY, .guard = APACHE_IF_FALSE},
    {"ssl.enabledProtocols", PROPERTY, NOT_EMPTY},
    {"ssl.handshakeDetectionTimeoutMillis", PROPERTY, .syntax = APACHE_DECIMAL},
    {"ssl.hostnameVerification", PROPERTY, .guard = APACHE_IF_FALSE},
    {"ssl.ocsp", PROPERTY, .guard = APACHE_IF_FALSE},
    {"ssl.protocol", PROPERTY, NOT_EMPTY},
    {"ssl.server.trustStore.location", PROPERTY, .guard = APACHE_ALWAYS},
    {"ssl.trustStore.location", PROPERTY, .guard = APACHE_IF_REPLACED},
    {"sslQuorum", PARSED, .guard = APACHE_IF_FALSE},
    {"sslQuorumReloadCertFiles", PARSED},
    {"standaloneEnabled", PARSED},
    {"superUser", PROPERTY, .guard = APACHE_IF_OTHER},
    {"superUser.", PROPERTY, .guard = APACHE_IF_OTHER},
    {"syncEnabled", PARSED},
    {"syncLimit", PARSED},
    {"tickTime", PARSED},
    {"txnLogSizeLimitInKb", PROPERTY, .syntax = APACHE_LONG},
    {"weight.", PARSED},
    {"X509AuthenticationProvider.superUser", PROPERTY, .guard = APACHE_IF_OTHER},
    {"znode.container.maxNeverUsedIntervalMs", BARE, .syntax = APACHE_LONG,
     .guard = APACHE_IF_SOONER, .deletes = true},
    {"znode.container.", BARE},
};

struct apache_key apache_key_find(struct span key)
{
    static const char quorum[] = "ssl.quorum.";
    char name[128];

    check_copy(name, sizeof name, key);
    if (strncmp(name, quorum, sizeof quorum - 1) == 0) {
        memmove(name + 4, name + sizeof quorum - 1, strlen(name + sizeof quorum - 1) + 1);
    }
    for (size_t i = 0; i < ARRAY_COUNT(apache_keys); i++) {
        size_t len = strlen(apache_keys[i].key);

        if (strncmp(name, apache_keys[i].key, apache_keys[i].key[len - 1] == '.' ? len : len + 1) ==
            0) {
            return apache_keys[i];
        }
    }
    return (struct apache_key){"", PROPERTY};
}

/* Long.parseLong, or Long.decode, which also reads 0x1f, #1f and the octal 037. */
static bool apache_parse_number(const char *text, bool decode, int64_t *number)
{
    const char *digits = text + (text[0] == '-' || text[0] == '+' ? 1 : 0);
    int base = 10;
    char joined[64];

    if (decode && (digits[0] == '#' || strncasecmp(digits, "0x", 2) == 0)) {
        base = 16;
        digits += digits[0] == '#' ? 1 : 2;
    } else if (decode && digits[0] == '0') {
        base = 8;
    }
    if (digits[0] == '\0' ||
        digits[strspn(digits, base == 16  ? "0123456789abcdefABCDEF"
                              : base == 8 ? "01234567"
                                          : "0123456789")] != '\0' ||
        snprintf(joined, sizeof joined, "%c%s", text[0] == '-' ? '-' : '+', digits) >=
            (int)sizeof joined) {
        return false;
    }
    errno = 0;
    *number = strtoll(joined, NULL, base);
    return errno == 0;
}

static bool apache_read_number(const struct apache_key *key, bool strict, const char *text,
                               int64_t *number)
{
    bool wide = key->syntax == APACHE_LONG || strcmp(key->key, "preAllocSize") == 0;
    int64_t read;

    strict = strict || key->syntax == APACHE_DECIMAL;
    if (!apache_parse_number(text, !strict && key->syntax != APACHE_TRIED, &read) ||
        (!wide && (read < INT32_MIN || read > INT32_MAX))) {
        return !strict;
    }
    *number = key->least > 0 && read < key->least ? key->least : read;
    return true;
}

/* Double.parseDouble, which allows the suffixes f and d. Source: ZKDatabase. */
static void apache_read_ratio(const char *text, int64_t *ppm)
{
    char *end;
    double ratio = strtod(text, &end);

    if (end > text && strlen(end) <= 1 && strchr("fFdD", end[0]) != NULL && ratio <= 1) {
        *ppm = ratio < -1000000 ? -1000000 : (int64_t)(ratio * 1e6 + (ratio < 0 ? -1e-4 : 1e-4));
    }
}

bool apache_read(const struct apache_key *key, enum apache_place place, struct span text,
                 struct config_value *value)
{
    bool strict = key->parsed && place == APACHE_LINE && key->syntax != APACHE_TRIED;
    char copy[128];

    check_copy(copy, sizeof copy, text);
    switch (value->type) {
    case CONFIG_NUMBER:
        return apache_read_number(key, strict, copy, &value->number);
    case CONFIG_RATIO:
        apache_read_ratio(copy, &value->number);
        break;
    case CONFIG_FLAG:
        if (key->word != NULL) {
            value->number = strcmp(copy, key->word) == 0 ? !value->number : value->number;
            break;
        }
        value->number = strcasecmp(copy, "true") == 0;
        return !strict || value->number != 0 || strcasecmp(copy, "false") == 0;
    case CONFIG_TEXT:
        value->text = text;
        break;
    }
    return true;
}

bool apache_fit(const struct apache_key *key, int64_t initial, struct config_value *value)
{
    if (value->type != CONFIG_NUMBER ||
        (value->number >= value->least && value->number <= value->most)) {
        return true;
    }
    if (value->number > value->most) {
        value->number = value->most;
        return key->syntax != APACHE_PORT;
    }
    /* A range that begins above 0 has no value for "off", so the default is nearest in meaning. */
    value->number = key->below > 0 ? key->below : value->least > 0 ? initial : value->least;
    return (key->syntax != APACHE_PORT || key->below != 0) && strcmp(key->key, "tickTime") != 0;
}

void apache_print(const struct apache_key *key, const struct config_value *value, char *buffer,
                  size_t size)
{
    static const char *const words[2][2] = {{"false", "true"}, {"no", "yes"}};
    bool yes_or_no = key->word != NULL && strlen(key->word) <= 3;

    switch (value->type) {
    case CONFIG_NUMBER:
        snprintf(buffer, size, "%" PRId64, value->number);
        break;
    case CONFIG_RATIO:
        snprintf(buffer, size, "%f", (double)value->number / 1e6);
        break;
    case CONFIG_FLAG:
        snprintf(buffer, size, "%s", words[yes_or_no][value->number != 0]);
        break;
    case CONFIG_TEXT:
        check_copy(buffer, size, value->text);
        break;
    }
}
