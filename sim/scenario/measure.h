/* measure.h - conditions that compare a measurement of the workload with a bound, such as
 * `write-gap <= 1s of w1`. sim/runner/lines/runner_workload.c evaluates them. */
#ifndef SIM_SCENARIO_MEASURE_H
#define SIM_SCENARIO_MEASURE_H

#include "sim/scenario/scenario.h"

#define SCN_MEASURE_WORDS "write-gap|latency|errors|failed|unknown|elections|throughput"
enum scn_measure_kind { /* in the order of SCN_MEASURE_WORDS */
    SCN_MEASURE_GAP,
    SCN_MEASURE_LATENCY,
    SCN_MEASURE_ERRORS,
    SCN_MEASURE_FAILED,
    SCN_MEASURE_UNKNOWN,
    SCN_MEASURE_ELECTIONS,
    SCN_MEASURE_THROUGHPUT,
};

/* How a value relates to the bound. A comparison such as <= accepts a set of these bits. */
#define SCN_BELOW    1u
#define SCN_AT_BOUND 2u
#define SCN_ABOVE    4u

#define SCN_WHOLE_PPM 1000000u

struct scn_measure {
    enum scn_measure_kind kind;
    uint32_t index;    /* among the measures of the file */
    uint32_t accepts;  /* SCN_BELOW, SCN_AT_BOUND, SCN_ABOVE; `not` is not applied */
    uint64_t bound;    /* microseconds, a count, one per second, or ppm if `share` */
    bool share;        /* ERRORS, FAILED, UNKNOWN: the bound is a share of all operations */
    uint32_t rank_ppm; /* LATENCY: p99 is 990000 */
    struct span rank_words, bound_words, of_words; /* as written */
    uint32_t name;                                 /* `of w1`, or SCN_NONE */
    struct scn_roles roles;                        /* `of c1`; always the same processes */
    uint64_t from_us;
    uint64_t until_us; /* UINT64_MAX: no end */
};

/* The state that a server enters when it has won an election; SCN_NONE if the guest has none. */
uint32_t scn_elected_state(const struct guest *guest);
bool scn_measures_throughput(const struct scenario *scenario);

#endif
