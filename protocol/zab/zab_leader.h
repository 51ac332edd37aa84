/* zab_leader.h - a server that leads: discovery, synchronisation, broadcast.
 *
 *   DISCOVERY --quorum of FOLLOWERINFO--> EPOCH_ACK --quorum of ACKEPOCH--> SYNC
 *       (epoch fixed, acceptedEpoch durable)     (currentEpoch durable)      |
 *                                       quorum of ACK(NEWLEADER)             v
 *   RETIRED <--lost quorum, timeout, zxid rollover (any phase)-------- BROADCAST
 *
 * The connection of each learner goes through phases of its own; one that comes late need not wait
 * for others:
 *
 *   ZAB_PEER_NEW         accepted; has not sent its id
 *   ZAB_PEER_INFO        id received; it waits until the epoch is fixed
 *   ZAB_PEER_EPOCH       LEADERINFO sent; its ACKEPOCH is awaited
 *   ZAB_PEER_ACKED       ACKEPOCH came; it waits until a quorum has sent one
 *   ZAB_PEER_SNAP        the tree is sent to it, or
 *   ZAB_PEER_SCAN        transactions that are read from log files
 *   ZAB_PEER_NEWLEADER   synchronised, NEWLEADER sent; its ACK is awaited
 *   ZAB_PEER_READY       the ACK came
 *   ZAB_PEER_ACTIVE      UPTODATE sent: it serves clients
 *
 * From ZAB_PEER_NEWLEADER on a learner is sent every proposal; synchronisation and proposals come
 * from the same history, so nothing is missed between them. A learner logs in order, so its last
 * ACK covers everything before it: a transaction is committed once the last ACKs of a quorum have
 * reached it, and no set of ACKs is kept for each proposal.
 *
 * A committed reconfiguration may make another server the leader (zab_reconfig.c): this one then
 * only hands over, and retires.
 *
 * Intended differences from Apache: a new leader writes no snapshot; `sync` waits for a round of
 * PINGs to a quorum (zab_leader_sync); a leader whose epoch is lower than one that a voter has
 * accepted retires, since that voter could never join it (protocol/zab/README.md).
 *
 * Source: Apache Leader, LearnerHandler; Zab, DSN'11. */
#ifndef PROTOCOL_ZAB_ZAB_LEADER_H
#define PROTOCOL_ZAB_ZAB_LEADER_H

#include "base/list.h"
#include "base/map.h"
#include "base/ring.h"
#include "base/step.h"
#include "protocol/config/config.h"
#include "protocol/config/members.h"
#include "protocol/config/quorum.h"
#include "protocol/metrics.h"
#include "protocol/store/history.h"
#include "protocol/store/store.h"
#include "protocol/zab/zab.h"
#include "protocol/zab/zab_backlog.h"
#include "protocol/zab/zab_faulty.h"
#include "protocol/zab/zab_spill.h"
#include "tree/tree.h"

enum zab_leader_phase {
    LEADER_IDLE,
    LEADER_DISCOVERY,
    LEADER_EPOCH_ACK,
    LEADER_SYNC,
    LEADER_BROADCAST,
    LEADER_RETIRED,
};

/* Resources that a role borrows from its owner. */
struct zab_deps {
    struct mem *mem;
    const struct config *config;
    const struct ensemble *ensemble; /* the ensemble of `members` */
    struct members *members;
    struct history *history;
    struct store *store;
    struct zab_spills *spills;
    struct tree **tree; /* the owner's pointer: a learner that is sent a tree replaces its own */
    int64_t sid;
    uint64_t seed;           /* for hash maps */
    struct metrics *metrics; /* NULL disables counting */
};

/* The last ACK of a lagging server, and when the lag began. zxid is 0 if it does not lag. */
struct zab_lag {
    int64_t zxid;
    uint64_t since_us;
};

/* The last id that two learners used (zab_twins.c). */
struct zab_twin {
    int64_t sid;
    uint32_t times; /* how often one replaced the other */
    uint64_t seen_us;
};

/* The followers that the leader has disconnected to send them a snapshot (zab_resync.c). */
struct zab_resync {
    struct acks followers;
    uint64_t until_us; /* it waits for them until then */
};

struct zab_leader {
    struct zab_deps deps;
    bool observer_master; /* it leads nothing, but serves observers */
    enum zab_leader_phase phase;
    enum reason retired_why; /* set with LEADER_RETIRED */
    uint32_t listener;
    struct acks own_bits;
    int64_t epoch; /* being proposed, then fixed */
    /* own currentEpoch at the start; followers are compared with this and state_zxid */
    int64_t state_epoch;
    int64_t state_zxid;
    int64_t marks_offered;  /* set by the owner before zab_leader_start; see zab_marks_of */
    struct zab_marks marks; /* of the last epoch that it began to synchronise */
    int64_t proposed;       /* last zxid proposed, or (epoch, 0) */
    int64_t committed;      /* last zxid committed, or (epoch, 0) */
    int64_t logged;         /* own durable zxid: the leader's own ACK */
    struct zab_lag lag;     /* of the leader's disk */
    struct zab_backlog backlog;
    struct zab_backlog_place commit_place; /* of `committed` */
    struct zab_backlog_place log_place;    /* of `logged` */

    uint64_t phase_deadline_us; /* of discovery, epoch ack and sync */
    uint64_t quorum_due_us;     /* from then on, a quorum must be connected; or WAKE_NEVER */
    uint32_t missed_deadlines;  /* of that kind; the server resets it when it serves */
    bool login_pending;         /* set by the server: a learner has begun its login */
    uint64_t ping_at_us;
    bool even_ping; /* the quorum of connected followers is checked at every second ping */

    struct list peers; /* struct zab_peer, in order of arrival */
    struct map by_conn;
    uint32_t peer_count;
    uint64_t next_owner;
    struct zab_twin twin;
    struct zab_faulty faulty; /* learners; kept from one leadership to the next */
    struct zab_resync resync; /* likewise */

    bool handing_over;          /* commits nothing more: a reconfiguration ended its leadership */
    int64_t designated;         /* the next leader; -1 if an election decides */
    uint64_t handover_until_us; /* deadline for retiring */

    struct ring barriers;  /* struct zab_barrier: syncs that are not answered, oldest first */
    uint64_t round;        /* number of the last quorum round begun; 0 for none */
    uint64_t round_done;   /* the last round that a quorum has answered */
    uint64_t round_wanted; /* the last round that is waited for */
    uint32_t own_syncs;    /* released syncs of its own clients that the owner has not taken yet */
    bool confirms;         /* it answers CONFIRM; an observer master only if its leader does */
    bool confirms_wait;    /* a learner may be waiting for zab_leader_release_confirms */
};

/* Statistics of a learner's connection, for operators. */
#define ZAB_FIGURES_ADDRESS_MAX 64u
struct zab_peer_figures {
    uint32_t address_len;
    char address[ZAB_FIGURES_ADDRESS_MAX]; /* remote address, truncated to fit */
    int64_t opened_ms;                     /* wall clock */
    uint64_t received, sent;               /* packets; a stream counts its pieces */
    uint64_t requests;                     /* client requests among the received packets */
    int64_t last_zxid;                     /* last proposal or commit sent; -1: none */
    struct metric_spread behind;  /* at each regular ping: proposals that it had not acknowledged */
    struct metric_spread answers; /* ms until it answered a ping */
    uint64_t asked_ping;          /* number of the ping that is being measured; 0: none */
    uint64_t asked_us;            /* when that was sent */
    struct metric_spread acks;    /* ms until it acknowledged a sampled proposal */
    int64_t sampled_zxid;         /* the proposal that is being measured; 0: none */
    uint64_t sampled_us;          /* when that was proposed */
};
/* The committed transactions that a learner may not have received, and the age of the oldest. */
struct zab_lag_size {
    uint64_t txns, us;
};
struct zab_peer_view {
    int64_t sid;
    struct span address; /* borrowed */
    int64_t opened_ms;
    uint64_t received, sent, requests;
    int64_t last_zxid;
    uint64_t waiting_bytes; /* of proposals that it has not acknowledged; of an observer: unsent */
    uint64_t file_bytes;    /* of its lag files */
    struct zab_lag_size lag;
    const struct metric_spread *behind, *answers, *acks; /* borrowed; see above */
};

/* A sync that waits at the leader, for a learner (`owner`, which is sent SYNC) or for one of the
 * leader's own clients (owner 0). */
struct zab_barrier {
    uint64_t owner;
    uint32_t conn;
    int64_t zxid;   /* must be committed */
    uint64_t round; /* must be done */
};

/* Only sets up the struct: nothing is sent or opened yet. */
void zab_leader_init(struct zab_leader *leader, const struct zab_deps *deps);
/* Start leading from the store's state: listen on this server's quorum address as `listener` and
 * wait for followers. The store must have nothing in flight, and everything in the history must be
 * committed. */
void zab_leader_start(struct zab_leader *leader, struct fx *fx, uint64_t now_us, uint32_t listener);
/* Effects may have been discarded. Packets that are held back must not be sent after that gap. */
void zab_leader_discard_held(struct zab_leader *leader);
/* Close every connection and the port, forget all learners. Harmless when idle. */
void zab_leader_stop(struct zab_leader *leader, struct fx *fx);

void zab_leader_on_listening(struct zab_leader *leader, enum err err);
/* A connection was accepted on the quorum port. */
void zab_leader_on_opened(struct zab_leader *leader, struct fx *fx, const struct input *in);
bool zab_leader_owns(const struct zab_leader *leader, uint32_t conn);
void zab_leader_on_closed(struct zab_leader *leader, uint32_t conn, uint64_t now_us);
/* IN_DRAINED: the output continues. */
void zab_leader_on_drained(struct zab_leader *leader, struct fx *fx, const struct input *in);
/* Process one packet from the front of `input`. Returns the bytes consumed; 0 if the packet is
 * incomplete or the connection was dropped. *event is the action that the owner must take. */
size_t zab_leader_on_packet(struct zab_leader *leader, struct fx *fx, const struct input *in,
                            struct span input, struct zab_event *event);
/* Scans of the log files have more data (STORE_SCANNED). */
void zab_leader_on_scanned(struct zab_leader *leader, struct fx *fx, uint64_t now_us);
/* Drop a learner for invalid input. Does nothing if it is already gone. */
void zab_leader_refuse(struct zab_leader *leader, struct fx *fx, uint32_t conn, enum reason why);
void zab_leader_refuse_all(struct zab_leader *leader, struct fx *fx, enum reason why);
/* A learner has finished its SASL login. Its first packet needs another round trip, so a new leader
 * waits at least half a tick more for its quorum. */
void zab_leader_on_login(struct zab_leader *leader, uint64_t now_us);
/* A TLS handshake on the quorum port has made progress, so that wait begins again. */
void zab_leader_on_handshake(struct zab_leader *leader, uint64_t now_us);
/* Call it directly before a barrier: the learners that would not wait for it get pings
 * meanwhile. */
void zab_leader_keep_alive(const struct zab_leader *leader, struct fx *fx);
/* Check deadlines, send pings and continue streams. */
void zab_leader_on_time(struct zab_leader *leader, struct fx *fx, uint64_t now_us);
uint64_t zab_leader_wake_us(const struct zab_leader *leader);
/* The leader's own log is durable up to `zxid`. */
void zab_leader_on_logged(struct zab_leader *leader, struct fx *fx, int64_t zxid, uint64_t now_us);

/* The zxid that the next proposal must have; 0 when the counter is used up: the leader then
 * retires. */
int64_t zab_leader_next_zxid(struct zab_leader *leader);
/* Propose a transaction whose header has the zxid of zab_leader_next_zxid: it goes to history and
 * log, and to each synchronised follower. Errors: ERR_MEMORY, ERR_REFUSED (too many in flight). */
enum err zab_leader_propose(struct zab_leader *leader, struct fx *fx, struct span txn);

/* Is this learner's connection still there? True for conn 0, the leader itself. */
bool zab_leader_is_connected(const struct zab_leader *leader, uint32_t conn, uint64_t owner);

/* Bytes of proposals that are not committed, or not durable on the leader's own disk. */
uint64_t zab_leader_flight(const struct zab_leader *leader);

/* Would this leader and its synchronised followers be a quorum of `next`? */
bool zab_leader_is_synced(const struct zab_leader *leader, const struct membership *next);

/* Answer a ZAB_REVALIDATE. */
void zab_leader_revalidated(struct zab_leader *leader, struct fx *fx, uint32_t conn,
                            const struct wire_revalidate *reply);
/* A sync arrived from a learner (its connection and owner number) or from one of the leader's own
 * clients (owner 0). It is answered once everything proposed so far is committed and a quorum has
 * answered a PING or a PROPOSAL that was sent after this call; always before a later proposal is
 * committed. Errors: ERR_MEMORY, ERR_BUSY (too many are waiting: drop the connection). */
enum err zab_leader_sync(struct zab_leader *leader, struct fx *fx, uint32_t conn, uint64_t owner);
/* Answer the learners' syncs that are done. Returns how many of the leader's own clients can be
 * answered, oldest first. Call it after committed transactions were applied. */
uint32_t zab_leader_release_syncs(struct zab_leader *leader, struct fx *fx);
/* The number of a quorum round that begins now or later; see round_done. */
uint64_t zab_leader_request_round(struct zab_leader *leader, struct fx *fx);
/* Reply to a ZAB_CONFIRM when a quorum has acknowledged this leader. */
void zab_leader_confirm(struct zab_leader *leader, struct fx *fx, uint32_t conn);
/* Tell a learner which sessions the reply to its CONFIRM does not confirm. conn 0: tell all
 * observers whose reply depends on this observer master's own CONFIRM in progress. */
void zab_leader_refuse_sessions(struct zab_leader *leader, struct fx *fx, uint32_t conn,
                                struct span sessions);
/* Send the replies that are due. */
void zab_leader_release_confirms(struct zab_leader *leader, struct fx *fx);
/* Keep the queues of lagging learners moving and within their limits (zab_lag.c). Call it at the
 * end of each step, before history_trim. */
void zab_leader_end_step(struct zab_leader *leader, struct fx *fx, uint64_t now_us);

/* The number of synchronised followers or observers, for reports. */
uint32_t zab_leader_synced(const struct zab_leader *leader, bool observers);

/* ---- zab_figures.c: learners for operators ---- */
struct zab_peer;
/* Synchronised observers in order of arrival: begin with NULL; NULL at the end. */
const struct zab_peer *zab_leader_next_observer(const struct zab_leader *leader,
                                                const struct zab_peer *previous);
/* The same for all learners that are served or being synchronised. */
const struct zab_peer *zab_leader_next_learner(const struct zab_leader *leader,
                                               const struct zab_peer *previous);
void zab_leader_view_peer(const struct zab_leader *leader, const struct zab_peer *peer,
                          struct zab_peer_view *view);
/* Reset the statistics of observers. */
void zab_leader_reset_figures(struct zab_leader *leader);

#endif
