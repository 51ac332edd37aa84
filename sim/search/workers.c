/* The parent writes task numbers to one pipe, from which all workers read. Each worker has a pipe
 * back, on which it wakes the parent, and whose end tells the parent that it has died. */
#define _GNU_SOURCE /* pipe2 */
#include "sim/search/workers.h"

#include "base/minmax.h"
#include "command/cores.h"
#include "sim/load/guests.h"
#include "sim/search/crashes.h"
#include "sim/search/stop.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define NO_TASK        UINT64_MAX
#define POLL_MS        50
#define WINDOW_PER_JOB 128u /* a slow task holds up the others only once the window is full */
#define HEAD_BYTES     64u

enum state {
    QUEUED,
    DONE,
    DIED,
    ABANDONED
};

/* Before each slot. */
struct head {
    _Atomic uint32_t state;
    int status; /* DIED: from waitpid */
};

struct shared {
    _Atomic uint64_t wanted; /* the task whose end wakes the parent */
    _Atomic bool ending;     /* take no more tasks */
    uint64_t running[WORKERS_MAX];
    char guest_failures[WORKERS_MAX][GUESTS_WHY_BYTES];
};

struct pool {
    const struct workers_plan *plan;
    uint32_t jobs, window;
    size_t stride;
    struct shared *shared;
    uint8_t *slots;
    int tasks[2];
    uint64_t prepared, sent, taken;
    pid_t pids[WORKERS_MAX];          /* 0: not running */
    struct pollfd wakes[WORKERS_MAX]; /* fd -1: not running */
    uint32_t stop_ms;                 /* waited since Ctrl-C */
    const char *broken;
};

uint32_t workers_count(uint32_t jobs)
{
    return MIN(jobs > 0 ? jobs : cli_cores(), WORKERS_MAX);
}

static struct head *head_of(const struct pool *pool, uint64_t task)
{
    return (void *)(pool->slots + task % pool->window * pool->stride);
}

static void *slot_of(const struct pool *pool, uint64_t task)
{
    return (uint8_t *)head_of(pool, task) + HEAD_BYTES;
}

/* ---- in a worker ---- */

[[noreturn]] static void worker_loop(const struct pool *pool, uint32_t job, int wake)
{
    const struct workers_plan *plan = pool->plan;
    const struct itimerval limit = {.it_value.tv_sec = plan->cpu_s};
    /* The kernel writes the number here, so no task is lost whenever this process dies. */
    uint64_t *task = &pool->shared->running[job];

    close(pool->tasks[1]);
    stop_child();
    while (!stop_asked() && !crashes_seen() && !pool->shared->ending &&
           read(pool->tasks[0], task, sizeof(*task)) == (ssize_t)sizeof(*task)) {
        uint64_t number = *task;
        bool good;

        if (plan->cpu_s > 0) {
            setitimer(ITIMER_PROF, &limit, NULL);
        }
        good = plan->work(plan->context, number, slot_of(pool, number));
        *task = NO_TASK;
        head_of(pool, number)->state = good ? DONE : ABANDONED;
        if (pool->shared->wanted == number && write(wake, "", 1) < 0) {
            break;
        }
    }
    if (!stop_asked() && !crashes_seen()) {
        guests_close(pool->shared->guest_failures[job]);
    }
    _exit(0);
}

/* ---- starting and ending workers ---- */

static bool worker_start(struct pool *pool, uint32_t job)
{
    int ends[2];
    pid_t child;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    pool->shared->running[job] = NO_TASK;
    fflush(NULL);
    child = fork();
    if (child == 0) {
        worker_loop(pool, job, ends[1]);
    }
    close(ends[1]);
    if (child < 0) {
        close(ends[0]);
        return false;
    }
    pool->pids[job] = child;
    pool->wakes[job] = (struct pollfd){.fd = ends[0], .events = POLLIN};
    return true;
}

static void worker_reap(struct pool *pool, uint32_t job)
{
    int status = 0;
    uint64_t task;

    while (waitpid(pool->pids[job], &status, 0) < 0 && errno == EINTR) {
    }
    close(pool->wakes[job].fd);
    pool->wakes[job].fd = -1;
    pool->pids[job] = 0;
    task = pool->shared->running[job];
    if (task != NO_TASK) {
        head_of(pool, task)->status = status;
        head_of(pool, task)->state = DIED;
    } else if (status != 0) {
        pool->broken = "a worker process failed between two runs";
    }
}

/* Returns the number of workers. */
static uint32_t workers_signal(const struct pool *pool, int number)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < pool->jobs; i++) {
        count += pool->pids[i] != 0 && kill(pool->pids[i], number) == 0 ? 1 : 0;
    }
    return count;
}

/* ---- in the parent ---- */

static void pool_feed(struct pool *pool)
{
    const struct workers_plan *plan = pool->plan;

    for (; pool->prepared < plan->count && pool->prepared - pool->taken < pool->window;
         pool->prepared++) {
        head_of(pool, pool->prepared)->state = QUEUED;
        if (plan->prepare != NULL) {
            plan->prepare(plan->context, pool->prepared, slot_of(pool, pool->prepared));
        }
    }
    while (pool->sent < pool->prepared &&
           write(pool->tasks[1], &pool->sent, sizeof(pool->sent)) > 0) {
        pool->sent++;
    }
    for (uint32_t i = 0; i < pool->jobs && pool->broken == NULL; i++) {
        if (pool->pids[i] == 0 && !worker_start(pool, i)) {
            pool->broken = "cannot start that many processes; use a smaller --jobs";
        }
    }
}

/* Sleep until half of the window is done, since a wake-up costs as much as a small run. */
static void pool_sleep(struct pool *pool)
{
    uint64_t wanted = pool->taken + (pool->sent - pool->taken) / 2;
    char bytes[64];

    wanted = head_of(pool, wanted)->state == QUEUED ? wanted : pool->taken;
    pool->shared->wanted = wanted;
    if (head_of(pool, wanted)->state != QUEUED || poll(pool->wakes, pool->jobs, POLL_MS) <= 0) {
        return;
    }
    for (uint32_t i = 0; i < pool->jobs; i++) {
        if (pool->wakes[i].revents != 0 && read(pool->wakes[i].fd, bytes, sizeof(bytes)) == 0) {
            worker_reap(pool, i);
        }
    }
}

/* After Ctrl-C: true while a running task may still finish. */
static bool pool_lingers(struct pool *pool)
{
    bool first = pool->stop_ms == 0;

    pool->stop_ms += POLL_MS;
    return pool->stop_ms <= pool->plan->grace_ms && workers_signal(pool, first ? SIGTERM : 0) > 0;
}

static const char *name_death(int status, char *buffer, size_t size)
{
    if (!WIFSIGNALED(status)) {
        snprintf(buffer, size, "the program exits with code %d", WEXITSTATUS(status));
    } else if (WTERMSIG(status) == SIGPROF) {
        snprintf(buffer, size, "the run does not end");
    } else {
        snprintf(buffer, size, "the program crashes with signal %d", WTERMSIG(status));
    }
    return buffer;
}

static enum workers_end pool_loop(struct pool *pool)
{
    const struct workers_plan *plan = pool->plan;

    while (pool->taken < plan->count && pool->broken == NULL) {
        const struct head *head = head_of(pool, pool->taken);
        char buffer[64];
        uint32_t state;

        if (!stop_asked()) {
            pool_feed(pool);
        }
        state = pool->taken < pool->prepared ? head->state : ABANDONED;
        if (stop_asked() && state != DONE && (state != QUEUED || !pool_lingers(pool))) {
            return WORKERS_INTERRUPTED;
        }
        if (state == ABANDONED) {
            pool->broken = "a worker process ran out of memory, or was told to stop";
        } else if (state == QUEUED) {
            pool_sleep(pool);
            if (plan->wait != NULL && !plan->wait(plan->context)) {
                return WORKERS_STOPPED;
            }
        } else if (!plan->take(plan->context, pool->taken, slot_of(pool, pool->taken),
                               state == DIED ? name_death(head->status, buffer, sizeof(buffer))
                                             : NULL)) {
            return WORKERS_STOPPED;
        } else {
            pool->taken++;
        }
    }
    return pool->broken == NULL ? WORKERS_COMPLETE : WORKERS_BROKEN;
}

/* Idle workers exit by themselves, because valgrind reports through their exit status. */
static enum workers_end pool_run(struct pool *pool)
{
    enum workers_end end;

    for (uint32_t i = 0; i < pool->jobs; i++) {
        pool->wakes[i].fd = -1;
    }
    (void)fcntl(pool->tasks[1], F_SETFL, O_NONBLOCK);
    end = pool_loop(pool);
    pool->shared->ending = true;
    /* The exit status of a guest program counts after a time limit, too. */
    if (end != WORKERS_COMPLETE && (end != WORKERS_STOPPED || !guests_have_program())) {
        (void)workers_signal(pool, SIGKILL);
    }
    close(pool->tasks[1]);
    close(pool->tasks[0]);
    for (uint32_t i = 0; i < pool->jobs; i++) {
        const char *broken = pool->broken;

        if (pool->pids[i] != 0) {
            worker_reap(pool, i);
        }
        pool->broken = end == WORKERS_COMPLETE ? pool->broken : broken;
        guests_note_failure(pool->shared->guest_failures[i]);
    }
    return pool->broken != NULL ? WORKERS_BROKEN : end;
}

static enum workers_end run_here(const struct workers_plan *plan, void *slot)
{
    for (uint64_t task = 0; task < plan->count; task++) {
        if (plan->prepare != NULL) {
            plan->prepare(plan->context, task, slot);
        }
        if (stop_asked() || !plan->work(plan->context, task, slot)) {
            return stop_asked() ? WORKERS_INTERRUPTED : WORKERS_BROKEN;
        }
        if (!plan->take(plan->context, task, slot, NULL)) {
            return WORKERS_STOPPED;
        }
    }
    return WORKERS_COMPLETE;
}

enum workers_end workers_run(const struct workers_plan *plan, const char **why)
{
    const size_t shared_bytes = (sizeof(struct shared) + HEAD_BYTES - 1) / HEAD_BYTES * HEAD_BYTES;
    uint32_t jobs = MIN(plan->jobs, WORKERS_MAX);
    struct pool pool = {.plan = plan,
                        .jobs = jobs < plan->count ? jobs : (uint32_t)plan->count,
                        .window = plan->window != 0 ? plan->window : WINDOW_PER_JOB * jobs + 1,
                        .stride = (plan->slot_bytes / HEAD_BYTES + 2) * HEAD_BYTES};
    size_t bytes = shared_bytes + pool.window * pool.stride;
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    enum workers_end end = WORKERS_BROKEN;

    *why = "out of memory";
    if (memory == MAP_FAILED) {
        return end;
    }
    pool.shared = memory;
    pool.slots = (uint8_t *)memory + shared_bytes;
    if (pool.jobs == 0) {
        end = run_here(plan, pool.slots);
    } else if (pipe2(pool.tasks, O_CLOEXEC) == 0) {
        end = pool_run(&pool);
        *why = pool.broken;
    } else {
        *why = "cannot create a pipe for the worker processes; raise the limit of open files";
    }
    munmap(memory, bytes);
    return end;
}
