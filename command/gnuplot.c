#include "command/gnuplot.h"

#include "command/command.h"
#include "command/files.h"
#include "command/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* `output` becomes the standard output of gnuplot. */
static bool gnuplot_run(const char *argument, int output)
{
    char program[] = "gnuplot";
    char *argv[] = {program, (char *)(uintptr_t)argument, NULL};
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status;
    int err = posix_spawn_file_actions_init(&actions);

    if (err == 0) {
        err = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        err = err != 0 ? err : cli_spawn(&child, &actions, argv);
        posix_spawn_file_actions_destroy(&actions);
    }
    if (err != 0) {
        fprintf(cli_message(),
                "--plot: cannot run gnuplot (%s); install it with `apt install gnuplot-nox`\n",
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

static bool gnuplot_draw(const char *argument, const char *path)
{
    int output = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    bool good;

    if (output < 0) {
        cli_error(path, strerror(errno));
        return false;
    }
    good = gnuplot_run(argument, output);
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

bool cli_plot_ready(const char *path)
{
    return gnuplot_draw("--version", "/dev/null") && cli_can_write(path);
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
