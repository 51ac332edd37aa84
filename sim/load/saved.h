/* saved.h - the comments at the top of a saved finding, which say what its replay needs and what
 * that should give (docs/simulate/regressions.md). They name programs, but never their commands. */
#ifndef SIM_LOAD_SAVED_H
#define SIM_LOAD_SAVED_H

#include "sim/scenario/scenario.h"

#include <stdio.h>

#define SAVED_FINGERPRINT "# Fingerprint when it was written: "
#define SAVED_PLACES      "# Shrinking has renamed the nodes: "

/* The rest of the comment with this beginning; empty if the top of the file has none. */
struct span saved_comment(const struct scenario *scenario, const char *start);

/* Write the comment that lists the programs and the checker of this process, if it has any. */
void saved_put_needs(FILE *out, const struct scenario *scenario);
void saved_put_rate(FILE *out, uint32_t failures, uint32_t seeds);
bool saved_has_needs(const struct scenario *scenario);
/* False, after printing an error, if one of them is missing. */
bool saved_needs_are_met(const struct scenario *scenario);

/* The path of the file with this ending next to NAME.scn; false if the name has another form. */
bool saved_path(const char *file, const char *ending, char *path, size_t room);
/* The command that replays a file which this process has saved. */
void saved_put_command(const char *file, struct text *command);

/* Is it a saved finding with programs? Its fingerprint is that of the whole run. */
bool saved_is_compared(const struct scenario *scenario);
/* What a replay with the file's own seed has given. */
struct saved_replay {
    uint64_t seed, fingerprint;
    bool passed;
};
/* Print notes on the standard error if it differs from the saved run. */
void saved_compare(const struct scenario *scenario, const struct saved_replay *replay);

#endif
