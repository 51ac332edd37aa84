/* zab_transfer.c - a leader's output to one learner, and how long it waits for that learner.
 *
 * initLimit and syncLimit bound silence, not the length of a transfer. A learner cannot respond
 * before a snapshot or a long packet has arrived, so its deadline begins again when it takes output
 * that was waiting for it. So does the deadline of a new leader, which gives up a slow voter only
 * for another quorum (server_attempt.c). The backlog goes to files (zab_lag.c), so a learner that
 * trickles harms only itself. */
#include "base/minmax.h"
#include "protocol/zab/zab_peer.h"

void zab_peer_send(struct zab_peer *peer, struct fx *fx, const struct bytes *out)
{
    peer->figures.sent += 1;
    zab_link_send_out(&peer->wire, fx, out);
}

void zab_peer_send_ahead(struct zab_peer *peer, struct fx *fx, const struct bytes *out)
{
    fx->failed = fx->failed || out->failed;
    peer->figures.sent += 1;
    zab_link_send_ahead(&peer->wire, fx, fx_copy(fx, bytes_span(out)));
}

uint64_t zab_peer_patience_us(const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct config *config = leader->deps.config;
    bool synced = peer->phase >= ZAB_PEER_READY && leader->phase == LEADER_BROADCAST;

    return config_us(config->tick_ms) *
           (uint64_t)(synced ? config->sync_ticks : config->init_ticks);
}

void zab_peer_on_progress(struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us)
{
    uint64_t deadline_us = now_us + zab_peer_patience_us(leader, peer);

    if (deadline_us > peer->deadline_us) {
        peer->deadline_us = deadline_us;
    }
    if (leader->phase == LEADER_SYNC && (peer->bits.committed != 0 || peer->bits.seen != 0)) {
        leader->phase_deadline_us = MAX(leader->phase_deadline_us, deadline_us);
    }
    /* A follower that answers pings and still sends no ACK waits for its disk, not for the link. */
    if (now_us - peer->heard_us > config_us(leader->deps.config->tick_ms)) {
        peer->lag.since_us = now_us;
    }
}

void zab_leader_on_drained(struct zab_leader *leader, struct fx *fx, const struct input *in)
{
    struct zab_peer *peer = zab_peer_find(leader, in->drained.conn);

    if (peer == NULL) {
        return;
    }
    if (in->drained.progressed) {
        zab_peer_on_progress(leader, peer, in->mono_us);
    }
    if (zab_link_is_full(&peer->wire)) {
        peer->scan_us = in->mono_us; /* the scan was paused meanwhile */
    }
    zab_link_on_drained(&peer->wire, fx, in);
    if (peer->phase < ZAB_PEER_NEWLEADER) {
        zab_sync_continue(leader, fx, peer, in->mono_us);
    } else if (zab_lag_exceeds_size_limit(leader, peer)) {
        zab_peer_drop(leader, fx, peer, REASON_OBSERVER_TOO_SLOW);
    } else if (zab_link_unsent(&peer->wire) < peer->catch_up_bytes) {
        peer->catch_up_bytes = zab_link_unsent(&peer->wire);
    }
}
