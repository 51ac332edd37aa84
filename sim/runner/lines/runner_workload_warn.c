/* runner_workload_warn.c - warns about workload expectations that held without measuring the fault
 * or the period that they are about. */
#include "sim/runner/lines/runner_meter.h"

#include "sim/runner/evidence/runner_warn.h"

void run_workload_acts(struct run *run, const struct scn_action *action)
{
    uint64_t now_us = sim_now(run->sim);

    /* A repeated fault continues to the end of the run, so its last repetition is not special. */
    if (run_acting_repeats(run) || !run_disturbs(action)) {
        return;
    }
    for (uint32_t i = 0; i < run->meters->count; i++) {
        struct run_meter *meter = &run->meters->at[i];

        if (now_us >= meter->measure->from_us && now_us < meter->measure->until_us) {
            meter->fault_line = run->acting;
            meter->fault_us = now_us;
            meter->unmeasured_line =
                now_us < meter->deadline_us ? run->acting : meter->unmeasured_line;
        }
    }
}

void run_workload_held(struct run *run, const struct run_verdict *verdict)
{
    if (verdict->line->kind == SCN_WITHIN && verdict->line->condition.measure != NULL) {
        run->meters->at[verdict->line->condition.measure->index].deadline_us =
            verdict->from_us + verdict->line->time_us;
    }
}

void run_meter_evaluated(const struct run *run, struct run_meter *meter)
{
    bool measured = meter->measure->kind == SCN_MEASURE_ELECTIONS
                        ? sim_now(run->sim) > meter->fault_us
                        : meter->measured_us >= meter->fault_us;

    meter->unmeasured_line = measured ? 0 : meter->fault_line;
}

/* A bound that expects an outage is not in doubt if it holds: it has already seen that. */
static bool limits_outage(const struct scn_line *line)
{
    const struct scn_measure *measure = line->condition.measure;
    bool inverted = line->condition.negated != (line->kind == SCN_NEVER);
    uint32_t worse = measure->kind == SCN_MEASURE_THROUGHPUT ? SCN_BELOW : SCN_ABOVE;

    return ((measure->accepts & worse) != 0) == inverted;
}

static void warn_unmeasured(struct run *run, const struct scn_line *line,
                            const struct run_meter *meter)
{
    enum scn_measure_kind kind = meter->measure->kind;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "this line does not measure the fault of line %u: ", meter->unmeasured_line);
    if (line->kind == SCN_WITHIN) {
        text_str(&text, "`within` accepts the value from before the fault; use `finally`");
    } else if (kind == SCN_MEASURE_ELECTIONS) {
        text_str(&text, "the run ended at that instant; add or lengthen the `run` line");
    } else {
        text_format(&text,
                    "%s; lengthen the run and the workload, or exclude the fault with `until`",
                    kind == SCN_MEASURE_GAP ? "no later write was acknowledged"
                                            : "no later operation finished");
    }
    run_warn(run, line, "unmeasured-fault", buffer);
}

static void warn_cut_short(struct run *run, const struct scn_line *line)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "this line is cut short: it measures until ");
    scenario_print_time(&text, (int64_t)line->condition.measure->until_us);
    text_str(&text, ", but the run ended at ");
    scenario_print_time(&text, (int64_t)sim_now(run->sim));
    text_str(&text, "; add or lengthen the `run` line");
    run_warn(run, line, "cut-short", buffer);
}

void run_workload_warn(struct run *run, const struct scn_line *line)
{
    const struct scn_measure *measure = line->condition.measure;

    if (measure == NULL) {
        return;
    }
    if (run->meters->at[measure->index].unmeasured_line != 0 && limits_outage(line)) {
        warn_unmeasured(run, line, &run->meters->at[measure->index]);
    }
    if (measure->until_us != UINT64_MAX && sim_now(run->sim) < measure->until_us &&
        !run->ended_by_line) {
        warn_cut_short(run, line);
    }
}
