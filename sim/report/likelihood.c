#include "sim/report/likelihood.h"

#include "command/command.h"
#include "command/progress.h"
#include "sim/finding/likely/likely.h"
#include "sim/load/guests.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

/* likelihood.c - runs the copies of a failed run in several processes. For each moment, task i of n
 * runs every n-th copy, so the result does not depend on the number of jobs. */

#define CPU_US_MAX 30000000u /* total for all jobs; matters only if events are unusually slow */

struct answer {
    struct likely_count count;
    uint64_t cpu_us;
};

struct moment {
    struct likely *likely;
    uint32_t index, jobs;
    struct answer sum; /* its cpu_us includes the earlier moments */
};

static bool play_copies(void *context, uint64_t task, void *slot)
{
    const struct moment *moment = context;
    struct answer *answer = slot;
    uint64_t start_us = cli_cpu_us();

    answer->count = likely_play(moment->likely, moment->index, (uint32_t)task, moment->jobs);
    answer->cpu_us = cli_cpu_us() - start_us;
    return true;
}

static bool take_copies(void *context, uint64_t task, void *slot, const char *death)
{
    struct answer *sum = &((struct moment *)context)->sum;
    const struct answer *answer = slot;

    (void)task;
    sum->count.failed += answer->count.failed;
    sum->count.cost += answer->count.cost;
    sum->cpu_us += answer->cpu_us;
    return death == NULL && !answer->count.broken;
}

enum end {
    KNOWN,
    TOO_LONG,
    BROKEN
};

static enum end play_moments(struct likely *likely, uint32_t jobs, uint64_t cpu_us_max)
{
    struct moment moment = {.likely = likely, .jobs = jobs};
    const struct workers_plan plan = {.count = jobs,
                                      .jobs = jobs,
                                      .slot_bytes = sizeof(struct answer),
                                      .context = &moment,
                                      .work = play_copies,
                                      .take = take_copies};
    struct progress progress = progress_begin(PROGRESS_ON_TERMINAL);
    enum end end = KNOWN;
    const char *why;

    while (end == KNOWN && likely_next(likely, &moment.index)) {
        moment.sum.count = (struct likely_count){0};
        if (progress_is_due(&progress)) {
            progress_print(
                &progress,
                "estimating when the violation became likely: %u of at most %u points in time",
                likely_done(likely), LIKELY_MOMENTS_MAX);
        }
        if (workers_run(&plan, &why) != WORKERS_COMPLETE) {
            end = BROKEN;
        } else if (moment.sum.cpu_us > cpu_us_max) {
            end = TOO_LONG;
        } else {
            likely_put(likely, moment.index, moment.sum.count);
        }
    }
    progress_clear(&progress);
    return end;
}

static bool has_violation(const struct run_report *report)
{
    return !report->interrupted && report->defect[0] == 0 &&
           (report->result != RUN_GOOD || report->inverted);
}

void cli_likely(const struct cli_page *page, const struct run *run, const struct run_report *report,
                struct bytes *members)
{
    const struct scenario *scenario = run_scenario(run);
    enum end end = TOO_LONG;
    struct likely *likely;
    char buffer[400];
    struct text text;

    if (page->alone || !has_violation(report)) {
        return;
    }
    if (!guests_can_be_copied(scenario->guest)) {
        if (page->copies > 0) {
            cli_error("--copies", "note: this option has no effect, because the memory of a guest "
                                  "program cannot be copied");
        }
        return;
    }
    likely = likely_make(scenario, report->seed, page->copies);
    if (likely != NULL) {
        end = play_moments(likely, workers_count(page->jobs),
                           page->copies == 0 ? CPU_US_MAX : UINT64_MAX);
    }
    if (end == KNOWN && !likely_is_certain(likely)) {
        likely_write(likely, members);
        text_init(&text, buffer, sizeof(buffer));
        likely_say(likely, &text);
        fprintf(cli_message(), "%s: %s\n", scenario->file, buffer);
    } else if (end == TOO_LONG) {
        fprintf(cli_message(),
                "%s: did not estimate when the violation became likely, because that would take "
                "too long; to force it, use `sim run` with --view and --copies 100\n",
                scenario->file);
    } else if (end == BROKEN && !stop_asked()) {
        cli_error("--view",
                  "a worker process died while it estimated when the violation became likely");
    }
    likely_drop(likely);
}
