/* shrink_regression.c - makes a shrunk world with programs fit to be a regression test. */
#include "sim/search/shrink/shrink_in.h"

#define OTHER_SEEDS_MAX 20u
#define FAILURES_ENOUGH 4u

/* The run ends soon after the failure, and so may end before the workload has recovered. */
static bool is_workload(const struct scn_line *line)
{
    return line->kind == SCN_SETUP && strcmp(line->setup->name, "workload") == 0;
}

static bool has_failed(const struct run_report *report, const struct scn_line *line)
{
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        if (report->verdicts[i].line == line) {
            return report->verdicts[i].mark == RUN_FAILED;
        }
    }
    return false;
}

/* A fixed program runs on after the fault that has ended this run. */
static bool was_idle(const struct run *run, const struct run_report *report, uint32_t index)
{
    for (uint32_t i = 0; i < report->noop_count; i++) {
        const struct run_noop *noop = &report->noops[i];

        if (noop->line == index + 1 && !noop->optional &&
            (strcmp(noop->code, "ends-at-fault") != 0 || !run_has_met(run, index))) {
            return true;
        }
    }
    return false;
}

void shrink_waive_idle(struct shrink *shrink)
{
    struct run_report report;
    struct run *run;

    (void)shrink_line(shrink, 0); /* parses the text */
    run = shrink->parsed == NULL ? NULL : run_make(shrink->parsed);
    if (run == NULL) {
        return;
    }
    run_play(run,
             &(struct run_options){.seed = shrink_seed_of(shrink->parsed), .reviews_failure = true},
             &report);
    for (uint32_t at = 0; at < shrink->text.count; at++) {
        const struct scn_line *line = shrink_line(shrink, at);

        if (!line->waived && (line->action == NULL || line->action->fault != NULL) &&
            (is_workload(line) || (was_idle(run, &report, at) && !has_failed(&report, line)))) {
            bytes_clear(&shrink->bytes);
            bytes_raw(&shrink->bytes, shrink->text.lines[at].at, shrink->text.lines[at].len);
            bytes_raw(&shrink->bytes, " optional", strlen(" optional"));
            shrink->text.lines[at] = bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
        }
    }
    run_drop(run);
}

/* ---- other seeds ---- */

struct sample {
    const struct shrink *shrink;
    struct run *run;
    uint64_t first_seed;
};

static bool fails_alike(void *context, uint32_t task, void *slot)
{
    const struct sample *sample = context;
    struct shrink_signature signature;
    struct run_report report;

    (void)slot;
    run_play(sample->run,
             &(struct run_options){.seed = sample->first_seed + task, .stop_at_failure = true},
             &report);
    shrink_sign(run_scenario(sample->run), &report, &signature);
    return shrink_same(&signature, &sample->shrink->signature);
}

void shrink_measure_rate(struct shrink *shrink, const struct scenario *scenario)
{
    struct shrink_report *report = shrink->report;
    struct sample sample = {shrink, run_make(scenario), 0};
    const uint64_t runs = report->runs;

    while (sample.run != NULL && report->other_seeds < OTHER_SEEDS_MAX &&
           report->other_failures < FAILURES_ENOUGH && shrink_may_run(shrink)) {
        const uint32_t left = OTHER_SEEDS_MAX - report->other_seeds;
        const struct shrink_tasks tasks = {left < 4 ? left : 4, 1, &sample, fails_alike};
        uint32_t passed;

        sample.first_seed = report->seed + 1 + report->other_seeds;
        passed = shrink_first(shrink, &tasks, &(char){0});
        report->other_failures += passed < tasks.count ? 1 : 0;
        report->other_seeds += passed < tasks.count ? passed + 1 : passed;
    }
    report->runs = runs;
    run_drop(sample.run);
}
