/* release.h - the option --release. */
#ifndef SIM_LOAD_RELEASE_H
#define SIM_LOAD_RELEASE_H

#include "sim/scenario/scenario.h"

/* Take the value of --release. Prints an error on failure. */
bool cli_release_set(const char *value);
/* The release that --release names, or NULL. */
const char *cli_release(void);
/* Apply --release to a valid scenario. The option overrides a `release` line, with a message. It
 * also changes scenario->text, from which a page runs the scenario again. Prints an error on
 * failure. */
bool cli_release_apply(struct scenario *scenario);
/* A new world has no saved schedule to keep, so only --release gives it quirks. */
void cli_release_renew(struct scenario *scenario);
/* After a pass: print a note if its programs had quirks. */
void cli_release_note(const struct scenario *scenario);

#endif
