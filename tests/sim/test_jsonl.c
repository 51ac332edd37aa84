/* Tests JSON Lines (base/json.h), and the tracking of when each process knew each position
 * (sim/support/order.h). */
#include "base/json.h"
#include "base/mem.h"
#include "sim/support/order.h"

#include <check.h>
#include <stdio.h>

/* Print what is read: key=text of each member, items in brackets. */
static void tell(struct json_reader *in, struct text *text)
{
    struct json_value value;
    struct json_value item;
    struct json_reader list;
    struct span key;

    while (json_next_member(in, &key, &value)) {
        text_span(text, key);
        text_char(text, '=');
        if (value.kind != JSON_LIST) {
            text_span(text, value.text);
        }
        json_open(&list, &value);
        while (value.kind == JSON_LIST && json_next_item(&list, &item)) {
            text_char(text, '[');
            text_span(text, item.text);
            text_char(text, ']');
        }
        text_char(text, ' ');
    }
}

static const struct {
    const char *line, *told, *wrong;
    uint32_t column;
} lines[] = {
    {"{}", "", NULL, 0},
    {" { \"a\" : 1 , \"b\":\"x\\\"y\" } \r", "a=1 b=x\\\"y ", NULL, 0},
    {"{\"a\":[1,\"],\",{\"b\":[2]}],\"c\":null}", "a=[1][],][\"b\":[2]] c=null ", NULL, 0},
    {"", "", "expected { at the start of an object", 1},
    {"[1]", "", "expected { at the start of an object", 1},
    {"{\"a\":1", "a=1 ", "missing } at the end of the object", 7},
    {"{\"a\":1}}", "a=1 ", "unexpected text after the object", 8},
    {"{\"a\":1 \"b\":2}", "a=1 ", "expected a comma", 8},
    {"{\"a\" 1}", "", "expected a colon", 6},
    {"{\"a\":}", "", "expected a value", 6},
    {"{\"a\":nil}", "", "expected a value", 6},
    {"{\"a\":1,}", "a=1 ", "expected a member name in quotes", 8},
    {"{\"a\":\"1}", "", "unterminated string", 7},
    {"{\"a\":[1}", "", "mismatched closing bracket", 9},
    {"{\"a\":[1,", "", "missing closing bracket", 9},
};

START_TEST(test_lines_are_read_in_place)
{
    struct span line = span_text(lines[_i].line);
    struct json_reader in;
    char buffer[200];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    json_open_line(&in, line);
    tell(&in, &text);

    ck_assert_str_eq(buffer, lines[_i].told);
    ck_assert_pstr_eq(in.wrong, lines[_i].wrong);
    if (in.wrong != NULL) {
        ck_assert_uint_eq(json_column(&in, line), lines[_i].column);
    }
}
END_TEST

START_TEST(test_strings_are_what_they_were)
{
    static const char text[] = "a\"\\/\n\x7f \xc3\xa4 \xff";
    struct mem_heap heap;
    struct bytes out;
    struct bytes back;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    bytes_init(&back, &heap.mem);

    json_quote(&out, span_text(text));

    ck_assert(span_is(bytes_span(&out), "\"a\\\"\\\\/\\u000a\\u007f \xc3\xa4 \\u00ff\""));
    ck_assert(json_unescape(span_make(out.at + 1, out.len - 2), &back));
    ck_assert(span_is(bytes_span(&back), "a\"\\/\n\x7f \xc3\xa4 \xc3\xbf"));
    ck_assert(!json_unescape(span_text("\\x"), &back));
    ck_assert(!json_unescape(span_text("\\u12"), &back));
    ck_assert(!json_unescape(span_text("\\"), &back));
    bytes_drop(&out);
    bytes_drop(&back);
}
END_TEST

START_TEST(test_numbers_in_both_forms)
{
    struct json_value value = {.kind = JSON_STRING, .text = span_text("0x100000002")};
    int64_t number;

    ck_assert(json_number(&value, &number));
    ck_assert_int_eq(number, 0x100000002);
    value.text = span_text("-7");
    ck_assert(json_number(&value, &number));
    ck_assert_int_eq(number, -7);
    value.kind = JSON_NUMBER;
    value.text = span_text("1e3");
    ck_assert(!json_number(&value, &number));
    value.text = span_text("0x10");
    ck_assert(!json_number(&value, &number));
}
END_TEST

/* Numbers of every length, compared with text_parse_i64. */
START_TEST(test_numbers_of_every_length)
{
    static const char *const odd[] = {"",
                                      "-",
                                      "1234567a",
                                      "12345678:",
                                      "/2345678",
                                      "12 45678",
                                      "123456789012345678901",
                                      "-12345678",
                                      "00000007"};
    char digits[32];
    int64_t number;
    int64_t wanted;

    for (uint64_t value = 7; value < INT64_MAX / 11; value = value * 11 - 3) {
        struct json_value text = {.kind = JSON_NUMBER, .text = {.at = (uint8_t *)digits}};

        text.text.len = (size_t)snprintf(digits, sizeof(digits), "%llu", (unsigned long long)value);
        ck_assert(json_number(&text, &number) && number == (int64_t)value);
        text.text.len =
            (size_t)snprintf(digits, sizeof(digits), "-%llu", (unsigned long long)value);
        ck_assert(json_number(&text, &number) && number == -(int64_t)value);
    }
    for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
        struct json_value text = {.kind = JSON_NUMBER, .text = span_text(odd[i])};
        bool good = text_parse_i64(text.text, &wanted) == ERR_OK;

        ck_assert(json_number(&text, &number) == good && (!good || number == wanted));
    }
}
END_TEST

START_TEST(test_what_was_known_when)
{
    struct mem_heap heap;
    struct order order;

    mem_heap_init(&heap, UINT64_MAX);
    order_init(&order, &heap.mem);
    for (uint64_t i = 1; i <= 1000; i++) {
        ck_assert(order_tell(&order, i * 10, (int64_t)(i % 2 == 0 ? i : 1)));
    }

    ck_assert_int_eq(order_known(&order, 10, INT64_MAX), INT64_MIN);
    ck_assert_int_eq(order_known(&order, 11, INT64_MAX), 1);
    ck_assert_int_eq(order_known(&order, 5000, INT64_MAX), 498);
    ck_assert_int_eq(order_known(&order, 5001, INT64_MAX), 500);
    ck_assert_int_eq(order_known(&order, 5001, 300), 298);
    ck_assert_int_eq(order_known(&order, UINT64_MAX, INT64_MAX), 1000);
    order_drop(&order);
}
END_TEST

Suite *suite_jsonl(void)
{
    Suite *suite = suite_create("jsonl");
    TCase *tcase = tcase_create("lines");

    tcase_add_loop_test(tcase, test_lines_are_read_in_place, 0, sizeof(lines) / sizeof(lines[0]));
    tcase_add_test(tcase, test_strings_are_what_they_were);
    tcase_add_test(tcase, test_numbers_in_both_forms);
    tcase_add_test(tcase, test_numbers_of_every_length);
    tcase_add_test(tcase, test_what_was_known_when);
    suite_add_tcase(suite, tcase);
    return suite;
}
