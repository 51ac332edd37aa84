#include "sim/cmd/sim_run.h"

#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/load/scenarios.h"
#include "sim/report/assertions.h"
#include "sim/report/evidence.h"
#include "sim/report/findings.h"
#include "sim/report/junit.h"
#include "sim/report/plot_file.h"
#include "sim/report/stacks.h"
#include "sim/report/story.h"
#include "sim/report/view/view.h"
#include "sim/report/warnings.h"
#include "sim/report/workload.h"
#include "sim/scenario/measure.h"
#include "sim/scenario/violated.h"
#include "sim/search/stop.h"
#include "sim/source/nearby/confirm.h"
#include "sim/source/seeds/findings.h"
#include "sim/support/release.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* sim_run.c - `sim run`: runs scenario files, and prints a timeline, verdicts and a summary for
 * each. */

static uint32_t name_width(const struct scenario *scenario)
{
    size_t width = 3;

    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if ((scenario->names[i].kind == SCN_NAME_SERVER ||
             scenario->names[i].kind == SCN_NAME_TWIN ||
             scenario->names[i].kind == SCN_NAME_CLIENT) &&
            scenario->names[i].text.len > width) {
            width = scenario->names[i].text.len;
        }
    }
    return (uint32_t)width + 1;
}

/* Context for the callbacks of a run; the timeline must be first. */
struct play_context {
    struct cli_timeline timeline;
    FILE *history;
    struct run *run;
};

/* Interrupt the run if its output cannot be written. */
static void interrupt_on_write_error(const struct play_context *play, FILE *out)
{
    if (ferror(out) != 0) {
        run_interrupt(play->run);
    }
}

static void tell(void *context, const struct run_line *line)
{
    const struct play_context *play = context;

    cli_tell(context, line);
    interrupt_on_write_error(play, stdout);
}

static void trace_print(void *context, struct span line)
{
    const struct play_context *play = context;

    printf("%s%.*s%s\n", cli_colour(stdout, CLI_GREY), (int)line.len, (const char *)line.at,
           cli_colour(stdout, CLI_PLAIN));
    interrupt_on_write_error(play, stdout);
}

static void history_print(void *context, struct span lines)
{
    const struct play_context *play = context;

    fwrite(lines.at, 1, lines.len, play->history);
    interrupt_on_write_error(play, play->history);
}

static bool is_hushed(const struct sim_run *settings)
{
    return settings->replay != NULL && settings->replay->hushed;
}

static void note_replay(const struct sim_run *settings, const struct verdict_facts *facts,
                        bool again, uint64_t seed)
{
    if (settings->replay != NULL && !settings->replay->failed) {
        settings->replay->failed = facts->worst != CLI_OK || facts->broken != NULL;
        settings->replay->again = again;
        settings->replay->failed_seed = seed;
    }
}

/* The exit code of a single run. */
static int conclude_one(const struct sim_run *settings, const struct scenario *scenario,
                        const struct run_report *report)
{
    struct verdict_facts facts = {.guest = scenario->guest,
                                  .evidence = &report->evidence,
                                  .worst = (int)report->result,
                                  .strict = settings->limits.strict,
                                  .warned = report->noop_count > 0,
                                  .inverted = report->inverted,
                                  .saved = scn_is_finding(scenario),
                                  .interrupted = report->interrupted};
    struct verdict verdict;

    if (report->result != RUN_GOOD && junit_details() != NULL) {
        cli_report_verdicts(junit_details(), scenario, report);
        cli_story_print(junit_details(), report->story, CLI_STORY_REST | CLI_STORY_FAULTS);
        cli_report_closing(junit_details(), scenario->file, report, 0, false);
    }
    if (facts.worst == CLI_OK && settings->canary) {
        return CLI_OK;
    }
    if (facts.worst == CLI_OK && !facts.interrupted &&
        (settings->limits.strict || is_hushed(settings) ||
         (settings->quiet && !settings->limits.json))) {
        facts.warned = cli_complain(scenario->file, report, settings->limits.strict);
    }
    note_replay(settings, &facts, finding_compare(scenario, report) == FINDING_SAME, report->seed);
    cli_conclude(&facts, scenario->file, &verdict);
    return verdict.exit_code;
}

static void print_workload(const struct sim_run *settings, const struct scenario *scenario,
                           const struct run_report *report)
{
    cli_report_workload(stdout, &report->workload);
    if (scn_measures_throughput(scenario)) {
        cli_report_throughput(stdout, &report->workload, settings->realnet == NULL);
    }
    cli_print_isolation(stdout, &report->evidence);
}

/* Only the file's own seed replays a saved finding. */
static void compare_saved(const struct scenario *scenario, uint64_t seed, uint64_t fingerprint)
{
    uint64_t first = 0;
    uint64_t last = 0;

    (void)cli_seeds_of(scenario, &first, &last);
    if (seed == first && first == last && !stop_asked()) {
        fflush(stdout);
        saved_compare(scenario, fingerprint);
    }
}

static void print_tested(const struct sim_run *settings, const struct scenario *scenario,
                         const struct run_report *report)
{
    if (!settings->limits.json && !settings->quiet) {
        print_workload(settings, scenario, report);
        cli_commands_print(stdout, report->assertions, &report->evidence);
        cli_assertions_print(stdout, report->assertions);
    }
    if (!settings->limits.json) {
        cli_print_checks_off(stdout, scenario->guest, &report->evidence);
    }
}

static void advise_stacks(const struct sim_run *settings, const struct scenario *scenario,
                          const struct run_report *report, bool among_seeds)
{
    char buffer[CLI_TESTED_BYTES + 5 * PATH_MAX];
    struct text replay;

    if (settings->keep.stacks || report->story == NULL) {
        return;
    }
    text_init(&replay, buffer, sizeof(buffer));
    text_format(&replay, "%s ", cli_again("run"));
    cli_shell_word(&replay, scenario->file);
    text_format(&replay, " --seed %llu", (unsigned long long)report->seed);
    cli_stacks_advise(stdout, report->story, among_seeds ? buffer : NULL);
}

/* One run, with what the output options collect from it. */
struct played {
    const struct sim_run *settings;
    struct run *run;
    struct run_report report;
    struct sim_keep keep;
    struct view *view;
    uint64_t wall_us;
};

static bool is_telling(const struct sim_run *settings)
{
    return !settings->limits.json && !settings->quiet && settings->trace != SIM_TRACE_NONE;
}

/* Run a seed, and print its timeline unless `silent` is set. False if memory is short. */
static bool play_seed(struct played *played, uint64_t seed, bool silent)
{
    const struct sim_run *settings = played->settings;
    const bool tracing = !silent && !settings->limits.json && settings->trace >= SIM_TRACE_MESSAGES;
    struct play_context context = {
        .timeline = {.out = stdout,
                     .name_width = name_width(run_scenario(played->run)),
                     .details = settings->trace >= SIM_TRACE_MESSAGES},
        .history = settings->history_file,
        .run = played->run,
    };
    struct run_options options = {
        .seed = seed,
        .record = settings->plot != NULL,
        .trace = tracing ? settings->trace : SIM_TRACE_NONE,
        .tell = !silent && is_telling(settings) ? tell : NULL,
        .trace_line = trace_print,
        .history = settings->history_file != NULL ? history_print : NULL,
        .context = &context,
        .sabotage = settings->sabotage,
        .outside = settings->realnet == NULL ? NULL : cli_host.realnet->outside(settings->realnet),
    };
    const uint64_t start_us = cli_wall_us();

    played->view = settings->view.path == NULL ? NULL : view_make();
    if (settings->view.path != NULL && played->view == NULL) {
        cli_error("--view", "out of memory");
        return false;
    }
    played->keep = settings->keep;
    options.keeper = sim_keep_follow(&played->keep);
    options.viewer = played->view == NULL ? NULL : view_follow(played->view);
    stop_play(played->run, &options, &played->report);
    if (settings->realnet != NULL) {
        cli_host.realnet->clear(settings->realnet);
    }
    played->wall_us = cli_wall_us() - start_us;
    return true;
}

/* Finish the files of the output options, and return an exit code for them. */
static int write_outputs(struct played *played)
{
    const struct sim_run *settings = played->settings;
    bool good = !played->keep.failed;

    if (settings->history_file != NULL && fflush(settings->history_file) != 0) {
        good = false; /* reported when the file is closed */
    }
    if (played->view != NULL) {
        good = cli_view(&settings->view, played->view, played->run, &played->report) && good;
    }
    view_drop(played->view);
    if (settings->plot != NULL && !played->report.interrupted) {
        good = cli_plot(settings->plot, settings->window_us, played->run, &played->report) && good;
    }
    return good ? CLI_OK : CLI_USAGE;
}

static void write_closing(FILE *out, const void *context, bool refused)
{
    const struct played *played = context;
    const struct scenario *scenario = run_scenario(played->run);

    if (played->settings->limits.json) {
        cli_json_run(out, scenario, &played->report, played->wall_us, refused);
    } else {
        cli_report_closing(out, scenario->file, &played->report, played->wall_us, refused);
    }
}

static bool has_passed(const struct run_report *report)
{
    return report->result == RUN_GOOD && !report->interrupted;
}

/* Run one seed and print the result. `sum` is NULL if the run repeats one of a range of seeds. */
static int play_one(struct sim_run *settings, struct run *run, uint64_t seed,
                    struct cli_json_sum *sum)
{
    const struct scenario *scenario = run_scenario(run);
    struct played played = {.settings = settings, .run = run};
    const struct run_report *report = &played.report;
    int result;

    if (!play_seed(&played, seed, false)) {
        return CLI_DEFECT;
    }
    if (settings->limits.json) {
        cli_json_add(sum, scenario->file, report, played.wall_us);
    } else if (!settings->quiet || report->result != RUN_GOOD) {
        cli_report_verdicts(stdout, scenario, report);
        cli_story_print(stdout, report->story,
                        CLI_STORY_REST | (is_telling(settings) ? 0 : CLI_STORY_FAULTS));
        advise_stacks(settings, scenario, report, sum == NULL);
    }
    sim_keep_print_stacks(&played.keep, settings->limits.json ? stderr : stdout);
    print_tested(settings, scenario, report);
    if (sum == NULL && has_passed(report)) {
        (void)write_outputs(&played);
        return CLI_OK; /* the caller reports that it has failed before */
    }
    if (has_passed(report)) {
        sim_closing_hold(&settings->closing, write_closing, &played);
    } else {
        write_closing(stdout, &played, false);
    }
    if (sum != NULL && settings->saved.first == 0) {
        compare_saved(scenario, seed, report->fingerprint);
    }
    result = conclude_one(settings, scenario, report);
    return cli_worse(result, write_outputs(&played));
}

struct seeds_context {
    struct sim_run *settings;
    struct run *run;
    bool is_one; /* the range has one seed, whose line therefore speaks for the file */
    uint64_t last_us;
};

static void seed_done(void *context, const struct run_report *report, bool is_known)
{
    struct seeds_context *seeds = context;
    const uint64_t now_us = cli_wall_us();
    const struct played played = {.settings = seeds->settings,
                                  .run = seeds->run,
                                  .report = *report,
                                  .wall_us = now_us - seeds->last_us};

    if (seeds->is_one && has_passed(report)) {
        sim_closing_hold(&seeds->settings->closing, write_closing, &played);
    } else {
        write_closing(stdout, &played, false);
    }
    if (is_known) {
        cli_json_add_counts(&seeds->settings->sum, report, played.wall_us);
    } else {
        cli_json_add(&seeds->settings->sum, run_scenario(seeds->run)->file, report, played.wall_us);
    }
    seeds->last_us = now_us;
}

/* Run one seed of a range again for the output options, without printing it: the first that has
 * failed, or else the first of the file's own seeds. */
static int repeat_for_outputs(const struct sim_run *settings, struct run *run,
                              const struct cli_seeds *seeds, const struct cli_seeds_result *result)
{
    const uint64_t seed = result->failed > 0 ? result->first_failed : seeds->first;
    struct played played = {.settings = settings, .run = run};

    if (!sim_run_has_outputs(settings)) {
        return CLI_OK;
    }
    if (result->failed == 0 && settings->seeds_given) {
        fprintf(cli_message(), "--view: no seed failed, so no page was written\n");
        return CLI_OK;
    }
    if (result->failed == 0) {
        fprintf(cli_message(), "%s: note: the output shows seed %llu; --seed selects another\n",
                seeds->name, (unsigned long long)seed);
    }
    if (!play_seed(&played, seed, true)) {
        return CLI_DEFECT;
    }
    sim_keep_print_stacks(&played.keep, settings->limits.json ? stderr : stdout);
    return write_outputs(&played);
}

/* Show the first seed that has failed, and write the outputs. Returns an exit code for those. */
static int show_failed(struct sim_run *settings, struct run *run, const struct cli_seeds *seeds,
                       const struct cli_seeds_result *result)
{
    const char *file = run_scenario(run)->file;

    if (result->death[0] != 0) { /* that seed would end this process, too */
        printf("  DEFECT with seed %llu: %s\n", (unsigned long long)result->first_failed,
               result->death);
        return CLI_OK;
    }
    if (result->failed == 0 || settings->limits.json || settings->quiet) {
        return repeat_for_outputs(settings, run, seeds, result);
    }
    if (play_one(settings, run, result->first_failed, NULL) == CLI_OK && !stop_asked()) {
        fprintf(cli_message(),
                "%s: seed %llu failed, but passed when it was run again; the guest is not "
                "deterministic, or is a program that handles batches incorrectly; --json shows the "
                "first failure\n",
                file, (unsigned long long)result->first_failed);
    }
    return CLI_OK;
}

static int conclude_seeds(const struct sim_run *settings, struct run *run,
                          const struct cli_seeds *seeds, const struct cli_seeds_result *result)
{
    struct verdict_facts facts = {
        .guest = run_scenario(run)->guest,
        .evidence = &result->evidence,
        .worst = cli_worse((int)result->worst, result->unseen > 0 ? CLI_VIOLATED : CLI_OK),
        .inverted = seeds->must_fail,
        .saved = scn_is_finding(run_scenario(run)),
        .strict = settings->limits.strict,
        .interrupted = result->interrupted,
        .broken = result->broken,
        .untested = result->known > 0 && result->known == result->completed
                        ? "nothing was tested, because every seed has ended at a known finding"
                        : NULL};
    struct verdict verdict;

    if (result->timed_out) {
        fflush(stdout);
        fprintf(cli_message(), "%s: note: the time limit was reached before seed %llu\n",
                seeds->name, (unsigned long long)seeds->first + result->completed);
    }
    if (result->broken == NULL && facts.worst == CLI_OK && !facts.interrupted &&
        (settings->limits.strict || !settings->limits.json)) {
        facts.warned = cli_complain_seeds(run, result, settings->limits.strict);
    }
    if (facts.untested != NULL && facts.worst == CLI_OK) {
        cli_error(seeds->name, facts.untested);
    }
    note_replay(settings, &facts, result->again, result->first_failed);
    cli_conclude(&facts, seeds->name, &verdict);
    return verdict.exit_code;
}

struct range {
    const struct cli_seeds *seeds;
    const struct cli_seeds_result *result;
};

static void print_seeds(FILE *out, const void *context, bool refused)
{
    const struct range *range = context;
    const struct cli_seeds *seeds = range->seeds;
    const struct cli_seeds_result *result = range->result;
    char file[4 * PATH_MAX];
    struct text quoted;

    text_init(&quoted, file, sizeof(file));
    cli_shell_word(&quoted, seeds->name);
    if (result->failed > 0) {
        fprintf(out, "again: %s %s --seed %llu\n", cli_again("run"), file,
                (unsigned long long)result->first_failed);
    }
    cli_report_seeds(out, result, refused);
    if (result->interrupted) {
        fprintf(out, "go on: %s %s --seeds %llu..%llu\n", cli_again("run"), file,
                (unsigned long long)seeds->first + result->completed,
                (unsigned long long)seeds->last);
    }
}

/* Prints only its warnings if it passes. A failure runs again, to be shown as usual. */
static int play_hushed(struct sim_run *settings, struct run *run, uint64_t seed)
{
    struct run_report report;

    stop_play(run, &(struct run_options){.seed = seed, .sabotage = settings->sabotage}, &report);
    if (report.result != RUN_GOOD || report.interrupted) {
        settings->replay->hushed = false;
        return play_one(settings, run, seed, &settings->sum);
    }
    cli_print_checks_off(stdout, run_scenario(run)->guest, &report.evidence);
    return conclude_one(settings, run_scenario(run), &report);
}

static void print_found(struct finding_group *group)
{
    findings_print_title(stdout, group);
    fflush(stdout);
}

/* Only a search that continues needs these lines, since the first failure is shown at the end. */
static bool names_findings_at_once(const struct sim_run *settings)
{
    return settings->limits.findings > 1 && !settings->limits.json && !settings->quiet;
}

static int play_range(struct sim_run *settings, struct run *run, uint64_t first, uint64_t last,
                      struct seeds_findings *findings)
{
    const struct scenario *scenario = run_scenario(run);
    struct seeds_context context = {
        .settings = settings, .run = run, .is_one = first == last, .last_us = cli_wall_us()};
    const struct cli_seeds seeds = {.first = first,
                                    .last = last,
                                    .name = scenario->file,
                                    .sabotage = settings->sabotage,
                                    .whole = first == last && saved_is_compared(scenario),
                                    .must_fail = scenario->must != NULL && !scenario->must->lost,
                                    .progress = PROGRESS_ON_TERMINAL,
                                    .limits = &settings->limits,
                                    .findings = findings,
                                    .each = settings->limits.json ? seed_done : NULL,
                                    .found = names_findings_at_once(settings) ? print_found : NULL,
                                    .context = &context};
    struct json groups = json_entries(&settings->sum.groups);
    struct cli_seeds_result result;
    const struct range range = {&seeds, &result};
    bool passed;
    int code;

    cli_seeds_play(run, &seeds, &result);
    passed = result.failed + result.unseen == 0 && !result.interrupted;
    code = conclude_seeds(settings, run, &seeds, &result);
    code = cli_worse(code, show_failed(settings, run, &seeds, &result));
    if (findings != NULL) {
        code =
            cli_worse(code, seeds_findings_report(findings, scenario, &settings->limits, &groups));
    }
    if (!settings->limits.json && !settings->quiet && result.failed == 0 &&
        scn_measures_throughput(scenario)) {
        cli_report_workload_range(stdout, &result.workload);
    }
    if (is_hushed(settings) && passed) {
        cli_print_checks_off(stdout, scenario->guest, &result.evidence);
    } else if (!settings->limits.json && result.broken == NULL) {
        cli_print_isolation(stdout, &result.evidence);
        cli_print_checks_off(stdout, scenario->guest, &result.evidence);
        if (passed) {
            sim_closing_hold(&settings->closing, print_seeds, &range);
        } else {
            print_seeds(stdout, &range, false);
        }
    }
    if (first == last && result.broken == NULL && result.death[0] == 0) {
        compare_saved(scenario, first, result.last_fingerprint);
    }
    if (junit_details() != NULL && result.broken == NULL) {
        print_seeds(junit_details(), &range, code != CLI_OK);
    }
    return code;
}

/* A saved finding, and a file that must fail, each test one particular failure. */
static bool can_be_searched(const struct scenario *scenario)
{
    return !scn_is_finding(scenario) && scenario->must == NULL;
}

static int play_seeds(struct sim_run *settings, struct run *run, uint64_t first, uint64_t last)
{
    struct seeds_findings *findings = NULL;
    int code;

    if (can_be_searched(run_scenario(run))) {
        findings = seeds_findings_make(&settings->limits);
        if (findings == NULL) {
            cli_error(run_scenario(run)->file, "out of memory");
            return CLI_DEFECT;
        }
    }
    code = play_range(settings, run, first, last, findings);
    seeds_findings_drop(findings);
    return code;
}

static int compare_seeds(const struct sim_run *settings, const struct scenario *scenario,
                         uint64_t first, uint64_t last)
{
    uint64_t tolerance_us = settings->tolerance_us == 0 ? 1000000 : settings->tolerance_us;
    int result = CLI_OK;

    for (uint64_t seed = first; !stop_asked() && result != CLI_USAGE; seed++) {
        result = cli_worse(result, cli_host.programs->compare(scenario, seed, tolerance_us,
                                                              settings->limits.json));
        fflush(stdout);
        if (seed == last) {
            break;
        }
    }
    return result;
}

bool sim_run_has_outputs(const struct sim_run *settings)
{
    return settings->plot != NULL || settings->history != NULL || settings->view.path != NULL ||
           settings->keep.folder != NULL || settings->keep.stacks;
}

/* A file with one seed needs no second run for the output options. */
static bool shows_one_seed(const struct sim_run *settings, uint64_t first, uint64_t last)
{
    return settings->saved.nearby == SIM_NEARBY_ONE ||
           (first == last && !settings->seeds_given && settings->limits.save == NULL &&
            sim_run_has_outputs(settings));
}

static int play_scenario(struct sim_run *settings, const struct scenario *scenario)
{
    struct run *run = run_make(scenario);
    uint64_t first = settings->first;
    uint64_t last = settings->last;
    bool has_seeds;
    int result;

    if (run == NULL) {
        cli_error(scenario->file, "out of memory");
        return CLI_DEFECT;
    }
    has_seeds =
        settings->seeds_given || (settings->seed == 0 && cli_seeds_of(scenario, &first, &last));
    if (settings->against != NULL) {
        result = compare_seeds(settings, scenario, has_seeds ? first : settings->seed,
                               has_seeds ? last : settings->seed);
    } else if (has_seeds && !shows_one_seed(settings, first, last)) {
        result = play_seeds(settings, run, first, last);
    } else if (is_hushed(settings)) {
        result = play_hushed(settings, run, settings->seed);
    } else {
        result = play_one(settings, run, has_seeds ? first : settings->seed, &settings->sum);
    }
    run_drop(run);
    return result;
}

static int play_nearby(struct sim_run *settings, const struct scenario *scenario)
{
    struct scenario *world = confirm_nearby_world(scenario, settings->saved.first);
    const int result = world == NULL ? CLI_DEFECT : play_scenario(settings, world);

    scenario_drop(world);
    return result;
}

/* A suite of regression tests prints one line for each. */
static bool has_one_line(const struct sim_run *settings, const struct scenario *scenario)
{
    return sim_saved_is_confirmed(settings, scenario) && !settings->limits.json &&
           !sim_run_has_outputs(settings) && settings->trace <= SIM_TRACE_ROLES &&
           (settings->quiet || settings->files.count > 1);
}

/* The parser has printed its warnings. The file still runs, because it may show a violation. */
static int judge_text(const struct sim_run *settings, const struct scenario *scenario, int code)
{
    if (code != CLI_OK || !settings->limits.strict || scenario->problem_count == 0 ||
        stop_asked()) {
        return code;
    }
    cli_refuse_pass(scenario->file);
    return CLI_USAGE;
}

static int play_file(struct sim_run *settings, const struct scenario *scenario)
{
    struct sim_replay replay = {.hushed = has_one_line(settings, scenario)};
    int result = CLI_OK;

    if (settings->saved.nearby == SIM_NEARBY_ONE && settings->saved.first > 0) {
        return play_nearby(settings, scenario);
    }
    if (!sim_saved_is_confirmed(settings, scenario)) {
        result = play_scenario(settings, scenario);
        if (result == CLI_OK && scn_is_finding_of_programs(scenario) && !stop_asked()) {
            fflush(stdout);
            cli_error(
                scenario->file,
                "note: this pass confirms no fix, because the options leave out the nearby worlds");
        }
        return result;
    }
    if (settings->saved.nearby != SIM_NEARBY_RANGE) {
        struct scenario first = *scenario;

        first.finding.is_deferred = true;
        settings->replay = &replay;
        result = play_scenario(settings, &first);
        settings->replay = NULL;
    }
    return sim_saved_confirm(settings, scenario, &replay, judge_text(settings, scenario, result));
}

/* ---- folders ---- */

/* The check that the first line names as "# Must fail: CHECK."; empty if the file is no canary. */
static struct span canary_check(const struct scenario *scenario)
{
    static const char prefix[] = "must fail:";
    size_t len = sizeof(prefix) - 1;
    struct span comment = text_trim(scenario->lines[0].comment);

    if (scenario->must != NULL || scenario->lines[0].kind != SCN_BLANK || comment.len == 0) {
        return (struct span){0};
    }
    comment = text_trim(span_make(comment.at + 1, comment.len - 1));
    if (comment.len <= len || strncasecmp((const char *)comment.at, prefix, len) != 0) {
        return (struct span){0};
    }
    comment = text_trim(span_make(comment.at + len, comment.len - len));
    len = 1;
    while (len < comment.len && strchr(" \t.,:;(", comment.at[len]) == NULL) {
        len++;
    }
    return span_make(comment.at, len);
}

/* The first of the canary's own seeds that fails; if none does, the first of them. */
static uint64_t canary_seed(const struct sim_run *settings, const struct scenario *scenario)
{
    struct cli_seeds seeds = {.name = scenario->file, .limits = &settings->limits};
    struct cli_seeds_result result = {0};
    struct run *run = cli_seeds_of(scenario, &seeds.first, &seeds.last) ? run_make(scenario) : NULL;

    if (run != NULL) {
        cli_seeds_play(run, &seeds, &result);
    }
    run_drop(run);
    return result.failed > 0 ? result.first_failed : seeds.first;
}

/* Run a canary as if its first line were `must fail CHECK`. It demonstrates one particular failure,
 * so --seed and --seeds do not apply to it. */
static int play_canary(struct sim_run *settings, const struct scenario *scenario)
{
    const struct scn_line must = {.kind = SCN_MUST, .number = 1, .target = canary_check(scenario)};
    struct scenario inverted = *scenario;
    struct run *run;
    int result;

    inverted.must = &must;
    run = run_make(&inverted);
    if (run == NULL) {
        cli_error(scenario->file, "out of memory");
        return CLI_DEFECT;
    }
    settings->canary = true;
    result = play_one(settings, run, canary_seed(settings, scenario), &settings->sum);
    settings->canary = false;
    run_drop(run);
    return result;
}

/* A canary that is named by itself runs like any other file, so it should fail. */
static int judge_passed_canary(const struct sim_run *settings, const struct scenario *scenario,
                               int code)
{
    if (code != CLI_OK || stop_asked() || settings->seeds_given || settings->seed != 0 ||
        canary_check(scenario).len == 0) {
        return code;
    }
    cli_error(scenario->file, "warning: its first line says that it must fail, but it did not; "
                              "restore the failure, or remove that comment");
    return settings->limits.strict ? CLI_USAGE : code;
}

/* The exit codes of the files that have run. */
struct outcomes {
    int *codes;
    uint32_t count, failed;
};

static void print_count(const struct sim_run *settings, struct scenario *const *scenarios,
                        const struct outcomes *outcomes)
{
    uint32_t total = settings->files.count + settings->not_run;

    for (uint32_t i = 0; i < outcomes->count; i++) {
        if (outcomes->codes[i] != CLI_OK) {
            printf("failed: %s\n", scenarios[i]->file);
        }
    }
    printf("%u %s: %u passed, %u failed", total, total == 1 ? "file" : "files",
           outcomes->count - outcomes->failed, outcomes->failed);
    if (outcomes->count < settings->files.count) {
        printf(", %u not finished", settings->files.count - outcomes->count);
    }
    if (settings->not_run > 0) {
        printf(", %u not run", settings->not_run);
    }
    printf("\n");
}

static void print_summary(struct sim_run *settings, const struct outcomes *outcomes)
{
    settings->sum.files = settings->files.count + settings->not_run;
    settings->sum.files_passed = outcomes->count - outcomes->failed;
    settings->sum.files_failed = outcomes->failed;
    settings->sum.files_not_run = settings->not_run;
    cli_json_summary(stdout, &settings->sum, stop_asked());
}

/* ---- all files ---- */

/* Point out that --jobs has no seeds to distribute. */
static void note_idle_jobs(const struct sim_run *settings, struct scenario *const *scenarios)
{
    bool has_seeds = settings->seeds_given;
    uint64_t first;
    uint64_t last;

    for (uint32_t i = 0; settings->seed == 0 && i < settings->files.count; i++) {
        has_seeds = has_seeds || cli_seeds_of(scenarios[i], &first, &last) ||
                    sim_saved_is_confirmed(settings, scenarios[i]);
    }
    /* --view uses the workers for its copies, and --json has its own note. */
    if (settings->limits.jobs > 1 && !has_seeds && settings->view.path == NULL &&
        !settings->limits.json) {
        cli_error("--jobs", "note: this option has no effect, because it distributes a range of "
                            "seeds and none is run");
    }
}

/* Point out that --save and --findings have no seeds to search. */
static void note_idle_search(const struct sim_run *settings, struct scenario *const *scenarios)
{
    bool searches = false;
    uint64_t first;
    uint64_t last;

    for (uint32_t i = 0; i < settings->files.count; i++) {
        const bool has_seeds = settings->seeds_given || cli_seeds_of(scenarios[i], &first, &last);

        searches = searches || (has_seeds && can_be_searched(scenarios[i]));
    }
    if (!searches && (settings->limits.save != NULL || settings->limits.findings > 0)) {
        cli_error(settings->limits.save != NULL ? "--save" : "--findings",
                  "note: this option has no effect; it needs --seeds or a `fuzz` line, and a file "
                  "that is no saved finding and has no `must fail` line");
    }
}

/* With --live, first check that every file can run on real processes. With --check, stop there. */
static int set_stage(struct sim_run *settings, struct scenario *const *scenarios)
{
    int result = CLI_OK;

    for (uint32_t i = 0; settings->live && i < settings->files.count; i++) {
        bool can = cli_host.realnet->can_play(scenarios[i], !settings->quiet);

        result = can ? result : CLI_USAGE;
        if (settings->check && can) {
            printf("%s\n", scenarios[i]->file);
        }
    }
    if (result == CLI_OK && settings->live && !settings->check) {
        setvbuf(stdout, NULL, _IOLBF, 0); /* show the timeline while it happens */
        settings->realnet = cli_host.realnet->make();
        result = settings->realnet == NULL ? CLI_USAGE : CLI_OK;
    }
    return result;
}

static bool history_open(struct sim_run *settings)
{
    if (settings->history == NULL) {
        return true;
    }
    settings->history_file = fopen(settings->history, "w");
    if (settings->history_file == NULL) {
        cli_error(settings->history, strerror(errno));
    }
    return settings->history_file != NULL;
}

/* Defaults and rules may have changed since the file was written. After only one release, a plain
 * pass needs no remark. */
static void note_release(const struct scenario *scenario, int code)
{
    const enum release_age age = release_age_of(scenario->release);
    const bool is_finding = scenario->finding.violated.len > 0;
    const bool surprises = (code == CLI_OK) == is_finding;

    if (age == RELEASE_IS_OLDER || (age == RELEASE_IS_PREVIOUS && surprises)) {
        fflush(stdout);
        fprintf(cli_message(),
                "%s: note: release %.*s wrote this file, but it ran with the defaults and rules "
                "of " RELEASE_CURRENT "; CHANGELOG.md lists the differences\n",
                scenario->file, (int)scenario->release.len, (const char *)scenario->release.at);
    }
}

/* Run the files in order, until the last one or a signal. */
static int play_in_order(struct sim_run *settings, struct scenario *const *scenarios,
                         struct outcomes *outcomes)
{
    const struct cli_files *files = &settings->files;
    int result = CLI_OK;
    uint32_t i = 0;

    for (; i < files->count && !stop_asked() && ferror(stdout) == 0; i++) {
        bool canary = files->in_folder[i] && canary_check(scenarios[i]).len > 0;
        uint64_t start_us = cli_wall_us();
        int code;

        if (!settings->limits.json && !settings->quiet && files->count > 1 &&
            !has_one_line(settings, scenarios[i])) {
            printf("%s\n", scenarios[i]->file);
        }
        code = canary ? play_canary(settings, scenarios[i]) : play_file(settings, scenarios[i]);
        code = judge_text(settings, scenarios[i], code);
        code = canary ? code : judge_passed_canary(settings, scenarios[i], code);
        /* A guest's program reports the races of all runs with its exit status. */
        if (i + 1 == files->count && !stop_asked() && guests_end(settings->limits.strict) &&
            settings->limits.strict) {
            code = cli_worse(code, CLI_USAGE);
        }
        sim_closing_print(&settings->closing, code != CLI_OK);
        if (!stop_asked()) {
            note_release(scenarios[i], code);
        }
        result = cli_worse(result, code);
        if (code != CLI_OK || !stop_asked()) { /* an interrupted file has not passed */
            junit_case(scenarios[i]->file, code, NULL, cli_wall_us() - start_us);
            outcomes->codes[outcomes->count++] = code;
            outcomes->failed += code != CLI_OK ? 1 : 0;
        }
        fflush(stdout);
    }
    if (stop_asked() && !settings->limits.json && files->count > 1) {
        printf("interrupted in file %u of %u\n", i, files->count);
    }
    return result;
}

static int play_files(struct sim_run *settings, struct scenario *const *scenarios)
{
    struct outcomes outcomes = {.codes = calloc(settings->files.count + 1, sizeof(int))};
    bool has_folder = settings->not_run > 0;
    int result = CLI_DEFECT;

    for (uint32_t i = 0; i < settings->files.count; i++) {
        has_folder = has_folder || settings->files.in_folder[i];
    }
    if (outcomes.codes == NULL) {
        cli_error("sim run", "out of memory");
    } else {
        result = play_in_order(settings, scenarios, &outcomes);
        if (settings->limits.json && settings->against == NULL) {
            print_summary(settings, &outcomes);
        } else if (has_folder && !settings->limits.json) {
            print_count(settings, scenarios, &outcomes);
        }
    }
    free(outcomes.codes);
    return result;
}

int sim_run_files(struct sim_run *settings)
{
    struct scenario **scenarios = cli_scenarios(settings->files.paths, settings->files.count);
    int result;

    if (scenarios == NULL) {
        return CLI_USAGE;
    }
    note_idle_jobs(settings, scenarios);
    note_idle_search(settings, scenarios);
    result = sim_saved_check(settings, scenarios) && cli_options_accepted(settings->limits.strict)
                 ? set_stage(settings, scenarios)
                 : CLI_USAGE;
    if (result == CLI_OK && !settings->check && !history_open(settings)) {
        result = CLI_USAGE;
    }
    if (result != CLI_OK || settings->check) {
        cli_scenarios_drop(scenarios, settings->files.count);
        return result;
    }
    mem_heap_init(&settings->heap, UINT64_MAX);
    bytes_init(&settings->sum.findings, &settings->heap.mem);
    bytes_init(&settings->sum.fixes, &settings->heap.mem);
    bytes_init(&settings->sum.groups, &settings->heap.mem);
    result = play_files(settings, scenarios);
    if (settings->realnet != NULL) {
        cli_host.realnet->drop(settings->realnet);
    }
    bytes_drop(&settings->sum.findings);
    bytes_drop(&settings->sum.fixes);
    bytes_drop(&settings->sum.groups);
    cli_scenarios_drop(scenarios, settings->files.count);
    return result;
}
