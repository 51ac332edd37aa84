#include "sim/generate/random/draws.h"

#include "base/minmax.h"
#include "base/rand.h"
#include "base/strings.h"
#include "base/text.h"

uint64_t draws_below(struct draws *draws, uint64_t bound)
{
    return rand_scale(rand_keyed(draws->seed, draws->kind, draws->stream, draws->nth++), bound);
}

uint64_t draws_between(struct draws *draws, uint64_t low, uint64_t high)
{
    return low + draws_below(draws, high - low + 1);
}

bool draws_one_in(struct draws *draws, uint64_t count)
{
    return draws_below(draws, count) == 0;
}

uint64_t draws_spread(struct draws *draws, uint64_t low, uint64_t high)
{
    uint64_t steps = 0;

    while (low << (steps + 1) <= high) {
        steps++;
    }
    low <<= draws_below(draws, steps + 1);
    high = MIN(high, 2 * low);
    return draws_between(draws, low, high);
}

void draws_put(struct bytes *out, const char *words)
{
    bytes_str(out, words);
}

void draws_put_u64(struct bytes *out, uint64_t number)
{
    draws_put(out, decimal_u64(number).at);
}
