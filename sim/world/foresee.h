/* foresee.h - the inputs that follow the current step if that step does nothing.
 *
 * A guest for which each exchange with its processes is expensive can compute such steps ahead
 * (sim/pipe/pipe_step.c). Correctness does not depend on the prediction: the guest compares it with
 * the real inputs, and has the run repeated if they differ. */
#ifndef SIM_WORLD_FORESEE_H
#define SIM_WORLD_FORESEE_H

#include "sim/guest.h"

#define SIM_FORESEE_MAX 3u
/* The `check` of a finding that only ends a run whose prediction was wrong. */
#define SIM_MISPREDICTED "wrong prediction"

struct sim_foreseen {
    uint32_t process;
    uint64_t due_us;
    struct input in; /* IN_WAKE or IN_POST; the bytes of a datagram stay where they are */
};

/* Call this during the step with the input `now`. Returns the number of steps in `next`. They are
 * the next events of the world up to `until_us`, and are steps of the same kind of process,
 * provided that each step before the last one emits no effect and does not wake up before it. */
uint32_t sim_foresee(struct sim *sim, const struct input *now, uint64_t until_us,
                     struct sim_foreseen next[SIM_FORESEE_MAX]);
/* The earliest wake-up time, on the clock of the process, that comes after `due_us`. */
uint64_t sim_wake_after(const struct sim *sim, uint32_t process, uint64_t due_us);
/* The time at which the run ends at the latest. */
uint64_t guest_end_us(const struct guest_run *run);

#endif
