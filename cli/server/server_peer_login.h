/* server_peer_login.h - the log lines about SASL logins between servers. */
#ifndef CLI_SERVER_SERVER_PEER_LOGIN_H
#define CLI_SERVER_SERVER_PEER_LOGIN_H

#include "base/step.h"

/* Format a TRACE_PEER_LOGIN, and return its log level. */
const char *server_peer_login_text(const struct effect *trace, char *buffer, size_t size);

#endif
