/* zk_watches.h - the state of the family `watches`, which zk_watches.c and zk_events.c share.
 * Other code only reads it. */
#ifndef SIM_ZK_CHECKS_ZK_WATCHES_H
#define SIM_ZK_CHECKS_ZK_WATCHES_H

#include "sim/zk/zk_family.h"

/* A watch event that a server has sent and the client has not received yet. */
struct zk_fire {
    int64_t session, zxid;
    struct span path;
    int32_t type;
    uint64_t fired_us;
    uint64_t reading_us; /* sim_reading_us of its client at that time */
};
/* The watches of a client on one path. `kinds` is a set of enum zk_watch. */
struct zk_armed {
    struct span path;
    uint32_t kinds;
    int64_t mzxid;     /* ZK_WATCH_DATA: of the node when the watch was set */
    uint64_t children; /* ZK_WATCH_CHILD: sum of the names at that time */
    uint32_t doubtful; /* kinds whose read may have shown uncommitted data, or that an event
                        * may have consumed which the client was not allowed to see */
    uint32_t place;    /* of the path in the model */
    uint32_t digests;  /* identities that the client had for all of these watches */
    bool stale;        /* the client may remember a watch here that its server has consumed */
    int32_t again;     /* a missed event that may still follow the last one; 0: none */
};
/* A watch event that a client has received. */
struct zk_heard {
    struct span path;
    int32_t type;
    int64_t zxid;
};

/* The watches and events of one client. */
struct zk_watcher {
    struct zk_fire *fires; /* oldest first */
    uint32_t fire_count, fire_room;
    struct zk_armed *armed;
    uint32_t armed_count, armed_room;
    struct zk_heard *heard;
    uint32_t heard_count, heard_room;
    int64_t watched_zxid; /* of its last reply in this session */
    uint32_t next_change; /* the first change in the model that may still cause an event for it */
    bool restoring;       /* it has received no zxid on this connection yet */
    bool watches_split;   /* its watches are restored in several requests or steps */
};

static inline struct zk_watcher *zk_watcher_of(const struct zk_run *zk,
                                               const struct zk_client *client)
{
    return zk_client_state(zk, ZK_FAMILY_WATCHES, client);
}

/* ---- zk_watches.c ---- */
/* The size of the paths with which the client restores its watches. */
int64_t zk_watcher_bytes(const struct zk_watcher *watcher);
/* The kinds of one-shot watches that an event consumes. */
uint32_t zk_watches_consumed(int32_t type);
/* The kind of a persistent watch in `armed` that gets this event; 0: none. */
uint32_t zk_watches_kept(const struct zk_armed *armed, struct span path, int32_t type);

/* ---- zk_events.c ---- */
void zk_events_restart(struct zk_run *zk, const struct zk_client *client);
/* A client receives an event, which has not consumed its watches yet. `armed` may be NULL. */
void zk_events_heard(struct zk_run *zk, const struct zk_client *client,
                     const struct zk_armed *armed, const struct zk_heard *event);
/* A client receives a reply at `zxid`: has it received the events of all changes up to there? */
void zk_events_reply(struct zk_run *zk, const struct zk_client *client, int64_t zxid);

#endif
