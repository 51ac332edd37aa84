/* shell_keys.h - the TLS and SASL settings of a ZooKeeper client configuration. */
#ifndef CLI_SHELL_SHELL_KEYS_H
#define CLI_SHELL_SHELL_KEYS_H

#include "cli/shell/shell_login.h"
#include "live/tls.h"

#define SHELL_KEYS_BYTES 16384u

/* The text of a client configuration. Add Java properties ("-Dzookeeper.x=y") first, because later
 * settings take precedence. */
struct shell_keys {
    char text[SHELL_KEYS_BYTES];
    size_t len;
    struct shell_login_options login;
};
/* Prints an error on failure. */
bool shell_keys_add_property(struct shell_keys *keys, const char *property);
bool shell_keys_add_file(struct shell_keys *keys, const char *path);
/* Create the TLS context; *context is NULL unless zookeeper.client.secure=true. Append the result
 * of shell_login_read to `login`, unless that is NULL. Prints an error on failure. */
bool shell_keys_open(const struct shell_keys *keys, struct tls_context **context,
                     struct bytes *login);

#endif
