/* zab_peer.h - private to zab_leader: one learner's connection, and the functions shared by
 * zab_leader.c, zab_sync.c and zab_broadcast.c. */
#ifndef PROTOCOL_ZAB_ZAB_PEER_H
#define PROTOCOL_ZAB_ZAB_PEER_H

#include "protocol/trace.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/zab/zab_leader.h"
#include "protocol/zab/zab_link.h"
#include "protocol/zab/zab_resync.h"
#include "tree/image.h"

enum zab_peer_phase {
    ZAB_PEER_NEW,
    ZAB_PEER_INFO,
    ZAB_PEER_EPOCH,
    ZAB_PEER_ACKED,
    ZAB_PEER_SNAP,
    ZAB_PEER_SCAN,
    ZAB_PEER_NEWLEADER,
    ZAB_PEER_READY,
    ZAB_PEER_ACTIVE,
};

/* A learner's CONFIRM that is not answered yet. */
struct zab_confirm {
    bool waits;
    uint64_t round; /* must be done */
};

/* The last zxid that the leader had committed at a time. */
struct zab_lag_point {
    int64_t committed;
    uint64_t us;
};

/* How far the commits have got on their way to a learner (zab_lag.c). */
struct zab_delivery {
    struct ring samples;          /* points that are still in its queue, oldest first */
    struct zab_lag_point sent;    /* the driver has all commits up to here */
    struct zab_lag_point pinged;  /* `sent` at the ping figures.asked_ping */
    struct zab_lag_size answered; /* the lag when it last answered such a ping */
    uint64_t reported_us;         /* in the last TRACE_LAGS */
};

/* Measures the pace of a follower that is behind the commits (zab_resync.c). */
struct zab_meter {
    struct zab_pace pace; /* of the last measurement; its `bytes` are 0 if there is none */
    bool runs;
    uint64_t since_us, since_bytes; /* the start of the present one */
    uint64_t acked_us, gap_us;      /* its last ACK, and its longest wait for one */
};

struct zab_peer {
    struct list link;
    uint32_t conn;
    struct zab_link wire;
    uint64_t owner;
    enum zab_peer_phase phase;
    bool observer;
    bool extended; /* it is Terrarium's server; see struct wire_learner */
    int64_t sid;
    struct acks bits;       /* see zab_reconfig_bits */
    int64_t accepted_epoch; /* from its INFO */
    int64_t config_version; /* of the last membership that it knows to be committed */
    int64_t state_epoch;    /* from ACKEPOCH; -1 does not count as an acknowledgement */
    int64_t state_zxid;
    bool ahead;           /* its history is later than the leader's */
    int64_t acked;        /* last proposal acknowledged; NEWLEADER counts for `synced`; 0 before */
    int64_t synced;       /* last one sent with its COMMIT before NEWLEADER */
    int64_t early;        /* last one acknowledged before NEWLEADER was */
    uint64_t deadline_us; /* for its next packet, or for progress of a transfer */
    uint64_t heard_us;
    uint64_t silence_limit_us; /* that it has announced; 0: none */
    uint64_t silent_pings;     /* regular pings since its last byte */
    uint64_t waits_since_us;   /* since when it gets no response (zab_twins.c); 0 if it does */

    struct image_writer *image; /* ZAB_PEER_SNAP */
    uint64_t catch_up_bytes; /* of an observer: unsent output that is due to its synchronisation */
    enum sync_mode mode;     /* how it is, or was, synchronised */
    uint64_t next;           /* ZAB_PEER_SNAP, ZAB_PEER_SCAN: the first in the history to queue */
    struct store_scan *scan; /* ZAB_PEER_SCAN */
    int64_t scan_until;      /* ZAB_PEER_SCAN: the later transactions come from the history */
    bool scan_decided;       /* ZAB_PEER_SCAN: DIFF or TRUNC has been sent */
    uint64_t scan_us;        /* ZAB_PEER_SCAN: when the scan last returned data */

    uint64_t pings, pongs; /* sent, answered */
    uint64_t round_ping;   /* number of the ping that belongs to the last round */
    struct zab_confirm confirm;
    struct zab_lag lag;
    struct zab_backlog_place place; /* of `acked`; before the first ACK, its starting point */
    struct zab_delivery delivery;
    struct zab_meter meter;

    struct zab_peer_figures figures;
};

struct zab_peer *zab_peer_find(const struct zab_leader *leader, uint32_t conn);
/* Close its connection and forget it. */
void zab_peer_drop(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                   enum reason why);
/* The same, with an error as the reason's detail unless that is ERR_OK. */
void zab_peer_drop_for(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                       enum reason why, enum err err);
/* The same, if the packet that it has just sent is a violation (zab_faulty.h). */
void zab_peer_blame(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    enum reason why);
void zab_leader_retire(struct zab_leader *leader, enum reason why);
/* The leader and the voters that have reached `phase`; either followers only or all peers. */
struct acks zab_leader_bits(const struct zab_leader *leader, enum zab_peer_phase phase,
                            bool followers);

/* zab_transfer.c */
/* Send the contents of fx_out. */
void zab_peer_send(struct zab_peer *peer, struct fx *fx, const struct bytes *out);
/* The same, ahead of the proposals and commits that wait for a slow link. */
void zab_peer_send_ahead(struct zab_peer *peer, struct fx *fx, const struct bytes *out);
/* A transfer to or from this learner has made progress, so its deadline begins again. */
void zab_peer_on_progress(struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us);
/* How long the leader waits for its next packet: initLimit or syncLimit. */
uint64_t zab_peer_patience_us(const struct zab_leader *leader, const struct zab_peer *peer);

/* zab_lag.c: a connection begins; its synchronisation begins. */
void zab_lag_init(struct zab_peer *peer, struct mem *mem);
void zab_lag_begin(const struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us);
/* The ping figures.asked_ping is about to be sent; it has been answered. */
void zab_lag_on_ping(struct zab_peer *peer);
void zab_lag_on_pong(const struct zab_leader *leader, struct zab_peer *peer);
struct zab_lag_size zab_lag_of(const struct zab_leader *leader, const struct zab_peer *peer,
                               uint64_t now_us);
/* May emit TRACE_LAGS. */
void zab_lag_report(const struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us);
/* Only without lag files: does an observer leave more unread than observerMaster.sizeLimit? */
bool zab_lag_exceeds_size_limit(const struct zab_leader *leader, const struct zab_peer *peer);
/* Only without lag files: drop the learners that are too far behind leader->commit_place. */
void zab_lag_drop_distant(struct zab_leader *leader, struct fx *fx);

/* zab_resync.c. An ACK of a follower that is behind the commits has `moved` its place, or not. This
 * may drop any follower. */
void zab_resync_on_lagging_ack(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                               bool moved, uint64_t now_us);

/* zab_silence.c */
void zab_silence_on_info(const struct zab_leader *leader, struct zab_peer *peer,
                         const struct wire_learner *learner);
/* A regular ping is sent, unlike the one that begins a hand-over. */
void zab_silence_on_ping(struct zab_leader *leader);
/* Is there a quorum without the followers that have been silent for their announced limit? */
bool zab_silence_spares_quorum(const struct zab_leader *leader);

/* zab_twins.c. Must this learner, which has just given its id, wait because another one with the
 * same id is served, or because the leader backs off from it? */
bool zab_twin_waits(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us);
/* A learner that has waited long enough, or NULL. */
struct zab_peer *zab_twin_next(struct zab_leader *leader, uint64_t now_us);

/* zab_figures.c: a connection begins. */
void zab_figures_begin(struct zab_peer *peer, const struct input *in);
/* Called before a regular ping is sent to an active learner, and when it has answered one. */
void zab_figures_on_ping(const struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us);
void zab_figures_on_pong(const struct zab_leader *leader, struct zab_peer *peer);
/* For the metric ack_latency: leader->proposed has advanced; peer->acked has advanced. */
void zab_figures_on_proposal(struct zab_leader *leader);
void zab_figures_on_ack(const struct zab_leader *leader, struct zab_peer *peer);

/* zab_sync.c: choose how to synchronise a learner and start; continue a stream or scan. */
void zab_sync_begin(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us);
void zab_sync_continue(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                       uint64_t now_us);
/* Put the transactions that were committed since the last call into the learner's queue. */
void zab_sync_queue_commits(const struct zab_leader *leader, struct fx *fx, struct zab_peer *peer);
/* If the log scan times out on a slow disk, send the in-memory tree instead. */
void zab_sync_on_time(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                      uint64_t now_us);

/* zab_reconfig.c */
/* This server's line in the committed membership, else in the one in flight; NULL: in neither. */
const struct member *zab_reconfig_own(const struct zab_leader *leader);
/* The epoch is fixed: a first configuration gets it as its version. Errors: ERR_MEMORY. */
enum err zab_reconfig_begin(struct zab_leader *leader, struct fx *fx);
/* Is this leader certain to have all transactions that may have been committed by voters that are
 * only in the membership in flight? */
bool zab_reconfig_is_latest(const struct zab_leader *leader);
/* May the leader send its membership to this learner? */
bool zab_reconfig_admits(const struct zab_leader *leader, const struct zab_peer *peer);
/* The memberships in which a learner's promises count. An observer may be a voter of the membership
 * in flight without knowing it yet. Its promises and its on-disk history count there, but its
 * acknowledgements do not, since it logs no proposals. */
struct acks zab_reconfig_bits(const struct zab_leader *leader, const struct zab_peer *peer);
/* Has it promised to follow no older leader? */
bool zab_peer_has_promised(const struct zab_peer *peer);
/* The membership that NEWLEADER carries. */
void zab_reconfig_print(const struct zab_leader *leader, struct bytes *out);
/* A reconfiguration enters the history. Errors: ERR_MEMORY. */
enum err zab_reconfig_proposed(struct zab_leader *leader, struct fx *fx,
                               const struct history_txn *entry);
/* The reconfiguration is committed. Returns the id of the next leader, or -1 if unknown. */
int64_t zab_reconfig_commit(struct zab_leader *leader, struct fx *fx,
                            const struct history_txn *entry, uint64_t now_us);
/* A quorum has the leader's history: a reconfiguration that was in flight in it is committed. */
void zab_reconfig_establish(struct zab_leader *leader, struct fx *fx, uint64_t now_us);
/* Retire once the other servers know of the handover. */
void zab_reconfig_check(struct zab_leader *leader, uint64_t now_us);

/* zab_broadcast.c */
void zab_broadcast_on_ack(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                          int64_t zxid, uint64_t now_us);
/* Commit the proposals that a quorum has acknowledged. `zxid` is the latest acknowledgement. */
void zab_broadcast_commit(struct zab_leader *leader, struct fx *fx, int64_t zxid, uint64_t now_us);
/* INFORM observers of the committed transactions from history sequence number `first` on. `leads`
 * is NULL, or the last one is a reconfiguration, and *leads the leader from now on. */
void zab_broadcast_inform(struct zab_leader *leader, struct fx *fx, uint64_t first,
                          const int64_t *leads);
void zab_broadcast_ping(struct zab_leader *leader, struct fx *fx, uint64_t now_us);
/* A follower has become active. The quorum round in progress may need its answer, if a follower
 * that was pinged has left. */
void zab_broadcast_join_round(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer);
void zab_broadcast_on_pong(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer);

#endif
