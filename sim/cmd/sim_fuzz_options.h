/* sim_fuzz_options.h - the command line of `sim fuzz`, and the campaign that it describes. */
#ifndef SIM_CMD_SIM_FUZZ_OPTIONS_H
#define SIM_CMD_SIM_FUZZ_OPTIONS_H

#include "sim/source/random/settings.h"
#include "sim/source/random/summary/summary.h"

/* sim_fuzz_twins.c: parse the value of --enumerate; then set the profile and the seeds, and print
 * the number of schedules. Both print an error on failure. */
bool cli_fuzz_enumerate_parse(const char *value, struct world_options *ask);
bool cli_fuzz_enumerate_begin(struct campaign_settings *settings, bool profile_given);

/* sim_fuzz_timeline.c: run the first world, print its timeline, and return the exit code. */
int cli_fuzz_timeline(const struct campaign_settings *settings);

#endif
