/* custom_txn.c - Maelstrom's workload txn-rw-register, at read uncommitted and read committed.
 *
 * Written values are unique, so a read names its writer. The order of writes is known only where a
 * transaction has read a key and then written it. Read uncommitted forbids a cycle of such
 * overwrites (G0). Read committed also forbids a read from an aborted transaction (G1a), a read of
 * a value that its writer has overwritten (G1b), and any cycle of reads (G1c).
 *
 * Source: Adya, "Weak Consistency" (1999), PL-1 and PL-2; elle.rw-register with :wfr-keys?. */
#include "sim/history/isolation_graph.h"
#include "sim/service/custom.h"

static bool is_uncommitted(const struct custom *custom)
{
    return custom->level.degree == ISOLATION_READ_UNCOMMITTED;
}

static bool fill(struct custom *custom, struct custom_op *op, uint64_t draw)
{
    op->part_count = 1 + (uint32_t)custom_choose(draw, 0, custom->txn_length);
    for (uint32_t i = 0; i < op->part_count; i++) {
        uint64_t slot = custom_choose(draw, 2 * i + 1, custom->key_count);

        if (op->final || custom_choose(draw, 2 * i + 2, 1000000) < custom->reads_ppm) {
            op->parts[i].key = custom_key(custom, slot);
        } else if (!custom_write(custom, op, i, slot)) {
            return false;
        }
    }
    return true;
}

/* ---- messages ---- */

static void put_request(const struct custom_op *op, struct json *json)
{
    json_put_list(json, "txn");
    for (const struct custom_part *part = op->parts; part < op->parts + op->part_count; part++) {
        custom_put_step(json, part->writer != NULL ? "w" : "r", part->key,
                        part->writer != NULL ? part->value : CUSTOM_NIL);
    }
    json_list_end(json);
}

static bool take_part(const struct custom_part *part, const struct json_value *list,
                      struct bytes *results)
{
    struct json_value item;
    int64_t value = CUSTOM_NIL;
    bool good = custom_take_step(list, part->writer != NULL ? "w" : "r", part->key, &item) &&
                (span_is(item.text, "null") || json_number(&item, &value));

    bytes_raw(results, &value, sizeof(value));
    return good && (part->writer == NULL || value == part->value);
}

static bool take_reply(const struct custom_op *op, struct json_value value, struct bytes *results)
{
    struct json_reader in;
    bool good = value.kind == JSON_LIST;

    json_open(&in, &value);
    for (uint32_t i = 0; good && i < op->part_count; i++) {
        good = json_next_item(&in, &value) && take_part(&op->parts[i], &value, results);
    }
    return good && !json_next_item(&in, &value);
}

static void put_value(const struct custom_op *op, struct text *text)
{
    for (uint32_t i = 0; i < op->part_count; i++) {
        const struct custom_part *part = &op->parts[i];
        bool reads = part->writer == NULL;

        text_format(text, "%s[:%c %lld ", i == 0 ? "[" : " ", reads ? 'r' : 'w',
                    (long long)part->key);
        if (reads && (op->outcome != HISTORY_OK || op->results[i] == CUSTOM_NIL)) {
            text_str(text, "nil]");
        } else {
            text_format(text, "%lld]", (long long)(reads ? op->results[i] : part->value));
        }
    }
    text_char(text, ']');
}

/* ---- reads ---- */

static void put_txn(struct text *why, const char *before, const struct custom_op *op)
{
    custom_put_op(why, before, op);
    text_char(why, ' ');
    put_value(op, why);
}

/* Whether a later part of the transaction writes the key of this one. */
static bool writes_later(const struct custom_op *op, const struct custom_part *part)
{
    for (const struct custom_part *it = part + 1; it < op->parts + op->part_count; it++) {
        if (it->writer != NULL && it->key == part->key) {
            return true;
        }
    }
    return false;
}

/* Read committed lets other transactions read only the last write of one that has not failed. */
static bool check_write(const struct custom *custom, const struct custom_part *write,
                        struct text *why)
{
    bool aborted = write->writer->outcome == HISTORY_FAILED;

    if (is_uncommitted(custom) || write->reader == NULL ||
        (!aborted && !writes_later(write->writer, write))) {
        return true;
    }
    put_txn(why, aborted ? "aborted read (G1a): " : "intermediate read (G1b): ", write->reader);
    text_format(why, " read %lld", (long long)write->value);
    put_txn(why, ", although ", write->writer);
    text_str(why, aborted ? " failed" : " overwrites it before it commits");
    return false;
}

static bool check_read(struct custom *custom, const struct custom_op *op, uint32_t part,
                       struct text *why)
{
    struct custom_part *write = custom_find_write(custom, op->parts[part].key, op->results[part]);

    if (write == NULL || (write->writer == op && write > op->parts + part)) {
        put_txn(why, write != NULL ? "read from the future: " : "unexpected value: ", op);
        text_format(why, " read %lld%s", (long long)op->results[part],
                    write != NULL
                        ? " before it wrote that value; run the operations in their order"
                        : ", which was never written to that key; a missing key reads as null");
        return false;
    }
    if (write->writer != op) {
        custom->judged = true;
        write->reader = op;
    }
    return check_write(custom, write, why);
}

static bool end(struct custom *custom, struct custom_op *op, struct text *why)
{
    bool good = true;

    for (uint32_t i = 0; good && i < op->part_count; i++) {
        if (op->parts[i].writer != NULL) {
            good = check_write(custom, &op->parts[i], why);
        } else if (op->outcome == HISTORY_OK && op->results[i] != CUSTOM_NIL) {
            good = check_read(custom, op, i, why);
        }
    }
    return good;
}

/* ---- cycles ---- */

/* The transaction that must precede `op` because of this part, or NULL. As in Elle, only the first
 * access to a key and the last write to it count. */
static struct custom_op *source_of(const struct custom *custom, const struct custom_op *op,
                                   uint32_t part)
{
    const struct custom_part *write;

    for (uint32_t i = 0; i < part; i++) {
        if (op->parts[i].key == op->parts[part].key) {
            return NULL;
        }
    }
    if (op->outcome != HISTORY_OK || op->parts[part].writer != NULL ||
        (is_uncommitted(custom) && !writes_later(op, &op->parts[part]))) {
        return NULL;
    }
    write = custom_find_write(custom, op->parts[part].key, op->results[part]);
    return write == NULL || writes_later(write->writer, write) ? NULL : write->writer;
}

static void put_cycle(const struct custom *custom, const struct isolation_cycle *cycle,
                      struct text *why)
{
    text_str(why, is_uncommitted(custom) ? "write cycle (G0): each overwrites the one before: "
                                         : "cycle (G1c): each reads a write of the one before: ");
    for (uint32_t i = 0; i < cycle->length; i++) {
        put_txn(why, i == 0 ? "" : ", ", custom->ops[cycle->links[i].txn]);
    }
    text_str(why, ", and the first again");
}

/* If memory runs out, the runner declares the run invalid. */
static bool finish(struct custom *custom, struct text *why)
{
    struct history_work work = {.mem = custom->mem};
    struct isolation_cycle cycles[ISOLATION_ANOMALY_COUNT] = {0};
    const struct isolation_cycle *cycle =
        &cycles[is_uncommitted(custom) ? ISOLATION_G0 : ISOLATION_G1C];
    struct isolation_edge edge = {.kind = is_uncommitted(custom) ? ISOLATION_WW : ISOLATION_WR};
    struct isolation_graph graph;

    isolation_graph_init(&graph, &work, custom->op_count);
    for (edge.to = 0; edge.to < custom->op_count; edge.to++) {
        for (uint32_t part = 0; part < custom->ops[edge.to]->part_count; part++) {
            const struct custom_op *source = source_of(custom, custom->ops[edge.to], part);

            if (source != NULL) {
                isolation_graph_add(&graph, source->index, edge);
            }
        }
    }
    isolation_graph_find_cycles(&graph, cycles);
    if (cycle->length > 0) {
        put_cycle(custom, cycle, why);
    }
    history_release(&work, NULL);
    return cycle->length == 0;
}

const struct custom_workload custom_txn = {
    .verbs = {{"txn", "run a random transaction[ at {via}]", true, "txn",
               "the operations of the request, with an integer or null for each read,"}},
    .keyed = true,
    .fill = fill,
    .put_request = put_request,
    .take_reply = take_reply,
    .put_value = put_value,
    .end = end,
    .finish = finish};
