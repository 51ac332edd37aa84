#define _GNU_SOURCE 1 /* close_range */
/* realnet_child.c - starts and ends processes on the hosts. */
#include "cli/sim/realnet/realnet_in.h"

#include "base/ensure.h"
#include "live/live.h"
#include "protocol/server/server.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* File descriptors of a child. */
#define CHILD_STEPS  3
#define CHILD_ASKS   4
#define CHILD_FILES  5 /* first one to close */
#define CHILD_END_MS 5000u

/* Log lines go to standard error, which is a file here. */
static void child_log(void *context, const char *level, struct span text)
{
    (void)context;
    fprintf(stderr, "%s %.*s\n", level, (int)text.len, (const char *)text.at);
}

/* Run a process that is not a server: the protocol's client. */
static int child_live(const struct process_ops *ops, struct span config)
{
    const struct live_witness witness = {.steps = CHILD_STEPS, .asks = CHILD_ASKS};
    const struct live_options options = {.ops = ops,
                                         .config = config,
                                         .send_limit_bytes = UINT64_MAX,
                                         .log = child_log,
                                         .witness = &witness};

    ensure_set_hook(NULL, NULL); /* the hook belongs to the parent's world */
    return live_run(&options);
}

/* Give the child its files, and close all others. */
static bool child_take_files(const char *directory, int steps, int asks)
{
    char path[REALNET_PATH_MAX];
    int nothing = open("/dev/null", O_RDWR);
    int log = open(files_path(path, directory, "log.txt"), O_WRONLY | O_CREAT | O_APPEND, 0666);

    if (nothing < 0 || log < 0) {
        return false;
    }
    /* First move them away, since one may have the number at which another is needed. */
    steps = fcntl(steps, F_DUPFD, 64);
    asks = fcntl(asks >= 0 ? asks : nothing, F_DUPFD, 64);
    log = fcntl(log, F_DUPFD, 64);
    if (dup2(nothing, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 ||
        dup2(log, STDERR_FILENO) < 0 || dup2(steps, CHILD_STEPS) < 0 ||
        dup2(asks, CHILD_ASKS) < 0) {
        return false;
    }
    return close_range(CHILD_FILES, ~0u, 0) == 0;
}

[[noreturn]] static void child_run(const struct machine *machine, const char *directory,
                                   const struct process_ops *ops, struct span config,
                                   const int *ends)
{
    char path[REALNET_PATH_MAX];
    char witness[16];
    sigset_t none;

    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setpgid(0, 0); /* keys like Ctrl-C are for the parent */
    if (!machine_enter(machine) || !child_take_files(directory, ends[0], ends[1])) {
        _exit(127);
    }
    if (ops != &server_ops) {
        _exit(child_live(ops, config));
    }
    snprintf(witness, sizeof witness, "%d", CHILD_STEPS);
    /* Not terrarium-server: the replica in this process needs the very same code. */
    execl("/proc/self/exe", "terrarium", "server", "--witness", witness,
          files_path(path, directory, "zoo.cfg"), (char *)NULL);
    _exit(127);
}

bool child_start(struct child *child, const struct machine *machine, const char *directory,
                 const struct process_ops *ops, struct span config)
{
    int steps[2];
    int asks[2] = {-1, -1};

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, steps) != 0) {
        return false;
    }
    if (ops != &server_ops && pipe2(asks, O_CLOEXEC | O_NONBLOCK) != 0) {
        close(steps[0]);
        close(steps[1]);
        return false;
    }
    fflush(NULL);
    child->pid = fork();
    if (child->pid == 0) {
        const int ends[2] = {steps[1], asks[0]};

        child_run(machine, directory, ops, config, ends);
    }
    close(steps[1]);
    if (asks[0] >= 0) {
        close(asks[0]);
    }
    child->steps = steps[0];
    child->asks = asks[1];
    return child->pid > 0;
}

int child_end(struct child *child, bool itself)
{
    const struct timespec tick = {.tv_nsec = 1000000};
    int status = 0;
    pid_t ended = 0;

    for (uint32_t i = 0; itself && ended == 0 && i < CHILD_END_MS; i++) {
        ended = waitpid(child->pid, &status, WNOHANG);
        if (ended == 0) {
            nanosleep(&tick, NULL);
        }
    }
    if (ended == 0) {
        kill(child->pid, SIGKILL);
        waitpid(child->pid, &status, 0);
    }
    close(child->steps);
    if (child->asks >= 0) {
        close(child->asks);
    }
    *child = (struct child){.steps = -1, .asks = -1};
    return status;
}

void child_print_end(int status, const char *directory, char *buffer, size_t size)
{
    char path[REALNET_PATH_MAX];
    char line[200] = "";
    FILE *log = fopen(files_path(path, directory, "log.txt"), "r");

    while (log != NULL && fgets(line, sizeof line, log) != NULL) {
    }
    if (log != NULL) {
        fclose(log);
    }
    line[strcspn(line, "\n")] = '\0';
    if (WIFSIGNALED(status)) {
        snprintf(buffer, size, "was killed by signal %d; last line of its output: %s",
                 WTERMSIG(status), line);
    } else {
        snprintf(buffer, size, "exited with code %d; last line of its output: %s",
                 WEXITSTATUS(status), line);
    }
}
