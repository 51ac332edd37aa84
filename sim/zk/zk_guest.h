/* zk_guest.h - the state of a run, shared by the files of the ZooKeeper guest.
 *
 *   zk_guest.c        options, building, the guest's table
 *   zk_codec_*.c      records of the three ports; zk_words.c has their names
 *   zk_history.c      set-up lines that write log files, snapshots and epochs
 *   zk_trace.c        dispatches trace events and other events, to the timeline first
 *   zk_servers.c      roles, epochs and disks of servers; checks of leadership and recovery
 *   zk_txns.c         proposals, commits, applies; checks of agreement and durability
 *   zk_clients.c      sessions and operations; checks of the state that clients observe
 *   zk_sessions.c     session expiry and the servers' session tables
 *   zk_leases.c       how long servers send to clients, and clients stay connected
 *   zk_faulty.c       losses and risks in runs with Byzantine servers; blame and rejoins
 *   zk_budgets.c      the memory budgets of servers
 *   zk_flow.c         the contract of flow control
 *   zk_watches.c      watches and their events
 *   zk_events.c       the events that the model of the tree implies for those watches
 *   zk_permissions.c  ACLs of the schemes world, digest, ip and auth
 *   zk_refusals.c     the reasons of error codes, and the effects of failed writes
 *   zk_reconfigs.c    the memberships that reconfigurations produce
 *   zk_identity*.c    SASL logins, and the permissions of requests
 *   zk_peer_login.c   SASL logins between servers
 *   zk_quota.c        the servers' quota counters and their enforcement
 *   zk_judge.c        compares responses with a model of the committed transactions
 *   zk_record.c       records the client history, on request
 *   zk_claims.c       recipe calls and their claims; zk_recipe_checks.c checks their guarantees
 *   zk_members.c      memberships and their quorums
 *   zk_liveness.c     which failures an ensemble must tolerate
 *   zk_path.c         since when the path of a request has been free of faults
 *   zk_service.c      the obligations of healthy servers to clients and to each other
 *   zk_packet_order.c the order of packets that Apache's learners need
 *   zk_offers.c       the histories that candidates have offered in elections
 *   zk_planned.c      hand-overs, planned stops and shed connections
 *   zk_maintenance.c  background maintenance
 *   zk_probes.c       coverage: the states, faults and responses that a run has reached
 *   zk_timeline.c        the text of the timeline
 *   zk_results.c      responses as text; zk_multi.c has ACLs and multis as text
 *   zk_roles.c, zk_verbs*.c, zk_reconfig.c, zk_recipes.c, zk_conditions.c, zk_asks.c
 *                     the vocabulary of scenario files
 *
 * None of this affects the servers. The trace events of a server are compared with its earlier
 * trace events, with those of other servers, and with its state in memory (server_get_view). */
#ifndef SIM_ZK_ZK_GUEST_H
#define SIM_ZK_ZK_GUEST_H

#include "base/map.h"
#include "protocol/config/config.h"
#include "protocol/server/server.h"
#include "protocol/trace.h"
#include "protocol/wire/wire_client.h"
#include "sim/runner/builtin.h"
#include "sim/zk/oracle/zk_access.h"
#include "sim/zk/zk_faulty.h"
#include "sim/zk/zk_judge.h"
#include "sim/zk/zk_kept.h"
#include "sim/zk/zk_ledger.h"
#include "sim/zk/zk_observed.h"
#include "sim/zk/zookeeper.h"
#include "tree/stat.h"

#define ZK_SERVERS_MAX 64u
#define ZK_CONFIG_MAX  8192u /* bytes of one zoo.cfg */
#define ZK_WORDS_MAX   400u  /* bytes of one line of the timeline */

enum zk_option {
    ZK_OPTION_VOTERS,
    ZK_OPTION_OBSERVERS,
    ZK_OPTION_JOINERS,
    ZK_OPTION_TWIN,
    ZK_OPTION_TICK,
    ZK_OPTION_INIT,
    ZK_OPTION_SYNC,
    ZK_OPTION_SNAPCOUNT,
    ZK_OPTION_COMMITLOG,
    ZK_OPTION_CONFIG,
    ZK_OPTION_USERS,
    ZK_OPTION_QUORUM_LOGIN,
    ZK_OPTION_JAAS,
    ZK_OPTIONS
};
enum zk_client_option {
    ZK_CLIENT_SERVERS,
    ZK_CLIENT_TIMEOUT,
    ZK_CLIENT_ORDER,
    ZK_CLIENT_REOPEN,
    ZK_CLIENT_READONLY,
    ZK_CLIENT_RENUMBER,
    ZK_CLIENT_DOOR,
    ZK_CLIENT_XID,
    ZK_CLIENT_SEED,
    ZK_CLIENT_VERIFY,
    ZK_CLIENT_CHECKS,
    ZK_CLIENT_LOGIN,
    ZK_CLIENT_PINGS,
    ZK_CLIENT_PROGRAM,
    ZK_CLIENT_READ,
    ZK_CLIENT_SOCKET,
    ZK_CLIENT_OPTIONS
};

/* States that colour the lanes of the plot, and that conditions such as `s1 is leading` test. */
enum zk_lane {
    ZK_LANE_LOADING,
    ZK_LANE_LOOKING,
    ZK_LANE_SYNCING,   /* a follower or observer that does not serve yet */
    ZK_LANE_FOLLOWING, /* serves */
    ZK_LANE_PREPARING, /* elected, not established yet */
    ZK_LANE_LEADING,   /* serves */
    ZK_LANE_OBSERVING, /* serves */
    ZK_LANE_STANDALONE,
    ZK_LANE_READ_ONLY, /* looks for a leader, and serves only reads */
    ZK_LANE_CONNECTING,
    ZK_LANE_CONNECTED,
    ZK_LANE_EXPIRED,
    ZK_LANE_CLOSED,
    ZK_LANE_HOLDING, /* a program with the role `holder` */
    ZK_LANES
};

/* Checks that are always on: X(NAME, "name", "guarantee"). Codes like EP-1 are explained in
 * docs/reference/invariants.md. */
#define ZK_CHECK_MAP(X)                                                                            \
    X(ONE_LEADER, "one-leader",                                                                    \
      "each epoch has one leader, only that leader proposes in it, and the zxid counter never "    \
      "overflows (EP-1, EP-10, EP-15)")                                                            \
    X(EPOCHS, "epochs",                                                                            \
      "epochs on disk never decrease, acceptedEpoch is never below currentEpoch, and a quorum "    \
      "accepts an epoch before its leader continues (EP-3 to EP-5, EP-8)")                         \
    X(VOTE_TRUTH, "vote-truth",                                                                    \
      "a server's first vote matches its disk, and it changes its vote only to a better one "      \
      "(EP-12, EP-13)")                                                                            \
    X(AGREEMENT, "agreement",                                                                      \
      "a zxid identifies the same transaction on all servers at all times (ZA-7, ZA-8)")           \
    X(PREFIX, "prefix",                                                                            \
      "servers apply transactions in order and without gaps, and only committed ones while they "  \
      "serve clients (ZA-1 to ZA-5)")                                                              \
    X(DIGEST, "digest",                                                                            \
      "all trees at the same zxid have the same digest, including after recovery (DT-10, ST-6)")   \
    X(ACK_DURABLE, "ack-durable",                                                                  \
      "a learner acknowledges data to its leader only when the data is on disk (ZA-11, EP-11)")    \
    X(RECOVERY, "recovery",                                                                        \
      "after a restart, a server has every transaction that it acknowledged (ST-4, ZA-11)")        \
    X(COMMIT_DURABLE, "commit-durable",                                                            \
      "each committed transaction, and the history of each new epoch, is on the disks of a "       \
      "quorum (ZA-15, EP-8)")                                                                      \
    X(COMMITTED_KEPT, "committed-kept",                                                            \
      "every later leader has every committed transaction, and every quorum includes a server "    \
      "that has it (ZA-9, ZA-10, ZA-14)")                                                          \
    X(ACKNOWLEDGED, "acknowledged",                                                                \
      "a write that was acknowledged to a client is committed, with the zxid that the client "     \
      "received (CL-6)")                                                                           \
    X(SYNC_CHOICE, "sync-choice",                                                                  \
      "a leader sends DIFF only to a learner whose history is a prefix of its own (ST-14)")        \
    X(SESSION_ORDER, "session-order",                                                              \
      "a session never sees an older state than before (CL-3, CL-4)")                              \
    X(WATCH_ORDER, "watch-order",                                                                  \
      "a client receives a watch event before any reply that shows the change (WA-1, WA-3)")       \
    X(WATCH_ONCE, "watch-once", "a one-shot watch fires at most once (WA-2)")                      \
    X(SESSION_END, "session-end",                                                                  \
      "no transaction of a session is committed after the session is closed (SE-3), and no two "   \
      "clients use one session id (SE-1)")                                                         \
    X(EXPIRY, "expiry",                                                                            \
      "unless there was a recent fault, a session expires neither while its client sends "         \
      "heartbeats nor long after the last one (SE-6, LV-5)")                                       \
    X(IN_TURN, "in-turn",                                                                          \
      "responses come in the order of the requests, and a healthy server does not disconnect its " \
      "clients (CL-2, CL-9)")                                                                      \
    X(LEADER_KEPT, "leader-kept",                                                                  \
      "without a recent fault, a learner stays with a leader that is still leading, and never "    \
      "has to reject its packets (LV-1)")                                                          \
    X(MEMBERS, "membership",                                                                       \
      "a membership becomes active only when quorums of the old and the new members have it, and " \
      "a server never returns to an older one (LV-8)")                                             \
    X(EPHEMERALS, "ephemerals", "an ephemeral node exists exactly as long as its session (SE-4)")  \
    X(QUOTA, "quota", "a server's quota usage matches its tree")                                   \
    X(ANSWERED, "answered",                                                                        \
      "a healthy server sends each response and watch event promptly (CL-9)")                      \
    X(UNBLOCKED, "unblocked", "a server that serves clients never blocks on a data or log file")   \
    X(SYNC, "sync",                                                                                \
      "a server does not answer a sync if its leader had already been replaced when the client "   \
      "sent it (CL-5)")                                                                            \
    X(UPKEEP, "upkeep",                                                                            \
      "servers take snapshots as snapCount requires, and remove a container after its last child " \
      "is deleted")                                                                                \
    X(HISTORY, "history",                                                                          \
      "every response to a client follows from the committed transactions (CL-1 to CL-8)")         \
    X(ONE_HOLDER, "one-holder",                                                                    \
      "a lock or election has at most one holder with a live session, and each new holder has a "  \
      "larger fencing token")                                                                      \
    X(REGISTRY, "registry",                                                                        \
      "a registry's member list contains every registered member, and no member whose session "    \
      "was closed")                                                                                \
    X(EXACTLY_ONCE, "exactly-once",                                                                \
      "no queue element is lost or taken twice, and a counter equals the sum of its increments")   \
    X(NO_ORPHAN, "no-orphan", "a client owns no lock nodes that it does not know of")              \
    X(PACKET_ORDER, "packet-order",                                                                \
      "a leader sends its packets in an order that Apache's followers and observers can handle")   \
    X(CLIENT_NOTIFIED, "client-notified",                                                          \
      "a client with an ephemeral node notices a lost connection before its session can expire: "  \
      "servers send to it only within its lease (SE-9)")                                           \
    X(CLIENTS_RELEASED, "clients-released",                                                        \
      "a server that cannot join the elected leader releases its clients within a tick (LV-7)")    \
    X(BUDGETS, "budgets",                                                                          \
      "each memory budget counter equals the memory that the server really holds, and the work "   \
      "of one step is bounded")                                                                    \
    X(HISTORY_KEPT, "history-kept",                                                                \
      "a server keeps its old files when a leader replaces committed transactions, but not when "  \
      "it was only lagging")                                                                       \
    X(NO_EXIT, "no-exit", "no process exits because of a message from a Byzantine process")        \
    X(BLAME, "blame", "an honest server never names another honest server as faulty")              \
    X(REJOINS, "rejoins",                                                                          \
      "a learner does not join and leave one leader in a tight loop, nor rejoin with a snapshot "  \
      "that its leader has contradicted")                                                          \
    X(COMMITTED_QUORUM, "committed-quorum",                                                        \
      "with Byzantine servers, every quorum includes a server that has each committed "            \
      "transaction on disk")                                                                       \
    X(ONE_HISTORY, "one-history",                                                                  \
      "with Byzantine servers, all leaders continue one committed history")                        \
    X(IDENTITY, "identity",                                                                        \
      "a request runs under exactly the SASL identities that its connection has proved")           \
    X(PEER_IDENTITY, "peer-identity",                                                              \
      "with quorum SASL, a server sends votes and ZAB packets only to peers that have proved the " \
      "password")                                                                                  \
    X(PERMISSIONS, "permissions",                                                                  \
      "an ACL is stored as requested, and admits exactly the clients that it names")               \
    X(REFUSALS, "refusals",                                                                        \
      "a request fails only for a documented reason, and a write that failed has no effect")       \
    X(PROGRAM_EXIT, OUTPUT_EXIT_CHECK, OUTPUT_EXIT_HELP)                                           \
    X(READ_BACK, "read-back",                                                                      \
      "after a run, an unmodified server shows its clients the tree of the committed "             \
      "transactions")                                                                              \
    X(FLOW_CONTROL, "flow-control",                                                                \
      "a server notices the heartbeats of clients that wait, makes no client wait for a single "   \
      "other one, and closes a connection for memory only if its client is frozen or at a hard "   \
      "limit")                                                                                     \
    X(PROGRAM_ASSERTION, OUTPUT_ASSERTION_CHECK, OUTPUT_ASSERTION_HELP)

enum zk_check {
#define X(name, text, help) ZK_CHECK_##name,
    ZK_CHECK_MAP(X)
#undef X
    ZK_CHECKS
};

struct zk_server {
    enum server_role role;
    bool serving;
    int64_t expires;     /* the session that it has just expired, but not closed yet; 0 none */
    uint64_t serving_us; /* when it began to serve */
    int64_t serves_epoch;
    uint64_t started_us; /* of its process */
    uint64_t role_us;    /* when it took its present role */
    uint64_t down_us;    /* when its process last ended */
    int64_t joins;       /* id of the last leader elected since it served; 0: none */
    uint64_t joins_us;   /* when that leader was first elected */
    bool ever_halted;    /* has halted at least once */
    bool dropped;        /* by its leader */
    bool read_only;      /* since it began to look for a leader */
    bool syncing;        /* a learner that has not acknowledged NEWLEADER in its present role yet */
    bool died_unsettled; /* it last went down while it may have been truncating its log */
    bool synced;         /* the leader has chosen a synchronisation mode */
    enum sync_mode mode; /* of the last synchronisation */
    uint32_t synced_by;  /* the leader or observer master that chose it */
    int64_t synced_from; /* its zxid before the synchronisation */
    int64_t votes_for;   /* server id; 0 none yet */
    int64_t vote_zxid;   /* last zxid of that server, as in the vote; < 0: does not count */
    int64_t vote_epoch;
    int64_t follows; /* id of the elected leader, 0 none */
    uint32_t round;
    int64_t accepted, current; /* epochs on disk; after a kill they may not be durable yet */
    int64_t accepted_durable, current_durable;
    int64_t current_with;   /* last zxid on disk when currentEpoch was raised */
    bool raised;            /* currentEpoch was raised in the current role */
    int64_t durable;        /* last zxid on disk */
    int64_t durable_before; /* the previous value of `durable` */
    int64_t promised;       /* last zxid that it must still have after a restart */
    int64_t pledged;        /* last zxid that it has lost; it votes for no older history; 0: none */
    int64_t acked, acked_before;
    int64_t applied;         /* last zxid in the tree; -1 unknown */
    int64_t members;         /* version of the active membership, by its last trace event */
    int64_t members_at_look; /* the same when it began to look; a restart has no such event */
    uint32_t log_place;      /* index of its newest log in its directory, when last looked up */
    int64_t snap_from;       /* last zxid of its history when it wrote its last snapshot */
    uint32_t unsnapped;      /* transactions logged since its last snapshot */
    uint64_t snap_due_us;    /* since when the next snapshot is due; 0: it is not */
    uint64_t logged_us;      /* when `unsnapped` last grew */
    bool snap_late;          /* the snapshot has already missed one deadline */
    bool halted;             /* the process has halted */
    bool forgiven;           /* the epochs found at its next start are not checked */
    bool had_all;            /* it has loaded its files without finding a loss */
    bool may_lose;           /* a fault may have corrupted or removed its durable data */

    bool joins_as_observer; /* its last connection to a leader began with OBSERVERINFO */
    uint64_t exit_by_us;    /* deadline of its planned stop; 0 if none is in progress */
    uint64_t hand_over_us;  /* when it was last told to hand over or to stop; 0: never */
    struct zk_kept_server kept;
    struct zk_witness served;
    struct zk_rejoins rejoins;
    struct zk_label label;
};

/* A proposed membership; the first one is the configured one. */
struct zk_members {
    int64_t version; /* zxid of its transaction; 0 for the first */
    struct membership membership;
    uint64_t bit[ZK_SERVERS_MAX]; /* bit of each process in its quorums; 0: no vote */
    bool adopted; /* active, although no leader has reported its transaction as committed */
};

/* A watch event that a server has sent and the client has not received yet. */
struct zk_fire {
    int64_t session, zxid;
    struct span path;
    int32_t type;
    uint64_t fired_us;
    uint64_t reading_us; /* sim_reading_us of its client at that time */
};
/* Watches of a client: one-shot ones, and two persistent kinds. */
enum zk_watch {
    ZK_WATCH_DATA = 1,
    ZK_WATCH_EXIST = 2,
    ZK_WATCH_CHILD = 4,
    ZK_WATCH_PERSISTENT = 8,
    ZK_WATCH_RECURSIVE = 16
};
struct zk_armed {
    struct span path;
    uint32_t kinds;
    int64_t mzxid;     /* ZK_WATCH_DATA: of the node when the watch was set */
    uint64_t children; /* ZK_WATCH_CHILD: sum of the names at that time */
    uint32_t doubtful; /* kinds whose read may have shown uncommitted data, or that an event
                        * may have consumed which the client was not allowed to see */
    uint32_t place;    /* of the path in the model */
    uint32_t digests;  /* identities that the client had for all of these watches */
    bool stale;        /* the client may remember a watch here that its server has consumed */
    int32_t again;     /* a missed event that may still follow the last one; 0: none */
};
/* A watch event that a client has received. */
struct zk_heard {
    struct span path;
    int32_t type;
    int64_t zxid;
};

/* How often a server has made requests and responses wait for memory. */
struct zk_memory_waits {
    uint64_t requests, responses;
    uint64_t slices; /* of work, which frees that memory only bit by bit */
};

struct zk_client {
    struct zk_witness acknowledged;
    uint32_t process;
    enum client_state state;
    uint64_t state_us; /* when it entered that state */
    bool leaves;       /* it has been told to disconnect since then */
    uint64_t moved_us; /* when it was last told to disconnect */
    uint64_t wrote_us; /* when its last write was answered */
    uint32_t waits;    /* number of pending requests */
    uint64_t waits_us; /* time of the last response, or of the first pending request */
    struct zk_memory_waits memory_waits; /* of its server, at the first pending request */
    uint64_t reading_us;                 /* sim_reading_us at waits_us */
    uint64_t owed_us;       /* when it sent a heartbeat that zk_flow.c has yet to check; or 0 */
    bool evicted;           /* its server has closed its present connection at a hard limit */
    bool heard_late;        /* its last input before it left that server was delayed */
    int64_t session;        /* 0 none yet */
    uint32_t server;        /* process that it is connected to, or tries to be; SIM_NONE */
    uint32_t served_by;     /* process that it was connected to last */
    uint64_t large_refused; /* number of large requests that `server` had refused at `state_us` */
    size_t asked_most;      /* length of the largest request since then */
    int64_t seen_zxid;      /* highest zxid that it has received in this session */
    uint32_t timeout_ms;    /* of its session */
    int32_t first_xid;
    uint64_t *tags; /* by zk_xid_index */
    uint32_t tag_room;
    uint64_t *inner; /* tags of requests of its recipes, by their number */
    uint32_t inner_room;
    uint32_t inner_open; /* number of those that are pending */
    struct zk_fire *fires;
    uint32_t fire_count, fire_room;
    struct zk_armed *armed;
    uint32_t armed_count, armed_room;
    struct zk_heard *heard;
    uint32_t heard_count, heard_room;
    uint64_t shed_by;      /* a bit for each server that may have shed its present connection */
    bool renumbers;        /* it restarts its xids on each connection */
    bool times_out;        /* it disconnects after 2/3 of its session timeout without input */
    bool pings_late;       /* its ping timer is not that of Java */
    uint32_t asked_ms;     /* the session timeout that it requests */
    int64_t watched_zxid;  /* of its last reply in this session, for zk_events.c */
    uint32_t next_change;  /* the first change in the model that may still cause an event for it */
    bool restoring;        /* it has received no zxid on this connection yet */
    bool watches_split;    /* its watches are restored in several requests or steps */
    int64_t wrote_zxid;    /* of the last reply to a write in this session that has a transaction */
    uint32_t digests;      /* the identities that it sends on each connection (zk_access.h) */
    uint32_t digests_ever; /* all that it has ever been given */
};

/* An ephemeral that a client knows to exist. */
struct zk_ephemeral {
    uint64_t tag; /* tag of its create */
    struct span path;
    bool contested; /* a client has tried to delete it, so it may not exist */
};

struct zk_session {
    int64_t id;
    uint32_t client;     /* index in clients; SIM_NONE: unknown */
    int64_t opened_zxid; /* zxid of the createSession; 0 before that */
    int64_t closed_zxid; /* zxid of the closeSession; 0 while open */
    bool expired;        /* by a leader */
    bool unheard;        /* it expired when a fault or its client may have withheld heartbeats */
    bool closing;        /* its client has sent closeSession */
    bool may_own;        /* its client has asked for an ephemeral node */
    bool unaware;        /* its client was connected when it expired, without an excuse */
    uint64_t sent_us;    /* of the last packet of its client */
    uint64_t sent_to;    /* the servers to which its client has sent packets */
    uint64_t lapsed_us;  /* when its client last ended a silence that can expire it */
    uint64_t renewed_us; /* when it last ended one for which its output may have been held */
    bool read_only;      /* created by a read-only server, which may show uncommitted data */
    uint64_t last_tag;   /* of its last committed write, apart from those of recipes */
};

/* What the check `identity` knows about a request that was sent (zk_identity.h). */
struct zk_ask_login {
    uint32_t connection; /* index in zk_identity.proved; 0: unknown */
    uint32_t confirmed;  /* set of users */
    bool names_user;     /* an ACL in the request has an entry of the scheme sasl */
};

/* A client's request and its response. */
#define ZK_OPS_BLOCK 64u
struct zk_ask {
    int32_t op;      /* enum zk_op or client_op; 0: unused entry */
    uint32_t client; /* index */
    struct span path;
    int32_t flags;           /* of create; mode of addWatch, kind of removeWatches */
    struct wire_multi multi; /* ops of a multi */
    bool watch;
    bool answered;
    bool is_write;
    int32_t code;
    int64_t session, zxid;
    int32_t xid;
    uint64_t sent_us;
    struct span result; /* data, names or created path as text: see zk_results.c */
    struct zk_stat stat;
    bool has_stat;
    struct zk_call *call; /* for the oracle; NULL: not an operation of the servers */
    struct span asked;    /* the request (client_ask.h), if a history is recorded */
    size_t asked_len;     /* its length, which is always set */
    int64_t epoch;        /* SYNC: the newest epoch when it was sent */
    bool inner;           /* sent by a recipe */
    uint64_t claim;       /* enum recipe_claim_state */
    int64_t by;           /* recipes: the number in the request */
    int64_t number;       /* recipes: the number in the response (fence, list, sum) */
    struct span element;  /* REGISTER: name; ENQUEUE: data */
    struct zk_ask_login login;
    uint32_t digests;     /* identities that its connection certainly has (zk_access.h) */
    struct span reconfig; /* RECONFIG: the request (client_ask.h) */
};

struct zk_run {
    struct guest_run *run;
    struct config config; /* of s1 */
    bool standalone;
    uint32_t server_count;
    int64_t twin;               /* id that the last server shares with another one; 0: none */
    uint32_t first_joiner;      /* first process that is only in its own initial configuration; such
                            * servers wait to be started */
    struct zk_members *members; /* in the order of proposals */
    uint32_t members_count, members_room;
    uint64_t members_us;       /* when a server last proposed or activated another one; 0: never */
    struct zk_server *servers; /* processes 0.. are s1, s2, ... with ids 1, 2, ... */
    struct zk_client *clients; /* the processes after the servers */
    uint32_t client_count, client_room;
    struct zk_session *sessions;
    uint32_t session_count, session_room;
    struct zk_ask **ops;      /* by tag, in blocks: see zk_op_at */
    uint32_t ops_room;        /* of blocks */
    uint32_t op_room;         /* capacity: all tags below it have an entry */
    struct bytes result_text; /* scratch space of zk_results.c */
    struct map results;       /* large results by their hash */
    uint64_t *recipes;        /* tags of all calls of recipes */
    uint32_t recipe_count, recipe_room;
    struct zk_ephemeral *ephemerals;
    uint32_t ephemeral_count, ephemeral_room;
    struct zk_ledger ledger;
    struct zk_judge judge;
    struct zk_faulty faulty;
    int64_t epoch;          /* newest established one; 0 none yet */
    uint32_t leader;        /* process of its leader, even if that is down; SIM_NONE */
    uint32_t leader_before; /* the last leader before it on another server; SIM_NONE */
    bool failed;            /* a check has failed */
    bool has_door;          /* external clients exist, whose operations the checks cannot see */
    bool has_asked;         /* a client has sent a request */
    bool door_checks;       /* the checks of the servers are on nevertheless */
    bool wrong_digest;      /* a set-up line wrote a wrong digest, which servers must detect */
    bool forked;            /* the ensemble may have lost committed transactions: see zk_kept.h */
    bool lineage_lost;      /* a server has started with corrupt files, or an incomplete lineage */
    bool liar_speaks;       /* the current event is a Byzantine node's: violations are ignored */

    struct zk_replay *replay;  /* zk_replay.c; NULL without a door */
    struct zk_stream *streams; /* for each leader and learner: zk_packet_order.h */
    bool record_dropped;       /* a `drop` line has removed a record from a connection */
    struct zk_offer *offers;   /* zk_offers.c */
    uint32_t offer_count, offer_room;
    struct zk_identity *identity; /* zk_identity.h; NULL without users= */
    bool peers_log_in;            /* a server has, or has had, quorum SASL settings */
    struct map peer_logins;       /* zk_peer_login.c */
    struct map leases;            /* zk_leases.c: connection of a server -> its session id */
    struct zk_access access;      /* zk_permissions.c */
    struct zk_programs programs;
};

/* ---- helpers: zk_run.c ---- */
struct zk_client *zk_client_of(const struct zk_run *zk, uint32_t process);
struct zk_session *zk_session_find(const struct zk_run *zk, int64_t session);
/* The index of a request in client->tags; xids wrap around. */
static inline uint32_t zk_xid_index(const struct zk_client *client, int32_t xid)
{
    return (uint32_t)xid - (uint32_t)client->first_xid;
}
/* The entry of an operation, tag < op_room. */
static inline struct zk_ask *zk_op_at(const struct zk_run *zk, uint64_t tag)
{
    return &zk->ops[tag / ZK_OPS_BLOCK][tag % ZK_OPS_BLOCK];
}
struct zk_ask *zk_op_of(const struct zk_run *zk, uint64_t tag);
static inline bool zk_is_server(const struct zk_run *zk, uint32_t process)
{
    return process < zk->server_count;
}
/* The id of a server: its process number + 1, except for a twin, the last server, which has the id
 * of another one. */
static inline int64_t zk_sid(const struct zk_run *zk, uint32_t process)
{
    return zk->twin != 0 && process + 1 == zk->server_count ? zk->twin : (int64_t)process + 1;
}
/* The process with a server id, or SIM_NONE. */
uint32_t zk_process(const struct zk_run *zk, int64_t sid);
/* Get a server's in-memory state. Returns false if it is down. */
bool zk_view(const struct zk_run *zk, uint32_t process, struct server_view *view);
/* Make room for an item with index `count` in an array of run->mem; new items are zero. False: no
 * memory. */
bool zk_reserve(struct zk_run *zk, void *array, uint32_t *room, uint32_t count, size_t item);
struct span zk_copy(struct zk_run *zk, struct span span);
/* Begin a text of ZK_WORDS_MAX bytes with the name of a process. */
void zk_text_begin(const struct zk_run *zk, struct text *text, char *room, uint32_t process);
void zk_text_server(const struct zk_run *zk, struct text *text, int64_t sid);
/* "0x1000a3", followed by "(c1)" if it is a session of a client here. */
void zk_text_session(const struct zk_run *zk, struct text *text, int64_t session);
/* Report a violation; `text` describes it. Only the first one counts, or with Byzantine servers
 * the first one of each check. */
void zk_fail(struct zk_run *zk, enum zk_check check, const struct text *text);
/* The same with the text "PROCESS `does` ZXID `what`". */
void zk_fail_zxid(struct zk_run *zk, enum zk_check check, uint32_t process, const char *does,
                  int64_t zxid, const char *what);
/* Would zk_fail report a violation now, if the check is on? */
bool zk_may_fail(const struct zk_run *zk, enum zk_check check);
/* Call this before a check compares something that could violate it. `judged` is false if the check
 * excuses the case. A check that never gets here has tested nothing (docs/simulate/verdicts.md). */
static inline void zk_meets(struct zk_run *zk, enum zk_check check, bool judged)
{
    bool is_plain = !zk->failed && !zk->ledger.failed && !zk->liar_speaks;

    guest_check_meets(zk->run, check, judged && (is_plain || zk_may_fail(zk, check)));
}
/* Why the check cannot judge the programs of this run; NULL if it can. */
const char *zk_check_needs_builtin(const struct zk_run *zk, enum zk_check check);
/* The server to which a client is connected; SIM_NONE if there is none. */
uint32_t zk_client_server(const struct zk_run *zk, const struct zk_client *client);
/* Call after a change that turns checks off, so that no line reports them as held. */
void zk_report_checks_off(struct zk_run *zk);

/* ---- zk_faulty.c ---- */
bool zk_has_faulty_server(const struct zk_run *zk);
/* In a run with Byzantine servers: is a violation of this check reported? */
bool zk_faulty_counts(const struct zk_run *zk, enum zk_check check);
void zk_faulty_reported(struct zk_run *zk, enum zk_check check);

/* May the checks rely on the model of the tree, and on what the clients have received? */
bool zk_is_modelled(const struct zk_run *zk);

/* ---- zk_members.c; sets of servers have the bit 1 << process ---- */
bool zk_members_init(struct zk_run *zk);
/* A server proposes this transaction. Record it if it changes the membership. */
void zk_members_proposed(struct zk_run *zk, int64_t zxid, struct span bytes);
/* A server has received the membership `version`, which is not active yet. */
void zk_members_seen(struct zk_run *zk, uint32_t process, int64_t version);
/* A leader steps down: record the newest membership that it has seen. If a file could not be
 * written, its last step ended before it reported that membership. */
void zk_members_kept(struct zk_run *zk, uint32_t process);
/* A server reports that the membership `version` is active. */
void zk_members_trace(struct zk_run *zk, uint32_t process, int64_t version);
/* Are `processes` a quorum of the newest committed membership? */
bool zk_has_quorum(const struct zk_run *zk, uint64_t processes);
/* Are they a quorum of every membership that applies to the history ending with `zxid`? */
bool zk_has_quorum_for(const struct zk_run *zk, uint64_t processes, int64_t zxid);
/* Are they a quorum of the newest committed membership and of all that were proposed since? */
bool zk_has_every_quorum(const struct zk_run *zk, uint64_t processes);
/* Is the server a voter in the newest committed membership, or in one proposed since? */
bool zk_may_count(const struct zk_run *zk, uint32_t process);
/* Roles in the newest committed membership. */
bool zk_is_voter(const struct zk_run *zk, uint32_t process);
bool zk_is_observer(const struct zk_run *zk, uint32_t process);
bool zk_is_member(const struct zk_run *zk, uint32_t process);
/* Does the newest committed membership give the server the weight 0? */
bool zk_is_weightless(const struct zk_run *zk, uint32_t process);
/* The version of the newest committed membership; 0 for the configured one. */
int64_t zk_members_version(const struct zk_run *zk);

#endif
