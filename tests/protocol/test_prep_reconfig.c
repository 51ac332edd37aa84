/* Prep: why a reconfig is refused, in which order, and the transaction of a successful one. */
#include "protocol/help_prep.h"

#include "tree/path.h"

#include <check.h>

#define LINES(n) "server." #n "=s" #n ":2888:3888:participant;0.0.0.0:2181\n"

static struct mem_heap heap;
static struct config config;
static struct membership committed;
static struct membership in_flight;
static struct ensemble ensemble;
static uint64_t synced; /* bits of the servers that are up to date */

static bool is_synced(void *context, const struct membership *next)
{
    uint64_t bits = 0;

    (void)context;
    for (uint32_t i = 0; i < next->count; i++) {
        bits |= (synced >> next->members[i].sid & 1) != 0 ? UINT64_C(1) << i : 0;
    }
    return membership_has_quorum(next, bits);
}

static void begin(const char *lines, const char *members)
{
    struct prep_options options;
    struct config_error error;
    char text[400];
    struct text config_text;

    mem_heap_init(&heap, UINT64_MAX);
    text_init(&config_text, text, sizeof text);
    text_str(&config_text, "dataDir=/d\nclientPort=2181\nreconfigEnabled=true\n");
    text_str(&config_text, lines);
    ck_assert_int_eq(config_parse(&config, &heap.mem, span_make(text, config_text.len), &error),
                     ERR_OK);
    ck_assert_int_eq(membership_parse(&committed, &heap.mem, span_text(members), &error), ERR_OK);
    ensemble = (struct ensemble){.committed = &committed};
    synced = 1u << 1 | 1u << 2 | 1u << 3;
    options = prep_options_of(&config, true);
    bench_begin(&options);
    prep_know_ensemble(
        bench.prep,
        &(struct prep_ensemble){.config = &config, .ensemble = &ensemble, .is_synced = is_synced});
    bench_add_auth("super", "");
}

static void end(void)
{
    bench_end();
    membership_drop(&committed);
    membership_drop(&in_flight);
    config_drop(&config);
    ck_assert_uint_eq(heap.mem.used_bytes, 0);
}

#define THREE LINES(1) LINES(2) LINES(3) "version=100000000"

static int32_t ask(const char *joining, const char *leaving, const char *members, int64_t version)
{
    struct wire_request request = {
        .type = OP_RECONFIG,
        .reconfig = {.joining = joining == NULL ? wire_null() : span_text(joining),
                     .leaving = leaving == NULL ? wire_null() : span_text(leaving),
                     .members = members == NULL ? wire_null() : span_text(members),
                     .config_id = version}};

    return bench_prepare(&request);
}

static void expect_text(const char *text)
{
    ck_assert_int_eq(bench.last.header.type, OP_RECONFIG);
    ck_assert(span_is(bench.last.set.path, PATH_CONFIG));
    ck_assert_int_eq(bench.last.set.version, -1);
    ck_assert_msg(span_is(bench.last.set.data.span, text), "%.*s",
                  (int)bench.last.set.data.span.len, (const char *)bench.last.set.data.span.at);
    ck_assert(bench.last.has_digest);
}

START_TEST(test_servers_join_and_leave)
{
    begin("", THREE);
    ck_assert_int_eq(ask("server.4=s4:1:2:observer;3, server.2=s9:2888:3888;[::]:5", "1,1 ,77",
                         NULL, 0x100000000),
                     ZK_OK);
    expect_text("server.2=s9:2888:3888:participant;[::]:5\n"
                "server.3=s3:2888:3888:participant;0.0.0.0:2181\n"
                "server.4=s4:1:2:observer;0.0.0.0:3\nversion=100000001");
    bench_apply_all();
    end();
}
END_TEST

START_TEST(test_a_whole_list_with_weights)
{
    begin("", THREE);
    ck_assert_int_eq(ask(NULL, NULL,
                         "server.1=s1:1:2;3,server.2=s2:1:2;3,server.3=s3:1:2;3\n"
                         "group.1=1:2:3,weight.1=2\nversion=77",
                         -1),
                     ZK_OK);
    expect_text("server.1=s1:1:2:participant;0.0.0.0:3\nserver.2=s2:1:2:participant;0.0.0.0:3\n"
                "server.3=s3:1:2:participant;0.0.0.0:3\n"
                "group.1=1:2:3\nweight.1=2\nweight.2=1\nweight.3=1\nversion=100000001");
    end();
}
END_TEST

START_TEST(test_the_first_failure_counts)
{
    begin("", THREE);
    bench.session = NOBODY;
    ck_assert_int_eq(ask(NULL, "x", NULL, 5), ZK_SESSIONEXPIRED);
    bench.session = SESSION;
    ck_assert_int_eq(membership_parse(&in_flight, &heap.mem,
                                      span_text(LINES(1) LINES(2) "version=100000009"), NULL),
                     ERR_OK);
    ensemble.seen = &in_flight;
    ck_assert_int_eq(ask(NULL, "x", NULL, 5), ZK_RECONFIGINPROGRESS);
    ensemble.seen = NULL;
    ck_assert_int_eq(ask(NULL, "x", NULL, 5), ZK_BADVERSION);
    ck_assert_int_eq(ask(NULL, "x", NULL, -1), ZK_MARSHALLINGERROR);
    synced = 1u << 1;
    ck_assert_int_eq(ask(NULL, "1,2", NULL, -1), ZK_BADARGUMENTS); /* one voter */
    ck_assert_int_eq(ask(NULL, "2", NULL, -1), ZK_NEWCONFIGNOQUORUM);
    synced = 1u << 1 | 1u << 3;
    bench.id_count = 0;
    bytes_clear(&bench.auth);
    ck_assert_int_eq(ask(NULL, "2", NULL, -1), ZK_NOAUTH);
    end();
}
END_TEST

START_TEST(test_what_is_malformed)
{
    static const char *const joiners[] = {
        "nonsense",
        "server.4",
        "server.4=",
        "=s4:1:2;3",
        "server.4=s4:1:2", /* no client port */
        "server.4=s4:1;3", /* no election port */
        "server.4=s4:1:2;3=5",
        "server.4=s3:2888:9;3",       /* the quorum port of another server */
        "server.4=s4:1:3888;s1:3888", /* ... as its port for clients */
        "server.4=s4:1:2;;s1:3888",   /* ... as its port for clients with TLS only */
        "server.4=s4:1:2|s5:1:2;3",   /* needs multiAddress.enabled */
    };

    begin("", THREE);
    for (size_t i = 0; i < sizeof(joiners) / sizeof(joiners[0]); i++) {
        ck_assert_msg(ask(joiners[i], NULL, NULL, -1) == ZK_BADARGUMENTS, "%s", joiners[i]);
    }
    ck_assert_int_eq(ask("server.x=s4:1:2;3", NULL, NULL, -1), ZK_MARSHALLINGERROR);
    ck_assert_int_eq(ask("server.=s4:1:2;3", NULL, NULL, -1), ZK_MARSHALLINGERROR);
    ck_assert_int_eq(ask(NULL, "1 2", NULL, -1), ZK_MARSHALLINGERROR);
    ck_assert_int_eq(ask("nonsense", "99999999999999999999", NULL, -1), ZK_MARSHALLINGERROR);
    ck_assert_int_eq(ask(NULL, NULL, "server.1=s1:1:2\nother=1", -1), ZK_BADARGUMENTS);
    ck_assert_int_eq(ask(NULL, NULL, "", -1), ZK_BADARGUMENTS);
    ck_assert_int_eq(bench_prepare_raw(OP_RECONFIG, span_text("\1")), ERR_OK);
    ck_assert_int_eq(prep_last_code(bench.prep), ZK_MARSHALLINGERROR);
    end();
}
END_TEST

/* PrepRequestProcessor reads what is behind the last dot of the key. */
START_TEST(test_who_joins_may_be_named_by_the_number_alone)
{
    static const char *const joiners[] = {"4=s4:1:2;3", " 4 = s4:1:2;3 ", "peer.4=s4:1:2;3"};

    for (size_t i = 0; i < sizeof(joiners) / sizeof(joiners[0]); i++) {
        begin("", THREE);
        synced |= 1u << 4;
        ck_assert_msg(ask(joiners[i], NULL, NULL, -1) == ZK_OK, "%s", joiners[i]);
        expect_text("server.1=s1:2888:3888:participant;0.0.0.0:2181\n"
                    "server.2=s2:2888:3888:participant;0.0.0.0:2181\n"
                    "server.3=s3:2888:3888:participant;0.0.0.0:2181\n"
                    "server.4=s4:1:2:participant;0.0.0.0:3\nversion=100000001");
        end();
    }
}
END_TEST

START_TEST(test_one_may_join_who_serves_clients_by_tls_alone)
{
    begin("", THREE);
    synced |= 1u << 4;
    ck_assert_int_eq(ask("server.4=s4:1:2;;3", NULL, NULL, -1), ZK_OK);
    end();
}
END_TEST

START_TEST(test_a_server_with_two_addresses_may_join_if_enabled)
{
    begin("multiAddress.enabled=true\n", THREE);
    synced |= 1u << 4;
    ck_assert_int_eq(ask("server.4=s4:1:2|s5:1:2;3", NULL, NULL, -1), ZK_OK);
    end();
}
END_TEST

/* QuorumServer.checkAddressDuplicate ignores addresses that every machine has. */
START_TEST(test_loopback_addresses_may_be_shared)
{
    begin("", "server.1=127.0.0.1:1:2;3\nserver.2=127.0.0.1:1:2;3\nversion=100000000");
    synced |= 1u << 4;
    ck_assert_int_eq(ask("server.4=127.0.0.1:1:2;0.0.0.0:3", NULL, NULL, -1), ZK_OK);
    end();
}
END_TEST

START_TEST(test_weights_need_a_whole_list)
{
    begin("", LINES(1) LINES(2) LINES(3) "group.1=1:2:3\nversion=100000000");
    ck_assert_int_eq(ask(NULL, "3", NULL, -1), ZK_BADARGUMENTS);
    ck_assert_int_eq(ask(NULL, "x", NULL, -1), ZK_BADARGUMENTS);
    ck_assert_int_eq(ask(NULL, NULL, LINES(1) LINES(2), -1), ZK_OK);
    end();
}
END_TEST

START_TEST(test_one_voter_without_standalone)
{
    begin("standaloneEnabled=false\nserver.1=s1:2888:3888\ninitLimit=1\nsyncLimit=1\n", THREE);
    ck_assert_int_eq(ask(NULL, "2,3", NULL, -1), ZK_OK);
    ck_assert_int_eq(ask(NULL, "1,2,3", NULL, -1), ZK_BADARGUMENTS);
    end();
}
END_TEST

START_TEST(test_a_server_alone_does_not_know_the_operation)
{
    begin("", THREE);
    prep_know_ensemble(bench.prep, &(struct prep_ensemble){.config = &config});
    ck_assert_int_eq(ask(NULL, "1", NULL, -1), ZK_UNIMPLEMENTED);
    end();
}
END_TEST

Suite *suite_prep_reconfig(void)
{
    Suite *suite = suite_create("prep_reconfig");
    TCase *tcase = tcase_create("reconfig");

    tcase_add_test(tcase, test_servers_join_and_leave);
    tcase_add_test(tcase, test_a_whole_list_with_weights);
    tcase_add_test(tcase, test_the_first_failure_counts);
    tcase_add_test(tcase, test_what_is_malformed);
    tcase_add_test(tcase, test_who_joins_may_be_named_by_the_number_alone);
    tcase_add_test(tcase, test_one_may_join_who_serves_clients_by_tls_alone);
    tcase_add_test(tcase, test_a_server_with_two_addresses_may_join_if_enabled);
    tcase_add_test(tcase, test_loopback_addresses_may_be_shared);
    tcase_add_test(tcase, test_weights_need_a_whole_list);
    tcase_add_test(tcase, test_one_voter_without_standalone);
    tcase_add_test(tcase, test_a_server_alone_does_not_know_the_operation);
    suite_add_tcase(suite, tcase);
    return suite;
}
