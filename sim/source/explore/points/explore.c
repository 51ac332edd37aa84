/* explore.c - decides whether a file can be explored, and what a pass would prove. */
#include "sim/source/explore/points/explore_in.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/generate/random/random.h"
#include "sim/scenario/verbs.h"
#include "sim/templates/templates.h"

#include <stdlib.h>

#define POINTS_BYTES_MAX (1ull << 30)
#define OWN_ENDING       "add an `at end` line with the expectations of a recovery"
/* Those that spare a host with test commands. */
#define HOST_FAULTS                                                                        \
    (1u << EXPLORE_CRASH | 1u << EXPLORE_POWER | 1u << EXPLORE_TEAR | 1u << EXPLORE_FULL | \
     1u << EXPLORE_EIO)

/* ---- the lines of the file ---- */

static bool loses_data(const struct scn_action *action, const struct random_generator *generator)
{
    const char *const *guard = generator == NULL ? NULL : generator->guards;

    if (action->fault != NULL && action->fault->destroys_data) {
        return true;
    }
    for (; action->verb != NULL && guard != NULL && *guard != NULL; guard++) {
        if (strcmp(action->verb->name, *guard) == 0) {
            return true;
        }
    }
    return false;
}

static void refuse(struct explore *explore, uint32_t line, const char *why)
{
    struct text text;

    explore->plan.state = EXPLORE_UNSUITABLE;
    text_init(&text, explore->plan.why, sizeof(explore->plan.why));
    if (line != 0) {
        text_format(&text, "line %u: ", line);
    }
    text_str(&text, why);
}

static void read_lines(struct explore *explore)
{
    const struct scenario *scenario = explore->scenario;
    struct explore_plan *plan = &explore->plan;

    explore->own_ending = scenario->line_count;
    plan->has_checks = scenario->guest->check_count > 0;
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (plan->loss_line == 0 && line->action != NULL &&
            loses_data(line->action, random_generator_of(scenario->guest))) {
            plan->loss_line = line->number;
        }
        if (line->ending) {
            explore->own_ending = i;
        } else if (i > explore->own_ending && line->kind == SCN_AT && !line->relative) {
            refuse(explore, line->number,
                   "an extra fault delays the `at end` line, so the lines below it cannot have "
                   "absolute times; use `at +TIME`");
        } else if (i > explore->own_ending &&
                   (line->kind == SCN_ALWAYS || line->kind == SCN_NEVER)) {
            plan->has_checks = true;
        } else if (explore_is_promise(scenario, line)) {
            plan->has_checks = true;
            explore->promises = EXPLORE_PROMISES_KEPT;
        }
    }
    if (scenario->must != NULL) {
        refuse(explore, scenario->must->number,
               "a file with `must fail` already has a violation; explore a file that holds");
    } else if (scn_is_recording(scenario->text)) {
        refuse(explore, 0,
               "the clients of a recording cannot react to an extra fault; explore a scenario "
               "with simulated clients");
    }
}

static uint32_t count_relaxed(const struct explore *explore)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < explore->own_ending; i++) {
        const struct scn_line *line = &explore->scenario->lines[i];

        if (line->kind >= SCN_WITHIN && line->kind <= SCN_SOMETIMES &&
            line->condition.kind != SCN_IF_CHECKS && !explore_keeps(explore, line)) {
            count++;
        }
    }
    return count;
}

/* ---- the file's own run ---- */

/* The repairs below `at end` are meant for the faults that the search adds. */
static bool is_recovery(const struct explore *explore, const struct run_report *report,
                        uint32_t line)
{
    const struct scn_action *action = line == 0 ? NULL : explore->scenario->lines[line - 1].action;

    return report->ending.begun && line > explore->own_ending && action != NULL &&
           action->fault != NULL && scn_repairs(action->fault->fault);
}

static void run_alone(struct explore *explore)
{
    const struct run_options options = {.seed = explore->options.seed};
    struct explore_plan *plan = &explore->plan;
    struct run_report report;
    struct run_found found;
    struct text why;

    run_play(explore->own, &options, &report);
    plan->length_us = report.ending.begun ? report.ending.at_us : report.sim_us;
    explore->patience_us = (plan->length_us + 999999) / 1000000 * 1000000 + EXPLORE_PATIENCE_US;
    if (report.ending.begun &&
        explore->scenario->lines[explore->own_ending].time_us > explore->patience_us) {
        explore->patience_us = explore->scenario->lines[explore->own_ending].time_us;
    }
    for (uint32_t i = 0; i < report.noop_count && plan->warning[0] == 0; i++) {
        text_init(&why, plan->warning, sizeof(plan->warning));
        if (!report.noops[i].optional && !is_recovery(explore, &report, report.noops[i].line)) {
            if (report.noops[i].line != 0) {
                text_format(&why, "line %u: ", report.noops[i].line);
            }
            text_str(&why, report.noops[i].why);
        }
    }
    if (report.result == RUN_GOOD) {
        if (plan->warning[0] == 0 && (explore->options.kinds & HOST_FAULTS) != 0) {
            text_init(&why, plan->warning, sizeof(plan->warning));
            (void)templates_spare_server(explore->own, &why);
        }
        return;
    }
    plan->state = EXPLORE_FAILS_ALONE;
    text_init(&why, plan->why, sizeof(plan->why));
    if (run_get_found(&report, &found)) {
        text_format(&why, "%s: %s", found.check, found.why);
    } else if (report.result == RUN_UNDECIDED) {
        text_format(&why, "%s is undecided: %s", report.undecided.check, report.undecided.why);
    } else {
        text_str(&why, report.defect);
    }
}

/* ---- the run with the ending ---- */

/* Why the ending cannot test a recovery; NULL if it can. */
static const char *ending_problem(struct explore *explore)
{
    struct scenario *scenario = explore_parse(explore, NULL, 0, false);
    const char *why =
        explore->own_ending < explore->scenario->line_count
            ? "no `within` or `finally` expectation follows the `at end` line"
            : "the protocol has no `worlds` template with a `within` line; " OWN_ENDING;

    for (uint32_t i = explore->head_lines; scenario != NULL && i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_WRONG || line->lost) {
            why = "the lines that test it use a name or a word that this file lacks; " OWN_ENDING;
            break;
        }
        why = line->kind == SCN_WITHIN || line->kind == SCN_FINALLY ? NULL : why;
    }
    scenario_drop(scenario);
    return why;
}

/* The ending starts every server, and waits for the extra faults. That alone can break a line such
 * as `never expect s3 is up`, or a bound on gaps once the workload is over. The search then goes on
 * without such lines, but cannot pass. */
static void try_promises(struct explore *explore, bool recovery)
{
    const uint32_t faults = explore->options.pairs ? 2 : 1;
    struct explore_result result;
    struct text why;

    if (explore->promises != EXPLORE_PROMISES_KEPT) {
        return;
    }
    explore->idle_us = explore->plan.length_us + faults * (explore->longest_us + EXPLORE_SETTLE_US);
    explore_run(explore, NULL, 0, &(struct explore_tally){0}, &result);
    explore->idle_us = 0;
    if (!result.by_promise) {
        return;
    }
    explore->promises = EXPLORE_PROMISES_DROPPED;
    explore_prepare(explore, recovery);
    text_init(&why, explore->plan.warning, sizeof(explore->plan.warning));
    text_str(&why, "the `always` and `never` lines were dropped, because one fails without an "
                   "extra fault while the search waits "
                   "and repairs; delete it, or make it hold until the end: ");
    text_str(&why, result.found.why);
}

/* If the cluster does not recover even without an extra fault, the expectation may be wrong for
 * this file. Safety can still be explored. */
static void run_control(struct explore *explore)
{
    struct explore_plan *plan = &explore->plan;
    struct explore_result result = {0};
    const char *doubt;
    struct text why;

    text_init(&why, plan->unjudged, sizeof(plan->unjudged));
    explore_prepare(explore, true);
    doubt = ending_problem(explore);
    if (doubt == NULL) {
        try_promises(explore, true);
        explore_run(explore, NULL, 0, &plan->control, &result);
        if (result.outcome == EXPLORE_PASSED ||
            (result.by_check && result.outcome != EXPLORE_UNDECIDED)) {
            return;
        }
        text_format(&why, "it fails even without an extra fault (%s); " OWN_ENDING,
                    result.found.why);
    } else {
        text_str(&why, doubt);
    }
    explore_prepare(explore, false);
    try_promises(explore, false);
    plan->control = (struct explore_tally){0};
    explore_run(explore, NULL, 0, &plan->control, &result);
}

static bool list_singles(struct explore *explore)
{
    struct explore_points *points = &explore->singles;
    uint64_t until_us = explore->options.until_us;
    uint32_t at = 0;

    explore_list(explore, NULL, MIN(until_us, explore->plan.length_us), points);
    explore->batches = calloc(points->count + 1u, sizeof(*explore->batches));
    if (points->failed || explore->batches == NULL) {
        return false;
    }
    for (; at < points->count; at = explore_batch_end(points, at)) {
        explore->batches[explore->batch_count++] = at;
    }
    explore->plan.events = points->events;
    explore_count(explore, points, &explore->plan.listed);
    return true;
}

struct explore *explore_make(const struct scenario *scenario, const struct explore_options *options)
{
    struct explore *explore = calloc(1, sizeof(*explore));

    ENSURE(options->duration_count > 0 && options->duration_count <= EXPLORE_DURATIONS_MAX);
    if (explore == NULL) {
        return NULL;
    }
    *explore = (struct explore){.scenario = scenario, .options = *options};
    mem_heap_init(&explore->heap, POINTS_BYTES_MAX);
    bytes_init(&explore->head, &explore->heap.mem);
    bytes_init(&explore->ending, &explore->heap.mem);
    bytes_init(&explore->limits, &explore->heap.mem);
    bytes_init(&explore->text, &explore->heap.mem);
    for (uint32_t i = 0; i < options->duration_count; i++) {
        if (options->durations_us[i] > explore->longest_us) {
            explore->longest_us = options->durations_us[i];
        }
    }
    explore->own = run_make(scenario);
    if (explore->own == NULL) {
        explore_drop(explore);
        return NULL;
    }
    read_lines(explore);
    if (explore->plan.state == EXPLORE_READY) {
        run_alone(explore);
    }
    if (explore->plan.state == EXPLORE_READY) {
        run_control(explore);
        explore->plan.relaxed = count_relaxed(explore);
    }
    if (explore->plan.control.outcomes[EXPLORE_PASSED] > 0 && !list_singles(explore)) {
        refuse(explore, 0,
               "the list of points needs more than 1 GiB of memory; select a part of the run with "
               "--window");
    }
    return explore;
}

void explore_drop(struct explore *explore)
{
    if (explore == NULL) {
        return;
    }
    explore_points_drop(explore, &explore->singles);
    bytes_drop(&explore->head);
    bytes_drop(&explore->ending);
    bytes_drop(&explore->limits);
    bytes_drop(&explore->text);
    run_drop(explore->own);
    free(explore->batches);
    free(explore);
}

const struct explore_plan *explore_get_plan(const struct explore *explore)
{
    return &explore->plan;
}
