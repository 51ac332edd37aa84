/* Tests finding the point at which a violation became likely. This relies on continuing a run
 * with different random choices, which is also tested. */
#include "sim/finding/likely/likely.h"
#include "sim/help_play.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One server dies for good, drawn from three: it is decided then whether p1 is up at the end. */
static const char one_dies[] = "cluster pulse servers=3\nrun 4s\n"
                               "fuzz crash=1..1 from=1s down=1m quiet=0s\n"
                               "finally expect p1 is up\n";

static uint64_t seed_that_fails(const char *text)
{
    struct scenario *scenario = play_parse(text);
    struct run *run = run_make(scenario);
    struct run_report report = {.result = RUN_GOOD};
    uint64_t seed = 0;

    while (report.result == RUN_GOOD) {
        const struct run_options options = {.seed = ++seed};

        ck_assert_uint_lt(seed, 50);
        run_play(run, &options, &report);
    }
    run_drop(run);
    scenario_drop(scenario);
    return seed;
}

/* "seconds name words" as microseconds. */
static uint64_t told_at(const struct play *play, const char *words)
{
    const char *line = strstr(play->told, words);

    ck_assert_msg(line != NULL, "no \"%s\" in:\n%s", words, play->told);
    while (line > play->told && line[-1] != '\n') {
        line--;
    }
    return strtoull(line, NULL, 10) * 1000000 + strtoull(strchr(line, '.') + 1, NULL, 10);
}

static void look(struct likely *likely, uint32_t jobs)
{
    uint32_t moment;

    while (likely_next(likely, &moment)) {
        struct likely_count sum = {0};

        for (uint32_t i = 0; i < jobs; i++) {
            struct likely_count part = likely_play(likely, moment, i, jobs);

            ck_assert(!part.broken);
            sum.failed += part.failed;
            sum.cost += part.cost;
        }
        likely_put(likely, moment, sum);
    }
}

START_TEST(it_jumps_where_it_was_decided)
{
    uint64_t seed = seed_that_fails(one_dies);
    struct play play;
    struct likely *likely;
    uint64_t at_us = 0;
    char words[400];
    struct text text;
    uint32_t before;

    play_begin(&play, one_dies, seed);
    likely = likely_make(play.scenario, seed, 0);
    ck_assert_ptr_nonnull(likely);
    look(likely, 1);
    ck_assert(likely_at(likely, &at_us));
    text_init(&text, words, sizeof(words));
    likely_say(likely, &text);

    ck_assert_uint_eq(at_us, told_at(&play, "p1 crash"));
    ck_assert_msg(strstr(words, "100 of 100 continuations") == words, "%s", words);
    ck_assert_msg(strstr(words, " before: p1 crash") != NULL, "%s", words);
    before = (uint32_t)strtoul(strstr(words, " on, ") + 5, NULL, 10);
    ck_assert_msg(before > 15 && before < 55, "%s", words); /* a third */
    likely_drop(likely);
    play_end(&play);
}
END_TEST

START_TEST(it_does_not_depend_on_the_jobs)
{
    uint64_t seed = seed_that_fails(one_dies);
    struct scenario *scenario = play_parse(one_dies);
    struct mem_heap heap;
    struct bytes results[3];

    mem_heap_init(&heap, UINT64_MAX);
    for (uint32_t i = 0; i < 3; i++) {
        struct likely *likely = likely_make(scenario, seed, 30);

        bytes_init(&results[i], &heap.mem);
        look(likely, 2 * i + 1);
        likely_write(likely, &results[i]);
        likely_drop(likely);
        ck_assert_uint_gt(results[i].len, 100);
        ck_assert(span_equal(bytes_span(&results[i]), bytes_span(&results[0])));
    }
    for (uint32_t i = 0; i < 3; i++) {
        bytes_drop(&results[i]);
    }
    scenario_drop(scenario);
}
END_TEST

START_TEST(a_run_that_holds_has_none)
{
    struct scenario *scenario = play_parse("cluster pulse servers=3\nrun 1s\n");

    ck_assert_ptr_null(likely_make(scenario, 1, 0));
    ck_assert_ptr_null(likely_make(scenario, 0, 20));
    scenario_drop(scenario);
}
END_TEST

/* ---- a run that goes on otherwise ---- */

struct told {
    char lines[4000];
};

static void tell(void *context, const struct run_line *line)
{
    struct told *told = context;
    size_t len = strlen(told->lines);

    if (line->level == GUEST_SAY_FAULT) {
        snprintf(told->lines + len, sizeof(told->lines) - len, "%llu %s %.*s\n",
                 (unsigned long long)line->at_us, line->name, (int)line->words.len,
                 (const char *)line->words.at);
    }
}

/* Play up to `at_us`, then on with `seed` (0: the same); what happened to whom is in `told`. */
static uint64_t may_continue(const char *text, uint64_t at_us, uint64_t seed, struct told *told)
{
    struct scenario *scenario = play_parse(text);
    struct run *run = run_make(scenario);
    const struct run_options options = {.seed = 7, .tell = tell, .context = told};
    struct sim_finding finding;
    struct run_report report;

    memset(told, 0, sizeof(*told));
    ck_assert(run_begin(run, &options, &report));
    ck_assert(run_go(run, at_us, &finding));
    if (seed != 0) {
        run_redraw(run, seed);
    }
    run_finish(run, &report);
    run_close(run);
    run_drop(run);
    scenario_drop(scenario);
    return report.fingerprint;
}

START_TEST(stopping_on_the_way_changes_nothing)
{
    static const char text[] = "cluster pulse servers=3\nrun 4s\nfuzz crash=3..3 cut=3..3\n";
    struct play play;
    struct told told;

    play_begin(&play, text, 7);
    ck_assert_uint_eq(may_continue(text, 0, 0, &told), play.report.fingerprint);
    ck_assert_uint_eq(may_continue(text, 1234567, 0, &told), play.report.fingerprint);
    ck_assert_uint_ne(may_continue(text, 1234567, 1, &told), play.report.fingerprint);
    play_end(&play);
}
END_TEST

/* What was cut heals as it would have; what comes later comes otherwise. */
START_TEST(faults_under_way_stay_and_later_ones_are_drawn_anew)
{
    static const char text[] = "cluster pulse servers=1\nclient c1\nclient c2\nrun 60s\n"
                               "fuzz cut=6..6 cut-for=9s..9s quiet=0s\n";
    struct told same;
    char *words;
    uint64_t first_us;

    (void)may_continue(text, 0, 0, &same);
    first_us = strtoull(same.lines, &words, 10);
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct told other;
        char healed[100];

        (void)may_continue(text, first_us, seed, &other);
        snprintf(healed, sizeof(healed), "\n%llu  end of%.*s\n",
                 (unsigned long long)first_us + 9000000,
                 (int)(strstr(words, " for 9s") - words - 1), words + 1);
        ck_assert_msg(strstr(other.lines, healed) != NULL, "no%s in:\n%s", healed, other.lines);
        ck_assert(strncmp(other.lines, same.lines, strcspn(same.lines, "\n") + 1) == 0);
        ck_assert_str_ne(other.lines, same.lines);
    }
}
END_TEST

Suite *suite_likely(void);
Suite *suite_likely(void)
{
    Suite *suite = suite_create("likely");
    TCase *tcase = tcase_create("likely");

    tcase_add_test(tcase, it_jumps_where_it_was_decided);
    tcase_add_test(tcase, it_does_not_depend_on_the_jobs);
    tcase_add_test(tcase, a_run_that_holds_has_none);
    tcase_add_test(tcase, stopping_on_the_way_changes_nothing);
    tcase_add_test(tcase, faults_under_way_stay_and_later_ones_are_drawn_anew);
    suite_add_tcase(suite, tcase);
    return suite;
}
