/* Tests the checks of Maelstrom's workloads against references that compare everything with
 * everything, and their cost. A simulated server replies, and sometimes replies wrongly. */
#include "base/array.h"
#include "base/minmax.h"
#include "base/rand.h"
#include "sim/service/custom.h"
#include "sim/service/service_in.h"
#include "sim/support/bump.h"

#include <check.h>
#include <stdio.h>
#include <time.h>

#define HISTORIES  10000u
#define CLIENTS    3u
#define SMALL_OPS  12u
#define USUAL_OPS  20000u /* 20 seconds at 1,000 requests per second */
#define POLL_MOST  3u
#define FIRST_SENT 1001

static struct bump bump;
static struct custom custom;
static struct rand dice;
static uint32_t wrong_percent;
static char room[300];

/* The server's state of each key: a log, whose last value is that of a register. */
static struct stored {
    int64_t values[CUSTOM_WRITES_PER_KEY];
    uint32_t count;
} *store;

static void start(void)
{
    bump_init(&bump);
}

static void finish(void)
{
    bump_drop(&bump);
}

static int64_t below(uint64_t bound)
{
    return (int64_t)rand_below(&dice, bound);
}

static bool errs(void)
{
    return below(100) < wrong_percent;
}

/* ---- servers ---- */

static int64_t any_value(void)
{
    return FIRST_SENT + below((uint64_t)custom.written + 1);
}

/* The second result is for the reference, so that it does not depend on custom_intern. */
static uint32_t serve_id(const struct custom_op *op, int64_t *results)
{
    char text[32];
    struct json_value id = {.kind = JSON_LIST};

    results[1] = (int64_t)op->began_us - (errs() ? below(op->began_us) : 0);
    snprintf(text, sizeof(text), "[\"an ID\",%s%u]", below(2) == 0 ? " " : "",
             (uint32_t)results[1]);
    id.text = span_make(text + 1, strlen(text) - 2);
    results[0] = custom_intern(&custom.texts, &id);
    return 2;
}

static uint32_t serve_txn(const struct custom_op *op, int64_t *results)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        struct stored *key = &store[op->parts[i].key];

        if (op->parts[i].writer != NULL) {
            key->values[key->count++] = op->parts[i].value;
        }
        results[i] = key->count == 0 ? CUSTOM_NIL : key->values[key->count - 1];
        /* A wrong read finds a write that may not have been served yet. */
        for (uint32_t tries = op->parts[i].writer == NULL && errs() ? 3 : 0; tries > 0; tries--) {
            const struct custom_op *other =
                custom.ops[custom.op_count - 1 - below(custom.op_count < 3 ? 1 : 3)];
            const struct custom_part *part = &other->parts[below(other->part_count)];

            results[i] = part->writer != NULL && (other != op || errs()) &&
                                 (part->key == op->parts[i].key || errs())
                             ? part->value
                             : results[i];
        }
    }
    return op->part_count;
}

/* Messages have even offsets. */
static uint32_t serve_kafka(const struct custom_op *op, int64_t *results)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < op->part_count && op->verb != KAFKA_COMMIT; i++) {
        struct stored *log = &store[op->parts[i].key];
        int64_t at = (op->parts[i].value + 1) / 2;

        if (op->verb == KAFKA_SEND) {
            results[count++] = errs() ? below(2 * log->count + 3) : 2 * (int64_t)log->count;
            log->values[log->count++] = op->parts[i].value;
        } else if (op->verb == KAFKA_LIST) {
            results[count++] = op->parts[i].key;
            results[count++] = wrong_percent > 0 ? below(4) : 0;
            results[count++] = 0;
        }
        for (int64_t left = op->verb == KAFKA_POLL ? below(POLL_MOST + 1) : 0; left > 0; left--) {
            at += errs() ? below(3) - 1 : 0;
            if (at >= 0 && at < log->count) {
                results[count++] = op->parts[i].key;
                results[count++] = 2 * at + errs();
                results[count++] = errs() ? any_value() : log->values[at];
                at++;
            }
        }
    }
    return count;
}

static void invoke(const struct custom_workload *workload, uint32_t client, uint64_t now_us,
                   struct custom_op **open)
{
    uint64_t draw = rand_next(&dice);
    uint32_t verb = workload->choose == NULL ? 0 : workload->choose(&custom, client, draw);
    const struct custom_op call = {
        .verb = verb == KAFKA_POLL && workload == &custom_kafka && errs() ? KAFKA_LIST : verb,
        .client = client,
        .client_name = "c",
        .server = (uint32_t)below(2),
        .began_us = now_us};

    *open = custom_begin(&custom, &call, draw);
}

static void serve(const struct custom_workload *workload, struct custom_op *op, uint64_t now_us)
{
    int64_t results[CUSTOM_PARTS_MAX * POLL_MOST * 3] = {0};
    int64_t fate = below(10);
    uint32_t count = 0;

    op->outcome = fate == 0 ? HISTORY_FAILED : fate == 1 ? HISTORY_UNKNOWN : HISTORY_OK;
    op->ended_us = now_us;
    if (op->outcome != HISTORY_FAILED || errs()) {
        count = (workload == &custom_ids   ? serve_id
                 : workload == &custom_txn ? serve_txn
                                           : serve_kafka)(op, results);
    }
    if (op->outcome == HISTORY_OK && count > 0) {
        op->results =
            memcpy(mem_get(&bump.mem, count * sizeof(int64_t)), results, count * sizeof(int64_t));
        op->result_count = count;
    }
}

/* Runs until the check fails, and returns its verdict. With `reference`, that must agree after
 * every operation. */
static bool play(const struct custom_workload *workload, uint32_t ops, bool (*reference)(void))
{
    struct custom_op *open[CLIENTS] = {0};
    struct text why;
    bool good = true;

    custom.workload = workload;
    store = mem_get_zero(&bump.mem, (ops + CUSTOM_KEYS_MAX) * sizeof(*store));
    text_init(&why, room, sizeof(room));
    for (uint64_t now_us = 1; good && custom.op_count < ops; now_us++) {
        uint32_t client = (uint32_t)below(CLIENTS);

        if (open[client] == NULL) {
            invoke(workload, client, now_us, &open[client]);
            continue;
        }
        serve(workload, open[client], now_us);
        good = workload->end(&custom, open[client], &why);
        open[client] = NULL;
        if (reference != NULL && good != reference()) {
            ck_abort_msg("the reference disagrees at %u: %s", (uint32_t)now_us, room);
        }
    }
    return good;
}

static void reset(uint64_t seed, uint32_t percent)
{
    bump_clear(&bump);
    custom_init(&custom, NULL, &bump.mem);
    rand_init(&dice, seed);
    custom.key_count = 1 + seed % 2;
    wrong_percent = percent;
}

/* ---- references ---- */

static bool ids_hold(void)
{
    for (uint32_t i = 0; i < custom.op_count * custom.op_count; i++) {
        const struct custom_op *a = custom.ops[i / custom.op_count];
        const struct custom_op *b = custom.ops[i % custom.op_count];

        if (a != b && a->outcome == HISTORY_OK && b->outcome == HISTORY_OK &&
            a->results[1] == b->results[1]) {
            return false;
        }
    }
    return true;
}

/* A reply has put this value at this offset. A poll also says that none lies from `from` to it. */
struct fact {
    const struct custom_op *op;
    int64_t key, offset, value, from;
};

static uint32_t list_facts(struct fact *facts)
{
    uint32_t count = 0;

    for (uint32_t n = 0; n < custom.op_count; n++) {
        const struct custom_op *op = custom.ops[n];

        if (op->verb == KAFKA_SEND && op->outcome == HISTORY_OK) {
            facts[count++] = (struct fact){op, op->parts[0].key, op->results[0], op->parts[0].value,
                                           op->results[0]};
        }
        for (uint32_t part = 0; op->verb == KAFKA_POLL && part < op->part_count; part++) {
            int64_t from = op->parts[part].value;

            for (const int64_t *at = op->results; at != NULL && at < op->results + op->result_count;
                 at += 3) {
                if (at[0] == op->parts[part].key) {
                    facts[count++] = (struct fact){op, at[0], at[1], at[2], from};
                    from = at[1] + 1;
                }
            }
        }
    }
    return count;
}

/* Whether a list that has just ended points past the fact, although no commit covers it. */
static bool is_listed_past(const struct fact *fact)
{
    uint64_t last_us = 0;
    bool past = false;

    for (uint32_t n = 0; n < custom.op_count; n++) {
        last_us = MAX(custom.ops[n]->ended_us, last_us);
    }
    for (uint32_t n = 0; n < custom.op_count; n++) {
        const struct custom_op *op = custom.ops[n];

        for (uint32_t i = 0; op->verb == KAFKA_COMMIT && i < op->part_count; i++) {
            if (op->parts[i].key == fact->key && op->parts[i].value >= fact->offset) {
                return false;
            }
        }
        for (uint32_t i = 0; op->verb == KAFKA_LIST && i < op->result_count; i += 3) {
            past |= op->ended_us == last_us && op->results[i] == fact->key &&
                    op->results[i + 1] > fact->offset;
        }
    }
    return past;
}

static bool is_next_send(const struct fact *a, const struct fact *b, const struct fact *facts,
                         uint32_t count)
{
    const struct fact *next = NULL;

    for (const struct fact *it = facts + count; it-- > facts && it > a;) {
        next = it->op->verb == KAFKA_SEND && it->op->client == a->op->client && it->key == a->key
                   ? it
                   : next;
    }
    return a->op->verb == KAFKA_SEND && next == b && a->op->server == b->op->server;
}

static bool kafka_holds(void)
{
    struct fact facts[SMALL_OPS * 2 * CUSTOM_PARTS_MAX * POLL_MOST];
    uint32_t count = list_facts(facts);

    for (const struct fact *a = facts; a < facts + count; a++) {
        bool sent = false;

        for (uint32_t n = 0; n < custom.op_count; n++) {
            const struct custom_op *op = custom.ops[n];

            sent |= op->verb == KAFKA_SEND && op->outcome != HISTORY_FAILED &&
                    op->parts[0].key == a->key && op->parts[0].value == a->value;
        }
        if (!sent || a->offset < a->from || is_listed_past(a)) {
            return false;
        }
        for (const struct fact *b = facts; b < facts + count; b++) {
            if (a->key == b->key && ((a->offset == b->offset) != (a->value == b->value) ||
                                     (b->offset >= a->from && b->offset < a->offset) ||
                                     (b->offset < a->offset && is_next_send(a, b, facts, count)))) {
                return false;
            }
        }
    }
    return true;
}

/* The last part before `end` with this key, or only such a write; -1 if there is none. */
static int last_part(const struct custom_op *op, int64_t key, uint32_t end, bool writes)
{
    int found = -1;

    for (uint32_t i = 0; i < end; i++) {
        found =
            op->parts[i].key == key && (op->parts[i].writer != NULL || !writes) ? (int)i : found;
    }
    return found;
}

/* Whether some write allows this read. Also marks the transaction that must come first. */
static bool read_holds(uint32_t reader, uint32_t part, uint32_t *before)
{
    const struct custom_op *op = custom.ops[reader];
    int64_t key = op->parts[part].key;

    for (uint32_t i = 0; i < custom.op_count * CUSTOM_PARTS_MAX; i++) {
        const struct custom_op *writer = custom.ops[i / CUSTOM_PARTS_MAX];
        const struct custom_part *write = &writer->parts[i % CUSTOM_PARTS_MAX];
        bool final =
            last_part(writer, key, writer->part_count, true) == (int)(i % CUSTOM_PARTS_MAX);

        if (write->writer == NULL || write->key != key || write->value != op->results[part]) {
            continue;
        }
        if (writer == op) {
            return i % CUSTOM_PARTS_MAX < part;
        }
        if (final && last_part(op, key, part, false) < 0 &&
            (custom.level.degree == ISOLATION_READ_COMMITTED ||
             last_part(op, key, op->part_count, true) >= 0)) {
            *before |= 1u << i / CUSTOM_PARTS_MAX;
        }
        return custom.level.degree == ISOLATION_READ_UNCOMMITTED ||
               (final && writer->outcome != HISTORY_FAILED);
    }
    return op->results[part] == CUSTOM_NIL;
}

static uint32_t predecessors[SMALL_OPS];

static bool reads_hold(void)
{
    for (uint32_t n = 0; n < custom.op_count; n++) {
        predecessors[n] = 0;
        for (uint32_t i = 0; i < custom.ops[n]->result_count; i++) {
            if (custom.ops[n]->parts[i].writer == NULL && !read_holds(n, i, &predecessors[n])) {
                return false;
            }
        }
    }
    return true;
}

/* Try every set of transactions as the start of an order in which each follows its predecessors. */
static bool has_order(void)
{
    bool reached[1u << SMALL_OPS] = {true};
    uint32_t all = (1u << custom.op_count) - 1;

    for (uint32_t done = 0; done < all; done++) {
        for (uint32_t n = 0; reached[done] && n < custom.op_count; n++) {
            reached[done | 1u << n] |= (predecessors[n] & ~done) == 0;
        }
    }
    return reached[all];
}

/* ---- tests ---- */

static const struct {
    const struct custom_workload *workload;
    bool uncommitted;
    bool (*reference)(void);
    uint32_t ops;
    const char *anomalies[9];
} checks[] = {
    {&custom_ids, false, ids_hold, SMALL_OPS, {"duplicate ID"}},
    {&custom_kafka,
     false,
     kafka_holds,
     2 * SMALL_OPS,
     {"skipped message", "duplicate message", "two messages at one offset", "failed send",
      "offsets go backwards", "unexpected message", "poll goes backwards", "uncommitted offset"}},
    {&custom_txn,
     true,
     reads_hold,
     SMALL_OPS,
     {"unexpected value", "read from the future", "write cycle"}},
    {&custom_txn,
     false,
     reads_hold,
     SMALL_OPS,
     {"aborted read", "intermediate read", "cycle (G1c)"}},
};

START_TEST(test_a_check_agrees_with_brute_force)
{
    const struct custom_workload *workload = checks[_i].workload;
    uint32_t found[ARRAY_COUNT(checks[0].anomalies)] = {0};
    uint32_t held = 0;

    for (uint32_t seed = 0; seed < HISTORIES; seed++) {
        struct text why;
        bool good;

        reset(seed, seed % 7 * (seed % 7));
        custom.level.degree =
            checks[_i].uncommitted ? ISOLATION_READ_UNCOMMITTED : ISOLATION_READ_COMMITTED;
        good = play(workload, checks[_i].ops, checks[_i].reference);
        if (good && workload->finish != NULL) {
            text_init(&why, room, sizeof(room));
            good = workload->finish(&custom, &why);
            if (!reads_hold() || good != has_order()) {
                ck_abort_msg("seed %u: the reference disagrees: %s", seed, room);
            }
        }
        held += good;
        for (uint32_t i = 0; checks[_i].anomalies[i] != NULL; i++) {
            found[i] +=
                strncmp(room, checks[_i].anomalies[i], strlen(checks[_i].anomalies[i])) == 0;
        }
    }

    ck_assert_uint_gt(held, HISTORIES / 10);
    for (uint32_t i = 0; checks[_i].anomalies[i] != NULL; i++) {
        ck_assert_msg(found[i] >= 10, "%s: only %u", checks[_i].anomalies[i], found[i]);
    }
}
END_TEST

static bool is_sum(const int64_t *deltas, uint32_t count, int64_t value)
{
    for (uint32_t applied = 0; applied < 1u << count; applied++) {
        int64_t sum = 0;

        for (uint32_t i = 0; i < count; i++) {
            sum += (applied >> i & 1) != 0 ? deltas[i] : 0;
        }
        if (sum == value) {
            return true;
        }
    }
    return false;
}

static void record_add(struct history_ops *history, int64_t delta, enum history_outcome outcome)
{
    uint32_t op;

    if (history_invoke(history, &(struct history_call){.function = HISTORY_ADD, .value = delta},
                       &op) != ERR_OK ||
        history_complete(history, op, &(struct history_reply){.outcome = outcome}) != ERR_OK) {
        ck_abort_msg("out of memory");
    }
}

START_TEST(test_sums_agree_with_brute_force)
{
    for (uint32_t seed = 0; seed < HISTORIES; seed++) {
        struct history_ops history;
        int64_t deltas[6];
        uint32_t count = 0;

        reset(seed, 0);
        history_ops_init(&history, &bump.mem, HISTORY_COUNTER);
        for (uint32_t i = 0; i < ARRAY_COUNT(deltas); i++) {
            bool unknown = below(3) > 0;

            deltas[count] = below(10) - (seed % 2 == 0 ? 5 : 0);
            record_add(&history, deltas[count],
                       unknown         ? HISTORY_UNKNOWN
                       : below(2) == 0 ? HISTORY_OK
                                       : HISTORY_FAILED);
            count += unknown;
        }
        for (int64_t value = -32 + (int64_t)(seed % 3); value < 56; value += 3) {
            if (service_find_sum(&history, value) !=
                (is_sum(deltas, count, value) ? HISTORY_HOLDS : HISTORY_VIOLATED)) {
                ck_abort_msg("seed %u, value %d", seed, (int)value);
            }
        }
    }
}
END_TEST

/* A search that tried every number of each amount would not end. */
START_TEST(test_sums_of_many_small_adds_are_decided)
{
    struct history_ops even;
    struct history_ops any;
    int64_t most = 0;

    reset(1, 0);
    history_ops_init(&even, &bump.mem, HISTORY_COUNTER);
    history_ops_init(&any, &bump.mem, HISTORY_COUNTER);
    for (uint32_t i = 0; i < 3000; i++) {
        int64_t delta = below(10) - 5;

        record_add(&even, 2 * (delta / 2), HISTORY_UNKNOWN);
        record_add(&any, delta, HISTORY_UNKNOWN);
        most += MAX(delta, 0);
    }

    ck_assert_int_eq(service_find_sum(&even, 1), HISTORY_VIOLATED);
    ck_assert_int_eq(service_find_sum(&any, most + 1), HISTORY_VIOLATED);
    for (int64_t sum = -most; sum <= most; sum += 97) {
        ck_assert_int_eq(service_find_sum(&any, sum), HISTORY_HOLDS);
    }
    ck_assert_int_eq(service_find_sum(&any, most - 1), HISTORY_HOLDS);
}
END_TEST

/* The least CPU time of three runs of a correct server. The index after `checks` is the counter. */
static clock_t cost_of(uint32_t check, uint32_t ops)
{
    clock_t least = 0;

    for (uint32_t seed = 0; seed < 3; seed++) {
        clock_t took = clock();
        struct history_ops history;
        int64_t applied = 0;
        struct text why;

        reset(seed, 0);
        text_init(&why, room, sizeof(room));
        history_ops_init(&history, &bump.mem, HISTORY_COUNTER);
        for (uint32_t i = 0; check == ARRAY_COUNT(checks) && i < ops; i++) {
            int64_t delta = below(10) - 5;
            bool unknown = below(2) == 0;

            record_add(&history, delta, unknown ? HISTORY_UNKNOWN : HISTORY_OK);
            applied += unknown && below(2) == 0 ? delta : 0;
        }
        ck_assert_int_eq(service_find_sum(&history, applied), HISTORY_HOLDS);
        if (check < ARRAY_COUNT(checks)) {
            const struct custom_workload *workload = checks[check].workload;

            custom.level.degree =
                checks[check].uncommitted ? ISOLATION_READ_UNCOMMITTED : ISOLATION_READ_COMMITTED;
            ck_assert_msg(play(workload, ops, NULL) &&
                              (workload->finish == NULL || workload->finish(&custom, &why)),
                          "%s", room);
        }
        took = clock() - took;
        least = seed == 0 || took < least ? took : least;
    }
    return least;
}

/* A quadratic check would take 100 times as long. Caches account for the rest of the margin. */
START_TEST(test_ten_times_the_length_takes_about_ten_times_as_long)
{
    clock_t usual = cost_of((uint32_t)_i, USUAL_OPS);
    clock_t tenfold = cost_of((uint32_t)_i, 10 * USUAL_OPS);

    ck_assert_int_lt(tenfold, 50 * usual + CLOCKS_PER_SEC / 100);
}
END_TEST

Suite *suite_custom(void);
Suite *suite_custom(void)
{
    Suite *suite = suite_create("custom");
    TCase *tests = tcase_create("custom");

    tcase_add_checked_fixture(tests, start, finish);
    tcase_add_loop_test(tests, test_a_check_agrees_with_brute_force, 0, ARRAY_COUNT(checks));
    tcase_add_test(tests, test_sums_agree_with_brute_force);
    tcase_add_test(tests, test_sums_of_many_small_adds_are_decided);
    tcase_add_loop_test(tests, test_ten_times_the_length_takes_about_ten_times_as_long, 0,
                        ARRAY_COUNT(checks) + 1);
    suite_add_tcase(suite, tests);
    return suite;
}
