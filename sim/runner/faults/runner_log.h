/* runner_log.h - the first faults of a run in the order of their times, for the story of a
 * failure. */
#ifndef SIM_RUNNER_FAULTS_RUNNER_LOG_H
#define SIM_RUNNER_FAULTS_RUNNER_LOG_H

#include "sim/runner/run.h"

struct run_fault {
    uint64_t at_us;
    const struct scn_line *line; /* NULL for a fault of the `fuzz` line */
    const char *word;
    uint32_t process; /* SIM_NONE if the line names it, or has several */
};

/* A fault of a line, or one of the `fuzz` line with this word, begins now. */
void run_note_fault(struct run *run, const struct scn_line *line, const char *word,
                    uint32_t process);
void run_note_action(struct run *run, const struct scn_line *line, const struct run_where *where);
uint32_t run_fault_count(const struct run *run);
const struct run_fault *run_fault_at(const struct run *run, uint32_t index);

#endif
