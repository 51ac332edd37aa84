/* summary.c - what tells two states apart. The search continues only the first state with each
 * summary, so it can miss a bug that depends on anything else. README.md lists what is left out. */
#include "base/hash.h"
#include "protocol/election/election_table.h"
#include "protocol/server/server_state.h"
#include "protocol/store/store_mark.h"
#include "protocol/zab/zab_peer.h"
#include "tests/failover/search.h"

#define SHORT_PACKET_BYTES 40u /* those of the handshake fit */

/* The hashes of the items of a set are added, so that their order does not matter. */
#define HASH(...) \
    hash_bytes(span_make((int64_t[]){__VA_ARGS__}, sizeof((int64_t[]){__VA_ARGS__})), 0)

static uint64_t hash_vote(const struct vote *vote, int64_t place)
{
    return HASH(place, vote->leader, vote->zxid, vote->round, vote->epoch);
}

static uint64_t hash_election(const struct election *election)
{
    uint64_t sum = hash_vote(&election->proposal, 0);

    for (uint32_t i = 0; i < election->slot_count; i++) {
        const struct election_slot *slot = &election->slots[i];

        sum += slot->current.present ? hash_vote(&slot->current.vote, slot->sid) : 0;
        sum += slot->established.present ? hash_vote(&slot->established.vote, -slot->sid) : 0;
    }
    return sum;
}

static uint64_t hash_learners(const struct zab_leader *leader)
{
    uint64_t sum = 0;

    for (struct list *link = leader->peers.next; link != &leader->peers; link = link->next) {
        const struct zab_peer *peer = LIST_ITEM(link, struct zab_peer, link);

        sum += HASH(peer->sid, peer->phase, peer->acked, peer->state_epoch == -1);
    }
    return sum;
}

uint64_t summary_of_server(const void *self, const struct server_view *view)
{
    const struct server *server = self;
    const struct zab_learner *learner = &server->learner;
    const struct ensemble *ensemble = &server->members.ensemble;

    if (!server->booted) {
        return 0;
    }
    return HASH(server->phase, view->role, view->leader, view->epoch, view->accepted,
                view->last_zxid, view->commit_zxid, view->durable_zxid, server->leader.phase,
                learner->phase,
                learner->phase <= LEARNER_REGISTER && view->leader != -1 ? learner->tries : 0,
                server->election.round, server->successor_sid, server->leader.missed_deadlines,
                (int64_t)ensemble->committed->version, ensemble->seen != NULL) +
           (view->role == ROLE_LOOKING ? hash_election(&server->election) : 0) +
           hash_learners(&server->leader);
}

/* The files of a server that is down. Logs contain times, so only their lengths count. */
static uint64_t hash_files(const struct host *host)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < FILES_MAX; i++) {
        const struct file *file = &host->files[i];

        if (span_is(file->name, "acceptedEpoch") || span_is(file->name, "currentEpoch")) {
            sum += hash_bytes(file->name, hash_bytes(file->bytes, 0));
        } else if (file->name.len > 0 && !span_is(file->name, MARK_FILE)) {
            sum += hash_bytes(file->name, file->bytes.len);
        }
    }
    return sum;
}

static uint64_t hash_host(const struct host *host)
{
    if (!host->up) {
        return hash_files(host) + (host->wake_us == WAKE_NEVER ? 0 : host->wake_us - world.now_us);
    }
    return host->summary + host->held_count + (host->loads ? hash_files(host) : 0);
}

/* Transactions contain times and random ids, so only the type, zxid and length of longer ZAB
 * packets count. */
static uint64_t hash_event(const struct event *event, uint64_t before)
{
    struct span bytes = event->bytes;

    if (world.ends[event->at].port == QUORUM_PORT && bytes.len > SHORT_PACKET_BYTES) {
        bytes.len = sizeof(int32_t) + sizeof(int64_t);
    }
    return hash_bytes(
        bytes, HASH(event->kind, (int64_t)event->tag, (int64_t)event->bytes.len, (int64_t)before));
}

uint64_t summary_of_world(void)
{
    uint64_t queues[2 * CONNS_MAX] = {0};
    uint64_t sum =
        HASH(world.wrote, (int64_t)(world.now_us - world.fault_us),
             world.silent_until_us == 0 ? 0 : (int64_t)(world.silent_until_us - world.now_us));

    for (uint32_t i = 0; i < world.host_count; i++) {
        sum = hash_u64(hash_host(&world.hosts[i]), sum);
    }
    for (uint32_t i = 0; i < world.write_count; i++) {
        sum = hash_u64(world.writes[i].committed_epoch != 0, sum);
    }
    for (uint32_t i = 0; i < world.event_count; i++) {
        const struct event *event = &world.events[i];

        if (event->kind <= EVENT_OFFER) {
            queues[event->at] = hash_event(event, queues[event->at]);
        } else {
            sum += HASH(event->host, event->kind);
        }
    }
    for (uint32_t i = 0; i < world.end_count; i++) {
        const struct end *end = &world.ends[i];

        if (end->open) {
            sum += HASH(end->host, world.ends[i ^ 1].host, end->port, end->stranded,
                        (int64_t)queues[i]);
        }
    }
    return sum;
}
