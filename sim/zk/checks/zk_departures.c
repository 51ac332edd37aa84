/* zk_departures.c - a part of the check `leader-kept`: the reason for which a server leaves its
 * role fits the progress that it has reported, and a timeout has really passed.
 *
 * Another election hides a role that ended too early, and an operator acts on the logged reason.
 * All times are those of the server's own clock, so no fault is an excuse. */
#include "base/array.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_inspections.h"

#define RELOAD_LEAST_US 100000u /* after a disk error */

enum progress {
    LEADER_ELECTED = 1,
    LEADER_HAS_EPOCH = 2,
    LEADER_HAS_PROMISES = 4,
    LEADER_ESTABLISHED = 8,
    LEARNER_ELECTED = 16,
    LEARNER_PROMISED = 32, /* it has sent ACKEPOCH */

    LEADER_PREPARES = LEADER_ELECTED | LEADER_HAS_EPOCH | LEADER_HAS_PROMISES,

    LEARNER_ANY = LEARNER_ELECTED | LEARNER_PROMISED,
};

enum least_wait {
    AT_ONCE,
    INIT_IN_PHASE,
    SYNC_IN_PHASE,
    QUORUM_DEADLINE,
    PATIENCE,
    OWN_SILENCE
};

static const struct departure {
    enum reason reason;
    uint32_t progress;
    enum least_wait wait;
} departures[] = {
    {REASON_DISCOVERY_TIMEOUT, LEADER_ELECTED, INIT_IN_PHASE},
    {REASON_EPOCH_ACK_TIMEOUT, LEADER_HAS_EPOCH, INIT_IN_PHASE},
    {REASON_SYNC_TIMEOUT, LEADER_HAS_PROMISES, INIT_IN_PHASE},
    {REASON_EPOCH_ACK_IMPOSSIBLE, LEADER_HAS_EPOCH, AT_ONCE},
    {REASON_VOTER_LEFT, LEADER_PREPARES, QUORUM_DEADLINE},
    {REASON_QUORUM_LOST, LEADER_ESTABLISHED, AT_ONCE},
    {REASON_FOLLOWERS_SILENT, LEADER_ESTABLISHED, AT_ONCE},
    {REASON_LEADER_DISK_STALLED, LEADER_ESTABLISHED, SYNC_IN_PHASE},
    {REASON_ZXID_ROLLOVER, LEADER_ESTABLISHED, AT_ONCE},
    {REASON_LEADER_REFUSES, LEARNER_ELECTED, AT_ONCE},
    {REASON_LEADER_CONNECT_TIMEOUT, LEARNER_ELECTED, PATIENCE},
    {REASON_LEADER_DOWN, LEARNER_ELECTED, AT_ONCE},
    {REASON_LEADER_CHANGED_VOTE, LEARNER_ELECTED, AT_ONCE},
    {REASON_LEADER_LOOKING, LEARNER_ANY, AT_ONCE},
    {REASON_LEADER_EPOCH_LOWER, LEARNER_ELECTED, AT_ONCE},
    {REASON_LEADER_CLOSED, LEARNER_ANY, AT_ONCE},
    {REASON_OBSERVER_MASTER_CLOSED, LEARNER_ANY, AT_ONCE},
    {REASON_LEADER_SILENT, LEARNER_ANY, OWN_SILENCE},
};

struct departures_server {
    enum progress progress;
    uint64_t role_us, phase_us;
    uint64_t reload_us; /* the earliest time of its next load */
};

static struct departures_server *server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_DEPARTURES, process);
}

static void advance(struct zk_run *zk, uint32_t process, enum progress progress)
{
    struct departures_server *own = server_of(zk, process);

    own->progress = progress;
    own->phase_us = sim_step_mono_us(zk->run->sim, process);
}

static void on_start(struct zk_run *zk, const struct sim_event *event)
{
    if (zk_is_server(zk, event->process)) {
        *server_of(zk, event->process) = (struct departures_server){0};
    }
}

static void on_progress(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct departures_server *own = server_of(zk, process);

    if (effect->id == TRACE_ROLE) {
        advance(zk, process, effect->a == ROLE_LEADING ? LEADER_ELECTED : LEARNER_ELECTED);
        own->role_us = own->phase_us;
    } else if (effect->id == TRACE_EPOCH_NEW) {
        advance(zk, process, LEADER_HAS_EPOCH);
    } else if (effect->id == TRACE_EPOCH_CURRENT && own->progress == LEADER_HAS_EPOCH) {
        advance(zk, process, LEADER_HAS_PROMISES);
    } else if (effect->id == TRACE_ESTABLISHED) {
        advance(zk, process, LEADER_ESTABLISHED);
    }
}

static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    if (event->dialer && event->port != ZK_PORT_ELECTION && zk_is_server(zk, event->process) &&
        server_of(zk, event->process)->progress == LEARNER_ELECTED &&
        strcmp(event->record->name, "ACKEPOCH") == 0) {
        advance(zk, event->process, LEARNER_PROMISED);
    }
}

static uint64_t earliest_us(const struct departures_server *own, const struct config *config,
                            enum least_wait wait)
{
    const uint64_t init_us = config_us(config->tick_ms * config->init_ticks);

    switch (wait) {
    case AT_ONCE:
        return 0;
    case INIT_IN_PHASE:
        return own->phase_us + init_us;
    case SYNC_IN_PHASE:
        return own->phase_us + config_us(config->tick_ms * config->sync_ticks);
    case QUORUM_DEADLINE:
        return config->leader_epoch_wait_ms < 0
                   ? UINT64_MAX
                   : own->role_us + MIN(init_us, config_us(MAX(config->leader_epoch_wait_ms,
                                                               config->settle_ms)));
    case PATIENCE:
        return own->role_us + config_patience_us(config, config->connect_ticks, 0);
    case OWN_SILENCE:
        return own->phase_us + config_leader_silence_us(config);
    }
    UNREACHABLE();
}

static void fail(struct zk_run *zk, uint32_t process, const char *what, struct span why)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, process);
    text_str(&text, what);
    text_span(&text, why);
    zk_fail(zk, ZK_CHECK_LEADER_KEPT, &text);
}

static void on_retired(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    const struct server *server = zk_inspect_find_server(zk, process);
    const enum reason reason = reason_of(effect->bytes);
    struct departures_server *own = server_of(zk, process);
    uint64_t now_us;

    if (server == NULL || guest_set_count(&zk->run->liars) > 0) {
        return;
    }
    now_us = sim_step_mono_us(zk->run->sim, process);
    if (reason == REASON_STORAGE_FAILED) {
        own->reload_us = now_us + RELOAD_LEAST_US;
    }
    for (const struct departure *row = departures; row < departures + ARRAY_COUNT(departures);
         row++) {
        if (row->reason == reason && (row->progress & own->progress) == 0) {
            fail(zk, process, " leaves its role for a reason of another phase: ", effect->bytes);
        } else if (row->reason == reason && now_us < earliest_us(own, &server->config, row->wait)) {
            fail(zk, process, " leaves its role before its timeout: ", effect->bytes);
        }
    }
}

static void on_recovered(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    (void)effect;
    if (zk_inspect_find_server(zk, process) != NULL &&
        sim_step_mono_us(zk->run->sim, process) < server_of(zk, process)->reload_us) {
        fail(zk, process, " does not back off after a disk error", span_text(""));
    }
}

const struct zk_family zk_departures_family = {
    .checks = ZK_CHECK_BIT(LEADER_KEPT),
    .server_bytes = sizeof(struct departures_server),
    .on_start = on_start,
    .on_peer_send = on_send,
    .on_trace = {[TRACE_ROLE] = on_progress,
                 [TRACE_EPOCH_NEW] = on_progress,
                 [TRACE_EPOCH_CURRENT] = on_progress,
                 [TRACE_ESTABLISHED] = on_progress,
                 [TRACE_RETIRED] = on_retired,
                 [TRACE_RECOVERED] = on_recovered},
};
