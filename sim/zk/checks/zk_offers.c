/* zk_offers.c - a part of the check `vote-truth`: a server votes only for a history that the
 * candidate has offered itself. Any other vote can elect a server that is down or behind. */
#include "protocol/wire/wire_vote.h"
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

struct zk_offer {
    int64_t sid, zxid, epoch;
};

static bool offers_contain(const struct zk_run *zk, int64_t sid, int64_t zxid, int64_t epoch)
{
    for (uint32_t i = zk->offer_count; i-- > 0;) {
        const struct zk_offer *offer = &zk->offers[i];

        if (offer->sid == sid && offer->zxid == zxid && offer->epoch == epoch) {
            return true;
        }
    }
    return false;
}

void zk_offers_add(struct zk_run *zk, int64_t sid, int64_t zxid, int64_t epoch)
{
    if (zxid >= 0 && !offers_contain(zk, sid, zxid, epoch) &&
        zk_reserve(zk, &zk->offers, &zk->offer_room, zk->offer_count, sizeof(*zk->offers))) {
        zk->offers[zk->offer_count++] = (struct zk_offer){.sid = sid, .zxid = zxid, .epoch = epoch};
    }
}

/* A disk error can end a step before its trace events although its vote is sent later. So an offer
 * on the wire counts, too. */
void zk_offers_on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_vote vote;
    struct span payload;
    size_t used;

    if (event->port == ZK_PORT_ELECTION && !zk->has_door && zk_is_server(zk, event->process) &&
        wire_frame_next(event->bytes, WIRE_VOTE_FRAME_MAX, &payload, &used) == ERR_OK &&
        wire_vote_decode(payload, &vote) == ERR_OK && vote.state == VOTE_LOOKING &&
        vote.leader == zk_sid(zk, event->process)) {
        zk_offers_add(zk, vote.leader, vote.zxid, vote.peer_epoch);
    }
}

void zk_offers_check(struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];
    uint32_t candidate = zk_process(zk, server->votes_for);
    char room[ZK_WORDS_MAX];
    struct text text;

    /* A vote for itself is checked against its disk (zk_servers.c). */
    if (candidate == SIM_NONE || candidate == process || server->vote_zxid < 0) {
        return;
    }
    /* A server that the sender does not regard as a voter is sent the result of the last election,
     * not an offer. That applies to observers, and to any server while the members change. */
    if (!zk_is_voter(zk, process) || zk->config.reconfig_enabled ||
        guest_set_count(&zk->run->liars) > 0 ||
        offers_contain(zk, server->votes_for, server->vote_zxid, server->vote_epoch)) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s votes for ", sim_name(zk->run->sim, process));
    zk_text_server(zk, &text, server->votes_for);
    text_str(&text, " with zxid ");
    zk_text_zxid(&text, server->vote_zxid);
    text_format(&text, " of epoch %" PRId64 ", but that candidate has never reported this history",
                server->vote_epoch);
    zk_fail(zk, ZK_CHECK_VOTE_TRUTH, &text);
}
