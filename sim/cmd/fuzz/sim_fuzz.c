#include "sim/cmd/fuzz/sim_fuzz.h"

#include "base/mem.h"
#include "sim/cmd/cmd.h"
#include "sim/cmd/fuzz/sim_fuzz_options.h"
#include "sim/cmd/stop.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

/* sim_fuzz.c - `sim fuzz`: runs random worlds in several processes. Job i of n runs every n-th seed
 * and writes the results to a pipe. The parent counts and prints them, and shrinks and saves the
 * first finding of each kind. */

#define SEEDS_NAMED 20u /* per kind, because a finding may occur in half of all worlds */

#define HURRY_MS 2000 /* grace period for the jobs after a stop signal */

_Static_assert(sizeof(struct fuzz_outcome) <= PIPE_BUF, "a result fits into one write to a pipe");

struct campaign {
    const struct fuzz_settings *settings;
    _Atomic uint64_t *at;   /* shared: the seed that each job is running */
    _Atomic uint64_t *stop; /* shared: enough has been found */
    fuzz_probes *probes;    /* shared: how many worlds reached each probe */
    pid_t jobs[CLI_JOBS_MAX];
    uint32_t job_count;
    int pipe_read;
    uint64_t start_us, shown_us;
    struct fuzz_report report;
    bool show;
    int error; /* the exit code for an invalid world, or for a file that was not saved */
};

/* ---- jobs ---- */

/* False if the world could not be run, or was interrupted. */
static bool play(const struct campaign *campaign, const struct random_ask *ask, struct bytes *text,
                 struct fuzz_outcome *outcome)
{
    const struct fuzz_settings *settings = campaign->settings;
    bool trials = settings->byzantine && ask->seed - settings->whole_first < settings->table;
    struct random_ask failed;

    if (trials ? !fuzz_play_trials(ask, text, outcome, campaign->probes)
               : !fuzz_play(ask, text, outcome, campaign->probes, NULL)) {
        return false;
    }
    failed = fuzz_only(ask, outcome->only);
    return !fuzz_is_finding(outcome) || settings->plain || fuzz_needs(&failed, text, outcome) ||
           stop_asked();
}

static void job(const struct campaign *campaign, uint32_t nth, int out)
{
    const struct fuzz_settings *settings = campaign->settings;
    struct mem_heap heap;
    struct random_ask ask = settings->ask;
    struct bytes text;
    struct fuzz_outcome outcome;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    for (uint64_t seed = settings->first + nth; seed <= settings->last && seed >= settings->first;
         seed += settings->jobs) {
        campaign->at[nth] = seed;
        if (stop_asked()) {
            _exit(1);
        }
        if (*campaign->stop != 0) {
            break;
        }
        if (settings->budget_us > 0 && cli_wall_us() - campaign->start_us > settings->budget_us) {
            bytes_drop(&text);
            return; /* `at` keeps the seed that was not run */
        }
        /* A signal ends the job if a step never ends; the parent then reports the seed. */
        setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value.tv_sec = FUZZ_WORLD_CPU_S}, NULL);
        ask.seed = seed;
        if (!play(campaign, &ask, &text, &outcome) ||
            write(out, &outcome, sizeof(outcome)) != (ssize_t)sizeof(outcome)) {
            _exit(1);
        }
    }
    campaign->at[nth] = 0;
    bytes_drop(&text);
}

/* Print the progress, such as " of 300 worlds, 12 of 60 s, ". */
static void print_share(const struct campaign *campaign, uint64_t now_us)
{
    const struct fuzz_settings *settings = campaign->settings;
    uint64_t seeds = settings->last - settings->first + 1;
    uint64_t passed_s = (now_us - campaign->start_us) / 1000000;
    uint64_t budget_s = settings->budget_us / 1000000;

    if (settings->seeds_given) {
        fprintf(stderr, " of %llu", (unsigned long long)seeds);
    }
    fprintf(stderr, " worlds, ");
    if (settings->budget_us > 0) {
        fprintf(stderr, "%llu of %llu s, ", (unsigned long long)passed_s,
                (unsigned long long)budget_s);
    }
}

static void progress(struct campaign *campaign, bool last)
{
    uint64_t now_us = cli_wall_us();
    uint64_t wall_us = now_us - campaign->start_us + 1;
    struct fuzz_coverage coverage;

    if (!campaign->show || (now_us - campaign->shown_us < 200000 && !last)) {
        return;
    }
    campaign->shown_us = now_us;
    coverage = fuzz_coverage(campaign->probes);
    fprintf(stderr, CLI_PROGRESS_BEGIN "%s: %llu", campaign->settings->profile,
            (unsigned long long)campaign->report.worlds);
    print_share(campaign, now_us);
    fprintf(stderr,
            "%llu events/s, %llu simulated s/s, %u of %u probes, %u kinds of "
            "findings" CLI_PROGRESS_END,
            (unsigned long long)(campaign->report.events * 1000 / (wall_us / 1000 + 1)),
            (unsigned long long)(campaign->report.sim_us / wall_us), coverage.reached,
            coverage.wanted, campaign->report.kind_count);
    if (last) {
        fprintf(stderr, "\r\033[K");
    }
}

/* ---- findings ---- */

/* The faults that a world needs for an expected loss. Computed once for
 * each kind of finding. */
static uint64_t needs_of(const struct fuzz_settings *settings, const struct fuzz_outcome *outcome)
{
    struct random_ask ask = settings->ask;
    struct fuzz_outcome copy = *outcome;
    struct mem_heap heap;
    struct bytes text;

    if (outcome->lost && !settings->plain) {
        mem_heap_init(&heap, UINT64_MAX);
        bytes_init(&text, &heap.mem);
        ask.seed = outcome->seed;
        (void)fuzz_needs(&ask, &text, &copy);
        bytes_drop(&text);
    }
    return copy.needs;
}

static void finding(struct campaign *campaign, const struct fuzz_outcome *outcome)
{
    const struct fuzz_settings *settings = campaign->settings;
    struct fuzz_kind *kind = fuzz_report_kind(&campaign->report, outcome->name);
    unsigned long long seed = outcome->seed;
    bool undecided = outcome->result == RUN_UNDECIDED;
    char world[FUZZ_AGAIN_BYTES];

    campaign->report.found += outcome->lost || undecided ? 0 : 1;
    if (kind == NULL || kind->count++ > 0) {
        if (kind != NULL && !outcome->lost && outcome->result != RUN_INVALID && !undecided &&
            kind->count <= SEEDS_NAMED && !settings->json && !settings->quiet) {
            printf("seed %llu violates %s, too\n", seed, outcome->name);
            fflush(stdout);
        }
        return;
    }
    kind->first_seed = outcome->seed;
    kind->result = outcome->lost ? RUN_GOOD : outcome->result;
    kind->needs = needs_of(settings, outcome);
    kind->view = settings->view;
    kind->only = outcome->only;
    fuzz_options_again(campaign->report.world, kind->only, world);
    if (settings->save != NULL && !undecided) {
        fuzz_save(&settings->ask, world, settings->save, kind);
        campaign->error = kind->file[0] == 0 && outcome->lost ? CLI_USAGE : campaign->error;
    }
    if (!settings->json && !settings->quiet) {
        fprintf(stderr, "%s", campaign->show ? "\r\033[K" : "");
        printf("seed %llu%s %s\n", seed,
               outcome->lost || undecided       ? ":"
               : outcome->result == RUN_INVALID ? " has no verdict:"
                                                : " violates",
               outcome->name);
        if (kind->needs != FUZZ_NEEDS_UNKNOWN) {
            printf("  needs: %s", kind->needs == 0 ? "no faults from the generator" : "");
            fuzz_kinds_print(stdout, kind->needs, " ");
            printf("\n");
        }
        printf("  world: %s %s --seeds %llu..%llu --print\n", cli_again("fuzz"), world, seed, seed);
        if (kind->file[0] != 0) {
            printf("  saved: %s%s\n", kind->file,
                   kind->rough ? " (shrinking was stopped; the file may not be minimal)" : "");
        }
        fflush(stdout);
    }
}

static void print_outcome(const struct fuzz_outcome *outcome)
{
    printf("{\"seed\":%llu,\"verdict\":\"%s\",\"exit\":%u,\"events\":%llu,\"messages\":%llu,"
           "\"sim_seconds\":%llu.%06llu,\"wall_seconds\":%llu.%06llu,\"cpu_seconds\":%llu.%06llu",
           (unsigned long long)outcome->seed, fuzz_verdict_word(outcome), outcome->result,
           (unsigned long long)outcome->events, (unsigned long long)outcome->messages,
           (unsigned long long)(outcome->sim_us / 1000000),
           (unsigned long long)(outcome->sim_us % 1000000),
           (unsigned long long)(outcome->wall_us / 1000000),
           (unsigned long long)(outcome->wall_us % 1000000),
           (unsigned long long)(outcome->cpu_us / 1000000),
           (unsigned long long)(outcome->cpu_us % 1000000));
    printf("%s%s", outcome->cut_short ? ",\"cut_short\":true" : "",
           outcome->untriggered ? ",\"untriggered\":true" : "");
    if (outcome->result != RUN_GOOD && outcome->needs != FUZZ_NEEDS_UNKNOWN) {
        printf(",\"needs\":\"");
        fuzz_kinds_print(stdout, outcome->needs, " ");
        printf("\"");
    }
    if (outcome->result != RUN_GOOD) {
        printf(",\"check\":");
        fuzz_name_json(outcome->name, outcome->lost);
    }
    if (outcome->only != FUZZ_ROW_SEVERAL) {
        printf(",\"only\":\"%s\"", fuzz_only_name(outcome->only));
    }
    if (outcome->claim.faulty > 0 || outcome->claim.misdeeds > 0) {
        printf(",\"faulty\":%u,\"tolerated\":%u,\"misbehaved\":%s", outcome->claim.faulty,
               outcome->claim.tolerated, outcome->claim.misdeeds > 0 ? "true" : "false");
    }
    printf("}\n");
}

static void outcome_take(struct campaign *campaign, const struct fuzz_outcome *outcome)
{
    const struct fuzz_settings *settings = campaign->settings;

    if (*campaign->stop != 0) {
        return; /* found by another job after the last one that counts */
    }
    if (outcome->invalid) {
        campaign->error = fuzz_invalid(&settings->ask, outcome->seed, outcome->note);
        *campaign->stop = 1;
        return;
    }
    fuzz_report_take(&campaign->report, outcome, "seed", outcome->seed, campaign->show);
    if (settings->json && !settings->quiet) {
        print_outcome(outcome);
        if (ferror(stdout) != 0) { /* further results would be lost */
            *campaign->stop = 1;
        }
    }
    if (outcome->result != RUN_GOOD) {
        finding(campaign, outcome);
        if (settings->findings != 0 && campaign->report.found >= settings->findings) {
            *campaign->stop = 1;
        }
    }
    progress(campaign, false);
}

/* ---- the campaign ---- */

#define SHARED_BYTES ((CLI_JOBS_MAX + 1 + fuzz_guest()->probe_count) * sizeof(_Atomic uint64_t))

static bool jobs_start(struct campaign *campaign)
{
    int ends[2];

    campaign->at =
        mmap(NULL, SHARED_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (campaign->at == MAP_FAILED || pipe(ends) != 0) {
        return false;
    }
    campaign->stop = &campaign->at[CLI_JOBS_MAX];
    campaign->probes = &campaign->at[CLI_JOBS_MAX + 1];
    campaign->report.probes = campaign->probes;
    fflush(stdout);
    for (uint32_t i = 0; i < campaign->settings->jobs; i++) {
        uint64_t seeds = campaign->settings->last - campaign->settings->first;
        pid_t child;

        campaign->at[i] = i <= seeds ? campaign->settings->first + i : 0;
        child = fork();
        if (child < 0) {
            cli_error("--jobs", "cannot start that many processes; use a smaller number");
            campaign->report.broken = true;
            break;
        }
        if (child == 0) {
            close(ends[0]);
            stop_child(true);
            job(campaign, i, ends[1]);
            _exit(0);
        }
        campaign->jobs[campaign->job_count++] = child;
    }
    close(ends[1]);
    campaign->pipe_read = ends[0];
    return true;
}

static void jobs_kill(const struct campaign *campaign, int number)
{
    for (uint32_t i = 0; i < campaign->job_count; i++) {
        kill(campaign->jobs[i], number);
    }
}

/* After a stop signal, give the jobs a grace period to deliver their results. Returns false when it
 * has expired. */
static bool jobs_hurry(struct campaign *campaign)
{
    struct pollfd results = {.fd = campaign->pipe_read, .events = POLLIN};

    if (!campaign->report.interrupted) {
        campaign->report.interrupted = true;
        jobs_kill(campaign, SIGTERM);
    }
    return poll(&results, 1, HURRY_MS) > 0;
}

static void listen(struct campaign *campaign)
{
    struct fuzz_outcome outcome;
    size_t have = 0;

    while (!stop_asked() || jobs_hurry(campaign)) {
        ssize_t got = read(campaign->pipe_read, (char *)&outcome + have, sizeof(outcome) - have);

        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0) {
            break;
        }
        have += (size_t)got;
        if (have == sizeof(outcome)) {
            have = 0;
            outcome.name[FUZZ_NAME_BYTES - 1] = 0;
            outcome_take(campaign, &outcome);
        }
    }
    close(campaign->pipe_read);
    if (campaign->report.interrupted) {
        jobs_kill(campaign, SIGKILL);
    }
}

static uint64_t next_seed(const struct campaign *campaign)
{
    uint64_t next = campaign->settings->last;

    for (uint32_t i = 0; i < campaign->job_count; i++) {
        uint64_t at = campaign->at[i]; /* 0: it has run all of its seeds */

        next = at != 0 && at < next ? at : next;
    }
    return next;
}

/* Report the seeds at which jobs died, and note whether the time limit left seeds out. */
static void jobs_end(struct campaign *campaign)
{
    struct fuzz_report *report = &campaign->report;

    for (uint32_t i = 0; i < campaign->job_count; i++) {
        int status = 0;

        while (waitpid(campaign->jobs[i], &status, 0) < 0 && errno == EINTR) {
        }
        if (report->interrupted) {
            continue;
        }
        if (status != 0) {
            report->broken = true;
            fprintf(cli_message(), "sim fuzz: a worker process died at seed %llu\n",
                    (unsigned long long)campaign->at[i]);
        } else if (campaign->at[i] != 0 && campaign->settings->seeds_given) {
            report->timed_out = true;
        }
    }
}

/* Print the summary, and return the exit code. */
static int campaign_report(struct campaign *campaign)
{
    const struct fuzz_settings *settings = campaign->settings;
    int result;

    fuzz_report_warn_unseen(&campaign->report);
    if (settings->json) {
        fuzz_report_json(&campaign->report);
    } else {
        fuzz_report_print(&campaign->report, settings->probes);
    }
    result = cli_worse(fuzz_report_result(&campaign->report), campaign->error);
    if (settings->report != NULL && !fuzz_html_write(settings, &campaign->report)) {
        result = cli_worse(result, CLI_USAGE);
    }
    return fuzz_report_strict(&campaign->report, settings->strict, result);
}

int fuzz_campaign(const struct fuzz_settings *settings)
{
    struct campaign campaign = {.settings = settings,
                                .report = {.first = settings->whole_first,
                                           .last = settings->whole_last,
                                           .shard = settings->shard,
                                           .byzantine.wanted = settings->byzantine},
                                .start_us = cli_wall_us(),
                                .show = !settings->json && isatty(STDERR_FILENO) != 0};
    int result;

    fuzz_options_print(settings, campaign.report.world, sizeof(campaign.report.world));
    if (!jobs_start(&campaign)) {
        cli_error("sim fuzz", strerror(errno));
        return CLI_DEFECT;
    }
    listen(&campaign);
    jobs_end(&campaign);
    campaign.report.next = next_seed(&campaign);
    progress(&campaign, true);
    campaign.report.wall_us = cli_wall_us() - campaign.start_us + 1;
    result = campaign.error != CLI_OK && campaign.report.worlds == 0 ? campaign.error
                                                                     : campaign_report(&campaign);
    munmap(campaign.at, SHARED_BYTES);
    return result;
}
