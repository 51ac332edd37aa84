/* json_read.c - the reader of json.h. */
#include "base/json.h"

#include "base/encoding.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

static bool fail(struct json_reader *in, const char *wrong)
{
    in->wrong = in->wrong == NULL ? wrong : in->wrong;
    return false;
}

static inline void skip_blanks(struct json_reader *in)
{
    while (in->at < in->end && *in->at <= ' ' &&
           (*in->at == ' ' || *in->at == '\t' || *in->at == '\r' || *in->at == '\n')) {
        in->at++;
    }
}

/* Search eight bytes at once: the top bit is set in each byte that equals `byte`. Only the first
 * match is reliable: the borrow of the subtraction may set bits after it. */
static inline uint64_t word_equal(uint64_t word, uint8_t byte)
{
    const uint64_t ones = 0x0101010101010101u;
    uint64_t zero_where_equal = word ^ ones * byte;

    return (zero_where_equal - ones) & ~zero_where_equal & ones << 7;
}

/* The first quote or backslash; in->end if there is none. */
static inline const uint8_t *string_stop(const struct json_reader *in, const uint8_t *at)
{
#ifdef __SSE2__
    while (in->end - at >= 16) {
        __m128i bytes = _mm_loadu_si128((const __m128i *)(const void *)at);
        __m128i found = _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')),
                                     _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
        int bits = _mm_movemask_epi8(found);

        if (bits != 0) {
            return at + __builtin_ctz((unsigned int)bits);
        }
        at += 16;
    }
#endif
    while (in->end - at >= 8) {
        uint64_t word;
        uint64_t found;

        memcpy(&word, at, sizeof(word));
        found = word_equal(word, '"') | word_equal(word, '\\');
        if (found != 0) {
            return at + __builtin_ctzll(found) / 8;
        }
        at += 8;
    }
    while (at < in->end && *at != '"' && *at != '\\') {
        at++;
    }
    return at;
}

/* Read a string, after its opening quote. */
static inline bool take_string(struct json_reader *in, struct span *text, bool *escaped)
{
    const uint8_t *start = in->at;
    const uint8_t *at = string_stop(in, start);

    *escaped = false;
    while (at < in->end && *at == '\\') {
        *escaped = true;
        at = in->end - at < 2 ? in->end : string_stop(in, at + 2);
    }
    if (at >= in->end) {
        return fail(in, "unterminated string");
    }
    *text = span_make(start, (size_t)(at - start));
    in->at = at + 1;
    return true;
}

/* Skip a list or map, after its opening bracket, up to the one that closes it. */
static bool take_nested(struct json_reader *in, struct span *text)
{
    static const bool counts[256] = {
        ['"'] = true, ['{'] = true, ['['] = true, ['}'] = true, [']'] = true};
    const uint8_t *start = in->at;
    uint8_t closing[JSON_DEPTH_MAX];
    uint32_t depth = 1;

    closing[0] = start[-1] == '{' ? '}' : ']';
    while (in->at < in->end) {
        uint8_t byte = *in->at++;

        if (!counts[byte]) {
            continue;
        }
        if (byte == '"') {
            struct span string;
            bool escaped;

            if (!take_string(in, &string, &escaped)) {
                return false;
            }
        } else if (byte == '{' || byte == '[') {
            if (depth == JSON_DEPTH_MAX) {
                return fail(in, "the JSON is nested too deeply");
            }
            closing[depth++] = byte == '{' ? '}' : ']';
        } else {
            if (byte != closing[--depth]) {
                return fail(in, "mismatched closing bracket");
            }
            if (depth == 0) {
                *text = span_make(start, (size_t)(in->at - 1 - start));
                return true;
            }
        }
    }
    return fail(in, "missing closing bracket");
}

/* Characters of numbers and words. */
static const bool is_plain[256] = {
    ['0'] = true, ['1'] = true, ['2'] = true, ['3'] = true, ['4'] = true, ['5'] = true,
    ['6'] = true, ['7'] = true, ['8'] = true, ['9'] = true, ['-'] = true, ['+'] = true,
    ['.'] = true, ['E'] = true, ['a'] = true, ['b'] = true, ['c'] = true, ['d'] = true,
    ['e'] = true, ['f'] = true, ['g'] = true, ['h'] = true, ['i'] = true, ['j'] = true,
    ['k'] = true, ['l'] = true, ['m'] = true, ['n'] = true, ['o'] = true, ['p'] = true,
    ['q'] = true, ['r'] = true, ['s'] = true, ['t'] = true, ['u'] = true, ['v'] = true,
    ['w'] = true, ['x'] = true, ['y'] = true, ['z'] = true};

static bool take_plain(struct json_reader *in, struct json_value *value)
{
    const uint8_t *start = in->at;
    const uint8_t *at = start;

    while (at < in->end && is_plain[*at]) {
        at++;
    }
    in->at = at;
    value->text = span_make(start, (size_t)(in->at - start));
    if (value->text.len == 0) {
        return fail(in, "expected a value");
    }
    value->kind = *start <= '9' ? JSON_NUMBER : JSON_WORD;
    if (value->kind == JSON_WORD && !span_is(value->text, "true") &&
        !span_is(value->text, "false") && !span_is(value->text, "null")) {
        in->at = start;
        return fail(in, "expected a value");
    }
    return true;
}

static inline bool take_value(struct json_reader *in, struct json_value *value)
{
    skip_blanks(in);
    value->escaped = false;
    if (in->at == in->end) {
        return fail(in, "expected a value");
    }
    switch (*in->at) {
    case '"':
        in->at++;
        value->kind = JSON_STRING;
        return take_string(in, &value->text, &value->escaped);
    case '{':
    case '[':
        value->kind = *in->at == '{' ? JSON_MAP : JSON_LIST;
        in->at++;
        return take_nested(in, &value->text);
    default:
        return take_plain(in, value);
    }
}

static inline bool is_at_end(struct json_reader *in)
{
    skip_blanks(in);
    if (!in->whole) {
        return in->at == in->end;
    }
    if (in->at == in->end) {
        (void)fail(in, "missing } at the end of the object");
        return true;
    }
    if (*in->at != '}') {
        return false;
    }
    in->at++;
    in->whole = false;
    skip_blanks(in);
    if (in->at < in->end) {
        (void)fail(in, "unexpected text after the object");
    }
    return true;
}

/* Skip the comma before the next member or item; false at the end. */
static inline bool take_next(struct json_reader *in)
{
    if (in->wrong != NULL || is_at_end(in)) {
        return false;
    }
    if (in->started) {
        if (*in->at != ',') {
            return fail(in, "expected a comma");
        }
        in->at++;
        skip_blanks(in);
    }
    in->started = true;
    return true;
}

void json_open_line(struct json_reader *in, struct span line)
{
    *in = (struct json_reader){.at = line.at, .end = line.at + line.len, .whole = true};
    skip_blanks(in);
    if (in->at == in->end || *in->at != '{') {
        (void)fail(in, "expected { at the start of an object");
        return;
    }
    in->at++;
}

void json_open(struct json_reader *in, const struct json_value *value)
{
    *in = (struct json_reader){.at = value->text.at, .end = value->text.at + value->text.len};
    if (value->kind != JSON_LIST && value->kind != JSON_MAP) {
        (void)fail(in, "expected a list or an object");
    }
}

bool json_next_member(struct json_reader *in, struct span *key, struct json_value *value)
{
    bool escaped;

    if (!take_next(in)) {
        return false;
    }
    if (in->at == in->end || *in->at != '"') {
        return fail(in, "expected a member name in quotes");
    }
    in->at++;
    if (!take_string(in, key, &escaped)) {
        return false;
    }
    skip_blanks(in);
    if (in->at == in->end || *in->at != ':') {
        return fail(in, "expected a colon");
    }
    in->at++;
    return take_value(in, value);
}

bool json_next_item(struct json_reader *in, struct json_value *value)
{
    return take_next(in) && take_value(in, value);
}

uint32_t json_column(const struct json_reader *in, struct span line)
{
    return in->at < line.at || in->at > line.at + line.len ? 1 : (uint32_t)(in->at - line.at) + 1;
}

/* ---- values ---- */

/* Convert eight digits at once: neighbours are combined into numbers of two, four and eight digits.
 * False: not all are digits. */
static inline bool eight_digits(const uint8_t *at, uint64_t *value)
{
    uint64_t word;

    memcpy(&word, at, sizeof(word));
    if ((word & 0xf0f0f0f0f0f0f0f0u) != 0x3030303030303030u ||
        ((word + 0x0606060606060606u) & 0xf0f0f0f0f0f0f0f0u) != 0x3030303030303030u) {
        return false;
    }
    word = (word & 0x0f0f0f0f0f0f0f0fu) * 2561 >> 8;
    word = (word & 0x00ff00ff00ff00ffu) * 6553601 >> 16;
    *value = (word & 0x0000ffff0000ffffu) * 42949672960001u >> 32;
    return true;
}

/* Up to 16 digits, which cannot overflow; text_parse handles longer numbers. */
static inline bool short_number(struct span text, int64_t *number)
{
    bool minus = text.len > 0 && text.at[0] == '-';
    size_t i = minus ? 1 : 0;
    uint64_t value = 0;

    if (text.len - i - 1 >= 16) {
        return false;
    }
    if (text.len - i >= 8) {
        if (!eight_digits(text.at + i, &value)) {
            return false;
        }
        i += 8;
    }
    for (; i < text.len; i++) {
        uint32_t digit = (uint32_t)text.at[i] - '0';

        if (digit > 9) {
            return false;
        }
        value = value * 10 + digit;
    }
    *number = minus ? -(int64_t)value : (int64_t)value;
    return true;
}

static inline bool short_hex(struct span text, int64_t *number)
{
    uint64_t value = 0;

    if (text.len - 1 >= 16) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        uint32_t digit = (uint32_t)text.at[i] - '0';

        if (digit > 9) {
            digit = (uint32_t)text.at[i] - 'a';
            if (digit > 5) {
                return false;
            }
            digit += 10;
        }
        value = value << 4 | digit;
    }
    *number = (int64_t)value;
    return true;
}

bool json_number(const struct json_value *value, int64_t *number)
{
    struct span text = value->text;
    uint64_t hex;

    if (value->kind == JSON_STRING && text.len > 2 && text.at[0] == '0' && text.at[1] == 'x') {
        text = span_make(text.at + 2, text.len - 2);
        if (short_hex(text, number)) {
            return true;
        }
        if (text_parse_hex(text, &hex) != ERR_OK) {
            return false;
        }
        *number = (int64_t)hex;
        return true;
    }
    return (value->kind == JSON_NUMBER || value->kind == JSON_STRING) &&
           (short_number(text, number) || text_parse_i64(text, number) == ERR_OK);
}

bool json_unescape(struct span text, struct bytes *out)
{
    static const char letters[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";

    for (size_t at = 0; at < text.len; at++) {
        const char *found;
        uint64_t code;

        if (text.at[at] != '\\') {
            bytes_u8(out, text.at[at]);
            continue;
        }
        if (++at == text.len) {
            return false;
        }
        if (text.at[at] == 'u') {
            if (text.len - at < 5 ||
                text_parse_hex(span_make(text.at + at + 1, 4), &code) != ERR_OK) {
                return false;
            }
            encoding_put(out, (uint32_t)code);
            at += 4;
            continue;
        }
        found = text.at[at] == 0 ? NULL : strchr(letters, text.at[at]);
        if (found == NULL) {
            return false;
        }
        bytes_u8(out, (uint8_t)meanings[found - letters]);
    }
    return true;
}

struct json_value json_member(const struct json_value *object, const char *name)
{
    struct json_reader in;
    struct json_value value;
    struct span key;

    json_open(&in, object);
    while (object->text.len > 0 && json_next_member(&in, &key, &value)) {
        if (span_is(key, name)) {
            return value;
        }
    }
    return (struct json_value){.text = span_text("")};
}

bool json_is_true(const struct json_value *object, const char *name)
{
    return span_is(json_member(object, name).text, "true");
}

bool json_find(struct span object, const char *key, struct span *value)
{
    struct json_reader in;
    struct json_value found;
    struct span name;

    *value = span_make(NULL, 0);
    json_open_line(&in, object);
    while (json_next_member(&in, &name, &found)) {
        if (span_is(name, key)) {
            if (found.kind == JSON_LIST || found.kind == JSON_MAP) {
                return false;
            }
            *value = found.text;
        }
    }
    return in.wrong == NULL;
}
