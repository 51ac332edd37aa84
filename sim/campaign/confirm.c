#include "sim/campaign/confirm.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/load/guests.h"
#include "sim/load/release.h"
#include "sim/load/scenarios.h"
#include "sim/search/seeds.h"
#include "sim/search/shrink/shrink.h"
#include "sim/search/stop.h"

#include <string.h>
#include <unistd.h>

/* The reported world is much longer than the shrunk one, so its nearby worlds have a budget of
 * events. A few always run, because the shrunk file may have lost a second way to the bug. */
#define NEAR_REPORTED_LEAST  3u
#define NEAR_REPORTED_MAX    30u
#define NEAR_REPORTED_EVENTS 20000u /* about 5 CPU seconds of small servers */
#define START_EVENTS         400u   /* the start of a server costs about so many */
#define LINES_WATCHED        256u
#define REMIND_US            30000000u /* without a terminal */

/* Some worlds of one file: that file itself, or a range of its nearby worlds. */
struct round {
    const struct confirm_ask *ask;
    struct confirmation *result;
    const struct scenario *scenario;
    uint64_t first, count;
    uint64_t events, events_limit; /* the latter is 0 if there is none */
    uint64_t shown_us;
    bool met[LINES_WATCHED]; /* by the index among the faults of the file */
};

struct slot {
    struct confirm_failure failure;
    bool again, known, judged;
    uint64_t events;
    bool met[LINES_WATCHED];
    struct run_story story;
};

static bool is_fault(const struct scn_line *line)
{
    return line->action != NULL && line->action->fault != NULL &&
           scn_breaks(line->action->fault->fault) && !line->waived;
}

struct scenario *confirm_nearby_world(const struct scenario *scenario, uint64_t number)
{
    const struct nearby_rules rules = saved_nearby_rules(scenario);
    struct scenario *world = NULL;
    struct mem_heap heap;
    struct bytes text;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    nearby_write(scenario, &rules, number, &text);
    if (!text.failed && cli_parse_scenario(scenario->file, bytes_span(&text), &world) == ERR_OK) {
        world->violated = scenario->violated;
        cli_release_renew(world);
    } else {
        fprintf(cli_message(), "%s: nearby world %llu is invalid: %s\n", scenario->file,
                (unsigned long long)number,
                world == NULL ? "out of memory" : world->problems[0].text);
        scenario_drop(world);
        world = NULL;
    }
    bytes_drop(&text);
    return world;
}

/* ---- in a worker ---- */

static void take_report(const struct round *round, const struct run *run,
                        const struct run_report *report, struct slot *slot)
{
    const struct scenario *world = run_scenario(run);
    struct text name;

    slot->failure.result = report->result;
    slot->failure.seed = report->seed;
    slot->events =
        report->counts.events + START_EVENTS * evidence_all(&report->evidence, EVIDENCE_STARTS);
    slot->again = saved_is_violated_again(saved_violation(round->ask->scenario), report);
    slot->known = campaign_is_known(round->ask->known, world, report);
    slot->judged = saved_is_judged(world, &report->evidence);
    for (uint32_t i = 0; i < report->noop_count; i++) { /* only the violated line is required */
        slot->judged = slot->judged && (report->noops[i].warning || report->noops[i].optional);
    }
    for (uint32_t i = 0, fault = 0; i < world->line_count && fault < LINES_WATCHED; i++) {
        if (is_fault(&world->lines[i])) {
            slot->met[fault++] = run_has_met(run, i);
        }
    }
    if (report->story != NULL) {
        slot->story = *report->story;
    }
    text_init(&name, slot->failure.name, sizeof(slot->failure.name));
    shrink_name(world, report, &name);
    campaign_put_title(slot->failure.name, &slot->story, slot->failure.title);
}

static bool play(void *context, uint64_t task, void *buffer)
{
    const struct round *round = context;
    struct scenario *nearby =
        round->first == 0 ? NULL : confirm_nearby_world(round->scenario, round->first + task);
    const struct scenario *world = round->first == 0 ? round->scenario : nearby;
    struct run *run = world == NULL ? NULL : run_make(world);
    struct run_options options = {.stop_at_failure = true};
    struct run_report report = {0};
    struct slot *slot = buffer;

    *slot = (struct slot){.failure = {.result = RUN_INVALID, .title = "it could not be run"}};
    if (run != NULL) {
        (void)cli_seeds_of(world, &options.seed, &(uint64_t){0});
        stop_play(run, &options, &report);
        take_report(round, run, &report, slot);
    }
    run_drop(run);
    scenario_drop(nearby);
    return !report.interrupted;
}

/* ---- the results ---- */

static void add_note(struct confirmation *result, const struct confirm_failure *failure)
{
    uint32_t at = 0;

    while (at < result->note_count && strcmp(result->notes[at].title, failure->title) != 0) {
        at++;
    }
    if (at == result->note_count && at < CONFIRM_NOTES) {
        result->notes[result->note_count++] = *failure;
    }
    if (at < CONFIRM_NOTES) {
        result->notes[at].count++;
    }
    result->others++;
}

static void add_pass(struct round *round, const struct slot *slot)
{
    struct confirmation *result = round->result;

    if (round->first == 0) {
        result->reported_passed = true;
    } else if (slot->failure.of_reported) {
        result->passed_near_reported++;
    } else {
        result->passed++;
        result->judged += slot->judged ? 1 : 0;
    }
    for (uint32_t i = 0; i < LINES_WATCHED; i++) {
        round->met[i] = round->met[i] || slot->met[i];
    }
}

static void show_progress(struct round *round, uint64_t done)
{
    const bool terminal = isatty(STDERR_FILENO) != 0;

    if (round->ask->progress && (terminal || cli_wall_us() - round->shown_us > REMIND_US)) {
        round->shown_us = cli_wall_us();
        fprintf(stderr, "%s%llu of %s%llu worlds near %s%s", terminal ? CLI_PROGRESS_BEGIN : "",
                (unsigned long long)done, round->events_limit > 0 ? "at most " : "",
                (unsigned long long)round->count, round->scenario->file,
                terminal ? CLI_PROGRESS_END : "\n");
    }
}

static bool take(void *context, uint64_t task, void *buffer, const char *death)
{
    struct round *round = context;
    struct confirmation *result = round->result;
    struct slot *slot = buffer;

    if (death != NULL) {
        *slot = (struct slot){.failure.result = RUN_DEFECT};
        snprintf(slot->failure.title, sizeof(slot->failure.title), "%s", death);
    }
    slot->failure.of_reported = round->scenario != round->ask->scenario;
    slot->failure.number = round->first + task;
    round->events += slot->events;
    if (slot->failure.result == RUN_GOOD) {
        add_pass(round, slot);
    } else if (slot->known) {
        result->known++;
    } else if (!slot->again) {
        add_note(result, &slot->failure);
    } else {
        result->verdict = CONFIRM_STILL_FAILS;
        result->exit_code = (int)slot->failure.result;
        result->failure = slot->failure;
        result->story = slot->story;
        return false;
    }
    show_progress(round, task + 1);
    return round->events_limit == 0 || round->events < round->events_limit ||
           task + 1 < NEAR_REPORTED_LEAST;
}

/* ---- the rounds ---- */

static void run_round(struct round *round)
{
    const struct workers_plan plan = {.count = round->count,
                                      .jobs = round->ask->jobs,
                                      .window = 2 * round->ask->jobs,
                                      .slot_bytes = sizeof(struct slot),
                                      .context = round,
                                      .work = play,
                                      .take = take};
    struct confirmation *result = round->result;
    const char *why = NULL;
    enum workers_end end;

    if (round->scenario == NULL || round->count == 0 || result->verdict != CONFIRM_PASSED) {
        return;
    }
    fflush(stdout);
    round->shown_us = cli_wall_us();
    end = workers_run(&plan, &why);
    fputs(round->ask->progress && isatty(STDERR_FILENO) != 0 ? "\r\033[K" : "", stderr);
    if (end == WORKERS_BROKEN) {
        cli_error(round->scenario->file, why);
        result->exit_code = CLI_DEFECT;
    }
    if (result->verdict == CONFIRM_PASSED &&
        (end == WORKERS_BROKEN || end == WORKERS_INTERRUPTED)) {
        result->verdict = CONFIRM_INCOMPLETE;
    }
}

static uint32_t find_idle_line(const struct round *round)
{
    const struct scenario *scenario = round->scenario;

    for (uint32_t i = 0, fault = 0; i < scenario->line_count && fault < LINES_WATCHED; i++) {
        if (is_fault(&scenario->lines[i]) && !round->met[fault++]) {
            return scenario->lines[i].number;
        }
    }
    return 0;
}

static bool find_reported(const struct scenario *scenario, char path[PATH_MAX])
{
    return saved_path(scenario->file, SAVED_REPORTED_ENDING, path, PATH_MAX) &&
           access(path, F_OK) == 0;
}

bool confirm_is_possible(const struct scenario *scenario)
{
    char path[PATH_MAX];

    return scenario->violated.len > 0 ||
           (saved_violation(scenario).len > 0 && find_reported(scenario, path));
}

/* A planted bug is fixed by removing its option, such as bug=late, from the file. */
static bool has_other_planted_bugs(const struct scenario *reported, const struct scenario *scenario)
{
    const struct guest *guest = scenario->guest;

    for (uint32_t i = 0; reported->guest == guest && i < guest->option_count; i++) {
        if ((guest->options[i].flags & GUEST_PLANTED) != 0 &&
            !span_equal(reported->cluster_args[i].text, scenario->cluster_args[i].text)) {
            return true;
        }
    }
    return false;
}

static struct scenario *load_reported(const struct confirm_ask *ask, struct confirmation *result)
{
    struct scenario *reported;

    if (!find_reported(ask->scenario, result->reported)) {
        if (saved_comment(ask->scenario, SAVED_HAS_REPORTED).len > 0) {
            cli_error(ask->scenario->file,
                      "note: the reported world is not tested, because the file with the "
                      "ending " SAVED_REPORTED_ENDING " is missing; keep it beside this one");
        }
        result->reported[0] = 0;
        return NULL;
    }
    reported = cli_scenario(result->reported, false);
    if (reported == NULL || !cli_can_be_built(reported)) {
        result->verdict = CONFIRM_INCOMPLETE;
        result->exit_code = CLI_USAGE;
    } else if (has_other_planted_bugs(reported, ask->scenario)) {
        cli_error(result->reported, "note: this world is not tested, because its `cluster` line "
                                    "plants other bugs than that of the shrunk file");
        scenario_drop(reported);
        return NULL;
    }
    return reported;
}

/* The cost of the worlds near the reported one is counted in events, which no machine changes. */
void confirm_run(const struct confirm_ask *ask, struct confirmation *result)
{
    const struct saved_plan plan = saved_plan(ask->scenario);
    struct round nearby = {.ask = ask, .result = result, .scenario = ask->scenario};
    struct scenario *reported;

    *result = (struct confirmation){.rate = plan.rate};
    reported = ask->first == 0 ? load_reported(ask, result) : NULL;
    run_round(&(struct round){.ask = ask, .result = result, .scenario = reported, .count = 1});
    if (ask->scenario->traits.has_programs) {
        nearby.first = ask->first == 0 ? 1 : ask->first;
        result->last = ask->first == 0 ? plan.worlds : ask->last;
        nearby.count = result->last + 1 - nearby.first;
        run_round(&nearby);
        result->idle_line = result->passed > 0 ? find_idle_line(&nearby) : 0;
        run_round(&(struct round){.ask = ask,
                                  .result = result,
                                  .scenario = reported,
                                  .first = 1,
                                  .count = MIN(nearby.count / 2, NEAR_REPORTED_MAX),
                                  .events_limit = NEAR_REPORTED_EVENTS + nearby.events / 4});
    }
    ENSURE(result->passed <= nearby.count);
    ENSURE((result->verdict == CONFIRM_PASSED) == (result->exit_code == CLI_OK) ||
           result->verdict == CONFIRM_INCOMPLETE);
    scenario_drop(reported);
}
