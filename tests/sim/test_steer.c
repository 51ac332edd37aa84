/* A run that somebody steers: orders take effect at once, and a copy brings everything back. */
#include "sim/help_play.h"
#include "sim/help_pulse.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

static const char base[] = "cluster pulse servers=3\nclient c1\n";

struct steered {
    struct scenario *scenario;
    struct run *run;
    struct run_report report;
    struct sim *sim;
};

static struct steered begin(uint64_t seed)
{
    struct steered steered = {.scenario = play_parse(base)};
    const struct run_options options = {.seed = seed};

    steered.run = run_make(steered.scenario);
    ck_assert(run_open(steered.run, &options, &steered.report));
    steered.sim = guest_run_of(steered.run)->sim;
    return steered;
}

static void end(struct steered *steered)
{
    run_close(steered->run);
    run_drop(steered->run);
    scenario_drop(steered->scenario);
}

static void go(struct steered *steered, uint64_t us)
{
    struct sim_finding finding;

    ck_assert(run_go(steered->run, sim_now(steered->sim) + us, &finding));
}

static struct scenario *order(const char *words)
{
    char text[200];

    snprintf(text, sizeof(text), "%sat 0s %s\n", base, words);
    return play_parse(text);
}

START_TEST(orders_act_at_once_and_end_later)
{
    struct steered steered = begin(0);
    struct scenario *crash = order("crash p1 for 100ms");
    struct scenario *nobody = order("start p2");

    go(&steered, 500000);
    ck_assert(sim_is_up(steered.sim, 0));
    ck_assert_ptr_null(run_order(steered.run, crash));
    ck_assert(!sim_is_up(steered.sim, 0));
    go(&steered, 99000);
    ck_assert(!sim_is_up(steered.sim, 0));
    go(&steered, 2000);
    ck_assert(sim_is_up(steered.sim, 0));
    ck_assert_str_eq(run_order(steered.run, nobody), "the process is already running");
    end(&steered);
    scenario_drop(crash);
    scenario_drop(nobody);
}
END_TEST

/* From the copy on everything happens again in the same way, however much came in between. */
START_TEST(a_copy_brings_everything_back)
{
    struct steered steered = begin(7);
    struct scenario *crash = order("crash all");
    struct run_image *image;
    uint64_t first;

    go(&steered, 300000);
    image = run_save(steered.run);
    ck_assert_ptr_nonnull(image);
    go(&steered, 700000);
    first = sim_fingerprint(steered.sim);
    for (uint32_t i = 0; i < 3; i++) {
        (void)run_order(steered.run, crash);
        go(&steered, 5000000);
        ck_assert(!sim_is_up(steered.sim, 1));
        run_load(steered.run, image);
        ck_assert_uint_eq(sim_now(steered.sim), 300000);
        ck_assert(sim_is_up(steered.sim, 1));
        go(&steered, 700000);
        ck_assert_uint_eq(sim_fingerprint(steered.sim), first);
    }
    run_image_drop(image);
    end(&steered);
    scenario_drop(crash);
}
END_TEST

Suite *suite_steer(void);
Suite *suite_steer(void)
{
    Suite *suite = suite_create("steer");
    TCase *tcase = tcase_create("steer");

    tcase_add_test(tcase, orders_act_at_once_and_end_later);
    tcase_add_test(tcase, a_copy_brings_everything_back);
    suite_add_tcase(suite, tcase);
    return suite;
}
