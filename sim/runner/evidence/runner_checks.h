/* runner_checks.h - whether each check of the guest is on, and whether it could have failed.
 *
 * A check that has had no opportunity to fail has tested nothing. Guests report on their checks
 * with the functions in sim/runner/builtin.h. */
#ifndef SIM_RUNNER_EVIDENCE_RUNNER_CHECKS_H
#define SIM_RUNNER_EVIDENCE_RUNNER_CHECKS_H

#include "sim/runner/run.h"

struct nearest;

/* The index of a check of the guest; SCN_NONE if it has no such check. */
uint32_t run_find_check(const struct run *run, const char *name);
/* Warn if `check` is not declared. `user` says where the guest uses it. */
void run_check_name(struct run *run, const char *user, const char *check);
/* Warn that `user` names a word that the guest's `table` lacks. */
void run_warn_undeclared(struct run *run, const char *user, const char *table,
                         const struct nearest *near);

/* Why the check had no input; NULL unless guest_check_is_idle has said so. */
const char *run_check_idle_why(const struct run *run, uint32_t check);
/* A line does not hold if it names a check that was off for a part of the run. */
void run_skip_checks_off(struct run *run, struct run_verdict *verdict);
/* NULL unless a check is undecided. */
const struct sim_finding *run_undecided(const struct run *run);
/* If the line expects a check that is undecided, leave it open and return true. */
bool run_leave_undecided(const struct run *run, struct run_verdict *verdict);

/* Has this check compared anything, so that it could have failed? */
bool run_check_has_judged(const struct run *run, uint32_t check);
/* Has one of these checks counted something that it has judged? Bit i is guest->checks[i]. */
bool run_checks_have_counted(const struct run *run, uint64_t checks);
/* Set the counts of each check. */
void run_checks_report(const struct run *run, struct evidence *evidence);

#endif
