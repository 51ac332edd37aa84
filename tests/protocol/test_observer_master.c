/* An observer master, packet by packet. The follower's connection to its leader is not tested here,
 * but by scenarios/observer/. */
#include "tests/protocol/help_zab.h"

#include "protocol/server/server_state.h"

#include <check.h>

#define C1    CONN_ACCEPTED
#define C2    (CONN_ACCEPTED + 1)
#define EPOCH 1

static struct zab_bench bench;
static struct server server; /* only what serves observers */
static struct observer_master *const master = &server.observer_master;

/* A follower with `txns` committed transactions that serves observers. */
static void open_master(uint32_t txns)
{
    bench_open(&bench, 1, 3, txns);
    observer_master_init(master, &bench.leader.deps);
    observer_master_start(master, &bench.fx, bench.now_us, 4, span_text("s1:2889"));
    bench_take(&bench);
}

static void close_master(void)
{
    observer_master_stop(master, &bench.fx);
    observer_master_drop(master);
    bench_close(&bench);
}

static void accept_observer(uint32_t conn)
{
    struct input in = {
        .kind = IN_OPENED, .mono_us = bench.now_us, .opened = {.conn = conn, .listener = 4}};

    zab_leader_on_opened(&master->leader, &bench.fx, &in);
    bench_take(&bench);
}

/* Give a packet to the observer master; returns the event for its owner. */
static struct zab_event say(uint32_t conn, struct bytes *packet)
{
    struct input in = {.kind = IN_BYTES, .mono_us = bench.now_us, .bytes = {.conn = conn}};
    struct zab_event event;

    in.bytes.span = bytes_span(packet);
    zab_leader_on_packet(&master->leader, &bench.fx, &in, in.bytes.span, &event);
    bench_take(&bench);
    bytes_drop(packet);
    return event;
}

static struct zab_event say_info(uint32_t conn, enum packet_type type, int64_t sid)
{
    struct wire_learner learner = {
        .form = LEARNER_FULL, .sid = sid, .protocol_version = WIRE_LEARNER_VERSION};
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_learner_put(&out, type, 0, &learner);
    return say(conn, &out);
}

static struct zab_event say_packet(uint32_t conn, enum packet_type type, int64_t zxid)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_packet_put(&out, type, zxid, wire_null());
    return say(conn, &out);
}

static void say_ackepoch(uint32_t conn, int64_t zxid, int32_t epoch)
{
    struct bytes out;

    bytes_init(&out, &bench.heap.mem);
    wire_int_put(&out, PACKET_ACKEPOCH, zxid, epoch);
    say(conn, &out);
}

/* Let an observer join that has everything up to `zxid`. */
static void join(uint32_t conn, int64_t sid, int64_t zxid)
{
    accept_observer(conn);
    say_info(conn, PACKET_OBSERVERINFO, sid);
    bench_expect(&bench, conn, PACKET_LEADERINFO, zxid_make(EPOCH, 0));
    say_ackepoch(conn, zxid, EPOCH);
    bench_expect(&bench, conn, PACKET_DIFF, zxid);
    bench_expect(&bench, conn, PACKET_NEWLEADER, zxid_make(EPOCH, 0));
    say_packet(conn, PACKET_ACK, zxid_make(EPOCH, 0));
    bench_expect(&bench, conn, PACKET_UPTODATE, -1);
}

/* The leader proposes transaction `counter`, and also commits it if `commit`. */
static void log_txn(uint32_t counter, bool commit)
{
    struct history_txn *entry;

    ck_assert_int_eq(
        history_push(&bench.history, bench_txn(&bench, zxid_make(EPOCH, counter)), &entry), ERR_OK);
    if (commit) {
        ck_assert_int_eq(history_commit(&bench.history, entry->zxid, &entry), ERR_OK);
    }
}

START_TEST(test_a_follower_serves_observers_in_its_own_epoch_without_waiting)
{
    open_master(3);

    join(C1, 7, zxid_make(EPOCH, 3));

    ck_assert_uint_eq(zab_leader_synced(&master->leader, true), 1);
    close_master();
}
END_TEST

START_TEST(test_a_follower_is_refused)
{
    open_master(3);
    accept_observer(C1);

    say_info(C1, PACKET_FOLLOWERINFO, 2);

    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    close_master();
}
END_TEST

START_TEST(test_only_what_is_committed_is_told)
{
    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    log_txn(4, true);
    log_txn(5, false);

    observer_master_commit(master, &bench.fx);
    bench_take(&bench);

    bench_expect(&bench, C1, PACKET_INFORM, zxid_make(EPOCH, 4));
    ck_assert_uint_eq(bench.sent[C1 % BENCH_CONNS].len, 0);
    close_master();
}
END_TEST

START_TEST(test_an_observer_behind_gets_what_it_misses_and_nothing_twice)
{
    open_master(3);
    accept_observer(C1);
    say_info(C1, PACKET_OBSERVERINFO, 7);
    bench_expect(&bench, C1, PACKET_LEADERINFO, zxid_make(EPOCH, 0));
    log_txn(4, true); /* committed, but not sent to anybody yet */
    observer_master_commit(master, &bench.fx);
    bench_take(&bench);

    say_ackepoch(C1, zxid_make(EPOCH, 2), EPOCH);

    bench_expect(&bench, C1, PACKET_DIFF, zxid_make(EPOCH, 4));
    for (uint32_t counter = 3; counter <= 4; counter++) {
        bench_expect(&bench, C1, PACKET_PROPOSAL, zxid_make(EPOCH, counter));
        bench_expect(&bench, C1, PACKET_COMMIT, zxid_make(EPOCH, counter));
    }
    bench_expect(&bench, C1, PACKET_NEWLEADER, zxid_make(EPOCH, 0));
    log_txn(5, true);
    observer_master_commit(master, &bench.fx);
    bench_take(&bench);
    bench_expect(&bench, C1, PACKET_INFORM, zxid_make(EPOCH, 5));
    ck_assert_uint_eq(bench.sent[C1 % BENCH_CONNS].len, 0);
    close_master();
}
END_TEST

START_TEST(test_an_observer_that_knows_more_is_sent_away)
{
    open_master(3);
    accept_observer(C1);
    say_info(C1, PACKET_OBSERVERINFO, 7);
    bench_expect(&bench, C1, PACKET_LEADERINFO, zxid_make(EPOCH, 0));

    say_ackepoch(C1, zxid_make(EPOCH, 4), EPOCH);

    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    ck_assert_uint_eq(bench.sent[C1 % BENCH_CONNS].len, 0);
    close_master();
}
END_TEST

START_TEST(test_answers_to_syncs_find_who_asked)
{
    struct zab_event first;
    struct zab_event second;

    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    join(C2, 8, zxid_make(EPOCH, 3));
    first = say_packet(C1, PACKET_REQUEST, -1);
    second = say_packet(C2, PACKET_REQUEST, -1);
    ck_assert_int_eq(first.kind, ZAB_REQUEST);
    ck_assert_uint_ne(first.owner, second.owner);
    ck_assert_int_eq(observer_master_push_sync(
                         master, (struct zab_waiter){.owner = second.owner, .conn = second.conn}),
                     ERR_OK);
    ck_assert_int_eq(observer_master_push_sync(master, (struct zab_waiter){0}), ERR_OK);
    ck_assert_int_eq(observer_master_push_sync(
                         master, (struct zab_waiter){.owner = first.owner, .conn = first.conn}),
                     ERR_OK);

    ck_assert(observer_master_on_synced(master, &bench.fx));
    ck_assert(!observer_master_on_synced(master, &bench.fx)); /* the follower's own client */
    bench_take(&bench);

    bench_expect(&bench, C2, PACKET_SYNC, 0);
    ck_assert_uint_eq(bench.sent[C1 % BENCH_CONNS].len, 0);
    ck_assert(observer_master_on_synced(master, &bench.fx));
    bench_take(&bench);
    bench_expect(&bench, C1, PACKET_SYNC, 0);
    close_master();
}
END_TEST

START_TEST(test_an_answer_for_who_has_left_reaches_nobody_else)
{
    struct zab_event asked;

    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    asked = say_packet(C1, PACKET_REQUEST, -1);
    ck_assert_int_eq(observer_master_push_sync(
                         master, (struct zab_waiter){.owner = asked.owner, .conn = asked.conn}),
                     ERR_OK);
    zab_leader_on_closed(&master->leader, C1, bench.now_us);
    join(C1, 8, zxid_make(EPOCH, 3)); /* another observer, on a connection with the same number */

    ck_assert(observer_master_on_synced(master, &bench.fx));
    bench_take(&bench);

    ck_assert_uint_eq(bench.sent[C1 % BENCH_CONNS].len, 0);
    close_master();
}
END_TEST

START_TEST(test_questions_to_the_leader_are_bounded)
{
    uint32_t count = 0;

    open_master(3);
    while (count < 1u << 20 &&
           observer_master_push_sync(master, (struct zab_waiter){.owner = 1}) == ERR_OK) {
        count++;
    }
    ck_assert_uint_lt(count, 1u << 20);
    close_master();
}
END_TEST

START_TEST(test_the_verdict_on_a_session_finds_who_asked)
{
    struct wire_packet packet;
    struct zab_event event;
    struct wire_revalidate reply;

    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    event = say_packet(C1, PACKET_REQUEST, -1);
    ck_assert_int_eq(observer_master_push_ask(master, (struct zab_waiter){.session = 5}), ERR_OK);
    ck_assert_int_eq(
        observer_master_push_ask(
            master, (struct zab_waiter){.session = 6, .owner = event.owner, .conn = event.conn}),
        ERR_OK);

    ck_assert(!observer_master_on_validity(master, &bench.fx,
                                           &(struct wire_revalidate){.session = 5, .valid = true}));
    ck_assert(observer_master_on_validity(master, &bench.fx,
                                          &(struct wire_revalidate){.session = 6, .cxid = -7}));
    bench_take(&bench);

    ck_assert(bench_hear(&bench, C1, &packet));
    ck_assert_int_eq(packet.type, PACKET_REVALIDATE);
    ck_assert_int_eq(wire_revalidated_decode(packet.data, &reply), ERR_OK);
    ck_assert_int_eq(reply.session, 6);
    ck_assert_int_eq(reply.cxid, -7);
    ck_assert(!reply.valid);
    close_master();
}
END_TEST

static void report_queued(uint64_t bytes)
{
    struct input in = {
        .kind = IN_DRAINED, .mono_us = bench.now_us, .drained = {.conn = C1, .queued = bytes}};

    zab_leader_on_drained(&master->leader, &bench.fx, &in);
    bench_take(&bench);
}

/* Without lag files, as in release 0.6. */
START_TEST(test_an_observer_that_reads_nothing_is_sent_away)
{
    open_master(3);
    bench.config.lag_file_bytes = 0;
    bench.config.observer_master_bytes = 200;
    join(C1, 7, zxid_make(EPOCH, 3));

    for (uint32_t counter = 4; counter < 40 && !bench.closed[C1 % BENCH_CONNS]; counter++) {
        log_txn(counter, true);
        observer_master_commit(master, &bench.fx);
        bench_take(&bench);
        report_queued(bench.sent[C1 % BENCH_CONNS].len);
    }

    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    ck_assert_uint_lt(bench.sent[C1 % BENCH_CONNS].len, 600);
    close_master();
}
END_TEST

START_TEST(test_an_observer_that_reads_is_kept)
{
    open_master(3);
    bench.config.lag_file_bytes = 0;
    bench.config.observer_master_bytes = 200;
    join(C1, 7, zxid_make(EPOCH, 3));

    for (uint32_t counter = 4; counter < 40; counter++) {
        log_txn(counter, true);
        observer_master_commit(master, &bench.fx);
        bench_take(&bench);
        report_queued(200); /* it never catches up, but stays within the limit */
    }

    ck_assert(!bench.closed[C1 % BENCH_CONNS]);
    close_master();
}
END_TEST

START_TEST(test_nobody_needs_a_quorum)
{
    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));

    for (int i = 0; i < 20; i++) {
        bench.now_us += 500000;
        zab_leader_on_time(&master->leader, &bench.fx, bench.now_us);
        bench_take(&bench);
        say_packet(C1, PACKET_PING, 0);
    }

    ck_assert(observer_master_runs(master));
    ck_assert_uint_eq(zab_leader_synced(&master->leader, true), 1);
    close_master();
}
END_TEST

/* ---- what a server passes on ---- */

/* The observer asks its master something for the leader. */
static void ask(const struct bytes *packet)
{
    struct input in = {.kind = IN_BYTES,
                       .mono_us = bench.now_us,
                       .bytes = {.conn = C1, .span = bytes_span(packet)}};

    server_on_observer_bytes(&server, &bench.fx, &in);
    bench_take(&bench);
}

static void ask_request(int32_t op)
{
    struct wire_forward forward = {.type = op, .record = wire_empty()};
    struct wire_vector nobody = wire_vector_null();
    struct bytes packet;

    bytes_init(&packet, &bench.heap.mem);
    wire_forward_put(&packet, &forward, &nobody);
    ask(&packet);
    bytes_drop(&packet);
}

START_TEST(test_only_writes_and_syncs_are_passed_on)
{
    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    ask_request(OP_CREATE);
    ask_request(OP_SYNC);
    ck_assert_int_eq(bench.refused, REASON_NONE);

    ask_request(OP_GET_DATA);

    ck_assert_int_eq(bench.refused, REASON_REQUEST_MALFORMED);
    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    close_master();
}
END_TEST

START_TEST(test_an_observer_with_too_many_syncs_is_sent_away)
{
    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    while (observer_master_push_sync(master, (struct zab_waiter){.owner = 1}) == ERR_OK) {
    }
    ask_request(OP_CREATE);
    ck_assert_int_eq(bench.refused, REASON_NONE);

    ask_request(OP_SYNC);

    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_SYNCS);
    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    close_master();
}
END_TEST

START_TEST(test_an_observer_that_asks_of_too_many_sessions_is_sent_away)
{
    struct wire_revalidate question = {.session = 5, .timeout_ms = 1000};
    struct bytes packet;

    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    while (observer_master_push_ask(master, (struct zab_waiter){.owner = 1}) == ERR_OK) {
    }
    bytes_init(&packet, &bench.heap.mem);
    wire_revalidate_put(&packet, &question);

    ask(&packet);

    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_REVALIDATIONS);
    ck_assert(bench.closed[C1 % BENCH_CONNS]);
    bytes_drop(&packet);
    close_master();
}
END_TEST

/* The server would have to halt if it could not queue them. */
START_TEST(test_observers_leave_room_for_the_requests_of_the_master)
{
    open_master(3);
    while (observer_master_push_sync(master, (struct zab_waiter){.owner = 1}) == ERR_OK) {
    }
    while (observer_master_push_ask(master, (struct zab_waiter){.owner = 1}) == ERR_OK) {
    }

    ck_assert_int_eq(observer_master_push_sync(master, (struct zab_waiter){}), ERR_OK);
    ck_assert_int_eq(observer_master_push_ask(master, (struct zab_waiter){.session = 5}), ERR_OK);
    close_master();
}
END_TEST

START_TEST(test_an_observer_with_too_many_heartbeats_is_sent_away)
{
    struct bytes packet;
    size_t mark;

    open_master(3);
    session_touches_init(&server.touches, &bench.heap.mem);
    join(C1, 7, zxid_make(EPOCH, 3));
    bytes_init(&packet, &bench.heap.mem);
    mark = wire_packet_begin(&packet, PACKET_PING, 0);
    for (int64_t session = 1; session <= 1000000; session++) {
        wire_touch_encode(&packet, &(struct wire_touch){.session = session, .timeout_ms = 4000});
    }
    wire_packet_end(&packet, mark);
    ask(&packet);
    ask(&packet);
    ck_assert_int_eq(bench.refused, REASON_NONE);

    ask(&packet);

    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_HEARTBEATS);
    bytes_drop(&packet);
    session_touches_drop(&server.touches);
    close_master();
}
END_TEST

START_TEST(test_an_observer_is_sent_away_while_the_link_to_the_leader_is_full)
{
    open_master(3);
    join(C1, 7, zxid_make(EPOCH, 3));
    server.config = bench.config;
    server.members.ensemble = bench.members.ensemble;
    server.learner.connected = true;
    server.learner.wire.queued_bytes = 2 * (uint64_t)bench.config.buffer_bytes;

    ask_request(OP_CREATE);

    ck_assert_int_eq(bench.refused, REASON_TOO_MANY_REQUESTS);
    server.learner = (struct zab_learner){};
    close_master();
}
END_TEST

Suite *suite_observer_master(void)
{
    Suite *suite = suite_create("observer_master");
    TCase *observers = tcase_create("observers");
    TCase *answers = tcase_create("answers");
    TCase *asks = tcase_create("asks");

    tcase_add_test(observers, test_a_follower_serves_observers_in_its_own_epoch_without_waiting);
    tcase_add_test(observers, test_a_follower_is_refused);
    tcase_add_test(observers, test_only_what_is_committed_is_told);
    tcase_add_test(observers, test_an_observer_behind_gets_what_it_misses_and_nothing_twice);
    tcase_add_test(observers, test_an_observer_that_knows_more_is_sent_away);
    tcase_add_test(observers, test_an_observer_that_reads_nothing_is_sent_away);
    tcase_add_test(observers, test_an_observer_that_reads_is_kept);
    tcase_add_test(observers, test_nobody_needs_a_quorum);
    suite_add_tcase(suite, observers);
    tcase_add_test(answers, test_answers_to_syncs_find_who_asked);
    tcase_add_test(answers, test_an_answer_for_who_has_left_reaches_nobody_else);
    tcase_add_test(answers, test_questions_to_the_leader_are_bounded);
    tcase_add_test(answers, test_the_verdict_on_a_session_finds_who_asked);
    suite_add_tcase(suite, answers);
    tcase_add_test(asks, test_only_writes_and_syncs_are_passed_on);
    tcase_add_test(asks, test_an_observer_with_too_many_syncs_is_sent_away);
    tcase_add_test(asks, test_observers_leave_room_for_the_requests_of_the_master);
    tcase_add_test(asks, test_an_observer_with_too_many_heartbeats_is_sent_away);
    tcase_add_test(asks, test_an_observer_is_sent_away_while_the_link_to_the_leader_is_full);
    tcase_add_test(asks, test_an_observer_that_asks_of_too_many_sessions_is_sent_away);
    suite_add_tcase(suite, asks);
    return suite;
}
