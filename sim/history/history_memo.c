#include "base/hash.h"
#include "sim/history/history_search.h"

/* history_memo.c - remembers the dead ends of the search.
 *
 * An entry is a header word, the whole key, and one word for each condition. The header has the
 * number of conditions in its upper half, and the next entry of the bucket (plus 1) in its lower
 * half. Keys are compared in full, so a hash collision cannot change a verdict. */

static_assert(sizeof(struct memo_need) == sizeof(uint64_t), "a condition fills one word");

static uint32_t *memo_bucket(const struct memo *memo, const uint64_t *key)
{
    uint64_t hash = 0;

    for (uint32_t i = 0; i < memo->key_words; i++) {
        hash = hash_u64(key[i], hash + i);
    }
    return &memo->buckets[hash & (memo->bucket_count - 1)];
}

/* Put the entry at `at` into its bucket, and return the start of the next entry. */
static uint32_t memo_link(struct memo *memo, uint32_t at)
{
    uint32_t *bucket = memo_bucket(memo, &memo->words[at + 1]);
    uint64_t count = memo->words[at] >> 32;

    memo->words[at] = count << 32 | *bucket;
    *bucket = at + 1;
    return at + 1 + memo->key_words + (uint32_t)count;
}

bool memo_add(struct memo *memo, const uint64_t *key, const struct memo_need *needs, uint32_t count)
{
    uint32_t at = memo->word_count;

    if (!history_grow(memo->work, &memo->words, &memo->word_room,
                      (uint64_t)at + 1 + memo->key_words + count, sizeof(uint64_t))) {
        return false;
    }
    if (memo->count == memo->bucket_count) {
        memo->bucket_count = memo->bucket_count == 0 ? 64 : memo->bucket_count * 4;
        memo->buckets = history_get(memo->work, memo->bucket_count, sizeof(uint32_t));
        if (memo->buckets == NULL) {
            return false;
        }
        for (uint32_t old = 0; old < at;) {
            old = memo_link(memo, old);
        }
    }
    memo->words[at] = (uint64_t)count << 32;
    memcpy(&memo->words[at + 1], key, memo->key_words * sizeof(uint64_t));
    if (count > 0) {
        memcpy(&memo->words[at + 1 + memo->key_words], needs, count * sizeof(*needs));
    }
    memo->word_count = memo_link(memo, at);
    memo->count++;
    return true;
}

static bool memo_meets(const uint64_t *needs, uint32_t count, const uint32_t *used)
{
    for (uint32_t i = 0; i < count; i++) {
        struct memo_need need;

        memcpy(&need, &needs[i], sizeof(need));
        if (used[need.pool] < need.used) {
            return false;
        }
    }
    return true;
}

uint32_t memo_find(const struct memo *memo, const uint64_t *key, const uint32_t *used,
                   const void **needs)
{
    uint32_t next = memo->count == 0 ? 0 : *memo_bucket(memo, key);

    for (; next != 0; next = (uint32_t)memo->words[next - 1]) {
        const uint64_t *entry = &memo->words[next];
        uint32_t count = (uint32_t)(memo->words[next - 1] >> 32);

        memo->work->steps++;
        if (memcmp(entry, key, memo->key_words * sizeof(uint64_t)) == 0 &&
            memo_meets(entry + memo->key_words, count, used)) {
            *needs = entry + memo->key_words;
            return count;
        }
    }
    return HISTORY_NONE;
}
