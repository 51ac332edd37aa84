/* shell_login.h - the shell's SASL credentials, from its options or from a JAAS file. */
#ifndef CLI_SHELL_SHELL_LOGIN_H
#define CLI_SHELL_SHELL_LOGIN_H

#include "protocol/config/config.h"

struct shell_login_options {
    const char *user;          /* -user; NULL if it is not given, as are the others */
    const char *password_file; /* -password-file */
    const char *keytab;        /* -keytab */
    bool kerberos;             /* -kerberos */
};

/* Append the login's word for the client (client_login_word) to `word`, or nothing if the shell is
 * not to log in. `properties` are the client's. Prints an error on failure.
 *
 * Source: ZooKeeperSaslClient and SaslServerPrincipal. */
bool shell_login_read(const struct shell_login_options *options, const struct config *properties,
                      struct bytes *word);

#endif
