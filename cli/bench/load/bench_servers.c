#define _GNU_SOURCE 1 /* nftw */

#include "cli/bench/load/bench_servers.h"

#include "base/minmax.h"
#include "cli/link/apache_java.h"
#include "command/command.h"
#include "command/files.h"
#include "protocol/config/properties.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <limits.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SERVERS_START_US 60000000u
#define SERVERS_PROGRAM  "/proc/self/exe"
#define SNAPSHOTS_KEPT   3u
#define SRVR_BYTES       1024u

static int interrupt; /* the signal that has arrived, or 0 */

int bench_interrupt(void)
{
    return interrupt;
}

bool bench_is_interrupted(uint64_t wait_ns)
{
    uint64_t until_us = cli_wall_us() + wait_ns / 1000;
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    for (uint64_t now_us = cli_wall_us(); interrupt == 0; now_us = cli_wall_us()) {
        uint64_t left_us = until_us > now_us ? until_us - now_us : 0;
        const struct timespec wait = {(time_t)(left_us / 1000000),
                                      (long)(left_us % 1000000 * 1000)};
        const int number = sigtimedwait(&signals, NULL, &wait);

        interrupt = MAX(number, 0);
        if (interrupt == 0 && errno != EINTR) { /* EINTR: this process was suspended */
            break;
        }
    }
    return interrupt != 0;
}

/* ---- starting ---- */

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
    fputs(servers->program.settings->lines, file);
    if (servers->program.jaas != NULL) {
        char buffer[2 * PATH_MAX];
        struct text line;

        text_init(&line, buffer, sizeof buffer);
        properties_print(&line, span_text("java.security.auth.login.config"),
                         span_text(servers->program.jaas));
        fprintf(file,
                "%s\nsessionRequireClientSASLAuth=true\n"
                "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n",
                buffer);
    }
    return fclose(file) == 0;
}

/* Only Apache's defaults apply, as with its own start script. */
static void servers_exec_apache(const struct bench_program *program, const char *config)
{
    char login[PATH_MAX + 64] = "-Dterrarium.bench=true";
    struct apache_java apache;

    apache_java_init(&apache, program->path, getenv("JAVA_HOME"));
    if (program->jaas != NULL) {
        snprintf(login, sizeof login, "-Djava.security.auth.login.config=%s", program->jaas);
    }
    execlp(apache.java, "java", "-Xmx1000m", login, "-Dzookeeper.fips-mode=false", "-cp",
           apache.class_path, APACHE_MAIN, config, (char *)NULL);
    fprintf(stderr, "terrarium: %s: %s; install default-jre-headless\n", apache.java,
            strerror(errno));
}

static bool servers_run(struct bench_servers *servers, uint32_t index)
{
    const struct bench_program *program = &servers->program;
    struct bench_server *server = &servers->servers[index];
    char config[300];
    char log[300];

    snprintf(config, sizeof config, "%s/%u.cfg", servers->directory, index + 1);
    snprintf(log, sizeof log, "%s/log", servers->directory);
    server->pid = fork();
    if (server->pid == 0) {
        int out = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
        const char *path = program->path == NULL ? SERVERS_PROGRAM : program->path;
        sigset_t none;

        prctl(PR_SET_PDEATHSIG, SIGKILL); /* the server ends with this program */
        setpgid(0, 0);                    /* so that Ctrl-C reaches only the parent */
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, NULL);
        // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 keeps the old output
        dup2(out, STDOUT_FILENO);
        dup2(out, STDERR_FILENO);
        if (program->apache) {
            servers_exec_apache(program, config);
        } else {
            execlp(path, "terrarium", "server", config, (char *)NULL);
            fprintf(stderr, "terrarium: %s: %s\n", path, strerror(errno));
        }
        _exit(127);
    }
    server->pid = MAX(server->pid, 0);
    return server->pid > 0;
}

static bool servers_has_ended(const struct bench_server *server)
{
    siginfo_t info = {.si_pid = 0};

    return server->pid == 0 ||
           waitid(P_PID, (id_t)server->pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
}

/* The response to `srvr`; empty if there is none. */
static void servers_ask(const struct bench_server *server, char response[SRVR_BYTES])
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)server->ports[0]),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct timeval patience = {.tv_sec = 1};
    int fd = server->frozen ? -1 : socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ssize_t got = 0;

    response[0] = '\0';
    if (fd < 0) {
        return;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
        send(fd, "srvr", 4, MSG_NOSIGNAL) == 4) {
        got = recv(fd, response, SRVR_BYTES - 1, MSG_WAITALL);
    }
    close(fd);
    response[MAX(got, 0)] = '\0';
}

static bool servers_reports(const struct bench_server *server, const char *text)
{
    char response[SRVR_BYTES];

    servers_ask(server, response);
    return strstr(response, text) != NULL;
}

static bool servers_wait(const struct bench_server *server)
{
    uint64_t until_us = cli_wall_us() + SERVERS_START_US;

    while (!servers_reports(server, "Mode: ")) {
        if (servers_has_ended(server) || cli_wall_us() > until_us ||
            bench_is_interrupted(20000000)) {
            return false;
        }
    }
    return true;
}

/* The last error in the log, which explains why a server does not serve. */
static void servers_explain(const struct bench_servers *servers, char *why, size_t capacity)
{
    char path[300];
    char line[1024];
    FILE *file;

    if (bench_interrupt() != 0) {
        snprintf(why, capacity, "interrupted before the measurement began");
        return;
    }
    snprintf(why, capacity, "a temporary server did not start serving requests");
    snprintf(path, sizeof path, "%s/log", servers->directory);
    file = fopen(path, "r");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (strstr(line, " ERROR ") != NULL || strncmp(line, "terrarium: ", 11) == 0 ||
            strncmp(line, "Error: ", 7) == 0) {
            line[strcspn(line, "\n")] = '\0';
            snprintf(why, capacity, "a temporary server failed: %s", line);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
}

static bool servers_wait_all(const struct bench_servers *servers, char *why, size_t capacity)
{
    for (uint32_t i = 0; i < servers->count; i++) {
        if (!servers_wait(&servers->servers[i])) {
            servers_explain(servers, why, capacity);
            return false;
        }
    }
    return true;
}

bool bench_servers_start(struct bench_servers *servers, uint32_t count,
                         const struct bench_program *program, char *why, size_t capacity)
{
    const char *place = getenv("TMPDIR");
    bool fine = true;

    place = place == NULL || place[0] == '\0' ? "/var/tmp" : place;
    *servers = (struct bench_servers){.count = count, .program = *program};
    for (uint32_t i = 0; i < count; i++) {
        servers->servers[i] = (struct bench_server){.held = {-1, -1, -1}};
    }
    if (program->apache &&
        access(program->path == NULL ? APACHE_DEBIAN_JAR : program->path, R_OK) != 0) {
        snprintf(why, capacity,
                 "%s: %s; install libzookeeper-java, or name an unpacked release with apache:DIR",
                 program->path == NULL ? APACHE_DEBIAN_JAR : program->path, strerror(errno));
        return false;
    }
    snprintf(servers->directory, sizeof servers->directory, "%s/terrarium-bench.XXXXXX", place);
    if (mkdtemp(servers->directory) == NULL) {
        snprintf(why, capacity, "%s: %s; set TMPDIR to another directory", place, strerror(errno));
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
        fine = servers_write(servers, i) && servers_run(servers, i);
    }
    if (!fine) {
        snprintf(why, capacity, "%s: %s", servers->directory, strerror(errno));
        return false;
    }
    return servers_wait_all(servers, why, capacity);
}

/* ---- between and during measurements ---- */

static uint64_t servers_cpu_us(pid_t pid)
{
    struct timespec used;
    clockid_t clock;

    return pid > 0 && clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &used) == 0
               ? (uint64_t)used.tv_sec * 1000000u + (uint64_t)used.tv_nsec / 1000u
               : 0;
}

/* The largest zxid in the names that is at most `most`; 0 if there is none. */
static uint64_t newest_of(const glob_t *files, uint64_t most)
{
    uint64_t newest = 0;

    for (size_t i = 0; i < files->gl_pathc; i++) {
        uint64_t zxid = strtoull(strchr(strrchr(files->gl_pathv[i], '/'), '.') + 1, NULL, 16);

        newest = zxid <= most && zxid > newest ? zxid : newest;
    }
    return newest;
}

/* Keep the newest snapshots, and the logs that they need, as zkCleanup.sh does. */
static void servers_purge(const struct bench_servers *servers, uint32_t index)
{
    static const char *const kinds[] = {"snapshot", "log"};
    uint64_t oldest = UINT64_MAX;

    for (uint32_t kind = 0; kind < 2 && strpbrk(servers->directory, "*?[") == NULL; kind++) {
        char pattern[320];
        glob_t files = {0};

        snprintf(pattern, sizeof pattern, "%s/%u/version-2/%s.*", servers->directory, index + 1,
                 kinds[kind]);
        (void)glob(pattern, GLOB_NOESCAPE, NULL, &files);
        oldest = newest_of(&files, oldest);
        for (uint32_t kept = 1; kind == 0 && kept < SNAPSHOTS_KEPT && oldest > 0; kept++) {
            oldest = newest_of(&files, oldest - 1);
        }
        for (size_t i = 0; i < files.gl_pathc; i++) {
            const glob_t one = {.gl_pathc = 1, .gl_pathv = files.gl_pathv + i};

            if (newest_of(&one, UINT64_MAX) < oldest) {
                (void)unlink(files.gl_pathv[i]);
            }
        }
        globfree(&files);
    }
}

/* NULL if no server reports that it leads. */
static struct bench_server *servers_find_leader(struct bench_servers *servers)
{
    for (uint32_t i = servers->count; i-- > 0;) {
        if (servers->servers[i].pid > 0 && servers_reports(&servers->servers[i], "Mode: leader")) {
            return &servers->servers[i];
        }
    }
    return NULL;
}

static struct bench_server *servers_find_frozen(struct bench_servers *servers)
{
    for (uint32_t i = 0; i < servers->count; i++) {
        if (servers->servers[i].frozen) {
            return &servers->servers[i];
        }
    }
    return NULL;
}

static void servers_kill(struct bench_servers *servers, struct bench_server *server)
{
    servers->ended_cpu_us += servers_cpu_us(server->pid);
    bench_clocks_add_process(&servers->ended_clocks, server->pid);
    kill(server->pid, SIGKILL);
    waitpid(server->pid, NULL, 0);
    server->pid = 0;
    server->frozen = false;
}

bool bench_servers_kill_leader(struct bench_servers *servers)
{
    struct bench_server *leader = servers_find_leader(servers);

    if (leader == NULL) {
        return false;
    }
    servers->victim_port = leader->ports[0];
    servers_kill(servers, leader);
    return true;
}

bool bench_servers_freeze_leader(struct bench_servers *servers)
{
    struct bench_server *leader;

    for (uint32_t i = 0; i < servers->count; i++) {
        if (!servers_reports(&servers->servers[i], "Mode: ")) {
            return false;
        }
    }
    leader = servers_find_leader(servers);
    if (leader == NULL) {
        return false;
    }
    servers->victim_port = leader->ports[0];
    leader->frozen = true;
    kill(leader->pid, SIGSTOP);
    return true;
}

void bench_servers_replace_frozen(struct bench_servers *servers)
{
    struct bench_server *frozen = servers_find_frozen(servers);

    if (frozen != NULL && servers_find_leader(servers) != NULL) {
        servers_kill(servers, frozen);
        bench_servers_revive(servers);
    }
}

uint32_t bench_servers_epoch(const struct bench_servers *servers)
{
    static const char label[] = "Zxid: ";
    uint64_t highest = 0;

    for (uint32_t i = 0; i < servers->count && servers->directory[0] != '\0'; i++) {
        char response[SRVR_BYTES];
        const char *line;
        uint64_t zxid;

        servers_ask(&servers->servers[i], response);
        line = strstr(response, label);
        zxid = line == NULL ? 0 : strtoull(line + strlen(label), NULL, 16);
        highest = MAX(zxid, highest);
    }
    return (uint32_t)(highest >> 32);
}

void bench_servers_revive(struct bench_servers *servers)
{
    for (uint32_t i = 0; i < servers->count; i++) {
        if (servers->servers[i].pid == 0) {
            (void)servers_run(servers, i);
        }
    }
}

bool bench_servers_restore(struct bench_servers *servers, char *why, size_t capacity)
{
    struct bench_server *frozen = servers_find_frozen(servers);

    if (frozen != NULL) {
        servers_kill(servers, frozen);
    }
    bench_servers_revive(servers);
    if (!servers_wait_all(servers, why, capacity)) {
        return false;
    }
    for (uint32_t i = 0; i < servers->count; i++) {
        servers_purge(servers, i);
    }
    return true;
}

/* ---- measuring and stopping ---- */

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
    uint64_t sum_us = servers->ended_cpu_us;

    for (uint32_t i = 0; i < servers->count; i++) {
        sum_us += servers_cpu_us(servers->servers[i].pid);
    }
    return sum_us;
}

struct bench_clocks bench_servers_clocks(const struct bench_servers *servers)
{
    struct bench_clocks clocks = servers->ended_clocks;

    for (uint32_t i = 0; i < servers->count; i++) {
        bench_clocks_add_process(&clocks, servers->servers[i].pid);
    }
    return clocks;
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
