#include "live/help_probe.h"
#include "live/help_rig.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

static uint64_t figure(const char *figures, const char *name)
{
    char key[64];
    const char *at;

    snprintf(key, sizeof key, "\"%s\": ", name);
    at = strstr(figures, key);
    ck_assert_ptr_nonnull(at);
    return strtoull(at + strlen(key), NULL, 10);
}

/* Run `terrarium bench` on the server; its result is a JSON object. On a slow machine it runs again
 * for longer, until it has measured more than 1,000 operations. */
static void load(const char *workload, char *figures, size_t capacity)
{
    for (int seconds = 2;; seconds *= 2) {
        char command[512];
        FILE *pipe;

        snprintf(command, sizeof command,
                 BINARY_DIR
                 "/terrarium bench %s --seconds %d --hosts 127.0.0.1:%d --pids %d --json",
                 workload, seconds, rig.servers[0].client, (int)rig.servers[0].pid);
        pipe = popen(command, "r");
        ck_assert_ptr_nonnull(pipe);
        ck_assert_ptr_nonnull(fgets(figures, (int)capacity, pipe));
        ck_assert_int_eq(pclose(pipe), 0); /* no error, no session lost */
        printf("%s", figures);
        if (figure(figures, "operations") > 1000) {
            return;
        }
        ck_assert_int_lt(seconds * 1000, RIG_WAIT_MS / 2);
    }
}

/* The limits are for memory and CPU time, which hardly depend on other load of the machine;
 * bench/scale measures ten thousand sessions. */
START_TEST(test_idle_sessions_cost_little)
{
    const uint64_t sessions = 2000;
    char figures[2048];
    uint64_t before_kib;

    rig_make(&rig, 1, "maxClientCnxns=0\n");
    rig_start_all(&rig);
    before_kib = rig_memory_kib(&rig, 0);

    load("idle --sessions 2000 --rate 1000 --warm 0", figures, sizeof figures);

    ck_assert_uint_lt(figure(figures, "servers_kib"),
                      before_kib + (1024 + 4 * sessions) * rig_slowness());
    ck_assert_uint_lt(figure(figures, "servers_cpu_us") / figure(figures, "operations"),
                      200 * rig_slowness());
}
END_TEST

START_TEST(test_a_thousand_busy_sessions)
{
    char figures[2048];

    rig_make(&rig, 1, "maxClientCnxns=0\n");
    rig_start_all(&rig);

    load("mixed --sessions 1000 --outstanding 2 --size 100", figures, sizeof figures);

    ck_assert_uint_lt(figure(figures, "servers_kib"), 65536 * rig_slowness());
}
END_TEST

#ifdef TERRARIUM_RELEASE_BUILD
START_TEST(test_executable_is_small)
{
    char path[128];
    char command[384];
    struct stat status;

    rig_make(&rig, 1, "");
    snprintf(path, sizeof path, "%s/stripped", rig.directory);
    snprintf(command, sizeof command, "strip -o %s " BINARY_DIR "/terrarium-server", path);
    ck_assert_int_eq(system(command), 0);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_lt(status.st_size, 5000000 * (int64_t)rig_slowness());
}
END_TEST
#endif

Suite *suite_scale(void);
Suite *suite_scale(void)
{
    Suite *suite = suite_create("scale");
    TCase *tcase = tcase_create("scale");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_idle_sessions_cost_little);
    tcase_add_test(tcase, test_a_thousand_busy_sessions);
#ifdef TERRARIUM_RELEASE_BUILD
    tcase_add_test(tcase, test_executable_is_small);
#endif
    suite_add_tcase(suite, tcase);
    return suite;
}
