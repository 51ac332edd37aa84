/* A leader that gets invalid input from a learner closes that connection, logs the reason, and
 * continues with the others. Here the leader is the only voter, and the test acts as an
 * observer. */
#include "protocol/help_server.h"
#include "protocol/request/request.h"
#include "protocol/wire/wire_client.h"
#include "protocol/wire/wire_quorum.h"
#include "tree/code.h"

#include <check.h>

#define LEARNER CONN_ACCEPTED
#define SESSION 0x700000000000001
#define CONFIG                                                                                  \
    "dataDir=/d\nclientPort=2181\ninitLimit=10\nsyncLimit=5\nmyid=1\nstandaloneEnabled=false\n" \
    "server.1=s1:2888:3888\n"

static struct served leader;
static struct bytes packets;

static void say(void)
{
    struct input in = {.kind = IN_BYTES, .bytes = {.conn = LEARNER, .span = bytes_span(&packets)}};

    served_step(&leader, &in);
    ck_assert_uint_eq(leader.fx.taken, packets.len);
    bytes_clear(&packets);
}

static void expect_packet(enum packet_type type)
{
    struct wire_packet packet = {0};
    size_t used;

    while (leader.sent.len > 0 && packet.type != (int32_t)type) {
        ck_assert_int_eq(wire_packet_next(bytes_span(&leader.sent), 1u << 20, &packet, &used),
                         ERR_OK);
        bytes_consume(&leader.sent, used);
    }
    ck_assert_int_eq(packet.type, type);
}

static void forward(int32_t op, struct span record)
{
    struct wire_vector nobody = wire_vector_null();

    wire_forward_put(&packets,
                     &(struct wire_forward){.session = SESSION, .type = op, .record = record},
                     &nobody);
}

static void forward_create(const char *path, struct span data)
{
    struct bytes record;

    bytes_init(&record, &leader.heap.mem);
    wire_request_encode(
        &record, &(struct wire_request){
                     .type = OP_CREATE, .path = span_text(path), .data = data, .acl = acl_open()});
    forward(OP_CREATE, bytes_span(&record));
    bytes_drop(&record);
}

/* An observer has joined, and a client of it has a session. */
static void open_leader(const char *config)
{
    struct wire_learner learner = {
        .form = LEARNER_FULL, .sid = 7, .protocol_version = WIRE_LEARNER_VERSION};
    struct input opened = {.kind = IN_OPENED, .opened = {.conn = LEARNER, .listener = 2}};
    struct server_view view;

    served_open(&leader);
    bytes_init(&packets, &leader.heap.mem);
    served_start(&leader, config);
    served_run(&leader, 1000000);
    server_get_view(leader.self, &view);
    ck_assert(view.serving && view.role == ROLE_LEADING);
    served_step(&leader, &opened);
    wire_learner_put(&packets, PACKET_OBSERVERINFO, 0, &learner);
    say();
    expect_packet(PACKET_LEADERINFO);
    wire_int_put(&packets, PACKET_ACKEPOCH, 0, 0);
    say();
    served_run(&leader, 1000);
    expect_packet(PACKET_NEWLEADER);
    wire_packet_put(&packets, PACKET_ACK, zxid_make(view.epoch, 0), wire_null());
    say();
    expect_packet(PACKET_UPTODATE);
    forward(OP_CREATE_SESSION, span_make("\0\0\x75\x30", 4));
    say();
    served_run(&leader, 1000);
    expect_packet(PACKET_INFORM);
}

static void expect_refusal(enum reason why)
{
    ck_assert_int_eq(leader.refused, why);
    ck_assert_uint_eq(leader.closed, LEARNER);
    served_run(&leader, 1000);
    ck_assert(leader.fx.count == 0 || leader.fx.list[leader.fx.count - 1].kind != FX_HALT);
    bytes_drop(&packets);
    served_close(&leader);
}

START_TEST(test_a_read_is_not_for_the_leader)
{
    open_leader(CONFIG);

    forward(OP_GET_DATA, span_make("\0\0\0\2/a\0", 7));
    say();

    expect_refusal(REASON_REQUEST_MALFORMED);
}
END_TEST

START_TEST(test_many_small_writes_at_once)
{
    open_leader(CONFIG "terrarium.maxProposals=2\n"); /* bytes are counted, and this is no limit */
    for (int i = 0; i < 5; i++) {
        forward_create("/a", span_text("x"));
        say();
    }

    served_run(&leader, 1000);

    for (int i = 0; i < 5; i++) {
        expect_packet(PACKET_INFORM);
    }
    ck_assert_int_eq(leader.refused, REASON_NONE);
    bytes_drop(&packets);
    served_close(&leader);
}
END_TEST

START_TEST(test_more_bytes_than_the_leader_may_keep)
{
    static uint8_t data[60000];
    char path[] = "/a";

    open_leader(CONFIG "terrarium.bufferBytes=1000000\njute.maxbuffer=65000\n");
    for (; leader.refused == REASON_NONE && path[1] < 'p'; path[1]++) { /* the disk is slow */
        forward_create(path, span_make(data, sizeof data));
        say();
    }

    expect_refusal(REASON_TOO_MANY_REQUESTS);
}
END_TEST

/* It ends itself with the reason. Once it met the request that it could not copy. */
START_TEST(test_no_memory_for_a_request_that_waits)
{
    static uint8_t data[60000];
    struct input in = {.kind = IN_BYTES, .bytes = {.conn = LEARNER}};
    struct mem *mem;
    bool halted = false;

    open_leader(CONFIG "terrarium.bufferBytes=1000000\njute.maxbuffer=65000\n");
    for (char path[] = "/a"; path[1] < 'e'; path[1]++) { /* the last of them waits */
        forward_create(path, span_make(data, sizeof data));
        say();
    }
    forward_create("/e", span_make(data, sizeof data));
    forward_create("/f", span_make(data, sizeof data));
    forward(OP_GET_DATA, span_make("\0\0\0\2/a\0", 7)); /* refused, so nothing of it waits on */
    in.bytes.span = bytes_span(&packets);

    mem = mem_region_mem(leader.memory);
    mem->fail_at = mem->get_count + 1;
    served_step(&leader, &in);

    for (uint32_t i = 0; i < leader.fx.count; i++) {
        halted = halted || leader.fx.list[i].kind == FX_HALT;
    }
    ck_assert(halted);
    bytes_drop(&packets);
    served_close(&leader);
}
END_TEST

START_TEST(test_more_syncs_than_the_leader_may_keep)
{
    open_leader(CONFIG);
    forward_create("/a", span_text("x"));
    for (int i = 0; i < 65536; i++) {
        forward(OP_SYNC, span_make("\0\0\0\2/a", 6));
    }
    say();
    ck_assert_int_eq(leader.refused, REASON_NONE);

    forward(OP_SYNC, span_make("\0\0\0\2/a", 6));
    say();

    expect_refusal(REASON_TOO_MANY_SYNCS);
}
END_TEST

/* Such a learner would take the reply as a lease for every session that it still knows. */
START_TEST(test_a_learner_without_refusals_is_dropped)
{
    struct bytes touches;

    open_leader(CONFIG);
    bytes_init(&touches, &leader.heap.mem);
    wire_touch_encode(&touches, &(struct wire_touch){.session = SESSION, .timeout_ms = 30000});
    wire_packet_put(&packets, PACKET_CONFIRM, -1, bytes_span(&touches));
    bytes_drop(&touches);
    say();

    expect_refusal(REASON_CONFIRM_MALFORMED);
}
END_TEST

/* ---- floods: protocol/bounds.md ---- */

#define SMALL CONFIG "terrarium.bufferBytes=1000000\njute.maxbuffer=65000\n"

/* Their replies wait for the commit of the create. */
START_TEST(test_more_revalidations_than_the_leader_may_keep)
{
    open_leader(SMALL);
    forward_create("/a", span_text("x"));

    for (int i = 0; i < 100000 && leader.refused == REASON_NONE; i++) {
        wire_revalidate_put(&packets, &(struct wire_revalidate){.session = 5, .timeout_ms = 4000});
        say();
    }

    expect_refusal(REASON_TOO_MANY_REQUESTS);
}
END_TEST

/* Each refusal repeats the unknown sessions, and goes ahead of the learner's queue. */
START_TEST(test_a_learner_that_reads_no_confirmation_is_dropped)
{
    struct bytes touches;

    open_leader(SMALL);
    bytes_init(&touches, &leader.heap.mem);
    for (int64_t session = 1; session <= 5000; session++) {
        wire_touch_encode(&touches, &(struct wire_touch){.session = session, .timeout_ms = 4000});
    }

    for (int i = 0; i < 100 && leader.refused == REASON_NONE; i++) {
        wire_packet_put(&packets, PACKET_CONFIRM, WIRE_CONFIRM_REFUSALS, bytes_span(&touches));
        say();
    }

    bytes_drop(&touches);
    ck_assert_uint_lt(leader.sent.len, 1000000);
    expect_refusal(REASON_REPLIES_UNREAD);
}
END_TEST

START_TEST(test_a_packet_may_not_outgrow_the_budget)
{
    struct input in = {.kind = IN_BYTES, .bytes = {.conn = LEARNER}};

    open_leader(SMALL);
    bytes_i32(&packets, PACKET_PING);
    bytes_i64(&packets, 0);
    bytes_u32(&packets, 1u << 29);
    bytes_fill(&packets, 0, 33u << 20);
    in.bytes.span = bytes_span(&packets);

    served_step(&leader, &in);

    expect_refusal(REASON_LEARNER_PACKET_TOO_LONG);
}
END_TEST

START_TEST(test_the_identities_of_waiting_requests_count)
{
    static uint8_t data[65000];
    const struct wire_forward write = {
        .session = SESSION, .type = OP_DELETE, .record = wire_empty()};
    struct bytes ids;

    open_leader(SMALL);
    bytes_init(&ids, &leader.heap.mem);
    bytes_ustring(&ids, span_text("digest"));
    bytes_ustring(&ids, span_make(data, 60000));
    forward_create("/a", span_make(data, sizeof data)); /* it fills the leader's flight */

    for (int i = 0; i < 20 && leader.refused == REASON_NONE; i++) {
        wire_forward_put(&packets, &write,
                         &(struct wire_vector){.items = bytes_span(&ids), .count = 1});
        say();
    }

    bytes_drop(&ids);
    expect_refusal(REASON_TOO_MANY_REQUESTS);
}
END_TEST

static uint64_t count_sessions(void)
{
    struct server_view view;

    server_get_view(leader.self, &view);
    return tree_session_count(view.tree);
}

START_TEST(test_a_session_that_was_closed_in_advance_counts_and_expires)
{
    const struct wire_vector nobody = wire_vector_null();

    open_leader(CONFIG "terrarium.maxSessions=3\n");
    for (int64_t session = 1; session <= 10; session++) {
        struct wire_forward closing = {
            .session = session, .type = OP_CLOSE_SESSION, .record = wire_empty()};
        struct wire_forward opening = {
            .session = session, .type = OP_CREATE_SESSION, .record = span_make("\0\0\x75\x30", 4)};

        wire_forward_put(&packets, &closing, &nobody);
        wire_forward_put(&packets, &opening, &nobody);
        say();
        served_run(&leader, 1000);
    }
    ck_assert_uint_eq(count_sessions(), 3);

    served_run(&leader, 60000000);

    ck_assert_uint_eq(count_sessions(), 0);
    bytes_drop(&packets);
    served_close(&leader);
}
END_TEST

/* A client opens a local session, which needs no commit, sends one write, and disconnects. */
static void write_and_leave(uint32_t conn, struct span data)
{
    static const uint8_t password[16];
    struct input opened = {
        .kind = IN_OPENED,
        .opened = {.conn = conn, .listener = 1, .peer = span_text("10.0.0.1:1")}};
    struct input in = {.kind = IN_BYTES, .bytes = {.conn = conn}};
    size_t frame = wire_frame_begin(&packets);

    wire_connect_encode(
        &packets, &(struct wire_connect){.timeout_ms = 30000, .password = span_make(password, 16)});
    wire_frame_end(&packets, frame);
    frame = wire_frame_begin(&packets);
    wire_request_header_encode(&packets, &(struct wire_request_header){1, OP_SET_DATA});
    wire_request_encode(&packets, &(struct wire_request){
                                      .type = OP_SET_DATA, .path = span_text("/"), .data = data});
    wire_frame_end(&packets, frame);
    in.bytes.span = bytes_span(&packets);
    served_step(&leader, &opened);
    served_step(&leader, &in);
    ck_assert_uint_eq(leader.fx.taken, packets.len);
    bytes_clear(&packets);
    if (leader.closed != conn) {
        served_step(&leader, &(struct input){.kind = IN_CLOSED, .closed = {.conn = conn}});
    }
}

START_TEST(test_the_writes_of_closed_connections_are_bounded)
{
    static uint8_t data[64000];

    open_leader(SMALL "localSessionsEnabled=true\n");

    for (uint32_t i = 1; i <= 300; i++) { /* the disk is slow */
        write_and_leave(LEARNER + i, span_make(data, sizeof data));
    }

    ck_assert_uint_gt(mem_region_mem(leader.memory)->used_bytes, 2000000);
    ck_assert_uint_lt(mem_region_mem(leader.memory)->used_bytes, 8000000);
    bytes_drop(&packets);
    served_close(&leader);
}
END_TEST

Suite *suite_server_learners(void);
Suite *suite_server_learners(void)
{
    Suite *suite = suite_create("server_learners");
    TCase *leads = tcase_create("leads");

    tcase_add_test(leads, test_a_read_is_not_for_the_leader);
    tcase_add_test(leads, test_many_small_writes_at_once);
    tcase_add_test(leads, test_more_bytes_than_the_leader_may_keep);
    tcase_add_test(leads, test_no_memory_for_a_request_that_waits);
    tcase_add_test(leads, test_more_syncs_than_the_leader_may_keep);
    tcase_add_test(leads, test_a_learner_without_refusals_is_dropped);
    tcase_add_test(leads, test_more_revalidations_than_the_leader_may_keep);
    tcase_add_test(leads, test_a_learner_that_reads_no_confirmation_is_dropped);
    tcase_add_test(leads, test_a_packet_may_not_outgrow_the_budget);
    tcase_add_test(leads, test_the_identities_of_waiting_requests_count);
    tcase_add_test(leads, test_a_session_that_was_closed_in_advance_counts_and_expires);
    tcase_add_test(leads, test_the_writes_of_closed_connections_are_bounded);
    suite_add_tcase(suite, leads);
    return suite;
}
