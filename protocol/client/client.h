/* client.h - a ZooKeeper client as a state machine: session, reconnecting, pipelining, watches.
 *
 *              dial            opened            session is there
 *   WAITING ---------> DIALING -------> GREETING ----------------> CONNECTED
 *      ^                 |                 |  no such session: EXPIRED     |
 *      +--- back-off ----+-----------------+-------------------------------+ connection lost
 *
 * Programs send requests by IN_ASK, and get answers by FX_ANSWER (client_ask.h) and watch events as
 * trace events EVENT. While connected, ops are sent at once; else they wait, in order. Replies must
 * come in the order of the requests, or the connection is closed. When a connection is lost, the
 * result of unanswered ops is UNKNOWN, and the client reconnects to the next server with the same
 * session: it first logs in with SASL if it has credentials (client_login.h), then sends its auth
 * packets, then its watches (setWatches2).
 *
 * Times, as in Apache's client: a server has timeout / number of hosts to answer the dial, and as
 * long again to answer the greeting; silence for 2/3 of the negotiated timeout breaks the
 * connection; a ping is sent after half of that without sending (10 s at most). Between attempts
 * the client waits a random time, up to 50 ms at first, doubling with each round through the hosts
 * up to 1 s.
 *
 * Configuration (the text given to `make`): words separated by spaces or newlines,
 *   hosts=s1:2181,s2[/chroot]   required; port 2181 unless given
 *   connect=s1:2181, s2/chroot  the same, as the last word: blanks belong to it
 *   timeout=6000                session timeout to ask for, ms
 *   order=shuffle | fixed       of the hosts, by boot.seed
 *   start=boot | ask            open the session by itself, or by CLIENT_OP_OPEN
 *   reopen=no | yes             open a new session by itself when one has expired
 *   persist=no | yes            for testing servers: keep using the connection and the session
 *                               after credentials were refused, and forget those
 *   readonly=no | yes           accept read-only servers
 *   pings=java | c | kazoo | rust   whose ping timer to imitate
 *   xid=1                       first xid, unsigned; from any other, xids wrap to negative
 *   queue=10000                 ops that may wait or be in flight
 *   login=...                   SASL credentials, as client_login_word writes them
 *
 * Source: Apache ClientCnxn, ClientCnxnSocketNIO, StaticHostProvider, ZKWatchManager;
 * protocol/wire/README.md. */
#ifndef PROTOCOL_CLIENT_CLIENT_H
#define PROTOCOL_CLIENT_CLIENT_H

#include "base/step.h"
#include "protocol/trace.h"

#define CLIENT_HOSTS_MAX         64u
#define CLIENT_TIMEOUT_MAX_MS    86400000u    /* of a session: a day */
#define CLIENT_REPLY_MAX         (16u << 20)  /* bytes of one frame of a server */
#define CLIENT_AUTH_MAX          16u          /* auth packets that are kept */
#define CLIENT_WATCH_MAX         1000000u     /* paths with watches; more are refused */
#define CLIENT_SET_WATCHES_BYTES (128u << 10) /* of one setWatches packet */

extern const struct process_ops client_ops;

/* For tests and the simulator's checks; `self` is what make returned. */
enum client_state client_get_state(const void *self);
int64_t client_get_session(const void *self);
int64_t client_get_last_zxid(const void *self);
/* The present server is read-only (needs readonly=yes). */
bool client_is_read_only(const void *self);
/* The session timeout that the last server granted; 0 before the first connection. */
uint32_t client_get_timeout_ms(const void *self);
/* Ops that are not answered yet. */
uint64_t client_get_pending(const void *self);

#endif
