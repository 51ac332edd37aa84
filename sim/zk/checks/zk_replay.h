/* zk_replay.h - replays a recording of `terrarium test-server`, and compares the results.
 *
 * `connection` lines repeat the bytes that external clients sent through the door
 * (sim/world/door.h), and list the bytes that they received. The first difference violates the
 * check `replay`. cli/testserver/README.md describes the lines. */
#ifndef SIM_ZK_CHECKS_ZK_REPLAY_H
#define SIM_ZK_CHECKS_ZK_REPLAY_H

#include "sim/zk/zk_guest.h"

/* Prepare the run for the door, the process `door`. Returns false if memory ran out. */
bool zk_replay_open(struct zk_run *zk, uint32_t door, bool verify);
/* Start all processes of a world with a door, in the order in which test-server starts them. */
void zk_replay_begin(struct guest_run *run);
/* Returns false if the answer does not come from the door. */
bool zk_replay_on_answer(struct zk_run *zk, const struct sim_event *event);
/* Report results that are still missing, or that the recording does not have. */
void zk_replay_end(struct zk_run *zk);

extern const struct guest_param zk_connection_params[5];
enum err zk_run_connection(struct guest_run *run, const struct guest_call *call);
#define ZK_VERB_CONNECTION                                                     \
    {"connection",                                                             \
     GUEST_ON_NONE,                                                            \
     false,                                                                    \
     false,                                                                    \
     zk_connection_params,                                                     \
     5,                                                                        \
     "connection {N} of a recorded client: {EVENT}[ {TEXT}][ the bytes {raw}]" \
     "[, or a longer response with any zxid{-p}]",                             \
     zk_run_connection}

#endif
