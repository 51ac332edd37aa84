#include "base/json.h"
#include "base/mem.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

static struct mem_heap heap;
static struct bytes out;
static struct json json;

static void begin(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    json_init(&json, &out);
}

static void end(void)
{
    bytes_drop(&out);
}

static void expect_text(const char *expected)
{
    bytes_u8(&out, 0);
    ck_assert_str_eq((const char *)out.at, expected);
}

/* In the format of Jackson's INDENT_OUTPUT: maps on several lines, lists on one line, empty ones as
 * "{ }" and "[ ]". */
START_TEST(test_layout_is_jacksons)
{
    json_map_begin(&json);
    json_put_i64(&json, "a", -1);
    json_key(&json, "list");
    json_list_begin(&json);
    json_item(&json);
    json_i64(&json, 1);
    json_item(&json);
    json_map_begin(&json);
    json_put_bool(&json, "b", true);
    json_map_end(&json);
    json_list_end(&json);
    json_key(&json, "none");
    json_list_begin(&json);
    json_list_end(&json);
    json_key_i64(&json, INT64_MIN);
    json_map_begin(&json);
    json_map_end(&json);
    json_key(&json, "number");
    json_i64(&json, 25);
    json_key(&json, "null");
    json_null(&json);
    json_map_end(&json);

    expect_text(
        "{\n  \"a\" : -1,\n  \"list\" : [ 1, {\n    \"b\" : true\n  } ],\n  \"none\" : [ ],\n"
        "  \"-9223372036854775808\" : { },\n  \"number\" : 25,\n  \"null\" : null\n}");
}
END_TEST

START_TEST(test_text_is_escaped)
{
    static const char text[] = "a\"b\\c\n\t\r\b\f\x01\x1f/\x7f\0z";

    json_text(&json, span_make(text, sizeof(text) - 1));

    expect_text("\"a\\\"b\\\\c\\n\\t\\r\\b\\f\\u0001\\u001F/\x7f\\u0000z\"");
}
END_TEST

/* The answer is valid UTF-8, even if the name of a znode is not. */
START_TEST(test_text_is_well_formed)
{
    static const struct {
        const char *text, *expected;
    } cases[] = {
        {"\xc3\xbc \xe4\xb8\xad \xf0\x9f\x98\x80", "\xc3\xbc \xe4\xb8\xad \xf0\x9f\x98\x80"},
        {"\x80", "\xef\xbf\xbd"},
        {"\xc3", "\xef\xbf\xbd"},
        {"\xc3(", "\xef\xbf\xbd("},
        {"\xc0\xaf", "\xef\xbf\xbd\xef\xbf\xbd"},
        {"\xe0\x80\x80", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
        {"\xed\xa0\x80", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
        {"\xf4\x90\x80\x80", "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd"},
        {"\xff\"", "\xef\xbf\xbd\\\""}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char expected[64];

        bytes_clear(&out);
        json_text(&json, span_text(cases[i].text));
        snprintf(expected, sizeof(expected), "\"%s\"", cases[i].expected);
        expect_text(expected);
    }
}
END_TEST

/* ---- compact ---- */

START_TEST(test_compact_commas_are_automatic)
{
    json = json_begin(&out);
    json_put_list(&json, "list");
    json_put_null(&json, NULL);
    json_put_map(&json, NULL);
    json_map_end(&json);
    json_put_list(&json, NULL);
    json_list_end(&json);
    json_put_str(&json, NULL, "");
    json_list_end(&json);
    json_put_map(&json, "map");
    json_put_flag(&json, "left_out", false);
    json_put_flag(&json, "flag", true);
    json_put_bool(&json, "bool", false);
    json_map_end(&json);
    json_end_line(&json);

    expect_text("{\"list\":[null,{},[],\"\"],\"map\":{\"flag\":true,\"bool\":false}}\n");
}
END_TEST

START_TEST(test_compact_numbers_keep_every_digit)
{
    json = json_entries(&out);
    json_put_i64(&json, NULL, INT64_MIN);
    json_put_u64(&json, NULL, UINT64_MAX);
    json_put_u64(&json, NULL, 0);
    json_put_seconds(&json, NULL, 7);
    json_put_seconds(&json, NULL, UINT64_MAX);
    json_put_fixed(&json, NULL, 1000, 3);
    json_put_fixed(&json, NULL, 1, 19);

    expect_text("-9223372036854775808,18446744073709551615,0,0.000007,18446744073709.551615,1.000,"
                "0.0000000000000000001");
}
END_TEST

START_TEST(test_compact_hex_is_a_string)
{
    json = json_entries(&out);
    json_put_id(&json, NULL, 0);
    json_put_id(&json, NULL, -1);
    json_put_hex(&json, NULL, 0xabc, 1);
    json_put_hex(&json, NULL, 0xabc, 16);

    expect_text("\"0x0\",\"0xffffffffffffffff\",\"abc\",\"0000000000000abc\"");
}
END_TEST

START_TEST(test_compact_text_loses_no_byte)
{
    static const char text[] = "a\"\\\n\x1f\x7f\0\xc3\xbc\xff\xc3";

    json = json_entries(&out);
    json_key_span(&json, span_text("k\""));
    json_text(&json, span_make(text, sizeof(text) - 1));

    expect_text("\"k\\\"\":\"a\\\"\\\\\\u000a\\u001f\\u007f\\u0000\xc3\xbc\\u00ff\\u00c3\"");
}
END_TEST

START_TEST(test_compact_entries_are_collected_and_inserted)
{
    struct bytes members;

    bytes_init(&members, &heap.mem);
    for (uint32_t i = 0; i < 2; i++) {
        json = json_entries(&members);
        json_put_u64(&json, i == 0 ? "a" : "b", i);
    }

    json = json_begin(&out);
    json_put_raw(&json, NULL, span_text(""));
    json_put_raw(&json, NULL, bytes_span(&members));
    json_put_raw(&json, NULL, span_text(""));
    json_put_raw(&json, "c", span_text("[2]"));
    json_put_string(&json, "d");
    bytes_raw(&out, "AA==", 4);
    json_string_end(&json);
    json_map_end(&json);

    expect_text("{\"a\":0,\"b\":1,\"c\":[2],\"d\":\"AA==\"}");
    bytes_drop(&members);
}
END_TEST

START_TEST(test_compact_line_breaks_follow_the_comma)
{
    json = json_begin(&out);
    json_put_u64(&json, "a", 1);
    json_put_list(json_break(&json), "b");
    json_put_u64(json_break(&json), NULL, 2);
    json_put_u64(json_break(&json), NULL, 3);
    json_list_end(&json);
    json_map_end(&json);

    expect_text("{\"a\":1,\n\"b\":[\n2,\n3]}");
}
END_TEST

START_TEST(test_spaced_has_blanks_after_separators)
{
    json = json_begin(&out);
    json.spaced = true;
    json_put_u64(&json, "a", 1);
    json_put_str(&json, "b", "c");
    json_map_end(&json);

    expect_text("{\"a\": 1, \"b\": \"c\"}");
}
END_TEST

static void json_print(void *context, struct span piece)
{
    bytes_raw(context, piece.at, piece.len);
}

/* Commands rely on this when they print a part of a string themselves. */
START_TEST(test_printing_holds_nothing_back)
{
    json = (struct json){.print = json_print, .context = &out};

    json_map_begin(&json);
    json_put_i64(&json, "a", -1);
    json_put_string(&json, "b");

    expect_text("{\"a\":-1,\"b\":\"");
}
END_TEST

Suite *suite_json_write(void)
{
    Suite *suite = suite_create("json_write");
    TCase *tests = tcase_create("json");

    tcase_add_checked_fixture(tests, begin, end);
    tcase_add_test(tests, test_layout_is_jacksons);
    tcase_add_test(tests, test_text_is_escaped);
    tcase_add_test(tests, test_text_is_well_formed);
    tcase_add_test(tests, test_compact_commas_are_automatic);
    tcase_add_test(tests, test_compact_numbers_keep_every_digit);
    tcase_add_test(tests, test_compact_hex_is_a_string);
    tcase_add_test(tests, test_compact_text_loses_no_byte);
    tcase_add_test(tests, test_compact_entries_are_collected_and_inserted);
    tcase_add_test(tests, test_compact_line_breaks_follow_the_comma);
    tcase_add_test(tests, test_spaced_has_blanks_after_separators);
    tcase_add_test(tests, test_printing_holds_nothing_back);
    suite_add_tcase(suite, tests);
    return suite;
}
