/* finding.h - the name and title of a failure, and when two failures are the same (README.md). */
#ifndef SIM_FINDING_FINDING_H
#define SIM_FINDING_FINDING_H

#include "sim/runner/runner.h"

#define FINDING_NAME_BYTES  200u
#define FINDING_TITLE_BYTES (FINDING_NAME_BYTES + RUN_STORY_CAUSE_BYTES + 2)
#define FINDING_FRAME       " (top frame: " /* in a title */

/* A short name for the failure, equal for runs that fail in the same way: the name of the check,
 * the assertion, the expectation, or the kind of line that waits. Empty if the run passed. */
void finding_put_name(const struct scenario *scenario, const struct run_report *report,
                      struct text *name);
/* When it failed. */
uint64_t finding_time_us(const struct run_report *report);

/* The name of a failure and its cause, which together identify a group of findings. */
const char *finding_put_title(const char *name, const struct run_story *story,
                              char title[FINDING_TITLE_BYTES]);
/* The same for the failure of a run. */
const char *finding_put_title_of(const struct scenario *scenario, const struct run_report *report,
                                 char title[FINDING_TITLE_BYTES]);
/* Append the guess about the decisive fault to a title. It separates the groups of a search, but
 * shrinking and the test of a fix ignore it. */
const char *finding_add_decisive(const struct run_story *story, char title[FINDING_TITLE_BYTES]);
/* Do two failures with the same name have the same title? */
bool finding_same_title(const struct run_story *one, const struct run_story *other);
/* Does the cause have the remark about a failed fsync? That is a guess. It separates groups, but is
 * no part of the identity of a finding, so the next two functions ignore it. */
bool finding_is_guessed(const char *cause);
bool finding_same_cause(const char *one, const char *other);
bool finding_same_but_guess(const struct run_story *one, const struct run_story *other);

/* recurrence.c: compares the result of a run with the saved finding that its scenario is. */
enum finding_likeness {
    FINDING_UNRELATED,  /* the run has passed, or has violated something else */
    FINDING_SAME_CHECK, /* it has violated the same check or expectation, but has another title */
    FINDING_SAME,
};
enum finding_likeness finding_compare(const struct scenario *scenario,
                                      const struct run_report *report);

#endif
