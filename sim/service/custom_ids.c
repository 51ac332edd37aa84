/* custom_ids.c - Maelstrom's workload unique-ids. An ID is any JSON value, and the only result of
 * an operation is the index of its text.
 *
 * Source: maelstrom.workload.unique-ids. */
#include "sim/service/custom.h"

#define ID_BYTES_MAX 2048u

static bool take_reply(const struct custom_op *op, struct json_value value, struct bytes *results)
{
    int64_t id = custom_intern(&op->custom->texts, &value);

    bytes_raw(results, &id, sizeof(id));
    return value.text.len <= ID_BYTES_MAX && id != HISTORY_NONE;
}

/* `byz` can forge a reply with any index. */
static void put_value(const struct custom_op *op, struct text *text)
{
    const struct history_ops *texts = &op->custom->texts.names;
    bool known = op->outcome == HISTORY_OK && (uint64_t)op->results[0] < texts->name_count;

    text_span(text, known ? history_name(texts, (uint32_t)op->results[0]) : span_text("nil"));
}

static bool end(struct custom *custom, struct custom_op *op, struct text *why)
{
    const struct custom_op *other;

    if (op->outcome != HISTORY_OK) {
        return true;
    }
    other = map_find(&custom->values, (uint64_t)op->results[0]);
    if (other == NULL) {
        custom->judged = map_put(&custom->values, (uint64_t)op->results[0], op) == ERR_OK &&
                         custom->values.count > 1;
        return true;
    }
    custom_put_op(why, "duplicate ID: ", other);
    custom_put_op(why, " and ", op);
    text_str(why, " both returned ");
    put_value(op, why);
    return false;
}

const struct custom_workload custom_ids = {.verbs = {{"generate", "request a new ID[ from {via}]",
                                                      true, "id", "a value of at most 2048 bytes"}},
                                           .take_reply = take_reply,
                                           .put_value = put_value,
                                           .end = end};
