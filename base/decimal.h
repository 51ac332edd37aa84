/* decimal.h - a number as a string, for use within one expression: puts(decimal_u64(7).at). */
#ifndef BASE_DECIMAL_H
#define BASE_DECIMAL_H

#include "base/text.h"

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

#endif
