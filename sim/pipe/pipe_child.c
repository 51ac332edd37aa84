/* pipe_child.c - starts and ends the program. */
#define _GNU_SOURCE /* pipe2 */
#include "sim/pipe/pipe_in.h"

#include "sim/pipe/pipe_relay.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define END_MS  1000 /* time allowed to exit after closing its output */
#define LAST_MS 5000 /* time allowed to exit after the end of its input */

void pipe_split(const char *command, char *buffer, char **words)
{
    uint32_t count = 0;
    char quote = 0;
    bool inside = false;

    for (; *command != 0; command++) {
        if (quote == 0 && (*command == ' ' || *command == '\t')) {
            *buffer = 0;
            buffer += inside ? 1 : 0;
            inside = false;
            continue;
        }
        if (!inside) {
            words[count++] = buffer;
            inside = true;
        }
        if (*command == quote) {
            quote = 0;
        } else if (quote == 0 && (*command == '"' || *command == '\'')) {
            quote = *command;
        } else {
            *buffer++ = *command;
        }
    }
    *buffer = 0;
    words[count] = NULL;
}

/* Python iterates over a set of strings in an order that depends on this seed. */
static void fix_hash_seed(void)
{
    const char *seed = getenv("PYTHONHASHSEED"); /* NOLINT(concurrency-mt-unsafe): after fork */
    uint64_t number;

    if (seed == NULL || text_parse_u64(text_trim(span_text(seed)), &number) != ERR_OK) {
        (void)setenv("PYTHONHASHSEED", "0", 1); /* NOLINT(concurrency-mt-unsafe) */
    }
}

const char *pipe_exec_remedy(const char *program, int error)
{
    bool path = strchr(program, '/') != NULL;
    struct stat status;

    if (error == ENOENT && access(program, F_OK) == 0) {
        return path ? "the interpreter in its #! line does not exist; correct that line, and save "
                      "the file with Unix line ends"
                    : "it is not in PATH; write ./ before the name of a file in this directory";
    }
    if (error == ENOENT) {
        return path ? "there is no such file" : "there is no such program in PATH";
    }
    if (error == EACCES && stat(program, &status) == 0 && S_ISDIR(status.st_mode)) {
        return "this is a directory";
    }
    return error == EACCES ? "the file is not executable; run chmod +x on it, or write its "
                             "interpreter before it, such as python3"
                           : strerror(error); /* NOLINT(concurrency-mt-unsafe): after fork */
}

/* Runs in the child. If the program cannot be started, it writes the reason to `failure`. */
[[noreturn]] static void exec_child(const char *command, int in, int out, int errors, int failure)
{
    char **words = calloc(strlen(command) + 1, sizeof(*words));
    char *buffer = malloc(strlen(command) + 2);

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)signal(SIGINT, SIG_IGN); /* the parent handles Ctrl-C */
    (void)signal(SIGPIPE, SIG_DFL);
    fix_hash_seed();
    if (errors >= 0) {
        (void)dup2(errors, STDERR_FILENO);
    }
    if (words != NULL && buffer != NULL && dup2(in, STDIN_FILENO) >= 0 &&
        dup2(out, STDOUT_FILENO) >= 0) {
        pipe_split(command, buffer, words);
        if (words[0] != NULL) {
            execvp(words[0], words);
            (void)dprintf(failure, "%s: %s", words[0], pipe_exec_remedy(words[0], errno));
        }
    }
    _exit(127);
}

/* ---- the time limit of reads ---- */

/* The interrupted read is restarted, and finds that it must not block any more. */
static void on_tick(int number, siginfo_t *info, void *context)
{
    int error = errno;

    (void)number;
    (void)context;
    if (info->si_code == SI_TIMER) {
        (void)fcntl(info->si_value.sival_int, F_SETFL, O_NONBLOCK);
    }
    errno = error;
}

/* SIGURG has no other use here, and debuggers do not stop for it. */
static bool make_timer(struct pipe_child *child)
{
    struct sigaction action = {.sa_sigaction = on_tick, .sa_flags = SA_SIGINFO | SA_RESTART};
    struct sigevent event = {
        .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGURG, .sigev_value.sival_int = child->out};

    sigemptyset(&action.sa_mask);
    sigaddset(&action.sa_mask, SIGURG);
    child->timed = sigaction(SIGURG, &action, NULL) == 0 &&
                   pthread_sigmask(SIG_UNBLOCK, &action.sa_mask, NULL) == 0 &&
                   timer_create(CLOCK_MONOTONIC, &event, &child->timer) == 0;
    return child->timed;
}

void pipe_arm_timeout(struct pipe_child *child)
{
    const struct itimerspec once = {.it_value.tv_nsec = PIPE_TICK_MS * 1000000L};

    (void)fcntl(child->out, F_SETFL, 0);
    (void)timer_settime(child->timer, 0, &once, NULL);
}

/* ---- the end, and the start ---- */

void pipe_stop(struct pipe_child *child)
{
    if (child->timed) {
        (void)timer_delete(child->timer);
        child->timed = false;
    }
    if (child->open) {
        close(child->in);
        close(child->out);
        child->open = false;
    }
    if (child->pid > 0) {
        (void)kill(child->pid, SIGKILL);
        (void)waitpid(child->pid, NULL, 0);
    }
    child->pid = 0;
    pipe_relay_stop(child->relay);
    child->relay = 0;
}

/* Returns false if the child is still running after `limit_ms`. */
static bool reap(struct pipe_child *child, uint32_t limit_ms, int *status)
{
    for (uint32_t i = 0; waitpid(child->pid, status, WNOHANG) == 0; i++) {
        if (i == limit_ms) {
            return false;
        }
        (void)poll(NULL, 0, 1);
    }
    child->pid = 0;
    return true;
}

bool pipe_end(struct pipe_child *child, struct text *why)
{
    int status = 0;

    if (child->open && child->pid > 0) {
        close(child->in);
        child->in = -1;
        (void)reap(child, LAST_MS, &status);
    }
    pipe_stop(child);
    if (status != 0) {
        text_format(why, "the guest program %s %u after its input ended",
                    WIFEXITED(status) ? "exited with status" : "was killed by signal",
                    (unsigned)(WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status)));
    }
    return status == 0;
}

const char *pipe_cause(struct pipe_child *child)
{
    int status = 0;

    if (!reap(child, END_MS, &status)) {
        return "closed its standard output";
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 127 ? "cannot be started"
           : WIFEXITED(status) && WEXITSTATUS(status) == 0 ? "exited without a response"
                                                           : "crashed or exited with an error";
}

/* The pipe ends without a byte once exec has succeeded. */
static bool has_started(int failure, struct text *why)
{
    char buffer[PIPE_WHY_MAX];
    ssize_t got;

    do {
        got = read(failure, buffer, sizeof(buffer));
    } while (got < 0 && errno == EINTR);
    close(failure);
    if (got > 0) {
        text_str(why, "the guest program cannot be started: ");
        text_span(why, span_make(buffer, (size_t)got));
    }
    return got <= 0;
}

bool pipe_start(struct pipe_child *child, const char *command, struct text *why)
{
    int to[2];
    int from[2];
    int failure[2];
    int errors;

    if (pipe2(to, O_CLOEXEC) != 0 || pipe2(from, O_CLOEXEC) != 0 ||
        pipe2(failure, O_CLOEXEC) != 0) {
        text_str(why, "cannot create a pipe to the guest program");
        return false;
    }
    errors = pipe_relay_start(&child->relay);
    child->pid = fork();
    if (child->pid == 0) {
        exec_child(command, to[0], from[1], errors, failure[1]);
    }
    if (errors >= 0) {
        close(errors);
    }
    close(to[0]);
    close(from[1]);
    close(failure[1]);
    child->open = true;
    child->pinned = false;
    child->in = to[1];
    child->out = from[0];
    if (!has_started(failure[0], why)) {
        pipe_stop(child);
        return false;
    }
    if (child->pid < 0 || !make_timer(child)) {
        text_str(why, "cannot create a process or a timer for the guest program");
        pipe_stop(child);
        return false;
    }
    (void)signal(SIGPIPE, SIG_IGN); /* a program that has exited is detected by reading */
    (void)fcntl(child->in, F_SETFL, O_NONBLOCK);
    pipe_arm_timeout(child);
    return true;
}

uint64_t pipe_guest_cpu_us(void)
{
    uint64_t sum_us = pipe_only.silent_us;
    struct rusage ended;

    for (uint32_t i = 0; pipe_only.owner == getpid() && i < ARRAY_COUNT(pipe_only.children); i++) {
        struct timespec used;
        clockid_t clock;

        if (pipe_only.children[i].pid > 0 &&
            clock_getcpuclockid(pipe_only.children[i].pid, &clock) == 0 &&
            clock_gettime(clock, &used) == 0) {
            sum_us += (uint64_t)used.tv_sec * 1000000u + (uint64_t)used.tv_nsec / 1000u;
        }
    }
    if (pipe_only.command != NULL && getrusage(RUSAGE_CHILDREN, &ended) == 0) {
        sum_us += (uint64_t)(ended.ru_utime.tv_sec + ended.ru_stime.tv_sec) * 1000000u +
                  (uint64_t)(ended.ru_utime.tv_usec + ended.ru_stime.tv_usec);
    }
    return sum_us;
}
