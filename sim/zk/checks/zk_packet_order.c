#include "sim/zk/checks/zk_packet_order.h"

#include "base/ensure.h"
#include "protocol/store/history.h"
#include "sim/zk/checks/zk_checks.h"

/* ---- one connection ---- */

void zk_stream_begin(struct zk_stream *stream, struct mem *mem, uint32_t conn, bool observer)
{
    if (stream->phase != ZK_STREAM_NONE) {
        ring_drop(&stream->proposals);
        ring_drop(&stream->forwarded);
        ring_drop(&stream->revalidations);
    }
    *stream = (struct zk_stream){.phase = ZK_STREAM_EPOCH, .conn = conn, .observer = observer};
    ring_init(&stream->proposals, mem, sizeof(struct txn_header));
    ring_init(&stream->forwarded, mem, sizeof(struct txn_header));
    ring_init(&stream->revalidations, mem, sizeof(int64_t));
}

static bool stream_push(struct ring *ring, const void *item)
{
    void *slot = ring_push(ring);

    if (slot != NULL) {
        memcpy(slot, item, ring->item_size);
    }
    return slot != NULL;
}

bool zk_stream_from_learner(struct zk_stream *stream, const struct wire_packet *packet)
{
    struct wire_forward forward;
    struct wire_revalidate ask;

    if (stream->phase != ZK_STREAM_SERVING &&
        (stream->phase != ZK_STREAM_NEWLEADER || packet->type != PACKET_REVALIDATE)) {
        return true;
    }
    if (packet->type == PACKET_REQUEST && wire_forward_decode(packet->data, &forward) == ERR_OK) {
        return stream_push(&stream->forwarded, &(struct txn_header){.client_id = forward.session,
                                                                    .cxid = forward.cxid,
                                                                    .type = forward.type});
    }
    stream->wants_confirm = stream->wants_confirm || packet->type == PACKET_CONFIRM;
    if (packet->type == PACKET_REVALIDATE && wire_revalidate_decode(packet->data, &ask) == ERR_OK) {
        stream->probes += ask.session == WIRE_PROBE_SESSION;
        return ask.session == WIRE_PROBE_SESSION ||
               stream_push(&stream->revalidations, &ask.session);
    }
    return true;
}

/* Apache compares a commit only with the oldest request that it has forwarded. It takes any other
 * commit for the write of another server, and then waits for ever for a second one. */
static const char *stream_match_commit(struct zk_stream *stream, const struct txn_header *txn)
{
    const struct txn_header *request;

    for (uint64_t i = 0; (request = ring_at(&stream->forwarded, i)) != NULL; i++) {
        if (request->type == OP_SYNC || request->client_id != txn->client_id ||
            request->cxid != txn->cxid) {
            continue;
        }
        if (i == 0) {
            ring_pop(&stream->forwarded);
            return NULL;
        }
        request = ring_at(&stream->forwarded, 0);
        stream->overtaker = *txn;
        return request->type == OP_SYNC
                   ? "it commits a write that was forwarded after a sync that has no SYNC yet"
                   : "it commits a write that was forwarded after a write that has no commit yet";
    }
    return NULL;
}

static const char *stream_on_txn(struct zk_stream *stream, const struct wire_packet *packet)
{
    struct span bytes = packet->data;
    struct txn_header txn;
    int64_t before = stream->last_zxid;
    int64_t leader;

    if ((packet->type == PACKET_INFORMANDACTIVATE &&
         wire_activate_decode(packet->data, &leader, &bytes) != ERR_OK) ||
        txn_decode_header(bytes, &txn) != ERR_OK || txn.zxid != packet->zxid) {
        return "it does not carry the transaction of its zxid";
    }
    stream->last_zxid = txn.zxid;
    if (before != 0 && txn.zxid != before + 1 && zxid_epoch(txn.zxid) <= zxid_epoch(before)) {
        return "its zxid does not follow that of the transaction before it";
    }
    if (packet->type != PACKET_PROPOSAL) {
        return stream->observer ? stream_match_commit(stream, &txn) : "a follower ignores it";
    }
    if (stream->observer && stream->phase != ZK_STREAM_SYNC) {
        return "an observer accepts proposals only before NEWLEADER";
    }
    if (!stream_push(&stream->proposals, &txn)) {
        stream->conn = 0; /* without memory this connection is not checked any further */
    }
    return NULL;
}

static const char *stream_on_commit(struct zk_stream *stream, const struct wire_packet *packet)
{
    const struct txn_header *oldest = ring_at(&stream->proposals, 0);
    struct txn_header txn;

    if (oldest == NULL || oldest->zxid != packet->zxid) {
        return "it does not name the oldest proposal that is not committed";
    }
    txn = *oldest;
    ring_pop(&stream->proposals);
    if (packet->type == PACKET_COMMITANDACTIVATE && txn.type != OP_RECONFIG) {
        return "its proposal is not a reconfiguration";
    }
    return stream_match_commit(stream, &txn);
}

static const char *stream_on_sync(struct zk_stream *stream)
{
    const struct txn_header *oldest = ring_at(&stream->forwarded, 0);

    if (oldest == NULL || oldest->type != OP_SYNC) {
        return "the oldest forwarded request without a result is not a sync";
    }
    ring_pop(&stream->forwarded);
    return NULL;
}

/* Apache's learner does not know this packet, and never requests it. */
static const char *stream_on_confirm(struct zk_stream *stream, const struct wire_packet *packet)
{
    bool wanted = stream->wants_confirm;

    stream->wants_confirm = wanted && packet->zxid == WIRE_CONFIRM_REFUSALS; /* the reply follows */
    return wanted ? NULL : "the learner has not requested it";
}

static const char *stream_on_revalidate(struct zk_stream *stream, const struct wire_packet *packet)
{
    const int64_t *oldest = ring_at(&stream->revalidations, 0);
    struct wire_revalidate reply;

    if (wire_revalidated_decode(packet->data, &reply) != ERR_OK) {
        return "it is malformed";
    }
    if (reply.session == WIRE_PROBE_SESSION && stream->probes > 0) {
        stream->probes--;
        return NULL;
    }
    if (oldest == NULL || *oldest != reply.session) {
        return "it is not the reply to the oldest REVALIDATE";
    }
    ring_pop(&stream->revalidations);
    return NULL;
}

static const char *stream_advance(struct zk_stream *stream, enum zk_stream_phase from,
                                  enum zk_stream_phase to)
{
    if (stream->phase != from) {
        return "the order must be DIFF, TRUNC or SNAP, then NEWLEADER, then UPTODATE, each once";
    }
    stream->phase = to;
    return NULL;
}

const char *zk_stream_from_leader(struct zk_stream *stream, const struct wire_packet *packet)
{
    ENSURE(stream->phase != ZK_STREAM_NONE);
    stream->overtaker.client_id = 0;
    if (packet->type == PACKET_DIFF || packet->type == PACKET_TRUNC ||
        packet->type == PACKET_SNAP) {
        return stream_advance(stream, ZK_STREAM_EPOCH, ZK_STREAM_SYNC);
    }
    if (stream->phase == ZK_STREAM_EPOCH) {
        return "only DIFF, TRUNC or SNAP may follow LEADERINFO";
    }
    switch (packet->type) {
    case PACKET_PROPOSAL:
    case PACKET_INFORM:
    case PACKET_INFORMANDACTIVATE:
        return stream_on_txn(stream, packet);
    case PACKET_COMMIT:
    case PACKET_COMMITANDACTIVATE:
        return stream_on_commit(stream, packet);
    case PACKET_NEWLEADER:
        return stream->observer && ring_count(&stream->proposals) > 0
                   ? "the observer has a proposal without a commit"
                   : stream_advance(stream, ZK_STREAM_SYNC, ZK_STREAM_NEWLEADER);
    case PACKET_UPTODATE:
        return stream_advance(stream, ZK_STREAM_NEWLEADER, ZK_STREAM_SERVING);
    case PACKET_SYNC:
        return stream_on_sync(stream);
    case PACKET_REVALIDATE:
        return stream_on_revalidate(stream, packet);
    case PACKET_CONFIRM:
        return stream_on_confirm(stream, packet);
    case PACKET_PING:
        return NULL;
    default:
        return "a learner does not expect this type of packet";
    }
}

/* ---- the connections of a run ---- */

struct packet_order_server {
    bool joins_as_observer;    /* its last connection to a leader began with OBSERVERINFO */
    struct zk_stream *streams; /* to each learner */
};

static struct packet_order_server *packet_order_server_of(const struct zk_run *zk, uint32_t process)
{
    return zk_server_state(zk, ZK_FAMILY_PACKET_ORDER, process);
}

static struct zk_stream *order_stream(const struct zk_run *zk, uint32_t leader, uint32_t learner)
{
    return &packet_order_server_of(zk, leader)->streams[learner];
}

static void order_from_learner(struct zk_run *zk, const struct sim_event *event,
                               const struct wire_packet *packet)
{
    if (packet->type == PACKET_FOLLOWERINFO || packet->type == PACKET_OBSERVERINFO) {
        packet_order_server_of(zk, event->process)->joins_as_observer =
            packet->type == PACKET_OBSERVERINFO;
    } else if (!zk_stream_from_learner(order_stream(zk, event->peer, event->process), packet)) {
        zk->ledger.failed = true;
    }
}

/* A client that restarts its xids on each connection can have two requests with one xid, at two
 * servers. A commit with that xid may then belong to the request at the other server. */
static bool order_xid_was_reused(const struct zk_run *zk, const struct txn_header *txn)
{
    uint32_t count = 0;

    for (uint64_t tag = 0; txn->client_id != 0 && tag < zk->op_room; tag++) {
        const struct zk_ask *op = zk_op_of(zk, tag);

        count += op != NULL && op->session == txn->client_id && op->xid == txn->cxid;
    }
    return count > 1;
}

static void order_from_leader(struct zk_run *zk, const struct sim_event *event,
                              const struct wire_packet *packet)
{
    struct zk_stream *stream = order_stream(zk, event->process, event->peer);
    const char *rule;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (packet->type == PACKET_LEADERINFO) {
        zk_stream_begin(stream, zk->run->mem, event->conn,
                        packet_order_server_of(zk, event->peer)->joins_as_observer);
        return;
    }
    if (stream->phase == ZK_STREAM_NONE || stream->conn != event->conn) {
        return; /* a newer connection of this learner has replaced it */
    }
    rule = zk_stream_from_leader(stream, packet);
    zk_meets(zk, ZK_CHECK_PACKET_ORDER, true);
    if (rule == NULL || order_xid_was_reused(zk, &stream->overtaker)) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s sends %s a %s that an Apache server could not handle: %s",
                sim_name(zk->run->sim, event->process), sim_name(zk->run->sim, event->peer),
                wire_packet_name(packet->type), rule);
    zk_fail(zk, ZK_CHECK_PACKET_ORDER, &text);
}

static void on_send(struct zk_run *zk, const struct sim_event *event)
{
    struct wire_packet packet;
    size_t used;

    if (event->port == ZK_PORT_ELECTION || !zk_is_server(zk, event->process) ||
        !zk_is_server(zk, event->peer)) {
        return;
    }
    /* A forged or dropped packet breaks the order without a bug in any server. */
    if (zk->record_dropped || zk->has_door || guest_set_count(&zk->run->liars) > 0) {
        if (!event->dialer) {
            zk_meets(zk, ZK_CHECK_PACKET_ORDER, false);
        }
        return;
    }
    if (strcmp(event->record->name, "SNAPSHOT") == 0 ||
        wire_packet_next(event->bytes, INT32_MAX, &packet, &used) != ERR_OK) {
        return;
    }
    if (event->dialer) {
        order_from_learner(zk, event, &packet);
    } else {
        order_from_leader(zk, event, &packet);
    }
}

static bool begin(struct zk_run *zk)
{
    for (uint32_t p = 0; p < zk->server_count; p++) {
        struct packet_order_server *server = packet_order_server_of(zk, p);

        server->streams = mem_get_zero(zk->run->mem, zk->server_count * sizeof(*server->streams));
        if (server->streams == NULL) {
            return false;
        }
    }
    return true;
}

const struct zk_family zk_packet_order_family = {
    .checks = ZK_CHECK_BIT(PACKET_ORDER),
    .server_bytes = sizeof(struct packet_order_server),
    .begin = begin,
    .on_peer_send = on_send,
};
