/* inject.c - see sim/inject.h. */

#include "base/ensure.h"
#include "sim/world/faults.h"
#include "sim/world/world.h"

void sim_inject(struct sim *sim, uint32_t from, uint32_t to, struct span bytes)
{
    ENSURE(sim->current == NULL);
    if (sim_is_up(sim, from)) {
        sim_post(sim, sim->processes[from], &(struct effect){.process = to, .bytes = bytes});
    }
}
