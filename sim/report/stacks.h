/* stacks.h - points the reader of a hang's report to --stacks. */
#ifndef SIM_REPORT_STACKS_H
#define SIM_REPORT_STACKS_H

#include "sim/runner/story.h"

#include <stdio.h>

/* Print a line if programs have failed to respond. `replay` is the command that repeats the run,
 * or NULL for the present one. `story` may be NULL. */
void cli_stacks_advise(FILE *out, const struct run_story *story, const char *replay);

#endif
