#include "sim/report/plot_file.h"
#include "base/mem.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/report/plot/plot.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* `output` becomes the standard output of gnuplot. */
static bool gnuplot_run(const char *script, int output)
{
    char program[] = "gnuplot";
    char *argv[] = {program, (char *)(uintptr_t)script, NULL};
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status;
    int err = posix_spawn_file_actions_init(&actions);

    if (err == 0) {
        err = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        err = err != 0 ? err : posix_spawnp(&child, program, &actions, NULL, argv, environ);
        posix_spawn_file_actions_destroy(&actions);
    }
    if (err != 0) {
        fprintf(cli_message(), "--plot: cannot run gnuplot (%s); install the package gnuplot-nox\n",
                strerror(err));
        return false;
    }
    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR) {
            cli_error("--plot", strerror(errno));
            return false;
        }
    }
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        cli_error("--plot", "gnuplot failed (see above)");
        return false;
    }
    return true;
}

static bool gnuplot_draw(const char *script, const char *path)
{
    int output = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    bool good;

    if (output < 0) {
        cli_error(path, strerror(errno));
        return false;
    }
    good = gnuplot_run(script, output);
    close(output);
    return good;
}

bool cli_plot_name(const char *path)
{
    const char *dot = strrchr(path, '.');

    if (dot == NULL || (strcmp(dot, ".svg") != 0 && strcmp(dot, ".png") != 0)) {
        cli_error("--plot", "expected a file name that ends in .svg or .png");
        return false;
    }
    return true;
}

/* Search PATH as posix_spawnp does. */
static bool has_program(const char *name)
{
    const char *path = getenv("PATH");

    for (const char *at = path == NULL ? "/bin:/usr/bin" : path;; at++) {
        size_t len = strcspn(at, ":");
        char file[PATH_MAX];

        if (snprintf(file, sizeof(file), "%.*s/%s", (int)len, at, name) < PATH_MAX &&
            access(len == 0 ? name : file, X_OK) == 0) {
            return true;
        }
        at += len;
        if (*at == 0) {
            return false;
        }
    }
}

bool cli_plot_ready(const char *path)
{
    if (!has_program("gnuplot")) {
        cli_error("--plot",
                  "this option requires gnuplot; install it with `apt install gnuplot-nox`");
        return false;
    }
    return cli_can_write(path);
}

bool cli_window(const char *text, uint64_t window_us[2])
{
    const char *dots = strstr(text, "..");
    int64_t from = 0;
    int64_t to = 0;

    if (dots == NULL || !scn_read_time(span_make(text, (size_t)(dots - text)), false, &from) ||
        !scn_read_time(span_text(dots + 2), false, &to) || from >= to) {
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

bool cli_plot_script(const char *path, struct bytes *out)
{
    const char *directory = getenv("TMPDIR");
    char script[512];
    bool good = false;
    int file;

    snprintf(script, sizeof(script), "%s/terrarium-plot-XXXXXX",
             directory == NULL ? P_tmpdir : directory);
    file = mkstemp(script);
    if (file < 0) {
        cli_error(script, strerror(errno));
    } else {
        close(file);
        good = !out->failed && cli_write(script, bytes_span(out)) && gnuplot_draw(script, path);
        unlink(script);
    }
    bytes_drop(out);
    return good;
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
