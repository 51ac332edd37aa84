/* random_turns.c - the seeds of unmodified programs take turns, so that a short search has each
 * kind of world. If a restart is costly, the order and the sizes of the worlds adapt to that. */
#include "sim/generate/random/calibration.h"
#include "sim/generate/random/random_world.h"

/* A native server loads its code with about 100 calls, and a JVM with 500 to several thousand. */
constexpr uint64_t COSTLY_START_CALLS = 400;
constexpr uint64_t START_WEIGHT_MAX = 4;

/* The steps are coarse, so that a few calls more on another host do not change the worlds. */
uint64_t random_start_weight(const struct world_options *ask)
{
    const uint64_t calls = ask->calibration == nullptr ? 0 : ask->calibration->restart_calls;

    return MIN(1 + calls / COSTLY_START_CALLS, START_WEIGHT_MAX);
}

uint64_t random_turn(const struct world_options *ask)
{
    const bool begins_with_pairs = random_start_weight(ask) > 1 && random_has_calm_worlds(ask);

    return ask->seed + (begins_with_pairs ? TURN_FEW_PAIRS - 1 : 0);
}

uint64_t random_scale_down(const struct world *world, uint64_t amount)
{
    const uint64_t weight = world->form == FORM_SCATTERED ? random_start_weight(world->ask) : 1;

    return (amount + weight - 1) / weight;
}
