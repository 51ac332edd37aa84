/* bench.h - helpers for the benchmarks: clocks, znode paths and huge pages. */
#ifndef BENCH_BENCH_H
#define BENCH_BENCH_H

#include "base/span.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static inline uint64_t bench_clock_ns(clockid_t clock)
{
    struct timespec at;

    (void)clock_gettime(clock, &at);
    return (uint64_t)at.tv_sec * 1000000000u + (uint64_t)at.tv_nsec;
}

/* CPU time of this process. */
static inline uint64_t bench_cpu_ns(void)
{
    return bench_clock_ns(CLOCK_PROCESS_CPUTIME_ID);
}

static inline uint64_t bench_wall_ns(void)
{
    return bench_clock_ns(CLOCK_MONOTONIC);
}

static inline void must(bool ok, const char *what)
{
    if (!ok) {
        (void)fprintf(stderr, "bench: %s\n", what);
        exit(1);
    }
}

/* Trees with millions of znodes need huge pages; otherwise address translation dominates a lookup.
 * glibc's malloc uses them only if an environment variable is set before the program starts, so
 * this function sets it and re-executes the program. Set BENCH_SMALL_PAGES to prevent that. */
static inline void bench_want_huge_pages(char **argv)
{
    if (getenv("GLIBC_TUNABLES") == NULL && getenv("BENCH_SMALL_PAGES") == NULL) {
        (void)setenv("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 1);
        (void)execv("/proc/self/exe", argv);
    }
}

/* The path of znode `number`; there is a directory for every 1,000 znodes. */
static inline struct span bench_path(uint64_t number, char *buffer, size_t size)
{
    unsigned long long directory = number / 1000;
    unsigned long long rest = number % 1000;
    int len = rest == 0 ? snprintf(buffer, size, "/dir%06llu", directory)
                        : snprintf(buffer, size, "/dir%06llu/node%06llu", directory, rest);

    return span_make(buffer, (size_t)len);
}
#define BENCH_NAME_LEN 10u /* length of the last path component: "node000042", "dir000000" */

#endif
