/* Large transactions that the history shares with the log, the queues of learners and the tree. */
#include "help_store.h"
#include "protocol/store/store_log.h"
#include "protocol/zab/zab_queue.h"

#include <check.h>

#define LARGE_BYTES 100000u

static struct rig *rig;
static struct bytes encoded, expected;
static char large[LARGE_BYTES + 1];

static void setup(void)
{
    rig = rig_make();
    rig_boot(rig);
    bytes_init(&encoded, &rig->fx_heap.mem);
    bytes_init(&expected, &rig->fx_heap.mem);
    for (size_t i = 0; i < LARGE_BYTES; i++) {
        large[i] = (char)('a' + i % 23);
    }
    rig_begin(rig);
}

static void teardown(void)
{
    bytes_drop(&encoded);
    bytes_drop(&expected);
    rig_drop(rig);
}

static struct span push(int64_t zxid, const char *data)
{
    struct history_txn *txn;

    ck_assert_int_eq(history_push(&rig->history, rig_txn(&encoded, zxid, "/a", data), &txn),
                     ERR_OK);
    return txn->bytes;
}

static uint64_t copies_since(uint64_t used_bytes)
{
    return (rig->heap.mem.used_bytes - used_bytes) / LARGE_BYTES;
}

START_TEST(test_a_loan_keeps_only_its_own_txn)
{
    struct span txn;
    uint64_t used;

    for (int64_t zxid = 1; zxid <= 10; zxid++) {
        (void)push(zxid, zxid < 10 ? large : "opens a block with room for the next one");
    }
    txn = push(11, large + LARGE_BYTES - SPLICE_LEAST_BYTES);
    history_borrow(txn);
    history_reset(&rig->history, 11);
    history_begin_step(&rig->history);
    used = rig->heap.mem.used_bytes;

    history_give_back(&rig->history, txn);
    ck_assert_uint_eq(rig->heap.mem.used_bytes, used);
    history_begin_step(&rig->history);
    ck_assert_uint_gt(used - rig->heap.mem.used_bytes, txn.len);
    ck_assert_uint_lt(used - rig->heap.mem.used_bytes, txn.len + 200);
}
END_TEST

START_TEST(test_the_log_writes_txns_that_have_left_the_history)
{
    uint64_t used = rig->heap.mem.used_bytes;
    const struct disk_file *log;

    log_put_header(&expected);
    for (int64_t zxid = 1; zxid <= 30; zxid++) {
        struct span txn = push(zxid, zxid % 3 == 0 ? "small" : large);

        ck_assert_int_eq(store_append(rig->store, zxid, txn), ERR_OK);
        log_put_record(&expected, txn);
    }
    ck_assert_uint_lt(copies_since(used), 30); /* 20, and the room for small ones */
    history_reset(&rig->history, 30);
    rig_end(rig);
    ck_assert_uint_le(disk_find(rig->disk, DIR_LOG, "log.1")->len, LOG_BATCH_BYTES);
    rig_idle(rig);

    log = disk_find(rig->disk, DIR_LOG, "log.1");
    ck_assert(span_equal(span_make(log->at, log->len), bytes_span(&expected)));
    ck_assert_uint_le(copies_since(used), 1);
}
END_TEST

START_TEST(test_a_reload_ends_the_loans_of_unwritten_txns)
{
    uint64_t used = rig->heap.mem.used_bytes;

    ck_assert_int_eq(store_append(rig->store, 1, push(1, large)), ERR_OK);
    store_reload(rig->store, &rig->fx);
    rig_end(rig);
    rig_idle(rig);
    rig_begin(rig);

    ck_assert_uint_lt(rig->heap.mem.used_bytes, used + LARGE_BYTES / 2);
}
END_TEST

START_TEST(test_a_queue_counts_a_borrowed_txn_in_full)
{
    uint64_t used = rig->heap.mem.used_bytes;
    struct splice txn = {.at = 1, .lent = push(1, large)};
    struct zab_queue queue;
    struct spliced first;

    bytes_raw(&expected, "<", 1);
    bytes_raw(&expected, txn.lent.at, txn.lent.len);
    bytes_raw(&expected, ">commit", 7);
    zab_queue_init(&queue, &rig->heap.mem, 100);
    zab_queue_push_txn(&queue, &rig->fx, &(struct spliced){span_text("<>"), &txn, 1},
                       &rig->history);
    zab_queue_push(&queue, &rig->fx, span_text("commit"));
    ck_assert_uint_eq(copies_since(used), 1);
    ck_assert_uint_eq(zab_queue_bytes(&queue), expected.len);
    ck_assert_uint_eq(queue.front.bytes, expected.len);

    history_reset(&rig->history, 1);
    history_begin_step(&rig->history);
    ck_assert_uint_eq(copies_since(used), 1);
    first = zab_queue_first(&queue);
    bytes_clear(&encoded);
    spliced_put(&first, 0, &encoded);
    ck_assert(span_equal(bytes_span(&encoded), bytes_span(&expected)));

    zab_queue_clear(&queue);
    history_begin_step(&rig->history);
    ck_assert_uint_eq(copies_since(used), 0);
}
END_TEST

/* ---- the tree ---- */

static struct txn create(int32_t type, const char *path, struct span value)
{
    return (struct txn){.header.type = type,
                        .create = {.path = span_text(path),
                                   .data.span = value,
                                   .acl = acl_world_read(),
                                   .parent_cversion = -1}};
}

static struct txn set(const char *path, struct txn_data data)
{
    return (struct txn){.header.type = OP_SET_DATA, .set = {.path = span_text(path), .data = data}};
}

static struct tree *make_plain_tree(void)
{
    return tree_make(&rig->fx_heap.mem, &(struct tree_options){0});
}

/* Apply `txn` to the rig's tree as a server does, and to `plain`, which copies every value. */
static void apply(struct tree *plain, struct txn txn)
{
    struct history_txn *entry;
    struct tree_result result;

    txn.header.zxid = history_last_zxid(&rig->history) + 1;
    bytes_clear(&encoded);
    txn_encode(&encoded, &txn);
    tree_result_init(&result, &rig->fx_heap.mem);
    ck_assert_int_eq(tree_apply(plain, &txn, &result), ERR_OK);
    ck_assert_int_eq(history_push(&rig->history, bytes_span(&encoded), &entry), ERR_OK);
    ck_assert_int_eq(txn_decode(entry->bytes, &txn), ERR_OK);
    history_share(entry, &txn);
    ck_assert_int_eq(tree_apply(rig->tree, &txn, &result), ERR_OK);
    tree_result_drop(&result);
    ck_assert_uint_eq(tree_digest(rig->tree), tree_digest(plain));
    ck_assert_uint_eq(tree_data_bytes(rig->tree), tree_data_bytes(plain));
}

static void forget_history(void)
{
    history_reset(&rig->history, history_last_zxid(&rig->history));
    history_begin_step(&rig->history);
}

static const struct node *node_at(const char *path)
{
    return tree_find(rig->tree, span_text(path));
}

static const int32_t creates[] = {OP_CREATE, OP_CREATE2, OP_CREATE_CONTAINER, OP_CREATE_TTL};

START_TEST(test_a_node_shares_its_value_and_outlives_the_history)
{
    uint64_t used = rig->heap.mem.used_bytes;
    struct tree *plain = make_plain_tree();

    apply(plain, create(creates[_i], "/a", span_text(large)));
    ck_assert_uint_eq(copies_since(used), 1);
    forget_history();
    ck_assert_uint_eq(copies_since(used), 1);
    ck_assert(span_is(node_data(node_at("/a")), large));

    apply(plain, (struct txn){.header.type = OP_DELETE, .path = span_text("/a")});
    ck_assert_uint_eq(copies_since(used), 0);
    tree_drop(plain);
}
END_TEST

START_TEST(test_no_write_changes_the_txn_of_the_previous_value)
{
    const struct txn_data values[] = {{.span = span_make(large + 1, LARGE_BYTES - 1)},
                                      {.span = span_make(large, 1000)},
                                      {.span = span_text("x")},
                                      {.is_null = true}};
    struct txn first = set("/a", (struct txn_data){.span = span_make(large, LARGE_BYTES - 1)});
    struct txn next = set("/a", values[_i / 2]);
    uint64_t used = rig->heap.mem.used_bytes;
    struct tree *plain = make_plain_tree();
    const struct history_txn *entry;
    struct txn kept;

    if (_i % 2 == 1) { /* a multi copies its values, in place if the length stays */
        txn_multi_add(&expected, &next);
        next = (struct txn){.header.type = OP_MULTI,
                            .multi = {.raw = bytes_span(&expected), .count = 1}};
    }
    apply(plain, create(OP_CREATE, "/a", span_text("")));
    apply(plain, first);
    ck_assert_uint_eq(copies_since(used), 1);
    entry = history_find(&rig->history, 2);

    apply(plain, next);
    ck_assert(span_equal(node_data(node_at("/a")), values[_i / 2].span));
    ck_assert(node_data_null(node_at("/a")) == values[_i / 2].is_null);
    ck_assert_int_eq(txn_decode(entry->bytes, &kept), ERR_OK);
    ck_assert(span_equal(kept.set.data.span, first.set.data.span));

    apply(plain, first);
    forget_history();
    ck_assert(span_equal(node_data(node_at("/a")), first.set.data.span));
    ck_assert(!node_data_null(node_at("/a")));
    ck_assert_uint_eq(copies_since(used), 1);
    tree_drop(plain);
}
END_TEST

START_TEST(test_a_node_does_not_keep_a_txn_that_is_much_larger_than_its_value)
{
    struct tree *plain = make_plain_tree();
    char path[2000] = "/";
    uint64_t used;

    memset(path + 1, 'p', sizeof(path) - 2);
    apply(plain, create(OP_CREATE, path, span_text("")));
    forget_history();
    used = rig->heap.mem.used_bytes;

    apply(plain, set(path, (struct txn_data){.span = span_text(large)}));
    forget_history();
    ck_assert_uint_eq(rig->heap.mem.used_bytes - used, LARGE_BYTES);
    tree_drop(plain);
}
END_TEST

START_TEST(test_the_digest_is_right_for_every_shared_value)
{
    const char *const paths[] = {"/", "/zookeeper", "/zookeeper/quota", "/missing"};
    struct tree *plain = make_plain_tree();

    rig->history.undigested = _i == 1;
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        apply(plain, set(paths[i], (struct txn_data){.span = span_text(large)}));
    }
    tree_drop(plain);
}
END_TEST

START_TEST(test_a_replay_shares_values_too)
{
    struct txn txn;

    ck_assert_int_eq(store_append(rig->store, 1, push(1, large)), ERR_OK);
    rig_end(rig);
    rig_idle(rig);
    rig_begin(rig);
    store_reload(rig->store, &rig->fx);
    rig_end(rig);
    rig_idle(rig);
    rig_begin(rig);

    ck_assert(span_is(node_data(node_at("/a")), large));
    ck_assert_int_eq(txn_decode(history_find(&rig->history, 1)->bytes, &txn), ERR_OK);
    ck_assert_ptr_eq(node_data(node_at("/a")).at, txn.create.data.span.at);
}
END_TEST

Suite *suite_loans(void)
{
    Suite *suite = suite_create("loans");
    TCase *tests = tcase_create("loans");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, test_a_loan_keeps_only_its_own_txn);
    tcase_add_test(tests, test_the_log_writes_txns_that_have_left_the_history);
    tcase_add_test(tests, test_a_reload_ends_the_loans_of_unwritten_txns);
    tcase_add_test(tests, test_a_queue_counts_a_borrowed_txn_in_full);
    tcase_add_loop_test(tests, test_a_node_shares_its_value_and_outlives_the_history, 0, 4);
    tcase_add_loop_test(tests, test_no_write_changes_the_txn_of_the_previous_value, 0, 8);
    tcase_add_test(tests, test_a_node_does_not_keep_a_txn_that_is_much_larger_than_its_value);
    tcase_add_loop_test(tests, test_the_digest_is_right_for_every_shared_value, 0, 2);
    tcase_add_test(tests, test_a_replay_shares_values_too);
    suite_add_tcase(suite, tests);
    return suite;
}
