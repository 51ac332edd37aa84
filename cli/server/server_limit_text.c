#include "cli/server/server_limit_text.h"

#include "base/ensure.h"
#include "protocol/trace.h"

#include <inttypes.h>
#include <stdio.h>

#define LIMIT_REMEDY \
    "Delete znodes, or raise that server's memory limit or terrarium.maxTreeBytes, and restart it"

const char *server_limit_text(const struct effect *trace, uint32_t suppressed, char *buffer,
                              size_t size)
{
    char limit[96];

    if (trace->c == 0) {
        snprintf(limit, sizeof limit, "the server's limit is %" PRIu64, trace->b);
    } else {
        snprintf(limit, sizeof limit, "the limit of server %" PRIu64 " is %" PRIu64, trace->c,
                 trace->b);
    }
    switch (trace->id) {
    case TRACE_TREE_FILLS:
        snprintf(buffer, size,
                 "the tree is nearly full: it takes %" PRIu64 " bytes, and %s. Above that, writes "
                 "that grow it fail with QUOTAEXCEEDED. " LIMIT_REMEDY,
                 trace->a, limit);
        return "WARN";
    case TRACE_TREE_HAS_ROOM:
        snprintf(buffer, size, "the tree has room again: it takes %" PRIu64 " bytes, and %s",
                 trace->a, limit);
        return "INFO";
    case TRACE_TREE_FULL:
        snprintf(buffer, size,
                 "the tree is full: refused a write with QUOTAEXCEEDED, because the tree would "
                 "take %" PRIu64 " bytes, and %s (%u more since the last such line). " LIMIT_REMEDY,
                 trace->a, limit, suppressed);
        return "WARN";
    default:
        UNREACHABLE();
    }
}
