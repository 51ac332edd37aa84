/* builtin.h - what the runner offers to the simulator's own guests, beyond sim/guest.h. */
#ifndef SIM_RUNNER_BUILTIN_H
#define SIM_RUNNER_BUILTIN_H

#include "sim/guest.h"

/* ---- checks ---- */
/* Like guest_fail, for a violation that happened at `process` at an earlier time. */
void guest_fail_at(struct guest_run *run, const char *check, uint32_t process, uint64_t at_us,
                   struct span why);
/* The check, an index into the guest's `checks`, can be neither confirmed nor refuted. Unless
 * something else fails, the run is undecided. Call it from `finish`. */
void guest_check_is_undecided(struct guest_run *run, uint32_t check, struct span why);
/* Like guest_op_begin, but as if an `every` line had run the verb, so that bounds on the workload
 * measure the operation. */
struct guest_op *guest_op_begin_verb(struct guest_run *run, uint32_t process, uint32_t verb,
                                     struct span words);

/* `check` is an index into the guest's `checks`. A line that expects this check then counts as
 * skipped instead of held. `why` continues "the check NAME was off: ", and must outlive the run. */
void guest_check_is_off(struct guest_run *run, uint32_t check, const char *why);

/* The check counts its opportunities with guest_check_meets. Otherwise a whole run is one. */
void guest_check_counts(struct guest_run *run, uint32_t check);
/* The check has met something that it could judge, such as a request, and has judged or excused
 * it. */
void guest_check_meets(struct guest_run *run, uint32_t check, bool judged);

/* Unlike guest_warn, a range of seeds reports this only if the line had no effect with any seed.
 * `code` must outlive the run. */
void guest_no_effect(struct guest_run *run, const char *code, const char *why);

/* ---- Byzantine nodes ---- */
/* Call this whenever `process` departs from the protocol: one of its messages is altered, withheld
 * or replayed, it forgets its state, or its second copy sends a message. It is Byzantine from then
 * on. A run without any such call has tested no Byzantine behaviour. */
void guest_misbehaved(struct guest_run *run, uint32_t process);
/* True for a Byzantine server of a guest with a claim: the checks must not see its events. */
bool guest_hides(const struct guest_run *run, uint32_t process);
/* Must the check hold with any number of Byzantine nodes? */
bool guest_is_sturdy(const struct guest *guest, const char *check);

/* ---- what the faults affect, so that a check excuses only those on the path that it judges
 * ---- */
#define GUEST_UNWELL UINT64_MAX

bool guest_is_paused(const struct guest_run *run, uint32_t process);
/* True while a fault makes the disk return errors, or ignore fsync. That delays nothing. */
bool guest_disk_fails(const struct guest_run *run, uint32_t process);
bool guest_disk_is_slow(const struct guest_run *run, uint32_t process);
/* These two return the time at which the last fault ended, 0 if there was none, or GUEST_UNWELL
 * while one lasts. A process is well if it runs, its clock advances and its disk does not stall. */
uint64_t guest_process_well_us(const struct guest_run *run, uint32_t process);
/* Both directions. A fault lasts until the data that it has delayed has arrived. A link with a rate
 * of loss or delay is well between the segments that it hits. */
uint64_t guest_link_well_us(const struct guest_run *run, uint32_t one, uint32_t other);

#endif
