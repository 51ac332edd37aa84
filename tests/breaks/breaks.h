/* breaks.h - the switches that tools/breaks.py inserts into copies of the sources.
 *
 * A "break" is a small mutation. A condition has two: `number` forces it to false and `number +
 * 1` to true. A statement has one, which skips it. At most one break is enabled at a time. A run
 * records every break that would have changed it. */
#ifndef TESTS_BREAKS_H
#define TESTS_BREAKS_H

enum {
    BREAKS_MAX = 1 << 18,
    BREAKS_NONE = BREAKS_MAX
};

extern unsigned breaks_on;            /* the one that is, or BREAKS_NONE */
extern unsigned char *breaks_reached; /* one byte a break */

static inline bool breaks_if(unsigned number, bool value)
{
    breaks_reached[number + !value] = 1;
    return (breaks_on & ~1u) == number ? (breaks_on & 1) != 0 : value;
}

static inline bool breaks_do(unsigned number)
{
    breaks_reached[number] = 1;
    return breaks_on != number;
}

#endif
