#include "cli/server/server_away.h"

#include "protocol/trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* How the number of a trace event is printed. */
enum away_number {
    NUMBER_NONE,
    NUMBER_WHOLE,
    NUMBER_HEX
};

/* "turned away HOST: " before [number] after [word] advice */
struct away_line {
    const char *level;
    const char *before;
    enum away_number number;
    const char *after;
    const char *advice;
};

static const struct away_line away_lines[AWAY_COUNT] = {
    [AWAY_HOST_FULL] = {"WARN", "the host already has ", NUMBER_WHOLE, " connections",
                        ", the limit set by maxClientCnxns: close unused clients on that host, or "
                        "raise maxClientCnxns (0 means no limit)"},
    [AWAY_FULL] = {"WARN", "this server already has ", NUMBER_WHOLE, " connections",
                   ", the limit set by maxCnxns or terrarium.maxConnections: raise these settings "
                   "and the process's limit of open files"},
    [AWAY_LONG] = {"WARN", "it sent a request of ", NUMBER_WHOLE, " bytes",
                   ", which is more than jute.maxbuffer: store less data per znode or multi, or "
                   "raise jute.maxbuffer on all servers and clients"},
    [AWAY_LARGE] = {"WARN", "it sent a request of ", NUMBER_WHOLE, " bytes",
                    ", and the large requests in progress would exceed largeRequestMaxBytes: raise "
                    "that limit or largeRequestThreshold"},
    [AWAY_MALFORMED] = {"WARN", "it sent a request that cannot be decoded", NUMBER_NONE, "",
                        ": the client does not follow the ZooKeeper protocol"},
    [AWAY_FUTURE] = {"WARN", "it has seen zxid ", NUMBER_HEX, ", but this server's last zxid is ",
                     ": the client will try another server. If every server rejects it, older data "
                     "was restored: restart the client"},
    [AWAY_SCHEME] = {"WARN", "authentication failed for the scheme ", NUMBER_NONE, "",
                     ": this server supports digest, ip, x509 (with TLS) and ensemble (if set as "
                     "an authProvider)"},
    [AWAY_NO_AUTH] = {"WARN", "session ", NUMBER_HEX, " is not authenticated",
                      ", but enforce.auth.schemes or sessionRequireClientSASLAuth requires "
                      "authentication: the client must log in with SASL or call addauth first"},
    [AWAY_SESSION] = {"INFO", "session ", NUMBER_HEX, " is unknown",
                      ": it has expired or belongs to another ensemble, so the client must open a "
                      "new session. If this happens often, raise the client's session timeout"},
    [AWAY_MOVED] = {"INFO", "session ", NUMBER_HEX, " has moved to another server",
                    ": if this repeats, two clients are sharing one session"},
    [AWAY_READ_ONLY] =
        {"INFO", "this server is read-only because it has no quorum", NUMBER_NONE, "",
         ", and the client does not accept read-only mode (canBeReadOnly is not set)"},
    [AWAY_NOT_SERVING] = {"INFO", "this server is not serving clients yet", NUMBER_NONE, "",
                          ": it is loading its data, has no leader, or is too far behind; see the "
                          "previous log lines"},
    [AWAY_LEADER] = {"INFO", "this server is the leader, and leaderServes=no", NUMBER_NONE, "",
                     ": clients must connect to the other servers"},
    [AWAY_TLS] = {"WARN", "it uses TLS on the plaintext client port", NUMBER_NONE, "",
                  ": connect to secureClientPort, set client.portUnification=true, or disable TLS "
                  "in the client"},
    [AWAY_HTTP] = {"WARN", "it sent an HTTP request to the client port", NUMBER_NONE, "",
                   ": use admin.serverPort (8080) for commands, or metricsProvider.httpPort (7000) "
                   "for metrics"},
    [AWAY_NO_CLIENT] = {"WARN", "it does not use the ZooKeeper protocol; its data begins with ",
                        NUMBER_NONE, "",
                        ": check which other program is configured to use this port"},
    [AWAY_LOGIN] = {"WARN", "", NUMBER_NONE, "", ""},
    [AWAY_READ_OPS] =
        {"WARN", "it has ", NUMBER_WHOLE, " operations",
         ", which is more than multiRead.maxOps: read in smaller batches, or raise that limit"},
    [AWAY_READ_BYTES] = {"WARN", "it would return ", NUMBER_WHOLE, " bytes",
                         ", which is more than multiRead.maxResponseBytes: read in smaller "
                         "batches, or raise that limit"},
    [AWAY_READ_MEMORY] =
        {"WARN", "it would return ", NUMBER_WHOLE, " bytes",
         ", which is more than a quarter of terrarium.bufferBytes, half of "
         "terrarium.sendLimitBytes or 1 GiB: read in smaller batches, or raise those settings"},
};

/* The part that was rejected, if the client itself may stay. */
static const char *away_subject(uint64_t why)
{
    if (why == AWAY_READ_OPS || why == AWAY_READ_BYTES || why == AWAY_READ_MEMORY) {
        return "a multiRead of ";
    }
    return why == AWAY_LOGIN ? "the SASL login of " : "";
}

const char *server_away_text(const struct effect *trace, char *buffer, size_t size)
{
    const char *who = (const char *)trace->bytes.at;
    const char *blank = trace->bytes.len > 0 ? memchr(who, ' ', trace->bytes.len) : NULL;
    int host = (int)(blank == NULL ? trace->bytes.len : (size_t)(blank - who));
    int word = blank == NULL ? 0 : (int)trace->bytes.len - host - 1;
    const struct away_line *line;
    char number[24] = "";
    char suppressed[64] = "";

    if (trace->a >= AWAY_COUNT) {
        return NULL;
    }
    line = &away_lines[trace->a];
    if (line->number != NUMBER_NONE) {
        snprintf(number, sizeof number, line->number == NUMBER_HEX ? "0x%" PRIx64 : "%" PRIu64,
                 trace->b);
    }
    if (trace->c > 0) {
        snprintf(suppressed, sizeof suppressed, " (%" PRIu64 " more since the last such line)",
                 trace->c);
    }
    snprintf(buffer, size, "rejected %sclient %.*s: %s%s%s%.*s%s%s", away_subject(trace->a), host,
             who, line->before, number, line->after, word, blank == NULL ? "" : blank + 1,
             line->advice, suppressed);
    return line->level;
}
