/* isolation_history.c - records transactions, and numbers their keys and elements. */
#include "base/ensure.h"
#include "sim/history/isolation.h"

#define NAME_OF_TEXT     0x80000000u /* plus its index among the texts */
#define NAME_SHOWN_BYTES 40u

void isolation_history_init(struct isolation_history *history, struct mem *mem)
{
    *history = (struct isolation_history){.mem = mem};
    map_init(&history->elements_by_name, mem, 0);
    history_ops_init(&history->texts, mem, HISTORY_KV);
}

void isolation_history_drop(struct isolation_history *history)
{
    mem_put(history->mem, history->txns, history->txn_room * sizeof(*history->txns));
    mem_put(history->mem, history->steps, history->step_room * sizeof(*history->steps));
    mem_put(history->mem, history->elements, history->element_room * sizeof(*history->elements));
    mem_put(history->mem, history->results, history->result_room * sizeof(*history->results));
    mem_put(history->mem, history->keys, history->key_room * sizeof(*history->keys));
    map_drop(&history->elements_by_name);
    history_ops_drop(&history->texts);
}

/* ---- names ---- */

uint32_t isolation_name_number(struct isolation_history *history, int64_t number)
{
    char buffer[24];
    struct text digits;

    if (number >= 0 && number <= INT32_MAX) {
        return (uint32_t)number;
    }
    text_init(&digits, buffer, sizeof(buffer));
    text_i64(&digits, number);
    return isolation_name_text(history, span_text(buffer));
}

uint32_t isolation_name_text(struct isolation_history *history, struct span text)
{
    const uint32_t index = history_intern(&history->texts, text);

    history->incomplete = history->incomplete || index == HISTORY_NONE;
    return history->incomplete ? 0 : NAME_OF_TEXT + index;
}

void isolation_put_name(struct text *text, const struct isolation_history *history, uint32_t name)
{
    struct span whole;

    if (name < NAME_OF_TEXT) {
        text_u64(text, name);
        return;
    }
    whole = history_name(&history->texts, name - NAME_OF_TEXT);
    for (size_t at = 0; at < whole.len && at < NAME_SHOWN_BYTES; at++) {
        (whole.at[at] == '"' ? text_span : text_quoted)(text, span_make(whole.at + at, 1));
    }
    text_str(text, whole.len > NAME_SHOWN_BYTES ? "..." : "");
}

/* ---- elements ---- */

static bool reserve(struct isolation_history *history, void *array, uint32_t *capacity,
                    uint32_t count, size_t item)
{
    history->incomplete =
        history->incomplete || !mem_reserve(history->mem, array, capacity, count, item);
    return !history->incomplete;
}

/* With the key HISTORY_NONE, this finds a key. The result is void if the history is incomplete. */
static uint32_t find_element(struct isolation_history *history, uint32_t key, uint32_t name)
{
    const uint64_t both = (uint64_t)key << 32 | name;
    const uintptr_t found = (uintptr_t)map_find(&history->elements_by_name, both);
    const uint32_t index = history->element_count;

    if (found != 0) {
        return (uint32_t)(found - 1);
    }
    if (!reserve(history, &history->elements, &history->element_room, index,
                 sizeof(*history->elements)) ||
        !reserve(history, &history->keys, &history->key_room, history->key_count,
                 sizeof(*history->keys)) ||
        map_put(&history->elements_by_name, both, (void *)((uintptr_t)index + 1)) != ERR_OK) {
        history->incomplete = true;
        return 0;
    }
    if (key == HISTORY_NONE) {
        history->keys[history->key_count++] = index;
    }
    history->elements[history->element_count++] = (struct isolation_element){
        .key = key == HISTORY_NONE ? index : key, .name = name, .writer = HISTORY_NONE};
    return index;
}

/* ---- transactions ---- */

void isolation_invoke(struct isolation_history *history, uint32_t client, uint64_t time_us)
{
    if (reserve(history, &history->txns, &history->txn_room, history->txn_count,
                sizeof(*history->txns))) {
        history->txns[history->txn_count++] =
            (struct isolation_txn){.client = client,
                                   .server = HISTORY_NONE,
                                   .first_step = history->step_count,
                                   .outcome = HISTORY_UNKNOWN,
                                   .invoked = history->event_count++,
                                   .completed = HISTORY_NONE,
                                   .invoked_us = time_us};
    }
}

static void add_step(struct isolation_history *history, uint32_t element)
{
    if (reserve(history, &history->steps, &history->step_room, history->step_count,
                sizeof(*history->steps))) {
        history->steps[history->step_count++] = (struct isolation_step){.element = element};
        history->txns[history->txn_count - 1].step_count++;
    }
}

void isolation_add_read(struct isolation_history *history, uint32_t key)
{
    add_step(history, find_element(history, HISTORY_NONE, key));
}

bool isolation_add_append(struct isolation_history *history, uint32_t key, uint32_t value)
{
    const uint32_t element = find_element(history, find_element(history, HISTORY_NONE, key), value);

    if (history->incomplete) {
        return true;
    }
    if (history->elements[element].writer != HISTORY_NONE) {
        return false;
    }
    history->elements[element].writer = history->txn_count - 1;
    add_step(history, element);
    return true;
}

void isolation_add_result(struct isolation_history *history, uint32_t step, uint32_t value)
{
    struct isolation_step *read;
    uint32_t last;
    uint32_t next;

    if (!reserve(history, &history->results, &history->result_room, history->result_count,
                 sizeof(*history->results))) {
        return;
    }
    read = &history->steps[step];
    read->first = read->count == 0 ? history->result_count : read->first;
    ENSURE(read->first + read->count == history->result_count);
    last = isolation_version_of(history, read);
    next = history->elements[last].follower;
    if (next == 0 || history->elements[next].name != value) {
        next = find_element(history, read->element, value);
        history->elements[last].follower = next;
    }
    read->count++;
    history->results[history->result_count++] = next;
}

void isolation_complete(struct isolation_history *history, uint32_t txn,
                        enum history_outcome outcome, uint32_t server, uint64_t time_us)
{
    if (!history->incomplete) {
        struct isolation_txn *it = &history->txns[txn];

        ENSURE(it->completed == HISTORY_NONE);
        it->outcome = outcome;
        it->server = server;
        it->completed = history->event_count++;
        it->completed_us = time_us;
    }
}
