/* exact_timers.h - a failure with late timers counts only if a world with exact ones fails too. */
#ifndef SIM_SOURCE_RANDOM_EXACT_TIMERS_H
#define SIM_SOURCE_RANDOM_EXACT_TIMERS_H

#include "sim/source/random/world.h"

/* `outcome` is that of a world with late timers. Unless it has passed, replace it with that of a
 * world with exact ones, and set its `only` and `unconfirmed`. Returns false like campaign_play. */
bool exact_timers_confirm(const struct world_options *ask, struct bytes *text,
                          struct campaign_outcome *outcome);
/* Like random_write, for the world ask->nearby. */
void exact_timers_write(const struct world_options *ask, struct bytes *text);

#endif
