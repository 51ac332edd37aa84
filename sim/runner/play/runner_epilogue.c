#include "sim/runner/play/runner_epilogue.h"

#include "base/ensure.h"
#include "sim/runner/builtin.h"

#define EPILOGUE_STEP_US 1000u

struct run_epilogue {
    bool (*step)(struct guest_run *run); /* NULL: there is none */
    bool running;
};
RUN_STRUCT_SIZE(epilogue);

void guest_set_epilogue(struct guest_run *run, bool (*step)(struct guest_run *run))
{
    run_of(run)->epilogue->step = step;
}

void run_epilogue_play(struct run *run)
{
    const bool recorded = run->options.record;
    struct sim_finding finding;

    ENSURE(run->over);
    if (run->epilogue->step == NULL) {
        return;
    }
    run->options.record = false;
    for (uint32_t p = run->server_count; p < run->process_count; p++) {
        sim_pause(run->sim, p);
    }
    run->epilogue->running = true;
    while (!run->interrupted && !sim_get_finding(run->sim, &finding) &&
           run->epilogue->step(run->guest_run)) {
        bool telling = run->guest_run->telling;

        run->guest_run->telling = false;
        layers_share(&run->layers);
        sim_run(run->sim, sim_now(run->sim) + EPILOGUE_STEP_US);
        run->guest_run->telling = telling;
        layers_share(&run->layers);
    }
    run->options.record = recorded;
}

void run_epilogue_event(struct run *run, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;

    if (!run->epilogue->running) {
        return;
    }
    if (event->at == SIM_AT_TRACE) {
        guest->trace(run->guest_run, event);
    } else if ((guest->tap_mask >> event->at & 1) != 0) {
        (void)guest->tap(run->guest_run, event);
    }
}
