#include "sim/runner/runner_in.h"

/* runner_fuzz_heal.c - `fuzz until=heal`: the first `heal` of all links also ends the faults of the
 * `fuzz` line. Without this option its rates are part of the links, and `heal` restores them. */

bool run_fuzz_remember(struct run *run)
{
    uint32_t count = run->process_count;

    if (run->scenario->fuzz->args[SCN_FUZZ_UNTIL].number == 0) {
        return true;
    }
    run->plain_links = run_get(run, (size_t)count * count * sizeof(*run->plain_links));
    run->plain_clocks = run_get(run, count * sizeof(*run->plain_clocks));
    if (run->plain_links == NULL || run->plain_clocks == NULL) {
        return false;
    }
    for (uint32_t from = 0; from < count; from++) {
        run->plain_clocks[from] = run->processes[from].clock;
        for (uint32_t to = 0; to < count; to++) {
            sim_get_link(run->sim, from, to, &run->plain_links[from * count + to]);
        }
    }
    return true;
}

/* The ranges of `delay` and `sync` remain, because they are the normal timing of the world. A clock
 * keeps its offset, because setting it back would be another fault. */
void run_fuzz_heal(struct run *run)
{
    if (run->plain_links == NULL || run->fuzz_healed || !run_link_remember(run)) {
        return;
    }
    run->fuzz_healed = true;
    for (uint32_t i = 0; i < run->process_count * run->process_count; i++) {
        const struct sim_link *plain = &run->plain_links[i];
        struct sim_link *base = &run->base_links[i];

        base->lose_ppm = plain->lose_ppm;
        base->double_ppm = plain->double_ppm;
        base->reorder_ppm = plain->reorder_ppm;
        base->chop_ppm = plain->chop_ppm;
        base->reset_ppm = plain->reset_ppm;
        base->late_ppm = plain->late_ppm;
    }
    for (uint32_t p = 0; run->scenario->fuzz->args[SCN_FUZZ_DRIFT].given && p < run->process_count;
         p++) {
        run->processes[p].clock.rate_ppm = run->plain_clocks[p].rate_ppm;
        sim_set_clock(run->sim, p, &run->processes[p].clock);
    }
}
