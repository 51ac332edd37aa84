/* zk_oracle.h - checks the responses to clients against the committed transactions.
 *
 * Every reply carries a zxid, so no search is needed. Committed transactions are applied to the
 * model (zk_model.h) in order, each with the request that caused it, and a response must equal the
 * model at its zxid. The cost is linear in the number of operations.
 *
 *     zk_oracle_ask      a client begins an operation, which must see all earlier responses
 *     zk_oracle_commit   a transaction, in zxid order
 *     zk_oracle_answer   a client receives its response
 *
 * The simulator calls these while a world runs (zk_changes.c), and `sim check` calls them for a
 * recorded history (zk_check.c). */
#ifndef SIM_ZK_ORACLE_ZK_ORACLE_H
#define SIM_ZK_ORACLE_ZK_ORACLE_H

#include "base/text.h"
#include "sim/zk/oracle/zk_model.h"

/* ZooKeeper's guarantees: X(NAME, "name", "description"). */
#define ZK_PROMISE_MAP(X)                                                                       \
    X(RESULT, "results", "a write has the requested effect, or is rejected for a valid reason") \
    X(EFFECT, "transactions",                                                                   \
      "each transaction is valid in the state that the earlier ones produced")                  \
    X(ORDER, "order",                                                                           \
      "a write that starts after another write was acknowledged gets a higher zxid")            \
    X(READ, "reads", "a read shows the state at the zxid of its reply")                         \
    X(SYNC, "sync", "a sync makes all previously acknowledged writes visible")                  \
    X(SESSION, "session",                                                                       \
      "a session receives its replies in order, and their zxids never decrease")                \
    X(LIFE, "lifetime", "a session has no effect before it is created or after it is closed")   \
    X(WATCH, "watches", "a watch event is delivered once, before any reply that shows the change")

enum zk_promise {
#define X(name, text, help) ZK_PROMISE_##name,
    ZK_PROMISE_MAP(X)
#undef X
    ZK_PROMISES
};
const char *zk_promise_name(enum zk_promise promise);

/* The result of one part. */
struct zk_found {
    int32_t code;
    uint32_t length; /* of data */
    uint32_t count;  /* of names */
    uint64_t data;   /* hash */
    uint64_t names;  /* sum of zk_model_name_hash */
    uint64_t acl;
    struct span path;           /* path of a created node */
    uint32_t place;             /* its place, if it was looked up; else 0 */
    const struct zk_stat *stat; /* NULL: none */
};

/* An operation of a client. */
struct zk_call {
    uint64_t line; /* identifies it: line in the file, or tag in the simulator */
    int64_t session;
    int64_t floor; /* highest zxid that any client had received before it began */
    int64_t zxid;  /* zxid of its committed transaction; 0: none yet */
    int32_t op;    /* enum zk_op */
    int32_t xid;
    int32_t expected;     /* result of its transaction; for a multi that of the part that failed */
    uint32_t expected_at; /* index of that part; part_count: none */
    uint32_t part_count;
    struct zk_part *parts; /* after the commit, with the paths that were created */
};

/* A committed transaction. */
struct zk_commit {
    struct zk_moment moment;
    uint64_t line; /* identifies it in findings; 0: nothing does */
    int32_t cxid;
    int32_t op;
    bool bare;           /* known only from its response: no versions or ACLs */
    uint32_t part_count; /* 0 if it changes no node */
    /* As recorded: creates have their whole path and data, `version` is the new one; an error is
     * OP_ERROR with its code as `version`; closeSession has a delete for each ephemeral. */
    struct zk_part *parts;
};

struct zk_finding {
    enum zk_promise promise;
    uint64_t line; /* of the operation, else of the transaction */
    struct span why;
};
typedef void zk_oracle_fail(void *context, const struct zk_finding *finding);

#define ZK_ORACLE_LATER_MAX 1000u /* changes that are tried between a reply's zxid and its data */

struct zk_oracle {
    struct zk_model model;
    int64_t told;        /* highest zxid in any response so far */
    int64_t zxid;        /* zxid of the last commit */
    uint64_t compared;   /* responses that were compared with the model */
    uint64_t unknowable; /* reads that were not, because the state of their znode is unknown */
    bool zxid_is_bound; /* the zxid in replies may be older than the data that they show (Apache) */
    int64_t ceiling;    /* with zxid_is_bound: the next response shows only lower zxids */
    uint64_t undecided; /* line of the first read that exceeded ZK_ORACLE_LATER_MAX; 0: none */
    zk_oracle_fail *fail;
    void *context;
};

void zk_oracle_init(struct zk_oracle *oracle, struct mem *mem, zk_oracle_fail *fail, void *context);

void zk_oracle_ask(const struct zk_oracle *oracle, struct zk_call *call);
/* `call` is the operation that caused the transaction; NULL if it is unknown. */
void zk_oracle_commit(struct zk_oracle *oracle, const struct zk_commit *commit,
                      struct zk_call *call);
/* `found` has one item for each part. */
void zk_oracle_answer(struct zk_oracle *oracle, const struct zk_call *call, int64_t zxid,
                      const struct zk_found *found);

/* Does the operation change state, and so have a transaction? */
bool zk_oracle_is_write(int32_t op);
/* Does the code follow from the tree alone? */
bool zk_oracle_is_judged(int32_t code);
/* Format a zxid as "1:8". */
void zk_text_zxid(struct text *text, int64_t zxid);

#endif
