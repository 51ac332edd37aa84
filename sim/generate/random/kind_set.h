/* kind_set.h - a set of kinds of faults. It is an integer, so that constant tables can hold it. */
#ifndef SIM_GENERATE_RANDOM_KIND_SET_H
#define SIM_GENERATE_RANDOM_KIND_SET_H

#include <stdint.h>

/* The arenas and the slots of workers align to 8 bytes. */
__extension__ typedef unsigned __int128 kind_set [[gnu::aligned(8)]];

#define KINDS_MAX      128u
#define KINDS_EVERY    (~(kind_set)0)
#define KIND_BIT(kind) ((kind_set)1 << (kind))

static inline bool kind_set_has(kind_set set, uint32_t kind)
{
    return ((uint64_t)(kind < 64 ? set : set >> 64) >> kind % 64 & 1) != 0;
}

static inline kind_set kind_set_of(uint32_t kind)
{
    const kind_set bit = 1ull << kind % 64;

    return kind < 64 ? bit : bit << 64;
}

#endif
