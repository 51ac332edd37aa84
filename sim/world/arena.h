/* arena.h - the address space that one world lives in: a part for the world, one for each process.
 *
 *     base                world_bytes          + stride            + stride
 *     | region of the world | room, region of p0 | room, region of p1 | ...
 *
 * Arenas are mapped once, at fixed addresses where the system allows it, and used again by the next
 * world: opening one only resets the headers of its regions. Memory is filled when it is allocated,
 * so nothing of the previous world can be seen. */
#ifndef SIM_WORLD_ARENA_H
#define SIM_WORLD_ARENA_H

#include "base/mem.h"

struct arena;

/* Called when a process exceeds its memory limit; need not return. */
typedef void arena_exhausted(void *context);

/* A free arena with an empty world region; `elsewhere`: at the second base address. NULL when the
 * system gives no address space. */
struct arena *arena_open(bool elsewhere, uint64_t process_bytes, uint8_t fill);
/* Raise the limit of a process towards `process_bytes`, as far as the address space has room for so
 * many of them. Call it before arena_expect. Returns the new limit. */
uint64_t arena_raise(struct arena *arena, uint64_t process_bytes, uint32_t process_count);
/* Announce the number of processes, before adding the first. If the address space is too small for
 * them, it is divided equally. */
void arena_expect(struct arena *arena, uint32_t process_count);
void arena_close(struct arena *arena, uint32_t process_count);
struct mem *arena_world_mem(struct arena *arena);
/* The empty memory of process `index`; NULL when the address space is used up. */
struct mem *arena_add(struct arena *arena, uint32_t index, uint8_t fill, arena_exhausted *exhausted,
                      void *context);
/* Free everything in it and fill what was used: the process crashed. */
void arena_reset(struct arena *arena, uint32_t index, uint8_t fill);

/* Is `at` in the memory of process `index`? */
bool arena_owns(const struct arena *arena, uint32_t index, const void *at);

/* Copy the used parts. */
size_t arena_image_bytes(const struct arena *arena, uint32_t process_count);
void arena_save(struct arena *arena, uint32_t process_count, uint8_t *image);
void arena_load(struct arena *arena, uint32_t process_count, const uint8_t *image);

#endif
