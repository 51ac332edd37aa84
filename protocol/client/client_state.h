/* client_state.h - the internal state of a client; for client*.c only. */
#ifndef PROTOCOL_CLIENT_CLIENT_STATE_H
#define PROTOCOL_CLIENT_CLIENT_STATE_H

#include "base/rand.h"
#include "base/ring.h"
#include "protocol/client/client.h"
#include "protocol/client/client_ask.h"
#include "protocol/client/client_login.h"
#include "protocol/client/client_watch.h"

enum client_phase {
    CLIENT_PHASE_IDLE,    /* no session wanted: before start, expired, closed */
    CLIENT_PHASE_WAITING, /* for the next attempt */
    CLIENT_PHASE_DIALING,
    CLIENT_PHASE_GREETING, /* the connect request is sent */
    CLIENT_PHASE_CONNECTED,
    CLIENT_PHASE_LOGGING_IN, /* between GREETING and CONNECTED, if there are credentials */
};

#define CLIENT_HOST_BYTES     272u
#define CLIENT_PASSWORD_BYTES 64u
#define CLIENT_PINGS_MAX      1024u

struct client_host {
    char text[CLIENT_HOST_BYTES]; /* "name:port" */
    uint32_t len;
};

/* A copy of a login; its spans point into `record`. All zero: none. */
struct client_credentials {
    struct client_login login;
    uint8_t *record;
    size_t len;
};

/* When the client sends a ping (client_ping_due_us). */
enum client_pings {
    CLIENT_PINGS_JAVA,
    CLIENT_PINGS_C,
    CLIENT_PINGS_KAZOO,
    CLIENT_PINGS_RUST
};

struct client_config {
    struct client_credentials credentials;
    struct client_host *hosts;
    uint32_t host_count;
    uint8_t *chroot; /* without '/' at the end; NULL for none */
    uint32_t chroot_len;
    uint32_t timeout_ms;
    uint32_t queue_max;
    uint32_t first_xid; /* 0 or 1: count from 1 and stay positive */
    enum client_pings pings;
    bool fixed_order, start_by_ask, reopen, read_only, renumber, persists;
};

/* A submitted op that has no response yet. */
struct client_call {
    uint64_t tag;
    int32_t op;
    int32_t xid;    /* once sent */
    int32_t flags;  /* addWatch: mode; removeWatches: type */
    bool keep_path; /* the path is needed when the reply comes */
    uint32_t kept_len;
    uint32_t path_at, path_len; /* the path within `kept` */
    uint8_t *kept;              /* the record until it is sent, or the path until the reply */
};

struct client_ping {
    bool asked; /* requested by the program, with `tag`; otherwise a keep-alive */
    uint64_t tag;
};

struct client_auth {
    bool waiting; /* the ask with `tag` is not answered */
    uint64_t tag;
    uint32_t len;
    uint8_t *record;
};

struct client_sasl {
    struct sasl_login *exchange;         /* the login in progress; NULL: none */
    struct sasl_credentials credentials; /* of that login */
    struct client_credentials replaced;  /* their memory, if an ask has replaced them since */
    uint64_t seed, serial;
    int32_t xid;  /* of the token that has no reply yet; 0: none */
    bool accepts; /* this side is done, and a reply without an error completes the login */
    bool waiting; /* CLIENT_OP_LOGIN with `tag` is not answered */
    uint64_t tag;
    char failure[1024];
};

struct client {
    struct mem *mem;
    struct client_config config;
    struct rand rand;
    uint64_t now_us;

    /* session */
    enum client_state state;
    int64_t session;
    uint8_t password[CLIENT_PASSWORD_BYTES];
    uint32_t password_len;
    int64_t last_zxid;
    uint32_t granted_ms; /* the session timeout that the last server granted */
    bool seen_writable;  /* some server of this session was not read-only */
    bool on_read_only;   /* the present server is read-only */
    bool closing;        /* closeSession was requested */
    bool open_waiting;   /* CLIENT_OP_OPEN with open_tag is not answered */
    uint64_t open_tag;

    /* connection */
    enum client_phase phase;
    uint32_t conn; /* 0: none */
    uint32_t last_conn;
    uint32_t host;        /* index of the current or last one */
    uint32_t attempts;    /* that failed since the last success */
    uint64_t deadline_us; /* of WAITING, DIALING, GREETING, or a login */
    uint64_t read_us;     /* read timeout, after which the connection counts as lost */
    uint64_t ping_us;     /* a ping is sent after this long without sending */
    uint64_t last_sent_us;
    uint64_t last_heard_us;
    size_t incomplete_len; /* of the input that the last step has left */
    /* the search for a server that is not read-only */
    uint32_t seek_conn;    /* 0: none */
    uint32_t seek_host;    /* index of the host being probed, or probed last */
    uint64_t seek_at_us;   /* when to probe the next host, or give up on this one */
    uint64_t seek_wait_us; /* before the next one */

    struct client_sasl login;
    bool held_back;       /* auth packets and watches wait for the login of this connection */
    uint32_t set_watches; /* replies that are still to come */

    struct ring ops;     /* struct client_call, in order of submission */
    uint64_t sent_count; /* number of ops at the front that are sent */
    int32_t last_xid;
    struct ring pings; /* struct client_ping without reply */
    struct client_auth auths[CLIENT_AUTH_MAX];
    uint32_t auth_count;
    uint32_t auth_sent;    /* on this connection */
    uint32_t auth_replied; /* on this connection */

    struct client_watches watches;
    struct bytes scratch; /* records with rewritten paths */
    struct bytes scratch_list;
};

/* May ops be sent now? */
static inline bool client_may_send(const struct client *client)
{
    return client->phase == CLIENT_PHASE_CONNECTED && client->login.exchange == NULL;
}

/* client_config.c: read the configuration text. ERR_FORMAT, ERR_RANGE, ERR_UNKNOWN (a word),
 * ERR_LONG, ERR_MEMORY. */
enum err client_config_read(struct client_config *config, struct mem *mem, struct span text);
/* Shuffle the hosts, unless their order is fixed. */
void client_shuffle_hosts(struct client *client);
/* Replace the host list. Nothing changes on an error: ERR_FORMAT, ERR_LONG, ERR_MEMORY. */
enum err client_config_set_hosts(struct client_config *config, struct mem *mem, struct span list);

/* client_chroot.c: add the chroot to the paths of a request record, and strip it from those of a
 * reply record. Spans are valid until the next call. */
struct span client_chroot_request(struct client *client, const struct wire_request *request,
                                  struct span record);
struct span client_chroot_reply(struct client *client, const struct wire_reply *reply,
                                struct span record);
/* `path` with the chroot before it (valid until the next call), and without. */
struct span client_chroot_add(struct client *client, struct span path);
struct span client_chroot_strip(const struct client *client, struct span path);

/* client_link.c: lifecycle of the connection and the session. */
void client_open_session(struct client *client, struct fx *fx);
void client_dial(struct client *client, struct fx *fx);
/* A number for a connection. */
uint32_t client_next_conn(struct client *client);
void client_greet(struct client *client, struct fx *fx);
void client_connected(struct client *client, struct fx *fx, struct span frame);
/* The connection has a session and, if wanted, a login: report that, and send what has waited. */
void client_ready(struct client *client, struct fx *fx);
/* The connection is lost, or must be closed (`close`). The outcome of sent ops is UNKNOWN. Waits
 * and reconnects. */
void client_lost(struct client *client, struct fx *fx, bool close);
/* Forget the session: EXPIRED or CLOSED. Everything that waits fails with `code`. */
void client_end_session(struct client *client, struct fx *fx, enum client_state state,
                        int32_t code);
/* Answer every auth ask that waits: none will be sent again on behalf of this session. */
void client_fail_auths(struct client *client, struct fx *fx, int32_t code);
void client_trace_state(struct client *client, struct fx *fx, enum client_state state);

/* client_credentials.c: replace *kept with the login in a record. Nothing changes on an error:
 * ERR_FORMAT, ERR_LONG, ERR_MEMORY. */
enum err client_credentials_keep(struct client_credentials *kept, struct mem *mem,
                                 struct span record);
enum err client_credentials_keep_hex(struct client_credentials *kept, struct mem *mem,
                                     struct span hex);
void client_credentials_drop(struct client_credentials *kept, struct mem *mem);

/* client_login.c */
bool client_login_is_wanted(const struct client *client);
void client_login_begin(struct client *client, struct fx *fx);
/* The reply with the xid of the last token. Returns false if it is malformed. */
bool client_login_replied(struct client *client, struct fx *fx, int32_t code, struct span record);
/* A datagram, which may be the driver's response to a GSSAPI step. */
void client_login_resume(struct client *client, const struct input *in, struct fx *fx);
void client_login_time_out(struct client *client, struct fx *fx);
/* An earlier request has got its reply. */
void client_login_extend(struct client *client);
/* Abandon the login in progress, if there is one. */
void client_login_stop(struct client *client);
/* Take CLIENT_OP_LOGIN. Returns ZK_OK, or the code with which the caller must refuse it. */
int32_t client_login_asked(struct client *client, struct fx *fx, uint64_t tag, struct span record);
/* Answer that ask, if it is waiting. */
void client_login_answer(struct client *client, struct fx *fx, int32_t code);

/* client_seek.c: while the present server is read-only. */
void client_seek_begin(struct client *client);
void client_seek_end(struct client *client, struct fx *fx);
bool client_seek_owns(const struct client *client, uint32_t conn);
void client_seek_opened(struct client *client, struct fx *fx);
void client_seek_answered(struct client *client, struct fx *fx, struct span input);
void client_seek_closed(struct client *client);
void client_seek_run(struct client *client, struct fx *fx);

/* client_digest.c: process_ops.digest. */
void client_digest(const void *self, uint64_t now_us, struct digest *out);

/* client_ops.c: asks and replies. */
void client_asked(struct client *client, struct fx *fx, uint64_t tag, struct span ask);
void client_replied(struct client *client, struct fx *fx, struct span frame);
void client_send_ping(struct client *client, struct fx *fx);
void client_send_auths(struct client *client, struct fx *fx);
void client_send_waiting(struct client *client, struct fx *fx);
int32_t client_take_xid(struct client *client);
/* A frame of a request header and a record. */
void client_send(struct client *client, struct fx *fx, struct wire_request_header header,
                 struct span record);

/* client_answers.c: the end of an op. */
void client_answer_ok(struct fx *fx, uint64_t tag, const struct wire_reply *reply, int64_t zxid,
                      struct span record);
/* Report that the op did not happen. `record` has the results of a multi, and is otherwise
 * empty. */
void client_answer_fail(struct fx *fx, uint64_t tag, const struct client_answer *answer,
                        struct span record);
void client_answer_unknown(struct fx *fx, uint64_t tag, int32_t op);
/* Take the front op off the queue. */
void client_pop_op(struct client *client);

#endif
