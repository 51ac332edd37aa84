/* bench_pictures.c - `bench --plot`, which gives its data to bench.gp, and `bench --report`. */
#define _GNU_SOURCE 1 /* memmem */

#include "cli/bench/bench_in.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "cli/cli.h"
#include "command/cores.h"
#include "command/files.h"
#include "command/gnuplot.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

/* An installed program draws its benchmarks without any other file. */
static const uint8_t bench_script[] = {
#embed "bench.gp"
};

#define RANK_POINTS 60u

/* ---- the plot ---- */

/* A logarithmic axis has no 0. */
static double plotted_ms(uint64_t us)
{
    return (double)(us > 0 ? us : 1) / 1000;
}

/* The measurement whose seconds are shown: of the last round that has a result. */
static const struct measurement *find_shown(const struct study *study, uint32_t system)
{
    const struct measurement *shown = NULL;

    for (const struct measurement *it = study->first; it != NULL; it = it->next) {
        if (it->system == system && (it->best || shown == NULL || !shown->best)) {
            shown = it;
        }
    }
    return shown;
}

static void put_runs(FILE *out, const struct study *study, uint32_t system)
{
    const struct measurement *before = NULL;

    fprintf(out, "$runs%u << END\n", system + 1);
    for (;;) { /* by round, and then by rate */
        const struct measurement *next = NULL;

        for (const struct measurement *it = study->first; it != NULL; it = it->next) {
            bool later = before == NULL || it->round > before->round ||
                         (it->round == before->round && it->rate > before->rate);

            if (it->system == system && later && (it->rate > 0 || study->bound_us == 0) &&
                (next == NULL || (it->round == next->round && it->rate < next->rate))) {
                next = it;
            }
        }
        if (next == NULL) {
            break;
        }
        fprintf(out, "%s%u %llu %.3f %d\n",
                before != NULL && next->round > before->round ? "\n" : "", next->round,
                (unsigned long long)(study->bound_us > 0 ? next->rate : next->per_second),
                plotted_ms(next->latency_us[BENCH_P99]), next->best);
        before = next;
    }
    fprintf(out, "%sEND\n", before == NULL ? "1 0 1 0\n" : "");
}

static void put_ranks(FILE *out, const struct study *study, uint32_t system)
{
    static struct bench_histogram sum;
    const struct measurement *shown = find_shown(study, system);
    double rest = 0.5;

    sum = (struct bench_histogram){0};
    for (const struct measurement *it = study->first; it != NULL; it = it->next) {
        if (it == shown || (it->system == system && study->bound_us == 0)) {
            bench_histogram_join(&sum, &it->result.latency);
        }
    }
    fprintf(out, "$ranks%u << END\n", system + 1);
    for (uint32_t i = 0; i <= RANK_POINTS; i++) {
        fprintf(out, "%.3f %.3f\n", 1 / rest,
                plotted_ms(bench_histogram_at(&sum, (uint32_t)((1 - rest) * 1e6)) / 1000));
        rest *= 0.8676; /* down to 0.0001 */
    }
    fprintf(out, "END\n");
}

static void put_seconds(FILE *out, const struct measurement *shown, uint32_t system)
{
    fprintf(out, "$seconds%u << END\n", system + 1);
    for (uint32_t i = 0; i < shown->second_count; i++) {
        const struct bench_figures *it = &shown->seconds[i];

        fprintf(out, "%u %llu %llu", i + 1, (unsigned long long)it->operations,
                (unsigned long long)it->errors);
        if (it->operations + it->errors == 0) {
            fprintf(out, " NaN NaN NaN %d\n", it->killed);
        } else {
            fprintf(out, " %.3f %.3f %.3f %d\n", plotted_ms(it->latency_us[BENCH_P50]),
                    plotted_ms(it->latency_us[BENCH_P99]), plotted_ms(it->latency_us[BENCH_MAX]),
                    it->killed);
        }
    }
    /* gnuplot fails if a panel has no point. The wait of unanswered operations is a true one. */
    if (shown->second_count == 0 || shown->result.operations + shown->result.errors == 0) {
        fprintf(out, "%.1f 0 0 NaN NaN %.3f 0\n", shown->second_count + 0.5,
                plotted_ms(shown->latency_us[BENCH_MAX]));
    }
    fprintf(out, "END\n");
}

static void put_kills(FILE *out, const struct measurement *shown, uint32_t system)
{
    fprintf(out, "$kills%u << END\n", system + 1);
    for (uint32_t i = 0; i < shown->second_count; i++) {
        if (shown->seconds[i].killed) {
            fprintf(out, "%u %.3f\n", i, plotted_ms(study_outage_us(shown, i)));
        }
    }
    fprintf(out, "0 NaN\nEND\n");
}

static void put_script(FILE *out, const struct study *study, bool svg)
{
    const struct bench_plan *plan = &study->plan;
    uint32_t systems = find_shown(study, 1) == NULL ? 1 : 2;
    bool errors = false;
    bool killed = false;
    uint64_t gap_us = 1000;

    fprintf(out, "set terminal %s noenhanced background rgb 'white'\n",
            svg ? "svg size 1100,720 dynamic font 'sans-serif,13'"
                : "pngcairo size 1100,720 font 'sans,10'");
    fprintf(out, "heading = '%s%s: %u session%s, %u operation%s in flight each, %u bytes",
            study->interrupt != 0 ? "INTERRUPTED: " : "", study->workload, plan->sessions,
            cli_plural(plan->sessions), plan->outstanding, cli_plural(plan->outstanding),
            plan->size);
    fprintf(out, plan->rate > 0 ? ", %llu per second'\n" : "'\n", (unsigned long long)plan->rate);
    for (uint32_t system = 0; system < systems; system++) {
        const struct measurement *shown = find_shown(study, system);

        ENSURE(shown != NULL);
        put_runs(out, study, system);
        put_ranks(out, study, system);
        put_seconds(out, shown, system);
        put_kills(out, shown, system);
        errors = errors || shown->result.errors > 0;
        gap_us = MAX(shown->result.gap_us, gap_us);
        killed = killed || shown->result.kills > 0;
    }
    fprintf(out, "name1 = '%s'\nname2 = '%s'\n", study->systems[0].name,
            study->systems[systems - 1].name);
    fprintf(out, "systems = %u\nrounds = %u\nbound_ms = %.3f\nseconds = %llu\n", systems,
            study->last->round, (double)study->bound_us / 1000,
            (unsigned long long)plan->run_us / 1000000);
    fprintf(out, "freezes = %d\n", plan->freezes);
    fprintf(out, "errors = %d\nkill_every = %d\n", errors, killed ? (int)plan->kill_every : 0);
    fprintf(out, "outage_ms = %.3f\n", plotted_ms(gap_us));
    fwrite(bench_script, 1, sizeof bench_script, out);
}

bool pictures_plot(const struct study *study, const char *path)
{
    struct mem_heap heap;
    struct bytes script;
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    put_script(out, study, strcmp(strrchr(path, '.'), ".svg") == 0);
    fclose(out);
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&script, &heap.mem);
    bytes_raw(&script, text, len);
    free(text);
    return cli_plot_script(path, &script);
}

/* ---- the report ---- */

static void put_processor(FILE *out)
{
    FILE *file = fopen("/proc/cpuinfo", "re");
    char model[208] = "unknown processor";
    char line[512];

    while (file != NULL && fgets(line, sizeof line, file) != NULL &&
           sscanf(line, "model name : %200[^\n]", model) != 1) {
    }
    if (file != NULL) {
        fclose(file);
    }
    rows_put_html(out, model);
}

static void put_setting(FILE *out, const struct study *study, int argc, char **argv)
{
    struct utsname system = {0};
    time_t now = time(NULL);
    struct tm parts;
    char date[40];

    fputs("<h2>Settings and hardware</h2>\n<dl><dt>Command<dd><code>terrarium bench", out);
    for (int i = 0; i < argc; i++) {
        char buffer[4096];
        char shown[4096];
        struct text word;

        text_init(&word, shown, sizeof shown);
        bench_settings_print_argument(argv[i], &word);
        text_init(&word, buffer, sizeof buffer);
        text_char(&word, ' ');
        cli_shell_word(&word, shown);
        rows_put_html(out, buffer);
    }
    strftime(date, sizeof date, "%Y-%m-%d %H:%M UTC", gmtime_r(&now, &parts));
    fprintf(out, "</code>\n<dt>Date<dd>%s\n<dt>Terrarium<dd>commit %s\n<dt>Load generator<dd>",
            date, cli_program.commit);
    put_processor(out);
    (void)uname(&system);
    fprintf(out, ", %u cores, %ld MiB, Linux ", cli_cores(),
            sysconf(_SC_PHYS_PAGES) / (1048576 / sysconf(_SC_PAGESIZE)));
    rows_put_html(out, system.release);
    for (uint32_t i = 0; i < study->system_count; i++) {
        const struct system *it = &study->systems[i];

        fprintf(out, "\n<dt>Servers: %s<dd>", it->name);
        if (it->hosts == NULL) {
            fprintf(out, "%u on the same machine, with every write fsynced in ", it->servers.count);
        }
        rows_put_html(out, it->hosts == NULL ? it->servers.directory : it->hosts);
    }
    fputs("</dl>\n", out);
}

static bool put_picture(FILE *out, const struct study *study)
{
    const char *folder = getenv("TMPDIR");
    struct cli_text svg = {0};
    char path[512];
    bool fine;
    int file;

    snprintf(path, sizeof path, "%s/terrarium-plot-XXXXXX.svg", folder == NULL ? P_tmpdir : folder);
    file = mkstemps(path, 4);
    if (file < 0) {
        cli_error(path, strerror(errno));
        return false;
    }
    close(file);
    fine = pictures_plot(study, path) && cli_read(path, &svg);
    unlink(path);
    if (fine) {
        const char *start = memmem(svg.at, svg.len, "<svg", 4);

        fwrite(start == NULL ? "" : start, 1,
               start == NULL ? 0 : svg.len - (size_t)(start - svg.at), out);
        free(svg.at);
    }
    return fine;
}

bool pictures_report(const struct study *study, int argc, char **argv)
{
    FILE *out = fopen(study->report, "we");
    bool fine;

    if (out == NULL) {
        cli_error(study->report, strerror(errno));
        return false;
    }
    fprintf(
        out,
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>Benchmark: %s</title>\n"
        "<style>body{font:15px/1.5 system-ui,sans-serif;max-width:72rem;margin:1rem auto;"
        "padding:0 1rem}pre{background:#f3f1ea;padding:.7rem}pre,div{overflow-x:auto}"
        "table{border-collapse:collapse;margin:1rem 0}th,td{padding:.2rem .6rem;"
        "text-align:right;white-space:nowrap;border-bottom:1px solid #ddd}dt{font-weight:600}"
        "</style>\n<h1>Benchmark: %s</h1>\n<pre>",
        study->workload, study->workload);
    text_results(out, study); /* it has no sign that HTML would interpret */
    fputs("</pre>\n", out);
    fine = put_picture(out, study);
    put_setting(out, study, argc, argv);
    fputs("<h2>All results</h2>\n", out);
    rows_print(out, study, AS_HTML);
    if (fclose(out) != 0) {
        cli_error(study->report, strerror(errno));
        return false;
    }
    return fine;
}
