/* The removal of obsolete and temporary files, which must never stop the store. */
#include "help_store_case.h"

static void make_snapshots(int count)
{
    for (int i = 0; i < count; i++) {
        case_append(3);
        rig_snapshot(rig);
        rig_idle(rig);
    }
}

static void fail_effect(enum fx_kind kind, uint32_t nth)
{
    rig->disk->fail_kind = kind;
    rig->disk->fail_nth = nth;
    rig->disk->fail_seen = 0;
}

static void expect_only_a_warning(void)
{
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert_uint_eq(rig->trace_events[TRACE_DISK_ERROR], 1);
}

START_TEST(test_purge_keeps_what_recovery_needs)
{
    case_start(0);
    make_snapshots(6);
    case_append(1);
    case_restart();
    rig_check(rig, "before purge");
    case_damage(DIR_DATA, "snapshot.10000000f", case_file(DIR_DATA, "snapshot.10000000f").len - 1);

    rig_purge(rig, 3);
    rig_idle(rig);
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.100000012"));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.10000000c"));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.100000009"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.100000006"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "log.100000007"));
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_LOG, "log.10000000a"));
    case_restart();
    rig_check(rig, "after purge");
    rig_kill(rig);
    case_erase(DIR_DATA, "snapshot.100000012");
    case_erase(DIR_DATA, "snapshot.10000000f");
    case_erase(DIR_DATA, "snapshot.10000000c");
    rig_boot(rig);
    rig_check(rig, "from the oldest one kept");
}
END_TEST

/* The purge reads two snapshots, and removes snapshot.0 in two forms, two more, and three logs. */
START_TEST(test_a_failed_purge_leaves_no_gap_and_is_repeated)
{
    case_start(0);
    make_snapshots(5);
    case_put(DIR_DATA, "snapshot.0.gz", span_text("another form"));
    case_restart();
    rig_check(rig, "before the purge");
    fail_effect(_i == 0 ? FX_READ : FX_REMOVE, _i == 0 ? 1 : (uint32_t)_i);

    rig_purge(rig, 3);
    rig_idle(rig);

    expect_only_a_warning();
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_LOG, "log.100000007"));
    fail_effect(FX_REMOVE, 1);
    rig_begin(rig);
    store_reload(rig->store, &rig->fx); /* it must not insist on the removal */
    rig_end(rig);
    rig_idle(rig);
    expect_only_a_warning();
    fail_effect(FX_REMOVE, 0);
    rig_purge(rig, 3);
    rig_idle(rig);
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.0.gz"));
    ck_assert_ptr_null(disk_find(rig->disk, DIR_LOG, "log.100000007"));
    case_restart();
    rig_check(rig, "after the purge");
}
END_TEST

START_TEST(test_a_temporary_file_that_stays_prevents_no_start)
{
    case_start(3);
    case_put(DIR_DATA, "snapshot.100000003.tmp", span_text("incomplete"));
    fail_effect(FX_REMOVE, 1);

    case_restart();

    expect_only_a_warning();
    rig_check(rig, "with the file");
    fail_effect(FX_REMOVE, 1);
    rig_snapshot(rig); /* it needs the same name */
    rig_idle(rig);
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.100000003"));
    make_snapshots(1);
    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.100000003.tmp"));
}
END_TEST

/* On a full disk, only this removal may make room for the next write. */
START_TEST(test_a_temporary_file_is_removed_without_a_write_after_an_error)
{
    case_start(3);
    case_put(DIR_DATA, "snapshot.100000003.tmp", span_text("incomplete"));
    fail_effect(FX_REMOVE, 1);
    case_restart();
    fail_effect(FX_APPEND, 1);
    rig_append(rig);
    rig_idle(rig);
    ck_assert_int_eq(store_state(rig->store), STORE_FAILED);
    ck_assert_ptr_nonnull(disk_find(rig->disk, DIR_DATA, "snapshot.100000003.tmp"));

    fail_effect(FX_REPLACE, 1);
    rig_begin(rig);
    store_reload(rig->store, &rig->fx);
    rig_end(rig);
    rig_idle(rig);

    ck_assert_ptr_null(disk_find(rig->disk, DIR_DATA, "snapshot.100000003.tmp"));
}
END_TEST

START_TEST(test_a_failed_removal_still_stops_trunc_and_snap)
{
    case_start(3);
    make_snapshots(2);
    fail_effect(FX_REMOVE, 1);

    if (_i == 0) {
        rig_truncate(rig, case_zxid(1, 1));
    } else {
        rig_install(rig, case_zxid(1, 1));
    }
    rig_idle(rig);

    ck_assert_int_eq(store_state(rig->store), STORE_FAILED);
}
END_TEST

Suite *suite_store_purge(void);
Suite *suite_store_purge(void)
{
    Suite *suite = suite_create("store_purge");
    TCase *tests = case_add(suite, "purge");

    tcase_add_test(tests, test_purge_keeps_what_recovery_needs);
    tcase_add_loop_test(tests, test_a_failed_purge_leaves_no_gap_and_is_repeated, 0, 8);
    tcase_add_test(tests, test_a_temporary_file_that_stays_prevents_no_start);
    tcase_add_test(tests, test_a_temporary_file_is_removed_without_a_write_after_an_error);
    tcase_add_loop_test(tests, test_a_failed_removal_still_stops_trunc_and_snap, 0, 2);
    return suite;
}
