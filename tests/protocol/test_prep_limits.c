/* Prep: every transaction can be read back, and a request whose transaction would be too large is
 * refused. */
#include "protocol/help_prep.h"
#include "protocol/request/prep_limit.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>

static struct prep_options limited(uint32_t txn_max)
{
    struct prep_options options = prep_options_default(true);

    options.txn_max = txn_max;
    return options;
}

static struct wire_request create_of(const char *path, struct span data)
{
    struct wire_request request = bench_make(OP_CREATE, path);

    request.data = data;
    return request;
}

/* Four names of 700,000 bytes: a list of them would be too long, but the session must end all the
 * same. */
START_TEST(test_a_session_that_owns_more_than_fits_can_be_closed)
{
    struct prep_options options = prep_options_default(true);
    char *path = malloc(700001);

    bench_begin(&options);
    memset(path, 'x', 700000);
    path[0] = '/';
    path[700000] = '\0';
    for (char c = 'a'; c < 'e'; c++) {
        path[1] = c;
        ck_assert_int_eq(bench_create(path, MODE_EPHEMERAL), ZK_OK);
    }
    bench_apply_next();

    ck_assert_int_eq(bench_close_session(SESSION), ZK_OK);

    ck_assert_uint_le(bench.txn.len, options.txn_max);
    ck_assert(bench.last.close.absent && !bench.last.has_digest);
    ck_assert_int_eq(bench_set(path, -1), ZK_SESSIONEXPIRED);
    bench_apply_all();
    ck_assert_ptr_null(tree_ephemeral_first(bench.tree, SESSION));
    ck_assert_ptr_null(tree_find(bench.tree, span_text(path)));
    free(path);
    bench_end();
}
END_TEST

/* One item "auth" stands for every id of the connection. */
START_TEST(test_an_acl_that_grows_too_long_is_refused)
{
    struct prep_options options = limited(4096);
    struct wire_request request = bench_make(OP_CREATE, "/a");
    struct bytes raw;
    char id[300];

    bench_begin(&options);
    bytes_init(&raw, &bench.heap.mem);
    acl_write_item(&raw, (struct acl){.perms = PERM_ALL, .scheme = span_text("auth")});
    request.acl = (struct acl_list){.raw = bytes_span(&raw), .count = 1};
    for (int i = 0; i < 12; i++) {
        snprintf(id, sizeof id, "%0290d:x", i);
        bench_add_auth("digest", id);
    }
    ck_assert_int_eq(bench_prepare(&request), ZK_OK);
    ck_assert_uint_le(bench.txn.len, options.txn_max);
    bench_apply_all();
    for (int i = 12; i < 14; i++) {
        snprintf(id, sizeof id, "%0290d:x", i);
        bench_add_auth("digest", id);
    }

    request.path = span_text("/b");
    ck_assert_int_eq(bench_prepare(&request), ZK_BADARGUMENTS);
    request.path = span_text("/a");
    request.type = OP_SET_ACL;
    ck_assert_int_eq(bench_prepare(&request), ZK_BADARGUMENTS);

    ck_assert_uint_eq(prep_pending(bench.prep), 0);
    bytes_drop(&raw);
    bench_end();
}
END_TEST

/* A follower may have a larger jute.maxbuffer than its leader. */
START_TEST(test_a_request_that_is_longer_than_a_transaction_is_refused)
{
    struct prep_options options = limited(4096);
    struct wire_request request;
    char data[4096] = {0};

    bench_begin(&options);
    request = create_of("/a", span_make(data, 3900));
    ck_assert_int_eq(bench_prepare(&request), ZK_OK);
    ck_assert_uint_le(bench.txn.len, options.txn_max);
    request = create_of("/b", span_make(data, 4050));
    ck_assert_int_eq(bench_prepare(&request), ZK_BADARGUMENTS);
    request = bench_make(OP_SET_DATA, "/a");
    request.data = span_make(data, 4050);
    ck_assert_int_eq(bench_prepare(&request), ZK_BADARGUMENTS);
    bench_apply_all();
    ck_assert_uint_eq(prep_pending(bench.prep), 0);
    bench_end();
}
END_TEST

/* Sequence numbers and lists make a multi longer than its request. The op that does not fit gets
 * the error, nothing of the multi is done, and the transaction of the refusal fits. */
START_TEST(test_a_multi_that_grows_too_long_fails_at_the_op_without_room)
{
    struct prep_options options = limited(4096);
    struct wire_request op = bench_make(OP_CREATE, "/a");
    struct txn_multi rest;
    struct txn sub;
    struct bytes body;
    uint32_t failed = 0;

    bench_begin(&options);
    bytes_init(&body, &bench.heap.mem);
    for (int i = 0; i < 10; i++) {
        char id[64];
        snprintf(id, sizeof id, "%050d:x", i);
        bench_add_auth("digest", id);
    }
    op.acl = (struct acl_list){.raw = span_make("\0\0\0\x1f\0\0\0\4auth\0\0\0\0", 16), .count = 1};
    op.flags = MODE_PERSISTENT_SEQUENTIAL;
    for (int i = 0; i < 60; i++) {
        wire_multi_put(&body, &op);
    }
    wire_multi_end(&body);

    ck_assert_int_eq(bench_prepare_raw(OP_MULTI, bytes_span(&body)), ERR_OK);

    ck_assert_int_eq(prep_last_code(bench.prep), ZK_BADARGUMENTS);
    ck_assert_uint_le(bench.txn.len, options.txn_max);
    ck_assert_int_eq(bench.last.multi.count, 60);
    for (rest = bench.last.multi; txn_multi_next(&rest, &bench.last, &sub);) {
        if (sub.header.type == OP_ERROR && failed++ == 0) {
            ck_assert_int_eq(sub.error, ZK_BADARGUMENTS);
            ck_assert_uint_lt(rest.count, 59);
        }
    }
    ck_assert_uint_gt(failed, 50);
    bench_apply_all();
    ck_assert_uint_eq(prep_pending(bench.prep), 0);
    ck_assert_ptr_null(tree_find(bench.tree, span_text("/a0000000000")));
    bytes_drop(&body);
    bench_end();
}
END_TEST

START_TEST(test_nodes_are_bounded)
{
    struct prep_options options = prep_options_default(true);

    options.nodes_max = 6; /* 4 of them always exist */
    bench_begin(&options);
    while (tree_node_count(bench.tree) < 6) {
        char path[16];

        snprintf(path, sizeof path, "/n%u", (uint32_t)tree_node_count(bench.tree));
        ck_assert_int_eq(bench_create(path, 0), ZK_OK);
        bench_apply_all();
    }
    ck_assert_int_eq(bench_create("/one_more", 0), ZK_QUOTAEXCEEDED);
    ck_assert_int_eq(bench_delete("/n5", -1), ZK_OK);
    bench_apply_all();
    ck_assert_int_eq(bench_create("/one_more", 0), ZK_OK);
    bench_apply_all();
    bench_end();
}
END_TEST

/* Without enforceQuota a write above the limit is not refused, but logged. */
START_TEST(test_going_beyond_a_quota_is_told)
{
    struct prep_options options = prep_options_default(true);
    struct wire_request limits = create_of("/zookeeper/quota/a/zookeeper_limits",
                                           span_text("count=2,bytes=-1=;countHardLimit=3"));
    const struct quota_excess *excess;

    for (int enforce = 0; enforce < 2; enforce++) {
        options.enforce_quota = enforce == 1;
        bench_begin(&options);
        ck_assert_int_eq(bench_create("/a", 0), ZK_OK);
        ck_assert_int_eq(bench_create("/a/1", 0), ZK_OK);
        ck_assert_int_eq(bench_create("/zookeeper/quota/a", 0), ZK_OK);
        ck_assert_int_eq(bench_prepare(&limits), ZK_OK);
        ck_assert_int_eq(bench_create("/zookeeper/quota/a/zookeeper_stats", 0), ZK_OK);
        bench_apply_all();

        ck_assert_int_eq(bench_create("/a/2", 0), ZK_OK);
        ck_assert_ptr_null(prep_last_excess(bench.prep));
        bench_apply_all();
        ck_assert_int_eq(bench_create("/a/3", 0), enforce ? ZK_QUOTAEXCEEDED : ZK_OK);
        excess = prep_last_excess(bench.prep);
        ck_assert_ptr_nonnull(excess);
        ck_assert(span_is(excess->path, "/a"));
        ck_assert_int_eq(excess->used, 4);
        ck_assert_int_eq(excess->limit, 3);
        ck_assert_int_eq(excess->hard, enforce);
        ck_assert_int_eq(bench_create("/b", 0), ZK_OK);
        ck_assert_ptr_null(prep_last_excess(bench.prep));
        bench_apply_all();
        bench_end();
    }
}
END_TEST

static int32_t prepare_creates(uint32_t count)
{
    struct wire_request op = bench_make(OP_CREATE, "/m");
    struct bytes body;

    op.acl = acl_open();
    op.flags = MODE_PERSISTENT_SEQUENTIAL;
    bytes_init(&body, &bench.heap.mem);
    for (uint32_t i = 0; i < count; i++) {
        wire_multi_put(&body, &op);
    }
    wire_multi_end(&body);
    ck_assert_int_eq(bench_prepare_raw(OP_MULTI, bytes_span(&body)), ERR_OK);
    bytes_drop(&body);
    return prep_last_code(bench.prep);
}

START_TEST(test_nodes_in_flight_count_for_the_bound)
{
    struct prep_options options = prep_options_default(true);

    options.nodes_max = 7; /* 4 of them always exist */
    bench_begin(&options);

    ck_assert_int_eq(bench_create("/a", 0), ZK_OK);
    ck_assert_int_eq(prepare_creates(3), ZK_QUOTAEXCEEDED);
    ck_assert_int_eq(prepare_creates(2), ZK_OK);
    ck_assert_int_eq(bench_create("/b", 0), ZK_QUOTAEXCEEDED);
    ck_assert_int_eq(bench_delete("/a", -1), ZK_OK);
    ck_assert_int_eq(bench_create("/b", 0), ZK_OK);

    bench_apply_all();
    ck_assert_uint_eq(tree_node_count(bench.tree), 7);
    bench_end();
}
END_TEST

/* The open ACL has 23 bytes. */
constexpr int64_t SHORT_NODE_BYTES = TREE_NODE_BYTES + 23 + 2;

START_TEST(test_the_tree_grows_exactly_to_its_limit)
{
    struct prep_options options = prep_options_default(true);
    struct wire_request fitting = create_of("/a", span_text("x"));
    struct wire_request one_byte_more = create_of("/b", span_text("xx"));
    int64_t limit;

    bench_begin(&options);
    limit = tree_get_size(bench.tree).total + 2 * (SHORT_NODE_BYTES + 1);
    prep_set_tree_limit(bench.prep, limit);

    ck_assert_int_eq(bench_prepare(&fitting), ZK_OK);
    ck_assert_int_eq(bench_prepare(&one_byte_more), ZK_QUOTAEXCEEDED);
    ck_assert_int_eq(prep_last_refused_bytes(bench.prep), limit + 1);
    ck_assert_int_eq(prepare_creates(1), ZK_QUOTAEXCEEDED);
    fitting = create_of("/b", span_text("x"));
    ck_assert_int_eq(bench_prepare(&fitting), ZK_OK);
    ck_assert_int_eq(prep_last_refused_bytes(bench.prep), 0);

    bench_apply_all();
    ck_assert_int_eq(tree_get_size(bench.tree).total, limit);
    ck_assert_int_eq(bench_create("/c", 0), ZK_QUOTAEXCEEDED);
    bench_apply_all();
    bench_end();
}
END_TEST

START_TEST(test_each_kind_of_growth_has_its_bound)
{
    static const struct {
        struct tree_size before, after; /* total, persistent; the limit is 80,000 */
        bool admitted;
    } cases[] = {
        {{79000, 70000}, {80000, 71000}, true},
        {{79000, 70000}, {80001, 71001}, false},
        {{80000, 80000}, {84096, 80000}, true}, /* the reserve */
        {{80000, 80000}, {84097, 80000}, false},
        {{89000, 10000}, {90000, 10000}, true},
        {{89000, 10000}, {90001, 10000}, false},
        {{90000, 79000}, {90000, 80000}, true}, /* ephemerals become persistent */
        {{90000, 79000}, {89999, 80001}, false},
        {{209000, 200000}, {210000, 200000}, true}, /* a tree that was loaded */
        {{209000, 200000}, {210001, 200000}, false},
        {{300000, 200000}, {300000, 200000}, true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        ck_assert_msg(prep_limit_admits(80000, cases[i].before, cases[i].after) ==
                          cases[i].admitted,
                      "case %zu", i);
    }
}
END_TEST

START_TEST(test_the_reserve_for_sessions_follows_the_limit)
{
    ck_assert_uint_eq(prep_limit_sessions(1), 10000);
    ck_assert_uint_eq(prep_limit_sessions(INT64_C(64) << 20), 32768);
}
END_TEST

Suite *suite_prep_limits(void);
Suite *suite_prep_limits(void)
{
    Suite *suite = suite_create("prep_limits");
    TCase *all = tcase_create("all");

    tcase_add_test(all, test_a_session_that_owns_more_than_fits_can_be_closed);
    tcase_add_test(all, test_an_acl_that_grows_too_long_is_refused);
    tcase_add_test(all, test_a_request_that_is_longer_than_a_transaction_is_refused);
    tcase_add_test(all, test_a_multi_that_grows_too_long_fails_at_the_op_without_room);
    tcase_add_test(all, test_nodes_are_bounded);
    tcase_add_test(all, test_nodes_in_flight_count_for_the_bound);
    tcase_add_test(all, test_the_tree_grows_exactly_to_its_limit);
    tcase_add_test(all, test_each_kind_of_growth_has_its_bound);
    tcase_add_test(all, test_the_reserve_for_sessions_follows_the_limit);
    tcase_add_test(all, test_going_beyond_a_quota_is_told);
    suite_add_tcase(suite, all);
    return suite;
}
