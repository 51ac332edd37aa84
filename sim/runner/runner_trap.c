#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"
#include "sim/world/program.h"

/* ---- matching events against patterns ---- */

static bool compare(enum scn_test_op op, int64_t left, int64_t right)
{
    switch (op) {
    case SCN_EQUAL:
        return left == right;
    case SCN_UNEQUAL:
        return left != right;
    case SCN_LESS:
        return left < right;
    case SCN_MORE:
        return left > right;
    case SCN_AT_MOST:
        return left <= right;
    case SCN_AT_LEAST:
        return left >= right;
    case SCN_ABOUT:
        break;
    }
    return false;
}

int64_t run_identity(struct run *run, uint32_t process)
{
    const struct guest *guest = run->scenario->guest;

    process = sim_original(run->sim, process);
    return guest->identity == NULL ? (int64_t)process : guest->identity(run->face, process);
}

static bool test_number(struct run *run, const struct scn_test *test, const struct run_where *where,
                        int64_t value)
{
    struct guest_set set;
    bool in = false;

    if (test->roles.count == 0) {
        return compare(test->op, value, test->value);
    }
    run_resolve(run, &test->roles, where, NULL, &set);
    for (uint32_t p = guest_set_next(&set, 0); p != SIM_NONE; p = guest_set_next(&set, p + 1)) {
        in = in || run_identity(run, p) == value;
    }
    return test->op == SCN_UNEQUAL ? !in : in;
}

static bool test_trace(struct run *run, const struct scn_pattern *pattern,
                       const struct scn_test *test, const struct run_where *where,
                       const struct effect *effect)
{
    const struct guest_trace_event *trace = pattern->trace;

    if (trace->bytes != NULL && span_is(test->field, trace->bytes)) {
        const struct guest *guest = run->scenario->guest;
        bool matches = span_equal(effect->bytes, test->text) ||
                       (guest->trace_text_matches != NULL &&
                        guest->trace_text_matches(effect->bytes, test->text));

        return matches == (test->op != SCN_UNEQUAL);
    }
    if (trace->a != NULL && span_is(test->field, trace->a)) {
        return test_number(run, test, where, (int64_t)effect->a);
    }
    if (trace->b != NULL && span_is(test->field, trace->b)) {
        return test_number(run, test, where, (int64_t)effect->b);
    }
    return test_number(run, test, where, (int64_t)effect->c);
}

const struct guest_record *run_find_record(const struct run *run, const char *name)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; name != NULL && i < guest->record_count; i++) {
        if (strcmp(guest->records[i].name, name) == 0) {
            return &guest->records[i];
        }
    }
    return NULL;
}

/* Test a field that the codec leaves out, by its place in the bytes of the record. */
static bool test_bytes(struct run *run, const struct guest_record *record,
                       const struct scn_test *test, const struct run_where *where,
                       struct span bytes)
{
    for (uint32_t i = 0; record != NULL && i < record->field_count; i++) {
        const struct guest_field *field = &record->fields[i];
        uint64_t value = 0;

        if (field->bytes == 0 || !span_is(test->field, field->name) ||
            bytes.len < (size_t)field->at + field->bytes) {
            continue;
        }
        for (uint32_t k = 0; k < field->bytes; k++) {
            value = value << 8 | bytes.at[field->at + k];
        }
        return test_number(run, test, where, (int64_t)value);
    }
    return false;
}

static bool test_record(struct run *run, const struct scn_pattern *pattern,
                        const struct scn_test *test, const struct run_where *where,
                        const struct sim_event *event)
{
    const struct sim_record *record = event->record;

    for (uint32_t i = 0; i < record->field_count; i++) {
        if (span_is(test->field, record->fields[i].name)) {
            return test_number(run, test, where, record->fields[i].value);
        }
    }
    return test_bytes(
        run, pattern->record != NULL ? pattern->record : run_find_record(run, record->name), test,
        where, event->bytes);
}

static bool tests_hold(struct run *run, const struct scn_pattern *pattern,
                       const struct run_where *where, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;

    for (uint32_t i = 0; i < pattern->test_count; i++) {
        const struct scn_test *test = &pattern->tests[i];
        bool holds;

        if (test->op == SCN_ABOUT) {
            const struct guest_op *op = run->bound_op[test->name];
            struct sim_event room;

            holds = op != NULL && guest->about != NULL &&
                    guest->about(run->face, run_twins_as_original(run, event, &room), op);
        } else if (pattern->trace != NULL) {
            holds = test_trace(run, pattern, test, where, event->effect);
        } else {
            holds = event->record != NULL && test_record(run, pattern, test, where, event);
        }
        if (!holds) {
            return false;
        }
    }
    return true;
}

bool run_file_fits(struct span pattern, struct span name)
{
    size_t at = 0;
    size_t after_star = 0; /* in the pattern; 0 before the first `*` */
    size_t star_end = 0;   /* in the name: the end of what that `*` matches */

    for (size_t i = 0; i < name.len && pattern.len > 0;) {
        if (at < pattern.len && pattern.at[at] == '*') {
            after_star = ++at;
            star_end = i;
        } else if (at < pattern.len && pattern.at[at] == name.at[i]) {
            at++;
            i++;
        } else if (after_star > 0) {
            at = after_star;
            i = ++star_end;
        } else {
            return false;
        }
    }
    while (at < pattern.len && pattern.at[at] == '*') {
        at++;
    }
    return at == pattern.len;
}

bool run_fits(struct run *run, const struct scn_pattern *pattern, const struct sim_event *event)
{
    const struct run_where where = {.self = event->process, .peer = event->peer};
    struct span rest;

    if (pattern->until_us > 0 && sim_now(run->sim) > run_time_us(run, pattern->until_us)) {
        return false;
    }
    if (pattern->prints && (!sim_is_output(run->sim, event) ||
                            !run_line_contains(event->effect->bytes, pattern->printed, &rest))) {
        return false;
    }
    if (pattern->record != NULL && (event->record == NULL || event->record->name == NULL ||
                                    (event->record->name != pattern->record->name &&
                                     strcmp(event->record->name, pattern->record->name) != 0))) {
        return false;
    }
    if (pattern->trace != NULL &&
        (event->effect == NULL || event->effect->id != pattern->trace->kind)) {
        return false;
    }
    if (pattern->file.len > 0 &&
        (event->effect == NULL || !run_file_fits(pattern->file, event->effect->name))) {
        return false;
    }
    return run_in(run, &pattern->who, &where, event->process) &&
           (pattern->peer.count == 0 || run_in(run, &pattern->peer, &where, event->peer)) &&
           tests_hold(run, pattern, &where, event);
}

/* ---- actions that wait for the end of an effect ---- */

static bool later_restarts(const struct run *run)
{
    for (uint32_t i = 0; i < run->later_count; i++) {
        const struct scn_verb *fault = run->later[i].line->action->fault;

        if (fault != NULL && fault->fault == SCN_RESTART) {
            return true;
        }
    }
    return false;
}

void run_later_do(struct run *run, bool scheduled)
{
    uint32_t count = run->later_count;

    if (count == 0 || (!scheduled && later_restarts(run))) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct run_later later = run->later[i];

        run_act(run, later.line, later.line->action, &later.where);
    }
    memmove(run->later, run->later + count, (run->later_count - count) * sizeof(run->later[0]));
    run->later_count -= count;
}

static void later_call(struct sim *sim, void *context, uint64_t argument)
{
    struct run *run = context;

    (void)sim;
    (void)argument;
    run->later_scheduled = false;
    if (!run->over) {
        run_later_do(run, true);
    }
}

static void later_push(struct run *run, const struct scn_line *line, const struct run_where *where)
{
    if (run->later_count == RUN_LATER_MAX) {
        run_noop(run, line, RUN_NOOP_TOO_MANY);
        return;
    }
    run->later[run->later_count++] = (struct run_later){.line = line, .where = *where};
    if (!run->later_scheduled) {
        run->later_scheduled = true;
        sim_schedule(run->sim, sim_now(run->sim), later_call, run, 0);
    }
}

/* ---- firing ---- */

/* Can a verdict of the tap cut this event short? */
static bool takes_verdict(enum sim_at at)
{
    return at == SIM_AT_SEND || at == SIM_AT_RECEIVE || at == SIM_AT_APPEND || at == SIM_AT_SYNC ||
           at == SIM_AT_SYNCED || at == SIM_AT_REPLACE || at == SIM_AT_TRACE;
}

static enum sim_verdict fire_action(struct run *run, const struct scn_pattern *pattern,
                                    const struct scn_line *line, const struct run_where *where,
                                    const struct sim_event *event)
{
    const struct scn_action *action = line->action;
    enum sim_verdict verdict = SIM_GO;

    if (line->lost || run_leaves_out(run, action)) {
        return SIM_GO;
    }
    run_reach(run, line);
    if (action->fault != NULL && takes_verdict(event->at) &&
        !run_is_sabotaged(run, action->fault->name)) {
        enum scn_fault fault = action->fault->fault;
        struct guest_set set;

        if (fault == SCN_DROP && action->group_count == 0) {
            return run_drop_message(run, line, event);
        }
        if (fault == SCN_CRASH || fault == SCN_STOP || fault == SCN_RESTART) {
            run_resolve(run, &action->groups[0], where, NULL, &set);
            if (guest_set_has(&set, event->process)) {
                verdict = run_act_crash_in_step(run, line, where, pattern->before);
                if (fault != SCN_RESTART && guest_set_count(&set) == 1) {
                    return verdict;
                }
                later_push(run, line, where);
                return verdict;
            }
        }
    }
    if (pattern->before && takes_verdict(event->at)) {
        run_act(run, line, action, where);
    } else {
        later_push(run, line, where);
    }
    return verdict;
}

static enum sim_verdict fire(struct run *run, struct run_trap *trap, const struct sim_event *event)
{
    const struct scenario *scenario = run->scenario;
    const struct scn_pattern *pattern = trap->line->pattern;
    const struct run_where where = {.self = event->process, .peer = event->peer};
    enum sim_verdict verdict = SIM_GO;
    uint32_t chain = trap->chain;

    trap->fired = true;
    if (pattern->who_as != SCN_NONE) {
        run->bound[pattern->who_as] = event->process;
    }
    if (pattern->peer_as != SCN_NONE) {
        run->bound[pattern->peer_as] = event->peer;
    }
    if (chain != SCN_NONE) {
        trap->armed = false;
    } else {
        trap->left = 1;
    }
    for (uint32_t i = trap->line_index + 1; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_ACTION && line->parent == trap->line_index) {
            uint32_t before = run->acting;

            run->acting = line->number;
            verdict = sim_stronger(verdict, fire_action(run, pattern, line, &where, event));
            run->acting = before;
        } else if (line->kind != SCN_BLANK) {
            break;
        }
    }
    if (chain != SCN_NONE) {
        run_chain_fired(run, chain);
    }
    return verdict;
}

void run_trap_arm(struct run *run, uint32_t line_index, uint32_t chain)
{
    const struct scn_line *line = &run->scenario->lines[line_index];
    uint32_t slot = line->block == NULL ? run->trap_count : 0;

    /* `for each` arms the same line once in each turn. */
    while (slot < run->trap_count && run->traps[slot].line != line) {
        slot++;
    }
    run->trap_count += slot == run->trap_count ? 1 : 0;
    run->traps[slot] = (struct run_trap){
        .line = line,
        .line_index = line_index,
        .chain = chain,
        .left = line->pattern->nth,
        .armed = true,
    };
}

void run_trap_expire(struct run *run, uint32_t line_index)
{
    for (uint32_t i = 0; i < run->trap_count; i++) {
        run->traps[i].armed = run->traps[i].armed && run->traps[i].line_index != line_index;
    }
    run->expired_traps++;
}

bool guest_awaits_line(const struct guest_run *run, struct span line)
{
    const struct run *whole = run_of(run);

    for (uint32_t i = 0; i < whole->trap_count; i++) {
        const struct scn_pattern *pattern = whole->traps[i].line->pattern;

        if (whole->traps[i].armed && pattern->prints &&
            run_line_contains(line, pattern->printed, &(struct span){0})) {
            return true;
        }
    }
    return false;
}

static enum sim_verdict traps_ask(struct run *run, const struct sim_event *event)
{
    enum sim_verdict verdict = SIM_GO;
    uint32_t count = run->trap_count;

    for (uint32_t i = 0; i < count; i++) {
        struct run_trap *trap = &run->traps[i];

        if (!trap->armed || trap->line->pattern->at != event->at ||
            !run_fits(run, trap->line->pattern, event)) {
            continue;
        }
        trap->left--;
        run->activity++;
        if (trap->left == 0) {
            verdict = sim_stronger(verdict, fire(run, trap, event));
        }
    }
    return verdict;
}

/* ---- the runner's own record of each process ---- */

static void process_event(struct run *run, const struct sim_event *event)
{
    uint32_t p = event->process;
    struct sim_finding finding;
    char room[160];
    struct text text;

    switch (event->at) {
    case SIM_AT_START:
        sim_report_impact(run->sim, SIM_IMPACT_STARTED, p, p);
        run_disk_keep_first(run, p);
        run->any_started = run->any_started || p < run->server_count;
        run->processes[p].started_us = event->now_us;
        if (p < run->server_count) {
            run_count(run, EVIDENCE_STARTS);
        }
        run->processes[p].down = false;
        run->processes[p].paused = false;
        run->processes[p].state = 0;
        run_record_state(run, p, 0);
        break;
    case SIM_AT_HALT:
    case SIM_AT_CRASH:
        if (p < run->server_count && event->at == SIM_AT_HALT) {
            run_count_exit(run, p, event->effect);
        } else if (p < run->server_count && !run->processes[p].down) {
            run_count(run, EVIDENCE_CRASHES);
        }
        run->processes[p].down = true;
        run->processes[p].exited = event->at == SIM_AT_HALT;
        run->processes[p].paused = false;
        run->processes[p].state = 0;
        run_record_state(run, p, SCN_STATE_DOWN);
        run_crash_happened(run, p);
        run_act_crashed(run, p);
        break;
    case SIM_AT_PAUSE:
        sim_report_impact(run->sim, SIM_IMPACT_PAUSED, p, p);
        run->processes[p].paused = true;
        run_record_state(run, p, SCN_STATE_PAUSED);
        break;
    case SIM_AT_RESUME:
        sim_report_impact(run->sim, SIM_IMPACT_RESUMED, p, p);
        run->processes[p].paused = false;
        run_record_state(run, p, run->processes[p].state);
        break;
    default:
        return;
    }
    run_touch(run, p, event->now_us);
    if (event->at == SIM_AT_HALT && event->effect != NULL && run->face->telling &&
        !sim_is_program(run->sim, p)) {
        text_init(&text, room, sizeof(room));
        text_str(&text, "halts: ");
        text_span(&text, event->effect->bytes);
        run_tell_fault(run, p, RUN_CODE_HALT, NULL, span_make(text.at, text.len));
    }
    if (event->at == SIM_AT_CRASH && run->face->telling && sim_get_finding(run->sim, &finding) &&
        finding.assertion && finding.process == p) {
        run_tell_fault(run, p, RUN_CODE_ASSERTION, NULL, span_text(finding.why));
    }
    if (sim_is_program(run->sim, p)) {
        run->hooks->life(run, event);
    }
}

/* Only the guest sees what happens after the verdicts. */
static void epilogue_event(struct run *run, const struct sim_event *event)
{
    const struct guest *guest = run->scenario->guest;

    if (event->at == SIM_AT_TRACE) {
        guest->trace(run->face, event);
    } else if ((guest->tap_mask >> event->at & 1) != 0) {
        (void)guest->tap(run->face, event);
    }
}

static enum sim_verdict tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct run *run = context;
    const struct guest *guest = run->scenario->guest;
    enum sim_verdict verdict = SIM_GO;
    struct sim_event room;
    const struct sim_event *shown;

    (void)sim;
    if (run->over) {
        if (run->in_epilogue) {
            epilogue_event(run, event);
        }
        return SIM_GO;
    }
    if (run->later_count > 0 && event->effect != NULL) {
        run_later_do(run, false);
    }
    if (run->has_program && run->hooks->intercept(run, event)) {
        return SIM_GO;
    }
    shown = run_twins_mask(run, event, &room);
    shown = run_shows(run, event) ? shown : NULL;
    if (event->at == SIM_AT_TRACE && guest->trace == NULL) {
        run_lacks_trace(run);
    } else if (event->at == SIM_AT_TRACE) {

        if (shown != NULL) {
            run_count_trace(run, event->effect->id);
            guest->trace(run->face, shown);
        }
        run_dirty(run);
    } else if (event->at == SIM_AT_SEND) {
        if (run->options.record) {
            run_record_arrow(run, event);
        }
        verdict = run->byz_count == 0 ? SIM_GO : run_byz_lines(run, event);
    } else {
        process_event(run, event);
        if (event->at == SIM_AT_START || event->at == SIM_AT_CRASH || event->at == SIM_AT_PAUSE ||
            event->at == SIM_AT_RESUME || event->at == SIM_AT_HALT || event->at == SIM_AT_ANSWER ||
            (event->at == SIM_AT_STEPPED && guest->stepped_condition_count > 0)) {
            run_dirty(run);
        }
    }
    if (shown != NULL && guest->tap != NULL && (guest->tap_mask >> event->at & 1) != 0) {
        if (event->at == SIM_AT_SEND || event->at == SIM_AT_RECEIVE) {
            run_count(run, EVIDENCE_OBSERVED);
        }
        verdict = sim_stronger(verdict, guest->tap(run->face, shown));
    }
    return run->trap_count == 0 ? verdict : sim_stronger(verdict, traps_ask(run, event));
}

static bool watches_steps(const struct guest *guest, const struct scn_line *line)
{
    const struct scn_condition *condition = &line->condition;

    return condition->words.len > 0 && line->kind != SCN_FINALLY &&
           condition->kind == SCN_IF_GUEST && condition->index < guest->stepped_condition_count;
}

void run_taps_add(struct run *run)
{
    const struct scenario *scenario = run->scenario;
    uint32_t mask = 1u << SIM_AT_START | 1u << SIM_AT_CRASH | 1u << SIM_AT_PAUSE |
                    1u << SIM_AT_RESUME | 1u << SIM_AT_HALT | 1u << SIM_AT_TRACE |
                    scenario->guest->tap_mask;

    for (uint32_t i = 0; i < scenario->line_count; i++) {
        if (scenario->lines[i].pattern != NULL) {
            mask |= 1u << scenario->lines[i].pattern->at;
        }
        if (scenario->lines[i].unnamed.len > 0) {
            mask |= 1u << SIM_AT_SEND | 1u << SIM_AT_RECEIVE;
        }
        if (watches_steps(scenario->guest, &scenario->lines[i])) {
            mask |= 1u << SIM_AT_STEPPED;
        }
    }
    if (run->options.record || run->has_program) {
        mask |= 1u << SIM_AT_SEND;
    }
    sim_add_tap(run->sim, mask, tap, run);
}
