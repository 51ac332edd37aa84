/* link_uses.h - counts the moments at which the state of a link matters, seen by taps or not. */
#ifndef SIM_LINK_USES_H
#define SIM_LINK_USES_H

#include "sim/sim.h"

/* The number of times that `from` has dialed `to`, or that a segment of a stream was due at `to`,
 * whether it was then delivered, held back or discarded. The count wraps around. */
uint32_t sim_link_uses(struct sim *sim, uint32_t from, uint32_t to);

#endif
