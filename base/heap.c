/* heap.c - four children per node: half the depth of a binary heap, and siblings are adjacent in
 * memory. */
#include "base/heap.h"

#include "base/ensure.h"

#define HEAP_WAYS       4u
#define HEAP_ROOM_FIRST 16u
#define HEAP_ROOM_MAX   0x80000000u

void heap_init(struct heap *heap, struct mem *mem)
{
    *heap = (struct heap){.mem = mem};
}

void heap_drop(struct heap *heap)
{
    if (heap->at != NULL) {
        mem_put(heap->mem, heap->at, (size_t)heap->room * sizeof(*heap->at));
    }
    *heap = (struct heap){.mem = heap->mem};
}

__extension__ typedef unsigned __int128 heap_wide;

/* (due, tie) as one number, so that a comparison has no branch to mispredict. */
static inline heap_wide heap_key(const struct heap_item *item)
{
    return (heap_wide)item->due << 64 | item->tie;
}

static inline bool heap_before(const struct heap_item *a, const struct heap_item *b)
{
    return heap_key(a) < heap_key(b);
}

static bool heap_widen(struct heap *heap)
{
    uint32_t capacity = heap->room == 0 ? HEAP_ROOM_FIRST : heap->room * 2;
    struct heap_item *at;

    if (heap->room == HEAP_ROOM_MAX) {
        return false;
    }
    at = mem_grow(heap->mem, heap->at, (size_t)heap->room * sizeof(*at),
                  (size_t)capacity * sizeof(*at));
    if (at == NULL) {
        return false;
    }
    heap->at = at;
    heap->room = capacity;
    return true;
}

/* Sift `item` up, starting at the empty slot `hole`. */
static inline void heap_rise(struct heap *heap, uint32_t hole, struct heap_item item)
{
    struct heap_item *at = heap->at;

    while (hole > 0) {
        uint32_t parent = (hole - 1) / HEAP_WAYS;

        if (!heap_before(&item, &at[parent])) {
            break;
        }
        at[hole] = at[parent];
        hole = parent;
    }
    at[hole] = item;
}

/* The index of the least of at[first .. first + HEAP_WAYS). */
static inline uint64_t heap_least_of_four(const struct heap_item *at, uint64_t first)
{
    uint64_t left = first + (heap_before(&at[first + 1], &at[first]) ? 1 : 0);
    uint64_t right = first + 2 + (heap_before(&at[first + 3], &at[first + 2]) ? 1 : 0);

    return heap_before(&at[right], &at[left]) ? right : left;
}

/* The index of a node's least child; it may have fewer than four. `child` (< end) is the first. */
static inline uint64_t heap_least(const struct heap_item *at, uint64_t child, uint64_t end)
{
    uint64_t least = child;

    if (child + HEAP_WAYS <= end) {
        return heap_least_of_four(at, child);
    }
    for (uint64_t other = child + 1; other < end; other++) {
        least = heap_before(&at[other], &at[least]) ? other : least;
    }
    return least;
}

/* Sift `item` down from the empty slot at the root. A newly scheduled item is usually due soon, so
 * it rarely sinks far. */
[[gnu::always_inline]] static inline void heap_fill(struct heap *heap, struct heap_item item)
{
    struct heap_item *at = heap->at;
    uint64_t end = heap->count + 1;
    uint64_t hole = 0;

    for (uint64_t child = 1; child < end; child = hole * HEAP_WAYS + 1) {
        uint64_t least = heap_least(at, child, end);

        if (heap_before(&item, &at[least])) {
            break;
        }
        at[hole] = at[least];
        hole = least;
    }
    at[hole] = item;
}

enum err heap_push_words(struct heap *heap, uint64_t due, uint64_t tie, uint64_t payload)
{
    struct heap_item item = {.due = due, .tie = tie, .payload = payload};

    if (heap->hole) {
        heap->hole = false;
        heap_fill(heap, item);
    } else if (heap->count == heap->room && !heap_widen(heap)) {
        return ERR_MEMORY;
    } else {
        heap_rise(heap, heap->count, item);
    }
    heap->count++;
    return ERR_OK;
}

/* Fill the empty root with the last item: move the least child up until the hole is a leaf, then
 * sift the item up from there. It came from the bottom, so it rarely rises far. */
static void heap_settle(struct heap *heap)
{
    struct heap_item *at = heap->at;
    uint64_t end = heap->count; /* index of the last item */
    uint64_t hole = 0;

    heap->hole = false;
    for (uint64_t child = 1; child < end; child = hole * HEAP_WAYS + 1) {
        uint64_t least = heap_least(at, child, end);

        at[hole] = at[least];
        hole = least;
    }
    heap_rise(heap, (uint32_t)hole, at[end]);
}

const struct heap_item *heap_peek(struct heap *heap)
{
    if (heap->hole) {
        heap_settle(heap);
    }
    return heap->count == 0 ? NULL : &heap->at[0];
}

bool heap_pop(struct heap *heap, struct heap_item *item)
{
    const struct heap_item *top = heap_peek(heap);

    if (top == NULL) {
        return false;
    }
    *item = *top;
    heap->count--;
    heap->hole = heap->count > 0;
    return true;
}
