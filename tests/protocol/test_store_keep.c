/* Tests when a store keeps a history that the leader replaces, and what it records about the
 * origin of its history. */
#include "protocol/store/store_keep.h"

#include "help_store.h"
#include "protocol/store/store_mark.h"
#include "protocol/store/store_note.h"

#include <check.h>
#include <string.h>

static struct rig *rig;

static int64_t z(int64_t epoch, uint32_t counter)
{
    return zxid_make(epoch, counter);
}

static void restart(void)
{
    rig_idle(rig);
    rig_kill(rig);
    disk_kill(rig->disk);
    rig_boot(rig);
}

static void commit(uint32_t count)
{
    store_set_serving(rig->store, true);
    for (uint32_t i = 0; i < count; i++) {
        rig_append(rig);
    }
    rig_idle(rig);
    store_set_serving(rig->store, false);
}

/* The server follows the leader with id a7 in epoch 1, and knows that 1:5 is committed. */
static void setup(void)
{
    rig = rig_make();
    rig_boot(rig);
    rig_set_epoch(rig, 1);
    ck_assert(store_offer_lineage(rig->store, span_text("lineage 1 a7 0")));
    rig_begin(rig);
    store_adopt_lineage(rig->store, &rig->fx);
    rig_end(rig);
    commit(5);
    restart();
}

static void teardown(void)
{
    rig_drop(rig);
}

/* The leader of epoch 2 sends an unrelated tree with `lineage`. Are the old files kept? */
static bool keeps(const char *lineage)
{
    uint32_t sets;
    uint64_t bytes;

    rig_set_epoch(rig, 2);
    (void)store_offer_lineage(rig->store, span_text(lineage));
    store_await_tree(rig->store);
    rig_install(rig, z(2, 9));
    rig_idle(rig);
    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    store_get_aside(rig->store, &sets, &bytes);
    return sets > 0;
}

static const struct {
    const char *lineage;
    bool keeps;
} offers[] = {
    {"lineage 1 a7 100000005 2 3c 200000009", false},
    {"lineage 1 a7 100000090 2 3c 200000009", false},
    {"lineage 1 a7 100000004 2 3c 200000009", true}, /* one committed transaction is missing */
    {"lineage 1 b8 100000090 2 3c 200000009", true}, /* another leader had that epoch */
    {"lineage 2 3c 200000009", true},
    {"", true}, /* Apache */
    {"lineage 1 a7", true},
    {"lineage 1 a7 100000005 ", true},
    {"lineage 1 a7 ffffffffffffffff", true},
};

START_TEST(test_old_files_are_removed_only_with_a_proof)
{
    ck_assert_msg(keeps(offers[_i].lineage) == offers[_i].keeps, "%s", offers[_i].lineage);
}
END_TEST

START_TEST(test_sizes_include_kept_files)
{
    uint64_t before[2];
    uint64_t after[2];
    uint64_t again[2];

    store_get_sizes(rig->store, &before[0], &before[1]);
    ck_assert(keeps(""));
    store_get_sizes(rig->store, &after[0], &after[1]);
    restart();
    store_get_sizes(rig->store, &again[0], &again[1]);

    ck_assert_uint_gt(after[0],
                      before[0] + disk_find(rig->disk, DIR_DATA, "replaced-1.snapshot.0")->len);
    ck_assert_uint_eq(after[1], before[1]);
    ck_assert_uint_eq(again[0], after[0]);
    ck_assert_uint_eq(again[1], after[1]);
}
END_TEST

START_TEST(test_a_committed_transaction_is_not_truncated)
{
    rig_truncate(rig, z(1, 4));
    rig_idle(rig);

    ck_assert(rig->bits & STORE_NO_TRUNC);
    ck_assert(keeps(offers[0].lineage));
}
END_TEST

START_TEST(test_a_reused_epoch_needs_a_snapshot)
{
    ck_assert(store_offer_lineage(rig->store, span_text("lineage 1 a7 100000090")));
    ck_assert(store_offer_lineage(rig->store, span_text("")));
    ck_assert(!store_offer_lineage(rig->store, span_text("lineage 1 b8 100000090")));
}
END_TEST

START_TEST(test_writes_of_a_standalone_server_are_committed)
{
    rig->config.ensemble = false;
    restart();
    ck_assert_uint_eq(rig->trace_events[TRACE_WAS_MEMBER], 1);
    rig_append(rig);
    rig_idle(rig);
    rig_kill(rig);
    disk_power_loss(rig->disk, DISK_LOSE);
    rig->config.ensemble = true;
    rig_boot(rig);
    restart();

    ck_assert(!store_offer_lineage(rig->store, span_text("lineage 1 a7 100000090")));
    rig_truncate(rig, z(1, 5));
    rig_idle(rig);
    ck_assert(rig->bits & STORE_NO_TRUNC);
}
END_TEST

START_TEST(test_a_loss_is_presumed_harmless_only_without_a_sign_of_harm)
{
    rig_append(rig); /* not committed */
    rig_idle(rig);
    rig_set_epoch(rig, 2);
    (void)store_offer_lineage(rig->store, span_text("lineage 1 a7 100000004 2 3c 200000009"));
    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(2, 9)), -1);

    (void)store_offer_lineage(rig->store, span_text(""));
    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(2, 9)), z(1, 5));
    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(1, 5)), z(1, 5));
    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(1, 4)), -1);

    rig_truncate(rig, z(1, 4));
    rig_idle(rig);
    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(2, 9)), -1);
}
END_TEST

/* Without a mark, as in Apache's directory, any transaction may be committed. */
START_TEST(test_a_restart_does_not_forget_that_commits_are_unknown)
{
    disk_put(rig->disk, DIR_DATA, MARK_FILE, span_text(""));
    restart();
    restart();

    ck_assert_int_eq(store_get_presumed_zxid(rig->store, z(2, 9)), -1);
    ck_assert(keeps(""));
}
END_TEST

START_TEST(test_a_tree_from_apache_is_fuzzy_until_the_server_serves)
{
    (void)keeps("");
    restart();
    ck_assert_int_eq(store_fuzzy_zxid(rig->store), INT64_MAX);

    rig_append(rig);
    rig_append(rig);
    commit(3);
    restart();
    ck_assert_int_eq(store_fuzzy_zxid(rig->store), z(2, 11));
}
END_TEST

START_TEST(test_a_tree_from_terrarium_is_exact)
{
    (void)keeps(offers[0].lineage);
    restart();

    ck_assert_int_eq(store_fuzzy_zxid(rig->store), z(2, 9));
}
END_TEST

START_TEST(test_failed_elections_do_not_displace_epochs)
{
    struct lineage lineage = {0};

    for (int64_t epoch = 1; epoch < 500; epoch++) {
        lineage_add(&lineage, (struct lineage_epoch){.epoch = epoch, .last_zxid = z(1, 5)});
    }
    ck_assert_ptr_nonnull(lineage_find(&lineage, 1));
    ck_assert_uint_eq(lineage.count, 2);
}
END_TEST

START_TEST(test_the_longest_note_is_read_back_unless_it_is_corrupt)
{
    struct store_note note = {.standalone = true, .unknown = true, .fuzzy_zxid = INT64_MAX};
    struct store_note found;
    struct store_mark mark;
    char buffer[NOTE_LINE_MAX];
    struct text text;

    for (int64_t epoch = EPOCH_MAX - 100; epoch < EPOCH_MAX; epoch++) {
        lineage_add(&note.lineage, (struct lineage_epoch){epoch, UINT64_MAX, z(epoch, 1)});
    }
    text_init(&text, buffer, sizeof(buffer));
    note_print(&note, &text);

    note_find(span_make(buffer, text.len), &found);
    ck_assert(found.standalone && found.unknown && found.fuzzy_zxid == INT64_MAX);
    ck_assert_uint_eq(found.lineage.count, LINEAGE_EPOCHS);
    ck_assert_int_eq(lineage_common(&note.lineage, &found.lineage), z(EPOCH_MAX - 1, 1));
    ck_assert(!mark_find(span_make(buffer, text.len), &mark)); /* older releases skip it */
    buffer[text.len / 2] ^= 1;
    note_find(span_make(buffer, text.len), &found);
    ck_assert_uint_eq(found.lineage.count, 0);
}
END_TEST

START_TEST(test_lines_that_follow_a_lost_write_are_read)
{
    struct store_note note = {.fuzzy_zxid = 7};
    struct store_mark mark = {.zxid = z(4, 10), .committed = z(4, 9), .accepted = 6};
    char file[2 * 31 + NOTE_LINE_MAX + MARK_LINE_MAX] = {0};
    struct text text;
    size_t len;

    text_init(&text, file + 31, NOTE_LINE_MAX);
    note_print(&note, &text);
    len = 31 + text.len + 31;
    len += mark_put(file + len, &mark);

    note_find(span_make(file, len), &note);
    ck_assert_int_eq(note.fuzzy_zxid, 7);
    mark = MARK_NONE;
    ck_assert(mark_find(span_make(file, len), &mark));
    ck_assert_int_eq(mark.committed, z(4, 9));
}
END_TEST

Suite *suite_store_keep(void)
{
    Suite *suite = suite_create("store_keep");
    TCase *tests = tcase_create("all");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_loop_test(tests, test_old_files_are_removed_only_with_a_proof, 0,
                        sizeof(offers) / sizeof(offers[0]));
    tcase_add_test(tests, test_sizes_include_kept_files);
    tcase_add_test(tests, test_a_committed_transaction_is_not_truncated);
    tcase_add_test(tests, test_a_reused_epoch_needs_a_snapshot);
    tcase_add_test(tests, test_writes_of_a_standalone_server_are_committed);
    tcase_add_test(tests, test_a_loss_is_presumed_harmless_only_without_a_sign_of_harm);
    tcase_add_test(tests, test_a_restart_does_not_forget_that_commits_are_unknown);
    tcase_add_test(tests, test_a_tree_from_apache_is_fuzzy_until_the_server_serves);
    tcase_add_test(tests, test_a_tree_from_terrarium_is_exact);
    tcase_add_test(tests, test_failed_elections_do_not_displace_epochs);
    tcase_add_test(tests, test_the_longest_note_is_read_back_unless_it_is_corrupt);
    tcase_add_test(tests, test_lines_that_follow_a_lost_write_are_read);
    suite_add_tcase(suite, tests);
    return suite;
}
