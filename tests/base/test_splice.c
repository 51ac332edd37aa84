#include "base/prefetch.h"
#include "base/splice.h"

#include <check.h>

#define WHOLE "oneatwothreebcfour"

static struct mem_heap heap;
static struct fx fx;
static struct splice splices[4];
static struct spliced message;

/* The values lie at both ends, and next to each other. */
static void setup(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    fx_init(&fx, &heap.mem);
    splices[0] = (struct splice){0, span_text("one")};
    splices[1] = (struct splice){1, span_text("two")};
    splices[2] = (struct splice){1, span_text("three")};
    splices[3] = (struct splice){3, span_text("four")};
    message = (struct spliced){span_text("abc"), splices, 4};
}

static void teardown(void)
{
    fx_drop(&fx);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

START_TEST(test_a_message_continues_at_any_byte)
{
    for (size_t skip = 0; skip <= strlen(WHOLE); skip++) {
        struct bytes *out = fx_out(&fx);

        spliced_put(&message, skip, out);
        ck_assert(span_is(bytes_span(out), &WHOLE[skip]));
    }
}
END_TEST

START_TEST(test_an_ordinary_driver_gets_one_effect)
{
    fx_emit_spliced(&fx, (struct effect){.kind = FX_SEND, .conn = 7}, &message);

    ck_assert_uint_eq(fx.count, 1);
    ck_assert_uint_eq(fx.list[0].conn, 7);
    ck_assert(span_is(fx.list[0].bytes, WHOLE));
}
END_TEST

START_TEST(test_a_gathering_driver_gets_the_values_in_place)
{
    struct bytes *file = fx_out(&fx);

    fx.gathers = true;
    fx_emit_spliced(&fx, (struct effect){.kind = FX_APPEND, .offset = 100, .tag = 5}, &message);

    for (uint32_t i = 0; i < fx.count; i++) {
        ck_assert_uint_eq(fx.list[i].offset, 100 + file->len);
        ck_assert_uint_eq(fx.list[i].tag, 5);
        bytes_raw(file, fx.list[i].bytes.at, fx.list[i].bytes.len);
    }
    ck_assert(span_is(bytes_span(file), WHOLE));
    ck_assert_ptr_eq(fx.list[3].bytes.at, splices[1].lent.at);
}
END_TEST

static struct span encode(uint8_t value, size_t len)
{
    struct bytes *out = fx_out(&fx);

    bytes_fill(out, value, len);
    return bytes_span(out);
}

START_TEST(test_large_output_is_taken_without_a_copy)
{
    const size_t len = _i == 0 ? 100000 : 2000000;
    struct span taken[3];

    for (uint8_t i = 0; i < 3; i++) {
        struct span encoded = encode(i, len);

        taken[i] = fx_take_out(&fx, encoded);
        ck_assert_ptr_eq(taken[i].at, encoded.at);
        (void)fx_copy(&fx, span_text("a later copy"));
    }
    for (uint8_t i = 0; i < 3; i++) {
        ck_assert(span_equal(taken[i], encode(i, len)));
    }
    fx_clear(&fx);
    ck_assert_uint_lt(heap.mem.used_bytes, 1500000);
}
END_TEST

START_TEST(test_a_mostly_empty_buffer_is_not_taken)
{
    struct span encoded;

    (void)encode(1, 1000000);
    encoded = encode(2, SPLICE_LEAST_BYTES);
    ck_assert_ptr_ne(fx_take_out(&fx, encoded).at, encoded.at);
}
END_TEST

START_TEST(test_a_failed_allocation_sends_nothing)
{
    struct span encoded = encode(1, SPLICE_LEAST_BYTES);

    heap.mem.fail_at = heap.mem.get_count + (uint64_t)_i;
    message.own = fx_take_out(&fx, encoded);
    fx_emit_spliced(&fx, (struct effect){.kind = FX_SEND}, &message);

    ck_assert(fx.failed);
    ck_assert_uint_eq(fx.count, 0);
}
END_TEST

START_TEST(test_a_prefetching_copy_is_exact)
{
    static uint8_t from[PREFETCH_COPY_BYTES + 200], to[sizeof(from)];

    for (size_t i = 0; i < sizeof(from); i++) {
        from[i] = (uint8_t)(i % 251 + 1);
    }
    for (size_t len = PREFETCH_COPY_BYTES - 1; len < PREFETCH_COPY_BYTES + 130; len++) {
        memset(to, 0, sizeof(to));
        prefetch_copy(to + 1, from + 3, len);
        ck_assert(memcmp(to + 1, from + 3, len) == 0);
        ck_assert(to[0] == 0 && to[len + 1] == 0);
    }
}
END_TEST

Suite *suite_splice(void)
{
    Suite *suite = suite_create("splice");
    TCase *tcase = tcase_create("splice");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, test_a_message_continues_at_any_byte);
    tcase_add_test(tcase, test_an_ordinary_driver_gets_one_effect);
    tcase_add_test(tcase, test_a_gathering_driver_gets_the_values_in_place);
    tcase_add_loop_test(tcase, test_large_output_is_taken_without_a_copy, 0, 2);
    tcase_add_test(tcase, test_a_mostly_empty_buffer_is_not_taken);
    tcase_add_loop_test(tcase, test_a_failed_allocation_sends_nothing, 1, 6);
    tcase_add_test(tcase, test_a_prefetching_copy_is_exact);
    suite_add_tcase(suite, tcase);
    return suite;
}
