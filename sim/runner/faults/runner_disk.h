/* runner_disk.h - the disks of a run, with and without their faults.
 *
 * A lasting fault changes single settings, which afterwards return to their base values, from
 * before the first fault. Corruption changes files at once, without notifying the process. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_DISK_H
#define SIM_RUNNER_FAULTS_RUNNER_DISK_H

#include "sim/runner/run.h"

/* Save the settings of all disks, once; false: no memory. */
bool run_disk_remember(struct run *run);
/* The base values; NULL until they are saved. */
struct sim_disk *run_base_disk(const struct run *run, uint32_t process);
/* Save the files of the process, unless that was done before. run_disk_forget returns to those of
 * its original, or to an empty disk. */
void run_disk_keep_first(struct run *run, uint32_t process);
void run_disk_forget(struct run *run, uint32_t process);

#endif
