/* runner_meter.h - the measurements of one workload condition, for runner_workload*.c. */
#ifndef SIM_RUNNER_LINES_RUNNER_METER_H
#define SIM_RUNNER_LINES_RUNNER_METER_H

#include "sim/runner/lines/runner_workload.h"
#include "sim/scenario/measure.h"

struct run_meter {
    const struct scn_measure *measure;
    struct guest_set processes; /* of measure->roles */
    struct workload_counts counts;
    uint64_t first_us, last_us; /* the start of the first operation, and the end of the last */
    uint64_t first_error_us;    /* the end of the first operation that counts as an error */

    uint32_t writes, writes_pending, writes_acknowledged;
    bool write_lost;          /* a write has failed or is unknown since the last acknowledged one */
    uint64_t gap_from_us;     /* the last acknowledged write, or else the first attempt */
    uint64_t repeat_until_us; /* `every` lines attempt writes until this time */
    struct workload_gap longest;

    uint32_t faster, as_fast; /* acknowledged operations, compared with the bound */
    uint32_t aged;            /* run->ops before this index are older than the bound */
    uint32_t overdue;         /* selected operations among those that are still pending */

    uint32_t elections;
    uint32_t elected; /* the winner of the last one */
    uint64_t elected_us;

    uint32_t fault_line; /* the last line that injected a fault in the period; 0: none */
    uint64_t fault_us;
    uint64_t deadline_us;     /* of its `within` line, once that has held */
    uint64_t measured_us;     /* the latest start of an operation that has given a result */
    uint32_t unmeasured_line; /* at the last evaluation: fault_line, if no result had followed it */
};

struct run_meters {
    struct run_meter *at; /* by scn_measure.index; the last one is for the summary */
    uint32_t count;
    uint32_t elected_state; /* see scn_elected_state */
    struct workload_traffic traffic;
};

/* Call this whenever the meter's condition is evaluated. */
void run_meter_evaluated(const struct run *run, struct run_meter *meter);

#endif
