/* admin.h - operator queries: four-letter words, and the same information as data.
 *
 * `struct admin` has pointers to the parts of a server, valid between two of its steps. It provides
 *
 *   - the answers to four-letter words, byte for byte as Apache writes them;
 *   - pairs of name and value, one at a time (admin_next), for HTTP endpoints and exporters: the
 *     metrics of mntr, the settings of conf, the facts of envi;
 *   - the answers of the AdminServer's commands as JSON, and all metrics for Prometheus
 *     (admin_write_answer);
 *   - structs for the rest: admin_stats here; connections are walked by connections_next, sessions
 *     by tree_next_session and session_tracker_bucket_seek, watches by connections_watches.
 *
 * Everything is computed when it is asked for. With `report`, the answers that list connections,
 * ephemerals or watches come in pieces (report.h).
 *
 * Source: Apache FourLetterCommands, CommandExecutor, ZooKeeperServer.dumpMonitorValues;
 * docs/operate/admin.md. */
#ifndef PROTOCOL_ADMIN_ADMIN_H
#define PROTOCOL_ADMIN_ADMIN_H

#include "protocol/connections/connections.h"
#include "protocol/store/store.h"
#include "protocol/zab/zab_leader.h"
#include "protocol/zab/zab_learner.h"

struct admin {
    const struct config *config;
    const struct membership *membership; /* the committed one */
    struct metrics *metrics;             /* reset by srst */
    struct connections *connections;     /* statistics are reset by crst */
    const struct store *store;
    const struct tree *tree;               /* NULL while loading */
    const struct session_tracker *tracker; /* LEADING, STANDALONE while serving; else NULL */
    const struct session_tracker *locals;  /* NULL: there are none */
    struct zab_leader *leader;             /* LEADING; else NULL */
    struct zab_leader *master;             /* FOLLOWING, and serving observers; else NULL */
    const struct zab_learner *learner;     /* FOLLOWING, OBSERVING; else NULL */
    struct span config_text;               /* the configuration as written */
    const struct ring *digests;            /* of struct admin_digest, oldest first */
    const struct mem *mem;                 /* of the server */
    int64_t *trace_mask;                   /* set by stmk; has no effect */
    struct report *report;                 /* NULL: the answer is written whole */
    enum server_role role;
    bool serving, read_only;
    int64_t follows;    /* the leader's id; -1: none */
    int64_t served_by;  /* OBSERVING: id of the leader or follower that serves it */
    int64_t tree_limit; /* in bytes; 0: none */
    uint64_t role_us;   /* when the role began */
    uint64_t lead_us;   /* when it became an established leader */
};

/* The digest of the tree at a zxid that ADMIN_DIGEST_EVERY divides. Source: Apache
 * DataTree.logZxidDigest. */
struct admin_digest {
    int64_t zxid;
    uint64_t digest;
};
#define ADMIN_DIGEST_EVERY 128
#define ADMIN_DIGESTS_MAX  1024u
/* Apache's tree has the root twice, as "" and "/", and counts both of them and their bytes. */
#define ADMIN_ROOTS      1u
#define ADMIN_TRACE_MASK 306 /* Apache's initial value */

/* ---- words ---- */

/* Answer the word at the start of `input` (4 bytes at least), if 4lw.commands.whitelist has it. See
 * connections_answer_word. */
enum connections_word admin_answer_word(const struct admin *admin, struct span input,
                                        struct bytes *out);
/* The same without the whitelist, for any word but stmk. False: not such a word. */
bool admin_write_word(const struct admin *admin, struct span name, struct bytes *out);

/* ---- requests by IN_ASK, and their answers ----
 *
 *   WORD        any four-letter word but stmk, whatever the whitelist says: its text
 *   json NAME   a command of the AdminServer, by any of its names: JSON. Lines KEY=VALUE may
 *               follow. With public=true, it omits the names of znodes that an ACL protects
 *   index       links to all commands: HTML
 *   metrics     all metrics in the text format of Prometheus
 *
 * False: none of these.
 *
 * A server also accepts a line "piece NUMBER" before any of them. Its answer then begins with '+'
 * if the same request must be repeated for the next piece, or else with '.'. That line alone
 * abandons the answer. The caller chooses a new number for each answer. */
bool admin_write_answer(const struct admin *admin, struct span ask, struct bytes *out);

/* The first name of the command `name`, if only an operator may call it; otherwise NULL. */
const char *admin_find_restricted(struct span name);

/* The first value of `key` among lines KEY=VALUE; false when there is none. */
bool admin_find_argument(struct span arguments, const char *key, struct span *value);

/* ---- commands that depend on their caller (server_access.h, server_backup.h) ----
 *
 * These lines may follow such a command, to describe the caller:
 *
 *   address=HOST:PORT, authorization=SCHEME DATA, and user=NAME for the audit log
 *   caller=token      the driver has verified the token of operators
 *   caller=indirect   the address is no identity, because many callers share it
 *
 *   admit NAME     may the caller have the answer of "json NAME"? The status is ADMIN_ADMIT_ALL,
 *                  ADMIN_ADMIT_PUBLIC if it must be asked with public=true, or a refusal
 *   snapshot       with streaming=false: do not send its bytes
 *   restore        the snapshot follows in pieces:
 *   restore-more   a line feed, then the next bytes
 *   restore-end    the snapshot is complete
 *   restore-stop   the upload was interrupted
 *   hand_over      another server is to lead; answered when it does
 *   shed_connections  with percentage=N: that share of connections is closed when idle
 *   farewell       no lines: the process is about to be stopped. Answered when another server leads
 *                  and no client waits for anything
 *
 * An answer begins with lines: the status as HTTP has it (100: continue), "NAME: VALUE" for
 * each header, and "file: NAME" when the body is that file of DIR_DATA. An empty line and the body
 * follow. */
struct admin_reply {
    uint32_t status;
    const char *command;
    const char *error; /* NULL: none */
    int64_t zxid;      /* last_zxid, as a header, or `in_body`; with status 200 only */
    bool in_body;
    uint64_t size;    /* of the snapshot */
    struct span file; /* empty: the body is JSON */
    bool sheds;       /* the body also reports the next two fields */
    uint32_t percentage;
    uint64_t shed;
};
void admin_write_reply(const struct admin_reply *reply, struct bytes *out);
#define ADMIN_ADMIT_ALL    202u
#define ADMIN_ADMIT_PUBLIC 203u

/* ---- pairs ---- */

enum admin_topic {
    ADMIN_METRICS,  /* mntr, with the same names, without "zk_" */
    ADMIN_NAMELESS, /* the same without the metrics that have the name of a znode */
    ADMIN_SETTINGS, /* conf */
    ADMIN_FACTS,    /* envi */
    ADMIN_EXPORT /* metrics as Prometheus wants them: numbers without quotas, percentiles first */
};
enum admin_kind {
    ADMIN_WHOLE, /* number */
    ADMIN_RATIO, /* number, in ten-thousandths */
    ADMIN_TEXT   /* text */
};
/* A pair's role within a metric, for exporters. */
enum admin_part {
    ADMIN_GAUGE, /* also for pairs that are no metrics */
    ADMIN_COUNTER,
    ADMIN_AVG, /* these belong to a summary, `family` */
    ADMIN_MIN,
    ADMIN_MAX,
    ADMIN_COUNT,
    ADMIN_SUM,
    ADMIN_P50,
    ADMIN_P90, /* of ADMIN_EXPORT alone */
    ADMIN_P95,
    ADMIN_P99,
    ADMIN_P999
};
struct admin_pair {
    struct span name; /* these two are valid until the next call with the walk */
    struct span text;
    struct span family; /* of a part of a summary: the name without "avg_" and so on */
    int64_t number;
    enum admin_kind kind;
    enum admin_part part;
};

/* Gauges of mntr, in its order. X(name, kind, servers that have it) */
#define ADMIN_GAUGE_MAP(X)                                    \
    X(ephemerals_count, ADMIN_WHOLE, ADMIN_ALL)               \
    X(num_alive_connections, ADMIN_WHOLE, ADMIN_ALL)          \
    X(avg_latency, ADMIN_RATIO, ADMIN_ALL)                    \
    X(min_proposal_size, ADMIN_WHOLE, ADMIN_LEADER)           \
    X(outstanding_requests, ADMIN_WHOLE, ADMIN_ALL)           \
    X(znode_count, ADMIN_WHOLE, ADMIN_ALL)                    \
    X(global_sessions, ADMIN_WHOLE, ADMIN_ALL)                \
    X(non_mtls_remote_conn_count, ADMIN_WHOLE, ADMIN_ALL)     \
    X(last_client_response_size, ADMIN_WHOLE, ADMIN_ALL)      \
    X(packets_sent, ADMIN_WHOLE, ADMIN_ALL)                   \
    X(packets_received, ADMIN_WHOLE, ADMIN_ALL)               \
    X(max_proposal_size, ADMIN_WHOLE, ADMIN_LEADER)           \
    X(max_client_response_size, ADMIN_WHOLE, ADMIN_ALL)       \
    X(synced_followers, ADMIN_WHOLE, ADMIN_LEADER)            \
    X(connection_drop_probability, ADMIN_RATIO, ADMIN_ALL)    \
    X(watch_count, ADMIN_WHOLE, ADMIN_ALL)                    \
    X(synced_non_voting_followers, ADMIN_WHOLE, ADMIN_LEADER) \
    X(synced_observers, ADMIN_WHOLE, ADMIN_MASTER)            \
    X(auth_failed_count, ADMIN_WHOLE, ADMIN_ALL)              \
    X(min_latency, ADMIN_WHOLE, ADMIN_ALL)                    \
    X(max_file_descriptor_count, ADMIN_WHOLE, ADMIN_ALL)      \
    X(approximate_data_size, ADMIN_WHOLE, ADMIN_ALL)          \
    X(open_file_descriptor_count, ADMIN_WHOLE, ADMIN_ALL)     \
    X(last_proposal_size, ADMIN_WHOLE, ADMIN_LEADER)          \
    X(pending_syncs, ADMIN_WHOLE, ADMIN_LEADER)               \
    X(leader_uptime, ADMIN_WHOLE, ADMIN_LEADER)               \
    X(local_sessions, ADMIN_WHOLE, ADMIN_ALL)                 \
    X(uptime, ADMIN_WHOLE, ADMIN_ALL)                         \
    X(max_latency, ADMIN_WHOLE, ADMIN_ALL)                    \
    X(outstanding_tls_handshake, ADMIN_WHOLE, ADMIN_ALL)      \
    X(learners, ADMIN_WHOLE, ADMIN_LEADER)                    \
    X(min_client_response_size, ADMIN_WHOLE, ADMIN_ALL)       \
    X(non_mtls_local_conn_count, ADMIN_WHOLE, ADMIN_ALL)      \
    X(quorum_size, ADMIN_WHOLE, ADMIN_ENSEMBLE)               \
    X(tree_bytes, ADMIN_WHOLE, ADMIN_OURS)                    \
    X(tree_limit_bytes, ADMIN_WHOLE, ADMIN_OURS)              \
    X(replaced_history_count, ADMIN_WHOLE, ADMIN_OURS)        \
    X(replaced_history_bytes, ADMIN_WHOLE, ADMIN_OURS)

struct admin_gauges {
#define X(name, kind, who) int64_t name;
    ADMIN_GAUGE_MAP(X)
#undef X
};

#define ADMIN_NAME_MAX 160u
#define ADMIN_TEXT_MAX 256u

/* A cursor over pairs. Valid while the server takes no step. */
struct admin_walk {
    enum admin_topic topic;
    uint32_t table, at, part;
    struct admin_gauges gauges;
    const struct node *space; /* below /zookeeper/quota */
    char name[ADMIN_NAME_MAX];
    char text[ADMIN_TEXT_MAX];
};

void admin_walk_begin(const struct admin *admin, enum admin_topic topic, struct admin_walk *walk);
/* The next pair; false at the end. A server that is not serving clients has no metrics, except its
 * counters for ADMIN_EXPORT. */
bool admin_next(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair);

/* ---- quotas by namespace, the first part of a path ---- */
#define ADMIN_QUOTA_FIGURES 4u /* limits of count and bytes, usage of count and bytes */
/* The first namespace with a quota; the others are its siblings. NULL: there are none. */
const struct node *admin_quota_first(const struct admin *admin);
/* The sum of one quota value over the namespace; -1 means no limit. */
int64_t admin_quota_figure(const struct node *space, uint32_t figure);

/* ---- structs ---- */

struct admin_stats {  /* srvr, stat */
    const char *mode; /* "leader", "follower", "observer", "standalone", "read-only" */
    struct metric_summary latency;
    uint64_t received, sent, connections, outstanding, nodes;
    int64_t zxid;
};
/* While serving, or read-only. */
void admin_get_stats(const struct admin *admin, struct admin_stats *stats);
/* Total file sizes in dataDir and dataLogDir. If they are one directory, both get its total. */
void admin_get_sizes(const struct admin *admin, uint64_t *data_bytes, uint64_t *log_bytes);
/* The release of Apache ZooKeeper that this server behaves like. */
#define ADMIN_RELEASE "3.9.4"

/* "3.9.4-REVISION, built on DATE": tools parse it as ZooKeeper's version. */
void admin_print_version(const struct admin *admin, struct text *text);

#endif
