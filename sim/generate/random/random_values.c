/* random_values.c - the size of the values that a world asks its client programs to write. */
#include "sim/generate/random/random_dense.h"
#include "sim/service.h"

#define LARGE_BYTES 8192u  /* a usual buffer */
#define HUGE_BYTES  65536u /* a usual chunk, and the limit of a length of 16 bits */

bool random_may_pad(const struct world *world)
{
    return world->ask->traits.has_programs && random_may_rush(world) &&
           !random_base_replaces(world->ask->base, "workload");
}

bool random_may_grow(const struct world *world)
{
    return random_may_pad(world) && world->guest->service->kind == SERVICE_KV;
}

bool random_may_contend(const struct world *world)
{
    return random_may_pad(world) && !random_has_transactions(world);
}

/* The calibration knows messages by their size, so the worlds that try most of the pairs keep its
 * values. The other services accumulate theirs, which huge ones would make too costly. */
void random_choose_value_bytes(struct world *world)
{
    struct draws *draws = &world->draws;
    uint64_t twelfth;

    if (!random_may_pad(world) || world->style == STYLE_CONTENTION) {
        return;
    }
    random_part_enter(draws, PART_VALUE_BYTES);
    twelfth = draws_below(draws, 12);
    if (world->form == FORM_CALIBRATION || world->style == STYLE_FEW_PAIRS ||
        world->style == STYLE_MANY_PAIRS) {
        world->value_bytes = CALIBRATION_VALUE_BYTES;
    } else if (world->style == STYLE_GROWTH) {
        world->value_bytes = draws_between(draws, LARGE_BYTES + 1, HUGE_BYTES / 2);
    } else if (twelfth == 0 && world->form == FORM_DENSE &&
               world->guest->service->kind == SERVICE_KV) {
        world->value_bytes = draws_between(draws, HUGE_BYTES + 1, 3 * HUGE_BYTES / 2);
    } else if (twelfth < 4) {
        world->value_bytes = draws_spread(draws, LARGE_BYTES + 1, HUGE_BYTES / 2);
    } else if (twelfth < 6) {
        world->value_bytes = draws_spread(draws, 128, LARGE_BYTES - 1);
    }
}

void random_add_value_bytes(struct world *world)
{
    if (world->value_bytes > 0) {
        draws_put(&world->workload, world->value_bytes > HUGE_BYTES ? " keys=4 bytes=" : " bytes=");
        draws_put_u64(&world->workload, world->value_bytes);
    }
}
