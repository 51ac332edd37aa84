/* workload.h - what the operations of a run achieved: outcomes, write gaps and latencies.
 *
 * The workload consists of the operations that scenario lines start. Requests that a guest starts
 * by itself, such as the steps of a lock recipe, are not part of it. */
#ifndef SIM_RUNNER_WORKLOAD_H
#define SIM_RUNNER_WORKLOAD_H

#include "base/text.h"

#include <stdint.h>

/* The latency of an operation that was not acknowledged. */
#define WORKLOAD_NEVER UINT64_MAX

/* The percentiles of the summary: X(name, rank in ppm). */
#define WORKLOAD_RANK_MAP(X) X("p50", 500000) X("p90", 900000) X("p99", 990000) X("max", 1000000)
#define WORKLOAD_RANKS       4u

struct workload_counts {
    uint32_t operations, acknowledged, failed, unknown, pending;
};

/* A time without an acknowledged write. */
struct workload_gap {
    uint64_t from_us, to_us;
    bool open; /* no acknowledged write has ended it */
};

/* From guest_report_traffic. */
struct workload_traffic {
    uint32_t operations; /* 0: there is no report */
    bool has_stable;
    uint64_t messages, per_hundred; /* between servers: in all, and for 100 operations */
    uint64_t stable_us[2];          /* p50 and max of the time until a write is visible */
};

struct workload_summary {
    struct workload_traffic traffic;
    struct workload_counts counts;
    bool has_writes;
    struct workload_gap gap; /* the longest one, if has_writes */
    uint64_t latency_us[WORKLOAD_RANKS];
    uint64_t per_kilosecond; /* acknowledged operations */
    bool has_elections;      /* the guest has leaders */
    uint32_t elections;
};

/* The lowest, the sum and the highest of the runs with operations, for a range of seeds. */
struct workload_range {
    uint64_t runs;
    struct workload_spread {
        uint64_t low, sum, high;
    } per_kilosecond, p50_us, p99_us;
};
void workload_range_add(struct workload_range *range, const struct workload_summary *summary);

/* For Terrarium's own guests: add this to the summary. */
struct guest_run;
void guest_report_traffic(struct guest_run *run, struct workload_traffic traffic);

/* "27.5 per second" */
void workload_put_rate(struct text *text, uint64_t per_kilosecond);
/* "12.500 ms" */
void workload_put_ms(struct text *text, uint64_t us);
/* "212.000 ms, from 3.100000 s to 3.312000 s" */
void workload_put_gap(struct text *text, const struct workload_gap *gap);

#endif
