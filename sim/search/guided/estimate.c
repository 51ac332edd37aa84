#include "sim/search/guided/estimate.h"

#include "base/ascii.h"
#include "base/ensure.h"
#include "base/hash.h"
#include "base/minmax.h"

#define WEIGHT_MAX (64 * (int64_t)ESTIMATE_TWICE)
#define REVISITS   15u /* earlier worlds that are learned again with each new one */

int64_t estimate_log(uint64_t number)
{
    int zeros;

    ENSURE(number > 0);
    zeros = __builtin_clzll(number);
    return (int64_t)(62 - zeros) * ESTIMATE_TWICE + (int64_t)(number << zeros >> 47);
}

/* Of a number with several digits, only the length counts: `bytes=1000` and `bytes=2000` are one
 * word, but `voters=3` and `voters=5` are two. There is at least one word, which may be empty. */
static void split(struct span text, struct estimate_sample *sample)
{
    bool present[ESTIMATE_WEIGHTS] = {false};
    uint32_t hash = 0;

    sample->word_count = 0;
    for (size_t i = 0; i <= text.len && sample->word_count < ESTIMATE_WORDS; i++) {
        uint32_t word = (hash >> 16) % ESTIMATE_WEIGHTS;

        if (i < text.len && text.at[i] > ' ') {
            bool in_number =
                ascii_is_digit_at(text, i) &&
                (ascii_is_digit_at(text, i + 1) || (i > 0 && ascii_is_digit_at(text, i - 1)));

            hash = (hash ^ (in_number ? '0' : text.at[i])) * 0x9e3779b1u + 1;
            continue;
        }
        if (!present[word]) {
            present[word] = true;
            sample->words[sample->word_count++] = (uint16_t)word;
        }
        hash = 0;
    }
}

static int64_t sum_of(const struct estimate *estimate, const struct estimate_sample *sample)
{
    int64_t sum = 0;

    for (uint32_t i = 0; i < sample->word_count; i++) {
        sum += estimate->weights[sample->words[i]];
    }
    return sum;
}

int64_t estimate_of(const struct estimate *estimate, struct span text)
{
    struct estimate_sample sample;

    split(text, &sample);
    return sum_of(estimate, &sample);
}

/* Only half of the error is corrected, because the cost also depends on chance. */
static void correct(struct estimate *estimate, const struct estimate_sample *sample)
{
    int64_t error = sample->log_cost - estimate->base - sum_of(estimate, sample);
    int64_t step;

    ENSURE(sample->word_count > 0);
    step = error / 2 / sample->word_count;
    for (uint32_t i = 0; i < sample->word_count; i++) {
        int32_t *weight = &estimate->weights[sample->words[i]];
        int64_t next = *weight + step;

        *weight = next > WEIGHT_MAX || next < -WEIGHT_MAX ? *weight : (int32_t)next;
    }
}

/* One correction blames all words of a world alike. The earlier worlds show which word it was. */
void estimate_learn(struct estimate *estimate, struct span text, uint64_t cost)
{
    struct estimate_sample *sample = &estimate->samples[estimate->learned % ESTIMATE_SAMPLES];
    uint64_t count;

    sample->log_cost = estimate_log(cost);
    split(text, sample);
    estimate->base = estimate->learned == 0 ? sample->log_cost : estimate->base;
    estimate->learned++;
    correct(estimate, sample);
    count = MIN(estimate->learned, ESTIMATE_SAMPLES);
    for (uint32_t i = 0; i < REVISITS; i++) {
        correct(estimate, &estimate->samples[hash_u64(i, estimate->learned) % count]);
    }
}
