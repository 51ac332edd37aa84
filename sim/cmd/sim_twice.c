#include "command/json.h"
#include "sim/cmd/commands.h"
#include "sim/load/folders.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/load/options.h"
#include "sim/load/scenarios.h"
#include "sim/pipe/pipe.h"
#include "sim/search/limits.h"
#include "sim/search/stop.h"
#include "sim/world/twice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* sim_twice.c - `sim twice`: runs a world again with different memory contents and addresses, and
 * compares the runs. */

#define TWICE_SEEDS_MAX 100u /* of a fuzz line, unless the command line asks for more */

enum twice_option {
    TWICE_SEED,
    TWICE_SEEDS,
    TWICE_JSON
};
static const struct cli_option twice_options[] = {
    [TWICE_SEED] = {"seed", 0, "N", "test this seed"},
    [TWICE_SEEDS] = {"seeds", 0, "A..B", "test a range of seeds"},
    [TWICE_JSON] = {"json", 0, NULL, "print one JSON object per file"},
};

struct twice_sum {
    uint64_t seeds, events;
};

/* One seed of one scenario, to be run by twice_run. */
struct twice_game {
    char misuse[sizeof(((struct sim_finding *)NULL)->why)];
    char exited[sizeof(((struct sim_finding *)NULL)->why)]; /* the finding that ended it early */
    struct run *run;
    uint64_t seed;
    enum run_result results[2]; /* of the two runs */
    char defect[200];
};

static bool play_once(void *context, const struct sim_options *how)
{
    struct twice_game *game = context;
    const struct run_options options = {
        .seed = game->seed,
        .elsewhere = how->elsewhere,
        .fill = how->fill,
        .journal = how->journal,
    };
    struct run_report report;

    stop_play(game->run, &options, &report);
    if (report.found && report.result == RUN_INVALID) {
        memcpy(game->misuse, report.finding.why, sizeof(game->misuse));
    }
    if (report.found && report.result != RUN_GOOD && cli_traits().has_commands) {
        memcpy(game->exited, report.finding.why, sizeof(game->exited));
    }
    game->results[how->elsewhere] = report.result;
    memcpy(game->defect, report.defect, sizeof(game->defect));
    return !run_is_aborted(report.result) || report.defect[0] == 0;
}

static int play_pair(struct run *run, uint64_t seed, struct twice_sum *sum, FILE *out)
{
    struct twice_game game = {.run = run, .seed = seed};
    struct twice_report report;
    enum twice_result result = twice_run(play_once, &game, &report);
    char buffer[4 * TWICE_TEXT_MAX];
    struct text text;

    if (stop_asked()) { /* a run may have been interrupted, so the comparison proves nothing */
        return CLI_OK;
    }
    if (game.misuse[0] != 0) {
        cli_error(run_scenario(run)->file, game.misuse);
        return CLI_USAGE;
    }
    sum->seeds++;
    sum->events += 2 * report.events;
    if (result == TWICE_FAILED) {
        cli_error(run_scenario(run)->file, game.defect[0] != 0 ? game.defect : "out of memory");
        return CLI_DEFECT;
    }
    if (result == TWICE_SAME && game.results[0] == game.results[1]) {
        if (game.exited[0] != 0 && sum->seeds == 1) {
            fprintf(cli_message(), "%s: note: the runs were compared only until this: %s\n",
                    run_scenario(run)->file, game.exited);
        }
        return CLI_OK;
    }
    fprintf(out, "%s NOT DETERMINISTIC seed %llu: ", run_scenario(run)->file,
            (unsigned long long)seed);
    if (result == TWICE_SAME) {
        fprintf(out, "both runs have the same events, but different verdicts\n");
        return CLI_NOT_DETERMINISTIC;
    }
    text_init(&text, buffer, sizeof(buffer));
    twice_print(&report, &text);
    fputs(buffer, out);
    if (cli_traits().has_commands) {
        fputs(
            "  The usual causes are the instruction RDRAND, as in C++'s std::random_device, and a "
            "file of the host that changes (docs/understand/linux.md).\n",
            out);
    }
    return CLI_NOT_DETERMINISTIC;
}

/* Both programs of a pair have run the same worlds before, so a pair cannot show state that
 * outlives a world. Compare the used program with a new one. */
static int play_alone(struct run *run, uint64_t seed, FILE *out)
{
    struct run_report used;
    struct run_report fresh;

    stop_play(run, &(struct run_options){.seed = seed}, &used);
    pipe_guest_renew();
    stop_play(run, &(struct run_options){.seed = seed, .elsewhere = true}, &fresh);
    if (stop_asked() || (used.fingerprint == fresh.fingerprint && used.result == fresh.result)) {
        return CLI_OK;
    }
    fprintf(out,
            "%s NOT DETERMINISTIC seed %llu: this world runs differently in a new instance of the "
            "guest program than after other worlds, so the program keeps state between them; move "
            "global variables, such as counters and caches, into the node\n",
            run_scenario(run)->file, (unsigned long long)seed);
    return CLI_NOT_DETERMINISTIC;
}

static int twice_file(const struct scenario *scenario, uint64_t first, uint64_t last, bool json)
{
    struct run *run = run_make(scenario);
    struct twice_sum sum = {0};
    uint64_t start_us = cli_wall_us();
    uint64_t wall_us;
    int result = CLI_OK;

    if (run == NULL) {
        cli_error(scenario->file, "out of memory");
        return CLI_DEFECT;
    }
    if (first == 0 && cli_seeds_of(scenario, &first, &last) && last - first >= TWICE_SEEDS_MAX) {
        last = first + TWICE_SEEDS_MAX - 1;
    }
    for (uint64_t seed = first; result == CLI_OK && !stop_asked(); seed++) {
        result = play_pair(run, seed, &sum, json ? stderr : stdout);
        /* Starting a program can take a second, so most seeds go without. */
        if (result == CLI_OK && guests_in_pipe(scenario->guest) &&
            (seed == last || (sum.seeds > 4 && (sum.seeds & (sum.seeds - 1)) == 0))) {
            result = play_alone(run, seed, json ? stderr : stdout);
        }
        if (seed == last) {
            break;
        }
    }
    run_drop(run);
    wall_us = cli_wall_us() - start_us;
    if (json) {
        struct json line = json_begin_file(stdout);

        json_put_str(&line, "file", scenario->file);
        json_put_flag(&line, "interrupted", stop_asked());
        json_put_bool(&line, "deterministic", result == CLI_OK);
        json_put_u64(&line, "seeds", sum.seeds);
        json_put_u64(&line, "events", sum.events);
        json_put_seconds(&line, "wall_seconds", wall_us);
        json_end_line(&line);
    } else if (result == CLI_OK && sum.seeds == 0) {
        printf("%s interrupted before the first comparison finished\n", scenario->file);
    } else if (result == CLI_OK) {
        printf("%s %ssame twice, %llu %s, %llu events, %llu.%03llu ms\n", scenario->file,
               stop_asked() ? "interrupted: " : "", (unsigned long long)sum.seeds,
               sum.seeds == 1 ? "world" : "worlds", (unsigned long long)sum.events,
               (unsigned long long)(wall_us / 1000), (unsigned long long)(wall_us % 1000));
    }
    fflush(stdout);
    return result;
}

static int sim_twice_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct scenario **scenarios;
    struct cli_files files = {0};
    uint64_t first = 0;
    uint64_t last = 0;
    bool json = false;
    int result = CLI_OK;

    for (;;) {
        const char *value;
        int option = cli_next(&parse, &value);

        if (option == CLI_END) {
            break;
        }
        if (option == CLI_HELP || option == CLI_BAD ||
            (option == CLI_WORD && !cli_files_add(&files, value)) ||
            (option == TWICE_SEED && !cli_number("seed", value, 0, UINT64_MAX, &first)) ||
            (option == TWICE_SEEDS && !cli_range("seeds", value, &first, &last))) {
            cli_files_drop(&files);
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == TWICE_SEEDS) {
            cli_seeds_warn_if_single(value);
        }
        last = option == TWICE_SEED ? first : last;
        json = json || option == TWICE_JSON;
    }
    if ((parse.given >> TWICE_SEED & parse.given >> TWICE_SEEDS & 1) != 0) {
        cli_option_warn("seed", "--seed and --seeds are both given, and only the last one is used");
    }
    if (cli_options_have_warned()) {
        cli_files_drop(&files);
        return CLI_USAGE;
    }
    if (files.count == 0) {
        cli_error(command->name, "expected at least one FILE (see --help)");
        cli_files_drop(&files);
        return CLI_USAGE;
    }
    scenarios = cli_scenarios(files.paths, files.count);
    result = scenarios == NULL ? CLI_USAGE : CLI_OK;
    stop_catch();
    for (uint32_t i = 0; scenarios != NULL && i < files.count && !stop_asked(); i++) {
        result = cli_worse(result, twice_file(scenarios[i], first, last, json));
    }
    cli_scenarios_drop(scenarios, files.count);
    cli_files_drop(&files);
    return stop_exit(result);
}

const struct cli_command cli_sim_twice = {
    .name = "sim twice",
    .usage = "sim twice FILE|FOLDER... [--seeds A..B]",
    .summary = "Tests determinism by running each scenario twice and comparing the events.\n"
               "The two runs use different memory contents and addresses. The command fails at the "
               "first event that\n"
               "differs. A file with a `fuzz` line runs with up to 100 of that line's seeds, "
               "unless --seed or\n"
               "--seeds is given.\n"
               "Exit code: 0 the runs are identical, 2 invalid input, 4 the runs differ.",
    .example = "terrarium sim twice scenarios/failover/world.scn --seeds 1..1000",
    CLI_OPTIONS(twice_options),
    .page = "docs/understand/simulator.md",
    .shared = &cli_scenario_options,
    .run = sim_twice_main,
};
