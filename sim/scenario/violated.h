/* violated.h - compares checks and lines with what a saved finding has violated.
 *
 * That text is the name of a check, perhaps followed by ": " and a message, or the condition of an
 * expectation. `sim explore` writes only the word "expectation" for the latter. */
#ifndef SIM_SCENARIO_VIOLATED_H
#define SIM_SCENARIO_VIOLATED_H

#include "sim/scenario/scenario.h"

bool violated_is(struct span violated, struct span name);
bool violated_is_line(struct span violated, const struct scn_line *line);

#endif
