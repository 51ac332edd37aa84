/* history.h - records the operations of a service's clients, and checks that they are linearizable.
 *
 * A history is a sequence of events: each operation is invoked, and may later complete. The order
 * of the events is the order of the calls to history_invoke and history_complete. Times are only
 * shown to the user, so equal times are never ambiguous.
 *
 *     history_ops_init(&history, mem, HISTORY_KV);
 *     history_invoke(&history, &call, &op);
 *     history_complete(&history, op, &reply);
 *     history_check(&history, mem, HISTORY_BUDGET_DEFAULT, &result);
 *
 * Source: Herlihy and Wing, "Linearizability" (1990); docs/reference/formats/service-history.md. */
#ifndef SIM_HISTORY_HISTORY_H
#define SIM_HISTORY_HISTORY_H

#include "base/bytes.h"
#include "base/map.h"
#include "base/text.h"

#define HISTORY_NONE           UINT32_MAX /* no operation, or no event */
#define HISTORY_OPS_MAX        100000000u
#define HISTORY_NAME_BYTES_MAX 256u /* of a key or a client's name */
#define HISTORY_BUDGET_DEFAULT 20000000u
#define HISTORY_CONFLICT_MAX   8u
#define HISTORY_WORDS_BYTES    2048u /* enough for history_describe, unless names are long */

#define HISTORY_SERVICE_MAP(X) \
    X(KV, "kv") X(LOG, "log") X(SET, "set") X(COUNTER, "counter") X(LOCK, "lock")
#define HISTORY_FUNCTION_MAP(X) \
    X(GET, "get")               \
    X(PUT, "put")               \
    X(CAS, "cas")               \
    X(APPEND, "append")         \
    X(ADD, "add")               \
    X(READ, "read")             \
    X(ACQUIRE, "acquire")       \
    X(RELEASE, "release")
/* failed: the operation certainly had no effect. unknown: it takes effect at most once, at any
 * time after its invocation. An operation that has not completed counts as unknown. */
#define HISTORY_OUTCOME_MAP(X) X(UNKNOWN, "unknown") X(OK, "ok") X(FAILED, "failed")
#define HISTORY_VERDICT_MAP(X) X(HOLDS, "holds") X(VIOLATED, "VIOLATED") X(UNDECIDED, "UNDECIDED")

#define X(name, text) HISTORY_##name,
enum history_service {
    HISTORY_SERVICE_MAP(X) HISTORY_SERVICE_COUNT
};
enum history_function {
    HISTORY_FUNCTION_MAP(X) HISTORY_FUNCTION_COUNT
};
enum history_outcome {
    HISTORY_OUTCOME_MAP(X) HISTORY_OUTCOME_COUNT
};
enum history_verdict {
    HISTORY_VERDICT_MAP(X) HISTORY_VERDICT_COUNT
};
#undef X

const char *history_service_name(enum history_service service);
const char *history_function_name(enum history_function function);
const char *history_outcome_name(enum history_outcome outcome);
const char *history_verdict_name(enum history_verdict verdict);

/* The members that an operation uses, as bits. */
enum history_member {
    HISTORY_HAS_KEY = 1,
    HISTORY_HAS_VALUE = 2,
    HISTORY_HAS_EXPECTED = 4,
    HISTORY_HAS_RESULT = 8,
    HISTORY_HAS_VALUES = 16
};
/* The members of `function` in `service`; 0 if the service has no such operation. */
uint32_t history_members(enum history_service service, enum history_function function);

/* ---- recording: history.c ---- */

struct history_call {
    struct span client, key;
    enum history_function function;
    int64_t value;    /* put, cas, append, add */
    int64_t expected; /* cas */
    uint64_t time_us;
};
struct history_reply {
    enum history_outcome outcome;
    /* get and a counter's read: the value. cas: the previous value. append: the position. acquire
     * and release: 1 or 0. */
    int64_t result;
    const int64_t *values; /* a read of a log or a set */
    uint32_t value_count;
    uint64_t time_us;
};

struct history_op {
    uint32_t client, key; /* for history_name; the key is empty if the operation has none */
    enum history_function function;
    enum history_outcome outcome;
    uint32_t invoked, completed;           /* indexes of events; `completed` may be HISTORY_NONE */
    uint32_t invoked_line, completed_line; /* set by history_read */
    uint64_t invoked_us, completed_us;
    int64_t value, expected, result;
    int64_t *values;
    uint32_t value_count;
};
struct history_name;
struct history_ops {
    struct mem *mem;
    enum history_service service;
    struct history_op *ops; /* in the order of invocation */
    uint32_t op_count, op_room;
    uint32_t *events; /* the operation that each event invokes or completes */
    uint32_t event_count, event_room;
    struct history_name **names;
    uint32_t name_count, name_room;
    struct map names_by_hash;
    uint64_t settled_us; /* a later read is a final one, and not merely stale; 0: unknown */
    bool incomplete;     /* an event could not be recorded, so every check is undecided */

    /* A history from Jepsen. Its values are indexes of names, except in a counter. Any operation
     * can have a key, and a kv history can append text to one. It cannot be written to a file. */
    bool named;
    bool registers;   /* its operations are called read and write */
    bool mutex;       /* a lock without an owner, as a register: both operations are a cas */
    uint32_t initial; /* the name to show for the value 0 */
};

/* Like history_members, with the append of a `named` history. */
uint32_t history_members_in(const struct history_ops *history, enum history_function function);

void history_ops_init(struct history_ops *history, struct mem *mem, enum history_service service);
void history_ops_drop(struct history_ops *history);

/* Append an invocation, and return the operation's index in *op. The service must have the
 * function. Members that the function does not use are ignored.
 *
 * Errors: ERR_MEMORY; ERR_LONG past HISTORY_OPS_MAX or HISTORY_NAME_BYTES_MAX. Both set
 *         `incomplete`.
 * Owns:   the names are copied. */
enum err history_invoke(struct history_ops *history, const struct history_call *call, uint32_t *op);

/* Append the completion of `op`, which must not have completed yet.
 *
 * Errors: ERR_MEMORY, which sets `incomplete`.
 * Owns:   the values are copied. */
enum err history_complete(struct history_ops *history, uint32_t op,
                          const struct history_reply *reply);

/* The text of an operation's `client` or `key`. It is valid until history_ops_drop. */
struct span history_name(const struct history_ops *history, uint32_t name);
/* The reverse; HISTORY_NONE if no operation has this name. */
uint32_t history_find_name(const struct history_ops *history, struct span text);
/* Like history_find_name, but a new name is added. HISTORY_NONE when out of memory. */
uint32_t history_intern(struct history_ops *history, struct span text);
/* The client's last operation if it has not completed, or else HISTORY_NONE. */
uint32_t history_open_op(const struct history_ops *history, struct span client);

/* ---- checking: history_check.c, history_words.c ---- */

struct history_result {
    enum history_verdict verdict;
    uint64_t steps;     /* the part of the budget that was used */
    bool out_of_memory; /* undecided for lack of memory, not of steps */

    /* The remaining members describe a violation. */
    uint32_t event; /* the first event after which the history is not linearizable */
    uint32_t op;    /* the operation that this event completes */
    uint64_t moment_us;
    bool earliest; /* false: the budget did not suffice to rule out an earlier event */
    uint32_t conflict[HISTORY_CONFLICT_MAX]; /* includes `op`; in the order of invocation */
    uint32_t conflict_count;
    const char *anomaly; /* a short name, such as "stale read" */
    bool lost;           /* acknowledged writes of a set or a log are gone for good */
    char why[HISTORY_WORDS_BYTES / 2];
};

/* Decide whether the history is linearizable, in at most about `budget` steps. Explaining a
 * violation can take as many again. The result depends only on the history, the budget and the
 * memory limit.
 *
 * Owns: nothing; all that it takes from `scratch` is freed before it returns. */
void history_check(const struct history_ops *history, struct mem *scratch, uint64_t budget,
                   struct history_result *result);

/* Append sentences on one line that explain a violated or undecided result. */
void history_describe(const struct history_ops *history, const struct history_result *result,
                      struct text *text);
/* Append one operation: `c1 get x -> 5 (1.200s to 1.250s)`. */
void history_describe_op(const struct history_ops *history, uint32_t op, struct text *text);
/* The same without its times. */
void history_name_op(const struct history_ops *history, uint32_t op, struct text *text);

/* ---- files: history_write.c, history_read.c ---- */

/* Append the first line of a history file. */
void history_write_header(const struct history_ops *history, struct bytes *out);
/* Append the line of one event. A file is the header and then every event, in order. The line of
 * an event never changes, so it can be written as soon as the event is recorded. */
void history_write_event(const struct history_ops *history, uint32_t event, struct bytes *out);
/* Append the whole history as Jepsen's operation maps in EDN, one on each line. */
void history_write_edn(const struct history_ops *history, struct bytes *out);

enum history_look {
    HISTORY_LOOK_OTHER,
    HISTORY_LOOK_SIMILAR, /* Jepsen's, or a history without its header */
    HISTORY_LOOK_HEADER   /* the file claims to be the history of a service */
};
/* Classify a file, in any encoding of base/encoding.h, by its first line. */
enum history_look history_look_at(struct span text, struct mem *scratch);

struct history_problem {
    uint32_t line, column; /* from 1 */
    char why[200];
};
/* Initialise `history` from the UTF-8 text of a file, in our format or one of Jepsen's. The
 * registers of a `named` history begin with `initial`, unless that is empty. It is written as in
 * EDN, and a bare word is a string.
 *
 * Errors: ERR_FORMAT, described in *problem; ERR_MEMORY; ERR_LONG past HISTORY_OPS_MAX.
 * Owns:   the caller calls history_ops_drop, also after an error. */
enum err history_read(struct history_ops *history, struct mem *mem, struct span text,
                      struct span initial, struct history_problem *problem);

#endif
