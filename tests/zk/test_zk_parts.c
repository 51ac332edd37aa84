/* The tables of parts of both generators: each part has random streams of its own, and is
 * independent of the others. */
#include "base/array.h"
#include "sim/help_pulse.h"
#include "sim/search/random/random_part.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/zookeeper.h"

#include <check.h>
#include <string.h>

static const struct random_maker *const makers[] = {&zk_fuzz, &random_any};

static bool has_variant_at(const struct random_part *part, uint64_t stream)
{
    return stream >= part->stream && random_part_has_variant(part, stream - part->stream);
}

static bool has_stream(const struct random_part *part, uint64_t stream)
{
    const uint64_t item = stream & RANDOM_ITEMS_MAX;

    return has_variant_at(part, stream) ||
           (item >= 1 && item <= part->items && has_variant_at(part, stream >> RANDOM_ITEM_BITS));
}

static bool overlap(const struct random_part *one, const struct random_part *other)
{
    bool found = false;

    for (uint64_t variant = 0; variant < 64 || variant < one->variants; variant++) {
        const uint64_t stream = one->stream + variant;

        for (uint64_t item = 0; random_part_has_variant(one, variant) && item <= one->items;
             item++) {
            found |= has_stream(other, item == 0 ? stream : stream << RANDOM_ITEM_BITS | item);
        }
    }
    return found && one->fixed == other->fixed;
}

static bool names_as_sharing(const struct random_part *one, const struct random_part *other)
{
    return one->shares != NULL && strcmp(one->shares, other->name) == 0;
}

START_TEST(parts_share_no_name_and_only_declared_streams)
{
    const struct random_maker *maker = makers[_i];

    for (uint32_t i = 0; i < maker->part_count; i++) {
        const struct random_part *one = &maker->parts[i];

        ck_assert_uint_le(one->items, RANDOM_ITEMS_MAX);
        for (const struct random_part *other = maker->parts; other < one; other++) {
            const bool declared = names_as_sharing(one, other) || names_as_sharing(other, one);

            ck_assert_str_ne(one->name, other->name);
            ck_assert_msg(overlap(one, other) == declared, "%s and %s %s", one->name, other->name,
                          declared ? "share no stream" : "share a stream");
        }
    }
}
END_TEST

START_TEST(variants_and_items_count_as_streams)
{
    const struct random_part part = {.stream = 100, .per_kind = 0x5, .items = 3};

    ck_assert(overlap(&part, &(struct random_part){.stream = 102}));
    ck_assert(overlap(&part, &(struct random_part){.stream = 98, .variants = 3}));
    ck_assert(overlap(&part, &(struct random_part){.stream = 102 << 8 | 3}));
    ck_assert(overlap(&(struct random_part){.stream = 102 << 8 | 3}, &part));
    ck_assert(!overlap(&part, &(struct random_part){.stream = 101}));
    ck_assert(!overlap(&part, &(struct random_part){.stream = 102 << 8 | 4}));
}
END_TEST

/* ---- pairs ---- */

#define SEEDS    4000u
#define FEATURES 128u /* the kinds of faults, and then the sections */

struct pairs {
    uint32_t worlds[FEATURES][FEATURES];
};

static void count_world(struct pairs *pairs, uint64_t kinds, uint64_t sections)
{
    uint32_t present[FEATURES];
    uint32_t count = 0;

    for (uint32_t i = 0; i < FEATURES; i++) {
        if (((i < 64 ? kinds : sections) >> i % 64 & 1) != 0) {
            present[count++] = i;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j <= i; j++) {
            pairs->worlds[present[i]][present[j]]++;
        }
    }
}

static void count_pairs(struct random_ask ask, bool apart, struct pairs *pairs)
{
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    memset(pairs, 0, sizeof(*pairs));
    for (ask.seed = 1; ask.seed <= SEEDS; ask.seed++) {
        struct random_part_audit audit = {.apart = apart};
        const struct draws_script script = {.base = ask.seed, .audit = &audit};

        ask.script = &script;
        random_write(&ask, &text);
        count_world(pairs, random_maker_of(ask.guest)->kinds_of(&ask), audit.written);
    }
    bytes_drop(&text);
}

static const char *name_of(const struct random_maker *maker, uint32_t feature)
{
    return feature < 64 ? maker->kinds[feature] : maker->parts[feature - 64].name;
}

static const char *const profiles[] = {"all", "byzantine"};

/* Parts need and exclude each other, so the product of their frequencies predicts nothing. The
 * reference is the same generator with streams that are certain to be unrelated. */
START_TEST(pairs_occur_as_often_as_chance_predicts)
{
    static const char *const lines[] = {"cluster pulse servers=[4..5]", "client c1", NULL};
    static struct pairs found;
    static struct pairs expected;
    struct guest guest = pulse_guest;
    struct random_ask ask = {.guest = _i % 2 == 0 ? &zookeeper_guest : &guest};
    const struct random_maker *maker = makers[_i % 2];
    uint32_t frequent = 0;

    guest.worlds = lines;
    while (strcmp(maker->profiles[ask.profile], profiles[_i / 2]) != 0) {
        ask.profile++;
    }

    count_pairs(ask, false, &found);
    count_pairs(ask, true, &expected);

    for (uint32_t i = 0; i < FEATURES; i++) {
        for (uint32_t j = 0; j <= i; j++) {
            const int64_t one = found.worlds[i][j];
            const int64_t other = expected.worlds[i][j];

            /* The variance of the difference is below the sum, so this allows for 4.5 sigma. */
            if ((one - other) * (one - other) > 20 * (one + other)) {
                ck_abort_msg("%d worlds have %s and %s, instead of about %d", (int)one,
                             name_of(maker, i), name_of(maker, j), (int)other);
            }
            frequent += i >= 64 && other >= 100 ? 1 : 0;
        }
    }
    ck_assert_uint_gt(frequent, 50);
}
END_TEST

Suite *suite_zk_parts(void)
{
    Suite *suite = suite_create("zk_parts");
    TCase *tcase = tcase_create("parts");

    tcase_add_loop_test(tcase, parts_share_no_name_and_only_declared_streams, 0,
                        ARRAY_COUNT(makers));
    tcase_add_test(tcase, variants_and_items_count_as_streams);
    tcase_add_loop_test(tcase, pairs_occur_as_often_as_chance_predicts, 0,
                        ARRAY_COUNT(makers) * ARRAY_COUNT(profiles));
    suite_add_tcase(suite, tcase);
    return suite;
}
