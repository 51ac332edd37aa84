/* The faults of a `fuzz` line do the same as the lines that the shrinker writes for them. */
#include "base/mem.h"
#include "base/strings.h"
#include "sim/runner/runner.h"
#include "sim/zk/zookeeper.h"

#include <check.h>

#define SEEDS 500u

/* These lines overlap with the random faults, so that the ends of those meet `stop` and `heal`. */
#define WRITTEN                                                         \
    "cluster zookeeper voters=3 tick=100ms\nclient c1\nrun 3s\n"        \
    "every 200ms c1 set / bytes=8\nat 1s start s1\nat 1100ms stop s1\n" \
    "at 1500ms heal\nfinally expect s1 is down\nfinally expect s2 is up\n"
#define QUIET                                                         \
    "cluster zookeeper voters=3 tick=100ms\nclient c1\nrun 4s\n"      \
    "every 200ms c1 set / bytes=8\nnever expect s2 is down from 2s\n" \
    "finally expect c1 is connected\n"
#define RANDOM                                                                 \
    "fuzz crash=1..3 power=50% down=100ms..1500ms cut=0..3 cut-for=100ms..1s " \
    "pause=0..2 pause-for=50ms..1s break=0..3 delay=1ms..5ms skew=50ms"

static const struct {
    const char *written, *whole;
    /* The quiet period starts and resumes processes by their numbers, but its lines start all of
     * them first. That can change the fingerprint. */
    bool same_fingerprint;
} rows[] = {
    {WRITTEN, WRITTEN RANDOM "\n", true},
    {QUIET, QUIET RANDOM " quiet=1s\n", false},
};

struct outcome {
    enum run_result result;
    uint64_t fingerprint;
    uint64_t failed_lines;
};

static struct outcome play(struct span text, uint64_t seed, struct run_unroll *unroll)
{
    static const struct guest *const guests[] = {&zookeeper_guest};
    struct scenario *scenario;
    struct run_report report;
    struct outcome outcome;
    struct run *run;

    ck_assert_int_eq(scenario_parse("test.scn", text, guests, 1, &scenario), ERR_OK);
    run = run_make(scenario);
    run_play(run, &(struct run_options){.seed = seed, .unroll = unroll}, &report);
    outcome = (struct outcome){.result = report.result, .fingerprint = report.fingerprint};
    for (uint32_t i = 0; i < report.verdict_count; i++) {
        outcome.failed_lines |= report.verdicts[i].mark == RUN_FAILED ? 1ull << i : 0;
    }
    run_drop(run);
    scenario_drop(scenario);
    return outcome;
}

START_TEST(unrolled_file_gives_the_same_verdict)
{
    struct mem_heap heap;
    uint32_t passed = 0;

    mem_heap_init(&heap, UINT64_MAX);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct run_unroll unroll;
        struct outcome random;
        struct outcome written;
        struct bytes text;

        bytes_init(&unroll.world, &heap.mem);
        bytes_init(&unroll.knobs, &heap.mem);
        bytes_init(&unroll.faults, &heap.mem);
        bytes_init(&text, &heap.mem);

        random = play(span_text(rows[_i].whole), seed, &unroll);
        bytes_str(&text, rows[_i].written);
        bytes_raw(&text, unroll.knobs.at, unroll.knobs.len);
        bytes_raw(&text, unroll.world.at, unroll.world.len);
        bytes_raw(&text, unroll.faults.at, unroll.faults.len);
        written = play(bytes_span(&text), seed, NULL);

        ck_assert_msg(random.result == written.result &&
                          random.failed_lines == written.failed_lines &&
                          (random.fingerprint == written.fingerprint || !rows[_i].same_fingerprint),
                      "seed %u gives the results %d and %d:\n%.*s", (unsigned)seed,
                      (int)random.result, (int)written.result, (int)text.len, text.at);
        passed += random.result == RUN_GOOD ? 1 : 0;
        bytes_drop(&text);
        bytes_drop(&unroll.faults);
        bytes_drop(&unroll.knobs);
        bytes_drop(&unroll.world);
    }
    ck_assert_uint_gt(passed, SEEDS / 10); /* both verdicts are frequent */
    ck_assert_uint_lt(passed, SEEDS - SEEDS / 10);
}
END_TEST

Suite *suite_unrolled(void);
Suite *suite_unrolled(void)
{
    Suite *suite = suite_create("unrolled");
    TCase *tcase = tcase_create("unrolled");

    tcase_set_timeout(tcase, 600);
    tcase_add_loop_test(tcase, unrolled_file_gives_the_same_verdict, 0,
                        sizeof(rows) / sizeof(rows[0]));
    suite_add_tcase(suite, tcase);
    return suite;
}
