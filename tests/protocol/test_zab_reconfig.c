/* Reconfiguration on the quorum port, packet by packet: the quorums that it needs, the packets
 * sent, and which server leads afterwards. */
#include "protocol/help_zab.h"

#include "tree/path.h"
#include "tree/txn.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

static struct zab_bench bench;

#define C1          (CONN_ACCEPTED + 0)
#define C2          (CONN_ACCEPTED + 1)
#define C3          (CONN_ACCEPTED + 2)
#define C4          (CONN_ACCEPTED + 3)
#define SERVER(n)   "server." #n "=s" #n ":2888:3888:participant\n"
#define OBSERVER(n) "server." #n "=s" #n ":2888:3888:observer\n"
#define FIRST       SERVER(1) SERVER(2) SERVER(3)

/* The bytes of a reconfig transaction to `lines`. */
static struct bytes change_bytes(const char *lines, int64_t zxid)
{
    char text[600];
    struct txn txn;
    struct bytes bytes;

    memset(&txn, 0, sizeof txn);
    snprintf(text, sizeof text, "%sversion=%llx", lines, (unsigned long long)zxid);
    txn.header = (struct txn_header){.client_id = 1, .zxid = zxid, .time = 1, .type = OP_RECONFIG};
    txn.set.path = span_text(PATH_CONFIG);
    txn.set.data.span = span_text(text);
    txn.set.version = -1;
    bytes_init(&bytes, &bench.heap.mem);
    txn_encode(&bytes, &txn);
    return bytes;
}

/* ---- the leader ---- */

static void propose(struct span txn)
{
    history_begin_step(&bench.history);
    ck_assert_int_eq(zab_leader_propose(&bench.leader, &bench.fx, txn), ERR_OK);
    store_flush(bench.store, &bench.fx);
    bench_take(&bench);
}

static int64_t propose_change(const char *lines)
{
    int64_t zxid = zab_leader_next_zxid(&bench.leader);
    struct bytes bytes = change_bytes(lines, zxid);

    propose(bytes_span(&bytes));
    bytes_drop(&bytes);
    return zxid;
}

static int64_t propose_create(void)
{
    int64_t zxid = zab_leader_next_zxid(&bench.leader);

    propose(bench_txn(&bench, zxid));
    return zxid;
}

static bool say_info(uint32_t conn, enum packet_type type, int64_t sid, uint64_t config_version)
{
    struct wire_learner learner = {.form = LEARNER_FULL,
                                   .sid = sid,
                                   .protocol_version = WIRE_LEARNER_VERSION,
                                   .config_version = (int64_t)config_version};
    struct bytes out;
    bool open;

    bytes_init(&out, &bench.heap.mem);
    wire_learner_put(&out, type, zxid_make(bench.leader.epoch - 1, 0), &learner);
    bench_accept(&bench, conn);
    open = bench_say(&bench, conn, &out, NULL);
    bytes_drop(&out);
    return open;
}

static void forget_sent(uint32_t conn)
{
    bytes_clear(&bench.sent[conn % BENCH_CONNS]);
}

/* Server 3 leads 1 and 2, with `txns` in its history; members may change. */
static void lead(void)
{
    bench_open(&bench, 3, 3, 2);
    bench.config.reconfig_enabled = true;
    bench_establish(&bench);
    forget_sent(C1);
    forget_sent(C2);
}

/* A learner that joins the established leader. */
static void join(uint32_t conn, enum packet_type type, int64_t sid)
{
    ck_assert(say_info(conn, type, sid, members_version(&bench.members)));
    ck_assert(bench_say_ackepoch(&bench, conn, history_last_zxid(&bench.history),
                                 (int32_t)bench.leader.epoch - 1));
    ck_assert(bench_say_packet(&bench, conn, PACKET_ACK, zxid_make(bench.leader.epoch, 0)));
    forget_sent(conn);
}

/* The next packet on `conn` must activate the change. */
static void expect_activate(uint32_t conn, enum packet_type type, int64_t zxid, int64_t leader)
{
    struct wire_packet packet;
    struct span txn;
    int64_t sid;

    ck_assert(bench_hear(&bench, conn, &packet));
    ck_assert_msg(packet.type == (int32_t)type && packet.zxid == zxid, "sent %s",
                  wire_packet_name(packet.type));
    ck_assert_int_eq(wire_activate_decode(packet.data, &sid, &txn), ERR_OK);
    ck_assert_int_eq(sid, leader);
    ck_assert(type == PACKET_COMMITANDACTIVATE ? txn.len == 0 : txn.len > 0);
}

static void expect_silence(uint32_t conn)
{
    struct wire_packet packet;

    ck_assert(!bench_hear(&bench, conn, &packet));
}

START_TEST(test_newleader_gives_the_first_configuration_a_version)
{
    struct wire_packet packet;

    bench_open(&bench, 3, 3, 0);
    bench.config.reconfig_enabled = true;
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    bench_accept(&bench, C1);
    bench_say_info(&bench, C1, 1, 0);
    bench_say_ackepoch(&bench, C1, 0, 0);
    bench_hear(&bench, C1, &packet);
    bench_hear(&bench, C1, &packet);
    ck_assert(bench_hear(&bench, C1, &packet));

    ck_assert_int_eq(packet.type, PACKET_NEWLEADER);
    ck_assert(span_is(packet.data, FIRST "version=100000000"));
    ck_assert_uint_eq(members_version(&bench.members), 0);
    bench_say_packet(&bench, C1, PACKET_ACK, zxid_make(1, 0));
    ck_assert_int_eq(bench.leader.phase, LEADER_BROADCAST);
    ck_assert_uint_eq(members_version(&bench.members), 0x100000000);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_change_needs_quorums_of_both)
{
    int64_t zxid;
    int64_t next;

    lead();
    join(C3, PACKET_FOLLOWERINFO, 4);
    join(C4, PACKET_FOLLOWERINFO, 5);
    zxid = propose_change(SERVER(3) SERVER(4) SERVER(5));
    next = propose_create();
    bench_sync(&bench);
    bench_sync(&bench); /* the second one was written after the first */
    bench_say_packet(&bench, C1, PACKET_ACK, next);
    ck_assert_int_eq(bench.leader.committed, zxid_make(2, 0)); /* 1 and 3 of the old one */
    bench_say_packet(&bench, C3, PACKET_ACK, zxid);            /* 3 and 4 of the new one */

    ck_assert_int_eq(bench.leader.committed, zxid);
    bench_expect(&bench, C1, PACKET_PROPOSAL, zxid);
    bench_expect(&bench, C1, PACKET_PROPOSAL, next);
    expect_activate(C1, PACKET_COMMITANDACTIVATE, zxid, 3);
    expect_silence(C1);
    bench_say_packet(&bench, C2, PACKET_ACK, next); /* 2 does not count any more */
    ck_assert_int_eq(bench.leader.committed, zxid);
    bench_say_packet(&bench, C4, PACKET_ACK, next);
    ck_assert_int_eq(bench.leader.committed, next);
    bench_close(&bench);
}
END_TEST

/* A transaction after the change, which lacked only the old quorum, is committed with the change,
 * without another ACK. */
START_TEST(test_what_follows_a_change_is_tried_again)
{
    int64_t next;

    lead();
    join(C3, PACKET_FOLLOWERINFO, 4);
    propose_change(SERVER(3) SERVER(4));
    next = propose_create();
    bench_sync(&bench);
    bench_sync(&bench); /* the second one was written after the first */
    bench_say_packet(&bench, C3, PACKET_ACK, next);
    bench_say_packet(&bench, C1, PACKET_ACK, next - 1);

    ck_assert_int_eq(bench.leader.committed, next);
    bench_close(&bench);
}
END_TEST

START_TEST(test_observers_are_informed_and_activate)
{
    int64_t zxid;

    lead();
    join(C3, PACKET_OBSERVERINFO, 9);
    zxid = propose_change(FIRST OBSERVER(9));
    bench_sync(&bench);
    bench_say_packet(&bench, C1, PACKET_ACK, zxid);

    expect_activate(C3, PACKET_INFORMANDACTIVATE, zxid, 3);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_leader_that_is_removed_hands_over)
{
    int64_t zxid;
    int64_t next;

    lead();
    bench_accept(&bench, C3);
    zxid = propose_change(SERVER(1) SERVER(2));
    next = propose_create();
    bench_sync(&bench);
    bench_sync(&bench); /* the second one was written after the first */
    bench_say_packet(&bench, C2, PACKET_ACK, next);
    bench_say_packet(&bench, C1, PACKET_ACK, zxid);

    ck_assert(bench.leader.handing_over);
    ck_assert_int_eq(bench.leader.designated, 2); /* it has more than server 1 */
    ck_assert(bench.closed[C3 % BENCH_CONNS]);    /* who comes now finds the next leader */
    bench_expect(&bench, C1, PACKET_PROPOSAL, zxid);
    bench_expect(&bench, C1, PACKET_PROPOSAL, next);
    expect_activate(C1, PACKET_COMMITANDACTIVATE, zxid, 2);
    bench_say_packet(&bench, C1, PACKET_ACK, next);
    ck_assert_int_eq(bench.leader.committed, zxid); /* the next leader decides about it */
    ck_assert_int_eq(bench.leader.phase, LEADER_BROADCAST);
    zab_leader_on_closed(&bench.leader, C2, bench.now_us);
    ck_assert_int_eq(bench.leader.phase, LEADER_RETIRED);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_leader_that_moved_leads_no_more)
{
    int64_t zxid;

    lead();
    zxid = propose_change(SERVER(1) SERVER(2) "server.3=s3:2999:3888:participant\n");
    bench_sync(&bench);
    bench_say_packet(&bench, C1, PACKET_ACK, zxid);
    ck_assert_int_eq(bench.leader.designated, 1);
    bench.now_us += 1000000;
    zab_leader_on_time(&bench.leader, &bench.fx, bench.now_us); /* no followers: a tick is enough */
    ck_assert_int_eq(bench.leader.phase, LEADER_RETIRED);
    bench_close(&bench);
}
END_TEST

START_TEST(test_who_does_not_know_the_members_is_not_told_of_a_change)
{
    struct wire_packet packet;

    lead();
    propose_change(SERVER(1) SERVER(2) SERVER(3) SERVER(4));
    ck_assert(!say_info(C3, PACKET_FOLLOWERINFO, 4, 0));
    ck_assert(say_info(C4, PACKET_FOLLOWERINFO, 5, members_version(&bench.members)));
    ck_assert(bench_say_ackepoch(&bench, C4, zxid_make(1, 2), 1));
    while (bench_hear(&bench, C4, &packet) && packet.type != PACKET_NEWLEADER) {
    }
    ck_assert_int_eq(packet.type, PACKET_NEWLEADER);
    ck_assert(span_is(packet.data, FIRST "version=200000000")); /* what is committed */
    bench_close(&bench);
}
END_TEST

/* It was let in before the change was proposed. */
START_TEST(test_a_change_meanwhile_sends_away_who_does_not_know_the_members)
{
    lead();
    ck_assert(say_info(C3, PACKET_FOLLOWERINFO, 4, 0));
    propose_change(SERVER(1) SERVER(2) SERVER(3) SERVER(4));
    ck_assert(!bench_say_ackepoch(&bench, C3, zxid_make(1, 2), 1));
    ck_assert_int_eq(bench.refused, REASON_LEARNER_CONFIG_STALE);
    bench_close(&bench);
}
END_TEST

START_TEST(test_synchronised_followers_may_be_a_quorum)
{
    struct membership next;

    lead();
    ck_assert_int_eq(membership_parse(&next, &bench.heap.mem,
                                      span_text(SERVER(3) SERVER(4) SERVER(5) "version=9"), NULL),
                     ERR_OK);
    ck_assert(!zab_leader_is_synced(&bench.leader, &next));
    join(C3, PACKET_OBSERVERINFO, 4);
    ck_assert(!zab_leader_is_synced(&bench.leader, &next)); /* it must follow first */
    join(C4, PACKET_FOLLOWERINFO, 5);
    ck_assert(zab_leader_is_synced(&bench.leader, &next));
    membership_drop(&next);
    bench_close(&bench);
}
END_TEST

/* A leader that finds a change in its history needs quorums of both memberships for everything;
 * then the change is done. */
START_TEST(test_a_leader_finishes_what_it_finds)
{
    bench_open(&bench, 3, 3, 2);
    bench.config.reconfig_enabled = true;
    ck_assert_int_eq(
        members_commit(&bench.members, &bench.fx, span_text(FIRST "version=100000000"), 3), ERR_OK);
    ck_assert_int_eq(members_see(&bench.members, &bench.fx,
                                 span_text(SERVER(3) SERVER(4) SERVER(5) "version=100000002")),
                     ERR_OK);
    bench_take(&bench);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    bench_take(&bench);
    ck_assert(say_info(C1, PACKET_FOLLOWERINFO, 1, 0x100000000));
    ck_assert_int_eq(bench.leader.phase, LEADER_DISCOVERY);
    ck_assert(say_info(C2, PACKET_OBSERVERINFO, 4, 0x100000000)); /* it does not know yet */
    ck_assert_int_eq(bench.leader.phase, LEADER_EPOCH_ACK);
    ck_assert(bench_say_ackepoch(&bench, C1, zxid_make(1, 2), 1));
    ck_assert_int_eq(bench.leader.phase, LEADER_EPOCH_ACK);
    ck_assert(bench_say_ackepoch(&bench, C2, zxid_make(1, 2), 1));
    ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);
    bench_say_packet(&bench, C1, PACKET_ACK, zxid_make(2, 0));
    ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);
    bench_say_packet(&bench, C2, PACKET_ACK, zxid_make(2, 0));

    ck_assert_int_eq(bench.leader.phase, LEADER_BROADCAST);
    ck_assert_uint_eq(members_version(&bench.members), 0x100000002);
    ck_assert(!bench.leader.handing_over);
    bench_close(&bench);
}
END_TEST

/* A new voter may have more transactions than the leader: harmless as long as those without them
 * are in every quorum. */
START_TEST(test_a_new_voter_may_be_ahead_unless_a_quorum_is)
{
    for (int both = 0; both < 2; both++) {
        bench_open(&bench, 3, 3, 2);
        bench.config.reconfig_enabled = true;
        ck_assert_int_eq(members_see(&bench.members, &bench.fx,
                                     span_text(SERVER(3) SERVER(4) SERVER(5) "version=100000002")),
                         ERR_OK);
        bench_take(&bench);
        zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
        bench_take(&bench);
        ck_assert(say_info(C1, PACKET_FOLLOWERINFO, 1, 0));
        ck_assert(say_info(C2, PACKET_FOLLOWERINFO, 4, 0));
        ck_assert(say_info(C3, PACKET_FOLLOWERINFO, 5, 0));
        ck_assert(bench_say_ackepoch(&bench, C1, zxid_make(1, 2), 1));
        ck_assert(bench_say_ackepoch(&bench, C2, zxid_make(1, 7), 1));
        if (both == 1) {
            ck_assert(bench_say_ackepoch(&bench, C3, zxid_make(1, 6), 1));
            ck_assert_int_eq(bench.leader.phase, LEADER_EPOCH_ACK);
        } else {
            ck_assert_int_eq(bench.leader.phase, LEADER_EPOCH_ACK); /* 5 may have more, too */
            ck_assert(bench_say_ackepoch(&bench, C3, zxid_make(1, 2), 1));
            ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);
        }
        bench_close(&bench);
    }
}
END_TEST

/* ---- the learner ---- */

static uint32_t leader_conn(void)
{
    return bench.dialed;
}

static void hear_change(enum packet_type type, const char *lines, int64_t zxid)
{
    struct bytes txn = change_bytes(lines, zxid);
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, type, zxid, bytes_span(&txn));
    bench_say(&bench, leader_conn(), &out, NULL);
    bytes_drop(&out);
    bytes_drop(&txn);
}

static void hear_activate(int64_t zxid, int64_t leads)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_activate_put(&out, PACKET_COMMITANDACTIVATE, zxid, leads, span_make("", 0));
    bench_say(&bench, leader_conn(), &out, NULL);
    bytes_drop(&out);
}

static void hear_newleader(const char *text)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, PACKET_NEWLEADER, zxid_make(2, 0), span_text(text));
    bench_say(&bench, leader_conn(), &out, NULL);
    bytes_drop(&out);
    bench_sync(&bench);
}

/* The server registers with `leader`, which sends it DIFF. */
static void register_with(int64_t leader, bool observer)
{
    struct bytes out;

    zab_learner_start(&bench.learner, &bench.fx, bench.now_us, leader, observer);
    bench_take(&bench);
    zab_learner_on_opened(&bench.learner, &bench.fx, bench.now_us);
    bench_take(&bench);
    bytes_init(&out, &bench.heap.mem);
    wire_int_put(&out, PACKET_LEADERINFO, zxid_make(2, 0), WIRE_LEARNER_VERSION);
    bench_say(&bench, leader_conn(), &out, NULL);
    bytes_drop(&out);
    bench_say_packet(&bench, leader_conn(), PACKET_DIFF, zxid_make(1, 2));
}

/* Server 1 registers with server 3. */
static void follow(bool observer)
{
    bench_open(&bench, 1, 3, 2);
    bench.config.reconfig_enabled = true;
    register_with(3, observer);
}

static void follow_until_active(void)
{
    follow(false);
    hear_newleader(FIRST "version=200000000");
    ck_assert_uint_eq(members_version(&bench.members), 0);
    bench_say_packet(&bench, leader_conn(), PACKET_UPTODATE, -1);
    ck_assert_int_eq(bench.learner.phase, LEARNER_ACTIVE);
    ck_assert_uint_eq(members_version(&bench.members), 0x200000000);
}

START_TEST(test_uptodate_commits_what_newleader_said)
{
    follow_until_active();
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_follower_stays_with_its_leader)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, FIRST SERVER(4), zxid_make(2, 1));
    ck_assert_uint_eq(bench.members.ensemble.seen->version, 0x200000001);
    bench_sync(&bench);
    hear_activate(zxid_make(2, 1), 3);

    ck_assert_int_eq(bench.learner.phase, LEARNER_ACTIVE);
    ck_assert_uint_eq(members_version(&bench.members), 0x200000001);
    ck_assert_int_eq(history_commit_zxid(&bench.history), zxid_make(2, 1));
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_follower_goes_to_the_next_leader)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, SERVER(1) SERVER(2), zxid_make(2, 1));
    hear_activate(zxid_make(2, 1), 2);

    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert(bench.learner.reassigned);
    ck_assert_int_eq(bench.learner.next_leader, 2);
    ck_assert_int_eq(bench.learner.left_why, REASON_RECONFIG_NEW_LEADER);
    ck_assert_int_eq(history_commit_zxid(&bench.history), zxid_make(2, 1));
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_follower_becomes_an_observer)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, OBSERVER(1) SERVER(2) SERVER(3), zxid_make(2, 1));
    hear_activate(zxid_make(2, 1), 3);

    ck_assert(bench.learner.reassigned);
    ck_assert_int_eq(bench.learner.next_leader, 3);
    ck_assert_int_eq(bench.learner.left_why, REASON_RECONFIG_NEW_ROLE);
    ck_assert(members_is_observer(&bench.members));
    bench_close(&bench);
}
END_TEST

/* It is in no server line any more: it stays a follower, without a vote. */
START_TEST(test_a_removed_follower_stays)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, SERVER(2) SERVER(3), zxid_make(2, 1));
    hear_activate(zxid_make(2, 1), 3);
    ck_assert_int_eq(bench.learner.phase, LEARNER_ACTIVE);
    bench_close(&bench);
}
END_TEST

START_TEST(test_only_a_configuration_is_activated)
{
    struct bytes out;

    follow_until_active();
    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, PACKET_PROPOSAL, zxid_make(2, 1), bench_txn(&bench, zxid_make(2, 1)));
    bench_say(&bench, leader_conn(), &out, NULL);
    bytes_drop(&out);
    hear_activate(zxid_make(2, 1), 3);

    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert_int_eq(bench.learner.left_why, REASON_ACTIVATE_NOT_RECONFIG);
    bench_close(&bench);
}
END_TEST

START_TEST(test_only_the_oldest_proposal_is_activated)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, FIRST SERVER(4), zxid_make(2, 1));
    hear_activate(zxid_make(2, 2), 3);

    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert_int_eq(bench.learner.left_why, REASON_COMMIT_OUT_OF_ORDER);
    bench_close(&bench);
}
END_TEST

START_TEST(test_no_leader_brings_back_an_older_configuration)
{
    follow(false);
    ck_assert_int_eq(members_commit(&bench.members, &bench.fx,
                                    span_text(FIRST SERVER(4) "version=300000000"), 3),
                     ERR_OK);
    hear_newleader(FIRST "version=200000000");

    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert_int_eq(bench.learner.left_why, REASON_LEADER_CONFIG_OLDER);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_malformed_configuration_is_never_logged)
{
    follow_until_active();
    hear_change(PACKET_PROPOSAL, "server.1=nonsense\n", zxid_make(2, 1));
    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert_int_eq(history_last_zxid(&bench.history), zxid_make(1, 2));
    bench_close(&bench);
}
END_TEST

/* NEWLEADER's members are older than a logged change, so only their commit parses them. */
START_TEST(test_no_change_is_logged_after_members_that_cannot_be_committed)
{
    follow(false);
    hear_change(PACKET_PROPOSAL, FIRST SERVER(4), zxid_make(1, 3));
    hear_newleader("server.1=nonsense\nversion=100000002");
    ck_assert_int_ne(bench.learner.phase, LEARNER_LEFT);

    hear_change(PACKET_PROPOSAL, FIRST, zxid_make(2, 1));

    ck_assert_int_eq(bench.learner.left_why, REASON_LEADER_CONFIG_MALFORMED);
    ck_assert_int_eq(history_last_zxid(&bench.history), zxid_make(1, 3));
    bench_close(&bench);
}
END_TEST

/* Apache's leader puts the last proposed members into NEWLEADER, even if they are still in
 * flight. */
START_TEST(test_what_is_in_flight_is_not_committed_by_uptodate)
{
    follow(false);
    hear_change(PACKET_PROPOSAL, FIRST SERVER(4), zxid_make(2, 1));
    hear_newleader(FIRST SERVER(4) "version=200000001");
    bench_say_packet(&bench, leader_conn(), PACKET_UPTODATE, -1);

    ck_assert_int_eq(bench.learner.phase, LEARNER_ACTIVE);
    ck_assert_uint_eq(members_version(&bench.members), 0);
    hear_activate(zxid_make(2, 1), 3);
    ck_assert_uint_eq(members_version(&bench.members), 0x200000001);
    bench_close(&bench);
}
END_TEST

/* Only a membership that UPTODATE commits can end the role. */
START_TEST(test_a_leader_that_only_a_pending_change_names_is_kept)
{
    const char *pending = FIRST SERVER(4) "version=100000003";

    bench_open(&bench, 1, 3, 2);
    bench.config.reconfig_enabled = true;
    ck_assert_int_eq(members_see(&bench.members, &bench.fx, span_text(pending)), ERR_OK);
    register_with(4, false);
    hear_change(PACKET_PROPOSAL, FIRST SERVER(4), zxid_make(1, 3));
    hear_newleader(pending);
    bench_say_packet(&bench, leader_conn(), PACKET_UPTODATE, -1);

    ck_assert_uint_eq(members_version(&bench.members), 0);
    ck_assert_int_eq(bench.learner.phase, LEARNER_ACTIVE);
    bench_close(&bench);
}
END_TEST

/* With the new members the leader may not lead any more, and it does not say who will. */
START_TEST(test_uptodate_may_end_the_role)
{
    follow(false);
    hear_newleader(SERVER(1) SERVER(2) "version=100000002");
    bench_say_packet(&bench, leader_conn(), PACKET_UPTODATE, -1);

    ck_assert_int_eq(bench.learner.phase, LEARNER_LEFT);
    ck_assert(!bench.learner.reassigned);
    ck_assert_uint_eq(members_version(&bench.members), 0x100000002);
    bench_close(&bench);
}
END_TEST

Suite *suite_zab_reconfig(void)
{
    Suite *suite = suite_create("zab_reconfig");
    TCase *leader = tcase_create("leader");
    TCase *learner = tcase_create("learner");

    tcase_add_test(leader, test_newleader_gives_the_first_configuration_a_version);
    tcase_add_test(leader, test_a_change_needs_quorums_of_both);
    tcase_add_test(leader, test_what_follows_a_change_is_tried_again);
    tcase_add_test(leader, test_observers_are_informed_and_activate);
    tcase_add_test(leader, test_a_leader_that_is_removed_hands_over);
    tcase_add_test(leader, test_a_leader_that_moved_leads_no_more);
    tcase_add_test(leader, test_who_does_not_know_the_members_is_not_told_of_a_change);
    tcase_add_test(leader, test_a_change_meanwhile_sends_away_who_does_not_know_the_members);
    tcase_add_test(leader, test_synchronised_followers_may_be_a_quorum);
    tcase_add_test(leader, test_a_leader_finishes_what_it_finds);
    tcase_add_test(leader, test_a_new_voter_may_be_ahead_unless_a_quorum_is);
    tcase_add_test(learner, test_uptodate_commits_what_newleader_said);
    tcase_add_test(learner, test_a_follower_stays_with_its_leader);
    tcase_add_test(learner, test_a_follower_goes_to_the_next_leader);
    tcase_add_test(learner, test_a_follower_becomes_an_observer);
    tcase_add_test(learner, test_a_removed_follower_stays);
    tcase_add_test(learner, test_only_a_configuration_is_activated);
    tcase_add_test(learner, test_only_the_oldest_proposal_is_activated);
    tcase_add_test(learner, test_no_leader_brings_back_an_older_configuration);
    tcase_add_test(learner, test_a_malformed_configuration_is_never_logged);
    tcase_add_test(learner, test_no_change_is_logged_after_members_that_cannot_be_committed);
    tcase_add_test(learner, test_what_is_in_flight_is_not_committed_by_uptodate);
    tcase_add_test(learner, test_a_leader_that_only_a_pending_change_names_is_kept);
    tcase_add_test(learner, test_uptodate_may_end_the_role);
    suite_add_tcase(suite, leader);
    suite_add_tcase(suite, learner);
    return suite;
}
