/* lookup.c - name resolution, modelled on the live driver (live/names.h). A name is resolved at
 * each dial. If that is slow, the previous result is used at once and replaced when the new one
 * arrives. A process starts with no cached names. */
#include "base/ensure.h"
#include "sim/world/world.h"

#define LOOKUP_NEXT_US 250000u /* time lost on each unresponsive address */

/* Complete the pending lookup if it is due. */
static void lookup_settle(const struct sim *sim, struct sim_lookup *lookup)
{
    if (lookup->due_us != 0 && lookup->due_us <= sim->now_us) {
        lookup->known_us = lookup->fails ? lookup->known_us : lookup->due_us;
        lookup->due_us = 0;
    }
}

struct sim_route sim_look_up(struct sim *sim, const struct sim_process *p, uint32_t host)
{
    struct sim_pair *pair = sim_pair_at(sim, p->index, host);
    struct sim_lookup *lookup = &pair->lookup;
    const struct sim_link *link = &pair->link;
    struct sim_route route = {.from_us = sim->now_us, .found = true};

    if (lookup->incarnation != p->incarnation) {
        *lookup = (struct sim_lookup){.incarnation = p->incarnation};
    }
    lookup_settle(sim, lookup);
    if (link->lookup_max_us == 0) {
        lookup->known_us = link->nameless ? 0 : sim->now_us;
        lookup->due_us = 0;
        route.found = !link->nameless;
    } else {
        if (lookup->due_us == 0) {
            uint64_t draw = sim_draw_next(sim, DRAW_LOOKUP, p->index, host);

            lookup->due_us =
                sim->now_us + sim_draw_range(sim, draw, link->lookup_min_us, link->lookup_max_us);
            lookup->fails = link->nameless;
        }
        if (lookup->known_us == 0) {
            route.from_us = lookup->due_us;
            route.found = !lookup->fails;
        }
    }
    route.lost = lookup->known_us != 0 && lookup->known_us < sim->processes[host]->moved_us;
    sim_impact_if(sim, link->lookup_max_us > 0 || link->nameless || link->dead > 0,
                  SIM_IMPACT_LOOKED_UP, p->index, host);
    sim_impact_if(sim, route.lost, SIM_IMPACT_MISDIALED, p->index, host);
    if (route.found && !route.lost && lookup->tried != link->dead) {
        route.from_us += (uint64_t)link->dead * LOOKUP_NEXT_US;
        lookup->tried = link->dead; /* the working address is tried first from now on */
    }
    return route;
}

void sim_move(struct sim *sim, uint32_t process)
{
    ENSURE(process < sim->process_count);
    sim->processes[process]->moved_us = sim->now_us;
    for (uint32_t other = 0; other < sim->process_count; other++) {
        if (other != process) {
            sim_break(sim, process, other, process);
        }
    }
}
