#include "cli/testserver/testing.h"
#include "command/command.h"
#include "sim/layers/layers.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"
#include "sim/zk/zookeeper.h"

#include <string.h>

/* testing_scenario.c - checks scenario lines, from --scenario or from a command, for anything that
 * `sim run` supports and `test-server` does not. */

static bool names_door(const struct scenario *scenario, const struct scn_roles *roles)
{
    for (uint32_t i = 0; i < roles->count; i++) {
        const struct scn_role *role = &roles->at[i];

        if (role->kind == SCN_ROLE_CLIENTS || role->kind == SCN_ROLE_EVERYONE ||
            (role->kind == SCN_ROLE_NAME &&
             span_is(scenario->names[role->index].text, TESTING_DOOR))) {
            return true;
        }
    }
    return false;
}

/* Why test-server cannot run the action of a line; NULL if it can. */
static const char *action_obstacle(const struct scenario *scenario, const struct scn_line *line)
{
    const struct scn_action *action = line->action;
    bool door =
        action != NULL && action->group_count > 0 && names_door(scenario, &action->groups[0]);

    if (action == NULL || action->fault == NULL) {
        return door ? "test-server cannot send requests for external clients" : NULL;
    }
    if (action->fault->fault == SCN_END) {
        return "\"end\" does not stop test-server; send it SIGTERM";
    }
    if (door && (action->fault->fault == SCN_CRASH || action->fault->fault == SCN_RESTART ||
                 action->fault->fault == SCN_STOP || action->fault->fault == SCN_STARVE)) {
        return "test-server cannot stop external clients; use \"all\" for the servers, and "
               "\"isolate\" or \"break\" for a client";
    }
    return NULL;
}

bool testing_order_check(struct testing *testing, const struct scenario *order, struct text *why)
{
    uint32_t first = testing->scenario->line_count;

    while (first > 0 && testing->scenario->lines[first - 1].kind == SCN_BLANK) {
        first--;
    }
    for (uint32_t i = first; i < order->line_count; i++) {
        const char *reason = action_obstacle(order, &order->lines[i]);

        if (reason != NULL) {
            text_str(why, reason);
            return false;
        }
    }
    for (uint32_t i = 0; i < order->problem_count; i++) {
        if (order->problems[i].line > first) {
            text_str(why, order->problems[i].text);
            if (!testing_warn(testing, why)) {
                return false;
            }
        }
    }
    return true;
}

/* ---- --scenario ---- */

static bool complain(struct testing *testing, uint32_t line, const char *reason, bool warning)
{
    char buffer[300];

    snprintf(buffer, sizeof(buffer), "%s:%u", testing->scenario->file, line);
    if (!warning) {
        cli_error(buffer, reason);
    }
    return warning && testing_warn_option(testing, buffer, reason);
}

static const char *line_obstacle(const struct scenario *scenario, const struct scn_line *line)
{
    if (line->kind == SCN_RUN) {
        return "this line has no effect, because test-server runs until it is stopped";
    }
    if (line->kind == SCN_MUST || (line->kind >= SCN_WITHIN && line->kind <= SCN_SOMETIMES)) {
        return "test-server does not report whether an expectation holds; use `sim run`";
    }
    return action_obstacle(scenario, line);
}

static uint64_t list_fault(struct testing *testing, const struct scn_line *line)
{
    char buffer[600];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s:%u: ", testing->scenario->file, line->number);
    text_span(&text, line->action->words);
    return testing_fault_add(testing, span_make(text.at, text.len), 1);
}

bool testing_scenario_check(struct testing *testing, bool from_file)
{
    const struct scenario *scenario = testing->scenario;
    bool good = true;

    for (uint32_t i = 0; i < scenario->problem_count; i++) {
        const struct scn_problem *problem = &scenario->problems[i];

        if (from_file) {
            good = complain(testing, problem->line, problem->text, problem->warning) && good;
        } else if (!problem->warning) {
            cli_error("test-server", problem->text);
        }
    }
    if (!good || scenario->error_count > 0) {
        return false;
    }
    if (layers_protocol(scenario->guest) != &zookeeper_guest) {
        cli_error(scenario->file, "test-server runs only scenarios with \"cluster zookeeper\"");
        return false;
    }
    testing->faults.of_lines =
        mem_get_zero(&testing->heap.mem, scenario->line_count * sizeof(uint64_t));
    for (uint32_t i = 0; i < scenario->line_count && testing->faults.of_lines != NULL; i++) {
        const struct scn_line *line = &scenario->lines[i];
        const char *reason = line_obstacle(scenario, line);

        if (reason != NULL) {
            good = complain(testing, line->number, reason, true) && good;
        } else if (line->action != NULL && line->action->fault != NULL) {
            testing->faults.of_lines[i] = list_fault(testing, line);
        }
    }
    return good;
}

void testing_scenario_heard(struct testing *testing, const struct run_line *line)
{
    if (testing->faults.of_lines != NULL && line->line > 0 &&
        line->line <= testing->scenario->line_count &&
        (strcmp(line->code, RUN_CODE_FAULT) == 0 || strcmp(line->code, RUN_CODE_FAULT_END) == 0)) {
        testing_fault_fire(testing, testing->faults.of_lines[line->line - 1]);
        testing_fault_end(testing, testing->faults.of_lines[line->line - 1], TESTING_FAULT_DONE);
    }
}
