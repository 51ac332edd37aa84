/* Tests the checker of transactions against a search through all executions, and its reader. */
#include "base/array.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "sim/history/isolation.h"

#include <check.h>
#include <stdio.h>
#include <time.h>

#define HISTORIES 6000u
#define TXNS      6u /* the last one may read all keys at the end */
#define STEPS     3u
#define KEYS      2u
#define CLIENTS   4u
#define LEVELS    12u

static struct mem_heap heap;
static struct isolation_history history;
static struct rand dice;

static void start(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    isolation_history_init(&history, &heap.mem);
}

static void finish(void)
{
    isolation_history_drop(&history);
    if (heap.mem.used_bytes != 0) {
        ck_abort_msg("memory has leaked");
    }
}

static void restart(void)
{
    finish();
    start();
}

static uint32_t below(uint32_t bound)
{
    return (uint32_t)rand_below(&dice, bound);
}

static struct isolation_level level_at(uint32_t index)
{
    return (struct isolation_level){index % 4, index / 4};
}

/* ---- a database with bugs. A list is a string, and each step appends a letter of its own ---- */

struct state {
    char lists[KEYS][TXNS * STEPS + 1];
};
static struct model {
    uint32_t client, invoked, completed, step_count;
    enum history_outcome outcome;
    struct model_step {
        uint32_t key;
        char letter; /* 0 for a read */
        char list[TXNS * STEPS + 1];
    } steps[STEPS];
} models[TXNS];
static uint32_t model_count;

/* Apply the appends among the first `count` steps. */
static struct state apply(struct state state, const struct model *model, uint32_t count)
{
    for (const struct model_step *step = model->steps; step < model->steps + count; step++) {
        state.lists[step->key][strlen(state.lists[step->key])] = step->letter;
    }
    return state;
}

static struct model *invoke(uint32_t client, bool final)
{
    struct model *model = &models[model_count];

    *model = (struct model){.client = client,
                            .invoked = history.event_count,
                            .step_count = final ? KEYS : 1 + below(STEPS)};
    isolation_invoke(&history, client, 0);
    for (uint32_t i = 0; i < model->step_count; i++) {
        struct model_step *step = &model->steps[i];

        step->key = final ? i : below(KEYS);
        step->letter = (char)(final || below(5) < 3 ? 0 : 'a' + model_count * STEPS + i);
        if (step->letter != 0) {
            isolation_add_append(&history, step->key, (uint32_t)step->letter);
        } else {
            isolation_add_read(&history, step->key);
        }
    }
    model_count++;
    return model;
}

static void complete(struct model *model, enum history_outcome outcome)
{
    const uint32_t txn = (uint32_t)(model - models);

    for (uint32_t i = 0; outcome == HISTORY_OK && i < model->step_count; i++) {
        for (const char *at = model->steps[i].list; model->steps[i].letter == 0 && *at != 0; at++) {
            isolation_add_result(&history, history.txns[txn].first_step + i, (uint32_t)*at);
        }
    }
    model->outcome = outcome;
    model->completed = history.event_count;
    isolation_complete(&history, txn, outcome, HISTORY_NONE, 0);
}

/* The states so far. With a bug, a step reads an older one, or a commit loses the one before. */
static struct state states[TXNS + 1];
static uint32_t newest;

static uint32_t choose_state(uint32_t usual, uint32_t percent)
{
    return below(100) < percent ? below(newest + 1) : usual;
}

static void serve(struct model *model, uint32_t percent, bool may_fail)
{
    const uint32_t fate = may_fail ? below(8) : 2;
    const uint32_t snapshot = choose_state(newest, 3 * percent);

    for (uint32_t i = 0; i < model->step_count; i++) {
        const struct state seen = apply(states[choose_state(snapshot, percent)], model, i);

        memcpy(model->steps[i].list, seen.lists[model->steps[i].key], sizeof(seen.lists[0]));
    }
    if (fate > 1 || below(100) < (fate == 1 ? 60 : percent)) {
        const struct state base = states[choose_state(newest, percent / 4)];

        states[++newest] =
            apply(base, model, below(400) < percent ? below(STEPS) : model->step_count);
    }
    complete(model, fate == 0 ? HISTORY_FAILED : fate == 1 ? HISTORY_UNKNOWN : HISTORY_OK);
}

static void generate(uint32_t seed)
{
    struct model *open[CLIENTS] = {0};

    restart();
    rand_init(&dice, seed);
    model_count = newest = 0;
    while (history.event_count < 2 * (TXNS - 1)) {
        const uint32_t client = below(CLIENTS);

        if (open[client] != NULL) {
            serve(open[client], seed % 5 * 10, true);
            open[client] = NULL;
        } else if (model_count < TXNS - 1) {
            open[client] = invoke(client, false);
        }
    }
    if (seed % 3 != 0) {
        serve(invoke(0, true), 0, false);
    }
}

/* ---- the reference tries all orders of commits, and all snapshots. It knows no graph ---- */

static bool must_precede(const struct model *one, const struct model *other,
                         enum isolation_order order)
{
    for (const struct model *it = one; order == ISOLATION_ORDER_SESSION && it < other; it++) {
        if (it->client == one->client && it->outcome == HISTORY_UNKNOWN) {
            return false;
        }
    }
    return one->outcome == HISTORY_OK && one->completed < other->invoked &&
           (order == ISOLATION_ORDER_REAL_TIME ||
            (order == ISOLATION_ORDER_SESSION && one->client == other->client));
}

static bool step_fits(const struct model *model, uint32_t index, uint32_t state)
{
    const struct model_step *step = &model->steps[index];
    const struct state seen = apply(states[state], model, index);

    return model->outcome != HISTORY_OK || step->letter != 0 ||
           strcmp(step->list, seen.lists[step->key]) == 0;
}

static bool is_unchanged(uint32_t key, uint32_t state, uint32_t depth)
{
    return strcmp(states[state].lists[key], states[depth].lists[key]) == 0;
}

/* The first of two transactions that append to one key wins. */
static bool snapshot_fits(const struct model *model, uint32_t state, uint32_t depth)
{
    for (uint32_t i = 0; i < model->step_count; i++) {
        if (!step_fits(model, i, state) ||
            (model->steps[i].letter != 0 && !is_unchanged(model->steps[i].key, state, depth))) {
            return false;
        }
    }
    return true;
}

/* Each read may see any committed state, but an append locks its key. */
static bool reads_committed(const struct model *model, uint32_t depth)
{
    bool locked[KEYS] = {0};

    for (uint32_t i = 0; i < model->step_count; i++) {
        uint32_t state = locked[model->steps[i].key] ? depth : 0;

        while (state <= depth && !step_fits(model, i, state)) {
            state++;
        }
        if (state > depth) {
            return false;
        }
        locked[model->steps[i].key] |= model->steps[i].letter != 0;
    }
    return true;
}

/* `places` has the position of each committed transaction, from 1. */
static bool may_commit(uint32_t txn, const uint32_t *places, uint32_t depth,
                       struct isolation_level level)
{
    uint32_t state = level.degree == ISOLATION_SERIALIZABLE ? depth : 0;

    for (uint32_t other = 0; other < model_count; other++) {
        if (must_precede(&models[other], &models[txn], level.order)) {
            if (places[other] == 0) {
                return false;
            }
            state = MAX(places[other], state);
        }
    }
    if (level.degree <= ISOLATION_READ_COMMITTED) {
        return reads_committed(&models[txn], depth);
    }
    while (state <= depth && !snapshot_fits(&models[txn], state, depth)) {
        state++;
    }
    return state <= depth;
}

static bool has_execution(uint32_t *places, uint32_t depth, struct isolation_level level)
{
    bool done = true;

    for (uint32_t txn = 0; txn < model_count; txn++) {
        if (places[txn] != 0 || models[txn].outcome == HISTORY_FAILED) {
            continue;
        }
        done = done && models[txn].outcome == HISTORY_UNKNOWN;
        if (may_commit(txn, places, depth, level)) {
            states[depth + 1] = apply(states[depth], &models[txn], models[txn].step_count);
            places[txn] = depth + 1;
            if (has_execution(places, depth + 1, level)) {
                return true;
            }
            places[txn] = 0;
        }
    }
    return done;
}

static bool is_read(char letter)
{
    for (uint32_t i = 0; i < history.result_count; i++) {
        if (history.elements[history.results[i]].name == (uint32_t)letter) {
            return true;
        }
    }
    return false;
}

/* The order of a key's appends is open if no read has returned those of two transactions. */
static bool has_open_order(void)
{
    uint32_t writers[KEYS] = {0};

    for (uint32_t i = 0; i < model_count * STEPS; i++) {
        const struct model_step *step = &models[i / STEPS].steps[i % STEPS];

        if (models[i / STEPS].outcome != HISTORY_FAILED && step->letter != 0 &&
            !is_read(step->letter)) {
            writers[step->key] |= 1u << i / STEPS;
        }
    }
    return __builtin_popcount(writers[0]) > 1 || __builtin_popcount(writers[1]) > 1;
}

/* ---- the sentences of a finding must be true ---- */

static bool has_read(uint32_t txn, uint32_t element, bool with)
{
    const struct isolation_element *it = &history.elements[element];

    for (uint32_t i = 0; i < models[txn].step_count; i++) {
        const struct model_step *step = &models[txn].steps[i];

        if (step->letter == 0 && step->key == history.elements[it->key].name &&
            (strchr(step->list, (int)it->name) != NULL) == with) {
            return models[txn].outcome == HISTORY_OK;
        }
    }
    return false;
}

static bool edge_is_true(const struct isolation_link *link, uint32_t next,
                         enum isolation_order order)
{
    if (link->kind >= ISOLATION_SESSION) {
        return must_precede(&models[link->txn], &models[next], order);
    }
    return link->txn != next &&
           (link->kind == ISOLATION_RW ? has_read(link->txn, link->other, false)
                                       : history.elements[link->own].writer == link->txn) &&
           (link->kind == ISOLATION_WR ? has_read(next, link->own, true)
                                       : history.elements[link->other].writer == next);
}

static bool cycle_is_true(const struct isolation_finding *finding)
{
    for (uint32_t i = 0; i < finding->cycle_length; i++) {
        if (!edge_is_true(&finding->links[i], finding->links[(i + 1) % finding->cycle_length].txn,
                          finding->order)) {
            return false;
        }
    }
    return true;
}

/* The checker may accept more than the reference in two cases. Read uncommitted is compared with
 * read committed. Under snapshot isolation, each order of the unread appends may have another
 * cycle. */
START_TEST(test_the_checker_agrees_with_brute_force)
{
    const struct isolation_level level = level_at((uint32_t)_i);
    uint32_t violated = 0;

    for (uint32_t seed = 0; seed < HISTORIES; seed++) {
        struct isolation_result result;
        bool possible;
        bool exact;

        generate(seed);
        isolation_check(&history, level, &heap.mem, &result);
        possible = has_execution((uint32_t[TXNS]){0}, 0, level);
        exact = level.degree == ISOLATION_SNAPSHOT_ISOLATION
                    ? !has_open_order()
                    : level.degree != ISOLATION_READ_UNCOMMITTED;
        if ((result.verdict == HISTORY_HOLDS) != possible && (possible || exact)) {
            ck_abort_msg("seed %u: the checker says %s", seed,
                         history_verdict_name(result.verdict));
        }
        if (!cycle_is_true(&result.finding)) {
            ck_abort_msg("seed %u: the cycle has a false edge", seed);
        }
        violated += result.verdict == HISTORY_VIOLATED;
    }

    ck_assert_uint_gt(violated, 10);
    ck_assert_uint_lt(violated, HISTORIES * 3 / 4);
}
END_TEST

/* ---- one example of each anomaly ---- */

#define OP(process, type, steps)    "{:process " #process " :type :" #type " :value [" steps "]}\n"
#define ENDED(process, type, steps) OP(process, invoke, steps) OP(process, type, steps)
#define OK(steps)                   ENDED(0, ok, steps)
#define A(key, value)               "[:append " #key " " #value "]"
#define R(key, list)                "[:r " #key " [" #list "]]"

static const struct {
    const char *text, *weakest, *title; /* the weakest level that it violates */
    uint32_t shown;
} examples[] = {
    {OK(R(1, 9)), "read-uncommitted", "invented element", 1},
    {OK(A(1, 5)) OK(R(1, 5 5)), "read-uncommitted", "duplicate element", 2},
    {OK(R(1, 5) A(1, 5)), "read-uncommitted", "future read", 1},
    {OK(A(1, 5) A(1, 7)) OK(A(1, 6)) OK(R(1, 5 6 7)), "read-uncommitted", "G0", 2},
    /* A dirty read does not show that an unknown transaction has committed. */
    {ENDED(1, info, A(1, 5) A(1, 7)) OK(A(1, 6)) OK(R(1, 5 6 7)), "read-committed", "G0", 2},
    {ENDED(1, fail, A(1, 5)) OK(A(1, 6) R(1, 5 6)), "read-committed", "G1a", 2},
    {OK(A(1, 5) A(1, 6)) OK(R(1, 5)), "read-committed", "G1b", 2},
    {OK(A(1, 5) A(1, 6)) OK(R(1, 6)), "read-committed", "reordered appends", 2},
    {OK(A(1, 5) R(1, 5)) OK(A(1, 6) R(1, 6)), "read-committed", "incompatible order", 2},
    {OK(A(1, 5) R(2, 6)) OK(A(2, 6) R(1, 5)), "read-committed", "G1c", 2},
    {OK(R(1, ) A(1, 5)) OK(R(1, ) A(1, 6)), "snapshot-isolation", "lost update", 2},
    {OK(A(1, 5)) OK(R(1, ) A(1, 6)) OK(R(1, 5 6)), "snapshot-isolation", "lost update", 2},
    {OK(A(1, 5) R(1, )), "snapshot-isolation", "own append missing", 1},
    {OK(A(1, 5)) OK(R(1, ) R(1, 5)), "snapshot-isolation", "non-repeatable read", 1},
    {OK(A(1, 5) A(2, 5)) OK(A(1, 6)) OK(A(1, 7)) OK(R(2, ) R(1, 5 6 7)), "snapshot-isolation",
     "G-single", 2},
    {OK(A(1, 5)) OK(A(2, 6)) OK(R(1, 5) R(2, )) OK(R(1, ) R(2, 6)), "snapshot-isolation",
     "G-nonadjacent", 4},
    {OK(R(1, ) A(2, 5)) OK(R(2, ) A(1, 6)), "serializable", "G2-item", 2},
    {OK(A(1, 5)) OK(R(2, )) OK(R(1, )), "strong-session-snapshot-isolation", "G-single-process", 2},
    {OK(A(1, 5)) ENDED(1, ok, A(1, 6) R(1, 6)), "strong-read-uncommitted", "G0-realtime", 2},
};

static void explain(const struct isolation_result *result, struct text *text)
{
    const struct isolation_finding *finding = &result->finding;

    isolation_put_violation(text, &history, result);
    isolation_put_origin(text, &history, finding->last);
    for (uint32_t i = 0; i < finding->link_count; i++) {
        isolation_put_steps(text, &history, finding, finding->links[i].txn);
        if (finding->cycle_length > 0) {
            isolation_put_edge(text, &history, finding, i);
        }
    }
}

START_TEST(test_an_anomaly_violates_exactly_the_levels_that_forbid_it)
{
    struct history_problem problem;
    struct isolation_result result;
    struct isolation_level weakest;
    char buffer[ISOLATION_LINE_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    ck_assert(isolation_parse_level(span_text(examples[_i].weakest), &weakest, &text));
    ck_assert_int_eq(isolation_read(&history, span_text(examples[_i].text), &problem), ERR_OK);

    for (uint32_t i = 0; level_at(i).order <= weakest.order && i < LEVELS; i++) {
        isolation_check(&history, level_at(i), &heap.mem, &result);
        ck_assert_int_eq(result.verdict == HISTORY_VIOLATED,
                         level_at(i).degree >= weakest.degree &&
                             level_at(i).order == weakest.order);
    }
    isolation_check(&history, weakest, &heap.mem, &result);
    isolation_put_title(&text, &result.finding);
    ck_assert_str_eq(buffer, examples[_i].title);
    ck_assert_uint_eq(result.finding.link_count, examples[_i].shown);
}
END_TEST

START_TEST(test_a_lack_of_memory_never_hides_an_anomaly)
{
    for (uint64_t nth = 1; nth == 1 || heap.mem.refused > 0; nth++) {
        struct history_problem problem;
        struct isolation_result result;
        enum err err;

        restart();
        heap.mem.fail_at = nth;
        err = isolation_read(&history, span_text(examples[_i].text), &problem);
        isolation_check(&history, level_at(LEVELS - 1), &heap.mem, &result);

        ck_assert(err == ERR_OK || (err == ERR_MEMORY && problem.line > 0));
        ck_assert_int_ne(result.verdict, HISTORY_HOLDS);
    }
}
END_TEST

START_TEST(test_a_changed_file_is_checked_or_refused_with_its_line)
{
    static const char letters[] = "1256 1256[]{}:#\\\"\nN+";
    uint32_t refused = 0;

    rand_init(&dice, 1);
    for (uint32_t round = 0; round < 4 * HISTORIES; round++) {
        struct history_problem problem;
        struct isolation_result result;
        char file[1000];
        char buffer[2000];
        struct text text;
        const uint32_t len = (uint32_t)snprintf(file, sizeof(file), "%s",
                                                examples[round % ARRAY_COUNT(examples)].text);

        for (uint32_t left = 1 + below(2); left > 0; left--) {
            const uint32_t at = below(len);

            file[at] = letters[below(sizeof(letters) - 1)];
        }
        restart();
        if (isolation_read(&history, span_text(file), &problem) != ERR_OK) {
            ck_assert(problem.line > 0 && problem.column > 0 && problem.why[0] != 0);
            refused++;
            continue;
        }
        isolation_check(&history, level_at(below(LEVELS)), &heap.mem, &result);
        text_init(&text, buffer, sizeof(buffer));
        if (result.verdict == HISTORY_VIOLATED) {
            explain(&result, &text);
            ck_assert_ptr_null(strchr(buffer, '\n'));
        }
    }

    ck_assert_uint_gt(refused, HISTORIES);
    ck_assert_uint_lt(refused, 4 * HISTORIES - 500);
}
END_TEST

/* Each transaction reads an empty list that many others append to, and the last closes a ring. */
static clock_t cost_of_ring(uint32_t count, uint32_t group)
{
    struct isolation_result result;
    clock_t began;

    restart();
    for (uint32_t txn = 0; txn < count; txn++) {
        isolation_invoke(&history, txn, 0);
        isolation_add_read(&history, (txn + group) % count / group);
        isolation_add_append(&history, txn / group, txn);
        isolation_complete(&history, txn, HISTORY_OK, HISTORY_NONE, 0);
    }
    began = clock();
    isolation_check(&history, (struct isolation_level){.degree = ISOLATION_SERIALIZABLE}, &heap.mem,
                    &result);
    ck_assert_uint_eq(result.finding.cycle_length, count / group);
    return clock() - began;
}

/* A quadratic check would take 100 times as long. Caches account for the rest of the margin. */
START_TEST(test_long_cycles_and_crowded_keys_take_linear_time)
{
    const clock_t usual = cost_of_ring(10000, _i == 0 ? 1 : 2500);
    const clock_t tenfold = cost_of_ring(100000, _i == 0 ? 1 : 25000);

    ck_assert_int_lt(tenfold, 50 * usual + CLOCKS_PER_SEC / 10);
}
END_TEST

Suite *suite_isolation(void);
Suite *suite_isolation(void)
{
    Suite *suite = suite_create("isolation");
    TCase *tests = tcase_create("isolation");

    tcase_add_checked_fixture(tests, start, finish);
    tcase_add_loop_test(tests, test_the_checker_agrees_with_brute_force, 0, LEVELS);
    tcase_add_loop_test(tests, test_an_anomaly_violates_exactly_the_levels_that_forbid_it, 0,
                        ARRAY_COUNT(examples));
    tcase_add_loop_test(tests, test_a_lack_of_memory_never_hides_an_anomaly, 0,
                        ARRAY_COUNT(examples));
    tcase_add_test(tests, test_a_changed_file_is_checked_or_refused_with_its_line);
    tcase_add_loop_test(tests, test_long_cycles_and_crowded_keys_take_linear_time, 0, 2);
    suite_add_tcase(suite, tests);
    return suite;
}
