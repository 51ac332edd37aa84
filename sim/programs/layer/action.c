#include "sim/programs/layer/action.h"

#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/lines/runner_ops.h"

/* ---- one action ---- */

static const struct scn_line *acting_line(const struct run *run)
{
    return &run->scenario->lines[run->acting - 1];
}

void action_reject(struct run *run, const struct guest_call *call, enum guest_fate fate,
                   const char *why)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%s %s", run_process_name(run, call->process), why);
    run_noop_text(run, acting_line(run), "not-applicable", buffer);
    run_op_settle(run, call->op, fate);
}

const struct program_command *action_entry(struct run *run, const struct guest_call *call,
                                           enum part_kind kind)
{
    const struct program_command *command = actions_of_server(
        guest_programs(run->guest_run), kind, span_text(run_process_name(run, call->process)));
    char buffer[80];
    struct text why;

    if (command != NULL && sim_is_program(run->sim, call->process)) {
        return command;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "is no program with an entry .%s", part_words[kind]);
    action_reject(run, call, GUEST_OP_FAILED, buffer);
    return NULL;
}

/* "transfer n2" */
static void put_action(const struct run *run, const struct action *action, struct text *text)
{
    text_format(text, "%s%s%s", action->name, action->target == SIM_NONE ? "" : " ",
                run_process_name(run, action->target));
}

static uint32_t lane_of(const struct run *run, const struct action *action)
{
    return action->target == SIM_NONE ? run->operator_process : action->target;
}

struct action *action_begin(struct run *run, const struct guest_call *call, const char *name,
                            const struct guest_value *timeout)
{
    struct action *action = run_get(run, sizeof(*action));
    char buffer[120];
    char value_room[80];
    struct text text;

    if (action == NULL) {
        return NULL;
    }
    *action = (struct action){.before = actions_of(run)->last,
                              .line = acting_line(run),
                              .op = call->op,
                              .name = name,
                              .target = call->process,
                              .timeout_us = (uint64_t)timeout->number};
    actions_of(run)->last = action;
    actions_of(run)->open_count++;
    run_count_action(run, name, false);
    run_note_fault(run, action->line, NULL, action->target);
    run_note_acted(run);
    run_disturb(run);
    text_init(&text, value_room, sizeof(value_room));
    text_format(&text, "kind=%s", action->line->action->verb->name);
    if (action->line->action->verb->run == operator_run_do) {
        run_put_value(&text, "args", span_text(name));
    }
    text_init(&text, buffer, sizeof(buffer));
    put_action(run, action, &text);
    run_tell_fault(run, lane_of(run, action), RUN_CODE_FAULT, value_room, span_text(buffer));
    return action;
}

void action_say(struct run *run, const struct action *action, const char *words)
{
    char buffer[360];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_span(&text, action->op->label);
    text_str(&text, text.len > 0 ? ": " : "");
    put_action(run, action, &text);
    text_format(&text, ": %s", words);
    guest_say(run->guest_run, GUEST_SAY_CLIENT, lane_of(run, action), span_text(buffer));
}

void action_end(struct run *run, struct action *action, enum guest_fate fate)
{
    char buffer[240];
    struct text text;

    run_op_settle(run, action->op, fate);
    actions_of(run)->open_count--;
    if (fate == GUEST_OP_OK) {
        run_count_action(run, action->name, true);
    }
    run_note_acted(run);
    run_disturb(run);
    text_init(&text, buffer, sizeof(buffer));
    run_op_put_outcome(action->op, span_text(action->result), &text);
    action_say(run, action, buffer);
}

enum guest_truth actions_ask_done(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer)
{
    const struct action *action = actions_of(run_of(run))->last;

    (void)values;
    if (actions_of(run_of(run))->open_count == 0) {
        return GUEST_HOLDS;
    }
    while (action->op->fate != GUEST_OP_OPEN) {
        action = action->before;
    }
    put_action(run_of(run), action, answer->why);
    text_str(answer->why, " is still in progress");
    return GUEST_NOT_YET;
}

/* ---- lines whose action has never succeeded ---- */

static bool judges_outcome(const struct scenario *scenario, const struct scn_line *line)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_condition *condition = &scenario->lines[i].condition;

        if (condition->words.len > 0 && condition->kind == SCN_IF_FATE &&
            condition->name == line->action->as && condition->index != SCN_FATE_OVER) {
            return true;
        }
    }
    return false;
}

static void report_failure(struct run *run, const struct action *action)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "its action has not succeeded (%s); add `optional` if that is intended",
                action->result[0] != 0 ? action->result : "the run ended first");
    run_noop_text(run, action->line, "never-succeeded", buffer);
}

void actions_finish(struct guest_run *guest_run)
{
    struct run *run = run_of(guest_run);
    const struct action *last = actions_of(run)->last;
    bool *settled = last == NULL ? NULL : run_get(run, run->scenario->line_count + 1);

    if (settled == NULL || sim_get_finding(run->sim, &(struct sim_finding){0})) {
        return;
    }
    for (const struct action *it = last; it != NULL; it = it->before) {
        settled[it->line->number] |= it->op->fate == GUEST_OP_OK;
    }
    for (const struct action *it = last; it != NULL; it = it->before) {
        if (!settled[it->line->number] && !judges_outcome(run->scenario, it->line)) {
            report_failure(run, it);
        }
        settled[it->line->number] = true;
    }
}
