#include "protocol/sasl/sasl_directives.h"

#include "base/strings.h"
#include "base/text.h"

struct cursor {
    struct span text;
    size_t at;
};

static bool cursor_sees(const struct cursor *cursor, const char *bytes)
{
    return cursor->at < cursor->text.len && cursor->text.at[cursor->at] != 0 &&
           strchr(bytes, cursor->text.at[cursor->at]) != NULL;
}

static void cursor_skip(struct cursor *cursor, const char *bytes)
{
    while (cursor_sees(cursor, bytes)) {
        cursor->at++;
    }
}

static struct span cursor_until(struct cursor *cursor, const char *ends)
{
    size_t from = cursor->at;

    while (cursor->at < cursor->text.len && !cursor_sees(cursor, ends)) {
        cursor->at++;
    }
    return span_make(cursor->text.at + from, cursor->at - from);
}

/* Returns false if the closing quote is missing. */
static bool cursor_quoted(struct cursor *cursor, struct bytes *buffer)
{
    for (cursor->at++; cursor->at < cursor->text.len; cursor->at++) {
        if (cursor_sees(cursor, "\"")) {
            cursor->at++;
            return true;
        }
        if (cursor_sees(cursor, "\\") && cursor->at + 1 < cursor->text.len) {
            cursor->at++;
        }
        bytes_u8(buffer, cursor->text.at[cursor->at]);
    }
    return false;
}

static struct span *directives_find(struct directives *directives, struct span name)
{
#define X(field, word)               \
    if (directives_is(name, word)) { \
        return &directives->field;   \
    }
    DIRECTIVE_MAP(X)
#undef X
    return NULL;
}

static const char *directives_take(struct cursor *cursor, struct bytes *buffer,
                                   struct directives *directives)
{
    struct span name = cursor_until(cursor, "=, \t\r\n");
    struct span *slot = directives_find(directives, name);
    struct span value;
    size_t from = buffer->len;

    cursor_skip(cursor, " \t\r\n");
    if (name.len == 0 || !cursor_sees(cursor, "=")) {
        return "the token is not a list of name=value";
    }
    cursor->at++;
    cursor_skip(cursor, " \t\r\n");
    if (!cursor_sees(cursor, "\"")) {
        value = cursor_until(cursor, ", \t\r\n");
    } else if (cursor_quoted(cursor, buffer)) {
        value = span_make(buffer->at + from, buffer->len - from);
    } else {
        return "a closing quote is missing";
    }
    cursor_skip(cursor, " \t\r\n");
    if (cursor->at < cursor->text.len && !cursor_sees(cursor, ",")) {
        return "a comma is missing";
    }
    if (slot == &directives->realm && slot->at != NULL) {
        directives->more_realms = true;
    } else if (slot != NULL && slot->at != NULL) {
        return "a directive occurs twice";
    } else if (slot != NULL) {
        *slot = value;
    }
    return NULL;
}

const char *directives_parse(struct span token, struct bytes *buffer, struct directives *directives)
{
    struct cursor cursor = {.text = token};
    const char *why = NULL;

    *directives = (struct directives){.more_realms = false};
    if (!bytes_reserve(buffer, token.len + 1)) { /* so that the values never move */
        return "out of memory";
    }
    cursor_skip(&cursor, ", \t\r\n");
    while (why == NULL && cursor.at < token.len) {
        why = directives_take(&cursor, buffer, directives);
        cursor_skip(&cursor, ", \t\r\n");
    }
    return why;
}

void directives_put_word(struct bytes *out, const char *name, struct span value)
{
    if (out->len > 0) {
        bytes_u8(out, ',');
    }
    bytes_str(out, name);
    bytes_u8(out, '=');
    bytes_raw(out, value.at, value.len);
}

void directives_put_quoted(struct bytes *out, const char *name, struct span value)
{
    directives_put_word(out, name, span_text("\""));
    for (size_t i = 0; i < value.len; i++) {
        if (value.at[i] == '"' || value.at[i] == '\\' || value.at[i] < ' ' || value.at[i] == 0x7f) {
            bytes_u8(out, '\\');
        }
        bytes_u8(out, value.at[i]);
    }
    bytes_u8(out, '"');
}

bool directives_is(struct span value, const char *word)
{
    if (value.len != strlen(word)) {
        return false;
    }
    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.at[i];

        if ((c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) != word[i]) {
            return false;
        }
    }
    return true;
}

bool directives_lists(struct span list, const char *word)
{
    struct cursor cursor = {.text = list};

    while (cursor.at < list.len) {
        if (directives_is(text_trim(cursor_until(&cursor, ",")), word)) {
            return true;
        }
        cursor_skip(&cursor, ",");
    }
    return false;
}
