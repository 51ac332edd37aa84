#include "base/utf8.h"

#include "base/array.h"

#include <check.h>

/* The first and the last character of each size, and those next to the surrogates. */
static const struct {
    uint32_t code;
    const char *bytes;
} characters[] = {{0x7f, "\x7f"},
                  {0x80, "\xc2\x80"},
                  {0x7ff, "\xdf\xbf"},
                  {0x800, "\xe0\xa0\x80"},
                  {0xd7ff, "\xed\x9f\xbf"},
                  {0xe000, "\xee\x80\x80"},
                  {0xffff, "\xef\xbf\xbf"},
                  {0x10000, "\xf0\x90\x80\x80"},
                  {0x10ffff, "\xf4\x8f\xbf\xbf"}};

START_TEST(test_characters_have_the_bytes_of_the_rfc)
{
    const struct span bytes = span_text(characters[_i].bytes);
    uint8_t encoded[UTF8_BYTES_MAX];
    uint32_t code = 0;

    ck_assert(span_equal(span_make(encoded, utf8_encode(characters[_i].code, encoded)), bytes));
    ck_assert_uint_eq(utf8_decode(bytes, &code), bytes.len);
    ck_assert_uint_eq(code, characters[_i].code);
    ck_assert(utf8_is_valid(bytes));
}
END_TEST

static const struct {
    const char *bytes;
    size_t replaced;
} malformed[] = {{"\x80", 1},         {"\xc0\xaf", 1},         {"\xc3(", 1},
                 {"\xe0\x80\xaf", 1}, {"\xe2\x82", 2},         {"\xed\xa0\x80", 3},
                 {"\xf0\x9f\x98", 3}, {"\xf0\x8f\xbf\xbf", 1}, {"\xf4\x90\x80\x80", 1}};

START_TEST(test_malformed_characters_are_refused)
{
    const struct span bytes = span_text(malformed[_i].bytes);
    uint32_t code = 7;

    ck_assert_uint_eq(utf8_decode(bytes, &code), 0);
    ck_assert_uint_eq(code, 7);
    ck_assert(!utf8_is_valid(bytes));
    ck_assert_uint_eq(utf8_malformed_size(bytes), malformed[_i].replaced);
}
END_TEST

Suite *suite_utf8(void);
Suite *suite_utf8(void)
{
    Suite *suite = suite_create("utf8");
    TCase *tcase = tcase_create("utf8");

    tcase_add_loop_test(tcase, test_characters_have_the_bytes_of_the_rfc, 0,
                        ARRAY_COUNT(characters));
    tcase_add_loop_test(tcase, test_malformed_characters_are_refused, 0, ARRAY_COUNT(malformed));
    suite_add_tcase(suite, tcase);
    return suite;
}
