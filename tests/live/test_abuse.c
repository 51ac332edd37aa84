#define _GNU_SOURCE
#include "base/minmax.h"
#include "live/help_load.h"
#include "live/help_probe.h"
#include "protocol/wire/wire_jute.h"

#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

/* Nobody else must be affected: an older session works, and a new one can be opened. */
static void check_service(struct probe *witness, uint32_t server)
{
    struct probe other;

    ck_assert_int_eq(probe_ping(witness), 0);
    probe_init(&other);
    ck_assert(probe_open(&other, rig.servers[server].client));
    ck_assert_int_eq(probe_exists(&other, "/"), 0);
    ck_assert_int_eq(probe_close_session(&other), 0);
    probe_drop(&other);
}

static void start_with_witness(uint32_t servers, const char *extra, struct probe *witness)
{
    rig_make(&rig, servers, extra);
    rig_start_all(&rig);
    probe_init(witness);
    probe_open_sure(witness, rig.servers[0].client);
}

START_TEST(test_garbage_on_every_port)
{
    struct probe witness;
    struct probe probe;
    uint8_t garbage[4096];
    uint32_t seed = 1;

    start_with_witness(3, "", &witness);
    rig_forget_logs(&rig); /* on a busy machine there may be a second election */
    probe_init(&probe);
    for (uint32_t round = 0; round < 60; round++) {
        for (uint32_t i = 0; i < sizeof garbage; i++) {
            seed = seed * 1664525u + 1013904223u;
            garbage[i] = (uint8_t)(seed >> 24);
        }
        if (round % 3 == 1) {
            memset(garbage, 0, 4); /* plausible lengths */
            garbage[3] = (uint8_t)round;
        } else if (round % 3 == 2) {
            memset(garbage, 0xff, 8);
        }
        for (uint32_t i = 0; i < 9; i++) {
            const struct rig_server *server = &rig.servers[i / 3];
            int port = i % 3 == 0 ? server->client : i % 3 == 1 ? server->quorum : server->election;

            if (probe_dial(&probe, port)) { /* only the leader listens on its quorum port */
                probe_send(&probe, garbage, round < 30 ? sizeof garbage : 1 + round);
            }
        }
    }
    probe_hang_up(&probe);

    check_service(&witness, 0);
    check_service(&witness, 1);
    check_service(&witness, 2);
    ck_assert_int_eq(probe_create(&witness, "/still", span_text("here"), 0), 0);
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert_int_eq(kill(rig.servers[i].pid, 0), 0);
        if (rig_has_log(&rig, i, "stops")) {
            rig_show_logs(&rig);
            ck_abort_msg("server %u has stopped what it did", i + 1);
        }
    }
    probe_drop(&probe);
    probe_drop(&witness);
}
END_TEST

START_TEST(test_oversized_frame)
{
    struct probe witness;
    struct probe probe;
    uint8_t length[4] = {0x7f, 0xff, 0xff, 0xff};
    static uint8_t body[65536];
    uint64_t before_kib;

    start_with_witness(1, "", &witness);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    before_kib = rig_memory_kib(&rig, 0);

    ck_assert(probe_send(&probe, length, sizeof length));
    for (uint32_t i = 0; i < 64 && probe_send(&probe, body, sizeof body); i++) {
    }

    ck_assert(probe_wait_end(&probe, RIG_WAIT_MS));
    ck_assert_uint_lt(rig_memory_kib(&rig, 0), before_kib + 4096 * rig_slowness());
    check_service(&witness, 0);
    probe_drop(&probe);
    probe_drop(&witness);
}
END_TEST

/* Large frames that arrive byte by byte use memory only once, and free it soon. */
START_TEST(test_frame_in_small_pieces)
{
    struct probe witness;
    struct probe probe;
    static uint8_t value[900000];
    struct span data;

    start_with_witness(1, "", &witness);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    probe_begin(&probe, 1 /* create */);
    bytes_ustring(&probe.out, span_text("/large"));
    bytes_buffer(&probe.out, span_make(value, sizeof value));
    bytes_raw(&probe.out, "\0\0\0\1\0\0\0\37\0\0\0\5world\0\0\0\6anyone\0\0\0\0", 31);
    bytes_patch_u32(&probe.out, 0, (uint32_t)probe.out.len - 4);

    for (size_t at = 0; at < probe.out.len; at += 1000) {
        size_t len = MIN(probe.out.len - at, 1000);

        ck_assert(probe_send(&probe, probe.out.at + at, len));
        if (at % 100000 == 0) {
            check_service(&witness, 0);
        }
    }

    ck_assert_int_eq(probe_take(&probe), 0);
    ck_assert_int_eq(probe_get(&probe, "/large", &data), 0);
    ck_assert_uint_eq(data.len, sizeof value);
    probe_drop(&probe);
    probe_drop(&witness);
}
END_TEST

START_TEST(test_slow_readers_cost_little)
{
    struct probe witness;
    struct probe slow[8];
    static uint8_t value[500000];
    uint64_t before_kib;

    start_with_witness(1, "", &witness);
    ck_assert_int_eq(probe_create(&witness, "/large", span_make(value, sizeof value), 0), 0);
    before_kib = rig_memory_kib(&rig, 0);
    for (uint32_t i = 0; i < 8; i++) {
        int small = 4096;

        probe_init(&slow[i]);
        probe_open_sure(&slow[i], rig.servers[0].client);
        if (i < 3) { /* a tiny window, through which 500 KB would take minutes */
            setsockopt(slow[i].fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
        }
        for (uint32_t k = 0; k < 500; k++) { /* 250 MB for each, if a server kept the answers */
            probe_begin(&slow[i], 4 /* getData */);
            bytes_ustring(&slow[i].out, span_text("/large"));
            bytes_bool(&slow[i].out, false);
            bytes_patch_u32(&slow[i].out, 0, (uint32_t)slow[i].out.len - 4);
            if (send(slow[i].fd, slow[i].out.at, slow[i].out.len, MSG_DONTWAIT | MSG_NOSIGNAL) <
                0) {
                break;
            }
        }
        check_service(&witness, 0);
    }

    ck_assert_uint_lt(rig_memory_kib(&rig, 0), before_kib + 65536 * rig_slowness());
    for (uint32_t k = 0; k < 20; k++) { /* who reads after all gets everything, in order */
        ck_assert_int_eq(probe_take(&slow[3]), 0);
        ck_assert_int_eq(probe_take(&slow[5]), 0);
    }
    check_service(&witness, 0);
    for (uint32_t i = 0; i < 8; i++) {
        probe_drop(&slow[i]);
    }
    probe_drop(&witness);
}
END_TEST

#define CROWD 60u

/* Many clients send the first 900 kB of a write of 1 MB, and then nothing. Those that hold memory
 * are closed when they count as frozen, and another large write gets its turn. */
START_TEST(test_requests_that_do_not_end)
{
    struct probe witness;
    struct probe half[CROWD];
    static uint8_t part[900000] = {0, 0x0f, 0, 0};
    uint64_t before_kib;

    start_with_witness(
        1,
        "terrarium.bufferBytes=16000000\nmaxClientCnxns=0\ntickTime=100\nmaxSessionTimeout=60000\n",
        &witness);
    before_kib = rig_memory_kib(&rig, 0);
    for (uint32_t i = 0; i < CROWD; i++) {
        probe_init(&half[i]);
        half[i].timeout_ms = 1500;
        probe_open_sure(&half[i], rig.servers[0].client);
        (void)send(half[i].fd, part, sizeof part, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    rig_wait_log(&rig, 0, "its client is frozen");
    ck_assert_uint_lt(rig_memory_kib(&rig, 0), before_kib + 32000 * rig_slowness());
    ck_assert_int_eq(probe_create(&witness, "/large", span_make(part, sizeof part), 0), 0);
    check_service(&witness, 0);
    for (uint32_t i = 0; i < CROWD; i++) {
        probe_drop(&half[i]);
    }
    probe_drop(&witness);
}
END_TEST

/* Many clients request different versions of a large node again and again and read nothing: clients
 * that read must still get it. */
START_TEST(test_a_crowd_that_does_not_read)
{
    struct probe witness;
    struct probe deaf[CROWD];
    static uint8_t value[900000];
    struct span data;
    uint64_t before_kib;

    start_with_witness(1, "terrarium.bufferBytes=16000000\nmaxClientCnxns=0\n", &witness);
    ck_assert_int_eq(probe_create(&witness, "/large", span_make(value, sizeof value), 0), 0);
    ck_assert_int_eq(probe_get(&witness, "/large", &data), 0);
    before_kib = rig_memory_kib(&rig, 0);
    for (uint32_t i = 0; i < CROWD; i++) {
        int small = 4096;

        probe_init(&deaf[i]);
        probe_open_sure(&deaf[i], rig.servers[0].client);
        setsockopt(deaf[i].fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
        for (uint32_t k = 0; k < 10; k++) {
            probe_begin(&deaf[i], 4 /* getData */);
            bytes_ustring(&deaf[i].out, span_text("/large"));
            bytes_bool(&deaf[i].out, false);
            bytes_patch_u32(&deaf[i].out, 0, (uint32_t)deaf[i].out.len - 4);
            (void)send(deaf[i].fd, deaf[i].out.at, deaf[i].out.len, MSG_DONTWAIT | MSG_NOSIGNAL);
        }
        if (i % 6 == 0) {
            ck_assert_int_eq(probe_set(&witness, "/large", span_make(value, sizeof value)), 0);
        }
        ck_assert_uint_lt(rig_memory_kib(&rig, 0), before_kib + 32000 * rig_slowness());
    }
    ck_assert_int_eq(probe_get(&witness, "/large", &data), 0);
    ck_assert_uint_eq(data.len, sizeof value);
    ck_assert(!rig_has_log(&rig, 0, "closed the connection")); /* none is frozen yet */
    check_service(&witness, 0);
    for (uint32_t i = 0; i < CROWD; i++) {
        probe_drop(&deaf[i]);
    }
    probe_drop(&witness);
}
END_TEST

/* A tree that is larger than the memory: the server refuses requests, or stops and says why. */
START_TEST(test_memory_ends_in_order)
{
    struct rlimit usual;
    struct rlimit little;
    struct probe probe;
    static uint8_t value[900000];
    uint32_t count = 0;
    char path[16];

    if (rig_slowness() > 1) { /* sanitizers reserve more addresses than the limit allows */
        rig_make(&rig, 1, "");
        return;
    }
    getrlimit(RLIMIT_AS, &usual);
    little = (struct rlimit){.rlim_cur = 250000000, .rlim_max = usual.rlim_max};
    rig_make(&rig, 1, "terrarium.maxTreeBytes=-1\n");
    setrlimit(RLIMIT_AS, &little);
    rig_start_all(&rig);
    setrlimit(RLIMIT_AS, &usual);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    do {
        snprintf(path, sizeof path, "/n%u", count++);
    } while (count < 400 && probe_create(&probe, path, span_make(value, sizeof value), 0) == 0);
    ck_assert_uint_lt(count, 400);                    /* 360 MB do not fit */
    if (!probe_open(&probe, rig.servers[0].client)) { /* else it has refused one, and runs */
        ck_assert_int_eq(rig_wait_exit(&rig, 0), 1);
        ck_assert(rig_has_log(&rig, 0, "out of memory"));
    }
    probe_drop(&probe);
}
END_TEST

START_TEST(test_flood_of_connects)
{
    struct probe witness;
    uint32_t files;
    int fds[600];

    start_with_witness(1, "maxClientCnxns=0\nterrarium.maxConnections=300\n", &witness);
    files = rig_files(&rig, 0);
    for (uint32_t i = 0; i < 600; i++) {
        struct probe probe;

        probe_init(&probe);
        ck_assert(probe_dial(&probe, rig.servers[0].client));
        fds[i] = probe.fd;
        if (i % 100 == 0) {
            ck_assert_int_eq(probe_ping(&witness), 0);
        }
    }
    ck_assert_int_eq(probe_ping(&witness), 0);
    ck_assert_uint_le(rig_files(&rig, 0), files + 310);
    for (uint32_t i = 0; i < 600; i++) {
        close(fds[i]);
    }

    struct probe again;

    probe_init(&again);
    probe_open_sure(&again, rig.servers[0].client); /* room again */
    ck_assert_int_eq(probe_ping(&witness), 0);
    probe_drop(&again);
    probe_drop(&witness);
}
END_TEST

/* When no more files can be opened, new connections are closed, and this is logged. */
START_TEST(test_limit_of_open_files)
{
    struct rlimit limit = {.rlim_cur = 256, .rlim_max = 256};
    struct probe witness;
    struct probe again;
    int fds[220];

    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0); /* the server inherits it */
    start_with_witness(1, "maxClientCnxns=0\n", &witness);
    ck_assert(rig_has_log(&rig, 0, "LimitNOFILE"));
    for (uint32_t i = 0; i < 220; i++) {
        struct probe probe;

        probe_init(&probe);
        ck_assert(probe_dial(&probe, rig.servers[0].client));
        fds[i] = probe.fd;
    }
    rig_wait_log(&rig, 0, "are open, which is the limit");
    ck_assert_int_eq(probe_ping(&witness), 0);
    for (uint32_t i = 0; i < 220; i++) {
        close(fds[i]);
    }

    probe_init(&again);
    probe_open_sure(&again, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&again, "/a", span_text("written"), 0), 0);
    probe_drop(&again);
    probe_drop(&witness);
}
END_TEST

/* Open connections to a port that never send anything; `fds` has room for `count`. */
static void flood(int port, int *fds, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct probe probe;

        probe_init(&probe);
        fds[i] = probe_dial(&probe, port) ? probe.fd : -1;
    }
}

static void flood_end(const int *fds, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (fds[i] >= 0) {
            close(fds[i]);
        }
    }
}

/* Connections that fill the ports between servers must not keep servers out: one restarts, and a
 * new leader is elected after a crash. */
START_TEST(test_floods_between_servers)
{
    struct probe witness;
    int fds[6][400];
    uint32_t leader;
    uint32_t follower;

    start_with_witness(3, "terrarium.maxLearners=100\n", &witness);
    leader = rig_leader(&rig);
    follower = (leader + 1) % 3;
    ck_assert_int_eq(rig_stop(&rig, follower, SIGKILL), 137);
    for (uint32_t i = 0; i < 6; i++) {
        const struct rig_server *server = &rig.servers[i / 2];

        flood(i % 2 == 0 ? server->quorum : server->election, fds[i], 400);
    }

    rig_start(&rig, follower);
    rig_wait_serving(&rig, follower);
    ck_assert_int_eq(rig_stop(&rig, leader, SIGKILL), 137);
    probe_open_sure(&witness, rig.servers[follower].client);
    ck_assert_int_eq(probe_create(&witness, "/elected", span_text("again"), 0), 0);

    for (uint32_t i = 0; i < 6; i++) {
        flood_end(fds[i], 400);
    }
    rig_start(&rig, leader);
    rig_wait_serving(&rig, leader);
    probe_drop(&witness);
}
END_TEST

/* Clients that open as many connections as possible must leave enough files for connections between
 * servers. */
START_TEST(test_clients_leave_room_for_servers)
{
    struct rlimit limit = {.rlim_cur = 256, .rlim_max = 256};
    struct probe witness;
    int fds[200];
    uint32_t leader;
    uint32_t follower;

    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0); /* the servers inherit it */
    start_with_witness(3, "maxClientCnxns=0\n", &witness);
    leader = rig_leader(&rig);
    follower = (leader + 1) % 3;
    ck_assert_int_eq(rig_stop(&rig, follower, SIGKILL), 137);
    flood(rig.servers[leader].client, fds, 200);
    rig_wait_log(&rig, leader, "are open, which is the limit");

    rig_start(&rig, follower);

    rig_wait_serving(&rig, follower);
    flood_end(fds, 200);
    probe_drop(&witness);
}
END_TEST

/* Garbage at the port for commands must not affect clients, and the port must work afterwards. */
START_TEST(test_garbage_at_the_commands)
{
    static const char *const texts[] = {
        "", "GET /commands/", "\xff\xfe\0\0\0\0",
        "POST /commands/stat HTTP/1.1\r\nContent-Length: 99999\r\n\r\n"};
    char lines[128];
    char answer[1024] = "";
    struct probe witness;
    struct probe probes[100];
    int port;

    rig_make(&rig, 1, "");
    port = rig.servers[0].secure;
    snprintf(lines, sizeof lines,
             "admin.enableServer=true\nadmin.serverPort=%d\nadmin.idleTimeout=1000\n", port);
    rig_configure(&rig, 0, lines);
    rig_start_all(&rig);
    probe_init(&witness);
    probe_open_sure(&witness, rig.servers[0].client);
    for (uint32_t i = 0; i < 100; i++) {
        probe_init(&probes[i]);
        ck_assert(probe_dial(&probes[i], port));
        probe_send(&probes[i], texts[i % 4], i % 4 == 2 ? 6 : strlen(texts[i % 4]));
    }
    check_service(&witness, 0);
    for (uint32_t i = 0; i < 100; i++) {
        probe_drop(&probes[i]);
    }

    probe_init(&probes[0]);
    ck_assert(probe_dial(&probes[0], port));
    ck_assert(probe_send(&probes[0], "GET /commands/ruok HTTP/1.0\r\n\r\n", 31));
    ck_assert_int_gt(recv(probes[0].fd, answer, sizeof answer - 1, 0), 0);
    ck_assert_ptr_eq(strstr(answer, "HTTP/1.1 200"), answer);
    check_service(&witness, 0);
    probe_drop(&probes[0]);
    probe_drop(&witness);
}
END_TEST

/* A client disappears silently: its session expires, its connection is closed, and the data for it
 * is not kept for ever. */
START_TEST(test_half_open_peer)
{
    struct probe witness;
    struct probe gone;
    uint32_t files;

    start_with_witness(1, "tickTime=200\n", &witness);
    for (int i = 0; i < 60; i++) { /* until files that are opened once a second are open */
        ck_assert_int_eq(probe_ping(&witness), 0);
        poll(NULL, 0, 20);
    }
    files = rig_files(&rig, 0);
    probe_init(&gone);
    gone.timeout_ms = 400;
    probe_open_sure(&gone, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&gone, "/alive", span_text(""), 1), 0);

    while (probe_exists(&witness, "/alive") == 0) { /* silence */
        poll(NULL, 0, 20);
    }

    ck_assert(probe_wait_end(&gone, RIG_WAIT_MS));
    while (rig_files(&rig, 0) > files) {
        poll(NULL, 0, 20);
    }
    check_service(&witness, 0);
    probe_drop(&gone);
    probe_drop(&witness);
}
END_TEST

/* Connections that never send a handshake are closed. */
START_TEST(test_silent_connections_end)
{
    struct probe witness;
    struct probe silent;
    struct probe half;

    start_with_witness(1, "nio.sessionlessCnxnTimeout=300\n", &witness);
    probe_init(&silent);
    probe_init(&half);
    ck_assert(probe_dial(&silent, rig.servers[0].client));
    ck_assert(probe_dial(&half, rig.servers[0].client));
    ck_assert(probe_send(&half, "\0\0\0\55", 4));

    ck_assert(probe_wait_end(&silent, RIG_WAIT_MS));
    ck_assert(probe_wait_end(&half, RIG_WAIT_MS));

    check_service(&witness, 0);
    probe_drop(&silent);
    probe_drop(&half);
    probe_drop(&witness);
}
END_TEST

/* Every write beyond a quota could cause a log line: only one in some time is written. */
START_TEST(test_going_beyond_a_quota_is_said)
{
    struct probe witness;

    start_with_witness(1, "", &witness);
    ck_assert_int_eq(probe_create(&witness, "/q", wire_empty(), 0), 0);
    ck_assert_int_eq(probe_create(&witness, "/zookeeper/quota/q", wire_empty(), 0), 0);
    ck_assert_int_eq(probe_create(&witness, "/zookeeper/quota/q/zookeeper_limits",
                                  span_text("count=1,bytes=-1"), 0),
                     0);
    ck_assert_int_eq(probe_create(&witness, "/zookeeper/quota/q/zookeeper_stats", wire_empty(), 0),
                     0);
    ck_assert_int_eq(probe_create(&witness, "/q/a", wire_empty(), 0), 0);
    ck_assert_int_eq(probe_create(&witness, "/q/b", wire_empty(), 0), 0);

    rig_wait_log(&rig, 0, "WARN  quota of /q exceeded: 2 nodes, the limit is 1 (0 more");
    ck_assert(!rig_has_log(&rig, 0, "3 nodes"));
    probe_drop(&witness);
}
END_TEST

Suite *suite_abuse(void);
Suite *suite_abuse(void)
{
    Suite *suite = suite_create("abuse");
    TCase *tcase = tcase_create("abuse");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_garbage_on_every_port);
    tcase_add_test(tcase, test_oversized_frame);
    tcase_add_test(tcase, test_frame_in_small_pieces);
    tcase_add_test(tcase, test_slow_readers_cost_little);
    tcase_add_test(tcase, test_requests_that_do_not_end);
    tcase_add_test(tcase, test_a_crowd_that_does_not_read);
    tcase_add_test(tcase, test_memory_ends_in_order);
    tcase_add_test(tcase, test_flood_of_connects);
    tcase_add_test(tcase, test_limit_of_open_files);
    tcase_add_test(tcase, test_floods_between_servers);
    tcase_add_test(tcase, test_clients_leave_room_for_servers);
    tcase_add_test(tcase, test_garbage_at_the_commands);
    tcase_add_test(tcase, test_half_open_peer);
    tcase_add_test(tcase, test_silent_connections_end);
    tcase_add_test(tcase, test_going_beyond_a_quota_is_said);
    suite_add_tcase(suite, tcase);
    return suite;
}
