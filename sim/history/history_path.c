#include "base/minmax.h"
#include "sim/history/history_search.h"

/* history_path.c - enters and leaves the nodes of the search, and learns from dead ends. */

static uint64_t *search_pending(const struct search *search)
{
    return &search->pending[(size_t)(search->depth - 1) * search->width];
}

static void search_clear(const struct search *search, uint32_t slot)
{
    search_pending(search)[slot / 64] &= ~(UINT64_C(1) << slot % 64);
}

uint32_t search_next_slot(const struct search *search, uint32_t slot)
{
    const uint64_t *pending = search_pending(search);

    search->work->steps++;
    for (uint32_t word = slot / 64; word < search->width; word++) {
        uint64_t bits = pending[word] & (word == slot / 64 ? UINT64_MAX << slot % 64 : UINT64_MAX);

        if (bits != 0) {
            return word * 64 + (uint32_t)__builtin_ctzll(bits);
        }
    }
    return HISTORY_NONE;
}

/* Take `open` back to an earlier point. */
static void search_rewind(struct search *search, uint32_t point)
{
    const struct model *model = search->model;

    while (search->open_at > point) {
        uint32_t transition = model->points[--search->open_at].transition;

        search->open[model->transitions[transition].slot] = transition;
    }
}

struct search_node *search_push(struct search *search, uint32_t spent)
{
    uint64_t depth = (uint64_t)search->depth + 1;
    struct search_node *node;

    if (!history_grow(search->work, &search->nodes, &search->node_room, depth, sizeof(*node)) ||
        !history_grow(search->work, &search->pending, &search->pending_room, depth * search->width,
                      sizeof(uint64_t))) {
        search->broken = true;
        return NULL;
    }
    search->work->steps += search->width;
    memcpy(search_pending(search) + search->width, search_pending(search),
           search->width * sizeof(uint64_t));
    node = &search->nodes[search->depth++];
    *node = node[-1];
    node->spent = search->relaxed ? HISTORY_NONE : spent;
    node->first_need = search->need_count;
    if (node->spent != HISTORY_NONE) {
        search->used[spent]++;
    }
    return node;
}

void search_add_needs(struct search *search, const void *needs, uint32_t count)
{
    if (!history_grow(search->work, &search->needs, &search->need_room,
                      (uint64_t)search->need_count + count, sizeof(struct memo_need))) {
        search->broken = true;
    } else if (count > 0) {
        memcpy(&search->needs[search->need_count], needs, count * sizeof(struct memo_need));
        search->need_count += count;
    }
}

/* Keep only the strongest condition on each pool among those of the top node. */
static void search_merge_needs(struct search *search)
{
    uint32_t first = search_top(search)->first_need;
    uint32_t end = first;

    search->work->steps += search->need_count - first;
    for (uint32_t i = first; i < search->need_count; i++) {
        struct memo_need need = search->needs[i];

        if (search->strongest[need.pool] == 0 && need.used > 0) {
            search->needs[end++].pool = need.pool;
        }
        if (need.used > search->strongest[need.pool]) {
            search->strongest[need.pool] = need.used;
        }
    }
    for (uint32_t i = first; i < end; i++) {
        search->needs[i].used = search->strongest[search->needs[i].pool];
        search->strongest[search->needs[i].pool] = 0;
    }
    search->need_count = end;
}

/* All detours of a counter lead to the same node. If that node is a dead end even without the last
 * spare of this detour, no other choice of that spare can help, so leave its node too. */
static void search_abandon_detour(struct search *search)
{
    while (search->depth > 1 && search_top(search)[-1].detoured != HISTORY_NONE) {
        const struct search_node *node = search_top(search);
        uint32_t count = search->need_count - node->first_need;

        search->work->steps += count;
        for (uint32_t i = node->first_need; i < search->need_count; i++) {
            if (search->needs[i].pool == node->spent &&
                search->needs[i].used == search->used[node->spent]) {
                return;
            }
        }
        if (count > 0) {
            memmove(&search->needs[node[-1].first_need], &search->needs[node->first_need],
                    count * sizeof(struct memo_need));
        }
        search->need_count = node[-1].first_need + count;
        search->used[node->spent]--;
        search->depth--;
    }
}

/* Leave a dead end. Its conditions pass to the parent, which had used one spare less. */
static void search_pop(struct search *search)
{
    const struct search_node *node;

    if (search->model->service == HISTORY_COUNTER && search_top(search)->detoured == HISTORY_NONE) {
        search_abandon_detour(search);
    }
    node = search_top(search);
    if (node->spent != HISTORY_NONE) {
        search->used[node->spent]--;
        for (uint32_t i = node->first_need; i < search->need_count; i++) {
            search->needs[i].used -= search->needs[i].pool == node->spent;
        }
    }
    if (--search->depth > 0) {
        search_rewind(search, search_top(search)->point);
    }
}

/* Write the top node's key. False if its fate depends on more than that: a detour of a kv key or a
 * lock avoids the states that it has already visited. */
static bool search_make_key(const struct search *search)
{
    const struct search_node *node = search_top(search);
    bool detour = node->detoured != HISTORY_NONE;

    if (detour && search->model->service != HISTORY_COUNTER) {
        return false;
    }
    search->key[0] = (uint64_t)node->point << 32 | node->detoured;
    search->key[1] = (uint64_t)node->state;
    search->key[2] = detour ? (uint64_t)node->goal : 0;
    memcpy(&search->key[SEARCH_KEY_WORDS], search_pending(search),
           search->width * sizeof(uint64_t));
    search->key[3] = detour ? node->first_pool : 0;
    return true;
}

void search_recall(struct search *search)
{
    const void *needs = NULL;
    uint32_t count = HISTORY_NONE;

    if (search->memo.count > 0 && search_make_key(search)) {
        count = memo_find(&search->memo, search->key, search->used, &needs);
    }
    if (count != HISTORY_NONE) {
        search_add_needs(search, needs, count);
        search_pop(search);
    }
}

void search_give_up(struct search *search)
{
    uint32_t first = search_top(search)->first_need;

    search_merge_needs(search);
    if (search_make_key(search) &&
        !memo_add(&search->memo, search->key,
                  search->need_count > first ? &search->needs[first] : NULL,
                  search->need_count - first)) {
        search->broken = true;
    }
    search_pop(search);
}

/* Linearize a pending transition at once if it only reads and fits the state, since no later place
 * is better. False if it can never fit. */
static bool search_try_read(const struct search *search, uint32_t slot, int64_t state)
{
    const struct transition *transition = search_transition_in(search, slot);

    if (transition->effect != TRANSITION_KEEP) {
        return true;
    }
    if (transition_passes(transition, state)) {
        search_clear(search, slot);
    }
    return !search->model->growing || transition->operand >= state;
}

void search_settle(struct search *search)
{
    const struct model *model = search->model;
    struct search_node *node = search_top(search);
    uint64_t *pending = search_pending(search);
    bool possible = !model->growing || node->point == model->point_count ||
                    node->state <= model->points[node->point].ceiling;

    SEARCH_EACH_PENDING(search, slot)
    {
        possible = search_try_read(search, slot, node->state) && possible;
    }
    for (; possible && node->point < model->point_count; node->point++) {
        const struct model_point *point = &model->points[node->point];
        uint32_t slot = model->transitions[point->transition].slot;

        search->work->steps++;
        if (point->event != model->transitions[point->transition].completed) {
            search->open[slot] = point->transition;
            pending[slot / 64] |= UINT64_C(1) << slot % 64;
            possible = search_try_read(search, slot, node->state);
        } else if ((pending[slot / 64] >> slot % 64 & 1) != 0) {
            break;
        }
    }
    search->open_at = node->point;
    search->furthest = MAX(node->point, search->furthest);
    node->detoured = HISTORY_NONE;
    node->phase = SEARCH_DUE;
    node->next = 0;
    if (!possible) {
        search_pop(search);
    } else if (node->point == model->point_count) {
        search->found = true;
    } else {
        search_recall(search);
    }
}

void search_apply(struct search *search, const struct transition *transition, uint32_t spent)
{
    struct search_node *node = search_push(search, spent);
    bool blind = spent == HISTORY_NONE ? transition->test == TRANSITION_ALWAYS
                                       : search->model->pools[spent].blind;

    if (node == NULL) {
        return;
    }
    if (transition->test == TRANSITION_IS) {
        node->borrowed += search->model->bounded ? transition->operand - node->state : 0;
        node->state = transition->operand;
    } else if (spent != HISTORY_NONE) {
        node->state = node->end;
    }
    if (transition->effect == TRANSITION_SET) {
        node->state = transition->value;
    } else if (transition->effect == TRANSITION_ADD) {
        node->state = (int64_t)((uint64_t)node->state + (uint64_t)transition->value);
    } else if (transition->effect == TRANSITION_APPEND) {
        node->state = history_texts_append(search->work, node->state, transition->value);
    }
    node->kept_until = transition->kept_until;
    search_clear(search, transition->slot);
    if (blind && search->model->service == HISTORY_KV) { /* a put hides the puts just before it */
        SEARCH_EACH_PENDING(search, slot)
        {
            if (search_transition_in(search, slot)->unobserved) {
                search_clear(search, slot);
            }
        }
    }
    search_settle(search);
}
