/* connections.h - the client port of a server: connections, their order, watches and replies.
 *
 * A connection goes through these phases:
 *
 *   FRESH --ConnectRequest--> JOINING --its session exists--> OPEN --> closed
 *
 * Requests of one connection take effect and are answered in the order of arrival, as ZooKeeper
 * promises. Writes are passed to the owner at once (after a sync: once it is done), so a client may
 * have many in flight. A read, ping or sync after an unanswered write waits in the connection's
 * queue, the only place where a request is copied. Other connections keep reading.
 *
 * What the owner (server.c) does in every step in which clients may have acted:
 *
 *     connections_on_opened / _bytes / _closed / _drained / _time    for its inputs
 *     while (connections_next_request(connections, &request)) {
 *         REQUEST_WRITE       standalone, leader: prep_request -> log, propose
 *                             learner: request_forward_encode -> to the leader
 *         REQUEST_SYNC        standalone: connections_on_synced at once
 *                             leader: zab_leader_sync; connections_on_synced when its round is done
 *                             learner: forward; connections_on_synced for each SYNC packet, in
 *                             order, after everything committed before it is applied here
 *         REQUEST_REVALIDATE  learner: REVALIDATE packet; connections_on_verdict with the answer
 *     }
 *     for each transaction that becomes committed, in zxid order:
 *         tree_apply(...); prep_applied(...); connections_on_applied(...)
 *     repeat while connections_has_request(connections)
 *
 * Requests are valid until the end of the step: take them all. Until connections_serve is called
 * (LOOKING, synchronising), a new connection is closed as soon as it has sent the length of a
 * frame, as Apache does.
 *
 * Flow control (protocol/request/README.md has the contract). `fx->taken` counts whole frames only:
 * a partial frame stays with the driver. The server stops reading from a connection (FX_THROTTLE)
 * while its session is being opened, and while too many requests or bytes of them wait
 * (connections_flow.c). When reading resumes, the driver offers the remaining bytes again. A
 * connection with too much undrained output is paused: it is still read, but its reads wait and its
 * output is held (connections_unread.c). Sessions stay alive while their clients wait
 * (connections_waiting.c).
 *
 * A step does a limited amount of work for clients, and the rest waits for its turn
 * (connections_work.c).
 *
 * Local sessions (role.locals) are opened, renewed and closed here, without a transaction. Their
 * writes are passed on as those of others; before the first ephemeral a createSession is sent
 * (upgrade), and the session is global once that is applied. A read-only server has local sessions
 * only, answers reads, and refuses the rest with NOTREADONLY.
 *
 * Trace events: SESSION_OPENED by the server that answers the client (zxid 0: a local session),
 * SESSION_CLOSED by every server that serves clients when it applies closeSession, WATCH_FIRED for
 * each event. SESSION_EXPIRED comes from the owner.
 *
 * Source: Apache NIOServerCnxn, ZooKeeperServer, CommitProcessor, FinalRequestProcessor;
 * protocol/request/README.md. */
#ifndef PROTOCOL_CONNECTIONS_CONNECTIONS_H
#define PROTOCOL_CONNECTIONS_CONNECTIONS_H

#include "base/codec/sums.h"
#include "base/step.h"
#include "protocol/config/config.h"
#include "protocol/connections/report.h"
#include "protocol/connections/watch_limits.h"
#include "protocol/metrics.h"
#include "protocol/reason.h"
#include "protocol/request/request.h"
#include "protocol/request/session.h"
#include "protocol/trace.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/tree.h"
#include "tree/watch.h"

struct connections;

struct connections_options {
    uint32_t tick_ms;
    uint32_t session_min_ms, session_max_ms; /* minSessionTimeout, maxSessionTimeout */
    uint32_t frame_max;                      /* jute.maxbuffer */
    uint32_t outstanding_max;   /* globalOutstandingLimit; see connections_set_outstanding */
    uint64_t request_bytes_max; /* of all outstanding requests (budget.h) */
    uint32_t connections_max;   /* maxCnxns; 0 = no limit */
    uint32_t queue_max;         /* requests of one connection that wait or are in flight */
    uint32_t pause_bytes;       /* undrained bytes at which a connection is paused */
    uint64_t held_bytes_max;    /* held for a paused connection; above it, it is closed */
    uint64_t unread_bytes_max;  /* of all connections; above it, large reads wait (budget.h) */
    uint64_t client_bytes_max;  /* the last resort (budget.h) */
    uint32_t idle_ms;           /* nio.sessionlessCnxnTimeout */
    uint32_t per_host_max;      /* maxClientCnxns; 0 = no limit */
    uint32_t throttle_max;      /* request_throttle_max_requests; 0 = off */
    uint32_t throttled_wait_ms; /* throttled_op_wait_time; 0 = off */
    uint32_t large_bytes;       /* largeRequestThreshold; 0 = off */
    uint32_t large_total_bytes; /* largeRequestMaxBytes: of all large ones in flight */
    struct watch_limits watch_limits;
    uint64_t locals_max;          /* sessions that only this server knows */
    uint64_t step_work;           /* terrarium.stepWork */
    uint64_t multi_read_ops;      /* multiRead.maxOps; 0: no limit */
    uint64_t multi_read_bytes;    /* multiRead.maxResponseBytes; 0: no limit */
    uint64_t multi_read_memory;   /* the same limit from the memory budget (budget.h) */
    bool enforce_leases;          /* terrarium.confirmHeartbeats */
    bool strict_leases;           /* terrarium.strictLeases */
    bool local_upgrade;           /* localSessionsUpgradingEnabled */
    bool eager_acl;               /* enableEagerACLCheck: refuse before the leader is asked */
    bool enforce_auth;            /* only authenticated clients are served */
    struct span enforced_schemes; /* "a,b"; borrowed for the module's lifetime */
    struct acl_policy acl;
    struct span super_digest; /* DigestAuthenticationProvider.superDigest; borrowed likewise */
    enum sums_digest digest_algorithm; /* DigestAuthenticationProvider.digestAlg */
    bool ensemble_scheme;              /* clients may name the ensemble that they want */
    struct span ensemble_names; /* this ensemble's names, "a,b"; empty: any; borrowed likewise */
    bool compat_38;             /* terrarium.compat=3.8: events carry zxid -1; exists is not checked
                                 for READ; one watch mode a path */
    struct metrics *metrics;    /* NULL disables counting */
    bool audit;                 /* audit.enable: TRACE_AUDIT for every change requested here */
    struct span audit_user;     /* the user that the server runs as; borrowed likewise */
    uint32_t secure_listener;   /* listener whose connections use TLS; 0 if none */
    const struct config *config; /* for SASL logins; borrowed likewise; NULL: there are none */
};

/* Options from Apache's defaults for a tick of `tick_ms`, and from the configuration. */
struct connections_options connections_options_default(uint32_t tick_ms);
struct connections_options connections_options_of(const struct config *config);

/* `seed` seeds the hash maps. Returns NULL if out of memory. */
struct connections *connections_make(struct mem *mem, const struct connections_options *options,
                                     uint64_t seed);
void connections_drop(struct connections *connections);

/* The function that answers four-letter words. `input` are the first bytes of the connection, 4 at
 * least. WORD_ANSWERED: the answer was appended to `out`, and the connection is closed after it. If
 * report->more is set, that was only a piece, and the function is called again for the next one.
 * WORD_SHORT: the word needs more bytes. WORD_NONE: not a word, so the bytes are a frame length. */
enum connections_word {
    WORD_NONE,
    WORD_SHORT,
    WORD_ANSWERED
};
typedef enum connections_word connections_answer_word(void *context, struct span input,
                                                      struct report *report, struct bytes *out);
void connections_set_words(struct connections *connections, connections_answer_word *answer,
                           void *context);

/* The parts of the server that clients are served from, borrowed until connections_drop_all. */
struct connections_role {
    enum server_role role; /* FOLLOWING, LEADING, OBSERVING or STANDALONE */
    const struct tree *tree;
    struct session_tracker *tracker; /* LEADING, STANDALONE; else NULL */
    struct session_touches *touches; /* FOLLOWING, OBSERVING; else NULL */
    struct session_tracker *locals; /* sessions that only this server knows; NULL: there are none */
    bool read_only;                 /* LOOKING, without tracker and touches: readonlymode.enabled */
    bool turns_away; /* leaderServes=no: it tracks sessions, but no client may connect */
    struct session_ids *ids;
    bool keeps; /* clients stay connected when the leader is lost; writes are kept for resending */
    bool confirms; /* the owner can get heartbeats confirmed (connections_lease.c) */
    uint64_t now_us;
    int64_t zxid;       /* last one applied */
    int64_t epoch_zxid; /* first one of the present epoch: everything committed before it is applied
                           here. 0: standalone, or read-only */
};

/* Start serving. Connections that are open but not yet read are kept, and those held by
 * connections_keep resume. Errors: ERR_MEMORY. */
enum err connections_serve(struct connections *connections, const struct connections_role *role,
                           struct fx *fx);
/* Set how many requests, and request bytes, may be outstanding before the server stops reading from
 * connections that have outstanding requests. */
void connections_set_outstanding(struct connections *connections, uint32_t outstanding_max,
                                 uint64_t request_bytes_max);
/* The role is lost: close every connection, forget watches and waiting requests, serve nothing
 * until the next connections_serve. */
void connections_drop_all(struct connections *connections, enum reason why, struct fx *fx);

/* The role is lost, but a new leader is expected soon, so the clients stay connected
 * (connections_keep.c). Keep calling connections_on_applied for each transaction, and finally call
 * connections_serve or connections_drop_all. A connection is closed when 2/3 of its session timeout
 * have passed since its last confirmed heartbeat. */
void connections_keep(struct connections *connections, uint64_t now_us, struct fx *fx);
/* While clients are kept: applied transactions may have been rolled back (REASON_SYNCED_BY_TRUNC),
 * or, for any other reason, the log no longer shows what happened. Closes the affected connections.
 * Does nothing while clients are served. */
void connections_refute(struct connections *connections, enum reason why, struct fx *fx);
/* Name the reason for which the connection `conn` is about to be closed. `session` may be 0. */
void conn_trace_close(uint32_t conn, int64_t session, enum reason why, struct fx *fx);
/* A disk error may have discarded the effects of the step that confirmed held output. Closes the
 * connections that have such output, without sending it. */
void connections_discard_held(struct connections *connections, struct fx *fx);
bool connections_are_kept(const struct connections *connections);
/* Are clients being kept, and is at least one still connected? */
bool connections_wait(const struct connections *connections);
/* Close the session's connection, if it has one, for memory. `why` is a CUT_ text. */
void connections_evict_session(struct connections *connections, int64_t session, const char *why,
                               struct fx *fx);
/* Close the given percentage of connections, each as soon as it has no outstanding request, so that
 * its client moves to another server without loss. Returns the number of connections selected. */
uint64_t connections_shed(struct connections *connections, uint32_t percentage, struct fx *fx);
/* Shed all connections, and turn away every later client. */
void connections_drain(struct connections *connections, struct fx *fx);
/* With `stale`, close all connections at once, and turn away clients until the next call. */
void connections_set_stale(struct connections *connections, bool stale, struct fx *fx);

/* Call it at the start of every step: the functions without a time argument need it for leases. */
void connections_begin_step(struct connections *connections, uint64_t now_us);
/* IN_OPENED of a client listener. */
void connections_on_opened(struct connections *connections, const struct input *in, struct fx *fx);
/* IN_BYTES; sets fx->taken. */
void connections_on_bytes(struct connections *connections, const struct input *in, struct fx *fx);
/* IN_CLOSED: forgets watches and waiting requests of the connection, but not its session. */
void connections_on_closed(struct connections *connections, uint32_t conn);
/* IN_DRAINED. */
void connections_on_drained(struct connections *connections, const struct input *in, struct fx *fx);
/* IN_POST: the driver's response to a Kerberos step of a login. Other datagrams are ignored. */
void connections_on_login_step(struct connections *connections, const struct input *in,
                               struct fx *fx);
/* Any input: closes connections that were idle for too long, continues work that a step left, and
 * asks for the next wake-up (fx_wake). Call it once at the end of every step while connections
 * exist. */
void connections_on_time(struct connections *connections, const struct input *in, struct fx *fx);

/* The next request for the owner, in the order of arrival; false when there is none. */
bool connections_next_request(struct connections *connections, struct request *request);
/* Is there one? Ask again after replies were sent: they may release writes that had to wait. */
bool connections_has_request(const struct connections *connections);

/* One transaction after tree_apply. */
struct connections_applied {
    const struct txn *txn;
    const struct tree_result *result; /* of tree_apply, not quiet */
    const struct tree *tree;
    uint64_t now_us;
};
/* Fire the watches of the change. If the request came from a client of this server (session and
 * cxid match its connection's oldest write in flight), answer it and the requests queued after it.
 * closeSession closes a local connection of the session. The error SESSIONMOVED closes the
 * connection without a reply. */
void connections_on_applied(struct connections *connections,
                            const struct connections_applied *applied, struct fx *fx);
/* The oldest sync that the owner has taken is done. Harmless when its connection is gone. */
void connections_on_synced(struct connections *connections, uint64_t now_us, struct fx *fx);
/* The leader's response to REQUEST_REVALIDATE. Ignored if no connection waits for it. */
void connections_on_verdict(struct connections *connections, const struct wire_revalidate *reply,
                            uint64_t now_us, struct fx *fx);
/* Do heartbeats wait to be confirmed (connections_lease.c)? */
bool connections_want_confirmation(const struct connections *connections);
/* Begin to confirm a batch of them; the previous batch must be confirmed. A learner gets the data
 * of a CONFIRM packet in `out`. A server with a tracker extends the sessions there instead. */
void connections_request_confirmation(struct connections *connections, uint64_t now_us,
                                      struct bytes *out);
/* The leader does not confirm this session, because it has ended. */
void connections_on_unconfirmed(struct connections *connections, int64_t session, struct fx *fx);
/* The batch is confirmed. Whatever was committed before must have been applied. */
void connections_on_confirmed(struct connections *connections, uint64_t now_us, struct fx *fx);
/* A session of role.locals has expired (session_tracker_expire): forget it, and close its
 * connection without a reply. */
void connections_end_local(struct connections *connections, int64_t session, struct fx *fx);

/* Credentials of an operator, which come without a client connection. */
struct connections_credentials {
    struct span peer; /* "host:port" */
    struct span scheme, data;
};
/* Would a client with these credentials have all of `perms` on a node with this ACL, even without
 * skipACL? Errors: ERR_UNKNOWN: the credentials are wrong; ERR_REFUSED: it would not;
 * ERR_MEMORY. */
enum err connections_check_acl(struct connections *connections,
                               const struct connections_credentials *credentials,
                               struct acl_list list, uint32_t perms);

/* Statistics for reports. All except the first three are totals since connections_make. */
struct connections_counts {
    uint64_t connections;
    uint64_t outstanding;   /* requests taken and not answered */
    uint64_t request_bytes; /* bytes of those that count as load */
    uint64_t watches;
    uint64_t received, sent; /* frames */
    uint64_t refused;        /* connections closed by a limit or a bad frame */
    uint64_t unread_closed;  /* of `refused`: closed for memory */
    uint64_t throttled;      /* times that reading stopped */
    uint64_t throttled_ops;  /* answered THROTTLEDOP */
    uint64_t large_refused;  /* connections closed by largeRequestMaxBytes (in refused, too) */
};
void connections_get_counts(const struct connections *connections,
                            struct connections_counts *counts);

/* ---- per-connection views, for four-letter words and exporters ---- */
struct connection;
/* Connections by age: begin with NULL; NULL at the end. Valid until clients change. */
const struct connection *connections_next(const struct connections *connections,
                                          const struct connection *previous);
/* The same in an iteration that may be interrupted. */
void connections_cursor_begin(struct connections *connections, struct list_cursor *cursor);
const struct connection *connections_cursor_next(struct list_cursor *cursor);
struct connections_view {
    uint32_t conn;
    struct span host; /* borrowed */
    uint32_t port;
    int64_t session; /* 0: none yet */
    uint32_t timeout_ms;
    int64_t opened_ms; /* wall clock */
    uint64_t due_us;   /* when it is closed for idleness */
    bool reads, paused;
    bool secure; /* came in at the secure client port */
    uint64_t outstanding, received, sent;
    int32_t last_op; /* of the last answer: an enum zk_op, 0 for a write that was refused */
    int64_t last_cxid, last_zxid; /* -1: none */
    uint64_t last_us, last_ms;    /* when it was answered, how long that took */
    struct metric_summary latency;
};
void connections_get_view(const struct connections *connections,
                          const struct connection *connection, struct connections_view *view);
/* The session of a connection number; 0 when there is none. */
int64_t connections_session_of(const struct connections *connections, uint32_t conn);
/* The host from which a session is or last was connected to this server; empty if that is not
 * known. Valid until the next change of a connection. */
struct span connections_find_host(const struct connections *connections, int64_t session);
/* NULL while nothing is served. */
struct watch_table *connections_watches(const struct connections *connections);
/* crst: reset the statistics of every connection. */
void connections_reset_views(struct connections *connections);

#endif
