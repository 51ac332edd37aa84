#include "sim/history/history_model.h"
#include "base/ensure.h"

/* history_model.c - translates the operations of kv, counter and lock into transitions and
 * spares. */

#define MODEL_SUM_MAX (UINT64_C(1) << 61) /* sums and their differences then fit an int64_t */

static struct transition model_lock_transition(const struct history_op *op)
{
    struct transition transition = {.operand = (int64_t)op->client + 1, .test = TRANSITION_NEVER};
    bool acquire = op->function == HISTORY_ACQUIRE;

    if (op->result == 1) {
        transition.test = acquire ? TRANSITION_AVAILABLE : TRANSITION_IS;
        transition.effect = TRANSITION_SET;
        transition.value = acquire ? transition.operand : 0;
    } else if (op->result == 0) {
        transition.test = acquire ? TRANSITION_TAKEN : TRANSITION_IS_NOT;
    }
    return transition;
}

struct transition model_transition(const struct history_op *op)
{
    switch (op->function) {
    case HISTORY_PUT:
        return (struct transition){.effect = TRANSITION_SET, .value = op->value};
    case HISTORY_ADD:
        return (struct transition){.effect = TRANSITION_ADD, .value = op->value};
    case HISTORY_CAS:
    case HISTORY_GET:
    case HISTORY_READ:
        if (op->function == HISTORY_CAS && op->result == op->expected && op->value != op->result) {
            return (struct transition){.test = TRANSITION_IS,
                                       .operand = op->result,
                                       .effect = TRANSITION_SET,
                                       .value = op->value};
        }
        return (struct transition){
            .test = TRANSITION_IS, .operand = op->result, .value = op->result};
    case HISTORY_ACQUIRE:
    case HISTORY_RELEASE:
        return model_lock_transition(op);
    case HISTORY_APPEND:
        return (struct transition){.effect = TRANSITION_APPEND, .value = op->value};
    case HISTORY_FUNCTION_COUNT:
        break;
    }
    UNREACHABLE();
}

bool model_spare(const struct history_op *op, struct pool *pool)
{
    *pool = (struct pool){.from = op->expected, .to = op->value};
    if (op->function == HISTORY_ACQUIRE) {
        pool->to = (int64_t)op->client + 1;
    } else if (op->function == HISTORY_RELEASE) {
        pool->from = (int64_t)op->client + 1;
    }
    pool->blind = op->function == HISTORY_PUT;
    return pool->blind || pool->from != pool->to;
}

bool model_has_append(const struct history_work *work, struct history_part part)
{
    for (uint32_t i = 0; i < part.count && work->texts.ends != NULL; i++) {
        uint32_t op = history_invoked_at(work, part, i);

        if (op != HISTORY_NONE && work->history->ops[op].function == HISTORY_APPEND) {
            return true;
        }
    }
    return false;
}

/* Find out whether a counter's sums are safe from overflow, and whether it only grows. */
static void model_measure(const struct history_work *work, struct history_part part,
                          struct model *model)
{
    uint64_t sum = 0;
    bool negative = false;

    for (uint32_t i = 0; i < part.count && sum <= MODEL_SUM_MAX; i++) {
        uint32_t op = history_invoked_at(work, part, i);
        int64_t value = op == HISTORY_NONE ? 0 : work->history->ops[op].value;

        negative = negative || value < 0;
        sum += value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    }
    model->bounded = sum <= MODEL_SUM_MAX;
    model->growing = model->bounded && !negative;
}

/* The index of the open transition that `event` completes. */
static uint32_t model_close(const struct model *model, const uint32_t *open, uint32_t event)
{
    uint32_t slot = 0;

    while (open[slot] == HISTORY_NONE || model->transitions[open[slot]].completed != event) {
        slot++;
    }
    return open[slot];
}

/* Make the transitions and their points, and list the operations that are spares. */
static uint32_t model_walk(struct history_work *work, struct history_part part, struct model *model,
                           uint32_t *open, struct history_pair *spares)
{
    struct model_point point = {0};
    uint32_t spare_count = 0;

    for (uint32_t i = 0; i < part.count && work->steps <= work->step_limit; i++) {
        uint32_t index = work->history->events[part.events[i]];
        const struct history_op *op = &work->history->ops[index];
        enum history_outcome outcome = history_outcome_in(work, part, index);
        uint32_t slot = 0;
        struct pool pool = {0};
        bool spare =
            outcome == HISTORY_UNKNOWN && op->invoked == part.events[i] && model_spare(op, &pool);

        point.event = part.events[i];
        if (spare && !model->appends) {
            spares[spare_count++] =
                (struct history_pair){pool.blind ? INT64_MAX : pool.from, index};
            point.spare_low += model->bounded && pool.to < 0 ? pool.to : 0;
            point.spare_high += model->bounded && pool.to > 0 ? pool.to : 0;
        }
        if (outcome != HISTORY_OK && !(spare && model->appends)) {
            continue;
        }
        work->steps += model->slot_count / 16;
        if (op->invoked == point.event) {
            struct history_op done = *op;

            while (slot < model->slot_count && open[slot] != HISTORY_NONE) {
                slot++;
            }
            model->slot_count += slot == model->slot_count;
            point.transition = model->transition_count++;
            open[slot] = point.transition;
            done.result = spare ? op->expected : op->result; /* an unknown cas acts by swapping */
            model->transitions[point.transition] = model_transition(&done);
            model->transitions[point.transition].completed = spare ? HISTORY_NONE : op->completed;
            model->transitions[point.transition].slot = slot;
        } else {
            point.transition = model_close(model, open, point.event);
            open[model->transitions[point.transition].slot] = HISTORY_NONE;
        }
        model->points[model->point_count++] = point;
    }
    return spare_count;
}

/* `spares` are keyed by `from`. After both sorts, equal spares are neighbours in the order of their
 * invocation, and a cas precedes a put of the same value, which is more useful to keep. */
static bool model_make_pools(struct history_work *work, struct model *model,
                             struct history_pair *spares, uint32_t count)
{
    const struct history_op *ops = work->history->ops;
    struct pool *last = NULL;
    struct pool pool;

    model->pools = history_get(work, count, sizeof(struct pool));
    model->spares = history_get(work, count, sizeof(uint32_t));
    if (model->pools == NULL || model->spares == NULL || !history_sort(work, spares, count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        (void)model_spare(&ops[spares[i].index], &pool);
        spares[i].key = ~pool.to;
    }
    if (!history_sort(work, spares, count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        (void)model_spare(&ops[spares[i].index], &pool);
        if (last == NULL || last->to != pool.to || last->from != pool.from ||
            last->blind != pool.blind) {
            last = &model->pools[model->pool_count++];
            *last = pool;
            last->first = i;
        }
        last->count++;
        model->spares[i] = ops[spares[i].index].invoked;
    }
    return true;
}

static void model_find_ceilings(struct model *model)
{
    int64_t ceiling = INT64_MAX;

    for (uint32_t i = model->point_count; i-- > 0;) {
        const struct transition *transition = &model->transitions[model->points[i].transition];

        if (transition->test == TRANSITION_IS && model->points[i].event != transition->completed &&
            transition->operand < ceiling) {
            ceiling = transition->operand;
        }
        model->points[i].ceiling = ceiling;
    }
}

struct model_value {
    uint32_t writers;
    uint32_t last_reader; /* the event that invokes it */
    bool observed;
};

/* Set `kept_until` and `unobserved`, which prune most of the search if values are unique. */
static bool model_trace_values(struct history_work *work, struct model *model)
{
    uint64_t most = 2 * ((uint64_t)model->transition_count + model->pool_count) + 1;
    struct model_value *values = history_get(work, most, sizeof(*values));
    struct history_values numbers;

    if (values == NULL || !history_values_init(work, &numbers, most)) {
        return false;
    }
    values[history_values_add(&numbers, 0)].writers = 1;
    for (uint32_t i = 0; i < model->pool_count; i++) {
        values[history_values_add(&numbers, model->pools[i].to)].writers += model->pools[i].count;
        values[history_values_add(&numbers, model->pools[i].from)].observed |=
            !model->pools[i].blind;
    }
    for (uint32_t i = 0; i < model->point_count; i++) {
        const struct transition *transition = &model->transitions[model->points[i].transition];

        if (model->points[i].event == transition->completed) {
            continue;
        }
        if (transition->effect == TRANSITION_SET) {
            values[history_values_add(&numbers, transition->value)].writers++;
        }
        if (transition->test == TRANSITION_IS) {
            struct model_value *read = &values[history_values_add(&numbers, transition->operand)];

            read->observed = true;
            read->last_reader = model->points[i].event;
        }
    }
    for (uint32_t i = 0; i < model->transition_count; i++) {
        struct transition *transition = &model->transitions[i];
        const struct model_value *value = &values[history_values_add(&numbers, transition->value)];

        transition->kept_until = value->writers == 1 ? value->last_reader : 0;
        transition->unobserved = transition->test == TRANSITION_ALWAYS && !value->observed;
    }
    model->kept_until = values[0].writers == 1 ? values[0].last_reader : 0;
    return true;
}

bool model_make(struct history_work *work, struct history_part part, struct model *model)
{
    uint32_t *open = history_get(work, part.count, sizeof(uint32_t));
    struct history_pair *spares = history_get(work, part.count, sizeof(struct history_pair));
    uint32_t spare_count;

    *model =
        (struct model){.service = work->history->service, .appends = model_has_append(work, part)};
    model->transitions =
        history_get(work, model->appends ? part.count : part.count / 2, sizeof(struct transition));
    model->points = history_get(work, part.count, sizeof(struct model_point));
    if (open == NULL || spares == NULL || model->transitions == NULL || model->points == NULL) {
        return false;
    }
    if (model->service == HISTORY_COUNTER) {
        model_measure(work, part, model);
    }
    spare_count = model_walk(work, part, model, open, spares);
    if (model->growing) {
        model_find_ceilings(model);
    }
    return work->steps <= work->step_limit && model_make_pools(work, model, spares, spare_count) &&
           (model->service != HISTORY_KV || model->appends || model_trace_values(work, model));
}
