/* runner_byz.h - carries out `byz` lines.
 *
 * A Byzantine node is a correct process whose outgoing records are altered, part by part and
 * differently for each receiver. It follows the protocol otherwise, so its altered messages are not
 * rejected at once.
 *
 * The lines apply in the order of the file. A line can make extra datagrams, which only the lines
 * below it apply to, so that no line feeds itself. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_BYZ_H
#define SIM_RUNNER_BYZANTINE_RUNNER_BYZ_H

#include "sim/runner/run.h"

void run_byz_set_up(struct run *run);
bool run_has_lies(const struct run *run);
/* A record is about to be sent: apply the `byz` lines to it. There must be some. */
enum sim_verdict run_byz_lines(struct run *run, const struct sim_event *event);
/* At the end of a run, report the lines that have altered nothing. */
void run_byz_idle(struct run *run);

#endif
