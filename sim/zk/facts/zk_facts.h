/* zk_facts.h - derives the facts of a run (zk_guest.h) from its events.
 *
 * This folder judges nothing. It records what the processes report, even if that is wrong, and
 * calls the hooks of zk_family.h around each change. For a trace event, *_record applies what the
 * event reports, and *_conclude its consequences. */
#ifndef SIM_ZK_FACTS_ZK_FACTS_H
#define SIM_ZK_FACTS_ZK_FACTS_H

#include "sim/world/faults.h"
#include "sim/zk/zk_family.h"

/* ---- zk_facts.c ---- */
/* Call it when the servers have been added. Returns false if memory ran out. */
bool zk_facts_begin(struct zk_run *zk);
/* Does a server report on itself or its peers in this trace event, and not on sessions? */
bool zk_facts_is_of_server(const struct zk_run *zk, const struct sim_event *event);
/* Is it one of the five kinds that lead a transaction from its proposal to the tree? */
bool zk_facts_is_of_txn(uint32_t kind);
void zk_facts_trace(struct zk_run *zk, const struct sim_event *event);
/* The other events that it needs, as bits by enum sim_at. */
#define ZK_FACTS_EVENTS                                                                  \
    (1u << SIM_AT_ANSWER | 1u << SIM_AT_START | 1u << SIM_AT_CRASH | 1u << SIM_AT_HALT | \
     1u << SIM_AT_SEND | 1u << SIM_AT_REPLACE | 1u << SIM_AT_CLOSED)
void zk_facts_event(struct zk_run *zk, const struct sim_event *event);
/* A fault of this name has hit the process. */
void zk_facts_fault(struct zk_run *zk, uint32_t process, const char *fault);
void zk_facts_finish(struct zk_run *zk);

/* ---- zk_servers.c ---- */
void zk_servers_record(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_servers_conclude(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_servers_started(struct zk_run *zk, uint32_t process);
void zk_servers_halted(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_servers_down(struct zk_run *zk, uint32_t process);
/* Is the disk empty, apart from the configuration? */
bool zk_disk_is_empty(const struct zk_run *zk, uint32_t process);
/* The server's disk was wiped or is unreliable: expect nothing of it. Its in-memory state is not
 * affected. */
void zk_servers_forget(struct zk_server *server);
/* Is it an observer that keeps no log? */
bool zk_servers_stores_nothing(const struct zk_run *zk, uint32_t process);
/* Does this TRACE_SNAPSHOT replace the server's history by the tree that its leader has sent? */
bool zk_servers_installs(const struct zk_run *zk, uint32_t process, const struct effect *effect);

/* ---- zk_txns.c ---- */
void zk_txns_record(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_txns_conclude(struct zk_run *zk, uint32_t process, const struct effect *effect);
/* The error with which its request was refused; otherwise ZK_OK. */
int32_t zk_txns_code(const struct zk_txn *txn);
/* Is it the move marker of a client that has reconnected (protocol/connections/README.md)? */
bool zk_txns_is_marker(const struct zk_txn *txn);
/* Apache has two encodings of a multi that has failed. */
bool zk_txns_may_vary(const struct zk_run *zk, const struct zk_txn *txn);
/* A server has a transaction whose proposal was never reported. */
void zk_txns_adopt(struct zk_run *zk, uint32_t process, int64_t zxid, uint64_t hash);
/* A leader has retired. If a failed barrier has dropped the reports of its last proposals, record
 * them now: they may reach its log, and need not be in its memory when it applies them. */
void zk_txns_adopt_unreported(struct zk_run *zk, uint32_t process);
/* Everything up to `zxid` is committed. */
void zk_txns_commit_history(struct zk_run *zk, int64_t zxid);

/* ---- zk_clients.c ---- */
void zk_clients_record(struct zk_run *zk, uint32_t process, const struct effect *effect);
void zk_clients_conclude(struct zk_run *zk, uint32_t process, const struct effect *effect);
/* A record is sent on a connection to the client port. */
void zk_clients_send(struct zk_run *zk, const struct sim_event *event);
void zk_clients_answer(struct zk_run *zk, const struct sim_event *event);
/* A client has died: its open requests will not be answered. */
void zk_clients_down(struct zk_run *zk, uint32_t process);
/* A transaction is proposed: know the session that it opens. */
void zk_clients_proposed(struct zk_run *zk, const struct zk_txn *txn);
/* A transaction is committed: track the session that it opens or closes. */
void zk_clients_committed(struct zk_run *zk, const struct zk_txn *txn);
/* The server that a TRACE_CLIENT_STATE names; SIM_NONE if there is none. */
uint32_t zk_clients_named_server(const struct zk_run *zk, const struct effect *effect);
/* Does this TRACE_CLIENT_STATE end a connection to a server? Ask before it is recorded. */
bool zk_clients_is_loss(const struct zk_run *zk, const struct zk_client *client,
                        const struct effect *effect);
/* The operation that a client's TRACE_SENT, TRACE_OK or TRACE_FAIL is about; may be NULL. */
struct zk_ask *zk_clients_op(const struct zk_run *zk, const struct zk_client *client,
                             const struct effect *effect);
/* Is `op`, which may be NULL, among the requests that client->waits counts? */
bool zk_clients_awaits(const struct zk_client *client, const struct zk_ask *op);
/* A request arrives at an unmodified server, from its client or from a learner. */
void zk_clients_arrives(struct zk_run *zk, int64_t session, int32_t xid);
/* Keep a new operation; false: no memory. */
bool zk_op_put(struct zk_run *zk, uint64_t tag, const struct zk_ask *op);

/* ---- zk_conns.c ---- */
/* A record is sent on a connection to the client port. */
void zk_conns_send(struct zk_run *zk, const struct sim_event *event);
bool zk_conns_is_connect(const struct sim_event *event);
/* The session in a CONNECT, CONNECTED or REVALIDATE. */
int64_t zk_conns_session(const struct sim_record *record);
/* Is it the connection with this number at this server? */
bool zk_conns_is(const struct zk_conn *conn, uint32_t server, uint32_t number);
/* What the server has received on it. False if the server no longer has it, or if it is real. */
bool zk_conns_get_inflow(const struct zk_run *zk, const struct zk_conn *conn,
                         struct sim_inflow *inflow);
/* The client that still uses this connection of a server for a session; NULL if there is none. A
 * real connection is found by its session. */
const struct zk_client *zk_conns_find_user(const struct zk_run *zk, uint32_t server,
                                           uint32_t number, int64_t session);

/* ---- zk_claims.c ---- */
/* The tag in this run for a trace event about an operation. */
uint64_t zk_recipes_tag(const struct zk_client *client, uint64_t tag);
void zk_recipes_record(struct zk_run *zk, uint32_t process, const struct effect *effect);
/* Handle a recipe's response. Returns false if the event is not one. */
bool zk_recipes_answer(struct zk_run *zk, const struct sim_event *event);
/* The client's process has died: it holds nothing any more. */
void zk_recipes_down(struct zk_run *zk, uint32_t process);

/* ---- zk_changes.c ---- */
void zk_changes_begin(struct zk_run *zk);
/* A client is given a request (client_ask.h). */
void zk_changes_ask(struct zk_run *zk, struct zk_ask *op, struct span ask);
/* Everything up to `to` is committed. */
void zk_changes_advance(struct zk_run *zk, int64_t to);
/* Show a response to the oracle, and set response->found. */
void zk_changes_answer(struct zk_run *zk, struct zk_response *response);

/* ---- zk_credentials.c ---- */
void zk_credentials_begin(struct zk_run *zk);
void zk_credentials_ask(struct zk_run *zk, struct zk_ask *op, const struct wire_request *request);
void zk_credentials_commit(struct zk_run *zk, const struct txn *txn);

/* ---- zk_path.c ---- */
/* Times are as in sim/calm.h: the end of the last fault, 0 or GUEST_UNWELL. */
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
/* For how long this server's leader has been able to commit, and this server to receive commits. */
uint64_t zk_commits_calm_us(const struct zk_run *zk, uint32_t process);
/* The servers and links that may still hold an old heartbeat of the session. */
uint64_t zk_heartbeats_well_us(const struct zk_run *zk, const struct zk_session *session,
                               uint32_t leader);
/* The delay of links and disks for one response. */
uint64_t zk_slowness_us(const struct zk_run *zk, uint32_t client, uint32_t server);
#define ZK_DELAYS_MAX 8u /* of links and disks, for one response */

#endif
