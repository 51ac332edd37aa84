/* isolation_graph.h - the dependencies between transactions, and the search for their cycles.
 *
 * The first nodes are the transactions. The others are relays, which stand for edges from many
 * transactions to many others. An edge into a relay has the real kind, and the edges out of it have
 * the kind ISOLATION_ONWARD. */
#ifndef SIM_HISTORY_ISOLATION_GRAPH_H
#define SIM_HISTORY_ISOLATION_GRAPH_H

#include "sim/history/history_in.h"
#include "sim/history/isolation.h"

struct isolation_edge {
    uint32_t to;
    enum isolation_dependency kind;
    uint32_t own, other; /* as in struct isolation_link */
    uint32_t next;       /* from the same node; the edges count from 1 */
};
/* All its memory belongs to `work`. Once that is out of memory, no call has an effect. */
struct isolation_graph {
    struct history_work *work;
    uint32_t *first_edges;
    struct isolation_edge *edges;
    uint32_t txn_count, node_count, node_room, edge_count, edge_room;
};

/* ---- isolation_graph.c ---- */

void isolation_graph_init(struct isolation_graph *graph, struct history_work *work,
                          uint32_t txn_count);
uint32_t isolation_graph_add_relay(struct isolation_graph *graph);
/* An edge from a node to itself is ignored. */
void isolation_graph_add(struct isolation_graph *graph, uint32_t from, struct isolation_edge edge);

/* The walks that a search may take. Its state is twice the node, plus 1 after an edge ISOLATION_RW
 * if `apart` is set. */
struct isolation_walks {
    uint32_t kinds; /* the bit 1 << kind for each */
    bool apart;     /* no edge ISOLATION_RW may follow another */
};

/* The state after the edge, or HISTORY_NONE if the walk may not take it. */
static inline uint32_t isolation_walk(struct isolation_walks walks, uint32_t state,
                                      const struct isolation_edge *edge)
{
    const uint32_t marks = walks.apart && edge->kind == ISOLATION_RW;

    if (edge->kind == ISOLATION_ONWARD) {
        return 2 * edge->to + (state & 1);
    }
    return (walks.kinds >> edge->kind & 1) == 0 || (state & marks) != 0 ? HISTORY_NONE
                                                                        : 2 * edge->to + marks;
}

/* Give the states of each strongly connected component a number of their own, and those on no cycle
 * 0. `within` is NULL, or such numbers for walks without `apart` that include these. Returns
 * whether there is a cycle. */
bool isolation_graph_components(const struct isolation_graph *graph, struct isolation_walks walks,
                                const uint32_t *within, uint32_t *components);

/* ---- isolation_cycles.c ---- */

struct isolation_cycle {
    struct isolation_link *links;
    uint32_t length, room; /* a length of 0: none was found */
};
enum isolation_anomaly isolation_classify(const struct isolation_cycle *cycle);
/* Add a short cycle of each anomaly to `cycles`, which must be zeroed. If the
 * graph has a cycle that some level forbids, one that this level forbids is always found. */
void isolation_graph_find_cycles(const struct isolation_graph *graph,
                                 struct isolation_cycle cycles[ISOLATION_ANOMALY_COUNT]);

#endif
