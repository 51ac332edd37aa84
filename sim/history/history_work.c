#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "sim/history/history_in.h"

/* history_work.c - the checker's scratch memory, sorting and numbering of values. */

#define HISTORY_BLOCK_BYTES_MAX (SIZE_MAX / 4)

struct history_block {
    alignas(16) struct history_block *next;
    size_t size;
};

void *history_get(struct history_work *work, uint64_t count, size_t size)
{
    struct history_block *block = NULL;
    size_t bytes = sizeof(*block) + (size_t)count * size;

    if (count <= HISTORY_BLOCK_BYTES_MAX / size) {
        block = mem_get_zero(work->mem, bytes);
    }
    if (block == NULL) {
        work->out_of_memory = true;
        return NULL;
    }
    block->next = work->blocks;
    block->size = bytes;
    work->blocks = block;
    return block + 1;
}

static void history_put(struct history_work *work, const void *at)
{
    struct history_block **link = &work->blocks;
    struct history_block *block;

    while (*link + 1 != at) {
        link = &(*link)->next;
    }
    block = *link;
    *link = block->next;
    mem_put(work->mem, block, block->size);
}

bool history_grow(struct history_work *work, void *array, uint32_t *capacity, uint64_t needed,
                  size_t size)
{
    uint64_t room_new = needed * 2 + 16;
    void *old;
    void *grown;

    if (needed <= *capacity) {
        return true;
    }
    grown = room_new <= UINT32_MAX ? history_get(work, room_new, size) : NULL;
    if (grown == NULL) {
        work->out_of_memory = true;
        return false;
    }
    memcpy(&old, array, sizeof(old));
    if (*capacity > 0) {
        memcpy(grown, old, *capacity * size);
        history_put(work, old);
    }
    memcpy(array, &grown, sizeof(grown));
    *capacity = (uint32_t)room_new;
    return true;
}

void history_release(struct history_work *work, const struct history_block *mark)
{
    while (work->blocks != mark) {
        struct history_block *block = work->blocks;

        work->blocks = block->next;
        mem_put(work->mem, block, block->size);
    }
}

/* Merge the sorted runs from[0, middle) and from[middle, end). */
static void history_merge(const struct history_pair *from, struct history_pair *to, uint32_t middle,
                          uint32_t end)
{
    for (uint32_t left = 0, right = middle, at = 0; at < end; at++) {
        bool take_left = right == end || (left < middle && from[left].key <= from[right].key);

        to[at] = take_left ? from[left++] : from[right++];
    }
}

bool history_sort(struct history_work *work, struct history_pair *pairs, uint32_t count)
{
    struct history_pair *from = pairs;
    struct history_pair *to = count > 1 ? history_get(work, count, sizeof(*to)) : pairs;

    if (to == NULL) {
        return false;
    }
    for (uint32_t width = 1; width < count; width *= 2) {
        struct history_pair *merged = to;

        for (uint32_t at = 0; at < count; at += 2 * width) {
            uint32_t left = count - at;

            history_merge(from + at, to + at, MIN(left, width), MIN(left, 2 * width));
        }
        to = from;
        from = merged;
    }
    if (from != pairs) {
        memcpy(pairs, from, count * sizeof(*pairs));
    }
    return true;
}

bool history_values_init(struct history_work *work, struct history_values *values,
                         uint64_t count_max)
{
    uint64_t capacity = 4;

    while (capacity <= count_max + count_max / 2) {
        capacity *= 2;
    }
    *values = (struct history_values){.mask = capacity - 1};
    values->slots = history_get(work, capacity, sizeof(struct history_pair));
    return values->slots != NULL;
}

static struct history_pair *history_values_slot(const struct history_values *values, int64_t value)
{
    uint64_t at = hash_u64((uint64_t)value, 0) & values->mask;

    while (values->slots[at].index != 0 && values->slots[at].key != value) {
        at = (at + 1) & values->mask;
    }
    return &values->slots[at];
}

uint32_t history_values_add(struct history_values *values, int64_t value)
{
    struct history_pair *slot = history_values_slot(values, value);

    if (slot->index == 0) {
        ENSURE(values->count < values->mask);
        slot->key = value;
        slot->index = ++values->count;
    }
    return slot->index - 1;
}

uint32_t history_values_find(const struct history_values *values, int64_t value)
{
    uint32_t index = history_values_slot(values, value)->index;

    return index == 0 ? HISTORY_NONE : index - 1;
}
