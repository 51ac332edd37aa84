#include "sim/service/service_sums.h"

#define RANGES_MAX 4096u
#define TOTAL_MAX  (UINT64_C(1) << 61)

struct range {
    int64_t low, high;
};

void service_sums_init(struct service_sums *sums, struct mem *mem)
{
    *sums = (struct service_sums){0};
    bytes_init(&sums->ranges, mem);
    bytes_init(&sums->spare, mem);
    bytes_fill(&sums->ranges, 0, sizeof(struct range));
    sums->lost = sums->ranges.failed;
}

/* Merge the ranges with a copy that is shifted by `delta`. Small deltas soon leave one range. */
static void spread(struct service_sums *sums, int64_t delta)
{
    const struct range *old = (const void *)sums->ranges.at;
    size_t count = sums->ranges.len / sizeof(*old);
    struct bytes made = sums->spare;
    struct range last = {sums->low, sums->low};

    bytes_clear(&made);
    for (size_t plain = 0, shifted = 0; plain < count || shifted < count;) {
        bool shifts =
            plain == count || (shifted < count && old[shifted].low + delta < old[plain].low);
        struct range next = old[shifts ? shifted++ : plain++];

        next = shifts ? (struct range){next.low + delta, next.high + delta} : next;
        if (next.low > last.high + 1) {
            bytes_raw(&made, &last, sizeof(last));
            last = next;
        }
        last.high = next.high > last.high ? next.high : last.high;
    }
    bytes_raw(&made, &last, sizeof(last));
    sums->spare = sums->ranges;
    sums->ranges = made;
    sums->lost = made.failed || made.len > RANGES_MAX * sizeof(last);
}

void service_sums_add(struct service_sums *sums, int64_t delta, bool sure)
{
    sums->total += delta < 0 ? 0 - (uint64_t)delta : (uint64_t)delta;
    sums->lost = sums->lost || sums->total > TOTAL_MAX;
    if (sums->lost) {
        return;
    }
    *(sure ? &sums->sure : delta < 0 ? &sums->low : &sums->high) += delta;
    if (!sure) {
        spread(sums, delta);
    }
}

bool service_sums_has(const struct service_sums *sums, int64_t value)
{
    const struct range *ranges = (const void *)sums->ranges.at;

    for (size_t i = 0; !sums->lost && i < sums->ranges.len / sizeof(*ranges); i++) {
        if (value >= sums->sure + ranges[i].low && value <= sums->sure + ranges[i].high) {
            return true;
        }
    }
    return sums->lost;
}
