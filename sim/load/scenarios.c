#include "sim/load/scenarios.h"
#include "base/mem.h"
#include "base/strings.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/finding/fields.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/saved.h"
#include "sim/load/shipped.h"
#include "sim/runner/runner.h"
#include "sim/scenario/verbs.h"

#include <stdlib.h>
#include <string.h>

/* scenarios.c - loads scenario files by name for the `sim` subcommands, and reports their
 * errors. */

/* If at least this many lines, and most of the file, are invalid, it is not a scenario file. One
 * message is then more useful than one per line. */
#define FOREIGN_LINES 5u

static bool is_foreign(const struct scenario *scenario)
{
    uint32_t wrong = 0;
    uint32_t lines = 0;
    uint32_t first = 0;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        lines += line->kind == SCN_BLANK ? 0 : 1;
        if (line->kind == SCN_WRONG) {
            first = wrong++ == 0 ? line->number : first;
        }
    }
    if (wrong < FOREIGN_LINES || wrong * 2 <= lines) {
        return false;
    }
    fprintf(cli_message(),
            "%s: not a scenario file: %u of its %u lines are invalid, starting with line %u\n",
            scenario->file, wrong, lines, first);
    return true;
}

bool cli_refuse_programs_file(const char *path)
{
    const bool refused = span_has_suffix(span_text(path), ".programs");

    if (refused) {
        cli_error(path, "this file has the commands of programs, and is no scenario; put "
                        "--programs before it, and also name a scenario, such as search.scn");
    }
    return refused;
}

static void print_problems(const struct scenario *scenario, bool warnings)
{
    struct mem_heap heap;
    struct bytes out;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    for (uint32_t i = 0; i < scenario->problem_count; i++) {
        if (warnings || !scenario->problems[i].warning) {
            bytes_str(&out, cli_program.name);
            bytes_raw(&out, ": ", 2);
            scenario_print_problem(scenario, &scenario->problems[i], &out);
        }
    }
    if (out.len > 0) {
        fwrite(out.at, 1, out.len, stderr);
    }
    if (scenario->problem_count == SCN_PROBLEMS_MAX) {
        fprintf(cli_message(), "%s: only the first %u problems are shown; there may be more\n",
                scenario->file, SCN_PROBLEMS_MAX);
    }
    bytes_drop(&out);
}

/* Does the file have only comments and blank lines? Then it is empty, or the wrong file. */
static bool is_empty(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].kind != SCN_BLANK && scenario->lines[i].kind != SCN_RELEASE) {
            return false;
        }
    }
    return true;
}

/* `meant` is the same file as read for the protocol of --guest, with its errors. */
static void warn_other_protocol(struct scenario *scenario, const struct scenario *meant)
{
    const struct scn_problem *error = meant->problems;
    struct scn_problem *warning;
    struct text text;

    while (error->warning && error + 1 < meant->problems + meant->problem_count) {
        error++;
    }
    scenario->problem_count -= scenario->problem_count == SCN_PROBLEMS_MAX ? 1 : 0;
    warning = &scenario->problems[scenario->problem_count++];
    *warning = (struct scn_problem){.line = error->line, .column = error->column, .warning = true};
    text_init(&text, warning->text, sizeof(warning->text));
    text_format(&text,
                "the file runs as %s, because this line is not valid for %s; begin it with "
                "`cluster %s` to see the error, or with `cluster %s` to confirm",
                scenario->guest->name, meant->guest->name, meant->guest->name,
                scenario->guest->name);
}

/* As scenario_parse. A file that names no protocol is meant for one that --guest has given. It gets
 * the errors of that protocol, or a warning if it is valid for another. */
static enum err parse_as_meant(const char *path, struct span text, struct scenario **scenario)
{
    uint32_t count;
    const struct guest *const *guests = cli_guests(&count);
    uint32_t given = guests_given_count();
    enum err err =
        scenario_parse_in(&(struct scn_setting){guests, given > 0 ? given : count, cli_traits()},
                          path, text, scenario);
    struct scenario *other = NULL;
    bool named;

    if (err != ERR_FORMAT || given == 0) {
        return err;
    }
    named = scenario_names_guest(*scenario);
    err = cli_parse_scenario(path, text, &other);
    if (err == ERR_FORMAT && !named) {
        scenario_drop(other);
        return err;
    }
    if (err == ERR_OK && !named) {
        warn_other_protocol(other, *scenario);
    }
    scenario_drop(*scenario);
    *scenario = other;
    return err;
}

static struct {
    const char *name;
    struct span text;
} supplied;

void cli_scenario_supply(const char *name, struct span text)
{
    supplied.name = name;
    supplied.text = text;
}

/* Replace the scenario if it names other files. `err` is the result of its parsing. */
static bool expand(const char *path, struct scenario **scenario, enum err *err)
{
    struct mem_heap heap;
    struct bytes text;
    bool good;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    good = cli_host.expand(*scenario, &text) && !text.failed;
    if (good && text.len > 0) {
        scenario_drop(*scenario);
        *scenario = NULL;
        *err = parse_as_meant(path, bytes_span(&text), scenario);
    }
    bytes_drop(&text);
    return good;
}

static struct scenario *load(const char *typed, bool warnings, bool expands)
{
    char path[PATH_MAX];
    struct scenario *scenario = NULL;
    struct cli_text text = {0};
    bool is_supplied = supplied.name != NULL && strcmp(typed, supplied.name) == 0;
    uint32_t count;
    enum err err;

    (void)cli_guests(&count);
    if (count == 0) {
        cli_error(typed, "this program has no built-in protocol; load one with --guest");
        return NULL;
    }
    if (is_supplied) {
        snprintf(path, sizeof(path), "%s", typed);
    } else if (!shipped_find(typed, path) || !cli_read_text(path, &text)) {
        return NULL;
    }
    err =
        parse_as_meant(path, is_supplied ? supplied.text : span_make(text.at, text.len), &scenario);
    free(text.at);
    if (scenario != NULL && expands && !expand(path, &scenario, &err)) {
        scenario_drop(scenario);
        return NULL;
    }
    if (scenario == NULL) {
        cli_error(path, err_text(err));
        return NULL;
    }
    scenario->file = (const char *)bump_copy(&scenario->bump, span_text(path)).at;
    if (scenario->file == NULL) {
        scenario->file = typed;
    }
    if (err == ERR_OK || (!cli_refuse_programs_file(path) && !is_foreign(scenario))) {
        print_problems(scenario, warnings);
    }
    if (err == ERR_OK && is_empty(scenario)) {
        cli_error(path, scenario->release.len == 0
                            ? "the scenario is empty: it has only comments and blank lines"
                            : "the scenario is empty: it has only a `release` line");
        err = ERR_MISSING;
    }
    if (err != ERR_OK) {
        scenario_drop(scenario);
        return NULL;
    }
    scenario->finding = fields_read_finding(scenario);
    return scenario;
}

struct scenario *cli_scenario(const char *typed, bool warnings)
{
    return load(typed, warnings, cli_host.expand != NULL);
}

struct scenario *cli_scenario_as_written(const char *typed)
{
    return load(typed, false, false);
}

struct scenario *cli_base_scenario(const char *typed)
{
    struct scenario *scenario = cli_scenario(typed, false);
    uint32_t kept = 0;

    if (scenario == NULL) {
        return NULL;
    }
    for (uint32_t i = 0; i < scenario->problem_count; i++) {
        uint32_t line = scenario->problems[i].line;

        if (line == 0 || line > scenario->line_count || !scenario->lines[line - 1].lost) {
            scenario->problems[kept++] = scenario->problems[i];
        }
    }
    scenario->problem_count = kept;
    print_problems(scenario, true);
    return scenario;
}

bool cli_can_be_built(const struct scenario *scenario)
{
    struct scn_problem problem;
    struct run *run;
    bool good;

    if (!saved_needs_are_met(scenario)) {
        return false;
    }
    run = run_make(scenario);
    good = run == NULL || run_builds(run, &problem);
    run_drop(run);
    if (!good) {
        fprintf(cli_message(), "%s:%u:%u: %s\n", scenario->file, problem.line, problem.column,
                problem.text);
    }
    return good && (cli_host.programs == NULL || cli_host.programs->can_play(scenario));
}

bool cli_use_programs(struct scenario *const *scenarios, uint32_t count)
{
    return cli_host.programs == NULL || count == 0 ||
           cli_host.programs->are_used(&(struct cli_use){.scenarios = scenarios, .count = count});
}

struct scenario **cli_scenarios(char **paths, uint32_t count)
{
    struct scenario **scenarios = calloc(count + 1, sizeof(struct scenario *));
    bool good = scenarios != NULL;

    for (uint32_t i = 0; scenarios != NULL && i < count; i++) {
        scenarios[i] = cli_scenario(paths[i], true);
        good = scenarios[i] != NULL && cli_can_be_built(scenarios[i]) && good;
    }
    if (!good || !cli_use_programs(scenarios, count)) {
        cli_scenarios_drop(scenarios, count);
        return NULL;
    }
    return scenarios;
}

void cli_scenarios_drop(struct scenario **scenarios, uint32_t count)
{
    for (uint32_t i = 0; scenarios != NULL && i < count; i++) {
        scenario_drop(scenarios[i]);
    }
    free(scenarios);
}

bool cli_scenario_may_be_longer(struct span start)
{
    return start.len < SCN_RECORDING_MAX && scn_is_recording(start);
}

bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last)
{
    const struct scn_arg *seeds;

    if (scenario->fuzz == NULL) {
        return false;
    }
    seeds = &scenario->fuzz->args[SCN_FUZZ_SEEDS];
    if (!seeds->given || seeds->number < 1) {
        return false;
    }
    *first = (uint64_t)seeds->number;
    *last = (uint64_t)seeds->number_high;
    return true;
}
