/* runner_workload.h - evaluates conditions over the workload, and summarises it.
 *
 * Each condition has a meter, which is updated when an operation begins or ends. Evaluating the
 * condition therefore takes constant amortised time. Only a failure message and the summary read
 * all operations.
 *
 * Pending operations can leave a value undecided: `errors == 0` is neither true nor false while a
 * response is outstanding. A meter therefore reports every relation to the bound that is still
 * possible. A condition is true if it accepts all of them, and false if it accepts none. An empty
 * workload leaves every relation possible, so no expectation about it passes. */
#ifndef SIM_RUNNER_LINES_RUNNER_WORKLOAD_H
#define SIM_RUNNER_LINES_RUNNER_WORKLOAD_H

#include "sim/runner/run.h"

void run_workload_make(struct run *run);
void run_workload_begun(struct run *run, const struct guest_op *op);
void run_workload_ended(struct run *run, const struct guest_op *op);
/* A server has entered this state, which may show an election. */
void run_workload_state(struct run *run, uint32_t process, uint32_t state);
/* Is the condition, including its `not`, true however the pending operations end? */
bool run_workload_holds(const struct run *run, const struct scn_condition *condition);
/* False if nothing was measured yet, or if the result depends on pending operations. */
bool run_workload_is_decided(const struct run *run, const struct scn_condition *condition);
/* Append the measured value and its time. This reads all operations. */
void run_workload_put(const struct run *run, const struct scn_condition *condition,
                      struct text *text);
/* Set the period of a failed expectation to that of the measured value, if it has one. */
void run_workload_locate(const struct run *run, struct run_verdict *verdict);
/* Note an action, in case it is a fault that the workload conditions should measure. */
void run_workload_acts(struct run *run, const struct scn_action *action);
/* A `within` line that has held does not see the faults in the rest of its time. */
void run_workload_held(struct run *run, const struct run_verdict *verdict);
/* Warn if this expectation, which has held, missed its last fault or a part of its period. */
void run_workload_warn(struct run *run, const struct scn_line *line);
void run_workload_summarise(const struct run *run, struct workload_summary *summary);

#endif
