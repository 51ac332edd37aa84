/* zk_codec_quorum.c - records of the quorum port. After SNAP the raw snapshot is one record,
 * SNAPSHOT, which ends with its mark. (If a node contains the mark, the record ends too early, and
 * the rest is one unknown record. This affects only names in the trace, not the delivery.) */
#include "base/minmax.h"
#include "protocol/store/history.h"
#include "protocol/wire/wire_quorum.h"
#include "sim/zk/codec/zk_words.h"
#include "sim/zk/zookeeper.h"
#include "tree/txn.h"

struct quorum_flow {
    bool streaming;  /* a snapshot follows */
    size_t searched; /* bytes of it that do not contain the mark */
};

#define MARK_BYTES (sizeof(WIRE_SNAP_SIGNATURE) - 1)

static void put_zxid(struct sim_record *record, int64_t zxid)
{
    zk_field(record, "zxid", zxid);
    zk_field(record, "epoch", zxid_epoch(zxid));
    zk_field(record, "counter", zxid_counter(zxid));
}

static size_t cut_stream(struct quorum_flow *flow, struct span input, struct sim_record *record)
{
    static const uint8_t mark[] = "\0\0\0\x0a" WIRE_SNAP_SIGNATURE;
    const size_t len = sizeof(mark) - 1;

    static_assert(MARK_BYTES == 10, "the length in front of the mark");
    for (size_t at = flow->searched; at + len <= input.len; at++) {
        const uint8_t *next = memchr(input.at + at, 'B', input.len - at);

        if (next == NULL) {
            break;
        }
        at = (size_t)(next - input.at);
        if (at >= 4 && at - 4 + len <= input.len && memcmp(next - 4, mark, len) == 0) {
            flow->streaming = false;
            flow->searched = 0;
            record->name = "SNAPSHOT";
            record->key = 64;
            record->essential = true;
            return at - 4 + len;
        }
    }
    flow->searched = input.len > len ? input.len - len : 0;
    return 0;
}

static void put_txn(struct sim_record *record, int64_t zxid, struct span txn)
{
    struct txn_header header;

    put_zxid(record, zxid);
    if (txn_decode_header(txn, &header) != ERR_OK) {
        return;
    }
    zk_field(record, "session", header.client_id);
    zk_field(record, "cxid", header.cxid);
    zk_field(record, "op", header.type);
    record->key += (uint64_t)(uint32_t)header.type << 8;
}

static void put_forward(struct sim_record *record, struct span data)
{
    struct wire_forward forward;

    if (wire_forward_decode(data, &forward) != ERR_OK) {
        return;
    }
    if (forward.type == OP_SYNC) {
        record->name = "SYNC";
        zk_field(record, "xid", forward.cxid);
    }
    zk_field(record, "session", forward.session);
    zk_field(record, "cxid", forward.cxid);
    if (forward.type != OP_SYNC) {
        zk_field(record, "op", forward.type);
    }
    record->key += (uint64_t)(uint32_t)forward.type << 8;
}

static void put_info(struct sim_record *record, const struct wire_packet *packet)
{
    struct wire_learner learner;

    zk_field(record, "epoch", zxid_epoch(packet->zxid));
    if (wire_learner_decode(packet->data, &learner) == ERR_OK) {
        zk_field(record, "sid", learner.sid);
    }
}

static void put_ackepoch(struct sim_record *record, const struct wire_packet *packet)
{
    int32_t current;

    if (wire_int_decode(packet->data, &current) == ERR_OK) {
        zk_field(record, "current", current);
    }
    put_zxid(record, packet->zxid);
}

static void put_session(struct sim_record *record, struct span data)
{
    if (data.len >= 8) {
        zk_field(record, "session", (int64_t)peek_u64(data.at));
    }
}

static void put_fields(struct sim_record *record, const struct wire_packet *packet)
{
    struct span txn;
    int64_t leader;

    switch (packet->type) {
    case PACKET_REQUEST:
        put_forward(record, packet->data);
        return;
    case PACKET_PROPOSAL:
    case PACKET_INFORM:
        put_txn(record, packet->zxid, packet->data);
        return;
    case PACKET_ACK:
    case PACKET_COMMIT:
    case PACKET_DIFF:
    case PACKET_TRUNC:
    case PACKET_SNAP:
    case PACKET_COMMITANDACTIVATE:
        put_zxid(record, packet->zxid);
        return;
    case PACKET_INFORMANDACTIVATE:
        if (wire_activate_decode(packet->data, &leader, &txn) == ERR_OK) {
            put_txn(record, packet->zxid, txn);
        }
        return;
    case PACKET_FOLLOWERINFO:
    case PACKET_OBSERVERINFO:
        put_info(record, packet);
        return;
    case PACKET_LEADERINFO:
    case PACKET_NEWLEADER:
        zk_field(record, "epoch", zxid_epoch(packet->zxid));
        return;
    case PACKET_ACKEPOCH:
        put_ackepoch(record, packet);
        return;
    case PACKET_REVALIDATE:
        put_session(record, packet->data);
        return;
    default:
        return;
    }
}

size_t zk_cut_quorum_auth(struct span input, struct sim_record *record)
{
    const size_t header = 16; /* magic, status, length of the token */
    int32_t status;
    int32_t len;

    if (input.len < header) {
        return 0;
    }
    status = (int32_t)peek_u32(input.at + 8);
    len = (int32_t)peek_u32(input.at + 12);
    len = MAX(len, 0); /* a null token */
    if ((size_t)len > input.len - header) {
        return 0;
    }
    record->name = "QUORUMAUTH";
    record->key = 65 + ((uint64_t)(uint32_t)status << 8);
    record->essential = true;
    zk_field(record, "status", status);
    return header + (size_t)len;
}

static size_t quorum_cut(void *state, bool from_dialer, struct span input,
                         struct sim_record *record)
{
    struct quorum_flow *flow = state;
    struct wire_packet packet;
    size_t used;

    if (flow->streaming) {
        return cut_stream(flow, input, record);
    }
    if (zk_is_quorum_auth(input)) {
        return zk_cut_quorum_auth(input, record);
    }
    if (wire_packet_next(input, INT32_MAX, &packet, &used) != ERR_OK) {
        return 0;
    }
    record->name = wire_packet_name(packet.type);
    record->key = (uint64_t)(uint32_t)packet.type;
    record->essential = packet.type != PACKET_PING && packet.type != PACKET_CONFIRM;
    flow->streaming = packet.type == PACKET_SNAP && !from_dialer;
    put_fields(record, &packet);
    return used;
}

const struct sim_codec zk_codec_quorum = {
    .name = "quorum", .state_bytes = sizeof(struct quorum_flow), .cut = quorum_cut};
