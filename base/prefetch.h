/* prefetch.h - loads memory into the processor's caches before it is used. */
#ifndef BASE_PREFETCH_H
#define BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define PREFETCH_LINE_BYTES 64u
#define PREFETCH_MOST_BYTES 2048u /* during a longer copy, the processor looks ahead by itself */

/* It pays if other work follows, such as a checksum, before the bytes are used. */
static inline void prefetch_bytes(const uint8_t *at, size_t len)
{
    for (size_t done = 0; done < len && done < PREFETCH_MOST_BYTES; done += PREFETCH_LINE_BYTES) {
        __builtin_prefetch(at + done);
    }
}

#endif
