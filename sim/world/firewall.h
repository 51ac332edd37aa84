/* firewall.h - private to the world: what a firewall or a cut link does to one connection. */
#ifndef SIM_WORLD_FIREWALL_H
#define SIM_WORLD_FIREWALL_H

#include "sim/world/world.h"

struct sim_filter sim_firewall_filter_of(const struct sim *sim, const struct sim_conn *conn);
/* The next piece that a trickling connection carries, and how long that takes. */
struct sim_trickle {
    uint64_t bytes, us;
};
struct sim_trickle sim_firewall_trickle(const struct sim *sim, const struct sim_conn *conn,
                                        uint64_t waiting_bytes);
/* Does a cut link or a firewall hold back what the end `side` sends? */
static inline bool sim_conn_is_cut(const struct sim *sim, const struct sim_conn *conn,
                                   uint32_t side)
{
    return conn->filter.kind == SIM_FILTER_DROPS ||
           sim_pair_at(sim, conn->ends[side].process, conn->ends[1 - side].process)->link.cut;
}
/* Report that impact, if there is one. */
static inline void sim_conn_report_cut(const struct sim *sim, const struct sim_conn *conn,
                                       uint32_t side)
{
    const uint32_t from = conn->ends[side].process;
    const uint32_t to = conn->ends[1 - side].process;

    sim_impact_if(sim, sim_pair_at(sim, from, to)->link.cut, SIM_IMPACT_BLOCKED, from, to);
    sim_impact_if(sim, conn->filter.kind == SIM_FILTER_DROPS, SIM_IMPACT_BLOCKED,
                  conn->ends[0].process, conn->ends[1].process);
}

#endif
