#include "sim/runner/review/runner_exits.h"

#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/faults/runner_link.h"
#include "sim/runner/runner_role.h"
#include "sim/world/program.h"

struct run_halts {
    bool warned; /* about an exit that no fault explains */
};
RUN_STRUCT_SIZE(halts);

static bool is_about_exit(const struct scenario *scenario, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;

    return line->kind != SCN_NEVER &&
           ((line->pattern != NULL && line->pattern->at == SIM_AT_HALT) ||
            (condition->words.len > 0 && condition->kind == SCN_IF_STATE &&
             condition->index == (condition->negated ? SCN_STATE_UP : SCN_STATE_DOWN)) ||
            (condition->words.len > 0 && condition->kind == SCN_IF_GUEST &&
             strcmp(scenario->guest->conditions[condition->index].name, "halted") == 0));
}

static bool waits_for_exit(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (is_about_exit(scenario, &scenario->lines[i])) {
            return true;
        }
    }
    return false;
}

bool run_expects_exit(struct run *run, uint32_t process)
{
    const struct run_where where = {.self = process, .peer = SIM_NONE};

    for (uint32_t i = 0; i < run->scenario->line_count; i++) {
        const struct scn_line *line = &run->scenario->lines[i];
        const struct scn_roles *roles =
            line->pattern != NULL ? &line->pattern->who : &line->condition.roles;

        if (is_about_exit(run->scenario, line) &&
            (roles->count == 0 ? process < run->server_count
                               : run_in(run, roles, &where, process))) {
            return true;
        }
    }
    return false;
}

/* A server may give up for good because of its memory, of what a faulty disk has left behind, or
 * of a Byzantine node. */
static bool is_damaged(const struct run *run, uint32_t process)
{
    struct sim_disk disk;

    for (uint32_t fault = 0; fault < scn_verb_count; fault++) {
        enum scn_area area = scn_verbs[fault].area;

        if (run_evidence(run)->faults[fault] > 0 &&
            (area == SCN_AREA_MEMORY || area == SCN_AREA_DISK || area == SCN_AREA_FILES)) {
            return true;
        }
    }
    sim_get_disk(run->sim, process, &disk);
    return disk.lie || disk.eio || disk.full || disk.fail_sync ||
           guest_set_count(&run->guest_run->liars) > 0;
}

static bool has_excuse(const struct run *run, uint32_t process)
{
    return is_damaged(run, process) ||
           (evidence_faults(run_evidence(run)) > 0 &&
            (run_disturbed_us(run) > run->processes[process].started_us ||
             !run_link_is_well(run, &(struct guest_set){0}) ||
             guest_has_lasting_hold(run->guest_run)));
}

void run_note_death(struct run *run, uint32_t process, struct span how)
{
    run->processes[process].death =
        how.len == 0 ? span_text("no message") : bump_copy(&run->bump, how);
}

void run_count_exit(struct run *run, uint32_t process, const struct effect *halt)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    run_count(run, EVIDENCE_EXITS);
    if (halt == NULL || run->halts->warned || sim_is_program(run->sim, process) ||
        waits_for_exit(run->scenario) || is_damaged(run, process)) {
        return;
    }
    if (halt->code == 0 || has_excuse(run, process)) {
        if (run->scenario->guest->service != NULL) {
            run_note_death(run, process, halt->bytes);
        }
        return;
    }
    run->halts->warned = true;
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why,
                "%s exited with an error that no fault explains (if that is intended, expect `%s "
                "is down`): ",
                run_process_name(run, process), run_process_name(run, process));
    text_quoted(&why, halt->bytes);
    guest_warn(run->guest_run, RUN_EXITED, span_make(why.at, why.len));
}

void run_warn_died(struct run *run)
{
    char buffer[RUN_NOOP_WHY_MAX];
    struct text why;

    for (uint32_t p = 0; p < run->process_count; p++) {
        const char *name = run_process_name(run, p);

        if (run->processes[p].death.len == 0 || !run->processes[p].down ||
            !run->processes[p].exited ||
            (guest_has_watchdog(run->guest_run) && sim_is_program(run->sim, p))) {
            continue;
        }
        text_init(&why, buffer, sizeof(buffer));
        if (run->processes[p].client) {
            text_format(&why,
                        "%s gave up; if a supervisor restarts it, add supervisor=1s to its "
                        "`client` line; it ended with ",
                        name);
        } else {
            text_format(&why,
                        "%s has exited, and stayed down; start it again, or expect `%s is down`; "
                        "it ended with ",
                        name, name);
        }
        text_span(&why, run->processes[p].death);
        guest_warn(run->guest_run, RUN_EXITED, span_make(buffer, why.len));
    }
}
