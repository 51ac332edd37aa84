/* runner_chain.h - runs the timed lines in their order, and decides the expectations.
 *
 * Each timed line waits for the one above it, and an absolute `at` begins a new chain. A chain
 * waits for a time, a condition or an event (runner_trap.h). Whatever may change a condition calls
 * run_dirty, which schedules one evaluation of all waiting and lasting conditions at that
 * instant. */
#ifndef SIM_RUNNER_LINES_RUNNER_CHAIN_H
#define SIM_RUNNER_LINES_RUNNER_CHAIN_H

#include "sim/runner/run.h"

void run_chains_make(struct run *run);
void run_chains_start(struct run *run);
/* Continue a chain whose event has come. */
void run_chain_fired(struct run *run, uint32_t chain);
/* Something has changed that conditions may depend on. */
void run_dirty(struct run *run);
/* Evaluate an `always`, `never` or `sometimes` line now. */
void run_lasting_ask(struct run *run, struct run_verdict *verdict);
/* When the line that is being evaluated was reached. */
uint64_t run_reached_us(const struct run *run);
/* When the chain of a timed line first came to it; UINT64_MAX if it has not. */
uint64_t run_line_begin_us(const struct run *run, uint32_t line_index);
/* The latest deadline of a `within` line that is waiting; 0 if there is none. */
uint64_t run_open_deadline_us(const struct run *run);
/* The server seems lost for good. Go to the line of repairs, and let no `await` line wait until
 * run_hurry_end. Returns false if nothing changes, for example because an expectation or an
 * operation would be skipped. */
bool run_hurry(struct run *run, uint32_t process);
void run_hurry_end(struct run *run, uint32_t process);

/* ---- the end of a run ---- */
/* Keep running until all `finally` lines hold, for at most a second. */
void run_settle(struct run *run);
/* Returns false if a finding has cut the run short. */
bool run_finish_verdicts(struct run *run);
/* The line at which a chain still waits; 0 for none. A `within` has its own verdict. */
uint32_t run_stuck_line(const struct run *run);
/* Since when it has waited there. */
uint64_t run_stuck_us(const struct run *run);
/* Report a block that has not finished as the stuck line, unless another line is stuck. */
void run_each_report(const struct run *run, struct run_report *report);
struct run_ending run_get_ending(const struct run *run);
/* The faults that still wait, as `fuzz triggers=optional` allows. */
uint32_t run_untriggered(const struct run *run);
/* Report the lines that were not reached, and the `every` lines that have tested too little. */
void run_chains_idle(struct run *run, bool only_expectations);
void run_everies_idle(struct run *run);
/* The number of an `every` line that was reached but has not repeated; 0 for none. */
uint32_t run_unrepeated_line(const struct run *run);
/* Does the line follow one at which its chain has stopped, and which has been reported? */
bool run_chain_is_reported_above(const struct run *run, const struct scn_line *head);

#endif
