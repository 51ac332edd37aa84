#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"

/* runner_late.c - findings about another moment, and checks that end undecided. */

void guest_fail_at(struct guest_run *run, const char *check, uint32_t process, uint64_t at_us,
                   struct span why)
{
    run_of(run)->dated = (struct sim_finding){.check = check, .at_us = at_us, .process = process};
    guest_fail(run, check, why);
}

void run_date_finding(const struct run *run, struct sim_finding *finding)
{
    if (run->dated.check != NULL && finding->check == run->dated.check) {
        finding->at_us = run->dated.at_us;
        finding->process = run->dated.process;
    }
}

void guest_check_is_undecided(struct guest_run *run, uint32_t check, struct span why)
{
    struct run *whole = run_of(run);
    struct text text;

    whole->undecided = (struct sim_finding){
        .check = run->guest->checks[check].name, .at_us = sim_now(run->sim), .process = SIM_NONE};
    text_init(&text, whole->undecided.why, sizeof(whole->undecided.why));
    text_span(&text, why);
    whole->undecided_checks |= check < SCN_CHECKS_MAX ? UINT64_C(1) << check : 0;
}

bool run_leave_undecided(const struct run *run, struct run_verdict *verdict)
{
    const struct scn_line *line = verdict->line;
    struct text why;

    if (line->lost || line->condition.kind != SCN_IF_CHECKS ||
        (line->condition.checks & run->undecided_checks) == 0) {
        return false;
    }
    verdict->mark = RUN_OPEN;
    text_init(&why, verdict->why, sizeof(verdict->why));
    text_format(&why, "%s is undecided", run->undecided.check);
    return true;
}

struct guest_op *guest_op_begin_verb(struct guest_run *run, uint32_t process, uint32_t verb,
                                     struct span words)
{
    struct run *whole = run_of(run);
    struct guest_op *op =
        run_op_begin(whole, process, verb, (struct span){0}, bump_copy(&whole->bump, words));

    if (op != NULL) {
        op->routine = true;
    }
    return op;
}
