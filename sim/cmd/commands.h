/* commands.h - the commands that every program with the simulator has. */
#ifndef SIM_CMD_COMMANDS_H
#define SIM_CMD_COMMANDS_H

#include "command/command.h"

extern const struct cli_command cli_sim_run, cli_sim_twice, cli_sim_explain, cli_sim_format,
    cli_sim_shrink, cli_sim_fuzz, cli_sim_mutants, cli_sim_explore, cli_sim_check_service,
    cli_sim_maelstrom;

#endif
