#include "cli/server/server_phrase.h"

#include "protocol/trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Source: NIOServerCnxnFactory.doAccept, NIOServerCnxn.readLength, ZooKeeperServer. */
static void phrase_turned_away(const struct effect *trace, char *end, size_t size)
{
    const char *client = (const char *)trace->bytes.at;
    int host = 0;

    while ((size_t)host < trace->bytes.len && client[host] != ' ') {
        host++;
    }
    switch (trace->a) {
    case AWAY_HOST_FULL:
        snprintf(end, size, " [Too many connections from /%.*s - max is %" PRIu64 "]", host, client,
                 trace->b);
        return;
    case AWAY_FULL:
        snprintf(end, size, " [Too many connections max allowed is %" PRIu64 "]", trace->b);
        return;
    case AWAY_LONG:
        snprintf(end, size, " [Len error]");
        return;
    case AWAY_FUTURE:
        snprintf(end, size, " [Refusing session request as it has seen zxid 0x%" PRIx64 "]",
                 trace->b);
        return;
    case AWAY_READ_ONLY:
        snprintf(end, size, " [Refusing session request for not-read-only client]");
        return;
    case AWAY_SESSION:
        snprintf(end, size, " [Invalid session 0x%" PRIx64 "]", trace->b);
        return;
    default:
        return;
    }
}

/* Source: FileTxnLog.commit, ZooKeeperServer.expire and checkQuota, DataTree, QuorumPeer. */
void server_phrase_append(const struct effect *trace, char *line, size_t size)
{
    char *end = line + strlen(line);

    size -= (size_t)(end - line);
    switch (trace->id) {
    case TRACE_TURNED_AWAY:
        phrase_turned_away(trace, end, size);
        return;
    case TRACE_SLOW_SYNC:
        if (trace->c <= trace->a / 2) { /* otherwise the disk is not the cause */
            snprintf(end, size,
                     " [fsync-ing the write ahead log in SyncThread:0 took %" PRIu64 "ms]",
                     trace->a);
        }
        return;
    case TRACE_SESSION_EXPIRED:
        snprintf(end, size, " [Expiring session 0x%" PRIx64 "]", trace->a);
        return;
    case TRACE_QUOTA_EXCEEDED:
        snprintf(end, size, " [Quota exceeded]");
        return;
    case TRACE_DIGEST_MISMATCH:
        snprintf(end, size, " [Digests are not matching]");
        return;
    case TRACE_DISK_ERROR:
        snprintf(end, size, "%s",
                 trace->a == ERR_REFUSED ? " [Unable to load database on disk]" : "");
        return;
    default:
        return;
    }
}
