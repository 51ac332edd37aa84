#include "base/witness.h"

#include <check.h>

static struct mem_heap heap;
static struct bytes wire;

static void setup(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&wire, &heap.mem);
}

static void teardown(void)
{
    bytes_drop(&wire);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static const struct file_view files[2] = {
    {.dir = DIR_LOG,
     .whole = true,
     .name = {.at = (const uint8_t *)"log.1", .len = 5},
     .size = 3,
     .wall_ms = -7,
     .bytes = {.at = (const uint8_t *)"abc", .len = 3}},
    {.dir = DIR_CONF, .name = {.at = (const uint8_t *)"x", .len = 1}, .size = 1u << 20}};

/* One input of each kind, all fields set. */
static const struct input inputs[] = {
    {.kind = IN_BOOT, .mono_us = 1, .wall_ms = -2, .boot = {files, 2, 99}},
    {.kind = IN_WAKE, .mono_us = 3},
    {.kind = IN_LISTENING, .listening = {7, ERR_REFUSED, false}},
    {.kind = IN_OPENED,
     .opened = {8, 9, {(const uint8_t *)"a:1", 3}, {(const uint8_t *)"b", 1}, {0}}},
    {.kind = IN_DRAINED, .drained = {10, 1ull << 33, 1ull << 34, true, true, true}},
    {.kind = IN_BYTES, .bytes = {11, {(const uint8_t *)"data", 4}}},
    {.kind = IN_CLOSED, .closed = {12, ERR_IO}},
    {.kind = IN_POST, .post = {13, {(const uint8_t *)"post", 4}}},
    {.kind = IN_DONE, .done = {1ull << 40, ERR_NO_SPACE, 1500}},
    {.kind = IN_DATA, .data = {14, ERR_MISSING, {(const uint8_t *)"read", 4}}},
    {.kind = IN_ASK, .ask = {15, {(const uint8_t *)"ask", 3}}},
};

static struct span content(void)
{
    return bytes_tail(&wire, WITNESS_LENGTH_BYTES);
}

START_TEST(test_an_input_comes_back_as_it_was)
{
    for (uint32_t i = 0; i < sizeof inputs / sizeof inputs[0]; i++) {
        struct witness_message message;
        struct bytes again;

        bytes_clear(&wire);
        bytes_init(&again, &heap.mem);
        witness_write_step(&wire, &inputs[i]);

        ck_assert_int_eq(witness_read(content(), &heap.mem, &message), ERR_OK);

        ck_assert(message.word == WITNESS_STEP);
        ck_assert(message.in.kind == inputs[i].kind);
        witness_write_step(&again, &message.in);
        ck_assert(span_equal(bytes_span(&again), bytes_span(&wire)));
        witness_drop(&message, &heap.mem);
        bytes_drop(&again);
    }
}
END_TEST

START_TEST(test_files_of_a_boot_come_back)
{
    struct witness_message message;

    witness_write_step(&wire, &inputs[0]);
    ck_assert_int_eq(witness_read(content(), &heap.mem, &message), ERR_OK);

    ck_assert_uint_eq(message.in.boot.count, 2);
    ck_assert_uint_eq(message.in.boot.seed, 99);
    ck_assert(span_is(message.in.boot.files[0].name, "log.1"));
    ck_assert(span_is(message.in.boot.files[0].bytes, "abc"));
    ck_assert(message.in.boot.files[0].wall_ms == -7);
    ck_assert(message.in.boot.files[1].dir == DIR_CONF && !message.in.boot.files[1].whole);
    witness_drop(&message, &heap.mem);
}
END_TEST

START_TEST(test_a_message_that_is_cut_short_is_refused)
{
    for (uint32_t i = 0; i < sizeof inputs / sizeof inputs[0]; i++) {
        struct witness_message message;

        bytes_clear(&wire);
        witness_write_step(&wire, &inputs[i]);
        for (size_t len = 0; len < content().len; len++) {
            ck_assert(witness_read(span_make(content().at, len), &heap.mem, &message) != ERR_OK);
        }
    }
}
END_TEST

START_TEST(test_a_configuration_and_a_verdict_come_back)
{
    const struct witness_verdict said = {1, 2, 3, true, 1ull << 63};
    struct witness_message message;
    struct witness_verdict heard;

    witness_write_made(&wire, span_text("tickTime=2000\n"));
    ck_assert_int_eq(witness_read(content(), &heap.mem, &message), ERR_OK);
    ck_assert(message.word == WITNESS_MADE && span_is(message.config, "tickTime=2000\n"));

    bytes_clear(&wire);
    witness_write_verdict(&wire, &said);
    ck_assert_uint_eq(wire.len, WITNESS_VERDICT_BYTES);
    ck_assert_int_eq(witness_read_verdict(bytes_span(&wire), &heard), ERR_OK);
    ck_assert(heard.given == 1 && heard.effects == 2 && heard.part == 3 && heard.last);
    ck_assert(heard.sum == 1ull << 63);
}
END_TEST

START_TEST(test_the_sum_tells_effects_apart)
{
    struct fx fx;
    uint64_t sum;

    fx_init(&fx, &heap.mem);
    fx_clear(&fx);
    fx_send(&fx, 1, span_text("a"));
    sum = witness_sum(&fx);

    fx_clear(&fx);
    fx_send(&fx, 1, span_text("b"));
    ck_assert(witness_sum(&fx) != sum);
    fx_clear(&fx);
    fx_send(&fx, 1, span_text("a"));
    ck_assert(witness_sum(&fx) == sum);
    fx_wake(&fx, 5);
    ck_assert(witness_sum(&fx) != sum);
    fx_drop(&fx);
}
END_TEST

Suite *suite_witness(void)
{
    Suite *suite = suite_create("witness");
    TCase *cases = tcase_create("witness");

    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_add_test(cases, test_an_input_comes_back_as_it_was);
    tcase_add_test(cases, test_files_of_a_boot_come_back);
    tcase_add_test(cases, test_a_message_that_is_cut_short_is_refused);
    tcase_add_test(cases, test_a_configuration_and_a_verdict_come_back);
    tcase_add_test(cases, test_the_sum_tells_effects_apart);
    suite_add_tcase(suite, cases);
    return suite;
}
