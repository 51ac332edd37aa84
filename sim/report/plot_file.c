#include "sim/report/plot_file.h"
#include "base/mem.h"
#include "base/quantity.h"
#include "command/command.h"
#include "command/gnuplot.h"
#include "sim/report/plot/plot.h"

#include <string.h>

bool cli_window(const char *text, uint64_t window_us[2])
{
    const char *dots = strstr(text, "..");
    int64_t from = 0;
    int64_t to = 0;

    if (dots == NULL || !quantity_read_time(span_make(text, (size_t)(dots - text)), false, &from) ||
        !quantity_read_time(span_text(dots + 2), false, &to) || from >= to) {
        fprintf(cli_message(), "--window: expected two times such as 130ms..160ms, found \"%s\"\n",
                text);
        return false;
    }
    window_us[0] = (uint64_t)from;
    window_us[1] = (uint64_t)to;
    return true;
}

static enum plot_format plot_format_of(const char *path)
{
    return strcmp(strrchr(path, '.'), ".svg") == 0 ? PLOT_SVG : PLOT_PNG;
}

bool cli_plot(const char *path, const uint64_t window_us[2], const struct run *run,
              const struct run_report *report)
{
    const struct plot_options options = {
        .format = plot_format_of(path), .from_us = window_us[0], .to_us = window_us[1]};
    struct mem_heap heap;
    struct bytes out;

    if (report->record == NULL || report->defect[0] != 0) {
        cli_error("--plot", "cannot draw a diagram, because the simulation did not start");
        return false;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    plot_script(run, report, &options, &out);
    return cli_plot_script(path, &out);
}

bool cli_plot_history(const char *path, const struct history_ops *history,
                      const struct history_result *result)
{
    const struct plot_options options = {.format = plot_format_of(path)};
    struct bytes out;

    bytes_init(&out, history->mem);
    plot_history_script(history, result, &options, &out);
    return cli_plot_script(path, &out);
}

bool cli_plot_txn(const char *path, const struct isolation_history *history,
                  const struct isolation_result *result)
{
    const struct plot_options options = {.format = plot_format_of(path)};
    struct bytes out;

    bytes_init(&out, history->mem);
    plot_txn_script(history, result, &options, &out);
    return cli_plot_script(path, &out);
}
