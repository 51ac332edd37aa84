#include "tests/sim/help_history.h"

#include "base/ensure.h"
#include "base/rand.h"

#include <stdlib.h>

#define NAMES_MAX 128u
#define LATE_MAX  8u

/* The sequential specification. Entries past `count` are unused, so copies may share `list`. */
struct store {
    int64_t cells[NAMES_MAX];
    int64_t *list;
    uint32_t count;
};

static bool store_has(const struct store *store, int64_t value)
{
    for (uint32_t i = 0; i < store->count; i++) {
        if (store->list[i] == value) {
            return true;
        }
    }
    return false;
}

static int64_t store_apply(struct store *store, enum history_service service,
                           const struct history_op *op)
{
    int64_t *cell = &store->cells[op->key];
    int64_t before = *cell;
    int64_t me = op->client + 1;

    if (op->function == HISTORY_PUT || (op->function == HISTORY_CAS && before == op->expected)) {
        *cell = op->value;
    } else if (op->function == HISTORY_ADD && service == HISTORY_COUNTER) {
        *cell = (int64_t)((uint64_t)before + (uint64_t)op->value);
    } else if (op->function == HISTORY_APPEND ||
               (op->function == HISTORY_ADD && !store_has(store, op->value))) {
        store->list[store->count] = op->value;
        return store->count++;
    } else if (op->function == HISTORY_ACQUIRE) {
        *cell = before == 0 ? me : before;
        return *cell == me;
    } else if (op->function == HISTORY_RELEASE) {
        *cell = before == me ? 0 : before;
        return before == me;
    }
    return before;
}

/* ---- the generator ---- */

struct client {
    bool busy, applied;
    uint32_t op;
    struct history_reply reply;
    int64_t *values;
};
struct maker {
    struct history_ops *history;
    const struct help_history_shape *shape;
    struct rand rand;
    struct store store;
    struct client clients[HELP_HISTORY_CLIENTS_MAX];
    uint32_t late[LATE_MAX], late_count;
};

static uint32_t below(struct maker *maker, uint32_t bound)
{
    return (uint32_t)rand_below(&maker->rand, bound);
}

static int64_t make_value(struct maker *maker, uint32_t unique)
{
    const struct help_history_shape *shape = maker->shape;
    int64_t value = shape->values == 0 ? unique : below(maker, shape->values);

    return (int64_t)((uint64_t)(value + shape->offset) *
                     (uint64_t)(shape->factor == 0 ? 1 : shape->factor));
}

static void make_invocation(struct maker *maker, uint32_t index)
{
    struct history_ops *history = maker->history;
    struct client *client = &maker->clients[index];
    char name[] = {'c', (char)('0' + index / 10), (char)('0' + index % 10), 0};
    char key[] = {(char)('a' + below(maker, maker->shape->keys)), 0};
    struct history_call call = {
        .client = span_text(name), .key = span_text(key), .time_us = history->event_count / 3};
    uint32_t fate = below(maker, 100);

    do {
        call.function = (enum history_function)below(maker, HISTORY_FUNCTION_COUNT);
    } while (history_members(history->service, call.function) == 0);
    call.value = make_value(maker, history->op_count + 1);
    call.expected = make_value(maker, history->op_count - below(maker, 4));
    ENSURE(history_invoke(history, &call, &client->op) == ERR_OK);
    if (call.function == HISTORY_CAS && below(maker, 2) == 0) {
        history->ops[client->op].expected = maker->store.cells[history->ops[client->op].key];
    }
    client->busy = true;
    client->applied = false;
    client->reply = (struct history_reply){.outcome = HISTORY_OK, .values = client->values};
    if (fate < maker->shape->unknown_percent) {
        client->reply.outcome = HISTORY_UNKNOWN;
    } else if (fate < maker->shape->unknown_percent + maker->shape->failed_percent) {
        client->reply.outcome = HISTORY_FAILED;
    }
}

static void make_effect(struct maker *maker, struct client *client)
{
    const struct history_ops *history = maker->history;
    uint32_t fate = client->reply.outcome == HISTORY_UNKNOWN ? below(maker, 8) : 8;

    client->applied = true;
    if (fate == maker->shape->lost_eighths && maker->late_count < LATE_MAX) {
        maker->late[maker->late_count++] = client->op;
    }
    if (client->reply.outcome == HISTORY_FAILED || fate <= maker->shape->lost_eighths) {
        return;
    }
    client->reply.result = store_apply(&maker->store, history->service, &history->ops[client->op]);
    client->reply.value_count = maker->store.count;
    memcpy(client->values, maker->store.list, maker->store.count * sizeof(int64_t));
    if (history->service == HISTORY_SET && maker->store.count > 1 && maker->shape->ops < 100) {
        uint32_t other = below(maker, maker->store.count);

        client->values[0] = maker->store.list[other];
        client->values[other] = maker->store.list[0];
    }
}

static void make_wrong(struct maker *maker, struct client *client)
{
    struct history_reply *reply = &client->reply;
    uint32_t how = below(maker, 6);
    uint32_t place = below(maker, reply->value_count + 1);
    int64_t value = make_value(maker, maker->history->op_count - below(maker, 5));

    if (how == 0) {
        reply->outcome = HISTORY_FAILED;
    } else if (maker->history->service == HISTORY_LOCK) {
        reply->result = how == 1 && below(maker, 10) == 0 ? 2 : !reply->result;
    } else if (how <= 2) {
        reply->result = (int64_t)((uint64_t)reply->result + (how == 1 ? 1 : UINT64_MAX));
        client->values[place] = value;
        reply->value_count += place == reply->value_count;
    } else {
        reply->result = how == 3 ? value : maker->history->ops[client->op - client->op / 2].result;
        if (reply->value_count > 0) {
            client->values[place] = client->values[reply->value_count - 1];
            reply->value_count -= how > 3;
        }
    }
}

void help_history_make(struct history_ops *history, const struct help_history_shape *shape,
                       uint64_t seed)
{
    size_t capacity = shape->ops + 2;
    struct maker maker = {.history = history, .shape = shape};

    maker.store.list = calloc(capacity * (shape->clients + 1), sizeof(int64_t));
    ENSURE(maker.store.list != NULL && shape->clients <= HELP_HISTORY_CLIENTS_MAX);
    rand_init(&maker.rand, seed);
    for (uint32_t i = 0; i < shape->clients; i++) {
        maker.clients[i].values = maker.store.list + capacity * (i + 1);
    }
    while (history->op_count < shape->ops || below(&maker, 8 * shape->clients) != 0) {
        uint32_t index = below(&maker, shape->clients);
        struct client *client = &maker.clients[index];

        if (maker.late_count > 0 && below(&maker, 12) == 0) {
            store_apply(&maker.store, history->service,
                        &history->ops[maker.late[--maker.late_count]]);
        } else if (!client->busy && history->op_count < shape->ops) {
            make_invocation(&maker, index);
        } else if (client->busy && !client->applied) {
            make_effect(&maker, client);
        } else if (client->busy) {
            if (below(&maker, 100) < shape->wrong_percent && client->op >= shape->wrong_from) {
                make_wrong(&maker, client);
            }
            client->reply.time_us = history->event_count / 3;
            ENSURE(history_complete(history, client->op, &client->reply) == ERR_OK);
            client->busy = false;
        }
    }
    free(maker.store.list);
}

/* ---- brute force ---- */

struct brute {
    const struct history_ops *history;
    uint32_t ok, loose; /* sets of operations */
};

static bool brute_matches(const struct history_ops *history, const struct history_op *op,
                          const struct store *store, int64_t result)
{
    uint32_t members = history_members(history->service, op->function);
    struct store read = {.list = op->values, .count = op->value_count};

    if ((members & HISTORY_HAS_VALUES) == 0) {
        return (members & HISTORY_HAS_RESULT) == 0 || result == op->result;
    }
    for (uint32_t i = 0; i < store->count && store->count == read.count; i++) {
        if (history->service == HISTORY_LOG ? read.list[i] != store->list[i]
                                            : !store_has(&read, store->list[i])) {
            return false;
        }
    }
    return store->count == read.count;
}

static bool brute_search(const struct brute *brute, uint32_t left, const struct store *store)
{
    const struct history_ops *history = brute->history;
    uint32_t deadline = HISTORY_NONE;

    if ((left & brute->ok & ~brute->loose) == 0) {
        return true;
    }
    for (uint32_t i = 0; i < history->op_count; i++) {
        if (((left & brute->ok) >> i & 1) != 0 && history->ops[i].completed < deadline) {
            deadline = history->ops[i].completed;
        }
    }
    for (uint32_t i = 0; i < history->op_count && history->ops[i].invoked < deadline; i++) {
        uint32_t bit = 1u << i;
        struct store next;
        int64_t result;

        if ((left & bit) == 0) {
            continue;
        }
        next = *store;
        result = store_apply(&next, history->service, &history->ops[i]);
        if (((brute->ok & ~brute->loose & bit) == 0 ||
             brute_matches(history, &history->ops[i], store, result)) &&
            brute_search(brute, left & ~bit, &next)) {
            return true;
        }
        if ((brute->loose & brute->ok & bit) != 0 && history->ops[i].completed == deadline &&
            brute_search(brute, left & ~bit, store)) {
            return true;
        }
    }
    return false;
}

bool help_history_brute(const struct history_ops *history, uint32_t events, uint32_t loose)
{
    int64_t list[32];
    struct store store = {.list = list};
    struct brute brute = {.history = history, .loose = loose};
    uint32_t left = 0;

    ENSURE(history->op_count <= 32);
    for (uint32_t i = 0; i < history->op_count && history->ops[i].invoked < events; i++) {
        const struct history_op *op = &history->ops[i];
        enum history_outcome outcome = op->completed < events ? op->outcome : HISTORY_UNKNOWN;
        bool lock = history->service == HISTORY_LOCK;
        bool reads =
            op->function == HISTORY_GET || op->function == HISTORY_READ ||
            (outcome == HISTORY_OK && lock && op->result == 0) ||
            (outcome == HISTORY_OK && op->function == HISTORY_CAS && op->result != op->expected);

        if (outcome != HISTORY_FAILED &&
            (!reads || (outcome == HISTORY_OK && (loose >> i & 1) == 0))) {
            left |= 1u << i;
            brute.ok |= outcome == HISTORY_OK ? 1u << i : 0;
        }
    }
    return brute_search(&brute, left, &store);
}
