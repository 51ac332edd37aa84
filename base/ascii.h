/* ascii.h - classes of ASCII characters. Unlike <ctype.h>, they do not depend on the locale. */
#ifndef BASE_ASCII_H
#define BASE_ASCII_H

#include "base/span.h"

static inline bool ascii_is_digit(uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

/* False at and after the end of the text. */
static inline bool ascii_is_digit_at(struct span text, size_t at)
{
    return at < text.len && ascii_is_digit(text.at[at]);
}

/* A space or a tab. */
static inline bool ascii_is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

static inline uint8_t ascii_lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : byte;
}

static inline bool ascii_is_letter(uint8_t byte)
{
    return ascii_lower(byte) >= 'a' && ascii_lower(byte) <= 'z';
}

/* The value of a hexadecimal digit in either case; 16 for any other byte. */
static inline uint32_t ascii_digit_value(uint8_t byte)
{
    if (ascii_is_digit(byte)) {
        return (uint32_t)(byte - '0');
    }
    byte = ascii_lower(byte);
    return byte >= 'a' && byte <= 'f' ? (uint32_t)(byte - 'a') + 10 : 16;
}

#endif
