#include "sim/runner/review/runner_guest.h"

#include "base/nearest.h"
#include "sim/runner/byzantine/runner_byz.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/world/misuse.h"

static void check_progress(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct nearest near;

    for (uint32_t i = 0; i < guest->condition_count; i++) {
        if (strcmp(guest->conditions[i].name, guest->progress) == 0) {
            return;
        }
    }
    nearest_init(&near, span_text(guest->progress));
    for (uint32_t i = 0; i < guest->condition_count; i++) {
        nearest_try(&near, guest->conditions[i].name);
    }
    run_warn_undeclared(run, "`progress`", "conditions", &near);
}

void run_check_guest(struct run *run)
{
    const struct guest *guest = run->scenario->guest;
    struct sim_stray stray = sim_get_stray(run->sim);
    bool taps = guest->tap != NULL && guest->tap_mask != 0;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    if (guest->sturdy != NULL) {
        run_check_name(run, "`sturdy`", guest->sturdy);
    }
    if (guest->progress != NULL) {
        check_progress(run);
    }
    if (guest->tap != NULL && !taps) {
        guest_warn(run->guest_run, "checks-idle",
                   span_text("the guest's `tap` is never called, because its `tap_mask` is 0"));
    } else if (guest->check_count > 0 && !taps && guest->trace == NULL && guest->finish == NULL) {
        guest_warn(run->guest_run, "checks-idle",
                   span_text("the guest declares checks, but has no `trace`, `tap` or `finish` "
                             "function that could evaluate them"));
    }
    /* A Byzantine node can make an honest one respond to a process that does not exist. */
    if (stray.sent && !run_has_lies(run)) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why,
                    "a datagram from %s to process number %u was lost, because the processes have "
                    "the numbers 0 to %u",
                    run_process_name(run, stray.from), stray.to, run->process_count - 1);
        guest_warn(run->guest_run, "no-such-process", span_make(why.at, why.len));
    }
}
