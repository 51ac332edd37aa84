/* custom_txn.c - Maelstrom's workload txn-rw-register, at read uncommitted and read committed.
 *
 * Written values are unique, so a read names its writer. The order of writes is known only where a
 * transaction has read a key and then written it. Read uncommitted forbids a cycle of such
 * overwrites (G0). Read committed also forbids a read from an aborted transaction (G1a), a read of
 * a value that its writer has overwritten (G1b), and any cycle of reads (G1c).
 *
 * Source: Adya, "Weak Consistency" (1999), PL-1 and PL-2; elle.rw-register with :wfr-keys?. */
#include "sim/service/custom.h"

struct write {
    struct custom_op *op;
    uint32_t part;
    const struct custom_op *reader; /* another transaction */
};

static void fill(struct custom *custom, struct custom_op *op, uint64_t draw)
{
    op->part_count = 1 + (uint32_t)custom_choose(draw, 0, CUSTOM_PARTS_MAX);
    for (uint32_t i = 0; i < op->part_count; i++) {
        uint64_t slot = custom_choose(draw, 2 * i + 1, custom->key_count);

        op->parts[i] = op->final || custom_choose(draw, 2 * i + 2, 1000000) < custom->reads_ppm
                           ? (struct custom_part){.key = custom_key(custom, slot)}
                           : custom_write(custom, slot);
    }
}

static void begin(struct custom *custom, struct custom_op *op)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        struct write *write = op->parts[i].writes
                                  ? custom_record(custom, &custom->values,
                                                  (uint64_t)op->parts[i].value, sizeof(*write))
                                  : NULL;

        if (write != NULL) {
            *write = (struct write){.op = op, .part = i};
        }
    }
}

/* ---- messages ---- */

static void put_request(const struct custom_op *op, struct json *json)
{
    json_put_list(json, "txn");
    for (const struct custom_part *part = op->parts; part < op->parts + op->part_count; part++) {
        json_put_list(json, NULL);
        json_put_str(json, NULL, part->writes ? "w" : "r");
        json_put_i64(json, NULL, part->key);
        if (part->writes) {
            json_put_i64(json, NULL, part->value);
        } else {
            json_put_null(json, NULL);
        }
        json_list_end(json);
    }
    json_list_end(json);
}

static bool take_part(const struct custom_part *part, const struct json_value *list, int64_t *value)
{
    struct json_reader in;
    struct json_value items[4];
    uint32_t count = 0;
    int64_t key;

    json_open(&in, list);
    while (list->kind == JSON_LIST && count < 4 && json_next_item(&in, &items[count])) {
        count++;
    }
    *value = CUSTOM_NIL;
    return count == 3 && span_is(items[0].text, part->writes ? "w" : "r") &&
           json_number(&items[1], &key) && key == part->key &&
           (json_number(&items[2], value) || span_is(items[2].text, "null")) &&
           (!part->writes || *value == part->value);
}

static void put_value(const struct custom_op *op, struct text *text)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        const struct custom_part *part = &op->parts[i];
        int64_t value = part->writes                ? part->value
                        : op->outcome == HISTORY_OK ? op->results[i]
                                                    : CUSTOM_NIL;

        text_format(text, "%s[:%c %lld ", i == 0 ? "[" : " ", part->writes ? 'w' : 'r',
                    (long long)part->key);
        if (value == CUSTOM_NIL) {
            text_str(text, "nil]");
        } else {
            text_format(text, "%lld]", (long long)value);
        }
    }
    text_char(text, ']');
}

static bool take_reply(const struct custom_op *op, const struct json_value *body,
                       struct bytes *results, struct text *why)
{
    struct json_value item;
    struct json_reader in;
    bool good = custom_member(body, "txn", &item) && item.kind == JSON_LIST;
    int64_t value = 0;

    if (good) {
        json_open(&in, &item);
    }
    for (uint32_t i = 0; good && i < op->part_count; i++) {
        good = json_next_item(&in, &item) && take_part(&op->parts[i], &item, &value);
        bytes_raw(results, &value, sizeof(value));
    }
    if (good && !json_next_item(&in, &item)) {
        return true;
    }
    text_str(why, "should repeat ");
    put_value(op, why);
    text_str(why, " in \"txn\", with an integer or null for each read");
    return false;
}

/* ---- reads ---- */

static void put_txn(struct text *why, const char *before, const struct custom_op *op)
{
    text_str(why, before);
    custom_put_op(why, op, "txn");
    text_char(why, ' ');
    put_value(op, why);
}

static bool blame(struct text *why, const char *anomaly, const struct custom_op *reader,
                  const struct write *write, const char *after)
{
    put_txn(why, anomaly, reader);
    text_format(why, " read %lld", (long long)write->op->parts[write->part].value);
    put_txn(why, ", although ", write->op);
    text_str(why, after);
    return false;
}

/* Whether a later part of the transaction writes the key of this one. */
static bool writes_later(const struct custom_op *op, uint32_t part)
{
    for (uint32_t i = part + 1; i < op->part_count; i++) {
        if (op->parts[i].writes && op->parts[i].key == op->parts[part].key) {
            return true;
        }
    }
    return false;
}

static bool check_read(struct custom *custom, const struct custom_op *op, uint32_t part,
                       struct text *why)
{
    struct write *write = map_find(&custom->values, (uint64_t)op->results[part]);
    bool known = write != NULL && write->op->parts[write->part].key == op->parts[part].key;

    if (!known || (write->op == op && write->part > part)) {
        put_txn(why, known ? "read from the future: " : "unexpected value: ", op);
        text_format(why, " read %lld%s", (long long)op->results[part],
                    known ? " before it wrote that value; run the operations in their order"
                          : ", which was never written to that key; a missing key reads as null");
        return false;
    }
    if (write->op == op) {
        return true;
    }
    custom->judged = true;
    write->reader = op;
    if (!custom->uncommitted && write->op->outcome == HISTORY_FAILED) {
        return blame(why, "aborted read (G1a): ", op, write, " failed");
    }
    return custom->uncommitted || !writes_later(write->op, write->part) ||
           blame(why, "intermediate read (G1b): ", op, write, " overwrites it before it commits");
}

static bool end(struct custom *custom, struct custom_op *op, struct text *why)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        const struct write *write =
            op->parts[i].writes ? map_find(&custom->values, (uint64_t)op->parts[i].value) : NULL;

        if (op->outcome == HISTORY_FAILED && !custom->uncommitted && write != NULL &&
            write->reader != NULL) {
            return blame(why, "aborted read (G1a): ", write->reader, write, " failed");
        }
        if (op->outcome == HISTORY_OK && !op->parts[i].writes && op->results[i] != CUSTOM_NIL &&
            !check_read(custom, op, i, why)) {
            return false;
        }
    }
    return true;
}

/* ---- cycles ---- */

/* The transaction that must precede `op` because of this part, or NULL. As in Elle, only the first
 * access to a key and the last write to it count. */
static struct custom_op *source_of(const struct custom *custom, const struct custom_op *op,
                                   uint32_t part)
{
    const struct write *write;

    for (uint32_t i = 0; i < part; i++) {
        if (op->parts[i].key == op->parts[part].key) {
            return NULL;
        }
    }
    if (op->outcome != HISTORY_OK || op->parts[part].writes ||
        (custom->uncommitted && !writes_later(op, part))) {
        return NULL;
    }
    write = map_find(&custom->values, (uint64_t)op->results[part]);
    return write == NULL || writes_later(write->op, write->part) ? NULL : write->op;
}

enum colour {
    UNSEEN,
    ON_PATH,
    DONE
};

/* A depth-first search, whose stack is the chain of callers. */
static bool search_from(const struct custom *custom, struct custom_op *op, struct text *why)
{
    while (op != NULL && op->colour != DONE) {
        struct custom_op *source;

        op->colour = op->next_part == op->part_count ? DONE : ON_PATH;
        source = op->colour == DONE ? NULL : source_of(custom, op, op->next_part++);
        if (source != NULL && source->colour == ON_PATH) {
            put_txn(why,
                    custom->uncommitted ? "write cycle (G0): each overwrites the one before: "
                                        : "cycle (G1c): each reads a write of the one before: ",
                    source);
            for (; op != NULL && op != source; op = op->caller) {
                put_txn(why, ", ", op);
            }
            text_str(why, ", and the first again");
            return false;
        }
        if (source != NULL && source->colour == UNSEEN) {
            source->caller = op;
            op = source;
        } else if (op->colour == DONE) {
            op = op->caller;
        }
    }
    return true;
}

static bool finish(struct custom *custom, struct text *why)
{
    for (uint32_t i = 0; i < custom->op_count; i++) {
        if (!search_from(custom, custom->ops[i], why)) {
            return false;
        }
    }
    return true;
}

const struct custom_workload custom_txn = {
    .check = "isolated",
    .help = "transactions show no anomaly that their isolation level forbids",
    .unjudged = "no transaction read a value that another one had written",
    .verbs = {{"txn", "run a random transaction[ at {via}]", true}},
    .key_count = 4,
    .fill = fill,
    .begin = begin,
    .put_request = put_request,
    .take_reply = take_reply,
    .put_value = put_value,
    .end = end,
    .finish = finish};
