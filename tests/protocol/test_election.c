#include "base/minmax.h"
#include "help_cluster.h"
#include "protocol/trace.h"

#include <check.h>

static struct cluster cluster;

#define SECOND UINT64_C(1000000)
#define MS     UINT64_C(1000)

/* -- order and equality of votes -- */

#define GRID 4

static struct vote grid_vote(uint32_t index)
{
    return (struct vote){
        .epoch = (int64_t)(index / (GRID * GRID)) - 1,
        .zxid = (int64_t)(index / GRID % GRID) - 1,
        .leader = (int64_t)(index % GRID) + 1,
        .round = (int64_t)(index % 3), /* must not matter */
    };
}

/* EP-12: a strict total order on (epoch, zxid, id), on every pair and triple of a grid. */
START_TEST(test_votes_are_totally_ordered)
{
    const uint32_t count = GRID * GRID * GRID;
    const struct membership *membership;

    cluster_open(&cluster, 5, 0, 1);
    membership = &cluster.membership;
    for (uint32_t i = 0; i < count; i++) {
        struct vote a = grid_vote(i);

        ck_assert(!election_is_better(membership, &a, &a));
        for (uint32_t j = 0; j < count; j++) {
            struct vote b = grid_vote(j);
            bool a_wins = election_is_better(membership, &a, &b);

            ck_assert(a_wins == (i > j)); /* the grid counts epoch, zxid, id lexicographically */
            ck_assert(i == j || a_wins != election_is_better(membership, &b, &a));
            for (uint32_t k = 0; a_wins && k < count; k++) {
                struct vote c = grid_vote(k);

                ck_assert(!election_is_better(membership, &b, &c) ||
                          election_is_better(membership, &a, &c));
            }
        }
    }
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_compared_as_signed_numbers)
{
    struct vote none = {
        .leader = VOTE_OF_OBSERVER, .zxid = VOTE_OF_OBSERVER, .epoch = VOTE_OF_OBSERVER};
    struct vote empty = {.leader = 1, .zxid = 0, .epoch = 0};
    struct vote unset = {.leader = 1, .zxid = 0, .epoch = -1};

    cluster_open(&cluster, 3, 0, 1);
    ck_assert(election_is_better(&cluster.membership, &empty, &none));
    ck_assert(!election_is_better(&cluster.membership, &none, &empty));
    ck_assert(election_is_better(&cluster.membership, &empty, &unset));
    ck_assert_str_eq(election_why_better(&empty, &unset), "larger epoch");
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_a_server_without_weight_never_wins)
{
    struct vote heavy = {.leader = 1, .zxid = 0, .epoch = 0};
    struct vote light = {.leader = 3, .zxid = 9, .epoch = 9};

    cluster_open_text(&cluster, 3,
                      "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\ngroup.1=1:2:3\nweight.3=0",
                      1);
    ck_assert(!election_is_better(&cluster.membership, &light, &heavy));
    ck_assert(election_is_better(&cluster.membership, &heavy, &light) == false);
    cluster_start(&cluster, 1, 0, 0);
    cluster_start(&cluster, 2, 0, 0);
    cluster_start(&cluster, 3, 0, 0);
    cluster_run(&cluster, 2 * SECOND);
    ck_assert(cluster.servers[1].result.leader == 2);
    ck_assert(cluster.servers[2].result.leader == 2);
    cluster_close(&cluster);
}
END_TEST

/* -- examples -- */

/* Servers 1 to 5 start one after the other. 1 and 2 are no quorum; with 3 there is one, and the
 * largest id wins. 4 and 5 come too late, and follow. */
START_TEST(test_five_servers_start_one_after_the_other)
{
    cluster_open(&cluster, 5, 0, 1);
    for (uint32_t id = 1; id <= 5; id++) {
        cluster_start(&cluster, id, 0, 0);
        cluster_run(&cluster, 2 * SECOND);
        ck_assert(id >= 3 || cluster.servers[1].looking);
        ck_assert(id < 3 || cluster_leader(&cluster) == 3);
    }
    for (uint32_t id = 1; id <= 5; id++) {
        ck_assert(cluster.servers[id].results == 1);
        ck_assert(cluster.servers[id].election.round == 1);
        ck_assert(cluster.servers[id].election.state == (id == 3 ? VOTE_LEADING : VOTE_FOLLOWING));
    }
    cluster_close(&cluster);
}
END_TEST

/* Zxids 8, 8, 8, 7, 7; leader 3 and server 5 die. Of 1, 2 and 4 those with the largest zxid win,
 * then the one with the largest id. */
START_TEST(test_zxids_8_8_8_7_7_without_3_and_5)
{
    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 1, 1, 8);
    cluster_start(&cluster, 2, 1, 8);
    cluster_start(&cluster, 4, 1, 7);
    cluster_run(&cluster, 2 * SECOND);
    ck_assert(cluster_leader(&cluster) == 2);
    ck_assert(cluster.servers[4].result.zxid == 8);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_epoch_beats_zxid_beats_id)
{
    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 3, 1);
    cluster_start(&cluster, 2, 2, 9);
    cluster_start(&cluster, 3, 2, 9);
    cluster_run(&cluster, 2 * SECOND);
    ck_assert(cluster_leader(&cluster) == 1);
    cluster_close(&cluster);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 9);
    cluster_start(&cluster, 2, 2, 8);
    cluster_start(&cluster, 3, 2, 8);
    cluster_run(&cluster, 2 * SECOND);
    ck_assert(cluster_leader(&cluster) == 1);
    cluster_close(&cluster);

    cluster_open(&cluster, 3, 0, 1);
    for (uint32_t id = 1; id <= 3; id++) {
        cluster_start(&cluster, id, 2, 9);
    }
    cluster_run(&cluster, 2 * SECOND);
    ck_assert(cluster_leader(&cluster) == 3);
    cluster_close(&cluster);
}
END_TEST

/* vectors/quorum/election-late-3-1.txt and -3-2.txt: 1 follows 2, which leads; 3 joins them,
 * although its own vote would be better. */
START_TEST(test_a_late_server_finds_the_leader)
{
    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    cluster_start(&cluster, 2, 0, 0);
    cluster_run(&cluster, SECOND);
    election_set_epoch(&cluster.servers[1].election, 1);
    election_set_epoch(&cluster.servers[2].election, 1);
    cluster_start(&cluster, 3, 0, 0);
    cluster_run(&cluster, 10 * MS); /* without waiting for better votes: the answers decide */
    ck_assert(cluster_leader(&cluster) == 2);
    ck_assert(cluster.servers[3].result.epoch == 1);
    ck_assert(cluster.servers[3].result.round == 1);
    cluster_close(&cluster);
}
END_TEST

/* ZOOKEEPER-1732, 1805: members of a running ensemble may have elected in different rounds; a
 * server that joins takes the round of the leader. */
START_TEST(test_a_late_server_joins_whatever_the_rounds)
{
    struct vote current = {.leader = 2, .zxid = 5, .round = 7, .epoch = 3};
    struct vote other = {.leader = 2, .zxid = 4, .round = 9, .epoch = 3};

    cluster_open(&cluster, 5, 0, 1);
    for (uint32_t id = 1; id <= 3; id++) {
        cluster_start(&cluster, id, 3, 4);
        election_set_state(&cluster.servers[id].election, id == 2 ? VOTE_LEADING : VOTE_FOLLOWING,
                           id == 1 ? &other : &current);
        cluster.servers[id].looking = false;
        cluster.servers[id].result = current;
    }
    cluster.mail_count = 0;
    cluster_start(&cluster, 5, 3, 9);
    cluster_run(&cluster, SECOND);
    ck_assert(cluster.servers[5].result.leader == 2);
    ck_assert(cluster.servers[5].election.state == VOTE_FOLLOWING);
    ck_assert(cluster.servers[5].election.round == 7 || cluster.servers[5].election.round == 9);
    cluster_close(&cluster);
}
END_TEST

static struct wire_vote notice_make(enum vote_state state, int64_t leader, int64_t round)
{
    return (struct wire_vote){
        .form = VOTE_FULL,
        .state = state,
        .leader = leader,
        .zxid = 5,
        .election_epoch = round,
        .peer_epoch = 2,
        .version = WIRE_VOTE_VERSION,
    };
}

/* FastLeaderElection.checkLeader: followers do not prove that a server leads, if that does not say
 * so itself. */
START_TEST(test_followers_alone_prove_no_leader)
{
    struct wire_vote following = notice_make(VOTE_FOLLOWING, 3, 9);
    struct wire_vote leading = notice_make(VOTE_LEADING, 3, 9);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 2, &following);
    cluster_give(&cluster, 1, 3, &following);
    ck_assert(cluster.servers[1].looking);
    cluster_give(&cluster, 1, 3, &leading);
    ck_assert(!cluster.servers[1].looking);
    ck_assert(cluster_has_trace(&cluster, TRACE_ELECTED, "a quorum already follows this leader"));
    cluster_close(&cluster);
}
END_TEST

/* Followers of an earlier round are no reason to lead now. */
START_TEST(test_nobody_leads_by_votes_of_an_old_round)
{
    struct wire_vote following = notice_make(VOTE_FOLLOWING, 1, 9);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 2, &following);
    cluster_give(&cluster, 1, 3, &following);
    ck_assert(cluster.servers[1].looking);
    following.election_epoch = 1; /* our own round */
    cluster_give(&cluster, 1, 2, &following);
    cluster_give(&cluster, 1, 3, &following);
    ck_assert(cluster.servers[1].election.state == VOTE_LEADING);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_observers_follow_and_never_count)
{
    cluster_open(&cluster, 5, 2, 1); /* 4 and 5 observe */
    cluster_start(&cluster, 3, 0, 0);
    cluster_start(&cluster, 4, 9, 99);
    ck_assert(cluster.servers[4].election.proposal.leader == VOTE_OF_OBSERVER);
    ck_assert(cluster.servers[4].election.proposal.zxid == VOTE_OF_OBSERVER);
    ck_assert(cluster.servers[4].election.proposal.epoch == VOTE_OF_OBSERVER);
    cluster_start(&cluster, 5, 9, 99);
    cluster_run(&cluster, 5 * SECOND);
    ck_assert(cluster.servers[3].looking); /* 3 of 5 are up, but only one voter of three */
    ck_assert(cluster.servers[4].looking);
    cluster_start(&cluster, 1, 0, 0);
    cluster_run(&cluster, 20 * SECOND);
    ck_assert(cluster_leader(&cluster) == 3);
    ck_assert(cluster.servers[4].election.state == VOTE_OBSERVING);
    ck_assert(cluster.servers[5].election.state == VOTE_OBSERVING);
    cluster_close(&cluster);
}
END_TEST

static uint32_t count_replies(int64_t from, enum vote_state state, uint64_t after_us)
{
    const struct wire_vote notice = {.form = VOTE_FULL, .state = state, .leader = 1};
    struct election *election = &cluster.servers[1].election;

    election_on_notification(election, &cluster.fx, cluster.now_us + after_us, from, &notice);
    return election->out.count;
}

START_TEST(test_a_looking_voter_ends_the_exchange_with_a_non_voter)
{
    cluster_open(&cluster, 5, 2, 1); /* 4 and 5 observe */
    cluster_start(&cluster, 3, 0, 0);
    cluster_start(&cluster, 1, 0, 0);

    ck_assert_uint_eq(count_replies(4, VOTE_OBSERVING, 0), 0);
    for (uint32_t i = 0; i < 64; i++) {
        ck_assert_uint_eq(count_replies(4, VOTE_LOOKING, 0), 1);
    }
    ck_assert_uint_eq(count_replies(4, VOTE_LOOKING, 199 * MS), 0);
    ck_assert_uint_eq(count_replies(4, VOTE_LOOKING, 200 * MS), 1);
    cluster_close(&cluster);
}
END_TEST

/* vectors/quorum/election-observer-4-1.txt: an observer is answered at once with the current vote,
 * which during a re-election is that of the old leader. */
START_TEST(test_an_observer_is_told_the_current_vote)
{
    struct wire_vote question = notice_make(VOTE_LOOKING, VOTE_OF_OBSERVER, 2);
    const struct election_out *out = &cluster.servers[1].election.out;
    struct vote old = {.leader = 2, .zxid = 0, .round = 1, .epoch = 1};

    cluster_open(&cluster, 4, 1, 1);
    cluster_start(&cluster, 1, 1, 0x100000005);
    election_set_state(&cluster.servers[1].election, VOTE_FOLLOWING, &old);
    cluster_look(&cluster, 1);
    fx_clear(&cluster.fx);
    election_on_notification(&cluster.servers[1].election, &cluster.fx, 0, 4, &question);
    ck_assert(out->count == 1);
    ck_assert(out->to[0] == 4);
    ck_assert(out->notice.state == VOTE_LOOKING);
    ck_assert(out->notice.leader == 2);
    ck_assert(out->notice.zxid == 0);
    ck_assert(out->notice.election_epoch == 2);
    ck_assert(out->notice.peer_epoch == 1);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_one_server_alone_elects_itself)
{
    cluster_open(&cluster, 1, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    ck_assert(cluster.mail_count == 0);
    cluster_run(&cluster, 199 * MS);
    ck_assert(cluster.servers[1].looking);
    cluster_run(&cluster, 2 * MS);
    ck_assert(cluster_leader(&cluster) == 1);
    ck_assert(cluster_has_trace(&cluster, TRACE_ELECTED,
                                "a quorum voted for it, and there was no other candidate"));
    cluster_close(&cluster);
}
END_TEST

/* The votes of those who still look count, too. */
START_TEST(test_who_leads_in_the_same_round_is_followed_at_once)
{
    struct wire_vote looking = notice_make(VOTE_LOOKING, 3, 1);
    struct wire_vote leading = notice_make(VOTE_LEADING, 3, 1);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 3, &looking);
    ck_assert(cluster.servers[1].looking);
    cluster_give(&cluster, 1, 3, &leading);
    ck_assert(!cluster.servers[1].looking);
    ck_assert(cluster_has_trace(&cluster, TRACE_ELECTED,
                                "a quorum has already chosen this leader in this round"));
    cluster_close(&cluster);
}
END_TEST

/* -- rounds and time -- */

START_TEST(test_old_rounds_are_answered_and_not_counted)
{
    struct wire_vote old = notice_make(VOTE_LOOKING, 3, 4);
    const struct election_out *out = &cluster.servers[1].election.out;

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster.servers[1].election.round = 5;
    fx_clear(&cluster.fx);
    election_on_notification(&cluster.servers[1].election, &cluster.fx, 0, 3, &old);
    ck_assert(out->count == 1);
    ck_assert(out->to[0] == 3);
    ck_assert(out->notice.leader == 1);
    ck_assert(out->notice.election_epoch == 5);
    ck_assert(cluster.servers[1].election.proposal.leader == 1);
    ck_assert(election_wake_us(&cluster.servers[1].election) == 200 * MS);
    cluster_close(&cluster);
}
END_TEST

/* Such a voter does not know this server as a member, and answers each message at once. If it were
 * answered each time, neither would ever stop, or get to its own next attempt. */
START_TEST(test_who_says_the_same_again_at_once_is_not_answered)
{
    struct wire_vote old = notice_make(VOTE_LOOKING, 3, 4);
    struct wire_vote worse = notice_make(VOTE_LOOKING, 1, 5);
    struct election *election = &cluster.servers[2].election;

    cluster_open(&cluster, 3, 0, 2);
    cluster_start(&cluster, 2, 2, 5);
    election->round = 5;
    fx_clear(&cluster.fx);
    election_on_notification(election, &cluster.fx, 0, 3, &old);
    ck_assert(election->out.count == 1);
    election_on_notification(election, &cluster.fx, 199 * MS, 3, &old);
    ck_assert(election->out.count == 0);
    election_on_notification(election, &cluster.fx, 200 * MS, 3, &old);
    ck_assert(election->out.count == 1);

    worse.zxid = 1;
    election_on_notification(election, &cluster.fx, 210 * MS, 1, &worse);
    election_on_notification(election, &cluster.fx, 220 * MS, 1, &worse);
    ck_assert(election->out.count == 1);
    election_on_notification(election, &cluster.fx, 230 * MS, 1, &worse);
    ck_assert(election->out.count == 0);
    ck_assert(election_wake_us(election) == 410 * MS);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_a_higher_round_is_joined_with_the_better_vote)
{
    struct wire_vote better = notice_make(VOTE_LOOKING, 3, 4);
    struct wire_vote worse = notice_make(VOTE_LOOKING, 2, 6);

    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 3, &better);
    ck_assert(cluster.servers[1].election.round == 4);
    ck_assert(cluster.servers[1].election.proposal.leader == 3);
    ck_assert(cluster_has_trace(&cluster, TRACE_VOTE, "new round, larger id"));
    worse.zxid = 1; /* worse than our own vote: the vote for 3 belongs to the old round */
    cluster_give(&cluster, 1, 2, &worse);
    ck_assert(cluster.servers[1].election.round == 6);
    ck_assert(cluster.servers[1].election.proposal.leader == 1);
    ck_assert(cluster_has_trace(&cluster, TRACE_VOTE, "new round, own vote"));
    cluster_close(&cluster);
}
END_TEST

/* Votes of the old round are forgotten: only our own vote and the new one compete. */
START_TEST(test_a_new_round_forgets_the_old_proposal)
{
    struct wire_vote old = notice_make(VOTE_LOOKING, 3, 4);
    struct wire_vote between = notice_make(VOTE_LOOKING, 2, 6);

    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 3, &old);
    cluster_give(&cluster, 1, 2, &between);
    ck_assert(cluster.servers[1].election.round == 6);
    ck_assert(cluster.servers[1].election.proposal.leader == 2);
    cluster_close(&cluster);
}
END_TEST

/* A follower's message from an old round, with another epoch than the rest, must not complete a
 * quorum. */
START_TEST(test_a_new_round_forgets_the_old_votes)
{
    struct wire_vote following = notice_make(VOTE_FOLLOWING, 3, 1);
    struct wire_vote looking = notice_make(VOTE_LOOKING, 5, 2);
    struct wire_vote leading = notice_make(VOTE_LEADING, 3, 2);

    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    following.peer_epoch = 1;
    cluster_give(&cluster, 1, 2, &following);
    cluster_give(&cluster, 1, 5, &looking);
    cluster_give(&cluster, 1, 3, &leading);
    following = notice_make(VOTE_FOLLOWING, 3, 2);
    cluster_give(&cluster, 1, 4, &following);
    ck_assert(cluster.servers[1].looking);
    cluster_give(&cluster, 1, 2, &following);
    ck_assert(!cluster.servers[1].looking);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_settles_for_200_ms_without_a_better_vote)
{
    struct wire_vote same = notice_make(VOTE_LOOKING, 2, 1);
    struct wire_vote better = notice_make(VOTE_LOOKING, 3, 1);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 2, &same);
    ck_assert(election_wake_us(&cluster.servers[1].election) == 200 * MS);
    cluster_run(&cluster, 100 * MS);
    cluster_give(&cluster, 1, 3,
                 &better); /* a better vote: the count starts again, and here gives a new quorum */
    ck_assert(cluster.servers[1].election.proposal.leader == 3);
    ck_assert(election_wake_us(&cluster.servers[1].election) == 300 * MS);
    cluster_run(&cluster, 199 * MS);
    ck_assert(cluster.servers[1].looking);
    cluster_run(&cluster, 2 * MS);
    ck_assert(!cluster.servers[1].looking);
    ck_assert(cluster.servers[1].result.leader == 3);
    ck_assert(cluster_has_trace(&cluster, TRACE_ELECTED, "larger id than server 2"));
    cluster_close(&cluster);
}
END_TEST

/* Otherwise the winner would wait for that supporter until initLimit. */
START_TEST(test_a_supporter_that_follows_another_leader_no_longer_counts)
{
    bool elsewhere = _i == 1;
    struct wire_vote support = notice_make(VOTE_LOOKING, 3, 1);
    struct wire_vote following = notice_make(VOTE_FOLLOWING, elsewhere ? 2 : 3, 1);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 3, 2, 5);
    cluster_give(&cluster, 3, 1, &support);
    ck_assert(election_is_settling(&cluster.servers[3].election));
    cluster_give(&cluster, 3, 1, &following);
    cluster_run(&cluster, SECOND);
    ck_assert(cluster.servers[3].looking == elsewhere);
    cluster_close(&cluster);
}
END_TEST

/* Apache waits for silence without a limit; here ten waits are the limit. */
START_TEST(test_a_chatterbox_cannot_postpone_for_ever)
{
    struct wire_vote same = notice_make(VOTE_LOOKING, 2, 1);
    uint64_t waited_ms = 0;

    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_give(&cluster, 1, 2, &same);
    for (; cluster.servers[1].looking && waited_ms < 10000; waited_ms += 50) {
        cluster_give(&cluster, 1, 3, &same);
        cluster_run(&cluster, 50 * MS);
    }
    ck_assert(waited_ms >= 2000);
    ck_assert(waited_ms <= 2300);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_waits_double_from_200_ms_to_2_s)
{
    uint64_t wait_ms = 200;
    uint64_t at_us = 0;

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    for (int i = 0; i < 15; i++) {
        at_us += wait_ms * MS;
        ck_assert(election_wake_us(&cluster.servers[1].election) == at_us);
        cluster_run(&cluster, at_us - cluster.now_us);
        wait_ms = MIN(2 * wait_ms, 2000);
    }
    ck_assert(wait_ms == 2000);
    ck_assert(cluster.mail_sequence == 2 * 16); /* to two others */
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_lost_messages_are_sent_again)
{
    cluster_open(&cluster, 3, 0, 1);
    cluster.lose_ppm = 1000000;
    cluster_start(&cluster, 1, 0, 0);
    cluster_start(&cluster, 2, 0, 0);
    cluster_run(&cluster, 100 * MS);
    cluster.lose_ppm = 0;
    cluster_run(&cluster, 5 * SECOND);
    ck_assert(cluster_leader(&cluster) == 2);
    cluster_close(&cluster);
}
END_TEST

/* 3 has waited for long when 1 comes, and would repeat its vote only after seconds. */
START_TEST(test_who_repeats_a_worse_vote_is_told_again)
{
    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 3, 0, 0);
    cluster_run(&cluster, 100 * SECOND);
    cluster.cut[3][1] = true; /* the last message of 3 is lost */
    cluster_start(&cluster, 1, 0, 0);
    cluster.cut[3][1] = false;
    cluster_run(&cluster, 600 * MS); /* 200 until 1 repeats it, 200 to wait for better ones */
    ck_assert(cluster_leader(&cluster) == 3);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_two_of_five_elect_nobody)
{
    cluster_open(&cluster, 5, 0, 1);
    cluster_start(&cluster, 4, 0, 0);
    cluster_start(&cluster, 5, 0, 0);
    cluster_run(&cluster, 600 * SECOND);
    ck_assert(cluster.servers[4].looking);
    ck_assert(cluster.servers[5].looking);
    cluster_close(&cluster);
}
END_TEST

/* -- untrusted input -- */

START_TEST(test_votes_for_strangers_and_empty_databases_do_not_count)
{
    struct wire_vote notice = notice_make(VOTE_LOOKING, 99, 1);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    cluster_give(&cluster, 1, 2, &notice);
    notice.election_epoch = INT64_MAX;
    cluster_give(&cluster, 1, 3, &notice);
    ck_assert(cluster.servers[1].election.round == 1);
    notice = notice_make(VOTE_LOOKING, 3, 1);
    notice.zxid = VOTE_ZXID_NONE;
    cluster_give(&cluster, 1, 3, &notice);
    ck_assert(cluster.servers[1].election.proposal.leader == 1);
    notice = notice_make(VOTE_OBSERVING, 3, 1);
    cluster_give(&cluster, 1, 3, &notice);
    cluster_give(&cluster, 1, 2, &notice);
    ck_assert(cluster.servers[1].election.proposal.leader == 1);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_the_largest_round_does_not_overflow)
{
    struct wire_vote notice = notice_make(VOTE_LOOKING, 3, INT64_MAX);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    cluster_give(&cluster, 1, 3, &notice);
    ck_assert(cluster.servers[1].election.round == INT64_MAX);
    cluster_look(&cluster, 1);
    ck_assert(cluster.servers[1].election.round == INT64_MIN);
    cluster_close(&cluster);
}
END_TEST

/* Server 1 is empty, and server 2 lags. Apache's server 3 resends the vote that it cast before it
 * had a history, and which happens to be of the present round. */
START_TEST(test_an_empty_member_does_not_trust_a_first_notification)
{
    const struct election *election = &cluster.servers[1].election;
    struct wire_vote lagging = notice_make(VOTE_LOOKING, 2, 1);
    struct wire_vote old = notice_make(VOTE_LOOKING, 3, 1);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, 0);
    election_set_empty(&cluster.servers[1].election, true, false);
    lagging.zxid = 0x100000001;
    lagging.peer_epoch = 1;
    old.zxid = 0;
    old.peer_epoch = 0;

    cluster_give(&cluster, 1, 2, &lagging);
    cluster_give(&cluster, 1, 3, &old);
    ck_assert_int_eq(election->round, 2);
    lagging.election_epoch = 2;
    cluster_give(&cluster, 1, 2, &lagging);
    cluster_give(&cluster, 1, 3, &old);
    ck_assert_int_eq(election->proposal.leader, 1);

    old.election_epoch = 2; /* server 3 really has no history */
    cluster_give(&cluster, 1, 3, &old);
    ck_assert_int_eq(election->proposal.leader, 2);
    cluster_close(&cluster);
}
END_TEST

/* A server whose data are not trusted (zxid -1) is not counted. */
START_TEST(test_an_empty_database_elects_nobody)
{
    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, VOTE_ZXID_NONE);
    cluster_start(&cluster, 2, 0, VOTE_ZXID_NONE);
    cluster_run(&cluster, 5 * SECOND);
    ck_assert(cluster.servers[1].looking);
    ck_assert(cluster.servers[2].looking);
    cluster_close(&cluster);

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 0, VOTE_ZXID_NONE);
    cluster_start(&cluster, 2, 1, 0x100000005);
    cluster_run(&cluster, 5 * SECOND);
    ck_assert(cluster.servers[2].looking); /* one vote of three */
    cluster_close(&cluster);
}
END_TEST

/* -- captured -- */

/* vectors/quorum/election-2-1.txt: the bytes that server 1 sends to server 2 in the first
 * election. */
START_TEST(test_first_election_has_the_captured_bytes)
{
    static const char text[] = "server.1=127.0.0.1:32281:32381:participant\n"
                               "server.2=127.0.0.1:32282:32382:participant\n"
                               "server.3=127.0.0.1:32283:32383:participant\n"
                               "server.4=127.0.0.1:32284:32384:observer\nversion=0";
    static const uint8_t head[] = {0, 0, 0, 0xde, 0, 0, 0, 0, /* 222 bytes, LOOKING */
                                   0, 0, 0, 0,    0, 0, 0, 1, /* leader 1 */
                                   0, 0, 0, 0,    0, 0, 0, 0, /* zxid 0 */
                                   0, 0, 0, 0,    0, 0, 0, 1, /* round 1 */
                                   0, 0, 0, 0,    0, 0, 0, 0, /* epoch 0 */
                                   0, 0, 0, 2,    0, 0, 0, 0xb2,
                                   /* version, length */};
    struct wire_vote notice = notice_make(VOTE_LOOKING, 2, 1);
    struct election *election = &cluster.servers[1].election;
    struct vote own = {.leader = 1};
    struct bytes bytes;

    cluster_open_text(&cluster, 4, text, 1);
    bytes_init(&bytes, &cluster.heap.mem);
    cluster.servers[1].up = true;
    ck_assert(election_init(election, &cluster.heap.mem, &cluster.ensemble, 1) == ERR_OK);
    election_start(election, &cluster.fx, 0, &own);
    ck_assert(election->out.count == 2); /* voters only */
    wire_vote_put(&bytes, &election->out.notice);
    ck_assert(bytes.len == 226);
    ck_assert(memcmp(bytes.at, head, sizeof(head)) == 0);
    ck_assert(memcmp(bytes.at + sizeof(head), text, sizeof(text) - 1) == 0);

    notice.zxid = 0;
    notice.peer_epoch = 0;
    election_on_notification(election, &cluster.fx, 87000, 2, &notice);
    bytes_clear(&bytes);
    wire_vote_put(&bytes, &election->out.notice);
    ck_assert(bytes.at[15] == 2); /* it has changed its vote, and tells all */
    ck_assert(election->out.count == 2);
    ck_assert(cluster_has_trace(&cluster, TRACE_VOTE, "larger id"));
    bytes_drop(&bytes);
    cluster_close(&cluster);
}
END_TEST

/* vectors/quorum/election-rejoin-3-2.txt: a leader answers a restarted server that is in an older
 * round. */
START_TEST(test_a_leader_answers_with_its_established_vote)
{
    struct wire_vote question = notice_make(VOTE_LOOKING, 2, 1);
    const struct election_out *out = &cluster.servers[3].election.out;
    struct vote current = {.leader = 3, .zxid = 0x10000001b, .round = 2, .epoch = 1};

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 3, 1, 0x10000001b);
    election_set_state(&cluster.servers[3].election, VOTE_LEADING, &current);
    election_set_epoch(&cluster.servers[3].election, 2);
    question.zxid = 0x10000001c;
    question.peer_epoch = 1;
    fx_clear(&cluster.fx);
    election_on_notification(&cluster.servers[3].election, &cluster.fx, 0, 2, &question);
    ck_assert(out->count == 1);
    ck_assert(out->notice.state == VOTE_LEADING);
    ck_assert(out->notice.leader == 3);
    ck_assert(out->notice.zxid == 0x10000001b);
    ck_assert(out->notice.election_epoch == 2);
    ck_assert(out->notice.peer_epoch == 2);
    ck_assert(election_wake_us(&cluster.servers[3].election) == WAKE_NEVER);
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_who_rests_answers_nobody_until_it_looks)
{
    struct wire_vote question = notice_make(VOTE_LOOKING, 2, 2);
    struct election *election = &cluster.servers[3].election;
    struct vote current = {.leader = 3, .zxid = 0x10000001b, .round = 2, .epoch = 1};

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 3, 1, 0x10000001b);
    election_set_state(election, VOTE_LEADING, &current);
    election_rest(election);
    fx_clear(&cluster.fx);
    election_on_notification(election, &cluster.fx, 0, 2, &question);
    ck_assert(election->out.count == 0);
    election_on_time(election, &cluster.fx, SECOND);
    ck_assert(election->out.count == 0);
    ck_assert(election_wake_us(election) == WAKE_NEVER);

    cluster_look(&cluster, 3);
    fx_clear(&cluster.fx);
    election_on_notification(election, &cluster.fx, SECOND, 2, &question);
    ck_assert(election->out.count > 0);
    ck_assert(election->out.notice.state == VOTE_LOOKING);
    cluster_close(&cluster);
}
END_TEST

/* Two followers notice the end of their leader within a millisecond. The first one sends its vote
 * once, before the other begins its election. If that vote were ignored, the election would take
 * 200 ms more, until the vote is repeated. */
START_TEST(test_votes_that_come_early_are_heard)
{
    struct wire_vote notice = notice_make(VOTE_LOOKING, 2, 3);
    struct vote current = {.leader = 3, .zxid = 5, .round = 2, .epoch = 2};
    struct election *election = &cluster.servers[1].election;
    uint64_t late_us = _i == 2 ? SECOND : MS;

    cluster_open(&cluster, 3, 0, 1);
    cluster_start(&cluster, 1, 2, 5);
    cluster_start(&cluster, 2, 2, 5);
    election_set_state(election, VOTE_FOLLOWING, &current);
    election->round = 2;
    if (_i == 1) {
        election_rest(election);
    }
    election_on_notification(election, &cluster.fx, 0, 2, &notice);
    election_start(election, &cluster.fx, late_us, &cluster.servers[1].own);
    ck_assert(election->out.notice.leader == 1);

    /* After the time of repetition a vote was sent again, or is not valid any more. */
    ck_assert(election_replay_early(election, &cluster.fx, late_us) == (_i != 2));
    ck_assert(election->out.notice.leader == (_i == 2 ? 1 : 2));
    ck_assert(election_is_settling(election) == (_i != 2));
    ck_assert(!election_replay_early(election, &cluster.fx, late_us));
    cluster_close(&cluster);
}
END_TEST

START_TEST(test_two_memberships_need_both_quorums)
{
    struct membership seen;
    struct wire_vote notice = notice_make(VOTE_LOOKING, 3, 1);
    struct config_error error;
    struct ensemble both;

    cluster_open(&cluster, 3, 0, 1);
    ck_assert(
        membership_parse(&seen, &cluster.heap.mem,
                         span_text("server.3=a:1:2\nserver.4=a:1:2\nserver.5=a:1:2\nversion=9"),
                         &error) == ERR_OK);
    cluster_start(&cluster, 1, 2, 5);
    both = (struct ensemble){.committed = &cluster.membership, .seen = &seen};
    ck_assert(election_set_ensemble(&cluster.servers[1].election, &both) == ERR_OK);
    election_start(&cluster.servers[1].election, &cluster.fx, 0, &cluster.servers[1].own);
    ck_assert(cluster.servers[1].election.out.count == 4);
    cluster.servers[1].election.out.count = 0;
    notice.election_epoch = 2;
    for (int64_t from = 2; from <= 4; from++) {
        ck_assert(cluster.servers[1].election.settle_at_us == WAKE_NEVER);
        fx_clear(&cluster.fx);
        election_on_notification(&cluster.servers[1].election, &cluster.fx, 0, from, &notice);
        election_out_clear(&cluster.servers[1].election);
    }
    ck_assert(cluster.servers[1].election.settle_at_us != WAKE_NEVER);
    ck_assert(election_set_ensemble(&cluster.servers[1].election, &cluster.ensemble) == ERR_OK);
    membership_drop(&seen);
    cluster_close(&cluster);
}
END_TEST

/* Some servers may not know yet that server 4 is a voter: with an equal history it is not
 * preferred. */
START_TEST(test_a_new_voter_wins_by_its_history_alone)
{
    struct membership seen;
    struct wire_vote notice = notice_make(VOTE_LOOKING, 4, 1);
    struct election *election = &cluster.servers[1].election;
    struct config_error error;
    struct ensemble both;

    cluster_open(&cluster, 3, 0, 1);
    ck_assert(membership_parse(&seen, &cluster.heap.mem,
                               span_text("server.1=a:1:2\nserver.4=a:1:2\nversion=9"),
                               &error) == ERR_OK);
    cluster_start(&cluster, 1, 2, 5);
    both = (struct ensemble){.committed = &cluster.membership, .seen = &seen};
    ck_assert(election_set_ensemble(election, &both) == ERR_OK);
    election_start(election, &cluster.fx, 0, &cluster.servers[1].own);
    notice.election_epoch = 2;
    notice.zxid = election->proposal.zxid;
    notice.peer_epoch = election->proposal.epoch;
    election_on_notification(election, &cluster.fx, 0, 4, &notice);
    ck_assert(election->proposal.leader == 1);
    notice.zxid += 1;
    election_on_notification(election, &cluster.fx, 0, 4, &notice);
    ck_assert(election->proposal.leader == 4);
    notice.leader = 2; /* the other way round: a smaller id, but already a voter */
    election_on_notification(election, &cluster.fx, 0, 2, &notice);
    ck_assert(election->proposal.leader == 2);
    ck_assert(election_set_ensemble(election, &cluster.ensemble) == ERR_OK);
    membership_drop(&seen);
    cluster_close(&cluster);
}
END_TEST

/* Servers 4 and 5 are joining. Server 1 is a voter that abstains, as after a loss of data. */
START_TEST(test_a_joining_voter_withdraws_only_with_another_joining_voter)
{
    struct wire_vote abstention = notice_make(VOTE_LOOKING, VOTE_OF_OBSERVER, 1);
    struct membership seen;
    struct election election;

    cluster_open(&cluster, 3, 0, 1);
    ck_assert(
        membership_parse(&seen, &cluster.heap.mem,
                         span_text("server.1=a:1:2\nserver.4=a:1:2\nserver.5=a:1:2\nversion=9"),
                         NULL) == ERR_OK);
    ck_assert(election_init(&election, &cluster.heap.mem,
                            &(struct ensemble){&cluster.membership, &seen}, 4) == ERR_OK);
    election_start(&election, &cluster.fx, 0, &(struct vote){.leader = 4, .zxid = 5, .epoch = 2});
    election_on_time(&election, &cluster.fx, SECOND); /* it offers itself in every second round */
    abstention.election_epoch = election.round;
    ck_assert(election.proposal.leader == 4);

    election_on_notification(&election, &cluster.fx, SECOND, 1, &abstention);
    ck_assert(election.proposal.leader == 4);
    election_on_notification(&election, &cluster.fx, SECOND, 5, &abstention);
    ck_assert(election.proposal.leader == VOTE_OF_OBSERVER);
    election_drop(&election);
    membership_drop(&seen);
    cluster_close(&cluster);
}
END_TEST

/* The wait for new voters belongs to a proposal. An observer has none after a new round begins with
 * a vote that cannot win. */
START_TEST(test_a_non_member_without_a_proposal_does_not_decide)
{
    struct mem_heap heap;
    struct membership old;
    struct membership new;
    struct config_error error;
    struct fx fx;
    struct election election;
    struct wire_vote vote = {.form = VOTE_FULL,
                             .state = VOTE_LOOKING,
                             .leader = 2,
                             .zxid = 5,
                             .election_epoch = 1,
                             .peer_epoch = 1,
                             .version = WIRE_VOTE_VERSION};

    mem_heap_init(&heap, UINT64_MAX);
    fx_init(&fx, &heap.mem);
    ck_assert(membership_parse(&old, &heap.mem,
                               span_text("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
                                         "group.1=1:2:3\nweight.3=0"),
                               &error) == ERR_OK);
    ck_assert(membership_parse(&new, &heap.mem,
                               span_text("server.1=a:1:2\nserver.5=e:1:2\nserver.6=f:1:2\n"
                                         "version=100000005"),
                               &error) == ERR_OK);
    ck_assert(election_init(&election, &heap.mem, &(struct ensemble){&old, &new}, 4) == ERR_OK);
    election_start(&election, &fx, 0, &(struct vote){.leader = 4, .zxid = 5, .epoch = 1});
    election_on_notification(&election, &fx, 1, 1, &vote);
    election_on_notification(&election, &fx, 2, 2, &vote);
    ck_assert(election.grace_until_us != WAKE_NEVER);

    vote.leader = 3;
    vote.election_epoch = 2;
    election_on_notification(&election, &fx, 3, 3, &vote);
    election_on_time(&election, &fx, 3 * SECOND);

    ck_assert(election.state == VOTE_LOOKING);
    election_drop(&election);
    membership_drop(&old);
    membership_drop(&new);
    fx_drop(&fx);
}
END_TEST

Suite *suite_election(void);
Suite *suite_election(void)
{
    Suite *suite = suite_create("election");
    TCase *tcase = tcase_create("election");

    tcase_add_test(tcase, test_votes_are_totally_ordered);
    tcase_add_test(tcase, test_compared_as_signed_numbers);
    tcase_add_test(tcase, test_a_server_without_weight_never_wins);
    tcase_add_test(tcase, test_five_servers_start_one_after_the_other);
    tcase_add_test(tcase, test_zxids_8_8_8_7_7_without_3_and_5);
    tcase_add_test(tcase, test_epoch_beats_zxid_beats_id);
    tcase_add_test(tcase, test_a_late_server_finds_the_leader);
    tcase_add_test(tcase, test_a_late_server_joins_whatever_the_rounds);
    tcase_add_test(tcase, test_followers_alone_prove_no_leader);
    tcase_add_test(tcase, test_nobody_leads_by_votes_of_an_old_round);
    tcase_add_test(tcase, test_observers_follow_and_never_count);
    tcase_add_test(tcase, test_a_looking_voter_ends_the_exchange_with_a_non_voter);
    tcase_add_test(tcase, test_an_observer_is_told_the_current_vote);
    tcase_add_test(tcase, test_one_server_alone_elects_itself);
    tcase_add_test(tcase, test_who_leads_in_the_same_round_is_followed_at_once);
    tcase_add_test(tcase, test_old_rounds_are_answered_and_not_counted);
    tcase_add_test(tcase, test_who_says_the_same_again_at_once_is_not_answered);
    tcase_add_test(tcase, test_a_higher_round_is_joined_with_the_better_vote);
    tcase_add_test(tcase, test_a_new_round_forgets_the_old_proposal);
    tcase_add_test(tcase, test_a_new_round_forgets_the_old_votes);
    tcase_add_test(tcase, test_settles_for_200_ms_without_a_better_vote);
    tcase_add_loop_test(tcase, test_a_supporter_that_follows_another_leader_no_longer_counts, 0, 2);
    tcase_add_test(tcase, test_a_chatterbox_cannot_postpone_for_ever);
    tcase_add_test(tcase, test_waits_double_from_200_ms_to_2_s);
    tcase_add_test(tcase, test_lost_messages_are_sent_again);
    tcase_add_test(tcase, test_who_repeats_a_worse_vote_is_told_again);
    tcase_add_test(tcase, test_two_of_five_elect_nobody);
    tcase_add_test(tcase, test_votes_for_strangers_and_empty_databases_do_not_count);
    tcase_add_test(tcase, test_the_largest_round_does_not_overflow);
    tcase_add_test(tcase, test_an_empty_database_elects_nobody);
    tcase_add_test(tcase, test_an_empty_member_does_not_trust_a_first_notification);
    tcase_add_test(tcase, test_first_election_has_the_captured_bytes);
    tcase_add_test(tcase, test_a_leader_answers_with_its_established_vote);
    tcase_add_test(tcase, test_who_rests_answers_nobody_until_it_looks);
    tcase_add_loop_test(tcase, test_votes_that_come_early_are_heard, 0, 3);
    tcase_add_test(tcase, test_two_memberships_need_both_quorums);
    tcase_add_test(tcase, test_a_new_voter_wins_by_its_history_alone);
    tcase_add_test(tcase, test_a_joining_voter_withdraws_only_with_another_joining_voter);
    tcase_add_test(tcase, test_a_non_member_without_a_proposal_does_not_decide);
    suite_add_tcase(suite, tcase);
    return suite;
}
