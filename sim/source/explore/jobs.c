#include "sim/source/explore/jobs.h"

#include <inttypes.h>

/* jobs.c - the source of `sim explore`: a task is a unit of a stage. */

struct stage_run {
    struct explore_search *search;
    struct explore_stage *stage;
    uint32_t depth;
    uint64_t start_us;
};

/* ---- progress ---- */

void explore_put_remaining(const struct explore_stage *stage, struct text *text)
{
    uint64_t seconds = stage->wall_us / stage->done * (stage->units - stage->done) / 1000000 + 1;

    text_str(text, "about ");
    text_u64(text, seconds < 120 ? seconds : seconds < 7200 ? seconds / 60 : seconds / 3600);
    text_str(text, seconds < 120 ? " s" : seconds < 7200 ? " min" : " h");
}

static uint64_t failed_runs(const struct explore_tally *tally)
{
    return tally->outcomes[EXPLORE_VIOLATED] + tally->outcomes[EXPLORE_BEYOND];
}

static void put_progress(const void *self, struct text *line)
{
    const struct stage_run *run = self;
    const struct explore_stage *stage = run->stage;

    text_format(line, "%s: %" PRIu64 "%%, %" PRIu64 " runs, %" PRIu64 " failed",
                run->depth == 1 ? "single faults" : "pairs", stage->done * 100 / stage->units,
                stage->tally.runs,
                failed_runs(&stage->tally) + stage->tally.outcomes[EXPLORE_UNDECIDED]);
    if (stage->done > 0) {
        text_str(line, ", ");
        explore_put_remaining(stage, line);
        text_str(line, " left");
    }
}

/* ---- adding up ---- */

static uint64_t count_findings(const void *self)
{
    const struct stage_run *run = self;
    uint64_t failed = 0;

    for (uint32_t i = 0; i < EXPLORE_DEPTH_MAX; i++) {
        failed += failed_runs(&run->search->stages[i].tally);
    }
    return failed;
}

static bool play_unit(void *self, uint64_t unit, void *slot)
{
    const struct stage_run *run = self;
    struct explore_tally *tally = slot;

    *tally = (struct explore_tally){0};
    explore_play(run->search->explore, run->depth, unit, tally);
    return true;
}

static bool take_unit(void *self, uint64_t, void *slot, const char *death)
{
    struct stage_run *run = self;
    struct explore_tally *tally = slot;

    if (tally->out_of_memory) {
        progress_clear(&run->search->state.progress);
        cli_error("sim explore", "out of memory; use a smaller --window or --gap");
        return false;
    }
    if (death != NULL) {
        explore_tally_died(tally, &run->search->settings->limits.known, death);
    }
    explore_tally_join(&run->stage->tally, tally);
    run->stage->done++;
    run->stage->wall_us = cli_wall_us() - run->start_us;
    return true;
}

void explore_jobs_play(struct explore_search *search, uint32_t depth)
{
    struct stage_run run = {.search = search,
                            .stage = &search->stages[depth - 1],
                            .depth = depth,
                            .start_us = cli_wall_us()};
    const struct source source = {.count = run.stage->units,
                                  .slot_bytes = sizeof(struct explore_tally),
                                  .has_long_tasks = true,
                                  .play = play_unit,
                                  .take = take_unit,
                                  .count_findings = count_findings,
                                  .put_progress = put_progress};

    search->end = search_run(&search->state, &source, &run);
    run.stage->wall_us = cli_wall_us() - run.start_us;
}
