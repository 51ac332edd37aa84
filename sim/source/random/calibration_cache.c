/* An entry is the used part of a struct calibration. */
#include "sim/source/random/calibration_cache.h"

#include "sim/load/run_cache.h"

#include <stddef.h>

#define SLOTS 256u

static struct run_cache_entry entry_of(uint64_t key)
{
    return (struct run_cache_entry){.folder = "calibration", .slot = key % SLOTS, .key = key};
}

bool calibration_cache_load(uint64_t key, struct calibration *learned)
{
    const struct run_cache_entry entry = entry_of(key);
    struct mem_heap heap;
    struct bytes content;
    bool found;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&content, &heap.mem);
    found = run_cache_load(&entry, &content) && content.len <= sizeof(*learned);
    if (found) {
        memcpy(learned, content.at, content.len);
    }
    bytes_drop(&content);
    return found;
}

void calibration_cache_store(uint64_t key, const struct calibration *learned)
{
    const struct run_cache_entry entry = entry_of(key);
    const size_t len = learned == NULL ? 0
                                       : offsetof(struct calibration, kinds) +
                                             learned->kind_count * sizeof(struct event_kind);

    run_cache_store(&entry, span_make(learned, len));
}
