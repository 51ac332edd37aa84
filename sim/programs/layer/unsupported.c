/* unsupported.c - reports what unmodified programs have used and the simulator lacks.
 *
 * Such a call fails, and most programs then fall back. If a program exits or hangs because of it,
 * and does so without faults too, the run says nothing about the program, and has no verdict.
 * The same holds for a test command that fails. */
#include "sim/programs/layer/exits.h"

#include "sim/programs/layer/task.h"
#include "sim/programs/symptoms.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/world/misuse.h"

static const struct sim_refusals *refusals_of(const struct run *run, uint32_t process)
{
    static struct sim_refusals none; /* not const, which would store it in the program file */
    const struct sim_program *program = sim_get_program(run->sim, process);

    return program == NULL || program->refusals == NULL ? &none : program->refusals;
}

/* ---- warnings ---- */

static bool is_listed_earlier(const struct run *run, uint32_t process, const char *what)
{
    for (uint32_t p = 0; p < process; p++) {
        for (uint32_t i = 0; i < refusals_of(run, p)->count; i++) {
            if (strcmp(refusals_of(run, p)->all[i].what, what) == 0) {
                return true;
            }
        }
    }
    return false;
}

static void put_use(const struct run *run, uint32_t process, const struct sim_unsupported *use,
                    struct text *text)
{
    text_format(text, "%s uses %s, which the simulator does not support; %s",
                run_process_name(run, process), use->what, use->advice);
}

/* A harmless probe is only shown among the details. */
static void list_uses(struct run *run, uint32_t process)
{
    for (uint32_t i = 0; i < refusals_of(run, process)->count; i++) {
        const struct sim_unsupported *use = &refusals_of(run, process)->all[i];
        const char *name = programs_feature_name(use->what);
        const char *quote = strchr(name, ' ') == NULL ? "" : "'";
        char buffer[RUN_NOOP_WHY_MAX];
        struct text text;

        text_init(&text, buffer, sizeof(buffer));
        if (!use->harmless && !is_listed_earlier(run, process, use->what)) {
            put_use(run, process, use, &text);
            text_format(&text, ", or add --accept-unsupported %s%s%s", quote, name, quote);
            guest_warn(run->guest_run, "unsupported", span_make(buffer, text.len));
        } else if (use->harmless && run->guest_run->telling) {
            text_format(&text, "has probed in vain for %s; %s", use->what, use->harmless);
            guest_say(run->guest_run, GUEST_SAY_DETAIL, process, span_make(buffer, text.len));
        }
    }
}

/* ---- the cause of an exit or a hang ---- */

static bool has_violated(const struct run_report *report, const char *check)
{
    return report->found && report->finding.check != NULL &&
           strcmp(report->finding.check, check) == 0;
}

static bool has_exited(const struct run_report *report)
{
    return has_violated(report, OUTPUT_EXIT_CHECK);
}

static bool has_failed_command(const struct run *run, const struct run_report *report)
{
    return has_violated(report, OUTPUT_COMMAND_CHECK) && exits_of(run)->failed_task != NULL;
}

static bool has_hung(const struct run_report *report)
{
    return !report->found && report->harm == RUN_HARM_LIVENESS;
}

/* A service that has never answered. */
static bool is_unresponsive(const struct run *run, const struct run_report *report)
{
    return (has_violated(report, "responsive") || has_hung(report)) &&
           run->scenario->guest->service != NULL &&
           evidence_all(run_evidence(run), EVIDENCE_ACKNOWLEDGED) == 0;
}

/* An exit with an error after a fault is no violation by itself. */
static bool has_given_up(const struct run *run, const struct run_report *report, uint32_t process)
{
    return run->processes[process].death.len > 0 && evidence_faults(run_evidence(run)) > 0 &&
           !report->found && report->harm <= RUN_HARM_LIVENESS;
}

/* Without an error that names it, only a feature that every real machine has can be the cause. A
 * program that has printed another reason for its exit afterwards has an ordinary bug. */
static const struct sim_unsupported *find_unnamed(const struct run *run, uint32_t process,
                                                  bool ended)
{
    const struct sim_refusals *refusals = refusals_of(run, process);

    for (uint32_t i = refusals->recent_count; i-- > 0;) {
        const struct sim_unsupported *use = &refusals->recent[i];

        if (!use->harmless && (!ended || use->lines_before == refusals->lines)) {
            return use;
        }
    }
    return NULL;
}

static void find_suspect(struct run *run, const struct run_report *report, bool named)
{
    for (uint32_t p = 0; p < run->process_count && output_of(run)->suspect == NULL; p++) {
        const bool ended =
            (has_exited(report) && report->finding.process == p) || has_given_up(run, report, p);

        if (refusals_of(run, p)->recent_count == 0 ||
            (!ended && !has_hung(report) && !is_unresponsive(run, report))) {
            continue;
        }
        output_of(run)->suspect_process = p;
        output_of(run)->suspect =
            named ? output_find_named(
                        run, ended ? exits_of(run)->lives[p].error_line : output_last_error(run, p),
                        refusals_of(run, p))
                  : find_unnamed(run, p, ended);
    }
}

/* The model knows only the host of a call, so the time tells whether the command has made it. A
 * probe counts only if the error names it. */
static void find_suspect_of_command(struct run *run)
{
    const struct task *task = exits_of(run)->failed_task;
    const struct sim_refusals *refusals = refusals_of(run, task->host);
    const struct sim_unsupported *use = output_find_named(run, task->error_line, refusals);

    if (use == NULL || use->at_us < task->started_us) {
        use = find_unnamed(run, task->host, true);
    }
    if (use != NULL && use->at_us >= task->started_us) {
        output_of(run)->suspect = use;
        output_of(run)->suspect_process = task->host;
    }
}

void run_unsupported_report(struct run *run, const struct run_report *report)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        list_uses(run, p);
    }
    if (report->inverted || report->interrupted) {
        return;
    }
    if (has_failed_command(run, report)) {
        find_suspect_of_command(run);
    } else {
        find_suspect(run, report, true);
        find_suspect(run, report, false);
    }
}

bool run_tell_refusals(const struct run *run, const struct run_report *report,
                       const struct guest_set *who, struct run_story *story)
{
    const struct sim_refusals *refusals;
    uint32_t process = 0;
    bool doubtful = is_unresponsive(run, report);

    if (!doubtful && (story->fault_count > 0 || (!has_exited(report) && !has_hung(report)))) {
        return false;
    }
    while (process + 1 < run->process_count && (refusals_of(run, process)->recent_count == 0 ||
                                                (!doubtful && !guest_set_has(who, process)))) {
        process++;
    }
    refusals = refusals_of(run, process);
    for (uint32_t i = 0; i < refusals->recent_count; i++) {
        const struct sim_unsupported *use = &refusals->recent[i];
        struct run_story_line *line = &story->refusals[story->refusal_count];
        struct text text;

        doubtful = doubtful || !use->harmless;
        if (i + RUN_STORY_REFUSALS < refusals->recent_count) {
            continue;
        }
        story->refusal_count++;
        line->at_us = use->at_us;
        text_init(&text, line->process, sizeof(line->process));
        text_str(&text, run_process_name(run, process));
        text_init(&text, line->text, sizeof(line->text));
        text_format(&text, "%s (%s)", use->what, symptom_error_name(use->error));
    }
    return doubtful && story->refusal_count > 0;
}

/* A written scenario may await something that only its faults cause, such as a takeover. An event
 * that has occurred in it shows that the programs do work. The lines of a random world hold with
 * any faults. */
static bool has_got_on(const struct run *run)
{
    for (uint32_t i = 0; run->scenario->fuzz == NULL && i < run->scenario->line_count; i++) {
        if (run_has_fired(run, i)) {
            return true;
        }
    }
    return false;
}

static bool fails_without_faults(const struct run *run)
{
    struct run *calm = run_make(run->scenario);
    struct run_report report;
    bool fails = false;

    if (calm != NULL && run_begin(calm,
                                  &(struct run_options){.seed = run->options.seed,
                                                        .stop_at_failure = true,
                                                        .limit_us = run->options.limit_us,
                                                        .without_faults = true},
                                  &report)) {
        run_finish(calm, &report);
        fails = output_of(calm)->suspect != NULL && evidence_faults(run_evidence(calm)) == 0 &&
                (has_exited(&report) || has_failed_command(calm, &report) || !has_got_on(calm));
        run_close(calm);
    }
    run_drop(calm);
    return fails;
}

void run_unsupported_blame(struct run *run, struct run_report *report)
{
    const struct sim_unsupported *use = output_of(run)->suspect;
    const uint32_t process = output_of(run)->suspect_process;
    const struct sim_finding exit = report->finding;
    const bool is_command = use != NULL && has_failed_command(run, report);
    const bool exited = has_exited(report) || is_command;
    const bool gave_up = use != NULL && has_given_up(run, report, process);
    struct text why;

    if (use == NULL) {
        return;
    }
    /* A world without faults may never start that command. */
    if (evidence_faults(run_evidence(run)) > 0 && (!is_command || use->harmless) &&
        !fails_without_faults(run)) {
        return;
    }
    report->result = RUN_INVALID;
    report->story = NULL;
    report->found = true;
    report->finding = (struct sim_finding){.check = MISUSE_PROGRAM,
                                           .at_us = exited ? exit.at_us : report->sim_us,
                                           .process = process,
                                           .assertion = true};
    text_init(&why, report->finding.why, sizeof(report->finding.why));
    put_use(run, process, use, &why);
    text_str(&why, ". After that, ");
    if (gave_up) {
        text_str(&why, "it has ended with ");
        text_span(&why, run->processes[process].death);
    } else {
        text_str(&why, exited ? exit.why : "the run has made no progress");
    }
}
