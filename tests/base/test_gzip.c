#include "base/codec/gzip.h"

#include "base/minmax.h"
#include "base/rand.h"

#include <check.h>
#include <stdlib.h>

#define PLAIN_BYTES 300000u

static struct mem_heap heap;
static struct bytes packed;
static uint8_t plain[PLAIN_BYTES];
static uint8_t back[PLAIN_BYTES + 1];

static void setup(void)
{
    struct rand rand;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&packed, &heap.mem);
    rand_init(&rand, 1);
    for (size_t i = 0; i < PLAIN_BYTES; i++) { /* partly repetitive */
        plain[i] = (i / 1000) % 2 == 0 ? (uint8_t)rand_below(&rand, 256) : (uint8_t)(i % 7);
    }
}

static void teardown(void)
{
    bytes_drop(&packed);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static void pack(struct span text, size_t piece)
{
    struct gzip *gzip = gzip_make(&heap.mem);

    ck_assert_ptr_nonnull(gzip);
    for (size_t at = 0; at < text.len; at += piece) {
        size_t len = MIN(text.len - at, piece);

        ck_assert_int_eq(gzip_put(gzip, span_make(text.at + at, len), false, &packed), ERR_OK);
    }
    ck_assert_int_eq(gzip_put(gzip, span_make("", 0), true, &packed), ERR_OK);
    gzip_drop(gzip);
}

/* Decompress into `back`; returns the number of bytes. */
static size_t unpack(struct span input, size_t piece, size_t capacity, bool *whole)
{
    struct gunzip *gunzip = gunzip_make(&heap.mem);
    size_t total = 0;

    ck_assert_ptr_nonnull(gunzip);
    for (size_t at = 0; at < input.len; at += piece) {
        struct span rest = span_make(input.at + at, MIN(input.len - at, piece));
        size_t len;

        do {
            size_t size = MIN(sizeof(back) - total, capacity);
            ck_assert_int_eq(gunzip_next(gunzip, &rest, back + total, size, &len), ERR_OK);
            total += len;
        } while (len == capacity);
        ck_assert_uint_eq(rest.len, 0);
    }
    *whole = gunzip_is_whole(gunzip);
    gunzip_drop(gunzip);
    return total;
}

static enum err unpack_err(struct span input)
{
    struct gunzip *gunzip = gunzip_make(&heap.mem);
    enum err err;
    size_t len;

    err = gunzip_next(gunzip, &input, back, sizeof(back), &len);
    gunzip_drop(gunzip);
    return err;
}

START_TEST(test_pieces_of_any_size_come_back)
{
    static const size_t sizes[] = {1, 7, 4096, 65536, PLAIN_BYTES};
    size_t piece = sizes[_i];
    bool whole;

    pack(span_make(plain, PLAIN_BYTES), MAX(piece, 7));
    ck_assert_uint_lt(packed.len, PLAIN_BYTES);

    ck_assert_uint_eq(unpack(bytes_span(&packed), piece, 8192, &whole), PLAIN_BYTES);

    ck_assert(whole);
    ck_assert_int_eq(memcmp(plain, back, PLAIN_BYTES), 0);
}
END_TEST

START_TEST(test_nothing_comes_back_as_nothing)
{
    bool whole;

    pack(span_make("", 0), 1);

    ck_assert_uint_eq(unpack(bytes_span(&packed), 100, 100, &whole), 0);
    ck_assert(whole);
}
END_TEST

START_TEST(test_what_is_cut_short_is_not_whole)
{
    bool whole;

    pack(span_make(plain, 5000), 5000);
    for (size_t len = 0; len < packed.len; len++) {
        unpack(span_make(packed.at, len), 1000, 8192, &whole);
        ck_assert(!whole);
    }
}
END_TEST

START_TEST(test_streams_behind_each_other_are_one)
{
    bool whole;

    pack(span_make(plain, 1000), 1000);
    pack(span_make(plain + 1000, 1000), 1000);

    ck_assert_uint_eq(unpack(bytes_span(&packed), 333, 8192, &whole), 2000);
    ck_assert(whole);
    ck_assert_int_eq(memcmp(plain, back, 2000), 0);
}
END_TEST

START_TEST(test_a_flipped_bit_is_found)
{
    pack(span_make(plain, 20000), 20000);
    for (size_t at = 10; at < packed.len; at += 97) {
        packed.at[at] ^= 4;
        ck_assert_msg(unpack_err(bytes_span(&packed)) != ERR_OK, "byte %zu", at);
        packed.at[at] ^= 4;
    }
    ck_assert_int_eq(unpack_err(span_make("not gzip at all", 15)), ERR_FORMAT);
}
END_TEST

START_TEST(test_a_wrong_sum_is_named)
{
    pack(span_make(plain, 20000), 20000);
    packed.at[packed.len - 8] ^= 1;

    ck_assert_int_eq(unpack_err(bytes_span(&packed)), ERR_CHECKSUM);
}
END_TEST

START_TEST(test_a_lack_of_memory_is_told)
{
    heap.mem.limit_bytes = 1000;

    ck_assert_ptr_null(gzip_make(&heap.mem));
    ck_assert_ptr_null(gunzip_make(&heap.mem));
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}
END_TEST

Suite *suite_gzip(void)
{
    Suite *suite = suite_create("gzip");
    TCase *tests = tcase_create("streams");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_loop_test(tests, test_pieces_of_any_size_come_back, 0, 5);
    tcase_add_test(tests, test_nothing_comes_back_as_nothing);
    tcase_add_test(tests, test_what_is_cut_short_is_not_whole);
    tcase_add_test(tests, test_streams_behind_each_other_are_one);
    tcase_add_test(tests, test_a_flipped_bit_is_found);
    tcase_add_test(tests, test_a_wrong_sum_is_named);
    tcase_add_test(tests, test_a_lack_of_memory_is_told);
    suite_add_tcase(suite, tests);
    return suite;
}
