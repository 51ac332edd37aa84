/* faults_in.h - what runner_fault.c calls for each area, and what those areas share. */
#ifndef SIM_RUNNER_FAULTS_FAULTS_IN_H
#define SIM_RUNNER_FAULTS_FAULTS_IN_H

#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/faults/runner_fault.h"

/* ---- runner_hit.c ---- */
/* Notify the guest that the fault is about to hit the process. `first` is true for the first
 * one. */
void fault_hit(struct run *run, const struct fault *fault, uint32_t process, const char *word,
               bool first);
/* Report that the fault's line has no effect. A random fault may well have none. */
void fault_noop(struct run *run, const struct fault *fault, enum run_noop_reason reason);
/* As run_await and run_await_end, for the fault's line if it has one. */
void fault_await(struct run *run, const struct fault *fault, uint32_t from, uint32_t to);
void fault_await_end(struct run *run, const struct fault *fault, uint32_t from, uint32_t to);
/* What precedes a group: " ", " | " or " -> ". */
const char *fault_separator(const struct fault *fault, uint32_t index);
/* " power disk=tear", and " for 5s" */
void fault_put_args(const struct fault *fault, struct text *text);
void fault_put_duration(const struct fault *fault, struct text *text);

/* ---- runner_process.c: processes, with their clocks and disks ---- */
bool fault_process_begin(struct run *run, struct fault *fault);
void fault_process_end(struct run *run, const struct fault *fault);

/* ---- runner_disk.c ---- */
void fault_disk_begin(struct run *run, const struct fault *fault, uint32_t process);
void fault_disk_end(struct run *run, const struct fault *fault, uint32_t process);

/* ---- runner_link.c ---- */
bool fault_link_begin(struct run *run, struct fault *fault);
void fault_link_end(struct run *run, const struct fault *fault);
bool fault_link_is_empty(const struct run *run, const struct fault *fault);
bool fault_link_is_healed(const struct run *run, const struct fault *fault);

#endif
