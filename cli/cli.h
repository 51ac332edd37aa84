/* cli.h - the commands that only `terrarium` has, and what they share. */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include "command/command.h"

struct guest;
/* The protocols that are built into `terrarium`; NULL-terminated. */
extern const struct guest *const cli_built_guests[];
/* The commit that `terrarium` was built from: version.c. */
const char *cli_commit(void);

/* Turn `--version`, `-v` or `-V` as the first argument into the command `version`. */
void cli_accept_version_flag(int argc, char **argv);

/* Read a line from standard input, with terminal echo off. Prints an error on failure. */
bool cli_read_password(const char *command, char *buffer, int size);

struct scenario;
/* `expand` of struct cli_host: incident/own_ensemble.c. */
bool own_ensemble_expand(const struct scenario *scenario, struct bytes *out);

extern const struct cli_command cli_sim_list, cli_sim_check, cli_sim_new, cli_sim_images,
    cli_server, cli_shell, cli_word, cli_log, cli_snapshot, cli_version, cli_bench, cli_recover,
    cli_log_copy, cli_digest, cli_hand_over, cli_backup, cli_incident;
/* The commands that need no simulator. The help lists them before and after those that do. */
#define CLI_SERVER_COMMANDS                                                                 \
    &cli_server, &cli_shell, &cli_word, &cli_hand_over, &cli_backup, &cli_digest, &cli_log, \
        &cli_log_copy, &cli_snapshot, &cli_recover
#define CLI_OTHER_COMMANDS &cli_bench, &cli_version

#endif
