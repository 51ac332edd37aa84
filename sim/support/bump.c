#include "sim/support/bump.h"

#include "base/minmax.h"
#include "sim/support/pages.h"

#include <stdlib.h>
#include <string.h>

/* AddressSanitizer would take a chunk for one object, and miss each overflow within it. */
#ifdef TERRARIUM_ASAN
#include <sanitizer/asan_interface.h>
#define BUMP_GAP_BYTES 32u
#else
#define BUMP_GAP_BYTES                        0u
#define ASAN_POISON_MEMORY_REGION(at, size)   ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(at, size) ((void)0)
#endif

#define BUMP_CHUNK_BYTES 65536u /* size of the first chunk; each further one doubles */
/* The size at which doubling stops. jemalloc returns blocks of 8 MiB or more to the kernel as soon
 * as they are freed, so the next run would fault their pages in again. */
#define BUMP_CHUNK_BYTES_MAX (4u << 20)
#define BUMP_HUGE_BYTES      (2u << 20)
#define BUMP_LIMIT_BYTES     (1ull << 30)
#define BUMP_SPARE_BYTES_MAX (64u << 20) /* kept by bump_clear for reuse */

struct bump_chunk {
    struct bump_chunk *next;
    size_t size; /* of the payload */
};

static uint8_t *bump_payload(struct bump_chunk *chunk)
{
    return (uint8_t *)chunk + 16;
}

/* Remove the first spare chunk with enough room from the list of spare ones; NULL if there is
 * none. */
static struct bump_chunk *bump_spare_take(struct bump *bump, size_t rounded)
{
    struct bump_chunk **link = &bump->spare;
    struct bump_chunk *chunk;

    while (*link != NULL && (*link)->size < rounded) {
        link = &(*link)->next;
    }
    chunk = *link;
    if (chunk != NULL) {
        *link = chunk->next;
    }
    return chunk;
}

/* Request huge pages for large chunks. Otherwise a run that needs much memory spends a third of its
 * time in page faults. */
static struct bump_chunk *bump_chunk_get(const struct bump *bump, size_t rounded)
{
    size_t size = BUMP_CHUNK_BYTES;
    size_t align = 16;
    struct bump_chunk *chunk;

    if (bump->chunks != NULL && bump->chunks->size + 16 >= BUMP_CHUNK_BYTES) {
        size = bump->chunks->size + 16 < BUMP_CHUNK_BYTES_MAX / 2 ? (bump->chunks->size + 16) * 2
                                                                  : BUMP_CHUNK_BYTES_MAX;
    }
    size = MAX(rounded + 16, size);
    if (size >= BUMP_HUGE_BYTES) {
        align = BUMP_HUGE_BYTES;
        size = (size + align - 1) / align * align;
    }
    chunk = aligned_alloc(align, size);
    if (chunk != NULL && align == BUMP_HUGE_BYTES) {
        pages_enlarge(chunk, size);
    }
    if (chunk != NULL) {
        chunk->size = size - 16;
    }
    return chunk;
}

static void *bump_get(struct mem *mem, size_t size)
{
    struct bump *bump = (struct bump *)(void *)mem;
    size_t rounded = (size + BUMP_GAP_BYTES + 15) & ~(size_t)15;
    void *at;

    if (rounded < size) {
        return NULL;
    }
    if (bump->chunks == NULL || bump->chunks->size - bump->chunk_used < rounded) {
        struct bump_chunk *chunk = bump_spare_take(bump, rounded);

        if (chunk == NULL) {
            chunk = bump_chunk_get(bump, rounded);
        }
        if (chunk == NULL) {
            return NULL;
        }
        ASAN_POISON_MEMORY_REGION(bump_payload(chunk), chunk->size);
        chunk->next = bump->chunks;
        bump->chunks = chunk;
        bump->chunk_used = 0;
    }
    at = bump_payload(bump->chunks) + bump->chunk_used;
    bump->chunk_used += rounded;
    ASAN_UNPOISON_MEMORY_REGION(at, rounded);
    memset(at, bump->fill, rounded);
    ASAN_POISON_MEMORY_REGION((uint8_t *)at + size, rounded - size);
    return at;
}

/* Nothing to do: mem_put has already updated the byte count. */
static void bump_put(struct mem *mem, void *at, size_t size)
{
    (void)mem;
    (void)at;
    (void)size;
}

void bump_init(struct bump *bump)
{
    *bump = (struct bump){
        .mem = {.get = bump_get, .put = bump_put, .limit_bytes = BUMP_LIMIT_BYTES},
    };
}

/* Free the chunks of a list, except for the first ones, up to a total of `keep` bytes. Returns the
 * list of kept chunks. */
static struct bump_chunk *bump_keep(struct bump_chunk *chunk, size_t keep)
{
    struct bump_chunk *kept = NULL;

    while (chunk != NULL) {
        struct bump_chunk *next = chunk->next;

        if (chunk->size <= keep) {
            keep -= chunk->size;
            chunk->next = kept;
            kept = chunk;
        } else {
            free(chunk);
        }
        chunk = next;
    }
    return kept;
}

static void bump_empty(struct bump *bump, size_t keep)
{
    struct bump_chunk **end = &bump->chunks;

    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = bump->spare;
    bump->spare = bump_keep(bump->chunks, keep);
    bump->chunks = NULL;
    bump->chunk_used = 0;
    bump->mem.used_bytes = 0;
    bump->mem.refused = 0;
}

void bump_clear(struct bump *bump)
{
    bump_empty(bump, BUMP_SPARE_BYTES_MAX);
}

void bump_drop(struct bump *bump)
{
    bump_empty(bump, 0);
}

struct span bump_copy(struct bump *bump, struct span span)
{
    uint8_t *at = mem_get(&bump->mem, span.len + 1);

    if (at == NULL) {
        return (struct span){0};
    }
    if (span.len > 0) {
        memcpy(at, span.at, span.len);
    }
    at[span.len] = 0;
    return span_make(at, span.len);
}

/* ---- saving and restoring ---- */

/* The header of a saved chunk; the chunk's contents follow it. */
struct bump_saved {
    struct bump_chunk *chunk;
    size_t used;
};
struct bump_image {
    struct bump bump;
    size_t len;
    alignas(16) uint8_t bytes[]; /* of each chunk, newest first */
};

/* Includes the chunk's header, and is rounded up. */
static size_t bump_used(const struct bump *bump, const struct bump_chunk *chunk)
{
    return sizeof(*chunk) + (chunk == bump->chunks ? bump->chunk_used : chunk->size);
}

struct bump_image *bump_save(const struct bump *bump)
{
    struct bump_image *image;
    size_t len = 0;

    for (const struct bump_chunk *chunk = bump->chunks; chunk != NULL; chunk = chunk->next) {
        len += sizeof(struct bump_saved) + bump_used(bump, chunk);
    }
    image = aligned_alloc(16, (sizeof(*image) + len + 15) & ~(size_t)15);
    if (image == NULL) {
        return NULL;
    }
    image->bump = *bump;
    image->len = 0;
    for (struct bump_chunk *chunk = bump->chunks; chunk != NULL; chunk = chunk->next) {
        struct bump_saved saved = {.chunk = chunk, .used = bump_used(bump, chunk)};

        ASAN_UNPOISON_MEMORY_REGION(chunk, saved.used);
        memcpy(image->bytes + image->len, &saved, sizeof(saved));
        memcpy(image->bytes + image->len + sizeof(saved), chunk, saved.used);
        image->len += sizeof(saved) + saved.used;
    }
    return image;
}

static void bump_remove(struct bump_chunk **link, const struct bump_chunk *chunk)
{
    while (*link != NULL && *link != chunk) {
        link = &(*link)->next;
    }
    if (*link != NULL) {
        *link = chunk->next;
    }
}

void bump_load(struct bump *bump, const struct bump_image *image)
{
    struct bump_chunk **end = &bump->chunks;
    struct bump_chunk *others;
    struct bump_saved saved;

    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = bump->spare;
    others = bump->chunks;
    for (size_t at = 0; at < image->len; at += sizeof(saved) + saved.used) {
        memcpy(&saved, image->bytes + at, sizeof(saved));
        bump_remove(&others, saved.chunk);
    }
    for (size_t at = 0; at < image->len; at += sizeof(saved) + saved.used) {
        memcpy(&saved, image->bytes + at, sizeof(saved));
        ASAN_UNPOISON_MEMORY_REGION(saved.chunk, saved.used);
        memcpy(saved.chunk, image->bytes + at + sizeof(saved), saved.used);
    }
    *bump = image->bump;
    bump->spare = others; /* chunks allocated after the save */
}

void bump_image_drop(struct bump_image *image)
{
    free(image);
}
