/* runner_subject.h - an expectation is met when it is evaluated on a subject that exists. */
#ifndef SIM_RUNNER_LINES_RUNNER_SUBJECT_H
#define SIM_RUNNER_LINES_RUNNER_SUBJECT_H

#include "sim/runner/run.h"

/* Meet an expectation that is being evaluated now, if it has a subject. */
void run_meet_expectation(struct run *run, const struct scn_line *line);
/* Does some process have each role of the condition now? */
bool run_has_subject(struct run *run, const struct scn_condition *condition);

#endif
