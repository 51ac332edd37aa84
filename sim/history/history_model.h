/* history_model.h - the input of the search for a linearization.
 *
 * A key of a kv store, a counter and a lock each have one integer as their state: the value, the
 * total, or the holder (0 for none). history_model.c translates their operations for the search:
 *
 *   - An ok operation becomes a transition: a test of the state, and an effect on it.
 *   - An unknown write becomes a spare, which the search may use once after its invocation. Equal
 *     spares are interchangeable, so they form one pool.
 *   - Unknown reads and failed operations are dropped.
 *
 * Spares cannot lead to the text that an append extends. On a key with appends, an unknown write is
 * therefore a transition that never completes. */
#ifndef SIM_HISTORY_HISTORY_MODEL_H
#define SIM_HISTORY_HISTORY_MODEL_H

#include "sim/history/history_in.h"

enum transition_test {
    TRANSITION_ALWAYS,
    TRANSITION_NEVER,
    TRANSITION_IS, /* the state is `operand` */
    TRANSITION_IS_NOT,
    TRANSITION_AVAILABLE, /* the state is 0 or `operand` */
    TRANSITION_TAKEN      /* it is neither */
};
enum transition_effect {
    TRANSITION_KEEP,
    TRANSITION_SET,
    TRANSITION_ADD,
    TRANSITION_APPEND
};
struct transition {
    int64_t operand, value; /* of the test, and of the effect */
    enum transition_test test;
    enum transition_effect effect;
    uint32_t completed; /* an event, or HISTORY_NONE */
    uint32_t slot;      /* unique among the transitions that are open at the same time */
    /* The value that this transition leaves is written only once, and an operation that is invoked
     * at this event returns it. The state cannot change before then. 0 if there is no such
     * event. */
    uint32_t kept_until;
    bool unobserved; /* a put of a value on which no operation depends */
};

static inline bool transition_passes(const struct transition *transition, int64_t state)
{
    switch (transition->test) {
    case TRANSITION_ALWAYS:
        return true;
    case TRANSITION_NEVER:
        return false;
    case TRANSITION_IS:
        return state == transition->operand;
    case TRANSITION_IS_NOT:
        return state != transition->operand;
    case TRANSITION_AVAILABLE:
        return state == 0 || state == transition->operand;
    case TRANSITION_TAKEN:
        return state != 0 && state != transition->operand;
    }
    return false;
}

struct pool {
    int64_t from, to;      /* a counter's spares add `to` */
    bool blind;            /* `from` does not matter */
    uint32_t first, count; /* in model.spares */
};

/* The invocation or the completion of a transition. */
struct model_point {
    uint32_t transition, event;
    int64_t spare_low, spare_high; /* a counter's negative and positive spares so far, summed */
    int64_t ceiling;               /* the least result of a growing counter's reads from here on */
};

struct model {
    enum history_service service;
    struct transition *transitions;
    struct model_point *points;
    struct pool *pools; /* by `to`, descending */
    uint32_t *spares;   /* the events that invoke them, ascending in each pool */
    uint32_t transition_count, point_count, pool_count, slot_count;
    uint32_t kept_until; /* as in a transition, for the initial state */
    bool bounded;        /* a counter whose sums cannot overflow */
    bool growing;        /* a bounded counter without negative adds */
    bool appends;
};

/* False when out of memory or steps. */
bool model_make(struct history_work *work, struct history_part part, struct model *model);
/* Whether the part of a kv history has an append that has not failed. */
bool model_has_append(const struct history_work *work, struct history_part part);
/* The test and the effect of an ok operation. */
struct transition model_transition(const struct history_op *op);
/* Describe what an operation does if it changes the state. False if it is a read. */
bool model_spare(const struct history_op *op, struct pool *pool);

#endif
