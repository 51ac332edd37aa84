#include "tests/protocol/help_rows.h"

#include "protocol/wire/wire_jute.h"
#include "tree/code.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

/* ---- words ---- */

static uint8_t hex_digit(char c)
{
    const char *digits = "0123456789abcdef";
    const char *found = c == 0 ? NULL : strchr(digits, c);

    ck_assert_msg(found != NULL, "no hexadecimal digit: %c", c);
    return (uint8_t)(found - digits);
}

/* Read one word from *at on, with its text in *buffer. */
static struct row_word word_read(const char **at, uint8_t **buffer)
{
    struct row_word word = {.text = {.at = *buffer}};
    bool quoted = false;
    const char *c = *at;

    for (; *c != 0 && (quoted || *c != ' '); c++) {
        if (*c == '"') {
            quoted = !quoted;
            word.quoted = true;
        } else if (quoted && c[0] == '\\' && c[1] == 'x') {
            **buffer = (uint8_t)(hex_digit(c[2]) << 4 | hex_digit(c[3]));
            (*buffer)++;
            c += 3;
        } else {
            c += quoted && *c == '\\' ? 1 : 0;
            **buffer = (uint8_t)*c;
            (*buffer)++;
        }
    }
    word.text.len = (size_t)(*buffer - word.text.at);
    *at = c;
    return word;
}

bool row_read(const char *line, struct row *row)
{
    const char *end = NULL;
    const char *at = line;
    uint8_t *buffer = row->room;
    char *behind;

    if (line[0] != 'c' || line[1] < '0' || line[1] > '9') {
        return false;
    }
    for (const char *found = line; (found = strstr(found, " = ")) != NULL; found++) {
        end = found;
    }
    row->answer = end == NULL ? NULL : end + 3;
    row->conn = (uint32_t)strtoul(line + 1, &behind, 10);
    row->count = 0;
    for (at = behind; *at != 0 && at != end;) {
        if (*at == ' ') {
            at++;
            continue;
        }
        ck_assert_uint_lt(row->count, ROW_WORDS);
        row->words[row->count++] = word_read(&at, &buffer);
        ck_assert(buffer <= row->room + ROW_ROOM);
    }
    return row->count > 0;
}

bool row_is(const struct row *row, const char *op)
{
    return span_is(row->words[0].text, op);
}

static bool key_of(const struct row_word *word, const char *key, struct span *value)
{
    size_t len = strlen(key);

    if (word->quoted || word->text.len <= len || memcmp(word->text.at, key, len) != 0 ||
        word->text.at[len] != '=') {
        return false;
    }
    *value = span_make(word->text.at + len + 1, word->text.len - len - 1);
    return true;
}

static bool is_key(const struct row_word *word)
{
    size_t len = 0;

    while (len < word->text.len && word->text.at[len] >= 'a' && word->text.at[len] <= 'z') {
        len++;
    }
    return !word->quoted && len > 0 && len < word->text.len && word->text.at[len] == '=';
}

/* The words of one op: of a row after its op, or of a part of a multi. */
struct words {
    const struct row_word *at;
    uint32_t count;
    int64_t base;
};

static struct span words_text(struct words words, const char *key)
{
    struct span value = wire_null();

    for (uint32_t i = 0; i < words.count; i++) {
        if (key_of(&words.at[i], key, &value)) {
            return value;
        }
    }
    return wire_null();
}

static int64_t words_number(struct words words, const char *key, int64_t usual)
{
    struct span text = words_text(words, key);
    int64_t number = usual;

    if (!wire_is_null(text)) {
        ck_assert_int_eq(text_parse_i64(text, &number), ERR_OK);
    }
    return number;
}

static bool words_has(struct words words, const char *word)
{
    for (uint32_t i = 0; i < words.count; i++) {
        if (!words.at[i].quoted && span_is(words.at[i].text, word)) {
            return true;
        }
    }
    return false;
}

/* The n-th word without a key; NULL when there are fewer. */
static const struct row_word *words_plain(struct words words, uint32_t nth)
{
    for (uint32_t i = 0; i < words.count; i++) {
        if (is_key(&words.at[i])) {
            continue;
        }
        if (nth == 0) {
            return &words.at[i];
        }
        nth--;
    }
    return NULL;
}

static struct words words_of(const struct row *row)
{
    return (struct words){.at = row->words + 1, .count = row->count - 1, .base = row->base};
}

int64_t row_number(const struct row *row, const char *key, int64_t usual)
{
    return words_number(words_of(row), key, usual);
}

struct span row_text(const struct row *row, const char *key)
{
    return words_text(words_of(row), key);
}

bool row_has(const struct row *row, const char *word)
{
    return words_has(words_of(row), word);
}

void row_hex(struct span word, struct bytes *out)
{
    for (size_t i = 0; i + 1 < word.len; i += 2) {
        bytes_u8(out,
                 (uint8_t)(hex_digit((char)word.at[i]) << 4 | hex_digit((char)word.at[i + 1])));
    }
}

/* ---- requests ---- */

int32_t row_op(struct span name)
{
    int64_t number;

#define X(symbol, code, text)    \
    if (span_is(name, (text))) { \
        return (code);           \
    }
    ZK_OP_MAP(X)
#undef X
    return text_parse_i64(name, &number) == ERR_OK ? (int32_t)number : INT32_MIN;
}

int32_t row_xid(int32_t op, int32_t xid)
{
    switch (op) {
    case OP_PING:
        return -2;
    case OP_AUTH:
        return -4;
    case OP_SET_WATCHES:
    case OP_SET_WATCHES2:
        return -8;
    default:
        return xid;
    }
}

/* Write the n-th plain word as a string that may be null. */
static void put_word(struct words words, uint32_t nth, struct bytes *out)
{
    const struct row_word *word = words_plain(words, nth);

    if (word == NULL || (!word->quoted && span_is(word->text, "null"))) {
        bytes_buffer_null(out);
    } else {
        bytes_buffer(out, word->text);
    }
}

/* The same for data, where `x1000` stands for so many bytes; without the word, empty data. */
static void put_data(struct words words, uint32_t nth, struct bytes *out)
{
    const struct row_word *word = words_plain(words, nth);
    int64_t count;

    if (word == NULL) {
        bytes_buffer(out, wire_empty());
    } else if (!word->quoted && word->text.len > 1 && word->text.at[0] == 'x' &&
               text_parse_i64(span_make(word->text.at + 1, word->text.len - 1), &count) == ERR_OK) {
        bytes_i32(out, (int32_t)count);
        bytes_fill(out, 'x', (size_t)count);
    } else {
        put_word(words, nth, out);
    }
}

static int32_t perms_of(struct span text)
{
    int64_t number;
    int32_t perms = 0;

    if (text_parse_i64(text, &number) == ERR_OK && (text.at[0] == '9' || text.len > 1)) {
        return (int32_t)number;
    }
    for (size_t i = 0; i < text.len; i++) {
        perms |= text.at[i] == 'r' ? PERM_READ : 0;
        perms |= text.at[i] == 'w' ? PERM_WRITE : 0;
        perms |= text.at[i] == 'c' ? PERM_CREATE : 0;
        perms |= text.at[i] == 'd' ? PERM_DELETE : 0;
        perms |= text.at[i] == 'a' ? PERM_ADMIN : 0;
    }
    return perms;
}

static void put_nullable(struct span text, struct bytes *out)
{
    if (span_is(text, "null")) {
        bytes_buffer_null(out);
    } else {
        bytes_buffer(out, text);
    }
}

static void put_acl_item(struct span item, struct bytes *out)
{
    size_t first = 0;
    size_t last = item.len;

    while (item.at[first] != ':') {
        first++;
    }
    while (item.at[last - 1] != ':') {
        last--;
    }
    bytes_i32(out, perms_of(span_make(item.at + last, item.len - last)));
    put_nullable(span_make(item.at, first), out);
    put_nullable(span_make(item.at + first + 1, last - first - 2), out);
}

static bool next_of(struct span *rest, struct span *item)
{
    size_t len = 0;

    while (len < rest->len && rest->at[len] != ',') {
        len++;
    }
    *item = span_make(rest->at, len);
    len += len < rest->len ? 1 : 0;
    if (len > 0) {
        *rest = span_make(rest->at + len, rest->len - len);
    }
    return item->len > 0;
}

static void put_acl(struct span text, struct bytes *out)
{
    struct span item;
    size_t mark;
    uint32_t count = 0;

    if (span_is(text, "null")) {
        bytes_i32(out, -1);
        return;
    }
    mark = wire_vector_begin(out);
    while (next_of(&text, &item)) {
        put_acl_item(item, out);
        count++;
    }
    wire_vector_end(out, mark, count);
}

static void put_create(int32_t op, struct words words, struct bytes *out)
{
    struct span acl = words_text(words, "acl");
    int32_t mode = MODE_PERSISTENT;

    if (op == OP_CREATE_CONTAINER || op == OP_CREATE_TTL) {
        mode = op == OP_CREATE_TTL ? MODE_PERSISTENT_TTL : MODE_CONTAINER;
    }
    put_word(words, 0, out);
    put_data(words, 1, out);
    put_acl(wire_is_null(acl) ? span_text("world:anyone:cdrwa") : acl, out);
    bytes_i32(out, (int32_t)words_number(words, "flags", mode));
    if (op == OP_CREATE_TTL) {
        bytes_i64(out, words_number(words, "ttl", -1));
    }
}

static void put_watches(int32_t op, struct words words, int64_t base, struct bytes *out)
{
    static const char *const lists[] = {"data", "exist", "child", "persistent", "recursive"};

    bytes_i64(out, base + words_number(words, "zxid", 0));
    for (uint32_t i = 0; i < (op == OP_SET_WATCHES2 ? 5u : 3u); i++) {
        struct span rest = words_text(words, lists[i]);
        struct span path;
        size_t mark = wire_vector_begin(out);
        uint32_t count = 0;

        while (next_of(&rest, &path)) {
            bytes_buffer(out, path);
            count++;
        }
        wire_vector_end(out, mark, count);
    }
}

static void put_optional(struct words words, const char *key, struct bytes *out)
{
    struct span text = words_text(words, key);

    if (wire_is_null(text)) {
        bytes_buffer_null(out);
    } else {
        bytes_buffer(out, text);
    }
}

static void put_record(int32_t op, struct words words, struct bytes *out)
{
    switch (op) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        put_create(op, words, out);
        return;
    case OP_DELETE:
    case OP_CHECK:
        put_word(words, 0, out);
        bytes_i32(out, (int32_t)words_number(words, "version", -1));
        return;
    case OP_EXISTS:
    case OP_GET_DATA:
    case OP_GET_CHILDREN:
    case OP_GET_CHILDREN2:
        put_word(words, 0, out);
        bytes_bool(out, words_has(words, "watch"));
        return;
    case OP_SET_DATA:
        put_word(words, 0, out);
        put_data(words, 1, out);
        bytes_i32(out, (int32_t)words_number(words, "version", -1));
        return;
    case OP_SET_ACL:
        put_word(words, 0, out);
        put_acl(words_plain(words, 1)->text, out);
        bytes_i32(out, (int32_t)words_number(words, "version", -1));
        return;
    case OP_GET_ACL:
    case OP_SYNC:
    case OP_GET_EPHEMERALS:
    case OP_GET_ALL_CHILDREN_NUMBER:
    case OP_SASL:
        put_word(words, 0, out);
        return;
    case OP_ADD_WATCH:
        put_word(words, 0, out);
        bytes_i32(out, (int32_t)words_number(words, "mode", 0));
        return;
    case OP_CHECK_WATCHES:
    case OP_REMOVE_WATCHES:
        put_word(words, 0, out);
        bytes_i32(out, (int32_t)words_number(words, "type", 3));
        return;
    case OP_AUTH:
        bytes_i32(out, 0);
        put_word(words, 0, out);
        put_word(words, 1, out);
        return;
    case OP_SET_WATCHES:
    case OP_SET_WATCHES2:
        put_watches(op, words, words.base, out);
        return;
    case OP_RECONFIG:
        put_optional(words, "joining", out);
        put_optional(words, "leaving", out);
        put_optional(words, "members", out);
        bytes_i64(out, words_number(words, "version", -1));
        return;
    default:
        return;
    }
}

static void put_multi_header(int32_t type, bool done, struct bytes *out)
{
    bytes_i32(out, type);
    bytes_bool(out, done);
    bytes_i32(out, -1);
}

static bool is_mark(const struct row_word *word)
{
    return !word->quoted && span_is(word->text, ";");
}

void row_record(const struct row *row, struct bytes *out)
{
    int32_t op = row_op(row->words[0].text);
    struct words words = words_of(row);

    if (op != OP_MULTI && op != OP_MULTI_READ) {
        put_record(op, words, out);
        return;
    }
    while (words.count > 0) {
        struct words part = {.at = words.at};
        int32_t type = row_op(part.at[0].text);

        while (part.count < words.count && !is_mark(&words.at[part.count])) {
            part.count++;
        }
        put_multi_header(type, false, out);
        put_record(type, (struct words){.at = part.at + 1, .count = part.count - 1}, out);
        part.count += part.count < words.count ? 1 : 0;
        words = (struct words){.at = words.at + part.count, .count = words.count - part.count};
    }
    put_multi_header(-1, true, out);
}
