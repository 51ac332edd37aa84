/* custom.h - workloads whose operations fit no kind of sim/service.h: those of Maelstrom for unique
 * IDs, Kafka-style logs and transactions.
 *
 * Each has one file, which chooses its operations, translates them from and to JSON, and checks
 * their results. Nothing here knows the simulator. A request datagram only carries the number of
 * its operation, and a reply carries the results as a list of integers. */
#ifndef SIM_SERVICE_CUSTOM_H
#define SIM_SERVICE_CUSTOM_H

#include "base/json.h"
#include "sim/history/history.h"

#define CUSTOM_VERBS_MAX      4u
#define CUSTOM_PARTS_MAX      4u
#define CUSTOM_KEYS_MAX       64u
#define CUSTOM_WRITES_PER_KEY 16u       /* then a new key replaces it, as in Maelstrom */
#define CUSTOM_NIL            INT64_MIN /* the result of a read that found no value */

/* The verbs of custom_kafka. A poll returns three integers for each message: its key, its offset
 * and its value. KAFKA_LIST returns such triples too, and a send its offset. */
enum kafka_verb {
    KAFKA_POLL,
    KAFKA_SEND,
    KAFKA_COMMIT,
    KAFKA_LIST
};

struct custom_op {
    uint32_t verb, client, server;
    const char *client_name, *server_name; /* the server is known once it has succeeded */
    bool final;                            /* it belongs to `verify` */
    struct custom_part {
        bool writes;
        int64_t key, value; /* the value that it writes, or an offset */
    } parts[CUSTOM_PARTS_MAX];
    uint32_t part_count;
    enum history_outcome outcome;
    const int64_t *results; /* a transaction has one for each part */
    uint32_t result_count;
    uint64_t began_us, ended_us;
    uint64_t overdue_us; /* it must see the writes that were acknowledged before this time */
    /* For the search for cycles among transactions. */
    struct custom_op *caller;
    uint32_t next_part;
    uint8_t colour;
};

struct custom {
    struct mem *mem;
    uint32_t key_count, reads_ppm, server_count;
    bool uncommitted; /* transactions may read uncommitted writes */
    struct custom_op **ops;
    uint32_t op_count, op_room;
    struct custom_slot {
        uint32_t key, writes;
    } slots[CUSTOM_KEYS_MAX]; /* the keys in use */
    uint32_t retired;         /* the number of keys that were replaced */
    int64_t written;
    struct map values, keys, cursors, clients; /* the records of the workload */
    struct kafka_message *unpolled, *last_sent;
    /* These three describe the operation that has ended last. */
    bool judged;   /* it was compared with another one */
    bool lacking;  /* `verify` must continue */
    bool advanced; /* and it can do so at once */
};

/* The functions that return bool append the reason to `why` if the result is false. */
struct custom_workload {
    const char *check, *help;
    const char *unjudged; /* why the check has had nothing to compare */
    struct custom_verb {
        const char *name, *help;
        bool writes;
    } verbs[CUSTOM_VERBS_MAX + 1]; /* `verify` runs the first one */
    uint32_t key_count;            /* the default of keys=; 0 if there are no keys and no reads */
    /* The next verb of a client. NULL if there is only one. */
    uint32_t (*choose)(struct custom *custom, uint32_t client, uint64_t draw);
    /* Choose the parts. This and the next two may be NULL. */
    void (*fill)(struct custom *custom, struct custom_op *op, uint64_t draw);
    void (*begin)(struct custom *custom, struct custom_op *op);
    void (*put_request)(const struct custom_op *op, struct json *json);
    /* Append the results in the body of a successful reply. */
    bool (*take_reply)(const struct custom_op *op, const struct json_value *body,
                       struct bytes *results, struct text *why);
    /* The operation's :value in Jepsen's format. */
    void (*put_value)(const struct custom_op *op, struct text *text);
    /* Check an operation that has ended, with any outcome. */
    bool (*end)(struct custom *custom, struct custom_op *op, struct text *why);
    /* Check the whole history, once. May be NULL. */
    bool (*finish)(struct custom *custom, struct text *why);
};
extern const struct custom_workload custom_ids, custom_kafka, custom_txn;

/* All memory stays allocated, so `mem` should be an arena. */
void custom_init(struct custom *custom, struct mem *mem);
/* Append a zeroed operation; NULL when out of memory. */
struct custom_op *custom_add(struct custom *custom);
/* The record with this key, which is zeroed if it is new; NULL when out of memory. */
void *custom_record(struct custom *custom, struct map *map, uint64_t key, size_t size);
/* The key in one of the `key_count` slots. */
int64_t custom_key(const struct custom *custom, uint64_t slot);
/* A write of a new value to that key. */
struct custom_part custom_write(struct custom *custom, uint64_t slot);
/* The nth random number below `bound` that follows from `draw`. */
uint64_t custom_choose(uint64_t draw, uint32_t nth, uint64_t bound);

/* Append "c1's poll at n0 (1.204s)". */
void custom_put_op(struct text *text, const struct custom_op *op, const char *verb);
bool custom_member(const struct json_value *map, const char *name, struct json_value *value);
/* Append the value without white space, so that equal values have equal texts. */
void custom_put_compact(struct bytes *out, const struct json_value *value);

#endif
