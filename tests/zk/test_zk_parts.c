/* The tables of parts of both generators: each part has random streams of its own. */
#include "sim/search/random/random_part.h"
#include "sim/zk/fuzz/zk_fuzz.h"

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

Suite *suite_zk_parts(void)
{
    Suite *suite = suite_create("zk_parts");
    TCase *tcase = tcase_create("parts");

    tcase_add_loop_test(tcase, parts_share_no_name_and_only_declared_streams, 0, 2);
    tcase_add_test(tcase, variants_and_items_count_as_streams);
    suite_add_tcase(suite, tcase);
    return suite;
}
