/* story.h - what a failed run tells a reader who has not seen its timeline. */
#ifndef SIM_RUNNER_STORY_H
#define SIM_RUNNER_STORY_H

#include "sim/scenario/feature_list.h"

#include <stdbool.h>
#include <stdint.h>

#define RUN_STORY_LINES       8u
#define RUN_STORY_STALLS      4u
#define RUN_STORY_REFUSALS    6u
#define RUN_STORY_TEXT_BYTES  400u
#define RUN_STORY_CAUSE_BYTES 160u
#define RUN_STORY_QUOTE       ", after the line: " /* in `what`, before a line that is also cited */

#define RUN_BLAME_SERVERS   "servers"
#define RUN_BLAME_CLIENTS   "clients"
#define RUN_BLAME_SCENARIO  "scenario"
#define RUN_ADVICE_RECOVERY "the option recovery= of the `cluster` line allows a slower recovery"

struct run_story_line {
    uint64_t at_us;
    char process[32]; /* empty for a fault that names its own processes */
    char text[RUN_STORY_TEXT_BYTES];
    bool cited;        /* the finding rests on this printed line */
    char decision[64]; /* "KEY: VALUE", if it matches the pattern of `agree`; else empty */
};
/* It has no pointers, so that a worker process can return it. */
struct run_story {
    char what[480]; /* the check or expectation, and what it has found; empty if the run passed */
    /* What tells it from other findings of the same check, such as an error message without its
     * numbers; may be empty. */
    char cause[RUN_STORY_CAUSE_BYTES];
    char details[RUN_STORY_TEXT_BYTES]; /* of an assertion; may be empty */
    char features[FEATURES_BYTES];      /* of the `cluster` line; may be empty */
    uint64_t at_us;
    uint64_t since_us; /* of the first symptom, such as a failed start; at most `at_us` */
    char process[32];  /* the blamed one; empty if that is unknown */
    char blame[12];    /* one of RUN_BLAME_*; empty if that is unknown */
    char advice[240];  /* what would excuse the failure; may be empty */
    uint32_t earlier_faults, fault_count, stall_count, refusal_count, line_count;
    struct run_story_line refusals[RUN_STORY_REFUSALS]; /* the last ones of the model of Linux */
    struct run_story_line stalls[RUN_STORY_STALLS];     /* the last ones of threads */
    struct run_story_line faults[RUN_STORY_LINES];      /* the last ones that had an effect */
    struct run_story_line
        lines[RUN_STORY_LINES]; /* those around the cited ones, or the last ones */
};

#endif
