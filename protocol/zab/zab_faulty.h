/* zab_faulty.h - names a peer that keeps violating the protocol, and backs off from it.
 *
 * A violation is a well-formed packet that contradicts earlier packets of the same connection, in a
 * way that neither a correct server (Apache's included) nor a lost packet causes. Bytes that cannot
 * be decoded are no violation, because a corrupt disk or a later release can produce them. A link
 * can corrupt a packet, too, so a peer is named only after violations on several connections. See
 * docs/byzantine/zookeeper.md. */
#ifndef PROTOCOL_ZAB_ZAB_FAULTY_H
#define PROTOCOL_ZAB_ZAB_FAULTY_H

#include "base/step.h"
#include "protocol/reason.h"

#define ZAB_FAULTY_PEERS 8u

struct zab_faulty_peer {
    int64_t sid;
    uint64_t host;       /* hash of the address without its port */
    uint32_t violations; /* 0: the entry is unused */
    uint64_t last_us;    /* of the last violation */
    uint64_t until_us;   /* end of the back-off */
};

/* The peers with the most recent violations. All zero is empty. */
struct zab_faulty {
    struct zab_faulty_peer peers[ZAB_FAULTY_PEERS];
};

/* A peer. A learner can claim any id, so its address is a part of its identity: otherwise it could
 * get another server backed off. `address` is empty for a peer that this server has dialed. */
struct zab_suspect {
    int64_t sid;
    struct span address;
};

/* A connection ends because of a violation. From the third one on, with less than a minute between
 * them, this emits TRACE_PEER_FAULTY and begins a back-off of 0.5 s, which doubles up to 4 s. */
void zab_faulty_count(struct zab_faulty *faulty, struct fx *fx, struct zab_suspect suspect,
                      enum reason why, uint64_t now_us);
/* The end of the peer's last back-off; 0 if it had none. */
uint64_t zab_faulty_until_us(const struct zab_faulty *faulty, struct zab_suspect suspect);

/* Limits the rate at which a learner rejoins one leader, whatever the reason for leaving it. */
struct zab_rejoins {
    int64_t leader;
    uint64_t paid_us; /* when the recent attempts would have ended at the sustained rate */
};

/* The learner has left `leader`. Returns the earliest time at which it may join that leader again:
 * ten attempts are free, and further ones are 200 ms apart. */
uint64_t zab_rejoins_count(struct zab_rejoins *rejoins, int64_t leader, uint64_t now_us);

#endif
