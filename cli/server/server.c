#include "protocol/server/server.h"
#include "cli/built.h"
#include "cli/cli.h"
#include "cli/server/check.h"
#include "cli/server/server_audit.h"
#include "cli/server/server_http.h"
#include "cli/server/server_log.h"
#include "cli/server/server_record.h"
#include "cli/server/server_sasl.h"
#include "cli/server/server_settings.h"
#include "cli/server/server_text.h"
#include "cli/server/server_tls.h"
#include "cli/server/spelling.h"
#include "cli/server/systemd.h"
#include "command/cores.h"
#include "command/files.h"
#include "live/live.h"
#include "live/os/memory.h"
#include "protocol/config/config.h"
#include "protocol/server/server_state.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

/* server.c - `terrarium server`: runs one server in the foreground, on real sockets and files. */

#define SERVER_WORDS_MAX  64u
#define SERVER_FLAGS_MAX  1024u
#define SERVER_PROPERTIES "TERRARIUM_JAVA_PROPERTIES"
#define SERVER_PEER_CONNS 1024u /* for servers; terrarium.maxConnections is for clients */
#define SERVER_LINE_ADVICE                                                                        \
    "correct the host in this server's server.N line, or correct dataDir/myid if it selects the " \
    "wrong line, or set quorumListenOnAllIPs=true to listen on all addresses"

enum server_option {
    OPTION_LOG_FILE,
    OPTION_SET,
    OPTION_CHECK,
    OPTION_WITNESS,
    OPTION_ANNOUNCE,
    OPTION_SETTINGS
};

/* Append `terrarium.fact.NAME=VALUE`, for `envi` and the version (docs/operate/admin.md). */
static void server_add_fact(char *text, size_t capacity, const char *name, const char *value)
{
    char key[64];

    snprintf(key, sizeof key, "terrarium.fact.%s", name);
    (void)server_text_add(text, capacity, key, value);
}

static void server_add_facts(char *text, size_t capacity)
{
    struct utsname system;
    struct rlimit files;
    struct passwd *user = getpwuid(getuid());
    char directory[1024];
    char memory[24];
    const uint64_t allowed = memory_allowed("");

    snprintf(memory, sizeof memory, "%llu", (unsigned long long)allowed);
    server_add_fact(text, capacity, "memory", memory);
    if (allowed < memory_installed()) {
        server_add_fact(text, capacity, "memory.limit", memory);
    }
    if (uname(&system) == 0) {
        server_add_fact(text, capacity, "host.name", system.nodename);
        server_add_fact(text, capacity, "os.name", system.sysname);
        server_add_fact(text, capacity, "os.arch", system.machine);
        server_add_fact(text, capacity, "os.version", system.release);
    }
    if (user != NULL) {
        server_add_fact(text, capacity, "user.name", user->pw_name);
        server_add_fact(text, capacity, "user.home", user->pw_dir);
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) { /* the driver raises the limit to this */
        char limit[24];

        snprintf(limit, sizeof limit, "%llu", (unsigned long long)files.rlim_max);
        server_add_fact(text, capacity, "files", limit);
    }
    if (getcwd(directory, sizeof directory) != NULL) {
        server_add_fact(text, capacity, "user.dir", directory);
    }
    server_add_fact(text, capacity, "revision", BUILT_COMMIT);
    server_add_fact(text, capacity, "date", BUILT_DATE);
}

/* The configuration file, which a server may rewrite, and the dynamic configuration file. */
struct server_files {
    char config[4096]; /* absolute path; empty: there is no file */
    char directory[4096];
    char members[4096]; /* dynamicConfigFile */
    struct server_source source;
    struct live_witness witness; /* unused if witness.steps is 0 */
};

/* Append `terrarium.configFile` to the text, and find the paths for the driver. */
static bool server_find_files(const char *path, char *text, size_t capacity,
                              struct server_files *files)
{
    char *slash;

    if (realpath(path, files->config) == NULL) {
        cli_error(path, strerror(errno));
        return false;
    }
    files->source.path = files->config;
    memcpy(files->directory, files->config, sizeof files->directory);
    slash = strrchr(files->directory, '/');
    slash[slash == files->directory ? 1 : 0] = '\0';
    if (!server_text_add(text, capacity, "terrarium.configFile", files->config)) {
        cli_error(path, "the path is too long or is not valid UTF-8");
        return false;
    }
    return true;
}

static void server_use_files(struct live_options *options, struct server_files *files,
                             const struct config *config)
{
    if (files->config[0] == '\0') {
        return;
    }
    options->directories[DIR_CONF] = files->directory;
    if (config->reconfig_enabled) {
        options->conf_prefix = strrchr(files->config, '/') + 1;
    }
    if (config->dynamic_file.len > 0) {
        snprintf(files->members, sizeof files->members, "%.*s", (int)config->dynamic_file.len,
                 (const char *)config->dynamic_file.at);
        options->conf_file = files->members;
    }
}

static void server_complain(const char *what, const char *why, const char *advice)
{
    char buffer[SERVER_JAAS_WHY + 512];

    snprintf(buffer, sizeof buffer, "%s; %s", why, advice);
    cli_error(what, buffer);
}

static enum live_families server_families(const struct config *config)
{
    char preference[8];

    check_copy(preference, sizeof preference, config->ipv6_preference);
    if (config->ipv4_only) {
        return LIVE_IPV4_ONLY;
    }
    if (strcasecmp(preference, "system") == 0) {
        return LIVE_ANY_FIRST;
    }
    return strcasecmp(preference, "true") == 0 ? LIVE_IPV6_FIRST : LIVE_IPV4_FIRST;
}

/* Set how the ports are bound, and the advice to print if that fails. */
static void server_set_ports(struct live_options *options, const struct config *config)
{
    options->ports[0] = (struct live_port){
        .listener = LISTENER_CLIENT,
        .backlog = (int)config->client_backlog,
        .keep_alive = config->client_keep_alive,
        .for_clients = true,
        .awaited = true,
        .name = "client port",
        .advice = "change clientPort",
        .address_advice = "correct clientPortAddress, or remove it to listen on all addresses"};
    options->ports[1] = (struct live_port){
        .listener = LISTENER_QUORUM,
        .keep_alive = config->quorum_keep_alive,
        .name = "quorum port",
        .advice = "change the first port in this server's line server.N=host:port:port",
        .address_advice = SERVER_LINE_ADVICE};
    options->ports[2] = (struct live_port){
        .listener = LISTENER_ELECTION,
        .keep_alive = config->quorum_keep_alive,
        .name = "election port",
        .advice = "change the second port in this server's line server.N=host:port:port",
        .address_advice = SERVER_LINE_ADVICE};
    options->ports[3] = (struct live_port){.listener = LISTENER_OBSERVERS,
                                           .keep_alive = config->quorum_keep_alive,
                                           .name = "observer master port",
                                           .advice = "change observerMasterPort",
                                           .address_advice = SERVER_LINE_ADVICE};
    options->ports[4] = (struct live_port){
        .listener = LISTENER_SECURE,
        .backlog = (int)config->client_backlog,
        .keep_alive = config->client_keep_alive,
        .for_clients = true,
        .awaited = true,
        .name = "secure client port",
        .advice = "change secureClientPort",
        .address_advice =
            "correct secureClientPortAddress, or remove it to listen on all addresses"};
    options->port_count = 5;
    options->families = server_families(config);
    options->dial_keep_alive = config->quorum_keep_alive;
}

/* Read the id from dataDir/myid into `config`, and append it to the configuration text. */
static bool server_add_id(struct config *config, char *text, size_t capacity)
{
    char path[1024];
    char why[256];
    char id[20];
    size_t len = strlen(text);

    if ((config->standalone && config->dynamic_file.len == 0) || config->own_id >= 0) {
        return true;
    }
    snprintf(path, sizeof path, "%.*s/myid", (int)config->data_dir.len,
             (const char *)config->data_dir.at);
    if (!cli_first_line(path, id, sizeof id)) {
        server_complain(path, errno == ENOENT ? "the file does not exist" : strerror(errno),
                        "each server of an ensemble needs its id in this file, for example 1 for "
                        "the line server.1=...");
        return false;
    }
    id[strcspn(id, " \t")] = '\0';
    if (id[0] == '\0' || id[strspn(id, "0123456789")] != '\0') {
        server_complain(path, "the file does not contain a number",
                        "it must contain only the N of this server's line server.N=...");
        return false;
    }
    snprintf(text + len, capacity - len, "\nmyid=%s\n", id);
    config->own_id = strtoll(id, NULL, 10);
    if (config->has_membership && membership_find(&config->membership, config->own_id) == NULL) {
        snprintf(why, sizeof why,
                 "the server id is %s, but the configuration has no line server.%s=...", id, id);
        server_complain(path, why, "correct the id in this file, or add the line");
        return false;
    }
    return true;
}

/* Log the version, the configuration file and questionable settings. False: a security setting
 * cannot be honoured. */
static bool server_introduce(struct server_log *log, const struct live_options *options,
                             const struct config *config, const struct server_files *files)
{
    const char *path = files->config[0] == '\0' ? "given on the command line" : files->config;
    char line[4400];

    snprintf(line, sizeof line, "terrarium %s (commit %s), process %d, configuration %s",
             BUILT_VERSION, BUILT_COMMIT, (int)getpid(), path);
    server_log_line(log, "INFO", span_text(line));
    log->has_id = !config->standalone && config->own_id >= 0;
    log->id = config->own_id;
    server_log_id(log);
    return server_check_settings(log, &files->source, options->config, config);
}

static bool server_has_port(const struct config *config)
{
    const struct member *own = config_listening(config, &config->membership);

    return config->client_port > 0 || config->secure_client_port > 0 ||
           (own != NULL && (own->client.len > 0 || own->secure.len > 0));
}

/* Log general advice about corrupt files. The previous log line names the file, and sometimes gives
 * a more specific remedy. */
static void server_advise_on_data(struct server_log *log, const struct live_options *options)
{
    char line[2600];

    snprintf(line, sizeof line,
             "cannot load the data in %s; no files were changed. If the previous line gives no "
             "remedy, do one of the following. (1) If this is a copy taken from a running server, "
             "run `terrarium recover --accept-backup` with its zoo.cfg, and restart. (2) If a "
             "quorum of the other servers is running, move "
             "this directory away and restart; this server will sync from the leader. (3) "
             "Otherwise run `terrarium recover DATADIR`, which lists the transactions that would "
             "be lost and can discard the corrupt part",
             options->directories[DIR_DATA]);
    server_log_line(log, "ERROR", span_text(line));
}

static int server_live(const struct live_options *options, const struct config *config,
                       struct server_log *log, const struct server_files *files)
{
    struct span name = config_audit_user(config);
    int code;

    log->level = config_find_log_level(config->log_level);
    if (!server_log_open(log)) {
        server_complain(log->path, strerror(errno),
                        "the directory of the log file must exist and be writable");
        return CLI_USAGE;
    }
    if (!server_audit_open(log, config)) {
        server_complain(log->audit_path, strerror(errno),
                        "the directory of terrarium.auditFile must exist and be writable");
        return CLI_USAGE;
    }
    if (!server_introduce(log, options, config, files)) {
        return CLI_USAGE;
    }
    if (config->standalone && !server_has_port(config)) {
        server_log_line(log, "WARN",
                        span_text("no client port is configured: set clientPort, usually to 2181"));
    }
    server_audit_self(log, "serverStart", "success", name);
    code = live_run(options);
    if (log->refused) {
        server_advise_on_data(log, options);
    }
    server_audit_self(log, "serverStop", "invoked", name);
    return code;
}

static void server_reopen(void *context)
{
    systemd_reload_begin();
    server_log_reopen(context);
}

static void server_reopened(void *context)
{
    (void)context;
    systemd_reload_end();
}

static void server_beat(void *context)
{
    (void)context;
    systemd_beat();
}

/* Refuse to start if the data is under another spelling of the path, where it would be ignored. */
static bool server_finds_data(const struct config *config)
{
    const struct span *paths[] = {&config->data_dir, &config->log_dir};
    char path[4096];
    static char why[4 * sizeof path + 256];

    for (int i = 0; i < 2; i++) {
        check_copy(path, sizeof path, *paths[i]);
        if (spelling_complain(path, why, sizeof why)) {
            cli_error(i == 0 ? "dataDir" : "dataLogDir", why);
            return false;
        }
    }
    return true;
}

/* Start with a valid configuration, already parsed into `config`. */
static int server_start(char *text, const struct config *config, struct server_files *files,
                        struct server_log *log)
{
    static struct server_tls tls;
    char data[1024];
    char logs[1024];
    struct server_http http = {.count = 0};
    struct live_options options = {.ops = &server_ops,
                                   .cores = cli_cores(),
                                   .trace = server_log_trace,
                                   .log = server_log_line,
                                   .reopen = server_reopen,
                                   .reopened = server_reopened,
                                   .beat_ms = systemd_beat_ms(),
                                   .context = log};

    snprintf(data, sizeof data, "%.*s/version-2", (int)config->data_dir.len,
             (const char *)config->data_dir.at);
    snprintf(logs, sizeof logs, "%.*s/version-2", (int)config->log_dir.len,
             (const char *)config->log_dir.at);
    options.beat = options.beat_ms > 0 ? server_beat : NULL;
    options.directories[DIR_DATA] = data;
    options.directories[DIR_LOG] = logs;
    options.parent_file = STORE_INITIALIZE;
    options.data_parent_file = RECORD_FILE;
    options.log_prefix = "log.";
    options.scratch_prefix = ZAB_SPILL_PREFIX;
    options.directories_must_exist = !config->create_directories;
    server_use_files(&options, files, config);
    options.config = span_text(text);
    options.prealloc_bytes = (uint64_t)config->prealloc_kib * 1024;
    options.accepted_max = (uint32_t)config->accepted_max + SERVER_PEER_CONNS;
    options.send_limit_bytes = (uint64_t)config->send_limit_bytes;
    options.buffer_bytes = (uint64_t)config->buffer_bytes;
    options.witness = files->witness.steps > 0 ? &files->witness : NULL;
    options.stop_request = options.witness == NULL ? "farewell" : NULL;
    server_set_ports(&options, config);
    server_tls_set(&tls, &options, config);
    server_set_http(config, &http, &options);
    return server_live(&options, config, log, files);
}

static int server_run(char *text, size_t capacity, struct server_files *files,
                      struct server_log *log)
{
    struct mem_heap heap;
    struct config config;
    struct config_error error;
    char why[SERVER_JAAS_WHY];
    struct text printed;
    int code = CLI_USAGE;

    /* Append the facts before other generated settings: they mark the end of the operator's
     * settings (own_text in protocol/admin/admin_commands.c). */
    server_add_facts(text, capacity);
    if (!server_sasl_add_jaas(text, capacity, why)) {
        cli_error(CONFIG_JAAS_FILE_KEY, why);
        return CLI_USAGE;
    }
    mem_heap_init(&heap, UINT64_MAX);
    if (config_parse(&config, &heap.mem, span_text(text), &error) != ERR_OK) {
        bool set = error.line > files->source.lines; /* on the command line */

        error.line = set ? 0 : error.line;
        text_init(&printed, why, sizeof why);
        config_error_print(&error, &printed);
        server_complain(set ? "--set (or JVMFLAGS)" : files->source.path, why,
                        "run `terrarium server --check CONFIG` to list all errors");
        return CLI_USAGE;
    }
    if (server_finds_data(&config) && server_add_id(&config, text, capacity) &&
        server_read_members(&config) &&
        server_record_add_facts(&config, files->config, text, capacity)) {
        code = server_start(text, &config, files, log);
    }
    config_drop(&config);
    return code;
}

static bool server_set_witness(const char *value, struct live_witness *witness)
{
    uint64_t number;

    if (!cli_number("witness", value, 3, 1023, &number)) {
        return false;
    }
    *witness = (struct live_witness){.steps = (int)number, .asks = -1};
    return true;
}

/* The arguments of the command line. */
struct server_words {
    const char *words[SERVER_WORDS_MAX]; /* without options */
    uint32_t count;
    struct server_flag flags[SERVER_FLAGS_MAX];
    uint32_t flag_count;
    const char *log_path;
    bool announce;
    bool check;
    bool print;
};

/* zkServer.sh passes Java's option variables in the environment, one KEY=VALUE a line, because
 * operators use those variables to keep passwords out of the list of processes. */
static bool server_take_properties(struct server_words *words)
{
    static char lines[CONFIG_TEXT_MAX];
    const char *value = getenv(SERVER_PROPERTIES);
    int len = snprintf(lines, sizeof lines, "%s", value == NULL ? "" : value);
    char *rest = NULL;
    const char *line = strtok_r(lines, "\n", &rest);

    for (; line != NULL && words->flag_count < SERVER_FLAGS_MAX;
         line = strtok_r(NULL, "\n", &rest)) {
        words->flags[words->flag_count++] = (struct server_flag){.pair = line, .java = true};
    }
    if (line != NULL || len >= (int)sizeof lines) {
        cli_error(SERVER_PROPERTIES, "exceeds the limit of 1024 properties or 65535 bytes");
        return false;
    }
    return true;
}

/* CLI_END, or an exit code. */
static int server_take_words(const struct cli_command *command, int argc, char **argv,
                             struct server_words *words, struct live_witness *witness)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == OPTION_LOG_FILE) {
            words->log_path = value;
        } else if (option == OPTION_ANNOUNCE) {
            words->announce = true;
        } else if (option == OPTION_CHECK) {
            words->check = true;
        } else if (option == OPTION_SETTINGS) {
            words->print = true;
        } else if (option == OPTION_WITNESS) {
            if (!server_set_witness(value, witness)) {
                return CLI_USAGE;
            }
        } else if (option == OPTION_SET && words->flag_count < SERVER_FLAGS_MAX) {
            words->flags[words->flag_count++] = (struct server_flag){.pair = value};
        } else if (option == OPTION_SET || words->count == (words->check ? SERVER_WORDS_MAX : 2)) {
            cli_error(value, "too many arguments");
            return CLI_USAGE;
        } else {
            words->words[words->count++] = value;
        }
    }
    return CLI_END;
}

static int server_main(const struct cli_command *command, int argc, char **argv)
{
    static char text[SERVER_TEXT_ROOM + SERVER_JAAS_ROOM];
    static struct server_files files;
    static struct server_words words;
    struct server_log log = {.fd = STDERR_FILENO, .level = CONFIG_LOG_INFO};
    const char *path;
    bool plain; /* PORT DATADIR, without a file */
    int code = server_take_properties(&words)
                   ? server_take_words(command, argc, argv, &words, &files.witness)
                   : CLI_USAGE;

    if (code != CLI_END) {
        return code;
    }
    log.path = words.log_path;
    log.announce = words.announce;
    if (words.print) {
        return server_settings_print(words.words[0]);
    }
    plain = words.count == 2 &&
            (!words.check || (words.words[0][strspn(words.words[0], "0123456789")] == '\0' &&
                              access(words.words[0], F_OK) != 0));
    if (plain) {
        path = server_make_text(words.words[0], words.words[1], text, sizeof text) ? "" : NULL;
    } else {
        path = server_read_text(words.words[0], text, sizeof text);
    }
    if (path == NULL) {
        return CLI_USAGE;
    }
    files.source = (struct server_source){
        .path = plain ? "server" : path, .flags = words.flags, .flag_count = words.flag_count};
    if (!server_text_complete(&files.source, text, sizeof text)) {
        return CLI_USAGE;
    }
    if (words.check) {
        server_add_facts(text, sizeof text); /* a JAAS file may refer to them */
        return check_run(text, sizeof text, &files.source, words.words + 1,
                         plain || words.count == 0 ? 0 : words.count - 1);
    }
    return path[0] == '\0' || server_find_files(path, text, sizeof text, &files)
               ? server_run(text, sizeof text, &files, &log)
               : CLI_USAGE;
}

static const struct cli_option server_options[] = {
    {.name = "log-file",
     .value = "PATH",
     .help = "log to this file; SIGHUP reopens it after log rotation"},
    {.name = "set",
     .value = "KEY=VALUE",
     .help = "set a zoo.cfg key; the file takes precedence (repeatable)"},
    {.name = "check",
     .help = "check the first CONFIG, compare it with those of other servers, and exit"},
    {.name = "witness",
     .value = "FD",
     .help = "let the simulator verify each step over this socket (for `sim run --live`)"},
    {.name = "announce",
     .help = "also print the log lines \"binding to port\" and \"Started AdminServer\"\n"
             "to standard output, for container tools that wait for them"},
    {.name = "settings",
     .help = "print the settings in CONFIG as KEY=VALUE lines for scripts, and exit"},
};

const struct cli_command cli_server = {
    .name = "server",
    .usage = "server [--log-file PATH] [--announce] [--set KEY=VALUE] [CONFIG | PORT DATADIR]\n"
             "       terrarium server --check [--set KEY=VALUE] [CONFIG... | PORT DATADIR]\n"
             "       terrarium server --settings CONFIG",
    .summary = "Runs one server in the foreground. CONFIG is a zoo.cfg file (default:\n"
               "/etc/terrarium/zoo.cfg, then conf/zoo.cfg). With PORT DATADIR, it runs a\n"
               "standalone server without a configuration file.\n"
               "Exit codes: 0 stopped by SIGTERM or SIGINT, 1 cannot bind a port, 2 invalid\n"
               "configuration, 3 cannot use the data, 14 cannot bind the election port.",
    CLI_OPTIONS(server_options),
    .example = "terrarium server 2181 data\n"
               "terrarium server --check conf/zoo.cfg\n"
               "terrarium server conf/zoo.cfg",
    .page = "docs/reference/configuration.md, docs/operate/tutorial.md",
    .run = server_main,
};
