/* unmodified.c - the option --program, and the lines of a scenario that cannot work with it. */
#include "harness/programs/unmodified.h"

#include "base/array.h"
#include "command/command.h"
#include "sim/cluster/cluster.h"
#include "sim/scenario/verbs.h"
#include "sim/zk/programs/zk_programs.h"

#include <stdio.h>

#ifdef __x86_64__
#include "sim/programs/kernel/kernel.h"
#include "sim/programs/tracer/tracer.h"
#endif

#define MEMORY_MIB_MAX 1000000u

static struct program_command commands[UNMODIFIED_MAX];
static char given[4096];

bool unmodified_is_possible(const char *option)
{
#ifdef __x86_64__
    programs.make = kernel_make;
#endif
    if (programs.make == NULL) {
        cli_error(option, "unmodified programs need an x86-64 processor; on this one, use "
                          "`terrarium test-server` or a --guest program");
    }
    return programs.make != NULL;
}

static bool take(const char *binding)
{
    size_t len = strlen(given);
    struct text options;

    if (!unmodified_is_possible("--program")) {
        return false;
    }
    if (programs.count == UNMODIFIED_MAX) {
        cli_error("--program", "there may be at most 80 programs");
        return false;
    }
    if (!unmodified_parse("--program", binding, &commands[programs.count])) {
        return false;
    }
    if (programs_find(span_text(commands[programs.count].name)) != NULL) {
        cli_option_warn("program", "this name is given twice, so only its last command runs");
    }
    programs.commands = commands;
    programs.count++;
    text_init(&options, given + len, sizeof(given) - len);
    text_str(&options, " --program ");
    cli_shell_word(&options, binding);
    return true;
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

static bool is_used(const struct scenario *scenario, const struct program_command *command)
{
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        const struct scn_name *name = &scenario->names[i];

        if ((name->kind == SCN_NAME_SERVER || name->kind == SCN_NAME_CLIENT) &&
            cluster_runs(scenario->guest, command->name, name->text,
                         name->kind == SCN_NAME_CLIENT)) {
            return true;
        }
    }
    for (uint32_t i = 0; command->kind != PROGRAM_APPLICATION && i < scenario->name_count; i++) {
        if (scenario->guest == &zookeeper_guest && scenario->names[i].kind == SCN_NAME_SERVER &&
            (strcmp(command->name, "servers") == 0 ||
             span_is(scenario->names[i].text, command->name))) {
            return true;
        }
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_CLIENT && scenario->guest == &zookeeper_guest &&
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

/* `servers`, `node` and `client` do not apply to a process that has a command of its own. */
static bool is_overridden(const struct scenario *scenario, const struct program_command *command)
{
    bool of_clients = strcmp(command->name, "client") == 0;

    if (strcmp(command->name, "servers") != 0 &&
        (!cluster_is_guest(scenario->guest) ||
         (strcmp(command->name, "node") != 0 && !of_clients))) {
        return false;
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind == (of_clients ? SCN_NAME_CLIENT : SCN_NAME_SERVER) &&
            programs_find(scenario->names[i].text) == NULL) {
            return false;
        }
    }
    return true;
}

static bool runs(const struct scenario *scenario, uint32_t index)
{
    return is_used(scenario, &commands[index]) && !is_overridden(scenario, &commands[index]);
}

static bool can_play(const struct scenario *scenario)
{
    bool has_server = false;
    bool can = true;

    for (uint32_t i = 0; i < programs.count; i++) {
        const struct program_command *command = &programs.commands[i];

        has_server = has_server || command->kind > PROGRAM_BUILTIN;
        if (is_used(scenario, command) && is_overridden(scenario, command)) {
            cli_option_warn("program", "one command never runs, because each process has its own");
        }
        /* Shrinking may have removed its process, and the same options must still work. */
        if (is_used(scenario, command) || unmodified_was_saved_with(scenario, command->name)) {
            continue;
        }
        can = false;
        if (cluster_is_guest(scenario->guest)) {
            fprintf(cli_message(),
                    "%s: --program %s has no effect, because no process runs it; name it node, "
                    "client, or after one process, such as n1\n",
                    scenario->file, command->name);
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

const struct cli_programs unmodified_programs = {.take = take,
                                                 .take_memory = take_memory,
                                                 .options = options,
                                                 .hash = unmodified_hash,
                                                 .cpu_us = cpu_us,
                                                 .runs = runs,
                                                 .can_play = can_play,
                                                 .save_depends = unmodified_save_depends,
                                                 .cores_begin = unmodified_cores_begin,
                                                 .cores_write = unmodified_cores_write,
                                                 .cores_end = unmodified_cores_end,
                                                 .take_rival = unmodified_take_rival,
                                                 .compare = unmodified_compare};
