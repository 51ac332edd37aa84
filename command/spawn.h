/* spawn.h - starts a helper program, such as gnuplot or a checker. */
#ifndef COMMAND_SPAWN_H
#define COMMAND_SPAWN_H

#include <spawn.h>

/* posix_spawnp of words[0], with the environment of this process. Returns 0 or an errno. */
int cli_spawn(pid_t *child, const posix_spawn_file_actions_t *actions, char *const *words);

#endif
