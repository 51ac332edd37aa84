/* main_server.c - the entry point of `terrarium-server`, which is installed as bin/terrarium.
 *
 * It has the commands of an operator, but no simulator. It passes every other command line to the
 * complete program, including help and mistakes, so that users see only one program. */
#include "cli/cli.h"
#include "command/places.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static const struct cli_command *const commands[] = {CLI_SERVER_COMMANDS, CLI_OTHER_COMMANDS, NULL};

static bool is_own(const char *word)
{
    for (uint32_t i = 0; commands[i] != NULL; i++) {
        if (strcmp(word, commands[i]->name) == 0) {
            return true;
        }
    }
    return false;
}

int main(int argc, char **argv)
{
    char complete[PATH_MAX];

    cli_program = (struct cli_program){.name = "terrarium",
                                       .sim = "terrarium sim ",
                                       .commit = cli_commit(),
                                       .commands = commands,
                                       .lacks_simulator = true};
    cli_accept_version_flag(argc, argv);
    if ((argc > 1 && is_own(argv[1])) || !cli_find_complete(complete)) {
        return cli_main(argc, argv);
    }
    execv(complete, argv);
    cli_error(complete, strerror(errno));
    return CLI_USAGE;
}
