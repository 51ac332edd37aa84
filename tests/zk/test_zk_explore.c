/* `sim explore` may skip a point only if another one has the same result, and a copy of a run must
 * behave like the run. With TERRARIUM_LONG, whole runs are compared instead of windows. */
#include "base/minmax.h"
#include "sim/source/explore/points/explore_in.h"
#include "sim/zk/zookeeper.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#define ALL_KINDS ((1u << EXPLORE_KINDS) - 1)
#define FAILOVER                                                                                \
    "cluster zookeeper voters=3\nclient c1 servers=s1\nwhen leader ready as L\nwhen connected " \
    "c1\nat 100ms c1 create /a \"1\" as w1\non L sends COMMIT(w1) to any\n  crash L for 5ms\n"  \
    "within 10s expect converged all\n"
#define PAUSED                                                                              \
    "cluster zookeeper voters=3\nclient c1 servers=s1\nat 100ms c1 create /a \"1\" as w1\n" \
    "on s2 syncs\n  pause s2 for 1ms\n  cut s1 <-> s3 for 2ms\nwithin 10s expect w1 is over\n"

static const struct guest *const guests[] = {&zookeeper_guest};

static struct scenario *parse(const char *text)
{
    struct scenario *scenario = NULL;

    ck_assert_int_eq((int)scenario_parse("test", span_text(text), guests, 1, &scenario),
                     (int)ERR_OK);
    ck_assert_msg(scenario->error_count == 0, "%s", scenario->problems[0].text);
    return scenario;
}

static struct explore_options window(uint64_t from_us, uint64_t until_us)
{
    bool whole = getenv("TERRARIUM_LONG") != NULL;

    return (struct explore_options){.kinds = ALL_KINDS,
                                    .durations_us = {100000},
                                    .duration_count = 1,
                                    .from_us = whole ? 0 : from_us,
                                    .until_us = whole ? UINT64_MAX : until_us};
}

/* ---- equivalent points ---- */

/* The state of the world after the instant of the fault. */
static uint64_t state_after(struct explore *explore, struct explore_fault fault)
{
    const struct run_options options = {0};
    struct scenario *scenario;
    struct run_report report;
    struct sim_finding finding;
    struct run *run;
    uint64_t state;

    fault.for_us = 100000;
    scenario = explore_parse(explore, &fault, 1, false);
    ck_assert_uint_eq(scenario->error_count, 0);
    run = run_make(scenario);
    ck_assert(run_begin(run, &options, &report));
    ck_assert(run_go(run, fault.event.at_us, &finding));
    ck_assert(run_has_fired(run, explore_trigger_line(explore, 0)));
    state = sim_digest(guest_run_of(run)->sim);
    run_close(run);
    run_drop(run);
    scenario_drop(scenario);
    return state;
}

/* The number of points whose state differs from that of the first point of their group. If
 * `merged`, all points of an instant with the same fault and target count as one group. */
static uint32_t count_differences(struct explore *explore, bool merged)
{
    const struct explore_points *points = &explore->singles;
    uint64_t *states = calloc(points->count, sizeof(*states));
    uint32_t differences = 0;

    for (uint32_t i = 0; i < points->count && (!merged || differences == 0); i++) {
        const struct explore_fault *fault = &points->faults[i];

        states[i] = state_after(explore, *fault);
        for (uint32_t k = i; k-- > 0 && points->faults[k].event.at_us == fault->event.at_us;) {
            const struct explore_fault *other = &points->faults[k];
            bool same = merged ? other->kind == fault->kind && other->server == fault->server &&
                                     other->other == fault->other
                               : other->group == fault->group;

            if (same && states[k] != states[i] && !merged) {
                char buffer[600];
                struct text text;

                text_init(&text, buffer, sizeof(buffer));
                explore_describe(explore, other, &text);
                text_str(&text, " differs from ");
                explore_describe(explore, fault, &text);
                fprintf(stderr, "%s\n", buffer);
            }
            if (same) {
                differences += states[k] != states[i] ? 1 : 0;
                break;
            }
        }
    }
    free(states);
    return differences;
}

static const struct {
    const char *text;
    uint64_t from_us, until_us;
} compared[] = {
    {FAILOVER, 5400, 5900},     /* connections and votes */
    {FAILOVER, 100000, 106000}, /* a write, and the file's crash */
    {PAUSED, 100000, 104000},
};

START_TEST(equivalent_points_lead_to_the_same_state)
{
    struct scenario *scenario = parse(compared[_i].text);
    struct explore_options options = window(compared[_i].from_us, compared[_i].until_us);
    struct explore *reduced = explore_make(scenario, &options);
    struct explore *all;
    uint32_t groups = 0;

    options.every_point = true;
    all = explore_make(scenario, &options);

    for (uint32_t i = 0; i < all->singles.count; i++) {
        groups = MAX(all->singles.faults[i].group, groups);
    }
    ck_assert_uint_eq(reduced->singles.count, groups);
    ck_assert_uint_eq(reduced->singles.count + reduced->singles.equivalent, all->singles.count);
    ck_assert_uint_gt(reduced->singles.equivalent, reduced->singles.count / 2);
    ck_assert_uint_eq(count_differences(all, false), 0);
    ck_assert_uint_gt(count_differences(all, true), 0); /* a coarser rule is detected */
    explore_drop(reduced);
    explore_drop(all);
    scenario_drop(scenario);
}
END_TEST

/* ---- copies ---- */

static struct explore_tally play_some(const struct scenario *scenario, uint32_t depth, bool copies)
{
    struct explore_options options = window(101000, 101500);
    struct explore_tally tally = {0};
    struct explore *explore;

    options.from_us = 101000;
    options.copies = copies;
    options.gap_us = 500;
    explore = explore_make(scenario, &options);
    for (uint64_t unit = 0; unit < explore_unit_count(explore, depth) && tally.runs < 60; unit++) {
        explore_play(explore, depth, unit, &tally);
    }
    explore_drop(explore);
    return tally;
}

START_TEST(a_copy_continues_like_a_run_from_the_start)
{
    struct scenario *scenario = parse(FAILOVER);

    struct explore_tally whole = play_some(scenario, (uint32_t)_i, false);
    struct explore_tally copied = play_some(scenario, (uint32_t)_i, true);

    ck_assert_uint_eq(whole.copied, 0);
    ck_assert_uint_gt(copied.copied, copied.runs / 2);
    ck_assert_uint_eq(copied.runs, whole.runs);
    ck_assert_uint_eq(copied.outcomes[EXPLORE_PASSED], whole.runs);
    ck_assert_uint_eq(copied.no_effect, whole.no_effect);
    ck_assert_uint_eq(copied.fingerprint, whole.fingerprint);
    scenario_drop(scenario);
}
END_TEST

/* ---- the lines that `sim explore` writes ---- */

static const struct {
    const char *lines;
    enum run_result result;
    uint64_t sim_us;
    bool forced;
} endings[] = {
    /* `await` continues at its deadline, and then skips its actions. */
    {"within 2s await s1 is paused\n  crash s2\nfinally expect s2 is up\n", RUN_GOOD, 2000000,
     false},
    {"within 2s expect s1 is paused\n", RUN_VIOLATED, 2000000, false},
    {"at 1s crash s1\nat 1ms\nwithin 2s await s1 is down\n  pause s2\nfinally expect s2 is "
     "paused\n",
     RUN_GOOD, 1000000, false},
    /* `at end` waits for the longest sequence above it, but not beyond its time. */
    {"at 2s\nat 1s\nat end by 5s\n", RUN_GOOD, 2000000, false},
    {"when s1 is paused\nat end by 5s\n", RUN_GOOD, 5000000, true},
    {"at end by 5s\nat +1s\n", RUN_GOOD, 1000000, false},
    {"for each observer as O\n  at +0s crash O\nat end by 5s\n", RUN_GOOD, 5000000, true},
    /* It stops all lines above it, and none below it. */
    {"at 1ms\nwhen s1 is down\n  crash s2\nat end by 1s crash s1\nat +1s\nfinally expect s2 is "
     "up\n",
     RUN_GOOD, 2000000, true},
    {"whenever optional s1 crashes\n  crash s2\nat end by 1s crash s1\nat +1s\nfinally expect s2 "
     "is up\n",
     RUN_GOOD, 1000000, false},
    {"every 300ms crash s2\nat +1s\nat end by 5s start s2\nat +1s\nfinally expect s2 is up\n",
     RUN_GOOD, 2000000, false},
    {"at 3s crash s2\nat end by 1s\nevery 1s crash s3\nat +3s\nfinally expect s2 is up\nfinally "
     "expect s3 is down\n",
     RUN_GOOD, 4000000, true},
    /* An expectation that it stops has failed. */
    {"when s1 is paused\nwithin 1s expect s2 is up\nat end by 5s\n", RUN_VIOLATED, 5000000, true},
};

START_TEST(await_and_at_end)
{
    const struct run_options options = {0};
    struct scenario *scenario = parse(endings[_i].lines);
    struct run *run = run_make(scenario);
    struct run_report report;

    run_play(run, &options, &report);

    ck_assert_int_eq((int)report.result, (int)endings[_i].result);
    ck_assert_uint_eq(report.sim_us, endings[_i].sim_us);
    ck_assert(report.ending.forced == endings[_i].forced);
    run_drop(run);
    scenario_drop(scenario);
}
END_TEST

Suite *suite_zk_explore(void)
{
    Suite *suite = suite_create("zk_explore");
    TCase *tcase = tcase_create("zk_explore");

    tcase_set_timeout(tcase, 600);
    tcase_add_loop_test(tcase, equivalent_points_lead_to_the_same_state, 0, ARRAY_COUNT(compared));
    tcase_add_loop_test(tcase, a_copy_continues_like_a_run_from_the_start, 1, 3);
    tcase_add_loop_test(tcase, await_and_at_end, 0, ARRAY_COUNT(endings));
    suite_add_tcase(suite, tcase);
    return suite;
}
