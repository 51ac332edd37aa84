#define _GNU_SOURCE /* ppoll */
#include "cli/testserver/testing_main.h"
#include "base/quantity.h"
#include "cli/testserver/testing.h"
#include "command/files.h"
#include "command/json.h"
#include "sim/load/options.h"
#include "sim/scenario/scenario.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define PAIRS_MAX     200u
#define DELAY_MAX_US  10000000
#define JAAS_PROPERTY "java.security.auth.login.config="
#define HOST_LETTERS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

enum testing_option {
    TESTING_SERVERS,
    TESTING_PORT_BASE,
    TESTING_PORTS,
    TESTING_CONTROL,
    TESTING_HOST,
    TESTING_BIND,
    TESTING_SEED,
    TESTING_DELAY_LINKS,
    TESTING_CONFIG,
    TESTING_PROPERTY,
    TESTING_USER,
    TESTING_JAAS,
    TESTING_DATA_DIR,
    TESTING_SCENARIO,
    TESTING_SAVE,
    TESTING_JSON,
    TESTING_STRICT,
    TESTING_NO_STRICT,
    TESTING_STAY
};
static const struct cli_option testing_options[] = {
    [TESTING_SERVERS] = {"servers", 0, "N", "number of servers, 1 to 9 (default: 3)"},
    [TESTING_PORT_BASE] = {"port-base", 0, "PORT",
                           "client port of s1; the other servers use the\n"
                           "following ports (default: any free ports)"},
    [TESTING_PORTS] = {"ports", 0, "LIST",
                       "one client port per server, such as\n"
                       "40001,0,39121; 0 selects a free port"},
    [TESTING_CONTROL] = {"control", 0, "PORT",
                         "port of the HTTP fault-injection API\n"
                         "(default: any free port)"},
    [TESTING_HOST] = {"host", 0, "NAME",
                      "host name that remote clients use for this\n"
                      "machine (default: local clients only)"},
    [TESTING_BIND] = {"bind", 0, "ADDRESS",
                      "IPv4 address to listen on (default: loopback,\n"
                      "or 0.0.0.0 if --host is not localhost)"},
    [TESTING_SEED] = {"seed", 0, "N", "random seed for network and disk behaviour"},
    [TESTING_DELAY_LINKS] = {"delay", 0, "TIME",
                             "latency of each message, such as 1ms\n"
                             "(default: almost none)"},
    [TESTING_CONFIG] = {"set", 0, "KEY=VALUE", "set a zoo.cfg key (repeatable)"},
    [TESTING_PROPERTY] = {"property", 0, "KEY=VALUE",
                          "set a Java system property of the servers, such\n"
                          "as zookeeper.skipACL=yes (repeatable)"},
    [TESTING_USER] = {"user", 0, "NAME:PASSWORD",
                      "add a user who can log in with SASL\n"
                      "DIGEST-MD5 (repeatable)"},
    [TESTING_JAAS] = {"jaas", 0, "FILE", "the servers' JAAS file, for SASL DIGEST-MD5"},
    [TESTING_DATA_DIR] = {"data-dir", 0, "DIR",
                          "start from the data in DIR, and store the data\n"
                          "there on exit (once for each server)"},
    [TESTING_SCENARIO] = {"scenario", 0, "FILE",
                          "take servers and faults from a scenario file;\n"
                          "its clock starts when a client first connects"},
    [TESTING_SAVE] = {"save", 0, "FILE",
                      "write a recording for `sim run` on exit; a\n"
                      "folder also gets one before each restore"},
    [TESTING_JSON] = {"json", 0, NULL, "print the addresses as one JSON object"},
    [TESTING_STRICT] = {"strict", 0, NULL,
                        "treat warnings as errors, and exit with 2 if\n"
                        "a fault never fired (this is the default)"},
    [TESTING_NO_STRICT] = {"no-strict", 0, NULL, "for exploring: only print the warnings"},
    [TESTING_STAY] = {"stay", 0, NULL, "keep running after the parent process exits"},
};

struct settings {
    struct testing_options world;
    uint16_t ports[TESTING_SERVERS_MAX]; /* 0: a free one */
    uint64_t control;
    const char *save, *host, *bind;
    uint32_t address;
    struct testing_setting pairs[PAIRS_MAX];
    uint32_t pair_count;
    uint32_t port_count;   /* of --ports */
    uint32_t server_count; /* of --servers */
    bool has_port_base;
    bool json, stay, strict;
    pid_t parent; /* the process that started this program */
};

static volatile sig_atomic_t ended;

static void on_signal(int number)
{
    (void)number;
    ended = 1;
}

/* ---- output ---- */

static void put_hosts(const struct testing *testing, struct text *text)
{
    for (uint32_t i = 0; i < testing->server_count; i++) {
        text_str(text, i == 0 ? "" : ",");
        text_str(text, testing_host(testing));
        text_char(text, ':');
        text_u64(text, testing->ports[i]);
    }
}

static void put_control(const struct testing *testing, uint16_t port, struct text *text)
{
    text_str(text, "http://");
    text_str(text, testing_host(testing));
    text_char(text, ':');
    text_u64(text, port);
}

void testing_describe(const struct testing *testing, uint16_t control, struct json *json)
{
    char buffer[800];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    put_hosts(testing, &text);
    json_put_str(json, "connect", buffer);
    text_init(&text, buffer, sizeof(buffer));
    put_control(testing, control, &text);
    json_put_str(json, "control", buffer);
    if (testing_leader(testing) == SIM_NONE) {
        json_put_null(json, "leader");
    } else {
        json_put_str(json, "leader", sim_name(testing->sim, testing_leader(testing)));
    }
}

static void print_where(const struct testing *testing, const struct testing_http *http, bool json)
{
    if (json) {
        struct json line = json_begin_file(stdout);

        testing_describe(testing, testing_http_port(http), &line);
        json_end_line(&line);
    } else {
        char buffer[800];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        put_hosts(testing, &text);
        text_str(&text, "\ncontrol  ");
        put_control(testing, testing_http_port(http), &text);
        printf("connect  %s\n", buffer);
    }
    fflush(stdout);
}

/* ---- the loop ---- */

bool testing_is_over(const struct testing *testing)
{
    return ended != 0 || (testing->parent != 0 && getppid() != testing->parent);
}

/* The poll timeout, which limits how far the world can lag behind real time. */
static const struct timespec *patience(const struct testing *testing)
{
    static const struct timespec begin = {.tv_nsec = 200000000}; /* time is not running yet */
    static const struct timespec idle = {.tv_nsec = 5000000};
    static const struct timespec asked = {.tv_nsec = 100000};

    return !testing->begun ? &begin : testing->waiting > 0 ? &asked : &idle;
}

/* Report a finding and return false. A finding ends the world, so no request would be answered. */
static bool stands(const struct testing *testing)
{
    struct sim_finding finding;
    char buffer[800];

    if (!sim_get_finding(testing->sim, &finding)) {
        return true;
    }
    snprintf(buffer, sizeof(buffer),
             "%s at %llu us. This is a bug in Terrarium. Please report it, and attach the scenario "
             "file that --save writes",
             finding.why, (unsigned long long)finding.at_us);
    cli_error(finding.check, buffer);
    return false;
}

/* Returns false if the world has ended with a finding. */
static bool serve(struct testing *testing, struct testing_http *http)
{
    struct pollfd polls[TESTING_POLLS_MAX + 1];

    while (!testing_is_over(testing)) {
        uint32_t count;

        if (!stands(testing)) {
            return false;
        }
        testing_listen_again(testing);
        count = testing_ports_poll(testing, polls);

        polls[count] = (struct pollfd){.fd = testing_http_fd(http), .events = POLLIN};
        (void)ppoll(polls, count + 1, patience(testing), NULL);
        testing_world_go(testing); /* earlier events come first */
        testing_ports_ready(testing, polls);
        testing_world_go(testing);
        testing_http_ready(http);
        testing_net_flush(testing);
    }
    return true;
}

/* Warn about options that another one overrides. */
static bool check_options(struct testing *testing, const struct settings *settings)
{
    const char *ignored = "this option has no effect with --scenario; put it into the file";
    bool scenario = settings->world.scenario != NULL;

    if (scenario && settings->pair_count > 0 &&
        !testing_warn_option(testing, settings->pairs[0].property ? "--property" : "--set",
                             ignored)) {
        return false;
    }
    if (scenario && (settings->world.sasl.user_count > 0 || settings->world.sasl.jaas != NULL)) {
        cli_error(settings->world.sasl.jaas != NULL ? "--jaas" : "--user",
                  "this option cannot be combined with --scenario; add users= or jaas= to the "
                  "file's cluster line");
        return false;
    }
    if (scenario && settings->world.delay_us > 0 &&
        !testing_warn_option(testing, "--delay", ignored)) {
        return false;
    }
    if (settings->port_count > 0 && settings->has_port_base &&
        !testing_warn_option(testing, "--port-base",
                             "--ports sets the same ports; use only one of them")) {
        return false;
    }
    return settings->port_count == 0 || settings->server_count == 0 ||
           settings->port_count == settings->server_count ||
           testing_warn_option(testing, "--ports",
                               "the number of ports differs from --servers; give one for each");
}

/* Prints an error on failure. */
static bool open_world(struct testing *testing, const struct settings *settings)
{
    struct testing_options world = settings->world;
    struct bytes config;
    bool good = check_options(testing, settings);

    bytes_init(&config, &testing->heap.mem);
    for (uint32_t i = 0; i < settings->pair_count; i++) { /* report every bad setting at once */
        good = testing_setting_add(testing, &settings->pairs[i], &config) && good;
    }
    world.config = bytes_span(&config);
    good = good && testing_listen(testing, settings->ports, world.servers) &&
           testing_world_open(testing, &world);
    bytes_drop(&config);
    return good;
}

/* Store what outlives the run, and return the exit code. */
static int finish(struct testing *testing, const struct settings *settings, int result)
{
    bool good = true;

    for (uint32_t i = 0; i < settings->world.directory_count; i++) {
        good = testing_data_store(testing, i, settings->world.directories[i]) && good;
    }
    good = testing_record_store(testing, true) && good;
    good = (!testing_faults_complain(testing) || !testing->strict) && good;
    return cli_worse(result, good ? CLI_OK : CLI_USAGE);
}

static int run(const struct settings *settings)
{
    struct testing *testing = calloc(1, sizeof(*testing));
    struct testing_http *http = NULL;
    int result = CLI_USAGE;

    if (testing == NULL) {
        cli_error("test-server", "out of memory");
        return CLI_USAGE;
    }
    testing->host = settings->host;
    testing->save_path = settings->save;
    testing->address = settings->address;
    testing->parent = settings->stay ? 0 : settings->parent;
    mem_heap_init(&testing->heap, UINT64_MAX);
    bytes_init(&testing->text, &testing->heap.mem);
    bytes_init(&testing->story, &testing->heap.mem);
    bytes_init(&testing->faults.commands, &testing->heap.mem);
    bytes_init(&testing->faults.warnings, &testing->heap.mem);
    ring_init(&testing->busy, &testing->heap.mem, sizeof(uint32_t));
    map_init(&testing->clients, &testing->heap.mem, 0);
    testing->strict = settings->strict;
    if (open_world(testing, settings)) {
        errno = 0; /* libmicrohttpd can fail without setting it */
        http = testing_http_start(testing, (uint16_t)settings->control);
        if (http == NULL) {
            cli_error("control", errno != 0 ? strerror(errno) : "libmicrohttpd did not start");
        }
    }
    if (http != NULL) {
        print_where(testing, http, settings->json);
        result = finish(testing, settings, serve(testing, http) ? CLI_OK : CLI_DEFECT);
    }
    testing_http_stop(http);
    testing_listen_end(testing, 0);
    testing_world_close(testing);
    free(testing);
    return result;
}

/* ---- options ---- */

static bool take_pair(struct settings *settings, const char *pair, bool property)
{
    if (strncmp(pair, JAAS_PROPERTY, strlen(JAAS_PROPERTY)) == 0) {
        settings->world.sasl.jaas = pair + strlen(JAAS_PROPERTY);
        return true;
    }
    if (settings->pair_count == PAIRS_MAX) {
        cli_error("--set", "at most 200 settings and properties can be given");
        return false;
    }
    settings->pairs[settings->pair_count++] = (struct testing_setting){pair, property};
    return true;
}

static bool take_directory(struct testing_options *world, const char *directory)
{
    if (directory[0] == 0 || world->directory_count == TESTING_SERVERS_MAX) {
        cli_error("--data-dir", "expected one directory for each server, and at most 9");
        return false;
    }
    world->directories[world->directory_count++] = directory;
    return true;
}

static bool take_ports(struct settings *settings, const char *list)
{
    uint32_t count = 0;

    for (const char *at = list; *at != 0;) {
        size_t len = strcspn(at, ",");
        uint64_t port;

        if (count == TESTING_SERVERS_MAX ||
            text_parse_u64(text_trim(span_make(at, len)), &port) != ERR_OK || port > 65535) {
            count = TESTING_SERVERS_MAX + 1;
            break;
        }
        settings->ports[count++] = (uint16_t)port;
        at += len + (at[len] == ',' ? 1 : 0);
    }
    if (count == 0 || count > TESTING_SERVERS_MAX) {
        cli_error("--ports",
                  "expected a comma-separated list of 1 to 9 ports, such as 40001,0,39121");
        return false;
    }
    settings->world.servers = count;
    settings->port_count = count;
    return true;
}

static bool take_delay(const char *value, uint64_t *delay_us)
{
    int64_t time_us;

    if (!quantity_read_time(span_text(value), false, &time_us) || time_us <= 0 ||
        time_us > DELAY_MAX_US) {
        cli_error("--delay", "expected a duration of at most 10s, such as 1ms");
        return false;
    }
    *delay_us = (uint64_t)time_us;
    return true;
}

static bool take_host(struct settings *settings, const char *host)
{
    if (host[0] == 0 || host[strspn(host, HOST_LETTERS)] != 0 || strlen(host) > 60) {
        cli_error("--host", "expected a host name or an IPv4 address");
        return false;
    }
    settings->host = host;
    return true;
}

static bool take(struct settings *settings, int option, const char *value)
{
    uint64_t number = 0;

    switch (option) {
    case TESTING_SERVERS:
        if (!cli_number("servers", value, 1, TESTING_SERVERS_MAX, &number)) {
            return false;
        }
        settings->world.servers = (uint32_t)number;
        settings->server_count = (uint32_t)number;
        return true;
    case TESTING_PORT_BASE:
        if (!cli_number("port-base", value, 1, 65535 - TESTING_SERVERS_MAX, &number)) {
            return false;
        }
        for (uint32_t i = 0; i < TESTING_SERVERS_MAX; i++) {
            settings->ports[i] = (uint16_t)(number + i);
        }
        settings->has_port_base = true;
        return true;
    case TESTING_PORTS:
        return take_ports(settings, value);
    case TESTING_CONTROL:
        return cli_number("control", value, 1, 65535, &settings->control);
    case TESTING_HOST:
        return take_host(settings, value);
    case TESTING_BIND:
        settings->bind = value;
        return true;
    case TESTING_SEED:
        return cli_number("seed", value, 1, UINT64_MAX, &settings->world.seed);
    case TESTING_DELAY_LINKS:
        return take_delay(value, &settings->world.delay_us);
    case TESTING_CONFIG:
    case TESTING_PROPERTY:
        return take_pair(settings, value, option == TESTING_PROPERTY);
    case TESTING_USER:
        return testing_sasl_add_user(&settings->world.sasl, value);
    case TESTING_JAAS:
        settings->world.sasl.jaas = value;
        return true;
    case TESTING_DATA_DIR:
        return take_directory(&settings->world, value);
    case TESTING_STRICT:
    case TESTING_NO_STRICT:
        settings->strict = option == TESTING_STRICT;
        return true;
    case TESTING_SCENARIO:
        settings->world.scenario = value;
        return true;
    case TESTING_SAVE:
        settings->save = value;
        return testing_record_can_store(value);
    case TESTING_JSON:
        settings->json = true;
        return true;
    default:
        settings->stay = true;
        return true;
    }
}

static int test_server_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct settings settings = {.world = {.servers = 3}, .parent = getppid(), .strict = true};
    const struct sigaction action = {.sa_handler = on_signal};
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            cli_error(value, "unexpected argument; this command takes only options (see --help)");
            return CLI_USAGE;
        }
        if (!take(&settings, option, value)) {
            return CLI_USAGE;
        }
    }
    if (!testing_choose_address(settings.host, settings.bind, &settings.address)) {
        cli_error("--bind", "expected an IPv4 address, such as 0.0.0.0");
        return CLI_USAGE;
    }
    (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); /* large pages would double its memory */
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    if (settings.world.directory_count > 0 && !settings.stay) {
        (void)sigaction(SIGHUP, &action, NULL); /* a closed terminal must not lose the data */
    }
    (void)sigaction(SIGPIPE, &ignore, NULL); /* standard error may close with the parent */
    return run(&settings);
}

const struct cli_command cli_test_server = {
    .name = "test-server",
    .usage = "test-server [--servers N] [--port-base PORT] [--save FILE] [--json]",
    .summary = "Runs a ZooKeeper ensemble with fault injection, for testing clients. Real\n"
               "clients connect to its TCP ports, and you inject faults through an HTTP API. All\n"
               "servers run in one process and need no data directory. The command exits when\n"
               "its parent process exits.",
    .example = "terrarium test-server --servers 3\n"
               "curl -d 'crash leader for 2s' localhost:PORT/do",
    CLI_OPTIONS(testing_options),
    .page = "docs/your-system/test-server.md",
    .run = test_server_main,
};
