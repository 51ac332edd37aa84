#include "sim/history/history_search.h"
#include "base/ensure.h"
#include "base/minmax.h"

/* history_search.c - a depth-first search for a linearization of a kv key, a counter or a lock.
 *
 * The search follows the events, and linearizes a transition as late as possible: a node is a
 * completion whose transition is still pending, together with the state and the set of pending
 * transitions. Its children linearize one pending transition each.
 *
 * Unknown operations would stay pending forever, and double the number of nodes each. Instead they
 * are used only in a detour: a chain of spares, built backwards, from the state to one that a
 * transition needs. Any other use of a spare can be postponed or left out, because a spare has no
 * deadline.
 *
 * A dead end is remembered together with the exhausted pools that it depended on. It then also
 * prunes visits that have used the other pools differently.
 *
 * Source: Wing and Gong, "Testing and Verifying Concurrent Objects" (1993); Lowe, "Testing for
 * Linearizability" (2017), just-in-time linearization. */

#define SEARCH_ANY_HOLDER      (-1) /* a goal of a lock's detour */
#define SEARCH_QUICK_STEPS     4096u
#define SEARCH_QUICK_PER_POINT 32u

/* ---- detours ---- */

/* The first pool whose `to` is at most `value`. */
static uint32_t search_find_pool(const struct model *model, int64_t value)
{
    uint32_t low = 0;
    uint32_t high = model->pool_count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (model->pools[middle].to > value) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Whether the pool has a spare that has been invoked and not used. If all are used, the failure of
 * the top node depends on that. */
static bool search_has_spare(struct search *search, uint32_t index)
{
    const struct model *model = search->model;
    const struct pool *pool = &model->pools[index];
    struct memo_need need = {index, search->used[index]};

    if (need.used < pool->count &&
        model->spares[pool->first + need.used] < model->points[search_top(search)->point].event) {
        return true;
    }
    search_add_needs(search, &need, need.used > 0);
    return false;
}

/* Enter a node that looks for a spare that leads to `goal`, among the pools from `first_pool`. */
static void search_extend(struct search *search, uint32_t transition, int64_t goal,
                          uint32_t first_pool, uint32_t spent)
{
    struct search_node *node = search_push(search, spent);

    if (node != NULL) {
        node->detoured = transition;
        node->goal = goal;
        node->end = spent == HISTORY_NONE ? goal : node->end;
        node->first_pool = first_pool;
        node->next = first_pool;
        search_recall(search);
    }
}

static void search_start_sum(struct search *search, uint32_t index)
{
    const struct model *model = search->model;
    const struct search_node *node = search_top(search);
    const struct model_point *point = &model->points[node->point];
    const struct transition *transition = &model->transitions[index];
    int64_t lack = (int64_t)((uint64_t)transition->operand - (uint64_t)node->state);
    int64_t certain = node->state - node->borrowed;

    if (model->bounded && (transition->operand < certain + point->spare_low ||
                           transition->operand > certain + point->spare_high)) {
        return;
    }
    if (search->relaxed) {
        search_apply(search, transition, HISTORY_NONE);
    } else {
        search_extend(search, index, lack, model->growing ? search_find_pool(model, lack) : 0,
                      HISTORY_NONE);
    }
}

/* Adds commute, so a counter's detour takes its pools in one order, the largest amounts first. */
static void search_step_sum(struct search *search)
{
    const struct model *model = search->model;
    struct search_node *node = search_top(search);
    uint32_t pool = node->next++;
    uint32_t first_pool;
    int64_t lack;

    if (pool >= model->pool_count) {
        search_give_up(search);
        return;
    }
    if (!search_has_spare(search, pool)) {
        return;
    }
    lack = (int64_t)((uint64_t)node->goal - (uint64_t)model->pools[pool].to);
    first_pool = model->growing ? search_find_pool(model, lack) : 0;
    if (lack == 0) {
        search_apply(search, &model->transitions[node->detoured], pool);
    } else {
        search_extend(search, node->detoured, lack, MAX(first_pool, pool), pool);
    }
}

static bool search_visited(const struct search *search, int64_t state)
{
    for (const struct search_node *node = search_top(search); node->detoured != HISTORY_NONE;
         node--) {
        search->work->steps++;
        if (node->goal == state) {
            return true;
        }
    }
    return false;
}

static void search_step_chain(struct search *search)
{
    const struct model *model = search->model;
    struct search_node *node = search_top(search);
    uint32_t index = node->next++;
    const struct pool *pool = &model->pools[index];

    if (index == model->pool_count || pool->to != node->goal) {
        search_give_up(search);
    } else if (pool->blind || pool->from == node->state) {
        if (search_has_spare(search, index)) {
            search_apply(search, &model->transitions[node->detoured], index);
        }
    } else if ((model->service == HISTORY_KV || pool->from == 0) && /* only the holder releases */
               !search_visited(search, pool->from) && search_has_spare(search, index)) {
        search_extend(search, node->detoured, pool->from, search_find_pool(model, pool->from),
                      index);
    }
}

/* An acquire that returned 0 needs the lock to be held by any other client. */
static void search_step_holder(struct search *search)
{
    const struct model *model = search->model;
    struct search_node *node = search_top(search);
    uint32_t index = node->next++;

    if (index == model->pool_count || model->pools[index].to == 0) {
        search_give_up(search);
    } else if (model->pools[index].to != model->transitions[node->detoured].operand) {
        search_extend(search, node->detoured, model->pools[index].to, index, HISTORY_NONE);
    }
}

/* ---- choosing transitions ---- */

/* Whether a transition that is not due yet is worth linearizing before the one that is. */
static bool search_is_useful(const struct search *search, const struct transition *transition)
{
    bool read_pending = false;

    /* An unknown write can be left out if nothing can observe its effect. */
    if (transition->completed == HISTORY_NONE) {
        int64_t next = transition->value;

        if (transition->effect == TRANSITION_APPEND) {
            next = history_texts_append(search->work, search_top(search)->state, transition->value);
        }
        if (!history_texts_matter(search->work, next)) {
            return false;
        }
    }
    /* A put that nothing observes is useful only just before another put, and search_apply adds it
     * there. The exception is an unknown put that restores the current state. */
    if (transition->unobserved) {
        int64_t state = search_top(search)->state;
        uint32_t pool = search_find_pool(search->model, state);

        if (pool == search->model->pool_count || search->model->pools[pool].to != state) {
            return false;
        }
    }
    SEARCH_EACH_PENDING(search, slot)
    {
        const struct transition *other = search_transition_in(search, slot);

        if (other->completed < transition->completed && other->test == transition->test &&
            other->effect == transition->effect && other->operand == transition->operand &&
            other->value == transition->value) {
            return false; /* of two equal transitions, the more urgent one goes first */
        }
        read_pending = read_pending || other->effect == TRANSITION_KEEP;
    }
    return transition->effect != TRANSITION_ADD || read_pending;
}

static void search_start_detour(struct search *search, uint32_t index)
{
    const struct model *model = search->model;
    const struct transition *transition = &model->transitions[index];
    int64_t goal = transition->test == TRANSITION_IS ? transition->operand : 0;

    if (model->service == HISTORY_COUNTER) {
        search_start_sum(search, index);
    } else if (transition->test == TRANSITION_TAKEN) {
        search_extend(search, index, SEARCH_ANY_HOLDER, 0, HISTORY_NONE);
    } else if (transition->test != TRANSITION_NEVER) {
        search_extend(search, index, goal, search_find_pool(model, goal), HISTORY_NONE);
    }
}

static void search_step_transitions(struct search *search)
{
    const struct model *model = search->model;
    struct search_node *node = search_top(search);
    const struct model_point *point = &model->points[node->point];
    bool detoured = node->phase >= SEARCH_DUE_DETOURED;
    uint32_t index = point->transition;

    if (node->phase == SEARCH_DONE || point->event < node->kept_until ||
        (detoured && model->pool_count == 0)) {
        search_give_up(search);
        return;
    }
    if (node->phase == SEARCH_DUE || node->phase == SEARCH_DUE_DETOURED) {
        node->phase++;
        node->next = 0;
    } else {
        uint32_t slot = search_next_slot(search, node->next);

        if (slot == HISTORY_NONE) {
            node->phase++;
            return;
        }
        node->next = slot + 1;
        index = search->open[slot];
        if (index == point->transition) {
            return;
        }
    }
    if (transition_passes(&model->transitions[index], node->state) == detoured ||
        (index != point->transition && !search_is_useful(search, &model->transitions[index]))) {
        return;
    }
    if (detoured) {
        search_start_detour(search, index);
    } else {
        search_apply(search, &model->transitions[index], HISTORY_NONE);
    }
}

static bool search_start(struct search *search)
{
    struct history_work *work = search->work;
    const struct model *model = search->model;

    search->width = model->slot_count / 64 + 1;
    search->memo = (struct memo){.work = work, .key_words = SEARCH_KEY_WORDS + search->width};
    search->open = history_get(work, model->slot_count, sizeof(uint32_t));
    search->used = history_get(work, model->pool_count, sizeof(uint32_t));
    search->strongest = history_get(work, model->pool_count, sizeof(uint32_t));
    search->key = history_get(work, search->memo.key_words, sizeof(uint64_t));
    if (search->open == NULL || search->used == NULL || search->strongest == NULL ||
        search->key == NULL ||
        !history_grow(work, &search->nodes, &search->node_room, model->transition_count / 2 + 1,
                      sizeof(struct search_node)) ||
        !history_grow(work, &search->pending, &search->pending_room, search->width,
                      sizeof(uint64_t))) {
        return false;
    }
    search->depth = 1;
    search->nodes[0] = (struct search_node){.kept_until = model->kept_until, .spent = HISTORY_NONE};
    search_settle(search);
    return true;
}

static enum history_verdict search_run(struct history_work *work, const struct model *model,
                                       bool relaxed, uint64_t steps, uint32_t *stuck)
{
    struct search search = {.work = work, .model = model, .relaxed = relaxed};
    const struct history_block *mark = work->blocks;
    uint64_t limit = work->steps + steps;

    search.broken = !search_start(&search);
    while (!search.found && !search.broken && search.depth > 0 && ++work->steps <= limit) {
        const struct search_node *node = search_top(&search);

        if (node->detoured == HISTORY_NONE) {
            search_step_transitions(&search);
        } else if (model->service == HISTORY_COUNTER) {
            search_step_sum(&search);
        } else if (model->service == HISTORY_LOCK && node->goal == SEARCH_ANY_HOLDER) {
            search_step_holder(&search);
        } else {
            search_step_chain(&search);
        }
    }
    history_release(work, mark);
    if (search.found) {
        return HISTORY_HOLDS;
    }
    if (search.broken || search.depth > 0) {
        return HISTORY_UNDECIDED;
    }
    ENSURE(search.furthest < model->point_count);
    *stuck = model->points[search.furthest].event;
    return HISTORY_VIOLATED;
}

static uint64_t search_steps_left(const struct history_work *work)
{
    return work->step_limit > work->steps ? work->step_limit - work->steps : 0;
}

enum history_verdict history_decide_search(struct history_work *work, struct history_part part,
                                           uint32_t *stuck)
{
    uint64_t quick = SEARCH_QUICK_STEPS + (uint64_t)part.count * SEARCH_QUICK_PER_POINT;
    enum history_verdict verdict;
    struct model model;

    if (!model_make(work, part, &model)) {
        return HISTORY_UNDECIDED;
    }
    if (model.pool_count > 0 && (model.service != HISTORY_COUNTER || model.bounded)) {
        quick = MIN(quick, search_steps_left(work) / 2);
        verdict = search_run(work, &model, false, quick, stuck);
        if (verdict != HISTORY_UNDECIDED) {
            return verdict;
        }
        if (search_run(work, &model, true, search_steps_left(work) / 2, stuck) ==
            HISTORY_VIOLATED) {
            return HISTORY_VIOLATED;
        }
    }
    return search_run(work, &model, false, search_steps_left(work), stuck);
}
