/* runner_reliable.h - `links=reliable`: the links that most BFT papers and libraries assume.
 *
 * A datagram between honest processes is sent again until it has arrived, and arrives once. So
 * partitions and losses only delay it, and may change the order. Its sender's crash ends that. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_RELIABLE_H
#define SIM_RUNNER_BYZANTINE_RUNNER_RELIABLE_H

#include "sim/runner/run.h"

void run_reliable_set_up(struct run *run);

#endif
