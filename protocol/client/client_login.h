/* client_login.h - how a program gives SASL credentials to a client process.
 *
 * With credentials, the client logs in on every connection, before it sends anything else:
 *
 *   - It reports CONNECTED only when the login has succeeded. Requests, auth packets and setWatches
 *     wait until then.
 *   - With DIGEST-MD5, the server must prove that it knows the password, too (rspauth).
 *   - A failed login ends the session: the state becomes CLOSED, waiting requests fail with
 *     AUTHFAILED, and client_get_login_failure has the cause. The client never continues without
 *     its identity, unless it has persist=yes. If only the KDC is unavailable, it keeps the session
 *     and connects again.
 *
 * Source: Apache ZooKeeperSaslClient, ClientCnxn.SendThread.tunnelAuthInProgress. */
#ifndef PROTOCOL_CLIENT_CLIENT_LOGIN_H
#define PROTOCOL_CLIENT_CLIENT_LOGIN_H

#include "protocol/sasl/sasl.h"

#define CLIENT_LOGIN_BYTES_MAX 16384u /* of all texts of a login together */

struct client_login {
    struct sasl_credentials credentials; /* those of an initiator */
    /* GSSAPI: the servers' principal. SERVICE or SERVICE@REALM gets the host name of each server
     * after the service; empty means "zookeeper". SERVICE/HOST[@REALM] is used as it is. */
    struct span server;
    bool canonicalize; /* GSSAPI: replace the host name with its canonical DNS name */
};

/* Append the word `login=...` and a space to a client's configuration (client.h). The word contains
 * the password, so never print it. */
void client_login_word(struct bytes *config, const struct client_login *login);

/* Write the ask CLIENT_OP_LOGIN, which replaces the credentials. The client logs in on its present
 * connection, or else on the next one, and answers when that login has ended. Servers
 * refuse a second login on one connection. With the mechanism SASL_NONE, later connections do not
 * log in, and the answer comes at once. */
void client_ask_login(struct bytes *bytes, const struct client_login *login);

/* The cause and remedy of the last login's failure, without secrets; "" if it has not failed.
 * `self` is what make returned. */
const char *client_get_login_failure(const void *self);

#endif
