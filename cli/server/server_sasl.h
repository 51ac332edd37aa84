/* server_sasl.h - reads the JAAS file, and formats the log lines about the logins of clients. */
#ifndef CLI_SERVER_SERVER_SASL_H
#define CLI_SERVER_SERVER_SASL_H

#include "protocol/config/config.h"

/* The room that server_sasl_add_jaas may need: conversion to UTF-8, and escapes. */
#define SERVER_JAAS_ROOM (6 * JAAS_TEXT_MAX + 64)
#define SERVER_JAAS_WHY  4400u

/* Append the file that a value of java.security.auth.login.config names to `out`, as UTF-8. As in
 * Java, the path may begin with = or file:. False: `why` has the path, the cause and the remedy. */
bool server_sasl_read_jaas(struct span location, struct bytes *out, char why[SERVER_JAAS_WHY]);
/* If the configuration `text` names a JAAS file, append its content as terrarium.jaas. */
bool server_sasl_add_jaas(char *text, size_t capacity, char why[SERVER_JAAS_WHY]);

/* Format a TRACE_LOGGED_IN or a TRACE_SASL_ACLS, and return its log level. */
const char *server_sasl_login_text(const struct effect *trace, uint32_t suppressed, char *buffer,
                                   size_t size);
const char *server_sasl_acls_text(const struct effect *trace, char *buffer, size_t size);

#endif
