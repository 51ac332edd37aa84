#include "sim/world/world.h"

void sim_want_impacts(struct sim *sim, struct sim_impacts impacts)
{
    sim->impacts = impacts;
}

void sim_report_impact(const struct sim *sim, enum sim_impact impact, uint32_t from, uint32_t to)
{
    sim_impact_if(sim, true, impact, from, to);
}
