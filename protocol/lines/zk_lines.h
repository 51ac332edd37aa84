/* zk_lines.h - writes a client history, line by line: docs/reference/formats/history.md.
 *
 * Each function appends one line with its newline. Spans need only be valid during the call. */
#ifndef PROTOCOL_LINES_ZK_LINES_H
#define PROTOCOL_LINES_ZK_LINES_H

#include "protocol/client/client_ask.h"
#include "protocol/trace.h"
#include "tree/txn.h"

/* The first line. `exact`: replies carry the zxid of their data (Terrarium), not an older one
 * (Apache). The history covers `under` and everything below it, or all nodes if `under` is
 * empty. */
void zk_line_heading(struct bytes *out, bool exact, struct span under);

struct zk_line_operation {
    struct span client;
    int64_t session;
    int32_t xid;
    bool read_only; /* answered by a read-only server */
    uint64_t invoke_us, return_us;
    const struct wire_request *request;
    const struct client_answer *answer; /* NULL: no response */
};
void zk_line_operation(struct bytes *out, const struct zk_line_operation *operation);

/* An event that a client received without a request. */
struct zk_line_news {
    struct span client;
    int64_t session;
    uint64_t at_us;
    struct span text; /* path of the event, or server */
};
void zk_line_event(struct bytes *out, const struct zk_line_news *news, int32_t type, int64_t zxid);
void zk_line_state(struct bytes *out, const struct zk_line_news *news, enum client_state state);

/* As `terrarium log --json` prints it; `offset` is its position in the file, UINT64_MAX: none. */
void zk_line_txn(struct bytes *out, const struct txn *txn, uint64_t offset);

#endif
