#include "sim/history/history_in.h"

/* history_lost.c - counts the acknowledged writes that a set or a log has lost.
 *
 * The checkers stop at the first operation that is wrong, which says nothing about the extent. */

struct losses {
    uint32_t acknowledged, lost;
    uint32_t first, last; /* of the lost operations */
    bool overtaken;       /* a later write has survived, so the reader was not merely behind */
};

static bool is_write_before(const struct history_op *op, const struct history_op *witness)
{
    return op->function != HISTORY_READ && op->outcome == HISTORY_OK && op->key == witness->key &&
           op->completed < witness->invoked;
}

static void count(struct losses *losses, uint32_t op, bool lost)
{
    losses->acknowledged++;
    if (lost) {
        losses->first = losses->lost++ == 0 ? op : losses->first;
        losses->last = op;
    }
}

static void count_missing(struct history_work *work, const struct history_op *read,
                          struct losses *losses)
{
    const struct history_op *ops = work->history->ops;
    struct history_values present;

    if (!history_values_init(work, &present, read->value_count)) {
        return;
    }
    for (uint32_t i = 0; i < read->value_count; i++) {
        (void)history_values_add(&present, read->values[i]);
    }
    for (uint32_t i = 0; &ops[i] < read; i++) {
        bool has = history_values_find(&present, ops[i].value) != HISTORY_NONE;

        if (is_write_before(&ops[i], read)) {
            count(losses, i, !has);
            losses->overtaken =
                losses->overtaken ||
                (has && losses->lost > 0 && ops[i].invoked > ops[losses->first].completed);
        }
    }
}

/* A log that hands out a position again has lost everything from there on. */
static void count_overwritten(const struct history_op *ops, const struct history_op *append,
                              struct losses *losses)
{
    for (uint32_t i = 0; &ops[i] < append; i++) {
        if (is_write_before(&ops[i], append)) {
            count(losses, i, ops[i].result >= append->result);
        }
    }
    losses->overtaken = true;
}

void history_count_losses(struct history_work *work, struct history_result *result)
{
    const struct history_ops *history = work->history;
    const struct history_op *ops = history->ops;
    const struct history_op *wrong = &ops[result->op];
    const struct history_op *read = NULL;
    struct losses losses = {0};
    char buffer[sizeof(result->why)];
    struct text text;

    if (history->service != HISTORY_SET && history->service != HISTORY_LOG) {
        return;
    }
    for (const struct history_op *op = wrong; op < ops + history->op_count; op++) {
        if (op->function == HISTORY_READ && op->outcome == HISTORY_OK && op->key == wrong->key) {
            read = op;
        }
    }
    if (read != NULL) {
        count_missing(work, read, &losses);
        losses.overtaken = losses.overtaken || history->named ||
                           (history->settled_us > 0 && read->invoked_us >= history->settled_us);
    } else if (wrong->function == HISTORY_APPEND && wrong->outcome == HISTORY_OK) {
        count_overwritten(ops, wrong, &losses);
    }
    if (losses.lost == 0 || !losses.overtaken) {
        return;
    }
    result->lost = true;
    text_init(&text, buffer, sizeof(buffer));
    text_format(&text, "%u of %u acknowledged writes %s lost", losses.lost, losses.acknowledged,
                losses.lost == 1 ? "is" : "are");
    if (losses.lost > 1 && ops[losses.last].completed_us > 0) {
        text_str(&text, " (from ");
        history_words_time(ops[losses.first].completed_us, &text);
        text_str(&text, " to ");
        history_words_time(ops[losses.last].completed_us, &text);
        text_char(&text, ')');
    }
    text_format(&text, "; %s", result->why);
    memcpy(result->why, buffer, sizeof(buffer));
}
