/* Large transactions that the log and the queue of a learner borrow from the history. */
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

Suite *suite_loans(void)
{
    Suite *suite = suite_create("loans");
    TCase *tests = tcase_create("loans");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, test_a_loan_keeps_only_its_own_txn);
    tcase_add_test(tests, test_the_log_writes_txns_that_have_left_the_history);
    tcase_add_test(tests, test_a_reload_ends_the_loans_of_unwritten_txns);
    tcase_add_test(tests, test_a_queue_counts_a_borrowed_txn_in_full);
    suite_add_tcase(suite, tests);
    return suite;
}
