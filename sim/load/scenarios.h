/* scenarios.h - reads the scenario files that a command line names. */
#ifndef SIM_LOAD_SCENARIOS_H
#define SIM_LOAD_SCENARIOS_H

#include "sim/scenario/scenario.h"

/* Parse a scenario, given by its path or by the short name of a bundled one (sim/load/shipped.h),
 * and print its problems. Returns NULL, after printing an error, if it cannot be run. */
struct scenario *cli_scenario(const char *typed, bool warnings);
/* The same without the files that it names, and without warnings. It cannot be run. */
struct scenario *cli_scenario_as_written(const char *typed);
/* The same for the lines of every random world. They may use the names that a world defines. */
struct scenario *cli_base_scenario(const char *typed);
/* From now on, the scenario with this name has this text, and needs no file. Both are lent. */
void cli_scenario_supply(const char *name, struct span text);
/* See struct cli_program: only a recording can be that long. */
bool cli_scenario_may_be_longer(struct span start);
/* False, after printing an error, if the protocol refuses the options of a line. */
bool cli_can_be_built(const struct scenario *scenario);
/* False, after printing an error, if none of a command's scenarios starts its servers. */
bool cli_use_programs(struct scenario *const *scenarios, uint32_t count);
/* Parse all files in the order of `paths`; NULL on failure. Free with cli_scenarios_drop. */
struct scenario **cli_scenarios(char **paths, uint32_t count);
void cli_scenarios_drop(struct scenario **scenarios, uint32_t count);
/* The seeds of its `fuzz` line. False if it names none. */
bool cli_seeds_of(const struct scenario *scenario, uint64_t *first, uint64_t *last);
/* For a file that is of no use as a scenario: print an error if its name explains why. */
bool cli_refuse_programs_file(const char *path);

#endif
