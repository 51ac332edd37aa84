/* pipe_value.c - the reader of pipe_value.h. */
#include "sim/pipe/pipe_in.h"

#include "base/utf8.h"

/* ---- lists and objects ---- */

static bool fail(struct pipe_reader *reader, const char *wrong)
{
    reader->in.wrong = wrong;
    return false;
}

static inline struct pipe_value from_json(const struct json_value *json)
{
    return (struct pipe_value){
        .kind = (enum pipe_kind)json->kind, .escaped = json->escaped, .text = json->text};
}

static bool take_json(struct pipe_reader *reader, struct pipe_value *value)
{
    struct json_reader in = {.at = value->text.at, .end = value->text.at + value->text.len};
    struct json_value json;
    struct json_value more;

    if (!json_next_item(&in, &json) || json_next_item(&in, &more) || in.wrong != NULL) {
        return fail(reader, "a value of type 'j' is not one JSON value of at most 64 levels");
    }
    *value = from_json(&json);
    return true;
}

static inline bool take_binary(struct pipe_reader *reader, struct pipe_value *value)
{
    const uint8_t *at = reader->in.at;
    size_t left = (size_t)(reader->in.end - at);
    enum pipe_kind kind = PIPE_IS_STRING;
    size_t head = 5;
    size_t len = left < head ? 0 : pipe_length(at + 1);

    switch (left == 0 ? 's' : at[0]) {
    case 't':
    case 'f':
        *value = (struct pipe_value){.kind = PIPE_IS_WORD,
                                     .text = span_text(at[0] == 't' ? "true" : "false")};
        reader->in.at++;
        return true;
    case 'i':
        kind = PIPE_IS_NUMBER;
        head = 1;
        len = sizeof(int64_t);
        break;
    case 's':
    case 'j':
        break;
    case 'b':
        kind = PIPE_IS_BYTES;
        break;
    case 'o':
        kind = PIPE_IS_MAP;
        break;
    case 'l':
        kind = PIPE_IS_LIST;
        break;
    default:
        return fail(reader, "the type of a value is none of i, t, f, s, b, j, o and l");
    }
    if (left < head || left - head < len) {
        return fail(reader, "a value is longer than the object or list that contains it");
    }
    *value = (struct pipe_value){.kind = kind, .binary = true, .text = span_make(at + head, len)};
    reader->in.at = at + head + len;
    return at[0] != 'j' || take_json(reader, value);
}

void pipe_open(struct pipe_reader *reader, const struct pipe_value *value)
{
    reader->binary = value->binary;
    if (value->kind == PIPE_IS_LINE) {
        json_open_line(&reader->in, value->text);
        return;
    }
    reader->in =
        (struct json_reader){.at = value->text.at, .end = value->text.at + value->text.len};
    if (value->kind != PIPE_IS_LIST && value->kind != PIPE_IS_MAP) {
        reader->in.wrong = "expected a list or an object";
    }
}

bool pipe_next_member(struct pipe_reader *reader, struct span *name, struct pipe_value *value)
{
    struct json_reader *in = &reader->in;
    struct json_value json;

    if (reader->binary) {
        if (in->at == in->end || in->wrong != NULL) {
            return false;
        }
        if (in->at[0] >= in->end - in->at) {
            return fail(reader, "a name is longer than the object that contains it");
        }
        *name = span_make(in->at + 1, in->at[0]);
        in->at += 1 + name->len;
        return take_binary(reader, value);
    }
    if (!json_next_member(in, name, &json)) {
        return false;
    }
    if (memchr(name->at, '\\', name->len) != NULL) {
        (void)pipe_decode_text(&(struct pipe_value){.escaped = true, .text = *name}, name);
    }
    *value = from_json(&json);
    return true;
}

bool pipe_next_item(struct pipe_reader *reader, struct pipe_value *value)
{
    struct json_value json;

    if (reader->binary) {
        return reader->in.at != reader->in.end && reader->in.wrong == NULL &&
               take_binary(reader, value);
    }
    if (!json_next_item(&reader->in, &json)) {
        return false;
    }
    *value = from_json(&json);
    return true;
}

/* ---- text ---- */

#define REPLACEMENT 0xfffdu

void pipe_release(void)
{
    if (pipe_only.decoded.chunks != NULL) {
        bump_clear(&pipe_only.decoded);
    }
}

static uint8_t *get_room(size_t size)
{
    uint8_t *buffer = mem_get(&pipe_only.decoded.mem, size + 1);

    ENSURE(buffer != NULL); /* a response is much smaller than the limit of the arena */
    return buffer;
}

/* The value of \uXXXX at offset `at`, or UINT32_MAX. */
static inline uint32_t unit_at(struct span text, size_t at)
{
    uint32_t unit = 0;

    if (text.len - at < 6 || text.at[at] != '\\' || text.at[at + 1] != 'u') {
        return UINT32_MAX;
    }
    for (size_t i = at + 2; i < at + 6; i++) {
        uint32_t digit = (uint32_t)text.at[i] - '0';
        uint32_t letter = ((uint32_t)text.at[i] | 0x20) - 'a';

        if (digit > 9 && letter > 5) {
            return UINT32_MAX;
        }
        unit = unit << 4 | (digit > 9 ? letter + 10 : digit);
    }
    return unit;
}

/* Decode the escape sequence at offset `at`. Returns its length, or 0 if it is invalid. */
static size_t take_escape(struct span text, size_t at, uint32_t *code)
{
    static const char letters[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    uint32_t low;

    *code = unit_at(text, at);
    if (*code == UINT32_MAX) {
        const char *found =
            at + 1 == text.len ? NULL : memchr(letters, text.at[at + 1], sizeof(letters) - 1);

        *code = found == NULL ? '\\' : (uint8_t)meanings[found - letters];
        return found == NULL ? 0 : 2;
    }
    if (*code >> 11 != 0xd800 >> 11) {
        return 6;
    }
    low = unit_at(text, at + 6);
    if (*code >= 0xdc00 || low >> 10 != 0xdc00 >> 10) {
        *code = REPLACEMENT;
        return 6;
    }
    *code = 0x10000 + ((*code & 0x3ff) << 10 | (low & 0x3ff));
    return 12;
}

static inline bool is_ascii(struct span text)
{
    uint8_t all = 0;

    for (size_t i = 0; i < text.len; i++) {
        all |= text.at[i];
    }
    return all < 0x80;
}

static bool convert_text(struct span from, bool escaped, struct span *text)
{
    uint8_t *to = get_room(3 * from.len);
    size_t len = 0;
    bool valid = true;

    for (size_t at = 0; at < from.len;) {
        uint32_t code = REPLACEMENT;
        size_t size;

        if (escaped && from.at[at] == '\\') {
            size = take_escape(from, at, &code);
            valid = valid && size > 0;
        } else {
            size = from.at[at] < 0x80 ? 1 : text_utf8_size(span_make(from.at + at, from.len - at));
            if (size > 0) {
                memcpy(to + len, from.at + at, size);
                len += size;
                at += size;
                continue;
            }
        }
        len += utf8_encode(code, to + len);
        at += size == 0 ? 1 : size;
    }
    *text = span_make(to, len);
    return valid;
}

bool pipe_decode_text(const struct pipe_value *value, struct span *text)
{
    if (value->binary && value->kind == PIPE_IS_NUMBER) {
        struct text digits;
        int64_t number = 0;

        (void)pipe_decode_number(value, &number);
        text_init(&digits, (char *)get_room(24), 24);
        text_i64(&digits, number);
        *text = span_make(digits.at, digits.len);
        return true;
    }
    if (!value->escaped && is_ascii(value->text)) {
        *text = value->text;
        return true;
    }
    return convert_text(value->text, value->escaped, text);
}

bool pipe_decode_bytes(const struct pipe_value *value, struct span *bytes)
{
    const struct span from = value->text;
    uint8_t *to;
    size_t len = 0;

    if (value->kind == PIPE_IS_BYTES) {
        *bytes = from;
        return true;
    }
    to = get_room(from.len);
    for (size_t at = 0; at < from.len;) {
        uint32_t code = from.at[at];
        size_t size = 1;

        if (code == '\\' && value->escaped) {
            size = take_escape(from, at, &code);
        } else if (code >= 0x80) {
            bool latin1 = code >> 1 == 0xc2 >> 1 && at + 1 < from.len && from.at[at + 1] >> 6 == 2;

            size = latin1 ? 2 : 0;
            code = latin1 ? (code & 3) << 6 | (from.at[at + 1] & 0x3fu) : 0;
        }
        if (size == 0 || code > 0xff) {
            return false;
        }
        to[len++] = (uint8_t)code;
        at += size;
    }
    *bytes = span_make(to, len);
    return true;
}

struct span pipe_shorten(struct span text, size_t len_max)
{
    if (text.len > len_max) {
        text.len = len_max;
        while (text.len > 0 && text.at[text.len] >> 6 == 2) {
            text.len--;
        }
    }
    return text;
}

/* ---- numbers and words ---- */

bool pipe_decode_number(const struct pipe_value *value, int64_t *number)
{
    if (value->kind == PIPE_IS_NUMBER && value->binary) {
        memcpy(number, value->text.at, sizeof(*number));
        return true;
    }
    return (value->kind == PIPE_IS_NUMBER || value->kind == PIPE_IS_STRING) &&
           json_number(
               &(struct json_value){.kind = (enum json_kind)value->kind, .text = value->text},
               number);
}

bool pipe_decode_integer(const struct pipe_value *value, int64_t *number)
{
    if (pipe_decode_number(value, number)) {
        return true;
    }
    if ((value->kind != PIPE_IS_WORD && value->kind != PIPE_IS_STRING) ||
        (!span_is(value->text, "true") && !span_is(value->text, "false"))) {
        return false;
    }
    *number = span_is(value->text, "true");
    return true;
}

bool pipe_is_null(const struct pipe_value *value)
{
    return value->kind == PIPE_IS_WORD && span_is(value->text, "null");
}

bool pipe_is_empty(const struct pipe_value *value)
{
    bool nested = value->kind == PIPE_IS_LIST || value->kind == PIPE_IS_MAP;

    return (nested && !value->binary ? text_trim(value->text) : value->text).len == 0;
}

struct span pipe_raw(const struct pipe_value *value)
{
    bool bare =
        value->kind == PIPE_IS_NUMBER || value->kind == PIPE_IS_WORD || value->kind == PIPE_IS_LINE;

    ENSURE(!value->binary);
    return bare ? value->text : span_make(value->text.at - 1, value->text.len + 2);
}

/* ---- error messages ---- */

/* Write a value that is not opened. Only the start of a long one can be shown. */
static void copy_leaf(struct pipe_writer *writer, const struct pipe_value *value)
{
    struct span start = pipe_shorten(value->text, PIPE_WHY_MAX);
    int64_t number = 0;

    if (!value->binary) {
        pipe_write_json(writer, pipe_shorten(pipe_raw(value), PIPE_WHY_MAX));
    } else if (value->kind == PIPE_IS_STRING) {
        pipe_write_text(writer, start);
    } else if (value->kind == PIPE_IS_BYTES) {
        pipe_write_bytes(writer, start);
    } else if (pipe_decode_number(value, &number)) {
        pipe_write_number(writer, number);
    } else {
        pipe_write_json(writer, span_text(value->kind == PIPE_IS_LIST ? "[...]" : "{...}"));
    }
}

static void copy_value(struct pipe_writer *writer, struct pipe_value value)
{
    struct pipe_reader open[PIPE_DEPTH_MAX];
    struct span name;

    do {
        if (value.binary && (value.kind == PIPE_IS_LIST || value.kind == PIPE_IS_MAP) &&
            writer->depth < PIPE_DEPTH_MAX) {
            pipe_open(&open[writer->depth], &value);
            pipe_write_open(writer, value.kind == PIPE_IS_LIST);
        } else {
            copy_leaf(writer, &value);
        }
        while (writer->depth > 0) {
            bool list = writer->open[writer->depth - 1].list;

            if (list && pipe_next_item(&open[writer->depth - 1], &value)) {
                break;
            }
            if (!list && pipe_next_member(&open[writer->depth - 1], &name, &value)) {
                pipe_write_name(writer, name);
                break;
            }
            pipe_write_close(writer);
        }
    } while (writer->depth > 0 && writer->out.len < PIPE_WHY_MAX && !writer->out.failed);
}

void pipe_show(struct text *text, const struct pipe_value *value)
{
    struct pipe_writer writer = {.binary = false};

    bytes_init(&writer.out, &pipe_only.heap.mem);
    copy_value(&writer, *value);
    for (size_t i = 0; i < writer.out.len && !text->cut; i++) {
        if (writer.out.at[i] == '"' || writer.out.at[i] == '\\') {
            text_char(text, (char)writer.out.at[i]);
        } else {
            text_quoted(text, span_make(writer.out.at + i, 1));
        }
    }
    bytes_drop(&writer.out);
}

void pipe_show_text(struct text *text, struct span decoded)
{
    for (size_t at = 0, size; at < decoded.len && !text->cut; at += size) {
        const struct span rest = span_make(decoded.at + at, decoded.len - at);
        /* Terminals also act on U+0080 to U+009F. */
        bool control = rest.at[0] < ' ' || rest.at[0] == 0x7f ||
                       (rest.len > 1 && rest.at[0] == 0xc2 && rest.at[1] < 0xa0);

        size = text_utf8_size(rest);
        if (size == 0 || size >= text->room - text->len) {
            return;
        }
        (control ? text_quoted : text_span)(text, span_make(rest.at, size));
    }
}

/* ---- JSON messages ---- */

static size_t skip_digits(struct span text, size_t at)
{
    size_t from = at;

    while (at < text.len && text.at[at] >= '0' && text.at[at] <= '9') {
        at++;
    }
    return at == from ? SIZE_MAX - 1 : at; /* past every end, so that the caller fails */
}

static bool is_number(struct span text)
{
    size_t first = text.at[0] == '-' ? 1 : 0;
    size_t at = first < text.len && text.at[first] == '0' ? first + 1 : skip_digits(text, first);

    if (at < text.len && text.at[at] == '.') {
        at = skip_digits(text, at + 1);
    }
    if (at < text.len && (text.at[at] == 'e' || text.at[at] == 'E')) {
        bool sign = at + 1 < text.len && (text.at[at + 1] == '+' || text.at[at + 1] == '-');

        at = skip_digits(text, at + (sign ? 2 : 1));
    }
    return at == text.len;
}

static bool is_string(struct span escaped)
{
    size_t size = 1;
    uint32_t code;

    for (size_t at = 0; size > 0 && at < escaped.len; at += size) {
        uint8_t byte = escaped.at[at];

        size = byte == '\\'  ? take_escape(escaped, at, &code)
               : byte < ' '  ? 0
               : byte < 0x80 ? 1
                             : text_utf8_size(span_make(escaped.at + at, escaped.len - at));
    }
    return size > 0;
}

bool pipe_is_json(struct span text)
{
    struct json_reader open[JSON_DEPTH_MAX + 1];
    bool maps[JSON_DEPTH_MAX + 1];
    uint32_t depth = 0;
    uint32_t roots = 0;

    if (text.len == 0 || memchr(text.at, '\n', text.len) != NULL ||
        memchr(text.at, '\r', text.len) != NULL) {
        return false;
    }
    open[0] = (struct json_reader){.at = text.at, .end = text.at + text.len};
    maps[0] = false;
    for (;;) {
        struct json_value value;
        struct span key = {0};

        if (!(maps[depth] ? json_next_member(&open[depth], &key, &value)
                          : json_next_item(&open[depth], &value))) {
            if (open[depth].wrong != NULL || depth == 0) {
                return open[depth].wrong == NULL && roots == 1;
            }
            depth--;
            continue;
        }
        roots += depth == 0 ? 1 : 0;
        if (!is_string(key) || (value.kind == JSON_STRING && !is_string(value.text)) ||
            (value.kind == JSON_NUMBER && !is_number(value.text))) {
            return false;
        }
        if (value.kind == JSON_LIST || value.kind == JSON_MAP) {
            depth++; /* the reader rejects more than JSON_DEPTH_MAX levels */
            maps[depth] = value.kind == JSON_MAP;
            json_open(&open[depth], &value);
        }
    }
}
