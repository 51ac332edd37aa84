/* realnet_lines.c - decides which lines of a scenario can run with real processes. */
#include "cli/sim/realnet/realnet.h"

#include "command/command.h"
#include "sim/layers/layers.h"
#include "sim/scenario/verbs.h"
#include "sim/zk/zk_guest.h"

#include <stdio.h>
#include <string.h>

/* Why a fault is impossible with real processes; NULL: it is possible. */
static const char *fault_refused(const struct scn_action *action)
{
    const struct scn_verb *verb = action->fault;

    if (verb->fault == SCN_DROP && action->group_count == 0) {
        return "a real network can drop packets, but not individual protocol messages";
    }
    if (verb->fault == SCN_CRASH) {
        const struct scn_arg *kind = &action->args[SCN_CRASH_KIND];

        if (action->args[SCN_CRASH_DISK].given || (kind->given && kind->number != 0)) {
            return "a crash can only kill the process; it cannot affect the host or its disk";
        }
    }
    return verb->not_live;
}

/* The same for a line before the start. */
static const char *line_refused(const struct scn_line *line)
{
    const struct scn_arg *args = line->args;

    switch (line->kind) {
    case SCN_LINK:
        for (uint32_t i = SCN_LINK_DUP; i < SCN_LINK_PARAMS; i++) {
            if (args[i].given) {
                return "the only supported link parameters are delay= and lose=";
            }
        }
        return NULL;
    case SCN_CLIENT:
        return args[ZK_CLIENT_READ].given || args[ZK_CLIENT_SOCKET].given
                   ? "read= and socket= are available only in the simulator"
                   : NULL;
    case SCN_DISK:
        return "all processes share this host's disk";
    case SCN_CLOCK:
        return "all processes share this host's clocks";
    case SCN_FILE:
        return args[SCN_FILE_DIR].number == DIR_CONF
                   ? "the configuration files are generated automatically"
                   : NULL;
    case SCN_BYZ:
        return "Byzantine faults are available only in the simulator";
    case SCN_FUZZ:
        return "random faults are available only in the simulator";
    default:
        return NULL;
    }
}

/* The column of a word; that of the line's beginning if it does not occur. */
static uint32_t column_of(const struct scn_line *line, const char *word)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (span_is(line->tokens[i].text, word)) {
            return line->tokens[i].column;
        }
    }
    return line->tokens[0].column;
}

static void complain(const struct scenario *scenario, const struct scn_line *line, const char *word,
                     const char *why)
{
    fprintf(stderr, "terrarium: %s:%u:%u: \"%s\" is not supported with --live: %s\n",
            scenario->file, line->number, column_of(line, word), word, why);
}

bool realnet_can_play(const struct scenario *scenario, bool say)
{
    bool can = true;

    if (layers_protocol(scenario->guest) != &zookeeper_guest) {
        if (say) {
            cli_error(scenario->file, "--live supports only ZooKeeper clusters");
        }
        return false;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        bool acts = line->action != NULL && line->action->fault != NULL;
        const char *why = acts ? fault_refused(line->action) : line_refused(line);
        const char *word = acts ? line->action->fault->name : NULL;

        if (line->action != NULL && !acts && line->action->verb->subject == GUEST_ON_SERVER) {
            why = "operator actions cannot be sent to a real server; use `restart` or `stop`";
            word = line->action->verb->name;
        }
        if (why == NULL) {
            continue;
        }
        can = false;
        if (say) {
            char head[32];

            snprintf(head, sizeof head, "%.*s", (int)line->tokens[0].text.len,
                     (const char *)line->tokens[0].text.at);
            complain(scenario, line, word != NULL ? word : head, why);
        }
    }
    return can;
}
