#include "sim/runner/lines/runner_chain_in.h"

#include "sim/runner/builtin.h"
#include "sim/runner/lines/runner_trap.h"

/* runner_wait.c - lists the chains that wait for a condition. Each absolute `at` begins a chain, so
 * a search of all chains after each event would take quadratic time. */

void run_wait_begin(struct run *run, uint32_t chain)
{
    uint32_t at = run->chains->waiting_count;

    run->chains->at[chain].wait = CHAIN_CONDITION;
    run->chains->at[chain].progress_us = sim_now(run->sim);
    if (run->chains->at[chain].listed) {
        return;
    }
    for (; at > 0 && run->chains->waiting[at - 1] > chain; at--) {
        run->chains->waiting[at] = run->chains->waiting[at - 1];
    }
    run->chains->waiting[at] = chain;
    run->chains->waiting_count++;
    run->chains->at[chain].listed = true;
}

void run_wait_update(struct run *run, uint32_t chain)
{
    uint32_t kept = 0;

    if (!run->chains->at[chain].listed || run->chains->at[chain].wait == CHAIN_CONDITION) {
        return;
    }
    for (uint32_t i = 0; i < run->chains->waiting_count; i++) {
        if (run->chains->waiting[i] != chain) {
            run->chains->waiting[kept++] = run->chains->waiting[i];
        }
    }
    run->chains->waiting_count = kept;
    run->chains->at[chain].listed = false;
}

bool run_wait_any(const struct run *run)
{
    for (uint32_t i = 0; i < run->chains->waiting_count; i++) {
        if (run->chains->at[run->chains->waiting[i]].wait == CHAIN_CONDITION) {
            return true;
        }
    }
    for (uint32_t i = 0; i < run->chains->sometimes_count; i++) {
        if (run->verdicts[run->chains->sometimes[i]].mark == RUN_UNSEEN) {
            return true;
        }
    }
    return false;
}

uint64_t run_open_deadline_us(const struct run *run)
{
    uint64_t latest_us = 0;

    for (uint32_t i = 0; i < run->verdict_count; i++) {
        const struct run_verdict *verdict = &run->verdicts[i];
        const uint64_t deadline_us = verdict->from_us + verdict->line->time_us;

        if (verdict->line->kind == SCN_WITHIN && verdict->mark == RUN_OPEN &&
            deadline_us > latest_us) {
            latest_us = deadline_us;
        }
    }
    return latest_us;
}

/* ---- `within TIME of progress` ----
 *
 * Only work from before the wait counts. That is finite, so a workload that goes on cannot hide a
 * server that is stuck. */

static bool awaits_progress(const struct run *run, const struct run_chain *chain)
{
    return chain->wait == CHAIN_CONDITION &&
           run->scenario->lines[run->chains->steps[chain->next]].renewed;
}

bool guest_awaits_progress(const struct guest_run *run)
{
    const struct run *whole = run_of(run);

    for (uint32_t i = 0; i < whole->chains->waiting_count; i++) {
        if (awaits_progress(whole, &whole->chains->at[whole->chains->waiting[i]])) {
            return true;
        }
    }
    return false;
}

void guest_progress(struct guest_run *run, uint64_t since_us, uint64_t until_us)
{
    struct run *whole = run_of(run);

    for (uint32_t i = 0; i < whole->chains->waiting_count; i++) {
        struct run_chain *chain = &whole->chains->at[whole->chains->waiting[i]];

        if (awaits_progress(whole, chain) && since_us <= chain->base_us &&
            until_us > chain->progress_us) {
            whole->gained_us += until_us - chain->progress_us;
            chain->progress_us = until_us;
        }
    }
}

/* ---- `fuzz triggers=optional`: faults whose trigger never occurs ----
 *
 * A random world aims faults at events and conditions that many runs never reach. Such a run has
 * fewer faults than it could have, but it still passes, because all of its expectations run. */

static bool ends_run(const struct scn_line *line)
{
    return line->action != NULL && line->action->fault != NULL &&
           line->action->fault->fault == SCN_END;
}

bool run_wait_is_optional(const struct run *run, const struct run_chain *chain)
{
    const struct scenario *scenario = run->scenario;

    if (!run_triggers_are_optional(run) || chain->each != NULL ||
        (chain->wait != CHAIN_EVENT && chain->wait != CHAIN_CONDITION)) {
        return false;
    }
    for (uint32_t step = chain->next; step < chain->last; step++) {
        const struct scn_line *line = &scenario->lines[run->chains->steps[step]];

        if (line->kind == SCN_WITHIN || line->kind == SCN_EVERY || ends_run(line)) {
            return false;
        }
    }
    return true;
}

uint32_t run_untriggered(const struct run *run)
{
    uint32_t count = run_traps_expired(run);

    for (uint32_t i = 0; i < run->chains->count; i++) {
        count += run_wait_is_optional(run, &run->chains->at[i]) ? 1 : 0;
    }
    return count;
}
