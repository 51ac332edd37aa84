#include "sim/cmd/sim_explore.h"

#include "sim/cmd/stop.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

/* sim_explore_jobs.c - job i of n runs every n-th unit, and writes each tally to a pipe. The
 * tallies are added in the order of the units. */

#define SHOWN_MS 200

struct job {
    pid_t pid;
    int results; /* the read end of its pipe */
};

/* Each result is one atomic write, so a partial result is never read. */
_Static_assert(sizeof(struct explore_tally) <= PIPE_BUF, "a result fits into one write to a pipe");

static void job_play(const struct explore_search *search, uint32_t depth, uint32_t nth, int results)
{
    for (uint64_t unit = nth; unit < search->stages[depth - 1].units;
         unit += search->settings->jobs) {
        struct explore_tally tally = {0};

        explore_play(search->explore, depth, unit, &tally);
        if (write(results, &tally, sizeof(tally)) != (ssize_t)sizeof(tally)) {
            return;
        }
    }
}

static bool job_start(const struct explore_search *search, uint32_t depth, struct job *jobs,
                      uint32_t nth)
{
    int ends[2];

    if (pipe(ends) != 0) {
        return false;
    }
    jobs[nth] = (struct job){.pid = fork(), .results = ends[0]};
    if (jobs[nth].pid == 0) {
        for (uint32_t i = 0; i <= nth; i++) {
            close(jobs[i].results);
        }
        stop_child(false);
        signal(SIGPIPE, SIG_IGN);
        job_play(search, depth, nth, ends[1]);
        _exit(0);
    }
    close(ends[1]);
    if (jobs[nth].pid < 0) {
        close(ends[0]);
    }
    return jobs[nth].pid > 0;
}

/* ---- progress ---- */

void explore_put_remaining(const struct explore_stage *stage, struct text *text)
{
    uint64_t seconds = stage->wall_us / stage->done * (stage->units - stage->done) / 1000000 + 1;

    text_str(text, "about ");
    text_u64(text, seconds < 120 ? seconds : seconds < 7200 ? seconds / 60 : seconds / 3600);
    text_str(text, seconds < 120 ? " s" : seconds < 7200 ? " min" : " h");
}

static void show(const struct explore_stage *stage, uint32_t depth)
{
    char room[40] = "";
    struct text remaining;

    text_init(&remaining, room, sizeof(room));
    if (stage->done > 0) {
        text_str(&remaining, ", ");
        explore_put_remaining(stage, &remaining);
        text_str(&remaining, " left");
    }
    fprintf(stderr, CLI_PROGRESS_BEGIN "%s: %llu%%, %llu runs, %llu failed%s" CLI_PROGRESS_END,
            depth == 1 ? "single faults" : "pairs",
            (unsigned long long)(stage->done * 100 / stage->units),
            (unsigned long long)stage->tally.runs,
            (unsigned long long)(stage->tally.runs - stage->tally.outcomes[EXPLORE_PASSED]), room);
}

/* ---- adding up ---- */

static enum explore_end reason_to_stop(const struct explore_search *search)
{
    const struct explore_settings *settings = search->settings;
    uint64_t failed = 0;

    for (uint32_t i = 0; i < EXPLORE_DEPTH_MAX; i++) {
        const uint64_t *outcomes = search->stages[i].tally.outcomes;

        failed += outcomes[EXPLORE_VIOLATED] + outcomes[EXPLORE_BEYOND];
    }
    if (settings->findings > 0 && failed >= settings->findings) {
        return EXPLORE_FOUND_ENOUGH;
    }
    if (stop_asked()) {
        return EXPLORE_INTERRUPTED;
    }
    return settings->budget_us > 0 && cli_wall_us() - search->start_us >= settings->budget_us
               ? EXPLORE_TIMED_OUT
               : EXPLORE_COMPLETE;
}

/* Add the next unit, if its result arrives soon. False if it never will. */
static bool take_result(struct explore_stage *stage, int results)
{
    struct pollfd wait = {.fd = results, .events = POLLIN};
    struct explore_tally tally;

    if (poll(&wait, 1, SHOWN_MS) <= 0) {
        return true;
    }
    if (read(results, &tally, sizeof(tally)) != (ssize_t)sizeof(tally)) {
        cli_error("sim explore",
                  "a worker process died, so its runs have no verdict; if the protocol crashed it, "
                  "repeat the search with a smaller --window and fewer --faults to find the fault");
        return false;
    }
    if (tally.out_of_memory) {
        cli_error("sim explore", "out of memory; use a smaller --window or --gap");
        return false;
    }
    explore_tally_join(&stage->tally, &tally);
    stage->done++;
    return true;
}

static void add_up(struct explore_search *search, uint32_t depth, const struct job *jobs)
{
    struct explore_stage *stage = &search->stages[depth - 1];
    bool shows = isatty(STDERR_FILENO) != 0;
    uint64_t start_us = cli_wall_us();
    uint64_t shown_us = start_us;
    uint64_t job = 0;

    while (stage->done < stage->units &&
           (search->end = reason_to_stop(search)) == EXPLORE_COMPLETE) {
        uint64_t before = stage->done;

        if (!take_result(stage, jobs[job].results)) {
            search->end = EXPLORE_BROKEN;
            break;
        }
        job += stage->done - before;
        job = job == search->settings->jobs ? 0 : job;
        stage->wall_us = cli_wall_us() - start_us;
        if (shows && cli_wall_us() - shown_us >= SHOWN_MS * 1000ull) {
            shown_us = cli_wall_us();
            show(stage, depth);
        }
    }
    if (shows) {
        fputs("\r\033[K", stderr);
    }
}

void explore_jobs_play(struct explore_search *search, uint32_t depth)
{
    uint64_t units = search->stages[depth - 1].units;
    uint64_t count = search->settings->jobs < units ? search->settings->jobs : units;
    struct job jobs[CLI_JOBS_MAX] = {0};
    uint32_t started = 0;

    fflush(stdout);
    while (started < count && job_start(search, depth, jobs, started)) {
        started++;
    }
    if (started < count) {
        cli_error("--jobs", "cannot start that many processes; use a smaller number");
        search->end = EXPLORE_BROKEN;
    } else {
        add_up(search, depth, jobs);
    }
    for (uint32_t i = 0; i < started; i++) {
        close(jobs[i].results);
        if (search->end != EXPLORE_COMPLETE) {
            kill(jobs[i].pid, SIGKILL);
        }
    }
    for (uint32_t i = 0; i < started; i++) {
        while (waitpid(jobs[i].pid, NULL, 0) < 0 && errno == EINTR) {
        }
    }
}
