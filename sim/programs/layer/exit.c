/* exit.c - the one rule for the end of an unmodified program, or of one of its processes.
 * docs/understand/findings.md has the same table. */
#include "sim/programs/layer/exits.h"

#include "sim/programs/hosts.h"
#include "sim/programs/layer/action.h"
#include "sim/programs/layer/jobs.h"
#include "sim/programs/layer/order.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_checks.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_hit.h"
#include "sim/runner/review/runner_exits.h"

struct end {
    uint32_t process;
    uint64_t code; /* as in FX_HALT; 0 for the report of a sanitizer */
    enum program_crash crash;
    bool whole;     /* the program has ended, and not only one of its processes */
    bool announced; /* see run_take_announcement */
    char how[60];   /* "exit code 1" */
    struct output_error error;
};

/* ---- words ---- */

/* "exit code 1, after the line: ..." */
static void put_how(const struct end *end, struct text *text)
{
    text_str(text, end->how);
    if (end->error.words[0] != 0) {
        text_str(text, RUN_STORY_QUOTE);
        run_put_printable(span_text(end->error.words), text);
    }
}

static void fail(struct run *run, const struct end *end, const char *verb, const char *advice)
{
    char buffer[sizeof(((struct sim_finding *)NULL)->why)];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s%s %s with ", end->whole ? "" : "a process of ",
                run_process_name(run, end->process), verb);
    put_how(end, &why);
    if (!sim_get_finding(run->sim, &(struct sim_finding){0})) {
        output_of(run)->cited = end->error.cited;
        exits_of(run)->advice = advice;
        exits_of(run)->crashed = end->crash != CRASH_NONE;
        exits_of(run)->frame = end->crash == CRASH_NONE
                                   ? (struct span){0}
                                   : exits_of(run)->lives[end->process].now.frame;
    }
    guest_fail_by(run->guest_run, OUTPUT_EXIT_CHECK, end->process,
                  end->error.words[0] != 0 ? end->error.words : end->how, span_text(buffer));
}

static void warn(struct run *run, const struct end *end, const char *what)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s %s ", run_process_name(run, end->process), what);
    put_how(end, &why);
    guest_warn(run->guest_run, RUN_EXITED, span_text(buffer));
}

static void note_death(struct run *run, const struct end *end)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text how;

    text_init(&how, buffer, sizeof(buffer));
    put_how(end, &how);
    run_note_death(run, end->process, span_text(buffer));
}

/* ---- the rows ---- */

static bool is_application(const struct run *run, uint32_t process)
{
    return run->processes[process].client && run->scenario->guest->service == NULL;
}

static bool was_told_to_stop(const struct run *run, const struct end *end)
{
    return guest_set_has(&output_of(run)->signalled, end->process) && end->crash == CRASH_NONE;
}

static bool is_intended(struct run *run, const struct end *end)
{
    return was_told_to_stop(run, end) || run_expects_exit(run, end->process) ||
           guest_hides(run->guest_run, end->process) ||
           (end->whole && end->code == 0 && is_application(run, end->process));
}

static void accept_end(struct run *run, const struct end *end)
{
    if (guest_hides(run->guest_run, end->process)) {
        return;
    }
    if (was_told_to_stop(run, end) || run_expects_exit(run, end->process)) {
        run_program_works(run, end->process);
    }
    if (was_told_to_stop(run, end) || (end->whole && end->code == 0)) {
        return;
    }
    if (end->whole && (end->crash != CRASH_NONE || evidence_faults(run_evidence(run)) == 0)) {
        guest_check_is_off(run->guest_run, run_find_check(run, OUTPUT_EXIT_CHECK),
                           "a program failed while the file waited for its exit");
    }
    if (end->crash != CRASH_NONE) {
        warn(run, end, end->whole ? "has crashed with" : "has a process that has failed with");
    }
    if (end->whole && run_supervisor_us(run, end->process) >= 0) {
        (void)run_restart(run, end->process, false);
    }
}

static bool has_finished(struct run *run, const struct end *end)
{
    if (!end->whole || was_told_to_stop(run, end)) {
        return false;
    }
    if (end->code == 0) {
        return order_is_done(run, end->process);
    }
    return order_may_fail(run, end->process) && end->crash == CRASH_NONE &&
           run_supervisor_us(run, end->process) < 0;
}

static void retire(struct run *run, const struct end *end)
{
    order_retire(run, end->process);
}

static bool is_no_member(struct run *run, const struct end *end)
{
    return membership_explains_exit(run, end->process, end->crash);
}

static void leave_to_operator(struct run *run, const struct end *end)
{
    if (end->whole) {
        membership_take_exit(run, end->process);
    }
}

static bool is_supervised(const struct run *run, const struct end *end)
{
    return run_supervisor_us(run, end->process) >= 0;
}

static bool is_declined(const struct run *run, const struct end *end)
{
    return exits_of(run)->lives[end->process].now.declined;
}

/* Only a supervisor repeats a first start, and it takes exit code 0 for work that is done. Once
 * there are faults, a client may need more time than any server. */
static bool is_failed_start(struct run *run, const struct end *end)
{
    const bool client = run->processes[end->process].client;

    if (!end->whole || run_has_served(run, end->process) || is_declined(run, end)) {
        return false;
    }
    if (is_supervised(run, end) || end->announced) {
        return end->code != 0 && (!client || evidence_faults(run_evidence(run)) == 0);
    }
    return !client && sim_incarnation(run->sim, end->process) > 1;
}

static void report_failed_starts(struct run *run, const struct end *end, bool early)
{
    char buffer[140];
    struct text verb;

    text_init(&verb, buffer, sizeof(buffer));
    text_format(&verb, "%s within the recovery time; it first failed at ",
                early ? "has not come up" : "is not back");
    run_put_seconds(exits_of(run)->lives[end->process].failure.at_us, &verb);
    text_str(&verb, ", and its last start has ended");
    fail(run, end, buffer, "");
}

static void try_again(struct run *run, const struct end *end)
{
    const bool early = evidence_faults(run_evidence(run)) == 0;

    exits_of(run)->lives[end->process].failed_early |= early;
    run_note_failed_start(run, end->process, end->code, &end->error);
    if (!run_restart(run, end->process, true)) {
        report_failed_starts(run, end, early);
    } else if (!is_supervised(run, end) && !end->announced) {
        note_death(run, end);
    }
}

static bool is_announced(struct run *run, const struct end *end)
{
    (void)run;
    return end->announced;
}

static void start_again(struct run *run, const struct end *end)
{
    if (is_failed_start(run, end)) {
        try_again(run, end);
    } else if (end->whole) {
        (void)run_restart(run, end->process, false);
    }
}

static bool fails_before_faults(struct run *run, const struct end *end)
{
    return end->code != 0 && end->crash == CRASH_NONE && evidence_faults(run_evidence(run)) == 0 &&
           !end->announced && !(is_supervised(run, end) && is_failed_start(run, end));
}

static void report_error(struct run *run, const struct end *end)
{
    fail(run, end, "has ended",
         "it ended before any fault, so check its command; if it is meant to, expect that it is "
         "down");
}

static bool follows_disk_fault(struct run *run, const struct end *end)
{
    return end->crash != CRASH_MEMORY && run_disk_explains(run, end->process);
}

/* Unlike a disk error, corruption does not end. So a program may refuse its files for good. */
static void excuse(struct run *run, const struct end *end)
{
    struct run_life *life = &exits_of(run)->lives[end->process];

    if (end->whole) {
        life->abandoned = !run_restart(run, end->process, life->now.corrupt);
    }
}

static bool has_crashed(struct run *run, const struct end *end)
{
    (void)run;
    return end->crash != CRASH_NONE;
}

static void report_crash(struct run *run, const struct end *end)
{
    fail(run, end, end->code == 0 ? "has failed" : "has crashed",
         end->crash == CRASH_MEMORY ? ""
                                    : "if the program ends like this on purpose, name a line that "
                                      "it prints before with intended-exit= in the `cluster` line");
}

static bool is_done(struct run *run, const struct end *end)
{
    return end->code == 0 && is_supervised(run, end);
}

/* Such servers may never all run at once, so `recovered` accepts one that has listened. */
static void rest(struct run *run, const struct end *end)
{
    struct run_life *life = &exits_of(run)->lives[end->process];

    life->rests = life->now.awaited.count >= life->ports.count;
    (void)run_restart(run, end->process, false);
}

static bool is_any_other(struct run *run, const struct end *end)
{
    (void)run;
    (void)end;
    return true;
}

static const char *advise_on_exit(const struct run *run, const struct end *end)
{
    if (end->code == 0 && !run->processes[end->process].client &&
        host_root(guest_hosts(run->guest_run)->at[end->process]) != NULL) {
        return "if it is a one-time job, add NAME.once = yes to the programs file; if something "
               "restarts it, add NAME.restart = always";
    }
    if (is_declined(run, end)) {
        return "its entry `restart` does not start it again after this exit";
    }
    return "no disk fault explains this exit; if it is by design, add supervisor=1s to the "
           "`cluster` line, or for a client to its `client` line";
}

/* Without the watchdog, a later line may start the program again, and so expect this exit. */
static void question(struct run *run, const struct end *end)
{
    const uint32_t process = end->process;

    if (is_supervised(run, end)) {
        if (run->processes[process].started_us > run_disturbed_us(run) &&
            run_faultless_us(run) > exits_of(run)->recovery_us) {
            warn(run, end, "keeps failing although all faults have ended, now with");
            exits_of(run)->lives[process].probation_us = 0;
        } else {
            run_begin_probation(run, process);
        }
        (void)run_restart(run, process, false);
        return;
    }
    note_death(run, end);
    if (run_watchdog(run) == SCN_WATCHDOG_STRICT) {
        fail(run, end, "has ended", advise_on_exit(run, end));
    } else if (run_watchdog(run) == SCN_WATCHDOG_ON) {
        warn(run, end,
             is_declined(run, end)
                 ? "has exited, and its entry `restart` does not start it again; it ended with"
                 : "has exited, and has no supervisor=; it ended with");
        if (!is_application(run, process)) {
            (void)run_restart(run, process, false);
        }
    }
}

/* The first row that fits decides. */
static const struct {
    bool (*fits)(struct run *run, const struct end *end);
    void (*result)(struct run *run, const struct end *end);
} rule[] = {
    {.fits = has_finished, .result = retire},
    {.fits = is_intended, .result = accept_end},
    {.fits = is_no_member, .result = leave_to_operator},
    {.fits = fails_before_faults, .result = report_error},
    {.fits = follows_disk_fault, .result = excuse},
    {.fits = is_announced, .result = start_again},
    {.fits = has_crashed, .result = report_crash},
    {.fits = is_done, .result = rest},
    {.fits = is_failed_start, .result = try_again},
    {.fits = is_any_other, .result = question},
};

/* ---- events ---- */

static void keep_ending(struct run *run, const struct end *end)
{
    struct run_exits *exits = exits_of(run);

    if (run_reserve(run, &exits->endings, &exits->ending_room, exits->ending_count,
                    sizeof(*exits->endings))) {
        exits->endings[exits->ending_count++] =
            (struct program_ending){sim_now(run->sim), end->process,
                                    exits->lives[end->process].error_line, end->code, end->whole};
    }
}

static void judge(struct run *run, struct end *end, struct span symptom)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text text;
    uint32_t row = 0;

    text_init(&text, end->how, sizeof(end->how));
    if (end->whole || end->code != 0) {
        programs_put_end(end->code, &text);
    } else {
        text_str(&text, "the report of a sanitizer");
    }
    if (end->crash != CRASH_NONE && end->code < PROGRAM_SIGNALLED && symptom.len == 0) {
        text_str(&text, end->crash == CRASH_MEMORY ? " in the handler of an invalid access"
                                                   : " in the handler of an abort");
    }
    end->announced = end->crash != CRASH_MEMORY && run_take_announcement(run, end->process);
    if (end->code != 0 || !end->whole) {
        output_find_error(run, (struct output_source){end->process, 0}, symptom,
                          end->crash != CRASH_NONE, &end->error);
    }
    exits_of(run)->lives[end->process].error_line =
        end->crash == CRASH_MEMORY ? 0 : end->error.cited.lines[end->error.cited.lines[0] == 0];
    keep_ending(run, end);
    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, end->whole ? "halts: " : "one of its processes fails: ");
    put_how(end, &text);
    run_tell_fault(run, end->process, end->whole ? RUN_CODE_HALT : RUN_CODE_OUTPUT, NULL,
                   span_text(buffer));
    while (!rule[row].fits(run, end)) {
        row++;
    }
    rule[row].result(run, end);
}

void guest_crashes_in(struct guest_run *run, uint32_t process, const char *frame)
{
    exits_of(run_of(run))->lives[process].now.frame =
        bump_copy(&run_of(run)->bump, span_text(frame));
}

void run_take_crash(struct run *run, uint32_t process, const struct effect *trace)
{
    struct run_life *life = &exits_of(run)->lives[process];
    struct end end = {.process = process,
                      .code = trace->CRASH_CODE,
                      .crash = (enum program_crash)trace->CRASH_KIND};

    if (trace->CRASH_ENDS_PROGRAM != 0) {
        life->now.crash = end.crash;
        life->now.symptom = bump_copy(&run->bump, trace->bytes);
    } else {
        judge(run, &end, trace->bytes);
    }
}

void run_take_life_event(struct run *run, const struct sim_event *event)
{
    const uint32_t process = event->process;
    struct run_life *life = &exits_of(run)->lives[process];

    if (event->at == SIM_AT_START) {
        life->sound_us = life->now.has_served ? life->now.started_us : life->sound_us;
        memset(&life->now, 0, sizeof(life->now));
        life->now.started_us = event->now_us;
        life->abandoned = false;
        order_take_start(run, process);
        output_of(run)->signalled.bits[process / 64] &= ~(1ull << process % 64);
        if (!guest_has_watchdog(run->guest_run)) {
            run->processes[process].death.len = 0;
        }
    }
    run_excuse_event(run, event);
    if (event->at == SIM_AT_HALT) {
        struct end end = {.process = process,
                          .code = event->effect->code,
                          .crash = life->now.crash,
                          .whole = true};

        life->rests = false;
        run_apply_policy(run, process, end.code);
        judge(run, &end, life->now.symptom);
    }
}
