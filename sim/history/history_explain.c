#include "sim/history/history_model.h"

/* history_explain.c - names the anomaly in a violated history of a kv key, a counter or a lock.
 *
 * Each rule is a short proof that takes all operations of the part into account, so that it never
 * blames operations that a write elsewhere in the history would reconcile. The rules do not cover
 * every violation. The rest are reported with the operations around the one that is impossible. */

#define EXPLAIN_READS_MAX 64u /* earlier reads of a counter to compare with */

struct explain {
    struct history_work *work;
    struct history_part part;
    const struct history_op *ops;
    uint32_t *list; /* the operations that have not failed, in the order of invocation */
    uint32_t count;
    uint32_t last;                /* the operation whose completion ends the part */
    struct transition transition; /* of `last` */
};

/* The event by which the operation has taken effect; HISTORY_NONE if its outcome is unknown. */
static uint32_t explain_end(const struct explain *explain, uint32_t op)
{
    return history_outcome_in(explain->work, explain->part, op) == HISTORY_OK
               ? explain->ops[op].completed
               : HISTORY_NONE;
}

static bool explain_precedes(const struct explain *explain, uint32_t first, uint32_t second)
{
    return explain_end(explain, first) < explain->ops[second].invoked;
}

/* Whether the operation can have changed the state, and how. */
static bool explain_writes(const struct explain *explain, uint32_t op, struct pool *write)
{
    return model_spare(&explain->ops[op], write) &&
           (explain_end(explain, op) == HISTORY_NONE ||
            model_transition(&explain->ops[op]).effect != TRANSITION_KEEP);
}

/* Whether the operation is ok and determines the state just after it. */
static bool explain_leaves(const struct explain *explain, uint32_t op, int64_t *state)
{
    struct transition transition = model_transition(&explain->ops[op]);

    *state = transition.value;
    return explain_end(explain, op) != HISTORY_NONE &&
           (transition.effect == TRANSITION_SET || transition.test == TRANSITION_IS);
}

/* Whether the operation is ok and found `value` in a kv key. */
static bool explain_found(const struct explain *explain, uint32_t op, int64_t value)
{
    return explain_end(explain, op) != HISTORY_NONE && explain->ops[op].function != HISTORY_PUT &&
           explain->ops[op].result == value;
}

static bool explain_report(struct explain *explain, struct history_finding finding)
{
    history_report(explain->work, &finding);
    return true;
}

/* ---- kv ---- */

/* Count the operations other than `except` that can have written `value`. *latest is the one that
 * can have done so last, or HISTORY_NONE. */
static uint32_t explain_writers(const struct explain *explain, int64_t value, uint32_t except,
                                uint32_t *latest)
{
    uint32_t count = 0;

    *latest = HISTORY_NONE;
    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];
        struct pool write;

        if (op == except || !explain_writes(explain, op, &write) || write.to != value) {
            continue;
        }
        if (count++ == 0 || explain_end(explain, op) > explain_end(explain, *latest)) {
            *latest = op;
        }
    }
    return count;
}

/* The value is written once. Return the operation that proves earliest that it has been written. */
static uint32_t explain_witness(const struct explain *explain, int64_t value, uint32_t writer)
{
    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];

        if (explain_found(explain, op, value) &&
            explain_end(explain, op) < explain_end(explain, writer)) {
            writer = op;
        }
    }
    return writer;
}

/* The value that `last` found was gone for good: after `witness` (or from the start), the key had
 * another value before `last` began. */
static bool explain_stale(struct explain *explain, uint32_t witness)
{
    int64_t value = explain->transition.operand;
    uint32_t newer = HISTORY_NONE;
    int64_t state;

    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];
        struct pool write;

        if (explain_leaves(explain, op, &state) && state != value &&
            explain_precedes(explain, op, explain->last) &&
            (witness == HISTORY_NONE || explain_precedes(explain, witness, op)) &&
            (newer == HISTORY_NONE || explain_writes(explain, op, &write))) {
            newer = op;
        }
    }
    return newer != HISTORY_NONE &&
           explain_report(explain,
                          (struct history_finding){
                              "stale read",
                              witness == HISTORY_NONE
                                  ? "$a found the initial value, although $b had completed before "
                                    "it began"
                                  : "$a began after $b had completed, but found the older value of "
                                    "$c",
                              .ops = {explain->last, newer, witness}});
}

/* A value that is written once can be replaced once, and is gone afterwards. */
static bool explain_replaced(struct explain *explain, uint32_t witness)
{
    int64_t value = explain->transition.operand;

    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];
        struct history_finding finding = {.ops = {explain->last, op}, .numbers = {value}};

        if (op == explain->last || !explain_found(explain, op, value) ||
            model_transition(&explain->ops[op]).effect != TRANSITION_SET) {
            continue;
        }
        if (explain_precedes(explain, op, explain->last)) {
            finding.anomaly = "stale read";
            finding.words = "$a found $1, although $b had replaced that value before it began";
            return explain_report(explain, finding);
        }
        if (explain->transition.effect == TRANSITION_SET) {
            finding.anomaly = "lost update";
            finding.words = "$b and $a both replaced $1, but the key had that value only once";
            return explain_report(explain, finding);
        }
    }
    return explain_stale(explain, witness);
}

/* The key had another value, also written once, both before `last` began and after `witness`. */
static bool explain_alternation(struct explain *explain, uint32_t witness)
{
    uint32_t tried = 0;

    for (uint32_t i = explain->count; i-- > 0 && tried < EXPLAIN_READS_MAX;) {
        uint32_t op = explain->list[i];
        int64_t other = explain->ops[op].result;
        uint32_t writer;

        if (!explain_found(explain, op, other) || other == explain->transition.operand ||
            other == 0 || !explain_precedes(explain, witness, op)) {
            continue;
        }
        tried++;
        if (explain_writers(explain, other, HISTORY_NONE, &writer) != 1) {
            continue;
        }
        writer = explain_witness(explain, other, writer);
        if (explain_precedes(explain, writer, explain->last)) {
            return explain_report(
                explain, (struct history_finding){
                             "conflicting orders",
                             "$1 and $2 were each written once, but $c completed before $b began, "
                             "and $d before $a",
                             {explain->last, op, witness, writer},
                             {explain->transition.operand, other}});
        }
    }
    return false;
}

/* `last` is a cas that did not swap, but its value has been seen. */
static bool explain_unswapped(struct explain *explain)
{
    const struct history_op *cas = &explain->ops[explain->last];
    uint32_t writer;

    if (cas->function != HISTORY_CAS || cas->result == cas->expected || cas->value == 0 ||
        explain_writers(explain, cas->value, HISTORY_NONE, &writer) > 0) {
        return false;
    }
    for (uint32_t i = 0; i < explain->count; i++) {
        if (explain->list[i] != explain->last &&
            explain_found(explain, explain->list[i], cas->value)) {
            return explain_report(explain,
                                  (struct history_finding){
                                      "wrong cas result",
                                      "$a did not swap, but $b found $1, which nothing else wrote",
                                      {explain->last, explain->list[i]},
                                      {cas->value}});
        }
    }
    return false;
}

static bool explain_kv(struct explain *explain)
{
    int64_t value = explain->transition.operand;
    uint32_t writer;
    uint32_t count = explain_writers(explain, value, explain->last, &writer);

    if (explain->transition.test != TRANSITION_IS) {
        return false;
    }
    if (explain_unswapped(explain)) {
        return true;
    }
    if (count == 0 && value != 0) {
        history_report_unwritten(
            explain->work, explain->part,
            &(struct history_finding){"unexpected value",
                                      "$a found $1, but no write can have put it there",
                                      {explain->last},
                                      {value}});
        return true;
    }
    if (count == 0) {
        return explain_replaced(explain, HISTORY_NONE);
    }
    if (count > 1 || value == 0) {
        return explain_stale(explain, writer);
    }
    writer = explain_witness(explain, value, writer);
    return explain_replaced(explain, writer) || explain_alternation(explain, writer);
}

/* ---- counter ---- */

/* Compare `last` with an earlier read, or with the initial 0 if `read` is HISTORY_NONE. */
static bool explain_growth(struct explain *explain, uint32_t read)
{
    bool start = read == HISTORY_NONE;
    int64_t low = start ? 0 : explain->ops[read].result;
    int64_t high = low;
    struct history_finding finding = {"stale read", .ops = {explain->last, read, HISTORY_NONE}};

    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];
        int64_t value = explain->ops[op].value;

        if (value == 0 || (!start && explain_precedes(explain, op, read))) {
            continue;
        }
        if (explain_precedes(explain, op, explain->last) &&
            (start || explain_precedes(explain, read, op))) {
            low += value;
            high += value;
            finding.ops[2] = op;
        } else {
            *(value < 0 ? &low : &high) += value;
        }
    }
    finding.numbers[0] = explain->transition.operand < low ? low : high;
    if (explain->transition.operand > high) {
        finding.anomaly = "counter too high";
        finding.words = start ? "$a is more than $1, the most that all adds so far can reach"
                              : "$a is more than $1, the most that the adds can reach after $b";
    } else if (explain->transition.operand >= low) {
        return false;
    } else if (finding.ops[2] == HISTORY_NONE) {
        finding.anomaly = start ? "counter too low" : "stale read";
        finding.words = start ? "$a is less than $1, the least that all adds so far can reach"
                              : "$a is less than $1, although $b had completed before it began";
    } else {
        finding.words = start ? "$a is less than $1, although the adds up to $c had completed "
                                "before it began"
                              : "$a is less than $1, although $b and then the adds up to $c had "
                                "completed before it began";
    }
    return explain_report(explain, finding);
}

static bool explain_counter(struct explain *explain)
{
    uint32_t tried = 0;
    struct model model;

    explain->work->step_limit = UINT64_MAX;
    if (explain->transition.test != TRANSITION_IS ||
        !model_make(explain->work, explain->part, &model) || !model.bounded) {
        return false;
    }
    if (explain_growth(explain, HISTORY_NONE)) {
        return true;
    }
    for (uint32_t i = explain->count; i-- > 0 && tried < EXPLAIN_READS_MAX;) {
        uint32_t op = explain->list[i];
        int64_t result = explain->ops[op].result;

        if (explain->ops[op].function == HISTORY_READ &&
            explain_precedes(explain, op, explain->last) && result > INT64_MIN / 2 &&
            result < INT64_MAX / 2) {
            tried++;
            if (explain_growth(explain, op)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- lock ---- */

/* Whether some operation other than `last` can have released the lock for `holder` after `since`
 * began. With `holder` 0: whether one can have acquired it so that `last` passes. */
static bool explain_can_change(const struct explain *explain, int64_t holder, uint32_t since)
{
    for (uint32_t i = 0; i < explain->count; i++) {
        uint32_t op = explain->list[i];
        struct pool write;

        if (op != explain->last && explain_writes(explain, op, &write) && write.from == holder &&
            (holder != 0 || transition_passes(&explain->transition, write.to)) &&
            (since == HISTORY_NONE || !explain_precedes(explain, op, since))) {
            return true;
        }
    }
    return false;
}

/* Compare `last` with the ok operation `op`, which left the lock with `holder`. */
static bool explain_holder(struct explain *explain, uint32_t op, int64_t holder)
{
    struct history_finding finding = {.ops = {explain->last, op}};
    bool before = explain_precedes(explain, op, explain->last);
    bool acquired = explain->transition.test == TRANSITION_AVAILABLE;

    if (holder != 0 && (before || acquired) && !explain_can_change(explain, holder, op) &&
        (before || !explain_can_change(explain, explain->transition.operand, explain->last))) {
        finding.anomaly = acquired ? "two holders" : "wrong holder";
        finding.words = acquired
                            ? "$b and $a both got the lock, and no release can lie between them"
                            : "$a contradicts $b, and no release can lie between them";
        return explain_report(explain, finding);
    }
    if (before && !transition_passes(&explain->transition, 0) &&
        !explain_can_change(explain, 0, op)) {
        finding.anomaly = "wrong holder";
        finding.words = "$a contradicts $b, and no acquire between them can explain it";
        return explain_report(explain, finding);
    }
    return false;
}

static bool explain_lock(struct explain *explain)
{
    uint32_t tried = 0;

    if (explain->transition.test == TRANSITION_NEVER) {
        return explain_report(explain,
                              (struct history_finding){"invalid result", "$a must return 0 or 1",
                                                       .ops = {explain->last}});
    }
    for (uint32_t i = explain->count; i-- > 0 && tried < EXPLAIN_READS_MAX;) {
        uint32_t op = explain->list[i];
        int64_t holder;

        if (op != explain->last && explain_leaves(explain, op, &holder) &&
            !transition_passes(&explain->transition, holder)) {
            tried++;
            if (explain_holder(explain, op, holder)) {
                return true;
            }
        }
    }
    return !transition_passes(&explain->transition, 0) &&
           !explain_can_change(explain, 0, HISTORY_NONE) &&
           explain_report(explain,
                          (struct history_finding){"wrong holder", "no acquire can explain $a",
                                                   .ops = {explain->last}});
}

/* ---- any other violation ---- */

static void explain_surroundings(struct explain *explain)
{
    struct history_result *result = explain->work->explained;
    uint32_t earlier = 0;

    explain_report(explain, (struct history_finding){
                                "no valid order",
                                "no order of the operations so far explains $a, whichever of the "
                                "unknown operations took effect",
                                .ops = {explain->last}});
    for (uint32_t i = explain->count; i-- > 0 && earlier < 3;) {
        uint32_t op = explain->list[i];
        struct pool write;

        if (explain_end(explain, op) != HISTORY_NONE || explain_writes(explain, op, &write)) {
            history_involve(result, op);
            earlier += explain_precedes(explain, op, explain->last);
        }
    }
}

void history_explain(struct history_work *work, struct history_part part)
{
    const struct history_ops *history = work->history;
    struct explain explain = {.work = work,
                              .part = part,
                              .ops = history->ops,
                              .last = history->events[part.events[part.count - 1]]};
    bool named;

    explain.transition = model_transition(&history->ops[explain.last]);
    explain.list = history_get(work, part.count, sizeof(uint32_t));
    if (explain.list == NULL) {
        return;
    }
    for (uint32_t i = 0; i < part.count; i++) {
        explain.list[explain.count] = history_invoked_at(work, part, i);
        explain.count += explain.list[explain.count] != HISTORY_NONE;
    }
    if (history->service == HISTORY_KV) {
        /* The rules assume that every value is written whole. */
        named = !model_has_append(work, part) && explain_kv(&explain);
    } else if (history->service == HISTORY_COUNTER) {
        named = explain_counter(&explain);
    } else {
        named = explain_lock(&explain);
    }
    if (!named) {
        explain_surroundings(&explain);
    }
}
