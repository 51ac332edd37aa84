/* A run in which any allocation of the runner or of the checks fails has no verdict. */
#include "sim/runner/run.h"
#include "sim/world/world.h"
#include "sim/zk/zookeeper.h"

#include <check.h>
#include <string.h>

static const char text[] = "cluster zookeeper voters=1\n"
                           "client c1\n"
                           "at 100ms c1 create /x bytes=2000\n"
                           "at 200ms c1 get /x -w\n"
                           "at 300ms c1 set /x \"1\"\n"
                           "run 1s\n";

/* Returns the number of allocations of the run. */
static uint64_t play(struct run *run, uint64_t fail_at, struct run_report *report)
{
    run->bump.mem.get_count = 0;
    run->bump.mem.fail_at = fail_at;
    run_play(run, &(struct run_options){0}, report);
    return run->bump.mem.get_count;
}

START_TEST(test_a_failed_allocation_is_neither_a_pass_nor_a_violation)
{
    const struct guest *const guests[] = {&zookeeper_guest};
    struct scenario *scenario = NULL;
    struct run_report report;
    struct run *run;
    uint64_t count;

    ck_assert_int_eq(scenario_parse("memory", span_text(text), guests, 1, &scenario), ERR_OK);
    ck_assert_uint_eq(scenario->error_count, 0);
    run = run_make(scenario);
    count = play(run, 0, &report);
    ck_assert_int_eq(report.result, RUN_GOOD);
    ck_assert_uint_gt(count, 20);
    for (uint64_t nth = 1; nth <= count; nth++) {
        play(run, nth, &report);
        ck_assert_msg(report.result == RUN_INVALID && !report.found &&
                          strstr(report.defect, "memory") != NULL,
                      "allocation %llu: result %d, \"%s\"", (unsigned long long)nth, report.result,
                      report.defect);
    }
    play(run, 0, &report);
    ck_assert_int_eq(report.result, RUN_GOOD);
    run_drop(run);
    scenario_drop(scenario);
}
END_TEST

START_TEST(test_a_world_that_outgrows_its_memory_is_not_a_defect)
{
    const struct guest *const guests[] = {&zookeeper_guest};
    struct scenario *scenario = NULL;
    struct run_report report;
    struct run *run;

    ck_assert_int_eq(scenario_parse("memory", span_text(text), guests, 1, &scenario), ERR_OK);
    run = run_make(scenario);
    ck_assert(run_begin(run, &(struct run_options){0}, &report));
    run->sim->mem->fail_at = run->sim->mem->get_count + 20;

    run_finish(run, &report);

    ck_assert_int_eq(report.result, RUN_INVALID);
    run_close(run);
    run_drop(run);
    scenario_drop(scenario);
}
END_TEST

Suite *suite_out_of_memory(void)
{
    Suite *suite = suite_create("out_of_memory");
    TCase *tcase = tcase_create("out_of_memory");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, test_a_failed_allocation_is_neither_a_pass_nor_a_violation);
    tcase_add_test(tcase, test_a_world_that_outgrows_its_memory_is_not_a_defect);
    suite_add_tcase(suite, tcase);
    return suite;
}
