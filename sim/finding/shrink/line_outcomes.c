#include "sim/finding/shrink/line_outcomes.h"

#include "base/minmax.h"
#include "sim/runner/builtin.h"
#include "sim/runner/faults/runner_log.h"
#include "sim/runner/lines/runner_chain.h"

static uint32_t find_name(const struct scenario *scenario, const char *name)
{
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (span_is(scenario->names[i].text, name)) {
            return i;
        }
    }
    return SCN_NONE;
}

static uint32_t name_of(const struct run *run, uint32_t process)
{
    return process == SIM_NONE ? SCN_NONE
                               : find_name(run->scenario, run_process_name(run, process));
}

static uint64_t set_of(uint32_t name)
{
    return name < 64 ? 1ull << name : UINT64_MAX;
}

/* ---- leaders ---- */

struct watch {
    const struct run *run;
    struct line_outcomes *outcomes;
};

static void on_open(void *context, struct run *run)
{
    ((struct watch *)context)->run = run;
}

static void on_state(void *context, uint32_t process, uint32_t state)
{
    const struct watch *watch = context;
    const struct guest *guest = watch->run->scenario->guest;
    struct line_outcomes *outcomes = watch->outcomes;

    if (state < guest->state_count && strcmp(guest->states[state].name, "leading") == 0 &&
        outcomes->leader_count < OUTCOMES_LEADERS) {
        outcomes->leaders[outcomes->leader_count].since_us = sim_now(watch->run->sim);
        outcomes->leaders[outcomes->leader_count++].process = name_of(watch->run, process);
    }
}

uint32_t line_outcomes_leader(const struct line_outcomes *outcomes, uint64_t at_us)
{
    for (uint32_t i = outcomes->leader_count; i-- > 0;) {
        if (outcomes->leaders[i].since_us <= at_us) {
            return outcomes->leaders[i].process;
        }
    }
    return SCN_NONE;
}

/* ---- lines ---- */

/* The actions without an effect, the expectations that did not lead to the failure, and the clients
 * that it does not name. */
static void find_idle(const struct run *run, const struct run_report *report,
                      struct line_outcome *lines)
{
    const struct scenario *scenario = run->scenario;

    for (uint32_t i = 0; i < scenario->line_count && i < OUTCOMES_LINES; i++) {
        const struct scn_line *line = &scenario->lines[i];

        lines[i].idle = line->kind >= SCN_AT && !run_has_met(run, i);
        if (line->kind == SCN_CLIENT) {
            lines[i].idle = !run_line_contains(span_text(report->story->what),
                                               scenario->names[line->name].text, &(struct span){0});
        }
    }
    for (uint32_t i = 0; i < report->verdict_count; i++) {
        const struct run_verdict *verdict = &report->verdicts[i];

        if (verdict->line->number <= OUTCOMES_LINES) {
            lines[verdict->line->number - 1].idle = verdict->line->kind == SCN_WITHIN
                                                        ? verdict->mark == RUN_UNREACHED
                                                        : verdict->mark != RUN_FAILED;
        }
    }
}

/* `cut n1 <-> all` aims at n1, and `cut n1 <-> n2` at both. */
static uint64_t aim_of(const struct line_outcomes *outcomes, const struct scn_action *action)
{
    uint64_t aim = 0;

    for (uint32_t group = 0; group < action->group_count; group++) {
        uint64_t set = 0;

        for (uint32_t i = 0; i < action->groups[group].count; i++) {
            const struct scn_role *role = &action->groups[group].at[i];

            set |= set_of(role->kind == SCN_ROLE_NAME ? outcomes->bound[role->index] : SCN_NONE);
        }
        aim |= set == UINT64_MAX && action->link != SCN_LINK_NONE ? 0 : set;
    }
    return aim == 0 ? UINT64_MAX : aim;
}

static uint64_t hits_of(const struct run *run, const struct line_outcomes *outcomes,
                        const struct run_fault *fault)
{
    const struct scn_action *action = fault->line->action;

    if (action->fault != NULL && action->fault->scope == SCN_SCOPE_ROLES &&
        scn_breaks(action->fault->fault) && guest_set_count(&fault->hit) == 1) {
        return set_of(name_of(run, guest_set_next(&fault->hit, 0)));
    }
    return fault->process == SIM_NONE ? aim_of(outcomes, action)
                                      : set_of(name_of(run, fault->process));
}

static void find_faults(const struct run *run, struct line_outcomes *outcomes)
{
    for (uint32_t i = run_fault_count(run); i-- > 0;) {
        const struct run_fault *fault = run_fault_at(run, i);

        if (fault->line != NULL && fault->line->action != NULL &&
            fault->line->number <= OUTCOMES_LINES) {
            struct line_outcome *line = &outcomes->lines[fault->line->number - 1];

            line->fault_us = fault->at_us;
            line->hits |= hits_of(run, outcomes, fault);
        }
    }
}

/* The check of a history may fail some time after the wrong answer. */
static void find_symptom(const struct run_story *story, struct line_outcomes *outcomes)
{
    uint64_t answered_us = 0;
    uint64_t last_us = OUTCOMES_NEVER;

    for (uint32_t i = 0; i < story->conflict_count; i++) {
        const struct run_story_conflict *conflict = &story->conflicts[i];

        if (conflict->client[0] != 0) {
            answered_us = MAX(conflict->to_us, answered_us);
            outcomes->missed_us = last_us;
            last_us = conflict->from_us;
        }
    }
    outcomes->symptom_us =
        answered_us > 0 && answered_us < story->since_us ? answered_us : story->since_us;
}

void line_outcomes_play(struct run *run, struct run_options options, struct run_report *report,
                        struct line_outcomes *outcomes)
{
    const struct scenario *scenario = run->scenario;
    struct watch watch = {run, outcomes};
    const struct run_viewer viewer = {.context = &watch, .open = on_open, .state = on_state};
    bool has_run;

    *outcomes = (struct line_outcomes){
        .symptom_us = OUTCOMES_NEVER, .missed_us = OUTCOMES_NEVER, .blamed = UINT64_MAX};
    options.viewer = &viewer;
    run_play(run, &options, report);
    has_run = report->story != NULL && report->counts.events > 0;
    for (uint32_t i = 0; i < scenario->line_count && i < OUTCOMES_LINES; i++) {
        outcomes->lines[i].fault_us = OUTCOMES_NEVER;
        outcomes->lines[i].begin_us = has_run && scn_is_timed(&scenario->lines[i])
                                          ? run_line_begin_us(run, i)
                                          : OUTCOMES_NEVER;
    }
    for (uint32_t i = 0; i < scenario->name_count && i < SCN_NAMES_MAX; i++) {
        outcomes->bound[i] =
            has_run && scenario->names[i].kind == SCN_NAME_BOUND ? name_of(run, run->bound[i]) : i;
    }
    if (has_run) {
        outcomes->origin_us = run->origin_us;
        find_symptom(report->story, outcomes);
        outcomes->cannot_start = report->found && report->story->since_us < report->story->at_us &&
                                 strcmp(report->finding.check, "program-exit") == 0;
        outcomes->lost_write = strcmp(report->story->kind, RUN_LOST_WRITE) == 0;
        outcomes->blamed = set_of(find_name(scenario, report->story->process));
        find_idle(run, report, outcomes->lines);
        find_faults(run, outcomes);
    }
}
