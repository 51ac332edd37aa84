/* The tables of parts of both generators: each part has random streams of its own, and is
 * independent of the others. */
#include "base/array.h"
#include "sim/generate/random/random_part.h"
#include "sim/help_pulse.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/zookeeper.h"

#include <check.h>
#include <signal.h>
#include <string.h>

static const struct random_generator *const generators[] = {&zk_fuzz, &random_any};

static uint64_t stream_of(const struct random_part *parts, uint32_t part, uint64_t variant,
                          uint64_t item)
{
    struct draws draws = {.parts = parts};

    random_part_enter_item(&draws, part, variant, item);
    return draws.stream;
}

START_TEST(a_stream_depends_on_the_name_and_not_on_the_row)
{
    const struct random_part before[] = {{.name = "storm"}, {.name = "wave"}};
    const struct random_part after[] = {{.name = "new"}, {.name = "wave"}, {.name = "storm"}};

    ck_assert_uint_eq(stream_of(before, 0, 0, 0), stream_of(after, 2, 0, 0));
    ck_assert_uint_ne(stream_of(before, 0, 0, 0), stream_of(after, 0, 0, 0));
    ck_assert_uint_eq(stream_of(before, 1, 0, 0), stream_of(after, 1, 0, 0));
}
END_TEST

START_TEST(each_variant_and_item_has_a_stream_of_its_own)
{
    const struct random_part parts[] = {{.name = "a", .variants = 300, .items = RANDOM_ITEMS_MAX}};
    uint64_t last = 0;

    for (uint64_t variant = 0; variant < parts[0].variants; variant++) {
        for (uint64_t item = 0; item <= parts[0].items; item++) {
            const uint64_t stream = stream_of(parts, 0, variant, item);

            if (stream <= last) {
                ck_abort_msg("item %d of variant %d", (int)item, (int)variant);
            }
            last = stream;
        }
    }
}
END_TEST

START_TEST(two_parts_with_one_name_abort)
{
    const struct random_part parts[] = {{.name = "storm"}, {.name = "wave"}, {.name = "storm"}};

    random_part_ensure_unique(parts, ARRAY_COUNT(parts));
}
END_TEST

/* ---- pairs ---- */

#define SEEDS    4000u
#define FEATURES (KINDS_MAX + 64) /* the kinds of faults, and then the sections */

struct pairs {
    uint32_t worlds[FEATURES][FEATURES];
};

static void count_world(struct pairs *pairs, kind_set kinds, uint64_t sections)
{
    uint32_t present[FEATURES];
    uint32_t count = 0;

    for (uint32_t i = 0; i < FEATURES; i++) {
        if (kind_set_has(i < KINDS_MAX ? kinds : sections, i % KINDS_MAX)) {
            present[count++] = i;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j <= i; j++) {
            pairs->worlds[present[i]][present[j]]++;
        }
    }
}

struct sample {
    uint64_t first_seed;
    uint64_t last_seed;
};

static void count_pairs(struct world_options ask, enum random_part_streams streams,
                        struct sample sample, struct pairs *pairs)
{
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    memset(pairs, 0, sizeof(*pairs));
    for (ask.seed = sample.first_seed; ask.seed <= sample.last_seed; ask.seed++) {
        struct random_part_audit audit = {.streams = streams};

        ask.audit = &audit;
        random_write(&ask, &text);
        count_world(pairs, random_generator_of(ask.guest)->kinds_of(&ask), audit.written);
    }
    bytes_drop(&text);
}

static const char *name_of(const struct random_generator *generator, uint32_t feature)
{
    return feature < KINDS_MAX ? generator->kinds[feature]
                               : generator->parts[feature - KINDS_MAX].name;
}

static const char *const profiles[] = {"all", "byzantine"};

static struct world_options ask_of(int index)
{
    static const char *const lines[] = {"cluster pulse servers=[4..5]", "client c1", NULL};
    static struct guest guest;
    struct world_options ask = {.guest = index % 2 == 0 ? &zookeeper_guest : &guest};

    guest = pulse_guest;
    guest.worlds = lines;
    while (strcmp(generators[index % 2]->profiles[ask.profile], profiles[index / 2]) != 0) {
        ask.profile++;
    }
    return ask;
}

/* The variance of the difference is below the sum, so this allows for 4.5 sigma. */
static bool differ(int64_t one, int64_t other)
{
    return (one - other) * (one - other) > 20 * (one + other);
}

/* Among thousands of pairs, one may differ by chance. A bias also shows in a larger sample of other
 * worlds, and more clearly. */
static void confirm_chance(int index, uint32_t one, uint32_t other)
{
    static struct pairs found;
    static struct pairs expected;
    const struct random_generator *generator = generators[index % 2];
    const struct sample sample = {SEEDS + 1, 3 * SEEDS};

    count_pairs(ask_of(index), STREAMS_BY_NAME, sample, &found);
    count_pairs(ask_of(index), STREAMS_BY_ROW, sample, &expected);
    if (differ(found.worlds[one][other], expected.worlds[one][other])) {
        ck_abort_msg("%u worlds have %s and %s, instead of about %u", found.worlds[one][other],
                     name_of(generator, one), name_of(generator, other),
                     expected.worlds[one][other]);
    }
}

/* Parts need and exclude each other, so the product of their frequencies predicts nothing. The
 * reference is the same generator with streams that are certain to be unrelated. */
START_TEST(pairs_occur_as_often_as_chance_predicts)
{
    static struct pairs found;
    static struct pairs expected;
    static struct pairs planted;
    const struct sample sample = {1, SEEDS};
    uint32_t frequent = 0;
    uint32_t noticed = 0;

    count_pairs(ask_of(_i), STREAMS_BY_NAME, sample, &found);
    count_pairs(ask_of(_i), STREAMS_BY_ROW, sample, &expected);
    count_pairs(ask_of(_i), STREAMS_SHARED, sample, &planted);

    for (uint32_t i = 0; i < FEATURES; i++) {
        for (uint32_t j = 0; j <= i; j++) {
            if (differ(found.worlds[i][j], expected.worlds[i][j])) {
                confirm_chance(_i, i, j);
            }
            frequent += i >= KINDS_MAX && expected.worlds[i][j] >= 100 ? 1 : 0;
            noticed += differ(planted.worlds[i][j], expected.worlds[i][j]) ? 1 : 0;
        }
    }
    ck_assert_uint_gt(frequent, 50);
    ck_assert_uint_gt(noticed, 0);
}
END_TEST

Suite *suite_zk_parts(void)
{
    Suite *suite = suite_create("zk_parts");
    TCase *tcase = tcase_create("parts");

    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, a_stream_depends_on_the_name_and_not_on_the_row);
    tcase_add_test(tcase, each_variant_and_item_has_a_stream_of_its_own);
    tcase_add_test_raise_signal(tcase, two_parts_with_one_name_abort, SIGABRT);
    tcase_add_loop_test(tcase, pairs_occur_as_often_as_chance_predicts, 0,
                        ARRAY_COUNT(generators) * ARRAY_COUNT(profiles));
    suite_add_tcase(suite, tcase);
    return suite;
}
