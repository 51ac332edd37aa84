/* Generated worlds of any protocol must be valid, reproducible scenario files, with all choices
 * within their limits and none of the omitted faults. */
#include "base/minmax.h"
#include "sim/generate/random/fault_kinds.h"
#include "sim/generate/random/random.h"
#include "sim/generate/random/random_in.h"
#include "sim/help_pulse.h"
#include "sim/scenario/verbs.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#define SEEDS 400u

static const char *const lines[] = {
    "cluster pulse servers=[3..5]",
    "client c1 patience=[100ms|1s]",
    "except starve",
    "50% every [20ms..500ms] until [calm] c1 put [1..9]",
    "run [2s..4s]",
    "within 10s expect leader ready",
    NULL,
};
static struct guest guest;
static struct mem_heap heap;
static struct bytes text;

static void setup(void)
{
    guest = pulse_guest;
    guest.worlds = lines;
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
}

static void teardown(void)
{
    bytes_drop(&text);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static bool has(const char *word)
{
    bytes_u8(&text, 0);
    text.len--;
    return strstr((const char *)text.at, word) != NULL;
}

static struct scenario *world(const struct world_options *ask)
{
    const struct guest *const guests[] = {&guest};
    struct scenario *scenario = NULL;

    random_write(ask, &text);
    (void)scenario_parse("world", bytes_span(&text), guests, 1, &scenario);
    ck_assert_ptr_nonnull(scenario);
    (void)has("");
    ck_assert_msg(scenario->error_count == 0, "seed %llu: %s\n%s", (unsigned long long)ask->seed,
                  scenario->problems[0].text, (const char *)text.at);
    return scenario;
}

START_TEST(worlds_are_scenarios)
{
    uint32_t with_client = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};
        uint32_t profiles = 0;

        while (random_any.profiles[profiles] != NULL) {
            profiles++;
        }
        ask.profile = (uint32_t)(seed % profiles);
        scenario_drop(world(&ask));
        ck_assert(has("cluster   pulse servers=3") || has("cluster   pulse servers=4") ||
                  has("cluster   pulse servers=5"));
        ck_assert(has("within 10s expect leader ready"));
        with_client += has("c1 put ") ? 1 : 0;
    }
    ck_assert_uint_gt(with_client, SEEDS / 3);
    ck_assert_uint_lt(with_client, SEEDS * 2 / 3);
}
END_TEST

START_TEST(same_seed_same_world)
{
    struct bytes first;

    bytes_init(&first, &heap.mem);
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};

        random_write(&ask, &first);
        random_write(&ask, &text);
        ck_assert(span_equal(bytes_span(&first), bytes_span(&text)));
        ask.seed += 1000;
        random_write(&ask, &text);
        ck_assert(!span_equal(bytes_span(&first), bytes_span(&text)));
    }
    bytes_drop(&first);
}
END_TEST

/* Without its kinds a world has no faults; with one less it has all others. */
START_TEST(kinds_left_out)
{
    uint32_t seen = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};
        kind_set kinds = random_any.kinds_of(&ask);

        ck_assert_str_eq(random_any.kinds[KIND_MEMORY], "starve");
        ck_assert(!kind_set_has(kinds, KIND_MEMORY));
        seen += (uint32_t)(kinds & 1);
        ask.omit = kinds;
        ck_assert(random_any.kinds_of(&ask) == 0);
        scenario_drop(world(&ask));
        ck_assert(!has("crash") && !has("isolate") && !has("delay ") && !has("eio"));
        ask.omit = 1;
        ck_assert(random_any.kinds_of(&ask) == (kinds & ~BIT(CRASH)));
    }
    ck_assert_uint_gt(seen, SEEDS / 10);
}
END_TEST

/* No fault of a world lasts beyond the `heal`, unless the repairs at that time end it. */
START_TEST(lasting_faults_end_with_the_others)
{
    uint32_t lasting = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};
        struct scenario *scenario = world(&ask);
        uint64_t latest_us = 0;

        for (uint32_t i = 0; i < scenario->line_count; i++) {
            const struct scn_line *line = &scenario->lines[i];
            const struct scn_verb *verb = line->action == NULL ? NULL : line->action->fault;
            uint64_t end_us = line->kind == SCN_ON ? line->pattern->until_us + 1 : 0;

            if (verb != NULL && (verb->fault == SCN_DRIFT || verb->fault == SCN_FREEZE_CLOCK)) {
                ck_assert_uint_gt(line->action->for_us, 0);
                end_us = line->time_us + line->action->for_us;
                lasting++;
            }
            latest_us = MAX(end_us, latest_us);
            if (verb != NULL && verb->fault == SCN_HEAL &&
                line->time_us != 0) { /* not a trigger's */
                ck_assert_uint_le(latest_us, line->time_us);
            }
        }
        scenario_drop(scenario);
    }
    ck_assert_uint_gt(lasting, SEEDS / 10);
}
END_TEST

START_TEST(words_of_the_user_win)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct world_options ask = {
            .guest = &guest, .seed = seed, .profile = random_any.usual, .with = "servers=7"};

        scenario_drop(world(&ask));
        ck_assert(has("cluster   pulse servers=7\n"));
    }
}
END_TEST

/* ---- partitions, stragglers and lost data ---- */

static uint32_t profile_of(const char *name)
{
    uint32_t profile = 0;

    while (strcmp(random_any.profiles[profile], name) != 0) {
        profile++;
    }
    return profile;
}

static kind_set kind_of(const char *name)
{
    uint32_t kind = 0;

    while (strcmp(random_any.kinds[kind], name) != 0) {
        kind++;
    }
    return kind_set_of(kind);
}

/* In how many worlds of five servers do these words occur? */
static uint32_t count_worlds(const char *profile, const char *words)
{
    uint32_t count = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        random_write(
            &(struct world_options){
                .guest = &guest, .seed = seed, .profile = profile_of(profile), .with = "servers=5"},
            &text);
        count += has(words) ? 1 : 0;
    }
    return count;
}

START_TEST(partitions_have_many_shapes)
{
    static const char *const shapes[] = {"} | rest for",
                                         "} | {",
                                         "} -> {",
                                         "partition leader | rest",
                                         "partition self | {peer, rest}",
                                         ", c1} for"};

    for (size_t i = 0; i < sizeof(shapes) / sizeof(shapes[0]); i++) {
        ck_assert_msg(count_worlds("network", shapes[i]) > 5, "%s", shapes[i]);
    }
}
END_TEST

/* The expectations begin only when the last straggler has arrived. */
START_TEST(stragglers_meet_other_faults_and_arrive_before_the_end)
{
    uint32_t waves = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};
        struct scenario *scenario = world(&ask);
        uint64_t heal_us = 0;
        uint64_t start_us = 0;

        for (uint32_t i = scenario->line_count; i-- > 0;) {
            const struct scn_line *line = &scenario->lines[i];
            const struct scn_verb *verb = line->action == NULL ? NULL : line->action->fault;
            uint64_t end_us = verb == NULL ? 0 : line->time_us + line->action->for_us;

            if (verb == NULL || line->kind != SCN_AT) {
                continue;
            }
            heal_us = verb->fault == SCN_HEAL ? line->time_us : heal_us;
            start_us = verb->fault == SCN_START ? line->time_us : start_us;
            if ((verb->fault == SCN_DUP || verb->fault == SCN_LATE) &&
                line->action->args[SCN_STRAGGLERS_BY].given) {
                uint64_t most_us = (uint64_t)line->action->args[SCN_STRAGGLERS_BY].number_high;

                ck_assert_uint_le(MIN(end_us, heal_us) + most_us, start_us);
                waves += most_us >= 1000000 && line[1].time_us > line->time_us &&
                                 line[1].time_us <= end_us
                             ? 1
                             : 0;
            }
        }
        scenario_drop(scenario);
    }
    ck_assert_uint_gt(waves, SEEDS / 10);
}
END_TEST

START_TEST(except_covers_the_stronger_forms)
{
    ck_assert_uint_gt(count_worlds("all", "ms dup "), 0);
    ck_assert_uint_gt(count_worlds("all", "whenever"), 0);
    guest.worlds = (const char *const[]){"cluster pulse", "except dup event cut", NULL};
    ck_assert_uint_eq(count_worlds("all", "dup"), 0);
    ck_assert_uint_eq(count_worlds("all", "self"), 0);
    ck_assert_uint_eq(count_worlds("all", "partition"), 0);
    ck_assert_uint_gt(count_worlds("all", " by="), 0);
    guest.worlds = (const char *const[]){"cluster pulse", "except reorder", NULL};
    ck_assert_uint_eq(count_worlds("all", " by="), 0);
    ck_assert_uint_gt(count_worlds("all", "tear"), 0);
    guest.worlds = (const char *const[]){"cluster pulse", "except power", NULL};
    ck_assert_uint_eq(count_worlds("all", "tear"), 0);
    ck_assert(random_omit_stronger(&guest, kind_of("dup")) ==
              (kind_of("dup") | kind_of("late-dup")));
}
END_TEST

START_TEST(data_is_lost_only_on_request)
{
    static const char *const losses[] = {"wipe ", "restore ", "lie-fsync ", " * nth="};
    char buffer[200];
    struct text why;

    for (size_t i = 0; i < sizeof(losses) / sizeof(losses[0]); i++) {
        guest.worlds = lines;
        ck_assert_uint_eq(count_worlds("all", losses[i]), 0);
        ck_assert_uint_gt(count_worlds("damage", losses[i]), SEEDS / 10);
        guest.worlds = (const char *const[]){"cluster pulse", "also wipe", NULL};
        ck_assert((count_worlds("all", losses[i]) > 0) == (i == 0));
    }
    guest.worlds = (const char *const[]){"cluster pulse", "also wipe", NULL};
    text_init(&why, buffer, sizeof(buffer));
    ck_assert_uint_eq(count_worlds("all", "also"), 0);
    ck_assert(!random_template_warning(&guest, &why));
    guest.worlds = (const char *const[]){"cluster pulse", "also wipe crash", NULL};
    ck_assert(random_template_warning(&guest, &why) && strstr(buffer, "found \"crash\"") != NULL);
}
END_TEST

START_TEST(except_takes_a_verb_or_names_its_kind)
{
    char buffer[200];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    guest.worlds = (const char *const[]){"cluster pulse", "except delay slow", NULL};
    ck_assert(!random_template_warning(&guest, &why));
    ck_assert(random_is_excepted(&guest, &(struct traits){0}, "slow-link") &&
              random_is_excepted(&guest, &(struct traits){0}, "slow-disk"));

    guest.worlds = (const char *const[]){"cluster pulse", "except partition", NULL};
    ck_assert(random_template_warning(&guest, &why) && strstr(buffer, "`cut`") != NULL);
    ck_assert(!random_is_excepted(&guest, &(struct traits){0}, "cut"));
}
END_TEST

START_TEST(only_a_minority_loses_data)
{
    uint32_t most = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = profile_of("damage")};
        struct scenario *scenario = world(&ask);
        struct guest_set victims = {0};

        for (uint32_t i = 0; i < scenario->line_count; i++) {
            const struct scn_action *action = scenario->lines[i].action;
            enum scn_fault fault =
                action == NULL || action->fault == NULL ? SCN_END : action->fault->fault;

            if (fault == SCN_LIE_FSYNC || scn_verbs[fault].area == SCN_AREA_FILES) {
                ck_assert(action->groups[0].at[0].kind == SCN_ROLE_NAME);
                guest_set_add(&victims, action->groups[0].at[0].index);
            }
        }
        ck_assert_uint_lt(2 * guest_set_count(&victims), scenario->server_count);
        most = MAX(most, guest_set_count(&victims));
        scenario_drop(scenario);
    }
    ck_assert_uint_eq(most, 2);
}
END_TEST

START_TEST(clusters_of_any_size_get_valid_worlds)
{
    static const char *const sizes[] = {"servers=1", "servers=2", "servers=9", "servers=70"};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .with = sizes[seed % 4]};
        struct scenario *scenario;

        ask.profile = profile_of(seed % 5 == 0 ? "damage" : "all");
        scenario = world(&ask);
        ck_assert_msg(scenario->problem_count == 0, "%s", scenario->problems[0].text);
        scenario_drop(scenario);
    }
}
END_TEST

static void expect_choice(const char *choice, uint64_t seed, const char *const *allowed)
{
    struct draws draws = {.seed = seed, .kind = 1};

    bytes_clear(&text);
    random_choose(&draws, span_text(choice), 1500000, &text);
    while (*allowed != NULL && !span_is(bytes_span(&text), *allowed)) {
        allowed++;
    }
    ck_assert_msg(*allowed != NULL, "%s gives %.*s", choice, (int)text.len, (const char *)text.at);
}

START_TEST(choices)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        expect_choice("a|b c|\"d|e\"", seed, (const char *const[]){"a", "b c", "\"d|e\"", NULL});
        expect_choice("2..4", seed, (const char *const[]){"2", "3", "4", NULL});
        expect_choice("1ms..3ms", seed, (const char *const[]){"1ms", "2ms", "3ms", NULL});
        expect_choice("7..7", seed, (const char *const[]){"7", NULL});
        expect_choice("calm", seed, (const char *const[]){"1500ms", NULL});
        expect_choice("0..1|9", seed, (const char *const[]){"0", "1", "9", NULL});
    }
}
END_TEST

Suite *suite_random(void);
Suite *suite_random(void)
{
    Suite *suite = suite_create("random");
    TCase *tcase = tcase_create("worlds");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, worlds_are_scenarios);
    tcase_add_test(tcase, same_seed_same_world);
    tcase_add_test(tcase, kinds_left_out);
    tcase_add_test(tcase, lasting_faults_end_with_the_others);
    tcase_add_test(tcase, words_of_the_user_win);
    tcase_add_test(tcase, partitions_have_many_shapes);
    tcase_add_test(tcase, stragglers_meet_other_faults_and_arrive_before_the_end);
    tcase_add_test(tcase, except_covers_the_stronger_forms);
    tcase_add_test(tcase, except_takes_a_verb_or_names_its_kind);
    tcase_add_test(tcase, data_is_lost_only_on_request);
    tcase_add_test(tcase, only_a_minority_loses_data);
    tcase_add_test(tcase, clusters_of_any_size_get_valid_worlds);
    tcase_add_test(tcase, choices);
    suite_add_tcase(suite, tcase);
    return suite;
}
