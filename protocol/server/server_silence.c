/* server_silence.c - a learner leaves a leader that is totally silent, before syncLimit ends.
 *
 * Without confirmations, a learner disconnects the owners of ephemeral nodes (connections_lease.c).
 * They cannot reconnect until there is another leader, and Curator gives a session up after one
 * timeout of that. Operators raise syncLimit for slow disks, which do not stop a leader's pings. */
#include "protocol/server/server_state.h"

/* 0: syncLimit alone applies. */
static uint64_t silence_limit_us(const struct server *server)
{
    return server->learner.phase == LEARNER_ACTIVE && server->learner.confirms &&
                   server_is_serving(server)
               ? config_leader_silence_us(&server->config)
               : 0;
}

void server_silence_restart(struct server *server, uint64_t now_us)
{
    server->silence = (struct server_silence){.counted_us = now_us};
}

void server_silence_on_time(struct server *server, uint64_t now_us)
{
    struct server_silence *silence = &server->silence;
    uint64_t limit_us = silence_limit_us(server);
    uint64_t tick_us = config_us(server->config.tick_ms);
    uint64_t passed_us = now_us - silence->counted_us;

    if (limit_us == 0 || server_holds_leader(server)) {
        server_silence_restart(server, now_us);
        return;
    }
    /* Steps are at most a tick apart, unless this process was paused and could not read. */
    silence->length_us += passed_us < tick_us ? passed_us : tick_us;
    silence->counted_us = now_us;
    if (silence->length_us >= limit_us) {
        zab_learner_give_up(&server->learner, REASON_LEADER_SILENT);
    }
}

void server_silence_set_wake(const struct server *server, struct fx *fx)
{
    uint64_t limit_us = silence_limit_us(server);

    if (limit_us != 0) {
        uint64_t left_us = limit_us - server->silence.length_us;
        uint64_t tick_us = config_us(server->config.tick_ms);

        fx_wake(fx, server->silence.counted_us + (left_us < tick_us ? left_us : tick_us));
    }
}
