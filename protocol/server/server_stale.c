/* server_stale.c - a learner serves no clients while its own disk keeps its data too old.
 *
 * A learner whose log is far behind stops reading from its leader (server_turn.c), so commits wait
 * in the connection. It then sends a probe twice a tick. The reply follows all earlier commits, so
 * the time that a probe waits for it is the age of the learner's data, by its own monotonic clock:
 *
 *     fresh --a probe has waited for syncLimit, and reading is paused--> stale
 *     stale --a reply arrives within half of syncLimit-----------------> fresh
 *
 * A stale learner keeps its role, so it still logs and acknowledges proposals. */
#include "protocol/server/server_state.h"

#define PROBES_MAX 65536u /* for a leader that replies to none */

static uint64_t stale_limit_us(const struct server *server)
{
    return config_us(server->config.tick_ms * server->config.sync_ticks);
}

static void stale_set(struct server *server, struct fx *fx, bool stale, uint64_t age_us)
{
    server->stale.active = stale;
    fx_trace(fx, TRACE_STALE, stale, age_us / 1000u, 0, span_make(NULL, 0));
    connections_set_stale(server->connections, stale, fx);
    server_admit_observers(server, fx);
}

static void stale_send_probe(struct server *server, struct fx *fx, uint64_t now_us)
{
    struct wire_revalidate probe = {.session = WIRE_PROBE_SESSION,
                                    .timeout_ms =
                                        server->learner.master == -1 ? WIRE_PROBE_DIRECT : 0};
    uint64_t *sent_us;
    struct bytes *out;

    server->stale.probe_at_us = now_us + config_us(server->config.tick_ms) / 2;
    if (ring_count(&server->stale.probes) >= PROBES_MAX) {
        return;
    }
    sent_us = ring_push(&server->stale.probes);
    if (sent_us == NULL) {
        server_halt_out_of_memory(fx);
        return;
    }
    *sent_us = now_us;
    out = fx_out(fx);
    wire_revalidate_put(out, &probe);
    zab_learner_send(&server->learner, fx, out);
}

void server_stale_on_time(struct server *server, struct fx *fx, uint64_t now_us)
{
    struct server_stale *stale = &server->stale;
    const uint64_t *oldest_us = ring_at(&stale->probes, 0);
    bool paused = server_holds_leader(server);

    /* UPTODATE waits behind the backlog too, so the first clients could already get old data. */
    if ((!paused && !stale->active && oldest_us == NULL) || server->config.serve_stale_data ||
        server->learner.phase < LEARNER_UPTODATE) {
        return;
    }
    if (paused && !stale->active && oldest_us != NULL) {
        if (now_us - *oldest_us >= stale_limit_us(server)) {
            stale_set(server, fx, true, now_us - *oldest_us);
        } else {
            fx_wake(fx, *oldest_us + stale_limit_us(server));
        }
    }
    if (now_us >= stale->probe_at_us) {
        stale_send_probe(server, fx, now_us);
    }
    fx_wake(fx, stale->probe_at_us);
}

void server_stale_on_reply(struct server *server, struct fx *fx, uint64_t now_us)
{
    const uint64_t *sent_us = ring_at(&server->stale.probes, 0);

    if (sent_us == NULL) {
        return;
    }
    if (server->stale.active && now_us - *sent_us < stale_limit_us(server) / 2) {
        stale_set(server, fx, false, now_us - *sent_us);
    }
    ring_pop(&server->stale.probes);
}

void server_stale_reset(struct server *server, struct fx *fx)
{
    ring_clear(&server->stale.probes);
    server->stale.active = false;
    connections_set_stale(server->connections, false, fx);
}
