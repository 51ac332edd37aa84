/* zab.h - definitions shared by the two sides of the broadcast protocol.
 *
 * zab_leader and zab_learner implement the protocol of the quorum port. They append to the history
 * and the log, but do not apply transactions and know nothing about clients. Their owner (server.c)
 * passes them one packet at a time, handles the event that a packet may cause, and applies the
 * committed transactions after every call.
 *
 * Source: Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup systems",
 * DSN'11; Apache Leader, LearnerHandler, Learner. */
#ifndef PROTOCOL_ZAB_ZAB_H
#define PROTOCOL_ZAB_ZAB_H

#include "base/span.h"
#include "protocol/reason.h"
#include "protocol/wire/wire_jute.h"
#include "protocol/wire/wire_quorum.h"

#include <stdint.h>

/* Which epochs have move markers in the log (protocol/connections/README.md): every leader that has
 * served in an epoch from `from` to `epoch` has logged them. A leader passes this knowledge on in
 * LEADERINFO, so it outlives a leader that fails while it synchronises its followers. */
struct zab_marks {
    int64_t from, epoch;
};

/* `offered` is the leader's `from`; 0 if it logs no markers, or does not say so. */
static inline struct zab_marks zab_marks_of(int64_t epoch, int64_t offered)
{
    return (struct zab_marks){.from = offered > 0 ? offered : epoch + 1, .epoch = epoch};
}

/* The action that a packet requires from the owner. Spans point into the packet. */
enum zab_event_kind {
    ZAB_NOTHING,
    ZAB_REQUEST, /* leader: a learner forwards a client's request; bytes = REQUEST payload, auth =
                    Id vector */
    ZAB_REVALIDATE, /* leader: is `session` alive? reply with zab_leader_revalidated */
    ZAB_TOUCHES,    /* leader: sessions active at the learner; bytes = {int64 id, int32 timeout}* */
    ZAB_PING,       /* learner: reply with a PING that contains the touch table */
    ZAB_VALIDITY,   /* learner: `session` is `valid` at the leader or not */
    ZAB_SYNCED,     /* learner: the oldest sync that was forwarded may be answered */
    ZAB_CONFIRM,    /* leader: heartbeats to confirm; bytes = {int64 id, int32 ms to live}* */
    ZAB_CONFIRMED,  /* learner: the reply to its CONFIRM */
    ZAB_REFUSED,    /* learner: the next reply does not confirm the sessions in `bytes` */
    ZAB_ACTIVATED, /* learner: the reconfiguration `zxid` is committed; `leads` is the leader now */
};

struct zab_event {
    enum zab_event_kind kind;
    uint32_t conn; /* leader: of the learner */
    /* leader: identifies the learner as the owner of sessions (session.h); unchanged when the
     * learner reconnects */
    uint64_t owner;
    union {
        struct wire_revalidate revalidate; /* REVALIDATE, VALIDITY */
        struct {
            int64_t zxid;  /* PING, ACTIVATED */
            int64_t leads; /* ACTIVATED */
        };
        struct {
            struct span bytes;       /* REQUEST, TOUCHES, CONFIRM, REFUSED */
            struct wire_vector auth; /* REQUEST: Ids of the client */
        };
    };
};

#endif
