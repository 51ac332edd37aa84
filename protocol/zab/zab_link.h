/* zab_link.h - one end of the connection between a leader and a learner, which may be slow.
 *
 * The driver gets only about terrarium.peerQueueBytes at a time. Further packets are held in a
 * queue, so that the small ones that show a server or a session to be alive can go ahead of them:
 *
 *     zab_link_send ---> [ held ] ---> [ driver ] ---> socket
 *     zab_link_send_ahead ------------^
 *
 * A fast link gets more at a time, because holding costs a copy and more system calls.
 *
 * When memory runs out, the functions set fx->failed. */
#ifndef PROTOCOL_ZAB_ZAB_LINK_H
#define PROTOCOL_ZAB_ZAB_LINK_H

#include "base/step.h"
#include "protocol/config/config.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/zab/zab_queue.h"

struct zab_link {
    const struct config *config;
    uint32_t conn;
    struct zab_queue held;
    uint64_t fence;        /* nothing may overtake the held bytes up to this value of `pushed` */
    bool spills;           /* its owner limits `held` with zab_queue_balance */
    bool paused;           /* all packets are held, except those that are sent ahead */
    uint64_t queued_bytes; /* in the driver at the last IN_DRAINED, or given to it since */
    uint64_t extra_bytes;  /* what the driver may have beyond terrarium.peerQueueBytes */
    uint64_t ahead_bytes;  /* sent ahead although the driver had enough, and perhaps still there */
    uint64_t carried_bytes, carried_since_us; /* the socket has taken so much since then */
    bool draining;                            /* an IN_DRAINED is requested */
    bool blocked;                             /* as the last one reported it */
    size_t partial_bytes; /* of an incomplete packet from the peer, when it last made progress */
};

void zab_link_init(struct zab_link *link, struct mem *mem, const struct config *config,
                   uint32_t conn);
/* Discard the held packets. Harmless for a zeroed link. */
void zab_link_drop(struct zab_link *link);
/* Close the connection behind the held packets, or without them if they are a backlog. */
void zab_link_close(struct zab_link *link, struct fx *fx);

/* Send whole packets after all earlier ones. `lent` is as for fx_send_lent. */
void zab_link_send(struct zab_link *link, struct fx *fx, struct span lent);
/* The same for the contents of fx_out, which may be empty afterwards. */
void zab_link_send_out(struct zab_link *link, struct fx *fx, const struct bytes *out);
/* The same for a packet whose one splice is a large txn of `history`, which is borrowed. */
void zab_link_send_txn(struct zab_link *link, struct fx *fx, const struct spliced *packet,
                       struct history *history);
/* Send them before the held ones, unless one of those is behind a fence. */
void zab_link_send_ahead(struct zab_link *link, struct fx *fx, struct span lent);
/* Call it directly before a barrier. The peer gives up after `limit_us` of silence, so the driver
 * repeats this empty packet meanwhile, until the peer's wait would exceed syncLimit. Does nothing
 * if `limit_us` is 0. */
void zab_link_keep_alive(const struct zab_link *link, struct fx *fx, enum packet_type type,
                         int64_t zxid, uint64_t limit_us);
/* No packet will overtake those that were sent so far. */
void zab_link_fence(struct zab_link *link);
bool zab_link_is_fenced(const struct zab_link *link);
/* Discard the held packets, and hold all further ones while a stream is sent ahead of them. */
void zab_link_pause(struct zab_link *link);
void zab_link_resume(struct zab_link *link, struct fx *fx);
/* Take over the packets that have been read from a lag file. Returns true if there were any. */
bool zab_link_refill(struct zab_link *link, struct fx *fx);

/* Has the driver enough for now? An IN_DRAINED then follows when the peer has taken enough. */
bool zab_link_is_full(const struct zab_link *link);
/* Does the peer provoke packets that are sent ahead, without reading them? No other limit applies
 * to those, so the owner must close the link. */
bool zab_link_is_flooded(const struct zab_link *link);
/* The output that has not reached the socket. It is exact at an IN_DRAINED, and too high later. */
uint64_t zab_link_unsent(const struct zab_link *link);
/* If output waits for the peer, request an IN_DRAINED that shows whether it makes progress. */
void zab_link_ask_progress(const struct zab_link *link, struct fx *fx);
void zab_link_on_drained(struct zab_link *link, struct fx *fx, const struct input *in);

/* The peer's next packet is incomplete, and `len` bytes of it have arrived. Returns true if that is
 * progress. Call zab_link_on_packet when it is complete. */
bool zab_link_on_partial(struct zab_link *link, size_t len);
void zab_link_on_packet(struct zab_link *link, uint64_t now_us);

#endif
