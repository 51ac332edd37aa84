/* shell_link.h - the shell's connection to an ensemble: the client of protocol/client/client.h with
 * one socket and poll.
 *
 * Only Kerberos has threads of its own. Things only happen in shell_link_turn and in the calls that
 * wait with it. So events are printed between two lines of the shell, never within one. */
#ifndef HARNESS_LINK_SHELL_LINK_H
#define HARNESS_LINK_SHELL_LINK_H

#include "base/step.h"
#include "protocol/client/client_ask.h"

struct tls_context;

enum shell_link_state {
    SHELL_LINK_CONNECTING,
    SHELL_LINK_CONNECTED,
    SHELL_LINK_EXPIRED,
    SHELL_LINK_CLOSED,     /* by us */
    SHELL_LINK_AUTH_FAILED /* credentials were refused: the session is over */
};

struct shell_link_options {
    const char *servers; /* host:port[,host:port...][/chroot] */
    uint32_t timeout_ms;
    bool read_only;
    struct tls_context *keys;                                     /* NULL: no TLS; borrowed */
    void (*on_state)(void *context, enum shell_link_state state); /* may be NULL */
    void (*on_event)(void *context, int32_t type, struct span path);
    void (*on_trace)(void *context,
                     const struct effect *trace); /* all trace events of the client; may be
                                                                * NULL */
    void *context;
    bool slow_told;    /* if connecting is slow, print a notice on standard error */
    struct span login; /* from client_login_word; empty: no SASL */
};

struct shell_link;

/* Start connecting. On failure, returns NULL and *why names the invalid option. */
struct shell_link *shell_link_open(const struct shell_link_options *options, const char **why);
/* Cut the connection without closing the session; see shell_link_close. NULL is allowed. */
void shell_link_drop(struct shell_link *link);
/* Close the session, if there is one; waits for two seconds at most. */
void shell_link_close(struct shell_link *link);

enum shell_link_state shell_link_get_state(const struct shell_link *link);
/* While it is connecting: why the last server that was tried failed; "" if none was. */
const char *shell_link_why(const struct shell_link *link);
/* Why the last SASL login failed; "" if none has failed since the last success. */
const char *shell_link_login_failure(const struct shell_link *link);
/* Is the session neither closed nor expired, and were its credentials accepted? */
bool shell_link_alive(const struct shell_link *link);
/* Is the present server read-only? */
bool shell_link_read_only(const struct shell_link *link);

/* Wait for `wait_ms` (-1: for ever) for the connection or for data on `fd` (-1: none), and handle
 * the connection. True: `fd` can be read. */
bool shell_link_turn(struct shell_link *link, int fd, int wait_ms);
/* Wait until a server has accepted the session. False: the time is over, the session has ended, or,
 * unless `patient`, every host has failed once. */
bool shell_link_await(struct shell_link *link, uint32_t wait_ms, bool patient);

/* Send a request (client_ask.h) and wait for the response, whose spans are valid until the next
 * call. If no server is reached within the session timeout, the request is not sent and the result
 * is CONNECTIONLOSS. */
void shell_link_ask(struct shell_link *link, struct span ask, struct client_answer *answer);
/* Send a request and ignore its answer. */
void shell_link_post(struct shell_link *link, struct span ask);

/* For signal handlers: makes waiting calls return. */
void shell_link_interrupt(void);
bool shell_link_interrupted(void);

#endif
