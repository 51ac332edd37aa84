/* saved.h - the comments at the top of a saved finding, which say what its replay needs and what
 * that should give (docs/simulate/regressions.md). They name programs, but never their commands. */
#ifndef SIM_LOAD_SAVED_H
#define SIM_LOAD_SAVED_H

#include "sim/runner/runner.h"
#include "sim/search/nearby/nearby.h"

#include <stdio.h>

#define SAVED_FINGERPRINT     "# Fingerprint when it was written: "
#define SAVED_VIOLATES        "# Violates "
#define SAVED_FAILED_AT       "# This is a whole random world, which failed at "
#define SAVED_OWN_WORKLOAD    "# Nearby worlds keep the options of its workload, "
#define SAVED_HAS_REPORTED    "# The reported world is in the file with the ending "
#define SAVED_REPORTED_ENDING ".reported"
#define SAVED_PLACES          "# Shrinking has renamed the nodes: "

/* The rest of the comment with this beginning; empty if the top of the file has none. */
struct span saved_comment(const struct scenario *scenario, const char *start);

/* Write the comment that lists the programs and the checker of this process, if it has any. */
void saved_put_needs(FILE *out, const struct scenario *scenario);
bool saved_has_needs(const struct scenario *scenario);
/* False, after printing an error, if one of them is missing. */
bool saved_needs_are_met(const struct scenario *scenario);

/* The path of the file with this ending next to NAME.scn; false if the name has another form. */
bool saved_path(const char *file, const char *ending, char *path, size_t capacity);
/* The command that replays a file which this process has saved. */
void saved_put_command(const char *file, struct text *command);

/* Is it a saved finding with programs? Its fingerprint is that of the whole run. */
bool saved_is_compared(const struct scenario *scenario);
/* Print a note if a replay with the file's own seed differs from the saved run. */
void saved_compare(const struct scenario *scenario, uint64_t fingerprint);

/* What it has violated (sim/scenario/violated.h); empty if the file is no saved finding. */
struct span saved_violation(const struct scenario *scenario);
bool saved_is_violated_again(struct span violated, const struct run_report *report);
/* False if the check that a finding of programs has violated judged nothing in these runs. */
bool saved_is_judged(const struct scenario *scenario, const struct evidence *evidence);
/* The faults that it needs, of those that many systems exclude: see run_story.unusual. */
void saved_put_unusual(FILE *out, uint32_t unusual);
uint32_t saved_unusual(const struct scenario *scenario);

/* How often its nearby worlds have failed, and how many of them a fix must pass. */
struct saved_plan {
    struct nearby_rate rate;
    uint32_t worlds;
};
void saved_put_plan(FILE *out, struct saved_plan plan);
struct saved_plan saved_plan(const struct scenario *scenario);
struct nearby_rules saved_nearby_rules(const struct scenario *scenario);

#endif
