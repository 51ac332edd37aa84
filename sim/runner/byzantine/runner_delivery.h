/* runner_delivery.h - counts the altered and reused messages that reach honest processes. A pass
 * says little if all of them were lost on their way. */
#ifndef SIM_RUNNER_BYZANTINE_RUNNER_DELIVERY_H
#define SIM_RUNNER_BYZANTINE_RUNNER_DELIVERY_H

#include "sim/runner/run.h"

struct run_delivered *run_delivered_of(struct run *run);
/* Add one to this member of run_delivered_of when the message that is being sent has arrived. */
void run_delivery_await(struct run *run, const struct sim_event *event, uint64_t *counter);

#endif
