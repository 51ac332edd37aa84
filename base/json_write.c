/* json_write.c - the writer of json.h.
 *
 * Source of the indented format: Jackson DefaultPrettyPrinter, Apache JsonOutputter. */
#include "base/ensure.h"
#include "base/json.h"

#define DIGITS_MAX 20u /* of UINT64_MAX */

/* ---- pieces ---- */

/* These are always inlined, because constant lengths and bases make them many times faster. */
#define INLINE [[gnu::always_inline]] static inline

INLINE void put_span(struct json *json, struct span piece)
{
    if (json->out != NULL) {
        bytes_raw(json->out, piece.at, piece.len);
    } else if (piece.len > 0) {
        json->print(json->context, piece);
    }
}

INLINE void put(struct json *json, const char *text)
{
    put_span(json, span_text(text));
}

INLINE void put_digits(struct json *json, uint64_t value, uint32_t base, uint32_t count_min)
{
    char buffer[DIGITS_MAX];
    uint32_t count = 0;

    do {
        buffer[DIGITS_MAX - ++count] = "0123456789abcdef"[value % base];
        value /= base;
    } while (value > 0 || count < count_min);
    put_span(json, span_make(buffer + DIGITS_MAX - count, count));
}

/* ---- strings ---- */

/* The length of the start of `text` that needs no escapes. Jackson does not escape DEL. */
static size_t plain_len(struct span text, bool indented)
{
    size_t len = 0;

    while (len < text.len) {
        uint8_t byte = text.at[len];
        size_t size = 1;

        if (byte >= 0x7f) {
            size = byte == 0x7f && !indented
                       ? 0
                       : text_utf8_size(span_make(text.at + len, text.len - len));
        }
        if (size == 0 || byte < ' ' || byte == '"' || byte == '\\') {
            break;
        }
        len += size;
    }
    return len;
}

static void put_escape(struct json *json, uint8_t byte)
{
    static const char from[] = "\"\\\b\t\n\f\r"; /* a compact writer uses only the first two */
    static const char to[] = "\"\\btnfr";
    const char *found = memchr(from, byte, json->indented ? sizeof(from) - 1 : 2);
    const char *digits = json->indented ? "0123456789ABCDEF" : "0123456789abcdef";
    char escape[6] = {'\\', 'u', '0', '0', digits[byte >> 4], digits[byte & 15]};

    if (found != NULL) {
        escape[1] = to[found - from];
        put_span(json, span_make(escape, 2));
    } else if (json->indented && byte >= 0x80) {
        put(json, "\xef\xbf\xbd");
    } else {
        put_span(json, span_make(escape, sizeof(escape)));
    }
}

static void put_escaped(struct json *json, struct span text)
{
    put(json, "\"");
    for (size_t at = 0; at < text.len;) {
        size_t len = plain_len(span_make(text.at + at, text.len - at), json->indented);

        put_span(json, span_make(text.at + at, len));
        at += len;
        if (at < text.len) {
            put_escape(json, text.at[at++]);
        }
    }
    put(json, "\"");
}

/* Most strings are short and plain ASCII, so one loop checks and copies them. */
INLINE bool put_ascii(struct bytes *out, struct span text)
{
    uint8_t *to;

    if (out == NULL || !bytes_reserve(out, text.len + 2)) {
        return false;
    }
    to = out->at + out->len;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.at[i];

        if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\') {
            return false;
        }
        to[i + 1] = byte;
    }
    to[0] = '"';
    to[text.len + 1] = '"';
    out->len += text.len + 2;
    return true;
}

void json_text(struct json *json, struct span text)
{
    if (!put_ascii(json->out, text)) {
        put_escaped(json, text);
    }
}

void json_quote(struct bytes *out, struct span text)
{
    ENSURE(out != NULL);
    json_text(&(struct json){.out = out}, text);
}

/* ---- writers ---- */

struct json json_begin(struct bytes *out)
{
    struct json json = {.out = out};

    ENSURE(out != NULL);
    json_map_begin(&json);
    return json;
}

struct json json_entries(struct bytes *out)
{
    return (struct json){.out = out, .filled = out->len > 0};
}

void json_init(struct json *json, struct bytes *out)
{
    *json = (struct json){.out = out, .indented = true};
}

/* ---- maps and lists ---- */

static void put_indent(struct json *json)
{
    put(json, "\n");
    bytes_fill(json->out, ' ', (size_t)2 * json->depth);
}

void json_map_begin(struct json *json)
{
    ENSURE(json->depth < JSON_DEPTH_MAX);
    put(json, "{");
    json->depth++;
    json->filled = false;
}

void json_map_end(struct json *json)
{
    ENSURE(json->depth > 0);
    json->depth--;
    if (json->indented && json->filled) {
        put_indent(json);
    } else if (json->indented) {
        put(json, " ");
    }
    put(json, "}");
    json->filled = true;
}

void json_end_line(struct json *json)
{
    ENSURE(json->depth == 1);
    json_map_end(json);
    put(json, "\n");
}

void json_list_begin(struct json *json)
{
    put(json, "[");
    json->filled = false;
}

void json_list_end(struct json *json)
{
    if (json->indented) {
        put(json, " ");
    }
    put(json, "]");
    json->filled = true;
}

INLINE void put_comma(struct json *json)
{
    if (json->filled) {
        put(json, ",");
        if (json->spaced) {
            put(json, " ");
        }
    }
    json->filled = true;
}

struct json *json_break(struct json *json)
{
    ENSURE(!json->indented);
    put_comma(json);
    put(json, "\n");
    json->filled = false; /* the next entry has its comma */
    return json;
}

void json_item(struct json *json)
{
    put_comma(json);
    if (json->indented) {
        put(json, " ");
    }
}

INLINE void put_colon(struct json *json)
{
    if (json->indented) {
        put(json, " : ");
    } else if (json->spaced) {
        put(json, ": ");
    } else {
        put(json, ":");
    }
}

void json_key_span(struct json *json, struct span key)
{
    put_comma(json);
    if (json->indented) {
        put_indent(json);
    }
    json_text(json, key);
    put_colon(json);
}

void json_key(struct json *json, const char *key)
{
    if (json->indented || json->spaced) {
        json_key_span(json, span_text(key));
        return;
    }
    /* Histories have millions of keys, so this path writes few pieces and looks for no escapes. */
    put_span(json, json->filled ? span_text(",\"") : span_text("\""));
    put(json, key);
    put(json, "\":");
    json->filled = true;
}

void json_key_i64(struct json *json, int64_t key)
{
    char buffer[DIGITS_MAX + 1];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_i64(&text, key);
    json_key(json, buffer);
}

/* ---- values ---- */

void json_i64(struct json *json, int64_t value)
{
    if (value < 0) {
        put(json, "-");
    }
    put_digits(json, value < 0 ? 0 - (uint64_t)value : (uint64_t)value, 10, 1);
}

void json_bool(struct json *json, bool value)
{
    put(json, value ? "true" : "false");
}

void json_null(struct json *json)
{
    put(json, "null");
}

/* ---- entries ---- */

INLINE void put_entry(struct json *json, const char *key)
{
    if (key == NULL) {
        json_item(json);
    } else {
        json_key(json, key);
    }
}

void json_put_text(struct json *json, const char *key, struct span text)
{
    put_entry(json, key);
    json_text(json, text);
}

void json_put_str(struct json *json, const char *key, const char *text)
{
    json_put_text(json, key, span_text(text));
}

void json_put_i64(struct json *json, const char *key, int64_t value)
{
    put_entry(json, key);
    json_i64(json, value);
}

void json_put_u64(struct json *json, const char *key, uint64_t value)
{
    put_entry(json, key);
    put_digits(json, value, 10, 1);
}

void json_put_fixed(struct json *json, const char *key, uint64_t value, uint32_t decimals)
{
    uint64_t one = 1;

    ENSURE(decimals >= 1 && decimals < DIGITS_MAX);
    for (uint32_t i = 0; i < decimals; i++) {
        one *= 10;
    }
    json_put_u64(json, key, value / one);
    put(json, ".");
    put_digits(json, value % one, 10, decimals);
}

void json_put_seconds(struct json *json, const char *key, uint64_t us)
{
    json_put_fixed(json, key, us, 6);
}

void json_put_id(struct json *json, const char *key, int64_t id)
{
    put_entry(json, key);
    put(json, "\"0x");
    put_digits(json, (uint64_t)id, 16, 1);
    put(json, "\"");
}

void json_put_hex(struct json *json, const char *key, uint64_t value, uint32_t digits)
{
    ENSURE(digits >= 1 && digits <= 16);
    json_put_string(json, key);
    put_digits(json, value, 16, digits);
    json_string_end(json);
}

void json_put_bool(struct json *json, const char *key, bool value)
{
    put_entry(json, key);
    json_bool(json, value);
}

void json_put_flag(struct json *json, const char *key, bool value)
{
    if (value) {
        json_put_bool(json, key, true);
    }
}

void json_put_null(struct json *json, const char *key)
{
    put_entry(json, key);
    json_null(json);
}

void json_put_raw(struct json *json, const char *key, struct span raw)
{
    if (key != NULL || raw.len > 0) {
        put_entry(json, key);
        put_span(json, raw);
    }
}

void json_put_map(struct json *json, const char *key)
{
    put_entry(json, key);
    json_map_begin(json);
}

void json_put_list(struct json *json, const char *key)
{
    put_entry(json, key);
    json_list_begin(json);
}

void json_put_string(struct json *json, const char *key)
{
    put_entry(json, key);
    put(json, "\"");
}

void json_string_end(struct json *json)
{
    put(json, "\"");
}
