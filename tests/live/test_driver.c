/* The live driver with a minimal process, for rules of the step contract that a server shows only
 * in a race. */
#include "base/splice.h"
#include "live/help_rig.h"
#include "live/live.h"

#include <check.h>
#include <stdio.h>
#include <sys/stat.h>

#define HEARD_OF_FAILURE 10
#define HEARD_OTHER      11
#define HEARD_ALL        12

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

static void gatherer_step(void *self, const struct input *in, struct fx *fx)
{
    struct splice value = {.at = 1, .lent = span_text("value")};
    struct span name = span_text("log");
    uint8_t *answers = self;

    if (in->kind == IN_BOOT) {
        fx_emit_spliced(fx,
                        (struct effect){.kind = FX_APPEND, .dir = DIR_LOG, .name = name, .tag = 1},
                        &(struct spliced){span_text("<>"), &value, 1});
        fx_append_lent(fx, DIR_LOG, name, 7, span_text("next"), 2);
        fx_read(fx, DIR_LOG, name, 0, 100, 3);
    } else if (in->kind == IN_DONE) {
        *answers += 1;
    } else if (in->kind == IN_DATA) {
        fx_halt(fx,
                *answers == 2 && span_is(in->data.span, "<value>next") ? HEARD_ALL : HEARD_OTHER,
                span_text("done"));
    }
}

START_TEST(test_an_append_in_parts_has_one_answer)
{
    static const struct process_ops ops = {
        .name = "gatherer", .make = writer_make, .step = gatherer_step};
    struct live_options options = {.ops = &ops, .log = ignore_log};

    rig_make(&rig, 1, "");
    options.directories[DIR_DATA] = rig.directory;
    options.directories[DIR_LOG] = rig.directory;

    ck_assert_int_eq(live_run(&options), HEARD_ALL);
}
END_TEST

#define PAIR_BYTES 100010u /* a small send and a large one */
#define PAIRS_MAX  100u    /* more than a socket accepts, and than the driver borrows in one step */

static struct {
    char address[32];
    uint8_t buffer[PAIRS_MAX * PAIR_BYTES];
    size_t pairs, steps, lent, sent, received;
} lender;

static void lender_send(struct fx *fx)
{
    for (uint8_t *at = lender.buffer; at < lender.buffer + lender.pairs * PAIR_BYTES;
         at += PAIR_BYTES) {
        for (size_t i = 0; i < PAIR_BYTES; i++) {
            at[i] = (uint8_t)(lender.sent++ % 251);
        }
        fx_send_lent(fx, 1, span_make(at, 10));
        fx_send_lent(fx, 1, span_make(at + 10, PAIR_BYTES - 10));
    }
    lender.lent = lender.pairs * PAIR_BYTES;
    if (--lender.steps == 0) {
        fx_close(fx, 1, false);
    } else {
        fx_tell_queued(fx, 1);
    }
}

/* This must be quick under sanitizers too, since a closed connection lingers for only 3 s. */
static bool lender_expects(struct span bytes)
{
    for (size_t i = 0; i < bytes.len && i < 251; i++) {
        if (bytes.at[i] != (lender.received + i) % 251) {
            return false;
        }
    }
    return bytes.len <= 251 || memcmp(bytes.at, bytes.at + 251, bytes.len - 251) == 0;
}

/* It sends to itself, and overwrites its buffer in the next step. */
static void lender_step(void *self, const struct input *in, struct fx *fx)
{
    (void)self;
    memset(lender.buffer, 0, lender.lent);
    lender.lent = 0;
    if (in->kind == IN_BOOT) {
        fx_listen(fx, 1, span_text(lender.address));
    } else if (in->kind == IN_LISTENING) {
        fx_dial(fx, 1, span_text(lender.address));
    } else if ((in->kind == IN_OPENED && in->opened.conn == 1) || in->kind == IN_DRAINED) {
        lender_send(fx);
    } else if (in->kind == IN_BYTES) {
        ck_assert(lender_expects(in->bytes.span));
        fx->taken = in->bytes.span.len;
        lender.received += fx->taken;
    } else if (in->kind == IN_CLOSED) {
        fx_halt(fx, in->closed.err == ERR_OK ? HEARD_ALL : HEARD_OTHER, span_text("done"));
    }
}

START_TEST(test_lent_sends_arrive_in_order_before_a_close)
{
    static const struct process_ops ops = {
        .name = "lender", .make = writer_make, .step = lender_step};
    struct live_options options = {
        .ops = &ops, .log = ignore_log, .accepted_max = 10, .send_limit_bytes = UINT64_MAX};
    size_t steps = _i % 2 == 0 ? 1 : 2;

    rig_make(&rig, 1, "");
    options.directories[DIR_DATA] = rig.directory;
    options.directories[DIR_LOG] = rig.directory;
    snprintf(lender.address, sizeof lender.address, "127.0.0.1:%d", rig.servers[0].client);
    lender.pairs = _i < 2 ? 1 : PAIRS_MAX;
    lender.steps = steps;
    lender.sent = lender.received = 0;

    ck_assert_int_eq(live_run(&options), HEARD_ALL);
    ck_assert_uint_eq(lender.received, steps * lender.pairs * PAIR_BYTES);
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
    tcase_add_test(tcase, test_an_append_in_parts_has_one_answer);
    tcase_add_loop_test(tcase, test_lent_sends_arrive_in_order_before_a_close, 0, 4);
    suite_add_tcase(suite, tcase);
    return suite;
}
