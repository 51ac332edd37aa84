#include "live/help_probe.h"
#include "live/help_rig.h"

#include <check.h>
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How live/disk/disk.c handles files that are appended to without an answer: `syncedZxid`, whose
 * last line begins with the last synced zxid of the log (protocol/store/files.md). */

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

static int64_t last_mark(size_t *size)
{
    static char text[1 << 18];
    char path[200];
    const char *line;
    FILE *file;

    snprintf(path, sizeof path, "%s/1/version-2/syncedZxid", rig.directory);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    *size = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    ck_assert_uint_gt(*size, 1);
    text[*size - 1] = '\0'; /* the last line feed */
    line = strrchr(text, '\n');
    return (int64_t)strtoull(line == NULL ? text : line + 1, NULL, 16);
}

/* If a client has an answer, the mark covers its write, even if the process is killed at once. */
START_TEST(test_mark_is_there_before_the_answer)
{
    struct probe probe;
    char path[32];
    size_t size;

    rig_make(&rig, 1, "");
    for (int i = 0; i < 25; i++) {
        rig_start_all(&rig);
        probe_init(&probe);
        probe_open_sure(&probe, rig.servers[0].client);
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_create(&probe, path, span_text("v"), 0), 0);

        ck_assert_int_eq(rig_stop(&rig, 0, SIGKILL), 137);

        ck_assert_int_ge(last_mark(&size), probe.zxid);
        probe_drop(&probe);
    }
}
END_TEST

/* The file is replaced when it is too large: later lines go to the new one. */
START_TEST(test_mark_goes_on_in_a_new_file)
{
    struct probe probe;
    size_t size = 0;
    size_t least;

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("v"), 0), 0);
    do {
        least = size;
        for (int i = 0; i < 100; i++) {
            ck_assert_int_eq(probe_set(&probe, "/a", span_text("w")), 0);
        }
        ck_assert_int_ge(last_mark(&size), probe.zxid);
    } while (size > least);

    ck_assert_uint_lt(size, 65536);
    probe_drop(&probe);
}
END_TEST

static struct span filled(int i, uint32_t len)
{
    static char data[1000000];

    for (uint32_t at = 0; at < len; at++) {
        data[at] = (char)('a' + (at * 7 + (uint32_t)i) % 26);
    }
    return span_make(data, len);
}

/* After short appends the log is preallocated with zeros, after long ones it is not. */
START_TEST(test_long_and_short_appends)
{
    static const uint32_t sizes[] = {10, 70000, 300000, 4, 65536, 131072, 3000, 900000, 66000, 1};
    struct probe probe;
    struct span data;
    char path[32];

    rig_make(&rig, 1, _i == 0 ? "" : "preAllocSize=0\n");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    for (int i = 0; i < 60; i++) {
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_create(&probe, path, filled(i, sizes[i % 10] + (uint32_t)i * 37), 0),
                         0);
    }
    probe_drop(&probe);

    ck_assert_int_eq(rig_stop(&rig, 0, SIGKILL), 137);
    rig_start_all(&rig);

    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    for (int i = 0; i < 60; i++) {
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_get(&probe, path, &data), 0);
        ck_assert_msg(span_equal(data, filled(i, sizes[i % 10] + (uint32_t)i * 37)), "%s", path);
    }
    probe_drop(&probe);
}
END_TEST

static int files_of(uint32_t server)
{
    char path[200];
    DIR *directory;
    int count = 0;

    snprintf(path, sizeof path, "%s/%u/version-2", rig.directory, server + 1);
    directory = opendir(path);
    ck_assert_ptr_nonnull(directory);
    while (readdir(directory) != NULL) {
        count++;
    }
    closedir(directory);
    return count;
}

/* A server that is sent a tree removes its old files, all with few syncs; each removal is answered,
 * or it would never serve again. */
START_TEST(test_many_files_are_removed)
{
    struct probe probe;
    uint32_t follower;
    int before;

    rig_make(&rig, 3, "snapCount=2\nforceSnapshotSync=true\n");
    rig_start_all(&rig);
    /* A leader that restarts quickly can be elected again, and then receives no SNAP. */
    follower = (rig_leader(&rig) + 1) % 3;
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[follower].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("v"), 0), 0);
    for (int i = 0; i < 500; i++) {
        ck_assert_int_eq(probe_set(&probe, "/a", span_text("w")), 0);
    }
    probe_drop(&probe);
    before = files_of(follower);
    ck_assert_int_gt(before, 250);

    ck_assert_int_eq(rig_stop(&rig, follower, SIGKILL), 137);
    rig_start_all(&rig);

    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[follower].client);
    ck_assert_int_eq(probe_set(&probe, "/a", span_text("x")), 0);
    ck_assert_int_lt(files_of(follower), 20);
    probe_drop(&probe);
}
END_TEST

Suite *suite_disk(void);
Suite *suite_disk(void)
{
    Suite *suite = suite_create("disk");
    TCase *tcase = tcase_create("disk");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_mark_is_there_before_the_answer);
    tcase_add_test(tcase, test_mark_goes_on_in_a_new_file);
    tcase_add_loop_test(tcase, test_long_and_short_appends, 0, 2);
    tcase_add_test(tcase, test_many_files_are_removed);
    suite_add_tcase(suite, tcase);
    return suite;
}
