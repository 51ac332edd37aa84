/* session.h - which client sessions are alive, which server owns them, and which expires next.
 *
 * Three structs, none of which reads a clock:
 *
 * - session_tracker: at the leader or a standalone server. It knows every global session. Deadlines
 *   are in buckets of one tick, so that expiring costs O(expired) and a touch inside the same
 *   bucket costs one lookup. It is in memory only: a new leader makes one from the session table of
 *   the tree, which gives every session its full timeout again.
 * - session_touches: at a learner. Which sessions were heard of since the last PING of the leader.
 * - session_ids: new session ids of this server.
 *
 * How the owner uses the tracker:
 *
 *     it begins to lead                        session_tracker_add for each session of the tree
 *     a learner's reply to PING                session_tracker_touch for each session in it
 *     a learner's REVALIDATE                   session_tracker_revalidate
 *     in each step                             while (session_tracker_expire(...)): give prep a
 *                                              request_close_session
 *     a closeSession is applied                session_tracker_remove
 *
 * prep and the client port call the rest.
 *
 * Source: Apache SessionTrackerImpl, ExpiryQueue, LeaderSessionTracker, LearnerSessionTracker,
 * ZooKeeperServer.generatePasswd; protocol/connections/README.md. */
#ifndef PROTOCOL_REQUEST_SESSION_H
#define PROTOCOL_REQUEST_SESSION_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "base/ring.h"
#include "base/sorted.h"
#include "tree/code.h"

#include <stdint.h>

/* The owner of a session is the server to which its client is connected: not known yet, this one,
 * or a learner. The caller chooses the number of a learner's connection (>=
 * SESSION_OWNER_LEARNERS), and uses no number twice while this tracker exists. */
#define SESSION_OWNER_NONE     0u
#define SESSION_OWNER_LOCAL    1u
#define SESSION_OWNER_LEARNERS 2u

/* May a request of a session be executed? */
enum session_verdict {
    SESSION_OK,
    SESSION_UNKNOWN, /* never opened, or closed and forgotten */
    SESSION_CLOSING, /* expired or closed, its closeSession not applied yet */
    SESSION_MOVED,   /* its client is connected to another server */
};

struct session_tracker {
    struct mem *mem;
    uint64_t tick_us;
    struct map sessions;   /* id -> struct session */
    struct sorted buckets; /* expiry tick -> struct session_bucket */
    struct list all;       /* in order of first appearance */
    uint64_t count;
    bool has_upgrades; /* since session_tracker_remove_upgrades, which is called often */
};

/* tick_ms > 0. `seed` seeds the hash maps. */
void session_tracker_init(struct session_tracker *tracker, struct mem *mem, uint32_t tick_ms,
                          uint64_t seed);
void session_tracker_drop(struct session_tracker *tracker);

/* Add a session that exists (in the tree's session table) or is being opened (prep of
 * createSession), with its full timeout from now. If it is already known, its timeout and deadline
 * are renewed, unless it is closing. Errors: ERR_MEMORY. */
enum err session_tracker_add(struct session_tracker *tracker, int64_t id, uint32_t timeout_ms,
                             uint64_t now_us);
/* Forget it; unknown ids are harmless. */
void session_tracker_remove(struct session_tracker *tracker, int64_t id);

/* Set the deadline to now + timeout, rounded up to a tick. `timeout_ms` is the timeout that the
 * client's server has negotiated, and becomes the session's; 0 keeps the current one. The owner is
 * unchanged. Returns SESSION_OK, or else SESSION_UNKNOWN or SESSION_CLOSING without any change. */
enum session_verdict session_tracker_touch(struct session_tracker *tracker, int64_t id,
                                           uint32_t timeout_ms, uint64_t now_us);
/* Do not let the session expire before `until_us`. False: it is unknown or closing, or there is no
 * memory; nothing has changed. */
bool session_tracker_extend(struct session_tracker *tracker, int64_t id, uint64_t until_us);
/* A client has reconnected, here or at a learner (REVALIDATE), and has a new timeout: set timeout,
 * deadline and owner. Anything but SESSION_OK changes nothing. */
enum session_verdict session_tracker_revalidate(struct session_tracker *tracker, int64_t id,
                                                uint32_t timeout_ms, uint64_t owner,
                                                uint64_t now_us);
/* May a request that came from `owner` be executed? A session without owner, after a change of
 * leader, gets this one. Source: SessionTrackerImpl.checkSession. */
enum session_verdict session_tracker_check(struct session_tracker *tracker, int64_t id,
                                           uint64_t owner);
/* For createSession, in prep. */
void session_tracker_set_owner(struct session_tracker *tracker, int64_t id, uint64_t owner);
/* For local sessions: set whether a createSession that makes it global is in flight. */
void session_tracker_set_upgrading(struct session_tracker *tracker, int64_t id, bool upgrading);
/* Forget the local sessions whose upgrade was ever requested. */
void session_tracker_remove_upgrades(struct session_tracker *tracker);
/* Clear all upgrading flags, because the leader that received the requests is gone. */
void session_tracker_forget_upgrades(struct session_tracker *tracker);
/* For closeSession, in prep: later requests of the session are refused. False when unknown. */
bool session_tracker_set_closing(struct session_tracker *tracker, int64_t id);

/* The next session that has expired, now marked as closing; false when there is none. It stays in
 * the tracker until session_tracker_remove. Sessions of one bucket come in the order in which they
 * entered it. */
bool session_tracker_expire(struct session_tracker *tracker, uint64_t now_us, int64_t *id);
/* When to call session_tracker_expire next; WAKE_NEVER when there is no session. */
uint64_t session_tracker_due_us(const struct session_tracker *tracker);

struct session_view {
    int64_t session;
    uint32_t timeout_ms;
    uint64_t owner;
    uint64_t due_us;
    bool closing;
    bool upgrading;
};
/* False when unknown. */
bool session_tracker_view(const struct session_tracker *tracker, int64_t id,
                          struct session_view *view);

/* Buckets by time, for `dump`: the first that is due at `from_us` or later; false at the end. */
bool session_tracker_bucket_seek(const struct session_tracker *tracker, uint64_t from_us,
                                 uint64_t *due_us);
/* The sessions of a bucket in the order in which they will expire: begin with NULL; NULL at the
 * end, and for a bucket that does not exist. */
struct session;
const struct session *session_tracker_next_due(const struct session_tracker *tracker,
                                               uint64_t due_us, const struct session *previous);
int64_t session_id(const struct session *session);

/* ---- learner ---- */
struct session_touches {
    struct ring items;   /* struct session_touch */
    uint64_t generation; /* counts session_touches_take */
};
struct session_touch {
    int64_t session;
    uint32_t timeout_ms;
};

void session_touches_init(struct session_touches *touches, struct mem *mem);
void session_touches_drop(struct session_touches *touches);
/* The client of `session` is alive. *seen is 0 at first and then belongs to this function, which
 * uses it to list a session only once per PING. Without memory the touch is lost. */
void session_touches_put(struct session_touches *touches, struct session_touch touch,
                         uint64_t *seen);
/* Append all as the data of a PING reply ({long session; int timeout}...), and clear the list. */
void session_touches_take(struct session_touches *touches, struct bytes *out);

/* When a client reconnects, a Terrarium leader proposes an error transaction of its session: the
 * move marker. So the log shows which connection of a session is the last one, and to which
 * connection a transaction belongs.
 *
 * A marker is recognised by its error code, with which no request is ever refused. Its cxid only
 * identifies the connection, since clients use every xid. It has the top bits 10 because servers of
 * the previous release recognise markers by that. */
#define SESSION_MOVE_CODE ZK_CONNECTIONLOSS
static inline int32_t session_move_cxid(uint64_t seed, uint64_t serial)
{
    return (int32_t)(0x80000000u | (uint32_t)(((seed + serial) * 0x9e3779b97f4a7c15u) >> 34));
}

/* ---- ids and passwords ---- */
struct session_ids {
    uint64_t next;
    uint64_t server_id; /* 1 for a standalone server */
    uint64_t offset;    /* see session_ids_randomize */
    bool begun;         /* see session_ids_begin */
};

/* The first id of this incarnation: server id in the highest byte, 40 bits of wall_ms, 16 zeros. */
void session_ids_init(struct session_ids *ids, uint64_t server_id, int64_t wall_ms);
/* Start at a random one of the ids of this millisecond. Call it before session_ids_begin. */
void session_ids_randomize(struct session_ids *ids, uint64_t seed);
/* The server begins to serve, with a history that ends at `zxid`. Only the first call counts. */
void session_ids_begin(struct session_ids *ids, int64_t zxid);
/* Never issue `session` or a lower id of this server. Call it for every session in the tree at boot
 * and for every applied createSession, so that ids do not repeat if the wall clock goes back. */
void session_ids_seen(struct session_ids *ids, int64_t session);
/* A new id, never 0, with this server's byte on top. */
int64_t session_ids_next(struct session_ids *ids);

#define SESSION_PASSWORD_SIZE 16u
/* Depends on the id only, so that every server agrees: java.util.Random(id ^ 0xB3415C00). */
void session_password(int64_t session, uint8_t out[SESSION_PASSWORD_SIZE]);
/* True when `password` is that of `session` (which is not 0). */
bool session_password_is(int64_t session, struct span password);

#endif
