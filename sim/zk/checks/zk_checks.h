/* zk_checks.h - the checks of a run, and the events that feed them. */
#ifndef SIM_ZK_CHECKS_ZK_CHECKS_H
#define SIM_ZK_CHECKS_ZK_CHECKS_H

#include "protocol/reason.h"
#include "sim/zk/zk_guest.h"

/* zk_servers.c */
void zk_servers_trace(struct zk_run *zk, const struct sim_event *event);
void zk_servers_started(struct zk_run *zk, uint32_t process);
void zk_servers_down(struct zk_run *zk, uint32_t process);
/* Is the disk empty, apart from the configuration? */
bool zk_disk_is_empty(const struct zk_run *zk, uint32_t process);
/* The server's disk was wiped or is unreliable: expect nothing of it. Its in-memory state is not
 * affected. */
void zk_servers_forget(struct zk_server *server);

/* zk_txns.c */
void zk_txns_trace(struct zk_run *zk, const struct sim_event *event);
/* The disk of a server has a history that ends with `zxid`: can committed transactions still be
 * lost? */
void zk_txns_check_kept(struct zk_run *zk, uint32_t process);
/* A server reports that its log is durable up to `zxid`: check this against its newest log file.
 * `wrote` is true if this process wrote the data. If it only found the data at its start, it cannot
 * know of earlier fsync failures (docs/internals/storage.md). */
void zk_txns_check_log(struct zk_run *zk, uint32_t process, int64_t zxid, bool wrote);
/* Apache has two encodings of a multi that has failed. */
bool zk_txns_may_vary(const struct zk_run *zk, const struct zk_txn *txn);
/* A server has a transaction whose proposal was never reported. */
void zk_txns_adopt(struct zk_run *zk, uint32_t process, int64_t zxid, uint64_t hash);
/* A leader has retired. If a failed barrier has dropped the reports of its last proposals, record
 * them now: they may reach its log, and need not be in its memory when it applies them. */
void zk_txns_adopt_unreported(struct zk_run *zk, uint32_t process);
/* Check the current tree of a server. */
void zk_txns_check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view);
/* Everything up to `zxid` is committed. */
void zk_txns_commit_history(struct zk_run *zk, int64_t zxid);

/* zk_clients.c */
void zk_clients_trace(struct zk_run *zk, const struct sim_event *event);
void zk_clients_answer(struct zk_run *zk, const struct sim_event *event);
/* Would it be a violation if the client lost its connection now? */
bool zk_must_keep_client(struct zk_run *zk, const struct zk_client *client);
/* A client has died: its open requests will not be answered. */
void zk_clients_down(struct zk_run *zk, uint32_t process);
/* A transaction is committed: track the session that it opens or closes. */
void zk_clients_committed(struct zk_run *zk, const struct zk_txn *txn);
/* Check the sessions and ephemerals in a server's tree. */
void zk_clients_check_tree(struct zk_run *zk, uint32_t process, const struct server_view *view);
/* Keep a new operation; false: no memory. */
bool zk_op_put(struct zk_run *zk, uint64_t tag, const struct zk_ask *op);

/* zk_claims.c */
/* The tag in this run for a trace event about an operation. */
uint64_t zk_recipes_tag(const struct zk_client *client, uint64_t tag);
void zk_recipes_trace(struct zk_run *zk, const struct sim_event *event);
/* Handle a recipe's response. Returns false if the event is not one. */
bool zk_recipes_answer(struct zk_run *zk, const struct sim_event *event);
/* The client's process has died: it holds nothing any more. */
void zk_recipes_down(struct zk_run *zk, uint32_t process);

/* zk_recipe_checks.c */
void zk_recipes_check_held(struct zk_run *zk, uint64_t tag);
void zk_recipes_check_members(struct zk_run *zk, const struct zk_ask *list, struct span answer);
/* Check the recipes against one server's tree at the end of the run. */
void zk_recipes_check_tree(struct zk_run *zk, uint32_t process, const struct tree *tree);

/* zk_sessions.c */
/* A server has expired a session: check its next trace event. */
void zk_sessions_follow(struct zk_run *zk, const struct sim_event *event);
/* A record is sent on a connection to the client port. */
void zk_sessions_on_send(struct zk_run *zk, const struct sim_event *event);
/* Would it be a violation if the session of this connected client expired now? */
bool zk_must_keep_session(const struct zk_run *zk, const struct zk_client *client);
/* A leader expires a session. */
void zk_sessions_expired(struct zk_run *zk, uint32_t process, int64_t id);
/* An operation was rejected. Check the reason if it is a closed or local session. */
void zk_sessions_refused(struct zk_run *zk, const struct zk_ask *op);
/* A server has granted the client this session timeout. */
void zk_sessions_check_timeout(struct zk_run *zk, const struct zk_client *client);
/* A server has opened `session` for `client`: no other client may still use that id. */
void zk_sessions_check_new(struct zk_run *zk, const struct zk_client *client,
                           const struct zk_session *session);
/* Does a serving server know exactly the sessions that are open? */
void zk_sessions_check_table(struct zk_run *zk, uint32_t process, const struct server_view *view);
/* At the end, at a leader: have all unused sessions expired? */
void zk_sessions_check_end(struct zk_run *zk, uint32_t process, const struct server_view *view);

/* zk_leases.c */
/* A record is sent on a connection to the client port. */
void zk_leases_on_send(struct zk_run *zk, const struct sim_event *event);
/* For how long after its client's last packet a healthy server must send to this session without
 * waiting for another one. */
uint64_t zk_leases_prompt_us(const struct zk_run *zk, const struct zk_session *session);
/* By how much a server may extend the session on its client's behalf. */
uint64_t zk_leases_extension_us(const struct zk_run *zk, const struct zk_session *session);
/* Was the last input of the client delayed beyond the bounds of the guarantee? */
bool zk_leases_heard_late(const struct zk_run *zk, const struct zk_client *client);
/* The closeSession by which a leader expired a session is committed. */
void zk_leases_expired(struct zk_run *zk, struct zk_session *session);
/* Has the session expired while servers kept its client connected, and is nothing else to blame? */
bool zk_leases_misled(const struct zk_run *zk, const struct zk_session *session);
void zk_leases_elected(struct zk_run *zk, uint32_t process, int64_t leader);
/* Does the server still keep clients that it should have released? */
void zk_leases_check_released(struct zk_run *zk, uint32_t process);

/* zk_faulty.c */
/* The check to report if a leader's action contradicts the ledger. With Byzantine servers that is
 * only a risk, so `one-history` replaces a check that would mean a loss, or would be ignored. */
enum zk_check zk_fork_check(const struct zk_run *zk, enum zk_check check);
/* An honest server serves clients: does it have what was served or acknowledged in earlier
 * epochs? */
void zk_faulty_check_kept(struct zk_run *zk, uint32_t process, const struct server_view *view);
/* A committed write is acknowledged to the client. */
void zk_faulty_acknowledged(struct zk_run *zk, struct zk_client *client, int64_t zxid);
/* An honest server that serves clients applies a transaction with this hash. */
void zk_faulty_served(struct zk_run *zk, uint32_t process, struct zk_txn *txn, uint64_t hash);
/* Remember the zxid of a SNAP, before a `byz` line can alter it. */
void zk_faulty_on_send(struct zk_run *zk, const struct sim_event *event);
/* Is `zxid` the forged zxid of the server's snapshot? Its tree is then that of another zxid, which
 * is only a risk until transactions are applied to it. */
bool zk_is_mislabelled(const struct zk_run *zk, uint32_t process, int64_t zxid);
/* A server applies the successor of `skipped`, but not that transaction itself. */
void zk_faulty_check_gap(struct zk_run *zk, uint32_t process, int64_t skipped);
/* A Byzantine leader commits `txn`. Any leader may choose its time, so use the time that the honest
 * servers have received. */
void zk_faulty_adopt_time(struct zk_run *zk, struct zk_txn *txn);
/* The servers in `lacking` are a quorum without the last committed transaction. */
void zk_faulty_at_risk(struct zk_run *zk, uint64_t lacking);
/* A server names a peer as faulty; a server leaves its role. */
void zk_faulty_check_blame(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_faulty_check_rejoins(struct zk_run *zk, uint32_t process);
/* Any trace event of a server: a learner must replace a snapshot that proved to be wrong. */
void zk_faulty_check_snapshot(struct zk_run *zk, uint32_t process, const struct effect *effect);

/* zk_budgets.c: between two steps of a server. */
void zk_budgets_check(struct zk_run *zk, uint32_t process);

/* ---- zk_lag.c ---- */
void zk_lag_check(struct zk_run *zk, uint32_t process);
void zk_lag_trace(struct zk_run *zk, const struct sim_event *event);
void zk_lag_on_send(struct zk_run *zk, const struct sim_event *event);

/* zk_flow.c */
/* The time between two rounds of a server over the connections that wait. */
uint64_t zk_flow_round_us(const struct zk_run *zk);
/* A record is sent on a client port. */
void zk_flow_on_send(struct zk_run *zk, const struct sim_event *event);
/* TRACE_CLIENT_CUT and TRACE_WAITS of a server. */
void zk_flow_trace(struct zk_run *zk, uint32_t process, const struct effect *effect);
/* Does any connection of the server wait for its client, for load or for memory? */
bool zk_flow_is_pressed(const struct zk_run *zk, uint32_t process);

/* zk_liveness.c: a server leaves its role. */
void zk_check_leader_kept(struct zk_run *zk, uint32_t process);
/* Would that be a violation now? */
bool zk_must_keep_leader(const struct zk_run *zk, uint32_t process);

/* zk_path.c. Times are as in sim/calm.h: the end of the last fault, 0 or GUEST_UNWELL. */
bool zk_is_well_for(const struct zk_run *zk, uint64_t well_us, uint64_t span_us);
/* For how long after a fault its timeouts can still fire: syncLimit and two ticks. */
uint64_t zk_recovery_us(const struct zk_run *zk);
/* The leader for the clients of a server; SIM_NONE when it does not follow one. */
uint32_t zk_leader_of(const struct zk_run *zk, uint32_t process);
/* Two processes, and the links between them. */
uint64_t zk_pair_well_us(const struct zk_run *zk, uint32_t one, uint32_t other);
/* A server that serves clients, and its connections up to the leader. */
uint64_t zk_learner_well_us(const struct zk_run *zk, uint32_t process, uint32_t leader);
/* The same, and a quorum of every membership in the log of its leader. */
uint64_t zk_server_well_us(const struct zk_run *zk, uint32_t process);
/* The whole path of a connected client. Unless `prompt` is set, a slow or failing disk is no
 * fault. */
uint64_t zk_client_well_us(const struct zk_run *zk, const struct zk_client *client, bool prompt);
/* The servers and links that may still hold an old heartbeat of the session. */
uint64_t zk_heartbeats_well_us(const struct zk_run *zk, const struct zk_session *session,
                               uint32_t leader);

/* zk_service.c */
void zk_service_sent(struct zk_run *zk, struct zk_client *client, struct zk_ask *op);
/* `done`: the request was not rejected. */
void zk_service_answered(struct zk_run *zk, struct zk_client *client, const struct zk_ask *op,
                         bool done);
/* The delay of links and disks for one response. */
uint64_t zk_service_slowness_us(const struct zk_run *zk, uint32_t client, uint32_t server);
/* Has the client been silent for so long that its output may wait for its next packet? */
bool zk_service_awaits_ping(const struct zk_run *zk, const struct zk_client *client,
                            const struct zk_session *session);
/* Has the oldest watch event that the client has not received been under way for too long? */
void zk_service_check_event(struct zk_run *zk, const struct zk_client *client);
/* A client leaves its server. */
void zk_service_lost(struct zk_run *zk, const struct zk_client *client);
/* At the end of the run: is any client still waiting for a response? */
void zk_service_end(struct zk_run *zk);
/* Reasons for leaving a leader, and for dropping a learner, that only a Byzantine peer can cause.
 * Both lists end with REASON_NONE. */
extern const enum reason zk_byzantine_leader_reasons[];
extern const enum reason zk_byzantine_learner_reasons[];
/* A server leaves its role, with a reason. */
void zk_service_retired(struct zk_run *zk, uint32_t process, struct span why);
/* A server drops another one, with a reason. */
void zk_service_refused(struct zk_run *zk, uint32_t process, int64_t learner, struct span why);

/* zk_offers.c: a server offers itself in an election; a server has changed its vote. */
void zk_offers_add(struct zk_run *zk, int64_t sid, int64_t zxid, int64_t epoch);
void zk_offers_check(struct zk_run *zk, uint32_t process);
void zk_offers_on_send(struct zk_run *zk, const struct sim_event *event);

/* zk_packet_order.c */
void zk_packet_order_on_send(struct zk_run *zk, const struct sim_event *event);

/* zk_maintenance.c */
/* A server's log is durable up to `zxid`. server->durable still has the previous value. */
void zk_maintenance_logged(struct zk_run *zk, uint32_t process, int64_t zxid);
void zk_maintenance_snapshot(struct zk_run *zk, uint32_t process);
void zk_maintenance_check_end(struct zk_run *zk, uint32_t process);
/* Check a leader's tree at the end of the run. */
void zk_maintenance_check_tree(struct zk_run *zk, uint32_t process, const struct tree *tree);

/* zk_disks.c */
void zk_disks_replace(struct zk_run *zk, uint32_t process, const struct effect *effect);

/* zk_quota.c */
/* A leader proposes the transaction of a request, or refuses it with `code`. */
void zk_quota_proposed(struct zk_run *zk, uint32_t process, const struct zk_txn *txn, int32_t code);
void zk_quota_check_tree(struct zk_run *zk, uint32_t process, const struct tree *tree);

/* zk_watches.c */
void zk_watches_fired(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_watches_heard(struct zk_run *zk, struct zk_client *client, const struct effect *effect);
/* A reply that shows a state must come after the watch events that announce that state. */
void zk_watches_check_reply(struct zk_run *zk, const struct zk_client *client, int64_t zxid);
/* An operation has completed. The events for the state that it shows must have arrived. It may also
 * have set a watch. */
void zk_watches_answer(struct zk_run *zk, const struct zk_ask *op, int64_t zxid);
/* The kinds of one-shot watches that an event consumes. */
uint32_t zk_watches_consumed(int32_t type);
/* The kind of a persistent watch in `armed` that gets this event; 0: none. */
uint32_t zk_watches_kept(const struct zk_armed *armed, struct span path, int32_t type);

/* zk_events.c */
void zk_events_restart(struct zk_run *zk, struct zk_client *client);
/* A client receives an event, which has not consumed its watches yet. `armed` may be NULL. */
void zk_events_heard(struct zk_run *zk, struct zk_client *client, const struct zk_armed *armed,
                     const struct zk_heard *event);
/* A client receives a reply at `zxid`: has it received the events of all changes up to there? */
void zk_events_reply(struct zk_run *zk, struct zk_client *client, int64_t zxid);

/* zk_permissions.c */
bool zk_acl_has_scheme(struct acl_list list, const char *scheme);
void zk_permissions_init(struct zk_run *zk);
void zk_permissions_ask(struct zk_run *zk, struct zk_ask *op, const struct wire_request *request);
/* A transaction is committed, and the model does not have it yet. `op` may be NULL. */
void zk_permissions_commit(struct zk_run *zk, const struct txn *txn, const struct zk_commit *commit,
                           const struct zk_ask *op);
/* A client has received a response, with one item of `found` for each part. */
void zk_permissions_answer(struct zk_run *zk, const struct zk_ask *op,
                           const struct client_answer *answer, const struct zk_found *found);
/* A server has refused a single write with NOAUTH, without a transaction. */
void zk_permissions_refused(struct zk_run *zk, const struct zk_ask *op);
/* Does the ACL with this hash keep the client from reading, with any identity that it has had? */
bool zk_permissions_hide(const struct zk_run *zk, const struct zk_client *client, uint64_t acl);

/* zk_refusals.c */
/* A transaction is committed, and the model does not have it yet. */
void zk_refusals_commit(struct zk_run *zk, const struct zk_commit *commit, uint64_t tag);
void zk_refusals_answer(struct zk_run *zk, const struct zk_ask *op,
                        const struct client_answer *answer);

/* zk_reconfigs.c */
/* A leader proposes the transaction of a reconfig request, or refuses it with `code`. */
void zk_reconfigs_proposed(struct zk_run *zk, uint32_t process, const struct zk_txn *txn,
                           int32_t code);
/* At the end: does a serving server use and show the newest membership? */
void zk_reconfigs_check_end(struct zk_run *zk, uint32_t process, const struct server_view *view);

#endif
