/* Tests the linearizability checker against brute force, and its explanations, limits and files. */
#include "base/array.h"
#include "base/rand.h"
#include "tests/sim/help_history.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

static struct mem_heap heap;
static struct history_ops history;
static struct history_result result;

static void start(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    history_ops_init(&history, &heap.mem, HISTORY_KV);
}

static void finish(void)
{
    history_ops_drop(&history);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static void make(enum history_service service, const struct help_history_shape *shape,
                 uint64_t seed)
{
    history_ops_drop(&history);
    history_ops_init(&history, &heap.mem, service);
    help_history_make(&history, shape, seed);
}

static enum history_verdict check(void)
{
    history_check(&history, &heap.mem, HISTORY_BUDGET_DEFAULT, &result);
    return result.verdict;
}

static void make_small(enum history_service service, uint64_t seed)
{
    struct help_history_shape shape = {.lost_eighths = 4, .failed_percent = 5};
    struct rand rand;

    rand_init(&rand, ~seed);
    shape.ops = 2 + (uint32_t)rand_below(&rand, 10);
    shape.clients = 1 + (uint32_t)rand_below(&rand, 4);
    shape.keys = rand_below(&rand, 4) == 0 ? 2 : 1;
    shape.values = rand_below(&rand, 2) == 0 ? 0 : 2 + (uint32_t)rand_below(&rand, 3);
    shape.offset = rand_below(&rand, 5) == 0 ? -1 : 0;
    shape.factor = rand_below(&rand, 10) == 0 ? INT64_MAX / 2 : 1;
    shape.unknown_percent = (uint32_t)rand_below(&rand, 50);
    shape.wrong_percent = (uint32_t)rand_below(&rand, 30);
    make(service, &shape, seed);
}

/* These anomalies claim that the named operations conflict, whatever the other writes did. A
 * counter's also rely on all earlier adds. */
static bool stands_alone(void)
{
    static const char *const anomalies[] = {
        "stale read",     "lost update",     "conflicting orders",
        "lost append",    "divergent reads", "reordered append",
        "reordered adds", "two holders",     "wrong holder"};

    for (uint32_t i = 0; i < ARRAY_COUNT(anomalies); i++) {
        if (strcmp(result.anomaly, anomalies[i]) == 0) {
            return history.service != HISTORY_COUNTER;
        }
    }
    return false;
}

static bool agrees_with_brute_force(void)
{
    uint32_t others = UINT32_MAX;

    if (check() != HISTORY_VIOLATED) {
        return result.verdict == HISTORY_HOLDS &&
               help_history_brute(&history, history.event_count, 0);
    }
    for (uint32_t i = 0; i < result.conflict_count; i++) {
        others &= ~(1u << result.conflict[i]);
    }
    return result.earliest && help_history_brute(&history, result.event, 0) &&
           !help_history_brute(&history, result.event + 1, 0) && (others >> result.op & 1) == 0 &&
           (history.op_count > 8 || !stands_alone() ||
            !help_history_brute(&history, result.event + 1, others));
}

START_TEST(test_verdict_moment_and_conflict_agree_with_brute_force)
{
    uint32_t seeds = getenv("TERRARIUM_LONG") != NULL ? 500000 : 20000;
    uint32_t violated = 0;

    for (uint32_t seed = 0; seed < seeds; seed++) {
        make_small((enum history_service)_i, seed);
        if (!agrees_with_brute_force()) {
            ck_abort_msg("service %d, seed %u: verdict %d, %s", _i, seed, result.verdict,
                         result.why);
        }
        violated += result.verdict == HISTORY_VIOLATED;
    }
    ck_assert_uint_gt(violated, seeds / 10);
    ck_assert_uint_lt(violated, seeds / 2);
}
END_TEST

/* Record events that are separated by commas: "a put 1" invokes, "a ok 5" completes, and
 * "a put 1 ok" does both. Numbers are the arguments or the results. */
static void script(enum history_service service, const char *events)
{
    struct history_call call = {.key = span_text("x")};
    uint32_t open[26];
    char word[16];
    int used;

    history_ops_drop(&history);
    history_ops_init(&history, &heap.mem, service);
    for (uint32_t *op = NULL; sscanf(events, " %15[a-z]%n", word, &used) == 1;) {
        int64_t numbers[8] = {0};
        struct history_reply reply = {.values = numbers, .time_us = history.event_count};
        char *end;

        if (word[1] == 0) {
            call.client = span_make(events + used - 1, 1);
            op = &open[word[0] - 'a'];
        }
        for (events += used; numbers[reply.value_count] = strtoll(events, &end, 10), end != events;
             events = end) {
            reply.value_count++;
        }
        events += *events == ',';
        for (call.function = HISTORY_GET; call.function < HISTORY_FUNCTION_COUNT; call.function++) {
            if (strcmp(word, history_function_name(call.function)) == 0) {
                call.expected = numbers[0];
                call.value = numbers[call.function == HISTORY_CAS];
                call.time_us = history.event_count;
                ck_assert_int_eq(history_invoke(&history, &call, op), ERR_OK);
            }
        }
        for (reply.result = numbers[0]; reply.outcome < HISTORY_OUTCOME_COUNT; reply.outcome++) {
            if (op != NULL && strcmp(word, history_outcome_name(reply.outcome)) == 0) {
                ck_assert_int_eq(history_complete(&history, *op, &reply), ERR_OK);
            }
        }
    }
    ck_assert_str_eq(events, "");
}

static const struct {
    enum history_service service;
    const char *events, *why; /* "": it holds */
} cases[] = {
    {HISTORY_KV, "a put 1 ok, a put 2 ok, b get ok 1",
     "stale read: `b get x -> 1` began after `a put x 2` had completed, but found the older value "
     "of `a put x 1`"},
    {HISTORY_KV, "a put 1 unknown, a put 2 ok, b get ok 1", ""},
    {HISTORY_KV, "a put 1 unknown, b get ok 1, a put 2 ok, b get ok 1",
     "stale read: `b get x -> 1` began after `a put x 2` had completed, but found the older value "
     "of `b get x -> 1`"},
    {HISTORY_KV, "a put 1 ok, b get ok 0",
     "stale read: `b get x -> 0` found the initial value, although `a put x 1` had completed "
     "before "
     "it began"},
    {HISTORY_KV, "a cas 0 1, b cas 0 2, a ok 0, b ok 0",
     "lost update: `a cas x 0 1 -> 0` and `b cas x 0 2 -> 0` both replaced 0, but the key had that "
     "value only once"},
    {HISTORY_KV, "a put 1, b get ok 1, a failed",
     "failed operation took effect: `a put x 1 -> failed` must have no effect, but `b get x -> 1` "
     "is impossible without it"},
    {HISTORY_KV, "a put 1 failed, b get ok 1",
     "failed operation took effect: `a put x 1 -> failed` must have no effect, but `b get x -> 1` "
     "found 1, which no other write can explain"},
    {HISTORY_SET, "a add 1 failed, b read ok 1",
     "failed operation took effect: `a add 1 -> failed` must have no effect, but `b read -> [1]` "
     "found 1, which no other write can explain"},
    {HISTORY_LOG, "a append 1 failed, b read ok 1",
     "failed operation took effect: `a append 1 -> failed` must have no effect, but `b read -> "
     "[1]` found 1, which no other write can explain"},
    {HISTORY_KV, "a put 2 failed, b get ok 1",
     "unexpected value: `b get x -> 1` found 1, but no write can have put it there"},
    {HISTORY_KV, "a cas 0 1, b get ok 1, a ok 1",
     "wrong cas result: `a cas x 0 1 -> 1` did not swap, but `b get x -> 1` found 1, which nothing "
     "else wrote"},
    /* The put of 1 is never seen, because the unknown put restores the 0. */
    {HISTORY_KV, "a put 0 unknown, b put 1, a cas 0 2 ok 0, b ok, a get ok 2", ""},
    {HISTORY_LOG, "a append 7 ok 0, b read ok",
     "stale read: `b read -> []` found no entry at position 0, although `a append 7 -> 0` had "
     "completed before it began"},
    {HISTORY_LOG, "a append 7 unknown, b read ok 7 7",
     "duplicate value: `b read -> [7 7]` has 7 at position 1, but `a append 7 -> unknown` already "
     "accounts for position 0, and no other append of 7 is left"},
    {HISTORY_SET, "a add 1, b add 2, c read ok 1, c read ok 2",
     "divergent reads: `c read -> [2]` has 2 but lacks 1, and `c read -> [1]` has 1 but lacks 2"},
    {HISTORY_COUNTER, "a add 2 unknown, b read ok 2, b read ok 0",
     "stale read: `b read -> 0` is less than 2, although `b read -> 2` had completed before it "
     "began"},
    {HISTORY_COUNTER, "a add 2 ok, b read ok 4",
     "counter too high: `b read -> 4` is more than 2, the most that all adds so far can reach"},
    {HISTORY_COUNTER, "a add 2 unknown, b read ok 1",
     "no valid order: no order of the operations so far explains `b read -> 1`, whichever of the "
     "unknown operations took effect"},
    /* 20 + 4 + 3 lacks 4, and is a dead end only because it can continue with no more than 3.
     * 14 + 13 also lacks 4, and can continue with it. */
    {HISTORY_COUNTER, "a add 20, b add 14, c add 13, d add 4, e add 3, f add 3, g read ok 31", ""},
    {HISTORY_COUNTER,
     "a add 9223372036854775807 ok, a add 1 unknown, b read ok -9223372036854775808", ""},
    {HISTORY_COUNTER,
     "a add -9223372036854775808 unknown, a add -1 ok, b read ok 9223372036854775807", ""},
    {HISTORY_LOCK, "a acquire ok 1, b acquire ok 1",
     "two holders: `a acquire x -> 1` and `b acquire x -> 1` both got the lock, and no release can "
     "lie between them"},
    {HISTORY_LOCK, "a release unknown, a acquire ok 1, b acquire ok 1", ""},
};

START_TEST(test_a_violation_is_explained_in_a_sentence)
{
    script(cases[_i].service, cases[_i].events);

    ck_assert_int_eq(check(), cases[_i].why[0] == 0 ? HISTORY_HOLDS : HISTORY_VIOLATED);
    ck_assert_str_eq(result.why, cases[_i].why);
}
END_TEST

START_TEST(test_a_description_has_the_moment_and_the_times)
{
    char buffer[HISTORY_WORDS_BYTES];
    struct text text;

    script(HISTORY_KV, "a put 1 ok, b get ok 0, a put 2 ok");
    text_init(&text, buffer, sizeof(buffer));
    check();

    history_describe(&history, &result, &text);

    ck_assert_str_eq(buffer + strlen(result.why),
                     ". The history stopped being linearizable at 0.000003s. Operations: a put x 1 "
                     "(0.000000s to 0.000001s); b get x -> 0 (0.000002s to 0.000003s)");
}
END_TEST

/* The sizes of random worlds, with about 240 unknown operations. */
START_TEST(test_long_histories_need_few_steps)
{
    enum history_service service = (enum history_service)(_i % HISTORY_SERVICE_COUNT);
    struct help_history_shape shape = {.ops = 3000,
                                       .clients = _i < HISTORY_SERVICE_COUNT ? 3 : 10,
                                       .keys = 1,
                                       .values = service == HISTORY_COUNTER ? 3 : 0,
                                       .offset = service == HISTORY_COUNTER,
                                       .unknown_percent = 8,
                                       .lost_eighths = 4,
                                       .failed_percent = 3};

    for (uint64_t seed = 0; seed < 3; seed++) {
        make(service, &shape, seed);
        ck_assert_int_eq(check(), HISTORY_HOLDS);
        ck_assert_uint_lt(result.steps, shape.ops * (service == HISTORY_COUNTER ? 300 : 30));
    }
    shape.wrong_from = 2500;
    shape.wrong_percent = 60;
    shape.unknown_percent = service == HISTORY_LOCK ? 1 : 8; /* more would explain any result */
    make(service, &shape, 1);
    ck_assert_int_eq(check(), HISTORY_VIOLATED);
    ck_assert_uint_ge(result.op, 2400);
    ck_assert(result.earliest);
}
END_TEST

/* These are too long for brute force. Equal unknown operations make the search go back and choose
 * others, so an unsound memory of dead ends would report a violation. */
START_TEST(test_a_correct_server_is_never_blamed)
{
    static const enum history_service services[] = {HISTORY_KV, HISTORY_COUNTER, HISTORY_LOCK};
    uint32_t seeds = getenv("TERRARIUM_LONG") != NULL ? 200000 : 6000;

    for (uint32_t seed = 0; seed < seeds; seed++) {
        struct help_history_shape shape = {.ops = 20 + seed % 50,
                                           .clients = 2 + seed % 3,
                                           .keys = 1,
                                           .values = 2 + seed % 5,
                                           .offset = seed % 7 == 0 ? -1 : 1 + (int64_t)(seed % 2),
                                           .unknown_percent = 10 + seed % 41,
                                           .lost_eighths = seed % 11 / 4};

        make(services[_i], &shape, seed);
        if (check() != HISTORY_HOLDS) {
            ck_abort_msg("service %d, seed %u: %s", services[_i], seed, result.why);
        }
    }
}
END_TEST

/* The set of pending operations then needs more than one word. */
START_TEST(test_more_than_64_operations_can_be_open)
{
    struct history_call call = {.client = span_text("c"), .key = span_text("x")};
    uint32_t op;

    for (int64_t i = 0; i < 140; i++) {
        call.function = HISTORY_CAS;
        call.expected = 139 - i;
        call.value = 140 - i;
        ck_assert_int_eq(history_invoke(&history, &call, &op), ERR_OK);
    }
    for (op = 0; op < 140; op++) {
        struct history_reply reply = {.outcome = HISTORY_OK, .result = 139 - op};

        ck_assert_int_eq(history_complete(&history, op, &reply), ERR_OK);
    }

    ck_assert_int_eq(check(), HISTORY_HOLDS);
    history.ops[100].result = 500;
    ck_assert_int_eq(check(), HISTORY_VIOLATED);
    ck_assert_uint_eq(result.op, 100);
}
END_TEST

START_TEST(test_a_small_budget_gives_the_same_verdict_or_none)
{
    struct help_history_shape shape = {
        .ops = 60, .clients = 4, .keys = 2, .values = 4, .unknown_percent = 20, .wrong_percent = 3};
    uint32_t undecided = 0;

    for (uint64_t seed = 0; seed < 60; seed++) {
        struct history_result limited;

        make((enum history_service)_i, &shape, seed);
        ck_assert_int_ne(check(), HISTORY_UNDECIDED);
        for (uint64_t budget = 0; budget < 20000; budget += budget / 4 + 1) {
            history_check(&history, &heap.mem, budget, &limited);
            undecided += limited.verdict == HISTORY_UNDECIDED;
            if (limited.out_of_memory ||
                (limited.verdict != HISTORY_UNDECIDED && limited.verdict != result.verdict) ||
                (limited.earliest ? limited.event != result.event : limited.event < result.event)) {
                ck_abort_msg("service %d, seed %u, budget %u", _i, (uint32_t)seed,
                             (uint32_t)budget);
            }
        }
    }
    ck_assert_uint_gt(undecided, 60);
}
END_TEST

START_TEST(test_lack_of_memory_gives_the_same_verdict_or_none)
{
    struct help_history_shape shape = {
        .ops = 40, .clients = 4, .keys = 1, .values = 4, .unknown_percent = 20, .wrong_percent = 5};
    uint32_t undecided = 0;

    for (uint64_t seed = 0; seed < 10; seed++) {
        struct history_result limited;
        struct mem_heap scratch = {.mem.refused = 1};

        make((enum history_service)_i, &shape, seed);
        check();
        for (uint64_t nth = 1; scratch.mem.refused > 0; nth++) {
            mem_heap_init(&scratch, UINT64_MAX);
            scratch.mem.fail_at = nth;
            history_check(&history, &scratch.mem, HISTORY_BUDGET_DEFAULT, &limited);
            undecided += limited.verdict == HISTORY_UNDECIDED;
            ck_assert(limited.verdict == result.verdict || limited.out_of_memory);
            ck_assert(!limited.earliest || limited.event == result.event);
            ck_assert_uint_eq(scratch.mem.used_bytes, 0);
        }
    }
    ck_assert_uint_gt(undecided, 0);
}
END_TEST

START_TEST(test_a_history_that_lost_an_event_is_undecided)
{
    struct history_call call = {.client = span_text("new"), .function = HISTORY_PUT, .value = 1};
    uint32_t op;

    script(HISTORY_KV, "a get ok 0");
    heap.mem.fail_at = heap.mem.get_count + 1;

    ck_assert_int_eq(history_invoke(&history, &call, &op), ERR_MEMORY);

    ck_assert_int_eq(check(), HISTORY_UNDECIDED);
    ck_assert(result.out_of_memory);
}
END_TEST

static void write_all(const struct history_ops *from, struct bytes *out)
{
    bytes_init(out, &heap.mem);
    history_write_header(from, out);
    for (uint32_t event = 0; event < from->event_count; event++) {
        history_write_event(from, event, out);
    }
}

/* Corrupt a few bytes of a file. It must be refused with a position, or else be checked. */
static bool read_corrupt(struct bytes *file, uint64_t seed)
{
    static const char alphabet[] = "0123456789-,:\"[]{}\n \\e.\xff";
    struct history_problem problem;
    struct history_ops copy;
    struct rand rand;
    enum err err;

    rand_init(&rand, seed);
    for (uint64_t i = 0; i <= seed % 2; i++) {
        uint64_t at = rand_below(&rand, file->len);

        file->at[at] = (uint8_t)alphabet[rand_below(&rand, sizeof(alphabet))];
    }
    err = history_read(&copy, &heap.mem, span_make(file->at, file->len - seed % 7 / 6 * 9),
                       (struct span){0}, &problem);
    if (err == ERR_OK) {
        history_check(&copy, &heap.mem, 100000, &result);
    } else if (err != ERR_FORMAT || problem.line == 0 || problem.column == 0 ||
               problem.why[0] == 0) {
        ck_abort_msg("seed %u: error %d", (uint32_t)seed, err);
    }
    history_ops_drop(&copy);
    return err == ERR_OK;
}

START_TEST(test_files_are_read_back_or_refused)
{
    uint32_t accepted = 0;

    for (uint64_t seed = 0; seed < 2000; seed++) {
        struct history_problem problem;
        struct history_ops copy;
        struct bytes first;
        struct bytes second;

        make_small((enum history_service)_i, seed);
        write_all(&history, &first);
        ck_assert_int_eq(
            history_read(&copy, &heap.mem, bytes_span(&first), (struct span){0}, &problem), ERR_OK);
        write_all(&copy, &second);
        ck_assert(span_equal(bytes_span(&first), bytes_span(&second)));
        accepted += read_corrupt(&first, seed);
        history_ops_drop(&copy);
        bytes_drop(&first);
        bytes_drop(&second);
    }
    ck_assert_uint_gt(accepted, 10);
    ck_assert_uint_lt(accepted, 1000);
}
END_TEST

START_TEST(test_edn_is_read_back_with_the_same_verdict_or_refused)
{
    uint32_t accepted = 0;

    for (uint64_t seed = 0; seed < 3000; seed++) {
        struct history_problem problem;
        struct history_result again;
        struct history_ops copy;
        struct bytes file;

        make_small(HISTORY_KV, seed);
        bytes_init(&file, &heap.mem);
        history_write_edn(&history, &file);
        ck_assert_int_eq(
            history_read(&copy, &heap.mem, bytes_span(&file), (struct span){0}, &problem), ERR_OK);
        history_check(&copy, &heap.mem, HISTORY_BUDGET_DEFAULT, &again);
        ck_assert_msg(again.verdict == check(), "seed %u", (uint32_t)seed);
        accepted += read_corrupt(&file, seed);
        history_ops_drop(&copy);
        bytes_drop(&file);
    }
    ck_assert_uint_gt(accepted, 10);
    ck_assert_uint_lt(accepted, 2700);
}
END_TEST

/* Random operations on short texts, with random outcomes and results. */
static void make_appends(uint64_t seed)
{
    static const char *const functions[] = {"append", "append", "get", "get", "put", "cas"};
    static const char *const texts[] = {"a", "b", "", "ab", "ba", "aab"};
    static const char *const types[] = {"ok", "ok", "ok", "ok", "info", "fail"};
    struct history_problem problem;
    const char *open[3] = {0};
    char values[3][24] = {{0}};
    char buffer[2048];
    struct text file;
    struct rand rand;

    rand_init(&rand, seed);
    text_init(&file, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < 12; i++) {
        uint32_t p = (uint32_t)rand_below(&rand, 3);
        bool invokes = open[p] == NULL;
        const char *f = invokes ? functions[rand_below(&rand, i == 0 ? 1 : 6)] : open[p];
        const char *first = texts[rand_below(&rand, f[0] == 'a' ? 4 : 6)];
        const char *type = invokes ? "invoke" : types[rand_below(&rand, 6)];

        if (invokes && f[0] == 'c') {
            snprintf(values[p], sizeof(values[p]), "[\"%s\" \"a\"]", first);
        } else if (invokes || f[0] == 'g') {
            snprintf(values[p], sizeof(values[p]), "\"%s\"", first);
        }
        text_format(&file, "{:process %u :type :%s :f :%s :value %s}\n", p, type, f, values[p]);
        open[p] = invokes ? f : NULL;
    }
    history_ops_drop(&history);
    ck_assert_int_eq(
        history_read(&history, &heap.mem, span_text(buffer), (struct span){0}, &problem), ERR_OK);
}

static struct span text_of(int64_t value)
{
    struct span name = history_name(&history, (uint32_t)value);

    return span_make(name.at + 1, value == 0 ? 0 : name.len - 1);
}

/* Try every order of the operations that are not in the set `done`, on real strings. */
static bool appends_fit(uint32_t done, struct span state)
{
    uint32_t deadline = HISTORY_NONE;
    bool fits = false;

    for (uint32_t i = 0; i < history.op_count; i++) {
        if ((done >> i & 1) == 0 && history.ops[i].outcome == HISTORY_OK &&
            history.ops[i].completed < deadline) {
            deadline = history.ops[i].completed;
        }
    }
    for (uint32_t i = 0; i < history.op_count && deadline != HISTORY_NONE && !fits; i++) {
        const struct history_op *op = &history.ops[i];
        bool get = op->function == HISTORY_GET;
        char buffer[64];
        struct text next;

        if ((done >> i & 1) != 0 || op->invoked > deadline || op->outcome == HISTORY_FAILED ||
            (get && (op->outcome != HISTORY_OK || !span_equal(state, text_of(op->result)))) ||
            (op->function == HISTORY_CAS && !span_equal(state, text_of(op->expected)))) {
            continue;
        }
        text_init(&next, buffer, sizeof(buffer));
        if (get || op->function == HISTORY_APPEND) {
            text_span(&next, state);
        }
        text_span(&next, text_of(op->value));
        fits = appends_fit(done | 1u << i, span_text(buffer));
    }
    return fits || deadline == HISTORY_NONE;
}

START_TEST(test_appends_agree_with_brute_force)
{
    uint32_t violated = 0;

    for (uint32_t seed = 0; seed < 20000; seed++) {
        make_appends(seed);
        if (check() != (appends_fit(0, span_text("")) ? HISTORY_HOLDS : HISTORY_VIOLATED)) {
            ck_abort_msg("seed %u: verdict %d, %s", seed, result.verdict, result.why);
        }
        violated += result.verdict == HISTORY_VIOLATED;
    }
    ck_assert_uint_gt(violated, 2000);
    ck_assert_uint_lt(violated, 18000);
}
END_TEST

START_TEST(test_edn_follows_the_conventions_of_jepsen)
{
    struct bytes out;

    script(HISTORY_KV, "a cas 0 1 unknown, a cas 5 6 ok 1, b put 2 failed");
    bytes_init(&out, &heap.mem);

    history_write_edn(&history, &out);

    bytes_u8(&out, 0);
    ck_assert_str_eq(
        (const char *)out.at,
        "{:index 0, :time 0, :process 0, :type :invoke, :f :write, :key \"x\", :value 0}\n"
        "{:index 1, :time 0, :process 0, :type :ok, :f :write, :key \"x\", :value 0}\n"
        "{:index 2, :time 0, :process 1, :type :invoke, :f :cas, :key \"x\", :value [0 1], "
        ":client \"a\"}\n"
        "{:index 3, :time 1000, :process 1, :type :info, :f :cas, :key \"x\", :value [0 1], "
        ":client \"a\"}\n"
        "{:index 4, :time 2000, :process 2, :type :invoke, :f :read, :key \"x\", :value nil, "
        ":client \"a\"}\n"
        "{:index 5, :time 3000, :process 2, :type :ok, :f :read, :key \"x\", :value 1, "
        ":client \"a\"}\n"
        "{:index 6, :time 4000, :process 3, :type :invoke, :f :write, :key \"x\", :value 2, "
        ":client \"b\"}\n"
        "{:index 7, :time 5000, :process 3, :type :fail, :f :write, :key \"x\", :value 2, "
        ":client \"b\"}\n");
    bytes_drop(&out);
}
END_TEST

#define EDN(index, time, process, rest) \
    "{:index " #index ", :time " #time ", :process " #process ", :type " rest ", :client \"a\"}\n"

static const struct {
    enum history_service service;
    const char *events, *lines[6];
} exports[] = {
    {HISTORY_LOG,
     "a append 7 ok 1, a read ok 5 7, a append 8 unknown",
     {EDN(0, 0, 1, ":invoke, :f :append, :value 7"),
      EDN(1, 1000, 1, ":ok, :f :append, :value 7, :position 1"),
      EDN(2, 2000, 1, ":invoke, :f :read, :value nil"),
      EDN(3, 3000, 1, ":ok, :f :read, :value [5 7]"),
      EDN(4, 4000, 1, ":invoke, :f :append, :value 8"),
      EDN(5, 5000, 1, ":info, :f :append, :value 8")}},
    {HISTORY_SET,
     "a read ok, a add 7 ok, a read failed",
     {EDN(0, 0, 1, ":invoke, :f :read, :value nil"), EDN(1, 1000, 1, ":ok, :f :read, :value []"),
      EDN(2, 2000, 1, ":invoke, :f :add, :value 7"), EDN(3, 3000, 1, ":ok, :f :add, :value 7"),
      EDN(4, 4000, 1, ":invoke, :f :read, :value nil"),
      EDN(5, 5000, 1, ":fail, :f :read, :value nil")}},
    {HISTORY_COUNTER,
     "a add 2 unknown, a add -3 ok, a read ok -1",
     {EDN(0, 0, 1, ":invoke, :f :add, :value 2"), EDN(1, 1000, 1, ":info, :f :add, :value 2"),
      EDN(2, 2000, 2, ":invoke, :f :add, :value -3"), EDN(3, 3000, 2, ":ok, :f :add, :value -3"),
      EDN(4, 4000, 2, ":invoke, :f :read, :value nil"),
      EDN(5, 5000, 2, ":ok, :f :read, :value -1")}},
    {HISTORY_LOCK,
     "a release ok 0, a acquire ok 1, a release unknown",
     {EDN(0, 0, 1, ":invoke, :f :release, :key \"x\", :value nil"),
      EDN(1, 1000, 1, ":ok, :f :release, :key \"x\", :value 0"),
      EDN(2, 2000, 1, ":invoke, :f :acquire, :key \"x\", :value nil"),
      EDN(3, 3000, 1, ":ok, :f :acquire, :key \"x\", :value 1"),
      EDN(4, 4000, 1, ":invoke, :f :release, :key \"x\", :value nil"),
      EDN(5, 5000, 1, ":info, :f :release, :key \"x\", :value nil")}},
};

START_TEST(test_edn_of_the_other_services_has_the_documented_shape)
{
    char buffer[1024];
    struct text expected;
    struct bytes out;

    text_init(&expected, buffer, sizeof(buffer));
    for (uint32_t i = 0; i < ARRAY_COUNT(exports[_i].lines); i++) {
        text_str(&expected, exports[_i].lines[i]);
    }
    script(exports[_i].service, exports[_i].events);
    bytes_init(&out, &heap.mem);

    history_write_edn(&history, &out);

    bytes_u8(&out, 0);
    ck_assert_str_eq((const char *)out.at, buffer);
    bytes_drop(&out);
}
END_TEST

Suite *suite_history(void);
Suite *suite_history(void)
{
    Suite *suite = suite_create("history");
    TCase *tests = tcase_create("history");

    tcase_add_checked_fixture(tests, start, finish);
    tcase_add_loop_test(tests, test_verdict_moment_and_conflict_agree_with_brute_force, 0,
                        HISTORY_SERVICE_COUNT);
    tcase_add_loop_test(tests, test_a_violation_is_explained_in_a_sentence, 0, ARRAY_COUNT(cases));
    tcase_add_test(tests, test_a_description_has_the_moment_and_the_times);
    tcase_add_loop_test(tests, test_long_histories_need_few_steps, 0, 2 * HISTORY_SERVICE_COUNT);
    tcase_add_loop_test(tests, test_a_correct_server_is_never_blamed, 0, 3);
    tcase_add_test(tests, test_more_than_64_operations_can_be_open);
    tcase_add_loop_test(tests, test_a_small_budget_gives_the_same_verdict_or_none, 0,
                        HISTORY_SERVICE_COUNT);
    tcase_add_loop_test(tests, test_lack_of_memory_gives_the_same_verdict_or_none, 0,
                        HISTORY_SERVICE_COUNT);
    tcase_add_test(tests, test_a_history_that_lost_an_event_is_undecided);
    tcase_add_loop_test(tests, test_files_are_read_back_or_refused, 0, HISTORY_SERVICE_COUNT);
    tcase_add_test(tests, test_edn_is_read_back_with_the_same_verdict_or_refused);
    tcase_add_test(tests, test_appends_agree_with_brute_force);
    tcase_add_test(tests, test_edn_follows_the_conventions_of_jepsen);
    tcase_add_loop_test(tests, test_edn_of_the_other_services_has_the_documented_shape, 0,
                        ARRAY_COUNT(exports));
    suite_add_tcase(suite, tests);
    return suite;
}
