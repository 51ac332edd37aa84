/* help_rig.h - real servers for tests: processes of build/terrarium-server in a temporary
 * directory, on ports that the kernel chose. Tests can wait for lines in their logs. */
#ifndef LIVE_HELP_RIG_H
#define LIVE_HELP_RIG_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define RIG_SERVERS_MAX 5u
#define RIG_WAIT_MS     60000 /* the deadline for everything that must happen */

struct rig_server {
    pid_t pid;  /* 0: not running */
    int output; /* read end of what it writes to standard error; -1 none */
    int client, quorum, election, secure; /* ports */
    char *log;                            /* of its present run */
    size_t log_len, log_room;
    int code; /* of the last run: exit code, or 128 + signal */
};

struct rig {
    char directory[64];
    const char *host; /* in the server lines */
    uint32_t count;
    struct rig_server servers[RIG_SERVERS_MAX];
    int held[RIG_SERVERS_MAX * 4]; /* sockets that reserve the ports */
    uint32_t held_count;
};

/* Write the configurations of `count` servers (1: standalone) as DIRECTORY/N.cfg, with `extra`
 * lines. */
void rig_make(struct rig *rig, uint32_t count, const char *extra);
/* The same with another host name in the server lines. */
void rig_make_at(struct rig *rig, uint32_t count, const char *host, const char *extra);
/* Append lines to the configuration of one server; its next start reads them. */
void rig_configure(struct rig *rig, uint32_t server, const char *lines);
/* Stop all servers, which must exit normally, and remove the directory. */
void rig_drop(struct rig *rig);

void rig_start(struct rig *rig, uint32_t server);
void rig_start_all(struct rig *rig); /* and wait until all serve */
/* Run the program with any other arguments, ended by NULL; ports and directories are not
 * changed. */
void rig_run(struct rig *rig, uint32_t server, const char *const *arguments);
/* Wait for a line with `text` in the log of the present run; fails the test after RIG_WAIT_MS. */
void rig_wait_log(struct rig *rig, uint32_t server, const char *text);
bool rig_has_log(struct rig *rig, uint32_t server, const char *text);
/* Print the logs to standard error, for a test that is about to fail. */
void rig_show_logs(const struct rig *rig);
/* Ignore everything logged so far. */
void rig_forget_logs(struct rig *rig);
void rig_wait_serving(struct rig *rig, uint32_t server);
/* Send a signal; wait for the end and return the exit code (128 + signal when it was killed). */
int rig_stop(struct rig *rig, uint32_t server, int signal);
int rig_wait_exit(struct rig *rig, uint32_t server);
/* The leader by the newest lines of the logs; waits until there is one. */
uint32_t rig_leader(struct rig *rig);

/* Memory in use (resident), KiB. */
uint64_t rig_memory_kib(const struct rig *rig, uint32_t server);
/* File descriptors in use. */
uint32_t rig_files(const struct rig *rig, uint32_t server);
/* "127.0.0.1:P,127.0.0.1:P" of all client ports. */
void rig_hosts(const struct rig *rig, char *out, size_t capacity);
uint64_t rig_now_us(void);
/* A factor for limits of time and memory, since sanitizers make a program slow and large. */
uint64_t rig_slowness(void);

/* Is kazoo installed? If not, reports the test as skipped. */
bool rig_has_kazoo(void);
/* Run tests/live/kazoo_smoke.py with these arguments; its exit code must be 0. */
void rig_run_kazoo(const char *arguments);

#endif
