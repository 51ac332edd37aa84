/* When a leader's snapshot replaces a history that may be the only copy, the store moves that
 * history aside. At every point and under any disk fault, all of it must still exist, either in
 * its original place or in the new one. */
#include "help_trial.h"
#include "protocol/store/store_aside.h"
#include "protocol/store/store_descent.h"

#include <check.h>
#include <stdio.h>

static int64_t z(int64_t epoch, uint32_t counter)
{
    return zxid_make(epoch, counter);
}

static void append(struct rig *rig, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        rig_append(rig);
    }
    rig_idle(rig);
}

/* Write three snapshots and two logs, as a standalone server. */
static void write_alone(struct rig *rig)
{
    rig->epoch = 0;
    append(rig, 3);
    rig_snapshot(rig);
    rig_idle(rig);
    append(rig, 2);
    rig_snapshot(rig);
    rig_idle(rig);
    append(rig, 2);
}
#define ALONE_LAST 7

/* A leader sends a tree that has nothing of it. */
static void install(struct rig *rig, int64_t zxid)
{
    if (!rig_is_over(rig)) {
        store_await_tree(rig->store);
        rig_install(rig, zxid);
        rig_idle(rig);
    }
}

static void script_behind(struct rig *rig)
{
    write_alone(rig);
    install(rig, 0); /* snapshot.0 is in the old history, too */
}

static void script_ahead(struct rig *rig)
{
    write_alone(rig);
    install(rig, z(1, 4));
}

static struct rig *make_packed(void)
{
    struct rig *rig = rig_make();

    rig->config.pack_snapshots = true;
    return rig;
}

static uint64_t alone_digest(void)
{
    struct rig *rig = rig_make();
    uint64_t digest;

    rig_boot(rig);
    write_alone(rig);
    digest = tree_digest(rig->tree);
    rig_drop(rig);
    return digest;
}

static uint32_t count_aside(const struct disk *disk, uint32_t number)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < disk->seen.count; i++) {
        count += aside_parse(span_text(disk->seen.files[i].name), NULL) == number ? 1 : 0;
    }
    return count;
}

/* The moved files must be a complete history with the same end. */
static void check_set(const struct disk *disk, uint32_t number, const char *what)
{
    struct rig *rig = rig_make();

    for (uint32_t i = 0; i < disk->seen.count; i++) {
        const struct disk_file *file = &disk->seen.files[i];
        struct span rest;

        if (aside_parse(span_text(file->name), &rest) == number) {
            disk_put(rig->disk, file->dir, (const char *)rest.at, span_make(file->at, file->len));
        }
    }
    rig_boot(rig);
    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s: %s", what, store_why(rig->store));
    ck_assert_msg(history_last_zxid(&rig->history) == ALONE_LAST, "%s: the set ends at 0x%llx",
                  what, (unsigned long long)history_last_zxid(&rig->history));
    ck_assert_msg(tree_digest(rig->tree) == alone_digest(), "%s: the set has another tree", what);
    rig_drop(rig);
}

/* The store is READY: everything that was acknowledged must be in its place or aside. */
static void judge(struct rig *rig, int64_t durable, int64_t installed, const char *what)
{
    uint32_t sets;
    uint64_t bytes;
    int64_t last;

    ck_assert_msg(store_state(rig->store) == STORE_READY, "%s: %s", what, store_why(rig->store));
    ck_assert_msg(store_is_trusted(rig->store), "%s: not trusted", what);
    store_get_aside(rig->store, &sets, &bytes);
    last = history_last_zxid(&rig->history);
    if (sets == 0) {
        ck_assert_msg(last >= durable && last <= ALONE_LAST, "%s: 0x%llx of 0x%llx is left", what,
                      (unsigned long long)last, (unsigned long long)durable);
        ck_assert_uint_eq(count_aside(rig->disk, 1), 0);
        return;
    }
    ck_assert_msg(sets == 1 && bytes > 0, "%s: %u sets", what, sets);
    ck_assert_msg(last == installed, "%s: 0x%llx is not what was installed", what,
                  (unsigned long long)last);
    check_set(rig->disk, 1, what);
}

/* The promise of the store so far: how far the history is durable, or that it is aside. */
static int64_t told(const struct rig *rig)
{
    uint32_t sets;
    uint64_t bytes;

    store_get_aside(rig->store, &sets, &bytes);
    return sets > 0 ? INT64_MAX : rig->installing ? ALONE_LAST : rig->line->floor;
}

static void judge_behind(struct rig *rig, int64_t durable, const char *what)
{
    judge(rig, durable, 0, what);
}

static void judge_ahead(struct rig *rig, int64_t durable, const char *what)
{
    judge(rig, durable, z(1, 4), what);
}

static const struct trial behind = {
    .make = rig_make, .run = script_behind, .told = told, .judge = judge_behind};
static const struct trial ahead = {
    .make = rig_make, .run = script_ahead, .told = told, .judge = judge_ahead};
static const struct trial ahead_packed = {
    .make = make_packed, .run = script_ahead, .told = told, .judge = judge_ahead};

START_TEST(test_a_tree_from_before_survives_power_loss)
{
    trial_lose_power(&behind);
}
END_TEST
START_TEST(test_a_tree_from_before_survives_being_killed)
{
    trial_kill(&behind);
}
END_TEST
START_TEST(test_a_tree_from_before_survives_it_twice)
{
    trial_lose_power_twice(&behind);
}
END_TEST
START_TEST(test_a_tree_from_before_survives_disk_errors)
{
    trial_fail(&behind);
}
END_TEST
START_TEST(test_a_later_tree_survives_power_loss)
{
    trial_lose_power(&ahead);
}
END_TEST
START_TEST(test_a_later_tree_survives_power_loss_packed)
{
    trial_lose_power(&ahead_packed);
}
END_TEST
START_TEST(test_a_later_tree_survives_being_killed)
{
    trial_kill(&ahead);
}
END_TEST
START_TEST(test_a_later_tree_survives_it_twice)
{
    trial_lose_power_twice(&ahead);
}
END_TEST
START_TEST(test_a_later_tree_survives_disk_errors)
{
    trial_fail(&ahead);
}
END_TEST

START_TEST(test_a_field_ends_with_a_file_that_lacks_its_last_newline)
{
    struct span about = span_text("state: moving\nfiles: 12\n");
    struct span value;

    about.len -= strlen("2\n");

    ck_assert(aside_field(about, "files", &value));
    ck_assert(span_is(value, "1"));
}
END_TEST

/* Without the zxid of the new snapshot, the store cannot tell which files it replaces. */
START_TEST(test_a_corrupt_about_file_moves_nothing)
{
    struct rig *rig = rig_make();
    struct file_view view;
    uint32_t files = 0;
    char about[80];

    rig_boot(rig);
    write_alone(rig);
    while (store_file_at(rig->store, files, &view)) {
        files++;
    }
    rig_kill(rig);
    snprintf(about, sizeof(about), "state: moving\nreplaced by: 0x?\nfiles: %u\n", files);
    disk_put(rig->disk, DIR_DATA, ASIDE_PREFIX "1." ASIDE_ABOUT, span_text(about));

    rig_boot(rig);

    ck_assert_int_eq(store_state(rig->store), STORE_READY);
    ck_assert_int_eq(history_last_zxid(&rig->history), ALONE_LAST);
    rig_drop(rig);
}
END_TEST

Suite *suite_store_aside(void)
{
    Suite *suite = suite_create("store_aside");
    TCase *tests = tcase_create("all");

    tcase_set_timeout(tests, 300);
    tcase_add_test(tests, test_a_tree_from_before_survives_power_loss);
    tcase_add_test(tests, test_a_tree_from_before_survives_being_killed);
    tcase_add_test(tests, test_a_tree_from_before_survives_it_twice);
    tcase_add_test(tests, test_a_tree_from_before_survives_disk_errors);
    tcase_add_test(tests, test_a_later_tree_survives_power_loss);
    tcase_add_test(tests, test_a_later_tree_survives_power_loss_packed);
    tcase_add_test(tests, test_a_later_tree_survives_being_killed);
    tcase_add_test(tests, test_a_later_tree_survives_it_twice);
    tcase_add_test(tests, test_a_later_tree_survives_disk_errors);
    tcase_add_test(tests, test_a_field_ends_with_a_file_that_lacks_its_last_newline);
    tcase_add_test(tests, test_a_corrupt_about_file_moves_nothing);
    suite_add_tcase(suite, tests);
    return suite;
}
