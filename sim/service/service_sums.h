/* service_sums.h - the values that a counter can have once every add has ended: the sum of the
 * acknowledged adds and of any subset of those with an unknown outcome.
 *
 * Source: maelstrom.workload.pn-counter. */
#ifndef SIM_SERVICE_SERVICE_SUMS_H
#define SIM_SERVICE_SERVICE_SUMS_H

#include "base/bytes.h"

struct service_sums {
    int64_t sure;               /* the sum of the acknowledged adds */
    int64_t low, high;          /* the least and the most that the others can add */
    uint64_t total;             /* of all magnitudes */
    struct bytes ranges, spare; /* what they can add, as sorted ranges that do not touch */
    bool lost;                  /* the sums are too large, or too scattered, to keep */
};

void service_sums_init(struct service_sums *sums, struct mem *mem);
void service_sums_add(struct service_sums *sums, int64_t delta, bool sure);
/* True for every value if the sums are `lost`. */
bool service_sums_has(const struct service_sums *sums, int64_t value);

#endif
