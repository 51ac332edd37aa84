/* runner_match.h - compares the events of a world with the patterns of lines. */
#ifndef SIM_RUNNER_RUNNER_MATCH_H
#define SIM_RUNNER_RUNNER_MATCH_H

#include "sim/runner/run.h"

/* Does the event match the pattern, apart from its count (`2nd`)? */
bool run_fits(struct run *run, const struct scn_pattern *pattern, const struct sim_event *event);
/* True if the file name matches a pattern from a scenario line, in which `*` is any text. */
bool run_file_fits(struct span pattern, struct span name);
/* NULL if the guest declares no record with this name. */
const struct guest_record *run_find_record(const struct run *run, const char *name);
/* Copy the event to `buffer`, with each twin replaced by its original. Returns `buffer`. */
const struct sim_event *run_twins_as_original(const struct run *run, const struct sim_event *event,
                                              struct sim_event *buffer);

#endif
