/* terrarium.h - a C client library for ZooKeeper-compatible servers.
 *
 *     struct terrarium_options options = {.hosts = "zk1:2181,zk2:2181,zk3:2181/app"};
 *     struct terrarium *client = terrarium_open(&options, NULL);
 *     int code = terrarium_create(client, "/greeting", "hello", 5, TERRARIUM_EPHEMERAL);
 *     if (code != TERRARIUM_OK) {
 *         fprintf(stderr, "create: %s\n", terrarium_code_name(code));
 *     }
 *     terrarium_close(client);
 *
 * A `struct terrarium` is one session. It tries the hosts in random order and moves to the next one
 * when a connection breaks, keeping its session, ephemeral nodes, watches and credentials. Requests
 * are sent and completed in the order of the calls; they are queued while there is no connection.
 *
 * Failures that every program must handle:
 * - TERRARIUM_CONNECTIONLOSS: the connection broke after the request was sent. It may or may not
 *   have been executed: check before you retry an operation that is not idempotent.
 * - TERRARIUM_SESSIONEXPIRED: the session has ended, and its ephemeral nodes are or will be
 *   deleted. Close this client and open another (or use `reopen`).
 *
 * Threads. Every function may be called from any thread at any time, except that terrarium_close
 * must be the last call on a client. Each client has two threads of its own: one handles the
 * connection, and the other runs all callbacks (responses and events), one at a time, in the order
 * of the server's messages. Callbacks may call any function except terrarium_close, including
 * blocking ones. While a callback runs, the connection is kept alive, and no other callback runs.
 *
 * Memory. The arguments of a callback are valid until it returns. The caller owns the reply of a
 * blocking call (terrarium_reply_free). Requests are copied: only `context` pointers need to
 * outlive the call.
 *
 * Compile and link with: cc $(pkg-config --cflags terrarium) x.c $(pkg-config --libs terrarium) */
#ifndef TERRARIUM_H
#define TERRARIUM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- results ---- */

/* ZooKeeper's error codes. terrarium_code_name returns the name without the prefix. */
enum terrarium_code {
    TERRARIUM_OK = 0,
    TERRARIUM_SYSTEMERROR = -1,          /* this client ran out of memory or threads */
    TERRARIUM_RUNTIMEINCONSISTENCY = -2, /* in results: another op of the multi has failed */
    TERRARIUM_CONNECTIONLOSS = -4,
    TERRARIUM_MARSHALLINGERROR = -5,
    TERRARIUM_UNIMPLEMENTED = -6,    /* the server does not know the operation */
    TERRARIUM_OPERATIONTIMEOUT = -7, /* patience_ms elapsed; the request may still be executed */
    TERRARIUM_BADARGUMENTS = -8, /* also for requests over max_request_bytes, which are not sent */
    TERRARIUM_UNKNOWNSESSION = -12,
    TERRARIUM_NEWCONFIGNOQUORUM = -13,
    TERRARIUM_RECONFIGINPROGRESS = -14,
    TERRARIUM_NONODE = -101,
    TERRARIUM_NOAUTH = -102,
    TERRARIUM_BADVERSION = -103,
    TERRARIUM_NOCHILDRENFOREPHEMERALS = -108,
    TERRARIUM_NODEEXISTS = -110,
    TERRARIUM_NOTEMPTY = -111,
    TERRARIUM_SESSIONEXPIRED = -112,
    TERRARIUM_INVALIDACL = -114,
    TERRARIUM_AUTHFAILED = -115, /* a credential was rejected: the session has ended */
    TERRARIUM_SESSIONMOVED = -118,
    TERRARIUM_NOTREADONLY = -119, /* the server is currently read-only */
    TERRARIUM_EPHEMERALONLOCALSESSION = -120,
    TERRARIUM_NOWATCHER = -121,
    TERRARIUM_REQUESTTIMEOUT = -122, /* not sent: queue_max requests are already pending */
    TERRARIUM_RECONFIGDISABLED = -123,
    TERRARIUM_SESSIONCLOSEDREQUIRESASLAUTH = -124,
    TERRARIUM_QUOTAEXCEEDED = -125,
    TERRARIUM_THROTTLEDOP = -127
};

/* "NONODE" for -101; "UNKNOWN" for a number that ZooKeeper does not have. */
const char *terrarium_code_name(int code);

/* Times are in milliseconds since the Unix epoch. */
struct terrarium_stat {
    int64_t czxid;
    int64_t mzxid;
    int64_t ctime;
    int64_t mtime;
    int32_t version;
    int32_t cversion;
    int32_t aversion;
    int64_t ephemeral_owner; /* the owner's session id; 0 if the node is not ephemeral */
    int32_t data_length;
    int32_t num_children;
    int64_t pzxid;
};

enum terrarium_permission {
    TERRARIUM_READ = 1,
    TERRARIUM_WRITE = 2,
    TERRARIUM_CREATE_CHILD = 4,
    TERRARIUM_DELETE_CHILD = 8,
    TERRARIUM_ADMIN = 16,
    TERRARIUM_ALL = 31
};

/* An entry of an access control list, or an identity in the reply to WHO_AM_I (permissions 0). */
struct terrarium_acl {
    int32_t permissions; /* bit mask of enum terrarium_permission */
    const char *scheme;  /* "world", "auth", "digest", "ip", "x509", ... */
    const char *id;
};

/* The response to a request. Fields that its op does not use are NULL or 0. When code !=
 * TERRARIUM_OK, only `code`, `zxid` and `results` may be set. */
struct terrarium_reply {
    int code;
    int64_t zxid;     /* the server's zxid when it responded; -1 if it did not */
    const char *path; /* CREATE: the path of the new node; SYNC */
    const void *data; /* GET, RECONFIG; NULL for null data. data[data_len] is 0 */
    size_t data_len;
    const struct terrarium_stat *stat; /* EXISTS, GET, SET, GET_ACL, SET_ACL, CHILDREN, RECONFIG;
                                          CREATE of containers, with a ttl_ms or with want_stat */
    const char *const *names;          /* CHILDREN: in the server's order; EPHEMERALS: paths */
    size_t name_count;
    const struct terrarium_acl *acl; /* GET_ACL, WHO_AM_I */
    size_t acl_count;
    int64_t number;                        /* COUNT_CHILDREN */
    const struct terrarium_reply *results; /* MULTI (also a failed one), MULTI_READ: one per op */
    size_t result_count;
};

/* Free the reply of a blocking call; NULL is allowed. */
void terrarium_reply_free(struct terrarium_reply *reply);

/* ---- events ---- */

enum terrarium_state {
    TERRARIUM_CONNECTING = 1,
    TERRARIUM_CONNECTED,
    TERRARIUM_CONNECTED_READ_ONLY, /* to a server without a quorum; only with `read_only` */
    TERRARIUM_EXPIRED,             /* final, unless `reopen` */
    TERRARIUM_AUTH_FAILED,         /* final */
    TERRARIUM_CLOSED               /* final */
};
const char *terrarium_state_name(enum terrarium_state state);

enum terrarium_event_type {
    TERRARIUM_EVENT_STATE = -1, /* the session's state changed; no path */
    TERRARIUM_EVENT_CREATED = 1,
    TERRARIUM_EVENT_DELETED = 2,
    TERRARIUM_EVENT_DATA_CHANGED = 3,
    TERRARIUM_EVENT_CHILDREN_CHANGED = 4,
    TERRARIUM_EVENT_DATA_WATCH_REMOVED = 5, /* after REMOVE_WATCHES */
    TERRARIUM_EVENT_CHILD_WATCH_REMOVED = 6,
    TERRARIUM_EVENT_PERSISTENT_WATCH_REMOVED = 7,
    TERRARIUM_EVENT_HELD = 101, /* events of claims: see terrarium_recipes.h */
    TERRARIUM_EVENT_IN_DOUBT = 102,
    TERRARIUM_EVENT_LOST = 103
};
const char *terrarium_event_name(enum terrarium_event_type type);

struct terrarium_event {
    enum terrarium_event_type type;
    enum terrarium_state state; /* at the time of the event */
    const char *path;           /* NULL for STATE; without the chroot */
    int64_t zxid; /* zxid of the change; -1 if the server does not send it (before 3.9) */
};
typedef void terrarium_on_event(void *context, const struct terrarium_event *event);

/* ---- opening and closing ---- */

struct terrarium_options {
    const char *hosts; /* "host[:port][,host...][/chroot]"; required */
    int timeout_ms;    /* requested session timeout (0 for the default, 30000) */
    bool fixed_order;  /* try the hosts in the given order, not in a random one */
    bool read_only;    /* accept read-only servers, which have lost their quorum */
    bool reopen;       /* open a new session after an expiry, without old watches and nodes */
    int queue_max;     /* maximum number of pending requests (0 for the default, 10000) */
    /* Maximum request size (0 for the default, 1048575, the usual server limit). A server closes
     * the connection when a request exceeds its limit. */
    int max_request_bytes;
    int patience_ms;           /* timeout of blocking calls; 0: wait until the session ends */
    terrarium_on_event *event; /* receives state changes, and watches without their own callback */
    void *context;             /* passed to `event` */
};

struct terrarium;

/* Create a client. Returns at once, and connects in the background.
 *
 * Errors: returns NULL and sets *why (may be NULL) to a message if the hosts are invalid, or if
 * memory or threads run out. */
struct terrarium *terrarium_open(const struct terrarium_options *options, const char **why);

enum terrarium_mechanism {
    TERRARIUM_DIGEST_MD5 = 1,
    TERRARIUM_GSSAPI /* Kerberos */
};

/* The credentials of a SASL login. The texts are copied. */
struct terrarium_sasl {
    enum terrarium_mechanism mechanism;
    /* The user name, or the Kerberos principal. GSSAPI with NULL: the owner of the ticket cache, or
     * the first principal in the keytab. */
    const char *user;
    const char *password; /* DIGEST-MD5 only */
    /* GSSAPI only. With both, the ticket cache is tried first. With neither, the default ticket
     * cache is used, which kinit fills. */
    const char *keytab;
    const char *ticket_cache;
    /* The servers' principal: SERVICE[@REALM], to which each server's host name is added (NULL for
     * the default, "zookeeper"), or SERVICE/HOST[@REALM] for all servers. */
    const char *server_principal;
    bool literal_hosts; /* add the host name as it is in `hosts`, not its canonical DNS name */
};

/* Like terrarium_open, but log in on every connection, before any request is sent. `sasl` may be
 * NULL. A failed login ends the session with TERRARIUM_AUTH_FAILED, unless the KDC was only
 * unreachable: the client then tries again. GSSAPI uses two more threads, and loads MIT's library
 * libgssapi_krb5.so.2 at run time.
 *
 * Errors: also returns NULL if `sasl` is incomplete. */
struct terrarium *terrarium_open_sasl(const struct terrarium_options *options,
                                      const struct terrarium_sasl *sasl, const char **why);
/* Copy the cause and remedy of the last failed login, which has at most 1023 bytes and no secrets;
 * "" if none has failed since the last success. */
void terrarium_get_login_failure(struct terrarium *client, char *text, size_t capacity);

/* Wait until there is a connection. Errors: SESSIONEXPIRED, AUTHFAILED; OPERATIONTIMEOUT after
 * timeout_ms (< 0: no limit). */
int terrarium_wait_connected(struct terrarium *client, int timeout_ms);

/* Close the session, fail all pending requests with SESSIONEXPIRED, run the remaining callbacks,
 * and free everything. Ephemeral nodes are deleted at once if a server can be reached within a
 * second. NULL is allowed. */
void terrarium_close(struct terrarium *client);

enum terrarium_state terrarium_get_state(struct terrarium *client);
/* The session id; 0 if there is no session. */
int64_t terrarium_get_session(struct terrarium *client);
/* The session timeout that the server granted; 0 before the first connection. */
int terrarium_get_timeout_ms(struct terrarium *client);
/* Copy "host:port" of the current server, or of the last one tried; "" before the first attempt. */
void terrarium_get_server(struct terrarium *client, char *text, size_t capacity);
/* Switch to another server now, keeping the session. */
void terrarium_move(struct terrarium *client);

/* ---- requests ---- */

enum terrarium_op {
    TERRARIUM_CREATE = 1,     /* path, data, acl, mode, ttl_ms, want_stat */
    TERRARIUM_DELETE,         /* path, version */
    TERRARIUM_EXISTS,         /* path, watch */
    TERRARIUM_GET,            /* path, watch */
    TERRARIUM_SET,            /* path, data, version */
    TERRARIUM_GET_ACL,        /* path */
    TERRARIUM_SET_ACL,        /* path, acl, version (of the list: stat.aversion) */
    TERRARIUM_CHILDREN,       /* path, watch */
    TERRARIUM_COUNT_CHILDREN, /* path: counts all descendants */
    TERRARIUM_EPHEMERALS,     /* path: a prefix, "/" for all; lists this session's nodes */
    TERRARIUM_SYNC,           /* path: later reads see all earlier writes */
    TERRARIUM_CHECK,          /* path, version; in a MULTI only */
    TERRARIUM_MULTI,          /* ops: CREATE, DELETE, SET, CHECK; all or nothing */
    TERRARIUM_MULTI_READ,     /* ops: GET, CHILDREN */
    TERRARIUM_ADD_WATCH,      /* path, recursive, watch: stays until it is removed */
    TERRARIUM_REMOVE_WATCHES, /* path, which; `watch` and its context, or NULL for all functions */
    TERRARIUM_CHECK_WATCHES,  /* path, which: NOWATCHER if there is none */
    TERRARIUM_AUTH,           /* scheme, data: credentials, also used for later connections */
    TERRARIUM_WHO_AM_I,
    TERRARIUM_RECONFIG, /* joining, leaving, or members; config_id */
    TERRARIUM_PING      /* CONNECTIONLOSS if there is no connection */
};
const char *terrarium_op_name(enum terrarium_op op);

enum terrarium_mode {
    TERRARIUM_PERSISTENT = 0,
    TERRARIUM_EPHEMERAL = 1,
    TERRARIUM_PERSISTENT_SEQUENTIAL = 2, /* a ten-digit number is appended to the path */
    TERRARIUM_EPHEMERAL_SEQUENTIAL = 3,
    TERRARIUM_CONTAINER = 4,      /* deleted some time after its last child is deleted */
    TERRARIUM_PERSISTENT_TTL = 5, /* deleted ttl_ms after its last change, if it has no children */
    TERRARIUM_PERSISTENT_SEQUENTIAL_TTL = 6
};

enum terrarium_watch_kind {
    TERRARIUM_WATCH_CHILDREN = 1, /* set by CHILDREN */
    TERRARIUM_WATCH_DATA = 2,     /* set by GET and EXISTS */
    TERRARIUM_WATCH_ANY = 3,
    TERRARIUM_WATCH_PERSISTENT = 4, /* set by ADD_WATCH; 4 and 5: only for servers from 3.9 on */
    TERRARIUM_WATCH_RECURSIVE = 5
};

#define TERRARIUM_ANY_VERSION (-1)

/* Fields that an op does not use are ignored. Note that version 0 is a real version; for "any" use
 * TERRARIUM_ANY_VERSION. */
struct terrarium_request {
    enum terrarium_op op;
    const char *path; /* absolute, within the chroot */
    const void *data; /* NULL is null data; "" with length 0 is empty data */
    size_t data_len;
    const struct terrarium_acl *acl; /* NULL: all permissions for everyone */
    size_t acl_count;
    enum terrarium_mode mode;
    int64_t ttl_ms; /* the TTL modes: 1 .. 2^40 */
    bool want_stat; /* CREATE: return the stat, too (servers from 3.5 on) */
    int32_t version;

    /* A watch is set if `watch` is not NULL or `set_watch` is true; without `watch`, the `event`
     * callback of the options is called. A callback with a given context is called only once per
     * event, even if it was set on the path several times. It is also called for state changes. */
    bool set_watch;
    terrarium_on_event *watch;
    void *watch_context;
    bool recursive;                  /* ADD_WATCH */
    enum terrarium_watch_kind which; /* REMOVE_WATCHES, CHECK_WATCHES */
    bool local;                      /* REMOVE_WATCHES: remove even without a connection */

    const struct terrarium_request *ops; /* MULTI, MULTI_READ */
    size_t op_count;

    const char *scheme; /* AUTH: "digest" with data "user:password", ... */

    const char *joining; /* RECONFIG: "server.4=host:2888:3888;2181,..."; NULL for none */
    const char *leaving; /* "3,5" */
    const char *members; /* the whole new list */
    int64_t config_id;   /* the current version (hexadecimal in the file); -1: any */
};

typedef void terrarium_on_reply(void *context, const struct terrarium_reply *reply);

/* Send a request and return at once. `done` (may be NULL) is called exactly once, unless this call
 * itself fails.
 *
 * Errors: BADARGUMENTS, REQUESTTIMEOUT, SYSTEMERROR; SESSIONEXPIRED during the last callbacks of
 * terrarium_close. Then `done` is not called. */
int terrarium_ask(struct terrarium *client, const struct terrarium_request *request,
                  terrarium_on_reply *done, void *context);

/* Send a request, wait for the response and return its code. Unless `reply` is NULL, *reply is set
 * to the response, which the caller must free, or to NULL if there is none (SYSTEMERROR,
 * OPERATIONTIMEOUT, BADARGUMENTS, REQUESTTIMEOUT). */
int terrarium_do(struct terrarium *client, const struct terrarium_request *request,
                 struct terrarium_reply **reply);

/* Blocking calls for the common requests. New nodes grant all permissions to everyone. */
int terrarium_create(struct terrarium *client, const char *path, const void *data, size_t data_len,
                     enum terrarium_mode mode);
int terrarium_delete(struct terrarium *client, const char *path, int32_t version);
/* *stat (may be NULL) is set if the node exists. */
int terrarium_exists(struct terrarium *client, const char *path, struct terrarium_stat *stat);
int terrarium_get(struct terrarium *client, const char *path, struct terrarium_reply **reply);
int terrarium_set(struct terrarium *client, const char *path, const void *data, size_t data_len,
                  int32_t version);
int terrarium_children(struct terrarium *client, const char *path, struct terrarium_reply **reply);
/* Execute all ops or none; returns the code of the first one that failed. */
int terrarium_multi(struct terrarium *client, const struct terrarium_request *ops, size_t op_count,
                    struct terrarium_reply **reply);

#ifdef __cplusplus
}
#endif

#endif
