/* zab_resync.c - a leader synchronises a follower again if its backlog blocks all commits.
 *
 * A follower that lags harms only itself, until the quorum needs it. Then no write is committed
 * before it has worked off its whole backlog. The leader instead disconnects it, and finds a
 * snapshot cheaper when it returns (zab_sync.c). That can cost an election, so the leader does it
 * to as few followers as the quorum needs, and only if it saves much time. */
#include "protocol/zab/zab_resync.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/zab/zab_peer.h"

/* A single fsync may take this part of initLimit. The pace can fall, and the replacement of an
 * epoch file takes two fsyncs. */
#define RESYNC_INIT_PARTS 4u
/* The backlog must take so many times as long as the snapshot, whose size is only an estimate. */
#define RESYNC_MARGIN 4u
/* The fsyncs of a follower, one after another, as counted on real servers. Any return takes those
 * of the epoch files and of a new log. A snapshot adds a reload, its own, and the removal of the
 * old files. If its part exceeds initLimit, the follower keeps it, and needs new epoch files
 * again. */
#define REJOIN_FSYNCS  6u
#define RESYNC_FSYNCS  20u
#define INSTALL_FSYNCS 10u
#define RETRY_FSYNCS   4u

uint64_t zab_pace_us(const struct zab_pace *pace, uint64_t bytes)
{
    ENSURE(pace->bytes > 0);
    return bytes / pace->bytes * pace->us + bytes % pace->bytes * pace->us / pace->bytes;
}

uint64_t zab_resync_us(const struct config *config, const struct tree *tree,
                       const struct zab_pace *pace)
{
    const uint64_t tick_us = config_us(config->tick_ms);
    const uint64_t init_us = tick_us * (uint64_t)config->init_ticks;
    const uint64_t snapshot_us = zab_pace_us(pace, image_estimate_bytes(tree));
    const bool retries = INSTALL_FSYNCS * pace->gap_us + snapshot_us > init_us;

    if (pace->gap_us > init_us / RESYNC_INIT_PARTS) {
        return UINT64_MAX;
    }
    return RESYNC_MARGIN * snapshot_us +
           (RESYNC_FSYNCS + (retries ? RETRY_FSYNCS : 0)) * pace->gap_us + tick_us;
}

uint64_t zab_discard_us(const struct config *config, const struct tree *tree,
                        const struct zab_pace *pace)
{
    const uint64_t resync_us = zab_resync_us(config, tree, pace);

    return resync_us == UINT64_MAX ? UINT64_MAX : resync_us - REJOIN_FSYNCS * pace->gap_us;
}

/* ---- measuring ---- */

/* Only a follower that is behind the commits shows how fast it can be. The leader knows its place
 * to the byte only when that moves (zab_backlog.h), so a measurement begins and ends with a move.
 * Returns true if one has ended. */
static bool resync_measure(const struct zab_leader *leader, struct zab_peer *peer, bool moved,
                           uint64_t now_us)
{
    struct zab_meter *meter = &peer->meter;
    bool ends;

    ENSURE(peer->acked < leader->committed);
    if (meter->runs && now_us - meter->acked_us > meter->gap_us) {
        meter->gap_us = now_us - meter->acked_us;
    }
    meter->acked_us = now_us;
    ends =
        moved && meter->runs && now_us - meter->since_us >= config_us(leader->deps.config->tick_ms);
    if (ends) {
        meter->pace = (struct zab_pace){.bytes = peer->place.bytes - meter->since_bytes,
                                        .us = now_us - meter->since_us,
                                        .gap_us = meter->gap_us};
    }
    if (ends || (moved && !meter->runs)) {
        meter->runs = true;
        meter->since_us = now_us;
        meter->since_bytes = peer->place.bytes;
        meter->gap_us = 0;
    }
    return ends;
}

/* Has another follower only just fallen behind? The quorum may need that one too. */
static bool resync_awaits_measurement(const struct zab_leader *leader, uint64_t now_us)
{
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_meter *meter = &LIST_ITEM(link, struct zab_peer, link)->meter;

        if (meter->runs && meter->pace.bytes == 0 &&
            now_us - meter->since_us < 2 * config_us(leader->deps.config->tick_ms)) {
            return true;
        }
    }
    return false;
}

/* ---- deciding ---- */

/* How long a follower needs until it can acknowledge a new proposal. */
struct resync_outlook {
    uint64_t backlog_us; /* if it stays connected */
    uint64_t ready_us;   /* less than that if a snapshot pays */
};

/* Without a measurement it counts as ready. If it is stalled instead, syncLimit removes it. */
static struct resync_outlook resync_outlook_of(const struct zab_leader *leader,
                                               const struct zab_peer *peer)
{
    const struct zab_pace *pace = &peer->meter.pace;
    uint64_t behind = leader->commit_place.bytes - peer->place.bytes;
    uint64_t unsent = zab_link_unsent(&peer->wire);
    uint64_t backlog_us;
    uint64_t resync_us;
    uint64_t received_us;

    if (pace->bytes == 0 || leader->commit_place.bytes <= peer->place.bytes) {
        return (struct resync_outlook){0};
    }
    backlog_us = zab_pace_us(pace, behind);
    resync_us = zab_resync_us(leader->deps.config, *leader->deps.tree, pace);
    /* It logs what it has received before it returns, unless it discards that. Apache never
     * does. */
    received_us = zab_pace_us(pace, behind > unsent ? behind - unsent : 0);
    if (resync_us != UINT64_MAX &&
        (!peer->extended ||
         received_us <= zab_discard_us(leader->deps.config, *leader->deps.tree, pace))) {
        resync_us += received_us;
    }
    return (struct resync_outlook){.backlog_us = backlog_us,
                                   .ready_us = MIN(resync_us, backlog_us)};
}

static struct acks resync_awaited(const struct zab_leader *leader, uint64_t now_us)
{
    return now_us < leader->resync.until_us ? leader->resync.followers : (struct acks){0};
}

/* Is it one of the followers that can form a quorum soonest, and would that quorum otherwise have
 * to wait for its backlog? The ids break ties, so that two followers never rely on each other. */
static bool resync_is_needed(const struct zab_leader *leader, const struct zab_peer *peer,
                             struct resync_outlook own, uint64_t now_us)
{
    struct acks sooner = resync_awaited(leader, now_us);
    struct acks in_time;

    acks_join(&sooner, leader->own_bits);
    in_time = sooner;
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *other = LIST_ITEM(link, struct zab_peer, link);
        uint64_t ready_us = resync_outlook_of(leader, other).ready_us;

        if (other->phase != ZAB_PEER_ACTIVE || other->observer) {
            continue;
        }
        if (ready_us < own.ready_us || (ready_us == own.ready_us && other->sid < peer->sid)) {
            acks_join(&sooner, other->bits);
        }
        if (ready_us < own.backlog_us) {
            acks_join(&in_time, other->bits);
        }
    }
    /* A server without a vote, or without weight, never helps. */
    return !ensemble_has_quorum(leader->deps.ensemble, sooner) &&
           ensemble_has_quorum(leader->deps.ensemble, in_time) &&
           (peer->bits.seen != 0 ||
            (peer->bits.committed != 0 &&
             membership_weight(leader->deps.ensemble->committed, peer->sid) > 0));
}

static void resync_weigh(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                         uint64_t now_us)
{
    const struct config *config = leader->deps.config;
    const struct resync_outlook outlook = resync_outlook_of(leader, peer);
    struct acks followers = resync_awaited(leader, now_us);

    if (peer->phase != ZAB_PEER_ACTIVE || outlook.ready_us == outlook.backlog_us ||
        !resync_is_needed(leader, peer, outlook, now_us)) {
        return;
    }
    acks_join(&followers, peer->bits);
    leader->resync = (struct zab_resync){.followers = followers,
                                         .until_us = now_us + config_us(config->tick_ms) *
                                                                  (uint64_t)config->init_ticks};
    zab_peer_drop(leader, fx, peer, REASON_SNAPSHOT_IS_FASTER);
}

void zab_resync_on_lagging_ack(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                               bool moved, uint64_t now_us)
{
    struct list *next;

    if (!resync_measure(leader, peer, moved, now_us) || leader->handing_over ||
        !leader->deps.config->resync_needed_followers ||
        resync_awaits_measurement(leader, now_us)) {
        return;
    }
    /* All at once, because the loss of the first one may end this leadership. */
    for (struct list *link = leader->peers.next; link != &leader->peers; link = next) {
        next = link->next;
        resync_weigh(leader, fx, LIST_ITEM(link, struct zab_peer, link), now_us);
    }
}
