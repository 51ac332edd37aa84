#include "sim/runner/lines/runner_subject.h"

#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/lines/runner_ask.h"
#include "sim/runner/runner_hooks.h"
#include "sim/runner/runner_role.h"

static const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};

static bool roles_filled(struct run *run, const struct scn_roles *roles)
{
    return run_roles_filled(run, roles, &nowhere);
}

bool run_has_subject(struct run *run, const struct scn_condition *condition)
{
    const struct guest_condition *found;

    if (condition->kind != SCN_IF_GUEST) {
        return roles_filled(run, &condition->roles) && roles_filled(run, &condition->other);
    }
    found = &run->scenario->guest->conditions[condition->index];
    for (uint32_t i = 0; i < found->param_count; i++) {
        if (!roles_filled(run, &condition->args[i].roles)) {
            return false;
        }
    }
    return !run->scenario->guest->running_conditions || !run_none_runs(run);
}

static bool are_paused(struct run *run, const struct scn_roles *roles)
{
    struct guest_set set;

    run_resolve(run, roles, &nowhere, NULL, &set);
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        if (!run->processes[p].paused) {
            return false;
        }
    }
    return guest_set_count(&set) > 0;
}

/* `never expect w1 is acknowledged` may well be about an operation that hangs. A line that only
 * excludes a failure says nothing about one. */
static bool awaits_outcome(const struct run *run, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;
    bool excludes = condition->negated != (line->kind == SCN_NEVER);
    struct guest_op *op = run->bound_op[condition->name];

    return excludes &&
           (condition->index == GUEST_OP_FAILED || condition->index == GUEST_OP_UNKNOWN) &&
           (op == NULL || op->fate == GUEST_OP_OPEN);
}

/* A condition of the guest is false for a server that is down, whatever its state. True if
 * the line names processes, and all of them are like that. */
static bool is_false_anyway(struct run *run, const struct scn_condition *condition)
{
    const struct guest_condition *found = &run->scenario->guest->conditions[condition->index];
    bool any = false;
    struct guest_set set;

    for (uint32_t i = 0; i < found->param_count; i++) {
        run_resolve(run, &condition->args[i].roles, &nowhere, NULL, &set);
        for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
            if (!run->processes[p].down || run->processes[p].client) {
                return false;
            }
            any = true;
        }
    }
    return any;
}

/* Why an evaluation now tests nothing; NULL if it does. */
static const char *find_lack(struct run *run, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;
    const char *lack = NULL;

    if (condition->kind == SCN_IF_FATE && awaits_outcome(run, line)) {
        return "the operation never ended, so it could not fail; expect that it is acknowledged, "
               "or that it is pending";
    }
    if (condition->kind == SCN_IF_STATE && condition->index < SCN_STATE_UP &&
        are_paused(run, &condition->roles)) {
        return "the process was paused, so its state could not change; resume it first";
    }
    if (condition->kind == SCN_IF_GUEST && condition->negated != (line->kind == SCN_NEVER) &&
        is_false_anyway(run, condition)) {
        lack = "the server was down, so the condition could not be true";
    }
    lack = run->hooks == NULL ? lack : run->hooks->lacks(run, line, lack);
    if (lack != NULL) {
        return lack;
    }
    if (line->unnamed.len > 0 && !run_is_met(run, line->number, RUN_PART_NAME_SEEN)) {
        return "no program has sent or received the name in this condition; check its spelling";
    }
    if (scn_is_lasting(line) && line->kind != SCN_SOMETIMES && !run_has_subject(run, condition)) {
        return "no process ever had the role that the condition tests";
    }
    return NULL;
}

void run_meet_expectation(struct run *run, const struct scn_line *line)
{
    struct run_obligation *it = run_obligation_of(run, line->number);

    if (it == NULL || (it->met & 1) != 0) {
        return;
    }
    it->lacks = find_lack(run, line);
    if (it->lacks == NULL) {
        run_meet(run, line->number, 0);
    }
}
