/* runner_ending.c - `at end by TIME`: a sequence that begins when those above it have completed.
 *
 * At TIME it begins in any case. It stops the lines above it, so that no fault of theirs can hit
 * the cluster while the lines below it expect a recovery. */
#include "sim/runner/lines/runner_chain_in.h"

#include "sim/runner/lines/runner_trap.h"

bool run_ending_is_due(const struct run *run, uint32_t chain)
{
    if (!run->scenario->lines[run->chains->steps[run->chains->at[chain].first]].ending) {
        return false;
    }
    for (uint32_t i = 0; i < chain; i++) {
        if (run->chains->at[i].wait != CHAIN_DONE) {
            return false;
        }
    }
    return true;
}

/* An expectation must not pass merely because it was stopped. */
static void stop_chain(struct run *run, uint32_t index)
{
    struct run_chain *chain = &run->chains->at[index];

    for (uint32_t step = chain->next; step < chain->last; step++) {
        const struct scn_line *line = &run->scenario->lines[run->chains->steps[step]];

        if (line->kind == SCN_WITHIN && !line->lost) {
            run_fail(run, &run->verdicts[run->verdict_of[run->chains->steps[step]]],
                     span_text("the `at end` line began before this line had completed"));
        }
    }
    chain->wait = CHAIN_DONE;
    chain->each = NULL;
    chain->generation++;
    run->chains->done_count++;
    run_wait_update(run, index);
}

void run_ending_begin(struct run *run, uint32_t chain)
{
    uint32_t line_index = run->chains->steps[run->chains->at[chain].first];

    run_later_do(run, true);
    run->chains->ending = (struct run_ending){.begun = true, .at_us = sim_now(run->sim)};
    run->chains->stopped_above = line_index;
    for (uint32_t i = 0; i < chain; i++) {
        if (run->chains->at[i].wait != CHAIN_DONE) {
            run->chains->ending.forced = true;
            stop_chain(run, i);
        }
    }
    run_traps_stop_above(run, line_index);
}

struct run_ending run_get_ending(const struct run *run)
{
    return run->chains->ending;
}
