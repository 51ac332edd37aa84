/* custom_kafka.c - Maelstrom's workload kafka: logs with offsets, which may have gaps.
 *
 * Values are unique, and every reply that names an offset adds to one picture of each log. A poll
 * also shows that no message lies between those that it returns, so a message that turns up there
 * later is a violation too. A poll may be stale, but some poll must return each acknowledged send.
 *
 * Source: maelstrom.workload.kafka; jepsen.tests.kafka. */
#include "sim/service/custom.h"

#define OFFSET_MAX  (INT64_C(1) << 62)
#define LIST_ONE_IN 16u /* of the polls */
#define TRIPLE      3u

struct kafka_message {
    const struct custom_op *send;
    const struct custom_op *placer, *poller; /* the first to name its offset, and to return it */
    int64_t offset;
    int64_t clear_from; /* `clearer` has found no message from this offset up to this message */
    const struct custom_op *clearer;
    uint64_t missed_at; /* a bit for each server that lacked it when it was overdue */
    struct kafka_message *next;
};
struct log {
    struct kafka_message **messages; /* by offset */
    uint32_t count, room;
    int64_t committed_to; /* no commit has covered this offset or a later one */
};
/* What one client knows of one key. */
struct cursor {
    int64_t next;
    const struct custom_op *send;
};
struct consumer {
    const struct custom_op *poll; /* the last one with messages */
    bool must_commit;
};

static struct log *log_of(struct custom *custom, int64_t key)
{
    return custom_record(custom, &custom->keys, (uint64_t)key, sizeof(struct log));
}

static struct cursor *cursor_of(struct custom *custom, const struct custom_op *op, int64_t key)
{
    return custom_record(custom, &custom->cursors, (uint64_t)key << 16 | op->client,
                         sizeof(struct cursor));
}

/* The index of the first message at this offset or after it. */
static uint32_t seek(const struct log *log, int64_t offset)
{
    uint32_t low = 0;

    for (uint32_t high = log->count; low < high;) {
        uint32_t middle = low + (high - low) / 2;

        if (log->messages[middle]->offset < offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* ---- operations ---- */

/* Like Maelstrom's clients, a client commits whatever it has polled. */
static uint32_t choose(struct custom *custom, uint32_t client, uint64_t draw)
{
    const struct consumer *consumer = map_find(&custom->clients, client);

    if (consumer != NULL && consumer->must_commit) {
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

static void fill(struct custom *custom, struct custom_op *op, uint64_t draw)
{
    struct consumer *consumer = map_find(&custom->clients, op->client);
    uint64_t slot = custom_choose(draw, 2, custom->key_count);
    const struct kafka_message *wanted = op->final ? custom->unpolled : NULL;
    const struct log *log = wanted == NULL ? NULL : log_of(custom, wanted->send->parts[0].key);

    if (op->verb == KAFKA_SEND) {
        op->parts[op->part_count++] = custom_write(custom, slot);
    } else if (op->verb == KAFKA_COMMIT) {
        for (uint32_t i = 0; consumer != NULL && i < consumer->poll->result_count; i += TRIPLE) {
            set_part(op, consumer->poll->results[i], consumer->poll->results[i + 1]);
            consumer->must_commit = false;
        }
    } else if (log != NULL) {
        uint32_t at = seek(log, wanted->offset);

        set_part(op, wanted->send->parts[0].key, at == 0 ? 0 : log->messages[at - 1]->offset + 1);
    } else {
        for (uint32_t i = 0; i < CUSTOM_PARTS_MAX; i++) {
            const struct cursor *cursor = cursor_of(custom, op, custom_key(custom, slot + i));

            set_part(op, custom_key(custom, slot + i),
                     cursor == NULL || op->final ? 0 : cursor->next);
        }
    }
}

static void begin(struct custom *custom, struct custom_op *op)
{
    struct kafka_message *message =
        op->verb == KAFKA_SEND
            ? custom_record(custom, &custom->values, (uint64_t)op->parts[0].value, sizeof(*message))
            : NULL;

    if (message != NULL) {
        message->send = op;
    }
    for (uint32_t i = 0; op->verb == KAFKA_COMMIT && i < op->part_count; i++) {
        struct log *log = log_of(custom, op->parts[i].key);

        if (log != NULL && log->committed_to <= op->parts[i].value) {
            log->committed_to = op->parts[i].value + 1;
        }
    }
}

/* ---- messages ---- */

static void put_request(const struct custom_op *op, struct json *json)
{
    if (op->verb != KAFKA_SEND) {
        (op->verb == KAFKA_LIST ? json_put_list
                                : json_put_map)(json, op->verb == KAFKA_LIST ? "keys" : "offsets");
    }
    for (uint32_t i = 0; i < op->part_count; i++) {
        char key[24];
        struct text text;

        text_init(&text, key, sizeof(key));
        text_i64(&text, op->parts[i].key);
        if (op->verb == KAFKA_SEND || op->verb == KAFKA_LIST) {
            json_put_str(json, op->verb == KAFKA_SEND ? "key" : NULL, key);
        }
        if (op->verb != KAFKA_LIST) {
            json_put_i64(json, op->verb == KAFKA_SEND ? "msg" : key, op->parts[i].value);
        }
    }
    if (op->verb != KAFKA_SEND) {
        (op->verb == KAFKA_LIST ? json_list_end : json_map_end)(json);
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

static bool take_reply(const struct custom_op *op, const struct json_value *body,
                       struct bytes *results, struct text *why)
{
    static const char *const members[] = {"msgs", "offset", "type", "offsets"};
    static const char *const forms[] = {"a list of [offset, message] pairs for each key",
                                        "an integer from 0", "", "an integer for each key"};
    int64_t triple[TRIPLE] = {0};
    struct json_value value;
    struct json_reader in = {0};
    struct span key;
    bool good = custom_member(body, members[op->verb], &value);

    if (good && op->verb == KAFKA_SEND) {
        good = take_offset(&value, triple);
        bytes_raw(results, triple, sizeof(*triple));
    } else if (good && op->verb != KAFKA_COMMIT) {
        good = open_or_null(&in, value, JSON_MAP);
        while (good && json_next_member(&in, &key, &value)) {
            good = text_parse_i64(key, triple) == ERR_OK &&
                   (op->verb == KAFKA_POLL ? take_pairs(triple, &value, results)
                                           : json_number(&value, &triple[1]));
            bytes_raw(results, triple, op->verb == KAFKA_POLL ? 0 : sizeof(triple));
        }
    }
    if (!good || in.wrong != NULL) {
        text_format(why, "should have %s in \"%s\"", forms[op->verb], members[op->verb]);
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

static void put_op(struct text *why, const char *before, const struct custom_op *op)
{
    text_str(why, before);
    custom_put_op(why, op, custom_kafka.verbs[op->verb].name);
}

/* "OP has 1004 at offset 3 of key "2"". Returns false. */
static bool put_place(struct text *why, const char *before, const struct custom_op *op,
                      const struct kafka_message *message, int64_t offset)
{
    put_op(why, before, op);
    text_format(why, " has message %lld at offset %lld of key \"%lld\"",
                (long long)message->send->parts[0].value, (long long)offset,
                (long long)message->send->parts[0].key);
    return false;
}

static bool blame_skip(struct text *why, const struct kafka_message *skipped,
                       const struct kafka_message *next)
{
    put_op(why, "skipped message: ", next->clearer);
    text_format(why, " should continue at offset %lld and jumps to %lld",
                (long long)next->clear_from, (long long)next->offset);
    return put_place(why, ", but ", skipped->placer, skipped, skipped->offset);
}

static bool place(struct custom *custom, struct kafka_message *message, int64_t offset,
                  const struct custom_op *op, struct text *why)
{
    struct log *log = log_of(custom, message->send->parts[0].key);
    const struct kafka_message *next;
    uint32_t at;

    if (message->placer != NULL && message->offset != offset) {
        put_place(why, "duplicate message: ", message->placer, message, message->offset);
        return put_place(why, ", but ", op, message, offset);
    }
    if (message->placer != NULL || log == NULL ||
        !mem_reserve(custom->mem, &log->messages, &log->room, log->count, sizeof(void *))) {
        return true;
    }
    at = seek(log, offset);
    next = at < log->count ? log->messages[at] : NULL;
    message->placer = op;
    message->offset = offset;
    message->clear_from = offset;
    if (next != NULL && next->offset == offset) {
        put_place(why, "two messages at one offset: ", next->placer, next, offset);
        return put_place(why, ", but ", op, message, offset);
    }
    memmove(log->messages + at + 1, log->messages + at, (log->count++ - at) * sizeof(void *));
    log->messages[at] = message;
    return next == NULL || next->clear_from > offset || blame_skip(why, message, next);
}

static bool blame_failed(struct text *why, const struct kafka_message *message)
{
    put_place(why, "failed send took effect: ", message->poller, message, message->offset);
    put_op(why, ", but a definite error was the reply to ", message->send);
    return false;
}

static bool end_send(struct custom *custom, const struct custom_op *op, struct text *why)
{
    struct kafka_message *message = map_find(&custom->values, (uint64_t)op->parts[0].value);
    struct cursor *cursor = cursor_of(custom, op, op->parts[0].key);

    if (message == NULL || cursor == NULL || op->outcome != HISTORY_OK) {
        return message == NULL || op->outcome != HISTORY_FAILED || message->poller == NULL ||
               blame_failed(why, message);
    }
    if (!place(custom, message, op->results[0], op, why)) {
        return false;
    }
    /* Maelstrom's clients stay with one server, so only that case is a violation there. */
    if (cursor->send != NULL && cursor->send->server == op->server &&
        cursor->send->results[0] > message->offset) {
        put_place(why, "offsets go backwards: ", op, message, message->offset);
        text_format(why, ", but its previous send got %lld", (long long)cursor->send->results[0]);
        return false;
    }
    cursor->send = op;
    *(custom->unpolled == NULL ? &custom->unpolled : &custom->last_sent->next) = message;
    custom->last_sent = message;
    return true;
}

/* The poll has returned this triple as the first message at the offset `from` or after it. */
static bool check_polled(struct custom *custom, const struct custom_op *op, const int64_t *triple,
                         int64_t from, struct text *why)
{
    struct kafka_message *message = map_find(&custom->values, (uint64_t)triple[2]);
    const struct log *log = log_of(custom, triple[0]);
    uint32_t at;

    if (message == NULL || message->send->parts[0].key != triple[0]) {
        put_op(why, "unexpected message: ", op);
        text_format(why, " returns %lld, which no client has sent to key \"%lld\"",
                    (long long)triple[2], (long long)triple[0]);
        return false;
    }
    if (triple[1] < from) {
        put_place(why, "poll goes backwards: ", op, message, triple[1]);
        text_format(why, ", but should continue at offset %lld", (long long)from);
        return false;
    }
    if (!place(custom, message, triple[1], op, why)) {
        return false;
    }
    custom->advanced = custom->advanced || message->poller == NULL ||
                       message->poller->ended_us >= op->began_us; /* another client was faster */
    message->poller = message->poller == NULL ? op : message->poller;
    if (message->send->outcome == HISTORY_FAILED) {
        return blame_failed(why, message);
    }
    if (from < message->clear_from) {
        message->clear_from = from;
        message->clearer = op;
    }
    at = log == NULL ? 0 : seek(log, from);
    return log == NULL || at == log->count || log->messages[at] == message ||
           blame_skip(why, log->messages[at], message);
}

/* A final poll has returned nothing. */
static bool check_overdue(struct custom *custom, const struct custom_op *op, struct text *why)
{
    struct kafka_message *message = custom->unpolled;

    if (message == NULL || message->send->ended_us >= op->overdue_us ||
        message->send->parts[0].key != op->parts[0].key || message->offset < op->parts[0].value) {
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

    for (uint32_t i = 0; i < op->result_count; i += TRIPLE) {
        const int64_t *triple = op->results + i;
        const struct custom_part *asked = part_of(op, triple[0]);
        struct cursor *cursor = cursor_of(custom, op, triple[0]);
        int64_t from = asked == NULL ? triple[1] : asked->value;

        from = i > 0 && op->results[i - TRIPLE] == triple[0] ? op->results[i - 2] + 1 : from;
        if (!check_polled(custom, op, triple, from, why)) {
            return false;
        }
        if (cursor != NULL) {
            cursor->next = triple[1] + 1;
        }
    }
    if (op->result_count == 0) {
        return !op->final || check_overdue(custom, op, why);
    }
    custom->judged = true;
    consumer = custom_record(custom, &custom->clients, op->client, sizeof(*consumer));
    if (consumer != NULL) {
        *consumer = (struct consumer){op, true};
    }
    return true;
}

/* A consumer that starts at a committed offset must not miss a message that nobody has committed.
 * The client then reads these keys from the beginning again, as after an assign in Maelstrom. */
static bool end_list(struct custom *custom, const struct custom_op *op, struct text *why)
{
    for (uint32_t i = 0; i < op->result_count; i += TRIPLE) {
        const struct log *log = map_find(&custom->keys, (uint64_t)op->results[i]);
        uint32_t at = log == NULL ? 0 : seek(log, log->committed_to);

        if (log != NULL && at < log->count && log->messages[at]->offset < op->results[i + 1]) {
            put_op(why, "uncommitted offset: ", op);
            text_format(why,
                        " returns %lld for key \"%lld\", but no client has committed the "
                        "message at offset %lld",
                        (long long)op->results[i + 1], (long long)op->results[i],
                        (long long)log->messages[at]->offset);
            return false;
        }
    }
    for (uint32_t i = 0; i < op->part_count; i++) {
        struct cursor *cursor = cursor_of(custom, op, op->parts[i].key);

        if (cursor != NULL) {
            cursor->next = 0;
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
    while (custom->unpolled != NULL && custom->unpolled->poller != NULL) {
        custom->unpolled = custom->unpolled->next;
    }
    custom->lacking = custom->unpolled != NULL;
    return good;
}

const struct custom_workload custom_kafka = {
    .check = "logs",
    .help = "all replies agree on the offset of each message, and polls skip and lose none",
    .unjudged = "no poll returned a message",
    .verbs = {{"poll", "poll some keys from the client's offsets[ at {via}]", false},
              {"send", "send a new message to a random key[ at {via}]", true},
              {"commit_offsets", "commit the offsets of the client's last poll[ at {via}]", true},
              {"list_committed_offsets", "list the committed offsets[ at {via}]", false}},
    .key_count = 4,
    .choose = choose,
    .fill = fill,
    .begin = begin,
    .put_request = put_request,
    .take_reply = take_reply,
    .put_value = put_value,
    .end = end};
