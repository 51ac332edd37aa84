/* isolation_graph.c - builds the graph of dependencies, and finds its strongly connected
 * components.
 *
 * Source: Tarjan, "Depth-first search and linear graph algorithms" (1972). */
#include "sim/history/isolation_graph.h"

#define UNSEEN   0u
#define ASSIGNED UINT32_MAX

void isolation_graph_init(struct isolation_graph *graph, struct history_work *work,
                          uint32_t txn_count)
{
    *graph = (struct isolation_graph){
        .work = work, .txn_count = txn_count, .node_count = txn_count, .edge_count = 1};
    (void)history_grow(work, &graph->first_edges, &graph->node_room, txn_count, sizeof(uint32_t));
}

uint32_t isolation_graph_add_relay(struct isolation_graph *graph)
{
    if (!graph->work->out_of_memory) {
        (void)history_grow(graph->work, &graph->first_edges, &graph->node_room,
                           graph->node_count + 1, sizeof(uint32_t));
    }
    return graph->node_count++;
}

void isolation_graph_add(struct isolation_graph *graph, uint32_t from, struct isolation_edge edge)
{
    if (from != edge.to && !graph->work->out_of_memory &&
        history_grow(graph->work, &graph->edges, &graph->edge_room, graph->edge_count + 1,
                     sizeof(edge))) {
        edge.next = graph->first_edges[from];
        graph->first_edges[from] = graph->edge_count;
        graph->edges[graph->edge_count++] = edge;
    }
}

/* ---- components ---- */

struct descent {
    const struct isolation_graph *graph;
    struct isolation_walks walks;
    const uint32_t *within;
    uint32_t *components;
    uint32_t *lowest;  /* by state: the first place in `pending` that it reaches, from 1 */
    uint32_t *pending; /* the states without a component so far */
    struct frame {
        uint32_t state, edge, place;
    } *path;
    uint32_t pending_count, pending_room, depth, path_room, component_count;
};

static void enter(struct descent *it, uint32_t state)
{
    struct history_work *work = it->graph->work;

    if (history_grow(work, &it->pending, &it->pending_room, it->pending_count + 1,
                     sizeof(*it->pending)) &&
        history_grow(work, &it->path, &it->path_room, it->depth + 1, sizeof(*it->path))) {
        it->pending[it->pending_count++] = state;
        it->lowest[state] = it->pending_count;
        it->path[it->depth++] =
            (struct frame){state, it->graph->first_edges[state / 2], it->pending_count};
    }
}

static void leave(struct descent *it)
{
    const struct frame frame = it->path[--it->depth];
    uint32_t component;

    if (it->lowest[frame.state] != frame.place) {
        return;
    }
    component = it->pending_count > frame.place ? ++it->component_count : 0;
    while (it->pending_count >= frame.place) {
        const uint32_t state = it->pending[--it->pending_count];

        it->components[state] = component;
        it->lowest[state] = ASSIGNED;
    }
}

/* An edge to a new state is taken again after the return from it. */
static void advance(struct descent *it, struct frame *frame)
{
    const struct isolation_edge *edge = &it->graph->edges[frame->edge];
    const uint32_t next = isolation_walk(it->walks, frame->state, edge);
    const bool follows =
        next != HISTORY_NONE &&
        (it->within == NULL || it->within[next & ~1u] == it->within[frame->state & ~1u]);

    if (follows && it->lowest[next] == UNSEEN) {
        enter(it, next);
        return;
    }
    if (follows && it->lowest[next] < it->lowest[frame->state]) {
        it->lowest[frame->state] = it->lowest[next];
    }
    frame->edge = edge->next;
}

bool isolation_graph_components(const struct isolation_graph *graph, struct isolation_walks walks,
                                const uint32_t *within, uint32_t *components)
{
    struct history_work *work = graph->work;
    const struct history_block *mark = work->blocks;
    struct descent it = {.graph = graph,
                         .walks = walks,
                         .within = within,
                         .components = components,
                         .lowest = history_get(work, 2ull * graph->node_count, sizeof(uint32_t))};

    memset(components, 0, sizeof(*components) * 2 * graph->node_count);
    /* Most edges lead to later transactions, so this order keeps the path short. */
    for (uint32_t txn = graph->txn_count; txn-- > 0 && !work->out_of_memory;) {
        const uint32_t state = 2 * txn;

        if (it.lowest[state] == UNSEEN && (within == NULL || within[state] != 0)) {
            enter(&it, state);
        }
        while (it.depth > 0 && !work->out_of_memory) {
            if (it.path[it.depth - 1].edge == 0) {
                leave(&it);
            } else {
                advance(&it, &it.path[it.depth - 1]);
            }
        }
    }
    history_release(work, mark);
    return it.component_count > 0 && !work->out_of_memory;
}
