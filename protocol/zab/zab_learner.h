/* zab_learner.h - a server that follows or observes: registration, synchronisation, broadcast.
 *
 *   CONNECT       dials the leader
 *   REGISTER      FOLLOWERINFO or OBSERVERINFO sent; LEADERINFO is awaited; a closed connection
 *                 leads back to CONNECT
 *   SYNC_START    ACKEPOCH sent; the leader chooses DIFF, TRUNC or SNAP
 *   TRUNCATE      TRUNC: until the store has cut the log and loaded what is left
 *   STREAM        SNAP: until the whole tree has come,
 *   INSTALL       and until it is on disk in place of the old history
 *   SYNC          takes transactions until NEWLEADER comes
 *   FLUSH         until all of that is durable
 *   UPTODATE      ACK(NEWLEADER) sent; UPTODATE is awaited
 *   ACTIVE        serves clients
 *   LEFT          from any phase: a timeout, a closed connection, a wrong packet
 *
 * Proposals are appended to history and log as they come, in every phase; a COMMIT moves the commit
 * mark of the history, and the owner applies up to there. ACK(NEWLEADER) is sent only when first
 * everything received and then currentEpoch is durable; no proposal is acknowledged before
 * UPTODATE. While the store truncates, installs or flushes, nothing is read from the connection,
 * and no deadline runs.
 *
 * A reconfiguration that gives the server another role, or another leader, ends the phase ACTIVE
 * (zab_adopt.c): the owner applies what is committed, then begins the next role.
 *
 * Source: Apache Learner.syncWithLeader (3.9.3 and later: durable before currentEpoch), Follower,
 * Observer. */
#ifndef PROTOCOL_ZAB_ZAB_LEARNER_H
#define PROTOCOL_ZAB_ZAB_LEARNER_H

#include "base/step.h"
#include "protocol/zab/zab_leader.h"
#include "protocol/zab/zab_link.h"
#include "tree/image.h"

enum zab_learner_phase {
    LEARNER_IDLE,
    LEARNER_CONNECT,
    LEARNER_REGISTER,
    LEARNER_SYNC_START,
    LEARNER_TRUNCATE,
    LEARNER_STREAM,
    LEARNER_INSTALL,
    LEARNER_SYNC,
    LEARNER_FLUSH,
    LEARNER_UPTODATE,
    LEARNER_ACTIVE,
    LEARNER_LEFT,
};

#define ZAB_ADDRESS_MAX 300u
/* Where a server accepts observers: its quorum address with another port. False: too long. */
bool zab_master_address(const struct member_address *server, int64_t port, struct text *address);

/* What a learner's ACKEPOCH means. Only an empty member (store_is_empty) has a choice. */
enum zab_promise {
    ZAB_PROMISE_FULL,  /* it counts, and the learner is a full member from then on */
    ZAB_PROMISE_EMPTY, /* it counts, but the learner stays empty until it has synchronised */
    ZAB_PROMISE_NONE   /* it does not count, and the learner stays empty likewise */
};

struct zab_learner {
    struct zab_deps deps;
    struct tree_options tree_options; /* for the tree received by SNAP */
    enum zab_learner_phase phase;
    enum reason left_why; /* set with LEARNER_LEFT */
    bool violated;        /* LEFT: because of a violation (zab_faulty.h) */
    bool observer;
    enum zab_promise promise; /* the owner keeps it up to date until LEADERINFO */
    uint32_t timeouts;        /* set by the owner before the start; see config_patience_us */
    int64_t leader;
    int64_t master;          /* sid of the observer master being dialed or used; -1 if none */
    uint32_t masters;        /* members still to be tried as observer masters before the leader */
    uint32_t master_rounds;  /* remaining rounds over all members */
    uint32_t master_at;      /* index among the members of the one to try next */
    uint64_t dial_until_us;  /* a refusal after this time counts as slow */
    uint32_t network;        /* index of the server's address to dial, modulo their number */
    uint32_t networks_tried; /* addresses of the leader tried in this attempt */
    uint32_t conn;           /* the present connection */
    uint32_t conn_first;     /* start of the range of connection numbers */
    uint32_t conn_count;
    struct zab_link wire; /* while connected */
    bool dialing, connected, throttled;
    uint32_t tries; /* connection attempts made */
    uint64_t retry_at_us;
    uint64_t give_up_us;  /* of all connection attempts together */
    uint64_t deadline_us; /* deadline for the next packet */
    int64_t epoch;        /* of the leader, from LEADERINFO */
    int64_t acked;        /* last proposal acknowledged */
    int64_t flush_zxid;   /* FLUSH: the zxid that must be durable */
    int64_t snap_zxid;    /* of the snapshot received from this leader; -1: none */
    uint64_t snap_us;     /* when that began */
    bool memory_only;     /* an observer with syncEnabled=false: no transaction is logged */
    bool unlogged;        /* memory is ahead of the disk: reload when the role ends */
    bool tree_broken;     /* a stream was begun and not installed: load from disk again */
    bool wants_all;       /* the history is unusable: request a SNAP from the next leader */
    bool stream_ended;    /* the tree is complete, the mark after it is awaited */
    struct image_reader *stream;

    bool confirms;      /* ACTIVE: the leader, or observer master, answers CONFIRM */
    bool keeps_clients; /* ACTIVE: the leader logs session moves when clients reconnect */
    /* with keeps_clients: the leader's last proposal at UPTODATE; requests from earlier connections
     * end there */
    int64_t asked_zxid;
    int64_t marks_offered;  /* from LEADERINFO; see zab_marks_of */
    struct zab_marks marks; /* of the last epoch whose NEWLEADER it has acknowledged */

    struct bytes config; /* the membership from NEWLEADER, until UPTODATE */
    bool displaced;      /* the current configuration requires another role or leader */
    bool reassigned;     /* LEFT: a reconfiguration made `next_leader` the leader; -1: not known */
    int64_t next_leader;

    struct zab_faulty faulty; /* leaders and observer masters; kept from one role to the next */
    struct zab_rejoins rejoins;
};

/* Connections are numbered within [conn_first, conn_first + conn_count), conn_count >= 16. */
void zab_learner_init(struct zab_learner *learner, const struct zab_deps *deps,
                      const struct tree_options *options, uint32_t conn_first, uint32_t conn_count);
/* Follow, or observe, server `leader`. The store must be settled and everything in the history
 * committed. */
void zab_learner_start(struct zab_learner *learner, struct fx *fx, uint64_t now_us, int64_t leader,
                       bool observer);
/* Close the connection; left_why stays. The owner then waits until the store has nothing in flight,
 * or loads it again when `tree_broken`. */
void zab_learner_stop(struct zab_learner *learner, struct fx *fx);
/* Enter LEFT because the owner knows that the leader is unreachable. */
void zab_learner_give_up(struct zab_learner *learner, enum reason why);
/* Call this once when the role ends. Returns the time before which this server should not join the
 * same leader again. May emit TRACE_PEER_FAULTY. */
uint64_t zab_learner_back_off(struct zab_learner *learner, struct fx *fx, uint64_t now_us);
/* Call this when the role ends. The log may need a long time for the proposals that wait for it,
 * and none of those is acknowledged. If a snapshot is much faster, this sets `unlogged`, so that
 * the owner discards them as a crash would, and requests SNAP from the next leader. */
void zab_learner_weigh_backlog(struct zab_learner *learner, struct fx *fx);
bool zab_learner_owns(const struct zab_learner *learner, uint32_t conn);
/* In phase CONNECT: the host name that is being dialed; empty if that server has been removed. */
struct span zab_learner_dialed_host(const struct zab_learner *learner);

void zab_learner_on_opened(struct zab_learner *learner, struct fx *fx, uint64_t now_us);
void zab_learner_on_closed(struct zab_learner *learner, struct fx *fx, uint64_t now_us);
/* Take the next packet, or piece of a stream, off the front of `input`. Returns the bytes used: 0
 * when it is incomplete, while the disk is waited for, and in the phase LEFT. */
size_t zab_learner_on_packet(struct zab_learner *learner, struct fx *fx, uint64_t now_us,
                             struct span input, struct zab_event *event);
void zab_learner_on_time(struct zab_learner *learner, struct fx *fx, uint64_t now_us);
uint64_t zab_learner_wake_us(const struct zab_learner *learner);
/* `events` are those of store_on_input: the store may have finished, or more of the log is
 * durable. */
void zab_learner_on_store(struct zab_learner *learner, struct fx *fx, uint32_t events,
                          uint64_t now_us);

/* Send a packet that the owner encoded (CONFIRM, or PING with the touch table). Like the ACKs, it
 * goes ahead of the requests that wait for a slow link. */
void zab_learner_send(struct zab_learner *learner, struct fx *fx, const struct bytes *packet);
/* Send a REQUEST or REVALIDATE, after all earlier ones. */
void zab_learner_forward(struct zab_learner *learner, struct fx *fx, const struct bytes *packet);

#endif
