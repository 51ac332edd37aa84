#include "sim/cmd/sim_run.h"

#include "command/files.h"
#include "command/gnuplot.h"
#include "sim/cmd/commands.h"
#include "sim/cmd/sim_check_service.h"
#include "sim/cmd/strict.h"
#include "sim/finding/likely/likely.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/report/junit.h"
#include "sim/report/plot_file.h"
#include "sim/search/stop.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* sim_run_options.c - the command line and the help of `sim run`. */

enum run_option {
    RUN_SEED,
    RUN_SEEDS,
    RUN_NEARBY,
    RUN_KNOWN,
    RUN_FINDINGS,
    RUN_BUDGET,
    RUN_SAVE,
    RUN_JOBS,
    RUN_TRACE,
    RUN_PLOT,
    RUN_WINDOW,
    RUN_VIEW,
    RUN_MODULE,
    RUN_COPIES,
    RUN_HISTORY,
    RUN_JSON,
    RUN_QUIET,
    RUN_STRICT,
    RUN_NO_STRICT,
    RUN_LIVE,
    RUN_KEEP,
    RUN_CORE,
    RUN_STACKS,
    RUN_AGAINST,
    RUN_TOLERANCE,
    RUN_JUNIT
};
static const struct cli_option run_options[] = {
    [RUN_SEED] = {"seed", 0, "N", "random seed for delays and for the faults of a `fuzz` line"},
    [RUN_SEEDS] = {"seeds", 0, "A..B",
                   "run a range of seeds; stop at the first failure and show that run"},
    [RUN_NEARBY] = {"nearby", 0, "N|A..B",
                    "of a saved finding of programs, run only these nearby worlds, or with 0\n"
                    "only the file itself (docs/understand/regressions.md)"},
    [RUN_KNOWN] =
        KNOWN_OPTION("only count the findings that FILE lists, as for `sim fuzz`, in a range of\n"
                     "seeds and in the worlds that follow a saved finding"),
    [RUN_FINDINGS] = FINDINGS_OPTION("stop a range of seeds after N failures (default: 1)"),
    [RUN_BUDGET] =
        BUDGET_OPTION("time limit for the seeds of each file, such as 60s or 5m (default: none)"),
    [RUN_SAVE] = SAVE_OPTION("shrink the first failed seed of each group, and save it in DIR\n"
                             "(docs/reference/searches.md)"),
    [RUN_JOBS] = JOBS_OPTION("distribute the seeds or the nearby worlds over N worker processes"),
    [RUN_TRACE] = {"trace", 0, "none|roles|messages|full",
                   "level of detail in the timeline (default: roles)"},
    [RUN_PLOT] = {"plot", 0, "OUT",
                  "draw a space-time diagram to OUT.svg or OUT.png (requires gnuplot)"},
    [RUN_WINDOW] = {"window", 0, "FROM..TO",
                    "with --plot: draw only this time range, such as 130ms..160ms;\n"
                    "message arrows then slant to show their transit time"},
    [RUN_VIEW] = {"view", 0, "OUT",
                  "write an interactive page that replays the run (OUT.html),\n"
                  "or only its data (OUT.json)"},
    [RUN_MODULE] = {"simulator", 0, "FILE",
                    "with --view: WebAssembly module with which the page runs edited scenarios"},
    [RUN_COPIES] =
        {"copies", 0, "N",
         "with --view: estimate when a violation became likely, by continuing N copies\n"
         "of the run from up to 50 points in time (default: as many as fit in a few seconds)"},
    [RUN_HISTORY] = {"history", 0, "OUT",
                     "record the clients' operations for `sim check`, or for Jepsen (OUT.edn)"},
    [RUN_JSON] = JSON_OPTION("print one JSON object per run, then a JSON summary"),
    [RUN_QUIET] = {"quiet", 'q', NULL, "print only the summary lines"},
    [RUN_STRICT] = STRICT_OPTION,
    [RUN_NO_STRICT] = NO_STRICT_OPTION,
    [RUN_LIVE] = {"live", 0, NULL,
                  "run in real time on real processes, networks and files;\n"
                  "with --check and no command, only report which files can run so"},
    [RUN_KEEP] = {"keep", 0, "DIR",
                  "write the complete output and the files of each program, the history and\n"
                  "the final znodes into the folder DIR, which is new or from an earlier --keep"},
    [RUN_CORE] = {"core", 0, "WHEN",
                  "with --keep: write the programs as core files for gdb, at a simulated time\n"
                  "such as 1500ms, or at the `failure`, and whenever one crashes"},
    [RUN_STACKS] = {"stacks", 0, NULL,
                    "print where the threads of each program are at the end of the run"},
    [RUN_AGAINST] = {"against", 0, "SERVERS",
                     "also run with these servers, such as apache or apache:DIR, and report each\n"
                     "request or event that failed or came later without them"},
    [RUN_TOLERANCE] = {"tolerance", 0, "TIME", "with --against: the delay to ignore (default: 1s)"},
    [RUN_JUNIT] = JUNIT_OPTION,
};

static int level_parse(const char *word, enum sim_trace *trace)
{
    static const char *const levels[] = {"none", "roles", "messages", "full", NULL};

    for (int i = 0; levels[i] != NULL; i++) {
        if (strcmp(word, levels[i]) == 0) {
            *trace = (enum sim_trace)i;
            return CLI_OK;
        }
    }
    return cli_unknown("--trace", word, levels);
}

static bool copies_parse(const char *value, struct cli_page *page)
{
    uint64_t copies;

    if (!cli_number("copies", value, 0, LIKELY_COPIES_MAX, &copies)) {
        return false;
    }
    page->copies = (uint32_t)copies;
    page->alone = copies == 0;
    return true;
}

static int option_set(struct sim_run *settings, int option, const char *value)
{
    switch ((enum run_option)option) {
    case RUN_SEED:
        return cli_number("seed", value, 1, UINT64_MAX, &settings->seed) ? CLI_OK : CLI_USAGE;
    case RUN_SEEDS:
        settings->seeds_given = true;
        if (!cli_range("seeds", value, &settings->first, &settings->last)) {
            return CLI_USAGE;
        }
        cli_seeds_warn_if_single(value);
        return CLI_OK;
    case RUN_NEARBY:
        return sim_saved_parse_nearby(value, &settings->saved) ? CLI_OK : CLI_USAGE;
    case RUN_TRACE:
        return level_parse(value, &settings->trace);
    case RUN_PLOT:
        settings->plot = value;
        return cli_plot_name(value) ? CLI_OK : CLI_USAGE;
    case RUN_WINDOW:
        return cli_window(value, settings->window_us) ? CLI_OK : CLI_USAGE;
    case RUN_VIEW:
        settings->view.path = value;
        return cli_view_ready(value) ? CLI_OK : CLI_USAGE;
    case RUN_MODULE:
        settings->view.module = value;
        return cli_view_module(value) ? CLI_OK : CLI_USAGE;
    case RUN_COPIES:
        return copies_parse(value, &settings->view) ? CLI_OK : CLI_USAGE;
    case RUN_HISTORY:
        settings->history = value;
        return CLI_OK;
    case RUN_QUIET:
        settings->quiet = true;
        return CLI_OK;
    case RUN_LIVE:
        settings->live = true;
        return CLI_OK;
    case RUN_KEEP:
        settings->keep.folder = value;
        return CLI_OK;
    case RUN_CORE:
        return sim_keep_parse_core(value, &settings->keep) ? CLI_OK : CLI_USAGE;
    case RUN_STACKS:
        settings->keep.stacks = true;
        return CLI_OK;
    case RUN_AGAINST:
        settings->against = value;
        return CLI_OK;
    case RUN_TOLERANCE:
        return cli_time("tolerance", value, &settings->tolerance_us) ? CLI_OK : CLI_USAGE;
    case RUN_KNOWN:
    case RUN_FINDINGS:
    case RUN_BUDGET:
    case RUN_SAVE:
    case RUN_JOBS:
    case RUN_JSON:
    case RUN_STRICT:
    case RUN_NO_STRICT:
    case RUN_JUNIT:
        return search_limits_take(&settings->limits, &run_options[option], value) ? CLI_OK
                                                                                  : CLI_USAGE;
    }
    return CLI_USAGE;
}

static int usage(const struct cli_command *command, const char *why)
{
    cli_error(command->name, why);
    return CLI_USAGE;
}

/* CLI_OK to continue; CLI_HELP when help was printed. */
static bool outputs_are_ready(const struct sim_run *settings)
{
    return (settings->plot == NULL || cli_plot_ready(settings->plot)) &&
           (settings->history == NULL || cli_can_write(settings->history)) &&
           (settings->limits.save == NULL || cli_can_fill(settings->limits.save)) &&
           sim_keep_ready(&settings->keep) &&
           (settings->limits.junit == NULL || junit_begin(settings->limits.junit, "sim run"));
}

static bool has_search_options(const struct search_limits *limits)
{
    return limits->save != NULL || limits->findings > 0 || limits->budget_us > 0;
}

/* Returns why the options that choose the runs do not fit together, or NULL. */
static const char *seeds_problem(const struct sim_run *settings)
{
    if (settings->seed != 0 && settings->seeds_given) {
        return "--seed and --seeds cannot be combined";
    }
    if (settings->saved.nearby != SIM_NEARBY_PLANNED &&
        (settings->seed != 0 || settings->seeds_given)) {
        return "--nearby cannot be combined with --seed or --seeds, because each nearby world has "
               "its own seed";
    }
    if (has_search_options(&settings->limits) &&
        (settings->seed != 0 || settings->live || settings->against != NULL)) {
        return "--save, --findings and --budget search a range of seeds; specify --seeds A..B, and "
               "no --seed, --live or --against";
    }
    if (settings->saved.nearby == SIM_NEARBY_RANGE &&
        (sim_run_has_outputs(settings) || settings->against != NULL)) {
        return "these options look at a single run; specify one nearby world, as in --nearby 3";
    }
    return NULL;
}

/* --live and --against replace the servers. Returns why they cannot, or NULL. */
static const char *servers_problem(const struct sim_run *settings)
{
    if (settings->live &&
        (settings->seed != 0 || settings->seeds_given || settings->limits.jobs != 0)) {
        return "--live cannot be combined with --seed, --seeds or --jobs, because real processes "
               "do not use a seed";
    }
    if (settings->live && cli_host.realnet == NULL) {
        return "--live is available only in the terrarium program";
    }
    if (settings->live && (cli_traits().has_commands || settings->against != NULL)) {
        return "--live cannot be combined with --program or --against, which are simulated";
    }
    if (settings->keep.folder != NULL && (settings->live || settings->against != NULL ||
                                          settings->files.count > 1 || settings->seeds_given)) {
        return "--keep keeps a single simulated run; specify one FILE, and no --seeds, --live or "
               "--against";
    }
    if (settings->keep.stacks && (settings->against != NULL || settings->seeds_given)) {
        return "--stacks shows a single run; specify --seed, and no --seeds or --against";
    }
    if (settings->against == NULL) {
        return settings->tolerance_us != 0 ? "--tolerance requires --against" : NULL;
    }
    if (settings->plot != NULL || settings->view.path != NULL || settings->history != NULL) {
        return "--against makes two runs, so it cannot be combined with --plot, --view or "
               "--history";
    }
    return cli_host.programs == NULL ? "--against is available only in the terrarium program"
                                     : NULL;
}

/* With --live, --check takes no command. Remove it from the arguments, and return their number. */
static int take_live_check(int argc, char **argv, struct sim_run *settings)
{
    bool live = false;
    int kept = 0;

    for (int i = 0; i < argc; i++) {
        live = live || strcmp(argv[i], "--live") == 0;
    }
    for (int i = 0; i < argc; i++) {
        if (live && strcmp(argv[i], "--check") == 0) {
            settings->check = true;
        } else {
            argv[kept++] = argv[i];
        }
    }
    return kept;
}

/* `words` has room for all arguments, and gets the names of the files and a final NULL. */
static int options_parse(struct cli_parse *parse, struct sim_run *settings, const char **words)
{
    const char *value;
    int result = CLI_OK;
    int option;

    while (result == CLI_OK && (option = cli_next(parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            result = option == CLI_HELP ? CLI_HELP : CLI_USAGE;
        } else if (option == CLI_WORD) {
            *words++ = value;
        } else {
            result = option_set(settings, option, value);
        }
    }
    return result;
}

/* The files come last, because the options decide whether a name may mean a bundled folder. */
static int arguments_parse(struct cli_parse *parse, struct sim_run *settings)
{
    const char **words = calloc((size_t)parse->argc + 1, sizeof(*words));
    int result = words == NULL ? usage(parse->command, "out of memory")
                               : options_parse(parse, settings, words);

    for (uint32_t i = 0; result == CLI_OK && words[i] != NULL; i++) {
        result = cli_files_add(&settings->files, words[i]) ? CLI_OK : CLI_USAGE;
    }
    free(words);
    return result;
}

static int settings_parse(const struct cli_command *command, int argc, char **argv,
                          struct sim_run *settings)
{
    struct cli_parse parse = {
        .command = command, .argc = take_live_check(argc, argv, settings), .argv = argv};
    const int result = arguments_parse(&parse, settings);

    if (result != CLI_OK) {
        return result;
    }
    if (settings->files.count == 0) {
        return usage(command,
                     cli_program.own
                         ? "expected at least one FILE (see --help)"
                         : "expected at least one FILE, such as failover/after_quorum_logged; "
                           "`terrarium sim list` lists the bundled scenarios (see also --help)");
    }
    if (seeds_problem(settings) != NULL) {
        return usage(command, seeds_problem(settings));
    }
    if (servers_problem(settings) != NULL) {
        return usage(command, servers_problem(settings));
    }
    if (settings->against != NULL && !cli_host.programs->take_rival(settings->against)) {
        return CLI_USAGE;
    }
    if (settings->plot != NULL && (settings->files.count > 1 || settings->seeds_given)) {
        return usage(command, "--plot draws a single run; specify one FILE and no --seeds");
    }
    if (settings->view.path == NULL && settings->view.module != NULL) {
        return usage(command, "--simulator requires --view");
    }
    if (settings->view.path == NULL && (settings->view.copies > 0 || settings->view.alone)) {
        return usage(command, "--copies requires --view");
    }
    settings->view.jobs = settings->limits.jobs;
    settings->view.alone = settings->view.alone || settings->live;
    if (settings->view.path != NULL && settings->files.count > 1) {
        return usage(command, "--view shows a single run; specify one FILE");
    }
    if (settings->window_us[1] != 0 && settings->plot == NULL) {
        return usage(command, "--window requires --plot");
    }
    if (settings->history != NULL && (settings->files.count > 1 || settings->seeds_given)) {
        return usage(command, "--history records a single run; specify one FILE and no --seeds");
    }
    return outputs_are_ready(settings) ? CLI_OK : CLI_USAGE;
}

/* False if any write has failed; fclose reports only the last one. */
static bool history_close(FILE *file)
{
    bool good = ferror(file) == 0;

    errno = EIO;
    return fclose(file) == 0 && good;
}

/* These options cast no doubt on the result. */
static void note_idle_options(const struct sim_run *settings)
{
    if (settings->limits.json && settings->limits.jobs > 1 && settings->view.path == NULL) {
        cli_error("--jobs",
                  "note: this option has no effect with --json, which runs one seed at a time");
    }
    if (settings->limits.json && settings->trace > SIM_TRACE_ROLES) {
        cli_error("--trace",
                  "note: this option has no effect with --json, which prints no timeline");
    }
    if (settings->live && settings->view.copies > 0) {
        cli_error("--copies", "note: this option has no effect with --live, because a real run "
                              "cannot be copied");
    }
}

static int sim_run_main(const struct cli_command *command, int argc, char **argv)
{
    struct sim_run settings = {.trace = SIM_TRACE_ROLES, .limits.strict = true};
    int result = settings_parse(command, argc, argv, &settings);

    if (result == CLI_OK) {
        note_idle_options(&settings);
    }
    settings.sabotage = getenv("TERRARIUM_SABOTAGE");
    if (result == CLI_OK && settings.sabotage != NULL) {
        cli_error("TERRARIUM_SABOTAGE", "a fault or a check is turned off, to test the simulator");
    }
    if (result == CLI_OK) {
        stop_catch();
        settings.not_run = cli_files_keep_runnable(&settings.files);
        result = settings.files.count == 0 ? CLI_USAGE : sim_run_files(&settings);
        result = cli_worse(result, settings.not_run > 0 ? CLI_USAGE : CLI_OK);
    }
    if (settings.history_file != NULL && !history_close(settings.history_file)) {
        cli_error(settings.history, strerror(errno));
        result = cli_worse(result, CLI_USAGE);
    } else if (settings.history_file != NULL && !cli_history_finish(settings.history)) {
        result = cli_worse(result, CLI_USAGE);
    }
    cli_files_drop(&settings.files);
    if (result == CLI_HELP) {
        return CLI_OK;
    }
    return stop_exit(junit_end(result));
}

const struct cli_command cli_sim_run = {
    .name = "sim run",
    .usage = "sim run FILE|FOLDER... [options]",
    .summary =
        "Runs scenario files in the simulator and checks their expectations.\n"
        "For each file it prints a timeline, a verdict for each expectation, and a summary "
        "line with the\n"
        "name, verdict, seed, simulated time, number of events, wall-clock time and "
        "fingerprint (a hash of\n"
        "the run). A file with a `fuzz` line runs with that line's seeds, unless --seed or "
        "--seeds is given.\n"
        "A FOLDER stands for all *.scn files below it. Among those, a file whose first line is\n"
        "`# Must fail: CHECK.` passes only if that check fails. A count of the files ends the "
        "output.\n"
        "If a saved finding passes, its reported world and nearby worlds test whether the bug is "
        "fixed.\n"
        "Exit code: 0 all checks and expectations hold, 1 one is violated, 2 invalid input or a "
        "warning,\n"
        "3 no progress (an awaited condition never became true), 5 a check is undecided,\n"
        "70 an assertion failed.",
    .brief = "usage: terrarium sim run FILE... --programs FILE         your own servers\n"
             "       terrarium sim run FILE... --program app=COMMAND   a ZooKeeper client\n"
             "       terrarium sim run FILE... --guest PROTOCOL        a protocol library\n"
             "       terrarium sim run FILE...                         ZooKeeper itself\n"
             "\n"
             "Runs scenario files or a folder, and says whether a saved finding is fixed.\n"
             "Exit code: 0 a pass, 1 a violation, 2 an error or warning, 3 or 5 no verdict.\n"
             "\n"
             "options:\n"
             "  --seed N          vary the timing, and the faults of a `fuzz` line\n"
             "  --seeds A..B      run these seeds, and show the first that fails\n"
             "  --save DIR        shrink that seed to a scenario file in DIR\n"
             "  --trace LEVEL     none, roles (the default), messages (with logs) or full\n"
             "  --keep DIR        save the output and the files of each program in DIR\n"
             "  --view OUT.html   write a page for stepping through the run\n"
             "  --plot OUT.svg    draw a space-time diagram\n"
             "  --no-strict       for exploring: pass despite warnings\n"
             "  -q, --quiet       print only the summary lines\n"
             "  --json            print JSON for scripts\n",
    .example = "terrarium sim run scenarios/failover/five_lose_two.scn --plot run.svg",
    CLI_OPTIONS(run_options),
    .page = "docs/reference/scenario-language.md",
    .shared = &cli_scenario_options,
    .zookeeper_only = 1ull << RUN_NEARBY | 1ull << RUN_LIVE | 1ull << RUN_CORE |
                      1ull << RUN_STACKS | 1ull << RUN_AGAINST | 1ull << RUN_TOLERANCE,
    .run = sim_run_main,
};
