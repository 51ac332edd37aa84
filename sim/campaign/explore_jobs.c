#include "sim/campaign/explore_jobs.h"

#include "command/command.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <unistd.h>

/* explore_jobs.c - runs the units of a stage in worker processes, and adds up their tallies. */

#define SHOWN_US 200000u

struct loop {
    struct explore_search *search;
    struct explore_stage *stage;
    uint32_t depth;
    uint64_t start_us, shown_us;
    bool show;
};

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
    char buffer[40] = "";
    struct text remaining;

    text_init(&remaining, buffer, sizeof(buffer));
    if (stage->done > 0) {
        text_str(&remaining, ", ");
        explore_put_remaining(stage, &remaining);
        text_str(&remaining, " left");
    }
    fprintf(stderr, CLI_PROGRESS_BEGIN "%s: %llu%%, %llu runs, %llu failed%s" CLI_PROGRESS_END,
            depth == 1 ? "single faults" : "pairs",
            (unsigned long long)(stage->done * 100 / stage->units),
            (unsigned long long)stage->tally.runs,
            (unsigned long long)(stage->tally.runs - stage->tally.outcomes[EXPLORE_PASSED]),
            buffer);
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
    if (settings->limits.findings > 0 && failed >= settings->limits.findings) {
        return EXPLORE_FOUND_ENOUGH;
    }
    if (stop_asked()) {
        return EXPLORE_INTERRUPTED;
    }
    return settings->limits.budget_us > 0 &&
                   cli_wall_us() - search->start_us >= settings->limits.budget_us
               ? EXPLORE_TIMED_OUT
               : EXPLORE_COMPLETE;
}

static bool play_unit(void *context, uint64_t unit, void *slot)
{
    const struct loop *loop = context;
    struct explore_tally *tally = slot;

    *tally = (struct explore_tally){0};
    explore_play(loop->search->explore, loop->depth, unit, tally);
    return true;
}

static bool continues(void *context)
{
    struct loop *loop = context;
    uint64_t now_us = cli_wall_us();

    loop->stage->wall_us = now_us - loop->start_us;
    if (loop->show && now_us - loop->shown_us >= SHOWN_US) {
        loop->shown_us = now_us;
        show(loop->stage, loop->depth);
    }
    if (loop->stage->done < loop->stage->units) {
        loop->search->end = reason_to_stop(loop->search);
    }
    return loop->search->end == EXPLORE_COMPLETE;
}

static bool take_unit(void *context, uint64_t unit, void *slot, const char *death)
{
    struct loop *loop = context;
    struct explore_tally *tally = slot;

    (void)unit;
    if (tally->out_of_memory) {
        cli_error("sim explore", "out of memory; use a smaller --window or --gap");
        loop->search->end = EXPLORE_BROKEN;
        return false;
    }
    if (death != NULL) {
        explore_tally_died(tally, death);
    }
    explore_tally_join(&loop->stage->tally, tally);
    loop->stage->done++;
    return continues(loop);
}

void explore_jobs_play(struct explore_search *search, uint32_t depth)
{
    struct loop loop = {.search = search,
                        .stage = &search->stages[depth - 1],
                        .depth = depth,
                        .start_us = cli_wall_us(),
                        .shown_us = cli_wall_us(),
                        .show = isatty(STDERR_FILENO) != 0};
    const struct workers_plan plan = {.count = loop.stage->units,
                                      .jobs = workers_count(search->settings->limits.jobs),
                                      .slot_bytes = sizeof(struct explore_tally),
                                      .context = &loop,
                                      .work = play_unit,
                                      .take = take_unit,
                                      .wait = continues};
    const char *why;
    enum workers_end end = continues(&loop) ? workers_run(&plan, &why) : WORKERS_STOPPED;

    if (loop.show) {
        fputs("\r\033[K", stderr);
    }
    if (end == WORKERS_BROKEN) {
        cli_error("sim explore", why);
        search->end = EXPLORE_BROKEN;
    } else if (end == WORKERS_INTERRUPTED) {
        search->end = EXPLORE_INTERRUPTED;
    }
}
