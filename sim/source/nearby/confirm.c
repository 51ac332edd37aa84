#include "sim/source/nearby/confirm.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/load/guests.h"
#include "sim/load/scenarios.h"
#include "sim/report/advice.h"
#include "sim/scenario/violated.h"
#include "sim/search/loop.h"
#include "sim/search/stop.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

/* The reported world is much longer than the shrunk one, so its nearby worlds have a budget of
 * events. A few always run, because the shrunk file may have lost a second way to the bug. */
#define NEAR_REPORTED_LEAST  3u
#define NEAR_REPORTED_MAX    30u
#define NEAR_REPORTED_EVENTS 20000u /* about 5 CPU seconds of small servers */
#define START_EVENTS         400u   /* the start of a server costs about so many */

/* Some worlds of one file: that file itself, or a range of its nearby worlds. */
struct round {
    const struct confirm_ask *ask;
    struct search_state *search; /* of all rounds */
    struct confirmation *result;
    const struct scenario *scenario;
    uint64_t first, count, done;
    uint64_t events, events_limit; /* the latter is 0 if there is none */
    uint64_t seed;                 /* of the file itself; 0: its own */
    bool any_counts;               /* a world has met all obligations */
    struct obligations open;       /* in all worlds that have passed */
    struct obligation first_open;
};

struct slot {
    struct confirm_failure failure;
    enum finding_likeness likeness;
    bool known;
    uint64_t events;
    struct obligations open;
    struct confirm_warning warning;
    struct run_story story;
};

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
        world->finding = scenario->finding;
        world->finding.is_nearby = true;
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

/* These warnings say that the times or the workload of one world let it test less. The user has
 * chosen neither, so the obligations of a fix decide whether that world counts. */
static bool is_about_one_world(const struct run_noop *warning)
{
    static const char *const codes[] = {
        "check-off", "cut-short",       "held-at-fault", "last-only",        "no-time",
        "one-sided", "nothing-running", "spared",        "unmeasured-fault", NULL};

    return name_is_among(warning->code, codes);
}

static void take_warning(const struct run_report *report, struct confirm_warning *warning)
{
    for (uint32_t i = 0; i < report->noop_count; i++) {
        const struct run_noop *noop = &report->noops[i];

        if (noop->warning && !is_about_one_world(noop)) {
            const char *advice = cli_advice(noop);

            snprintf(warning->why, sizeof(warning->why), "%s%s%s", noop->why,
                     advice == NULL ? "" : "; ", advice == NULL ? "" : advice);
            warning->world.count = 1;
            return;
        }
    }
}

static void take_report(const struct round *round, const struct run *run,
                        const struct run_report *report, struct slot *slot)
{
    const struct scenario *world = run_scenario(run);
    struct text name;

    slot->failure.result = report->result;
    slot->failure.seed = report->seed;
    slot->events =
        report->counts.events + START_EVENTS * evidence_all(&report->evidence, EVIDENCE_STARTS);
    slot->likeness = finding_compare(world, report);
    slot->known = known_has(&round->ask->limits->known, world, report);
    obligations_take(&slot->open, round->first + 1, report);
    take_warning(report, &slot->warning);
    if (report->story != NULL) {
        slot->story = *report->story;
    }
    text_init(&name, slot->failure.name, sizeof(slot->failure.name));
    finding_put_name(world, report, &name);
    finding_put_title(slot->failure.name, &slot->story, slot->failure.title);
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
        options.seed = round->seed != 0 ? round->seed : options.seed;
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

static bool lacks(const struct obligations *open, const char *code)
{
    for (uint32_t i = 0; i < open->count; i++) {
        if (strcmp(open->open[i].code, code) == 0) {
            return true;
        }
    }
    return false;
}

/* A shrunk file may keep a fault that only shifts its schedule, and that rarely hits anything. So
 * each world must inject every fault, but one of the worlds is enough to show its effect. */
static bool counts(const struct obligations *open)
{
    for (uint32_t i = 0; i < open->count; i++) {
        if (strcmp(open->open[i].code, RUN_FIX_NO_EFFECT) != 0) {
            return false;
        }
    }
    return true;
}

static bool is_nearby(const struct confirm_failure *failure)
{
    return !failure->of_reported && failure->number > 0;
}

static void add_warning(struct confirmation *result, const struct slot *slot)
{
    if (slot->warning.world.count > 0 && result->warning.world.count == 0 &&
        !confirm_is_file(&slot->failure)) {
        result->warning = slot->warning;
        result->warning.world.of_reported = slot->failure.of_reported;
        result->warning.world.number = slot->failure.number;
    }
}

static void add_pass(struct round *round, const struct slot *slot)
{
    struct confirmation *result = round->result;

    if (is_nearby(&slot->failure)) {
        result->nearby.passed++;
        result->nearby.counted += counts(&slot->open) ? 1 : 0;
        result->nearby.unserved += lacks(&slot->open, RUN_FIX_NO_SERVICE) ? 1 : 0;
    } else if (slot->failure.of_reported && round->first == 0) {
        result->reported_passed = true;
    } else if (slot->failure.of_reported) {
        result->passed_near_reported++;
    }
    if (!counts(&slot->open) && round->first_open.code[0] == 0) {
        round->first_open = slot->open.open[0];
    }
    round->any_counts = round->any_counts || counts(&slot->open);
    obligations_join(&round->open, &slot->open);
}

static void add_failure(struct confirmation *result, const struct slot *slot)
{
    const struct confirm_failure *failure = &slot->failure;

    result->known += slot->known ? 1 : 0;
    if (slot->likeness == FINDING_SAME) {
        if (result->again.count == 0 || !slot->known) {
            result->again = *failure;
            result->again_is_known = slot->known;
            result->story = slot->story;
        }
        result->again.count++;
    } else if (slot->known) {
        result->nearby.known += is_nearby(failure) ? 1 : 0;
        result->file_is_known = result->file_is_known || confirm_is_file(failure);
    } else {
        result->nearby.others += is_nearby(failure) ? 1 : 0;
        add_note(result, failure);
        if (slot->likeness == FINDING_SAME_CHECK || failure->number == 0) {
            result->other = *failure;
            result->other.count = 1;
            result->story = result->again.count == 0 ? slot->story : result->story;
        }
    }
}

/* After a second bug of the same check, a further failure with the saved title could be due to
 * either. */
static bool is_decided(const struct confirmation *result)
{
    return result->verdict == CONFIRM_INCOMPLETE ||
           (result->again.count > 0 && !result->again_is_known) || result->other.count > 0;
}

static void put_progress(const void *self, struct text *line)
{
    const struct round *round = self;

    text_format(line, "%" PRIu64 " of %s%" PRIu64 " worlds near %s", round->done,
                round->events_limit > 0 ? "at most " : "", round->count, round->scenario->file);
}

static bool has_used_its_events(const struct round *round)
{
    return round->events_limit > 0 && round->events >= round->events_limit &&
           round->done >= NEAR_REPORTED_LEAST;
}

static bool take(void *context, uint64_t task, void *buffer, const char *death)
{
    struct round *round = context;
    struct confirmation *result = round->result;
    struct slot *slot = buffer;

    if (death != NULL) {
        *slot = (struct slot){.failure.result = RUN_DEFECT};
        snprintf(slot->failure.title, sizeof(slot->failure.title), "%s", death);
        slot->likeness = violated_is(round->scenario->finding.violated, span_text(death))
                             ? FINDING_SAME
                             : FINDING_UNRELATED;
    }
    slot->failure.of_reported = round->scenario != round->ask->scenario;
    slot->failure.number = round->first + task;
    round->events += slot->events;
    if (slot->failure.result == RUN_GOOD) {
        add_pass(round, slot);
        add_warning(result, slot);
    } else {
        add_failure(result, slot);
    }
    round->done = task + 1;
    return !is_decided(result) && !has_used_its_events(round);
}

/* ---- the rounds ---- */

static void run_round(struct round *round)
{
    const struct source source = {.count = round->count,
                                  .window = 2 * round->search->jobs,
                                  .slot_bytes = sizeof(struct slot),
                                  .play = play,
                                  .take = take,
                                  .put_progress = put_progress};
    struct confirmation *result = round->result;
    enum search_end end;

    if (round->scenario == NULL || is_decided(result)) {
        return;
    }
    fflush(stdout);
    round->done = 0;
    end = search_run(round->search, &source, round);
    ENSURE(end != SEARCH_FOUND_ENOUGH);
    if (end == SEARCH_BROKEN) {
        result->exit_code = CLI_DEFECT;
    } else if (end == SEARCH_TIMED_OUT || end == SEARCH_OUTPUT_FAILED) {
        result->exit_code = CLI_NO_PROGRESS;
    }
    if (end != SEARCH_COMPLETE && end != SEARCH_STOPPED && !is_decided(result)) {
        result->verdict = CONFIRM_INCOMPLETE;
    }
}

static bool find_reported(const struct scenario *scenario, char path[PATH_MAX])
{
    return saved_path(scenario->file, SAVED_REPORTED_ENDING, path, PATH_MAX) &&
           access(path, F_OK) == 0;
}

bool confirm_is_possible(const struct scenario *scenario)
{
    char path[PATH_MAX];

    return scn_is_finding_of_programs(scenario) ||
           (scenario->finding.violated.len > 0 && find_reported(scenario, path));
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
        if (field_is_given(ask->scenario, FIELD_REPORTED)) {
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
    } else {
        reported->finding = ask->scenario->finding;
        reported->finding.is_whole = true;
    }
    return reported;
}

/* ---- the verdict ---- */

static uint64_t set_aside(const struct confirm_tally *nearby)
{
    return nearby->known + nearby->others + nearby->unserved;
}

uint64_t confirm_expected_failures(const struct confirmation *result)
{
    const uint64_t aside = set_aside(&result->nearby);
    const uint64_t all = nearby_expected_failures(result->rate, result->nearby.counted + aside);

    return all - MIN(all, aside);
}

/* Could the worlds that were set aside be all those that reach the bug? The saved rate is rough,
 * so a new kind of failure weighs double. A few known findings are too weak a sign. */
static bool is_outweighed(const struct confirmation *result)
{
    const struct confirm_tally *nearby = &result->nearby;
    const uint64_t worlds = nearby->counted + set_aside(nearby);
    const uint64_t expected =
        result->rate.tried == 0 ? worlds : nearby_expected_failures(result->rate, worlds);
    const uint64_t unexplained = nearby->others + nearby->unserved;

    return (unexplained > 0 || nearby->known >= NEARBY_FAILURES_ENOUGH) &&
           2 * unexplained + nearby->known >= expected;
}

/* The file itself has deferred its obligations, so it runs again if the nearby worlds leave any.
 * A shrunk file may end too soon for its workload, which the reported world can make up for. */
static bool has_evidence(const struct round *nearby, const struct round *reported)
{
    struct confirmation *result = nearby->result;
    struct round all = *nearby;

    if ((!all.any_counts || all.open.count > 0) && all.ask->first == 0 && !all.ask->file_failed) {
        all.first = 0;
        all.count = 1;
        run_round(&all);
    }
    result->lack = all.open.count > 0 ? all.open.open[0] : all.first_open;
    result->lacks_everywhere = all.open.count > 0 || (!all.any_counts && result->lack.code[0] != 0);
    if (all.open.count == 1 && lacks(&all.open, RUN_FIX_NO_WORKLOAD)) {
        return result->reported_passed && !lacks(&reported->open, RUN_FIX_NO_WORKLOAD);
    }
    return all.any_counts && all.open.count == 0;
}

static const struct confirm_failure *commonest_note(const struct confirmation *result)
{
    const struct confirm_failure *best = &result->notes[0];

    ENSURE(result->note_count > 0);
    for (uint32_t i = 1; i < result->note_count; i++) {
        best = result->notes[i].count > best->count ? &result->notes[i] : best;
    }
    return best;
}

static void decide(const struct round *nearby, const struct round *reported)
{
    struct confirmation *result = nearby->result;

    if (!is_decided(result) && 2 * result->nearby.others > nearby->count) {
        result->other = *commonest_note(result);
    }
    if (result->verdict == CONFIRM_INCOMPLETE) {
        return;
    }
    if (result->again.count > 0) {
        result->verdict = CONFIRM_STILL_FAILS;
        result->exit_code = result->again_is_known ? CLI_OK : (int)result->again.result;
    } else if (result->other.count > 0) {
        result->verdict = CONFIRM_OTHER_FAILURE;
    } else if ((!has_evidence(nearby, reported) || is_outweighed(result)) &&
               result->verdict != CONFIRM_INCOMPLETE) {
        result->verdict = CONFIRM_UNTESTED;
    } else if (result->warning.world.count > 0 && result->verdict != CONFIRM_INCOMPLETE) {
        result->verdict = CONFIRM_UNTESTED;
        result->only_warned = true;
    }
    if (result->verdict == CONFIRM_UNTESTED) {
        result->exit_code = nearby->ask->limits->strict ? CLI_USAGE : CLI_OK;
    }
    if (result->other.count > 0 && result->exit_code == CLI_OK) {
        result->exit_code = (int)result->other.result;
    }
}

/* The cost of the worlds near the reported one is counted in events, which no machine changes. */
void confirm_run(const struct confirm_ask *ask, struct confirmation *result)
{
    const struct saved_plan plan = saved_plan(ask->scenario);
    struct search_state search =
        search_begin(ask->scenario->file, ask->limits, PROGRESS_ALSO_IN_LOG);
    struct round nearby = {
        .ask = ask, .search = &search, .result = result, .scenario = ask->scenario};
    struct round reported = {.ask = ask, .search = &search, .result = result, .count = 1};
    struct scenario *whole = NULL;

    *result = (struct confirmation){.rate = plan.rate};
    if (ask->file_failed) {
        run_round(&(struct round){.ask = ask,
                                  .search = &search,
                                  .result = result,
                                  .scenario = ask->scenario,
                                  .count = 1,
                                  .seed = ask->failed_seed});
    }
    if (ask->file_failed && !result->file_is_known && !is_decided(result)) {
        result->verdict = CONFIRM_INCOMPLETE; /* its failure has not repeated */
    }
    if (ask->first == 0 && !is_decided(result)) {
        whole = load_reported(ask, result);
    }
    reported.scenario = whole;
    run_round(&reported);
    if (ask->scenario->traits.has_programs) {
        nearby.first = ask->first == 0 ? 1 : ask->first;
        result->last = ask->first == 0 ? plan.worlds : ask->last;
        nearby.count = result->last + 1 - nearby.first;
        run_round(&nearby);
        run_round(&(struct round){.ask = ask,
                                  .search = &search,
                                  .result = result,
                                  .scenario = whole,
                                  .first = 1,
                                  .count = MIN(nearby.count / 2, NEAR_REPORTED_MAX),
                                  .events_limit = NEAR_REPORTED_EVENTS + nearby.events / 4});
    }
    decide(&nearby, &reported);
    ENSURE(result->nearby.counted <= result->nearby.passed);
    ENSURE(result->verdict != CONFIRM_OTHER_FAILURE || result->exit_code != CLI_OK);
    scenario_drop(whole);
}
