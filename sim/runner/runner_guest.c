#include "sim/runner/runner_in.h"

#include "sim/runner/builtin.h"

/* the functions that guests call, and recording for the plot. */

void guest_say(struct guest_run *run, enum guest_level level, uint32_t process, struct span words)
{
    guest_say_line(run, &(struct guest_line){.level = level, .process = process, .words = words});
}

void guest_say_line(struct guest_run *run, const struct guest_line *line)
{
    struct run *whole = run_of(run);
    struct run_line full;

    if (!run->telling) {
        return;
    }
    full = (struct run_line){
        .at_us = sim_now(whole->sim),
        .level = line->level,
        .process = line->process,
        .name = line->process == SIM_NONE ? "" : run_process_name(whole, line->process),
        .words = line->words,
        .line = whole->acting,
        .code = line->code == NULL ? "" : line->code,
        .values = line->values == NULL ? "" : line->values,
    };
    if (whole->options.tell != NULL) {
        whole->options.tell(whole->options.context, &full);
    }
    if (whole->options.viewer != NULL && whole->options.viewer->line != NULL) {
        whole->options.viewer->line(whole->options.viewer->context, &full);
    }
}

void guest_record(struct guest_run *run, struct span lines)
{
    struct run *whole = run_of(run);

    if (whole->options.history != NULL) {
        whole->options.history(whole->options.context, lines);
    }
    if (run_is_inspected(whole)) {
        bytes_raw(&whole->history, lines.at, lines.len);
    }
}

void guest_set_state(struct guest_run *run, uint32_t process, uint32_t state)
{
    struct run *whole = run_of(run);

    if (!run_check_range(whole, "the state in guest_set_state", state, run->guest->state_count)) {
        return;
    }
    if (process >= whole->process_count) {
        guest_warn(run, "no-such-process",
                   span_text("guest_set_state was ignored, because its process does not exist"));
        return;
    }
    if (whole->processes[process].state == state) {
        return;
    }
    whole->processes[process].state = state;
    if (state == whole->elected_state && process < whole->server_count) {
        run_workload_elected(whole, process);
    }
    if (!whole->processes[process].down && !whole->processes[process].paused) {
        run_record_state(whole, process, state);
    }
    run_dirty(whole);
}

uint32_t guest_state(const struct guest_run *run, uint32_t process)
{
    const struct run *whole = run_of(run);

    return process < whole->process_count ? whole->processes[process].state : 0;
}

bool guest_has_watchdog(const struct guest_run *run)
{
    return run_of(run)->scenario->common_args[SCN_CLUSTER_WATCHDOG].number != SCN_WATCHDOG_OFF;
}

void guest_mark(struct guest_run *run, uint32_t process, struct span words)
{
    struct run *whole = run_of(run);

    if (whole->options.record) {
        run_record_tick(whole, process, GUEST_SAY_ROLE, words);
    }
}

/* The world continues after a violation that Byzantine nodes excuse, since other checks may still
 * fail. A canary ends at the violation that it expects. */
void guest_fail(struct guest_run *run, const char *check, struct span why)
{
    struct run *whole = run_of(run);
    const struct scn_line *must = whole->scenario->must;
    char room[400];
    char value_room[80];
    struct text text;
    struct text values;

    if (run_violation_find(whole, check) != NULL || run_is_sabotaged(whole, check)) {
        return;
    }
    if (run->telling) {
        text_init(&text, room, sizeof(room));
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

/* ---- operations ---- */

struct guest_op *run_op_begin(struct run *run, uint32_t process, uint32_t verb, struct span label,
                              struct span words)
{
    struct guest_op *op = run_get(run, sizeof(struct run_op));

    if (op == NULL ||
        !run_reserve(run, &run->ops, &run->op_room, run->op_count, sizeof(struct guest_op *))) {
        return NULL;
    }
    *op = (struct guest_op){
        .tag = run->op_count + 1,
        .process = process,
        .verb = verb,
        .label = label,
        .words = words,
        .begin_us = sim_now(run->sim),
        .end_us = UINT64_MAX,
    };
    run->ops[run->op_count++] = op;
    run_count(run, EVIDENCE_OPERATIONS);
    run_workload_begun(run, op);
    if (run->options.viewer != NULL && run->options.viewer->op != NULL) {
        run->options.viewer->op(run->options.viewer->context, op, (struct span){0});
    }
    return op;
}

struct guest_op *guest_op_begin(struct guest_run *run, uint32_t process, struct span words)
{
    struct run *whole = run_of(run);

    return run_op_begin(whole, process, UINT32_MAX, (struct span){0},
                        bump_copy(&whole->bump, words));
}

void guest_accuse(struct guest_run *run, const char *check, uint32_t process, const char *what,
                  uint64_t number, const char *than, uint32_t other)
{
    char room[240];
    struct text text;

    text_init(&text, room, sizeof(room));
    text_str(&text, sim_name(run->sim, process));
    text_str(&text, what);
    text_u64(&text, number);
    text_str(&text, than);
    text_str(&text, other == SIM_NONE ? "" : sim_name(run->sim, other));
    guest_fail(run, check, span_make(text.at, text.len));
}

struct guest_op *guest_op_find(struct guest_run *run, uint64_t tag)
{
    struct run *whole = run_of(run);

    return tag == 0 || tag > whole->op_count ? NULL : whole->ops[tag - 1];
}

/* Three or four digits are enough for a reader. */
static void tell_time(struct text *text, uint64_t us)
{
    uint64_t unit = us >= 10000000 ? 100000 : (us >= 1000000 ? 10000 : (us >= 10000 ? 1000 : 1));

    us -= us % unit;
    if (us >= 1000000 && us % 1000000 != 0) {
        text_u64(text, us / 1000000);
        text_char(text, '.');
        text_padded(text, (int64_t)(us % 1000000 / 10000), 2);
        text_char(text, 's');
        return;
    }
    scenario_print_time(text, (int64_t)us);
}

static void tell_op(struct run *run, const struct guest_op *op, struct span result)
{
    static const char *const fates[] = {"open", "acknowledged", "failed", "outcome unknown"};
    const struct guest *guest = run->scenario->guest;
    bool writes = op->verb != UINT32_MAX && guest->verbs[op->verb].writes;
    bool shown;
    char room[360];
    char value_room[48];
    struct text text;
    struct text values;

    if (!run->face->telling) {
        return;
    }
    text_init(&text, room, sizeof(room));
    if (op->label.len > 0) {
        text_span(&text, op->label);
        text_str(&text, ": ");
    }
    text_span(&text, op->words);
    text_format(&text, ": %s after ", fates[op->fate]);
    tell_time(&text, op->end_us - op->begin_us);
    if (result.len > 0) {
        text_str(&text, ", ");
        text_span(&text, result);
    }
    /* Reads are shown only if they have a name, routine operations only if they fail. */
    shown = (writes || op->label.len > 0) && !(op->routine && op->fate == GUEST_OP_OK);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "op=%llu fate=%d", (unsigned long long)op->tag, (int)op->fate);
    guest_say_line(run->face, &(struct guest_line){shown ? GUEST_SAY_CLIENT : GUEST_SAY_DETAIL,
                                                   op->process, RUN_CODE_OPERATION, values.at,
                                                   span_make(text.at, text.len)});
}

void guest_op_end(struct guest_run *run, uint64_t tag, enum guest_fate fate, struct span result)
{
    struct run *whole = run_of(run);
    struct guest_op *op = guest_op_find(run, tag);

    if (op == NULL && tag != 0) { /* 0 is the usual tag of a request that is no operation */
        guest_warn(run, "unknown-tag",
                   span_text("guest_op_end was ignored, because no operation has its tag"));
    }
    if (!run_check_range(whole, "the fate in guest_op_end", fate, GUEST_OP_UNKNOWN + 1) ||
        op == NULL || op->fate != GUEST_OP_OPEN || fate == GUEST_OP_OPEN) {
        return;
    }
    op->fate = fate;
    op->end_us = sim_now(whole->sim);
    if (fate == GUEST_OP_OK) {
        run_count(whole, EVIDENCE_ACKNOWLEDGED);
        run_warmup_progress(whole);
    }
    run_workload_ended(whole, op);
    run_batch_ended(whole, op);
    if (whole->options.viewer != NULL && whole->options.viewer->op != NULL) {
        whole->options.viewer->op(whole->options.viewer->context, op, result);
    }
    tell_op(whole, op, result);
    run_dirty(whole);
}

void guest_ops_lost(struct guest_run *run, uint32_t process, struct span why)
{
    const struct run *whole = run_of(run);

    for (uint64_t tag = whole->op_count; tag > 0; tag--) {
        if (whole->ops[tag - 1]->process == process) {
            guest_op_end(run, tag, GUEST_OP_UNKNOWN, why);
        }
    }
}

/* ---- recording for the plot ---- */

void run_record_state(struct run *run, uint32_t process, uint32_t state)
{
    struct run_record *record = &run->record;
    uint64_t now = sim_now(run->sim);

    run_states_change(run, process, state);
    if (run->options.viewer != NULL && run->options.viewer->state != NULL) {
        run->options.viewer->state(run->options.viewer->context, process, state);
    }
    if (!run->options.record || !run_reserve(run, &record->bars, &run->bar_room, record->bar_count,
                                             sizeof(*record->bars))) {
        return;
    }
    for (uint32_t i = record->bar_count; i-- > 0;) {
        if (record->bars[i].process == process) {
            if (record->bars[i].to_us == UINT64_MAX) {
                record->bars[i].to_us = now;
            }
            break;
        }
    }
    record->bars[record->bar_count++] =
        (struct run_bar){.process = process, .state = state, .from_us = now, .to_us = UINT64_MAX};
}

void run_record_arrow(struct run *run, const struct sim_event *event)
{
    struct run_record *record = &run->record;

    if (event->record == NULL || !event->record->essential || event->peer == SIM_NONE ||
        !run_reserve(run, &record->arrows, &run->arrow_room, record->arrow_count,
                     sizeof(*record->arrows))) {
        return;
    }
    record->arrows[record->arrow_count++] = (struct run_arrow){
        .from = event->process,
        .to = event->peer,
        .sent_us = event->now_us,
        .due_us = event->arrival_us,
        .name = event->record->name,
    };
}

void run_record_tick(struct run *run, uint32_t process, enum guest_level level, struct span words)
{
    struct run_record *record = &run->record;
    struct run_tick *tick;
    struct text text;

    if (!run->options.record || !run_reserve(run, &record->ticks, &run->tick_room,
                                             record->tick_count, sizeof(*record->ticks))) {
        return;
    }
    tick = &record->ticks[record->tick_count++];
    *tick = (struct run_tick){.process = process, .at_us = sim_now(run->sim), .level = level};
    text_init(&text, tick->words, sizeof(tick->words));
    text_span(&text, words);
}

void run_record_cut(struct run *run, uint32_t from, uint32_t to, bool cut)
{
    struct run_record *record = &run->record;
    uint64_t now = sim_now(run->sim);

    if (run->options.viewer != NULL && run->options.viewer->cut != NULL) {
        run->options.viewer->cut(run->options.viewer->context, from, to, cut);
    }
    if (!run->options.record) {
        return;
    }
    for (uint32_t i = record->cut_count; i-- > 0;) {
        struct run_cut *last = &record->cuts[i];

        if (last->from == from && last->to == to && last->to_us == UINT64_MAX) {
            last->to_us = cut ? UINT64_MAX : now;
            return;
        }
    }
    if (cut &&
        run_reserve(run, &record->cuts, &run->cut_room, record->cut_count, sizeof(*record->cuts))) {
        record->cuts[record->cut_count++] =
            (struct run_cut){.from = from, .to = to, .from_us = now, .to_us = UINT64_MAX};
    }
}

void run_record_end(struct run *run)
{
    struct run_record *record = &run->record;
    uint64_t now = sim_now(run->sim);

    for (uint32_t i = 0; i < record->bar_count; i++) {
        record->bars[i].to_us = record->bars[i].to_us == UINT64_MAX ? now : record->bars[i].to_us;
    }
    for (uint32_t i = 0; i < record->cut_count; i++) {
        record->cuts[i].to_us = record->cuts[i].to_us == UINT64_MAX ? now : record->cuts[i].to_us;
    }
}
