#include "sim/runner/lines/runner_ops.h"

#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_evidence.h"
#include "sim/runner/lines/runner_chain.h"
#include "sim/runner/lines/runner_warmup.h"
#include "sim/runner/lines/runner_workload.h"
#include "sim/runner/runner_misuse.h"

struct run_operations {
    uint32_t room;        /* of run->ops */
    struct run_op *ended; /* named operations that have ended since the last evaluation */
};
RUN_STRUCT_SIZE(operations);

/* ---- operations that share a name ---- */

struct run_op *run_op_of(struct guest_op *op)
{
    return (struct run_op *)(void *)op;
}

struct run_batch *run_batch_begin(struct run *run, const struct scn_line *line, uint32_t name)
{
    struct run_batch *batch = name == SCN_NONE ? NULL : run_get(run, sizeof(*batch));

    if (batch != NULL) {
        *batch = (struct run_batch){.name = name, .line = line->number};
    }
    return batch;
}

void run_batch_add(struct run *run, struct run_batch *batch, struct guest_op *op)
{
    run_op_of(op)->batch = batch;
    batch->counts[GUEST_OP_OPEN]++;
    run->bound_op[batch->name] = op;
}

static void run_batch_ended(struct run *run, struct guest_op *op)
{
    struct run_op *whole = run_op_of(op);

    if (whole->batch == NULL) {
        return;
    }
    whole->batch->counts[GUEST_OP_OPEN]--;
    whole->batch->counts[op->fate]++;
    whole->ended_before = run->operations->ended;
    run->operations->ended = whole;
}

enum guest_fate run_batch_fate(const struct run_batch *batch)
{
    if (batch->counts[GUEST_OP_OPEN] > 0) {
        return GUEST_OP_OPEN;
    }
    if (batch->counts[GUEST_OP_UNKNOWN] > 0) {
        return GUEST_OP_UNKNOWN;
    }
    return batch->counts[GUEST_OP_FAILED] > 0 ? GUEST_OP_FAILED : GUEST_OP_OK;
}

bool run_batch_is(const struct run_batch *batch, uint32_t fate, bool at_once)
{
    bool over = batch->counts[GUEST_OP_OPEN] == 0;

    if (fate == SCN_FATE_OVER) {
        return over;
    }
    if (fate == GUEST_OP_FAILED || fate == GUEST_OP_UNKNOWN) {
        return batch->counts[fate] > 0 && (over || at_once);
    }
    return run_batch_fate(batch) == fate;
}

static bool is_about(const struct run *run, const struct scn_condition *condition, uint32_t name)
{
    const struct guest_condition *found;

    if (condition->kind != SCN_IF_GUEST) {
        return condition->kind == SCN_IF_FATE && condition->name == name;
    }
    found = &run->scenario->guest->conditions[condition->index];
    for (uint32_t i = 0; i < found->param_count; i++) {
        if (found->params[i].kind == GUEST_OP && condition->args[i].given) {
            return condition->args[i].name == name; /* later ones are only compared with it */
        }
    }
    return false;
}

/* Let the name refer to `op` while the lines about it are evaluated. */
static void ask_about(struct run *run, struct run_op *op, uint64_t since_us)
{
    struct guest_op **bound = &run->bound_op[op->batch->name];
    struct guest_op *newest = *bound;

    if (newest == &op->op) {
        return;
    }
    *bound = &op->op;
    for (uint32_t i = 0; i < run->verdict_count; i++) {
        struct run_verdict *verdict = &run->verdicts[i];

        if (scn_is_lasting(verdict->line) && !verdict->line->lost &&
            verdict->line->time_us <= since_us &&
            is_about(run, &verdict->line->condition, op->batch->name)) {
            run_lasting_ask(run, verdict);
        }
    }
    *bound = newest;
}

void run_ended_ask(struct run *run)
{
    for (; run->operations->ended != NULL;
         run->operations->ended = run->operations->ended->ended_before) {
        ask_about(run, run->operations->ended, run->operations->ended->op.end_us);
    }
}

void run_earlier_ask(struct run *run)
{
    run_ended_ask(run);
    for (uint32_t i = 0; i < run->op_count; i++) {
        struct run_op *op = run_op_of(run->ops[i]);

        if (op->batch != NULL) {
            ask_about(run, op, op->op.begin_us);
        }
    }
}

/* ---- the begin and the end of an operation ---- */

struct guest_op *run_op_make(struct run *run, uint32_t process, uint32_t verb, struct span label,
                             struct span words)
{
    struct guest_op *op = run_get(run, sizeof(struct run_op));

    if (op != NULL) {
        *op = (struct guest_op){
            .process = process,
            .verb = verb,
            .label = label,
            .words = words,
            .begin_us = sim_now(run->sim),
            .end_us = UINT64_MAX,
        };
    }
    return op;
}

void run_op_settle(struct run *run, struct guest_op *op, enum guest_fate fate)
{
    op->fate = fate;
    op->end_us = sim_now(run->sim);
    run_batch_ended(run, op);
    run_dirty(run);
}

struct guest_op *run_op_begin(struct run *run, uint32_t process, uint32_t verb, struct span label,
                              struct span words)
{
    struct guest_op *op = run_op_make(run, process, verb, label, words);

    if (op == NULL || !run_reserve(run, &run->ops, &run->operations->room, run->op_count,
                                   sizeof(struct guest_op *))) {
        return NULL;
    }
    op->tag = run->op_count + 1;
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

void run_op_put_outcome(const struct guest_op *op, struct span result, struct text *text)
{
    static const char *const fates[] = {"open", "acknowledged", "failed", "outcome unknown"};

    text_format(text, "%s after ", fates[op->fate]);
    tell_time(text, op->end_us - op->begin_us);
    text_str(text, result.len > 0 ? ", " : "");
    text_span(text, result);
}

static void tell_op(struct run *run, const struct guest_op *op, struct span result)
{
    const struct guest *guest = run->scenario->guest;
    bool writes = op->verb != UINT32_MAX && guest->verbs[op->verb].writes;
    bool shown;
    char buffer[360];
    char value_room[48];
    struct text text;
    struct text values;

    if (!run->guest_run->telling) {
        return;
    }
    text_init(&text, buffer, sizeof(buffer));
    if (op->label.len > 0) {
        text_span(&text, op->label);
        text_str(&text, ": ");
    }
    text_span(&text, op->words);
    text_str(&text, ": ");
    run_op_put_outcome(op, result, &text);
    /* Reads are shown only if they have a name, routine operations only if they fail. */
    shown = (writes || op->label.len > 0) && !(op->routine && op->fate == GUEST_OP_OK);
    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "op=%llu fate=%d", (unsigned long long)op->tag, (int)op->fate);
    guest_say_line(run->guest_run, &(struct guest_line){shown ? GUEST_SAY_CLIENT : GUEST_SAY_DETAIL,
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
    guest_progress(run, op->begin_us, op->end_us);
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
