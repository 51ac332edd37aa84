#define _GNU_SOURCE
#include "live/help_load.h"
#include "live/help_probe.h"

#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

START_TEST(test_what_one_server_acknowledged_all_have)
{
    struct probe probe;
    struct span data;

    rig_make(&rig, 3, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("one"), 0), 0);
    for (uint32_t i = 1; i < 3; i++) {
        probe_hang_up(&probe);                          /* the session moves */
        probe_open_sure(&probe, rig.servers[i].client); /* refused until they have our zxid */

        ck_assert_int_eq(probe_sync(&probe, "/a"), 0);

        ck_assert_int_eq(probe_get(&probe, "/a", &data), 0);
        ck_assert(span_is(data, "one"));
    }
    probe_drop(&probe);
}
END_TEST

START_TEST(test_restart_of_all_keeps_data)
{
    static const int signals[2] = {SIGTERM, SIGKILL};
    struct load load;

    rig_make(&rig, 3, "snapCount=500\n"); /* snapshots are written all the time */
    rig_start_all(&rig);
    load_make(&load, &rig, 6, 8);
    load_run(&load, 4000);
    for (int k = 0; k < 2; k++) {
        for (uint32_t i = 0; i < 3; i++) { /* under load */
            kill(rig.servers[i].pid, signals[k]);
        }
        for (uint32_t i = 0; i < 3; i++) {
            ck_assert_int_eq(rig_wait_exit(&rig, i), k == 0 ? 0 : 128 + SIGKILL);
        }

        rig_start_all(&rig);

        load_run_each(&load, 50);
    }
    load_finish(&load);
    load_check_all(&load);
    ck_assert_uint_eq(load.expired, 0);
    load_drop(&load);
}
END_TEST

static int compare_u64(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

START_TEST(test_killed_leaders_lose_nothing)
{
    uint32_t kills = getenv("TERRARIUM_LONG") != NULL ? 50 : 5;
    uint64_t gaps_us[50];
    struct load load;

    rig_make(&rig, 3, "");
    rig_start_all(&rig);
    load_make(&load, &rig, 9, 8);
    load_run(&load, 1000);
    for (uint32_t k = 0; k < kills; k++) {
        uint32_t leader = rig_leader(&rig);

        load_run_each(&load, 20);
        load_watch_gap(&load);
        ck_assert_int_eq(rig_stop(&rig, leader, SIGKILL), 128 + SIGKILL);
        load_run_each(&load, 20);
        gaps_us[k] = load.gap_us;
        rig_start(&rig, leader);
        rig_wait_serving(&rig, leader);
    }
    load_run_each(&load, 20);
    load_finish(&load);
    load_check_all(&load);
    ck_assert_uint_eq(load.expired, 0);
    ck_assert_uint_gt(load.reconnects, 0); /* clients of the killed leaders; the others stay */
    qsort(gaps_us, kills, sizeof gaps_us[0], compare_u64);
    printf("%u killed leaders: %llu creates acknowledged, none lost; longest pause of writes "
           "%llu ms in the median, %llu to %llu ms\n",
           kills, (unsigned long long)load.acked, (unsigned long long)gaps_us[kills / 2] / 1000,
           (unsigned long long)gaps_us[0] / 1000, (unsigned long long)gaps_us[kills - 1] / 1000);
    load_drop(&load);
}
END_TEST

/* A follower that hangs must not use up the leader's memory or delay others. syncLimit outlasts the
 * test, so a leader that waits for this follower never finishes the writes. */
START_TEST(test_stopped_follower_holds_up_nobody)
{
    struct load load;
    uint32_t leader;
    uint32_t follower;
    uint64_t before_kib;

    rig_make(&rig, 3, "syncLimit=1000\n");
    rig_start_all(&rig);
    leader = rig_leader(&rig);
    follower = (leader + 1) % 3;
    load_make(&load, &rig, 6, 16);
    load_run(&load, 500);
    before_kib = rig_memory_kib(&rig, leader);
    kill(rig.servers[follower].pid, SIGSTOP);

    load_run(&load, 20000);

    ck_assert_uint_lt(rig_memory_kib(&rig, leader) - before_kib, 65536 * rig_slowness());
    kill(rig.servers[follower].pid, SIGCONT);
    load_run_each(&load, 20);
    load_finish(&load);
    load_check_all(&load);
    load_drop(&load);
}
END_TEST

/* Without lag files, the data waiting for a follower that does not read is limited: then its
 * connection is closed, and it synchronises again. */
START_TEST(test_follower_that_does_not_read_is_cut_off)
{
    struct load load;
    uint32_t leader;
    uint32_t follower;

    rig_make(&rig, 3, "terrarium.sendLimitBytes=1048576\nterrarium.lagFileBytes=0\n");
    rig_start_all(&rig);
    leader = rig_leader(&rig);
    follower = (leader + 1) % 3;
    load_make(&load, &rig, 6, 32);
    load_run(&load, 500);
    kill(rig.servers[follower].pid, SIGSTOP);
    while (!rig_has_log(&rig, leader, "and the peer is not reading them")) {
        load_run(&load, 1000);
    }
    kill(rig.servers[follower].pid, SIGCONT);
    load_run_each(&load, 20);
    load_finish(&load);
    load_check_all(&load);
    load_drop(&load);
}
END_TEST

/* Servers are found by name; a name that cannot be resolved must not affect the others. */
START_TEST(test_names_are_looked_up)
{
    struct probe probe;

    rig_make_at(&rig, 3, "localhost", "server.9=no-such-host.invalid:1:2:observer\n");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);

    ck_assert_int_eq(probe_create(&probe, "/a", span_text("one"), 0), 0);

    probe_drop(&probe);
}
END_TEST

/* With address translation, and in many containers, no interface has the address by which others
 * reach a server. */
START_TEST(test_servers_need_not_own_their_addresses)
{
    struct probe probe;

    rig_make(&rig, 3, "quorumListenOnAllIPs=true\n");
    for (uint32_t i = 0; i < 3; i++) {
        char line[128];

        snprintf(line, sizeof line, "server.%u=no-such-host.invalid:%d:%d\n", i + 1,
                 rig.servers[i].quorum, rig.servers[i].election);
        rig_configure(&rig, i, line);
    }
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);

    ck_assert_int_eq(probe_create(&probe, "/a", span_text("one"), 0), 0);

    probe_drop(&probe);
}
END_TEST

/* A server without a quorum logs which servers are missing, once and not at every attempt. */
START_TEST(test_unreachable_servers_are_named)
{
    char text[64];
    const char *at;

    rig_make(&rig, 3, "");
    rig_configure(&rig, 0, "server.3=no-such-host.invalid:2888:3888\n");
    rig_start(&rig, 0);
    snprintf(text, sizeof text, "cannot reach 127.0.0.1 port %d for", rig.servers[1].election);
    rig_wait_log(&rig, 0, text);
    at = strstr(rig.servers[0].log, text);
    ck_assert_ptr_nonnull(strstr(at, "connection refused: start that server"));
    rig_wait_log(&rig, 0, "cannot reach no-such-host.invalid port 3888 for");
    ck_assert(rig_has_log(&rig, 0, "add it to /etc/hosts or DNS") ||
              rig_has_log(&rig, 0, "the DNS lookup failed")); /* there is none */

    rig_start(&rig, 1);
    rig_wait_serving(&rig, 0);

    ck_assert_ptr_null(strstr(strstr(rig.servers[0].log, text) + 1, text));
}
END_TEST

START_TEST(test_kazoo_is_content)
{
    char hosts[128];

    if (!rig_has_kazoo()) {
        return;
    }
    rig_make(&rig, 3, "");
    rig_start_all(&rig);
    rig_hosts(&rig, hosts, sizeof hosts);

    rig_run_kazoo(hosts);
}
END_TEST

Suite *suite_ensemble(void);
Suite *suite_ensemble(void)
{
    Suite *suite = suite_create("ensemble");
    TCase *tcase = tcase_create("ensemble");

    tcase_set_timeout(tcase, 120 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_what_one_server_acknowledged_all_have);
    tcase_add_test(tcase, test_restart_of_all_keeps_data);
    tcase_add_test(tcase, test_killed_leaders_lose_nothing);
    tcase_add_test(tcase, test_stopped_follower_holds_up_nobody);
    tcase_add_test(tcase, test_follower_that_does_not_read_is_cut_off);
    tcase_add_test(tcase, test_names_are_looked_up);
    tcase_add_test(tcase, test_servers_need_not_own_their_addresses);
    tcase_add_test(tcase, test_unreachable_servers_are_named);
    tcase_add_test(tcase, test_kazoo_is_content);
    suite_add_tcase(suite, tcase);
    return suite;
}
