#include "base/ensure.h"
#include "sim/history/history_in.h"

/* history_check.c - splits a history by key, shares out the budget, and finds the first event that
 * breaks linearizability.
 *
 * In a prefix, an operation that completes later is still unknown. A prefix of a linearizable
 * history is then linearizable too, so the first violating event can be found by bisection. */

#define CHECK_PROBE_SHARE 4u /* one prefix may use this fraction of the remaining steps */

struct check_key {
    uint32_t first, count; /* in `events` */
    bool decided;
};
struct check {
    struct history_work work;
    uint64_t budget;
    uint32_t *events; /* grouped by key */
    struct check_key *keys;
    struct history_part violated; /* the part that ends earliest; count is 0 if there is none */
    bool earliest;
};

static uint64_t check_steps_left(const struct check *check)
{
    return check->budget > check->work.steps ? check->budget - check->work.steps : 0;
}

static enum history_verdict check_decide(struct check *check, struct history_part part,
                                         uint64_t steps, uint32_t *stuck)
{
    struct history_work *work = &check->work;
    const struct history_block *mark = work->blocks;
    enum history_service service = work->history->service;
    enum history_verdict verdict;

    if (part.count == 0) {
        return HISTORY_HOLDS;
    }
    if (steps < part.count) {
        return HISTORY_UNDECIDED;
    }
    work->step_limit = work->steps + steps;
    work->steps += part.count;
    *stuck = part.events[part.count / 2];
    if (service == HISTORY_LOG) {
        verdict = history_decide_log(work, part);
    } else if (service == HISTORY_SET) {
        verdict = history_decide_set(work, part);
    } else {
        verdict = history_decide_search(work, part, stuck);
    }
    history_release(work, mark);
    return verdict;
}

/* The events of `part` that precede `event`. */
static struct history_part check_before(struct history_part part, uint32_t event)
{
    while (part.count > 0 && part.events[part.count - 1] >= event) {
        part.count--;
    }
    return part;
}

/* Drop the last events if they constrain nothing: invocations, and unknown outcomes. */
static struct history_part check_trim(const struct history_ops *history, struct history_part part)
{
    for (; part.count > 0; part.count--) {
        uint32_t event = part.events[part.count - 1];
        const struct history_op *op = &history->ops[history->events[event]];

        if (op->completed == event && op->outcome != HISTORY_UNKNOWN) {
            break;
        }
    }
    return part;
}

/* The shortest violated prefix of a violated part. The probes move away from `stuck` in growing
 * strides until they enclose the answer, and then bisect. */
static struct history_part check_shorten(struct check *check, struct history_part part,
                                         uint32_t stuck)
{
    uint32_t low = 0; /* this many events are not known to be violated */
    uint64_t next = check_before(part, stuck).count + 1;
    bool proven = true;

    for (uint64_t stride = 1; low + 1 < part.count; stride *= stride < part.count ? 2 : 1) {
        struct history_part probe = {part.events, low + (part.count - low) / 2};
        enum history_verdict verdict;

        if (next > low && next < part.count) {
            probe.count = (uint32_t)next;
        } else if (stride == 1 && next == part.count) {
            probe.count = part.count - 1;
        }
        verdict = check_decide(check, probe, check_steps_left(check) / CHECK_PROBE_SHARE, &stuck);
        if (verdict == HISTORY_VIOLATED) {
            part = probe;
            next = probe.count > stride ? probe.count - stride : 0;
        } else {
            low = probe.count;
            next = low + stride;
            proven = verdict == HISTORY_HOLDS;
        }
    }
    check->earliest = proven;
    return check_trim(check->work.history, part);
}

static bool check_split(struct check *check)
{
    const struct history_ops *history = check->work.history;

    check->events = history_get(&check->work, history->event_count, sizeof(uint32_t));
    check->keys = history_get(&check->work, history->name_count, sizeof(struct check_key));
    if (check->events == NULL || check->keys == NULL) {
        return false;
    }
    for (uint32_t event = 0; event < history->event_count; event++) {
        check->keys[history->ops[history->events[event]].key].count++;
    }
    for (uint32_t key = 0, first = 0; key < history->name_count; key++) {
        check->keys[key].first = first;
        first += check->keys[key].count;
        check->keys[key].count = 0;
    }
    for (uint32_t event = 0; event < history->event_count; event++) {
        struct check_key *key = &check->keys[history->ops[history->events[event]].key];

        check->events[key->first + key->count++] = event;
    }
    return true;
}

/* Decide the keys that are still open, up to the earliest violation so far. With `shared`, a key
 * gets only its share of the budget, so that a hard key cannot hide a violation on another. Returns
 * true if all keys are decided. */
static bool check_keys(struct check *check, bool shared)
{
    const struct history_ops *history = check->work.history;
    bool all = true;

    for (uint32_t i = 0; i < history->name_count; i++) {
        struct check_key *key = &check->keys[i];
        struct history_part part = {check->events + key->first, key->count};
        uint64_t steps = check_steps_left(check);
        enum history_verdict verdict;
        uint32_t stuck = 0;

        if (key->decided || key->count == 0) {
            continue;
        }
        if (check->violated.count > 0) {
            part = check_before(part, check->violated.events[check->violated.count - 1]);
        }
        if (shared) {
            steps = steps / 4 / history->event_count * key->count;
        }
        verdict = check_decide(check, part, steps, &stuck);
        if (verdict == HISTORY_VIOLATED) {
            check->violated = check_shorten(check, part, stuck);
        }
        key->decided = verdict != HISTORY_UNDECIDED;
        all = all && key->decided;
    }
    return all;
}

/* The history was linearizable until `op` failed, so only its effect explains some result. Deciding
 * the part as if the operation had never been invoked finds that result. */
static void check_explain_failed(struct check *check, struct history_result *result)
{
    const struct history_ops *history = check->work.history;
    struct history_part without;

    check->work.ignored = result->op;
    without = check_shorten(check, check->violated, history->ops[result->op].invoked);
    check->work.explained = result;
    if (result->earliest && check->earliest) {
        history_report(
            &check->work,
            &(struct history_finding){
                "failed operation took effect",
                "$a must have no effect, but $b is impossible without it",
                .ops = {result->op, history->events[without.events[without.count - 1]]}});
    }
}

/* The anomalies of a register would speak of values. */
static void check_explain_mutex(struct check *check, struct history_result *result)
{
    const struct history_ops *history = check->work.history;
    bool acquires = history->ops[result->op].expected == 0;
    struct history_finding finding = {"release of a free lock",
                                      "$a succeeded, but too few acquires can precede it",
                                      .ops = {result->op}};

    for (uint32_t i = 0; acquires && i < check->violated.count; i++) {
        uint32_t op = history->events[check->violated.events[i]];

        if (op != result->op && history->ops[op].expected == 0 &&
            history->ops[op].completed == check->violated.events[i] &&
            history->ops[op].outcome == HISTORY_OK) {
            finding = (struct history_finding){
                "two holders", "$a succeeded after $b, but too few releases can precede it",
                .ops = {result->op, op}};
        }
    }
    check->work.explained = result;
    history_report(&check->work, &finding);
}

static void check_explain(struct check *check, struct history_result *result)
{
    struct history_work *work = &check->work;
    const struct history_ops *history = work->history;
    uint32_t stuck;

    ENSURE(check->violated.count > 0);
    result->event = check->violated.events[check->violated.count - 1];
    result->op = history->events[result->event];
    result->moment_us = history->ops[result->op].completed_us;
    /* The verdict stands, so a spent budget must not cost the user its explanation. */
    check->budget =
        UINT64_MAX - work->steps > check->budget ? work->steps + check->budget : UINT64_MAX;
    if (history->ops[result->op].outcome == HISTORY_FAILED) {
        check_explain_failed(check, result);
    } else if (history->mutex) {
        check_explain_mutex(check, result);
    } else if (history->service == HISTORY_LOG || history->service == HISTORY_SET) {
        work->explained = result;
        (void)check_decide(check, check->violated, check->violated.count, &stuck);
    } else {
        work->explained = result;
        history_explain(work, check->violated);
    }
    if (result->anomaly == NULL) {
        history_report(work, &(struct history_finding){
                                 "no valid order",
                                 "no order of the operations up to $a explains their results",
                                 .ops = {result->op}});
    }
    history_involve(result, result->op);
}

void history_check(const struct history_ops *history, struct mem *scratch, uint64_t budget,
                   struct history_result *result)
{
    struct check check = {.work = {.history = history, .mem = scratch, .ignored = HISTORY_NONE},
                          .budget = budget};
    bool all = false;

    *result = (struct history_result){
        .verdict = HISTORY_UNDECIDED, .event = HISTORY_NONE, .op = HISTORY_NONE};
    if (!history->incomplete && history_texts_make(&check.work) && check_split(&check)) {
        all = check_keys(&check, true) || check_keys(&check, false);
    }
    if (check.violated.count > 0) {
        result->verdict = HISTORY_VIOLATED;
        result->earliest = all && check.earliest;
        check_explain(&check, result);
        history_count_losses(&check.work, result);
    } else if (all) {
        result->verdict = HISTORY_HOLDS;
    } else {
        result->out_of_memory = history->incomplete || check.work.out_of_memory;
    }
    result->steps = check.work.steps;
    history_release(&check.work, NULL);
}
