/* server_away.h - log lines about rejected clients, with the client, the reason and a remedy. */
#ifndef CLI_SERVER_SERVER_AWAY_H
#define CLI_SERVER_SERVER_AWAY_H

#include "base/step.h"

/* Format the line for a TRACE_TURNED_AWAY, and return its log level. */
const char *server_away_text(const struct effect *trace, char *buffer, size_t size);

#endif
