/* zab_resync.h - when a snapshot brings a follower back much sooner than its backlog does.
 *
 * The backlog waits at the leader for the link, and at the follower for its disk. Both ends apply
 * the same rule to the pace that they have measured. */
#ifndef PROTOCOL_ZAB_ZAB_RESYNC_H
#define PROTOCOL_ZAB_ZAB_RESYNC_H

#include "protocol/config/config.h"
#include "tree/tree.h"

/* A snapshot costs the learner further fsyncs and its clients, which counts as so many bytes. */
constexpr uint64_t ZAB_SNAP_EXTRA_BYTES = UINT64_C(128) * 1024;

/* So many bytes of proposals have reached a follower's disk in so much time. */
struct zab_pace {
    uint64_t bytes, us;
    uint64_t gap_us; /* the longest wait for a part of them; no fsync has taken longer */
};

/* The time for `bytes` at this pace, whose own `bytes` are not 0. */
uint64_t zab_pace_us(const struct zab_pace *pace, uint64_t bytes);
/* A new synchronisation with a snapshot of `tree` pays if the backlog takes longer than this.
 * UINT64_MAX if its fsyncs might not end within initLimit, so that every attempt could fail. */
uint64_t zab_resync_us(const struct config *config, const struct tree *tree,
                       const struct zab_pace *pace);
/* The same for a follower that has lost its leader, and so must synchronise in any case. */
uint64_t zab_discard_us(const struct config *config, const struct tree *tree,
                        const struct zab_pace *pace);

#endif
