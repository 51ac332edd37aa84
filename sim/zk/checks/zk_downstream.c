/* zk_downstream.c - checks what a leader does when its followers fall silent or lag.
 *
 * These are parts of `leader-kept`:
 * - A leader stops when no quorum has been heard for terrarium.leaderSilenceMs, neither earlier nor
 *   later, and never because a follower waited for its disk.
 * - It disconnects a follower for a snapshot only if that one lags, and the quorum needs it.
 *
 * Exempt: runs with a Byzantine process or a dropped packet, and unmodified servers. */
#include "sim/runner/builtin.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/report/zk_probes.h"

#include <string.h>

/* Times are on the leader's monotonic clock. */
struct downstream_server {
    uint64_t pinged_us;  /* when it last sent a PING */
    uint64_t regular_us; /* since when those have been half a tick apart, so that it was reading */
    struct downstream_peer {
        uint32_t conn;      /* the leader's number of its latest connection; 0: none */
        bool synced;        /* UPTODATE was sent on it, to a follower */
        uint64_t open_us;   /* of the last PING, to any server, while it was open */
        uint64_t resync_us; /* when it was disconnected for a snapshot; 0: never */
    } peers[ZK_SERVERS_MAX];
};

static struct downstream_server *downstream_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_DOWNSTREAM, process);
}

static void fail(struct zk_run *zk, uint32_t process, const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, what);
    zk_fail(zk, ZK_CHECK_LEADER_KEPT, &text);
}

static bool is_judged(const struct zk_run *zk, uint32_t leader)
{
    struct server_view view;

    return zk_is_server(zk, leader) && zk->servers[leader].role == ROLE_LEADING &&
           zk->servers[leader].serving && !zk->record_dropped &&
           guest_set_count(&zk->run->liars) == 0 && zk_view(zk, leader, &view);
}

/* Has `process` served under `leader` for so long, without a fault of either or of their link? A
 * slow disk is none. */
static bool follows_well(const struct zk_run *zk, uint32_t leader, uint32_t process,
                         uint64_t lasts_us)
{
    const struct zk_server *server = &zk->servers[process];
    struct server_view view;

    return server->role == ROLE_FOLLOWING && server->serving && !server->dropped &&
           server->serves_epoch == zk->servers[leader].serves_epoch &&
           zk_view(zk, process, &view) && zk_is_well_for(zk, server->serving_us, lasts_us) &&
           zk_is_well_for(zk, guest_process_well_us(zk->run, leader), lasts_us) &&
           zk_is_well_for(zk, guest_process_runs_us(zk->run, process), lasts_us) &&
           zk_is_well_for(zk, guest_link_well_us(zk->run, leader, process), lasts_us);
}

/* ---- silent followers ---- */

/* The leader, and the connected servers whose bytes it was offered within `lasts_us` before
 * `mono_us`. With `generous`, also those that may not be synchronised yet, the unmodified ones,
 * which announce no limit, and those that have just disconnected, which it notices only once a
 * tick. */
static uint64_t heard_within(const struct zk_run *zk, uint32_t leader, uint64_t mono_us,
                             uint64_t lasts_us, bool generous)
{
    uint64_t heard = UINT64_C(1) << leader;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct downstream_peer *peer = &downstream_of(zk, leader)->peers[p];
        struct sim_inflow inflow;
        bool counts;

        if (peer->conn == 0 || !sim_get_inflow(zk->run->sim, leader, peer->conn, &inflow)) {
            counts = generous && peer->open_us + 2 * config_us(zk->config.tick_ms) > mono_us;
        } else if (inflow.offered_mono_us + lasts_us > mono_us) {
            counts = generous || peer->synced;
        } else {
            counts = generous && sim_is_program(zk->run->sim, p);
        }
        heard |= counts ? UINT64_C(1) << p : 0;
    }
    return heard;
}

static void check_has_stopped(struct zk_run *zk, uint32_t leader)
{
    struct downstream_server *state = downstream_of(zk, leader);
    const uint64_t mono_us = sim_step_mono_us(zk->run->sim, leader);
    const uint64_t tick_us = config_us(zk->config.tick_ms);
    const uint64_t limit_us = config_leader_silence_us(&zk->config);
    /* It counts in pings, each of which may come a tenth late. */
    const uint64_t latest_us = (limit_us + tick_us) * 11 / 10;

    if (state->pinged_us == 0 || mono_us - state->pinged_us > tick_us / 2 * 11 / 10) {
        state->regular_us = mono_us;
    }
    state->pinged_us = mono_us;
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct downstream_peer *peer = &state->peers[p];
        struct sim_inflow inflow;

        if (peer->conn != 0 && sim_get_inflow(zk->run->sim, leader, peer->conn, &inflow)) {
            peer->open_us = mono_us;
        }
    }
    /* A leader that was replaced may not know the newest membership. */
    if (limit_us != 0 && mono_us - state->regular_us > latest_us &&
        zk->servers[leader].members == zk_members_version(zk) &&
        !zk_has_quorum(zk, heard_within(zk, leader, mono_us, latest_us, true))) {
        fail(zk, leader,
             " still leads, although no quorum has been heard for terrarium.leaderSilenceMs");
    }
}

static void on_retired(struct zk_run *zk, uint32_t leader, const struct effect *effect)
{
    const uint64_t limit_us = config_leader_silence_us(&zk->config);
    uint64_t heard;

    if (reason_of(effect->bytes) != REASON_FOLLOWERS_SILENT || !is_judged(zk, leader) ||
        zk->servers[leader].members != zk_members_version(zk)) {
        return;
    }
    zk_probe_milestone(zk, ZK_MILESTONE_FOLLOWERS_SILENT);
    heard = heard_within(zk, leader, sim_step_mono_us(zk->run->sim, leader), limit_us, false);
    if (limit_us == 0 || zk_has_every_quorum(zk, heard)) {
        fail(zk, leader, " leaves silent followers too early");
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        heard |= follows_well(zk, leader, p, limit_us + config_us(zk->config.tick_ms))
                     ? UINT64_C(1) << p
                     : 0;
    }
    if (zk_has_every_quorum(zk, heard)) {
        fail(zk, leader, " takes its followers for silent, although only their disks are slow");
    }
}

/* ---- followers that lag ---- */

static void on_peer_refused(struct zk_run *zk, uint32_t leader, const struct effect *effect)
{
    const uint64_t mono_us = sim_step_mono_us(zk->run->sim, leader);
    const uint64_t init_us = config_us(zk->config.tick_ms * zk->config.init_ticks);
    struct downstream_server *state;
    uint64_t enough;

    if (reason_of(effect->bytes) != REASON_SNAPSHOT_IS_FASTER || !is_judged(zk, leader)) {
        return;
    }
    state = downstream_of(zk, leader);
    enough = UINT64_C(1) << leader;
    zk_probe_milestone(zk, ZK_MILESTONE_NEEDED_FOLLOWER);
    for (uint32_t p = 0; p < zk->server_count; p++) {
        const uint64_t resync_us = state->peers[p].resync_us;

        if (zk_sid(zk, p) == (int64_t)effect->a) {
            state->peers[p].resync_us = mono_us;
        } else if ((resync_us != 0 && mono_us - resync_us < init_us) ||
                   (follows_well(zk, leader, p, zk_recovery_us(zk)) &&
                    zk->servers[p].acked >= zk->ledger.committed)) {
            enough |= UINT64_C(1) << p;
        }
    }
    if (zk_has_every_quorum(zk, enough)) {
        fail(zk, leader, " disconnects a follower for a snapshot, although no quorum needs it");
    }
}

/* ---- the connections ---- */

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    const char *name = event->record->name;
    struct downstream_peer *peer;

    if (event->dialer || !zk_is_server(zk, event->process) || !zk_is_server(zk, event->peer)) {
        return;
    }
    peer = &downstream_of(zk, event->process)->peers[event->peer];
    if (strcmp(name, "LEADERINFO") == 0) {
        peer->conn = event->conn;
        peer->synced = false;
    } else if (strcmp(name, "UPTODATE") == 0) {
        peer->synced = peer->conn == event->conn && zk->servers[event->peer].role != ROLE_OBSERVING;
    } else if (strcmp(name, "PING") == 0 && is_judged(zk, event->process)) {
        check_has_stopped(zk, event->process);
    }
}

static void on_role(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    *downstream_of(zk, process) = (struct downstream_server){0};
}

const struct zk_family zk_downstream_family = {
    .checks = ZK_CHECK_BIT(LEADER_KEPT),
    .server_bytes = sizeof(struct downstream_server),
    .on_trace = {[TRACE_ROLE] = on_role,
                 [TRACE_RETIRED] = on_retired,
                 [TRACE_PEER_REFUSED] = on_peer_refused},
    .on_peer_send = on_peer_send,
};
