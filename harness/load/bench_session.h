/* bench_session.h - one session of a load: how it is opened and closed, one request at a time.
 * Between these, bench_load.c uses the fields directly. */
#ifndef HARNESS_LOAD_BENCH_SESSION_H
#define HARNESS_LOAD_BENCH_SESSION_H

#include "base/bytes.h"
#include "harness/load/bench_login.h"

#include <stdbool.h>

#define BENCH_FOLDER   "/terrarium-bench"
#define BENCH_IN_BYTES (256u << 10)

struct bench_session {
    int fd; /* -1: broken */
    uint32_t number;
    char path[64];         /* of its node; empty: none */
    struct bytes set, get; /* frames; the xid is set at each use */
    struct bytes out;
    size_t out_sent;
    uint8_t *in; /* BENCH_IN_BYTES */
    size_t in_len;
    uint64_t *asked_ns; /* send times of requests in flight, a ring of plan->outstanding items */
    uint32_t first, in_flight;
    uint64_t sent_count; /* also the number of its next request in an open loop */
    int32_t xid;
    bool wants_out;
    bool logged_in;
};

/* Connect to "host[:port]" and request a session. NULL, or why it failed. */
const char *bench_session_dial(struct bench_session *session, struct span host);
/* Wait for the answer. */
const char *bench_session_greeted(struct bench_session *session);
/* Log in with SASL. Only that user may then access the node of the session. */
const char *bench_session_log_in(struct bench_session *session, struct bench_login *login);
/* Create the folder of all nodes, unless it exists. */
const char *bench_session_make_folder(struct bench_session *session);
/* Request its node with `data`, without waiting, and prepare the frames of its requests. */
void bench_session_ask_node(struct bench_session *session, struct span data);
const char *bench_session_has_node(struct bench_session *session);
/* Instead of a node: prepare the frame of a ping. */
void bench_session_make_ping(struct bench_session *session);
/* Delete its node, then the folder if that is empty. */
void bench_session_clean(struct bench_session *session);
/* Close the session, which deletes its node, and wait for the answer. */
void bench_session_leave(struct bench_session *session);
void bench_session_left(struct bench_session *session);

#endif
