/* Requests and answers of recipes as bytes: they can be decoded again, and invalid ones are
 * refused. */
#include "protocol/recipes/recipe_ask.h"

#include <check.h>
#include <string.h>

static struct mem_heap heap;

static const struct recipe_ask lock = {.op = RECIPE_OP_LOCK,
                                       .claim = 7,
                                       .owner = 1,
                                       .wait_ms = -1,
                                       .path = {(const uint8_t *)"/l", 2},
                                       .name = {(const uint8_t *)"", 0},
                                       .data = {(const uint8_t *)"me", 2}};

static enum err read_back(const struct recipe_ask *ask, struct recipe_ask *result)
{
    static uint8_t buffer[8192];
    struct bytes bytes;
    struct span span;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&bytes, &heap.mem);
    recipe_ask_encode(&bytes, ask);
    ck_assert_uint_le(bytes.len, sizeof buffer);
    memcpy(buffer, bytes.at, bytes.len);
    span = span_make(buffer, bytes.len);
    bytes_drop(&bytes);
    ck_assert(recipe_ask_is(span));
    return recipe_ask_decode(span, result);
}

START_TEST(test_an_ask_is_read_as_it_was_written)
{
    struct recipe_ask result;

    ck_assert_int_eq(read_back(&lock, &result), ERR_OK);
    ck_assert_int_eq(result.op, RECIPE_OP_LOCK);
    ck_assert_uint_eq(result.claim, 7);
    ck_assert_int_eq(result.wait_ms, -1);
    ck_assert(span_is(result.path, "/l"));
    ck_assert(span_is(result.data, "me"));
}
END_TEST

START_TEST(test_what_makes_no_sense_is_refused)
{
    char long_path[RECIPE_PATH_MAX + 2];
    struct recipe_ask asks[6] = {lock, lock, lock, lock, lock, lock};
    struct recipe_ask result;

    memset(long_path, 'x', sizeof long_path);
    long_path[0] = '/';
    asks[0].claim = 0;
    asks[1].path = span_text("l");
    asks[2].path = span_text("/");
    asks[3].wait_ms = -2;
    asks[4].hold_ms = -1;
    asks[5].path = span_make(long_path, sizeof long_path);
    for (int i = 0; i < 6; i++) {
        ck_assert_int_eq(read_back(&asks[i], &result), ERR_RANGE);
    }
    ck_assert(!recipe_ask_is(span_text("abc")));
    ck_assert_int_eq(recipe_ask_decode(span_text("\xff\xff\xfb\xb3"), &result), ERR_SHORT);
}
END_TEST

/* A program may ask for a recipe that this version does not know. */
START_TEST(test_an_unknown_recipe_is_refused)
{
    struct recipe_ask ask = lock;
    struct recipe_ask result;
    struct bytes bytes;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&bytes, &heap.mem);
    ask.op = RECIPE_OP_COUNT - 1;
    recipe_ask_encode(&bytes, &ask);
    ck_assert_int_eq(recipe_ask_decode(bytes_span(&bytes), &result), ERR_UNKNOWN);
    bytes_drop(&bytes);
}
END_TEST

START_TEST(test_members_are_taken_off_one_by_one)
{
    struct recipe_answer answer = {.op = RECIPE_OP_MEMBERS, .data = {NULL, 0}, .member_count = 2};
    struct recipe_answer result;
    struct bytes members;
    struct bytes bytes;
    struct span name;
    struct span data;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&members, &heap.mem);
    bytes_init(&bytes, &heap.mem);
    recipe_member_put(&members, span_text("a"), span_text("1"));
    recipe_member_put(&members, span_text("b"), span_text(""));
    answer.members = bytes_span(&members);
    recipe_answer_encode(&bytes, &answer);
    ck_assert_int_eq(recipe_answer_decode(bytes_span(&bytes), &result), ERR_OK);
    ck_assert(recipe_member_next(&result, &name, &data));
    ck_assert(span_is(name, "a") && span_is(data, "1"));
    ck_assert(recipe_member_next(&result, &name, &data));
    ck_assert(span_is(name, "b") && data.len == 0);
    ck_assert(!recipe_member_next(&result, &name, &data));
    bytes_drop(&members);
    bytes_drop(&bytes);
}
END_TEST

Suite *suite_recipe_ask(void)
{
    Suite *suite = suite_create("recipe_ask");
    TCase *bytes = tcase_create("bytes");

    tcase_add_test(bytes, test_an_ask_is_read_as_it_was_written);
    tcase_add_test(bytes, test_what_makes_no_sense_is_refused);
    tcase_add_test(bytes, test_an_unknown_recipe_is_refused);
    tcase_add_test(bytes, test_members_are_taken_off_one_by_one);
    suite_add_tcase(suite, bytes);
    return suite;
}
