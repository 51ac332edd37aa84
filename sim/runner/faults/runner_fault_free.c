#include "sim/runner/faults/runner_fault_free.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_disk.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/world/faults.h"
#include "sim/world/program.h"

struct run_calm {
    uint64_t disturbed_us, acted_us, restarted_us, slow_until_us; /* see the header */
};
RUN_STRUCT_SIZE(calm);

static uint64_t later(uint64_t one, uint64_t other)
{
    return MAX(one, other);
}

void run_disturb(struct run *run)
{
    run->calm->disturbed_us = sim_now(run->sim);
    run_count_change(run);
}

void run_touch_slowly(struct run *run, uint32_t process, uint64_t until_us)
{
    run->processes[process].touched_us = later(run->processes[process].touched_us, until_us);
}

void run_touch(struct run *run, uint32_t process, uint64_t until_us)
{
    run_touch_slowly(run, process, until_us);
    run->processes[process].stopped_us = later(run->processes[process].stopped_us, until_us);
}

void run_note_acted(struct run *run)
{
    run->calm->acted_us = sim_now(run->sim);
}

void run_note_restart(struct run *run)
{
    run->calm->restarted_us = sim_now(run->sim);
}

void run_note_slow_until(struct run *run, uint64_t until_us)
{
    run->calm->slow_until_us = later(run->calm->slow_until_us, until_us);
}

uint64_t run_disturbed_us(const struct run *run)
{
    return run->calm->disturbed_us;
}

static bool disk_stalls(const struct run *run, uint32_t process)
{
    const struct sim_disk *base = run_base_disk(run, process);
    struct sim_disk disk;

    if (base == NULL) {
        return false;
    }
    sim_get_disk(run->sim, process, &disk);
    return disk.stall != base->stall || disk.stall_dirs != base->stall_dirs;
}

bool guest_disk_is_slow(const struct guest_run *run, uint32_t process)
{
    const struct sim_disk *base = run_base_disk(run_of(run), process);
    struct sim_disk disk;

    if (base == NULL) {
        return false;
    }
    sim_get_disk(run->sim, process, &disk);
    return disk.sync_max_us > base->sync_max_us;
}

bool guest_disk_fails(const struct guest_run *run, uint32_t process)
{
    const struct sim_disk *base = run_base_disk(run_of(run), process);
    struct sim_disk disk;

    if (base == NULL) {
        return false;
    }
    sim_get_disk(run->sim, process, &disk);
    return disk.lie != base->lie || disk.eio != base->eio || disk.full != base->full ||
           disk.fail_sync != base->fail_sync;
}

static bool runs(const struct run *run, uint32_t process)
{
    return !run->processes[process].paused && !run->processes[process].clock.frozen &&
           !disk_stalls(run, process) && !run->processes[process].stalling &&
           !run->processes[process].stopping;
}

static bool works(const struct run *run, uint32_t process)
{
    return runs(run, process) && !sim_is_deaf(run->sim, process);
}

/* `since_us` is the end of another disturbance. The `failed` servers may be in any state. */
static uint64_t calm_us(const struct run *run, uint64_t since_us, bool exits_count,
                        const struct guest_set *failed)
{
    uint64_t now_us = sim_now(run->sim);

    since_us = later(since_us, later(run->calm->disturbed_us, run->calm->slow_until_us));
    for (uint32_t p = 0; p < run->process_count; p++) {
        bool down = run->processes[p].down && (exits_count || !run->processes[p].exited);

        if (guest_set_has(failed, p) || run->processes[p].held || run->processes[p].retired) {
            continue;
        }
        if (!works(run, p) || guest_disk_fails(run->guest_run, p) ||
            guest_disk_is_slow(run->guest_run, p) || (down && !run->processes[p].client) ||
            (exits_count && run->processes[p].away)) {
            return 0;
        }
        since_us = later(since_us, sim_glitch_us(run->sim, p));
    }
    since_us += guest_has_lasting_hold(run->guest_run) ? SCN_NOTICE_MINUTES * 60000000ull : 0;
    return run_link_is_well(run, failed) && now_us > since_us ? now_us - since_us : 0;
}

uint64_t guest_calm_us(struct guest_run *run)
{
    return calm_us(run_of(run), run_of(run)->calm->restarted_us, true, &(struct guest_set){0});
}

uint64_t run_faultless_us(const struct run *run)
{
    return calm_us(run, sim_tcp_recovered_us(run->sim), false, &(struct guest_set){0});
}

uint64_t run_undelayed_us(const struct run *run, uint32_t ignored)
{
    struct guest_set silent = {0};

    for (uint32_t p = 0; p < run->server_count; p++) {
        guest_set_add(&silent, p == ignored || run->processes[p].down ? p : SIM_NONE);
    }
    return calm_us(run, sim_tcp_recovered_us(run->sim), false, &silent);
}

bool guest_is_away(const struct guest_run *run, uint32_t process)
{
    return process < run_of(run)->process_count && run_of(run)->processes[process].away;
}

uint64_t guest_calm_without_us(struct guest_run *run, const struct guest_set *failed)
{
    const struct run *whole = run_of(run);
    const struct sim_clock *first = NULL;
    uint64_t since_us = whole->calm->restarted_us;

    ENSURE(whole->processes != NULL);
    for (uint32_t p = 0; p < whole->server_count; p++) {
        if (guest_set_has(failed, p)) {
            since_us =
                later(since_us, whole->processes[p].touched_us); /* it may have exited just now */
        } else if (first == NULL) {
            first = &whole->processes[p].clock;
        } else if (whole->processes[p].clock.offset_ms != first->offset_ms) {
            return 0;
        }
    }
    return calm_us(whole, since_us, true, failed);
}

uint64_t guest_acted_us(const struct guest_run *run)
{
    return run_of(run)->calm->acted_us;
}

uint64_t guest_disturbed_us(const struct guest_run *run)
{
    return run_disturbed_us(run_of(run));
}

bool guest_is_paused(const struct guest_run *run, uint32_t process)
{
    return run_of(run)->processes[process].paused;
}

/* The same as guest_process_well_us, but a deaf process counts as well. */
static uint64_t sender_well_us(const struct run *run, uint32_t process)
{
    uint64_t since_us = later(run->processes[process].touched_us, sim_glitch_us(run->sim, process));

    return run->processes[process].down || !runs(run, process) || since_us > sim_now(run->sim)
               ? GUEST_UNWELL
               : since_us;
}

uint64_t guest_process_well_us(const struct guest_run *run, uint32_t process)
{
    return sim_is_deaf(run->sim, process) ? GUEST_UNWELL
                                          : later(sender_well_us(run_of(run), process),
                                                  run_of(run)->processes[process].deaf_us);
}

uint64_t guest_process_runs_us(const struct guest_run *run, uint32_t process)
{
    const struct run_process *state = &run_of(run)->processes[process];

    return state->down || !runs(run_of(run), process) || sim_is_deaf(run->sim, process)
               ? GUEST_UNWELL
               : later(later(state->stopped_us, state->deaf_us), sim_glitch_us(run->sim, process));
}

static uint64_t direction_well_us(const struct run *run, uint32_t from, uint32_t to)
{
    uint64_t since_us = later(sim_mishap_us(run->sim, from, to), sim_broken_us(run->sim, from, to));
    const struct sim_link *base = run_base_link(run, from, to);
    struct sim_link link;

    sim_get_link(run->sim, from, to, &link);
    if (link.cut || link.stall || run_link_is_silenced(run, from, to)) {
        return GUEST_UNWELL;
    }
    if (base == NULL) {
        return since_us;
    }
    if (link.delay_max_us > base->delay_max_us || link.kib_s != base->kib_s) {
        return GUEST_UNWELL;
    }
    return run_link_touched_us(run, from, to) == 0
               ? since_us
               : later(later(since_us, run_link_touched_us(run, from, to)),
                       sim_delivered_us(run->sim, from, to));
}

uint64_t guest_link_well_us(const struct guest_run *run, uint32_t one, uint32_t other)
{
    const struct run *whole = run_of(run);
    uint64_t since_us = one == other ? 0
                                     : later(direction_well_us(whole, one, other),
                                             direction_well_us(whole, other, one));

    return since_us > sim_now(whole->sim) ? GUEST_UNWELL : since_us;
}

uint64_t guest_sending_well_us(const struct guest_run *run, uint32_t from, uint32_t to)
{
    const struct run *whole = run_of(run);
    uint64_t since_us = later(sender_well_us(whole, from), direction_well_us(whole, from, to));

    since_us = later(since_us, sim_broken_us(whole->sim, from, to));
    return since_us > sim_now(whole->sim) ? GUEST_UNWELL : since_us;
}
