/* isolation_levels.c - the names of isolation levels and anomalies. */
#include "base/array.h"
#include "sim/history/isolation.h"

static const char *const isolation_names[] = {[ISOLATION_READ_UNCOMMITTED] = "read-uncommitted",
                                              [ISOLATION_READ_COMMITTED] = "read-committed",
                                              [ISOLATION_SNAPSHOT_ISOLATION] = "snapshot-isolation",
                                              [ISOLATION_SERIALIZABLE] = "serializable"};
static const char *const order_prefixes[] = {[ISOLATION_ORDER_NONE] = "",
                                             [ISOLATION_ORDER_SESSION] = "strong-session-",
                                             [ISOLATION_ORDER_REAL_TIME] = "strong-"};
static const struct {
    const char *name;
    enum isolation_degree forbidden_from;
} anomaly_rows[ISOLATION_ANOMALY_COUNT] = {
#define X(id, name, level) {name, ISOLATION_##level},
    ISOLATION_ANOMALY_MAP(X)
#undef X
};

/* SQL writes READ COMMITTED, and Clojure :read-committed. */
static void put_plain_name(struct text *text, struct span name)
{
    for (size_t at = name.len > 0 && name.at[0] == ':'; at < name.len; at++) {
        const uint8_t c = name.at[at];

        text_char(text, (char)(c == ' ' || c == '_' ? '-' : c >= 'A' && c <= 'Z' ? c | 0x20 : c));
    }
}

bool isolation_parse_level(struct span name, struct isolation_level *level, struct text *why)
{
    char given[ISOLATION_LEVEL_BYTES];
    char known[ISOLATION_LEVEL_BYTES];
    struct text text;

    text_init(&text, given, sizeof(given));
    put_plain_name(&text, text_trim(name));
    if (strcmp(given, "strict-serializable") == 0) {
        *level = (struct isolation_level){ISOLATION_SERIALIZABLE, ISOLATION_ORDER_REAL_TIME};
        return true;
    }
    for (uint32_t order = 0; order < ARRAY_COUNT(order_prefixes); order++) {
        for (uint32_t isolation = 0; isolation < ARRAY_COUNT(isolation_names); isolation++) {
            const struct isolation_level candidate = {isolation, order};

            text_init(&text, known, sizeof(known));
            isolation_put_level(&text, candidate);
            if (strcmp(given, known) == 0) {
                *level = candidate;
                return true;
            }
        }
    }
    text_str(why, strstr(given, "repeatable-read") != NULL
                      ? "databases disagree about repeatable read; use snapshot-isolation for "
                        "PostgreSQL's, or serializable for Adya's"
                      : "the level must be " ISOLATION_LEVEL_NAMES
                        ", optionally after strong-session- or strong-");
    return false;
}

void isolation_put_level(struct text *text, struct isolation_level level)
{
    text_format(text, "%s%s", order_prefixes[level.order], isolation_names[level.degree]);
}

const char *isolation_anomaly_name(enum isolation_anomaly anomaly)
{
    return anomaly_rows[anomaly].name;
}

uint32_t isolation_forbidden(enum isolation_degree isolation)
{
    uint32_t set = 0;

    for (uint32_t anomaly = 0; anomaly < ISOLATION_ANOMALY_COUNT; anomaly++) {
        set |= anomaly_rows[anomaly].forbidden_from <= isolation ? 1u << anomaly : 0;
    }
    return set;
}

void isolation_put_anomalies(struct text *text, uint32_t anomalies)
{
    for (uint32_t left = anomalies; left != 0; left &= left - 1) {
        text_format(text, "%s%s", left == anomalies ? "" : ", ",
                    anomaly_rows[__builtin_ctz(left)].name);
    }
}

void isolation_json_anomalies(struct json *json, const char *key, uint32_t anomalies)
{
    json_put_list(json, key);
    for (uint32_t left = anomalies; left != 0; left &= left - 1) {
        json_put_str(json, NULL, anomaly_rows[__builtin_ctz(left)].name);
    }
    json_list_end(json);
}
