/* bench_servers.h - servers that `bench` starts itself: processes of this program in a temporary
 * directory, on free ports of 127.0.0.1, and removed afterwards. */
#ifndef HARNESS_LOAD_BENCH_SERVERS_H
#define HARNESS_LOAD_BENCH_SERVERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BENCH_SERVERS_MAX 7u

struct bench_server {
    pid_t pid;    /* 0: none */
    int notify;   /* socket for its status messages (cli/server/systemd.h); -1: none */
    int ports[3]; /* for clients, followers, elections */
    int held[3];  /* sockets that reserve the ports; -1: none */
};

struct bench_servers {
    char directory[256];
    char hosts[BENCH_SERVERS_MAX * 24]; /* "127.0.0.1:P,..." */
    uint32_t count;
    const char *jaas; /* NULL: no SASL */
    struct bench_server servers[BENCH_SERVERS_MAX];
};

/* Start `count` servers (1: standalone) and wait until all serve. On failure, sets `why`;
 * bench_servers_stop must still be called. The data is in TMPDIR, or else in /var/tmp, which is
 * rarely an in-memory file system. If `jaas` is not NULL, the servers read that JAAS file and
 * require a login. */
bool bench_servers_start(struct bench_servers *servers, uint32_t count, const char *jaas, char *why,
                         size_t room);
/* Measure other servers on this machine, given by their process ids "PID,PID...". False: not such a
 * list. */
bool bench_servers_name(struct bench_servers *servers, const char *pids);
/* The CPU time of all servers so far. */
uint64_t bench_servers_cpu_us(const struct bench_servers *servers);
/* The resident memory of all servers. */
uint64_t bench_servers_memory_kib(const struct bench_servers *servers);
void bench_servers_stop(struct bench_servers *servers);

#endif
