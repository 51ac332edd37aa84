
#include "base/array.h"
#include "base/bytes.h"
#include "protocol/client/client.h"
#include "protocol/client/client_login.h"
#include "protocol/config/config.h"
#include "protocol/recipes/recipes.h"
#include "protocol/trace.h"
#include "sim/byzantine.h"
#include "sim/layers/layers.h"
#include "sim/programs/layer/layer.h"
#include "sim/world/door.h"
#include "sim/world/faults.h"
#include "sim/zk/checks/zk_replay.h"
#include "sim/zk/facts/zk_facts.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/programs/zk_programs.h"
#include "sim/zk/report/zk_probes.h"
#include "sim/zk/report/zk_report.h"
#include "sim/zk/setup/zk_damage.h"
#include "sim/zk/setup/zk_mistakes.h"
#include "sim/zk/setup/zk_trace.h"
#include "sim/zk/zk_sasl.h"
#include "sim/zk/zk_tables.h"

#include <inttypes.h>

#define LOGIN_MAX 1024u

/* ---- options ---- */

static const struct guest_param options[] = {
    [ZK_OPTION_VOTERS] = {.name = "voters",
                          .kind = GUEST_NUMBER,
                          .flags = GUEST_KEYED,
                          .standard = "3",
                          .help = "number of voting servers: s1, s2, ..."},
    [ZK_OPTION_OBSERVERS] = {.name = "observers",
                             .kind = GUEST_NUMBER,
                             .flags = GUEST_KEYED,
                             .standard = "0",
                             .help = "number of observers, which are numbered after the voters"},
    [ZK_OPTION_JOINERS] =
        {.name = "joiners",
         .kind = GUEST_NUMBER,
         .flags = GUEST_KEYED,
         .standard = "0",
         .help = "number of servers that are not members yet and are not started automatically"},
    [ZK_OPTION_TWIN] = {.name = "twin",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .standard = "0",
                        .help = "id of a voter that runs twice, for example as s3 and t3"},
    [ZK_OPTION_TICK] = {.name = "tick",
                        .kind = GUEST_TIME,
                        .flags = GUEST_KEYED,
                        .standard = "2s",
                        .help = "tickTime"},
    [ZK_OPTION_INIT] = {.name = "init",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .standard = "10",
                        .help = "initLimit in ticks"},
    [ZK_OPTION_SYNC] = {.name = "sync",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .standard = "5",
                        .help = "syncLimit in ticks"},
    [ZK_OPTION_SNAPCOUNT] = {.name = "snapcount",
                             .kind = GUEST_NUMBER,
                             .flags = GUEST_KEYED,
                             .help = "number of transactions between snapshots"},
    [ZK_OPTION_COMMITLOG] = {.name = "commitlog",
                             .kind = GUEST_NUMBER,
                             .flags = GUEST_KEYED,
                             .help = "number of committed transactions kept in memory for DIFF"},
    [ZK_OPTION_CONFIG] = {.name = "config",
                          .kind = GUEST_TEXT,
                          .flags = GUEST_KEYED,
                          .help = "additional zoo.cfg lines, separated by \\n"},
    [ZK_OPTION_USERS] = {.name = "users",
                         .kind = GUEST_TEXT,
                         .flags = GUEST_KEYED,
                         .help = "SASL users of the client port, as NAME:PASSWORD,..."},
    [ZK_OPTION_QUORUM_LOGIN] = {.name = "quorum-login",
                                .kind = GUEST_TEXT,
                                .flags = GUEST_KEYED,
                                .help =
                                    "NAME:PASSWORD with which servers must log in to each other"},
    [ZK_OPTION_JAAS] = {.name = "jaas",
                        .kind = GUEST_TEXT,
                        .flags = GUEST_KEYED,
                        .help =
                            "text of a JAAS file, for what users= and quorum-login= cannot say"},
    [ZK_OPTION_SETTINGS] = {.name = "settings",
                            .kind = GUEST_TEXT,
                            .flags = GUEST_KEYED,
                            .help = "a zoo.cfg that gives the size, the timeouts and the limits"},
};
static_assert(ARRAY_COUNT(options) == ZK_OPTIONS, "every option is named");

static const struct guest_param client_options[] = {
    [ZK_CLIENT_SERVERS] =
        {.name = "servers",
         .kind = GUEST_WORD,
         .flags = GUEST_KEYED,
         .help = "servers in the connect string; by default all voters and observers"},
    [ZK_CLIENT_TIMEOUT] = {.name = "timeout",
                           .kind = GUEST_TIME,
                           .flags = GUEST_KEYED,
                           .standard = "6s",
                           .help = "session timeout that the client requests"},
    [ZK_CLIENT_ORDER] = {.name = "order",
                         .kind = GUEST_CHOICE,
                         .flags = GUEST_KEYED,
                         .words = "fixed|shuffle",
                         .standard = "fixed",
                         .help = "order in which the client tries the servers"},
    [ZK_CLIENT_REOPEN] =
        {.name = "reopen",
         .kind = GUEST_CHOICE,
         .flags = GUEST_KEYED,
         .words = "no|yes|always",
         .standard = "no",
         .help = "whether the client opens a new session when its session has expired; with "
                 "always, it also keeps sending requests after its credentials were refused"},
    [ZK_CLIENT_READONLY] = {.name = "readonly",
                            .kind = GUEST_CHOICE,
                            .flags = GUEST_KEYED,
                            .words = "no|yes",
                            .standard = "no",
                            .help = "whether the client accepts a server in read-only mode"},
    [ZK_CLIENT_RENUMBER] =
        {.name = "renumber",
         .kind = GUEST_CHOICE,
         .flags = GUEST_KEYED,
         .words = "no|yes",
         .standard = "no",
         .help = "whether the client restarts its xids on each connection, as kazoo does"},
    [ZK_CLIENT_PINGS] = {.name = "pings",
                         .kind = GUEST_CHOICE,
                         .flags = GUEST_KEYED,
                         .words = "java|c|kazoo|rust",
                         .standard = "java",
                         .help = "the client library whose ping timer the client imitates"},
    [ZK_CLIENT_READ] = {.name = "read",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .help = "bytes that the client reads per second (default: no limit)"},
    [ZK_CLIENT_SOCKET] = {.name = "socket",
                          .kind = GUEST_NUMBER,
                          .flags = GUEST_KEYED,
                          .help =
                              "bytes that its sockets hold in each direction (default: 262144)"},
    [ZK_CLIENT_DOOR] = {.name = "door",
                        .kind = GUEST_CHOICE,
                        .flags = GUEST_KEYED,
                        .words = "no|yes",
                        .standard = "no",
                        .help = "whether this process is the entry point for the external clients "
                                "of `terrarium test-server` instead of a client"},
    [ZK_CLIENT_XID] = {.name = "xid",
                       .kind = GUEST_NUMBER,
                       .flags = GUEST_KEYED,
                       .standard = "1",
                       .help =
                           "xid of its first request; xids wrap around as in Apache's C client"},
    [ZK_CLIENT_SEED] = {.name = "seed",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .help = "with door=yes: the seed of the recorded run"},
    [ZK_CLIENT_VERIFY] = {.name = "verify",
                          .kind = GUEST_CHOICE,
                          .flags = GUEST_KEYED,
                          .words = "no|yes",
                          .help = "with door=yes: whether the results must equal the recorded "
                                  "ones (default: yes)"},
    [ZK_CLIENT_CHECKS] = {.name = "checks",
                          .kind = GUEST_CHOICE,
                          .flags = GUEST_KEYED,
                          .words = "no|yes",
                          .help = "with door=yes: whether the checks of replication are on "
                                  "(default: no)"},
    [ZK_CLIENT_LOGIN] = {.name = "login",
                         .kind = GUEST_TEXT,
                         .flags = GUEST_KEYED,
                         .help = "NAME:PASSWORD with which it logs in on each connection (SASL)"},
    [ZK_CLIENT_PROGRAM] = {.name = "program",
                           .kind = GUEST_WORD,
                           .flags = GUEST_KEYED,
                           .help = "name of an unmodified program that runs instead of the "
                                   "built-in client; --program gives its command"},
};
static_assert(ARRAY_COUNT(client_options) == ZK_CLIENT_OPTIONS, "every option is named");

/* ---- building ---- */

static bool server_name(const struct guest_value *values, uint32_t index, char name[32])
{
    int64_t count = values[ZK_OPTION_VOTERS].number + values[ZK_OPTION_OBSERVERS].number +
                    values[ZK_OPTION_JOINERS].number;
    bool twin = values[ZK_OPTION_TWIN].number != 0 && (int64_t)index == count;
    struct text text;

    text_init(&text, name, 32);
    text_char(&text, twin ? 't' : 's');
    text_i64(&text, twin ? values[ZK_OPTION_TWIN].number : (int64_t)index + 1);
    return (int64_t)index < count || twin;
}

static void config_line(struct text *text, const char *key, int64_t value)
{
    text_str(text, key);
    text_char(text, '=');
    text_i64(text, value);
    text_char(text, '\n');
}

static void config_server(struct text *text, int64_t sid, bool observer)
{
    text_format(text, "server.%" PRId64 "=s%" PRId64 "%s", sid, sid,
                observer ? ":2888:3888:observer;2181\n" : ":2888:3888;2181\n");
}

/* The lines of zoo.cfg that all servers have. */
static void config_print(const struct guest_value *values, int64_t memory_bytes, struct text *text)
{
    int64_t voters = values[ZK_OPTION_VOTERS].number;
    int64_t count = voters + values[ZK_OPTION_OBSERVERS].number;

    config_line(text, "tickTime", values[ZK_OPTION_TICK].number / 1000);
    config_line(text, "initLimit", values[ZK_OPTION_INIT].number);
    config_line(text, "syncLimit", values[ZK_OPTION_SYNC].number);
    text_str(text, "dataDir=/data\n");
    if (values[ZK_OPTION_SNAPCOUNT].given) {
        config_line(text, "snapCount", values[ZK_OPTION_SNAPCOUNT].number);
    }
    if (values[ZK_OPTION_COMMITLOG].given) {
        config_line(text, "commitLogCount", values[ZK_OPTION_COMMITLOG].number);
    }
    if (count == 1 && values[ZK_OPTION_JOINERS].number == 0) { /* standalone */
        config_line(text, "clientPort", ZK_PORT_CLIENT);
    } else {
        for (int64_t i = 1; i <= count; i++) {
            config_server(text, i, i > voters);
        }
    }
    config_line(text, "terrarium.fact.memory", memory_bytes); /* as a server's driver does */
    if (values[ZK_OPTION_CONFIG].given) {
        text_span(text, values[ZK_OPTION_CONFIG].text);
        text_char(text, '\n');
    }
}

/* Parse the text as a server does, to give a better message than a server that fails to start. */
static enum err config_try(struct zk_run *zk, struct mem *mem, struct span text, struct text *why)
{
    struct config_error error = {0};
    enum err err = config_parse(&zk->config, mem, text, &error);

    if (err == ERR_OK) {
        err = config_check(&zk->config, &error);
    }
    if (err != ERR_OK) {
        config_error_print(&error, why);
    } else if (zk->config.sasl.server.mechanism == SASL_GSSAPI ||
               zk->config.sasl.quorum_server.mechanism == SASL_GSSAPI ||
               zk->config.sasl.quorum_learner.mechanism == SASL_GSSAPI) {
        text_str(why, "simulated servers have no Kerberos; use DigestLoginModule instead of "
                      "Krb5LoginModule in the JAAS text");
        err = ERR_FORMAT;
    }
    return err;
}

static int64_t identity(const struct guest_run *run, uint32_t process)
{
    return zk_sid(run->state, process);
}

/* Is it a server that joins later? The twin, which comes after those, is not. */
static bool waits(const struct guest_run *run, uint32_t process)
{
    const struct zk_run *zk = run->state;

    return process >= zk->first_joiner && identity(run, process) == (int64_t)process + 1;
}

/* Two correct servers with the same id look like one Byzantine node to the others. */
static bool add_twin(struct guest_run *run, struct text *why)
{
    struct zk_run *zk = run->state;

    zk->twin = run->options[ZK_OPTION_TWIN].number;
    if (zk->twin == 0) {
        return true;
    }
    if (zk->twin < 0 || zk->twin > run->options[ZK_OPTION_VOTERS].number ||
        zk->server_count == ZK_SERVERS_MAX) {
        text_str(
            why,
            "twin= must be the id of a voter, and the twin counts towards the limit of 64 servers");
        return false;
    }
    guest_set_add(&run->liars, (uint32_t)zk->twin - 1);
    guest_set_add(&run->liars, zk->server_count++);
    return true;
}

static enum err build(struct guest_run *run, struct text *why)
{
    struct zk_run *zk = run->state;
    int64_t voters = run->options[ZK_OPTION_VOTERS].number;
    int64_t observers = run->options[ZK_OPTION_OBSERVERS].number;
    int64_t joiners = run->options[ZK_OPTION_JOINERS].number;
    char buffer[ZK_CONFIG_MAX];
    struct text text;
    size_t common;

    if (voters < 1 || observers < 0 || joiners < 0 ||
        voters + observers + joiners > ZK_SERVERS_MAX) {
        text_str(
            why,
            "voters= must be at least 1, and voters, observers and joiners together at most 64");
        return ERR_RANGE;
    }
    if (run->options[ZK_OPTION_SETTINGS].given) { /* the command line replaces this option */
        text_str(why, "settings= reads a file, which only the `terrarium sim` commands can do");
        return ERR_FORMAT;
    }
    zk->run = run;
    zk->server_count = (uint32_t)(voters + observers + joiners);
    zk->first_joiner = (uint32_t)(voters + observers);
    if (!add_twin(run, why)) {
        return ERR_RANGE;
    }
    sim_set_codec(run->sim, ZK_PORT_CLIENT, &zk_codec_client);
    sim_set_codec(run->sim, ZK_PORT_QUORUM, &zk_codec_quorum);
    sim_set_codec(run->sim, ZK_PORT_ELECTION, &zk_codec_election);
    sim_set_trace_events(run->sim, zk_trace_words, ZK_TRACE_EVENTS);
    text_init(&text, buffer, sizeof(buffer));
    if (!zk_sasl_print(run->options, &text, why)) {
        return ERR_FORMAT;
    }
    config_print(run->options, (int64_t)run->process_bytes, &text);
    zk_programs_print_config(run, &text);
    common = text.len;
    for (uint32_t i = 0; i < zk->server_count; i++) {
        char name[32];
        enum err err;

        text.len = common;
        if (waits(run, i)) {
            config_server(&text, (int64_t)i + 1, false);
        }
        config_line(&text, "myid", identity(run, i));
        if (text.cut) {
            text_str(why,
                     "config= is too long; with the SASL options, the limit is about 7500 bytes");
            return ERR_LONG;
        }
        if (i == 0) {
            err = config_try(zk, run->mem, span_make(buffer, text.len), why);
            if (err != ERR_OK) {
                return err;
            }
            if (zk->config.observer_master_port != 0) {
                sim_set_codec(run->sim, (uint16_t)zk->config.observer_master_port,
                              &zk_codec_quorum);
            }
            if (joiners > 0 && (zk->config.standalone || !zk->config.reconfig_enabled)) {
                text_str(why, "joiners= needs an ensemble with config=\"reconfigEnabled=true\"");
                return ERR_FORMAT;
            }
        }
        server_name(run->options, i, name);
        err = zk_programs_add_server(zk, name, span_make(buffer, text.len), why);
        if (err != ERR_OK) {
            return err;
        }
    }
    zk_config_warn(run);
    return zk_run_init(zk) ? ERR_OK : ERR_MEMORY;
}

/* "s1,s3", with the port after each name. */
static enum err hosts_print(struct guest_run *run, struct span servers, struct text *text,
                            struct text *why)
{
    size_t start = 0;

    for (size_t at = 0; at <= servers.len; at++) {
        struct span name;

        if (at < servers.len && servers.at[at] != ',') {
            continue;
        }
        name = span_make(servers.at + start, at - start);
        if (sim_find(run->sim, name) == SIM_NONE) {
            text_str(why, "servers= contains an unknown server: ");
            text_quoted(why, name);
            return ERR_UNKNOWN;
        }
        text_str(text, start > 0 ? "," : "");
        text_span(text, name);
        text_str(text, ":2181");
        start = at + 1;
    }
    return ERR_OK;
}

static enum err login_print(struct guest_run *run, const struct guest_value *login,
                            struct text *text, struct text *why)
{
    struct zk_sasl_user user;
    struct bytes word;
    bool failed;

    if (!login->given) {
        return ERR_OK;
    }
    if (!zk_sasl_user_read(login->text, &user) || login->text.len > LOGIN_MAX) {
        text_str(why, "login= must have at most 1024 bytes, and be " ZK_SASL_FORM);
        return ERR_FORMAT;
    }
    bytes_init(&word, run->mem);
    client_login_word(&word, &(struct client_login){.credentials = {.mechanism = SASL_DIGEST_MD5,
                                                                    .username = user.name,
                                                                    .password = user.password}});
    text_char(text, '\n');
    text_span(text, bytes_span(&word));
    failed = word.failed;
    bytes_drop(&word);
    return failed ? ERR_MEMORY : ERR_OK;
}

static enum err door_prepare(struct guest_run *run, const struct guest_value *values,
                             struct text *why)
{
    struct zk_run *zk = run->state;
    const struct guest_value *seed = &values[ZK_CLIENT_SEED];
    const struct guest_value *verify = &values[ZK_CLIENT_VERIFY];
    const struct guest_value *checked = &values[ZK_CLIENT_CHECKS];

    if (values[ZK_CLIENT_DOOR].number == 0 && (seed->given || verify->given || checked->given)) {
        text_str(why, "seed=, verify= and checks= need door=yes");
        return ERR_FORMAT;
    }
    if (values[ZK_CLIENT_DOOR].number == 0) {
        return ERR_OK;
    }
    zk->has_door = true;
    zk->door_checks = checked->number == 1;
    if (seed->number != 0) {
        sim_redraw(run->sim, (uint64_t)seed->number);
    }
    return zk_replay_open(zk, sim_count(run->sim), !verify->given || verify->number == 1)
               ? ERR_OK
               : ERR_MEMORY;
}

/* "s1:2181,s2:2181" */
static enum err connect_string_print(struct guest_run *run, const struct guest_value *given,
                                     struct text *text, struct text *why)
{
    const struct zk_run *zk = run->state;
    char all[ZK_SERVERS_MAX * 4];
    struct text servers;

    text_init(&servers, all, sizeof(all));
    for (uint32_t i = 0; i < zk->first_joiner; i++) {
        text_str(&servers, i == 0 ? "" : ",");
        text_str(&servers, sim_name(run->sim, i));
    }
    return hosts_print(run, given->given ? given->text : span_make(all, servers.len), text, why);
}

static enum err add_program(struct guest_run *run, const char *name,
                            const struct guest_value *values, struct text *why)
{
    struct zk_run *zk = run->state;
    char buffer[ZK_CONFIG_MAX];
    struct text hosts;
    enum err err;

    for (uint32_t i = 0; i < ZK_CLIENT_OPTIONS; i++) {
        const struct guest_param *option = &client_options[i];
        bool standard = i == ZK_CLIENT_TIMEOUT ? values[i].number == 6000000
                                               : values[i].number == (i == ZK_CLIENT_XID ? 1 : 0);

        if (values[i].given && i != ZK_CLIENT_SERVERS && i != ZK_CLIENT_PROGRAM &&
            (option->standard == NULL || !standard)) {
            text_format(why, "%s= is an option of the built-in client; a program chooses by itself",
                        option->name);
            return ERR_FORMAT;
        }
    }
    text_init(&hosts, buffer, sizeof(buffer));
    err = connect_string_print(run, &values[ZK_CLIENT_SERVERS], &hosts, why);
    if (err != ERR_OK) {
        return err;
    }
    return zk_programs_add_client(zk, name, values[ZK_CLIENT_PROGRAM].text,
                                  span_make(buffer, hosts.len), why);
}

static enum err reader_of(const struct guest_value *values, struct sim_reader *reader,
                          struct text *why)
{
    const struct guest_value *rate = &values[ZK_CLIENT_READ];
    const struct guest_value *socket = &values[ZK_CLIENT_SOCKET];

    if ((rate->given && (rate->number < 1 || rate->number > INT32_MAX)) ||
        (socket->given && (socket->number < 1 || socket->number > INT32_MAX))) {
        text_str(why, "read= and socket= must be between 1 and 2147483647 bytes");
        return ERR_RANGE;
    }
    *reader = (struct sim_reader){.bytes_per_s = (uint32_t)rate->number,
                                  .socket_bytes = (uint32_t)socket->number};
    return ERR_OK;
}

static enum err add_client(struct guest_run *run, const char *name,
                           const struct guest_value *values, struct text *why)
{
    struct zk_run *zk = run->state;
    char buffer[ZK_CONFIG_MAX];
    const struct process_ops *ops = &recipes_ops;
    int64_t xid = values[ZK_CLIENT_XID].number;
    struct zk_client client;
    struct sim_reader reader;
    struct text text;
    enum err err;

    if (values[ZK_CLIENT_PROGRAM].given) {
        return add_program(run, name, values, why);
    }
    if (values[ZK_CLIENT_TIMEOUT].number < 1000 ||
        values[ZK_CLIENT_TIMEOUT].number / 1000 > CLIENT_TIMEOUT_MAX_MS) {
        text_str(why, "timeout= must be between 1ms and 24h");
        return ERR_RANGE;
    }
    if (xid < INT32_MIN || xid > INT32_MAX || (xid >= XID_SET_WATCHES && xid <= 0)) {
        text_str(why, "xid= must be a 32-bit signed number, and -8 to 0 are reserved");
        return ERR_RANGE;
    }
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "timeout=%" PRId64 "\norder=", values[ZK_CLIENT_TIMEOUT].number / 1000);
    text_span(&text, values[ZK_CLIENT_ORDER].text);
    text_str(&text, "\nreopen=");
    text_span(&text, span_is(values[ZK_CLIENT_REOPEN].text, "always")
                         ? span_text("yes\npersist=yes")
                         : values[ZK_CLIENT_REOPEN].text);
    text_str(&text, "\nreadonly=");
    text_span(&text, values[ZK_CLIENT_READONLY].text);
    text_str(&text, "\nrenumber=");
    text_span(&text, values[ZK_CLIENT_RENUMBER].text);
    text_str(&text, "\npings=");
    text_span(&text, values[ZK_CLIENT_PINGS].text);
    text_format(&text, "\nxid=%u\nhosts=", (uint32_t)xid);
    err = connect_string_print(run, &values[ZK_CLIENT_SERVERS], &text, why);
    err = err == ERR_OK ? login_print(run, &values[ZK_CLIENT_LOGIN], &text, why) : err;
    err = err == ERR_OK ? reader_of(values, &reader, why) : err;
    if (err != ERR_OK) {
        return err;
    }
    err = door_prepare(run, values, why);
    if (err != ERR_OK) {
        return err;
    }
    if (values[ZK_CLIENT_DOOR].number == 1) {
        ops = &door_ops;
        name = "127.0.0.1"; /* the address of its clients, for `ip` ACLs */
    }
    client =
        (struct zk_client){.process = sim_add(run->sim, name, ops, span_make(buffer, text.len)),
                           .server = SIM_NONE,
                           .first_xid = (int32_t)xid,
                           .renumbers = span_is(values[ZK_CLIENT_RENUMBER].text, "yes"),
                           .times_out = !span_is(values[ZK_CLIENT_PINGS].text, "rust"),
                           .pings_late = !span_is(values[ZK_CLIENT_PINGS].text, "java"),
                           .asked_ms = (uint32_t)(values[ZK_CLIENT_TIMEOUT].number / 1000)};
    sim_set_reader(run->sim, client.process, reader);
    return zk_client_add(zk, &client) == NULL ? ERR_MEMORY : ERR_OK;
}

static void begin(struct guest_run *run)
{
    zk_programs_begin(run->state);
    zk_replay_begin(run);
    guest_set_dump(run, zk_put_znodes);
}

/* ---- states ---- */

/* In the order of enum zk_lane. */
static const struct guest_state_kind states[] = {
    {"loading", "#c9c9c9"},    {"looking", "#f6a14b"},    {"syncing", "#dbe8f3"},
    {"following", "#9dc3e0"},  {"preparing", "#5b93c9"},  {"leading", "#174f8f"},
    {"observing", "#c3b5dd"},  {"standalone", "#174f8f"}, {"readonly", "#8c6bb1"},
    {"connecting", "#fdc66b"}, {"connected", "#b9cdb9"},  {"expired", "#e0664f"},
    {"closed", "#d9d9d9"},     {"holding", "#2e8b57"},
};
static_assert(ARRAY_COUNT(states) == ZK_LANES, "every state is named");

static const struct guest_check checks[] = {
#define X(name, text, help) {text, help},
    ZK_CHECK_MAP(X)
#undef X
};

/* ZAB makes no claim to tolerate Byzantine servers. Any other check than these reports a loss. */
static const struct guest_byzantine byzantine = {
    .risks =
        (const char *const[]){"one-leader", "epochs", "vote-truth", "prefix", "ack-durable",
                              "recovery", "commit-durable", "sync-choice", "membership", "sync",
                              "client-notified", "committed-quorum", "one-history", NULL},
    .liveness = (const char *const[]){"in-turn", "leader-kept", "answered", "unblocked", "upkeep",
                                      "clients-released", NULL},
    .sturdy = (const char *const[]){"budgets", "blame", "rejoins", NULL},
};

/* Any server or client may be an unmodified program, whatever the cluster line says. */
static const struct guest *with_programs(const struct scn_line *cluster)
{
    static const struct guest *joined;
    const struct layer layers[] = {
        {.kind = LAYER_PROTOCOL, .guest = &zookeeper_guest, .adopt = zk_programs_adopt},
        programs_layer(true)};
    char buffer[40];
    struct text why;

    (void)cluster;
    text_init(&why, buffer, sizeof(buffer));
    joined = joined != NULL ? joined : layers_make(layers, ARRAY_COUNT(layers), &why);
    return joined;
}

const struct guest zookeeper_guest = {
    .name = "zookeeper",
    .summary = "ZooKeeper servers and clients that run Terrarium's production code",
    GUEST_TABLE(option, options),
    GUEST_TABLE(client_option, client_options),
    .maker = &zk_fuzz,
    .roles = zk_roles,
    .role_count = ZK_ROLES,
    .verbs = zk_verbs,
    .verb_count = ZK_VERBS,
    .setups = zk_setups,
    .setup_count = ZK_SETUPS,
    .conditions = zk_conditions,
    .condition_count = ZK_CONDITIONS,
    .progress = "available",
    .elected = "preparing",
    .records = zk_records,
    .record_colours = zk_record_colours,
    .record_count = ZK_RECORDS,
    .trace_events = zk_trace_events,
    .trace_text_matches = zk_trace_text_matches,
    .trace_event_count = ZK_TRACE_EVENTS,
    GUEST_TABLE(state, states),
    GUEST_TABLE(check, checks),
    .sturdy = "no-exit",
    .state_bytes = sizeof(struct zk_run),
    .server_name = server_name,
    .role_most = zk_role_most,
    .build = build,
    .add_client = add_client,
    .waits = waits,
    .begin = begin,
    .trace = zk_trace,
    .tap_mask = ZK_FACTS_EVENTS,
    .tap = zk_tap,
    .fault = zk_fault,
    .probe_count = ZK_PROBES,
    .probe = zk_probe_name,
    .finish = zk_finish,
    .identity = identity,
    .find_record = zk_find_record,
    .about = zk_about,
    .look = zk_look,
    .words = zk_record_words,
    .trace_text_code = zk_trace_text_code,
    .can_be = zk_can_be,
    .streams_only = true,
    .byzantine = &byzantine,
    .variant = with_programs,
};
