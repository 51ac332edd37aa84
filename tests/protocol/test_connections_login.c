/* SASL logins on the client port. The test plays the driver's part of Kerberos. */
#include "base/array.h"
#include "base/codec/kerberos_message.h"
#include "protocol/help_pipe.h"

#include <check.h>
#include <stdio.h>

#define DIGEST \
    "terrarium.jaas=Server { M required user_bob=pw user_super=pw \"user_eve@mail\"=pw; };\n"
#define KERBEROS "terrarium.jaas=Server { Krb5LoginModule required useKeyTab=true principal=z; };\n"
#define REQUIRED "sessionRequireClientSASLAuth=true\n"
#define ALLOWED  "allowSaslFailedClients=true\n"
#define TIMEOUT_MS 12000

static struct mem_heap heap;
static struct config config;
static struct metrics metrics;
static struct pipe *server;

static void start(const char *settings)
{
    static char text[1024];
    struct pipe_options options = pipe_options_default();
    struct config_error error;

    mem_heap_init(&heap, UINT64_MAX);
    snprintf(text, sizeof(text), "dataDir=/d\ntickTime=2000\n%s", settings);
    ck_assert_msg(config_parse(&config, &heap.mem, span_text(text), &error) == ERR_OK, "%s",
                  error.why);
    metrics_reset(&metrics);
    options.connections = connections_options_of(&config);
    options.connections.metrics = &metrics;
    options.prep = prep_options_of(&config, true);
    options.confirms = true;
    options.locals = config.local_sessions;
    server = pipe_make(&options);
    (void)pipe_connect(server, 0, TIMEOUT_MS);
}

static void stop(void)
{
    pipe_drop(server);
    config_drop(&config);
}

static void send_token(uint32_t conn, struct span token)
{
    pipe_send(server, conn, 7, &(struct wire_request){.type = OP_SASL, .data = token});
}

/* Returns the code of the last reply, and ZK_NOAUTH for a reply without proof. */
static int32_t log_in(uint32_t conn, const char *user, const char *password)
{
    const struct sasl_credentials own = {
        .mechanism = SASL_DIGEST_MD5, .username = span_text(user), .password = span_text(password)};
    struct sasl_login *login = sasl_make(&heap.mem, &(struct sasl_options){.credentials = &own});
    struct sasl_result result = sasl_step(login, span_text(""), NULL);
    struct wire_reply reply;
    int32_t code = ZK_OK;

    while (code == ZK_OK && result.status == SASL_SEND) {
        send_token(conn, result.token);
        code = pipe_expect(server, conn, 7, &reply, OP_SASL);
        result = code == ZK_OK ? sasl_step(login, reply.data, NULL) : result;
    }
    sasl_drop(login);
    return code == ZK_OK && result.status != SASL_DONE ? ZK_NOAUTH : code;
}

static void respond(uint64_t tag, enum kerberos_outcome outcome, const char *name)
{
    const struct kerberos_response response = {.tag = tag,
                                               .outcome = outcome,
                                               .name = span_text(name),
                                               .default_realm = span_text("HOME"),
                                               .reason = span_text("the driver's reason")};
    struct bytes datagram;

    bytes_init(&datagram, &heap.mem);
    kerberos_response_write(&datagram, &response);
    pipe_post(server, KERBEROS_PROCESS, bytes_span(&datagram));
    bytes_drop(&datagram);
}

/* The identities in the reply to whoAmI, without the address. */
static const char *take_identities(uint32_t conn)
{
    static char ids[256];
    struct wire_reply reply;
    struct wire_id id;
    struct text text;

    ck_assert_int_eq(pipe_expect(server, conn, 8, &reply, OP_WHO_AM_I), ZK_OK);
    text_init(&text, ids, sizeof(ids));
    while (wire_next_id(&reply.strings, &id)) {
        if (!span_is(id.scheme, "ip")) {
            text_span(&text, id.scheme);
            text_char(&text, ':');
            text_span(&text, id.id);
            text_char(&text, ' ');
        }
    }
    return ids;
}

static void ask_identities(uint32_t conn)
{
    pipe_send(server, conn, 8, &(struct wire_request){.type = OP_WHO_AM_I});
}

static const char *identities(uint32_t conn)
{
    ask_identities(conn);
    return take_identities(conn);
}

static int32_t create_for(uint32_t conn, const char *path, const char *scheme, const char *id)
{
    struct wire_request create = pipe_create(path, "x", 0);
    struct bytes raw;
    int32_t code;

    bytes_init(&raw, &heap.mem);
    acl_write_item(
        &raw, (struct acl){.perms = PERM_ALL, .scheme = span_text(scheme), .id = span_text(id)});
    create.acl = (struct acl_list){.raw = bytes_span(&raw), .count = 1};
    code = pipe_call(server, conn, &create, NULL);
    bytes_drop(&raw);
    return code;
}

/* The code of a read and of a write, which must agree. */
static int32_t use(uint32_t conn, const char *path)
{
    struct wire_request get = pipe_read(OP_GET_DATA, path, false);
    struct wire_request set = pipe_set(path, "y");
    int32_t code = pipe_call(server, conn, &get, NULL);

    ck_assert_int_eq(pipe_call(server, conn, &set, NULL), code);
    return code;
}

static uint32_t count_traces(enum trace_kind kind, const char *part)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < server->trace_event_count; i++) {
        const struct pipe_trace *trace = &server->trace_events[i];

        count += trace->kind == kind && strstr(trace->text, part) != NULL ? 1 : 0;
    }
    return count;
}

/* ---- DIGEST-MD5 ---- */

static const struct {
    const char *settings, *user, *password;
    int32_t code;
    const char *identities; /* NULL: the connection is closed */
} logins[] = {
    {DIGEST, "bob", "pw", ZK_OK, "sasl:bob "},
    {DIGEST REQUIRED, "bob", "pw", ZK_OK, "sasl:bob "},
    {DIGEST "localSessionsEnabled=true\n", "bob", "pw", ZK_OK, "sasl:bob "},
    {DIGEST "superUser=bob\n", "bob", "pw", ZK_OK, "sasl:bob super: "},
    {DIGEST "zookeeper.superUser.ops=bob\n", "bob", "pw", ZK_OK, "sasl:bob super: "},
    {DIGEST "superUser=bo\nsuperUsers=bob\n", "bob", "pw", ZK_OK, "sasl:bob "},
    {DIGEST, "eve@mail", "pw", ZK_OK, "sasl:eve@mail "},
    {DIGEST "SASLAuthenticationProvider.superPassword=s\n", "super", "s", ZK_OK, "sasl:super "},
    {DIGEST "SASLAuthenticationProvider.superPassword=s\n", "super", "pw", ZK_AUTHFAILED, NULL},
    {DIGEST "SASLAuthenticationProvider.superPassword=s\n", "bob", "s", ZK_AUTHFAILED, NULL},
    {DIGEST, "bob", "wrong", ZK_AUTHFAILED, NULL},
    {DIGEST ALLOWED "superUser=bob\n", "bob", "wrong", ZK_NOAUTH, ""},
    {DIGEST ALLOWED REQUIRED, "bob", "wrong", ZK_SESSIONCLOSEDREQUIRESASLAUTH, NULL},
    {DIGEST "enforce.auth.enabled=true\nenforce.auth.schemes=digest, sasl\n", "bob", "wrong",
     ZK_SESSIONCLOSEDREQUIRESASLAUTH, NULL},
    {DIGEST "enforce.auth.enabled=true\nenforce.auth.schemes=digest\n", "bob", "wrong",
     ZK_AUTHFAILED, NULL},
    {KERBEROS, "bob", "pw", ZK_AUTHFAILED, NULL},
    {"", "bob", "pw", ZK_NOAUTH, ""},
};

START_TEST(test_a_login_gives_an_identity_or_an_error)
{
    bool succeeds = logins[_i].code == ZK_OK;

    start(logins[_i].settings);

    ck_assert_int_eq(log_in(0, logins[_i].user, logins[_i].password), logins[_i].code);

    ck_assert_pstr_eq(server->conns[0].closed ? NULL : identities(0), logins[_i].identities);
    ck_assert_uint_eq(count_traces(TRACE_LOGGED_IN, logins[_i].user), succeeds);
    ck_assert_uint_eq(count_traces(TRACE_TURNED_AWAY, ""), !succeeds);
    ck_assert_uint_eq(metrics.counters[METRIC_SASL_LOGINS], succeeds);
    ck_assert_uint_eq(metrics.counters[METRIC_AWAY_LOGIN], !succeeds);
}
END_TEST

START_TEST(test_acls_admit_the_name_that_has_logged_in)
{
    start(DIGEST "letAnySaslUserDoX=all\naudit.enable=true\n");
    (void)pipe_connect(server, 1, TIMEOUT_MS);
    (void)pipe_connect(server, 2, TIMEOUT_MS);
    ck_assert_int_eq(log_in(0, "bob", "pw"), ZK_OK);
    ck_assert_int_eq(log_in(2, "super", "pw"), ZK_OK);

    ck_assert_int_eq(create_for(0, "/bob", "auth", ""), ZK_OK);
    ck_assert_int_eq(create_for(1, "/ann", "sasl", "ann"), ZK_OK);
    ck_assert_int_eq(create_for(1, "/all", "sasl", "all"), ZK_OK);

    ck_assert_uint_eq(count_traces(TRACE_AUDIT, "user=bob,"), 1);
    ck_assert_int_eq(use(0, "/bob"), ZK_OK);
    ck_assert_int_eq(use(0, "/ann"), ZK_NOAUTH);
    ck_assert_int_eq(use(0, "/all"), ZK_OK);
    ck_assert_int_eq(use(1, "/bob"), ZK_NOAUTH);
    ck_assert_int_eq(use(1, "/all"), ZK_NOAUTH);
    ck_assert_int_eq(use(2, "/ann"), ZK_OK);
}
END_TEST

START_TEST(test_the_audit_log_has_no_user_for_the_scheme_super)
{
    start(DIGEST "superUser=bob\naudit.enable=true\n");
    ck_assert_int_eq(log_in(0, "bob", "pw"), ZK_OK);

    pipe_call_create(server, 0, "/a", MODE_PERSISTENT);

    ck_assert_uint_eq(count_traces(TRACE_AUDIT, "user=bob,"), 1);
}
END_TEST

START_TEST(test_a_connection_gets_one_guess)
{
    start(DIGEST ALLOWED);
    ck_assert_int_eq(log_in(0, "bob", _i == 0 ? "wrong" : "pw"), _i == 0 ? ZK_NOAUTH : ZK_OK);

    ck_assert_int_eq(log_in(0, "super", "pw"), ZK_NOAUTH);

    ck_assert_str_eq(identities(0), _i == 0 ? "" : "sasl:bob ");
}
END_TEST

START_TEST(test_half_a_login_does_not_satisfy_the_requirement)
{
    start(DIGEST REQUIRED);
    send_token(0, span_text(""));
    ck_assert_int_eq(pipe_expect(server, 0, 7, NULL, OP_SASL), ZK_OK);

    ask_identities(0);

    ck_assert_int_eq(pipe_expect(server, 0, 8, NULL, OP_WHO_AM_I), ZK_SESSIONCLOSEDREQUIRESASLAUTH);
    ck_assert(server->conns[0].closed);
}
END_TEST

START_TEST(test_a_client_that_must_log_in_gets_little_memory_and_time)
{
    static uint8_t name[20000];
    struct wire_request auth = {
        .type = OP_AUTH, .scheme = span_text("digest"), .data = span_make(name, sizeof(name))};

    start(DIGEST REQUIRED);
    memset(name, 'a', sizeof(name));
    pipe_send(server, 0, -4, &auth);
    ck_assert_int_eq(pipe_expect(server, 0, -4, NULL, OP_AUTH), ZK_AUTHFAILED);

    (void)pipe_connect(server, 1, TIMEOUT_MS);
    auth.data = span_text("a:b");
    for (int i = 0; i < 16 && !server->conns[1].closed; i++) {
        pipe_send(server, 1, -4, &auth);
        pipe_advance(server, 1000000);
    }
    ck_assert(server->conns[1].closed);
}
END_TEST

START_TEST(test_failures_are_logged_once_for_each_cause)
{
    start(DIGEST);

    for (uint32_t conn = 1; conn <= 6; conn++) {
        (void)pipe_connect_from(server, conn, TIMEOUT_MS, "10.0.0.9:1");
        ck_assert_int_eq(log_in(conn, conn <= 3 ? "bob" : "a\nb", "wrong"), ZK_AUTHFAILED);
    }

    ck_assert_uint_eq(count_traces(TRACE_TURNED_AWAY, ""), 2);
    ck_assert_uint_eq(count_traces(TRACE_TURNED_AWAY, "10.0.0.9 as \"bob\": the password is wrong"),
                      1);
    ck_assert_uint_eq(count_traces(TRACE_TURNED_AWAY, "as \"a\\nb\": the user is unknown"), 1);
    ck_assert_uint_eq(metrics.auth_failed, 6);
}
END_TEST

/* A client may wait for its KDC for longer than the lease, and sends no pings meanwhile. */
START_TEST(test_a_late_token_renews_the_lease)
{
    start(DIGEST);
    pipe_advance(server, TIMEOUT_MS * UINT64_C(1000) / 2);

    ck_assert_int_eq(log_in(0, "bob", "pw"), ZK_OK);
}
END_TEST

START_TEST(test_an_identity_survives_a_failover_but_not_its_connection)
{
    start(DIGEST);
    ck_assert_int_eq(log_in(0, "bob", "pw"), ZK_OK);

    pipe_lose_lead(server);
    pipe_lead_again(server);
    ck_assert_str_eq(identities(0), "sasl:bob ");

    pipe_hang_up(server, 0);
    (void)pipe_connect(server, 0, TIMEOUT_MS);
    ck_assert_str_eq(identities(0), "");
}
END_TEST

START_TEST(test_a_read_only_server_accepts_logins)
{
    static const uint8_t password[16];
    struct wire_connect connect = pipe_connect_with(0, TIMEOUT_MS, password);
    struct bytes frame;

    start(DIGEST REQUIRED);
    pipe_go_read_only(server);
    connect.read_only = true;
    pipe_open(server, 1);
    pipe_send_connect(server, 1, &connect);
    bytes_init(&frame, &heap.mem);
    ck_assert(pipe_next_frame(server, 1, &frame));
    bytes_drop(&frame);

    ck_assert_int_eq(log_in(1, "bob", "pw"), ZK_OK);
    ck_assert_str_eq(identities(1), "sasl:bob ");
}
END_TEST

/* ---- Kerberos ---- */

static const struct {
    const char *settings;
    enum kerberos_outcome outcome;
    const char *principal;
    const char *identities; /* NULL: AUTHFAILED */
} tickets[] = {
    {KERBEROS, KERBEROS_DONE, "kafka/h@HOME", "sasl:kafka/h@HOME "},
    {KERBEROS "kerberos.removeHostFromPrincipal=true\n", KERBEROS_DONE, "kafka/h@HOME",
     "sasl:kafka@HOME "},
    {KERBEROS "kerberos.removeRealmFromPrincipal=true\nsuperUser=ops\n", KERBEROS_DONE, "ops@HOME",
     "sasl:ops super: "},
    {KERBEROS "kerberos.removeRealmFromPrincipal=true\nsuperUser=ops\n", KERBEROS_DONE, "ops@AWAY",
     "sasl:ops@AWAY "},
    {KERBEROS "security.auth_to_local=RULE:[1:$1]s/.*//\n", KERBEROS_DONE, "ops@AWAY", NULL},
    {KERBEROS "security.auth_to_local=RULE:[1:x$1]\n", KERBEROS_DONE, "ops@AWAY",
     "sasl:xops@AWAY "},
    {KERBEROS, KERBEROS_DONE, "", NULL},
    {KERBEROS, KERBEROS_SEND, "ops@HOME", ""},
    {KERBEROS, KERBEROS_REFUSED, "ops@HOME", NULL},
    {KERBEROS, KERBEROS_UNUSABLE, "", NULL},
};

START_TEST(test_requests_after_a_token_wait_for_its_outcome)
{
    const char *expected = tickets[_i].identities;
    struct wire_reply reply;

    start(tickets[_i].settings);
    send_token(0, span_text("ticket"));
    ask_identities(0);
    pipe_expect_nothing(server, 0);

    respond(server->kerberos_tag, tickets[_i].outcome, tickets[_i].principal);

    ck_assert_int_eq(pipe_expect(server, 0, 7, &reply, OP_SASL),
                     expected != NULL ? ZK_OK : ZK_AUTHFAILED);
    ck_assert_pstr_eq(server->conns[0].closed ? NULL : take_identities(0), expected);
    pipe_expect_nothing(server, 0);
}
END_TEST

START_TEST(test_a_busy_driver_makes_the_client_retry)
{
    start(KERBEROS ALLOWED);
    send_token(0, span_text("ticket"));

    respond(server->kerberos_tag, KERBEROS_UNAVAILABLE, "");

    ck_assert(server->conns[0].closed);
    pipe_expect_nothing(server, 0);
    ck_assert_uint_eq(count_traces(TRACE_TURNED_AWAY, "the driver's reason"), 1);
}
END_TEST

START_TEST(test_a_response_does_not_reach_the_next_user_of_the_connection_number)
{
    uint64_t old_tag;

    start(KERBEROS);
    send_token(0, span_text("ticket"));
    old_tag = server->kerberos_tag;
    pipe_hang_up(server, 0);
    (void)pipe_connect(server, 0, TIMEOUT_MS);
    send_token(0, span_text("forged"));

    respond(old_tag, KERBEROS_DONE, "ops@HOME");

    pipe_expect_nothing(server, 0);
    ck_assert_uint_eq(count_traces(TRACE_LOGGED_IN, ""), 0);
}
END_TEST

START_TEST(test_a_response_during_a_failover_is_answered_after_it)
{
    start(KERBEROS);
    send_token(0, span_text("ticket"));
    ask_identities(0);
    pipe_lose_lead(server);

    respond(server->kerberos_tag, KERBEROS_DONE, "ops@HOME");
    pipe_expect_nothing(server, 0);
    pipe_refute(server, false); /* the login depends on no transaction */
    pipe_lead_again(server);

    ck_assert_int_eq(pipe_expect(server, 0, 7, NULL, OP_SASL), ZK_OK);
    ck_assert_str_eq(take_identities(0), "sasl:ops@HOME ");
}
END_TEST

START_TEST(test_a_login_has_a_limited_number_of_steps)
{
    start(KERBEROS);
    for (uint32_t i = 0; i < SASL_STEPS_MAX; i++) {
        send_token(0, span_text("ticket"));
        respond(server->kerberos_tag, KERBEROS_SEND, "");
        ck_assert_int_eq(pipe_expect(server, 0, 7, NULL, OP_SASL), ZK_OK);
    }

    send_token(0, span_text("ticket"));

    ck_assert_int_eq(pipe_expect(server, 0, 7, NULL, OP_SASL), ZK_AUTHFAILED);
}
END_TEST

Suite *suite_connections_login(void);
Suite *suite_connections_login(void)
{
    Suite *suite = suite_create("connections_login");
    TCase *all = tcase_create("all");

    tcase_add_checked_fixture(all, NULL, stop);
    tcase_add_loop_test(all, test_a_login_gives_an_identity_or_an_error, 0, ARRAY_COUNT(logins));
    tcase_add_test(all, test_acls_admit_the_name_that_has_logged_in);
    tcase_add_test(all, test_the_audit_log_has_no_user_for_the_scheme_super);
    tcase_add_loop_test(all, test_a_connection_gets_one_guess, 0, 2);
    tcase_add_test(all, test_half_a_login_does_not_satisfy_the_requirement);
    tcase_add_test(all, test_a_client_that_must_log_in_gets_little_memory_and_time);
    tcase_add_test(all, test_failures_are_logged_once_for_each_cause);
    tcase_add_test(all, test_a_late_token_renews_the_lease);
    tcase_add_test(all, test_an_identity_survives_a_failover_but_not_its_connection);
    tcase_add_test(all, test_a_read_only_server_accepts_logins);
    tcase_add_loop_test(all, test_requests_after_a_token_wait_for_its_outcome, 0,
                        ARRAY_COUNT(tickets));
    tcase_add_test(all, test_a_busy_driver_makes_the_client_retry);
    tcase_add_test(all, test_a_response_does_not_reach_the_next_user_of_the_connection_number);
    tcase_add_test(all, test_a_response_during_a_failover_is_answered_after_it);
    tcase_add_test(all, test_a_login_has_a_limited_number_of_steps);
    suite_add_tcase(suite, all);
    return suite;
}
