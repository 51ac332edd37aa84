/* Responses that clients do not read. */
#include "protocol/help_pipe.h"

#include <check.h>
#include <stdio.h>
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
    options.connections.client_bytes_max = 4 * unread_bytes_max;
    options.connections.queue_max = 20;
    pipe = pipe_make(&options);
    for (uint32_t i = 0; i < 6; i++) {
        (void)pipe_connect(pipe, i, 40000);
    }
    pipe_call_create(pipe, 5, "/a", 0);
    ck_assert_int_eq(pipe_call(pipe, 5, &set, NULL), ZK_OK);
    return pipe;
}

/* ... with room for two answers besides the largest backlog and the reserve. */
static struct pipe *pipe_for_two(void)
{
    return pipe_with_large_node(200000, 190000);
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

/* A value needs two allocations. If either fails, nothing leaks. */
START_TEST(test_no_memory_for_a_shared_value_fails_the_step)
{
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);

    for (uint64_t nth = 1; nth <= 2; nth++) {
        struct pipe *pipe = pipe_for_two();
        struct input in = {.kind = IN_BYTES, .mono_us = pipe->now_us};
        struct bytes *frame = &pipe->conns[0].in;
        size_t mark = wire_frame_begin(frame);

        wire_request_header_encode(frame,
                                   &(struct wire_request_header){.xid = 1, .type = get.type});
        wire_request_encode(frame, &get);
        wire_frame_end(frame, mark);
        in.bytes.conn = CONN_ACCEPTED;
        in.bytes.span = bytes_span(frame);
        fx_clear(&pipe->fx);
        connections_begin_step(pipe->connections, pipe->now_us);

        pipe->heap.mem.fail_at = pipe->heap.mem.get_count + nth;
        connections_on_bytes(pipe->connections, &in, &pipe->fx);

        ck_assert(pipe->fx.failed);
        pipe_drop(pipe);
    }
}
END_TEST

static uint32_t count_cuts(const struct pipe *pipe, const char *why)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < pipe->trace_event_count; i++) {
        const struct pipe_trace *trace = &pipe->trace_events[i];

        count += trace->kind == TRACE_CLIENT_CUT && strncmp(trace->text, why, 20) == 0 ? 1u : 0u;
    }
    return count;
}

/* Five clients want different versions. The last one has to wait. */
static struct pipe *pipe_with_a_waiting_read(void)
{
    struct pipe *pipe = pipe_for_two();
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);

    for (uint32_t i = 0; i < 5; i++) {
        pipe_send(pipe, i, 1, &get);
        change_large_node(pipe);
        ck_assert_int_eq(pipe->conns[i].out.len > 0, i < 4);
    }
    return pipe;
}

/* Small answers and writes continue. The client that has the reserve makes room when it reads. */
START_TEST(test_large_answers_wait_for_room)
{
    struct pipe *pipe = pipe_with_a_waiting_read();
    struct wire_request exists = pipe_read(OP_EXISTS, "/a", false);
    struct wire_request set = pipe_set("/", "1");

    pipe_send(pipe, 4, 2, &set); /* after the read that waits, which must not see it */
    ck_assert_int_eq(pipe_call(pipe, 5, &exists, NULL), ZK_OK);
    ck_assert_int_eq(pipe_call(pipe, 5, &set, NULL), ZK_OK);

    read_all(pipe, 3);
    read_all(pipe, 4);
    ck_assert_int_eq(pipe_expect(pipe, 4, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 4, 2, NULL, OP_SET_DATA), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

/* The size of this answer is unknown until it is written, so it counts as large. */
START_TEST(test_a_list_of_ephemerals_waits_for_room)
{
    struct pipe *pipe = pipe_with_a_waiting_read();
    struct wire_request list = pipe_op(OP_GET_EPHEMERALS, "/");

    pipe_send(pipe, 5, 1, &list);
    pipe_expect_nothing(pipe, 5);

    for (uint32_t i = 0; i < 5; i++) {
        read_all(pipe, i);
    }
    ck_assert_int_eq(pipe_expect(pipe, 5, 1, NULL, OP_GET_EPHEMERALS), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_the_reserve_passes_on_in_the_next_round)
{
    struct pipe *pipe = pipe_with_a_waiting_read();

    pipe_advance(pipe, 1000000);

    read_all(pipe, 4);
    ck_assert_int_eq(pipe_expect(pipe, 4, 1, NULL, OP_GET_DATA), ZK_OK);
    ck_assert_uint_eq(count_cuts(pipe, CUT_FROZEN), 0);
    pipe_drop(pipe);
}
END_TEST

/* No client reads. Client 1 pings, and client 2 takes output. After 2/3 of the timeout of 40 s,
 * only the others are closed. */
START_TEST(test_only_frozen_clients_are_closed)
{
    struct pipe *pipe = pipe_with_a_waiting_read();
    struct wire_request ping = pipe_op(OP_PING, "");

    for (int second = 1; second <= 27; second++) {
        ck_assert(!pipe->conns[0].closed);
        pipe_advance(pipe, 1000000);
        pipe_send(pipe, 1, -2, &ping);
        for (uint32_t i = 0; i < 4; i++) {
            pipe_report_blocked(pipe, i, 0, i == 2);
        }
    }

    ck_assert(pipe->conns[0].closed && pipe->conns[0].aborted && pipe->conns[3].closed);
    ck_assert(!pipe->conns[1].closed && !pipe->conns[2].closed && !pipe->conns[5].closed);
    ck_assert_uint_eq(count_cuts(pipe, CUT_FROZEN), 2);
    pipe_drop(pipe);
}
END_TEST

/* The queues of three clients are full, and their output is blocked. One has pings in its socket,
 * one takes output, and one is frozen. */
START_TEST(test_the_socket_shows_life_behind_a_full_queue)
{
    struct pipe *pipe = pipe_with_large_node(100000, 1u << 30);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);

    for (int32_t i = 0; i < 3 * 21; i++) {
        pipe_send(pipe, (uint32_t)i % 3, 1 + i / 3, &get);
    }
    for (uint64_t second = 1; second <= 45; second++) {
        pipe_report_blocked(pipe, 0, 12 * second, false);
        pipe_report_blocked(pipe, 1, 0, true);
        if (!pipe->conns[2].closed) {
            pipe_report_blocked(pipe, 2, 0, false);
        }
        pipe_advance(pipe, 1000000);
    }

    ck_assert(pipe->conns[0].throttled && pipe->conns[1].throttled);
    ck_assert(!pipe->conns[0].closed && !pipe->conns[1].closed);
    ck_assert(pipe->conns[2].closed && pipe->conns[2].aborted);
    pipe_drop(pipe);
}
END_TEST

/* A client sends one ping behind a full queue, and freezes. The ping stays in the socket. */
START_TEST(test_bytes_in_the_socket_show_life_only_once)
{
    struct pipe *pipe = pipe_with_large_node(100000, 1u << 30);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);

    for (int32_t xid = 1; xid <= 21; xid++) {
        pipe_send(pipe, 0, xid, &get);
    }
    ck_assert(pipe->conns[0].throttled);

    for (int second = 1; second <= 45 && !pipe->conns[0].closed; second++) {
        pipe_report_blocked(pipe, 0, 12, false);
        pipe_advance(pipe, 1000000);
    }

    ck_assert(pipe->conns[0].closed);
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

/* A list between two sent writes would have to be made in one step. So the second write waits if
 * the list has more names than a step allows. */
START_TEST(test_a_write_waits_behind_a_list_of_several_steps)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request list = pipe_read(OP_GET_CHILDREN, "/a", false);
    struct wire_request set = pipe_set("/a", "x");
    bool fits = _i == 0;
    struct pipe *pipe;

    options.connections.step_work = fits ? 100 : 99;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 40000);
    pipe_call_create(pipe, 0, "/a", 0);
    for (int i = 0; i < 100; i++) {
        char path[16];

        (void)snprintf(path, sizeof(path), "/a/%d", i);
        pipe_call_create(pipe, 0, path, 0);
    }

    pipe->hold = true;
    pipe_send(pipe, 0, 1, &set);
    pipe_send(pipe, 0, 2, &list);
    pipe_send(pipe, 0, 3, &set);
    ck_assert_uint_eq(pipe->log_count, fits ? 2 : 1);

    pipe->hold = false;
    pipe_commit(pipe, 2);
    for (int step = 0; step < 10; step++) {
        pipe_advance(pipe, 1000);
    }
    ck_assert_int_eq(pipe_expect(pipe, 0, 1, NULL, OP_SET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 0, 2, NULL, OP_GET_CHILDREN), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 0, 3, NULL, OP_SET_DATA), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

/* A backlog counts, too. */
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

/* A node grows after small reads between writes were sent. They cannot wait, so they share it. */
START_TEST(test_reads_between_writes_share_their_value)
{
    struct pipe *pipe = pipe_with_large_node(100000, 150000);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct wire_request small = pipe_set("/a", "x");
    struct wire_request first = pipe_create("/b", "x", 0);
    struct wire_request set = large_set();
    struct wire_reply reply;

    ck_assert_int_eq(pipe_call(pipe, 5, &small, NULL), ZK_OK);
    pipe->hold = true;
    pipe_send(pipe, 1, 1, &set);
    pipe_send(pipe, 0, 1, &first);
    for (int32_t i = 0; i < 10; i++) {
        pipe_send(pipe, 0, 2 + i, &get);
    }
    pipe_send(pipe, 0, 12, &small);
    pipe_commit(pipe, 3);

    read_all(pipe, 0);
    ck_assert_int_eq(pipe_expect(pipe, 0, 1, NULL, OP_CREATE), ZK_OK);
    for (int32_t i = 0; i < 10; i++) {
        ck_assert_int_eq(pipe_expect(pipe, 0, 2 + i, &reply, OP_GET_DATA), ZK_OK);
        ck_assert_uint_eq(reply.data.len, LARGE);
    }
    ck_assert_int_eq(pipe_expect(pipe, 0, 12, NULL, OP_SET_DATA), ZK_OK);
    pipe->hold = false;
    pipe_drop(pipe);
}
END_TEST

Suite *suite_connections_unread(void)
{
    Suite *suite = suite_create("connections_unread");
    TCase *all = tcase_create("unread");

    tcase_add_test(all, test_readers_share_a_large_value);
    tcase_add_test(all, test_no_memory_for_a_shared_value_fails_the_step);
    tcase_add_test(all, test_large_answers_wait_for_room);
    tcase_add_test(all, test_a_list_of_ephemerals_waits_for_room);
    tcase_add_test(all, test_the_reserve_passes_on_in_the_next_round);
    tcase_add_test(all, test_only_frozen_clients_are_closed);
    tcase_add_test(all, test_the_socket_shows_life_behind_a_full_queue);
    tcase_add_test(all, test_bytes_in_the_socket_show_life_only_once);
    tcase_add_test(all, test_nobody_is_closed_for_nothing);
    tcase_add_test(all, test_a_write_waits_behind_large_reads);
    tcase_add_loop_test(all, test_a_write_waits_behind_a_list_of_several_steps, 0, 2);
    tcase_add_test(all, test_a_write_waits_for_its_reader);
    tcase_add_test(all, test_reads_between_writes_share_their_value);
    suite_add_tcase(suite, all);
    return suite;
}
