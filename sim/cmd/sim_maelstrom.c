/* sim_maelstrom.c - `sim maelstrom`: turns the options of `maelstrom test` into a scenario, and
 * passes that to `sim run`.
 *
 * Source: maelstrom.core, for the phases of a test. */
#include "base/array.h"
#include "base/minmax.h"
#include "base/nearest.h"
#include "base/rand.h"
#include "sim/cluster/cluster.h"
#include "sim/cmd/commands.h"
#include "sim/cmd/maelstrom.h"
#include "sim/load/scenarios.h"

#include <inttypes.h>

#define RECOVERY_S    10u /* between the last request and the final reads */
#define TIMEOUT_S     5u
#define FLOOD_LEAST   5000u
#define FLOOD_PER_OP  30u
#define MILLION       UINT64_C(1000000)
#define COMMAND_BYTES 4096u

/* ---- the scenario ---- */

static void put_word(struct text *out, const char *key, const char *value)
{
    if (value != NULL) {
        text_format(out, " %s=%s", key, value);
    }
}

static void put_number(struct text *out, const char *key, uint64_t value)
{
    if (value != 0) {
        text_format(out, " %s=%" PRIu64, key, value);
    }
}

static void put_cluster(const struct maelstrom_test *test, struct text *out)
{
    /* Even a broadcast that every node forwards to all others stays below the limit of a flood. */
    text_format(out,
                "cluster maelstrom workload=%s nodes=%" PRIu64 " first=%" PRIu64
                " timeout=%us recovery=%us flood=%" PRIu64,
                test->given[OPT_WORKLOAD], test->nodes, test->first, TIMEOUT_S, RECOVERY_S,
                FLOOD_LEAST +
                    (test->nodes * test->nodes + FLOOD_PER_OP) * test->per_megasecond / MILLION);
    put_word(out, "isolation", test->given[OPT_MODELS]);
    put_word(out, "topology", test->given[OPT_TOPOLOGY]);
    put_word(out, "latency-dist", test->given[OPT_LATENCY_DIST]);
    put_number(out, "txn-length", test->txn_length);
    put_number(out, "key-writes", test->key_writes);
    text_str(out, "\nlink delay=100us..200us\n");
    if (test->latency_ms > 0) {
        text_format(out, "link all <-> all delay=%" PRIu64 "ms optional\n", test->latency_ms);
    }
    for (uint64_t i = 0; i < test->clients; i++) {
        text_format(out, "client c%" PRIu64 " server=n%" PRIu64 " timeout=%us\n", i + 1,
                    test->first + i % test->nodes, TIMEOUT_S);
    }
}

/* One fault of the nemesis. A partition spares the clients. It is optional, because nodes need not
 * talk to each other. */
struct turn {
    enum maelstrom_nemesis fault;
    uint64_t number, at_ms, for_ms;
};

static void put_group(const struct maelstrom_test *test, const struct turn *turn, uint64_t count,
                      struct text *out)
{
    static const char *const verbs[] = {
        [NEMESIS_PARTITION] = "partition", [NEMESIS_KILL] = "crash", [NEMESIS_PAUSE] = "pause"};
    const bool splits = turn->fault == NEMESIS_PARTITION;
    const uint64_t start = rand_scale(rand_keyed(test->seed, turn->number, 0, 0), test->nodes);

    text_format(out, "at %" PRIu64 "ms %s {", turn->at_ms, verbs[turn->fault]);
    for (uint64_t j = 0; j < count; j++) {
        text_format(out, "%sn%" PRIu64, j == 0 ? "" : ", ",
                    test->first + (start + j) % test->nodes);
    }
    text_format(out, "}%s for %" PRIu64 "ms%s\n", splits ? " | rest" : "", turn->for_ms,
                splits ? " optional" : "");
}

/* The nodes form a random ring, and each keeps just enough neighbours for a majority. Three nodes
 * would keep all, so they form a chain. Source: jepsen.nemesis/majorities-ring. */
static void put_ring(const struct maelstrom_test *test, const struct turn *turn, struct text *out)
{
    const uint64_t reach = (test->nodes / 2 + 1) / 2;
    const uint64_t farthest = test->nodes == 3 ? 2 : test->nodes - reach - 1;
    uint64_t ring[GUEST_PROCESS_MAX] = {0};

    for (uint64_t i = 0; i < test->nodes; i++) {
        const uint64_t place = rand_scale(rand_keyed(test->seed, turn->number, 1, i), i + 1);

        ring[i] = ring[place];
        ring[place] = test->first + i;
    }
    for (uint64_t i = 0; i + reach + 1 < test->nodes; i++) {
        text_format(out, "at %" PRIu64 "ms cut n%" PRIu64 " <-> {", turn->at_ms, ring[i]);
        for (uint64_t step = reach + 1; step <= farthest && i + step < test->nodes; step++) {
            text_format(out, "%sn%" PRIu64, step == reach + 1 ? "" : ", ", ring[i + step]);
        }
        text_format(out, "} for %" PRIu64 "ms optional\n", turn->for_ms);
    }
}

/* The faults take turns, and each hits a minority and a single node in turn. Partitions have the
 * ring as a third shape. The seed chooses their first shape, because a short test has only two. */
static void put_nemesis(const struct maelstrom_test *test, struct text *out)
{
    enum {
        MINORITY,
        RING,
        SINGLE,
        SHAPES
    };
    const bool has_rings = test->nodes > 2;
    const uint64_t longest_ms = test->seconds * 1000 / (test->fault_count + 1);
    const uint64_t period_ms = MIN(test->interval_us / 1000, longest_ms);

    for (uint64_t i = 0; test->fault_count > 0 && (i + 1) * period_ms <= test->seconds * 1000;
         i++) {
        const struct turn turn = {test->faults[i % test->fault_count], i,
                                  i * period_ms + period_ms / 4, period_ms * 3 / 4};
        const uint64_t round = i / test->fault_count;
        uint64_t shape = round % 2 == 0 ? MINORITY : SINGLE;

        if (has_rings && turn.fault == NEMESIS_PARTITION) {
            shape = (round + test->seed - 1) % SHAPES;
        }
        if (shape == RING) {
            put_ring(test, &turn, out);
        } else {
            put_group(test, &turn, shape == MINORITY && test->nodes > 1 ? test->nodes / 2 : 1, out);
        }
    }
}

static void put_scenario(const struct maelstrom_test *test, struct text *out)
{
    /* In the order of CLUSTER_WORKLOADS. */
    static const char *const checks[] = {"echoes",   "eventual", "eventual", "linearizable",
                                         "unique",   "eventual", "eventual", "logs",
                                         "isolated", "isolated"};
    const char *const *given = test->given;
    const char *check = checks[nearest_index(CLUSTER_WORKLOADS, span_text(given[OPT_WORKLOAD]))];
    bool lags = strcmp(check, "eventual") == 0 || strcmp(check, "logs") == 0;
    uint64_t verify_s = test->seconds + 1 + (lags ? RECOVERY_S : 0);
    uint64_t patience_s = 30 + TIMEOUT_S * test->nodes;

    put_cluster(test, out);
    text_format(out, "workload every=%" PRIu64 "us pace=steady route=random until=%" PRIu64 "s",
                test->clients * MILLION * MILLION / test->per_megasecond, test->seconds);
    put_number(out, "keys", test->keys);
    text_char(out, '\n');
    put_nemesis(test, out);
    text_format(out,
                "at %" PRIu64 "s verify\nwithin %" PRIu64 "s expect verified\nat +0s end\n"
                "run %" PRIu64 "s\nalways expect %s messages\n",
                verify_s, patience_s, verify_s + patience_s + 1, check);
    if (test->available_ppm == MILLION) {
        text_str(out, "finally expect errors == 0\n");
    } else if (test->available_ppm > 0) {
        text_format(out, "finally expect errors <= %" PRIu64 "ppm\n",
                    MILLION - test->available_ppm);
    }
}

/* ---- the command ---- */

/* `program` is NULL after the first test, since `sim run` remembers it. */
static int run_test(const struct maelstrom_test *test, const char *program, struct span scenario)
{
    char name[64];
    char seed[24];
    const char *words[16] = {name, "--trace", test->logs ? "messages" : "none", "--seed", seed};
    char *argv[ARRAY_COUNT(words)];
    int count = 5;

    if (program != NULL) {
        words[count++] = "--program";
        words[count++] = program;
    }
    if (test->given[OPT_HISTORY] != NULL) {
        words[count++] = "--history";
        words[count++] = test->given[OPT_HISTORY];
    }
    if (test->given[OPT_JSON] != NULL) {
        words[count++] = "--json";
    }
    snprintf(name, sizeof(name), "maelstrom-%s", test->given[OPT_WORKLOAD]);
    snprintf(seed, sizeof(seed), "%" PRIu64, test->seed);
    cli_scenario_supply(name, scenario);
    memcpy(argv, words, sizeof(argv)); /* the command does not change them */
    return cli_sim_run.run(&cli_sim_run, count, argv);
}

/* Like Maelstrom, this stops at the first failure. */
static int run_tests(struct maelstrom_test *test, const char *arguments)
{
    static char buffer[SCN_FILE_MAX];
    char program[2 * COMMAND_BYTES];
    struct text text;
    int result = CLI_OK;

    text_init(&text, program, sizeof(program));
    text_str(&text, "node=");
    cli_shell_word(&text, test->given[OPT_BIN] == NULL ? "" : test->given[OPT_BIN]);
    text_str(&text, arguments);
    for (uint64_t i = 0; i < test->tests && result == CLI_OK; i++, test->seed++) {
        struct text scenario;

        text_init(&scenario, buffer, sizeof(buffer));
        put_scenario(test, &scenario);
        if (test->given[OPT_PRINT] != NULL) {
            fputs(buffer, stdout);
        } else {
            result = run_test(test, i == 0 ? program : NULL, span_make(buffer, scenario.len));
        }
    }
    return result;
}

static int sim_maelstrom_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct maelstrom_test test = {.nodes = 5,
                                  .seconds = 60,
                                  .per_megasecond = 5 * MILLION,
                                  .interval_us = 10 * MILLION,
                                  .seed = 1,
                                  .tests = 1};
    char buffer[COMMAND_BYTES + 1]; /* --program refuses a command that fills it */
    struct text arguments;
    const char *value;
    int option;

    for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (maelstrom_refuses(argv[i])) {
            return CLI_USAGE;
        }
    }
    text_init(&arguments, buffer, sizeof(buffer));
    parse.at = argc > 0 && strcmp(argv[0], "test") == 0; /* as in `maelstrom test` */
    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_WORD) {
            text_char(&arguments, ' ');
            cli_shell_word(&arguments, value);
        } else if (option < 0) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        } else {
            test.given[option] = value == NULL ? "" : value;
        }
    }
    return maelstrom_take_options(&test) ? run_tests(&test, buffer) : CLI_USAGE;
}

const struct cli_command cli_sim_maelstrom = {
    .name = "sim maelstrom",
    .usage = "sim maelstrom -w WORKLOAD --bin FILE [options]",
    .summary =
        "Tests a node for Maelstrom or Gossip Glomers, without a scenario file.\n"
        "The options are those of `maelstrom test`, and the same seed repeats the same run.\n"
        "Exit code: as for `sim run`.",
    .example = "terrarium sim maelstrom -w broadcast --bin ./node --node-count 5 --time-limit 20 "
               "--rate 10 --nemesis partition",
    CLI_OPTIONS(maelstrom_options),
    .page = "docs/your-system/maelstrom.md",
    .run = sim_maelstrom_main,
};
