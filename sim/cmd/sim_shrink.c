#include "base/mem.h"
#include "command/files.h"
#include "command/json.h"
#include "sim/cmd/commands.h"
#include "sim/finding/file/shrink_watch.h"
#include "sim/finding/file/shrunk.h"
#include "sim/generate/random/random.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/saved.h"
#include "sim/load/scenarios.h"
#include "sim/report/page.h"
#include "sim/search/stop.h"
#include "sim/search/workers.h"

#include <stdlib.h>
#include <string.h>

/* sim_shrink.c - `sim shrink`: finds the smallest file that still shows the violation. */

enum shrink_option {
    SHRINK_SEED,
    SHRINK_OUT,
    SHRINK_BUDGET,
    SHRINK_JOBS,
    SHRINK_VIEW,
    SHRINK_EXPLICIT,
    SHRINK_JSON
};
static const struct cli_option shrink_options_table[] = {
    [SHRINK_SEED] = {"seed", 0, "N",
                     "the failing seed (default: the first seed of the `fuzz` line that fails)"},
    [SHRINK_OUT] = {"out", 'o', "OUT",
                    "write the shrunk scenario to OUT (default: standard output)"},
    [SHRINK_BUDGET] = {"budget", 0, "TIME",
                       "limit of CPU time, such as 60s or 5m (default: 60s, or the time of 100 "
                       "runs\nif that is more)"},
    [SHRINK_JOBS] = {"jobs", 'j', "N",
                     "with --program: try so many candidates at once (default: one per core)"},
    [SHRINK_VIEW] = {"view", 0, "OUT",
                     "write an interactive page that replays the shrunk scenario (OUT.html),\n"
                     "or only its data (OUT.json)"},
    [SHRINK_EXPLICIT] = {"explicit", 0, NULL,
                         "write the seed's random faults as lines, even if the result then\n"
                         "has more lines or events than FILE"},
    [SHRINK_JSON] = {"json", 0, NULL, "print a summary as one JSON object (requires --out)"},
};

struct settings {
    const char *file, *out, *view;
    uint64_t seed, budget_us, jobs;
    bool json, may_grow;
};

static int settings_parse(const struct cli_command *command, int argc, char **argv,
                          struct settings *settings)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_HELP : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            if (settings->file != NULL) {
                cli_error(command->name, "expected one FILE");
                return CLI_USAGE;
            }
            settings->file = value;
        } else if (option == SHRINK_SEED) {
            if (!cli_number("seed", value, 0, UINT64_MAX, &settings->seed)) {
                return CLI_USAGE;
            }
        } else if (option == SHRINK_BUDGET) {
            if (!cli_time("budget", value, &settings->budget_us)) {
                return CLI_USAGE;
            }
        } else if (option == SHRINK_JOBS) {
            if (!cli_number("jobs", value, 1, WORKERS_MAX, &settings->jobs)) {
                return CLI_USAGE;
            }
        } else if (option == SHRINK_VIEW) {
            settings->view = value;
            if (!cli_view_ready(value)) {
                return CLI_USAGE;
            }
        } else if (option == SHRINK_OUT) {
            settings->out = strcmp(value, "-") == 0 ? NULL : value;
        } else if (option == SHRINK_EXPLICIT) {
            settings->may_grow = true;
        } else {
            settings->json = true;
        }
    }
    if (settings->file == NULL) {
        cli_error(command->name, "expected a FILE (see --help)");
        return CLI_USAGE;
    }
    if (settings->jobs > 1 && !cli_traits().runs_are_costly) {
        cli_error("--jobs", "note: this option has no effect without --program");
    }
    if (settings->json && settings->out == NULL) {
        cli_error("--json", "this option requires --out OUT, the file for the shrunk scenario");
        return CLI_USAGE;
    }
    return settings->out == NULL || cli_can_write(settings->out) ? CLI_OK : CLI_USAGE;
}

/* The first seed that fails (for a canary: that fails as expected). Prints the reason and returns 0
 * if there is none, or if a signal or the time limit ended the search. */
static uint64_t failing_seed(const struct scenario *scenario, uint64_t first, uint64_t last,
                             struct shrink_watch *watch)
{
    struct run *run = run_make(scenario);
    uint64_t found = 0;

    if (run == NULL) {
        cli_error(scenario->file, "out of memory");
        return 0;
    }
    for (uint64_t seed = first;; seed++) {
        struct run_options options = {.seed = seed, .stop_at_failure = true};
        struct run_report report;

        stop_play(run, &options, &report);
        if (run_is_failure(report.result) || report.inverted) {
            found = seed;
        } else if (stop_asked()) {
            fprintf(stderr, "%s: interrupted at seed %llu; no earlier seed failed\n",
                    scenario->file, (unsigned long long)seed);
        } else if (seed == last) {
            cli_error(scenario->file,
                      "no seed of the `fuzz` line fails, so there is nothing to shrink");
        } else if (!shrink_watch_has_time(watch)) {
            fprintf(cli_message(),
                    "%s: time limit reached; seeds %llu..%llu do not fail, and the others were not "
                    "run; use a larger --budget, or --seed\n",
                    scenario->file, (unsigned long long)first, (unsigned long long)seed);
        } else {
            continue;
        }
        break;
    }
    run_drop(run);
    return found;
}

/* With --explicit or with unmodified programs, the result can be longer than the original. */
static void print_line_counts(const struct shrink_report *report)
{
    if (report->lines > report->lines_before) {
        fprintf(stderr, "%u lines (up from %u, because the seed's random choices are now explicit)",
                report->lines, report->lines_before);
    } else {
        fprintf(stderr, "%u %s of %u left", report->lines, report->lines == 1 ? "line" : "lines",
                report->lines_before);
    }
}

static void print_summary(const struct settings *settings, const struct shrink_report *report,
                          uint64_t wall_us)
{
    if (settings->json) {
        struct json json = json_begin_file(stdout);

        json_put_str(&json, "file", settings->out);
        json_put_u64(&json, "lines_before", report->lines_before);
        json_put_u64(&json, "lines", report->lines);
        json_put_u64(&json, "runs", report->runs);
        json_put_u64(&json, "seed", report->seed);
        json_put_bool(&json, "needs_seed", report->needs_seed);
        json_put_bool(&json, "stopped", report->stopped);
        json_put_flag(&json, "interrupted", stop_asked());
        json_put_seconds(&json, "wall_seconds", wall_us);
        json_put_hex(&json, "fingerprint", report->fingerprint, 16);
        json_end_line(&json);
        return;
    }
    fprintf(stderr, "%s: ", settings->file);
    print_line_counts(report);
    fprintf(stderr, " after %llu %s in %llu.%llu s%s; violates %s\n",
            (unsigned long long)report->runs, report->runs == 1 ? "run" : "runs",
            (unsigned long long)(wall_us / 1000000),
            (unsigned long long)(wall_us % 1000000 / 100000),
            stop_asked()      ? " (interrupted; the result may not be minimal)"
            : report->stopped ? " (time limit reached; the result may not be minimal)"
                              : "",
            report->what);
    if (cli_traits().runs_are_costly && settings->out != NULL) {
        char buffer[2 * CLI_TESTED_BYTES];
        struct text command;

        text_init(&command, buffer, sizeof(buffer));
        saved_put_command(settings->out, &command);
        fprintf(stderr, "replay: %s\n", buffer);
    }
}

static int shrink_file(struct settings *settings, const struct scenario *scenario)
{
    struct shrink_watch watch;
    const struct random_generator *generator = random_generator_of(scenario->guest);
    struct shrink_options options = {.guards = generator == NULL ? NULL : generator->guards,
                                     .may_grow = settings->may_grow};
    struct cli_shrunk shrunk = {
        .path = settings->out, .from = settings->file, .view = settings->view};
    struct shrink_report report;
    struct mem_heap heap;
    struct bytes text;
    uint64_t first;
    uint64_t last;
    int result = CLI_OK;

    if (scenario->line_count > SCN_LINES_MAX) { /* only a recording can be this long */
        cli_error(settings->file, "sim shrink takes at most 20000 lines; remove the lines after "
                                  "the failure, or record a shorter run");
        return CLI_USAGE;
    }
    shrink_watch_begin(&watch, settings->budget_us, (uint32_t)settings->jobs, &options);
    if (settings->seed == 0 && cli_seeds_of(scenario, &first, &last)) {
        settings->seed = failing_seed(scenario, first, last, &watch);
        if (settings->seed == 0) {
            return CLI_VIOLATED;
        }
    }
    if (scenario->must != NULL) {
        fprintf(cli_message(), "%s: note: the result does not have the line `must fail`\n",
                settings->file);
    }
    options.own_workload = saved_nearby_rules(scenario).own_workload;
    shrunk.own_workload = options.own_workload;
    options.seed = settings->seed;
    shrunk.seed = settings->seed;
    watch.file = &shrunk;
    options.guests = cli_guests(&options.guest_count);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    if (shrink_scenario(scenario, &options, &text, &report) != ERR_OK) {
        cli_error(settings->file, "out of memory");
        result = CLI_DEFECT;
    }
    shrink_watch_end(&watch);
    if (result == CLI_OK && !report.fails) {
        bool undecided = report.result == RUN_UNDECIDED;

        cli_error(settings->file,
                  undecided ? report.what
                            : "the scenario does not fail, so there is nothing to shrink");
        result = undecided ? CLI_UNDECIDED : CLI_VIOLATED;
    }
    if (result == CLI_OK) {
        result = cli_shrunk_write(&shrunk, &report, bytes_span(&text)) ? CLI_OK : CLI_USAGE;
        print_summary(settings, &report, cli_wall_us() - watch.start_us);
    }
    bytes_drop(&text);
    return result;
}

static int sim_shrink_main(const struct cli_command *command, int argc, char **argv)
{
    struct settings settings = {0};
    struct scenario *scenario;
    int result = settings_parse(command, argc, argv, &settings);

    if (result != CLI_OK) {
        return result == CLI_HELP ? CLI_OK : result;
    }
    scenario = cli_scenario(settings.file, false);
    if (scenario == NULL || !cli_can_be_built(scenario) || !cli_use_programs(&scenario, 1)) {
        scenario_drop(scenario);
        return CLI_USAGE;
    }
    stop_catch();
    settings.file = scenario->file;
    result = shrink_file(&settings, scenario);
    scenario_drop(scenario);
    return stop_exit(result);
}

const struct cli_command cli_sim_shrink = {
    .name = "sim shrink",
    .usage =
        "sim shrink FILE [--seed N] [-o OUT] [--budget TIME] [--jobs N] [--explicit] [--view OUT]",
    .summary =
        "Reduces a failing scenario to a minimal one with the same violation.\n"
        "It first writes the seed's random faults as explicit lines. It then removes lines and "
        "words and\n"
        "simplifies numbers, as long as the same check fails. The result is never longer than "
        "FILE.\n"
        "Exit code: 0 the result was written, 1 the scenario does not fail, 2 invalid input.",
    .example =
        "terrarium sim shrink scenarios/guests/canary/paxos_world_forgets_promise.scn --seed 24420 "
        "-o smallest.scn",
    CLI_OPTIONS(shrink_options_table),
    .page = "docs/understand/regressions.md",
    .shared = &cli_scenario_options,
    .run = sim_shrink_main,
};
