#define _GNU_SOURCE
#include "base/minmax.h"
#include "live/help_probe.h"
#include "live/help_rig.h"
#include "protocol/store/store_log.h"
#include "tree/acl.h"
#include "tree/txn.h"

#include <check.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static struct rig rig;

static void teardown(void)
{
    rig_drop(&rig);
}

static void path_of(char *path, size_t capacity, const char *name)
{
    snprintf(path, capacity, "%s/%s", rig.directory, name);
}

/* The CPU time of a server so far. */
static uint64_t cpu_us(const struct rig_server *server)
{
    struct timespec used;
    clockid_t clock;

    ck_assert_int_eq(clock_getcpuclockid(server->pid, &clock), 0);
    ck_assert_int_eq(clock_gettime(clock, &used), 0);
    return (uint64_t)used.tv_sec * 1000000u + (uint64_t)used.tv_nsec / 1000u;
}

/* Ready within 100 ms, with less than 10 MB. On a busy machine it takes longer, so this limit is
 * for CPU time. */
START_TEST(test_starts_at_once_and_stays_small)
{
    struct probe probe;
    uint64_t began_us;
    uint64_t took_us;
    uint64_t used_us;

    rig_make(&rig, 1, "");
    probe_init(&probe);
    began_us = rig_now_us();

    rig_start(&rig, 0);
    rig_wait_serving(&rig, 0);
    ck_assert(probe_open(&probe, rig.servers[0].client));

    took_us = rig_now_us() - began_us;
    used_us = cpu_us(&rig.servers[0]);
    printf("ready after %llu us, %llu us of computing, %llu KiB resident\n",
           (unsigned long long)took_us, (unsigned long long)used_us,
           (unsigned long long)rig_memory_kib(&rig, 0));
    ck_assert_uint_lt(used_us, 100000 * rig_slowness());
#ifdef TERRARIUM_RELEASE_BUILD
    ck_assert_uint_lt(rig_memory_kib(&rig, 0), 10240 * rig_slowness());
#endif
    probe_drop(&probe);
}
END_TEST

START_TEST(test_restart_keeps_data)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGKILL};
    struct probe probe;
    struct span data;
    char path[32];

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    for (int i = 0; i < 3; i++) {
        probe_open_sure(&probe, rig.servers[0].client);
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_create(&probe, path, span_text("v"), 0), 0);
        ck_assert_int_eq(probe_create(&probe, "/e", span_text("v"), 1), i == 0 ? 0 : -110);

        ck_assert_int_eq(rig_stop(&rig, 0, signals[i]), signals[i] == SIGKILL ? 137 : 0);
        rig_start_all(&rig);
    }
    probe_open_sure(&probe, rig.servers[0].client);
    for (int i = 0; i < 3; i++) {
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_get(&probe, path, &data), 0);
    }
    ck_assert_int_eq(probe_exists(&probe, "/e"), 0); /* of the same session */
    ck_assert_int_eq(probe_close_session(&probe), 0);
    probe_drop(&probe);
}
END_TEST

/* Requests that arrived before the signal are executed and answered. */
START_TEST(test_stop_answers_what_was_asked)
{
    struct probe probe;
    uint32_t answered = 0;
    char path[32];

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("v"), 0), 0);
    for (uint32_t i = 0; i < 50; i++) {
        probe_begin(&probe, 5 /* setData */);
        bytes_ustring(&probe.out, span_text("/a"));
        bytes_buffer(&probe.out, span_text("w"));
        bytes_i32(&probe.out, -1);
        ck_assert(probe_finish(&probe));
    }
    ck_assert_int_eq(probe_take(&probe), 0); /* the server has begun to read them */

    kill(rig.servers[0].pid, SIGTERM);

    while (probe_take(&probe) == 0) {
        answered++;
    }
    ck_assert_int_eq(rig_wait_exit(&rig, 0), 0);
    rig_start_all(&rig);
    probe_open_sure(&probe, rig.servers[0].client);
    snprintf(path, sizeof path, "/a");
    ck_assert_int_eq(probe_exists(&probe, path), 0);
    ck_assert_uint_ge(probe.reply.at[35], answered + 1); /* the version in the stat */
    probe_drop(&probe);
}
END_TEST

/* The session outlasts the test, so a server that waits for this client never exits. */
START_TEST(test_stop_does_not_wait_for_ever)
{
    struct probe probe;

    rig_make(&rig, 1, "minSessionTimeout=3600000\nmaxSessionTimeout=3600000\n");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client); /* neither reads nor disconnects */

    ck_assert_int_eq(rig_stop(&rig, 0, SIGTERM), 0);

    probe_drop(&probe);
}
END_TEST

/* ---- messages when it cannot start ---- */

/* Before it notices that the ports are in use, a second server would damage the files of the
 * first. */
START_TEST(test_second_server_on_a_directory)
{
    char path[128];
    char second[128];
    char command[512];
    const char *arguments[] = {"terrarium", "server", second, NULL};
    struct probe probe;

    rig_make(&rig, 2, "");
    path_of(path, sizeof path, "1.cfg");
    path_of(second, sizeof second, "second.cfg");
    snprintf(command, sizeof command, "sed '/^server/d; /^clientPort/d' %s > %s", path, second);
    ck_assert_int_eq(system(command), 0);
    snprintf(command, sizeof command, "sed -i '/^server/d' %s; echo clientPort=%d >> %s", path,
             rig.servers[1].client, second);
    ck_assert_int_eq(system(command), 0);
    rig_start(&rig, 0);
    rig_wait_serving(&rig, 0);

    rig_run(&rig, 1, arguments);

    ck_assert_int_eq(rig_wait_exit(&rig, 1), 3);
    ck_assert(rig_has_log(&rig, 1, "another server is using this directory"));
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("still there"), 0), 0);
    probe_drop(&probe);
}
END_TEST

START_TEST(test_port_in_use)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_ANY)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    int one = 1;

    rig_make(&rig, 1, "");
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    address.sin_port = htons((uint16_t)rig.servers[0].client);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(fd, 1), 0);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 1);
    ck_assert(rig_has_log(&rig, 0, "the port is in use"));
    ck_assert(rig_has_log(&rig, 0, "change clientPort"));
    close(fd);
}
END_TEST

START_TEST(test_address_of_the_client_port)
{
    static const char *const lines[] = {
        "clientPortAddress=203.0.113.1\n", "clientPortAddress=no-such-host.invalid\n",
        "clientPortAddress=localhost\n", "clientPortAddress=127.0.0.1\n"};
    struct probe probe;

    rig_make(&rig, 1, lines[_i]);
    if (_i < 2) {
        rig_start(&rig, 0);
        ck_assert_int_eq(rig_wait_exit(&rig, 0), 1);
        ck_assert(rig_has_log(&rig, 0, "cannot listen on"));
        return;
    }
    rig_start_all(&rig);
    if (_i == 3) {
        probe_init(&probe);
        ck_assert(probe_open(&probe, rig.servers[0].client));
        probe_drop(&probe);
    }
}
END_TEST

/* As in the configuration of the official ZooKeeper image: the only server line has the client
 * port. */
START_TEST(test_client_port_of_a_single_line)
{
    char path[128];
    char command[512];
    struct probe probe;

    rig_make(&rig, 1, "");
    path_of(path, sizeof path, "1.cfg");
    snprintf(command, sizeof command,
             "sed -i '/^clientPort/d' %s; echo 'server.1=localhost:2888:3888;%d' >> %s", path,
             rig.servers[0].client, path);
    ck_assert_int_eq(system(command), 0);

    rig_start_all(&rig);

    probe_init(&probe);
    ck_assert(probe_open(&probe, rig.servers[0].client));
    probe_drop(&probe);
}
END_TEST

START_TEST(test_nobody_can_connect)
{
    char path[128];
    char command[512];

    rig_make(&rig, 1, "");
    path_of(path, sizeof path, "1.cfg");
    snprintf(command, sizeof command, "sed -i '/^clientPort/d' %s", path);
    ck_assert_int_eq(system(command), 0);

    rig_start_all(&rig);

    ck_assert(rig_has_log(&rig, 0, "no client port is configured: set clientPort"));
}
END_TEST

/* ---- disks ---- */

/* The disk is full: the server says so, serves nobody, and recovers when there is space again. */
START_TEST(test_full_disk)
{
    struct rlimit limit = {.rlim_cur = 200000, .rlim_max = RLIM_INFINITY};
    static uint8_t value[4096];
    struct probe probe;
    struct span data;
    uint32_t written = 0;
    char path[32];

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(prlimit(rig.servers[0].pid, RLIMIT_FSIZE, &limit, NULL), 0);
    for (;; written++) {
        snprintf(path, sizeof path, "/n%u", written);
        if (probe_create(&probe, path, span_make(value, sizeof value), 0) != 0) {
            break;
        }
        ck_assert_uint_lt(written, 100);
    }
    rig_wait_log(&rig, 0, "ERROR disk: ");

    limit.rlim_cur = RLIM_INFINITY;
    ck_assert_int_eq(prlimit(rig.servers[0].pid, RLIMIT_FSIZE, &limit, NULL), 0);
    probe_open_sure(&probe, rig.servers[0].client);

    for (uint32_t i = 0; i < written; i++) {
        snprintf(path, sizeof path, "/n%u", i);
        ck_assert_int_eq(probe_get(&probe, path, &data), 0);
    }
    ck_assert_int_eq(probe_create(&probe, "/again", span_make(value, sizeof value), 0), 0);
    probe_drop(&probe);
}
END_TEST

START_TEST(test_missing_and_wrong_myid)
{
    char path[128];
    FILE *file;

    rig_make(&rig, 3, "");
    path_of(path, sizeof path, "1/myid");
    ck_assert_int_eq(unlink(path), 0);
    rig_start(&rig, 0);
    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert(rig_has_log(&rig, 0, "the file does not exist"));

    file = fopen(path, "w");
    fprintf(file, "one\n");
    fclose(file);
    rig_start(&rig, 0);
    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert(rig_has_log(&rig, 0, "does not contain a number"));

    file = fopen(path, "w");
    fprintf(file, "9\n");
    fclose(file);
    rig_start(&rig, 0);
    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert(rig_has_log(&rig, 0, "server.9"));
}
END_TEST

START_TEST(test_unusable_directory)
{
    char path[128];
    FILE *file;

    rig_make(&rig, 1, "");
    path_of(path, sizeof path, "1/version-2");
    file = fopen(path, "w"); /* a file where the directory has to be */
    fclose(file);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 3);
    ck_assert(rig_has_log(&rig, 0, "dataDir"));
}
END_TEST

/* An unmounted disk must not look like a new server. */
START_TEST(test_missing_directory_is_not_made)
{
    char path[128];
    struct stat status;

    rig_make(&rig, 1, "datadir.autocreate=false\n");
    path_of(path, sizeof path, "1/version-2");

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 3);
    ck_assert(rig_has_log(&rig, 0, "version-2: No such file or directory, and datadir.autocreate"));
    ck_assert_int_ne(stat(path, &status), 0);
    ck_assert_int_eq(mkdir(path, 0777), 0);
    rig_start_all(&rig);
}
END_TEST

/* Servers that lost their disks must not elect each other; new ones may, with a file
 * `initialize`. */
START_TEST(test_initialize_lets_a_new_ensemble_begin)
{
    char path[128];

    rig_make(&rig, 3, "db.autocreate=false\n");
    for (uint32_t i = 0; i < 3; i++) {
        rig_start(&rig, i);
        rig_wait_log(&rig, i, "create an empty file \"initialize\" in every dataDir");
    }
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert(!rig_has_log(&rig, i, "elected"));
        ck_assert_int_eq(rig_stop(&rig, i, SIGTERM), 0);
        snprintf(path, sizeof path, "%s/%u/initialize", rig.directory, i + 1);
        ck_assert_int_ge(close(open(path, O_CREAT | O_WRONLY, 0666)), 0);
    }
    rig_start_all(&rig);
    for (uint32_t i = 0; i < 3; i++) {
        snprintf(path, sizeof path, "%s/%u/initialize", rig.directory, i + 1);
        ck_assert_int_ne(access(path, F_OK), 0);
    }
}
END_TEST

START_TEST(test_wrong_configuration)
{
    rig_make(&rig, 1, "tickTime=soon\n");

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 2);
    ck_assert(rig_has_log(&rig, 0, "tickTime"));
}
END_TEST

START_TEST(test_damaged_log_is_refused)
{
    char path[160];
    char command[256];
    struct probe probe;

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    for (int i = 0; i < 20; i++) {
        snprintf(path, sizeof path, "/n%d", i);
        ck_assert_int_eq(probe_create(&probe, path, span_text("a value of some length"), 0), 0);
    }
    ck_assert_int_eq(rig_stop(&rig, 0, SIGKILL), 137);
    snprintf(
        command, sizeof command,
        "printf damage | dd of=$(echo %s/1/version-2/log.*) bs=1 seek=300 conv=notrunc status=none",
        rig.directory);
    ck_assert_int_eq(system(command), 0);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 3);
    ck_assert(rig_has_log(&rig, 0, "log."));
    probe_drop(&probe);
}
END_TEST

/* dataLogDir is set later, and the old logs are not moved: the last writes would be missing. */
START_TEST(test_logs_left_behind_are_refused)
{
    char command[512];
    struct probe probe;

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/kept", span_text("v"), 0), 0);
    ck_assert_int_eq(rig_stop(&rig, 0, SIGTERM), 0);
    snprintf(command, sizeof command, "dataLogDir=%s/logs\n", rig.directory);
    rig_configure(&rig, 0, command);

    rig_start(&rig, 0);

    ck_assert_int_eq(rig_wait_exit(&rig, 0), 3);
    ck_assert(rig_has_log(&rig, 0, "log.* files to the version-2 directory of dataLogDir"));
    snprintf(command, sizeof command, "mv %s/1/version-2/log.* %s/logs/version-2/", rig.directory,
             rig.directory);
    ck_assert_int_eq(system(command), 0);
    rig_start_all(&rig);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_exists(&probe, "/kept"), 0);
    probe_drop(&probe);
}
END_TEST

/* If the tree has not the digest in the log, the server serves it all the same, but logs an
 * error. */
START_TEST(test_wrong_digest_is_said)
{
    struct txn txn = {.header = {.zxid = 1, .time = 1000, .type = OP_CREATE},
                      .create = {.path = span_text("/a"), .acl = acl_open()},
                      .has_digest = true,
                      .digest_version = 2,
                      .digest = 0x12345};
    struct mem_heap heap;
    struct bytes record;
    struct bytes log;
    char path[128];
    FILE *file;

    rig_make(&rig, 1, "snapshot.trust.empty=true\n");
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&record, &heap.mem);
    bytes_init(&log, &heap.mem);
    txn_encode(&record, &txn);
    log_put_header(&log);
    log_put_record(&log, bytes_span(&record));
    path_of(path, sizeof path, "1/version-2");
    ck_assert_int_eq(mkdir(path, 0777), 0);
    path_of(path, sizeof path, "1/version-2/log.1");
    file = fopen(path, "w");
    ck_assert_uint_eq(fwrite(log.at, 1, log.len, file), log.len);
    fclose(file);

    rig_start_all(&rig);

    ck_assert(rig_has_log(&rig, 0, "ERROR digest mismatch at zxid 0x1: expected 0x12345,"));
    bytes_drop(&record);
    bytes_drop(&log);
}
END_TEST

/* ---- log file ---- */

static bool file_has(const char *path, const char *text)
{
    char buffer[65536];
    int fd = open(path, O_RDONLY);
    ssize_t got;

    if (fd < 0) {
        return false;
    }
    got = read(fd, buffer, sizeof buffer - 1);
    close(fd);
    buffer[MAX(got, 0)] = '\0';
    return strstr(buffer, text) != NULL;
}

START_TEST(test_log_file_is_opened_anew)
{
    char config[128];
    char log[128];
    char moved[128];
    const char *arguments[] = {"terrarium", "server", "--log-file", log, config, NULL};

    rig_make(&rig, 1, "");
    path_of(config, sizeof config, "1.cfg");
    path_of(log, sizeof log, "log");
    path_of(moved, sizeof moved, "log.1");
    rig_run(&rig, 0, arguments);
    while (!file_has(log, "serving clients")) {
        usleep(2000);
    }
    ck_assert_int_eq(rename(log, moved), 0);

    kill(rig.servers[0].pid, SIGHUP);
    while (!file_has(log, "INFO  reopened the log file")) {
        usleep(2000);
    }

    ck_assert_int_eq(rig_stop(&rig, 0, SIGTERM), 0);
    ck_assert(file_has(log, "stopping on signal 15"));
    ck_assert(!file_has(moved, "stopping on signal 15"));
    ck_assert_uint_eq(rig.servers[0].log_len, 0); /* nothing on standard error */
}
END_TEST

/* ---- preallocation ---- */

static int64_t log_size(void)
{
    char command[160];
    long long size = -1;
    FILE *pipe;

    snprintf(command, sizeof command, "stat -c %%s %s/1/version-2/log.*", rig.directory);
    pipe = popen(command, "r");
    ck_assert_ptr_nonnull(pipe);
    ck_assert_int_eq(fscanf(pipe, "%lld", &size), 1);
    pclose(pipe);
    return size;
}

START_TEST(test_log_is_padded_while_it_is_written)
{
    struct probe probe;

    rig_make(&rig, 1, _i == 0 ? "" : "preAllocSize=0\n");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("v"), 0), 0);
    ck_assert_int_eq(probe_create(&probe, "/b", span_text("v"), 0), 0);
    if (_i == 0) {
        while (log_size() < 524288) { /* zeros are written when the disk's thread is idle */
            usleep(2000);
        }
    } else {
        ck_assert_int_lt(log_size(), 4096);
    }

    ck_assert_int_eq(rig_stop(&rig, 0, SIGKILL), 137);
    rig_start_all(&rig);
    probe_open_sure(&probe, rig.servers[0].client);

    ck_assert_int_eq(probe_exists(&probe, "/b"), 0);
    ck_assert_int_eq(rig_stop(&rig, 0, SIGTERM), 0);
    probe_drop(&probe);
}
END_TEST

START_TEST(test_padding_is_cut_off_at_the_end)
{
    struct probe probe;

    rig_make(&rig, 1, "");
    rig_start_all(&rig);
    probe_init(&probe);
    probe_open_sure(&probe, rig.servers[0].client);
    ck_assert_int_eq(probe_create(&probe, "/a", span_text("v"), 0), 0);

    ck_assert_int_eq(rig_stop(&rig, 0, SIGTERM), 0);

    ck_assert_int_lt(log_size(), 4096);
    probe_drop(&probe);
}
END_TEST

Suite *suite_server(void);
Suite *suite_server(void)
{
    Suite *suite = suite_create("server");
    TCase *tcase = tcase_create("server");

    tcase_set_timeout(tcase, 60 * (double)rig_slowness());
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, test_starts_at_once_and_stays_small);
    tcase_add_test(tcase, test_restart_keeps_data);
    tcase_add_test(tcase, test_stop_answers_what_was_asked);
    tcase_add_test(tcase, test_stop_does_not_wait_for_ever);
    tcase_add_test(tcase, test_second_server_on_a_directory);
    tcase_add_test(tcase, test_port_in_use);
    tcase_add_loop_test(tcase, test_address_of_the_client_port, 0, 4);
    tcase_add_test(tcase, test_client_port_of_a_single_line);
    tcase_add_test(tcase, test_nobody_can_connect);
    tcase_add_test(tcase, test_full_disk);
    tcase_add_test(tcase, test_missing_and_wrong_myid);
    tcase_add_test(tcase, test_unusable_directory);
    tcase_add_test(tcase, test_missing_directory_is_not_made);
    tcase_add_test(tcase, test_initialize_lets_a_new_ensemble_begin);
    tcase_add_test(tcase, test_wrong_configuration);
    tcase_add_test(tcase, test_damaged_log_is_refused);
    tcase_add_test(tcase, test_logs_left_behind_are_refused);
    tcase_add_test(tcase, test_wrong_digest_is_said);
    tcase_add_test(tcase, test_log_file_is_opened_anew);
    tcase_add_loop_test(tcase, test_log_is_padded_while_it_is_written, 0, 2);
    tcase_add_test(tcase, test_padding_is_cut_off_at_the_end);
    suite_add_tcase(suite, tcase);
    return suite;
}
