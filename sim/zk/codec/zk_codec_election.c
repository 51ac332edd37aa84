/* zk_codec_election.c - records of the election port: HELLO of the dialer, QUORUMAUTH if the
 * servers log in, then NOTIFICATION. */
#include "protocol/store/history.h"
#include "protocol/wire/wire_vote.h"
#include "sim/zk/codec/zk_words.h"
#include "sim/zk/zookeeper.h"

struct election_flow {
    bool greeted;
};

static size_t cut_hello(struct span input, struct sim_record *record)
{
    struct wire_hello hello;
    size_t used;

    if (wire_hello_next(input, &hello, &used) != ERR_OK) {
        return 0;
    }
    record->name = "HELLO";
    record->key = 1;
    zk_field(record, "sid", hello.sid);
    return used;
}

static size_t cut_vote(struct span input, struct sim_record *record)
{
    struct wire_vote vote;
    struct span payload;
    size_t used;

    if (wire_frame_next(input, WIRE_VOTE_FRAME_MAX, &payload, &used) != ERR_OK) {
        return 0;
    }
    record->name = "NOTIFICATION";
    record->key = 2;
    if (wire_vote_decode(payload, &vote) != ERR_OK) {
        return used;
    }
    record->key = 16 + (uint64_t)vote.state + ((uint64_t)vote.leader << 8);
    record->essential = true;
    zk_field(record, "leader", vote.leader);
    zk_field(record, "zxid", vote.zxid);
    zk_field(record, "epoch", vote.peer_epoch);
    zk_field(record, "round", vote.election_epoch);
    zk_field(record, "state", vote.state);
    return used;
}

static size_t election_cut(void *state, bool from_dialer, struct span input,
                           struct sim_record *record)
{
    struct election_flow *flow = state;
    size_t used;

    if (zk_is_quorum_auth(input)) {
        return zk_cut_quorum_auth(input, record);
    }
    if (!from_dialer || flow->greeted) {
        return cut_vote(input, record);
    }
    used = cut_hello(input, record);
    flow->greeted = used > 0;
    return used;
}

const struct sim_codec zk_codec_election = {
    .name = "election", .state_bytes = sizeof(struct election_flow), .cut = election_cut};
