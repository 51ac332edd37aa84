/* unmodified.c - the option --program, and the lines of a scenario that cannot work with it. */
#include "cli/sim/programs/unmodified.h"

#include "base/array.h"
#include "base/ensure.h"
#include "command/command.h"
#include "sim/cluster/cluster.h"
#include "sim/layers/layers.h"
#include "sim/load/saved.h"
#include "sim/programs/actions.h"
#include "sim/runner/builtin.h"
#include "sim/scenario/verbs.h"
#include "sim/zk/programs/zk_programs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#ifdef __x86_64__
#include "sim/programs/kernel/kernel.h"
#include "sim/programs/tracer/tracer.h"
#endif

#define MEMORY_MIB_MAX 1000000u
#define FILES_MAX      8u

static struct program_command commands[UNMODIFIED_MAX];
static struct program_part parts[UNMODIFIED_PARTS_MAX];
static struct unmodified_binding command_bindings[UNMODIFIED_MAX],
    part_bindings[UNMODIFIED_PARTS_MAX];
static const char *files[FILES_MAX + 1];
static const char *folders[UNMODIFIED_MAX + UNMODIFIED_PARTS_MAX];
static char given[4096];
static bool has_roots;
static struct programs programs = {
    .commands = commands, .parts = parts, .folders = folders, .memory_mib = PROGRAM_MEMORY_MIB};

void unmodified_init(void)
{
    cluster_set_ensemble((struct cluster_ensemble){&zookeeper_guest, zk_programs_adopt});
}

bool unmodified_is_possible(const char *option)
{
#ifdef __x86_64__
    programs.make = kernel_make;
    programs.take_features = guest_take_features;
#endif
    if (programs.make == NULL) {
        cli_error(option, "unmodified programs need an x86-64 processor; on this one, use "
                          "`terrarium test-server` or a --guest program");
    }
    return programs.make != NULL;
}

bool unmodified_expect_roots(const char *place)
{
    has_roots = has_roots || unmodified_gain_mounts(place);
    return has_roots;
}

bool unmodified_has_roots(void)
{
    return has_roots;
}

/* Should an entry replace one of the same name that came from `earlier`? The command line overrides
 * every file, and a file overrides those before it. */
static bool overrides(const struct unmodified_source *source, const char *earlier)
{
    if (source->file == earlier) {
        cli_option_warn(earlier == NULL ? "program" : "programs",
                        "this name is given twice, so only its last command runs");
    }
    return source->file == NULL || earlier != NULL;
}

static void keep_binding(const struct unmodified_source *source, const char *text,
                         struct unmodified_binding *binding)
{
    ENSURE(text != NULL);
    free(binding->text);
    free(binding->here);
    *binding =
        (struct unmodified_binding){.file = source->file,
                                    .text = strdup(text),
                                    .here = source->here == NULL ? NULL : strdup(source->here)};
}

const struct unmodified_binding *unmodified_binding(uint32_t nth)
{
    if (nth < programs.count) {
        return &command_bindings[nth];
    }
    return nth - programs.count < programs.part_count ? &part_bindings[nth - programs.count] : NULL;
}

static bool take_command(const struct unmodified_source *source, const char *binding)
{
    struct program_command command;
    uint32_t at = 0;

    if (!unmodified_parse(source, binding, &command)) {
        return false;
    }
    while (at < programs.count && strcmp(commands[at].name, command.name) != 0) {
        at++;
    }
    if (at == programs.count || overrides(source, command_bindings[at].file)) {
        programs.count += at == programs.count ? 1 : 0;
        commands[at] = command;
        keep_binding(source, binding, &command_bindings[at]);
    }
    return true;
}

static bool is_same_part(const struct program_part *one, const struct program_part *other)
{
    return one->kind == other->kind && strcmp(one->command.name, other->command.name) == 0 &&
           (one->kind >= PART_INIT || strcmp(one->command.words[0], other->command.words[0]) == 0);
}

static bool take_part(const struct unmodified_source *source, const char *binding)
{
    struct program_part part;
    uint32_t at = 0;

    if (!unmodified_parse_part(source, binding, &part)) {
        return false;
    }
    while (at < programs.part_count && !is_same_part(&parts[at], &part)) {
        at++;
    }
    if (at == programs.part_count && part.kind == PART_ACTION &&
        actions_nth(&programs, ACTIONS_NAMED_MAX - 1) != NULL) {
        cli_error(source->place, "there may be at most 12 named actions");
        return false;
    }
    /* A generated file ends with the user's changes to the entries of its hosts. */
    if (at == programs.part_count ||
        (part.kind >= PART_ROOT && part.kind <= PART_READY &&
         source->file == part_bindings[at].file) ||
        overrides(source, part_bindings[at].file)) {
        programs.part_count += at == programs.part_count ? 1 : 0;
        parts[at] = part;
        keep_binding(source, binding, &part_bindings[at]);
    }
    return true;
}

static void list_folders(void)
{
    const struct unmodified_binding *binding;

    programs.folder_count = 0;
    for (uint32_t i = 0; (binding = unmodified_binding(i)) != NULL; i++) {
        if (binding->here != NULL && strpbrk(binding->here, "{}") != NULL &&
            binding->text != NULL && strstr(binding->text, "{here}") != NULL) {
            folders[programs.folder_count++] = binding->here;
        }
    }
}

bool unmodified_take(const struct unmodified_source *source, const char *binding)
{
    bool is_part = binding != NULL && binding[strcspn(binding, ".= ")] == '.' &&
                   binding[0] != '.' && binding[strcspn(binding, "= ")] == '=';

    if (is_part ? programs.part_count == UNMODIFIED_PARTS_MAX : programs.count == UNMODIFIED_MAX) {
        cli_error(source->place, "there may be at most 80 programs, and 800 further entries");
        return false;
    }
    if (!(is_part ? take_part : take_command)(source, binding)) {
        return false;
    }
    list_folders();
    return true;
}

/* The folder of templates may be in a root, which a later entry can give. Until then, the entry has
 * the name of the folder, and no command. */
static bool list_tests(void)
{
    for (uint32_t i = 0; i < programs.part_count; i++) {
        struct program_command *entry = &parts[i].command;
        const bool is_client = entry->name[0] == 'c' && entry->name[1] <= '9';
        char group[32];
        char place[PATH_MAX + 80];
        struct program_host host;
        const char *const *words;

        if (parts[i].kind != PART_TESTS || entry->words[1] != NULL) {
            continue;
        }
        snprintf(group, sizeof(group), "%.*s", (int)actions_group_of(span_text(entry->name)).len,
                 (const char *)actions_group_of(span_text(entry->name)).at);
        snprintf(place, sizeof(place), "%s: %s.tests",
                 part_bindings[i].file == NULL ? "--program" : part_bindings[i].file, entry->name);
        host_init(
            &host,
            &(struct parts_owner){&programs, entry->name, is_client ? "client" : group, false}, 0);
        words = unmodified_list_tests(place, entry->words[0], &host);
        if (words == NULL) {
            return false;
        }
        entry->words = words;
    }
    return true;
}

static void note_option(const char *option, const char *value)
{
    size_t len = strlen(given);
    struct text options;

    text_init(&options, given + len, sizeof(given) - len);
    text_format(&options, " %s ", option);
    cli_shell_word(&options, value);
}

static bool take(const char *binding)
{
    if (!unmodified_is_possible("--program") ||
        !unmodified_take(&(struct unmodified_source){.place = "--program"}, binding) ||
        !list_tests()) {
        return false;
    }
    note_option("--program", binding);
    return true;
}

static bool take_file(const char *path)
{
    uint32_t count = 0;

    while (files[count] != NULL) {
        count++;
    }
    /* A replay must be able to read it again. */
    if (path == NULL || path[0] == 0 || strcmp(path, "-") == 0 || count == FILES_MAX) {
        cli_error("--programs", "expected the name of a file, at most eight times");
        return false;
    }
    if (!unmodified_is_possible("--programs") || !unmodified_read_file(path) || !list_tests()) {
        return false;
    }
    files[count] = path;
    note_option("--programs", path);
    return true;
}

const char *unmodified_file(uint32_t nth)
{
    return nth < FILES_MAX ? files[nth] : NULL;
}

static bool take_memory(const char *mib)
{
    size_t len = strlen(given);
    struct text options;
    uint64_t limit;

    if (mib == NULL || text_parse_u64(text_trim(span_text(mib)), &limit) != ERR_OK || limit == 0 ||
        limit > MEMORY_MIB_MAX) {
        cli_error("--program-memory", "expected a number of MiB from 1 to 1000000, such as 8192");
        return false;
    }
    programs.memory_mib = limit;
    text_init(&options, given + len, sizeof(given) - len);
    text_format(&options, " --program-memory %llu", (unsigned long long)limit);
    return true;
}

bool unmodified_accept(const char *place, const char *feature)
{
    if (feature == NULL || text_trim(span_text(feature)).len == 0 ||
        programs.accepted_count == PROGRAM_ACCEPTED_MAX) {
        cli_error(place, "expected a name from a warning, such as inotify_init1, at most 32 times");
        return false;
    }
    programs.accepted[programs.accepted_count++] = feature;
    return true;
}

static bool take_accepted(const char *feature)
{
    if (!unmodified_accept("--accept-unsupported", feature)) {
        return false;
    }
    note_option("--accept-unsupported", feature);
    return true;
}

static const char *options(void)
{
    return given;
}

static uint64_t cpu_us(void)
{
#ifdef __x86_64__
    return tracer_cpu_us();
#else
    return 0;
#endif
}

/* ---- lines that cannot work ---- */

static bool is_zookeeper_server(const struct scenario *scenario, const struct scn_name *name)
{
    return name->kind == SCN_NAME_SERVER && (layers_protocol(scenario->guest) == &zookeeper_guest ||
                                             (layers_have(scenario->guest, LAYER_ENSEMBLE) &&
                                              name->text.at[0] == 's' && name->text.at[1] <= '9'));
}

static bool is_member(const struct scenario *scenario, const struct scn_name *name,
                      const char *group)
{
    return (name->kind == SCN_NAME_SERVER || name->kind == SCN_NAME_CLIENT) &&
           cluster_runs(scenario, group, name->text, name->kind == SCN_NAME_CLIENT);
}

static bool is_used(const struct scenario *scenario, const struct program_command *command)
{
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (is_member(scenario, &scenario->names[i], command->name)) {
            return true;
        }
    }
    for (uint32_t i = 0; command->kind != PROGRAM_APPLICATION && i < scenario->name_count; i++) {
        if (is_zookeeper_server(scenario, &scenario->names[i]) &&
            (strcmp(command->name, "servers") == 0 ||
             span_is(scenario->names[i].text, command->name))) {
            return true;
        }
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_CLIENT && layers_protocol(scenario->guest) == &zookeeper_guest &&
            span_is(line->args[ZK_CLIENT_PROGRAM].text, command->name)) {
            return true;
        }
    }
    return false;
}

/* The word of a line that needs the memory of a built-in server; NULL if there is none. Actions are
 * refused when they run, since only then is their subject known. */
static const char *word_refused(const struct scenario *scenario, const struct scn_line *line)
{
    static const char *const conditions[] = {"voteless", "members", "changing"};
    bool optional = scenario->fuzz != NULL && scenario->fuzz->args[SCN_FUZZ_TRIGGERS].number != 0;

    if (!optional && line->pattern != NULL && line->pattern->trace != NULL &&
        !zk_programs_observes(line->pattern->trace->kind)) {
        return line->pattern->trace->name;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(conditions); i++) {
        if (line->condition.words.len > 0 && line->condition.kind == SCN_IF_GUEST &&
            strcmp(scenario->guest->conditions[line->condition.index].name, conditions[i]) == 0) {
            return conditions[i];
        }
    }
    return NULL;
}

/* The command of a group does not apply to a process that has its own. */
static bool is_overridden(const struct scenario *scenario, const struct program_command *command)
{
    bool of_servers = strcmp(command->name, "servers") == 0;

    if (!of_servers &&
        (!layers_have(scenario->guest, LAYER_CLUSTER) || command->kind != PROGRAM_APPLICATION)) {
        return false;
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const struct scn_name *name = &scenario->names[i];
        const struct program_command *own = programs_find(&programs, name->text);
        bool member = of_servers ? is_zookeeper_server(scenario, name)
                                 : is_member(scenario, name, command->name);

        if (member && (own == NULL || own == command)) {
            return false;
        }
    }
    return true;
}

static bool runs(const struct scenario *scenario, uint32_t index)
{
    return is_used(scenario, &commands[index]) && !is_overridden(scenario, &commands[index]);
}

/* A file describes the whole system, also for a scenario without clients. And shrinking may have
 * removed a process, while the same options must still work. */
static bool may_be_idle(const struct scenario *scenario, const char *name, const char *file)
{
    return (file != NULL && layers_have(scenario->guest, LAYER_CLUSTER) &&
            strcmp(name, "client") == 0) ||
           (file != NULL && saved_has_needs(scenario)) ||
           unmodified_was_saved_with(scenario, file != NULL ? NULL : name);
}

/* The owner of a part is a group, a process or an application. */
static bool has_owner(const struct scenario *scenario, const struct program_part *part)
{
    const struct program_command *command = programs_find(&programs, span_text(part->command.name));
    bool has = is_used(scenario, &part->command);

    if (layers_protocol(scenario->guest) != &zookeeper_guest) {
        return has;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        has = has || (line->kind == SCN_CLIENT && line->args[ZK_CLIENT_PROGRAM].given &&
                      span_is(scenario->names[line->name].text, part->command.name));
    }
    return has || command != NULL;
}

static bool has_server_named(const struct scenario *scenario, const struct program_part *part)
{
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const struct scn_name *name = &scenario->names[i];

        if (name->kind == SCN_NAME_SERVER &&
            (span_is(name->text, part->command.name) ||
             span_is(actions_group_of(name->text), part->command.name))) {
            return true;
        }
    }
    return false;
}

static const char *find_unknown_host(const struct scenario *scenario, const char *const *names)
{
    for (; *names != NULL; names++) {
        uint32_t i = 0;

        while (i < scenario->name_count && !span_is(scenario->names[i].text, *names)) {
            i++;
        }
        if (i == scenario->name_count) {
            return *names;
        }
    }
    return NULL;
}

static bool parts_fit(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < programs.part_count; i++) {
        const char *name = parts[i].command.name;
        const char *why = NULL;

        if (parts[i].kind == PART_ACTION) {
            continue;
        }
        if (parts[i].kind >= PART_LEAVE && !has_server_named(scenario, &parts[i]) &&
            !may_be_idle(scenario, "", part_bindings[i].file)) {
            why = "no server or group of servers has this name";
        } else if (parts[i].kind >= PART_FORM && parts[i].kind <= PART_JOIN &&
                   !layers_have(scenario->guest, LAYER_CLUSTER)) {
            why = "this step needs `cluster programs`; add zookeeper=3 to that line for an "
                  "ensemble";
        } else if (parts[i].kind < PART_LEAVE && !has_owner(scenario, &parts[i]) &&
                   !may_be_idle(scenario, name, part_bindings[i].file)) {
            why = "no process or group has this name";
        } else if (parts[i].kind == PART_AFTER &&
                   !may_be_idle(scenario, "", part_bindings[i].file) &&
                   find_unknown_host(scenario, parts[i].command.words) != NULL) {
            why = "it names a host that the scenario lacks";
        }
        if (why != NULL) {
            fprintf(cli_message(), "%s: %s.%s has no effect, because %s\n", scenario->file, name,
                    part_words[parts[i].kind], why);
            return false;
        }
    }
    return true;
}

static bool can_play(const struct scenario *scenario)
{
    bool has_server = false;
    bool can = parts_fit(scenario) && unmodified_actions_fit(scenario, &programs) &&
               unmodified_tests_fit(scenario, &programs);

    for (uint32_t i = 0; i < programs.count; i++) {
        const struct program_command *command = &programs.commands[i];

        has_server = has_server || command->kind > PROGRAM_BUILTIN;
        if (is_used(scenario, command) && is_overridden(scenario, command)) {
            cli_option_warn("program", "one command never runs, because each process has its own");
        }
        if (is_used(scenario, command) ||
            may_be_idle(scenario, command->name, command_bindings[i].file)) {
            continue;
        }
        can = false;
        if (layers_have(scenario->guest, LAYER_CLUSTER)) {
            fprintf(
                cli_message(), "%s: --program %s has no effect, because no process runs it; %s\n",
                scenario->file, command->name,
                command->kind == PROGRAM_APPLICATION
                    ? "name it node, client, after a group of groups=, or after one process, such "
                      "as n1"
                    : "add zookeeper=3 to the line `cluster programs` for the servers s1 to s3");
        } else {
            fprintf(cli_message(), "%s: --program %s has no effect, because %s%s\n", scenario->file,
                    command->name,
                    command->kind == PROGRAM_APPLICATION ? "no line has program="
                                                         : "the cluster has no ZooKeeper server ",
                    command->name);
        }
    }
    for (uint32_t i = 0; has_server && can && i < scenario->line_count; i++) {
        const char *word = word_refused(scenario, &scenario->lines[i]);

        if (word != NULL) {
            fprintf(cli_message(),
                    "%s:%u: \"%s\" is not supported with an unmodified server, because neither "
                    "its packets nor its files show it\n",
                    scenario->file, scenario->lines[i].number, word);
            can = false;
        }
    }
    unmodified_compare_depends(scenario);
    return can;
}

const struct cli_programs unmodified_programs = {.given = &programs,
                                                 .take = take,
                                                 .take_file = take_file,
                                                 .take_memory = take_memory,
                                                 .take_accepted = take_accepted,
                                                 .options = options,
                                                 .hash = unmodified_hash,
                                                 .cpu_us = cpu_us,
                                                 .runs = runs,
                                                 .can_play = can_play,
                                                 .save_depends = unmodified_save_depends,
                                                 .watch_inputs = unmodified_watch_inputs,
                                                 .print_inputs = unmodified_print_inputs,
                                                 .has_inputs = unmodified_has_inputs,
                                                 .has_saved_commands =
                                                     unmodified_has_saved_commands,
                                                 .cores_begin = unmodified_cores_begin,
                                                 .cores_write = unmodified_cores_write,
                                                 .cores_end = unmodified_cores_end,
                                                 .put_stacks = unmodified_put_stacks,
                                                 .take_rival = unmodified_take_rival,
                                                 .compare = unmodified_compare};
