/* guided_program.c - switches to the instrumented program. `terrarium` is also the real server,
 * so it has no edge counters itself. */
#include "sim/campaign/guided.h"

#include "command/command.h"
#include "sim/search/guided/edges.h"
#include "sim/support/protocol_traits.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROGRAM "terrarium-guided"
#define CALLER  "TERRARIUM_GUIDED_CALLER" /* the commit of the program that started this one */

/* It is next to this program in a build directory, and in libexec when it is installed. */
static bool find_program(char *path, size_t room)
{
    static const char *const places[] = {"/" PROGRAM, "/../libexec/terrarium/" PROGRAM};
    char self[PATH_MAX] = {0};
    char *slash =
        readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? strrchr(self, '/') : NULL;

    for (uint32_t i = 0; slash != NULL && i < sizeof(places) / sizeof(places[0]); i++) {
        snprintf(path, room, "%.*s%s", (int)(slash - self), self, places[i]);
        if (access(path, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

bool guided_program_enter(int argc, char **argv)
{
    static char sim[] = "sim";
    static char fuzz[] = "fuzz";
    const char *caller = getenv(CALLER);
    char path[PATH_MAX + 64];
    char **words;

    if (caller != NULL && (edges_count() == 0 || strcmp(caller, cli_program.commit) != 0)) {
        cli_error(PROGRAM, "this program does not belong to the same build as `terrarium`; build "
                           "or install both again");
        return false;
    }
    if (edges_count() > 0 || !protocol_traits_of(campaign_guest()).has_edge_counters) {
        return true;
    }
    if (!find_program(path, sizeof(path))) {
        cli_option_warn("guided", "only states and probes guide this search, because the program "
                                  "with edge counters, " PROGRAM
                                  ", is missing (sim/search/guided/README.md)");
        return true;
    }
    words = calloc((size_t)argc + 4, sizeof(*words));
    if (words != NULL && setenv(CALLER, cli_program.commit, 1) == 0) {
        words[0] = path;
        words[1] = sim;
        words[2] = fuzz;
        memcpy(words + 3, argv, (size_t)argc * sizeof(*words));
        execv(path, words);
    }
    cli_error(path, strerror(errno));
    free(words);
    return false;
}
