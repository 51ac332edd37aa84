/* impact.h - the world reports what a fault has really done, at the place where it does it.
 *
 * A fault that is merely switched on has tested nothing. The runner therefore waits for these
 * reports (sim/runner/evidence/runner_obligations.c). Reporting never changes the world. */
#ifndef SIM_WORLD_IMPACT_H
#define SIM_WORLD_IMPACT_H

#include "sim/sim.h"

/* X(NAME, "what has not happened if the impact is missing") */
#define SIM_IMPACT_MAP(X)                                                          \
    X(BLOCKED, "no message or connection attempt met the cut link")                \
    X(HELD, "no existing connection had data to hold back")                        \
    X(LOST, "no message was lost")                                                 \
    X(DOUBLED, "no datagram was duplicated")                                       \
    X(REORDERED, "no datagram was reordered")                                      \
    X(CHOPPED, "no stream segment was split")                                      \
    X(RESET, "no stream segment reset its connection")                             \
    X(DELAYED, "no message got a different latency")                               \
    X(LATE, "no message was late")                                                 \
    X(NARROWED, "no message was sent with that bandwidth")                         \
    X(BROKEN, "there was no connection to break")                                  \
    X(REROUTED, "no new connection was redirected")                                \
    X(LOOKED_UP, "the name was not looked up")                                     \
    X(MISDIALED, "no process dialed the old address")                              \
    X(PROXIED, "the proxy had to answer no connection attempt by itself")          \
    X(HANDSHAKE, "no new connection began a handshake")                            \
    X(HEALED, "no link had a fault")                                               \
    X(KILLED, "no running process was stopped") /* from here on: at one process */ \
    X(POWERED_OFF, "no running process lost power")                                \
    X(STARTED, "no process was started")                                           \
    X(PAUSED, "no running process was paused")                                     \
    X(RESUMED, "no process was resumed")                                           \
    X(THREAD_HELD, "no thread of an unmodified program was stalled")               \
    X(UNREAD, "no data arrived on the connections of the deaf process")            \
    X(CLOCK, "no running process had a different clock")                           \
    X(STARVED, "no allocation failed")                                             \
    X(SYNC_IGNORED, "no fsync was ignored")                                        \
    X(SYNC_FAILED, "no fsync failed")                                              \
    X(IO_FAILED, "no disk operation failed")                                       \
    X(NO_SPACE, "no write met the full disk")                                      \
    X(STALLED, "no disk operation hung")                                           \
    X(SYNCED, "no fsync took a different time")                                    \
    X(REPAIRED, "no disk had a fault")                                             \
    X(DAMAGED, "no file changed")                                                  \
    X(SAVED, "there was no file to back up")                                       \
    X(SENT, "the process sent nothing")
enum sim_impact {
#define X(name, missing) SIM_IMPACT_##name,
    SIM_IMPACT_MAP(X)
#undef X
    SIM_IMPACTS
};

/* Sets of impacts. */
#define IMPACT(name)    (1ull << SIM_IMPACT_##name)
#define IMPACTS_NETWORK (IMPACT(HEALED) - 1)
#define IMPACTS_CRASH   (IMPACT(KILLED) | IMPACT(POWERED_OFF))
#define IMPACTS_DISK    (IMPACT(REPAIRED) - IMPACT(SYNC_IGNORED))
#define IMPACTS_FAULTS                                                                  \
    (IMPACTS_NETWORK | IMPACTS_CRASH | IMPACTS_DISK | IMPACT(PAUSED) | IMPACT(UNREAD) | \
     IMPACT(THREAD_HELD) | IMPACT(CLOCK) | IMPACT(STARVED) | IMPACT(DAMAGED))

/* `from` and `to` are the direction of a link; for an impact at one process they are equal. */
typedef void sim_impact_call(void *context, enum sim_impact impact, uint32_t from, uint32_t to);
struct sim_impacts {
    uint64_t wanted;
    sim_impact_call *call;
    void *context;
};
/* From now on, report the impacts in `wanted`. */
void sim_want_impacts(struct sim *sim, struct sim_impacts impacts);
/* For code outside sim/world/ that applies a fault. */
void sim_report_impact(const struct sim *sim, enum sim_impact impact, uint32_t from, uint32_t to);

/* True if guest_buggify has returned true for this site, or if the world cannot know that. */
bool sim_has_buggified(const struct sim *sim, uint32_t site);
/* The processes make these choices in another program. */
void sim_buggify_elsewhere(struct sim *sim);

#endif
