/* The SASL login of the client. The test plays the server, and for GSSAPI also the driver. */
#include "base/codec/kerberos_message.h"
#include "protocol/client/client_login.h"
#include "protocol/help_client.h"

#include <check.h>

static const struct client_login alice = {
    .credentials = {.mechanism = SASL_DIGEST_MD5,
                    .username = {.at = (const uint8_t *)"alice", .len = 5},
                    .password = {.at = (const uint8_t *)"a secret", .len = 8}}};

static uint32_t conn;

static void open_session(void)
{
    bench_opened(conn);
    ck_assert(wire_is_null(bench_sent(1))); /* nothing but the connect request */
    bench_reply_connected(conn, 0x55, 6000);
}

static void boot_with(const struct client_login *login)
{
    const char rest[] = "order=fixed hosts=A.example,b";

    bytes_clear(&bench_scratch);
    client_login_word(&bench_scratch, login);
    bytes_raw(&bench_scratch, rest, sizeof rest);
    bench_boot((const char *)bench_scratch.at);
    conn = bench_dialed(NULL);
    open_session();
}

static void ask_login(uint64_t tag, const struct client_login *login)
{
    bytes_clear(&bench_scratch);
    client_ask_login(&bench_scratch, login);
    bench_step(
        (struct input){.kind = IN_ASK, .ask = {.tag = tag, .span = bytes_span(&bench_scratch)}});
}

static void reply_token(int32_t xid, struct span token)
{
    bench_reply(conn, xid, 0, &(struct wire_reply){.type = OP_SASL, .data = token});
}

static void expect_failure(const char *cause)
{
    ck_assert_int_eq(client_get_state(bench_client), CLIENT_CLOSED);
    ck_assert_ptr_nonnull(bench_find(FX_CLOSE, conn, 0));
    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    ck_assert_uint_eq(bench_fx.wake_us, WAKE_NEVER);
    ck_assert_ptr_nonnull(strstr(client_get_login_failure(bench_client), cause));
    ck_assert_ptr_null(strstr(client_get_login_failure(bench_client), "a secret"));
}

/* ---- DIGEST-MD5 ---- */

/* Challenge a client that has sent its first token with `xid`, and check its response. Returns the
 * last token, rspauth. */
static struct span challenge(int32_t xid)
{
    static const struct sasl_user user = {{(const uint8_t *)"alice", 5},
                                          {(const uint8_t *)"a secret", 8}};
    static const struct sasl_credentials users = {
        .mechanism = SASL_DIGEST_MD5, .users = &user, .user_count = 1};
    static uint8_t last[64];
    struct sasl_login *server = sasl_make(
        &bench_driver.mem, &(struct sasl_options){.role = SASL_ACCEPTOR, .credentials = &users});
    struct sasl_result result = sasl_step(server, wire_empty(), NULL);

    reply_token(xid, result.token);
    result = sasl_step(server, bench_sent_request(0, xid + 1, OP_SASL).data, NULL);
    ck_assert(wire_is_null(bench_sent(1)));
    ck_assert_int_eq(result.status, SASL_DONE);
    memcpy(last, result.token.at, result.token.len);
    sasl_drop(server);
    return span_make(last, result.token.len);
}

START_TEST(test_everything_waits_for_the_login_of_each_connection)
{
    struct span proof;

    boot_with(&alice);
    ck_assert(span_equal(bench_sent_request(0, 1, OP_SASL).data, wire_empty()));
    bench_ask_watch(1, OP_EXISTS, "/a");
    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    bench_ask(2, &(struct wire_request){
                     .type = OP_AUTH, .scheme = span_text("digest"), .data = span_text("u:p")});
    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    proof = challenge(1);
    ck_assert_int_eq(client_get_state(bench_client), CLIENT_CONNECTING);
    reply_token(2, proof);
    bench_expect_trace(TRACE_CLIENT_STATE, CLIENT_CONNECTED, NULL);
    (void)bench_sent_request(0, XID_AUTH, OP_AUTH);
    (void)bench_sent_request(1, 3, OP_EXISTS);
    bench_reply_error(conn, 3, ZK_NONODE);

    bench_closed(conn);
    bench_wake();
    conn = bench_dialed("b:2181");
    open_session();
    ck_assert(wire_is_null(bench_sent(1)));
    reply_token(5, challenge(4));

    (void)bench_sent_request(0, XID_AUTH, OP_AUTH);
    (void)bench_sent_request(1, XID_SET_WATCHES, OP_SET_WATCHES);
}
END_TEST

/* A null token is what a server with allowSaslFailedClients sends. */
START_TEST(test_server_must_prove_the_password)
{
    const struct span proofs[] = {span_text("rspauth=0123456789abcdef0123456789abcdef"),
                                  wire_null()};

    boot_with(&alice);
    bench_ask_path(1, OP_DELETE, "/a");
    (void)challenge(1);
    reply_token(2, proofs[_i]);

    expect_failure("did not prove");
    ck_assert_int_eq(bench_answered(1, NULL), ZK_AUTHFAILED);
}
END_TEST

START_TEST(test_refused_login_is_repeated_in_a_new_session)
{
    boot_with(&alice);
    bench_reply_error(conn, 1, ZK_SESSIONCLOSEDREQUIRESASLAUTH);
    expect_failure("refused the login");

    bench_ask(1, &(struct wire_request){.type = CLIENT_OP_OPEN});
    conn = bench_dialed(NULL);
    open_session();
    (void)bench_sent_request(0, 2, OP_SASL);
    ck_assert_int_eq(bench_answered(1, NULL), 1);
}
END_TEST

START_TEST(test_silent_login_is_left_without_a_ping)
{
    boot_with(&alice);
    ck_assert_uint_eq(bench_fx.wake_us, bench_now_us + 4000 * MS);
    bench_wake();

    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    ck_assert_ptr_nonnull(bench_find(FX_CLOSE, conn, 0));
    ck_assert_int_eq(client_get_session(bench_client), 0x55);
    ck_assert_ptr_nonnull(strstr(client_get_login_failure(bench_client), "did not respond"));
}
END_TEST

START_TEST(test_late_login_overtakes_earlier_requests_and_holds_later_ones)
{
    conn = bench_connect_plain();
    bench_ask_path(1, OP_DELETE, "/a");
    ask_login(2, &alice);
    bench_expect_trace(TRACE_INVOKE, 2, "login");
    ask_login(3, &alice);
    ck_assert_int_eq(bench_answered(3, NULL), ZK_BADARGUMENTS);
    bench_ask_path(4, OP_DELETE, "/b");
    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    reply_token(3, challenge(2));

    ck_assert_int_eq(bench_answered(2, NULL), ZK_OK);
    (void)bench_sent_request(0, 4, OP_DELETE);
    bench_reply_error(conn, 1, ZK_NOAUTH);
    ck_assert_int_eq(bench_answered(1, NULL), ZK_NOAUTH);
}
END_TEST

START_TEST(test_malformed_credentials_are_refused)
{
    static const char *const configs[] = {"hosts=a login=", "hosts=a login=0", "hosts=a login=zz",
                                          "hosts=a login=010000"};

    bench_use_region();
    for (size_t i = 0; i < sizeof configs / sizeof configs[0]; i++) {
        ck_assert_ptr_null(client_ops.make(bench_mem, span_text(configs[i])));
    }
    (void)bench_connect_plain();
    ask_login(1, &(struct client_login){.credentials = {.mechanism = SASL_DIGEST_MD5}});
    ck_assert_int_eq(bench_answered(1, NULL), ZK_BADARGUMENTS);
}
END_TEST

/* ---- GSSAPI ---- */

static struct kerberos_request posted(void)
{
    struct kerberos_request request;

    ck_assert_ptr_nonnull(bench_find(FX_POST, 0, 0));
    ck_assert(kerberos_request_read(bench_find(FX_POST, 0, 0)->bytes, &request));
    return request;
}

static void respond(uint64_t tag, enum kerberos_outcome outcome)
{
    bytes_clear(&bench_scratch);
    kerberos_response_write(&bench_scratch,
                            &(struct kerberos_response){.tag = tag,
                                                        .outcome = outcome,
                                                        .state = span_text("state"),
                                                        .token = span_text("token"),
                                                        .name = span_text("zookeeper/a@R"),
                                                        .reason = span_text("a reason")});
    bench_step((struct input){
        .kind = IN_POST, .post = {.from = KERBEROS_PROCESS, .span = bytes_span(&bench_scratch)}});
}

START_TEST(test_kerberos_login_waits_for_the_last_reply)
{
    static const char *const servers[][2] = {
        {"", "zookeeper/a.example"}, {"zk@R", "zk/a.example@R"}, {"zk/other@R", "zk/other@R"}};
    uint64_t tag;

    boot_with(&(struct client_login){.credentials = {.mechanism = SASL_GSSAPI},
                                     .server = span_text(servers[_i][0])});
    ck_assert(span_is(posted().target, servers[_i][1]));
    tag = posted().tag;
    respond(tag, KERBEROS_SEND);
    ck_assert(span_is(bench_sent_request(0, 1, OP_SASL).data, "token"));
    reply_token(1, span_text("offer"));
    respond(tag, KERBEROS_DONE);
    (void)bench_sent_request(0, 2, OP_SASL);
    ck_assert_int_eq(client_get_state(bench_client), CLIENT_CONNECTING);
    reply_token(2, wire_null());

    ck_assert_int_eq(client_get_state(bench_client), CLIENT_CONNECTED);
}
END_TEST

START_TEST(test_only_an_unavailable_kdc_is_tried_again)
{
    uint64_t first;
    uint64_t second;

    boot_with(&(struct client_login){.credentials = {.mechanism = SASL_GSSAPI}});
    first = posted().tag;
    respond(first, KERBEROS_UNAVAILABLE);
    bench_wake();
    conn = bench_dialed("b:2181");
    open_session();
    second = posted().tag;
    respond(first, KERBEROS_SEND);
    ck_assert_ptr_null(bench_find(FX_SEND, 0, 0));
    respond(second, KERBEROS_UNUSABLE);

    expect_failure("a reason");
}
END_TEST

Suite *suite_client_login(void)
{
    Suite *suite = suite_create("client_login");
    TCase *tests = tcase_create("login");

    tcase_add_checked_fixture(tests, bench_setup, NULL);
    tcase_add_test(tests, test_everything_waits_for_the_login_of_each_connection);
    tcase_add_loop_test(tests, test_server_must_prove_the_password, 0, 2);
    tcase_add_test(tests, test_refused_login_is_repeated_in_a_new_session);
    tcase_add_test(tests, test_silent_login_is_left_without_a_ping);
    tcase_add_test(tests, test_late_login_overtakes_earlier_requests_and_holds_later_ones);
    tcase_add_test(tests, test_malformed_credentials_are_refused);
    tcase_add_loop_test(tests, test_kerberos_login_waits_for_the_last_reply, 0, 3);
    tcase_add_test(tests, test_only_an_unavailable_kdc_is_tried_again);
    suite_add_tcase(suite, tests);
    return suite;
}
