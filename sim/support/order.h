/* order.h - tracks which log positions had been observed by what time.
 *
 * If every operation has a position in one log, linearizability can be checked without a search: an
 * operation that begins after any client has observed a position must come after that position. The
 * cost is O(log n) per operation. */
#ifndef SIM_SUPPORT_ORDER_H
#define SIM_SUPPORT_ORDER_H

#include "base/mem.h"

#include <stdint.h>

struct order_item {
    uint64_t at_us;
    int64_t place;
};
struct order {
    struct mem *mem;
    struct order_item *items; /* increasing in both time and place */
    uint32_t count, room;
};

void order_init(struct order *order, struct mem *mem);
void order_drop(struct order *order);
/* Record that `place` was observed at `at_us`. Calls must be in time order. Returns false when out
 * of memory. */
bool order_tell(struct order *order, uint64_t at_us, int64_t place);
/* The greatest place below `limit` that was observed before `at_us`; INT64_MIN if none. With a
 * limit other than INT64_MAX the result may be too small, but never too large. */
int64_t order_known(const struct order *order, uint64_t at_us, int64_t limit);

#endif
