/* unmodified_actions.c - checks before a run that the actions of a scenario have their entries, and
 * that those entries fit together. */
#include "cli/sim/programs/unmodified.h"

#include "base/array.h"
#include "command/command.h"
#include "sim/programs/actions.h"
#include "sim/scenario/param_limits.h"

#include <stdio.h>

#define MANUAL " (docs/your-system/servers.md)\n"

static bool named_action_fits(const struct scenario *scenario, const struct programs *programs,
                              const struct scn_line *line)
{
    const struct scn_arg *args = line->action->args;
    const struct program_command *command = actions_find(programs, PART_ACTION, args[0].text);
    char buffer[600];
    struct text why;

    if (command != NULL && (args[1].given || !actions_need_target(command))) {
        return true;
    }
    text_init(&why, buffer, sizeof(buffer));
    if (command != NULL) {
        text_format(&why, "the command has {target}, so name a server, as in `do %s leader`",
                    command->name);
    } else {
        text_str(&why, "the programs have no entry action.");
        text_quoted(&why, args[0].text);
        for (uint32_t i = 0; actions_nth(programs, i) != NULL; i++) {
            text_format(&why, "%s action.%s", i == 0 ? "; they have" : ",",
                        actions_nth(programs, i)->name);
        }
    }
    fprintf(cli_message(), "%s:%u: %s" MANUAL, scenario->file, line->number, buffer);
    return false;
}

static bool line_fits(const struct scenario *scenario, const struct programs *programs,
                      const struct scn_line *line)
{
    static const struct {
        const char *verb, *example;
        enum part_kind kind;
    } rows[] = {{"leave", "node.leave = COMMAND", PART_LEAVE},
                {"join", "node.join = COMMAND", PART_JOIN},
                {"upgrade", "node.next = COMMAND or servers.next = binary", PART_NEXT},
                {"rollback", "node.rollback = yes", PART_ROLLBACK}};
    const char *verb = line->action->verb->name;

    for (uint32_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if (strcmp(verb, rows[i].verb) == 0 && !actions_have(programs, rows[i].kind)) {
            fprintf(cli_message(), "%s:%u: `%s` needs an entry such as %s" MANUAL, scenario->file,
                    line->number, verb, rows[i].example);
            return false;
        }
    }
    return strcmp(verb, "do") != 0 || named_action_fits(scenario, programs, line);
}

static bool entries_fit(const struct scenario *scenario, const struct programs *programs,
                        struct span server)
{
    static const enum part_kind needs[][2] = {
        {PART_LEAVE, PART_JOIN}, {PART_JOIN, PART_LEAVE}, {PART_ROLLBACK, PART_NEXT}};
    const struct program_command *next = actions_of_server(programs, PART_NEXT, server);
    const struct program_command *own = programs_find(programs, server);

    for (uint32_t i = 0; i < ARRAY_COUNT(needs); i++) {
        const struct program_command *entry = actions_of_server(programs, needs[i][0], server);

        if (entry != NULL && actions_of_server(programs, needs[i][1], server) == NULL) {
            fprintf(cli_message(), "%s: %s.%s also needs %s.%s" MANUAL, scenario->file, entry->name,
                    part_words[needs[i][0]], entry->name, part_words[needs[i][1]]);
            return false;
        }
    }
    own = own != NULL ? own : programs_find(programs, span_text("servers"));
    if (next != NULL && next->kind != PROGRAM_APPLICATION &&
        (next->kind == PROGRAM_BUILTIN || own == NULL || own->kind == PROGRAM_BUILTIN)) {
        fprintf(cli_message(),
                "%s: a built-in server cannot be upgraded; choose binary or apache for both %s and "
                "%s.next" MANUAL,
                scenario->file, next->name, next->name);
        return false;
    }
    return true;
}

bool unmodified_actions_fit(const struct scenario *scenario, const struct programs *programs)
{
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (scenario->names[i].kind == SCN_NAME_SERVER &&
            !entries_fit(scenario, programs, scenario->names[i].text)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->action != NULL && param_with_flag(line->action->verb, PARAM_TARGET) != NULL &&
            !line_fits(scenario, programs, line)) {
            return false;
        }
    }
    return true;
}
