/* help_pipe.h - a server's request pipeline for tests: prep, a list in place of the log, the
 * tree, and connections.
 *
 * It calls the modules as protocol/request/README.md describes, either as a standalone server or as
 * a learner whose leader is the test. It records everything that is sent to each connection. */
#ifndef TESTS_PROTOCOL_HELP_PIPE_H
#define TESTS_PROTOCOL_HELP_PIPE_H

#include "protocol/connections/connections.h"
#include "protocol/request/prep.h"
#include "protocol/wire/wire_client.h"

#define PIPE_CONNS        64u
#define PIPE_PENDING      512u
#define PIPE_TRACE_EVENTS 4096u
#define PIPE_REQUESTS     64u

struct pipe_conn {
    struct bytes in;  /* not taken yet */
    struct bytes out; /* sent to the client, not read by the test yet */
    bool open, closed, aborted, throttled;
    bool drain_asked;
    uint32_t throttles;
};

struct pipe_trace {
    uint32_t kind;
    uint64_t a, b, c;
    char text[64];
};

/* A request that a learner has sent to its leader. */
struct pipe_request {
    enum request_kind kind;
    int64_t session;
    int32_t cxid, op;
    struct bytes packet; /* REQUEST; empty for REVALIDATE */
};

struct pipe {
    struct mem_heap heap;
    struct mem_heap fx_heap;
    struct tree *tree;
    struct session_tracker tracker;
    struct session_touches touches;
    struct session_tracker locals;
    bool has_locals;
    struct session_ids ids;
    struct prep *prep;
    struct connections *connections;
    struct tree_result result;
    struct fx fx;
    struct bytes txn;
    struct membership members; /* with options.members */
    struct ensemble ensemble;
    bool learner;
    bool hold; /* transactions are applied only by pipe_commit */
    bool hold_syncs;
    bool hold_confirmations; /* heartbeats are confirmed only by pipe_confirm */
    int64_t zxid;            /* of the last prepared one */
    uint64_t now_us;
    int64_t wall_ms;
    struct bytes log[PIPE_PENDING]; /* prepared transactions; applied ones are empty */
    uint32_t log_count, log_applied;
    struct pipe_conn conns[PIPE_CONNS]; /* number i is connection CONN_ACCEPTED + i */
    struct pipe_trace trace_events[PIPE_TRACE_EVENTS];
    uint32_t trace_event_count;
    struct pipe_request requests[PIPE_REQUESTS]; /* learner */
    uint32_t request_count;
    uint64_t digest_failures; /* number of wrongly predicted digests */
    uint64_t kerberos_tag;    /* of the last request for a Kerberos step */
};

struct pipe_options {
    struct connections_options connections;
    struct prep_options prep;
    bool learner;
    bool locals;   /* localSessionsEnabled */
    bool confirms; /* connections have leases; not at a learner */
    uint64_t seed;
    int64_t zxid;        /* before the first transaction */
    const char *members; /* the text of the committed membership, of which the first half of the
                          * servers and one more are up; NULL: none */
    const struct config *config; /* with `members` */
};
/* tickTime 2000, Apache's defaults, compat 3.9, standalone. */
struct pipe_options pipe_options_default(void);

struct pipe *pipe_make(const struct pipe_options *options);
/* Also checks that all memory was freed. */
void pipe_drop(struct pipe *pipe);

/* The server loses the lead, keeps its clients, and leads again. In between, pipe_commit applies
 * what its log holds, and pipe_refute says that this was not true (connections_keep.c). */
void pipe_lose_lead(struct pipe *pipe);
void pipe_lead_again(struct pipe *pipe);
void pipe_refute(struct pipe *pipe, bool all);
/* The server loses its role, and continues in read-only mode. */
void pipe_go_read_only(struct pipe *pipe);

void pipe_open(struct pipe *pipe, uint32_t conn);
/* The same, from another address. */
void pipe_open_from(struct pipe *pipe, uint32_t conn, const char *peer);
/* The client sends `bytes`; everything that follows is done, unless transactions are held. */
void pipe_feed(struct pipe *pipe, uint32_t conn, struct span bytes);
/* The client disconnects. */
void pipe_hang_up(struct pipe *pipe, uint32_t conn);
/* A datagram arrives. */
void pipe_post(struct pipe *pipe, uint32_t from, struct span datagram);
void pipe_drain(struct pipe *pipe, uint32_t conn);
/* The driver reports that the output of a connection is blocked, with `received` bytes of input. */
void pipe_report_blocked(struct pipe *pipe, uint32_t conn, uint64_t received, bool progressed);
/* Apply up to `count` held transactions. */
void pipe_commit(struct pipe *pipe, uint32_t count);
/* The oldest sync that was sent to the leader is done. */
void pipe_synced(struct pipe *pipe);
/* Confirm the heartbeats that wait. */
void pipe_confirm(struct pipe *pipe);
void pipe_verdict(struct pipe *pipe, int64_t session, bool valid);
/* Advance the time; sessions expire. */
void pipe_advance(struct pipe *pipe, uint64_t us);
/* Prepare a request from elsewhere (another server, or the server itself). */
void pipe_request(struct pipe *pipe, const struct request *request);
/* Apply a transaction at a learner that its leader has committed. */
void pipe_apply_txn(struct pipe *pipe, struct txn *txn);

/* The next frame that `conn` received, without its length, copied to *frame; false when there is
 * none. */
bool pipe_next_frame(struct pipe *pipe, uint32_t conn, struct bytes *frame);

/* ---- functions for a client, which use the codecs ---- */

/* Connect with a new session; returns its id. */
int64_t pipe_connect(struct pipe *pipe, uint32_t conn, int32_t timeout_ms);
int64_t pipe_connect_from(struct pipe *pipe, uint32_t conn, int32_t timeout_ms, const char *peer);
void pipe_send_connect(struct pipe *pipe, uint32_t conn, const struct wire_connect *connect);
void pipe_send(struct pipe *pipe, uint32_t conn, int32_t xid, const struct wire_request *request);
/* The next frame must be a reply with this xid; returns its code. When that is OK, *reply is the
 * record. */
int32_t pipe_expect(struct pipe *pipe, uint32_t conn, int32_t xid, struct wire_reply *reply,
                    int32_t op);
/* pipe_send and pipe_expect. */
int32_t pipe_call(struct pipe *pipe, uint32_t conn, const struct wire_request *request,
                  struct wire_reply *reply);
/* The next frame must be a watch event. */
void pipe_expect_event(struct pipe *pipe, uint32_t conn, int32_t type, const char *path);
/* `conn` must have received nothing more. */
void pipe_expect_nothing(struct pipe *pipe, uint32_t conn);
int64_t pipe_last_zxid(const struct pipe *pipe); /* from the header of the last pipe_expect */

/* A ConnectRequest with the byte readOnly. */
struct wire_connect pipe_connect_with(int64_t session, int32_t timeout_ms,
                                      const uint8_t password[16]);
/* The next frame must be the ConnectResponse of `session` (0: refused); returns its timeout. */
int32_t pipe_expect_connected(struct pipe *pipe, uint32_t conn, int64_t session);
/* Create an empty node, which must succeed. */
void pipe_call_create(struct pipe *pipe, uint32_t conn, const char *path, int32_t flags);

struct wire_request pipe_create(const char *path, const char *data, int32_t flags);
struct wire_request pipe_op(int32_t op, const char *path);
struct wire_request pipe_read(int32_t op, const char *path, bool watch);
struct wire_request pipe_set(const char *path, const char *data);

#endif
