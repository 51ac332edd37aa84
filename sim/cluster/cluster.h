/* cluster.h - the guests whose servers are any unmodified program
 * (docs/your-system/servers.md). */
#ifndef SIM_CLUSTER_CLUSTER_H
#define SIM_CLUSTER_CLUSTER_H

#include "sim/guest.h"

#define CLUSTER_TOPOLOGIES    "grid|line|tree|tree2|tree3|tree4|total"
#define CLUSTER_DISTRIBUTIONS "constant|uniform|exponential"
#define CLUSTER_WORKLOADS                                                                \
    "echo|broadcast|g-set|lin-kv|unique-ids|g-counter|pn-counter|kafka|txn-rw-register|" \
    "txn-list-append"

/* Servers with sockets of their own, and a client program that translates requests. */
extern const struct guest programs_guest;
/* Servers that exchange Maelstrom's messages on their standard input and output. */
extern const struct guest maelstrom_guest;

struct scenario;
/* True if the program with this name in --program runs as that process. */
bool cluster_runs(const struct scenario *scenario, const char *program, struct span process,
                  bool client);

/* What zookeeper= needs from sim/zk/, which the simulator's library does not contain. */
struct cluster_ensemble {
    const struct guest *guest;
    /* The process that is added next is an application of the ensemble. */
    enum err (*adopt)(struct guest_run *run);
};
void cluster_set_ensemble(struct cluster_ensemble zookeeper);

#endif
