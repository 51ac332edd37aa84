/* unmodified_python.c - the placeholder {python}.
 *
 * With pyenv and similar tools, `python3` is a script that starts a dozen processes before the
 * interpreter. A search would repeat those at every start of a program. */
#include "base/minmax.h"
#include "cli/sim/programs/unmodified.h"
#include "command/spawn.h"

#include <limits.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns 0 on failure. */
static pid_t start_query(int output)
{
    static char name[] = "python3";
    static char flags[] = "-Ic";
    static char code[] = "import os, sys; os.write(1, os.fsencode(sys.executable))";
    char *const words[] = {name, flags, code, NULL};
    posix_spawn_file_actions_t actions;
    pid_t pid = 0;

    if (posix_spawn_file_actions_init(&actions) != 0) {
        return 0;
    }
    if (posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO) != 0 ||
        cli_spawn(&pid, &actions, words) != 0) {
        pid = 0;
    }
    posix_spawn_file_actions_destroy(&actions);
    return pid;
}

char *unmodified_python(void)
{
    static char path[PATH_MAX];
    int ends[2];

    if (path[0] == 0 && pipe(ends) == 0) {
        const pid_t pid = start_query(ends[1]);
        ssize_t len;

        close(ends[1]);
        len = read(ends[0], path, sizeof(path) - 1);
        path[MAX(len, 0)] = 0;
        close(ends[0]);
        if (pid != 0) {
            (void)waitpid(pid, NULL, 0);
        }
    }
    return path[0] == '/' && access(path, X_OK) == 0 ? path : NULL;
}
