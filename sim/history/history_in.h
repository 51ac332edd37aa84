/* history_in.h - what the files of the checker share.
 *
 * Keys are independent, so the checker decides one key at a time. It also decides prefixes of a
 * key's events, to find the first event that breaks linearizability. */
#ifndef SIM_HISTORY_HISTORY_IN_H
#define SIM_HISTORY_HISTORY_IN_H

#include "sim/history/history.h"

struct history_block;
struct history_letter;
struct history_texts {
    struct history_letter *letters; /* a trie; the root is node 0 */
    uint32_t count, room;
    uint32_t *ends; /* for each name: its node, or HISTORY_NONE */
};
struct history_work {
    const struct history_ops *history;
    struct mem *mem;
    struct history_block *blocks; /* all allocations, newest first */
    struct history_texts texts;
    uint64_t steps, step_limit;
    bool out_of_memory;
    uint32_t ignored; /* an operation that counts as failed in every prefix, or HISTORY_NONE */
    struct history_result *explained; /* receives findings; NULL while only verdicts matter */
};

/* The first `count` (> 0) events of one key. */
struct history_part {
    const uint32_t *events;
    uint32_t count;
};

/* The outcome of an operation as far as it is known at the end of the part. */
static inline enum history_outcome history_outcome_in(const struct history_work *work,
                                                      struct history_part part, uint32_t op)
{
    const struct history_op *it = &work->history->ops[op];

    if (op == work->ignored) {
        return HISTORY_FAILED;
    }
    return it->completed <= part.events[part.count - 1] ? it->outcome : HISTORY_UNKNOWN;
}

/* The operation that event `at` of the part invokes; HISTORY_NONE if the event is a completion, or
 * if the operation has failed by the end of the part. */
static inline uint32_t history_invoked_at(const struct history_work *work, struct history_part part,
                                          uint32_t at)
{
    uint32_t op = work->history->events[part.events[at]];

    if (work->history->ops[op].invoked != part.events[at] ||
        history_outcome_in(work, part, op) == HISTORY_FAILED) {
        return HISTORY_NONE;
    }
    return op;
}

/* ---- scratch memory and containers: history_work.c ---- */

/* Zeroed memory that lasts until history_release. NULL sets `out_of_memory`. */
void *history_get(struct history_work *work, uint64_t count, size_t size);
/* Make room for `needed` items in the array whose pointer is at `array`. This frees the old array,
 * which must not be a mark for history_release. */
bool history_grow(struct history_work *work, void *array, uint32_t *capacity, uint64_t needed,
                  size_t size);
/* Free everything that was allocated since `blocks` was `mark`. */
void history_release(struct history_work *work, const struct history_block *mark);

struct history_pair {
    int64_t key;
    uint32_t index;
};
/* A stable sort by key. False when out of memory. */
bool history_sort(struct history_work *work, struct history_pair *pairs, uint32_t count);

/* Numbers distinct values from 0, in the order in which they are added. */
struct history_values {
    struct history_pair *slots; /* `index` is the number plus 1; 0 marks a free slot */
    uint64_t mask;
    uint32_t count;
};
bool history_values_init(struct history_work *work, struct history_values *values,
                         uint64_t count_max);
uint32_t history_values_add(struct history_values *values, int64_t value);
/* HISTORY_NONE if the value was not added. */
uint32_t history_values_find(const struct history_values *values, int64_t value);

/* ---- appending text to a key: history_texts.c ---- */

/* Fill work->texts if the history can have appends. False when out of memory. */
bool history_texts_make(struct history_work *work);
/* False if no operation can observe the state, whatever is appended to it. */
bool history_texts_matter(const struct history_work *work, int64_t state);
/* The state after appending the string `value`. */
int64_t history_texts_append(struct history_work *work, int64_t state, int64_t value);

/* ---- verdicts on one part ---- */

enum history_verdict history_decide_log(struct history_work *work, struct history_part part);
enum history_verdict history_decide_set(struct history_work *work, struct history_part part);
/* For kv, counter and lock. With a violation, *stuck is the event that the search could not pass,
 * which is usually close to the first violating event. */
enum history_verdict history_decide_search(struct history_work *work, struct history_part part,
                                           uint32_t *stuck);

/* ---- explanations: history_words.c, history_explain.c, history_lost.c ---- */

/* Begin result->why with the number of writes that a set or a log has lost, if there are any. */
void history_count_losses(struct history_work *work, struct history_result *result);
void history_words_time(uint64_t time_us, struct text *text);

/* In `words`, $a to $d stand for the operations, and $1 to $3 for the numbers. */
struct history_finding {
    const char *anomaly, *words;
    uint32_t ops[4];
    int64_t numbers[3];
};
/* Write the finding to work->explained, if that is set. Returns HISTORY_VIOLATED. */
enum history_verdict history_report(struct history_work *work,
                                    const struct history_finding *finding);
/* Report that $a returned the value $1, which no write explains. If a write of that value has
 * failed, blame it instead of the finding. */
enum history_verdict history_report_unwritten(struct history_work *work, struct history_part part,
                                              const struct history_finding *finding);
/* Add an operation to the result's conflict, if it is new and fits. */
void history_involve(struct history_result *result, uint32_t op);
/* Report why a part of a kv, counter or lock history is violated. Its last event is an ok. */
void history_explain(struct history_work *work, struct history_part part);

#endif
