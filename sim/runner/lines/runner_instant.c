#include "sim/runner/lines/runner_instant.h"

#include "base/ensure.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/lines/runner_ask.h"

struct run_instant {
    const struct scn_line *last_fault; /* the last line that injected a fault, and when */
    uint64_t last_fault_us;
};
RUN_STRUCT_SIZE(instant);

void run_instant_note_fault(struct run *run, const struct scn_line *line)
{
    ENSURE(line->action->fault != NULL);
    run->instant->last_fault = line;
    run->instant->last_fault_us = sim_now(run->sim);
}

/* The lines that follow a fault closely, before the next fault or a long wait. */
static bool follows_closely(const struct scn_line *line)
{
    return (line->kind == SCN_BLANK || line->kind == SCN_ACTION || line->kind == SCN_WITHIN ||
            (line->kind == SCN_AT && line->relative && line->time_us < RUN_REACT_US)) &&
           (line->kind != SCN_AT || line->action == NULL || !run_disturbs(line->action));
}

void run_ask_before_fault(struct run *run, const struct scn_line *line)
{
    const struct scn_line *end = run->scenario->lines + run->scenario->line_count;
    bool first = true;
    struct text why;
    uint32_t process;

    if (run_triggers_are_optional(run) || line->number > run->scenario->line_count ||
        run_acting_repeats(run)) {
        return;
    }
    for (const struct scn_line *next = line + 1; next < end && follows_closely(next); next++) {
        /* What became of an earlier operation is a fact that a later line may well confirm. */
        bool asks = next->kind == SCN_WITHIN && !next->lost && next->condition.measure == NULL &&
                    (first || next->condition.kind != SCN_IF_FATE);

        text_init(&why, run->why, sizeof(run->why));
        if (asks && run_is_bound(run, &next->condition) &&
            run_ask(run, next, &process, &why) == GUEST_HOLDS) {
            run_obligation_of(run, next->number)->unaffected_us = sim_now(run->sim) + RUN_REACT_US;
        }
        first = first && (next->kind == SCN_BLANK || next->kind == SCN_ACTION);
    }
}

/* Such a line would hold without the fault too. A fault of a link changes no process at once. */
void run_warn_instant(struct run *run, const struct run_verdict *verdict)
{
    uint64_t now_us = sim_now(run->sim);
    enum scn_fault fault = run->instant->last_fault == NULL || run->instant->last_fault_us != now_us
                               ? SCN_END
                               : run->instant->last_fault->action->fault->fault;

    if (verdict->line->kind != SCN_WITHIN || verdict->from_us != now_us ||
        run_triggers_are_optional(run) || verdict->line->condition.kind == SCN_IF_CHECKS) {
        return;
    }
    if (fault == SCN_CUT || fault == SCN_PARTITION || fault == SCN_ISOLATE || fault == SCN_HOLD ||
        (now_us < run_obligation_of(run, verdict->line->number)->unaffected_us &&
         run_marks(run)->waited_us + RUN_REACT_US <=
             run_obligation_of(run, verdict->line->number)->unaffected_us)) {
        run_warn(run, verdict->line, "held-at-fault",
                 "this line held at the instant of a fault, before any process could notice it; "
                 "wait first, or expect something that the fault changes");
    }
}
