#include "help_store_case.h"
#include "protocol/store/store_log.h"
#include "tree/acl.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- starting ---- */

START_TEST(test_an_empty_directory_gets_snapshot_0)
{
    rig_boot(rig);

    rig_check(rig, "empty");
    ck_assert(rig->bits & STORE_LOADED);
    ck_assert(store_is_trusted(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), 0);
    ck_assert_int_eq(store_accepted_epoch(rig->store), 0);
    ck_assert(span_is(case_file(DIR_DATA, "acceptedEpoch"), "0"));
    ck_assert(span_is(case_file(DIR_DATA, "currentEpoch"), "0"));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.0"));
}
END_TEST

START_TEST(test_without_autocreate_an_empty_directory_is_not_trusted)
{
    rig->config.autocreate = false;
    rig_boot(rig);

    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert(!store_is_trusted(rig->store));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.0"));
    ck_assert_int_eq(store_append(rig->store, 1, span_make("x", 1)), ERR_REFUSED);

    rig_install(rig, case_zxid(3, 7));
    rig_idle(rig);
    ck_assert(rig->bits & STORE_INSTALLED);
    ck_assert(store_is_trusted(rig->store));
}
END_TEST

/* With db.autocreate=false an empty directory is not trusted, since it may be a lost disk. A file
 * `initialize` allows it for the first start of an ensemble. */
START_TEST(test_an_initialize_file_makes_one_empty_directory_trusted)
{
    rig->config.autocreate = false;
    disk_put(rig->disk, _i == 0 ? DIR_DATA : DIR_LOG, "../initialize", span_make(NULL, 0));
    rig_boot(rig);

    rig_check(rig, "expected to be empty");
    ck_assert(store_is_trusted(rig->store));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.0"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "../initialize"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "../initialize"));

    rig_kill(rig);
    case_erase(DIR_DATA, "snapshot.0");
    rig_boot(rig);
    ck_assert(!store_is_trusted(rig->store)); /* it was valid for one start only */
}
END_TEST

/* It has no other servers from which it could get data. */
START_TEST(test_a_standalone_server_without_autocreate_wants_its_data)
{
    rig->config.ensemble = false;
    rig->config.autocreate = false;
    rig_boot(rig);
    case_expect_refused("snapshot", "create an empty file \"initialize\" in dataDir");

    rig_kill(rig);
    disk_put(rig->disk, DIR_DATA, "../initialize", span_make(NULL, 0));
    rig_boot(rig);
    rig_check(rig, "a new server");
}
END_TEST

/* Otherwise it would allow an empty start on the day when the disk is lost. */
START_TEST(test_an_initialize_file_is_removed_from_a_server_with_data)
{
    case_start(2);
    rig_kill(rig);
    disk_put(rig->disk, DIR_DATA, "../initialize", span_make(NULL, 0));
    disk_put(rig->disk, DIR_LOG, "../initialize", span_make(NULL, 0));
    rig_boot(rig);

    rig_check(rig, "not needed");
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "../initialize"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "../initialize"));
}
END_TEST

/* The removal reports an error although the file is gone, so the next load finds it missing. */
START_TEST(test_a_failed_removal_of_the_initialize_file_is_repeated)
{
    case_start(2);
    rig_kill(rig);
    disk_put(rig->disk, DIR_DATA, "../initialize", span_make(NULL, 0));
    rig->disk->fail_kind = FX_REMOVE;
    rig->disk->fail_nth = 1;
    rig->disk->fail_in_part = true;
    rig_boot(rig);
    ck_assert_int_eq(store_state(rig->store), STORE_FAILED);
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "../initialize"));

    rig_begin(rig);
    store_reload(rig->store, &rig->fx);
    rig_end(rig);
    rig_idle(rig);

    ck_assert_int_eq(store_state(rig->store), STORE_READY);
}
END_TEST

/* Write a log with that name and three txns from `zxid` on, made by a server with another tree; or
 * only the first of them has a wrong digest. */
static void put_log_of_another_tree(const char *name, int64_t zxid, bool once)
{
    static const char *const paths[] = {"/a", "/b", "/c"};
    struct txn txn = {.header = {.time = 1000, .type = OP_CREATE},
                      .has_digest = true,
                      .digest_version = 2,
                      .digest = 12345};
    struct tree *tree = tree_make(&case_heap.mem, &rig->config.tree);
    struct tree_result result;
    struct bytes log;
    struct bytes record;

    tree_result_init(&result, &case_heap.mem);
    bytes_init(&log, &case_heap.mem);
    bytes_init(&record, &case_heap.mem);
    log_put_header(&log);
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        txn.header.zxid = zxid + (int64_t)i;
        txn.create.path = span_text(paths[i]);
        txn.create.acl = acl_open();
        ck_assert_int_eq(tree_apply(tree, &txn, &result), ERR_OK);
        txn.digest = once && i > 0 ? tree_digest(tree) : 12345;
        bytes_clear(&record);
        txn_encode(&record, &txn);
        log_put_record(&log, bytes_span(&record));
    }
    disk_put(rig->disk, DIR_LOG, name, bytes_span(&log));
    bytes_drop(&record);
    bytes_drop(&log);
    tree_result_drop(&result);
    tree_drop(tree);
}

/* Start a standalone server that has such a log after its first snapshot. */
static void start_with_log_of_another_tree(const char *name, int64_t zxid, bool once)
{
    rig->config.ensemble = false;
    rig_boot(rig);
    rig_kill(rig);
    put_log_of_another_tree(name, zxid, once);
    rig_boot(rig);
}

START_TEST(test_a_replay_that_comes_to_another_tree_tells_it_once)
{
    start_with_log_of_another_tree("log.1", 1, false);

    ck_assert_int_eq(store_durable_zxid(rig->store), 3);
    ck_assert_uint_eq(store_digest_mismatches(rig->store), 3);
    ck_assert_uint_eq(rig->trace_events[TRACE_DIGEST_MISMATCH], 1);
}
END_TEST

/* The logs of whole epochs are lost, or the newest snapshot is lost and an old one is left. */
START_TEST(test_another_tree_where_an_epoch_begins_is_refused)
{
    start_with_log_of_another_tree("log.300000001", case_zxid(3, 1), false);
    case_expect_refused("log.300000001", "whole epochs are missing");

    rig_kill(rig);
    rig->config.tree.digest_off = true;
    rig_boot(rig);
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(3, 3));
}
END_TEST

START_TEST(test_a_server_with_missing_epochs_waits_for_everything)
{
    case_start(2);
    rig_set_epoch(rig, 3);
    rig_kill(rig);
    put_log_of_another_tree("log.300000001", case_zxid(3, 1), false);
    rig_boot(rig);

    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert(!store_is_trusted(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), 0);
    ck_assert_uint_eq(rig->trace_events[TRACE_DISK_ERROR], 1);

    rig_install(rig, case_zxid(3, 2)); /* 3:3 is on the disk, but must not come back */
    rig_idle(rig);
    ck_assert(store_is_trusted(rig->store));
    case_restart();
    rig_check(rig, "installed");
}
END_TEST

/* A later digest matches: so nothing is missing, even if the first digest does not match. */
START_TEST(test_one_wrong_digest_where_an_epoch_begins_is_counted)
{
    start_with_log_of_another_tree("log.300000001", case_zxid(3, 1), true);

    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(3, 3));
    ck_assert_uint_eq(store_digest_mismatches(rig->store), 1);
    ck_assert_uint_eq(rig->trace_events[TRACE_DIGEST_MISMATCH], 0);
}
END_TEST

START_TEST(test_a_standalone_server_keeps_no_epoch_files)
{
    rig->config.ensemble = false;
    rig_boot(rig);
    rig_set_epoch(rig, 1);
    case_append(2);
    case_restart();

    rig_check(rig, "standalone");
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "acceptedEpoch"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "currentEpoch"));
}
END_TEST

/* Files written by Apache ZooKeeper 3.8.0. */
START_TEST(test_apaches_files_recover_to_the_recorded_digest)
{
    rig->config.ensemble = false;
    rig->config.tree.extended_types = true;
    case_put_vector(DIR_DATA, "snapshot.0");
    case_put_vector(DIR_LOG, "log.1");
    rig_boot(rig);

    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s", store_why(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), 0x18);
    ck_assert_uint_eq(tree_digest(rig->tree), 0x654428b51);
    ck_assert_uint_eq(history_count(&rig->history), 0x18);
    ck_assert_uint_eq(tree_session_count(rig->tree), 1);
    ck_assert_uint_eq(case_file(DIR_LOG, "log.1").len, 65552);

    rig_kill(rig);
    case_put_vector(DIR_DATA, "snapshot.18");
    rig_boot(rig);
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert_uint_eq(tree_digest(rig->tree), 0x654428b51);
    ck_assert_uint_eq(history_count(&rig->history), 0);
}
END_TEST

/* Written by Apache ZooKeeper 3.8.0, standalone, after 2^32 transactions: its counter has gone on
 * into the half of the epoch, and 0x100000000 is a transaction. */
START_TEST(test_a_standalone_server_may_have_counted_beyond_an_epoch)
{
    rig->config.ensemble = false;
    case_put_vector(DIR_DATA, "snapshot.fffffff0");
    case_put_vector(DIR_LOG, "log.fffffff1");
    rig_boot(rig);

    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s", store_why(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), 0x100000010);
    ck_assert_uint_eq(history_count(&rig->history), 0x20);
    ck_assert_uint_eq(rig->trace_events[TRACE_DIGEST_MISMATCH], 0);
    rig->epoch = 1;
    case_append(3);
    case_restart();
    ck_assert_int_eq(store_durable_zxid(rig->store), 0x100000013);
}
END_TEST

/* Written by a server with a larger jute.maxbuffer than the present one. */
START_TEST(test_long_txns_and_nodes_are_read_back)
{
    char *data = malloc(3000001);

    memset(data, 'x', 3000000);
    data[3000000] = '\0';
    case_start(2);
    rig->data = data;
    case_append(2);
    rig->data = NULL;
    case_append(1);
    case_restart();
    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s", store_why(rig->store));
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 5));
    rig_check(rig, "from the log");

    rig_snapshot(rig);
    rig_idle(rig);
    case_restart();
    rig_check(rig, "from the snapshot");
    ck_assert_uint_eq(history_count(&rig->history), 0);
    free(data);
}
END_TEST

START_TEST(test_apaches_records_are_written_byte_for_byte)
{
    struct bytes apache;
    struct history_txn *txn;

    rig->config.ensemble = false;
    rig->config.tree.extended_types = true;
    case_put_vector(DIR_DATA, "snapshot.0");
    case_put_vector(DIR_LOG, "log.1");
    rig_boot(rig);
    bytes_init(&apache, &case_heap.mem);
    bytes_raw(&apache, case_file(DIR_LOG, "log.1").at, 2510); /* the rest is padding */
    case_erase(DIR_LOG, "log.1");
    struct history from = rig->history;

    history_init(&rig->history, &rig->heap.mem, 500, UINT64_MAX);
    tree_drop(rig->tree);
    store_drop(rig->store);
    tree_result_drop(&rig->result);
    struct mem_heap kept = rig->heap;

    rig->up = false;
    rig_boot(rig);
    for (uint64_t s = from.ring.head; (txn = history_at(&from, s)) != NULL; s++) {
        ck_assert_int_eq(store_append(rig->store, txn->zxid, txn->bytes), ERR_OK);
    }
    rig_begin(rig);
    rig_end(rig);
    rig_idle(rig);

    ck_assert(span_equal(case_file(DIR_LOG, "log.1"), bytes_span(&apache)));
    from.mem = &kept.mem;
    from.ring.mem = &kept.mem;
    history_drop(&from);
    bytes_drop(&apache);
}
END_TEST

/* ---- the log ---- */

START_TEST(test_only_a_finished_sync_counts)
{
    rig_boot(rig);
    rig_set_epoch(rig, 1);

    rig_append(rig);
    ck_assert_int_eq(store_durable_zxid(rig->store), 0);
    ck_assert_int_eq(store_appended_zxid(rig->store), case_zxid(1, 1));
    ck_assert(!store_is_settled(rig->store));
    ck_assert(rig_pump(rig)); /* the write */
    ck_assert_int_eq(store_durable_zxid(rig->store), 0);
    ck_assert(rig_pump(rig)); /* the sync */
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 1));
    ck_assert(store_is_settled(rig->store));
}
END_TEST

START_TEST(test_records_wait_for_the_sync_in_flight_and_go_together)
{
    rig_boot(rig);
    rig_set_epoch(rig, 1);

    rig_append(rig);
    ck_assert_uint_eq(rig->fx.count, 2); /* append, sync */
    for (int i = 0; i < 5; i++) {
        rig_append(rig);
        ck_assert_uint_eq(rig->fx.count, 0);
    }
    ck_assert(rig_pump(rig));
    ck_assert(rig_pump(rig));
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 1));
    rig_idle(rig);
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 6));
    case_restart();
    rig_check(rig, "group");
}
END_TEST

START_TEST(test_without_force_sync_a_write_counts)
{
    rig->config.force_sync = false;
    rig_boot(rig);
    rig_set_epoch(rig, 1);

    rig_append(rig);
    ck_assert_uint_eq(rig->fx.count, 1);
    rig_idle(rig);
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 1));
}
END_TEST

START_TEST(test_a_slow_sync_is_told)
{
    struct metrics metrics = {.now_us = 1000};

    rig->config.metrics = &metrics;
    rig->config.sync_warning_ms = 1000;
    rig_boot(rig);
    rig_set_epoch(rig, 1);
    rig_append(rig);
    metrics.now_us += 1000 * 1000;
    rig_idle(rig);
    ck_assert_uint_eq(rig->trace_events[TRACE_SLOW_SYNC], 0);

    rig_append(rig);
    metrics.now_us += 1001 * 1000;
    rig_idle(rig);
    ck_assert_uint_eq(rig->trace_events[TRACE_SLOW_SYNC], 1);
    ck_assert_uint_eq(metrics.slow_syncs, 1);
}
END_TEST

START_TEST(test_a_new_file_begins_after_a_start)
{
    case_start(3);
    case_restart();
    rig_check(rig, "first");
    case_append(2);

    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_LOG, "log.100000001"));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_LOG, "log.100000004"));
    case_restart();
    rig_check(rig, "second");
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 5));
}
END_TEST

START_TEST(test_a_long_file_is_rolled)
{
    struct file_view view;
    uint32_t logs = 0;

    rig->config.log_size_bytes = 300;
    case_start(1);
    for (int i = 0; i < 10; i++) {
        case_append(1);
    }

    for (uint32_t i = 0; store_file_at(rig->store, i, &view); i++) {
        logs += view.dir == DIR_LOG ? 1 : 0;
        ck_assert_uint_lt(view.size, 300 + 200);
    }
    ck_assert_uint_ge(logs, 3);
    case_restart();
    rig_check(rig, "rolled");
}
END_TEST

START_TEST(test_snapshots_come_after_snap_count_txns)
{
    uint32_t snapshots = 0;
    struct file_view view;

    rig->config.snap_count = 10;
    case_start(0);
    for (int i = 0; i < 60; i++) {
        case_append(1);
    }
    for (uint32_t i = 0; store_file_at(rig->store, i, &view); i++) {
        snapshots += view.dir == DIR_DATA ? 1 : 0;
    }

    ck_assert(rig->bits & STORE_SNAPSHOT);
    ck_assert_uint_ge(snapshots, 6);
    ck_assert_uint_le(snapshots, 13);
    case_restart();
    rig_check(rig, "snapshots");
    ck_assert_uint_lt(history_count(&rig->history), 12);
}
END_TEST

START_TEST(test_a_size_limit_of_zero_causes_no_snapshots)
{
    const bool limited = _i == 1;

    rig->config.snap_size_bytes = limited ? 200 : 0;
    case_start(0);
    rig->bits = 0;
    for (int i = 0; i < 10; i++) {
        case_append(1);
    }

    ck_assert(((rig->bits & STORE_SNAPSHOT) != 0) == limited);
}
END_TEST

/* Otherwise ten million znodes would be written every 100,000 transactions. */
START_TEST(test_snapshots_of_a_large_tree_are_rare)
{
    const bool rarely = _i == 1;
    uint32_t snapshots = 0;
    struct file_view view;

    rig->config.snap_count = 4;
    rig->config.snap_rarely = rarely;
    case_start(0);
    for (int i = 0; i < 120; i++) {
        case_append(1);
    }
    for (uint32_t i = 0; store_file_at(rig->store, i, &view); i++) {
        snapshots += view.dir == DIR_DATA ? 1 : 0;
    }

    ck_assert_uint_ge(snapshots, rarely ? 5 : 30);
    ck_assert_uint_le(snapshots, rarely ? 20 : 60);
    case_restart();
    rig_check(rig, "snapshots");
}
END_TEST

/* ---- epochs ---- */

static void boot_with_epochs(const char *accepted, const char *current)
{
    rig_kill(rig);
    if (accepted == NULL) {
        case_erase(DIR_DATA, "acceptedEpoch");
    } else {
        disk_put(rig->disk, DIR_DATA, "acceptedEpoch", span_text(accepted));
    }
    if (current == NULL) {
        case_erase(DIR_DATA, "currentEpoch");
    } else {
        disk_put(rig->disk, DIR_DATA, "currentEpoch", span_text(current));
    }
    rig_boot(rig);
}

START_TEST(test_missing_epoch_files_take_the_epoch_of_the_last_txn)
{
    case_start(2);
    boot_with_epochs(NULL, "1");
    ck_assert_int_eq(store_accepted_epoch(rig->store), 1);
    ck_assert(span_is(case_file(DIR_DATA, "acceptedEpoch"), "1"));
    boot_with_epochs(NULL, "4"); /* an epoch without txns, which it had accepted */
    ck_assert_int_eq(store_accepted_epoch(rig->store), 4);
    boot_with_epochs("5", NULL);
    ck_assert_int_eq(store_accepted_epoch(rig->store), 5);
    ck_assert_int_eq(store_current_epoch(rig->store), 1);
    ck_assert(span_is(case_file(DIR_DATA, "currentEpoch"), "1"));
}
END_TEST

/* EP-6: after a crash between the durable history and currentEpoch a server must start. */
START_TEST(test_current_epoch_rolls_forward_to_the_last_txn)
{
    case_start(2);
    boot_with_epochs("7", "0");

    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert_int_eq(store_current_epoch(rig->store), 1);
    ck_assert(span_is(case_file(DIR_DATA, "currentEpoch"), "1"));
    ck_assert(span_is(case_file(DIR_DATA, "acceptedEpoch"), "7"));
}
END_TEST

START_TEST(test_epochs_that_contradict_each_other_are_refused)
{
    case_start(2);
    boot_with_epochs("1", "2");
    case_expect_refused("acceptedEpoch", "less than currentEpoch");
    boot_with_epochs("0", "0");
    case_expect_refused("acceptedEpoch", "less than the epoch of the last");
    boot_with_epochs("", "1");
    case_expect_refused("acceptedEpoch", "not contain a valid epoch number");
    boot_with_epochs("1", "one");
    case_expect_refused("currentEpoch", "not contain a valid epoch number");
    boot_with_epochs("1\n", "1\n");
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
}
END_TEST

/* ---- truncation and installation ---- */

START_TEST(test_truncation_makes_a_txn_the_last_one)
{
    case_start(3);
    case_restart();
    rig_check(rig, "t");
    case_append(5);
    rig_snapshot(rig);
    rig_idle(rig);
    case_append(2);

    rig_truncate(rig, case_zxid(1, 5));
    ck_assert_int_eq(store_state(rig->store), STORE_TRUNCATING);
    rig_idle(rig);
    ck_assert(rig->bits & STORE_TRUNCATED);
    rig_check(rig, "truncated");
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 5));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.100000008"));
    rig_set_epoch(rig, 2);
    case_append(2);
    case_restart();
    rig_check(rig, "after truncation");
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(2, 2));
}
END_TEST

START_TEST(test_truncation_to_the_label_of_a_snapshot)
{
    case_start(3);
    rig_truncate(rig, 0);
    rig_idle(rig);

    ck_assert(rig->bits & STORE_TRUNCATED);
    ck_assert_int_eq(store_durable_zxid(rig->store), 0);
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "log.100000001"));
}
END_TEST

START_TEST(test_truncation_to_an_unknown_zxid_changes_nothing)
{
    case_start(3);
    rig_begin(rig);
    store_truncate(rig->store, &rig->fx, case_zxid(0, 9));
    rig_end(rig);
    rig_idle(rig);
    ck_assert(rig->bits & STORE_NO_TRUNC);
    rig->bits = 0;
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    rig_begin(rig);
    store_truncate(rig->store, &rig->fx, case_zxid(1, 9));
    rig_end(rig);
    rig_idle(rig);

    ck_assert(rig->bits & STORE_NO_TRUNC);
    rig_check(rig, "nothing changed");
    ck_assert_int_eq(store_durable_zxid(rig->store), case_zxid(1, 3));
    case_append(1);
    case_restart();
    rig_check(rig, "still nothing changed");
}
END_TEST

START_TEST(test_an_installed_tree_replaces_everything)
{
    static const int64_t labels[] = {0x100000002, 0x100000009, 0x200000000, 0x300000005};

    for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
        struct rig *first = rig;

        rig_drop(first);
        rig = rig_make();
        case_start(2);
        rig_snapshot(rig);
        rig_idle(rig);
        case_append(4);
        rig_set_epoch(rig, 3);

        rig_install(rig, labels[i]);
        rig_append(rig); /* waits */
        rig_idle(rig);
        ck_assert(rig->bits & STORE_INSTALLED);
        ck_assert_int_gt(store_durable_zxid(rig->store), labels[i]);
        case_restart();
        rig_check(rig, "installed");
    }
}
END_TEST

/* The old files up to the new zxid and the txns after it must never be read as one history. */
START_TEST(test_a_damaged_installed_snapshot_is_never_passed_over)
{
    case_start(3);
    rig_set_epoch(rig, 2);
    rig_install(rig, case_zxid(2, 0));
    rig_idle(rig);
    case_append(2);
    rig_kill(rig);
    case_damage(DIR_DATA, "snapshot.200000000", 60);
    rig_boot(rig);

    case_expect_refused("snapshot.200000000", "no older snapshot");
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "log.100000001"));
}
END_TEST

/* A server may leave its leader at any time during an install. */
START_TEST(test_an_install_given_up_leaves_one_history)
{
    bool whole = false;

    for (int steps = 1; !whole; steps++) {
        struct rig *first = rig;

        rig_drop(first);
        rig = rig_make();
        case_start(2);
        rig_snapshot(rig);
        rig_idle(rig);
        case_append(4);
        rig_install(rig, case_zxid(2, 5));
        for (int i = 0; i < steps && !whole; i++) {
            whole = !rig_pump(rig);
        }
        rig_begin(rig);
        store_reload(rig->store, &rig->fx);
        rig_end(rig);
        rig_idle(rig);

        rig_check(rig, "given up");
        ck_assert(disk_find(rig->disk, DIR_DATA, "snapshot.200000005") == NULL ||
                  (disk_find(rig->disk, DIR_DATA, "snapshot.0") == NULL &&
                   disk_find(rig->disk, DIR_LOG, "log.100000001") == NULL));
    }
}
END_TEST

/* After a crash the logs of the old history were still there, and learners were sent transactions
 * that were never committed. */
START_TEST(test_logs_from_before_an_install_are_not_sent)
{
    bool whole = false;
    int installed = 0;

    for (int steps = 1; !whole; steps++) {
        struct store_scan *scan;
        struct rig *first = rig;

        rig_drop(first);
        rig = rig_make();
        case_start(6);
        rig_install(rig, case_zxid(2, 5));
        for (int i = 0; i < steps && !whole; i++) {
            whole = !rig_pump(rig);
        }
        case_restart();
        rig_check(rig, "crashed");
        if (tree_zxid(rig->tree) == case_zxid(2, 5)) {
            installed++;
            ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 3), &scan), ERR_MISSING);
        }
    }
    ck_assert_int_ge(installed, 3);
}
END_TEST

/* ---- scans ---- */

struct found {
    enum scan_result end;
    int64_t floor, first, last;
    uint32_t count;
};

static struct found scan_all(struct store_scan *scan)
{
    struct found found = {0};
    struct scan_txn txn;

    for (;;) {
        rig_begin(rig);
        found.end = store_scan_next(rig->store, scan, &rig->fx, &txn);
        rig_end(rig);
        if (found.end == SCAN_TXN) {
            found.first = found.count == 0 ? txn.zxid : found.first;
            found.last = txn.zxid;
            found.count++;
        } else if (found.end != SCAN_WAIT || !rig_pump(rig)) {
            break;
        }
    }
    found.floor = store_scan_floor(scan);
    return found;
}

START_TEST(test_a_scan_gives_every_txn_behind_a_zxid)
{
    struct store_scan *scan;
    struct found found;

    rig->config.snapshot_factor_ppm = 0;
    case_start(3);
    case_restart();
    rig_check(rig, "scan");
    case_append(3);
    rig_set_epoch(rig, 2);
    case_append(4);

    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 2), &scan), ERR_OK);
    found = scan_all(scan);
    ck_assert_int_eq(found.end, SCAN_END);
    ck_assert_uint_eq(found.count, 8);
    ck_assert_int_eq(found.floor, case_zxid(1, 2));
    ck_assert_int_eq(found.first, case_zxid(1, 3));
    ck_assert_int_eq(found.last, case_zxid(2, 4));
    case_append(2); /* a scan that has reached the end continues with new durable txns */
    found = scan_all(scan);
    ck_assert_uint_eq(found.count, 2);
    ck_assert_int_eq(found.last, case_zxid(2, 6));
    store_scan_close(rig->store, scan);

    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 9), &scan), ERR_OK);
    found = scan_all(scan);
    ck_assert_int_eq(found.floor, case_zxid(1, 6)); /* the caller sends it a TRUNC */
    ck_assert_int_eq(found.first, case_zxid(2, 1));
    store_scan_close(rig->store, scan);
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(0, 9), &scan), ERR_MISSING);
}
END_TEST

/* Like the files of a follower of Apache's that was synchronised twice. Later txns may be in
 * another file, so the learner gets a snapshot. */
START_TEST(test_a_scan_ends_where_txns_were_written_again)
{
    struct store_scan *scan;
    struct found found;
    struct bytes file;
    struct span whole;
    size_t before;

    rig->config.snapshot_factor_ppm = 0;
    case_start(2);
    before = case_file(DIR_LOG, "log.100000001").len;
    case_append(3);
    whole = case_file(DIR_LOG, "log.100000001");
    bytes_init(&file, &case_heap.mem);
    bytes_raw(&file, whole.at, whole.len);
    bytes_raw(&file, whole.at + before, whole.len - before);
    rig_kill(rig);
    case_put_part(DIR_LOG, "log.100000001", &file, file.len);
    rig_boot(rig);
    rig_check(rig, "written again");

    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 3), &scan), ERR_OK);
    found = scan_all(scan);
    ck_assert_int_eq(found.end, SCAN_BROKEN);
    store_scan_close(rig->store, scan);
    bytes_drop(&file);
}
END_TEST

START_TEST(test_a_scan_is_refused_when_a_snapshot_is_cheaper)
{
    struct store_scan *scan;

    case_start(3);
    case_restart();
    rig_check(rig, "scan");
    case_append(3);
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 2), &scan), ERR_LONG);
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 4), &scan), ERR_OK);
    store_scan_close(rig->store, scan);
    rig_kill(rig);
    rig->config.scan_enabled = false;
    rig_boot(rig);
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 4), &scan), ERR_REFUSED);
}
END_TEST

/* ZOOKEEPER-2418: a DIFF with a gap. */
START_TEST(test_a_scan_breaks_at_a_gap)
{
    struct store_scan *scan;

    rig->config.snapshot_factor_ppm = 0;
    case_start_three_files();
    rig_boot(rig);
    rig_check(rig, "scan");
    case_erase(DIR_LOG, "log.100000004");
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 2), &scan), ERR_OK);
    ck_assert_int_eq(scan_all(scan).end, SCAN_BROKEN);
    store_scan_close(rig->store, scan);
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
}
END_TEST

/* Otherwise the piece that it could not keep would look like the end of the log. */
START_TEST(test_a_scan_breaks_without_memory)
{
    struct store_scan *scan;

    case_start(3);
    case_restart();
    ck_assert_int_eq(store_scan_open(rig->store, case_zxid(1, 2), &scan), ERR_OK);

    rig->heap.mem.fail_at = rig->heap.mem.get_count + 1;

    ck_assert_int_eq(scan_all(scan).end, SCAN_BROKEN);
    store_scan_close(rig->store, scan);
}
END_TEST

Suite *suite_store(void)
{
    Suite *suite = suite_create("store");
    TCase *tests = case_add(suite, "start");

    tcase_add_test(tests, test_an_empty_directory_gets_snapshot_0);
    tcase_add_test(tests, test_without_autocreate_an_empty_directory_is_not_trusted);
    tcase_add_loop_test(tests, test_an_initialize_file_makes_one_empty_directory_trusted, 0, 2);
    tcase_add_test(tests, test_a_standalone_server_without_autocreate_wants_its_data);
    tcase_add_test(tests, test_an_initialize_file_is_removed_from_a_server_with_data);
    tcase_add_test(tests, test_a_failed_removal_of_the_initialize_file_is_repeated);
    tcase_add_test(tests, test_a_replay_that_comes_to_another_tree_tells_it_once);
    tcase_add_test(tests, test_another_tree_where_an_epoch_begins_is_refused);
    tcase_add_test(tests, test_a_server_with_missing_epochs_waits_for_everything);
    tcase_add_test(tests, test_one_wrong_digest_where_an_epoch_begins_is_counted);
    tcase_add_test(tests, test_a_standalone_server_keeps_no_epoch_files);
    tcase_add_test(tests, test_apaches_files_recover_to_the_recorded_digest);
    tcase_add_test(tests, test_a_standalone_server_may_have_counted_beyond_an_epoch);
    tcase_add_test(tests, test_long_txns_and_nodes_are_read_back);
    tcase_add_test(tests, test_apaches_records_are_written_byte_for_byte);
    tests = case_add(suite, "log");
    tcase_add_test(tests, test_only_a_finished_sync_counts);
    tcase_add_test(tests, test_records_wait_for_the_sync_in_flight_and_go_together);
    tcase_add_test(tests, test_without_force_sync_a_write_counts);
    tcase_add_test(tests, test_a_slow_sync_is_told);
    tcase_add_test(tests, test_a_new_file_begins_after_a_start);
    tcase_add_test(tests, test_a_long_file_is_rolled);
    tcase_add_test(tests, test_snapshots_come_after_snap_count_txns);
    tcase_add_loop_test(tests, test_a_size_limit_of_zero_causes_no_snapshots, 0, 2);
    tcase_add_loop_test(tests, test_snapshots_of_a_large_tree_are_rare, 0, 2);
    tests = case_add(suite, "epochs");
    tcase_add_test(tests, test_missing_epoch_files_take_the_epoch_of_the_last_txn);
    tcase_add_test(tests, test_current_epoch_rolls_forward_to_the_last_txn);
    tcase_add_test(tests, test_epochs_that_contradict_each_other_are_refused);
    tests = case_add(suite, "change");
    tcase_add_test(tests, test_truncation_makes_a_txn_the_last_one);
    tcase_add_test(tests, test_truncation_to_the_label_of_a_snapshot);
    tcase_add_test(tests, test_truncation_to_an_unknown_zxid_changes_nothing);
    tcase_add_test(tests, test_an_installed_tree_replaces_everything);
    tcase_add_test(tests, test_a_damaged_installed_snapshot_is_never_passed_over);
    tcase_add_test(tests, test_an_install_given_up_leaves_one_history);
    tcase_add_test(tests, test_logs_from_before_an_install_are_not_sent);
    tests = case_add(suite, "scan");
    tcase_add_test(tests, test_a_scan_gives_every_txn_behind_a_zxid);
    tcase_add_test(tests, test_a_scan_ends_where_txns_were_written_again);
    tcase_add_test(tests, test_a_scan_is_refused_when_a_snapshot_is_cheaper);
    tcase_add_test(tests, test_a_scan_breaks_at_a_gap);
    tcase_add_test(tests, test_a_scan_breaks_without_memory);
    return suite;
}
