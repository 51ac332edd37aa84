/* runner_act.h - carries out the action of a line: a fault, or a verb of the guest.
 *
 * Roles are resolved now, when the line fires. This part also owns the timer that ends a written
 * fault. */
#ifndef SIM_RUNNER_LINES_RUNNER_ACT_H
#define SIM_RUNNER_LINES_RUNNER_ACT_H

#include "sim/runner/run.h"

/* Execute the action now. `where` has the processes of the event that fired it. */
void run_act(struct run *run, const struct scn_line *line, const struct scn_action *action,
             const struct run_where *where);
/* The actions of a line: its own, then the indented ones. */
void run_actions(struct run *run, uint32_t line_index, const struct run_where *where);
bool run_has_actions(const struct scenario *scenario, const struct scn_line *line);
/* Crash the process of the event through the verdict of its tap. */
enum sim_verdict run_act_crash_in_step(struct run *run, const struct scn_line *line,
                                       const struct run_where *where, bool before);
/* Once it has crashed, the time until its restart begins. */
void run_act_crashed(struct run *run, uint32_t process);

static inline bool run_leaves_out(const struct run *run, const struct scn_action *action)
{
    return run->options.without_faults && action->fault != NULL && scn_breaks(action->fault->fault);
}

#endif
