/* Conditions over the workload, and `for each`, with a guest other than ZooKeeper.
 * tests/cli/workload.py compares the measured numbers with a client history. */
#include "sim/finding/shrink/shrink.h"
#include "sim/help_play.h"
#include "sim/help_pulse.h"

#include "base/array.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#define HEAD   "cluster pulse servers=3\nclient c1\nclient c2\n"
#define WRITES HEAD "run 4s\nat 1s\nevery 100ms until 3s c1 put \"a\" as w1\n"

struct row {
    const char *text;
    enum run_result result;
    const char *told; /* must be in the timeline; NULL: not checked */
};

static void check_rows(const struct row *rows, uint32_t count)
{
    struct play *play = malloc(sizeof(*play));

    for (uint32_t i = 0; i < count; i++) {
        play_begin(play, rows[i].text, 0);
        ck_assert_msg(play->report.result == rows[i].result, "result %d of:\n%s",
                      (int)play->report.result, rows[i].text);
        ck_assert_msg(rows[i].told == NULL || strstr(play->told, rows[i].told) != NULL,
                      "row %u told:\n%.3000s", i, play->told);
        play_end(play);
    }
    free(play);
}

START_TEST(test_a_gap_counts_while_the_workload_tries_to_write)
{
    static const struct row rows[] = {
        {WRITES "always expect write-gap <= 110ms\n", RUN_GOOD, NULL},
        {WRITES "always expect write-gap < 100ms\n", RUN_VIOLATED, NULL},
        {WRITES "never expect write-gap > 110ms\n", RUN_GOOD, NULL},
        /* The gap is still open at the end. */
        {WRITES "at 2550ms isolate c1\nfinally expect write-gap <= 1400ms\n", RUN_VIOLATED, NULL},
        {WRITES "at 2550ms isolate c1\nfinally expect write-gap <= 1500ms\n", RUN_GOOD, NULL},
        /* A client that is down starts no operations. */
        {WRITES "at 2050ms crash c1\nfinally expect write-gap <= 900ms\n", RUN_VIOLATED, NULL},
        {WRITES "at 1550ms pause c1 for 1s\nalways expect write-gap <= 900ms\n", RUN_VIOLATED,
         NULL},
        /* The gap comes before the first acknowledgement. */
        {WRITES "at 900ms pause all for 400ms\nfinally expect write-gap <= 250ms\n", RUN_VIOLATED,
         NULL},
        /* Another client's writes do not end the gap of c1. */
        {WRITES "every 100ms c2 put \"b\"\nat 2s isolate c1\nfinally expect write-gap <= 110ms\n",
         RUN_GOOD, NULL},
        {WRITES "every 100ms c2 put \"b\"\nat 2s isolate c1\n"
                "finally expect write-gap <= 1s of c1\n",
         RUN_VIOLATED, NULL},
    };

    check_rows(rows, ARRAY_COUNT(rows));
}
END_TEST

START_TEST(test_always_waits_for_pending_operations_until_they_are_overdue)
{
    static const struct row rows[] = {
        {WRITES "always expect errors == 0\nalways expect latency max <= 10ms\n", RUN_GOOD, NULL},
        {WRITES "at 1950ms pause all\nalways expect latency max <= 50ms\n", RUN_VIOLATED,
         "2.100000  VIOLATED"},
        {WRITES "at 1950ms pause c1\nalways expect errors == 0\n", RUN_VIOLATED,
         "4.000000  VIOLATED"},
        {WRITES "always expect elections == 1 from 0s until 4s\n", RUN_VIOLATED, NULL},
        {WRITES "always expect elections <= 1\n", RUN_GOOD, NULL},
        {WRITES "at 2s crash leader\nalways expect elections <= 1\n", RUN_VIOLATED, NULL},
    };

    check_rows(rows, ARRAY_COUNT(rows));
}
END_TEST

START_TEST(test_no_expectation_about_an_empty_workload_passes)
{
    static const char *const heads[] = {"always", "never", "finally", "within 1s"};
    static const char *const conditions[] = {"write-gap <= 1h of c2",    "latency p50 <= 1h of c2",
                                             "errors <= 100% of c2",     "failed == 0 from 3500ms",
                                             "unknown >= 0 until 900ms", "elections <= 9 from 5s"};

    for (uint32_t i = 0; i < ARRAY_COUNT(heads) * ARRAY_COUNT(conditions) * 2; i++) {
        char buffer[300];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, WRITES "%s expect %s%s\n", heads[i / 2 % ARRAY_COUNT(heads)],
                    i % 2 == 0 ? "" : "not ", conditions[i / 2 / ARRAY_COUNT(heads)]);
        check_rows(&(struct row){buffer, RUN_VIOLATED, NULL}, 1);
    }
}
END_TEST

/* Each run holds. `code` is the warning for its last line, or NULL if that line gets none. */
START_TEST(test_a_bound_that_misses_its_fault_or_period_gets_a_warning)
{
    static const char missed[] = "unmeasured-fault";
    static const struct {
        const char *text, *code;
    } rows[] = {
        {WRITES "at 3500ms crash all\nalways expect write-gap <= 1s", missed},
        {WRITES "at 3500ms crash all\nnever expect write-gap > 1s", missed},
        {WRITES "at 3500ms crash all\nfinally expect errors == 0", missed},
        {WRITES "at 3500ms crash all\nfinally expect latency max <= 1s", missed},
        {WRITES "at 4s crash leader\nfinally expect elections <= 1", missed},
        {WRITES "at 2550ms isolate c1\nfinally expect write-gap <= 2s", missed},
        {WRITES "at 2050ms crash all\nwithin 1s expect write-gap <= 500ms", missed},
        {WRITES "finally expect write-gap <= 1s until 9s", "cut-short"},
        {WRITES "at 3500ms crash all\nfinally expect write-gap <= 1s until 3s", NULL},
        {WRITES "at 2550ms isolate c1\nfinally expect write-gap > 1s", NULL},
        {WRITES "at 1550ms pause c2\nat 3500ms resume c2\nfinally expect write-gap <= 1s", NULL},
    };
    struct play *play = malloc(sizeof(*play));

    for (uint32_t i = 0; i < ARRAY_COUNT(rows); i++) {
        const char *code = NULL;

        play_begin(play, rows[i].text, 0);
        ck_assert_msg(play->report.result == RUN_GOOD, "%s", rows[i].text);
        for (uint32_t k = 0; k < play->report.noop_count; k++) {
            if (play->report.noops[k].line == play->report.verdicts[0].line->number) {
                code = play->report.noops[k].code;
            }
        }
        ck_assert_pstr_eq(code, rows[i].code);
        play_end(play);
    }
    free(play);
}
END_TEST

START_TEST(test_the_parser_warns_about_a_bound_or_name_that_tests_too_little)
{
    static const struct {
        const char *text;
        uint32_t warnings;
    } rows[] = {
        {WRITES "finally expect errors <= 100%", 1},
        {WRITES "never expect failed < 0", 1},
        {WRITES "finally expect write-gap >= 0s", 1},
        {WRITES "finally expect errors < 100%\nfinally expect errors <= 0", 0},
        {HEAD "for each server as S\n at +1s restart S\nfinally expect S is up", 1},
        {HEAD "for each server as S\n at +1s restart S\n within 1s expect S is up", 0},
    };

    for (uint32_t i = 0; i < ARRAY_COUNT(rows); i++) {
        struct scenario *scenario = play_parse(rows[i].text);

        ck_assert_msg(scenario->problem_count == rows[i].warnings, "%s", rows[i].text);
        scenario_drop(scenario);
    }
}
END_TEST

START_TEST(test_a_run_that_stops_early_reports_the_failure_that_stopped_it)
{
    const struct run_options options = {.stop_at_failure = true};
    struct scenario *scenario = play_parse(WRITES "always expect errors == 0\nat 1950ms pause c1\n"
                                                  "within 100ms expect c1 is down\n");
    struct run *run = run_make(scenario);
    struct run_report report;
    struct run_found found;

    run_play(run, &options, &report);

    ck_assert(run_get_found(&report, &found));
    ck_assert_uint_eq(found.line, 9);
    run_drop(run);
    scenario_drop(scenario);
}
END_TEST

START_TEST(test_for_each_gives_every_process_one_turn)
{
    static const struct row rows[] = {
        {HEAD "at 1s\nfor each follower as F\n at +1s F mark \"x\"\nat +1s p1 mark \"y\"\n",
         RUN_GOOD, "2.000000 p2 x\n3.000000 p3 x\n4.000000 p1 y\n"},
        {HEAD "at 1s\nfor each {p3, follower, all} as F\n at +1s\n  F mark \"x\"\n", RUN_GOOD,
         "2.000000 p3 x\n3.000000 p2 x\n4.000000 p1 x\n"},
        {HEAD "at 1s\nfor each client as C\n at +1s pause C\n", RUN_GOOD,
         "2.000000 c1 pause\n3.000000 c2 pause\n"},
        /* The roles change during the block, and each turn waits for an event. */
        {HEAD "at 1s\nfor each server as S\n at +1s crash S for 1s\n on S starts\n"
              " within 1s expect S is up\n",
         RUN_GOOD, "6.000000 p3 crash"},
        /* A later turn does not overwrite a failure. */
        {HEAD "at 1s\nfor each server as S\n within 1ms expect S is following\n", RUN_VIOLATED,
         "S = p1"},
        {HEAD "run 2500ms\nat 1s\nfor each server as S\n at +1s\n within 1s expect S is up\n",
         RUN_NO_PROGRESS, NULL},
        {HEAD "for each follower as F\n at +1s crash F\n", RUN_NO_PROGRESS, NULL},
        {HEAD "for each {p1, leader} as F\n at +1s crash F\n", RUN_NO_PROGRESS, NULL},
    };

    check_rows(rows, ARRAY_COUNT(rows));
}
END_TEST

START_TEST(test_wrong_lines_are_refused)
{
    static const struct guest *const guests[] = {&pulse_guest};
    static const char *const texts[] = {
        "finally expect write-gap",
        "finally expect write-gap <=1s",
        "finally expect write-gap <= 5",
        "finally expect write-gap <= 1s of",
        "finally expect write-gap <= 1s of w9",
        "finally expect write-gap <= 1s of {c1, c9}",
        "finally expect write-gap <= 1s of leader",
        "finally expect write-gap <= 1s from 2s until 1s",
        "finally expect latency <= 1s",
        "finally expect latency p0 <= 1s",
        "finally expect latency p101 <= 1s",
        "finally expect errors <= 0.5",
        "finally expect errors <= 101%",
        "finally expect errors <= -1",
        "finally expect errors <= \"\"",
        "finally expect elections <= 5%",
        "finally expect elections <= 1 of c1",
        "for",
        "for each",
        "for each follower\n at +1s crash p1",
        "for each p9 as F\n at +1s crash F",
        "for each follower as c1\n at +1s crash c1",
        "for each follower as F",
        "for each follower as F\nat +1s crash F",
        "for each follower as F\n crash F",
        "for each follower as F\n at 1s crash F",
        "for each follower as F\n every 1s crash F",
        "for each follower as F\n at +1s\n always expect F is up",
        "for each follower as F\n for each client as C\n  at +1s crash C",
    };

    for (uint32_t i = 0; i < ARRAY_COUNT(texts); i++) {
        struct scenario *scenario;
        char buffer[300];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, HEAD "%s\n", texts[i]);
        ck_assert_msg(scenario_parse("x", span_text(buffer), guests, 1, &scenario) == ERR_FORMAT,
                      "%s", texts[i]);
        scenario_drop(scenario);
    }
}
END_TEST

START_TEST(test_a_block_is_formatted_and_explained)
{
    static const char canonical[] = "for each  follower as F\n"
                                    "    # comment\n"
                                    "    on        F sends BEAT\n"
                                    "              crash F\n"
                                    "\n"
                                    "    within 1s expect F is down\n"
                                    "finally   expect latency p99.9 <= 1500ms until 60s\n";
    const char *const texts[] = {"for each follower as F\r\n # comment\r\n\ton F sends BEAT\r\n"
                                 " crash F\r\n \r\n  within 1s expect F is down\r\n"
                                 "finally expect latency p99.9 <= 1.5s until 1m",
                                 canonical};

    for (uint32_t i = 0; i < ARRAY_COUNT(texts); i++) {
        struct scenario *scenario = play_parse(texts[i]);
        struct bytes out;

        bytes_init(&out, &scenario->bump.mem);
        scenario_print(scenario, &out);
        ck_assert(span_is(bytes_span(&out), canonical));
        bytes_clear(&out);
        scenario_explain(scenario, &out);
        bytes_u8(&out, 0);
        ck_assert_ptr_nonnull(strstr((const char *)out.at, "each follower"));
        ck_assert_ptr_nonnull(strstr((const char *)out.at, "p99.9"));
        scenario_drop(scenario);
    }
}
END_TEST

START_TEST(test_shrinking_keeps_a_block_and_its_deadline)
{
    static const struct guest *const guests[] = {&pulse_guest};
    const struct shrink_options options = {.guests = guests, .guest_count = 1};
    struct scenario *scenario =
        play_parse(HEAD "at 1s\nfor each follower as F\n at +10ms F mark \"x\"\n"
                        " at +100ms crash F for 2s\n at +10ms skew F +1s\n"
                        " within 1234ms expect F is up\n");
    struct shrink_report report;
    struct bytes out;

    bytes_init(&out, &scenario->bump.mem);
    ck_assert(shrink_scenario(scenario, &options, &out, &report) == ERR_OK);
    bytes_u8(&out, 0);

    ck_assert_msg(strstr((const char *)out.at, "\n    within 1234ms expect F is up\n") != NULL &&
                      strstr((const char *)out.at, "crash F") != NULL &&
                      strstr((const char *)out.at, "skew") == NULL,
                  "%s", (const char *)out.at);
    check_rows(&(struct row){(const char *)out.at, RUN_VIOLATED, "F = p2"}, 1);
    scenario_drop(scenario);
}
END_TEST

Suite *suite_workload(void)
{
    Suite *suite = suite_create("workload");
    TCase *tcase = tcase_create("all");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, test_a_gap_counts_while_the_workload_tries_to_write);
    tcase_add_test(tcase, test_always_waits_for_pending_operations_until_they_are_overdue);
    tcase_add_test(tcase, test_no_expectation_about_an_empty_workload_passes);
    tcase_add_test(tcase, test_a_bound_that_misses_its_fault_or_period_gets_a_warning);
    tcase_add_test(tcase, test_the_parser_warns_about_a_bound_or_name_that_tests_too_little);
    tcase_add_test(tcase, test_a_run_that_stops_early_reports_the_failure_that_stopped_it);
    tcase_add_test(tcase, test_for_each_gives_every_process_one_turn);
    tcase_add_test(tcase, test_wrong_lines_are_refused);
    tcase_add_test(tcase, test_a_block_is_formatted_and_explained);
    tcase_add_test(tcase, test_shrinking_keeps_a_block_and_its_deadline);
    suite_add_tcase(suite, tcase);
    return suite;
}
