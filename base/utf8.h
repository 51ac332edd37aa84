/* utf8.h - encodes and decodes single characters of UTF-8. Source: RFC 3629. */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include "base/span.h"

constexpr size_t UTF8_BYTES_MAX = 4;

/* Whether the byte can only stand inside a character, so that a text must not be cut before it. */
static inline bool utf8_continues(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Write the character `code`, which is at most 0x10ffff, and return its size. */
size_t utf8_encode(uint32_t code, uint8_t *to);

/* Read the character at the start of `text`, and return its size. Returns 0 and leaves *code
 * unchanged if the text is empty, or begins with a malformed or overlong form or a surrogate. */
size_t utf8_decode(struct span text, uint32_t *code);

bool utf8_is_valid(struct span text);

/* How many bytes of a malformed start of `text` Java replaces with one U+FFFD: the longest prefix
 * of a valid sequence, and at least one. An encoded surrogate (ED A0 80) counts as one sequence.
 * Source: java.lang.String.decodeUTF8_UTF16. */
size_t utf8_malformed_size(struct span text);

#endif
