/* line_outcomes.h - what each line has done in a run with programs. Such runs are slow, so the
 * shrinker chooses its candidates by this, instead of trying all. */
#ifndef SIM_FINDING_SHRINK_LINE_OUTCOMES_H
#define SIM_FINDING_SHRINK_LINE_OUTCOMES_H

#include "sim/runner/runner.h"

#define OUTCOMES_LINES   2048u /* nothing is known about later lines */
#define OUTCOMES_LEADERS 256u
#define OUTCOMES_NEVER   UINT64_MAX

/* A process is its index in scenario->names, or SCN_NONE. A set has these indexes as bits, and has
 * all bits if it is unknown. */
struct line_outcomes {
    struct line_outcome {
        uint64_t begin_us; /* when a timed line began to wait, or OUTCOMES_NEVER */
        uint64_t fault_us; /* when its fault or repair first ran, or OUTCOMES_NEVER */
        uint64_t hits;     /* the processes at which that aims */
        bool idle;
    } lines[OUTCOMES_LINES];
    uint32_t bound[SCN_NAMES_MAX]; /* the process that each name stands for */
    struct {
        uint64_t since_us;
        uint32_t process;
    } leaders[OUTCOMES_LEADERS];
    uint32_t leader_count;
    uint64_t origin_us;  /* the end of the warm-up */
    uint64_t symptom_us; /* the first sign of the failure */
    uint64_t
        missed_us; /* when the write began that a later operation has missed, or OUTCOMES_NEVER */
    bool cannot_start; /* that sign was a failed start */
    bool lost_write;
    uint64_t blamed; /* a set */
};

/* Like run_play. */
void line_outcomes_play(struct run *run, struct run_options options, struct run_report *report,
                        struct line_outcomes *outcomes);
/* The server that was elected last before this time. */
uint32_t line_outcomes_leader(const struct line_outcomes *outcomes, uint64_t at_us);

#endif
