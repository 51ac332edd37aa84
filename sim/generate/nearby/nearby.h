/* nearby.h - the nearby worlds of a finding: its lines with another seed, another workload and
 * another timing of the faults (README.md). */
#ifndef SIM_GENERATE_NEARBY_NEARBY_H
#define SIM_GENERATE_NEARBY_NEARBY_H

#include "sim/scenario/scenario.h"

struct nearby_rules {
    struct span violated; /* see sim/scenario/violated.h */
    bool own_workload;    /* the user has chosen its options, so only its seed varies */
    bool gently;          /* as after a missed deadline: no longer faults, and no more load */
    uint64_t failed_us;   /* when a whole random world failed; 0 for a shrunk one */
};

/* Write the world with this number, counted from 1. Its `fuzz` line has its seed. */
void nearby_write(const struct scenario *scenario, const struct nearby_rules *rules,
                  uint64_t number, struct bytes *out);

/* How many nearby worlds have failed like the finding, while the programs had the bug. */
struct nearby_rate {
    uint32_t failed, tried;
};
/* With so many failures to be expected, a bug that is still there passes in under 1 % of cases. */
#define NEARBY_FAILURES_ENOUGH 5u

/* The number of worlds that a fix must pass, if each costs `world_us` of CPU time (0: unknown). */
uint32_t nearby_count(struct nearby_rate rate, uint64_t world_us);
/* About how many of so many worlds would fail with the bug. */
uint64_t nearby_expected_failures(struct nearby_rate rate, uint64_t worlds);

#endif
