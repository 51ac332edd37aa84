#include "sim/support/order.h"

#include "base/ensure.h"

void order_init(struct order *order, struct mem *mem)
{
    *order = (struct order){.mem = mem};
}

void order_drop(struct order *order)
{
    mem_put(order->mem, order->items, order->room * sizeof(*order->items));
}

bool order_tell(struct order *order, uint64_t at_us, int64_t place)
{
    const struct order_item *last = order->count == 0 ? NULL : &order->items[order->count - 1];

    ENSURE(last == NULL || last->at_us <= at_us);
    if (last != NULL && last->place >= place) {
        return true; /* nothing new */
    }
    if (!mem_reserve(order->mem, &order->items, &order->room, order->count,
                     sizeof(*order->items))) {
        return false;
    }
    order->items[order->count++] = (struct order_item){.at_us = at_us, .place = place};
    return true;
}

int64_t order_known(const struct order *order, uint64_t at_us, int64_t limit)
{
    uint32_t low = 0;
    uint32_t high = order->count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (order->items[middle].at_us < at_us && order->items[middle].place < limit) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? INT64_MIN : order->items[low - 1].place;
}
