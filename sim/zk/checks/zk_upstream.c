/* zk_upstream.c - checks what a learner does when it gets nothing new from its leader.
 *
 * Part of `leader-kept`: a learner leaves a silent leader at terrarium.leaderSilenceMs, neither
 * earlier nor later, and never because it did not read.
 * Part of `clients-released`: a learner serves no client while its disk keeps its data older than
 * syncLimit, and serves again when the data is fresh. The ledger has the true age of that data.
 *
 * Exempt: runs with a Byzantine process or a dropped packet, and unmodified servers. */
#include "base/minmax.h"
#include "sim/runner/builtin.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/report/zk_probes.h"

#include <string.h>

#define PPM 1000000

struct upstream_server {
    uint32_t conn;      /* to its leader or observer master; 0 until it has replied to a PING */
    uint64_t pinged_us; /* when it last replied to one */
    uint64_t
        paused_us; /* each fsync since then has found its reading paused; 0: the last did not */
    uint64_t behind_us; /* when it last had a reason to be stale */
};

static struct upstream_server *upstream_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_UPSTREAM, process);
}

static uint64_t later(uint64_t one, uint64_t other)
{
    return MAX(one, other);
}

static void fail(struct zk_run *zk, enum zk_check check, uint32_t process, const char *what)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, what);
    zk_fail(zk, check, &text);
}

/* False unless the process is a serving learner that these rules can judge. */
static bool get_inflow(const struct zk_run *zk, uint32_t process, struct sim_inflow *inflow)
{
    struct server_view view;

    return upstream_of(zk, process)->conn != 0 && zk->servers[process].serving &&
           !zk->record_dropped && guest_set_count(&zk->run->liars) == 0 &&
           sim_get_inflow(zk->run->sim, process, upstream_of(zk, process)->conn, inflow) &&
           zk_view(zk, process, &view) && zk_view(zk, inflow->peer, &view);
}

/* Since when the sender and the link have had no fault. A membership can block a sender. */
static uint64_t sender_well_us(const struct zk_run *zk, uint32_t process,
                               const struct sim_inflow *inflow)
{
    if (!inflow->peer_open || guest_disk_is_slow(zk->run, inflow->peer)) {
        return GUEST_UNWELL;
    }
    return later(later(guest_process_well_us(zk->run, inflow->peer), zk->members_us),
                 guest_link_well_us(zk->run, process, inflow->peer));
}

/* ---- a silent leader ---- */

static void check_has_left(struct zk_run *zk, uint32_t process)
{
    uint64_t limit_us = config_leader_silence_us(&zk->config);
    struct sim_inflow inflow;

    if (limit_us != 0 && get_inflow(zk, process, &inflow) && !inflow.throttled &&
        !guest_disk_is_slow(zk->run, process) &&
        guest_process_well_us(zk->run, process) < upstream_of(zk, process)->pinged_us &&
        sim_mono_us(zk->run->sim, process) - inflow.offered_mono_us >
            limit_us + config_us(zk->config.tick_ms)) {
        fail(zk, ZK_CHECK_LEADER_KEPT, process,
             " has stayed with a leader that was silent for longer than terrarium.leaderSilenceMs");
    }
}

static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    uint64_t limit_us = config_leader_silence_us(&zk->config);
    struct sim_inflow inflow;

    check_has_left(zk, process);
    if (reason_of(effect->bytes) != REASON_LEADER_SILENT || !get_inflow(zk, process, &inflow)) {
        return;
    }
    zk_probe_milestone(zk, ZK_MILESTONE_LEADER_SILENT);
    if (limit_us == 0 ||
        sim_step_mono_us(zk->run->sim, process) - inflow.offered_mono_us < limit_us) {
        fail(zk, ZK_CHECK_LEADER_KEPT, process, " leaves a silent leader too early");
    } else if (inflow.throttled ||
               sender_well_us(zk, process, &inflow) < upstream_of(zk, process)->pinged_us) {
        fail(zk, ZK_CHECK_LEADER_KEPT, process,
             " takes its leader for silent, although it has only not read the leader's packets");
    }
}

/* ---- old data ---- */

/* How long syncLimit really takes on a clock that is off by `ppm`. */
static uint64_t age_limit_us(const struct zk_run *zk, int32_t ppm)
{
    return config_us(zk->config.tick_ms * zk->config.sync_ticks) * PPM / (uint64_t)(PPM + ppm);
}

/* The last time at which the server's present tree was the newest. The lag of an observer master is
 * not that of its observers, so this is always the present time for them. */
static uint64_t current_until_us(const struct zk_run *zk, uint32_t process,
                                 const struct sim_inflow *inflow)
{
    const struct zk_server *server = &zk->servers[process];
    const struct zk_txn *next = zk_ledger_find(&zk->ledger, server->applied + 1);

    return next != NULL && next->committed && next->proposer == inflow->peer &&
                   zxid_epoch(next->zxid) == server->serves_epoch
               ? next->committed_us
               : sim_now(zk->run->sim);
}

static void on_logged(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct upstream_server *state = upstream_of(zk, process);
    struct sim_inflow inflow;
    uint64_t since_us;

    (void)effect;
    if (!sim_get_inflow(zk->run->sim, process, state->conn, &inflow) || !inflow.throttled ||
        !get_inflow(zk, process, &inflow)) {
        state->paused_us = 0;
        return;
    }
    state->behind_us = sim_now(zk->run->sim);
    state->paused_us = state->paused_us == 0 ? state->behind_us : state->paused_us;
    since_us = later(later(current_until_us(zk, process, &inflow), state->paused_us),
                     guest_process_well_us(zk->run, process));
    if (zk->servers[process].stale_us == 0 && !zk->config.serve_stale_data &&
        zk_is_well_for(zk, since_us,
                       age_limit_us(zk, sim_get_drift(zk->run->sim, process).slowest_ppm) +
                           config_us(zk->config.tick_ms))) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, process,
             " serves clients, although its disk keeps its data older than syncLimit");
    }
}

static void check_is_stale(struct zk_run *zk, uint32_t process, const struct sim_inflow *inflow)
{
    const struct zk_txn *last = zk_ledger_find(&zk->ledger, zk->servers[process].applied);
    uint64_t limit_us = age_limit_us(zk, sim_get_drift(zk->run->sim, process).fastest_ppm);
    struct sim_link link;

    sim_get_link(zk->run->sim, process, inflow->peer, &link);
    if (!inflow->throttled || zk->config.serve_stale_data) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, process,
             " stops serving clients, although its disk does not require that");
    } else if (last != NULL && zk_is_well_for(zk, sender_well_us(zk, process, inflow), limit_us) &&
               sim_now(zk->run->sim) - last->committed_us + link.delay_max_us < limit_us) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, process,
             " stops serving clients, although its data is younger than syncLimit");
    }
}

static void check_is_fresh(struct zk_run *zk, uint32_t process, const struct sim_inflow *inflow)
{
    struct sim_drift drift = sim_get_drift(zk->run->sim, process);

    zk_probe_milestone(zk, ZK_MILESTONE_FRESH_AGAIN);
    if (sim_now(zk->run->sim) - later(current_until_us(zk, process, inflow), drift.frozen_us) >
        age_limit_us(zk, drift.slowest_ppm) / 2) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, process,
             " serves clients again, although its data is older than half of syncLimit");
    }
}

static void on_stale(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct sim_inflow inflow;

    upstream_of(zk, process)->behind_us = sim_now(zk->run->sim);
    if (get_inflow(zk, process, &inflow)) {
        (effect->a != 0 ? check_is_stale : check_is_fresh)(zk, process, &inflow);
    }
}

/* A stale learner that has had every commit at each PING for syncLimit must serve again. */
static void check_returns(struct zk_run *zk, uint32_t process)
{
    struct upstream_server *state = upstream_of(zk, process);
    const struct zk_txn *next = zk_ledger_find(&zk->ledger, zk->servers[process].applied + 1);
    struct sim_inflow inflow;

    if (!get_inflow(zk, process, &inflow) || (next != NULL && next->committed)) {
        state->behind_us = sim_now(zk->run->sim);
    } else if (zk_is_well_for(zk,
                              later(state->behind_us, zk_pair_well_us(zk, process, inflow.peer)),
                              zk_recovery_us(zk))) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, process,
             " serves no clients, although it has caught up with its leader");
    }
}

static void on_client_port(struct zk_run *zk, const struct sim_event *event)
{
    if (!event->dialer && zk_is_server(zk, event->process) &&
        zk->servers[event->process].stale_us != 0 &&
        zk->servers[event->process].stale_us < sim_now(zk->run->sim) &&
        !guest_lies(zk->run, event->process)) {
        fail(zk, ZK_CHECK_CLIENTS_RELEASED, event->process,
             " responds to a client, although it knows that its data is too old");
    }
}

/* ---- the connection ---- */

static void on_peer_send(struct zk_run *zk, const struct sim_event *event)
{
    if (!event->dialer || event->record->name[0] != 'P' || !zk_is_server(zk, event->process) ||
        strcmp(event->record->name, "PING") != 0) {
        return;
    }
    upstream_of(zk, event->process)->conn = event->conn;
    upstream_of(zk, event->process)->pinged_us = sim_now(zk->run->sim);
    if (zk->servers[event->process].stale_us != 0) {
        check_returns(zk, event->process);
    }
}

static void on_role(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    *upstream_of(zk, process) = (struct upstream_server){0};
}

const struct zk_family zk_upstream_family = {
    .checks = ZK_CHECK_BIT(LEADER_KEPT) | ZK_CHECK_BIT(CLIENTS_RELEASED),
    .server_bytes = sizeof(struct upstream_server),
    .finish_server = check_has_left,
    .on_trace = {[TRACE_ROLE] = on_role,
                 [TRACE_RETIRED] = on_retired,
                 [TRACE_LOGGED] = on_logged,
                 [TRACE_STALE] = on_stale},
    .on_peer_send = on_peer_send,
    .on_client_port = on_client_port,
};
