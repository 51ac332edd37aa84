/* server_silence.c - a learner leaves a leader that is totally silent, before syncLimit ends.
 *
 * Without confirmations, a learner disconnects the owners of ephemeral nodes (connections_lease.c).
 * They cannot reconnect until there is another leader, and Curator gives a session up after one
 * timeout of that. Operators raise syncLimit for slow disks, which do not stop a leader's pings.
 *
 * The leader applies the same limit to its followers (zab_silence.c). So neither side may fall
 * silent merely because it waits for its disk, or for the rest of a long packet. */
#include "base/minmax.h"
#include "protocol/server/server_state.h"

#define KEEPALIVE_PARTS 3u /* of the limit, so that the delay of a link cannot use up the rest */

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
    server->silence.length_us = 0;
    server->silence.counted_us = now_us;
}

static void silence_count(struct server *server, uint64_t now_us)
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
    silence->length_us += MIN(passed_us, tick_us);
    silence->counted_us = now_us;
    if (silence->length_us >= limit_us) {
        zab_learner_give_up(&server->learner, REASON_LEADER_SILENT);
    }
}

/* The limit that the leader applies to this server; 0: none. It counts from its own UPTODATE on,
 * which can wait behind a backlog. Only that packet shows whether the leader is Apache's. */
static uint64_t silence_own_limit_us(const struct server *server)
{
    const struct zab_learner *learner = &server->learner;
    bool counted = learner->phase == LEARNER_UPTODATE ||
                   (learner->phase == LEARNER_ACTIVE && learner->confirms);

    return counted && !learner->observer ? config_leader_silence_us(&server->config) : 0;
}

/* Only a follower that is content with its leader says so: it has just received bytes, or does not
 * read. Otherwise the leader would outlast the follower's own patience. */
static void silence_keep_alive(struct server *server, struct fx *fx, uint64_t now_us)
{
    struct server_silence *silence = &server->silence;
    uint64_t every_us = silence_own_limit_us(server) / KEEPALIVE_PARTS;

    if (every_us == 0) {
        silence->spoke_us = now_us;
    } else if (silence->length_us == 0 && now_us - silence->spoke_us >= every_us) {
        struct bytes *out = fx_out(fx);

        wire_packet_put(out, PACKET_ACK, WIRE_KEEPALIVE_ACK, span_make(NULL, 0));
        zab_learner_send(&server->learner, fx, out);
        silence->spoke_us = now_us;
    }
}

void server_silence_on_time(struct server *server, struct fx *fx, uint64_t now_us)
{
    silence_count(server, now_us);
    silence_keep_alive(server, fx, now_us);
}

void server_silence_on_barrier(void *context, struct fx *fx)
{
    const struct server *server = context;

    zab_leader_keep_alive(&server->leader, fx);
    zab_leader_keep_alive(&server->observer_master.leader, fx);
    if (silence_own_limit_us(server) != 0) {
        zab_link_keep_alive(&server->learner.wire, fx, PACKET_ACK, WIRE_KEEPALIVE_ACK,
                            silence_own_limit_us(server));
    }
}

void server_silence_set_wake(const struct server *server, struct fx *fx)
{
    uint64_t limit_us = silence_limit_us(server);

    if (server_holds_leader(server) && silence_own_limit_us(server) != 0) {
        fx_wake(fx, server->silence.spoke_us + silence_own_limit_us(server) / KEEPALIVE_PARTS);
    }
    if (limit_us != 0) {
        uint64_t left_us = limit_us - server->silence.length_us;
        uint64_t tick_us = config_us(server->config.tick_ms);

        fx_wake(fx, server->silence.counted_us + MIN(left_us, tick_us));
    }
}
