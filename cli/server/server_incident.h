/* server_incident.h - the log lines about pauses and expired sessions. */
#ifndef CLI_SERVER_SERVER_INCIDENT_H
#define CLI_SERVER_SERVER_INCIDENT_H

#include "base/step.h"

/* Format the trace event and return its log level; null if it has no such line. `terrarium
 * incident` reads these lines. */
const char *server_incident_text(const struct effect *trace, char *buffer, size_t size);

#endif
