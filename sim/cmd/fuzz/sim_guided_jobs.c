/* sim_guided_jobs.c - runs worlds in worker processes, and collects what each world reached. A
 * world that ends its worker is a finding, and the worker is replaced. */
#include "sim/cmd/fuzz/sim_guided.h"

#include "sim/cmd/stop.h"
#include "sim/guided/edges.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

/* A world is chosen before the results of the worlds in the queue are known. The queue has the same
 * length for up to JOBS_ALIKE jobs, so they all run the same worlds. */
#define SLOTS_PER_JOB 8u
#define JOBS_ALIKE    4u
#define QUIT          UINT32_MAX
#define POLL_MS       200 /* in case a stop signal arrives just before the wait */

static struct guided_slot *slot_at(const struct guided_jobs *jobs, uint64_t number)
{
    return (void *)(jobs->slots + number % jobs->slot_count * jobs->slot_bytes);
}

/* ---- in a worker ---- */

struct worker {
    struct bytes text;
    uint8_t states[RUN_STATES];
    fuzz_probes probes[]; /* one for each of the guest's */
};

static void take_marks(struct worker *worker, struct search_places places, struct guided_slot *slot)
{
    const uint32_t *counters = edges_counters();
    uint32_t count = 0;

    for (uint32_t i = 0; i < places.edges; i++) {
        slot->marks[count] = i; /* without a branch, which the CPU could not predict */
        count += counters[i] != 0 ? 1 : 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        slot->marks[i] = search_mark(slot->marks[i], counters[slot->marks[i]]);
    }
    for (uint32_t i = 0; i < places.states; i += sizeof(uint64_t)) {
        uint64_t flags; /* most are clear, and a small world takes less time than reading each */

        memcpy(&flags, worker->states + i, sizeof(flags));
        for (uint32_t at = i; flags != 0 && at < i + sizeof(flags); at++) {
            if (worker->states[at] != 0) {
                slot->marks[count++] = search_mark(places.edges + at, 1);
                worker->states[at] = 0;
            }
        }
    }
    for (uint32_t i = 0; i < places.probes; i++) {
        if (worker->probes[i] != 0) {
            slot->marks[count++] = search_mark(places.edges + places.states + i, 1);
            worker->probes[i] = 0;
        }
    }
    slot->mark_count = count;
}

static bool play(const struct guided_jobs *jobs, struct worker *worker, struct guided_slot *slot)
{
    struct draws_script script;
    const struct random_ask ask = genome_ask(&slot->genome, jobs->ask, &script, NULL);

    setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = FUZZ_WORLD_CPU_S}, NULL);
    if (jobs->places.edges > 0) {
        edges_clear();
    }
    if (!fuzz_reach(&ask, &worker->text, &slot->outcome, worker->probes, worker->states)) {
        return false;
    }
    take_marks(worker, jobs->places, slot);
    return !slot->twice || fuzz_repeat(&ask, &worker->text, &slot->outcome);
}

_Noreturn static void work(const struct guided_jobs *jobs, int socket)
{
    struct worker *worker = calloc(1, sizeof(*worker) + jobs->places.probes * sizeof(fuzz_probes));
    struct mem_heap heap;
    uint32_t index;

    if (worker == NULL) {
        _exit(1);
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&worker->text, &heap.mem);
    while (recv(socket, &index, sizeof(index), MSG_WAITALL) == sizeof(index) && index != QUIT) {
        if (!play(jobs, worker, slot_at(jobs, index)) || send(socket, "", 1, MSG_NOSIGNAL) != 1) {
            _exit(1);
        }
    }
    _exit(0);
}

/* ---- in the parent ---- */

bool guided_jobs_open(struct guided_jobs *jobs, const struct random_ask *ask, uint32_t job_count)
{
    const struct search_places places = {.edges = ask->guest->maker == NULL ? 0 : edges_count(),
                                         .states = RUN_STATES,
                                         .probes = ask->guest->probe_count};
    size_t marks = (size_t)places.edges + places.states + places.probes;
    void *slots;

    *jobs = (struct guided_jobs){
        .ask = ask,
        .places = places,
        .slot_bytes = (sizeof(struct guided_slot) + marks * sizeof(uint32_t) + 63) / 64 * 64,
        .slot_count = SLOTS_PER_JOB * (job_count < JOBS_ALIKE ? JOBS_ALIKE : job_count),
        .job_count = job_count};
    slots = mmap(NULL, jobs->slot_count * jobs->slot_bytes, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (slots == MAP_FAILED) {
        cli_error("sim fuzz", strerror(errno));
        return false;
    }
    jobs->slots = slots;
    return true;
}

static bool job_start(const struct guided_jobs *jobs, struct guided_job *job)
{
    int ends[2];
    pid_t child = -1;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0) {
        fflush(stdout);
        child = fork();
        if (child == 0) {
            close(ends[0]);
            stop_child(false);
            work(jobs, ends[1]);
        }
        close(ends[1]);
        if (child < 0) {
            close(ends[0]);
        }
    }
    if (child < 0) {
        cli_error("--jobs", "cannot start that many processes; use a smaller number");
        return false;
    }
    *job = (struct guided_job){.pid = child, .socket = ends[0]};
    return true;
}

/* Returns the wait status. */
static int job_end(struct guided_job *job)
{
    int status = 0;

    while (waitpid(job->pid, &status, 0) < 0 && errno == EINTR) {
    }
    close(job->socket);
    *job = (struct guided_job){0};
    return status;
}

void guided_jobs_close(struct guided_jobs *jobs)
{
    const uint32_t quit = QUIT;

    for (uint32_t i = 0; i < jobs->job_count; i++) {
        struct guided_job *job = &jobs->jobs[i];

        if (job->pid == 0) {
            continue;
        }
        if (job->slot != NULL || send(job->socket, &quit, sizeof(quit), MSG_NOSIGNAL) < 0) {
            kill(job->pid, SIGKILL);
        }
        (void)job_end(job);
    }
    munmap(jobs->slots, jobs->slot_count * jobs->slot_bytes);
}

struct guided_slot *guided_jobs_add(struct guided_jobs *jobs)
{
    struct guided_slot *slot = slot_at(jobs, jobs->added);

    if (jobs->added - jobs->taken == jobs->slot_count) {
        return NULL;
    }
    jobs->added++;
    slot->done = false;
    slot->died = false;
    return slot;
}

/* Give each idle worker a world. If the worker has died, job_receive notices that. */
static bool jobs_feed(struct guided_jobs *jobs)
{
    for (uint32_t i = 0; i < jobs->job_count && jobs->started < jobs->added; i++) {
        struct guided_job *job = &jobs->jobs[i];
        uint32_t index = (uint32_t)(jobs->started % jobs->slot_count);

        if (job->pid == 0 && !job_start(jobs, job)) {
            return false;
        }
        if (job->slot == NULL) {
            job->slot = slot_at(jobs, jobs->started++);
            (void)send(job->socket, &index, sizeof(index), MSG_NOSIGNAL);
        }
    }
    return true;
}

static void name_death(struct fuzz_outcome *outcome, int status)
{
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGVTALRM) {
        snprintf(outcome->name, sizeof(outcome->name), "the run does not end");
    } else if (WIFSIGNALED(status)) {
        snprintf(outcome->name, sizeof(outcome->name), "the program crashes with signal %d",
                 WTERMSIG(status));
    } else {
        snprintf(outcome->name, sizeof(outcome->name), "the program exits with code %d",
                 WEXITSTATUS(status));
    }
}

static void job_receive(struct guided_job *job)
{
    struct guided_slot *slot = job->slot;
    char byte;
    ssize_t got = recv(job->socket, &byte, 1, 0);

    if (got < 0 && errno == EINTR) {
        return;
    }
    job->slot = NULL;
    slot->done = true;
    if (got != 1) {
        slot->died = true;
        slot->mark_count = 0;
        slot->outcome =
            (struct fuzz_outcome){.seed = slot->genome.seed, .result = RUN_DEFECT, .checked = true};
        name_death(&slot->outcome, job_end(job));
    }
}

const struct guided_slot *guided_jobs_take(struct guided_jobs *jobs)
{
    const struct guided_slot *oldest = slot_at(jobs, jobs->taken);
    struct pollfd sockets[CLI_JOBS_MAX];

    while (!stop_asked() && jobs_feed(jobs)) {
        if (oldest->done) {
            jobs->taken++;
            return oldest;
        }
        for (uint32_t i = 0; i < jobs->job_count; i++) {
            sockets[i] = (struct pollfd){
                .fd = jobs->jobs[i].slot == NULL ? -1 : jobs->jobs[i].socket, .events = POLLIN};
        }
        (void)poll(sockets, jobs->job_count, POLL_MS);
        for (uint32_t i = 0; i < jobs->job_count; i++) {
            if (jobs->jobs[i].slot != NULL && sockets[i].revents != 0) {
                job_receive(&jobs->jobs[i]);
            }
        }
    }
    return NULL;
}
