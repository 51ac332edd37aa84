/* zab_twins.c - makes a learner wait before it is served: if the leader backs off from it
 * (zab_faulty.h), or if two learners have one id, as when `myid` was cloned with a machine.
 *
 * A server's new connection replaces its old one (zab_leader.c). Two servers with one id would
 * replace each other several times a second, and neither would make progress. So from the third
 * replacement within a minute on, the new connection gets no response while the old one is alive.
 * (Apache's leader serves both, and counts the ACKs of either for both.) */
#include "base/text.h"
#include "protocol/zab/zab_peer.h"

#define TWIN_TIMES_MAX 2u
#define TWIN_US        60000000

static void twin_trace(const struct zab_leader *leader, struct fx *fx, const struct zab_peer *first,
                       const struct zab_peer *second)
{
    char buffer[2 * ZAB_FIGURES_ADDRESS_MAX + 8];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    text_span(&text, span_make(first->figures.address, first->figures.address_len));
    text_str(&text, " and ");
    text_span(&text, span_make(second->figures.address, second->figures.address_len));
    fx_trace(fx, TRACE_SAME_ID, (uint64_t)second->sid, leader->listener, 0,
             span_make(buffer, text.len));
}

static struct zab_peer *twin_find(const struct zab_leader *leader, const struct zab_peer *peer)
{
    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *other = LIST_ITEM(link, struct zab_peer, link);

        if (other != peer && other->sid == peer->sid && other->phase != ZAB_PEER_NEW &&
            other->waits_since_us == 0) {
            return other;
        }
    }
    return NULL;
}

static struct zab_suspect twin_suspect(const struct zab_peer *peer)
{
    return (struct zab_suspect){peer->sid,
                                span_make(peer->figures.address, peer->figures.address_len)};
}

void zab_peer_blame(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    enum reason why)
{
    zab_faulty_count(&leader->faulty, fx, twin_suspect(peer), why, peer->heard_us);
    zab_peer_drop(leader, fx, peer, why);
}

/* Only an established leader backs off. Before that, it may need any voter for its quorum. */
static bool twin_is_backed_off(const struct zab_leader *leader, const struct zab_peer *peer,
                               uint64_t now_us)
{
    return leader->phase == LEADER_BROADCAST &&
           now_us < zab_faulty_until_us(&leader->faulty, twin_suspect(peer));
}

bool zab_twin_waits(struct zab_leader *leader, struct fx *fx, struct zab_peer *peer,
                    uint64_t now_us)
{
    const struct zab_peer *other = twin_find(leader, peer);
    struct zab_twin *twin = &leader->twin;

    if (twin_is_backed_off(leader, peer, now_us)) {
        peer->waits_since_us = now_us;
        return true;
    }
    if (other == NULL || leader->phase == LEADER_DISCOVERY) {
        return false;
    }
    if (twin->sid != peer->sid || now_us - twin->seen_us >= TWIN_US) {
        *twin = (struct zab_twin){.sid = peer->sid};
    }
    twin->seen_us = now_us;
    if (twin->times < TWIN_TIMES_MAX) {
        twin->times += 1;
        return false;
    }
    twin_trace(leader, fx, other, peer);
    peer->waits_since_us = now_us;
    return true;
}

struct zab_peer *zab_twin_next(struct zab_leader *leader, uint64_t now_us)
{
    uint64_t tick_us = config_us(leader->deps.config->tick_ms);

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);
        const struct zab_peer *other = peer->waits_since_us == 0 ? NULL : twin_find(leader, peer);

        if (peer->waits_since_us != 0 && !twin_is_backed_off(leader, peer, now_us) &&
            (other == NULL || (other->heard_us < peer->waits_since_us &&
                               now_us - peer->waits_since_us >= 2 * tick_us))) {
            peer->waits_since_us = 0;
            return peer;
        }
    }
    return NULL;
}
