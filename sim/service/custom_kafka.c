/* custom_kafka.c - Maelstrom's workload kafka: logs with offsets, which may have gaps.
 *
 * Values are unique, and every reply that names an offset adds to one picture of each log. A poll
 * also shows that no message lies between those that it returns, so a message that turns up there
 * later is a violation too. A poll may be stale, but some poll must return each acknowledged send.
 *
 * Source: maelstrom.workload.kafka; jepsen.tests.kafka. */
#include "sim/service/custom.h"

#include "base/ensure.h"
#include "base/sorted.h"
#include "base/strings.h"
#include "sim/guest.h"

#define OFFSET_MAX  (INT64_C(1) << 62)
#define LIST_ONE_IN 16u /* of the polls */
#define TRIPLE      3u

struct kafka_message {
    const struct custom_op *send;
    int64_t key, value;
    const struct custom_op *placer; /* the first operation to name its offset */
    int64_t offset;
    const struct custom_op *reader; /* the first poll to return it */
    int64_t clear_from; /* `clearer` has found no message from this offset up to this message */
    const struct custom_op *clearer;
    uint64_t missed_at; /* a bit for each server that lacked it when it was overdue */
    struct kafka_message *next_sent;
};

/* A client that has received messages. */
struct consumer {
    const struct custom_op *poll; /* its last poll with messages */
    bool committed;               /* it has begun to commit their offsets */
};

struct log {
    struct sorted messages; /* by offset */
    int64_t committed_to;   /* no commit has covered this offset or a later one */
    /* For each client: the offset at which it polls next, and its last acknowledged send. */
    int64_t next[GUEST_PROCESS_MAX];
    const struct custom_op *sends[GUEST_PROCESS_MAX];
};

/* NULL if no send to the key has begun. */
static struct log *log_of(const struct custom *custom, int64_t key)
{
    return map_find(&custom->logs, (uint64_t)key);
}

/* NULL if no client has sent this value to this key. */
static struct kafka_message *message_of(const struct custom *custom, int64_t key, int64_t value)
{
    struct kafka_message *message = map_find(&custom->messages, (uint64_t)value);

    return message != NULL && message->key == key ? message : NULL;
}

/* The first message at this offset or after it; NULL if there is none. */
static const struct kafka_message *seek(const struct log *log, int64_t offset)
{
    void *message;
    uint64_t found;

    return sorted_seek(&log->messages, (uint64_t)offset, &found, &message) ? message : NULL;
}

/* ---- operations ---- */

/* Like Maelstrom's clients, a client commits whatever it has polled. */
static uint32_t choose(struct custom *custom, uint32_t client, uint64_t draw)
{
    const struct consumer *consumer = map_find(&custom->consumers, client);

    if (consumer != NULL && !consumer->committed) {
        return KAFKA_COMMIT;
    }
    if (custom_choose(draw, 0, 1000000) >= custom->reads_ppm) {
        return KAFKA_SEND;
    }
    return custom_choose(draw, 1, LIST_ONE_IN) == 0 ? KAFKA_LIST : KAFKA_POLL;
}

/* NULL if the operation does not have the key. */
static struct custom_part *part_of(struct custom_op *op, int64_t key)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        if (op->parts[i].key == key) {
            return &op->parts[i];
        }
    }
    return NULL;
}

static void set_part(struct custom_op *op, int64_t key, int64_t offset)
{
    struct custom_part *part = part_of(op, key);

    if (part != NULL || op->part_count < CUSTOM_PARTS_MAX) {
        *(part != NULL ? part : &op->parts[op->part_count++]) =
            (struct custom_part){.key = key, .value = offset};
    }
}

static bool fill_send(struct custom *custom, struct custom_op *op, uint64_t slot)
{
    const struct custom_part *part = &op->parts[0];
    struct kafka_message *message;
    struct log *log;

    op->part_count = 1;
    if (!custom_write(custom, op, 0, slot)) {
        return false;
    }
    message = custom_record(&custom->messages, (uint64_t)part->value, sizeof(*message));
    log = custom_record(&custom->logs, (uint64_t)part->key, sizeof(*log));
    if (message == NULL || log == NULL) {
        return false;
    }
    *message = (struct kafka_message){.send = op, .key = part->key, .value = part->value};
    if (log->messages.count == 0) {
        sorted_init(&log->messages, custom->mem);
    }
    return true;
}

static void fill_commit(struct custom *custom, struct custom_op *op)
{
    struct consumer *consumer = map_find(&custom->consumers, op->client);

    if (consumer == NULL) {
        return;
    }
    for (uint32_t i = 0; i < consumer->poll->result_count; i += TRIPLE) {
        int64_t key = consumer->poll->results[i];
        int64_t offset = consumer->poll->results[i + 1];
        struct log *log = log_of(custom, key);

        set_part(op, key, offset);
        log->committed_to = log->committed_to > offset ? log->committed_to : offset + 1;
    }
    consumer->committed = true;
}

static bool fill(struct custom *custom, struct custom_op *op, uint64_t draw)
{
    uint64_t slot = custom_choose(draw, 2, custom->key_count);
    const struct kafka_message *wanted = op->final ? custom->unpolled : NULL;

    if (op->verb == KAFKA_COMMIT) {
        fill_commit(custom, op);
    } else if (wanted != NULL) { /* continue after the message before it */
        uint64_t before;
        void *message;
        bool follows =
            wanted->offset > 0 && sorted_seek_down(&log_of(custom, wanted->key)->messages,
                                                   (uint64_t)wanted->offset - 1, &before, &message);

        set_part(op, wanted->key, follows ? (int64_t)before + 1 : 0);
    } else if (op->verb != KAFKA_SEND) {
        for (uint32_t i = 0; i < CUSTOM_PARTS_MAX; i++) {
            int64_t key = custom_key(custom, slot + i);
            struct log *log = log_of(custom, key);

            if (log != NULL && op->verb == KAFKA_LIST) { /* start again, like Maelstrom's assign */
                log->next[op->client] = 0;
            }
            set_part(op, key, log == NULL || op->final ? 0 : log->next[op->client]);
        }
    }
    return op->verb != KAFKA_SEND || fill_send(custom, op, slot);
}

/* ---- messages ---- */

static void put_send(const struct custom_op *op, struct json *json)
{
    const struct decimal key = decimal_i64(op->parts[0].key);

    json_put_str(json, "key", key.at);
    json_put_i64(json, "msg", op->parts[0].value);
}

static void put_keys(const struct custom_op *op, struct json *json)
{
    json_put_list(json, "keys");
    for (uint32_t i = 0; i < op->part_count; i++) {
        const struct decimal key = decimal_i64(op->parts[i].key);

        json_put_str(json, NULL, key.at);
    }
    json_list_end(json);
}

static void put_offsets(const struct custom_op *op, struct json *json)
{
    json_put_map(json, "offsets");
    for (uint32_t i = 0; i < op->part_count; i++) {
        const struct decimal key = decimal_i64(op->parts[i].key);

        json_put_i64(json, key.at, op->parts[i].value);
    }
    json_map_end(json);
}

static void put_request(const struct custom_op *op, struct json *json)
{
    switch ((enum kafka_verb)op->verb) {
    case KAFKA_SEND:
        put_send(op, json);
        break;
    case KAFKA_LIST:
        put_keys(op, json);
        break;
    case KAFKA_POLL:
    case KAFKA_COMMIT:
        put_offsets(op, json);
        break;
    }
}

static bool take_offset(const struct json_value *value, int64_t *offset)
{
    return json_number(value, offset) && *offset >= 0 && *offset < OFFSET_MAX;
}

/* Go encodes an empty slice or map as null. */
static bool open_or_null(struct json_reader *in, struct json_value value, enum json_kind kind)
{
    bool null = value.kind == JSON_WORD && span_is(value.text, "null");

    value.text.len = null ? 0 : value.text.len;
    json_open(in, &value);
    return null || value.kind == kind;
}

static bool take_pairs(int64_t triple[TRIPLE], const struct json_value *list, struct bytes *results)
{
    struct json_reader in;
    struct json_reader pair;
    struct json_value item;
    bool good = open_or_null(&in, *list, JSON_LIST);

    while (good && json_next_item(&in, &item)) {
        good = open_or_null(&pair, item, JSON_LIST) && json_next_item(&pair, &item) &&
               take_offset(&item, &triple[1]) && json_next_item(&pair, &item) &&
               json_number(&item, &triple[2]) && !json_next_item(&pair, &item);
        bytes_raw(results, triple, TRIPLE * sizeof(*triple));
    }
    return good && in.wrong == NULL;
}

static bool take_reply(const struct custom_op *op, struct json_value value, struct bytes *results)
{
    int64_t triple[TRIPLE] = {0};
    struct json_reader in;
    struct span key;
    bool good = open_or_null(&in, value, JSON_MAP);

    if (op->verb == KAFKA_SEND) {
        good = take_offset(&value, triple);
        bytes_raw(results, triple, sizeof(*triple));
        return good;
    }
    while (good && json_next_member(&in, &key, &value)) {
        good = text_parse_i64(key, triple) == ERR_OK &&
               (op->verb == KAFKA_POLL ? take_pairs(triple, &value, results)
                                       : json_number(&value, &triple[1]));
        bytes_raw(results, triple, op->verb == KAFKA_POLL ? 0 : sizeof(triple));
    }
    return good && in.wrong == NULL;
}

static void put_value(const struct custom_op *op, struct text *text)
{
    text_str(text, "{:request [");
    for (uint32_t i = 0; i < op->part_count; i++) {
        text_format(text, "%s\"%lld\"", i == 0 ? "" : ", ", (long long)op->parts[i].key);
        if (op->verb != KAFKA_LIST) {
            text_format(text, " %lld", (long long)op->parts[i].value);
        }
    }
    text_str(text, op->result_count == 0 ? "" : "], :reply [");
    for (uint32_t i = 0; i < op->result_count; i += TRIPLE) {
        const int64_t *at = op->results + i;

        text_format(text, op->verb == KAFKA_SEND ? "%s%lld" : "%s\"%lld\"", i == 0 ? "" : ", ",
                    (long long)at[0]);
        for (uint32_t j = 1; op->verb != KAFKA_SEND && j < TRIPLE - (op->verb == KAFKA_LIST); j++) {
            text_format(text, " %lld", (long long)at[j]);
        }
    }
    text_str(text, "]}");
}

/* ---- the check ---- */

/* "OP has message 1004 at offset 3 of key "2"". Returns false. */
static bool put_place(struct text *why, const char *before, const struct custom_op *op,
                      const struct kafka_message *message, int64_t offset)
{
    custom_put_op(why, before, op);
    text_format(why, " has message %lld at offset %lld of key \"%lld\"", (long long)message->value,
                (long long)offset, (long long)message->key);
    return false;
}

/* No message may lie where a poll has found none before `next`, which may be NULL. */
static bool check_clear(const struct log *log, const struct kafka_message *next, struct text *why)
{
    const struct kafka_message *first = next == NULL ? NULL : seek(log, next->clear_from);

    if (first == NULL || first == next) {
        return true;
    }
    custom_put_op(why, "skipped message: ", next->clearer);
    text_format(why, " should continue at offset %lld and jumps to %lld",
                (long long)next->clear_from, (long long)next->offset);
    return put_place(why, ", but ", first->placer, first, first->offset);
}

static bool place(struct log *log, struct kafka_message *message, int64_t offset,
                  const struct custom_op *op, struct text *why)
{
    const struct kafka_message *next = seek(log, offset);
    const struct kafka_message *rival = message->placer != NULL                  ? message
                                        : next != NULL && next->offset == offset ? next
                                                                                 : NULL;

    if (rival == NULL) {
        message->placer = op;
        message->offset = message->clear_from = offset;
        return sorted_put(&log->messages, (uint64_t)offset, message) != ERR_OK ||
               check_clear(log, next, why);
    }
    if (rival == message && message->offset == offset) {
        return true;
    }
    put_place(why, rival == message ? "duplicate message: " : "two messages at one offset: ",
              rival->placer, rival, rival->offset);
    return put_place(why, ", but ", op, message, offset);
}

static bool check_refused(const struct kafka_message *message, struct text *why)
{
    if (message->reader == NULL || message->send->outcome != HISTORY_FAILED) {
        return true;
    }
    put_place(why, "failed send took effect: ", message->reader, message, message->offset);
    custom_put_op(why, ", but a definite error was the reply to ", message->send);
    return false;
}

static bool end_send(struct custom *custom, struct custom_op *op, struct text *why)
{
    struct log *log = log_of(custom, op->parts[0].key);
    struct kafka_message *message = message_of(custom, op->parts[0].key, op->parts[0].value);
    const struct custom_op *previous = log->sends[op->client];

    ENSURE(message != NULL);
    if (op->outcome != HISTORY_OK) {
        return check_refused(message, why);
    }
    if (!place(log, message, op->results[0], op, why)) {
        return false;
    }
    /* Maelstrom's clients stay with one server, so only that case is a violation there. */
    if (previous != NULL && previous->server == op->server &&
        previous->results[0] > op->results[0]) {
        put_place(why, "offsets go backwards: ", op, message, op->results[0]);
        text_format(why, ", but its previous send got %lld", (long long)previous->results[0]);
        return false;
    }
    log->sends[op->client] = op;
    if (custom->unpolled == NULL) {
        custom->unpolled = message;
    } else {
        custom->last_sent->next_sent = message;
    }
    custom->last_sent = message;
    return true;
}

/* The poll has returned this triple as the first message at the offset `from` or after it. */
static bool check_polled(struct custom *custom, const struct custom_op *op, const int64_t *triple,
                         int64_t from, struct text *why)
{
    struct log *log = log_of(custom, triple[0]);
    struct kafka_message *message = message_of(custom, triple[0], triple[2]);

    if (message == NULL || log == NULL) {
        custom_put_op(why, "unexpected message: ", op);
        text_format(why, " returns %lld, which no client has sent to key \"%lld\"",
                    (long long)triple[2], (long long)triple[0]);
        return false;
    }
    if (triple[1] < from) {
        put_place(why, "poll goes backwards: ", op, message, triple[1]);
        text_format(why, ", but should continue at offset %lld", (long long)from);
        return false;
    }
    if (!place(log, message, triple[1], op, why)) {
        return false;
    }
    message->reader = message->reader == NULL ? op : message->reader;
    custom->advanced |=
        message->reader->ended_us >= op->began_us; /* another client may be faster */
    log->next[op->client] = triple[1] + 1;
    if (from < message->clear_from) {
        message->clear_from = from;
        message->clearer = op;
    }
    return check_refused(message, why) && check_clear(log, message, why);
}

/* A final poll has returned nothing. */
static bool check_overdue(struct custom *custom, const struct custom_op *op, struct text *why)
{
    struct kafka_message *message = custom->unpolled;

    if (message == NULL || message->send->ended_us >= op->overdue_us ||
        message->key != op->parts[0].key || message->offset < op->parts[0].value) {
        return true;
    }
    message->missed_at |= UINT64_C(1) << op->server;
    if ((uint32_t)__builtin_popcountll(message->missed_at) < custom->server_count) {
        return true;
    }
    put_place(why, "lost message: ", message->send, message, message->offset);
    text_str(why, ", but no node returns it, even after the recovery time");
    return false;
}

static bool end_poll(struct custom *custom, struct custom_op *op, struct text *why)
{
    struct consumer *consumer;

    if (op->result_count == 0) {
        return !op->final || check_overdue(custom, op, why);
    }
    for (uint32_t i = 0; i < op->result_count; i += TRIPLE) {
        const int64_t *triple = op->results + i;
        const struct custom_part *asked = part_of(op, triple[0]);
        int64_t from = asked == NULL ? triple[1] : asked->value;

        from = i > 0 && op->results[i - TRIPLE] == triple[0] ? op->results[i - 2] + 1 : from;
        if (!check_polled(custom, op, triple, from, why)) {
            return false;
        }
    }
    consumer = custom_record(&custom->consumers, op->client, sizeof(*consumer));
    if (consumer != NULL) {
        *consumer = (struct consumer){.poll = op};
        custom->judged = true;
    }
    return true;
}

/* A consumer that starts at a committed offset must not miss an uncommitted message. */
static bool end_list(struct custom *custom, const struct custom_op *op, struct text *why)
{
    for (uint32_t i = 0; i < op->result_count; i += TRIPLE) {
        const struct log *log = log_of(custom, op->results[i]);
        const struct kafka_message *first = log == NULL ? NULL : seek(log, log->committed_to);

        if (first != NULL && first->offset < op->results[i + 1]) {
            custom_put_op(why, "uncommitted offset: ", op);
            text_format(why,
                        " returns %lld for key \"%lld\", but no client has committed the "
                        "message at offset %lld",
                        (long long)op->results[i + 1], (long long)op->results[i],
                        (long long)first->offset);
            return false;
        }
    }
    return true;
}

static bool end(struct custom *custom, struct custom_op *op, struct text *why)
{
    bool good = true;

    if (op->verb == KAFKA_SEND) {
        good = end_send(custom, op, why);
    } else if (op->outcome == HISTORY_OK && op->verb != KAFKA_COMMIT) {
        good = op->verb == KAFKA_POLL ? end_poll(custom, op, why) : end_list(custom, op, why);
    }
    while (custom->unpolled != NULL && custom->unpolled->reader != NULL) {
        custom->unpolled = custom->unpolled->next_sent;
    }
    return good;
}

const struct custom_workload custom_kafka = {
    .verbs = {{"poll", "poll some keys from the client's offsets[ at {via}]", false, "msgs",
               "a list of [offset, message] pairs for each key"},
              {"send", "send a new message to a random key[ at {via}]", true, "offset",
               "an integer from 0"},
              {"commit_offsets", "commit the offsets of the client's last poll[ at {via}]",
               .writes = true},
              {"list_committed_offsets", "list the committed offsets[ at {via}]", false, "offsets",
               "an integer for each key"}},
    .keyed = true,
    .choose = choose,
    .fill = fill,
    .put_request = put_request,
    .take_reply = take_reply,
    .put_value = put_value,
    .end = end};
