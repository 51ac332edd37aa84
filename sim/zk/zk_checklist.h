/* zk_checklist.h - the checks of ZooKeeper, and the families that implement them.
 *
 * A check is a name that users see, with a guarantee. A family is one file of sim/zk/checks/ with
 * its own state (zk_family.h). Several families may report violations of one check. */
#ifndef SIM_ZK_ZK_CHECKLIST_H
#define SIM_ZK_ZK_CHECKLIST_H

#include "sim/runner/builtin.h"

/* Checks that are always on: X(NAME, "name", "guarantee"). Codes like EP-1 are explained in
 * docs/operate/guarantees.md and protocol/README.md. */
#define ZK_CHECK_MAP(X)                                                                            \
    X(ONE_LEADER, "one-leader",                                                                    \
      "each epoch has one leader, only that leader proposes in it, and the zxid counter never "    \
      "overflows (EP-1, EP-10, EP-15)")                                                            \
    X(EPOCHS, "epochs",                                                                            \
      "epochs on disk never decrease, acceptedEpoch is never below currentEpoch, and a quorum "    \
      "accepts an epoch before its leader continues (EP-3 to EP-5, EP-8)")                         \
    X(VOTE_TRUTH, "vote-truth",                                                                    \
      "a server's first vote matches its disk, and it changes its vote only to a better one "      \
      "(EP-12, EP-13)")                                                                            \
    X(AGREEMENT, "agreement",                                                                      \
      "a zxid identifies the same transaction on all servers at all times (ZA-7, ZA-8)")           \
    X(PREFIX, "prefix",                                                                            \
      "servers apply transactions in order and without gaps, and only committed ones while they "  \
      "serve clients (ZA-1 to ZA-5)")                                                              \
    X(DIGEST, "digest",                                                                            \
      "all trees at the same zxid have the same digest, including after recovery (DT-10, ST-6)")   \
    X(ACK_DURABLE, "ack-durable",                                                                  \
      "a learner acknowledges data to its leader only when the data is on disk (ZA-11, EP-11)")    \
    X(RECOVERY, "recovery",                                                                        \
      "after a restart, a server has every transaction that it acknowledged (ST-4, ZA-11)")        \
    X(COMMIT_DURABLE, "commit-durable",                                                            \
      "each committed transaction, and the history of each new epoch, is on the disks of a "       \
      "quorum (ZA-15, EP-8)")                                                                      \
    X(COMMITTED_KEPT, "committed-kept",                                                            \
      "every later leader has every committed transaction, and every quorum includes a server "    \
      "that has it (ZA-9, ZA-10, ZA-14)")                                                          \
    X(ACKNOWLEDGED, "acknowledged",                                                                \
      "a write that was acknowledged to a client is committed, with the zxid that the client "     \
      "received (CL-6)")                                                                           \
    X(SYNC_CHOICE, "sync-choice",                                                                  \
      "a leader sends DIFF only to a learner whose history is a prefix of its own (ST-14)")        \
    X(SESSION_ORDER, "session-order",                                                              \
      "a session never sees an older state than before (CL-3, CL-4)")                              \
    X(WATCH_ORDER, "watch-order",                                                                  \
      "a client receives a watch event before any reply that shows the change (WA-1, WA-3)")       \
    X(WATCH_ONCE, "watch-once", "a one-shot watch fires at most once (WA-2)")                      \
    X(SESSION_END, "session-end",                                                                  \
      "no transaction of a session is committed after the session is closed (SE-3), and no two "   \
      "clients use one session id (SE-1)")                                                         \
    X(EXPIRY, "expiry",                                                                            \
      "a session expires only after a whole timeout without a heartbeat and, unless there was a "  \
      "recent fault, not much later (SE-6, LV-5)")                                                 \
    X(IN_TURN, "in-turn",                                                                          \
      "responses come in the order of the requests, and a server disconnects a client only for a " \
      "true reason (CL-2, CL-9)")                                                                  \
    X(LEADER_KEPT, "leader-kept",                                                                  \
      "without a recent fault, a learner stays with a leader that is still leading, and never "    \
      "has to reject its packets (LV-1)")                                                          \
    X(MEMBERS, "membership",                                                                       \
      "a membership becomes active only when quorums of the old and the new members have it, and " \
      "a server never returns to an older one (LV-8)")                                             \
    X(EPHEMERALS, "ephemerals", "an ephemeral node exists exactly as long as its session (SE-4)")  \
    X(QUOTA, "quota",                                                                              \
      "a server's quota usage matches its tree, and the tree stays within its limit")              \
    X(ANSWERED, "answered",                                                                        \
      "a healthy server sends each response and watch event promptly (CL-9)")                      \
    X(UNBLOCKED, "unblocked", "a server that serves clients never blocks on a data or log file")   \
    X(SYNC, "sync",                                                                                \
      "a server does not answer a sync if its leader had already been replaced when the client "   \
      "sent it (CL-5)")                                                                            \
    X(UPKEEP, "upkeep",                                                                            \
      "servers take snapshots as snapCount requires, and remove a container after its last child " \
      "is deleted")                                                                                \
    X(HISTORY, "history",                                                                          \
      "every response to a client follows from the committed transactions (CL-1 to CL-8)")         \
    X(ONE_HOLDER, "one-holder",                                                                    \
      "a lock or election has at most one holder with a live session, and each new holder has a "  \
      "larger fencing token")                                                                      \
    X(REGISTRY, "registry",                                                                        \
      "a registry's member list contains every registered member, and no member whose session "    \
      "was closed")                                                                                \
    X(EXACTLY_ONCE, "exactly-once",                                                                \
      "no queue element is lost or taken twice, and a counter equals the sum of its increments")   \
    X(NO_ORPHAN, "no-orphan", "a client owns no lock nodes that it does not know of")              \
    X(PACKET_ORDER, "packet-order",                                                                \
      "a leader sends its packets in an order that Apache's followers and observers can handle")   \
    X(CLIENT_NOTIFIED, "client-notified",                                                          \
      "a client with an ephemeral node notices a lost connection before its session can expire: "  \
      "servers send to it only within its lease (SE-9)")                                           \
    X(CLIENTS_RELEASED, "clients-released",                                                        \
      "a server that cannot join the elected leader releases its clients within a tick (LV-7)")    \
    X(BUDGETS, "budgets",                                                                          \
      "each memory budget counter equals the memory that the server really holds, and the work "   \
      "of one step is bounded")                                                                    \
    X(HISTORY_KEPT, "history-kept",                                                                \
      "a server keeps its old files when a leader replaces committed transactions, but not when "  \
      "it was only lagging")                                                                       \
    X(NO_EXIT, "no-exit", "no honest process exits because of a message from a Byzantine process") \
    X(BLAME, "blame", "an honest server never names another honest server as faulty")              \
    X(REJOINS, "rejoins",                                                                          \
      "a learner does not join and leave one leader in a tight loop, nor rejoin with a snapshot "  \
      "that its leader has contradicted")                                                          \
    X(COMMITTED_QUORUM, "committed-quorum",                                                        \
      "with Byzantine servers, every quorum includes a server that has each committed "            \
      "transaction on disk")                                                                       \
    X(ONE_HISTORY, "one-history",                                                                  \
      "with Byzantine servers, all leaders continue one committed history")                        \
    X(IDENTITY, "identity",                                                                        \
      "a request runs under exactly the SASL identities that its connection has proved")           \
    X(PEER_IDENTITY, "peer-identity",                                                              \
      "with quorum SASL, a server sends votes and ZAB packets only to peers that have proved the " \
      "password")                                                                                  \
    X(PERMISSIONS, "permissions",                                                                  \
      "an ACL is stored as requested, and admits exactly the clients that it names")               \
    X(REFUSALS, "refusals",                                                                        \
      "a request fails only for a documented reason, and a write that failed has no effect")       \
    X(PROGRAM_EXIT, OUTPUT_EXIT_CHECK, OUTPUT_EXIT_HELP)                                           \
    X(READ_BACK, "read-back",                                                                      \
      "after a run, an unmodified server shows its clients the tree of the committed "             \
      "transactions")                                                                              \
    X(FLOW_CONTROL, "flow-control",                                                                \
      "a server notices the heartbeats of clients that wait, makes no client wait for a single "   \
      "other one, and closes a connection for memory only if its client is frozen or at a hard "   \
      "limit")                                                                                     \
    X(PROGRAM_ASSERTION, OUTPUT_ASSERTION_CHECK, OUTPUT_ASSERTION_HELP)                            \
    X(COMMANDS, "commands",                                                                        \
      "a server responds to a hand-over, snapshot, restore or shed command, and the response "     \
      "agrees with the effect")                                                                    \
    X(AUDIT_LOG, "audit-log",                                                                      \
      "with audit.enable, a server logs each write of its clients before it responds")             \
    X(LEAKS, "leaks",                                                                              \
      "a server loses no memory or socket, and keeps nothing for a connection, session or role "   \
      "that has ended")                                                                            \
    X(STRUCTURES, "structures",                                                                    \
      "the totals and indexes of a server's tree, watches, sessions, queues and files agree with " \
      "their contents")                                                                            \
    X(WAKEUPS, "wakeups",                                                                          \
      "a server leaves no possible work undone, and plans a wake-up for each of its timeouts")     \
    X(NOTIFICATIONS, "notifications",                                                              \
      "a looking server sends its newest vote to each connected voter, and a server replaces an "  \
      "election connection that carries no response")                                              \
    X(METRICS, "metrics",                                                                          \
      "the counters and gauges that operators read agree with what the server has done")

enum zk_check {
#define X(name, text, help) ZK_CHECK_##name,
    ZK_CHECK_MAP(X)
#undef X
    ZK_CHECKS
};

static_assert(ZK_CHECKS <= 64, "a set of checks has 64 bits");
#define ZK_CHECK_BIT(name) (UINT64_C(1) << ZK_CHECK_##name)

/* X(NAME, name): sim/zk/checks/zk_name.c defines zk_name_family. The families see an event in this
 * order, and a run reports its first violation. So the order decides which check a bug is known by.
 * Append new rows. */
#define ZK_FAMILY_MAP(X)            \
    X(KEPT, kept)                   \
    X(BUDGETS, budgets)             \
    X(BOUNDS, bounds)               \
    X(LEARNERS, learners)           \
    X(DEFENCES, defences)           \
    X(VOTES, votes)                 \
    X(ORDER, order)                 \
    X(DURABILITY, durability)       \
    X(EPOCHS, epochs)               \
    X(DIGESTS, digests)             \
    X(IN_TURN, in_turn)             \
    X(LEASES, leases)               \
    X(LEASE_RULE, lease_rule)       \
    X(SERVICE, service)             \
    X(JUDGE, judge)                 \
    X(IDENTITY, identity)           \
    X(PERMISSIONS, permissions)     \
    X(REFUSALS, refusals)           \
    X(WATCHES, watches)             \
    X(REPLIES, replies)             \
    X(FAULTY, faulty)               \
    X(EPHEMERALS, ephemerals)       \
    X(QUOTA, quota)                 \
    X(MEMBERSHIP, membership)       \
    X(RECIPE_CHECKS, recipe_checks) \
    X(SNAPSHOTS, snapshots)         \
    X(SESSIONS, sessions)           \
    X(CONTAINERS, containers)       \
    X(TREES, trees)                 \
    X(PACKET_ORDER, packet_order)   \
    X(PEER_LOGIN, peer_login)       \
    X(FLOW, flow)                   \
    X(DISKS, disks)                 \
    X(LAG, lag)                     \
    X(PROGRESS, progress)           \
    X(DISCONNECTS, disconnects)     \
    X(TAKEOVERS, takeovers)         \
    X(HEARTBEATS, heartbeats)       \
    X(UPSTREAM, upstream)           \
    X(DOWNSTREAM, downstream)       \
    X(COMMANDS, commands)           \
    X(AUDIT_LOG, audit_log)         \
    X(INSPECTIONS, inspections)     \
    X(NOTIFICATIONS, notifications) \
    X(ELECTIONS, elections)         \
    X(DEPARTURES, departures)       \
    X(LINKS, links)                 \
    X(DIRECTORIES, directories)     \
    X(METRICS, metrics)             \
    X(TREE_LIMIT, tree_limit)

enum zk_family_id {
#define X(NAME, name) ZK_FAMILY_##NAME,
    ZK_FAMILY_MAP(X)
#undef X
    ZK_FAMILIES
};
static_assert(ZK_FAMILIES <= 64, "a set of families has 64 bits");

#endif
