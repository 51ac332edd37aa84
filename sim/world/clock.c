/* clock.c - the two clocks of a process: linear functions of world time, whose slope changes when a
 * clock is set.
 *
 *     mono(now) = base_mono + (now - base) * (1,000,000 + rate_ppm) / 1,000,000
 *     wall(now) = base_wall + (mono(now) - base_mono)
 *
 * Each process starts its monotonic clock at another value, so that code which compares those of
 * two hosts fails. A new offset moves the wall clock by the difference to the old one; earlier
 * drift remains. While the clocks stand still, base_us does not change, and the wall clock makes up
 * for that time later. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/faults.h"
#include "sim/world/world.h"

#define CLOCK_MILLION 1000000
#define CLOCK_APART   1000000000u /* between the monotonic clocks of two processes */

__extension__ typedef __int128 clock_wide;

void sim_clock_init(struct sim_process *p)
{
    p->base_us = 0;
    p->base_mono_us = (uint64_t)(p->index + 1) * CLOCK_APART;
    p->base_wall_us = (int64_t)SIM_WALL_START_MS * 1000;
}

void sim_set_date(struct sim *sim, int64_t wall_ms)
{
    ENSURE(sim->now_us == 0);
    for (uint32_t i = 0; i < sim->process_count; i++) {
        sim->processes[i]->base_wall_us = (wall_ms + sim->processes[i]->clock.offset_ms) * 1000;
    }
}

/* How far the clocks should have advanced since base_us. */
static uint64_t clock_passed(const struct sim_process *p, uint64_t now_us)
{
    uint64_t passed_us = now_us - p->base_us;

    if (p->clock.rate_ppm != 0) {
        passed_us =
            (uint64_t)((clock_wide)passed_us * (CLOCK_MILLION + p->clock.rate_ppm) / CLOCK_MILLION);
    }
    return passed_us;
}

uint64_t sim_clock_mono(const struct sim_process *p, uint64_t now_us)
{
    return p->base_mono_us + (p->clock.frozen ? 0 : clock_passed(p, now_us));
}

int64_t sim_clock_wall_ms(const struct sim_process *p, uint64_t mono_us)
{
    int64_t wall_us = p->base_wall_us + (int64_t)(mono_us - p->base_mono_us);

    return wall_us >= 0 ? (int64_t)((uint64_t)wall_us / 1000) : -((-wall_us + 999) / 1000);
}

uint64_t sim_clock_due(const struct sim_process *p, uint64_t mono_us)
{
    clock_wide ahead_us;
    clock_wide rate = CLOCK_MILLION + p->clock.rate_ppm;

    if (mono_us <= p->base_mono_us) {
        return p->base_us;
    }
    if (p->clock.frozen) {
        return UINT64_MAX;
    }
    if (p->clock.rate_ppm == 0) {
        ahead_us = mono_us - p->base_mono_us;
    } else {
        /* The least t with t * rate / million >= ahead, rounded down. */
        ahead_us = ((clock_wide)(mono_us - p->base_mono_us) * CLOCK_MILLION + rate - 1) / rate;
    }
    return ahead_us > (clock_wide)(UINT64_MAX - 1 - p->base_us) ? UINT64_MAX
                                                                : p->base_us + (uint64_t)ahead_us;
}

void sim_set_clock(struct sim *sim, uint32_t process, const struct sim_clock *clock)
{
    struct sim_process *p;
    uint64_t mono_us;
    bool jumps;

    ENSURE(process < sim->process_count);
    ENSURE(clock->rate_ppm >= -500000 && clock->rate_ppm <= 1000000);
    p = sim->processes[process];
    mono_us = sim_clock_mono(p, sim->now_us);
    jumps = clock->offset_ms != p->clock.offset_ms || (p->clock.frozen && !clock->frozen);
    if (p->clock.frozen) {
        p->frozen_us += (int64_t)clock_passed(p, sim->now_us);
        p->thawed_us = sim->now_us;
    }
    p->slowest_ppm = MIN(clock->rate_ppm, p->slowest_ppm);
    p->fastest_ppm = MAX(clock->rate_ppm, p->fastest_ppm);
    if (!clock->frozen) {
        p->base_wall_us += p->frozen_us;
        p->frozen_us = 0;
    }
    p->base_wall_us += (int64_t)(mono_us - p->base_mono_us);
    p->base_wall_us += (clock->offset_ms - p->clock.offset_ms) * 1000;
    p->base_us = sim->now_us;
    p->base_mono_us = mono_us;
    if (clock->rate_ppm != p->clock.rate_ppm || clock->frozen != p->clock.frozen) {
        p->rate_set_us = sim->now_us;
    }
    sim_impact_if(sim,
                  p->up &&
                      (clock->offset_ms != p->clock.offset_ms ||
                       clock->rate_ppm != p->clock.rate_ppm || clock->frozen != p->clock.frozen),
                  SIM_IMPACT_CLOCK, process, process);
    p->clock = *clock;
    if (p->up) { /* a program may be waiting for a time of day */
        sim_wake_set(sim, p, jumps && p->program != NULL ? mono_us : p->wake_mono_us);
    }
}

void sim_get_timing(const struct sim *sim, uint32_t process, struct sim_timing *timing)
{
    const struct sim_process *p;

    ENSURE(process < sim->process_count);
    p = sim->processes[process];
    *timing = (struct sim_timing){.clock = p->clock,
                                  .rate_set_us = p->rate_set_us,
                                  .input_delay_us = p->input_delay_us,
                                  .suspended = !sim_takes_input(p) || p->finishing};
}

struct sim_drift sim_get_drift(const struct sim *sim, uint32_t process)
{
    const struct sim_process *p = sim->processes[process];

    return (struct sim_drift){.slowest_ppm = p->slowest_ppm,
                              .fastest_ppm = p->fastest_ppm,
                              .frozen_us = p->clock.frozen ? sim->now_us : p->thawed_us};
}

uint64_t sim_mono_us(const struct sim *sim, uint32_t process)
{
    ENSURE(process < sim->process_count);
    return sim->options.outside != NULL ? 0 : sim_clock_mono(sim->processes[process], sim->now_us);
}
