/* guided_program.c - switches to the instrumented program. `terrarium` is also the real server,
 * so it has no edge counters itself. */
#include "sim/source/fuzz/guided.h"

#include "command/command.h"
#include "command/places.h"
#include "sim/search/guided/edges.h"
#include "sim/support/protocol_traits.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROGRAM "terrarium-guided"
#define CALLER  "TERRARIUM_GUIDED_CALLER" /* the commit of the program that started this one */

bool guided_program_enter(int argc, char **argv)
{
    static char sim[] = "sim";
    static char fuzz[] = "fuzz";
    const char *caller = getenv(CALLER);
    char path[PATH_MAX];
    char **words;

    if (caller != NULL && (edges_count() == 0 || strcmp(caller, cli_program.commit) != 0)) {
        cli_error(PROGRAM, "this program does not belong to the same build as `terrarium`; build "
                           "or install both again");
        return false;
    }
    if (edges_count() > 0 || !protocol_traits_of(campaign_guest()).has_edge_counters) {
        return true;
    }
    if (!cli_find_own("libexec/terrarium/" PROGRAM, PROGRAM, path)) {
        cli_error("--guided",
                  "note: only states and probes guide this search, because the program "
                  "with edge counters, " PROGRAM ", is missing (sim/search/guided/README.md)");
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
