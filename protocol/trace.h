/* trace.h - trace events that servers and clients emit, for checks, timelines and logs.
 *
 * A trace event (FX_TRACE; scenario files say "notes") has no external effect. The live driver
 * turns it into a log line, and the simulator passes it to its checks. X(NAME, "word", "a", "b",
 * "c", "bytes") names the fields; "" means unused. All code that prints trace events uses this
 * table, so a new event needs no new printing code. Fields named zxid, epoch, session and hash
 * print in hexadecimal. `hash` is hash_bytes(txn bytes, 0). reason_of (reason.h) decodes the `why`
 * of RETIRED, PEER_REFUSED, PEER_FAULTY, PEER_LOGIN, ELECTED, SESSION_EXPIRED and DISCONNECTS. */
#ifndef PROTOCOL_TRACE_H
#define PROTOCOL_TRACE_H

#define TRACE_MAP(X)                                                                               \
    /* election */                                                                                 \
    X(LOOKING, "looking", "round", "zxid", "epoch", "") /* own vote of a new round */              \
    X(VOTE, "votes", "leader", "zxid", "round_epoch",                                              \
      "why") /* changed its vote; c = round<<32 | peerEpoch */                                     \
    X(ELECTED, "elected", "leader", "round", "zxid", "why") /* this server's election ended */     \
    X(ROLE, "role", "role", "epoch", "", "")                /* enum server_role */                 \
    /* discovery and synchronisation */                                                            \
    X(EPOCH_NEW, "new-epoch", "epoch", "zxid", "", "")       /* leader fixed the epoch */          \
    X(EPOCH_ACCEPTED, "accepted-epoch", "epoch", "", "", "") /* durable acceptedEpoch */           \
    X(EPOCH_CURRENT, "current-epoch", "epoch", "", "", "")   /* durable currentEpoch */            \
    X(SYNC_CHOICE, "syncs", "learner", "mode", "zxid",                                             \
      "") /* leader: enum sync_mode, the learner's zxid */                                         \
    X(SYNC_DONE, "synced", "leader", "zxid", "epoch", "") /* learner acknowledged NEWLEADER */     \
    X(ESTABLISHED, "established", "epoch", "zxid", "learners",                                     \
      "") /* leader: a quorum acknowledged NEWLEADER */                                            \
    X(SERVING, "serving", "role", "epoch", "zxid", "")    /* clients are served from here */       \
    X(RETIRED, "retired", "role", "epoch", "zxid", "why") /* left its role */                      \
    X(READ_ONLY, "read-only", "zxid", "", "",                                                      \
      "") /* no quorum: serves reads from the last state */                                        \
    /* broadcast */                                                                                \
    X(PROPOSE, "proposes", "zxid", "hash", "session", "op")                                        \
    X(LOGGED, "logged", "zxid", "", "", "") /* everything up to zxid is durable here */            \
    X(ACK, "acks", "zxid", "", "", "")                                                             \
    X(COMMIT, "commits", "zxid", "hash", "", "") /* leader decided */                              \
    X(APPLY, "applies", "zxid", "hash", "digest", "")                                              \
    /* membership */                                                                               \
    X(CONFIG_SEEN, "sees-config", "zxid", "", "",                                                  \
      "members")                                         /* a quorum of these is needed as well */ \
    X(CONFIG, "config", "zxid", "leader", "", "members") /* committed; leader -1: not known */     \
    X(DIGEST_MISMATCH, "digest-mismatch", "zxid", "digest", "found",                               \
      "") /* the tree's digest differs from the leader's; first of a series */                     \
    /* storage */                                                                                  \
    X(RECOVERED, "recovered", "zxid", "snapshot_zxid", "epoch", "")                                \
    X(TRUNCATED, "truncated", "zxid", "", "", "")                                                  \
    X(SNAPSHOT, "snapshot", "zxid", "bytes", "received", "")  /* durable */                        \
    X(DISK_ERROR, "disk-error", "err", "cleanup", "", "file") /* cleanup: the server continues */  \
    /* sessions and watches at a server */                                                         \
    X(SESSION_OPENED, "session-opened", "session", "timeout", "zxid", "")                          \
    X(SESSION_EXPIRED, "session-expired", "session", "timeout", "ephemerals", "why")               \
    X(SESSION_CLOSED, "session-closed", "session", "ephemerals", "zxid",                           \
      "host") /* at a learner, of a client whose session has expired */                            \
    X(SESSION_UPGRADED, "session-upgraded", "session", "timeout", "zxid",                          \
      "") /* a local one became global */                                                          \
    X(WATCH_FIRED, "watch-fired", "session", "type", "zxid", "path")                               \
    /* peers that misbehave */                                                                     \
    X(PEER_REFUSED, "peer-refused", "peer", "port", "", "why")                                     \
    /* clients */                                                                                  \
    X(CLIENT_STATE, "client", "state", "session", "timeout", "server") /* enum client_state */     \
    X(INVOKE, "invokes", "tag", "op", "", "request")                                               \
    X(SENT, "sent", "tag", "xid", "session", "") /* a request is sent with this xid */             \
    X(OK, "ok", "tag", "zxid", "op", "reply")                                                      \
    X(FAIL, "fails", "tag", "code", "op",                                                          \
      "why") /* certain: it did not happen (code: ZooKeeper error) */                              \
    X(UNKNOWN, "unknown", "tag", "code", "op", "why")  /* connection lost: it may have happened */ \
    X(EVENT, "event", "type", "zxid", "state", "path") /* a watch event reached the client */      \
    /* the audit log and later additions: last, so that earlier numbers stay stable */             \
    X(AUDIT, "audit", "failed", "", "",                                                            \
      "line") /* audit.enable: a client's change, as Apache's audit log has it */                  \
    X(SLOW_SYNC, "slow-sync", "ms", "zxid", "loop-ms", "file") /* fsync.warningthresholdms */      \
    /* client recipes; their own requests use tags from RECIPE_INNER on */                         \
    X(RECIPE_ASKS, "recipe-asks", "tag", "", "", "ask")     /* a recipe begins an operation */     \
    X(RECIPE_HEARS, "recipe-hears", "tag", "", "", "reply") /* its response */                     \
    X(CLAIM, "claim", "claim", "state", "fence", "path")    /* enum recipe_claim_state */          \
    X(WRONG_ENSEMBLE, "wrong-ensemble", "session", "", "",                                         \
      "name") /* a client expects a different ensemble name */                                     \
    X(QUOTA_EXCEEDED, "quota-exceeded", "used", "limit", "how",                                    \
      "path") /* by a change that was prepared; c: enum quota_trace */                             \
    X(SET_ASIDE, "sets-aside", "number", "bytes", "zxid",                                          \
      "") /* replaced history that may be the only copy; also reported at each start */            \
    X(OVERWRITES, "overwrites", "server", "zxid", "own",                                           \
      "committed") /* a server's history is about to be replaced; see store_get_presumed_zxid */   \
    X(SAME_ID, "same-id", "peer", "port", "", "addresses") /* two servers have one myid */         \
    X(CLIENT_CUT, "client-cut", "session", "bytes", "count",                                       \
      "why") /* closed for memory; why: a CUT_ text; count: since the last such event */           \
    X(TURNED_AWAY, "turned-away", "why", "number", "count",                                        \
      "client") /* enum turned_away; count: since the last event of this kind and host */          \
    X(CLIENTS_KEPT, "keeps-clients", "kept", "lost", "ms",                                         \
      "") /* connections kept and dropped while there was no leader; duration */                   \
    X(PEER_SILENT, "peer-silent", "peer", "ms", "connections",                                     \
      "address") /* its port accepts connections but never responds; 0 connections: resolved */    \
    X(UNCONFIRMED, "unconfirmed", "session", "timeout", "count",                                   \
      "") /* a connection was closed, since its heartbeats were not confirmed in time */           \
    X(WAS_MEMBER, "was-member", "", "", "", "") /* standalone on the directory of an ensemble */   \
    X(PEER_FAULTY, "peer-faulty", "peer", "count", "ms",                                           \
      "why") /* violations, back-off; the detail of `why` is a learner's address */                \
    X(PEER_LOGIN, "peer-login", "peer", "outcome", "count",                                        \
      "why") /* enum peer_login; count: since the last event of this kind and peer */              \
    X(LOGGED_IN, "logged-in", "session", "mechanism", "super", "name") /* a client's SASL login */ \
    X(SASL_ACLS, "sasl-acls", "nodes", "", "", "") /* the data has them, but nobody can log in */  \
    X(WAITS, "waits", "session", "for", "", "") /* a connection begins to wait: enum wait_cause */ \
    X(LAGS, "lags", "peer", "ms", "txns", "")   /* a learner is behind; 0 ms: it has caught up */  \
    X(SPILLS, "spills", "peer", "bytes", "", "") /* the packets for a learner go to a lag file */  \
    X(DISCONNECTS, "disconnects", "session", "conn", "", "why") /* closes a client's connection */ \
    X(STALE, "stale", "stale", "ms", "",                                                           \
      "") /* 1: its data is too old for clients; 0: no longer */                                   \
    X(DISCARDS, "discards", "zxid", "ms", "", "") /* what waits for its log, after that zxid */    \
    X(TREE_FILLS, "tree-fills", "bytes", "limit", "server", "")       /* it is near the limit */   \
    X(TREE_HAS_ROOM, "tree-has-room", "bytes", "limit", "server", "") /* no longer */              \
    X(TREE_FULL, "tree-full", "bytes", "limit", "server", "")         /* a write is refused */     \
    X(AWAITS_VOTERS, "awaits-voters", "count", "", "", "servers") /* an empty one cannot vote */   \
    X(PAUSED, "was-paused", "ms", "most-ms", "", "") /* the bounds of a time without a step */

enum trace_kind {
    TRACE_NONE = 0,
#define X(name, word, a, b, c, bytes) TRACE_##name,
    TRACE_MAP(X)
#undef X
    TRACE_COUNT
};

enum server_role {
    ROLE_LOADING,
    ROLE_LOOKING,
    ROLE_FOLLOWING,
    ROLE_LEADING,
    ROLE_OBSERVING,
    ROLE_STANDALONE
};
enum sync_mode {
    SYNC_DIFF,
    SYNC_TRUNC,
    SYNC_SNAP
};
/* Why a client was rejected, and the meaning of the event's number. `client` is the client's host;
 * some reasons append a space and a detail. */
enum turned_away {
    AWAY_HOST_FULL,   /* maxClientCnxns */
    AWAY_FULL,        /* maxCnxns, terrarium.maxConnections: the limit */
    AWAY_LONG,        /* request too long; its size in bytes */
    AWAY_LARGE,       /* the same, refused by largeRequestMaxBytes */
    AWAY_MALFORMED,   /* its input cannot be decoded; 0 */
    AWAY_FUTURE,      /* its zxid is ahead of this server's, which is the detail */
    AWAY_SCHEME,      /* authentication failed for the scheme in the detail; 0 */
    AWAY_NO_AUTH,     /* enforce.auth.schemes; its session */
    AWAY_SESSION,     /* unknown session or wrong password; the session */
    AWAY_MOVED,       /* the session has moved to another server; the session */
    AWAY_READ_ONLY,   /* it wants to write, and there is no quorum; its session */
    AWAY_NOT_SERVING, /* there is no leader, or this server is loading or stale; 0 */
    AWAY_LEADER,      /* leaderServes=no; 0 */
    AWAY_TLS,         /* TLS on the plaintext port; the first four bytes */
    AWAY_HTTP,        /* HTTP on the client port; the first four bytes */
    AWAY_NO_CLIENT,   /* another protocol (detail: its input); the first four bytes */
    AWAY_LOGIN,       /* its SASL login failed (detail: why); enum sasl_failure */
    AWAY_READ_OPS,    /* only a multiRead fails, for multiRead.maxOps; its operations */
    AWAY_READ_BYTES,  /* the same for multiRead.maxResponseBytes; the bytes of its values */
    AWAY_READ_MEMORY, /* the same for the memory budget */
    AWAY_COUNT
};
/* What a client's connection waits for. */
enum wait_cause {
    WAIT_OUTPUT, /* its client, to read earlier output */
    WAIT_LEASE,  /* the confirmation of a heartbeat */
    WAIT_MEMORY, /* memory for a large response */
    WAIT_QUEUE,  /* room in its own queue */
    WAIT_LOAD,   /* a lower load of the server */
    WAIT_UPLOAD  /* memory for the rest of a large request */
};
/* Why a connection is closed for memory. */
#define CUT_FROZEN      "its client is frozen, and other clients need the memory"
#define CUT_SEND_LIMIT  "it has reached terrarium.sendLimitBytes"
#define CUT_LAST_RESORT "all clients together hold twice terrarium.bufferBytes"
#define CUT_BACKLOG     "the writes of closed connections exceed terrarium.bufferBytes"
#define CUT_WATCHES     "its watches exceed terrarium.maxWatches or terrarium.watchPathBytes"
/* How a SASL login between servers ended. The detail of `why` describes the connection; more may
 * follow after ": ". `peer` is the id that an accepted peer claims, or -1. */
enum peer_login {
    PEER_LOGIN_PROVED,
    PEER_LOGIN_WAIVED, /* the peer proved nothing, but no login is required */
    PEER_LOGIN_CLOSED
};
enum quota_trace {
    QUOTA_TRACE_BYTES = 1,  /* the byte quota; otherwise the node quota */
    QUOTA_TRACE_REFUSED = 2 /* otherwise the change was still made */
};
enum client_state {
    CLIENT_CONNECTING,
    CLIENT_CONNECTED,
    CLIENT_EXPIRED,
    CLIENT_CLOSED
};

#endif
