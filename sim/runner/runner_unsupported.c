/* runner_unsupported.c - reports what unmodified programs have used and the simulator lacks.
 *
 * Such a call fails, and most programs then fall back. If a program exits or hangs instead, and
 * does so without faults too, the run says nothing about it, and has no verdict. */
#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"
#include "sim/world/misuse.h"
#include "sim/world/program.h"

static bool is_listed_earlier(const struct run *run, uint32_t process, const char *what)
{
    for (uint32_t p = 0; p < process; p++) {
        const struct sim_program *program = sim_get_program(run->sim, p);

        for (uint32_t i = 0; program != NULL && i < program->unsupported_count; i++) {
            if (strcmp(program->unsupported[i].what, what) == 0) {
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
                run_process_name(run, process), use->what, use->note);
}

/* A harmless probe is only shown among the details, unless the program has exited. */
static void list_uses(struct run *run, uint32_t process, const struct sim_program *program,
                      bool exited)
{
    for (uint32_t i = 0; i < program->unsupported_count; i++) {
        const struct sim_unsupported *use = &program->unsupported[i];
        char room[RUN_NOOP_WHY_MAX];
        struct text text;

        text_init(&text, room, sizeof(room));
        if (!use->harmless && !is_listed_earlier(run, process, use->what)) {
            put_use(run, process, use, &text);
            guest_warn(&run->face, "unsupported", span_make(room, text.len));
        } else if (use->harmless && run->face.telling) {
            text_format(&text, "has probed in vain for %s; %s", use->what, use->note);
            guest_say(&run->face, exited ? GUEST_SAY_CLIENT : GUEST_SAY_DETAIL, process,
                      span_make(room, text.len));
        }
    }
}

static bool has_exited(const struct run_report *report)
{
    return report->found && report->finding.check != NULL &&
           strcmp(report->finding.check, OUTPUT_EXIT_CHECK) == 0;
}

static bool has_hung(const struct run_report *report)
{
    return !report->found && report->harm == RUN_HARM_LIVENESS;
}

/* An exit with an error after a fault is no violation by itself. */
static bool has_given_up(const struct run *run, const struct run_report *report, uint32_t process)
{
    return run->exits.died != NULL && run->exits.died[process].len > 0 &&
           evidence_faults(&run->evidence) > 0 && !report->found &&
           report->harm <= RUN_HARM_LIVENESS;
}

void run_unsupported_report(struct run *run, const struct run_report *report)
{
    for (uint32_t p = 0; p < run->process_count; p++) {
        const struct sim_program *program = sim_get_program(run->sim, p);
        const bool exited = has_exited(report) && report->finding.process == p;

        if (program == NULL) {
            continue;
        }
        list_uses(run, p, program, exited);
        if (run->output.suspect == NULL && !report->inverted && !report->interrupted &&
            (exited || has_hung(report) || has_given_up(run, report, p))) {
            run->output.suspect = program->unsupported_last;
            run->output.suspect_process = p;
        }
    }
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

static bool fails_without_faults(const struct run *run, const struct run_options *options)
{
    struct run *calm = run_make(run->scenario);
    struct run_report report;
    bool fails = false;

    if (calm != NULL && run_begin(calm,
                                  &(struct run_options){.seed = options->seed,
                                                        .stop_at_failure = true,
                                                        .limit_us = options->limit_us,
                                                        .without_faults = true},
                                  &report)) {
        run_finish(calm, &report);
        fails = calm->output.suspect != NULL && evidence_faults(&calm->evidence) == 0 &&
                (has_exited(&report) || !has_got_on(calm));
        run_close(calm);
    }
    run_drop(calm);
    return fails;
}

void run_unsupported_blame(struct run *run, const struct run_options *options,
                           struct run_report *report)
{
    const struct sim_unsupported *use = run->output.suspect;
    const uint32_t process = run->output.suspect_process;
    const struct sim_finding exit = report->finding;
    const bool exited = has_exited(report);
    const bool gave_up = use != NULL && has_given_up(run, report, process);
    struct text why;

    if (use == NULL ||
        (evidence_faults(&run->evidence) > 0 && !fails_without_faults(run, options))) {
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
        text_span(&why, run->exits.died[process]);
    } else {
        text_str(&why, exited ? exit.why : "the run has made no progress");
    }
}
