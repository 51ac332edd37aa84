/* zookeeper.h - ZooKeeper as a guest of the scenario runner: `cluster zookeeper voters=5`.
 *
 * The servers (protocol/server/server.h) and clients (protocol/client/client.h) run unmodified.
 * This folder adds names, scenario vocabulary and checks. docs/reference/scenarios-zookeeper.md
 * lists the vocabulary. */
#ifndef SIM_ZK_ZOOKEEPER_H
#define SIM_ZK_ZOOKEEPER_H

#include "sim/guest.h"

extern const struct guest zookeeper_guest;

/* The three ports and their codecs (sim_set_codec). Records are named as in
 * protocol/wire/README.md. */
#define ZK_PORT_CLIENT   2181u
#define ZK_PORT_QUORUM   2888u
#define ZK_PORT_ELECTION 3888u
extern const struct sim_codec zk_codec_client;
extern const struct sim_codec zk_codec_quorum;
extern const struct sim_codec zk_codec_election;

#endif
