/* calm_order.h - learns the order of a protocol's phases from a run without faults. The order in
 * which a guest declares its messages says little: Go sorts them by name. */
#ifndef SIM_SOURCE_RANDOM_CALM_ORDER_H
#define SIM_SOURCE_RANDOM_CALM_ORDER_H

#include "sim/generate/random/random.h"

/* Set ask->calm_order, if its worlds depend on it. A run that fails shows what it can; the worlds
 * will report its failure themselves. */
void calm_order_learn(struct world_options *ask);

#endif
