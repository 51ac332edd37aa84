/* The live driver with a minimal process, for rules of the step contract that a server shows only
 * in a race. */
#include "live/help_rig.h"
#include "live/live.h"

#include <check.h>
#include <stdio.h>
#include <sys/stat.h>

#define HEARD_OF_FAILURE 10
#define HEARD_OTHER      11

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

static void *writer_make(struct mem *mem, struct span config)
{
    (void)config;
    return mem_get_zero(mem, 1);
}

/* The dial fails at once, so its IN_CLOSED is already waiting when the replacement fails. */
static void writer_step(void *self, const struct input *in, struct fx *fx)
{
    (void)self;
    if (in->kind == IN_BOOT) {
        fx_dial(fx, 1, span_text("no port"));
        fx_replace(fx, DIR_DATA, span_text("epoch"), span_text("1"), 0);
        return;
    }
    fx_halt(fx, in->kind == IN_DONE && in->done.err != ERR_OK ? HEARD_OF_FAILURE : HEARD_OTHER,
            span_text("done"));
}

static void ignore_log(void *context, const char *level, struct span text)
{
    (void)context;
    (void)level;
    (void)text;
}

START_TEST(test_a_failed_replace_is_the_next_input)
{
    static const struct process_ops ops = {
        .name = "writer", .make = writer_make, .step = writer_step};
    struct live_options options = {.ops = &ops, .log = ignore_log};
    char data[200];
    char blocker[220];

    rig_make(&rig, 1, "");
    snprintf(data, sizeof data, "%s/data", rig.directory);
    snprintf(blocker, sizeof blocker, "%s/epoch", data);
    ck_assert_int_eq(mkdir(data, 0700), 0);
    ck_assert_int_eq(mkdir(blocker, 0700), 0); /* a file cannot replace a directory */
    options.directories[DIR_DATA] = data;
    options.directories[DIR_LOG] = data;
    options.directories[DIR_CONF] = data;

    ck_assert_int_eq(live_run(&options), HEARD_OF_FAILURE);
}
END_TEST

/* The first append must leave one byte free, and the second more than any disk has. */
static void spiller_step(void *self, const struct input *in, struct fx *fx)
{
    uint64_t done = in->kind == IN_DONE ? in->done.tag : 0;

    (void)self;
    if (done == 2 || (done == 1 && in->done.err != ERR_OK)) {
        fx_halt(fx, done == 2 && in->done.err == ERR_NO_SPACE ? HEARD_OF_FAILURE : HEARD_OTHER,
                span_text("done"));
        return;
    }
    fx_emit(fx, (struct effect){.kind = FX_APPEND,
                                .dir = DIR_DATA,
                                .name = span_text("scratch"),
                                .offset = done,
                                .tag = done + 1,
                                .keep_free = done == 0 ? 1 : UINT64_MAX / 2,
                                .bytes = span_text("x")});
}

START_TEST(test_an_append_leaves_the_space_that_must_stay_free)
{
    static const struct process_ops ops = {
        .name = "spiller", .make = writer_make, .step = spiller_step};
    struct live_options options = {.ops = &ops, .log = ignore_log, .scratch_prefix = "scratch"};
    char path[220];
    struct stat status;

    rig_make(&rig, 1, "");
    options.directories[DIR_DATA] = rig.directory;
    options.directories[DIR_LOG] = rig.directory;

    ck_assert_int_eq(live_run(&options), HEARD_OF_FAILURE);

    snprintf(path, sizeof path, "%s/scratch", rig.directory);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_size, 1);
}
END_TEST

Suite *suite_driver(void);
Suite *suite_driver(void)
{
    Suite *suite = suite_create("driver");
    TCase *tcase = tcase_create("driver");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_a_failed_replace_is_the_next_input);
    tcase_add_test(tcase, test_an_append_leaves_the_space_that_must_stay_free);
    suite_add_tcase(suite, tcase);
    return suite;
}
