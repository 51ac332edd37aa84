/* The options `until` and `triggers` of the `fuzz` line, and the ends of its faults. */
#include "sim/help_play.h"

#include <check.h>

#define LOSSY(until)                                                                 \
    "cluster pulse servers=3\nrun 9s\nfuzz lose=100% " until "\nat 0s heal\nat 5s\n" \
    "within 2s expect p1 == leader\nwithin 1s expect p2 is following\n"
#define CRASHES(until)                                                                         \
    "cluster pulse servers=1\nrun 9s\nfuzz crash=9 " until "\nat 0s heal\nnever expect p1 is " \
    "down\n"
#define WAITS(triggers, rest) \
    "cluster pulse servers=3\nrun 1s\nfuzz " triggers "\non p1 halts\n  crash p2\n" rest
#define STOPS(crash)                                                               \
    "cluster pulse servers=1\nrun 10s\n" crash "\nat 2s start p1\nat 3s stop p1\n" \
    "finally expect p1 is down\n"

static const struct {
    const char *text;
    bool passes;
} rows[] = {
    {LOSSY(""), false},
    {LOSSY("until=heal"), true},
    {CRASHES(""), false},
    {CRASHES("until=heal"), true},
    {WAITS("delay=1ms", "at 0s\nwithin 1s expect p1 is up\n"), false},
    {WAITS("triggers=optional", "at 0s\nwithin 1s expect p1 is up\n"), true},
    {WAITS("triggers=optional", "within 1s expect p1 is up\n"), false},
    {WAITS("triggers=optional", "at +0s end\n"), false},
    {STOPS("at 1s crash p1 for 3s"), true},
    {STOPS("fuzz crash=1 down=3s..3s from=1s to=1100ms"), true},
};

START_TEST(options_decide_the_verdict)
{
    struct play play;

    play_begin(&play, rows[_i].text, 1);

    ck_assert_msg((play.report.result == RUN_GOOD) == rows[_i].passes, "result %d of:\n%s",
                  (int)play.report.result, rows[_i].text);
    play_end(&play);
}
END_TEST

Suite *suite_fuzz_line(void);
Suite *suite_fuzz_line(void)
{
    Suite *suite = suite_create("fuzz_line");
    TCase *tcase = tcase_create("fuzz_line");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, options_decide_the_verdict, 0, sizeof(rows) / sizeof(rows[0]));
    suite_add_tcase(suite, tcase);
    return suite;
}
