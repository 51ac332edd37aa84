/* zk_check_in.h - private declarations of the checker for recorded histories.
 *
 *   zk_check.c          order, transactions, responses, findings
 *   zk_check_read.c     lines of the file; zk_check_fields.c reads their members
 *   zk_check_infer.c    infers transactions when the history has none
 *   zk_check_lag.c      recognises the syncs that an Apache leader answers too early
 *   zk_check_xids.c     finds the points at which a client restarts its xids
 *   zk_check_watches.c  watches and events */
#ifndef SIM_ZK_ORACLE_ZK_CHECK_IN_H
#define SIM_ZK_ORACLE_ZK_CHECK_IN_H

#include "base/heap.h"
#include "base/map.h"
#include "sim/support/bump.h"
#include "sim/support/order.h"
#include "sim/zk/oracle/zk_check.h"

#define CHECK_LINE_BITS 40u /* a line is file << 40 | number */

struct check_operation {
    struct zk_call call;
    uint64_t invoke_us;
    int64_t zxid; /* of the reply */
    uint32_t client;
    uint32_t round; /* how often its session had restarted its xids when it was sent */
    int32_t code;
    bool answered, read_only, watch;
    bool has_twin;                /* another write of unknown outcome has the same path and data */
    const struct zk_found *found; /* one item for each part, at least one; NULL: nothing */
};

struct check_news {
    int64_t session, zxid;
    uint64_t server; /* hash of its name; 0: the line has none */
    uint32_t client;
    bool is_event;
    int32_t type; /* enum zk_event, or enum client_state */
    struct span path;
    uint32_t place; /* place of its path in the model */
};

/* A line of the history. Entries are sorted by the time at which the client received them. */
struct check_entry {
    uint64_t at_us; /* UINT64_MAX: never */
    uint64_t line;
    struct check_operation *operation; /* either this or `news` is set */
    const struct check_news *news;
};

/* The position of a request among those of its session. */
struct check_turn {
    uint32_t round;
    int32_t xid; /* 0: before the first request */
};

struct check_session {
    int64_t seen;          /* highest zxid that the client has received so far */
    int64_t closed;        /* zxid of its closeSession so far; 0 none */
    int64_t min_read_zxid; /* minimum zxid of its reads, if replies carry a smaller one */
    int64_t last;          /* highest zxid that the client receives in the whole history */
    bool ends;             /* it was closed by its client */

    struct check_turn answered;  /* of the last response */
    struct check_turn committed; /* of its last transaction */
    struct check_turn sent;      /* of its last request */
    uint64_t sent_us;            /* when that request was invoked */
    uint64_t round_us;           /* when the first request of that round was invoked */
    bool reconnected;            /* it has connected, and received no response since */
};

struct check_watch;
struct check_client {
    struct map watches;        /* by the place of their path */
    struct check_watch *below; /* recursive ones */
    struct heap due;           /* watches, sorted by the zxid at which they must fire */
    uint64_t ties;
    int64_t session;      /* of its last connection; 0: unknown */
    uint64_t server;      /* of its last connection, as in struct check_news */
    bool read_only;       /* its last response came from a read-only server */
    uint32_t connections; /* so far */
    uint32_t life;        /* number of sessions that have ended */
};

struct zk_check {
    struct bump bump;
    struct zk_check_options options;
    struct zk_oracle oracle;
    uint32_t file_count;
    struct check_entry *entries;
    uint32_t entry_count, entry_room;
    struct zk_commit *txns;
    uint32_t txn_count, txn_room;
    uint64_t *txn_invoke_us;   /* when the request of each transaction was invoked; 0: unknown */
    uint32_t txns_invoked;     /* the transactions that the current response may show */
    struct map client_numbers; /* by hash of the name: number + 1 */
    uint32_t client_count;
    struct check_client *clients;
    struct map sessions; /* struct check_session */
    struct order told;
    struct map servers; /* by hash of the name: struct order, the zxids in its responses */
    struct map leaders; /* by epoch: the entry of `servers` whose sync lagged */
    struct zk_check_finding *findings;
    uint32_t finding_count, finding_room;
    uint64_t found, operations, unsettled;
    struct zk_check_warning warnings[ZK_CHECK_WARNINGS];
    bool failed; /* memory ran out */
};

/* Zeroed memory from the arena; NULL sets `failed`. */
void *check_get(struct zk_check *check, size_t size);
/* Make room for one more item in an array of the arena. */
bool check_reserve(struct zk_check *check, void *array, uint32_t *capacity, uint32_t count,
                   size_t size);
struct check_session *check_session_of(struct zk_check *check, int64_t session);
void check_sort_txns(struct zk_check *check);
/* Is the outcome known? */
static inline bool check_is_settled(const struct check_operation *operation)
{
    return operation->answered && operation->code != ZK_CONNECTIONLOSS;
}
void check_found(struct zk_check *check, enum zk_promise promise, uint64_t line,
                 const struct text *why);
/* Count a warning. For the first one of its kind, returns true and sets `why` to its text. */
bool check_warn(struct zk_check *check, enum zk_check_warning_kind kind, uint64_t line,
                struct text *why);

/* zk_check_infer.c: derive the transactions from the responses. */
void check_infer(struct zk_check *check);

/* zk_check_lag.c: call for every response, in order. If it is a sync that may come from an Apache
 * leader, its floor is lowered to what that server had shown before. */
void check_allow_lag(struct zk_check *check, struct check_operation *operation, uint64_t return_us);

/* zk_check_xids.c */
/* Clients skip xid 0 and the xids that are reserved for pings, events and the like. */
bool check_xid_is_counted(int32_t xid);
/* Set the `round` of every operation. The entries must be sorted. */
void check_find_rounds(struct zk_check *check);
/* Move `last` to the operation. Returns false, and leaves it, unless the operation is later. */
bool check_turn_advance(struct check_turn *last, const struct check_operation *operation);

/* zk_check_watches.c */
/* Call before the other checks of a response. Has the client received an event for every watched
 * change that the response shows? */
void check_watches_answer(struct zk_check *check, const struct check_operation *operation);
void check_watches_news(struct zk_check *check, const struct check_entry *entry);

#endif
