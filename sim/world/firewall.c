/* firewall.c - faults that affect only the connections which one process dials to one port.
 *
 * Each connection keeps a copy of its rule, so that the list is searched only when a dial begins or
 * a rule changes. */
#include "sim/world/firewall.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/world.h"

/* A trickle arrives in pieces of this size, so that its receiver can tell it from silence. */
#define TRICKLE_PIECE_BYTES 1024u

static struct sim_port_rule *firewall_rule_at(const struct sim *sim, uint64_t index)
{
    return ring_at(&sim->port_rules, index);
}

static struct sim_port_rule *firewall_find(const struct sim *sim, uint32_t from, uint32_t to,
                                           uint32_t port)
{
    for (uint64_t i = 0; i < ring_count(&sim->port_rules); i++) {
        struct sim_port_rule *rule = firewall_rule_at(sim, i);

        if (rule->from == from && rule->to == to && rule->port == port) {
            return rule;
        }
    }
    return NULL;
}

struct sim_filter sim_firewall_filter_of(const struct sim *sim, const struct sim_conn *conn)
{
    const struct sim_port_rule *rule =
        firewall_find(sim, conn->ends[0].process, conn->ends[1].process, conn->port);

    return rule == NULL ? (struct sim_filter){.kind = SIM_FILTER_NONE} : rule->filter;
}

void sim_set_port_rule(struct sim *sim, struct sim_port_rule rule)
{
    struct sim_port_rule *stored = firewall_find(sim, rule.from, rule.to, rule.port);

    ENSURE(rule.from < sim->process_count && rule.to < sim->process_count);
    ENSURE((rule.filter.kind == SIM_FILTER_TRICKLES) == (rule.filter.kib_s != 0));
    if (stored == NULL) {
        stored = sim_ring_push(sim, &sim->port_rules);
    }
    *stored = rule;
    for (uint32_t i = 0; i < sim->conn_count; i++) {
        struct sim_conn *conn = sim->conns[i];

        if (conn->live && conn->ends[0].process == rule.from && conn->ends[1].process == rule.to &&
            conn->port == rule.port) {
            sim_stream_set_filter(sim, conn, rule.filter);
        }
    }
}

void sim_clear_port_rules(struct sim *sim, uint32_t from, uint32_t to)
{
    for (uint64_t i = 0; i < ring_count(&sim->port_rules); i++) {
        const struct sim_port_rule *rule = firewall_rule_at(sim, i);

        if (rule->from == from && rule->to == to && rule->filter.kind != SIM_FILTER_NONE) {
            sim_set_port_rule(sim,
                              (struct sim_port_rule){.from = from, .to = to, .port = rule->port});
        }
    }
}

bool sim_has_port_rule(const struct sim *sim, uint32_t from, uint32_t to)
{
    for (uint64_t i = 0; i < ring_count(&sim->port_rules); i++) {
        const struct sim_port_rule *rule = firewall_rule_at(sim, i);

        if (rule->from == from && rule->to == to && rule->filter.kind != SIM_FILTER_NONE) {
            return true;
        }
    }
    return false;
}

struct sim_trickle sim_firewall_trickle(const struct sim *sim, const struct sim_conn *conn,
                                        uint64_t waiting_bytes)
{
    const uint64_t bytes = MIN(waiting_bytes, TRICKLE_PIECE_BYTES);

    ENSURE(conn->filter.kind == SIM_FILTER_TRICKLES);
    sim_impact_if(sim, true, SIM_IMPACT_NARROWED, conn->ends[0].process, conn->ends[1].process);
    return (struct sim_trickle){.bytes = bytes,
                                .us = bytes * 1000000 / ((uint64_t)conn->filter.kib_s * 1024)};
}
