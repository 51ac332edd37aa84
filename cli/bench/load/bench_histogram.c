#include "cli/bench/load/bench_histogram.h"

#include "base/ensure.h"
#include "base/minmax.h"

/* Values below 2 * STEPS have their own buckets; larger ones are placed by their top 8 bits. */
static uint32_t histogram_index(uint64_t value)
{
    uint32_t shift;

    if (value < BENCH_HISTOGRAM_STEPS * 2) {
        return (uint32_t)value;
    }
    shift = 56u - (uint32_t)__builtin_clzll(value);
    return (uint32_t)(shift * BENCH_HISTOGRAM_STEPS + (value >> shift));
}

static uint64_t histogram_top(uint32_t index)
{
    uint32_t shift;

    if (index < BENCH_HISTOGRAM_STEPS * 2) {
        return index;
    }
    shift = (uint32_t)(index / BENCH_HISTOGRAM_STEPS) - 1;
    return ((index - shift * BENCH_HISTOGRAM_STEPS + 1) << shift) - 1;
}

void bench_histogram_add(struct bench_histogram *histogram, uint64_t value)
{
    bench_histogram_add_many(histogram, value, 1);
}

void bench_histogram_add_many(struct bench_histogram *histogram, uint64_t value, uint64_t count)
{
    uint32_t index = histogram_index(value);

    ENSURE(index < BENCH_HISTOGRAM_BUCKETS);
    histogram->counts[index] += count;
    histogram->min = histogram->count == 0 || value < histogram->min ? value : histogram->min;
    histogram->max = MAX(value, histogram->max);
    histogram->sum += (double)value * (double)count;
    histogram->count += count;
}

void bench_histogram_join(struct bench_histogram *sum, const struct bench_histogram *part)
{
    if (part->count == 0) {
        return;
    }
    for (uint32_t i = 0; i < BENCH_HISTOGRAM_BUCKETS; i++) {
        sum->counts[i] += part->counts[i];
    }
    sum->min = sum->count == 0 || part->min < sum->min ? part->min : sum->min;
    sum->max = MAX(part->max, sum->max);
    sum->sum += part->sum;
    sum->count += part->count;
}

uint64_t bench_histogram_at(const struct bench_histogram *histogram, uint32_t ppm)
{
    uint64_t wanted = (histogram->count * ppm + 999999) / 1000000;
    uint64_t seen = 0;

    for (uint32_t i = 0; i < BENCH_HISTOGRAM_BUCKETS && histogram->count > 0; i++) {
        seen += histogram->counts[i];
        if (seen >= wanted && seen > 0) {
            uint64_t top = histogram_top(i);

            return MIN(top, histogram->max);
        }
    }
    return 0;
}

uint64_t bench_histogram_mean(const struct bench_histogram *histogram)
{
    return histogram->count == 0 ? 0 : (uint64_t)(histogram->sum / (double)histogram->count);
}
