/* sim_compose.h - starts the converter of Compose files, which is the Python program in
 * cli/compose/. */
#ifndef CLI_SIM_SIM_COMPOSE_H
#define CLI_SIM_SIM_COMPOSE_H

#include "command/command.h"

#include <limits.h>

#define COMPOSE_IMAGE_OPTION    \
    {"image", 0, "NAME=SOURCE", \
     "read the image NAME from a source such as docker-archive:FILE (repeatable)"}

#define COMPOSE_WITHOUT_OPTION {"without", 0, "A,B", "leave out these services of the Compose file"}

/* Find the file or folder `name` in one of two folders, as cli_find_own does. Prints an error on
 * failure. */
bool compose_find_shared(const char *installed, const char *source, const char *name,
                         char path[PATH_MAX]);

/* Replace this process by the converter. It gets the options in `argv`, which `command` has
 * accepted, and the words of `extra`, which ends with NULL. Returns an exit code on failure. */
int compose_execute(const struct cli_command *command, int argc, char **argv,
                    const char *const *extra);

#endif
