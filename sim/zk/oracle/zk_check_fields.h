/* zk_check_fields.h - looks up the JSON members of a history line by name; for zk_check_read.c.
 *
 * A missing member has its default value. An invalid member is recorded as the position of the
 * error. */
#ifndef SIM_ZK_ORACLE_ZK_CHECK_FIELDS_H
#define SIM_ZK_ORACLE_ZK_CHECK_FIELDS_H

#include "base/json.h"
#include "sim/zk/oracle/zk_check_in.h"

#define CHECK_NAMES_SLOTS 256u

/* The members that Terrarium writes. Those from SUMMARY on are not used. */
#define KEY_MAP(X)                        \
    X(OP, "op")                           \
    X(PATH, "path")                       \
    X(DATA, "data")                       \
    X(ACL, "acl")                         \
    X(FLAGS, "flags")                     \
    X(VERSION, "version")                 \
    X(WATCH, "watch")                     \
    X(CLIENT, "client")                   \
    X(SESSION, "session")                 \
    X(XID, "xid")                         \
    X(INVOKE, "invoke")                   \
    X(RETURN, "return")                   \
    X(CODE, "code")                       \
    X(ZXID, "zxid")                       \
    X(CREATED, "created")                 \
    X(NAMES, "names")                     \
    X(STAT, "stat")                       \
    X(OPS, "ops")                         \
    X(READONLY, "readonly")               \
    X(EVENT, "event")                     \
    X(STATE, "state")                     \
    X(AT, "at")                           \
    X(HISTORY, "history")                 \
    X(UNDER, "under")                     \
    X(TYPE, "type")                       \
    X(CXID, "cxid")                       \
    X(TIME, "time_ms")                    \
    X(EPHEMERAL, "ephemeral")             \
    X(ERROR, "error")                     \
    X(PATHS, "paths")                     \
    X(TTL, "ttl")                         \
    X(SERVER, "server")                   \
    X(SUMMARY, "summary")                 \
    X(OFFSET, "offset")                   \
    X(DIGEST, "digest")                   \
    X(PARENT_CVERSION, "parent_cversion") \
    X(TIMEOUT, "timeout")

enum check_key {
#define X(name, text) KEY_##name,
    KEY_MAP(X)
#undef X
    KEYS
};

/* A hash table of the names. */
struct check_names {
    const char *const *names;
    uint8_t lengths[CHECK_NAMES_SLOTS];
    uint8_t slots[CHECK_NAMES_SLOTS]; /* index + 1 */
};

/* The members of one object. */
struct check_fields {
    uint64_t has; /* bits by enum check_key */
    struct json_value value[KEYS];
};
static_assert(KEYS <= 64, "has is wide enough");

/* A file while it is read. */
struct check_read {
    struct zk_check *check;
    struct check_names keys, ops, codes;
    uint64_t line;
    const uint8_t *at; /* position of the first error */
    const char *wrong; /* NULL: no error so far */
};

void check_read_init(struct check_read *read, struct zk_check *check);
/* Record that the file is wrong at `at`; only the first call counts. Returns false. */
bool read_wrong(struct check_read *read, const uint8_t *at, const char *what);

/* Read all members of the open object. False: something is wrong. */
bool fields_take(struct check_read *read, struct json_reader *in, struct check_fields *fields);
static inline bool field_has(const struct check_fields *fields, enum check_key key)
{
    return (fields->has >> key & 1) != 0;
}
/* Returns `otherwise` if the member is missing. */
int64_t field_number(struct check_read *read, const struct check_fields *fields, enum check_key key,
                     int64_t otherwise);
int32_t field_small(struct check_read *read, const struct check_fields *fields, enum check_key key,
                    int32_t otherwise);
/* Empty if it is missing or null. */
struct span field_text(struct check_read *read, const struct check_fields *fields,
                       enum check_key key);
/* The same for a value: the unescaped string. */
struct span field_plain(struct check_read *read, const struct json_value *value);
bool field_true(struct check_read *read, const struct check_fields *fields, enum check_key key);
/* Warn that the member has none of the values `words` ("a|b"), which has the given `effect`. */
void field_warn_value(struct check_read *read, const struct check_fields *fields,
                      enum check_key key, const char *words, const char *effect);
/* The member `data` as a hash. It is the hash of the base64 text, since equal data have equal
 * text. */
uint64_t field_data(struct check_read *read, const struct check_fields *fields, uint32_t *length);
/* The member `acl` as a hash; ZK_MODEL_ACL_OPEN if it is missing. */
uint64_t field_acl(struct check_read *read, const struct check_fields *fields);
/* The member `code`. */
int32_t field_code(struct check_read *read, const struct check_fields *fields, int32_t otherwise);
/* An operation by its name. */
int32_t field_op(struct check_read *read, const struct check_fields *fields, enum check_key key);

#endif
