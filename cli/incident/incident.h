/* incident.h - what is known about an incident, and the stages that find it out (README.md).
 *
 * Times are in ms. After clocks_align, each is a reading of the reference server's log, which is
 * local time, unless its name has `txn` in it. Transactions have UTC on their leader's clock. */
#ifndef CLI_INCIDENT_INCIDENT_H
#define CLI_INCIDENT_INCIDENT_H

#include "base/bytes.h"
#include "base/map.h"
#include "cli/incident/settings.h"
#include "cli/moment.h"
#include "command/progress.h"

constexpr int64_t INCIDENT_NONE = -1; /* an id, a zxid or a number that is not known */
/* Times before and after all others, to which durations can still be added. */
constexpr int64_t INCIDENT_BEFORE = INT64_MIN / 4;
constexpr int64_t INCIDENT_NEVER = INT64_MAX / 4;

#define INCIDENT_LIST(type)   \
    struct {                  \
        type *at;             \
        uint32_t count, room; \
    }
/* Append an item. The program ends if memory runs out. */
#define INCIDENT_ADD(incident, list, ...)                                       \
    (incident_reserve(incident, (void *)&(list).at, &(list).room, (list).count, \
                      sizeof *(list).at),                                       \
     (list).at[(list).count++] = (__VA_ARGS__))
#define INCIDENT_SORT(list, order) \
    ((list).count > 0 ? qsort((list).at, (list).count, sizeof *(list).at, order) : (void)0)
#define INCIDENT_DROP(incident, list) \
    mem_put(&(incident)->heap.mem, (void *)(list).at, (list).room * sizeof *(list).at)

/* ---- the files ---- */

enum input_kind : uint8_t {
    INPUT_TEXT,
    INPUT_TXNS,
    INPUT_SNAPSHOT,
    INPUT_MYID
};

struct input_file {
    enum input_kind kind;
    char *path; /* absolute */
    int64_t modified_ms;
    int64_t number; /* the id in myid, or the zxid of a snapshot */
};

/* A kind of line in a server's log, with the meaning of its numbers `a` and `b`. */
enum sign_kind : uint8_t {
    SIGN_STARTS,
    SIGN_STOPS,      /* on a signal */
    SIGN_FAILS,      /* it exits because of an error */
    SIGN_PAUSED,     /* at least, at most */
    SIGN_SLOW_FSYNC, /* duration */
    SIGN_LOADED,     /* last zxid */
    SIGN_LOOKS,      /* last zxid; an election begins */
    SIGN_ELECTED,    /* winner; its election ends */
    SIGN_LEADS,      /* epoch, the last zxid before it */
    SIGN_SYNCS,      /* learner, its last zxid; the leader begins to synchronise it */
    SIGN_SYNCING,    /* last zxid; the same at the learner */
    SIGN_JOINS,      /* epoch; a learner serves */
    SIGN_LEAVES,     /* a learner has lost its leader */
    SIGN_DROPS,      /* learner; the leader has lost it */
    SIGN_HANDS_OVER,
    SIGN_EXPIRING, /* session, timeout */
    SIGN_REJECTS,  /* session; its client is told that it has expired */
    SIGN_CLIENT,   /* session; the line names its client */
};

struct sign {
    int64_t ms;
    int64_t a, b;
    int64_t quiet_from_ms, quiet_to_ms; /* the last silence of the log, up to this line */
    uint32_t order;                     /* of reading */
    uint32_t source;                    /* index in `sources` */
    uint32_t host;                      /* of a client: offset in `hosts`; 0: none */
    uint8_t server;                     /* index in `servers` */
    enum sign_kind kind;
    bool by_timeout; /* LEAVES, DROPS: otherwise the connection was closed */
    bool is_paired;  /* JOINS: its leader has logged the synchronisation */
};

struct server {
    int64_t id;
    bool observes;
    bool has_log;
    bool is_terrarium;
    bool logs_pauses;
    char release[24];
    int64_t first_ms, last_ms; /* of its log */
    bool is_aligned;
    int64_t offset_ms;     /* how far its log is ahead of the reference, with time zones */
    uint32_t shared_count; /* synchronisations from which that follows */
    int64_t last_zxid;     /* in its transaction logs */
};

/* Consecutive transactions of one epoch in one file. */
struct txn_run {
    uint32_t file;
    uint32_t folder; /* the same for all files of one server */
    uint64_t offset;
    int64_t first, last;
    int64_t first_txn_ms, last_txn_ms;
    bool is_continued; /* the next record of the file begins a later epoch */
};

/* ---- what happened ---- */

/* An epoch and its leader. */
struct term {
    int64_t epoch;   /* may be INCIDENT_NONE for the first one */
    int64_t leader;  /* its id, or INCIDENT_NONE */
    int64_t ms;      /* INCIDENT_BEFORE: before the files */
    int64_t base;    /* the last zxid before it, if the leader has logged that */
    int64_t last;    /* its last committed zxid in the files; 0: none */
    int64_t certain; /* later transactions may have been only proposed */
    int64_t first_txn_ms, last_txn_ms;
    int64_t shift_ms;     /* add it to the time of a transaction */
    bool is_aligned;      /* otherwise that is an estimate */
    bool is_inferred;     /* no log names the leader */
    bool is_logged;       /* the leader has logged its beginning */
    bool is_dated_by_txn; /* `ms` is that of its first transaction in the files */
    bool has_txns;
    bool has_first_txn; /* the files have its transaction number 1 */
    bool is_complete;   /* the files show that nothing else was committed, up to its end */
};

struct txn_mark {
    int64_t zxid; /* 0: there is none */
    int64_t txn_ms;
};

/* Between two writes, or with `is_hole` between two transactions that the files have. */
struct gap {
    struct txn_mark before, after;
    bool is_hole;
};

/* The committed transactions around a zxid that a log mentions. */
struct probe {
    int64_t zxid;
    struct txn_mark before, after; /* `before` may have that zxid */
};

constexpr uint32_t SESSION_PATHS_MAX = 100;

struct session {
    int64_t id;
    int64_t timeout_ms;     /* 0: not known */
    struct txn_mark opened; /* not set if that was before the files */
    int64_t ephemerals;     /* may be INCIDENT_NONE */
    /* Only of an expired one: */
    struct txn_mark closed; /* not set if only a log has the expiry */
    char *paths;            /* the first ones, each with its NUL */
    size_t path_bytes;
    uint32_t path_count;
    uint32_t host; /* as in struct sign */
    int64_t ms;
    int64_t leader;
    int64_t returned_ms; /* when its client was told, or INCIDENT_NEVER */
    bool is_certain;     /* otherwise the files do not show whether it was committed */
    bool is_aligned;     /* `ms` is exact */
};

enum fault_kind : uint8_t {
    FAULT_KILL,
    FAULT_POWER,
    FAULT_STOP,
    FAULT_FREEZE,
    FAULT_CUT,
    FAULT_FREEZE_OR_CUT,
    FAULT_SILENT, /* a power loss, a freeze or a cut, and its own log does not tell */
    FAULT_DISK,
    FAULT_HAND_OVER,
};

struct fault {
    enum fault_kind kind;
    int64_t server;
    int64_t from_ms, to_ms; /* the end may be INCIDENT_NEVER */
    const char *evidence;   /* a sentence */
};

struct incident {
    struct mem_heap heap;
    struct progress progress;
    uint64_t read_bytes;
    struct moment from, to; /* of the command line */
    bool has_from, has_to;
    int64_t from_ms, to_ms; /* the period of the report */

    INCIDENT_LIST(struct input_file) files;
    uint32_t myids[4 * SETTINGS_SERVERS_MAX]; /* indexes in `files` */
    uint32_t myid_count;
    uint32_t log_count, config_count, txn_file_count;
    struct settings settings;
    INCIDENT_LIST(struct log_source) sources;
    INCIDENT_LIST(struct sign) signs;         /* by time */
    INCIDENT_LIST(struct sign) session_signs; /* SIGN_EXPIRING and the kinds after it */
    struct bytes hosts;
    struct server servers[SETTINGS_SERVERS_MAX]; /* by id, after logs_read */
    uint32_t server_count;
    int64_t reference; /* the server whose log has the timeline's clock; INCIDENT_NONE: UTC */
    int64_t zone_ms;   /* how far that clock is ahead of UTC */
    bool knows_zone;
    int64_t first_ms, last_ms; /* of all files */

    INCIDENT_LIST(struct txn_run) runs; /* by zxid */
    INCIDENT_LIST(struct term) terms;   /* by epoch */
    INCIDENT_LIST(struct gap) gaps;
    INCIDENT_LIST(struct probe) probes; /* by zxid */
    INCIDENT_LIST(struct session) expiries;
    bool has_dropped_expiries;
    int64_t expiries_from_ms;                /* earlier ones were dropped */
    INCIDENT_LIST(struct session) survivors; /* some of those with ephemeral znodes */
    INCIDENT_LIST(struct sign) attempts;     /* expiries that were not committed */
    int64_t write_interval_ms;               /* the usual one; 0: there were no writes */
    INCIDENT_LIST(struct fault) faults;      /* by time */
    INCIDENT_LIST(char *) notes;             /* what the files do not tell */
};

/* ---- incident.c ---- */
void incident_init(struct incident *incident);
void incident_drop(struct incident *incident);
/* Returns `memory`, or ends the program if that is null. */
[[gnu::returns_nonnull]] void *incident_need(void *memory);
void incident_reserve(struct incident *incident, void *array, uint32_t *room, uint32_t count,
                      size_t item_bytes);
void incident_put(struct map *map, uint64_t key, void *value);
/* Add a sentence to the notes, unless they have it. */
[[gnu::format(printf, 2, 3)]] void incident_note(struct incident *incident, const char *format,
                                                 ...);
/* Null if there is none. */
const struct server *incident_find_server(const struct incident *incident, int64_t id);
/* The same, but it adds a missing one if there is room. */
struct server *incident_add_server(struct incident *incident, int64_t id);
uint32_t incident_count_voters(const struct incident *incident);
/* The silence after which a leader and its follower part. */
int64_t incident_limit_ms(const struct incident *incident);
/* The index of the first sign at or after this time. */
uint32_t incident_first_sign(const struct incident *incident, int64_t ms);

#define SIGN_BIT(name) (1u << SIGN_##name)
/* The earliest sign of these kinds, from this server or with INCIDENT_NONE from any, or null. Both
 * ends of the time are included. */
const struct sign *incident_find_sign(const struct incident *incident, uint32_t kinds,
                                      int64_t server, int64_t from_ms, int64_t to_ms);
/* The same for a leader's signs about this learner. */
const struct sign *incident_find_about(const struct incident *incident, uint32_t kinds,
                                       int64_t learner, int64_t from_ms, int64_t to_ms);

static inline int64_t incident_id_of(const struct incident *incident, const struct sign *sign)
{
    return incident->servers[sign->server].id;
}

/* Does this time overlap the period of the report? */
static inline bool incident_covers(const struct incident *incident, int64_t from_ms, int64_t to_ms)
{
    return to_ms >= incident->from_ms && from_ms <= incident->to_ms;
}

static inline int incident_compare(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/* ---- the stages, in their order. Those that return false have printed an error. ---- */
bool inputs_add(struct incident *incident, const char *path);
/* Also completes the servers and the settings. */
bool logs_read(struct incident *incident);
void clocks_align(struct incident *incident);
void runs_read(struct incident *incident);
/* Make a term of each epoch, and find its last committed transaction. */
void terms_make(struct incident *incident);
/* Collect the gaps, probes and sessions. */
void committed_read(struct incident *incident);
/* Find the time zone, the leaders that no log of their own names, and the clock of each term. */
void terms_complete(struct incident *incident);
/* Join the expiries of the transactions with those of the logs. */
void expiries_complete(struct incident *incident);
void faults_infer(struct incident *incident);

/* ---- what later stages ask of earlier ones ---- */
/* The id of the nearest myid around this file, if there is only one; else INCIDENT_NONE. */
int64_t inputs_find_owner(const struct incident *incident, const char *path);
/* The last zxid of these runs of one epoch that a quorum of the folders has, or 0. */
int64_t runs_find_quorum_zxid(const struct txn_run *runs, uint32_t count, uint32_t quorum);
/* Null if no sign has this zxid. */
const struct probe *committed_find_probe(const struct incident *incident, int64_t zxid);
/* The part of an offset that is a difference between time zones. */
int64_t terms_round_zone(int64_t ms);
/* The term of a transaction that the files have. */
[[gnu::returns_nonnull]] const struct term *terms_of_zxid(const struct incident *incident,
                                                          int64_t zxid);
/* Null before the first one. */
const struct term *terms_find_at(const struct incident *incident, int64_t ms);
/* When the next term begins, or INCIDENT_NEVER. */
int64_t terms_next_ms(const struct incident *incident, const struct term *term);
/* The time of a committed transaction on the timeline. */
int64_t terms_time_of(const struct incident *incident, struct txn_mark mark);
/* A fault of the server that overlaps this time, or null. */
const struct fault *faults_find(const struct incident *incident, int64_t server, int64_t from_ms,
                                int64_t to_ms);
void faults_add(struct incident *incident, struct fault fault);
/* For faults_infer: add the faults that explain the lost connections, from this sign on. */
void timeouts_explain(struct incident *incident, uint32_t first);

#endif
