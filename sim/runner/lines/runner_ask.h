/* runner_ask.h - evaluates the condition of a line. That changes nothing in the world. */
#ifndef SIM_RUNNER_LINES_RUNNER_ASK_H
#define SIM_RUNNER_LINES_RUNNER_ASK_H

#include "sim/runner/run.h"

/* Evaluate the condition of a line. */
enum guest_truth run_ask(struct run *run, const struct scn_line *line, uint32_t *process,
                         struct text *why);
/* Does every name in the condition refer to something by now? */
bool run_is_bound(const struct run *run, const struct scn_condition *condition);
bool run_none_runs(const struct run *run);
/* Warn if the line has held while no server was running, and the guest may not have noticed. */
void run_warn_nodes(struct run *run, const struct scn_line *line);

#endif
