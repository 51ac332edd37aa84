/* zk_probes.h - coverage: the states, faults in those states, operations and responses that a run
 * has reached.
 *
 * A fuzzer that finds no bug proves little unless its coverage is known. Each probe is a named
 * counter (guest_run.reached). `sim fuzz` adds them up and lists those that stayed at 0. Pairs of a
 * state and a fault are generated from tables, so a new fault gets its own probes. See
 * docs/reference/searches.md. */
#ifndef SIM_ZK_REPORT_ZK_PROBES_H
#define SIM_ZK_REPORT_ZK_PROBES_H

#include "sim/zk/zk_guest.h"

/* Situations, besides trace events, pairs and operations: X(NAME, "name", why thousands of random
 * worlds may not reach it, or NULL). */
#define ZK_MILESTONE_MAP(X)                                                                 \
    X(DIFF_FOLLOWER, "a follower is brought up by DIFF", NULL)                              \
    X(DIFF_OBSERVER, "an observer is brought up by DIFF", NULL)                             \
    X(TRUNC_FOLLOWER, "a follower is brought up by TRUNC", NULL)                            \
    X(TRUNC_OBSERVER, "an observer is brought up by TRUNC",                                 \
      "observers receive only committed transactions")                                      \
    X(SNAP_FOLLOWER, "a follower is brought up by SNAP", NULL)                              \
    X(SNAP_OBSERVER, "an observer is brought up by SNAP", NULL)                             \
    X(LEADS_AGAIN, "a server leads two epochs in a row", NULL)                              \
    X(LEADER_RETURNS, "a leader comes back after another one", NULL)                        \
    X(TWO_LEAD, "two servers believe that they lead", NULL)                                 \
    X(NOBODY_FOLLOWS, "a leader serves while nobody follows it", NULL)                      \
    X(EPOCH_SKIPPED, "an epoch was promised and never established", NULL)                   \
    X(ROUND_MANY, "an election needs ten rounds", NULL)                                     \
    X(INHERITED, "a new leader commits what its predecessor only proposed", NULL)           \
    X(FORGOTTEN, "a new leader leaves out what its predecessor proposed", NULL)             \
    X(EMPTY_DISK, "a member starts with an empty disk and there are transactions", NULL)    \
    X(SNAPSHOT_BASE, "a server recovers from a snapshot and a log behind it", NULL)         \
    X(SYNC_DISK_ERROR, "a disk fails while its server is brought up", NULL)                 \
    X(SESSION_MOVED, "a session goes on at another server", NULL)                           \
    X(SESSION_REOPENED, "a client has a second session", NULL)                              \
    X(SESSION_LEFT_NODES, "a session ends and takes ephemerals along", NULL)                \
    X(EXPIRED_CONNECTED, "a session expires that its client thinks connected", NULL)        \
    X(LOST_COMMITTED, "a write of unknown fate is committed", NULL)                         \
    X(LOST_GONE, "a write of unknown fate never happens", NULL)                             \
    X(MULTI_REFUSED, "a multi is refused for one of its operations", NULL)                  \
    X(DAMAGED_REFUSED, "a server refuses to start with its files", NULL)                    \
    X(DEAF_CLIENT, "a client reads nothing", NULL)                                          \
    X(LARGE_WRITE, "a client writes 100 kB or more at once", NULL)                          \
    X(NO_MEMORY, "a server exits for lack of memory", NULL)                                 \
    X(LAG_FILE_FULL, "a learner is dropped because the disk of its lag file is full", NULL) \
    X(LAG_FILE_LIMIT, "a learner reaches the limit of its lag files", NULL)                 \
    X(SNAP_OUTDATED, "a snapshot transfer needs too many copies", NULL)                     \
    X(LEADER_SILENT, "a learner leaves a silent leader before syncLimit", NULL)             \
    X(FOLLOWERS_SILENT, "a leader leaves silent followers before syncLimit", NULL)          \
    X(NEEDED_FOLLOWER, "a needed follower gets a snapshot instead of its backlog", NULL)    \
    X(FRESH_AGAIN, "a learner with a slow disk catches up and serves clients again", NULL)  \
    X(PRESSED_ELECTION, "a server looks for a leader while a client is under back pressure", NULL)

enum zk_milestone {
#define X(name, text, rare) ZK_MILESTONE_##name,
    ZK_MILESTONE_MAP(X)
#undef X
    ZK_MILESTONES
};

#define ZK_PROBES (TRACE_COUNT + 317u)
/* The name of the probe; returns why thousands of random worlds may not reach it, or NULL. */
const char *zk_probe_name(uint32_t probe, struct text *name);

void zk_probe_milestone(const struct zk_run *zk, enum zk_milestone milestone);
/* An operation of a client is finished, with the result `op->code`. */
void zk_probe_answer(const struct zk_run *zk, const struct zk_ask *op);
/* A watch event has reached its client, for a watch of that kind (one bit of enum zk_watch). */
void zk_probe_event(const struct zk_run *zk, uint32_t watch, int32_t type);
/* A trace event of a server, before it has any other effect. */
void zk_probe_server(const struct zk_run *zk, const struct sim_event *event);
/* The run is over. */
void zk_probe_end(const struct zk_run *zk);
/* guest.fault */
void zk_probe_fault(struct guest_run *run, uint32_t process, const char *fault);

#endif
