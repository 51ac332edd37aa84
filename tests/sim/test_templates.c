/* Tests the rules for the commands of a test template (docs/your-system/scripts.md). */
#include "sim/templates/templates_rules.h"

#include <check.h>
#include <string.h>

/* In the order of enum test_kind: first, parallel, serial, singleton, anytime, eventually,
 * finally. */
static const char letters[] = "fpsoaez";

static void count(const char *kinds, uint32_t counts[TEST_KINDS])
{
    for (; *kinds != 0; kinds++) {
        counts[strchr(letters, *kinds) - letters]++;
    }
}

static const struct {
    const char *rule;
    const char *offered, *ended, *running;
    bool has_killed;
    const char *may_start; /* exactly these of the offered kinds */
} rules[] = {
    {"a first command precedes all others", "fpsoaez", "", "", false, "f"},
    {"nothing runs beside it", "fpsoaez", "", "f", false, ""},
    {"there is only one, and no last command without a driver", "fpsoaez", "f", "", false, "psoa"},
    {"a template needs no first command", "psoaez", "", "", false, "psoa"},
    {"a parallel driver allows its like, and anytime", "fpsoaez", "f", "p", false, "pa"},
    {"several of them do too", "fpsoaez", "fp", "ppa", false, "pa"},
    {"a serial driver allows only anytime", "fpsoaez", "f", "s", false, "a"},
    {"a singleton allows only anytime", "fpsoaez", "f", "o", false, "a"},
    {"anytime allows each driver, and its like", "fpsoaez", "f", "a", false, "psoa"},
    {"drivers repeat, but no singleton follows a parallel one", "fpsoaez", "fp", "", false,
     "psaez"},
    {"nor a serial one", "fpsoaez", "fs", "", false, "psaez"},
    {"no driver follows a singleton", "fpsoaez", "fo", "", false, "aez"},
    {"a last command waits for anytime", "fpsoaez", "fp", "a", false, "psa"},
    {"anytime is no driver", "fpsoaez", "fa", "", false, "psoa"},
    {"unless the template has none", "aez", "a", "", false, "aez"},
    {"and it must have run then", "aez", "", "", false, "a"},
    {"finally needs commands that ended by themselves", "fpsoaez", "fp", "", true, "psae"},
    {"nothing runs beside eventually", "fpsoaez", "fp", "e", false, ""},
    {"nothing runs beside finally", "fpsoaez", "fp", "z", false, ""},
    {"eventually ends the run", "fpsoaez", "fpe", "", false, ""},
    {"finally ends the run", "fpsoaez", "fpz", "", false, ""},
};

START_TEST(each_rule_holds)
{
    struct test_progress progress = {.has_killed = rules[_i].has_killed};
    char found[sizeof(letters)] = {0};

    count(rules[_i].offered, progress.offered);
    count(rules[_i].ended, progress.started);
    count(rules[_i].running, progress.started);
    count(rules[_i].running, progress.running);
    for (enum test_kind kind = 0; kind < TEST_KINDS; kind++) {
        if (progress.offered[kind] > 0 && test_may_start(&progress, kind)) {
            found[strlen(found)] = letters[kind];
        }
    }
    ck_assert_msg(strcmp(found, rules[_i].may_start) == 0, "%s: expected \"%s\", found \"%s\"",
                  rules[_i].rule, rules[_i].may_start, found);
}
END_TEST

static const struct {
    const char *name;
    enum test_kind kind;
} names[] = {
    {"first_setup.py", TEST_FIRST},
    {"parallel_driver_put", TEST_PARALLEL},
    {"serial_driver_scan.sh", TEST_SERIAL},
    {"singleton_driver_traffic", TEST_SINGLETON},
    {"anytime_check", TEST_ANYTIME},
    {"eventually_check", TEST_EVENTUALLY},
    {"finally_check", TEST_FINALLY},
    {"helper_first_x", TEST_KINDS},
    {"parallel_put", TEST_KINDS},
    {"First_setup", TEST_KINDS},
    {"first", TEST_KINDS},
    {"", TEST_KINDS},
};

START_TEST(the_prefix_gives_the_kind)
{
    ck_assert_int_eq(test_kind_of(span_text(names[_i].name)), names[_i].kind);
}
END_TEST

Suite *suite_templates(void);
Suite *suite_templates(void)
{
    Suite *suite = suite_create("templates");
    TCase *tcase = tcase_create("templates");

    tcase_add_loop_test(tcase, each_rule_holds, 0, sizeof(rules) / sizeof(rules[0]));
    tcase_add_loop_test(tcase, the_prefix_gives_the_kind, 0, sizeof(names) / sizeof(names[0]));
    suite_add_tcase(suite, tcase);
    return suite;
}
