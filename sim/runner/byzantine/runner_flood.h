/* runner_flood.h - floods of datagrams, and the check that a server's memory does not follow them.
 *
 * A server may buffer some messages. So a flood is a finding only if the server still grows in its
 * second half, and grows by the steps in which it takes those messages. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_FLOOD_H
#define SIM_RUNNER_BYZANTINE_RUNNER_FLOOD_H

#include "sim/runner/run.h"

void run_floods_set_up(struct run *run);
/* Send the copies of a `flood` line behind the message that is being sent, which has these bytes.
 * False if the line has flooded this receiver before, or if that is no honest server. */
bool run_flood_begin(struct run *run, const struct scn_line *line, const struct sim_event *event,
                     struct span bytes);
/* True if the event is such a copy, which no `byz` line applies to. */
bool run_flood_takes(struct run *run, const struct sim_event *event);

#endif
