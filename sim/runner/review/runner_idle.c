#include "sim/runner/review/runner_idle.h"

#include "sim/runner/byzantine/runner_round.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_fuzz.h"
#include "sim/runner/lines/runner_ops.h"
#include "sim/runner/lines/runner_trap.h"
#include "sim/runner/lines/runner_workload.h"

/* ---- expectations ---- */

/* `finally expect w1 is acknowledged` tests the newest batch, and may hide earlier failures. */
static void idle_finally(struct run *run, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;
    const struct run_batch *newest;
    uint32_t others = 0;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    if (condition->kind != SCN_IF_FATE || run->bound_op[condition->name] == NULL) {
        return;
    }
    newest = run_op_of(run->bound_op[condition->name])->batch;
    for (uint32_t i = 0; i < run->op_count; i++) {
        const struct run_batch *batch = run_op_of(run->ops[i])->batch;

        if (batch != NULL && batch->line == newest->line &&
            run_batch_is(batch, condition->index, true) == condition->negated) {
            others++;
        }
    }
    if (others > 0) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text,
                    "this line tests only the last repetition of line %u, and is false for %u "
                    "earlier operations; use `never expect` to test all of them",
                    newest->line, others);
        run_warn(run, line, "last-only", buffer);
    }
}

/* A file with a condition of its own may be about operations that fail, and so may a check that
 * counts what it has judged. */
static void idle_checks(struct run *run, const struct scn_line *line)
{
    const struct evidence_count *counts = run_evidence(run)->counts;

    if (run_checks_have_counted(run, line->condition.checks)) {
        return;
    }
    if (line->condition.kind == SCN_IF_CHECKS && counts[EVIDENCE_EVALUATIONS].all == 0 &&
        counts[EVIDENCE_OPERATIONS].all > 0 && counts[EVIDENCE_ACKNOWLEDGED].all == 0) {
        run_warn(run, line, "nothing-acknowledged",
                 "no operation was acknowledged, so the checks saw no successful one");
    }
}

static void idle_verdict(struct run *run, struct run_verdict *verdict)
{
    const struct scn_line *line = verdict->line;
    const struct scn_line *fuzz = run->scenario->fuzz;
    bool watches = line->kind == SCN_ALWAYS || line->kind == SCN_NEVER;

    if (verdict->mark == RUN_UNSEEN && (fuzz == NULL || !fuzz->args[SCN_FUZZ_SEEDS].given)) {
        run_noop_text(run, line, "not-seen", "the condition never became true");
    }
    if (verdict->mark != RUN_HELD) {
        return;
    }
    run_workload_warn(run, line);
    idle_checks(run, line);
    if (line->kind == SCN_FINALLY) {
        idle_finally(run, line);
    } else if (watches && !verdict->evaluated) {
        verdict->mark = RUN_SKIPPED;
        run_noop_ended(run, line, "not-reached", "the time after `from`");
    } else if (watches && !verdict->had_subject) {
        verdict->mark = RUN_SKIPPED;
        run_noop(run, line, RUN_NOOP_NO_SUBJECT);
    }
}

/* ---- all lines ---- */

static bool has_failed(const struct run *run)
{
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        if (run->verdicts[i].mark == RUN_FAILED) {
            return true;
        }
    }
    return run->endless || run->failed || run_stuck_line(run) != 0;
}

void run_find_idle(struct run *run)
{
    bool optional = run_triggers_are_optional(run);

    if (has_failed(run)) {
        return;
    }
    run_chains_idle(run, optional);
    if (optional) {
        return;
    }
    if (evidence_all(run_evidence(run), EVIDENCE_STARTS) == 0) {
        guest_warn(run->guest_run, "nothing-ran", span_text("no server was ever started"));
    }
    run_everies_idle(run);
    run_traps_idle(run);
    run_rounds_idle(run);
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        idle_verdict(run, &run->verdicts[i]);
    }
    if (run->scenario->fuzz != NULL) {
        run_fuzz_idle(run, run->scenario->fuzz);
    }
}
