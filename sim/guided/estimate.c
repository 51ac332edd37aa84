#include "sim/guided/estimate.h"

#include "base/ensure.h"

#include <stdbool.h>
#include <string.h>

#define WEIGHT_MAX (64 * (int64_t)ESTIMATE_TWICE)

struct words {
    uint32_t count;
    uint16_t indexes[ESTIMATE_WORDS];
    bool present[ESTIMATE_WORDS];
};

int64_t estimate_log(uint64_t number)
{
    int zeros;

    ENSURE(number > 0);
    zeros = __builtin_clzll(number);
    return (int64_t)(62 - zeros) * ESTIMATE_TWICE + (int64_t)(number << zeros >> 47);
}

static uint32_t mix(uint32_t hash, uint32_t value)
{
    return (hash ^ value) * 0x9e3779b1u + 1;
}

static void add_word(struct words *words, uint32_t hash)
{
    uint32_t index = (hash >> 16) % ESTIMATE_WORDS;

    if (!words->present[index]) {
        words->present[index] = true;
        words->indexes[words->count++] = (uint16_t)index;
    }
}

/* Of a number, only its length counts: `bytes=1000` and `bytes=2000` are one word, and
 * `bytes=100000` is another. There is at least one word, the empty one. */
static void split(struct span text, struct words *words)
{
    uint32_t hash = 0;

    words->count = 0;
    memset(words->present, 0, sizeof(words->present));
    add_word(words, 0);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.at[i];

        if (byte <= ' ') {
            add_word(words, hash);
            hash = 0;
        } else {
            hash = mix(hash, byte >= '0' && byte <= '9' ? '0' : byte);
        }
    }
    add_word(words, hash);
}

static int64_t sum_of(const struct estimate *estimate, const struct words *words)
{
    int64_t sum = 0;

    for (uint32_t i = 0; i < words->count; i++) {
        sum += estimate->weights[words->indexes[i]];
    }
    return sum;
}

int64_t estimate_of(const struct estimate *estimate, struct span text)
{
    struct words words;

    split(text, &words);
    return sum_of(estimate, &words);
}

/* Only half of the error is corrected, because the cost also depends on chance. */
void estimate_learn(struct estimate *estimate, struct span text, uint64_t cost)
{
    struct words words;
    int64_t step;

    estimate->base = estimate->base == 0 ? estimate_log(cost) : estimate->base;
    split(text, &words);
    step = (estimate_log(cost) - estimate->base - sum_of(estimate, &words)) / 2 / words.count;
    for (uint32_t i = 0; i < words.count; i++) {
        int32_t *weight = &estimate->weights[words.indexes[i]];
        int64_t next = *weight + step;

        *weight = next > WEIGHT_MAX || next < -WEIGHT_MAX ? *weight : (int32_t)next;
    }
}
