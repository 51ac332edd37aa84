/* decisions.h - the decisions of unmodified servers: the lines that match the first `agree` pattern
 * of the scenario. See docs/byzantine/faults.md. */
#ifndef SIM_PROGRAMS_LAYER_DECISIONS_H
#define SIM_PROGRAMS_LAYER_DECISIONS_H

#include "sim/runner/runner.h"

/* Empty if the scenario has no `agree` condition. */
struct span decisions_pattern(const struct scenario *scenario);
/* The line with that pattern; NULL if there is none. */
const struct scn_line *decisions_line(const struct scenario *scenario);

/* Call this before the first process starts. */
void decisions_set_up(struct run *run);
void decisions_take_line(struct run *run, uint32_t process, struct span line);

#endif
