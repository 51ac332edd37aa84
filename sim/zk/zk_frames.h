/* zk_frames.h - frames of the client port as text that converts back to the same bytes.
 *
 *   xid=2 create path='/a' data='1' acl=1 31 'world' 'anyone' flags=0
 *
 * Each word encodes itself, so reading needs no knowledge of the operation, and a malformed frame
 * has a text too. cli/testserver/README.md lists the words. */
#ifndef SIM_ZK_ZK_FRAMES_H
#define SIM_ZK_ZK_FRAMES_H

#include "base/bytes.h"
#include "base/ring.h"

/* The requests of one connection that have no response yet. They determine the layout of the
 * responses. */
struct zk_frames {
    bool asked, answered; /* the first frame in each direction is the session handshake */
    struct ring pending;  /* struct zk_pending */
};
struct zk_pending {
    int32_t xid, type;
    uint64_t tag; /* for the caller */
    bool over;
};
void zk_frames_init(struct zk_frames *frames, struct mem *mem);
void zk_frames_drop(struct zk_frames *frames);

/* In the functions below, a frame includes its length. */
/* The size of the frame at the start of `bytes`; 0 if it is incomplete. */
size_t zk_frame_size(struct span bytes);
/* Register a request. Returns its entry, which is valid until the next call, or NULL if the frame
 * has no xid of its own, or if memory ran out. */
struct zk_pending *zk_frames_request(struct zk_frames *frames, struct span frame);
/* Register a response. Returns its request, or an entry of zeros. */
struct zk_pending zk_frames_response(struct zk_frames *frames, struct span frame);

/* Append the text of a frame. Call these before the frame is registered. */
void zk_request_text(const struct zk_frames *frames, struct span frame, struct bytes *out);
void zk_response_text(const struct zk_frames *frames, struct span frame, struct bytes *out);
/* Append the frame that `text` describes. On failure, *bad is the text from the invalid word on. */
bool zk_frame_parse(struct span text, struct bytes *out, struct span *bad);

/* Percent-encode all bytes other than printable ASCII, and all quotes and backslashes. */
void zk_percent_text(struct span bytes, struct bytes *out);
bool zk_percent_parse(struct span text, struct bytes *out);

#endif
