#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"

/* Finds the lines that tested nothing, at the end of a run that would otherwise pass. */

#define MORE_TIME "add or lengthen the `run` line"

/* Random worlds have triggers=optional, since many of their actions may never run. */
static bool is_optional(const struct run *run)
{
    const struct scn_line *fuzz = run->scenario->fuzz;

    return fuzz != NULL && fuzz->args[SCN_FUZZ_TRIGGERS].number != 0;
}

void run_put_ended(const struct run *run, const char *what, struct text *text)
{
    text_str(text, "the run ended at ");
    scenario_print_time(text, (int64_t)(run->over ? run->end_us : sim_now(run->sim)));
    text_format(text, ", before %s; %s", what,
                run->ended_by_line ? "an `end` action stopped it" : MORE_TIME);
}

static void noop_ended(struct run *run, const struct scn_line *line, const char *code,
                       const char *what)
{
    char room[RUN_NOOP_WHY_MAX];
    struct text text;

    text_init(&text, room, sizeof(room));
    run_put_ended(run, what, &text);
    run_noop_text(run, line, code, room);
}

/* ---- timed lines ---- */

static bool has_actions(const struct scenario *scenario, const struct scn_line *line)
{
    uint32_t next = (uint32_t)(line - scenario->lines) + 1;

    while (next < scenario->line_count && scenario->lines[next].kind == SCN_BLANK) {
        next++;
    }
    return line->action != NULL ||
           (next < scenario->line_count && scenario->lines[next].kind == SCN_ACTION);
}

static void idle_chain(struct run *run, const struct run_chain *chain, bool only_expectations)
{
    if (chain->wait != CHAIN_DONE) {
        /* A `within` that still waits has been evaluated at the end. */
        uint32_t next = chain->next + (chain->wait == CHAIN_CONDITION ? 1 : 0);

        while (only_expectations && next < chain->last &&
               run->scenario->lines[run->steps[next]].kind != SCN_WITHIN) {
            next++;
        }
        if (next < chain->last) {
            noop_ended(run, &run->scenario->lines[run->steps[next]], "not-reached",
                       next + 1 < chain->last ? "this line and those that follow it were reached"
                                              : "this line was reached");
        }
    }
}

static void idle_every(struct run *run, const struct run_every *every)
{
    const struct scn_line *line = &run->scenario->lines[every->line_index];
    uint64_t now_us = sim_now(run->sim);
    uint64_t until_us = run_time_us(run, line->until_us);
    char room[RUN_NOOP_WHY_MAX];
    struct text text;

    if (!has_actions(run->scenario, line)) {
        run_noop(run, line, RUN_NOOP_NO_ACTION);
    } else if (every->round == 0 && line->until_us > 0 && every->due_us > until_us) {
        run_noop(run, line, RUN_NOOP_TOO_LATE);
    } else if (every->round == 0) {
        noop_ended(run, line, "not-reached", "the first repetition");
    } else if (line->until_us > 0 && every->due_us <= until_us && now_us < until_us &&
               !run->ended_by_line) {
        text_init(&text, room, sizeof(room));
        text_str(&text, "this line is cut short: it repeats until ");
        scenario_print_time(&text, (int64_t)until_us);
        text_str(&text, ", but the run ended at ");
        scenario_print_time(&text, (int64_t)now_us);
        text_str(&text, "; " MORE_TIME);
        run_warn(run, line, "cut-short", room);
    }
}

static void idle_traps(struct run *run)
{
    for (uint32_t i = 0; i < run->trap_count; i++) {
        const struct run_trap *trap = &run->traps[i];

        if (trap->chain != SCN_NONE) {
            continue;
        }
        if (!has_actions(run->scenario, trap->line) && trap->line->pattern->who_as == SCN_NONE &&
            trap->line->pattern->peer_as == SCN_NONE) {
            run_noop(run, trap->line, RUN_NOOP_NO_ACTION);
        } else if (!trap->fired && !trap->line->optional) {
            run_noop(run, trap->line, RUN_NOOP_NEVER_FIRED);
        }
    }
}

/* ---- expectations ---- */

/* `finally expect w1 is acknowledged` tests the newest batch, and may hide earlier failures. */
static void idle_finally(struct run *run, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;
    const struct run_batch *newest;
    uint32_t others = 0;
    char room[RUN_NOOP_WHY_MAX];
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
        text_init(&text, room, sizeof(room));
        text_format(&text,
                    "this line tests only the last repetition of line %u, and is false for %u "
                    "earlier operations; use `never expect` to test all of them",
                    newest->line, others);
        run_warn(run, line, "last-only", room);
    }
}

void guest_check_is_off(struct guest_run *run, uint32_t check, const char *why)
{
    struct run *whole = run_of(run);

    if (check < SCN_CHECKS_MAX && whole->check_off[check] == NULL) {
        whole->check_off[check] = why;
    }
}

void guest_check_is_idle(struct guest_run *run, uint32_t check, const char *why)
{
    struct run *whole = run_of(run);

    if (check < SCN_CHECKS_MAX && whole->check_off[check] == NULL) {
        whole->check_off[check] = why;
        whole->idle_checks |= 1ull << check;
    }
}

void run_skip_checks_off(struct run *run, struct run_verdict *verdict)
{
    const struct guest *guest = run->scenario->guest;
    char room[RUN_NOOP_WHY_MAX];
    struct text text;

    if (verdict->mark != RUN_HELD || verdict->line->condition.kind != SCN_IF_CHECKS) {
        return;
    }
    for (uint32_t i = 0; i < guest->check_count && i < SCN_CHECKS_MAX; i++) {
        if ((verdict->line->condition.checks >> i & 1) != 0 && run->check_off[i] != NULL) {
            text_init(&text, room, sizeof(room));
            text_format(&text, "the check %s was off: %s", guest->checks[i].name,
                        run->check_off[i]);
            verdict->mark = RUN_SKIPPED;
            run_warn(run, verdict->line, "check-off", room);
        }
    }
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

    if (is_optional(run) || line->number > run->scenario->line_count || run_acting_repeats(run)) {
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
    enum scn_fault fault = run->last_fault == NULL || run->last_fault_us != now_us
                               ? SCN_END
                               : run->last_fault->action->fault->fault;

    if (verdict->line->kind != SCN_WITHIN || verdict->from_us != now_us || is_optional(run) ||
        verdict->line->condition.kind == SCN_IF_CHECKS) {
        return;
    }
    if (fault == SCN_CUT || fault == SCN_PARTITION || fault == SCN_ISOLATE || fault == SCN_HOLD ||
        (now_us < run_obligation_of(run, verdict->line->number)->unaffected_us &&
         run->obligations.waited_us + RUN_REACT_US <=
             run_obligation_of(run, verdict->line->number)->unaffected_us)) {
        run_warn(run, verdict->line, "held-at-fault",
                 "this line held at the instant of a fault, before any process could notice it; "
                 "wait first, or expect something that the fault changes");
    }
}

/* A file with a condition of its own may be about operations that fail, and so may a check that
 * counts what it has judged. */
static void idle_checks(struct run *run, const struct scn_line *line)
{
    const struct evidence_count *counts = run->evidence.counts;

    for (uint32_t i = 0; i < EVIDENCE_CHECKS; i++) {
        if (((line->condition.checks & run->counted_checks) >> i & 1) != 0 &&
            run->evidence.judged[i].all > 0) {
            return;
        }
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
        noop_ended(run, line, "not-reached", "the time after `from`");
    } else if (watches && !verdict->had_subject) {
        verdict->mark = RUN_SKIPPED;
        run_noop(run, line, RUN_NOOP_NO_SUBJECT);
    }
}

/* ---- the `fuzz` line ---- */

static void idle_fuzz(struct run *run, const struct scn_line *line)
{
    static const struct {
        enum scn_fuzz_param detail, fault;
    } needs[] = {{SCN_FUZZ_DOWN, SCN_FUZZ_CRASH},
                 {SCN_FUZZ_POWER, SCN_FUZZ_CRASH},
                 {SCN_FUZZ_CUT_FOR, SCN_FUZZ_CUT},
                 {SCN_FUZZ_PAUSE_FOR, SCN_FUZZ_PAUSE}};
    const struct scn_arg *args = line->args;
    char room[RUN_NOOP_WHY_MAX];
    struct text text;

    if (run->face->seed == 0) {
        run_noop(run, line, RUN_NOOP_NO_SEEDS);
        return;
    }
    if (scenario_fuzz_is_timed(line) &&
        (uint64_t)args[SCN_FUZZ_FROM].number >= run_fuzz_last_us(run)) {
        run_warn(run, line, "no-time",
                 args[SCN_FUZZ_TO].given && args[SCN_FUZZ_TO].number <= args[SCN_FUZZ_FROM].number
                     ? "from= and to= leave no time for faults; to= must be the later time"
                     : "from= and quiet= leave no time for faults; " MORE_TIME);
    }
    for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++) {
        if (args[needs[i].detail].given && !args[needs[i].fault].given) {
            text_init(&text, room, sizeof(room));
            text_format(&text, "%s= is ignored, because the line has no %s=",
                        scn_fuzz_params[needs[i].detail].name,
                        scn_fuzz_params[needs[i].fault].name);
            run_warn(run, line, "ignored-option", room);
        }
    }
}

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
    bool optional = is_optional(run);

    if (has_failed(run)) {
        return;
    }
    for (uint32_t i = 0; i < run->chain_count; i++) {
        idle_chain(run, &run->chains[i], optional);
    }
    if (optional) {
        return;
    }
    if (!run->any_started) {
        guest_warn(run->face, "nothing-ran", span_text("no server was ever started"));
    }
    for (const struct run_every *every = run->everies; every != NULL; every = every->next) {
        idle_every(run, every);
    }
    idle_traps(run);
    run_rounds_idle(run);
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        idle_verdict(run, &run->verdicts[i]);
    }
    if (run->scenario->fuzz != NULL) {
        idle_fuzz(run, run->scenario->fuzz);
    }
}
