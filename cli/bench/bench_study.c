/* bench_study.c - runs the measurements: alternating rounds, and sweeps over the rate. */
#include "cli/bench/bench_in.h"

#include "base/minmax.h"
#include "cli/bench/load/bench_history.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define SWEEP_STEPS      8u /* up to the throughput of a closed loop */
#define SWEEP_MISSES_MAX 2u
#define SWEEP_HALVINGS   2u
/* A measurement is disturbed if it has lost more than both of these to other programs. The second
 * covers the resolution of the clocks, and the routine work of an idle machine. */
#define DISTURBED_CPU_PERCENT  20u /* of its own CPU time */
#define DISTURBED_WALL_PERCENT 5u  /* of its duration */

/* ---- one measurement ---- */

struct watcher {
    const struct study *study;
    struct measurement *measurement;
};

static void on_second(void *context, uint32_t second, const struct bench_figures *figures)
{
    const struct watcher *watcher = context;

    watcher->measurement->seconds[second - 1] = *figures;
    watcher->measurement->second_count = second;
    if (watcher->study->progress) {
        text_second(stderr, watcher->study, second, figures);
    }
}

static bool has_several(const struct study *study)
{
    return study->rounds > 1 || study->system_count > 1 || study->bound_us > 0;
}

static bool load_system(struct study *study, uint32_t index, struct bench_plan *plan,
                        struct bench_result *result)
{
    struct system *system = &study->systems[index];
    bool own = system->hosts == NULL;
    char why[BENCH_WHY_BYTES];
    bool fine;

    plan->hosts = own ? system->servers.hosts : system->hosts;
    plan->servers = system->has_servers ? &system->servers : NULL;
    plan->exact_zxids = own && !system->program.apache && system->program.path == NULL;
    fine = (!own || bench_servers_restore(&system->servers, why, sizeof why)) &&
           (plan->history != NULL ? bench_history : bench_load)(plan, result, why);
    if (!fine) {
        cli_error("bench", why);
    } else if (why[0] != '\0') {
        fprintf(cli_message(), "bench: warning: %s\n", why);
    }
    return fine;
}

/* NULL, after printing an error, on failure. */
static struct measurement *measure(struct study *study, uint32_t system, uint32_t round,
                                   uint64_t rate)
{
    struct measurement *made = calloc(1, sizeof *made);
    struct bench_figures *seconds = calloc(study->plan.run_us / 1000000, sizeof *seconds);
    struct watcher watcher = {study, made};
    struct bench_plan plan = study->plan;
    const struct bench_result *result;

    if (made == NULL || seconds == NULL) {
        cli_error("bench", "out of memory");
    } else {
        *made = (struct measurement){
            .system = system, .round = round, .rate = rate, .seconds = seconds};
        plan.rate = rate;
        plan.abandon = study->systems[system].hosts == NULL && !has_several(study);
        plan.asks_version = study->system_count > 1;
        plan.on_second = on_second;
        plan.context = &watcher;
    }
    if (made == NULL || seconds == NULL || !load_system(study, system, &plan, &made->result)) {
        free(made);
        free(seconds);
        return NULL;
    }
    result = &made->result;
    bench_latencies(&result->latency, made->latency_us);
    made->per_second = result->operations * 1000000 / (result->wall_us > 0 ? result->wall_us : 1);
    /* A kill must fail the requests that are in flight at that server. */
    made->failed = result->unanswered > 0 || result->operations == 0 ||
                   (result->kills > 0 ? result->errors > result->interrupted
                                      : result->errors > 0 || result->broken > 0);
    *(study->last == NULL ? &study->first : &study->last->next) = made;
    study->last = made;
    if (has_several(study)) {
        text_brief(stderr, study, made);
    }
    return made;
}

/* ---- a sweep ---- */

struct sweep {
    struct study *study;
    uint32_t system, round;
    struct measurement *best;
    uint64_t missed; /* the lowest rate above `best` that has missed the bound; 0: none */
    bool broken;
};

/* True if the rate keeps the bound. */
static bool sweep_try(struct sweep *sweep, uint64_t rate)
{
    struct measurement *made = sweep->broken || bench_is_interrupted(0)
                                   ? NULL
                                   : measure(sweep->study, sweep->system, sweep->round, rate);

    sweep->broken = sweep->broken || (made == NULL && !bench_is_interrupted(0));
    if (made == NULL || bench_is_interrupted(0)) {
        return false;
    }
    if (made->failed || made->latency_us[BENCH_P99] > sweep->study->bound_us) {
        sweep->missed = sweep->missed == 0 || rate < sweep->missed ? rate : sweep->missed;
        return false;
    }
    sweep->missed = sweep->missed < rate ? 0 : sweep->missed;
    sweep->best = made;
    return true;
}

/* Rise in equal steps until two in a row miss the bound. Then halve the last interval. */
static bool sweep_rates(struct study *study, uint32_t system, uint32_t round)
{
    const struct measurement *closed = measure(study, system, round, 0);
    struct sweep sweep = {.study = study, .system = system, .round = round};
    uint64_t most = closed == NULL ? 0 : closed->per_second;
    uint32_t misses = 0;

    for (uint32_t step = 1; most > 0 && step <= SWEEP_STEPS && misses < SWEEP_MISSES_MAX; step++) {
        misses = sweep_try(&sweep, (most * step + SWEEP_STEPS - 1) / SWEEP_STEPS) ? 0 : misses + 1;
    }
    for (uint32_t i = 0; i < SWEEP_HALVINGS && sweep.best == NULL && sweep.missed >= 4; i++) {
        (void)sweep_try(&sweep, sweep.missed / 4);
    }
    for (uint32_t i = 0; i < SWEEP_HALVINGS && sweep.best != NULL && sweep.missed > 0; i++) {
        (void)sweep_try(&sweep, (sweep.best->rate + sweep.missed) / 2);
    }
    if (sweep.best != NULL && !bench_is_interrupted(0)) { /* a higher rate was not tried */
        sweep.best->best = true;
    }
    return closed != NULL && !sweep.broken;
}

/* ---- all measurements ---- */

/* A JVM needs time for its compiler, and the first round should not differ from the others. */
static bool system_start(struct study *study, uint32_t index)
{
    static struct bench_result ignored;
    struct system *system = &study->systems[index];
    struct bench_plan plan = study->plan;
    char why[BENCH_WHY_BYTES];

    system->has_servers = true;
    if (!bench_servers_start(&system->servers, study->server_count, &system->program, why,
                             sizeof why)) {
        cli_error("bench", why);
        return false;
    }
    if (!system->program.apache || study->jvm_warm_s == 0 || plan.history != NULL) {
        return true;
    }
    fprintf(stderr, "warming up Apache for %u s\n", study->jvm_warm_s);
    plan.warm_us = 0;
    plan.run_us = (uint64_t)study->jvm_warm_s * 1000000;
    if (plan.weights[BENCH_IDLE] == 0) { /* a JVM compiles only code that has run very often */
        uint32_t busy = plan.size <= 4096 ? 1000 / plan.sessions : 0;

        plan.rate = 0;
        plan.outstanding = MAX(plan.outstanding, busy);
    }
    plan.kill_every = 0;
    return load_system(study, index, &plan, &ignored);
}

bool study_run(struct study *study)
{
    sigset_t interrupts;
    bool fine = true;

    sigemptyset(&interrupts); /* after an interrupt, remove znodes and stop servers as usual */
    sigaddset(&interrupts, SIGINT);
    sigaddset(&interrupts, SIGTERM);
    sigaddset(&interrupts, SIGPIPE);
    sigprocmask(SIG_BLOCK, &interrupts, NULL);
    for (uint32_t i = 0; i < study->system_count && fine; i++) {
        // NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): system_count is 1 or 2
        fine = study->systems[i].hosts != NULL || system_start(study, i);
    }
    for (uint32_t turn = 0; turn < study->rounds * study->system_count && fine; turn++) {
        uint32_t round = turn / study->system_count + 1;
        uint32_t system = (turn + round - 1) % study->system_count; /* A B, B A, A B */

        if (bench_is_interrupted(0)) {
            break;
        }
        fine = study->bound_us > 0 ? sweep_rates(study, system, round)
                                   : measure(study, system, round, study->plan.rate) != NULL;
    }
    study->interrupt = bench_interrupt();
    for (uint32_t i = 0; i < study->system_count; i++) {
        if (study->systems[i].hosts == NULL && study->systems[i].has_servers) {
            bench_servers_stop(&study->systems[i].servers);
        }
    }
    if (fine && study->first == NULL) {
        cli_error("bench", "interrupted before the measurement began");
    }
    return fine && study->first != NULL;
}

void study_drop(struct study *study)
{
    while (study->first != NULL) {
        struct measurement *first = study->first;

        study->first = first->next;
        free(first->seconds);
        free(first);
    }
}

/* ---- what a measurement was ---- */

const char *const study_kind_names[BENCH_KINDS] = {
#define X(kind, text) text,
    BENCH_KIND_MAP(X)
#undef X
};

uint32_t system_host_count(const struct system *system)
{
    uint32_t count = 0;

    for (const char *at = system->hosts; at != NULL && *at != '\0' && *at != '/';) {
        size_t len = strcspn(at, ",/");

        count += text_trim(span_make(at, len)).len > 0 ? 1 : 0;
        at += at[len] == ',' ? len + 1 : len;
    }
    return count;
}

uint32_t study_security(const struct study *study)
{
    return (study->plan.keys != NULL ? 1u : 0) +
           (study->plan.login.len + study->plan.digest.len > 0 ? 2u : 0);
}

bool measurement_was_disturbed(const struct measurement *measurement)
{
    const struct bench_result *result = &measurement->result;
    const uint64_t own_us = result->cpu_us + result->servers_cpu_us;

    return result->contended_us * 100 > own_us * DISTURBED_CPU_PERCENT &&
           result->contended_us * 100 > result->wall_us * DISTURBED_WALL_PERCENT;
}

const char *study_version(const struct study *study, uint32_t system)
{
    const char *version = "unknown";

    for (const struct measurement *it = study->first; it != NULL; it = it->next) {
        if (it->system == system && it->result.version[0] != '\0') {
            version = it->result.version;
        }
    }
    return version;
}

/* A gap that outlasts the measurement belongs to no second. */
uint64_t study_outage_us(const struct measurement *measurement, uint32_t index)
{
    uint64_t outage_us = 0;
    uint64_t longest_us = 0;
    uint32_t end = index + 1;

    while (end < measurement->second_count && !measurement->seconds[end].killed) {
        end++;
    }
    for (uint32_t i = 0; i < measurement->second_count; i++) {
        uint64_t gap_us = measurement->seconds[i].gap_us;

        longest_us = MAX(gap_us, longest_us);
        outage_us = i >= index && i < end && gap_us > outage_us ? gap_us : outage_us;
    }
    return end == measurement->second_count && measurement->result.gap_us > longest_us
               ? measurement->result.gap_us
               : outage_us;
}

/* ---- medians and ratios ---- */

const struct measurement *study_find(const struct study *study, uint32_t system, uint32_t round)
{
    const struct measurement *it = study->first;

    while (it != NULL &&
           (it->system != system || it->round != round || (study->bound_us > 0 && !it->best))) {
        it = it->next;
    }
    return it;
}

static int compare_values(const void *a, const void *b)
{
    double left = *(const double *)a;
    double right = *(const double *)b;

    return (left > right) - (left < right);
}

struct spread spread_of(double *values, uint32_t count)
{
    if (count == 0) {
        return (struct spread){0};
    }
    qsort(values, count, sizeof *values, compare_values);
    return (struct spread){(values[count / 2] + values[(count - 1) / 2]) / 2, values[0],
                           values[count - 1], count};
}

double metric_of(const struct measurement *measurement, enum metric metric)
{
    const struct bench_result *result = &measurement->result;

    switch (metric) {
    case METRIC_RATE:
        return (double)(measurement->best ? measurement->rate : measurement->per_second);
    case METRIC_P50:
        return (double)measurement->latency_us[BENCH_P50];
    case METRIC_P99:
        return (double)measurement->latency_us[BENCH_P99];
    case METRIC_CPU:
        return result->operations == 0
                   ? 0
                   : (double)result->servers_cpu_us * 1000 / (double)result->operations;
    case METRIC_MEMORY:
        return (double)result->servers_kib;
    case METRIC_GAP:
    case METRIC_COUNT:
        break;
    }
    return (double)result->gap_us;
}

struct spread study_spread(const struct study *study, uint32_t system, enum metric metric)
{
    double values[ROUNDS_MAX];
    uint32_t count = 0;

    for (uint32_t round = 1; round <= study->rounds; round++) {
        const struct measurement *found = study_find(study, system, round);

        if (found != NULL) {
            values[count++] = metric_of(found, metric);
        }
    }
    return spread_of(values, count);
}

/* In a sweep, any measurement can change the rate that is found. */
static bool round_is_withheld(const struct study *study, uint32_t round)
{
    for (const struct measurement *it = study->first; it != NULL; it = it->next) {
        if (it->round == round && measurement_was_disturbed(it)) {
            return study->system_count > 1 && !study->keeps_disturbed;
        }
    }
    return false;
}

uint32_t study_withheld_count(const struct study *study)
{
    uint32_t count = 0;

    for (uint32_t round = 1; round <= study->rounds; round++) {
        count += round_is_withheld(study, round) ? 1 : 0;
    }
    return count;
}

/* CPU time and memory are known only for local servers. */
static bool has_metric(const struct measurement *measurement, enum metric metric)
{
    return measurement != NULL && ((metric != METRIC_CPU && metric != METRIC_MEMORY) ||
                                   metric_of(measurement, metric) > 0);
}

struct spread study_ratio(const struct study *study, enum metric metric)
{
    double values[ROUNDS_MAX];
    uint32_t count = 0;

    for (uint32_t round = 1; round <= study->rounds; round++) {
        const struct measurement *one = study_find(study, 0, round);
        const struct measurement *other = study_find(study, 1, round);

        if (has_metric(one, metric) && has_metric(other, metric) && metric_of(other, metric) > 0 &&
            !round_is_withheld(study, round)) {
            values[count++] = metric_of(one, metric) / metric_of(other, metric);
        }
    }
    return spread_of(values, count);
}
