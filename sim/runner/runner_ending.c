/* runner_ending.c - `at end by TIME`: a sequence that begins when those above it have completed.
 *
 * At TIME it begins in any case. It stops the lines above it, so that no fault of theirs can hit
 * the cluster while the lines below it expect a recovery. */
#include "sim/runner/runner_in.h"

bool run_ending_is_due(const struct run *run, uint32_t chain)
{
    if (!run->scenario->lines[run->steps[run->chains[chain].first]].ending) {
        return false;
    }
    for (uint32_t i = 0; i < chain; i++) {
        if (run->chains[i].wait != CHAIN_DONE) {
            return false;
        }
    }
    return true;
}

/* An expectation must not pass merely because it was stopped. */
static void stop_chain(struct run *run, uint32_t index)
{
    struct run_chain *chain = &run->chains[index];

    for (uint32_t step = chain->next; step < chain->last; step++) {
        const struct scn_line *line = &run->scenario->lines[run->steps[step]];

        if (line->kind == SCN_WITHIN && !line->lost) {
            run_fail(run, &run->verdicts[run->verdict_of[run->steps[step]]],
                     span_text("the `at end` line began before this line had completed"));
        }
    }
    chain->wait = CHAIN_DONE;
    chain->each = NULL;
    chain->generation++;
    run->done_count++;
    run_wait_update(run, index);
}

void run_ending_begin(struct run *run, uint32_t chain)
{
    uint32_t line_index = run->steps[run->chains[chain].first];

    run_later_do(run, true);
    run->ending = (struct run_ending){.begun = true, .at_us = sim_now(run->sim)};
    run->stopped_above = line_index;
    for (uint32_t i = 0; i < chain; i++) {
        if (run->chains[i].wait != CHAIN_DONE) {
            run->ending.forced = true;
            stop_chain(run, i);
        }
    }
    for (uint32_t i = 0; i < run->trap_count; i++) {
        run->traps[i].armed = run->traps[i].armed && run->traps[i].line_index > line_index;
    }
}

/* ---- progress of the lines, for `sim explore` ---- */

uint64_t run_activity(const struct run *run)
{
    return run->activity;
}

bool run_has_fired(const struct run *run, uint32_t line_index)
{
    for (uint32_t i = 0; i < run->trap_count; i++) {
        if (run->traps[i].line_index == line_index) {
            return run->traps[i].fired;
        }
    }
    return false;
}

uint64_t run_checks_off(const struct run *run)
{
    uint64_t checks = 0;

    for (uint32_t i = 0; i < SCN_CHECKS_MAX; i++) {
        checks |= run->check_off[i] != NULL ? 1ull << i : 0;
    }
    return checks;
}
