/* Buggify: sites, the `buggify` line, guest_buggify, random worlds and shrinking. */
#include "sim/byzantine.h"
#include "sim/finding/shrink/shrink.h"
#include "sim/generate/random/random_world.h"
#include "sim/runner/runner.h"
#include "sim/scenario/guest_tables.h"
#include "sim/world/misuse.h"

#include <check.h>

#define CALLS 1000u

static const char *const sites[] = {"tiny-batch", "skip-heartbeat"};
static const char *asked; /* the site that the process asks for */
static uint32_t taken;
static uint64_t boot_seed;
static bool first_taken[8];
static bool fails_if_taken;
static struct guest guest;
static const struct guest *const guests[] = {&guest};
static struct mem_heap heap;
static struct bytes out;

static void *make(struct mem *mem, struct span config)
{
    (void)config;
    ck_assert(!guest_buggify("tiny-batch"));
    return mem_get_zero(mem, 1);
}

static void step(void *self, const struct input *in, struct fx *fx)
{
    (void)self;
    (void)fx;
    boot_seed = in->boot.seed;
    for (uint32_t i = 0; i < CALLS; i++) {
        bool yes = guest_buggify(asked);

        taken += yes ? 1 : 0;
        if (i < sizeof(first_taken)) {
            first_taken[i] = yes;
        }
    }
}

static bool server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    (void)options;
    memcpy(name, "n1", 3);
    return index == 0;
}

static enum err build(struct guest_run *run, struct text *why)
{
    static const struct process_ops ops = {.name = "n", .make = make, .step = step};

    (void)why;
    taken = 0;
    sim_add(run->sim, "n1", &ops, (struct span){0});
    return ERR_OK;
}

static void finish(struct guest_run *run)
{
    if (fails_if_taken && taken > 0) {
        guest_fail(run, "rare", span_text("the rare branch is wrong"));
    }
}

static void setup(void)
{
    static const char *const worlds[] = {"cluster bug", NULL};
    static const struct guest_check checks[] = {{"rare", "The rare branch is right."}};

    guest = (struct guest){.name = "bug",
                           .server_name = server_name,
                           .build = build,
                           .finish = finish,
                           .worlds = worlds,
                           GUEST_TABLE(check, checks),
                           GUEST_TABLE(buggify_site, sites)};
    asked = "tiny-batch";
    fails_if_taken = false;
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
}

static void teardown(void)
{
    bytes_drop(&out);
}

static bool out_has(const char *words)
{
    bytes_u8(&out, 0);
    out.len--;
    return strstr((const char *)out.at, words) != NULL;
}

static struct scenario *parse(const char *text)
{
    struct scenario *scenario;

    ck_assert_int_eq((int)scenario_parse("t", span_text(text), guests, 1, &scenario), (int)ERR_OK);
    return scenario;
}

/* Returns true if the run ended with a misuse. */
static bool play(const char *text, uint64_t seed)
{
    struct scenario *scenario = parse(text);
    struct run *run = run_make(scenario);
    struct run_report report;
    bool misuse;

    run_play(run, &(struct run_options){.seed = seed}, &report);
    misuse = report.found && sim_is_misuse(&report.finding);
    run_drop(run);
    scenario_drop(scenario);
    return misuse;
}

static void expect_error(const char *text, const char *words)
{
    struct scenario *scenario;

    ck_assert(scenario_parse("t", span_text(text), guests, 1, &scenario) == ERR_FORMAT);
    ck_assert_msg(strstr(scenario->problems[0].text, words) != NULL, "%s",
                  scenario->problems[0].text);
    scenario_drop(scenario);
}

START_TEST(test_only_an_enabled_site_is_taken)
{
    ck_assert(!play("buggify skip-heartbeat 100%\n", 1));
    ck_assert_uint_eq(taken, 0);
    ck_assert(!play("buggify tiny-batch 100%\n", 1));
    ck_assert_uint_eq(taken, CALLS);
    ck_assert(!play("buggify tiny-batch 25%\n", 1));
    ck_assert(taken > CALLS / 5 && taken < CALLS * 3 / 10);
    ck_assert(!guest_buggify("tiny-batch")); /* outside a world */
}
END_TEST

/* The SDKs implement this formula, which sdk/pipe.md specifies. */
START_TEST(test_the_choices_follow_splitmix64_of_the_boot_seed)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        uint64_t state;

        play("buggify tiny-batch 50%\n", seed);
        state = boot_seed >> 12 ^ 0x62756767696679u;
        for (uint32_t i = 0; i < sizeof(first_taken); i++) {
            uint64_t z = state += 0x9e3779b97f4a7c15u;

            z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
            z = (z ^ z >> 27) * 0x94d049bb133111ebu;
            ck_assert(first_taken[i] == ((z ^ z >> 31) % 1000000 < 500000));
        }
    }
}
END_TEST

START_TEST(test_an_undeclared_site_makes_the_run_invalid)
{
    asked = "tiny-bacth";
    ck_assert(play("run 1s\n", 0));
    asked = NULL;
    ck_assert(play("run 1s\n", 0));
}
END_TEST

START_TEST(test_wrong_lines_are_explained)
{
    expect_error("buggify tiny-bacth 5%\n", "nearest: \"tiny-batch\"");
    expect_error("buggify\n", "expected a buggify site");
    expect_error("buggify tiny-batch\n", "RATE");
    expect_error("buggify tiny-batch 101%\n", "rate");
    expect_error("buggify tiny-batch 5%\nbuggify tiny-batch 6%\n", "already sets the rate");
    guest.buggify_site_count = 0;
    expect_error("buggify tiny-batch 5%\n", "no buggify site is declared");
}
END_TEST

START_TEST(test_wrong_sites_are_rejected)
{
    static const char *const wrong[][2] = {
        {"a", "a"}, {"a", ""}, {"a", "two words"}, {"a", "5x"}, {"a", NULL}};
    char buffer[300];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    ck_assert(guest_tables_check(&guest, &why));
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        guest.buggify_sites = wrong[i];
        text_init(&why, buffer, sizeof(buffer));
        ck_assert(!guest_tables_check(&guest, &why));
        ck_assert_ptr_nonnull(strstr(buffer, "buggify site"));
    }
}
END_TEST

static enum err own_setup(struct guest_run *run, const struct guest_call *call)
{
    (void)run;
    (void)call;
    return ERR_OK;
}

START_TEST(test_a_set_up_line_cannot_have_the_name_of_a_keyword)
{
    static const char *const keywords[] = {"buggify", "twin", "round", "release", "warmup", "at"};
    struct guest_verb setup = {
        .name = "own", .subject = GUEST_ON_NONE, .help = "its own", .run = own_setup};
    char buffer[300];
    struct text why;

    guest.setups = &setup;
    guest.setup_count = 1;
    text_init(&why, buffer, sizeof(buffer));
    ck_assert(guest_tables_check(&guest, &why));
    for (size_t i = 0; i < sizeof(keywords) / sizeof(keywords[0]); i++) {
        setup.name = keywords[i];
        text_init(&why, buffer, sizeof(buffer));
        ck_assert(!guest_tables_check(&guest, &why));
        ck_assert_ptr_nonnull(strstr(buffer, keywords[i]));
    }
}
END_TEST

START_TEST(test_the_line_is_explained)
{
    struct scenario *scenario = parse("buggify skip-heartbeat 5%\n");

    scenario_explain(scenario, &out);
    ck_assert(out_has("take the rare branch skip-heartbeat in 5% of the calls"));
    scenario_drop(scenario);
}
END_TEST

START_TEST(test_random_worlds_enable_every_subset)
{
    uint32_t subsets[4] = {0};

    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct world_options ask = {.guest = &guest, .seed = seed, .profile = random_any.usual};

        random_write(&ask, &out);
        subsets[(out_has("tiny-batch") ? 1 : 0) + (out_has("skip-heartbeat") ? 2 : 0)]++;
        scenario_drop(parse((const char *)out.at));
        ask.profile = 0;
        random_write(&ask, &out);
        ck_assert(!out_has("buggify"));
    }
    ck_assert(subsets[0] > 0 && subsets[1] > 0 && subsets[2] > 0 && subsets[3] > 0);
}
END_TEST

START_TEST(test_shrinking_keeps_only_the_site_that_matters)
{
    struct scenario *scenario = parse("buggify skip-heartbeat 25%\nbuggify tiny-batch 25%\n");
    struct shrink_report report;

    fails_if_taken = true;
    ck_assert(shrink_scenario(scenario,
                              &(struct shrink_options){.guests = guests, .guest_count = 1}, &out,
                              &report) == ERR_OK);
    ck_assert(report.fails && out_has("buggify   tiny-batch 25%") && !out_has("skip-heartbeat"));
    scenario_drop(scenario);
}
END_TEST

Suite *suite_buggify(void);
Suite *suite_buggify(void)
{
    Suite *suite = suite_create("buggify");
    TCase *tcase = tcase_create("all");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, test_only_an_enabled_site_is_taken);
    tcase_add_test(tcase, test_the_choices_follow_splitmix64_of_the_boot_seed);
    tcase_add_test(tcase, test_an_undeclared_site_makes_the_run_invalid);
    tcase_add_test(tcase, test_wrong_lines_are_explained);
    tcase_add_test(tcase, test_wrong_sites_are_rejected);
    tcase_add_test(tcase, test_a_set_up_line_cannot_have_the_name_of_a_keyword);
    tcase_add_test(tcase, test_the_line_is_explained);
    tcase_add_test(tcase, test_random_worlds_enable_every_subset);
    tcase_add_test(tcase, test_shrinking_keeps_only_the_site_that_matters);
    suite_add_tcase(suite, tcase);
    return suite;
}
