/* runner_fault_free.h - since when the world, a process or a link has been free of faults.
 *
 * Checks of liveness wait for such a period (guest_calm_us, and sim/runner/builtin.h). So
 * everything that may delay a process must be reported here. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_FAULT_FREE_H
#define SIM_RUNNER_FAULTS_RUNNER_FAULT_FREE_H

#include "sim/runner/run.h"

/* A fault begins or ends now; when that last happened. */
void run_disturb(struct run *run);
uint64_t run_disturbed_us(const struct run *run);
/* A fault affects the process until then. */
void run_touch(struct run *run, uint32_t process, uint64_t until_us);
/* The same for a fault that only makes its fsyncs slow. */
void run_touch_slowly(struct run *run, uint32_t process, uint64_t until_us);
/* A line injects or repairs a fault now: see guest_acted_us. */
void run_note_acted(struct run *run);
/* A server that has exited is started again now. */
void run_note_restart(struct run *run);
/* A sync or a message that a fault has delayed may be on its way until then. */
void run_note_slow_until(struct run *run, uint64_t until_us);
/* Like guest_calm_us, but a server that has exited by itself is no fault. */
uint64_t run_faultless_us(const struct run *run);
/* For how long no fault has delayed the running servers other than `ignored`. */
uint64_t run_undelayed_us(const struct run *run, uint32_t ignored);

#endif
