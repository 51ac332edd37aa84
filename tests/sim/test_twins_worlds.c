/* Random and enumerated schedules of twins. */
#include "sim/finding/shrink/shrink.h"
#include "sim/generate/random/twins_space.h"
#include "tests/sim/help_vote.h"

#include <check.h>
#include <stdlib.h>

static struct guest guest;
static const struct guest *const guests[] = {&guest};
static struct mem_heap heap;
static struct bytes out;

static void setup(void)
{
    guest = vote_guest;
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
}

static void teardown(void)
{
    bytes_drop(&out);
}

/* ---- the space ---- */

static bool side_of(const struct twins_schedule *schedule, uint32_t round, uint32_t process,
                    uint64_t swapped)
{
    const struct twins_side *side = &schedule->sides[round];
    bool second = (process % 2 == 1) != ((swapped >> process / 2 & 1) != 0);

    return ((second ? side->second : side->first) >> process / 2 & 1) != 0;
}

static bool exists(const struct twins_schedule *schedule, uint32_t process)
{
    return process % 2 == 0 || (schedule->twins >> process / 2 & 1) != 0;
}

/* The same number for exactly those schedules that connect the same processes in each round, if
 * copies may be swapped. Process 2i is server i, and 2i + 1 its twin. */
static uint64_t class_of(const struct twins_space *space, const struct twins_schedule *schedule)
{
    uint64_t least = UINT64_MAX;

    for (uint64_t swapped = 0; swapped < 1u << space->servers; swapped++) {
        uint32_t count = 2 * space->servers;
        uint64_t links = 0;

        for (uint32_t i = 0; i < space->rounds * count * count; i++) {
            uint32_t round = i / count / count;
            uint32_t a = i / count % count;
            uint32_t b = i % count;

            if (a / 2 < b / 2 && exists(schedule, a) && exists(schedule, b)) {
                links = links << 1 | (side_of(schedule, round, a, swapped) ==
                                      side_of(schedule, round, b, swapped));
            }
        }
        least = (swapped & ~schedule->twins) == 0 && links < least ? links : least;
    }
    return least << space->servers | schedule->twins;
}

static int compare(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

static size_t sort_unique(uint64_t *classes, size_t count)
{
    size_t kept = 0;

    qsort(classes, count, sizeof(*classes), compare);
    for (size_t i = 0; i < count; i++) {
        if (kept == 0 || classes[kept - 1] != classes[i]) {
            classes[kept++] = classes[i];
        }
    }
    return kept;
}

/* Put each process on each side in each round, for each choice of twins. */
static size_t brute_force(const struct twins_space *space, uint64_t *classes)
{
    uint32_t bits = space->rounds * (space->servers + space->twins);
    size_t count = 0;

    for (uint64_t all = 0; all < 1ull << (space->servers + bits); all++) {
        struct twins_schedule schedule = {.twins = all >> bits};
        uint64_t rest = all;

        if ((uint32_t)__builtin_popcountll(schedule.twins) != space->twins) {
            continue;
        }
        for (uint32_t i = 0; i < space->rounds * 2 * space->servers; i++) {
            struct twins_side *side = &schedule.sides[i / 2 / space->servers];
            uint32_t process = i % (2 * space->servers);

            if (exists(&schedule, process)) {
                *(process % 2 == 0 ? &side->first : &side->second) |= (rest & 1) << process / 2;
                rest >>= 1;
            }
        }
        classes[count++] = class_of(space, &schedule);
    }
    return sort_unique(classes, count);
}

static const struct twins_space spaces[] = {{2, 1, 3}, {3, 1, 3}, {3, 2, 2},
                                            {4, 1, 1}, {4, 1, 2}, {4, 2, 1}};

START_TEST(test_the_enumeration_has_each_schedule_once)
{
    static uint64_t expected[1 << 14];
    static uint64_t found[1 << 14];
    const struct twins_space *space = &spaces[_i];
    size_t count = brute_force(space, expected);

    ck_assert_uint_eq(twins_count(space), count);
    for (size_t nth = 0; nth < count; nth++) {
        struct twins_schedule schedule;

        twins_schedule(space, nth, &schedule);
        found[nth] = class_of(space, &schedule);
    }
    ck_assert_uint_eq(sort_unique(found, count), count);
    ck_assert_mem_eq(found, expected, count * sizeof(found[0]));
}
END_TEST

START_TEST(test_a_huge_space_has_no_count)
{
    ck_assert_uint_eq(twins_count(&(struct twins_space){4, 1, 4}), 139264);
    ck_assert_uint_eq(twins_count(&(struct twins_space){16, 15, 12}), 0);
    ck_assert_uint_eq(twins_count(&(struct twins_space){7, 2, 8}), 0);
}
END_TEST

/* ---- worlds ---- */

static uint32_t index_of(const char *const *names, const char *name)
{
    uint32_t index = 0;

    while (strcmp(names[index], name) != 0) {
        index++;
    }
    return index;
}

static struct world_options ask_for(const char *with)
{
    return (struct world_options){
        .guest = &guest, .profile = index_of(random_any.profiles, "twins"), .with = with};
}

static struct scenario *write_world(const struct world_options *ask)
{
    struct scenario *scenario;

    random_write(ask, &out);
    (void)scenario_parse("t", bytes_span(&out), guests, 1, &scenario);
    ck_assert_msg(scenario->problem_count == 0, "%s in\n%.*s", scenario->problems[0].text,
                  (int)out.len, (const char *)out.at);
    return scenario;
}

/* The number of worlds that lose agreement. `ask` gets the seed of the first one. */
static uint32_t count_violations(struct world_options *ask, uint64_t seeds)
{
    uint32_t count = 0;
    uint64_t first = 0;

    for (ask->seed = seeds; ask->seed > 0; ask->seed--) {
        struct scenario *scenario = write_world(ask);
        struct run *run = run_make(scenario);
        struct run_report report;

        run_play(run, &(struct run_options){.seed = ask->seed}, &report);
        ck_assert(report.result == RUN_GOOD || report.result == RUN_VIOLATED);
        count += report.result == RUN_VIOLATED ? 1 : 0;
        first = report.result == RUN_VIOLATED ? ask->seed : first;
        run_drop(run);
        scenario_drop(scenario);
    }
    ask->seed = first;
    return count;
}

START_TEST(test_enumerated_worlds_find_only_the_small_quorum)
{
    struct world_options ask = ask_for("quorum=3");
    struct twins_space space;

    ask.rounds = 1;
    ask.seed = 1;
    space = random_space(&ask, &out);
    ck_assert_uint_eq(twins_count(&space), 48);
    ck_assert_uint_eq(count_violations(&ask, 48), 0);

    ask.with = "quorum=2";
    ck_assert_uint_ge(count_violations(&ask, 48), 3); /* n1 has the twin, and is on both sides */
    ask.first_round = 1;
    ask.omit = kind_set_of(index_of(random_any.kinds, "twin"));
    ck_assert_uint_eq(count_violations(&ask, 48), 0);
}
END_TEST

START_TEST(test_random_worlds_find_only_the_small_quorum)
{
    struct world_options ask = ask_for("quorum=3");

    ck_assert_uint_eq(count_violations(&ask, 100), 0);
    ask.faulty = 2;
    ck_assert_uint_ge(count_violations(&ask, 100), 5);
    ask = ask_for("quorum=2");
    ck_assert_uint_ge(count_violations(&ask, 100), 5);
    ask.omit = kind_set_of(index_of(random_any.kinds, "twin"));
    ck_assert_uint_eq(count_violations(&ask, 100), 0);
}
END_TEST

START_TEST(test_every_random_world_is_valid)
{
    static const char *const sizes[] = {"nodes=1", "nodes=2", "nodes=3", "nodes=7"};

    for (uint64_t seed = 1; seed <= 600; seed++) {
        struct world_options ask = ask_for(sizes[seed % 4]);

        guest.byzantine = seed % 3 == 0 ? NULL : vote_guest.byzantine;
        ask.seed = seed;
        ask.faulty = (uint32_t)(seed % 5 == 0 ? 7 : 0);
        ask.omit = seed % 7 == 0 ? kind_set_of(index_of(random_any.kinds, "twin")) : 0;
        scenario_drop(write_world(&ask));
    }
}
END_TEST

START_TEST(test_a_finding_shrinks_to_a_few_lines)
{
    struct world_options ask = ask_for("quorum=2");
    struct shrink_options options = {.guests = guests, .guest_count = 1};
    struct shrink_report report;
    struct scenario *scenario;

    ck_assert_uint_gt(count_violations(&ask, 30), 0);
    scenario = write_world(&ask);
    options.seed = ask.seed;
    bytes_clear(&out);
    ck_assert_int_eq(shrink_scenario(scenario, &options, &out, &report), ERR_OK);
    bytes_u8(&out, 0);

    ck_assert_uint_le(report.lines, 5);
    ck_assert_ptr_nonnull(strstr((const char *)out.at, "twin      n1\n"));
    scenario_drop(scenario);
}
END_TEST

/* Any protocol would miss the deadline if the partition never ended. */
START_TEST(test_shrinking_keeps_the_end_of_a_partition_before_a_deadline)
{
    const struct shrink_options options = {.guests = guests, .guest_count = 1};
    const char *text = "round 0 isolate n1 until 10ms\nwithin 1s expect decided\n";
    struct shrink_report report;
    struct scenario *scenario;

    ck_assert_int_eq(scenario_parse("t", span_text(text), guests, 1, &scenario), ERR_OK);
    ck_assert_int_eq(shrink_scenario(scenario, &options, &out, &report), ERR_OK);
    bytes_u8(&out, 0);

    ck_assert_ptr_nonnull(strstr((const char *)out.at, "isolate n1 until "));
    scenario_drop(scenario);
}
END_TEST

Suite *suite_twins_worlds(void);
Suite *suite_twins_worlds(void)
{
    Suite *suite = suite_create("twins_worlds");
    TCase *tcase = tcase_create("all");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, test_the_enumeration_has_each_schedule_once, 0,
                        sizeof(spaces) / sizeof(spaces[0]));
    tcase_add_test(tcase, test_a_huge_space_has_no_count);
    tcase_add_test(tcase, test_enumerated_worlds_find_only_the_small_quorum);
    tcase_add_test(tcase, test_random_worlds_find_only_the_small_quorum);
    tcase_add_test(tcase, test_every_random_world_is_valid);
    tcase_add_test(tcase, test_a_finding_shrinks_to_a_few_lines);
    tcase_add_test(tcase, test_shrinking_keeps_the_end_of_a_partition_before_a_deadline);
    suite_add_tcase(suite, tcase);
    return suite;
}
