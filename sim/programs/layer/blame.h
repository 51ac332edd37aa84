/* blame.h - what the story of a failed run says about its programs. */
#ifndef SIM_PROGRAMS_LAYER_BLAME_H
#define SIM_PROGRAMS_LAYER_BLAME_H

#include "sim/runner/runner.h"

/* See `tell` in struct run_hooks. */
void blame_tell(struct run *run, const struct run_report *report, const struct run_found *found,
                struct run_story *story);
void blame_suspect(const struct run *run, const struct run_found *found, uint32_t *process,
                   uint64_t *since_us);

#endif
