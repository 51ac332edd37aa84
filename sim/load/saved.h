/* saved.h - what the replay of a saved finding needs, and what it should give
 * (docs/understand/regressions.md). Its fields name programs, but never their commands. */
#ifndef SIM_LOAD_SAVED_H
#define SIM_LOAD_SAVED_H

#include "sim/finding/fields.h"
#include "sim/generate/nearby/nearby.h"
#include "sim/runner/runner.h"

#define SAVED_REPORTED_ENDING ".reported"

/* Write the comment that lists the programs and the checker of this process, if it has any. */
void saved_put_needs(struct bytes *out, const struct scenario *scenario);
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

/* The faults that it needs, of those that many systems exclude: see run_story.unusual. */
void saved_put_unusual(struct bytes *out, uint32_t unusual);
uint32_t saved_unusual(const struct scenario *scenario);

/* How often its nearby worlds have failed, and how many of them a fix must pass. */
struct saved_plan {
    struct nearby_rate rate;
    uint32_t worlds;
};
void saved_put_plan(struct bytes *out, struct saved_plan plan);
struct saved_plan saved_plan(const struct scenario *scenario);
struct nearby_rules saved_nearby_rules(const struct scenario *scenario);

#endif
