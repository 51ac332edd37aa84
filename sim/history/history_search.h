/* history_search.h - the state of the search for a linearization. history_search.c explains it. */
#ifndef SIM_HISTORY_HISTORY_SEARCH_H
#define SIM_HISTORY_HISTORY_SEARCH_H

#include "sim/history/history_model.h"

#define SEARCH_KEY_WORDS 4u /* before the set of pending transitions */

/* ---- dead ends: history_memo.c ---- */

/* A condition of a dead end: at least `used` spares of the pool are gone. */
struct memo_need {
    uint32_t pool, used;
};
struct memo {
    struct history_work *work;
    uint32_t key_words;
    uint64_t *words; /* the entries */
    uint32_t word_count, word_room;
    uint32_t *buckets;
    uint32_t bucket_count, count;
};
bool memo_add(struct memo *memo, const uint64_t *key, const struct memo_need *needs,
              uint32_t count);
/* Find an entry with exactly this key whose conditions `used` meets. Returns the number of its
 * conditions, or HISTORY_NONE. *needs points to their bytes until the next memo_add. */
uint32_t memo_find(const struct memo *memo, const uint64_t *key, const uint32_t *used,
                   const void **needs);

/* ---- the path of the search: history_path.c ---- */

/* The order in which a node tries its children. */
enum search_phase {
    SEARCH_DUE,    /* the transition that completes here */
    SEARCH_OTHERS, /* another pending transition */
    SEARCH_DUE_DETOURED,
    SEARCH_OTHERS_DETOURED,
    SEARCH_DONE
};

struct search_node {
    int64_t state;
    int64_t borrowed; /* the part of a counter's state that comes from spares */
    int64_t goal;     /* in a detour: the state to reach, or the amount that a counter lacks */
    int64_t end;      /* in a lock's detour: the holder that it leads to */
    uint32_t point;
    uint32_t kept_until;
    uint32_t detoured; /* the transition that the detour leads to; HISTORY_NONE outside a detour */
    uint32_t first_pool; /* in a detour: the first pool to try */
    uint32_t next;       /* the next slot to try, or the next pool in a detour */
    uint32_t spent;      /* the pool that was used to get here, or HISTORY_NONE */
    uint32_t first_need; /* where this node's entries in `needs` begin */
    enum search_phase phase;
};

struct search {
    struct history_work *work;
    const struct model *model;
    /* Let spares be reused, or let a counter take any part of them. That admits more histories, so
     * it proves only violations, but it needs far fewer nodes. */
    bool relaxed;
    bool found, broken;
    struct search_node *nodes; /* the path from the root */
    uint64_t *pending;         /* for each node, `width` words with one bit for each slot */
    uint32_t depth, node_room, pending_room, width;
    uint32_t *open; /* the transition in each slot, before point `open_at` */
    uint32_t open_at;
    uint32_t *used;          /* for each pool */
    struct memo_need *needs; /* the conditions of the failures below each node on the path */
    uint32_t need_count, need_room;
    uint32_t *strongest; /* for each pool; all zero between calls of search_merge_needs */
    struct memo memo;
    uint64_t *key;
    uint32_t furthest; /* a point */
};

static inline struct search_node *search_top(const struct search *search)
{
    return &search->nodes[search->depth - 1];
}

#define SEARCH_EACH_PENDING(search, slot)                                     \
    for (uint32_t slot = search_next_slot(search, 0); (slot) != HISTORY_NONE; \
         (slot) = search_next_slot(search, (slot) + 1))

static inline const struct transition *search_transition_in(const struct search *search,
                                                            uint32_t slot)
{
    return &search->model->transitions[search->open[slot]];
}

/* The first pending slot from `slot` on, or HISTORY_NONE. */
uint32_t search_next_slot(const struct search *search, uint32_t slot);
/* Push a copy of the top node, and use a spare of pool `spent` unless that is HISTORY_NONE. */
struct search_node *search_push(struct search *search, uint32_t spent);
void search_add_needs(struct search *search, const void *needs, uint32_t count);
/* Leave the new top node at once if it is a known dead end. */
void search_recall(struct search *search);
/* All children of the top node have failed. */
void search_give_up(struct search *search);
/* Advance the new top node to the next completion of a pending transition. */
void search_settle(struct search *search);
/* Enter the child that linearizes `transition`. `spent` is the first pool of its detour, if it has
 * one. */
void search_apply(struct search *search, const struct transition *transition, uint32_t spent);

#endif
