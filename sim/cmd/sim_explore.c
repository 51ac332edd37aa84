#include "sim/source/explore/jobs.h"

#include "base/mem.h"
#include "base/quantity.h"
#include "command/files.h"
#include "sim/cmd/commands.h"
#include "sim/cmd/strict.h"
#include "sim/generate/random/random.h"
#include "sim/load/guests.h"
#include "sim/load/options.h"
#include "sim/load/scenarios.h"
#include "sim/report/junit.h"
#include "sim/report/plot_file.h"
#include "sim/search/crashes.h"
#include "sim/search/stop.h"
#include "sim/source/explore/report.h"
#include "sim/support/protocol_traits.h"

#include <string.h>

/* sim_explore.c - `sim explore`: injects every single fault, and every pair, into a scenario. */

#define DURATION_US_MAX 3600000000

enum explore_option {
    OPTION_PAIRS,
    OPTION_WINDOW,
    OPTION_GAP,
    OPTION_FAULTS,
    OPTION_FOR,
    OPTION_SEED,
    OPTION_SAVE,
    OPTION_FINDINGS,
    OPTION_KNOWN,
    OPTION_BUDGET,
    OPTION_JOBS,
    OPTION_BRUTE_FORCE,
    OPTION_PRINT,
    OPTION_JSON,
    OPTION_STRICT,
    OPTION_NO_STRICT,
    OPTION_JUNIT,
};
static const struct cli_option options_table[] = {
    [OPTION_PAIRS] = {"pairs", 0, NULL, "after the single faults, also inject every pair"},
    [OPTION_WINDOW] = {"window", 0, "A..B",
                       "inject the first fault only in this part of the run, such as\n"
                       "130ms..160ms (default: the whole run)"},
    [OPTION_GAP] = {"gap", 0, "TIME",
                    "with --pairs: inject the second fault at most TIME after the first\n"
                    "(default: at any time before all faults are healed)"},
    [OPTION_FAULTS] = {"faults", 0, "KINDS",
                       "a comma-separated list of crash, power, tear, cut, full, eio and\n"
                       "pause for servers, and break, isolate and kill for clients (default:\n"
                       "the last three for applications, else the others); also reset, which\n"
                       "breaks the connections between two servers"},
    [OPTION_FOR] = {"for", 0, "TIMES",
                    "up to four durations for each fault (default: 1ms,100ms,12s)"},
    [OPTION_SEED] = {"seed", 0, "N",
                     "random seed for network and disk behaviour (default: the first seed\n"
                     "of the `fuzz` line, or none)"},
    [OPTION_SAVE] = SAVE_OPTION("shrink the first finding of each group, and save it in DIR"),
    [OPTION_FINDINGS] = FINDINGS_OPTION("stop once N runs have failed (default: no limit)"),
    [OPTION_KNOWN] =
        KNOWN_OPTION("only count the findings whose titles contain a line of FILE, and search\n"
                     "for others (docs/reference/searches.md)"),
    [OPTION_BUDGET] = BUDGET_OPTION("time limit, such as 60s or 5m (default: none)"),
    [OPTION_JOBS] = JOBS_OPTION("number of worker processes (default: one per core)"),
    [OPTION_BRUTE_FORCE] = {"brute-force", 0, NULL,
                            "also inject the faults that are equivalent to another one, and\n"
                            "start each run from the beginning (slower)"},
    [OPTION_PRINT] = {"print", 0, NULL,
                      "only print the scenario to which the extra faults are added"},
    [OPTION_JSON] = JSON_OPTION("print the result as one JSON object"),
    [OPTION_STRICT] = STRICT_OPTION,
    [OPTION_NO_STRICT] = NO_STRICT_OPTION,
    [OPTION_JUNIT] = JUNIT_OPTION,
};

/* ---- options ---- */

/* Take the next item of a comma-separated list. `*rest` becomes NULL after the last one. */
static struct span next_item(const char **rest)
{
    size_t len = strcspn(*rest, ",");
    struct span item = text_trim(span_make(*rest, len));

    *rest = (*rest)[len] == 0 ? NULL : *rest + len + 1;
    return item;
}

static bool parse_kinds(const char *list, struct explore_options *options)
{
    options->kinds = 0;
    while (list != NULL) {
        struct span item = next_item(&list);
        uint32_t kind = 0;
        char word[64];

        while (kind < EXPLORE_KINDS && !span_is(item, explore_kind_names[kind])) {
            kind++;
        }
        if (kind == EXPLORE_KINDS) {
            snprintf(word, sizeof(word), "%.*s", (int)item.len,
                     item.len == 0 ? "" : (const char *)item.at);
            (void)cli_unknown("--faults", word, explore_kind_names);
            return false;
        }
        options->kinds |= 1u << kind;
    }
    return true;
}

static bool parse_durations(const char *value, struct explore_options *options)
{
    options->duration_count = 0;
    for (const char *list = value; list != NULL;) {
        int64_t time_us = 0;
        bool good = quantity_read_time(next_item(&list), false, &time_us) && time_us > 0 &&
                    time_us <= DURATION_US_MAX && options->duration_count < EXPLORE_DURATIONS_MAX;

        for (uint32_t i = 0; i < options->duration_count; i++) {
            good = good && options->durations_us[i] != (uint64_t)time_us;
        }
        if (!good) {
            fprintf(cli_message(),
                    "--for: expected up to four different times from 1us to 1h, such as "
                    "100ms,12s, found \"%s\"\n",
                    value);
            return false;
        }
        options->durations_us[options->duration_count++] = (uint64_t)time_us;
    }
    return true;
}

static bool parse_gap(const char *value, struct explore_options *options)
{
    int64_t time_us = 0;

    if (!quantity_read_time(span_text(value), false, &time_us)) {
        fprintf(cli_message(), "--gap: expected a time such as 20ms, found \"%s\"\n", value);
        return false;
    }
    options->gap_us = (uint64_t)time_us;
    return true;
}

static bool parse_window(const char *value, struct explore_options *options)
{
    uint64_t window_us[2];

    if (!cli_window(value, window_us)) {
        return false;
    }
    options->from_us = window_us[0];
    options->until_us = window_us[1];
    return true;
}

static bool take_option(struct explore_settings *settings, enum explore_option option,
                        const char *value)
{
    switch (option) {
    case OPTION_PAIRS:
        settings->depth = 2;
        settings->options.pairs = true;
        break;
    case OPTION_WINDOW:
        return parse_window(value, &settings->options);
    case OPTION_GAP:
        return parse_gap(value, &settings->options);
    case OPTION_FAULTS:
        return parse_kinds(value, &settings->options);
    case OPTION_FOR:
        return parse_durations(value, &settings->options);
    case OPTION_SEED:
        return cli_number("seed", value, 1, INT64_MAX, &settings->options.seed);
    case OPTION_BRUTE_FORCE:
        settings->options.every_point = true;
        break;
    case OPTION_PRINT:
        settings->print = true;
        break;
    case OPTION_SAVE:
    case OPTION_FINDINGS:
    case OPTION_KNOWN:
    case OPTION_BUDGET:
    case OPTION_JOBS:
    case OPTION_JSON:
    case OPTION_STRICT:
    case OPTION_NO_STRICT:
    case OPTION_JUNIT:
        return search_limits_take(&settings->limits, &options_table[option], value);
    }
    return true;
}

static int parse_settings(const struct cli_command *command, int argc, char **argv,
                          struct explore_settings *settings)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;
    struct text scope;
    int option;

    text_init(&scope, settings->scope, sizeof(settings->scope));
    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_HELP : CLI_USAGE;
        }
        if (option == CLI_WORD && settings->file != NULL) {
            cli_error(command->name, "expected one FILE");
            return CLI_USAGE;
        }
        if (option == CLI_WORD) {
            settings->file = value;
        } else if (!take_option(settings, (enum explore_option)option, value)) {
            return CLI_USAGE;
        } else if (option >= OPTION_WINDOW && option <= OPTION_FOR) {
            text_format(&scope, " --%s ", options_table[option].name);
            cli_shell_word(&scope, value);
        }
    }
    if (settings->file == NULL) {
        cli_error(command->name, "expected a FILE (see --help)");
    } else if (settings->depth == 1 && settings->options.gap_us != UINT64_MAX) {
        cli_error("--gap", "this option requires --pairs");
    } else if (settings->print && (settings->limits.json || settings->limits.save != NULL)) {
        cli_error("--print", "this option injects no fault, so --json and --save do not apply");
    } else {
        return CLI_OK;
    }
    return CLI_USAGE;
}

/* The defaults that depend on the file. False, after printing an error, if no fault is left. */
static bool complete_settings(struct explore_settings *settings, const struct scenario *scenario)
{
    struct explore_options *options = &settings->options;
    uint64_t last;

    if (scenario->warmup != NULL && scenario->warmup->time_us > 0) {
        cli_error(scenario->file,
                  "the search cannot place faults after a `warmup` line; replace it "
                  "with a `when` line, and use relative times below that");
        return false;
    }
    settings->file = scenario->file;
    settings->warned = scenario->problem_count > 0;
    options->known = &settings->limits.known;
    options->copies = !options->every_point && guests_can_be_copied(scenario->guest);
    if (options->seed == 0) {
        (void)cli_seeds_of(scenario, &options->seed, &last);
    }
    if (options->kinds != 0) {
        return true;
    }
    if (scenario->traits.has_applications && protocol_traits_of(scenario->guest).tests_clients) {
        options->kinds = EXPLORE_OF_CLIENTS;
        return true;
    }
    for (uint32_t kind = 0; kind < EXPLORE_BREAK; kind++) {
        settings->excepted |=
            random_is_excepted(scenario->guest, &scenario->traits, explore_kind_names[kind])
                ? 1u << kind
                : 0;
    }
    /* A power loss is also a crash, and a torn write needs a power loss. */
    settings->excepted |= (settings->excepted >> EXPLORE_CRASH & 1) << EXPLORE_POWER;
    settings->excepted |= (settings->excepted >> EXPLORE_POWER & 1) << EXPLORE_TEAR;
    options->kinds = ((1u << EXPLORE_BREAK) - 1) & ~settings->excepted;
    if (options->kinds == 0) {
        cli_error(settings->file, "the protocol's `except` lines exclude every fault that this "
                                  "command injects; select some with --faults");
    }
    return options->kinds != 0;
}

/* ---- the search ---- */

static int print_base(const struct explore *explore, const char *file)
{
    struct mem_heap heap;
    struct bytes text;
    bool good;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    explore_write(explore, NULL, 0, &text);
    good = !text.failed;
    if (good) {
        fwrite(text.at, 1, text.len, stdout);
    } else {
        cli_error(file, "out of memory");
    }
    bytes_drop(&text);
    return good ? CLI_OK : CLI_DEFECT;
}

static int explore_file(const struct explore_settings *settings, const struct scenario *scenario)
{
    struct explore_search search = {
        .settings = settings,
        .guest = scenario->guest,
        .state = search_begin("sim explore", &settings->limits, PROGRESS_ON_TERMINAL)};
    const struct explore_plan *plan;
    int result;

    crashes_catch();
    search.explore = explore_make(scenario, &settings->options);
    if (search.explore == NULL) {
        cli_error(settings->file, "out of memory");
        return CLI_DEFECT;
    }
    plan = explore_get_plan(search.explore);
    if (settings->print && plan->state == EXPLORE_READY) {
        result = print_base(search.explore, settings->file);
    } else {
        stop_catch();
        search.stages[0].tally = plan->listed;
        for (uint32_t i = 0; i < settings->depth; i++) {
            search.stages[i].units = explore_unit_count(search.explore, i + 1);
        }
        for (uint32_t i = 0; i < settings->depth && search.end == SEARCH_COMPLETE; i++) {
            explore_jobs_play(&search, i + 1);
        }
        result = explore_report(&search);
    }
    explore_drop(search.explore);
    return result;
}

static int sim_explore_main(const struct cli_command *command, int argc, char **argv)
{
    struct explore_settings settings = {.options = {.durations_us = {1000, 100000, 12000000},
                                                    .duration_count = 3,
                                                    .until_us = UINT64_MAX,
                                                    .gap_us = UINT64_MAX},
                                        .depth = 1,
                                        .limits.strict = true};
    int result = parse_settings(command, argc, argv, &settings);
    struct scenario *scenario;

    if (result != CLI_OK) {
        return result == CLI_HELP ? CLI_OK : result;
    }
    if (settings.limits.junit != NULL && !junit_begin(settings.limits.junit, command->name)) {
        return CLI_USAGE;
    }
    scenario = cli_scenario(settings.file, true);
    if (scenario == NULL || !cli_can_be_built(scenario) || !cli_use_programs(&scenario, 1) ||
        !complete_settings(&settings, scenario) ||
        (settings.limits.save != NULL && !cli_can_fill(settings.limits.save))) {
        result = CLI_USAGE;
    } else {
        result = explore_file(&settings, scenario);
    }
    scenario_drop(scenario);
    return stop_exit(junit_end(result));
}

const struct cli_command cli_sim_explore = {
    .name = "sim explore",
    .usage = "sim explore FILE [--pairs [--gap TIME]] [--window A..B] [--save DIR] [OPTIONS]",
    .summary =
        "Injects every single fault, or every pair of faults, at every event of a scenario.\n"
        "Each run then heals all faults. No check may be violated, and the cluster must recover.\n"
        "The file's `always` and `never` lines stay in force. Its deadlines and outcomes are not\n"
        "tested in these runs, since a fault may delay or prevent them.\n"
        "Exit code: 0 holds, 1 violated, 2 invalid input or the file fails by itself,\n"
        "3 incomplete or nothing was tested, 5 undecided, 70 the search itself failed.",
    .example = "terrarium sim explore scenarios/failover/before_propose.scn --save findings",
    CLI_OPTIONS(options_table),
    .page = "docs/reference/searches.md",
    .shared = &cli_scenario_options,
    .run = sim_explore_main,
};
