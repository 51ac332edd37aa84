/* sim_maelstrom.c - `sim maelstrom`: turns the options of `maelstrom test` into a scenario, and
 * passes that to `sim run`.
 *
 * Source: maelstrom.core, for the options, their defaults and the phases of a test. */
#include "base/array.h"
#include "base/nearest.h"
#include "base/rand.h"
#include "sim/cluster/cluster.h"
#include "sim/cmd/commands.h"
#include "sim/load/scenarios.h"

#include <inttypes.h>

#define RECOVERY_S    10u /* between the last request and the final reads */
#define TIMEOUT_S     5u
#define NEMESIS_MS    10000u
#define FLOOD_LEAST   5000u
#define FLOOD_PER_OP  30u
#define CLIENTS_MAX   64u
#define COMMAND_BYTES 4096u

enum option {
    OPT_WORKLOAD,
    OPT_BIN,
    OPT_NODES,
    OPT_TIME,
    OPT_RATE,
    OPT_LATENCY,
    OPT_CONCURRENCY,
    OPT_NEMESIS,
    OPT_AVAILABILITY,
    OPT_MODELS,
    OPT_TOPOLOGY,
    OPT_LOG,
    OPT_PRINT,
    OPT_SEED, /* from here on, they are options of `sim run` */
    OPT_HISTORY,
    OPT_JSON,
    OPT_COUNT
};
static const struct cli_option options[OPT_COUNT] = {
    {"workload", 'w', "NAME",
     "echo, unique-ids, broadcast, g-set, g-counter, pn-counter, kafka, lin-kv\n"
     "or txn-rw-register"},
    {"bin", 0, "FILE", "the node; any further words are its arguments"},
    {"node-count", 0, "N", "the nodes n0, n1 and so on, up to 64 (default: 5)"},
    {"time-limit", 0, "SECONDS", "how long the clients send requests (default: 60)"},
    {"rate", 0, "N", "requests per second, from all clients together (default: 5)"},
    {"latency", 0, "MS", "the delay of each message between nodes (default: 0)"},
    {"concurrency", 0, "N", "the number of clients; 2n means two for each node (default: 1n)"},
    {"nemesis", 0, "partition", "partition the nodes about every 10 seconds"},
    {"availability", 0, "total", "require that every request succeeds"},
    {"consistency-models", 0, "LEVEL", "for txn-rw-register: read-uncommitted or read-committed"},
    {"topology", 0, "NAME", "for broadcast: grid (default), line, tree or total"},
    {"log-stderr", 0, NULL, "print a timeline with the messages and the output of the nodes"},
    {"print", 0, NULL, "print the scenario instead of running it, to edit it for `sim run`"},
    {"seed", 0, "N", "random seed for the requests, delays and partitions (default: 1)"},
    {"history", 0, "OUT", "record the clients' operations, in Jepsen's format for OUT.edn"},
    {"json", 0, NULL, "print the result as JSON"},
};

struct test {
    const char *given[OPT_COUNT];
    uint64_t nodes, seconds, rate, latency_ms, clients, seed;
    struct text arguments;
};

static bool refuse(const char *what, const char *why)
{
    cli_error(what, why);
    return false;
}

/* True if the option is absent, or is one of the words, which are separated by |. */
static bool is_among(const struct test *test, enum option option, const char *words)
{
    const char *value = test->given[option];

    if (value == NULL || nearest_index(words, span_text(value)) != NEAREST_NONE) {
        return true;
    }
    fprintf(cli_message(), "--%s: expected %s, found \"%s\"\n", options[option].name, words, value);
    return false;
}

static bool take_number(const struct test *test, enum option option, uint64_t most,
                        uint64_t *number)
{
    return test->given[option] == NULL || cli_number(options[option].name, test->given[option],
                                                     option != OPT_LATENCY, most, number);
}

static bool take_clients(struct test *test)
{
    const char *given = test->given[OPT_CONCURRENCY];
    struct span count = span_text(given == NULL ? "1n" : given);
    bool each = count.len > 0 && count.at[count.len - 1] == 'n';

    count.len -= each;
    if (text_parse_u64(count, &test->clients) != ERR_OK || test->clients == 0 ||
        test->clients > CLIENTS_MAX / (each ? test->nodes : 1)) {
        return refuse("--concurrency", "expected a number such as 4 or 2n, for 1 to 64 clients");
    }
    test->clients *= each ? test->nodes : 1;
    return true;
}

static bool is_workload(const struct test *test, const char *name)
{
    return strcmp(test->given[OPT_WORKLOAD], name) == 0;
}

static bool take_options(struct test *test)
{
    const char *const *given = test->given;

    if (given[OPT_WORKLOAD] == NULL || (given[OPT_BIN] == NULL && given[OPT_PRINT] == NULL)) {
        return refuse("sim maelstrom", "expected -w WORKLOAD and --bin FILE (see --help)");
    }
    if (!is_among(test, OPT_WORKLOAD, CLUSTER_WORKLOADS) ||
        !is_among(test, OPT_NEMESIS, "partition") || !is_among(test, OPT_AVAILABILITY, "total") ||
        !is_among(test, OPT_TOPOLOGY, "grid|line|tree|total") ||
        !take_number(test, OPT_NODES, 64, &test->nodes) ||
        !take_number(test, OPT_TIME, 3600, &test->seconds) ||
        !take_number(test, OPT_RATE, 10000, &test->rate) ||
        !take_number(test, OPT_LATENCY, 500, &test->latency_ms) ||
        !take_number(test, OPT_SEED, UINT64_MAX, &test->seed) || !take_clients(test)) {
        return false;
    }
    if ((given[OPT_NEMESIS] != NULL || test->latency_ms > 0) && test->nodes == 1) {
        return refuse("--node-count", "--nemesis and --latency need at least two nodes");
    }
    if (given[OPT_TOPOLOGY] != NULL && !is_workload(test, "broadcast")) {
        return refuse("--topology", "this option applies only to the workload broadcast");
    }
    if (given[OPT_PRINT] != NULL &&
        (given[OPT_LOG] != NULL || given[OPT_HISTORY] != NULL || given[OPT_JSON] != NULL)) {
        return refuse("--print", "nothing runs, so remove --log-stderr, --history and --json");
    }
    if (!is_workload(test, "txn-rw-register")) {
        return given[OPT_MODELS] == NULL ||
               refuse("--consistency-models", "this option applies only to txn-rw-register");
    }
    /* Maelstrom's default is strict-serializable, so a silent default would promise too much. */
    return (given[OPT_MODELS] != NULL &&
            nearest_index("read-uncommitted|read-committed", span_text(given[OPT_MODELS])) !=
                NEAREST_NONE) ||
           refuse("--consistency-models",
                  "expected read-uncommitted or read-committed; for a stronger level, add "
                  "--history OUT.edn to one of those, and check that file with Elle");
}

/* ---- the scenario ---- */

/* In turn, a minority and a single node are cut off from the other nodes, but not from clients.
 * The lines are optional, because nodes need not talk to each other. */
static void put_partitions(const struct test *test, struct text *out)
{
    uint64_t period_ms = test->seconds * 500 < NEMESIS_MS ? test->seconds * 500 : NEMESIS_MS;

    for (uint64_t i = 0; (i + 1) * period_ms <= test->seconds * 1000; i++) {
        uint64_t first = rand_scale(rand_keyed(test->seed, i, 0, 0), test->nodes);

        text_format(out, "at %" PRIu64 "ms partition {", i * period_ms + period_ms / 4);
        for (uint64_t j = 0; j < (i % 2 == 0 ? test->nodes / 2 : 1); j++) {
            text_format(out, "%sn%" PRIu64, j == 0 ? "" : ", ", (first + j) % test->nodes);
        }
        text_format(out, "} | rest for %" PRIu64 "ms optional\n", period_ms * 3 / 4);
    }
}

static void put_scenario(const struct test *test, struct text *out)
{
    /* In the order of CLUSTER_WORKLOADS. */
    static const char *const checks[] = {"echoes",       "eventual", "eventual",
                                         "linearizable", "unique",   "eventual",
                                         "eventual",     "logs",     "isolated"};
    const char *const *given = test->given;
    const char *check = checks[nearest_index(CLUSTER_WORKLOADS, span_text(given[OPT_WORKLOAD]))];
    bool lags = strcmp(check, "eventual") == 0 || is_workload(test, "kafka");
    uint64_t verify_s = test->seconds + 1 + (lags ? RECOVERY_S : 0);
    uint64_t patience_s = 30 + TIMEOUT_S * test->nodes;

    /* Even a broadcast that every node forwards to all others stays below the limit of a flood. */
    text_format(out,
                "cluster maelstrom workload=%s nodes=%" PRIu64
                " first=0 timeout=%us recovery=%us flood=%" PRIu64,
                given[OPT_WORKLOAD], test->nodes, TIMEOUT_S, RECOVERY_S,
                FLOOD_LEAST + (test->nodes * test->nodes + FLOOD_PER_OP) * test->rate);
    if (given[OPT_MODELS] != NULL) {
        text_format(out, " isolation=%s", given[OPT_MODELS]);
    }
    if (given[OPT_TOPOLOGY] != NULL) {
        text_format(out, " topology=%s", given[OPT_TOPOLOGY]);
    }
    text_str(out, "\nlink delay=100us..200us\n");
    if (test->latency_ms > 0) {
        text_format(out, "link all <-> all delay=%" PRIu64 "ms\n", test->latency_ms);
    }
    for (uint64_t i = 0; i < test->clients; i++) {
        text_format(out, "client c%" PRIu64 " server=n%" PRIu64 " timeout=%us\n", i + 1,
                    i % test->nodes, TIMEOUT_S);
    }
    text_format(out, "workload every=%" PRIu64 "us pace=steady route=random until=%" PRIu64 "s\n",
                test->clients * 1000000 / test->rate, test->seconds);
    if (given[OPT_NEMESIS] != NULL) {
        put_partitions(test, out);
    }
    text_format(out,
                "at %" PRIu64 "s verify\nwithin %" PRIu64 "s expect verified\nat +0s end\n"
                "run %" PRIu64 "s\nalways expect %s messages\n",
                verify_s, patience_s, verify_s + patience_s + 1, check);
    if (given[OPT_AVAILABILITY] != NULL) {
        text_str(out, "finally expect errors == 0\n");
    }
}

/* ---- the command ---- */

static int run_test(const struct test *test, struct span scenario)
{
    char name[64];
    char program[2 * COMMAND_BYTES];
    const char *words[16] = {
        name,        "--strict",
        "--program", program,
        "--trace",   test->given[OPT_LOG] != NULL ? "messages" : "none",
        "--seed",    test->given[OPT_SEED] != NULL ? test->given[OPT_SEED] : "1"};
    char *argv[ARRAY_COUNT(words)];
    struct text text;
    int count = 8;

    text_init(&text, program, sizeof(program));
    text_str(&text, "node=");
    cli_shell_word(&text, test->given[OPT_BIN]);
    text_str(&text, test->arguments.at);
    if (test->given[OPT_HISTORY] != NULL) {
        words[count++] = "--history";
        words[count++] = test->given[OPT_HISTORY];
    }
    if (test->given[OPT_JSON] != NULL) {
        words[count++] = "--json";
    }
    snprintf(name, sizeof(name), "maelstrom-%s", test->given[OPT_WORKLOAD]);
    cli_scenario_supply(name, scenario);
    memcpy(argv, words, sizeof(argv)); /* the command does not change them */
    return cli_sim_run.run(&cli_sim_run, count, argv);
}

static int sim_maelstrom_main(const struct cli_command *command, int argc, char **argv)
{
    static char room[1u << 17];
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct test test = {.nodes = 5, .seconds = 60, .rate = 5, .seed = 1};
    char arguments[COMMAND_BYTES + 1]; /* --program refuses a command that fills it */
    struct text scenario;
    const char *value;
    int option;

    text_init(&test.arguments, arguments, sizeof(arguments));
    parse.at = argc > 0 && strcmp(argv[0], "test") == 0; /* as in `maelstrom test` */
    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_WORD) {
            text_char(&test.arguments, ' ');
            cli_shell_word(&test.arguments, value);
        } else if (option < 0) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        } else {
            test.given[option] = value == NULL ? "" : value;
        }
    }
    if (!take_options(&test)) {
        return CLI_USAGE;
    }
    text_init(&scenario, room, sizeof(room));
    put_scenario(&test, &scenario);
    if (test.given[OPT_PRINT] != NULL) {
        fputs(room, stdout);
        return CLI_OK;
    }
    return run_test(&test, span_make(room, scenario.len));
}

const struct cli_command cli_sim_maelstrom = {
    .name = "sim maelstrom",
    .usage = "sim maelstrom -w WORKLOAD --bin FILE [options]",
    .summary =
        "Tests a node for Maelstrom or Gossip Glomers, without a scenario file.\n"
        "The options are those of `maelstrom test`, and the same seed repeats the same run.\n"
        "Exit code: as for `sim run --strict`.",
    .example = "terrarium sim maelstrom -w broadcast --bin ./node --node-count 5 --time-limit 20 "
               "--rate 10 --nemesis partition",
    CLI_OPTIONS(options),
    .page = "docs/simulate/maelstrom.md",
    .run = sim_maelstrom_main,
};
