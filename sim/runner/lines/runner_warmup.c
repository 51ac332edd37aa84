#include "sim/runner/lines/runner_warmup.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_twin.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/lines/runner_ask.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_fuzz.h"
#include "sim/world/abandon.h"
#include "sim/world/foresee.h"
#include "sim/world/program.h"

struct run_warmup {
    bool waiting;   /* the timed lines have not begun */
    bool held;      /* see guest_hold_warmup */
    bool syncs;     /* see run_warmup_sync_disks */
    uint64_t up_us; /* when the service came up */
};
RUN_STRUCT_SIZE(warmup);

static void end_run(struct sim *sim, void *context, uint64_t argument)
{
    (void)argument;
    if (!((struct run *)context)->over) {
        sim_stop(sim);
    }
}

static void start_lines(void *context)
{
    run_chains_start(context);
}

static void end_warmup(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;

    (void)argument;
    if (!run->warmup->waiting || run->over) {
        return;
    }
    run->warmup->waiting = false;
    run->origin_us = sim_now(sim);
    for (uint32_t p = 0; run->warmup->syncs && run->is_up && p < run->process_count; p++) {
        sim_disk_write_back(sim, p);
    }
    guest_say_line(
        run->guest_run,
        &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, RUN_CODE_WARMUP, NULL,
                             span_text(run->is_up ? "the service is up; the timed lines begin"
                                                  : "the service is not up, but the warm-up "
                                                    "is over; the timed lines begin")});
    sim_schedule(sim, guest_end_us(run->guest_run), end_run, run, 0);
    run_twins_schedule(run);
    run_fuzz_start(run);
    run_chains_start(run);
}

void run_warmup_begin(struct run *run)
{
    const struct scn_line *line = run->scenario->warmup;

    if (line == NULL || line->time_us == 0) {
        run_twins_schedule(run);
        run_fuzz_start(run);
        sim_guard(run->sim, start_lines, run);
        return;
    }
    run->warmup->waiting = true;
    run->origin_us = line->time_us;
    sim_schedule(run->sim, line->time_us, end_warmup, run, 0);
    run_dirty(run);
}

/* After the deadline, the line is met only if a fault still hits the service. */
static void come_up(struct run *run)
{
    run->is_up = true;
    run->warmup->up_us = sim_now(run->sim);
    if (run->warmup->waiting) {
        run_meet(run, run->scenario->warmup->number, 0);
        sim_schedule(run->sim, sim_now(run->sim), end_warmup, run, 0);
    }
}

void run_warmup_sync_disks(struct run *run)
{
    run->warmup->syncs = true;
}

static bool is_pending(const struct run *run, bool by_condition)
{
    const struct scn_line *line = run->scenario->warmup;

    return line != NULL && !line->lost && !run->is_up && !run->over &&
           (line->condition.words.len > 0) == by_condition;
}

void run_warmup_progress(struct run *run)
{
    if (is_pending(run, false) && !run->warmup->held) {
        come_up(run);
    }
}

void guest_hold_warmup(struct guest_run *run, bool held)
{
    struct run *whole = run_of(run);

    whole->warmup->held = held;
    run_warmup_progress(whole);
}

bool run_warmup_asks(const struct run *run)
{
    return is_pending(run, true);
}

void run_warmup_poll(struct run *run)
{
    struct text why;
    uint32_t process;

    text_init(&why, run->why, sizeof(run->why));
    if (run_warmup_asks(run) &&
        run_ask(run, run->scenario->warmup, &process, &why) == GUEST_HOLDS) {
        come_up(run);
    }
}

uint64_t run_warmup_up_us(const struct run *run)
{
    ENSURE(run->is_up);
    return run->warmup->up_us;
}
