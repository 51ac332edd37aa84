/* realnet.h - runs a scenario file with real processes: `sim run --live`
 * (docs/failover/real-processes.md).
 *
 * Each server is `terrarium server` of this same executable, and each client is the protocol's
 * client with real sockets. Each has its own network namespace; the stage forwards the packets
 * between them, and delays or drops some. It implements sim/world/outside.h, so everything else
 * about a scenario is the same as in a simulated world.
 *
 * Everything is removed when the processes end: namespaces have no names, and children do not
 * outlive their parent. Only the directory must be deleted. */
#ifndef CLI_SIM_REALNET_REALNET_H
#define CLI_SIM_REALNET_REALNET_H

#include "sim/load/host.h"
#include "sim/scenario/scenario.h"
#include "sim/world/outside.h"

struct realnet;

/* Enter new namespaces, in which this program then stays. If that is not permitted, prints an error
 * and returns NULL. */
struct realnet *realnet_make(void);
void realnet_drop(struct realnet *realnet);
/* The functions for one world; realnet_clear ends its processes. */
const struct sim_outside *realnet_outside(const struct realnet *realnet);
void realnet_clear(struct realnet *realnet);

/* Can every line of the scenario run with real processes? If `say`, report each line that cannot,
 * with its position. */
bool realnet_can_play(const struct scenario *scenario, bool say);

/* These functions, as `sim run --live` calls them. */
extern const struct cli_realnet realnet_processes;

#endif
