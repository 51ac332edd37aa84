/* server_limit_text.h - the log lines about a tree that reaches its limit of bytes. */
#ifndef CLI_SERVER_SERVER_LIMIT_TEXT_H
#define CLI_SERVER_SERVER_LIMIT_TEXT_H

#include "base/step.h"

/* Print TRACE_TREE_FILLS, TRACE_TREE_HAS_ROOM or TRACE_TREE_FULL, and return the line's level.
 * `suppressed` refusals have not been logged. */
const char *server_limit_text(const struct effect *trace, uint32_t suppressed, char *buffer,
                              size_t size);

#endif
