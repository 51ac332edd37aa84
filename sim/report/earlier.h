/* earlier.h - compares a failed scenario with the defaults of earlier releases. */
#ifndef SIM_REPORT_EARLIER_H
#define SIM_REPORT_EARLIER_H

#include "base/bytes.h"
#include "sim/scenario/scenario.h"

#include <stdio.h>

/* An earlier release with whose defaults a failed scenario holds. */
struct cli_earlier {
    const char *release; /* NULL if there is none */
    char settings[512];  /* the defaults that differ, as "KEY=VALUE\n" */
    bool bug;            /* a check or an assertion failed, which no release excuses */
    bool seeds;          /* the scenario has a range of seeds */
};
/* Look for the latest such release, if neither a line nor --release names one. The scenario has
 * failed with `seed`. This runs it again, with all the seeds of its `fuzz` line. */
void cli_earlier_find(const struct scenario *scenario, uint64_t seed, uint32_t jobs,
                      struct cli_earlier *earlier);
void cli_earlier_print(FILE *out, const struct cli_earlier *earlier);
/* Append an item of the summary's "earlier_releases" to those in `items`. */
void cli_earlier_json(struct bytes *items, const char *file, const struct cli_earlier *earlier);

#endif
