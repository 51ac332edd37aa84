/* bench_in.h - internal declarations of `terrarium bench` (docs/benchmark/tutorial.md).
 *
 * The options (bench.c) describe a study: measurements of one or two ensembles, in rounds
 * (bench_study.c). The other files report them. */
#ifndef CLI_BENCH_BENCH_IN_H
#define CLI_BENCH_BENCH_IN_H

#include "cli/bench/load/bench_load.h"
#include "command/command.h"

#include <stdio.h>

#define ROUNDS_MAX 100u

/* An ensemble under test. */
struct system {
    const char *name;  /* a fixed word, never the user's text */
    const char *hosts; /* NULL: the study starts its servers */
    struct bench_program program;
    struct bench_servers servers;
    bool has_servers; /* `servers` is valid */
};

struct measurement {
    struct measurement *next;
    uint32_t system, round; /* from 0 and from 1 */
    uint64_t rate;
    uint64_t per_second;
    bool failed; /* it had errors or unanswered requests, or nothing succeeded */
    bool best;   /* in a sweep: it has the highest rate within the bound */
    uint64_t latency_us[7];
    struct bench_figures *seconds;
    uint32_t second_count;
    struct bench_result result;
};

enum format {
    AS_TEXT,
    AS_JSON,
    AS_TSV,
    AS_HTML
};

/* What rounds, systems and saved results are compared by. */
enum metric {
    METRIC_RATE, /* of a sweep: the highest within the bound */
    METRIC_P50,
    METRIC_P99,
    METRIC_CPU,
    METRIC_GAP,
    METRIC_MEMORY,
    METRIC_COUNT
};

struct study {
    const char *workload;
    struct bench_settings settings;
    struct bench_plan plan;
    uint32_t server_count; /* to start for a system without hosts */
    uint32_t rounds, jvm_warm_s;
    uint64_t bound_us; /* of a sweep; 0: there is none */
    struct system systems[2];
    uint32_t system_count;
    enum format format;
    bool series, details, progress;
    bool keeps_disturbed; /* --keep-disturbed */
    const char *plot, *report, *baseline;
    uint32_t threshold_percent;
    double saved[METRIC_COUNT]; /* from the baseline; 0: unknown */
    struct measurement *first, *last;
    int interrupt; /* the signal that has cut the study short, or 0 */
};

/* ---- bench_study.c ---- */

/* False, after printing an error, if a measurement could not be made. */
bool study_run(struct study *study);
void study_drop(struct study *study);
/* The result of a round; NULL if it has none. */
const struct measurement *study_find(const struct study *study, uint32_t system, uint32_t round);

/* The outage after the kill at the start of second `index`: the longest gap before the next one. */
uint64_t study_outage_us(const struct measurement *measurement, uint32_t index);
/* The number of servers in --hosts; 0 if the study starts them. */
uint32_t system_host_count(const struct system *system);
/* 1 for TLS, plus 2 for a login. */
uint32_t study_security(const struct study *study);
extern const char *const study_kind_names[BENCH_KINDS];

struct spread {
    double median, low, high;
    uint32_t count;
};
/* This sorts the values. */
struct spread spread_of(double *values, uint32_t count);
/* 0 if the measurement does not have it. */
double metric_of(const struct measurement *measurement, enum metric metric);
struct spread study_spread(const struct study *study, uint32_t system, enum metric metric);
/* Did other programs take so much of the processors that it does not describe the servers? */
bool measurement_was_disturbed(const struct measurement *measurement);
/* The number of rounds whose ratios are withheld, because a measurement was disturbed. */
uint32_t study_withheld_count(const struct study *study);
/* The version that the system has reported last; "unknown" if it has none. */
const char *study_version(const struct study *study, uint32_t system);
/* Of the first system to the second one, round by round, except for the withheld rounds. */
struct spread study_ratio(const struct study *study, enum metric metric);

/* ---- bench_baseline.c ---- */

/* Read study->baseline. Prints an error on failure. */
bool baseline_read(struct study *study);
bool baseline_judges(const struct study *study, enum metric metric);
bool baseline_is_missed(const struct study *study, enum metric metric);

/* ---- bench_text.c, bench_rows.c: the same results for people and for programs ---- */

void text_second(FILE *out, const struct study *study, uint32_t second,
                 const struct bench_figures *figures);
/* One line about a measurement that is one of several. */
void text_brief(FILE *out, const struct study *study, const struct measurement *measurement);
void text_results(FILE *out, const struct study *study);
/* A warning, if a measurement was disturbed. text_results includes it. */
void text_disturbance(FILE *out, const struct study *study);
bool generator_was_limit(const struct measurement *measurement);
void rows_print(FILE *out, const struct study *study, enum format format);
void rows_put_html(FILE *out, const char *text);

/* ---- bench_pictures.c; both print an error on failure ---- */

bool pictures_plot(const struct study *study, const char *path);
bool pictures_report(const struct study *study, int argc, char **argv);

#endif
