#include "sim/history/history_in.h"

/* history_texts.c - the states of a key to which clients append text.
 *
 * A trie holds the values that some operation observes. A text that begins none of them cannot be
 * observed before the next put, so all such texts are one state. Without that, n concurrent appends
 * would lead to n! states. Any other state is a name, or the number of names plus a trie node. */

#define TEXTS_UNSEEN (-1)

struct history_letter {
    uint32_t child, sibling; /* 0: none */
    uint32_t name;           /* of the observed value that ends here; 0: none */
    uint8_t byte;
};

/* The node that `text` leads to from `at`; HISTORY_NONE if it is missing and was not added. */
static uint32_t texts_walk(struct history_work *work, uint32_t at, struct span text, bool add)
{
    struct history_texts *texts = &work->texts;

    for (size_t i = 0; i < text.len && at != HISTORY_NONE; i++) {
        uint32_t next = texts->letters[at].child;

        while (next != 0 && texts->letters[next].byte != text.at[i]) {
            next = texts->letters[next].sibling;
        }
        if (next == 0 && add &&
            history_grow(work, &texts->letters, &texts->room, (uint64_t)texts->count + 1,
                         sizeof(struct history_letter))) {
            next = texts->count++;
            texts->letters[next] =
                (struct history_letter){.sibling = texts->letters[at].child, .byte = text.at[i]};
            texts->letters[at].child = next;
        }
        at = next == 0 ? HISTORY_NONE : next;
    }
    return at;
}

bool history_texts_make(struct history_work *work)
{
    const struct history_ops *history = work->history;
    struct history_texts *texts = &work->texts;

    if (!history->named || history->registers || history->service != HISTORY_KV) {
        return true;
    }
    texts->count = 1;
    texts->ends = history_get(work, history->name_count, sizeof(uint32_t));
    if (texts->ends == NULL ||
        !history_grow(work, &texts->letters, &texts->room, 2, sizeof(struct history_letter))) {
        return false;
    }
    texts->ends[0] = texts_walk(work, 0, span_text("\""), true);
    for (uint32_t i = 0; i < history->op_count; i++) {
        const struct history_op *op = &history->ops[i];
        uint32_t name = (uint32_t)(op->function == HISTORY_CAS ? op->expected : op->result);

        if (texts->ends[name] == 0) {
            texts->ends[name] = texts_walk(work, 0, history_name(history, name), true);
            if (texts->ends[name] == HISTORY_NONE) {
                return false;
            }
            texts->letters[texts->ends[name]].name = name;
        }
    }
    for (uint32_t name = 1; name < history->name_count; name++) {
        if (texts->ends[name] == 0) {
            texts->ends[name] = texts_walk(work, 0, history_name(history, name), false);
        }
    }
    return true;
}

bool history_texts_matter(const struct history_work *work, int64_t state)
{
    return state != TEXTS_UNSEEN &&
           (state >= work->history->name_count || work->texts.ends[state] != HISTORY_NONE);
}

int64_t history_texts_append(struct history_work *work, int64_t state, int64_t value)
{
    const struct history_ops *history = work->history;
    struct span text = history_name(history, (uint32_t)value);
    int64_t names = history->name_count;
    uint32_t at;

    if (value == 0) {
        return state;
    }
    if (state == TEXTS_UNSEEN ||
        (state > 0 && state < names && history_name(history, (uint32_t)state).at[0] != '"')) {
        return TEXTS_UNSEEN;
    }
    work->steps += text.len / 16;
    at = state < names ? work->texts.ends[state] : (uint32_t)(state - names);
    at = texts_walk(work, at, span_make(text.at + 1, text.len - 1), false);
    if (at == HISTORY_NONE) {
        return TEXTS_UNSEEN;
    }
    return work->texts.letters[at].name != 0 ? (int64_t)work->texts.letters[at].name : names + at;
}
