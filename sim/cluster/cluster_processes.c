/* cluster_processes.c - finds the command of each process, fills in its placeholders, and follows
 * its steps. */
#include "sim/cluster/cluster_in.h"

#include "sim/programs/actions.h"
#include "sim/programs/layer/layer.h"
#include "sim/runner/builtin.h"
#include "sim/service/service_client.h"
#include "sim/templates/templates.h"
#include "sim/world/twin.h"

#define LIST_BYTES ((size_t)CLUSTER_NODES_MAX * 32)

/* ---- placeholders ---- */

enum {
    AT_NAME,
    AT_ID,
    AT_ADDRESS,
    AT_END
};
/* The placeholders of one process that also apply inside {peers:...}. */
struct identity {
    struct program_placeholder table[AT_END + 1];
    char name[32], id[12], address[16];
    uint32_t group; /* of its peers */
    uint32_t process;
    bool is_twin;
};
/* The members of one group, for {NAME} and {NAME:...}. */
struct cluster_list {
    struct identity members[CLUSTER_NODES_MAX];
    const struct program_placeholder *tables[CLUSTER_NODES_MAX + 1];
    char names[LIST_BYTES], plain[32], formatted[32];
};

/* The name of the command of a group. */
static const char *command_of(const struct cluster_run *cluster, uint32_t group)
{
    return group == 0 ? "node" : cluster->groups.at[group].name;
}

/* Ids count within a group. Those of clients continue after the nodes. A twin has the `process` of
 * its original, and may have another `host`. */
static void identity_init(struct identity *identity, const struct guest_run *run, const char *name,
                          uint32_t process, uint32_t host)
{
    const struct cluster_run *cluster = cluster_run(run);
    uint32_t group = groups_find(&cluster->groups, process);
    const struct parts_owner owner = {guest_programs(run), name,
                                      group == SIM_NONE ? "client" : command_of(cluster, group),
                                      false};
    struct program_host entries;
    struct text text;

    identity->process = process;
    identity->is_twin = false;
    identity->group = group == SIM_NONE ? 0 : group;
    text_init(&text, identity->name, sizeof(identity->name));
    text_str(&text, name);
    text_init(&text, identity->id, sizeof(identity->id));
    text_u64(&text, process - cluster->groups.at[identity->group].first + cluster->first);
    text_init(&text, identity->address, sizeof(identity->address));
    host_init(&entries, &owner, host);
    host_put_address(entries.address, &text);
    identity->table[AT_NAME] =
        (struct program_placeholder){"{name}", span_text(identity->name), NULL};
    identity->table[AT_ID] = (struct program_placeholder){"{id}", span_text(identity->id), NULL};
    identity->table[AT_ADDRESS] =
        (struct program_placeholder){"{address}", span_text(identity->address), NULL};
    identity->table[AT_END] = (struct program_placeholder){0};
}

static void list_init(struct cluster_list *list, const struct guest_run *run,
                      const struct cluster_group *group)
{
    struct text text;

    text_init(&text, list->names, sizeof(list->names));
    for (uint32_t i = 0; i < group->count; i++) {
        char name[32];

        (void)run->guest->server_name(run->options, group->first + i, name);
        identity_init(&list->members[i], run, name, group->first + i, group->first + i);
        list->tables[i] = list->members[i].table;
        text_format(&text, "%s%s", i == 0 ? "" : ",", name);
    }
    text_init(&text, list->plain, sizeof(list->plain));
    text_format(&text, "{%s}", group->name);
    text_init(&text, list->formatted, sizeof(list->formatted));
    text_format(&text, "{%s:", group->name);
}

/* `target` is NULL, except for a command of the operator. */
static const struct program_setup *fill(struct guest_run *run, const struct identity *own,
                                        const struct identity *target,
                                        const struct program_command *command,
                                        const struct program_setup *setup)
{
    const struct cluster_run *cluster = cluster_run(run);
    const struct cluster_list *peers = &cluster->lists[own->group];
    struct program_placeholder table[AT_END + 9 + 2 * CLUSTER_GROUPS_MAX] = {
        [AT_END] = {"{data}", span_text(PARTS_DATA), NULL},
        {"{config}", span_text(PARTS_CONFIG), NULL},
        {"{cluster-state}", span_text(guest_was_replaced(run, own->process) ? "existing" : "new"),
         NULL},
        {"{peers}", span_text(peers->names), NULL},
        {"{peers:", {0}, peers->tables}};
    const struct program_placeholder *const targets[] = {target == NULL ? NULL : target->table,
                                                         NULL};
    uint32_t count = AT_END + 5;
    char buffer[LIST_BYTES];
    struct text hosts;

    memcpy(table, own->table, AT_END * sizeof(*table));
    for (uint32_t i = 0; cluster->groups.count > 1 && i < cluster->groups.count; i++) {
        const struct cluster_list *list = &cluster->lists[i];

        table[count++] = (struct program_placeholder){list->plain, span_text(list->names), NULL};
        table[count++] = (struct program_placeholder){list->formatted, {0}, list->tables};
    }
    if (target != NULL) {
        table[count++] = (struct program_placeholder){"{target}", span_text(target->name), NULL};
        table[count++] = (struct program_placeholder){"{target:", {0}, targets};
    }
    text_init(&hosts, buffer, sizeof(buffer));
    for (uint32_t server = 0; server < cluster->groups.at[0].first; server++) {
        text_format(&hosts, "%s%s:2181", server == 0 ? "" : ",", sim_name(run->sim, server));
    }
    if (hosts.len > 0) {
        table[count] = (struct program_placeholder){"{hosts}", span_text(buffer), NULL};
    }
    return programs_fill(run, command, setup, table);
}

/* {name} and {peers} are those of the target, as they are in its other entries. */
static const struct program_setup *fill_action(struct guest_run *run, uint32_t target,
                                               const struct program_command *command,
                                               const struct program_setup *setup)
{
    const uint32_t process = target == SIM_NONE ? cluster_run(run)->groups.at[0].first : target;
    struct identity own;

    identity_init(&own, run, sim_name(run->sim, process), process, process);
    return fill(run, &own, &own, command, setup);
}

/* ---- steps ---- */

/* The first process of its group; SIM_NONE for a client. */
static uint32_t first_of_group(const struct guest_run *run, uint32_t process)
{
    const struct cluster_groups *groups = &cluster_run(run)->groups;
    const uint32_t group = groups_find(groups, sim_original(run->sim, process));

    return group == SIM_NONE ? SIM_NONE : groups->at[group].first;
}

/* The world remembers that these steps have succeeded, since a disk may forget it. */
static uint32_t step_files(struct guest_run *run, uint32_t process, struct bytes *scratch,
                           struct program_file files[PROGRAM_FILES_MAX])
{
    const uint32_t first = first_of_group(run, process);
    uint32_t count = 0;

    (void)scratch;
    if (!guest_set_has(&cluster_run(run)->forming, process)) {
        files[count++] = (struct program_file){PARTS_FORMED_FILE, span_text("")};
    }
    if (first != SIM_NONE && guest_set_has(&cluster_run(run)->prepared, first)) {
        files[count++] = (struct program_file){PARTS_PREPARED_FILE, span_text("")};
    }
    return count;
}

static void release_group(struct guest_run *run, uint32_t first)
{
    cluster_run(run)->preparing.bits[first / 64] &= ~(1ull << first % 64);
    guest_set_add(&cluster_run(run)->prepared, first);
    for (uint32_t p = first + 1; p < sim_count_with_twins(run->sim); p++) {
        if (first_of_group(run, p) == first && sim_is_up(run->sim, p)) {
            sim_ask(run->sim, p, PROGRAM_ASK_INPUT, span_text(PARTS_PREPARE_DONE));
        }
    }
}

void cluster_skip_steps(struct guest_run *run, uint32_t from, uint32_t end)
{
    struct cluster_run *cluster = cluster_run(run);

    for (uint32_t p = from; p < end; p++) {
        cluster->forming.bits[p / 64] &= ~(1ull << p % 64);
        if (guest_set_has(&cluster->preparing, p)) {
            release_group(run, p);
        }
    }
}

void cluster_take_step_line(struct guest_run *run, uint32_t process, struct span line)
{
    struct cluster_run *cluster = cluster_run(run);
    const uint64_t bit = 1ull << process % 64;
    struct span rest;

    if (guest_set_has(&cluster->preparing, process) &&
        run_line_contains(line, span_text(PARTS_PREPARE_DONE), &rest)) {
        release_group(run, process);
    }
    if (guest_set_has(&cluster->initialising, process) &&
        run_line_contains(line, span_text(PARTS_INIT_DONE), &rest)) {
        cluster->initialising.bits[process / 64] &= ~bit;
        guest_set_initialising(run, process, false);
    }
    if (guest_set_has(&cluster->forming, process) &&
        run_line_contains(line, span_text(PARTS_FORM_DONE), &rest)) {
        cluster->forming.bits[process / 64] &= ~bit;
    }
}

static bool has_succeeded(const struct guest_run *run, enum part_kind step,
                          const struct guest_set *open, struct text *why)
{
    const uint32_t process = guest_set_next(open, 0);

    if (process != SIM_NONE && why != NULL) {
        text_format(why, "the step %s of %s has not succeeded", part_words[step],
                    sim_name(run->sim, process));
    }
    return process == SIM_NONE;
}

bool cluster_has_done_steps(const struct guest_run *run, struct text *why)
{
    const struct cluster_run *cluster = cluster_run(run);

    return has_succeeded(run, PART_PREPARE, &cluster->preparing, why) &&
           has_succeeded(run, PART_INIT, &cluster->initialising, why) &&
           has_succeeded(run, PART_FORM, &cluster->forming, why) && guest_hosts_are_ready(run, why);
}

bool cluster_is_formed(const struct guest_run *run, struct text *why)
{
    return cluster_run(run)->workload->has_tests ? templates_are_ready(run, why)
                                                 : cluster_has_done_steps(run, why);
}

enum guest_truth cluster_ask_formed(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    (void)values;
    return cluster_is_formed(run, answer->why) ? GUEST_HOLDS : GUEST_NOT_YET;
}

/* ---- processes ---- */

static bool uses_hosts(const struct program_command *command)
{
    for (const char *const *word = command->words; *word != NULL; word++) {
        if (strstr(*word, "{hosts}") != NULL) {
            return true;
        }
    }
    return false;
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process);

/* Can an operator change how the process starts? A twin always starts in the same way. */
static bool may_change(const struct guest_run *run, const struct identity *own)
{
    return own->process < cluster_run(run)->groups.end && !own->is_twin &&
           (actions_have(guest_programs(run), PART_NEXT) ||
            actions_have(guest_programs(run), PART_JOIN));
}

/* The health check gets its placeholders here. NULL when out of memory. */
static const struct program_host *
describe_host(struct guest_run *run, const struct parts_owner *owner, const struct identity *own)
{
    static const char *const none[] = {NULL};
    struct program_host *host = mem_get(run->mem, sizeof(*host));
    const struct program_setup *check;

    if (host == NULL) {
        return NULL;
    }
    host_init(host, owner, own->process);
    host->keeps_data =
        own->process < cluster_run(run)->groups.end && parts_find(owner, PART_TESTS) == NULL;
    if (host_entry(host, PART_READY)[0] == NULL) {
        return host;
    }
    check =
        fill(run, own, NULL,
             &(struct program_command){.words = host_entry(host, PART_READY), .environment = none},
             &(struct program_setup){.programs = owner->programs});
    host->entries[PART_READY - PART_ROOT] =
        check == NULL ? none : (const char *const *)check->words;
    return check == NULL ? NULL : host;
}

/* NULL, with the reason in `why`, if the process has no command or memory has run out. */
static const struct program_setup *prepare(struct guest_run *run, const struct parts_owner *owner,
                                           const struct identity *own, struct text *why)
{
    const struct program_command *command =
        programs_find(owner->programs, span_text(owner->process));
    struct program_setup setup = {.programs = owner->programs,
                                  .folders = {[DIR_DATA] = PARTS_DATA "/"}};

    command = command == NULL ? programs_find(owner->programs, span_text(owner->group)) : command;
    if (command == NULL || command->kind != PROGRAM_APPLICATION) {
        text_format(why,
                    "%s has no command; add --program %s=\"COMMAND\" (docs/your-system/servers.md)",
                    owner->process, owner->group);
        return NULL;
    }
    if (parts_have_step(&(struct parts_owner){guest_programs(run), owner->process, "", false},
                        PART_PREPARE) ||
        (parts_have_step(owner, PART_PREPARE) &&
         (cluster_run(run)->maelstrom || strcmp(owner->group, "client") == 0))) {
        text_str(why, "the step prepare belongs to a group of servers in `cluster programs`, as in "
                      "node.prepare");
        return NULL;
    }
    if (may_change(run, own)) {
        const struct program_command *next = guest_next_command(run, own->process);

        command = next != NULL ? next : command;
        setup.renew = renew;
    }
    setup.host = describe_host(run, owner, own);
    command = setup.host == NULL ? NULL : host_adapt(run->mem, setup.host, command);
    command = command == NULL ? NULL : parts_wrap(run->mem, command, owner);
    if (command == NULL) {
        return NULL;
    }
    if (!layers_have(run->guest, LAYER_ENSEMBLE) && uses_hosts(command)) {
        guest_warn(run, "no-ensemble",
                   span_text("a command or its file has {hosts}, which stays as it is; add "
                             "zookeeper=3 to the line `cluster programs`, or use {peers}"));
    }
    setup.prints_messages = cluster_run(run)->maelstrom || (cluster_run(run)->workload->kind != 0 &&
                                                            strcmp(owner->group, "client") == 0);
    setup.files = parts_have_step(owner, PART_FORM) || parts_have_step(owner, PART_PREPARE)
                      ? step_files
                      : NULL;
    setup.has_pipes = cluster_run(run)->maelstrom;
    setup.tests =
        parts_find(owner, PART_TESTS) == NULL ? NULL : parts_find(owner, PART_TESTS)->words[0];
    return fill(run, own, NULL, command, &setup);
}

static enum err add(struct guest_run *run, const struct parts_owner *owner,
                    const struct identity *own, struct text *why)
{
    struct cluster_run *cluster = cluster_run(run);
    const uint32_t process = sim_count(run->sim);
    const bool server = process < cluster->groups.end;
    const struct program_setup *setup = prepare(run, owner, own, why);
    struct sim_program *program = programs_make(run, setup);

    if (setup != NULL && process < GUEST_PROCESS_MAX) {
        guest_hosts(run)->at[process] = setup->host;
        guest_hosts(run)->has_addresses |= setup->host->address != host_usual_address(process);
        program = hosts_check(run, owner->process, setup->host, why) ? program : NULL;
    }
    if (server ? cluster->maelstrom : cluster->workload->kind != 0) {
        program = cluster_adapter(run, process, program);
    }
    if (program == NULL || layers_adopt(run) != ERR_OK) {
        return why->len > 0 ? ERR_UNKNOWN : ERR_MEMORY;
    }
    if (owner->first && parts_have_step(owner, PART_PREPARE)) {
        guest_set_add(&cluster->preparing, process);
    }
    if (server && parts_have_step(owner, PART_INIT)) {
        guest_set_add(&cluster->initialising, process);
        guest_set_initialising(run, process, true);
    }
    if (parts_have_step(owner, PART_FORM)) {
        guest_set_add(&cluster->forming, process);
    }
    sim_add_program(run->sim, owner->process, program, (struct span){0});
    return ERR_OK;
}

static const struct identity *server_identity(const struct guest_run *run, uint32_t process,
                                              struct parts_owner *owner)
{
    const struct cluster_run *cluster = cluster_run(run);
    const uint32_t group = groups_find(&cluster->groups, process);
    const uint32_t nth = process - cluster->groups.at[group].first;
    const struct identity *own = &cluster->lists[group].members[nth];

    *owner =
        (struct parts_owner){guest_programs(run), own->name, command_of(cluster, group), nth == 0};
    return own;
}

static const struct program_setup *renew(struct guest_run *run, uint32_t process)
{
    struct parts_owner owner;
    const struct identity *own = server_identity(run, process, &owner);
    char buffer[8];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    return prepare(run, &owner, own, &why);
}

enum err cluster_add_nodes(struct guest_run *run, struct text *why)
{
    struct cluster_run *cluster = cluster_run(run);
    const struct cluster_groups *groups = &cluster->groups;
    enum err err = ERR_OK;

    guest_set_operator(run, fill_action);
    cluster->lists = mem_get_zero(run->mem, groups->count * sizeof(*cluster->lists));
    if (cluster->lists == NULL) {
        return ERR_MEMORY;
    }
    for (uint32_t i = 0; i < groups->count; i++) {
        list_init(&cluster->lists[i], run, &groups->at[i]);
    }
    for (uint32_t process = groups->at[0].first; process < groups->end && err == ERR_OK;
         process++) {
        struct parts_owner owner;
        const struct identity *own = server_identity(run, process, &owner);

        err = add(run, &owner, own, why);
    }
    return err;
}

enum err cluster_add_client(struct guest_run *run, const char *name, struct text *why)
{
    const struct cluster_run *cluster = cluster_run(run);
    const uint32_t process = sim_count(run->sim);
    struct identity own;

    if (cluster->maelstrom) {
        sim_add(run->sim, name, &service_client_ops, (struct span){0});
        return ERR_OK;
    }
    identity_init(&own, run, name, process, process);
    return add(
        run,
        &(struct parts_owner){guest_programs(run), name, "client", process == cluster->groups.end},
        &own, why);
}

uint32_t cluster_add_twin(struct guest_run *run, const char *name, uint32_t original)
{
    const struct cluster_run *cluster = cluster_run(run);
    const bool apart = !cluster->maelstrom && run->options[CLUSTER_TWINS].number == 1;
    const char *first = sim_name(run->sim, original);
    struct sim_program *program;
    struct identity own;
    char buffer[8];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    identity_init(&own, run, apart ? name : first, original,
                  apart ? sim_count_with_twins(run->sim) : original);
    own.is_twin = true;
    program =
        programs_make(run, prepare(run,
                                   &(struct parts_owner){guest_programs(run), first,
                                                         command_of(cluster, own.group), false},
                                   &own, &why));
    program = cluster->maelstrom ? cluster_adapter(run, original, program) : program;
    return program == NULL ? SIM_NONE
                           : sim_add_program_twin(run->sim, name, original, program, apart);
}
