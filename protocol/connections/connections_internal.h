/* connections_internal.h - the functions that the files of this folder offer to each other.
 *
 * The sections are layers: a file calls only files whose sections come before its own, and
 * tools/lint_symbols rejects call cycles. The files before connections_table.c keep state. They
 * never send to a connection or close it, but return a result that tells the caller to do so.
 *
 * Three files on top only implement connections.h: connections.c (roles, time, applied
 * transactions), connections_input.c (frames) and connections_view.c (reports). */
#ifndef PROTOCOL_CONNECTIONS_CONNECTIONS_INTERNAL_H
#define PROTOCOL_CONNECTIONS_CONNECTIONS_INTERNAL_H

#include "protocol/connections/connection.h"
#include "protocol/connections/reply.h"

/* ---- connections_hosts.c ---- */
void connections_hosts_init(struct connections *connections);
void connections_hosts_drop(struct connections *connections);
/* "host:port" without the port, and an IPv6 address without its brackets. */
struct span conn_host(struct span peer);
/* The port alone; 0 when there is none. */
uint32_t conn_port(struct span peer);
/* Count a connection from `peer` ("host:port"). Errors: ERR_BUSY: too many; ERR_MEMORY. */
enum err conn_host_begin(struct connections *connections, struct connection *connection,
                         struct span peer);
void conn_host_end(struct connections *connections, struct connection *connection);

/* ---- connections_auth.c ---- */
/* Is the client authenticated by one of the enforced schemes, or is none enforced? */
bool conn_auth_suffices(const struct connections *connections, const struct connection *connection);
/* Is `scheme` one of the enforced schemes? */
bool conn_auth_is_enforced(const struct connections *connections, const char *scheme);
/* Add the identity of a SASL login. Errors: ERR_LONG, ERR_MEMORY; the caller must then close the
 * connection. */
enum err conn_auth_add_sasl(struct connections *connections, struct connection *connection,
                            struct span name, bool is_super);
/* Authenticate a new connection by its address and its certificate's subject. Errors:
 * ERR_MEMORY. */
enum err conn_auth_begin(struct connections *connections, struct connection *connection,
                         const struct input *in);
/* An auth packet: ZK_OK, ZK_AUTHFAILED, or ZK_BADARGUMENTS: the client wants another ensemble. */
int32_t conn_auth_add(struct connections *connections, struct connection *connection,
                      const struct wire_request *op);
/* enableEagerACLCheck: the error with which this server's tree refuses the write at once, or ZK_OK
 * to let prep decide. Always ZK_OK after outstanding writes and syncs of the same connection, which
 * may change the result (Apache does not wait for them). Source:
 * ZooKeeperServer.authWriteRequest. */
int32_t conn_auth_check_eagerly(const struct connections *connections,
                                const struct connection *connection, int32_t type,
                                struct span record);
struct wire_vector conn_auth_ids(const struct connection *connection);
void conn_auth_drop(struct connections *connections, struct connection *connection);

/* ---- connections_away.c ---- */
/* Count a rejected client, and emit a trace event unless there was a recent one for the same reason
 * and host. `word` may be empty; it comes from the client and is escaped. For
 * AWAY_LOGIN, it is a printable sentence, and each `number` counts as a reason. */
void conn_turn_away(struct connections *connections, const struct connection *connection,
                    enum turned_away why, uint64_t number, struct span word, struct fx *fx);
/* The same for a peer that has no struct connection; `peer` is "host:port". */
void conn_turn_away_peer(struct connections *connections, struct span peer, enum turned_away why,
                         uint64_t number, struct fx *fx);
/* Report that the frame at the start of `input` (at least 4 bytes) is too long: either an oversized
 * request or another protocol. */
void conn_turn_away_frame(struct connections *connections, const struct connection *connection,
                          struct span input, struct fx *fx);
void conn_away_drop(struct connections *connections);

/* ---- connections_audit.c ---- */
/* TRACE_AUDIT for the write in `item`, which its transaction is about to answer. */
void connections_audit(struct connections *connections, const struct connection *connection,
                       const struct conn_item *item, const struct connections_applied *applied,
                       struct fx *fx);
/* The same for the ephemerals that go with a session. */
void connections_audit_closed(struct connections *connections,
                              const struct connections_applied *applied, struct fx *fx);

/* ---- connections_stats.c ---- */
void conn_stats_reset(const struct connections *connections, struct connection *connection);
/* Count a frame of `len` bytes that was received. */
void conn_stats_received(struct connections *connections, struct connection *connection,
                         size_t len);
/* Count a frame that is about to be sent. */
void conn_stats_sent(struct connections *connections, struct connection *connection);
/* A watch event is about to be sent to one of its watchers. */
void connections_count_event_bytes(struct connections *connections, struct span frame);
/* Whole frames are about to be sent together: count all but the first. */
void conn_stats_sent_further(struct connections *connections, struct connection *connection,
                             struct span frames);
/* Record the latency of a request that has just been answered. */
void conn_stats_answered(struct connections *connections, struct connection *connection,
                         const struct wire_request_header *header, uint64_t received_us);
/* The same for the request `item`, and record the size of its response. */
void conn_stats_replied(struct connections *connections, struct connection *connection,
                        const struct conn_item *item, uint64_t frame_len);
/* The write that was answered last had been refused. */
void conn_stats_write_refused(struct connection *connection);
/* Count an executed request in op_count_*. As in Apache, a refused write does not count. */
void connections_count_operation(struct connections *connections, int32_t type);
/* Count the event `frame`, which is sent to all of connections->hits. */
void connections_count_event(struct connections *connections, enum zk_event event,
                             struct span frame);

/* ---- connections_work.c ---- */

void connections_work_init(struct connections *connections);
void connections_work_add(struct connections *connections, uint64_t work);
/* The same for work that cannot be split, and so may exceed the limit of a step. */
void connections_work_add_whole(struct connections *connections, uint64_t work);
bool connections_work_is_spent(const struct connections *connections);
/* How many items of this cost make up the given share of a step; at least one. */
uint64_t connections_work_slice(const struct connections *connections, uint64_t cost);
/* conn_flush is called for it in a later step; `listing`: when the tree's listing has ended. */
void conn_work_wait(struct connections *connections, struct connection *connection, bool listing);
/* The connection is closed: free its watches, now or in later steps. */
void conn_work_forget(struct connections *connections, struct connection *connection);
/* Call at the end of a step. Returns true if this step is to continue work that waits, which the
 * caller must then do with conn_work_take_turn. */
bool connections_work_is_due(struct connections *connections, const struct input *in);
/* The next connection whose turn it is; NULL if there is none, or if the step has done enough. */
struct connection *conn_work_take_turn(struct connections *connections);
/* Free a slice of retired watches. */
void connections_work_reap(struct connections *connections);
void connections_work_set_wake(const struct connections *connections, struct fx *fx);

/* ---- connections_values.c ---- */

void connections_values_init(struct connections *connections);
void connections_values_drop(struct connections *connections);
/* These two return a reference, or NULL: there is no such value, or no memory. With `sliced`, the
 * value is filled by a listing of the tree, which must not have another one. */
struct shared_value *connections_value_find(struct connections *connections,
                                            const struct reply_value *wanted, struct fx *fx);
struct shared_value *connections_value_make(struct connections *connections,
                                            const struct reply_value *wanted, bool sliced);
void connections_value_release(struct connections *connections, struct shared_value *value);
/* Do a slice of the tree's listing, if it has one. */
void connections_listing_continue(struct connections *connections);
/* The tree may be replaced. The connections with values.listed must be closed first. */
void connections_listing_abandon(struct connections *connections);

/* ---- connections_held.c ---- */
void conn_held_init(struct connections *connections, struct connection *connection);
/* Discard the held output, and free its memory. */
void conn_held_clear(struct connections *connections, struct connection *connection);
/* Append a copy of `bytes`, or a new reference to `value`. Errors: ERR_MEMORY; the caller must then
 * close the connection. */
enum err conn_held_append(struct connections *connections, struct connection *connection,
                          struct span bytes);
enum err conn_held_append_value(struct connections *connections, struct connection *connection,
                                struct shared_value *value);
/* Does the held output contain the list of children that the tree is still writing? */
bool conn_held_awaits_listing(const struct connections *connections,
                              const struct connection *connection);
/* Remove up to `most` bytes from the front, which must not be empty. They are valid until the next
 * step. */
struct span conn_held_take(struct connections *connections, struct connection *connection,
                           uint64_t most, struct fx *fx);

/* ---- connections_queue.c ---- */
void conn_queue_init(struct connections *connections, struct connection *connection);
/* The connection is closed, so its requests are no longer outstanding. */
void conn_queue_abandon(struct connections *connections, const struct connection *connection);
void conn_queue_drop(struct connections *connections, struct connection *connection);
/* Append the request of the current frame, with a copy of `bytes`. Errors: ERR_MEMORY; the caller
 * must then close the connection. */
enum err conn_queue_push(struct connections *connections, struct connection *connection,
                         const struct conn_item *item, struct span bytes);
/* Remove the request at the front, which has been answered. */
void conn_queue_pop(struct connections *connections, struct connection *connection);
/* Mark the held write at `index` as sent. */
void conn_queue_release_write(struct connections *connections, struct connection *connection,
                              uint64_t index);
/* Mark the oldest open sync as done. */
void conn_queue_finish_sync(struct connections *connections, struct connection *connection);
/* The setWatches at the front has restored this many paths. */
void conn_queue_set_progress(struct connection *connection, uint32_t paths_done);

/* ---- connections_lease.c ---- */
void connections_leases_init(struct connections *connections);
void conn_lease_init(struct connection *connection);
/* The connection is closed. */
void conn_lease_forget(struct connection *connection);
/* Its ConnectRequest has arrived. */
void conn_lease_begin(struct connections *connections, struct connection *connection);
/* Its ConnectRequest is about to be answered. */
void conn_lease_open(struct connections *connections, struct connection *connection);
/* The client has shown that it is alive. */
void conn_lease_heard(struct connections *connections, struct connection *connection);
/* A transaction of its session is applied. Call it before the transaction causes any output. */
void conn_lease_applied(struct connections *connections, struct connection *connection,
                        int32_t type);
/* Its client has sent closeSession, and so has given up its locks. Returns true if output has
 * waited for a lease. */
bool conn_lease_give_up(struct connection *connection);
/* The leader does not confirm its session. Returns true if the caller must close it. */
bool conn_lease_refused(const struct connections *connections, struct connection *connection);
/* May it be sent bytes now? Unlike conn_lease_forbids, this requests no lease. */
bool conn_lease_allows(const struct connections *connections, const struct connection *connection);
/* Must output be held now? If so, it is sent when the connection has a new lease. */
bool conn_lease_forbids(struct connections *connections, struct connection *connection);
/* The only function that sends to a client. The lease must allow it. `lent` must stay valid until
 * the next step. */
void conn_lease_send(struct connections *connections, struct connection *connection,
                     struct span lent, struct fx *fx);
/* The server has lost its leader. False: keeping this connection would be unsafe. */
bool conn_lease_keep(struct connections *connections, struct connection *connection);
/* The server serves again. */
void conn_lease_resume(struct connections *connections, struct connection *connection);
/* Renew the leases of the confirmed batch, up to the next connection that has waited for its lease.
 * Returns that connection, or NULL at the end of the batch. */
struct connection *connections_leases_confirm_next(struct connections *connections);
/* Move the connections that have waited too long for a lease to `overdue`, by their lease.link. The
 * caller must close them. */
void connections_leases_find_overdue(struct connections *connections, struct list *overdue);
/* Report an overdue connection. Trace events are rate-limited, so one may cover many clients. */
void conn_lease_report_overdue(struct connections *connections, const struct connection *connection,
                               struct fx *fx);

/* ---- connections_tracker.c ---- */
/* Touch the connection's session. Returns false if this server no longer knows the session. */
bool conn_touch(struct connections *connections, struct connection *connection);
/* Touch a local session at the leader, which may already know a session whose upgrade is not yet
 * applied here. Returns false if this server is the leader and the session has ended. */
bool conn_touch_upgrading(struct connections *connections, struct connection *connection);
/* The client has shown that it is alive other than by a request. Touch its session, if it has one
 * on this connection. */
void conn_heartbeat(struct connections *connections, struct connection *connection);
/* A local session has been closed or has expired. */
void connections_forget_local(struct connections *connections, int64_t session, struct fx *fx);

/* ---- connections_flow.c ---- */
void connections_flow_init(struct connections *connections);
void conn_flow_init(struct connection *connection);
/* The connection is closed. */
void conn_flow_forget(struct connections *connections, struct connection *connection);
/* Make sure that a round over the waiting connections follows (connections_waiting.c). */
void connections_flow_plan_round(struct connections *connections);
/* Is that round due? If so, it is no longer planned, and the reserve for uploads passes on. */
bool connections_flow_begin_round(struct connections *connections);
/* The connection begins to wait. */
void conn_flow_waits(struct connections *connections, const struct connection *connection,
                     enum wait_cause cause, struct fx *fx);
/* The driver has `bytes` of input, of which the server has consumed `taken`. Returns true if some
 * of them are new. */
bool conn_flow_received(struct connection *connection, uint64_t bytes, uint64_t taken);
/* Add or remove a reason for not reading from the connection. */
void conn_stall(struct connection *connection, enum conn_stall why, struct fx *fx);
void conn_resume(struct connection *connection, enum conn_stall why, struct fx *fx);
/* Make the driver offer the bytes that were not taken in a later step. */
void conn_offer_again(const struct connection *connection, struct fx *fx);
/* The queue has grown: stop reading if it is full. */
void conn_flow_queue_grew(struct connections *connections, struct connection *connection,
                          struct fx *fx);
/* The queue may have shrunk: resume reading if it was full and is now at most half full. */
void conn_flow_queue_shrank(struct connections *connections, struct connection *connection,
                            struct fx *fx);
/* Is the server too busy to take the frame at the start of `input` (4 bytes at least)? If so, the
 * connection is stalled. */
bool conn_overloads(struct connections *connections, struct connection *connection,
                    struct span input, struct fx *fx);
/* Resume connections that wait for the load of the whole server to fall. */
void connections_resume_load(struct connections *connections, struct fx *fx);
/* The frame at the start of `input` (4 bytes at least) is incomplete. If it is large, reserve
 * memory for it, or stall the connection until there is some. */
void conn_flow_admit_upload(struct connections *connections, struct connection *connection,
                            struct span input, struct fx *fx);
/* Resume those connections while there is memory. */
void connections_resume_uploads(struct connections *connections, struct fx *fx);
/* Does largeRequestMaxBytes allow the frame at the start of `input` (4 bytes at least)? If not, the
 * caller must refuse the connection. */
bool conn_flow_admit_large(struct connections *connections, const struct connection *connection,
                           struct span input, struct fx *fx);
/* A frame of `len` bytes is about to be processed: note its size and how long it has waited. */
void conn_flow_begin_frame(struct connections *connections, struct connection *connection,
                           size_t len);
/* No frame is being processed any more. */
void connections_flow_end_frames(struct connections *connections);
/* Count a request that is answered with THROTTLEDOP. */
void connections_flow_count_throttled_op(struct connections *connections);

/* ---- connections_unread.c ---- */
void connections_unread_init(struct connections *connections);
void conn_unread_init(struct connection *connection);
/* The connection is closed, so its output no longer counts against the budget. */
void conn_unread_forget(struct connections *connections, struct connection *connection);
/* Its backlog may be the largest now. */
void conn_unread_rank(struct connections *connections, struct connection *connection);
/* The undrained bytes at which a connection is paused now. */
uint64_t connections_allowance(const struct connections *connections);
/* Count bytes that were sent. Requests IN_DRAINED, and pauses the connection when too much is
 * undrained. */
void conn_unread_sent(struct connections *connections, struct connection *connection, uint64_t len,
                      struct fx *fx);
/* Pause it until its next IN_DRAINED. */
void conn_unread_pause(struct connections *connections, struct connection *connection,
                       struct fx *fx);
/* The last output was a response that the client awaits. */
void conn_unread_responded(struct connection *connection);
/* Request IN_DRAINED, unless that has been done. */
void conn_unread_ask(struct connections *connections, struct connection *connection, struct fx *fx);
/* Request it for output that has probably drained, so that this takes little of the budget. */
void connections_unread_ask_oldest(struct connections *connections, struct fx *fx);
/* IN_DRAINED. This ends a pause unless too much is still queued. */
void conn_unread_drained(struct connections *connections, struct connection *connection,
                         const struct input *in, struct fx *fx);
/* Set response_bytes and is_long of a read, allowing for the client's pending writes. */
void conn_estimate_response(const struct connections *connections,
                            const struct connection *connection, struct conn_item *item,
                            struct span record);
/* Would the connection's backlog be too large with this many more response bytes? Then the write
 * after those reads waits until the client has caught up: once it is sent, they cannot wait. */
bool conn_is_too_much(const struct connections *connections, const struct connection *connection,
                      uint64_t response_bytes);
/* Must a large response wait, because too much output is unread? If so, conn_flush retries it
 * later. */
bool conn_must_wait(struct connections *connections, struct connection *connection, struct fx *fx);
/* Let the next read that waits use the reserve. */
void connections_unread_free_reserve(struct connections *connections);
/* The read at the front is answered. */
void conn_unread_stop_waiting(struct connection *connection);
/* The connection that has waited longest for memory, if there is some now; otherwise NULL. */
struct connection *connections_unread_take_waiting(struct connections *connections);

/* ---- connections_failover.c ---- */
/* The server has lost its leader, keeps `kept` connections, and has closed `lost` others. */
void connections_failover_begin(struct connections *connections, uint64_t kept, uint64_t lost);
/* The server serves again, or gives up its clients. */
void connections_failover_end(struct connections *connections);
/* Count a connection that could not be kept. */
void connections_failover_count_lost(struct connections *connections);
/* Report how many connections were kept and lost. */
void connections_failover_report(const struct connections *connections, struct fx *fx);
/* Leave `input` with the driver, which offers it again when the server serves. */
void conn_failover_defer_input(struct connection *connection, struct span input, struct fx *fx);
/* Close the connection when the failover is over and its held output is sent. */
void conn_failover_defer_close(struct connections *connections, struct connection *connection,
                               enum reason why);
/* During a failover, note that the connection depends on a transaction that may be rolled back. */
void conn_failover_mark_uncommitted(const struct connections *connections,
                                    struct connection *connection);
/* The failover is over: return the connection's state, and reset it. */
struct conn_failover conn_failover_take(struct connection *connection);

/* ---- connections_table.c ---- */
void connections_table_init(struct connections *connections);
/* Free every connection. No submitted request may be left. */
void connections_table_drop(struct connections *connections);
/* Free closed connections, once the owner has taken all their requests. */
void connections_reap(struct connections *connections);
/* Enter any phase except CONN_DEAD. */
void conn_set_phase(struct connection *connection, enum conn_phase phase);
/* Make the connection the one that is found by its session id. Errors: ERR_MEMORY. */
enum err conn_index_session(struct connections *connections, struct connection *connection);
/* The connection is not idle at this moment. */
void conn_mark_active(const struct connections *connections, struct connection *connection);
/* Close the connection and forget it, and name `why` in the trace. With `flush`, pending output is
 * still delivered, except for a long backlog, and held output without a lease. */
void conn_close_now(struct connections *connections, struct connection *connection, enum reason why,
                    bool flush, struct fx *fx);
/* The same, but during a failover a close with `flush` waits until the output is confirmed. */
void conn_close(struct connections *connections, struct connection *connection, enum reason why,
                bool flush, struct fx *fx);
/* Abort the connection for exceeding a limit or sending a malformed frame, and count it. */
void conn_refuse(struct connections *connections, struct connection *connection, enum reason why,
                 struct fx *fx);
/* Abort the connection because its session has moved to another connection. */
void conn_close_moved(struct connections *connections, struct connection *connection,
                      struct fx *fx);
/* The time at which the connection is closed for being idle. */
uint64_t connections_idle_due(const struct connections *connections,
                              const struct connection *connection);
/* Close the connections that have been idle for too long; ask for the next wake-up. */
void connections_check_idle(struct connections *connections, struct fx *fx);
/* Call it after a response. Closes a connection that is being shed if that was its last outstanding
 * request. */
void conn_shed_answered(struct connections *connections, struct connection *connection,
                        struct fx *fx);

/* ---- connections_submit.c ---- */
void connections_submitted_init(struct connections *connections);
/* Forget the requests that the owner has not taken, and the syncs that it has not finished. */
void connections_submitted_clear(struct connections *connections);
void connections_submitted_drop(struct connections *connections);
/* Add a request for the owner to take. These three close the connection when memory runs out. */
void conn_submit(struct connections *connections, struct connection *connection,
                 const struct request *request, struct fx *fx);
void conn_submit_write(struct connections *connections, struct connection *connection,
                       const struct wire_request_header *header, struct span record, struct fx *fx);
void conn_submit_sync(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx);
/* Remove the oldest submitted sync. Returns false if there is none. *connection is NULL if the
 * connection that sent it is closed. */
bool connections_take_sync(struct connections *connections, struct connection **connection);

/* ---- connections_evict.c ---- */
/* Close the connection for memory. `why` is a CUT_ text. In a log, one line may cover many. */
void conn_evict(struct connections *connections, struct connection *connection, const char *why,
                struct fx *fx);
/* The same if its client is frozen, and it holds memory that others need. */
void conn_evict_if_frozen(struct connections *connections, struct connection *connection,
                          struct fx *fx);
/* The last resort. It may close any connection. */
void connections_enforce_memory_limit(struct connections *connections, struct fx *fx);

/* ---- connections_output.c ---- */
/* Send a frame (copied), or hold it. This closes the connection if too much is held.
 * If the frame is the content of fx_out, that buffer may be empty afterwards. */
void conn_send(struct connections *connections, struct connection *connection, struct span frame,
               struct fx *fx);
/* conn_send for the response to the request `item`. */
void conn_send_reply(struct connections *connections, struct connection *connection,
                     const struct conn_item *item, struct span frame, struct fx *fx);
/* The same for a frame that lacks `value` at the offset `at`. */
void conn_send_shared(struct connections *connections, struct connection *connection,
                      const struct conn_item *item, struct span frame, struct shared_value *value,
                      size_t at, struct fx *fx);
/* Send what was held, unless the connection is paused or has no lease. */
void conn_send_held(struct connections *connections, struct connection *connection, struct fx *fx);
/* Send the watch events of a transaction. */
void connections_fire(struct connections *connections, const struct connections_applied *applied,
                      struct fx *fx);

/* ---- connections_read.c ---- */

/* Evaluate a read and send its response. Returns false if it has to wait, or is not finished;
 * conn_flush is then called again in time. `item` is updated. */
bool conn_try_read(struct connections *connections, struct connection *connection,
                   struct conn_item *item, struct span record, struct fx *fx);

/* ---- connections_words.c ---- */

/* Are the first bytes of a connection a four-letter word? If so, answer it. */
enum connections_word conn_word(struct connections *connections, struct connection *connection,
                                struct span input, struct fx *fx);
/* The last piece of its report has drained. */
void conn_word_continue(struct connections *connections, struct connection *connection,
                        struct fx *fx);

/* ---- connections_order.c ---- */
/* Answer a read now, or when its turn comes. */
void conn_read(struct connections *connections, struct connection *connection,
               const struct wire_request_header *header, struct span record, struct fx *fx);
/* Send a reply that has only an error code, in queue order. */
void conn_code(struct connections *connections, struct connection *connection,
               const struct conn_item *item, struct fx *fx);
/* Send a finished frame in queue order. With `last`, the connection is closed after it. */
void conn_reply(struct connections *connections, struct connection *connection, struct span frame,
                bool last, struct fx *fx);
/* Answer the items that are ready, from the front of the queue. */
void conn_flush(struct connections *connections, struct connection *connection, struct fx *fx);
/* Submit a write now, or when its turn comes. `wanted`: kind, header, and code if any. */
void conn_write(struct connections *connections, struct connection *connection,
                const struct conn_item *wanted, struct span record, struct fx *fx);
/* A write or sync arrived. */
void conn_take_write(struct connections *connections, struct connection *connection,
                     const struct wire_request_header *header, struct span record, struct fx *fx);
/* The reply to a local write whose transaction was applied. */
void connections_answer_applied(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx);

/* ---- connections_login.c ---- */
/* Can the next token still lead to a login? */
bool conn_login_is_open(const struct connections *connections, const struct connection *connection);
/* A SASL token arrived. */
void conn_login(struct connections *connections, struct connection *connection,
                const struct wire_request_header *header, struct span record, struct fx *fx);
/* Answer the token whose step the driver has finished, if there is one. */
void conn_login_resume(struct connections *connections, struct connection *connection,
                       struct fx *fx);
/* If the server accepts no logins, report once that the tree has ACLs that need them. */
void connections_report_locked_nodes(struct connections *connections, struct fx *fx);

/* ---- connections_local.c ---- */
/* Create a session that only this server knows. False: the caller must refuse the connection. */
bool conn_local_begin(struct connections *connections, struct connection *connection,
                      struct fx *fx);
/* Reattach to one; false: this server knows no such local session. */
bool conn_local_renew(struct connections *connections, struct connection *connection);
/* Submit the createSession that makes it global. */
void conn_local_upgrade(struct connections *connections, struct connection *connection,
                        struct fx *fx);
/* A write of a connection with a local session, or to a read-only server. */
void conn_local_write(struct connections *connections, struct connection *connection,
                      const struct wire_request_header *header, struct span record, struct fx *fx);
/* createSession was applied or refused: true when it upgraded a local session. */
bool connections_local_upgraded(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx);

/* ---- connections_session.c ---- */
/* Ask the owner to create a session, or to revalidate the old one. */
void conn_join(struct connections *connections, struct connection *connection, struct fx *fx);
/* Process the ConnectRequest `frame`. */
void conn_connect(struct connections *connections, struct connection *connection, struct span frame,
                  struct fx *fx);
/* Apply a session move transaction: the session's client has reconnected. */
void connections_moved(struct connections *connections, const struct txn_header *header,
                       struct fx *fx);
/* The answer to a ConnectRequest whose createSession was applied or refused. */
void connections_answer_session(struct connections *connections,
                                const struct connections_applied *applied, struct fx *fx);

/* ---- connections_keep.c ---- */
/* Abort a connection that cannot be kept any longer, and count it. */
void conn_keep_lose(struct connections *connections, struct connection *connection, enum reason why,
                    struct fx *fx);
/* The server serves again. */
void conn_keep_end(struct connections *connections, struct fx *fx);

/* ---- connections_waiting.c ---- */
/* Close connections that have waited too long for a lease; ask for the next wake-up. */
void connections_check_leases(struct connections *connections, struct fx *fx);
/* Once a step: resume the connections that wait for load or memory, and keep their sessions. */
void connections_check_waiting(struct connections *connections, struct fx *fx);
/* Once a step: continue the work that earlier steps have left. */
void connections_take_turns(struct connections *connections, const struct input *in, struct fx *fx);

/* ---- connections_departed.c ---- */
/* The connection ends. Remember the host of its session, for connections_find_host. */
void conn_note_departure(struct connections *connections, const struct connection *connection);

#endif
