/* zk_fuzz.h - generates random ZooKeeper worlds, each as the text of a scenario file.
 *
 * A seed determines one world: the number of servers, their settings, the workload, and which
 * faults happen at which time or event. Features are omitted at random, so that one feature cannot
 * hide the bugs that another would expose ("swarm testing", Groce et al. 2012). Each fault has its
 * own line; only choices that are made again for each record, fsync or power loss stay in a `fuzz`
 * line. In the last part of a world all faults are healed, and the ensemble must converge and serve
 * requests. See docs/reference/searches.md. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_H
#define SIM_ZK_FUZZ_ZK_FUZZ_H

#include "sim/generate/random/random.h"

enum zk_fuzz_profile {
    ZK_FUZZ_QUIET, /* no faults: tests the harness */
    ZK_FUZZ_NETWORK,
    ZK_FUZZ_CRASH,
    ZK_FUZZ_DISK,
    ZK_FUZZ_CLOCK,
    ZK_FUZZ_RECONFIG, /* membership changes during crashes and partitions */
    ZK_FUZZ_DAMAGE,   /* files of a minority are corrupted */
    ZK_FUZZ_ALL,
    ZK_FUZZ_BYZANTINE, /* one Byzantine server, and sometimes a Byzantine client */
    ZK_FUZZ_SASL,      /* as `all`, but every world has SASL users */
    ZK_FUZZ_SATURATED, /* as `all`, but every world is saturated */
    ZK_FUZZ_WIPE,      /* every world wipes servers, one at a time */
    ZK_FUZZ_PROFILES
};

extern const struct random_generator zk_fuzz;
extern const struct random_losses zk_fuzz_losses;

#endif
