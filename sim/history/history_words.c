#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/history/history_in.h"

/* history_words.c - puts operations and results into sentences. */

#define WORDS_VALUES_SHOWN 4u  /* of a longer list, only the last ones are shown */
#define WORDS_NAME_BYTES   40u /* a longer name is shortened */

static void words_name(const struct history_ops *history, uint32_t index, struct text *text)
{
    struct span name = history_name(history, index);

    if (history->named && name.len > 0 && name.at[0] == '"') { /* appends change a string's end */
        size_t first = name.len > WORDS_NAME_BYTES ? name.len - WORDS_NAME_BYTES + 1 : 1;

        text_str(text, first > 1 ? "...\"" : "\"");
        text_quoted(text, span_make(name.at + first, name.len - first));
        text_char(text, '"');
        return;
    }
    text_quoted(text, span_make(name.at, MIN(name.len, WORDS_NAME_BYTES)));
    text_str(text, name.len > WORDS_NAME_BYTES ? "..." : name.len == 0 ? "\"\"" : "");
}

static void words_value(const struct history_ops *history, const char *before, int64_t value,
                        struct text *text)
{
    text_str(text, before);
    if (history->named && history->service != HISTORY_COUNTER) {
        words_name(history, value == 0 ? history->initial : (uint32_t)value, text);
    } else {
        text_i64(text, value);
    }
}

void history_words_time(uint64_t time_us, struct text *text)
{
    text_u64(text, time_us / 1000000);
    text_char(text, '.');
    text_padded(text, (int64_t)(time_us % 1000000), 6);
    text_char(text, 's');
}

static void words_values(const struct history_ops *history, const struct history_op *op,
                         struct text *text)
{
    uint32_t first = op->value_count > WORDS_VALUES_SHOWN ? op->value_count - 2 : 0;

    text_str(text, " -> [");
    if (first > 0) {
        text_format(text, "%u values, then ", first);
    }
    for (uint32_t i = first; i < op->value_count; i++) {
        words_value(history, i == first ? "" : " ", op->values[i], text);
    }
    text_char(text, ']');
}

/* The operation as it was known after `event`, without times. */
static void words_op(const struct history_ops *history, uint32_t index, uint32_t event,
                     struct text *text)
{
    const struct history_op *op = &history->ops[index];
    uint32_t members = history_members_in(history, op->function);
    const char *function = history_function_name(op->function);

    if (history->registers && op->function != HISTORY_CAS) {
        function = op->function == HISTORY_GET ? "read" : "write";
    }
    if (history->mutex) {
        function = op->expected == 0 ? "acquire" : "release";
        members &= HISTORY_HAS_KEY;
    }
    words_name(history, op->client, text);
    text_format(text, " %s", function);
    if ((members & HISTORY_HAS_KEY) != 0 &&
        (!history->named || history_name(history, op->key).len > 0)) {
        text_char(text, ' ');
        words_name(history, op->key, text);
    }
    if ((members & HISTORY_HAS_EXPECTED) != 0) {
        words_value(history, " ", op->expected, text);
    }
    if ((members & HISTORY_HAS_VALUE) != 0) {
        words_value(history, " ", op->value, text);
    }
    if (op->completed > event) {
        return;
    }
    if (op->outcome != HISTORY_OK) {
        text_format(text, " -> %s", history_outcome_name(op->outcome));
    } else if ((members & HISTORY_HAS_RESULT) != 0 &&
               (!history->named || op->function != HISTORY_CAS)) {
        words_value(history, " -> ", op->result, text);
    } else if ((members & HISTORY_HAS_VALUES) != 0) {
        words_values(history, op, text);
    }
}

void history_involve(struct history_result *result, uint32_t op)
{
    uint32_t at = 0;

    while (at < result->conflict_count && result->conflict[at] < op) {
        at++;
    }
    if (result->conflict_count == HISTORY_CONFLICT_MAX ||
        (at < result->conflict_count && result->conflict[at] == op)) {
        return;
    }
    memmove(&result->conflict[at + 1], &result->conflict[at],
            (result->conflict_count++ - at) * sizeof(uint32_t));
    result->conflict[at] = op;
}

enum history_verdict history_report(struct history_work *work,
                                    const struct history_finding *finding)
{
    struct history_result *result = work->explained;
    struct text text;

    if (result == NULL) {
        return HISTORY_VIOLATED;
    }
    result->anomaly = finding->anomaly;
    text_init(&text, result->why, sizeof(result->why));
    text_format(&text, "%s: ", finding->anomaly);
    for (const char *at = finding->words; *at != 0; at++) {
        if (*at != '$') {
            text_char(&text, *at);
        } else if (*++at >= 'a') {
            history_involve(result, finding->ops[*at - 'a']);
            text_char(&text, '`');
            words_op(work->history, finding->ops[*at - 'a'], result->event, &text);
            text_char(&text, '`');
        } else {
            words_value(work->history, "", finding->numbers[*at - '1'], &text);
        }
    }
    return HISTORY_VIOLATED;
}

enum history_verdict history_report_unwritten(struct history_work *work, struct history_part part,
                                              const struct history_finding *finding)
{
    const struct history_ops *history = work->history;

    for (uint32_t i = part.count; work->explained != NULL && i-- > 0;) {
        uint32_t op = history->events[part.events[i]];

        if (history_outcome_in(work, part, op) == HISTORY_FAILED &&
            (history_members(history->service, history->ops[op].function) & HISTORY_HAS_VALUE) !=
                0 &&
            history->ops[op].value == finding->numbers[0]) {
            return history_report(
                work,
                &(struct history_finding){
                    "failed operation took effect",
                    "$b must have no effect, but $a found $1, which no other write can explain",
                    {finding->ops[0], op},
                    {finding->numbers[0]}});
        }
    }
    return history_report(work, finding);
}

void history_name_op(const struct history_ops *history, uint32_t op, struct text *text)
{
    words_op(history, op, HISTORY_NONE - 1, text);
}

void history_describe_op(const struct history_ops *history, uint32_t op, struct text *text)
{
    const struct history_op *it;

    ENSURE(op < history->op_count);
    it = &history->ops[op];
    history_name_op(history, op, text);
    if (history->named && it->invoked_us == 0 && it->completed_us == 0) { /* it has no times */
        if (it->completed != HISTORY_NONE) {
            text_format(text, " (until line %u)", it->completed_line);
        }
        return;
    }
    text_str(text, " (");
    history_words_time(it->invoked_us, text);
    if (it->completed == HISTORY_NONE) {
        text_str(text, ", no reply)");
        return;
    }
    text_str(text, " to ");
    history_words_time(it->completed_us, text);
    text_char(text, ')');
}

void history_describe(const struct history_ops *history, const struct history_result *result,
                      struct text *text)
{
    if (result->verdict == HISTORY_HOLDS) {
        text_str(text, "the history is linearizable");
        return;
    }
    if (result->verdict == HISTORY_UNDECIDED) {
        text_format(text,
                    "the checker ran out of %s before it could decide whether the history is "
                    "linearizable",
                    result->out_of_memory ? "memory" : "steps");
        return;
    }
    text_format(text, "%s. The history stopped being linearizable at ", result->why);
    history_words_time(result->moment_us, text);
    text_str(text, result->earliest ? ". Operations: " : " or earlier. Operations: ");
    for (uint32_t i = 0; i < result->conflict_count; i++) {
        text_str(text, i == 0 ? "" : "; ");
        history_describe_op(history, result->conflict[i], text);
    }
}
