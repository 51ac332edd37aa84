/* Tests each reason for which a leader rejects a learner's packets, or a learner its leader's.
 * Each case has exactly one defect. */
#include "protocol/help_zab.h"
#include "protocol/wire/wire_jute.h"
#include "tree/image.h"

#include <check.h>
#include <string.h>

#define C1 (CONN_ACCEPTED + 0)
#define C2 (CONN_ACCEPTED + 1)

static struct zab_bench bench;

/* ---- the leader ---- */

static const struct {
    enum packet_type type;
    int64_t zxid;
    struct wire_learner learner;
    enum reason why;
} openings[] = {
    {PACKET_ACK,
     0x100000000,
     {LEARNER_FULL, 1, WIRE_LEARNER_VERSION, 0, false, 0},
     REASON_EXPECTED_LEARNER_INFO},
    {PACKET_FOLLOWERINFO,
     0x100000000,
     {LEARNER_NULL, 0, 0, 0, false, 0},
     REASON_LEARNER_PROTOCOL_OLD},
    {PACKET_FOLLOWERINFO,
     0x100000000,
     {LEARNER_FULL, 1, WIRE_LEARNER_VERSION - 1, 0, false, 0},
     REASON_LEARNER_PROTOCOL_OLD},
    {PACKET_FOLLOWERINFO,
     0x100000000,
     {LEARNER_FULL, 1, WIRE_LEARNER_VERSION, 1, false, 0},
     REASON_LEARNER_CONFIG_NEWER},
    {PACKET_FOLLOWERINFO,
     0x100000000,
     {LEARNER_FULL, 3, WIRE_LEARNER_VERSION, 0, false, 0},
     REASON_LEARNER_INFO_INVALID},
    {PACKET_FOLLOWERINFO,
     -0x100000000,
     {LEARNER_FULL, 1, WIRE_LEARNER_VERSION, 0, false, 0},
     REASON_LEARNER_INFO_INVALID},
    {PACKET_FOLLOWERINFO,
     INT64_MAX,
     {LEARNER_FULL, 1, WIRE_LEARNER_VERSION, 0, false, 0},
     REASON_LEARNER_EPOCH_IMPLAUSIBLE},
};

START_TEST(test_a_wrong_opening_is_refused)
{
    struct bytes out;

    bench_open(&bench, 3, 3, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    bench_accept(&bench, C1);
    bytes_init(&out, &bench.heap.mem);
    wire_learner_put(&out, openings[_i].type, openings[_i].zxid, &openings[_i].learner);

    ck_assert(!bench_say(&bench, C1, &out, NULL));
    ck_assert_int_eq(bench.refused, openings[_i].why);
    bytes_drop(&out);
    bench_close(&bench);
}
END_TEST

/* Each packet of the leader is answered by one of another type, then by a right one that cannot be
 * read. */
START_TEST(test_a_wrong_answer_is_refused)
{
    struct bytes out;

    bench_open(&bench, 3, 3, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    for (uint32_t conn = C1; conn <= C2; conn++) {
        bench_accept(&bench, conn);
        ck_assert(bench_say_info(&bench, conn, conn - C1 + 1, 1));
    }
    bytes_init(&out, &bench.heap.mem);
    wire_int_put(&out, PACKET_ACK, zxid_make(1, 2), 1);
    ck_assert(!bench_say(&bench, C1, &out, NULL));
    ck_assert_int_eq(bench.refused, REASON_EXPECTED_ACKEPOCH);
    ck_assert(!bench_say_packet(&bench, C2, PACKET_ACKEPOCH, zxid_make(1, 2)));
    ck_assert_int_eq(bench.leader.phase, LEADER_EPOCH_ACK);
    bytes_drop(&out);
    bench_close(&bench);
}
END_TEST

/* Two of five are no quorum, so the leader has not sent LEADERINFO yet. */
START_TEST(test_a_packet_before_the_leaders_answer_is_refused)
{
    bench_open(&bench, 3, 5, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    bench_accept(&bench, C1);
    ck_assert(bench_say_info(&bench, C1, 1, 1));

    ck_assert(!bench_say_ackepoch(&bench, C1, zxid_make(1, 2), 1));
    ck_assert_int_eq(bench.refused, REASON_LEARNER_PACKET_EARLY);
    bench_close(&bench);
}
END_TEST

START_TEST(test_only_the_ack_of_newleader_establishes)
{
    bench_open(&bench, 3, 3, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    for (uint32_t conn = C1; conn <= C2; conn++) {
        bench_accept(&bench, conn);
        ck_assert(bench_say_info(&bench, conn, conn - C1 + 1, 1));
    }
    ck_assert(bench_say_ackepoch(&bench, C1, zxid_make(1, 2), 1));
    ck_assert(bench_say_ackepoch(&bench, C2, zxid_make(1, 2), 1));
    ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);

    ck_assert(!bench_say_packet(&bench, C1, PACKET_PING, zxid_make(2, 0)));
    ck_assert(!bench_say_packet(&bench, C2, PACKET_ACK, zxid_make(1, 0)));
    ck_assert_int_eq(bench.refused, REASON_EXPECTED_NEWLEADER_ACK);
    ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);
    bench_close(&bench);
}
END_TEST

START_TEST(test_malformed_traffic_is_refused)
{
    struct bytes out;

    bench_open(&bench, 3, 3, 2);
    bench_establish(&bench);
    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, PACKET_PING, 0, span_text("no session"));
    ck_assert(!bench_say(&bench, C1, &out, NULL));
    ck_assert_int_eq(bench.refused, REASON_PING_MALFORMED);
    bytes_clear(&out);
    wire_packet_put(&out, PACKET_REVALIDATE, 0, span_text("no session"));
    ck_assert(!bench_say(&bench, C2, &out, NULL));
    ck_assert_int_eq(bench.refused, REASON_REVALIDATE_MALFORMED);
    bytes_drop(&out);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_leader_needs_a_place_and_an_epoch)
{
    bench_open(&bench, 3, 3, 2);
    bench.leader.deps.sid = 4;
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    ck_assert_int_eq(bench.leader.phase, LEADER_RETIRED);
    ck_assert_int_eq(bench.leader.retired_why, REASON_NOT_A_MEMBER);
    bench.leader.deps.sid = 3;
    store_set_accepted_epoch(bench.store, &bench.fx, EPOCH_MAX);
    zab_leader_stop(&bench.leader, &bench.fx);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    ck_assert_int_eq(bench.leader.phase, LEADER_RETIRED);
    ck_assert_int_eq(bench.leader.retired_why, REASON_EPOCH_EXHAUSTED);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_leader_needs_its_port)
{
    bench_open(&bench, 3, 3, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    zab_leader_on_listening(&bench.leader, ERR_OK);
    ck_assert_int_eq(bench.leader.phase, LEADER_DISCOVERY);
    zab_leader_on_listening(&bench.leader, ERR_REFUSED);
    ck_assert_int_eq(bench.leader.phase, LEADER_RETIRED);
    bench_close(&bench);
}
END_TEST

START_TEST(test_syncs_wait_for_a_leader_and_are_bounded)
{
    uint32_t count = 0;

    bench_open(&bench, 3, 3, 2);
    ck_assert_int_eq(zab_leader_sync(&bench.leader, &bench.fx, 0, 0), ERR_BUSY);
    bench_establish(&bench);
    while (count < 1u << 20 &&
           zab_leader_sync(&bench.leader, &bench.fx, CONN_ACCEPTED, 2) == ERR_OK) {
        count++;
    }
    ck_assert_uint_lt(count, 1u << 20);
    bench_take(&bench);
    bench_close(&bench);
}
END_TEST

/* Followers are always admitted; of observers only so many are synchronised at a time. */
START_TEST(test_observers_wait_for_their_synchronisation)
{
    struct wire_learner observer = {LEARNER_FULL, 9, WIRE_LEARNER_VERSION, 0, false, 0};
    struct bytes out;

    bench_open(&bench, 3, 3, 2);
    bench_establish(&bench);
    bench.config.diff_syncs_max = 0;
    bench_accept(&bench, C2 + 1);
    bytes_init(&out, &bench.heap.mem);
    wire_learner_put(&out, PACKET_OBSERVERINFO, zxid_make(1, 0), &observer);
    ck_assert(bench_say(&bench, C2 + 1, &out, NULL));
    bytes_drop(&out);
    ck_assert(!bench_say_ackepoch(&bench, C2 + 1, zxid_make(1, 1), 1));
    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_DIFFS);
    bench_close(&bench);
}
END_TEST

START_TEST(test_trees_for_followers_are_bounded)
{
    struct image_options options = {.form = IMAGE_STREAM};
    struct image_writer *writers[IMAGE_WALKS];

    bench_open(&bench, 3, 3, 2);
    bench_establish(&bench);
    bench.config.force_snapshot_sync = true;
    for (uint32_t i = 0; i < IMAGE_WALKS; i++) {
        ck_assert_int_eq(image_writer_make(bench.tree, &options, &writers[i]), ERR_OK);
    }
    bench_accept(&bench, C2 + 1);
    ck_assert(bench_say_info(&bench, C2 + 1, 1, 1));
    ck_assert(!bench_say_ackepoch(&bench, C2 + 1, zxid_make(1, 1), 1));
    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_SNAPS);
    for (uint32_t i = 0; i < IMAGE_WALKS; i++) {
        image_writer_drop(writers[i]);
    }
    bench_close(&bench);
}
END_TEST

/* ---- the learner ---- */

static void hear(enum packet_type type, int64_t zxid, struct span data)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, type, zxid, data);
    bench_say(&bench, bench.dialed, &out, NULL);
    bytes_drop(&out);
}

static void hear_int(enum packet_type type, int64_t zxid)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_int_put(&out, type, zxid, WIRE_LEARNER_VERSION);
    bench_say(&bench, bench.dialed, &out, NULL);
    bytes_drop(&out);
}

static void open_learner(void)
{
    bench_open(&bench, 1, 3, 2);
    zab_learner_start(&bench.learner, &bench.fx, bench.now_us, 3, false);
    bench_take(&bench);
    zab_learner_on_opened(&bench.learner, &bench.fx, bench.now_us);
    bench_take(&bench);
    ck_assert_int_eq(bench.learner.phase, LEARNER_REGISTER);
}

static void expect_left(enum reason why)
{
    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert_int_eq(bench.learner.left_why, why);
    bench_close(&bench);
}

START_TEST(test_a_wrong_leaderinfo_is_refused)
{
    open_learner();
    hear_int(PACKET_ACKEPOCH, zxid_make(2, 0));
    expect_left(REASON_EXPECTED_LEADERINFO);
    open_learner();
    hear_int(PACKET_LEADERINFO, -1);
    expect_left(REASON_EXPECTED_LEADERINFO);
    open_learner();
    hear_int(PACKET_LEADERINFO, INT64_MAX);
    expect_left(REASON_LEADER_EPOCH_IMPLAUSIBLE);
}
END_TEST

static const struct {
    enum packet_type type;
    int64_t zxid;
    enum reason why;
} beginnings[] = {
    {PACKET_TRUNC, -1, REASON_TRUNC_OUT_OF_RANGE},
    {PACKET_TRUNC, 0x100000003, REASON_TRUNC_OUT_OF_RANGE},
    {PACKET_SNAP, -1, REASON_SNAP_BAD_ZXID},
    {PACKET_SNAP, 0x300000000, REASON_SNAP_BAD_ZXID},
    {PACKET_PROPOSAL, 0x100000003, REASON_EXPECTED_SYNC},
};

START_TEST(test_a_wrong_beginning_is_refused)
{
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(beginnings[_i].type, beginnings[_i].zxid, wire_null());
    expect_left(beginnings[_i].why);
}
END_TEST

START_TEST(test_newleader_and_uptodate_come_in_turn)
{
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    hear(PACKET_NEWLEADER, zxid_make(3, 0), wire_null());
    expect_left(REASON_NEWLEADER_UNEXPECTED);
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    hear(PACKET_UPTODATE, -1, wire_null());
    expect_left(REASON_UPTODATE_UNEXPECTED);
}
END_TEST

START_TEST(test_malformed_traffic_of_a_leader_is_refused)
{
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    hear(PACKET_COMMITANDACTIVATE, zxid_make(1, 3), span_text("who"));
    expect_left(REASON_ACTIVATE_MALFORMED);
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    hear(PACKET_REVALIDATE, 0, span_text("who"));
    expect_left(REASON_LEADER_REVALIDATE_MALFORMED);
}
END_TEST

static const enum packet_type misplaced[] = {PACKET_ACK, PACKET_LEADERINFO, PACKET_DIFF,
                                             PACKET_SNAP};

START_TEST(test_a_misplaced_packet_of_a_leader_is_refused)
{
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    hear(misplaced[_i], zxid_make(1, 2), wire_null());
    expect_left(REASON_LEADER_PACKET_UNEXPECTED);
}
END_TEST

/* Neither another transaction than its packet names, nor one of an epoch after the leader's. */
START_TEST(test_a_proposal_is_of_its_leader)
{
    const int64_t zxids[][2] = {{zxid_make(1, 3), zxid_make(1, 4)},
                                {zxid_make(3, 1), zxid_make(3, 1)}};

    for (int i = 0; i < 2; i++) {
        open_learner();
        hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
        hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
        hear(PACKET_PROPOSAL, zxids[i][0], bench_txn(&bench, zxids[i][1]));
        ck_assert_int_eq(history_last_zxid(&bench.history), zxid_make(1, 2));
        expect_left(REASON_PROPOSAL_MALFORMED);
    }
}
END_TEST

static void hear_snapshot(const char *signature)
{
    struct image_options options = {.form = IMAGE_STREAM};
    struct image_writer *writer;
    struct bytes tree;
    struct bytes out;
    bool done = false;

    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    bytes_init(&tree, &bench.heap.mem);
    bytes_init(&out, &bench.heap.mem);
    ck_assert_int_eq(image_writer_make(bench.tree, &options, &writer), ERR_OK);
    ck_assert_int_eq(image_write(writer, &tree, 1u << 20, &done), ERR_OK);
    ck_assert(done);
    image_writer_drop(writer);
    wire_packet_put(&out, PACKET_SNAP, zxid_make(1, 2), wire_null());
    bytes_raw(&out, tree.at, tree.len);
    bytes_ustring(&out, span_text(signature));
    bench_say(&bench, bench.dialed, &out, NULL);
    bytes_drop(&tree);
    bytes_drop(&out);
}

/* The tree as a leader sends it, with another word behind it. */
START_TEST(test_a_tree_without_its_mark_is_refused)
{
    hear_snapshot("BenWasNotHere");
    expect_left(REASON_SNAP_BAD_SIGNATURE);
}
END_TEST

/* Apache's leader queues transactions before it takes the snapshot. */
START_TEST(test_transactions_that_the_snapshot_has_are_not_refused)
{
    hear_snapshot("BenWasHere");
    for (int i = 0; i < 20 && bench.learner.phase == LEARNER_INSTALL; i++) {
        bench_sync(&bench);
    }
    for (uint32_t counter = 1; counter <= 2; counter++) {
        hear(PACKET_PROPOSAL, zxid_make(1, counter), wire_null());
        hear(PACKET_COMMIT, zxid_make(1, counter), wire_null());
    }
    ck_assert_int_eq(bench.learner.phase, LEARNER_SYNC);
    hear(PACKET_PROPOSAL, zxid_make(1, 3), wire_null());
    expect_left(REASON_PROPOSAL_MALFORMED);
}
END_TEST

START_TEST(test_a_malformed_tree_is_refused)
{
    open_learner();
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_SNAP, zxid_make(1, 2), wire_null());
    hear((enum packet_type) - 1, 0, wire_null()); /* so many sessions */
    expect_left(REASON_SNAP_MALFORMED);
}
END_TEST

START_TEST(test_a_malformed_packet_is_refused)
{
    static const uint8_t type_zxid_and_length[] = "\0\0\0\1\0\0\0\0\0\0\0\0\x7f\xff\xff\xff";
    struct bytes out;

    open_learner();
    bytes_init(&out, &bench.heap.mem);
    bytes_raw(&out, type_zxid_and_length, sizeof type_zxid_and_length - 1);
    bench_say(&bench, bench.dialed, &out, NULL);
    bytes_drop(&out);
    expect_left(REASON_LEADER_PACKET_MALFORMED);
}
END_TEST

START_TEST(test_a_leader_that_is_no_member_is_not_dialed)
{
    bench_open(&bench, 1, 3, 2);
    zab_learner_start(&bench.learner, &bench.fx, bench.now_us, 4, false);
    expect_left(REASON_LEADER_NOT_A_MEMBER);
}
END_TEST

/* Only the tree helps a server whose log could not be cut. */
START_TEST(test_who_needs_the_tree_takes_nothing_else)
{
    open_learner();
    bench.learner.wants_all = true;
    hear_int(PACKET_LEADERINFO, zxid_make(2, 0));
    hear(PACKET_DIFF, zxid_make(1, 2), wire_null());
    expect_left(REASON_EXPECTED_SNAP);
}
END_TEST

Suite *suite_zab_refuse(void)
{
    Suite *suite = suite_create("zab_refuse");
    TCase *tcase = tcase_create("refuse");

    tcase_add_loop_test(tcase, test_a_wrong_opening_is_refused, 0,
                        sizeof openings / sizeof openings[0]);
    tcase_add_test(tcase, test_a_wrong_answer_is_refused);
    tcase_add_test(tcase, test_a_packet_before_the_leaders_answer_is_refused);
    tcase_add_test(tcase, test_only_the_ack_of_newleader_establishes);
    tcase_add_test(tcase, test_malformed_traffic_is_refused);
    tcase_add_test(tcase, test_a_wrong_leaderinfo_is_refused);
    tcase_add_loop_test(tcase, test_a_wrong_beginning_is_refused, 0,
                        sizeof beginnings / sizeof beginnings[0]);
    tcase_add_test(tcase, test_newleader_and_uptodate_come_in_turn);
    tcase_add_test(tcase, test_malformed_traffic_of_a_leader_is_refused);
    tcase_add_loop_test(tcase, test_a_misplaced_packet_of_a_leader_is_refused, 0,
                        sizeof misplaced / sizeof misplaced[0]);
    tcase_add_test(tcase, test_a_proposal_is_of_its_leader);
    tcase_add_test(tcase, test_a_tree_without_its_mark_is_refused);
    tcase_add_test(tcase, test_transactions_that_the_snapshot_has_are_not_refused);
    tcase_add_test(tcase, test_a_leader_needs_a_place_and_an_epoch);
    tcase_add_test(tcase, test_a_leader_needs_its_port);
    tcase_add_test(tcase, test_syncs_wait_for_a_leader_and_are_bounded);
    tcase_add_test(tcase, test_observers_wait_for_their_synchronisation);
    tcase_add_test(tcase, test_trees_for_followers_are_bounded);
    tcase_add_test(tcase, test_a_malformed_tree_is_refused);
    tcase_add_test(tcase, test_a_malformed_packet_is_refused);
    tcase_add_test(tcase, test_a_leader_that_is_no_member_is_not_dialed);
    tcase_add_test(tcase, test_who_needs_the_tree_takes_nothing_else);
    suite_add_tcase(suite, tcase);
    return suite;
}
