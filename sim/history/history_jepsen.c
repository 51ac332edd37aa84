#include "base/array.h"
#include "base/json.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/history/jepsen_file.h"

/* history_jepsen.c - turns Jepsen's operations into the events of a history.
 *
 * A value becomes the index of its name. The name of a string is a quote and then its bytes, so
 * that "1" differs from 1. Name 0 is the initial value, which is usually nil.
 *
 * Source: knossos.history, knossos.model, jepsen.independent, jepsen.checker, jepsen.print. */

#define JEPSEN_NAME_BYTES_MAX  (HISTORY_NAME_BYTES_MAX - 16u) /* leaves space for "process " */
#define JEPSEN_VALUE_BYTES_MAX (1u << 20)

struct jepsen {
    struct jepsen_file file;
    struct history_ops *history;
    struct bytes client, key, value;
    struct bytes elements;
    bool keyed, knows_keyed, has_initial;
};

/* ---- values ---- */

/* Append the name of a scalar. Equal values get equal names: 1, +1 and 1N are the same. */
static bool jepsen_name(struct jepsen *read, const struct edn_form *form, struct bytes *out)
{
    bool value = out == &read->value;
    bool null = read->file.format == EDN_FORMAT_JSON && form->kind == EDN_ATOM &&
                span_is(form->text, "null");
    struct span text = form->kind == EDN_ABSENT || null ? span_text("nil") : form->text;
    struct span digits = text;
    int64_t number = 0;

    if (form->kind > EDN_STRING) {
        return jepsen_fail(&read->file, form->start,
                           "expected a number, a string, a keyword or nil; Knossos can check a "
                           "model with other values");
    }
    if (text.len > (value ? JEPSEN_VALUE_BYTES_MAX : JEPSEN_NAME_BYTES_MAX)) {
        return jepsen_fail(&read->file, form->start,
                           value ? "this value is longer than the limit of 1 MiB"
                                 : "this key or process is longer than the limit of 240 bytes");
    }
    if (form->kind == EDN_STRING) {
        bytes_u8(out, '"');
        if (!json_unescape(text, out)) {
            return jepsen_fail(&read->file, form->start, "this string has an invalid escape");
        }
    } else {
        digits.len -= text.at[text.len - 1] == 'N';
        digits = text.at[0] == '+' ? span_make(digits.at + 1, digits.len - 1) : digits;
        text = text_parse_i64(digits, &number) == ERR_OK ? digits : text;
        bytes_raw(out, text.at, text.len);
    }
    read->file.err = out->failed ? ERR_MEMORY : ERR_OK;
    return !out->failed;
}

static bool jepsen_value(struct jepsen *read, const struct edn_form *form, int64_t *value)
{
    bytes_clear(&read->value);
    if (read->history->service == HISTORY_COUNTER) {
        return (form->kind == EDN_ATOM && jepsen_name(read, form, &read->value) &&
                text_parse_i64(bytes_span(&read->value), value) == ERR_OK) ||
               jepsen_fail(&read->file, form->start,
                           "the values of a counter must be 64-bit integers");
    }
    if (!jepsen_name(read, form, &read->value)) {
        return false;
    }
    *value = history_intern(read->history, bytes_span(&read->value));
    read->file.err = *value == HISTORY_NONE ? ERR_MEMORY : ERR_OK;
    return read->file.err == ERR_OK;
}

static bool jepsen_elements(struct jepsen *read, const struct edn_form *form)
{
    struct edn_reader in = jepsen_open(&read->file, form);
    struct edn_form item = {0};
    int64_t value;

    bytes_clear(&read->elements);
    if (form->kind != EDN_LIST && form->kind != EDN_SET) {
        return jepsen_is(form, "nil|null") ||
               jepsen_fail(&read->file, form->start, "a read of a set must return a collection");
    }
    while (jepsen_next(&read->file, &in, &item) && jepsen_value(read, &item, &value)) {
        bytes_raw(&read->elements, &value, sizeof(value));
    }
    read->file.err = read->elements.failed ? ERR_MEMORY : read->file.err;
    return read->file.err == ERR_OK;
}

/* ---- the kind of history ---- */

enum jepsen_kind {
    JEPSEN_READS, /* any kind but a mutex */
    JEPSEN_KV,
    JEPSEN_MUTEX,
    JEPSEN_ADDS, /* a set or a counter */
    JEPSEN_OTHER
};
static const struct jepsen_function {
    const char *words;
    enum jepsen_kind kind;
    enum history_function function;
    const char *advice;
} jepsen_functions[] = {
    {"read|r|get", JEPSEN_READS, .function = HISTORY_GET},
    {"write|w|put|set", JEPSEN_KV, .function = HISTORY_PUT},
    {"cas|cas!|compare-and-set|compare-and-swap|compare_and_set|compare_and_swap|compareAndSet|"
     "compareAndSwap",
     JEPSEN_KV, .function = HISTORY_CAS},
    {"append", JEPSEN_KV, .function = HISTORY_APPEND},
    {"acquire|lock|release|unlock", JEPSEN_MUTEX, .function = HISTORY_CAS},
    {"add", JEPSEN_ADDS, .function = HISTORY_ADD},
    {"txn", JEPSEN_OTHER,
     .advice = "transactions, but this one has other operations too; Elle may check it"},
    {"enqueue|dequeue|drain", JEPSEN_OTHER,
     .advice = "a queue, which Jepsen's checker/total-queue checks"},
    {"transfer", JEPSEN_OTHER, .advice = "a bank, which jepsen.tests.bank checks"},
    {"send|poll|assign|subscribe", JEPSEN_OTHER,
     .advice = "Kafka-style logs, which jepsen.tests.kafka checks"},
    {"generate", JEPSEN_OTHER, .advice = "unique IDs, which Jepsen's checker/unique-ids checks"},
    {"broadcast", JEPSEN_OTHER, .advice = "a broadcast, which Jepsen's checker/set-full checks"},
    {NULL, JEPSEN_OTHER, .advice = "another kind, for which Knossos needs a model of your own"},
};

static const struct jepsen_function *jepsen_look_up(const struct edn_form *f)
{
    const struct jepsen_function *found = jepsen_functions;

    while (found->words != NULL && !jepsen_is(f, found->words)) {
        found++;
    }
    return found;
}

static bool jepsen_refuse(struct jepsen *read, const struct edn_form *f, const char *advice)
{
    struct span word = jepsen_word(f);
    char buffer[sizeof(read->file.problem->why)];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, ":f must be an operation of a register, mutex, set or counter, but :");
    text_quoted(&why, span_make(word.at, MIN(word.len, 24)));
    text_format(&why, " belongs to a history of %s", advice);
    return jepsen_fail(&read->file, f->start, f->kind == EDN_ABSENT ? ":f is missing" : buffer);
}

/* The first operation that is not a read gives the kind. After an add, the first result does. */
static void jepsen_classify(struct jepsen *read)
{
    struct history_problem problem = {0};
    struct jepsen_file ahead = read->file;
    struct history_ops *history = read->history;
    struct jepsen_map map;
    struct edn_form items[4] = {0};
    bool tuples = false;

    ahead.problem = &problem; /* the second pass reports the errors, in their order */
    while (jepsen_next_map(&ahead, &map)) {
        const struct jepsen_function *found = jepsen_look_up(&map.f);

        if (jepsen_is(&map.process, "nemesis") ||
            (found->kind != JEPSEN_READS && !jepsen_is(&map.type, "invoke"))) {
            continue;
        }
        if (found->kind == JEPSEN_OTHER) {
            jepsen_refuse(read, &map.f, found->advice);
        }
        if (found->kind == JEPSEN_ADDS) {
            history->service = HISTORY_SET;
            tuples =
                map.key.kind == EDN_ABSENT && jepsen_items(&read->file, &map.value, items) == 2;
            read->keyed = tuples || map.key.kind != EDN_ABSENT;
            read->knows_keyed = true;
        } else if (found->kind != JEPSEN_READS) {
            history->mutex = found->kind == JEPSEN_MUTEX && history->service == HISTORY_KV;
            return;
        } else if (history->service == HISTORY_SET && jepsen_is(&map.type, "ok")) {
            map.value =
                tuples && jepsen_items(&read->file, &map.value, items) == 2 ? items[1] : map.value;
            if (!jepsen_is(&map.value, "nil|null")) {
                history->service = map.value.kind == EDN_ATOM ? HISTORY_COUNTER : HISTORY_SET;
                return;
            }
        }
    }
}

/* ---- events ---- */

static bool jepsen_function(struct jepsen *read, const struct edn_form *f,
                            struct history_call *call)
{
    const struct jepsen_function *found = jepsen_look_up(f);
    struct history_ops *history = read->history;
    enum jepsen_kind kind = history->mutex                   ? JEPSEN_MUTEX
                            : history->service == HISTORY_KV ? JEPSEN_KV
                                                             : JEPSEN_ADDS;

    if (found->kind != kind && (found->kind != JEPSEN_READS || kind == JEPSEN_MUTEX)) {
        return jepsen_refuse(read, f,
                             found->advice != NULL ? found->advice
                                                   : "another kind than the earlier operations");
    }
    if (found->function == HISTORY_APPEND && read->has_initial) {
        return jepsen_fail(&read->file, f->start,
                           "a history with :append cannot have an initial value");
    }
    call->function =
        kind == JEPSEN_ADDS && found->kind == JEPSEN_READS ? HISTORY_READ : found->function;
    history->registers =
        history->registers && kind != JEPSEN_ADDS && !jepsen_is(f, "get|put|append");
    return true;
}

/* Move a key in the value to map->key, and the two values of a cas to `pair`. */
static bool jepsen_unpack(struct jepsen *read, struct jepsen_map *map, bool cas,
                          struct edn_form pair[2])
{
    static const char *const names[] = {"key|k", "value|v", "from|old|expected|expect", "to|new",
                                        NULL};
    struct edn_form items[4] = {0};
    struct edn_form *const members[] = {&items[0], &items[1], &pair[0], &pair[1], NULL};
    bool keyless =
        map->key.kind == EDN_ABSENT && (read->history->service != HISTORY_SET || read->keyed);
    uint32_t count = jepsen_items(&read->file, &map->value, items);

    if (map->value.kind == EDN_MAP && !jepsen_members(&read->file, &map->value, names, members)) {
        return false;
    }
    if (keyless && (map->value.kind == EDN_MAP ? items[0].kind != EDN_ABSENT
                    : cas ? count == 3 || (count == 2 && items[1].kind == EDN_LIST)
                          : count == 2)) {
        map->key = items[0];
        map->value = items[1];
    }
    if (!cas || (pair[0].kind != EDN_ABSENT && pair[1].kind != EDN_ABSENT)) {
        return true;
    }
    if (count == 3 && keyless) {
        pair[0] = items[1];
        pair[1] = items[2];
        return true;
    }
    count = jepsen_items(&read->file, &map->value, items);
    pair[0] = items[0];
    pair[1] = items[1];
    return count == 2 ||
           jepsen_fail(&read->file, map->value.start, "the value of :cas must be [expected new]");
}

/* Read the key and the values. The result of a read goes to call->value or read->elements. A read
 * may name its key only at its end, and any operation only at its start, in `invoked`. */
static bool jepsen_arguments(struct jepsen *read, struct jepsen_map *map, struct history_call *call,
                             const struct history_op *invoked)
{
    struct history_ops *history = read->history;
    bool reads = call->function == HISTORY_GET || call->function == HISTORY_READ;
    bool bare = invoked != NULL && !reads && map->value.kind == EDN_ABSENT;
    struct edn_form pair[2] = {0};

    bytes_clear(&read->key);
    if (!jepsen_unpack(read, map, call->function == HISTORY_CAS && !history->mutex && !bare,
                       pair) ||
        (map->key.kind != EDN_ABSENT && !jepsen_name(read, &map->key, &read->key))) {
        return false;
    }
    call->key = read->key.len > 0 ? bytes_span(&read->key)
                : invoked != NULL ? history_name(history, invoked->key)
                                  : span_text("");
    if (reads && invoked == NULL) {
        return true;
    }
    if (read->knows_keyed && read->keyed != (call->key.len > 0)) {
        return jepsen_fail(&read->file, map->value.start,
                           "either all operations or none must have a key, as :key or as "
                           ":value [key value]");
    }
    read->keyed = call->key.len > 0;
    read->knows_keyed = true;
    if (history->mutex) {
        bool acquires = jepsen_is(&map->f, "acquire|lock");

        *(acquires ? &call->value : &call->expected) = history_intern(history, span_text("locked"));
        return invoked == NULL ||
               !jepsen_is(&map->value, map->client.kind == EDN_ABSENT ? "false" : "0|1") ||
               jepsen_fail(&read->file, map->value.start,
                           "a mutex has no results, and a refusal must have the type :fail; for "
                           "a lock of the simulator, check the history in JSON lines");
    }
    if (bare) {
        call->expected = invoked->expected;
        call->value = invoked->value;
        return true;
    }
    if (call->function == HISTORY_APPEND && map->value.kind != EDN_STRING) {
        return jepsen_fail(
            &read->file, map->value.start,
            "the value of :append must be a string; appends to lists belong in a :txn");
    }
    if (call->function == HISTORY_CAS) {
        return jepsen_value(read, &pair[0], &call->expected) &&
               jepsen_value(read, &pair[1], &call->value);
    }
    return reads && history->service == HISTORY_SET ? jepsen_elements(read, &map->value)
                                                    : jepsen_value(read, &map->value, &call->value);
}

/* After :fail and :info, clients put anything into :value, so only the invocation counts. */
static void jepsen_complete(struct jepsen *read, struct jepsen_map *map, struct history_call *call,
                            uint32_t open)
{
    struct history_op *op = &read->history->ops[open];
    struct history_reply reply = {.outcome = jepsen_outcome(map), .time_us = call->time_us};
    bool reads = op->function == HISTORY_GET || op->function == HISTORY_READ;
    bool ok = reply.outcome == HISTORY_OK;

    if (!jepsen_function(read, &map->f, call) || (ok && !jepsen_arguments(read, map, call, op))) {
        return;
    }
    if (ok && reads && history_name(read->history, op->key).len == 0) {
        op->key = history_intern(read->history, call->key);
    }
    if (op->key == HISTORY_NONE) {
        read->file.err = ERR_MEMORY;
        return;
    }
    if (op->function != call->function ||
        (ok && (!span_equal(history_name(read->history, op->key), call->key) ||
                op->expected != call->expected || (!reads && op->value != call->value)))) {
        jepsen_fail(&read->file, NULL,
                    "the operation or its arguments differ from those that this process invoked");
        return;
    }
    reply.result = op->function == HISTORY_CAS ? op->expected : call->value;
    reply.values = (const int64_t *)(const void *)read->elements.at;
    reply.value_count = (uint32_t)(read->elements.len / sizeof(int64_t));
    op->completed_line = read->file.problem->line;
    read->file.err = history_complete(read->history, open, &reply);
}

static void jepsen_event(struct jepsen *read, struct jepsen_map *map)
{
    struct history_call call = {.client = bytes_span(&read->client),
                                .time_us = jepsen_time_us(map)};
    uint32_t op = history_open_op(read->history, call.client);
    enum jepsen_event event = jepsen_event_of(&read->file, map, op != HISTORY_NONE);

    if (event == JEPSEN_COMPLETES) {
        jepsen_complete(read, map, &call, op);
    } else if (event == JEPSEN_INVOKES && jepsen_function(read, &map->f, &call) &&
               jepsen_arguments(read, map, &call, NULL)) {
        read->file.err = history_invoke(read->history, &call, &op);
        if (read->file.err == ERR_OK) {
            read->history->ops[op].invoked_line = read->file.problem->line;
        }
    }
}

static void jepsen_operation(struct jepsen *read, struct jepsen_map *map)
{
    bytes_clear(&read->client);
    bytes_str(&read->client, "process ");
    if (map->process.kind == EDN_ABSENT) {
        jepsen_fail(&read->file, NULL, ":process is missing");
    } else if (!jepsen_is(&map->process, "nemesis") &&
               jepsen_name(read, &map->process, &read->client)) {
        jepsen_event(read, map);
    }
}

/* A store with :get, :put or :append returns "" for a key that was never written. */
static void jepsen_merge_empty(struct history_ops *history)
{
    uint32_t empty = history_find_name(history, span_text("\""));

    if (history->registers || history->service != HISTORY_KV || empty == HISTORY_NONE) {
        return;
    }
    history->initial = empty;
    for (uint32_t i = 0; i < history->op_count; i++) {
        struct history_op *op = &history->ops[i];

        op->value = op->value == empty ? 0 : op->value;
        op->expected = op->expected == empty ? 0 : op->expected;
        op->result = op->result == empty ? 0 : op->result;
    }
}

/* Make it name 0. */
static void jepsen_set_initial(struct jepsen *read, struct span initial)
{
    struct edn_reader in = {.rest = initial};
    struct edn_form form = {EDN_STRING, read->file.counted, initial};
    struct edn_form token;
    int64_t value;

    if (initial.len == 0) {
        form.kind = EDN_ABSENT;
    } else if (edn_next(&in, &token) && in.rest.len == 0 && token.kind <= EDN_STRING &&
               (token.kind == EDN_STRING || strchr(":+-0123456789", initial.at[0]) != NULL ||
                jepsen_is(&token, "nil|null|true|false"))) {
        form.kind = token.kind == EDN_ATOM && jepsen_is(&token, "null") ? EDN_ABSENT : token.kind;
        form.text = token.text;
    }
    read->has_initial = initial.len > 0;
    if (!jepsen_value(read, &form, &value) && read->file.err == ERR_FORMAT) {
        read->file.err = ERR_OK;
        jepsen_fail(&read->file, NULL, "the initial value has an invalid escape");
    }
}

enum err history_read_jepsen(struct history_ops *history, struct span text, struct span initial,
                             struct history_problem *problem)
{
    struct jepsen read = {.history = history};
    struct bytes *const buffers[] = {&read.client, &read.key, &read.value, &read.elements};
    struct jepsen_map map;
    bool any = false;

    jepsen_file_init(&read.file, text, problem);
    history->named = true;
    history->registers = true;
    for (uint32_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        bytes_init(buffers[i], history->mem);
    }
    jepsen_set_initial(&read, initial);
    jepsen_classify(&read);
    while (jepsen_next_map(&read.file, &map)) {
        jepsen_operation(&read, &map);
        any = true;
    }
    if (!any) {
        jepsen_fail(&read.file, NULL, "the file has no operations");
    }
    if (!read.has_initial) {
        jepsen_merge_empty(history);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        bytes_drop(buffers[i]);
    }
    return read.file.err;
}
