#include "tree/index.h"

#include "base/ensure.h"
#include "base/hash.h"

#define INDEX_LINE         64u
#define INDEX_FIRST_LOG2   4u  /* lines of segment 0 */
#define INDEX_SEGMENT_LOG2 10u /* lines of a large segment: allocation must be quick */
#define INDEX_SMALL        (1u << INDEX_SEGMENT_LOG2)
/* Segments 0 to 6 hold the lines below INDEX_SMALL. */
#define INDEX_SMALL_SEGMENTS (INDEX_SEGMENT_LOG2 - INDEX_FIRST_LOG2 + 1)
#define INDEX_LINES_MAX      (1u << 30)
/* Average entries per bucket: more makes chains longer, fewer wastes memory. The table shrinks
 * below half of this. */
#define INDEX_LOAD 4u

static_assert(sizeof(struct index_line) == INDEX_LINE || sizeof(void *) < 8, "a line of the cache");

static uint32_t index_log2(uint32_t value)
{
    return 31u - (uint32_t)__builtin_clz(value);
}

/* -- lines -- */

/* Segment of a line, and its place there. */
static inline uint32_t index_segment(uint32_t number, uint32_t *place)
{
    uint32_t log2;

    if (number >= INDEX_SMALL) {
        *place = number & (INDEX_SMALL - 1);
        return INDEX_SMALL_SEGMENTS + (number >> INDEX_SEGMENT_LOG2) - 1;
    }
    if (number < (1u << INDEX_FIRST_LOG2)) {
        *place = number;
        return 0;
    }
    log2 = index_log2(number);
    *place = number - (1u << log2);
    return log2 - INDEX_FIRST_LOG2 + 1;
}

/* Includes slack for cache-line alignment: allocations are only 16-byte aligned. */
static size_t index_segment_bytes(uint32_t segment)
{
    uint32_t log2 = INDEX_SEGMENT_LOG2;

    if (segment < INDEX_SMALL_SEGMENTS) {
        log2 = segment == 0 ? INDEX_FIRST_LOG2 : INDEX_FIRST_LOG2 + segment - 1;
    }
    return ((size_t)INDEX_LINE << log2) + INDEX_LINE - 16;
}

static inline struct index_line *index_line_at(const struct index_lines *lines, uint32_t number)
{
    uint32_t place;
    uint8_t *segment = lines->segments[index_segment(number, &place)];

    segment += -(uintptr_t)segment & (INDEX_LINE - 1);
    return (struct index_line *)(void *)segment + place;
}

/* Ensure that a segment exists for the next line, `number`. Errors: ERR_MEMORY. */
static enum err index_lines_reach(struct index *index, struct index_lines *lines, uint32_t number)
{
    uint32_t place;
    uint8_t *segment;

    if (index_segment(number, &place) < lines->segment_count) {
        return ERR_OK;
    }
    if (number >= INDEX_LINES_MAX) {
        return ERR_MEMORY;
    }
    if (!mem_reserve(index->mem, &lines->segments, &lines->segment_room, lines->segment_count,
                     sizeof(*lines->segments))) {
        return ERR_MEMORY;
    }
    segment = mem_get(index->mem, index_segment_bytes(lines->segment_count));
    if (segment == NULL) {
        return ERR_MEMORY;
    }
    lines->segments[lines->segment_count++] = segment;
    return ERR_OK;
}

static void index_lines_shrink(struct index *index, struct index_lines *lines)
{
    lines->segment_count--;
    mem_put(index->mem, lines->segments[lines->segment_count],
            index_segment_bytes(lines->segment_count));
}

static void index_lines_drop(struct index *index, struct index_lines *lines)
{
    while (lines->segment_count > 0) {
        index_lines_shrink(index, lines);
    }
    if (lines->segments != NULL) {
        mem_put(index->mem, lines->segments, lines->segment_room * sizeof(*lines->segments));
    }
    *lines = (struct index_lines){.segments = NULL};
}

/* -- the pool -- */

static inline struct index_line *index_pool_line(const struct index *index, uint32_t name)
{
    return index_line_at(&index->pool, name - 1);
}

/* Ensure that a line can be taken from the pool. Errors: ERR_MEMORY. */
static enum err index_pool_ready(struct index *index)
{
    return index->pool_free != 0 ? ERR_OK
                                 : index_lines_reach(index, &index->pool, index->pool_used);
}

/* Take an empty line. index_pool_ready must have succeeded. */
static uint32_t index_pool_get(struct index *index)
{
    uint32_t name = index->pool_free;
    struct index_line *line;

    if (name != 0) {
        line = index_pool_line(index, name);
        index->pool_free = line->more;
    } else {
        name = ++index->pool_used;
        line = index_pool_line(index, name);
    }
    *line = (struct index_line){.more = 0};
    return name;
}

/* Put a line on the free list; index_pool_settle must follow. */
static void index_pool_put(struct index *index, uint32_t name)
{
    struct index_line *line = index_pool_line(index, name);

    line->item[0] = NULL; /* lines of the pool that are in use are never empty */
    line->more = index->pool_free;
    index->pool_free = name;
}

/* -- buckets -- */

static inline struct index_line *index_bucket_of(const struct index *index, uint32_t hash)
{
    uint32_t bucket = hash & ((2u << index->level) - 1);

    if (bucket >= index->bucket_count) {
        bucket = hash & ((1u << index->level) - 1);
    }
    return index_line_at(&index->buckets, bucket);
}

static inline uint32_t index_line_count(const struct index_line *line)
{
    uint32_t count = 0;

    while (count < INDEX_SLOTS && line->item[count] != NULL) {
        count++;
    }
    return count;
}

static inline struct index_line *index_last_line(const struct index *index, struct index_line *line)
{
    while (line->more != 0) {
        line = index_pool_line(index, line->more);
    }
    return line;
}

/* Add to the first free slot of the bucket that starts at `line`. If that needs an overflow line,
 * index_pool_ready must have succeeded. */
static void index_append(struct index *index, struct index_line *line, uint32_t hash, void *item)
{
    uint32_t slot;

    line = index_last_line(index, line);
    slot = index_line_count(line);
    if (slot == INDEX_SLOTS) {
        line->more = index_pool_get(index);
        line = index_pool_line(index, line->more);
        slot = 0;
    }
    line->hash[slot] = hash;
    line->item[slot] = item;
}

enum err index_init(struct index *index, struct mem *mem, uint64_t seed)
{
    *index = (struct index){.mem = mem, .seed = seed, .level = INDEX_FIRST_LOG2};
    if (index_lines_reach(index, &index->buckets, 0) != ERR_OK) {
        index_drop(index);
        return ERR_MEMORY;
    }
    index->bucket_count = 1u << INDEX_FIRST_LOG2;
    for (uint32_t i = 0; i < index->bucket_count; i++) {
        *index_line_at(&index->buckets, i) = (struct index_line){.more = 0};
    }
    return ERR_OK;
}

void index_drop(struct index *index)
{
    index_lines_drop(index, &index->buckets);
    index_lines_drop(index, &index->pool);
    *index = (struct index){.mem = index->mem};
}

uint32_t index_hash(const struct index *index, struct span key)
{
    return (uint32_t)hash_bytes(key, index->seed);
}

/* -- compacting the pool -- */

/* Find the `more` field that refers to the line `name`, which is in use. */
static uint32_t *index_pool_reference(const struct index *index, uint32_t name)
{
    uint32_t *at = &index_bucket_of(index, index_pool_line(index, name)->hash[0])->more;

    while (*at != name) {
        ENSURE(*at != 0);
        at = &index_pool_line(index, *at)->more;
    }
    return at;
}

/* Remove a line from the free list. */
static void index_pool_forget(struct index *index, uint32_t name)
{
    uint32_t *at = &index->pool_free;

    while (*at != name) {
        ENSURE(*at != 0);
        at = &index_pool_line(index, *at)->more;
    }
    *at = index_pool_line(index, name)->more;
}

/* Compact the pool: move the last line into a free one until no free line remains. */
static void index_pool_settle(struct index *index)
{
    while (index->pool_free != 0) {
        uint32_t last = index->pool_used;
        struct index_line *line = index_pool_line(index, last);
        uint32_t place;

        if (line->item[0] == NULL) {
            index_pool_forget(index, last);
        } else {
            uint32_t hole = index->pool_free;
            uint32_t *reference = index_pool_reference(index, last);

            index_pool_forget(index, hole);
            *index_pool_line(index, hole) = *line;
            *reference = hole;
        }
        index->pool_used--;
        /* Keep one empty segment, to avoid repeated allocation at a segment boundary. */
        if (index_segment(index->pool_used, &place) + 2 < index->pool.segment_count) {
            index_lines_shrink(index, &index->pool);
        }
    }
}

/* -- finding -- */

/* A bit for each slot whose hash matches. Branch-free, because the slot is unpredictable. */
static inline uint32_t index_fitting(const struct index_line *line, uint32_t hash)
{
    uint32_t fitting = 0;

    for (uint32_t slot = 0; slot < INDEX_SLOTS; slot++) {
        fitting |= (uint32_t)(line->hash[slot] == hash) << slot;
    }
    return fitting;
}

void *index_first(const struct index *index, uint32_t hash, struct index_search *search)
{
    const struct index_line *line = index_bucket_of(index, hash);

    *search =
        (struct index_search){.line = line, .hash = hash, .fitting = index_fitting(line, hash)};
    return index_next(index, search);
}

void *index_next(const struct index *index, struct index_search *search)
{
    while (true) {
        while (search->fitting != 0) {
            uint32_t slot = (uint32_t)__builtin_ctz(search->fitting);

            search->fitting &= search->fitting - 1;
            /* A free slot may hold any hash. */
            if (search->line->item[slot] != NULL) {
                return search->line->item[slot];
            }
        }
        if (search->line->more == 0) {
            return NULL;
        }
        search->line = index_pool_line(index, search->line->more);
        search->fitting = index_fitting(search->line, search->hash);
    }
}

void index_prefetch(const struct index *index, uint32_t hash)
{
    __builtin_prefetch(index_bucket_of(index, hash));
}

/* -- growing and shrinking -- */

/* Add bucket n, and divide the entries of bucket n - 2^level (see index.h) between the two. The
 * pool needs no new memory: the old bucket's lines are freed first, and k lines become at most k +
 * 1. */
static void index_split(struct index *index)
{
    uint32_t bit = 1u << index->level;
    struct index_line *from = index_line_at(&index->buckets, index->bucket_count - bit);
    struct index_line *into;
    struct index_line line = *from;

    if (index_lines_reach(index, &index->buckets, index->bucket_count) != ERR_OK) {
        return; /* buckets stay longer until memory is available */
    }
    into = index_line_at(&index->buckets, index->bucket_count);
    *from = (struct index_line){.more = 0};
    *into = (struct index_line){.more = 0};
    while (true) {
        uint32_t next = line.more;

        for (uint32_t slot = 0; slot < INDEX_SLOTS && line.item[slot] != NULL; slot++) {
            index_append(index, (line.hash[slot] & bit) != 0 ? into : from, line.hash[slot],
                         line.item[slot]);
        }
        if (next == 0) {
            break;
        }
        line = *index_pool_line(index, next);
        index_pool_put(index, next);
    }
    index->bucket_count++;
    if (index->bucket_count == 2 * bit) {
        index->level++;
    }
    index_pool_settle(index);
}

/* Remove the last bucket, and move its entries to the bucket that it was split from. This needs a
 * spare pool line, because the removed bucket's first line is not part of the pool. */
static void index_merge(struct index *index)
{
    uint32_t last = index->bucket_count - 1;
    uint32_t level = last < 1u << index->level ? index->level - 1 : index->level;
    struct index_line *into = index_line_at(&index->buckets, last - (1u << level));
    struct index_line line = *index_line_at(&index->buckets, last);
    uint32_t place;

    if (index_pool_ready(index) != ERR_OK) {
        return;
    }
    index->bucket_count = last;
    index->level = level;
    while (true) {
        uint32_t next = line.more;

        for (uint32_t slot = 0; slot < INDEX_SLOTS && line.item[slot] != NULL; slot++) {
            index_append(index, into, line.hash[slot], line.item[slot]);
        }
        if (next == 0) {
            break;
        }
        line = *index_pool_line(index, next);
        index_pool_put(index, next);
    }
    index_pool_settle(index);
    if (index_segment(last, &place) + 1 == index->buckets.segment_count && place == 0) {
        index_lines_shrink(index, &index->buckets);
    }
}

enum err index_put(struct index *index, uint32_t hash, void *item)
{
    struct index_line *line = index_last_line(index, index_bucket_of(index, hash));

    if (line->item[INDEX_SLOTS - 1] != NULL && index_pool_ready(index) != ERR_OK) {
        return ERR_MEMORY;
    }
    index_append(index, line, hash, item);
    index->count++;
    if (index->count > (uint64_t)index->bucket_count * INDEX_LOAD &&
        index->bucket_count < INDEX_LINES_MAX) {
        index_split(index);
    }
    return ERR_OK;
}

/* Move the last entry of the bucket that starts at `line` into the hole, and free the last overflow
 * line if it becomes empty. */
static void index_fill_hole(struct index *index, struct index_line *line, struct index_line *hole,
                            uint32_t slot)
{
    struct index_line *before = NULL;
    uint32_t last;

    while (line->more != 0) {
        before = line;
        line = index_pool_line(index, line->more);
    }
    last = index_line_count(line) - 1;
    // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): the last line is never empty
    hole->hash[slot] = line->hash[last];
    hole->item[slot] = line->item[last];
    line->item[last] = NULL;
    if (last == 0 && before != NULL) {
        uint32_t name = before->more;

        before->more = 0;
        index_pool_put(index, name);
        index_pool_settle(index);
    }
}

void index_take(struct index *index, uint32_t hash, const void *item)
{
    struct index_line *bucket = index_bucket_of(index, hash);
    struct index_line *line = bucket;
    uint32_t slot = 0;

    while (line->item[slot] != item) {
        slot++;
        if (slot == INDEX_SLOTS) {
            ENSURE(line->more != 0);
            line = index_pool_line(index, line->more);
            slot = 0;
        }
    }
    index_fill_hole(index, bucket, line, slot);
    index->count--;
    if (index->count < (uint64_t)index->bucket_count * (INDEX_LOAD / 2) &&
        index->bucket_count > 1u << INDEX_FIRST_LOG2) {
        index_merge(index);
    }
}
