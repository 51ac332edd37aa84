/* bench_histogram.h - a histogram of latencies, with log-linear buckets that are at most 0.8 %
 * wide.
 *
 * Like HdrHistogram: 128 steps for each doubling, any 64-bit value, constant cost. */
#ifndef CLI_BENCH_LOAD_BENCH_HISTOGRAM_H
#define CLI_BENCH_LOAD_BENCH_HISTOGRAM_H

#include <stdint.h>

#define BENCH_HISTOGRAM_STEPS   UINT64_C(128)
#define BENCH_HISTOGRAM_BUCKETS (BENCH_HISTOGRAM_STEPS * 58)

struct bench_histogram {
    uint64_t counts[BENCH_HISTOGRAM_BUCKETS];
    uint64_t count, min, max; /* exact */
    double sum;               /* a long backlog would overflow an integer */
};

void bench_histogram_add(struct bench_histogram *histogram, uint64_t value);
void bench_histogram_add_many(struct bench_histogram *histogram, uint64_t value, uint64_t count);
/* Add the counts of another histogram. */
void bench_histogram_join(struct bench_histogram *sum, const struct bench_histogram *part);
/* The value at a percentile, given in ppm (the top of its bucket); 0 if there are no values. */
uint64_t bench_histogram_at(const struct bench_histogram *histogram, uint32_t ppm);
uint64_t bench_histogram_mean(const struct bench_histogram *histogram);

#endif
