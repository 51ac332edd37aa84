#include "protocol/store/history.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "base/splice.h"
#include "tree/shared.h"
#include "tree/txn.h"

#define BLOCK_BYTES_MAX 65536u
#define BLOCK_PARTS     8u /* a block is at most this part of the history, so little is wasted */
#define TRIM_AHEAD      8u /* old txns have left the caches, so history_trim fetches them early */

/* Txns come and go in order, and are walked in order. So they lie side by side in blocks. A txn
 * that can be borrowed has a block of its own, which the tree can share. */
struct history_block {
    struct history_block *next_dead;
    struct shared_txn *shared; /* NULL, or the memory that the block lies in */
    size_t len, room;
    uint64_t count; /* of its txns that are in the history, and of loans */
    uint8_t at[];
};

bool zxid_follows(int64_t previous, int64_t zxid)
{
    return zxid == previous + 1 ||
           (zxid_epoch(zxid) > zxid_epoch(previous) && zxid_counter(zxid) == 1);
}

static struct history_txn *history_item(const struct history *history, uint64_t index)
{
    struct history_txn **item = ring_at(&history->ring, index);

    return item == NULL ? NULL : *item;
}

/* The same where it must exist. */
static struct history_txn *history_get(const struct history *history, uint64_t sequence)
{
    struct history_txn **item = ring_at(&history->ring, sequence - history->ring.head);

    ENSURE(item != NULL);
    return *item;
}

void history_init(struct history *history, struct mem *mem, uint32_t keep_count,
                  uint64_t keep_bytes)
{
    *history = (struct history){.mem = mem, .keep_count = keep_count, .keep_bytes = keep_bytes};
    ring_init(&history->ring, mem, (uint32_t)sizeof(struct history_txn *));
}

void history_begin_step(struct history *history)
{
    while (history->dead != NULL) {
        struct history_block *block = history->dead;

        history->dead = block->next_dead;
        if (block->shared != NULL) {
            shared_txn_release(block->shared);
        } else {
            mem_put(history->mem, block, sizeof(*block) + block->room);
        }
    }
}

void history_drop(struct history *history)
{
    if (history == NULL || history->mem == NULL) {
        return;
    }
    history_reset(history, 0);
    history_begin_step(history);
    ring_drop(&history->ring);
}

static void history_release(struct history *history, struct history_block *block)
{
    ENSURE(block->count > 0);
    if (--block->count == 0) {
        block->next_dead = history->dead;
        history->dead = block;
        history->filling = history->filling == block ? NULL : history->filling;
    }
}

/* Remove it from the history; it stays readable until the next step begins. */
static void history_retire(struct history *history, struct history_txn *txn)
{
    ENSURE(history->bytes >= txn->bytes.len);
    history->bytes -= txn->bytes.len;
    history_release(history, txn->block);
}

static struct history_block *history_make_block(struct history *history, size_t capacity,
                                                bool alone)
{
    struct shared_txn *shared = NULL;
    struct history_block *block;

    if (alone) {
        shared = shared_txn_make(history->mem, sizeof(*block) + capacity);
        block = shared == NULL ? NULL : (struct history_block *)(void *)shared->at;
    } else {
        block = mem_get(history->mem, sizeof(*block) + capacity);
    }
    if (block != NULL) {
        *block = (struct history_block){.shared = shared, .room = capacity};
    }
    return block;
}

/* Memory for a txn of `len` bytes; NULL if there is none. */
static struct history_txn *history_allocate(struct history *history, size_t len)
{
    const size_t align = alignof(struct history_txn);
    size_t size = (sizeof(struct history_txn) + len + align - 1) / align * align;
    bool alone = len >= SPLICE_LEAST_BYTES;
    struct history_block *block = alone ? NULL : history->filling;
    struct history_txn *txn;

    if (block == NULL || block->room - block->len < size) {
        uint64_t part = history->bytes / BLOCK_PARTS;
        size_t capacity = part < BLOCK_BYTES_MAX ? (size_t)part : BLOCK_BYTES_MAX - sizeof(*block);

        capacity = !alone && capacity / BLOCK_PARTS > size ? capacity : size;
        block = history_make_block(history, capacity, alone);
        if (block == NULL) {
            return NULL;
        }
        history->filling = alone ? history->filling : block;
    }
    txn = (struct history_txn *)(void *)(block->at + block->len);
    txn->block = block;
    block->len += size;
    block->count += 1;
    if (block->room - block->len >= size) {
        prefetch_bytes(block->at + block->len, size); /* for the next one */
    }
    return txn;
}

void history_reset(struct history *history, int64_t zxid)
{
    while (ring_count(&history->ring) > 0) {
        history_retire(history, history_get(history, history->ring.head));
        ring_pop(&history->ring);
    }
    history->pending = history->ring.tail;
    history->base_zxid = zxid;
    history->commit_zxid = zxid;
    ENSURE(history->bytes == 0);
}

enum err history_push(struct history *history, struct span bytes, struct history_txn **txn)
{
    struct history_txn *made;
    struct history_txn **place;
    struct txn_header header;
    uint8_t *copy;

    if (txn_decode_header(bytes, &header) != ERR_OK) {
        return ERR_FORMAT;
    }
    struct history_txn head = {
        .session = header.client_id,
        .cxid = header.cxid,
        .zxid = header.zxid,
        .time_ms = header.time,
        .type = header.type,
    };
    if (head.zxid < 0 ||
        (zxid_counter(head.zxid) == 0 && head.zxid != history_last_zxid(history) + 1)) {
        return ERR_FORMAT;
    }
    if (!zxid_follows(history_last_zxid(history), head.zxid)) {
        return ERR_ORDER;
    }
    ENSURE(head.zxid > history->commit_zxid);
    place = ring_push(&history->ring);
    if (place == NULL) {
        return ERR_MEMORY;
    }
    made = history_allocate(history, bytes.len);
    if (made == NULL) {
        ring_pop_back(&history->ring);
        return ERR_MEMORY;
    }
    head.block = made->block;
    copy = (uint8_t *)(made + 1);
    prefetch_copy(copy, bytes.at, bytes.len);
    head.bytes = span_make(copy, bytes.len);
    head.hash = history->unhashed ? 0 : hash_bytes(head.bytes, 0);
    if (head.block->shared != NULL) {
        shared_txn_seal(head.block->shared, head.bytes, !history->undigested);
    }
    *made = head;
    *place = made;
    history->bytes += bytes.len;
    *txn = made;
    return ERR_OK;
}

static struct history_block *history_block_of(struct span bytes)
{
    const struct history_txn *txn = (const struct history_txn *)(const void *)bytes.at - 1;

    ENSURE(bytes.len >= SPLICE_LEAST_BYTES);
    ENSURE(txn->bytes.at == bytes.at);
    return txn->block;
}

void history_borrow(struct span bytes)
{
    struct history_block *block = history_block_of(bytes);

    ENSURE(block->count > 0);
    block->count += 1;
}

void history_give_back(struct history *history, struct span bytes)
{
    history_release(history, history_block_of(bytes));
}

void history_share(const struct history_txn *entry, struct txn *txn)
{
    ENSURE(txn->header.zxid == entry->zxid);
    if (entry->bytes.len >= SPLICE_LEAST_BYTES) {
        shared_txn_attach(entry->block->shared, txn);
    }
}

enum err history_commit(struct history *history, int64_t zxid, struct history_txn **txn)
{
    struct history_txn *first = history_first_pending(history);

    if (first == NULL) {
        return ERR_MISSING;
    }
    if (first->zxid != zxid) {
        return ERR_ORDER;
    }
    ENSURE(zxid > history->commit_zxid);
    __builtin_prefetch(history_item(history, 0)); /* it will be trimmed at the end of the step */
    history->pending++;
    history->commit_zxid = zxid;
    *txn = first;
    return ERR_OK;
}

int64_t history_last_zxid(const struct history *history)
{
    const struct history_txn *last = history_at(history, history->ring.tail - 1);

    return last == NULL ? history->base_zxid : last->zxid;
}

int64_t history_commit_zxid(const struct history *history)
{
    return history->commit_zxid;
}

struct history_txn *history_first_committed(const struct history *history)
{
    return history->pending == history->ring.head ? NULL : history_item(history, 0);
}

struct history_txn *history_first_pending(const struct history *history)
{
    return history_at(history, history->pending);
}

uint64_t history_count(const struct history *history)
{
    return ring_count(&history->ring);
}

uint64_t history_pending_count(const struct history *history)
{
    return history->ring.tail - history->pending;
}

uint64_t history_after(const struct history *history, int64_t zxid)
{
    uint64_t low = history->ring.head;
    uint64_t high = history->ring.tail; /* the answer is in [low, high] */
    uint64_t back;

    if (low == high) {
        return low;
    }
    /* Within one epoch zxids are consecutive, so the distance from the last one gives the index. */
    back = (uint64_t)history_get(history, high - 1)->zxid - (uint64_t)zxid;
    if (back < high - low && history_get(history, high - 1 - back)->zxid == zxid) {
        return high - back;
    }
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;

        if (history_get(history, middle)->zxid > zxid) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

struct history_txn *history_find(const struct history *history, int64_t zxid)
{
    uint64_t after = history_after(history, zxid);
    struct history_txn *txn = after == history->ring.head ? NULL : history_at(history, after - 1);

    return txn != NULL && txn->zxid == zxid ? txn : NULL;
}

struct history_txn *history_at(const struct history *history, uint64_t sequence)
{
    if (sequence < history->ring.head || sequence >= history->ring.tail) {
        return NULL;
    }
    return history_item(history, sequence - history->ring.head);
}

bool history_is_committed(const struct history *history, uint64_t sequence)
{
    return sequence < history->pending;
}

void history_cut(struct history *history, int64_t zxid)
{
    uint64_t keep = history_after(history, zxid);

    while (history->ring.tail > keep) {
        history_retire(history, history_get(history, history->ring.tail - 1));
        ring_pop_back(&history->ring);
    }
    if (history->pending > history->ring.tail) {
        history->pending = history->ring.tail;
    }
    if (history->commit_zxid > zxid) {
        history->commit_zxid = history_last_zxid(history);
    }
    ENSURE(history->pending >= history->ring.head);
}

void history_trim(struct history *history)
{
    while (history->ring.head < history->pending) {
        uint64_t committed = history->pending - history->ring.head;
        struct history_txn *first;

        if (committed <= history->keep_count && history->bytes <= history->keep_bytes) {
            return;
        }
        first = history_get(history, history->ring.head);
        ENSURE(first->zxid <= history->commit_zxid); /* proposals are never trimmed */
        if (committed > TRIM_AHEAD) {
            prefetch_bytes((const uint8_t *)history_get(history, history->ring.head + TRIM_AHEAD),
                           sizeof(*first));
        }
        history->base_zxid = first->zxid;
        history_retire(history, first);
        ring_pop(&history->ring);
    }
}
