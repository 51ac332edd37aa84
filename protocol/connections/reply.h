/* reply.h - encodes the server's messages to a client: results of reads and writes, watch events.
 *
 * Pure functions over the tree: each appends whole frames (length, header, record) to `out`. A read
 * is evaluated and encoded in one pass, straight from the tree, without an intermediate copy.
 *
 * Source: Apache FinalRequestProcessor, DataTree.setWatches, NIOServerCnxn.process;
 * protocol/request/README.md. */
#ifndef PROTOCOL_CONNECTIONS_REPLY_H
#define PROTOCOL_CONNECTIONS_REPLY_H

#include "base/bytes.h"
#include "protocol/connections/watch_limits.h"
#include "protocol/metrics.h"
#include "protocol/wire/wire_client.h"
#include "tree/tree.h"
#include "tree/watch.h"

#include <stdint.h>

/* The cost of work, in units of terrarium.stepWork. A unit takes about a quarter of a microsecond
 * in a large tree. */
#define WORK_NAME  UINT64_C(1)   /* of a child in a list, or of an item in a report */
#define WORK_WATCH UINT64_C(4)   /* setting or freeing it */
#define WORK_FRAME UINT64_C(16)  /* a request or a read, apart from its bytes */
#define WORK_BYTES UINT64_C(256) /* this many bytes cost one unit */

#define WORK_GAP_US 200u /* between two slices; a slice takes longer, except in a simulation */

/* The data of a node, or the names of its children, as a part of a reply. */
struct reply_value {
    const struct node *node;
    struct span path;
    bool names;
    uint64_t len;
};

/* What reply_read does with the value of a getData or getChildren that has at least large_bytes, or
 * more than names_max names. */
enum reply_large {
    REPLY_COPY,
    REPLY_ASK, /* nothing: it returns REPLY_IS_LARGE */
    REPLY_OMIT /* it leaves the value out, but counts it in the length of the frame */
};

/* Results of reply_read that are no enum zk_code. */
#define REPLY_IS_LARGE   1
#define REPLY_UNFINISHED 2 /* a setWatches has more paths; only events were appended */
#define REPLY_NO_ROOM    3 /* a setWatches exceeds the limits; the connection must be closed */

/* The inputs for building a reply. */
struct reply_context {
    const struct tree *tree;
    struct watch_table *watches;
    struct watch_limits watch_limits;
    int64_t zxid;  /* last applied: into the reply header */
    uint32_t conn; /* in the watch table */
    int64_t session;
    const struct acl_who *who; /* of the connection */
    struct metrics *metrics;   /* counts reads; may be NULL */
    bool compat_38;
    enum reply_large large;
    uint64_t large_bytes, names_max;
    uint32_t paths_max; /* of a setWatches in one call; 0: no limit */

    /* reply_read sets these. */
    uint32_t paths_done;      /* of a setWatches; the next call continues there */
    struct reply_value value; /* the large one */
    size_t omitted_at;        /* its offset in `out` */
    uint64_t work;            /* added to, for names and watches */
};

/* Is this an op that is answered from this server's tree (ping, reads, setWatches)? */
bool reply_is_read(int32_t op);

/* Evaluate a read and append its reply: events first for setWatches. A record that cannot be
 * decoded is answered MARSHALLINGERROR. Returns the code (enum zk_code). Errors: out->failed when
 * memory ran out. */
int32_t reply_read(struct reply_context *context, const struct wire_request_header *header,
                   struct span record, struct bytes *out);

/* The value that a getData or getChildren of `node` returns. */
struct reply_value reply_value_of(const struct node *node, const struct wire_request *op);
/* The size of the values that a multiRead returns, without the headers and stats of its results. */
uint64_t reply_multi_read_bytes(const struct reply_context *context, struct wire_multi ops);
/* Append a value as a reply has it. */
void reply_put_value(const struct reply_value *value, struct bytes *out);

/* The reply to a write of op code header->type, from the result of applying its transaction.
 * Returns the code in the header. */
int32_t reply_write(const struct wire_request_header *header, const struct txn *txn,
                    const struct tree_result *result, struct bytes *out);

/* A reply that is only a header. */
void reply_header(struct bytes *out, int32_t xid, int64_t zxid, int32_t code);
/* The reply to sync: its path again. */
void reply_sync(struct bytes *out, int32_t xid, int64_t zxid, struct span path);
/* A watch event; zxid -1: not known. */
void reply_event(struct bytes *out, int64_t zxid, int32_t type, struct span path);
/* The readOnly byte of a ConnectResponse: absent, or its value. */
enum reply_read_only {
    REPLY_READ_ONLY_ABSENT,
    REPLY_READ_ONLY_NO,
    REPLY_READ_ONLY_YES
};
/* The answer to a ConnectRequest; session 0 refuses it. */
void reply_connected(struct bytes *out, int64_t session, uint32_t timeout_ms,
                     enum reply_read_only read_only);

#endif
