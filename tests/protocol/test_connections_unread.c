/* Responses that clients do not read. */
#include "protocol/help_pipe.h"

#include <check.h>
#include <string.h>

#define LARGE 100000u

static struct wire_request large_set(void)
{
    static char data[LARGE + 1];

    memset(data, 'x', LARGE);
    return pipe_set("/a", data);
}

/* /a has 100 kB, and six clients are connected. */
static struct pipe *pipe_with_large_node(uint32_t pause_bytes, uint64_t unread_bytes_max)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request set = large_set();
    struct pipe *pipe;

    options.connections.pause_bytes = pause_bytes;
    options.connections.unread_bytes_max = unread_bytes_max;
    pipe = pipe_make(&options);
    for (uint32_t i = 0; i < 6; i++) {
        (void)pipe_connect(pipe, i, 40000);
    }
    pipe_call_create(pipe, 5, "/a", 0);
    ck_assert_int_eq(pipe_call(pipe, 5, &set, NULL), ZK_OK);
    return pipe;
}

/* ... with room for two answers and their pieces. */
static struct pipe *pipe_for_two(void)
{
    return pipe_with_large_node(200000, 300000);
}

/* Give /a a new version, so that the next reader cannot share the last one's. */
static void change_large_node(struct pipe *pipe)
{
    struct wire_request set = large_set();

    ck_assert_int_eq(pipe_call(pipe, 5, &set, NULL), ZK_OK);
}

/* The client reads until the server has nothing more for it. */
static void read_all(struct pipe *pipe, uint32_t conn)
{
    while (pipe->conns[conn].drain_asked) {
        pipe_drain(pipe, conn);
    }
}

/* Five clients want the node, and there is room for two copies. They get it in pieces. */
START_TEST(test_readers_share_a_large_value)
{
    struct pipe *pipe = pipe_for_two();
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", true);
    struct wire_request set = pipe_set("/a", "short");
    struct wire_reply reply;

    for (uint32_t i = 0; i < 5; i++) {
        pipe_send(pipe, i, 1, &get);
        ck_assert_uint_gt(pipe->conns[i].out.len, 0);
        ck_assert_uint_lt(pipe->conns[i].out.len, LARGE / 2);
    }
    ck_assert_int_eq(pipe_call(pipe, 5, &set, NULL), ZK_OK);
    pipe_advance(pipe, 5000000);
    for (uint32_t i = 0; i < 5; i++) {
        read_all(pipe, i);
        ck_assert_int_eq(pipe_expect(pipe, i, 1, &reply, OP_GET_DATA), ZK_OK);
        ck_assert_uint_eq(reply.data.len, LARGE);
        pipe_expect_event(pipe, i, EVENT_DATA_CHANGED, "/a");
    }
    pipe_drop(pipe);
}
END_TEST

static uint32_t count_cuts(const struct pipe *pipe, uint64_t *told)
{
    uint32_t count = 0;

    *told = 0;
    for (uint32_t i = 0; i < pipe->trace_event_count; i++) {
        if (pipe->trace_events[i].kind == TRACE_CLIENT_CUT) {
            count++;
            *told += pipe->trace_events[i].c;
        }
    }
    return count;
}

/* Four clients want different versions, and there is room for two. Small answers and writes
 * continue. A client that reads makes room. */
START_TEST(test_large_answers_wait_for_room)
{
    struct pipe *pipe = pipe_for_two();
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request exists = pipe_read(OP_EXISTS, "/a", false);
    struct wire_request set = pipe_set("/", "1");
    uint64_t told;

    for (uint32_t i = 0; i < 4; i++) {
        pipe_send(pipe, i, 1, &get);
        change_large_node(pipe);
    }
    ck_assert_uint_gt(pipe->conns[1].out.len, 0);
    ck_assert_uint_eq(pipe->conns[2].out.len, 0);
    pipe_send(pipe, 2, 2, &set); /* after the read that waits, which must not see it */
    ck_assert_int_eq(pipe_call(pipe, 4, &exists, NULL), ZK_OK);
    ck_assert_int_eq(pipe_call(pipe, 4, &set, NULL), ZK_OK);

    read_all(pipe, 1);
    read_all(pipe, 2);
    ck_assert_int_eq(pipe_expect(pipe, 2, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 2, 2, NULL, OP_SET_DATA), ZK_OK);
    read_all(pipe, 3);
    ck_assert_int_eq(pipe_expect(pipe, 3, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_uint_eq(count_cuts(pipe, &told), 0);
    pipe_drop(pipe);
}
END_TEST

/* No client reads: after a while, the oldest connection is closed for those that wait, and one log
 * line is written. */
START_TEST(test_who_does_not_read_goes_first)
{
    struct pipe *pipe = pipe_for_two();
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    uint64_t told;

    for (uint32_t i = 0; i < 4; i++) {
        pipe_send(pipe, i, 1, &get);
        change_large_node(pipe);
        pipe_advance(pipe, 10000);
    }
    pipe_advance(pipe, 400000);
    ck_assert(!pipe->conns[0].closed);
    pipe_advance(pipe, 100000);
    ck_assert(pipe->conns[0].closed && pipe->conns[0].aborted);
    ck_assert(!pipe->conns[1].closed && !pipe->conns[2].closed && !pipe->conns[3].closed);
    read_all(pipe, 2);
    read_all(pipe, 3);
    ck_assert_int_eq(pipe_expect(pipe, 2, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 3, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_uint_eq(count_cuts(pipe, &told), 1);
    ck_assert_uint_eq(told, 1);
    pipe_drop(pipe);
}
END_TEST

/* A slow reader may use the memory as long as nobody else needs it. */
START_TEST(test_nobody_is_closed_for_nothing)
{
    struct pipe *pipe = pipe_for_two();
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request ping = pipe_op(OP_PING, "");

    pipe_send(pipe, 0, 1, &get);
    pipe_send(pipe, 1, 1, &get);
    for (int i = 0; i < 6; i++) {
        pipe_advance(pipe, 5000000);
        pipe_send(pipe, 0, -2, &ping);
        pipe_send(pipe, 1, -2, &ping);
    }
    ck_assert(!pipe->conns[0].closed && !pipe->conns[1].closed);
    pipe_drop(pipe);
}
END_TEST

/* Reads between two writes must see the first but not the second. So that they can wait for room,
 * the second write is not sent before they are answered. */
START_TEST(test_a_write_waits_behind_large_reads)
{
    struct pipe *pipe = pipe_with_large_node(100000, 150000);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request set = large_set();

    pipe->hold = true;
    for (int32_t i = 0; i < 5; i++) {
        pipe_send(pipe, 0, 2 * i + 1, &set);
        pipe_send(pipe, 0, 2 * i + 2, &get);
    }
    for (int32_t i = 0; i < 5; i++) {
        pipe_commit(pipe, 1);
        ck_assert_int_eq(pipe_expect(pipe, 0, 2 * i + 1, NULL, OP_SET_DATA), ZK_OK);
        read_all(pipe, 0);
        ck_assert_int_eq(pipe_expect(pipe, 0, 2 * i + 2, NULL, OP_GET_DATA), ZK_OK);
    }
    ck_assert(!pipe->conns[0].closed);
    pipe_drop(pipe);
}
END_TEST

/* What has been sent but not read counts, too. */
START_TEST(test_a_write_waits_for_its_reader)
{
    struct pipe *pipe = pipe_with_large_node(100000, 150000);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request set = pipe_set("/", "1");

    pipe_send(pipe, 0, 1, &get);
    pipe_send(pipe, 0, 2, &set);
    ck_assert_int_eq(tree_find(pipe->tree, span_text("/"))->version, 0);
    read_all(pipe, 0);
    ck_assert_int_eq(pipe_expect(pipe, 0, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 0, 2, NULL, OP_SET_DATA), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

/* Some answers must be sent even without room, up to a last limit: here a node grows after small
 * reads between writes were sent. */
START_TEST(test_twice_the_room_is_the_end)
{
    struct pipe *pipe = pipe_with_large_node(100000, 150000);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request small = pipe_set("/a", "x");
    struct wire_request first = pipe_create("/b", "x", 0);
    struct wire_request second = pipe_create("/c", "x", 0);
    struct wire_request set = large_set();

    ck_assert_int_eq(pipe_call(pipe, 5, &small, NULL), ZK_OK);
    pipe->hold = true;
    pipe_send(pipe, 1, 1, &set);
    pipe_send(pipe, 0, 1, &first);
    for (int32_t i = 0; i < 5; i++) {
        pipe_send(pipe, 0, 2 + i, &get);
    }
    pipe_send(pipe, 0, 7, &second);
    pipe_commit(pipe, 3);
    ck_assert(pipe->conns[0].closed && pipe->conns[0].aborted);
    pipe->hold = false;
    pipe_drop(pipe);
}
END_TEST

Suite *suite_connections_unread(void)
{
    Suite *suite = suite_create("connections_unread");
    TCase *all = tcase_create("unread");

    tcase_add_test(all, test_readers_share_a_large_value);
    tcase_add_test(all, test_large_answers_wait_for_room);
    tcase_add_test(all, test_who_does_not_read_goes_first);
    tcase_add_test(all, test_nobody_is_closed_for_nothing);
    tcase_add_test(all, test_a_write_waits_behind_large_reads);
    tcase_add_test(all, test_a_write_waits_for_its_reader);
    tcase_add_test(all, test_twice_the_room_is_the_end);
    suite_add_tcase(suite, all);
    return suite;
}
