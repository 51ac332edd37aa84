/* zk_guest.h - the state of a ZooKeeper run that all files of the guest share.
 *
 * This state is the *facts*: the roles, epochs and disks of servers, the ledger of transactions,
 * the memberships, the model of the tree, and the sessions and operations of clients.
 *
 *   facts/    derives them from the events of the run, and notifies the checks (zk_family.h)
 *   checks/   reads them, and keeps whatever else it needs in private state
 *   report/, language/   read them for the timeline and the conditions of scenarios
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
#include "sim/zk/zk_checklist.h"
#include "sim/zk/zk_command.h"
#include "sim/zk/zk_judge.h"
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
    ZK_OPTION_SETTINGS,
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

struct zk_server {
    enum server_role role;
    bool serving;
    uint64_t serving_us; /* when it began to serve */
    int64_t serves_epoch;
    uint64_t
        stale_us; /* since when it turns clients away because its data is old; 0: it does not */
    uint64_t started_us; /* of its process */
    uint64_t role_us;    /* when it took its present role */
    uint64_t down_us;    /* when its process last ended */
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
    int64_t durable;        /* last zxid on disk */
    int64_t durable_before; /* the previous value of `durable` */
    int64_t promised;       /* last zxid that it must still have after a restart */
    int64_t pledged;        /* last zxid that it has lost; it votes for no older history; 0: none */
    int64_t acked, acked_before;
    int64_t applied; /* last zxid in the tree; -1 unknown */
    int64_t members; /* version of the active membership, by its last trace event */
    bool halted;     /* the process has halted */
    bool forgiven;   /* the epochs found at its next start are not checked */
    bool corrupted;  /* `forgive` has named it at some time */
    bool had_all;    /* it has loaded its files without finding a loss */
    bool may_lose;   /* a fault may have corrupted or removed its durable data */

    uint64_t exit_by_us;       /* deadline of its planned stop; 0 if none is in progress */
    uint32_t sheds;            /* requests to shed connections that it has not answered yet */
    uint64_t hand_over_us;     /* when it was last told to hand over or to stop; 0: never */
    struct span member_config; /* saved while `configure` has made it a standalone server */
};

/* A proposed membership; the first one is the configured one. */
struct zk_members {
    int64_t version; /* zxid of its transaction; 0 for the first */
    struct membership membership;
    uint64_t bit[ZK_SERVERS_MAX]; /* bit of each process in its quorums; 0: no vote */
    bool adopted; /* active, although no leader has reported its transaction as committed */
};

/* Watches of a client: one-shot ones, and two persistent kinds. */
enum zk_watch {
    ZK_WATCH_DATA = 1,
    ZK_WATCH_EXIST = 2,
    ZK_WATCH_CHILD = 4,
    ZK_WATCH_PERSISTENT = 8,
    ZK_WATCH_RECURSIVE = 16
};

/* The connection on which a client has last sent CONNECT. */
struct zk_conn {
    bool greeted;   /* there is one */
    bool simulated; /* otherwise it is a real one, without `number` and `dialed_us` */
    bool accepted;  /* the server has responded with a session */
    uint32_t server;
    uint32_t number; /* at the server */
    uint32_t tokens; /* the SASL packets that the client has sent on it */
    uint64_t dialed_us, greeted_us;
    int64_t session; /* of the CONNECT, and then of the response */
};

struct zk_client {
    uint32_t process;
    enum client_state state;
    uint64_t state_us;   /* when it entered that state */
    bool leaves;         /* it has been told to disconnect since then */
    uint64_t moved_us;   /* when it was last told to disconnect */
    uint32_t waits;      /* number of pending requests */
    uint64_t waits_us;   /* time of the last response, or of the first pending request */
    uint64_t reading_us; /* sim_reading_us at waits_us */
    int64_t session;     /* 0 none yet */
    uint32_t server;     /* process that it is connected to, or tries to be; SIM_NONE */
    uint32_t served_by;  /* process that it was connected to last */
    struct zk_conn conn;
    int64_t seen_zxid;   /* highest zxid that it has received in this session */
    uint32_t timeout_ms; /* of its session */
    int32_t first_xid;
    uint64_t *tags; /* by zk_xid_index */
    uint32_t tag_room;
    uint64_t *inner; /* tags of requests of its recipes, by their number */
    uint32_t inner_room;
    uint32_t inner_open;   /* number of those that are pending */
    uint64_t shed_by;      /* a bit for each server that may have shed its present connection */
    bool renumbers;        /* it restarts its xids on each connection */
    bool times_out;        /* it disconnects after 2/3 of its session timeout without input */
    bool pings_late;       /* its ping timer is not that of Java */
    uint32_t asked_ms;     /* the session timeout that it requests */
    uint32_t digests;      /* the identities that it sends on each connection (zk_access.h) */
    uint32_t digests_ever; /* all that it has ever been given */
};

struct zk_session {
    int64_t id;
    uint32_t client;     /* index in clients; SIM_NONE: unknown */
    int64_t opened_zxid; /* zxid of the createSession; 0 before that */
    int64_t closed_zxid; /* zxid of the closeSession; 0 while open */
    bool expired;        /* by a leader */
    bool closing;        /* its client has sent closeSession */
    uint64_t sent_us;    /* of the last packet of its client */
    uint64_t beat_us;    /* of the last one that is a heartbeat: any but an auth packet */
    uint64_t sent_to;    /* the servers to which its client has sent packets */
    bool read_only;      /* created by a read-only server, which may show uncommitted data */
};

/* What the family `identity` notes about a request that was sent (zk_identity.h). */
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
    uint64_t arrived_us; /* at an unmodified server, the last on its way; 0: at none */
    struct span result;  /* data, names or created path as text: see zk_results.c */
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
    struct zk_command *commands; /* of operators, in the order in which they were sent */
    uint32_t command_count, command_room;
    struct zk_backup backup; /* the last one */
    struct zk_ledger ledger;
    struct zk_judge judge;
    int64_t epoch;          /* newest established one; 0 none yet */
    uint32_t leader;        /* process of its leader, even if that is down; SIM_NONE */
    uint32_t leader_before; /* the last leader before it on another server; SIM_NONE */
    bool failed;            /* a check has failed */
    bool has_door;          /* external clients exist, whose operations the checks cannot see */
    bool door_checks;       /* the checks of the servers are on nevertheless */
    bool wrong_digest;      /* a set-up line wrote a wrong digest, which servers must detect */
    bool forked;            /* the ensemble may have lost committed transactions: see zk_fork.h */
    bool liar_speaks;       /* the current event is a Byzantine node's: violations are ignored */

    struct zk_replay *replay; /* zk_replay.c; NULL without a door */
    bool record_dropped;      /* a `drop` line has removed a record from a connection */
    bool has_users;           /* the cluster line has users= */
    bool has_own_tree_limits; /* `limit-tree` has run, so `config` may not have a server's limit */
    bool peers_log_in;        /* a server has, or has had, quorum SASL settings */
    struct zk_access access;  /* the ACLs and digest identities so far: zk_credentials.c */
    struct zk_programs programs;
    struct zk_families *families; /* of checks: zk_family.h */
    /* zk_violations.c, in runs with Byzantine servers: */
    uint64_t reported;  /* a set of checks; each is reported once */
    bool ledger_forked; /* the ledger no longer describes the history of all honest servers */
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
bool zk_reserve(struct zk_run *zk, void *array, uint32_t *capacity, uint32_t count, size_t item);
struct span zk_copy(struct zk_run *zk, struct span span);
/* Begin a text of ZK_WORDS_MAX bytes with the name of a process. */
void zk_text_begin(const struct zk_run *zk, struct text *text, char *buffer, uint32_t process);
void zk_text_server(const struct zk_run *zk, struct text *text, int64_t sid);
/* "0x1000a3", followed by "(c1)" if it is a session of a client here. */
void zk_text_session(const struct zk_run *zk, struct text *text, int64_t session);
/* The server to which a client is connected; SIM_NONE if there is none. */
uint32_t zk_client_server(const struct zk_run *zk, const struct zk_client *client);
/* Append a client, or a session without a client. They return NULL if memory ran out, and may move
 * the other entries. */
struct zk_client *zk_client_add(struct zk_run *zk, const struct zk_client *client);
struct zk_session *zk_session_add(struct zk_run *zk, int64_t id);
bool zk_has_faulty_server(const struct zk_run *zk);
/* The session timeout that the limits of the servers make of the client's request. */
int64_t zk_client_timeout_ms(const struct zk_run *zk, const struct zk_client *client);
/* May the checks rely on the model of the tree, and on what the clients have received? */
bool zk_is_modelled(const struct zk_run *zk);

/* ---- zk_violations.c ---- */
/* Report a violation; `text` describes it. Only the first one counts, or with Byzantine servers
 * the first one of each check. */
void zk_fail(struct zk_run *zk, enum zk_check check, const struct text *text);
/* The same with the text "PROCESS `does` ZXID `what`". */
void zk_fail_zxid(struct zk_run *zk, enum zk_check check, uint32_t process, const char *does,
                  int64_t zxid, const char *what);
/* The same with the text "PROCESS `does` SESSION `what`". */
void zk_fail_session(struct zk_run *zk, enum zk_check check, uint32_t process, const char *does,
                     const struct zk_session *session, const char *what);
/* Would zk_fail report a violation now, if the check is on? */
bool zk_may_fail(const struct zk_run *zk, enum zk_check check);
/* Call this before a check compares something that could violate it. `judged` is false if the check
 * excuses the case. A check that never gets here has tested nothing
 * (docs/understand/verdicts.md). */
static inline void zk_meets(struct zk_run *zk, enum zk_check check, bool judged)
{
    bool is_plain = !zk->failed && !zk->ledger.failed && !zk->liar_speaks;

    guest_check_meets(zk->run, check, judged && (is_plain || zk_may_fail(zk, check)));
}
/* Why the check cannot judge the programs of this run; NULL if it can. */
const char *zk_check_needs_builtin(const struct zk_run *zk, enum zk_check check);
/* Call after a change that turns checks off, so that no line reports them as held. */
void zk_report_checks_off(struct zk_run *zk);
/* The check to report if a leader's action contradicts the ledger. With Byzantine servers that is
 * only a risk, so `one-history` replaces a check that would mean a loss, or would be ignored. */
enum zk_check zk_fork_check(const struct zk_run *zk, enum zk_check check);

/* ---- zk_members.c; sets of servers have the bit 1 << process ---- */
bool zk_members_init(struct zk_run *zk);
/* A server proposes this transaction. Record it if it changes the membership. */
void zk_members_proposed(struct zk_run *zk, int64_t zxid, struct span bytes);
/* A server has received the membership `version`, which is not active yet. */
void zk_members_seen(struct zk_run *zk, uint32_t process, int64_t version);
/* A leader steps down: record the newest membership that it has seen. If a file could not be
 * written, its last step ended before it reported that membership. */
void zk_members_kept(struct zk_run *zk, uint32_t process);
/* What entitles a server to activate a membership now? */
enum zk_activation {
    ZK_ACTIVATION_INITIAL, /* it is the configured one */
    ZK_ACTIVATION_COMMITTED,
    ZK_ACTIVATION_ADOPTED,    /* no leader has reported its commit, but the quorums have it */
    ZK_ACTIVATION_UNPROPOSED, /* nothing */
    ZK_ACTIVATION_PREMATURE   /* nothing yet */
};
enum zk_activation zk_members_activation(const struct zk_run *zk, uint32_t process,
                                         int64_t version);
/* A server reports that the membership `version` is active. */
void zk_members_trace(struct zk_run *zk, uint32_t process, int64_t version);
/* Are `processes` a quorum of the newest committed membership? */
bool zk_has_quorum(const struct zk_run *zk, uint64_t processes);
/* Are they a quorum of every membership that applies to the history ending with `zxid`? */
bool zk_has_quorum_for(const struct zk_run *zk, uint64_t processes, int64_t zxid);
/* Are they a quorum of the membership with which the ensemble began? */
bool zk_has_configured_quorum(const struct zk_run *zk, uint64_t processes);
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
