/* text.h - prints into a buffer of fixed size, without locale, printf or allocation.
 *
 * The text is always NUL-terminated. Output that does not fit is dropped, and `cut` is set. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/err.h"
#include "base/span.h"

struct text {
    char *at;
    size_t room; /* size of the buffer, including the terminating NUL */
    size_t len;
    bool cut;
};

void text_init(struct text *text, char *at, size_t capacity);
void text_str(struct text *text, const char *str);
void text_span(struct text *text, struct span span);
/* Escape bytes for display: printable ASCII as is, `\n`, `\t`, `\\`, `\"`, otherwise `\xHH`. */
void text_quoted(struct text *text, struct span span);
void text_char(struct text *text, char c);
void text_u64(struct text *text, uint64_t value);
void text_i64(struct text *text, int64_t value);
/* Lower case without leading zeros or prefix. */
void text_hex(struct text *text, uint64_t value);
/* Decimal, zero-padded to `width`; a minus sign counts towards the width, as in C's %0*d. */
void text_padded(struct text *text, int64_t value, uint32_t width);
/* Append like printf, so that a message is one string that a reader can search for. Supports %s,
 * %.*s, %c, %%, and %d, %u and %x with the modifiers l, ll and z (and so PRId64 and its kin). */
void text_format(struct text *text, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Parse all of `span`. ERR_FORMAT if it is empty or has an invalid digit, ERR_RANGE on overflow. */
enum err text_parse_u64(struct span span, uint64_t *value);
enum err text_parse_i64(struct span span, int64_t *value);
enum err text_parse_hex(struct span span, uint64_t *value);

/* Strip spaces and control characters from both ends, like Java's String.trim. */
struct span text_trim(struct span span);
/* The length of the well-formed UTF-8 character at the start of `text`; 0 if there is none. */
size_t text_utf8_size(struct span text);

/* Split "host:port" or "[host]:port"; both results point into `address`. Returns false if there is
 * no port; the whole address is then the host. */
bool text_split_address(struct span address, struct span *host, struct span *port);

#endif
