#include "sim/help_guest.h"
#include "sim/world/twice.h"

#include <check.h>

/* What is played twice. */
struct play {
    guest_fn *fn;
    uint64_t seed;
    uint32_t worlds; /* number of worlds opened so far */
};

static bool play_two(void *context, const struct sim_options *how)
{
    struct play *play = context;
    struct sim_options options = *how;
    struct sim *sim;

    options.seed = play->seed;
    options.process_bytes = 1u << 20;
    sim = sim_open(&options);
    if (sim == NULL) {
        return false;
    }
    play->worlds++;
    (void)guest_add(sim, "a", play->fn);
    (void)guest_add(sim, "b", play->fn);
    sim_start(sim, 0);
    sim_start(sim, 1);
    sim_run(sim, 2000000);
    sim_close(sim);
    return true;
}

/* Passes a number to and fro; at 20 it does what `defect` says. */
static void post_number(struct guest_state *self, const struct input *in, struct fx *fx,
                        uint64_t defect)
{
    uint32_t other = in->kind == IN_POST ? in->post.from : 1;

    if (in->kind == IN_BOOT && in->mono_us < 2000000000) { /* process 0 begins */
        fx_post(fx, other, span_make(&self->number[0], 8));
    }
    if (in->kind == IN_POST) {
        uint64_t number;

        memcpy(&number, in->post.span.at, 8);
        number += 1 + (number == 20 ? defect : 0);
        fx_post(fx, other, span_make(&number, 8));
    }
}

static void sound(struct guest_state *self, const struct input *in, struct fx *fx)
{
    post_number(self, in, fx, 0);
}

/* Reads uninitialised memory. */
static void reads_unwritten(struct guest_state *self, const struct input *in, struct fx *fx)
{
    volatile uint8_t *fresh = mem_get(self->mem, 64);

    post_number(self, in, fx, fresh[13]);
    mem_put(self->mem, (void *)(uintptr_t)fresh, 64);
}

/* Depends on which of two blocks has the lower address. */
static void orders_by_pointer(struct guest_state *self, const struct input *in, struct fx *fx)
{
    if (in->kind == IN_BOOT) {
        self->number[1] = (uintptr_t)mem_get(self->mem, 100);
        self->number[2] = (uintptr_t)mem_get(self->mem, 100);
    }
    post_number(self, in, fx, self->number[1] < self->number[2]);
}

/* Depends on the hash of a pointer, as when a hash map is iterated. */
static void hashes_a_pointer(struct guest_state *self, const struct input *in, struct fx *fx)
{
    post_number(self, in, fx, ((uintptr_t)self * 0x9e3779b97f4a7c15u) >> 50);
}

START_TEST(test_a_sound_guest_is_the_same_twice)
{
    for (uint64_t seed = 0; seed < 50; seed++) {
        struct play play = {.fn = sound, .seed = seed};
        struct twice_report report;

        ck_assert(twice_run(play_two, &play, &report) == TWICE_SAME);
        ck_assert(report.events > 1000);
        ck_assert(play.worlds == 2);
    }
}
END_TEST

START_TEST(test_a_read_of_unwritten_memory_is_caught)
{
    struct play play = {.fn = reads_unwritten};
    struct twice_report report;

    ck_assert(twice_run(play_two, &play, &report) == TWICE_DIFFERENT);
    /* Two starts, then one event for each number: 20 is received as event 23. */
    ck_assert(report.event == 23);
    ck_assert(report.at_us == 21 * 500);
    ck_assert(strstr(report.before, "\\x13\\x00") != NULL);
    ck_assert(strstr(report.first, "\\x15\\x00") != NULL);
    ck_assert(strstr(report.second, "\\xf0\\x00") != NULL);
    ck_assert(play.worlds == 4);
}
END_TEST

START_TEST(test_an_order_by_pointers_is_caught)
{
    struct play play = {.fn = orders_by_pointer};
    struct twice_report report;

    ck_assert(twice_run(play_two, &play, &report) == TWICE_DIFFERENT);
    ck_assert(report.event == 23);
    ck_assert(strcmp(report.first, report.second) != 0);
}
END_TEST

START_TEST(test_a_hash_of_pointers_is_caught)
{
    struct play play = {.fn = hashes_a_pointer};
    struct twice_report report;

    ck_assert(twice_run(play_two, &play, &report) == TWICE_DIFFERENT);
    ck_assert(report.event == 23);
}
END_TEST

START_TEST(test_the_report_reads_well)
{
    struct play play = {.fn = reads_unwritten};
    struct twice_report report;
    char buffer[8192];
    struct text text;

    ck_assert(twice_run(play_two, &play, &report) == TWICE_DIFFERENT);
    text_init(&text, buffer, sizeof(buffer));
    twice_print(&report, &text);
    ck_assert(strncmp(buffer, "event 23 of ", 12) == 0);
    ck_assert(strstr(buffer, "\n1 0.010500 ") != NULL);
    ck_assert(strstr(buffer, "\n2 0.010500 ") != NULL);
}
END_TEST

Suite *suite_twice(void)
{
    Suite *suite = suite_create("twice");
    TCase *tcase = tcase_create("all");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, test_a_sound_guest_is_the_same_twice);
    tcase_add_test(tcase, test_a_read_of_unwritten_memory_is_caught);
    tcase_add_test(tcase, test_an_order_by_pointers_is_caught);
    tcase_add_test(tcase, test_a_hash_of_pointers_is_caught);
    tcase_add_test(tcase, test_the_report_reads_well);
    return suite;
}
