/* zab_lag.c - what a leader or observer master does about a learner that falls behind.
 *
 * There is one rule, whether the cause is a link, a disk or a snapshot. The packets for the learner
 * wait in its queue (zab_queue.h), in memory up to a share of the budget, and then in lag files.
 * The learner is closed only if those files exceed terrarium.lagFileBytes or cannot be used.
 *
 * An observer acknowledges nothing, so the lag is measured on the way out. A sample records where
 * the queue ended at a point of the history. When the queue has passed that place, the driver has
 * all commits up to that point. The reply to a later ping then shows that the learner has them. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/config/budget.h"
#include "protocol/zab/zab_peer.h"

/* Room for the next extension of the log, and for the small files. */
#define LAG_KEEP_FREE_BYTES (UINT64_C(64) << 20)
#define LAG_OBSERVER_PARTS  16u /* smaller shares of memory would make the file operations slow */

#define LAG_SAMPLE_US    100000u
#define LAG_SAMPLE_PARTS 64u /* a long lag is sampled so much less often, to limit the samples */
#define LAG_REPORT_TICKS 2u

struct zab_lag_sample {
    struct zab_lag_point point;
    uint64_t pushed;
};

/* ---- measuring ---- */

static struct zab_lag_point lag_now(const struct zab_leader *leader, uint64_t now_us)
{
    return (struct zab_lag_point){.committed = leader->committed, .us = now_us};
}

static struct zab_lag_size lag_since(const struct zab_leader *leader, struct zab_lag_point point,
                                     uint64_t now_us)
{
    uint32_t before = zxid_epoch(point.committed) == zxid_epoch(leader->committed)
                          ? zxid_counter(point.committed)
                          : 0; /* this leader has committed nothing of an earlier epoch */
    uint64_t txns = zxid_counter(leader->committed) - before;

    return (struct zab_lag_size){.txns = txns, .us = txns > 0 ? now_us - point.us : 0};
}

void zab_lag_begin(const struct zab_leader *leader, struct zab_peer *peer, uint64_t now_us)
{
    peer->delivery.sent = lag_now(leader, now_us);
}

static void lag_sample(const struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                       uint64_t now_us)
{
    const struct zab_queue *queue = &peer->wire.held;
    struct zab_delivery *delivery = &peer->delivery;
    struct ring *samples = &delivery->samples;
    struct zab_lag_sample *sample;
    uint64_t every_us;

    while ((sample = ring_at(samples, 0)) != NULL && sample->pushed <= queue->popped &&
           !peer->wire.paused) {
        delivery->sent = sample->point;
        ring_pop(samples);
    }
    if (zab_queue_bytes(queue) == 0 && !peer->wire.paused) {
        delivery->sent = lag_now(leader, now_us);
        return;
    }
    every_us = LAG_SAMPLE_US + (now_us - delivery->sent.us) / LAG_SAMPLE_PARTS;
    sample = ring_at(samples, ring_count(samples) - 1);
    if (sample != NULL && now_us - sample->point.us < every_us) {
        return;
    }
    sample = ring_push(samples);
    if (sample == NULL) {
        fx->failed = true;
        return;
    }
    *sample = (struct zab_lag_sample){.point = lag_now(leader, now_us), .pushed = queue->pushed};
}

void zab_lag_on_ping(struct zab_peer *peer)
{
    peer->delivery.pinged = peer->delivery.sent;
}

void zab_lag_on_pong(const struct zab_leader *leader, struct zab_peer *peer)
{
    peer->delivery.answered =
        lag_since(leader, peer->delivery.pinged, metrics_now_us(leader->deps.metrics));
}

struct zab_lag_size zab_lag_of(const struct zab_leader *leader, const struct zab_peer *peer,
                               uint64_t now_us)
{
    const struct zab_delivery *delivery = &peer->delivery;
    /* A ping behind a fence waits for the whole queue, and so shows nothing new. */
    bool awaits = peer->figures.asked_ping != 0 && !zab_link_is_fenced(&peer->wire);
    struct zab_lag_size least =
        lag_since(leader, awaits ? delivery->pinged : delivery->sent, now_us);

    return least.us > delivery->answered.us ? least : delivery->answered;
}

/* Report a lag when it reaches a threshold, whenever it has doubled, and when it is over. */
void zab_lag_report(const struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us)
{
    uint64_t least_us = LAG_REPORT_TICKS * config_us(leader->deps.config->tick_ms);
    uint64_t *reported_us = &peer->delivery.reported_us;
    struct zab_lag_size lag = zab_lag_of(leader, peer, now_us);

    if (lag.us >= least_us && lag.us / 2 >= *reported_us) {
        *reported_us = lag.us;
        fx_trace(fx, TRACE_LAGS, (uint64_t)peer->sid, lag.us / 1000u, lag.txns, span_make(NULL, 0));
    } else if (*reported_us != 0 && lag.us < least_us / 4) {
        *reported_us = 0;
        fx_trace(fx, TRACE_LAGS, (uint64_t)peer->sid, 0, 0, span_make(NULL, 0));
    }
}

/* ---- limiting ---- */

/* Observers divide one share among them, because there can be many. */
static uint64_t lag_memory_bytes(const struct zab_leader *leader, const struct zab_peer *peer)
{
    uint64_t observers = 0;

    /* A quorum may need this learner, and must not depend on lag files. Until the leader serves, it
     * answers no request, so the limit of the history bounds the queue. */
    if (leader->phase != LEADER_BROADCAST) {
        return UINT64_MAX;
    }
    /* Later, a correct follower's queue has the proposals in flight, with headers that are smaller
     * than they are, and a few commits and replies. A faulty one can ask for any number of replies,
     * or acknowledge proposals that it has not read. */
    if (!peer->observer && peer->acked >= leader->committed) {
        return 2u * zab_leader_flight(leader) +
               MAX(budget_lag(leader->deps.config), budget_part(leader->deps.config, 8, 1));
    }
    if (!peer->observer) {
        return budget_lag(leader->deps.config);
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        observers += LIST_ITEM(link, struct zab_peer, link)->observer;
    }
    ENSURE(observers > 0);
    return budget_lag(leader->deps.config) / MIN(observers, LAG_OBSERVER_PARTS);
}

/* The files leave room for a snapshot, and for what the log takes until the next append to them.
 * So that append fails before the log's does, and their removal frees the disk again. */
static uint64_t lag_keep_free(const struct zab_leader *leader)
{
    return image_estimate_bytes(*leader->deps.tree) +
           (uint64_t)leader->deps.config->buffer_bytes / 2u + LAG_KEEP_FREE_BYTES;
}

/* Returns false if the learner was dropped. */
static bool lag_balance(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer)
{
    const struct config *config = leader->deps.config;
    struct zab_queue *queue = &peer->wire.held;
    struct zab_queue_limits limits = {.memory_bytes = lag_memory_bytes(leader, peer),
                                      .unwritten_bytes = budget_behind(config),
                                      .file_bytes = (uint64_t)config->lag_file_bytes,
                                      .keep_free = lag_keep_free(leader)};
    bool had_file = queue->spill != NULL && queue->spill->file_bytes > 0;
    enum reason why = zab_queue_balance(queue, fx, leader->deps.spills, &limits);

    if (why != REASON_NONE) {
        zab_peer_drop_for(leader, fx, peer, why, queue->spill->err);
        return false;
    }
    if (!had_file && queue->spill != NULL && queue->spill->file_bytes > 0) {
        fx_trace(fx, TRACE_SPILLS, (uint64_t)peer->sid, zab_queue_bytes(queue), 0,
                 span_make(NULL, 0));
    }
    return true;
}

static void lag_end_step(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                         uint64_t now_us)
{
    struct zab_link *wire = &peer->wire;

    if (zab_link_is_flooded(wire)) {
        zab_peer_drop(leader, fx, peer, REASON_REPLIES_UNREAD);
        return;
    }
    if (wire->paused) {
        zab_sync_queue_commits(leader, fx, peer);
    }
    if (wire->held.spill != NULL) {
        bool fenced = zab_link_is_fenced(wire);

        /* It can answer no ping yet, and may be so fast that its socket never blocks. */
        if (zab_link_refill(wire, fx) && fenced) {
            zab_peer_on_progress(leader, peer, now_us);
        }
    }
    if (zab_queue_bytes(&wire->held) == 0 || leader->deps.config->lag_file_bytes == 0 ||
        lag_balance(leader, fx, peer)) {
        lag_sample(leader, fx, peer, now_us);
    }
}

void zab_leader_end_step(struct zab_leader *leader, struct fx *fx, uint64_t now_us)
{
    struct list *next;

    for (struct list *link = leader->peers.next; link != &leader->peers; link = next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        next = link->next; /* the peer may be dropped */
        if (peer->phase >= ZAB_PEER_SNAP) {
            lag_end_step(leader, fx, peer, now_us);
        }
    }
}

void zab_lag_init(struct zab_peer *peer, struct mem *mem)
{
    ring_init(&peer->delivery.samples, mem, sizeof(struct zab_lag_sample));
}

/* ---- terrarium.lagFileBytes=0: the limits of releases without lag files ---- */

bool zab_lag_exceeds_size_limit(const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct config *config = leader->deps.config;

    return config->lag_file_bytes == 0 && peer->observer &&
           zab_link_unsent(&peer->wire) >
               (uint64_t)config->observer_master_bytes + peer->catch_up_bytes;
}

void zab_lag_drop_distant(struct zab_leader *leader, struct fx *fx)
{
    uint64_t limit = budget_behind(leader->deps.config);
    struct list *next;

    if (leader->deps.config->lag_file_bytes != 0 || leader->commit_place.bytes <= limit) {
        return;
    }
    for (struct list *link = leader->peers.next; link != &leader->peers; link = next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        next = link->next;
        if (peer->phase >= ZAB_PEER_SNAP && (!peer->observer || peer->phase < ZAB_PEER_NEWLEADER) &&
            leader->commit_place.bytes - limit > peer->place.bytes) {
            zab_peer_drop(leader, fx, peer, REASON_LEARNER_TOO_FAR_BEHIND);
        }
    }
}
