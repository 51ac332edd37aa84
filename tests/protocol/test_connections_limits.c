/* Limits for hosts, load and size, and mandatory authentication. */
#include "protocol/help_pipe.h"
#include "protocol/wire/wire_quorum.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- hosts ---- */

START_TEST(test_connections_of_one_host_are_counted)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;

    options.connections.per_host_max = 2;
    pipe = pipe_make(&options);
    pipe_open_from(pipe, 0, "10.0.0.1:1000");
    pipe_open_from(pipe, 1, "10.0.0.1:1001");
    pipe_open_from(pipe, 2, "10.0.0.1:1002");
    ck_assert(pipe->conns[2].closed && pipe->conns[2].aborted);
    pipe_open_from(pipe, 3, "10.0.0.11:1000");
    pipe_open_from(pipe, 4, "[::1]:1000");
    pipe_open_from(pipe, 5, "[::1]:1001");
    pipe_open_from(pipe, 6, "[::1]:1002");
    ck_assert(!pipe->conns[0].closed && !pipe->conns[1].closed && !pipe->conns[3].closed);
    ck_assert(!pipe->conns[5].closed && pipe->conns[6].closed);
    pipe_hang_up(pipe, 0);
    pipe_open_from(pipe, 7, "10.0.0.1:1003");
    ck_assert(!pipe->conns[7].closed);
    pipe_open_from(pipe, 8, "10.0.0.1:1004");
    ck_assert(pipe->conns[8].closed);
    pipe_drop(pipe);
}
END_TEST

/* The driver gives an IPv6 address with brackets, an ACL has none. */
START_TEST(test_an_acl_knows_an_ipv6_client)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_make(&options);
    struct wire_request create = pipe_create("/a", "x", 0);
    struct wire_request get = pipe_read(OP_GET_DATA, "/a", false);
    struct bytes raw;

    bytes_init(&raw, &pipe->heap.mem);
    acl_write_item(&raw, (struct acl){.perms = PERM_READ,
                                      .scheme = span_text("ip"),
                                      .id = span_text("2001:db8::/32")});
    create.acl = (struct acl_list){.raw = bytes_span(&raw), .count = 1};
    (void)pipe_connect_from(pipe, 0, 4000, "[2001:db8::7]:1000");
    (void)pipe_connect_from(pipe, 1, 4000, "[2001:db9::7]:1000");

    ck_assert_int_eq(pipe_call(pipe, 0, &create, NULL), ZK_OK);
    ck_assert_int_eq(pipe_call(pipe, 0, &get, NULL), ZK_OK);
    ck_assert_int_eq(pipe_call(pipe, 1, &get, NULL), ZK_NOAUTH);
    bytes_drop(&raw);
    pipe_drop(pipe);
}
END_TEST

/* After many hosts have connected and disconnected, no memory is left (pipe_drop checks this). */
START_TEST(test_many_hosts_leave_nothing)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;
    char peer[40];

    options.connections.per_host_max = 1;
    pipe = pipe_make(&options);
    for (uint32_t i = 0; i < 2000; i++) {
        snprintf(peer, sizeof(peer), "10.0.%u.%u:9", i / 200, i % 200);
        if (i >= 8) {
            pipe_hang_up(pipe, i % 8);
        }
        pipe_open_from(pipe, i % 8, peer);
        ck_assert(!pipe->conns[i % 8].closed);
    }
    pipe_drop(pipe);
}
END_TEST

/* ---- load ---- */

START_TEST(test_throttler_stops_everybody)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request set = pipe_set("/", "1");
    struct wire_request get = pipe_read(OP_GET_DATA, "/", false);
    struct pipe *pipe;

    options.connections.throttle_max = 2;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    (void)pipe_connect(pipe, 1, 4000);
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &set);
    pipe_send(pipe, 0, 2, &set);
    pipe_send(pipe, 1, 1, &get); /* would be answered at once, but must wait, too */
    ck_assert(pipe->conns[1].throttled);
    pipe_expect_nothing(pipe, 1);
    pipe_commit(pipe, 1);
    ck_assert(!pipe->conns[1].throttled);
    ck_assert_int_eq(pipe_expect(pipe, 1, 1, NULL, OP_GET_DATA), ZK_OK);
    pipe->hold = false;
    pipe_commit(pipe, 1);
    pipe_drop(pipe);
}
END_TEST

/* The load falls because a connection breaks: the others continue at once. */
START_TEST(test_throttler_goes_on_when_a_client_leaves)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request set = pipe_set("/", "1");
    struct wire_request get = pipe_read(OP_GET_DATA, "/", false);
    struct pipe *pipe;

    options.connections.throttle_max = 1;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    (void)pipe_connect(pipe, 1, 4000);
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &set);
    pipe_send(pipe, 1, 1, &get);
    ck_assert(pipe->conns[1].throttled);
    pipe_hang_up(pipe, 0);
    pipe_commit(pipe, 0);
    ck_assert(!pipe->conns[1].throttled);
    ck_assert_int_eq(pipe_expect(pipe, 1, 1, NULL, OP_GET_DATA), ZK_OK);
    pipe->hold = false;
    pipe_commit(pipe, 1);
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_what_waited_too_long_is_not_executed)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request set = pipe_set("/", "1");
    struct wire_request late = pipe_set("/", "late");
    struct connections_counts counts;
    struct pipe *pipe;

    options.connections.throttle_max = 1;
    options.connections.throttled_wait_ms = 500;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 8000);
    (void)pipe_connect(pipe, 1, 8000);
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &set);
    pipe_send(pipe, 1, 1, &late);
    pipe_advance(pipe, 500000);
    pipe->hold = false;
    pipe_commit(pipe, 1);
    ck_assert_int_eq(pipe_expect(pipe, 1, 1, NULL, OP_SET_DATA), ZK_OK); /* just in time */

    pipe->hold = true;
    pipe_send(pipe, 0, 2, &set);
    pipe_send(pipe, 1, 2, &late);
    pipe_advance(pipe, 500001);
    pipe->hold = false;
    pipe_commit(pipe, 1);
    ck_assert_int_eq(pipe_expect(pipe, 1, 2, NULL, OP_SET_DATA), ZK_THROTTLEDOP);
    ck_assert(span_is(node_data(tree_find(pipe->tree, span_text("/"))), "1"));
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.throttled_ops, 1);
    ck_assert_int_eq(pipe_call(pipe, 1, &late, NULL), ZK_OK); /* the connection stays open */
    pipe_drop(pipe);
}
END_TEST

/* ---- bytes ---- */

#define LARGE 3000u

/* A write of so many bytes. */
static struct wire_request large_set(void)
{
    static char data[LARGE];

    memset(data, 'x', LARGE - 1);
    return pipe_set("/", data);
}

/* A client with much data in process waits, the others continue. Then waiting clients continue in
 * order, as far as there is room. */
START_TEST(test_bytes_in_process_are_bounded)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request large = large_set();
    struct wire_request small = pipe_set("/", "1");
    struct connections_counts counts;
    struct pipe *pipe;

    options.connections.request_bytes_max = 8000;
    pipe = pipe_make(&options);
    for (uint32_t i = 0; i < 3; i++) {
        (void)pipe_connect(pipe, i, 8000);
    }
    pipe->hold = true;
    for (int32_t i = 1; i <= 4; i++) {
        pipe_send(pipe, 0, i, &large);
    }
    ck_assert(pipe->conns[0].throttled);
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.outstanding, 2);
    pipe_send(pipe, 1, 1, &large); /* it has nothing in process yet */
    pipe_send(pipe, 1, 2, &large);
    ck_assert(pipe->conns[1].throttled);
    pipe_send(pipe, 2, 1, &small);
    ck_assert(!pipe->conns[2].throttled);
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.outstanding, 4);
    ck_assert_uint_le(counts.request_bytes, 2 * 8000);

    pipe_commit(pipe, 2); /* both of the first client: one more of it, none of the second */
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.outstanding, 3);
    ck_assert(pipe->conns[1].throttled);
    pipe->hold = false;
    pipe_commit(pipe, 10);
    for (int32_t i = 1; i <= 4; i++) {
        ck_assert_int_eq(pipe_expect(pipe, 0, i, NULL, OP_SET_DATA), ZK_OK);
    }
    ck_assert_int_eq(pipe_expect(pipe, 1, 1, NULL, OP_SET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 1, 2, NULL, OP_SET_DATA), ZK_OK);
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.request_bytes, 0);
    pipe_drop(pipe);
}
END_TEST

/* A request that is larger than the limit is read when nothing else is in process. */
START_TEST(test_a_request_larger_than_the_room_is_taken)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request large = large_set();
    struct pipe *pipe;

    options.connections.request_bytes_max = 1000;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 8000);
    for (int32_t i = 1; i <= 4; i++) {
        pipe_send(pipe, 0, i, &large);
    }
    for (int32_t i = 1; i <= 4; i++) {
        ck_assert_int_eq(pipe_expect(pipe, 0, i, NULL, OP_SET_DATA), ZK_OK);
    }
    pipe_drop(pipe);
}
END_TEST

/* The pings of a client are after a request that is not read, for longer than its session
 * timeout. */
START_TEST(test_a_client_that_is_not_read_lives)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request large = large_set();
    struct pipe *pipe;

    options.connections.request_bytes_max = 4000;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &large);
    pipe_send(pipe, 0, 2, &large);
    ck_assert(pipe->conns[0].throttled);
    for (int i = 0; i < 30; i++) {
        pipe_advance(pipe, 1000000);
    }
    ck_assert(!pipe->conns[0].closed);
    pipe->hold = false;
    pipe_commit(pipe, 10);
    ck_assert_int_eq(pipe_expect(pipe, 0, 1, NULL, OP_SET_DATA), ZK_OK);
    ck_assert_int_eq(pipe_expect(pipe, 0, 2, NULL, OP_SET_DATA), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

/* The server does not read from a throttled socket, so it learns of the end in IN_DRAINED. */
START_TEST(test_a_throttled_client_that_leaves_counts_as_dropped)
{
    static struct metrics metrics;
    struct pipe_options options = pipe_options_default();
    struct wire_request large = large_set();
    struct input in = {.kind = IN_DRAINED, .drained = {.conn = CONN_ACCEPTED, .ended = true}};
    struct pipe *pipe;

    metrics = (struct metrics){.now_us = 0};
    options.connections.metrics = &metrics;
    options.connections.request_bytes_max = 4000;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &large);
    pipe_send(pipe, 0, 2, &large);
    ck_assert(pipe->conns[0].throttled);

    in.mono_us = pipe->now_us;
    fx_clear(&pipe->fx);
    connections_begin_step(pipe->connections, pipe->now_us);
    connections_on_drained(pipe->connections, &in, &pipe->fx);

    ck_assert_int_eq(connections_session_of(pipe->connections, CONN_ACCEPTED), 0);
    ck_assert_uint_eq(metrics.counters[METRIC_CONNS_DROPPED], 1);
    pipe_drop(pipe);
}
END_TEST

/* ---- large requests ---- */

START_TEST(test_large_requests_share_a_bound)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request large = large_set();
    struct wire_request small = pipe_set("/", "1");
    struct connections_counts counts;
    struct pipe *pipe;

    options.connections.large_bytes = 1000;
    options.connections.large_total_bytes = 7000;
    pipe = pipe_make(&options);
    for (uint32_t i = 0; i < 4; i++) {
        (void)pipe_connect(pipe, i, 8000);
    }
    pipe->hold = true;
    pipe_send(pipe, 0, 1, &large);
    pipe_send(pipe, 1, 1, &large);
    pipe_send(pipe, 2, 1, &small);
    pipe_send(pipe, 2, 2, &large);
    ck_assert(pipe->conns[2].closed && pipe->conns[2].aborted);
    connections_get_counts(pipe->connections, &counts);
    ck_assert_uint_eq(counts.large_refused, 1);
    pipe_commit(pipe, 1); /* one of them is done: there is room again */
    pipe_send(pipe, 3, 1, &large);
    ck_assert(!pipe->conns[3].closed);
    pipe->hold = false;
    pipe_commit(pipe, 10);
    ck_assert_int_eq(pipe_expect(pipe, 3, 1, NULL, OP_SET_DATA), ZK_OK);
    for (uint32_t i = 0; i < 10; i++) { /* the room of finished requests is available again */
        ck_assert_int_eq(pipe_call(pipe, 3, &large, NULL), ZK_OK);
    }
    pipe_drop(pipe);
}
END_TEST

/* A large request is refused because of its length, before all of its bytes have arrived. */
START_TEST(test_a_large_request_is_refused_by_its_length)
{
    static const uint8_t length[] = {0, 0, 0x20, 0};
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;

    options.connections.large_bytes = 1000;
    options.connections.large_total_bytes = 7000;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 8000);
    pipe_feed(pipe, 0, span_make(length, sizeof(length)));
    ck_assert(pipe->conns[0].closed);
    pipe_drop(pipe);
}
END_TEST

/* ---- mandatory authentication ---- */

static struct pipe *pipe_enforcing(const char *schemes)
{
    struct pipe_options options = pipe_options_default();

    options.connections.enforce_auth = true;
    options.connections.enforced_schemes = span_text(schemes);
    return pipe_make(&options);
}

START_TEST(test_nothing_without_an_enforced_scheme)
{
    static const int32_t ops[] = {OP_GET_DATA, OP_SET_DATA, OP_SYNC, OP_PING, OP_CLOSE_SESSION};
    struct pipe *pipe = pipe_enforcing("sasl, digest");

    for (uint32_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        struct wire_request request = pipe_op(ops[i], "/");

        (void)pipe_connect(pipe, i, 4000);
        pipe_send(pipe, i, 5, &request);
        ck_assert_int_eq(pipe_expect(pipe, i, 5, NULL, ops[i]), ZK_SESSIONCLOSEDREQUIRESASLAUTH);
        ck_assert_int_eq(pipe_last_zxid(pipe), 0);
        ck_assert(pipe->conns[i].closed);
    }
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_an_enforced_scheme_opens_the_door)
{
    struct pipe *pipe = pipe_enforcing("sasl, digest");
    struct wire_request auth = {
        .type = OP_AUTH, .scheme = span_text("digest"), .data = span_text("bob:bobpw")};
    struct wire_request get = pipe_read(OP_GET_DATA, "/", false);

    (void)pipe_connect(pipe, 0, 4000);
    pipe_send(pipe, 0, -4, &auth);
    ck_assert_int_eq(pipe_expect(pipe, 0, -4, NULL, OP_AUTH), ZK_OK);
    ck_assert_int_eq(pipe_call(pipe, 0, &get, NULL), ZK_OK);
    pipe_drop(pipe);

    pipe = pipe_enforcing("ip"); /* every client has an id of this scheme */
    (void)pipe_connect(pipe, 0, 4000);
    ck_assert_int_eq(pipe_call(pipe, 0, &get, NULL), ZK_OK);
    pipe_drop(pipe);
}
END_TEST

/* Ids are sent to the leader with every write, and the leader closes the connection of a follower
 * that sends too long a one. */
START_TEST(test_an_id_too_long_for_the_quorum_port_is_refused)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_make(&options);
    char *name = malloc(WIRE_ID_MAX);
    struct wire_request auth = {.type = OP_AUTH, .scheme = span_text("digest")};

    memset(name, 'x', WIRE_ID_MAX);
    auth.data = span_make(name, WIRE_ID_MAX);
    (void)pipe_connect(pipe, 0, 4000);
    pipe_send(pipe, 0, -4, &auth);
    ck_assert_int_eq(pipe_expect(pipe, 0, -4, NULL, OP_AUTH), ZK_AUTHFAILED);
    free(name);
    pipe_drop(pipe);
}
END_TEST

/* The same holds for their number. The client's address is the first id. */
START_TEST(test_more_ids_than_the_quorum_port_takes_are_refused)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_make(&options);

    (void)pipe_connect(pipe, 0, 4000);
    for (uint32_t count = 1; count <= WIRE_AUTHINFO_MAX; count++) {
        struct wire_request auth = {.type = OP_AUTH, .scheme = span_text("digest")};
        char credentials[32];

        (void)snprintf(credentials, sizeof(credentials), "user%u:secret", count);
        auth.data = span_text(credentials);
        pipe_send(pipe, 0, -4, &auth);
        ck_assert_int_eq(pipe_expect(pipe, 0, -4, NULL, OP_AUTH),
                         count < WIRE_AUTHINFO_MAX ? ZK_OK : ZK_AUTHFAILED);
    }
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_configuration_reaches_the_limits)
{
    static const char text[] =
        "tickTime=2000\ndataDir=/d\nclientPort=1\nmaxClientCnxns=7\nmaxCnxns=8\n"
        "zookeeper.request_throttle_max_requests=9\nthrottled_op_wait_time=10\n"
        "largeRequestThreshold=11\nlargeRequestMaxBytes=12\nenforce.auth.enabled=true\n"
        "enforce.auth.schemes=digest,x509\nlocalSessionsUpgradingEnabled=true\n";
    struct mem_heap heap;
    struct config config;
    struct config_error error = {0};
    struct connections_options options;

    mem_heap_init(&heap, UINT64_MAX);
    ck_assert_int_eq(config_parse(&config, &heap.mem, span_text(text), &error), ERR_OK);
    options = connections_options_of(&config);
    ck_assert_uint_eq(options.per_host_max, 7);
    ck_assert_uint_eq(options.connections_max, 8);
    ck_assert_uint_eq(options.throttle_max, 9);
    ck_assert_uint_eq(options.throttled_wait_ms, 10);
    ck_assert_uint_eq(options.large_bytes, 11);
    ck_assert_uint_eq(options.large_total_bytes, 12);
    ck_assert(options.enforce_auth && span_is(options.enforced_schemes, "digest,x509"));
    ck_assert(options.local_upgrade);
    config_drop(&config);
}
END_TEST

START_TEST(test_the_identities_of_a_connection_are_bounded_in_bytes)
{
    static char name[50000];
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe = pipe_make(&options);
    struct wire_request auth = {.type = OP_AUTH, .scheme = span_text("digest")};

    (void)pipe_connect(pipe, 0, 4000);
    for (int count = 1; count <= 3; count++) {
        memset(name, 'a' + count, sizeof name);
        auth.data = span_make(name, sizeof name);
        pipe_send(pipe, 0, -4, &auth);
        ck_assert_int_eq(pipe_expect(pipe, 0, -4, nullptr, OP_AUTH),
                         count < 3 ? ZK_OK : ZK_AUTHFAILED);
    }
    pipe_drop(pipe);
}
END_TEST

/* Each write carries them to the leader. */
START_TEST(test_long_identities_count_for_each_write)
{
    static char name[50000];
    struct pipe_options options = pipe_options_default();
    struct wire_request auth = {.type = OP_AUTH, .scheme = span_text("digest")};
    struct wire_request set = pipe_set("/", "x");
    struct pipe *pipe;

    options.connections.request_bytes_max = 200000;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    memset(name, 'a', sizeof name);
    auth.data = span_make(name, sizeof name);
    pipe_send(pipe, 0, -4, &auth);
    pipe->hold = true;

    for (int32_t xid = 1; xid <= 20; xid++) {
        pipe_send(pipe, 0, xid, &set);
    }

    ck_assert(pipe->conns[0].throttled);
    ck_assert_uint_le(pipe->log_count - pipe->log_applied, 5);
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_watched_paths_are_bounded_in_bytes)
{
    struct pipe_options options = pipe_options_default();
    struct wire_request first = pipe_read(OP_EXISTS, "/123456789", true);
    struct wire_request second = pipe_read(OP_EXISTS, "/abcdefghi", true);
    struct pipe *pipe;

    options.connections.watch_limits.path_bytes = 19;
    pipe = pipe_make(&options);
    (void)pipe_connect(pipe, 0, 4000);
    (void)pipe_connect(pipe, 1, 4000);

    ck_assert_int_eq(pipe_call(pipe, 0, &first, nullptr), ZK_NONODE);
    ck_assert_int_eq(pipe_call(pipe, 1, &second, nullptr), ZK_QUOTAEXCEEDED);
    ck_assert_int_eq(pipe_call(pipe, 1, &first, nullptr), ZK_NONODE); /* they share the path */
    pipe_call_create(pipe, 1, "/other", 0);
    pipe_hang_up(pipe, 0);
    pipe_hang_up(pipe, 1);
    (void)pipe_connect(pipe, 2, 4000);
    ck_assert_int_eq(pipe_call(pipe, 2, &second, nullptr), ZK_NONODE);
    pipe_drop(pipe);
}
END_TEST

/* Restore watches on `count` absent paths of ten bytes. Returns whether the connection stays. */
static bool restore(struct pipe *pipe, uint32_t conn, uint32_t count)
{
    struct wire_request request = {.type = OP_SET_WATCHES};
    struct bytes paths;

    bytes_init(&paths, &pipe->heap.mem);
    for (uint32_t i = 0; i < count; i++) {
        char path[32];

        (void)snprintf(path, sizeof path, "/%u-%07u", conn, i);
        bytes_ustring(&paths, span_text(path));
    }
    for (uint32_t list = 0; list < WIRE_WATCH_LISTS; list++) {
        request.watches.list[list] = wire_vector_empty();
    }
    request.watches.list[WATCH_LIST_EXIST] =
        (struct wire_vector){.items = bytes_span(&paths), .count = count};
    (void)pipe_connect(pipe, conn, 4000);
    pipe_send(pipe, conn, XID_SET_WATCHES, &request);
    bytes_drop(&paths);
    if (pipe->conns[conn].closed) {
        pipe_expect_nothing(pipe, conn); /* a reply would tell the client that it has its watches */
        return false;
    }
    ck_assert_int_eq(pipe_expect(pipe, conn, XID_SET_WATCHES, nullptr, OP_SET_WATCHES), ZK_OK);
    return true;
}

START_TEST(test_a_client_may_restore_twice_the_limit_of_watches)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;

    options.connections.watch_limits.count = 3;
    pipe = pipe_make(&options);

    ck_assert(restore(pipe, 0, 6));
    ck_assert(restore(pipe, 1, 6));
    ck_assert(!restore(pipe, 2, 7));
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_restored_watches_of_all_clients_are_bounded)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;

    options.connections.watch_limits.count = 60000;
    options.connections.step_work = INT32_MAX;
    pipe = pipe_make(&options);

    ck_assert(restore(pipe, 0, 60000));
    ck_assert(restore(pipe, 1, 60000));
    ck_assert(!restore(pipe, 2, 1));
    pipe_drop(pipe);
}
END_TEST

START_TEST(test_restored_paths_are_bounded_in_bytes)
{
    struct pipe_options options = pipe_options_default();
    struct pipe *pipe;

    options.connections.watch_limits.path_bytes = 30;
    pipe = pipe_make(&options);

    ck_assert(restore(pipe, 0, 6));
    ck_assert(!restore(pipe, 1, 1));
    pipe_drop(pipe);
}
END_TEST

Suite *suite_connections_limits(void)
{
    Suite *suite = suite_create("connections_limits");
    TCase *all = tcase_create("limits");

    tcase_add_test(all, test_connections_of_one_host_are_counted);
    tcase_add_test(all, test_an_acl_knows_an_ipv6_client);
    tcase_add_test(all, test_many_hosts_leave_nothing);
    tcase_add_test(all, test_throttler_stops_everybody);
    tcase_add_test(all, test_throttler_goes_on_when_a_client_leaves);
    tcase_add_test(all, test_what_waited_too_long_is_not_executed);
    tcase_add_test(all, test_bytes_in_process_are_bounded);
    tcase_add_test(all, test_a_request_larger_than_the_room_is_taken);
    tcase_add_test(all, test_a_client_that_is_not_read_lives);
    tcase_add_test(all, test_a_throttled_client_that_leaves_counts_as_dropped);
    tcase_add_test(all, test_large_requests_share_a_bound);
    tcase_add_test(all, test_a_large_request_is_refused_by_its_length);
    tcase_add_test(all, test_nothing_without_an_enforced_scheme);
    tcase_add_test(all, test_an_enforced_scheme_opens_the_door);
    tcase_add_test(all, test_an_id_too_long_for_the_quorum_port_is_refused);
    tcase_add_test(all, test_more_ids_than_the_quorum_port_takes_are_refused);
    tcase_add_test(all, test_the_identities_of_a_connection_are_bounded_in_bytes);
    tcase_add_test(all, test_long_identities_count_for_each_write);
    tcase_add_test(all, test_watched_paths_are_bounded_in_bytes);
    tcase_add_test(all, test_a_client_may_restore_twice_the_limit_of_watches);
    tcase_add_test(all, test_restored_watches_of_all_clients_are_bounded);
    tcase_add_test(all, test_restored_paths_are_bounded_in_bytes);
    tcase_add_test(all, test_configuration_reaches_the_limits);
    suite_add_tcase(suite, all);
    return suite;
}
