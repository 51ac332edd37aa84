/* runner_birth.h - the first start of a twin, which any fault that starts a process can cause. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_BIRTH_H
#define SIM_RUNNER_FAULTS_RUNNER_BIRTH_H

#include "sim/runner/run.h"

/* Before a start: a twin gets the files of its original at its first one. */
void run_twins_prepare(struct run *run, uint32_t process);
/* The twin has got its files. */
void run_twin_is_born(struct run *run, uint32_t twin);

#endif
