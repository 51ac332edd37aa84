/* server_state.h - private to the server: its state, and the functions shared by its files. */
#ifndef PROTOCOL_SERVER_SERVER_STATE_H
#define PROTOCOL_SERVER_SERVER_STATE_H

#include "protocol/admin/admin.h"
#include "protocol/config/config.h"
#include "protocol/config/members.h"
#include "protocol/connections/connections.h"
#include "protocol/election/election.h"
#include "protocol/election/peers.h"
#include "protocol/metrics.h"
#include "protocol/request/prep.h"
#include "protocol/request/reaper.h"
#include "protocol/request/session.h"
#include "protocol/server/server.h"
#include "protocol/server/server_backup.h"
#include "protocol/server/server_gate.h"
#include "protocol/server/server_limit.h"
#include "protocol/store/digest_check.h"
#include "protocol/store/history.h"
#include "protocol/store/store.h"
#include "protocol/zab/observer_master.h"
#include "protocol/zab/zab_leader.h"
#include "protocol/zab/zab_learner.h"

/* Maximum number of sessions to expire in one step: 100,000 may be due in the same tick. */
#define SERVER_EXPIRE_MAX 1000u

/* Listener numbers. */
enum server_listener {
    LISTENER_CLIENT = 1,
    LISTENER_QUORUM,
    LISTENER_ELECTION,
    LISTENER_OBSERVERS, /* of an observer master */
    LISTENER_SECURE     /* clients, by TLS only */
};

/* Tags of file effects; the store has STORE_TAG_COUNT of them. */
#define SERVER_TAG_STORE   (UINT64_C(1) << 60)
#define SERVER_TAG_MEMBERS (UINT64_C(1) << 61)
#define SERVER_TAG_SPILLS  (UINT64_C(1) << 62)

/* Numbers of outgoing connections, by module. */
#define SERVER_CONN_ELECTION       1000u
#define SERVER_CONN_ELECTION_COUNT 1000u
#define SERVER_CONN_LEADER         3000u
#define SERVER_CONN_LEADER_COUNT   64u

/* The server's internal phase. `role` is the state that it reports to others.
 *
 *     READING    the store reads its files, or waits to retry; role LOADING
 *     SETTLING   loading or a role has ended: waiting for pending log writes; role LOADING
 *     SEARCHING  an election; role LOOKING
 *     READ_ONLY  a long election, during which clients may read
 *     JOINING    elected, or named by a reconfiguration: synchronises with the others
 *     SERVING    clients are served
 *
 *     READING --loaded--> SETTLING --log done--> SEARCHING <--> READ_ONLY --elected--> JOINING
 *       |  ^                |  ^ |                                                       |
 *       |  +----disk fails--+  | +--------------named by a reconfiguration--------------->|
 *       |                      +--role lost-- SERVING <--a quorum, or the leader, is ready-+
 *       +--no servers configured-->---------- SERVING
 *
 * In any phase a disk failure leads to READING, through SETTLING if there was a role. */
enum server_phase {
    SERVER_READING,
    SERVER_SETTLING,
    SERVER_SEARCHING,
    SERVER_READ_ONLY,
    SERVER_JOINING,
    SERVER_SERVING
};

/* server_attempt.c; valid in SERVER_JOINING */
struct server_attempt {
    uint64_t due_us; /* when it becomes overdue; WAKE_NEVER if it is already, or never will be */
    bool overdue;
    struct acks waiting; /* the voters that have shown that they do not serve */
};

/* server_confirm.c */
/* So many answered revalidations may wait for a commit. */
constexpr uint64_t SERVER_RENEWALS_MAX = 65536;

struct server_confirm {
    bool requested;       /* a batch of heartbeats is being confirmed */
    uint64_t round;       /* leader: the quorum round that confirms it */
    struct bytes relayed; /* observer master: heartbeats of observers for the next batch */
};

/* server_silence.c */
struct server_silence {
    uint64_t length_us;  /* for how long this learner has been reading in vain */
    uint64_t counted_us; /* when that was last updated */
    uint64_t spoke_us;   /* when it last sent the reply to a PING, or a keepalive */
};

/* server_stale.c */
struct server_stale {
    bool active;          /* this learner serves no clients, because its data is too old */
    struct ring probes;   /* uint64_t: when each probe without a reply was sent */
    uint64_t probe_at_us; /* the next one is not sent earlier */
};

struct server {
    struct mem *mem;
    uint64_t seed;
    struct config config;
    struct config_error config_error;
    bool config_bad;
    bool booted;
    struct bytes config_text;    /* of the configuration, for rewriting it */
    struct bytes config_path;    /* terrarium.configFile, when the text came from there */
    struct members members;      /* the ensemble's membership */
    struct bytes client_address; /* of the client port */
    struct bytes secure_address; /* of the TLS-only client port */
    bool client_moved;           /* a reconfiguration changed it */
    enum server_role role;
    enum server_phase phase;

    struct tree *tree; /* NULL while loading */
    struct history history;
    struct store *store;
    struct peers peers;
    struct election election;
    struct zab_spills spills;
    struct zab_leader leader;
    struct zab_learner learner;
    struct observer_master observer_master; /* FOLLOWING, while serving, with observerMasterPort */

    struct connections *connections;
    struct session_ids ids;
    struct session_touches touches; /* FOLLOWING, OBSERVING */
    struct session_tracker tracker; /* LEADING, STANDALONE, while serving */
    struct prep *prep;              /* likewise */
    struct session_tracker locals;  /* server_has_locals: sessions that only this server knows */

    uint64_t read_only_at_us; /* SEARCHING: when to become READ_ONLY */
    struct reaper reaper;     /* while server_is_in_charge */
    struct digest_check digest_check;

    uint64_t reload_at_us; /* after a failure of the disk */
    uint64_t reload_wait_us;
    uint64_t look_at_us;   /* SETTLING: the next election is delayed until then */
    int64_t next_leader;   /* SETTLING: named by a reconfiguration, perhaps this server itself; -1:
                            * an election is needed */
    int64_t follows;       /* leader's id, -1 for none */
    uint64_t wake_us;      /* wake-up time requested by the last step */
    uint64_t stepped_us;   /* the time of that step */
    uint64_t expire_at_us; /* no session expires earlier: this server was suspended for a while */
    int64_t expire_after_zxid; /* no more sessions expire until this zxid is applied; 0: none */
    struct map reports;        /* of IN_ASK that are answered in pieces, by their number */
    uint64_t timers_us;        /* when the last step restarted all session timers; 0: it did not */
    struct ring unsure_closes; /* uint32_t: see server_note_unsure_closes */
    uint64_t purge_at_us;      /* with autopurge.purgeInterval */

    struct metrics metrics;
    uint64_t role_us;    /* when the present role began */
    uint64_t look_us;    /* when the last election began */
    uint64_t lead_us;    /* when it last became an established leader */
    int64_t trace_mask;  /* gtmk, stmk */
    struct ring digests; /* struct admin_digest, oldest first; for the `hash` command */
    struct ring syncs;   /* standalone: int64_t, the zxid that each waiting sync waits for */

    struct ring waiting;    /* server_turn.c: requests that wait for room in flight */
    uint64_t waiting_bytes; /* memory used by `waiting`; 0 if it is empty */
    int64_t waiting_epoch;  /* the epoch in which those requests arrived */

    /* FOLLOWING, OBSERVING: proposals that are not yet durable here */
    struct zab_backlog unlogged;
    struct zab_backlog_place logged;
    uint32_t held_conn; /* the leader's connection while reading is paused for them; else 0 */
    struct server_silence silence;
    struct server_attempt attempt;
    struct server_stale stale;

    bool hand_over_pending;     /* server_hand_over_continue has something to do */
    int64_t successor_sid;      /* target of a leadership transfer; -1 if none is in progress */
    uint64_t transfer_tag;      /* tag of the transfer request; 0 if no response is owed */
    uint64_t transfer_until_us; /* deadline of the transfer */
    bool successor_chosen;      /* the leader has retired in favour of the target */
    bool abstains;              /* the retired leader is no candidate in the next election */
    uint64_t shutdown_tag;      /* tag of the pending shutdown request; 0 if none */

    struct ring renewals; /* server_renew.c: answers to clients that reconnect */
    uint64_t renewed;     /* number of renewals */
    struct server_confirm confirm;
    int64_t kept_leader;    /* leader elected while clients are kept; -1 if none yet */
    uint64_t kept_until_us; /* kept clients are dropped unless this server serves by then */
    int64_t kept_epoch;     /* the epoch in which the kept clients were served */
    int64_t lost_leader;    /* the leader of that epoch */
    bool kept_locals;       /* local sessions are kept too: `locals` stays valid */

    struct server_backup backup;
    struct server_limits limits;

    struct tree_result result;
    struct bytes txn;              /* scratch for prep */
    struct bytes maintenance_body; /* of the deleteContainer under way */

    struct server_gate gate;
};

static inline bool server_is_serving(const struct server *server)
{
    return server->phase == SERVER_SERVING;
}
/* Are there clients to notify of applied transactions? */
static inline bool server_has_clients(const struct server *server)
{
    return server_is_serving(server) || connections_are_kept(server->connections);
}

/* -- server.c -- */
/* Pass an input to the module that it is for. */
void server_route(struct server *server, struct fx *fx, const struct input *in);

/* -- server_role.c: from one role to the next -- */
void server_go(struct server *server, enum server_phase next);
/* Restart the timeout of every session in the tree. False: out of memory. */
bool server_begin_timers(struct server *server, uint64_t now_us);
/* The log has been truncated for a leader that this server no longer follows. */
void server_on_truncated(struct server *server, struct fx *fx);
void server_on_loaded(struct server *server, struct fx *fx, const struct input *in);
/* Give up the role: stop serving clients and wait for pending log writes. */
void server_leave(struct server *server, struct fx *fx, const struct input *in, enum reason why);
/* A barrier that fails discards the later effects of its step. Call this at the end of a step, so
 * that server_on_broken can close the connections on which clients would otherwise keep waiting. */
void server_note_unsure_closes(struct server *server, struct fx *fx);
void server_on_broken(struct server *server, struct fx *fx, const struct input *in,
                      enum reason why);
/* Restart the present election. */
void server_look_again(struct server *server, struct fx *fx, const struct input *in);
/* Send the election's pending notifications, and enter the role that it has decided. */
void server_after_election(struct server *server, struct fx *fx, const struct input *in);
/* Check whether the role has started serving or is lost, and whether the log has settled or must be
 * reloaded. */
void server_check_role(struct server *server, struct fx *fx, const struct input *in);

/* -- server_explain.c -- */
/* Emit TRACE_SESSION_EXPIRED, before the session is closed. */
void server_explain_expiry(const struct server *server, struct fx *fx, int64_t session,
                           enum reason why);
/* Call this first in each step. It emits TRACE_PAUSED if the step comes much too late. */
void server_explain_pause(struct server *server, struct fx *fx, uint64_t now_us);

/* -- server_local.c: local sessions and read-only mode -- */
/* Are there sessions that only this server knows? */
static inline bool server_has_locals(const struct server *server)
{
    return server->phase == SERVER_READ_ONLY ||
           (server_is_serving(server) && server->config.local_sessions &&
            !server->config.standalone);
}
/* Start or continue tracking local sessions, and make them known to prep, if it exists. */
void server_begin_locals(struct server *server);
/* Disconnect all clients and end the kept local sessions. */
void server_drop_clients(struct server *server, struct fx *fx, enum reason why);
/* Close the local sessions that have expired. */
void server_expire_locals(struct server *server, struct fx *fx, const struct input *in);
/* At the start of an election: schedule read-only mode in case no leader is found. */
void server_plan_read_only(struct server *server, const struct input *in);
/* Start serving reads if the server has been LOOKING until that time. */
void server_try_read_only(struct server *server, struct fx *fx, const struct input *in);
/* The search is over: close every connection and forget their sessions, which no other server
 * knows. */
void server_end_read_only(struct server *server, struct fx *fx);

/* -- server_admin.c: requests of operators -- */
/* connections_answer_word. */
enum connections_word server_answer_word(void *context, struct span input, struct report *report,
                                         struct bytes *out);
/* IN_ASK: see admin_write_answer; empty for anything else. */
void server_on_ask(struct server *server, struct fx *fx, const struct input *in);

/* -- server_members.c: membership -- */
/* Read the files of DIR_CONF: the rewritten configuration and the members of dynamicConfigFile.
 * Returns false and sets config_error if they are unusable. */
bool server_boot_config(struct server *server, const struct input *in);
bool server_boot_members(struct server *server, const struct input *in);
/* Listen for clients at the address in this server's line. */
void server_listen_clients(struct server *server, struct fx *fx);
/* Set this server's share of globalOutstandingLimit. Leader and followers divide it, since the
 * leader also handles the requests of each follower. */
void server_share_outstanding(struct server *server);
/* Pass a changed membership, if any, to the election and the election port. */
void server_propagate_members(struct server *server, struct fx *fx);
/* A notification may carry a later configuration. True: restart the election with it. */
bool server_adopt_members(struct server *server, struct fx *fx, const struct wire_vote *notice);
/* The data of /zookeeper/config. */
struct span server_config_text(const struct server *server);
/* Write the committed configuration to /zookeeper/config. Returns false if out of memory. */
bool server_show_members(struct server *server, const struct input *in);

/* -- server_work.c: requests and transactions -- */
void server_on_leader_bytes(struct server *server, struct fx *fx, const struct input *in);
void server_on_learner_bytes(struct server *server, struct fx *fx, const struct input *in);
/* May requests become transactions here? */
bool server_is_in_charge(const struct server *server);
/* Apply the committed transactions and notify clients. */
void server_apply(struct server *server, struct fx *fx, const struct input *in);
/* Apply the uncommitted transactions left by a lost role, as if they were committed. */
void server_apply_tail(struct server *server, struct fx *fx, const struct input *in);
/* Process client requests, expired sessions and sync replies until none is left. */
void server_work(struct server *server, struct fx *fx, const struct input *in);
/* Prepare and propose one request. */
void server_execute(struct server *server, struct fx *fx, const struct input *in,
                    const struct request *request);

/* Out of memory between preparing a request and proposing it: prep no longer matches what is in
 * flight, so the process halts. */
void server_halt_out_of_memory(struct fx *fx);

/* -- server_turn.c: flow control -- */
void server_turns_init(struct server *server);
/* Execute a request of a client of this server (conn 0), or of a learner: at once, or when there is
 * room. */
void server_lead_request(struct server *server, struct fx *fx, const struct input *in,
                         const struct request *request, uint32_t conn);
void server_take_turns(struct server *server, struct fx *fx, const struct input *in);
/* Could server_take_turns execute a request now? */
bool server_has_turn(const struct server *server);
/* Has this learner stopped reading from its leader, because its own disk is slower? */
bool server_holds_leader(const struct server *server);
/* Count a packet of `bytes` received from the leader. */
void server_count_unlogged(struct server *server, struct fx *fx, size_t bytes);
/* More of the log is durable. */
void server_catch_up(struct server *server, struct fx *fx, const struct input *in);

/* -- server_silence.c: a leader that sends nothing -- */
/* Bytes of the leader have arrived, or this learner could not read any until now. */
void server_silence_restart(struct server *server, uint64_t now_us);
void server_silence_on_time(struct server *server, struct fx *fx, uint64_t now_us);
/* The next effect is a barrier; `context` is the server. */
void server_silence_on_barrier(void *context, struct fx *fx);
void server_silence_set_wake(const struct server *server, struct fx *fx);

/* ---- server_attempt.c ---- */
/* An election is about to begin. */
void server_attempt_on_look(struct server *server, uint64_t now_us);
/* It has ended, and the role with the leader `server->follows` is about to begin. */
void server_attempt_begin(struct server *server, uint64_t now_us);
/* Call it before the election handles the notification. It may end the role. */
void server_attempt_on_notification(struct server *server, uint64_t now_us, int64_t from,
                                    const struct wire_vote *notice);
void server_attempt_on_time(struct server *server, struct fx *fx, const struct input *in);
uint64_t server_attempt_wake_us(const struct server *server);
/* A role is about to end, whether or not it has served. */
void server_attempt_end(struct server *server, enum reason why);

/* -- server_stale.c: a learner whose disk is slower than the writes -- */
void server_stale_on_time(struct server *server, struct fx *fx, uint64_t now_us);
/* The oldest probe has its reply, and the commits before it are applied. */
void server_stale_on_reply(struct server *server, struct fx *fx, uint64_t now_us);
/* The role has ended. */
void server_stale_reset(struct server *server, struct fx *fx);

/* -- server_hand_over.c: a planned change of leader -- */
/* Handle an IN_ASK of hand_over, shed_connections or farewell (admin.h); false for any other. */
bool server_hand_over_on_ask(struct server *server, struct fx *fx, const struct input *in);
/* At the end of each step while server->hand_over_pending. */
void server_hand_over_continue(struct server *server, struct fx *fx, const struct input *in);

/* -- server_renew.c: clients that reconnect -- */
void server_renewals_init(struct server *server);
/* At the leader: queue the reply to a REQUEST_REVALIDATE. `conn` is as in server_lead_request. */
void server_renew(struct server *server, struct fx *fx, const struct input *in,
                  const struct request *request, uint32_t conn);
/* Send the queued replies that no longer wait for a transaction. */
void server_release_renewals(struct server *server, struct fx *fx, const struct input *in);
/* At a learner: the answer to a client's REVALIDATE. */
void server_on_verdict(struct server *server, struct fx *fx, const struct input *in,
                       const struct wire_revalidate *reply);

/* -- server_confirm.c: confirmation of heartbeats -- */
/* Request confirmation of the heartbeats that wait, and finish what is confirmed. */
void server_confirm_heartbeats(struct server *server, struct fx *fx, const struct input *in);
/* ZAB_CONFIRM at the leader, and at an observer master. */
void server_confirm_for_learner(struct server *server, struct fx *fx, const struct input *in,
                                const struct zab_event *event);
void server_confirm_for_observer(struct server *server, struct fx *fx,
                                 const struct zab_event *event);
/* ZAB_REFUSED and ZAB_CONFIRMED at a learner. */
void server_on_refused(struct server *server, struct fx *fx, const struct input *in,
                       struct span sessions);
void server_on_confirmed(struct server *server, struct fx *fx, const struct input *in);

/* How many changes of nodes may be committed together. Every server applies them in one step, and
 * each takes about four units of terrarium.stepWork. */
static inline uint64_t server_changes_max(const struct server *server)
{
    return (uint64_t)server->config.step_work / 4u;
}

/* -- server_observer_master.c: a follower that serves observers -- */
/* Call this when the server begins to serve, and when it becomes stale or fresh. */
void server_admit_observers(struct server *server, struct fx *fx);
/* Process bytes received from an observer. */
/* Send a write or sync to the leader. `owner` is that of an observer, or 0 for this server. */
void server_forward(struct server *server, struct fx *fx, const struct request *request,
                    uint64_t owner);
void server_on_observer_bytes(struct server *server, struct fx *fx, const struct input *in);

/* -- server_maintenance.c: background maintenance -- */
/* Remove containers and TTL nodes that are due; leader or standalone. */
void server_maintenance_reap(struct server *server, struct fx *fx, const struct input *in);
void server_maintenance_purge(struct server *server, struct fx *fx, const struct input *in);
void server_maintenance_set_wake(struct server *server, struct fx *fx);

#endif
