/* zk_links.c - a part of the check `structures`: what a leader and a learner remember of their
 * connection agrees with the packets that it has carried.
 *
 * Timeouts, rounds of pings, hand-overs and the statistics of learners rely on that memory. A wrong
 * value rarely decides anything before the connection ends.
 *
 * Exempt: runs with a Byzantine process, a duplicate id or a dropped record. */
#include "protocol/zab/zab_peer.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_inspections.h"

#define ACK_SAMPLE_EVERY 1000 /* leader.ackLoggingFrequency */

/* The last connection of a learner, from its first packet on. Keepalives are not counted. */
struct link {
    uint32_t master, conn; /* the other end, and the learner's number for the connection */
    uint64_t dialed_us;
    bool is_observer;
    int32_t silence_ms;
    uint64_t packets, requests, pongs; /* from the learner */
    int64_t acked;
    bool ends_with_keepalive;
    /* From the other end. Some snapshots hide all later packets from the codec. */
    bool has_newleader, is_uptodate;
    uint32_t flags; /* of UPTODATE */
    uint64_t pings; /* after UPTODATE */
    /* The proposals of the last step that has sent any before NEWLEADER. */
    uint64_t step, step_bytes, step_largest;
};

static struct link *link_of(const struct zk_run *zk, uint32_t learner)
{
    return zk_server_state(zk, ZK_FAMILY_LINKS, learner);
}

static bool is_exempt(const struct zk_run *zk)
{
    return zk->record_dropped || zk->twin != 0 || guest_set_count(&zk->run->liars) > 0;
}

/* ---- packets ---- */

/* Has the last fault ended before the observer took its role? */
static bool was_well(const struct zk_run *zk, uint64_t well_us, uint32_t observer)
{
    return well_us <= zk->servers[observer].role_us;
}

/* Observers relieve the leader only if they really use a follower that has been there for them. */
static void judge_master(struct zk_run *zk, uint32_t observer)
{
    struct zk_inspection inspection;

    if (!zk_inspect_begin(zk, observer, ZK_CHECK_STRUCTURES, &inspection) ||
        inspection.server->config.observer_master_port == 0 || zk->members_us != 0) {
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct server *other = zk_inspect_find_server(zk, p);
        const struct zk_server *seen = &zk->servers[p];

        zk_inspect_require(&inspection,
                           other == NULL || seen->role != ROLE_FOLLOWING || !seen->serving ||
                               seen->serving_us >= zk->servers[observer].role_us ||
                               seen->follows != zk->servers[observer].follows ||
                               other->config.observer_master_port !=
                                   inspection.server->config.observer_master_port ||
                               !was_well(zk, zk_pair_well_us(zk, observer, p), observer) ||
                               !was_well(zk, zk_server_well_us(zk, p), observer),
                           "observes the leader, although an observer master has been available");
    }
}

static void begin_link(struct zk_run *zk, const struct sim_event *event,
                       const struct wire_packet *packet)
{
    struct wire_learner learner = {0};
    struct sim_inflow inflow = {0};

    (void)wire_learner_decode(packet->data, &learner);
    (void)sim_get_inflow(zk->run->sim, event->process, event->conn, &inflow);
    *link_of(zk, event->process) = (struct link){.master = event->peer,
                                                 .conn = event->conn,
                                                 .dialed_us = inflow.dialed_us,
                                                 .is_observer = packet->type == PACKET_OBSERVERINFO,
                                                 .silence_ms = learner.silence_ms};
    if (packet->type == PACKET_OBSERVERINFO && event->port == ZK_PORT_QUORUM) {
        judge_master(zk, event->process);
    }
}

static void from_learner(struct link *link, const struct wire_packet *packet)
{
    link->ends_with_keepalive = packet->type == PACKET_ACK && packet->zxid == WIRE_KEEPALIVE_ACK;
    link->packets += !link->ends_with_keepalive;
    link->requests += packet->type == PACKET_REQUEST;
    link->pongs += packet->type == PACKET_PING && packet->zxid != WIRE_KEEPALIVE_PING;
    if (packet->type == PACKET_ACK) {
        link->acked = MAX(link->acked, packet->zxid);
    }
}

/* Is this connection of `process` the other end of the link? */
static bool is_other_end(const struct zk_run *zk, const struct link *link, uint32_t process,
                         uint32_t conn, struct sim_inflow *inflow)
{
    return link->master == process && sim_get_inflow(zk->run->sim, process, conn, inflow) &&
           inflow->peer_conn == link->conn && inflow->dialed_us == link->dialed_us;
}

/* A leader that queues a long DIFF at once runs out of memory, and so does its successor. One step
 * may fill the link's share of the queue, and add a piece of the same size and a large txn. */
static void judge_pace(struct zk_run *zk, const struct sim_event *event, struct link *link)
{
    struct zk_inspection inspection;
    const struct zab_peer *peer;
    struct sim_counts counts;

    sim_get_counts(zk->run->sim, &counts);
    if (link->step != counts.inputs) {
        link->step = counts.inputs;
        link->step_bytes = 0;
        link->step_largest = 0;
    }
    link->step_bytes += event->bytes.len;
    link->step_largest = MAX(link->step_largest, event->bytes.len);
    if (!zk_inspect_begin(zk, event->process, ZK_CHECK_STRUCTURES, &inspection)) {
        return;
    }
    peer = zab_peer_find(&inspection.server->leader, event->conn);
    zk_inspect_require(&inspection,
                       peer == NULL || !peer->wire.spills ||
                           link->step_bytes - link->step_largest <=
                               2 * (uint64_t)inspection.server->config.peer_queue_bytes +
                                   peer->wire.extra_bytes,
                       "sends a DIFF faster than its learner reads it");
}

static void from_master(struct zk_run *zk, const struct sim_event *event,
                        const struct wire_packet *packet)
{
    struct link *link = link_of(zk, event->peer);
    struct sim_inflow inflow;

    if ((packet->type != PACKET_NEWLEADER && packet->type != PACKET_UPTODATE &&
         packet->type != PACKET_PING && (packet->type != PACKET_PROPOSAL || link->has_newleader)) ||
        !is_other_end(zk, link, event->process, event->conn, &inflow)) {
        return;
    }
    if (packet->type == PACKET_PROPOSAL) {
        judge_pace(zk, event, link);
    } else if (packet->type == PACKET_NEWLEADER) {
        link->has_newleader = true;
    } else if (packet->type == PACKET_UPTODATE) {
        link->is_uptodate = true;
        link->flags =
            packet->data.len >= WIRE_UPTODATE_BYTES ? packet->data.at[sizeof(int64_t)] : 0u;
    } else {
        link->pings += link->is_uptodate && packet->zxid != WIRE_KEEPALIVE_PING;
    }
}

static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_packet packet;
    size_t used;

    if (event->port == ZK_PORT_ELECTION || !zk_is_server(zk, event->process) ||
        !zk_is_server(zk, event->peer) || strcmp(event->record->name, "SNAPSHOT") == 0 ||
        wire_packet_next(event->bytes, INT32_MAX, &packet, &used) != ERR_OK || is_exempt(zk)) {
        return;
    }
    if (!event->dialer) {
        from_master(zk, event, &packet);
        return;
    }
    if (packet.type == PACKET_FOLLOWERINFO || packet.type == PACKET_OBSERVERINFO) {
        begin_link(zk, event, &packet);
    }
    if (link_of(zk, event->process)->conn == event->conn) {
        from_learner(link_of(zk, event->process), &packet);
    }
}

/* ---- the leader's end ---- */

static uint64_t ticks_us(const struct server *server, int64_t ticks)
{
    return config_us(server->config.tick_ms * ticks);
}

static void inspect_measurements(const struct zk_inspection *inspection,
                                 const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct zab_peer_figures *figures = &peer->figures;
    const uint64_t now_us = inspection->server->metrics.now_us;

    zk_inspect_require(inspection, figures->address_len > 0 && figures->opened_ms != 0,
                       "does not know where a learner has come from, or when");
    zk_inspect_require(inspection,
                       figures->sampled_zxid == 0 ||
                           (figures->sampled_zxid > peer->acked &&
                            figures->sampled_zxid <= leader->proposed &&
                            figures->sampled_zxid % ACK_SAMPLE_EVERY == 0),
                       "measures the latency of an ACK that it does not await");
    zk_inspect_require(inspection,
                       figures->asked_ping == 0 || (figures->asked_ping > peer->pongs &&
                                                    figures->asked_ping <= peer->pings),
                       "measures the latency of a ping that it does not await");
    zk_inspect_require(inspection,
                       figures->answers.summary.count <=
                           MIN(peer->pongs, figures->behind.summary.count),
                       "has measured more pings than a learner has answered");
    zk_inspect_require(inspection,
                       figures->behind.summary.max <= zxid_counter(leader->proposed) &&
                           (peer->phase < ZAB_PEER_SNAP || zab_lag_of(leader, peer, now_us).txns <=
                                                               zxid_counter(leader->committed)),
                       "reports a lag of more transactions than its epoch has");
}

static void inspect_deadline(const struct zk_inspection *inspection,
                             const struct zab_leader *leader, const struct zab_peer *peer)
{
    const struct server *server = inspection->server;
    const bool serves = peer->phase == ZAB_PEER_ACTIVE && leader->phase == LEADER_BROADCAST;
    const uint64_t limit_us =
        ticks_us(server, serves ? server->config.sync_ticks : server->config.init_ticks);

    /* The packet that makes a learner active still begins a wait of initLimit. */
    zk_inspect_require(inspection,
                       peer->deadline_us >=
                           peer->heard_us +
                               MIN(limit_us, ticks_us(server, server->config.init_ticks)),
                       "would drop a learner before its timeout");
    zk_inspect_require(inspection,
                       !serves || peer->pongs == 0 ||
                           server->config.init_ticks < server->config.sync_ticks ||
                           peer->deadline_us <= server->metrics.now_us + limit_us,
                       "would keep a silent learner for longer than syncLimit");
}

static void inspect_received(const struct zk_inspection *inspection, const struct zab_peer *peer,
                             const struct link *link, const struct sim_inflow *inflow)
{
    zk_inspect_count(inspection, "replies to pings in its total", peer->pongs,
                     MIN(link->pongs, peer->pings));
    zk_inspect_require(
        inspection,
        peer->observer || /* an operator can reset their statistics */
            (peer->figures.received >= link->packets && peer->figures.requests == link->requests),
        "miscounts the packets of a follower");
    zk_inspect_require(inspection, peer->observer || peer->acked >= link->acked,
                       "has missed an ACK of a follower");
    zk_inspect_require(inspection,
                       link->ends_with_keepalive || peer->heard_us == inflow->taken_mono_us,
                       "does not know when it has last heard from a learner");
}

static void inspect_packets(const struct zk_inspection *inspection, const struct zab_peer *peer)
{
    const uint32_t process = zk_process(inspection->zk, peer->sid);
    const struct link *link;
    struct sim_inflow inflow;

    if (!zk_is_server(inspection->zk, process)) {
        return;
    }
    link = link_of(inspection->zk, process);
    if (!is_other_end(inspection->zk, link, inspection->process, peer->conn, &inflow)) {
        return;
    }
    zk_inspect_require(inspection,
                       peer->observer == link->is_observer &&
                           (peer->silence_limit_us != 0) == (link->silence_ms > 0) &&
                           peer->silence_limit_us >= config_us(MAX(link->silence_ms, 0)),
                       "has forgotten how a learner has introduced itself");
    if (peer->phase != ZAB_PEER_ACTIVE || !link->has_newleader || !inflow.peer_open ||
        !zk_inspect_is_intact(inspection, peer->conn)) {
        return;
    }
    zk_inspect_require(inspection, link->is_uptodate || zab_link_is_fenced(&peer->wire),
                       "would let a ping overtake UPTODATE");
    if (zab_queue_bytes(&peer->wire.held) == 0) {
        zk_inspect_count(inspection, "pings in its total", peer->pings, link->pings);
    }
    if (inflow.taken == inflow.sent) {
        inspect_received(inspection, peer, link, &inflow);
    }
}

static void inspect_leader(const struct zk_inspection *inspection, const struct zab_leader *leader)
{
    const struct server *server = inspection->server;

    if (leader->phase == LEADER_IDLE || leader->phase == LEADER_RETIRED) {
        return;
    }
    zk_inspect_require(inspection,
                       leader->phase == LEADER_BROADCAST ||
                           leader->phase_deadline_us >=
                               server->role_us + ticks_us(server, server->config.init_ticks),
                       "would give up its epoch before initLimit");
    for (struct list *item = leader->peers.next; item != &leader->peers; item = item->next) {
        const struct zab_peer *peer = LIST_ITEM(item, struct zab_peer, link);

        zk_inspect_require(inspection, peer->phase != ZAB_PEER_NEW || peer->sid == -1,
                           "would blame a server for a connection that has given no id");
        inspect_measurements(inspection, leader, peer);
        inspect_deadline(inspection, leader, peer);
        if (inspection->is_complete && peer->phase != ZAB_PEER_NEW) {
            inspect_packets(inspection, peer);
        }
    }
}

/* ---- the learner's end ---- */

static void inspect_learner(const struct zk_inspection *inspection,
                            const struct zab_learner *learner)
{
    const struct server *server = inspection->server;
    const struct link *link = link_of(inspection->zk, inspection->process);
    const bool is_active = learner->phase == LEARNER_ACTIVE;

    zk_inspect_require(inspection,
                       learner->phase != LEARNER_CONNECT || learner->master == -1 ||
                           (learner->observer && server->config.observer_master_port != 0),
                       "dials an observer master without a reason");
    if (!is_active || !inspection->is_complete || link->conn != learner->conn ||
        !link->is_uptodate) {
        return;
    }
    zk_inspect_require(inspection,
                       learner->confirms == ((link->flags & WIRE_UPTODATE_CONFIRMS) != 0) &&
                           learner->keeps_clients == ((link->flags & WIRE_UPTODATE_MARKS) != 0),
                       "has forgotten what its leader supports");
    zk_inspect_require(inspection,
                       learner->deadline_us <=
                           server->metrics.now_us + ticks_us(server, server->config.sync_ticks),
                       "would keep a silent leader for longer than syncLimit");
}

void zk_links_inspect(const struct zk_inspection *inspection)
{
    if (!is_exempt(inspection->zk) && !inspection->server->config.standalone) {
        inspect_leader(inspection, &inspection->server->leader);
        inspect_leader(inspection, &inspection->server->observer_master.leader);
        inspect_learner(inspection, &inspection->server->learner);
    }
}

/* ---- the choice of a synchronisation ---- */

/* The size of the committed transactions in memory that a learner at `last` lacks. */
static uint64_t missing_bytes(const struct history *history, int64_t last)
{
    uint64_t bytes = 0;

    for (uint64_t i = history_after(history, last);
         history_at(history, i) != nullptr && history_is_committed(history, i); i++) {
        bytes += history_at(history, i)->bytes.len;
    }
    return bytes;
}

/* Either choice is correct, but the wrong one can take minutes. The step may go on to commit and
 * apply more, so only a clear difference counts. */
static void on_sync_choice(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_inspection inspection;
    const struct server *server;
    uint64_t diff_bytes;
    uint64_t snap_bytes;

    if (!zk_inspect_begin(zk, process, ZK_CHECK_STRUCTURES, &inspection) ||
        inspection.server->tree == nullptr ||
        history_find(&inspection.server->history, (int64_t)effect->c) == nullptr) {
        return;
    }
    server = inspection.server;
    diff_bytes = missing_bytes(&server->history, (int64_t)effect->c);
    snap_bytes = image_estimate_bytes(server->tree) + ZAB_SNAP_EXTRA_BYTES;
    if (effect->b == SYNC_SNAP) {
        zk_inspect_require(&inspection,
                           server->config.force_snapshot_sync || 2 * diff_bytes > snap_bytes,
                           "sends a snapshot instead of a few transactions that it has in memory");
    } else {
        zk_inspect_require(&inspection, diff_bytes < 2 * snap_bytes,
                           "sends transactions that are much larger than a snapshot");
    }
}

const struct zk_family zk_links_family = {
    .checks = ZK_CHECK_BIT(STRUCTURES),
    .server_bytes = sizeof(struct link),
    .on_peer_send = on_send,
    .on_trace = {[TRACE_SYNC_CHOICE] = on_sync_choice},
};
