/* json.h - reads JSON in place, and writes it.
 *
 * The reader neither copies nor allocates: keys and values point into the line. A nested value is
 * skipped unless the caller opens it. On malformed JSON, reading stops; `wrong` gives the reason
 * and `at` the position:
 *
 *     json_open_line(&in, line);
 *     while (json_next_member(&in, &key, &value)) { ... }
 *     if (in.wrong != NULL) ... json_column(&in, line)
 *
 * In nested values that are not opened, only strings and brackets are checked. */
#ifndef BASE_JSON_H
#define BASE_JSON_H

#include "base/bytes.h"
#include "base/text.h"

#define JSON_DEPTH_MAX 64u

/* ---- reading: json_read.c ---- */
enum json_kind {
    JSON_STRING,
    JSON_NUMBER,
    JSON_WORD, /* true, false, null */
    JSON_LIST,
    JSON_MAP
};
struct json_value {
    enum json_kind kind;
    bool escaped;     /* a string with a backslash in it: json_unescape */
    struct span text; /* without quotes or brackets */
};
struct json_reader {
    const uint8_t *at, *end;
    const char *wrong; /* a short error message, or NULL */
    bool started;      /* a comma must precede the next member or item */
    bool whole;        /* a whole line: nothing may follow the object */
};

/* Open a whole line, which must be exactly one object. */
void json_open_line(struct json_reader *in, struct span line);
/* Open a list or a map. */
void json_open(struct json_reader *in, const struct json_value *value);
/* The next member of a map; false at the end or on an error. */
bool json_next_member(struct json_reader *in, struct span *key, struct json_value *value);
/* The next item of a list, likewise. */
bool json_next_item(struct json_reader *in, struct json_value *value);
/* The column where reading stopped, from 1. */
uint32_t json_column(const struct json_reader *in, struct span line);

/* Parse an integer, or one in a string: "0x1f" or "31". False if it is invalid or too large. */
bool json_number(const struct json_value *value, int64_t *number);
/* Append the bytes that a string stands for to `out`. Code points up to U+00FF that were written as
 * \u00XX because the bytes were not valid UTF-8 (see json_quote) become UTF-8. False: an
 * invalid escape. */
bool json_unescape(struct span text, struct bytes *out);

/* A member of a map; an empty string if there is none. */
struct json_value json_member(const struct json_value *object, const char *name);
bool json_is_true(const struct json_value *object, const char *name);
/* Find the member `key` of a whole object. `value` is its text without quotes, or empty if the key
 * is missing. False: `object` is malformed, or the member is a list or a map. */
bool json_find(struct span object, const char *key, struct span *value);

/* ---- writing: json_write.c ----
 *
 * A writer is compact or indented. The constructor decides, and the other functions serve both:
 *
 *     struct json json = json_begin(out);
 *
 *     json_put_str(&json, "name", "a");
 *     json_put_list(&json, "at");
 *     json_put_seconds(&json, NULL, 1500000);
 *     json_list_end(&json);
 *     json_end_line(&json);                       {"name":"a","at":[1.500000]}
 *
 * A writer holds no output back, so the caller may write to the same destination between calls. */
struct json {
    struct bytes *out; /* NULL: the output goes to `print` (see command/json.h) */
    void (*print)(void *context, struct span piece);
    void *context;
    uint32_t depth; /* of maps */
    bool filled;    /* the current map or list has an entry */
    bool indented;
    bool spaced; /* compact, but with a blank after each comma and colon */
};

/* Append a string with its quotes, as a compact writer does. Bytes that are not valid UTF-8 are
 * written as if they were Latin-1, so that none is lost. */
void json_quote(struct bytes *out, struct span text);

/* A compact writer that has begun a map at the end of `out`. */
struct json json_begin(struct bytes *out);
/* A compact writer that adds to the members or items in `out`, which has no brackets around them.
 * json_put_raw inserts them into a document. */
struct json json_entries(struct bytes *out);
/* An indented writer, byte for byte like Apache's AdminServer. Each entry of a map has its own
 * line, indented by two blanks per level; a list is one line. Bytes that are not UTF-8 become
 * U+FFFD. */
void json_init(struct json *json, struct bytes *out);

void json_map_begin(struct json *json);
void json_map_end(struct json *json);
/* End the outermost map, and the line. */
void json_end_line(struct json *json);
void json_list_begin(struct json *json);
void json_list_end(struct json *json);
/* Compact only: the next entry, which must follow, begins a new line. Returns `json`. */
struct json *json_break(struct json *json);

/* An item of a list begins; its value follows. */
void json_item(struct json *json);
/* An entry of a map begins; its value follows. A compact writer escapes only the key of
 * json_key_span, so all other keys must be plain words. */
void json_key_span(struct json *json, struct span key);
void json_key(struct json *json, const char *key);
void json_key_i64(struct json *json, int64_t key);

void json_text(struct json *json, struct span text);
void json_i64(struct json *json, int64_t value);
void json_bool(struct json *json, bool value);
void json_null(struct json *json);

/* A key and its value, or an item of a list if `key` is NULL. */
void json_put_text(struct json *json, const char *key, struct span text);
void json_put_str(struct json *json, const char *key, const char *text);
void json_put_i64(struct json *json, const char *key, int64_t value);
void json_put_u64(struct json *json, const char *key, uint64_t value);
/* `value` / 10^`decimals`, with exactly that many decimals (1 to 19). */
void json_put_fixed(struct json *json, const char *key, uint64_t value, uint32_t decimals);
void json_put_seconds(struct json *json, const char *key, uint64_t us);
/* The bits of a zxid or a session ID, as a string: "0x1f". */
void json_put_id(struct json *json, const char *key, int64_t id);
/* A string of at least `digits` (1 to 16) hexadecimal digits, without a prefix. */
void json_put_hex(struct json *json, const char *key, uint64_t value, uint32_t digits);
void json_put_bool(struct json *json, const char *key, bool value);
/* Like json_put_bool, but false is left out. */
void json_put_flag(struct json *json, const char *key, bool value);
void json_put_null(struct json *json, const char *key);
/* Text that is JSON already. Without a key, it may be any number of members or items, or none. */
void json_put_raw(struct json *json, const char *key, struct span raw);
/* These begin a value, which json_map_end, json_list_end or json_string_end ends. The caller writes
 * the characters of the string to the destination itself, and they must need no escapes. */
void json_put_map(struct json *json, const char *key);
void json_put_list(struct json *json, const char *key);
void json_put_string(struct json *json, const char *key);
void json_string_end(struct json *json);

#endif
