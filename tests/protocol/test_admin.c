/* Tests the output of admin commands, and which clients may run them. tests/zk/test_fourletter.c
 * compares complete responses. */
#include "protocol/admin/admin.h"
#include "protocol/admin/admin_print.h"
#include "protocol/server/server_state.h"

#include <check.h>
#include <stdlib.h>

static struct mem_heap heap;
static struct bytes out;

static void begin(void)
{
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
}

static void end(void)
{
    bytes_drop(&out);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

static void expect_out(const char *want)
{
    ck_assert_msg(span_is(bytes_span(&out), want), "got \"%.*s\", want \"%s\"", (int)out.len,
                  (const char *)out.at, want);
    bytes_clear(&out);
}

/* As printed by jshell. */
START_TEST(test_ratios_as_java_prints_doubles)
{
    static const struct {
        uint64_t ten_thousandths;
        const char *text;
    } rows[] = {{0, "0.0"},
                {1, "1.0E-4"},
                {9, "9.0E-4"},
                {10, "0.001"},
                {12, "0.0012"},
                {120, "0.012"},
                {8416, "0.8416"},
                {10000, "1.0"},
                {25000, "2.5"},
                {46250, "4.625"},
                {1000000, "100.0"},
                {99999999999, "9999999.9999"},
                {100000000000, "1.0E7"},
                {123456789012, "1.23456789012E7"},
                {10995116277760000, "1.099511627776E12"}};

    begin();
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        admin_put_ratio(&out, rows[i].ten_thousandths);
        expect_out(rows[i].text);
    }
    end();
}
END_TEST

/* As printed by `date -u -d @SECONDS "+%a %b %d %T UTC %Y"`. */
START_TEST(test_dates)
{
    static const struct {
        int64_t seconds;
        const char *text;
    } rows[] = {{0, "Thu Jan 01 00:00:00 UTC 1970"},
                {-1, "Wed Dec 31 23:59:59 UTC 1969"},
                {951782400, "Tue Feb 29 00:00:00 UTC 2000"},
                {951868800, "Wed Mar 01 00:00:00 UTC 2000"},
                {1795372745, "Sun Nov 22 18:39:05 UTC 2026"},
                {4107542399, "Sun Feb 28 23:59:59 UTC 2100"},
                {4107542400, "Mon Mar 01 00:00:00 UTC 2100"},
                {253402300799, "Fri Dec 31 23:59:59 UTC 9999"}};

    begin();
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        admin_put_date(&out, rows[i].seconds * 1000 + 7);
        expect_out(rows[i].text);
    }
    admin_put_date(&out, -1);
    expect_out("Wed Dec 31 23:59:59 UTC 1969");
    end();
}
END_TEST

/* ---- who gets an answer? ---- */

static struct server *server;

static void begin_server(void)
{
    begin();
    server = calloc(1, sizeof(*server));
    server->mem = &heap.mem;
}

static void end_server(void)
{
    free(server);
    end();
}

static void expect_answer(const char *word, const char *want)
{
    ck_assert_int_eq(server_answer_word(server, span_text(word), NULL, &out),
                     want != NULL ? WORD_ANSWERED : WORD_NONE);
    expect_out(want != NULL ? want : "");
}

START_TEST(test_isro_tells_how_far_a_server_serves)
{
    begin_server();
    expect_answer("isro", "isro is not executed because it is not in the whitelist.\n");
    server->config.four_letter_words = span_text("ruok, isro,srvr");
    expect_answer("isro", "null");
    server->config.four_letter_words = span_text("ruok, misro,isrox");
    expect_answer("isro", "isro is not executed because it is not in the whitelist.\n");
    server->config.four_letter_words = span_text("*");
    expect_answer("isro", "null");
    server->config.four_letter_words = span_text("");
    server->config.read_only_enabled = true;
    server->phase = SERVER_READ_ONLY;
    expect_answer("isro", "ro");
    server->phase = SERVER_SERVING;
    expect_answer("isro", "rw");
    expect_answer("abcd", NULL);
    end_server();
}
END_TEST

START_TEST(test_whitelists)
{
    static const struct {
        const char *list;
        bool ruok;
    } rows[] = {{"ruok", true},    {" ruok ", true},     {"stat,\truok", true}, {"*", true},
                {"stat, *", true}, {"stat,,ruok", true}, {"", false},           {",", false},
                {"ru ok", false},  {"ruok2", false},     {"**", false},         {"RUOK", false}};

    begin_server();
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        server->config.four_letter_words = span_text(rows[i].list);
        expect_answer("ruok", rows[i].ruok
                                  ? "imok"
                                  : "ruok is not executed because it is not in the whitelist.\n");
    }
    /* Apache's table has the bytes that telnet sends for Ctrl-C, but no command for them. */
    server->config.four_letter_words = span_text("ruok");
    expect_answer("\xff\xf4\xff\xfd",
                  "telnet close is not executed because it is not in the whitelist.\n");
    server->config.four_letter_words = span_text("*");
    expect_answer("\xff\xf4\xff\xfd", NULL);
    end_server();
}
END_TEST

START_TEST(test_trace_mask_needs_eight_bytes)
{
    begin_server();
    server->config.four_letter_words = span_text("stmk,gtmk");
    ck_assert_int_eq(server_answer_word(server, span_make("stmk\0\0\0\0\0\0\1", 11), NULL, &out),
                     WORD_SHORT);
    expect_out("");
    ck_assert_int_eq(
        server_answer_word(server, span_make("stmk\0\0\0\0\0\0\1\2rest", 16), NULL, &out),
        WORD_ANSWERED);
    expect_out("258");
    ck_assert_int_eq(server_answer_word(
                         server, span_make("stmk\xff\xff\xff\xff\xff\xff\xff\xfe", 12), NULL, &out),
                     WORD_ANSWERED);
    expect_out("-2");
    expect_answer("gtmk", "-2");
    end_server();
}
END_TEST

/* Clients compare the version with ZooKeeper's. */
START_TEST(test_version)
{
    char buffer[128];
    struct text text;
    struct admin admin;
    struct config_error error;

    begin_server();
    ck_assert_int_eq(config_parse(&server->config, &heap.mem,
                                  span_text("dataDir=/d\nclientPort=1\nterrarium.compat=3.8\n"
                                            "terrarium.fact.revision=abc\n"
                                            "terrarium.fact.date=2026-01-02 03:04 UTC\n"),
                                  &error),
                     ERR_OK);
    server_get_admin(server, &admin);
    text_init(&text, buffer, sizeof(buffer));
    admin_print_version(&admin, &text);
    ck_assert_str_eq(buffer, "3.8.5-terrarium.abc, built on 2026-01-02 03:04 UTC");
    config_drop(&server->config);
    ck_assert_int_eq(
        config_parse(&server->config, &heap.mem, span_text("dataDir=/d\nclientPort=1\n"), &error),
        ERR_OK);
    text_init(&text, buffer, sizeof(buffer));
    admin_print_version(&admin, &text);
    ck_assert_str_eq(buffer, "3.9.4-terrarium, built on 1970-01-01 00:00 UTC");
    config_drop(&server->config);
    end_server();
}
END_TEST

/* Facts come from the program that starts the server. */
START_TEST(test_facts)
{
    struct admin admin;
    struct admin_walk walk;
    struct admin_pair pair;
    struct config_error error;
    uint32_t count = 0;

    begin_server();
    ck_assert_int_eq(config_parse(&server->config, &heap.mem,
                                  span_text("dataDir=/d\nclientPort=1\n"
                                            "terrarium.fact.os.name=Linux\n"),
                                  &error),
                     ERR_OK);
    server_get_admin(server, &admin);
    admin_walk_begin(&admin, ADMIN_FACTS, &walk);
    while (admin_next(&admin, &walk, &pair)) {
        ck_assert_int_eq(pair.kind, ADMIN_TEXT);
        if (span_is(pair.name, "os.name")) {
            ck_assert(span_is(pair.text, "Linux"));
        } else if (span_is(pair.name, "user.name") || span_is(pair.name, "java.version")) {
            ck_assert(span_is(pair.text, "<NA>"));
        }
        count++;
    }
    ck_assert_uint_eq(count, 18);
    admin_walk_begin(&admin, ADMIN_METRICS, &walk);
    ck_assert(!admin_next(&admin, &walk, &pair)); /* it serves nobody */
    config_drop(&server->config);
    end_server();
}
END_TEST

/* As Apache's command does. */
START_TEST(test_a_server_alone_has_no_leader)
{
    struct admin admin;

    begin_server();
    server->config.standalone = true;
    server->phase = SERVER_SERVING;
    server_get_admin(server, &admin);
    ck_assert(admin_write_answer(&admin, span_text("json leader"), &out));
    expect_out("{\n  \"error\" : \"server is not initialized\",\n  \"command\" : \"leader\"\n}");
    end_server();
}
END_TEST

Suite *suite_admin(void)
{
    Suite *suite = suite_create("admin");
    TCase *tcase = tcase_create("admin");

    tcase_add_test(tcase, test_ratios_as_java_prints_doubles);
    tcase_add_test(tcase, test_dates);
    tcase_add_test(tcase, test_isro_tells_how_far_a_server_serves);
    tcase_add_test(tcase, test_whitelists);
    tcase_add_test(tcase, test_trace_mask_needs_eight_bytes);
    tcase_add_test(tcase, test_version);
    tcase_add_test(tcase, test_facts);
    tcase_add_test(tcase, test_a_server_alone_has_no_leader);
    suite_add_tcase(suite, tcase);
    return suite;
}
