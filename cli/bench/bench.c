/* bench.c - the options of `terrarium bench`, and its exit code. */
#include "cli/bench/bench_in.h"

#include "base/minmax.h"
#include "base/quantity.h"
#include "cli/cli.h"
#include "cli/shell/shell_keys.h"
#include "command/files.h"
#include "command/gnuplot.h"
#include "protocol/config/properties.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PING_S         10u /* a third of the timeout, as clients do */
#define WEIGHT_MAX     1000000u
#define WORKLOAD_BYTES 160u

enum bench_option {
    OPTION_HOSTS,
    OPTION_SERVERS,
    OPTION_PROGRAM,
    OPTION_SET,
    OPTION_PIDS,
    OPTION_SESSIONS,
    OPTION_OUTSTANDING,
    OPTION_SIZE,
    OPTION_SECONDS,
    OPTION_WARM,
    OPTION_RATE,
    OPTION_READS,
    OPTION_HISTORY,
    OPTION_CHILDREN,
    OPTION_THREADS,
    OPTION_SWEEP,
    OPTION_KILL,
    OPTION_FREEZE,
    OPTION_AGAINST,
    OPTION_ROUNDS,
    OPTION_KEEP_DISTURBED,
    OPTION_JVM_WARM,
    OPTION_BASELINE,
    OPTION_THRESHOLD,
    OPTION_CONFIGURATION,
    OPTION_JAAS,
    OPTION_DIGEST,
    OPTION_SERIES,
    OPTION_DETAILS,
    OPTION_PLOT,
    OPTION_REPORT,
    OPTION_JSON,
    OPTION_TSV,
    OPTION_COUNT
};

static const struct cli_option bench_options[] = {
    [OPTION_HOSTS] = {"hosts", 0, "LIST",
                      "running servers, as HOST[:PORT],...[/CHROOT]\n"
                      "(default: 127.0.0.1:2181)"},
    [OPTION_SERVERS] = {"servers", 0, "N", "start N temporary local servers, 1 to 7"},
    [OPTION_PROGRAM] = {"program", 0, "WHAT",
                        "what --servers starts: binary (the default),\n"
                        "binary:PATH, apache or apache:DIR"},
    [OPTION_SET] = {"set", 0, "KEY=VALUE",
                    "set a zoo.cfg key of the temporary servers\n"
                    "(repeatable)"},
    [OPTION_PIDS] = {"pids", 0, "LIST",
                     "process ids of local servers in --hosts;\n"
                     "also measure their CPU time and memory"},
    [OPTION_SESSIONS] = {"sessions", 0, "N",
                         "number of sessions, spread over the servers\n"
                         "(default: 32)"},
    [OPTION_OUTSTANDING] = {"outstanding", 0, "N",
                            "maximum requests in flight per session\n"
                            "(default: 64)"},
    [OPTION_SIZE] = {"size", 0, "BYTES", "data size of each znode (default: 1024)"},
    [OPTION_SECONDS] = {"seconds", 0, "N", "duration of the measurement (default: 5)"},
    [OPTION_WARM] = {"warm", 0, "N",
                     "seconds of warm-up before the measurement\n"
                     "(default: 1)"},
    [OPTION_RATE] = {"rate", 0, "N",
                     "send N requests per second in total without\n"
                     "waiting for responses (open loop)"},
    [OPTION_READS] = {"reads", 0, "N",
                      "percentage of reads in the mixed workload\n"
                      "(default: 50)"},
    [OPTION_HISTORY] = {"history", 0, "OUT",
                        "run contending operations on a few znodes,\n"
                        "and record their history for `sim check`"},
    [OPTION_CHILDREN] = {"children", 0, "N", "number of children for list (default: 100)"},
    [OPTION_THREADS] = {"threads", 0, "N", "threads of the load generator (default: 1)"},
    [OPTION_SWEEP] = {"sweep", 0, "TIME",
                      "find the highest rate that keeps the 99th\n"
                      "percentile within TIME, such as 10ms"},
    [OPTION_KILL] = {"kill-leader", 0, "N", "kill the leader of --servers every N seconds"},
    [OPTION_FREEZE] = {"freeze-leader", 0, "N",
                       "freeze it instead, like a host that dies\n"
                       "without closing its connections"},
    [OPTION_AGAINST] = {"against", 0, "WHAT",
                        "alternate with a second ensemble: a list of\n"
                        "hosts, or servers as for --program"},
    [OPTION_ROUNDS] = {"rounds", 0, "N",
                       "repeat the measurement, and print medians\n"
                       "(default: 1, or 5 with only --against)"},
    [OPTION_KEEP_DISTURBED] = {"keep-disturbed", 0, NULL,
                               "also print the ratios of rounds that other\n"
                               "programs on this machine have disturbed"},
    [OPTION_JVM_WARM] = {"jvm-warm", 0, "N",
                         "seconds of load for Apache's servers after\n"
                         "they have started (default: 60)"},
    [OPTION_BASELINE] = {"baseline", 0, "FILE", "compare with the saved output of --json"},
    [OPTION_THRESHOLD] = {"threshold", 0, "PERCENT",
                          "exit with 1 if the result is so much worse\n"
                          "than the baseline (default: 10)"},
    [OPTION_CONFIGURATION] = {"client-configuration", 0, "FILE",
                              "TLS and SASL settings of a Java client"},
    [OPTION_JAAS] = {"jaas", 0, "FILE",
                     "log in with the section Client of this JAAS\n"
                     "file; --servers use it too"},
    [OPTION_DIGEST] = {"digest", 0, "FILE", "add the USER:PASSWORD in FILE with `addauth`"},
    [OPTION_SERIES] = {"series", 0, NULL,
                       "print a line for each second, also without\n"
                       "a terminal, and in JSON and TSV"},
    [OPTION_DETAILS] = {"details", 0, NULL,
                        "in JSON and TSV, add a row for each operation\n"
                        "of a mix, and for each kill"},
    [OPTION_PLOT] = {"plot", 0, "OUT", "draw the results as OUT.svg or OUT.png"},
    [OPTION_REPORT] = {"report", 0, "OUT", "write results, plot and hardware to OUT.html"},
    [OPTION_JSON] = {"json", 0, NULL, "print each result as one JSON object"},
    [OPTION_TSV] = {"tsv", 0, NULL,
                    "print the results as tab-separated values,\n"
                    "with a header line"},
};

/* The text of each option; NULL if it was not given, and "" for a flag. */
typedef const char *given_options[OPTION_COUNT];

static bool refuse(const char *what, const char *why)
{
    cli_error(what, why);
    return false;
}

/* ---- numbers ---- */

static bool read_numbers(given_options given, struct study *study)
{
    struct bench_plan *plan = &study->plan;
    enum bench_option failover = given[OPTION_FREEZE] ? OPTION_FREEZE : OPTION_KILL;
    bool five = given[OPTION_AGAINST] && !given[OPTION_SWEEP] && !given[failover];
    uint32_t seconds;
    uint32_t warm;
    uint32_t rate;
    int64_t bound_us = 0;
    const struct {
        enum bench_option option;
        uint32_t *value, least, most, usual;
    } rows[] = {
        {OPTION_SERVERS, &study->server_count, 1, BENCH_SERVERS_MAX, 3},
        {OPTION_SESSIONS, &plan->sessions, 1, 100000, 32},
        {OPTION_OUTSTANDING, &plan->outstanding, 1, 100000, 64},
        {OPTION_SIZE, &plan->size, 0, 1000000, 1024},
        {OPTION_SECONDS, &seconds, 1, 86400, given[OPTION_KILL] ? 30 : 5},
        {OPTION_WARM, &warm, 0, 3600, 1},
        {OPTION_RATE, &rate, 1, 100000000, 0},
        {OPTION_READS, &plan->read_percent, 0, 100, 50},
        {OPTION_CHILDREN, &plan->children, 0, 20000, 100},
        {OPTION_THREADS, &plan->threads, 1, BENCH_THREADS_MAX, 1},
        {failover, &plan->kill_every, 2, 86400, 0},
        {OPTION_ROUNDS, &study->rounds, 1, ROUNDS_MAX, five ? 5 : 1},
        {OPTION_JVM_WARM, &study->jvm_warm_s, 0, 3600, 60},
        {OPTION_THRESHOLD, &study->threshold_percent, 0, 1000, 10},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *text = given[rows[i].option];
        uint64_t number = rows[i].usual;
        char buffer[32];

        if (text != NULL && rows[i].option == OPTION_THRESHOLD) { /* 10% means 10 */
            snprintf(buffer, sizeof buffer, "%.*s", (int)strcspn(text, "%"), text);
            text = buffer;
        }
        if (text != NULL && !cli_number(bench_options[rows[i].option].name, text, rows[i].least,
                                        rows[i].most, &number)) {
            return false;
        }
        *rows[i].value = (uint32_t)number;
    }
    plan->freezes = failover == OPTION_FREEZE;
    if (plan->freezes && !given[OPTION_SECONDS]) {
        seconds = 4 * plan->kill_every; /* three failovers */
    }
    plan->run_us = (uint64_t)seconds * 1000000;
    plan->warm_us = (uint64_t)warm * 1000000;
    plan->rate = rate;
    plan->threads = MIN(plan->threads, plan->sessions);
    plan->outstanding = given[OPTION_HISTORY] && !given[OPTION_OUTSTANDING] ? 1 : plan->outstanding;
    if (given[OPTION_SWEEP] &&
        (!quantity_read_time(span_text(given[OPTION_SWEEP]), false, &bound_us) || bound_us <= 0)) {
        return refuse("--sweep", "expected a bound on the 99th percentile, such as 10ms or 500us");
    }
    study->bound_us = (uint64_t)bound_us;
    return true;
}

/* ---- the workload ---- */

/* Take "NAME" or "NAME=WEIGHT", and append it to `name` without blanks. */
static bool read_part(struct span part, struct bench_plan *plan, struct text *name)
{
    static const char *const kinds[] = {
#define X(kind, text) text,
        BENCH_KIND_MAP(X)
#undef X
            "mixed",
        NULL};
    const uint8_t *sign = memchr(part.at, '=', part.len);
    struct span word =
        text_trim(span_make(part.at, sign == NULL ? part.len : (size_t)(sign - part.at)));
    uint64_t weight = 1;
    uint32_t kind = 0;
    char buffer[64];

    snprintf(buffer, sizeof buffer, "%.*s", (int)word.len, (const char *)word.at);
    while (kinds[kind] != NULL && strcasecmp(buffer, kinds[kind]) != 0) {
        kind++;
    }
    if (kinds[kind] == NULL) {
        (void)cli_unknown("workload", buffer, kinds);
        return false;
    }
    if (sign != NULL &&
        (text_parse_u64(text_trim(span_make(sign + 1, part.len - (size_t)(sign + 1 - part.at))),
                        &weight) != ERR_OK ||
         weight == 0 || weight > WEIGHT_MAX)) {
        return refuse(buffer, "expected a weight from 1 to 1000000, as in write=70,list=30");
    }
    text_format(name, sign == NULL ? "%s%s" : "%s%s=%llu", name->len == 0 ? "" : ",", kinds[kind],
                (unsigned long long)weight);
    if (kind == BENCH_KINDS) {
        plan->weights[BENCH_READ] = plan->read_percent;
        plan->weights[BENCH_WRITE] = 100 - plan->read_percent;
    } else {
        plan->weights[kind] += (uint32_t)weight;
    }
    return !name->cut || refuse("workload", "the mix is too long; name each workload once");
}

static bool read_workload(const char *workload, struct study *study)
{
    static char buffer[WORKLOAD_BYTES];
    struct bench_plan *plan = &study->plan;
    uint64_t sum = 0;
    struct text name;

    if (workload == NULL) {
        return refuse("bench",
                      "expected a workload: write, read, mixed, create, multi, list, lock, "
                      "watch or idle, or a mix such as write=70,list=30");
    }
    text_init(&name, buffer, sizeof buffer);
    for (const char *at = workload; at != NULL; at = strchr(at, ',')) {
        at += name.len == 0 ? 0 : 1;
        if (!read_part(span_make(at, strcspn(at, ",")), plan, &name)) {
            return false;
        }
    }
    study->workload = buffer;
    if (strchr(buffer, ',') != NULL && (plan->weights[BENCH_IDLE] > 0 || strstr(buffer, "mixed"))) {
        return refuse("workload", "idle and mixed cannot be part of a mix");
    }
    for (uint32_t i = 0; i < BENCH_KINDS; i++) {
        sum += plan->weights[i];
    }
    plan->read_percent = (uint32_t)(((uint64_t)plan->weights[BENCH_READ] +
                                     plan->weights[BENCH_LIST] + plan->weights[BENCH_IDLE]) *
                                    100 / sum);
    if (plan->weights[BENCH_IDLE] > 0 && plan->rate == 0 && study->bound_us == 0) {
        plan->rate = plan->sessions / PING_S + 1;
    }
    return plan->history == NULL ||
           plan->weights[BENCH_READ] + plan->weights[BENCH_WRITE] + plan->weights[BENCH_IDLE] ==
               sum ||
           refuse("--history", "this option requires the workload write, read or mixed");
}

/* ---- the ensembles ---- */

/* False unless the text names a program. A host can be called apache too, with a port. */
static bool read_program(const char *text, struct system *system)
{
    const char *path = text + strcspn(text, ":");
    struct span word = span_make(text, (size_t)(path - text));

    if (!span_is(word, "apache") && !span_is(word, "binary")) {
        return false;
    }
    if (*path != '\0' && access(path + 1, F_OK) != 0 && path[1] >= '0' && path[1] <= '9') {
        return false;
    }
    system->program.apache = span_is(word, "apache");
    system->program.path = *path == '\0' ? NULL : path + 1;
    system->name = system->program.apache ? "Apache" : "Terrarium";
    return true;
}

static bool read_setting(const char *value, struct bench_settings *settings)
{
    const char *why = bench_settings_add(settings, value);

    return why == NULL || refuse("--set", why);
}

static bool read_systems(given_options given, struct study *study)
{
    struct system *first = &study->systems[0];
    struct system *second = &study->systems[1];
    const char *against = given[OPTION_AGAINST];
    bool starts_second = against != NULL && read_program(against, second);

    study->system_count = against == NULL ? 1 : 2;
    first->program.jaas = second->program.jaas = given[OPTION_JAAS];
    first->program.settings = second->program.settings = &study->settings;
    if (given[OPTION_HOSTS] &&
        (given[OPTION_PROGRAM] || (given[OPTION_SERVERS] && !starts_second))) {
        return refuse("bench",
                      "--hosts cannot be combined with --servers or --program: use --hosts "
                      "for running servers, or --servers to start temporary ones");
    }
    if (given[OPTION_HOSTS] || !(given[OPTION_SERVERS] || given[OPTION_PROGRAM] || starts_second)) {
        first->hosts = given[OPTION_HOSTS] ? given[OPTION_HOSTS] : "127.0.0.1:2181";
        first->name = "ensemble 1";
    } else if (!read_program(given[OPTION_PROGRAM] ? given[OPTION_PROGRAM] : "binary", first)) {
        return refuse("--program", "expected binary, binary:PATH, apache or apache:DIR");
    }
    if (against != NULL && !starts_second) {
        second->hosts = against;
        second->name = "ensemble 2";
    } else if (against != NULL && strcmp(first->name, second->name) == 0) {
        second->name = second->program.apache ? "other Apache" : "other Terrarium";
    }
    if (given[OPTION_PIDS] && !bench_servers_name(&first->servers, given[OPTION_PIDS])) {
        return refuse(given[OPTION_PIDS],
                      "expected a comma-separated list of ids of running processes");
    }
    first->has_servers = given[OPTION_PIDS] != NULL && first->hosts != NULL;
    if (given[OPTION_SET] && first->hosts != NULL && !starts_second) {
        return refuse("--set",
                      "this option configures only servers that bench starts; add --servers");
    }
    return study->plan.kill_every == 0 ||
           (first->hosts == NULL && second->hosts == NULL && study->server_count >= 3) ||
           refuse(study->plan.freezes ? "--freeze-leader" : "--kill-leader",
                  "this option kills only servers that bench starts; use "
                  "--servers 3 or more");
}

static bool options_fit(given_options given, const struct study *study)
{
    static const enum bench_option conflicts[][2] = {
        {OPTION_SWEEP, OPTION_RATE},      {OPTION_SWEEP, OPTION_KILL},
        {OPTION_HISTORY, OPTION_SWEEP},   {OPTION_HISTORY, OPTION_KILL},
        {OPTION_HISTORY, OPTION_AGAINST}, {OPTION_HISTORY, OPTION_ROUNDS},
        {OPTION_HISTORY, OPTION_DIGEST},  {OPTION_HISTORY, OPTION_PLOT},
        {OPTION_HISTORY, OPTION_REPORT},  {OPTION_KILL, OPTION_FREEZE},
        {OPTION_SWEEP, OPTION_FREEZE},    {OPTION_HISTORY, OPTION_FREEZE},
    };

    for (size_t i = 0; i < sizeof conflicts / sizeof conflicts[0]; i++) {
        if (given[conflicts[i][0]] && given[conflicts[i][1]]) {
            fprintf(cli_message(), "bench: --%s cannot be combined with --%s\n",
                    bench_options[conflicts[i][0]].name, bench_options[conflicts[i][1]].name);
            return false;
        }
    }
    if (given[OPTION_THRESHOLD] && !given[OPTION_BASELINE]) {
        return refuse("--threshold", "this option requires --baseline FILE");
    }
    if (study->plan.freezes && (uint64_t)study->plan.kill_every * 2000000 > study->plan.run_us) {
        return refuse(
            "--freeze-leader",
            "the measurement must last at least twice as long as this interval; raise --seconds");
    }
    return (uint64_t)study->plan.kill_every * 1000000 < study->plan.run_us ||
           refuse("--kill-leader",
                  "the measurement would end before the first kill; raise --seconds");
}

/* A script may pass the same options to every workload, so these are no errors. */
static void warn_ignored(given_options given, const struct study *study)
{
    const struct bench_plan *plan = &study->plan;
    const bool history = plan->history != NULL;
    const struct {
        enum bench_option option;
        bool ignored;
        const char *why;
    } rows[] = {
        {OPTION_READS, strcmp(study->workload, "mixed") != 0, "only the workload mixed uses it"},
        {OPTION_CHILDREN, plan->weights[BENCH_LIST] == 0, "only the workload list uses it"},
        {OPTION_SIZE, plan->weights[BENCH_IDLE] > 0, "the workload idle has no znodes"},
        {OPTION_JVM_WARM,
         history || !(study->systems[0].program.apache || study->systems[1].program.apache),
         "it applies to Apache servers that bench starts, and not with --history"},
        {OPTION_PIDS, study->systems[0].hosts == NULL, "bench knows the servers that it starts"},
        {OPTION_KEEP_DISTURBED, study->system_count == 1, "only --against prints ratios"},
        {OPTION_TSV, given[OPTION_JSON] != NULL, "--json overrides it"},
        {OPTION_DETAILS, study->format == AS_TEXT, "the text always has these details"},
        {OPTION_SERIES, history, "--history has no results for each second"},
        {OPTION_THREADS, history, "--history chooses its own threads"},
    };
    char why[160];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (given[rows[i].option] != NULL && rows[i].ignored) {
            snprintf(why, sizeof why, "this option has no effect, because %s", rows[i].why);
            cli_option_warn(bench_options[rows[i].option].name, why);
        }
    }
    if (given[OPTION_THREADS] != NULL && strtoul(given[OPTION_THREADS], NULL, 10) > plan->threads) {
        cli_option_warn("threads", "there is at most one thread for each session");
    }
}

/* Nothing that could fail is left until after the measurement. */
static bool outputs_are_ready(const struct study *study)
{
    const char *history = study->plan.history;

    return (history == NULL || cli_can_write(history)) &&
           (study->plot == NULL || (cli_plot_name(study->plot) && cli_plot_ready(study->plot))) &&
           (study->report == NULL || cli_plot_ready(study->report));
}

/* ---- TLS and logins ---- */

struct secrets {
    struct mem_heap heap;
    struct bytes login;
    struct cli_text digest;
};

static bool add_jaas(struct shell_keys *keys, const char *path)
{
    char buffer[4 * PATH_MAX];
    struct text property;

    text_init(&property, buffer, sizeof buffer);
    text_str(&property, "-D");
    properties_print(&property, span_text(CONFIG_JAAS_FILE_KEY), span_text(path));
    return shell_keys_add_property(keys, buffer) &&
           shell_keys_add_property(keys, "-Dzookeeper.sasl.clientconfig=Client");
}

static bool read_secrets(given_options given, struct secrets *secrets, struct bench_plan *plan)
{
    static struct shell_keys keys;
    const char *path = given[OPTION_DIGEST];
    struct span digest;

    if ((given[OPTION_CONFIGURATION] && !shell_keys_add_file(&keys, given[OPTION_CONFIGURATION])) ||
        (given[OPTION_JAAS] && !add_jaas(&keys, given[OPTION_JAAS])) ||
        !shell_keys_open(&keys, &plan->keys, &secrets->login)) {
        return false;
    }
    plan->login = bytes_span(&secrets->login);
    if (path == NULL || !cli_read_text(path, &secrets->digest)) {
        return path == NULL;
    }
    digest = span_make(secrets->digest.at, 0);
    while (digest.len < secrets->digest.len && digest.at[digest.len] != '\n' &&
           digest.at[digest.len] != '\r') {
        digest.len++;
    }
    plan->digest = digest;
    return (digest.len > 0 && memchr(digest.at, ':', digest.len) != NULL) ||
           refuse(path, "the first line must be USER:PASSWORD");
}

/* ---- the command ---- */

static int exit_code_of(const struct study *study)
{
    bool bad = false;

    for (const struct measurement *it = study->first; it != NULL; it = it->next) {
        bad =
            bad || (study->bound_us == 0 ? it->failed : !study_find(study, it->system, it->round));
    }
    if (study->interrupt != 0) { /* only failed requests are certain */
        return bad && study->bound_us == 0 ? CLI_VIOLATED : 128 + study->interrupt;
    }
    for (enum metric i = 0; i < METRIC_COUNT; i++) {
        bad = bad || baseline_is_missed(study, i);
    }
    return bad ? CLI_VIOLATED : CLI_OK;
}

static int bench_report(const struct study *study, int argc, char **argv)
{
    if (study->format == AS_TEXT) {
        text_results(stdout, study);
    } else {
        rows_print(stdout, study, study->format);
        text_disturbance(stderr, study);
    }
    fflush(stdout);
    return (study->plot == NULL || pictures_plot(study, study->plot)) &&
                   (study->report == NULL || pictures_report(study, argc, argv))
               ? exit_code_of(study)
               : CLI_USAGE;
}

static int bench_main(const struct cli_command *command, int argc, char **argv)
{
    static struct study study;
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct secrets secrets = {0};
    struct bench_settings settings = {0};
    given_options given = {0};
    const char *workload = NULL;
    const char *value;
    int result = CLI_USAGE;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD && workload != NULL) {
            cli_error(value, "unexpected argument");
            return CLI_USAGE;
        }
        if (option == OPTION_SET && !read_setting(value, &settings)) {
            return CLI_USAGE;
        }
        *(option == CLI_WORD ? &workload : &given[option]) =
            option == CLI_WORD || bench_options[option].value != NULL ? value : "";
    }
    study = (struct study){.plan.history = given[OPTION_HISTORY],
                           .settings = settings,
                           .format = given[OPTION_JSON]  ? AS_JSON
                                     : given[OPTION_TSV] ? AS_TSV
                                                         : AS_TEXT,
                           .series = given[OPTION_SERIES] != NULL,
                           .details = given[OPTION_DETAILS] != NULL,
                           .keeps_disturbed = given[OPTION_KEEP_DISTURBED] != NULL,
                           .plot = given[OPTION_PLOT],
                           .report = given[OPTION_REPORT],
                           .baseline = given[OPTION_BASELINE]};
    study.progress = study.series || given[OPTION_KILL] || given[OPTION_FREEZE] ||
                     (isatty(STDERR_FILENO) && !given[OPTION_SWEEP]);
    mem_heap_init(&secrets.heap, UINT64_MAX);
    bytes_init(&secrets.login, &secrets.heap.mem);
    if (read_numbers(given, &study) && options_fit(given, &study) && read_systems(given, &study) &&
        read_workload(workload, &study) && outputs_are_ready(&study) &&
        read_secrets(given, &secrets, &study.plan) &&
        (study.baseline == NULL || baseline_read(&study))) {
        warn_ignored(given, &study);
        result = study_run(&study) ? bench_report(&study, argc, argv) : CLI_USAGE;
    }
    study_drop(&study);
    tls_context_drop(study.plan.keys);
    bytes_drop(&secrets.login);
    free(secrets.digest.at);
    return result;
}

const struct cli_command cli_bench = {
    .name = "bench",
    .usage = "bench write|read|mixed|create|multi|list|lock|watch|idle [OPTIONS]",
    .summary = "Benchmarks Terrarium or Apache ZooKeeper servers. It connects to running servers\n"
               "(--hosts), or starts temporary ones (--servers). The workload can also be a mix,\n"
               "such as write=70,list=20,lock=10. The command prints throughput, latency and CPU\n"
               "usage, and removes its znodes afterwards. Ctrl-C ends the measurement early.\n"
               "Exit code 1 means that requests failed or were not answered, that connections\n"
               "broke, or that a bound or the baseline was missed. Exit code 2 means that the\n"
               "benchmark could not start, and 130 or 143 that it was interrupted.",
    .brief = "usage: terrarium bench WORKLOAD --hosts LIST   running servers, also Apache's\n"
             "       terrarium bench WORKLOAD --servers N    temporary local servers\n"
             "\n"
             "Measures the throughput and the latency of ZooKeeper servers. The WORKLOAD is\n"
             "write, read, mixed, create, multi, list, lock, watch or idle, or a mix such as\n"
             "write=70,list=30. LIST is HOST[:PORT],...[/CHROOT] (default: 127.0.0.1:2181).\n"
             "Exit code: 0 success, 1 requests or a bound failed, 2 it could not start.\n"
             "\n"
             "options:\n"
             "  --seconds N       duration of the measurement (default: 5)\n"
             "  --sessions N      number of sessions (default: 32)\n"
             "  --outstanding N   maximum requests in flight per session (default: 64)\n"
             "  --size BYTES      data size of each znode (default: 1024)\n"
             "  --sweep TIME      find the highest rate whose 99th percentile is within TIME\n"
             "  --kill-leader N   kill the leader of --servers every N seconds\n"
             "  --against WHAT    compare with other servers: a LIST, or apache\n"
             "  --report OUT      write the results and a plot as a web page\n"
             "  --json            print JSON for scripts\n",
    .example = "terrarium bench write --hosts zk1,zk2,zk3/team --sweep 10ms",
    CLI_OPTIONS(bench_options),
    .run = bench_main,
    .page = "docs/benchmark/tutorial.md",
};
