#include "sim/cmd/sim_fuzz_options.h"

#include "command/files.h"
#include "sim/cmd/commands.h"
#include "sim/cmd/strict.h"
#include "sim/layers/layers.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/scenarios.h"
#include "sim/programs/programs.h"
#include "sim/report/junit.h"
#include "sim/search/limits.h"
#include "sim/search/stop.h"
#include "sim/source/fuzz/random_search.h"
#include "sim/source/random/calibrate.h"
#include "sim/source/random/calm_order.h"
#include "sim/source/random/summary/html.h"
#include "sim/source/random/text.h"
#include "sim/support/protocol_traits.h"

#include <stdlib.h>
#include <string.h>

#define TABLE_WORLDS 300u
#define USE_SAMPLE   20u /* worlds that together have every name of a process */
#define LAST_SEED    (UINT64_MAX / 2)

enum fuzz_option {
    FUZZ_PROFILE,
    FUZZ_OMIT,
    FUZZ_ONLY,
    FUZZ_AVOID,
    FUZZ_SERVERS,
    FUZZ_FAULTY,
    FUZZ_ENUMERATE,
    FUZZ_WITH,
    FUZZ_SEEDS,
    FUZZ_SHARD,
    FUZZ_FINDINGS,
    FUZZ_KNOWN,
    FUZZ_PLAIN,
    FUZZ_BUDGET,
    FUZZ_JOBS,
    FUZZ_SAVE,
    FUZZ_VIEW,
    FUZZ_TABLE,
    FUZZ_REPORT,
    FUZZ_PRINT,
    FUZZ_TIMELINE,
    FUZZ_STACKS,
    FUZZ_PROBES,
    FUZZ_JSON,
    FUZZ_QUIET,
    FUZZ_STRICT,
    FUZZ_NO_STRICT,
    FUZZ_MERGE,
    FUZZ_JUNIT
};
static const struct cli_option fuzz_options[] = {
    [FUZZ_PROFILE] = {"profile", 0, "P",
                      "the faults to inject: one of the profiles below (default: all, or\n"
                      "byzantine for a protocol that claims to tolerate Byzantine nodes)"},
    [FUZZ_OMIT] = {"omit", 0, "KINDS",
                   "kinds of faults not to inject, such as crash,cut; the profiles list them;\n"
                   "a verb with a kind of its own, such as delay, stands for that kind"},
    [FUZZ_ONLY] = {"only", 0, "KIND",
                   "omit every Byzantine behaviour but this one, or all with `none`;\n"
                   "exact-timers and exact-nearby-1 to -3 repeat a world without timer-slack="},
    [FUZZ_AVOID] = {"avoid", 0, "PAIR",
                    "with programs: do not inject this fault at this event, such as\n"
                    "'eio reads \"log\"'; --probes lists the pairs (repeatable)"},
    [FUZZ_SERVERS] = {"servers", 0, "N",
                      "number of voting servers (default: 1, 3 or 5, chosen at random)"},
    [FUZZ_FAULTY] = {"faulty", 0, "N",
                     "number of Byzantine servers in a world that has any (default: from 1 to\n"
                     "the number that the protocol tolerates)"},
    [FUZZ_ENUMERATE] = {"enumerate", 0, "A..B",
                        "run every schedule of twins and partitions for these rounds, such as\n"
                        "0..2, instead of random faults; the seeds number the schedules"},
    [FUZZ_WITH] = {"with", 0, "WORDS",
                   "options to add to the `cluster` line of every world, written as\n"
                   "\"name=value name=value\"; they are listed below"},
    [FUZZ_SEEDS] =
        {"seeds", 0, "A..B",
         "range of seeds to run; A.. runs until the time budget is used up (default: 1..)"},
    [FUZZ_SHARD] = {"shard", 0, "I/N",
                    "split the seed range into N equal parts and run part I, counted from 0"},
    [FUZZ_FINDINGS] = FINDINGS_OPTION("stop after N findings"),
    [FUZZ_KNOWN] =
        KNOWN_OPTION("only count the findings whose titles contain a line of FILE, and search\n"
                     "for others (docs/understand/findings.md)"),
    [FUZZ_PLAIN] = {"plain", 0, NULL,
                    "skip the extra runs that determine which faults a finding needs"},
    [FUZZ_BUDGET] =
        BUDGET_OPTION("time limit, such as 60s, 5m or 8h (default: 60s, or none with --seeds)"),
    [FUZZ_JOBS] = JOBS_OPTION("number of worker processes (default: one per core)"),
    [FUZZ_SAVE] =
        SAVE_OPTION("shrink the first finding of each group, and save it in DIR with its whole\n"
                    "world; no existing file is replaced (docs/understand/regressions.md)"),
    [FUZZ_VIEW] = {"view", 0, NULL,
                   "with --save: also write an interactive HTML page for each saved scenario"},
    [FUZZ_TABLE] = {"table", 0, "N",
                    "measure the table of Byzantine behaviour against outcome with extra runs\n"
                    "of the first N worlds (default: 300, or 0 with --plain or --program);\n"
                    "with this option, all losses are listed, never only a short report"},
    [FUZZ_REPORT] = {"report", 0, "OUT",
                     "write the verdict and that table as a web page (OUT.html), with a\n"
                     "scenario and its page for each cell in the folder OUT-files"},
    [FUZZ_PRINT] = {"print", 0, NULL,
                    "print the first seed's world as a scenario file, without running it"},
    [FUZZ_TIMELINE] = {"timeline", 0, NULL,
                       "run only the first seed's world, and print its timeline"},
    [FUZZ_STACKS] = {"stacks", 0, NULL,
                     "with --timeline: print where the threads of each program are at the end"},
    [FUZZ_PROBES] = {"probes", 0, NULL,
                     "report coverage and evidence: how many worlds reached each state, fault\n"
                     "and response, and how much each check judged"},
    [FUZZ_JSON] = JSON_OPTION("print one JSON object per world, then a JSON summary"),
    [FUZZ_QUIET] = {"quiet", 'q', NULL, "print only the summary"},
    [FUZZ_STRICT] = STRICT_OPTION,
    [FUZZ_NO_STRICT] = NO_STRICT_OPTION,
    [FUZZ_MERGE] = {"merge", 0, NULL,
                    "combine the --json summaries of shards in FILE...; run nothing"},
    [FUZZ_JUNIT] = JUNIT_OPTION,
};

/* A range without an end is complete when the budget is used up, like the default one. */
static bool take_seeds(struct campaign_settings *settings, const char *value)
{
    const struct span range = text_trim(span_text(value));
    char first[32];

    settings->seeds = value;
    settings->seeds_given = !span_has_suffix(range, "..");
    if (settings->seeds_given) {
        return cli_range("seeds", value, &settings->first, &settings->last);
    }
    snprintf(first, sizeof(first), "%.*s", (int)range.len - 2, (const char *)range.at);
    settings->last = LAST_SEED;
    return cli_number("seeds", first, 1, LAST_SEED, &settings->first);
}

static bool option_set(struct campaign_settings *settings, enum fuzz_option option,
                       const char *value)
{
    uint64_t number;

    switch (option) {
    case FUZZ_PROFILE:
        return campaign_profile_parse(value, &settings->ask);
    case FUZZ_OMIT:
        return campaign_kinds_parse("--omit", value, &settings->ask.omit);
    case FUZZ_ONLY:
        return campaign_only_parse(value, &settings->only);
    case FUZZ_AVOID:
        if (!avoided_add(&settings->avoided, value)) {
            fprintf(cli_message(), "--avoid: expected at most %u pairs; use --omit for more\n",
                    AVOIDED_MAX);
            return false;
        }
        return true;
    case FUZZ_TABLE:
        return cli_number("table", value, 0, UINT32_MAX, &settings->table);
    case FUZZ_REPORT:
        settings->report = value;
        return true;
    case FUZZ_SERVERS:
        if (!cli_number("servers", value, 1, 9, &number)) {
            return false;
        }
        settings->ask.servers = (uint32_t)number;
        return true;
    case FUZZ_FAULTY:
        return campaign_faulty_parse(value, &settings->ask);
    case FUZZ_ENUMERATE:
        return cli_fuzz_enumerate_parse(value, &settings->ask);
    case FUZZ_WITH:
        return campaign_with_parse(value, &settings->ask);
    case FUZZ_SEEDS:
        return take_seeds(settings, value);
    case FUZZ_SHARD:
        return campaign_shard_parse(value, &settings->shard);
    case FUZZ_FINDINGS:
    case FUZZ_KNOWN:
    case FUZZ_BUDGET:
    case FUZZ_JOBS:
    case FUZZ_SAVE:
    case FUZZ_JSON:
    case FUZZ_STRICT:
    case FUZZ_NO_STRICT:
    case FUZZ_JUNIT:
        return search_limits_take(&settings->limits, &fuzz_options[option], value);
    case FUZZ_VIEW:
    case FUZZ_PLAIN:
    case FUZZ_PRINT:
    case FUZZ_TIMELINE:
    case FUZZ_STACKS:
    case FUZZ_PROBES:
    case FUZZ_QUIET:
    case FUZZ_MERGE:
        return true; /* see flags_set */
    }
    return false;
}

#define OPTION(name) (1ull << FUZZ_##name)

static void flags_set(struct campaign_settings *settings, uint64_t given)
{
    settings->view = (given & OPTION(VIEW)) != 0;
    settings->plain = (given & OPTION(PLAIN)) != 0;
    settings->print = (given & (OPTION(PRINT) | OPTION(TIMELINE))) != 0;
    settings->timeline = (given & OPTION(TIMELINE)) != 0;
    settings->stacks = (given & OPTION(STACKS)) != 0;
    settings->probes = (given & OPTION(PROBES)) != 0;
    settings->quiet = (given & OPTION(QUIET)) != 0;
    settings->ask.strict = settings->limits.strict && settings->ask.traits.has_commands;
    settings->merge = (given & OPTION(MERGE)) != 0;
    if ((given & OPTION(TABLE)) == 0) {
        settings->table =
            (settings->plain || settings->ask.traits.runs_are_costly) && settings->report == NULL
                ? 0
                : TABLE_WORLDS;
    }
}

static void warn_ignored(uint64_t options, const char *why)
{
    for (uint32_t i = 0; i < sizeof(fuzz_options) / sizeof(fuzz_options[0]); i++) {
        if ((options >> i & 1) != 0) {
            cli_option_warn(fuzz_options[i].name, why);
        }
    }
}

/* For options whose loss casts no doubt on the result. */
static void note_ignored(uint64_t options, const char *why)
{
    for (uint32_t i = 0; i < sizeof(fuzz_options) / sizeof(fuzz_options[0]); i++) {
        if ((options >> i & 1) != 0) {
            fprintf(cli_message(), "--%s: note: %s\n", fuzz_options[i].name, why);
        }
    }
}

/* Warn about options that mean nothing for this protocol. */
static void warn_worlds(const struct campaign_settings *settings, uint64_t given)
{
    kind_set omit = settings->ask.omit;
    char buffer[200];
    struct text why;

    if (campaign_generator() == &random_any) {
        warn_ignored(given & OPTION(SERVERS),
                     "this option has no effect on this protocol; set its size with --with");
    }
    if (campaign_generator() != &random_any &&
        ((settings->ask.with != NULL && strstr(settings->ask.with, "voters=") != NULL) ||
         (settings->ask.base != NULL && settings->ask.base->cluster != NULL))) {
        warn_ignored(given & OPTION(SERVERS),
                     "voters= of --with or of the file overrides it; remove one of them");
    }
    if (campaign_generator() != &random_any && settings->byzantine && settings->ask.servers < 3) {
        warn_ignored(given & OPTION(SERVERS),
                     "a world with Byzantine servers has at least three; ask for three or more");
    }
    if (guests_have_replaced_one() && settings->ask.base == NULL) {
        cli_option_warn("guest", "this option is given twice, and only its last value is fuzzed; "
                                 "run one search for each guest");
    }
    if (omit != 0 && (campaign_kinds_possible(&settings->ask, 0) & omit) != omit) {
        note_ignored(OPTION(OMIT),
                     "one of these kinds of faults does not occur in this profile anyway");
    }
    if ((given & OPTION(PROFILE)) != 0 && strcmp(settings->profile, "quiet") != 0 &&
        campaign_kinds_possible(&settings->ask, random_omit_stronger(settings->ask.guest, omit)) ==
            0) {
        cli_option_warn(
            "profile",
            "no faults are injected, because --omit or the protocol's `except` "
            "lines exclude every fault of this profile; omit less, or choose another profile");
    }
    if (!settings->byzantine) {
        const uint64_t only = settings->only < CAMPAIGN_ONLY_EXACT ? OPTION(ONLY) : 0;

        warn_ignored(given & (OPTION(FAULTY) | only | OPTION(TABLE)),
                     "this option has no effect, because the profile has no Byzantine nodes; add "
                     "--profile byzantine");
    }
    text_init(&why, buffer, sizeof(buffer));
    if (random_template_warning(settings->ask.guest, &why)) {
        cli_option_warn("guest", buffer);
    }
}

/* An invalid world is reported when it runs. */
static bool worlds_use_programs(const struct world_options *asked)
{
    struct scenario *worlds[USE_SAMPLE];
    struct cli_use use = {.scenarios = worlds, .are_worlds = true, .base = asked->base};
    struct world_options ask = *asked;
    char note[CAMPAIGN_NOTE_BYTES];
    struct mem_heap heap;
    struct bytes text;
    bool good;

    if (!ask.traits.has_commands && programs_of(&ask.traits)->part_count == 0) {
        return true;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    /* The schedules of --enumerate all have the same processes, and there may be only a few. */
    for (ask.seed = 1; ask.seed <= (ask.rounds > 0 ? 1 : USE_SAMPLE); ask.seed++) {
        worlds[use.count] = campaign_parse(&ask, &text, note);
        use.count += worlds[use.count] != NULL ? 1 : 0;
    }
    good = use.count == 0 || cli_host.programs->are_used(&use);
    while (use.count > 0) {
        scenario_drop(worlds[--use.count]);
    }
    bytes_drop(&text);
    return good;
}

/* False if the command cannot run. */
static bool settings_check(struct campaign_settings *settings, uint64_t given)
{
    if (settings->merge) {
        note_ignored(given & ~(OPTION(MERGE) | OPTION(JSON) | OPTION(PROBES) | OPTION(QUIET) |
                               OPTION(STRICT) | OPTION(NO_STRICT) | OPTION(JUNIT)),
                     "this option has no effect with --merge, which runs nothing");
        if (settings->ask.traits.has_commands) {
            cli_error("--merge", "note: no program runs; the summaries name their own programs");
        }
        return cli_options_accepted(settings->limits.strict);
    }
    if (!campaign_is_possible() || !campaign_faulty_fits(&settings->ask) ||
        !worlds_use_programs(&settings->ask)) {
        return false;
    }
    if (settings->stacks && (!settings->timeline || !cli_traits().has_commands)) {
        cli_error("--stacks", "this option requires --timeline, and --program or --programs");
        return false;
    }
    settings->byzantine = campaign_is_byzantine(&settings->ask);
    settings->brief =
        settings->byzantine && campaign_generator()->losses != NULL &&
        (given & (OPTION(TABLE) | OPTION(REPORT) | OPTION(PROBES) | OPTION(JSON))) == 0;
    settings->table = settings->brief ? 0 : settings->table;
    if (settings->report != NULL && !settings->byzantine) {
        cli_error("--report", "this option requires Byzantine nodes; add --profile byzantine");
        return false;
    }
    if (settings->print) {
        note_ignored(given & (OPTION(FINDINGS) | OPTION(PLAIN) | OPTION(BUDGET) | OPTION(JOBS) |
                              OPTION(SAVE) | OPTION(VIEW) | OPTION(TABLE) | OPTION(REPORT) |
                              OPTION(PROBES) | OPTION(JSON) | OPTION(JUNIT) | OPTION(KNOWN)),
                     settings->timeline
                         ? "this option has no effect with --timeline"
                         : "this option has no effect with --print, which runs nothing");
    }
    if (settings->seeds != NULL && !settings->print) {
        cli_seeds_warn_if_single(settings->seeds);
    }
    warn_worlds(settings, given);
    return cli_options_accepted(settings->limits.strict) &&
           (settings->limits.save == NULL || settings->print ||
            cli_can_fill(settings->limits.save)) &&
           (settings->report == NULL || settings->print || campaign_html_ready(settings->report));
}

/* The words of some guests depend on their cluster line. */
static void choose_variant(const char *with)
{
    const struct guest *guest = campaign_guest();
    struct scenario *parsed = NULL;
    char line[CAMPAIGN_WITH_BYTES + 64];

    snprintf(line, sizeof(line), "cluster %s %s", guest->name, with == NULL ? "" : with);
    (void)scenario_parse("--with", span_text(line), &guest, 1, &parsed);
    if (parsed != NULL) {
        guests_put_first(parsed->guest);
    }
    scenario_drop(parsed);
}

/* With --program, a FILE has the lines that every world contains, and so names the guest. */
static bool choose_guest(struct campaign_settings *settings)
{
    if (settings->ask.traits.has_applications && !settings->merge && settings->file_count == 1) {
        settings->ask.base = cli_base_scenario(settings->files[0]);
        if (settings->ask.base == NULL) {
            return false;
        }
        settings->file_count = 0;
        if (settings->ask.base->guest != campaign_guest()) {
            guests_put_first(settings->ask.base->guest);
        }
    } else if (layers_have(campaign_guest(), LAYER_CLUSTER)) {
        choose_variant(settings->ask.with);
    }
    settings->ask.guest = campaign_guest();
    settings->ask.profile = campaign_default_profile(&settings->ask);
    return true;
}

/* --profile, --omit and --only take words of the guest, so they wait until it is known. */
struct deferred {
    enum fuzz_option option;
    const char *value; /* NULL ends the list */
};

static bool guest_options_set(struct campaign_settings *settings, const struct deferred *deferred)
{
    for (; deferred->value != NULL; deferred++) {
        if (!option_set(settings, deferred->option, deferred->value)) {
            return false;
        }
    }
    settings->profile = campaign_generator()->profiles[settings->ask.profile];
    if (settings->ask.traits.has_commands && !protocol_traits_of(campaign_guest()).tests_clients &&
        !layers_have(campaign_guest(), LAYER_CLUSTER)) {
        cli_error("--program", "this option requires the cluster zookeeper, programs or maelstrom");
        return false;
    }
    if (settings->ask.traits.messages_are_opaque &&
        strcmp(settings->profile, !protocol_traits_of(campaign_guest()).has_own_byzantine
                                      ? "mutation"
                                      : "byzantine") == 0) {
        cli_error("--profile", !protocol_traits_of(campaign_guest()).has_own_byzantine
                                   ? "the messages of programs are opaque, so they cannot be "
                                     "mutated; use the profile twins or byzantine"
                                   : "with --program, only the clusters programs and maelstrom "
                                     "have --profile byzantine");
        return false;
    }
    return true;
}

static const char *why_files_are_wrong(const struct campaign_settings *settings)
{
    if (settings->merge) {
        return "--merge: expected a FILE";
    }
    return settings->ask.traits.has_applications
               ? "expected only one FILE, with the lines that every world contains"
               : "a FILE needs the commands of your own programs; add --programs FILE or --program "
                 "NAME=COMMAND. A search of a built-in protocol or a --guest takes no FILE; use "
                 "`sim run FILE --seeds A..B` for that";
}

static void refuse_files(const struct cli_command *command,
                         const struct campaign_settings *settings)
{
    for (uint32_t i = 0; i < settings->file_count; i++) {
        if (cli_refuse_programs_file(settings->files[i])) {
            return;
        }
    }
    cli_error(command->name, why_files_are_wrong(settings));
}

static int settings_parse(const struct cli_command *command, int argc, char **argv,
                          struct campaign_settings *settings, struct deferred *deferred)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct deferred *last = deferred;
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_HELP : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            settings->files[settings->file_count++] = argv[parse.at - 1];
        } else if (option <= FUZZ_ONLY) {
            *last++ = (struct deferred){(enum fuzz_option)option, value};
        } else if (!option_set(settings, (enum fuzz_option)option, value)) {
            return CLI_USAGE;
        }
    }
    settings->ask.traits = cli_traits();
    flags_set(settings, parse.given);
    if (!choose_guest(settings) || !guest_options_set(settings, deferred)) {
        return CLI_USAGE;
    }
    if (settings->limits.junit != NULL && !junit_begin(settings->limits.junit, command->name)) {
        return CLI_USAGE;
    }
    if (settings->merge != (settings->file_count > 0)) {
        refuse_files(command, settings);
        return CLI_USAGE;
    }
    if (settings->view && settings->limits.save == NULL) {
        cli_error("--view", "this option requires --save DIR, the directory for the pages");
        return CLI_USAGE;
    }
    if (settings->ask.rounds > 0 && !settings->merge &&
        !cli_fuzz_enumerate_begin(settings, (parse.given & OPTION(PROFILE)) != 0)) {
        return CLI_USAGE;
    }
    settings->whole_first = settings->first;
    settings->whole_last = settings->last;
    if (settings->shard.of > 0 && !settings->seeds_given) {
        cli_error("--shard", "this option requires --seeds A..B, the range to split into shards");
        return CLI_USAGE;
    }
    if (!campaign_shard_take(&settings->shard, &settings->first, &settings->last)) {
        cli_error("--shard", "there are more shards than seeds");
        return CLI_USAGE;
    }
    if (!settings->seeds_given && !settings->merge && settings->limits.budget_us == 0) {
        settings->limits.budget_us = 60000000;
    }
    return settings_check(settings, parse.given) ? CLI_OK : CLI_USAGE;
}

static int run_seeds(struct campaign_settings *settings)
{
    static struct calibration_result calibration;

    calm_order_learn(&settings->ask);
    if (calibration_is_needed(settings)) {
        if (!calibration_run(settings, &calibration)) {
            return CLI_DEFECT;
        }
        settings->calibration = &calibration;
        settings->ask.calibration = &calibration.learned;
        /* A world has only one value of --only, and Byzantine trials need that. */
        settings->ask.late_timers = calibration.learned.ticks && !settings->byzantine &&
                                    settings->only == CAMPAIGN_ROW_SEVERAL;
    }
    if (!stop_asked() && !avoided_are_known(&settings->avoided, settings->ask.calibration)) {
        return CLI_USAGE;
    }
    settings->ask.avoided = &settings->avoided;
    if (!settings->print) {
        return random_search(settings);
    }
    if (stop_asked()) { /* the calibration is incomplete */
        return CLI_OK;
    }
    return settings->timeline ? cli_fuzz_timeline(settings)
                              : campaign_show(&settings->ask, settings->profile, settings->first);
}

static int sim_fuzz_main(const struct cli_command *command, int argc, char **argv)
{
    struct campaign_settings settings = {.ask = {.guest = campaign_guest()},
                                         .only = CAMPAIGN_ROW_SEVERAL,
                                         .limits.strict = true,
                                         .first = 1,
                                         .last = LAST_SEED};
    struct deferred *deferred = calloc((size_t)argc + 1, sizeof(*deferred));
    int result = CLI_USAGE;

    settings.files = calloc((size_t)argc + 1, sizeof(char *));
    if (settings.files == NULL || deferred == NULL) {
        cli_error(command->name, "out of memory");
    } else {
        result = settings_parse(command, argc, argv, &settings, deferred);
    }
    free(deferred);
    if (result == CLI_OK) {
        settings.omit = settings.ask.omit;
        settings.ask.omit = random_omit_stronger(settings.ask.guest, settings.omit);
        settings.ask = campaign_only(&settings.ask, settings.only);
        stop_catch();
        result = settings.merge ? campaign_merge(&settings) : run_seeds(&settings);
    }
    free(settings.files);
    scenario_drop((struct scenario *)(uintptr_t)settings.ask.base);
    return result == CLI_HELP ? CLI_OK : stop_exit(junit_end(result));
}

/* ---- the part of the help that depends on the protocol ---- */

#define HELP_INDENT  13
#define HELP_COLUMNS 100

/* A cluster of programs cannot run without one, so its help does not wait for --program. */
static struct traits help_traits(void)
{
    static const struct program_command node = {.name = "node", .kind = PROGRAM_APPLICATION};
    static const struct programs any = {.commands = &node, .count = 1};

    return layers_have(campaign_guest(), LAYER_CLUSTER) ? programs_describe(&any) : cli_traits();
}

static void help_profile(FILE *out, uint32_t profile)
{
    const struct world_options ask = {
        .guest = campaign_guest(), .traits = help_traits(), .profile = profile};
    const char *const *names = campaign_generator()->kinds;
    kind_set kinds = campaign_kinds_possible(&ask, 0);
    int column = fprintf(out, "  %-*s", HELP_INDENT - 2, campaign_generator()->profiles[profile]);

    for (uint32_t kind = 0; names[kind] != NULL; kind++) {
        if (!kind_set_has(kinds, kind)) {
            continue;
        }
        if (column + 1 + (int)strlen(names[kind]) > HELP_COLUMNS) {
            column = fprintf(out, "\n%*s", HELP_INDENT, "") - 1;
        }
        column += fprintf(out, " %s", names[kind]);
    }
    fprintf(out, "%s\n", kinds == 0 ? " (no faults)" : "");
}

static void help_cluster_option(FILE *out, const struct guest_param *option)
{
    const char *value = option->kind == GUEST_CHOICE   ? option->words
                        : option->kind == GUEST_NUMBER ? "N"
                        : option->kind == GUEST_TIME   ? "TIME"
                        : option->kind == GUEST_RATE   ? "RATE"
                                                       : "VALUE";
    int column = option->kind == GUEST_FLAG ? fprintf(out, "  %s", option->name)
                                            : fprintf(out, "  %s=%s", option->name, value);

    fprintf(out, "%s%*s%s", column < 36 ? "" : "\n", column < 36 ? 37 - column : 37, "",
            option->help == NULL ? "" : option->help);
    if (option->standard != NULL) {
        fprintf(out, " (default: %s)", option->standard);
    }
    fprintf(out, "\n");
}

static void help_protocol(FILE *out)
{
    const struct guest *guest = campaign_guest();

    if (random_generator_of(guest) == NULL) {
        fprintf(out, "\nThe protocol %s cannot be fuzzed, because it has no `worlds` template.\n",
                guest->name);
        return;
    }
    fprintf(out, "\nprofiles of %s, and their kinds of faults:\n", guest->name);
    for (uint32_t i = 0; campaign_generator()->profiles[i] != NULL; i++) {
        help_profile(out, i);
    }
    if (guest->option_count > 0) {
        fprintf(out, "\n`cluster` options of %s; random worlds may override the defaults:\n",
                guest->name);
    }
    for (uint32_t i = 0; i < guest->option_count; i++) {
        help_cluster_option(out, &guest->options[i]);
    }
}

const struct cli_command cli_sim_fuzz = {
    .name = "sim fuzz",
    .usage = "sim fuzz [--profile P] [--with WORDS] [--seeds A..B [--shard I/N]] [--budget 60s] "
             "[--save DIR [--view]]\n"
             "       terrarium sim fuzz FILE.scn --programs FILE [--save DIR]\n"
             "       terrarium sim fuzz [CHECKS.scn] --program NAME=COMMAND [--save DIR]\n"
             "       terrarium sim fuzz --merge FILE...",
    .summary =
        "Runs randomly generated simulations with fault injection and all checks enabled.\n"
        "Each seed generates one world: a cluster with its workload and faults. A finding "
        "is a world that\n"
        "fails a check. If more servers are Byzantine than the protocol claims to tolerate, a "
        "violation is\n"
        "an `expected loss` instead, and does not affect the exit code "
        "(docs/byzantine/faults.md).\n"
        "Exit code: 0 no findings, 1 a check was violated, 2 invalid input or a warning,\n"
        "3 a world made no progress, nothing was tested or a shard is missing (--merge),\n"
        "5 a check is undecided, 70 an assertion failed, or the program crashed or hung.",
    .brief = "usage: terrarium sim fuzz FILE.scn --programs FILE          your own servers\n"
             "       terrarium sim fuzz [FILE.scn] --program app=COMMAND  a ZooKeeper client\n"
             "       terrarium sim fuzz --guest PROTOCOL                  a protocol library\n"
             "       terrarium sim fuzz                                   ZooKeeper itself\n"
             "\n"
             "Searches for bugs. Each seed generates a world: one simulated run with a random\n"
             "workload and random faults. A world that fails a check is a finding.\n"
             "Exit code: 0 no finding, 1 a finding, 2 an error or warning, 3 or 5 no verdict.\n"
             "\n"
             "options:\n"
             "  --profile P       the faults: quiet, network, crash, disk, byzantine, all, ...\n"
             "  --omit KINDS      faults to leave out, such as power,tear\n"
             "  --budget TIME     time limit, such as 10m (default: 60s, or none with --seeds)\n"
             "  --seeds A..B      the worlds to run (default: from 1)\n"
             "  --findings N      stop after N findings\n"
             "  --save DIR        shrink each distinct finding to a scenario file in DIR\n"
             "  --no-strict       for exploring: pass despite warnings\n"
             "  -j, --jobs N      number of worker processes (default: one per core)\n"
             "  --json            print JSON for scripts\n",
    .example = "terrarium sim fuzz --profile crash --budget 5m --save findings",
    CLI_OPTIONS(fuzz_options),
    .page = "docs/reference/searches.md",
    .shared = &cli_scenario_options,
    .zookeeper_only = OPTION(SERVERS) | OPTION(STACKS),
    .topics =
        (const struct cli_topic[]){
            {"Byzantine faults (docs/byzantine/faults.md)",
             OPTION(FAULTY) | OPTION(ONLY) | OPTION(ENUMERATE) | OPTION(TABLE) | OPTION(REPORT)},
            {"many machines (docs/reference/searches.md)", OPTION(SHARD) | OPTION(MERGE)},
            {0}},
    .help_protocol = help_protocol,
    .run = sim_fuzz_main,
};
