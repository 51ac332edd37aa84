/* Shrinking: the result must be small, fail in the same way, run on its own, and be
 * reproducible. */
#include "sim/finding/shrink/shrink.h"
#include "sim/help_play.h"
#include "sim/help_pulse.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

struct shrunk {
    struct mem_heap heap;
    struct bytes text;
    struct shrink_report report;
};

static const struct guest *const guests[] = {&pulse_guest};

static bool stop_at_runs(void *context, const struct shrink_state *state)
{
    return state->runs < *(const uint64_t *)context;
}

static void shrink_text(struct shrunk *shrunk, const char *text, uint64_t seed, uint64_t *most_runs)
{
    struct shrink_options options = {.seed = seed,
                                     .guests = guests,
                                     .guest_count = 1,
                                     .may_continue = most_runs == NULL ? NULL : stop_at_runs,
                                     .context = most_runs};
    struct scenario *scenario = play_parse(text);

    memset(shrunk, 0, sizeof(*shrunk));
    mem_heap_init(&shrunk->heap, UINT64_MAX);
    bytes_init(&shrunk->text, &shrunk->heap.mem);
    ck_assert_int_eq((int)shrink_scenario(scenario, &options, &shrunk->text, &shrunk->report),
                     (int)ERR_OK);
    bytes_u8(&shrunk->text, 0);
    scenario_drop(scenario);
}

static void drop(struct shrunk *shrunk)
{
    bytes_drop(&shrunk->text);
}

/* Play the result as a file of its own, with no other seed than the one in it. */
static struct play *play_alone(const struct shrunk *shrunk)
{
    const char *text = (const char *)shrunk->text.at;
    const char *seed = strstr(text, "fuzz ") == NULL ? NULL : strstr(text, " seeds=");
    struct play *play = malloc(sizeof(*play));

    play_begin(play, text, seed == NULL ? 0 : strtoull(seed + 7, NULL, 10));
    return play;
}

static void expect_fails(const struct shrunk *shrunk, const char *check)
{
    struct play *play = play_alone(shrunk);

    ck_assert_msg(play->report.result == RUN_VIOLATED && play->report.found &&
                      strcmp(play->report.finding.check, check) == 0,
                  "does not violate %s:\n%s", check, (const char *)shrunk->text.at);
    play_end(play);
    free(play);
}

#define TWO_LEADERS                                                                  \
    "# A comment that goes.\ncluster pulse servers=5\nclient c1\nclient c2\n"        \
    "link delay=1ms\ndisk sync=2ms\nclock p2 offset=+20ms\nrun 20s\n"                \
    "every 70ms until 4s c1 put \"a\"\n\nwhen leader ready as L\n"                   \
    "at +130ms c1 put \"b\" as w1\nat 2345678us crash p4 for 1234ms # another\n"     \
    "at 3s pause p5 for 1s\nat 5123456us partition {p1, p2} | {p3, p4, p5} for 4s\n" \
    "at 11s delay p1 -> p3 20ms..40ms\nat 15s crash p1\nfinally expect all are up\n"

START_TEST(shrinks_to_what_matters)
{
    struct shrunk shrunk;

    shrink_text(&shrunk, TWO_LEADERS, 0, NULL);
    ck_assert(shrunk.report.fails);
    ck_assert_msg(shrunk.report.lines <= 3, "%u lines:\n%s", shrunk.report.lines,
                  (const char *)shrunk.text.at);
    ck_assert_msg(strstr((const char *)shrunk.text.at, "partition") != NULL ||
                      strstr((const char *)shrunk.text.at, "pause") != NULL ||
                      strstr((const char *)shrunk.text.at, "crash") != NULL,
                  "no fault left:\n%s", (const char *)shrunk.text.at);
    expect_fails(&shrunk, "one-leader");
    drop(&shrunk);
}
END_TEST

START_TEST(is_the_same_each_time)
{
    struct shrunk one;
    struct shrunk two;

    shrink_text(&one, TWO_LEADERS, 0, NULL);
    shrink_text(&two, TWO_LEADERS, 0, NULL);
    ck_assert_str_eq((const char *)one.text.at, (const char *)two.text.at);
    ck_assert_uint_eq(one.report.runs, two.report.runs);
    drop(&one);
    drop(&two);
}
END_TEST

#define DRAWN                                                                        \
    "cluster pulse servers=3\nclient c1\nrun 20s\n"                                  \
    "fuzz seeds=1..50 cut=3..8 cut-for=1s..3s crash=0..3 down=100ms..2s pause=0..2 " \
    "pause-for=100ms..1s break=0..3 delay=1ms..20ms lose=5% skew=100ms drift=1%\n"   \
    "every 100ms c1 put \"v$n\"\n"

START_TEST(writes_drawn_faults_out)
{
    uint32_t without_seed = 0;

    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct shrunk shrunk;

        shrink_text(&shrunk, DRAWN, seed, NULL);
        if (shrunk.report.fails) {
            expect_fails(&shrunk, "one-leader");
            without_seed += shrunk.report.needs_seed ? 0 : 1;
            ck_assert_msg(shrunk.report.lines <= 4, "seed %u: %u lines:\n%s", (unsigned)seed,
                          shrunk.report.lines, (const char *)shrunk.text.at);
            ck_assert(shrunk.report.needs_seed ==
                      (strstr((const char *)shrunk.text.at, "fuzz ") != NULL));
        }
        drop(&shrunk);
    }
    ck_assert_uint_ge(without_seed, 8);
}
END_TEST

/* Some worlds fail only because of random choices for single records, or for the links. */
START_TEST(names_the_seed_that_a_result_needs)
{
    static const char *const worlds[] = {
        "cluster pulse servers=3\nrun 9s\nfuzz delay=1ms..20ms lose=45%\n",
        "cluster pulse servers=3\nrun 9s\nfuzz delay=1ms..180ms\nevery 1s pause p2 for 90ms\n",
        "cluster pulse servers=3\nclient c1\nrun 4s\nat 500ms slow p1 998400us\n"
        "at 1s c1 put \"a\" as w1\nnever expect w1 is unknown\n"
        "fuzz seeds=1..99 pause=0..1 from=3s\n",
    };
    uint32_t fails = 0;
    uint32_t needs = 0;

    for (uint64_t seed = 1; seed <= 36; seed++) {
        struct shrunk shrunk;
        struct play *play;

        shrink_text(&shrunk, worlds[seed % 3], seed, NULL);
        if (shrunk.report.fails) {
            ck_assert(shrunk.report.needs_seed ==
                      (strstr((const char *)shrunk.text.at, "fuzz ") != NULL));
            play = play_alone(&shrunk);
            ck_assert_msg(play->report.result == shrunk.report.result, "does not fail alone:\n%s",
                          (const char *)shrunk.text.at);
            play_end(play);
            free(play);
            fails++;
            needs += shrunk.report.needs_seed ? 1 : 0;
        }
        drop(&shrunk);
    }
    ck_assert_msg(fails >= 12 && needs >= 4, "%u fail, %u need a seed", fails, needs);
}
END_TEST

START_TEST(keeps_the_reason_of_an_expectation)
{
    /* Without its put, `is acknowledged` could never hold: that would be a different violation. */
    struct shrunk shrunk;
    const char *text;

    shrink_text(&shrunk,
                "cluster pulse servers=3\nclient c1\nwhen leader ready as L\n"
                "at +10ms pause p3 for 1s\nat +10ms crash L\nat +0s c1 put \"a\" as w1\n"
                "within 100ms expect w1 is acknowledged\n",
                0, NULL);
    text = (const char *)shrunk.text.at;
    ck_assert(shrunk.report.fails);
    ck_assert_msg(strstr(text, "crash") != NULL && strstr(text, "put") != NULL &&
                      strstr(text, "within 100ms expect w1 is acknowledged") != NULL,
                  "lost its reason:\n%s", text);
    ck_assert_msg(strstr(text, "pause") == NULL, "kept the pause:\n%s", text);
    drop(&shrunk);
}
END_TEST

START_TEST(keeps_why_an_expectation_fails)
{
    /* Without its crash, p2 would not lead either, but since another server does. */
    struct shrunk shrunk;
    struct play *play;

    shrink_text(&shrunk,
                "cluster pulse servers=3\nat 1s crash p2\nwithin 5s expect p2 is leading\n", 0,
                NULL);
    play = play_alone(&shrunk);
    ck_assert_uint_eq(play->report.verdict_count, 1);
    ck_assert_str_eq(play->report.verdicts[0].why, "p2 is down");
    play_end(play);
    free(play);
    drop(&shrunk);
}
END_TEST

START_TEST(shrinks_canaries)
{
    struct shrunk shrunk;

    shrink_text(&shrunk,
                "cluster pulse servers=3\nmust fail one-leader\nat 1s pause p1 for 1s\n"
                "at 3s cut p1 <-> all for 2s\nat 9s crash p2\n",
                0, NULL);
    ck_assert(shrunk.report.fails);
    ck_assert_ptr_null(strstr((const char *)shrunk.text.at, "must"));
    expect_fails(&shrunk, "one-leader");
    drop(&shrunk);
}
END_TEST

START_TEST(says_that_it_holds)
{
    struct shrunk shrunk;

    shrink_text(&shrunk, "cluster pulse servers=3\nwhen leader ready\n", 0, NULL);
    ck_assert(!shrunk.report.fails);
    ck_assert_uint_eq(shrunk.text.len, 1);
    drop(&shrunk);
}
END_TEST

START_TEST(stops_when_asked)
{
    struct shrunk shrunk;
    uint64_t most = 5;

    shrink_text(&shrunk, TWO_LEADERS, 0, &most);
    ck_assert(shrunk.report.stopped);
    ck_assert_uint_le(shrunk.report.runs, 6);
    expect_fails(&shrunk, "one-leader");
    drop(&shrunk);
}
END_TEST

/* A failed check ends the run, so an expectation that has failed came first. */
static const char *first_failure(const struct run_report *report)
{
    if (report->verdict_count > 0 && report->verdicts[0].mark == RUN_FAILED) {
        return "expectation";
    }
    return report->found ? report->finding.check : "none";
}

/* Random faults that fail a check, or an expectation during the run or at its end. */
START_TEST(is_never_longer_and_fails_in_the_same_way)
{
    static const char *const worlds[] = {
        "cluster pulse servers=3\nrun 4s\nfuzz cut=3..8 cut-for=1s..3s crash=0..3 "
        "delay=1ms..20ms\n",
        "cluster pulse servers=3\nrun 3s\nfuzz delay=1ms..20ms lose=45%\n",
        "cluster pulse servers=3\nrun 2s\nfuzz crash=2..6 delay=1ms..9ms\nnever expect p2 is "
        "down\n",
        "cluster pulse servers=5\nrun 1300ms\nfuzz crash=3..9\nfinally expect all are up\n",
        "cluster pulse servers=5\nat 10ms crash {p3, p4, p5}\nrun 1100ms\nfuzz pause=1..3\n"
        "never expect p1 is paused\n",
    };
    uint32_t fails = 0;

    for (uint64_t seed = 1; seed <= 30; seed++) {
        const char *world = worlds[seed % (sizeof(worlds) / sizeof(worlds[0]))];
        struct play *before = malloc(sizeof(*before));
        struct shrunk shrunk;

        play_begin(before, world, seed);
        shrink_text(&shrunk, world, seed, NULL);
        if (before->report.result != RUN_GOOD) {
            struct play *after = play_alone(&shrunk);

            ck_assert_msg(shrunk.report.lines <= shrunk.report.lines_before &&
                              after->report.sim_us <= before->report.sim_us &&
                              after->report.counts.events <= before->report.counts.events,
                          "seed %u: longer:\n%s", (unsigned)seed, (const char *)shrunk.text.at);
            ck_assert_str_eq(first_failure(&before->report), first_failure(&after->report));
            play_end(after);
            free(after);
            fails++;
        }
        play_end(before);
        free(before);
        drop(&shrunk);
    }
    ck_assert_uint_ge(fails, 15);
}
END_TEST

/* `backup` stands in for a word such as `expendable`, without which the crash would be a misuse. */
START_TEST(keeps_a_guard_with_its_fault)
{
    static const char *const guards[] = {"backup", NULL};
    const struct shrink_options options = {.guests = guests, .guest_count = 1, .guards = guards};
    struct scenario *scenario =
        play_parse("cluster pulse servers=3\nat 500ms\n  pause p3 for 1ms\n  backup p3\n"
                   "at 1s\n  backup p2\n  crash p2\nnever expect p2 is down\n");
    struct shrunk shrunk;

    mem_heap_init(&shrunk.heap, UINT64_MAX);
    bytes_init(&shrunk.text, &shrunk.heap.mem);
    ck_assert(shrink_scenario(scenario, &options, &shrunk.text, &shrunk.report) == ERR_OK);
    bytes_u8(&shrunk.text, 0);

    ck_assert_ptr_nonnull(strstr((const char *)shrunk.text.at, "backup p2"));
    ck_assert_ptr_null(strstr((const char *)shrunk.text.at, "p3"));
    scenario_drop(scenario);
    drop(&shrunk);
}
END_TEST

/* The attempts to do without the seed would use up these runs, because this world needs it. */
START_TEST(tries_large_cuts_first)
{
    char buffer[2000];
    uint64_t most_runs = 16;
    struct shrunk shrunk;
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "cluster pulse servers=3\nrun 9s\nfuzz delay=1ms..20ms lose=60%\n");
    for (uint32_t i = 0; i < 40; i++) {
        text_format(&text, "at %ums\n", 8000 + i);
    }

    shrink_text(&shrunk, buffer, 3, &most_runs);

    ck_assert(shrunk.report.fails);
    ck_assert_uint_lt(shrunk.report.lines, shrunk.report.lines_before / 2);
    drop(&shrunk);
}
END_TEST

Suite *suite_shrink(void);
Suite *suite_shrink(void)
{
    Suite *suite = suite_create("shrink");
    TCase *tcase = tcase_create("shrink");

    tcase_set_timeout(tcase, 300); /* with sanitizers, on a busy machine */
    tcase_add_test(tcase, shrinks_to_what_matters);
    tcase_add_test(tcase, is_the_same_each_time);
    tcase_add_test(tcase, writes_drawn_faults_out);
    tcase_add_test(tcase, names_the_seed_that_a_result_needs);
    tcase_add_test(tcase, keeps_the_reason_of_an_expectation);
    tcase_add_test(tcase, keeps_why_an_expectation_fails);
    tcase_add_test(tcase, shrinks_canaries);
    tcase_add_test(tcase, says_that_it_holds);
    tcase_add_test(tcase, stops_when_asked);
    tcase_add_test(tcase, tries_large_cuts_first);
    tcase_add_test(tcase, is_never_longer_and_fails_in_the_same_way);
    tcase_add_test(tcase, keeps_a_guard_with_its_fault);
    suite_add_tcase(suite, tcase);
    return suite;
}
