/* custom_ids.c - Maelstrom's workload unique-ids. An ID is any JSON value, and its text, padded
 * with zeros, is the list of results.
 *
 * Source: maelstrom.workload.unique-ids. */
#include "sim/service/custom.h"

#include "base/hash.h"

#define ID_BYTES_MAX 2048u

static struct span id_of(const struct custom_op *op)
{
    struct span id = span_make(op->results, op->result_count * sizeof(int64_t));

    while (id.len > 0 && id.at[id.len - 1] == 0) {
        id.len--;
    }
    return id;
}

static bool take_reply(const struct custom_op *op, const struct json_value *body,
                       struct bytes *results, struct text *why)
{
    struct json_value id;

    (void)op;
    if (!custom_member(body, "id", &id) || id.text.len > ID_BYTES_MAX) {
        text_format(why, "should have a value of at most %u bytes in \"id\"", ID_BYTES_MAX);
        return false;
    }
    custom_put_compact(results, &id);
    bytes_fill(results, 0, sizeof(int64_t) - results->len % sizeof(int64_t));
    return true;
}

static void put_value(const struct custom_op *op, struct text *text)
{
    text_span(text, op->outcome == HISTORY_OK ? id_of(op) : span_text("nil"));
}

/* IDs with the same hash take consecutive keys of the map. */
static bool end(struct custom *custom, struct custom_op *op, struct text *why)
{
    uint64_t hash = hash_bytes(id_of(op), 0);
    const struct custom_op *other;

    if (op->outcome != HISTORY_OK) {
        return true;
    }
    custom->judged = custom->values.count > 0;
    while ((other = map_find(&custom->values, hash)) != NULL &&
           !span_equal(id_of(other), id_of(op))) {
        hash++;
    }
    if (other == NULL) {
        custom->judged = map_put(&custom->values, hash, op) == ERR_OK && custom->judged;
        return true;
    }
    text_str(why, "duplicate ID: ");
    custom_put_op(why, other, "generate");
    text_str(why, " and ");
    custom_put_op(why, op, "generate");
    text_str(why, " both returned ");
    put_value(op, why);
    return false;
}

const struct custom_workload custom_ids = {
    .check = "unique",
    .help = "no two replies contain the same ID",
    .unjudged = "fewer than two IDs were generated",
    .verbs = {{"generate", "request a new ID[ from {via}]", true}},
    .take_reply = take_reply,
    .put_value = put_value,
    .end = end};
