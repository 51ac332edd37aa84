/* story.h - what a failed run tells a reader who has not seen its timeline. */
#ifndef SIM_RUNNER_STORY_H
#define SIM_RUNNER_STORY_H

#include <stdint.h>

#define RUN_STORY_LINES 8u

struct run_story_line {
    uint64_t at_us;
    char process[32]; /* empty for a fault that names its own processes */
    char text[240];
};
/* It has no pointers, so that a worker process can return it. */
struct run_story {
    char what[480]; /* the check or expectation, and what it has found; empty if the run passed */
    uint64_t at_us;
    char blame[12];   /* "servers", "clients" or "scenario"; empty if that is unknown */
    char advice[240]; /* what would excuse the failure; may be empty */
    uint32_t earlier_faults, fault_count, line_count;
    struct run_story_line faults[RUN_STORY_LINES]; /* the last ones that had an effect */
    struct run_story_line lines[RUN_STORY_LINES];  /* the last output of the programs involved */
};

#endif
