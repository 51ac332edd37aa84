/* calm.h - tells a built-in guest which processes and links the faults of the run affect, so that a
 * check excuses only the faults on the path that it judges. guest_calm_us is for the whole world. */
#ifndef SIM_CALM_H
#define SIM_CALM_H

#include "sim/guest.h"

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

/* For the runner: the arrival of the last segment that a link has lost, delayed or reset at random. */
uint64_t sim_mishap_us(const struct sim *sim, uint32_t from, uint32_t to);

#endif
