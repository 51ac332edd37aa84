/* isolation.h - records transactions on lists, and checks their isolation.
 *
 * No value is appended to a key twice. A read therefore names the transactions that have written
 * its list, and their order. The checker derives the dependencies between transactions from that,
 * and looks for the cycles that an isolation level forbids.
 *
 *     isolation_history_init(&history, mem);
 *     isolation_invoke(&history, client, time_us);
 *     isolation_add_append(&history, key, value);
 *     isolation_add_read(&history, key);
 *     isolation_add_result(&history, step, value);
 *     isolation_complete(&history, txn, HISTORY_OK, server, time_us);
 *     isolation_check(&history, level, scratch, &result);
 *
 * Source: Adya, "Weak Consistency" (1999); Kingsbury and Alvaro, "Elle" (2020); Cerone and Gotsman,
 * "Analysing Snapshot Isolation" (2016); docs/your-system/transactions.md. */
#ifndef SIM_HISTORY_ISOLATION_H
#define SIM_HISTORY_ISOLATION_H

#include "base/json.h"
#include "sim/history/history.h"

#define ISOLATION_SHOWN_MAX  8u   /* transactions of one finding */
#define ISOLATION_LINE_BYTES 400u /* for one line of an explanation; a longer one is shortened */

/* ---- levels and anomalies: isolation_levels.c ---- */

enum isolation_degree {
    ISOLATION_READ_UNCOMMITTED,
    ISOLATION_READ_COMMITTED,
    ISOLATION_SNAPSHOT_ISOLATION,
    ISOLATION_SERIALIZABLE
};
enum isolation_order {
    ISOLATION_ORDER_NONE,
    ISOLATION_ORDER_SESSION,
    ISOLATION_ORDER_REAL_TIME
};
struct isolation_level {
    enum isolation_degree degree;
    enum isolation_order order;
};
#define ISOLATION_LEVEL_BYTES 48u
#define ISOLATION_LEVEL_NAMES "read-uncommitted, read-committed, snapshot-isolation or serializable"

/* Take one of Elle's names, such as strong-session-serializable. Otherwise append to `why` what is
 * expected, and return false. */
bool isolation_parse_level(struct span name, struct isolation_level *level, struct text *why);
void isolation_put_level(struct text *text, struct isolation_level level);

/* X(id, name, the weakest level that forbids it). An earlier row is reported first, because it
 * often causes later ones. */
#define ISOLATION_ANOMALY_MAP(X)                                 \
    X(INVENTED, "invented element", READ_UNCOMMITTED)            \
    X(DUPLICATE, "duplicate element", READ_UNCOMMITTED)          \
    X(FUTURE_READ, "future read", READ_UNCOMMITTED)              \
    X(G1A, "G1a", READ_COMMITTED)                                \
    X(REORDERED, "reordered appends", READ_COMMITTED)            \
    X(G1B, "G1b", READ_COMMITTED)                                \
    X(INCOMPATIBLE, "incompatible order", READ_COMMITTED)        \
    X(G0, "G0", READ_UNCOMMITTED)                                \
    X(G1C, "G1c", READ_COMMITTED)                                \
    X(LOST_UPDATE, "lost update", SNAPSHOT_ISOLATION)            \
    X(OWN_WRITE, "own append missing", SNAPSHOT_ISOLATION)       \
    X(NON_REPEATABLE, "non-repeatable read", SNAPSHOT_ISOLATION) \
    X(G_SINGLE, "G-single", SNAPSHOT_ISOLATION)                  \
    X(G_NONADJACENT, "G-nonadjacent", SNAPSHOT_ISOLATION)        \
    X(G2_ITEM, "G2-item", SERIALIZABLE)
enum isolation_anomaly {
#define X(id, name, level) ISOLATION_##id,
    ISOLATION_ANOMALY_MAP(X)
#undef X
    ISOLATION_ANOMALY_COUNT
};
const char *isolation_anomaly_name(enum isolation_anomaly anomaly);
/* A set of anomalies has the bit 1 << anomaly for each. */
uint32_t isolation_forbidden(enum isolation_degree isolation);
/* "G-single, G2-item" */
void isolation_put_anomalies(struct text *text, uint32_t anomalies);
/* The same as a list in JSON. */
void isolation_json_anomalies(struct json *json, const char *key, uint32_t anomalies);

/* ---- recording: isolation_history.c ---- */

/* A value of one key. Each key also has an element without a value, which stands for the key itself
 * and for its empty list. */
struct isolation_element {
    uint32_t key;      /* that element */
    uint32_t name;     /* of the value, or of the key */
    uint32_t writer;   /* the transaction that appends it, or HISTORY_NONE */
    uint32_t follower; /* the next one in the last list that had it, which saves a search; or 0 */
};
struct isolation_step {
    uint32_t element;      /* the one that it appends, or the key that it reads */
    uint32_t first, count; /* the list of a read, in `results` */
};
struct isolation_txn {
    uint32_t client, server; /* names; the server may be HISTORY_NONE */
    uint32_t first_step, step_count;
    enum history_outcome outcome;
    uint32_t invoked, completed; /* numbers of events; `completed` may be HISTORY_NONE */
    uint32_t line;               /* of its last event in a file, or 0 */
    uint64_t invoked_us, completed_us;
};
struct isolation_history {
    struct mem *mem;
    struct isolation_txn *txns; /* in the order of invocation */
    struct isolation_step *steps;
    struct isolation_element *elements;
    uint32_t *results, *keys; /* elements */
    uint32_t txn_count, step_count, element_count, result_count, key_count;
    uint32_t txn_room, step_room, element_room, result_room, key_room;
    uint32_t event_count;
    struct map elements_by_name;
    struct history_ops texts; /* only its names are used */
    bool incomplete;          /* memory ran out, and all later calls had no effect */
};

void isolation_history_init(struct isolation_history *history, struct mem *mem);
void isolation_history_drop(struct isolation_history *history);

/* Keys, values, clients and servers are given as names. A number up to INT32_MAX is its own. */
uint32_t isolation_name_number(struct isolation_history *history, int64_t number);
uint32_t isolation_name_text(struct isolation_history *history, struct span text);
void isolation_put_name(struct text *text, const struct isolation_history *history, uint32_t name);

void isolation_invoke(struct isolation_history *history, uint32_t client, uint64_t time_us);
/* These two add a step to the newest transaction. The second returns false, and adds nothing, if
 * another step appends this value to this key. */
void isolation_add_read(struct isolation_history *history, uint32_t key);
bool isolation_add_append(struct isolation_history *history, uint32_t key, uint32_t value);
/* Extend the list that a read has returned. Finish one list before the next. */
void isolation_add_result(struct isolation_history *history, uint32_t step, uint32_t value);
void isolation_complete(struct isolation_history *history, uint32_t txn,
                        enum history_outcome outcome, uint32_t server, uint64_t time_us);

static inline uint32_t isolation_key_of(const struct isolation_history *history,
                                        const struct isolation_step *step)
{
    return history->elements[step->element].key;
}

static inline bool isolation_appends(const struct isolation_history *history,
                                     const struct isolation_step *step)
{
    return isolation_key_of(history, step) != step->element;
}

/* The last element of a read's list, or its key if that is empty. */
static inline uint32_t isolation_version_of(const struct isolation_history *history,
                                            const struct isolation_step *read)
{
    return read->count == 0 ? read->element : history->results[read->first + read->count - 1];
}

/* ---- files: isolation_jepsen.c ---- */

/* Whether the first operation of a history from Jepsen is a transaction. */
bool isolation_is_history(struct span text);
/* Fill an empty history from the UTF-8 text of such a file.
 *
 * Errors: ERR_FORMAT, described in *problem; ERR_MEMORY, with the line in *problem. */
enum err isolation_read(struct isolation_history *history, struct span text,
                        struct history_problem *problem);

/* ---- checking: isolation_check.c ---- */

/* Why one transaction must come before another. */
enum isolation_dependency {
    ISOLATION_WW, /* the other appended after it */
    ISOLATION_WR, /* the other read its append */
    ISOLATION_RW, /* it read a list without the other's append */
    ISOLATION_SESSION,
    ISOLATION_REAL_TIME,
    ISOLATION_ONWARD /* only inside a graph: see isolation_graph.h */
};
/* A transaction, and in a cycle its edge to the next one. */
struct isolation_link {
    uint32_t txn;
    enum isolation_dependency kind;
    uint32_t own, other; /* the elements of the two that show the edge, or HISTORY_NONE */
};
struct isolation_finding {
    enum isolation_anomaly anomaly;
    enum isolation_order order; /* the one that the cycle needs */
    struct isolation_link links[ISOLATION_SHOWN_MAX];
    uint32_t link_count;
    uint32_t cycle_length; /* 0 if it is no cycle; it may exceed `link_count` */
    uint32_t unread;       /* bit i: no read has returned links[i].other */
    uint32_t elements[2];  /* those that an anomaly without a cycle is about */
    uint32_t last;         /* the transaction whose end completes the evidence */
};
struct isolation_result {
    enum history_verdict verdict; /* undecided only for lack of memory */
    struct isolation_level level;
    uint32_t anomalies; /* all that were found, whether forbidden or not */
    uint32_t outcomes[HISTORY_OUTCOME_COUNT];
    /* The committed transactions that ran at the same time as an earlier one, on a key to which one
     * of the two appended. */
    uint32_t conflicts;
    bool observed;                    /* a transaction has read an append of another */
    struct isolation_finding finding; /* of a violation */
};

/* The time and the memory are linear in the size of the history. The verdict has no budget, but the
 * search for further anomalies and for shorter cycles has.
 *
 * Owns: nothing; all that it takes from `scratch` is freed before it returns. */
void isolation_check(const struct isolation_history *history, struct isolation_level level,
                     struct mem *scratch, struct isolation_result *result);

/* ---- explanations: isolation_words.c. They call the transactions T1, T2 and so on ---- */

/* Why a history that holds says nothing about isolation, or NULL. */
const char *isolation_untested(const struct isolation_result *result);
/* "G-single-realtime" */
void isolation_put_title(struct text *text, const struct isolation_finding *finding);
/* The title, the level, and a sentence about what happened. */
void isolation_put_violation(struct text *text, const struct isolation_history *history,
                             const struct isolation_result *result);
/* "c1 at n2, 1.200s to 1.250s, committed" */
void isolation_put_origin(struct text *text, const struct isolation_history *history, uint32_t txn);
/* "append 3 7; r 4 -> [1 2]". A long list keeps its end, and the elements of the finding. */
void isolation_put_steps(struct text *text, const struct isolation_history *history,
                         const struct isolation_finding *finding, uint32_t txn);
/* The edge from links[link] to the next transaction, as a sentence. */
void isolation_put_edge(struct text *text, const struct isolation_history *history,
                        const struct isolation_finding *finding, uint32_t link);
/* "rw" */
const char *isolation_dependency_name(enum isolation_dependency kind);

#endif
