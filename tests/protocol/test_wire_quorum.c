#include "protocol/help_vectors.h"
#include "protocol/wire/wire_client.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/txn.h"

#include <check.h>
#include <stdlib.h>

static struct mem_heap heap;
static size_t packet_len; /* of the whole one, while its beginnings are tried */

static void setup(void)
{
    mem_heap_init(&heap, UINT64_MAX);
}

/* Decode the transaction at `data`, and encode it at the end of `out`. */
static void copy_txn(struct bytes *out, struct span data)
{
    struct txn txn;

    ck_assert_int_eq(txn_decode(data, &txn), ERR_OK);
    txn_encode(out, &txn);
}

static void copy_request(struct bytes *out, const struct wire_packet *packet)
{
    struct wire_forward forward;
    struct wire_request request;
    struct bytes record;

    ck_assert_int_eq(wire_forward_decode(packet->data, &forward), ERR_OK);
    ck_assert_int_eq(wire_request_decode(forward.type, forward.record, &request), ERR_OK);
    bytes_init(&record, &heap.mem);
    wire_request_encode(&record, &request);
    forward.record = bytes_span(&record);
    wire_forward_put(out, &forward, &packet->authinfo);
    bytes_drop(&record);
}

static void copy_ping(struct bytes *out, const struct wire_packet *packet)
{
    struct span rest = packet->data;
    struct wire_touch touch;
    size_t mark;

    if (wire_is_null(packet->data)) {
        wire_packet_put(out, PACKET_PING, packet->zxid, wire_null());
        return;
    }
    ck_assert_int_eq(wire_touches_check(packet->data), ERR_OK);
    mark = wire_packet_begin(out, PACKET_PING, packet->zxid);
    while (wire_touch_next(&rest, &touch)) {
        wire_touch_encode(out, &touch);
    }
    wire_packet_end(out, mark);
}

static void copy_revalidate(struct bytes *out, const struct wire_packet *packet)
{
    struct wire_revalidate revalidate;

    if (packet->data.len == 12) {
        ck_assert_int_eq(wire_revalidate_decode(packet->data, &revalidate), ERR_OK);
        wire_revalidate_put(out, &revalidate);
    } else {
        ck_assert_int_eq(wire_revalidated_decode(packet->data, &revalidate), ERR_OK);
        wire_revalidated_put(out, &revalidate);
    }
}

static void copy_activate(struct bytes *out, const struct wire_packet *packet)
{
    struct span txn;
    struct bytes inner;
    int64_t leader;

    bytes_init(&inner, &heap.mem);
    ck_assert_int_eq(wire_activate_decode(packet->data, &leader, &txn), ERR_OK);
    if (packet->type == PACKET_INFORMANDACTIVATE) {
        copy_txn(&inner, txn);
    } else {
        ck_assert_uint_eq(txn.len, 0);
    }
    wire_activate_put(out, (enum packet_type)packet->type, packet->zxid, leader,
                      bytes_span(&inner));
    bytes_drop(&inner);
}

static void copy_learner(struct bytes *out, const struct wire_packet *packet)
{
    struct wire_learner learner;

    ck_assert_int_eq(wire_learner_decode(packet->data, &learner), ERR_OK);
    ck_assert_int_eq(learner.form, LEARNER_FULL);
    ck_assert_int_eq(learner.protocol_version, WIRE_LEARNER_VERSION);
    wire_learner_put(out, (enum packet_type)packet->type, packet->zxid, &learner);
}

static void copy_int(struct bytes *out, const struct wire_packet *packet)
{
    int32_t value;

    ck_assert_int_eq(wire_int_decode(packet->data, &value), ERR_OK);
    wire_int_put(out, (enum packet_type)packet->type, packet->zxid, value);
}

static void copy_proposal(struct bytes *out, const struct wire_packet *packet)
{
    size_t mark = wire_packet_begin(out, (enum packet_type)packet->type, packet->zxid);

    copy_txn(out, packet->data);
    wire_packet_end(out, mark);
}

/* Decode the data, too. */
static void copy_data(struct bytes *out, const struct wire_packet *packet)
{
    switch ((enum packet_type)packet->type) {
    case PACKET_REQUEST:
        copy_request(out, packet);
        return;
    case PACKET_PROPOSAL:
    case PACKET_INFORM:
        copy_proposal(out, packet);
        return;
    case PACKET_PING:
    case PACKET_CONFIRM:
        copy_ping(out, packet);
        return;
    case PACKET_REVALIDATE:
        copy_revalidate(out, packet);
        return;
    case PACKET_COMMITANDACTIVATE:
    case PACKET_INFORMANDACTIVATE:
        copy_activate(out, packet);
        return;
    case PACKET_FOLLOWERINFO:
    case PACKET_OBSERVERINFO:
        copy_learner(out, packet);
        return;
    case PACKET_LEADERINFO:
    case PACKET_ACKEPOCH:
        copy_int(out, packet);
        return;
    case PACKET_NEWLEADER:
        wire_packet_put(out, PACKET_NEWLEADER, packet->zxid, packet->data);
        return;
    case PACKET_ACK:
    case PACKET_COMMIT:
    case PACKET_SYNC:
    case PACKET_UPTODATE:
    case PACKET_DIFF:
    case PACKET_TRUNC:
    case PACKET_SNAP:
        ck_assert(wire_is_null(packet->data));
        wire_packet_put(out, (enum packet_type)packet->type, packet->zxid, wire_null());
        return;
    }
    ck_abort_msg("type %d", packet->type);
}

static enum err copy_packet(struct bytes *out, int32_t type, struct span bytes)
{
    struct wire_packet packet;
    size_t used = 0;
    enum err err = wire_packet_next(bytes, READER_MAX_DEFAULT, &packet, &used);

    (void)type;
    if (err == ERR_OK) {
        ck_assert_uint_eq(used, bytes.len);
        copy_data(out, &packet);
    } else {
        ck_assert_int_eq(err, ERR_SHORT);
        ck_assert_uint_gt(used, bytes.len);
        ck_assert_uint_le(used, packet_len);
    }
    return err;
}

static void check_packet(const struct vectors *vectors)
{
    struct span all = bytes_span(&vectors->bytes);
    struct wire_packet packet;
    struct bytes out;

    packet_len = all.len;
    ck_assert_uint_eq(vectors_round_trip(vectors, copy_packet, 0, all), 0);
    ck_assert_int_eq(wire_packet_next(all, READER_MAX_DEFAULT, &packet, &packet_len), ERR_OK);
    ck_assert_ptr_nonnull(strstr(vectors->comment, wire_packet_name(packet.type)));
    bytes_init(&out, &heap.mem);
    wire_packet_encode(&out, &packet);
    vectors_expect(vectors, bytes_span(&out), all);
    bytes_drop(&out);
}

static const char *const quorum_files[] = {
    "quorum/first-epoch-follower.txt", "quorum/follower-join-diff.txt",
    "quorum/follower-join-snap.txt",   "quorum/follower-join-trunc.txt",
    "quorum/observer-join-snap.txt",   "quorum/reconfig-server1.txt",
    "quorum/reconfig-server4.txt",
};

/* Every captured packet is decoded with its data, and encoded to the same bytes. */
START_TEST(test_vectors_round_trip)
{
    struct vectors vectors;
    uint32_t packets = 0;

    vectors_open(&vectors, &heap.mem, quorum_files[_i]);
    while (vectors_next(&vectors)) {
        if (strstr(vectors.comment, "(raw") == NULL) {
            check_packet(&vectors);
            packets++;
        }
    }
    vectors_close(&vectors);
    ck_assert_uint_ge(packets, 10);
}
END_TEST

/* Packets follow each other without frames: one call, one packet. */
START_TEST(test_packets_in_a_stream)
{
    struct bytes out;
    struct wire_packet packet;
    struct span rest;
    size_t used;

    bytes_init(&out, &heap.mem);
    wire_packet_put(&out, PACKET_PROPOSAL, 7, span_text("abc"));
    wire_packet_put(&out, PACKET_COMMIT, 7, wire_null());

    rest = bytes_span(&out);
    ck_assert_int_eq(wire_packet_next(rest, 3, &packet, &used), ERR_OK);
    ck_assert_int_eq(packet.type, PACKET_PROPOSAL);
    ck_assert(span_is(packet.data, "abc"));
    rest = span_make(rest.at + used, rest.len - used);
    ck_assert_int_eq(wire_packet_next(rest, 3, &packet, &used), ERR_OK);
    ck_assert_int_eq(packet.type, PACKET_COMMIT);
    ck_assert_int_eq(packet.zxid, 7);
    ck_assert_uint_eq(used, rest.len);
    bytes_drop(&out);
}
END_TEST

START_TEST(test_packet_limits)
{
    struct bytes out;
    struct wire_packet packet;
    size_t used;

    bytes_init(&out, &heap.mem);
    wire_packet_put(&out, PACKET_PROPOSAL, 7, span_text("abcd"));
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 3, &packet, &used), ERR_LONG);
    bytes_patch_u32(&out, 12, 0x80000000);
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 3, &packet, &used), ERR_FORMAT);
    bytes_patch_u32(&out, 12, 4);
    bytes_patch_u32(&out, 20, 0xfffffffe);
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 4, &packet, &used), ERR_FORMAT);
    bytes_patch_u32(&out, 20, WIRE_AUTHINFO_MAX + 1);
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 4, &packet, &used), ERR_LONG);
    bytes_patch_u32(&out, 20, 1); /* one Id, whose scheme is too long */
    bytes_u32(&out, WIRE_ID_MAX + 1);
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 4, &packet, &used), ERR_LONG);
    bytes_drop(&out);
}
END_TEST

START_TEST(test_learner_forms)
{
    static const size_t lengths[] = {0, 8, 12, 20};
    uint8_t data[24] = {0, 0, 0, 0, 0, 0, 0, 5, 0, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2};
    struct wire_learner learner;

    for (int form = LEARNER_NULL; form <= LEARNER_FULL; form++) {
        struct span span = form == LEARNER_NULL ? wire_null() : span_make(data, lengths[form]);
        struct wire_packet packet;
        struct bytes out;
        size_t used;

        ck_assert_int_eq(wire_learner_decode(span, &learner), ERR_OK);
        ck_assert_int_eq(learner.form, form);
        ck_assert_int_eq(learner.sid, form >= LEARNER_SID ? 5 : 0);
        ck_assert_int_eq(learner.protocol_version, form >= LEARNER_VERSION ? 0x10000 : 1);
        ck_assert_int_eq(learner.config_version, form == LEARNER_FULL ? 0x100000002 : 0);
        bytes_init(&out, &heap.mem);
        wire_learner_put(&out, PACKET_FOLLOWERINFO, 0, &learner);
        ck_assert_int_eq(wire_packet_next(bytes_span(&out), 99, &packet, &used), ERR_OK);
        ck_assert(span_equal(packet.data, span));
        ck_assert_int_eq(wire_is_null(packet.data), form == LEARNER_NULL);
        bytes_drop(&out);
    }
    ck_assert_int_eq(wire_learner_decode(span_make(data, 0), &learner), ERR_FORMAT);
    ck_assert_int_eq(wire_learner_decode(span_make(data, 7), &learner), ERR_FORMAT);
    ck_assert_int_eq(wire_learner_decode(span_make(data, 9), &learner), ERR_FORMAT);
    ck_assert_int_eq(wire_learner_decode(span_make(data, 19), &learner), ERR_FORMAT);
    ck_assert_int_eq(wire_learner_decode(span_make(data, 21), &learner), ERR_OK);
}
END_TEST

START_TEST(test_the_limit_of_silence_follows_its_magic_number)
{
    uint8_t data[28] = {[7] = 5, [9] = 1, [20] = 'T', 'R', 'R', '1', 0, 0, 0x27, 0x10};
    struct wire_learner learner;
    struct wire_packet packet;
    struct bytes out;
    size_t used;

    ck_assert_int_eq(wire_learner_decode(span_make(data, 28), &learner), ERR_OK);
    ck_assert(learner.extended);
    ck_assert_int_eq(learner.silence_ms, 10000);
    bytes_init(&out, &heap.mem);
    wire_learner_put(&out, PACKET_FOLLOWERINFO, 0, &learner);
    ck_assert_int_eq(wire_packet_next(bytes_span(&out), 99, &packet, &used), ERR_OK);
    ck_assert(span_equal(packet.data, span_make(data, 28)));
    bytes_drop(&out);

    ck_assert_int_eq(wire_learner_decode(span_make(data, 27), &learner), ERR_OK);
    ck_assert(!learner.extended);
    data[23] = '2'; /* some other extension */
    ck_assert_int_eq(wire_learner_decode(span_make(data, 28), &learner), ERR_OK);
    ck_assert(!learner.extended);
    ck_assert_int_eq(learner.silence_ms, 0);
}
END_TEST

START_TEST(test_short_data_is_refused)
{
    uint8_t data[16] = {0};
    struct wire_forward forward;
    struct wire_revalidate revalidate;
    struct span txn;
    int64_t number;
    int32_t value;

    ck_assert_int_eq(wire_forward_decode(span_make(data, 15), &forward), ERR_SHORT);
    ck_assert_int_eq(wire_forward_decode(span_make(data, 16), &forward), ERR_OK);
    ck_assert_uint_eq(forward.record.len, 0);
    ck_assert_int_eq(wire_touches_check(span_make(data, 13)), ERR_FORMAT);
    ck_assert_int_eq(wire_revalidate_decode(span_make(data, 11), &revalidate), ERR_SHORT);
    ck_assert_int_eq(wire_revalidated_decode(span_make(data, 8), &revalidate), ERR_SHORT);
    ck_assert_int_eq(wire_int_decode(span_make(data, 3), &value), ERR_SHORT);
    ck_assert_int_eq(wire_activate_decode(span_make(data, 7), &number, &txn), ERR_SHORT);
}
END_TEST

/* A connection with SASL begins with a magic number; the first byte is enough to decide. */
START_TEST(test_auth_peek)
{
    static const uint8_t magic[8] = {0x5f, 0x24, 0x35, 0x01, 0x35, 0x01, 0xed, 0xcc};

    for (size_t len = 0; len <= sizeof magic; len++) {
        struct span part = vectors_part(span_make(magic, sizeof magic), len);

        ck_assert_int_eq(wire_auth_peek(part), len < sizeof magic ? ERR_SHORT : ERR_OK);
        vectors_part_drop(part);
    }
    ck_assert_int_eq(wire_auth_peek(span_make("\0\0\0\v", 1)), ERR_MAGIC);
}
END_TEST

Suite *suite_wire_quorum(void)
{
    Suite *suite = suite_create("wire_quorum");
    TCase *tcase = tcase_create("all");
    int files = (int)(sizeof quorum_files / sizeof quorum_files[0]);

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, test_vectors_round_trip, 0, files);
    tcase_add_test(tcase, test_packets_in_a_stream);
    tcase_add_test(tcase, test_packet_limits);
    tcase_add_test(tcase, test_learner_forms);
    tcase_add_test(tcase, test_the_limit_of_silence_follows_its_magic_number);
    tcase_add_test(tcase, test_short_data_is_refused);
    tcase_add_test(tcase, test_auth_peek);
    suite_add_tcase(suite, tcase);
    return suite;
}
