#include "sim/runner/byzantine/runner_harm.h"

#include "base/minmax.h"
#include "sim/byzantine.h"
#include "sim/runner/builtin.h"
#include "sim/runner/byzantine/runner_claim.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/support/excerpt.h"

struct run_harms {
    struct sim_finding *violations; /* see struct run_report; NULL until there is one */
    uint32_t violation_count;
    struct sim_finding dated; /* the time and process of guest_fail_at; check NULL: none */
};
RUN_STRUCT_SIZE(harms);

static bool is_listed(const char *const *names, const char *check)
{
    while (names != NULL && *names != NULL && strcmp(*names, check) != 0) {
        names++;
    }
    return names != NULL && *names != NULL;
}

bool guest_is_sturdy(const struct guest *guest, const char *check)
{
    return (guest->sturdy != NULL && strcmp(guest->sturdy, check) == 0) ||
           (guest->byzantine != NULL && is_listed(guest->byzantine->sturdy, check));
}

static enum run_harm harm_of_check(const struct guest *guest, const char *check)
{
    const struct guest_byzantine *byzantine = guest->byzantine;

    if (guest_is_sturdy(guest, check)) {
        return RUN_HARM_DEFECT;
    }
    if ((byzantine != NULL && is_listed(byzantine->liveness, check)) ||
        (guest->service != NULL && strcmp(check, "responsive") == 0) ||
        strcmp(check, SCN_FLOOD_CHECK) == 0) {
        return RUN_HARM_LIVENESS;
    }
    return byzantine != NULL && is_listed(byzantine->risks, check) ? RUN_HARM_RISK
                                                                   : RUN_HARM_SAFETY;
}

/* NULL if the check has not been violated yet. */
static const struct sim_finding *run_violation_find(const struct run *run, const char *check)
{
    for (uint32_t i = 0; i < run->harms->violation_count; i++) {
        if (strcmp(run->harms->violations[i].check, check) == 0) {
            return &run->harms->violations[i];
        }
    }
    return NULL;
}

static void run_violation_keep(struct run *run, const char *check, struct span why)
{
    uint32_t capacity = run->scenario->guest->check_count;
    struct sim_finding *kept;
    struct text text;

    if (run->harms->violations == NULL) {
        run->harms->violations = run_get(run, capacity * sizeof(*run->harms->violations));
    }
    if (run->harms->violations == NULL || run->harms->violation_count == capacity) {
        return;
    }
    kept = &run->harms->violations[run->harms->violation_count++];
    *kept = (struct sim_finding){.check = check, .at_us = sim_now(run->sim), .process = SIM_NONE};
    text_init(&text, kept->why, sizeof(kept->why));
    excerpt_put_plain(&text, why);
}

/* The world continues after a violation that Byzantine nodes excuse, since other checks may still
 * fail. A canary ends at the violation that it expects. */
void guest_fail(struct guest_run *run, const char *check, struct span why)
{
    struct run *whole = run_of(run);
    const struct scn_line *must = whole->scenario->must;
    char buffer[400];
    char value_room[80];
    struct text text;
    struct text values;

    if (run_violation_find(whole, check) != NULL || run_is_sabotaged(whole, check)) {
        return;
    }
    if (run->telling) {
        text_init(&text, buffer, sizeof(buffer));
        text_str(&text, "VIOLATED: ");
        text_str(&text, check);
        text_str(&text, ": ");
        text_span(&text, why);
        text_init(&values, value_room, sizeof(value_room));
        text_format(&values, "check=%s", check);
        guest_say_line(run, &(struct guest_line){GUEST_SAY_FAULT, SIM_NONE, RUN_CODE_VIOLATED,
                                                 values.at, span_make(text.at, text.len)});
    }
    run_check_name(whole, "call of guest_fail", check);
    if ((must == NULL || !span_is(must->target, check)) && run_excused(whole, check)) {
        run_violation_keep(whole, check, why);
    } else {
        sim_fail(whole->sim, check, why);
    }
}

void guest_accuse(struct guest_run *run, const char *check, uint32_t process, const char *what,
                  uint64_t number, const char *than, uint32_t other)
{
    char buffer[240];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, sim_name(run->sim, process));
    text_str(&text, what);
    text_u64(&text, number);
    text_str(&text, than);
    text_str(&text, other == SIM_NONE ? "" : sim_name(run->sim, other));
    guest_fail(run, check, span_make(text.at, text.len));
}

void guest_fail_at(struct guest_run *run, const char *check, uint32_t process, uint64_t at_us,
                   struct span why)
{
    run_of(run)->harms->dated =
        (struct sim_finding){.check = check, .at_us = at_us, .process = process};
    guest_fail(run, check, why);
}

bool run_has_violations(const struct run *run)
{
    return run->harms->violation_count > 0;
}

bool run_asks_progress(const struct run *run, const struct run_verdict *verdict)
{
    const struct scn_condition *condition = &verdict->line->condition;
    const struct guest *guest = run->scenario->guest;

    return condition->kind == SCN_IF_GUEST && guest->progress != NULL &&
           strcmp(guest->conditions[condition->index].name, guest->progress) == 0;
}

/* The worst harm that the scenario's own lines have seen. */
static enum run_harm harm_of_lines(const struct run *run, const struct run_report *report)
{
    enum run_harm harm = report->stuck_line != 0 ? RUN_HARM_LIVENESS : RUN_HARM_NONE;

    for (uint32_t i = 0; i < run->verdict_count; i++) {
        const struct run_verdict *verdict = &run->verdicts[i];

        if (verdict->mark != RUN_FAILED || verdict->line->condition.kind == SCN_IF_CHECKS) {
            continue;
        }
        if (verdict->line->kind != SCN_WITHIN && !run_asks_progress(run, verdict) &&
            verdict->line->condition.kind != SCN_IF_MEASURE) {
            return RUN_HARM_SAFETY;
        }
        harm = RUN_HARM_LIVENESS;
    }
    return harm;
}

/* `always expect CHECK` has not held if the check was violated, even if that was excused. */
static void fail_lines_of(struct run *run, const struct sim_finding *violation)
{
    const struct guest *guest = run->scenario->guest;
    uint64_t bit = 0;
    struct text why;

    for (uint32_t i = 0; i < guest->check_count && i < SCN_CHECKS_MAX; i++) {
        bit |= strcmp(guest->checks[i].name, violation->check) == 0 ? 1ull << i : 0;
    }
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        struct run_verdict *verdict = &run->verdicts[i];
        const struct scn_line *line = verdict->line;

        if (verdict->mark == RUN_HELD && (line->kind == SCN_ALWAYS || line->kind == SCN_FINALLY) &&
            line->condition.kind == SCN_IF_CHECKS && !line->condition.negated &&
            (line->condition.checks & bit) != 0) {
            verdict->mark = RUN_FAILED;
            verdict->at_us = violation->at_us;
            text_init(&why, verdict->why, sizeof(verdict->why));
            text_str(&why, violation->why);
        }
    }
}

/* The cause of a run that was not stopped is the first of its worst violations. A mere risk yields
 * to a line that has failed. */
static void choose_cause(struct run *run, struct run_report *report, enum run_harm of_lines)
{
    enum run_harm worst = of_lines == RUN_HARM_NONE ? RUN_HARM_NONE : RUN_HARM_RISK;

    for (uint32_t i = 0; i < run->harms->violation_count; i++) {
        enum run_harm harm = harm_of_check(run->scenario->guest, run->harms->violations[i].check);

        if (harm > worst) {
            worst = harm;
            report->found = true;
            report->finding = run->harms->violations[i];
        }
    }
}

/* If the finding came from guest_fail_at, give it that time and process. */
static void date_finding(const struct run *run, struct sim_finding *finding)
{
    if (run->harms->dated.check != NULL && finding->check == run->harms->dated.check) {
        finding->at_us = run->harms->dated.at_us;
        finding->process = run->harms->dated.process;
    }
}

void run_harm_judge(struct run *run, struct run_report *report)
{
    enum run_harm of_lines = harm_of_lines(run, report);
    enum run_harm of_cause = RUN_HARM_NONE;

    report->found = sim_get_finding(run->sim, &report->finding);
    if (!report->found) {
        choose_cause(run, report, of_lines);
    }
    if (report->found) {
        of_cause = report->finding.assertion
                       ? RUN_HARM_DEFECT
                       : harm_of_check(run->scenario->guest, report->finding.check);
    }
    report->harm = MAX(of_cause, of_lines);
    for (uint32_t i = 0; report->found && i < run->harms->violation_count; i++) {
        fail_lines_of(run, &run->harms->violations[i]);
    }
    report->violations = run->harms->violations;
    report->violation_count = run->harms->violation_count;
    date_finding(run, &report->finding);
}
