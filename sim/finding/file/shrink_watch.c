#include "sim/finding/file/shrink_watch.h"

#include "base/minmax.h"
#include "command/command.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <string.h>

/* The default budget of CPU time is a minute, or a hundred times the first run if that is more, so
 * that slow programs are shrunk too. Measuring the result may take half as much again. */
#define BUDGET_US   60000000u
#define BUDGET_RUNS 100u

static uint64_t spent_us(void *context)
{
    const struct shrink_watch *watch = context;

    return cli_cpu_us() - watch->start_cpu_us + watch->workers_us;
}

bool shrink_watch_has_time(struct shrink_watch *watch)
{
    const uint64_t used_us = spent_us(watch);

    if (watch->budget_us == 0) {
        watch->budget_us = MAX(BUDGET_RUNS * used_us, BUDGET_US);
        watch->reserve_us = watch->budget_us / 2;
    }
    return used_us < watch->budget_us;
}

static bool is_known(void *context, const struct scenario *scenario,
                     const struct run_report *report)
{
    const struct shrink_watch *watch = context;

    return watch->known != NULL && known_has(watch->known, scenario, report);
}

static bool may_continue(void *context, const struct shrink_state *state)
{
    struct shrink_watch *watch = context;

    if (progress_is_due(&watch->progress)) {
        progress_print(&watch->progress,
                       "shrinking: %llu runs, %u lines, %llu s; Ctrl-C keeps the result",
                       (unsigned long long)state->runs, state->lines,
                       (unsigned long long)((cli_wall_us() - watch->start_us) / 1000000));
    }
    return (shrink_watch_has_time(watch) ||
            (state->measures && spent_us(watch) < watch->budget_us + watch->reserve_us)) &&
           !stop_asked();
}

static void improved(void *context, const struct shrink_report *report, struct span text)
{
    cli_shrunk_write_draft(((struct shrink_watch *)context)->file, report, text);
}

/* ---- trials in worker processes ---- */

struct batch {
    struct shrink_watch *watch;
    const struct shrink_tasks *tasks;
    void *result;
    uint32_t first;
};
struct slot {
    uint64_t cpu_us;
    bool good;
    uint64_t rest[];
};

static bool work(void *context, uint64_t task, void *buffer)
{
    const struct batch *batch = context;
    struct slot *slot = buffer;
    uint64_t start_us = cli_cpu_us();

    slot->good = batch->tasks->work(batch->tasks->context, (uint32_t)task, slot->rest);
    slot->cpu_us = cli_cpu_us() - start_us;
    return true;
}

static bool take(void *context, uint64_t task, void *buffer, const char *death)
{
    struct batch *batch = context;
    const struct slot *slot = buffer;

    batch->watch->workers_us += death == NULL ? slot->cpu_us : 0;
    if (batch->tasks->results != NULL) {
        batch->tasks->results[task] = death == NULL && slot->good;
    } else if (death == NULL && slot->good) {
        memcpy(batch->result, slot->rest, batch->tasks->slot_bytes);
        batch->first = (uint32_t)task;
        return false;
    }
    return true;
}

static uint32_t first(void *context, const struct shrink_tasks *tasks, void *slot)
{
    struct batch batch = {.watch = context, .tasks = tasks, .result = slot, .first = tasks->count};
    const char *why;

    if (workers_run(&(struct workers_plan){.count = tasks->count,
                                           .jobs = batch.watch->jobs,
                                           .window = batch.watch->jobs,
                                           .slot_bytes = sizeof(struct slot) + tasks->slot_bytes,
                                           .context = &batch,
                                           .work = work,
                                           .take = take},
                    &why) == WORKERS_BROKEN) {
        cli_error("shrinking", why);
    }
    return batch.first;
}

void shrink_watch_begin(struct shrink_watch *watch, uint64_t budget_us, uint32_t jobs,
                        struct shrink_options *options)
{
    const enum progress_place place =
        cli_traits().runs_are_costly ? PROGRESS_ALSO_IN_LOG : PROGRESS_ON_TERMINAL;

    *watch = (struct shrink_watch){.start_us = cli_wall_us(),
                                   .start_cpu_us = cli_cpu_us(),
                                   .budget_us = budget_us,
                                   .jobs = workers_count(jobs),
                                   .progress = progress_begin(place)};
    options->may_continue = may_continue;
    options->first = first;
    options->spent_us = spent_us;
    options->is_known = is_known;
    options->improved = improved;
    options->context = watch;
}

void shrink_watch_end(const struct shrink_watch *watch)
{
    progress_clear(&watch->progress);
}
