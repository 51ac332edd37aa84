/* zk_programs.c - adds programs to a cluster, writes their configuration, and follows the
 * connections of those that are clients. */
#include "sim/zk/programs/zk_programs_in.h"

#include "base/array.h"
#include "base/strings.h"
#include "sim/layers/layers.h"
#include "sim/programs/actions.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"

#define DATA_FOLDER PROGRAM_DISK "/data"
#define LOG_FOLDER  PROGRAM_DISK "/log"
#define CONF_FOLDER PROGRAM_DISK "/conf"

/* ---- zoo.cfg ---- */

static struct span take_line(struct span *rest)
{
    const uint8_t *end = memchr(rest->at, '\n', rest->len);
    struct span line = span_make(rest->at, end == NULL ? rest->len : (size_t)(end - rest->at));

    *rest = end == NULL ? span_text("") : span_make(end + 1, rest->len - line.len - 1);
    return text_trim(line);
}

/* Other keys could make Apache load a class or open a file that the scenario file chooses. */
static bool is_for_apache(struct span line)
{
    static const char *const keys[] = {"tickTime",
                                       "initLimit",
                                       "syncLimit",
                                       "clientPort",
                                       "snapCount",
                                       "commitLogCount",
                                       "minSessionTimeout",
                                       "maxSessionTimeout",
                                       "maxClientCnxns",
                                       "maxCnxns",
                                       "leaderServes",
                                       "syncEnabled",
                                       "forceSync",
                                       "standaloneEnabled",
                                       "reconfigEnabled",
                                       "skipACL",
                                       "localSessionsEnabled",
                                       "localSessionsUpgradingEnabled",
                                       "extendedTypesEnabled",
                                       "globalOutstandingLimit",
                                       "snapshotSizeFactor",
                                       "observerMasterPort",
                                       "peerType",
                                       "autopurge.snapRetainCount",
                                       "autopurge.purgeInterval",
                                       "4lw.commands.whitelist",
                                       "snapSizeLimitInKb",
                                       "preAllocSize",
                                       "digest.enabled",
                                       "snapshot.trust.empty"};
    const uint8_t *sign = memchr(line.at, '=', line.len);
    struct span key = text_trim(span_make(line.at, sign == NULL ? 0 : (size_t)(sign - line.at)));

    if (memchr(line.at, '\r', line.len) != NULL || memchr(line.at, '\\', line.len) != NULL) {
        return false;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(keys); i++) {
        if (span_is(key, keys[i])) {
            return true;
        }
    }
    return span_has_prefix(key, "server.") || span_has_prefix(key, "group.") ||
           span_has_prefix(key, "weight.");
}

/* The program gets these in another way. Apache has no settings of Terrarium. */
static bool is_left_out(struct span line, enum program_kind kind)
{
    return line.len == 0 || span_has_prefix(line, "#") || span_is(line, "dataDir=/data") ||
           span_has_prefix(line, "myid=") || span_has_prefix(line, "terrarium.fact.") ||
           (kind == PROGRAM_APACHE && span_has_prefix(line, "terrarium."));
}

static uint32_t server_files(struct guest_run *run, uint32_t process, struct bytes *scratch,
                             struct program_file files[PROGRAM_FILES_MAX])
{
    static const char own[] = "dataDir=" DATA_FOLDER "\ndataLogDir=" LOG_FOLDER
                              "\npreAllocSize=64\nadmin.enableServer=false\n";
    const struct zk_run *zk = run->state;
    enum program_kind kind = zk->programs.processes[process].kind;
    struct span rest = sim_config(run->sim, process);
    char buffer[24];
    struct text id;

    text_init(&id, buffer, sizeof(buffer));
    text_format(&id, "%lld\n", (long long)zk_sid(zk, process));
    bytes_raw(scratch, buffer, id.len);
    bytes_raw(scratch, own, sizeof(own) - 1);
    while (rest.len > 0) {
        struct span line = take_line(&rest);

        if (!is_left_out(line, kind) && (kind != PROGRAM_APACHE || is_for_apache(line))) {
            bytes_raw(scratch, line.at, line.len);
            bytes_u8(scratch, '\n');
        }
    }
    if (scratch->failed) {
        return 0;
    }
    files[0] = (struct program_file){DATA_FOLDER "/myid", span_make(scratch->at, id.len)};
    files[1] = (struct program_file){CONF_FOLDER "/zoo.cfg",
                                     span_make(scratch->at + id.len, scratch->len - id.len)};
    return 2;
}

static bool server_is_possible(const struct zk_run *zk, enum program_kind kind, struct span config,
                               struct text *why)
{
    const struct guest_value *options = zk->run->options;

    if (zk->twin != 0 || options[ZK_OPTION_USERS].given || options[ZK_OPTION_QUORUM_LOGIN].given ||
        options[ZK_OPTION_JAAS].given) {
        text_str(why, "twin=, users=, quorum-login= and jaas= need built-in servers");
        return false;
    }
    while (kind == PROGRAM_APACHE && config.len > 0) {
        struct span line = take_line(&config);

        if (!is_left_out(line, kind) && !is_for_apache(line)) {
            text_str(why, "a scenario cannot give this setting to Apache "
                          "(docs/your-system/applications.md): ");
            text_quoted(why, line);
            return false;
        }
    }
    return true;
}

/* ---- adding processes ---- */

static sim_tap programs_tap;

static struct zk_program *program_reserve(struct zk_run *zk)
{
    struct zk_programs *all = &zk->programs;

    if (all->processes == NULL) {
        all->processes = mem_get_zero(zk->run->mem, GUEST_PROCESS_MAX * sizeof(*all->processes));
        map_init(&all->sessions, zk->run->mem, 0);
        tree_result_init(&all->result, zk->run->mem);
        all->result.quiet = true;
        sim_add_tap(zk->run->sim,
                    1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE | 1u << SIM_AT_APPEND |
                        1u << SIM_AT_SYNC | 1u << SIM_AT_SYNCED | 1u << SIM_AT_REPLACE |
                        1u << SIM_AT_STEPPED,
                    programs_tap, zk);
    }
    return all->processes == NULL || sim_count(zk->run->sim) >= GUEST_PROCESS_MAX
               ? NULL
               : &all->processes[sim_count(zk->run->sim)];
}

void zk_programs_print_config(const struct guest_run *run, struct text *text)
{
    const struct programs *programs = guest_programs(run);
    bool before_39 = false;

    for (uint32_t i = 0; i < programs->count; i++) {
        before_39 |= programs->commands[i].before_39;
    }
    for (uint32_t i = 0; i < programs->part_count; i++) {
        before_39 |= programs->parts[i].command.before_39;
    }
    text_str(text, before_39 ? "terrarium.compat=3.8\n" : "");
}

static const struct program_command *first_command(const struct guest_run *run, const char *name)
{
    const struct program_command *own = programs_find(guest_programs(run), span_text(name));

    return own != NULL ? own : programs_find(guest_programs(run), span_text("servers"));
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process);

static const struct program_setup *server_setup(struct guest_run *run, const char *name,
                                                const struct program_command *command)
{
    const struct program_setup setup = {.programs = guest_programs(run),
                                        .folders = {[DIR_DATA] = DATA_FOLDER "/version-2/",
                                                    [DIR_LOG] = LOG_FOLDER "/version-2/",
                                                    [DIR_CONF] = CONF_FOLDER "/"},
                                        .files = server_files,
                                        .renew = renew};
    const struct program_placeholder placeholders[] = {
        {"{config}", span_text(CONF_FOLDER "/zoo.cfg"), NULL},
        {"{name}", span_text(name), NULL},
        {0}};

    return programs_fill(run, command, &setup, placeholders);
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process)
{
    struct zk_run *zk = run->state;
    const char *name = sim_name(run->sim, process);
    const struct program_command *command = guest_next_command(run, process);

    command = command != NULL ? command : first_command(run, name);
    zk->programs.processes[process].kind = command->kind;
    return server_setup(run, name, command);
}

static const struct program_setup *fill_action(struct guest_run *run, uint32_t target,
                                               const struct program_command *command,
                                               const struct program_setup *setup)
{
    const struct zk_run *zk = run->state;
    char buffer[ZK_SERVERS_MAX * sizeof(",s255:2181")];
    struct text hosts;

    text_init(&hosts, buffer, sizeof(buffer));
    for (uint32_t server = 0; server < zk->server_count; server++) {
        text_format(&hosts, "%s%s:2181", server == 0 ? "" : ",", sim_name(run->sim, server));
    }
    return programs_fill(
        run, command, setup,
        (const struct program_placeholder[]){
            {"{hosts}", span_text(buffer), NULL},
            {"{target}", span_text(target == SIM_NONE ? "" : sim_name(run->sim, target)), NULL},
            {"{data}", span_text(DATA_FOLDER), NULL},
            {0}});
}

enum err zk_programs_add_server(struct zk_run *zk, const char *name, struct span config,
                                struct text *why)
{
    const struct programs *programs = guest_programs(zk->run);
    const struct program_command *command = first_command(zk->run, name);
    const struct program_command *next = actions_of_server(programs, PART_NEXT, span_text(name));
    struct zk_program *program;

    if (actions_have(programs, PART_ACTION)) {
        guest_set_operator(zk->run, fill_action);
    }
    if (command == NULL || command->kind == PROGRAM_BUILTIN) {
        sim_add(zk->run->sim, name, &server_ops, config);
        return ERR_OK;
    }
    next = next != NULL ? next : command;
    if (!server_is_possible(zk, command->kind, config, why) ||
        !server_is_possible(zk, next->kind, config, why)) {
        return ERR_FORMAT;
    }
    program = program_reserve(zk);
    if (program == NULL) {
        return ERR_MEMORY;
    }
    program->kind = command->kind;
    zk->programs.has_server = true;
    zk->programs.has_apache |= command->kind == PROGRAM_APACHE || next->kind == PROGRAM_APACHE;
    return programs_add(zk->run, name, server_setup(zk->run, name, command), config) == SIM_NONE
               ? ERR_MEMORY
               : ERR_OK;
}

enum err zk_programs_add_client(struct zk_run *zk, const char *name, struct span program,
                                struct span hosts, struct text *why)
{
    const struct program_setup setup = {.programs = guest_programs(zk->run),
                                        .folders = {[DIR_DATA] = DATA_FOLDER "/"}};
    const struct program_placeholder placeholders[] = {{"{hosts}", hosts, NULL},
                                                       {"{name}", span_text(name), NULL},
                                                       {"{data}", span_text(DATA_FOLDER), NULL},
                                                       {"{config}", span_text(PARTS_CONFIG), NULL},
                                                       {0}};
    const struct program_command *command = programs_find(setup.programs, program);

    if (command == NULL || command->kind != PROGRAM_APPLICATION) {
        text_format(why, "the program has no command; add --program %.*s=\"COMMAND {hosts}\"",
                    (int)program.len, (const char *)program.at);
        return ERR_UNKNOWN;
    }
    command = parts_wrap(zk->run->mem, command,
                         &(struct parts_owner){setup.programs, name, command->name, false});
    return command == NULL || zk_programs_adopt(zk->run) != ERR_OK ||
                   programs_add(zk->run, name,
                                programs_fill(zk->run, command, &setup, placeholders),
                                span_text("")) == SIM_NONE
               ? ERR_MEMORY
               : ERR_OK;
}

enum err zk_programs_adopt(struct guest_run *run)
{
    struct zk_run *zk = run->state;

    if (program_reserve(zk) == NULL ||
        zk_client_add(
            zk, &(struct zk_client){.process = sim_count(run->sim), .server = SIM_NONE}) == NULL) {
        return ERR_MEMORY;
    }
    zk->programs.has_client = true;
    return ERR_OK;
}

/* ---- events ---- */

static void client_update(struct zk_run *zk, uint32_t process)
{
    struct zk_observed *client = zk_observed(zk, process);
    struct guest_set holders = {0};

    if (client->connected && !sim_is_connected(zk->run->sim, process, client->conn)) {
        client->connected = false;
        guest_say(zk->run, GUEST_SAY_ROLE, process, span_text("has no connection any more"));
    }
    if (layers_have(zk->run->guest, LAYER_CLUSTER)) { /* a cluster of programs has its own states */
        return;
    }
    output_resolve_holder(zk->run, 0, &holders);
    guest_set_state(zk->run, process,
                    guest_set_has(&holders, process) ? ZK_LANE_HOLDING
                    : client->connected              ? ZK_LANE_CONNECTED
                                                     : ZK_LANE_CONNECTING);
}

static void client_receives(struct zk_run *zk, const struct sim_event *event)
{
    struct zk_observed *client = zk_observed(zk, event->process);
    const struct sim_record *record = event->record;
    char buffer[ZK_WORDS_MAX];
    struct text text;

    if (event->port != ZK_PORT_CLIENT || record->name == NULL ||
        strcmp(record->name, "CONNECTED") != 0 || record->field_count < 2) {
        return;
    }
    *client = (struct zk_observed){
        .conn = event->conn, .peer = event->peer, .connected = record->fields[1].value > 0};
    text_init(&text, buffer, sizeof(buffer));
    if (client->connected) {
        guest_program_works(zk->run, event->process);
        text_format(&text, "connected to %s with session 0x%llx (timeout %lld ms)",
                    sim_name(zk->run->sim, event->peer),
                    (unsigned long long)record->fields[0].value,
                    (long long)record->fields[1].value);
    } else {
        text_format(&text, "learns from %s that its session has expired",
                    sim_name(zk->run->sim, event->peer));
    }
    guest_say(zk->run, GUEST_SAY_ROLE, event->process, span_make(buffer, text.len));
}

/* This tap comes before that of the runner, so a derived trace event precedes its packet. */
static enum sim_verdict programs_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct zk_run *zk = context;

    if (!sim_is_program(sim, event->process) || !sim_is_up(sim, event->process)) {
        return SIM_GO;
    }
    if (zk_is_server(zk, event->process)) {
        zk_observe_server(zk, event);
    } else if (event->at == SIM_AT_RECEIVE) {
        client_receives(zk, event);
    } else if (event->at == SIM_AT_STEPPED) {
        client_update(zk, event->process);
    }
    return SIM_GO;
}

static void say_checks_off(struct sim *sim, void *context, uint64_t argument)
{
    struct zk_run *zk = context;
    char buffer[2 * ZK_WORDS_MAX];
    struct text text;

    (void)sim;
    (void)argument;
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "these checks are off (docs/your-system/applications.md):");
    for (uint32_t check = 0; check < ZK_CHECKS; check++) {
        if (zk_check_needs_builtin(zk, check) != NULL) {
            text_format(&text, " %s", zk->run->guest->checks[check].name);
        }
    }
    guest_say_line(zk->run, &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, "checks-off", NULL,
                                                 span_make(buffer, text.len)});
}

void zk_programs_begin(struct zk_run *zk)
{
    if (zk->programs.processes == NULL) {
        return;
    }
    zk_report_checks_off(zk);
    if (zk->programs.has_server) {
        zk->access.addresses = true;
        guest_set_epilogue(zk->run, zk_read_back_step);
        sim_schedule(zk->run->sim, 0, say_checks_off, zk, 0);
    }
}

void zk_programs_event(struct zk_run *zk, const struct sim_event *event)
{
    uint32_t process = event->process;

    if (event->at == SIM_AT_ANSWER) {
        zk_read_back_input(zk, process, event->effect->bytes);
    } else if (event->at == SIM_AT_TRACE && !zk_is_server(zk, process)) {
        client_update(zk, process);
    } else if (event->at == SIM_AT_START && zk_is_server(zk, process)) {
        zk_observe_start(zk, process);
    } else if (event->at == SIM_AT_START) {
        *zk_observed(zk, process) = (struct zk_observed){0};
        client_update(zk, process);
    }
}
