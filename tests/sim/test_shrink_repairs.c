/* Repairs are not faults: shrinking keeps a repair only if it has an effect. */
#include "sim/finding/shrink/shrink.h"
#include "sim/help_play.h"
#include "sim/help_pulse.h"

#include <check.h>
#include <string.h>

static const struct guest *const guests[] = {&pulse_guest};

/* Shrink `text` into `buffer`. */
static void shrink_into(const char *text, char *buffer, size_t size)
{
    struct shrink_options options = {.guests = guests, .guest_count = 1};
    struct shrink_report report;
    struct scenario *scenario = play_parse(text);
    struct mem_heap heap;
    struct bytes out;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    ck_assert_int_eq((int)shrink_scenario(scenario, &options, &out, &report), (int)ERR_OK);
    ck_assert(report.fails);
    ck_assert_uint_lt(out.len, size);
    memcpy(buffer, out.at, out.len);
    buffer[out.len] = '\0';
    bytes_drop(&out);
    scenario_drop(scenario);
}

START_TEST(keeps_the_starts_of_who_never_ran)
{
    char text[2000];

    shrink_into("cluster pulse servers=5 start=none\nat 0s start p1\nat 0s start p5\n"
                "at 1s crash p1\nat 2s crash p5\nwithin 100ms expect p5 is up\n",
                text, sizeof(text));
    ck_assert_msg(strstr(text, "crash p5") != NULL &&
                      (strstr(text, "start=none") == NULL || strstr(text, "start p5") != NULL),
                  "p5 was never up:\n%s", text);
}
END_TEST

START_TEST(leaves_out_what_mended_nothing)
{
    char text[2000];

    shrink_into("cluster pulse servers=3\nat 0s start p1\nat 0s start p2\nat 1s crash p1\n"
                "at 2s heal\n          start p2\n          repair all\nat 2s crash p3\n"
                "at 3s start p3\nwithin 100ms expect p1 is up\n",
                text, sizeof(text));
    ck_assert_msg(strstr(text, "start") == NULL && strstr(text, "heal") == NULL &&
                      strstr(text, "repair") == NULL,
                  "somebody is started who runs:\n%s", text);
    ck_assert_msg(strstr(text, "crash p1") != NULL, "lost its reason:\n%s", text);
}
END_TEST

Suite *suite_shrink_repairs(void);
Suite *suite_shrink_repairs(void)
{
    Suite *suite = suite_create("shrink_repairs");
    TCase *tcase = tcase_create("shrink_repairs");

    tcase_add_test(tcase, keeps_the_starts_of_who_never_ran);
    tcase_add_test(tcase, leaves_out_what_mended_nothing);
    suite_add_tcase(suite, tcase);
    return suite;
}
