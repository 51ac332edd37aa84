#include "cli/cli.h"
#include "command/files.h"
#include "command/json.h"
#include "harness/load/bench_history.h"
#include "tree/code.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>

/* bench.c - `terrarium bench`: puts load on running servers, or on servers that it starts, and
 * prints the results. */

#define BENCH_PING_S 10u /* a third of the timeout, as clients do */

enum bench_option {
    BENCH_HOSTS,
    BENCH_SERVERS,
    BENCH_PIDS,
    BENCH_SESSIONS,
    BENCH_OUTSTANDING,
    BENCH_SIZE,
    BENCH_SECONDS,
    BENCH_WARM,
    BENCH_RATE,
    BENCH_READS,
    BENCH_HISTORY,
    BENCH_JAAS,
    BENCH_JSON,
    BENCH_TSV,
};

static const struct cli_option bench_options[] = {
    [BENCH_HOSTS] = {"hosts", 0, "LIST",
                     "running servers, as HOST[:PORT],...\n"
                     "(default: 127.0.0.1:2181)"},
    [BENCH_SERVERS] = {"servers", 0, "N", "start N temporary local servers, 1 to 7"},
    [BENCH_PIDS] = {"pids", 0, "LIST",
                    "process ids of local servers in --hosts;\n"
                    "also measure their CPU time and memory"},
    [BENCH_SESSIONS] = {"sessions", 0, "N",
                        "number of sessions, spread over the servers\n"
                        "(default: 32)"},
    [BENCH_OUTSTANDING] = {"outstanding", 0, "N",
                           "maximum requests in flight per session\n"
                           "(default: 64)"},
    [BENCH_SIZE] = {"size", 0, "BYTES", "data size of each znode (default: 1024)"},
    [BENCH_SECONDS] = {"seconds", 0, "N", "duration of the measurement (default: 5)"},
    [BENCH_WARM] = {"warm", 0, "N",
                    "seconds of warm-up before the measurement\n"
                    "(default: 1)"},
    [BENCH_RATE] = {"rate", 0, "N",
                    "send N requests per second in total without\n"
                    "waiting for responses (open loop)"},
    [BENCH_READS] = {"reads", 0, "N",
                     "percentage of reads in the mixed workload\n"
                     "(default: 50)"},
    [BENCH_HISTORY] = {"history", 0, "OUT",
                       "run contending operations on a few znodes,\n"
                       "and record their history for `sim check`"},
    [BENCH_JAAS] = {"jaas", 0, "FILE",
                    "log in with the section Client of this JAAS\n"
                    "file (DIGEST-MD5); --servers use it too"},
    [BENCH_JSON] = {"json", 0, NULL, "print the results as one JSON object"},
    [BENCH_TSV] = {"tsv", 0, NULL,
                   "print the results as tab-separated values,\n"
                   "with a header line"},
};

enum bench_format {
    BENCH_AS_TEXT,
    BENCH_AS_JSON,
    BENCH_AS_TSV
};

struct bench_figures {
    uint64_t per_second, cpu_percent, cpu_ns; /* cpu_ns is per operation */
    uint64_t latency_us[7];                   /* min mean p50 p90 p99 p99.9 max */
};

static void figures_of(const struct bench_result *result, struct bench_figures *figures)
{
    const struct bench_histogram *latency = &result->latency;
    uint64_t wall_us = result->wall_us > 0 ? result->wall_us : 1;

    *figures = (struct bench_figures){
        .per_second = result->operations * 1000000 / wall_us,
        .cpu_percent = result->cpu_us * 100 / wall_us,
        .cpu_ns = result->operations == 0 ? 0 : result->cpu_us * 1000 / result->operations,
        .latency_us =
            {
                latency->min / 1000,
                bench_histogram_mean(latency) / 1000,
                bench_histogram_at(latency, 500000) / 1000,
                bench_histogram_at(latency, 900000) / 1000,
                bench_histogram_at(latency, 990000) / 1000,
                bench_histogram_at(latency, 999000) / 1000,
                latency->max / 1000,
            },
    };
}

static const char *const latency_names[] = {"min_us", "mean_us", "p50_us", "p90_us",
                                            "p99_us", "p999_us", "max_us"};
#define LATENCY_COUNT (sizeof latency_names / sizeof latency_names[0])

static void print_text(const char *workload, const struct bench_plan *plan,
                       const struct bench_result *result)
{
    struct bench_figures figures;

    figures_of(result, &figures);
    printf("%s, %" PRIu32 " sessions", workload, plan->sessions);
    if (!plan->idle) {
        printf(" x %" PRIu32 " in flight, %" PRIu32 " bytes", plan->outstanding, plan->size);
    }
    if (plan->rate == 0) {
        printf(", closed loop, ");
    } else {
        printf(", open loop at %" PRIu64 "/s, ", plan->rate);
    }
    printf("%" PRIu64 ".%01" PRIu64 " s\n", result->wall_us / 1000000,
           result->wall_us / 100000 % 10);
    printf("%" PRIu64 " operations per second (%" PRIu64 " in total), %" PRIu64 " errors, %" PRIu32
           " sessions lost\n",
           figures.per_second, result->operations, result->errors, result->broken);
    printf("latency in us: min %" PRIu64 ", mean %" PRIu64 ", 50%% %" PRIu64 ", 90%% %" PRIu64
           ", 99%% %" PRIu64 ", 99.9%% %" PRIu64 ", max %" PRIu64 "\n",
           figures.latency_us[0], figures.latency_us[1], figures.latency_us[2],
           figures.latency_us[3], figures.latency_us[4], figures.latency_us[5],
           figures.latency_us[6]);
    printf("load generator: %" PRIu64 "%% of a core, %" PRIu64 " ns of CPU time per operation\n",
           figures.cpu_percent, figures.cpu_ns);
    if (plan->servers != NULL) {
        printf("servers (%" PRIu32 "): %" PRIu64 "%% of a core, %" PRIu64
               " ns of CPU time per operation, %" PRIu64 " KiB resident\n",
               plan->servers->count, result->servers_cpu_us * 100 / (result->wall_us + 1),
               result->servers_cpu_us * 1000 / (result->operations + 1), result->servers_kib);
    }
    if (result->errors > 0) {
        printf("first error: %s\n", zk_code_name(result->first_error));
    }
}

static void print_machine(const char *workload, const struct bench_plan *plan,
                          const struct bench_result *result, bool json)
{
    struct bench_figures figures;
    const struct {
        const char *name;
        uint64_t value;
    } rows[] = {
        {"sessions", plan->sessions},
        {"outstanding", plan->outstanding},
        {"size", plan->size},
        {"read_percent", plan->read_percent},
        {"rate", plan->rate},
        {"wall_us", result->wall_us},
        {"operations", result->operations},
        {"errors", result->errors},
        {"lost_sessions", result->broken},
        {"cpu_us", result->cpu_us},
        {"servers", plan->servers == NULL ? 0 : plan->servers->count},
        {"servers_cpu_us", result->servers_cpu_us},
        {"servers_kib", result->servers_kib},
    };
    const size_t count = sizeof rows / sizeof rows[0];

    figures_of(result, &figures);
    if (json) {
        struct json line = json_begin_file(stdout);

        line.spaced = true;
        json_put_str(&line, "workload", workload);
        for (size_t i = 0; i < count; i++) {
            json_put_u64(&line, rows[i].name, rows[i].value);
        }
        json_put_u64(&line, "per_second", figures.per_second);
        for (size_t i = 0; i < LATENCY_COUNT; i++) {
            json_put_u64(&line, latency_names[i], figures.latency_us[i]);
        }
        json_end_line(&line);
        return;
    }
    printf("workload");
    for (size_t i = 0; i < count; i++) {
        printf("\t%s", rows[i].name);
    }
    printf("\tper_second");
    for (size_t i = 0; i < LATENCY_COUNT; i++) {
        printf("\t%s", latency_names[i]);
    }
    printf("\n%s", workload);
    for (size_t i = 0; i < count; i++) {
        printf("\t%" PRIu64, rows[i].value);
    }
    printf("\t%" PRIu64, figures.per_second);
    for (size_t i = 0; i < LATENCY_COUNT; i++) {
        printf("\t%" PRIu64, figures.latency_us[i]);
    }
    printf("\n");
}

/* Set a number of the plan from an option, within its limits. */
static bool bench_number(struct bench_plan *plan, int option, const char *text, uint32_t *servers)
{
    static const struct {
        uint64_t min, max;
    } limits[] = {
        [BENCH_SESSIONS] = {1, 100000}, [BENCH_OUTSTANDING] = {1, 100000},
        [BENCH_SIZE] = {0, 1000000},    [BENCH_SECONDS] = {1, 86400},
        [BENCH_WARM] = {0, 3600},       [BENCH_RATE] = {1, 100000000},
        [BENCH_READS] = {0, 100},       [BENCH_SERVERS] = {1, BENCH_SERVERS_MAX},
    };
    uint64_t number;

    if (!cli_number(bench_options[option].name, text, limits[option].min, limits[option].max,
                    &number)) {
        return false;
    }
    switch (option) {
    case BENCH_SERVERS:
        *servers = (uint32_t)number;
        return true;
    case BENCH_SESSIONS:
        plan->sessions = (uint32_t)number;
        return true;
    case BENCH_OUTSTANDING:
        plan->outstanding = (uint32_t)number;
        return true;
    case BENCH_SIZE:
        plan->size = (uint32_t)number;
        return true;
    case BENCH_SECONDS:
        plan->run_us = number * 1000000;
        return true;
    case BENCH_WARM:
        plan->warm_us = number * 1000000;
        return true;
    case BENCH_RATE:
        plan->rate = number;
        return true;
    default: /* BENCH_READS */
        plan->read_percent = (uint32_t)number;
        return true;
    }
}

/* Run the load, first starting `servers` servers if that is not 0. On failure, sets `why`. */
static bool bench_measure(struct bench_plan *plan, uint32_t servers, struct bench_result *result,
                          char *why, uint32_t room)
{
    static struct bench_servers own;
    sigset_t interrupts;
    bool fine = true;

    sigemptyset(&interrupts); /* after an interrupt, remove nodes and stop servers as usual */
    sigaddset(&interrupts, SIGINT);
    sigaddset(&interrupts, SIGTERM);
    sigprocmask(SIG_BLOCK, &interrupts, NULL);
    if (servers > 0) {
        fine = bench_servers_start(&own, servers, plan->login == NULL ? NULL : plan->login->path,
                                   why, room);
        plan->servers = &own;
        plan->abandon = true;
        plan->hosts = own.hosts;
    }
    fine = fine && (plan->history != NULL ? bench_history : bench_load)(plan, result, why, room);
    if (servers > 0) {
        bench_servers_stop(&own);
    }
    return fine;
}

/* Set the share of reads. Prints an error on failure. */
static bool bench_workload(const char *workload, struct bench_plan *plan)
{
    static const char *const workloads[] = {"write", "read", "mixed", "idle", NULL};

    if (workload == NULL) {
        cli_error("bench", "expected a workload: write, read, mixed or idle");
        return false;
    }
    if (strcmp(workload, "write") == 0) {
        plan->read_percent = 0;
    } else if (strcmp(workload, "read") == 0) {
        plan->read_percent = 100;
    } else if (strcmp(workload, "idle") == 0) {
        plan->idle = true;
        plan->read_percent = 100;
        plan->rate = plan->rate > 0 ? plan->rate : plan->sessions / BENCH_PING_S + 1;
    } else if (strcmp(workload, "mixed") != 0) {
        cli_unknown("workload", workload, workloads);
        return false;
    }
    return true;
}

static int bench_run(const char *workload, struct bench_plan *plan, uint32_t servers,
                     enum bench_format format)
{
    static struct bench_result result;
    char why[1024];

    if (!bench_workload(workload, plan) ||
        (plan->history != NULL && !cli_can_write(plan->history))) {
        return CLI_USAGE;
    }
    if (!bench_measure(plan, servers, &result, why, sizeof why)) {
        cli_error("bench", why);
        return CLI_USAGE;
    }
    if (format != BENCH_AS_TEXT) {
        print_machine(workload, plan, &result, format == BENCH_AS_JSON);
    } else {
        print_text(workload, plan, &result);
    }
    return result.errors > 0 || result.broken > 0 ? CLI_VIOLATED : CLI_OK;
}

/* Run with the login of a JAAS file. */
static int bench_run_as(const char *jaas, const char *workload, struct bench_plan *plan,
                        uint32_t servers, enum bench_format format)
{
    static struct bench_login login;
    int result = CLI_USAGE;

    if (plan->history != NULL) {
        cli_error("bench", "--history cannot be combined with --jaas");
        return CLI_USAGE;
    }
    if (bench_login_read(&login, jaas)) {
        plan->login = &login;
        result = bench_run(workload, plan, servers, format);
    }
    bench_login_drop(&login);
    return result;
}

static int bench_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    static struct bench_servers others;
    uint32_t servers = 0;
    struct bench_plan plan = {.hosts = NULL,
                              .sessions = 32,
                              .outstanding = 64,
                              .size = 1024,
                              .read_percent = 50,
                              .warm_us = 1000000,
                              .run_us = 5000000};
    const char *workload = NULL;
    const char *value;
    const char *jaas = NULL;
    enum bench_format format = BENCH_AS_TEXT;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD && workload == NULL) {
            workload = value;
        } else if (option == CLI_WORD) {
            cli_error(value, "unexpected argument");
            return CLI_USAGE;
        } else if (option == BENCH_HOSTS) {
            plan.hosts = value;
        } else if (option == BENCH_PIDS) {
            if (!bench_servers_name(&others, value)) {
                cli_error(value, "expected a comma-separated list of ids of running processes");
                return CLI_USAGE;
            }
            plan.servers = &others;
        } else if (option == BENCH_HISTORY) {
            plan.history = value;
            plan.outstanding = 1;
        } else if (option == BENCH_JAAS) {
            jaas = value;
        } else if (option == BENCH_JSON || option == BENCH_TSV) {
            format = option == BENCH_JSON || format == BENCH_AS_JSON ? BENCH_AS_JSON : BENCH_AS_TSV;
        } else if (!bench_number(&plan, option, value, &servers)) {
            return CLI_USAGE;
        }
    }
    if (servers > 0 && plan.hosts != NULL) {
        cli_error("bench", "--hosts cannot be combined with --servers: use --hosts for running "
                           "servers, or --servers to start temporary ones");
        return CLI_USAGE;
    }
    plan.hosts = plan.hosts == NULL ? "127.0.0.1:2181" : plan.hosts;
    return jaas == NULL ? bench_run(workload, &plan, servers, format)
                        : bench_run_as(jaas, workload, &plan, servers, format);
}

const struct cli_command cli_bench = {
    .name = "bench",
    .usage = "bench write|read|mixed|idle [--hosts LIST | --servers N] ...",
    .summary = "Benchmarks Terrarium or Apache ZooKeeper servers. It connects to running servers\n"
               "(--hosts), or starts temporary Terrarium servers (--servers). The workload is\n"
               "write, read, mixed, or idle (sessions that only send pings). The command prints\n"
               "throughput, latency and CPU usage. Ctrl-C ends the measurement early.\n"
               "Exit code 1 means that requests failed or sessions were lost. Exit code 2 means\n"
               "that the benchmark could not start.",
    .example = "terrarium bench write --hosts zk1:2181,zk2:2181,zk3:2181 --sessions 32",
    CLI_OPTIONS(bench_options),
    .run = bench_main,
};
