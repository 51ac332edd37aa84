#define _GNU_SOURCE
#include "live/help_rig.h"

#include <arpa/inet.h>
#include <check.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PROGRAM BINARY_DIR "/terrarium-server"

uint64_t rig_now_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000u + (uint64_t)now.tv_nsec / 1000u;
}

uint64_t rig_slowness(void)
{
#ifdef TERRARIUM_ASAN
    return 10;
#else
    return 1;
#endif
}

/* ---- set-up ---- */

/* Let the kernel choose a port. The socket stays bound, but does not listen, so that no other
 * program gets the port while a server is down. The server can bind it nevertheless, since both
 * sockets allow reuse. */
static int rig_bind(int *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int one = 1;

    ck_assert_int_ge(fd, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    *port = ntohs(address.sin_port);
    return fd;
}

static void rig_choose_ports(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->count; i++) {
        rig->held[rig->held_count++] = rig_bind(&rig->servers[i].client);
        rig->held[rig->held_count++] = rig_bind(&rig->servers[i].quorum);
        rig->held[rig->held_count++] = rig_bind(&rig->servers[i].election);
        rig->held[rig->held_count++] = rig_bind(&rig->servers[i].secure);
    }
}

static FILE *rig_config(const struct rig *rig, uint32_t server, const char *mode)
{
    char path[128];
    FILE *file;

    snprintf(path, sizeof path, "%s/%u.cfg", rig->directory, server + 1);
    file = fopen(path, mode);
    ck_assert_ptr_nonnull(file);
    return file;
}

static void rig_write_config(const struct rig *rig, uint32_t server, const char *extra)
{
    FILE *file = rig_config(rig, server, "w");
    char path[128];

    fprintf(file, "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n");
    fprintf(file, "dataDir=%s/%u\nclientPort=%d\n", rig->directory, server + 1,
            rig->servers[server].client);
    for (uint32_t i = 0; rig->count > 1 && i < rig->count; i++) {
        fprintf(file, "server.%u=%s:%d:%d\n", i + 1, rig->host, rig->servers[i].quorum,
                rig->servers[i].election);
    }
    fprintf(file, "%s", extra);
    fclose(file);
    snprintf(path, sizeof path, "%s/%u", rig->directory, server + 1);
    ck_assert_int_eq(mkdir(path, 0777), 0);
    if (rig->count > 1) {
        snprintf(path, sizeof path, "%s/%u/myid", rig->directory, server + 1);
        file = fopen(path, "w");
        ck_assert_ptr_nonnull(file);
        fprintf(file, "%u\n", server + 1);
        fclose(file);
    }
}

void rig_make(struct rig *rig, uint32_t count, const char *extra)
{
    rig_make_at(rig, count, "127.0.0.1", extra);
}

void rig_make_at(struct rig *rig, uint32_t count, const char *host, const char *extra)
{
    ck_assert_uint_le(count, RIG_SERVERS_MAX);
    *rig = (struct rig){.count = count, .host = host};
    signal(SIGPIPE, SIG_IGN);
    snprintf(rig->directory, sizeof rig->directory, "/tmp/terrarium-live.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(rig->directory));
    for (uint32_t i = 0; i < count; i++) {
        rig->servers[i].output = -1;
    }
    rig_choose_ports(rig);
    for (uint32_t i = 0; i < count; i++) {
        rig_write_config(rig, i, extra);
    }
}

void rig_configure(struct rig *rig, uint32_t server, const char *lines)
{
    FILE *file = rig_config(rig, server, "a");

    fprintf(file, "%s", lines);
    fclose(file);
}

void rig_drop(struct rig *rig)
{
    char command[128];

    for (uint32_t i = 0; i < rig->count; i++) {
        if (rig->servers[i].pid != 0 && rig_stop(rig, i, SIGTERM) != 0) {
            rig_show_logs(rig);
            ck_abort_msg("server %u ended with code %d", i + 1, rig->servers[i].code);
        }
        free(rig->servers[i].log);
    }
    while (rig->held_count > 0) {
        close(rig->held[--rig->held_count]);
    }
    snprintf(command, sizeof command, "rm -rf %s", rig->directory);
    ck_assert_int_eq(system(command), 0);
}

/* ---- processes ---- */

void rig_run(struct rig *rig, uint32_t server, const char *const *arguments)
{
    struct rig_server *at = &rig->servers[server];
    int pipes[2];

    ck_assert_int_eq(at->pid, 0);
    ck_assert_int_eq(pipe2(pipes, O_CLOEXEC), 0);
    fcntl(pipes[0], F_SETPIPE_SZ, 1 << 20);
    at->log_len = 0;
    at->pid = fork();
    ck_assert_int_ge(at->pid, 0);
    if (at->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL); /* servers end with a test that fails */
        dup2(pipes[1], STDERR_FILENO);
        execv(PROGRAM, (char *const *)(uintptr_t)arguments);
        _exit(127);
    }
    close(pipes[1]);
    at->output = pipes[0];
}

void rig_start(struct rig *rig, uint32_t server)
{
    char path[128];
    const char *arguments[] = {PROGRAM, "server", path, NULL};

    snprintf(path, sizeof path, "%s/%u.cfg", rig->directory, server + 1);
    rig_run(rig, server, arguments);
}

void rig_show_logs(const struct rig *rig)
{
    for (uint32_t i = 0; i < rig->count; i++) {
        fprintf(stderr, "---- server %u\n%.*s", i + 1, (int)rig->servers[i].log_len,
                rig->servers[i].log == NULL ? "" : rig->servers[i].log);
    }
}

/* Read what servers have logged; waits for `ms` at most. False: nothing. */
static bool rig_pump(struct rig *rig, int ms)
{
    struct pollfd polls[RIG_SERVERS_MAX];
    bool any = false;

    for (uint32_t i = 0; i < rig->count; i++) {
        polls[i] = (struct pollfd){.fd = rig->servers[i].output, .events = POLLIN};
    }
    if (poll(polls, rig->count, ms) <= 0) {
        return false;
    }
    for (uint32_t i = 0; i < rig->count; i++) {
        struct rig_server *at = &rig->servers[i];
        ssize_t got;

        if (polls[i].revents == 0) {
            continue;
        }
        any = true;
        if (at->log_room - at->log_len < 65536) {
            at->log_room = at->log_room * 2 + 131072;
            at->log = realloc(at->log, at->log_room);
            ck_assert_ptr_nonnull(at->log);
        }
        got = read(at->output, at->log + at->log_len, at->log_room - at->log_len - 1);
        if (got <= 0) {
            close(at->output);
            at->output = -1;
        } else {
            at->log_len += (size_t)got;
            at->log[at->log_len] = '\0';
        }
    }
    return any;
}

bool rig_has_log(struct rig *rig, uint32_t server, const char *text)
{
    while (rig_pump(rig, 0)) {
    }
    return rig->servers[server].log_len > 0 && strstr(rig->servers[server].log, text) != NULL;
}

void rig_forget_logs(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->count; i++) {
        (void)rig_has_log(rig, i, "");
        rig->servers[i].log_len = 0;
    }
}

void rig_wait_log(struct rig *rig, uint32_t server, const char *text)
{
    uint64_t limit_us = rig_now_us() + RIG_WAIT_MS * 1000u * rig_slowness();

    while (!rig_has_log(rig, server, text)) {
        if (rig->servers[server].output < 0 || rig_now_us() > limit_us) {
            rig_show_logs(rig);
            ck_abort_msg("server %u never said \"%s\"", server + 1, text);
        }
        rig_pump(rig, 1000);
    }
}

void rig_wait_serving(struct rig *rig, uint32_t server)
{
    rig_wait_log(rig, server, "serving clients");
}

void rig_start_all(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->count; i++) {
        if (rig->servers[i].pid == 0) {
            rig_start(rig, i);
        }
    }
    for (uint32_t i = 0; i < rig->count; i++) {
        rig_wait_serving(rig, i);
    }
}

int rig_wait_exit(struct rig *rig, uint32_t server)
{
    struct rig_server *at = &rig->servers[server];
    uint64_t limit_us = rig_now_us() + RIG_WAIT_MS * 1000u * rig_slowness();
    int status;

    while (at->output >= 0) { /* the pipe closes when the server has ended */
        rig_pump(rig, 1000);
        if (rig_now_us() > limit_us) {
            rig_show_logs(rig);
            ck_abort_msg("server %u does not end", server + 1);
        }
    }
    ck_assert_int_eq(waitpid(at->pid, &status, 0), at->pid);
    at->pid = 0;
    at->code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return at->code;
}

int rig_stop(struct rig *rig, uint32_t server, int signal)
{
    ck_assert_int_gt(rig->servers[server].pid, 0);
    kill(rig->servers[server].pid, signal);
    return rig_wait_exit(rig, server);
}

/* The last line about its role counts. */
static bool rig_leads(const struct rig_server *server)
{
    const char *since = server->log;
    const char *change;

    if (server->pid == 0 || server->log_len == 0) {
        return false;
    }
    while ((change = strstr(since, "server state is now ")) != NULL) {
        since = change + 1;
    }
    return strstr(since, "serving clients as leading") != NULL;
}

uint32_t rig_leader(struct rig *rig)
{
    uint64_t limit_us = rig_now_us() + RIG_WAIT_MS * 1000u * rig_slowness();

    for (;;) {
        while (rig_pump(rig, 0)) {
        }
        for (uint32_t i = 0; i < rig->count; i++) {
            if (rig_leads(&rig->servers[i])) {
                return i;
            }
        }
        if (rig_now_us() > limit_us) {
            rig_show_logs(rig);
            ck_abort_msg("nobody leads");
        }
        rig_pump(rig, 1000);
    }
}

/* ---- resources ---- */

uint64_t rig_memory_kib(const struct rig *rig, uint32_t server)
{
    char path[64];
    char line[256];
    unsigned long long kib = 0;
    FILE *file;

    snprintf(path, sizeof path, "/proc/%d/status", (int)rig->servers[server].pid);
    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, "VmRSS:", 6) == 0) {
            kib = strtoull(line + 6, NULL, 10);
        }
    }
    fclose(file);
    return kib;
}

uint32_t rig_files(const struct rig *rig, uint32_t server)
{
    char path[64];
    DIR *directory;
    uint32_t count = 0;

    snprintf(path, sizeof path, "/proc/%d/fd", (int)rig->servers[server].pid);
    directory = opendir(path);
    ck_assert_ptr_nonnull(directory);
    while (readdir(directory) != NULL) {
        count++;
    }
    closedir(directory);
    return count;
}

void rig_hosts(const struct rig *rig, char *out, size_t capacity)
{
    size_t len = 0;

    for (uint32_t i = 0; i < rig->count; i++) {
        len += (size_t)snprintf(out + len, capacity - len, "%s127.0.0.1:%d", i > 0 ? "," : "",
                                rig->servers[i].client);
    }
}

bool rig_has_kazoo(void)
{
    if (system("python3 -c 'import kazoo' 2>/dev/null") == 0) {
        return true;
    }
    printf("skipped: the tests with kazoo, which is not installed (run ./dev packages)\n");
    fflush(stdout);
    return false;
}

void rig_run_kazoo(const char *arguments)
{
    char command[1024];

    snprintf(command, sizeof command, "python3 %s/tests/live/kazoo_smoke.py %s", SOURCE_DIR,
             arguments);
    ck_assert_int_eq(system(command), 0);
}
