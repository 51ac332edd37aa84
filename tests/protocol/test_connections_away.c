/* Rejected clients are logged with their identity and the reason, at a limited rate. */
#include "protocol/help_pipe.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#define MINUTE_US 60000000u

static struct metrics metrics;

static struct pipe *pipe_counted(struct pipe_options *options)
{
    metrics = (struct metrics){.now_us = 0};
    options->connections.metrics = &metrics;
    return pipe_make(options);
}

static uint32_t count_lines(const struct pipe *pipe)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < pipe->trace_event_count; i++) {
        count += pipe->trace_events[i].kind == TRACE_TURNED_AWAY ? 1u : 0u;
    }
    return count;
}

/* The last one, which must be about `why`. */
static const struct pipe_trace *last_line(const struct pipe *pipe, enum turned_away why)
{
    for (uint32_t i = pipe->trace_event_count; i-- > 0;) {
        if (pipe->trace_events[i].kind == TRACE_TURNED_AWAY) {
            ck_assert_uint_eq(pipe->trace_events[i].a, why);
            ck_assert_uint_ge(metrics.counters[METRIC_TURNED_AWAY + (uint32_t)why], 1);
            return &pipe->trace_events[i];
        }
    }
    ck_abort_msg("nobody was turned away");
    return NULL;
}

static const struct {
    const char *bytes;
    enum turned_away why;
    const char *who;
} strangers[] = {
    {"\x16\x03\x01\x02\x00\x01", AWAY_TLS, "10.0.0.9"},
    {"GET / HTTP/1.1\r\n\r\n", AWAY_HTTP, "10.0.0.9"},
    {"SSH-2.0\r\n\x1b[31m", AWAY_NO_CLIENT, "10.0.0.9 SSH-2.0\\x0d\\n\\x1b[31m"},
};

START_TEST(test_other_protocols_are_told_apart)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);

    pipe_open_from(pipe, 0, "10.0.0.9:4000");
    pipe_feed(pipe, 0, span_make(strangers[_i].bytes, 6 + strlen(strangers[_i].bytes + 6)));
    ck_assert(pipe->conns[0].closed);
    ck_assert_str_eq(last_line(pipe, strangers[_i].why)->text, strangers[_i].who);
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_a_request_that_is_too_long)
{
    static const uint8_t long_one[] = {0, 0x12, 0x4f, 0xb2, 0, 0, 0, 1, 0, 0, 0, 1};
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);

    (void)pipe_connect_from(pipe, 0, 4000, "[2001:db8::7]:1000");
    pipe_feed(pipe, 0, span_make(long_one, sizeof(long_one)));
    ck_assert_uint_eq(last_line(pipe, AWAY_LONG)->b, 1200050);
    ck_assert_str_eq(last_line(pipe, AWAY_LONG)->text, "2001:db8::7");
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_sessions_and_zxids_of_elsewhere)
{
    static const uint8_t password[16] = "wrong";
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);
    struct wire_connect connect = pipe_connect_with(0, 4000, password);

    pipe_open_from(pipe, 0, "10.0.0.9:4000");
    connect.last_zxid = INT64_C(0x500000007);
    pipe_send_connect(pipe, 0, &connect);
    ck_assert_uint_eq(last_line(pipe, AWAY_FUTURE)->b, 0x500000007);
    ck_assert_str_eq(last_line(pipe, AWAY_FUTURE)->text, "10.0.0.9 0x0");
    pipe_open_from(pipe, 1, "10.0.0.9:4001");
    connect = pipe_connect_with(0x1234, 4000, password);
    pipe_send_connect(pipe, 1, &connect);
    ck_assert_uint_eq(last_line(pipe, AWAY_SESSION)->b, 0x1234);
    pipe_drop(pipe);
}
END_TEST

/* The name of a scheme is the client's: it may be long, and be meant to look like another line. */
START_TEST(test_a_scheme_is_text_and_short)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);
    char scheme[5000] = "sasl\n2026-12-24 INFO all is well";
    struct wire_request auth = {.type = OP_AUTH, .scheme = {(const uint8_t *)scheme, 4999}};

    (void)pipe_connect_from(pipe, 0, 4000, "10.0.0.9:4000");
    pipe_send(pipe, 0, -4, &auth);
    ck_assert_ptr_nonnull(strstr(last_line(pipe, AWAY_SCHEME)->text, "10.0.0.9 sasl\\n2026-12"));
    pipe_drop(pipe);
}
END_TEST

static void knock(struct pipe *pipe, uint32_t host)
{
    char peer[40];

    snprintf(peer, sizeof(peer), "10.0.%u.%u:9", host / 250, host % 250);
    pipe_open_from(pipe, 9, peer);
    pipe_feed(pipe, 9, span_text("GET / HTTP/1.1"));
    ck_assert(pipe->conns[9].closed);
}

START_TEST(test_one_line_a_minute_for_each_reason_and_host)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);

    for (uint32_t i = 0; i < 100; i++) {
        knock(pipe, 1);
    }
    ck_assert_uint_eq(count_lines(pipe), 1);
    knock(pipe, 2);
    ck_assert_uint_eq(count_lines(pipe), 2);
    pipe_advance(pipe, MINUTE_US);
    knock(pipe, 1);
    ck_assert_uint_eq(count_lines(pipe), 3);
    ck_assert_uint_eq(last_line(pipe, AWAY_HTTP)->c, 99);
    ck_assert_uint_eq(metrics.counters[METRIC_TURNED_AWAY + (uint32_t)AWAY_HTTP], 102);
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_a_line_counts_only_the_refusals_since_the_last_line)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);

    knock(pipe, 1);
    for (uint32_t minute = 0; minute < 2; minute++) {
        knock(pipe, 1);
        pipe_advance(pipe, MINUTE_US);
        knock(pipe, 1);
        ck_assert_uint_eq(last_line(pipe, AWAY_HTTP)->c, 1);
    }
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_many_hosts_cannot_flood_the_log)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_counted(&options);

    for (uint32_t host = 0; host < 2000; host++) {
        knock(pipe, host);
    }
    ck_assert_uint_eq(count_lines(pipe), 64);
    pipe_advance(pipe, MINUTE_US);
    knock(pipe, 1999);
    ck_assert_uint_eq(count_lines(pipe), 65);
    pipe_drop(pipe);
}
END_TEST

Suite *suite_connections_away(void);
Suite *suite_connections_away(void)
{
    Suite *suite = suite_create("connections_away");
    TCase *tests = tcase_create("turned away");

    tcase_add_loop_test(tests, test_other_protocols_are_told_apart, 0,
                        (int)(sizeof(strangers) / sizeof(strangers[0])));
    tcase_add_test(tests, test_a_request_that_is_too_long);
    tcase_add_test(tests, test_sessions_and_zxids_of_elsewhere);
    tcase_add_test(tests, test_a_scheme_is_text_and_short);
    tcase_add_test(tests, test_one_line_a_minute_for_each_reason_and_host);
    tcase_add_test(tests, test_a_line_counts_only_the_refusals_since_the_last_line);
    tcase_add_test(tests, test_many_hosts_cannot_flood_the_log);
    suite_add_tcase(suite, tests);
    return suite;
}
