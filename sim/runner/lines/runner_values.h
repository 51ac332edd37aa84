/* runner_values.h - turns the arguments of a line into the values that a guest gets. */
#ifndef SIM_RUNNER_LINES_RUNNER_VALUES_H
#define SIM_RUNNER_LINES_RUNNER_VALUES_H

#include "sim/runner/run.h"

void run_values(struct run *run, const struct guest_param *params, uint32_t count,
                const struct scn_arg *args, const struct run_where *where,
                struct guest_value *values);
/* The text with each $n replaced. */
struct span run_with_round(struct run *run, struct span text, uint64_t round);

#endif
