/* runner_skip.c - skips the remaining faults of a world whose result they can no longer change.
 *
 * Random worlds end their faults with one line of repairs. The rule depends only on the text, so
 * that a printed or saved world runs like the generated one. */
#include "sim/runner/lines/runner_chain_in.h"

#include "base/minmax.h"
#include "sim/runner/lines/runner_fuzz.h"
#include "sim/runner/lines/runner_trap.h"
#include "sim/scenario/param_limits.h"

typedef bool action_test(const struct scn_action *action);

static bool has_action(const struct scenario *scenario, uint32_t head, action_test *test)
{
    for (uint32_t i = head; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (i > head && line->kind != SCN_ACTION && line->kind != SCN_BLANK) {
            break;
        }
        if (line->action != NULL && test(line->action)) {
            return true;
        }
    }
    return false;
}

static bool heals_all(const struct scn_action *action)
{
    return action->fault == &scn_verbs[SCN_HEAL] && action->group_count == 0;
}

static bool repairs_disks(const struct scn_action *action)
{
    return action->fault == &scn_verbs[SCN_REPAIR];
}

/* A later expectation may depend on the work of a client. */
static bool must_run(const struct scn_action *action)
{
    return action->fault != NULL
               ? action->fault->fault == SCN_END
               : (action->verb->operation && param_with_flag(action->verb, PARAM_TARGET) == NULL) ||
                     action->verb->subject == GUEST_ON_CLIENT;
}

/* The step of the last line of repairs; SCN_NONE if there is none. */
static uint32_t find_repairs(const struct run *run)
{
    for (uint32_t step = run->chains->step_count; step-- > 0;) {
        const uint32_t index = run->chains->steps[step];
        const struct scn_line *line = &run->scenario->lines[index];

        if (line->kind == SCN_AT && line->block == NULL &&
            has_action(run->scenario, index, heals_all) &&
            has_action(run->scenario, index, repairs_disks)) {
            return step;
        }
    }
    return SCN_NONE;
}

static bool may_skip_to(const struct run *run, uint32_t repairs)
{
    for (uint32_t i = 0; i < run->chains->count; i++) {
        const struct run_chain *chain = &run->chains->at[i];

        for (uint32_t step = chain->next;
             chain->wait != CHAIN_DONE && step < chain->last && step < repairs; step++) {
            const uint32_t index = run->chains->steps[step];
            const struct scn_line *line = &run->scenario->lines[index];

            if (line->kind == SCN_WITHIN || line->block != NULL ||
                has_action(run->scenario, index, must_run)) {
                return false;
            }
        }
    }
    return !run_fuzz_outlasts_heal(run);
}

static bool has_passed(const struct run *run, uint32_t step)
{
    uint32_t chain = 0;

    while (run->chains->at[chain].last <= step) {
        chain++;
    }
    return run->chains->at[chain].next > step;
}

static void skip_to(struct run *run, uint32_t repairs)
{
    struct run_chains *chains = run->chains;
    const struct scn_line *line = &run->scenario->lines[chains->steps[repairs]];
    const uint64_t due_us = line->relative ? 0 : run_time_us(run, line->time_us);

    chains->skipped_to = chains->steps[repairs];
    chains->skipped_us = due_us > sim_now(run->sim) ? due_us - sim_now(run->sim) : 0;
    run_traps_stop_above(run, chains->skipped_to);
    for (uint32_t i = 0; i < chains->count; i++) {
        struct run_chain *chain = &chains->at[i];

        if (chain->wait != CHAIN_DONE && chain->next < repairs) {
            chain->next = MIN(chain->last, repairs);
            run_chain_wake(run, i);
        } else if (chain->wait == CHAIN_TIME) {
            run_chain_wake(run, i);
        }
    }
}

bool run_hurry(struct run *run, uint32_t process)
{
    struct run_chains *chains = run->chains;
    const uint32_t repairs = chains->hurries ? SCN_NONE : find_repairs(run);

    if (repairs == SCN_NONE || !chains->started || !may_skip_to(run, repairs)) {
        return false;
    }
    chains->hurries = true;
    chains->hurries_for = process;
    if (!has_passed(run, repairs)) {
        skip_to(run, repairs);
    }
    for (uint32_t i = 0; i < chains->count; i++) {
        if (chains->at[i].wait == CHAIN_CONDITION &&
            run->scenario->lines[chains->steps[chains->at[i].next]].optional) {
            run_chain_wake(run, i);
        }
    }
    return true;
}

void run_hurry_end(struct run *run, uint32_t process)
{
    run->chains->hurries = run->chains->hurries && run->chains->hurries_for != process;
}

bool run_skips_every(const struct run *run, uint32_t line_index)
{
    return line_index < run->chains->skipped_to && !has_action(run->scenario, line_index, must_run);
}

uint64_t run_due_us(const struct run *run, const struct run_chain *chain)
{
    const uint32_t index = run->chains->steps[chain->next];
    const struct scn_line *line = &run->scenario->lines[index];
    const uint64_t time_us = run_time_us(run, line->time_us);

    if (index > 0 && index == run->chains->skipped_to) {
        return 0;
    }
    if (line->relative) {
        return chain->base_us + line->time_us;
    }
    return time_us > run->chains->skipped_us ? time_us - run->chains->skipped_us : 0;
}
