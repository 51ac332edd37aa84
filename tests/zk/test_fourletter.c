/* Compares every captured four-letter reply of Apache 3.8.0 with Terrarium's in that role, except
 * masked differences.
 *
 * The world is that of the capture: a server alone, or three participants and an observer; one
 * client with an ephemeral /fw, a watch on its data and one on its children, in the same order. */
#include "zk/help_admin.h"

#include "protocol/client/client.h"
#include "protocol/client/client_ask.h"
#include "protocol/server/server.h"
#include "sim/sim.h"
#include "zk/help_words.h"

#include <check.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SERVERS_MAX 4u
#define TAGS        1024u

static struct {
    struct sim *sim;
    uint32_t servers, client, waiter;
    uint64_t tag; /* of the last request */
    bool answered[TAGS];
    char answer[WORDS_TEXT_MAX]; /* of the asker */
} world;

static enum sim_verdict on_answer(void *context, struct sim *sim, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    (void)context;
    (void)sim;
    ck_assert_uint_lt(effect->b, TAGS);
    world.answered[effect->b] = true;
    if (event->process == world.waiter) {
        ck_assert_uint_lt(effect->bytes.len, WORDS_TEXT_MAX);
        if (effect->bytes.len > 0) {
            memcpy(world.answer, effect->bytes.at, effect->bytes.len);
        }
        world.answer[effect->bytes.len] = '\0';
    }
    return SIM_GO;
}

static void run_ms(uint64_t ms)
{
    sim_run(world.sim, sim_now(world.sim) + ms * 1000u);
}

static void ask_process(uint32_t process, struct span question)
{
    uint64_t tag = ++world.tag;

    sim_ask(world.sim, process, tag, question);
    for (uint32_t i = 0; i < 200 && !world.answered[tag]; i++) {
        run_ms(1);
    }
    ck_assert_msg(world.answered[tag], "question %" PRIu64 " is not answered", tag);
}

/* Send these bytes to server `s` (from 1); returns its answer, in world.answer. */
static const char *ask_bytes(uint32_t s, const void *bytes, size_t len)
{
    char question[64];
    int head = snprintf(question, sizeof(question), "s%u:2181 ", s);

    memcpy(question + head, bytes, len);
    ask_process(world.waiter, span_make(question, (size_t)head + len));
    return world.answer;
}

static const char *ask_word(uint32_t s, const char *word)
{
    return ask_bytes(s, word, strlen(word));
}

/* A serving server (from 1) with this role; 0: none. */
static uint32_t server_with(enum server_role role)
{
    return admin_server_with(world.sim, world.servers, role);
}

static void open_world(uint32_t servers, const char *extra)
{
    struct sim_options options = {.fill = 0xa5};
    char lines[512];

    snprintf(lines, sizeof(lines), "terrarium.compat=3.8\n%s", extra);
    memset(&world, 0, sizeof(world));
    world.sim = sim_open(&options);
    world.servers = servers;
    admin_add_servers(world.sim, servers, lines);
    world.waiter = sim_add(world.sim, "asker", &asker_ops, span_text(""));
    sim_start(world.sim, world.waiter);
    sim_add_tap(world.sim, 1u << SIM_AT_ANSWER, on_answer, NULL);
    run_ms(3000);
}

static void close_world(void)
{
    admin_close(world.sim);
}

static void client_asks(const struct wire_request *request)
{
    struct mem_heap heap;
    struct bytes ask;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&ask, &heap.mem);
    client_ask_encode(&ask, request);
    ask_process(world.client, bytes_span(&ask));
    bytes_drop(&ask);
}

static void client_creates(const char *path, const char *data)
{
    client_asks(&(struct wire_request){
        .type = OP_CREATE, .path = span_text(path), .data = span_text(data), .acl = acl_open()});
}

static void client_sets(const char *path)
{
    client_asks(&(struct wire_request){
        .type = OP_SET_DATA, .path = span_text(path), .data = span_text("y"), .version = -1});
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

/* Add the client of the capture, connected to server `s`. */
static void add_client(uint32_t s)
{
    connect_client(s);
    client_asks(&(struct wire_request){.type = OP_CREATE,
                                       .path = span_text("/fw"),
                                       .data = span_text("x"),
                                       .acl = acl_open(),
                                       .flags = MODE_EPHEMERAL});
    client_asks(
        &(struct wire_request){.type = OP_GET_DATA, .path = span_text("/fw"), .watch = true});
    client_asks(
        &(struct wire_request){.type = OP_GET_CHILDREN, .path = span_text("/fw"), .watch = true});
}

/* ---- masks ---- */

static const struct words_mask masks_common[] = {
    {"our version", 1, "ersion[:=\t] ?(3\\.8\\.[^\n]*)$"},
    {"latencies of another machine", 1, "^Latency min/avg/max: ([0-9.E/-]*)$"},
    {"what was asked before", 1, "^(Received: [0-9]*)$"},
    {"what was asked before", 1, "^(Sent: [0-9]*)$"},
    {"transactions made before", 1, "^Zxid: (0x[0-9a-f]*)$"},
    {"znodes made before", 1, "^Node count: ([0-9]*)$"},
    {"proposals made before", 1, "^Proposal sizes last/min/max: ([0-9/]*)$"},
    {"addresses", 1, "/([0-9a-z.]*:[0-9]*)"},
    {NULL, 0, NULL}};

static const struct words_mask masks_cons[] = {
    {"session ids", 1, ",sid=(0x[0-9a-f]*)"},
    {"times", 1, ",est=([0-9]*)"},
    {"transactions made before", 1, ",lzxid=(0x[0-9a-f]*)"},
    {"times", 1, ",lresp=([0-9]*)"},
    {"latencies of another machine", 1, ",(llat=[0-9]*,minlat=[0-9]*,avglat=[0-9]*,maxlat=[0-9]*)"},
    {NULL, 0, NULL}};

static const struct words_mask masks_conf[] = {
    {"ports", 1, "^clientPort=([0-9]*)"},
    {"ports", 1, "^electionPort=([0-9]*)"},
    {"ports", 1, "^quorumPort=([0-9]*)"},
    {"files that were preallocated", 1, "^dataDirSize=([0-9]*)"},
    {"files that were preallocated", 1, "^dataLogSize=([0-9]*)"},
    {"which of three equal servers it was", 1, "^serverId=([123])$"},
    {"addresses", 1, "^server\\.[0-9]=([0-9a-z.]*:[0-9]*:[0-9]*):"},
    {NULL, 0, NULL}};

static const struct words_mask masks_dump[] = {
    {"Apache keeps empty buckets", 0, "^0 expire at .*$"},
    {"Apache keeps empty buckets", 1, "Sets (\\([0-9]*\\)/\\([0-9]*\\))"},
    {"sessions that earlier clients left, and times", 1, "^([0-9]* expire at [^\n]*):$"},
    {"session ids", 1, "(0x[0-9a-f][0-9a-f]*)"},
    {NULL, 0, NULL}};

static const struct words_mask masks_envi[] = {
    {"values of a JVM, which ours has not", 1, "^java\\.[a-z.]*=(.*)$"},
    {"the driver tells these; a world has none", 1, "^host\\.name=(.*)$"},
    {"the driver tells these; a world has none", 1, "^os\\.[a-z]*=(.*)$"},
    {"the driver tells these; a world has none", 1, "^user\\.[a-z]*=(.*)$"},
    {"memory", 1, "^os\\.memory\\.[a-z]*=(.*)MB$"},
    {NULL, 0, NULL}};

static const struct words_mask masks_dirs[] = {
    {"files that were preallocated", 1, "^[a-z]*dir_size: ([0-9]*)$"}, {NULL, 0, NULL}};

static const struct words_mask masks_watches[] = {{"session ids", 1, "(0x[0-9a-f]*)"},
                                                  {NULL, 0, NULL}};

#define SUMMARY "^zk_(avg|min|max|cnt|sum|p[0-9]*)_"

static const struct words_mask masks_mntr[] = {
    {"asked before, by namespace", 0, "^zk_.*_per_namespace\t.*$"},
    {"pings sent before", 0, "^zk_.*_[0-9]_learner_handler_qp_.*$"},
    {"which server leads", 1, "^zk_observer_master_id\t([1-3])$"},
    {"files and limits of the process", 2, "^zk_(open|max)_file_descriptor_count\t(.*)$"},
    {"times", 2, "^zk_(leader_)?uptime\t(.*)$"},
    {"times of another machine", 2, "^zk_(avg|min|max)_latency\t(.*)$"},
    {"times of another machine", 3, "^zk_(avg|min|max|sum|p[0-9]*)_[a-z_]*time(_ms)?\t(.*)$"},
    {"times of another machine", 3, SUMMARY "(read|update)latency\t(.*)$"},
    {"times of another machine", 2, SUMMARY "[a-z_]*_latency\t(.*)$"},
    {"znodes made before", 2, "^zk_(znode_count|approximate_data_size)\t(.*)$"},
    {"asked before", 2, "^zk_(packets_received|packets_sent|bytes_received_count)\t(.*)$"},
    {"asked before", 3, "^zk_(last|min|max)_(client_response|proposal)_size\t(.*)$"},
    {"asked before", 2, "^zk_(response_bytes|watch_bytes|connection_request_count)\t(.*)$"},
    {"asked before", 2, "^zk_(connection_drop_count|connection_revalidate_count)\t(.*)$"},
    {"asked before", 2, SUMMARY "node_[a-z]*_watch_count\t(.*)$"},
    {"asked before", 2, SUMMARY "requests_in_session_queue\t(.*)$"},
    {"asked before", 2, SUMMARY "request_throttle_queue_time_ms\t(.*)$"},
    {"transactions made before", 2, "^zk_(proposal|commit)_count\t(.*)$"},
    {"transactions made before", 2, "^zk_learner_(proposal|commit)_received_count\t(.*)$"},
    {"transactions made before", 2, "^zk_outstanding_changes_(queued|removed)\t(.*)$"},
    {"transactions made before", 2, "^zk_(sync|prep)_processor_request_queued\t(.*)$"},
    {"transactions made before", 1, "^zk_request_commit_queued\t(.*)$"},
    {"snapshots made before", 1, "^zk_cnt_snapshottime\t(.*)$"},
    {"transactions made before", 1, "^zk_cnt_fsynctime\t(.*)$"},
    {"transactions made before", 1, "^zk_cnt_sync_processor_queue_flush_time_ms\t(.*)$"},
    {"joins and sessions before", 2, "^zk_(diff|snap|revalidate)_count\t(.*)$"},
    {"joins and sessions before", 1, "^zk_stale_sessions_expired\t(.*)$"},
    {"joins and sessions before", 3, SUMMARY "inflight_(diff|snap)_count\t(.*)$"},
    {"batches of another disk", 3, SUMMARY "sync_processor_(batch|queue)_size\t(.*)$"},
    {NULL, 0, NULL}};

static const struct words_mask masks_alone[] = {
    {"sessions that earlier clients left", 1, "^zk_global_sessions\t(.*)$"},
    {"a mistake of Apache's own digests", 1, "^zk_digest_mismatches_count\t(2|0)$"},
    {NULL, 0, NULL}};

/* Mask metrics that are marked as not counted in the tables of metrics.h. */
static void mask_uncounted(const struct metric_name *(*table)(uint32_t), bool summary,
                           char text[WORDS_TEXT_MAX])
{
    const struct metric_name *name;

    for (uint32_t i = 0; (name = table(i)) != NULL; i++) {
        char pattern[256];
        struct words_mask masks[] = {
            {"not counted (docs/operate/admin.md)", summary ? 2 : 1, pattern}, {NULL, 0, NULL}};

        snprintf(pattern, sizeof(pattern), "%s%s\t(.*)$", summary ? SUMMARY : "^zk_", name->text);
        if (name->index < 0) {
            words_mask(masks, text);
        }
    }
}

static void mask_mntr(const char *role, char text[WORDS_TEXT_MAX])
{
    mask_uncounted(metric_counter_name, false, text);
    mask_uncounted(metric_summary_name, true, text);
    mask_uncounted(metric_spread_name, true, text);
    if (strcmp(role, "standalone") == 0) {
        words_mask(masks_alone, text);
    }
}

static void compare(const char *role, uint32_t s, const char *word, const struct words_mask *masks)
{
    static char got[WORDS_TEXT_MAX];
    static char want[WORDS_TEXT_MAX];
    char what[64];

    snprintf(got, sizeof(got), "%s", ask_word(s, word));
    words_captured(role, word, want);
    words_mask(masks_common, got);
    words_mask(masks_common, want);
    if (masks != NULL) {
        words_mask(masks, got);
        words_mask(masks, want);
    }
    if (masks == masks_mntr) {
        mask_mntr(role, got);
        mask_mntr(role, want);
    }
    if (masks == masks_cons || masks == masks_dump || strcmp(word, "stat") == 0) {
        words_sort(got); /* the order of Apache's hash set */
        words_sort(want);
    }
    snprintf(what, sizeof(what), "%s of a %s", word, role);
    words_expect(what, got, want);
}

static void compare_all(const char *role, uint32_t s)
{
    static const struct {
        const char *word;
        const struct words_mask *masks;
    } rows[] = {{"ruok", NULL},          {"srvr", NULL},          {"stat", NULL},
                {"conf", masks_conf},    {"cons", masks_cons},    {"dump", masks_dump},
                {"envi", masks_envi},    {"isro", NULL},          {"wchs", NULL},
                {"wchc", masks_watches}, {"wchp", masks_watches}, {"dirs", masks_dirs},
                {"gtmk", NULL},          {"mntr", masks_mntr},    {"hash", NULL},
                {"srst", NULL},          {"crst", NULL}};
    static char want[WORDS_TEXT_MAX];

    ck_assert_uint_ne(s, 0);
    add_client(s);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        compare(role, s, rows[i].word, rows[i].masks);
    }
    words_captured(role, "stmk + 8 byte mask 306", want); /* printed by Python */
    ck_assert_str_eq(want, "b'306'");
    ck_assert_str_eq(ask_bytes(s, "stmk\0\0\0\0\0\0\x01\x32", 12), "306");
    ck_assert_str_eq(ask_bytes(s, "stmk\0\0\0\0\0\0\0\x07", 12), "7");
    ck_assert_str_eq(ask_word(s, "gtmk"), "7");
}

START_TEST(test_standalone_answers_as_captured)
{
    open_world(1, "4lw.commands.whitelist=*\n");
    compare_all("standalone", server_with(ROLE_STANDALONE));
    close_world();
}
END_TEST

START_TEST(test_leader_answers_as_captured)
{
    open_world(4, "4lw.commands.whitelist=*\n");
    compare_all("leader", server_with(ROLE_LEADING));
    close_world();
}
END_TEST

START_TEST(test_follower_answers_as_captured)
{
    open_world(4, "4lw.commands.whitelist=*\n");
    compare_all("follower", server_with(ROLE_FOLLOWING));
    close_world();
}
END_TEST

START_TEST(test_observer_answers_as_captured)
{
    open_world(4, "4lw.commands.whitelist=*\n");
    compare_all("observer", server_with(ROLE_OBSERVING));
    close_world();
}
END_TEST

/* ---- beyond what was captured ---- */

static void expect_line(const char *text, const char *line)
{
    size_t len = strlen(line);

    for (const char *at = text; (at = strstr(at, line)) != NULL; at++) {
        if ((at == text || at[-1] == '\n') && (at[len] == '\n' || at[len] == '\0')) {
            return;
        }
    }
    ck_abort_msg("no line \"%s\" in:\n%.2000s", line, text);
}

/* The number after `name` in an answer. */
static int64_t number_of(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    ck_assert_msg(at != NULL, "no %s in:\n%.2000s", name, text);
    return strtoll(at + strlen(name), NULL, 10);
}

START_TEST(test_fresh_server_counts_as_apache)
{
    open_world(1, "4lw.commands.whitelist=*\n");
    expect_line(ask_word(1, "srvr"), "Node count: 5");
    expect_line(ask_word(1, "mntr"), "zk_znode_count\t5");
    expect_line(ask_word(1, "mntr"), "zk_approximate_data_size\t44");
    close_world();
}
END_TEST

START_TEST(test_whitelist)
{
    open_world(1, "4lw.commands.whitelist=ruok, stat ,nope\n");
    ck_assert_str_eq(ask_word(1, "ruok"), "imok");
    expect_line(ask_word(1, "stat"), "Mode: standalone");
    expect_line(ask_word(1, "srvr"), "Mode: standalone"); /* this word is always allowed */
    ck_assert_str_eq(ask_word(1, "conf"),
                     "conf is not executed because it is not in the whitelist.\n");
    ck_assert_str_eq(ask_word(1, "isro"),
                     "isro is not executed because it is not in the whitelist.\n");
    ck_assert_str_eq(ask_word(1, "stmk"),
                     "stmk is not executed because it is not in the whitelist.\n");
    ck_assert_str_eq(ask_word(1, "nope"), ""); /* not a word, so a frame that is too long */
    ck_assert_str_eq(ask_bytes(1, "\xff\xf4\xff\xfd", 4),
                     "telnet close is not executed because it is not in the whitelist.\n");
    close_world();
}
END_TEST

/* A request through the driver and not the port: the whitelist does not apply. */
START_TEST(test_operator_asks_without_whitelist)
{
    char text[WORDS_TEXT_MAX];

    open_world(1, "");
    world.waiter = 0; /* to get the answer of the server itself */
    ask_process(0, span_text("mntr"));
    memcpy(text, world.answer, sizeof(text));
    expect_line(text, "zk_server_state\tstandalone");
    ask_process(0, span_text("stmk"));
    ck_assert_str_eq(world.answer, "");
    ask_process(0, span_text(""));
    ck_assert_str_eq(world.answer, "");
    close_world();
}
END_TEST

START_TEST(test_server_without_leader)
{
    static const char *const words[] = {"srvr", "stat", "conf", "cons", "crst", "srst", "dump",
                                        "wchs", "wchc", "wchp", "dirs", "mntr", "hash"};

    open_world(3, "4lw.commands.whitelist=*\n");
    sim_crash(world.sim, 1, SIM_KILL);
    sim_crash(world.sim, 2, SIM_KILL);
    run_ms(30000);
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        ck_assert_str_eq(ask_word(1, words[i]),
                         "This ZooKeeper instance is not currently serving requests\n");
    }
    ck_assert_str_eq(ask_word(1, "ruok"), "imok");
    ck_assert_str_eq(ask_word(1, "isro"), "null");
    ck_assert_str_eq(ask_word(1, "gtmk"), "306");
    expect_line(ask_word(1, "envi"), "Environment:");
    expect_line(ask_word(1, "envi"), "java.version=<NA>");
    close_world();
}
END_TEST

START_TEST(test_read_only_server)
{
    open_world(3, "4lw.commands.whitelist=*\nreadonlymode.enabled=true\n");
    sim_crash(world.sim, 1, SIM_KILL);
    sim_crash(world.sim, 2, SIM_KILL);
    run_ms(30000);
    ck_assert_str_eq(ask_word(1, "isro"), "ro");
    expect_line(ask_word(1, "srvr"), "READ-ONLY mode; serving only read-only clients");
    expect_line(ask_word(1, "srvr"), "Mode: read-only");
    expect_line(ask_word(1, "mntr"), "zk_server_state\tread-only");
    expect_line(ask_word(1, "mntr"), "zk_peer_state\tlooking - election");
    expect_line(ask_word(1, "dump"), "Session Sets (0)/(0):");
    close_world();
}
END_TEST

START_TEST(test_local_sessions_are_told_apart)
{
    char text[WORDS_TEXT_MAX];
    uint32_t follower;

    open_world(3, "4lw.commands.whitelist=*\nlocalSessionsEnabled=true\n"
                  "localSessionsUpgradingEnabled=true\n");
    follower = server_with(ROLE_FOLLOWING);
    connect_client(follower);
    memcpy(text, ask_word(follower, "dump"), sizeof(text));
    expect_line(text, "Local Session Sets (1)/(1):");
    expect_line(text, "Global Sessions(0):");
    memcpy(text, ask_word(server_with(ROLE_LEADING), "dump"), sizeof(text));
    ck_assert_ptr_nonnull(strstr(text, "Local Session Sets ("));
    expect_line(text, "Global Session Sets (0)/(0):");
    memcpy(text, ask_word(follower, "mntr"), sizeof(text));
    expect_line(text, "zk_local_sessions\t1");
    expect_line(text, "zk_global_sessions\t0");
    close_world();
}
END_TEST

START_TEST(test_resets)
{
    char text[WORDS_TEXT_MAX];

    open_world(1, "4lw.commands.whitelist=*\n");
    add_client(1);
    expect_line(ask_word(1, "srst"), "Server stats reset.");
    memcpy(text, ask_word(1, "srvr"), sizeof(text));
    expect_line(text, "Latency min/avg/max: 0/0.0/0");
    expect_line(text, "Received: 1"); /* the request itself */
    expect_line(text, "Sent: 1");     /* the answer to srst */
    expect_line(ask_word(1, "mntr"), "zk_last_client_response_size\t-1");
    expect_line(ask_word(1, "crst"), "Connection stats reset.");
    memcpy(text, ask_word(1, "cons"), sizeof(text));
    ck_assert_ptr_nonnull(strstr(text, "(queued=0,recved=0,sent=0,sid=0x"));
    ck_assert_ptr_nonnull(strstr(text, ",lop=NA,est="));
    ck_assert_ptr_null(strstr(text, "lcxid"));
    ck_assert_ptr_nonnull(strstr(text, "lzxid=0xffffffffffffffff"));
    close_world();
}
END_TEST

/* One of 128 zxids has a digest, which is the same on all servers. */
START_TEST(test_hash)
{
    char leader[WORDS_TEXT_MAX];
    uint32_t follower;

    open_world(3, "4lw.commands.whitelist=*\n");
    follower = server_with(ROLE_FOLLOWING);
    add_client(follower);
    for (uint32_t i = 0; i < 600; i++) {
        client_sets("/fw");
    }
    run_ms(1000);
    memcpy(leader, ask_word(server_with(ROLE_LEADING), "hash"), sizeof(leader));
    ck_assert_str_eq(ask_word(follower, "hash"), leader);
    ck_assert_int_eq(strncmp(leader, "100000080: ", 11), 0);
    ck_assert_ptr_nonnull(strstr(leader, "\n100000200: "));
    ck_assert_ptr_null(strstr(leader, "\n100000280: "));
    /* A server that restarts loads another tree, and has no digests yet. */
    sim_crash(world.sim, follower - 1, SIM_KILL);
    run_ms(100);
    sim_start(world.sim, follower - 1);
    run_ms(5000);
    ck_assert_str_eq(ask_word(follower, "hash"), "");
    close_world();
}
END_TEST

START_TEST(test_figures_of_a_leader)
{
    char text[WORDS_TEXT_MAX];

    open_world(4, "4lw.commands.whitelist=*\n");
    add_client(server_with(ROLE_LEADING));
    for (uint32_t i = 0; i < 10; i++) {
        client_sets("/fw");
    }
    memcpy(text, ask_word(server_with(ROLE_LEADING), "mntr"), sizeof(text));
    ck_assert_int_eq(number_of(text, "zk_proposal_count\t"), 12); /* session, create, sets */
    ck_assert_int_eq(number_of(text, "zk_commit_count\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_cnt_proposal_ack_creation_latency\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_cnt_updatelatency\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_cnt_readlatency\t"), 2);
    ck_assert_int_eq(number_of(text, "zk_cnt_fsynctime\t"), 12);
    ck_assert_int_ge(number_of(text, "zk_cnt_propagation_latency\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_outstanding_changes_queued\t"),
                     number_of(text, "zk_outstanding_changes_removed\t"));
    ck_assert_int_eq(number_of(text, "zk_min_proposal_size\t"), 36 + 12); /* digest */
    ck_assert_int_gt(number_of(text, "zk_sum_updatelatency\t"), 0);
    ck_assert_int_eq(number_of(text, "zk_cnt_node_changed_watch_count\t"), 1);
    ck_assert_int_eq(number_of(text, "zk_watch_bytes\t"), 16 + 4 + 4 + 4 + 3);
    memcpy(text, ask_word(server_with(ROLE_FOLLOWING), "mntr"), sizeof(text));
    ck_assert_int_eq(number_of(text, "zk_learner_proposal_received_count\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_learner_commit_received_count\t"), 12);
    ck_assert_int_eq(number_of(text, "zk_cnt_proposal_ack_creation_latency\t"), 12);
    memcpy(text, ask_word(server_with(ROLE_OBSERVING), "mntr"), sizeof(text));
    ck_assert_int_eq(number_of(text, "zk_learner_proposal_received_count\t"), 0);
    ck_assert_int_eq(number_of(text, "zk_cnt_proposal_latency\t"), 0);
    ck_assert_int_eq(number_of(text, "zk_learner_commit_received_count\t"), 12);
    close_world();
}
END_TEST

START_TEST(test_quotas_by_namespace)
{
    char text[WORDS_TEXT_MAX];

    open_world(1, "4lw.commands.whitelist=*\n");
    add_client(1);
    client_creates("/app", "");
    client_creates("/app/a", "12345");
    client_creates("/zookeeper/quota/app", "");
    client_creates("/zookeeper/quota/app/zookeeper_limits", "count=7,bytes=-1=;byteHardLimit=99");
    client_creates("/zookeeper/quota/app/zookeeper_stats", "count=2,bytes=5");
    memcpy(text, ask_word(1, "mntr"), sizeof(text));
    expect_line(text, "zk_app_quota_count_limit_per_namespace\t7");
    expect_line(text, "zk_app_quota_bytes_limit_per_namespace\t99");
    expect_line(text, "zk_app_quota_count_usage_per_namespace\t2");
    expect_line(text, "zk_app_quota_bytes_usage_per_namespace\t5");
    close_world();
}
END_TEST

Suite *suite_fourletter(void)
{
    Suite *suite = suite_create("fourletter");
    TCase *captured = tcase_create("captured");
    TCase *more = tcase_create("more");

    tcase_set_timeout(captured, 60);
    tcase_add_test(captured, test_standalone_answers_as_captured);
    tcase_add_test(captured, test_leader_answers_as_captured);
    tcase_add_test(captured, test_follower_answers_as_captured);
    tcase_add_test(captured, test_observer_answers_as_captured);
    suite_add_tcase(suite, captured);
    tcase_set_timeout(more, 60);
    tcase_add_test(more, test_fresh_server_counts_as_apache);
    tcase_add_test(more, test_whitelist);
    tcase_add_test(more, test_operator_asks_without_whitelist);
    tcase_add_test(more, test_server_without_leader);
    tcase_add_test(more, test_read_only_server);
    tcase_add_test(more, test_local_sessions_are_told_apart);
    tcase_add_test(more, test_resets);
    tcase_add_test(more, test_hash);
    tcase_add_test(more, test_figures_of_a_leader);
    tcase_add_test(more, test_quotas_by_namespace);
    suite_add_tcase(suite, more);
    return suite;
}
