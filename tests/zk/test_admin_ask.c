/* Answers to IN_ASK in a simulated world: commands of the AdminServer, metrics, trace events of the
 * audit log. tests/live/admin.sh checks that the keys are those of Apache. */
#include "zk/help_admin.h"

#include "protocol/client/client.h"
#include "protocol/client/client_ask.h"
#include "protocol/server/server.h"
#include "sim/sim.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX 262144u
#define AUDITS_MAX 64u

static const char *const commands[] = {"configuration",
                                       "connections",
                                       "dirs",
                                       "dump",
                                       "environment",
                                       "get_trace_mask",
                                       "hash",
                                       "icfg",
                                       "isro",
                                       "last_snapshot",
                                       "leader",
                                       "monitor",
                                       "orst",
                                       "observers",
                                       "ruok",
                                       "server_stats",
                                       "set_trace_mask",
                                       "srst",
                                       "crst",
                                       "stats",
                                       "sysp",
                                       "voting_view",
                                       "watch_summary",
                                       "watches",
                                       "watches_by_path",
                                       "zabstate",
                                       "set_trace_mask\ntraceMask=7",
                                       "no such",
                                       "",
                                       "\"\\\x01\xff"};
#define COMMANDS (sizeof(commands) / sizeof(commands[0]))

static struct {
    struct sim *sim;
    uint32_t servers, client;
    uint64_t tag, answered; /* of the last request, and of the last one that was answered */
    size_t len;
    char answer[ANSWER_MAX];
    uint32_t audit_count;
    char audits[AUDITS_MAX][512];
} world;

static enum sim_verdict on_event(void *context, struct sim *sim, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    (void)context;
    (void)sim;
    if (event->at == SIM_AT_TRACE && effect->id == TRACE_AUDIT && event->process < world.servers) {
        ck_assert_uint_lt(world.audit_count, AUDITS_MAX);
        snprintf(world.audits[world.audit_count++], sizeof(world.audits[0]), "s%u %s %.*s",
                 event->process + 1, effect->a != 0 ? "failed" : "done", (int)effect->bytes.len,
                 (const char *)effect->bytes.at);
    }
    if (event->at == SIM_AT_ANSWER) {
        ck_assert_uint_lt(effect->bytes.len, ANSWER_MAX);
        world.answered = effect->b;
        world.len = effect->bytes.len;
        if (world.len > 0) {
            memcpy(world.answer, effect->bytes.at, world.len);
        }
        world.answer[world.len] = '\0';
    }
    return SIM_GO;
}

static void run_ms(uint64_t ms)
{
    sim_run(world.sim, sim_now(world.sim) + ms * 1000u);
}

/* Returns the answer of process `process`, in world.answer. */
static const char *ask_span(uint32_t process, struct span question)
{
    uint64_t tag = ++world.tag;

    sim_ask(world.sim, process, tag, question);
    for (uint32_t i = 0; i < 500 && world.answered != tag; i++) {
        run_ms(1);
    }
    ck_assert_uint_eq(world.answered, tag);
    return world.answer;
}

/* Send "json COMMAND" to server `s` (from 1). */
static const char *ask(uint32_t s, const char *command)
{
    char question[128];

    snprintf(question, sizeof(question), "json %s", command);
    return ask_span(s - 1, span_text(question));
}

static void open_world(uint32_t servers, const char *extra)
{
    struct sim_options options = {.fill = 0xa5};
    char lines[512];

    snprintf(lines, sizeof(lines), "%sterrarium.fact.user.name=zk\n", extra);
    memset(&world, 0, sizeof(world));
    world.sim = sim_open(&options);
    world.servers = servers;
    admin_add_servers(world.sim, servers, lines);
    sim_add_tap(world.sim, 1u << SIM_AT_ANSWER | 1u << SIM_AT_TRACE, on_event, NULL);
}

static void close_world(void)
{
    admin_close(world.sim);
}

static uint32_t server_with(enum server_role role)
{
    return admin_server_with(world.sim, world.servers, role);
}

static void connect_client(uint32_t s)
{
    char config[64];

    snprintf(config, sizeof(config), "timeout=10000\nhosts=s%u:2181", s);
    world.client = sim_add(world.sim, "c1", &client_ops, span_text(config));
    sim_start(world.sim, world.client);
    run_ms(200);
    ck_assert_int_eq(client_get_state(sim_self(world.sim, world.client)), CLIENT_CONNECTED);
}

static void client_asks(const struct wire_request *request)
{
    struct mem_heap heap;
    struct bytes question;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&question, &heap.mem);
    client_ask_encode(&question, request);
    ask_span(world.client, bytes_span(&question));
    bytes_drop(&question);
}

static void client_creates(const char *path, int32_t flags)
{
    client_asks(&(struct wire_request){.type = OP_CREATE,
                                       .path = span_text(path),
                                       .data = span_text("x"),
                                       .acl = acl_open(),
                                       .flags = flags});
}

/* ---- is it JSON? ---- */

/* Check that strings are escaped, brackets are balanced, and commas and colons are where they must
 * be: enough to find mistakes of a printer. */
static void expect_json(const char *text, size_t len)
{
    char open[16];
    uint32_t depth = 0;
    bool value_ended = false;

    for (size_t i = 0; i < len; i++) {
        char c = text[i];

        if (c == '"') {
            ck_assert_msg(!value_ended, "two values without a comma at %zu:\n%s", i, text);
            for (i++; i < len && text[i] != '"'; i++) {
                ck_assert_msg((uint8_t)text[i] >= ' ', "control byte at %zu:\n%s", i, text);
                i += text[i] == '\\' ? 1 : 0;
            }
            ck_assert_msg(i < len, "a string does not end:\n%s", text);
            value_ended = true;
        } else if (c == '{' || c == '[') {
            ck_assert_msg(!value_ended && depth < sizeof(open), "bracket at %zu:\n%s", i, text);
            open[depth++] = c;
        } else if (c == '}' || c == ']') {
            ck_assert_msg(depth > 0 && open[depth - 1] == (c == '}' ? '{' : '['),
                          "bracket at %zu:\n%s", i, text);
            depth--;
            value_ended = true;
        } else if (c == ',' || c == ':') {
            ck_assert_msg(value_ended, "nothing before %zu:\n%s", i, text);
            value_ended = false;
        } else if (c != ' ' && c != '\n') {
            ck_assert_msg(strchr("truefalsn-0123456789.E", c) != NULL, "%c at %zu:\n%s", c, i,
                          text);
            value_ended = i + 1 < len && strchr(" \n,]}", text[i + 1]) != NULL;
        }
    }
    ck_assert_msg(depth == 0 && value_ended, "it does not end:\n%s", text);
}

/* ---- the tests ---- */

/* From the very start, while a leader is found, lost and found again. */
START_TEST(test_every_state_answers_json)
{
    bool seen_election = false;
    bool seen_broadcast = false;

    open_world(4, "");
    for (uint32_t i = 0; i < 600; i++) {
        uint32_t s = 1 + i % 4;

        if (i == 300) {
            sim_crash(world.sim, server_with(ROLE_LEADING) - 1, SIM_KILL);
        }
        if (sim_self(world.sim, s - 1) == NULL) {
            continue;
        }
        ask(s, commands[i % COMMANDS]);
        if (world.len > 0) { /* before its start there is no answer */
            expect_json(world.answer, world.len);
            ck_assert_ptr_nonnull(strstr(world.answer, "\"command\" : "));
        }
        ask(s, "zabstate");
        seen_election |= strstr(world.answer, "\"zabstate\" : \"election\"") != NULL;
        seen_broadcast |= strstr(world.answer, "\"zabstate\" : \"broadcast\"") != NULL;
        run_ms(3);
    }
    ck_assert(seen_election && seen_broadcast);
    close_world();
}
END_TEST

static uint32_t count_of(const char *text, const char *part)
{
    uint32_t count = 0;

    for (const char *at = text; (at = strstr(at, part)) != NULL; at += strlen(part)) {
        count++;
    }
    return count;
}

START_TEST(test_observers_are_told_by_their_leader)
{
    open_world(4, "");
    run_ms(3000);
    ask(server_with(ROLE_LEADING), "observers");
    ck_assert_ptr_nonnull(strstr(world.answer, "\"synced_observers\" : 1"));
    ck_assert_ptr_nonnull(strstr(world.answer, "\"sid\" : 4"));
    ck_assert_ptr_null(strstr(world.answer, "\"packets_received\" : 0,"));
    ask(server_with(ROLE_LEADING), "orst");
    ask(server_with(ROLE_LEADING), "observers");
    ck_assert_ptr_nonnull(strstr(world.answer, "\"packets_sent\" : 0,"));
    connect_client(4);
    client_creates("/a", 0);
    ask(server_with(ROLE_LEADING), "observers");
    ck_assert_ptr_nonnull(strstr(world.answer, "\"requests\" : 2,")); /* the session, the znode */
    ck_assert_ptr_null(strstr(world.answer, "\"last_zxid\" : -1"));
    ask(server_with(ROLE_FOLLOWING), "observers");
    ck_assert_ptr_nonnull(strstr(world.answer, "\"synced_observers\" : 0"));
    close_world();
}
END_TEST

/* Each session is listed once, local ones too, under the time at which it expires. */
START_TEST(test_dump_has_local_and_global_sessions)
{
    uint32_t leader;

    open_world(3, "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true\n");
    run_ms(3000);
    leader = server_with(ROLE_LEADING);
    connect_client(leader);
    ask(leader, "dump");
    ck_assert_uint_eq(count_of(world.answer, "\" : [ "), 1);
    client_creates("/e", MODE_EPHEMERAL);
    ask(leader, "dump");
    expect_json(world.answer, world.len);
    ck_assert_uint_eq(count_of(world.answer, "\" : [ "), 2); /* its end, its ephemeral */
    ck_assert_ptr_nonnull(strstr(world.answer, "[ \"/e\" ]"));
    close_world();
}
END_TEST

START_TEST(test_configuration_hides_secrets_and_the_driver)
{
    open_world(1, "ssl.keyStore.password=hush\nssl.trustStore.passwordPath=/etc/pw\n"
                  "DigestAuthenticationProvider.superDigest=super:hush\nunknown.key=\"x\\\\y\"\n");
    run_ms(1000);
    ask(1, "icfg");
    expect_json(world.answer, world.len);
    ck_assert_ptr_null(strstr(world.answer, "hush"));
    ck_assert_ptr_null(strstr(world.answer, "terrarium.fact"));
    ck_assert_ptr_nonnull(strstr(world.answer, "passwordPath=/etc/pw\\n"));
    ck_assert_ptr_nonnull(strstr(world.answer, "superDigest=***\\n"));
    ask(1, "sysp");
    expect_json(world.answer, world.len);
    ck_assert_ptr_null(strstr(world.answer, "hush"));
    ck_assert_ptr_nonnull(strstr(world.answer, "\"zookeeper.unknown.key\" : \"\\\"x\\\\y\\\"\""));
    ck_assert_ptr_null(strstr(world.answer, "zookeeper.dataDir"));
    close_world();
}
END_TEST

static const char *const secret_lines[] = {
    "ssl.keyStore.password hush\n",
    "  ssl.keyStore.password\t: hush=hush\r\n",
    "ssl.keyStore.password=\\\n  hush\\\r\n  hush\n",
    "ssl.keyStore.pass\\\n  word=hush\n",
    "ssl.keyStore.pass\\u0077ord=hush\n",
    "a=1\rssl.keyStore.password=hush\r",
    "\\\nssl.keyStore.password=hush\n",
    "zookeeper.SSL.KEYSTORE.PASSWORD=hush\n",
    "ssl.keyStore.passwordPlain=hush\n",
    "#ssl.keyStore.password=hush\n",
    "! ssl.keyStore.password=\\\n#  hush\\\n#  hush\n",
    "a=1 # the password is hush\n",
    "jaas=Module required password=\"hush\";\n",
};

START_TEST(test_no_syntax_reveals_a_password)
{
    char config[256];

    snprintf(config, sizeof(config), "# before\nkey=/run/secrets/key\n%slast : kept\n# after\n",
             secret_lines[_i]);
    open_world(1, config);
    run_ms(1000);

    ask(1, "icfg");
    ck_assert_msg(strstr(world.answer, "hush") == NULL, "%s", world.answer);
    ck_assert_ptr_nonnull(strstr(world.answer, "# before\\nkey=/run/secrets/key\\n"));
    ck_assert_ptr_nonnull(strstr(world.answer, "last : kept\\n# after"));
    ask(1, "sysp");
    ck_assert_msg(strstr(world.answer, "hush") == NULL, "%s", world.answer);
    close_world();
}
END_TEST

START_TEST(test_metrics_go_on_without_service)
{
    open_world(3, "");
    run_ms(3000);
    ask_span(0, span_text("metrics"));
    ck_assert_ptr_nonnull(strstr(world.answer, "\nznode_count "));
    ck_assert_ptr_nonnull(strstr(world.answer, "# TYPE fsynctime summary\n"));
    sim_crash(world.sim, 1, SIM_KILL);
    sim_crash(world.sim, 2, SIM_KILL);
    run_ms(30000);
    ask_span(0, span_text("metrics"));
    ck_assert_ptr_null(strstr(world.answer, "\nznode_count "));
    ck_assert_ptr_nonnull(strstr(world.answer, "\nlooking_count 2.0\n"));
    ask(1, "monitor");
    ck_assert_ptr_nonnull(strstr(world.answer, "not currently serving requests"));
    close_world();
}
END_TEST

/* The metric with this name and label in world.answer. */
static uint32_t metric(const char *name)
{
    char line[128];
    const char *at;

    snprintf(line, sizeof(line), "\n%s ", name);
    at = strstr(world.answer, line);
    ck_assert_msg(at != NULL, "no %s", name);
    return (uint32_t)strtoul(at + strlen(line), NULL, 10);
}

/* Apache's exporter has quantiles for each learner and namespace, and samples ack_latency at every
 * zxid that is a multiple of 1,000. */
START_TEST(test_metrics_have_quantiles_by_key)
{
    uint32_t leader;
    uint32_t follower;
    char name[80];

    open_world(3, "terrarium.fact.files=1024\n");
    run_ms(3000);
    leader = server_with(ROLE_LEADING);
    follower = server_with(ROLE_FOLLOWING);
    connect_client(follower);
    for (uint32_t i = 0; i < 1000; i++) {
        client_creates("/a", 0);
    }
    run_ms(3000);

    ask_span(leader - 1, span_text("metrics"));
    snprintf(name, sizeof(name), "ack_latency_count{key=\"%u\",}", follower);
    ck_assert_uint_eq(metric(name), 1);
    snprintf(name, sizeof(name), "ack_latency{key=\"%u\",quantile=\"0.99\",}", follower);
    ck_assert_uint_lt(metric(name), 1000);
    snprintf(name, sizeof(name), "learner_handler_qp_time_ms{key=\"%u\",quantile=\"0.9\",}",
             follower);
    ck_assert_uint_lt(metric(name), 1000);
    ck_assert_uint_eq(metric("write_per_namespace{key=\"a\",quantile=\"0.5\",}"),
                      metric("write_per_namespace_sum{key=\"a\",}"));
    ck_assert_uint_eq(metric("max_file_descriptor_count"), 1024);
    snprintf(name, sizeof(name), "\"cnt_%u_ack_latency\" : 1", follower);
    ck_assert_ptr_nonnull(strstr(ask(leader, "monitor"), name));

    ask_span(follower - 1, span_text("metrics"));
    ck_assert_uint_eq(metric("op_count_create"), 1); /* the others were refused */
    ck_assert_uint_eq(metric("op_count_create_session"), 1);
    ck_assert_uint_eq(metric("op_count_total"), 2 + metric("op_count_ping"));
    ck_assert_uint_gt(metric("updatelatency{quantile=\"0.99\",}"), 0);
    run_ms(600000);
    ask_span(follower - 1, span_text("metrics"));
    ck_assert_uint_eq(metric("updatelatency{quantile=\"0.99\",}"), 0);
    ck_assert_uint_eq(metric("updatelatency_count"), 1001);
    close_world();
}
END_TEST

/* Dashboards draw these: what waits for each learner, and writes of others. */
START_TEST(test_metrics_of_learners_and_commits)
{
    uint32_t leader;
    uint32_t follower;
    char name[80];

    open_world(3, "");
    run_ms(3000);
    leader = server_with(ROLE_LEADING);
    follower = server_with(ROLE_FOLLOWING);
    connect_client(follower);
    for (uint32_t i = 0; i < 5; i++) {
        client_creates("/a", 0); /* refused from the second on, which are transactions, too */
    }
    run_ms(3000);
    ask_span(leader - 1, span_text("metrics"));
    for (uint32_t s = 1; s <= 3; s++) {
        snprintf(name, sizeof(name), "learner_handler_qp_size_count{key=\"%u\",}", s);
        if (s == leader) {
            ck_assert_ptr_null(strstr(world.answer, name));
            continue;
        }
        ck_assert_uint_ge(metric(name), 4);
        snprintf(name, sizeof(name), "learner_handler_qp_time_ms_count{key=\"%u\",}", s);
        ck_assert_uint_ge(metric(name), 4);
        snprintf(name, sizeof(name), "learner_waiting_bytes{key=\"%u\",}", s);
        ck_assert_uint_le(metric(name), 65536);
        snprintf(name, sizeof(name), "learner_lag_transactions{key=\"%u\",}", s);
        ck_assert_uint_eq(metric(name), 0);
        snprintf(name, sizeof(name), "learner_lag_seconds{key=\"%u\",} 0.0\n", s);
        ck_assert_ptr_nonnull(strstr(world.answer, name));
    }
    ck_assert_uint_ge(metric("server_write_committed_time_ms_count"), 6);
    ck_assert_uint_eq(metric("local_write_committed_time_ms_count"), 0);
    ask_span(follower - 1, span_text("metrics"));
    ck_assert_uint_ge(metric("local_write_committed_time_ms_count"), 5);
    ck_assert_ptr_null(strstr(world.answer, "learner_handler_qp_size"));
    close_world();
}
END_TEST

static void expect_audit(uint32_t index, const char *expected)
{
    ck_assert_uint_lt(index, world.audit_count);
    ck_assert_msg(strstr(world.audits[index], expected) != NULL, "%s", world.audits[index]);
}

/* Requests are noted on the server of the client, and nodes that are deleted with a session on
 * every server. */
START_TEST(test_audit_trace_events)
{
    uint32_t follower;
    char server[8];

    open_world(3, "audit.enable=true\n");
    run_ms(3000);
    follower = server_with(ROLE_FOLLOWING);
    snprintf(server, sizeof(server), "s%u ", follower);
    connect_client(follower);
    client_creates("/a", 0);
    client_creates("/a", 0);
    client_creates("/e", MODE_EPHEMERAL);
    client_creates("/bad\tpath\n", 0);
    ck_assert_uint_eq(world.audit_count, 4);
    for (uint32_t i = 0; i < 4; i++) {
        expect_audit(i, server);
    }
    expect_audit(0, "done session=0x");
    expect_audit(0, "\toperation=create\tznode=/a\tznode_type=persistent\tresult=success");
    expect_audit(1, "failed session=0x");
    expect_audit(1, "\tznode=/a\tznode_type=persistent\tresult=failure");
    expect_audit(2, "\tznode=/e\tznode_type=ephemeral\tresult=success");
    expect_audit(3, "\tznode=/bad\\x09path\\x0a\tznode_type=persistent\tresult=failure");
    sim_crash(world.sim, world.client, SIM_KILL);
    run_ms(30000);
    ck_assert_uint_eq(world.audit_count, 7);
    for (uint32_t i = 4; i < 7; i++) {
        expect_audit(i, "\tuser=zk\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode="
                        "/e\tresult=success");
    }
    close_world();
}
END_TEST

START_TEST(test_no_audit_unless_asked_for)
{
    open_world(1, "");
    run_ms(1000);
    connect_client(1);
    client_creates("/a", 0);
    ck_assert_uint_eq(world.audit_count, 0);
    close_world();
}
END_TEST

Suite *suite_admin_ask(void)
{
    Suite *suite = suite_create("admin_ask");
    TCase *tests = tcase_create("asks");

    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, test_every_state_answers_json);
    tcase_add_test(tests, test_observers_are_told_by_their_leader);
    tcase_add_test(tests, test_dump_has_local_and_global_sessions);
    tcase_add_test(tests, test_configuration_hides_secrets_and_the_driver);
    tcase_add_loop_test(tests, test_no_syntax_reveals_a_password, 0,
                        sizeof(secret_lines) / sizeof(secret_lines[0]));
    tcase_add_test(tests, test_metrics_go_on_without_service);
    tcase_add_test(tests, test_metrics_of_learners_and_commits);
    tcase_add_test(tests, test_metrics_have_quantiles_by_key);
    tcase_add_test(tests, test_audit_trace_events);
    tcase_add_test(tests, test_no_audit_unless_asked_for);
    suite_add_tcase(suite, tests);
    return suite;
}
