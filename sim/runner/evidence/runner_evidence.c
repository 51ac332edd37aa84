/* runner_evidence.c - records what happens in a run; see evidence.h. */
#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"

/* ---- sums ---- */

static void count_join(struct evidence_count *sum, struct evidence_count more)
{
    sum->all += more.all;
    sum->late += more.late;
}

void evidence_add_verb(struct evidence *sum, const char *name, uint64_t begun,
                       uint64_t acknowledged)
{
    for (uint32_t i = 0; i < EVIDENCE_VERBS; i++) {
        struct evidence_verb *verb = &sum->verbs[i];
        struct text text;

        if (verb->name[0] == 0) {
            text_init(&text, verb->name, sizeof(verb->name));
            text_str(&text, name);
        }
        if (strcmp(verb->name, name) == 0) {
            verb->begun += begun;
            verb->acknowledged += acknowledged;
            return;
        }
    }
}

void evidence_join(struct evidence *sum, const struct evidence *more)
{
    for (uint32_t i = 0; i < EVIDENCE_VERBS; i++) {
        evidence_add_verb(sum, more->verbs[i].name, more->verbs[i].begun,
                          more->verbs[i].acknowledged);
    }
    for (uint32_t i = 0; i < EVIDENCE_KINDS; i++) {
        count_join(&sum->counts[i], more->counts[i]);
    }
    for (uint32_t i = 0; i < EVIDENCE_FAULTS; i++) {
        sum->faults[i] += more->faults[i];
    }
    for (uint32_t i = 0; i < EVIDENCE_CHECKS; i++) {
        count_join(&sum->judged[i], more->judged[i]);
        sum->excused[i] += more->excused[i];
        sum->off[i] += more->off[i];
    }
    sum->traced |= more->traced;
}

const char *evidence_kind_name(enum evidence_kind kind)
{
    static const char *const names[] = {
#define X(name, text) text,
        EVIDENCE_MAP(X)
#undef X
    };

    return names[kind];
}

const char *evidence_fault_name(uint32_t fault)
{
    if (fault >= EVIDENCE_POWER) {
        return fault == EVIDENCE_POWER ? "power" : "byz";
    }
    return scn_verbs[fault].name;
}

uint64_t evidence_faults(const struct evidence *evidence)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < EVIDENCE_FAULTS; i++) {
        count += evidence->faults[i];
    }
    return count;
}

/* ---- recording ---- */

void run_count(struct run *run, enum evidence_kind kind)
{
    count_join(&run->evidence.counts[kind], (struct evidence_count){1, 1});
}

void run_count_evaluation(struct run *run, const struct scn_line *line)
{
    const struct scenario *scenario = run->scenario;
    size_t index = (size_t)(line - scenario->lines);

    if (index < scenario->line_count && run->verdict_of[index] != SCN_NONE) {
        count_join(&run->verdicts[run->verdict_of[index]].evaluations,
                   (struct evidence_count){1, 1});
        if (line->condition.kind != SCN_IF_CHECKS) {
            run_count(run, EVIDENCE_EVALUATIONS);
        }
    }
}

void guest_check_meets(struct guest_run *run, uint32_t check, bool judged)
{
    struct run *whole = run_of(run);
    struct evidence *evidence = &whole->evidence;

    if (check < EVIDENCE_CHECKS && judged && whole->check_off[check] == NULL &&
        !run_is_sabotaged(whole, run->guest->checks[check].name)) {
        count_join(&evidence->judged[check], (struct evidence_count){1, 1});
    } else if (check < EVIDENCE_CHECKS) {
        evidence->excused[check]++;
    }
}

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

void guest_check_counts(struct guest_run *run, uint32_t check)
{
    run_of(run)->counted_checks |= check < EVIDENCE_CHECKS ? 1ull << check : 0;
}

void guest_count_survival(struct guest_run *run)
{
    run_of(run)->evidence.counts[EVIDENCE_SURVIVED].all = 1;
}

void run_count_change(struct run *run)
{
    for (uint32_t i = 0; i < EVIDENCE_KINDS; i++) {
        run->evidence.counts[i].late = 0;
    }
    for (uint32_t i = 0; i < EVIDENCE_CHECKS; i++) {
        run->evidence.judged[i].late = 0;
    }
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        run->verdicts[i].evaluations.late = 0;
    }
}

void run_count_fault(struct run *run, const char *word)
{
    uint32_t fault = EVIDENCE_BYZANTINE;

    if (strcmp(word, "power") == 0) {
        fault = EVIDENCE_POWER;
    } else if (strcmp(word, "byz") != 0) {
        const struct scn_verb *verb = scn_verb_find(span_text(word));

        fault = verb == NULL ? SCN_END : verb->fault;
    }
    if (run->has_program && evidence_faults(&run->evidence) == 0) {
        run->hooks->first_fault(run);
    }
    run_count_change(run);
    run->evidence.faults[fault] +=
        fault >= EVIDENCE_POWER || scn_breaks((enum scn_fault)fault) ? 1 : 0;
}

void run_count_trace(struct run *run, uint32_t kind)
{
    const struct guest *guest = run->scenario->guest;
    uint32_t i = kind - 1; /* most guests number their kinds from 1 */

    if (i >= guest->trace_event_count || guest->trace_events[i].kind != kind) {
        for (i = 0; i < guest->trace_event_count && guest->trace_events[i].kind != kind; i++) {
        }
    }
    if (i < guest->trace_event_count) {
        run->evidence.traced |= i < 64 ? 1ull << i : 0;
        run_count(run, EVIDENCE_OBSERVED);
    }
}

/* ---- servers that exit ---- */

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

        if (run->evidence.faults[fault] > 0 &&
            (area == SCN_AREA_MEMORY || area == SCN_AREA_DISK || area == SCN_AREA_FILES)) {
            return true;
        }
    }
    sim_get_disk(run->sim, process, &disk);
    return disk.lie || disk.eio || disk.full || disk.fail_sync ||
           guest_set_count(&run->face->liars) > 0;
}

static bool has_excuse(const struct run *run, uint32_t process)
{
    return is_damaged(run, process) || (evidence_faults(&run->evidence) > 0 &&
                                        (run->disturbed_us > run->processes[process].started_us ||
                                         !run_link_is_well(run, &(struct guest_set){0})));
}

void run_note_death(struct run *run, uint32_t process, struct span how)
{
    run->processes[process].death =
        how.len == 0 ? span_text("no message") : bump_copy(&run->bump, how);
}

void run_count_exit(struct run *run, uint32_t process, const struct effect *halt)
{
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    run_count(run, EVIDENCE_EXITS);
    if (halt == NULL || run->exit_warned || sim_is_program(run->sim, process) ||
        waits_for_exit(run->scenario) || is_damaged(run, process)) {
        return;
    }
    if (halt->code == 0 || has_excuse(run, process)) {
        if (run->scenario->guest->service != NULL) {
            run_note_death(run, process, halt->bytes);
        }
        return;
    }
    run->exit_warned = true;
    text_init(&why, room, sizeof(room));
    text_format(&why,
                "%s exited with an error that no fault explains (if that is intended, expect `%s "
                "is down`): ",
                run_process_name(run, process), run_process_name(run, process));
    text_quoted(&why, halt->bytes);
    guest_warn(run->face, RUN_EXITED, span_make(why.at, why.len));
}

void run_warn_died(struct run *run)
{
    char room[RUN_NOOP_WHY_MAX];
    struct text why;

    for (uint32_t p = 0; p < run->process_count; p++) {
        const char *name = run_process_name(run, p);

        if (run->processes[p].death.len == 0 || !run->processes[p].down ||
            !run->processes[p].exited ||
            (guest_has_watchdog(run->face) && sim_is_program(run->sim, p))) {
            continue;
        }
        text_init(&why, room, sizeof(room));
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
        guest_warn(run->face, RUN_EXITED, span_make(room, why.len));
    }
}

/* ---- the end ---- */

/* Checks that see nothing of the honest processes cannot fail. */
bool run_checks_had_input(const struct guest *guest, const struct run_report *report)
{
    return guest->check_count > 0 &&
           (report->claim.misdeeds == 0 || report->claim.honest_traces > 0 ||
            (guest->trace_event_count == 0 && !guest->running_conditions) ||
            (guest->service != NULL && evidence_all(&report->evidence, EVIDENCE_ACKNOWLEDGED) > 0));
}

/* Servers that have never exchanged a message have shown nothing about their protocol. */
static bool has_talked(const struct run *run)
{
    struct sim_counts counts;

    if (run->sim == NULL || run->server_count < 2 || run->scenario->guest->record_count == 0 ||
        run->has_program || evidence_all(&run->evidence, EVIDENCE_ACKNOWLEDGED) > 0) {
        return true;
    }
    sim_get_counts(run->sim, &counts);
    return counts.messages > 0;
}

/* A check that counts nothing smaller has one opportunity in each run. */
static struct evidence_count judged_by(const struct run *run, uint32_t check)
{
    const struct guest *guest = run->scenario->guest;
    struct evidence_count input = run->evidence.counts[EVIDENCE_OBSERVED];
    bool judged;

    if ((run->counted_checks >> check & 1) != 0) {
        return run->evidence.judged[check];
    }
    count_join(&input, run->evidence.counts[EVIDENCE_ACKNOWLEDGED]);
    judged = run->check_off[check] == NULL && (run->undecided_checks >> check & 1) == 0 &&
             (input.all > 0 || guest->trace_event_count == 0) && has_talked(run) &&
             !run_is_sabotaged(run, guest->checks[check].name);
    return (struct evidence_count){judged, judged && input.late > 0};
}

bool run_check_has_judged(const struct run *run, uint32_t check)
{
    return judged_by(run, check).all > 0;
}

static void count_whole_run(const struct run *run, struct evidence *evidence)
{
    for (uint32_t i = 0; i < run->scenario->guest->check_count && i < EVIDENCE_CHECKS; i++) {
        evidence->judged[i] = judged_by(run, i);
        if ((run->counted_checks >> i & 1) == 0) {
            evidence->excused[i] = evidence->judged[i].all == 0;
        }
        evidence->off[i] = run->check_off[i] != NULL && (run->idle_checks >> i & 1) == 0;
    }
}

/* Another random world can meet an open obligation, or use a check that was idle. */
static bool is_left_to_others(const struct run *run, const struct scn_line *line)
{
    for (uint32_t i = 0; run->options.generated && i < run->noop_count; i++) {
        const struct run_noop *noop = &run->noops[i];

        if (noop->line == line->number && !noop->partial &&
            (!noop->warning || strcmp(noop->code, "check-off") == 0)) {
            return true;
        }
    }
    return false;
}

static void count_verbs(const struct run *run, struct evidence *evidence)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; guest->service != NULL && i < run->op_count; i++) {
        const struct guest_op *op = run->ops[i];

        if (run_process_is_client(run, op->process) && op->verb < guest->verb_count) {
            evidence_add_verb(evidence, guest->verbs[op->verb].name, 1, op->fate == GUEST_OP_OK);
        }
    }
}

void run_evidence_report(const struct run *run, struct run_report *report)
{
    struct evidence_count *counts = report->evidence.counts;
    bool passed = report->result == RUN_GOOD && !report->inverted;
    bool skipped = false;
    bool checked;

    report->evidence = run->evidence;
    count_whole_run(run, &report->evidence);
    count_verbs(run, &report->evidence);
    checked = !passed || run_checks_had_input(run->scenario->guest, report);
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        enum run_mark mark = run->verdicts[i].mark;

        checked = checked || ((mark == RUN_HELD || mark == RUN_SEEN) &&
                              run->verdicts[i].line->condition.kind != SCN_IF_CHECKS);
        if (passed && (mark == RUN_UNREACHED || mark == RUN_OPEN ||
                       (mark == RUN_SKIPPED && !is_left_to_others(run, run->verdicts[i].line)))) {
            counts[EVIDENCE_CUT_SHORT].all = 1;
        }
        skipped = skipped || (passed && mark == RUN_SKIPPED);
    }
    counts[EVIDENCE_SKIPPED].all = skipped && counts[EVIDENCE_CUT_SHORT].all == 0;
    for (uint32_t p = 0; run->processes != NULL && p < run->server_count; p++) {
        counts[EVIDENCE_STOPPED].all += run->processes[p].down || run->processes[p].paused ? 1 : 0;
    }
    counts[EVIDENCE_RUNS].all = 1;
    counts[EVIDENCE_CHECKED].all = checked ? 1 : 0;
    counts[EVIDENCE_UNTRIGGERED].all = report->result == RUN_GOOD && report->untriggered > 0;
}
