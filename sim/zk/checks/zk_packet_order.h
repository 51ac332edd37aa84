/* zk_packet_order.h - the check `packet-order`: what Apache's followers and observers assume about
 * the packets of their leader or observer master.
 *
 * Terrarium's learners tolerate more than Apache's do, and no simulated server runs Apache's code.
 * So this check reads every connection to a learner and applies Apache's rules to it.
 *
 * Exempt: runs with a Byzantine process or a dropped record, and a connection that the learner has
 * replaced.
 *
 * Source: Apache Learner.syncWithLeader, Follower, Observer, FollowerZooKeeperServer,
 * CommitProcessor, ObserverMaster; protocol/zab/README.md, "Packet order that Apache's learners
 * need". */
#ifndef SIM_ZK_CHECKS_ZK_PACKET_ORDER_H
#define SIM_ZK_CHECKS_ZK_PACKET_ORDER_H

#include "base/ring.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/txn.h"

enum zk_stream_phase {
    ZK_STREAM_NONE,
    ZK_STREAM_EPOCH,     /* LEADERINFO was sent */
    ZK_STREAM_SYNC,      /* DIFF, TRUNC or SNAP was sent */
    ZK_STREAM_NEWLEADER, /* NEWLEADER was sent */
    ZK_STREAM_SERVING,   /* UPTODATE was sent */
};

/* One connection between a leader or observer master and a learner. */
struct zk_stream {
    enum zk_stream_phase phase;
    uint32_t conn;             /* its number at the leader */
    bool observer;             /* the learner introduced itself with OBSERVERINFO */
    bool wants_confirm;        /* the learner has sent a CONFIRM that has no reply yet */
    int64_t last_zxid;         /* of the last PROPOSAL or INFORM; 0 before the first */
    struct ring proposals;     /* proposals that are not committed, oldest first */
    struct ring forwarded;     /* writes and syncs of the learner that wait for their result */
    struct ring revalidations; /* sessions whose REVALIDATE has no reply yet */
    uint64_t probes;           /* those for WIRE_PROBE_SESSION, which may overtake the others */
    /* The write that the last packet committed out of turn; client_id 0 if there was none. */
    struct txn_header overtaker;
};

/* Begin a connection on which LEADERINFO was just sent. `stream` is zeroed or was used before. */
void zk_stream_begin(struct zk_stream *stream, struct mem *mem, uint32_t conn, bool observer);
/* The learner sends a packet. False when memory ran out. */
bool zk_stream_from_learner(struct zk_stream *stream, const struct wire_packet *packet);
/* The leader sends a packet. Returns the rule that the packet breaks, or NULL. */
const char *zk_stream_from_leader(struct zk_stream *stream, const struct wire_packet *packet);

#endif
