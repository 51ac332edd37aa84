/* random_timers.c - chooses the worlds in which the timers of idle threads are late. */
#include "sim/generate/random/random_world.h"
#include "sim/layers/layers.h"

#include <string.h>

/* Late timers can also hide a bug. This period has no common factor with those of the kinds of
 * worlds and of their paces, so each of those has exact worlds. */
#define EXACT_EVERY 5u

bool random_has_late_timers(const struct world_options *ask)
{
    return ask->late_timers && random_turn(ask) % EXACT_EVERY != 1 && random_is_dense(ask) &&
           layers_have(ask->guest, LAYER_CLUSTER) &&
           !random_base_has(ask->base, "cluster", "timer-slack") &&
           (ask->with == NULL || strstr(ask->with, "timer-slack=") == NULL);
}
