#define _GNU_SOURCE 1 /* nftw */

#include "harness/load/bench_servers.h"

#include "command/files.h"
#include "protocol/config/properties.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SERVERS_START_MS 30000
#define SERVERS_PROGRAM  "/proc/self/exe"

/* Let the kernel choose a port. The socket stays bound, but does not listen, so that no other
 * program gets the port. The server can bind it nevertheless, since both sockets allow reuse. */
static bool servers_bind(int *held, int *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int one = 1;

    *held = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (*held < 0 || setsockopt(*held, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) != 0 ||
        bind(*held, (struct sockaddr *)&address, sizeof address) != 0 ||
        getsockname(*held, (struct sockaddr *)&address, &len) != 0) {
        return false;
    }
    *port = ntohs(address.sin_port);
    return true;
}

static bool servers_write(const struct bench_servers *servers, uint32_t index)
{
    const struct bench_server *server = &servers->servers[index];
    char path[300];
    FILE *file;

    snprintf(path, sizeof path, "%s/%u", servers->directory, index + 1);
    if (mkdir(path, 0700) != 0) {
        return false;
    }
    snprintf(path, sizeof path, "%s/%u/myid", servers->directory, index + 1);
    file = fopen(path, "w");
    if (file == NULL || fprintf(file, "%u\n", index + 1) < 0 || fclose(file) != 0) {
        return false;
    }
    snprintf(path, sizeof path, "%s/%u.cfg", servers->directory, index + 1);
    file = fopen(path, "w");
    if (file == NULL) {
        return false;
    }
    fprintf(file,
            "tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\nadmin.enableServer=false\n"
            "dataDir=%s/%u\nclientPort=%d\nclientPortAddress=127.0.0.1\n",
            servers->directory, index + 1, server->ports[0]);
    for (uint32_t i = 0; servers->count > 1 && i < servers->count; i++) {
        fprintf(file, "server.%u=127.0.0.1:%d:%d\n", i + 1, servers->servers[i].ports[1],
                servers->servers[i].ports[2]);
    }
    if (servers->jaas != NULL) {
        char room[2 * PATH_MAX];
        struct text line;

        text_init(&line, room, sizeof room);
        properties_print(&line, span_text("java.security.auth.login.config"),
                         span_text(servers->jaas));
        fprintf(file,
                "%s\nsessionRequireClientSASLAuth=true\n"
                "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n",
                room);
    }
    return fclose(file) == 0;
}

/* Open the socket on which the server reports that it serves. */
static bool servers_listen(const struct bench_servers *servers, uint32_t index, int *notify)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    snprintf(address.sun_path, sizeof address.sun_path, "%.80s/%u.notes", servers->directory,
             index + 1);
    *notify = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return *notify >= 0 && bind(*notify, (struct sockaddr *)&address, sizeof address) == 0;
}

static bool servers_run(struct bench_servers *servers, uint32_t index)
{
    struct bench_server *server = &servers->servers[index];
    char config[300];
    char log[300];
    char notify[300];

    snprintf(config, sizeof config, "%s/%u.cfg", servers->directory, index + 1);
    snprintf(log, sizeof log, "%s/log", servers->directory);
    snprintf(notify, sizeof notify, "%s/%u.notes", servers->directory, index + 1);
    server->pid = fork();
    if (server->pid == 0) {
        int out = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
        sigset_t none;

        prctl(PR_SET_PDEATHSIG, SIGKILL); /* the server ends with this program */
        setpgid(0, 0);                    /* so that Ctrl-C reaches only the parent */
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, NULL);
        setenv("NOTIFY_SOCKET", notify, 1);
        dup2(out, STDERR_FILENO);
        execl(SERVERS_PROGRAM, "terrarium", "server", config, (char *)NULL);
        _exit(127);
    }
    return server->pid > 0;
}

static bool servers_has_ended(const struct bench_server *server)
{
    siginfo_t info = {.si_pid = 0};

    return waitid(P_PID, (id_t)server->pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
}

/* Wait until the server reports that it serves. */
static bool servers_wait(const struct bench_server *server)
{
    char message[1024];
    struct pollfd wanted = {.fd = server->notify, .events = POLLIN};

    for (int waited_ms = 0; waited_ms < SERVERS_START_MS;) {
        ssize_t got;

        if (poll(&wanted, 1, 100) <= 0) {
            waited_ms += 100;
            if (servers_has_ended(server)) {
                return false;
            }
            continue;
        }
        got = recv(server->notify, message, sizeof message - 1, 0);
        message[got > 0 ? got : 0] = '\0';
        if (strstr(message, "STATUS=serving") != NULL) {
            return true;
        }
    }
    return false;
}

/* The last error in the log, which explains why a server does not serve. */
static void servers_explain(const struct bench_servers *servers, char *why, size_t room)
{
    char path[300];
    char line[1024];
    FILE *file;

    snprintf(why, room, "a temporary server did not start serving requests");
    snprintf(path, sizeof path, "%s/log", servers->directory);
    file = fopen(path, "r");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (strstr(line, " ERROR ") != NULL || strncmp(line, "terrarium: ", 11) == 0) {
            line[strcspn(line, "\n")] = '\0';
            snprintf(why, room, "a temporary server failed: %s", line);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
}

bool bench_servers_start(struct bench_servers *servers, uint32_t count, const char *jaas, char *why,
                         size_t room)
{
    const char *place = getenv("TMPDIR");
    bool fine = true;

    place = place == NULL || place[0] == '\0' ? "/var/tmp" : place;
    *servers = (struct bench_servers){.count = count, .jaas = jaas};
    for (uint32_t i = 0; i < count; i++) {
        servers->servers[i] = (struct bench_server){.notify = -1, .held = {-1, -1, -1}};
    }
    snprintf(servers->directory, sizeof servers->directory, "%s/terrarium-bench.XXXXXX", place);
    if (mkdtemp(servers->directory) == NULL) {
        snprintf(why, room, "%s: %s; set TMPDIR to another directory", place, strerror(errno));
        servers->directory[0] = '\0';
        return false;
    }
    for (uint32_t i = 0; i < count * 3 && fine; i++) {
        struct bench_server *server = &servers->servers[i / 3];

        fine = servers_bind(&server->held[i % 3], &server->ports[i % 3]);
    }
    for (uint32_t i = 0; i < count && fine; i++) {
        size_t len = strlen(servers->hosts);

        snprintf(servers->hosts + len, sizeof servers->hosts - len, "%s127.0.0.1:%d",
                 i == 0 ? "" : ",", servers->servers[i].ports[0]);
        fine = servers_write(servers, i) &&
               servers_listen(servers, i, &servers->servers[i].notify) && servers_run(servers, i);
    }
    if (!fine) {
        snprintf(why, room, "%s: %s", servers->directory, strerror(errno));
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!servers_wait(&servers->servers[i])) {
            servers_explain(servers, why, room);
            return false;
        }
    }
    return true;
}

bool bench_servers_name(struct bench_servers *servers, const char *pids)
{
    *servers = (struct bench_servers){.count = 0};
    do {
        char *end;
        long pid = strtol(pids, &end, 10);

        if (pid <= 0 || end == pids || (*end != ',' && *end != '\0') ||
            servers->count == BENCH_SERVERS_MAX || kill((pid_t)pid, 0) != 0) {
            return false;
        }
        servers->servers[servers->count++].pid = (pid_t)pid;
        pids = end + 1;
        if (*end == '\0') {
            return true;
        }
    } while (true);
}

uint64_t bench_servers_cpu_us(const struct bench_servers *servers)
{
    uint64_t sum_us = 0;

    for (uint32_t i = 0; i < servers->count; i++) {
        struct timespec used;
        clockid_t clock;

        if (clock_getcpuclockid(servers->servers[i].pid, &clock) == 0 &&
            clock_gettime(clock, &used) == 0) {
            sum_us += (uint64_t)used.tv_sec * 1000000u + (uint64_t)used.tv_nsec / 1000u;
        }
    }
    return sum_us;
}

uint64_t bench_servers_memory_kib(const struct bench_servers *servers)
{
    uint64_t pages = 0;

    for (uint32_t i = 0; i < servers->count; i++) {
        char path[64];
        char line[128]; /* size resident ... */

        snprintf(path, sizeof path, "/proc/%d/statm", (int)servers->servers[i].pid);
        if (cli_first_line(path, line, sizeof line)) {
            pages += strtoull(line + strcspn(line, " "), NULL, 10);
        }
    }
    return pages * (uint64_t)sysconf(_SC_PAGESIZE) / 1024;
}

static int servers_remove(const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

void bench_servers_stop(struct bench_servers *servers)
{
    for (uint32_t i = 0; i < servers->count; i++) {
        struct bench_server *server = &servers->servers[i];

        if (server->pid > 0) {
            kill(server->pid, SIGKILL);
            waitpid(server->pid, NULL, 0);
        }
        if (server->notify >= 0) {
            close(server->notify);
        }
        for (uint32_t k = 0; k < 3; k++) {
            if (server->held[k] >= 0) {
                close(server->held[k]);
            }
        }
    }
    if (servers->directory[0] != '\0') {
        nftw(servers->directory, servers_remove, 8, FTW_DEPTH | FTW_PHYS);
    }
}
