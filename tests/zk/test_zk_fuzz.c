/* Each generated world must be a valid, reproducible scenario file that runs to completion. */
#include "sim/finding/shrink/shrink.h"
#include "sim/generate/random/draws.h"
#include "sim/runner/runner.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/zookeeper.h"

#include <check.h>

static const struct guest *const guests[] = {&zookeeper_guest};

struct worlds {
    struct mem_heap heap;
    struct bytes text, again;
};

static void begin(struct worlds *worlds)
{
    mem_heap_init(&worlds->heap, UINT64_MAX);
    bytes_init(&worlds->text, &worlds->heap.mem);
    bytes_init(&worlds->again, &worlds->heap.mem);
}

static void end(struct worlds *worlds)
{
    bytes_drop(&worlds->text);
    bytes_drop(&worlds->again);
}

static struct scenario *parse(struct worlds *worlds, uint64_t seed)
{
    struct scenario *scenario = NULL;
    enum err err = scenario_parse("world", bytes_span(&worlds->text), guests, 1, &scenario);

    ck_assert_ptr_nonnull(scenario);
    ck_assert_msg(scenario->problem_count == 0, "seed %u: line %u: %s", (unsigned)seed,
                  scenario->problems[0].line, scenario->problems[0].text);
    ck_assert_int_eq((int)err, (int)ERR_OK);
    return scenario;
}

static void write_world(const struct world_options *ask, struct bytes *out)
{
    bytes_clear(out);
    zk_fuzz.write(ask, out);
}

START_TEST(every_world_is_a_good_file)
{
    struct worlds worlds;

    begin(&worlds);
    for (uint32_t profile = 0; profile < ZK_FUZZ_PROFILES; profile++) {
        for (uint64_t seed = 1; seed <= 200; seed++) {
            struct world_options ask = {.seed = seed,
                                        .profile = (enum zk_fuzz_profile)profile,
                                        .servers = seed % 3 == 0 ? 3 : 0};

            write_world(&ask, &worlds.text);
            write_world(&ask, &worlds.again);
            ck_assert(span_equal(bytes_span(&worlds.text), bytes_span(&worlds.again)));
            scenario_drop(parse(&worlds, seed));
        }
    }
    end(&worlds);
}
END_TEST

static bool has(struct worlds *worlds, const char *words)
{
    bool found;

    bytes_u8(&worlds->text, 0);
    found = strstr((const char *)worlds->text.at, words) != NULL;
    worlds->text.len--;
    return found;
}

/* Without a purge, a low limit and large writes fill the simulator's memory with snapshots. */
START_TEST(worlds_with_a_snapshot_size_limit_purge)
{
    struct worlds worlds;
    uint32_t count = 0;

    begin(&worlds);
    for (uint64_t seed = 53060001; seed <= 53061000; seed++) {
        write_world(&(struct world_options){.seed = seed, .profile = ZK_FUZZ_ALL}, &worlds.text);
        if (has(&worlds, "snapSizeLimitInKb")) {
            ck_assert_msg(has(&worlds, "autopurge.purgeInterval"), "seed %u", (unsigned)seed);
            count++;
        }
    }
    ck_assert_uint_gt(count, 0);
    end(&worlds);
}
END_TEST

/* Such a client could never reconnect: scenarios/found/watches_exceed_the_request_limit.scn. */
START_TEST(worlds_with_long_watches_keep_the_request_limit)
{
    struct worlds worlds;
    uint32_t count = 0;

    begin(&worlds);
    for (uint64_t seed = 1; seed <= 20000; seed++) {
        write_world(&(struct world_options){.seed = seed, .profile = ZK_FUZZ_ALL}, &worlds.text);
        if (has(&worlds, "-long-name-long-name")) {
            ck_assert_msg(!has(&worlds, "jute.maxbuffer"), "seed %u", (unsigned)seed);
            count++;
        }
    }
    ck_assert_uint_gt(count, 50);
    end(&worlds);
}
END_TEST

START_TEST(profiles_have_their_faults_and_no_others)
{
    static const struct {
        enum zk_fuzz_profile profile;
        const char *some, *never;
    } rows[] = {
        {ZK_FUZZ_QUIET, "every ", "crash "},
        {ZK_FUZZ_QUIET, "every ", "partition "},
        {ZK_FUZZ_QUIET, " times=", "deaf "},
        {ZK_FUZZ_QUIET, "\\nterrarium.max", "slow "},
        {ZK_FUZZ_QUIET, "auth digest", "break "},
        {ZK_FUZZ_RECONFIG, "members=", "pause "},
        {ZK_FUZZ_NETWORK, "partition ", "crash "},
        {ZK_FUZZ_NETWORK, "delay ", "eio "},
        {ZK_FUZZ_CRASH, "crash all", "partition "},
        {ZK_FUZZ_CRASH, "pause ", "jump "},
        {ZK_FUZZ_DISK, "eio ", "jump "},
        {ZK_FUZZ_DISK, "slow ", "cut "},
        {ZK_FUZZ_CLOCK, "jump ", "crash "},
        {ZK_FUZZ_CLOCK, "drift ", "full "},
        {ZK_FUZZ_DAMAGE, "blank s", "power"},
        {ZK_FUZZ_DAMAGE, "shorten s", "expendable"},
        {ZK_FUZZ_ALL, "localSessionsEnabled=true", NULL},
        {ZK_FUZZ_ALL, "deaf c", NULL},
        {ZK_FUZZ_ALL, "on any notes waits", NULL},
        {ZK_FUZZ_QUIET, " socket=", "eio "},
        {ZK_FUZZ_DISK, " nth=", "starve "},
        {ZK_FUZZ_ALL, " times=", NULL},
        {ZK_FUZZ_ALL, "expect stored", NULL},
        {ZK_FUZZ_ALL, "jump ", NULL},
        {ZK_FUZZ_ALL, "on any syncs", NULL},
        {ZK_FUZZ_ALL, " login=", NULL},
        {ZK_FUZZ_CRASH, "crash ", " users="},
        {ZK_FUZZ_SASL, "sessionRequireClientSASLAuth", NULL},
        {ZK_FUZZ_SATURATED, "terrarium.flightBytes", "wipe "},
        {ZK_FUZZ_SATURATED, "hold {s", "reconfig "},
        {ZK_FUZZ_WIPE, " left=empty", "forgive "},
    };
    struct worlds worlds;

    begin(&worlds);
    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        bool some = false;

        for (uint64_t seed = 1; seed <= (some ? 300 : 5000); seed++) {
            struct world_options ask = {.seed = seed, .profile = rows[row].profile};

            write_world(&ask, &worlds.text);
            some = some || has(&worlds, rows[row].some);
            ck_assert_msg(rows[row].never == NULL || !has(&worlds, rows[row].never),
                          "row %u, seed %u has %s", (unsigned)row, (unsigned)seed, rows[row].never);
        }
        ck_assert_msg(some, "row %u: no seed has %s", (unsigned)row, rows[row].some);
    }
    end(&worlds);
}
END_TEST

static kind_set bit_of(const char *kind)
{
    uint32_t bit = 0;

    while (strcmp(zk_fuzz.kinds[bit], kind) != 0) {
        bit++;
        ck_assert_ptr_nonnull(zk_fuzz.kinds[bit]);
    }
    return kind_set_of(bit);
}

/* The number of lines of `again` that are not in `text`. */
static uint32_t new_lines(struct worlds *worlds)
{
    uint32_t count = 0;
    char *line;

    bytes_u8(&worlds->text, 0);
    bytes_u8(&worlds->again, 0);
    for (line = strtok((char *)worlds->again.at, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        count += strstr((const char *)worlds->text.at, line) == NULL;
    }
    return count;
}

/* Faults that are left out are gone, and nothing else has changed except the fuzz line. */
START_TEST(kinds_can_be_left_out)
{
    static const struct {
        const char *kind, *words;
    } rows[] = {{"cut", "partition "}, {"eio", "eio "}, {"jump", "jump "}};
    struct worlds worlds;

    begin(&worlds);
    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        for (uint64_t seed = 1; seed <= 100; seed++) {
            struct world_options ask = {.seed = seed, .profile = ZK_FUZZ_ALL};

            ask.omit = bit_of(rows[row].kind);
            ck_assert((zk_fuzz.kinds_of(&ask) & ask.omit) == 0);
            write_world(&ask, &worlds.text);
            ck_assert(!has(&worlds, rows[row].words));
            ask.omit = 0;
            write_world(&ask, &worlds.text);
            ask.omit = bit_of(rows[row].kind);
            write_world(&ask, &worlds.again);
            ck_assert_uint_le(new_lines(&worlds), 1);
        }
    }
    end(&worlds);
}
END_TEST

/* Each of these pairs could lose committed data, and the checks would blame the servers. */
START_TEST(kinds_that_conflict_never_meet)
{
    static const char *const pairs[][2] = {
        {"power", "lie-fsync"}, {"tear", "fail-fsync"}, {"reconfig", "old-disk"},
        {"reconfig", "damage"}, {"alone", "old-disk"},  {"decay", "tear"},
        {"decay", "full"},      {"decay", "alone"},     {"rare-load", "pressure"}};
    kind_set seen = 0;

    for (uint64_t seed = 1; seed <= 20000; seed++) {
        const kind_set kinds =
            zk_fuzz.kinds_of(&(struct world_options){.seed = seed, .profile = ZK_FUZZ_ALL});

        for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
            const kind_set both = bit_of(pairs[i][0]) | bit_of(pairs[i][1]);

            ck_assert_msg((kinds & both) != both, "seed %u has %s and %s", (unsigned)seed,
                          pairs[i][0], pairs[i][1]);
        }
        ck_assert((kinds & bit_of("tear")) == 0 || (kinds & bit_of("power")) != 0);
        ck_assert((kinds & bit_of("damage")) == 0 || (kinds & bit_of("wipe")) != 0);
        seen |= kinds;
    }
    for (size_t i = 0; i < 2 * sizeof(pairs) / sizeof(pairs[0]); i++) {
        ck_assert((seen & bit_of(pairs[i / 2][i % 2])) != 0);
    }
}
END_TEST

/* A link without a limit would keep its faults, and hold up all later chains. */
START_TEST(chains_wait_for_events_with_a_limit)
{
    struct worlds worlds;
    uint32_t links = 0;

    begin(&worlds);
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct world_options ask = {.seed = seed, .profile = ZK_FUZZ_ALL, .omit = bit_of("sudden")};
        struct scenario *scenario;

        if ((zk_fuzz.kinds_of(&ask) & bit_of("chain")) == 0) {
            continue;
        }
        write_world(&ask, &worlds.text);
        scenario = parse(&worlds, seed);
        for (const struct scn_line *line = scenario->lines; !line->ending; line++) {
            ck_assert(line + 1 < scenario->lines + scenario->line_count);
            ck_assert(line->kind != SCN_WHEN || line->optional);
            ck_assert(line->kind != SCN_ON || line->pattern->within_us > 0);
            links += line->kind == SCN_ON ? 1 : 0;
        }
        scenario_drop(scenario);
        ask.omit |= bit_of("chain");
        write_world(&ask, &worlds.text);
        ck_assert(!has(&worlds, "at end by"));
    }
    ck_assert_uint_gt(links, 500);
    end(&worlds);
}
END_TEST

/* A deadline that follows progress would accept an outage that grows with a backlog. */
START_TEST(sudden_endings_have_fixed_deadlines)
{
    struct worlds worlds;
    uint32_t counts[2] = {0};

    begin(&worlds);
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        struct world_options ask = {.seed = seed, .profile = ZK_FUZZ_ALL};
        const kind_set kinds = zk_fuzz.kinds_of(&ask);

        if ((kinds & bit_of("sudden")) == 0) {
            continue;
        }
        counts[(kinds & bit_of("saturated")) != 0]++;
        write_world(&ask, &worlds.text);
        ck_assert_msg(has(&worlds, "expect value / \"served\""), "seed %u", (unsigned)seed);
        ck_assert_msg(!has(&worlds, "of progress"), "seed %u", (unsigned)seed);
        ask.omit = bit_of("sudden");
        write_world(&ask, &worlds.text);
        ck_assert_msg(!has(&worlds, "\"served\""), "seed %u", (unsigned)seed);
    }
    ck_assert_uint_gt(counts[0], 30);
    ck_assert_uint_gt(counts[1], 100);
    end(&worlds);
}
END_TEST

/* Each probe has its own name, and counts what a world reaches. */
START_TEST(probes_have_names_and_are_reached)
{
    struct worlds worlds;
    struct run_options options = {.seed = 3};
    struct run_report report;
    struct scenario *scenario;
    struct run *run;
    char names[1000][100];
    uint32_t expected = 0;

    ck_assert_uint_ge(zookeeper_guest.probe_count, 150);
    ck_assert_uint_lt(zookeeper_guest.probe_count, 1000);
    begin(&worlds);
    draws_put(&worlds.text, "cluster zookeeper voters=3\nclient c1\nat 1s c1 create /a\nrun 2s\n");
    scenario = parse(&worlds, options.seed);
    run = run_make(scenario);
    run_play(run, &options, &report);
    for (uint32_t i = 0; i < zookeeper_guest.probe_count; i++) {
        struct text name;

        text_init(&name, names[i], sizeof(names[i]));
        (void)zookeeper_guest.probe(i, &name);
        for (uint32_t j = 0; j < i; j++) {
            ck_assert_str_ne(names[i], names[j]);
        }
        if (strcmp(names[i], "create done") == 0 || strcmp(names[i], "note established") == 0) {
            ck_assert_uint_gt(report.reached[i], 0);
            expected++;
        }
        if (strcmp(names[i], "leading + crash") == 0) {
            ck_assert_uint_eq(report.reached[i], 0);
            expected++;
        }
    }
    ck_assert_uint_eq(expected, 3);
    run_drop(run);
    scenario_drop(scenario);
    end(&worlds);
}
END_TEST

START_TEST(worlds_hold)
{
    struct worlds worlds;

    begin(&worlds);
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world_options ask = {
            .seed = seed, .profile = ZK_FUZZ_ALL, .servers = 3, .guest = &zookeeper_guest};
        struct run_options options = {.seed = seed};
        struct run_report report;
        struct scenario *scenario;
        struct run *run;

        random_write(&ask, &worlds.text);
        scenario = parse(&worlds, seed);
        run = run_make(scenario);
        ck_assert_ptr_nonnull(run);
        run_play(run, &options, &report);
        ck_assert_msg(report.result == RUN_GOOD, "seed %u: result %d", (unsigned)seed,
                      (int)report.result);
        ck_assert_uint_gt(report.counts.events, 100); /* some worlds have only an election */
        run_drop(run);
        scenario_drop(scenario);
    }
    end(&worlds);
}
END_TEST

Suite *suite_zk_fuzz(void);
Suite *suite_zk_fuzz(void)
{
    Suite *suite = suite_create("zk_fuzz");
    TCase *tcase = tcase_create("zk_fuzz");

    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, every_world_is_a_good_file);
    tcase_add_test(tcase, worlds_with_a_snapshot_size_limit_purge);
    tcase_add_test(tcase, worlds_with_long_watches_keep_the_request_limit);
    tcase_add_test(tcase, profiles_have_their_faults_and_no_others);
    tcase_add_test(tcase, kinds_can_be_left_out);
    tcase_add_test(tcase, kinds_that_conflict_never_meet);
    tcase_add_test(tcase, chains_wait_for_events_with_a_limit);
    tcase_add_test(tcase, sudden_endings_have_fixed_deadlines);
    tcase_add_test(tcase, probes_have_names_and_are_reached);
    tcase_add_test(tcase, worlds_hold);
    suite_add_tcase(suite, tcase);
    return suite;
}
