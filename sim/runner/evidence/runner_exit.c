/* runner_exit.c - judges the exit of an unmodified program, and acts as its supervisor. */
#include "sim/runner/runner_in.h"

#include "sim/programs/programs.h"
#include "sim/runner/builtin.h"

#define RECOVERY_US 10000000u

/* The delay of supervisor=; -1 if the process has none. */
static int64_t supervisor_us(const struct run *run, uint32_t process)
{
    const struct scenario *scenario = run->scenario;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_CLIENT &&
            run->client_process[scenario->names[line->name].index] == process) {
            const struct scn_arg *arg =
                &line->args[scenario->guest->client_option_count + SCN_CLIENT_SUPERVISOR];

            return arg->given ? arg->number : -1;
        }
    }
    return -1;
}

static void supervisor_restart(struct sim *sim, void *context, uint64_t process)
{
    struct run *run = context;

    if (!run->over && !sim_is_up(sim, (uint32_t)process) && !run->stopped[process]) {
        run_tell_fault(run, (uint32_t)process, RUN_CODE_FAULT, "kind=start",
                       span_text("start by its supervisor"));
        sim_start(sim, (uint32_t)process);
    }
}

void run_note_death(struct run *run, uint32_t process, const struct effect *halt)
{
    if (run->output.died == NULL) {
        run->output.died = run_get(run, run->process_count * sizeof(*run->output.died));
    }
    if (run->output.died != NULL) {
        run->output.died[process] =
            halt->bytes.len == 0 ? span_text("no message") : bump_copy(&run->bump, halt->bytes);
    }
}

static void turn_exit_check_off(struct run *run)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; i < guest->check_count; i++) {
        if (strcmp(guest->checks[i].name, OUTPUT_EXIT_CHECK) == 0) {
            guest_check_is_off(&run->face, i, "a program failed while the file waited for an exit");
        }
    }
}

/* The servers may need some time to serve again after the last fault. */
static bool all_servers_run(const struct run *run)
{
    for (uint32_t p = 0; p < run->server_count; p++) {
        if (run->down[p] || run->paused[p]) {
            return false;
        }
    }
    return sim_now(run->sim) > run->disturbed_us + RECOVERY_US;
}

void run_output_exit(struct run *run, uint32_t process, const struct effect *halt)
{
    static const uint8_t of_bugs[] = {4, 6, 7, 8, 11}; /* ILL, ABRT, BUS, FPE and SEGV */
    bool bug = halt->code > PROGRAM_SIGNALLED &&
               memchr(of_bugs, (int)(halt->code - PROGRAM_SIGNALLED), sizeof(of_bugs)) != NULL;
    bool asked = guest_set_has(&run->output.signalled, process);
    bool expected = run_expects_exit(run, process);
    int64_t delay_us = supervisor_us(run, process);
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    run->output.signalled.bits[process / 64] &= ~(1ull << process % 64);
    if (expected || asked) {
        run_program_works(run, process);
    }
    if (halt->code == 0 || (asked && !bug)) {
        return;
    }
    if (run_waits_for_exit(run->scenario) || (!bug && evidence_faults(&run->evidence) > 0)) {
        if (delay_us >= 0) {
            sim_schedule(run->sim, sim_now(run->sim) + (uint64_t)delay_us, supervisor_restart, run,
                         process);
        }
        if (bug || evidence_faults(&run->evidence) == 0) {
            turn_exit_check_off(run);
        }
        if (bug) {
            text_init(&why, room, sizeof(room));
            text_format(&why, "%s has crashed with ", run_process_name(run, process));
            text_span(&why, halt->bytes);
            guest_warn(&run->face, "exited", span_make(room, why.len));
        } else if (!expected && delay_us < 0) {
            /* A fault explains the error, but an application must also get over it. */
            if (run->process_client[process] && run->scenario->guest->service == NULL) {
                run_note_death(run, process, halt);
            }
        } else if (!expected && !run_has_excuse(run, process) && all_servers_run(run)) {
            guest_warn(
                &run->face, "exited",
                span_text("a supervised program keeps failing although all faults have ended"));
        }
        return;
    }
    text_init(&why, room, sizeof(room));
    text_format(&why, "%s has ended with ", run_process_name(run, process));
    text_span(&why, halt->bytes);
    if (!sim_get_finding(run->sim, &(struct sim_finding){0})) {
        run->output.exited = process;
    }
    guest_fail(&run->face, OUTPUT_EXIT_CHECK, span_make(room, why.len));
}

/* A random world starts every process after its faults, which is no sign of a supervisor. */
void run_output_warn_died(struct run *run)
{
    const struct scn_line *fuzz = run->scenario->fuzz;
    bool random = fuzz != NULL && fuzz->args[SCN_FUZZ_TRIGGERS].number != 0;
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    for (uint32_t p = 0; run->output.died != NULL && p < run->process_count; p++) {
        const char *name = run_process_name(run, p);
        bool stays_down = run->down[p] && guest_set_has(&run->exited, p);

        if (run->output.died[p].len == 0 || !(stays_down || (random && run->process_client[p]))) {
            continue;
        }
        text_init(&why, room, sizeof(room));
        if (run->process_client[p]) {
            text_format(&why,
                        "%s gave up with an error; if a supervisor restarts it, add supervisor=1s "
                        "to its `client` line; it ended with ",
                        name);
        } else {
            text_format(&why,
                        "%s has exited, and stayed down; start it again, or expect `%s is down`; "
                        "it ended with ",
                        name, name);
        }
        text_span(&why, run->output.died[p]);
        guest_warn(&run->face, "exited", span_make(room, why.len));
    }
}
