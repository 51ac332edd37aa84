/* mem.h - the allocator handle that every allocation takes.
 *
 * The caller passes the size when it frees a block, so allocators need no headers. A region
 * (mem_region.c) allocates inside one fixed address range, which a simulated world can copy and
 * restore. A heap (mem_heap.c) uses malloc or jemalloc; it serves the live server, and the
 * simulator under sanitizers. Both have a limit above which mem_get returns NULL. The limit counts
 * requested bytes without allocator overhead, so that a step does not depend on the allocator. */
#ifndef BASE_MEM_H
#define BASE_MEM_H

#include "base/names.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct mem {
    void *(*get)(struct mem *mem, size_t size);
    void (*put)(struct mem *mem, void *at, size_t size);
    uint64_t used_bytes;  /* requested and not yet freed */
    uint64_t limit_bytes; /* allocations fail above this; UINT64_MAX for no limit */
    uint64_t fail_at;     /* for tests: the nth allocation (from 1) fails; 0: none */
    uint64_t get_count;   /* number of allocations attempted */
    uint64_t refused;     /* number of allocations that returned NULL */
};

/* `size` bytes (> 0) aligned to 16, contents undefined; NULL past the limit. */
void *mem_get(struct mem *mem, size_t size);

/* Like mem_get, but filled with zeros. */
void *mem_get_zero(struct mem *mem, size_t size);

/* Free what mem_get(mem, size) returned; `at` NULL is allowed. */
void mem_put(struct mem *mem, void *at, size_t size);

/* Resize a block, like realloc; if `at` is NULL, the same as mem_get. On failure, returns NULL and
 * the old block stays valid. */
void *mem_grow(struct mem *mem, void *at, size_t size_old, size_t size_new);

/* Ensure capacity for one more item in an array of `count` items. `array` is the address of the
 * array pointer and *capacity is the capacity; new slots are zeroed. Returns false, with nothing
 * changed, when out of memory. */
bool mem_widen(struct mem *mem, void *array, uint32_t *capacity, uint32_t count, size_t item);
static inline bool mem_reserve(struct mem *mem, void *array, uint32_t *capacity, uint32_t count,
                               size_t item)
{
    return count < *capacity || mem_widen(mem, array, capacity, count, item);
}

/* -- malloc (or jemalloc, by link order) -- */
struct mem_heap {
    struct mem mem; /* must be first */
};
void mem_heap_init(struct mem_heap *heap, uint64_t limit_bytes);

/* -- an arena in a fixed address range: size classes with free lists, and a bump pointer --
 * All bookkeeping, including the struct, is inside [base, base+size). Saving the used prefix
 * (mem_region_used) and copying it back therefore restores everything, and raw pointers stay valid.
 * mem_region_init places a struct mem_region at the start of `base` (16-aligned). */
struct mem_region;
struct mem_region *mem_region_init(void *base, size_t size, uint8_t fill);
struct mem *mem_region_mem(struct mem_region *region);
/* Like mem_get for a region's `mem`, but does not write the `fill` pattern. For large blocks that
 * are written before they are read. */
void *mem_region_get_bare(struct mem *mem, size_t size);
/* The high-water mark: the number of bytes from `base` that were ever allocated. */
size_t mem_region_used(const struct mem_region *region);
/* Discard all allocations and overwrite the used bytes with `fill`, after a process crash. */
void mem_region_reset(struct mem_region *region, uint8_t fill);
/* Copy the used prefix to `image` (at least mem_region_used bytes), and back; `used` is its length
 * when it was saved. Unlike memcpy, this works with blocks that AddressSanitizer has poisoned. */
void mem_region_save(struct mem_region *region, void *image);
void mem_region_load(struct mem_region *region, const void *image, size_t used);

#endif
