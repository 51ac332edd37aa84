/* isolation_cycles.c - finds short cycles of each kind.
 *
 * Each level forbids the cycles of one kind of walk, so the components of that walk decide the
 * verdict. A breadth-first search inside a component then gives the cycle to show. Further searches
 * only look for a shorter one, and share a budget. */
#include "base/array.h"
#include "base/ensure.h"
#include "sim/history/isolation_graph.h"

#define BUDGET_LEAST 200000u /* edges that the searches for one anomaly may follow */

#define WW      (1u << ISOLATION_WW | 1u << ISOLATION_SESSION | 1u << ISOLATION_REAL_TIME)
#define WW_WR   (WW | 1u << ISOLATION_WR)
#define ONLY_RW (1u << ISOLATION_RW)
#define ANY     (WW_WR | ONLY_RW)

static const struct shape {
    enum isolation_anomaly anomaly;
    struct isolation_walks walks;
    uint32_t first, later; /* the kinds of its edges */
} shapes[] = {
    /* each row allows the walks of the row above */
    {ISOLATION_G0, {WW, false}, WW, WW},
    {ISOLATION_G1C, {WW_WR, false}, 1u << ISOLATION_WR, WW_WR},
    /* Only this search can fail after its first edge. The next one covers its cycles. */
    {ISOLATION_G_SINGLE, {ANY, true}, ONLY_RW, WW_WR},
    {ISOLATION_G_NONADJACENT, {ANY, true}, ONLY_RW, ANY},
    {ISOLATION_G2_ITEM, {ANY, false}, ONLY_RW, ANY},
};

struct search {
    const struct isolation_graph *graph;
    const struct shape *shape;
    struct isolation_cycle *cycles;
    uint32_t *components;
    struct arrival {
        uint32_t from, edge; /* by state; the edge is 0 until this search gets there */
    } *arrivals;
    struct queue {
        uint32_t *states;
        uint32_t next, count;
    } txns, relays;
    uint64_t steps;
    struct isolation_cycle found;
    uint32_t *places; /* by transaction: 0, except inside cut_out_simple_cycle */
};

/* ---- a walk that has returned ---- */

static void collect_links(struct search *search, uint32_t start)
{
    struct isolation_cycle *found = &search->found;
    uint32_t other = HISTORY_NONE;
    uint32_t state = start;

    found->length = 0;
    do {
        const struct isolation_edge *edge = &search->graph->edges[search->arrivals[state].edge];

        other = edge->to < search->graph->txn_count ? edge->other : other;
        state = search->arrivals[state].from;
        if (edge->kind != ISOLATION_ONWARD &&
            history_grow(search->graph->work, &found->links, &found->room, found->length + 1,
                         sizeof(*found->links))) {
            found->links[found->length++] =
                (struct isolation_link){state / 2, edge->kind, edge->own, other};
        }
    } while (state != start);
    for (uint32_t i = 0; i < found->length / 2; i++) {
        const struct isolation_link link = found->links[i];

        found->links[i] = found->links[found->length - 1 - i];
        found->links[found->length - 1 - i] = link;
    }
}

/* A shortest walk passes a transaction twice only if it first arrives by ISOLATION_RW, and needs a
 * detour to leave by ISOLATION_RW. That detour is a cycle that neither begins nor ends with such an
 * edge. */
static void cut_out_simple_cycle(struct search *search)
{
    struct isolation_cycle *found = &search->found;
    uint32_t end = 0;
    uint32_t first;

    ENSURE(found->links != NULL);
    for (; end < found->length && search->places[found->links[end].txn] == 0; end++) {
        search->places[found->links[end].txn] = end + 1;
    }
    first = end < found->length ? search->places[found->links[end].txn] - 1 : 0;
    for (uint32_t i = 0; i < end; i++) {
        search->places[found->links[i].txn] = 0;
    }
    found->length = end - first;
    memmove(found->links, found->links + first, found->length * sizeof(*found->links));
}

/* Of several edges between two transactions, keep the one that the weakest level respects. */
static void strengthen(struct search *search, struct isolation_link *link, uint32_t to)
{
    const struct isolation_graph *graph = search->graph;

    for (uint32_t i = graph->first_edges[link->txn]; i != 0; i = graph->edges[i].next) {
        const struct isolation_edge *edge = &graph->edges[i];

        search->steps++;
        if (edge->to == to && link->kind <= ISOLATION_RW && edge->kind < link->kind) {
            *link = (struct isolation_link){link->txn, edge->kind, edge->own, edge->other};
        }
    }
}

enum isolation_anomaly isolation_classify(const struct isolation_cycle *cycle)
{
    uint32_t counts[ISOLATION_ONWARD] = {0};

    for (uint32_t i = 0; i < cycle->length; i++) {
        counts[cycle->links[i].kind]++;
        if (cycle->links[i].kind == ISOLATION_RW &&
            cycle->links[(i + 1) % cycle->length].kind == ISOLATION_RW) {
            return ISOLATION_G2_ITEM;
        }
    }
    if (counts[ISOLATION_RW] > 0) {
        return counts[ISOLATION_RW] == 1 ? ISOLATION_G_SINGLE : ISOLATION_G_NONADJACENT;
    }
    return counts[ISOLATION_WR] > 0 ? ISOLATION_G1C : ISOLATION_G0;
}

static void keep_cycle(struct search *search, uint32_t start)
{
    struct isolation_cycle *found = &search->found;
    struct isolation_cycle *best;

    collect_links(search, start);
    if (search->graph->work->out_of_memory) {
        return;
    }
    cut_out_simple_cycle(search);
    for (uint32_t i = 0; i < found->length; i++) {
        strengthen(search, &found->links[i], found->links[(i + 1) % found->length].txn);
    }
    best = &search->cycles[isolation_classify(found)];
    if (best->length == 0 || found->length < best->length) {
        const struct isolation_cycle longer = *best;

        *best = *found;
        *found = longer;
    }
}

/* ---- breadth-first search ---- */

static void follow_edges(struct search *search, uint32_t state, uint32_t kinds)
{
    const struct isolation_graph *graph = search->graph;
    const struct isolation_walks walks = {kinds, search->shape->walks.apart};

    for (uint32_t i = graph->first_edges[state / 2]; i != 0; i = graph->edges[i].next) {
        const uint32_t next = isolation_walk(walks, state, &graph->edges[i]);

        search->steps++;
        if (next != HISTORY_NONE && search->components[next] == search->components[state] &&
            search->arrivals[next].edge == 0) {
            struct queue *queue = next / 2 < graph->txn_count ? &search->txns : &search->relays;

            search->arrivals[next] = (struct arrival){state, i};
            queue->states[queue->count++] = next;
        }
    }
}

/* A relay adds nothing to the length of a cycle, so it is passed at once. */
static void expand(struct search *search, uint32_t state, uint32_t kinds, uint32_t start)
{
    follow_edges(search, state, kinds);
    while (search->relays.next < search->relays.count && search->arrivals[start].edge == 0) {
        follow_edges(search, search->relays.states[search->relays.next++], 0);
    }
}

static void forget(struct search *search, struct queue *queue)
{
    for (uint32_t i = 0; i < queue->count; i++) {
        search->arrivals[queue->states[i]].edge = 0;
    }
    queue->next = queue->count = 0;
}

static void search_from(struct search *search, uint32_t start)
{
    const uint32_t best = search->cycles[search->shape->anomaly].length;
    struct queue *txns = &search->txns;

    expand(search, start, search->shape->first, start);
    for (uint32_t length = 2;
         length != best && txns->next < txns->count && search->arrivals[start].edge == 0;
         length++) {
        const uint32_t end = txns->count;

        while (txns->next < end && search->arrivals[start].edge == 0) {
            expand(search, txns->states[txns->next++], search->shape->later, start);
        }
    }
    if (search->arrivals[start].edge != 0) {
        keep_cycle(search, start);
    }
    forget(search, txns);
    forget(search, &search->relays);
}

/* Starts without a first edge cost only their own edges, so the budget lasts until one has it. */
static void search_shape(struct search *search)
{
    const uint64_t budget = BUDGET_LEAST + 2ull * search->graph->edge_count;

    search->steps = 0;
    for (uint32_t state = 0; state < 2 * search->graph->txn_count && search->steps < budget &&
                             search->cycles[search->shape->anomaly].length != 2;
         state += 2) {
        if (search->components[state] != 0) {
            search_from(search, state);
        }
    }
}

void isolation_graph_find_cycles(const struct isolation_graph *graph,
                                 struct isolation_cycle cycles[ISOLATION_ANOMALY_COUNT])
{
    struct history_work *work = graph->work;
    const uint64_t states = 2ull * graph->node_count;
    uint32_t *all = history_get(work, states, sizeof(*all));
    struct search search = {.graph = graph, .cycles = cycles};

    if (work->out_of_memory ||
        !isolation_graph_components(graph, (struct isolation_walks){ANY, false}, NULL, all)) {
        return;
    }
    search.components = history_get(work, states, sizeof(uint32_t));
    search.arrivals = history_get(work, states, sizeof(struct arrival));
    search.txns.states = history_get(work, 2ull * graph->txn_count, sizeof(uint32_t));
    search.relays.states = history_get(work, states - 2ull * graph->txn_count, sizeof(uint32_t));
    search.places = history_get(work, graph->txn_count, sizeof(uint32_t));
    for (uint32_t i = 0; i < ARRAY_COUNT(shapes) && !work->out_of_memory; i++) {
        const struct isolation_walks walks = shapes[i].walks;

        search.shape = &shapes[i];
        if (walks.kinds == ANY && !walks.apart) {
            search.components = all;
        } else if (i == 0 || walks.kinds != shapes[i - 1].walks.kinds) {
            (void)isolation_graph_components(graph, walks, all, search.components);
        }
        search_shape(&search);
    }
}
