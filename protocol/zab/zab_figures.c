/* zab_figures.c - statistics of the connections to learners, for operators.
 *
 * Source: Apache LearnerHandler.getLearnerHandlerInfo, Leader.getObservingLearnersInfo. */
#include "base/minmax.h"
#include "protocol/zab/zab_peer.h"

#include <string.h>

#define ACK_SAMPLE_EVERY 1000 /* Apache's default of leader.ackLoggingFrequency */

void zab_figures_begin(struct zab_peer *peer, const struct input *in)
{
    struct zab_peer_figures *figures = &peer->figures;
    size_t len = in->opened.peer.len;

    figures->address_len = (uint32_t)MIN(len, ZAB_FIGURES_ADDRESS_MAX);
    if (figures->address_len > 0) {
        memcpy(figures->address, in->opened.peer.at, figures->address_len);
    }
    figures->opened_ms = in->wall_ms;
    figures->last_zxid = -1;
}

static bool is_synced_observer(const struct zab_peer *peer)
{
    return peer->observer && peer->phase >= ZAB_PEER_READY;
}

/* Apache's leader drops a follower that is syncLimit behind, and alerts rely on that. */
static bool is_synced_follower(const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct config *config = leader->deps.config;

    return !peer->observer && peer->phase >= ZAB_PEER_READY &&
           zab_lag_of(leader, peer, metrics_now_us(leader->deps.metrics)).us <=
               config_us(config->tick_ms * config->sync_ticks);
}

uint32_t zab_leader_synced(const struct zab_leader *leader, bool observers)
{
    uint32_t count = 0;

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        count += observers ? is_synced_observer(peer) : is_synced_follower(leader, peer);
    }
    return count;
}

const struct zab_peer *zab_leader_next_observer(const struct zab_leader *leader,
                                                const struct zab_peer *previous)
{
    struct list *link = previous == NULL ? leader->peers.next : previous->link.next;

    for (; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        if (is_synced_observer(peer)) {
            return peer;
        }
    }
    return NULL;
}

const struct zab_peer *zab_leader_next_learner(const struct zab_leader *leader,
                                               const struct zab_peer *previous)
{
    struct list *link = previous == NULL ? leader->peers.next : previous->link.next;

    for (; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        if (peer->phase >= ZAB_PEER_SNAP) {
            return peer;
        }
    }
    return NULL;
}

/* Apache measures how many packets are queued for a learner, and for how long
 * (LearnerHandler.sendPackets). Here the driver owns that queue, so the replies are measured
 * instead. */
void zab_figures_on_ping(const struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us)
{
    struct zab_peer_figures *figures = &peer->figures;
    bool behind = !peer->observer && peer->acked < leader->proposed;
    int64_t from = zxid_epoch(peer->acked) == zxid_epoch(leader->proposed)
                       ? zxid_counter(peer->acked)
                       : 0; /* it has all earlier epochs */

    metric_spread_add(&figures->behind,
                      behind ? (uint64_t)(zxid_counter(leader->proposed) - from) : 0, now_us);
    if (figures->asked_ping == 0) {
        figures->asked_ping = peer->pings + 1;
        figures->asked_us = now_us;
        zab_lag_on_ping(peer);
    }
}

void zab_figures_on_pong(const struct zab_leader *leader, struct zab_peer *peer)
{
    struct zab_peer_figures *figures = &peer->figures;

    if (figures->asked_ping != 0 && peer->pongs >= figures->asked_ping) {
        metric_spread_add(&figures->answers,
                          metrics_ms_since(leader->deps.metrics, figures->asked_us),
                          metrics_now_us(leader->deps.metrics));
        figures->asked_ping = 0;
        zab_lag_on_pong(leader, peer);
    }
}

void zab_figures_on_proposal(struct zab_leader *leader)
{
    if (leader->proposed % ACK_SAMPLE_EVERY != 0) {
        return;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        if (peer->phase == ZAB_PEER_ACTIVE && !peer->observer && peer->figures.sampled_zxid == 0) {
            peer->figures.sampled_zxid = leader->proposed;
            peer->figures.sampled_us = metrics_now_us(leader->deps.metrics);
        }
    }
}

void zab_figures_on_ack(const struct zab_leader *leader, struct zab_peer *peer)
{
    struct zab_peer_figures *figures = &peer->figures;

    if (figures->sampled_zxid != 0 && peer->acked >= figures->sampled_zxid) {
        metric_spread_add(&figures->acks,
                          metrics_ms_since(leader->deps.metrics, figures->sampled_us),
                          metrics_now_us(leader->deps.metrics));
        figures->sampled_zxid = 0;
    }
}

void zab_leader_view_peer(const struct zab_leader *leader, const struct zab_peer *peer,
                          struct zab_peer_view *view)
{
    const struct zab_peer_figures *figures = &peer->figures;
    const struct zab_spill *spill = peer->wire.held.spill;

    *view = (struct zab_peer_view){
        .sid = peer->sid,
        .address = span_make(figures->address, figures->address_len),
        .opened_ms = figures->opened_ms,
        .received = figures->received,
        .sent = figures->sent,
        .requests = figures->requests,
        .last_zxid = figures->last_zxid,
        .waiting_bytes = peer->observer ? zab_link_unsent(&peer->wire)
                                        : zab_backlog_behind(&leader->backlog, &peer->place),
        .file_bytes = spill != NULL ? spill->file_bytes : 0,
        .lag = zab_lag_of(leader, peer, metrics_now_us(leader->deps.metrics)),
        .behind = &figures->behind,
        .answers = &figures->answers,
        .acks = &figures->acks};
}

void zab_leader_reset_figures(struct zab_leader *leader)
{
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        if (is_synced_observer(peer)) {
            peer->figures.received = 0;
            peer->figures.sent = 0;
            peer->figures.requests = 0;
            peer->figures.last_zxid = -1;
        }
    }
}
