/* request.h - one client request, from the server that read it until it becomes a transaction.
 *
 * Its spans point into the received bytes (a client frame or a REQUEST packet) and are valid until
 * the end of the step; request_copy makes a lasting copy. Usually nothing is copied: the frame is
 * checked in place, and then prep builds the transaction from it, or a learner builds the REQUEST
 * packet. */
#ifndef PROTOCOL_REQUEST_REQUEST_H
#define PROTOCOL_REQUEST_REQUEST_H

#include "base/mem.h"
#include "base/span.h"
#include "protocol/wire/wire_jute.h"

#include <stdint.h>

enum request_kind {
    REQUEST_WRITE,      /* becomes a transaction: create .. multi, createSession, closeSession */
    REQUEST_SYNC,       /* op sync; answered by connections_on_synced */
    REQUEST_REVALIDATE, /* learners only: a client reconnects; answered by connections_on_verdict */
};

struct request {
    enum request_kind kind;
    int32_t op;          /* op code; createSession -10, closeSession -11; 0 for REVALIDATE */
    int32_t cxid;        /* the client's xid; 0 for createSession and internal requests;
                            REVALIDATE: see session_move_cxid */
    uint32_t timeout_ms; /* REVALIDATE: as negotiated */
    int64_t session;
    uint64_t owner;   /* the sender (session.h); SESSION_OWNER_NONE = this server itself */
    struct span body; /* record without its header; createSession: int timeout_ms */
    struct wire_vector auth_ids; /* of struct wire_id; null for createSession, as in Apache */
    uint64_t token;              /* SYNC: counts up from 1 within one connections_serve */
};

/* A request that closes an expired session. */
struct request request_close_session(int64_t session);
/* A request that records in the log that a session's client has reconnected (session.h). */
struct request request_move_session(int64_t session, int32_t cxid);
/* What an observer master forwards in place of a write from a connection that the client has
 * replaced: a delete without a path. A leader that recognises it refuses it with SESSIONMOVED, and
 * Apache refuses it with MARSHALLINGERROR. */
struct request request_outdated(const struct request *write);
bool request_is_outdated(const struct request *request);
/* A request that removes a due container or TTL node if it still has no children. `body` is its
 * path as a ustring, and is borrowed. */
struct request request_delete_container(struct span body);

/* A request that a learner forwarded: `packet` is the data of its REQUEST packet, `auth_ids` its
 * authinfo, `owner` the owner number of its connection (session.h). A sync gets kind REQUEST_SYNC.
 * Errors: ERR_SHORT, ERR_LONG, ERR_FORMAT; ERR_UNKNOWN for an op that learners do not forward. */
enum err request_from_learner(struct span packet, const struct wire_vector *auth_ids,
                              uint64_t owner, struct request *request);

/* Append the REQUEST packet that carries a WRITE or SYNC to the leader. A write that cannot be
 * decoded is replaced by one that the leader refuses with the same error. */
void request_forward_encode(struct bytes *out, const struct request *request);

/* Does this op become a transaction? (Known ops only; sync, reads and ping do not.) */
bool request_is_write(int32_t op);

/* A copy that owns its spans, in one block of `mem`; NULL when memory ran out. */
struct request *request_copy(struct mem *mem, const struct request *request);
void request_drop(struct mem *mem, struct request *request);

/* Each write carries the identities of its client, whose encoding has `len` bytes. This is what
 * they count against a budget. Ordinary ones count nothing, because the number of requests is
 * limited. */
static inline uint32_t request_counted_id_bytes(size_t len)
{
    constexpr size_t ORDINARY_BYTES = 1024;

    return len > ORDINARY_BYTES ? (uint32_t)len : 0;
}

#endif
