/* terrarium_memory.c - the protocol client's allocator. Its memory is freed all at once, because a
 * process has no destructor. */
#include "client/terrarium_state.h"

#include <stdlib.h>

/* Header of each block; its size keeps blocks aligned to 16. */
struct memory_block {
    struct list link;
};
static_assert(sizeof(struct memory_block) % 16 == 0, "blocks are aligned to 16");

static struct terrarium *memory_client(struct mem *mem)
{
    return (struct terrarium *)(void *)((char *)mem - offsetof(struct terrarium, mem));
}

static void *memory_get(struct mem *mem, size_t size)
{
    struct memory_block *block = malloc(sizeof *block + size);

    if (block == NULL) {
        return NULL;
    }
    list_push(&memory_client(mem)->blocks, &block->link);
    return block + 1;
}

static void memory_put(struct mem *mem, void *at, size_t size)
{
    struct memory_block *block = (struct memory_block *)at - 1;

    (void)mem;
    (void)size;
    list_take(&block->link);
    free(block);
}

void terrarium_memory_init(struct terrarium *client)
{
    list_init(&client->blocks);
    client->mem = (struct mem){.get = memory_get, .put = memory_put, .limit_bytes = UINT64_MAX};
}

void terrarium_memory_drop(struct terrarium *client)
{
    struct list *at = client->blocks.next;

    while (at != &client->blocks) {
        struct memory_block *block = LIST_ITEM(at, struct memory_block, link);

        at = at->next;
        free(block);
    }
    list_init(&client->blocks);
}
