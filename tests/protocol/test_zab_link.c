/* A leader with a slow link to one follower: the order of packets, and the deadlines. */
#include "protocol/help_zab.h"
#include "protocol/zab/zab_peer.h"

#include <check.h>

#define SLOW (CONN_ACCEPTED + 0)
#define FAST (CONN_ACCEPTED + 1)

static struct zab_bench bench;

static uint64_t tick_us(void)
{
    return config_us(bench.config.tick_ms);
}

static void report(uint32_t conn, uint64_t queued, bool progressed)
{
    struct input in = {
        .kind = IN_DRAINED,
        .mono_us = bench.now_us,
        .drained = {
            .conn = conn, .queued = queued, .blocked = queued > 0, .progressed = progressed}};

    zab_leader_on_drained(&bench.leader, &bench.fx, &in);
    bench_take(&bench);
}

static void pass_half_tick(void)
{
    bench.now_us += tick_us() / 2;
    zab_leader_on_time(&bench.leader, &bench.fx, bench.now_us);
    bench_take(&bench);
}

static bool is_connected(uint32_t conn)
{
    return !bench.closed[conn % BENCH_CONNS];
}

/* The proposal 1:1 and its commit are held for the slow follower. */
static void open_lagging(void)
{
    bench_open(&bench, 3, 3, 0);
    bench_establish(&bench);
    bench_say_packet(&bench, SLOW, PACKET_ACK, zxid_make(1, 0));
    report(SLOW, 1000000, false);
    ck_assert_int_eq(
        zab_leader_propose(&bench.leader, &bench.fx, bench_txn(&bench, zxid_make(1, 1))), ERR_OK);
    bench_say_packet(&bench, FAST, PACKET_ACK, zxid_make(1, 1));
    bench_sync(&bench);
    ck_assert_int_eq(bench.leader.committed, zxid_make(1, 1));
}

static void expect_held_packets(void)
{
    bench_expect(&bench, SLOW, PACKET_PROPOSAL, zxid_make(1, 1));
    bench_expect(&bench, SLOW, PACKET_COMMIT, zxid_make(1, 1));
}

static void answer_ping(uint32_t conn)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, PACKET_PING, 0, span_make("", 0));
    bench_say(&bench, conn, &out, NULL);
    bytes_drop(&out);
}

START_TEST(test_refusals_confirmations_and_pings_go_ahead)
{
    open_lagging();

    zab_leader_refuse_sessions(&bench.leader, &bench.fx, SLOW, span_make("", 0));
    zab_leader_confirm(&bench.leader, &bench.fx, SLOW);
    zab_leader_release_confirms(&bench.leader, &bench.fx);
    pass_half_tick();
    report(SLOW, 0, true);

    bench_expect(&bench, SLOW, PACKET_CONFIRM, WIRE_CONFIRM_REFUSALS);
    bench_expect(&bench, SLOW, PACKET_CONFIRM, -1);
    bench_expect(&bench, SLOW, PACKET_PING, zxid_make(1, 1));
    expect_held_packets();
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_leader_that_stops_sends_what_it_holds)
{
    open_lagging();

    zab_leader_stop(&bench.leader, &bench.fx);
    bench_take(&bench);

    expect_held_packets();
    bench_close(&bench);
}
END_TEST

/* End the leader's step. Returns the bytes that it appends to lag files. */
static uint64_t end_step(void)
{
    uint64_t appended = 0;

    zab_leader_end_step(&bench.leader, &bench.fx, bench.now_us);
    for (uint32_t i = 0; i < bench.fx.count; i++) {
        appended += bench.fx.list[i].kind == FX_APPEND ? bench.fx.list[i].bytes.len : 0;
    }
    bench_take(&bench);
    return appended;
}

/* Like open_lagging, and 1:2 goes to a lag file. Returns the size of that file. */
static uint64_t open_spilling(struct zab_spills *spills)
{
    open_lagging();
    zab_spills_init(spills, &bench.heap.mem, UINT64_C(1) << 56);
    bench.leader.deps.spills = spills;
    bench.config.lag_memory_bytes = 1;
    end_step();
    ck_assert_int_eq(
        zab_leader_propose(&bench.leader, &bench.fx, bench_txn(&bench, zxid_make(1, 2))), ERR_OK);
    bench_say_packet(&bench, FAST, PACKET_ACK, zxid_make(1, 2));
    bench_sync(&bench);
    return end_step();
}

static void close_spilling(struct zab_spills *spills)
{
    zab_leader_stop(&bench.leader, &bench.fx);
    zab_spills_sweep(spills, &bench.fx, bench.now_us);
    ck_assert(zab_spills_on_input(
        spills, &bench.fx, &(struct input){.kind = IN_DONE, .done.tag = spills->remove_tag}));
    bench_close(&bench);
}

START_TEST(test_the_size_of_lag_files_is_reported)
{
    struct zab_spills spills;
    struct zab_peer_view view;
    const struct zab_peer *peer = NULL;
    uint64_t appended = open_spilling(&spills);

    ck_assert_uint_gt(appended, 0);
    for (int i = 0; i < 2; i++) {
        peer = zab_leader_next_learner(&bench.leader, peer);
        zab_leader_view_peer(&bench.leader, peer, &view);
        ck_assert_uint_eq(view.file_bytes, view.sid == 1 ? appended : 0);
    }
    close_spilling(&spills);
}
END_TEST

/* It can answer no ping, so only packets that leave its lag file show that it is alive. */
START_TEST(test_a_stalled_learner_behind_a_fence_is_dropped)
{
    struct zab_spills spills;

    ck_assert_uint_gt(open_spilling(&spills), 0);
    zab_link_fence(&zab_peer_find(&bench.leader, SLOW)->wire);

    for (int64_t i = 0; i < 2 * bench.config.sync_ticks + 2; i++) {
        pass_half_tick();
        answer_ping(FAST);
        end_step();
    }

    ck_assert(!is_connected(SLOW) && is_connected(FAST));
    close_spilling(&spills);
}
END_TEST

START_TEST(test_only_a_learner_with_held_packets_lags)
{
    open_lagging();
    end_step();

    bench.now_us += tick_us();

    ck_assert_uint_eq(
        zab_lag_of(&bench.leader, zab_peer_find(&bench.leader, SLOW), bench.now_us).txns, 1);
    ck_assert_uint_eq(
        zab_lag_of(&bench.leader, zab_peer_find(&bench.leader, FAST), bench.now_us).txns, 0);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_link_gets_more_at_a_time_only_while_it_is_fast)
{
    bool idles = _i == 1;

    bench_open(&bench, 3, 3, 0);
    bench_establish(&bench);
    report(SLOW, 100000000, false);
    bench.now_us += 1000000;
    report(SLOW, 500000, true);
    if (idles) {
        bench.now_us += 1000000;
        answer_ping(SLOW);
    }

    ck_assert_int_eq(
        zab_leader_propose(&bench.leader, &bench.fx, bench_txn(&bench, zxid_make(1, 1))), ERR_OK);
    bench_take(&bench);

    ck_assert(bench_hear(&bench, SLOW, &(struct wire_packet){0}) == !idles);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_long_transfer_lasts_until_it_stalls)
{
    open_lagging();

    for (int64_t i = 0; i < 10 * bench.config.sync_ticks; i++) {
        pass_half_tick();
        answer_ping(FAST);
        report(SLOW, 1000000, true);
    }
    ck_assert(is_connected(SLOW));
    for (int64_t i = 0; i < 2 * bench.config.sync_ticks; i++) {
        pass_half_tick();
        answer_ping(FAST);
        report(SLOW, 1000000, false);
    }
    ck_assert(!is_connected(SLOW) && is_connected(FAST));
    bench_close(&bench);
}
END_TEST

START_TEST(test_progress_does_not_excuse_a_stalled_disk)
{
    open_lagging();

    for (int64_t i = 0; i < 2 * bench.config.sync_ticks + 2; i++) {
        pass_half_tick();
        answer_ping(FAST);
        answer_ping(SLOW);
        report(SLOW, 1000000, true);
    }

    ck_assert_int_eq(bench.refused, REASON_ACK_TIMEOUT);
    bench_close(&bench);
}
END_TEST

START_TEST(test_a_new_leader_waits_while_a_transfer_makes_progress)
{
    bench_open(&bench, 3, 3, 2);
    zab_leader_start(&bench.leader, &bench.fx, bench.now_us, 2);
    bench_accept(&bench, SLOW);
    bench_say_info(&bench, SLOW, 1, 0);
    bench_say_ackepoch(&bench, SLOW, 0, 0);

    for (int64_t i = 0; i < 6 * bench.config.init_ticks; i++) {
        report(SLOW, 1000000, true);
        pass_half_tick();
    }
    ck_assert_int_eq(bench.leader.phase, LEADER_SYNC);
    for (int64_t i = 0; i < 2 * bench.config.init_ticks; i++) {
        pass_half_tick();
    }

    ck_assert_int_eq(bench.leader.retired_why, REASON_SYNC_TIMEOUT);
    bench_close(&bench);
}
END_TEST

/* A long request grows by 5,000 bytes in each half tick, or only by the size of a ping. */
START_TEST(test_an_incomplete_packet_counts_only_while_it_grows)
{
    bool grows = _i == 1;
    struct bytes request;
    size_t mark;

    bench_open(&bench, 3, 3, 0);
    bench_establish(&bench);
    bytes_init(&request, &bench.heap.mem);
    mark = wire_packet_begin(&request, PACKET_REQUEST, -1);
    bytes_fill(&request, 0, 1000000);
    wire_packet_end(&request, mark);

    for (size_t i = 1; i <= 6 * (size_t)bench.config.init_ticks; i++) {
        pass_half_tick();
        answer_ping(FAST);
        request.len = i * (grows ? 5000 : 20);
        bench_say(&bench, SLOW, &request, NULL);
    }

    ck_assert(is_connected(SLOW) == grows);
    bytes_drop(&request);
    bench_close(&bench);
}
END_TEST

/* The server would have to halt if it could not queue them. */
START_TEST(test_learners_leave_room_for_the_syncs_of_the_leader)
{
    open_lagging();
    while (zab_leader_sync(&bench.leader, &bench.fx, SLOW, 2) == ERR_OK) {
    }

    ck_assert_int_eq(zab_leader_sync(&bench.leader, &bench.fx, 0, 0), ERR_OK);
    bench_close(&bench);
}
END_TEST

Suite *suite_zab_link(void);
Suite *suite_zab_link(void)
{
    Suite *suite = suite_create("zab_link");
    TCase *tcase = tcase_create("zab_link");

    tcase_add_test(tcase, test_refusals_confirmations_and_pings_go_ahead);
    tcase_add_test(tcase, test_a_leader_that_stops_sends_what_it_holds);
    tcase_add_test(tcase, test_the_size_of_lag_files_is_reported);
    tcase_add_test(tcase, test_a_stalled_learner_behind_a_fence_is_dropped);
    tcase_add_test(tcase, test_only_a_learner_with_held_packets_lags);
    tcase_add_test(tcase, test_learners_leave_room_for_the_syncs_of_the_leader);
    tcase_add_test(tcase, test_a_long_transfer_lasts_until_it_stalls);
    tcase_add_test(tcase, test_progress_does_not_excuse_a_stalled_disk);
    tcase_add_test(tcase, test_a_new_leader_waits_while_a_transfer_makes_progress);
    tcase_add_loop_test(tcase, test_an_incomplete_packet_counts_only_while_it_grows, 0, 2);
    tcase_add_loop_test(tcase, test_a_link_gets_more_at_a_time_only_while_it_is_fast, 0, 2);
    suite_add_tcase(suite, tcase);
    return suite;
}
