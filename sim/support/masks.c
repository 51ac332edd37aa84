#include "sim/support/masks.h"

#include "base/array.h"
#include "base/ascii.h"
#include "base/minmax.h"
#include "base/strings.h"

#include <stdlib.h>

/* Variables also have values such as "1" and "debug", whose masks would ruin every report. */
#define LONG_VALUE_BYTES 8u
#define PASSWORD_BYTES   3u
#define URL_ENDS         "\"<>`"

struct secret {
    const struct secret *next;
    size_t len;
    uint8_t at[];
};
static const struct secret *by_first_byte[256];

/* `word` has only lower-case letters. */
static bool begins_in_any_case(struct span text, const char *word)
{
    size_t at = 0;

    while (word[at] != 0 && at < text.len && (text.at[at] | 0x20) == word[at]) {
        at++;
    }
    return word[at] == 0;
}

/* The length of the text before its first blank, control character or one of the `ends`. */
static size_t length_before(struct span text, const char *ends)
{
    size_t len = 0;

    while (len < text.len && text.at[len] > ' ' && strchr(ends, text.at[len]) == NULL) {
        len++;
    }
    return len;
}

/* ---- URLs ---- */

/* As in "host:8080/users/a@b". */
static bool begins_with_port(struct span text)
{
    size_t len = 0;

    while (len < text.len && ascii_is_digit(text.at[len])) {
        len++;
    }
    return len > 0 && length_before(span_after(text, len), "/?#,;") == 0;
}

/* `rest` follows "://". A password often has a "/" or "@" that should have been escaped, and just
 * then a program prints the URL. Source: RFC 3986, 3.2.1. */
static struct span find_user_password(struct span rest)
{
    const size_t user_len = length_before(rest, URL_ENDS ":/[");
    size_t len;

    if (user_len == rest.len || rest.at[user_len] != ':') {
        return (struct span){0};
    }
    rest = span_after(rest, user_len + 1);
    len = length_before(rest, URL_ENDS "@");
    if (len == rest.len || rest.at[len] != '@' || begins_with_port(rest)) {
        return (struct span){0};
    }
    for (size_t at = len, end = len + length_before(span_after(rest, len), URL_ENDS "/?,");
         at < end; at++) {
        len = rest.at[at] == '@' ? at : len;
    }
    return span_make(rest.at, len);
}

/* `rest` follows the "?", "&" or ";" before a parameter, as the URLs of JDBC have them. */
static struct span find_password_parameter(struct span rest)
{
    const size_t len = strlen("password");

    if (!begins_in_any_case(rest, "password") || !span_has_prefix(span_after(rest, len), "=")) {
        return (struct span){0};
    }
    rest = span_after(rest, len + 1);
    return span_make(rest.at, length_before(rest, URL_ENDS "&;'"));
}

/* The password of which the start of `rest` is the sign; empty if there is none. */
static struct span find_url_password(struct span rest)
{
    struct span password = {0};

    if (rest.at[0] == ':' && span_has_prefix(rest, "://")) {
        password = find_user_password(span_after(rest, 3));
    } else if (rest.at[0] == '?' || rest.at[0] == '&' || rest.at[0] == ';') {
        password = find_password_parameter(span_after(rest, 1));
    }
    /* A mask and a placeholder only stand for one. */
    return span_is(password, MASKS_TEXT) || span_has_prefix(password, "{secret:") ? (struct span){0}
                                                                                  : password;
}

bool masks_url_has_password(struct span text)
{
    for (size_t at = 0; at < text.len; at++) {
        if (find_url_password(span_after(text, at)).len > 0) {
            return true;
        }
    }
    return false;
}

/* ---- declared values ---- */

static bool suggests_password(const char *name)
{
    static const char *const words[] = {"pass", "pw", "secret", "token", "key", "credential"};

    for (; *name != 0; name++) {
        for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
            if (begins_in_any_case(span_text(name), words[i])) {
                return true;
            }
        }
    }
    return false;
}

static bool add_if_long(struct span value, size_t least)
{
    struct secret *secret;

    if (value.len < least) {
        return true;
    }
    secret = malloc(sizeof(*secret) + value.len);
    if (secret == NULL) {
        return false;
    }
    secret->next = by_first_byte[value.at[0]];
    secret->len = value.len;
    memcpy(secret->at, value.at, value.len);
    by_first_byte[value.at[0]] = secret;
    return true;
}

/* A program may print the password of a URL without the rest. */
static bool add_line(struct span line, size_t least)
{
    for (size_t at = 0; at < line.len; at++) {
        if (!add_if_long(find_url_password(span_after(line, at)), PASSWORD_BYTES)) {
            return false;
        }
    }
    return add_if_long(line, least);
}

/* Reports quote single lines, so each line of a value is a secret. */
bool masks_add(const char *name, struct span value)
{
    struct span rest = text_trim(value);
    const bool is_one_line = rest.len == 0 || memchr(rest.at, '\n', rest.len) == NULL;
    const size_t least = is_one_line && suggests_password(name) ? PASSWORD_BYTES : LONG_VALUE_BYTES;

    while (rest.len > 0) {
        const uint8_t *end = memchr(rest.at, '\n', rest.len);
        const size_t len = end == NULL ? rest.len : (size_t)(end - rest.at);

        if (!add_line(text_trim(span_make(rest.at, len)), least)) {
            return false;
        }
        rest = span_after(rest, MIN(len + 1, rest.len));
    }
    return true;
}

static bool has_word_byte(struct span text, size_t at)
{
    return at < text.len && (ascii_is_letter(text.at[at]) || ascii_is_digit(text.at[at]));
}

/* Of the longest value at that place, or 0. A short one may be a part of a word by chance. */
static size_t value_length(struct span text, size_t at)
{
    size_t longest = 0;

    for (const struct secret *it = by_first_byte[text.at[at]]; it != NULL; it = it->next) {
        const bool in_word =
            (at > 0 && has_word_byte(text, at - 1)) || has_word_byte(text, at + it->len);

        if (it->len <= text.len - at && memcmp(text.at + at, it->at, it->len) == 0 &&
            (it->len >= LONG_VALUE_BYTES || !in_word)) {
            longest = MAX(longest, it->len);
        }
    }
    return longest;
}

/* ---- masking ---- */

/* Call it with `at` from 0 upwards. `password` is the last one of a URL so far, which begins after
 * its sign. Returns how far the secrets that cover `at` reach, or 0. */
static size_t find_end(struct span text, size_t at, struct span *password)
{
    const size_t value_len = value_length(text, at);
    size_t end = value_len == 0 ? 0 : at + value_len;

    if (password->len == 0 || text.at + at >= password->at + password->len) {
        *password = find_url_password(span_after(text, at));
    } else if (text.at + at >= password->at) {
        end = MAX(end, (size_t)(password->at - text.at) + password->len);
    }
    return end;
}

bool masks_next(struct masks_scan *scan, struct span *plain)
{
    const size_t from = scan->at;
    size_t end = 0;

    while (scan->at < scan->text.len &&
           (end = find_end(scan->text, scan->at, &scan->password)) == 0) {
        scan->at++;
    }
    *plain = scan->at == from ? (struct span){0} : span_make(scan->text.at + from, scan->at - from);
    for (; scan->at < end; scan->at++) { /* secrets that overlap get one mask */
        const size_t further = find_end(scan->text, scan->at, &scan->password);

        end = MAX(end, further);
    }
    return end > 0;
}

bool masks_are_needed(struct span text)
{
    return masks_next(&(struct masks_scan){.text = text}, &(struct span){0});
}

void masks_put_text(struct text *out, struct span text,
                    void (*put_plain)(struct text *out, struct span plain))
{
    struct masks_scan scan = {.text = text};
    struct span plain;

    while (masks_next(&scan, &plain)) {
        put_plain(out, plain);
        text_str(out, MASKS_TEXT);
    }
    put_plain(out, plain);
}

void masks_put_bytes(struct bytes *out, struct span text)
{
    struct masks_scan scan = {.text = text};
    struct span plain;

    while (masks_next(&scan, &plain)) {
        bytes_raw(out, plain.at, plain.len);
        bytes_str(out, MASKS_TEXT);
    }
    bytes_raw(out, plain.at, plain.len);
}
