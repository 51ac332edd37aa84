#include "sim/search/guided/edges.h"

#include "sim/search/guided/edges_inline.h"

#include <string.h>

#if !defined(TERRARIUM_EDGES)

uint32_t edges_count(void)
{
    return 0;
}

const uint32_t *edges_counters(void)
{
    return NULL;
}

void edges_clear(void)
{
}

#else

uint32_t edges_last; /* derived from the block that ran last */

#if defined(EDGES_INLINE)

/* The linker defines these two for the section. */
extern uint32_t counters[] __asm__("__start_terrarium_edges");
extern uint32_t counters_end[] __asm__("__stop_terrarium_edges");

uint32_t edges_count(void)
{
    return (uint32_t)(((uintptr_t)counters_end - (uintptr_t)counters) / sizeof(uint32_t));
}

#else

#define EDGES_BITS 17u
static uint32_t counters[1u << EDGES_BITS];

uint32_t edges_count(void)
{
    return 1u << EDGES_BITS;
}

/* The address is relative, so that it does not depend on where the program is loaded. */
void edges_block(void) __asm__("__sanitizer_cov_trace_pc");
void edges_block(void)
{
    uint32_t offset = (uint32_t)((uintptr_t)__builtin_return_address(0) - (uintptr_t)counters);
    uint32_t block = offset * 0x9e3779b1u >> (32 - EDGES_BITS);

    counters[block ^ edges_last]++;
    edges_last = block >> 1;
}

#endif

const uint32_t *edges_counters(void)
{
    return counters;
}

void edges_clear(void)
{
    memset(counters, 0, edges_count() * sizeof(uint32_t));
    edges_last = 0;
}

#endif
