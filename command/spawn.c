#include "command/spawn.h"

#include <stddef.h>
#include <sys/prctl.h>

extern char **environ;

int cli_spawn(pid_t *child, const posix_spawn_file_actions_t *actions, char *const *words)
{
    /* The simulator may trap rdtsc (sim/programs/tracer/mirror.c). A child would inherit that. */
    (void)prctl(PR_SET_TSC, PR_TSC_ENABLE);
    return posix_spawnp(child, words[0], actions, NULL, words, environ);
}
