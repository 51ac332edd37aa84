#include "sim/runner/evidence/runner_checks.h"

#include "base/ensure.h"
#include "base/nearest.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/evidence/runner_warn.h"

struct run_checks {
    const char *off[SCN_CHECKS_MAX]; /* why each check was turned off; NULL: it is on */
    /* Bit i of these stands for guest->checks[i]. */
    uint64_t idle;    /* it is off only because it has no input */
    uint64_t counted; /* it counts its own opportunities */
    uint64_t undecided_checks;
    struct sim_finding undecided; /* the last of those; check NULL: none */
};
RUN_STRUCT_SIZE(checks);

/* ---- names ---- */

uint32_t run_find_check(const struct run *run, const char *name)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        if (strcmp(guest->checks[i].name, name) == 0) {
            return i;
        }
    }
    return SCN_NONE;
}

void run_warn_undeclared(struct run *run, const char *user, const char *table,
                         const struct nearest *near)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "the guest's %s names \"%.*s\", which is not in its `%s`", user,
                (int)near->word.len, (const char *)near->word.at, table);
    if (nearest_found(near)) {
        text_format(&why, "; nearest: \"%.*s\"", (int)near->best.len, (const char *)near->best.at);
    }
    guest_warn(run->guest_run, "undeclared-name", span_make(why.at, why.len));
}

void run_check_name(struct run *run, const char *user, const char *check)
{
    const struct guest *guest = run->scenario->guest;
    struct nearest near;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        if (strcmp(guest->checks[i].name, check) == 0) {
            return;
        }
    }
    /* This check exists only in recordings, so no guest lists it. */
    if (strcmp(check, "replay") == 0 && scn_is_recording(run->scenario->text)) {
        return;
    }
    nearest_init(&near, span_text(check));
    for (uint32_t i = 0; i < guest->check_count; i++) {
        nearest_try(&near, guest->checks[i].name);
    }
    run_warn_undeclared(run, user, "checks", &near);
}

/* ---- checks that are off, or undecided ---- */

void guest_check_is_off(struct guest_run *run, uint32_t check, const char *why)
{
    struct run *whole = run_of(run);

    if (check < SCN_CHECKS_MAX && whole->checks->off[check] == NULL) {
        whole->checks->off[check] = why;
    }
}

void guest_check_is_idle(struct guest_run *run, uint32_t check, const char *why)
{
    struct run *whole = run_of(run);

    if (check < SCN_CHECKS_MAX && whole->checks->off[check] == NULL) {
        whole->checks->off[check] = why;
        whole->checks->idle |= 1ull << check;
    }
}

uint64_t run_checks_off(const struct run *run)
{
    uint64_t checks = 0;

    for (uint32_t i = 0; i < SCN_CHECKS_MAX; i++) {
        checks |= run->checks->off[i] != NULL ? 1ull << i : 0;
    }
    return checks;
}

const char *run_check_idle_why(const struct run *run, uint32_t check)
{
    ENSURE(check < SCN_CHECKS_MAX);
    return (run->checks->idle >> check & 1) != 0 ? run->checks->off[check] : NULL;
}

void run_skip_checks_off(struct run *run, struct run_verdict *verdict)
{
    const struct guest *guest = run->scenario->guest;
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;

    if (verdict->mark != RUN_HELD || verdict->line->condition.kind != SCN_IF_CHECKS) {
        return;
    }
    for (uint32_t i = 0; i < guest->check_count && i < SCN_CHECKS_MAX; i++) {
        if ((verdict->line->condition.checks >> i & 1) != 0 && run->checks->off[i] != NULL) {
            text_init(&text, buffer, sizeof(buffer));
            text_format(&text, "the check %s was off: %s", guest->checks[i].name,
                        run->checks->off[i]);
            verdict->mark = RUN_SKIPPED;
            run_warn(run, verdict->line, "check-off", buffer);
        }
    }
}

void guest_check_is_undecided(struct guest_run *run, uint32_t check, struct span why)
{
    struct run *whole = run_of(run);
    struct text text;

    whole->checks->undecided = (struct sim_finding){
        .check = run->guest->checks[check].name, .at_us = sim_now(run->sim), .process = SIM_NONE};
    text_init(&text, whole->checks->undecided.why, sizeof(whole->checks->undecided.why));
    text_span(&text, why);
    whole->checks->undecided_checks |= check < SCN_CHECKS_MAX ? UINT64_C(1) << check : 0;
}

const struct sim_finding *run_undecided(const struct run *run)
{
    return run->checks->undecided.check == NULL ? NULL : &run->checks->undecided;
}

bool run_leave_undecided(const struct run *run, struct run_verdict *verdict)
{
    const struct scn_line *line = verdict->line;
    struct text why;

    if (line->lost || line->condition.kind != SCN_IF_CHECKS ||
        (line->condition.checks & run->checks->undecided_checks) == 0) {
        return false;
    }
    verdict->mark = RUN_OPEN;
    text_init(&why, verdict->why, sizeof(verdict->why));
    text_format(&why, "%s is undecided", run->checks->undecided.check);
    return true;
}

/* ---- what they have judged ---- */

void guest_check_counts(struct guest_run *run, uint32_t check)
{
    run_of(run)->checks->counted |= check < EVIDENCE_CHECKS ? 1ull << check : 0;
}

void guest_check_meets(struct guest_run *run, uint32_t check, bool judged)
{
    struct run *whole = run_of(run);
    struct evidence *evidence = run_evidence(whole);

    if (check < EVIDENCE_CHECKS && judged && whole->checks->off[check] == NULL &&
        !run_is_sabotaged(whole, run->guest->checks[check].name)) {
        evidence_count_join(&evidence->judged[check], (struct evidence_count){1, 1});
    } else if (check < EVIDENCE_CHECKS) {
        evidence->excused[check]++;
    }
}

/* Servers that have never exchanged a message have shown nothing about their protocol. */
static bool has_talked(const struct run *run)
{
    struct sim_counts counts;

    if (run->sim == NULL || run->server_count < 2 || run->scenario->guest->record_count == 0 ||
        run->has_program || evidence_all(run_evidence(run), EVIDENCE_ACKNOWLEDGED) > 0) {
        return true;
    }
    sim_get_counts(run->sim, &counts);
    return counts.messages > 0;
}

/* A check that counts nothing smaller has one opportunity in each run. */
static struct evidence_count judged_by(const struct run *run, uint32_t check)
{
    const struct guest *guest = run->scenario->guest;
    struct evidence_count input = run_evidence(run)->counts[EVIDENCE_OBSERVED];
    bool judged;

    if ((run->checks->counted >> check & 1) != 0) {
        return run_evidence(run)->judged[check];
    }
    evidence_count_join(&input, run_evidence(run)->counts[EVIDENCE_ACKNOWLEDGED]);
    judged = run->checks->off[check] == NULL && (run->checks->undecided_checks >> check & 1) == 0 &&
             (input.all > 0 || guest->trace_event_count == 0) && has_talked(run) &&
             !run_is_sabotaged(run, guest->checks[check].name);
    return (struct evidence_count){judged, judged && input.late > 0};
}

bool run_check_has_judged(const struct run *run, uint32_t check)
{
    return judged_by(run, check).all > 0;
}

bool run_checks_have_counted(const struct run *run, uint64_t checks)
{
    for (uint32_t i = 0; i < EVIDENCE_CHECKS; i++) {
        if (((checks & run->checks->counted) >> i & 1) != 0 &&
            run_evidence(run)->judged[i].all > 0) {
            return true;
        }
    }
    return false;
}

void run_checks_report(const struct run *run, struct evidence *evidence)
{
    for (uint32_t i = 0; i < run->scenario->guest->check_count && i < EVIDENCE_CHECKS; i++) {
        evidence->judged[i] = judged_by(run, i);
        if ((run->checks->counted >> i & 1) == 0) {
            evidence->excused[i] = evidence->judged[i].all == 0;
        }
        evidence->off[i] = run->checks->off[i] != NULL && (run->checks->idle >> i & 1) == 0;
    }
}
