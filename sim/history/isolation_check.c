/* isolation_check.c - runs the stages of the checker, and chooses the finding to report. */
#include "base/minmax.h"
#include "sim/history/isolation_in.h"

struct check {
    const struct isolation_history *history;
    struct isolation_result *result;
    struct history_work work;
    struct isolation_lists lists;
};

/* ---- cycles ---- */

/* Whether the second edge continues in the list that the first has entered. */
static bool continues_list(const struct check *check, const struct isolation_link *first,
                           const struct isolation_link *second)
{
    const struct isolation_seen *seen = check->lists.elements;

    return first->other != HISTORY_NONE && second->own != HISTORY_NONE &&
           check->history->elements[first->other].key ==
               check->history->elements[second->own].key &&
           seen[first->other].place != 0 && seen[first->other].place <= seen[second->own].place;
}

/* Make `first` skip a transaction that only passes its edge on. The kind of cycle stays the
 * same. */
static bool merge_links(const struct check *check, struct isolation_link *first,
                        const struct isolation_link *second, enum isolation_dependency third)
{
    if (first->kind >= ISOLATION_SESSION) {
        return first->kind == second->kind;
    }
    if (!continues_list(check, first, second) ||
        (first->kind == ISOLATION_RW && (second->kind != ISOLATION_WW || third == ISOLATION_RW))) {
        return false;
    }
    first->kind = first->kind == ISOLATION_WW ? second->kind : first->kind;
    first->other = second->other;
    return true;
}

static void shorten(const struct check *check, struct isolation_cycle *cycle)
{
    uint32_t kept = 1;

    for (uint32_t i = 1; i < cycle->length; i++) {
        if (kept + cycle->length - i == 2 ||
            !merge_links(check, &cycle->links[kept - 1], &cycle->links[i],
                         cycle->links[(i + 1) % cycle->length].kind)) {
            cycle->links[kept++] = cycle->links[i];
        }
    }
    cycle->length = kept;
}

/* Some stretch between two edges of real time leads into the past, and is a cycle by itself. */
static void keep_one_real_time_edge(struct check *check, struct isolation_cycle *cycle)
{
    const struct isolation_txn *txns = check->history->txns;
    struct isolation_link *twice = history_get(&check->work, 2ull * cycle->length, sizeof(*twice));
    uint32_t from = 0;

    for (uint32_t i = 0; twice != NULL && i < 2 * cycle->length; i++) {
        twice[i] = cycle->links[i % cycle->length];
        if (twice[i].kind != ISOLATION_REAL_TIME) {
            continue;
        }
        if (txns[twice[i].txn].completed < txns[twice[from].txn].invoked) {
            *cycle = (struct isolation_cycle){.links = twice + from, .length = i + 1 - from};
            return;
        }
        from = i + 1;
    }
}

/* The earliest transaction becomes T1. */
static void describe_cycle(struct check *check, struct isolation_cycle *cycle,
                           enum isolation_order order)
{
    struct isolation_finding *finding = &check->result->finding;
    uint32_t first = 0;

    shorten(check, cycle);
    for (uint32_t i = 0; i < cycle->length; i++) {
        first = cycle->links[i].txn < cycle->links[first].txn ? i : first;
    }
    finding->order = order;
    finding->cycle_length = cycle->length;
    for (uint32_t i = 0; i < cycle->length && i < ISOLATION_SHOWN_MAX; i++) {
        const struct isolation_link *link = &cycle->links[(first + i) % cycle->length];

        finding->links[finding->link_count++] = *link;
        if (link->other != HISTORY_NONE && check->lists.elements[link->other].place == 0) {
            finding->unread |= 1u << i;
        }
    }
}

/* The forbidden anomalies that a weaker level forbids than the one that was found, if any. */
static uint32_t graver_than_found(const struct isolation_result *result)
{
    uint32_t graver = 0;

    if (result->verdict == HISTORY_HOLDS) {
        return isolation_forbidden(result->level.degree);
    }
    for (enum isolation_degree degree = ISOLATION_READ_UNCOMMITTED;
         (isolation_forbidden(degree) >> result->finding.anomaly & 1) == 0; degree++) {
        graver = isolation_forbidden(degree);
    }
    return graver & ((1u << result->finding.anomaly) - 1);
}

/* An allowed cycle that needs an order says nothing about isolation, so it is not listed. */
static void check_cycles(struct check *check, const struct isolation_graph *graph,
                         enum isolation_order order)
{
    const uint32_t listed =
        order == ISOLATION_ORDER_NONE ? UINT32_MAX : graver_than_found(check->result);
    const struct history_block *mark = check->work.blocks;
    struct isolation_cycle cycles[ISOLATION_ANOMALY_COUNT] = {0};

    isolation_graph_find_cycles(graph, cycles);
    for (uint32_t anomaly = 0; anomaly < ISOLATION_ANOMALY_COUNT; anomaly++) {
        if (cycles[anomaly].length == 0 || (listed >> anomaly & 1) == 0) {
            continue;
        }
        keep_one_real_time_edge(check, &cycles[anomaly]);
        if (isolation_note(check->result, isolation_classify(&cycles[anomaly]))) {
            describe_cycle(check, &cycles[anomaly], order);
        }
    }
    history_release(&check->work, mark);
}

/* ---- the result ---- */

bool isolation_note(struct isolation_result *result, enum isolation_anomaly anomaly)
{
    const bool is_new = (result->anomalies >> anomaly & 1) == 0;

    result->anomalies |= 1u << anomaly;
    if (!is_new || (isolation_forbidden(result->level.degree) >> anomaly & 1) == 0 ||
        (result->verdict == HISTORY_VIOLATED && result->finding.anomaly < anomaly)) {
        return false;
    }
    result->verdict = HISTORY_VIOLATED;
    result->finding = (struct isolation_finding){
        .anomaly = anomaly, .elements = {HISTORY_NONE, HISTORY_NONE}, .last = HISTORY_NONE};
    return true;
}

static void add_evidence(struct check *check, uint32_t txn)
{
    const struct isolation_txn *txns = check->history->txns;
    uint32_t *last = &check->result->finding.last;

    if (txn != HISTORY_NONE && txns[txn].outcome != HISTORY_UNKNOWN &&
        (*last == HISTORY_NONE || txns[txn].completed > txns[*last].completed)) {
        *last = txn;
    }
}

/* The order of two appends is known only once a read has shown the first. */
static void find_last_evidence(struct check *check)
{
    const struct isolation_finding *finding = &check->result->finding;

    if (finding->anomaly == ISOLATION_LOST_UPDATE && finding->elements[1] != HISTORY_NONE) {
        add_evidence(check, check->lists.elements[finding->elements[1]].reader);
    }
    for (uint32_t i = 0; i < finding->link_count; i++) {
        add_evidence(check, finding->links[i].txn);
        if (finding->cycle_length > 0 && finding->links[i].kind <= ISOLATION_WR) {
            add_evidence(check, check->lists.elements[finding->links[i].own].reader);
        }
    }
}

static void count_conflicts(struct check *check)
{
    const struct isolation_history *history = check->history;
    /* By key: the last end of a transaction that has read it, and of one that has appended. */
    uint32_t (*ends)[2] = history_get(&check->work, history->element_count, sizeof(*ends));

    for (uint32_t i = 0; ends != NULL && i < history->txn_count; i++) {
        const struct isolation_txn *txn = &history->txns[i];
        const uint32_t count = txn->outcome == HISTORY_OK ? txn->step_count : 0;
        bool conflicts = false;

        for (uint32_t n = 0; n < count; n++) {
            const struct isolation_step *step = &history->steps[txn->first_step + n];
            const uint32_t *end = ends[isolation_key_of(history, step)];

            conflicts = conflicts || end[1] > txn->invoked ||
                        (isolation_appends(history, step) && end[0] > txn->invoked);
        }
        for (uint32_t n = 0; n < count; n++) {
            const struct isolation_step *step = &history->steps[txn->first_step + n];
            uint32_t *end =
                &ends[isolation_key_of(history, step)][isolation_appends(history, step)];

            *end = MAX(txn->completed, *end);
        }
        check->result->conflicts += conflicts;
        check->result->outcomes[txn->outcome]++;
    }
    history_release(&check->work, NULL);
}

void isolation_check(const struct isolation_history *history, struct isolation_level level,
                     struct mem *scratch, struct isolation_result *result)
{
    struct check check = {.history = history, .result = result, .work = {.mem = scratch}};
    struct isolation_graph graph;

    *result = (struct isolation_result){.verdict = HISTORY_HOLDS, .level = level};
    if (history->incomplete) {
        result->verdict = HISTORY_UNDECIDED;
        return;
    }
    count_conflicts(&check);
    isolation_check_reads(history, &check.work, &check.lists, result);
    isolation_graph_init(&graph, &check.work, history->txn_count);
    isolation_add_data_edges(history, &check.lists, &graph);
    check_cycles(&check, &graph, ISOLATION_ORDER_NONE);
    if (level.order != ISOLATION_ORDER_NONE && graver_than_found(result) >> ISOLATION_G0 != 0 &&
        !check.work.out_of_memory) {
        isolation_add_order_edges(history, &check.lists, level.order, &graph);
        check_cycles(&check, &graph, level.order);
    }
    if (result->verdict == HISTORY_VIOLATED) {
        find_last_evidence(&check);
    } else if (check.work.out_of_memory) {
        result->verdict = HISTORY_UNDECIDED;
    }
    history_release(&check.work, NULL);
}
