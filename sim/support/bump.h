/* bump.h - a bump arena, whose blocks are all freed together: for scenarios, runs and guests.
 *
 * Memory comes from the C heap in chunks; freeing a single block only updates the byte count. A new
 * block is filled with a fixed byte, so nothing depends on earlier contents of the heap. Not for
 * simulated processes: their memory belongs to the world. */
#ifndef SIM_SUPPORT_BUMP_H
#define SIM_SUPPORT_BUMP_H

#include "base/mem.h"
#include "base/span.h"

struct bump_chunk;
struct bump {
    struct mem mem;            /* must be first; limit_bytes may be lowered */
    struct bump_chunk *chunks; /* newest first */
    struct bump_chunk *spare;  /* kept by bump_clear for reuse */
    size_t chunk_used;         /* bytes used in the newest chunk */
    uint8_t fill;              /* the byte that fills new blocks; may be changed at any time */
};

/* Initialise an empty arena with a limit of 1 GiB. */
void bump_init(struct bump *bump);
/* Free every block. Up to 64 MiB stay allocated, so that a loop need not call malloc again. */
void bump_clear(struct bump *bump);
void bump_drop(struct bump *bump);
/* Save all blocks, and restore them at the same addresses. bump_clear and bump_drop invalidate an
 * image. bump_save returns NULL when out of memory. */
struct bump_image;
struct bump_image *bump_save(const struct bump *bump);
void bump_load(struct bump *bump, const struct bump_image *image);
void bump_image_drop(struct bump_image *image); /* NULL is allowed */
/* A NUL-terminated copy of `span` (len excludes the NUL). Empty when memory ran out. */
struct span bump_copy(struct bump *bump, struct span span);

#endif
