/* stall.h - the fault `stall-threads`. The model of Linux chooses the single stalls. */
#ifndef SIM_PROGRAMS_LAYER_STALL_H
#define SIM_PROGRAMS_LAYER_STALL_H

#include "sim/runner/run.h"

struct run_stalls;
/* Where the layer keeps an entry for each process; that is NULL until a line stalls threads. */
struct run_stalls **stalls_of(const struct run *run);

/* See `stall` in struct run_hooks. */
void run_stall(struct run *run, const struct fault *fault, uint32_t process);
/* Add the last stalls of these processes to the story, or else those of any. */
void run_tell_stalls(const struct run *run, const struct guest_set *who, struct run_story *story);

#endif
