#include "sim/zk/codec/zk_words.h"

#include "base/array.h"
#include "protocol/trace.h"
#include "protocol/wire/wire_quorum.h"
#include "protocol/wire/wire_vote.h"
#include "sim/zk/zk_tables.h"
#include "tree/code.h"

/* Requests of the client port. The sixteen that scenarios use most, then the others. */
#define REQUEST_MAP(X)                                 \
    X(CREATE, "CREATE")                                \
    X(DELETE, "DELETE")                                \
    X(EXISTS, "EXISTS")                                \
    X(GET_DATA, "GETDATA")                             \
    X(SET_DATA, "SETDATA")                             \
    X(GET_ACL, "GETACL")                               \
    X(SET_ACL, "SETACL")                               \
    X(GET_CHILDREN, "GETCHILDREN")                     \
    X(GET_CHILDREN2, "GETCHILDREN2")                   \
    X(CHECK, "CHECK")                                  \
    X(MULTI, "MULTI")                                  \
    X(CREATE2, "CREATE2")                              \
    X(RECONFIG, "RECONFIG")                            \
    X(CHECK_WATCHES, "CHECKWATCHES")                   \
    X(REMOVE_WATCHES, "REMOVEWATCHES")                 \
    X(CREATE_CONTAINER, "CREATECONTAINER")             \
    X(CREATE_TTL, "CREATETTL")                         \
    X(MULTI_READ, "MULTIREAD")                         \
    X(AUTH, "AUTH")                                    \
    X(SET_WATCHES, "SETWATCHES")                       \
    X(SASL, "SASL")                                    \
    X(GET_EPHEMERALS, "GETEPHEMERALS")                 \
    X(GET_ALL_CHILDREN_NUMBER, "GETALLCHILDRENNUMBER") \
    X(SET_WATCHES2, "SETWATCHES2")                     \
    X(ADD_WATCH, "ADDWATCH")                           \
    X(WHO_AM_I, "WHOAMI")                              \
    X(CLOSE_SESSION, "CLOSESESSION")

const char *zk_request_name(int32_t op)
{
    switch (op) {
#define X(name, text) \
    case OP_##name:   \
        return text;
        REQUEST_MAP(X)
#undef X
    case OP_SYNC:
        return "SYNC";
    case OP_PING:
        return "PING";
    default:
        return "UNKNOWN";
    }
}

static const struct guest_word op_words[] = {
#define X(name, number, text) {text, number},
    ZK_OP_MAP(X)
#undef X
        {NULL, 0},
};
static const struct guest_word code_words[] = {
#define X(name, number) {#name, number},
    ZK_CODE_MAP(X)
#undef X
        {NULL, 0},
};
static const struct guest_word event_words[] = {
#define X(name, number, text) {text, number},
    ZK_EVENT_MAP(X)
#undef X
        {NULL, 0},
};
static const struct guest_word packet_words[] = {
#define X(name, number) {#name, number},
    PACKET_TYPE_MAP(X)
#undef X
        {NULL, 0},
};
static const struct guest_word vote_words[] = {
    {"looking", VOTE_LOOKING},
    {"following", VOTE_FOLLOWING},
    {"leading", VOTE_LEADING},
    {"observing", VOTE_OBSERVING},
    {NULL, 0},
};

/* ---- records ---- */

/* Offsets of fields: on the client and election ports after the length of the frame; on the quorum
 * port in the packet itself, whose data begin at byte 16. */
#define FIELD(text, place, length) {.name = (text), .at = (place), .bytes = (length)}

#define PACKET_TYPE {.name = "type", .words = packet_words, .at = 0, .bytes = 4}

static const struct guest_field xid_fields[] = {FIELD("xid", 4, 4)};
static const struct guest_field sync_fields[] = {
    {.name = "xid"}, FIELD("session", 16, 8), FIELD("cxid", 24, 4)};
static const struct guest_field connect_fields[] = {FIELD("session", 20, 8),
                                                    FIELD("timeout", 16, 4), FIELD("zxid", 8, 8)};
static const struct guest_field connected_fields[] = {FIELD("session", 12, 8),
                                                      FIELD("timeout", 8, 4)};
static const struct guest_field reply_fields[] = {
    FIELD("xid", 4, 4),
    FIELD("zxid", 8, 8),
    {.name = "err", .words = code_words, .at = 16, .bytes = 4}};
static const struct guest_field event_fields[] = {
    {.name = "type", .words = event_words, .at = 20, .bytes = 4}, FIELD("zxid", 8, 8)};
static const struct guest_field zxid_fields[] = {FIELD("zxid", 4, 8), FIELD("epoch", 4, 4),
                                                 FIELD("counter", 8, 4), PACKET_TYPE};
static const struct guest_field txn_fields[] = {
    FIELD("zxid", 4, 8),    FIELD("epoch", 4, 4),
    FIELD("counter", 8, 4), FIELD("session", 16, 8),
    FIELD("cxid", 24, 4),   {.name = "op", .words = op_words, .at = 44, .bytes = 4},
    FIELD("inner", 28, 8), /* the zxid in the header of the transaction */
    FIELD("time", 36, 8),   PACKET_TYPE,
};
static const struct guest_field request_fields[] = {
    FIELD("session", 16, 8),
    FIELD("cxid", 24, 4),
    {.name = "op", .words = op_words, .at = 28, .bytes = 4}};
static const struct guest_field session_fields[] = {FIELD("session", 16, 8),
                                                    FIELD("timeout", 24, 4)};
static const struct guest_field info_fields[] = {
    FIELD("epoch", 4, 4), {.name = "sid", .process = true, .at = 16, .bytes = 8}};
static const struct guest_field epoch_fields[] = {FIELD("epoch", 4, 4)};
static const struct guest_field ackepoch_fields[] = {FIELD("current", 16, 4), FIELD("zxid", 4, 8),
                                                     FIELD("epoch", 4, 4), FIELD("counter", 8, 4),
                                                     PACKET_TYPE};
static const struct guest_field quorum_auth_fields[] = {FIELD("status", 8, 4)};
static const struct guest_field hello_fields[] = {
    {.name = "sid", .process = true, .at = 8, .bytes = 8}};
static const struct guest_field vote_fields[] = {
    {.name = "leader", .process = true, .at = 8, .bytes = 8},
    FIELD("zxid", 16, 8),
    FIELD("epoch", 32, 8),
    FIELD("round", 24, 8),
    {.name = "state", .words = vote_words, .at = 4, .bytes = 4},
};

#define RECORD(name, fields) {name, fields, ARRAY_COUNT(fields)}

const struct guest_record zk_records[] = {
    /* client port */
    RECORD("CONNECT", connect_fields),
    RECORD("CONNECTED", connected_fields),
#define X(name, text) RECORD(text, xid_fields),
    REQUEST_MAP(X)
#undef X
        RECORD("REPLY", reply_fields),
    RECORD("EVENT", event_fields),
    {"PONG", NULL, 0},
    /* both: SYNC and PING */
    RECORD("SYNC", sync_fields),
    RECORD("PING", session_fields),
    /* quorum port */
    RECORD("REQUEST", request_fields),
    RECORD("PROPOSAL", txn_fields),
    RECORD("ACK", zxid_fields),
    RECORD("COMMIT", zxid_fields),
    RECORD("REVALIDATE", session_fields),
    RECORD("INFORM", txn_fields),
    RECORD("COMMITANDACTIVATE", zxid_fields),
    RECORD("NEWLEADER", epoch_fields),
    RECORD("FOLLOWERINFO", info_fields),
    {"UPTODATE", NULL, 0},
    RECORD("DIFF", zxid_fields),
    RECORD("TRUNC", zxid_fields),
    RECORD("SNAP", zxid_fields),
    {"SNAPSHOT", NULL, 0},
    RECORD("OBSERVERINFO", info_fields),
    RECORD("LEADERINFO", epoch_fields),
    RECORD("ACKEPOCH", ackepoch_fields),
    RECORD("INFORMANDACTIVATE", zxid_fields),
    /* election port */
    RECORD("HELLO", hello_fields),
    RECORD("NOTIFICATION", vote_fields),
    /* quorum port, between Terrarium servers */
    {"CONFIRM", NULL, 0},
    /* both ports between servers, with quorum SASL */
    RECORD("QUORUMAUTH", quorum_auth_fields),
};
/* Records with the same purpose share a colour. */
const char *const zk_record_colours[] = {
    "PROPOSAL",
    "NOTIFICATION",
    "ACK",
    "COMMIT INFORM COMMITANDACTIVATE INFORMANDACTIVATE",
    "REQUEST *", /* client requests */
    "REPLY EVENT",
    "FOLLOWERINFO OBSERVERINFO LEADERINFO ACKEPOCH DIFF TRUNC SNAP SNAPSHOT NEWLEADER UPTODATE",
    "CONNECT CONNECTED",
    "PING PONG HELLO REVALIDATE CONFIRM QUORUMAUTH",
    NULL};
static_assert(ARRAY_COUNT(zk_records) == ZK_RECORDS, "zk_tables.h knows how many");

/* ---- trace events ---- */

const struct guest_trace_event zk_trace_events[] = {
#define X(name, word, a, b, c, bytes) {TRACE_##name, word, a, b, c, bytes},
    TRACE_MAP(X)
#undef X
};
static_assert(ARRAY_COUNT(zk_trace_events) == ZK_TRACE_EVENTS, "zk_tables.h knows how many");

#define ROLE_LINES                                                                             \
    (1ull << TRACE_LOOKING | 1ull << TRACE_VOTE | 1ull << TRACE_ELECTED | 1ull << TRACE_ROLE | \
     1ull << TRACE_EPOCH_NEW | 1ull << TRACE_EPOCH_ACCEPTED | 1ull << TRACE_EPOCH_CURRENT |    \
     1ull << TRACE_SYNC_CHOICE | 1ull << TRACE_SYNC_DONE | 1ull << TRACE_ESTABLISHED |         \
     1ull << TRACE_SERVING | 1ull << TRACE_RETIRED | 1ull << TRACE_RECOVERED |                 \
     1ull << TRACE_TRUNCATED | 1ull << TRACE_READ_ONLY | 1ull << TRACE_CONFIG_SEEN |           \
     1ull << TRACE_CONFIG | 1ull << TRACE_DISK_ERROR | 1ull << TRACE_CLIENT_STATE)

const struct sim_trace_event zk_trace_words[] = {
#define X(name, word, a, b, c, bytes) \
    {TRACE_##name,                    \
     word,                            \
     a,                               \
     b,                               \
     c,                               \
     bytes,                           \
     TRACE_##name < 64 && (ROLE_LINES >> TRACE_##name % 64 & 1) != 0},
    TRACE_MAP(X)
#undef X
};
