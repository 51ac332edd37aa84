#include "sim/history/history.h"

#include "base/ensure.h"
#include "base/hash.h"

/* history.c - the vocabulary of histories, and the recording of events. */

struct history_name {
    uint32_t index, len;
    uint32_t last_op; /* of the client with this name, or HISTORY_NONE */
    uint8_t text[];
};

#define X(name, text) text,
static const char *const service_names[] = {HISTORY_SERVICE_MAP(X)};
static const char *const function_names[] = {HISTORY_FUNCTION_MAP(X)};
static const char *const outcome_names[] = {HISTORY_OUTCOME_MAP(X)};
static const char *const verdict_names[] = {HISTORY_VERDICT_MAP(X)};
#undef X

const char *history_service_name(enum history_service service)
{
    return service_names[service];
}

const char *history_function_name(enum history_function function)
{
    return function_names[function];
}

const char *history_outcome_name(enum history_outcome outcome)
{
    return outcome_names[outcome];
}

const char *history_verdict_name(enum history_verdict verdict)
{
    return verdict_names[verdict];
}

uint32_t history_members(enum history_service service, enum history_function function)
{
    static const uint8_t members[HISTORY_SERVICE_COUNT][HISTORY_FUNCTION_COUNT] = {
        [HISTORY_KV] = {[HISTORY_GET] = HISTORY_HAS_KEY | HISTORY_HAS_RESULT,
                        [HISTORY_PUT] = HISTORY_HAS_KEY | HISTORY_HAS_VALUE,
                        [HISTORY_CAS] = HISTORY_HAS_KEY | HISTORY_HAS_EXPECTED | HISTORY_HAS_VALUE |
                                        HISTORY_HAS_RESULT},
        [HISTORY_LOG] = {[HISTORY_APPEND] = HISTORY_HAS_VALUE | HISTORY_HAS_RESULT,
                         [HISTORY_READ] = HISTORY_HAS_VALUES},
        [HISTORY_SET] = {[HISTORY_ADD] = HISTORY_HAS_VALUE, [HISTORY_READ] = HISTORY_HAS_VALUES},
        [HISTORY_COUNTER] = {[HISTORY_ADD] = HISTORY_HAS_VALUE,
                             [HISTORY_READ] = HISTORY_HAS_RESULT},
        [HISTORY_LOCK] = {[HISTORY_ACQUIRE] = HISTORY_HAS_KEY | HISTORY_HAS_RESULT,
                          [HISTORY_RELEASE] = HISTORY_HAS_KEY | HISTORY_HAS_RESULT},
    };

    return members[service][function];
}

uint32_t history_members_in(const struct history_ops *history, enum history_function function)
{
    if (!history->named) {
        return history_members(history->service, function);
    }
    return HISTORY_HAS_KEY |
           (function == HISTORY_APPEND ? (uint32_t)HISTORY_HAS_VALUE
                                       : history_members(history->service, function));
}

void history_ops_init(struct history_ops *history, struct mem *mem, enum history_service service)
{
    ENSURE(service < HISTORY_SERVICE_COUNT);
    *history = (struct history_ops){.mem = mem, .service = service};
    map_init(&history->names_by_hash, mem, 0);
}

void history_ops_drop(struct history_ops *history)
{
    struct mem *mem = history->mem;

    for (uint32_t i = 0; i < history->op_count; i++) {
        mem_put(mem, history->ops[i].values, history->ops[i].value_count * sizeof(int64_t));
    }
    for (uint32_t i = 0; i < history->name_count; i++) {
        mem_put(mem, history->names[i], sizeof(struct history_name) + history->names[i]->len);
    }
    mem_put(mem, history->ops, history->op_room * sizeof(struct history_op));
    mem_put(mem, history->events, history->event_room * sizeof(uint32_t));
    mem_put(mem, history->names, history->name_room * sizeof(struct history_name *));
    map_drop(&history->names_by_hash);
    history_ops_init(history, mem, history->service);
}

/* Names with the same hash take consecutive map keys. If `text` is new, *hash is a free key. */
static struct history_name *history_seek(const struct history_ops *history, struct span text,
                                         uint64_t *hash)
{
    struct history_name *name;

    *hash = hash_bytes(text, 0);
    while ((name = map_find(&history->names_by_hash, *hash)) != NULL &&
           !span_equal(span_make(name->text, name->len), text)) {
        ++*hash;
    }
    return name;
}

uint32_t history_intern(struct history_ops *history, struct span text)
{
    uint64_t hash;
    struct history_name *name = history_seek(history, text, &hash);

    if (name != NULL) {
        return name->index;
    }
    if (!mem_reserve(history->mem, &history->names, &history->name_room, history->name_count,
                     sizeof(struct history_name *))) {
        return HISTORY_NONE;
    }
    name = mem_get(history->mem, sizeof(*name) + text.len);
    if (name == NULL || map_put(&history->names_by_hash, hash, name) != ERR_OK) {
        mem_put(history->mem, name, sizeof(*name) + text.len);
        return HISTORY_NONE;
    }
    name->index = history->name_count;
    name->len = (uint32_t)text.len;
    name->last_op = HISTORY_NONE;
    if (text.len > 0) {
        memcpy(name->text, text.at, text.len);
    }
    history->names[history->name_count++] = name;
    return name->index;
}

static bool history_reserve_event(struct history_ops *history)
{
    return mem_reserve(history->mem, &history->events, &history->event_room, history->event_count,
                       sizeof(uint32_t));
}

enum err history_invoke(struct history_ops *history, const struct history_call *call, uint32_t *op)
{
    uint32_t members = history_members_in(history, call->function);
    struct span key = (members & HISTORY_HAS_KEY) != 0 ? call->key : span_text("");
    struct history_op made = {.function = call->function,
                              .outcome = HISTORY_UNKNOWN,
                              .invoked = history->event_count,
                              .completed = HISTORY_NONE,
                              .invoked_us = call->time_us,
                              .value = (members & HISTORY_HAS_VALUE) != 0 ? call->value : 0,
                              .expected =
                                  (members & HISTORY_HAS_EXPECTED) != 0 ? call->expected : 0};

    ENSURE(members != 0);
    if (history->op_count == HISTORY_OPS_MAX || key.len > HISTORY_NAME_BYTES_MAX ||
        call->client.len > HISTORY_NAME_BYTES_MAX) {
        history->incomplete = true;
        return ERR_LONG;
    }
    made.client = history_intern(history, call->client);
    made.key = history_intern(history, key);
    if (made.client == HISTORY_NONE || made.key == HISTORY_NONE ||
        !history_reserve_event(history) ||
        !mem_reserve(history->mem, &history->ops, &history->op_room, history->op_count,
                     sizeof(made))) {
        history->incomplete = true;
        return ERR_MEMORY;
    }
    *op = history->op_count++;
    history->ops[*op] = made;
    history->names[made.client]->last_op = *op;
    history->events[history->event_count++] = *op;
    return ERR_OK;
}

enum err history_complete(struct history_ops *history, uint32_t op,
                          const struct history_reply *reply)
{
    struct history_op *it;
    uint32_t members;

    ENSURE(op < history->op_count);
    it = &history->ops[op];
    ENSURE(it->completed == HISTORY_NONE);
    members = reply->outcome == HISTORY_OK ? history_members_in(history, it->function) : 0;
    if (!history_reserve_event(history)) {
        history->incomplete = true;
        return ERR_MEMORY;
    }
    if ((members & HISTORY_HAS_VALUES) != 0 && reply->value_count > 0) {
        it->values = mem_get(history->mem, reply->value_count * sizeof(int64_t));
        if (it->values == NULL) {
            history->incomplete = true;
            return ERR_MEMORY;
        }
        memcpy(it->values, reply->values, reply->value_count * sizeof(int64_t));
        it->value_count = reply->value_count;
    }
    it->result = (members & HISTORY_HAS_RESULT) != 0 ? reply->result : 0;
    it->outcome = reply->outcome;
    it->completed = history->event_count;
    it->completed_us = reply->time_us;
    history->events[history->event_count++] = op;
    return ERR_OK;
}

struct span history_name(const struct history_ops *history, uint32_t name)
{
    ENSURE(name < history->name_count);
    return span_make(history->names[name]->text, history->names[name]->len);
}

uint32_t history_find_name(const struct history_ops *history, struct span text)
{
    uint64_t hash;
    const struct history_name *name = history_seek(history, text, &hash);

    return name == NULL ? HISTORY_NONE : name->index;
}

uint32_t history_open_op(const struct history_ops *history, struct span client)
{
    uint32_t name = history_find_name(history, client);
    uint32_t op = name == HISTORY_NONE ? HISTORY_NONE : history->names[name]->last_op;

    return op != HISTORY_NONE && history->ops[op].completed == HISTORY_NONE ? op : HISTORY_NONE;
}
