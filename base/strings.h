/* strings.h - small operations on strings: prefixes, suffixes, lists of names, and numbers. */
#ifndef BASE_STRINGS_H
#define BASE_STRINGS_H

#include "base/bytes.h"
#include "base/text.h"

/* A text is its own prefix and suffix. */
static inline bool span_begins_with(struct span text, struct span start)
{
    return text.len >= start.len && span_equal(span_make(text.at, start.len), start);
}

static inline bool span_ends_with(struct span text, struct span end)
{
    return end.len == 0 ||
           (text.len >= end.len && memcmp(text.at + text.len - end.len, end.at, end.len) == 0);
}

static inline bool span_has_prefix(struct span text, const char *prefix)
{
    return span_begins_with(text, span_text(prefix));
}

static inline bool span_has_suffix(struct span text, const char *suffix)
{
    return span_ends_with(text, span_text(suffix));
}

/* The text without its first `len` bytes, which it must have. */
static inline struct span span_after(struct span text, size_t len)
{
    return span_make(text.at + len, text.len - len);
}

/* Remove the prefix if the text has it. */
static inline bool span_cut_prefix(struct span *text, const char *prefix)
{
    if (!span_has_prefix(*text, prefix)) {
        return false;
    }
    *text = span_make(text->at + strlen(prefix), text->len - strlen(prefix));
    return true;
}

static inline bool span_contains(struct span text, const char *part)
{
    while (text.len > strlen(part) && !span_has_prefix(text, part)) {
        text = span_make(text.at + 1, text.len - 1);
    }
    return span_has_prefix(text, part);
}

/* `names` ends with NULL. */
static inline bool name_is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

/* For qsort of an array of strings. */
static inline int name_order(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* For use within one expression, as in puts(decimal_u64(7).at). */
struct decimal {
    char at[24];
};

static inline struct decimal decimal_u64(uint64_t value)
{
    struct decimal decimal;
    struct text text;

    text_init(&text, decimal.at, sizeof(decimal.at));
    text_u64(&text, value);
    return decimal;
}

static inline struct decimal decimal_i64(int64_t value)
{
    struct decimal decimal;
    struct text text;

    text_init(&text, decimal.at, sizeof(decimal.at));
    text_i64(&text, value);
    return decimal;
}

/* Append a C string, without its terminator. */
static inline void bytes_str(struct bytes *bytes, const char *string)
{
    bytes_raw(bytes, string, strlen(string));
}

#endif
