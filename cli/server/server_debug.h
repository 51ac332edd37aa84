/* server_debug.h - the log lines of the level DEBUG: trace events that have no sentence. */
#ifndef CLI_SERVER_SERVER_DEBUG_H
#define CLI_SERVER_SERVER_DEBUG_H

#include "base/step.h"

/* Format an event as its word and its fields from protocol/trace.h, truncated to `size` bytes. */
void server_debug_text(const struct effect *trace, char *buffer, size_t size);

#endif
