/* isolation_edges.c - derives the dependencies between the committed transactions.
 *
 * Lists only grow, so the appends that the longest list lacks came after its end, in an unknown
 * order. They are the key's tail. */
#include "sim/history/isolation_in.h"

/* By key. */
struct tail {
    uint32_t after;  /* the last element before it */
    uint32_t relay;  /* to its writers; 0 if it is empty */
    uint32_t newest; /* its element that was visited last */
    /* The element of the first of its writers that had read the longest list; 0: none. */
    uint32_t update;
};
struct edges {
    const struct isolation_history *history;
    const struct isolation_lists *lists;
    struct isolation_graph *graph;
    struct tail *tails;
};

static uint32_t writer_of(const struct edges *it, uint32_t element)
{
    return it->history->elements[element].writer;
}

static void add_ww(struct edges *it, uint32_t earlier, uint32_t later)
{
    if (writer_of(it, earlier) != HISTORY_NONE) {
        isolation_graph_add(
            it->graph, writer_of(it, earlier),
            (struct isolation_edge){writer_of(it, later), ISOLATION_WW, earlier, .other = later});
    }
}

static void add_rw(struct edges *it, uint32_t reader, uint32_t missed)
{
    isolation_graph_add(it->graph, reader,
                        (struct isolation_edge){writer_of(it, missed), ISOLATION_RW, HISTORY_NONE,
                                                .other = missed});
}

static void add_plain(struct isolation_graph *graph, uint32_t from, uint32_t to,
                      enum isolation_dependency kind)
{
    isolation_graph_add(graph, from,
                        (struct isolation_edge){to, kind, HISTORY_NONE, .other = HISTORY_NONE});
}

/* ---- appends ---- */

static void add_list(struct edges *it, uint32_t key)
{
    uint32_t last = key;

    for (; it->lists->elements[last].next != HISTORY_NONE; last = it->lists->elements[last].next) {
        add_ww(it, last, it->lists->elements[last].next);
    }
    it->tails[key] = (struct tail){.after = last, .newest = key};
}

static bool is_in_tail(const struct edges *it, uint32_t element)
{
    return writer_of(it, element) != HISTORY_NONE && it->lists->committed[writer_of(it, element)] &&
           it->lists->elements[element].place == 0;
}

static void add_to_tail(struct edges *it, uint32_t element)
{
    struct tail *tail = &it->tails[it->history->elements[element].key];

    tail->relay = tail->relay != 0 ? tail->relay : isolation_graph_add_relay(it->graph);
    add_ww(it, tail->after, element);
    isolation_graph_add(it->graph, tail->relay,
                        (struct isolation_edge){writer_of(it, element), ISOLATION_ONWARD,
                                                HISTORY_NONE, .other = element});
}

/* ---- reads ---- */

/* The relay would lead a reader that has appended to the tail back to itself. The first such reader
 * gets an edge to each writer instead. Any further one is a lost update, and needs only one. */
static void add_missed_tail(struct edges *it, uint32_t reader, struct tail *tail)
{
    const struct isolation_graph *graph = it->graph;

    if (writer_of(it, tail->newest) != reader) {
        add_plain(it->graph, reader, tail->relay, ISOLATION_RW);
    } else if (tail->update != 0) {
        add_rw(it, reader, tail->update);
    } else if (!graph->work->out_of_memory) {
        tail->update = tail->newest;
        for (uint32_t i = graph->first_edges[tail->relay]; i != 0; i = graph->edges[i].next) {
            add_rw(it, reader, graph->edges[i].other);
        }
    }
}

static void add_read(struct edges *it, uint32_t reader, uint32_t step)
{
    const struct isolation_step *read = &it->history->steps[step];
    const uint32_t last = isolation_version_of(it->history, read);

    if (writer_of(it, last) != HISTORY_NONE && it->lists->committed[writer_of(it, last)]) {
        isolation_graph_add(
            it->graph, writer_of(it, last),
            (struct isolation_edge){reader, ISOLATION_WR, last, .other = HISTORY_NONE});
    }
    if (!it->lists->external[step]) {
        return;
    }
    if (it->lists->elements[last].next != HISTORY_NONE) {
        add_rw(it, reader, it->lists->elements[last].next);
    } else if (it->tails[read->element].relay != 0) {
        add_missed_tail(it, reader, &it->tails[read->element]);
    }
}

/* Backwards, so that a read knows of the later appends of its transaction. */
static void add_reads(struct edges *it, uint32_t reader)
{
    const struct isolation_txn *txn = &it->history->txns[reader];

    for (uint32_t index = txn->first_step + txn->step_count; index-- > txn->first_step;) {
        const struct isolation_step *step = &it->history->steps[index];

        if (!isolation_appends(it->history, step)) {
            add_read(it, reader, index);
        } else if (is_in_tail(it, step->element)) {
            it->tails[isolation_key_of(it->history, step)].newest = step->element;
        }
    }
}

void isolation_add_data_edges(const struct isolation_history *history,
                              const struct isolation_lists *lists, struct isolation_graph *graph)
{
    struct edges it = {history, lists, graph,
                       history_get(graph->work, history->element_count, sizeof(struct tail))};

    if (graph->work->out_of_memory) {
        return;
    }
    for (uint32_t i = 0; i < history->key_count; i++) {
        add_list(&it, history->keys[i]);
    }
    for (uint32_t element = 0; element < history->element_count; element++) {
        if (is_in_tail(&it, element)) {
            add_to_tail(&it, element);
        }
    }
    for (uint32_t txn = 0; txn < history->txn_count; txn++) {
        if (history->txns[txn].outcome == HISTORY_OK) {
            add_reads(&it, txn);
        }
    }
}

/* ---- orders. A transaction with an unknown outcome may commit at any later time, so it precedes
 * no other ---- */

/* A session is what one client runs at one server. An unknown outcome ends its sessions. */
static void add_sessions(const struct isolation_history *history,
                         const struct isolation_lists *lists, struct isolation_graph *graph)
{
    /* Both hold the number of a transaction plus 1: by session, and by client. */
    uint32_t *lasts = history_get(graph->work, history->txn_count, sizeof(*lasts));
    uint32_t *unknowns = history_get(graph->work, history->txn_count, sizeof(*unknowns));
    struct history_values sessions;
    struct history_values clients;

    (void)history_values_init(graph->work, &sessions, history->txn_count);
    (void)history_values_init(graph->work, &clients, history->txn_count);
    for (uint32_t i = 0; i < history->txn_count && !graph->work->out_of_memory; i++) {
        const struct isolation_txn *txn = &history->txns[i];
        const uint64_t session = (uint64_t)txn->client << 32 | txn->server;
        uint32_t *last = &lasts[history_values_add(&sessions, (int64_t)session)];
        uint32_t *unknown = &unknowns[history_values_add(&clients, txn->client)];

        if (*last > *unknown && lists->committed[i]) {
            add_plain(graph, *last - 1, i, ISOLATION_SESSION);
        }
        if (txn->outcome != HISTORY_FAILED) {
            *(txn->outcome == HISTORY_OK ? last : unknown) = i + 1;
        }
    }
}

/* A chain of relays stands for the passing time, with one for each run of commits. */
static void add_real_time(const struct isolation_history *history,
                          const struct isolation_lists *lists, struct isolation_graph *graph)
{
    uint32_t *events = history_get(graph->work, history->event_count, sizeof(*events));
    uint32_t now = isolation_graph_add_relay(graph);
    bool has_begun = false; /* a transaction since the last commit */

    for (uint32_t i = 0; events != NULL && i < history->txn_count; i++) {
        events[history->txns[i].invoked] = i;
        if (history->txns[i].completed != HISTORY_NONE) {
            events[history->txns[i].completed] = i;
        }
    }
    for (uint32_t event = 0; events != NULL && event < history->event_count; event++) {
        const struct isolation_txn *txn = &history->txns[events[event]];

        if (txn->invoked == event && lists->committed[events[event]]) {
            add_plain(graph, now, events[event], ISOLATION_ONWARD);
            has_begun = true;
        } else if (txn->outcome == HISTORY_OK) {
            const uint32_t before = now;

            now = has_begun ? isolation_graph_add_relay(graph) : now;
            has_begun = false;
            add_plain(graph, before, now, ISOLATION_ONWARD);
            add_plain(graph, events[event], now, ISOLATION_REAL_TIME);
        }
    }
}

void isolation_add_order_edges(const struct isolation_history *history,
                               const struct isolation_lists *lists, enum isolation_order order,
                               struct isolation_graph *graph)
{
    (order == ISOLATION_ORDER_SESSION ? add_sessions : add_real_time)(history, lists, graph);
}
